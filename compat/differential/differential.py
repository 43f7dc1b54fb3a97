#!/usr/bin/python3
"""Runs the same random commands, transactions, scripts and users on redis-server and on an Orrery cluster, and compares
the replies and the data.

    compat/differential/run [--commands N] [--transactions N] [--users N] [--seed S] [--verbose]

The redis-server in PATH may be 7.0 or 7.2 (versions.py).

The cluster's ports are in COMPAT_PORTS (compat/frame/cluster.py). Each batch of commands goes to a random node. Known
differences (docs/use/differences.md) are normalized before the comparison: the order of sets with strings, random
choices, cursors of large collections, and the milliseconds of expiry times. Prints its seed; the same seed gives the same
commands.
"""
import argparse
import os
import random
import re
import shlex
import sys
import time

import redis

import versions
from generator import Generator
from stream_commands import StreamCommands, normalized, without_times
from transactions import SETUP, Compound, TransactionGenerator
from users import user_rules

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../frame"))
from redis_server import RedisServer  # noqa: E402

COMMANDS_QUICK, COMMANDS_LONG = 6_000, 60_000
TRANSACTIONS_QUICK, TRANSACTIONS_LONG = 200, 3_000
USERS_QUICK, USERS_LONG = 60, 1_000
CONTENTS_EVERY = 500
BURST_RATE = 0.02  # of the batches
REPORTED_MAX = 15
END_SLACK_MS = 30_000
SET_REPLIES = {"SMEMBERS", "SUNION", "SINTER", "SDIFF", "SRANDMEMBER"}
INTEGER = re.compile(rb"0|-?[1-9][0-9]{0,17}")
# Scans return a collection in one page up to these sizes.
COMPACT_BYTES, COMPACT_ELEMENTS = 64, 128
# If one of these leaves a value as it was, the servers may disagree on whether WATCH notices it (docs/use/differences.md).
IDLE_WRITES = {"APPEND", "BITFIELD", "GEOADD", "LTRIM", "PFCOUNT", "SADD", "SET", "SETBIT", "SMOVE", "ZADD", "ZINCRBY"}
# Here WATCH notices changes of consumer groups and of the last ID. In Redis it does not.
UNWATCHED_WRITES = {"XACK", "XAUTOCLAIM", "XCLAIM", "XGROUP", "XREADGROUP", "XSETID"}
ENDS = {"TTL": 1000, "EXPIRETIME": 1000, "PTTL": 1, "PEXPIRETIME": 1}


class Server:
    """A connection that uses RESP2 and returns replies undecoded: bytes, int, list, None, or an error."""

    version = versions.Redis72  # of redis-server

    def __init__(self, **where):
        kind = redis.connection.UnixDomainSocketConnection if "path" in where else redis.connection.Connection
        self.connection = kind(socket_timeout=60, **where)
        self.connection.connect()

    def run(self, *args):
        return self.run_all([args])[0]

    def run_all(self, commands):
        self.connection.send_packed_command(
            self.connection.pack_commands([[a.encode("latin-1") if isinstance(a, str) else a for a in c] for c in commands]))
        return [self.read() for _ in commands]

    def read(self):
        try:
            return self.version.reply(self.connection.read_response(disable_decoding=True))
        except redis.exceptions.ResponseError as error:
            return self.version.reply(error)


def is_geo_without_order(command):
    """Radius searches return places in any order unless the command asks for one (docs/use/differences.md)."""
    words = {str(word).upper() for word in command}
    return command[0] in ("GEORADIUS", "GEOSEARCH") and not words & {"ASC", "DESC", "COUNT"}


def pairs(flat):
    return sorted(zip(flat[0::2], flat[1::2]))


def same_members(their, our):
    """Integers must ascend, even if redis-server keeps them in a hash table because the set once had a string."""
    if all(INTEGER.fullmatch(member) for member in their):
        return sorted(their, key=int) == our
    return sorted(their) == sorted(our)


def same(left, right):
    if isinstance(left, Exception) or isinstance(right, Exception):
        return type(left) is type(right) and str(left) == str(right)
    return without_minus_zero(left) == without_minus_zero(right)


