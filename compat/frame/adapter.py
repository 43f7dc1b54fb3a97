"""Lets a Python test call a library in another process, in any language.

An adapter is a program that reads one call per line, ["method", argument...], and answers each with one line:
{"result": value} or {"error": "text"}.
"""
import concurrent.futures
import json
import select
import signal
import subprocess

from cluster import end_with_parent

ANSWER_SECONDS = 120
STARTER = concurrent.futures.ThreadPoolExecutor(1)


class CallError(Exception):
    """The library has reported an error."""


class Adapter:
    """A running adapter. Only one thread at a time may call it."""

    def __init__(self, words):
        self.words = [str(word) for word in words]
        self.start()

    def start(self):
        # The kernel signals a child when the thread that started it ends, so a lasting thread starts all of them.
        self.child = STARTER.submit(subprocess.Popen, self.words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                    text=True, preexec_fn=end_with_parent(signal.SIGKILL)).result()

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
