"""Fills Redis servers with every type, and compares the contents of two servers."""
import random

import redis

FAR_MS = 4102444800000
DATABASES = (0, 1, 15)
LIBRARY = "#!lua name=library\nredis.register_function('one', function() return 1 end)"


class Client(redis.Redis):
    """Returns replies as they are."""

    def __init__(self, port, db=0):
        super().__init__(host="127.0.0.1", port=port, db=db)
        self.port = port
        self.response_callbacks.clear()

    def __call__(self, line, *words):
        return self.execute_command(*line.split(), *words)

    def knows(self, command):
        return self("COMMAND INFO", command) != [None]


def fill_collections(server, size):
    pipe = server.pipeline(transaction=False)
    numbers = range(size)
    pipe.rpush(f"list{size}", *numbers).pexpireat(f"list{size}", FAR_MS)
    pipe.sadd(f"set{size}", *(f"m{i}" for i in numbers))
    pipe.zadd(f"zset{size}", {f"m{i}": i / 7 for i in numbers})
    pipe.hset(f"hash{size}", mapping={f"f{i}": i for i in numbers})
    stream = f"stream{size}"
    for i in numbers:
        pipe.xadd(stream, {"n": i, f"f{i % 3}": "v"}, f"{i + 1}-1")
    pipe.xdel(stream, f"{size}-1").pexpireat(stream, FAR_MS)
    pipe.xgroup_create(stream, "group", 0).xreadgroup("group", "busy", {stream: ">"}, 3).xack(stream, "group", "2-1")
    pipe.xgroup_createconsumer(stream, "group", "idle")
    if server.knows("hpexpireat"):
        for i in range(0, size, 97):
            pipe.execute_command("HPEXPIREAT", f"hash{size}", FAR_MS + i, "FIELDS", 1, f"f{i}")
    pipe.execute()


def fill(server):
    chance = random.Random(1)
    for size in (5, 2500):  # the larger ones are imported in pieces
        fill_collections(server, size)
    # One slot takes several pages of an export, some by their size and some by their number of keys.
    server.mset({f"{{slot}}{i}": chance.randbytes(40_000 if i < 4 else i) for i in range(400)})
    server.set(b"", b"")
    server.set(b"\0\r\n\xff", -12, pxat=FAR_MS)
    server.hset("ordered", mapping={f"f{i}": i for i in chance.sample(range(100), 100)})
    server.pfadd("sketch", "a", "b")
    server("XGROUP CREATE empty-stream group $ MKSTREAM")
    Client(server.port, 15).set("last", "database")
    if server.knows("function"):
        server("FUNCTION LOAD", LIBRARY)


def pairs(reply):
    return dict(zip(reply[::2], reply[1::2]))


def stream_of(server, key):
    stream = pairs(server("XINFO STREAM", key, "FULL", "COUNT", 0))
    groups = [(group[b"name"], group[b"last-delivered-id"], group[b"pending"], [one[1] for one in group[b"consumers"]])
              for group in map(pairs, stream[b"groups"])]
    return groups, stream[b"last-generated-id"], stream[b"entries"]


def value_of(server, key, field_expiry):
    kind = server.type(key)
    if kind == b"hash":
        fields = pairs(server.hgetall(key))
        return field_expiry and server("HPEXPIRETIME", key, "FIELDS", len(fields), *sorted(fields)), fields
    return {b"string": lambda: server.get(key),
            b"list": lambda: server.lrange(key, 0, -1),
            b"set": lambda: set(server.smembers(key)),
            b"zset": lambda: {m: float(s) for m, s in pairs(server("ZRANGE", key, 0, -1, "WITHSCORES")).items()},
            b"stream": lambda: stream_of(server, key)}[kind]()


def expect_same_order(other, orrery, key):
    """Redis sorts the fields of a hash anew if some expire. It then has another encoding."""
    if other.type(key) == b"hash" and other("OBJECT ENCODING", key) in (b"listpack", b"ziplist"):
        assert other.hkeys(key) == orrery.hkeys(key), key


def expect_same(other, orrery):
    """Compares as much as the other server can show."""
    field_expiry, is_recent = other.knows("hpexpiretime"), other.knows("function")
    for db in DATABASES:
        both = Client(other.port, db), Client(orrery.port, db)
        keys, our_keys = (set(server.keys()) for server in both)
        assert keys == our_keys, (db, keys - our_keys, our_keys - keys)
        for key in keys:
            theirs, ours = ((server("PEXPIRETIME", key) if is_recent else server.ttl(key) > 0,
                             value_of(server, key, field_expiry)) for server in both)
            assert theirs == ours, (db, key, repr(theirs)[:300], repr(ours)[:300])
            expect_same_order(*both, key)
    if is_recent:
        assert other("FCALL one 0") == orrery("FCALL one 0") == 1