def without_minus_zero(reply):
    """Replaces -0 with 0, because Orrery returns a score of -0 as 0 (docs/use/differences.md)."""
    if isinstance(reply, (list, tuple)):
        return [without_minus_zero(element) for element in reply]
    return b"0" if reply == b"-0" else reply


class Comparison:
    def __init__(self, theirs, ours, seed, verbose):
        self.theirs, self.ours = theirs, ours
        self.random = random.Random(seed)
        self.generator = Generator(self.random, int(time.time()))
        self.verbose = verbose
        self.done = 0
        self.differences = []
        self.special = {
            "SPOP": self.pop_by_chance, "SRANDMEMBER": self.chosen, "HRANDFIELD": self.chosen, "ZRANDMEMBER": self.chosen,
            "RANDOMKEY": self.random_key, "SCAN": self.scan, "HSCAN": self.scan, "SSCAN": self.scan, "ZSCAN": self.scan,
            "X-CROSS": self.cross,
        }

    def run(self, commands):
        while self.done < commands and len(self.differences) < REPORTED_MAX:
            batch, special = [], None
            for _ in range(self.random.randint(1, 40)):
                command = self.generator.next()
                if command[0] in self.special:
                    special = command
                    break
                batch.append(command)
            node = self.random.choice(self.ours)
            if batch:
                self.run_on_both(node, batch)
            if special is not None:
                self.special[special[0]](node, special)
                self.done += 1
            if self.done // CONTENTS_EVERY != (self.done - len(batch) - (special is not None)) // CONTENTS_EVERY:
                self.compare_contents(node)
            if self.random.random() < BURST_RATE:
                commands += self.run_burst()  # in addition to the others

    def run_burst(self):
        """Returns the number of commands."""
        parts = self.generator.streams.burst()
        for part in parts:
            self.run_on_both(self.random.choice(self.ours), part)
        return sum(map(len, parts))

    def run_on_both(self, node, commands):
        self.compare_all(commands, self.theirs.run_all(commands), node.run_all(commands))

    def compare_all(self, batch, theirs, ours):
        for command, their, our in zip(batch, theirs, ours):
            self.done += 1
            if self.verbose:
                print("#", shlex.join(command), their, our)
            if not self.agree(command, their, our):
                self.note(command, their, our)

    def agree(self, command, their, our):
        name = command[0]
        their, our = (Server.version.consumers(command, reply) for reply in (their, our))
        if same(normalized(name, their), normalized(name, our)):
            return True
        if isinstance(their, list) and isinstance(our, list):
            if name in SET_REPLIES:
                return same_members(their, our)
            return (name == "KEYS" or is_geo_without_order(command)) and sorted(their) == sorted(our)
        if name in ENDS and isinstance(their, int) and isinstance(our, int):
            return min(their, our) > 0 and abs(their - our) * ENDS[name] <= END_SLACK_MS
        return False

    def note(self, command, their, our):
        self.differences.append((self.done, command, their, our))
        print(f"# command {self.done}: {shlex.join(repr(a)[1:-1] for a in command)}\n#   redis: {their!r}\n#   orrery: {our!r}")
        for key in {a for a in command[1:] if self.theirs.run("EXISTS", a) != self.ours[0].run("EXISTS", a)}:
            self.theirs.run("DEL", key)
            self.ours[0].run("DEL", key)

    # ---- random choices ----

    def pop_by_chance(self, node, command):
        """Pops from the node and removes the same members from redis-server by name, which must have them."""
        present = self.theirs.run("SMEMBERS", command[1])
        our = node.run(*command)
        if isinstance(our, Exception) or isinstance(present, Exception) or not present or our is None or our == []:
            their = self.theirs.run(*command)
            if not same(their, our):
                self.note(command, their, our)
            return
        popped = our if isinstance(our, list) else [our]
        count = min(int(command[2]), len(present)) if len(command) > 2 else 1
        if len(popped) != count or self.theirs.run("SREM", command[1], *popped) != count:
            self.note(command, present, our)
        elif count == len(present) and not same_members(present, popped):
            self.note(command, present, our)

    def chosen(self, node, command):
        """Expects as many elements as redis-server returns, all of them members, and distinct unless the count is
        negative. All elements of a collection must come in redis-server's order."""
        their, our = self.theirs.run(*command), node.run(*command)
        if not isinstance(their, (list, bytes)) or type(their) is not type(our):
            if not same(their, our):
                self.note(command, their, our)
            return
        whole = {"SRANDMEMBER": ["SMEMBERS"], "HRANDFIELD": ["HGETALL"], "ZRANDMEMBER": ["ZRANGE", command[1], "0", "-1", "WITHSCORES"]}
        whole = whole[command[0]]
        flat = self.theirs.run(*(whole if len(whole) > 1 else [whole[0], command[1]]))
        if command[0] == "ZRANDMEMBER":
            flat[1::2] = without_minus_zero(flat[1::2])
        known = set(flat) if command[0] == "SRANDMEMBER" else set(flat[0::2])
        known_pairs = set(pairs(flat)) if command[0] != "SRANDMEMBER" else set()
        given = our if isinstance(our, list) else [our]
        if len(command) > 3:
            right = set(pairs(given)) <= known_pairs
            given = given[0::2]
        else:
            right = set(given) <= known
        distinct = len(command) > 2 and int(command[2]) >= 0
        if not right or (isinstance(their, list) and len(their) != len(our)) or (distinct and len(set(given)) != len(given)):
            self.note(command, their, our)
        elif distinct and len(given) == len(known) and not self.agree(command, their, our):
            self.note(command, their, our)

    def random_key(self, node, command):
        our = node.run(*command)
        if isinstance(our, Exception):
            their = self.theirs.run(*command)
            if not same(their, our):
                self.note(command, their, our)
        elif (our is None) != (self.theirs.run("DBSIZE") == 0) or (our is not None and self.theirs.run("EXISTS", our) != 1):
            self.note(command, self.theirs.run("RANDOMKEY"), our)

    # ---- cursors ----

    def scan(self, node, command):
        # Other cursors belong to the server that returned them, and the results of an invented one are
        # undefined.
        at = 1 if command[0] == "SCAN" else 2
        if len(command) > at and command[at] != "0" and command[at].lstrip("-").isdigit():
            return
        their, our = (self.walk(server, command) for server in (self.theirs, node))
        if not same(their, our):
            self.note(command, their, our)
        elif command[0] != "SCAN" and isinstance(their, list):
            self.scan_in_one_page(node, command)

    def scan_in_one_page(self, node, command):
        """A small collection comes at once, and in order. redis-server does that only until it has been large once."""
        if self.theirs.run("OBJECT", "ENCODING", command[1]) not in (b"listpack", b"intset"):
            return
        whole = self.theirs.run(*command[:3])[1]
        if len(whole) > COMPACT_ELEMENTS or max(map(len, whole)) > COMPACT_BYTES:
            return
        their, our = self.theirs.run(*command), node.run(*command)
        if command[0] == "SSCAN" and self.theirs.run("OBJECT", "ENCODING", command[1]) != b"intset":
            their[1].sort()
            our[1].sort()
        if not same(their, our):
            self.note(command, their, our)

    def walk(self, server, command):
        """Returns everything that a complete iteration shows, sorted, or an error."""
        at = 1 if command[0] == "SCAN" else 2
        if len(command) <= at:
            return server.run(*command)
        shown, cursor = [], command[at]
        for _ in range(10_000):
            reply = server.run(*command[:at], cursor, *command[at + 1:])
            if isinstance(reply, Exception):
                return reply
            cursor = reply[0]
            shown += reply[1] if command[0] in ("SCAN", "SSCAN") else pairs(reply[1])
            if cursor == b"0":
                return sorted(set(shown))
        return "endless iteration"

    # ---- data ----

    def cross(self, node, command):
        """Copies a key with DUMP and RESTORE, in both directions."""
        dumps = [server.run("DUMP", command[1]) for server in (self.theirs, node)]
        if any(not isinstance(dump, bytes) for dump in dumps):
            if dumps[0] is not None or dumps[1] is not None:
                self.note(command, *dumps)
            return
        for server, dump in ((self.theirs, dumps[1]), (node, dumps[0])):
            reply = server.run("RESTORE", command[1], "0", dump, "REPLACE")
            if reply != b"OK":
                self.note(command, "RESTORE", reply)

    def compare_contents(self, node):
        for db in ("1", "0"):
            for server in (self.theirs, node):
                server.run("SELECT", db)
            their_keys, our_keys = (set(server.run("KEYS", "*")) for server in (self.theirs, node))
            if their_keys != our_keys:
                self.note(["KEYS", "*"], sorted(their_keys - our_keys), sorted(our_keys - their_keys))
            for key in sorted(their_keys & our_keys):
                their, our = (without_minus_zero(self.content(server, key)) for server in (self.theirs, node))
                if their != our:
                    self.note(["(content)", key.decode("latin-1"), db], their, our)

    @staticmethod
    def content(server, key):
        kind = server.run("TYPE", key)
        if kind == b"none":
            return None
        ends = server.run("TTL", key) >= 0
        if kind == b"string" and key.removeprefix(b"{t}").startswith(b"p"):
            return kind, ends, server.run("PFCOUNT", key)
        if kind == b"stream":
            info = ["XINFO", "STREAM", key, "FULL", "COUNT", "0"]
            return kind, ends, without_times(Server.version.consumers(info, server.run(*info)))
        read = {b"string": ["GET", key], b"hash": ["HGETALL", key], b"list": ["LRANGE", key, "0", "-1"],
                b"set": ["SMEMBERS", key], b"zset": ["ZRANGE", key, "0", "-1", "WITHSCORES"]}
        value = server.run(*read[kind])
        return kind, ends, sorted(value) if kind == b"set" else value


