"""Volumes in a running store, and `ringfort volume export` processes that serve them."""

import contextlib
import json
import pathlib
import re
import subprocess
import uuid

from harness.ringfort import Process, call, ringfort_json
from harness.waiting import eventually


def table(path):
    """The rows of a table in /proc; none if the kernel lacks it."""
    return path.read_text().splitlines()[1:] if path.exists() else []


class Export(Process):
    """Serves one volume on a socket beside the data directory."""

    def __init__(self, data, volume, *options):
        name = f"export-{uuid.uuid4().hex[:8]}"
        self.socket = data.parent / f"{name}.sock"
        self.uri = f"nbd+unix:///?socket={self.socket}"
        super().__init__(
            ["volume", "export", volume, "--data", data, "--socket", self.socket, *options], data.parent, name
        )

    def io(self, *commands, read_only=False):
        """Runs qemu-io commands in one connection. Returns an empty string, or the output if one failed."""
        arguments = ["qemu-io", "-f", "raw", *(["-r"] if read_only else [])]
        arguments += [f"--cmd={command}" for command in commands]
        done = subprocess.run([*arguments, self.uri], capture_output=True, text=True, timeout=120, check=False)
        output = done.stdout + done.stderr
        return f"exit {done.returncode}: {output}" if done.returncode or "failed" in output else ""

    def open_files(self):
        """What the process has open: paths, and for each TCP connection `port N` of its peer."""
        process = pathlib.Path(f"/proc/{self.process.pid}")
        rows = [line.split() for name in ("tcp", "tcp6") for line in table(process / "net" / name)]
        peers = {f"socket:[{row[9]}]": f"port {int(row[2].split(':')[1], 16)}" for row in rows}
        targets = []
        for link in (process / "fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                targets.append(str(link.readlink()))
        return [peers.get(target, target) for target in targets]

    def peak_mib(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmHWM:\s*(\d+)", status)[1]) >> 10


class Volumes:
    """The block storage API of a node that was started with `--cloud-port`, as its administrator."""

    def __init__(self, node, cloud_port):
        self.node, self.port = node, cloud_port
        lines = (node.data / "openrc").read_text().splitlines()
        variables = dict(line.removeprefix("export ").split("=", 1) for line in lines)
        user = {"name": "admin", "domain": {"id": "default"}, "password": variables["OS_PASSWORD"]}
        project = {"name": variables["OS_PROJECT_NAME"], "domain": {"id": "default"}}
        auth = {"identity": {"methods": ["password"], "password": {"user": user}}, "scope": {"project": project}}
        response = call(cloud_port, "POST", "/identity/v3/auth/tokens", json.dumps({"auth": auth}))
        self.headers = {"X-Auth-Token": response.headers["X-Subject-Token"], "Content-Type": "application/json"}
        self.project = json.loads(response.body)["token"]["project"]["id"]

    def request(self, method, path, body=None):
        response = call(self.port, method, f"/volume/v3/{path}", body and json.dumps(body), self.headers)
        if response.status >= 300:
            raise AssertionError(f"{method} {path}: {response.status} {response.body!r}")
        return json.loads(response.body) if response.body else None

    def make(self, kind, **fields):
        """Creates a volume or snapshot and waits until it is available. Returns its id."""
        made = self.request("POST", f"{kind}s", {kind: fields})[kind]["id"]
        eventually(lambda: self.request("GET", f"{kind}s/{made}")[kind]["status"] == "available", f"{kind} is ready")
        return made

    def create(self, gibibytes=1, **fields):
        return self.make("volume", size=gibibytes, **fields)

    def snapshot(self, volume):
        return self.make("snapshot", volume_id=volume, force=True)

    def stored_bytes(self):
        """The size of all objects that hold volumes, counting one replica."""
        return ringfort_json("volume", "usage", "--data", self.node.data)["bytes"]
