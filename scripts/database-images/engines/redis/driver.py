"""Redis: every write is flushed to the append-only file before it is acknowledged."""

import contextlib
import hashlib
import io
import socket
import threading
from typing import Any

from agent.engine import CERTIFICATE, DATA, KEY, MEMORY_BYTES, PROBE_SECONDS, RUN, USER, Account, Engine, unreachable
from agent.rules import JSON, Refusal
from agent.volume import replace

# The agent is also the user that replicas sign in as.
AGENT, ROOT, PORT = "ringfort_agent", "default", 6379
# Redis cannot serve both kinds of clients on one port.
TLS = {"tls-cert-file": CERTIFICATE, "tls-key-file": KEY, "tls-auth-clients": "no", "tls-port": "6380"}
USERS = f"{DATA}/users.acl"
# Requests and the maintenance both copy users.
COPYING = threading.Lock()
# The position of a replica that has not heard from its primary since it started.
UNKNOWN = "unknown"
RIGHTS = ["on", "~*", "&*", "+@all", "-@admin"]
# CONFIG GET would show the agent's password.
ROOT_RIGHTS = [*RIGHTS, "+client|list", "+client|kill", "+slowlog", "+latency", "+monitor"]
# Redis has no command that restores a default.
DEFAULTS = {
    "maxmemory": MEMORY_BYTES // 2,
    "maxmemory-policy": "noeviction",
    "maxclients": 1000,
    "timeout": 0,
    "tcp-keepalive": 300,
    "notify-keyspace-events": "",
    "slowlog-log-slower-than": 10000,
    "lazyfree-lazy-expire": False,
}


def word(value: object) -> str:
    return ("yes" if value else "no") if isinstance(value, bool) else str(value)


def hashed(password: str) -> str:
    return "#" + hashlib.sha256(password.encode()).hexdigest()


def read_reply(stream: io.BufferedReader) -> Any:
    line = stream.readline()
    kind, rest = line[:1], line[1:-2].decode(errors="replace")
    if not line:
        raise ConnectionResetError("Redis has closed the connection.")
    if kind == b"-":
        raise Refusal("wrong_state" if rest.startswith(("LOADING", "BUSY", "ERR max number")) else "invalid", rest)
    if kind == b"*":
        return [read_reply(stream) for _ in range(int(rest))]
    return stream.read(int(rest) + 2)[:-2].decode(errors="replace") if kind == b"$" and rest != "-1" else rest


