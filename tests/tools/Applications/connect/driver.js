// Is appended to the settings of ioredis, BullMQ or node-redis. clients.py describes the roles.
/* global client, connected, connection */
const [name, role] = process.argv.slice(2);
const [, kind, suffix] = /^(.*?)(-\d+|)$/.exec(name);
// node-redis 5 logs errors with this.
const reply = console.log;
console.log = console.error;
const note = number => reply('done', String(number));

const libraries = {
  ioredis: async () => ({
    write: number => Promise.all([client.rpush(name, number), client.rpush(`${name}:new`, number), client.publish(name, number)]),
    stored: () => client.lrange(name, 0, -1),
    block: () => keepPopping(async () => (await client.blpop(`${name}:new`, 2))?.[1]),
    listen: () => client.on('message', (_, number) => note(number)).subscribe(name),
  }),
  async 'node-redis'() {
    await connected;
    return {
      write: number => Promise.all([client.rPush(name, number), client.rPush(`${name}:new`, number), client.publish(name, number)]),
      stored: () => client.lRange(name, 0, -1),
      block: () => keepPopping(async () => (await client.blPop(`${name}:new`, 2))?.element),
      listen: () => client.subscribe(name, note),
    };
  },
  async bullmq() {
    const { Queue, Worker } = require('bullmq');
    if (role === 'work') {
      return { work: () => new Worker(`notes${suffix}`, async job => note(job.data.number), { connection }).on('error', console.error) };
    }
    // ioredis 5 applies the socketTimeout of a closed connection to the next one, and then repeats a running call by itself.
    // An id would also hide a reply that the server has lost, so the current version must do without.
    const options = number => (suffix ? { jobId: `note-${number}` } : {});
    const queues = ['kept', 'notes'].map(queue => new Queue(queue + suffix, { connection }).on('error', console.error));
    return {
      write: number => Promise.all(queues.map(queue => queue.add('note', { number }, options(number)))),
      stored: async () => (await queues[0].getWaiting()).map(job => job.data.number),
    };
  },
};

async function keepPopping(pop) {
  for (;;) {
    try {
      const number = await pop();
      if (number) note(number);
    } catch (fault) {
      console.error(fault);
      await require('node:timers/promises').setTimeout(100);
    }
  }
}

async function answer({ write, stored }) {
  for await (const line of require('node:readline').createInterface({ input: process.stdin })) {
    const call = line === 'list' ? stored() : write(line).then(() => []);
    reply(await call.then(numbers => ['ok', ...numbers].join(' '), fault => String(fault).split('\n')[0]));
  }
}

libraries[kind]().then(library => (role === 'write' ? answer(library) : library[role]()));
