"""Clients that notice any command that was refused, lost, doubled or run out of order."""
import collections
import itertools
import random
import time

import resp

MOVE = "return {redis.call('INCR', KEYS[1]), redis.call('INCR', KEYS[2])}"
UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"


class Client:
    """Uses any node, like a client behind a load balancer. A node that stops promises that it has not run what it has
    not answered. So this client sends those commands again, to another node."""

    def __init__(self, ports, waits):
        self.ports, self.waits = ports, waits
        self.connection = None

    def close(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def pipeline(self, groups, is_timed=True):
        """Sends all groups of commands at once. Returns the last reply of each."""
        if random.random() < 0.02:
            self.close()
        began, replies = time.monotonic(), []
        while len(replies) < len(groups):
            try:
                self._exchange(groups[len(replies):], replies)
            except ConnectionError:
                self.close()
        if is_timed:
            self.waits.append(time.monotonic() - began)
        return replies

    def _exchange(self, groups, replies):
        self.connection = self.connection or resp.Connection(random.choice(self.ports))
        self.connection.socket.sendall(b"".join(resp.encode(*map(str, line)) for group in groups for line in group))
        for group in groups:
            values = [self.connection.read().value() for _ in group]
            assert not any(isinstance(value, resp.ReplyError) for value in values), (group, values)
            replies.append(values[-1])

    def run(self, *commands, is_timed=True):
        return self.pipeline([[command] for command in commands], is_timed)


def expect_each_once(numbers, what):
    missing = set(range(1, len(numbers) + 1)) - set(numbers)
    assert not missing, f"{what}: of {len(numbers)} numbers, these were skipped: {sorted(missing)[:10]}"


class Counters:
    """Two clients share the counters. One of them is a field of a large hash."""

    def __init__(self):
        self.seen = collections.defaultdict(list)
        self.steps = [self.count, self.count]

    def count(self, client):
        commands = [("INCR", f"counter:{random.randrange(30)}") for _ in range(15)]
        commands.append(("HINCRBY", "large:hash", "counter", 1))
        latest = {}
        for command, reply in zip(commands, client.run(*commands)):
            assert latest.get(command[1], 0) < int(reply), f"{command} has overtaken an earlier one"
            latest[command[1]] = int(reply)
            self.seen[command[1]].append(int(reply))

    def check(self, client):
        for key, numbers in self.seen.items():
            expect_each_once(numbers, key)
            read = ("HGET", key, "counter") if key == "large:hash" else ("GET", key)
            assert client.run(read) == [str(len(numbers))], key


class Locks:
    """Two clients read and write a number under a lock."""

    def __init__(self):
        self.written = []
        self.steps = [self.try_lock, self.try_lock]

    def try_lock(self, client):
        token = random.getrandbits(64)
        if client.run(("SET", "lock", token, "NX", "PX", 600000)) == ["OK"]:
            [number] = client.run(("GET", "guarded"))  # in one pipeline, a command for another slot might run first
            self.written.append(int(number or 0) + 1)
            client.run(("SET", "guarded", self.written[-1]))
            assert client.run(("EVAL", UNLOCK, 1, "lock", token)) == ["1"], "the lock was lost"

    def check(self, _):
        expect_each_once(self.written, "under the lock")


class Queue:
    """A producer, and a consumer that blocks. Every job arrives once, and in order."""

    def __init__(self):
        self.produced = self.consumed = 0
        self.steps = [self.produce, self.consume]

    def produce(self, client):
        if self.produced < self.consumed + 100:
            client.run(*(self.add(self.produced + offset) for offset in range(1, 5)))
            self.produced += 4

    def consume(self, client):
        for job in self.take(client):
            self.consumed += 1
            assert job == str(self.consumed), f"job {job} came in place of {self.consumed}"

    def add(self, job):
        return "LPUSH", "jobs", job

    def take(self, client):
        replies = client.run(*[("BRPOP", "jobs", 0.05)] * 5, is_timed=False)
        return [reply[1] for reply in replies if reply]

    def check(self, client):
        for _ in range(self.produced - self.consumed + 1):
            self.consume(client)
        assert self.consumed == self.produced


class Stream(Queue):
    def add(self, job):
        return "XADD", "events", "*", "job", job

    def take(self, client):
        read = ("XREADGROUP", "GROUP", "workers", "one", "BLOCK", 50, "STREAMS", "events", ">")
        [reply] = client.run(read, is_timed=False)
        entries = reply[0][1] if reply else []
        if entries:
            assert client.run(("XACK", "events", "workers", *(entry[0] for entry in entries))) == [str(len(entries))]
        return [fields[1] for _, fields in entries]


class Pairs:
    """Scripts and transactions raise two counters in different slots together."""

    def __init__(self):
        self.seen = collections.defaultdict(list)
        self.steps = [self.by_script, self.by_transaction]

    def raise_pairs(self, client, group_of):
        pairs = [random.randrange(6) for _ in range(3)]
        replies = client.pipeline([group_of(f"left:{pair}", f"right:{pair}") for pair in pairs])
        for pair, (left, right) in zip(pairs, replies):
            assert left == right, f"pair {pair} was torn: {left} and {right}"
            self.seen[pair].append(int(left))

    def by_script(self, client):
        self.raise_pairs(client, lambda *keys: [("EVAL", MOVE, 2, *keys)])

    def by_transaction(self, client):
        self.raise_pairs(client, lambda *keys: [("MULTI",), *(("INCR", key) for key in keys), ("EXEC",)])

    def check(self, client):
        for pair, numbers in self.seen.items():
            expect_each_once(numbers, f"pair {pair}")
            assert client.run(("MGET", f"left:{pair}", f"right:{pair}")) == [[str(len(numbers))] * 2]


def prepare(client, large_elements):
    client.run(("XGROUP", "CREATE", "events", "workers", "$", "MKSTREAM"),
               ("SETRANGE", "large:string", 100 * large_elements, "x"))
    for first in range(0, large_elements, 1000):
        pairs = list(itertools.chain.from_iterable((number, number) for number in range(first, first + 1000)))
        client.run(("HSET", "large:hash", *pairs), ("ZADD", "large:zset", *pairs))
    return [Counters(), Locks(), Queue(), Stream(), Pairs()]
