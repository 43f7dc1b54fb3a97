#!/usr/bin/env python3
"""Runs a cluster of real nodes on this machine while a command runs.

    compat/frame/cluster.py [--nodes 3] [--cluster-ports] [--set "name value"]... -- command [word...]

The command gets these environment variables:

    COMPAT_PORTS     the nodes' client ports on 127.0.0.1, separated by spaces
    COMPAT_CLUSTER   a program that controls the nodes:
                       "$COMPAT_CLUSTER kill 1"   ends node 1 with SIGKILL
                       "$COMPAT_CLUSTER stop 1"   ends node 1 with SIGTERM
                       "$COMPAT_CLUSTER start 1"  starts node 1 again with its data
                       "$COMPAT_CLUSTER wait"     waits until all running nodes serve and coordinate
                       "$COMPAT_CLUSTER agree"    also waits until no hints are left and all nodes have the same
                                                  RING DIGEST; every node must hold all slots

The nodes end with the command, and this program returns the command's exit status. Data and logs are deleted unless the
command failed; then their path is printed. Python programs can import Cluster instead.

The environment variable ORRERY_SERVER selects the server program. The default is build/test/src/server/orrery-server.
"""
from __future__ import annotations

import argparse
import contextlib
import os
import shutil
import signal
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
from typing import Iterator, Sequence

import processes
from processes import START_SECONDS, expect_soon, free_ports, wait_until
from resp import ask

__all__ = ["ROOT", "SERVER", "Cluster", "ask", "expect_soon", "free_ports", "running", "wait_until"]

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SERVER = os.path.join(ROOT, "build/test/src/server/orrery-server")
# Generous timeouts, because many other processes may run on the machine. Closed connections still reveal a
# dead node.
FOR_TESTS = ["--failure-detection-timeout", "5000", "--request-timeout", "20000", "--enable-debug-command", "yes"]
ACTIONS = ("start", "stop", "kill", "wait", "agree")


class Cluster:
    """Nodes as child processes, each with its own folder below `root`. They end with this process at the latest.

    Nodes have two or three loops, unless the settings say otherwise. Changes of `settings` and `cluster_ports` take
    effect at a node's next start."""

    def __init__(self, program: str, root: str, ports: Sequence[int], cluster_ports: Sequence[int],
                 defaults: Sequence[str], settings: Sequence[str]) -> None:
        self.program, self.root = program, root
        self.ports, self.cluster_ports = list(ports), list(cluster_ports)
        self.defaults, self.settings = list(defaults), list(settings)
        self._children: dict[int, subprocess.Popen[bytes]] = {}

    @classmethod
    def create(cls, nodes: int = 3, settings: Sequence[str] = (), cluster_ports: bool = False, *,
               ports: Sequence[int] = (), program: str | None = None, below: str | None = None,
               defaults: Sequence[str] = FOR_TESTS) -> Cluster:
        """Starts a cluster and waits until all nodes serve. Raises processes.StartError if they do not.

        settings        command line arguments, which override `defaults`
        cluster_ports   whether each node also gets a cluster-client-port
        ports           the nodes' client ports; by default free ones
        below           where the cluster's folder is created; by default in TMPDIR
        """
        root = os.path.abspath(tempfile.mkdtemp(prefix="orrery-compat-", dir=below))
        cluster = cls(program or os.environ.get("ORRERY_SERVER") or SERVER, root, ports or free_ports(nodes),
                      free_ports(nodes) if cluster_ports else [], defaults, settings)
        try:
            cluster._start_all()
        except BaseException as error:
            cluster.close(keep=isinstance(error, processes.StartError))
            raise
        return cluster

    def _start_all(self) -> None:
        nodes = range(len(self.ports))
        for node in nodes:
            self.start(node)
        in_time = wait_until(lambda: not all(map(self.pid, nodes)) or self._serves(), START_SECONDS)
        for node in nodes:
            if not self.pid(node):
                output = processes.last_words(os.path.join(self.dir(node), "out"))
                raise processes.StartError(f"node {node} has exited; see {self.dir(node)}\n{output}")
        if not in_time:
            raise processes.StartError(f"the nodes do not serve; see {self.root}")

    def ask(self, node: int, line: str, ports: Sequence[int] = ()) -> str:
        """Returns the bulk reply to an inline command, or an empty string."""
        name = "--requirepass"
        password = self.settings[self.settings.index(name) + 1] if name in self.settings else ""
        return ask((ports or self.ports)[node], line, password=password)

    def info(self, node: int) -> dict[str, str]:
        """Returns the fields of INFO dynamo."""
        return dict(line.split(":", 1) for line in self.ask(node, "INFO dynamo").split("\r\n") if ":" in line)

    def dir(self, node: int) -> str:
        return os.path.join(self.root, str(self.ports[node]))

    def log(self, node: int) -> str:
        return os.path.join(self.dir(node), "log")

    def port_settings(self, node: int) -> list[object]:
        words: list[object] = ["--port", self.ports[node]]
        if self.cluster_ports:
            words += ["--cluster-client-port", self.cluster_ports[node]]
        return words

    def start(self, node: int) -> None:
        """Starts the node with the data that it has, unless it runs. Does not wait until it serves."""
        if self.pid(node):
            return
        os.makedirs(self.dir(node), exist_ok=True)
        words = [self.program, "--bind", "127.0.0.1", *self.port_settings(node), "--dir", self.dir(node),
                 "--logfile", self.log(node), "--threads", 2 + node % 2, "--cluster-name", os.path.basename(self.root)]
        words += [*self.defaults, *self.settings, "--seeds", *(f"127.0.0.1:{port}" for port in self.ports)]
        self._children[node] = processes.start_server(words, self.dir(node), "out")

    def pid(self, node: int) -> int:
        """Returns 0 if the node is not running."""
        child = self._children.get(node)
        return child.pid if child and child.poll() is None else 0

    def end(self, node: int, how: int = signal.SIGTERM) -> None:
        """Sends the signal and waits for the process to exit."""
        if node in self._children:
            processes.end_server(self._children[node], how)

    def _serves(self) -> bool:
        alive = [node for node in range(len(self.ports)) if self.pid(node)]
        return all("cluster_state:ok" in self.ask(node, "CLUSTER INFO", self.cluster_ports)
                   and self.info(node).get("members_alive") == str(len(alive)) for node in alive)

    def wait(self, seconds: float = START_SECONDS) -> bool:
        """Waits until all running nodes serve and know each other. Returns False after the timeout."""
        return wait_until(self._serves, seconds)

    def wait_for_slots(self, seconds: float = START_SECONDS) -> bool:
        """Waits until each node that has returned coordinates its slots again, and so is in the slot map."""
        return wait_until(lambda: all(self.info(node).get("coordinator_rank") != "returning"
                                      for node in range(len(self.ports)) if self.pid(node)), seconds)

    def agree(self, seconds: float = START_SECONDS) -> bool:
        """Waits until all nodes have equal data and no hints. All of them must run and hold all slots."""

        def same() -> bool:
            nodes = range(len(self.ports))
            if any(self.info(node).get("hints") != "0" for node in nodes):
                return False
            digests = {self.ask(node, "RING DIGEST") for node in nodes}
            return len(digests) == 1 and "" not in digests

        return wait_until(same, seconds)

    def close(self, keep: bool = False) -> None:
        for node in range(len(self.ports)):
            self.end(node)
        if not keep:
            shutil.rmtree(self.root, ignore_errors=True)

    @contextlib.contextmanager
    def closing(self) -> Iterator[None]:
        """Closes the cluster after a with block. Its data is kept if the block raises an exception."""
        try:
            yield
        except BaseException:
            self.close(keep=True)
            print(f"# data and logs of the nodes: {self.root}", flush=True)
            raise
        self.close()


