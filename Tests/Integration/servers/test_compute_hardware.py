"""The firmware volume, buses, CDs and OVAs of servers, on libvirt's test driver."""
# run.py: level=ci part=cloud

import json
import tarfile

from harness import ova
from harness.volume_export import Export

from servers import test_compute
from servers.test_compute import mapping


class HardwareTests(test_compute.ComputeTestCase):
    def guest_disks(self, server):
        """What the host was told to give the guest."""
        record = self.store.data / "hypervisor/lib/simulated" / server / "private/guest.json"
        return json.loads(record.read_text())["disks"]

    def firmware_volumes(self, server):
        return [one["id"] for one in self.admin.local_disks(server) if one["name"].endswith("firmware")]

    def attach(self, server):
        request = {"volumeAttachment": {"volumeId": self.user.new_volume()}}
        self.user("POST", f"servers/{server}/os-volume_attachments", request)
        self.user.settle(server, None)

    def test_the_firmware_volume_comes_and_goes_with_what_needs_it(self):
        server = self.user.boot(self.image)
        self.user.do(server, "resize", "VERIFY_RESIZE", flavorRef=self.admin.flavor({"hw:tpm_version": "2.0"}))
        self.user.do(server, "confirmResize")
        (first,) = self.firmware_volumes(server)
        self.user.do(server, "rescue", "RESCUE")
        self.assertEqual([one["device"] for one in self.guest_disks(server)], ["vda", "vdb", "firmware"])
        self.user.do(server, "unrescue")
        self.assertEqual((self.guest_disks(server)[-1]["volume_id"], self.user.volumes()), (first, []))
        self.user.do(server, "rebuild", imageRef=self.admin.public_image(hw_firmware_type="uefi"))
        (second,) = self.firmware_volumes(server)
        self.assertNotEqual(second, first)
        self.user.remove(server)
        self.assert_released(server)

    def test_firmware_that_cannot_exist_is_refused(self):
        secure = {"hw_firmware_type": "uefi", "os_secure_boot": "required"}
        for properties, specs, says in (
            ({}, {"os:secure_boot": "required"}, "hw_firmware_type=uefi"),
            (secure | {"hw_machine_type": "pc"}, {}, "q35"),
            (secure, {"os:secure_boot": "disabled"}, "contradicts"),
            ({"hw_tpm_version": "1.2"}, {"hw:tpm_version": "2.0"}, "contradicts"),
            ({"hw_tpm_version": "1.2"}, {"hw:tpm_model": "tpm-crb"}, "needs version 2.0"),
            ({"hw_machine_type": "q35", "hw_disk_bus": "ide"}, {}, "no IDE bus"),
        ):
            request = self.user.request(self.admin.public_image(**properties), flavorRef=self.admin.flavor(specs))
            self.refused(400, "POST", "servers", request, says=says)

    def test_disks_keep_their_buses(self):
        root = mapping("image", self.image, boot_index=0, destination_type="local", disk_bus="sata")
        server = self.user.boot(self.image, block_device_mapping_v2=[root])
        self.attach(server)
        self.user.do(server, "os-stop", "SHUTOFF")
        self.attach(server)
        other = self.admin.public_image(hw_disk_bus="scsi")
        self.user.do(server, "rebuild", "SHUTOFF", imageRef=other)
        self.user.do(server, "rescue", "RESCUE", rescue_image_ref=self.admin.public_image(hw_disk_bus="ide"))
        self.assertEqual([one["bus"] for one in self.guest_disks(server)], ["ide", "sata", "virtio", "sata"])

    def test_disks_can_be_on_different_buses(self):
        disks = [mapping("blank", volume_size=1, disk_bus=bus) for bus in ("scsi", "virtio", "sata")]
        server = self.user.boot(self.image, block_device_mapping_v2=disks)
        buses = [one.get("bus") or "virtio" for one in self.guest_disks(server)]
        self.assertEqual(buses, ["virtio", "scsi", "virtio", "sata"])

    def test_an_ide_volume_keeps_a_server_from_q35(self):
        uefi = self.admin.public_image(hw_firmware_type="uefi")
        server = self.user.boot(self.admin.public_image(hw_disk_bus="ide"))
        self.user.do(server, "os-stop", "SHUTOFF")
        self.attach(server)
        for action in ({"rebuild": {"imageRef": uefi}}, {"rescue": {"rescue_image_ref": uefi}}):
            self.assertEqual(self.user.status("POST", f"servers/{server}/action", action), 400)
        (attached,) = self.user.settle(server, "SHUTOFF")["os-extended-volumes:volumes_attached"]
        self.user("DELETE", f"servers/{server}/os-volume_attachments/{attached['id']}")
        self.user.settle(server, None)
        self.user.do(server, "rebuild", "SHUTOFF", imageRef=uefi)

    def test_a_server_that_boots_from_a_cd_volume_boots_from_its_disk_after_an_eject(self):
        cdrom = mapping("image", self.image, boot_index=0, volume_size=1, device_type="cdrom")
        server = self.user.boot("", block_device_mapping_v2=[cdrom])
        (shown,) = self.user("GET", f"servers/{server}/cdroms")["cdroms"]
        path = f"servers/{server}/cdroms/{shown['id']}"
        self.refused(400, "DELETE", path, says="no other disk")
        self.refused(404, "DELETE", path, user=self.admin.new_user())
        self.attach(server)
        self.user("DELETE", path)
        self.user.settle(server)
        self.refused(404, "DELETE", path)
        self.user.do(server, "reboot", type="HARD")
        (disk,) = self.guest_disks(server)
        self.assertEqual((disk["boot_index"], self.user.volume(shown["volume_id"])["status"]), (0, "available"))
        self.refused(400, "DELETE", f"servers/{server}/os-volume_attachments/{disk['volume_id']}", says="root device")

    def upload(self, contents, **fields):
        image = self.admin.public_image(contents, disk_format="vmdk", container_format="ova", **fields)
        return self.admin("GET", f"/image/v2/images/{image}")

    def assert_holds(self, volume, byte):
        clone = self.admin.new_volume(source_volid=volume, size=None)
        export = Export(self.store.data, clone, "--read-only").start()
        self.addCleanup(export.kill)
        self.assertEqual(export.io(f"read -P {ord(byte)} 0 4096", read_only=True), "")

    def test_an_ova_becomes_a_server_with_its_disks_and_firmware(self):
        settings = {"firmware": "efi", "bootOptions.efiSecureBootEnabled": "true"}
        tpm = ova.item(1, InstanceID=20, ResourceSubType="vmware.vtpm")
        files = ova.vmware(ova.vmdk(b"a" * 4096), ova.vmdk(b"b" * 4096), "windows2019srv_64Guest", settings, tpm)
        image = self.upload(ova.archive(files))
        expected = {
            "hw_firmware_type": "uefi", "os_secure_boot": "required", "hw_tpm_version": "2.0", "os_type": "windows",
            "hw_disk_bus": "sata", "hw_vif_model": "e1000e", "min_ram": 64, "ova_vcpus": "2", "virtual_size": 1 << 20,
        }  # fmt: skip
        self.assertEqual({name: image.get(name) for name in expected}, expected)
        server = self.user.boot(image["id"])
        root, second, empty, firmware = self.guest_disks(server)
        self.assert_holds(root["volume_id"], "a")
        self.assert_holds(second["volume_id"], "b")
        self.assertEqual((self.user.volume(empty["volume_id"])["size"], firmware["device"]), (2, "firmware"))
        for number in ("0", "3", "4", "x"):
            request = {"volume": {"size": 2, "imageRef": image["id"], "metadata": {"ova_disk": number}}}
            self.refused(400, "POST", "/volume/v3/volumes", request, says="ova_disk")
        self.user.remove(server)
        self.assertEqual([one for one in self.user.volumes() if one["status"] != "deleting"], [])

    def test_the_forms_of_an_ova_are_read_alike(self):
        disk = ova.vmdk(b"a")
        files = ova.virtualbox(disk)
        plain = {name: data for name, data in files.items() if not name.endswith(".mf")}
        descriptor = plain["My machine.ovf"].decode()
        long = ova.virtualbox(disk, "é" * 80)
        forms = [
            ova.archive(files), ova.archive(dict(reversed(files.items()))), ova.archive(long, tarfile.GNU_FORMAT),
            ova.archive(long, tarfile.PAX_FORMAT), ova.archive({f"./{name}": data for name, data in files.items()}),
            ova.archive({"._My machine.ovf": b"\0\5", **files}),
            ova.archive(plain | {"My machine.ovf": descriptor.encode("utf-16")}),
            ova.archive(files | {"My machine.mf": files["My machine.mf"].decode().encode("utf-16")}),
        ]  # fmt: skip
        for unit, quantity in (("byte * 2^20", 128), ("byte*2^10", 128 << 10), ("KiloBytes", 128 << 10)):
            text = descriptor.replace("MegaBytes", unit).replace(">128<", f">{quantity}<")
            forms.append(ova.archive(plain | {"My machine.ovf": text.encode()}))
        for form in forms:
            image = self.upload(form)
            shown = [image.get(name) for name in ("min_ram", "hw_firmware_type", "hw_disk_bus", "hw_vif_model")]
            self.assertEqual(shown, [128, "uefi", "sata", "e1000"])
        image = self.upload(forms[0], hw_disk_bus="virtio", min_ram=64)
        self.assertEqual((image["hw_disk_bus"], image["min_ram"]), ("virtio", 64))

    def test_a_damaged_ova_is_refused_and_an_unusable_one_names_its_problem(self):
        disk = ova.vmdk(b"a")
        files = ova.virtualbox(disk, "vm")
        whole, plain = ova.archive(files), {"vm.ovf": files["vm.ovf"], "vm-disk001.vmdk": disk}

        def edited(old, new):
            return ova.archive(plain | {"vm.ovf": files["vm.ovf"].replace(old, new)})

        image = self.user("POST", "/image/v2/images", {"disk_format": "vmdk", "container_format": "ova"})["id"]
        for contents, says in (
            (b"", "other files"),
            (whole[:10000], "cut short"),
            (ova.archive(files | {"vm-disk001.vmdk": ova.vmdk(b"b")}), "checksum in the manifest"),
            (ova.archive(plain | {"vm-disk001.vmdk": disk.replace(b"SPARSE ", b"FLAT   ")}), "other files"),
            (ova.archive(plain | {"vm-disk001.vmdk": b"x" * 600}), "not vmdk"),
        ):
            self.refused(415, "PUT", f"/image/v2/images/{image}/file", contents, says=says)
        for contents, says in (
            (disk, "not an uncompressed tar"),
            (ova.archive({"vm-disk001.vmdk": disk}), "no .ovf descriptor"),
            (ova.archive({"vm.ovf": files["vm.ovf"]}), "does not have the file vm-disk001.vmdk"),
            (ova.archive(files | {"vm.mf": b"MD5(vm.ovf)= 00"}), "SHA1, SHA256 or SHA512"),
            (edited(b"</Envelope>", b""), "not valid XML"), (edited(b"?>", b"?><!DOCTYPE a>"), "DOCTYPE"),
            (edited(b"MegaBytes", b"pages"), "unknown unit"), (edited(b">128<", b">9223372036854775807<"), "64 TiB"),
            (edited(b"<File ", b'<File ovf:compression="gzip" '), "gzipped"),
            (edited(b"/disk/vmdisk1", b"/disk/other"), "does not have the disk other"),
            (edited(b"</Envelope>", b"<VirtualSystem/></Envelope>"), "one virtual machine"),
        ):  # fmt: skip
            stored = self.upload(contents)["id"]
            self.refused(400, "POST", "servers", self.user.request(stored), says=says)
            self.refused(400, "POST", "/volume/v3/volumes", {"volume": {"size": 1, "imageRef": stored}}, says=says)
        shown = self.user("GET", f"/image/v2/images/{image}")
        self.assertEqual((shown["status"], shown["size"], shown.get("hw_disk_bus")), ("queued", None, None))
