"""Makes programs of the printed settings, and drives them.

In the role "write", a program stores each number that it reads, and replies "ok" or an error. To "list" it replies "ok" and all stored
numbers. A job queue gets two jobs: one stays in the queue "kept", and the role "work" runs the other and prints "done NUMBER".
A library also pushes each number to a second list, and publishes it. Its roles "block" and "listen" wait for these, and print the same.
"""
from __future__ import annotations

import os
import shutil
import subprocess
import sys
import threading
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
WRITE_EVERY_SECONDS = 0.25

# Seconds after which the printed settings give up a reply. HAProxy takes two checks.
TIMEOUTS = {"redis-cli": 6, "redis-py": 10, "celery": 5, "rq": 15, "ioredis": 10, "bullmq": 15, "node-redis": 10, "sidekiq": 5,
            "stackexchange.redis": 2, "go-redis": 3, "phpredis": 10, "laravel": 10}
# The major versions before the current ones, from the directory "previous". They have keys of their own, so they can run beside those.
PREVIOUS = {"ioredis-5": "ioredis", "bullmq-5": "bullmq", "node-redis-5": "node-redis"}
MUTEXES = {"mutex-a": "redis-py", "mutex-b": "redis-py"}
QUEUES = {"celery", "rq", "bullmq", "sidekiq"}
PYTHON_FILES = {"redis-cli": "redis-cli.sh", "redis-py": "redis-py.py", "celery": "celeryconfig.py", "rq": "rq_settings.py"}
PROJECT = """<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net10.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <UseAppHost>false</UseAppHost>
    <GenerateDependencyFile>false</GenerateDependencyFile>
  </PropertyGroup>
  <ItemGroup><Reference Include="$(Library)" /></ItemGroup>
</Project>"""


def kind_of(name: str) -> str:
    """The argument of "hexad connect"."""
    return (PREVIOUS | MUTEXES).get(name, name)


def reading_roles(name: str) -> list[str]:
    if name in ("redis-cli", "go-redis", *MUTEXES):
        return []
    # StackExchange.Redis has no blocking reads.
    return ["work"] if kind_of(name) in QUEUES else ["listen"] if name == "stackexchange.redis" else ["block", "listen"]


def build(name: str, settings: str, dotnet_library: str, go_module: str) -> list[str]:
    """Writes the program into the current directory, and returns its command."""
    def with_driver(file: str, driver: str) -> str:
        Path(file).write_text(settings + (HERE / driver).read_text())
        return file

    if name in PREVIOUS:
        os.mkdir(name)
        os.symlink(HERE.parent / "previous/node_modules", f"{name}/node_modules")
        return ["node", with_driver(f"{name}/main.js", "driver.js")]
    if name in ("phpredis", "laravel"):
        Path(f"{name}.php").write_text(settings)
        return ["php", "-d", "display_errors=stderr", str(HERE / "driver.php")]
    if kind_of(name) in PYTHON_FILES:
        Path(PYTHON_FILES[kind_of(name)]).write_text(settings)
        return [sys.executable, str(HERE / "driver.py")]
    if name == "sidekiq":
        return ["ruby", with_driver("./jobs.rb", "driver.rb")]
    if name == "stackexchange.redis":
        os.mkdir("dotnet")
        with_driver("dotnet/Program.cs", "driver.csx")
        Path("dotnet/driver.csproj").write_text(PROJECT)
        subprocess.run(["dotnet", "build", "dotnet", "-o", "dotnet/out", "-v", "quiet", "--disable-build-servers", "--source", "dotnet",
                        f"-p:Library={dotnet_library}", "-p:NuGetAudit=false", "-p:RunAnalyzers=false"], check=True)
        return ["dotnet", "dotnet/out/driver.dll"]
    if name == "go-redis":
        Path("settings.go").write_text(settings)
        files = [os.path.abspath(file) for file in ("go-driver", "settings.go", shutil.copy(HERE / "driver.go", "."))]
        subprocess.run(["go", "build", "-o", *files], cwd=go_module, check=True)
        return files[:1]
    return ["node", with_driver(f"{name}.js", "driver.js")]


class Program:
    """A process, and a thread that records the numbers with which it has succeeded, each with its timestamp."""

    def __init__(self, name: str, role: str, command: list[str]):
        self.name, self.role, self.title = name, role, f"{name} ({role})"
        self.successes: list[tuple[int, float]] = []
        self.log = open(f"{name}-{role}.log", "a", buffering=1, encoding="utf-8")
        # Linux shares processors among sessions. In a common one, all clients together would get as much as one service.
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.log, text=True, bufsize=1,
                                        start_new_session=True)
        threading.Thread(target=self.follow, daemon=True).start()

    def follow(self) -> None:
        raise NotImplementedError

    def pause_since(self, start: float) -> float:
        """The longest time without a success. That of a reader includes the pause of its writer."""
        timestamps = [start, *(timestamp for _, timestamp in self.successes if timestamp > start)]
        return max(later - earlier for earlier, later in zip(timestamps, timestamps[1:]))


class Writer(Program):
    def __init__(self, name: str, command: list[str]):
        self.number = 0
        self.is_resting = False
        self.interval_seconds = WRITE_EVERY_SECONDS
        self.waits: list[tuple[float, float]] = []
        self.worker: Program | None = None
        self.ending = threading.Event()
        self.stored: set[int] | None = None
        super().__init__(name, "write", [*command, name, "write"])

    def follow(self) -> None:
        first_attempt = None
        while not self.ending.wait(self.interval_seconds):
            if self.is_resting or self.is_worker_behind():
                continue
            self.number += 1
            first_attempt = first_attempt or time.monotonic()
            if self.call(self.number) is not None:
                self.waits.append((first_attempt, time.monotonic()))
                first_attempt = None
                self.successes.append((self.number, time.monotonic()))
        while self.stored is None:
            self.stored = self.call("list")

    def pause_since(self, start: float) -> float:
        return max(end - begin for begin, end in self.waits if end > start)

    def is_worker_behind(self) -> bool:
        """On a busy machine, jobs can take longer than their interval. A worker that has stalled holds nothing up."""
        if self.worker is None or not self.worker.successes:
            return False
        number, timestamp = self.worker.successes[-1]
        return self.number - number > 3 and time.monotonic() - timestamp < 5

    def call(self, line: object) -> set[int] | None:
        print(line, file=self.process.stdin)
        reply = self.process.stdout.readline()
        if reply.startswith("ok"):
            return set(map(int, reply.split()[1:]))
        self.log.write(f"{time.strftime('%X')} {line}: {reply}")
        return None


class Worker(Program):
    def __init__(self, name: str, command: list[str], role: str = "work"):
        self.restored: list[int] = []
        self.without_data: list[str] = []
        super().__init__(name, role, ["sidekiq", "-c", "2", "-r", command[1]] if name == "sidekiq" else [*command, name, role])

    def follow(self) -> None:
        for line in self.process.stdout:
            if line.startswith("restored "):
                self.restored.append(int(line.split()[1]))
            if line.startswith("done ") and not line[5:].strip().isdigit():
                self.without_data.append(line)
            elif line.startswith(("done ", "restored ")):
                self.successes.append((int(line.split()[1]), time.monotonic()))
            else:
                self.log.write(line)
