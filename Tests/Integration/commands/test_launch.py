"""The image catalog and `ringfort launch`, with a simulated hypervisor, in a network namespace with no route out.

The floating IPs are addresses of the loopback interface, where the test greets as an SSH server would.
"""
# run.py: level=ci part=cloud

import json
import os
import pathlib
import pwd
import shlex
import socketserver
import subprocess
import tempfile
import threading
import unittest

from harness import isolation
from harness.compute_api import DEADLINE_SECONDS, ComputeAPI, ComputeCloud
from harness.dashboard_client import Visitor
from harness.image_mirror import Mirror, qcow2, sha256, sha512
from harness.mode import full_only
from harness.ringfort import BINARY, ROOT, ringfort
from harness.waiting import eventually

FLOATING_RANGE = "203.0.113.0/24"


class Greeter(socketserver.BaseRequestHandler):
    is_silent = False

    def handle(self):
        if not self.is_silent:
            self.request.sendall(b"SSH-2.0-test\r\n")


def setUpModule():
    global cloud, admin, mirror
    isolation.enter()
    subprocess.run(["ip", "route", "add", "local", FLOATING_RANGE, "dev", "lo"], check=True)
    greeter = socketserver.TCPServer(("0.0.0.0", 22), Greeter)
    threading.Thread(target=greeter.serve_forever, daemon=True).start()
    unittest.addModuleCleanup(greeter.server_close)
    unittest.addModuleCleanup(greeter.shutdown)
    mirror = Mirror()
    unittest.addModuleCleanup(mirror.close)
    cloud = ComputeCloud()
    unittest.addModuleCleanup(cloud.remove)
    admin = ComputeAPI(cloud.start(), cloud.cloud_port)
    ringfort("settings", "set", "--data", cloud.data, "images.catalog", mirror.url)
    public = admin.neutron("network", name="public", is_default=True, **{"router:external": True})["id"]
    admin.neutron("subnet", network_id=public, ip_version=4, cidr=FLOATING_RANGE, enable_dhcp=False)


class UserTestCase(unittest.TestCase):
    """Each test has a new user, with a project and a home directory of their own."""

    def setUp(self):
        self.user = admin.new_user()
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ringfort-home-")))
        self.variables = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.home),
            "OS_AUTH_URL": cloud.variables()["OS_AUTH_URL"],
            "OS_USERNAME": self.user.name,
            "OS_PASSWORD": "secret",
            "OS_PROJECT_ID": self.user.project,
        }

    def start(self, *arguments):
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        process = subprocess.Popen([BINARY, *arguments], env=self.variables, cwd=self.home, **pipes)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def succeed(self, *arguments):
        process = self.start(*arguments)
        output, errors = process.communicate(timeout=DEADLINE_SECONDS)
        self.assertEqual(process.returncode, 0, errors)
        return json.loads(output) if "--json" in arguments else output

    def refuse(self, *arguments):
        process = self.start(*arguments)
        output, errors = process.communicate(timeout=DEADLINE_SECONDS)
        self.assertEqual((process.returncode in (1, 64), output), (True, ""), errors)
        return errors

    def pull(self, name):
        return self.succeed("image", "pull", name, "--json")

    def entry(self, name):
        return self.user("GET", f"/image/v2/catalog/{name}")

    def image(self, image):
        return self.user("GET", f"/image/v2/images/{image}")

    def images(self):
        return self.user("GET", f"/image/v2/images?owner={self.user.project}")["images"]

    def hold(self, path):
        mirror.held[path] = event = threading.Event()
        self.addCleanup(mirror.held.pop, path)
        self.addCleanup(event.set)
        return event

    def visitor(self):
        visitor = Visitor(cloud.cloud_port)
        visitor.submit(visitor.get(""), user=self.user.name, password="secret")
        return visitor

    def neutron(self, kind):
        return self.user("GET", f"/networking/v2.0/{kind}?project_id={self.user.project}")[kind.replace("-", "_")]

    def servers(self):
        return self.user("GET", "servers/detail")["servers"]

    def remove_servers(self):
        for server in self.servers():
            self.user.remove(server["id"])


