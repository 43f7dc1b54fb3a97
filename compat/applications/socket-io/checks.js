'use strict';
// Socket.IO's adapters with cluster clients on the second port. An adapter adds up the subscribers of all masters to
// learn how many servers there are, and then waits for the answers of that many.
const { once } = require('node:events');
const http = require('node:http');
const { createAdapter, createShardedAdapter } = require('@socket.io/redis-adapter');
const streams = require('@socket.io/redis-streams-adapter');
const Redis = require('ioredis');
const { Server } = require('socket.io');
const { io } = require('socket.io-client');
const { assert, check, finish, eventually, PORTS } = require('../../clients/node/harness');

const SERVERS = 3;

async function secondPorts() {
  const client = new Redis(PORTS[0], '127.0.0.1');
  let ports = [];
  await eventually(async () => {
    ports = [...new Set((await client.cluster('SLOTS')).map((range) => range[2][1]))];
    return ports.length === PORTS.length && !ports.some((port) => PORTS.includes(port));
  }, 'the slot map names the second ports');
  client.disconnect();
  return ports;
}

const ioredis = ({ Cluster }) => async (port) => {
  const client = new Cluster([{ host: '127.0.0.1', port }], { shardedSubscribers: true });
  await once(client, 'ready');
  return client;
};

const nodeRedis = ({ createCluster }) => async (port) => {
  const client = createCluster({ rootNodes: [{ url: `redis://127.0.0.1:${port}` }] });
  await client.connect();
  return client;
};

// Each returns a connected client.
const LIBRARIES = {
  'ioredis 5': ioredis(require('ioredis-5')),
  'ioredis 6': ioredis(Redis),
  'node-redis 5': nodeRedis(require('redis-5')),
  'node-redis 6': nodeRedis(require('redis')),
};

// name: keeps the servers of different checks apart.
const ADAPTERS = {
  'redis-adapter': async (connect, name) => createAdapter(await connect(), await connect(), { key: name }),
  'sharded adapter': async (connect, name) => createShardedAdapter(await connect(), await connect(), { channelPrefix: name }),
  'redis-streams-adapter': async (connect, name) => streams.createAdapter(await connect(), { streamName: name, channelPrefix: name }),
};

// A server with one user.
async function start(adapter, number) {
  const web = http.createServer();
  const server = new Server(web, { adapter });
  server.on('who', (answer) => answer(number));
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const user = io(`http://127.0.0.1:${web.address().port}`, { transports: ['websocket'] });
  user.on('who', (answer) => answer(number));
  await once(user, 'connect');
  return server;
}

async function serversFindEachOther(makeAdapter) {
  const servers = [];
  for (let number = 0; number < SERVERS; ++number) servers.push(await start(await makeAdapter(number), number));
  // The adapters subscribe in the background.
  await eventually(async () => await servers[0].of('/').adapter.serverCount() >= SERVERS, 'all servers listen');
  const numbers = [...servers.keys()];
  for (const [number, server] of servers.entries()) {
    assert.equal(await server.of('/').adapter.serverCount(), SERVERS);
    assert.equal((await server.fetchSockets()).length, SERVERS);
    assert.deepEqual((await server.serverSideEmitWithAck('who')).sort(), numbers.filter((other) => other !== number));
    assert.deepEqual((await server.timeout(30000).emitWithAck('who')).sort(), numbers);
  }
}

async function main() {
  const ports = await secondPorts();
  for (const [library, connect] of Object.entries(LIBRARIES)) {
    for (const [adapter, make] of Object.entries(ADAPTERS)) {
      const name = `${adapter} with ${library}`;
      await check(name, () => serversFindEachOther((number) => make(() => connect(ports[number]), name)));
    }
  }
  finish();
}

main();
