"""REPLICAOF with real sources. Arguments select checks by the names of their functions."""
import os
import signal
import sys

import redis

import source
import trial
from small_disk import full_disk
from source import await_field, cluster, confirmed, connect, expect_error, follow, port_of, run
from source_tools import failover, leftover_directive, own_writes, resharding, sentinel
from tools import tools
import tap

LIBRARY = "#!lua name=%s\nredis.register_function{function_name='%s', callback=function() return 1 end, " \
          "flags={'no-writes'}}"


def mistakes():
    """a wrong address or password changes no key; writes are refused meanwhile"""
    with cluster.running(1) as nodes, source.server() as master:
        copy, blocked, queued = (connect(nodes.ports[0]) for _ in range(3))
        copy.set("old", 1)
        waiting = blocked.connection_pool.get_connection("BLPOP")
        waiting.send_command("BLPOP", "queue", 0)
        run(queued, "MULTI", "INCR old")
        cluster.expect_soon(lambda: copy.info("clients")["blocked_clients"] == 1, "BLPOP waits")
        run(master, "ACL SETUSER mover on >secret +psync +replconf +info", "CONFIG SET requirepass other")
        with source.server() as gone:
            closed_port = port_of(gone)
        for port, error in [(closed_port, "refused"), (nodes.ports[0], "Orrery"), (port_of(master), "NOAUTH")]:
            run(copy, f"REPLICAOF 127.0.0.1 {port} REPLACE")
            await_field(copy, "follow_error", error)
        expect_error("UNBLOCKED", waiting.read_response)
        expect_error("read only", run, queued, "EXEC")
        expect_error("read only", copy.incr, "old")
        expect_error("read only", copy.pipeline().incr("old").execute)
        expect_error("read only", copy.eval, "return redis.call('INCR', 'old')", 0)
        expect_error("readonly replica", copy.eval, "#!lua\nreturn 1", 0)
        assert copy.eval("return redis.call('GET', 'old')", 0) == b"1"
        run(copy, "CONFIG SET replica-read-only no", "INCR old", "CONFIG SET masteruser mover masterauth secret")
        await_field(copy, "master_link_status", "up")
        assert copy.role()[:4] == [b"slave", b"127.0.0.1", port_of(master), b"connected"] and copy.dbsize() == 0


def write_samples(master, p):
    """Skips the commands that the source is too old for."""
    lines = f"""MSET {p}a 1 {p}b 2 {p}w1 9 {p}w2 3; RPUSH {p}l 1 2 2; SORT {p}l BY {p}w* STORE {p}sorted; SETEX {p}e 9999 v
        RENAME {p}e {p}f; INCRBYFLOAT {p}a 0.5; MOVE {p}b 1; SADD {p}s 1 2 3; SUNIONSTORE {p}u {p}s; SPOP {p}s 2
        BRPOPLPUSH {p}l {p}m 1; ZADD {p}z 1 a 2 b; ZUNIONSTORE {p}y 2 {p}z {p}u; BZPOPMIN {p}z 1; GETEX {p}a EX 9999
        BITOP OR {p}bits {p}w1 {p}w2; UNLINK {p}w1 {p}w2; GEOADD {p}g 13 38 x; COPY {p}g {p}g DB 1
        HSET {p}h a 1 b 2; HINCRBYFLOAT {p}h a 0.5; HEXPIRE {p}h 9999 FIELDS 1 a; HSETEX {p}h EX 9999 FIELDS 1 c 3
        HGETDEL {p}h FIELDS 1 b; SET {p}f w IFEQ v; MSETEX 2 {p}m1 1 {p}m2 2 EX 9999; DELEX {p}m1 IFEQ 1
        XADD {p}x * a 1; XADD {p}x MAXLEN ~ 5 * a 2; XGROUP CREATE {p}x g 0; XREADGROUP GROUP g c STREAMS {p}x >
        XAUTOCLAIM {p}x g d 0 0 COUNT 1; XADD {p}x IDMP p i * a 3; XADD {p}x IDMP p i * a 3; XADD {p}x IDMPAUTO p * a 4
        XCFGSET {p}x IDMP-MAXSIZE 5; INCREX {p}i BYINT 2 EX 9999; ZUNIONSTORE {p}c 2 {p}y {p}z AGGREGATE COUNT
        XADD {p}r 1 a 1; XADD {p}r 2 a 2; XADD {p}r 3 a 3; XADD {p}r 4 a 4; XADD {p}r 5 a 5; XGROUP CREATE {p}r g 0
        XREADGROUP GROUP g c STREAMS {p}r >; XNACK {p}r g SILENT IDS 1 1; XNACK {p}r g FATAL IDS 1 2; XACK {p}r g 3
        XACKDEL {p}r g ACKED IDS 1 4; XDELEX {p}r DELREF IDS 1 5; XADD {p}r ACKED MAXLEN ~ 0 6 a 6"""
    for command in [line.split() for line in lines.replace("\n", ";").split(";")] + [["FUNCTION", "LOAD", LIBRARY % (p, p)]]:
        try:
            master.execute_command(*command)
        except redis.ResponseError as error:
            assert any(text in str(error) for text in ("unknown command", "syntax", "Invalid stream ID")), error
    master.restore(f"{p}restored", 9999000, master.dump(f"{p}y"))
    master.rpush(f"{p}long", *range(5000))