class CatalogTests(UserTestCase):
    def test_every_entry_is_pulled_from_its_layout(self):
        entries = self.succeed("image", "catalog", "--json")["catalog"]
        self.assertEqual({one["os_distro"] for one in entries}, {"debian", "ubuntu", "fedora", "almalinux", "alpine"})
        published = {entry["name"]: qcow2() for entry in entries}
        for name, data in published.items():
            mirror.publish(name, data)
            self.assertEqual(self.user.status("POST", f"/image/v2/catalog/{name}/pull"), 202, name)
        for entry in entries:
            name = entry["name"]
            eventually(lambda name=name: self.entry(name)["status"] != "pulling", f"{name} arrives", DEADLINE_SECONDS)
            image = self.image(self.entry(name)["image_id"])
            self.assertEqual((image["name"], image["os_hash_value"]), (name, sha512(published[name])))
            for key in ("os_distro", "os_version", "os_admin_user", "min_disk", "min_ram"):
                self.assertEqual(image[key], entry[key], name)
        self.assertRegex(self.succeed("image", "catalog"), r"\ndebian-13 +Debian 13 +debian +active\n")

    def test_a_pull_is_repeated_safely_and_a_newer_build_keeps_the_older(self):
        old = qcow2()
        path = mirror.publish("debian-12", old)
        first = self.pull("debian-12")
        mirror.requested.clear()
        self.assertEqual(self.pull("debian-12"), {**first, "downloaded": False})
        self.assertNotIn(path, mirror.requested)
        mirror.publish("debian-12", qcow2())
        second = self.pull("debian-12")
        self.assertEqual([image["id"] for image in self.images()], [second["id"]])
        self.assertNotEqual(first["id"], second["id"])
        self.assertEqual(self.user.send("GET", f"/image/v2/images/{first['id']}/file").body, old)

    def test_a_failed_pull_says_why_and_leaves_nothing(self):
        data, sums = qcow2(), "cloud-images.ubuntu.com/releases/noble/release/SHA256SUMS"
        path = mirror.publish("ubuntu-24.04", data)
        mirror.files[path] = data + b"!"
        self.assertIn(f"{sha256(data)} was expected", self.refuse("image", "pull", "ubuntu-24.04"))
        self.assertIn("checksum does not match", self.visitor().get("images").row("ubuntu-24.04").text)
        mirror.files[path] = data
        mirror.broken.add(path)
        self.assertIn("broke off", self.refuse("image", "pull", "ubuntu-24.04"))
        mirror.broken.remove(path)
        mirror.files[sums] = "<html>Sign in to use this network</html>"
        self.assertIn("has no SHA-256 or SHA-512 checksum", self.refuse("image", "pull", "ubuntu-24.04"))
        del mirror.files[sums]
        self.assertIn(f"{sums} has failed: the response has status 404", self.refuse("image", "pull", "ubuntu-24.04"))
        self.assertIn("It has debian-13", self.refuse("image", "pull", "debian-3"))
        self.assertEqual((self.images(), self.entry("ubuntu-24.04")["status"]), ([], "failed"))
        mirror.publish("ubuntu-24.04", data)
        self.pull("ubuntu-24.04")
        self.assertEqual([self.entry("ubuntu-24.04")[key] for key in ("status", "error")], ["active", None])

    def test_a_pull_shows_progress_and_outlives_its_command(self):
        data = qcow2(200_000)
        rest = self.hold(mirror.publish("almalinux-9", data))
        command = self.start("image", "pull", "almalinux-9")
        eventually(lambda: self.entry("almalinux-9")["bytes"], "data arrives", DEADLINE_SECONDS)
        command.kill()
        entry = self.entry("almalinux-9")
        self.assertEqual(entry["total_bytes"], len(data))
        self.assertEqual(self.image(entry["pulling_image_id"])["os_glance_import_total_bytes"], str(len(data)))
        self.assertRegex(self.visitor().get("image-catalog").row("almalinux-9").text, r"Pulling \d+%")
        again = self.user("POST", "/image/v2/catalog/almalinux-9/pull")
        self.assertEqual(again["pulling_image_id"], entry["pulling_image_id"])
        rest.set()
        self.assertEqual(self.pull("almalinux-9")["id"], entry["pulling_image_id"])
        self.assertEqual(len(self.images()), 1)

    @full_only
    def test_only_administrators_pull_for_everybody(self):
        mirror.publish("alpine-3.24", qcow2())
        self.assertEqual(admin.new_user("reader").status("POST", "/image/v2/catalog/alpine-3.24/pull"), 403)
        other = admin.new_user()
        self.pull("alpine-3.24")
        self.assertEqual(other("GET", "/image/v2/catalog/alpine-3.24")["status"], "not_pulled")
        public = self.succeed("image", "pull", "alpine-3.24", "--data", cloud.data, "--json")["id"]
        self.addCleanup(admin, "DELETE", f"/image/v2/images/{public}")
        self.assertEqual(other("POST", "/image/v2/catalog/alpine-3.24/pull")["image_id"], public)

    def test_the_mirror_must_be_a_plain_url(self):
        for value in ("mirror", "ftp://127.0.0.1/", "http://127.0.0.1/?a", "http://me:secret@127.0.0.1/"):
            done = ringfort("settings", "set", "--data", cloud.data, "images.catalog", value, check=False)
            self.assertIn("images.catalog takes", done.stderr)
            self.assertNotIn("secret", done.stderr)


