// Servers of socket.io with its Redis adapters, whose connections a shared port spreads over the nodes: socket_io.js PORT.
'use strict';
const assert = require('node:assert');
const { once } = require('node:events');
const http = require('node:http');

try {
  require.resolve('@socket.io/redis-adapter');
} catch {
  console.log(`socket.io is not installed (run npm ci in ${__dirname})`);
  process.exit(77);
}

const { createAdapter, createShardedAdapter } = require('@socket.io/redis-adapter');
const { createClient } = require('redis');
const { Server } = require('socket.io');
const { io: connect } = require('socket.io-client');

const url = `redis://127.0.0.1:${process.argv[2]}`;
const numbers = [0, 1, 2, 3];

async function start(adapterOf, number) {
  const [publisher, subscriber] = await Promise.all([0, 1].map(() => createClient({ url }).connect()));
  const listener = http.createServer().listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const server = new Server(listener, { adapter: adapterOf(publisher, subscriber) });
  // The adapter does not wait for its subscriptions.
  await subscriber.ping();
  server.on('ask', answer => answer(number));
  const client = connect(`http://127.0.0.1:${listener.address().port}`).on('ask', answer => answer(number));
  await once(client, 'connect');
  return server;
}

async function use(adapterOf) {
  const [server] = await Promise.all(numbers.map(number => start(adapterOf, number)));
  assert.strictEqual((await server.fetchSockets()).length, numbers.length);
  assert.deepStrictEqual((await server.serverSideEmitWithAck('ask')).sort(), numbers.slice(1));
  assert.deepStrictEqual((await server.timeout(30_000).emitWithAck('ask')).sort(), numbers);
}

use(createAdapter).then(() => use(createShardedAdapter)).then(() => process.exit(0));
