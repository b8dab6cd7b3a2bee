#!/usr/bin/env python3
"""How long a fleet of TLS clients takes to be served again after the loss of a single shard's primary, and after a restart of Redis.

The time runs from the kill until each client has a new connection, has logged in, and has written a key. A client has the timeouts of
"hexad connect": 1 s to connect, with the handshake, and 5 s for replies. It retries within a second. It finds Hexad by one of these routes:

  sentinel  it goes where a sentinel sends it; the clients of a process share an open connection to that sentinel
  balancer  it goes to either of the remaining machines, so half of the clients are relayed

Both servers have the same certificate, which the clients do not verify, to save CPU time. Exits with 1 if Hexad takes over twice as long.
"""
import argparse
import contextlib
import heapq
import multiprocessing
import os
import random
import resource
import select
import socket
import ssl
import sys
import time
from collections import Counter
from collections.abc import Callable, Generator
from multiprocessing.connection import Connection

sys.dont_write_bytecode = True
from large_shard import Shard
from machines import NUMBERS, Address, Machines
from servers import COMMON, HOST, SYNCED, encode, redis

CONNECT_SECONDS, REPLY_SECONDS, LOOKUP_SECONDS = 1, 5, 0.1
SENTINEL_OFFSET = 20_000
# A process serves its open attempts between such batches, or it would cause timeouts itself.
STARTS_AT_ONCE = 20
CONTEXT = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
CONTEXT.check_hostname, CONTEXT.verify_mode = False, ssl.CERT_NONE
# The servers can have different builds of OpenSSL, whose default curves differ tenfold in cost.
CONTEXT.set_ecdh_curve("prime256v1")

Route = Callable[[], Address]
Attempt = Generator[tuple[int, int, float], None, ssl.SSLSocket]
"""Yields the descriptor and the event that it waits for, with the deadline. Returns the connection once it has been served."""


def attempt(at: Address) -> Attempt:
    with contextlib.ExitStack() as stack:
        deadline = time.monotonic() + CONNECT_SECONDS
        plain = stack.enter_context(socket.socket())
        plain.setblocking(False)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        plain.connect_ex((at.host, at.port))
        yield plain.fileno(), select.EPOLLOUT, deadline
        if error := plain.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            raise OSError(error, os.strerror(error))
        link = stack.enter_context(CONTEXT.wrap_socket(plain, do_handshake_on_connect=False))
        while True:
            with contextlib.suppress(ssl.SSLWantReadError):
                link.do_handshake()
                break
            yield link.fileno(), select.EPOLLIN, deadline
        for request in encode("AUTH", "default", at.password), encode("SET", "visit", 1):
            link.sendall(request)
            deadline, reply = time.monotonic() + REPLY_SECONDS, None
            while reply is None:
                yield link.fileno(), select.EPOLLIN, deadline
                with contextlib.suppress(ssl.SSLWantReadError):
                    reply = link.recv(1024)
            if reply != b"+OK\r\n":
                raise ConnectionError(reply)
        stack.pop_all()
        return link


class Clients:
    """Those of one process."""

    def __init__(self, count: int) -> None:
        self.starts = [0.0] * count
        self.waiting: dict[int, tuple[Attempt, float]] = {}
        self.served: list[ssl.SSLSocket] = []
        self.retries: Counter[str] = Counter()
        self.poll = select.epoll()

    def run(self, route: Route, until: float) -> None:
        while (self.starts or self.waiting) and (now := time.monotonic()) < until:
            # A reply that has come in time counts, even if this process is late.
            for descriptor, _ in self.poll.poll(0.005, len(self.waiting) + 1):
                self.advance(self.take(descriptor))
            for descriptor in [descriptor for descriptor, (_, deadline) in self.waiting.items() if deadline < now]:
                self.take(descriptor).close()
                self.retry("timeout")
            for _ in range(STARTS_AT_ONCE):
                if self.starts and self.starts[0] <= now:
                    heapq.heappop(self.starts)
                    self.advance(attempt(route()))

    def take(self, descriptor: int) -> Attempt:
        self.poll.unregister(descriptor)
        return self.waiting.pop(descriptor)[0]

    def advance(self, client: Attempt) -> None:
        try:
            descriptor, event, deadline = next(client)
        except StopIteration as done:
            self.served.append(done.value)
        except OSError as error:
            self.retry(error.strerror or str(error))
        else:
            self.waiting[descriptor] = client, deadline
            self.poll.register(descriptor, event)

    def retry(self, cause: str) -> None:
        self.retries[cause] += 1
        heapq.heappush(self.starts, time.monotonic() + random.random())


