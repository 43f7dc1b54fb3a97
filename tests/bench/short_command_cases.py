"""The commands that tests/bench/short_commands measures, and their data.

A case is a line of commands with semicolons between them. A word that names a data set needs that set. <i> counts the
runs of a case, <r> is a random number below 10,000, and <s> one below 100.
"""
import random

KEYS = 10_000
VALUE = "x" * 64

CASES = """
GETEX key:<r> EX 1000
GETDEL key:<i>
SET key:<r> v NX PX 100000
SET key:<r> v GET
SET new:<r> <1000-bytes>
SET new:<s> <10000-bytes>
MSETNX a:<i> 1 b:<i> 2
APPEND key:<r> abc
STRLEN key:<r>
GETRANGE key:<r> 3 9
SETRANGE key:<r> 3 ab
INCRBYFLOAT new:<r> 1.5
EXPIRE key:<r> 1000
TTL key:<r>
TYPE key:<r>
EXISTS key:<r>
EXISTS key:<r> key:<r> key:<r>
DEL key:<i>
DEL key:<r> key:<r> key:<r>
RENAME key:<i> new:<i>
COPY key:<r> new:<i>
DUMP key:<r>
SCAN 0 MATCH key:1* COUNT 100
RANDOMKEY; EXISTS key:1
DBSIZE; EXISTS key:1
GET bits-10KB
APPEND bits-10KB abc
SETBIT bits-10KB <r> 1
GETBIT bits-10KB <r>
BITFIELD bits-10KB INCRBY u8 <s> 1
BITOP NOT {bits-10KB}out bits-10KB
BITCOUNT bits-10KB
BITCOUNT bits-100KB
PFADD new:<s> <i>
PFADD visitors <i>
PFCOUNT few-visitors
PFCOUNT visitors
PFMERGE out visitors few-visitors
HGET hash m<r>
HMGET hash m<r> m<r> m<r> m<r> m<r>
HINCRBY hash m<r> 1
HDEL hash m<i>
HEXPIRE hash 1000 FIELDS 1 m<r>
HSCAN hash 0 COUNT 100
HRANDFIELD hash 5
HKEYS small-hash
COPY small-hash new:<s> REPLACE
HSET new:<r> a 1 b 2 c 3 d 4 e 5 f 6 g 7 h 8 i 9 j 10
HSET new:<i> a 1 b 2 c 3; EXPIRE new:<i> 1000
HSET new:<i> a 1 b 2 c 3; DEL new:<i>
SISMEMBER set m<r>
SREM set m<i>
SPOP set
SRANDMEMBER set 10
SSCAN set 0 COUNT 100
SMOVE set out m<i>
SMOVE set {set}out m<i>
SMEMBERS small-set
SINTER small-set set
SUNIONSTORE out small-set
ZSCORE zset m<r>
ZRANK zset m<r>
ZINCRBY zset 5 m<r>
ZREM zset m<i>
ZPOPMIN zset
BZPOPMIN zset 1
ZCOUNT zset <s> <r>
ZRANGEBYSCORE zset <r> +inf LIMIT 0 10
ZREVRANGE zset 0 99
ZSCAN zset 0 COUNT 100
ZRANGESTORE out zset 0 9
ZUNIONSTORE out 1 small-zset
ZADD out <i> m<i>; ZREMRANGEBYRANK out 0 -101
GEOADD places 13.<r> 52.<r> m<r>
GEODIST places m<r> m<r>
GEOSEARCH places FROMMEMBER m<r> BYRADIUS 2 km ASC
LINDEX list <r>
LSET list <r> v
RPOPLPUSH list list
RPOPLPUSH list out
BLMOVE list out:<s> LEFT RIGHT 1
BRPOP list 1
BRPOP empty also-empty list 1
LPOS small-list m<s>
LREM list 1 m<i>
LINSERT small-list BEFORE m<s> v; RPOP small-list
SORT small-list ALPHA LIMIT 0 10
LPUSH out <i>; LTRIM out 0 99
RPUSH out 1 2 3 4 5 6 7 8 9 10; LPOP out 10
XRANGE stream <r> + COUNT 10
XREVRANGE stream + - COUNT 10
XREAD COUNT 10 STREAMS stream <r>
XDEL stream <i>-1
XREADGROUP GROUP group reader COUNT 1 STREAMS stream >; XACK stream group <i>-1
XPENDING pending group
XPENDING pending group - + 10 c7
XAUTOCLAIM pending group c1 0 <s> COUNT 10
XINFO GROUPS pending
MULTI; INCR new:<i>; EXPIRE new:<i> 100; EXEC
MULTI; LPUSH out <i>; LTRIM out 0 99; EXEC
MULTI; SADD queues out; LPUSH out v; EXEC
MULTI; ZREMRANGEBYSCORE out 0 <s>; ZADD out <i> m<i>; ZCARD out; EXPIRE out 100; EXEC
WATCH key:<i>; GET key:<i>; MULTI; SET key:<i> v; EXEC
MULTI; HSET new:<i> a 1; LPUSH out <i>; EXEC
EVAL return(1) 0
EVAL redis.call('zadd',KEYS[2],1,redis.call('lpop',KEYS[1])) 2 list out
PUBLISH channel message
INFO
""".strip().splitlines()


