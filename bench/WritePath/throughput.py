"""The rate of SET in a closed loop, and what each costs the servers."""
import contextlib
import pathlib
import socket
import subprocess
import time
from collections.abc import Iterator
from typing import NamedTuple

from contenders import Contender, info, until
from loads import KEYS
from machines import Address, output_of

WARM_UP_TURNS = 30


@contextlib.contextmanager
def load(address: Address, line: str) -> Iterator[subprocess.Popen[bytes]]:
    """Runs redis-benchmark, which ends at the first error reply."""
    with subprocess.Popen(f"redis-benchmark -p {address.port} {address.flags} --csv {line}".split(), stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def progress(link: socket.socket) -> tuple[int, float]:
    """The number of SETs so far, and the server's time in seconds."""
    fields = info(link, "server", "commandstats")
    return int(fields.get("cmdstat_set", "calls=0").split(",")[0].removeprefix("calls=")), int(fields["server_time_usec"]) / 1e6


def usage(processes: list[int]) -> dict[pathlib.Path, tuple[int, int]]:
    """For each thread, its nanoseconds on a core, and how often it has got one."""
    threads = {}
    for process in processes:
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            for path in pathlib.Path(f"/proc/{process}/task").glob("*/schedstat"):
                nanoseconds, _, switches = path.read_text().split()
                threads[path] = int(nanoseconds), int(switches)
    return threads


class Result(NamedTuple):
    rate: float
    cpu_us: float
    switches: float


class Case(NamedTuple):
    title: str
    clients: int
    depth: int
    target: float | None = None
    """The least share of the rate of Redis with appendfsync always."""
    is_relayed: bool = False

    def measure(self, contender: Contender, tls: bool, seconds: float) -> Result:
        """The server counts within a longer load, so that connecting is not measured."""
        line = f"-c {self.clients} -P {self.depth} -n {2**31 - 1} -r {KEYS} SET key__rand_int__ value"
        processes = [process for number in contender.machines for process in contender.processes(number)]
        # What the previous contender has left unsynced must not reach the disk during this run.
        output_of("sync", "--file-system", *(machine.folder for machine in contender.machines.values()))
        with contender.address(tls=False).connect() as link, load(contender.address(tls, self.is_relayed), line) as clients:
            warm = progress(link)[0] + WARM_UP_TURNS * self.clients * self.depth
            until(lambda: progress(link)[0] >= warm or clients.poll() is not None, "the load has begun")
            (first, start), before = progress(link), usage(processes)
            time.sleep(seconds)
            (last, end), after = progress(link), usage(processes)
            assert clients.poll() is None, "redis-benchmark has failed"
        nanoseconds, switches = (sum(used[i] - before.get(thread, (0, 0))[i] for thread, used in after.items()) for i in (0, 1))
        calls = last - first
        return Result(calls / (end - start), nanoseconds / 1000 / calls, switches / calls)


CASES = {
    "1x1": Case("one client", 1, 1, 1.3),
    "1x16": Case("one client, by 16", 1, 16, 1.3),
    "48x1": Case("48 clients", 48, 1, 1),
    "48x16": Case("48 clients, by 16", 48, 16, 1),
    "1x1-relayed": Case("one client, through a replica's machine", 1, 1, is_relayed=True),
    "48x1-relayed": Case("48 clients, through a replica's machine", 48, 1, is_relayed=True),
}
