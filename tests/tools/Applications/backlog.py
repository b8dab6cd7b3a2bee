#!/usr/bin/python3
"""BullMQ in a key group of three durable shards: its backlog grows and is worked off, while primaries are killed and slots move.

The exit code is 1 if an acknowledged job has not run, and 77 if a program is not installed. With --rounds, there are no faults, and the
speed in the group is compared with that under a hash tag on the same shard.
"""
from __future__ import annotations

import argparse
import importlib.util
import itertools
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Callable

HERE = Path(__file__).resolve().parent
if not (shutil.which("node") and importlib.util.find_spec("redis") and (HERE / "node_modules" / "bullmq").exists()):
    print("Not installed: node, redis-py or bullmq (run scripts/prepare test)")
    sys.exit(77)
sys.dont_write_bytecode = True

import servers
from servers import HOSTS, Process, Server, ThreeShards, until

PREFIX, BULK, WORKERS = "bull", 500, 3
# BullMQ needs up to 60 s to find a job that was handed to a worker whose connection broke.
IDLE_SECONDS = 120


class Client:
    """A producer or some workers, and the lines that they have printed."""

    def __init__(self, role: str, port: int, jobs: int, folder: Path, started: list[Process]) -> None:
        self.lines: list[str] = []
        self.rest, printed = "", folder / f"{role}.out"
        command = ["node", "backlog.js", role, "127.0.0.1", str(port), PREFIX, str(jobs)]
        with printed.open("a") as output:
            for _ in range(WORKERS if role == "work" else 1):
                started.append(Process(command, folder / f"{role}.log", cwd=HERE, stdout=output))
        self.file = printed.open()

    def count(self) -> int:
        *lines, self.rest = (self.rest + self.file.read()).split("\n")
        self.lines += lines
        return len(self.lines)

    def await_count(self, count: int) -> None:
        while (now := self.count()) < count:
            until(lambda: self.count() > now, "the client goes on")


