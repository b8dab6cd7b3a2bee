// The first screen in trouble, and what folds away without it. The states exist only here: faults.js causes real ones.
'use strict';

const assert = require('node:assert');
const { assertNoOverflow, firstScreen } = require('./screen.js');

const now = Date.now(), long = 'w'.repeat(150);
const idOf = n => String(n).repeat(40);

// Three durable shards with a log of changes, transactions, a key group and an index, none of which needs attention.
function soundNodes(hostile) {
  return [0, 1, 2, 3, 4, 5].map(n => ({
    id: idOf(n), address: `2001:db8:1234:5678:9abc:def0:1234:${n}:6379`, name: `hexad-${n}.hexad-headless.production.svc.cluster.local`,
    role: n < 3 ? 'primary' : 'replica', primary: n < 3 ? undefined : idOf(n - 3), slots: ['0-5460', '5461-10922', '10923-16383'][n] ?? '',
    health: 'ok', isMyself: n === 0, isDurable: true, fault: '', ageMs: 0,
    report: {
      figures: {
        keys: '123456789', used_memory: '5000000000', connected_clients: '10000', instantaneous_ops_per_sec: '250000',
        master_link_status: 'up', durability_mode: 'on', durability_state: n < 3 ? 'primary' : 'in-sync', durability_shard: `s${n % 3}`,
        durability_term: '1', durability_takeover_time: '0', durability_copies: '2',
        durability_in_sync: `${idOf(n % 3)},${idOf(n % 3 + 3)}`,
        durability_voters: [0, 1, 2].map(idOf).join(), durability_commit_lag_bytes: '0', durability_commit_lag_ms: '0',
        durability_storage_error: '', txn_committed: '5', txn_intents: '0', changes_enabled: '1', changes_stream: '__changes__:1',
        changes_history_ms: '12000000', changes_oldest_position: `${now - 12e6}-0`, changes_max_age_ms: '86400000', changes_readers: '1',
        changes_max_bytes: '1073741824', changes_readers_at_risk: '0', changes_backup_position: `${now}-0`, changes_warnings: '',
        changes_reader0: `kind=backup,position=1-0,lag_ms=1500,idle_ms=20,at_risk=0,name=${hostile},${long}`,
      },
      groups: n === 0 ? [{ name: long, prefixes: `${hostile}${long}`, slot: 1, keys: 2, bytes: 3, calls: 4 }] : [],
      indexes: [{ name: long, on: 'JSON', documents: 700, bytes: 1024, percent: 100, failures: 0 }],
      slow: [{ id: 1, at: now - 3600e3, us: 20000, call: long }], hot: [{ key: long, db: 0, perSecond: 9 }], history: [],
    },
  }));
}

const set = (nodes, figures) => nodes.forEach(node => Object.assign(node.report.figures, figures));

const following = {
  changes_enabled: '0', standby_state: 'following', standby_source: `${long}.example.com:6379`, standby_link: 'up', standby_cause: 'none',
  standby_lag_ms: '120', standby_lag_bytes: '1024', standby_last_heard_ms: '20', standby_promotable_stamp: String(now),
  standby_needs_operator: '0',
};

exports.troubles = async (browser, { open, address, hostile, picture }) => {
  const page = await open(browser);
  let nodes = soundNodes(hostile), findings = [];
  const standbyCauses = { 'source-unreachable': 'it cannot read from its source' };
  const remedy = ['Start its nodes. If that is impossible: ', `hexad cli --cluster recover ${nodes[0].address}`];
  await page.clock.install();
  await page.route('**/status.json', route =>
    route.fulfill({ json: { at: now, isHealthy: true, hasKeyBrowser: false, nodes, findings, standbyCauses } }));
  await page.route('**/history.json*', route => route.fulfill({ json: { history: [] } }));
  const reach = async (change, problem, severity = 'fault') => {
    const changed = soundNodes(hostile);
    change(changed);
    nodes = changed;
    findings = problem ? [{ code: 'any', severity, subject: problem, problem, reason: 'Nobody serves slots 5461-10922.', remedy }] : [];
    await page.clock.fastForward(1000);
  };
  const unfolded = () => page.locator('.panel[open]:visible').evaluateAll(all => all.map(panel => panel.id));
  const digest = (id, text) => page.locator(`#${id} summary`, { hasText: text }).waitFor();

  await page.goto(address);
  await digest('changes', 'reaches back 3 h 20 min, 1 reader');
  assert.deepEqual([await unfolded(), await page.locator('#trouble').isVisible()], [[], false]);
  await page.locator('#groups summary').click();

  await reach(all => [all[1], all[4]].forEach(node => { node.health = 'failed'; }),
    `No member of the shard of ${nodes[1].address} responds.`);
  assert.match(await firstScreen(page, `No member of the shard of ${nodes[1].address} responds.`), /slots 5461-10922.*--cluster recover/);
  assert.deepEqual(await unfolded(), ['durable', 'groups', 'indexes']);
  await picture(page, 'dead-shard');

  await reach(all => { all[1].report = undefined; });
  await page.locator('#state', { hasText: 'Asking its nodes' }).waitFor();

  await reach(all => set([all[2]], { durability_storage_error: `the disk is full ${hostile}` }), `It cannot store: ${hostile}.`);
  await firstScreen(page, `It cannot store: ${hostile}.`);

  await reach(all => set(all, {
    changes_readers_at_risk: '1', changes_slowest_lag_ms: '9000', changes_warnings: 'reader-at-risk,no-backup',
    changes_backup_position: undefined,
  }), `The slowest, ${hostile},${long}, is 9 s behind.`, 'risk');
  await digest('changes', '1 about to fall out, no continuous backup');
  assert.deepEqual(await unfolded(), ['changes', 'groups']);
  assert.match(await page.locator('#trouble.is-warn').textContent(), /The slowest, <img.*, is 9 s behind/);
  assert.match(await page.locator('#totals').textContent(), /History3 h 20 minno backup/);
  await assertNoOverflow(page);

  await reach(all => set(all, { changes_standby_position: `${now}-0`, changes_standby_lag_ms: '80', changes_standby_idle_ms: '5' }));
  await digest('standby', 'a standby follows this cluster, 80 ms behind');
  await reach(all => set(all, { changes_standby_position: `${now}-0`, changes_standby_lag_ms: '80', changes_standby_idle_ms: '89000' }));
  await digest('standby', 'whose lag is unknown');
  assert.match(await page.locator('#totals').textContent(), /Standby lagunknown/);

  await reach(all => set(all, following));
  await page.locator('#state.good', { hasText: 'The standby is up' }).waitFor();
  assert.match(await page.locator('#totals').textContent(), /Standby lag120 ms/);
  assert.deepEqual(await unfolded(), ['groups']);

  await reach(all => set(all, { ...following, standby_link: 'down', standby_cause: 'source-unreachable', standby_lag_ms: '-1' }));
  await digest('standby', 'the lag is unknown');
  await page.locator('#standby-rows tr', { hasText: 'it cannot read from its source' }).first().waitFor();

  await reach(all => {
    set(all, { ...following, standby_cause: 'other-shard', standby_lag_ms: '90000' });
    set([all[1]], { standby_cause: 'changes-lost', standby_cause_detail: hostile, standby_needs_operator: '1' });
  }, `The standby has stopped: the source no longer has the changes that it needs (${hostile}).`);
  await firstScreen(page, `that it needs (${hostile}).`);
  assert.deepEqual(await unfolded(), ['standby', 'groups']);
  await picture(page, 'stopped-standby');

  assert.equal(await page.locator('img[src=x]').count(), 0);
  await page.close();
};
