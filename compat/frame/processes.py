"""What all launchers need: ports, child processes that do not outlive the test, and waiting for conditions."""
import concurrent.futures
import contextlib
import ctypes
import os
import signal
import socket
import subprocess
import time
from typing import Any, Callable, Iterable

PEER_PORT_OFFSET = 10000
START_SECONDS = 60
STOP_SECONDS = 30
# These ports and their peer ports are below the range from which the system assigns ports.
PORTS = range(11000, 21000)
PR_SET_PDEATHSIG = 1

_claims: list[socket.socket] = []
_libc = ctypes.CDLL(None)
# The kernel signals a child when the thread that started it ends, so one lasting thread starts all of them.
_starter = concurrent.futures.ThreadPoolExecutor(1)


class StartError(RuntimeError):
    """A server has exited, or does not serve in time."""


def wait_until(condition: Callable[[], object], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.05)
    return True


def expect_soon(condition: Callable[[], object], what: str, seconds: float = 60) -> None:
    if not wait_until(condition, seconds):
        raise AssertionError(f"timed out waiting until {what}")


def _is_free(port: int) -> bool:
    with socket.socket() as probe:
        # Like servers do, so that an old connection in TIME_WAIT does not block the port.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def _claim(port: int) -> bool:
    """The port of a server that is down looks free. So a test holds the UDP port of the same number until it exits.
    The C++ tests do the same (tests/cluster/processes.cpp)."""
    claim = socket.socket(type=socket.SOCK_DGRAM)
    try:
        claim.bind(("127.0.0.1", port))
    except OSError:
        claim.close()
        return False
    _claims.append(claim)
    return True


def free_ports(count: int) -> list[int]:
    """Returns free ports whose peer ports are free, too. No other test gets them while this process lives."""
    begin = os.getpid() * 89 % len(PORTS)
    ports = []
    for port in (*PORTS[begin:], *PORTS[:begin]):
        if _claim(port) and _is_free(port) and _is_free(port + PEER_PORT_OFFSET):
            ports.append(port)
            if len(ports) == count:
                return ports
    raise StartError("no free ports")


def spawn(words: Iterable[object], last_signal: int = signal.SIGKILL, **options: Any) -> subprocess.Popen[Any]:
    """Like subprocess.Popen, but the child gets `last_signal` when this process ends for any reason."""
    arguments = [str(word) for word in words]
    options["preexec_fn"] = lambda: _libc.prctl(PR_SET_PDEATHSIG, last_signal)
    return _starter.submit(lambda: subprocess.Popen(arguments, **options)).result()


def start_server(words: Iterable[object], folder: str, output: str) -> subprocess.Popen[bytes]:
    """Starts a server in the folder, and appends what it prints to the file `output` there. The server gets a session
    of its own, so that Ctrl-C reaches only this process, which then stops its servers in order."""
    program, *arguments = map(str, words)
    with open(os.path.join(folder, output), "ab") as file:
        return spawn([os.path.abspath(program) if "/" in program else program, *arguments], cwd=folder,
                     stdin=subprocess.DEVNULL, stdout=file, stderr=file, start_new_session=True)


def end_server(server: subprocess.Popen[bytes], how: int) -> None:
    """Signals a server of start_server() and its children, and waits until it has exited. It may be paused."""
    if server.poll() is not None:
        return
    with contextlib.suppress(ProcessLookupError, subprocess.TimeoutExpired):
        os.killpg(server.pid, how)
        os.killpg(server.pid, signal.SIGCONT)
        server.wait(STOP_SECONDS)
    server.kill()
    server.wait()


def last_words(path: str) -> str:
    """Returns the end of a log, for an error message."""
    with open(path, errors="replace") as file:
        return file.read()[-600:]


def exit_on_sigterm() -> None:
    """Makes SIGTERM leave all with blocks, as Ctrl-C does, so that they clean up."""

    def leave(*_: object) -> None:
        raise SystemExit(128 + signal.SIGTERM)

    signal.signal(signal.SIGTERM, leave)
