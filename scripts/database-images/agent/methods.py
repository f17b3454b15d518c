"""The requests of the protocol. All that is the same for every engine is decided here."""

import binascii
import socket
from collections.abc import Callable

from agent import archive, logs
from agent.engine import USER, Account
from agent.instance import Instance
from agent.rules import JSON, Refusal, argument, entries, number, text

MAX_PAGE = 200
# Keeps a page well below the limit of a response, however many grants its users have.
MAX_PAGE_NAMES = 600
MAX_LOG_BYTES = 32768
MAX_PAUSE_MS = 30_000
MAX_PEM_BYTES = 16384
MAX_NUMBER = 1 << 53
# The year 9000, in milliseconds since 1970: a recovery replays the whole archive.
END_OF_TIME = 221_845_392_000_000


def address(arguments: JSON) -> str:
    value = text(arguments.get("primary"), "An address")
    try:
        socket.inet_pton(socket.AF_INET6 if ":" in value else socket.AF_INET, value)
    except OSError:
        raise Refusal("invalid", "The primary must be an IP address.") from None
    return value


def file_name(arguments: JSON, name: str) -> str:
    value = text(arguments.get(name), "A name", 64)
    if not (value.isascii() and value.isalnum()):
        raise Refusal("invalid", f"The argument {name} must consist of letters and digits.")
    return value


