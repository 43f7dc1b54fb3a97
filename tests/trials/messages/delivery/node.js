'use strict';
// node.js node-redis|ioredis ROLE PORT CHANNEL: clients for checks.py. Both libraries subscribe again by themselves.
const { serve } = require('../../../../compat/frame/adapter');

const [library, role, port, channel] = process.argv.slice(2);
const url = `redis://127.0.0.1:${port}`;
const print = (message) => process.stdout.write(`${message}\n`);

async function nodeRedis() {
  const client = await require('redis').createClient({ url, RESP: 3 }).on('error', () => {}).connect();
  return { client, subscribe: () => client.subscribe(channel, print) };
}

async function ioredis() {
  const client = new (require('ioredis'))(url).on('error', () => {}).on('message', (_, message) => print(message));
  return { client, subscribe: () => client.subscribe(channel) };
}

async function publish(client, first, end) {
  const calls = Array.from({ length: end - first }, (_, i) => client.publish(channel, String(first + i)));
  return (await Promise.all(calls)).reduce((sum, receivers) => sum + receivers);
}

({ 'node-redis': nodeRedis, ioredis })[library]().then(({ client, subscribe }) => (
  role === 'subscribe' ? subscribe() : serve({ publish: (first, end) => publish(client, first, end) })));
