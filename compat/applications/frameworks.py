"""frameworks.py ENTRY [FRAMEWORK...]: tests frameworks that rely on MULTI, Lua, streams or messages.

Three processes use a framework at once, each through its own node. Each node in turn is killed and started again.
The adapters (frame/adapter.py) use only the frameworks' public interfaces.
"""
import contextlib
import itertools
import os
import signal
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "../frame"))
import cluster  # noqa: E402
import tap  # noqa: E402
from adapter import Adapter, CallError  # noqa: E402
from contracts import Broadcast, Counter, Disturbed, Limiter, Lock, Queue, RemoteCall, Timers  # noqa: E402
from load import Load  # noqa: E402

PROGRAMS = {"node": ["node", f"{HERE}/node/adapters.js"], "php": ["/usr/bin/php", f"{HERE}/php/adapters.php"],
            "messaging": ["node", f"{HERE}/messaging/adapters.js"],
            "python": ["/usr/bin/python3", f"{HERE}/python/adapters.py"],
            "ruby": ["/usr/bin/sidekiq", "--concurrency", "2", "--require", f"{HERE}/ruby/adapter.rb"]}
FRAMEWORKS = {
    "messaging": {"socket.io": Broadcast(), "bull": Queue(redelivers=True), "bull-results": RemoteCall(),
                  "redis-scheduler": Timers()},
    "node": {"redlock": Lock(), "redis-semaphore": Lock(holders=2), "rate-limiter-flexible": Limiter(),
             "rsmq": Queue(redelivers=True), "bullmq": Queue(redelivers=True),
             "moleculer-channels": Queue(redelivers=True)},
    "php": {"symfony-lock": Lock(), "laravel-throttle": Limiter(), "laravel-queue": Queue(redelivers=True),
            "php-sessions": Counter()},
    "python": {"django-redis": Counter(), "limits": Limiter(), "celery": Queue(redelivers=False),
               "celery-results": RemoteCall(), "rq": Queue(redelivers=False)},
    "ruby": {"sidekiq": Queue(redelivers=False)},
}
EXIT_ON_UNKNOWN = {"celery", "celery-results", "rq", "moleculer-channels"}
ROUNDS, VICTIMS = (3, [0]) if os.environ.get("COMPAT_QUICK") == "1" else (10, [0, 1, 2])


class SupervisedAdapter(Adapter):
    """Restarts a worker that has exited, as its supervisor would."""

    def call(self, *words):
        try:
            return super().call(*words)
        except BrokenPipeError as error:
            print("# a worker has exited, and starts again", flush=True)
            self.close()
            self.start()
            raise CallError(str(error)) from error


class Trial:
    """Runs rounds of one framework. Adapter i uses node i."""

    def __init__(self, nodes, adapters, framework, contract):
        self.nodes, self.adapters, self.contract = nodes, adapters, contract
        self.names = (f"{framework}-{number}" for number in itertools.count())
        self.connected = adapters

    def run_strictly(self):
        for _ in range(ROUNDS):
            self.contract.round(self.connected, next(self.names))

    def try_round(self):
        try:
            self.contract.round(self.connected, next(self.names))
        except (CallError, Disturbed) as error:
            print(f"during the fault: {error!r}"[:400], file=sys.stderr)
            return False
        return True

    def survive(self, victim):
        try:
            with Load([self.try_round]) as load:
                load.advance(1)
                self.nodes.end(victim, signal.SIGKILL)
                self.connected = self.adapters[:victim] + self.adapters[victim + 1:]
                load.advance(2)
            self.run_strictly()
        finally:
            self.connected = self.adapters
            if not self.nodes.pid(victim):
                self.nodes.start(victim)
            assert self.nodes.wait(), "the node does not return"
        cluster.expect_soon(self.try_round, "the framework has reconnected")
        self.run_strictly()
        self.contract.finish(self.adapters)


def configure(nodes, name, value):
    nodes.settings = [f"--{name}", value]  # for restarts
    for port in nodes.ports:
        cluster.ask(port, f"CONFIG SET {name} {value}")


def expect_agreement(nodes):
    assert nodes.agree(), "the nodes have different data"


def main():
    entry, *chosen = sys.argv[1:]
    report = tap.Report()
    with cluster.running() as nodes:
        for framework in chosen or FRAMEWORKS[entry]:
            configure(nodes, "disconnect-on-unknown", "yes" if framework in EXIT_ON_UNKNOWN else "no")
            kind = SupervisedAdapter if framework == "rq" else Adapter
            with contextlib.ExitStack() as stack:
                adapters = [stack.enter_context(contextlib.closing(
                    kind(["env", f"FRAMEWORK={framework}", f"PORT={port}", *PROGRAMS[entry]])))
                    for port in nodes.ports]
                trial = Trial(nodes, adapters, framework, FRAMEWORKS[entry][framework])
                if report.check(f"{framework} works through all nodes at once", trial.run_strictly):
                    for victim in VICTIMS:
                        report.check(f"{framework} survives the death of node {victim}", trial.survive, victim)
        report.check("nodes agree", expect_agreement, nodes)
        report.finish()


if __name__ == "__main__":
    main()
