"""Data that comes from Redis over TLS."""
import os
import subprocess

import cluster
import tls_cluster
from redis_server import RedisServer
from tls_tools import call, changed, expect, log_of, other_authority


def a_file_is_imported(nodes):
    value = os.urandom(500_000).hex()
    with RedisServer() as source, changed(nodes, 0, {"requirepass": "sesame"}) as connection:
        source.call("SET", "imported", value)
        source.call("SAVE")

        def run(*options):
            return subprocess.run([nodes.program, "--import", source.folder / "dump.rdb", "--port", str(nodes.ports[0]),
                                   "--password", "sesame", *options], capture_output=True, text=True, timeout=60)

        for options, error in [([], "Nothing was imported"), (["--tls"], "needs --cacert"),
                               (["--cacert", nodes.client.ca], "need --tls"),
                               (["--tls", "--cacert", nodes.client.ca], "Nothing was imported"),
                               (nodes.client._replace(ca=other_authority(nodes).cert).options(), "verify failed"),
                               ([*nodes.client.options(), "--user", "nobody"], "WRONGPASS")]:
            ended = run(*options)
            assert ended.returncode == 1 and error in ended.stderr, ended
        expect(run(*nodes.client.options(), "--user", "default").returncode, 0)
        expect(connection.call("GETDEL", "imported").value(), value)


def a_redis_is_followed(_):
    port, value = cluster.free_ports(1)[0], os.urandom(500_000).hex()
    with tls_cluster.running(1, ["--tls-replication", "yes"]) as nodes:
        settings = nodes.authority.issue("source").settings()
        with RedisServer("--tls-port", port, "--repl-diskless-sync-delay", 0, *settings) as source:
            source.call("SET", "before", value)
            with changed(nodes, 0, {"tls-ca-cert-file": other_authority(nodes).cert}) as connection:
                expect(connection.call("REPLICAOF", "localhost", str(port)).value(), "OK")
                cluster.expect_soon(lambda: "verify failed" in log_of(nodes, 0), "an unknown source is refused")
            cluster.expect_soon(lambda: call(nodes, 0, "GET", "before") == value, "the snapshot has arrived")
            source.call("SET", "after", value)
            cluster.expect_soon(lambda: call(nodes, 0, "GET", "after") == value, "the command has arrived")


CHECKS = [a_file_is_imported, a_redis_is_followed]
