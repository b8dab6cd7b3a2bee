// An application that knows only a URL and ca.crt: BullMQ, and a script that finds the keys of its group. It runs on through the loss
// of all machines, and writes the file "rounds" whenever a job has run the script. With "finish", it does the jobs that have waited.
//
//   node total_loss.js run|finish URL CA-FILE
'use strict';
const fs = require('node:fs');
const { once } = require('node:events');
const { setTimeout: pause } = require('node:timers/promises');
const { Queue, Worker } = require('bullmq');
const { Redis } = require('ioredis');

const [mode, url, authority] = process.argv.slice(2);
const count = 20;
const report = error => console.error(`${mode}: ${error.message}`);
const connection = new Redis(url, { tls: { ca: fs.readFileSync(authority) }, maxRetriesPerRequest: null }).on('error', report);
const countLetters = () => connection.eval("return #redis.call('KEYS', ARGV[1])", 1, 'mail:next', 'mail:letter:*');

async function run() {
    const waiting = new Queue('waiting', { connection }).on('error', report);
    for (let number = 0; number < count; number++) {
        await waiting.add('letter', { number });
        await connection.set(`mail:letter:${number}`, 'text');
    }

    const busy = new Queue('busy', { connection }).on('error', report);
    new Worker('busy', countLetters, { connection }).on('error', report)
        .on('completed', (_, letters) => fs.appendFileSync('rounds', `${letters} letters\n`));
    for (; ; await pause(200)) await busy.add('count', {}, { removeOnComplete: true }).catch(report);
}

async function finish() {
    const done = new Set();
    await once(new Worker('waiting', async job => void done.add(job.data.number), { connection }), 'drained');
    console.log(`${done.size} jobs, ${await countLetters()} letters`);
    process.exit(0);
}

({ run, finish })[mode]();
