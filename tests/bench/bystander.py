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


def stand_by(port: int, requests: list[bytes], connections: int, benchmark: Pipe) -> None:
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(resp.Connection(port, REPLY_SECONDS)) for _ in range(connections)]
        report = Report()
        for client, request in zip(itertools.cycle(clients), itertools.cycle(requests)):
            if benchmark.poll(PAUSE_SECONDS):
                benchmark.recv()
                benchmark.send(report)
                report = Report()
            began = time.monotonic()
            reply = client.exchange(request)
            is_error = reply.kind == "error"
            report = Report(max(report.longest_seconds, time.monotonic() - began), report.errors + is_error)
            if is_error and report.errors == 1:
                print(f"the second client got an error: {reply.value()}", file=sys.stderr)


class Bystander:
    """Sends the requests in turns, again and again. A node gives several connections to different loops."""

    def __init__(self, port: int, requests: list[bytes], connections: int = 1) -> None:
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
