"""Three machines of "hexad create", each in a network namespace, at a bridge in the namespace of the clients."""
from __future__ import annotations

import os
import signal
import subprocess
from contextlib import contextmanager, suppress
from typing import Iterator

CLIENTS = "10.92.0.100"


def run(*command: str) -> str:
    result = subprocess.run(command, capture_output=True, text=True, timeout=150, stdin=subprocess.DEVNULL, check=False)
    if result.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: {result.stdout}{result.stderr}")
    return result.stdout


def ip(arguments: str) -> str:
    return run("ip", *arguments.split())


def make_bridge() -> None:
    # The names of the namespaces stay in this process's own mounts.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    for step in ("link set lo up", "link add hub type bridge", f"address add {CLIENTS}/24 dev hub", "link set hub up"):
        ip(step)


class Machine:
    """Each fault lasts for a with block."""

    def __init__(self, number: int, program: str):
        self.name, self.address, self.program = f"m{number}", f"10.92.0.{number}", program
        ip(f"netns add {self.name}")
        ip(f"link add {self.name} master hub up type veth peer name eth0 netns {self.name}")
        for step in ("link set lo up", f"address add {self.address}/24 dev eth0", "link set eth0 up"):
            ip(f"-n {self.name} {step}")

    def inside(self, *command: str) -> str:
        return run("nsenter", f"--net=/run/netns/{self.name}", *command)

    def hexad(self, *arguments: str) -> str:
        return self.inside("env", f"HEXAD_DIR={os.path.abspath(self.name)}", self.program, *arguments)

    @contextmanager
    def stopped(self) -> Iterator[None]:
        self.hexad("service", "stop")
        yield
        self.hexad("service", "start")

    @contextmanager
    def killed(self) -> Iterator[None]:
        self._kill()
        yield
        self.hexad("service", "start")

    @contextmanager
    def powerless(self) -> Iterator[None]:
        """As clients see a power failure: no connection is closed. The disk keeps what was not synced."""
        with self.silent():
            self._kill()
            yield
        self.hexad("service", "start")

    def silent(self):
        return self._reaching_only(self.address)

    def cut_off(self):
        return self._reaching_only(f"{self.address},{CLIENTS}")

    def _kill(self) -> None:
        while processes := ip(f"netns pids {self.name}").split():
            for process in processes:
                with suppress(ProcessLookupError):
                    os.kill(int(process), signal.SIGKILL)

    # ARP still works, so no error tells a client that the machine is gone.
    @contextmanager
    def _reaching_only(self, addresses: str) -> Iterator[None]:
        for chain, side in (("INPUT", "-s"), ("OUTPUT", "-d")):
            self.inside("iptables", "-A", chain, side, addresses, "-j", "ACCEPT")
            self.inside("iptables", "-A", chain, "-j", "DROP")
        yield
        self.inside("iptables", "-F")
