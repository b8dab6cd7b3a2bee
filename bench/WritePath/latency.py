"""The latency of SET in an open loop, while disks and replicas fail."""
import contextlib
import functools
import os
import select
import signal
import socket
import statistics
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

from contenders import PATIENCE_SECONDS, Contender
from loads import random_key
from machines import encode

CALLS_A_SECOND, CONNECTIONS = 500, 48
SLOW_SYNC_MS = 30
# Longer than the time after which a primary goes on without a replica.
HANG_SECONDS = 2.3

Fault = Callable[[contextlib.ExitStack, Contender, float], None]
"""Begins a fault for a run of that many seconds."""


def slow_replica(_: contextlib.ExitStack, contender: Contender, __: float) -> None:
    contender.machines[contender.replica].set_disk(SLOW_SYNC_MS)


def slow_primary(_: contextlib.ExitStack, contender: Contender, __: float) -> None:
    contender.machines[contender.primary].set_disk(SLOW_SYNC_MS)


def stalls(_: contextlib.ExitStack, contender: Contender, seconds: float, stalls_writes: bool = False) -> None:
    """Each disk stalls once."""
    for turn, machine in enumerate(contender.machines.values()):
        machine.set_disk(stall_at=time.monotonic() + (turn + 0.25) * seconds / len(contender.machines), stalls_writes=stalls_writes)


def hang(stack: contextlib.ExitStack, contender: Contender, seconds: float) -> None:
    def send(number: signal.Signals) -> None:
        for process in processes:
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, number)

    processes = contender.processes(contender.replica)
    send(signal.SIGSTOP)
    timer = threading.Timer(seconds, send, [signal.SIGCONT])
    timer.start()
    stack.callback(timer.join)


def p99(waits: list[float]) -> float:
    return sorted(waits)[len(waits) * 99 // 100]


class Target(NamedTuple):
    """The figure may be this many times that of a contender, in the same case or in another."""
    text: str
    factor: float
    contender: str
    case: str = ""


class Case(NamedTuple):
    title: str
    figure: Callable[[list[float]], float]
    target: Target | None = None
    fault: Fault | None = None
    least_seconds: float = 0
    is_relayed: bool = False

    def measure(self, contender: Contender, tls: bool, seconds: float) -> float:
        seconds = max(seconds, self.least_seconds)
        with contextlib.ExitStack() as stack:
            address = contender.address(tls, self.is_relayed)
            links = [stack.enter_context(address.connect()) for _ in range(CONNECTIONS)]
            if self.fault:
                self.fault(stack, contender, seconds)
            return self.figure(waits_of_writes(links, seconds)) * 1000


NEAR_HEALTHY, TENTH = Target("1.5 times healthy", 1.5, "hexad", "healthy"), Target("a tenth of Redis's", 0.1, "always")
CASES = {
    "healthy": Case("median, healthy", statistics.median, Target("1.3 times Redis's", 1.3, "always")),
    "relayed": Case("median, through a replica's machine", statistics.median, is_relayed=True),
    "slow-replica": Case(f"median, a replica's disk takes {SLOW_SYNC_MS} ms", statistics.median, NEAR_HEALTHY, slow_replica),
    "slow-primary": Case(f"median, the primary's disk takes {SLOW_SYNC_MS} ms", statistics.median, NEAR_HEALTHY, slow_primary),
    "stalls": Case("p99, each disk in turn stalls for 200 ms", p99, TENTH, stalls, 1.2),
    "write-stalls": Case("p99, the same, and `write` stalls too", p99, TENTH, functools.partial(stalls, stalls_writes=True), 1.2),
    "hang": Case("maximum, a replica hangs", max, Target("a twentieth of 0.7.0's", 0.05, "release"), hang, HANG_SECONDS),
}


def waits_of_writes(links: list[socket.socket], seconds: float) -> list[float]:
    """SET and GET alternate at a fixed rate. A wait counts from the time at which its call was due, also if no connection was free."""
    count = round(seconds * CALLS_A_SECOND)
    requests = [encode("GET", random_key()) if number % 2 else encode("SET", random_key(), "value") for number in range(count)]
    idle, sent, start = links.copy(), 0, time.monotonic()
    awaited: dict[socket.socket, float] = {}
    waits: list[float] = []
    while sent < count or awaited:
        due = start + sent / CALLS_A_SECOND
        can_send = idle and sent < count
        timeout = max(0, due - time.monotonic()) if can_send else PATIENCE_SECONDS
        ready = select.select(awaited, [], [], timeout)[0]
        assert ready or can_send, f"no reply in {PATIENCE_SECONDS} s"
        for link in ready:
            reply, was_due = link.recv(1024), awaited.pop(link)
            if reply == b"+OK\r\n":
                waits.append(time.monotonic() - was_due)
            else:
                assert reply in (b"$-1\r\n", b"$5\r\nvalue\r\n"), reply
            idle.append(link)
        if can_send and time.monotonic() >= due:
            link = idle.pop()
            link.sendall(requests[sent])
            awaited[link], sent = due, sent + 1
    return waits
