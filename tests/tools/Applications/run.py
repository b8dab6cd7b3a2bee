#!/usr/bin/python3
"""Real applications enqueue numbered jobs while the primary is killed, frozen, cut off and wiped, and while slots move.

Prints their versions, their pauses, and the lost jobs. Celery, RQ, Django and redis-py are those of the Python that runs this file.
The exit code is 1 if a job whose enqueuing was acknowledged is missing, and 77 if a program is not installed.
"""
from __future__ import annotations

import argparse
import importlib
import importlib.util
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
QUEUES, CLIENTS = ["sidekiq", "celery", "rq", "bullmq"], ["redis-py", "ioredis", "node-redis"]
# The scripts of BullMQ use keys of several slots, unless its prefix has a hash tag.
ON_SHARDS = ["sidekiq", "celery", "rq", "django"]
MISSING = [name for name in ("ruby", "sidekiq", "node", "setpriv") if not shutil.which(name)] \
    + [name for name in ("redis", "celery", "rq") if not importlib.util.find_spec(name)] \
    + [name for name in ("bullmq", "ioredis", "redis") if not (HERE / "node_modules" / name).exists()]
if MISSING:
    print(f"Not installed: {', '.join(MISSING)} (run scripts/prepare test)")
    sys.exit(77)
sys.dont_write_bytecode = True

import redis
from servers import HOSTS, Group, LoadBalancer, Process, SingleShard, ThreeShards, WithSentinels, until

# Between the jobs during a fault, and after an error.
PACE_SECONDS = 0.02
# BullMQ needs up to 60 s to find a job that was handed to a worker whose connection broke.
IDLE_SECONDS = 75


class Application:
    """A process that enqueues the numbers that it is given, one at a time, and a worker that writes them into a file."""

    def __init__(self, name: str, way: str, db: int, group: Group, folder: Path, place: tuple[str, int | None],
                 options: argparse.Namespace) -> None:
        self.name, self.way, self.db, self.group = name, way, db, group
        self.stem = folder / f"{name}-{way}"
        self.done_file = self.stem.with_suffix(".done")
        self.done_file.touch()
        settings = {"sentinels": list(zip(HOSTS, group.sentinel_ports)) if way == "sentinel" else [],
                    "host": place[0], "port": place[1], "db": db, "done": str(self.done_file), "forks": not options.no_fork,
                    "advised": not options.defaults}
        # Celery does not start unless NO_COLOR, which the test runner sets, is a boolean.
        variables = {"SETTINGS": json.dumps(settings), "PYTHONDONTWRITEBYTECODE": "1", "NO_COLOR": "1"}
        self.options = {"cwd": HERE, "env": {**os.environ, **variables}}
        self.acknowledged: dict[int, float] = {}
        self.quota = self.errors = self.restarts = 0
        self.stops = self.probes = False
        self.workers: list[Process] = []
        self.producer = Process(self.command("enqueue"), self.stem.with_suffix(".enqueue"), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                text=True, bufsize=1, **self.options)
        self.thread = threading.Thread(target=self.enqueue, daemon=True)
        self.thread.start()

    def command(self, role: str) -> list[str]:
        if self.name == "sidekiq":
            return ["sidekiq", "-r", "./sidekiq_app.rb"] if role == "work" else ["ruby", "sidekiq_app.rb"]
        is_python = self.name in ("celery", "rq", "django", "redis-py")
        return [*([sys.executable, "python_app.py"] if is_python else ["node", "node_app.js"]), self.name, role]

    def enqueue(self) -> None:
        process, number = self.producer.running, 0
        while not self.stops:
            if len(self.acknowledged) >= self.quota and not self.probes:
                time.sleep(5 * PACE_SECONDS)
                continue
            number += 1
            print(number, file=process.stdin)
            answer = process.stdout.readline()
            if not answer:
                return
            if answer == "ok\n":
                self.acknowledged[number] = time.monotonic()
            else:
                self.errors += 1
                with self.producer.log.open("a") as log:
                    log.write(f"{number}: {answer}")
            if answer != "ok\n" or self.probes:
                time.sleep(PACE_SECONDS)

    def keep_working(self, started: list[Process], rq_workers: int) -> None:
        """Starts the workers, also after they have ended, as a supervisor does."""
        while self.name in QUEUES and len(self.workers) < (rq_workers if self.name == "rq" else 1):
            self.workers.append(Process(self.command("work"), self.stem.with_suffix(".work"), **self.options))
            started.append(self.workers[-1])
        for worker in self.workers:
            if worker.running.poll() is not None:
                self.restarts += 1
                worker.start()

    def done(self) -> list[int]:
        if self.name == "django":
            keys = [f":1:{side}:*" for side in ("left", "right")]
            left, right = ({int(key.split(b":")[-1]) for key in self.database().scan_iter(pattern, 1000)} for pattern in keys)
            if left != right:
                raise ValueError(f"{self.stem.name} has only one key of each of {left ^ right}")
            return list(left)
        done = self.done_file.read_text().split() if self.name in QUEUES else self.database().lrange(self.name, 0, -1)
        return list(map(int, done))

    def missing(self) -> set[int]:
        return set(self.acknowledged) - set(self.done())

    def held(self) -> set[int]:
        """Jobs that have not run, and that Celery keeps in the hash "unacked": it delivers them again after an hour."""
        if self.name == "rq" and isinstance(self.group, ThreeShards):
            return self.left_by_rq() & self.missing()
        messages = map(json.loads, self.database().hvals("unacked"))
        return {int(message["headers"]["argsrepr"].strip("(,)")) for message, *_ in messages} & self.missing()

    def left_by_rq(self) -> set[int]:
        """Jobs whose worker lost its connection after BLMOVE. RQ keeps them, and later lists them as failed."""
        db = self.database()
        ids = db.lrange("rq:queue:default:intermediate", 0, -1) + db.zrange("rq:wip:default", 0, -1) + db.zrange("rq:failed:default", 0, -1)
        calls = (db.hget(b"rq:job:" + each.split(b":")[0], "description") for each in ids)
        return {int(call.split(b"(")[1].rstrip(b")")) for call in calls if call}

    def database(self) -> redis.Redis:
        return self.group.database(self.db)

    def pause(self, start: float, end: float) -> float:
        """The longest time without an acknowledgement."""
        times = [start, *(at for at in self.acknowledged.values() if start < at < end), end]
        return max(later - earlier for earlier, later in zip(times, times[1:]))


