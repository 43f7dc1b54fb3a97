"""The loops that tests/bench/long_scripts measures, and their data.

A case is the body of a Lua loop, in which `i` counts from 1 to `n`, and `r` is redis.call. A variable that names a data
set holds its key. `out` is a key that does not exist yet, and `key` is the prefix of further keys.
"""

CASES = """
r('SET', key .. i, 'v', 'EX', 1000)
r('GETDEL', strings .. i)
r('EXPIRE', strings .. i, 1000)
r('RENAME', strings .. i, key .. i)
r('MSET', key .. i, 'v', key .. -i, 'v')
r('SET', out, i) r('DEL', out)
r('INCR', out)
r('INCRBYFLOAT', out, 0.5)
r('APPEND', out, 'a line of a log')
r('SETRANGE', out, i * 7919 % n, 'x')
r('SETBIT', out, i * 7919 % (n * 8), 1)
r('BITFIELD', out, 'INCRBY', 'u8', '#' .. i % 1000, 1)
r('PFADD', out, i)
r('PFADD', out, i) r('PFCOUNT', out)
r('HSET', out, i, 'v')
r('HSET', key .. i, 'a', 1, 'b', 2) r('EXPIRE', key .. i, 1000)
r('HGET', hash, i)
r('HINCRBY', out, i % 100, 1)
r('HSET', out, i % 10, i) r('HGETALL', out)
r('HDEL', hash, i) r('HLEN', hash)
r('HDEL', hash, r('HRANDFIELD', hash))
r('HEXPIRE', hash, 1000, 'FIELDS', 1, i)
r('HEXPIRE', hash, 1000, 'FIELDS', 1, i) r('HLEN', hash)
local f = r('HSCAN', hash, 0, 'COUNT', 1)[2][1] if f then r('HDEL', hash, f) end
r('SADD', out, 'm' .. i) r('SCARD', out)
r('SISMEMBER', set, 'm' .. i)
r('SREM', set, 'm' .. i)
r('SPOP', set)
r('SADD', out, r('SPOP', set))
r('SADD', set, 'new' .. i) r('SPOP', set)
r('SRANDMEMBER', set)
r('SADD', set, 'new' .. i) r('SRANDMEMBER', set)
r('SMOVE', set, out, 'm' .. i)
r('SADD', out, 'm' .. i) r('SINTER', out, set) r('DEL', out)
r('RPUSH', out, i)
r('LPUSH', out, i) r('LTRIM', out, 0, 99)
r('LPOP', list)
r('RPOPLPUSH', list, out)
r('RPOPLPUSH', list, list)
r('LINDEX', list, i - 1)
r('LSET', list, i - 1, 'x')
r('LREM', list, 1, i)
r('LRANGE', list, 0, 9) r('LTRIM', list, 1, -1)
r('LINSERT', list, 'BEFORE', r('LINDEX', list, 0), -i)
r('ZADD', out, i, i)
r('ZADD', out, i * 7919 % n, i) r('ZRANK', out, i)
r('ZADD', out, i, i) r('ZREMRANGEBYRANK', out, 0, -101)
r('ZADD', out, i, i) r('ZREMRANGEBYSCORE', out, 0, i - 100) r('ZCARD', out)
r('ZINCRBY', zset, 1, i)
r('ZINCRBY', out, 1, i % 100)
r('ZSCORE', zset, i)
r('ZREM', zset, i)
r('ZPOPMIN', zset)
r('ZPOPMAX', zset)
r('ZREM', zset, r('ZRANDMEMBER', zset))
r('ZREM', zset, r('ZRANGEBYSCORE', zset, 0, n, 'LIMIT', 0, 1)[1]) r('LPUSH', out, i)
r('ZADD', zset, i, -i) r('ZCOUNT', zset, 0, i)
r('GEOADD', out, i % 170, i % 80, i)
r('XADD', out, '*', 'f', i)
r('XADD', out, 'MAXLEN', 100, '*', 'f', i)
r('XADD', out, 'MAXLEN', '~', 1000, '*', 'f', i)
r('XDEL', stream, r('XRANGE', stream, '-', '+', 'COUNT', 1)[1][1])
r('XDEL', stream, r('XREVRANGE', stream, '+', '-', 'COUNT', 1)[1][1])
r('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', stream, '>')
r('XREADGROUP', 'GROUP', 'g', 'c', 'COUNT', 1, 'STREAMS', stream, '>') r('XACK', stream, 'g', i)
r('PUBLISH', 'channel', i)
""".strip().splitlines()

# The body of the loop that makes each data set.
DATA = {
    "strings": "r('SET', strings .. i, 'v')",
    "hash": "r('HSET', hash, i, 'v')",
    "set": "r('SADD', set, 'm' .. i)",
    "list": "r('RPUSH', list, i)",
    "zset": "r('ZADD', zset, i, i)",
    "stream": "r('XADD', stream, i, 'f', 'v') if i == 1 then r('XGROUP', 'CREATE', stream, 'g', 0) end",
}