class ImportTests(UserTestCase):
    def setUp(self):
        super().setUp()
        self.data = qcow2()
        mirror.files["own/disk.qcow2"] = self.data
        self.url = f"{mirror.url}/own/disk.qcow2"
        ringfort("settings", "set", "--data", cloud.data, "images.networks", "127.0.0.0/8")
        self.addCleanup(ringfort, "settings", "unset", "--data", cloud.data, "images.networks")

    def test_a_failed_import_says_why_until_the_next_one(self):
        visitor, fields = self.visitor(), {"name": "disk", "uri": self.url}
        self.assertEqual(visitor.submit(visitor.get("images", action="import"), checksum="md5:0", **fields).status, 400)
        visitor.do(visitor.get("images"), "Import from URL", checksum=sha256(b"other"), **fields)
        (image,) = eventually(
            lambda: [one for one in self.images() if one["status"] == "queued"], "the import fails", DEADLINE_SECONDS
        )
        self.assertIn(f"has the SHA-256 {sha256(self.data)}", image["os_glance_import_error"])
        self.assertIn("Import failed", visitor.get("images").row("disk").text)
        self.assertIn("checksum does not match", visitor.get("images", id=image["id"]).main.text)
        method = {"name": "web-download", "uri": self.url, "checksum": f"SHA512:{sha512(self.data).upper()}"}
        self.user("POST", f"/image/v2/images/{image['id']}/import", {"method": method})
        eventually(lambda: self.images()[0]["status"] == "active", "the import succeeds", DEADLINE_SECONDS)
        self.assertFalse([key for key in self.images()[0] if key.startswith("os_glance_import_")])

    @full_only
    def test_a_url_is_launched(self):
        self.addCleanup(self.remove_servers)
        self.assertIn("does not match", self.refuse("launch", self.url, "--checksum", sha256(b"other")))
        self.assertEqual(self.images(), [])
        for name in ("one", "two"):
            self.succeed("launch", self.url + "?token=s3cret", "--checksum", sha256(self.data), "--name", name)
        self.assertEqual([image["name"] for image in self.images()], ["disk"])
        self.assertNotIn("s3cret", json.dumps([self.images(), self.servers()]))