@contextlib.contextmanager
def running(nodes: int = 3, settings: Sequence[str] = (), cluster_ports: bool = False, *,
            ports: Sequence[int] = ()) -> Iterator[Cluster]:
    """A cluster for a with block."""
    cluster = Cluster.create(nodes, settings, cluster_ports, ports=ports)
    with cluster.closing():
        yield cluster


# $COMPAT_CLUSTER only passes its words to the launcher, through a Unix socket. So all nodes are the launcher's children
# and end with it, even if it is killed.

def act(cluster: Cluster, action: str, *nodes: str) -> bool:
    if action in ("wait", "agree"):
        return cluster.wait() and cluster.wait_for_slots() if action == "wait" else cluster.agree()
    for node in map(int, nodes):
        if action == "start":
            cluster.start(node)
        else:
            cluster.end(node, signal.SIGTERM if action == "stop" else signal.SIGKILL)
    return True


def serve_actions(cluster: Cluster) -> None:
    class Handler(socketserver.StreamRequestHandler):
        def handle(self) -> None:
            if act(cluster, *self.rfile.readline().decode().split()):
                self.wfile.write(b"done\n")

    server = socketserver.UnixStreamServer(os.path.join(cluster.root, "control"), Handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()


def request_action(words: Sequence[str]) -> int:
    with socket.socket(socket.AF_UNIX) as launcher:
        launcher.connect(os.path.join(os.environ["COMPAT_CLUSTER_ROOT"], "control"))
        launcher.sendall(" ".join(words).encode() + b"\n")
        return 0 if launcher.recv(16) else 1


def run_command(arguments: argparse.Namespace) -> int:
    settings = [word for pair in arguments.set for word in f"--{pair}".split()]
    with running(arguments.nodes, settings, arguments.cluster_ports) as cluster:
        serve_actions(cluster)
        environment = dict(os.environ, COMPAT_PORTS=" ".join(map(str, cluster.ports)), COMPAT_CLUSTER_ROOT=cluster.root,
                           COMPAT_CLUSTER=os.path.abspath(__file__))
        status = processes.spawn(arguments.command, signal.SIGTERM, env=environment).wait()
        if status != 0:
            sys.exit(status)  # keeps the data
    return 0


def main() -> int:
    processes.exit_on_sigterm()
    if len(sys.argv) > 1 and sys.argv[1] in ACTIONS:
        return request_action(sys.argv[1:])
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--cluster-ports", action="store_true", help="give each node a cluster-client-port")
    parser.add_argument("--set", action="append", default=[], help='a setting for all nodes: "name value"')
    parser.add_argument("command", nargs=argparse.REMAINDER)
    arguments = parser.parse_args()
    if arguments.command[:1] == ["--"]:
        del arguments.command[0]
    if not arguments.command:
        parser.error("no command")
    return run_command(arguments)


if __name__ == "__main__":
    sys.exit(main())
