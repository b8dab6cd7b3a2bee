#!/usr/bin/env python3
"""Keeps BullMQ, Sidekiq and Celery producing and working through a FLUSHALL and its undoing from an S3 server. It needs root.

It fails if a program ends or stalls, if a job runs without its data, if a finished job runs again, if a later job is lost, or if an earlier
job is lost and not listed as a conflict.
A job that is added while FLUSHALL itself runs is neither earlier nor later.
"""
from __future__ import annotations

import argparse
import json
import os
import signal
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Callable

from clients import HERE, WRITE_EVERY_SECONDS, Worker, Writer
from machines import CLIENTS, Machine
from trial import PATIENCE_SECONDS, await_all, await_progress, common_parser, run_isolated, start_clients, stop_writers

NAMES = ["bullmq", "sidekiq", "celery"]
BACKLOG = 200
# These keys make the restore last for seconds.
FINISHED_JOBS = 20
FILLER_KEYS, KEYS_PER_CALL = 100_000, 5000
FILL = "for i = 1, ARGV[1] do redis.call('SET', KEYS[1] .. i, string.rep('x', 100)) end"


def becomes_true(condition: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.1)
    return True


def start_backup(machine: Machine, port: int) -> None:
    login = {"accessKey": "made-up", "secretKey": "made-up-secret"}
    Path("logins").write_text(json.dumps({"identities": [{"name": "test", "actions": ["Admin"], "credentials": [login]}]}))
    subprocess.run([HERE.parents[1] / "start-bucket", str(port), "-s3.config", "logins", "-ip.bind", "0.0.0.0"], check=True, timeout=150)
    os.environ.update(AWS_ACCESS_KEY_ID=login["accessKey"], AWS_SECRET_ACCESS_KEY=login["secretKey"],
                      AWS_ENDPOINT_URL=f"http://{CLIENTS}:{port}")
    machine.hexad("backup", "s3://backups/shop")


def flush_with_backlog(machine: Machine, writers: dict[str, Writer], workers: list[Worker]) -> dict[str, range]:
    """Returns the numbers of each writer that overlap the flush. The workers are suspended until then, so that jobs pile up."""
    for worker in workers:
        os.killpg(worker.process.pid, signal.SIGSTOP)
    for writer in writers.values():
        writer.worker, writer.interval_seconds = None, 0.005
        await_all([writer], lambda it, count=len(writer.successes): len(it.successes) >= count + BACKLOG, "fill its queue")
        writer.interval_seconds = WRITE_EVERY_SECONDS
    acknowledged = {name: writer.successes[-1][0] for name, writer in writers.items()}
    machine.hexad("cli", "-e", "flushall")
    overlaps = {name: range(acknowledged[name] + 1, writer.number + 1) for name, writer in writers.items()}
    for worker in workers:
        os.killpg(worker.process.pid, signal.SIGCONT)
    return overlaps


def restore_through_crash(machines: list[Machine], command: list[str]) -> str:
    """Kills the machine that restores. The takeover makes the pause outlast the timeouts of all clients."""
    first, second, _ = machines
    with ThreadPoolExecutor() as threads:
        verb = threads.submit(first.hexad, *command)
        becomes_true(lambda: verb.done() or int(second.hexad("cli", "-e", "dbsize")) > KEYS_PER_CALL)
        if verb.done():
            sys.exit(f"The restore has ended before the crash:\n{verb.result()}")
        operations = json.loads(second.hexad("operations", "--json"))["result"]
        with first.killed():
            return second.hexad("operations", next(it["id"] for it in operations if it["operation"] == "restore"))


def conflicting_jobs(machine: Machine, queue: str) -> set[int]:
    """BullMQ begins its ids anew after a flush, so later jobs take the keys of earlier ones."""
    # An earlier release has no such keys, and no command that lists them.
    if not machine.hexad("cli", "-e", "keys", "hexad-conflict:*").strip():
        return set()
    listed = json.loads(machine.hexad("conflicts", "--pattern", f"bull:{queue}:[0-9]*", "--json"))["result"]
    copies = [it["copy"] for it in listed if it.get("type") == "hash"]
    return {int(json.loads(machine.hexad("cli", "-e", "hget", copy, "data"))["number"]) for copy in copies}


