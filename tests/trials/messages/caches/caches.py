"""Client-side caches. read(keys) returns the values, from the cache where possible, and the number of hits.

Nothing but an invalidation removes an entry, so a single lost invalidation leaves a value stale for good.
"""
import os

from adapter import Adapter
from resp import ReplyError
from resp3 import Connection

# For each way to use tracking: its options, and the commands that read a key. The value comes last in the last reply.
MODES = {
    "default": ("", ["GET {0}"]),
    "several slots": ("", ["MGET other {0}"]),
    "transaction": ("", ["MULTI", "GET other", "GET {0}", "EXEC"]),
    "script": ("", ["""EVAL_RO "return redis.call('get', KEYS[1])" 1 {0}"""]),
    "OPTIN": ("OPTIN", ["CLIENT CACHING YES", "MULTI", "PTTL {0}", "GET {0}", "EXEC"]),
    "OPTOUT": ("OPTOUT", ["CLIENT CACHING NO", "GET other", "GET {0}"]),
    "NOLOOP": ("NOLOOP", ["MULTI", "SETNX {0} 0", "GET {0}", "EXEC"]),
    "BCAST": ("BCAST PREFIX key:", ["GET {0}"]),
    "REDIRECT": ("REDIRECT {0}", ["GET {0}"]),
}


class TrackingCache:
    def __init__(self, port, mode):
        options, self.commands = MODES[mode]
        self.values = {}
        self.reader = Connection(port, self.invalidate)
        self.listener = Connection(port, self.invalidate) if mode == "REDIRECT" else self.reader
        self.reader.run("CLIENT TRACKING ON " + options.format(self.listener.run("CLIENT ID")))

    def invalidate(self, message):
        for key in message[1] or list(self.values):
            self.values.pop(key, None)

    def read(self, keys):
        self.listener.run("PING")  # takes the invalidations that have arrived
        found = dict(self.values)
        missing = [key for key in keys if key not in found]
        replies = self.reader.pipeline([command.format(key) for key in missing for command in self.commands])
        for key in missing:
            reply = [next(replies) for _ in self.commands][-1]
            found[key] = reply[-1] if isinstance(reply, list) else reply
            if not isinstance(found[key], ReplyError):
                self.values[key] = found[key]
        return [found[key] for key in keys], len(keys) - len(missing)


class NodeRedisCache:
    def __init__(self, port, package):
        self.adapter = Adapter(["node", os.path.join(os.path.dirname(__file__), "node_redis.js"), port, package])

    def read(self, keys):
        return self.adapter.call("read", keys)
