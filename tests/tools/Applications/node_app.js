// BullMQ, ioredis and node-redis as run.py uses them: node_app.js NAME enqueue|work.
'use strict';
const fs = require('node:fs');
const readline = require('node:readline');

const [name, role] = process.argv.slice(2);
const settings = JSON.parse(process.env.SETTINGS);
const sentinels = settings.sentinels.map(([host, port]) => ({ host, port }));
const place = sentinels.length > 0 ? { sentinels, name: 'mymaster' } : { host: settings.host, port: settings.port };
const connection = { db: settings.db, ...place };
const report = fault => console.error(String(fault));

/** @type {Record<string, () => Promise<(number: string) => Promise<unknown>>>} */
const applications = {
  async bullmq() {
    const { Queue } = require('bullmq');
    const queue = new Queue('notes', { connection }).on('error', report);
    return number => queue.add('note', { number });
  },
  async ioredis() {
    const client = new (require('ioredis').Redis)(connection).on('error', report);
    return number => client.rpush(name, number);
  },
  async 'node-redis'() {
    const options = { name: 'mymaster', sentinelRootNodes: sentinels, nodeClientOptions: { database: settings.db } };
    const client = require('redis').createSentinel(options).on('error', report);
    await client.connect();
    return number => client.rPush(name, number);
  },
};

async function enqueue() {
  const add = await applications[name]();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    console.log(await add(line).then(() => 'ok', fault => String(fault).split('\n')[0]));
  }
  process.exit(0);
}

if (role === 'work') {
  const { Worker } = require('bullmq');
  new Worker('notes', async job => fs.appendFileSync(settings.done, `${job.data.number}\n`), { connection }).on('error', report);
} else {
  enqueue();
}
