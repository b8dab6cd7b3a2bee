"""The loads of run.py."""
import binascii
import contextlib
import random
import selectors
import socket
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from servers import connect, encode

CLIENTS, KEYS = 50, 100000


class Result(NamedTuple):
    calls: int
    seconds: float
    median_us: float
    slow_us: float
    """The 99th percentile."""
    longest_us: float


Load = Callable[[], Result]


def result_of(calls: int, seconds: float, waits: list[float]) -> Result:
    waits.sort()
    return Result(calls, seconds, waits[len(waits) // 2] * 1e6, waits[len(waits) * 99 // 100] * 1e6, waits[-1] * 1e6)


def shard_of(key: str) -> int:
    """As --cluster create divides the slots among three."""
    slot = binascii.crc_hqx(key.encode(), 0) % 16384
    return 0 if slot <= 5460 else 1 if slot <= 10922 else 2


def random_key() -> str:
    return f"key{random.randrange(KEYS):012}"


def commands(port: int, line: str, calls: int, depth: int = 1, clients: int = CLIENTS, keys: int = KEYS) -> Load:
    """By redis-benchmark."""
    def run() -> Result:
        command = f"redis-benchmark -p {port} -c {clients} -P {depth} -n {calls} -r {keys} --csv {line}".split()
        row = subprocess.run(command, capture_output=True, text=True, timeout=120, check=True).stdout.replace('"', "").split(",")
        return Result(calls, calls / float(row[-7]), float(row[-4]) * 1000, float(row[-2]) * 1000, float(row[-1]) * 1000)
    return run


def together(loads: list[Load]) -> Load:
    """All at once. The times are those of the slowest."""
    def run() -> Result:
        with ThreadPoolExecutor(len(loads)) as pool:
            calls, *times = zip(*pool.map(lambda load: load(), loads))
        return Result(sum(calls), *map(max, times))
    return run


def batches(port: int, request: Callable[[int], bytes], lines: int, count: int, depth: int = 1, clients: int = CLIENTS,
            nodes: int = 1, shares: list[list[int]] | None = None, open_link: Callable[[int], socket.socket] = connect) -> Load:
    """Each client sends a request of depth calls, awaits this many lines of replies, and goes on. A wait lasts to the last reply."""
    def run() -> Result:
        requests = [request(i % clients) for i in range(max(count, clients))]
        waits: list[float] = []
        counts, began_at, awaited = [0] * clients, [0.0] * clients, [0] * clients
        with contextlib.ExitStack() as stack:
            selector = stack.enter_context(selectors.DefaultSelector())
            links = [stack.enter_context(open_link(port + i % nodes)) for i in range(clients)]

            def send(i: int) -> None:
                began_at[i], awaited[i] = time.perf_counter(), lines
                links[i].sendall(requests[(counts[i] * clients + i) % (len(requests) // clients * clients)])

            began, sent = time.perf_counter(), clients
            for i, link in enumerate(links):
                selector.register(link, selectors.EVENT_READ, i)
                send(i)
            while len(waits) < sent:
                ready = selector.select(60)
                assert ready, "no reply"
                for i in (key.data for key, _ in ready):
                    received = links[i].recv(1 << 16)
                    assert received and b"\n-" not in received and not (awaited[i] == lines and received[:1] == b"-"), received[:200]
                    awaited[i] -= received.count(b"\n")
                    if awaited[i] == 0:
                        waits.append(time.perf_counter() - began_at[i])
                        counts[i] += 1
                        if sent < count:
                            sent += 1
                            send(i)
            seconds = time.perf_counter() - began
        if shares is not None:
            shares.append(counts)
        return result_of(len(waits) * depth, seconds, waits)
    return run


def pipeline_of_sets(depth: int) -> bytes:
    return b"".join(encode("SET", random_key(), "value") for _ in range(depth))


def writes_beside(port: int, healthy: list[str], others: list[bytes], lines: int, seconds: float, clients: int = 10) -> Result:
    """The SETs of some clients, each to one of the healthy keys, while as many others repeat requests. A SET that is open at the end
    counts with its wait so far. One of the others that gets an error goes on, on a new connection."""
    waits: list[float] = []
    with selectors.DefaultSelector() as selector:
        began_at, awaited = [0.0] * 2 * clients, [0] * 2 * clients
        links = [connect(port) for _ in range(2 * clients if others else clients)]

        def send(i: int) -> None:
            began_at[i], awaited[i] = time.perf_counter(), 1 if i < clients else lines
            links[i].sendall(encode("SET", random.choice(healthy), "value") if i < clients else random.choice(others))

        for i, link in enumerate(links):
            selector.register(link, selectors.EVENT_READ, i)
            send(i)
        end = time.perf_counter() + seconds
        while (left := end - time.perf_counter()) > 0:
            for i in (key.data for key, _ in selector.select(left)):
                received = links[i].recv(1 << 16)
                awaited[i] -= received.count(b"\n")
                if i < clients:
                    assert received == b"+OK\r\n", received
                    waits.append(time.perf_counter() - began_at[i])
                elif not received or b"-" in received:
                    selector.unregister(links[i])
                    links[i].close()
                    links[i], awaited[i] = connect(port), 0
                    selector.register(links[i], selectors.EVENT_READ, i)
                if awaited[i] <= 0:
                    send(i)
        result = result_of(len(waits), seconds, waits + [time.perf_counter() - at for at in began_at[:clients]])
        for link in links:
            link.close()
    return result
