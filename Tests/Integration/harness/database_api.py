"""The database API over plain HTTP, and agents for simulated guests."""

import copy
import json
import threading
import time
import uuid

from harness.compute_api import DEADLINE_SECONDS, ComputeAPI
from harness.guest_channel import AgentError, GuestChannels
from harness.waiting import eventually

NAMES = {"max_bytes": 16, "reserved": ["system"], "reserved_prefixes": ["sys_"], "forbidden": "/"}
# Two engines that the service has never heard of.
TABLES = {
    "protocol": 1, "name": "tables", "version": "7", "port": 4000, "min_ram": 128, "root_user": "chief",
    "capabilities": ["databases", "users", "user_hosts", "grants", "root", "backup", "replication"],
    "database_names": NAMES, "user_names": NAMES,
    "logs": [{"name": "guest", "type": "SYS"}, {"name": "general", "type": "USER"}],
    "parameters": [
        {"name": "connections", "type": "integer", "min": 10, "max": 1000, "restart_required": True},
        {"name": "ratio", "type": "float", "min": 0, "max": 1, "restart_required": False},
        {"name": "strict", "type": "boolean", "restart_required": False},
        {"name": "level", "type": "string", "choices": ["low", "high"], "aliases": {"top": "high"},
         "restart_required": False},
        {"name": "buffer_pages", "type": "integer", "unit": "8kB", "min": 16, "max": 1 << 30, "restart_required": True},
        {"name": "memory", "type": "integer", "unit": "B", "decimal_suffixes": True, "min": 1000, "max": 1 << 40,
         "also": [0], "restart_required": False},
        {"name": "timeout", "type": "integer", "unit": "ms", "min": -1, "max": 1 << 30, "restart_required": False},
        {"name": "zone", "type": "string", "restart_required": False},
    ],
}  # fmt: skip
SECURE = {
    **TABLES, "name": "secure", "tls_port": 4002, "connection": "secure://USER@{address}:{port}",
    "capabilities": [*TABLES["capabilities"], "tls", "endpoint", "archive"],
    "logs": [{"name": "guest", "type": "SYS"}, {"name": "error", "type": "SYS"}],
}  # fmt: skip
KEYS = {"protocol": 1, "name": "keys", "version": "1", "port": 4001, "min_ram": 64, "capabilities": []}


class DatabaseAPI:
    """One user in one project. A path without a leading slash is below /database/v1.0/PROJECT."""

    def __init__(self, cloud: ComputeAPI):
        self.cloud, self.project = cloud, cloud.project

    def path(self, path):
        return path if path.startswith("/") else f"/database/v1.0/{self.project}/{path}"

    def __call__(self, method, path, body=None):
        return self.cloud(method, self.path(path), body)

    def send(self, method, path, body=None):
        return self.cloud.send(method, self.path(path), body)

    def register(self, engine, name=None, **fields):
        """For administrators: uploads an image with this declaration, and makes it a datastore version."""
        properties = {"hw_guest_channel": "true", "os_shutdown_timeout": "0", "ringfort_datastore": json.dumps(engine)}
        image = self.cloud.public_image(visibility="private", **properties)
        version = {"datastore_name": engine["name"], "datastore_manager": engine["name"], "image": image}
        self("POST", "mgmt/datastore-versions", {"version": {"name": name or engine["version"], **version, **fields}})
        return image

    @staticmethod
    def request(datastore="tables", **fields):
        own = {"flavorRef": "1", "volume": {"size": 1}, "datastore": {"type": datastore}}
        return {"instance": {"name": "db", **({} if "replica_of" in fields else own), **fields}}

    def launch(self, **fields):
        return self("POST", "instances", self.request(**fields))["instance"]["id"]

    def create(self, **fields):
        return self.settle(self.launch(**fields))["id"]

    def show(self, instance):
        return self("GET", f"instances/{instance}")["instance"]

    def wait(self, instance, condition):
        def check():
            shown = self.show(instance)
            return shown if condition(shown) else None

        try:
            return eventually(check, f"instance {instance} changes", DEADLINE_SECONDS)
        except AssertionError as error:
            raise AssertionError(f"{error}: {self.show(instance)}\n{self.cloud.node.tail()}") from None

    def settle(self, instance, status="ACTIVE"):
        """Waits for the status, unless the build fails."""
        shown = self.wait(instance, lambda one: one["status"] == status or one["status"] == "ERROR" and "ip" not in one)
        assert shown["status"] == status, shown
        return shown

    def act(self, instance, action, status="ACTIVE", **fields):
        self("POST", f"instances/{instance}/action", {action: fields})
        return self.settle(instance, status)

    def back_up(self, instance, **fields):
        backup = self("POST", "backups", {"backup": {"name": "saved", "instance": instance, **fields}})["backup"]["id"]
        self.settle(instance)
        shown = self("GET", f"backups/{backup}")["backup"]
        assert shown["status"] == "COMPLETED", shown
        return shown

    def remove(self, item, kind="instances"):
        self("DELETE", f"{kind}/{item}")
        eventually(lambda: self.send("GET", f"{kind}/{item}").status == 404, f"{item} is gone", DEADLINE_SECONDS)

    def used(self):
        return {one["resource"]: one["in_use"] for one in self("GET", f"mgmt/quotas/{self.project}")["quotas"]}


