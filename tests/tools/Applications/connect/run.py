#!/usr/bin/env python3
"""Runs what "hexad connect" prints with the real clients, through faults of their machine. It needs root.

It fails if a program does not go on during a fault, or if an acknowledged write is missing. bench/Clients also limits the pauses.
"""
from __future__ import annotations

import argparse
import os
import time

from clients import PREVIOUS, TIMEOUTS, Program
from machines import CLIENTS, Machine
from trial import await_progress, common_parser, end_writers, run_isolated, start_clients

FAULTS = ["stopped", "killed", "powerless", "silent", "cut_off"]
NAMES = sorted([*TIMEOUTS, *PREVIOUS])


def make_parser(description: str) -> argparse.ArgumentParser:
    parser = common_parser(description)
    parser.add_argument("--stackexchange", required=True, type=os.path.abspath, help="StackExchange.Redis.dll, beside what it needs")
    parser.add_argument("--go-module", type=os.path.abspath, help="adds go-redis: a Go module that has it and builds without a network")
    parser.add_argument("--only", nargs="+", choices=NAMES, default=NAMES)
    parser.add_argument("--without", nargs="+", choices=NAMES, default=[])
    parser.add_argument("--faults", nargs="*", choices=FAULTS, default=FAULTS)
    parser.add_argument("--each-machine", action=argparse.BooleanOptionalAction,
                        help="each fault hits all in turn, not only the one with most clients")
    return parser


def chosen_clients(options: argparse.Namespace) -> list[str]:
    return [name for name in options.only if name not in options.without and (name != "go-redis" or options.go_module)]


def machine_of_clients(machines: list[Machine]) -> Machine:
    return max(machines, key=lambda it: it.inside("ss", "-Htn", "state", "established", "sport", "6379", "dst", CLIENTS).count("\n"))


def play(options: argparse.Namespace, machines: list[Machine]) -> dict[Program, dict[str, float]]:
    """Prints and returns each program's longest pause in each fault."""
    writers, workers = start_clients(machines[0], chosen_clients(options), options.stackexchange, options.go_module)
    programs = sorted([*writers.values(), *workers], key=lambda it: it.name)
    pauses = {program: dict.fromkeys(options.faults, 0.0) for program in programs}
    for fault in options.faults:
        for chosen in machines if options.each_machine else [None]:
            machines[0].hexad("status", "--wait", "120")
            await_progress(writers, programs, "work without a fault")
            victim, start = chosen or machine_of_clients(machines), time.monotonic()
            print(f"{time.strftime('%X')} {victim.name} is {fault}")
            with getattr(victim, fault)():
                await_progress(writers, programs, f"go on while {victim.name} is {fault}")
                for program, longest in pauses.items():
                    longest[fault] = max(longest[fault], program.pause_since(start))

    print(f"\n{'pause in seconds':30}", *(f"{fault:>10}" for fault in options.faults))
    for program, longest in pauses.items():
        print(f"{program.title:30}", *(f"{pause:10.1f}" for pause in longest.values()))
    end_writers(writers)
    for worker in (worker for worker in workers if worker.role == "work"):
        done = {number for number, _ in worker.successes}
        skipped = [number for number, _ in writers[worker.name].successes if number < max(done) and number not in done]
        print(f"{worker.title} has run {len(done)} jobs. Taken from the queue, and not run so far: {skipped}")
    return pauses


if __name__ == "__main__":
    run_isolated(make_parser(__doc__).parse_args(), play)
