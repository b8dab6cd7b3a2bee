// Uses the dashboard of a cluster of six nodes as a person would, in a real browser. The first failure ends it with an exit code.
//
//   node dashboard.js HEXAD PORT METRICS-PORT [FOLDER]     with a folder: also saves pictures there
'use strict';

const assert = require('node:assert');
const { execFileSync } = require('node:child_process');
const { browse, browseAfterFailover } = require('./keys.js');
const { handOver } = require('./hand-over.js');
const { query } = require('./query.js');
const { launch } = require('./screen.js');
const { searchStates, states } = require('./states.js');
const { troubles } = require('./troubles.js');

const [hexad, port, metricsPort, folder] = process.argv.slice(2);
const hostile = "<img src=x onerror='document.title=1'>";
const patience = { timeout: 20_000 };
const faults = [];

const call = (...command) => execFileSync(hexad, ['cli', '-c', '-p', port, ...command], { encoding: 'utf8' });
const pipe = lines => execFileSync(hexad, ['cli', '-c', '-p', port], { input: `${lines.join('\n')}\n` });
const everywhere = (...command) => execFileSync(hexad, ['cli', '--cluster', 'call', `127.0.0.1:${port}`, ...command]);

// The browser logs each request that is refused.
async function open(browser, options = {}, expected = null) {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, ...options });
  page.on('pageerror', error => faults.push(error.message));
  page.on('console', message => { if (message.type() === 'error' && !expected?.test(message.text())) faults.push(message.text()); });
  return page;
}

async function load(page) {
  await page.goto(`http://127.0.0.1:${metricsPort}/`);
  await page.getByText('The cluster is up').waitFor(patience);
  return page;
}

async function picture(page, name) {
  if (folder) await page.screenshot({ path: `${folder}/${name}.png`, fullPage: true });
}

const nodesWith = (page, text) => page.locator('#node-rows tr', { hasText: text }).count();

async function healthy(page) {
  await page.getByText('The cluster is up: 6 nodes').waitFor(patience);
  // The figures of the others come from their own ports.
  await page.waitForFunction(() => document.querySelectorAll('#node-rows tr:not(.machine)').length === 6
    && [...document.querySelectorAll('#node-rows tr:not(.machine)')].every(row => row.textContent.includes('Hexad ')), null, patience);
  const [, version, commit] = execFileSync(hexad, ['--version'], { encoding: 'utf8' }).match(/^Hexad (\S+),.* commit (\S+)/);
  assert.equal(await nodesWith(page, commit === 'unknown' ? `Hexad ${version}` : `Hexad ${version} (${commit})`), 6);
  assert.equal(await nodesWith(page, 'primary'), 3);
  // The offsets of a primary and its replica are read at different moments, with perhaps a PING between them.
  await page.locator('#node-rows tr', { hasText: 'in sync' }).nth(2).waitFor(patience);
  const machines = await page.locator('#node-rows tr:nth-child(3n + 1).machine').allTextContents();
  assert.deepEqual(machines, [1, 2, 3].map(n => `Machine 127.0.0.${n}2 nodes`));
  await picture(page, 'healthy');
}

// Names of keys are whatever a stranger chose.
async function strangeNames(page) {
  await page.locator('#hot-keys summary').click();
  const row = page.locator('#hot-rows tr', { hasText: hostile });
  // Only the calls of the last second count, so they go on until the page shows them.
  const end = Date.now() + patience.timeout;
  while (!await row.isVisible()) {
    assert.ok(Date.now() < end, 'The page never shows the key.');
    call('GET', hostile);
  }
  assert.equal(await page.locator('img[src=x]').count(), 0);
  assert.equal(await page.title(), 'Hexad');
}

async function keyboard(page) {
  await page.locator('#map').focus();
  await page.keyboard.press('Home');
  await page.keyboard.press('ArrowRight');
  assert.match(await page.locator('#slot').textContent(), new RegExp(`^Slot 1: 127\\.0\\.0\\.\\d:${port}`));
  await page.locator('#filter').fill('replica');
  assert.equal(await page.locator('#node-rows tr:not(.machine)').count(), 3);
  await page.locator('#filter').fill('');
}

async function reshard(page) {
  const target = call('CLUSTER', 'SHARDS').match(/[0-9a-f]{40}/g);
  const id = call('CLUSTER', 'NODES').split('\n').find(line => line.includes('master') && !line.includes('myself')).split(' ')[0];
  assert.ok(target.includes(id));
  call('CLUSTER', 'SETSLOT', '5', 'MIGRATING', id);
  await page.locator('#moves li', { hasText: 'Slot 5 moves from' }).waitFor(patience);
  await picture(page, 'reshard');
  call('CLUSTER', 'SETSLOT', '5', 'STABLE');
}