class Run:
    def __init__(self, options: argparse.Namespace, folder: Path, started: list[Process]) -> None:
        self.options, self.started = options, started
        self.group = WithSentinels(options.redis, folder, started) if options.redis \
            else ThreeShards(options.hexad, folder, started, options.redelivery_window) if options.shards \
            else SingleShard(options.hexad, folder, started, not options.asynchronous, options.redelivery_window)
        until(self.group.is_whole, "the servers are ready")
        pairs = [(name, "sentinel") for name in options.only]
        pairs += [(name, "primary-port") for name in options.only if name in QUEUES and not options.redis]
        places = dict.fromkeys(("sentinel", "primary-port"), (HOSTS[-1], self.group.primary_port))
        if options.shards:
            self.group.keep_moving()
            places["shared-port"] = ("127.0.0.1", self.group.shared_port)
            pairs = [(name, way) for way in ("primary-port", "shared-port") for name in options.only]
        if options.haproxy:
            balancer = LoadBalancer(options.haproxy, self.group, folder)
            started.append(balancer)
            places["haproxy"] = (balancer.host, balancer.port)
            pairs += [(name, "haproxy") for name in options.only if name in QUEUES]
        self.applications = [Application(name, way, db, self.group, folder, places[way], options) for db, (name, way) in enumerate(pairs)]
        started.extend(application.producer for application in self.applications)
        self.faults: list[tuple[float, float]] = []

    def advance(self, jobs: int) -> None:
        """Waits until every application has enqueued so many more jobs."""
        for application in self.applications:
            application.quota = len(application.acknowledged) + jobs

        def has_more(application: Application, than: int) -> bool:
            if not application.thread.is_alive():
                raise ChildProcessError(f"{application.stem.name} has ended")
            for other in [] if self.options.work_afterwards else self.applications:
                other.keep_working(self.started, self.options.rq_workers)
            return len(application.acknowledged) > than

        for application in self.applications:
            while (count := len(application.acknowledged)) < application.quota:
                until(lambda: has_more(application, count), f"{application.stem.name} enqueues")

    def probe(self, is_on: bool) -> None:
        """While it is on, the applications enqueue at a steady pace, whatever their quota."""
        for application in self.applications:
            application.probes = is_on

    def disturb(self) -> None:
        faults = ["kill"] * self.options.kills + ["freeze"] * (self.options.freeze > 0) + ["partition"] * (self.options.partition > 0)
        faults += ["wipe"] * self.options.wipe
        share = -(-self.options.jobs // (len(faults) + 1))
        self.advance(1)
        for fault in faults:
            self.advance(share)
            self.probe(True)
            self.advance(3)
            primary, start = self.group.primary(), time.monotonic()
            others = [node for node in self.group.members_with(primary) if node is not primary]
            if fault == "kill":
                primary.kill()
            elif fault == "wipe":
                primary.kill()
                primary.wipe()
                primary.start()
            elif fault == "partition":
                primary.cut_off(True)
                time.sleep(self.options.partition)
            else:
                primary.running.send_signal(signal.SIGSTOP)
                time.sleep(self.options.freeze)
            until(lambda: any(node.client.info("replication")["role"] == "master" for node in others), "a replica takes over")
            if fault == "freeze":
                primary.running.send_signal(signal.SIGCONT)
            if fault == "partition":
                primary.cut_off(False)
            self.advance(3)
            self.faults.append((start, time.monotonic()))
            self.probe(False)
            print(f"{fault} of {primary.port}: all go on after {time.monotonic() - start:.2f} s", flush=True)
            if fault == "kill":
                primary.start()
            until(self.group.is_whole, "the old primary is a replica")
        self.advance(share)
        if self.options.shards:
            until(lambda: self.group.moves > 0, "slots have moved")
            print(f"slots have moved {self.group.moves} times", flush=True)

    def finish(self) -> None:
        """Lets the workers work until all jobs have run, or none has for a long time."""
        for application in self.applications:
            application.stops = True
        until(lambda: not any(application.thread.is_alive() for application in self.applications), "the last jobs are enqueued")
        left, changed = -1, time.monotonic()
        while left != 0 and time.monotonic() - changed < IDLE_SECONDS:
            for application in self.applications:
                application.keep_working(self.started, self.options.rq_workers)
            time.sleep(0.5)
            now = sum(len(each.missing() - each.held()) for each in self.applications if each.name in QUEUES)
            left, changed = now, changed if now == left else time.monotonic()

    def report(self) -> bool:
        print("application | way | acknowledged | lost | held | run twice | errors | worker restarts | pause in seconds at each fault")
        is_good = True
        for each in self.applications:
            pauses = " ".join(f"{each.pause(start, end):.2f}" for start, end in self.faults)
            held = each.held()
            lost, done = each.missing() - held, each.done()
            counts = [len(each.acknowledged), len(lost), len(held), len(done) - len(set(done)), each.errors, each.restarts]
            print(each.name, each.way, *counts, pauses, sep=" | ")
            is_good &= not lost
        return is_good or self.options.asynchronous


def versions(haproxy: str | None) -> str:
    found = [f"{name} {importlib.import_module(name).__version__}" for name in ("celery", "rq")] + [f"redis-py {redis.__version__}"]
    if importlib.util.find_spec("django"):
        found.append(f"django {importlib.import_module('django').__version__}")
    for name, package in (("bullmq", "bullmq"), ("ioredis", "ioredis"), ("node-redis", "redis")):
        found.append(f"{name} {json.loads((HERE / 'node_modules' / package / 'package.json').read_text())['version']}")
    if haproxy:
        found.append(f"haproxy {subprocess.check_output([haproxy, '-v'], text=True).split()[2]}")
    return ", ".join(found)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    server = parser.add_mutually_exclusive_group(required=True)
    server.add_argument("--hexad", help="the program hexad: runs a durable single shard")
    server.add_argument("--redis", help="the program redis-server: runs it with two replicas and three Sentinels")
    parser.add_argument("--shards", action="store_true", help="three durable shards whose slots move; sets --defaults")
    parser.add_argument("--only", nargs="+", choices=[*QUEUES, *CLIENTS, "django"])
    parser.add_argument("--jobs", type=int, default=10_000, help="at least so many for each application and way")
    parser.add_argument("--kills", type=int, default=5)
    parser.add_argument("--freeze", type=float, default=8, help="seconds for which the primary is stopped; 0: not at all")
    parser.add_argument("--partition", type=float, default=8,
                        help="seconds for which the primary is cut off from the other nodes; needs root and iptables; 0: not at all")
    parser.add_argument("--wipe", action="store_true", help="at the end, the primary restarts at once with an empty directory")
    parser.add_argument("--asynchronous", action="store_true", help="the shard is not durable, so lost jobs are only reported")
    parser.add_argument("--haproxy", help="the program haproxy: the job queues also connect through it")
    parser.add_argument("--defaults", action="store_true", help="run Celery, RQ and redis-py without the advised settings")
    parser.add_argument("--redelivery-window", type=int, default=5000, help="the option of that name")
    parser.add_argument("--work-afterwards", action="store_true",
                        help="start the workers after the faults, so that no job is on its way to a worker when a connection breaks")
    parser.add_argument("--rq-workers", type=int, default=1, help="a worker of RQ runs one job at a time")
    parser.add_argument("--no-fork", action="store_true", help="use the SimpleWorker of RQ, which needs much less CPU")
    options = parser.parse_args()
    options.only, options.defaults = options.only or (ON_SHARDS if options.shards else QUEUES + CLIENTS), options.defaults or options.shards
    if options.shards and (options.redis or options.wipe or options.asynchronous or options.haproxy):
        parser.error("--shards excludes --redis, --wipe, --asynchronous and --haproxy")
    if "django" in options.only and not options.shards:
        parser.error("django needs --shards")
    if "django" in options.only and not importlib.util.find_spec("django"):
        print("Not installed: django (run scripts/prepare test)")
        return 77
    if options.partition > 0 and "ISOLATED" not in os.environ:
        isolated = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv]
        os.execvpe("unshare", isolated, {**os.environ, "ISOLATED": "1"})
    print(versions(options.haproxy), flush=True)
    folder, started = Path(tempfile.mkdtemp(prefix="hexad-applications-")), []
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    is_good = False
    try:
        run = Run(options, folder, started)
        run.disturb()
        run.finish()
        is_good = run.report()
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
