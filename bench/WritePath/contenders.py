"""The set-ups that are compared: three machines of Hexad, and Redis with a replica."""
import abc
import contextlib
import functools
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable

from hardware import Hardware, Machine
from large_shard import family
from machines import NUMBERS, Address, Machines, encode, output_of

PATIENCE_SECONDS = 120


def info(link: socket.socket, *sections: str) -> dict[str, str]:
    link.sendall(encode("INFO", *sections))
    with link.makefile("rb") as replies:
        if not (header := replies.readline()):
            raise ConnectionResetError("The server has closed the connection, as a primary does that hands over.")
        assert header.startswith(b"$"), header
        lines = replies.read(int(header[1:]) + 2).decode().splitlines()
    return dict(line.split(":", 1) for line in lines if ":" in line)


def until(is_so: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline:
        with contextlib.suppress(ConnectionRefusedError):
            if is_so():
                return
        time.sleep(0.02)
    raise TimeoutError(f"not after {PATIENCE_SECONDS} s: {what}")


class Contender(contextlib.ExitStack, abc.ABC):
    """Its servers stop with it. Machines are known by their numbers."""

    def __init__(self, hardware: Hardware, program: str, port: int, numbers: tuple[int, ...]) -> None:
        super().__init__()
        self.program, self.port = program, port
        self.machines = {number: Machine(hardware, number) for number in numbers}
        self.primary = 1
        for machine in self.machines.values():
            self.callback(shutil.rmtree, machine.folder)

    @property
    def replica(self) -> int:
        return self.primary % len(self.machines) + 1

    def info(self, *sections: str) -> dict[str, str]:
        with self.address(tls=False).connect() as link:
            return info(link, *sections)

    def recover(self) -> None:
        """Makes all disks healthy, and waits for all copies."""
        for machine in self.machines.values():
            machine.set_disk()
        until(self.has_all_copies, "all replicas have caught up")

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def has_all_copies(self) -> bool: ...

    @abc.abstractmethod
    def address(self, tls: bool, is_relayed: bool = False) -> Address: ...

    @abc.abstractmethod
    def processes(self, number: int) -> list[int]: ...


class PlacedMachines(Machines):
    def __init__(self, owner: Contender, verb: str, *flags: str) -> None:
        self.places = owner.machines
        super().__init__(owner, owner.program, owner.port, *flags, network=self.places[1].hardware.network, verb=verb)

    def directory(self, number: int) -> pathlib.Path:
        return self.places[number].folder / "hexad"

    def run(self, number: int, *words: object) -> str:
        return output_of(*self.places[number].prefix, self.program, *words, "--dir", self.directory(number))


class Hexad(Contender):
    cluster: Machines

    def __init__(self, hardware: Hardware, program: str, port: int, set_up: str) -> None:
        super().__init__(hardware, program, port, NUMBERS)
        self.set_up = set_up

    def start(self) -> None:
        self.cluster = PlacedMachines(self, *self.set_up.split())

    def recover(self) -> None:
        super().recover()
        self.primary = self.cluster.first_primary()

    def has_all_copies(self) -> bool:
        fields = self.info("durability")
        is_settled = not fields.get("durability_catching_up") and not fields.get("durability_commit_reason")
        return is_settled and int(fields["durability_copies"]) == len(NUMBERS)

    def address(self, tls: bool, is_relayed: bool = False) -> Address:
        return self.cluster.address(self.replica if is_relayed else self.primary, tls)

    def processes(self, number: int) -> list[int]:
        return family(int((self.cluster.directory(number) / "pid").read_text()))


@functools.cache
def certificate_of(host: str) -> str:
    """A file with a self-signed certificate, beside one with its key."""
    path = f"{tempfile.mkdtemp()}/redis"
    words = f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=redis -addext subjectAltName=IP:{host}"
    subprocess.run([*words.split(), "-out", path, "-keyout", f"{path}.key"], capture_output=True, check=True)
    return path


class Redis(Contender):
    def __init__(self, hardware: Hardware, program: str, port: int, appendfsync: str) -> None:
        super().__init__(hardware, program, port, NUMBERS[:2])
        self.appendfsync, self.certificate = appendfsync, certificate_of(self.machines[1].host)
        self.servers: dict[int, subprocess.Popen[bytes]] = {}

    def start(self) -> None:
        self.start_server(1, "--tls-port", self.port - 1, "--tls-auth-clients", "no", "--repl-diskless-sync-delay", 0,
                          "--tls-cert-file", self.certificate, "--tls-key-file", f"{self.certificate}.key")
        self.start_server(2, "--replicaof", self.machines[1].host, self.port)

    def start_server(self, number: int, *more: object) -> None:
        machine = self.machines[number]
        command = [*machine.prefix, self.program, "--bind", machine.host, "--port", self.port, "--protected-mode", "no",
                   "--dir", machine.folder, "--save", "", "--appendonly", "yes", "--appendfsync", self.appendfsync, *more]
        self.servers[number] = self.enter_context(subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL))
        self.callback(self.servers[number].terminate)

    def has_all_copies(self) -> bool:
        offset = int(self.info("replication")["master_repl_offset"])
        with socket.create_connection((self.machines[self.replica].host, self.port), PATIENCE_SECONDS) as link:
            fields = info(link, "replication")
        return fields["master_link_status"] == "up" and int(fields["master_repl_offset"]) >= offset

    def address(self, tls: bool, is_relayed: bool = False) -> Address:
        """Redis has no relay, so its clients are always at the primary."""
        host = self.machines[self.primary].host
        return Address(host, self.port - 1, authority=self.certificate) if tls else Address(host, self.port)

    def processes(self, number: int) -> list[int]:
        return family(self.servers[number].pid)
