// A Redis with data and a working BullMQ moves into three machines of "hexad create", with their backup, in namespaces of its own.
//
//   node moving_in.js HEXAD [--megabytes 1024] [--max-pause 2000] [--faults] [--compare] [--server redis-8.8]
//
// --faults kills a machine and the tool on the way. --compare adds the tool's own comparison, which lengthens the pause.
// The exit code is 1 if data differs, a job is lost or writes pause for too many milliseconds, and 77 if something is not installed.
'use strict';
const assert = require('node:assert');
const { execFile, spawn, spawnSync } = require('node:child_process');
const { randomBytes } = require('node:crypto');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
const { setTimeout: delay } = require('node:timers/promises');
const { parseArgs, promisify } = require('node:util');

const text = { type: 'string' }, flag = { type: 'boolean' };
const { values: options, positionals: [program] } = parseArgs({
  allowPositionals: true, options: { megabytes: text, 'max-pause': text, server: text, faults: flag, compare: flag, inside: text },
});
const hexad = path.resolve(program), megabytes = Number(options.megabytes ?? 20), databases = [0, 1, 15];
const redis = path.resolve(__dirname, `../../../.servers/${options.server ?? 'redis-8.8'}/bin/redis-server`);
if (!options.inside) process.exit(runIsolated());

const { Queue, Worker } = require('bullmq');
const Redis = require('ioredis');

const old = { host: '127.0.0.9', port: 6400, password: 'old-password' };
const importing = ['cli', '--cluster', 'import', '--cluster-from', `redis://:${old.password}@${old.host}:${old.port}`];
const run = async (...words) => (await promisify(execFile)(hexad, words)).stdout.trim();
const reported = new Set();

function runIsolated() {
  const isolated = ['--net', '--pid', '--kill-child', '--mount-proc', 'sh', '-c', 'ip link set lo up && "$@"; exit $?', 'sh'];
  if (![redis, `${__dirname}/node_modules/bullmq`].every(fs.existsSync) || spawnSync('unshare', [...isolated, 'true']).status !== 0) {
    console.log('This needs root, Redis and bullmq (run scripts/prepare test)');
    return 77;
  }
  const folder = fs.mkdtempSync(`${os.tmpdir()}/hexad-moving-in-`);
  const { status } = spawnSync('unshare', [...isolated, ...process.argv, '--inside', folder], { stdio: 'inherit' });
  fs.rmSync(folder, { recursive: true });
  return status ?? 1;
}

// Clients get errors while a server starts, and from the cut-over on.
function report(error) {
  const line = String(error).slice(0, 50);
  if (!reported.has(line)) console.log(`A client sees: ${line}`);
  reported.add(line);
}

const connect = where => new Redis({ ...where, maxRetriesPerRequest: null }).on('error', report);
const resultsOf = async pipeline => (await pipeline.exec()).map(([error, reply]) => error ? assert.fail(error) : reply);

async function until(what, holds) {
  for (const end = Date.now() + 180_000 + 1000 * megabytes; !await holds(); await delay(10)) assert.ok(Date.now() < end, what);
}

async function startCluster() {
  await run('create', '--sharded', '--replicas', '1', '--dir', 'a', '--address', '127.0.0.1', '--backup', 'backup',
    '--node-memory', `${100 + Math.ceil(megabytes / 2)}mb`);
  for (const [dir, address] of [['b', '127.0.0.2'], ['c', '127.0.0.3']])
    await run('join', await run('token', '--dir', 'a'), '--dir', dir, '--address', address);
  process.env.HEXAD_DIR = path.resolve('a');
  await run('status', '--wait', '180');
  return { host: '127.0.0.1', password: fs.readFileSync('a/secrets/password', 'utf8').trim(), tls: { ca: fs.readFileSync('a/ca.crt') } };
}

async function fill(source) {
  const words = count => Array.from({ length: count }, () => randomBytes(24).toString('base64'));
  await source.function('LOAD', "#!lua name=shop\nredis.register_function('answer', function() return 42 end)");
  await source.rpush('long', words(30_000));
  await source.hset('wide', words(20_000));
  for (let n = 0; (await source.info('memory')).match(/used_memory:(\d+)/)[1] < megabytes * 2 ** 20;) {
    const pipeline = source.pipeline();
    for (const end = n + 200; n < end; n++) {
      const some = words(20);
      pipeline.select(databases[n % 3]).set(`string:${n}`, randomBytes(2000), 'EX', 86_400).hset(`hash:${n}`, some)
        .call('HEXPIRE', `hash:${n}`, 86_400, 'FIELDS', 1, some[0]).rpush(`list:${n}`, some).sadd(`set:${n}`, some)
        .zadd(`zset:${n}`, ...some.flatMap((word, score) => [score, word]));
    }
    await resultsOf(pipeline.select(0));
  }
}

const work = (connection, done) => new Worker('mail', async job => void done.add(job.data.number),
  { connection, concurrency: 10, lockDuration: 3000, stalledInterval: 1000, maxStalledCount: 100 }).on('error', report);

