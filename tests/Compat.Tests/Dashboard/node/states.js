// What the page makes of states that are hard to hold still in a real cluster. They exist only here. `scene` has the functions of
// dashboard.js.
'use strict';

const assert = require('node:assert');

const now = Math.floor(Date.now() / 5000) * 5000;

// Two shards, each a primary and a replica, with 100 commands a second at each primary.
function healthyNodes() {
  return [0, 1, 2, 3].map(n => ({
    id: String(n), address: `10.0.0.${n}:6379`, name: '', role: n < 2 ? 'primary' : 'replica', primary: n < 2 ? undefined : String(n - 2),
    slots: ['0-8191', '8192-16383'][n] ?? '', health: 'ok', isMyself: n === 0, fault: '', ageMs: 0,
    report: {
      figures: { keys: '10', used_memory: '1024', connected_clients: '1', instantaneous_ops_per_sec: '100', master_link_status: 'up' },
      clientCommandsPerSecond: n < 2 ? 100 : 0, history: [], webPort: 9121,
    },
  }));
}

const hourOf = n => Array.from({ length: 720 }, (_, i) =>
  [now - (719 - i) * 5000, 5000, n < 2 ? 500 : 0, 2000, 9000 + n * 1000, 3, 1, (n + 1) << 20, 8 << 20, n < 2 ? 2048 : -1, -1,
    ...n < 2 ? [40, 90, 4900, 30_000 + n * 1000] : []]);

async function charts(page) {
  await page.locator('#chart-commands dd', { hasText: '200' }).waitFor();
  await page.locator('#chart-memory dd', { hasText: '4.0 MB' }).waitFor();
  const legends = await page.locator('.chart:visible dl').allTextContents();
  assert.deepEqual(legends,
    ['per second200', 'median4.9 ms99 %31 ms', 'median40 µs99 %90 µs', 'median2 µs99 %12 µs',
      'keys found75 %', 'used4.0 MBmaxmemory8.0 MB', 'not acknowledged2.0 KB']);
  assert.equal((await page.locator('#chart-commands path.first').getAttribute('d')).split('L').length, 720);
  await page.locator('#chart-commands .plot').press('Home');
  const oldest = await page.evaluate(at => new Date(at).toLocaleTimeString(), now - 719 * 5000);
  assert.equal(await page.locator('#chart-time').textContent(), oldest);
  await page.locator('#chart-node').selectOption('1');
  assert.equal(await page.locator('#chart-commands dd').textContent(), '100');
}

// The second shard refuses at first. Then it gets a slot with a key that the search has not seen.
exports.searchStates = async (browser, { open, address }) => {
  const page = await open(browser);
  const nodes = healthyNodes(), keys = [['a'], null];
  await page.clock.install();
  await page.route('**/status.json', route => route.fulfill({ json: { at: now, isHealthy: true, hasKeyBrowser: true, nodes } }));
  await page.route('**/history.json*', route => route.fulfill({ json: { history: [] } }));
  await page.route('**/keys.json*', route => {
    const names = keys[Number(new URL(route.request().url()).searchParams.get('node'))];
    const found = names?.map(name => ({ id: name, name, type: 'string' }));
    return route.fulfill(found ? { json: { cursor: '0', total: 2, scanned: 2, keys: found } } : { body: 'No JSON' });
  });
  await page.goto(address);
  await page.locator('#to-keys').click();
  await page.getByText('1 key, without 1 shard.').waitFor();
  keys[1] = ['b'];
  await page.clock.fastForward(3000);
  await page.getByText('2 keys found.').waitFor();
  assert.equal(await page.locator('#search-faults li').count(), 0);
  keys[1] = ['c', 'b'];
  [nodes[0].slots, nodes[1].slots] = ['1-8191', '0 8192-16383'];
  await page.clock.fastForward(1000);
  await page.getByText('3 keys found.').waitFor();
  await page.close();
};

