"""Three nodes whose links have a delay, as between machines. It needs no privileges: a relay holds the bytes back."""
from __future__ import annotations

import asyncio
import contextlib
import multiprocessing
import os
import selectors
import sys
import time
from collections.abc import Iterator, Sequence
from functools import partial

import systems

sys.path.insert(0, os.path.join(systems.ROOT, "compat/frame"))
import cluster  # noqa: E402
import processes  # noqa: E402

NODES = 3


async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, seconds: float) -> None:
    under_way: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def deliver() -> None:
        with contextlib.closing(writer):
            while (piece := await under_way.get())[1]:
                await asyncio.sleep(piece[0] - time.monotonic())
                writer.write(piece[1])

    delivery = asyncio.create_task(deliver())
    with contextlib.suppress(OSError):
        while data := await reader.read(1 << 20):
            under_way.put_nowait((time.monotonic() + seconds, data))
    under_way.put_nowait((0, b""))
    await delivery


async def link(port: int, seconds: float, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError):
        its_reader, its_writer = await asyncio.open_connection("127.0.0.1", port)
        await asyncio.gather(pass_on(reader, its_writer, seconds), pass_on(its_reader, writer, seconds))


def relay(peer_ports: dict[int, int], seconds: float) -> None:
    """Passes the connections to each key of `peer_ports` on to its value."""
    async def serve() -> None:
        servers = [await asyncio.start_server(partial(link, behind, seconds), "127.0.0.1", port, reuse_address=True)
                   for port, behind in peer_ports.items()]
        await asyncio.gather(*(server.serve_forever() for server in servers))

    # The timeouts of epoll are whole milliseconds.
    asyncio.SelectorEventLoop(selectors.SelectSelector()).run_until_complete(serve())


class FarCluster(cluster.Cluster):
    """Each node announces its usual peer port. The relay listens there, and the node on one of `hidden_ports`."""

    hidden_ports: list[int] = []

    def port_settings(self, node: int) -> list[object]:
        return [*super().port_settings(node), "--peer-port", self.hidden_ports[node],
                "--cluster-announce-bus-port", self.ports[node] + processes.PEER_PORT_OFFSET]


@contextlib.contextmanager
def running(program: str, threads: int, round_trip_seconds: float,
            settings: Sequence[str] = ()) -> Iterator[systems.System]:
    ports = processes.free_ports(NODES)
    FarCluster.hidden_ports = processes.free_ports(NODES)
    peer_ports = {port + processes.PEER_PORT_OFFSET: hidden for port, hidden in zip(ports, FarCluster.hidden_ports)}
    relaying = multiprocessing.get_context("spawn").Process(target=relay, args=(peer_ports, round_trip_seconds / 2),
                                                            daemon=True)
    relaying.start()
    try:
        nodes = FarCluster.create(NODES, ["--threads", str(threads), *settings], ports=ports, program=program,
                                  defaults=[])
        with nodes.closing():
            yield systems.System("far nodes", nodes.ports, [nodes.pid(node) for node in range(NODES)])
    finally:
        relaying.terminate()
