"""celery_load.py URL: starts six workers. For each number on the input, it runs that many tasks, and prints the seconds."""
import os
import signal
import sys
import time
import zlib

import redis
from celery import Celery

WORKERS = 6

app = Celery("load", broker=sys.argv[1])
server = redis.Redis.from_url(sys.argv[1])
# The benchmark's sides can share a cluster.
queue = app.conf.task_default_queue = f"celery{zlib.crc32(sys.argv[1].encode())}"
done_reader, done_writer = os.pipe()


@app.task(name="report")
def report(mark: str) -> None:
    os.write(done_writer, mark.encode())


def start_worker() -> int:
    if (worker := os.fork()) == 0:
        app.worker_main(["--quiet", "worker", "--pool=solo", "--loglevel=error", f"--hostname=w{os.getpid()}",
                         "--without-gossip", "--without-mingle", "--without-heartbeat"])
        os._exit(1)
    return worker


def run(count: int) -> float:
    """The tasks wait in another list, so that the one producer does not limit the rate."""
    for _ in range(count):
        report.apply_async(["."], queue=f"{queue}-waiting")
    began = time.perf_counter()
    server.rename(f"{queue}-waiting", queue)
    while count > 0:
        count -= len(os.read(done_reader, count))
    return time.perf_counter() - began


workers = [start_worker() for _ in range(WORKERS)]
signal.signal(signal.SIGALRM, lambda *_: sys.exit("The tasks do not end."))
try:
    for line in sys.stdin:
        signal.alarm(120)
        print(run(int(line)), flush=True)
        signal.alarm(0)
finally:
    for worker in workers:
        os.kill(worker, signal.SIGKILL)
