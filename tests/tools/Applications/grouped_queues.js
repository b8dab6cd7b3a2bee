// Typical use of job queues whose scripts need key groups, with their default settings: grouped_queues.js NAME PORT.
'use strict';
const assert = require('node:assert');

const [name, port] = process.argv.slice(2);
const place = { host: '127.0.0.1', port: Number(port) };
const numbers = Array.from({ length: 20 }, (_, number) => number);
const doubled = numbers.map(number => 2 * number);

const uses = {
  async bullmq({ FlowProducer, Queue, QueueEvents, Worker }) {
    const options = { connection: place };
    const queue = new Queue('mail', options), events = new QueueEvents('mail', options);
    await events.waitUntilReady();
    new Worker('parts', async job => job.data.number, options);
    new Worker('mail', async job => {
      if (job.name === 'sum') return Object.values(await job.getChildrenValues()).reduce((sum, part) => sum + part);
      if (job.data.number === 3 && job.attemptsMade === 0) throw new Error('once');
      return 2 * job.data.number;
    }, options);
    const jobs = await queue.addBulk(numbers.map(number =>
      ({ name: 'double', data: { number }, opts: { jobId: `job{${number}}`, attempts: 2, delay: number % 2 * 50 } })));
    assert.deepStrictEqual(await Promise.all(jobs.map(job => job.waitUntilFinished(events))), doubled);
    const children = [1, 2, 3].map(number => ({ name: 'part', queueName: 'parts', data: { number } }));
    const flow = await new FlowProducer(options).add({ name: 'sum', queueName: 'mail', children });
    assert.strictEqual(await flow.job.waitUntilFinished(events), 6);
    await queue.obliterate({ force: true });
    assert.strictEqual(await queue.getCompletedCount(), 0);
  },

  async bull(Queue) {
    const queue = new Queue('video', { redis: place });
    await queue.add({ number: 0 }, { jobId: 'old-1', delay: 60_000 });
    await queue.removeJobs('old-*');
    assert.strictEqual(await queue.getJob('old-1'), null);
    await queue.add({ number: 0 });
    await queue.empty();
    assert.strictEqual(await queue.count(), 0);
    const jobs = await Promise.all(numbers.map(number => queue.add({ number }, { delay: number % 2 * 50 })));
    const results = jobs.map(job => job.finished());
    queue.process(async job => 2 * job.data.number);
    assert.deepStrictEqual(await Promise.all(results), doubled);
  },

  async 'bee-queue'(Queue) {
    const queue = new Queue('audio', { redis: place });
    const jobs = await Promise.all(numbers.map(number => queue.createJob({ number }).save()));
    const results = jobs.map(job => new Promise(resolve => job.on('succeeded', resolve)));
    queue.process(async job => 2 * job.data.number);
    assert.deepStrictEqual(await Promise.all(results), doubled);
    await queue.checkStalledJobs();
  },
};

try {
  require.resolve(name);
} catch {
  console.log(`${name} is not installed (run npm ci in ${__dirname})`);
  process.exit(77);
}

uses[name](require(name)).then(() => process.exit(0));
