"""A real guest on two hosts: it writes a counter to a volume through live migrations and an evacuation.

During the migrations fio also overwrites another part of the volume at random, and verifies it in order.
"""
# run.py: level=test part=guests

import os
import re
import shutil
import subprocess
import unittest

import websocket
from harness import isolation
from harness.compute_api import HOST
from harness.guests import BOOT_SECONDS, GuestAPI, Shell
from harness.mode import IS_FULL
from harness.ringfort import ringfort
from harness.two_hosts import SECOND, TwoHosts
from harness.waiting import eventually

# Sector N gets the number N, which is printed once it has been flushed.
COUNTER = """
n=0
while printf '%0511d\\n' $n | dd of=/dev/vdb bs=512 seek=$n conv=fsync 2>/dev/null; do
    echo "flushed $n." > /dev/console; n=$((n + 1)); usleep 100000
done
echo 'the counter has failed' > /dev/console
"""

# The pattern tells an older version of a block from the present one.
VERIFIER = """
fio="/fio/ld-linux-x86-64.so.2 --library-path /fio /fio/fio --name=verify --thread --filename=/dev/vdb --offset=512M
    --size=2M --bs=4k --direct=1 --verify=pattern --verify_fatal=1 --verify_state_save=0"
turn=1
while :; do
    pattern=--verify_pattern=$(printf 0x%04x $turn)%o
    $fio $pattern --rw=randwrite --randseed=$turn --fsync=64 --do_verify=0 && $fio $pattern --rw=read ||
        { echo 'fio has failed' > /dev/console; exit; }
    echo "verified $turn." > /dev/console; turn=$((turn + 1))
done
"""


def setUpModule():
    if not IS_FULL:
        raise unittest.SkipTest("two hypervisors, a broker and two boots")
    isolation.enter()


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True, stdout=subprocess.DEVNULL)


