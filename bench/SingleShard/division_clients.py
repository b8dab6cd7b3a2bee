"""The clients of division.py. Each is configured once, with the first three machines, and can tell which of its writes are there."""
import abc
import collections
import json
import re
import subprocess
import sys

import redis

from machines import Address
from trial import ROOT, Trial, Writer, client_of, kill_family

APPLICATIONS = ROOT / "tests/tools/Applications"
sys.path.append(str(APPLICATIONS / "connect"))
from clients import build

PAUSE_SECONDS = 0.1
ACCOUNTS = [f"account:{number}" for number in range(1000)]
ISSUE_TICKET = "return redis.call('SET', 'helpdesk:ticket:' .. redis.call('INCR', KEYS[1]), ARGV[1])"


class Client(Writer):
    def __init__(self, name: str, addresses: list[Address]) -> None:
        super().__init__(name, PAUSE_SECONDS)
        self.addresses = addresses

    @abc.abstractmethod
    def found(self) -> list[int]:
        """The numbers of the writes that have had their effect."""

    def lost(self) -> set[int]:
        return set(self.acknowledged) - set(self.found())


class Queue(Client):
    """A producer and a worker with the settings of hexad connect. A write is two jobs: one stays in its queue, and the other runs."""

    def __init__(self, trial: Trial, name: str, addresses: list[Address], settings: str) -> None:
        super().__init__(name, addresses)
        self.trial, self.command = trial, build(name, settings, dotnet_library="", go_module="")
        self.producer, self.worker = self.start_process("write"), self.start_process("work")

    def start_process(self, role: str) -> subprocess.Popen[str]:
        is_sidekiq_worker = (self.name, role) == ("sidekiq", "work")
        command = ["sidekiq", "-c", 2, "-r", self.command[1]] if is_sidekiq_worker else [*self.command, self.name, role]
        return self.trial.start(f"{self.name}-{role}", *command, piped=role == "write",
                                HEXAD_PASSWORD=self.addresses[0].password, NODE_PATH=str(APPLICATIONS / "node_modules"))

    def end_processes(self) -> None:
        kill_family(self.producer)
        kill_family(self.worker)

    def call(self, line: object) -> list[int]:
        print(line, file=self.producer.stdin, flush=True)
        if not (answer := self.producer.stdout.readline().strip()).startswith("ok"):
            raise redis.RedisError(answer)
        return [int(number) for number in answer.split()[1:]]

    def write(self, number: int) -> None:
        assert self.worker.poll() is None, f"The worker of {self.name} has ended."
        self.call(number)

    def done(self) -> set[int]:
        return {int(number) for number in re.findall(r"done (\d+)", (self.trial.logs / f"{self.name}-work.log").read_text())}

    def held(self) -> set[int]:
        """Celery delivers these again after an hour."""
        messages = client_of(self.addresses[0]).hvals("unacked") if self.name == "celery" else []
        return {int(json.loads(message)[0]["headers"]["argsrepr"].strip("(,)")) for message in messages}

    def found(self) -> list[int]:
        delivered = self.held() | self.done()
        return [number for number in self.call("list") if number in delivered]


class PlainClient(Client):
    """Takes the next address when its connection fails, as with one name for all machines."""

    def __init__(self, name: str, addresses: list[Address]) -> None:
        super().__init__(name, addresses)
        self.servers = collections.deque(map(client_of, addresses))

    @abc.abstractmethod
    def send(self, server: redis.Redis, number: int) -> None:
        """Makes the write."""

    def write(self, number: int) -> None:
        try:
            self.send(self.servers[0], number)
        except (redis.ConnectionError, redis.TimeoutError):
            self.servers.rotate()
            raise

    def read_numbers(self, keys: list[str]) -> list[int]:
        return [int(value) for value in self.servers[0].mget(keys) if value is not None]


class Transfers(PlainClient):
    """A transaction moves the amount of its number between two accounts, and leaves a receipt."""

    @staticmethod
    def accounts_of(number: int) -> tuple[str, str]:
        return ACCOUNTS[number % len(ACCOUNTS)], ACCOUNTS[(7 * number + 1) % len(ACCOUNTS)]

    def send(self, server: redis.Redis, number: int) -> None:
        payer, payee = self.accounts_of(number)
        server.pipeline().decrby(payer, number).incrby(payee, number).set(f"receipt:{number}", number).execute()

    def found(self) -> list[int]:
        attempts = len(self.acknowledged) + self.errors.total()
        return self.read_numbers([f"receipt:{number}" for number in range(1, attempts + 1)])

    def wrong_balances(self) -> int:
        balances = dict.fromkeys(ACCOUNTS, 0)
        for number in self.found():
            payer, payee = self.accounts_of(number)
            balances[payer] -= number
            balances[payee] += number
        return sum(str(balances[account]) != value for account, value in zip(ACCOUNTS, self.servers[0].mget(ACCOUNTS)))


class Tickets(PlainClient):
    """A script with undeclared keys, under a prefix of no known library."""

    def send(self, server: redis.Redis, number: int) -> None:
        server.register_script(ISSUE_TICKET)(["helpdesk:last"], [number])

    def found(self) -> list[int]:
        last = int(self.servers[0].get("helpdesk:last") or 0)
        return self.read_numbers([f"helpdesk:ticket:{ticket}" for ticket in range(last + 1)])
