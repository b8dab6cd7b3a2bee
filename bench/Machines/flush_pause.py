#!/usr/bin/env python3
"""Measures how long the undoing of a flush pauses applications, for each program, beside the time in which a Redis loads the dump."""
import argparse
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
from large_shard import MEGABYTE, PATIENCE_SECONDS, WRITE, WRITE_EXPIRING, Shard
from machines import Machines, encode


def longest_wait_seconds(shard: Shard, *command: object) -> float:
    """Runs a command, while an application reads a key."""
    longest = 0.0
    with shard.machines.address(1).connect() as link, link.makefile("rb") as replies, ThreadPoolExecutor() as threads:
        link.settimeout(PATIENCE_SECONDS)
        running = threads.submit(subprocess.run, [shard.machines.program, *command, "--dir", shard.machines.directory(1)],
                                 stdin=subprocess.DEVNULL, capture_output=True, text=True)
        while not running.done():
            start = time.monotonic()
            link.sendall(encode("EXISTS", "probe"))
            assert (reply := replies.readline()).startswith(b":"), reply
            longest = max(longest, time.monotonic() - start)
            time.sleep(0.05)
    assert running.result().returncode == 0, running.result()
    return longest


def load_seconds(redis: str, dump: pathlib.Path, socket: pathlib.Path) -> float:
    arguments = [redis, "--port", "0", "--unixsocket", socket, "--save", "", "--dir", dump.parent, "--dbfilename", dump.name]
    with subprocess.Popen(arguments, stdout=subprocess.PIPE, text=True) as server:
        try:
            log = ""
            for line in server.stdout:
                if match := re.search(r"DB loaded from disk: ([\d.]+)", line):
                    return float(match[1])
                log += line
            sys.exit(f"Redis has not loaded the dump:\n{log}")
        finally:
            server.kill()


def measure(program: str, options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        machines = Machines(stack, program, options.port, "--single-shard", "--node-memory", f"{options.megabytes * 3 // 2}mb")
        shard, history = Shard(machines), machines.root / "history"
        shard.await_writes(1)
        data_bytes = shard.fill(options.megabytes * MEGABYTE, WRITE_EXPIRING if options.expiring else WRITE)
        if options.redis and program == options.programs[0]:
            # Redis cannot read the key groups in a backup's dump.
            shard.command("export", dump := machines.root / "dump.rdb")
            print(f"Redis loads the dump in {load_seconds(options.redis, dump, machines.root / 'redis'):.1f} s.", flush=True)
        shard.command("backup", history)
        shard.await_backup(history)
        assert (reply := shard.ask(1, "FLUSHALL")) == "+OK", reply
        start = time.monotonic()
        pause_seconds = longest_wait_seconds(shard, "restore", "--before-flush", "--merge")
        print(f"{program}: {data_bytes / MEGABYTE:.0f} MB, applications wait {pause_seconds:.1f} s of the command's "
              f"{time.monotonic() - start:.1f} s.", flush=True)
        shard.check(machines.first_primary())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", type=os.path.abspath)
    parser.add_argument("--redis", default=".servers/redis-8.8/bin/redis-server", help="empty to leave it out")
    parser.add_argument("--megabytes", type=int, default=2048)
    parser.add_argument("--expiring", action="store_true", help="keys with deadlines, which need a command each")
    parser.add_argument("--port", type=int, default=7379)
    options = parser.parse_args()
    for program in options.programs:
        measure(program, options)


if __name__ == "__main__":
    main()