class TwoHostTests(unittest.TestCase):
    def setUp(self):
        hosts = TwoHosts(self.addCleanup)
        self.one, self.two, self.database = hosts.one, hosts.two, hosts.database
        self.api = GuestAPI(self.one, hosts.port)

    def new_volume(self):
        return self.api.new_volume()

    def boot(self):
        """Starts the guest on host two, and a namespace on its network on host one."""
        api = self.api
        network, key = api.network(), api.key_pair()
        api.allow_ingress()
        probe = api.neutron("port", network_id=network)
        ringfort("host", "plug", probe["id"], "--namespace", "probe", "--data", self.one.data)
        shell(f"ip -n probe address add {probe['fixed_ips'][0]['ip_address']}/24 dev eth0")
        self.volume = self.new_volume()
        disk = {"source_type": "volume", "destination_type": "volume", "uuid": self.volume}
        fields = {"networks": [{"uuid": network}], "key_name": "key", "block_device_mapping_v2": [disk]}
        self.server = api.boot(api.tiny_image(), flavorRef=api.flavor(ram=256), host="two", config_drive=True, **fields)
        self.address = api.ports(f"device_id={self.server}")[0]["fixed_ips"][0]["ip_address"]
        self.ssh = Shell(self.address, key, prefix=("ip", "netns", "exec", "probe"))
        api.wait_for_console(self.server)

    def start_fio(self):
        """Copies this machine's fio and its libraries into the guest."""
        program = shutil.which("fio")
        libraries = re.findall(r"/\S+", subprocess.check_output(["ldd", program], text=True))
        archive = subprocess.check_output(["tar", "-chP", "--transform=s|.*/||", program, *libraries])
        unpack = "mkdir /fio && mount -t tmpfs none /fio && tar -xC /fio"
        subprocess.run([*self.ssh.command, unpack], input=archive, check=True, timeout=BOOT_SECONDS)
        self.ssh(f"cat > /verifier <<'END'\n{VERIFIER}\nEND\nsetsid sh /verifier >/dev/null 2>/dev/console &")

    def guest_files(self, node):
        return node.data / "hypervisor/lib/ringfort" / self.server

    def printed(self, node, word):
        """The last number that the guest has printed after this word on this host."""
        log = (self.guest_files(node) / "console.log").read_text(errors="replace")
        self.assertNotIn("has failed", log)
        return int((re.findall(rf"{word} (\d+)\.", log) or [-1])[-1])

    def assert_counting_on(self, node):
        self.assertEqual(self.api.server(self.server)[HOST], node.name)
        flushed, verified = self.printed(node, "flushed"), self.printed(node, "verified")
        try:
            eventually(lambda: self.printed(node, "flushed") > flushed + 3, "the counter goes on", BOOT_SECONDS)
            eventually(lambda: self.printed(node, "verified") > verified, "fio goes on", BOOT_SECONDS)
        except AssertionError as error:
            files = self.guest_files(node)
            for log in (files / "console.log", *files.glob("private/*.log"), *node.data.glob("hypervisor/log/qemu/*")):
                error.add_note(f"{log}:\n{log.read_text(errors='replace')[-3000:]}")
            raise
        ping = ["ip", "netns", "exec", "probe", "ping", "-c", "1", "-W", "2", self.address]
        eventually(lambda: subprocess.run(ping, capture_output=True).returncode == 0, "a ping gets a reply", 120)

    def test_no_flushed_write_is_lost(self):
        self.boot()
        api, server, ssh = self.api, self.server, self.ssh
        boot_id = ssh.boot_id()
        ssh(f"cat > /counter <<'END'\n{COUNTER}\nEND\nsync; setsid sh /counter >/dev/null 2>&1 &")
        self.start_fio()
        self.assert_counting_on(self.two)
        # PostgreSQL's default allows 100. Each node keeps a listener, a writer and a reader for each of its ten
        # databases, which makes 60. Exports and token checks add a few.
        connections = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'ringfort'"
        eventually(lambda: int(self.database.sql(connections, "postgres")) <= 70, "idle connections close", 120)
        # Host one relays the console of a guest on host two.
        vnc = websocket.create_connection(api.console_url(server, "vnc"), timeout=120)
        self.assertEqual(vnc.recv(), b"RFB 003.008\n")
        vnc.close()

        for size, source, destination in ((2, self.two, self.one), (3, self.one, self.two)):
            api.extend(server, self.volume, size)
            api.do(server, "os-migrateLive", host=None, block_migration="auto")
            self.assert_counting_on(destination)
            self.assertEqual((ssh.boot_id(), int(ssh("blockdev --getsize64 /dev/vdb"))), (boot_id, size << 30))
            self.assertFalse(self.guest_files(source).exists())

        # Host two is only cut off: its guest lives on, in the middle of a write.
        qemu = int((self.two.data / f"hypervisor/run/qemu/ringfort-{server}.pid").read_text())
        shell("nft 'table ip cut { chain in { type filter hook prerouting priority -300; iifname nodes drop; }; }'")
        (service,) = api("GET", "os-services?host=two")["services"]
        api("PUT", f"os-services/{service['id']}", {"forced_down": True})
        self.assertEqual(api.do(server, "evacuate")[HOST], "one")
        api.wait_for_console(server)
        count = self.printed(self.two, "flushed") + 1
        self.assertNotEqual(ssh.boot_id(), boot_id)
        self.assertEqual(list(map(int, ssh(f"head -n {count} /dev/vdb").split())), list(range(count)))

        ssh(f"dd if=/dev/zero of=/dev/vdb bs=512 seek={count} count=64 conv=fsync")
        os.kill(qemu, 0)
        # The server has dropped the host's connections. Beside its new ones, they would use up all that it allows.
        stale = f"{connections} AND client_addr = '{SECOND}'"
        eventually(lambda: int(self.database.sql(stale, "postgres")) == 0, "stale connections close", 120)
        shell("nft delete table ip cut")
        eventually(lambda: not self.guest_files(self.two).exists(), "the stale guest is removed", BOOT_SECONDS)
        # A new export replays the volume's log, and would find a write of the stale guest there.
        api.do(server, "reboot", type="HARD")
        api.wait_for_console(server)
        self.assertEqual(ssh(f"dd if=/dev/vdb bs=512 skip={count} count=64 2>/dev/null | tr -d '\\0'"), "")


class EncryptedTests(TwoHostTests):
    """The same with the root disk and the volume encrypted."""

    def new_volume(self):
        kind = self.api("POST", "/volume/v3/types", {"volume_type": {"name": "encrypted"}})["volume_type"]["id"]
        encryption = {"provider": "luks", "control_location": "front-end"}
        self.api("POST", f"/volume/v3/types/{kind}/encryption", {"encryption": encryption})
        self.api("PUT", f"/volume/v3/default-types/{self.api.project}", {"default_type": {"volume_type": kind}})
        volume = super().new_volume()
        self.assertTrue(self.api.volume(volume)["encrypted"])
        return volume
