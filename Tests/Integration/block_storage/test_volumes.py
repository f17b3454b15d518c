"""The block storage service: what the `openstack` client does with it, and what the volumes then hold."""
# run.py: level=test part=cloud

import base64
import concurrent.futures
import json
import random
import shlex
import subprocess
import urllib.parse
import uuid

from harness.cloud import ProjectTestCase
from harness.ringfort import ringfort
from harness.volume_api import MIB
from harness.waiting import eventually

FIRST, SECOND = (random.Random(seed).randbytes(2 * MIB) for seed in (1, 2))


class VolumeTestCase(ProjectTestCase):
    def setUp(self):
        super().setUp()
        limits = dict.fromkeys(("volumes", "snapshots", "backups"), -1)
        self.api("PUT", f"os-quota-sets/{self.api.project}", {"quota_set": limits})

    def filled(self, contents=FIRST, **fields):
        volume = self.api.make("volume", size=1, **fields)
        self.api.write(volume, contents)
        return volume

    def assert_holds(self, volume, contents):
        self.assertTrue(self.api.read(volume, len(contents)) == contents, f"volume {volume} has other contents")


class ClientTests(VolumeTestCase):
    def run_client(self, command):
        words = shlex.split(command)
        is_late_verb = {"create", "list", "show"} & set(words[3:4])
        return self.openstack(*words, *(("-f", "json") if is_late_verb else ()))

    def test_the_life_of_a_volume(self):
        run = self.run_client
        volume = run("volume create --size 1 --property colour=red data")["id"]
        self.api.wait("volume", volume)
        self.api.write("data", FIRST)
        with self.api.export("data"):
            self.api.wait("snapshot", run("volume snapshot create --volume data --force before")["id"])
        self.api.write("data", SECOND)
        self.api.wait("backup", run("volume backup create --name nightly data")["id"])
        self.api.wait("volume", run("volume create --snapshot before copy")["id"])
        self.assert_holds("copy", FIRST)
        run("volume revert before")
        self.api.wait("volume", volume)
        self.assert_holds("data", FIRST)
        run("volume set --size 2 --property shape=round data")
        self.api.wait("volume", volume)
        run("volume backup restore --force nightly data")
        self.api.wait("volume", volume)
        self.assert_holds("data", SECOND)
        shown = run("volume show data")
        self.assertEqual((shown["size"], shown["properties"]), (2, {"colour": "red", "shape": "round"}))
        self.assertEqual([row["Name"] for row in run("volume list --property shape=round")], ["data"])
        self.assertIn("still has snapshots", self.openstack("volume", "delete", "data", status=1))
        run("volume delete --cascade data")
        eventually(lambda: self.api.status("GET", f"volumes/{volume}") == 404, "the volume is gone")
        self.assert_holds("copy", FIRST)

    def test_administration(self):
        run = self.run_client
        run("volume type create --property volume_backend_name=file local")
        run("volume qos create --consumer front-end --property total_iops_sec=100 slow")
        run("volume qos associate slow local")
        volume = self.api.wait("volume", run("volume create --size 1 --type local kept")["id"])
        self.assertTrue(volume["os-vol-host-attr:host"].endswith("@file#file"))
        connection = self.api.act(volume["id"], "os-initialize_connection", connector={"host": "here"})
        self.assertEqual(connection["connection_info"]["data"]["qos_specs"], {"total_iops_sec": "100"})
        self.assertEqual({row["State"] for row in run("volume service list")}, {"up"})
        run(f"quota set --gigabytes 77 {self.project_name}")
        self.assertIn({"Resource": "gigabytes", "Limit": 77}, run(f"quota show --volume {self.project_name}"))
        offer = run("volume transfer request create kept")
        run(f"volume transfer request accept --auth-key {offer['auth_key']} {offer['id']}")
        self.api.wait("volume", volume["id"])


