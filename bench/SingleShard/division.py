#!/usr/bin/env python3
"""Two machines join a single shard with a bucket and a standby, and one command divides it under its clients. Linux only.

These are Celery, BullMQ, Sidekiq, transfers, and a script with undeclared keys. The exit code is 1 if an acknowledged write is lost, one
waits over 3 s, a queue keeps less than 0.7 of its rate, the standby differs, or a time before the division is not restored exactly.
It needs scripts/prepare test libraries, and the Python of .servers/python-queues.
"""
import argparse
import contextlib
import os
import secrets
import subprocess
import sys
import time
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / "Machines"))
from division_clients import ACCOUNTS, Client, Queue, Tickets, Transfers
from large_shard import MEGABYTE, PATIENCE_SECONDS, timed
from machines import NUMBERS, Machines
from queues import DRIVERS, jobs_per_second
from trial import (KEYS_PER_MEGABYTE, LONGEST_WAIT_SECONDS, ROOT, Digests, Trial, client_of, digests_of, filling, pipeline, type_command,
                   until)

LEAST_RATE_KEPT = 0.7
# BullMQ needs up to a minute to find a job that was handed to a worker whose connection broke.
REDELIVERY_SECONDS = 90
# At the clients' pace, these take longer than the shard needs to store what it has observed.
OBSERVED_WRITES = 70


