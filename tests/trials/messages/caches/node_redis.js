'use strict';
// node_redis.js PORT PACKAGE: offers read() of caches.py, through node-redis's own cache.
const { BasicClientSideCache, createClient } = require(process.argv[3]);
const { serve } = require('../../../../compat/frame/adapter');

const cache = new BasicClientSideCache();
const client = createClient({ url: `redis://127.0.0.1:${process.argv[2]}`, RESP: 3, clientSideCache: cache });

async function read(keys) {
  const before = cache.stats().hitCount;
  const values = await Promise.all(keys.map((key) => client.get(key).catch((error) => error.message)));
  return [values, cache.stats().hitCount - before];
}

client.on('error', () => process.exit(1));
client.connect().then(() => serve({ read }));
