"""Real servers of Redis or Valkey to move from, their data, and the comparison with a copy.

The environment variable SOURCE_SERVER selects the program. The default is redis-server."""
import contextlib
import os
import random
import sys

import redis

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../frame"))
import cluster  # noqa: E402
import redis_server  # noqa: E402

PROGRAM = os.environ.get("SOURCE_SERVER", "redis-server")
SETTINGS = ["--save", "", "--repl-backlog-size", "256mb", "--repl-diskless-sync-delay", "0",
            "--client-output-buffer-limit", "replica", "0", "0", "0", "--rdbcompression", "no"]
READS = {b"string": ["GET"], b"hash": ["HGETALL"], b"set": ["SMEMBERS"], b"list": ["LRANGE", 0, -1],
         b"zset": ["ZRANGE", 0, -1, "WITHSCORES"], b"stream": ["XRANGE", "-", "+"], b"none": ["GET"]}
# Redis 6 sends relative expiration times, so the lag shifts them.
TTL_SLACK_S = 600


def connect(port, db=0):
    return redis.Redis("127.0.0.1", port, db, socket_timeout=600)


def port_of(client):
    return client.connection_pool.connection_kwargs["port"]


def start(*settings):
    # The server has a configuration file, because a Sentinel sends CONFIG REWRITE.
    return redis_server.RedisServer(*SETTINGS, *settings, program=PROGRAM, config="")


@contextlib.contextmanager
def server(*settings):
    """Yields a client of a new server."""
    with start(*settings) as started:
        yield connect(started.port)


@contextlib.contextmanager
def sentinel(master):
    """Yields a client of a new Sentinel that watches the master as "old"."""
    config = f"sentinel monitor old 127.0.0.1 {port_of(master)} 1\n"
    with redis_server.RedisServer("--sentinel", program=PROGRAM, config=config) as started:
        yield connect(started.port)


@contextlib.contextmanager
def redis_cluster():
    """Yields clients of three masters, and of a replica of the first."""
    with contextlib.ExitStack() as stack:
        *masters, replica = nodes = [stack.enter_context(start("--cluster-enabled", "yes")) for _ in range(4)]
        redis_server.form_cluster(masters, [replica])
        redis_server.await_cluster(nodes)
        replica.call("CLUSTER", "REPLICATE", masters[0].call("CLUSTER", "MYID").value())
        yield [connect(node.port) for node in nodes]


def fill(client, total_bytes, value_bytes):
    """Writes keys of value_bytes each. One in 25 is a collection of 8 elements. The data compresses to a quarter."""
    chance = random.Random(1)
    pipeline = client.pipeline(transaction=False)
    for number in range(total_bytes // value_bytes):
        key, kind = f"key:{number}", number % 100
        parts = [chance.randbytes(value_bytes // 32) * 4 for _ in range(8)]
        if kind == 0:
            pipeline.hset(key, mapping=dict(enumerate(parts)))
        elif kind == 1:
            pipeline.rpush(key, *parts)
        elif kind == 2:
            pipeline.sadd(key, *parts)
        elif kind == 3:
            pipeline.zadd(key, {part: score for score, part in enumerate(parts)})
        else:
            pipeline.set(key, b"".join(parts))
        if number % 7 == 0:
            pipeline.expire(key, 86400)
        if len(pipeline) >= 500:
            pipeline.execute()
    pipeline.execute()


def ask_all(client, commands):
    pipeline = client.pipeline(transaction=False)
    for command in commands:
        pipeline.execute_command(*command)
    return pipeline.execute()


def run(client, *lines):
    return ask_all(client, [line.split() for line in lines])


def expect_error(text, call, *arguments):
    try:
        call(*arguments)
    except redis.ResponseError as error:
        assert text in str(error), error
    else:
        raise AssertionError(f"no error from {arguments}")


def follow(client, port):
    run(client, f"REPLICAOF 127.0.0.1 {port}")


def await_field(client, field, text):
    cluster.expect_soon(lambda: text in str(client.info("replication").get(field)), f"{field} shows {text}", 300)


def groups_of(client, key):
    """Returns the position and the pending entries of each consumer group."""
    return [(group["name"], group["last-delivered-id"],
             [(entry["message_id"], entry["consumer"], entry["times_delivered"])
              for entry in client.xpending_range(key, group["name"], "-", "+", 1000)])
            for group in client.xinfo_groups(key)]


def compare_keys(master, copy, keys):
    kinds = ask_all(master, [("TYPE", key) for key in keys])
    reads = [(READS[kind][0], key, *READS[kind][1:]) for key, kind in zip(keys, kinds)]
    for key, kind, wanted, found in zip(keys, kinds, ask_all(master, reads), ask_all(copy, reads)):
        if kind == b"zset":  # before Redis 7.2, scores have 17 digits
            wanted, found = ([*reply[::2], *map(float, reply[1::2])] for reply in (wanted, found))
        assert wanted == found, f"{key} differs: {str(wanted)[-200:]} at the source, {str(found)[-200:]} here"
    for key in (key for key, kind in zip(keys, kinds) if kind == b"stream"):
        assert groups_of(master, key) == groups_of(copy, key), f"the groups of {key} differ"
    ttls = [("TTL", key) for key in keys]
    for key, wanted, found in zip(keys, ask_all(master, ttls), ask_all(copy, ttls)):
        assert (wanted < 0) == (found < 0) and abs(wanted - found) < TTL_SLACK_S, f"TTL {key}: {wanted}, {found}"


def compare(masters, copy):
    """Checks that the copy has exactly the masters' keys, values and expiration times. Returns the number of keys."""
    for master in masters:
        cursor = None
        while cursor != 0:
            cursor, keys = master.scan(cursor or 0, count=500)
            compare_keys(master, copy, keys)
    wanted, found = sum(master.dbsize() for master in masters), copy.dbsize()
    assert wanted == found, f"{wanted} keys at the source, {found} here"
    return found


def confirmed(master, seconds=300, key="moving-in"):
    """The runbook's test: whether all replicas have everything that the master has now."""
    replicas = max(1, master.info("replication")["connected_slaves"])
    return ask_all(master, [("INCR", key), ("WAIT", replicas, int(seconds * 1000))])[1] >= replicas
