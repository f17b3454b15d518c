"""A soak's rounds in the cloud's services, each kind in a project of its own.

A fault may make an operation fail. It may not change a byte, or leave something that cannot be deleted.
"""

import http.client
import json
import random
import subprocess
import time

from harness.compute_api import HOST, ComputeAPI
from harness.ringfort import call
from harness.soak_cluster import CLOUD_PORT, KMS_KEY, repeat
from harness.soak_rounds import Rounds, Unavailable, Violation, expect, within_deadline
from harness.stack_api import Stack, ref, resource, template
from harness.volume_api import MIB
from harness.volume_export import Export

UNREACHABLE = (Unavailable, OSError, http.client.HTTPException)
# The helpers for the APIs assert that a request or an operation has succeeded.
FAILURES = (*UNREACHABLE, AssertionError, subprocess.SubprocessError)
# A token lasts for an hour, and the nodes remember each one for a week after that.
TOKEN_SECONDS = 300
# The path of each list, and the key of its items, in the order in which they can be deleted.
LISTS = (
    ("/orchestration/v1/{project}/stacks", "stacks"),
    ("/compute/v2.1/servers", "servers"),
    ("/volume/v3/attachments", "attachments"),
    ("/volume/v3/backups", "backups"),
    ("/volume/v3/snapshots", "snapshots"),
    ("/volume/v3/volumes", "volumes"),
    ("/image/v2/images?owner={project}", "images"),
    ("/networking/v2.0/networks?project_id={project}", "networks"),
    ("/volume/v3/trash", "items"),
)


class PatientAPI(ComputeAPI):
    """Repeats a request at any node until one serves it."""

    def __init__(self, cluster, user="admin", password=None):
        self.cluster, self.user, self.password, self.token = cluster, user, password or cluster.password, ""
        self.sign_in()

    def sign_in(self):
        named = {"name": self.user, "domain": {"id": "default"}}
        identity = {"methods": ["password"], "password": {"user": named | {"password": self.password}}}
        auth = {"auth": {"identity": identity, "scope": {"project": named}}}
        response = self.send("POST", "/identity/v3/auth/tokens", auth)
        assert response.status == 201, response
        self.token = response.headers["X-Subject-Token"]
        self.project = json.loads(response.body)["token"]["project"]["id"]
        self.signed_in = time.monotonic()

    def renew(self):
        if time.monotonic() > self.signed_in + TOKEN_SECONDS:
            self.sign_in()
        return self

    def call(self, method, path, body, headers):
        def attempt():
            node = random.choice(self.cluster.sound_members())
            response = call(CLOUD_PORT, method, path, body, headers, host=node.host)
            if response.status == 500:
                raise Violation(f"{method} {path} at {node.name} says 500 {response.body[:300]}")
            if response.status > 500:
                raise Unavailable(f"{method} {path}: {response.status} {response.body[:300]}")
            return response

        return repeat(attempt, UNREACHABLE)

    def new_project(self, name):
        project = self("POST", "/identity/v3/projects", {"project": {"name": name}})["project"]["id"]
        user = self("POST", "/identity/v3/users", {"user": {"name": name, "password": "secret"}})["user"]["id"]
        role = self("GET", "/identity/v3/roles?name=member")["roles"][0]["id"]
        self("PUT", f"/identity/v3/projects/{project}/users/{user}/roles/{role}")
        return PatientAPI(self.cluster, name, "secret")

    def new_item(self, kind, **fields):
        """A volume, a snapshot or a backup, once it is available."""
        return self.wait(kind, self("POST", f"/volume/v3/{kind}s", {kind: fields})[kind]["id"])["id"]

    def show(self, kind, item):
        return self("GET", f"/volume/v3/{kind}s/{item}")[kind]


