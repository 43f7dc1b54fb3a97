"""A minimal RESP3 connection that keeps replies and push messages in their order of arrival."""
import socket

from adapter import ANSWER_SECONDS, CallError


class Push(list):
    pass


class Connection:
    def __init__(self, port, on_push=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=ANSWER_SECONDS)
        self.input, self.on_push = self.socket.makefile("rb"), on_push
        self.run("HELLO 3")

    def pipeline(self, commands):
        """Sends inline commands at once, and yields their replies. An error is a CallError."""
        self.socket.sendall("".join(f"{command}\r\n" for command in commands).encode())
        for _ in commands:
            while isinstance(reply := self.read(), Push):
                self.on_push(reply)
            yield reply

    def run(self, command):
        [reply] = self.pipeline([command])
        if isinstance(reply, CallError):
            raise reply
        return reply

    def read(self):
        line = self.input.readline().decode()
        if not line:
            raise ConnectionError("the node has closed the connection")
        kind, text = line[0], line[1:-2]
        if kind in "*~%>":
            items = [self.read() for _ in range(int(text) * (2 if kind == "%" else 1))]
            return Push(items) if kind == ">" else items
        if kind in "$=":
            return self.input.read(int(text) + 2)[:-2].decode()
        if kind == "-":
            return CallError(text)
        return None if kind == "_" else text
