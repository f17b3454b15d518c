"""Encrypted volumes: what they hold, what the node's files and a backup target show of it, and what their keys do."""
# run.py: level=test part=cloud

import base64
import concurrent.futures
import contextlib
import random
import subprocess

from harness.barriers import run_workers
from harness.ringfort import ringfort, ringfort_json
from harness.volume_api import VolumeAPI
from harness.volume_export import Export
from harness.waiting import eventually
from servers.test_compute import ComputeTestCase, mapping
from servers.test_server_snapshots import now

from block_storage.test_attached_backups import read


def marked(seed):
    """Contents that compression leaves as they are, and that span several of the store's chunks."""
    return base64.b64encode(random.Random(seed).randbytes(900 << 10))


class EncryptionTests(ComputeTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.api = VolumeAPI(cls.store, cls.store.cloud_port)
        cls.api("PUT", f"os-quota-sets/{cls.api.project}", {"quota_set": {"volumes": -1}})
        kind = cls.api.make_type("secret", **{"ringfort:rewind_window": "1h"})
        cls.api("POST", f"types/{kind}/encryption", {"encryption": {"provider": "luks"}})
        cls.targets = cls.store.scratch / "targets"
        for name, key in (("keyed", ("--key-file", cls.store.scratch / "key")), ("open", ("--no-encrypt",))):
            (cls.targets / name).mkdir(parents=True)
            folder = ("--folder", cls.targets / name)
            ringfort("volume", "backup-target", "add", name, *folder, *key, "--data", cls.store.data)

    def filled(self, contents, volume_type="secret"):
        volume = self.api.make("volume", size=1, volume_type=volume_type)
        self.api.write(volume, contents)
        return volume

    def key(self, volume):
        return self.api.show("volume", volume)["encryption_key_id"]

    def change_key(self, key, action):
        self.api("POST", f"/key-manager/v1/keys/{key}/{action}")

    def has_key(self, api, key):
        return key in [one["id"] for one in api("GET", "/key-manager/v1/keys?limit=100")["keys"]]

    def assert_holds(self, volume, contents, encrypted=True):
        self.assertEqual(self.api.wait("volume", volume)["encrypted"], encrypted)
        with self.api.export(volume, "--read-only") as export:
            self.assertTrue(read(export, 0, len(contents)) == contents)

    def assert_refused(self, says, *request, status=400):
        response = self.api.send(*request)
        self.assertEqual(response.status, status, response.body)
        self.assertIn(says, response.body.decode())

    def files_with(self, contents, *folders):
        markers = [f"--regexp={contents[start : start + 24].decode()}" for start in range(0, len(contents), 100_000)]
        search = ["grep", "-rlaFs", "--devices=skip", *markers, *(folders or (self.store.data, self.targets))]
        return subprocess.run(search, capture_output=True, env={"LC_ALL": "C"}, check=False).stdout.splitlines()

    @contextlib.contextmanager
    def key_manager_down(self):
        self.store.sql("ALTER TABLE secret RENAME TO lost", service="secrets")
        try:
            yield
        finally:
            self.store.sql("ALTER TABLE lost RENAME TO secret", service="secrets")

    def attachment(self, volume):
        request = {"volume_uuid": volume, "instance_uuid": volume, "connector": {"host": "h"}}
        return self.api("POST", "attachments", {"attachment": request})["attachment"]["id"]

    def test_the_client_makes_an_encrypted_type(self):
        options = "--encryption-provider luks --encryption-cipher aes-xts-plain64 --encryption-key-size 256".split()
        kind = self.openstack("volume", "type", "create", *options, "luks")["id"]
        path = f"types/{kind}/encryption"
        self.api("PUT", f"{path}/provider", {"encryption": {"key_size": 512}})
        self.assertEqual([self.api("GET", path)[name] for name in ("cipher", "key_size")], ["aes-xts-plain64", 512])
        self.assertEqual(self.api("GET", f"{path}/provider"), {"provider": "luks"})
        self.assert_refused("already exists", "POST", path, {"encryption": {"provider": "luks"}})
        volume = self.api.make("volume", size=1, volume_type="luks")
        self.assert_refused("in use", "DELETE", f"{path}/provider")
        self.api.delete("volume", volume)
        self.api("POST", f"types/{kind}/extra_specs", {"extra_specs": {"volume_backend_name": "file"}})
        self.assert_refused("file driver", "POST", "volumes", {"volume": {"size": 1, "volume_type": kind}})
        self.api("DELETE", f"{path}/provider")
        self.assertEqual(self.api("GET", path), {})

    def test_no_file_has_the_plaintext_of_a_volume_or_its_copies(self):
        api, first, second, control = self.api, marked(1), marked(2), marked(3)
        volume = self.filled(first)
        window = f"volumes/{volume}/os-rewind-window"
        run_workers(self.store, "volume-rewind")
        self.assertTrue(api("GET", window)["rewind_window"]["earliest"])
        moment = now()
        snapshot = api.make("snapshot", volume_id=volume)
        backups = [api.make("backup", volume_id=volume, container=name) for name in ("local", "keyed")]
        self.assert_refused(
            "no encryption key", "POST", "backups", {"backup": {"volume_id": volume, "container": "open"}}, status=409
        )
        upload = {"os-volume_upload_image": {"image_name": "leak"}}
        self.assert_refused("images are not", "POST", f"volumes/{volume}/action", upload)
        self.change_key(self.key(volume), "rotate")
        api.write(volume, second)

        later = api.make("backup", volume_id=volume, container="local", incremental=True)
        overwritten = api.make("volume", size=1)
        api("POST", f"backups/{later}/restore", {"restore": {"volume_id": overwritten}})
        self.assert_holds(overwritten, second)
        api.delete("backup", later)
        self.assert_holds(api.make("volume", source_volid=volume), second)
        copies = [api.make("volume", backup_id=backup) for backup in backups]
        copies.append(api.make("volume", snapshot_id=snapshot, volume_type="__DEFAULT__"))
        rewound = api("POST", f"volumes/{volume}/os-rewind", {"rewind": {"time": moment}})["volume"]["id"]
        copies += [api.wait("volume", rewound)["id"], volume]
        api.act(volume, "revert", snapshot_id=snapshot)
        for copy in copies:
            self.assert_holds(copy, first)
        self.assertEqual(len({self.key(copy) for copy in copies}), len(copies))

        api.make("backup", volume_id=self.filled(control, "__DEFAULT__"), container="open")
        self.assertTrue(self.files_with(control, self.store.data) and self.files_with(control, self.targets))
        self.assertEqual(self.files_with(first + second), [])

    def test_a_retype_encrypts_and_decrypts_and_a_key_goes_with_its_last_user(self):
        api, contents = self.api, marked(4)
        volume = self.filled(contents, "__DEFAULT__")
        self.assert_refused("on-demand", "POST", f"volumes/{volume}/action", {"os-retype": {"new_type": "secret"}})
        api.act(volume, "os-retype", new_type="secret", migration_policy="on-demand")
        key = api.wait("volume", volume)["encryption_key_id"]
        parent = api.make("volume", source_volid=volume)
        clone, released = api.make("volume", source_volid=parent), self.key(parent)
        backup, other = (api.make("backup", volume_id=volume, container="local") for _ in range(2))
        api.act(volume, "os-retype", new_type="__DEFAULT__", migration_policy="on-demand")
        self.assert_holds(volume, contents, encrypted=False)
        api.delete("volume", parent)
        run_workers(self.store, "volume-keys")
        self.assertTrue(self.has_key(api, released), "the trash needs it")
        self.change_key(released, "disable")
        self.assertEqual(
            api.status("POST", f"trash/{api('GET', 'trash')['items'][0]['id']}/restore", {"restore": {}}), 409
        )
        self.change_key(released, "enable")
        api.empty_trash()
        run_workers(self.store, "volume-keys")
        self.assertFalse(self.has_key(api, released))
        self.change_key(released, "enable")
        self.assertTrue(self.has_key(api, released))
        self.assertTrue(self.has_key(api, key))
        self.assert_holds(api.make("volume", backup_id=backup), contents)
        self.change_key(key, "disable")
        self.assert_holds(clone, contents)
        api.wait("volume", api.begin("volume", backup_id=backup), "error")
        api.delete("backup", backup)
        self.change_key(key, "enable")
        self.assert_holds(api.make("volume", backup_id=other), contents)

    def test_a_transfer_takes_the_key_along(self):
        volume, other = self.filled(marked(5)), self.api.make_user("heir")
        backup, request = (
            self.api.make("backup", volume_id=volume, container="local"),
            {"transfer": {"volume_id": volume}},
        )
        self.assert_refused("transfer a clone", "POST", "volume-transfers", request)
        self.api.delete("backup", backup)
        server = self.admin.boot(self.image, block_device_mapping_v2=[mapping("volume", volume)])
        ringfort("server", "backup", "create", server, "--target", "keyed", "--data", self.store.data)
        self.admin.remove(server)
        offer = self.api("POST", "volume-transfers", request)["transfer"]
        accept = "POST", f"volume-transfers/{offer['id']}/accept", {"accept": {"auth_key": offer["auth_key"]}}
        with self.key_manager_down():
            self.assertEqual(other.status(*accept), 503)
        self.change_key(self.key(volume), "disable")
        self.assertEqual(other.status(*accept), 409)
        self.change_key(self.key(volume), "enable")
        other(*accept)
        eventually(lambda: self.has_key(other, self.key(volume)), "the key has moved", 120)
        self.assert_holds(volume, marked(5))

    def test_a_purge_keeps_a_key_that_another_project_needs(self):
        volume = self.user.new_volume(volume_type="secret")
        # As a transfer leaves it until the key has moved.
        move = "UPDATE volume SET project_id = ? WHERE id = ?"
        self.store.sql(move, self.api.project, volume, service="volumes")
        purge = ("project", "delete", self.user.project, "--purge", "--yes", "--data", self.store.data)
        done = ringfort(*purge, check=False, timeout=300)
        self.assertIn(volume, done.stdout + done.stderr)
        self.assert_holds(volume, bytes(4096))
        self.api.delete("volume", volume)
        self.assertEqual(ringfort(*purge, check=False, timeout=300).returncode, 1, "the trash needs the key")
        self.api.empty_trash()
        ringfort(*purge, timeout=300)

    def test_a_disabled_key_suspends_a_volume_and_loses_no_write(self):
        volume = self.api.make("volume", size=1, volume_type="secret")
        with concurrent.futures.ThreadPoolExecutor() as pool, self.api.export(volume) as export:
            self.assertEqual(export.io("write -P 1 0 8k"), "")
            self.change_key(self.key(volume), "disable")
            eventually(lambda: "suspending" in export.tail(), "the export notices", 120)
            held = [pool.submit(export.io, command) for command in ("read -P 1 0 4k", "write -P 2 4k 4k")]
            second = ringfort(*Export(self.store.data, volume).arguments, check=False)
            self.assertIn("is disabled", second.stderr)
            run_workers(self.store, "health-refresh")
            report = ringfort("doctor", "--json", "--data", self.store.data, check=False).stdout
            self.assertIn("volume-key-unusable", report)
            self.assertEqual(concurrent.futures.wait(held, timeout=1).done, set())
            self.change_key(self.key(volume), "enable")
            self.assertEqual([request.result() for request in held], ["", ""])
        self.assert_holds(volume, b"\1" * 4096 + b"\2" * 4096)

    def test_an_outage_of_the_key_manager_stops_neither_a_guest_nor_its_handover(self):
        volume = self.api.make("volume", size=1, volume_type="secret")
        source = Export(self.store.data, volume, "--attachment", self.attachment(volume)).start()
        self.addCleanup(source.kill)
        with self.api.export(volume, "--attachment", self.attachment(volume), "--standby") as standby:
            with self.key_manager_down():
                waiting = self.api.begin("volume", size=1, volume_type="secret")
                refused = ringfort(*Export(self.store.data, volume).arguments, check=False)
                self.assertIn("key manager is unavailable", refused.stderr)
                self.assertEqual(source.io("sleep 3000", "write -P 7 0 64k", "flush"), "")
                self.assertEqual(standby.io("read -P 7 0 64k", "write -P 8 0 4k", "flush"), "")
                self.assertEqual(self.api.show("volume", waiting)["status"], "creating")
            self.assertIn("encryption_key_id", self.api.wait("volume", waiting))

    def test_a_projects_default_type_encrypts_its_servers(self):
        def command(*words):
            return ringfort_json("server", *words, "--data", self.store.data)

        def export(disk):
            return self.api.export(disk, "--attachment", self.admin.volume(disk)["attachments"][0]["attachment_id"])

        owner, contents = self.user, marked(6)
        self.api("PUT", f"default-types/{owner.project}", {"default_type": {"volume_type": "secret"}})
        server = owner.boot(self.image)
        root = self.admin.local_disks(server)[0]["id"]
        self.assertTrue(self.has_key(owner, self.key(root)))
        source = self.store.scratch / "contents"
        source.write_bytes(contents)
        with export(root) as disk:
            self.assertEqual(disk.io(f"write -s {source} 1k {len(contents)}", "flush"), "")
        expected = b"boot" * 256 + contents
        image = {"createImage": {"name": "leak"}}
        self.refused(400, "POST", f"servers/{server}/action", image, user=owner, says="images are not")
        command("snapshot", "create", server, "first")
        command("backup", "create", server, "monday", "--target", "local")
        self.api("DELETE", f"default-types/{owner.project}")
        owner.do(server, "rebuild", imageRef=self.image)
        self.assertEqual({disk["encrypted"] for disk in self.admin.local_disks(server)}, {True})
        for kind, name in (("snapshot", "first"), ("backup", "monday")):
            with export(command(kind, "attach", server, name)[-1]["id"]) as disk:
                self.assertTrue(read(disk, 0, len(expected)) == expected)
            command(kind, "detach", server)
        command("backup", "restore", server, "monday")
        (root,) = [disk["id"] for disk in self.admin.local_disks(server) if disk["name"].endswith("root")]
        self.assert_holds(self.api.make("volume", source_volid=root), expected)
        self.assertEqual(self.files_with(contents), [])

    def test_a_project_that_requires_encryption_gets_no_plain_disk(self):
        owner, data = self.user, ("--data", self.store.data)
        earlier = owner.new_volume()
        ringfort("project", "encryption", owner.project, "--require", *data)
        lift = {"project_encryption": {"required": False}}
        self.assertEqual(owner.status("PUT", f"/key-manager/v1/project-encryption/{owner.project}", lift), 403)
        self.assert_holds(owner.new_volume(volume_type="__DEFAULT__"), bytes(4096))
        server = owner.boot(self.image, block_device_mapping_v2=[mapping("volume", earlier)])
        shown = owner("GET", f"servers/{server}/os-encryption")["encryption"]
        disks = {disk["role"]: disk["encrypted"] for disk in shown["disks"]}
        self.assertEqual((shown["status"], disks["root"], disks["data"]), ("partial", True, False))
        self.assertEqual(ringfort_json("server", "show", server, *data)["encryption"], shown)
        self.assertFalse(ringfort_json("project", "encryption", owner.project, "--no-require", *data)["required"])

    def test_exports_enforce_qos_specs(self):
        """After one block, a byte a second allows no more for an hour."""
        self.assert_refused("whole number", "POST", "qos-specs", {"qos_specs": {"name": "x", "read_iops_sec": "many"}})
        limits = {"name": "slow", "write_bytes_sec_per_gb": "1", "total_bytes_sec": "100000000"}
        spec = self.api("POST", "qos-specs", {"qos_specs": limits})["qos_specs"]["id"]
        with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.ExitStack() as exports:
            held = []
            for driver in ("store", "file"):
                kind = self.api.make_type(f"slow-{driver}", volume_backend_name=driver)
                self.api("GET", f"qos-specs/{spec}/associate?vol_type_id={kind}")
                export = Export(self.store.data, self.api.make("volume", size=1, volume_type=kind)).start()
                exports.callback(export.kill)
                self.assertEqual(export.io("write -P 1 0 4k"), "")
                held.append(pool.submit(export.io, "write -P 2 0 4k"))
                self.assertEqual(concurrent.futures.wait(held, timeout=1).done, set())
                self.assertEqual(export.io("read -P 1 0 4k", read_only=True), "")
            self.api("GET", f"qos-specs/{spec}/disassociate_all")
            self.assertEqual(held[0].result(), "")