class Disk:
    """A volume through an export on one node."""

    def __init__(self, node, volume, *options):
        self.export = Export(node.data, volume, *options)
        self.export.prefix = node.prefix
        self.file = self.export.socket.with_suffix(".raw")

    def __enter__(self):
        self.export.start()
        return self

    def __exit__(self, kind, *_):
        try:
            assert kind or self.export.stop() == 0, self.export.tail()
        finally:
            self.export.kill()
            self.file.unlink(missing_ok=True)

    def write(self, offset, data):
        self.file.write_bytes(data)
        failure = self.export.io(f"write -s {self.file} {offset} {len(data)}", "flush")
        assert not failure, failure

    def check(self, wanted, what):
        """`wanted` is a whole number of MiB."""
        options = ("-f", "raw", "-O", "raw", "bs=1M", f"count={len(wanted) // MIB}")
        command = ["qemu-img", "dd", *options, f"if={self.export.uri}", f"of={self.file}"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        assert done.returncode == 0, done.stderr
        expect(self.file.read_bytes(), bytes(wanted), what)


class CloudRounds(Rounds):
    excused = FAILURES
    pause_seconds = 15

    def prepare(self):
        self.admin = PatientAPI(self.cluster)
        self.api = self.admin.new_project(type(self).__name__)

    def sweep(self):
        left = []

        def is_empty():
            try:
                left[:] = self.delete_some()
            except FAILURES as error:
                left[:] = [error]
            return not left

        try:
            within_deadline(is_empty, "the project is empty")
        except Violation as violation:
            raise Violation(f"{violation}: {left}") from None

    def delete_some(self):
        """Asks to delete all of the first kind that the project still has, and returns those."""
        for path, key in LISTS:
            path = path.format(project=self.api.project)
            if items := self.api("GET", path)[key]:
                for item in items:
                    name = f"{item['stack_name']}/" if key == "stacks" else ""
                    self.api.send("DELETE", f"{path.partition('?')[0]}/{name}{item['id']}")
                return items
        self.api.renew()
        return []

    def image(self, contents):
        image = self.api.public_image(contents, visibility="private")
        response = self.api.send("GET", f"/image/v2/images/{image}/file")
        expect(response.status, 200, f"the status of the download of image {image}")
        expect(response.body, contents, f"image {image}")
        return image

    def change(self, contents):
        """An offset and new bytes, which `contents` has from now on."""
        data = self.random.randbytes(self.random.choice((512, 4096, 70_000, MIB)))
        offset = self.random.randrange(len(contents) - len(data))
        contents[offset : offset + len(data)] = data
        return offset, data


class BusyVolumeRounds(CloudRounds):
    """One volume that stays attached and is overwritten for the whole run. No fault may fail a request of it."""

    feature = "attached volume"
    excused = ()
    pause_seconds = 3

    def prepare(self):
        super().prepare()
        self.contents = bytearray(8 * MIB)
        self.disk = Disk(self.soak.survivor, self.api.new_volume()).__enter__()
        self.soak.cleanups.callback(self.disk.export.kill)
        self.soak.sampler.watch("export", self.disk.export)

    def round(self, name):
        for _ in range(3):
            self.disk.write(*self.change(self.contents))
        self.disk.check(self.contents, "the volume")

    def sweep(self):
        """The volume stays."""


class BackupRounds(CloudRounds):
    feature = "images, snapshots and backups"

    def round(self, name):
        api, contents = self.api, bytearray(self.random.randbytes(2 * MIB))
        volume = api.new_item("volume", size=1, imageRef=self.image(bytes(contents)))
        with self.attach(volume) as disk:
            disk.write(*self.change(contents))
            snapshot, frozen = api.new_item("snapshot", volume_id=volume, force=True), bytes(contents)
            disk.write(*self.change(contents))
            disk.check(contents, f"volume {volume}")
        with self.attach(api.new_item("volume", size=1, snapshot_id=snapshot)) as disk:
            disk.check(frozen, f"the clone of snapshot {snapshot}")
        backup = api.new_item("backup", volume_id=volume, container="offsite" if self.number % 2 else "local")
        with self.attach(api.new_item("volume", size=1, backup_id=backup)) as disk:
            disk.check(contents, f"the volume from backup {backup}")

    def attach(self, volume):
        return Disk(random.choice(self.cluster.sound_members()), volume)


class ServerRounds(CloudRounds):
    feature = "servers"

    def round(self, name):
        api, contents = self.api, self.random.randbytes(MIB)
        image = self.image(contents)
        volume = api.new_item("volume", size=1, imageRef=image)
        disk = {"source_type": "volume", "destination_type": "volume", "uuid": volume}
        server = api.boot(image, name=name, networks=[{"uuid": api.network()}], block_device_mapping_v2=[disk])
        admin = self.admin.renew()
        before = admin.server(server)[HOST]
        assert admin.do(server, "os-migrateLive", host=None, block_migration="auto")[HOST] != before
        api.do(server, "reboot", type="HARD")
        api.remove(server)
        with Disk(random.choice(self.cluster.sound_members()), self.detached(volume)) as disk:
            disk.check(contents, f"volume {volume} of server {server}")

    def detached(self, volume):
        within_deadline(lambda: not self.api.volume(volume)["attachments"], f"volume {volume} is detached")
        return volume


class StackRounds(CloudRounds):
    feature = "stacks"

    def round(self, name):
        image = self.image(self.random.randbytes(MIB))

        def document(value):
            networks = [{"subnet": ref("subnet")}]
            resources = {
                "net": resource("Neutron::Net"),
                "subnet": resource("Neutron::Subnet", network=ref("net"), cidr="10.1.0.0/24"),
                "server": resource("Nova::Server", image=image, flavor="m1.tiny", networks=networks),
                "volume": resource("Cinder::Volume", size=1, name=value),
            }
            return template(resources, {"name": {"get_attr": ["volume", "display_name"]}})

        stack = Stack(self.api, name).create(document("before")).update(document(name))
        expect(self.api.volume(stack.resources()["volume"])["name"], name, "the name of the stack's volume")
        stack.delete()


class KeyRounds(Rounds):
    """The objects under the key stay readable, as `S3Worker` checks. A key can have 1,000 versions."""

    feature = "key rotation"
    excused = FAILURES
    pause_seconds = 120

    def round(self, name):
        if self.number < 500:
            self.command("kms", "rotate", KMS_KEY)


KINDS = (BusyVolumeRounds, BackupRounds, ServerRounds, StackRounds, KeyRounds)
