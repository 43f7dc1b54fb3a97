#!/usr/bin/python3
"""Compares the RESP3 types of replies, including all their elements, with those of redis-server.

There is one test for each command and subcommand in the table of a node (the first in COMPAT_PORTS). It fails if
cases.py has no calls for the command. Values are not compared; compat/differential does that.
"""
import os
import re
import shlex
import socket
import subprocess
import sys
import tempfile
import time

import cases

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../frame"))
import cluster  # noqa: E402

KINDS = {b"+": "simple string", b"-": "error", b":": "integer", b"$": "bulk string", b"_": "null", b",": "double", b"#": "boolean",
         b"(": "big number", b"=": "verbatim string", b"*": "array", b"~": "set", b"%": "map", b">": "push", b"|": "attribute"}
SCALARS = {b"+", b"-", b":", b",", b"#", b"(", b"_"}


class Reply:
    """The type of a reply, and its text or elements. The elements of a map are pairs."""

    def __init__(self, kind, text=b"", elements=()):
        self.kind, self.text, self.elements = kind, text, elements

    def __str__(self):
        return self.kind + (f" {self.text.decode(errors='replace')[:60]!r}" if self.kind == "error" else "")


class Server:
    def __init__(self, address):
        self.socket = socket.socket(socket.AF_UNIX if isinstance(address, str) else socket.AF_INET)
        self.socket.settimeout(60)
        self.socket.connect(address)
        self.stream = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stream.close()
        self.socket.close()

    def run(self, line):
        words = [word.encode("latin-1") for word in shlex.split(line)]
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words))
        return self.read()

    def read(self):
        line = self.stream.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the connection was closed")
        first, rest = line[:1], line[1:-2]
        kind = KINDS[first]
        if first in SCALARS:
            return Reply(kind, rest)
        size = int(rest)
        if size < 0:
            return Reply(f"RESP2 null {kind}")
        if first in (b"$", b"="):
            return Reply(kind, self.stream.read(size + 2)[:-2])
        if first in (b"%", b"|"):
            pairs = [(self.read(), self.read()) for _ in range(size)]
            # An attribute precedes the reply that it belongs to.
            return Reply(kind, elements=pairs) if first == b"%" else Reply(kind, elements=pairs + [(Reply("reply"), self.read())])
        return Reply(kind, elements=[self.read() for _ in range(size)])


def differences(their, our, place=""):
    """Returns the differences as a list of (place, text)."""
    if their.kind != our.kind:
        return [(place, f"redis: {their}, orrery: {our}")]
    if their.kind in ("map", "attribute"):
        return map_differences(their, our, place)
    if their.kind == "array" and len(their.elements) == len(our.elements):
        found = [differences(t, o, f"{place}[{i}]") for i, (t, o) in enumerate(zip(their.elements, our.elements))]
        return [difference for some in found for difference in some]
    return any_order_differences(their.elements, our.elements, place)


def map_differences(their, our, place):
    if all(key.kind == "integer" for key, _ in their.elements + our.elements):  # a histogram of sizes
        return any_order_differences([value for _, value in their.elements], [value for _, value in our.elements], place)
    theirs = {(key.kind, key.text): value for key, value in their.elements}
    found = []
    for key, value in our.elements:
        name = key.text.decode(errors="replace")
        other = theirs.pop((key.kind, key.text), None)
        found += [(f"{place}.{name}", "only in orrery")] if other is None else differences(other, value, f"{place}.{name}")
    return found + [(f"{place}.{text.decode(errors='replace')}", "only in redis") for _, text in theirs]


def any_order_differences(theirs, ours, place):
    """Each of our elements must match one of theirs, in any order."""
    found = []
    if theirs:
        for our in ours:
            candidates = [differences(their, our, f"{place}[]") for their in theirs]
            found += min(candidates, key=len)
    return list(dict.fromkeys(found))


def last_reply(address, line):
    with Server(address) as server:
        for setup in ["FLUSHALL", *cases.KEYS, "HELLO 3"]:
            server.run(setup)
        *before, last = line.split(" ; ")
        for other in before:
            server.run(other)
        return server.run(last)


def reason_for(line, place):
    """Returns the reason for a known difference, or None."""
    for call, where, reason in cases.DIFFERENT:
        if re.fullmatch(call, line) and re.fullmatch(where, place):
            return reason
    return None


def check(line, theirs, ours):
    """Returns the unexpected differences as lines of text."""
    fails = line.startswith("! ")
    call = line.removeprefix("! ")
    their, our = last_reply(theirs, call), last_reply(ours, call)
    if (their.kind == "error") != fails:
        return [f"{line}: redis-server answers {their}"]
    return [f"{call}{place}: {text}" for place, text in differences(their, our) if reason_for(call, place) is None]


def names_of(server):
    """Returns the names of all commands. Containers are replaced by their subcommands."""
    names = {element.text.decode() for element in server.run("COMMAND LIST").elements}
    return sorted(names - {name.split("|")[0] for name in names if "|" in name and name.split("|")[0] != "command"})


def compare(plain, clustered, ours):
    with Server(ours) as server:
        names = names_of(server)
    failed = number = 0
    for name in names:
        number += 1
        if name in cases.OURS or name.split("|")[0] in cases.OURS_BELOW:
            print(f"ok {number} - {name} # SKIP redis-server does not have it")
            continue
        lines = cases.CALLS.get(name) or cases.CLUSTER.get(name) or []
        wrong = [] if lines else [f"{name} has no calls in compat/reply-types/cases.py"]
        for line in lines:
            wrong += check(line, clustered if name in cases.CLUSTER else plain, ours)
        for text in wrong:
            print(f"# {text}")
        failed += bool(wrong)
        print(f"{'not ' if wrong else ''}ok {number} - {name}", flush=True)
    stale = sorted((set(cases.CALLS) | set(cases.CLUSTER) | cases.OURS) - set(names))
    number += 1
    print(f"{'not ' if stale else ''}ok {number} - every command with calls exists{': missing: ' + ', '.join(stale) if stale else ''}")
    print(f"1..{number}")
    return 1 if failed or stale else 0


def start_redis(directory, name, port, *settings):
    path = os.path.join(directory, name)
    child = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--unixsocket", path, "--save", "",
                              "--dir", directory, "--enable-debug-command", "yes", *settings], stdout=subprocess.DEVNULL)
    while not os.path.exists(path):
        time.sleep(0.01)
    return child, path


def main():
    children = []
    with tempfile.TemporaryDirectory() as directory:
        try:
            plain, plain_path = start_redis(directory, "plain", 0)
            children.append(plain)
            clustered, clustered_path = start_redis(directory, "clustered", cluster.free_ports(1)[0], "--cluster-enabled", "yes")
            children.append(clustered)
            with Server(clustered_path) as server:
                server.run("CLUSTER ADDSLOTSRANGE 0 16383")
                while b"cluster_state:ok" not in server.run("CLUSTER INFO").text:
                    time.sleep(0.05)
            return compare(plain_path, clustered_path, ("127.0.0.1", int(os.environ["COMPAT_PORTS"].split()[0])))
        finally:
            for child in children:
                child.terminate()
                child.wait()


if __name__ == "__main__":
    sys.exit(main())
