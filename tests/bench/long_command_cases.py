"""The commands that tests/bench/long_commands measures, and their data.

A case is a command line. A word that names a data set needs that set. A word in angle brackets stands for a number, or
for many arguments.
"""
import random

BYTES_PER_MEMBER = 100  # the size of the large strings
DAYS = 30  # so many bitmaps have that size together
DOCUMENT_BYTES = 50_000  # of each field, in a hash of that size

# These leave their data as it is. They write only to keys with "out" in their names.
KEEPING = """
SMEMBERS set
SMISMEMBER set <members>
SRANDMEMBER set <half>
SRANDMEMBER set -<all>
SSCAN set 0 COUNT <all>
SINTER set {set}twin
SINTERCARD 2 set {set}twin
SINTERCARD 2 set other-set LIMIT 1
SDIFF set other-set
SUNION set other-set
SUNIONSTORE out set other-set
SUNIONSTORE {set}out set none{set}
SINTERSTORE out set {set}twin
SDIFFSTORE out set other-set
COPY set {set}out
SORT set ALPHA LIMIT 0 1
SORT set BY weight:* GET object:* LIMIT 0 1
SADD set <members>
SADD out <members>
HGETALL hash
HKEYS hash
HVALS hash
HMGET hash <members>
HRANDFIELD hash <half>
HRANDFIELD hash -<all> WITHVALUES
HSCAN hash 0 COUNT <all>
HTTL hash FIELDS <all> <members>
HSET out <fields>
HSETEX out EX 1000 FIELDS <all> <fields>
HPERSIST hash FIELDS <all> <members>
HVALS documents
DUMP documents
EVAL <json-script> 1 documents
LRANGE list 0 -1
LINDEX list <half>
LPOS list none
LPOS list 5 COUNT 0
LINSERT list BEFORE none x
LREM list 0 none
SORT list LIMIT 0 1
SORT list ALPHA STORE out
RPUSH out <members>
ZRANGE zset 0 -1 WITHSCORES
ZRANGEBYSCORE zset -inf +inf LIMIT <half> 1
ZCOUNT zset -inf +inf
ZMSCORE zset <members>
ZRANDMEMBER zset <half>
ZRANDMEMBER zset -<all> WITHSCORES
ZSCAN zset 0 COUNT <all>
ZSCAN zset 0 MATCH none COUNT <all>
ZINTER 2 zset {zset}twin
ZINTERCARD 2 zset {zset}twin
ZINTERCARD 2 set zset LIMIT 1
ZDIFF 2 zset none
ZUNIONSTORE out 2 zset other-set
ZUNIONSTORE {zset}out 1 zset
ZRANGESTORE {zset}out zset 0 <half>
SORT zset BY nosort LIMIT 0 1
DUMP zset
MEMORY USAGE zset SAMPLES 0
ZADD out <scored>
GEOADD out <places>
ZLEXCOUNT names - +
ZRANGEBYLEX names - + LIMIT <half> 1
GEOSEARCH places FROMLONLAT 0 0 BYRADIUS 1000 km ASC WITHDIST
GEOSEARCH places FROMLONLAT 0 0 BYRADIUS 1000 km COUNT 1
GEOSEARCHSTORE {places}out places FROMLONLAT 0 0 BYBOX 100 100 km
XRANGE stream - +
XINFO STREAM stream FULL COUNT 0
XINFO STREAM read-stream FULL COUNT 0
XPENDING read-stream group
XPENDING read-stream group - + <all>
XPENDING read-stream group IDLE 99999999 - + 1
XINFO CONSUMERS read-stream group
XREADGROUP GROUP group consumer STREAMS read-stream 0
DUMP read-stream
GET string
GETRANGE string 0 -1
BITCOUNT string
BITFIELD out <bit-fields>
BITOP NOT {string}out string
BITOP XOR out string other-string
BITOP OR {day}out <bitmaps>
PFCOUNT <sketches>
COPY string out
DUMP string
DIGEST string
EVAL <length-script> 1 string
MGET <keys>
KEYS *key* <needs-keys>
MGET <tagged-keys>
EXISTS <tagged-keys>
BITOP OR {tag}out <tagged-keys>
MGET <absent-keys>
SUNION <absent-keys>
ZUNION <all> <absent-keys>
LMPOP <all> <absent-keys> LEFT
XREAD STREAMS <absent-keys> <first-ids>
SCAN 0 COUNT <all> <needs-tagged-keys>
"""

CHANGING = """
SREM set <members>
SPOP set <half>
RENAME set out
MOVE set 1
DEL set
HDEL hash <members>
HEXPIRE hash 1000 FIELDS <all> <members>
LPOP list <half>
LREM list 0 7
LTRIM list 0 0
LTRIM list <half> -1
ZREM zset <members>
ZPOPMIN zset <half>
ZMPOP 1 zset MAX COUNT <half>
ZREMRANGEBYRANK zset 1 -2
ZREMRANGEBYSCORE zset 0 <half>
RENAME zset out
DEL zset
XREADGROUP GROUP group consumer STREAMS stream >
XTRIM stream MAXLEN <half>
EVAL <trim-script> 1 stream <half>
XAUTOCLAIM read-stream group other 0 0 COUNT <half> JUSTID
XGROUP DELCONSUMER read-stream group consumer
XGROUP DESTROY read-stream group
GETDEL string
GETSET string x
RENAME string out
MSET <key-values>
MSET <tagged-key-values>
MSETEX <all> <tagged-key-values> EX 1000
DEL <keys>
DEL <tagged-keys>
"""


