#!/usr/bin/python3
"""run.py HEXAD [GETS]: the CPU time of a GET on a standalone node, on the primary of a single shard, and through the relay."""
from __future__ import annotations

import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "tests" / "tools" / "Applications"))
from servers import HOSTS, Process, Server, SingleShard, until

ROUNDS, KEYS = 7, 100_000


def cpu_seconds(server: Server) -> float:
    info = server.client.info("cpu")
    return info["used_cpu_sys"] + info["used_cpu_user"]


def load(host: str, port: int, command: str, count: int, pipeline: int) -> None:
    arguments = ["-h", host, "-p", port, "-t", command, "-n", count, "-P", pipeline, "-r", KEYS, "-c", 16, "-q"]
    subprocess.run(["redis-benchmark", *map(str, arguments)], check=True, capture_output=True)


def measure(hexad: str, gets: int, folder: Path, started: list[Process]) -> None:
    alone = Server([hexad, "server"], HOSTS[0], folder, ["appendonly yes"])
    started.append(alone)
    shard = SingleShard(hexad, folder, started, is_durable=False)
    until(alone.client.ping, "the standalone node answers")
    primary, relay = shard.primary(), shard.nodes[-1]
    for server in (alone, primary):
        load(server.host, server.port, "set", 5 * KEYS, 32)
    cases = {"standalone": (alone.port, alone), "single shard": (primary.port, primary), "relay alone": (shard.primary_port, relay)}
    for pipeline, count in ((32, gets), (1, gets // 20)):
        times: dict[str, list[float]] = {name: [] for name in cases}
        for _ in range(ROUNDS):
            for name, (port, server) in cases.items():
                before = cpu_seconds(server)
                load(server.host, port, "get", count, pipeline)
                times[name].append((cpu_seconds(server) - before) / count * 1e9)
        for name, each in times.items():
            median = statistics.median(each)
            print(f"pipeline {pipeline:2}, {name:12}: {median:7.0f} ns per GET ({min(each):.0f} to {max(each):.0f}), "
                  f"{median / statistics.median(times['standalone']):.3f} of standalone")


def main(hexad: str, gets: str = "2000000") -> None:
    started: list[Process] = []
    with tempfile.TemporaryDirectory(prefix="hexad-bench-") as folder:
        try:
            measure(hexad, int(gets), Path(folder), started)
        finally:
            for process in started:
                process.kill()


if __name__ == "__main__":
    main(*sys.argv[1:])
