"""What the tools of the old deployment do to a cluster that follows it, or has followed it."""
import subprocess

import redis

import source
from source import await_field, cluster, confirmed, connect, expect_error, follow, port_of, run

LIBRARY = "#!lua name=%s\n%s.register_function('%s', function() return 1 end)"


def log_of(nodes, node):
    with open(nodes.log(node)) as log:
        return log.read()


def as_sentinel(client, command):
    pipeline = client.pipeline()
    for line in command, "CONFIG REWRITE", "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub":
        pipeline.execute_command(*line.split())
    return pipeline.execute()


def begins_failover(watcher):
    try:
        return run(watcher, "SENTINEL FAILOVER old")
    except redis.ResponseError as error:
        assert "NOGOODSLAVE" in str(error), error
        return False


def sentinel():
    """a Sentinel leads the cluster to a new master, but can neither cut over nor undo the cut-over"""
    with cluster.running(1) as nodes, source.server() as first, source.server() as second:
        copy = connect(nodes.ports[0])
        first.set("old", 1)
        follow(second, port_of(first))
        follow(copy, port_of(first))
        await_field(copy, "follow_verified", "1")
        expect_error("Sentinel", as_sentinel, copy, "SLAVEOF NO ONE")
        with source.sentinel(first) as watcher:
            run(watcher, "SENTINEL DEBUG INFO-PERIOD 100 PUBLISH-PERIOD 100")
            cluster.expect_soon(lambda: begins_failover(watcher), "a failover begins")
            cluster.expect_soon(lambda: f"master_port:{port_of(second)}" in nodes.ask(0, "INFO replication"),
                                "the cluster is told")
            cluster.expect_soon(lambda: "role:slave" in cluster.ask(port_of(first), "INFO replication"),
                                "the failover ends")
            await_field(copy, "master_link_status", "up")
            await_field(copy, "follow_verified", "1")
            copy.slaveof()
            copy.set("mine", 1)
            connection = copy.client_id()
            cluster.expect_soon(lambda: log_of(nodes, 0).count("A Sentinel cannot") >= 3, "the Sentinel tries twice")
        expect_error("REPLACE", follow, copy, port_of(second))
        assert (copy.incr("mine"), copy.get("old"), copy.client_id()) == (2, b"1", connection)


def failover():
    """FAILOVER at the source is called off, and both sides go on as before"""
    with cluster.running(1) as nodes, source.server() as master:
        copy = connect(nodes.ports[0])
        follow(copy, port_of(master))
        assert confirmed(master)
        run(master, "FAILOVER")
        await_field(master, "master_failover_state", "no-failover")
        assert master.role()[0] == b"master" and "psync" in nodes.ask(0, "INFO commandstats")
        assert confirmed(master)
        source.compare([master], copy)


def own_writes():
    """only REPLACE replaces keys and functions that the cluster's clients have written"""
    with cluster.running(3) as nodes, source.server() as master:
        copy, other = connect(nodes.ports[0]), connect(nodes.ports[1])
        master.mset({f"key:{number}": number for number in range(100)})
        alias = "server" if "valkey_version" in master.info() else "redis"
        master.function_load(LIBRARY % ("theirs", alias, "theirs"))

        def move_in(option=""):
            run(copy, f"REPLICAOF 127.0.0.1 {port_of(master)} {option}")
            await_field(copy, "follow_verified", "1")
            copy.slaveof()
            await_field(other, "role", "master")
            source.compare([master], other)
            assert other.fcall("theirs", 0) == 1

        copy.set("mine", 1)
        expect_error("REPLACE", follow, other, port_of(master))
        assert other.delete("mine") == 1
        move_in()
        expect_error("Sentinel", as_sentinel, other, f"SLAVEOF 127.0.0.1 {port_of(master)}")
        move_in()  # all keys are the source's
        copy.function_load(LIBRARY % ("mine", "redis", "mine"))
        expect_error("REPLACE", follow, copy, port_of(master))
        copy.function_delete("mine")
        other.delete("key:1")
        expect_error("REPLACE", follow, copy, port_of(master))
        move_in("REPLACE")


def leftover_directive():
    """a replicaof line does not replace the keys of a cluster that has never followed"""
    with source.server() as master, cluster.running(1) as nodes:
        connect(nodes.ports[0]).set("mine", 1)
        nodes.end(0)
        nodes.settings = [*nodes.settings, "--replicaof", "127.0.0.1", str(port_of(master))]
        nodes.start(0)
        cluster.expect_soon(lambda: nodes.ask(0, "SET mine 2 GET") == "1", "the node takes writes")
        assert "Ignoring 'replicaof'" in log_of(nodes, 0)


def move_atomically(giver, taker, first, last):
    """Returns False if the server is too old for that."""
    taker_id = run(taker, "CLUSTER MYID")[0].decode()
    for node, line in ((giver, f"CLUSTER MIGRATESLOTS SLOTSRANGE {first} {last} NODE {taker_id}"),
                       (taker, f"CLUSTER MIGRATION IMPORT {first} {last}")):
        try:
            run(node, line)
            return True
        except redis.ResponseError as error:
            assert "unknown subcommand" in str(error).lower(), error
    return False


def resharding():
    """the source's own tools move slots, and the links recover without an operator"""
    with cluster.running(1) as nodes, source.redis_cluster() as (first, second, third, _):
        copy, masters = connect(nodes.ports[0]), (first, second, third)

        def expect_equal(slots_of_second):
            await_field(copy, "follow_links", "3")
            cluster.expect_soon(lambda: f"port={port_of(second)},slots={slots_of_second},state=connected"
                                in nodes.ask(0, "INFO replication"), "the link has the new slots", 300)
            await_field(copy, "follow_verified", "1")
            assert all(confirmed(master, key=key) for master, key in zip(masters, "bca"))
            source.compare(masters, copy)

        writer = redis.RedisCluster("127.0.0.1", port_of(first))
        for number in range(2000):
            writer.rpush(f"list:{number}", number)
        follow(copy, port_of(first))
        expect_equal(5461)
        first_id, second_id = (run(node, "CLUSTER MYID")[0].decode() for node in (first, second))
        subprocess.run([source.PROGRAM.replace("-server", "-cli"), "--cluster", "reshard",
                        f"127.0.0.1:{port_of(first)}", "--cluster-from", first_id, "--cluster-to", second_id,
                        "--cluster-slots", "1000", "--cluster-yes"], check=True, stdout=subprocess.DEVNULL)
        expect_equal(6461)
        if move_atomically(first, second, 1000, 1999):
            expect_equal(7461)
        assert "halted" not in log_of(nodes, 0)
