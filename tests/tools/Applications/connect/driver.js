// Is appended to the settings of ioredis, BullMQ or node-redis. clients.py describes the roles.
/* global client, connected, connection */
const [name, role] = process.argv.slice(2);

const libraries = {
  ioredis: async () => ({ write: number => client.rpush(name, number), stored: () => client.lrange(name, 0, -1) }),
  async 'node-redis'() {
    await connected;
    return { write: number => client.rPush(name, number), stored: () => client.lRange(name, 0, -1) };
  },
  async bullmq() {
    const { Queue } = require('bullmq');
    const queues = ['kept', 'notes'].map(queue => new Queue(queue, { connection }).on('error', console.error));
    return {
      write: number => Promise.all(queues.map(queue => queue.add('note', { number }))),
      stored: async () => (await queues[0].getWaiting()).map(job => job.data.number),
    };
  },
};

async function answer() {
  const { write, stored } = await libraries[name]();
  for await (const line of require('node:readline').createInterface({ input: process.stdin })) {
    const call = line === 'list' ? stored() : write(line).then(() => []);
    console.log(await call.then(numbers => ['ok', ...numbers].join(' '), fault => String(fault).split('\n')[0]));
  }
}

if (role === 'work') {
  const { Worker } = require('bullmq');
  new Worker('notes', async job => console.log('done', job.data.number), { connection }).on('error', console.error);
} else {
  answer();
}
