#!/usr/bin/python3
"""BullMQ and Celery go through planned switches between two regions, behind HAProxy with the settings of the manual.

The only command is "switch", and nothing restarts a worker. The exit code is 1 if a worker ends, an acknowledged job is lost, or no new
job runs within five seconds of a switch, and 77 if a program is not installed.
"""
from __future__ import annotations

import argparse
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True

from run import HERE, QUEUES, Application, versions
from servers import HOSTS, Group, Process, Server, free_port, until

LONGEST_PAUSE_SECONDS = 5
WAITING_JOBS = 3


class Region(Group):
    def __init__(self, options: argparse.Namespace, folder: Path, started: list[Process]) -> None:
        self.hexad, self.log, self.primary_port = options.hexad, folder / "tool.log", free_port()
        self.address = f"{HOSTS[0]}:{self.primary_port}"
        self.nodes = [Server([self.hexad, "server"], host, folder, [
            "cluster-enabled yes", f"cluster-port {free_port()}", f"primary-port {self.primary_port}", "appendonly yes",
            "cluster-single-shard yes" if options.single_shard else "cluster-databases 16",
            "primary-port-unknown-outcome close", "redelivery-window 5000"]) for host in HOSTS]
        started.extend(self.nodes)
        until(lambda: all(node.client.ping() for node in self.nodes), "the nodes answer")
        self.tool("create", *(f"{node.host}:{node.port}" for node in self.nodes), "--cluster-durable", "--cluster-changes",
                  *([] if options.single_shard else ["--cluster-key-groups"]))

    def tool(self, *arguments: str) -> None:
        with self.log.open("a") as log:
            subprocess.run([self.hexad, "cli", "--cluster", *arguments, "--cluster-yes"], check=True, stdout=log, stderr=log)


def start_balancer(options: argparse.Namespace, regions: list[Region], folder: Path, port: int) -> Process:
    page = (HERE.parents[2] / "docs/by-hand/operations.md").read_text()
    settings = re.findall(r"```haproxy\n(.*?)    server ", page, re.DOTALL)[0].replace("bind :6379", f"bind 127.0.0.1:{port}")
    settings += "".join(f"    server n{node.port} {node.host}:{region.primary_port}\n" for region in regions for node in region.nodes)
    (folder / "haproxy.cfg").write_text(settings)
    balancer = Process([options.haproxy, "-db", "-f", str(folder / "haproxy.cfg")], folder / "haproxy.log")
    until(lambda: balancer.log.read_text().count("is DOWN") >= len(HOSTS), "HAProxy has found out which side is the standby")
    return balancer


def keep_busy(application: Application) -> None:
    """Keeps a few jobs waiting. With a backlog, the time to a new job would only measure the worker."""
    while not application.stops:
        newest = max(application.done(), default=0)
        application.quota = sum(number <= newest for number in list(application.acknowledged)) + WAITING_JOBS
        time.sleep(0.1)


def await_new_jobs(applications: list[Application]) -> dict[str, float]:
    """The seconds until each worker has run a job that is enqueued from now on."""
    start, seconds = time.monotonic(), {}
    newest = {each: max(list(each.acknowledged), default=0) + 1 for each in applications}

    def have_all_run() -> bool:
        for each in applications:
            if each.workers[0].running.poll() is not None:
                raise ChildProcessError(f"The worker of {each.name} has ended")
            if max(each.done(), default=0) > newest[each]:
                seconds.setdefault(each.name, time.monotonic() - start)
        return len(seconds) == len(applications)

    until(have_all_run, "all workers run a new job")
    return seconds


def run(options: argparse.Namespace, folder: Path, started: list[Process]) -> bool:
    old, new, port = Region(options, folder, started), Region(options, folder, started), free_port()
    new.tool("standby", f"{HOSTS[0]}:{new.nodes[0].port}", old.address)
    started.append(start_balancer(options, [old, new], folder, port))
    defaults = argparse.Namespace(no_fork=True, defaults=True)
    applications = [Application(name, "haproxy", db, old, folder, ("127.0.0.1", port), defaults) for db, name in enumerate(options.only)]
    for each in applications:
        started.append(each.producer)
        each.keep_working(started, rq_workers=1)
        threading.Thread(target=keep_busy, args=[each], daemon=True).start()
    await_new_jobs(applications)
    longest = 0.0
    for _ in range(options.switches):
        await_new_jobs(applications)
        old.tool("switch", old.address, new.address)
        seconds = await_new_jobs(applications)
        print("new jobs run after", ", ".join(f"{seconds[name]:.2f} s in {name}" for name in options.only), flush=True)
        old, new, longest = new, old, max(longest, *seconds.values())
    for each in applications:
        each.stops = True
    until(lambda: not any(each.thread.is_alive() or each.missing() for each in applications), "all acknowledged jobs have run")
    for each in applications:
        done = each.done()
        print(f"{each.name}: {len(each.acknowledged)} acknowledged, none lost, {len(done) - len(set(done))} twice, {each.errors} errors")
    return longest <= LONGEST_PAUSE_SECONDS


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--hexad", required=True, help="the program hexad")
    parser.add_argument("--haproxy", default=shutil.which("haproxy"), help="the program haproxy")
    parser.add_argument("--switches", type=int, default=10)
    parser.add_argument("--single-shard", action="store_true", help="each side is a single shard, and not three shards")
    parser.add_argument("--only", nargs="+", choices=QUEUES, default=["bullmq", "celery"])
    options = parser.parse_args()
    if not options.haproxy:
        print("Not installed: haproxy")
        return 77
    print(versions(options.haproxy), flush=True)
    folder, started, is_good = Path(tempfile.mkdtemp(prefix="hexad-switches-")), [], False
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    try:
        is_good = run(options, folder, started)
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
