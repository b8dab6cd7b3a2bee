#!/usr/bin/env python3
"""What primary-port of three shards costs: CPU time of all server processes for a call, and latency.

The peer is twemproxy (Debian's nutcracker) before three Redis servers. Needs Linux and redis-benchmark. The sides of a case run in turn,
and a ratio is the median over the rounds. The latency is measured under load, and for a pipeline only up to its first reply.
"""
import argparse
import binascii
import contextlib
import glob
import selectors
import socket
import statistics
import subprocess
import tempfile
import time

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("hexad")
parser.add_argument("--peer", default="redis-server")
parser.add_argument("--proxy", default="/usr/sbin/nutcracker")
parser.add_argument("--port", type=int, default=21000, help="the first of 30 ports")
parser.add_argument("--rounds", type=int, default=5)
parser.add_argument("--calls", type=int, default=20000, help="of an unpipelined run")
parser.add_argument("--cases", default="", help="only those whose name contains this")
options = parser.parse_args()
DIRECT, PORT, REDIS, PROXY = (options.port + offset for offset in (0, 10, 20, 25))
CLIENTS, KEYS = 50, 100000
LOCAL, REMOTE, ANY = "{b}__rand_int__", "{a}__rand_int__", "key__rand_int__"


def cli(*words):
    return subprocess.run([options.hexad, "cli", *map(str, words)], capture_output=True, text=True, timeout=60).stdout.strip()


def await_reply(port):
    for _ in range(200):
        if cli("-p", port, "set", "a", "1").startswith(("OK", "CLUSTERDOWN")):
            return
        time.sleep(0.05)
    raise SystemExit(f"Nothing answers on port {port}.")


def start(stack, *command):
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    process = stack.enter_context(subprocess.Popen([str(word).replace("FOLDER", folder) for word in command], stdout=subprocess.DEVNULL))
    stack.callback(process.kill)
    return process


def start_all(stack):
    common = ["--bind", "127.0.0.1", "--save", "", "--dir", "FOLDER"]
    ours = [start(stack, options.hexad, "server", "--port", DIRECT + i, "--cluster-port", DIRECT + 5 + i, "--primary-port", PORT + i,
                  "--cluster-enabled", "yes", *common) for i in range(3)]
    theirs = [start(stack, options.peer, "--port", REDIS + i, *common) for i in range(3)]
    for i in range(3):
        await_reply(DIRECT + i)
        await_reply(REDIS + i)
    cli("--cluster", "create", *(f"127.0.0.1:{DIRECT + i}" for i in range(3)), "--cluster-yes")
    config = stack.enter_context(tempfile.NamedTemporaryFile("w"))
    config.write(f'pool:\n  listen: 127.0.0.1:{PROXY}\n  redis: true\n  hash: murmur\n  hash_tag: "{{}}"\n  servers:\n')
    config.writelines(f"    - 127.0.0.1:{REDIS + i}:1\n" for i in range(3))
    config.flush()
    theirs.append(start(stack, options.proxy, "-c", config.name, "-a", "127.0.0.1", "-s", PROXY + 1, "-o", "FOLDER/log"))
    await_reply(PROXY)
    await_reply(PORT)
    return ours, theirs


def cpu_us(processes):
    return sum(int(open(path).read().split()[0]) for p in processes for path in glob.glob(f"/proc/{p.pid}/task/*/schedstat")) / 1000


def commands(port, line, calls, depth=1, clients=CLIENTS):
    """A load. It returns its number of calls, and the median and the 99th percentile of the latency in microseconds."""
    def run():
        command = f"redis-benchmark -p {port} -c {clients} -P {depth} -n {calls} -r {KEYS} --csv {line}".split()
        row = subprocess.run(command, capture_output=True, text=True, timeout=120, check=True).stdout.replace('"', "").split(",")
        return calls, float(row[-4]) * 1000, float(row[-2]) * 1000
    return run


