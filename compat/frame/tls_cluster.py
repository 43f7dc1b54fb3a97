"""A cluster that speaks nothing but TLS, to clients and between its nodes."""
from __future__ import annotations

import contextlib
from typing import Iterator, Sequence

import resp
from certificates import Authority
from cluster import Cluster


class TlsCluster(Cluster):
    """`ports` and `cluster_ports` are TLS ports. Nodes show the certificate `node`, and clients can show `client`."""

    def __init__(self, program: str, root: str, ports: Sequence[int], cluster_ports: Sequence[int],
                 defaults: Sequence[str], settings: Sequence[str]) -> None:
        self.authority = Authority(f"{root}/authority")
        self.node, self.client = self.authority.issue("node"), self.authority.issue("client")
        super().__init__(program, root, ports, cluster_ports,
                         [*defaults, *self.node.settings(), "--tls-cluster", "yes"], settings)

    def port_settings(self, node: int) -> list[object]:
        return ["--port", 0, "--tls-port", self.ports[node],
                "--cluster-client-tls-port", self.cluster_ports[node] if self.cluster_ports else 0]

    def connect(self, node: int, ports: Sequence[int] = ()) -> resp.Connection:
        return resp.Connection((ports or self.ports)[node], tls=self.client.context())

    def ask(self, node: int, line: str, ports: Sequence[int] = ()) -> str:
        with contextlib.suppress(OSError), self.connect(node, ports) as connection:
            reply = connection.exchange(line.encode() + b"\r\n")
            return reply.text.decode() if reply.kind == "bulk string" else ""
        return ""


@contextlib.contextmanager
def running(nodes: int = 3, settings: Sequence[str] = ()) -> Iterator[TlsCluster]:
    """Like cluster.running(), always with cluster ports."""
    cluster = TlsCluster.create(nodes, settings, cluster_ports=True)
    assert isinstance(cluster, TlsCluster)
    with cluster.closing():
        yield cluster
