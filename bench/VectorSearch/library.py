"""Indexes the vectors on standard input with hnswlib, and answers each line "stride width" with the CPU time and the results."""
import sys
import time

import hnswlib
import numpy

DIMENSIONS = 784
vectors, queries = (
    numpy.frombuffer(sys.stdin.buffer.read(int(count) * DIMENSIONS * 4), "<f4").reshape(-1, DIMENSIONS) for count in sys.argv[1:]
)
index = hnswlib.Index("l2", DIMENSIONS)
index.init_index(len(vectors), M=16, ef_construction=200)
index.add_items(vectors, num_threads=1)
hidden: set[int] = set()
for line in sys.stdin.buffer:
    stride, width = map(int, line.split())
    # Marks filter as a callback does, without the time that Python would add.
    wanted = {image for image in range(len(vectors)) if image % stride}
    for image in wanted ^ hidden:
        (index.mark_deleted if image in wanted else index.unmark_deleted)(image)
    hidden = wanted
    index.set_ef(width)
    before = time.process_time()
    found, _ = index.knn_query(queries, k=10, num_threads=1)
    print(time.process_time() - before, *found.flatten(), flush=True)