// The machine with both replicas is gone, and the manager copies a shard to a spare.
function loseMachine(nodes) {
  nodes.push({ ...nodes[1], id: '4', address: '10.0.0.1:6380', slots: '' });
  for (const node of nodes) Object.assign(node, node.primary ? { machine: '<b>0', health: 'failed' } : { machine: '<b>1' });
  Object.assign(nodes[0].report.figures, { facts_manager_phase: 'working', facts_manager_text: 'Copy <b>shard 1', changes_enabled: '1',
    facts_operations: 'restore <b>1 (failed)', facts_operations_failed: '1', cluster_key_groups_move: 'a',
    facts_backup_restorable_until_ms: String(now), facts_backup_uploaded_at_ms: String(now - 5000) });
}

exports.states = async (browser, { open, address, picture }) => {
  const page = await open(browser);
  let nodes = healthyNodes(), findings = [], at = now;
  await page.clock.install();
  await page.route('**/status.json', route =>
    route.fulfill({ json: { at, isHealthy: true, hasKeyBrowser: false, nodes, findings } }));
  await page.route('**/history.json*', route => route.fulfill({ json: { history: hourOf(Number(route.request().url().at(-1))) } }));
  await page.goto(address);
  const totals = () => page.locator('#totals div').allTextContents();
  const problems = () => page.locator('#findings summary').allTextContents();
  const reach = async (change, text, style, ...severities) => {
    const changed = healthyNodes();
    change(changed);
    nodes = changed;
    findings = severities.map((severity, n) =>
      ({ code: 'any', severity, subject: String(n), problem: `Problem ${n}.`, reason: '', remedy: ['Run ', `command ${n}`, '.'] }));
    await page.clock.fastForward(1000);
    await page.locator(`#state.${style}`).getByText(text, { exact: true }).waitFor();
  };

  await page.locator('#state.good').waitFor();
  assert.deepEqual(await totals(), ['Keys20', 'Memory4.0 KB', 'Calls/s200', 'Connections4']);
  await charts(page);
  await reach(all => all.forEach((node, n) => { node.report.usersDigest = n === 2 ? 'b' : 'a'; }),
    'The cluster is up, with 1 problem', 'warn', 'risk', 'note');
  assert.deepEqual(await problems(), ['Problem 0.', 'Problem 1.']);
  const silent = { fault: 'Any sentence.', faultCode: 'silent' };
  await reach(all => { all[1].fault = 'It refuses.'; all[3].ageMs = 4000; }, 'The cluster is up, with 2 problems', 'bad', 'fault', 'risk');
  assert.deepEqual(await totals(),
    ['Keys≥ 101 of 2 shards', 'Memory≥ 2.0 KB2 of 4 nodes', 'Calls/s≥ 1002 of 4 nodes', 'Connections≥ 22 of 4 nodes']);
  await reach(all => { all[1].health = 'failed'; Object.assign(all[3], silent); },
    'Shards of which no node answers: 1 of 2', 'bad');
  await reach(all => [all[1], all[3]].forEach(node => Object.assign(node, silent, { faultCode: 'refused' })),
    'The cluster is up, with 1 problem', 'warn', 'risk', 'note');
  await reach(all => [all[1], all[3]].forEach(node => Object.assign(node, silent, { isDurable: true })),
    'Shards of which no node answers: 1 of 2', 'bad');
  await page.locator('#durable-rows tr', { hasText: 'no member answers: nobody serves slots 8192-16383' }).waitFor();
  await reach(all => { all[1].report = undefined; }, 'The cluster is up. Asking its nodes …', 'quiet');
  await reach(all => delete all[1].report.history, 'The cluster is up: 4 nodes', 'good');
  await page.locator('#chart-note', { hasText: 'Not in the charts: 10.0.0.1:6379.' }).waitFor();
  await reach(all => { all[2].zone = '<i>eu-1'; }, 'The cluster is up: 4 nodes', 'good');
  await page.locator('#node-rows tr', { hasText: 'zone <i>eu-1' }).waitFor();
  await reach(all => {
    const busy = { used_cpu_sys: '1', used_cpu_user: '1', main_thread_cpu_percent: '95', main_thread_busy_percent: '99' };
    Object.assign(all[0].report.figures, busy);
    Object.assign(all[1].report.figures, busy);
  }, 'The cluster is up, with 2 problems', 'warn', 'risk', 'risk');
  await page.locator('#node-rows tr', { hasText: '95 %, saturated' }).nth(1).waitFor();
  assert.equal(await page.locator('#findings [open] .command').textContent(), 'command 0');
  await reach(all => all.forEach((node, n) => {
    node.report.indexes = [{ name: '<b>i', on: 'JSON', documents: 700, bytes: 1024, percent: n === 0 ? 100 : 50, failures: n }];
  }), 'The cluster is up: 4 nodes', 'good');
  await page.locator('#index-rows tr').waitFor();
  assert.deepEqual(await page.locator('#index-rows td').allTextContents(), ['<b>i', 'JSON', '1,400', '2.0 KB', 'building, 75 %', '1']);
  await reach(all => all.pop(), 'The cluster is up, with 1 problem', 'warn', 'risk', 'note');
  assert.match(await page.locator('#node-rows tr').last().textContent(), /no replica$/);
  await reach(all => {
    const move = { slots: '0-99', from: '0', to: '1', state: 'Copying' };
    all[0].report.moves = [{ ...move, keys: 2000 }];
    all[1].report.moves = [{ ...move, received: 500 }];
  }, 'The cluster is up: 4 nodes', 'good');
  assert.equal(await page.locator('#moves').textContent(),
    'Slots 0-99 move from 10.0.0.0:6379 to 10.0.0.1:6379copying the keys, 500 of 2,000 (25 %)');
  assert.doesNotMatch(await page.locator('#node-rows').textContent(), /No figures|no replica/);
  assert.ok(await page.locator('#reshard + #nodes').isVisible());
  await picture(page, 'states');
  await reach(all => {
    const move = { slots: '8192-8291', from: '0', to: '1' };
    all[0].report.moves = [{ ...move, state: 'Copying', keys: 2000 }];
    all[1].report.endedMoves = [{ ...move, state: 'Completed', at: now }];
  }, 'The cluster is up: 4 nodes', 'good');
  await page.locator('#moves .good', { hasText: 'done' }).waitFor();
  assert.ok(await page.locator('#nodes + #reshard').isVisible());
  assert.ok(await page.locator('#upkeep').isHidden());
  await reach(all => { all[1].report.figures.facts_clients_paused = '1'; }, 'The cluster is up, with 2 problems', 'bad', 'risk');
  assert.deepEqual(await problems(), ['Applications are paused by an operation.', 'Problem 0.']);
  await reach(loseMachine, 'The cluster is up, with 2 problems', 'warn', 'risk');
  assert.deepEqual(await problems(), ['Problem 0.', 'The restore <b>1 (failed) is unfinished.']);
  assert.deepEqual(await page.locator('.machine').allTextContents(), ['Machine <b>0no node answers', 'Machine <b>13 nodes']);
  assert.match(await page.locator('#node-rows tr').last().textContent(), /^10.0.0.1:6380spare/);
  assert.equal(await page.locator('#repair').textContent(), 'Working: Copy <b>shard 1');
  assert.equal(await page.locator('#long-operations').textContent(),
    'restore <b>1 (failed); key move (running). For the next step, run: hexad status');
  assert.match(await page.locator('#backup').textContent(), /^Running: latest restore point .*; in its bucket: latest restore point /);
  await picture(page, 'repair');
  nodes[4].health = 'failed';
  assert.match(await page.locator('#node-rows tr', { hasText: /^10.0.0.1:6380.*failed/ }).textContent(), /no role, failed/);
  findings = [{ ...findings[0], code: 'no-primary', severity: 'fault' }];
  await page.locator('#state.quiet', { hasText: 'A shard changes its primary' }).waitFor();
  at += 5000;
  await page.locator('#state.bad').waitFor();
  await page.locator('#to-keys').click();
  await page.getByText('The key browser is off').waitFor();
  await page.close();
};
