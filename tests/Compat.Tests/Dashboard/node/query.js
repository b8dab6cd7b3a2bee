// Queries an index on a cluster of three shards, which has the keys of keys.js. `scene` has the functions of dashboard.js.
'use strict';

const assert = require('node:assert');
const { assertNoOverflow, screens } = require('./screen.js');

const names = page => page.locator('#result-list bdi:first-child').allTextContents();

async function run(page, text, state) {
  await page.locator('#query-text').fill(text);
  await page.keyboard.press('Enter');
  await page.locator('#query-pane > p', { hasText: state }).waitFor();
}

async function showsResults(browser, { open, address, hostile, picture }) {
  const page = await open(browser, {}, /status of 400/);
  await page.goto(address);
  await page.locator('#indexes summary', { hasText: '1 index with 301 documents' }).click();
  await page.locator('#index-rows a').click();
  await page.locator('#query-state', { hasText: /^301 documents in [\d.]+ .?s$/ }).waitFor();
  const firstPage = await names(page);
  await page.locator('#results-next').click();
  await page.locator('#result-page', { hasText: '21 to 40' }).waitFor();
  assert.equal(new Set([...firstPage, ...await names(page)]).size, 40);
  await run(page, '@visits:[7 14]', '2 documents');
  assert.match(await page.locator('#explanation-text').textContent(), /^NUMERIC \{7\S* <= @visits <= 14/);
  await page.locator('#result-list button', { hasText: 'user2@example.com' }).click();
  await page.locator('#value-rows').getByText('User 2').waitFor();
  await picture(page, 'query');
  await run(page, '(', 'Syntax error');
  assert.deepEqual(await names(page), []);
  await run(page, 'onerror', '1 document');
  assert.deepEqual(await names(page), [`user:${hostile}`]);
  await page.locator('#result-list .excerpt').getByText(hostile).waitFor();
  assert.equal(await page.locator('img[src=x]').count(), 0);
  for (const screen of screens) {
    await page.setViewportSize(screen);
    await assertNoOverflow(page);
  }
  await page.close();
}

// This user may search ten of the documents, but may run neither HGETALL nor FT.EXPLAIN.
async function restrictedUser(browser, { open, address, everywhere }) {
  everywhere('ACL', 'SETUSER', 'clerk', 'on', '>pw', '+cluster|report', '+ft.search', '~user:1?');
  const page = await open(browser, { extraHTTPHeaders: { Authorization: `Basic ${btoa('clerk:pw')}` } }, /status of 40[34]/);
  await page.goto(`${address}#query`);
  await page.locator('#query-state', { hasText: /^10 documents/ }).waitFor();
  assert.deepEqual((await names(page)).sort(), Array.from({ length: 10 }, (_, n) => `user:1${n}`));
  await page.locator('#value-fault', { hasText: 'your user may not read it' }).waitFor();
  await page.locator('#result-list li:last-child', { hasText: 'your user may not read it' }).waitFor();
  assert.match(await page.locator('#explanation-text').textContent(), /no permissions to run the 'ft.explain'/i);
  assert.doesNotMatch(await page.locator('#data').textContent(), /example\.com/);
  await page.close();
}

exports.query = async (browser, scene) => {
  const key = `"user:${scene.hostile}"`;
  scene.pipe([`HSET ${key} name "${scene.hostile}"`, `FT.CREATE "${scene.hostile}" PREFIX 1 user: SCHEMA name TEXT visits NUMERIC`]);
  await showsResults(browser, scene);
  await restrictedUser(browser, scene);
};
