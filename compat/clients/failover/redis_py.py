"""redis_py.py TIMEOUT plain|cluster PORT..."""
import json
import logging
import sys

from redis import Redis
from redis.cluster import ClusterNode, RedisCluster

logging.disable()  # it logs redirections
timeout, mode, *ports = sys.argv[1:]
options = {"decode_responses": True, "socket_timeout": int(timeout)}
if mode == "plain":
    client = Redis("127.0.0.1", ports[0], **options)
else:
    # By default, 4.3.4 never recovers from the loss of the first node in its slot map (docs/use/clients.md).
    client = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", int(port)) for port in ports],
                          dynamic_startup_nodes=False, **options)
methods = {"connect": client.ping, "set": client.set, "get": client.get,
           "scan": lambda pattern: list(client.scan_iter(pattern))}

for line in sys.stdin:
    method, *arguments = json.loads(line)
    try:
        answer = {"result": methods[method](*arguments)}
    except Exception as error:  # clients may raise anything
        answer = {"error": str(error)}
    print(json.dumps(answer), flush=True)
