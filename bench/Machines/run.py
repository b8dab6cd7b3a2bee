#!/usr/bin/env python3
"""The rates of three machines of hexad create, as shares of one Redis with a replica and appendfsync always. The columns are:

  single    a single shard that commits by all; clients are at the primary's machine
  plain     the same without TLS, which the clients of both sides use in all other columns
  relay     the single shard, through a replica's machine
  shards    create --sharded --replicas 1; clients are at the machine of slot 0

Every sync of both sides takes 1 ms longer, unless you add --undelayed. The sides of a case run in turn, and a figure is the median over
the rounds. Needs Linux, redis-benchmark, a C compiler, and a Python with Celery.
"""
import argparse
import contextlib
import hashlib
import os
import pathlib
import signal
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable

sys.dont_write_bytecode = True

from machines import Address, Machines
from loads import batches, commands
from servers import HOST, SYNCED, encode, output_of, redis

ON_ALL = "cluster-durable-commit", "all", "aof-preallocate", "no"
HERE = pathlib.Path(__file__).resolve().parent
TITLES = {"single": "single shard", "plain": "without TLS", "relay": "through a replica's machine", "shards": "three shards"}
KEY, SCRIPT = "key__rand_int__", "return redis.call('INCR', KEYS[1])"

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("hexad")
parser.add_argument("--peer", default="redis-server")
parser.add_argument("--python", default=sys.executable, help="the one with Celery")
parser.add_argument("--port", type=int, default=11000, help="the first of 300 ports")
parser.add_argument("--columns", nargs="+", default=list(TITLES), choices=TITLES)
parser.add_argument("--undelayed", action="store_true")
parser.add_argument("--rounds", type=int, default=5)
parser.add_argument("--seconds", type=float, default=0.4, help="of one side in a round")
parser.add_argument("--cases", default="", help="only those whose name contains this")
options = parser.parse_args()
sharded: dict[Address, Machines] = {}

Run = Callable[[int], float]
"""Makes about that many calls, and returns their rate."""
Case = Callable[[contextlib.ExitStack, Address], Run]


