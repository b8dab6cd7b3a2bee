#!/usr/bin/env python3
"""The writes of three machines of hexad create, beside a single shard of 0.7.0, and Redis with a replica. The parts are:

  latency      SET in an open loop, while disks are slow or stall; every sync takes 1 ms longer
  throughput   the rate and the CPU time of SET; each server has its own ext4 with a journal, on a loop device
  bulk         full resyncs and memory of Hexad during a bulk load beside one slow disk

The first two have these variants:

  plain        clients use no TLS, and the machines are loopback addresses
  tls          clients use TLS
  distant      a round trip between machines takes 1 ms longer

The contenders of a case take turns, and a figure is the median of all runs. The single runs go to standard error.
Needs Linux, root, redis-benchmark, openssl, iproute2, e2fsprogs 1.47 and a C compiler.
"""
import argparse
import contextlib
import itertools
import os
import pathlib
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from typing import TypeVar

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "Machines"))
import bulk
import latency
import tables
import throughput
from contenders import Contender, Hexad, Redis
from hardware import DISTANT, LOOPBACK, Hardware, isolate

T = TypeVar("T")
PARTS = {"latency": latency.CASES, "throughput": throughput.CASES, "bulk": bulk.CASES}
CASES = list(itertools.chain(*PARTS.values()))
NETWORKS = {"plain": LOOPBACK, "tls": LOOPBACK, "distant": DISTANT}

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("hexad", type=os.path.abspath)
parser.add_argument("--release", type=os.path.abspath, required=True, help="the program of 0.7.0")
parser.add_argument("--peer", default="redis-server")
parser.add_argument("--set-up", default="create", help="the verb for Hexad's first machine, with its flags")
parser.add_argument("--cases", nargs="+", default=CASES, choices=[*PARTS, *CASES], metavar="CASE", help=f"parts, or: {' '.join(CASES)}")
parser.add_argument("--variants", nargs="+", default=list(NETWORKS), choices=NETWORKS)
parser.add_argument("--without", nargs="+", default=[], choices=["release", "everysec"], help="contenders to leave out")
parser.add_argument("--runs", type=int, default=3)
parser.add_argument("--seconds", type=float, default=2, help="of one run; stalls take at least 1.2, and a hang 2.3")
parser.add_argument("--bulk-megabytes", type=int, default=2048)
parser.add_argument("--bulk-disk", type=int, default=100, help="the megabytes a second at which a thread writes to the slow disk")
options = parser.parse_args()
names = [name for name in tables.CONTENDERS if name not in options.without]
began = time.monotonic()


def chosen(part: str, cases: Mapping[str, T]) -> dict[str, T]:
    return {name: case for name, case in cases.items() if part in options.cases or name in options.cases}


def noted(result: T, *labels: str) -> T:
    print(f"{time.monotonic() - began:4.0f} s", *labels, result, file=sys.stderr)
    return result


@contextlib.contextmanager
def running(hardware: Hardware) -> Iterator[dict[str, Contender]]:
    known = {"hexad": Hexad(hardware, options.hexad, 11000, options.set_up),
             "release": Hexad(hardware, options.release, 11100, "init --single-shard"),
             "always": Redis(hardware, options.peer, 11200, "always"), "everysec": Redis(hardware, options.peer, 11300, "everysec")}
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: known[name].start(), names))
        for name in names:
            known[name].recover()
        yield {name: known[name] for name in names}
        list(pool.map(Contender.close, known.values()))


def compare(cases: Mapping[str, latency.Case | throughput.Case], hardware: Hardware, report: Callable[..., None]) -> None:
    """The variants with the same network use the same servers."""
    for network, variants in itertools.groupby(options.variants, NETWORKS.__getitem__):
        with running(hardware._replace(network=network)) as contenders:
            for variant in variants:
                results: dict[str, dict[str, list[object]]] = {case: {name: [] for name in names} for case in cases}
                for _, case, name in itertools.product(range(options.runs), cases, names):
                    result = cases[case].measure(contenders[name], variant == "tls", options.seconds)
                    results[case][name].append(noted(result, variant, case, name))
                    contenders[name].recover()
                report(variant, names, results)


def load_in_bulk(case: bulk.Case) -> bulk.Result:
    with Hexad(Hardware(), options.hexad, 11000, f"{options.set_up} --node-memory {2 * options.bulk_megabytes}mb") as shard:
        shard.start()
        shard.recover()
        try:
            return noted(case.measure(shard, options.bulk_megabytes, options.bulk_disk), case.title)
        except (AssertionError, OSError):
            for log in shard.machines[shard.primary].folder.rglob("*.log"):
                print(f"{log.name} of the primary ends with:", *log.read_text().splitlines()[-15:], sep="\n", file=sys.stderr)
            raise


isolate()
if waits := chosen("latency", latency.CASES):
    compare(waits, Hardware(sync_ms=1), tables.print_latency)
if rates := chosen("throughput", throughput.CASES):
    compare(rates, Hardware(has_loop_devices=True), tables.print_throughput)
if loads := chosen("bulk", bulk.CASES):
    tables.print_bulk(options.bulk_megabytes, {name: [load_in_bulk(case) for _ in range(options.runs)] for name, case in loads.items()})
