"""A cluster in namespaces of its own, and real clients with the settings that "hexad connect" prints."""
from __future__ import annotations

import argparse
import itertools
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Callable, Sequence

from clients import HERE, Program, Worker, Writer, build, kind_of, reading_roles
from machines import Machine, make_bridge, run

PATIENCE_SECONDS = 90
# These reach every language's source code, and must stay text there.
USER, AUTHORITY = "app\"'\\#{x}$y@é", "the \"ca\" '\\#{x}$y é.crt"
PASSWORD = "p@ss;/\"'$word"


def common_parser(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--hexad", required=True, type=os.path.abspath)
    parser.add_argument("--setups", nargs="+", default=["create"], help='a cluster for each, as in: create "create --sharded"')
    parser.add_argument("--keep", action="store_true", help="keeps the directory with the logs")
    return parser


def form(program: str, setup: str) -> list[Machine]:
    make_bridge()
    first, *others = machines = [Machine(number, program) for number in (1, 2, 3)]
    first.hexad(*setup.split(), "--node-memory", "128mb")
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


def primary_of(machines: list[Machine]) -> Machine:
    """The machine that has slot 0."""
    address = run("redis-cli", "-h", machines[0].address, "-p", "26379", "--tls", "--cacert", AUTHORITY, "--user", USER, "--pass", PASSWORD,
                  "-e", "sentinel", "get-master-addr-by-name", "mymaster").split()[0]
    return next(machine for machine in machines if machine.address == address)


def start_clients(machine: Machine, names: list[str], dotnet_library="", go_module="") -> tuple[dict[str, Writer], list[Worker]]:
    def settings(name: str) -> str:
        return machine.hexad("connect", kind_of(name), "--user", USER, "--cacert", AUTHORITY, "--balancer", "127.0.0.1")

    # Celery refuses the value that the test runner gives this variable.
    os.environ.pop("NO_COLOR", None)
    os.environ.update(HEXAD_PASSWORD=PASSWORD, NODE_PATH=str(HERE.parent / "node_modules"), LC_ALL="C.UTF-8")
    Path("haproxy.cfg").write_text(settings("haproxy"))
    subprocess.run(["/usr/sbin/haproxy", "-D", "-f", "haproxy.cfg"], check=True)
    commands = {name: build(name, settings(name), dotnet_library, go_module) for name in names}
    writers, workers = {}, []
    # Programs that all start together can exceed their short timeouts for the first connection.
    for name in names:
        writers[name] = Writer(name, commands[name])
        readers = [Worker(name, commands[name], role) for role in reading_roles(name)]
        await_all([writers[name], *readers], lambda it: it.successes, "start")
        writers[name].worker = next((reader for reader in readers if reader.role == "work"), None)
        writers[name].is_resting = True
        workers += readers
    for writer in writers.values():
        writer.is_resting = False
    return writers, workers


def await_all(programs: list, is_done: Callable, what: str) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while waiting := [program for program in programs if not is_done(program)]:
        ended = [program for program in programs if program.process.poll() is not None]
        # A worker may first have to run the jobs that have piled up.
        latest = min(it.successes[-1][1] if it.successes else 0 for it in waiting)
        if ended or time.monotonic() > max(deadline, latest + PATIENCE_SECONDS):
            sys.exit("\n".join(f"{it.title} does not {what}:\n{Path(it.log.name).read_text()[-1500:]}" for it in ended or waiting))
        time.sleep(0.1)


def await_progress(writers: dict[str, Writer], programs: list[Program], what: str) -> None:
    """Waits for three successes with numbers that were not yet sent. They take redis-cli to each machine that HAProxy still uses."""
    sent = {name: writer.number for name, writer in writers.items()}
    await_all(programs, lambda it: sum(number > sent[it.name] for number, _ in it.successes) >= 3, what)


def stop_writers(writers: dict[str, Writer]) -> None:
    for writer in writers.values():
        writer.ending.set()
    await_all(list(writers.values()), lambda writer: writer.stored is not None, "read its writes")


def end_writers(writers: dict[str, Writer]) -> None:
    stop_writers(writers)
    for writer in writers.values():
        if lost := [number for number, _ in writer.successes if number not in writer.stored]:
            sys.exit(f"{writer.name} has lost the acknowledged writes {lost}")
    print(f"\nAll {sum(len(writer.successes) for writer in writers.values())} acknowledged writes are stored.")


def run_isolated(options: argparse.Namespace, play: Callable[[argparse.Namespace, list[Machine]], None],
                 variants: Sequence[Sequence[str]] = ((),)) -> None:
    """Runs this program again for each set-up and each variant, in new namespaces. A variant is a list of further arguments."""
    if os.getpid() == 1 and "TRIAL_DIRECTORY" in os.environ:
        # The first process of the namespace has to collect the services that are killed. All others end with it.
        if child := os.fork():
            while (ended := os.wait())[0] != child:
                continue
            sys.exit(os.waitstatus_to_exitcode(ended[1]))
        os.chdir(os.environ["TRIAL_DIRECTORY"])
        play(options, form(options.hexad, os.environ["TRIAL_SETUP"]))
        return

    codes = []
    for setup, variant in itertools.product(options.setups, variants):
        print(f"\nhexad {setup}", flush=True)
        directory = tempfile.mkdtemp(prefix="hexad-connect-")
        command = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", sys.executable, "-u", *sys.argv, *variant]
        codes.append(subprocess.call(command, env={**os.environ, "TRIAL_DIRECTORY": directory, "TRIAL_SETUP": setup}))
        if options.keep:
            print(f"The logs are in {directory}.")
        else:
            shutil.rmtree(directory)
    sys.exit(int(any(codes)))
