#!/usr/bin/env python3
"""Writes the replies of a real redis-server into transcripts (see transcript.h).

    tests/commands/record_transcripts.py [transcripts/strings.txt ...]

Starts redis-server for itself on a socket in a temporary directory, empties it before each file, runs the file's
commands and writes every reply below its command, in place of the one that stood there. New commands are written into a
transcript as "> ..." lines alone and recorded once; from then on the tests need no Redis. In lookups.txt it is the numbers
before the commands that are written, and in key_events/ the events after them.

Set REDIS72_SERVER to the path of Redis 7.2. A file whose name starts with "redis70_", "redis8_" or "valkey_" needs
REDIS70_SERVER, REDIS8_SERVER or VALKEY_SERVER instead.
"""

import os
import pathlib
import re
import shlex
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../compat/frame"))
import resp  # noqa: E402
from redis_server import RedisServer  # noqa: E402

ESCAPES = {"n": b"\n", "r": b"\r", "t": b"\t", "b": b"\b", "a": b"\a"}
MARKS = {kind: mark.decode() for mark, kind in resp.LINES.items() if kind != "null"}


def split_arguments(line):
    """Arguments of a line in the quoting of redis-cli, as bytes."""
    args, i = [], 0
    while i < len(line):
        if line[i] == " ":
            i += 1
            continue
        arg, quote = b"", line[i] if line[i] in "\"'" else None
        i += 1 if quote else 0
        while i < len(line) and (line[i] != quote if quote else line[i] != " "):
            if quote == '"' and line[i] == "\\" and line[i + 1] == "x":
                arg += bytes([int(line[i + 2 : i + 4], 16)])
                i += 4
            elif quote == '"' and line[i] == "\\":
                arg += ESCAPES.get(line[i + 1], line[i + 1].encode())
                i += 2
            else:
                arg += line[i].encode()
                i += 1
        i += 1
        args.append(arg)
    return args


def quoted(data):
    text = ""
    for byte in data:
        char = chr(byte)
        if char in '"\\':
            text += "\\" + char
        else:
            text += char if 0x20 <= byte < 0x7F else "\\x%02x" % byte
    return '"' + text + '"'


def notation(reply):
    """Returns the reply as a transcript shows it."""
    if reply.kind in MARKS:
        return MARKS[reply.kind] + reply.text.decode("latin-1")
    if "null" in reply.kind:
        return "(nil array)" if reply.kind == "RESP2 null array" else "(nil)"
    if reply.kind in resp.STRINGS.values():
        return quoted(reply.text)
    body = " ".join(map(notation, reply.elements))
    return "{" + body + "}" if reply.kind == "map" else "[" + body + "]"


class Redis(resp.Connection):
    def run(self, args):
        return notation(self.call(*args))


def record(redis, path):
    redis.run([b"SELECT", b"0"])
    redis.run([b"HELLO", b"2"])
    redis.run([b"FLUSHALL"])
    written = []
    for line in path.read_text().splitlines():
        if line.startswith("> "):
            written += [line, redis.run(split_arguments(line[2:]))]
        elif line.startswith("! advance "):
            written.append(line)
            time.sleep(int(line.split()[2]) / 1000)
        elif line.startswith("! resp "):
            written.append(line)
            redis.run([b"HELLO", line.split()[2].encode()])
        elif line == "" or line.startswith("# "):
            written.append(line)
    path.write_text("\n".join(written) + "\n")
    print(shlex.quote(str(path)))


def keyspace_counts(redis):
    info = redis.run([b"INFO", b"stats"])
    return [int(re.search(name + r":(\d+)", info)[1]) for name in ("keyspace_hits", "keyspace_misses")]


def record_lookups(redis, path):
    setup, written = [], []
    for line in path.read_text().splitlines():
        if line.startswith("! "):
            setup.append(split_arguments(line[2:]))
        elif " > " in line and not line.startswith("#"):
            command = line.split(" > ", 1)[1]
            for args in [[b"FLUSHALL"]] + setup:
                redis.run(args)
            before = keyspace_counts(redis)
            redis.run(split_arguments(command))
            after = keyspace_counts(redis)
            line = "%d %d > %s" % (after[0] - before[0], after[1] - before[1], command)
        written.append(line)
    path.write_text("\n".join(written) + "\n")
    print(shlex.quote(str(path)))


def key_events_of(redis, commands, classes):
    """Runs the commands on an empty server. Returns the events of each, as "event:key" or "event:key@db"."""
    redis.run([b"FLUSHALL"])
    redis.run([b"CONFIG", b"SET", b"notify-keyspace-events", b"E" + classes.encode()])
    listener = Redis(redis.address)
    listener.run([b"PSUBSCRIBE", b"*"])
    events = []
    for command in commands:
        redis.run(split_arguments(command))
        redis.run([b"PUBLISH", b"end", b""])
        events.append([])
        while found := re.search(r'@(\d+)__:(.*)" "(.*)"', notation(listener.read())):
            events[-1].append(f"{found[2]}:{found[3]}@{found[1]}".removesuffix("@0"))
    return events


def record_key_events(redis, path):
    lines = path.read_text().splitlines()
    commands = {i: line.split(" =>")[0] for i, line in enumerate(lines) if line and not line.startswith("#")}
    letters = "g$lshzxtmn"
    by_class = {letter: key_events_of(redis, commands.values(), letter) for letter in letters}
    for n, (i, events) in enumerate(zip(commands, key_events_of(redis, commands.values(), letters))):
        words = [f"{letter}:{event}" for event in events for letter in letters if event in by_class[letter][n]]
        lines[i] = " ".join([commands[i], "=>"] + words)
    path.write_text("\n".join(lines) + "\n")
    print(shlex.quote(str(path)))


def record_with_own_server(file):
    kind = file.name.split("_")[0]
    program = os.environ[(kind.upper() if kind in ("redis70", "redis8", "valkey") else "REDIS72") + "_SERVER"]
    recorders = {"transcripts": record, "key_events": record_key_events}
    with RedisServer(program=program, port=0) as server:
        recorders.get(file.resolve().parent.name, record_lookups)(Redis(server.address), file)


def main():
    here = pathlib.Path(__file__).parent
    for file in sys.argv[1:] or sorted([*here.glob("*/*.txt"), *here.glob("*lookups.txt")]):
        record_with_own_server(pathlib.Path(file))


if __name__ == "__main__":
    main()
