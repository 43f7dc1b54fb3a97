'use strict';
// node_redis.js PORT PACKAGE: the calls of redis_py.py, through node-redis.
const { createClient, WatchError } = require(process.argv[3]);
const { serve } = require('../../../compat/frame/adapter');

const socket = { host: '127.0.0.1', port: Number(process.argv[2]), reconnectStrategy: 50 };
const client = createClient({ socket, RESP: 3, disableOfflineQueue: true });
client.on('error', () => {}); // connection errors; commands report their own

client.connect().then(() => serve({
  command: (words) => client.sendCommand(words.map(String)),

  async watch(key) {
    await client.watch(key);
    return client.get(key);
  },

  async multi(commands) {
    const multi = client.multi();
    for (const words of commands) multi.addCommand(words.map(String));
    try {
      return await multi.exec();
    } catch (error) {
      if (error instanceof WatchError) return null;
      throw error;
    }
  },
}));
