"""The disks and the network of three machines, on one. All of it exists only in the namespaces of the benchmark."""
import functools
import os
import pathlib
import signal
import struct
import subprocess
import sys
import tempfile
from typing import NamedTuple

from large_shard import family
from machines import NUMBERS, output_of

HERE = pathlib.Path(__file__).resolve().parent
IMAGE_MEGABYTES = 1024
LOOPBACK, DISTANT = "127.0.0", "10.0.0"
ONE_WAY_US, MTU = 500, 9000
STALL_SECONDS = 0.2


def isolate() -> None:
    """Runs this program again in new namespaces, and returns there. Its end takes all processes, mounts and devices with it."""
    if "BENCH_IS_ISOLATED" in os.environ:
        ip("link set lo up")
        return
    if os.geteuid() != 0:
        sys.exit("This benchmark needs root, for namespaces and loop devices.")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with tempfile.TemporaryDirectory(prefix="hexad-bench-") as folder:
        # The shell is the first process, and collects the services that have ended.
        command = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", "bash", "-c", '"$@"; exit $?', "bash"]
        variables = os.environ | {"BENCH_IS_ISOLATED": "1", "TMPDIR": folder}
        with subprocess.Popen([*command, sys.executable, *sys.argv], env=variables) as unshare:
            try:
                sys.exit(unshare.wait())
            finally:
                # Once its child has ended, nothing writes to the directory any more.
                if unshare.poll() is None:
                    for child in family(unshare.pid)[1:2]:
                        os.kill(child, signal.SIGKILL)
                    unshare.wait()


def ip(*lines: str) -> None:
    for line in lines:
        output_of("ip", *line.split())


@functools.cache
def compiled(source: pathlib.Path, *flags: str) -> str:
    program = f"{tempfile.mkdtemp()}/{source.stem}"
    output_of("cc", "-O2", *flags, "-o", program, source)
    return program


@functools.cache
def journaled_file_system(number: int) -> str:
    """The image is written whole, since a sync into a hole would also allocate a block of the file system below."""
    folder = tempfile.mkdtemp(prefix=f"disk{number}-")
    image = f"{folder}.ext4"
    output_of("dd", "if=/dev/zero", f"of={image}", "bs=1M", f"count={IMAGE_MEGABYTES}", "oflag=direct", "conv=fsync", "status=none")
    output_of("mkfs.ext4", "-q", "-O", "has_journal", "-E", "nodiscard,assume_storage_prezeroed=1", image)
    output_of("mount", "-o", "loop", image, folder)
    return folder


@functools.cache
def connect_distant_machines() -> None:
    """Each machine is a network namespace. This one routes between them through the delay line, and reaches each without it."""
    router = f"{DISTANT}.254"
    output_of("mount", "-t", "tmpfs", "tmpfs", "/run")
    for name, value in (("ip_forward", "1"), ("conf/all/rp_filter", "0"), ("conf/default/rp_filter", "0")):
        pathlib.Path("/proc/sys/net/ipv4", name).write_text(value)
    ip("tuntap add delay mode tun", f"link set delay mtu {MTU} up", f"address add {router}/32 dev lo")
    ip(f"route add {DISTANT}.0/24 dev delay table 1")
    subprocess.Popen(["nice", "-n", "-20", compiled(HERE / "delay_line.c"), "delay", str(ONE_WAY_US)])
    for number in NUMBERS:
        name, address = f"machine{number}", f"{DISTANT}.{number}"
        ip(f"netns add {name}", f"link add {name} mtu {MTU} up type veth peer eth0 mtu {MTU} netns {name}")
        ip(f"route add {address} dev {name}", f"rule add iif {name} table 1")
        inside = "link set lo up", "link set eth0 up", f"address add {address} peer {router} dev eth0", f"route add default via {router}"
        ip(*(f"-n {name} {line}" for line in inside))


class Hardware(NamedTuple):
    network: str = LOOPBACK
    has_loop_devices: bool = False
    sync_ms: int = 0
    """What each sync of a healthy disk takes longer."""


class Machine:
    """The place of one server."""

    def __init__(self, hardware: Hardware, number: int) -> None:
        self.hardware, self.host = hardware, f"{hardware.network}.{number}"
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=journaled_file_system(number) if hardware.has_loop_devices else None))
        self.settings, path = tempfile.mkstemp()
        self.set_disk()
        library = compiled(HERE.parent / "Machines/slow_disk.c", "-shared", "-fPIC")
        self.prefix = ["env", f"LD_PRELOAD={library}", f"SLOW_DISK={path}"]
        """Makes a command run on this machine."""
        if hardware.network == DISTANT:
            connect_distant_machines()
            self.prefix += ["nsenter", f"--net=/run/netns/machine{number}"]

    def set_disk(self, sync_ms: int = 0, megabytes_a_second: int = 0, stall_at: float = 0, stalls_writes: bool = False) -> None:
        """Writes the struct disk of slow_disk.c. Without arguments, the disk is healthy."""
        delays = (sync_ms or self.hardware.sync_ms) / 1000, 1 / megabytes_a_second if megabytes_a_second else 0
        seconds = *delays, stall_at, stall_at + STALL_SECONDS
        os.pwrite(self.settings, struct.pack("5q", *(round(each * 1e6) for each in seconds), stalls_writes), 0)