class DataTests(VolumeTestCase):
    def convert(self, contents, source_format, target_format):
        source, target = self.store.scratch / "in", self.store.scratch / "out"
        source.write_bytes(contents)
        subprocess.run(["qemu-img", "convert", "-f", source_format, "-O", target_format, source, target], check=True)
        with target.open("rb") as file:
            return file.read(64 * MIB)

    def test_volumes_from_images_share_one_conversion_and_outlive_the_image(self):
        before = self.store.count("volumes", "image_base")
        for name, qemu_name in (("raw", "raw"), ("qcow2", "qcow2"), ("vmdk", "vmdk"), ("vhd", "vpc")):
            image = self.api.make_image(self.convert(FIRST, "raw", qemu_name), name)
            volumes = [self.api.make("volume", size=size, imageRef=image) for size in (1, 2)]
            self.assertEqual(self.store.count("volumes", "image_base"), before := before + 1)
            self.assert_holds(volumes[1], FIRST + bytes(MIB))
        shown = self.api.show("volume", volumes[0])
        self.assertEqual((shown["bootable"], shown["volume_image_metadata"]["image_id"]), ("true", image))

    def test_an_image_must_fit(self):
        path = self.store.scratch / "large.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", path, "1025M"], check=True)
        image = self.api.make_image(path.read_bytes(), "qcow2")
        self.assertEqual(self.api.status("POST", "volumes", {"volume": {"size": 1, "imageRef": image}}), 400)

    def test_a_volume_becomes_an_image(self):
        volume = self.filled()
        image = self.api.act(volume, "os-volume_upload_image", image_name="saved", disk_format="qcow2")
        self.api.wait("volume", volume)
        stored = self.api.send("GET", f"/image/v2/images/{image['os-volume_upload_image']['image_id']}/file").body
        self.assertTrue(self.convert(stored, "qcow2", "raw") == FIRST + bytes(62 * MIB))

    def test_retype_moves_the_data_between_drivers_and_policies(self):
        ringfort("policy", "create", "--data", self.store.data, "deep")
        self.api.make_type("file", volume_backend_name="file")
        self.api.make_type("deep", **{"ringfort:storage_policy": "deep"})
        volume = self.filled()
        self.assertEqual(self.api.status("POST", f"volumes/{volume}/action", {"os-retype": {"new_type": "file"}}), 400)
        for name, host in (("file", "@file#file"), ("deep", "@store#deep"), ("__DEFAULT__", "@store#Policy-0")):
            self.api.act(volume, "os-retype", new_type=name, migration_policy="on-demand")
            shown = self.api.wait("volume", volume)
            self.assertEqual(shown["volume_type"], name)
            self.assertTrue(shown["os-vol-host-attr:host"].endswith(host), shown)
            self.assert_holds(volume, FIRST)

    def test_the_file_driver_has_snapshots_clones_and_backups(self):
        volume = self.filled(volume_type=self.api.make_type("files", **{"capabilities:volume_backend_name": "file"}))
        snapshot = self.api.make("snapshot", volume_id=volume)
        self.api.write(volume, SECOND)
        backup = self.api.make("backup", volume_id=volume)
        copies = [self.api.make("volume", size=2, snapshot_id=snapshot), self.api.make("volume", backup_id=backup)]
        self.api.delete("volume", volume, "?cascade=true")
        self.assert_holds(copies[0], FIRST)
        self.assert_holds(copies[1], SECOND)

    def test_an_attached_volume_is_cloned_and_detaching_fences_its_export(self):
        volume = self.api.make("volume", size=1)
        with self.assertRaisesRegex(AssertionError, "fenced"), self.api.export(volume) as export:
            self.assertEqual(export.io("write -P 7 0 1M", "flush"), "")
            attachment = self.api.wait("volume", volume, "in-use")["attachments"][0]["attachment_id"]
            clone = self.api.make("volume", source_volid=volume)
            self.assertEqual(self.api.status("DELETE", f"volumes/{volume}"), 400)
            self.api("DELETE", f"attachments/{attachment}")
            self.assertNotEqual(export.io("write -P 8 0 1M", "flush"), "")
            export.wait()
        for each in (clone, volume):
            self.assert_holds(each, b"\7" * MIB)

    def test_an_attached_volume_grows_under_its_export(self):
        volume = self.api.make("volume", size=1)
        extend = ("POST", f"volumes/{volume}/action", {"os-extend": {"new_size": 2}})
        with self.api.export(volume) as export:
            self.assertEqual(export.io("write -P 7 0 1M"), "")
            self.assertIn(b"3.42", self.api.send(*extend, version="3.41").body)
            self.api(*extend, version="3.42")
            self.assertEqual(self.api.wait("volume", volume, "in-use")["size"], 2)
            size = ["nbdinfo", "--size", export.uri]
            eventually(lambda: int(subprocess.check_output(size)) == 2048 * MIB, "the export offers the new size")
            self.assertEqual(export.io("read -P 0 2046M 2M", "write -P 8 2047M 1M", "flush"), "")
        with self.api.export(volume, "--read-only") as export:
            self.assertEqual(export.io("read -P 7 0 1M", "read -P 8 2047M 1M", read_only=True), "")

    def test_an_attached_file_or_a_moving_volume_is_not_extended(self):
        on_file = self.api.make_type("unextended", volume_backend_name="file")
        for volume_type, count, cause in ((on_file, 1, b"file driver"), (None, 2, b"moving")):
            volume = self.api.make("volume", size=1, volume_type=volume_type)
            for _ in range(count):
                self.api.act(volume, "os-attach", instance_uuid=volume)
            response = self.api.send("POST", f"volumes/{volume}/action", {"os-extend": {"new_size": 2}})
            self.assertEqual(response.status, 400)
            self.assertIn(cause, response.body)