def tags_of(shard):
    return [n for n in range(1000) if binascii.crc_hqx(b"%d" % n, 0) % 16384 * 3 // 16384 == shard]


def transfers(accounts, clients=CLIENTS, nodes=1, shares=None):
    """Each client moves 1 between its two accounts, again and again."""
    def run():
        waits, counts = [], [0] * clients
        with contextlib.ExitStack() as stack:
            selector = stack.enter_context(selectors.DefaultSelector())
            links = [stack.enter_context(socket.create_connection(("127.0.0.1", PORT + i % nodes))) for i in range(clients)]
            state = {}

            def send(i):
                state[i] = [time.perf_counter(), b""]
                links[i].sendall("MULTI\r\nDECR {}\r\nINCR {}\r\nEXEC\r\n".format(*accounts(i)).encode())

            for i, link in enumerate(links):
                selector.register(link, selectors.EVENT_READ, i)
                send(i)
            while state:
                ready = selector.select(60)
                assert ready, "no reply"
                for i in (key.data for key, _ in ready):
                    state[i][1] += (received := links[i].recv(4096))
                    assert received and b"\n-" not in state[i][1], state[i][1]
                    if state[i][1].count(b"\n") == 6:
                        waits.append((time.perf_counter() - state.pop(i)[0]) * 1e6)
                        counts[i] += 1
                        if len(waits) < options.calls // 8:
                            send(i)
        waits.sort()
        if shares is not None:
            shares.append((min(counts), max(counts), waits[-1]))
        return len(waits), waits[len(waits) // 2], waits[len(waits) * 99 // 100]
    return run


def compare(name, order, side, against, other):
    if options.cases not in name:
        return
    assert cli("-p", PORT, "config", "set", "primary-port-order", order) == "OK"
    rounds = []
    for _ in range(options.rounds):
        figures = []
        for processes, load in (side, other):
            before = cpu_us(processes)
            calls, median, slow = load()
            figures += [(cpu_us(processes) - before) / calls, median, slow]
        rounds.append(figures + [figures[0] / figures[3]])
    medians = map(statistics.median, zip(*rounds))
    print("| {} | {} | {:.2f} | {:.0f} / {:.0f} | {:.2f} | {:.0f} / {:.0f} | {:.2f} |".format(name, against, *medians), flush=True)


def measure(ours, theirs):
    def both(name, order, line, calls, depth=1, clients=CLIENTS):
        against, processes, port = ("ordinary port", ours, DIRECT) if LOCAL in line else ("twemproxy", theirs, PROXY)
        compare(name, order, (ours, commands(PORT, line, calls, depth, clients)),
                against, (processes, commands(port, line, calls, depth, clients)))

    n = options.calls
    cli("-p", PORT, "config", "set", "primary-port-order", "relaxed")
    for port in PORT, PROXY:
        for key in LOCAL, REMOTE, ANY:
            commands(port, f"SET {key} value", 3 * KEYS, 64)()
    print("| call | against | µs of CPU | latency, 50 / 99 % | its µs | its latency | ratio of CPU |\n|---|---|---|---|---|---|---|")
    for verb, rest in ("GET", ""), ("SET", " value"):
        both(f"{verb}, local slot", "strict", f"{verb} {LOCAL}{rest}", n)
        both(f"{verb}, local slot, by 16", "strict", f"{verb} {LOCAL}{rest}", 10 * n, 16)
        both(f"{verb}, other node", "strict", f"{verb} {REMOTE}{rest}", n)
        both(f"{verb}, other node, one client", "strict", f"{verb} {REMOTE}{rest}", n // 8, clients=1)
        both(f"{verb}, other node, by 16", "relaxed", f"{verb} {REMOTE}{rest}", 5 * n, 16)
        for order in "relaxed", "strict":
            both(f"{verb}, all shards, by 16, {order}", order, f"{verb} {ANY}{rest}", 5 * n, 16)
    for order in "relaxed", "strict":
        both(f"MGET of 20 keys, {order}", order, "MGET" + f" {ANY}" * 20, n // 4)
    one, two, shares = tags_of(1), tags_of(2), []
    for name, clients in ("transfer across two shards", CLIENTS), ("transfer across two shards, one client", 1):
        compare(name, "strict", (ours, transfers(lambda i: (one[i], two[i]), clients)),
                "within a slot", (ours, transfers(lambda i: (one[i], f"{{{one[i]}}}"), clients)))
    compare("transfer, all on two slots", "strict", (ours, transfers(lambda i: (one[0], two[0]), nodes=3, shares=shares)),
            "own slots", (ours, transfers(lambda i: (one[i], two[i]), nodes=3)))
    if shares:
        fewest, most, longest = zip(*shares)
        print(f"\nOn two slots, each client made {min(fewest)} to {max(most)} transfers in a round, in {max(longest) / 1000:.0f} ms at most.")


with contextlib.ExitStack() as everything:
    measure(*start_all(everything))
