'use strict';
// Frameworks for Node that rely on publish/subscribe or keyspace notifications. Offers the calls of ../contracts.py for
// $FRAMEWORK, through the node at $PORT.
const { once } = require('node:events');
const http = require('node:http');
const { promisify } = require('node:util');
const Redis = require('ioredis');
const { serve } = require('../../frame/adapter');

const ADDRESS = { host: '127.0.0.1', port: Number(process.env.PORT) };
const CALL_TIMEOUT_MS = 15000;
const ignore = () => {};

// These libraries keep their commands until the node is back.
const bounded = (promise) => new Promise((resolve, reject) => {
  promise.then(resolve, reject);
  setTimeout(reject, CALL_TIMEOUT_MS, new Error('timeout'));
});
const connect = () => new Redis({ ...ADDRESS, maxRetriesPerRequest: null, autoResendUnfulfilledCommands: false })
  .on('error', ignore);

// A chat server with one user, who is connected through a WebSocket.
async function chat() {
  const { createAdapter } = require('@socket.io/redis-adapter');
  const { Server } = require('socket.io');
  const { io } = require('socket.io-client');
  // ioredis rejects the commands that a broken connection leaves unanswered, and the adapter does not catch that.
  process.on('unhandledRejection', (error) => {
    if (error.name !== 'AbortError' || error.command?.name !== 'publish') throw error;
  });
  const web = http.createServer();
  const subscriber = connect();
  const server = new Server(web, { adapter: createAdapter(connect(), subscriber) });
  server.on('connection', (socket) => {
    socket.join('lobby');
    socket.on('say', (text) => server.to('lobby').emit('said', text));
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const heard = [];
  const user = io(`http://127.0.0.1:${web.address().port}`, { transports: ['websocket'] });
  await once(user.on('said', (text) => heard.push(text)), 'connect');
  await subscriber.ping();
  return {
    async say(texts) {
      // The adapter waits for as many servers as PUBSUB NUMSUB counts.
      const users = await bounded(server.in('lobby').fetchSockets());
      if (users.length < 2) throw new Error('the users of other servers are missing');
      for (const text of texts) user.emit('say', text);
    },
    heard: () => heard.splice(0),
  };
}

function bull() {
  const Bull = require('bull');
  const settings = { lockDuration: 5000, stalledInterval: 2000, maxStalledCount: 10 };
  const queue = new Bull(process.env.FRAMEWORK, { redis: ADDRESS, settings }).on('error', ignore);
  const done = [];
  queue.process(async ({ data }) => {
    done.push(data.text);
    return data.text.toUpperCase();
  });
  return {
    push: (text, delayed) => bounded(queue.add({ text }, { delay: delayed ? 10 : 0 })).then(ignore),
    work: () => done.splice(0),
    shout: (text) => bounded(queue.add({ text }).then((job) => job.finished())),
  };
}

async function scheduler() {
  const Scheduler = require('redis-scheduler');
  await connect().config('SET', 'notify-keyspace-events', 'Ex');
  const timers = new Scheduler({ ...ADDRESS, redisOptions: { retry_max_delay: 200 } });
  for (const client of Object.values(timers.clients)) client.on('error', ignore);
  const heard = [];
  timers.addHandler({ key: '^redis-scheduler-', pattern: true, handler: (_, key) => heard.push(key) });
  await once(timers.clients.listener, 'subscribe');
  return {
    schedule: (key) => bounded(promisify(timers.schedule).call(timers, { key, expire: 100 })),
    heard: () => heard.splice(0),
  };
}

const frameworks = { 'socket.io': chat, bull, 'bull-results': bull, 'redis-scheduler': scheduler };
Promise.resolve(frameworks[process.env.FRAMEWORK]()).then(serve);