async function failover(page) {
  const [id, address] = call('CLUSTER', 'NODES').split('\n').find(line => line.includes('master') && !line.includes('myself')).split(/[ @]/);
  const [host, at] = address.split(':');
  const info = execFileSync(hexad, ['cli', '-h', host, '-p', at, 'INFO', 'server'], { encoding: 'utf8' });
  process.kill(Number(info.match(/process_id:(\d+)/)[1]), 'SIGKILL');
  // The two before it were planned.
  await page.locator('#event-rows').getByText(/Failover completed: took over \d+ slots from /).nth(2).waitFor(patience);
  await page.getByText(`Node ${address} does not respond.`).waitFor(patience);
  assert.equal(await nodesWith(page, `${address}`), 1, id);
  await page.locator('#findings', { hasText: 'These shards have one copy now' }).waitFor(patience);
  await picture(page, 'failover');
}

// Nothing is known about any node when the one that serves the page is gone.
async function ownNodeDies(page) {
  process.kill(Number(call('INFO', 'server').match(/process_id:(\d+)/)[1]), 'SIGKILL');
  await page.locator('#state.bad', { hasText: 'This node has not answered since' }).waitFor(patience);
  assert.match(await page.locator('#node-rows tr', { hasText: 'this node' }).textContent(), /does not answer/);
  assert.equal(await nodesWith(page, 'state unknown'), 5);
  assert.equal(await page.locator('#totals dd').first().textContent(), '–');
  await picture(page, 'lost');
  await page.locator('#other-links a').first().click();
  await page.locator('#node-rows tr', { hasText: 'this node, Hexad' }).waitFor(patience);
}

// A hundred nodes that exist only here.
async function hundredNodes(browser) {
  const page = await open(browser);
  const idOf = n => n.toString(16).padStart(40, '0');
  const nodes = Array.from({ length: 100 }, (_, n) => {
    const shard = n % 50, first = Math.floor(shard * 16384 / 50), last = Math.floor((shard + 1) * 16384 / 50) - 1;
    const figures = { hexad_version: '0.1.0', keys: '1000000', used_memory: '210000000', maxmemory: '4000000000', connected_clients: '40',
      instantaneous_ops_per_sec: String(20000 + n * 100), used_cpu_sys: '1', used_cpu_user: '1', master_link_status: 'up',
      master_repl_offset: '5', slave_repl_offset: '5' };
    return { id: idOf(n), address: `10.0.${1 + n % 10}.${1 + Math.floor(n / 10)}:6379`, name: `redis-${n}`, role: n < 50 ? 'primary' : 'replica',
      ...(n < 50 ? {} : { primary: idOf(shard) }), slots: n < 50 ? `${first}-${last}` : '', health: n === 73 ? 'failed' : 'ok', isMyself: n === 0,
      report: { figures, events: [], slow: [], hot: [], moves: [] } };
  });
  await page.route('**/status.json', route => route.fulfill({ json: { at: Date.now(), isHealthy: true, nodes } }));
  await load(page);
  assert.equal(await page.locator('#node-rows tr').count(), 100);
  await picture(page, 'hundred');
  await page.locator('#filter').fill('failed');
  assert.equal(await page.locator('#node-rows tr').count(), 1);
  await page.close();
}

// What a node could report that was taken over by a stranger.
async function strangeReports(browser) {
  const page = await open(browser);
  const reports = [
    { events: 5 }, { events: [{ at: 1e300, text: 'a' }] }, { slow: [null] }, { hot: [{}] }, { figures: { redis_version: { toString: 1 } } },
    { keys: Array(300).fill(1) }, { moves: [{ slots: {}, from: '', to: '', state: '' }] },
  ];
  const nodes = reports.map((report, n) => (
    { id: String(n), address: `10.0.0.${n}:1`, name: '', role: 'primary', slots: '', health: 'ok', isMyself: false, fault: '', report }));
  const endless = { events: [], moves: [{ slots: '0-999999999999', from: 'a', to: 'b', state: 'Waiting' }] };
  nodes.push({ ...nodes[0], id: 'endless', report: endless }, { ...nodes[0], id: 'none', report: null });
  await page.route('**/status.json', route => route.fulfill({ json: { at: Date.now(), isHealthy: true, nodes } }));
  await load(page);
  assert.equal(await nodesWith(page, 'Its report cannot be read.'), reports.length);
  await page.close();
}

