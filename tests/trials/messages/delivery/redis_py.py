"""A client for checks.py."""
import json
import sys
import time

import redis

RECONNECT_SECONDS = 0.05


def subscribe(port, channel):
    while True:
        try:
            subscriber = redis.Redis("127.0.0.1", port).pubsub()
            subscriber.subscribe(channel)
            for message in subscriber.listen():
                if message["type"] == "message":
                    print(message["data"].decode(), flush=True)
        except redis.ConnectionError:
            time.sleep(RECONNECT_SECONDS)


def publish(port, channel):
    pipeline = redis.Redis("127.0.0.1", port).pipeline(transaction=False)
    for _, first, end in map(json.loads, sys.stdin):
        for number in range(first, end):
            pipeline.publish(channel, number)
        print(json.dumps({"result": sum(pipeline.execute())}), flush=True)


{"subscribe": subscribe, "publish": publish}[sys.argv[1]](*sys.argv[2:])
