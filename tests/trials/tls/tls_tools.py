"""What the checks of this folder share."""
import contextlib
import pathlib
import tempfile

import resp
from certificates import Authority


def expect(got, wanted):
    assert got == wanted, f"expected {str(wanted)[:200]}, got {str(got)[:200]}"


def call(nodes, node, *words):
    with nodes.connect(node) as connection:
        return connection.call(*words).value()


def log_of(nodes, node):
    return pathlib.Path(nodes.log(node)).read_text()


def other_authority(nodes):
    return Authority(tempfile.mkdtemp(dir=nodes.root) + "/other")


def answers(port, tls):
    try:
        with resp.Connection(port, tls=tls) as connection:
            return connection.call("PING").value() == "PONG"
    except TimeoutError:
        raise
    except (OSError, ValueError):
        return False


@contextlib.contextmanager
def changed(nodes, node, settings):
    """Changes settings of one node for a with block."""
    with nodes.connect(node) as connection:
        before = connection.call("CONFIG", "GET", *settings).value()
        expect(connection.call("CONFIG", "SET", *(word for pair in settings.items() for word in pair)).value(), "OK")
        try:
            yield connection
        finally:
            expect(connection.call("CONFIG", "SET", *before).value(), "OK")
