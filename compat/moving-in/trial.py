#!/usr/bin/python3
"""Moves a live Redis into a cluster as docs/operate/migration.md says, compares every key, and prints the figures.

    compat/moving-in/trial.py --megabytes 5120 --value-bytes 16384 --rate 2000
    compat/moving-in/trial.py --faults link kill pause partition

ORRERY_SERVER and SOURCE_SERVER select the programs."""
import argparse
import os
import random
import signal
import statistics
import threading
import time

import source
from source import cluster

PATIENCE_S = 1800


class Application(threading.Thread):
    """Sends commands that show it if they run twice, never or out of order. Holding `lock` pauses it."""

    def __init__(self, client, rate):
        super().__init__(daemon=True)
        self.client, self.rate, self.lock, self.stopped = client, rate, threading.Lock(), threading.Event()
        self.commands, self.answered_at = 0, []

    def run(self):
        chance = random.Random(2)
        while not self.stopped.is_set():
            commands, begun = self.round(chance), time.monotonic()
            with self.lock:
                source.ask_all(self.client, commands)
                self.answered_at.append(time.monotonic())
            self.commands += len(commands)
            self.stopped.wait(max(0.001, begun + len(commands) / self.rate - time.monotonic()))

    def round(self, chance):
        a, b, n = chance.randrange(200), chance.randrange(200), len(self.answered_at)
        return [("INCR", "rounds"), ("INCR", f"count:{a}"), ("RPUSH", f"queue:{a}", n), ("APPEND", f"log:{a}", n),
                ("RPOPLPUSH", f"queue:{a}", f"queue:{b}"), ("HINCRBY", f"hash:{a}", b, 1),
                ("ZINCRBY", f"rank:{a}", 1, b), ("SADD", f"set:{a}", n, -n), ("SPOP", f"set:{a}"),
                ("SET", f"session:{b}", n, "EX", 86400),
                ("EVAL", "redis.call('DECR', KEYS[1]) redis.call('INCR', KEYS[2])", 2, f"bank:{a}", f"bank:{b}")]

    def await_rounds(self, count):
        goal = len(self.answered_at) + count
        cluster.expect_soon(lambda: len(self.answered_at) >= goal, "the application writes")

    def stop(self):
        self.stopped.set()
        self.join()


class Move:
    def __init__(self, nodes, master, rate):
        self.nodes, self.master, self.application = nodes, master, Application(master, rate)
        self.clients = [source.connect(port) for port in nodes.ports]

    def await_link(self, node=0, other_than=None):
        def is_up():
            info = self.clients[node].info("replication")
            assert info.get("follow_link0", {}).get("state") != "halted", info["follow_error"]
            return info["master_link_status"] == "up" and self.linking_node(node) != other_than

        cluster.expect_soon(is_up, "the link is up", PATIENCE_S)

    def linking_node(self, asked=0):
        return self.nodes.ports.index(int(self.clients[asked].info("replication")["follow_node"].split(":")[1]))

    def catch_up(self):
        """Returns the time until a write at the source is confirmed."""
        begun = time.monotonic()
        cluster.expect_soon(lambda: source.confirmed(self.master, 60), "WAIT succeeds", PATIENCE_S)
        return time.monotonic() - begun

    def break_link(self):
        before = self.master.info("stats")["sync_full"]
        assert self.master.client_kill_filter(_type="slave") == 1
        self.catch_up()
        assert self.master.info("stats")["sync_full"] == before, "a broken link has caused a full sync"

    def lose_linking_node(self, lose, restore):
        lost = self.linking_node()
        self.application.await_rounds(5)
        lose(lost)
        self.await_link((lost + 1) % len(self.clients), other_than=lost)
        self.application.await_rounds(20)
        restore(lost)
        assert self.nodes.wait()
        cluster.expect_soon(lambda: self.master.info("replication")["connected_slaves"] == 1, "one link is left", 300)
        self.catch_up()

    def set_links(self, node, action):
        for other in self.clients[:node] + self.clients[node + 1:]:
            self.clients[node].execute_command("DEBUG", "LINK", action, other.execute_command("CLUSTER", "MYID"))

    def inject(self, fault):
        if fault == "link":
            self.break_link()
        elif fault == "kill":
            self.lose_linking_node(lambda node: self.nodes.end(node, signal.SIGKILL), self.nodes.start)
        elif fault == "pause":
            self.lose_linking_node(lambda node: os.kill(self.nodes.pid(node), signal.SIGSTOP),
                                   lambda node: os.kill(self.nodes.pid(node), signal.SIGCONT))
        else:
            self.lose_linking_node(lambda node: self.set_links(node, "DROP"),
                                   lambda node: self.set_links(node, "HEAL"))

    def cut_over(self):
        """Returns the time between the application's last reply from the source and its first one from the cluster."""
        cluster.expect_soon(lambda: self.clients[-1].info("replication")["follow_verified"], "the copy is verified")
        with self.application.lock:
            self.catch_up()
            self.clients[-1].execute_command("REPLICAOF", "NO", "ONE")
            # Another database, so that the first one can still be compared.
            self.application.client = source.connect(self.nodes.ports[0], db=1)
            rounds = len(self.application.answered_at)
        self.application.await_rounds(2)
        assert int(self.clients[0].get("rounds")) == rounds
        return self.application.answered_at[rounds] - self.application.answered_at[rounds - 1]


