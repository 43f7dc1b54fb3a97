"""checks.py [CLIENT...]: publishes a million messages at one node to subscribers at three, and kills one of these.

A client is a program with two roles:

    PROGRAM subscribe PORT CHANNEL   prints each message on a line, and subscribes again if the connection breaks
    PROGRAM publish PORT CHANNEL     an adapter (compat/frame/adapter.py): publish(first, end) sends these numbers in
                                     one pipeline, and returns the sum of the replies
"""
import contextlib
import os
import signal
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../../../../compat/frame"))
import cluster  # noqa: E402
import redis  # noqa: E402
import tap  # noqa: E402
from adapter import Adapter  # noqa: E402
from load import Load  # noqa: E402

BUILD = os.path.join(os.path.dirname(os.environ.get("ORRERY_SERVER", cluster.SERVER)), "../..")
CLIENTS = {"redis-py": ["/usr/bin/python3", f"{HERE}/redis_py.py"],
           "node-redis-5": ["node", f"{HERE}/node.js", "redis-5"],
           "node-redis-6": ["node", f"{HERE}/node.js", "redis"],
           "ioredis-5": ["node", f"{HERE}/node.js", "ioredis-5"],
           "ioredis-6": ["node", f"{HERE}/node.js", "ioredis"],
           "hiredis": [f"{BUILD}/tests/trials/trial_hiredis_messages"]}
MESSAGES = 10_000 if os.environ.get("COMPAT_QUICK") == "1" else 1_000_000
BATCH = 500
BATCHES_PER_QUARTER = MESSAGES // BATCH // 4
LEAD_MAX = 50_000  # of the publisher over a subscriber, whose output buffer is limited
PUBLISHER, VICTIM = 0, 2


class Subscriber(Adapter):
    """Collects the messages as runs of consecutive numbers: [first, end]."""

    def __init__(self, words):
        super().__init__(words)
        self.runs = [[0, 0]]
        threading.Thread(target=self.collect, daemon=True).start()

    def collect(self):
        for number in map(int, self.child.stdout):
            if number == self.runs[-1][1]:
                self.runs[-1][1] += 1
            else:
                self.runs.append([number, number + 1])

    def await_messages(self, count):
        cluster.expect_soon(lambda: self.runs[-1][1] >= count, f"{self.words} has {count} messages")


class Trial:
    """Subscriber i uses node i."""

    def __init__(self, nodes, client):
        self.nodes, self.channel, self.sent = nodes, client, 0
        self.publisher = Adapter([*CLIENTS[client], "publish", nodes.ports[PUBLISHER], client])
        self.subscribers = [Subscriber([*CLIENTS[client], "subscribe", port, client]) for port in nodes.ports]

    def close(self):
        for program in [self.publisher, *self.subscribers]:
            program.close()

    def publish(self, subscribers):
        for subscriber in subscribers:
            subscriber.await_messages(self.sent - LEAD_MAX)
        self.sent += BATCH
        return self.publisher.call("publish", self.sent - BATCH, self.sent)

    def await_subscribers(self):
        # Each thread of the node learns of a subscription by itself, and connections take turns among the threads.
        connections = [redis.Redis("127.0.0.1", self.nodes.ports[PUBLISHER]) for _ in range(4)]
        cluster.expect_soon(lambda: all([one.pubsub_numsub(self.channel)[0][1] == 3 for one in connections]),
                            "all have subscribed")

    def publish_to_all(self):
        self.await_subscribers()
        for batch in range(BATCHES_PER_QUARTER):
            receivers = self.publish(self.subscribers if batch > 0 else [])
            assert receivers == 3 * BATCH, f"{BATCH} messages had {receivers} receivers"
        for subscriber in self.subscribers:
            subscriber.await_messages(self.sent)

    def run(self):
        survivors = self.subscribers[:VICTIM]
        self.publish_to_all()
        before_fault = self.sent
        with Load([lambda: self.publish(survivors) >= 2 * BATCH]) as load:
            load.advance(BATCHES_PER_QUARTER)
            self.nodes.end(VICTIM, signal.SIGKILL)
            load.advance(BATCHES_PER_QUARTER)
        self.nodes.start(VICTIM)
        after_fault = self.sent
        self.publish_to_all()
        for subscriber in survivors:
            assert subscriber.runs == [[0, self.sent]], subscriber.runs
        first, *later = self.subscribers[VICTIM].runs
        assert first[1] >= before_fault and later == [[after_fault, self.sent]], [first, *later]
        print(f"# {self.sent} messages; the subscriber of the killed node missed {after_fault - first[1]}")


def run_trial(client):
    with cluster.running(3, ["--threads", "2"]) as nodes, contextlib.closing(Trial(nodes, client)) as trial:
        trial.run()


def main():
    report = tap.Report()
    for client in sys.argv[1:] or CLIENTS:
        report.check(f"{client} gets each message once and in order, and reconnects", run_trial, client)
    report.finish()


if __name__ == "__main__":
    main()
