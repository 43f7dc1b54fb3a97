"""Sends the kinds of commands that RedisShake and RIOT send to their target. The programs themselves do not run."""
import source
from source import cluster, connect, run

# RedisShake rebuilds a key element by element. RIOT does so with --struct.
REWRITES = """set string v; rpush list a; rpush list b; sadd set a; hset hash f v; PEXPIRE hash 9999000
    zadd zset 1.500000 a; zadd zset +Inf b; zadd zset 1.0E20 c; PEXPIREAT zset 4000000000000
    xadd empty MAXLEN 0 0-1 x y; xsetid empty 0-0; XGROUP CREATE empty g 0-0
    del stream; xadd stream 1-0 f v; xsetid stream 3-0; XGROUP CREATE stream g 2-0
    xclaim stream g c 0 1-0 TIME 1700000000000 RETRYCOUNT 3 JUSTID FORCE
    xclaim stream g c 0 2-0 TIME 1700000000000 RETRYCOUNT 1 JUSTID FORCE""".replace("\n", ";").split(";")
# RIOT compares keys with a script that makes these calls.
INSPECTION = "local k, call = KEYS[1], redis.call " \
             "return {call('TYPE', k), call('PTTL', k), call('TIME'), call('MEMORY', 'USAGE', k, 'SAMPLES', 5)}"


def as_version_6(dump):
    """RedisShake labels a payload with version 6, whatever its encoding is."""
    body, crc = dump[:-10] + b"\6\0", 0
    for byte in body:
        crc ^= byte
        for _ in range(8):
            crc = (crc >> 1) ^ (0x95AC9329AC4BC9B5 * (crc & 1))
    return body + crc.to_bytes(8, "little")


def check_slot_map(port):
    """With cluster = true, RedisShake wants exactly one master for each slot."""
    slots = []
    for words in map(str.split, cluster.ask(port, "CLUSTER NODES").splitlines()):
        assert connect(int(words[1].split("@")[0].split(":")[1])).ping()
        for ends in (word.split("-") for word in words[8:] if "master" in words[2]):
            slots += range(int(ends[0]), int(ends[-1]) + 1)
    assert sorted(slots) == list(range(16384))


def tools():
    """accepts what RedisShake and RIOT send to a target"""
    with cluster.running(3, cluster_ports=True) as nodes, source.server() as master:
        check_slot_map(nodes.ports[0])
        check_slot_map(nodes.cluster_ports[0])
        target = connect(nodes.ports[0], db=1)
        assert target.info("replication")["role"] == "master"
        for client in master, target:
            client.set_response_callback("XCLAIM", list)
        assert run(target, *REWRITES) == run(master, *REWRITES)
        source.compare([master], target)
        script = target.script_load(INSPECTION)
        for key in master.keys():
            dump, ttl = master.dump(key), max(0, master.pttl(key))
            source.expect_error("BUSYKEY Target key name already exists.", target.restore, key, ttl, dump)
            target.restore(key, ttl, dump, replace=True, idletime=5)
            deadline = ttl and master.time()[0] * 1000 + ttl
            target.restore(key, deadline, as_version_6(dump), replace=True, absttl=True, frequency=5)
            assert target.evalsha(script, 1, key)[0] == master.type(key)
        source.compare([master], target)
