#!/usr/bin/env python3
"""Runs a cluster of real nodes on this machine while a command runs.

    compat/frame/cluster.py [--nodes 3] [--cluster-ports] [--set "name value"]... -- command [word...]

The command gets these environment variables:

    COMPAT_PORTS     the nodes' client ports on 127.0.0.1, separated by spaces
    COMPAT_CLUSTER   a program that controls the nodes:
                       "$COMPAT_CLUSTER kill 1"   ends node 1 with SIGKILL
                       "$COMPAT_CLUSTER stop 1"   ends node 1 with SIGTERM
                       "$COMPAT_CLUSTER start 1"  starts node 1 again with its data
                       "$COMPAT_CLUSTER wait"     waits until all running nodes serve
                       "$COMPAT_CLUSTER agree"    also waits until no hints are left and all nodes have the same
                                                  RING DIGEST; every node must hold all slots

The nodes end with the command, and this program returns the command's exit status. Data and logs are deleted unless the
command failed; then their path is printed. Python programs can import Cluster instead.

The environment variable ORRERY_SERVER selects the server program. The default is build/test/src/server/orrery-server.
"""
import argparse
import contextlib
import ctypes
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
SERVER = os.path.join(ROOT, "build/test/src/server/orrery-server")
PEER_PORT_OFFSET = 10000
START_SECONDS = 60
# Generous timeouts, because many other processes may run on the machine. Closed connections still reveal a
# dead node.
PATIENCE = ["--failure-detection-timeout", "5000", "--request-timeout", "20000"]
STOP_SECONDS = 30


def is_free(port):
    with socket.socket() as one:
        # Like servers do, so that an old connection in TIME_WAIT does not block the port.
        one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            one.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def free_ports(count):
    """Returns free ports whose peer ports are free, too. All are below the range that the system assigns ports from."""
    first, size = 11000, 10000
    begin = os.getpid() * 89 % size
    ports = []
    for step in range(size):
        port = first + (begin + step) % size
        if is_free(port) and is_free(port + PEER_PORT_OFFSET):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise RuntimeError("no free ports")


def ask(port, line, seconds=5.0, password=""):
    """Returns the bulk reply to an inline command, or an empty string."""
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=seconds) as connection:
            stream = connection.makefile("rb")
            if password:
                connection.sendall(b"AUTH " + password.encode() + b"\r\n")
                stream.readline()
            connection.sendall(line.encode() + b"\r\n")
            head = stream.readline()
            if not head.startswith(b"$"):
                return ""
            return stream.read(int(head[1:])).decode()
    except (OSError, ValueError):
        return ""


def runs(pid):
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return stat.read().rsplit(")", 1)[1].split()[0] != "Z"
    except OSError:
        return False


def end_with_parent(how):
    """For preexec_fn: sends this signal to the child when its parent ends for any reason."""
    pr_set_pdeathsig = 1
    libc = ctypes.CDLL(None)
    return lambda: libc.prctl(pr_set_pdeathsig, how)


def wait_until(condition, seconds):
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def expect_soon(condition, what, seconds=60):
    if not wait_until(condition, seconds):
        raise AssertionError(f"timed out waiting until {what}")


