"""A client for loads that redis-benchmark cannot make: any distribution of keys, or a fixed rate.

It only counts the lines of replies, so all replies of a load must have the same number. No reply may have a "-", which
is how it notices errors and missing values.
"""
from __future__ import annotations

import collections
import contextlib
import itertools
import selectors
import socket
import time
from typing import Iterable, Iterator

CLIENTS = 50
REPLY_SECONDS = 120


def batches(requests: Iterable[bytes], size: int) -> Iterator[tuple[bytes, int]]:
    """Yields the bytes and the number of each `size` requests."""
    rest = iter(requests)
    while batch := list(itertools.islice(rest, size)):
        yield b"".join(batch), len(batch)


class Client:
    """One connection, with at most one batch of requests in flight."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.lines_left = 0
        self.due = 0.0

    def send(self, requests: bytes, lines: int) -> None:
        self.lines_left = lines
        self.socket.sendall(requests)

    def receive(self) -> bool:
        """Returns whether all replies have arrived."""
        data = self.socket.recv(1 << 16)
        if not data or b"-" in data:
            raise RuntimeError(f"unexpected reply: {data[max(0, data.find(b'-') - 1):][:200]!r}")
        self.lines_left -= data.count(b"\n")
        return self.lines_left == 0


class Clients(contextlib.ExitStack):
    def __init__(self, port: int, count: int) -> None:
        super().__init__()
        self.selector = self.enter_context(selectors.DefaultSelector())
        self.count = count
        self.idle = collections.deque(Client(port) for _ in range(count))
        for client in self.idle:
            self.selector.register(self.enter_context(client.socket), selectors.EVENT_READ, client)

    def await_replies(self, seconds: float = REPLY_SECONDS) -> list[Client]:
        """Returns the clients that have become idle."""
        ready = self.selector.select(seconds)
        if not ready and seconds == REPLY_SECONDS:
            raise RuntimeError("the server does not reply")
        done = [key.data for key, _ in ready if key.data.receive()]
        self.idle.extend(done)
        return done

    def drain(self) -> None:
        while len(self.idle) < self.count:
            self.await_replies()


def run(port: int, load: Iterable[tuple[bytes, int]], lines: int = 1, seconds: float = float("inf"),
        clients: int = CLIENTS) -> tuple[int, float]:
    """Sends batches as fast as the server replies. Returns the number of requests, and the seconds that they took."""
    with Clients(port, clients) as pool:
        begin, sent = time.monotonic(), 0
        for requests, count in load:
            while not pool.idle:
                pool.await_replies()
            pool.idle.popleft().send(requests, count * lines)
            sent += count
            if time.monotonic() - begin > seconds:
                break
        pool.drain()
        return sent, time.monotonic() - begin


def latencies(port: int, requests: Iterator[bytes], lines: int, rate: float, seconds: float) -> list[float]:
    """Sends single requests at a fixed rate. Returns the sorted seconds from when each was due until its reply."""
    found: list[float] = []
    total, sent = int(rate * seconds), 0
    with Clients(port, CLIENTS) as pool:
        begin = time.monotonic()
        while len(found) < total:
            while pool.idle and sent < total and begin + sent / rate <= time.monotonic():
                client = pool.idle.popleft()
                client.due = begin + sent / rate
                client.send(next(requests), lines)
                sent += 1
            # A timer would be later than the next request.
            done = pool.await_replies(0 if pool.idle and sent < total else REPLY_SECONDS)
            now = time.monotonic()
            found += [now - client.due for client in done]
    return sorted(found)
