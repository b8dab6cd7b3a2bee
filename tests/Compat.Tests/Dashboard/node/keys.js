// Uses the key browser on a cluster of three shards. `scene` has the functions of dashboard.js.
'use strict';

const assert = require('node:assert');

const names = page => page.locator('#key-list bdi').allTextContents();

function store({ pipe, hostile }) {
  pipe([
    ...Array.from({ length: 300 }, (_, n) => `HSET user:${n} name "User ${n}" email user${n}@example.com visits ${n * 7}`),
    'SET größe:語 "schön\\nzwei"', 'SET "bin\\xff" "\\x00\\x01ab"', `HSET "${hostile}" "${hostile}" "${hostile}"`,
    'TS.CREATE attic LABELS unit celsius',
    `TS.MADD ${Array.from({ length: 900 }, (_, n) => `attic ${18e11 + n * 6e4} ${(9 * Math.sin(n / 70) + n % 3).toFixed(1)}`).join(' ')}`,
    'SETRANGE huge 5000000 x', `RPUSH queue ${Array.from({ length: 250 }, (_, n) => `job-${n}`).join(' ')}`,
    'JSON.SET order:1 $ \'{"id":9007199254740993,"items":[{"sku":"a,b"}],"tags":[]}\'',
  ]);
}

async function find(page, text, expected) {
  await page.locator('#find').fill(text);
  await page.keyboard.press('Enter');
  await page.waitForFunction(wanted => document.querySelector('#search-state').textContent.endsWith('found.')
    && [...document.querySelectorAll('#key-list bdi')].map(name => name.textContent).join() === wanted, expected.join());
}

async function open(page, text, name = text) {
  await find(page, text, [name]);
  await page.keyboard.press('ArrowDown');
  await page.locator('#value-name').getByText(name, { exact: true }).waitFor();
}

async function listsAllShards(page, { picture }) {
  await page.locator('#search-state', { hasText: /so far.*\d\.$/ }).waitFor();
  assert.ok((await names(page)).length < 300);
  while (!(await page.locator('#search-state').textContent()).endsWith('found.')) {
    await page.locator('#search-on').click();
    await page.locator('#search-state', { hasText: /\.$/ }).waitFor();
  }
  assert.equal((await names(page)).length, 307);
  await page.locator('#find').focus();
  await find(page, 'user:1?', Array.from({ length: 10 }, (_, n) => `user:1${n}`));
  for (const key of ['ArrowDown', 'End', 'ArrowUp']) await page.keyboard.press(key);
  await page.locator('#value-rows').getByText('user18@example.com').waitFor();
  await picture(page, 'keys');
}

async function showsValues(page, { hostile, picture }) {
  const text = () => page.locator('#value-text').textContent();
  await open(page, 'öß', 'größe:語');
  assert.equal(await text(), 'schön\nzwei');
  await open(page, '"bin\\xff"');
  assert.equal(await text(), '"\\x00\\x01ab"');
  await page.locator('#value-form').selectOption('Hex');
  assert.match(await text(), /^00000000 {2}00 01 61 62 +\.\.ab$/);
  await open(page, 'order', 'order:1');
  assert.equal(await text(), '{\n  "id": 9007199254740993,\n  "items": [\n    {\n      "sku": "a,b"\n    }\n  ],\n  "tags": []\n}');
  await open(page, 'attic');
  assert.deepEqual(await page.locator('#chart-series .scale').allTextContents(), ['11', '-9']);
  assert.match(await page.locator('#chart-series h3').textContent(), /^Samples, with the figures from .* UTC on$/);
  await page.locator('#chart-series .plot').press('Home');
  assert.equal(await page.locator('#chart-series h3').textContent(), 'Samples from 2027-01-15 08:00:00 UTC');
  await picture(page, 'series');
  await open(page, 'huge');
  assert.equal(await page.locator('#chart-series').count(), 0);
  assert.match(await page.locator('#value-facts').textContent(), /5,000,001 bytes/);
  await open(page, hostile);
  assert.deepEqual(await page.locator('#value-rows td').allTextContents(), [hostile, hostile]);
  assert.equal(await page.locator('img[src=x]').count(), 0);
  await open(page, 'queue');
  await page.locator('#value-next').click();
  await page.locator('#value-rows').getByText('job-100').waitFor();
  await page.locator('#value-previous').click();
  await page.locator('#value-rows').getByText('job-99').waitFor();
  await page.setViewportSize({ width: 360, height: 740 });
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'The page is wider than a phone.');
  await picture(page, 'keys-phone');
  await page.setViewportSize({ width: 1280, height: 900 });
}

// For the browser, the health page of the same node under another name is another site.
async function otherSite(page, { address }) {
  const other = await page.context().browser().newPage();
  await other.goto(`${address.replace('127.0.0.1', 'localhost')}health/live`);
  const outcomes = await other.evaluate(url => Promise.allSettled([fetch(url), fetch(url, { headers: { 'X-Requested-With': 'x' } })])
    .then(all => all.map(one => one.status)), `${address}keys.json`);
  assert.deepEqual(outcomes, ['rejected', 'rejected']);
  await other.close();
}

exports.browse = async (page, scene) => {
  store(scene);
  await page.locator('#map').focus();
  await page.keyboard.press('/');
  await listsAllShards(page, scene);
  await showsValues(page, scene);
  await otherSite(page, scene);
  await page.locator('#to-overview').click();
};

// A replica has replaced a primary since the keys were listed.
exports.browseAfterFailover = async page => {
  await page.locator('#to-keys').click();
  await find(page, 'user:2?', Array.from({ length: 10 }, (_, n) => `user:2${n}`));
  await page.locator('#to-overview').click();
};
