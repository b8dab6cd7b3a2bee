"""The servers that run.py disturbs: a durable single shard, three durable shards, or a Redis with two replicas and three Sentinels."""
from __future__ import annotations

import contextlib
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from pathlib import Path
from typing import Any, Callable, Sequence

import redis

# Three machines. Clients connect from 127.0.0.1.
HOSTS = ["127.0.0.2", "127.0.0.3", "127.0.0.4"]
PATIENCE_SECONDS = 180
# The default of cluster-durable-timeout; Sentinel gets the same.
DOWN_AFTER_MS = 2000
MOVE_EVERY_SECONDS = 1
_unused_ports = random.sample(range(12000, 32000), 1000)


def free_port() -> int:
    """A port below those that the system gives to outgoing connections."""
    while True:
        port = _unused_ports.pop()
        with socket.socket() as probe:
            try:
                probe.bind(("0.0.0.0", port))
                return port
            except OSError:
                continue


def until(is_so: Callable[[], object], what: str) -> None:
    end, last = time.monotonic() + PATIENCE_SECONDS, ""
    while time.monotonic() < end:
        try:
            if is_so():
                return
        except redis.RedisError as fault:
            last = f" ({fault})"
        time.sleep(0.05)
    raise TimeoutError(f"not after {PATIENCE_SECONDS} s: {what}{last}")


class Process:
    """A program in a process group, with its output in a file. It ends with this one."""

    def __init__(self, command: list[str], log: Path, **options: Any) -> None:
        self.command, self.log, self.options = ["setpriv", "--pdeathsig", "KILL", *command], log, options
        self.start()

    def start(self) -> None:
        with self.log.open("a") as log:
            options = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log, **self.options}
            self.running = subprocess.Popen(self.command, process_group=0, **options)

    def kill(self) -> None:
        if self.running.poll() is None:
            os.killpg(self.running.pid, signal.SIGKILL)
        self.running.wait()


class Server(Process):
    def __init__(self, program: list[str], host: str, folder: Path, lines: list[str], *flags: str) -> None:
        self.host, self.port = host, free_port()
        folder = folder / str(self.port)
        folder.mkdir()
        place = [f"port {self.port}", f"bind {host}", f"bind-source-addr {host}", "protected-mode no", f"dir {folder}"]
        (folder / "conf").write_text("\n".join([*place, *lines, ""]))
        self.client = redis.Redis(host, self.port, socket_timeout=10, decode_responses=True)
        super().__init__([*program, str(folder / "conf"), *flags], folder / "log")

    def wipe(self) -> None:
        """Empties its directory, but for its options and its log."""
        for path in self.log.parent.iterdir():
            if path.is_dir():
                shutil.rmtree(path)
            elif path.name not in ("conf", "log"):
                path.unlink()

    def cut_off(self, is_cut: bool) -> None:
        """Drops the packets between its machine and the other two. Clients still reach it."""
        others = ",".join(host for host in HOSTS if host != self.host)
        for source, target in ((self.host, others), (others, self.host)):
            subprocess.run(["iptables", "-A" if is_cut else "-D", "INPUT", "-s", source, "-d", target, "-j", "DROP"], check=True)


class Group:
    nodes: list[Server]
    sentinel_ports: list[int]
    primary_port: int | None = None

    def primary(self) -> Server:
        return next(node for node in self.nodes if node.client.info("replication")["role"] == "master")

    def members_with(self, node: Server) -> list[Server]:
        """The nodes of its shard."""
        return self.nodes

    def database(self, db: int) -> redis.Redis:
        primary = self.primary()
        return redis.Redis(primary.host, primary.port, db)

    def is_whole(self) -> bool:
        links = [node.client.info("replication").get("master_link_status", "primary") for node in self.nodes]
        return sorted(links) == ["primary", "up", "up"]


class LoadBalancer(Process):
    """HAProxy with the settings of docs/by-hand/cluster.md."""

    def __init__(self, program: str, group: Group, folder: Path) -> None:
        self.host, self.port = "127.0.0.1", free_port()
        page = (Path(__file__).resolve().parents[3] / "docs/by-hand/cluster.md").read_text()
        settings = re.findall(r"```haproxy\n(.*?)```", page, re.DOTALL)[0].replace("bind :6379", f"bind {self.host}:{self.port}")
        for name, node in zip("abc", group.nodes):
            settings = settings.replace(f" {name}:6379", f" {node.host}:{node.port}")
        (folder / "haproxy.cfg").write_text(settings)
        super().__init__([program, "-db", "-f", str(folder / "haproxy.cfg")], folder / "haproxy.log")


class SingleShard(Group):
    """Clients of primary-port use the last node, which is never elected: so they are relayed, and their address outlives each kill."""

    def __init__(self, hexad: str, folder: Path, started: list[Process], is_durable: bool = True, window_ms: int = 0) -> None:
        self.is_durable = is_durable
        self.nodes, self.sentinel_ports = [], [free_port() for _ in range(3)]
        for index, sentinel_port in enumerate(self.sentinel_ports):
            self.primary_port = free_port()
            self.nodes.append(Server([hexad, "server"], HOSTS[index], folder, [
                f"redelivery-window {window_ms}", *([] if is_durable else [f"cluster-node-timeout {DOWN_AFTER_MS}"]),
                "cluster-enabled yes", "cluster-single-shard yes", f"cluster-port {free_port()}", f"sentinel-port {sentinel_port}",
                f"primary-port {self.primary_port}", "appendonly yes", f"cluster-replica-no-failover {'yes' if index == 2 else 'no'}"]))
            started.append(self.nodes[-1])
        until(lambda: all(node.client.ping() for node in self.nodes), "the nodes answer")
        arguments = [f"{node.host}:{node.port}" for node in self.nodes] + (["--cluster-durable"] if is_durable else [])
        with (folder / "create.log").open("w") as log:
            subprocess.run([hexad, "cli", "--cluster", "create", *arguments, "--cluster-yes"], check=True, stdout=log)

    def is_whole(self) -> bool:
        states = [node.client.info("durability")["durability_state"] for node in self.nodes]
        return super().is_whole() and (not self.is_durable or sorted(states) == ["in-sync", "in-sync", "primary"])


