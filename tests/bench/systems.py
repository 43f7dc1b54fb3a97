"""The servers that the benchmarks measure, with the same durability on both sides.

Each function starts a system for a with block. `arguments` are the options of tests/bench/compare, or some of them.
"""
import collections
import contextlib
import glob
import os
import sys
import tempfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "compat/frame"))
import cluster  # noqa: E402
import processes  # noqa: E402
import redis_server  # noqa: E402

SERVER = os.path.join(ROOT, "build/release/src/server/orrery-server")


# The load goes to `port`, the first of `ports`. `pid` is its process, the first of `pids`.
class System(collections.namedtuple("System", "name ports pids")):
    port = property(lambda self: self.ports[0])
    pid = property(lambda self: self.pids[0])


def processor_seconds(pids):
    nanoseconds = 0
    for path in (path for pid in pids for path in glob.glob(f"/proc/{pid}/task/*/schedstat")):
        with open(path) as file:
            nanoseconds += int(file.read().split()[0])
    return nanoseconds / 1e9


def folder_for_data(arguments):
    """Returns the folder that --dir names, or None. Data below it is kept."""
    if arguments.dir:
        os.makedirs(arguments.dir, exist_ok=True)
    return arguments.dir


def start_redis(arguments, *settings, port=None):
    below = folder_for_data(arguments)
    return redis_server.RedisServer("--appendonly", "yes", "--appendfsync", arguments.appendfsync, *settings,
                                    program=arguments.redis, port=port,
                                    folder=below and tempfile.mkdtemp(prefix="redis-", dir=below))


@contextlib.contextmanager
def redis(arguments, port=None):
    with start_redis(arguments, port=port) as server:
        yield System("redis-server", [server.port], [server.process.pid])


@contextlib.contextmanager
def redis_cluster(arguments):
    """Three masters without replicas, so that each key has a single copy."""
    with contextlib.ExitStack() as stack:
        masters = [stack.enter_context(start_redis(arguments, "--cluster-enabled", "yes")) for _ in range(3)]
        redis_server.form_cluster(masters)
        redis_server.await_cluster(masters)
        yield System("Redis Cluster", [master.port for master in masters], [master.process.pid for master in masters])


@contextlib.contextmanager
def orrery(arguments, name, count, quorum, ports=()):
    """Each node has all keys. The nodes have the timeouts of production, not those of the tests."""
    settings = ["--threads", str(arguments.threads), "--appendfsync", arguments.appendfsync,
                "--replication-factor", str(count), "--read-quorum", str(quorum), "--write-quorum", str(quorum)]
    if arguments.atomic_commands:
        settings += ["--atomic-commands", arguments.atomic_commands]
    nodes = cluster.Cluster.create(count, settings, ports=ports, program=arguments.server,
                                   below=folder_for_data(arguments), defaults=[])
    try:
        yield System(name, nodes.ports, [nodes.pid(node) for node in range(count)])
    finally:
        nodes.close(keep=bool(arguments.dir))


@contextlib.contextmanager
def side_by_side(arguments):
    """Yields redis-server, one node and three nodes."""
    with redis(arguments) as theirs, orrery(arguments, "one node", 1, 1) as one, \
            orrery(arguments, "three nodes", 3, 2) as three:
        yield [theirs, one, three]


def run(main):
    """Runs a benchmark. SIGTERM stops its servers, too, and a server that does not start is no traceback."""
    processes.exit_on_sigterm()
    try:
        main()
    except processes.StartError as error:
        sys.exit(str(error))
