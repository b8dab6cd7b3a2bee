#!/usr/bin/env python3
"""What primary-port costs. It prints a table for each part, and the first three take about a minute each:

  synced   three durable shards with appendfsync always and the change log, against one Redis with a replica and the same fsync
  queue    BullMQ on three machines from hexad create and join, against that Redis; needs Node.js, and npm ci in tests/tools/Applications
  shards   pipelines on 3 and on 12 durable shards without a disk, against one twemproxy for each shard, before Redis with replicas
  release  three durable shards without a disk, against those of the program that --release names
  durable  six durable nodes without a disk, against Redis, and against Redis with a replica and WAIT after each batch
  scripts  a script that moves money between two of their shards, against the same commands in MULTI
  proxy    three asynchronous nodes, against their ordinary port, and against twemproxy (Debian's nutcracker) before three Redis servers
  delay    a pipeline of 1,000 SETs on six durable nodes, with a round trip of 1 ms between them
  memory   how much the peak memory of six durable nodes grows for a transaction of 60 MB, and for one SET of that size
  hung     writes to healthy shards while both members of one are stopped, and other clients repeat calls that need it

Needs Linux and redis-benchmark. CPU time is that of all server processes. The sides of a case run in turn, and a figure is the median
over the rounds. The latency is measured under load, and by redis-benchmark only up to the first reply of a pipeline.
"""
import argparse
import contextlib
import hashlib
import pathlib
import signal
import statistics
import sys
from collections.abc import Iterator

sys.dont_write_bytecode = True