class TransactionComparison(Comparison):
    def __init__(self, theirs, ours, seed, verbose):
        super().__init__(theirs, ours, seed, verbose)
        self.generator = TransactionGenerator(self.random, int(time.time()))

    def run(self, transactions):
        self.run_on_both(self.ours[0], [["FLUSHALL"], *SETUP])
        for number in range(1, transactions + 1):
            done, known = self.done, len(self.differences)
            node = self.random.choice(self.ours)
            if self.random.random() < 0.25:
                self.run_watched(node, self.generator.watched())
            else:
                self.run_on_both(node, self.generator.transaction())
            if self.done // CONTENTS_EVERY != done // CONTENTS_EVERY or number == transactions:
                self.compare_contents(node)
            if len(self.differences) >= REPORTED_MAX:
                return
            if len(self.differences) > known:  # keeps one difference from causing more
                self.run_on_both(node, [["FLUSHALL"]])

    def run_watched(self, node, watched):
        contents = lambda: [self.content(self.theirs, key.encode()) for key in watched.keys]
        before = contents()
        self.run_on_both(node, [["WATCH", *watched.keys]])
        self.run_on_both(self.random.choice(self.ours), [watched.interference])
        name = watched.interference[0]
        if name in UNWATCHED_WRITES or (name in IDLE_WRITES and contents() == before):
            self.run_on_both(node, [["UNWATCH"]])
        known = len(self.differences)
        self.run_on_both(node, watched.commands)
        if len(self.differences) > known:
            print(f"#   after WATCH {watched.keys} and {watched.interference}")

    def compare_all(self, batch, theirs, ours):
        """Compares the replies of EXEC and of scripts element by element."""
        for command, their, our in zip(batch, theirs, ours):
            if isinstance(command, Compound) and all(
                    isinstance(reply, list) and len(reply) == len(command.body) for reply in (their, our)):
                self.compare_all(command.body, their, our)
            else:
                super().compare_all([command], [their], [our])


