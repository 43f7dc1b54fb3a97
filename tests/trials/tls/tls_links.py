"""Links between nodes: who gets one, and how a running cluster changes over.

With ORRERY_OLD_SERVER, the change to TLS begins with nodes of that program, and upgrades them on the way.
"""
import concurrent.futures
import contextlib
import os
import signal
import threading

import cluster
import resp
from certificates import Authority
from tls_tools import call, changed, expect, log_of, other_authority


@contextlib.contextmanager
def newcomer(nodes, settings):
    """A node that tries to join. Yields a function that returns its log."""
    lone = cluster.Cluster(nodes.program, nodes.root, cluster.free_ports(1) + nodes.ports[:1], [], [], settings)
    lone.start(0)
    try:
        yield lambda: log_of(lone, 0) if os.path.exists(lone.log(0)) else ""
    finally:
        lone.end(0, signal.SIGKILL)


def expect_refused(nodes, settings, its_line, our_line):
    with newcomer(nodes, settings) as log:
        cluster.expect_soon(lambda: its_line in log(), f"it logs '{its_line}'")
        cluster.expect_soon(lambda: our_line in log_of(nodes, 0), f"we log '{our_line}'")
    expect(nodes.info(0)["members_alive"], "3")


def a_plain_node_is_refused(nodes):
    expect_refused(nodes, [], "it takes only links with TLS", "it does not use TLS")


def a_node_of_another_authority_is_refused(nodes):
    foreign = other_authority(nodes).issue("foreign")._replace(ca=nodes.node.ca)
    with changed(nodes, 0, {"tls-auth-clients": "no"}):
        expect_refused(nodes, [*foreign.settings(), "--tls-cluster", "yes"], "no link to the node", "verify failed")


def a_dialler_checks_the_certificate_too(nodes):
    doubting = nodes.node._replace(ca=other_authority(nodes).cert)
    expect_refused(nodes, [*doubting.settings(), "--tls-cluster", "optional"], "verify failed", "unknown ca")


def a_certificate_does_not_replace_the_secret(nodes):
    expect_refused(nodes, [*nodes.client.settings(), "--tls-cluster", "yes", "--peer-secret", "guess"],
                   "secrets differ", "secrets differ")


def links_return_after_a_peer_hung_in_the_handshake(nodes):
    os.kill(nodes.pid(1), signal.SIGSTOP)
    nodes.end(2, signal.SIGKILL)
    nodes.start(2)
    cluster.expect_soon(lambda: "no greeting within" in log_of(nodes, 2), "the handshake is given up")
    nodes.end(1, signal.SIGKILL)
    cluster.expect_soon(lambda: nodes.info(2).get("members_alive") == "2", "two nodes remain")
    nodes.start(1)
    assert nodes.wait()
    cluster.expect_soon(lambda: call(nodes, 1, "SET", "back", "yes") == "OK", "it writes")
    assert nodes.agree()


def plain_call(nodes, node, *words):
    with resp.Connection(nodes.ports[node]) as connection:
        return connection.call(*words).value()


def await_all_links(nodes):
    """Each loop has a link to each peer."""
    def has_all(node):
        return len(plain_call(nodes, node, "CLUSTER", "LINKS")) == 2 * (2 + node % 2)

    assert nodes.wait()
    cluster.expect_soon(lambda: all(map(has_all, range(3))), "all links are up")


@contextlib.contextmanager
def under_load(nodes):
    """Writes to all nodes, and then checks that each acknowledged write is there."""
    stop, acknowledged = threading.Event(), []

    def write():
        count = 0
        while not stop.wait(0.005):
            count += 1
            with contextlib.suppress(OSError):
                if plain_call(nodes, count % 3, "SET", f"key{count}", "value") == "OK":
                    acknowledged.append(f"key{count}")

    def await_writes():
        await_all_links(nodes)
        goal = len(acknowledged) + 10
        cluster.expect_soon(lambda: len(acknowledged) >= goal, "writes go on")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            yield await_writes
        finally:
            stop.set()
        writer.result()
    assert nodes.agree()
    expect(plain_call(nodes, 0, "EXISTS", *acknowledged), str(len(acknowledged)))


def set_one_by_one(nodes, await_writes, *words):
    for node in range(3):
        expect(plain_call(nodes, node, "CONFIG", "SET", *words), "OK")
        await_writes()


def a_cluster_changes_to_tls_node_by_node():
    nodes = cluster.Cluster.create(program=os.environ.get("ORRERY_OLD_SERVER"))
    with nodes.closing(), under_load(nodes) as await_writes:
        nodes.program = os.environ["ORRERY_SERVER"]
        nodes.settings = [*Authority(nodes.root + "/authority").issue("node").settings(), "--tls-cluster", "optional"]
        for node in 1, 0, 2:  # node 1 has a surplus loop, which nobody dials
            nodes.end(node)
            nodes.start(node)
            await_writes()
        set_one_by_one(nodes, await_writes, "tls-cluster", "yes")


def tls_and_secrets_change_without_a_restart():
    with cluster.running() as nodes, under_load(nodes) as await_writes:
        files = [word.removeprefix("--") for word in Authority(nodes.root + "/authority").issue("node").settings()]
        set_one_by_one(nodes, await_writes, *files, "tls-cluster", "optional")
        set_one_by_one(nodes, await_writes, "tls-cluster", "yes")
        assert "links must have TLS now" in log_of(nodes, 0)
        for secret in "first", "second":
            set_one_by_one(nodes, await_writes, "peer-secret-next", secret)
            set_one_by_one(nodes, await_writes, "peer-secret", secret, "peer-secret-next", "")
        expect(plain_call(nodes, 2, "CONFIG", "SET", "peer-secret", "first"), "OK")
        cluster.expect_soon(lambda: nodes.info(0)["members_alive"] == "2", "the old secret is worthless")
        expect(plain_call(nodes, 2, "CONFIG", "SET", "peer-secret", "second", "peer-secret-next", "third"), "OK")
        await_writes()


CHECKS = [a_plain_node_is_refused, a_node_of_another_authority_is_refused, a_dialler_checks_the_certificate_too,
          a_certificate_does_not_replace_the_secret, links_return_after_a_peer_hung_in_the_handshake]
CHANGES = [a_cluster_changes_to_tls_node_by_node, tls_and_secrets_change_without_a_restart]