class LaunchTests(UserTestCase):
    def setUp(self):
        super().setUp()
        self.addCleanup(self.remove_servers)
        (self.home / "disk.img").write_bytes(qcow2())

    def inventory(self):
        counts = {kind: len(self.neutron(kind)) for kind in ("networks", "routers", "floatingips")}
        keys = self.user("GET", "os-keypairs")["keypairs"]
        return {**counts, "servers": len(self.servers()), "images": len(self.images()), "keys": len(keys)}

    def test_an_interrupted_launch_is_continued_without_duplicates(self):
        mirror.publish("debian-13", qcow2())
        self.addCleanup(setattr, Greeter, "is_silent", False)
        Greeter.is_silent = True
        # Each run is killed as soon as it announces a step that no run before it has.
        seen = set()
        while not any(step.startswith("Waiting for SSH") for step in seen):
            command = self.start("launch", "debian-13")
            step = next(line for line in command.stderr if line not in seen and not line.startswith(" "))
            command.kill()
            self.assertNotIn("Error", step)
            seen.add(step)
        self.assertIn("does not answer", self.refuse("launch", "debian-13", "--timeout", "1s"))
        Greeter.is_silent = False
        words = shlex.split(self.succeed("launch", "debian-13").splitlines()[-1])
        self.assertEqual(set(self.inventory().values()), {1}, self.inventory())

        (server,), key = self.servers(), self.home / ".ssh/ringfort_ed25519"
        address = self.neutron("floatingips")[0]["floating_ip_address"]
        self.assertEqual((words[:3], words[-1]), (["ssh", "-i", str(key)], f"debian@{address}"))
        self.assertEqual((server["name"], server["flavor"]["original_name"]), ("debian-13", "m1.small"))
        self.assertEqual({group["name"] for group in server["security_groups"]}, {"default", "ssh-access"})
        pair = self.user("GET", f"os-keypairs/{server['key_name']}")["keypair"]["public_key"]
        self.assertEqual(subprocess.check_output(["ssh-keygen", "-y", "-f", key], text=True).split()[:2], pair.split())

        self.user.do(server["id"], "os-stop", "SHUTOFF")
        self.assertEqual(self.succeed("launch", "debian-13", "--json")["id"], server["id"])
        self.assertIn("another flavor", self.refuse("launch", "debian-13", "--flavor", "m1.medium"))
        self.assertIn("not launched from disk", self.refuse("launch", "disk.img", "--name", "debian-13"))
        self.remove_servers()
        self.assertEqual(self.succeed("launch", "debian-13", "--json")["address"], address)

    @full_only
    def test_a_file_is_launched_with_the_key_of_the_user_behind_sudo(self):
        user = pwd.getpwnam("nobody")
        accounts = self.home / "passwd"
        accounts.write_text(f"someone:x:{user.pw_uid}:{user.pw_gid}::{self.home}:/bin/sh\n")
        os.chown(self.home, user.pw_uid, user.pw_gid)
        script = f'mount --bind {accounts} /etc/passwd && exec "$@"'
        command = ["unshare", "--mount", "sh", "-c", script, "-", BINARY, "launch", self.home / "disk.img", "--json"]
        variables = {**self.variables, "HOME": "/nonexistent", "SUDO_UID": str(user.pw_uid)}
        shown = json.loads(subprocess.run(command, env=variables, capture_output=True, check=True).stdout)
        key = pathlib.Path(shown["identity_file"])
        self.assertEqual((key.parent, key.stat().st_mode & 0o777), (self.home / ".ssh", 0o600))
        self.assertEqual({path.stat().st_uid for path in (key.parent, *key.parent.iterdir())}, {user.pw_uid})
        self.assertEqual((shown["name"], shown["user"], self.images()[0]["disk_format"]), ("disk", "root", "qcow2"))
        second = self.succeed("launch", "disk", "--name", "a.b (c)", "--user", "me", "--key", f"{key}.pub", "--json")
        self.assertTrue(second["ssh"].endswith(f" me@{second['address']}"))
        self.assertEqual(self.succeed("launch", "disk", "--name", "a.b (c)", "--json"), second)
        self.assertEqual([self.inventory()[kind] for kind in ("images", "keys", "networks", "servers")], [1, 1, 1, 2])

    def test_a_second_launch_takes_neither_a_snapshot_nor_liberties(self):
        first = self.succeed("launch", "disk.img", "--json")["id"]
        self.assertEqual(self.succeed("launch", "disk", "--json")["id"], first)
        self.user("POST", f"servers/{first}/action", {"createImage": {"name": "disk"}})
        self.user.settle(first, None)
        for rule in self.neutron("security-group-rules"):
            if rule["port_range_min"] == 22:
                self.user("DELETE", f"/networking/v2.0/security-group-rules/{rule['id']}")
        network = self.user.neutron("network", name="closed")["id"]
        self.user.neutron("subnet", network_id=network, ip_version=4, cidr="10.9.0.0/24")
        second = self.succeed("launch", "disk.img", "--name", "two", "--network", "closed", "--json")
        self.assertRegex(second["address"], r"^10\.9\.")
        self.assertEqual(len({server["image"]["id"] for server in self.servers()}), 1)
        self.assertNotIn(22, [rule["port_range_min"] for rule in self.neutron("security-group-rules")])
        refusal = self.refuse("launch", "disk.img", "--network", "closed", "--data", cloud.data)
        self.assertIn("there is no network closed", refusal)

    @full_only
    def test_two_first_launches_share_one_key(self):
        rest = self.hold(mirror.publish("debian-12", qcow2(200_000)))
        commands = [self.start("launch", "debian-12", "--name", name) for name in "ab"]
        for command in commands:
            command.stderr.readline()
        rest.set()
        for command in commands:
            errors = command.communicate(timeout=DEADLINE_SECONDS)[1]
            self.assertEqual(command.returncode, 0, errors)
        self.assertEqual(len({server["key_name"] for server in self.servers()}), 1)

    def test_bad_input_changes_nothing(self):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.home / "key"], check=True)
        (self.home / "disk.raw.xz").write_bytes(b"\xfd7zXZ\0")
        for name in ("vzdump-qemu-100.vma.zst", "renamed.img"):
            (self.home / name).write_bytes(b"VMA\0\0\0\0\1")
        admin.new_user()("POST", "/image/v2/images", {"name": "theirs", "visibility": "community"})
        for message, *arguments in (
            ("is not in the catalog", "theirs"),
            ("is a private key", "disk.img", "--key", "key"),
            ("is not text", "disk.img", "--key", "disk.img"),
            ("exactly one OpenSSH public key", "disk.img", "--key", "/etc/os-release"),
            ("there is no flavor", "disk.img", "--flavor", "huge"),
            ("there is no network", "disk.img", "--network", "none"),
            ("no valid login name", "disk.img", "--user=-oProxyCommand"),
            ("was expected", "disk.img", "--checksum", sha256(b"other")),
            ("unpack it first", "disk.raw.xz"),
            ("vma extract", "vzdump-qemu-100.vma.zst"),
            ("vma extract", "renamed.img"),
            ("--mac takes", "disk.img", "--mac", "ff:ff:ff:ff:ff:ff"),
            ("one of bios, uefi", "disk.img", "--firmware", "efi"),
            ("--name takes", "disk.img", "--name", ""),
            ("qcow2", "disk.img", "--format", "vmdk"),
        ):
            self.assertIn(message, self.refuse("launch", *arguments))
        self.assertEqual((set(self.inventory().values()), (self.home / ".ssh").exists()), ({0}, False))

    @full_only
    def test_a_server_that_cannot_be_built_is_deleted(self):
        errors = self.refuse("launch", "disk.img", "--flavor", admin.flavor({"trait:CUSTOM_NONE": "required"}))
        self.assertRegex(errors, "could not be built, and was deleted: No valid host")
        self.assertEqual(self.servers(), [])

    def test_the_dashboard_leads_from_no_image_to_a_reachable_server(self):
        mirror.publish("fedora-45", qcow2())
        visitor = self.visitor()
        catalog = visitor.click(visitor.click(visitor.get("servers"), "Launch server"), "Pull one from the catalog")
        visitor.do(catalog.row("Fedora 45"), "Pull")
        eventually(lambda: self.entry("fedora-45")["image_id"], "the image arrives", DEADLINE_SECONDS)
        page = visitor.do(visitor.get("image-catalog").row("Fedora 45"), "Launch server")
        self.assertIn("PRIVATE KEY", page.result)
        server = self.user.settle(self.servers()[0]["id"])
        self.assertIn(self.neutron("floatingips")[0]["floating_ip_address"], visitor.click(page, "Done").main.text)
        self.assertEqual({group["name"] for group in server["security_groups"]}, {"default", "ssh-access"})
        self.assertTrue(server["key_name"] and self.neutron("routers")[0]["external_gateway_info"])
        self.assertIn(22, [rule["port_range_min"] for rule in self.neutron("security-group-rules")])
        page = visitor.do(visitor.get("servers"), "Launch server", name="second")
        self.assertEqual(("servers?id=" in page.url, page.message), (True, "Launching second."))
        self.assertIn("No floating IP", visitor.do(visitor.get("servers"), "Launch server", max_count="2").message)
        self.assertEqual([self.inventory()[kind] for kind in ("keys", "networks", "floatingips")], [1, 1, 2])


class DatabaseImageTests(UserTestCase):
    @full_only
    def test_they_are_registered_once(self):
        self.assertIn("has no database images", self.refuse("image", "register-databases", "."))
        declaration = ROOT / "scripts/database-images/engines/redis/declaration.json"
        (self.home / "redis.json").write_bytes(declaration.read_bytes())
        register, images = ("image", "register-databases", ".", "--data", cloud.data, "--json"), []
        first, second = qcow2(), qcow2()
        for data in (first, first, second):
            (self.home / "redis.qcow2").write_bytes(data)
            images.append(self.succeed(*register)["versions"][0]["image_id"])
        self.assertEqual((images[0] == images[1], images[1] == images[2]), (True, False))
        (version,) = admin("GET", f"/database/v1.0/{admin.project}/mgmt/datastore-versions")["versions"]
        self.assertEqual((version["datastore_name"], version["image"]), ("redis", images[2]))
        self.refuse("image", "register-databases", ".")
        self.assertEqual(self.images(), [])
