#!/usr/bin/env python3
"""Runs a real redis-server, or a program that starts like it, while a command runs.

    compat/frame/redis_server.py [--program redis-server] [--port N] [--set "name value"]... -- command [word...]

The command gets the server's port on 127.0.0.1 in COMPAT_REDIS_PORT, and its folder in COMPAT_REDIS_DIR. The server
ends with the command, and this program returns the command's exit status. Python programs import RedisServer instead.
"""
from __future__ import annotations

import argparse
import contextlib
import os
import pathlib
import signal
import sys
import tempfile
from typing import Sequence

import processes
import resp

SLOTS = 16384


class RedisServer:
    """A running server, for a with block. It is killed at the end. What it prints is in the file `log` of its folder.

    settings   command line arguments
    port       by default a free one; with 0, the server listens on a Unix socket instead
    folder     its working directory; by default a new one, which is deleted at the end
    config     the text of its configuration file; without one, the server takes no snapshots by itself
    """

    def __init__(self, *settings: object, program: str = "redis-server", port: int | None = None,
                 folder: str | None = None, config: str | None = None, password: str = "") -> None:
        self.port = processes.free_ports(1)[0] if port is None else port
        self.password = password
        with contextlib.ExitStack() as undo:
            folder = os.path.abspath(folder or undo.enter_context(tempfile.TemporaryDirectory(prefix="orrery-redis-")))
            self.folder = pathlib.Path(folder)
            self.config_file = self.folder / "redis.conf"
            self.address: int | str = self.port or str(self.folder / "socket")
            self.process = processes.start_server([program, *self._arguments(config), *settings], folder, "log")
            undo.callback(processes.end_server, self.process, signal.SIGKILL)
            self._await_start(program)
            self._undo = undo.pop_all()

    def __enter__(self) -> RedisServer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._undo.close()

    def call(self, *words: object) -> resp.Reply:
        """Runs a command that must not fail."""
        with resp.Connection(self.address) as connection:
            if self.password:
                connection.call("AUTH", self.password)
            reply = connection.call(*map(str, words))
        if reply.kind == "error":
            raise resp.ReplyError(reply.text.decode())
        return reply

    def _arguments(self, config: str | None) -> list[object]:
        words: list[object] = ["--save", ""]
        if config is not None:
            self.config_file.write_text(config)
            words = [self.config_file]
        words += ["--bind", "127.0.0.1", "--port", self.port]
        if not self.port:
            words += ["--unixsocket", self.address]
        if self.password:
            words += ["--requirepass", self.password]
        return words

    def _await_start(self, program: str) -> None:
        def has_exited() -> bool:
            return self.process.poll() is not None

        def serves() -> bool:  # while it loads its data, the reply is an error
            return resp.try_line(self.address, "PING", password=self.password) == resp.Reply("simple string", b"PONG")

        if not processes.wait_until(lambda: has_exited() or serves(), processes.START_SECONDS) or has_exited():
            raise processes.StartError(f"{program} does not start: {processes.last_words(str(self.folder / 'log'))}")


def form_cluster(masters: Sequence[RedisServer], others: Sequence[RedisServer] = ()) -> None:
    """Gives each master an equal share of the slots, and introduces all servers to each other. They need the setting
    cluster-enabled. The cluster takes about two seconds until it serves; see await_cluster()."""
    servers = [*masters, *others]
    for index, master in enumerate(masters):
        master.call("CLUSTER", "ADDSLOTS", *range(SLOTS * index // len(masters), SLOTS * (index + 1) // len(masters)))
        for other in servers[index + 1:]:
            master.call("CLUSTER", "MEET", "127.0.0.1", other.port)


def await_cluster(servers: Sequence[RedisServer]) -> None:
    def serves() -> bool:
        return all(b"cluster_state:ok" in server.call("CLUSTER", "INFO").text for server in servers)

    if not processes.wait_until(serves, processes.START_SECONDS):
        raise processes.StartError("the Redis Cluster does not serve")


def main() -> int:
    processes.exit_on_sigterm()
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", default="redis-server")
    parser.add_argument("--port", type=int, help="default: a free one")
    parser.add_argument("--set", action="append", default=[], help='a setting: "name value"')
    parser.add_argument("command", nargs="+")
    arguments = parser.parse_args()
    settings = [word for pair in arguments.set for word in f"--{pair}".split()]
    with RedisServer(*settings, program=arguments.program, port=arguments.port) as server:
        environment = dict(os.environ, COMPAT_REDIS_PORT=str(server.port), COMPAT_REDIS_DIR=str(server.folder))
        return processes.spawn(arguments.command, signal.SIGTERM, env=environment).wait()


if __name__ == "__main__":
    sys.exit(main())
