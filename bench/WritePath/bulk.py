"""A bulk load into an empty shard, of which one disk is slow."""
import time
from collections.abc import Callable
from typing import NamedTuple

from contenders import Contender, info
from large_shard import MEGABYTE, PATIENCE_SECONDS, status_of
from latency import SLOW_SYNC_MS
from throughput import load

VALUE_BYTES, CLIENTS, DEPTH = 4000, 8, 64


class Result(NamedTuple):
    seconds: float
    full_resyncs: int
    fewest_copies: int
    excess_megabytes: float
    """The most by which the resident memory of any machine has exceeded the memory of the primary's data."""


class Case(NamedTuple):
    title: str
    slow_machine: Callable[[Contender], int]

    def measure(self, shard: Contender, megabytes: int, disk_megabytes_a_second: int) -> Result:
        machines = [shard.processes(number) for number in shard.machines]
        primary, earlier_resyncs = shard.primary, int(shard.info("stats")["sync_full"])
        shard.machines[self.slow_machine(shard)].set_disk(SLOW_SYNC_MS, disk_megabytes_a_second)
        line = f"-t set -c {CLIENTS} -P {DEPTH} -d {VALUE_BYTES} -n {megabytes * MEGABYTE // VALUE_BYTES} -r {2**31 - 1}"
        address, start, excesses, copies = shard.address(tls=False), time.monotonic(), [], []
        with address.connect() as link, load(address, line) as clients:
            while clients.poll() is None:
                assert time.monotonic() - start < PATIENCE_SECONDS, "the load does not end"
                resident = max(sum(status_of(process, "RssAnon") for process in processes) for processes in machines) << 10
                fields = info(link, "memory", "durability")
                excesses.append(resident - int(fields["used_memory_dataset"]))
                copies.append(int(fields["durability_copies"]))
                time.sleep(0.05)
            assert clients.returncode == 0, "redis-benchmark has failed"
        seconds = time.monotonic() - start
        shard.recover()
        assert shard.primary == primary, "the shard has failed over"
        return Result(seconds, int(shard.info("stats")["sync_full"]) - earlier_resyncs, min(copies), max(excesses) / MEGABYTE)


CASES = {
    "bulk-replica": Case("a replica's disk is slow", lambda shard: shard.replica),
    "bulk-primary": Case("the primary's disk is slow", lambda shard: shard.primary),
}
