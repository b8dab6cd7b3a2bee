#!/usr/bin/python3
"""observing.py HEXAD BASELINE [CALLS]: the CPU time of calls on a single shard, beside a build that does not list them, such as 0.6.0.

Each shard is one node without a log, and the calls are pipelined, so observing has its largest possible share.
"""
from __future__ import annotations

import socket
import statistics
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[2] / "tests" / "tools" / "Applications"))
from servers import HOSTS, Server, free_port, until

ROUNDS, PIPELINE, PREFIXES = 21, 200, 1_000_000
TRANSFER = "EVAL redis.call('decr',KEYS[1])redis.call('incr',KEYS[2]) 2"
UNDECLARED = "EVAL redis.call('del',KEYS[1])redis.call('del',ARGV[1]) 1"
# @ stands for a number.
CASES = {
    "GET": "GET account:@",
    "MSET": "MSET account:@ 1 account:1@ 2",
    "SINTER": "SINTER tags:@ tags:all",
    "MULTI": "MULTI; DECR account:@; INCR account:0; EXEC",
    "script, one slot": f"{TRANSFER} {{@}}a {{@}}b",
    "script, two slots": f"{TRANSFER} account:@ account:1@",
    "script, undeclared": f"{UNDECLARED} job:next job:@",
}


def batches(calls: str, count: int) -> list[bytes]:
    def encode(call: str) -> str:
        return f"*{len(call.split())}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in call.split())

    rounds = ["".join(map(encode, calls.replace("@", str(number)).split("; "))) for number in range(count)]
    return ["".join([*rounds[first:first + PIPELINE], encode("PING")]).encode() for first in range(0, count, PIPELINE)]


def cpu_seconds(server: Server, requests: list[bytes]) -> float:
    before = server.client.info("cpu")
    with socket.create_connection((server.host, server.port)) as link:
        for batch in requests:
            link.sendall(batch)
            replies = b""
            while not replies.endswith(b"+PONG\r\n"):
                replies += link.recv(1 << 16) or sys.exit("The node has closed the connection.")
            assert b"\n-" not in b"\n" + replies, replies[:200]
    after = server.client.info("cpu")
    return sum(after[field] - before[field] for field in ("used_cpu_sys", "used_cpu_user"))


def measure(own: Server, baseline: Server, count: int) -> None:
    for server in (own, baseline):
        until(server.client.ping, "the node answers")
        server.client.execute_command("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        until(lambda: server.client.set("ready", 1), "the node serves")
    for name, calls in CASES.items():
        requests = batches(calls, count)
        pairs = [(cpu_seconds(own, requests), cpu_seconds(baseline, requests)) for _ in range(ROUNDS)]
        low, median, high = statistics.quantiles(mine / other for mine, other in pairs)
        nanoseconds = statistics.median(mine for mine, _ in pairs) / count * 1e9
        print(f"{name:20}{nanoseconds:6.0f} ns, {median:.3f} of the baseline (quartiles {low:.3f} and {high:.3f})", flush=True)
    before = own.client.info("memory")["used_memory_rss"]
    seconds = cpu_seconds(own, batches(f"{UNDECLARED} t@:a t@:b", PREFIXES))
    growth = own.client.info("memory")["used_memory_rss"] - before
    print(f"{PREFIXES} prefixes: {seconds / PREFIXES * 1e9:.0f} ns, and the resident memory changes by {growth / 2**20:+.1f} MB")


def main(hexad: str, baseline: str, count: str = "50000") -> None:
    servers: list[Server] = []
    with tempfile.TemporaryDirectory(prefix="hexad-bench-") as folder:
        try:
            for program, host in zip((hexad, baseline), HOSTS):
                options = ["cluster-enabled yes", "cluster-single-shard yes", f"cluster-port {free_port()}", "appendonly no", 'save ""']
                servers.append(Server([program, "server"], host, Path(folder), options))
            measure(*servers, int(count))
        finally:
            for server in servers:
                server.kill()


if __name__ == "__main__":
    main(*sys.argv[1:])