class Agent:
    """Follows Documentation/formats/database-agent.md, with an engine that is a few dictionaries."""

    def __init__(self):
        self.state, self.message, self.primary, self.position = "waiting", "", None, 0
        self.is_writable, self.is_full, self.needs_restart, self.root = True, False, False, None
        self.databases, self.users, self.settings = set(), {}, {}
        self.logs, self.enabled = {"guest": "", "general": "", "error": ""}, {"guest"}
        # Files of the log by name, in Base64; and the number of the next one while it recovers.
        self.given, self.label, self.outbox, self.inbox, self.wanted = {}, uuid.uuid4().hex, {}, {}, None
        # What it has been asked, except for its status; and replacements for methods, with `*` for all.
        self.requests, self.overrides = [], {}

    def asked(self):
        return [method for method, _ in self.requests]

    def status(self):
        is_mounted, is_running = self.state in ("running", "failed"), self.state == "running"
        now = int(time.time() * 1000)
        return {
            "state": self.state, "message": self.message, "role": "primary" if self.is_writable else "replica",
            "restart_required": self.needs_restart, "root_enabled": bool(self.root),
            "volume": {"size_bytes": 1 << 30, "used_bytes": 1 << 28, "full": self.is_full} if is_mounted else None,
            "replication": {"connected": bool(self.primary), "position": str(self.position)} if is_running else None,
            "provision": self.given.get("label"),
            "archive": {"label": self.label if self.given.get("archives") and self.is_writable else None, "now": now,
                        "until": None if self.outbox else now, "pending": len(self.outbox)},
        }  # fmt: skip

    def prepare(self, volume_id, source, settings, primary=None, provision=None, recovery=None):
        self.state, self.settings, self.primary, self.is_writable = "running", settings, primary, not primary
        self.given = provision or {}
        if recovery:
            self.state, self.wanted = "busy", recovery["first"]

    def provision(self, **given):
        self.given = given

    def read_archive(self, offset, label=None, name=None):
        if not self.outbox:
            raise AgentError("not_found")
        name = min(self.outbox)
        return {"label": self.label, "name": name, "key": "ab" * 32, "data": self.outbox[name], "more": False}

    def drop_archive(self, label, name, offset):
        self.outbox.pop(name, None)

    def get_recovery(self):
        if self.wanted is None:
            raise AgentError("not_found")
        return {"key": "ab" * 32, "number": self.wanted}

    def write_recovery(self, number, offset, data, more, name=None):
        if name is None:
            self.state, self.wanted = "running", None
        else:
            self.inbox[name], self.wanted = self.inbox.get(name, "") + data, number + (not more)

    def start(self):
        self.state, self.needs_restart, self.is_full = "running", False, False

    restart = start

    def stop(self):
        self.state = "stopped"

    def demote(self):
        self.is_writable = False

    def promote(self):
        self.primary, self.is_writable = None, True

    def follow(self, primary):
        assert not self.is_writable
        self.primary = primary

    def has_reached(self, position):
        return {"reached": self.position >= int(position)}

    def quiesce(self, timeout_ms):
        assert timeout_ms < 1000

    def resume(self):
        return {"paused_ms": 1, "expired": False}

    def configure(self, settings):
        self.needs_restart |= settings.get("connections") != self.settings.get("connections")
        self.settings = settings
        return {"restart_required": self.needs_restart}

    def list_databases(self, limit, marker=""):
        names = sorted(name for name in self.databases if name > marker)
        return {"databases": [{"name": name} for name in names[:limit]], "more": len(names) > limit}

    def create_databases(self, databases):
        if self.databases & {one["name"] for one in databases}:
            raise AgentError("exists", "The database already exists.")
        self.databases |= {one["name"] for one in databases}

    def delete_database(self, name):
        if name not in self.databases:
            raise AgentError("not_found")
        self.databases.remove(name)

    def list_users(self, limit, marker=""):
        keys = sorted(key for key in self.users if key > marker)
        return {"users": [self.users[key] for key in keys[:limit]], "more": len(keys) > limit}

    def get_user(self, name, host):
        if f"{name}@{host}" not in self.users:
            raise AgentError("not_found", "There is no such user.")
        return {"user": self.users[f"{name}@{host}"]}

    def create_users(self, users):
        for user in copy.deepcopy(users):
            if self.users.setdefault("{name}@{host}".format(**user), user) is not user:
                raise AgentError("exists", "The user already exists.")

    def update_user(self, name, host, **changes):
        user = self.get_user(name, host)["user"]
        self.delete_user(name, host)
        self.create_users([{**user, **{key.removeprefix("new_"): value for key, value in changes.items()}}])

    def delete_user(self, name, host):
        self.get_user(name, host)
        del self.users[f"{name}@{host}"]

    def grant(self, name, host, databases):
        self.revoke(name, host, databases)
        self.get_user(name, host)["user"]["databases"] += databases

    def revoke(self, name, host, databases):
        user = self.get_user(name, host)["user"]
        user["databases"] = [one for one in user["databases"] if one not in databases]

    def enable_root(self, password):
        self.root = password

    def disable_root(self):
        self.root = None

    def set_log(self, name, enabled):
        (self.enabled.add if enabled else self.enabled.discard)(name)

    def read_log(self, name, limit, cursor=0, tail=False):
        text = self.logs[name][cursor : cursor + limit]
        end = cursor + len(text)
        return {"text": text, "cursor": end, "pending": len(self.logs[name]) - end, "enabled": name in self.enabled}


class Agents:
    """An `Agent` for each server of a node. Those of new servers start with `overrides`."""

    def __init__(self, node):
        self.by_server, self.overrides, self.lock = {}, {}, threading.Lock()
        self.close = GuestChannels(node, self.respond).close

    def respond(self, server, method, arguments):
        with self.lock:
            if server not in self.by_server:
                self.by_server[server] = Agent()
                self.by_server[server].overrides = dict(self.overrides)
            agent = self.by_server[server]
            if method != "status":
                agent.requests.append((method, arguments))
        if override := agent.overrides.get(method, agent.overrides.get("*")):
            return override(agent, arguments)
        return getattr(agent, method)(**arguments) or {}


def refuse(code, message="Refused."):
    """An override that fails."""

    def override(agent, arguments):
        raise AgentError(code, message)

    return override


def hang_up(agent, arguments):
    """An override for a guest that does not respond."""
