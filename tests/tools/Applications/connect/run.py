#!/usr/bin/env python3
"""Runs what "hexad connect" prints with the real clients, while their machine is killed, silent, and cut off. It needs root.

It fails if a writer or a worker does not go on during a fault, or if an acknowledged write is missing. The pauses are only printed.
"""
from __future__ import annotations

import argparse
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Callable

from clients import HERE, QUEUES, TIMEOUTS, Program, Worker, Writer, build
from machines import CLIENTS, Machine, make_bridge

PATIENCE_SECONDS = 90
# These reach every language's source code, and must stay text there.
USER, AUTHORITY = "app\"'\\#{x}$y@é", "the \"ca\" '\\#{x}$y é.crt"
PASSWORD = "p@ss;/\"'$word"


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--hexad", required=True, type=os.path.abspath)
    parser.add_argument("--stackexchange", required=True, type=os.path.abspath, help="StackExchange.Redis.dll, beside what it needs")
    parser.add_argument("--go-module", type=os.path.abspath, help="adds go-redis: a Go module that has it and builds without a network")
    parser.add_argument("--init", default="", help="options of hexad init, as in --init=--single-shard")
    parser.add_argument("--only", nargs="+", choices=TIMEOUTS)
    parser.add_argument("--keep", action="store_true", help="keeps the directory with the logs")
    return parser.parse_args()


def form(options: argparse.Namespace) -> list[Machine]:
    make_bridge()
    first, *others = machines = [Machine(number, options.hexad) for number in (1, 2, 3)]
    first.hexad("init", "--node-memory", "128mb", *options.init.split())
    for machine in others:
        machine.hexad("join", first.hexad("token").strip())
    first.hexad("status", "--wait", "120")
    if advice := re.search(r"To open it: .* (clients .*)", first.hexad("connect")):
        first.hexad(*advice[1].split())
    # The rights of add-user, under a name and a password that need quotes in every language.
    first.hexad("add-user", "shop")
    rules = next(user.split()[2:] for user in first.hexad("cli", "acl", "list").splitlines() if user.startswith("user shop "))
    first.hexad("cli", "-e", "acl", "setuser", USER, *rules, "resetpass", f">{PASSWORD}")
    shutil.copy(f"{first.name}/ca.crt", AUTHORITY)
    return machines


def start_clients(machine: Machine, options: argparse.Namespace) -> tuple[dict[str, Writer], list[Worker]]:
    def settings(name: str) -> str:
        return machine.hexad("connect", name, "--user", USER, "--cacert", AUTHORITY, "--balancer", "127.0.0.1")

    # Celery refuses the value that the test runner gives this variable.
    os.environ.pop("NO_COLOR", None)
    os.environ.update(HEXAD_PASSWORD=PASSWORD, NODE_PATH=str(HERE.parent / "node_modules"), LC_ALL="C.UTF-8")
    Path("haproxy.cfg").write_text(settings("haproxy"))
    subprocess.run(["/usr/sbin/haproxy", "-D", "-f", "haproxy.cfg"], check=True)
    names = options.only or [name for name in TIMEOUTS if name != "go-redis" or options.go_module]
    commands = {name: build(name, settings(name), options.stackexchange, options.go_module) for name in names}
    writers = {name: started(Writer(name, commands[name])) for name in names}
    workers = [started(Worker(name, commands[name])) for name in names if name in QUEUES]
    for worker in workers:
        writers[worker.name].worker = worker
    return writers, workers


def started(program: Program) -> Program:
    """Programs that start together can exceed their short timeouts for the first connection."""
    await_all([program], lambda it: it.successes, "start")
    return program


def await_all(programs: list, is_done: Callable, what: str) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while waiting := [program for program in programs if not is_done(program)]:
        ended = [program for program in programs if program.process.poll() is not None]
        # A worker may first have to run the jobs that have piled up.
        latest = min(it.successes[-1][1] if it.successes else 0 for it in waiting)
        if ended or time.monotonic() > max(deadline, latest + PATIENCE_SECONDS):
            sys.exit("\n".join(f"{it.title} does not {what}:\n{Path(it.log.name).read_text()[-1500:]}" for it in ended or waiting))
        time.sleep(0.1)


def await_progress(writers: dict[str, Writer], programs: list[Program], what: str) -> list[float]:
    """Returns the seconds until each program has succeeded with three numbers that were not yet sent."""
    start = time.monotonic()
    sent = {name: writer.number for name, writer in writers.items()}

    # Three calls take redis-cli to each machine that HAProxy still uses.
    def recovery(program: Program) -> float | None:
        later = [timestamp for number, timestamp in program.successes if number > sent[program.name]]
        return later[2] if len(later) > 2 else None

    await_all(programs, recovery, what)
    return [recovery(program) - start for program in programs]


def machine_of_clients(machines: list[Machine]) -> Machine:
    return max(machines, key=lambda it: it.inside("ss", "-Htn", "state", "established", "sport", "6379", "dst", CLIENTS).count("\n"))


def play(options: argparse.Namespace) -> None:
    machines = form(options)
    writers, workers = start_clients(machines[0], options)
    programs = [*writers.values(), *workers]
    for fault in (Machine.silent, Machine.cut_off, Machine.killed):
        machines[0].hexad("status", "--wait", "120")
        await_progress(writers, programs, "work without a fault")
        victim = machine_of_clients(machines)
        with fault(victim):
            pauses = await_progress(writers, programs, f"go on while {victim.name} is {fault.__name__}")
        print(f"\n{victim.name + ' is ' + fault.__name__:30}pause   timeout + 10 s")
        for program, pause in zip(programs, pauses):
            print(f"{program.title:30}{pause:5.1f}   {TIMEOUTS[program.name] + 10}", flush=True)

    for writer in writers.values():
        writer.ending.set()
    await_all(list(writers.values()), lambda writer: writer.stored is not None, "read its writes")
    for writer in writers.values():
        if lost := [number for number, _ in writer.successes if number not in writer.stored]:
            sys.exit(f"{writer.name} has lost the acknowledged writes {lost}")
    print(f"\nAll {sum(len(writer.successes) for writer in writers.values())} acknowledged writes are stored.")
    for worker in workers:
        done = {number for number, _ in worker.successes}
        skipped = [number for number, _ in writers[worker.name].successes if number < max(done) and number not in done]
        print(f"{worker.title} has run {len(done)} jobs. Taken from the queue, and not run so far: {skipped}")


def main() -> None:
    options = parse_options()
    if os.getpid() == 1 and "TRIAL_DIRECTORY" in os.environ:
        # The first process of the namespace has to collect the services that are killed. All others end with it.
        if child := os.fork():
            while (ended := os.wait())[0] != child:
                continue
            sys.exit(os.waitstatus_to_exitcode(ended[1]))
        os.chdir(os.environ["TRIAL_DIRECTORY"])
        play(options)
        return

    directory = tempfile.mkdtemp(prefix="hexad-connect-")
    code = subprocess.call(["unshare", "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, *sys.argv],
                           env={**os.environ, "TRIAL_DIRECTORY": directory})
    if options.keep:
        print(f"The logs are in {directory}.")
    else:
        shutil.rmtree(directory)
    sys.exit(code)


if __name__ == "__main__":
    main()
