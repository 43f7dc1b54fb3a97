"""Three ways to keep a Redis up. All append to a log that they sync every second, and suspect a node after a second.

Each has kill(), which ends a master with SIGKILL, revive(), which starts it again with its data, and port_for(), which
finds a key's server as a client library would."""
import binascii
import contextlib
import os
import random
import signal

import cluster
import redis_server
import resp

REDIS = os.environ.get("ORRERY_REDIS_SERVER", "redis-server")


def ask_any(ports, line):
    for port in random.sample(ports, len(ports)):
        reply = resp.try_line(port, line, 0.5)
        if reply and reply.kind != "error":
            return reply.value()
    raise ConnectionError(f"no answer to {line}")


class Orrery:
    name = "Orrery, 3 nodes"

    def __init__(self, stack, _):
        self.nodes = cluster.Cluster.create(3, defaults=[])
        stack.enter_context(self.nodes.closing())
        self.victim = -1

    def kill(self):
        self.victim = (self.victim + 1) % 3
        self.nodes.end(self.victim, signal.SIGKILL)

    def revive(self):
        self.nodes.start(self.victim)

    def port_for(self, _):
        return random.choice(self.nodes.ports)


class Redis:
    def __init__(self, stack, folder, count, config):
        self.servers = []
        stack.callback(lambda: [server.close() for server in self.servers])
        for index in range(count):
            os.mkdir(os.path.join(folder, str(index)))
            self.servers.append(redis_server.RedisServer(program=REDIS, folder=os.path.join(folder, str(index)),
                                                         config='save ""\nappendonly yes\n' + config))
        self.ports = [server.port for server in self.servers]
        self.victim = None

    def kill(self):
        self.victim = self.ports.index(self.port_for(str(random.random())))
        self.servers[self.victim].close()

    def revive(self):
        dead = self.servers[self.victim]
        self.servers[self.victim] = redis_server.RedisServer(program=REDIS, folder=str(dead.folder), port=dead.port,
                                                             config=dead.config_file.read_text())

    def await_replicas(self, count):
        def linked():
            return sum("master_link_status:up" in resp.ask(port, "INFO replication") for port in self.ports)

        cluster.expect_soon(lambda: linked() == count, "the replicas have their data")


class Sentinel(Redis):
    name = "Redis, a master, 2 replicas and 3 Sentinels"

    def __init__(self, stack, folder):
        super().__init__(stack, folder, 3, "")
        for replica in self.servers[1:]:
            replica.call("REPLICAOF", "127.0.0.1", self.ports[0])
            replica.call("CONFIG", "REWRITE")
        self.await_replicas(2)
        config = (f"sentinel monitor main 127.0.0.1 {self.ports[0]} 2\nsentinel down-after-milliseconds main 1000\n"
                  "sentinel failover-timeout main 5000\n")
        self.sentinels = [stack.enter_context(redis_server.RedisServer("--sentinel", program=REDIS, config=config)).port
                          for _ in range(3)]
        cluster.expect_soon(lambda: all("slaves=2,sentinels=3" in resp.ask(port, "INFO") for port in self.sentinels),
                            "the Sentinels know all servers")

    def port_for(self, _):
        return int(ask_any(self.sentinels, "SENTINEL GET-MASTER-ADDR-BY-NAME main")[1])


class RedisCluster(Redis):
    name = "Redis Cluster, 3 masters and 3 replicas"

    def __init__(self, stack, folder):
        super().__init__(stack, folder, 6,
                         "cluster-enabled yes\ncluster-node-timeout 1000\ncluster-require-full-coverage no\n")
        masters, replicas = self.servers[:3], self.servers[3:]
        redis_server.form_cluster(masters, replicas)
        for master, replica in zip(masters, replicas):
            cluster.expect_soon(lambda: self.try_replicating(master, replica), "the replica knows its master")
        self.await_replicas(3)
        redis_server.await_cluster(self.servers)

    @staticmethod
    def try_replicating(master, replica):
        with contextlib.suppress(resp.ReplyError):
            return replica.call("CLUSTER", "REPLICATE", master.call("CLUSTER", "MYID").value())

    def port_for(self, key):
        slot = binascii.crc_hqx(key.encode(), 0) % redis_server.SLOTS
        for first, last, master, *_ in ask_any(self.ports, "CLUSTER SLOTS"):
            if int(first) <= slot <= int(last):
                return int(master[1])
        raise ConnectionError(f"slot {slot} has no master")
