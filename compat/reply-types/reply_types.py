#!/usr/bin/python3
"""Compares the RESP3 types of replies, including all their elements, with those of redis-server.

There is one test for each command and subcommand in the table of a node (the first in COMPAT_PORTS). It fails if
cases.py has no calls for the command. Values are not compared; compat/differential does that.
"""
import os
import re
import shlex
import sys

import cases

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../frame"))
import redis_server  # noqa: E402
import resp  # noqa: E402


def run(server, line):
    return server.call(*(word.encode("latin-1") for word in shlex.split(line)))


def describe(reply):
    return reply.kind + (f" {reply.text.decode(errors='replace')[:60]!r}" if reply.kind == "error" else "")


def differences(their, our, place=""):
    """Returns the differences as a list of (place, text)."""
    if their.kind != our.kind:
        return [(place, f"redis: {describe(their)}, orrery: {describe(our)}")]
    if their.kind in ("map", "attribute"):
        return map_differences(their.pairs(), our.pairs(), place)
    if their.kind == "array" and len(their.elements) == len(our.elements):
        found = [differences(t, o, f"{place}[{i}]") for i, (t, o) in enumerate(zip(their.elements, our.elements))]
        return [difference for some in found for difference in some]
    return any_order_differences(their.elements, our.elements, place)


def map_differences(their_pairs, our_pairs, place):
    if all(key.kind == "integer" for key, _ in their_pairs + our_pairs):  # a histogram of sizes
        return any_order_differences([value for _, value in their_pairs], [value for _, value in our_pairs], place)
    theirs = {(key.kind, key.text): value for key, value in their_pairs}
    found = []
    for key, value in our_pairs:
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
    with resp.Connection(address) as server:
        for setup in ["FLUSHALL", *cases.KEYS, "HELLO 3"]:
            run(server, setup)
        *before, last = line.split(" ; ")
        for other in before:
            run(server, other)
        return run(server, last)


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
        return [f"{line}: redis-server answers {describe(their)}"]
    return [f"{call}{place}: {text}" for place, text in differences(their, our) if reason_for(call, place) is None]


def names_of(server):
    """Returns the names of all commands. Containers are replaced by their subcommands."""
    names = {element.text.decode() for element in run(server, "COMMAND LIST").elements}
    return sorted(names - {name.split("|")[0] for name in names if "|" in name and name.split("|")[0] != "command"})


def compare(plain, clustered, ours):
    with resp.Connection(ours) as server:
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


def main():
    settings = ["--enable-debug-command", "yes"]
    with redis_server.RedisServer(*settings, port=0) as plain, \
            redis_server.RedisServer(*settings, "--cluster-enabled", "yes") as clustered:
        redis_server.form_cluster([clustered])
        redis_server.await_cluster([clustered])
        return compare(plain.address, clustered.address, int(os.environ["COMPAT_PORTS"].split()[0]))


if __name__ == "__main__":
    sys.exit(main())