class UserComparison(TransactionComparison):
    """Changes a user at one node, and runs commands, transactions and scripts as that user at another."""

    def run(self, users):
        self.run_on_both(self.ours[0], [["FLUSHALL"], *SETUP, ["ACL", "SETUSER", "app", "on", ">secret"]])
        for _ in range(users):
            known = len(self.differences)
            rules = user_rules(self.random)
            self.run_on_both(self.random.choice(self.ours), [["ACL", "SETUSER", "app", *rules]])
            node = self.random.choice(self.ours)
            self.compare_user(node)
            self.generator.choose_keys()
            self.generator.spoil_rate = 0
            commands = [self.generator.predictable() for _ in range(30)]
            self.run_on_both(node, [["ACL", "DRYRUN", "app", *command] for command in commands if not is_sort(command)])
            self.run_on_both(node, [["AUTH", "app", "secret"], *commands, *self.generator.transaction(),
                                    ["AUTH", "default", "any"]])
            if len(self.differences) >= REPORTED_MAX:
                return
            if len(self.differences) > known:
                print(f"#   with the rules {shlex.join(rules)}")
                self.run_on_both(node, [["FLUSHALL"]])
        self.compare_contents(self.ours[0])

    def compare_user(self, node):
        """Redis 7.0 describes the same commands with other rules (docs/use/differences.md)."""
        def without_commands(fields):
            return [[without_commands(one) for one in value] if name == b"selectors" else
                    [flag for flag in value if flag != b"sanitize-payload"] if name == b"flags" else value
                    for name, value in zip(fields[0::2], fields[1::2]) if name != b"commands"]

        their, our = (without_commands(server.run("ACL", "GETUSER", "app")) for server in (self.theirs, node))
        if their != our:
            self.note(["ACL", "GETUSER", "app"], their, our)


