"""Offers the calls of ../contracts.py for $FRAMEWORK, through the node at $PORT."""
import json
import os
import queue
import sys
import threading

URL = f"redis://127.0.0.1:{os.environ['PORT']}"


def serve(*functions):
    methods = {function.__name__: function for function in functions}
    for line in sys.stdin:
        method, *arguments = json.loads(line)
        try:
            answer = {"result": methods[method](*arguments)}
        except Exception as error:  # frameworks may raise anything
            answer = {"error": repr(error)}
        print(json.dumps(answer), file=sys.__stdout__, flush=True)


def run_django_redis():
    from django.conf import settings
    from django.core.cache import cache
    settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": URL}})

    def increment(name):
        cache.add(name, 0)
        number = cache.incr(name)  # a script
        pages = {f"{name}:{number}:{page}": [page] for page in range(3)}
        cache.set_many(pages)  # MULTI
        assert cache.get_many(pages) == pages
        return number

    serve(increment)


def run_limits():
    import limits
    storage = limits.storage.storage_from_string(URL)
    limiter = limits.strategies.MovingWindowRateLimiter(storage)

    def hit(name, limit):
        return limiter.hit(limits.RateLimitItemPerHour(limit), name)

    serve(hit)


def run_celery():
    import celery
    app = celery.Celery(broker=URL)
    app.conf.update(worker_enable_remote_control=False,  # needs publish/subscribe
                    task_publish_retry=False, broker_transport_options={"max_retries": 1})
    done = queue.SimpleQueue()

    @app.task(name="record", lazy=False)
    def record(job):
        done.put(job)

    def push(job, delayed):
        record.apply_async([job], countdown=0.01 if delayed else None)

    def work():
        return [done.get() for _ in range(done.qsize())]

    celery.signals.worker_ready.connect(
        lambda **_: threading.Thread(target=serve, args=[push, work], daemon=True).start(), weak=False)
    app.Worker(pool="solo", quiet=True, without_gossip=True, without_mingle=True, without_heartbeat=True).start()
    os._exit(1)  # stops answering calls as soon as the worker has ended


{"django-redis": run_django_redis, "limits": run_limits, "celery": run_celery}[os.environ["FRAMEWORK"]]()
