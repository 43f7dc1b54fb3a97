// ioredis or node-redis with TLS, as a plain client and as a cluster client. See `run` for the arguments.
'use strict';
const assert = require('assert');
const fs = require('fs');

const [cert, key, ca] = process.argv.slice(2, 5).map((path) => fs.readFileSync(path));
const [port, clusterPort] = process.argv.slice(5, 7).map(Number);
const name = process.argv[7];
const library = require(name);
const host = '127.0.0.1';

async function connect() {
  if (name.startsWith('ioredis')) {
    const tls = {cert, key, ca};
    return [new library.Redis({host, port, tls}), new library.Cluster([{host, port: clusterPort}], {redisOptions: {tls}})];
  }
  const socket = {tls: true, cert, key, ca};
  const clients = [
    library.createClient({socket: {...socket, host, port}}),
    library.createCluster({rootNodes: [{socket: {host, port: clusterPort}}], defaults: {socket}}),
  ];
  await Promise.all(clients.map((client) => client.connect()));
  return clients;
}

async function main() {
  for (const client of await connect()) {
    for (let i = 0; i < 50; i++) {
      const value = `${name}${i}`.repeat(10000);
      await client.set(`key${i}`, value);
      assert.strictEqual(await client.get(`key${i}`), value);
    }
  }
  process.exit(0);
}

main();
