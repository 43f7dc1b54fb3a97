'use strict';
// adapter.js PACKAGE TIMEOUT plain|cluster PORT...
const { serve } = require('../../frame/adapter');

const [name, timeout, mode, ...ports] = process.argv.slice(2);
const library = require(name);
const addresses = ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const isIoredis = name.startsWith('ioredis');
let client;

async function connect() {
  if (isIoredis) {
    client = mode === 'plain' ? new library(addresses[0]) : new library.Cluster(addresses);
  } else {
    const rootNodes = addresses.map((socket) => ({ socket }));
    client = mode === 'plain' ? library.createClient(rootNodes[0]) : library.createCluster({ rootNodes });
  }
  client.on('error', () => {}); // commands report their own errors
  await (isIoredis ? client.ping() : client.connect());
}

function inTime(promise) {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(new Error('timeout')), timeout * 1000);
    promise.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

function masters() {
  if (mode === 'plain') return [client];
  // node-redis 4 lists a master once for each of its slot ranges.
  return isIoredis ? client.nodes('master') : [...new Set(client.masters)].map((master) => client.nodeClient(master));
}

async function scan(pattern) {
  const found = [];
  for await (const master of masters()) {
    const pages = isIoredis ? master.scanStream({ match: pattern }) : master.scanIterator({ MATCH: pattern });
    for await (const page of pages) found.push(page);
  }
  return found.flat();
}

serve({ connect, scan, set: (key, value) => inTime(client.set(key, value)), get: (key) => inTime(client.get(key)) });