class Driver(Engine):
    def send(self, *words: str, host: str = "") -> Any:
        family = socket.AF_INET6 if ":" in host else socket.AF_INET if host else socket.AF_UNIX
        try:
            with socket.socket(family) as connection, connection.makefile("rb") as stream:
                connection.settimeout(3 if host else PROBE_SECONDS)
                connection.connect((host.encode(), PORT) if host else f"{RUN}/socket")
                for command in (("AUTH", AGENT, self.secret), words):
                    parts = [b"$%d\r\n%s\r\n" % (len(part), part) for part in map(str.encode, command)]
                    connection.sendall(b"*%d\r\n" % len(parts) + b"".join(parts))
                    reply = read_reply(stream)
                return reply
        except OSError as error:
            raise unreachable(error) from None

    def information(self) -> dict[str, str]:
        lines = self.send("INFO", "replication", "persistence").splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    @property
    def min_replicas(self) -> int:
        """A demoted primary refuses writes because it lacks replicas."""
        return 0 if self.is_writable or self.primary else 1_000_000

    def configure(self) -> list[str]:
        settings = {
            **DEFAULTS,
            **self.settings,
            "dir": DATA,
            "aclfile": USERS,
            "unixsocket": f"{RUN}/socket",
            "protected-mode": False,
            "save": "",
            "appendonly": True,
            "appendfsync": "always",
            "masteruser": AGENT,
            "masterauth": self.secret,
            "repl-diskless-sync-delay": 0,
            "min-replicas-to-write": self.min_replicas,
            **(TLS if self.has_certificate else {}),
        }
        quoted = {name: word(value).replace("\\", "\\\\").replace('"', '\\"') for name, value in settings.items()}
        lines = [f'{name} "{value}"\n' for name, value in quoted.items()]
        lines += [f"replicaof {self.primary} {PORT}\n"] if self.primary else []
        replace(f"{RUN}/redis.conf", "".join(lines), USER)
        return ["/usr/bin/redis-server", f"{RUN}/redis.conf"]

    def before_start(self) -> None:
        with open(USERS, encoding="utf-8", errors="replace") as file:
            self.write_users(file.read().split("\n"))

    def write_users(self, lines: list[str]) -> None:
        others = [f"{line}\n" for line in lines if line and not line.startswith(f"user {AGENT} ")]
        replace(USERS, f"user {AGENT} on {hashed(self.secret)} ~* &* +@all\n" + "".join(others), USER)

    def probe(self) -> JSON:
        # Unlike INFO, it is refused while the data is being loaded.
        self.send("DBSIZE")
        found = self.information()
        is_known = found.get("master_link_down_since_seconds") != "-1"
        return {
            "connected": found.get("master_link_status") == "up",
            "position": f"{found['master_replid']}:{found['master_repl_offset']}" if is_known else UNKNOWN,
            "root_enabled": "on" in self.send("ACL", "GETUSER", ROOT)[1],
        }

    def assume_role(self) -> bool:
        found = self.information()
        if self.is_writable and found["role"] != "master" and self.is_rewriting(found):
            raise Refusal("failed", "The replica is still saving its copy of the data before its promotion.")
        self.send("CONFIG", "SET", "min-replicas-to-write", str(self.min_replicas))
        self.send("REPLICAOF", *((self.primary, str(PORT)) if self.primary else ("NO", "ONE")))
        return True

    @staticmethod
    def is_rewriting(found: dict[str, str]) -> bool:
        """After a full synchronization, the append-only file is out of date until it has been rewritten."""
        return "1" in (found["aof_rewrite_in_progress"], found["aof_rewrite_scheduled"])

    def apply(self, changes: JSON) -> None:
        for name, value in changes.items():
            self.send("CONFIG", "SET", name, word(DEFAULTS[name] if value is None else value))

    def reload_certificate(self) -> bool:
        self.send("CONFIG", "SET", *(part for pair in TLS.items() for part in pair))
        return True

    def maintain(self) -> None:
        with contextlib.suppress(Refusal):
            self.copy_users()

    def copy_users(self) -> None:
        """Redis does not replicate its users."""
        with COPYING:
            if self.primary and (theirs := self.send("ACL", "LIST", host=self.primary)) != self.send("ACL", "LIST"):
                self.write_users(theirs)
                self.send("ACL", "LOAD")

    def has_reached(self, position: str) -> bool:
        (history, _, offset), found = position.partition(":"), self.information()
        try:
            self.copy_users()
        except Refusal:
            if found.get("master_link_status") == "up":
                return False
        if position == UNKNOWN:
            return True
        is_ahead = offset.isdecimal() and int(found["master_repl_offset"]) >= int(offset)
        return found["master_replid"] == history and is_ahead and not self.is_rewriting(found)

    def change_users(self, *words: str) -> None:
        self.send("ACL", *words)
        self.write_users(self.send("ACL", "LIST"))

    def users(self) -> dict[Account, list[str]]:
        return {(name, "%"): [] for name in self.send("ACL", "USERS")}

    def create_user(self, user: Account, password: str) -> None:
        self.change_users("SETUSER", user[0], hashed(password), *RIGHTS)

    def set_password(self, user: Account, password: str) -> None:
        self.change_users("SETUSER", user[0], "resetpass", hashed(password))

    def rename_user(self, user: Account, new: Account) -> None:
        hashes = self.send("ACL", "GETUSER", user[0])[3]
        self.send("ACL", "SETUSER", new[0], *(f"#{one}" for one in hashes), *RIGHTS)
        self.delete_user(user)

    def delete_user(self, user: Account) -> None:
        self.change_users("DELUSER", user[0])

    def set_root(self, password: str | None) -> None:
        self.change_users("SETUSER", ROOT, "reset", *([] if password is None else [hashed(password), *ROOT_RIGHTS]))
