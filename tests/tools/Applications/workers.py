#!/usr/bin/python3
"""Workers of Sidekiq, Celery, RQ and BullMQ, idle and busy, live through kills of primaries and a rolling restart of three durable shards.

Nothing restarts a worker. The exit code is 1 if one has ended or runs no new job at the end, and 77 if a program is not installed.
"""
from __future__ import annotations

import argparse
import shutil
import signal
import sys
import tempfile
from pathlib import Path
from typing import Callable

sys.dont_write_bytecode = True

from run import QUEUES, Application, versions
from servers import Process, Server, ThreeShards, until

# What a busy worker is given at each fault, at least.
JOBS = 20


class Trial:
    def __init__(self, options: argparse.Namespace, folder: Path, started: list[Process]) -> None:
        self.group = ThreeShards(options.hexad, folder, started, options.redelivery_window, ["--cluster-key-groups"],
                                 [] if options.errors else ["primary-port-unknown-outcome close"])
        place, defaults = ("127.0.0.1", self.group.shared_port), argparse.Namespace(no_fork=options.no_fork, defaults=True)
        pairs = [(name, load) for name in options.only for load in ("idle", "busy")]
        self.applications = [Application(name, load, db, self.group, folder, place, defaults) for db, (name, load) in enumerate(pairs)]
        self.busy = [each for each in self.applications if each.way == "busy"]
        for each in self.applications:
            started.append(each.producer)
            each.keep_working(started, rq_workers=1)

    def until(self, is_so: Callable[[], object], what: str) -> None:
        def check() -> object:
            if ended := [each.stem.name for each in self.applications if each.workers[0].running.poll() is not None]:
                raise ChildProcessError(f"These workers have ended: {', '.join(ended)}")
            return is_so()

        try:
            until(check, what)
        except TimeoutError:
            self.show_pops()
            raise

    def show_pops(self) -> None:
        """A pop that stays blocked is our fault. A worker that sends none may have that of kombu 5.6 (celery/kombu#2492)."""
        for node in self.group.nodes:
            for client in node.client.client_list() if node.running.poll() is None else []:
                if "pop" in client["cmd"]:
                    print(node.port, *(f"{field}={client[field]}" for field in ("db", "cmd", "flags", "idle")))

    def see_working(self, applications: list[Application]) -> None:
        """Each worker runs a job that is enqueued from now on."""
        newest = {each: max(list(each.acknowledged), default=0) for each in applications}
        for each in applications:
            each.quota = len(each.acknowledged) + 3
        for each in applications:
            # On a busy machine the older jobs take long, so the time limit is for each job.
            while max(done := each.done(), default=0) <= newest[each]:
                self.until(lambda: len(each.done()) > len(done), f"{each.stem.name} runs another job")

    def restart(self, node: Server, how: signal.Signals) -> None:
        """The signal comes while the busy workers have jobs."""
        before = {each: len(each.done()) for each in self.busy}
        for each in self.busy:
            each.quota, each.probes = len(each.acknowledged) + JOBS, True
        self.until(lambda: all(len(each.done()) > before[each] for each in self.busy), "the workers are busy")
        node.running.send_signal(how)
        self.until(lambda: node.running.poll() is not None, "the node ends")
        others = [other for other in self.group.members_with(node) if other is not node]
        self.until(lambda: any(other.client.info("replication")["role"] == "master" for other in others), "the shard has a primary")
        for each in self.busy:
            each.probes = False
        node.start()
        self.until(self.group.is_whole, "the node is back")
        print(f"{how.name} of {node.port}", flush=True)

    def run(self, kills: int) -> None:
        self.see_working(self.applications)
        for _ in range(kills):
            self.restart(self.group.primary(), signal.SIGKILL)
        for node in self.group.nodes:
            self.restart(node, signal.SIGTERM)
        self.see_working(self.applications)
        for each in self.applications:
            print(f"{each.stem.name} lives, and has run {len(set(each.done()))} jobs")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--hexad", required=True, help="the program hexad")
    parser.add_argument("--kills", type=int, default=20)
    parser.add_argument("--only", nargs="+", choices=QUEUES, default=QUEUES)
    parser.add_argument("--errors", action="store_true", help="leave primary-port-unknown-outcome at its default, at which workers exit")
    parser.add_argument("--redelivery-window", type=int, default=0, help="the option of that name")
    parser.add_argument("--no-fork", action="store_true", help="use the SimpleWorker of RQ, which needs much less CPU")
    options = parser.parse_args()
    print(versions(None), flush=True)
    folder, started = Path(tempfile.mkdtemp(prefix="hexad-workers-")), []
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        Trial(options, folder, started).run(options.kills)
    except (ChildProcessError, TimeoutError) as fault:
        print(f"{fault}\nThe logs are in {folder}")
        return 1
    finally:
        for process in started:
            process.kill()
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
