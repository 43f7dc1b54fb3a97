'use strict';
// load.js PACKAGE: reads and writes 400 keys with a cluster client until the input ends.
const { setTimeout: delay } = require('node:timers/promises');

const PORTS = process.env.COMPAT_PORTS.split(' ').map(Number);
const KEYS = 400;
const WORKERS = 8;
const SLOW_MS = 5000; // a command that waits for a dead node counts as an error, too
const REPORT_MS = 100;

const errors = {};
let done = 0;
let stopped = false;

const note = (error) => { errors[error.message] = (errors[error.message] || 0) + 1; };

async function connect(name) {
  if (name.startsWith('ioredis')) return new (require(name).Cluster)(PORTS.map((port) => ({ host: '127.0.0.1', port })));
  const cluster = require(name).createCluster({ rootNodes: PORTS.map((port) => ({ url: `redis://127.0.0.1:${port}` })) });
  cluster.on('error', () => {}); // connection errors; commands report their own
  await cluster.connect();
  return cluster;
}

async function ask(promise) {
  const slow = setTimeout(() => note(new Error('no reply for 5 s')), SLOW_MS);
  try {
    return await promise;
  } finally {
    clearTimeout(slow);
  }
}

async function work(cluster, worker) {
  for (let i = worker; !stopped; i = (i + WORKERS) % KEYS) {
    const value = `${worker}:${done}`;
    try {
      await ask(cluster.set(`key:${i}`, value));
      const got = await ask(cluster.get(`key:${i}`));
      if (got !== value) note(new Error('a key does not have its last value'));
      done += 2;
    } catch (error) {
      note(error);
      await delay(10);
    }
  }
}

async function main() {
  const cluster = await connect(process.argv[2]);
  const report = () => console.log(JSON.stringify({ done, errors }));
  setInterval(report, REPORT_MS);
  process.stdin.resume().on('end', () => {
    stopped = true;
    report();
    process.exit(0);
  });
  for (let worker = 0; worker < WORKERS; ++worker) work(cluster, worker);
}

main();