class Methods:
    def __init__(self, instance: Instance) -> None:
        self.instance, self.engine, self.rules = instance, instance.engine, instance.declaration
        # The capability that each needs, whether the engine must be able to "read" or "write", and the handler.
        self.table: dict[str, tuple[str, str, Callable[[JSON], JSON | None]]] = {
            "status": ("", "", lambda _: instance.status()),
            "prepare": ("", "", self.prepare),
            "provision": ("", "", lambda arguments: instance.provision(self.provision(arguments))),
            "restart": ("", "", lambda _: instance.submit("restart", instance.restart)),
            "stop": ("", "", lambda _: instance.submit("stop", instance.stop)),
            "start": ("", "", lambda _: instance.submit("start", instance.start)),
            "demote": ("replication", "", lambda _: self.set_role("demote", False)),
            "promote": ("replication", "", lambda _: self.set_role("promote", True)),
            "follow": ("replication", "", lambda arguments: self.set_role("follow", False, address(arguments))),
            "has_reached": ("replication", "read", self.has_reached),
            "quiesce": ("backup", "read", self.quiesce),
            "resume": ("backup", "", lambda _: instance.volume.thaw()),
            "read_archive": ("archive", "", self.read_archive),
            "drop_archive": ("archive", "", self.drop_archive),
            "get_recovery": ("archive", "", lambda _: {"key": self.recovery()["key"], "number": archive.wanted()}),
            "write_recovery": ("archive", "", self.write_recovery),
            "list_databases": ("databases", "read", self.list_databases),
            "create_databases": ("databases", "write", self.create_databases),
            "delete_database": ("databases", "write", self.delete_database),
            "list_users": ("users", "read", self.list_users),
            "get_user": ("users", "read", self.get_user),
            "create_users": ("users", "write", self.create_users),
            "update_user": ("users", "write", self.update_user),
            "delete_user": ("users", "write", lambda arguments: self.engine.delete_user(self.known(arguments)[0])),
            "grant": ("grants", "write", lambda arguments: self.set_access(arguments, True)),
            "revoke": ("grants", "write", lambda arguments: self.set_access(arguments, False)),
            "enable_root": ("root", "write", lambda arguments: self.engine.set_root(self.password(arguments))),
            "disable_root": ("root", "write", lambda _: self.engine.set_root(None)),
            "configure": ("", "", self.configure),
            "set_log": ("", "", self.set_log),
            "read_log": ("", "", self.read_log),
        }

    def call(self, method: str, arguments: JSON) -> JSON:
        if method not in self.table:
            raise Refusal("unsupported", "The agent does not know this method.")
        capability, access, handler = self.table[method]
        if capability:
            self.rules.require(capability)
        if access and (self.instance.is_busy or not self.instance.is_ready):
            raise Refusal("wrong_state", "The database is not running.")
        if access == "write" and not self.engine.is_writable:
            raise Refusal("wrong_state", "A replica is read-only. Make the change on its primary.")
        return handler(arguments) or {}

    # State, backups and replicas

    def prepare(self, arguments: JSON) -> None:
        volume_id, source = text(arguments.get("volume_id"), "A volume id"), arguments.get("source")
        if source not in ("empty", "backup", "replica"):
            raise Refusal("invalid", "The source must be empty, backup or replica.")
        settings = self.rules.settings(argument(arguments, "settings", dict, {}))
        primary = address(arguments) if source == "replica" else ""
        more = {}
        if given := argument(arguments, "provision", dict, {}):
            more["provision"] = self.provision(given)
        if given := argument(arguments, "recovery", dict, {}):
            self.rules.require("archive")
            first, time = number(given, "first", MAX_NUMBER), number(given, "time", END_OF_TIME)
            more["recovery"] = {"label": file_name(given, "label"), "first": first, "time": time}
        self.instance.submit("prepare", lambda: self.instance.prepare(volume_id, source, settings, primary, more))

    def provision(self, arguments: JSON) -> JSON:
        """No error may repeat the key."""
        provision: JSON = {name: argument(arguments, name, str) for name in ("certificate", "key")}
        if not all(pem.startswith("-----BEGIN ") and len(pem) <= MAX_PEM_BYTES for pem in provision.values()):
            raise Refusal("invalid", f"The certificate and its key must be PEM of at most {MAX_PEM_BYTES} bytes.")
        if endpoint := argument(arguments, "address", str, ""):
            try:
                socket.inet_pton(socket.AF_INET, endpoint)
            except (OSError, ValueError):
                raise Refusal("invalid", "The address must be an IPv4 address.") from None
        if archives := argument(arguments, "archives", bool, False):
            self.rules.require("archive")
        label = text(arguments.get("label"), "A label", 1024)
        return {**provision, "label": label, "address": endpoint, "archives": archives}

    def set_role(self, name: str, is_writable: bool, primary: str = "") -> None:
        self.instance.submit(f"{name} {primary}".strip(), lambda: self.instance.set_role(is_writable, primary))

    def has_reached(self, arguments: JSON) -> JSON:
        return {"reached": self.engine.has_reached(text(arguments.get("position"), "A position", 1024))}

    def quiesce(self, arguments: JSON) -> None:
        seconds = number(arguments, "timeout_ms", MAX_PAUSE_MS) / 1000
        try:
            self.engine.flush()
        except Refusal as error:
            logs.note(f"The flush before a snapshot has failed: {error}")
        self.instance.volume.freeze(seconds)

    # The archive

    def read_archive(self, arguments: JSON) -> JSON:
        label, name = argument(arguments, "label", str, ""), argument(arguments, "name", str, "")
        part = archive.read(label, name, number(arguments, "offset", MAX_NUMBER) if name else 0)
        return {**part, "key": self.instance.state["archive_key"]}

    def drop_archive(self, arguments: JSON) -> None:
        archive.drop(file_name(arguments, "label"), file_name(arguments, "name"))

    def recovery(self) -> JSON:
        recovery: JSON | None = self.instance.state.get("recovery")
        if not recovery or not self.instance.volume.is_mounted:
            raise Refusal("not_found", "No recovery is in progress.")
        return recovery

    def write_recovery(self, arguments: JSON) -> None:
        self.recovery()
        index = number(arguments, "number", MAX_NUMBER)
        if arguments.get("name") is None:
            return archive.close_inbox(USER, index)
        try:
            data = binascii.a2b_base64(argument(arguments, "data", str), strict_mode=True)
        except ValueError:
            raise Refusal("invalid", "The data must be Base64.") from None
        offset, more = number(arguments, "offset", MAX_NUMBER), argument(arguments, "more", bool)
        archive.write(USER, index, file_name(arguments, "name"), offset, data, more)

    # Databases

    def databases(self) -> list[str]:
        return sorted(name for name in self.engine.databases() if not self.rules.is_reserved("database", name))

    def known_databases(self, wanted: list[JSON]) -> list[str]:
        if not wanted:
            return []
        self.rules.require("grants")
        names, known = [self.rules.name("database", one.get("name")) for one in wanted], self.databases()
        for name in names:
            if name not in known:
                raise Refusal("not_found", f"The database {name} does not exist.")
        return names

    def list_databases(self, arguments: JSON) -> JSON:
        marker, limit = argument(arguments, "marker", str, ""), number(arguments, "limit", MAX_PAGE)
        names = [name for name in self.databases() if name > marker]
        return {"databases": [{"name": name} for name in names[:limit]], "more": len(names) > limit}

    def create_databases(self, arguments: JSON) -> None:
        wanted: dict[str, list[str]] = {}
        known = self.databases()
        for one in entries(arguments, "databases"):
            name = self.rules.name("database", one.get("name"))
            if name in known or name in wanted:
                raise Refusal("exists", f"The database {name} already exists.")
            wanted[name] = [text(one.get(key) or "", f"A {key}", 63, 0) for key in ("character_set", "collate")]
        for name, (character_set, collate) in wanted.items():
            self.engine.create_database(name, character_set, collate)

    def delete_database(self, arguments: JSON) -> None:
        self.engine.delete_database(self.known_databases([arguments])[0])

    # Users

    def users(self) -> dict[Account, list[str]]:
        return {
            user: names for user, names in self.engine.users().items() if not self.rules.is_reserved("user", user[0])
        }

    def account(self, arguments: JSON) -> Account:
        return self.rules.name("user", arguments.get("name")), self.rules.host(arguments.get("host"))

    def known(self, arguments: JSON) -> tuple[Account, list[str]]:
        user, users = self.account(arguments), self.users()
        if user not in users:
            raise Refusal("not_found", f"The user {user[0]}@{user[1]} does not exist.")
        return user, users[user]

    @staticmethod
    def password(arguments: JSON) -> str:
        return text(arguments.get("password"), "A password")

    @staticmethod
    def view(user: Account, databases: list[str]) -> JSON:
        return {"name": user[0], "host": user[1], "databases": [{"name": name} for name in sorted(databases)]}

    def list_users(self, arguments: JSON) -> JSON:
        marker, limit = argument(arguments, "marker", str, ""), number(arguments, "limit", MAX_PAGE)
        users = self.users()
        following = sorted((user for user in users if "@".join(user) > marker), key="@".join)
        page: list[JSON] = []
        names = 0
        for user in following[:limit]:
            names += 1 + len(users[user])
            if page and names > MAX_PAGE_NAMES:
                break
            page.append(self.view(user, users[user]))
        return {"users": page, "more": len(following) > len(page)}

    def get_user(self, arguments: JSON) -> JSON:
        return {"user": self.view(*self.known(arguments))}

    def create_users(self, arguments: JSON) -> None:
        wanted: dict[Account, tuple[str, list[str]]] = {}
        known = self.users()
        for one in entries(arguments, "users"):
            user = self.account(one)
            if user in known or user in wanted:
                raise Refusal("exists", f"The user {user[0]}@{user[1]} already exists.")
            wanted[user] = self.password(one), self.known_databases(entries(one, "databases"))
        for user, (password, databases) in wanted.items():
            self.engine.create_user(user, password)
            for database in databases:
                self.engine.set_access(user, database, True)

    def update_user(self, arguments: JSON) -> None:
        user = self.known(arguments)[0]
        name, host = argument(arguments, "new_name", str, user[0]), argument(arguments, "new_host", str, user[1])
        new = self.account({"name": name, "host": host})
        if new != user and new in self.users():
            raise Refusal("exists", f"The user {new[0]}@{new[1]} already exists.")
        if arguments.get("password") is not None:
            self.engine.set_password(user, self.password(arguments))
        if new != user:
            self.engine.rename_user(user, new)

    def set_access(self, arguments: JSON, is_granted: bool) -> None:
        user, granted = self.known(arguments)
        for database in set(self.known_databases(entries(arguments, "databases"))):
            if (database in granted) != is_granted:
                self.engine.set_access(user, database, is_granted)

    # Settings and logs

    def configure(self, arguments: JSON) -> JSON:
        self.instance.configure(settings=self.rules.settings(argument(arguments, "settings", dict)))
        return {"restart_required": self.instance.needs_restart}

    def log(self, arguments: JSON) -> tuple[str, bool]:
        """The log's name, and whether it can be turned on and off."""
        name = argument(arguments, "name", str)
        if name not in self.rules.logs:
            raise Refusal("not_found", "There is no such log.")
        return name, self.rules.logs[name]["type"] == "USER"

    def set_log(self, arguments: JSON) -> None:
        name, is_optional = self.log(arguments)
        if not is_optional:
            raise Refusal("invalid", "This log is always enabled.")
        others = [other for other in self.instance.state.get("logs", []) if other != name]
        self.instance.configure(logs=[*others, name] if argument(arguments, "enabled", bool) else others)

    def read_log(self, arguments: JSON) -> JSON:
        name, is_optional = self.log(arguments)
        cursor, limit = argument(arguments, "cursor", str, ""), number(arguments, "limit", MAX_LOG_BYTES)
        part = logs.read(name, cursor, limit, argument(arguments, "tail", bool, False))
        return {**part, "enabled": not is_optional or name in self.instance.state.get("logs", [])}
