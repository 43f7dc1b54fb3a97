"""Offers the calls of ../contracts.py for $FRAMEWORK, through the node at $PORT."""
import json
import os
import queue
import sys
import threading

URL = f"redis://127.0.0.1:{os.environ['PORT']}"
WAIT_SECONDS = 15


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
    app = celery.Celery(broker=URL, backend=URL)
    app.conf.update(task_publish_retry=False, broker_transport_options={"max_retries": 1})
    done = queue.SimpleQueue()

    @app.task(name="record", lazy=False, ignore_result=True)
    def record(job):
        done.put(job)

    @app.task(name="upper", lazy=False)
    def upper(text):
        return text.upper()

    def shout(text):
        with app.connection() as fresh:  # a pooled connection may still lead to a node that has died
            assert app.control.ping(connection=fresh, timeout=WAIT_SECONDS, limit=2), "no worker answers remote control"
        return upper.delay(text).get(timeout=WAIT_SECONDS, disable_sync_subtasks=False)

    def push(job, delayed):
        record.apply_async([job], countdown=0.01 if delayed else None)

    def work():
        return [done.get() for _ in range(done.qsize())]

    celery.signals.worker_ready.connect(
        lambda **_: threading.Thread(target=serve, args=[push, work, shout], daemon=True).start(), weak=False)
    # With mingle and gossip, a worker may stop consuming after it reconnects, as it does with Redis.
    app.Worker(pool="solo", quiet=True, hostname=f"worker{os.getpid()}", without_mingle=True,
               without_gossip=True).start()
    os._exit(1)  # stops answering calls as soon as the worker has ended


def run_rq():
    import redis
    import rq
    jobs = rq.Queue(connection=redis.Redis.from_url(URL))
    done = queue.SimpleQueue()

    class Worker(rq.SimpleWorker):
        def execute_job(self, job, source):
            super().execute_job(job, source)
            done.put(job.return_value())  # from the job's stream of results

    def push(job, _delayed):
        jobs.enqueue("os.path.basename", f"/jobs/{job}")

    def work():
        return [done.get() for _ in range(done.qsize())]

    sys.stdout = sys.stderr  # for RQ's log
    threading.Thread(target=serve, args=[push, work], daemon=True).start()
    try:
        Worker([jobs], connection=jobs.connection).work(logging_level="WARNING")
    finally:
        os._exit(1)


{"django-redis": run_django_redis, "limits": run_limits, "celery": run_celery, "celery-results": run_celery,
 "rq": run_rq}[os.environ["FRAMEWORK"]]()
