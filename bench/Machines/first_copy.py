#!/usr/bin/env python3
"""Compares the first copy of an import with the full copy of a Redis replica, and measures the import's memory. Linux only."""
import argparse
import contextlib
import os
import subprocess
import sys
import time

sys.dont_write_bytecode = True
from backup_cpu import cpu_seconds
from large_shard import MEGABYTE, Shard, family, status_of
from machines import NUMBERS, Machines
from servers import HOST, ask, redis

BATCH_KEYS = 10_000
# Seven in ten keys are strings, and the others are hashes and sorted sets of ten elements. Digits of a hash hardly compress.
FILL = """
for i = ARGV[1], ARGV[2] - 1 do
  local key, text = 'key:' .. i, ''
  while #text < ARGV[3] + 0 do text = text .. redis.sha1hex(key .. #text) end
  if i % 10 < 7 then redis.call('SET', key, text:sub(1, ARGV[3]))
  else
    local elements, size = {}, ARGV[3] / 10
    for j = 1, 10 do elements[2 * j - 1], elements[2 * j] = j, text:sub((j - 1) * size + 1, j * size) end
    redis.call(i % 10 < 9 and 'HSET' or 'ZADD', key, unpack(elements))
  end
end
return 'filled'
"""


def replica_seconds(program: str, source: int) -> float:
    with contextlib.ExitStack() as stack:
        replica = redis(stack, program, source + 1).port
        start = time.monotonic()
        ask(replica, "REPLICAOF", HOST, source)
        while "master_link_status:up" not in ask(replica, "INFO", "replication"):
            time.sleep(0.02)
        return time.monotonic() - start


def import_seconds(machines: Machines, source: int, keys: int) -> float:
    """Runs what the service runs for 'hexad import', from its start until it follows."""
    services = [family(int((machines.directory(number) / "pid").read_text())) for number in NUMBERS]
    before = [cpu_seconds(processes) for processes in services]
    command = [machines.program, "cli", "--cluster", "import", "--cluster-from", f"redis://{HOST}:{source}", "--cluster-follow"]
    start = time.monotonic()
    with subprocess.Popen(command, env=os.environ | {"HEXAD_DIR": str(machines.directory(1))},
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as tool:
        try:
            while not (line := tool.stdout.readline()).startswith(">>> Following"):
                assert line, "The import has ended."
                print(f"  {time.monotonic() - start:.1f} s: {line}", end="", file=sys.stderr)
            seconds = time.monotonic() - start
            of_machines = ", ".join(f"{cpu_seconds(processes) - earlier:.1f}" for processes, earlier in zip(services, before))
            print(f"  The import: at most {status_of(tool.pid, 'VmHWM') // 1024} MB, {cpu_seconds([tool.pid]):.1f} s of CPU. "
                  f"The machines: {of_machines} s of CPU, on {os.cpu_count()} cores in all.")
            assert Shard(machines).ask(1, "DBSIZE") == f":{keys}"
            return seconds
        finally:
            tool.kill()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("redis", help="the program redis-server")
    parser.add_argument("--keys", type=int, nargs="+", default=[500_000, 2_000_000], help="one run for each number")
    parser.add_argument("--value-bytes", type=int, default=200)
    parser.add_argument("--single-shard", action="store_true")
    parser.add_argument("--port", type=int, default=7379)
    options = parser.parse_args()
    for keys in options.keys:
        with contextlib.ExitStack() as stack:
            source = redis(stack, options.redis, options.port + 100).port
            for first in range(0, keys, BATCH_KEYS):
                assert (reply := ask(source, "EVAL", FILL, 0, first, min(keys, first + BATCH_KEYS), options.value_bytes)) == "filled", reply
            megabytes = int(ask(source, "INFO", "memory").split("used_memory:")[1].split()[0]) // MEGABYTE
            of_replica = replica_seconds(options.redis, source)
            shape = ["--single-shard"] if options.single_shard else ["--sharded", "--replicas", 1]
            memory = 256 + (2 * megabytes if options.single_shard else megabytes // 2)
            machines = Machines(stack, options.program, options.port, *shape, "--node-memory", f"{memory}mb")
            of_import = import_seconds(machines, source, keys)
            print(f"{keys} keys, {megabytes} MB: replica {of_replica:.1f} s, import {of_import:.1f} s, ratio {of_import / of_replica:.1f}")


if __name__ == "__main__":
    main()
