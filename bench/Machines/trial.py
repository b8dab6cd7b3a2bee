"""What the trials of an import and of a division share: their data, its comparison, paced writers, and the verdict."""
import abc
import collections
import contextlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator

import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from large_shard import PATIENCE_SECONDS, family
from machines import Address, Machines, encode

Command = tuple[object, ...]
# By database and key.
Digests = dict[tuple[int, str], bytes]

ROOT = pathlib.Path(__file__).resolve().parents[2]
KEYS_PER_MEGABYTE, ELEMENTS, ELEMENT_BYTES = 1024, 16, 60
BATCH_COMMANDS = 500
LONGEST_WAIT_SECONDS = 3
DAY_SECONDS = 86_400
# A key that expires earlier could do so between two readings, so it is not compared.
HORIZON_MS = int(time.time() + DAY_SECONDS) * 1000
# It uses plain reads only, and so nothing of what an import or a backup compares by itself.
DIGEST = """
local key = KEYS[1]
local kind, deadline = redis.call('TYPE', key).ok, redis.call('PEXPIRETIME', key)
if deadline ~= -1 and deadline < tonumber(ARGV[1]) then return redis.status_reply('transient') end
local parts = {}
if kind == 'string' then parts = {redis.call('GET', key)}
elseif kind == 'list' then parts = redis.call('LRANGE', key, 0, -1)
elseif kind == 'zset' then parts = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
elseif kind == 'set' then
  parts = redis.call('SMEMBERS', key)
  table.sort(parts)
elseif kind == 'hash' then
  local flat = redis.call('HGETALL', key)
  for i = 1, #flat, 2 do parts[#parts + 1] = flat[i] .. '=' .. flat[i + 1] end
  table.sort(parts)
else
  for i, entry in ipairs(redis.call('XRANGE', key, '-', '+')) do parts[i] = entry[1] .. ' ' .. table.concat(entry[2], ' ') end
end
return redis.status_reply(kind .. ' ' .. deadline .. ' ' .. redis.sha1hex(table.concat(parts, '|')))
"""


def client_of(address: Address, database: int = 0) -> redis.Redis:
    """It repeats no command by itself."""
    return redis.Redis(address.host, address.port, database, address.password, socket_timeout=60, decode_responses=True,
                       ssl=bool(address.authority), ssl_ca_certs=address.authority or None, retry=Retry(NoBackoff(), 0))


def until(is_so: Callable[[], object], what: str, pause_seconds: float = 0.2) -> None:
    deadline, last_error = time.monotonic() + PATIENCE_SECONDS, ""
    while time.monotonic() < deadline:
        try:
            if is_so():
                return
        except redis.RedisError as error:
            last_error = f" ({error})"
        time.sleep(pause_seconds)
    raise TimeoutError(f"not after {PATIENCE_SECONDS} s: {what}{last_error}")


def pipeline(address: Address, commands: Iterator[Command], database: int = 0) -> list[bytes]:
    """For commands whose reply is one line. It takes a fraction of the CPU time of redis-py."""
    lines: list[bytes] = []
    commands = itertools.chain([("SELECT", database)], commands)
    with address.connect() as link, link.makefile("rb") as replies:
        while batch := list(itertools.islice(commands, BATCH_COMMANDS)):
            link.sendall(b"".join(encode(*command) for command in batch))
            for command in batch:
                lines.append(replies.readline().strip())
                assert lines[-1].startswith((b"+", b":")), f"{address.host}:{address.port} replies {lines[-1]!r} to {command[:4]}"
    return lines[1:]


