#!/usr/bin/env python3
"""Compares the CPU time of the backup's process during a bulk load with that of its machine's nodes. Linux only."""
import argparse
import contextlib
import os
import pathlib
import sys

sys.dont_write_bytecode = True
from large_shard import BATCH_KEYS, KEYS, VALUES, WRITE, Shard, family
from machines import Machines, encode

LOADS = {"set": (b"".join(encode("SET", key, value) for key, value in zip(KEYS, VALUES)), b"+OK\r\n" * BATCH_KEYS), "mset": WRITE}


def cpu_seconds(processes: list[int]) -> float:
    rows = [pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split() for process in processes]
    return sum(int(row[11]) + int(row[12]) for row in rows) / os.sysconf("SC_CLK_TCK")


def has_open(process: int, part_of_name: str) -> bool:
    for descriptor in pathlib.Path(f"/proc/{process}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            if part_of_name in os.readlink(descriptor):
                return True
    return False


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--port", type=int, default=7379)
    parser.add_argument("--loads", nargs="+", choices=LOADS, default=list(LOADS))
    parser.add_argument("--bucket", help="s3://BUCKET/PREFIX, with its login in the environment; the default is a directory")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        memory = f"{256 + options.keys // 10_000}mb"
        machines = Machines(stack, options.program, options.port, "--sharded", "--replicas", 1, "--node-memory", memory)
        cluster = Shard(machines)
        cluster.await_writes(1)
        cluster.command("backup", options.bucket or machines.root / "history")
        history = next(machines.root.rglob("history.txt")).parent
        processes = family(int((machines.directory(1) / "pid").read_text()))
        backup = [process for process in processes if has_open(process, f"{history}/")]
        nodes = [process for process in processes if has_open(process, ".aof")]
        assert len(backup) == 1 and nodes, (backup, nodes)
        for load in options.loads:
            backup_before, nodes_before = cpu_seconds(backup), cpu_seconds(nodes)
            cluster.exchange(1, range(options.keys // BATCH_KEYS), *LOADS[load])
            cluster.await_backup(history)
            of_backup, of_nodes = cpu_seconds(backup) - backup_before, cpu_seconds(nodes) - nodes_before
            print(f"{load}: the backup {of_backup:.2f} s, the nodes {of_nodes:.2f} s, ratio {of_backup / of_nodes:.2f}", flush=True)


if __name__ == "__main__":
    main()
