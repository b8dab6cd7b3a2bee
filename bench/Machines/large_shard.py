#!/usr/bin/env python3
"""Takes a single shard of small keys through a machine's loss, a restart of all, and restores, whose memory it measures. Linux only."""
import argparse
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

sys.dont_write_bytecode = True
from machines import NUMBERS, Machines, encode

MEGABYTE = 1 << 20
BATCH_KEYS, BATCHES_AT_ONCE, VALUE_BYTES = 1000, 16, 100
PATIENCE_SECONDS = 900
# The commands for a batch are made from these by replacing a placeholder, which Python does quickly enough.
PLACEHOLDER = "#######"
KEYS = [f"key:{PLACEHOLDER}:{number:03}" for number in range(BATCH_KEYS)]
VALUES = [(key + os.urandom(VALUE_BYTES).hex())[:VALUE_BYTES] for key in KEYS]
WRITE = encode("MSET", *(word for pair in zip(KEYS, VALUES) for word in pair)), b"+OK\r\n"
WRITE_EXPIRING = encode("MSETEX", BATCH_KEYS, *(word for pair in zip(KEYS, VALUES) for word in pair), "EX", 86400), b":1\r\n"
READ = encode("MGET", *KEYS), encode(*VALUES)
DELETE = encode("DEL", *KEYS), b":%d\r\n" % BATCH_KEYS


@contextlib.contextmanager
def timed(name: str) -> Iterator[None]:
    start = time.monotonic()
    yield
    print(f"{name}: {time.monotonic() - start:.1f} s", flush=True)


