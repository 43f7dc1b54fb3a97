"""checks.py CLIENT: runs transactions through each of five nodes while nodes die, pause or lose contact.

ORRERY_TEST_SEED repeats the choice of commands and faults, but not their timing.
"""
import collections
import functools
import os
import random
import signal
import sys
import time

import redis

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../../../compat/frame"))
import cluster  # noqa: E402
import tap  # noqa: E402
from adapter import Adapter, CallError  # noqa: E402
from load import Load  # noqa: E402
from redis_py import RedisPy  # noqa: E402
from workloads import Bank, Queues  # noqa: E402

CLIENTS = {"redis-py": RedisPy,
           "node-redis": lambda port: Adapter(["node", f"{HERE}/node_redis.js", port, "redis-5"]),
           "node-redis-6": lambda port: Adapter(["node", f"{HERE}/node_redis.js", port, "redis"])}
NODES = range(5)
SETTINGS = ["--failure-detection-timeout", "2000", "--request-timeout", "5000"]
ROUNDS = 1 if os.environ.get("COMPAT_QUICK") == "1" else 8
STEPS = 15  # of each client, before and after a fault
BACKOFF_SECONDS = 0.01
# Fields of INFO dynamo that must return to 0.
LEFTOVERS = ["hints", "transaction_holds", "commit_records"]


class Scenario:
    """One kind of fault, repeated on new keys. Client i uses node i."""

    def __init__(self, nodes, clients, seed):
        self.nodes, self.clients, self.random = nodes, clients, random.Random(seed)
        self.errors = collections.Counter()

    def run(self, fault):
        isolated = fault is Scenario.no_fault
        workloads = [kind(self.clients[0], fault.__name__, isolated) for kind in (Bank, Queues)]
        with Load([functools.partial(self.step, client, workloads, random.Random(self.random.random()))
                   for client in self.clients]) as load:
            for _ in range(ROUNDS):
                load.advance(STEPS)
                fault(self, load)
                assert self.nodes.wait(), "the cluster does not heal"
            load.advance(STEPS)
        assert cluster.wait_until(lambda: not self.leftovers(), 60), f"left over: {self.leftovers()}"
        for workload in workloads:
            print("#", *{workload.verify(client) for client in self.clients})
        for text, count in self.errors.most_common():
            print(f"{count} times: {text}", file=sys.stderr)

    def step(self, client, workloads, chance):
        workload = chance.choice(workloads)
        try:
            workload.step(client, chance)
            if workload.isolated and chance.random() < 0.3:
                workload.audit(client)
        except CallError as error:
            if workload.isolated:
                raise
            self.errors[str(error)] += 1
            time.sleep(BACKOFF_SECONDS)
            return False
        return True

    def leftovers(self):
        return {(node, name): info[name] for node, info in enumerate(map(self.nodes.info, NODES))
                for name in LEFTOVERS if info[name] != "0"}

    def no_fault(self, load):
        load.advance(STEPS)

    def kill(self, load):
        victim, *others = self.random.sample(NODES, len(NODES))
        self.nodes.end(victim, signal.SIGKILL)
        try:
            self.serve_alone(load, others)
        finally:
            self.nodes.start(victim)

    def pause(self, load):
        victim, *others = self.random.sample(NODES, len(NODES))
        pid = self.nodes.pid(victim)
        assert pid, f"node {victim} has crashed"
        os.kill(pid, signal.SIGSTOP)
        try:
            self.serve_alone(load, others)
        finally:
            os.kill(pid, signal.SIGCONT)

    def partition(self, load):
        order = self.random.sample(NODES, len(NODES))
        minority, majority = order[:2], order[2:]
        ids = [self.nodes.ask(node, "CLUSTER MYID") for node in NODES]
        try:
            for node in order:
                self.links(node, "DROP", *(ids[other] for other in (majority if node in minority else minority)))
            self.serve_alone(load, minority)
            self.serve_alone(load, majority)
        finally:
            for node in order:
                self.links(node, "HEAL")

    def links(self, node, *words):
        redis.Redis("127.0.0.1", self.nodes.ports[node]).execute_command("DEBUG", "LINK", *words)

    def serve_alone(self, load, side):
        """Waits until these nodes have noticed the fault, and have run transactions without the others."""
        cluster.expect_soon(lambda: all(self.nodes.info(node).get("members_alive") == str(len(side)) for node in side),
                            f"nodes {side} notice the fault")
        load.advance(STEPS, side)


def main():
    seed = int(os.environ.get("ORRERY_TEST_SEED", time.time_ns() % 1_000_000))
    print(f"# seed {seed}", flush=True)
    faults = {"isolated while nothing fails": Scenario.no_fault, "all or nothing after SIGKILL": Scenario.kill,
              "all or nothing after SIGSTOP": Scenario.pause, "all or nothing after a partition": Scenario.partition}
    report = tap.Report()
    with cluster.running(len(NODES), SETTINGS) as nodes:
        clients = [CLIENTS[sys.argv[1]](port) for port in nodes.ports]
        for name, fault in faults.items():
            report.check(name, Scenario(nodes, clients, f"{seed} {name}").run, fault)
        report.finish()


if __name__ == "__main__":
    main()
