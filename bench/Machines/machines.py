"""Starts three machines of hexad create and join, each on a loopback address of its own."""
import contextlib
import json
import os
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "OneServer"))
from servers import encode, output_of

NUMBERS = (1, 2, 3)


class Address(NamedTuple):
    """Where clients connect, and how. With an authority, they use TLS."""
    host: str
    port: int
    password: str = ""
    authority: str = ""

    @property
    def flags(self) -> str:
        """For redis-benchmark and redis-cli, without the port."""
        return f"-h {self.host}" + (self.password and f" -a {self.password}") + (self.authority and f" --tls --cacert {self.authority}")

    @property
    def url(self) -> str:
        rest = f"://:{self.password}@{self.host}:{self.port}/0"
        return f"rediss{rest}?ssl_cert_reqs=required&ssl_ca_certs={self.authority}" if self.authority else f"redis{rest}"

    def connect(self) -> socket.socket:
        link = socket.create_connection((self.host, self.port), timeout=60)
        link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if self.authority:
            link = ssl.create_default_context(cafile=self.authority).wrap_socket(link, server_hostname=self.host)
        link.sendall(encode("AUTH", self.password) if self.password else encode("PING"))
        assert (reply := link.recv(1024)).startswith(b"+"), reply
        return link


class Machines:
    """Clients can connect without TLS at the port, and with it at the one below. The services stop with the stack."""

    def __init__(self, stack: contextlib.ExitStack, program: str, port: int, *flags: object, network: str = "127.0.0",
                 verb: str = "create") -> None:
        self.stack, self.program, self.port, self.network = stack, program, port, network
        self.root = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.set_up(1, verb, "--port", port, "--no-client-tls", *flags)
        for number in NUMBERS[1:]:
            self.join(number)
        self.run(1, "status", "--wait", 90)

    def set_up(self, number: int, *verb: object) -> None:
        self.stack.callback(subprocess.run, [self.program, "service", "stop", "--yes", "--dir", self.directory(number)],
                            stdin=subprocess.DEVNULL, capture_output=True, timeout=90)
        self.run(number, *verb, "--address", f"{self.network}.{number}")

    def join(self, number: int) -> None:
        self.set_up(number, "join", self.run(1, "token").strip())

    def directory(self, number: int) -> pathlib.Path:
        return self.root / str(number)

    def run(self, number: int, *words: object) -> str:
        """Types a command of hexad on a machine."""
        return output_of(self.program, *words, "--dir", self.directory(number))

    def follow_advice(self, code: str) -> None:
        """Runs the one command that status prints for a finding."""
        findings = json.loads(self.run(1, "status", "--json"))["findings"]
        commands = [command["text"] for found in findings if found["code"] == code for command in found["commands"]]
        assert len(commands) == 1, findings
        print(commands[0], file=sys.stderr)
        path = f"{pathlib.Path(self.program).resolve().parent}:{os.environ['PATH']}"
        subprocess.run(commands[0], shell=True, input=b"yes\n", stdout=sys.stderr, env=os.environ | {"PATH": path}, timeout=120, check=True)

    def address(self, number: int, tls: bool = False) -> Address:
        plain = Address(f"{self.network}.{number}", self.port, (self.directory(number) / "secrets/password").read_text().strip())
        return plain._replace(port=self.port - 1, authority=str(self.directory(number) / "ca.crt")) if tls else plain

    def first_primary(self) -> int:
        """The number of the machine with the primary of slot 0."""
        with self.address(1, tls=True)._replace(port=self.port + 1).connect() as link, link.makefile("rb") as replies:
            link.sendall(encode("CLIENT", "CAPA", "cluster") + encode("CLUSTER", "NODES"))
            replies.readline()
            lines = replies.read(int(replies.readline()[1:])).decode().splitlines()
        return next(int(line.split()[1].split(":")[0].split(".")[-1]) for line in lines if " 0-" in line)
