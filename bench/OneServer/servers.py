"""Starts the servers that run.py compares, on loopback."""
import collections
import contextlib
import glob
import multiprocessing
import os
import pathlib
import select
import socket
import subprocess
import tempfile
import time
from collections.abc import Sequence

HOST = "127.0.0.1"
COMMON = ["--bind", HOST, "--save", "", "--dir", "FOLDER"]
SYNCED = ["--appendonly", "yes", "--appendfsync", "always"]
# The distance between the ranges of ports, and so the largest number of nodes.
RANGE = 100


def encode(*words: object) -> bytes:
    parts = [str(word).encode() for word in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)


def connect(port: int) -> socket.socket:
    link = socket.create_connection((HOST, port), timeout=60)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return link


def ask(port: int, *words: object) -> str:
    """The text of a reply that is no array."""
    with connect(port) as link, link.makefile("rb") as replies:
        link.sendall(encode(*words))
        line = replies.readline()
        return (replies.read(int(line[1:])) if line.startswith(b"$") else line[1:].strip()).decode()


def await_reply(port: int, expected: str, *words: object) -> None:
    reply = ""
    for _ in range(600):
        with contextlib.suppress(ConnectionError):
            if expected in (reply := ask(port, *words)):
                return
        time.sleep(0.05)
    raise SystemExit(f"Port {port} does not reply {expected} to {words}: {reply}")


def output_of(*command: object) -> str:
    return subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, timeout=120, check=True).stdout


class Servers:
    """Processes whose CPU time counts together, and the port that takes the load."""

    def __init__(self, stack: contextlib.ExitStack, name: str, port: int) -> None:
        self.stack, self.name, self.port = stack, name, port
        self.processes: list[subprocess.Popen[bytes]] = []

    def start(self, *command: object) -> None:
        folder = self.stack.enter_context(tempfile.TemporaryDirectory())
        words = [str(word).replace("FOLDER", folder) for word in command]
        self.processes.append(self.stack.enter_context(subprocess.Popen(words, stdout=subprocess.DEVNULL)))
        self.stack.callback(self.processes[-1].kill)

    def peak_bytes(self) -> list[int]:
        statuses = (pathlib.Path(f"/proc/{process.pid}/status").read_text() for process in self.processes)
        return [1024 * int(status.split("VmHWM:")[1].split()[0]) for status in statuses]

    def cpu_us(self) -> float:
        paths = [path for process in self.processes for path in glob.glob(f"/proc/{process.pid}/task/*/schedstat")]
        nanoseconds = 0
        for path in paths:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path) as file:
                nanoseconds += int(file.read().split()[0])
        return nanoseconds / 1000


def hexad(stack: contextlib.ExitStack, program: str, first: int, durable: bool, round_trip_ms: float = 0, shards: int = 3,
          synced: bool = False) -> Servers:
    """A cluster on four ranges of ports: those of the nodes, the bus, primary-port, and the delay. The primaries come first."""
    count = 2 * shards if durable else shards
    servers = Servers(stack, "Hexad", first + 2 * RANGE)
    announced = first + 3 * RANGE if round_trip_ms else first
    if round_trip_ms:
        targets = {announced + i: first + i for i in range(count)}
        process = multiprocessing.get_context("fork").Process(target=delay, args=(targets, round_trip_ms / 2000), daemon=True)
        process.start()
        stack.callback(process.kill)
    for i in range(count):
        servers.start(program, "server", "--port", first + i, "--cluster-port", first + RANGE + i, "--primary-port", servers.port + i,
                      "--cluster-enabled", "yes", "--cluster-require-full-coverage", "no", *COMMON, *(SYNCED if synced else []),
                      *(["--cluster-announce-port", announced + i, "--replica-announce-port", announced + i] if round_trip_ms else []))
    for i in range(count):
        await_reply(announced + i, "PONG", "PING")
    output_of(program, "cli", "--cluster", "create", *(f"{HOST}:{announced + i}" for i in range(count)), "--cluster-yes",
              *(["--cluster-replicas", "1", "--cluster-durable"] if durable else []))
    if synced:
        output_of(program, "cli", "--cluster", "changes", f"{HOST}:{first}", "on")
    for key in "abc":
        await_reply(servers.port, "OK", "SET", key, 1)
    return servers


