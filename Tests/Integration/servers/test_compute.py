"""The compute API on one node, with libvirt's test driver as the hypervisor."""
# run.py: level=test part=cloud

import base64
import concurrent.futures
import json
import shlex
import shutil
import subprocess
import unittest
import uuid

from harness.cloud import Cloud, CloudTestCase
from harness.compute_api import DEADLINE_SECONDS, HOST, TASK, ComputeAPI, ComputeCloud
from harness.ringfort import call
from harness.waiting import eventually

TINY = {"one": {"VCPU": 1, "MEMORY_MB": 512}}


def mapping(source, item=None, **fields):
    return {"source_type": source, "destination_type": "volume", **({"uuid": item} if item else {}), **fields}


class ComputeTestCase(CloudTestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = ComputeCloud().start()
        cls.addClassCleanup(cls.store.remove)
        cls.admin = ComputeAPI(cls.store, cls.store.cloud_port)
        cls.image = cls.admin.public_image(name="base")

    def setUp(self):
        self.user = self.admin.new_user()

    def run_client(self, command):
        return self.openstack(*shlex.split(command))

    def refused(self, status, method, path, body=None, user=None, says="", **options):
        response = (user or self.user).send(method, path, body, **options)
        self.assertEqual(response.status, status, (path, body, response.body))
        self.assertIn(says, response.body.decode())

    def assert_released(self, server):
        self.assertEqual(self.admin.claims(server), {})
        self.assertEqual(self.admin.local_disks(server), [])

    def saved(self, server, name="saved"):
        image = self.user("POST", f"servers/{server}/action", {"createImage": {"name": name}})["image_id"]
        self.user.settle(server)
        shown = self.user("GET", f"/image/v2/images/{image}")
        self.assertEqual((shown["status"], shown["owner"]), ("active", self.user.project))
        return shown


class ServerTests(ComputeTestCase):
    def test_life_cycle(self):
        server = self.user.boot(self.image, name="Wéb 1")
        self.assertEqual((self.admin.claims(server), self.user.used()), (TINY, (1, 1, 512)))
        self.assertEqual(self.user.volumes(), [])
        self.assertEqual(self.admin.server(server)["OS-EXT-SRV-ATTR:hostname"], "wb-1")
        self.assertNotIn(HOST, self.user.server(server))
        steps = [
            ("os-stop", "SHUTOFF", 4), ("os-start", "ACTIVE", 1), ("pause", "PAUSED", 3), ("unpause", "ACTIVE", 1),
            ("suspend", "SUSPENDED", 7), ("resume", "ACTIVE", 1), ("rescue", "RESCUE", 1), ("unrescue", "ACTIVE", 1),
            ("shelve", "SHELVED_OFFLOADED", 4), ("unshelve", "ACTIVE", 1),
        ]  # fmt: skip
        for action, status, power in steps:
            self.assertEqual(self.user.do(server, action, status)["OS-EXT-STS:power_state"], power)
            self.assertEqual(self.admin.claims(server), {} if action == "shelve" else TINY)
            self.assertEqual(len(self.admin.local_disks(server)), 2 if action == "rescue" else 1)
        for kind in ("SOFT", "HARD"):
            self.user.do(server, "reboot", type=kind)
        self.assertEqual(self.admin("GET", f"servers/{server}/diagnostics")["num_cpus"], 1)
        self.user.remove(server)
        self.assert_released(server)
        self.assertEqual(self.user.used(), (0, 0, 0))
        self.assertEqual(
            [one["action"] for one in self.user.actions(server)][:4], ["delete", "reboot", "reboot", "unshelve"]
        )
        report = self.user("GET", f"os-simple-tenant-usage/{self.user.project}?start=2020-01-01T00:00:00")
        self.assertEqual([one["state"] for one in report["tenant_usage"]["server_usages"]], ["terminated"])

    def test_wrong_states_and_locks_change_nothing(self):
        server = self.user.boot(self.image)
        path = f"servers/{server}/action"
        for action in ("os-start", "unpause", "resume", "unrescue", "unshelve", "confirmResize", "revertResize"):
            self.refused(409, "POST", path, {action: None}, says="vm_state active")
        before = self.user.do(server, "os-stop", "SHUTOFF")
        for action in ({"os-stop": None}, {"pause": None}, {"suspend": None}, {"reboot": {"type": "SOFT"}}):
            self.refused(409, "POST", path, action, says="vm_state stopped")
        self.assertEqual(self.user.server(server), before)
        self.admin("POST", path, {"lock": {"locked_reason": "audit"}})
        self.refused(409, "POST", path, {"os-start": None}, says="locked")
        self.refused(409, "DELETE", f"servers/{server}", says="locked")
        self.refused(403, "POST", path, {"unlock": None})
        self.admin("POST", path, {"unlock": None})
        self.user.do(server, "os-start")

    def test_resize_keeps_the_old_disk_until_it_is_confirmed(self):
        server, larger = self.user.boot(self.image), self.admin.flavor(vcpus=2, disk=2, swap=10)
        (original,) = self.admin.local_disks(server)
        self.user.do(server, "resize", "VERIFY_RESIZE", flavorRef=larger)
        self.assertEqual((len(self.admin.local_disks(server)), self.user.used()), (3, (1, 2, 512)))
        self.assertEqual(self.user.do(server, "revertResize")["flavor"]["original_name"], "m1.tiny")
        self.assertEqual([one["id"] for one in self.admin.local_disks(server)], [original["id"]])
        self.assertEqual((self.admin.claims(server), self.user.used()), (TINY, (1, 1, 512)))
        self.user.do(server, "os-stop", "SHUTOFF")
        self.user.do(server, "resize", "VERIFY_RESIZE", flavorRef=larger)
        self.user.do(server, "confirmResize", "SHUTOFF")
        self.assertEqual(sorted(one["size"] for one in self.admin.local_disks(server)), [1, 2])
        self.assertEqual(self.admin.claims(server), {"one": {"VCPU": 2, "MEMORY_MB": 64}})
        for migration in self.admin("GET", f"os-migrations?instance_uuid={server}")["migrations"]:
            self.assertEqual(self.admin.claims(migration["uuid"]), {})
        self.refused(400, "POST", f"servers/{server}/action", {"resize": {"flavorRef": "1"}}, says="disk down")

    def test_a_resize_without_a_host_leaves_the_server_as_it_was(self):
        server = self.user.boot(self.image)
        self.user.do(
            server, "resize", result="Error", flavorRef=self.admin.flavor({"trait:HW_CPU_X86_SGX": "required"}, disk=2)
        )
        self.assertIn("has the trait HW_CPU_X86_SGX", self.user.actions(server)[0]["message"])
        self.assertEqual((self.admin.claims(server), len(self.admin.local_disks(server))), (TINY, 1))
        self.assertEqual(len(self.saved(server)["instance_uuid"]), 36)

    def test_snapshot_and_rebuild_carry_the_bytes(self):
        server, other = self.user.boot(self.image), self.admin.public_image(b"next" * 1024, os_distro="x")
        shown = self.user.do(server, "rebuild", imageRef=other, name="again", metadata={"a": "b"})
        self.assertEqual((shown["image"]["id"], shown["name"], shown["metadata"]), (other, "again", {"a": "b"}))
        image = self.saved(server)
        self.assertEqual((image["os_distro"], image["min_disk"], len(self.admin.local_disks(server))), ("x", 1, 1))
        path = self.store.scratch / "saved.qcow2"
        path.write_bytes(self.user.send("GET", f"/image/v2/images/{image['id']}/file").body)
        subprocess.run(
            ["qemu-img", "dd", "-f", "qcow2", "bs=4k", "count=1", f"if={path}", f"of={path}.raw"], check=True
        )
        self.assertEqual(path.with_suffix(".qcow2.raw").read_bytes(), b"next" * 1024)
        self.user.boot(image["id"])

    def test_a_failed_rebuild_keeps_the_old_image(self):
        server, image = self.user.boot(self.image), self.admin.public_image(disk_format="qcow2", contents=self.broken())
        self.assertEqual(self.user.do(server, "rebuild", "ERROR", "Error", imageRef=image)["image"]["id"], self.image)
        self.user.do(server, "reboot", type="HARD")

    def broken(self):
        """A qcow2 image whose header is sound, and whose first table entry is not."""
        path = self.store.scratch / "broken.qcow2"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", path, "1M"], check=True)
        contents = bytearray(path.read_bytes())
        table = int.from_bytes(contents[40:48], "big")
        contents[table : table + 8] = (1 << 63 | 0x200).to_bytes(8, "big")
        return bytes(contents)

    def test_a_volume_that_is_being_detached_outlives_the_server(self):
        volume = self.user.new_volume()
        server = self.user.boot(
            self.image, block_device_mapping_v2=[mapping("volume", volume, delete_on_termination=True)]
        )
        self.user("DELETE", f"servers/{server}/os-volume_attachments/{volume}")
        self.user.remove(server)
        self.assertEqual(self.user.volume(volume)["status"], "available")

    def test_local_disks_stay_within_bounds(self):
        swap = {"source_type": "blank", "destination_type": "local", "guest_format": "swap", "volume_size": 1}
        self.refused(400, "POST", "servers", self.user.request(self.image, block_device_mapping_v2=[swap]), says="swap")
        rescue = {"rescue": {"rescue_image_ref": self.admin.public_image(min_disk=10_000)}}
        self.refused(400, "POST", f"servers/{self.user.boot(self.image)}/action", rescue, says="at most 20 GiB")

    def test_a_finished_image_outlives_its_server(self):
        server = self.user.boot(self.image)
        image = self.user("POST", f"servers/{server}/action", {"createImage": {"name": "last"}})["image_id"]
        path = f"/image/v2/images/{image}"
        eventually(lambda: self.user("GET", path)["status"] == "active", "the image is saved", DEADLINE_SECONDS)
        self.user.remove(server)
        self.assert_released(server)
        self.assertEqual(self.user("GET", path)["status"], "active")

    def test_backups_rotate(self):
        server = self.user.boot(self.image)
        for name in ("first", "second"):
            self.user.do(server, "createBackup", name=name, backup_type="daily", rotation=1)
        images = self.user("GET", f"/image/v2/images?instance_uuid={server}")["images"]
        self.assertEqual([(one["name"], one["status"]) for one in images], [("second", "active")])

    def test_volumes_are_attached_and_go_with_the_server_only_if_asked(self):
        kept, later = self.user.new_volume(), self.user.new_volume()
        disks = [
            mapping("image", self.image, boot_index=0, volume_size=1, delete_on_termination=True),
            mapping("volume", kept),
        ]
        server = self.user.boot("", block_device_mapping_v2=disks)
        self.assertEqual((self.user.server(server)["image"], self.admin.local_disks(server)), ("", []))
        path = f"servers/{server}/os-volume_attachments"
        self.assertEqual(
            self.user("POST", path, {"volumeAttachment": {"volumeId": later}})["volumeAttachment"]["device"], "/dev/vdc"
        )
        self.refused(400, "POST", path, {"volumeAttachment": {"volumeId": later}})
        self.user.settle(server)
        (attachment,) = self.user.volume(later)["attachments"]
        self.assertEqual((attachment["server_id"], attachment["host_name"]), (server, None))
        self.refused(409, "DELETE", f"/volume/v3/attachments/{attachment['attachment_id']}", says="compute API")
        root = self.user("GET", path)["volumeAttachments"][0]["volumeId"]
        self.refused(400, "DELETE", f"{path}/{root}", says="root device")
        self.user("DELETE", f"{path}/{later}")
        self.user.settle(server)
        self.assertEqual(self.user.volume(later)["status"], "available")
        self.user.remove(server)
        self.assertEqual(self.user.volume(kept)["status"], "available")
        eventually(lambda: {one["id"] for one in self.user.volumes()} == {kept, later}, "the root volume is deleted")

    def test_a_root_volume_must_be_bootable_unless_the_request_names_an_image(self):
        disks = [mapping("volume", self.user.new_volume(), boot_index=0)]
        self.refused(400, "POST", "servers", self.user.request("", block_device_mapping_v2=disks))
        server = self.user.server(self.user.boot(self.image, block_device_mapping_v2=disks))
        self.assertEqual([one["id"] for one in server["os-extended-volumes:volumes_attached"]], [disks[0]["uuid"]])

    def test_the_snapshot_of_a_volume_backed_server_boots(self):
        server = self.user.boot(
            "", block_device_mapping_v2=[mapping("volume", self.user.new_volume(imageRef=self.image), boot_index=0)]
        )
        image = self.saved(server)
        (stored,) = json.loads(image["block_device_mapping"])
        (root,) = self.user.server(self.user.boot(image["id"]))["os-extended-volumes:volumes_attached"]
        self.assertEqual(self.user.volume(root["id"])["snapshot_id"], stored["snapshot_id"])

    def test_an_attachment_is_updated_and_its_volume_extended(self):
        data, read_only = self.user.new_volume(), self.user.new_volume()
        self.user("POST", f"/volume/v3/volumes/{read_only}/action", {"os-update_readonly_flag": {"readonly": True}})
        disks = [mapping("volume", data, delete_on_termination=True), mapping("volume", read_only)]
        server = self.user.boot(self.image, block_device_mapping_v2=disks)
        path, keep = (
            f"servers/{server}/os-volume_attachments/{data}",
            {"volumeId": data, "delete_on_termination": False},
        )
        self.refused(403, "PUT", path, {"volumeAttachment": keep}, version="2.84")
        self.refused(403, "PUT", path, {"volumeAttachment": {**keep, "volumeId": read_only}})
        self.refused(501, "PUT", path, {"volumeAttachment": {"volumeId": read_only}}, user=self.admin)
        self.refused(400, "PUT", path, {"volumeAttachment": {**keep, "device": "/dev/vdz"}})
        self.assertTrue(self.user("GET", path)["volumeAttachment"]["delete_on_termination"])
        self.user("PUT", path, {"volumeAttachment": keep})

        def event(**tag):
            return {"events": [{"name": "volume-extended", "server_uuid": server, **tag}]}

        self.refused(403, "POST", "os-server-external-events", event(tag=data))
        self.refused(400, "POST", "os-server-external-events", event(tag=data), user=self.admin, version="2.50")
        for tag, code in (({}, 400), ({"tag": str(uuid.uuid4())}, 404)):
            self.assertEqual(self.admin("POST", "os-server-external-events", event(**tag))["events"][0]["code"], code)
        for volume, result in ((data, "Success"), (read_only, "Error")):
            self.admin("POST", "os-server-external-events", event(tag=volume))
            self.user.settle(server)
            action = self.user.actions(server)[0]
            self.assertEqual((action["action"], self.user.last_result(server)), ("extend_volume", result))
        shown = self.user("GET", f"servers/{server}/os-instance-actions/{action['request_id']}")["instanceAction"]
        self.assertIn("after a hard reboot", shown["events"][0]["details"])
        self.user.remove(server)
        self.assertEqual(self.user.volume(data)["status"], "available")

    def test_properties_that_no_host_acts_on_are_refused(self):
        server = self.user.boot(self.image)
        path, image = f"servers/{server}/action", self.admin.public_image()

        def patch(**operation):
            headers = {"X-Auth-Token": self.admin.token, "Content-Type": "application/openstack-images-v2.1-json-patch"}
            response = call(self.admin.port, "PATCH", f"/image/v2/images/{image}", json.dumps([operation]), headers)
            self.assertEqual(response.status, 200)

        properties = {
            "hw_firmware_type": "efi", "os_secure_boot": "required", "hw_tpm_version": "3.0", "hw_numa_nodes": "17",
            "hw_disk_bus": "virtio'/><x", "architecture": "aarch64", "hw_cpu_policy": "dedicated", "hw_cpu_cores": "x",
            "hw_mem_encryption": "true", "hypervisor_type": "vmware", "trait:HW_CPU_X86_SGX": "preferred",
        }  # fmt: skip
        for name, value in properties.items():
            patch(op="add", path=f"/{name}", value=value)
            self.refused(400, "POST", "servers", self.user.request(image), says=name)
            self.refused(400, "POST", path, {"rebuild": {"imageRef": image}}, says=name)
            self.refused(400, "POST", path, {"rescue": {"rescue_image_ref": image}}, says=name)
            patch(op="remove", path=f"/{name}")
        specs = {
            "hw:cpu_policy": "mixed", "hw:mem_page_size": "3GB", "pci_passthrough:alias": "gpu:1",
            "quota:cpu_quota": "5", "quota:vif_inbound_average": "x", "quota:disk_read_iops_sec": "-1",
            "quota:vif_inbound_avg": "1", "resources:VCPU": "two", "resources1:VCPU": "1",
            "capabilities:cpu_info:arch": "x86_64",
        }  # fmt: skip
        for name, value in specs.items():
            flavor = self.admin.flavor({name: value})
            self.refused(400, "POST", "servers", self.user.request(self.image, flavorRef=flavor), says=name)
            self.refused(400, "POST", path, {"resize": {"flavorRef": flavor}}, says=name)
        cramped = self.admin.flavor({f"hw:cpu_max_{level}": "1" for level in ("sockets", "cores", "threads")}, vcpus=2)
        self.refused(400, "POST", "servers", self.user.request(self.image, flavorRef=cramped), says="do not fit")
        self.refused(400, "POST", "servers", self.user.request(self.image, hints=["group"]), says="scheduler_hints")
        self.assertEqual((len(self.user.actions(server)), self.user.used()), (1, (1, 1, 512)))

        # A server of an earlier release may have any of them.
        stored = json.dumps({"properties": {"hw_numa_nodes": "2", "hw_cpu_cores": "x", "os_require_quiesce": "yes"}})
        self.store.sql("UPDATE server SET image = ? WHERE id = ?", stored, server)
        self.user.do(server, "reboot", type="HARD")
        self.user.do(server, "createImage", result="Error", name="not quiesced")
        self.assertIn("os_require_quiesce", self.user.actions(server)[0]["message"])
        patch(op="add", path="/trait:HW_CPU_X86_SGX", value="required")
        self.assertIn(
            "HW_CPU_X86_SGX", self.user.do(server, "rebuild", "ERROR", "Error", imageRef=image)["fault"]["message"]
        )

    def test_members_are_not_told_the_names_of_hosts(self):
        # The simulated host cannot make its guest's directory where a file is.
        server = self.user.boot(self.image)
        self.user.do(server, "os-stop", "SHUTOFF")
        private = self.store.data / "hypervisor/lib/simulated" / server / "private"
        shutil.rmtree(private)
        private.touch()
        self.addCleanup(private.unlink)
        shown = self.user.do(server, "reboot", "ERROR", "Error", type="HARD")
        self.assertEqual(
            {shown["fault"]["message"], self.user.actions(server)[0]["message"]}, {"The hypervisor has failed."}
        )
        self.assertIn(str(private), self.admin.server(server)["fault"]["message"])

    def test_a_failed_create_gives_everything_back(self):
        volume = self.user.new_volume()
        disks = [mapping("volume", volume, delete_on_termination=True), mapping("blank", volume_size=1)]
        # The host refuses so many vCPUs, which is the last step before the guest runs.
        self.admin("PUT", f"os-quota-sets/{self.user.project}", {"quota_set": {"cores": 256}})
        flavor = self.admin.flavor({"resources:VCPU": "1"}, vcpus=256)
        server = self.user.launch(self.image, flavorRef=flavor, block_device_mapping_v2=disks)
        self.assertIn("255 vCPUs", self.user.settle(server, "ERROR")["fault"]["message"])
        self.assert_released(server)
        self.assertEqual(self.user.used(), (0, 0, 0))
        self.refused(409, "POST", f"servers/{server}/action", {"reboot": {"type": "HARD"}})
        self.user.remove(server)
        eventually(
            lambda: [one["status"] for one in self.user.volumes()] == ["available"], "only the user's volume is left"
        )

    def test_deleting_cancels_a_create(self):
        image = self.admin.public_image()
        for server in [self.user.launch(image) for _ in range(3)]:
            self.user.remove(server)
            self.assert_released(server)

    def test_no_valid_host_names_the_constraint(self):
        group = self.user("POST", "os-server-groups", {"server_group": {"name": "g", "policy": "anti-affinity"}})
        apart = {"group": group["server_group"]["id"]}
        first = self.user.boot(self.image, hints=apart)
        cases = [
            ({"flavorRef": self.admin.flavor({"resources:VCPU": "9999"})}, "9999 VCPU free"),
            ({"flavorRef": self.admin.flavor({"aggregate_instance_extra_specs:ssd": "yes"})}, "ssd=yes"),
            ({"hints": apart}, "anti-affinity"),
            ({"hints": {"different_host": first}}, "different_host"),
        ]
        for fields, reason in cases:
            fault = self.user.settle(self.user.launch(self.image, **fields), "ERROR")["fault"]["message"]
            self.assertRegex(fault, f"^No valid host was found.*{reason}")

    def test_bad_requests_create_nothing(self):
        small, missing = self.admin.public_image(min_ram=4096), str(uuid.uuid4())
        cases = [
            {"name": ""}, {"name": " x"}, {"name": "x" * 256}, {"name": 1}, {"flavorRef": "none"},
            {"imageRef": missing}, {"security_groups": [{"name": "no"}]},
            {"imageRef": ""}, {"imageRef": small}, {"key_name": "none"}, {"user_data": "?"}, {"accessIPv4": "1.2.3"},
            {"metadata": {"<": "x"}}, {"tags": ["a,b"]}, {"min_count": 0}, {"min_count": 2, "max_count": 1},
            {"min_count": 2**62}, {"availability_zone": "mars"}, {"networks": [{"uuid": missing}]}, {"networks": 1},
            {"hints": {"group": missing}}, {"hints": {"query": "x"}}, {"unknown": 1},
            {"block_device_mapping_v2": [mapping("volume", missing)]}, {"block_device_mapping_v2": [mapping("blank")]},
            {"block_device_mapping_v2": [mapping("blank", volume_size=-(2**63))]},
        ]  # fmt: skip
        for fields in cases:
            self.refused(400, "POST", "servers", self.user.request(self.image, **fields))
        self.refused(400, "POST", "servers", self.user.request(self.image, description="x"), version="2.18")
        self.refused(403, "POST", "servers", self.user.request(self.image, host="one"))
        self.refused(406, "GET", "servers", version="2.999")
        self.assertEqual(self.user("GET", "servers")["servers"], [])

    def test_no_project_reaches_another(self):
        server, volume = self.user.boot(self.image), self.user.new_volume()
        stranger, reader = self.admin.new_user(), self.admin.new_user("reader", (self.user.name, self.user.project))
        console = {"remote_console": {"protocol": "vnc", "type": "novnc"}}
        reads = ["", "/metadata", "/tags", "/ips", "/os-interface", "/os-volume_attachments", "/os-instance-actions"]
        writes = [
            ("PUT", "", {"server": {"name": "x"}}), ("DELETE", "", None), ("POST", "/remote-consoles", console),
            ("POST", "/action", {"os-stop": None}), ("POST", "/action", {"os-getConsoleOutput": {}}),
            ("POST", "/action", {"createImage": {"name": "x"}}), ("PUT", "/metadata", {"metadata": {}}),
        ]  # fmt: skip
        for path in reads:
            reader("GET", f"servers/{server}{path}")
            self.refused(404, "GET", f"servers/{server}{path}", user=stranger)
        for method, path, body in writes:
            self.refused(404, method, f"servers/{server}{path}", body, user=stranger)
            self.refused(403, method, f"servers/{server}{path}", body, user=reader)
        self.assertEqual(stranger("GET", "servers")["servers"], [])
        for item in (volume, self.admin.local_disks(server)[0]["id"]):
            body = stranger.request(self.image, block_device_mapping_v2=[mapping("volume", item)])
            self.refused(400, "POST", "servers", body, user=stranger)
        for path in ("servers?all_tenants=1", "os-hypervisors", "os-services", "os-migrations", "os-aggregates"):
            self.refused(403, "GET", path, user=stranger)
        self.refused(403, "GET", f"os-quota-sets/{self.user.project}", user=stranger)
        self.refused(400, "POST", "/volume/v3/volumes", {"volume": {"size": 1, "id": str(uuid.uuid4())}})
        token = self.user("POST", f"servers/{server}/remote-consoles", console)["remote_console"]["url"].split(
            "token="
        )[1]
        self.assertEqual(self.admin("GET", f"os-console-auth-tokens/{token}")["console"]["instance_uuid"], server)
        self.user.remove(server)
        self.refused(404, "GET", f"os-console-auth-tokens/{token}", user=self.admin)

    def test_lists_filter_and_page(self):
        request = self.user.request(self.image, name="web", max_count=3, tags=["a"], return_reservation_id=True)
        reservation = self.user("POST", "servers", request)["reservation_id"]
        servers = [one["id"] for one in self.user("GET", f"servers?reservation_id={reservation}")["servers"]]
        for server in servers:
            self.user.settle(server)
        self.user("PUT", f"servers/{servers[0]}/tags/b")
        self.user.do(servers[1], "os-stop", "SHUTOFF")
        self.user.remove(servers[2])
        cases = {
            "": [3, 2], "name=b-[12]$": [2], "status=SHUTOFF": [2], "tags=a,b": [3], "not-tags-any=b": [2],
            "limit=1": [3], "limit=0": [], "changes-since=2020-01-01": [3, 2, 1],
            f"marker={servers[0]}": [2], "sort_key=display_name&sort_dir=asc": [2, 3],
            "name=web&limit=1": [3], f"name=web&limit=1&marker={servers[0]}": [2], "vm_state=stopped": [2],
            "power_state=1": [3], "availability_zone=nova": [3, 2], "progress=1": [], "created_at=2020-01-01": [],
            f"launched_at={self.user.server(servers[1])['OS-SRV-USG:launched_at']}": [2],
        }  # fmt: skip
        for query, numbers in cases.items():
            names = [one["name"] for one in self.user("GET", f"servers/detail?{query}")["servers"]]
            self.assertEqual(names, [f"web-{number}" for number in numbers], query)
        for query in ("name=(", "status=bad", "limit=-1", "marker=x", "changes-since=x", "sort_key=x", "bad=1"):
            self.refused(400, "GET", f"servers?{query}")
        self.refused(400, "GET", "servers?" + "&".join(["status=ACTIVE"] * 101), says="number of query parameters")
        self.assertEqual(len(self.user("GET", "servers?vm_state=stopped", version="2.82")["servers"]), 2)
        old = self.user("GET", f"servers/{servers[0]}", version="2.1")["server"]
        self.assertEqual((old["flavor"]["id"], {"tags", "locked", "description"} & set(old)), ("1", set()))


class RaceTests(ComputeTestCase):
    def launch_together(self, count, **fields):
        with concurrent.futures.ThreadPoolExecutor(count) as pool:
            return list(
                pool.map(
                    lambda _: self.user.send("POST", "servers", self.user.request(self.image, **fields)), range(count)
                )
            )

    def test_quota_is_exact(self):
        self.admin("PUT", f"os-quota-sets/{self.user.project}", {"quota_set": {"cores": 3}})
        self.assertEqual(sorted(one.status for one in self.launch_together(8)), [202] * 3 + [403] * 5)

    def test_as_many_servers_are_made_as_the_quota_allows(self):
        self.admin("PUT", f"os-quota-sets/{self.user.project}", {"quota_set": {"cores": 2}})
        self.user.launch(self.image, max_count=1000)
        self.assertEqual(self.user.used()[0], 2)

    def test_a_host_is_never_overcommitted(self):
        provider = self.admin("GET", "os-hypervisors")["hypervisors"][0]["id"]
        self.admin("PUT", "/placement/resource_classes/CUSTOM_SEAT")
        path = f"/placement/resource_providers/{provider}/inventories"
        inventories = self.admin("GET", path)
        inventories["inventories"]["CUSTOM_SEAT"] = {"total": 3}
        self.admin("PUT", path, inventories)
        responses = self.launch_together(8, flavorRef=self.admin.flavor({"resources:CUSTOM_SEAT": "1"}))
        statuses = [self.user.settle(json.loads(one.body)["server"]["id"], None)["status"] for one in responses]
        self.assertEqual(sorted(statuses), ["ACTIVE"] * 3 + ["ERROR"] * 5)


class RestartTests(ComputeTestCase):
    def test_jobs_and_guests_survive_a_kill(self):
        running, stopped, doomed, resized = (self.user.boot(self.image) for _ in range(4))
        self.user.do(stopped, "os-stop", "SHUTOFF")
        larger = self.admin.flavor(disk=2)
        self.user("POST", "servers", self.user.request(self.image, name="new", min_count=3))
        self.user("POST", f"servers/{resized}/action", {"resize": {"flavorRef": larger}})
        self.user("DELETE", f"servers/{doomed}")
        self.store.kill()
        self.store.start()
        for server in self.user("GET", "servers?name=new")["servers"]:
            self.user.settle(server["id"])
            self.assertEqual((self.admin.claims(server["id"]), len(self.admin.local_disks(server["id"]))), (TINY, 1))
        self.user.settle(resized, "VERIFY_RESIZE")
        eventually(lambda: self.user.status("GET", f"servers/{doomed}") == 404, "the deletion ends", DEADLINE_SECONDS)
        self.assert_released(doomed)
        # The test driver's guests die with the process, as real ones do with their host.
        eventually(
            lambda: self.admin.status("GET", f"servers/{running}/diagnostics") == 200,
            "the guest is back",
            DEADLINE_SECONDS,
        )
        self.assertEqual(
            [(one["status"], one[TASK]) for one in map(self.user.server, (running, stopped))],
            [("ACTIVE", None), ("SHUTOFF", None)],
        )

    def test_a_restart_keeps_the_operators_inventory_and_encrypts_old_passwords(self):
        new, old = (self.user.boot(self.image, config_drive=True, adminPass="swordfish") for _ in range(2))
        provider = self.admin("GET", "os-hypervisors")["hypervisors"][0]["id"]
        path = f"/placement/resource_providers/{provider}/inventories"
        self.admin("PUT", "/placement/resource_classes/CUSTOM_LICENCE")
        body = self.admin("GET", path)
        body["inventories"]["MEMORY_MB"].update(reserved=16384, step_size=2)
        body["inventories"]["VCPU"].update(allocation_ratio=1.0, max_unit=8)
        body["inventories"]["CUSTOM_LICENCE"] = {"total": 2}
        wanted = self.admin("PUT", path, body)["inventories"]
        # What the host had before: a little more memory, and half of the processors.
        body = self.admin("GET", path)
        body["inventories"]["MEMORY_MB"].update(total=(256 << 10) + 3, max_unit=(256 << 10) + 3)
        body["inventories"]["VCPU"].update(total=32)
        self.admin("PUT", path, body)
        self.store.stop()
        self.store.sql("UPDATE compute_host SET ram = ram + 3, vcpus = 32")
        self.store.sql("UPDATE server SET admin_pass = 'swordfish', encrypted_admin_pass = NULL WHERE id = ?", old)
        self.assertNotIn("swordfish", str(self.store.sql("SELECT * FROM server WHERE id = ?", new)))
        self.store.start()
        self.assertEqual(self.admin("GET", path)["inventories"], wanted)
        eventually(
            lambda: "swordfish" not in str(self.store.sql("SELECT * FROM server")), "it is encrypted", DEADLINE_SECONDS
        )
        self.assertEqual(
            self.store.sql("SELECT count(encrypted_admin_pass) FROM server WHERE id IN (?, ?)", new, old), [(2,)]
        )
        self.user.do(old, "reboot", type="HARD")


class AdministrationTests(ComputeTestCase):
    def test_private_flavors(self):
        flavor = self.admin.flavor({"hw:x": "1"}, **{"os-flavor-access:is_public": False})
        self.refused(404, "GET", f"flavors/{flavor}")
        self.refused(400, "POST", "servers", self.user.request(self.image, flavorRef=flavor))
        self.admin("POST", f"flavors/{flavor}/action", {"addTenantAccess": {"tenant": self.user.project}})
        server = self.user.boot(self.image, flavorRef=flavor)
        self.admin("DELETE", f"flavors/{flavor}")
        self.assertEqual(self.user.do(server, "reboot", type="HARD")["flavor"]["extra_specs"], {"hw:x": "1"})
        self.refused(
            409, "POST", "flavors", {"flavor": {"name": "m1.tiny", "vcpus": 1, "ram": 1, "disk": 0}}, user=self.admin
        )

    def test_key_pairs_agree_with_openssh_and_openssl(self):
        key = self.user("POST", "os-keypairs", {"keypair": {"name": "made"}})["keypair"]
        path = self.store.scratch / "key"
        path.touch(0o600)
        path.write_text(key["private_key"])
        public = subprocess.check_output(["ssh-keygen", "-y", "-f", path], text=True)
        self.assertEqual(public.split()[:2], key["public_key"].split()[:2])
        self.assertIn(
            key["fingerprint"],
            subprocess.check_output(["ssh-keygen", "-l", "-E", "md5", "-f", "-"], input=public, text=True),
        )
        certificate = self.user("POST", "os-keypairs", {"keypair": {"name": "x", "type": "x509"}})["keypair"]
        shown = subprocess.check_output(
            ["openssl", "x509", "-noout", "-fingerprint", "-sha1"], input=certificate["public_key"], text=True
        )
        self.assertIn(certificate["fingerprint"], shown.lower())
        truncated = "ssh-rsa " + base64.b64encode(base64.b64decode(public.split()[1])[:-1]).decode()
        for bad in ("", "ssh-rsa", truncated, public.replace("ssh-rsa", "ssh-dss")):
            self.refused(400, "POST", "os-keypairs", {"keypair": {"name": "bad", "public_key": bad}})
        self.refused(409, "POST", "os-keypairs", {"keypair": {"name": "made", "public_key": public}})
        self.refused(404, "GET", "os-keypairs/made", user=self.admin)

    def test_images_to_cache_must_exist(self):
        aggregate = self.admin("POST", "os-aggregates", {"aggregate": {"name": "a"}})["aggregate"]["id"]
        path = f"os-aggregates/{aggregate}/images"
        for images, status in (([self.image], 202), ([], 400), ([self.image] * 2, 400), ([str(uuid.uuid4())], 400)):
            self.refused(status, "POST", path, {"cache": [{"id": image} for image in images]}, user=self.admin)

    def check_the_zones_of_copies(self, volume):
        """Snapshots and backups are in their volume's zone, unless a backup is given another."""

        def create(kind, **fields):
            made = self.user("POST", f"/volume/v3/{kind}s", {kind: {"volume_id": volume, **fields}})[kind]
            path = f"/volume/v3/{kind}s/{made['id']}"
            eventually(lambda: self.user("GET", path)[kind]["status"] == "available", f"the {kind} is available", 60)
            return self.user("GET", path)[kind]

        snapshot = create("snapshot")["id"]
        for zone, expected in (("east", [snapshot]), ("nova", [])):
            found = self.user("GET", f"/volume/v3/snapshots?volume_id={volume}&availability_zone={zone}")["snapshots"]
            self.assertEqual([one["id"] for one in found], expected)
        self.assertEqual(create("backup")["availability_zone"], "east")
        self.assertEqual(create("backup", availability_zone="nova")["availability_zone"], "nova")

    def test_zones_and_disabled_hosts(self):
        self.run_client("aggregate create --zone east rack")
        self.run_client("aggregate add host rack one")
        server = self.user.boot(self.image, availability_zone="east")
        self.assertEqual(self.user.server(server)["OS-EXT-AZ:availability_zone"], "east")
        volumes = "/volume/v3/volumes"
        volume = self.user("POST", volumes, {"volume": {"size": 1, "availability_zone": "east"}})["volume"]
        found = self.user("GET", f"{volumes}/detail?availability_zone=east")["volumes"]
        self.assertEqual([(one["id"], one["availability_zone"]) for one in found], [(volume["id"], "east")])
        self.assertEqual(self.user.status("POST", volumes, {"volume": {"size": 1, "availability_zone": "west"}}), 400)
        self.check_the_zones_of_copies(self.user.new_volume(availability_zone="east"))
        fault = self.user.settle(self.user.launch(self.image, availability_zone="nova"), "ERROR")["fault"]
        self.assertIn("availability zone nova", fault["message"])
        self.assertIn("must stay in their zone", self.openstack("aggregate", "remove", "host", "rack", "one", status=1))
        self.run_client("compute service set --disable --disable-reason repairs one nova-compute")
        self.addCleanup(self.run_client, "compute service set --enable one nova-compute")
        self.assertIn("up and enabled", self.user.settle(self.user.launch(self.image), "ERROR")["fault"]["message"])

    def test_the_client_shows_everything(self):
        self.run_client("flavor create --ram 64 --property a=b small")
        self.run_client("server group create --policy affinity together")
        self.run_client("quota set --cores 7 admin")
        self.assertIn({"Resource": "cores", "Limit": 7}, self.run_client("quota show --compute admin"))
        self.assertEqual(self.run_client("flavor show small")["properties"], {"a": "b"})
        self.assertEqual(self.run_client("hypervisor show one")["state"], "up")
        self.assertEqual(self.run_client("compute service list -f json")[0]["Host"], "one")
        for command in ("availability zone list --compute --long", "server group list", "limits show --absolute"):
            self.assertTrue(self.run_client(command), command)


class WithoutHostTests(unittest.TestCase):
    def test_the_api_runs_without_a_hypervisor(self):
        store = Cloud().start()
        self.addCleanup(store.remove)
        admin = ComputeAPI(store, store.cloud_port)
        self.assertEqual(admin("GET", "os-hypervisors")["hypervisors"], [])
        server = admin.launch(admin.public_image())
        self.assertIn("no compute host is up", admin.settle(server, "ERROR")["fault"]["message"])
        admin.remove(server)
