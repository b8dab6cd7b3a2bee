// Causes real faults, and compares the first screen with what the cluster tool prints. It needs namespaces of its own for mounts, the
// network and processes, and an empty directory.
//
//   node faults.js HEXAD DIRECTORY
'use strict';

const assert = require('node:assert');
const { execFileSync, spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const fs = require('node:fs');
const { handOver } = require('./hand-over.js');
const { firstScreen, launch } = require('./screen.js');

const [hexad, directory] = process.argv.slice(2);
const patienceMs = 60_000;

const run = (...words) => execFileSync(hexad, words, { encoding: 'utf8' });
const call = (address, ...command) => run('cli', '-e', '-h', address.split(':')[0], '-p', address.split(':')[1], ...command);

// The page is up to two seconds behind, so the two may differ while a fault develops. The tool ends with an error when it finds one.
async function namesAsTool(page, problem, command, address) {
  for (const end = Date.now() + patienceMs; ;) {
    const line = await firstScreen(page, problem, patienceMs);
    const said = spawnSync(hexad, ['cli', '--cluster', command, address], { encoding: 'utf8' }).stdout;
    if (said.replaceAll(hexad, 'hexad').replace(/\s+/g, ' ').includes(line)) return;
    assert.ok(Date.now() < end, `The page says:\n${line}\n${command} says:\n${said}`);
  }
}

// Three durable shards without replicas. Returns the address of the first node.
function start(name, port, ...options) {
  run('up', '--durable', '--nodes', '3', '--replicas', '0', '--detach', '--dir', name, '--port', String(port), ...options);
  return `127.0.0.1:${port}`;
}

async function open(browser, address) {
  const page = await browser.newPage();
  page.on('pageerror', error => assert.fail(error));
  await page.goto(`http://127.0.0.1:${call(address, 'CONFIG', 'GET', 'metrics-port').split('\n')[1]}/`);
  await page.locator('#state', { hasText: 'is up' }).waitFor({ timeout: patienceMs });
  return page;
}

async function fullDisk(page, address) {
  spawnSync('sh', ['-c', 'cat /dev/zero > small/filler']);
  // The key is in a slot of the first node. The write gets no reply, or an error.
  spawnSync(hexad, ['cli', '-p', address.split(':')[1], '-x', 'SET', 'b'], { input: 'x'.repeat(8_000_000), timeout: 5000 });
  await namesAsTool(page, `Node ${address} cannot store`, 'doctor', address);
  fs.rmSync('small/filler');
  await page.locator('#trouble.is-bad').waitFor({ state: 'hidden', timeout: patienceMs });
}

// A log that was off in between is a new stream, which a standby cannot follow.
async function stoppedStandby(browser, source) {
  const address = start('standby', 7100);
  run('cli', '--cluster', 'standby', address, '127.1.0.1:7000', '--cluster-yes');
  const page = await open(browser, address);
  await page.locator('#standby summary', { hasText: /the lag is \d.*follows 127\.1\.0\.1:7000/ }).waitFor({ timeout: patienceMs });
  for (const mode of ['off', 'on']) run('cli', '--cluster', 'changes', source, mode, '--cluster-yes', '--cluster-accept-gap');
  await namesAsTool(page, 'The standby has stopped: ', 'doctor', address);
  await page.close();
  run('down', '--dir', 'standby');
}

// On another node, and on that of the page.
async function longScripts(page, address, other) {
  for (const [host, port] of [other, address].map(busy => busy.split(':'))) {
    const caller = spawn(hexad, ['cli', '-h', host, '-p', port, 'EVAL', 'while true do end', '0'], { stdio: 'ignore' });
    const ended = once(caller, 'exit');
    await namesAsTool(page, `Node ${host}:${port} runs a long script.`, 'doctor', `${host}:${port}` === other ? address : other);
    call(`${host}:${port}`, 'SCRIPT', 'KILL');
    await ended;
    await page.locator('#trouble.is-bad').waitFor({ state: 'hidden', timeout: patienceMs });
  }
}

async function deadShard(page, address, other) {
  process.kill(Number(call(other, 'INFO', 'server').match(/process_id:(\d+)/)[1]), 'SIGKILL');
  await namesAsTool(page, `No member of the shard of ${other} responds.`, 'check', address);
}

// Three machines of "hexad create", with their backup. The manager is paused, so that it hands nothing back by itself.
async function machines(browser) {
  run('create', '--sharded', '--replicas', '1', '--dir', 'a', '--address', '127.0.0.1', '--backup', 'backup');
  for (const n of [2, 3]) run('join', run('token', '--dir', 'a').trim(), '--dir', `m${n}`, '--address', `127.0.0.${n}`);
  process.env.HEXAD_DIR = 'a';
  const password = fs.readFileSync('a/secrets/password', 'utf8').trim();
  const page = await browser.newPage({ httpCredentials: { username: 'default', password } });
  page.on('pageerror', error => assert.fail(error));
  await page.goto('http://127.0.0.1:9121/');
  await page.locator('#upkeep', { hasText: /Running: latest restore point.*Nothing to do/s }).waitFor({ timeout: patienceMs });
  assert.deepEqual(await page.locator('.machine').allTextContents(), [1, 2, 3].map(n => `Machine 127.0.0.${n}3 nodes`));
  assert.equal(await page.locator('#node-rows td').getByText('spare', { exact: true }).count(), 3);
  await page.screenshot({ path: 'machines.png', fullPage: true });
  run('cli', '--cluster', 'manage', 'pause', '1h');
  await page.locator('#repair.warn', { hasText: 'Paused until' }).waitFor();
  await handOver(page, hexad, call('127.0.0.1:6380', 'CLUSTER', 'NODES').match(/127\.0\.0\.1:(\d+)@.* connected \d/)[1]);
  await page.close();
  delete process.env.HEXAD_DIR;
  for (const name of ['a', 'm2', 'm3']) process.kill(Number(fs.readFileSync(`${name}/pid`, 'utf8')), 'SIGKILL');
}

(async () => {
  process.chdir(directory);
  fs.mkdirSync('small');
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=128m', 'none', 'small']);
  const browser = await launch();
  try {
    await machines(browser);
    const address = start('small', 7000, '--changes'), page = await open(browser, address);
    await page.locator('#changes summary', { hasText: /reaches back \d.*no continuous backup/ }).waitFor({ timeout: patienceMs });
    await stoppedStandby(browser, address);
    await fullDisk(page, address);
    const [, other] = call(address, 'CLUSTER', 'NODES').split('\n').find(line => !line.includes('myself')).split(/[ @]/);
    await longScripts(page, address, other);
    await deadShard(page, address, other);
  } finally {
    await browser.close();
  }
})().catch(error => {
  console.error(error);
  process.exit(1);
});