class ThreeShards(Group):
    """Six nodes share primary-port, so a kill can hit a client's own node. A seventh has its own, and is never elected or killed."""

    def __init__(self, hexad: str, folder: Path, started: list[Process], window_ms: int, flags: Sequence[str] = (),
                 options: Sequence[str] = ()) -> None:
        self.nodes, self.sentinel_ports, self.primary_port, self.shared_port = [], [], free_port(), free_port()
        self.turn = self.moves = 0
        shared = [f"primary-port {self.shared_port}", "primary-port-bind 127.0.0.1", "primary-port-shared yes"]
        steady = [f"primary-port {self.primary_port}", "cluster-replica-no-failover yes"]
        for host, lines in [*((host, shared) for host in HOSTS * 2), (HOSTS[-1], steady)]:
            self.nodes.append(Server([hexad, "server"], host, folder, [
                "cluster-enabled yes", f"cluster-port {free_port()}", "cluster-databases 16", "cluster-allow-replica-migration no",
                "appendonly yes", f"redelivery-window {window_ms}", *lines, *options]))
            started.append(self.nodes[-1])
        until(lambda: all(node.client.ping() for node in self.nodes), "the nodes answer")
        *six, last = (f"{node.host}:{node.port}" for node in self.nodes)
        with (folder / "create.log").open("w") as log:
            create = ["create", *six, "--cluster-replicas", "1", "--cluster-durable", *flags]
            for step in (create, ["add-node", last, six[0], "--cluster-slave"]):
                subprocess.run([hexad, "cli", "--cluster", *step, "--cluster-yes"], check=True, stdout=log)
        until(self.is_whole, "the shards are durable")
        self.shards = {node: node.client.info("replication").get("master_port", node.port) for node in self.nodes}

    def keep_moving(self, spared: int = -1) -> None:
        threading.Thread(target=self.move_slots, args=[spared], daemon=True).start()

    def primary(self) -> Server:
        """That of another shard each time."""
        self.turn += 1
        shard = sorted(set(self.shards.values()))[self.turn % 3]
        return next(node for node in self.nodes if self.shards[node] == shard and node.client.info("replication")["role"] == "master")

    def members_with(self, node: Server) -> list[Server]:
        return [other for other in self.nodes if self.shards[other] == self.shards[node]]

    def database(self, db: int) -> redis.Redis:
        return redis.Redis(HOSTS[-1], self.primary_port, db)

    def is_whole(self) -> bool:
        return sorted(node.client.info("durability")["durability_state"] for node in self.nodes) == ["in-sync"] * 4 + ["primary"] * 3

    def move_slots(self, spared: int) -> None:
        """Gives half of the longest range to another primary, again and again, whatever else happens. One slot may be spared."""
        asked = None
        while True:
            time.sleep(MOVE_EVERY_SECONDS)
            # A node may be dead, or busy with the last move. The run fails if no move ever succeeds.
            with contextlib.suppress(redis.RedisError):
                ranges = [(first, last, owner[1]) for first, last, owner, *_ in self.nodes[-1].client.execute_command("CLUSTER", "SLOTS")]
                self.moves += asked is not None and any(first <= asked[0] <= last and port == asked[1] for first, last, port in ranges)
                first, last, source = max(ranges, key=lambda each: each[1] - each[0])
                middle = (first + last) // 2
                first, last = random.choice([(a, b) for a, b in ((first, middle), (middle + 1, last)) if not a <= spared <= b])
                target = random.choice([node for node in self.nodes if node.port in {port for *_, port in ranges} - {source}])
                asked = (first, target.port)
                target.client.execute_command("CLUSTER", "MIGRATION", "IMPORT", first, last)


class WithSentinels(Group):
    def __init__(self, server: str, folder: Path, started: list[Process]) -> None:
        lines = ["appendonly yes", "repl-diskless-sync-delay 0"]
        first = Server([server], HOSTS[0], folder, lines)
        self.nodes = [first, *(Server([server], host, folder, [*lines, f"replicaof {first.host} {first.port}"]) for host in HOSTS[1:])]
        started.extend(self.nodes)
        until(super().is_whole, "the replicas have the data")
        watch = [f"sentinel monitor mymaster {first.host} {first.port} 2", f"sentinel down-after-milliseconds mymaster {DOWN_AFTER_MS}",
                 "sentinel failover-timeout mymaster 5000"]
        self.sentinels = [Server([server], host, folder, watch, "--sentinel") for host in HOSTS]
        self.sentinel_ports = [sentinel.port for sentinel in self.sentinels]
        started.extend(self.sentinels)

    def is_whole(self) -> bool:
        def is_ready(sentinel: redis.Redis) -> bool:
            master, replicas = sentinel.sentinel_master("mymaster"), sentinel.sentinel_slaves("mymaster")
            return (master["flags"], master["num-other-sentinels"], [r["flags"] for r in replicas]) == ("master", 2, ["slave"] * 2)

        return super().is_whole() and all(is_ready(sentinel.client) for sentinel in self.sentinels)