def is_sort(command):
    """ACL DRYRUN also tells whether SORT may use BY and GET. In Redis it does not."""
    return command[0] in ("SORT", "SORT_RO")


def compare(theirs, ours, arguments):
    """Prints the results, and returns whether the servers agree."""
    parts = [(Comparison, arguments.commands, "commands"),
             (TransactionComparison, arguments.transactions, "transactions and scripts"),
             (UserComparison, arguments.users, "users")]
    agreed = True
    for number, (kind, count, what) in enumerate(parts, 1):
        comparison = kind(theirs, ours, arguments.seed, arguments.verbose)
        comparison.run(count)
        agreed = agreed and not comparison.differences
        print(f"{'not ' if comparison.differences else ''}ok {number} - redis-server gives the same replies to {count} random {what}")
    print(f"1..{len(parts)}")
    return agreed


def main():
    parser = argparse.ArgumentParser()
    quick = os.environ.get("COMPAT_QUICK") == "1"
    parser.add_argument("--commands", type=int, default=COMMANDS_QUICK if quick else COMMANDS_LONG)
    parser.add_argument("--transactions", type=int, default=TRANSACTIONS_QUICK if quick else TRANSACTIONS_LONG)
    parser.add_argument("--users", type=int, default=USERS_QUICK if quick else USERS_LONG)
    parser.add_argument("--seed", type=int, default=int(os.environ.get("ORRERY_TEST_SEED", 1 if quick else time.time_ns() % 1_000_000)))
    parser.add_argument("--verbose", action="store_true")
    arguments = parser.parse_args()
    print(f"# seed {arguments.seed}", flush=True)
    # Like Orrery, trim streams in steps of 100 entries, whatever their size, and keep the order of a hash's fields,
    # however long its values are.
    with RedisServer("--stream-node-max-bytes", "0", "--hash-max-listpack-value", "1mb", port=0) as theirs:
        Server.version = versions.of_server(theirs.call("INFO", "server").text)
        TransactionGenerator.refused_in_scripts = Server.version.refused_in_scripts
        StreamCommands.may_lower_last_id = Server.version.may_lower_last_id
        ours = [Server(host="127.0.0.1", port=int(port)) for port in os.environ["COMPAT_PORTS"].split()]
        return 0 if compare(Server(path=theirs.address), ours, arguments) else 1


if __name__ == "__main__":
    sys.exit(main())
