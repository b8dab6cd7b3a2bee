"""Celery, RQ, Django's cache and redis-py as run.py uses them: python_app.py NAME enqueue|work."""
from __future__ import annotations

import json
import os
import sys
from typing import Any, Callable

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

SETTINGS: dict[str, Any] = json.loads(os.environ["SETTINGS"])
Enqueue = Callable[[int], object]
# The advice of the manual: leave a sentinel that does not answer at once, and keep RQ from using BLMOVE.
SENTINEL_KWARGS = {"retry": Retry(NoBackoff(), 0), "socket_timeout": 0.5} if SETTINGS["advised"] else {}
RQ_QUEUES = ["default", "spare"] if SETTINGS["advised"] else ["default"]


def note(number: int) -> None:
    with open(SETTINGS["done"], "a", encoding="ascii") as done:
        done.write(f"{number}\n")


def connect() -> redis.Redis:
    if not SETTINGS["sentinels"]:
        return redis.Redis(SETTINGS["host"], SETTINGS["port"], SETTINGS["db"])
    sentinels = redis.Sentinel([(host, port) for host, port in SETTINGS["sentinels"]], sentinel_kwargs=SENTINEL_KWARGS)
    return sentinels.master_for("mymaster", db=SETTINGS["db"])


def use_celery(works: bool) -> Enqueue:
    from celery import Celery

    sentinels = ";".join(f"sentinel://{host}:{port}/{SETTINGS['db']}" for host, port in SETTINGS["sentinels"])
    app = Celery("notes", broker=sentinels or f"redis://{SETTINGS['host']}:{SETTINGS['port']}/{SETTINGS['db']}")
    if sentinels:
        app.conf.broker_transport_options = {"master_name": "mymaster", "sentinel_kwargs": SENTINEL_KWARGS}
    task = app.task(name="note")(note)
    if works:
        app.worker_main(["worker", "--hostname", f"db{SETTINGS['db']}@localhost"])
    return task.delay


def use_rq(works: bool) -> Enqueue:
    from rq import Queue, SimpleWorker, Worker

    queue = Queue(connection=connect())
    if works:
        (Worker if SETTINGS["forks"] else SimpleWorker)(RQ_QUEUES, connection=queue.connection).work()
    return lambda number: queue.enqueue("python_app.note", number)


def use_django(_: bool) -> Enqueue:
    from django.conf import settings
    from django.core.cache import cache

    location = f"redis://{SETTINGS['host']}:{SETTINGS['port']}/{SETTINGS['db']}"
    settings.configure(CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": location}})

    def store(number: int) -> None:
        kept, passing = {f"left:{number}": number, f"right:{number}": number}, [f"page:{number}", f"hits:{number}"]
        cache.set_many(kept, timeout=86_400)
        cache.set(passing[0], "text")
        cache.add(passing[1], 0)
        cache.incr(passing[1])
        cache.delete_many(passing)
        if (found := cache.get_many([*kept, *passing])) != kept:
            sys.exit(f"The cache has {found} instead of {kept}")

    return store


def use_list(_: bool) -> Enqueue:
    client = connect()
    return lambda number: client.rpush("redis-py", number)


def main(name: str, role: str) -> None:
    enqueue = {"celery": use_celery, "rq": use_rq, "django": use_django, "redis-py": use_list}[name](role == "work")
    for line in sys.stdin:
        try:
            enqueue(int(line))
            print("ok", flush=True)
        except Exception as fault:  # Each library has other classes. run.py counts the answer as a failure.
            print(type(fault).__name__, repr(str(fault)), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
