"""Runs a producer and a worker of one consumer group on each of five nodes, while nodes die or lose contact.

Every acknowledged entry must be processed. An entry is under way from the start of its XADD to the reply to its
first XACK. It may be processed twice only if it was under way in a fault's window: from the fault until the cluster has
healed.

A second cluster runs the checks of long_trim.py.
"""
import collections
import contextlib
import functools
import itertools
import math
import os
import signal
import sys
import time

import redis

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../../compat/frame"))
import cluster  # noqa: E402
import long_trim  # noqa: E402
import tap  # noqa: E402
from load import Load  # noqa: E402

NODES = range(5)
SETTINGS = ["--failure-detection-timeout", "2000", "--request-timeout", "5000"]
VICTIMS = NODES[:1] if os.environ.get("COMPAT_QUICK") == "1" else NODES
# Enough that every node coordinates some of them.
STREAMS = [f"events:{number}" for number in range(12)]
STEPS = 25  # of each producer, in each phase
BACKOFF_SECONDS = 0.01


class Trial:
    """Client i uses node i."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.clients = [redis.Redis("127.0.0.1", port, decode_responses=True) for port in nodes.ports]
        self.numbers = itertools.count()
        self.added, self.processed = [], []
        self.begun, self.finished = {}, {}  # when each number was under way
        self.expects_errors = False
        self.resting = set()  # workers
        for stream in STREAMS:
            self.clients[0].xgroup_create(stream, "workers", mkstream=True)

    def produce(self, node):
        number = next(self.numbers)
        self.begun[number] = time.monotonic()
        self.clients[node].xadd(STREAMS[number % len(STREAMS)], {"number": number})
        self.added.append(number)

    def work(self, node):
        if node in self.resting:
            return time.sleep(BACKOFF_SECONDS)
        # Reading only a few streams at a time lets a worker go on if one has no home on its side.
        first = next(self.numbers) % 4
        streams = dict.fromkeys(STREAMS[first::4], ">")
        for stream, entries in self.clients[node].xreadgroup("workers", f"worker-{node}", streams, count=10, block=50):
            self.process(node, stream, entries)

    def process(self, node, stream, entries):
        numbers = [int(fields["number"]) for _, fields in entries]
        self.processed += numbers
        if entries:
            self.clients[node].xack(stream, "workers", *(entry for entry, _ in entries))
        for number in numbers:
            self.finished.setdefault(number, time.monotonic())

    def attempt(self, step, node):
        try:
            step(node)
        except redis.RedisError:
            if not self.expects_errors:
                raise
            time.sleep(BACKOFF_SECONDS)
            return False
        return True

    def load(self, step):
        return Load([functools.partial(self.attempt, step, node) for node in NODES])

    def groups(self):
        return [self.clients[0].xinfo_groups(stream)[0] for stream in STREAMS]

    def expect_no_hints(self):
        cluster.expect_soon(lambda: all(self.nodes.info(node)["hints"] == "0" for node in NODES), "hints are delivered")

    def inject(self, producers, fault, arguments):
        """Returns when the fault began, and when the cluster had healed."""
        cluster.expect_soon(lambda: any(number in self.finished for number in self.added), "the workers have begun")
        begin, self.expects_errors = time.monotonic(), True
        fault(producers, *arguments)
        assert self.nodes.wait(), "the cluster does not heal"
        self.expect_no_hints()
        return begin, time.monotonic()

    def run(self, fault=None, *arguments):
        """Produces for a while, and drains the streams. Returns how often each number was processed, and the fault's
        window."""
        earlier = set(self.processed)
        self.added, begin, self.expects_errors, window = [], len(self.processed), False, None
        with self.load(self.work):
            with self.load(self.produce) as producers:
                producers.advance(STEPS)
                if fault:
                    window = self.inject(producers, fault, arguments)
                    producers.advance(STEPS)
            self.expect_no_hints()
            cluster.expect_soon(lambda: all(group["lag"] == 0 for group in self.groups()), "the workers have caught up")
        for stream in STREAMS if fault else []:
            self.process(0, stream, self.clients[0].xautoclaim(stream, "workers", "worker-0", 0, count=10_000)[1])
        times = collections.Counter(self.processed[begin:])
        assert set(self.added) <= set(times), f"never processed: {set(self.added) - set(times)}"
        assert earlier.isdisjoint(times), f"processed again long after XACK: {earlier & set(times)}"
        assert not any(group["pending"] for group in self.groups()), "entries are still pending"
        return times, window

    def run_calmly(self):
        times, _ = self.run()
        assert times.total() == len(times), "an entry was processed twice although nothing failed"

    def survive(self, fault, *arguments):
        times, (begin, end) = self.run(fault, *arguments)
        before = {number for number in times if self.finished.get(number, math.inf) < begin}
        after = {number for number in times if self.begun[number] > end}
        repeated = {number for number, count in times.items() if count > 1}
        print(f"# {len(before)} entries before the fault's window, {len(times) - len(before) - len(after)} in it,",
              f"{len(after)} after it; {len(repeated)} processed again")
        assert before and after, "no entries on one side of the window"
        assert not repeated & before, f"processed twice although acknowledged before the fault: {repeated & before}"
        assert not repeated & after, f"processed twice although added after the cluster had healed: {repeated & after}"
        self.run_calmly()

    def kill(self, producers, victim):
        self.nodes.end(victim, signal.SIGKILL)
        try:
            self.serve_alone(producers, [node for node in NODES if node != victim])
        finally:
            self.nodes.start(victim)

    def partition(self, producers, minority, resting):
        majority = [node for node in NODES if node not in minority]
        ids = [self.nodes.ask(node, "CLUSTER MYID") for node in NODES]
        self.resting = set(resting)
        try:
            for node in NODES:
                others = majority if node in minority else minority
                self.clients[node].execute_command("DEBUG", "LINK", "DROP", *(ids[other] for other in others))
            self.serve_alone(producers, minority)
            self.serve_alone(producers, majority)
        finally:
            for client in self.clients:
                client.execute_command("DEBUG", "LINK", "HEAL")
            self.resting = set()

    def serve_alone(self, producers, side):
        cluster.expect_soon(lambda: all(self.nodes.info(node).get("members_alive") == str(len(side)) for node in side),
                            f"nodes {side} notice the fault")
        producers.advance(STEPS, side)


@contextlib.contextmanager
def cluster_for(report, *arguments):
    """Like cluster.running, but keeps the data if a check fails, and lets the later checks run."""
    nodes, failures, passed = cluster.Cluster.create(*arguments), report.failures, False
    try:
        yield nodes
        passed = report.failures == failures
    finally:
        nodes.close(keep=not passed)
        if not passed:
            print(f"# data and logs of the nodes: {nodes.root}", flush=True)


def check_workers(report):
    with cluster_for(report, len(NODES), SETTINGS) as nodes:
        trial = Trial(nodes)
        report.check("exactly once while nothing fails", trial.run_calmly)
        for victim in VICTIMS:
            report.check(f"at least once when node {victim} is killed", trial.survive, trial.kill, victim)
        report.check("at least once after a partition", trial.survive, trial.partition, [0, 1], [])
        report.check("at least once when one side only produces", trial.survive, trial.partition, [2, 4], [2, 4])


def check_long_trim(report):
    with cluster_for(report, len(long_trim.NODES)) as nodes:
        trial = long_trim.Trial(nodes)
        steps = {f"a stream of {long_trim.ENTRIES} entries is on all nodes": trial.fill,
                 "one XTRIM shortens it while its coordinator is dead": trial.trim_without_coordinator,
                 "it stays trimmed when that node returns": trial.bring_back,
                 "it stays trimmed when all nodes are killed": trial.kill_all}
        for name, step in steps.items():
            if not report.check(name, step):
                break


def main():
    report = tap.Report()
    check_workers(report)
    check_long_trim(report)
    report.finish()


if __name__ == "__main__":
    main()