def check_late_extension(nodes, master, copy):
    """The source extends keys in time, but the node hears of it after their first deadline."""
    os.kill(nodes.pid(0), signal.SIGSTOP)
    soon = (master.time()[0] + 3) * 1000
    run(master, "MSET lease 1 clock 1", f"PEXPIREAT lease {soon}", f"PEXPIREAT clock {soon}", "INCR lease",
        "RENAME lease renamed", "PERSIST renamed")
    cluster.expect_soon(lambda: not master.exists("clock"), "the deadline passes")
    os.kill(nodes.pid(0), signal.SIGCONT)
    assert confirmed(master) and copy.get("renamed") == b"2"


def commands():
    """the directive copies all types, functions and messages, and has no effect after the cut-over"""
    with source.server("--repl-diskless-sync", "no") as master:
        write_samples(master, "snapshot")
        with cluster.running(1, ["--replicaof", "127.0.0.1", str(port_of(master)), "--threads", "2"]) as nodes:
            copy = connect(nodes.ports[0])
            await_field(copy, "follow_verified", "1")
            listener = copy.pubsub()
            listener.subscribe("news")
            assert listener.get_message(timeout=60)
            write_samples(master, "stream")
            master.publish("news", "hello")
            assert confirmed(master, 60), copy.info("replication")
            assert listener.get_message(timeout=60)["data"] == b"hello"
            for prefix in "snapshot", "stream":
                assert copy.xpending_range(f"{prefix}x", "g", "-", "+", 1)[0]["time_since_delivered"] < 3600_000
                assert master.info()["redis_version"] < "7" or copy.fcall(prefix, 0) == 1
            check_late_extension(nodes, master, copy)
            for db in 0, 1:
                source.compare([connect(port_of(master), db)], connect(nodes.ports[0], db))
            run(copy, "SLAVEOF NO ONE", "SET mine 1")
            nodes.end(0)
            nodes.start(0)
            cluster.expect_soon(lambda: "Ignoring 'replicaof'" in open(nodes.log(0)).read(), "the node warns")
            assert copy.role()[0] == b"master" and copy.incr("mine") == 2


def halt():
    """a command that cannot be applied halts the link until REPLICAOF is repeated"""
    with cluster.running(1) as nodes, source.server("--databases", "20") as master:
        copy = connect(nodes.ports[0])
        follow(copy, port_of(master))
        await_field(copy, "master_link_status", "up")
        run(connect(port_of(master), 19), "SET a 1", "DEL a")
        await_field(copy, "follow_error", "database 19")
        assert not confirmed(master, 1)
        expect_error("halted", copy.slaveof)
        expect_error("wrong number", run, copy, "REPLICAOF NO ONE NOW")
        follow(copy, port_of(master))
        assert confirmed(master)
        source.compare([master], copy)


def reused_address():
    """the keys stay if the address of a lost source leads to an Orrery node"""
    with cluster.running(1) as nodes:
        copy = connect(nodes.ports[0])
        with source.server() as master:
            master.set("kept", 1)
            follow(copy, port_of(master))
            await_field(copy, "follow_verified", "1")
        with cluster.running(1, ports=[port_of(master)]):
            await_field(copy, "follow_error", "Orrery")
        assert copy.get("kept") == b"1"
        copy.slaveof()


