"""Typical use of RQ with its default settings, whose Queue.empty() needs a key group: grouped_queues.py rq PORT."""
import sys

import redis
import rq

db = redis.Redis(host="127.0.0.1", port=int(sys.argv[2]))
queue = rq.Queue(connection=db)
for number in range(5):
    queue.enqueue("math.sqrt", number)
queue.empty()
assert (queue.count, db.keys("rq:job:*")) == (0, [])
jobs = [queue.enqueue("math.sqrt", number * number) for number in range(5)]
rq.SimpleWorker([queue], connection=db).work(burst=True, logging_level="WARNING")
assert [db.hget(job.key, "status") for job in jobs] == [b"finished"] * 5
