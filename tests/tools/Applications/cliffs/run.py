#!/usr/bin/python3
"""Runs each library with a backlog and many clients, on a new cluster of hexad create --sharded --replicas 1.

The backlog grows in steps. After each, the clients work, and hexad status is asked. A library passes if no call is refused, or if status
has named a key group before that. Its command is run after the first refusal, when a step takes too long, or else at the end. From then
on no call may be refused. The exit code is 1 if a library fails. It needs scripts/prepare test libraries, and the build of make test.

A driver is called as DRIVER LIBRARY URL CLIENTS. For each line "add N" or "work N", it adds or finishes that many jobs, and prints "done".
"""
from __future__ import annotations

import argparse
import contextlib
import json
import os
import select
import signal
import subprocess
import sys
import time
from pathlib import Path

import redis

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.append(str(HERE.parents[3] / "bench" / "Machines"))

from machines import Machines

DRIVERS = {
    **dict.fromkeys(["celery", "rq", "cacheops"], [sys.executable, "-B", "-W", "ignore", "driver.py"]),
    **dict.fromkeys(["bullmq", "bull", "bee-queue", "redlock", "bottleneck", "socket.io"], ["node", "driver.js"]),
    **dict.fromkeys(["hangfire", "distributed-lock", "redlock.net"], ["../../LibraryDriver/bin/Release/net10.0/Hexad.LibraryDriver"]),
    "django": [str(HERE.parents[3] / ".servers/python-queues/bin/python"), "-B", "driver.py"],
    "sidekiq": ["ruby", "driver.rb"],
    "laravel": ["php", "driver.php"],
}
# A finding at a quarter of a limit comes at least one step before that limit.
GROWTH, FIRST_BACKLOG, JOBS_PER_CLIENT = 3, 300, 12
PATIENCE_SECONDS = 300


class Failure(Exception):
    pass


class Trial:
    def __init__(self, stack: contextlib.ExitStack, library: str, options: argparse.Namespace) -> None:
        self.library, self.options = library, options
        self.machines = Machines(stack, options.hexad, options.port, "--sharded", "--replicas", 1)
        self.url = self.machines.address(1).url
        self.log = self.machines.root / "driver.log"
        self.driver: subprocess.Popen[str] | None = None
        self.is_warned = self.is_mended = False
        self.story: list[str] = []
        stack.callback(self.stop_driver)
        if options.limit:
            redis.Redis.from_url(self.url).config_set("cluster-transaction-max-bytes", options.limit)

    def stop_driver(self) -> None:
        if self.driver:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.driver.pid, signal.SIGKILL)
            self.driver.wait()
        self.driver = None

    def drive(self, verb: str, count: int) -> str | None:
        """Returns what has gone wrong."""
        if not self.driver:
            with self.log.open("w") as log:
                self.driver = subprocess.Popen([*DRIVERS[self.library], self.library, self.url, str(self.options.clients)], cwd=HERE,
                                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True, process_group=0)
        print(verb, count, file=self.driver.stdin, flush=True)
        seconds = self.options.slow if self.is_warned and not self.is_mended else PATIENCE_SECONDS
        if not select.select([self.driver.stdout], [], [], seconds)[0]:
            return f"'{verb} {count}' takes over {seconds} s"
        if self.driver.stdout.readline() == "done\n":
            return None
        return f"'{verb} {count}' fails: {' '.join(self.log.read_text().split())[-600:]}"

    def finding(self) -> dict | None:
        status = subprocess.run([self.options.hexad, "status", "--json", "--dir", self.machines.directory(2)], capture_output=True)
        return next((found for found in json.loads(status.stdout)["findings"] if found["code"] == "keys-apart"), None)

    def step(self, added: int, backlog: int) -> str | None:
        jobs = JOBS_PER_CLIENT * self.options.clients
        trouble = self.drive("add", added + jobs) or self.drive("work", jobs)
        found = self.finding()
        # A library may catch an error, and try again.
        if found and "refused" in found["problem"]:
            return found["problem"]
        if found and found["commands"] and not trouble and not self.is_warned:
            self.is_warned = True
            self.story.append(f"finding at {backlog}")
        return trouble

    def mend(self) -> None:
        self.stop_driver()
        (command,) = self.finding()["commands"]
        result = subprocess.run(command["text"], shell=True, input="yes\n", capture_output=True, text=True)
        if result.returncode:
            raise Failure(f"{command['text']} fails: {result.stdout}{result.stderr}")
        self.is_mended = True
        self.story.append(" ".join(command["arguments"][1:-1]))

    def run(self) -> None:
        backlog = 0
        while backlog < self.options.backlog:
            target = min(self.options.backlog, max(FIRST_BACKLOG, GROWTH * backlog))
            if trouble := self.step(target - backlog, target):
                if self.is_mended or not self.is_warned:
                    raise Failure(f"at {target}: {trouble}")
                self.story.append(f"at {target}: {trouble}")
                self.mend()
            else:
                backlog = target
        if self.is_warned and not self.is_mended:
            self.story.append(f"works at {backlog}")
            self.mend()
            if trouble := self.step(0, backlog):
                raise Failure(trouble)
        self.story.append(f"works at {backlog}")
        if found := self.finding():
            self.story.append(f"a note remains: {found['problem']} {found['remedy']}")


def passes(library: str, options: argparse.Namespace) -> bool:
    began, verdict = time.monotonic(), "ok"
    with contextlib.ExitStack() as stack:
        trial = Trial(stack, library, options)
        try:
            trial.run()
        except Failure as failure:
            verdict = "FAILED"
            trial.story.append(str(failure))
    print(f"{library}: {verdict} in {time.monotonic() - began:.0f} s; {'; '.join(trial.story)}", flush=True)
    return verdict == "ok"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("hexad", type=os.path.abspath, help="the program hexad")
    parser.add_argument("--libraries", nargs="+", choices=DRIVERS, default=list(DRIVERS))
    parser.add_argument("--backlog", type=int, default=100_000)
    parser.add_argument("--clients", type=int, default=32)
    parser.add_argument("--limit", help="cluster-transaction-max-bytes, for a small backlog")
    parser.add_argument("--slow", type=int, default=15, help="the seconds of a step after which a finding is followed")
    parser.add_argument("--port", type=int, default=11500, help="the first of 100 ports")
    options = parser.parse_args()
    if min(options.backlog, options.clients, options.slow) < 1:
        parser.error("--backlog, --clients and --slow must be positive")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    return 0 if all([passes(library, options) for library in options.libraries]) else 1


if __name__ == "__main__":
    sys.exit(main())
