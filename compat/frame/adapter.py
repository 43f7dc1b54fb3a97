"""Lets a Python test call a library in another process, in any language.

An adapter is a program that reads one call per line, ["method", argument...], and answers each with one line:
{"result": value} or {"error": "text"}.
"""
import json
import select
import subprocess

from processes import spawn

ANSWER_SECONDS = 120


class CallError(Exception):
    """The library has reported an error."""


class Adapter:
    """A running adapter. Only one thread at a time may call it."""

    def __init__(self, words):
        self.words = [str(word) for word in words]
        self.start()

    def start(self):
        self.child = spawn(self.words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def call(self, *words):
        print(json.dumps(words), file=self.child.stdin, flush=True)
        ready, _, _ = select.select([self.child.stdout], [], [], ANSWER_SECONDS)
        line = self.child.stdout.readline() if ready else "timeout"
        if not line:
            raise BrokenPipeError(f"{self.words} has exited")
        if not line.startswith("{"):
            raise RuntimeError(f"{self.words} did not answer {words}: {line!r}")
        answer = json.loads(line)
        if "error" in answer:
            raise CallError(answer["error"])
        return answer.get("result")

    def close(self):
        self.child.kill()
        self.child.wait()
