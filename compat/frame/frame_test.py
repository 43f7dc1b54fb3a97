#!/usr/bin/env python3
"""Tests the RESP reader and the launchers. ORRERY_SERVER selects the server program."""
import io
import os
import signal
import subprocess
import sys
import tempfile
import unittest

import cluster
import processes
import resp
from redis_server import RedisServer

HERE = os.path.dirname(os.path.abspath(__file__))


def parse(data: bytes) -> resp.Reply:
    return resp.read(io.BytesIO(data))


class ReaderTest(unittest.TestCase):
    def test_reads_nested_replies(self) -> None:
        reply = parse(b"%1\r\n$4\r\na\r\nb\r\n~2\r\n:1\r\n_\r\n")
        self.assertEqual([(key.kind, value.kind) for key, value in reply.pairs()], [("bulk string", "set")])
        self.assertEqual(reply.value(), ["a\r\nb", ["1", None]])

    def test_tells_the_nulls_apart(self) -> None:
        self.assertEqual([parse(data).kind for data in (b"_\r\n", b"$-1\r\n", b"*-1\r\n")],
                         ["null", "RESP2 null bulk string", "RESP2 null array"])

    def test_an_attribute_includes_its_reply(self) -> None:
        self.assertEqual(parse(b"|1\r\n+ttl\r\n:3\r\n+OK\r\n").value(), ["ttl", "3", "reply", "OK"])

    def test_a_reply_that_is_cut_off_is_an_error(self) -> None:
        whole = b"*2\r\n:1\r\n$2\r\nab\r\n"
        for size in range(len(whole)):
            self.assertRaises(ConnectionError, parse, whole[:size])


class LauncherTest(unittest.TestCase):
    def test_another_process_does_not_get_our_ports(self) -> None:
        port, = processes.free_ports(1)
        other = f"import processes; processes.PORTS = [{port}]; processes.free_ports(1)"
        done = subprocess.run([sys.executable, "-c", other], cwd=HERE, capture_output=True, text=True)
        self.assertIn("no free ports", done.stderr)

    def test_a_server_that_exits_is_reported_with_its_output(self) -> None:
        with self.assertRaisesRegex(processes.StartError, "no-such-setting"):
            RedisServer("--no-such-setting", "1")
        with tempfile.TemporaryDirectory() as folder, self.assertRaisesRegex(processes.StartError, "no-such-setting"):
            cluster.Cluster.create(1, ["--no-such-setting", "1"], below=folder)

    def test_a_restarted_node_ends_with_a_killed_launcher(self) -> None:
        script = """for action in "kill 0" "start 0" wait; do "$COMPAT_CLUSTER" $action; done
                    echo $COMPAT_PORTS; exec cat"""
        with tempfile.TemporaryDirectory() as folder, processes.spawn(
                [f"{HERE}/cluster.py", "--nodes", 1, "--", "sh", "-ec", script], env=dict(os.environ, TMPDIR=folder),
                stdin=subprocess.PIPE, stdout=subprocess.PIPE) as launcher:
            assert launcher.stdout
            port = int(launcher.stdout.readline())
            self.assertEqual(resp.ask(port, "ECHO here", processes.START_SECONDS), "here")
            launcher.send_signal(signal.SIGKILL)
            processes.expect_soon(lambda: resp.try_line(port, "PING") is None, "the node has ended")


if __name__ == "__main__":
    unittest.main()