def repeated(line: str, clients: int, depth: int = 1) -> Case:
    def run(at: Address, calls: int) -> float:
        def seconds_of(turns: int) -> float:
            return commands(at.port, f"{at.flags} {line}", clients * depth * turns, depth, clients)().seconds

        # redis-benchmark counts the time to connect, which a run with few calls measures.
        turns = max(100, calls // clients // depth)
        return clients * depth * turns / (seconds_of(2 + turns) - seconds_of(2))
    return lambda _, at: lambda calls: run(at, calls)


def hot_transactions(_: contextlib.ExitStack, at: Address) -> Run:
    def run(calls: int) -> float:
        request = encode("MULTI") + encode("DECR", "a") + encode("INCR", "b") + encode("EXEC")
        result = batches(at.port, lambda _: request, 6, calls, clients=24, open_link=lambda _: at.connect())()
        return result.calls / result.seconds
    return run


def celery(stack: contextlib.ExitStack, at: Address) -> Run:
    process = stack.enter_context(subprocess.Popen([options.python, "-B", "-W", "ignore", HERE / "celery_load.py", at.url],
                                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))

    def run(calls: int) -> float:
        print(calls, file=process.stdin, flush=True)
        assert process.stdout
        return calls / float(process.stdout.readline())
    run(100)
    return run


def celery_with_group(stack: contextlib.ExitStack, at: Address) -> Run:
    """It changes the cluster, so it is the last case."""
    if at in sharded:
        with contextlib.ExitStack() as before:
            celery(before, at)(1000)
        sharded[at].follow_advice("keys-apart")
    return celery(stack, at)


CASES: dict[str, Case] = {
    "48 clients: GET": repeated(f"GET {KEY}", 48),
    **{f"{who}: {what}": repeated(line, clients, depth) for who, clients in (("48 clients", 48), ("one client", 1))
       for what, line, depth in (("SET", f"SET {KEY} value", 1), ("MSET of 10", "MSET" + f" {KEY} value" * 10, 1),
                                 ("SET by 16", f"SET {KEY} value", 16))},
    "one client: scripts by 16": repeated(f"EVALSHA {hashlib.sha1(SCRIPT.encode()).hexdigest()} 1 count__rand_int__", 1, 16),
    "24 clients: MULTI on the same two keys": hot_transactions,
    "Celery, six workers": celery,
    "Celery, after the advice of `status`": celery_with_group,
}


def start_servers(stack: contextlib.ExitStack) -> dict[str, tuple[Address, Address]]:
    """Hexad's address and that of Redis, for each column."""
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    if not options.undelayed:
        output_of("cc", "-shared", "-fPIC", "-o", f"{folder}/slow_disk.so", HERE / "slow_disk.c")
        os.environ["LD_PRELOAD"] = f"{folder}/slow_disk.so"
    single = Machines(stack, options.hexad, options.port + 1, "--single-shard")
    single.run(1, "cli", "-e", "config", "set", *ON_ALL)
    primary, peer = single.first_primary(), Address(HOST, options.port + 200)
    redis(stack, options.peer, peer.port, with_replica=True, more=SYNCED)
    secure = Address(HOST, peer.port + 2, authority=single.address(1, tls=True).authority)
    pem = single.directory(1) / "machine.pem"
    prepare(peer, "CONFIG", "SET", "tls-cert-file", pem, "tls-key-file", pem, "tls-auth-clients", "no", "tls-port", secure.port)
    columns = {"single": (single.address(primary, tls=True), secure), "plain": (single.address(primary), peer),
               "relay": (single.address(primary % 3 + 1, tls=True), secure)}
    if "shards" in options.columns:
        shards = Machines(stack, options.hexad, options.port + 100, "--sharded", "--replicas", 1)
        shards.run(1, "cli", "-e", "config", "set", *ON_ALL)
        columns["shards"] = shards.address(shards.first_primary(), tls=True), secure
        sharded[columns["shards"][0]] = shards
    return {name: columns[name] for name in options.columns}


def prepare(at: Address, *words: object) -> None:
    with at.connect() as link:
        link.sendall(encode(*words))
        assert not (reply := link.recv(1024)).startswith(b"-"), reply


def measure(case: Case, addresses: list[Address]) -> dict[Address, list[float]]:
    """The rates of all rounds. A run before them finds out how many calls fill the time."""
    with contextlib.ExitStack() as stack:
        runs = {at: case(stack, at) for at in addresses}
        calls = {at: round(options.seconds * run(100)) for at, run in runs.items()}
        rounds = [{at: run(calls[at]) for at, run in runs.items()} for _ in range(options.rounds)]
    return {at: [rates[at] for rates in rounds] for at in addresses}


def print_table(columns: dict[str, tuple[Address, Address]]) -> None:
    addresses = list(dict.fromkeys(at for pair in columns.values() for at in pair))
    for at in addresses:
        prepare(at, "SCRIPT", "LOAD", SCRIPT)
        commands(at.port, f"{at.flags} SET {KEY} value", 100_000, 250, 8)()
    print(f"\n<!-- table: {'machines-undelayed' if options.undelayed else 'machines'} -->")
    print(f"| share of Redis's rate | {' | '.join(TITLES[name] for name in columns)} | Redis, calls a second |")
    print("|---" * (len(columns) + 2) + "|")
    for name, case in CASES.items():
        if options.cases in name:
            rates = measure(case, addresses)
            shares = [statistics.median(one / other for one, other in zip(rates[ours], rates[theirs])) for ours, theirs in columns.values()]
            cells = [name, *(f"{share:.2f}" for share in shares), f"{statistics.median(rates[addresses[1]]):,.0f}"]
            print(f"| {' | '.join(cells)} |", flush=True)
    print("<!-- end -->")


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
with contextlib.ExitStack() as started:
    print_table(start_servers(started))