def family(root: int) -> list[int]:
    """A process and its descendants."""
    children: dict[int, list[int]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            parent = pathlib.Path(f"/proc/{name}/stat").read_text().rpartition(")")[2].split()[1]
            children.setdefault(int(parent), []).append(int(name))
    found = [root]
    for process in found:
        found += children.get(process, [])
    return found


def status_of(process: int, field: str) -> int:
    """0 if the process has ended."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        if match := re.search(rf"^{field}:\s+(\d+)", pathlib.Path(f"/proc/{process}/status").read_text(), re.MULTILINE):
            return int(match[1])
    return 0


class Shard:
    def __init__(self, machines: Machines) -> None:
        self.machines, self.batches = machines, 0

    def ask(self, number: int, *words: object) -> str:
        with self.machines.address(number).connect() as link, link.makefile("rb") as replies:
            link.sendall(encode(*words))
            line = replies.readline().decode().strip()
            return replies.read(int(line[1:])).decode() if line.startswith("$") else line

    def used_bytes(self) -> int:
        return int(re.search(r"used_memory:(\d+)", self.ask(1, "INFO", "memory"))[1])

    def exchange(self, number: int, batches: range, command: bytes, reply: bytes) -> None:
        with self.machines.address(number).connect() as link, link.makefile("rb") as replies:
            for start in range(0, len(batches), BATCHES_AT_ONCE):
                names = [b"%07d" % batch for batch in batches[start:start + BATCHES_AT_ONCE]]
                link.sendall(b"".join(command.replace(PLACEHOLDER.encode(), name) for name in names))
                for name in names:
                    assert not replies.peek(1).startswith(b"-"), replies.readline()
                    assert replies.read(len(reply)) == reply.replace(PLACEHOLDER.encode(), name), f"batch {name} differs"

    def fill(self, wanted_bytes: int, write: tuple[bytes, bytes] = WRITE) -> int:
        primary = self.machines.first_primary()
        while (used := self.used_bytes()) < wanted_bytes:
            self.exchange(primary, range(self.batches, self.batches + 100), *write)
            self.batches += 100
        return used

    def await_writes(self, number: int) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < deadline:
            with contextlib.suppress(OSError, AssertionError):
                if self.ask(number, "SET", "probe", 1) == "+OK":
                    return
            time.sleep(0.1)
        raise TimeoutError(f"machine {number} takes no writes")

    def check(self, number: int) -> None:
        """Reads every value."""
        assert (count := self.ask(number, "DBSIZE")) == f":{self.batches * BATCH_KEYS + 1}", count
        self.exchange(number, range(self.batches), *READ)

    def kill(self, number: int) -> None:
        """Kills the service of a machine, with all that it has started."""
        service = int((self.machines.directory(number) / "pid").read_text())
        for process in family(service):
            os.kill(process, signal.SIGKILL)

    def start(self, *numbers: int) -> None:
        for number in numbers:
            self.machines.run(number, "service", "start")
        self.await_writes(1)
        self.command("status", "--wait", PATIENCE_SECONDS)

    def command(self, *words: object) -> int:
        """Runs a command on the first machine. Returns the peak of its processes' resident memory, without mapped files."""
        peak = 0
        with tempfile.TemporaryFile("w+") as output:
            arguments = [self.machines.program, *map(str, words), "--dir", self.machines.directory(1)]
            with subprocess.Popen(arguments, stdin=subprocess.DEVNULL, stdout=output, stderr=output) as tool:
                while tool.poll() is None:
                    peak = max(peak, sum(status_of(process, "RssAnon") for process in family(tool.pid)) << 10)
                    time.sleep(0.05)
            output.seek(0)
            assert tool.returncode == 0, output.read()
        return peak

    def await_backup(self, history: pathlib.Path) -> None:
        """Waits until the backup has all that has been written."""
        index, now_ms, deadline = history / "history.txt", time.time() * 1000, time.monotonic() + PATIENCE_SECONDS
        while True:
            ends = re.findall(r"^span \d+ (\d+)-", text := index.read_text() if index.exists() else "", re.MULTILINE)
            if "\nsnapshot " in text and int(ends[-1]) > now_ms:
                return
            assert time.monotonic() < deadline, "the backup does not catch up"
            # An idle backup rarely records its progress.
            self.await_writes(1)
            time.sleep(0.2)


def survive(shard: Shard) -> None:
    lost = shard.machines.first_primary()
    survivor = lost % len(NUMBERS) + 1
    with timed("loss of the primary's machine, until a write"):
        shard.kill(lost)
        shard.await_writes(survivor)
    shard.check(survivor)
    with timed("its return"):
        shard.start(lost)
    with timed("restart of all"):
        for number in NUMBERS:
            shard.kill(number)
        shard.start(*NUMBERS)
    shard.check(shard.machines.first_primary())


def restore(shard: Shard, name: str, data_bytes: int, *words: object) -> None:
    with timed(name):
        peak = shard.command("restore", *words, "--until", "latest", "--yes")
    shard.check(shard.machines.first_primary())
    print(f"{name}: at most {peak / MEGABYTE:.0f} MB, {peak / data_bytes:.2f} of the data's memory", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--megabytes", type=int, default=2048)
    parser.add_argument("--port", type=int, default=7379)
    parser.add_argument("--keys-in", choices=["changes", "snapshot"], default="changes", help="the backup begins before the load, or after")
    parser.add_argument("--pattern", choices=["key:*0:*", "*"], default="key:*0:*", help="the tenth that is deleted, or all keys")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        machines = Machines(stack, options.program, options.port, "--single-shard", "--node-memory", f"{options.megabytes * 3 // 2}mb")
        shard, history = Shard(machines), machines.root / "history"
        shard.await_writes(1)
        if options.keys_in == "changes":
            shard.command("backup", history)
            shard.await_backup(history)
        with timed("load"):
            data_bytes = shard.fill(options.megabytes * MEGABYTE)
        print(f"{shard.batches * BATCH_KEYS} keys take {data_bytes / MEGABYTE:.0f} MB", flush=True)
        with timed("backup"):
            if options.keys_in == "snapshot":
                shard.command("backup", history)
            shard.await_backup(history)
            shard.command("backup", "off")
        print(f"its snapshots have {sum(dump.stat().st_size for dump in history.rglob('*.rdb')) / MEGABYTE:.0f} MB", flush=True)
        survive(shard)
        assert (reply := shard.ask(1, "FLUSHALL")) == "+OK", reply
        restore(shard, "whole restore", data_bytes, history)
        shard.exchange(1, range(0, shard.batches, 10), *DELETE)
        restore(shard, "restore by pattern", data_bytes, history, "--pattern", options.pattern)


if __name__ == "__main__":
    main()