def filling(number: int) -> Command:
    """Writes about 1 KB to a key. One in five is a collection, and one in twenty expires."""
    key, text = f"key:{number}", os.urandom(ELEMENTS * ELEMENT_BYTES // 2).hex()
    elements = (text[start:start + ELEMENT_BYTES] for start in range(0, len(text), ELEMENT_BYTES))
    match number % 20:
        case 0:
            return "HSET", key, *itertools.chain(*enumerate(elements))
        case 1:
            return "ZADD", key, *itertools.chain(*enumerate(elements))
        case 2:
            return "RPUSH", key, *elements
        case 3:
            return "SADD", key, *elements
        case 4:
            return "SET", key, text, "EX", 2 * DAY_SECONDS
        case _:
            return "SET", key, text


def digests_of(addresses: Iterable[Address]) -> Digests:
    """The type, the expiration and a hash of the value of each key in all databases."""
    digests: Digests = {}
    for address in addresses:
        for name in client_of(address).info("keyspace"):
            database = int(name.removeprefix("db"))
            with client_of(address, database) as client:
                script, keys = client.script_load(DIGEST), list(client.scan_iter(count=5000))
            lines = pipeline(address, (("EVALSHA_RO", script, 1, key, HORIZON_MS) for key in keys), database)
            digests.update(((database, key), line) for key, line in zip(keys, lines) if line != b"+transient")
    return digests


def type_command(machines: Machines, number: int, *words: object) -> None:
    """Shows a command of hexad with its output. It must succeed."""
    print("$ hexad", *words, flush=True)
    subprocess.run([machines.program, *map(str, words)], env=os.environ | {"HEXAD_DIR": str(machines.directory(number))},
                   stdin=subprocess.DEVNULL, timeout=2 * PATIENCE_SECONDS, check=True)


def kill_family(process: subprocess.Popen[str]) -> None:
    if process.poll() is None:
        for member in family(process.pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(member, signal.SIGKILL)
    process.wait()


class Writer(threading.Thread, abc.ABC):
    """Makes one numbered write at a time. A failed one has an unknown outcome, so the next attempt has another number."""

    def __init__(self, name: str, pause_seconds: float) -> None:
        super().__init__(name=name, daemon=True)
        self.pause_seconds = pause_seconds
        self.stopping = threading.Event()
        self.acknowledged: list[int] = []
        self.errors: collections.Counter[str] = collections.Counter()
        # From the first attempt to the next acknowledgement, in Unix time as the logs have it.
        self.waits: list[tuple[float, float]] = []

    @abc.abstractmethod
    def write(self, number: int) -> None:
        """Raises a RedisError unless the write is acknowledged."""

    def run(self) -> None:
        number, began = 0, None
        while not self.stopping.wait(self.pause_seconds):
            number, began = number + 1, began or time.time()
            try:
                self.write(number)
            except redis.RedisError as error:
                self.errors[str(error)[:100]] += 1
                continue
            self.waits.append((began, time.time()))
            self.acknowledged.append(number)
            began = None

    def await_writes(self, count: int) -> None:
        wanted = len(self.acknowledged) + count
        until(lambda: len(self.acknowledged) >= wanted or not self.is_alive(), f"{self.name} writes")
        assert self.is_alive(), f"{self.name} has ended"

    def longest_wait(self, since: float) -> tuple[float, str]:
        """Its seconds, and the time of day at which it began."""
        seconds, start = max((end - start, start) for start, end in self.waits if end >= since)
        return seconds, time.strftime("%T", time.localtime(start))


class Trial(contextlib.ExitStack):
    """Ends all that it has started. After a miss or an error the logs stay, and the exit code is 1."""

    def __init__(self) -> None:
        super().__init__()
        self.logs = pathlib.Path(tempfile.mkdtemp(prefix="hexad-trial-"))
        self.misses = 0
        self.push(self.conclude)
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))

    def conclude(self, error_type: type[BaseException] | None, *_: object) -> None:
        if error_type:
            print(f"The trial has not come to its end. The logs are in {self.logs}", flush=True)
        elif self.misses:
            sys.exit(f"Misses: {self.misses}. The logs are in {self.logs}")
        else:
            shutil.rmtree(self.logs)

    def folder(self) -> pathlib.Path:
        return pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))

    def start(self, name: str, *command: object, piped: bool = False, **variables: str) -> subprocess.Popen[str]:
        with (self.logs / f"{name}.log").open("a") as log:
            process = subprocess.Popen(list(map(str, command)), env=os.environ | variables, text=True, stderr=log,
                                       stdin=subprocess.PIPE if piped else subprocess.DEVNULL, stdout=subprocess.PIPE if piped else log)
        self.callback(kill_family, process)
        return process

    def copy_logs(self, machines: Machines) -> None:
        for path in machines.root.rglob("*.log"):
            shutil.copy(path, self.logs / f"{machines.network}.{'-'.join(path.relative_to(machines.root).parts)}")

    def expect(self, is_met: bool, figures: str) -> None:
        self.misses += not is_met
        print("ok  " if is_met else "MISS", figures, flush=True)

    def expect_equal(self, what: str, expected: Digests, found: Digests) -> None:
        assert expected, "There is nothing to compare."
        differing = [key for key in expected.keys() | found.keys() if expected.get(key) != found.get(key)]
        self.expect(not differing, f"{what}: {len(differing)} of {len(expected)} keys differ")
        for key in differing[:10]:
            print(f"     {key}: {found.get(key)!r} instead of {expected.get(key)!r}")
