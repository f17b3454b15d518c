"""Snapshots, backups, schedules and rewinding through the command line and the dashboard, with simulated guests."""
# run.py: level=ci part=cloud

import datetime
import json
import random
import subprocess
import time

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.barriers import fresh_report, run_workers
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.dashboard_client import MARKUP, Visitor
from harness.mode import full_only
from harness.ringfort import Store, ringfort, ringfort_json
from harness.waiting import eventually

from servers.test_compute import ComputeTestCase, mapping

OLD, NEW = (random.Random(seed).randbytes(1 << 20) for seed in (1, 2))


def now():
    return datetime.datetime.now(datetime.UTC).isoformat()


class ProtectionTests(ComputeTestCase):
    def command(self, *words, cloud=None):
        return ringfort_json(*words, "--data", (cloud or self.store).data)

    def fails(self, says, *words, cloud=None):
        done = ringfort(*words, "--data", (cloud or self.store).data, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(says, done.stderr)

    def boot_with_volume(self, name):
        volume = self.admin.new_volume()
        self.admin.write(volume, OLD)
        return self.admin.boot(self.image, name=name, block_device_mapping_v2=[mapping("volume", volume)]), volume

    def detach(self, server, volume):
        self.admin("DELETE", f"servers/{server}/os-volume_attachments/{volume}")
        self.admin.settle(server)

    def overwrite(self, server, volume, contents):
        self.detach(server, volume)
        self.admin.write(volume, contents)
        self.admin("POST", f"servers/{server}/os-volume_attachments", {"volumeAttachment": {"volumeId": volume}})
        self.admin.settle(server)

    def assert_holds(self, volume, contents, api=None):
        api = api or self.admin
        clone = api.new_volume(source_volid=volume, size=api.volume(volume)["size"])
        self.assertTrue(api.read(clone, len(contents)) == contents)
        api("DELETE", f"/volume/v3/volumes/{clone}")

    def test_a_rollback_crosses_a_rebuild_and_can_be_taken_back(self):
        server, volume = self.boot_with_volume("web (1)")
        self.addCleanup(self.admin.remove, server)
        self.command("server", "snapshot", "create", "web (1)", "first")
        self.fails("already has a snapshot", "server", "snapshot", "create", server, "first")
        self.overwrite(server, volume, NEW)
        other = self.admin.public_image(b"other" * 1024)
        self.admin.do(server, "rebuild", imageRef=other)

        present = self.command("server", "snapshot", "restore", server, "first")["snapshot"]["name"]
        self.assertEqual(self.admin.settle(server)["image"]["id"], self.image)
        self.assert_holds(volume, OLD)
        self.assert_holds(self.admin.local_disks(server)[0]["id"], b"boot")
        self.command("server", "snapshot", "restore", server, present)
        self.assertEqual(self.admin.settle(server)["image"]["id"], other)
        self.assert_holds(volume, NEW)

        self.detach(server, volume)
        rollback = ("server", "snapshot", "restore", server, "first")
        self.fails(f"no longer has the disk that was /dev/vdb (volume {volume}). Attach it again", *rollback)
        self.admin("DELETE", f"/volume/v3/volumes/{volume}")
        self.fails("Restore it from the trash and attach it", *rollback)
        self.command("trash", "delete", volume)
        self.fails("It is gone, so name the other disks", *rollback)
        self.fails("The disks are: /dev/vda, /dev/vdb", *rollback, "--disk", "vdx")
        self.command(*rollback, "--disk", "vda")
        self.assert_holds(self.command(*rollback, "--disk", "vdb", "--new-volume", "back")["id"], OLD)
        self.command("server", "snapshot", "delete", server, "first")
        self.assertEqual(len(self.command("server", "snapshot", "list", server)), 3)

    def test_a_project_has_only_its_own_within_its_quota(self):
        owner, stranger = self.user, self.admin.new_user()
        reader = self.admin.new_user("reader", (owner.name, owner.project))
        self.admin("PUT", f"/volume/v3/os-quota-sets/{owner.project}", {"quota_set": {"snapshots": 1, "gigabytes": 9}})
        server, other = owner.boot(self.image), stranger.boot(self.image)
        point = owner("POST", f"servers/{server}/os-snapshots", {"snapshot": {}})["snapshot"]["id"]
        owner.settle(server)
        path, rollback = f"os-server-snapshots/{point}", {"rollback": {"snapshot_id": point}}
        self.assertEqual(stranger("GET", f"os-server-snapshots?server_id={server}")["snapshots"], [])
        for request in (
            ("DELETE", path),
            ("POST", f"{path}/servers", {"server": {}}),
            ("POST", f"servers/{other}/os-rollback", rollback),
            ("POST", f"{path}/volumes", {"volume": {"device": "vda"}}),
            ("POST", f"servers/{server}/os-backups", {"backup": {}}),
        ):
            self.assertEqual((stranger.status(*request), reader.status(*request)), (404, 403), request)
        self.refused(403, "GET", f"/volume/v3/restore_points/{point}", user=self.admin)
        self.refused(413, "POST", f"servers/{server}/os-snapshots", {"snapshot": {}})
        owner("POST", f"servers/{server}/os-rollback", rollback)
        owner.settle(server)
        self.refused(413, "POST", f"servers/{server}/os-rollback", rollback, says="first takes a snapshot")

        self.refused(403, "PUT", f"servers/{server}/os-root-disk", {"root_disk": {"size": 9}}, says="only 7 are left")
        self.command("server", "grow", server, "--size", 8)
        self.assertEqual([disk["size"] for disk in self.admin.local_disks(server)], [8])
        eventually(lambda: "server_snapshot" in str(owner("GET", "/metric/v1/usage")), "the snapshot is metered")
        owner.remove(server)
        eventually(lambda: not owner("GET", "os-server-snapshots")["snapshots"], "its snapshots go with the server")

    def test_a_new_cloud_restores_with_only_the_bucket_and_the_key(self):
        remote, fresh = Store().start(), ComputeCloud().start()
        self.addCleanup(remote.remove)
        self.addCleanup(fresh.remove)
        bucket, key, secret = remote.client(), remote.scratch / "key", remote.scratch / "secret"
        bucket("PUT", "/backups")
        secret.write_text(remote.credentials()["ST_KEY"])
        add = ("volume", "backup-target", "add", "offsite", "--s3", f"http://127.0.0.1:{remote.port}")
        add += ("--bucket", "backups", "--user", "admin:admin", "--secret-key-file", secret, "--no-cloud-backups")

        def stored():
            return {row["name"]: row["bytes"] for row in json.loads(bucket("GET", "/backups?format=json").body)}

        server, volume = self.boot_with_volume("precious")
        self.addCleanup(self.admin.remove, server)
        create = ("server", "backup", "create", "--target", "offsite", "precious")
        ringfort(*add, "--no-encrypt", "--data", self.store.data)
        self.fails("has no encryption key", *create)
        self.assertIn("Keep a copy", ringfort(*add, "--key-file", key, "--data", self.store.data).stderr)
        self.command(*create, "first")
        self.command(*create, "second")
        contents = b"".join(bucket("GET", f"/backups/{name}").body for name in stored())
        self.assertFalse([text for text in (OLD[:32], b"precious", b"boot") if text in contents])

        chunk = f"/backups/{max(stored(), key=stored().get)}"
        bucket("PUT", chunk, bytes(100))
        self.fails("is damaged", "server", "backup", "verify", "precious")
        self.fails("is damaged", "server", "backup", "restore", "precious", "first")
        self.assertEqual(self.admin.settle(server)["status"], "ACTIVE")
        self.command("server", "backup", "delete", "precious", "second")
        self.command(*create, "repairs")
        self.command("server", "backup", "verify", "precious", "first")
        self.overwrite(server, volume, NEW)
        self.command(*create, "newest")
        self.assertLess(sum(stored().values()), 2.1 * len(OLD))
        self.command("server", "backup", "delete", "precious", "repairs")
        self.command("server", "backup", "restore", "precious", "first")
        self.assert_holds(volume, OLD)

        wrong = remote.scratch / "wrong"
        self.fails("already has a key", *add, "--key-file", wrong, cloud=fresh)
        wrong.write_text("0" * 64)
        self.fails("another key", *add, "--key-file", wrong, cloud=fresh)
        key.write_text(key.read_text().upper().replace("\n", "\r\n"), encoding="utf-16")
        ringfort(*add, "--key-file", key, "--data", fresh.data)
        self.assertEqual(len(self.command("server", "backup", "import", "offsite", cloud=fresh)["imported"]), 2)
        self.fails("--new-server", "server", "backup", "restore", "precious", cloud=fresh)
        restored = self.command("server", "backup", "restore", "precious", "--new-server", "again", cloud=fresh)["id"]
        api = ComputeAPI(fresh, fresh.cloud_port)
        self.assert_holds(api.volumes()[0]["id"], NEW, api)
        self.assert_holds(api.local_disks(restored)[0]["id"], b"boot", api)
        for name in ("first", "newest"):
            self.command("server", "backup", "delete", "precious", name, cloud=fresh)
        self.assertEqual(list(stored()), ["encrypted/key-check"])

    def test_a_volume_is_rewound_to_the_moment_before_a_write(self):
        def kind(window):
            return {"volume_type": {"name": "rewinds", "extra_specs": {"ringfort:rewind_window": window}}}

        self.refused(400, "POST", "/volume/v3/types", kind("soon"), user=self.admin)
        self.admin("POST", "/volume/v3/types", kind("1h"))
        volume = self.admin.new_volume(name="ledger", volume_type="rewinds")
        run_workers(self.store, "volume-rewind")
        self.assertTrue(self.command("volume", "rewind", "ledger")["earliest"])
        with self.admin.export(volume) as export:
            self.assertEqual(export.io("write -P 1 0 1M", "flush"), "")
            moment = now()
            self.assertEqual(export.io("write -P 2 0 1M", "flush"), "")
            rewind = ("volume", "rewind", "ledger", "--name", "earlier", "--to")
            self.assert_holds(self.command(*rewind, moment)["id"], b"\1" * 4096)
        self.fails("outside the rewind window", *rewind, "2h ago")
        self.fails("with a zone", *rewind, moment[:19])

        transfer = self.admin("POST", "/volume/v3/volume-transfers", {"transfer": {"volume_id": volume}})["transfer"]
        self.user(
            "POST",
            f"/volume/v3/volume-transfers/{transfer['id']}/accept",
            {"accept": {"auth_key": transfer["auth_key"]}},
        )
        request = ("POST", f"/volume/v3/volumes/{volume}/os-rewind", {"rewind": {"time": moment}})
        self.assertIn(self.user.status(*request), (400, 409))
        run_workers(self.store, "volume-rewind")
        self.assertTrue(self.command("volume", "rewind", volume)["earliest"])
        self.refused(400, *request, says="outside the rewind window")

    def test_a_failed_schedule_shows_until_it_runs_again(self):
        server = self.admin.boot(self.image, name="tagged", tags=["nightly"])
        self.addCleanup(self.admin.remove, server)
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        add = ("schedule", "create", "nightly", "--snapshot", "--tag", "nightly", "--at", at)
        self.fails("Give at least one of --keep-last", *add)
        add += ("--keep-last", 1)
        for says, *more in (
            ("is not a time", "--at", "2pm"),
            ("Europe/Dublin", "--time-zone", "Mars/Olympus"),
            ("has no server", "--server", "typo"),
            ("days", "--on", "someday"),
        ):
            self.fails(says, *add, *more)
        self.command(*add)
        self.admin.do(server, "rescue", "RESCUE")
        self.fails("vm_state rescued", "schedule", "run", "nightly")
        self.assertIn("nightly for tagged", fresh_report(self.store))
        page = self.visitor("admin", self.store.credentials()["ST_KEY"]).get("servers", id=server, tab="backups")
        self.assertIn("vm_state rescued", page.table("server-schedule-runs").text)
        self.admin.do(server, "unrescue")
        self.assertEqual(self.command("schedule", "run", "nightly")["status"], "active")
        self.command("schedule", "delete", "nightly")
        self.assertEqual(len(self.command("server", "snapshot", "list", "tagged")), 1)

    def test_a_schedule_for_all_servers_is_paused_and_edited(self):
        user, at = self.user, time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        fields = {"name": "all", "kind": "snapshot", "resource": "server", "times": [at], "keep": {"last": 1}}
        self.refused(403, "POST", "os-schedules", {"schedule": {**fields, "all_projects": True}})
        path = "os-schedules/" + user("POST", "os-schedules", {"schedule": {**fields, "all": True}})["schedule"]["id"]
        later = user.boot(self.image)
        user.boot(self.image, tags=["no-backup"])
        user("PUT", path, {"schedule": {"paused": True}})
        user("POST", f"{path}/runs")
        eventually(lambda: user("GET", path)["schedule"]["status"] == "paused", "it runs once and stays paused")
        self.assertIsNone(user("GET", path)["schedule"]["next_run"])
        runs = user("GET", f"{path}/runs")["runs"]
        self.assertEqual([(run["subject_id"], run["status"]) for run in runs], [(later, "succeeded")])
        for change in ({"kind": "backup"}, {"all": False}, {"all": True, "tag": "a"}, {"keep": {}}, {"times": []}):
            self.refused(400, "PUT", path, {"schedule": change})
        self.refused(403, "PUT", path, {"schedule": {"keep": {"last": 1000}}}, says="quota")
        self.assertEqual(self.admin.new_user().send("PUT", path, {"schedule": {"paused": False}}).status, 404)

        first = self.command("schedule", "create", "old", "--snapshot", "--tag", "a", "--at", at, "--keep-last", 1)
        self.addCleanup(self.command, "schedule", "delete", first["id"])
        self.assertEqual(self.command("schedule", "pause", "old")["status"], "paused")
        self.command("schedule", "set", "old", "--rename", "new", "--all-servers", "--keep-daily", 1)
        self.fails("is for servers", "schedule", "set", "new", "--all-volumes")
        changed = {"name": "new", "all": True, "tag": None, "keep": {"last": 1, "daily": 1}}
        self.assertEqual(self.command("schedule", "resume", "new"), {**first, **changed})

    def test_a_schedule_for_all_volumes_stays_with_its_target(self):
        cloud, remote = ComputeCloud().start(), Store().start()
        self.addCleanup(cloud.remove)
        self.addCleanup(remote.remove)
        remote.client()("PUT", "/backups")
        secret, api = remote.scratch / "secret", ComputeAPI(cloud, cloud.cloud_port)
        secret.write_text(remote.credentials()["ST_KEY"])
        first = api.new_volume()
        api.new_user().new_volume()
        add = ("volume", "backup-target", "add", "offsite", "--no-encrypt", "--data", cloud.data)
        place = ("--s3", f"http://127.0.0.1:{remote.port}", "--bucket", "backups")
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        self.command("schedule", "create", "s", "--backup", "--all-volumes", "--at", at, "--keep-last", 3, cloud=cloud)
        later = api.new_volume()
        for options in ((*place, "--user", "admin:admin", "--secret-key-file", secret, "--default"), ["--no-default"]):
            ringfort(*add, *options)
            self.command("schedule", "run", "s", cloud=cloud)
        backups = api("GET", "/volume/v3/backups/detail")["backups"]
        found = [(backup["volume_id"], backup["container"]) for backup in backups]
        self.assertCountEqual(found, [(first, "offsite"), (later, "offsite")] * 2)

    def test_a_restored_port_has_only_its_own_security_groups(self):
        user = self.user
        networks = [user.network(name, f"10.{number}.0.0/24") for number, name in enumerate(("front", "back", "new"))]
        web, shared, admin = (user.neutron("security_group", name=name)["id"] for name in ("web", "shared", "admin"))
        ports = [
            {"port": user.neutron("port", network_id=network, security_groups=[shared, group])["id"]}
            for network, group in zip(networks, (web, admin), strict=False)
        ]
        server = user.boot(self.image, networks=ports)
        point = user("POST", f"servers/{server}/os-snapshots", {"snapshot": {}})["snapshot"]["id"]
        user.settle(server)

        def restore(**fields):
            new = user("POST", f"os-server-snapshots/{point}/servers", {"server": fields})["server"]["id"]
            user.settle(new)
            return {port["network_id"]: set(port["security_groups"]) for port in user.ports(f"device_id={new}")}

        self.assertEqual(restore(), {networks[0]: {shared, web}, networks[1]: {shared, admin}})
        self.assertEqual(restore(networks=[{"uuid": networks[2]}]), {networks[2]: {shared}})

        unsecured = user.neutron("port", network_id=networks[0], port_security_enabled=False)["id"]
        server = user.boot(self.image, networks=[{"port": unsecured}])
        point = user("POST", f"servers/{server}/os-snapshots", {"snapshot": {}})["snapshot"]["id"]
        user.settle(server)
        self.assertEqual(restore(), {networks[0]: set()})

    def test_a_schedule_counts_its_volumes_against_the_quota(self):
        self.user.new_volume(name="large", size=400)
        fields = {"name": "s", "kind": "snapshot", "resource": "volume", "names": ["large"], "times": ["03:00"]}
        self.refused(403, "POST", "os-schedules", {"schedule": {**fields, "keep": {"last": 1}}}, says="1200 gigabytes")

    def test_a_volume_backed_server_is_rescued_and_its_root_grows(self):
        root = mapping("image", self.image, boot_index=0, volume_size=1)
        server = self.user.boot("", block_device_mapping_v2=[root])
        self.user.do(server, "rescue", "RESCUE")
        self.user.do(server, "unrescue")
        self.command("server", "grow", server, "--size", "3GiB")
        self.assertEqual([volume["size"] for volume in self.user.volumes()], [3])

    def test_the_image_of_a_server_shares_its_disk_and_downloads_as_qcow2(self):
        flavor = self.admin.flavor(disk=5)
        server = self.user.boot(self.image, flavorRef=flavor)
        (root,) = self.admin.local_disks(server)
        with self.admin.export(root["id"], "--attachment", root["attachments"][0]["attachment_id"]) as export:
            writes = ("write -P 7 70000 3", "write -P 8 511M 3M", f"write -P 9 {(5 << 30) - 1} 1", "flush")
            self.assertEqual(export.io(*writes), "")
        image = self.saved(server)
        self.assertEqual((image["disk_format"], image["virtual_size"], image["checksum"]), ("qcow2", 5 << 30, None))
        self.user.remove(server)
        file, path = self.store.scratch / "saved.qcow2", f"/image/v2/images/{image['id']}"
        self.run_client(f"image save --file {file} {image['id']}")
        self.assertEqual(file.stat().st_size, image["size"])
        self.assertLess(image["size"], 5 << 20)
        subprocess.run(["qemu-img", "check", "-q", file], check=True)
        reads = ("read -P 7 70000 3", "read -P 0 70003 1M", "read -P 8 511M 3M", f"read -P 9 {(5 << 30) - 1} 1")
        subprocess.run(["qemu-io", "-r", *(f"-c{one}" for one in reads), file], check=True, capture_output=True)
        self.refused(404, "PUT", f"{path}/disk", {"disk": {"id": root["id"], "policy": 0}})
        volume = self.user.new_volume(imageRef=image["id"], size=5)
        self.user("DELETE", path)
        self.assertEqual(self.admin.read(volume, 70003)[-4:], bytes([0, 7, 7, 7]))

    def test_a_root_volume_is_rebuilt_with_another_image(self):
        other = self.admin.public_image(NEW, hw_vif_model="e1000")
        root = mapping("image", self.image, boot_index=0, volume_size=2)
        server = self.user.boot("", block_device_mapping_v2=[root])
        (before,) = self.user.volumes()
        self.refused(400, "POST", f"servers/{server}/action", {"rebuild": {"imageRef": other}}, says="2.93")
        large = {"rebuild": {"imageRef": self.admin.public_image(min_disk=3)}}
        self.refused(400, "POST", f"servers/{server}/action", large, says="Extend", version="2.93")
        self.run_client(f"server rebuild --image {other} --reimage-boot-volume --hostname new.example.com {server}")
        self.assertEqual(self.user.settle(server)["image"], "")
        (after,) = self.user.volumes()
        self.assertEqual((after["id"], after["size"], after["status"]), (before["id"], 2, "in-use"))
        self.assertEqual(after["volume_image_metadata"]["image_id"], other)
        self.assert_holds(after["id"], NEW)
        self.assertEqual(self.admin.local_disks(server), [])

    def visitor(self, user, password):
        visitor = Visitor(self.store.cloud_port)
        visitor.submit(visitor.get(""), user=user, password=password)
        return visitor

    def test_a_rewind_names_a_volume_that_was_attached_again(self):
        server, volume = self.boot_with_volume("again")
        self.addCleanup(self.admin.remove, server)
        rewind = ("server", "rewind", server)
        self.command(*rewind, "--window", "1h")
        eventually(lambda: self.command(*rewind)["earliest"], "the history begins")
        before = now()
        self.overwrite(server, volume, NEW)
        self.assertIn("vdb was not rewound", ringfort(*rewind, "--to", before, "--data", self.store.data).stdout)
        visitor = self.visitor("admin", self.store.credentials()["ST_KEY"])
        page = visitor.do(visitor.get("servers", id=server, tab="backups"), "Rewind", time=before)
        self.assertIn("stay as they are: /dev/vdb", str(page.body))
        self.admin.settle(server)
        self.assert_holds(volume, NEW)

    def test_a_member_uses_the_dashboard(self):
        server = self.user.boot(self.image, networks=[{"uuid": self.user.network()}])
        visitor = self.visitor(self.user.name, "secret")

        def page(tab="backups"):
            self.user.settle(server)
            self.assertEqual(self.user.last_result(server), "Success")
            shown = visitor.get("servers", id=server, tab=tab)
            self.assertEqual((shown.errors, [one for one in shown.all("img") if one["src"] == "x"]), ([], []))
            return shown

        def backup():
            return eventually(lambda: page().table("backups-of-server").row("Available"), "the backup is ready")

        visitor.do(page(), "Set rewind window")
        visitor.do(page(), "Rewind", time=now())
        visitor.do(page(), "Take snapshot", name=MARKUP)
        for title in ("Roll back", "Start a new server", "Copy a disk to a volume"):
            visitor.do(page().row(MARKUP), title)
        visitor.do(page(), "Back up")
        for title in ("Verify", "Restore", "Restore as a new server", "Restore a disk as a volume"):
            visitor.do(backup(), title)
        for title, is_protected in ("Protect", True), ("Remove protection", False):
            visitor.do(backup(), title)
            self.assertEqual(self.user("GET", "os-server-backups")["backups"][0]["protected"], is_protected)
        for source in (lambda: page().row(MARKUP), backup):
            visitor.do(source(), "Attach to a server")
            visitor.do(page().table("attached-backups").row("/dev/vdb"), "Detach")
        visitor.do(page("disks"), "Grow root disk", size=2)
        page()
        for one in self.user("GET", "servers")["servers"]:
            self.assertEqual(list(self.user.settle(one["id"])["addresses"]), ["private"])
        self.assertEqual((self.user.used()[0], len(self.user.volumes())), (3, 2))
        visitor.do(visitor.get("schedules"), "Schedule servers", names="server", times="02:00, 14:30", days="sun")
        (schedule,) = self.user("GET", "os-schedules")["schedules"]
        self.assertEqual(
            [schedule[key] for key in ("times", "days", "keep")], [["02:00", "14:30"], ["sun"], {"daily": 7}]
        )
        self.assertEqual(visitor.get("schedules", id=schedule["id"]).errors, [])
        for action, entered in (("Pause", {}), ("Edit", {"daily": "3"})):
            visitor.do(visitor.get("schedules", id=schedule["id"]), action, **entered)
            self.assertEqual(self.user("GET", "os-schedules")["schedules"][0]["status"], "paused")
        visitor.do(visitor.get("schedules", id=schedule["id"]), "Resume")
        self.assertEqual(self.user("GET", "os-schedules")["schedules"], [{**schedule, "keep": {"daily": 3}}])


@full_only
class PostgreSQLProtectionTests(OnPostgreSQL, ProtectionTests):
    pass
