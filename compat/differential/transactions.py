"""Generates random transactions and scripts from the commands of generator.py."""
import collections
import hashlib
import re

from generator import Generator

# The servers may answer these differently, and the test cannot align them in the middle of a transaction.
UNPREDICTABLE = {"SPOP", "SRANDMEMBER", "HRANDFIELD", "ZRANDMEMBER", "RANDOMKEY", "SCAN", "HSCAN", "SSCAN", "ZSCAN",
                 "X-CROSS"}
BURST_RATE = 0.03
KEY = re.compile(r"(\{t\})?([shlSzgpxX]\d|lex)")
# ARGV holds "call" or "pcall", and then each command as its length and its words.
SCRIPT = """
local run, replies, at = redis[ARGV[1]], {}, 2
while at <= #ARGV do
  local length = tonumber(ARGV[at])
  replies[#replies + 1] = run(unpack(ARGV, at + 1, at + length))
  at = at + length + 1
end
return replies
"""
LIBRARY = f"#!lua name=differential\nredis.register_function('run', function(KEYS, ARGV) {SCRIPT} end)"
SETUP = [["SCRIPT", "LOAD", SCRIPT], ["FUNCTION", "LOAD", "REPLACE", LIBRARY]]

# A client watches `keys`. Another one runs `interference`. Then the first one runs `commands`.
Watched = collections.namedtuple("Watched", "keys interference commands")


class Compound(list):
    """EXEC or a script: a command whose reply lists the replies of the commands in `body`."""

    def __init__(self, words, body):
        super().__init__(words)
        self.body = body


def keys_of(commands):
    return sorted({word for command in commands for word in command[1:] if KEY.fullmatch(word)})


class TransactionGenerator(Generator):
    refused_in_scripts = set()  # by redis-server only

    def transaction(self):
        """Returns the commands that send one transaction or script."""
        self.choose_keys()
        before, body = self.trimming_body() if self.chance(BURST_RATE) else ([], self.body())
        return before + (self.multi(body) if self.chance(0.5) else [self.script(body)])

    def watched(self):
        self.choose_keys()
        interference = self.predictable()
        keys = keys_of([interference]) if self.chance(0.7) else []
        unwatch = [["UNWATCH"]] if self.chance(0.1) else []
        return Watched([*keys, self.key(self.one("shlSz"))], interference, unwatch + self.multi(self.body()))

    def choose_keys(self):
        """Chooses one slot or several, and so few keys that commands read each other's changes."""
        self.tags = self.one([["{t}"], [""], ["", "{t}"]])
        self.last_key = self.one([0, 1, 1, 4])

    def predictable(self, groups=None):
        while True:
            command = self.next(groups)
            if command[0] not in UNPREDICTABLE:
                return command

    def body(self):
        length = self.number(50, 150) if self.chance(0.2) else self.number(0, 8)
        # One wrong argument count aborts a MULTI, so most long ones would never run.
        self.spoil_rate = 0.05 / max(length, 1)
        focus = self.one([self.strings, self.hashes, self.lists, self.sets, self.zsets, self.streams])
        groups = [focus, focus, self.keys, self.bulk] if self.chance(0.5) else None
        commands = [self.predictable(groups) for _ in range(length)]
        if self.chance(0.1):
            commands.insert(self.number(0, length), self.one([["PING"], ["FLUSHDB"], ["NOSUCH"]]))
        if self.chance(0.1):
            commands.insert(self.number(0, length), ["SELECT", "1"])
            commands.append(["SELECT", "0"])
        return commands

    def trimming_body(self):
        """Returns the commands to run first, and a body that trims a long stream. The trimmed entries may have been added
        before the body, in it, or both."""
        self.spoil_rate = 0
        filling, trimming = self.streams.burst()
        split = self.one([0, len(filling), self.number(0, len(filling))])
        return filling[:split], filling[split:] + trimming

    def bulk(self):
        """Changes that are large enough to split and merge the nodes of an index."""
        many = lambda: [f"m{self.number(0, 999)}" for _ in range(self.number(50, 300))]
        return [
            (1, lambda: [self.one(["LPUSH", "RPUSH"]), self.key("l"), *many()]),
            (1, lambda: ["ZADD", self.key("z"), *[x for member in many() for x in (self.number(-9, 9), member)]]),
            (1, lambda: ["ZREMRANGEBYRANK", self.key("z"), self.number(0, 50), self.number(-50, -1)]),
            (1, lambda: ["RENAME", self.key(self.one("shlSz")), self.key(self.one("shlSz"))]),
        ]

    def multi(self, body):
        if self.chance(0.15):
            body.insert(self.number(0, len(body)), self.script(self.body()))
        return [["MULTI"], *body, ["DISCARD"] if self.chance(0.03) else Compound(["EXEC"], body)]

    def script(self, body):
        body = [command for command in body if command[0] not in self.refused_in_scripts]
        keys = keys_of(body)
        declared = self.one([keys, keys, keys[:1], []])
        call = self.one([["EVAL", SCRIPT], ["EVALSHA", hashlib.sha1(SCRIPT.encode()).hexdigest()], ["FCALL", "run"]])
        if self.chance(0.05):
            call[0] += "_RO"
        words = [word for command in body for word in (str(len(command)), *command)]
        return Compound([*call, str(len(declared)), *declared, "call" if self.chance(0.2) else "pcall", *words], body)
