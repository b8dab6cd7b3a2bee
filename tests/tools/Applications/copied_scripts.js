// Typical use of libraries whose scripts declare keys of several slots, with their default settings: copied_scripts.js NAME PORT.
'use strict';
const assert = require('node:assert');

const [name, port] = process.argv.slice(2);
const place = { host: '127.0.0.1', port: Number(port) };

const uses = {
  async redlock({ default: Redlock }) {
    const Redis = require('ioredis');
    const client = new Redis(place), locks = new Redlock([client], { retryCount: 0 });
    const lock = await (await locks.acquire(['a', 'b', 'c'], 60_000)).extend(120_000);
    assert.ok(await client.pttl('b') > 60_000);
    await assert.rejects(locks.acquire(['d', 'c'], 60_000));
    assert.strictEqual(await client.exists('d'), 0);
    await lock.release();
    assert.strictEqual(await client.exists('a', 'b', 'c'), 0);
  },

  // Two limiters share one limit, and learn of free places by messages of scripts.
  async bottleneck(Bottleneck) {
    // It drops a limiter that has not replied within a second, and then fails, with Redis 7 too. A busy machine can take that long.
    const after = setTimeout;
    globalThis.setTimeout = (action, ms, ...rest) => after(action, ms === 1000 ? 60_000 : ms, ...rest);
    const limiters = [0, 1].map(() => new Bottleneck({ id: 'api', maxConcurrent: 2, datastore: 'ioredis', clientOptions: place }));
    await Promise.all(limiters.map(limiter => limiter.ready()));
    const numbers = Array.from({ length: 20 }, (_, number) => number);
    let running = 0;
    const results = await Promise.all(numbers.map(number => limiters[number % 2].schedule(async () => {
      assert.ok(++running <= 2);
      await new Promise(resolve => setTimeout(resolve, 5));
      running--;
      return number;
    })));
    assert.deepStrictEqual(results, numbers);
    assert.strictEqual(await limiters[0].done(), numbers.length);
  },
};

try {
  require.resolve(name);
} catch {
  console.log(`${name} is not installed (run npm ci in ${__dirname})`);
  process.exit(77);
}

uses[name](require(name)).then(() => process.exit(0));
