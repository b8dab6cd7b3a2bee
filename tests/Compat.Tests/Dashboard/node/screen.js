// What a person sees without scrolling, on a desktop and on a phone.
'use strict';

const assert = require('node:assert');
const { chromium } = require('playwright-core');

exports.launch = () => chromium.launch({
  executablePath: process.env.BROWSER || '/usr/bin/chromium-headless-shell', args: ['--no-sandbox', '--disable-gpu', '--disable-quic'],
});

exports.screens = [{ width: 1280, height: 720 }, { width: 390, height: 664 }];

// Neither the page nor any of its sections is wider than its room, also with everything unfolded.
exports.assertNoOverflow = async page => assert.deepEqual(await page.evaluate(() => {
  const folded = [...document.querySelectorAll('details:not([open])')];
  for (const details of folded) details.open = true;
  const wide = [...document.querySelectorAll('html, header, section, .panel')].filter(box => box.scrollWidth > box.clientWidth);
  for (const details of folded) details.open = false;
  return wide.map(box => box.id || box.tagName);
}), []);

// The first finding is the expected one, and is on the first screen with all its advice. Returns it as the cluster tool writes a line.
exports.firstScreen = async (page, problem, timeout) => {
  const first = page.locator('#trouble.is-bad #findings details:first-child[open]', { has: page.locator('summary', { hasText: problem }) });
  await first.waitFor({ timeout });
  for (const screen of exports.screens) {
    await page.setViewportSize(screen);
    const bottom = await page.evaluate(() => scrollY + document.querySelector('#findings details').getBoundingClientRect().bottom);
    assert.ok(bottom > 0 && bottom <= screen.height, `At ${screen.width} pixels, it ends at ${bottom}.`);
    await exports.assertNoOverflow(page);
  }
  assert.equal(await page.locator('#state').getAttribute('class'), 'bad');
  return first.evaluate(details => [...details.children].map(part => part.textContent).join(' '));
};
