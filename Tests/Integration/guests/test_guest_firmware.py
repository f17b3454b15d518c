"""A guest with Secure Boot and a TPM on two hosts: its UEFI variables and its TPM's memory follow it everywhere."""
# run.py: level=test part=guests

import json
import unittest

from harness import isolation
from harness.compute_api import HOST
from harness.guests import BOOT_SECONDS, GUEST, GuestAPI, Shell
from harness.mode import IS_FULL
from harness.network_hosts import run
from harness.ringfort import ringfort
from harness.two_hosts import TwoHosts
from harness.volume_export import Export
from harness.waiting import eventually

VARIABLES = "/sys/firmware/efi/efivars"
VENDOR = "5c1f7d0e-8a43-4b6e-9d21-0f3a6b7c8d90"
# Codes, handles and the empty password session of TPM 2.0 (TCG's specification, parts 2 and 3).
NV_DEFINE_SPACE, NV_WRITE, NV_READ = "0000012a", "00000137", "0000014e"
OWNER, INDEX, SESSION = "40000001", "01500000", "00000009 40000009 0000 00 0000"


def setUpModule():
    if not IS_FULL:
        raise unittest.SkipTest("two hypervisors, a broker and three UEFI boots")
    isolation.enter()


class FirmwareTests(unittest.TestCase):
    def setUp(self):
        hosts = TwoHosts(self.addCleanup)
        self.one, self.two = hosts.one, hosts.two
        self.api = api = GuestAPI(self.one, hosts.port)
        network, key = api.network(), api.key_pair()
        api.allow_ingress()
        probe = api.neutron("port", network_id=network)
        ringfort("host", "plug", probe["id"], "--namespace", "probe", "--data", self.one.data)
        run("ip", "-n", "probe", "address", "add", f"{probe['fixed_ips'][0]['ip_address']}/24", "dev", "eth0")
        properties = {"hw_firmware_type": "uefi", "os_secure_boot": "required", "hw_tpm_version": "2.0"}
        image = api.public_image((GUEST / "guest-uefi.qcow2").read_bytes(), disk_format="qcow2", **properties)
        flavor = api.flavor({"hw:vif_multiqueue_enabled": "true"}, ram=256, vcpus=2)
        fields = {"networks": [{"uuid": network}], "key_name": "key", "config_drive": True}
        self.server = api.boot(image, flavorRef=flavor, host="one", **fields)
        address = api.ports(f"device_id={self.server}")[0]["fixed_ips"][0]["ip_address"]
        self.ssh = Shell(address, key, prefix=("ip", "netns", "exec", "probe"))
        self.wait_for_boot()

    def wait_for_boot(self):
        self.api.wait_for_console(self.server, seconds=2 * BOOT_SECONDS)
        self.ssh(f"modprobe efivarfs; grep -q efivarfs /proc/mounts || mount -t efivarfs none {VARIABLES}")
        self.ssh("test -e /dev/tpm0 || modprobe tpm_tis")

    def tpm(self, *fields):
        """Sends a command that has a session, and returns the parameters of its response."""
        body = bytes.fromhex(" ".join(fields))
        command = b"\x80\x02" + (len(body) + 6).to_bytes(4) + body
        script = "exec 3<>/dev/tpm0; dd if=/tmp/command bs=4096 >&3; dd bs=4096 count=1 <&3 | xxd -p"
        response = bytes.fromhex(self.ssh(f"echo {command.hex()} | xxd -r -p > /tmp/command; {script}"))
        self.assertEqual(response[6:10], bytes(4), response.hex())
        return response[14:-5]

    def remember(self, word):
        """Stores eight letters in a new UEFI variable, and in the TPM."""
        self.ssh(f"printf '\\x07\\x00\\x00\\x00{word}' > /tmp/value; dd if=/tmp/value of={VARIABLES}/{word}-{VENDOR}")
        self.tpm(NV_WRITE, OWNER, INDEX, SESSION, "0008", word.encode().hex(), "0000")

    def assert_remembers(self, *words):
        for word in words:
            self.assertEqual(self.ssh(f"cat {VARIABLES}/{word}-{VENDOR} | tail -c 8"), word)
        self.assertEqual(self.tpm(NV_READ, OWNER, INDEX, SESSION, "0008 0000")[2:].decode(), words[-1])

    def is_stored(self, word):
        """Whether the current copies of both files have the word, in a clone of the firmware volume."""
        (volume,) = [one["id"] for one in self.api.local_disks(self.server) if one["name"].endswith("firmware")]
        export = Export(self.one.data, self.api.new_volume(source_volid=volume), "--read-only").start()
        self.addCleanup(export.kill)
        copy = self.one.data.parent / "firmware"
        run("qemu-img", "dd", "-f", "raw", "bs=1M", "count=9", f"if={export.uri}", f"of={copy}")
        contents = copy.read_bytes()
        places = {"secure-variables": 3, "tpm/tpm2-00.permall": 7}
        files = json.loads(contents[:4096].rstrip(b"\0"))["files"]
        current = [contents[(places[one["name"]] + one["slot"]) << 20 :][: one["size"]] for one in files]
        return [word.encode() in file for file in current] == [True, True]

    def test_the_state_survives_every_move(self):
        api, server, ssh = self.api, self.server, self.ssh
        self.assertEqual(ssh(f"cat {VARIABLES}/SecureBoot-* | tail -c 1 | xxd -p"), "01")
        self.assertEqual(ssh("ls -d /sys/class/net/eth0/queues/rx-* | wc -l"), "2")
        self.tpm(NV_DEFINE_SPACE, OWNER, SESSION, "0000 000e", INDEX, "000b 00020002 0000 0008")
        self.remember("at-first")
        api.do(server, "suspend", "SUSPENDED")
        api.do(server, "resume")
        self.assertEqual(api.do(server, "os-migrateLive", host=None, block_migration="auto")[HOST], "two")
        self.assert_remembers("at-first")

        # Host two is cut off, so the guest's processes there get no chance to save anything.
        self.remember("migrated")
        eventually(lambda: self.is_stored("migrated"), "the state is in the store", BOOT_SECONDS, pause=1)
        run("nft", "table ip cut { chain in { type filter hook prerouting priority -300; iifname nodes drop; }; }")
        self.addCleanup(run, "nft", "delete table ip cut")
        (service,) = api("GET", "os-services?host=two")["services"]
        api("PUT", f"os-services/{service['id']}", {"forced_down": True})
        self.assertEqual(api.do(server, "evacuate")[HOST], "one")
        self.wait_for_boot()
        self.assert_remembers("at-first", "migrated")

        self.remember("moved-on")
        api.do(server, "shelve", "SHELVED_OFFLOADED")
        api.do(server, "unshelve")
        self.wait_for_boot()
        self.assert_remembers("at-first", "migrated", "moved-on")
        api.remove(server)
        self.assertEqual(api.local_disks(server), [])
