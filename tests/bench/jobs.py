"""Jobs of a few commands, which a client sends as one pipeline."""
from __future__ import annotations

import os
import random
import sys

import systems

sys.path.insert(0, os.path.join(systems.ROOT, "compat/frame"))
import resp  # noqa: E402

Commands = list[list[str]]


def key(prefix: str, among: int = 10**7) -> str:
    return f"{prefix}:{random.randrange(among)}"


def multi(*commands: list[str]) -> Commands:
    return [["MULTI"], *commands, ["EXEC"]]


def send(client: resp.Connection, commands: Commands) -> None:
    client.socket.sendall(b"".join(resp.encode(*words) for words in commands))


def await_replies(client: resp.Connection, commands: Commands) -> None:
    for _ in commands:
        if (reply := client.read()).kind == "error":
            raise resp.ReplyError(reply.text.decode())
