'use strict';
// Offers the calls of ../contracts.py for $FRAMEWORK, through the node at $PORT.
const { registerHooks } = require('node:module');
const Redis = require('ioredis');
const { RateLimiterRedis, RateLimiterRes } = require('rate-limiter-flexible');
const { Semaphore } = require('redis-semaphore');
const Redlock = require('redlock');
const Rsmq = require('rsmq');
const { serve } = require('../../frame/adapter');

const ADDRESS = { host: '127.0.0.1', port: Number(process.env.PORT) };
const LIFETIME_MS = 600000;
const CALL_TIMEOUT_MS = 10000;

// Commands fail while the node is down, instead of waiting for it.
const connect = () => new Redis({ ...ADDRESS, maxRetriesPerRequest: 0, retryStrategy: () => 50 }).on('error', () => {});

function redlock() {
  const locks = new Redlock([connect()], { retryCount: 0 });
  let lock;
  let failure;
  locks.on('clientError', (error) => { failure = error; });
  return {
    async acquire(name) {
      failure = null;
      lock = await locks.lock([`${name}:a`, `${name}:b`], LIFETIME_MS).catch(() => null);
      if (failure) throw failure;
      await lock?.extend(LIFETIME_MS);
      return lock !== null;
    },
    release: () => lock.unlock(),
  };
}

function semaphore() {
  const client = connect();
  let held;
  return {
    acquire(name) {
      held = new Semaphore(client, name, 2, { lockTimeout: LIFETIME_MS, acquireAttemptsLimit: 1, refreshInterval: 0 });
      return held.tryAcquire();
    },
    release: () => held.release(),
  };
}

function rateLimiter() {
  const storeClient = connect();
  return {
    async hit(name, points) {
      try {
        await new RateLimiterRedis({ storeClient, points, duration: LIFETIME_MS / 1000 }).consume(name);
        return true;
      } catch (error) {
        if (error instanceof RateLimiterRes) return false;
        throw error;
      }
    },
  };
}

// A client may never finish a call that it makes just as the node dies.
const bounded = (promise) => new Promise((resolve, reject) => {
  promise.then(resolve, reject);
  setTimeout(reject, CALL_TIMEOUT_MS, new Error('timeout'));
});

async function rsmq() {
  const queue = new Rsmq({ ...ADDRESS, options: { enable_offline_queue: false, retry_strategy: () => 50 } });
  const qname = 'jobs';
  const done = [];
  await new Promise((resolve) => { queue.redis.once('ready', resolve); });
  await queue.createQueueAsync({ qname, vt: 5 }).catch((error) => {
    if (error.name !== 'queueExists') throw error;
  });
  return {
    push: (message) => bounded(queue.sendMessageAsync({ qname, message })),
    async work() {
      const { id, message } = await bounded(queue.receiveMessageAsync({ qname }));
      if (id) {
        done.push(message);
        await bounded(queue.deleteMessageAsync({ qname, id }));
      }
      return done.splice(0);
    },
  };
}

function bullmq() {
  const { Queue, QueueEvents, Worker } = require('bullmq');
  // A failed command in waitUntilFinished ends the process, and 20 of these retries last only a second.
  const connection = { ...ADDRESS, retryStrategy: () => 50, maxRetriesPerRequest: null };
  const done = [];
  const queue = new Queue('jobs', { connection });
  const events = new QueueEvents('jobs', { connection });
  const worker = new Worker('jobs', async (job) => { done.push(job.name); },
    { connection, lockDuration: 5000, stalledInterval: 1000, maxStalledCount: 9, runRetryDelay: 100 });
  for (const part of [queue, events, worker]) part.on('error', () => {});
  return {
    async push(name, delayed) {
      const job = await bounded(queue.add(name, {}, { delay: delayed ? 10 : 0 }));
      await bounded(job.waitUntilFinished(events)); // reads the queue's stream of events
    },
    work: () => done.splice(0),
  };
}

// An event bus. The three processes form one consumer group.
async function moleculerChannels() {
  // It supports ioredis only up to version 5, and has no option that names the package. So package.json overrides
  // Moleculer's peer dependency, and this hook meets it.
  registerHooks({ resolve: (name, context, next) => next(name.replace(/^ioredis(?=\/|$)/, 'ioredis-5'), context) });
  const { ServiceBroker } = require('moleculer');
  const { Middleware } = require('@moleculer/channels');
  const consumerOptions = { minIdleTime: 5000, claimInterval: 500 };
  // A failed XACK ends the process, so commands must wait until the node is back.
  const redis = { ...ADDRESS, retryStrategy: () => 50, maxRetriesPerRequest: null, consumerOptions };
  const done = [];
  const broker = new ServiceBroker({ logger: false, middlewares: [Middleware({ adapter: { type: 'Redis', options: { redis } } })] });
  broker.createService({ name: 'recorder', channels: { events: async ({ name }) => { done.push(name); } } });
  await broker.start();
  return { push: (name) => bounded(broker.sendToChannel('events', { name })), work: () => done.splice(0) };
}

const frameworks = {
  redlock, 'redis-semaphore': semaphore, 'rate-limiter-flexible': rateLimiter, rsmq, bullmq,
  'moleculer-channels': moleculerChannels,
};
Promise.resolve(frameworks[process.env.FRAMEWORK]()).then(serve);
