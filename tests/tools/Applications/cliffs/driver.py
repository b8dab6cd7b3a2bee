"""The Python libraries of run.py. Each client is a process."""
import multiprocessing
import os
import sys
import uuid

import redis

LIBRARY, URL, CLIENTS = sys.argv[1], sys.argv[2], int(sys.argv[3])
BULK = 200


def bulks(count: int) -> list[int]:
    return [min(BULK, count - done) for done in range(0, count, BULK)]


class Celery:
    """A client takes and acknowledges tasks through Celery's transport, as a worker does."""

    def __init__(self) -> None:
        import celery
        self.app = celery.Celery(broker=URL)

    def add(self, count: int) -> None:
        with self.app.producer_or_acquire() as producer:
            for number in range(count):
                self.app.send_task("note", [number], producer=producer)

    def work(self, count: int) -> None:
        with self.app.connection_for_read() as connection, connection.SimpleQueue(self.app.amqp.queues["celery"]) as queue:
            for _ in range(count):
                queue.get(timeout=60).ack()


class Rq:
    def __init__(self) -> None:
        import rq
        self.queue, self.new_worker = rq.Queue(connection=redis.Redis.from_url(URL)), rq.SimpleWorker

    def add(self, count: int) -> None:
        for size in bulks(count):
            self.queue.enqueue_many([self.queue.prepare_data("math.sqrt", [number]) for number in range(size)])

    def work(self, count: int) -> None:
        worker = self.new_worker([self.queue], connection=self.queue.connection)
        worker.work(burst=True, max_jobs=count, logging_level="WARNING")
        assert int(self.queue.connection.hget(worker.key, "successful_job_count")) == count


class Django:
    """The backlog is cached pages."""

    def __init__(self) -> None:
        from django.core.cache.backends.redis import RedisCache
        self.cache = RedisCache(URL, {"TIMEOUT": 3600})

    def store(self, count: int) -> dict[str, int]:
        pages = {f"page:{uuid.uuid4()}": number for number in range(count)}
        self.cache.set_many(pages)
        return pages

    def add(self, count: int) -> None:
        for size in bulks(count):
            self.store(size)

    def work(self, count: int) -> None:
        for _ in range(count):
            pages = self.store(10)
            assert self.cache.get_many(pages) == pages
            self.cache.delete_many(pages)
            assert not self.cache.get_many(pages)


class Cacheops:
    """The backlog is cached results that depend on one row. Work caches a result for another row, and invalidates that."""

    def __init__(self) -> None:
        import django.conf
        django.conf.settings.configure(
            INSTALLED_APPS=["django.contrib.contenttypes", "django.contrib.auth", "cacheops"],
            DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}},
            CACHEOPS_REDIS=URL, CACHEOPS={"auth.group": {"ops": "all", "timeout": 3600}})
        django.setup()
        import cacheops
        from django.contrib.auth.models import Group
        self.cacheops, self.model = cacheops, Group

    def cached_for(self, row: int):
        return self.cacheops.cached_as(self.model.objects.filter(id=row))(lambda _: uuid.uuid4())

    def add(self, count: int) -> None:
        read = self.cached_for(0)
        for _ in range(count):
            read(uuid.uuid4().hex)

    def work(self, count: int) -> None:
        read = self.cached_for(os.getpid())
        for number in range(count):
            before = read(number)
            assert read(number) == before
            self.cacheops.invalidate_obj(self.model(id=os.getpid()))
            assert read(number) != before


def perform(verb: str, count: int) -> None:
    getattr(library, verb)(count)


library = {"celery": Celery, "rq": Rq, "django": Django, "cacheops": Cacheops}[LIBRARY]()
with multiprocessing.get_context("fork").Pool(CLIENTS) as pool:
    for verb, total in map(str.split, sys.stdin):
        pool.starmap(perform, [(verb, -(-int(total) // CLIENTS))] * CLIENTS, chunksize=1)
        print("done", flush=True)
    pool.close()
    pool.join()
