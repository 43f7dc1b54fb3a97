"""Following with a disk that fills up. Mounting the disk requires root."""
import contextlib
import os
import shutil
import subprocess
import tempfile

import source
from source import await_field, cluster, confirmed, connect, expect_error, follow, port_of


@contextlib.contextmanager
def small_disk(nodes, node):
    """Moves the node to a file system of 64 MB. Yields the path for a file that fills it."""
    folder = nodes.dir(node)
    nodes.end(node)
    with tempfile.TemporaryDirectory() as aside:
        shutil.copytree(folder, aside, dirs_exist_ok=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", folder], check=True)
        try:
            shutil.copytree(aside, folder, dirs_exist_ok=True)
            nodes.start(node)
            assert nodes.wait()
            yield os.path.join(folder, "ballast")
        finally:
            nodes.end(node)
            subprocess.run(["umount", folder], check=True)


def fill(path):
    with open(path, "wb", buffering=0) as ballast, contextlib.suppress(OSError):
        while True:
            ballast.write(bytes(65536))


def full_disk():
    """another node takes over from a linking node whose disk is full, and no node calls the copy verified meanwhile"""
    with cluster.running(3) as nodes, source.server() as master, small_disk(nodes, 0) as ballast:
        full, other = connect(nodes.ports[0]), connect(nodes.ports[1])
        follow(full, port_of(master))
        await_field(full, "follow_verified", "1")
        fill(ballast)
        for number in range(100):
            master.rpush("queue", f"{number:>1000}")
        cluster.expect_soon(lambda: "disk_state:failed" in nodes.ask(0, "INFO persistence"), "a write fails")
        info = full.info("replication")
        assert (info["follow_verified"], info["master_link_status"]) == (0, "down"), info
        expect_error("", full.slaveof)  # a member is down, or the node cannot store the catalog
        cluster.expect_soon(lambda: nodes.ask(1, "LINDEX queue 99"), "another node has taken over")
        os.remove(ballast)
        await_field(other, "follow_verified", "1")
        assert confirmed(master)
        other.slaveof()
        source.compare([master], other)
