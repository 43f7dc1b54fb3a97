"""checks.py [FAULT...]: no client-side cache may stay stale while nodes die, pause, lose contact, leave or join.

Caches of every kind read a few keys through nodes 0 and 1, while pipelines change these keys. Whenever the writers
stop, each cache must come to agree with an uncached read at its node.
"""
import contextlib
import functools
import os
import random
import shutil
import signal
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../../compat/frame"))
import cluster  # noqa: E402
import tap  # noqa: E402
from caches import MODES, NodeRedisCache, TrackingCache  # noqa: E402
from load import Load  # noqa: E402
from resp import ReplyError  # noqa: E402
from resp3 import Connection  # noqa: E402

THREADS = [2, 1, 3, 2]  # of each node
READERS, WRITERS, VICTIM = [0, 1], [0, 1, 2], 3
SETTINGS = ["--failure-detection-timeout", "2000", "--request-timeout", "5000"]
KEYS = [f"key:{number}" for number in range(24)]
WRITES = ["SET {0} {2}", "SET {0} {2} PX 50", "INCR {0}", "DEL {0}", "MSET {0} {2} {1} {2}", "RENAME {0} {1}"]
ROUNDS = 1 if os.environ.get("COMPAT_QUICK") == "1" else 10
STEPS = 3  # of each client, before and after a fault
BACKOFF_SECONDS = 0.01


class UnevenCluster(cluster.Cluster):
    def start(self, node):
        self.settings = [*SETTINGS, "--threads", str(THREADS[node])]
        super().start(node)


def write(connection):
    list(connection.pipeline([command.format(*random.sample(KEYS, 2), random.getrandbits(32))
                              for command in random.choices(WRITES, k=8)]))
    time.sleep(BACKOFF_SECONDS)
    return True


def read(cache):
    cache.read(KEYS)
    time.sleep(BACKOFF_SECONDS)
    return True


class Trial:
    """Each fault is a generator that yields after each of its stages."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.plain = [Connection(nodes.ports[node]) for node in WRITERS]
        self.caches = {(node, mode): TrackingCache(nodes.ports[node], mode) for node in READERS for mode in MODES}

    def run(self, fault):
        if earlier := self.caches.pop((0, "node-redis"), None):
            earlier.adapter.close()
        package = "redis" if fault is Trial.flush else "redis-5"  # see the known problems in docs/use/clients.md
        self.caches[0, "node-redis"] = NodeRedisCache(self.nodes.ports[0], package)
        steps = [functools.partial(write, connection) for connection in self.plain]
        steps += [functools.partial(read, cache) for cache in self.caches.values()]
        for _ in range(ROUNDS):
            with contextlib.closing(fault(self)) as stages:
                stage = None
                while stage != "healed":
                    with Load(steps) as load:
                        load.advance(STEPS)
                        stage = next(stages, "healed")
                        load.advance(STEPS)
                    assert cluster.wait_until(lambda: not self.stale(), 30), f"{stage}: {self.stale()}"
            assert self.nodes.wait(), "the cluster does not heal"
            cluster.expect_soon(lambda: all([cache.read(KEYS)[1] == len(KEYS) for cache in self.caches.values()]),
                                "all reads hit the caches")

    def stale(self):
        truth = [list(self.plain[node].pipeline([f"GET {key}" for key in KEYS])) for node in READERS]
        return [f"{mode} at node {node} has {key} = {cached!r}, not {value!r}"
                for (node, mode), cache in self.caches.items()
                for key, cached, value in zip(KEYS, cache.read(KEYS)[0], truth[node])
                if cached != value or isinstance(value, ReplyError)]

    def command(self, node, line):
        return Connection(self.nodes.ports[node]).run(line)

    def no_fault(self):
        yield from ["no fault"] * 5

    def flush(self):
        self.command(VICTIM, "FLUSHALL")
        yield "flushed"

    def kill(self):
        self.nodes.end(VICTIM, signal.SIGKILL)
        try:
            yield "just killed"
            yield "dead"
        finally:
            self.nodes.start(VICTIM)

    def pause(self):
        pid = self.nodes.pid(VICTIM)
        assert pid, "the node has crashed"
        os.kill(pid, signal.SIGSTOP)
        try:
            yield "just paused"
            yield "paused"
        finally:
            os.kill(pid, signal.SIGCONT)

    def cut(self, side, others):
        ids = " ".join(self.command(node, "CLUSTER MYID") for node in others)
        try:
            for node in side:
                self.command(node, f"DEBUG LINK DROP {ids}")
            yield f"{side} just cut from {others}"
            yield f"{side} cut from {others}"
        finally:
            for node in side:
                self.command(node, "DEBUG LINK HEAL")

    def broken_link(self):
        yield from self.cut([0], [VICTIM])
        yield from self.cut([2], [VICTIM])

    def partition(self):
        yield from self.cut([0, 2], [1, 3])

    def leave_and_join(self):
        self.command(VICTIM, "RING LEAVE")
        yield "leaving"
        cluster.expect_soon(lambda: self.nodes.info(VICTIM).get("leaving") == "left", "the node has left", 600)
        yield "left"
        self.nodes.end(VICTIM)
        shutil.rmtree(os.path.join(self.nodes.dir(VICTIM), "rows"))
        self.nodes.start(VICTIM)
        assert self.nodes.wait(), "the node does not join"
        yield "joining"


def main():
    faults = sys.argv[1:] or ["no_fault", "flush", "kill", "pause", "broken_link", "partition", "leave_and_join"]
    report = tap.Report()
    nodes = UnevenCluster.create(len(THREADS))
    try:
        trial = Trial(nodes)
        for fault in faults:
            report.check(f"caches stay fresh: {fault.replace('_', ' ')}", trial.run, getattr(Trial, fault))
    finally:
        nodes.close(keep=report.failures > 0)
    if report.failures:
        print(f"# data and logs of the nodes: {nodes.root}")
    report.finish()


if __name__ == "__main__":
    main()
