"""Sends the workloads' calls through redis-py."""
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from adapter import CallError


class RedisPy:
    """Has the interface of an Adapter, but runs in the test's own process."""

    def __init__(self, port):
        # By default, redis-py 6 sends a command again after a broken connection, so it may run twice.
        self.client = redis.Redis("127.0.0.1", port, decode_responses=True, socket_timeout=120,
                                  retry=Retry(NoBackoff(), 0))
        self.pipeline = self.client.pipeline()

    def call(self, method, argument):
        try:
            return getattr(self, method)(argument)
        except (redis.ResponseError, redis.ConnectionError, redis.WatchError) as error:
            self.pipeline.reset()
            raise CallError(str(error)) from error

    def command(self, words):
        return self.client.execute_command(*words)

    def watch(self, key):
        """Watches the key and returns its value."""
        self.pipeline.watch(key)
        return self.pipeline.get(key)

    def multi(self, commands):
        """Returns the replies, or None if a watched key has changed."""
        self.pipeline.multi()
        for words in commands:
            self.pipeline.execute_command(*words)
        try:
            return self.pipeline.execute()
        except redis.WatchError as error:
            if "Watched variable changed" not in str(error):  # redis-py also raises it for a broken connection
                raise
            return None
