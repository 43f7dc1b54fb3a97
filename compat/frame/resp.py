"""Writes commands and reads replies in RESP2 and RESP3, for tests that need more than a client library shows."""
from __future__ import annotations

import socket
import ssl
from typing import BinaryIO, NamedTuple, Sequence, cast

LINES = {b"+": "simple string", b"-": "error", b":": "integer", b"_": "null", b",": "double", b"#": "boolean",
         b"(": "big number"}
STRINGS = {b"$": "bulk string", b"=": "verbatim string"}
AGGREGATES = {b"*": "array", b"~": "set", b">": "push", b"%": "map", b"|": "attribute"}


class ReplyError(Exception):
    """The server has replied with an error."""


class Reply(NamedTuple):
    """A reply as it was sent. `kind` is one of the names above, "RESP2 null bulk string" or "RESP2 null array".

    In the elements of a map, keys and values take turns. An attribute is like a map. Its last key is "reply", and
    the value of that is the reply that the attribute belongs to."""

    kind: str
    text: bytes = b""
    elements: Sequence[Reply] = ()

    def pairs(self) -> list[tuple[Reply, Reply]]:
        return list(zip(self.elements[::2], self.elements[1::2]))

    def value(self) -> object:
        """Returns None, a ReplyError, a list of values, or the text of anything else."""
        if "null" in self.kind:
            return None
        if self.kind in AGGREGATES.values():
            return [element.value() for element in self.elements]
        return ReplyError(self.text.decode()) if self.kind == "error" else self.text.decode()


def encode(*words: str | bytes) -> bytes:
    encoded = (word.encode() if isinstance(word, str) else word for word in words)
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in encoded)


def read(stream: BinaryIO) -> Reply:
    """Raises ConnectionError if the stream ends first, and ValueError if it is not RESP."""
    line = stream.readline()
    if not line.endswith(b"\r\n"):
        raise ConnectionError("the connection was closed")
    mark, rest = line[:1], line[1:-2]
    if mark in LINES:
        return Reply(LINES[mark], rest)
    kind = STRINGS.get(mark) or AGGREGATES.get(mark)
    if kind is None:
        raise ValueError(f"not a reply: {line!r}")
    size = int(rest)
    if size < 0:
        return Reply(f"RESP2 null {kind}")
    if mark in STRINGS:
        text = stream.read(size + 2)
        if len(text) < size + 2:
            raise ConnectionError("the connection was closed")
        return Reply(kind, text[:-2])
    elements = [read(stream) for _ in range(2 * size if kind in ("map", "attribute") else size)]
    if kind == "attribute":
        elements += [Reply("simple string", b"reply"), read(stream)]
    return Reply(kind, elements=elements)


class Connection:
    """A connection to a port of 127.0.0.1, or to the path of a Unix socket. It sends nothing by itself."""

    def __init__(self, address: int | str, seconds: float = 60, tls: ssl.SSLContext | None = None) -> None:
        self.address = address
        self.socket = socket.socket(socket.AF_INET if isinstance(address, int) else socket.AF_UNIX)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="localhost")
        self.socket.settimeout(seconds)
        self.stream = cast(BinaryIO, self.socket.makefile("rb", 1 << 20))
        try:
            if isinstance(address, int):
                self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.socket.connect(("127.0.0.1", address) if isinstance(address, int) else address)
        except OSError:
            self.close()
            raise

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.stream.close()
        self.socket.close()

    def read(self) -> Reply:
        return read(self.stream)

    def exchange(self, request: bytes) -> Reply:
        self.socket.sendall(request)
        return self.read()

    def call(self, *words: str | bytes) -> Reply:
        return self.exchange(encode(*words))


def try_line(address: int | str, line: str, seconds: float = 5.0, password: str = "") -> Reply | None:
    """Sends an inline command on a new connection. Returns None if the server does not answer."""
    try:
        with Connection(address, seconds) as connection:
            if password:
                connection.call("AUTH", password)
            return connection.exchange(line.encode() + b"\r\n")
    except OSError:
        return None


def ask(address: int | str, line: str, seconds: float = 5.0, password: str = "") -> str:
    """Returns the bulk reply to an inline command, or an empty string."""
    reply = try_line(address, line, seconds, password)
    return reply.text.decode() if reply and reply.kind == "bulk string" else ""