def numbered(name, n):
    return [f"{name}:{i}" for i in range(n)]


def paired(firsts, seconds):
    return [word for pair in zip(firsts, seconds) for word in pair]


def scored(n):
    return paired((str(i * 7919 % n) for i in range(n)), numbered("member", n))


def stream(key, n):
    return [*(["XADD", key, f"{i + 1}-0", "f", "v"] for i in range(n)), ["XGROUP", "CREATE", key, "group", "0"]]


def places(n):
    return [word for i in range(n) for word in (str(i % 1000 / 1000), str(i // 1000 / 1000), f"member:{i}")]


ARGUMENTS = {
    "<all>": lambda n: [str(n)],
    "-<all>": lambda n: [str(-n)],
    "<half>": lambda n: [str(n // 2)],
    "<members>": lambda n: numbered("member", n),
    "<fields>": lambda n: paired(numbered("member", n), numbered("value", n)),
    "<scored>": scored,
    "<places>": places,
    "<bit-fields>": lambda n: [word for i in range(n) for word in ("SET", "u8", f"#{i}", "1")],
    "<keys>": lambda n: numbered("key", n),
    "<tagged-keys>": lambda n: numbered("{tag}key", n),
    "<absent-keys>": lambda n: numbered("{tag}absent", n),
    "<first-ids>": lambda n: ["0"] * n,
    "<needs-keys>": lambda n: [],
    "<needs-tagged-keys>": lambda n: [],
    "<bitmaps>": lambda n: numbered("{day}bitmap", DAYS),
    "<sketches>": lambda n: numbered("sketch", n // 100),
    "<key-values>": lambda n: paired(numbered("key", n), numbered("value", n)),
    "<tagged-key-values>": lambda n: paired(numbered("{tag}key", n), numbered("value", n)),
    "<length-script>": lambda n: ["return #redis.call('GET', KEYS[1])"],
    "<json-script>": lambda n: ["return #cjson.encode(redis.call('HVALS', KEYS[1]))"],
    "<trim-script>": lambda n: ["redis.call('XTRIM', KEYS[1], 'MAXLEN', ARGV[1]) return redis.call('XLEN', KEYS[1])"],
}

# The commands that make each data set.
DATA = {
    "set": lambda n: [["SADD", "set", *numbered("member", n)]],
    "{set}twin": lambda n: [["SADD", "{set}twin", *numbered("member", n)]],
    "other-set": lambda n: [["SADD", "other-set", *numbered("other", n)]],
    "hash": lambda n: [["HSET", "hash", *ARGUMENTS["<fields>"](n)]],
    "documents": lambda n: [["HSET", "documents", field, random.randbytes(DOCUMENT_BYTES // 2).hex()]
                            for field in numbered("member", n * BYTES_PER_MEMBER // DOCUMENT_BYTES)],
    "list": lambda n: [["RPUSH", "list", *(str(i % 1000) for i in range(n))]],
    "zset": lambda n: [["ZADD", "zset", *scored(n)]],
    "{zset}twin": lambda n: [["ZADD", "{zset}twin", *scored(n)]],
    "names": lambda n: [["ZADD", "names", *paired(["0"] * n, numbered("member", n))]],
    "places": lambda n: [["GEOADD", "places", *places(n)]],
    "stream": lambda n: stream("stream", n),
    "read-stream": lambda n: [*stream("read-stream", n),
                              "XREADGROUP GROUP group consumer STREAMS read-stream >".split()],
    "string": lambda n: [["SET", "string", random.randbytes(n * BYTES_PER_MEMBER)]],
    "other-string": lambda n: [["SET", "other-string", random.randbytes(n * BYTES_PER_MEMBER)]],
    "<bitmaps>": lambda n: [["SET", key, random.randbytes(n * BYTES_PER_MEMBER // DAYS)]
                            for key in ARGUMENTS["<bitmaps>"](n)],
    "<sketches>": lambda n: [["PFADD", key, *numbered(key, 100)] for key in ARGUMENTS["<sketches>"](n)],
    "<keys>": lambda n: [["MSET", *ARGUMENTS["<key-values>"](n)]],
    "<tagged-keys>": lambda n: [["MSET", *ARGUMENTS["<tagged-key-values>"](n)]],
}


class Case:
    def __init__(self, line, keeps_data):
        self.words, self.keeps_data = line.split(), keeps_data
        self.name = " ".join(word for word in self.words if "<needs-" not in word)
        self.data = {word.replace("<needs-", "<") for word in self.words} & DATA.keys()
        self.outputs = [word for word in self.words if word.endswith("out")]

    def command(self, n):
        return [argument for word in self.words for argument in (ARGUMENTS[word](n) if word in ARGUMENTS else [word])]


CASES = [Case(line, keeps_data) for lines, keeps_data in ((KEEPING, True), (CHANGING, False))
         for line in lines.strip().splitlines()]