// Writes until the source refuses it. Every tenth job is still delayed at the cut-over, if it is one of the last.
async function produce(source, progress) {
  const queue = new Queue('mail', { connection: old }).on('error', report);
  try {
    for (; ; await delay(5)) {
      await queue.add('note', { number: progress.jobs }, { delay: progress.jobs % 10 === 0 ? 2000 : 0, removeOnComplete: 100 });
      Object.assign(progress, { jobs: progress.jobs + 1, lastWrite: performance.now() });
      await resultsOf(source.pipeline().rpoplpush('long', 'taken').incr('counter').set('draft', progress.jobs).rename('draft', 'final'));
    }
  } catch (error) {
    assert.match(String(error), /NOREPLICAS/);
  }
}

async function follow() {
  const tool = spawn(hexad, [...importing, '--cluster-follow'], { stdio: ['ignore', 'pipe', 'inherit'] });
  let output = '';
  tool.stdout.on('data', data => { output += data; }).pipe(process.stdout);
  await until('The tool does not follow.', () => assert.equal(tool.exitCode, null) ?? output.includes('Lag:'));
  return tool;
}

const readers = {
  string: ['get'], list: ['lrange', 0, -1], set: ['smembers'], hash: ['hgetall'], zset: ['zrange', 0, -1, 'WITHSCORES'],
  stream: ['xrange', '-', '+'],
};

// The locks of BullMQ expire meanwhile.
async function keysOf(server) {
  const keys = new Set();
  for await (const page of server.scanStream({ count: 5000 })) for (const key of page) keys.add(key);
  return [...keys].filter(key => !/:(lock|stalled-check)$/.test(key)).sort();
}

async function valuesOf(server, keys) {
  const types = await resultsOf(server.pipeline(keys.map(key => ['type', key])));
  const reads = keys.map((key, i) => [`${readers[types[i]][0]}Buffer`, key, ...readers[types[i]].slice(1)]);
  const values = (await resultsOf(server.pipeline(reads))).map((value, i) => types[i] === 'set' ? value.sort(Buffer.compare) : value);
  const ofFields = keys.flatMap((key, i) => {
    const fields = types[i] === 'hash' ? Object.keys(values[i]).sort() : [];
    return fields.length > 0 ? [['call', 'HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields]] : [];
  });
  return [types, values, await resultsOf(server.pipeline([...keys.map(key => ['pexpiretime', key]), ...ofFields]))];
}

async function compare(...servers) {
  for (const database of databases) {
    await Promise.all(servers.map(server => server.select(database)));
    const [keys, copied] = await Promise.all(servers.map(keysOf));
    assert.deepStrictEqual(copied, keys);
    for (let at = 0; at < keys.length; at += 1000)
      assert.deepStrictEqual(...await Promise.all(servers.map(server => valuesOf(server, keys.slice(at, at + 1000)))));
    console.log(`Database ${database}: ${keys.length} keys are equal.`);
  }
}

async function main() {
  process.chdir(options.inside);
  fs.writeFileSync('redis.conf', `bind ${old.host}\nport ${old.port}\nrequirepass ${old.password}\nsave ""\nrepl-diskless-sync-delay 0\n`);
  spawn(redis, ['redis.conf'], { stdio: 'ignore' });
  const address = await startCluster(), source = connect(old), cluster = connect(address), done = new Set(), progress = { jobs: 0 };
  await fill(source);
  const worker = work(old, done), producer = produce(source, progress), began = performance.now();
  let tool = await follow();
  console.log(`${megabytes} MB are copied after ${Math.round(performance.now() - began)} ms.`);
  if (options.faults) {
    process.kill(Number(fs.readFileSync('b/pid', 'utf8')), 'SIGKILL');
    const count = Number(await source.get('counter')) + 100;
    await until('The import stands still.', async () => await cluster.get('counter').catch(report) > count);
    tool.kill('SIGKILL');
    tool = await follow();
  }
  await until('BullMQ does not work.', () => done.size > 200);
  const cutOver = run(...importing, '--cluster-cut-over', ...options.compare ? [] : ['--cluster-no-compare']).then(console.log);
  await until('The cluster does not open.', async () => await cluster.del(...'abcdefgh').catch(report) === 0);
  const pause = Math.round(performance.now() - progress.lastWrite);
  await Promise.all([cutOver, producer, worker.close(true), until('The tool does not end.', () => tool.exitCode === 0)]);
  await compare(source, cluster);
  assert.equal(await cluster.fcall('answer', 0), 42);
  const waiting = progress.jobs - done.size;
  work(address, done);
  await until('A job is lost.', () => done.size === progress.jobs);
  if (!options.faults) await run('status', '--wait', '180');
  console.log(`All ${progress.jobs} jobs have run, ${waiting} in the cluster. It opened ${pause} ms after the source's last write.`);
  assert.ok(pause <= Number(options['max-pause'] ?? Infinity), 'The pause is too long.');
}

main().then(() => process.exit(0));