// Three durable shards: a sound one, one whose replaced primary still claims it, and one that has stopped.
async function durableShards(browser) {
  const page = await open(browser, { viewport: { width: 360, height: 740 } });
  const idOf = n => String(n).repeat(40);
  const node = (n, shard, state, term, more = {}) => {
    const fields = { mode: 'on', state, shard, term, takeover_time: '0', primary: idOf(n), in_sync: idOf(n), copies: '2',
      voters: [1, 2, 3].map(idOf).join(), commit_lag_bytes: '31', commit_lag_ms: '2', warnings: '', ...more };
    const figures = Object.fromEntries(Object.entries(fields).map(([name, value]) => [`durability_${name}`, value]));
    return { id: idOf(n), address: `10.0.0.${n}:6379`, name: '', role: 'primary', slots: '', health: 'ok', report: { figures } };
  };
  const nodes = [node(1, 'a', 'primary', '1'), node(2, 'b', 'primary', '9'),
    node(3, 'b', 'primary', '10', { copies: '1', warnings: 'one-copy' }),
    node(4, 'c', 'stopped', '2', { stop_reason: `${hostile} waits for ${idOf(1)}` })];
  const findings = [];
  await page.route('**/status.json', route => route.fulfill({ json: { at: Date.now(), isHealthy: true, nodes, findings } }));
  await page.goto(`http://127.0.0.1:${metricsPort}/`);
  await page.getByText('Durable shards that have stopped: 1 of 3').waitFor(patience);
  const rows = await page.locator('#durable-rows tr').allTextContents();
  assert.equal(rows.length, 3);
  assert.match(rows[0], /^10.0.0.1:63792 copies of every write1.*10.0.0.2:6379, 10.0.0.3:637931 B, 2 ms$/);
  assert.match(rows[1], /^10.0.0.3:6379one copy/);
  assert.ok(rows[2].includes(`stopped: ${hostile} waits for 10.0.0.1:6379`));
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'The page is wider than a phone.');
  await picture(page, 'durable-phone');
  nodes[3] = { id: idOf(4), address: '10.0.0.4:6379', name: '', role: 'primary', slots: '0-99', health: 'failed', isDurable: true };
  nodes.push(node(5, 'a', 'in-sync', '1', { storage_error: 'the disk is full' }), node(6, 'b', 'syncing', '10', { data_incomplete: '1' }));
  for (const text of ['no member answers: nobody serves slots 0-99', '10.0.0.5:6379 cannot store: the disk is full',
    '10.0.0.6:6379 lacks commands of its append-only file']) await page.locator('#durable-rows').getByText(text).waitFor(patience);
  assert.equal(await page.locator('#durable-rows tr').count(), 3);
  assert.ok(await page.locator('#transactions').isHidden());
  findings.push({ code: 'open-transaction', severity: 'fault', subject: '10.0.0.1:6379', problem: 'A transaction stays open.', reason: '',
    remedy: ['See what it waits for: ', 'hexad cli --cluster check HOST:PORT'] });
  Object.assign(nodes[0].report.figures, { txn_intents: '1', txn_oldest_record_ms: '7000', txn_locked_slots: '2', txn_lock_waiters: '3' });
  await page.locator('#transaction-rows').getByText('one is open for 7 s; 2 locked slots, 3 waiting').waitFor(patience);
  await page.getByText('hexad cli --cluster check HOST:PORT').waitFor(patience);
  nodes[0].report.figures[`copying_script_${'f'.repeat(40)}`] = 'calls=2,bytes=900000,max_bytes=500000,prefix=<b>queue:';
  await page.locator('#copy-rows').getByText('<b>queue:').waitFor(patience);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'The page is wider than a phone.');
  await page.close();
}

async function phone(browser) {
  const device = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true, colorScheme: 'dark' };
  const page = await load(await open(browser, device));
  await page.locator('#node-rows').getByText('in sync').first().waitFor(patience);
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= 360), 'The page is wider than a phone.');
  await page.locator('#map').tap();
  assert.match(await page.locator('#slot').textContent(), /^Slot \d+: /);
  await picture(page, 'phone-dark');
  await page.close();
}

(async () => {
  const browser = await launch();
  try {
    const page = await load(await open(browser));
    await healthy(page);
    await strangeNames(page);
    await keyboard(page);
    await reshard(page);
    const scene = { open, pipe, everywhere, picture, hostile, address: `http://127.0.0.1:${metricsPort}/` };
    await browse(page, scene);
    await query(browser, scene);
    await troubles(browser, scene);
    await states(browser, scene);
    await searchStates(browser, scene);
    await phone(browser);
    await hundredNodes(browser);
    await strangeReports(browser);
    await durableShards(browser);
    await handOver(page, hexad, port);
    await failover(page);
    await browseAfterFailover(page);
    await page.locator('#chart-memory dd', { hasText: 'B' }).waitFor(patience);
    assert.deepEqual(faults, []);
    await ownNodeDies(page);
    assert.deepEqual(faults.filter(fault => !fault.includes('net::ERR_')), []);
  } finally {
    await browser.close();
  }
})().catch(error => {
  console.error(error);
  process.exit(1);
});