class RuleTests(VolumeTestCase):
    def test_bad_requests_change_nothing(self):
        user = self.api.make_user("careless")
        refused = [
            ({}, 400), ({"size": 0}, 400), ({"size": "1.5"}, 400), ({"size": 1 << 62}, 413), ({"size": 1001}, 413),
            ({"size": 1, "colour": "red"}, 400), ({"size": 1, "name": "x" * 256}, 400), ({"size": 1, "name": 5}, 400),
            ({"size": 1, "metadata": {"": "x"}}, 400), ({"size": 1, "volume_type": "none"}, 404),
            ({"size": 1, "snapshot_id": "a", "source_volid": "b"}, 400), ({"size": 1, "imageRef": "../x"}, 400),
            ({"size": 1, "availability_zone": "moon"}, 400), ({"size": 1, "multiattach": True}, 400),
        ]  # fmt: skip
        for fields, status in refused:
            self.assertEqual(user.status("POST", "volumes", {"volume": fields}), status, fields)
        for query in ("limit=-1", "sort=secret", "colour=red", "metadata=%7B", "created_at=gt:soon", "offset=x"):
            self.assertEqual(user.status("GET", f"volumes?{query}"), 400, query)
        self.assertEqual(user.status("GET", "volumes?" + "&".join(["size=1"] * 65)), 400)
        self.assertEqual(user("GET", "volumes")["volumes"], [])
        self.assertEqual(user.status("GET", "volumes", version="3.99"), 406)
        self.assertEqual(user.status("GET", f"{self.api.project}/volumes"), 400)

    def test_projects_and_roles(self):
        owner, stranger = self.api.make_user("owner"), self.api.make_user("stranger")
        reader = self.api.make_user("looker", "reader", ("owner", owner.project))
        volume = owner.make("volume", size=1)
        snapshot, backup = (owner.make(kind, volume_id=volume) for kind in ("snapshot", "backup"))
        for kind, item in (("volume", volume), ("snapshot", snapshot), ("backup", backup)):
            path = f"{kind}s/{item}"
            self.assertEqual([user.status("GET", path) for user in (reader, stranger, self.api)], [200, 404, 200])
            self.assertEqual([user.status("DELETE", path) for user in (reader, stranger)], [403, 404])
            self.assertEqual(stranger("GET", f"{kind}s?all_tenants=1&project_id={owner.project}")[f"{kind}s"], [])
            self.assertEqual(owner.status("POST", f"{path}/action", {"os-reset_status": {"status": "error"}}), 403)
        for source in ({"source_volid": volume}, {"snapshot_id": snapshot}, {"backup_id": backup}):
            self.assertEqual(stranger.status("POST", "volumes", {"volume": source}), 404)
        private = {"volume": {"size": 1, "imageRef": owner.make_image(b"private")}}
        self.assertEqual(stranger.status("POST", "volumes", private), 400)
        self.assertEqual(reader.status("POST", f"volumes/{volume}/action", {"os-extend": {"new_size": 2}}), 403)
        self.assertNotIn("os-vol-host-attr:host", owner.show("volume", volume))

        offer = owner("POST", "volume-transfers", {"transfer": {"volume_id": volume}})["transfer"]
        accept = f"volume-transfers/{offer['id']}/accept"
        self.assertEqual(stranger.status("POST", accept, {"accept": {"auth_key": "guess"}}), 400)
        stranger("POST", accept, {"accept": {"auth_key": offer["auth_key"]}})
        self.assertEqual([user.status("GET", f"snapshots/{snapshot}") for user in (owner, stranger)], [404, 200])

    def test_quotas_are_exact_under_races(self):
        user = self.api.make_user("racer")
        self.api("PUT", f"os-quota-sets/{user.project}", {"quota_set": {"volumes": 3}})
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            statuses = list(pool.map(lambda _: user.status("POST", "volumes", {"volume": {"size": 2}}), range(12)))
        self.assertEqual(sorted(statuses), [202] * 3 + [413] * 9)
        used = user("GET", f"os-quota-sets/{user.project}?usage=true")["quota_set"]
        self.assertEqual((used["gigabytes"]["in_use"], used["volumes___DEFAULT__"]["in_use"]), (6, 3))

    def test_lists_are_filtered_sorted_and_paged(self):
        user = self.api.make_user("lister")
        for name, metadata in (("b", {"k": "it's"}), ("a", {"k": "v", "z": ""}), ("c%", {'x"k': "v"})):
            user.make("volume", size=1, name=name, metadata=metadata)

        def names(**query):
            return [row["name"] for row in user("GET", f"volumes?{urllib.parse.urlencode(query)}")["volumes"]]

        self.assertEqual((names(), names(sort="name:asc", offset=1)), (["c%", "a", "b"], ["b", "c%"]))
        self.assertEqual((names(metadata={"k": "v"}), names(metadata={"k": "it's"})), (["a"], ["b"]))
        self.assertEqual((names(**{"name~": "%"}), names(created_at="lt:2000-01-01T00:00:00")), (["c%"], []))
        page = user("GET", "volumes/detail?limit=2&with_count=true&bootable=false&consumes_quota=true")
        following = urllib.parse.urlsplit(page["volumes_links"][0]["href"])
        self.assertEqual(
            (page["count"], user("GET", f"{following.path}?{following.query}")["volumes"][0]["name"]), (3, "b")
        )
        self.assertEqual(user("GET", "volumes/summary")["volume-summary"]["total_size"], 3)

    def test_one_of_many_servers_gets_a_volume(self):
        volume = self.api.make("volume", size=1)
        requests = [{"attachment": {"volume_uuid": volume, "instance_uuid": str(uuid.uuid4())}} for _ in range(12)]
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            statuses = pool.map(lambda request: self.api.status("POST", "attachments", request), requests)
        self.assertEqual(sorted(statuses), [200] + [400] * 11)

    def test_attachments_of_a_server(self):
        volume, server = self.api.make("volume", size=1), str(uuid.uuid4())
        request = {"attachment": {"volume_uuid": volume, "instance_uuid": server}}
        path = "attachments/" + self.api("POST", "attachments", request)["attachment"]["id"]
        self.api.wait("volume", volume, "reserved")
        request["attachment"]["instance_uuid"] = str(uuid.uuid4())
        self.assertEqual(self.api.status("POST", "attachments", request), 400)
        self.api("PUT", path, {"attachment": {"connector": {"host": "h1", "mountpoint": "/dev/vdb"}}})
        self.api("POST", f"{path}/action", {"os-complete": None})
        self.assertEqual(self.api.wait("volume", volume, "in-use")["attachments"][0]["server_id"], server)
        socket = self.store.scratch / "refused.sock"
        refusal = ringfort("volume", "export", volume, "--data", self.store.data, "--socket", socket, check=False)
        self.assertIn("already attached", refusal.stderr)
        with self.api.export(volume, "--attachment", path.removeprefix("attachments/")) as export:
            self.assertEqual(export.io("write -P 3 0 4k", "flush"), "")
        self.api.wait("volume", volume, "in-use")
        self.api("DELETE", path)
        self.api.wait("volume", volume)

    def test_every_announced_filter_is_accepted(self):
        values = {"size": 1, "bootable": "true", "consumes_quota": "true", "metadata": {}, "glance_metadata": {}}
        resources = self.api("GET", "resource_filters")["resource_filters"]
        self.assertEqual(self.api("GET", "resource_filters?resource=volume")["resource_filters"], resources[-1:])
        self.assertIn("name~", resources[-1]["filters"])
        for one in resources:
            query = urllib.parse.urlencode({name: values.get(name, "2000-01-01T00:00:00") for name in one["filters"]})
            self.assertEqual(self.api("GET", f"{one['resource']}s?{query}")[f"{one['resource']}s"], [])

    def test_a_reset_cannot_invent_an_attachment(self):
        volume = self.api.make("volume", size=1)
        reset = {"os-reset_status": {"status": "in-use", "attach_status": "attached"}}
        self.assertEqual(self.api.status("POST", f"volumes/{volume}/action", reset), 400)
        self.api.wait("volume", volume)

    def test_the_catalog_has_both_service_types(self):
        catalog = self.api("GET", "/identity/v3/auth/catalog")["catalog"]
        urls = {service["type"]: {one["url"] for one in service["endpoints"]} for service in catalog}
        self.assertEqual(urls["volumev3"], urls["block-storage"])

    def test_snapshots_follow_a_retype_and_the_specs_of_a_type_in_use_can_change(self):
        user, old, new = (
            self.api.make_user("retyper"),
            self.api.make_type("old", **{"a:b": "c"}),
            self.api.make_type("new"),
        )
        volume = user.make("volume", size=1, volume_type=old)
        snapshot = user.make("snapshot", volume_id=volume)
        changes = [
            ("POST", f"types/{old}/extra_specs", {"extra_specs": {"volume_backend_name": "file"}}),
            ("PUT", f"types/{old}/extra_specs/a:b", {"a:b": "d"}),
            ("DELETE", f"types/{old}/extra_specs/a:b"),
        ]
        host = self.api.show("volume", volume)["os-vol-host-attr:host"]
        self.assertEqual([self.api.status(*change) for change in changes], [200, 200, 202])
        self.assertEqual(self.api.show("volume", volume)["os-vol-host-attr:host"], host)
        self.api("POST", f"types/{old}/extra_specs", {"extra_specs": {"provisioning:max_vol_size": "100"}})
        retype = ("POST", f"volumes/{volume}/action", {"os-retype": {"new_type": new}})
        for limit, status in ((0, 413), (1, 202)):
            self.api("PUT", f"os-quota-sets/{user.project}", {"quota_set": {"snapshots_new": limit}})
            self.assertEqual(user.status(*retype), status)
        self.assertEqual(user.show("volume", user.make("volume", snapshot_id=snapshot))["volume_type"], "new")
        self.api("DELETE", f"types/{old}")

    def test_a_type_limits_sizes_and_zones_and_selects_pools(self):
        sized = self.api.make_type("sized", **{"provisioning:min_vol_size": "2", "provisioning:max_vol_size": "3"})
        for size in (1, 4):
            self.assertEqual(self.api.status("POST", "volumes", {"volume": {"size": size, "volume_type": sized}}), 400)
        volume, small = self.api.make("volume", size=2, volume_type=sized), self.api.make("volume", size=1)
        self.assertEqual(self.api.status("POST", f"volumes/{volume}/action", {"os-extend": {"new_size": 4}}), 400)
        self.assertEqual(self.api.status("POST", f"volumes/{small}/action", {"os-retype": {"new_type": sized}}), 400)
        unclear = {"name": "unclear", "extra_specs": {"provisioning:max_vol_size": "1 TB"}}
        self.assertEqual(self.api.status("POST", "types", {"volume_type": unclear}), 400)
        far = self.api.make_type("far", **{"RESKEY:availability_zones": "moon"})
        self.api.wait("volume", self.api.begin("volume", size=1, volume_type=far), "error")
        queries = {"volume_type=sized": ["Policy-0"], "volume_type=far": [], "volume_backend_name=file": ["file"]}
        for query, expected in queries.items():
            pools = self.api("GET", f"scheduler-stats/get_pools?{query}")["pools"]
            self.assertEqual([pool["name"].partition("#")[2] for pool in pools], expected)

    def test_an_imported_record_replaces_no_other_backup(self):
        volume = self.api.make("volume", size=1)
        first, second = (self.api.make("backup", volume_id=volume) for _ in range(2))
        record = self.api("GET", f"backups/{first}/export_record")["backup-record"]
        contents = json.loads(base64.b64decode(record["backup_url"])) | {"id": second}
        record["backup_url"] = base64.b64encode(json.dumps(contents).encode()).decode()
        self.assertIn(b"another backup", self.api.send("POST", "backups/import_record", {"backup-record": record}).body)

    def test_a_type_that_no_backend_suits_gives_an_error_and_a_message(self):
        volume = self.api.begin("volume", size=1, volume_type=self.api.make_type("odd", storage_protocol="iSCSI"))
        self.api.wait("volume", volume, "error")
        messages = self.api("GET", f"messages?resource_uuid={volume}")["messages"]
        self.assertIn("storage_protocol=iSCSI", messages[0]["user_message"])
        self.api.delete("volume", volume)
