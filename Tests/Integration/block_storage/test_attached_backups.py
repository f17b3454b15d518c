"""Snapshots and backups as read-only disks of servers. Guests are simulated, so the tests start the exports."""
# run.py: level=ci part=store

import concurrent.futures
import contextlib
import pathlib
import random
import subprocess
import threading

from harness.remotes import Site
from harness.ringfort import ringfort
from harness.volume_export import Export
from harness.waiting import eventually
from servers.test_compute import mapping

from block_storage.test_backup_targets import DATA, MIB, TargetTestCase, largest_pack, rot


def read(export, offset, length):
    target = export.socket.with_suffix(f".{offset}.raw")
    source = f"driver=raw,offset={offset},size={length},file.driver=nbd,file.path={export.socket}"
    subprocess.run(["qemu-img", "convert", "--image-opts", source, target], check=True, timeout=60)
    return target.read_bytes()


class AttachedBackupTests(TargetTestCase):
    @contextlib.contextmanager
    def export(self, disk):
        attachment = self.admin.volume(disk["id"])["attachments"][0]["attachment_id"]
        export = Export(self.store.data, disk["id"], "--attachment", attachment).start()
        self.addCleanup(export.kill)
        yield export
        self.assertEqual(export.stop(), 0, export.tail())

    def assert_shows(self, disk, contents):
        with self.export(disk) as export:
            self.assertTrue(read(export, 0, len(contents) + MIB) == contents + bytes(MIB))
            subprocess.run(["nbdinfo", "--is", "read-only", export.uri], check=True)

    def attached(self, server):
        return self.admin("GET", f"servers/{server}/os-attached-backups")["attached_backups"]

    def test_a_large_backup_is_attached_without_quota_and_outlives_restarts(self):
        volume, contents = self.admin.new_volume(size=300), random.Random(2).randbytes(12 * MIB)
        self.admin.write(volume, contents)
        with self.admin.export(volume) as export:
            self.assertEqual(export.io("write -P 7 299G 1k", "flush"), "")
        server = self.admin.boot(self.image, name="web", block_device_mapping_v2=[mapping("volume", volume)])
        self.backup("create", "web", "monday")
        quotas = f"/volume/v3/os-quota-sets/{self.admin.project}?usage=true"
        before = self.admin("GET", quotas), self.admin.volumes()
        self.fails("the disks are: /dev/vda, /dev/vdb", "server", "backup", "attach", "web", "--disk", "vdx")
        (data,) = self.backup("attach", "web", "monday", "--disk", "vdb")
        self.assertEqual([data[key] for key in ("device", "source_device", "size")], ["/dev/vdc", "/dev/vdb", 300])
        same, root = self.backup("attach", "web")
        self.assertEqual(([same, root], same), (self.attached(server), data))
        self.assertEqual((self.admin("GET", quotas), self.admin.volumes()), before)
        self.assert_shows(root, b"boot" * 1024)
        self.assert_shows(data, contents)

        with self.export(data) as export, concurrent.futures.ThreadPoolExecutor() as pool:
            self.assertEqual(export.io("read -P 7 299G 1k", "read -P 0 100G 3M", read_only=True), "")
            self.store.stop()
            reading = pool.submit(read, export, MIB - 512, MIB + 1024)
            export.wait_for_log("Failed to read from the attached backup")
            self.store.start()
            self.assertTrue(reading.result() == contents[MIB - 512 : 2 * MIB + 512])

        self.admin.do(server, "reboot", type="HARD")
        self.admin.do(server, "rebuild", imageRef=self.image)
        window = self.command("server", "rewind", "web", "--window", "1h")
        self.assertTrue(window["earliest"])
        for kind in "snapshot", "backup":
            disks = self.command("server", kind, "create", "web", "meanwhile")["disks"]
            self.assertEqual(sorted(disk["device"] for disk in disks), ["/dev/vda", "/dev/vdb"])
            if kind == "snapshot":
                self.command("server", "snapshot", "restore", "web", "meanwhile")
        self.backup("delete", "web", "meanwhile")
        self.assertEqual(self.attached(server), [data, root])
        self.assert_shows(data, contents)

        self.fails(f"is attached to server {server}", "server", "backup", "delete", "web", "monday", "--force")
        self.fails("it has backup monday", "server", "snapshot", "detach", "web")
        self.assertEqual(len(self.backup("detach", "web", "monday")), 2)
        self.assertEqual((self.attached(server), len(self.admin.local_disks(server))), ([], 1))
        self.backup("attach", "web", "--disk", "vdb")
        self.admin.remove(server)
        self.backup("delete", "web", "monday")

    def test_snapshots_and_volume_backups_attach_to_other_servers_of_their_project(self):
        self.server_with_data("source")
        reader = self.admin.boot(self.image, name="reader")
        self.addCleanup(self.admin.remove, reader)
        snapshot = self.command("server", "snapshot", "create", "source", "first")["id"]
        (disk,) = self.command("server", "snapshot", "attach", "source", "--disk", "vdb", "--to", "reader")
        self.assert_shows(disk, DATA)
        self.fails("Detach it first", "server", "snapshot", "delete", "source", "first")

        run = self.schedule("pruning", "--volume", "source")
        run()
        (backup,) = (one["id"] for one in self.volume_backups("local"))
        (disk,) = self.command("volume", "backup", "attach", "reader", backup)
        self.refused(409, "DELETE", f"/volume/v3/backups/{backup}", user=self.admin, says="Detach it first")
        run()
        run()
        eventually(lambda: len(self.volume_backups("local")) == 2, "the one between is pruned")
        self.assert_shows(disk, DATA)

        foreign = f"servers/{self.user.boot(self.image)}/os-attached-backups"
        for kind, source in ("snapshot", snapshot), ("volume_backup", backup):
            body = {"attached_backup": {"kind": kind, "source_id": source}}
            self.refused(404, "POST", foreign, body)
            self.refused(400, "POST", foreign, body, user=self.admin, says="same project")
        self.refused(409, "POST", f"servers/{reader}/os-attached-backups", body, user=self.admin, says="already")
        self.refused(404, "DELETE", f"servers/{reader}/os-attached-backups/{disk['id']}")
        self.command("volume", "backup", "detach", "reader")
        self.command("server", "snapshot", "detach", "reader", "first")
        self.command("server", "snapshot", "delete", "source", "first")
        eventually(lambda: len(self.volume_backups("local")) == 1, "it is pruned after all")

    def test_damage_in_a_folder_fails_only_its_own_range(self):
        folder, server = self.folder("nas"), self.server_with_data("rotting")
        self.backup("create", "rotting", "first", "--target", "nas")
        attach = ("server", "backup", "attach", "rotting", "first", "--disk", "vdb")
        folder.rename(folder.with_name("away"))
        self.fails("not mounted", *attach)
        folder.with_name("away").rename(folder)
        self.assertEqual(self.attached(server), [])

        chunks = next(folder.glob("**/chunks"))
        pages = [chunks / spare.stem for spare in folder.glob("**/spares/*")]
        self.assertEqual(len(pages), 2)
        rot(largest_pack(folder))
        for file in pages:
            file.write_bytes(b"rot")
        (disk,) = self.command(*attach)
        with self.export(disk) as export:
            self.assertEqual(export.io("read -P 97 0 1M", "read -P 99 2M 1M", read_only=True), "")
            self.assertIn("Input/output error", export.io("read 1536k 4k", read_only=True))
            self.assertEqual(self.backup("list", "rotting")[0]["status"], "damaged")
            self.assertIn("is damaged", ringfort(*attach, "--data", self.store.data).stderr)
            self.backup("create", "rotting", "second", "--target", "nas")
            self.assertTrue(read(export, 0, len(DATA)) == DATA)
        reboot = ringfort("server", "reboot", "rotting", "--hard", "--data", self.store.data)
        self.assertIn("has the backup first attached", reboot.stderr)

    def test_a_locked_read_only_bucket_that_hangs_holds_up_nothing_else(self):
        site, server = Site(self.addCleanup), self.server_with_data("remote")
        relay, released = self.relay(site), threading.Event()
        self.addCleanup(released.set)
        self.target("vault", *self.bucket(site, "vault", relay=relay), "--lock", "1d")
        self.backup("create", "remote", "near")
        self.backup("create", "remote", "far", "--target", "vault")
        self.target("vault", "--read-only")
        relay.passed.clear()
        (far,), (near,) = (self.backup("attach", "remote", name, "--disk", "vdb") for name in ("far", "near"))
        self.assertEqual(
            [request for request in relay.passed if "/chunks/" in request[1] or "/packs/" in request[1]], []
        )

        relay.fault = lambda *_: released.wait(120) and None
        with self.export(far) as export, concurrent.futures.ThreadPoolExecutor() as pool:
            hanging = pool.submit(export.io, "read 0 4k", read_only=True)
            self.assert_shows(near, DATA)
            self.command("server", "snapshot", "create", server)
            self.assertFalse(hanging.done())
            self.assertIn("Input/output error", hanging.result())
            released.set()
            eventually(lambda: export.io("read 0 3M", read_only=True) == "", "reads work again")
            self.assertTrue(read(export, 0, len(DATA)) == DATA)
            process = pathlib.Path(f"/proc/{export.process.pid}")
            seen = (process / "cmdline").read_text() + export.log.read_text() + self.store.log.read_text()
            seen += str(self.attached(server)) + ringfort("server", "backup", "list", "--data", self.store.data).stdout
        for secret in site.secret, (self.store.scratch / "key").read_text().strip():
            self.assertNotIn(secret, seen)
