"""A cluster of Redis or Valkey with three primaries, three replicas and a password, and the faults that moving_in.py causes in it."""
import binascii
import pathlib
import secrets
import subprocess

from machines import Address
from trial import Trial, client_of, filling, pipeline, until

HOST, SLOTS = "127.0.0.1", 16384
MOVED_SLOTS = range(100)


def slot_of(key: object) -> int:
    """For keys without a hash tag."""
    return binascii.crc_hqx(str(key).encode(), 0) % SLOTS


def make_certificate(folder: pathlib.Path) -> None:
    """Writes server.crt and server.key, and their authority ca.crt."""
    request = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
    for rest in ("-subj /CN=authority -keyout ca.key -out ca.crt -addext keyUsage=keyCertSign",
                 "-subj /CN=server -keyout server.key -out server.crt -CA ca.crt -CAkey ca.key "
                 f"-addext subjectAltName=IP:{HOST} -addext basicConstraints=CA:FALSE"):
        subprocess.run(f"{request} {rest}".split(), cwd=folder, capture_output=True, check=True)


class SourceCluster:
    def __init__(self, trial: Trial, program: pathlib.Path, first_port: int, tls: bool) -> None:
        self.trial, self.program, self.folder = trial, program, trial.folder()
        password = secrets.token_hex()
        self.password_file = self.folder / "password"
        self.password_file.touch(0o600)
        self.password_file.write_text(password)
        if tls:
            make_certificate(self.folder)
        # Those that run.
        self.nodes = [Address(HOST, first_port + index, password, str(self.folder / "ca.crt") if tls else "") for index in range(6)]
        self.processes = {node: self.start(node) for node in self.nodes}
        self.clients = {node: client_of(node) for node in self.nodes}
        until(lambda: all(client.ping() for client in self.clients.values()), "the source's nodes answer")
        self.tool("create", *(f"{HOST}:{node.port}" for node in self.nodes), "--cluster-replicas", 1)
        until(lambda: sum(client.info().get("master_link_status") == "up" for client in self.clients.values()) == 3, "replicas follow")
        until(self.is_settled, "the source serves")

    def start(self, node: Address) -> subprocess.Popen[str]:
        folder = self.folder / str(node.port)
        folder.mkdir()
        lines = [f"bind {HOST}", f"dir {folder}", 'save ""', "cluster-enabled yes", "cluster-node-timeout 5000",
                 "repl-diskless-sync-delay 0", f"requirepass {node.password}", f"masterauth {node.password}"]
        if node.authority:
            lines += ["port 0", f"tls-port {node.port}", "tls-cluster yes", "tls-replication yes", "tls-auth-clients no",
                      f"tls-ca-cert-file {node.authority}", f"tls-cert-file {self.folder}/server.crt",
                      f"tls-key-file {self.folder}/server.key"]
        else:
            lines.append(f"port {node.port}")
        (folder / "conf").write_text("\n".join([*lines, ""]))
        # Lua sorts by the locale.
        return self.trial.start(f"source-{node.port}", self.program, folder / "conf", LC_ALL="C")

    def tool(self, *words: object) -> None:
        command = [self.program.with_name("redis-cli"), *self.nodes[0].flags.split(), "--cluster", *words, "--cluster-yes"]
        assert self.trial.start("redis-cli", *command).wait() == 0, f"redis-cli fails to {words[0]}"

    def owners(self, asked: Address | None = None) -> list[Address]:
        """The primary of each slot."""
        owners: list[Address] = []
        for first, last, (_, port, *_), *_ in sorted(self.clients[asked or self.nodes[0]].execute_command("CLUSTER", "SLOTS")):
            owners += [self.nodes[0]._replace(port=port)] * (last + 1 - first)
        return owners

    def primaries(self) -> set[Address]:
        return set(self.owners())

    def is_settled(self) -> bool:
        owners = self.owners()
        return set(owners) <= set(self.nodes) and all(
            self.owners(node) == owners and self.clients[node].cluster("INFO")["cluster_state"] == "ok" for node in self.nodes)

    def fill(self, key_count: int) -> None:
        owners = self.owners()
        for primary in set(owners):
            pipeline(primary, (filling(number) for number in range(key_count) if owners[slot_of(f"key:{number}")] == primary))
        until(lambda: sum(client.dbsize() for client in self.clients.values()) == 2 * key_count, "the replicas have the data")

    def kill(self, primary: Address) -> None:
        """It stays dead."""
        self.processes[primary].kill()
        self.nodes.remove(primary)
        until(self.is_settled, "the source fails over")

    def move_slots(self, atomically: bool) -> None:
        giver, *_, taker = self.owners()
        giver_id, taker_id = (self.clients[node].execute_command("CLUSTER", "MYID") for node in (giver, taker))
        first, last = MOVED_SLOTS[0], MOVED_SLOTS[-1]
        if not atomically:
            self.tool("reshard", f"{HOST}:{giver.port}", "--cluster-from", giver_id, "--cluster-to", taker_id,
                      "--cluster-slots", len(MOVED_SLOTS), "--cluster-pipeline", 100)
        elif "valkey_version" in self.clients[giver].info():
            self.clients[giver].execute_command("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", taker_id)
        else:
            self.clients[taker].execute_command("CLUSTER", "MIGRATION", "IMPORT", first, last)
        until(lambda: set(self.owners()[first:last + 1]) == {taker} and self.is_settled(), "the slots have moved")
