"""Trims a long stream with one command while one of three nodes is dead. Each node holds all slots."""
import os
import signal

import redis

import cluster

NODES = range(3)
STREAM = "log"
# Multiples of 100, so that trimming with ~ leaves exactly KEPT entries.
ENTRIES = 30_000 if os.environ.get("COMPAT_QUICK") == "1" else 300_000
KEPT = 1000
BATCH = 1000
PENDING = 10
ADD = "for n = tonumber(ARGV[1]), tonumber(ARGV[2]) do redis.call('XADD', KEYS[1], n .. '-1', 'number', n) end"


def entry(number):
    return f"{number}-1", {"number": str(number)}


def expect(actual, expected, what):
    assert actual == expected, f"{what} is {actual!r:.300}, not {expected!r:.300}"


class Trial:
    """The methods without arguments are steps, and each builds on the one before."""

    def __init__(self, nodes):
        self.nodes = nodes
        self.victim = None
        self.kept = range(ENTRIES - KEPT + 1, ENTRIES + 1)
        # The next delivery of each group. One has stopped in the part that is trimmed, the other in the rest.
        self.next = {"behind": self.kept[0], "ahead": self.kept[KEPT // 2]}
        self.pending = {"behind": PENDING, "ahead": 0}

    def client(self, node):
        return redis.Redis("127.0.0.1", self.nodes.ports[node], decode_responses=True)

    def coordinator(self, node):
        """Returns the stream's coordinator as this node sees it, or None."""
        for line in self.client(node).execute_command("RING", "PREFLIST", STREAM):
            if line.endswith(" coordinator"):
                return self.nodes.ports.index(int(line.split()[1].rsplit(":", 1)[1]))
        return None

    def fill(self):
        client = self.client(0)
        for first in range(1, ENTRIES, BATCH):
            client.eval(ADD, 1, STREAM, first, first + BATCH - 1)
        client.xgroup_create(STREAM, "behind", 0)
        client.xreadgroup("behind", "worker", {STREAM: ">"}, count=PENDING)
        client.xgroup_create(STREAM, "ahead", entry(self.next["ahead"] - 1)[0])
        expect(client.xlen(STREAM), ENTRIES, "XLEN")
        assert self.nodes.agree(), "the replicas differ"

    def trim_without_coordinator(self):
        self.victim = self.coordinator(0)
        self.nodes.end(self.victim, signal.SIGKILL)
        assert self.nodes.wait(), "the other nodes do not serve"
        others = [node for node in NODES if node != self.victim]
        removed = self.client(others[0]).execute_command("XTRIM", STREAM, "MAXLEN", "~", KEPT, "LIMIT", 0)
        expect(removed, ENTRIES - KEPT, "the reply to XTRIM")
        for node in others:
            self.read_through(node)

    def bring_back(self):
        self.nodes.start(self.victim)
        self.read_through_all()

    def kill_all(self):
        for node in NODES:
            self.nodes.end(node, signal.SIGKILL)
        for node in NODES:
            self.nodes.start(node)
        self.read_through_all()

    def read_through_all(self):
        assert self.nodes.wait(), "the cluster does not heal"
        for node in NODES:
            self.read_through(node)
        # From then on, the replies come from the rows of the node that missed the trimming.
        cluster.expect_soon(lambda: all(self.coordinator(node) == self.victim for node in NODES),
                            "the first home coordinates")
        for node in NODES:
            self.read_through(node)
        assert self.nodes.agree(), "the replicas differ"

    def read_through(self, node):
        """Also takes one entry from each group."""
        client, entries = self.client(node), [entry(number) for number in self.kept]
        expect(client.xlen(STREAM), KEPT, f"XLEN through node {node}")
        expect(client.xrange(STREAM, count=2 * KEPT), entries, f"XRANGE through node {node}")
        expect(client.xrevrange(STREAM, count=2 * KEPT), entries[::-1], f"XREVRANGE through node {node}")
        info = client.xinfo_stream(STREAM)
        expect([info["first-entry"], info["entries-added"]], [entries[0], ENTRIES], f"XINFO through node {node}")
        for group in self.next:
            expect(client.xreadgroup(group, "worker", {STREAM: ">"}, count=1), [[STREAM, [entry(self.next[group])]]],
                   f"the delivery of group {group} through node {node}")
            self.next[group] += 1
            self.pending[group] += 1
            # Trimmed entries stay pending.
            expect(client.xpending(STREAM, group)["pending"], self.pending[group],
                   f"XPENDING of {group} through node {node}")