def collection(command, key, size, words_of):
    return [[command, key, *(word for i in range(first, min(size, first + 500)) for word in words_of(i))]
            for first in range(0, size, 500)]


def stream(key, size):
    return [*(["XADD", key, f"{i}-1", "f", VALUE] for i in range(size)), ["XGROUP", "CREATE", key, "group", "0"]]


def pending_entries(key):
    reads = (["XREADGROUP", "GROUP", "group", f"c{i % 20}", "COUNT", "10", "STREAMS", key, ">"] for i in range(200))
    return [*stream(key, 2000), *reads]


def data_sets():
    """Returns the commands that make each data set, by its name."""
    chance = random.Random(1)
    data = {
        "key": [["SET", f"key:{i}", VALUE] for i in range(KEYS)],
        "bits-10KB": [["SET", "bits-10KB", chance.randbytes(10_000)]],
        "bits-100KB": [["SET", "bits-100KB", chance.randbytes(100_000)]],
        "visitors": collection("PFADD", "visitors", 200_000, lambda i: [f"m{i}"]),
        "few-visitors": collection("PFADD", "few-visitors", 100, lambda i: [f"m{i}"]),
        "places": collection("GEOADD", "places", KEYS,
                             lambda i: [str(13 + chance.random()), str(52 + chance.random()), f"m{i}"]),
        "stream": stream("stream", KEYS),
        "pending": pending_entries("pending"),
    }
    for prefix, size in (("", KEYS), ("small-", 100)):
        for name, command, words_of in (("hash", "HSET", lambda i: [f"m{i}", "1"]),
                                        ("set", "SADD", lambda i: [f"m{i}"]),
                                        ("zset", "ZADD", lambda i: [str(i), f"m{i}"]),
                                        ("list", "RPUSH", lambda i: [f"m{i}"])):
            data[prefix + name] = collection(command, prefix + name, size, words_of)
    return data


def data_of(case, data):
    names = {word.partition(":")[0] for word in case.replace(";", "").split()}
    return [command for name in sorted(names & data.keys()) for command in data[name]]


def commands_of(case, run, chance):
    case = case.replace("<i>", str(run)).replace("<1000-bytes>", "y" * 1000).replace("<10000-bytes>", "y" * 10_000)
    for mark, limit in (("<r>", KEYS), ("<s>", 100)):
        while mark in case:
            case = case.replace(mark, str(chance.randrange(limit)), 1)
    return [command.split() for command in case.split(";")]
