#!/usr/bin/python3
"""Reads and writes 400 keys with redis-py's RedisCluster until the input ends."""
import json
import logging
import os
import sys
import threading

from redis.cluster import ClusterNode, RedisCluster

logging.disable()  # it logs redirections
PORTS = [int(port) for port in os.environ["COMPAT_PORTS"].split()]
KEYS = 400
WORKERS = 4
REPORT_SECONDS = 0.1

errors = {}
done = [0] * WORKERS
stopped = threading.Event()
lock = threading.Lock()


def note(text):
    with lock:
        errors[text] = errors.get(text, 0) + 1


def work(worker):
    """Runs in each thread with its own client, because a shared one is not thread-safe while its slot map changes."""
    client = RedisCluster(startup_nodes=[ClusterNode("127.0.0.1", port) for port in PORTS], decode_responses=True,
                          socket_timeout=10)
    i = worker
    while not stopped.is_set():
        i = (i + WORKERS) % KEYS
        value = f"{worker}:{done[worker]}"  # clients may raise anything
        try:
            client.set(f"key:{i}", value)
            if client.get(f"key:{i}") != value:
                note("a key does not have its last value")
            done[worker] += 2
        except Exception as error:  # clients may raise anything
            note(f"{type(error).__name__}: {error}")
            stopped.wait(0.01)


def report():
    with lock:
        print(json.dumps({"done": sum(done), "errors": errors}), flush=True)


def report_always():
    while not stopped.wait(REPORT_SECONDS):
        report()


def main():
    threads = [threading.Thread(target=work, args=[worker]) for worker in range(WORKERS)]
    threads.append(threading.Thread(target=report_always))
    for thread in threads:
        thread.start()
    sys.stdin.read()
    stopped.set()
    for thread in threads:
        thread.join()
    report()


main()
