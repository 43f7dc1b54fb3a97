"""The second client of a benchmark, which measures its own waits.

It is a process. A thread would also wait for the benchmark itself, while that parses a long reply.
"""
from __future__ import annotations

import contextlib
import itertools
import multiprocessing
import os
import sys
import time
from multiprocessing.connection import Connection as Pipe
from typing import NamedTuple

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../compat/frame"))
import resp  # noqa: E402

REPLY_SECONDS = 300
PAUSE_SECONDS = 0.005


class Report(NamedTuple):
    longest_seconds: float = 0
    errors: int = 0
    slowest: str = ""  # the request that has taken longest


def stand_by(port: int, requests: list[str], connections: int, benchmark: Pipe) -> None:
    pipelines = [(request, [resp.encode(*line.split()) for line in request.split(";")]) for request in requests]
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(resp.Connection(port, REPLY_SECONDS)) for _ in range(connections)]
        report = Report()
        for client, (request, commands) in zip(itertools.cycle(clients), itertools.cycle(pipelines)):
            if benchmark.poll(PAUSE_SECONDS):
                benchmark.recv()
                benchmark.send(report)
                report = Report()
            began = time.monotonic()
            client.socket.sendall(b"".join(commands))
            replies = [client.read() for _ in commands]
            if (seconds := time.monotonic() - began) > report.longest_seconds:
                report = report._replace(longest_seconds=seconds, slowest=request)
            if error := next((reply for reply in replies if reply.kind == "error"), None):
                report = report._replace(errors=report.errors + 1)
                if report.errors == 1:
                    print(f"the second client got an error for {request}: {error.value()}", file=sys.stderr)


class Bystander:
    """Sends the requests in turns, again and again. A node gives several connections to different loops.

    A request is a line of words. Semicolons divide it into the commands of a pipeline."""

    def __init__(self, port: int, requests: list[str], connections: int = 1) -> None:
        context = multiprocessing.get_context("spawn")
        self.pipe, its_end = context.Pipe()
        self.process = context.Process(target=stand_by, args=(port, requests, connections, its_end), daemon=True)
        self.process.start()
        its_end.close()
        self.take_report()  # waits until it is connected

    def take_report(self) -> Report:
        """Covers the time since the last call, including a request that is under way."""
        self.pipe.send(None)
        report: Report = self.pipe.recv()
        return report

    def close(self) -> None:
        self.process.terminate()
        self.process.join()
