"""The loads of tests/bench/compare that redis-benchmark cannot send: MULTI, DEL of keys that exist, and XACK.

Requests are encoded before the clock starts. Without pipelines, this client may still limit a fast server.
"""
import itertools
import os
import random
import select
import socket
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../compat/frame"))
from resp import encode  # noqa: E402

DELETIONS_MAX = 30_000
GROUPS_MAX = 5_000
SILENCE_SECONDS = 60


def connect(port, setup):
    """Returns a connection that has run the setup commands."""
    one = socket.create_connection(("127.0.0.1", port))
    one.sendall(setup + b"PING ready\r\n")
    replies = b""
    while not replies.endswith(b"ready\r\n"):
        data = one.recv(4096)
        replies += data
        if not data or b"\n-" in b"\n" + replies:
            raise ConnectionError(f"setup failed: {replies[-200:]}")
    return one


def drive(port, clients, pipeline, requests, reply, setup=b""):
    """Sends the requests, each of which must get this reply. Returns the requests per second."""
    batches = [requests[at:at + pipeline] for at in range(0, len(requests), pipeline)]
    batches = [(b"".join(batch), reply * len(batch)) for batch in batches]
    sockets = {one.fileno(): one for one in (connect(port, setup) for _ in range(clients))}
    awaited = {}

    def send_next(fd):
        if batches:
            data, awaited[fd] = batches.pop()
            sockets[fd].sendall(data)

    def receive(fd):
        data, expected = sockets[fd].recv(65536), awaited.pop(fd, b"")
        if not data or not expected.startswith(data):
            raise ConnectionError(f"unexpected reply: {data[-200:]}")
        if len(data) < len(expected):
            awaited[fd] = expected[len(data):]
        else:
            send_next(fd)

    with select.epoll() as poller:
        begin = time.monotonic()
        for fd, one in sockets.items():
            one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            poller.register(fd, select.EPOLLIN)
            send_next(fd)
        while awaited:
            events = poller.poll(SILENCE_SECONDS)
            if not events:
                raise TimeoutError("no reply")
            for fd, _ in events:
                receive(fd)
        return len(requests) / (time.monotonic() - begin)


def multi(sets_per_slot, arguments, port, pipeline, count):
    """Measures transactions that consist of SETs. sets_per_slot has a number for each slot."""
    value, sets = "x" * arguments.value_bytes, sum(sets_per_slot)
    slots, most = len(sets_per_slot), max(sets_per_slot)
    groups = [[encode("SET", f"{{{tag}}}:{number}", value) for number in range(most)]
              for tag in range(max(slots, arguments.keys // most))]
    first, last = encode("MULTI"), encode("EXEC")

    def transaction():
        parts = (group[:size] for group, size in zip(random.sample(groups, slots), sets_per_slot))
        return b"".join([first, *itertools.chain(*parts), last])

    requests = [transaction() for _ in range(count)]
    reply = b"+OK\r\n" + b"+QUEUED\r\n" * sets + b"*%d\r\n" % sets + b"+OK\r\n" * sets
    return drive(port, arguments.clients, pipeline, requests, reply)


def delete(arguments, port, pipeline, count):
    """Creates groups of ten keys, and measures one DEL for each group."""
    value = "x" * arguments.value_bytes
    groups = [[f"del:{group}:{number}" for number in range(10)] for group in range(min(count, DELETIONS_MAX))]
    writes = [encode("MSET", *itertools.chain(*((key, value) for key in keys))) for keys in groups]
    drive(port, arguments.clients, pipeline, writes, b"+OK\r\n")
    return drive(port, arguments.clients, pipeline, [encode("DEL", *keys) for keys in groups], b":10\r\n")


def consume(arguments, port, pipeline, count):
    """Measures XREADGROUP of 100 entries and their XACK. Each request has its own group, so all replies are equal."""
    value, ids = "x" * arguments.value_bytes, [f"1700000000000-{number}" for number in range(100)]
    groups = [f"group:{number}" for number in range(min(count, GROUPS_MAX))]
    connect(port, encode("DEL", "jobs") + b"".join(encode("XADD", "jobs", entry, "f", value) for entry in ids)).close()
    drive(port, arguments.clients, 16, [encode("XGROUP", "CREATE", "jobs", group, "0") for group in groups], b"+OK\r\n")
    requests = [encode("XREADGROUP", "GROUP", group, "worker", "COUNT", "100", "STREAMS", "jobs", ">")
                + encode("XACK", "jobs", group, *ids) for group in groups]
    entries = b"".join(f"*2\r\n${len(entry)}\r\n{entry}\r\n".encode() + encode("f", value) for entry in ids)
    return drive(port, arguments.clients, pipeline, requests, b"*1\r\n*2\r\n$4\r\njobs\r\n*100\r\n" + entries + b":100\r\n")
