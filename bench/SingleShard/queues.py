#!/usr/bin/python3
"""queues.py HEXAD [JOBS]: the rates of job queues before and after hexad scale has divided their shard, with the groups of its plan.

It needs scripts/prepare test libraries. The clients use a machine that is a spare at the start.
"""
from __future__ import annotations

import contextlib
import os
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path

import redis

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.append(str(ROOT / "bench" / "Machines"))
from machines import Machines

PORT, CLIENTS, ROUNDS, ACCOUNTS = 7379, 8, 3, 20_000
DRIVERS = {"celery": [sys.executable, "-B", "-W", "ignore", "driver.py"], "bullmq": ["node", "driver.js"], "sidekiq": ["ruby", "driver.rb"]}


def jobs_per_second(library: str, url: str, count: int) -> float:
    rates = []
    with subprocess.Popen([*DRIVERS[library], library, url, str(CLIENTS)], cwd=ROOT / "tests/tools/Applications/cliffs",
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, process_group=0) as driver:
        try:
            for _ in range(ROUNDS):
                began = time.monotonic()
                for verb in ("add", "work"):
                    print(verb, count, file=driver.stdin, flush=True)
                    assert driver.stdout.readline() == "done\n", f"{library} fails to {verb}"
                rates.append(count / (time.monotonic() - began))
        finally:
            os.killpg(driver.pid, signal.SIGKILL)
    return statistics.median(rates)


def main(hexad: str, count: str = "1000") -> None:
    with contextlib.ExitStack() as stack:
        machines = Machines(stack, hexad, PORT, "--single-shard", "--node-memory", "256mb")
        for number in (4, 5):
            machines.join(number)
        machines.run(1, "status", "--wait", 90)
        url = machines.address(5).url
        with redis.Redis.from_url(url).pipeline(transaction=False) as accounts:
            for number in range(ACCOUNTS):
                accounts.set(f"account:{number}", "x" * 1000)
            accounts.execute()
        before = {library: jobs_per_second(library, url, int(count)) for library in DRIVERS}
        subprocess.run([hexad, "scale", "--shards", "2", "--replicas", "1", "--yes", "--dir", machines.directory(1)], check=True)
        for library, rate in before.items():
            after = jobs_per_second(library, url, int(count))
            print(f"{library:8}{rate:6.0f} jobs/s before, {after:6.0f} after: {after / rate:.2f}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
