#!/usr/bin/python3
"""A cluster of Redis or Valkey with writing clients moves in with two commands. Linux only; it needs redis-py.

Meanwhile the primary that the first command names is killed, 100 slots move, and the importing machine is killed.
The exit code is 1 if any key differs afterwards, the source still takes writes, or the cut-over holds up a write for over 3 s.
"""
import argparse
import os
import pathlib
import random
import re
import subprocess
import sys
import threading
import time

import redis

sys.dont_write_bytecode = True
from large_shard import MEGABYTE, PATIENCE_SECONDS, Shard, timed
from machines import NUMBERS, Address, Machines
from source_cluster import MOVED_SLOTS, SourceCluster, slot_of
from trial import (DAY_SECONDS, KEYS_PER_MEGABYTE, LONGEST_WAIT_SECONDS, ROOT, Command, Trial, Writer, client_of, digests_of, filling,
                   type_command, until)

# One for each client. Their slots are 3300, 7365, 11298 and 15495, so each shard of either side has one.
PROBE_KEYS = ["b", "c", "d", "a"]


class Client(Writer):
    """Writes to the source. When that fails during the cut-over, it tries the target, and ends once that accepts."""

    def __init__(self, source: SourceCluster, target: Address, probe_key: str, key_count: int, pause_seconds: float) -> None:
        super().__init__("a client", pause_seconds)
        self.source, self.target, self.probe_key, self.key_count = source, client_of(target), probe_key, key_count
        self.owners = source.owners()
        self.moving_numbers = [number for number in range(min(key_count, 50_000)) if slot_of(f"key:{number}") in MOVED_SLOTS]
        self.cutting_over = threading.Event()
        self.command = self.next_command(0)

    def next_command(self, number: int) -> Command:
        """The first three show a write that is applied twice, or out of order."""
        chosen = random.choice(self.moving_numbers) if number % 4 == 0 else random.randrange(self.key_count)
        return random.choice([
            ("INCR", f"counter:{chosen % 1000}"), ("RPUSH", f"list:{chosen % 1000}", number),
            ("XADD", f"stream:{chosen % 1000}", "*", "number", number), filling(chosen), filling(self.key_count + number),
            ("DEL", f"key:{chosen}"), ("EXPIRE", f"key:{chosen}", 3 * DAY_SECONDS)])

    def write(self, number: int) -> None:
        try:
            self.write_to_source()
        except redis.RedisError:
            if not self.cutting_over.is_set():
                self.owners = self.source.owners()
                raise
            self.target.set(self.probe_key, number)
            self.stopping.set()
        self.command = self.next_command(number)

    def write_to_source(self) -> None:
        owner = self.owners[slot_of(self.command[1])]
        try:
            self.source.clients[owner].execute_command(*self.command)
        except redis.ResponseError as error:
            if not (redirection := re.fullmatch(r"(?:MOVED |ASK )?\d+ [\d.]+:(\d+)", str(error))):
                raise
            with self.source.clients[owner._replace(port=int(redirection[1]))].pipeline(transaction=False) as asking:
                asking.execute_command("ASKING").execute_command(*self.command).execute()


def await_status(machines: Machines, number: int, pattern: str) -> str:
    """Waits until the line about the import matches, and prints its changes. Returns the address of the importing machine."""
    lines = [""]

    def matches() -> object:
        status = subprocess.run([machines.program, "import", "--dry-run", "--dir", machines.directory(number)],
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120).stdout.strip()
        if status != lines[-1]:
            lines.append(status)
            print(" ", time.strftime("%T"), status, flush=True)
        return re.search(pattern, status)

    until(matches, f"the import's status matches {pattern}", pause_seconds=2)
    return re.findall(r" on ([\d.]+):", lines[-1])[0]


def lose_importing_machine(machines: Machines) -> None:
    host = await_status(machines, 1, r" on [\d.]+:")
    lost = int(host.rpartition(".")[2])
    survivor = lost % len(NUMBERS) + 1
    with timed("loss of the importing machine, until another follows"):
        Shard(machines).kill(lost)
        await_status(machines, survivor, rf" on (?!{host})[\d.]+: following")
    with timed("its return"):
        type_command(machines, lost, "service", "start")
        await_status(machines, lost, ": following")