def say(text):
    print(f"# {text}", flush=True)


def measure(move, megabytes, faults):
    begun, keys = time.monotonic(), move.master.dbsize()
    move.clients[0].execute_command("REPLICAOF", "127.0.0.1", source.port_of(move.master))
    move.await_link()
    took = time.monotonic() - begun
    say(f"full sync: {took:.1f} s, {megabytes / took:.1f} MiB/s, {keys / took:.0f} keys/s")
    behind = move.master.info()["master_repl_offset"] - move.clients[0].info("replication")["slave_repl_offset"]
    say(f"catching up on {behind / 2**20:.1f} MiB of commands: {move.catch_up() + move.catch_up():.1f} s")
    lags = []
    for _ in range(30):
        move.application.await_rounds(1)
        lags.append(move.catch_up() * 1000)
    say(f"lag (a write and WAIT): median {statistics.median(lags):.1f} ms, maximum {max(lags):.1f} ms")
    for fault in faults:
        injected = time.monotonic()
        move.inject(fault)
        say(f"{fault}: over after {time.monotonic() - injected:.1f} s; full syncs: {move.master.info()['sync_full']}")
    say(f"load: {move.application.commands / (time.monotonic() - begun):.0f} commands/s")
    say(f"cut-over: the application could not write for {move.cut_over() * 1000:.0f} ms")
    say(f"the whole move: {time.monotonic() - begun:.1f} s; full syncs: {move.master.info()['sync_full']}")


def run(nodes, megabytes=2, value_bytes=1024, rate=200, faults=(), diskless="yes"):
    with source.server("--repl-diskless-sync", diskless) as master:
        source.fill(master, megabytes << 20, value_bytes)
        info = master.info()
        say(f"source {info.get('valkey_version', info['redis_version'])}: {master.dbsize()} keys, {megabytes} MiB")
        move = Move(nodes, master, rate)
        move.application.start()
        try:
            measure(move, megabytes, faults)
        finally:
            move.application.stop()
        begun = time.monotonic()
        say(f"all {source.compare([master], move.clients[0])} keys are equal ({time.monotonic() - begun:.1f} s)")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
                                     argument_default=argparse.SUPPRESS)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--megabytes", type=int)
    parser.add_argument("--value-bytes", type=int)
    parser.add_argument("--rate", type=int, help="the application's commands per second")
    parser.add_argument("--faults", nargs="*", choices=["link", "kill", "pause", "partition"])
    parser.add_argument("--diskless", choices=["yes", "no"])
    arguments = vars(parser.parse_args())
    with cluster.running(arguments.pop("nodes")) as nodes:
        run(nodes, **arguments)


if __name__ == "__main__":
    main()