def check_jobs(machine: Machine, writer: Writer, worker: Worker, overlap: range) -> bool:
    added = dict(writer.successes).keys() - overlap
    faults = len(worker.without_data)
    for queue, present in (("notes", lambda: dict(worker.successes).keys()), ("kept", lambda: writer.stored)):
        conflicts = {it for it in conflicting_jobs(machine, queue) if it < overlap.start} if writer.name == "bullmq" else set()
        # BullMQ takes up to a minute to hand out a job that was active at the flush.
        if (writer.name, queue) == ("bullmq", "notes"):
            becomes_true(lambda due=added - conflicts: due <= dict(worker.successes).keys())
        lost = sorted(added - conflicts - present())
        later = [number for number in lost if number >= overlap.stop]
        print(f"{writer.name:8}{queue:6}{len(added):5} jobs, conflicts: {len(conflicts)}, "
              f"earlier ones lost: {len(lost) - len(later)}, later ones lost: {len(later)}", *lost[:10])
        faults += len(lost)
    print(f"{writer.name:8}runs without data: {len(worker.without_data)}, jobs during the flush: {len(overlap)}, "
          f"longest wait of the producer: {writer.pause_since(0):.1f} s")
    return faults == 0


def play(options: argparse.Namespace, machines: list[Machine]) -> None:
    machine, command = machines[0], ["restore", "--before-flush", *options.restore.split()]
    for number in range(FILLER_KEYS // KEYS_PER_CALL):
        machine.hexad("cli", "-e", "eval", FILL, "1", f"{{filler{number}}}", str(KEYS_PER_CALL))
    start_backup(machine, options.bucket_port)
    writers, workers = start_clients(machine, NAMES)
    await_all(workers, lambda it: len(it.successes) >= FINISHED_JOBS, "finish jobs before the flush")
    finished = {worker.name: {number for number, _ in worker.successes} for worker in workers}
    overlaps = flush_with_backlog(machine, writers, workers)
    await_progress(writers, [*writers.values(), *workers], "go on after the flush")

    print(machine.hexad(*command, "--dry-run"))
    start = time.monotonic()
    print(restore_through_crash(machines, command) if options.crash else machine.hexad(*command))
    print(f"The command has taken {time.monotonic() - start:.1f} s.")
    # The manager stays idle for up to three minutes after a killed restore.
    if not options.crash:
        machine.hexad("status", "--wait", "120")
    await_progress(writers, [*writers.values(), *workers], "go on after the restore")

    stop_writers(writers)
    await_all(workers, lambda it: dict(writers[it.name].successes[-3:]).keys() <= dict(it.successes).keys(), "run the last jobs")
    verdicts = [check_jobs(machine, writers[worker.name], worker, overlaps[worker.name]) for worker in workers]
    if not all(verdicts):
        sys.exit("Jobs are lost, or have run without their data.")
    for worker in workers:
        runs = Counter(number for number, _ in worker.successes)
        # The last one may not have been acknowledged when its worker was suspended.
        repeated = [number for number in sorted(finished[worker.name])[:-1] if runs[number] > 1]
        print(f"{worker.name:8}finished before the flush: {len(finished[worker.name])}, run again: {len(repeated)}")
        if repeated:
            sys.exit(f"Finished jobs have run again: {repeated}")


if __name__ == "__main__":
    parser = common_parser(__doc__)
    parser.add_argument("--restore", default="--merge --put-back tail", help="the options of the restore, as in --restore=--only-missing")
    parser.add_argument("--crash", action="store_true", help="kills the machine that restores, halfway")
    parser.add_argument("--bucket-port", type=int, default=18333, help="the first of four; trials that run at once need different ones")
    parser.set_defaults(setups=["create", "create --sharded"])
    run_isolated(parser.parse_args(), play)
