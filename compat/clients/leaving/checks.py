#!/usr/bin/python3
"""Runs each cluster client against four nodes. The client reads and writes 400 keys in a loop while a node leaves as
described in docs/operate/cluster.md, is stopped, and joins again as a new node. The application must not see any error."""
import json
import os
import subprocess
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../../frame"))
import cluster  # noqa: E402

CLIENTS = {
    "node-redis 4": ["node", "load.js", "redis-4"],
    "node-redis 5": ["node", "load.js", "redis-5"],
    "node-redis 6": ["node", "load.js", "redis"],
    "ioredis 5": ["node", "load.js", "ioredis-5"],
    "ioredis 6": ["node", "load.js", "ioredis"],
    "redis-py": ["/usr/bin/python3", "load.py"],
}
# Errors that the client itself causes with any cluster (docs/use/clients.md).
KNOWN = {"node-redis 4": "Disconnects client"}
LEAVER = 3
COMMANDS = 4000  # between two steps
GIVE_UP_SECONDS = 120


class Load:
    """A program that uses the cluster until its input ends. Each line of its output has the number of successful
    commands and the errors so far."""

    def __init__(self, words, ports):
        self.done, self.errors = 0, {}
        self.child = subprocess.Popen([words[0], os.path.join(HERE, words[1]), *words[2:]], stdin=subprocess.PIPE,
                                      stdout=subprocess.PIPE, text=True,
                                      env=dict(os.environ, COMPAT_PORTS=" ".join(map(str, ports))))
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.child.stdout:
            facts = json.loads(line)
            self.done, self.errors = facts["done"], facts["errors"]

    def go_on(self):
        target = self.done + COMMANDS
        until(lambda: self.done >= target, "the client continues")

    def end(self):
        self.child.stdin.close()
        if self.child.wait(GIVE_UP_SECONDS) != 0:
            self.errors["exit status"] = self.child.returncode
        self.reader.join()


def until(condition, what):
    if not cluster.wait_until(condition, GIVE_UP_SECONDS):
        raise RuntimeError(f"timeout: {what}")


def field(nodes, node, name):
    return nodes.info(node).get(name, "")


def command(nodes, node, *words):
    """Runs a command that must reply OK."""
    done = subprocess.run(["redis-cli", "-p", str(nodes.ports[node]), *words], capture_output=True, text=True, check=True)
    if done.stdout.strip() != "OK":
        raise RuntimeError(f"{' '.join(words)}: {done.stdout}")


def take_out(nodes, load):
    load.go_on()
    command(nodes, LEAVER, "RING", "LEAVE")
    until(lambda: field(nodes, LEAVER, "leaving") == "left", "the node has left")
    load.go_on()
    nodes.end(LEAVER)
    load.go_on()


def bring_back(nodes, load):
    """Starts the machine again with an empty directory."""
    subprocess.run(["rm", "-rf", os.path.join(nodes.dir(LEAVER), "rows")], check=True)
    nodes.start(LEAVER)
    until(lambda: field(nodes, LEAVER, "slots_held") not in ("", "0"), "the node has slots")
    until(lambda: all(field(nodes, node, name) == "0" for node in range(4)
                      for name in ("seats_waiting", "seats_under_way", "seats_to_give", "slots_to_drop")), "slots stay")
    load.go_on()


def main():
    count = failures = 0
    with cluster.running(4, ["--leave-timeout", "3"]) as nodes:
        for name, words in CLIENTS.items():
            load = Load(words, nodes.ports)
            try:
                for what, step in {"a node leaves and is stopped": take_out, "a node joins": bring_back}.items():
                    before = dict(load.errors)
                    step(nodes, load)
                    errors = {text: n - before.get(text, 0) for text, n in load.errors.items() if n > before.get(text, 0)}
                    if KNOWN.get(name) in errors:
                        print(f"# known: {errors.pop(KNOWN[name])} times {KNOWN[name]}")
                    count += 1
                    failures += 1 if errors else 0
                    print(f"# {json.dumps(errors)}" if errors else f"# {load.done} commands")
                    print(f"{'not ok' if errors else 'ok'} {count} - {name}: {what}", flush=True)
            finally:
                load.end()
    print(f"1..{count}")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