def machines(stack: contextlib.ExitStack, program: str, port: int) -> pathlib.Path:
    """Three machines as create and join set them up, each on a loopback address. Returns the directory of the first."""
    root = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
    for number in "123":
        verb = (["create", "--sharded", "--replicas", "1", "--port", port] if number == "1"
                else ["join", output_of(program, "token", "--dir", root / "1").strip()])
        stack.callback(subprocess.run, [program, "service", "stop", "--yes", "--dir", root / number],
                       stdout=subprocess.DEVNULL, timeout=90)
        output_of(program, *verb, "--dir", root / number, "--address", f"127.0.0.{number}")
    return root / "1"


def redis(stack: contextlib.ExitStack, program: str, first: int, with_replica: bool = False, more: Sequence[object] = ()) -> Servers:
    servers = Servers(stack, "Redis", first)
    servers.start(program, "--port", first, "--repl-diskless-sync-delay", 0, *COMMON, *more)
    await_reply(first, "PONG", "PING")
    if with_replica:
        servers.start(program, "--port", first + 1, "--replicaof", HOST, first, *COMMON, *more)
        await_reply(first, "state=online", "INFO", "replication")
    return servers


def twemproxy(stack: contextlib.ExitStack, program: str, peer: str, first: int, shards: int = 3, proxies: int = 1,
              with_replicas: bool = False) -> Servers:
    """On three ranges of ports: those of Redis, the proxies, and their statistics."""
    servers = Servers(stack, "twemproxy", first + RANGE)
    primaries = range(first, first + 2 * shards, 2)
    for port in primaries:
        servers.processes += redis(stack, peer, port, with_replicas).processes
    for port in range(servers.port, servers.port + proxies):
        config = stack.enter_context(tempfile.NamedTemporaryFile("w"))
        config.write(f'pool:\n  listen: {HOST}:{port}\n  redis: true\n  hash: murmur\n  hash_tag: "{{}}"\n  servers:\n')
        config.writelines(f"    - {HOST}:{primary}:1\n" for primary in primaries)
        config.flush()
        servers.start(program, "-c", config.name, "-a", HOST, "-s", port + RANGE, "-o", "FOLDER/log")
        await_reply(port, "OK", "SET", "a", 1)
    return servers


def delay(targets: dict[int, int], seconds: float) -> None:
    """Passes the bytes of each port to its target and back, each way after a delay. It ends with its parent."""
    listeners = {socket.create_server((HOST, port)): target for port, target in targets.items()}
    peers: dict[socket.socket, socket.socket] = {}
    queue: collections.deque[tuple[float, socket.socket, bytes]] = collections.deque()
    parent = os.getppid()
    while os.getppid() == parent:
        timeout = max(0, queue[0][0] - time.perf_counter()) if queue else 1
        for link in select.select([*listeners, *peers], [], [], timeout)[0]:
            if link in listeners:
                accepted = link.accept()[0]
                accepted.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                try:
                    peers[accepted] = connect(listeners[link])
                    peers[peers[accepted]] = accepted
                except ConnectionError:
                    accepted.close()
                continue
            try:
                data = link.recv(1 << 20)
            except ConnectionError:
                data = b""
            queue.append((time.perf_counter() + seconds, peers[link] if data else peers.pop(link), data))
        while queue and queue[0][0] <= time.perf_counter():
            _, link, data = queue.popleft()
            # A link whose other end has gone ends at its next read.
            with contextlib.suppress(OSError):
                link.sendall(data) if data else link.shutdown(socket.SHUT_WR)