import servers
from loads import CLIENTS, KEYS, Load, Result, batches, commands, pipeline_of_sets, random_key, shard_of, together, writes_beside
from servers import HOST, RANGE, SYNCED, Servers, ask, encode, output_of

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("hexad")
parser.add_argument("--peer", default="redis-server")
parser.add_argument("--proxy", default="/usr/sbin/nutcracker")
parser.add_argument("--port", type=int, default=21000, help="the first of 1,000 ports")
parser.add_argument("--release", help="another program hexad")
parser.add_argument("--parts", default="synced,queue,shards")
parser.add_argument("--shards", type=int, nargs="+", default=[3, 12], choices=range(3, RANGE // 2 + 1), metavar="COUNT")
parser.add_argument("--keys", type=int, default=KEYS, help="of the part shards; with fewer, more writes meet a lock")
parser.add_argument("--rounds", type=int, help="5, or 3 with --short")
parser.add_argument("--calls", type=int, help="of an unpipelined run; 20000, or 10000 with --short")
parser.add_argument("--cases", default="", help="only those whose name contains this")
parser.add_argument("--short", action="store_true", help="only the cases that have a target, and briefly")
options = parser.parse_args()
ROUNDS, CALLS = options.rounds or (3 if options.short else 5), options.calls or (10000 if options.short else 20000)
DIRECT, PEERS = options.port, options.port + 5 * RANGE
LOCAL, REMOTE, ANY = "{b}__rand_int__", "{a}__rand_int__", "key__rand_int__"
Side = tuple[Servers, Load]
Measurement = tuple[float, Result]


def row(*cells: object) -> None:
    print("| " + " | ".join(map(str, cells)) + " |", flush=True)


def head(*titles: str) -> None:
    print()
    row(*titles)
    print("|---" * len(titles) + "|")


@contextlib.contextmanager
def recorded(marker: str, *titles: str) -> Iterator[None]:
    """A table between the markers that it has in docs/reference/performance.md."""
    print(f"\n<!-- table: {marker} -->", end="")
    head(*titles)
    yield
    print("<!-- end -->", flush=True)


def measure(*sides: Side) -> list[list[Measurement]]:
    """For each side and round: the µs of CPU time for a call, and the result."""
    rounds: list[list[Measurement]] = [[] for _ in sides]
    for _ in range(ROUNDS):
        for measurements, (group, load) in zip(rounds, sides):
            before = group.cpu_us()
            result = load()
            measurements.append(((group.cpu_us() - before) / result.calls, result))
    return rounds


def ratio(ours: list[float], theirs: list[float]) -> float:
    return statistics.median(one / other for one, other in zip(ours, theirs))


def set_order(ours: Servers, order: str) -> None:
    assert ask(ours.port, "CONFIG", "SET", "primary-port-order", order) == "OK"


def fill(ours: Servers, others: list[Servers], *keys: str, calls: int = 3 * KEYS) -> None:
    set_order(ours, "relaxed")
    for group in ours, *others:
        for key in keys:
            commands(group.port, f"SET {key} value", calls, 64)()
    set_order(ours, "strict")


def rates_row(name: str, ours: list[float], theirs: list[float]) -> None:
    row(name, f"{statistics.median(ours):,.0f}", f"{statistics.median(theirs):,.0f}", f"{ratio(ours, theirs):.2f}")


def synced(stack: contextlib.ExitStack) -> None:
    groups = (servers.hexad(stack, options.hexad, DIRECT, durable=True, synced=True),
              servers.redis(stack, options.peer, PEERS, with_replica=True, more=SYNCED))
    with recorded("synced", "calls a second", "Hexad", "Redis", "Hexad / Redis"):
        for who, clients, requests in ("one client", 1, CALLS // 100), ("48 clients", 48, CALLS // 10):
            for what, line, depth, calls in (("SET", f"SET {ANY} value", 1, 3 * requests),
                                             ("MSET of 10", "MSET" + f" {ANY} value" * 10, 1, requests),
                                             ("SET by 16", f"SET {ANY} value", 16, 16 * requests),
                                             ("GET", f"GET {ANY}", 1, 5 * requests)):
                if options.cases in (name := f"{who}: {what}"):
                    sides = measure(*((group, commands(group.port, line, calls, depth, clients)) for group in groups))
                    rates_row(name, *([result.calls / result.seconds for _, result in side] for side in sides))


def queue(stack: contextlib.ExitStack) -> None:
    client = pathlib.Path(__file__).resolve().parents[2] / "tests/tools/Applications/backlog.js"
    if not (client.parent / "node_modules/bullmq").exists():
        raise SystemExit(f"The part queue needs BullMQ: run npm ci in {client.parent}")
    machine = servers.machines(stack, options.hexad, DIRECT)
    servers.redis(stack, options.peer, PEERS, with_replica=True, more=SYNCED)
    jobs = 500 * max(1, CALLS // 2000)
    ours, theirs = [], []
    for _ in range(ROUNDS):
        ours.append(jobs / float(output_of("node", client, "round", HOST, DIRECT, "bull", jobs, machine)))
        theirs.append(jobs / float(output_of("node", client, "round", HOST, PEERS, "bull", jobs)))
    with recorded("queue", "jobs a second", "Hexad", "Redis", "Hexad / Redis"):
        rates_row("BullMQ: added, and then completed", ours, theirs)


def shards(_: contextlib.ExitStack) -> None:
    with recorded("shards", "µs of CPU for a call", "shards", "strict order", "relaxed order", "twemproxy", "strict / twemproxy"):
        for count in options.shards:
            with contextlib.ExitStack() as stack:
                pipelines_on(stack, count)


def pipelines_on(stack: contextlib.ExitStack, count: int) -> None:
    ours = servers.hexad(stack, options.hexad, DIRECT, durable=True, shards=count)
    theirs = servers.twemproxy(stack, options.proxy, options.peer, PEERS, shards=count, proxies=count, with_replicas=True)
    fill(ours, [theirs], ANY, calls=KEYS)

    def side(group: Servers, line: str, order: str = "", calls: int = 4 * CALLS) -> Side:
        def run() -> Result:
            if order:
                set_order(ours, order)
            each = 256 * max(1, calls // count // 256)
            return together([commands(group.port + i, line, each, 16, 16, options.keys) for i in range(count)])()
        return group, run

    for name, line in ("GET by 16", f"GET {ANY}"), ("SET by 16", f"SET {ANY} value"):
        if options.cases not in name:
            continue
        # This opens the connections between the servers.
        for _, load in side(ours, line, "strict", calls=0), side(theirs, line, calls=0):
            load()
        sides = measure(side(ours, line, "strict"), side(ours, line, "relaxed"), side(theirs, line))
        times = [[cpu for cpu, _ in rounds] for rounds in sides]
        row(name, count, *(f"{statistics.median(each):.1f}" for each in times), f"{ratio(times[0], times[2]):.2f}")


def release(stack: contextlib.ExitStack) -> None:
    ours, before = servers.hexad(stack, options.hexad, DIRECT, durable=True), servers.hexad(stack, options.release, PEERS, durable=True)
    head("call", "against", "µs of CPU", "latency, 50 / 99 %", "its µs", "its latency", "ratio of CPU")
    for verb, rest in ("SET", f" {ANY} value"), ("GET", f" {ANY}"):
        for name, order, line, calls, depth, clients in (
                (f"{verb} by 16, relaxed", "relaxed", verb + rest, 5 * CALLS, 16, CLIENTS),
                (f"{verb} by 16", "strict", verb + rest, 5 * CALLS, 16, CLIENTS),
                (verb, "strict", verb + rest, CALLS, 1, CLIENTS),
                (f"M{verb} of 10", "strict", f"M{verb}" + rest * 10, CALLS // 2, 1, CLIENTS),
                (f"M{verb} of 2", "strict", f"M{verb}" + rest * 2, CALLS // 2, 1, CLIENTS),
                (f"M{verb} of 10, one client", "strict", f"M{verb}" + rest * 10, CALLS // 20, 1, 1)):
            set_order(before, order)
            compare(name, order, (ours, commands(ours.port, line, calls, depth, clients)),
                    "the release", (before, commands(before.port, line, calls, depth, clients)))


def durable(stack: contextlib.ExitStack) -> None:
    ours = servers.hexad(stack, options.hexad, DIRECT, durable=True)
    alone, pair = servers.redis(stack, options.peer, PEERS), servers.redis(stack, options.peer, PEERS + 1, with_replica=True)
    fill(ours, [alone, pair], ANY)
    head("six durable nodes", "unit", "Hexad", "Redis", "with a replica and WAIT", "Hexad / Redis", "target")

    def case(name: str, target: str, line: str, calls: int, depth: int = 1, clients: int = CLIENTS) -> None:
        if options.cases not in name:
            return

        def with_wait(_: int) -> bytes:
            batch = (encode(*(random_key() if word == ANY else word for word in line.split())) for _ in range(depth))
            return b"".join(batch) + encode("WAIT", 1, 0)

        sides = [(group, commands(group.port, line, calls, depth, clients)) for group in (ours, alone)]
        if "SET" in line:
            sides.append((pair, batches(pair.port, with_wait, depth + 1, calls // depth, depth, clients)))
        is_rate = clients == 1
        figures = [[result.calls / result.seconds if is_rate else cpu for cpu, result in side] for side in measure(*sides)]
        medians = [f"{statistics.median(side):{',.0f' if is_rate else '.2f'}}" for side in figures] + [""]
        row(name, "calls a second" if is_rate else "µs of CPU", *medians[:3], f"{ratio(figures[0], figures[1]):.3g}", target)

    case("one client, SET by 16", "≥ 0.15", f"SET {ANY} value", 2 * CALLS, 16, clients=1)
    case("one client, SET by 1,000", "≥ 0.25", f"SET {ANY} value", 5 * CALLS, 1000, clients=1)
    case("GET by 16", "≤ 3.5", f"GET {ANY}", 10 * CALLS, 16)
    case("SET by 16", "≤ 6", f"SET {ANY} value", 10 * CALLS, 16)
    for keys, target in (20, 3), (200, 4):
        case(f"MGET of {keys} keys", f"≤ {target}", "MGET" + f" {ANY}" * keys, 10 * CALLS // keys)
    for keys, target in (10, 6), (100, 8):
        case(f"MSET of {keys} keys", f"≤ {target}", "MSET" + f" {ANY} value" * keys, 5 * CALLS // keys)


def scripts(stack: contextlib.ExitStack) -> None:
    ours = servers.hexad(stack, options.hexad, DIRECT, durable=True)
    one, two = ([n for n in range(1000) if shard_of(str(n)) == shard] for shard in (1, 2))
    source = "redis.call('DECR', KEYS[1]) return redis.call('INCR', KEYS[2])"
    ask(ours.port, "SCRIPT", "LOAD", source)
    sha = hashlib.sha1(source.encode()).hexdigest()
    head("a transfer on six durable nodes", "against", "µs of CPU", "latency, 50 / 99 %", "its µs", "its latency", "ratio of CPU (≤ 2)")
    for name, clients in ("a script on copies", CLIENTS), ("a script on copies, one client", 1):
        script = batches(ours.port, lambda i: encode("EVALSHA", sha, 2, one[i], two[i]), 1, CALLS // 4, 1, clients, nodes=3)
        multi = batches(ours.port, lambda i: f"MULTI\r\nDECR {one[i]}\r\nINCR {two[i]}\r\nEXEC\r\n".encode(), 6, CALLS // 4, 1,
                        clients, nodes=3)
        compare(name, "strict", (ours, script), "MULTI", (ours, multi))


def compare(name: str, order: str, side: Side, against: str, other: Side) -> None:
    if options.cases not in name:
        return
    set_order(side[0], order)
    rounds, cells = measure(side, other), []
    for measurements in rounds:
        cpu, median, slow = map(statistics.median, zip(*((cpu, result.median_us, result.slow_us) for cpu, result in measurements)))
        cells += [f"{cpu:.2f}", f"{median:.0f} / {slow:.0f}"]
    row(name, against, *cells, f"{ratio(*([cpu for cpu, _ in measurements] for measurements in rounds)):.2f}")


def proxy(stack: contextlib.ExitStack) -> None:
    ours, theirs = servers.hexad(stack, options.hexad, DIRECT, durable=False), servers.twemproxy(stack, options.proxy, options.peer, PEERS)
    fill(ours, [theirs], LOCAL, REMOTE, ANY)
    head("call", "against", "µs of CPU", "latency, 50 / 99 %", "its µs", "its latency", "ratio of CPU")

    def case(name: str, order: str, line: str, calls: int, depth: int = 1, clients: int = CLIENTS, has_target: bool = False) -> None:
        against, group, port = ("ordinary port", ours, DIRECT) if LOCAL in line else (theirs.name, theirs, theirs.port)
        if has_target or not options.short:
            compare(name, order, (ours, commands(ours.port, line, calls, depth, clients)),
                    against, (group, commands(port, line, calls, depth, clients)))

    for verb, rest in ("GET", ""), ("SET", " value"):
        case(f"{verb}, local slot", "strict", f"{verb} {LOCAL}{rest}", CALLS)
        case(f"{verb}, local slot, by 16", "strict", f"{verb} {LOCAL}{rest}", 10 * CALLS, 16)
        case(f"{verb}, other node", "strict", f"{verb} {REMOTE}{rest}", CALLS, has_target=True)
        case(f"{verb}, other node, one client", "strict", f"{verb} {REMOTE}{rest}", CALLS // 8, clients=1)
        case(f"{verb}, other node, by 16", "relaxed", f"{verb} {REMOTE}{rest}", 5 * CALLS, 16)
        for order in "relaxed", "strict":
            case(f"{verb}, all shards, by 16, {order}", order, f"{verb} {ANY}{rest}", 5 * CALLS, 16, has_target=order == "strict")
    for order in "relaxed", "strict":
        case(f"MGET of 20 keys, {order}", order, "MGET" + f" {ANY}" * 20, CALLS // 4, has_target=order == "strict")
    if not options.short:
        transfers(ours)


def transfers(ours: Servers) -> None:
    """Each client moves 1 between its two accounts, again and again."""
    one, two = ([n for n in range(1000) if shard_of(str(n)) == shard] for shard in (1, 2))
    shares: list[list[int]] = []

    def between(sources: list[int], targets: list[int] | list[str], clients: int = CLIENTS, nodes: int = 1) -> Side:
        def request(i: int) -> bytes:
            return f"MULTI\r\nDECR {sources[i % len(sources)]}\r\nINCR {targets[i % len(targets)]}\r\nEXEC\r\n".encode()
        return ours, batches(ours.port, request, 6, CALLS // 8, 1, clients, nodes, shares if len(sources) == 1 else None)

    for name, clients in ("transfer across two shards", CLIENTS), ("transfer across two shards, one client", 1):
        compare(name, "strict", between(one, two, clients), "within a slot", between(one, [f"{{{tag}}}" for tag in one], clients))
    compare("transfer, all on two slots", "strict", between(one[:1], two[:1], nodes=3), "own slots", between(one, two, nodes=3))
    if shares:
        print(f"\nOn two slots, each client made {min(map(min, shares))} to {max(map(max, shares))} transfers in a round.")


def delay(stack: contextlib.ExitStack) -> None:
    ours = servers.hexad(stack, options.hexad, DIRECT, durable=True, round_trip_ms=1)
    head("a round trip of 1 ms between nodes", "ms, median", "ms, longest", "target")
    for name, port, request, lines, count, target in (
            ("PING through the delay, for comparison", DIRECT + 3 * RANGE, lambda _: encode("PING"), 1, 100, ""),
            ("a pipeline of 1,000 SETs", ours.port, lambda _: pipeline_of_sets(1000), 1000, 2 * ROUNDS + 1, "≤ 25")):
        result = batches(port, request, lines, count, clients=1)()
        row(name, f"{result.median_us / 1000:.1f}", f"{result.longest_us / 1000:.1f}", target)


def memory(_: contextlib.ExitStack) -> None:
    size = 60 << 20
    head("growth of the peak memory, by the size of the call", "the client's node", "the largest of the others")
    for name, words in (
            ("one SET at the client's node, for comparison", ["SET", "b", "x" * size]),
            ("MSET of a value for each shard", ["MSET", *(word for key in "abc" for word in (key, "x" * (size // 3)))]),
            ("MSET with one value at another shard", ["MSET", "a", "x" * size, "b", "x"]),
            ("MSET of values of 1 KB", ["MSET", *(word for i in range(size // 1050) for word in (i, "x" * 1024))])):
        with contextlib.ExitStack() as stack:
            ours = servers.hexad(stack, options.hexad, DIRECT, durable=True)
            before = ours.peak_bytes()
            assert ask(ours.port, *words) == "OK"
            growth = [(peak - earlier) / size for peak, earlier in zip(ours.peak_bytes(), before)]
            row(name, f"{growth[0]:.1f}", f"{max(growth[1:]):.1f}")


def hung(stack: contextlib.ExitStack) -> None:
    ours = servers.hexad(stack, options.hexad, DIRECT, durable=True)
    fill(ours, [], ANY)
    seconds = 3 if options.short else 20
    healthy = [key for key in (random_key() for _ in range(KEYS)) if shard_of(key) != 2]
    primary = ask(DIRECT + 2, "CLUSTER", "MYID")
    members = [ours.processes[i] for i in range(6) if i == 2 or f"myself,slave {primary}" in ask(DIRECT + i, "CLUSTER", "NODES")]
    assert len(members) == 2
    head("one shard hangs, and ten clients repeat", "SETs a second before", "meanwhile", "share (≥ 0.8)", "longest wait in ms (≤ 300)")
    for name, others, lines in (
            ("MGET of 100 keys", [encode("MGET", *(random_key() for _ in range(100))) for _ in range(200)], 101),
            ("SET by 100", [pipeline_of_sets(100) for _ in range(200)], 100)):
        if options.cases not in name:
            continue
        # No reply to the others comes while the shard hangs, so the rate before is measured without them.
        before = writes_beside(ours.port, healthy, [], 0, 3)
        for member in members:
            member.send_signal(signal.SIGSTOP)
        meanwhile = writes_beside(ours.port, healthy, others, lines, seconds)
        for member in members:
            member.send_signal(signal.SIGCONT)
        rates = [result.calls / result.seconds for result in (before, meanwhile)]
        row(name, f"{rates[0]:,.0f}", f"{rates[1]:,.0f}", f"{rates[1] / rates[0]:.2f}", f"{meanwhile.longest_us / 1000:.0f}")
        servers.await_reply(ours.port, "OK", "MSET", "a", 1, "b", 1, "c", 1)


signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
PARTS = {part.__name__: part for part in (synced, queue, shards, release, durable, memory, scripts, proxy, delay, hung)}
chosen = options.parts.split(",")
if not set(chosen) <= PARTS.keys():
    parser.error(f"--parts takes some of {','.join(PARTS)}")
if "release" in chosen and not options.release:
    parser.error("the part release needs --release")
for part in chosen:
    with contextlib.ExitStack() as started:
        PARTS[part](started)
