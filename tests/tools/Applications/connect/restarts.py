#!/usr/bin/env python3
"""Runs job queues, a mutex on a list, blocking readers and subscribers through rolling restarts. It needs root.

It fails if a program ends or stalls, if a job or an element is lost or repeated, or if the mutex ends without exactly one token.
Celery may itself put back one job for each acknowledgement that it could not send.
"""
from __future__ import annotations

import argparse
import json
import sys
import time
from collections import Counter
from pathlib import Path

from clients import MUTEXES, Worker, Writer
from machines import Machine
from trial import PATIENCE_SECONDS, await_progress, common_parser, end_writers, run_isolated, start_clients

NAMES = ["bullmq-5", "bullmq", "sidekiq", "celery", "rq", "redis-py", *MUTEXES]


def lost_by(worker: Worker, writer: Writer) -> list[int]:
    return sorted(dict(writer.successes).keys() - dict(worker.successes).keys())


def failed_acknowledgements(worker: Worker) -> int:
    return Path(worker.log.name).read_text(encoding="utf-8").count("Couldn't ack")


def check_jobs(writers: dict[str, Writer], workers: list[Worker]) -> bool:
    # BullMQ takes up to a minute to hand out a job whose worker has missed it.
    deadline = time.monotonic() + PATIENCE_SECONDS
    while any(lost_by(worker, writers[worker.name]) for worker in workers) and time.monotonic() < deadline:
        time.sleep(0.1)
    faults = []
    for worker in workers:
        runs = Counter(number for number, _ in worker.successes)
        lost = lost_by(worker, writers[worker.name])
        by_client = sorted({number for number in worker.restored if runs[number] > 1})[:failed_acknowledgements(worker)]
        repeated = [number for number, count in (runs - Counter(by_client)).items() if count > 1]
        print(f"{worker.title:20}{len(runs):6} jobs, lost: {lost}, repeated: {repeated}, repeated by the client: {by_client}")
        faults += lost + repeated
    return not faults


def in_advised_order(machines: list[Machine]) -> list[Machine]:
    cluster = next(it for it in json.loads(machines[0].hexad("status", "--wait", "120", "--json"))["result"] if it["kind"] == "cluster")
    return sorted(machines, key=lambda machine: cluster["restart_order"].index(machine.address))


def play(options: argparse.Namespace, machines: list[Machine]) -> None:
    machines[0].hexad("cli", "-e", "rpush", "mutex", "token")
    writers, readers = start_clients(machines[0], NAMES)
    for number in range(1, options.rounds + 1):
        for machine in in_advised_order(machines):
            machine.hexad("service", "restart")
            machine.hexad("status", "--wait", "120")
        await_progress(writers, [*writers.values(), *readers], f"go on after rolling restart {number}")
        print(f"{time.strftime('%X')} All programs work after rolling restart {number}.")

    end_writers(writers)
    # As with Redis, a subscriber misses the messages that are published while it reconnects.
    has_each_job_once = check_jobs(writers, [reader for reader in readers if reader.role != "listen"])
    tokens = int(machines[0].hexad("cli", "-e", "llen", "mutex"))
    print(f"Tokens of the mutex after {sum(len(writers[name].successes) for name in MUTEXES)} turns: {tokens}")
    if tokens != 1 or not has_each_job_once:
        sys.exit("The restarts have lost or repeated something.")


if __name__ == "__main__":
    parser = common_parser(__doc__)
    parser.add_argument("--rounds", type=int, default=10)
    parser.set_defaults(setups=["create", "create --sharded"])
    run_isolated(parser.parse_args(), play)
