// BullMQ with its default settings, as backlog.py uses it: backlog.js add|work|round HOST PORT PREFIX JOBS [DIRECTORY].
// With the directory of a machine, it uses TLS and the password.
'use strict';
const fs = require('node:fs');
const { Queue, Worker } = require('bullmq');

const [role, host, port, prefix, jobs, machine] = process.argv.slice(2);
const read = name => fs.readFileSync(`${machine}/${name}`, 'utf8').trim();
const login = machine ? { password: read('secrets/password'), tls: { ca: read('ca.crt') } } : {};
const options = { connection: { host, port: Number(port), ...login }, prefix };
const BULK = 500, OPEN_BULKS = 4, CONCURRENCY = 100;
const report = fault => console.error(String(fault).split('\n')[0]);
const print = line => fs.writeSync(1, `${line}\n`);

// A bulk that has failed is not repeated: its jobs may exist, and nothing is promised for them.
async function add(acknowledged) {
  const queue = new Queue('backlog', options).on('error', report);
  const jobOf = number => ({ name: 'note', data: { number }, opts: { removeOnComplete: true } });
  let next = 0, left = Number(jobs);
  await Promise.all(Array.from({ length: OPEN_BULKS }, async () => {
    while (left > 0) {
      const first = next;
      [next, left] = [next + BULK, left - BULK];
      try {
        await queue.addBulk(Array.from({ length: BULK }, (_, i) => jobOf(first + i)));
        acknowledged(`${first} ${first + BULK}`);
      } catch (fault) {
        report(fault);
        left += BULK;
      }
    }
  }));
}

const work = run => new Worker('backlog', async job => run(job.data.number), { ...options, concurrency: CONCURRENCY }).on('error', report);

const roles = {
  add: () => add(print),
  work: () => new Promise(() => work(print)),
  async round() {
    const began = performance.now();
    await add(() => {});
    let left = Number(jobs);
    await new Promise(resolve => work(() => {}).on('completed', () => --left === 0 && resolve()));
    print((performance.now() - began) / 1000);
  },
};

roles[role]().then(() => process.exit(0));
