// A planned hand-over on real nodes, and back: nothing on the page turns red.
'use strict';

const assert = require('node:assert');
const { execFileSync } = require('node:child_process');

exports.handOver = async (page, hexad, port) => {
  const call = ([host, at], ...command) => execFileSync(hexad, ['cli', '-e', '-h', host, '-p', at, ...command], { encoding: 'utf8' });
  const primary = ['127.0.0.1', port], replica = call(primary, 'INFO', 'replication').match(/ip=([^,]+),port=(\d+)/).slice(1);
  const rowOf = node => page.locator('#node-rows tr', { hasText: node.join(':') });
  await page.locator('#to-overview').click();
  await rowOf(replica).getByText('in sync').waitFor();
  const red = await page.evaluateHandle(() => {
    const find = () => [...document.querySelectorAll('header .bad, #overview .bad')], before = new Set(find()), texts = new Set();
    new MutationObserver(() => find().filter(element => !before.has(element)).forEach(element => texts.add(element.textContent)))
      .observe(document.body, { subtree: true, childList: true, attributes: true });
    return texts;
  });
  for (const [from, to] of [[primary, replica], [replica, primary]]) {
    call(to, 'CLUSTER', 'FAILOVER');
    await rowOf(from).getByText('in sync').waitFor();
    await page.locator('#event-rows .good', { hasText: `${to.join(':')}: Failover completed` }).first().waitFor({ state: 'attached' });
  }
  assert.deepEqual(await red.evaluate(texts => [...texts]), []);
};
