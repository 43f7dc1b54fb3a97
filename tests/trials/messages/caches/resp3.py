"""A RESP3 connection that handles replies and push messages in their order of arrival."""
import resp
from adapter import ANSWER_SECONDS


class Connection(resp.Connection):
    def __init__(self, port, on_push=None):
        super().__init__(port, ANSWER_SECONDS)
        self.on_push = on_push
        self.run("HELLO 3")

    def pipeline(self, commands):
        """Sends inline commands at once, and yields the values of their replies."""
        self.socket.sendall("".join(f"{command}\r\n" for command in commands).encode())
        for _ in commands:
            while (reply := self.read()).kind == "push":
                self.on_push(reply.value())
            yield reply.value()

    def run(self, command):
        [reply] = self.pipeline([command])
        if isinstance(reply, resp.ReplyError):
            raise reply
        return reply