def start_bucket(trial: Trial, port: int) -> str:
    """Starts SeaweedFS, and makes its login the only one in the environment."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    endpoint = f"http://127.0.0.1:{port}"
    os.environ.update(AWS_ACCESS_KEY_ID="trial", AWS_SECRET_ACCESS_KEY=secrets.token_hex(), AWS_ENDPOINT_URL=endpoint,
                      AWS_EC2_METADATA_DISABLED="true")
    folder = trial.folder()
    trial.start("seaweedfs", ROOT / ".servers/seaweedfs/bin/weed", "-logtostderr", "server", "-dir", folder, "-ip", "127.0.0.1", "-s3",
                "-master.peers", "none", "-master.volumeSizeLimitMB", 1024, "-volume.max", 50, "-s3.port.iceberg", 0,
                "-s3.port", port, "-filer.port", port + 1, "-master.port", port + 2, "-volume.port", port + 3,
                "-filer.localSocket", folder / "filer.sock", "-s3.localSocket", folder / "s3.sock")
    for request in (["--fail", "-X", "POST", f"http://127.0.0.1:{port + 1}/buckets/backups/"], [endpoint]):
        until(lambda: subprocess.run(["curl", *request], capture_output=True).returncode == 0, "SeaweedFS answers")
    return "s3://backups/trial"


def await_standby(machines: Machines, standby: Machines) -> None:
    """Waits until it has a new write of each shard."""
    marks = {f"mark:{number}": secrets.token_hex() for number in range(16)}
    client_of(machines.address(1)).mset(marks)
    with client_of(standby.address(1)) as reader:
        until(lambda: reader.mget(list(marks)) == list(marks.values()), "the standby is level")


def measure_rates(machines: Machines, options: argparse.Namespace) -> dict[str, float]:
    """One queue at a time, at the machine that the sentinels name unless another is chosen."""
    address = machines.address(options.through or machines.first_primary())
    with timed(f"measuring the rates at {address.host}"):
        rates = {name: jobs_per_second(name, address.url, options.jobs) for name in DRIVERS}
    # The workers would take what is left for jobs of their own producers.
    client_of(address).delete("queue:default", "celery", "unacked", "unacked_index")
    return rates


def check_rates(trial: Trial, before: dict[str, float], after: dict[str, float]) -> None:
    for name in DRIVERS:
        kept = after[name] / before[name]
        trial.expect(kept >= LEAST_RATE_KEPT, f"{name}: {before[name]:.0f} jobs/s before, {after[name]:.0f} after: {kept:.2f}")


def check_client(trial: Trial, client: Client, since: float) -> None:
    deadline = time.monotonic() + REDELIVERY_SECONDS
    until(lambda: not client.lost() or time.monotonic() > deadline, f"the writes of {client.name} can be read")
    found, lost = client.found(), sorted(client.lost())
    trial.expect(not lost, f"{client.name}: {len(client.acknowledged)} acknowledged, {len(found) - len(set(found))} stored twice, "
                           f"{len(lost)} lost {lost[:10] or ''}")
    seconds, start = client.longest_wait(since)
    trial.expect(seconds <= LONGEST_WAIT_SECONDS, f"{client.name}: the longest wait was {seconds:.2f} s, from {start}")
    for error, count in client.errors.most_common(5):
        print(f"     {count} times: {error}")


def divide_under_load(trial: Trial, machines: Machines) -> None:
    addresses = [machines.address(number) for number in NUMBERS]
    trial.enter_context(contextlib.chdir(trial.folder()))
    queues = [Queue(trial, name, addresses, machines.run(1, "connect", name)) for name in DRIVERS]
    transfers = Transfers("transfers", addresses)
    clients = [*queues, transfers, Tickets("script", addresses[::-1])]
    for client in clients:
        trial.callback(client.stopping.set)
        client.start()
    until(lambda: all(queue.done() for queue in queues), "the workers run jobs")
    began = time.time()
    with timed("two joins"):
        machines.join(4)
        machines.join(5)
        machines.run(1, "status", "--wait", 90)
    until(lambda: all(len(client.acknowledged) >= OBSERVED_WRITES for client in clients), "all clients write")
    with timed("division"):
        type_command(machines, 1, "scale", "--shards", 2, "--replicas", 1, "--yes")
    type_command(machines, 1, "status", "--strict", "--wait", PATIENCE_SECONDS)
    for client in clients:
        client.await_writes(10)
        client.stopping.set()
        client.join()
    for client in clients:
        check_client(trial, client, began)
    trial.expect((wrong := transfers.wrong_balances()) == 0, f"{wrong} balances disagree with the receipts")
    for queue in queues:
        queue.end_processes()
    node = client_of(machines.address(1, tls=True)._replace(port=machines.port + 1))
    trial.expect((shards := int(node.cluster("INFO")["cluster_size"])) == 2, f"{shards} shards have slots")


def filled_keys(digests: Digests) -> Digests:
    return {(database, key): digest for (database, key), digest in digests.items() if key.startswith("key:")}


def run(trial: Trial, options: argparse.Namespace) -> None:
    with timed("set-up"):
        bucket = start_bucket(trial, options.port + 200)
        machines = Machines(trial, options.program, options.port, "--single-shard", "--node-memory", f"{128 + 2 * options.megabytes}mb")
        trial.callback(trial.copy_logs, machines)
        second_region = trial.enter_context(contextlib.ExitStack())
        standby = Machines(second_region, options.program, options.port, "--standby-of", machines.run(1, "token").strip(),
                           network="127.0.1")
        second_region.callback(trial.copy_logs, standby)
    server = machines.address(machines.first_primary())
    with timed("load and backup"):
        client_of(server).mset(dict.fromkeys(ACCOUNTS, 0))
        for megabyte in range(options.megabytes):
            pipeline(server, map(filling, range(megabyte * KEYS_PER_MEGABYTE, (megabyte + 1) * KEYS_PER_MEGABYTE)))
            # The standby must stay within the log of changes.
            if megabyte % 64 == 63:
                await_standby(machines, standby)
        await_standby(machines, standby)
        type_command(machines, 1, "backup", bucket)
    print(f"{client_of(server).dbsize()} keys take {client_of(server).info()['used_memory'] // MEGABYTE} MB", flush=True)
    rates_before = measure_rates(machines, options)
    data_before = digests_of([server])
    second_before = int(time.time()) + 1
    until(lambda: time.time() > second_before, "the next second begins")

    divide_under_load(trial, machines)
    check_rates(trial, rates_before, measure_rates(machines, options))
    with timed("comparisons"):
        await_standby(machines, standby)
        data_after = digests_of([server])
        trial.expect_equal("the data that no client has written to", filled_keys(data_before), filled_keys(data_after))
        trial.expect_equal("the standby against its source", data_after, digests_of([standby.address(1)]))
    type_command(standby, 1, "status", "--wait", PATIENCE_SECONDS)
    # It would double the cost of the restore.
    second_region.close()
    type_command(machines, 1, "backup", "--list")
    with timed("restore"):
        client_of(server).flushall()
        type_command(machines, 1, "restore", "--until", time.strftime("%FT%TZ", time.gmtime(second_before)), "--yes")
    trial.expect_equal("the restored time before the division", data_before, digests_of([server]))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("--megabytes", type=int, default=1024)
    parser.add_argument("--jobs", type=int, default=1000, help="in each of the three rounds that measure a rate")
    parser.add_argument("--through", type=int, choices=NUMBERS, help="measures the rates at this machine, as for clients with one URL")
    parser.add_argument("--port", type=int, default=7379)
    options = parser.parse_args()
    with Trial() as trial:
        run(trial, options)


if __name__ == "__main__":
    main()
