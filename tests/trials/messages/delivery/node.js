'use strict';
// node.js PACKAGE ROLE PORT CHANNEL: clients for checks.py. Both libraries subscribe again by themselves.
const { serve } = require('../../../../compat/frame/adapter');

const [name, role, port, channel] = process.argv.slice(2);
const library = require(name);
const url = `redis://127.0.0.1:${port}`;
const print = (message) => process.stdout.write(`${message}\n`);

async function nodeRedis() {
  const client = await library.createClient({ url, RESP: 3 }).on('error', () => {}).connect();
  return { client, subscribe: () => client.subscribe(channel, print) };
}

async function ioredis() {
  const client = new library(url).on('error', () => {}).on('message', (_, message) => print(message));
  return { client, subscribe: () => client.subscribe(channel) };
}

async function publish(client, first, end) {
  const calls = Array.from({ length: end - first }, (_, i) => client.publish(channel, String(first + i)));
  return (await Promise.all(calls)).reduce((sum, receivers) => sum + receivers);
}

(name.startsWith('ioredis') ? ioredis() : nodeRedis()).then(({ client, subscribe }) => (
  role === 'subscribe' ? subscribe() : serve({ publish: (first, end) => publish(client, first, end) })));
