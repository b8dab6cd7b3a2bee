#!/usr/bin/env python3
"""Measures the pause of a handover, and that of each client with the settings of "hexad connect". It fails if one exceeds its limit."""
from __future__ import annotations

import argparse
import binascii
import itertools
import socket
import ssl
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/tools/Applications/connect"))
import run as faults  # noqa: E402
from clients import TIMEOUTS, Program, kind_of  # noqa: E402
from machines import Machine  # noqa: E402
from trial import AUTHORITY, PASSWORD, PATIENCE_SECONDS, USER, primary_of, run_isolated  # noqa: E402

HANDOVER_LIMIT_MS = 100
WRITE_EVERY_SECONDS = 0.002
KEY_OF_SLOT_0 = next(key for key in map(str, itertools.count()) if binascii.crc_hqx(key.encode(), 0) % 16384 == 0)
# Where connections are closed. In the other faults, a client first waits for its timeout.
LIMIT_SECONDS = {"stopped": 2, "killed": 3}
AFTER_TIMEOUT_SECONDS = 10
# After a closed connection, these wait before they retry, and a worker of Celery also looks for its peers.
RETRY_SECONDS = {"celery": 3, "rq": 1, "sidekiq": 1, "node-redis": 1, "stackexchange.redis": 1}
# A worker of BullMQ uses its second connection only after it has given up the blocking call on the first.
BULLMQ_BLOCK_SECONDS = 10


def limit_of(program: Program, fault: str) -> float:
    kind = kind_of(program.name)
    if fault in LIMIT_SECONDS:
        return LIMIT_SECONDS[fault] + RETRY_SECONDS.get(kind, 0)
    return TIMEOUTS[kind] + AFTER_TIMEOUT_SECONDS + (BULLMQ_BLOCK_SECONDS if (kind, program.role) == ("bullmq", "work") else 0)


def encode(*arguments: str) -> bytes:
    return (f"*{len(arguments)}\r\n" + "".join(f"${len(argument.encode())}\r\n{argument}\r\n" for argument in arguments)).encode()


def acknowledgments(address: str) -> Iterator[float]:
    """The timestamp of each write of a client that reconnects at once."""
    context = ssl.create_default_context(cafile=AUTHORITY)
    deadline, failure = time.monotonic() + PATIENCE_SECONDS, None
    while time.monotonic() < deadline:
        try:
            with context.wrap_socket(socket.create_connection((address, 6379), 10), server_hostname=address) as connection:
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                connection.sendall(encode("AUTH", USER, PASSWORD))
                while (reply := connection.recv(1024))[:1] in (b"+", b":"):
                    if reply.startswith(b":"):
                        yield time.monotonic()
                        time.sleep(WRITE_EVERY_SECONDS)
                    connection.sendall(encode("INCR", KEY_OF_SLOT_0))
                failure = reply
        except OSError as fault:
            failure = fault
    sys.exit(f"{address} takes no writes: {failure}")


def handover_ms(machines: list[Machine], number: int) -> float:
    """The longest time between two writes at another machine, while that of the primary stops."""
    primary = primary_of(machines)
    writes = acknowledgments([machine for machine in machines if machine != primary][number % 2].address)
    timestamps = [next(writes)]
    with ThreadPoolExecutor() as pool:
        stop = pool.submit(primary.hexad, "service", "stop")
        while not stop.done():
            timestamps.append(next(writes))
        stop.result()
    timestamps.append(next(writes))
    writes.close()
    primary.hexad("service", "start")
    primary.hexad("status", "--wait", "120")
    return 1000 * max(later - earlier for earlier, later in itertools.pairwise(timestamps))


def play(options: argparse.Namespace, machines: list[Machine]) -> None:
    excesses = []
    if samples := [round(handover_ms(machines, number)) for number in range(options.handovers)]:
        median = statistics.median(samples)
        print(f"A handover pauses writes for {median} ms, the median of {samples}.")
        if median >= HANDOVER_LIMIT_MS:
            excesses.append(f"handover: {median} ms, limit {HANDOVER_LIMIT_MS} ms")
    if options.faults:
        excesses += [f"{program.title}, {fault}: {pause:.1f} s, limit {limit_of(program, fault)} s"
                     for program, pauses in faults.play(options, machines).items()
                     for fault, pause in pauses.items() if pause > limit_of(program, fault)]
    if excesses:
        sys.exit("\n  ".join(["These pauses are too long:", *excesses]))
    print("All pauses are within their limits.")


def variants_of(options: argparse.Namespace) -> list[list[str]]:
    """Clients that all reconnect at once would mostly wait for each other's processor time. So each group gets its own cluster."""
    names = faults.chosen_clients(options) if options.faults else []
    groups = [["--handovers", "0", "--only", *names[first:first + options.together]] for first in range(0, len(names), options.together)]
    return [["--faults"], *groups] if options.handovers else groups


if __name__ == "__main__":
    parser = faults.make_parser(__doc__)
    parser.add_argument("--handovers", type=int, default=7, help="how many to measure, before the clients start")
    parser.add_argument("--together", type=int, default=3, help="how many clients share a cluster")
    parser.set_defaults(faults=["stopped", "killed", "powerless"], each_machine=True)
    arguments = parser.parse_args()
    if not variants_of(arguments):
        parser.error("these options leave nothing to measure")
    run_isolated(arguments, play, variants_of(arguments))