class Run:
    def __init__(self, hexad: str, folder: Path, started: list[Process]) -> None:
        self.folder, self.started = folder, started
        # A primary that the workers keep busy has little time for a full copy, so a restarted replica should not need one.
        self.shards = ThreeShards(hexad, folder, started, 0, ["--cluster-key-groups"], ["repl-backlog-size 1gb"])
        self.steady = self.shards.nodes[-1].client
        self.slot = self.slot_of(f"{PREFIX}:")

    def slot_of(self, key: str) -> int:
        return self.steady.execute_command("CLUSTER", "KEYSLOT", key)

    def owner(self, slot: int) -> Server:
        port = next(owner[1] for first, last, owner, *_ in self.steady.execute_command("CLUSTER", "SLOTS") if first <= slot <= last)
        return next(node for node in self.shards.nodes if node.port == port)

    def other_primary(self) -> Server:
        owner = self.owner(self.slot)
        return next(node for node in iter(self.shards.primary, None) if node is not owner)

    def kill(self, primary: Server) -> None:
        primary.kill()
        others = [node for node in self.shards.members_with(primary) if node is not primary]
        until(lambda: any(node.client.info("replication")["role"] == "master" for node in others), "a replica takes over")
        primary.start()
        until(self.shards.is_whole, "the old primary is a replica")

    def kill_owner(self) -> None:
        self.kill(self.owner(self.slot))

    def kill_other(self) -> None:
        self.kill(self.other_primary())

    def begin_move(self, target: Server) -> object:
        return target.client.execute_command("CLUSTER", "MIGRATION", "IMPORT", self.slot, self.slot)

    def move_group(self) -> None:
        """A node refuses while it takes part in a move, so the other shard is asked until it has the slot."""
        members = self.shards.members_with(self.other_primary())

        def has_arrived() -> bool:
            for node in members:
                if self.owner(self.slot) not in members and node.client.info("replication")["role"] == "master":
                    self.begin_move(node)
            return self.owner(self.slot) in members

        until(has_arrived, "the group has moved")

    def kill_owner_in_move(self) -> None:
        owner, target = self.owner(self.slot), self.other_primary()
        until(lambda: self.begin_move(target), "the group moves")
        time.sleep(0.2)
        self.kill(owner)

    def disturb(self, client: Client, count: int, faults: list[Callable[[], None]]) -> None:
        for index, fault in enumerate(faults):
            client.await_count(count * (index + 1) // (len(faults) + 1))
            self.inflict(fault)

    def inflict(self, fault: Callable[[], None]) -> None:
        until(self.shards.is_whole, "all shards have their replicas")
        began, backlog = time.monotonic(), self.shards.database(0).llen(f"{PREFIX}:backlog:wait")
        fault()
        print(f"{fault.__name__} with {backlog} waiting jobs: {time.monotonic() - began:.1f} s", flush=True)

    def loses_nothing(self, jobs: int) -> bool:
        self.shards.keep_moving(spared=self.slot)
        producer = Client("add", self.shards.shared_port, jobs, self.folder, self.started)
        self.disturb(producer, jobs // BULK, [self.kill_owner, self.move_group, self.kill_other])
        producer.await_count(jobs // BULK)
        self.inflict(self.move_group)
        self.inflict(self.kill_owner)
        worker = Client("work", self.shards.shared_port, jobs, self.folder, self.started)
        self.disturb(worker, jobs, [self.kill_owner_in_move, self.move_group, self.kill_owner, self.kill_other])
        acknowledged = {number for line in producer.lines for number in range(*map(int, line.split()))}
        missing, seen, changed = set(acknowledged), 0, time.monotonic()
        while missing and time.monotonic() - changed < IDLE_SECONDS:
            time.sleep(0.5)
            if worker.count() > seen:
                missing.difference_update(map(int, worker.lines[seen:]))
                seen, changed = len(worker.lines), time.monotonic()
        print(f"{len(acknowledged)} jobs acknowledged, {len(missing)} lost, {seen - len(set(worker.lines))} run twice; "
              f"other slots have moved {self.shards.moves} times")
        return not missing and self.shards.moves > 0

    def cpu_seconds(self) -> float:
        reports = [node.client.info("cpu") for node in self.shards.nodes]
        return sum(report["used_cpu_user"] + report["used_cpu_sys"] for report in reports)

    def compare(self, jobs: int, rounds: int) -> None:
        tags = (f"{{{number:02}}}" for number in itertools.count())
        tag = next(tag for tag in tags if self.owner(self.slot_of(tag)) is self.owner(self.slot))
        samples: dict[str, list[tuple[float, float]]] = {PREFIX: [], tag: []}
        for prefix in [PREFIX, tag, tag, PREFIX] * (rounds // 2):
            before = self.cpu_seconds()
            command = ["node", "backlog.js", "round", HOSTS[-1], str(self.shards.primary_port), prefix, str(jobs)]
            seconds = float(subprocess.check_output(command, cwd=HERE))
            samples[prefix].append((jobs / seconds, (self.cpu_seconds() - before) * 1e6 / jobs))
        for index, unit in enumerate(("jobs a second", "microseconds of the nodes' CPU time for a job")):
            grouped, tagged = ([sample[index] for sample in samples[prefix]] for prefix in (PREFIX, tag))
            ratios = sorted(one / other for one, other in zip(grouped, tagged))
            print(f"{unit}: group {statistics.median(grouped):.0f}, hash tag {statistics.median(tagged):.0f}; "
                  f"ratio {statistics.median(ratios):.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f})")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("hexad", help="the program hexad")
    parser.add_argument("--jobs", type=int, default=1_000_000, help=f"in the backlog, or in a round; a multiple of {BULK}")
    parser.add_argument("--rounds", type=int, default=0, help="of each kind; an even number")
    options = parser.parse_args()
    if options.jobs <= 0 or options.jobs % BULK or options.rounds < 0 or options.rounds % 2:
        parser.error(f"--jobs needs a multiple of {BULK}, and --rounds an even number")
    servers.PATIENCE_SECONDS += options.jobs // 2000
    folder, started = Path(tempfile.mkdtemp(prefix="hexad-backlog-")), []
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    is_good = False
    try:
        run = Run(options.hexad, folder, started)
        if options.rounds:
            run.compare(options.jobs, options.rounds)
        is_good = options.rounds > 0 or run.loses_nothing(options.jobs)
    finally:
        for process in started:
            process.kill()
        if is_good:
            shutil.rmtree(folder)
        else:
            print(f"The logs are in {folder}")
    return 0 if is_good else 1


if __name__ == "__main__":
    sys.exit(main())
