"""Runs a producer and a worker of one consumer group on each of five nodes, while nodes die or lose contact.

Every acknowledged entry must be processed. Only entries that were under way during a fault may be processed twice.
"""
import collections
import functools
import itertools
import os
import signal
import sys
import time

import redis

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../frame"))
import cluster  # noqa: E402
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
        self.expects_errors = False
        self.resting = set()  # workers
        for stream in STREAMS:
            self.clients[0].xgroup_create(stream, "workers", mkstream=True)

    def produce(self, node):
        number = next(self.numbers)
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
        self.processed += [int(fields["number"]) for _, fields in entries]
        if entries:
            self.clients[node].xack(stream, "workers", *(entry for entry, _ in entries))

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

    def run(self, fault=None, *arguments):
        """Produces for a while, drains the streams, and returns the number of repeats."""
        earlier = set(self.processed)
        self.added, begin, self.expects_errors = [], len(self.processed), fault is not None
        with self.load(self.work):
            with self.load(self.produce) as producers:
                producers.advance(STEPS)
                if fault:
                    fault(producers, *arguments)
                    assert self.nodes.wait(), "the cluster does not heal"
                    producers.advance(STEPS)
            cluster.expect_soon(lambda: all(self.nodes.info(node)["hints"] == "0" for node in NODES), "hints are delivered")
            cluster.expect_soon(lambda: all(group["lag"] == 0 for group in self.groups()), "the workers have caught up")
        for stream in STREAMS if fault else []:
            self.process(0, stream, self.clients[0].xautoclaim(stream, "workers", "worker-0", 0, count=10_000)[1])
        times = collections.Counter(self.processed[begin:])
        assert set(self.added) <= set(times), f"never processed: {set(self.added) - set(times)}"
        assert earlier.isdisjoint(times), f"processed again long after XACK: {earlier & set(times)}"
        assert not any(group["pending"] for group in self.groups()), "entries are still pending"
        return times.total() - len(times)

    def run_calmly(self):
        assert self.run() == 0, "an entry was processed twice although nothing failed"

    def survive(self, fault, *arguments):
        repeats = self.run(fault, *arguments)
        print(f"# {len(self.added)} entries, {repeats} processed again")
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


def main():
    report = tap.Report()
    with cluster.running(len(NODES), SETTINGS) as nodes:
        trial = Trial(nodes)
        report.check("exactly once while nothing fails", trial.run_calmly)
        for victim in VICTIMS:
            report.check(f"at least once when node {victim} is killed", trial.survive, trial.kill, victim)
        report.check("at least once after a partition", trial.survive, trial.partition, [0, 1], [])
        report.check("at least once when one side only produces", trial.survive, trial.partition, [2, 4], [2, 4])
        report.finish()


if __name__ == "__main__":
    main()