def move_slot(key, giver, taker):
    slot, giver_id, taker_id = *run(giver, f"CLUSTER KEYSLOT {key}", "CLUSTER MYID"), *run(taker, "CLUSTER MYID")
    taker.execute_command("CLUSTER", "SETSLOT", slot, "IMPORTING", giver_id)
    giver.execute_command("CLUSTER", "SETSLOT", slot, "MIGRATING", taker_id)
    giver.migrate("127.0.0.1", port_of(taker), run(giver, f"CLUSTER GETKEYSINSLOT {slot} 100")[0], 0, 60000)
    for node in taker, giver:
        node.execute_command("CLUSTER", "SETSLOT", slot, "NODE", taker_id)


def redis_cluster():
    """follows a Redis Cluster through a failover, a FLUSHALL of one master and a resharding"""
    with cluster.running(1) as nodes, source.redis_cluster() as (first, second, third, replica):
        copy = connect(nodes.ports[0])

        def expect_equal(*masters):
            await_field(copy, "master_link_status", "up")
            assert all(confirmed(master, key=key) for master, key in zip(masters, "bca"))
            source.compare(masters, copy)

        writer = redis.RedisCluster("127.0.0.1", port_of(first))
        for number in range(300):
            writer.rpush(f"list:{number}", number)
        follow(copy, port_of(first))
        expect_equal(first, second, third)
        # Redis drops a failover until the replica has its data, and the masters know that it is one.
        await_field(replica, "master_link_status", "up")
        cluster.expect_soon(lambda: all("slave" in str(master.execute_command("CLUSTER NODES"))
                                        for master in (first, second, third)), "the masters know the replica")
        run(replica, "CLUSTER FAILOVER")
        await_field(replica, "role", "master")
        await_field(copy, "follow_link0", f"'port': {port_of(replica)}")
        second.flushall()
        expect_equal(replica, second, third)
        third.set("d", 1)
        move_slot("d", third, second)
        await_field(copy, "follow_link1", "'slots': 5462")
        expect_equal(replica, second, third)
        assert copy.info("replication")["follow_link0"]["full_syncs"] == 1


def late_node():
    """a linking node that sleeps through a forced cut-over changes nothing"""
    with cluster.running(3) as nodes, source.server() as master:
        late, copy = connect(nodes.ports[0]), connect(nodes.ports[1])
        keys = {f"key:{number}": b"mine" for number in range(50)}
        follow(late, port_of(master))
        await_field(copy, "follow_verified", "1")
        os.kill(nodes.pid(0), signal.SIGSTOP)
        await_field(copy, "follow_verified", "0")
        expect_error("A member is down", copy.slaveof)
        run(copy, "REPLICAOF NO ONE FORCE")
        copy.mset(keys)
        run(master, *(f"SET {key} theirs" for key in keys), "FLUSHALL")
        os.kill(nodes.pid(0), signal.SIGCONT)
        await_field(late, "role", "master")
        assert nodes.wait() and nodes.agree(600)
        assert late.mget(list(keys)) == list(keys.values())


def lost_member():
    """the cut-over works once a dead member is removed"""
    with cluster.running(3) as nodes, source.server() as master:
        copy, lost_id = connect(nodes.ports[1]), nodes.ask(0, "CLUSTER MYID")
        follow(connect(nodes.ports[0]), port_of(master))
        await_field(copy, "follow_verified", "1")
        run(master, *(f"INCR key:{number}" for number in range(500)))
        nodes.end(0, signal.SIGKILL)
        await_field(copy, "follow_verified", "0")
        expect_error("CLUSTER FORGET", copy.slaveof)
        run(copy, f"CLUSTER FORGET {lost_id}")
        assert confirmed(master)
        await_field(copy, "follow_verified", "1")
        copy.slaveof()
        source.compare([master], copy)


def faults():
    """a move under load survives a broken link, and a linking node that dies, pauses or is cut off"""
    with cluster.running(3) as nodes:
        trial.run(nodes, faults=["link", "kill", "pause", "partition"])


def main():
    report = tap.Report()
    checks = [commands, sentinel, failover]
    if os.environ.get("COMPAT_QUICK") != "1":
        checks += [mistakes, own_writes, leftover_directive, halt, reused_address, redis_cluster, resharding,
                   late_node, lost_member, faults, tools]
        if os.geteuid() == 0:
            checks.append(full_disk)
    for check in checks:
        if check.__name__ in sys.argv or len(sys.argv) == 1:
            report.check(check.__doc__, check)
    report.finish()


if __name__ == "__main__":
    main()