def cut_over(trial: Trial, machines: Machines, clients: list[Client]) -> None:
    for client in clients:
        client.target.ping()
        client.await_writes(2)
        client.cutting_over.set()
    began = time.time()
    print(f"the longest wait so far, with the source's own failover: {max(client.longest_wait(0) for client in clients)[0]:.2f} s")
    with timed("cut-over"):
        type_command(machines, 2, "import", "--cut-over")
    for client in clients:
        client.join(PATIENCE_SECONDS)
        assert client.stopping.is_set(), f"A client has not reached the target: {client.errors}"
    seconds, start = max(client.longest_wait(began) for client in clients)
    trial.expect(seconds <= LONGEST_WAIT_SECONDS,
                 f"writes were refused for {seconds:.2f} s, from {start}; {sum(len(each.acknowledged) for each in clients)} acknowledged")


def takes_writes(client: redis.Redis, key: str) -> bool:
    try:
        client.delete(key)
    except redis.ResponseError as error:
        if "NOREPLICAS" not in str(error):
            raise
        return False
    return True


def check(trial: Trial, source: SourceCluster, target: Address) -> None:
    probes = {source.owners()[slot_of(key)]: key for key in PROBE_KEYS}
    still_open = sum(takes_writes(client_of(primary), probes[primary]) for primary in source.primaries())
    trial.expect(still_open == 0, f"{still_open} primaries of the source take writes")
    kept = client_of(target).delete(*PROBE_KEYS)
    trial.expect(kept == len(PROBE_KEYS), f"the target has {kept} of the {len(PROBE_KEYS)} keys that were written to it first")
    with timed("comparison"):
        trial.expect_equal("the target against the source", digests_of(source.primaries()), digests_of([target]))


def run(trial: Trial, options: argparse.Namespace) -> None:
    key_count = options.megabytes * KEYS_PER_MEGABYTE
    with timed("set-up"):
        source = SourceCluster(trial, options.source, options.port + 100, options.tls)
        source.fill(key_count)
        megabytes = sum(source.clients[primary].info()["used_memory"] for primary in source.primaries()) // MEGABYTE
        shape = ["--single-shard"] if options.single_shard else ["--sharded", "--replicas", 1]
        memory = 2 * megabytes if options.single_shard else 2 * megabytes // 3
        machines = Machines(trial, options.program, options.port, *shape, "--node-memory", f"{128 + memory}mb")
        trial.callback(trial.copy_logs, machines)
    print(f"{options.source}: {key_count} keys take {megabytes} MB", flush=True)
    named, target = source.owners()[0], machines.address(3, options.tls)
    clients = [Client(source, target, key, key_count, len(PROBE_KEYS) / options.rate) for key in PROBE_KEYS]
    for client in clients:
        trial.callback(client.stopping.set)
        client.start()
    place = f"{named.host}:{named.port}"
    url = [f"rediss://{place}", "--cacert", named.authority] if options.tls else [f"redis://{place}"]
    with timed("first copy"):
        type_command(machines, 1, "import", *url, "--password-file", source.password_file)
    with timed("failover of the source"):
        source.kill(named)
    with timed(f"move of {len(MOVED_SLOTS)} slots"):
        source.move_slots(options.atomic_move)
    lose_importing_machine(machines)
    cut_over(trial, machines, clients)
    check(trial, source, target)
    type_command(machines, 1, "status", "--wait", PATIENCE_SECONDS)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--source", type=pathlib.Path, default=ROOT / ".servers/redis-8.8/bin/redis-server",
                        help="redis-server of Redis 7.0 or later, or of Valkey, with redis-cli beside it (default: Redis 8.8)")
    parser.add_argument("--megabytes", type=int, default=1024)
    parser.add_argument("--rate", type=int, default=400, help="writes a second of all clients, at most")
    parser.add_argument("--tls", action="store_true", help="on both sides")
    parser.add_argument("--single-shard", action="store_true", help="the target's shape")
    parser.add_argument("--atomic-move", action="store_true", help="the slots move as in Redis 8.4 and Valkey 9, not with redis-cli")
    parser.add_argument("--port", type=int, default=7379)
    options = parser.parse_args()
    with Trial() as trial:
        run(trial, options)


if __name__ == "__main__":
    main()