class Cluster:
    """Nodes as child processes, each with its own folder below `root`. The list of nodes is there, too, so that another
    process can control the same cluster."""

    def __init__(self, root):
        with open(os.path.join(root, "cluster.json")) as file:
            facts = json.load(file)
        self.root, self.ports, self.settings = root, facts["ports"], facts["settings"]
        self.cluster_ports = facts.get("cluster_ports", [])
        self._children = {}

    @classmethod
    def create(cls, nodes=3, settings=(), cluster_ports=False):
        """Starts a cluster and waits until all nodes serve. `settings` are command line arguments. With
        `cluster_ports`, each node also gets a cluster-client-port."""
        root = tempfile.mkdtemp(prefix="orrery-compat-")
        with open(os.path.join(root, "cluster.json"), "w") as file:
            ports = free_ports(2 * nodes if cluster_ports else nodes)
            json.dump({"ports": ports[:nodes], "cluster_ports": ports[nodes:], "settings": list(settings)}, file)
        cluster = cls(root)
        for node in range(nodes):
            cluster.start(node)
        if not cluster.wait():
            cluster.close(keep=True)
            raise RuntimeError(f"the nodes do not serve; see {root}")
        return cluster

    def ask(self, node, line, ports=()):
        name = "--requirepass"
        password = self.settings[self.settings.index(name) + 1] if name in self.settings else ""
        return ask((ports or self.ports)[node], line, password=password)

    def info(self, node):
        """Returns the fields of INFO dynamo."""
        return dict(line.split(":", 1) for line in self.ask(node, "INFO dynamo").split("\r\n") if ":" in line)

    def dir(self, node):
        return os.path.join(self.root, str(self.ports[node]))

    def log(self, node):
        return os.path.join(self.dir(node), "log")

    def start(self, node, outlives_us=False):
        os.makedirs(self.dir(node), exist_ok=True)
        words = [os.environ.get("ORRERY_SERVER", SERVER), "--bind", "127.0.0.1", "--port", str(self.ports[node]),
                 "--dir", self.dir(node), "--logfile", self.log(node), "--threads", str(2 + node % 2),
                 "--enable-debug-command", "yes", "--cluster-name", os.path.basename(self.root)]
        if self.cluster_ports:
            words += ["--cluster-client-port", str(self.cluster_ports[node])]
        words += PATIENCE + self.settings + ["--seeds"] + [f"127.0.0.1:{port}" for port in self.ports]
        with open(os.path.join(self.dir(node), "out"), "ab") as out:
            child = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                     preexec_fn=None if outlives_us else end_with_parent(signal.SIGKILL))
        self._children[node] = child
        with open(os.path.join(self.dir(node), "pid"), "w") as file:
            file.write(str(child.pid))

    def pid(self, node):
        """Returns 0 if the node is not running."""
        try:
            with open(os.path.join(self.dir(node), "pid")) as file:
                pid = int(file.read())
        except (OSError, ValueError):
            return 0
        return pid if runs(pid) else 0

    def end(self, node, how=signal.SIGTERM):
        """Sends the signal and waits for the process to exit."""
        pid = self.pid(node)
        if pid == 0:
            return
        os.kill(pid, how)
        if not wait_until(lambda: not runs(pid), STOP_SECONDS):
            os.kill(pid, signal.SIGKILL)
        if node in self._children:
            self._children.pop(node).wait()

    def wait(self, seconds=START_SECONDS):
        """Waits until all running nodes serve and know each other. Returns False after the timeout."""

        def serve():
            alive = [node for node in range(len(self.ports)) if self.pid(node) != 0]
            for node in alive:
                if "cluster_state:ok" not in self.ask(node, "CLUSTER INFO", self.cluster_ports):
                    return False
                if f"members_alive:{len(alive)}\r\n" not in self.ask(node, "INFO dynamo"):
                    return False
            return True

        return wait_until(serve, seconds)

    def agree(self, seconds=START_SECONDS):
        """Waits until all nodes have equal data and no hints. All of them must run and hold all slots."""

        def same():
            nodes = range(len(self.ports))
            if any("\r\nhints:0\r\n" not in self.ask(node, "INFO dynamo") for node in nodes):
                return False
            digests = {self.ask(node, "RING DIGEST") for node in nodes}
            return len(digests) == 1 and "" not in digests

        return wait_until(same, seconds)

    def close(self, keep=False):
        for node in range(len(self.ports)):
            self.end(node)
        if not keep:
            shutil.rmtree(self.root, ignore_errors=True)


@contextlib.contextmanager
def running(nodes=3, settings=(), cluster_ports=False):
    """A cluster for a with block. Its data is kept if the block raises an exception."""
    cluster = Cluster.create(nodes, settings, cluster_ports)
    try:
        yield cluster
    except BaseException:
        cluster.close(keep=True)
        print(f"# data and logs of the nodes: {cluster.root}", flush=True)
        raise
    cluster.close()


def control(words):
    """Runs an action of $COMPAT_CLUSTER."""
    cluster = Cluster(os.environ["COMPAT_CLUSTER_ROOT"])
    action, nodes = words[0], [int(word) for word in words[1:]]
    if action in ("wait", "agree"):
        return 0 if getattr(cluster, action)() else 1
    for node in nodes:
        if action == "start":
            cluster.start(node, outlives_us=True)
        else:
            cluster.end(node, signal.SIGTERM if action == "stop" else signal.SIGKILL)
    return 0


def run_command(arguments):
    cluster = Cluster.create(arguments.nodes, [word for pair in arguments.set for word in
                                               ("--" + pair.split()[0], *pair.split()[1:])], arguments.cluster_ports)
    environment = dict(os.environ, COMPAT_PORTS=" ".join(map(str, cluster.ports)), COMPAT_CLUSTER_ROOT=cluster.root,
                       COMPAT_CLUSTER=os.path.abspath(__file__))
    status = 1
    try:
        status = subprocess.run(arguments.command, env=environment, preexec_fn=end_with_parent(signal.SIGTERM)).returncode
    finally:
        cluster.close(keep=status != 0)
        if status != 0:
            print(f"# data and logs of the nodes: {cluster.root}", flush=True)
    return status


def main():
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    if len(sys.argv) > 1 and sys.argv[1] in ("start", "stop", "kill", "wait", "agree"):
        return control(sys.argv[1:])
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