def by_sentinel(survivors: list[Address], port: int) -> Route:
    link = Address(survivors[0].host, port + SENTINEL_OFFSET, survivors[0].password).connect()
    primary, asked_at = survivors[0], 0.0

    def route() -> Address:
        nonlocal primary, asked_at
        if time.monotonic() - asked_at > LOOKUP_SECONDS:
            link.sendall(encode("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
            if (reply := link.recv(1024)).startswith(b"*2"):
                primary = primary._replace(host=reply.split()[2].decode())
            asked_at = time.monotonic()
        return primary
    return route


def measure(name: str, options: argparse.Namespace, open_route: Callable[[], Route], kill: Callable[[], None]) -> float:
    """The seconds until all are served; infinite if some are not."""
    def play(count: int, parent: Connection) -> None:
        route, clients = open_route(), Clients(count)
        parent.send("ready")
        clients.run(route, until=parent.recv())
        parent.send((len(clients.served), clients.retries))
        # The connections stay open until the other processes are done.
        parent.poll(options.seconds)

    with contextlib.ExitStack() as stack:
        pipes = []
        for index in range(options.processes):
            ours, theirs = multiprocessing.Pipe()
            count = (options.clients + index) // options.processes
            process = multiprocessing.get_context("fork").Process(target=play, args=(count, theirs))
            process.start()
            stack.callback(process.kill)
            theirs.close()
            ours.recv()
            pipes.append(ours)
        start = time.monotonic()
        kill()
        for pipe in pipes:
            pipe.send(start + options.seconds)
        counts, causes = zip(*(pipe.recv() for pipe in pipes))
        served, retries = sum(counts), dict(sum(causes, Counter()))
        seconds = time.monotonic() - start
    print(f"{name}: {served} of {options.clients} clients in {seconds:.1f} s; retries: {retries}", flush=True)
    return seconds if served == options.clients else float("inf")


def after_restart(options: argparse.Namespace, machines: Machines) -> float:
    port, pem = options.port + 100, machines.directory(1) / "machine.pem"
    flags = [*SYNCED, "--tls-port", port + 1, "--tls-cert-file", pem, "--tls-key-file", pem, "--tls-auth-clients", "no"]
    with contextlib.ExitStack() as stack:
        servers = redis(stack, options.peer, port, more=flags)

        def restart() -> None:
            servers.processes[0].kill()
            servers.processes[0].wait()
            servers.start(options.peer, "--port", port, *COMMON, *flags)
        return measure("Redis", options, lambda: lambda: Address(HOST, port + 1, "any"), restart)


def after_failover(options: argparse.Namespace, machines: Machines, route: str) -> float:
    shard, primary = Shard(machines), machines.first_primary()
    survivors = [machines.address(number, tls=True) for number in NUMBERS if number != primary]

    def open_route() -> Route:
        return by_sentinel(survivors, options.port) if route == "sentinel" else lambda: random.choice(survivors)
    seconds = measure(f"Hexad by {route}", options, open_route, lambda: shard.kill(primary))
    shard.start(primary)
    return seconds


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--peer", default="redis-server")
    parser.add_argument("--clients", type=int, default=5000)
    parser.add_argument("--processes", type=int, default=4, help="that play the clients")
    parser.add_argument("--seconds", type=float, default=40, help="after which a fleet gives up")
    parser.add_argument("--routes", nargs="+", choices=["sentinel", "balancer"], default=["sentinel"])
    parser.add_argument("--port", type=int, default=7379)
    options = parser.parse_args()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with contextlib.ExitStack() as stack:
        machines = Machines(stack, options.program, options.port, "--single-shard", "--node-memory", "512mb")
        # If Redis has not served all, it needs at least the whole time.
        of_redis = min(after_restart(options, machines), options.seconds)
        ratio = max(after_failover(options, machines, route) for route in options.routes) / of_redis
    print(f"Hexad takes {ratio:.2f} times as long as Redis")
    return 0 if ratio <= 2 else 1


if __name__ == "__main__":
    sys.exit(main())
