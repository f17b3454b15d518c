"""The block storage and image APIs over plain HTTP, and the bytes of volumes through an export."""

import contextlib
import json
import subprocess

from harness.ringfort import call
from harness.volume_export import Export
from harness.waiting import eventually

MIB = 1 << 20
BUSY = ("creating", "deleting", "extending", "retyping", "reverting", "uploading", "backing-up", "restoring")


class VolumeAPI:
    """One user in one project, at the newest microversion."""

    def __init__(self, node, port, user="admin", password=None, project="admin"):
        self.node, self.port = node, port
        domain = {"id": "default"}
        who = {"name": user, "domain": domain, "password": password or node.credentials()["ST_KEY"]}
        identity = {"methods": ["password"], "password": {"user": who}}
        auth = {"auth": {"identity": identity, "scope": {"project": {"name": project, "domain": domain}}}}
        response = call(port, "POST", "/identity/v3/auth/tokens", json.dumps(auth))
        self.token = response.headers["X-Subject-Token"]
        self.project = json.loads(response.body)["token"]["project"]["id"]

    def send(self, method, path, body=None, version="latest"):
        """A path without a leading slash is below /volume/v3."""
        headers = {"X-Auth-Token": self.token, "OpenStack-API-Version": f"volume {version}"}
        headers["Content-Type"] = "application/octet-stream" if isinstance(body, bytes) else "application/json"
        path = path if path.startswith("/") else f"/volume/v3/{path}"
        return call(self.port, method, path, json.dumps(body) if isinstance(body, dict) else body, headers)

    def status(self, *request, **options):
        return self.send(*request, **options).status

    def __call__(self, *request, **options):
        response = self.send(*request, **options)
        assert response.status < 300, (request[:2], response.status, response.body)
        return json.loads(response.body) if response.body else None

    def show(self, kind, item):
        return self("GET", f"{kind}s/{item}")[kind]

    def wait(self, kind, item, status="available"):
        def settled():
            shown = self.show(kind, item)
            return None if shown["status"].startswith(BUSY) else shown

        shown = eventually(settled, f"{kind} {item} settles", 120)
        assert shown["status"] == status, (shown, self("GET", "messages"))
        return shown

    def begin(self, kind, **fields):
        return self("POST", f"{kind}s", {kind: fields})[kind]["id"]

    def make(self, kind, **fields):
        return self.wait(kind, self.begin(kind, **fields))["id"]

    def act(self, volume, action, **fields):
        return self("POST", f"volumes/{volume}/action", {action: fields})

    def delete(self, kind, item, query=""):
        self("DELETE", f"{kind}s/{item}{query}")
        eventually(lambda: self.status("GET", f"{kind}s/{item}") == 404, f"{kind} {item} is gone", 120)

    def empty_trash(self):
        """Deletes for good what the project has deleted, which frees its space and its keys."""
        for item in self("GET", "/volume/v3/trash")["items"]:
            self("DELETE", f"/volume/v3/trash/{item['id']}")

    def make_type(self, name, **specs):
        return self("POST", "types", {"volume_type": {"name": name, "extra_specs": specs}})["volume_type"]["id"]

    def make_image(self, contents, disk_format="raw"):
        image = self("POST", "/image/v2/images", {"disk_format": disk_format, "container_format": "bare"})["id"]
        self("PUT", f"/image/v2/images/{image}/file", contents)
        return image

    def make_user(self, name, role="member", project=None):
        """A new user with one role, in a new project unless the name and id of one are given."""
        if project is None:
            project = name, self("POST", "/identity/v3/projects", {"project": {"name": name}})["project"]["id"]
        user = self("POST", "/identity/v3/users", {"user": {"name": name, "password": "secret"}})["user"]["id"]
        role = self("GET", f"/identity/v3/roles?name={role}")["roles"][0]["id"]
        self("PUT", f"/identity/v3/projects/{project[1]}/users/{user}/roles/{role}")
        return VolumeAPI(self.node, self.port, name, "secret", project[0])

    @contextlib.contextmanager
    def export(self, volume, *options):
        export = Export(self.node.data, volume, *options).start()
        try:
            yield export
            assert export.stop() == 0, export.tail()
        finally:
            export.kill()

    def write(self, volume, contents):
        """Writes to the start of a volume."""
        source = self.node.data.parent / "source.raw"
        source.write_bytes(contents)
        with self.export(volume) as export:
            subprocess.run(["nbdcopy", "--flush", source, export.uri], check=True, timeout=120)

    def read(self, volume, length):
        """The first bytes of a volume."""
        target = self.node.data.parent / "target.raw"
        with self.export(volume, "--read-only") as export:
            subprocess.run(["nbdcopy", export.uri, target], check=True, timeout=120)
        with target.open("rb") as file:
            return file.read(length)
