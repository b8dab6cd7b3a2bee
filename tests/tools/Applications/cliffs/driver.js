// The Node.js libraries of run.py. Each client has its own connections.
'use strict';
const assert = require('node:assert');
const { randomUUID } = require('node:crypto');
const readline = require('node:readline');

const [name, url, clientCount] = process.argv.slice(2);
const { hostname: host, port, password } = new URL(url);
const place = { host, port: Number(port), password: decodeURIComponent(password) };
const BULK = 100, HOUR = 3_600_000;
const times = (count, make) => Array.from({ length: count }, (_, number) => make(number));

// Each makes a client, which adds a bulk of jobs or finishes one.
const libraries = {
  bullmq({ Queue, Worker }) {
    const queue = new Queue('mail', { connection: place }), worker = new Worker('mail', null, { connection: place });
    return {
      add: count => queue.addBulk(times(count, number => ({ name: 'note', data: { number } }))),
      work: async () => (await worker.getNextJob('token')).moveToCompleted('sent', 'token', false),
    };
  },

  bull(Queue) {
    const queue = new Queue('video', { redis: { ...place } });
    return {
      add: count => queue.addBulk(times(count, number => ({ data: { number } }))),
      work: async () => (await queue.getNextJob()).moveToCompleted('sent', true, true),
    };
  },

  // Its worker cannot be paused, so the handler waits for the next order.
  'bee-queue'(Queue) {
    const queue = new Queue('audio', { redis: { ...place }, getEvents: false, storeJobs: false });
    let order, ordered;
    const awaitOrder = () => { ordered = new Promise(resolve => { order = resolve; }); };
    awaitOrder();
    queue.process(() => ordered.then(awaitOrder));
    return {
      add: async count => assert.deepStrictEqual([...await queue.saveAll(times(count, number => queue.createJob({ number })))], []),
      work: () => new Promise(resolve => { queue.once('succeeded', resolve); order(); }),
    };
  },

  // The backlog is resources that stay locked.
  redlock({ default: Redlock }) {
    const locks = new Redlock([new (require('ioredis'))(place)], { retryCount: 0 });
    const acquire = count => locks.acquire(times(count, () => `lock:${randomUUID()}`), HOUR);
    return { add: acquire, work: async () => (await acquire(3)).release() };
  },

  // It keeps waiting jobs in the client, so the server has no backlog.
  bottleneck(Bottleneck) {
    const limiter = new Bottleneck({ id: 'api', maxConcurrent: 1000, datastore: 'ioredis', clientOptions: place });
    limiter.on('error', fault => { throw fault; });
    return { add: () => limiter.ready(), work: () => limiter.schedule(async () => {}) };
  },

  // Its adapter stores nothing, so there is no backlog. A server asks all others.
  'socket.io'({ Server }) {
    const [publisher, subscriber] = times(2, () => new (require('ioredis'))(place));
    const server = new Server({ adapter: require('@socket.io/redis-adapter').createAdapter(publisher, subscriber) });
    server.on('ask', answer => answer());
    return {
      add: () => subscriber.ping(),
      work: async () => assert.strictEqual((await server.serverSideEmitWithAck('ask')).length, clientCount - 1),
    };
  },
};

async function main() {
  const clients = times(Number(clientCount), () => libraries[name](require(name)));
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [verb, total] = line.split(' '), step = verb === 'add' ? BULK : 1;
    await Promise.all(clients.map(async client => {
      for (let left = Math.ceil(total / clients.length); left > 0; left -= step) await client[verb](Math.min(left, step));
    }));
    console.log('done');
  }
}

main().then(() => process.exit(0));
