"""A real guest writes a numbered log across two disks, through a snapshot, a backup, a new cloud and a rewind.

The backup goes to MinIO if that is installed, and otherwise to a second Ringfort.
"""
# run.py: level=test-all part=guests

import time
import unittest

import boto3
from harness import isolation, minio
from harness.guests import BOOT_SECONDS, GuestAPI, GuestCloud, Shell
from harness.ringfort import Store, ringfort
from harness.waiting import eventually
from servers.test_server_snapshots import now

# Record N is the Nth sector of a region behind the file system: first on vda, then on another disk, each with a flush.
FIRST_SECTOR = 1 << 20
WRITER = f"""
n=$1
while :; do
    for disk in vda $2; do echo $n | dd of=/dev/$disk seek=$(({FIRST_SECTOR} + n)) conv=sync,fsync 2>/dev/null; done
    n=$((n + 1))
    echo $n >/dev/count.new && mv /dev/count.new /dev/count
    usleep 20000
done
"""


class LogTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        isolation.enter()
        cls.remote = Store().start()
        cls.addClassCleanup(cls.remote.remove)
        cls.port, cls.user, secret = cls.remote.port, "admin:admin", cls.remote.credentials()["ST_KEY"]
        if minio.PROGRAM:
            cls.user = "backups"
            cls.port = minio.start_minio(cls.remote.scratch, cls.addClassCleanup, cls.user, secret)
        keys = {"aws_access_key_id": cls.user, "aws_secret_access_key": secret, "region_name": "us-east-1"}
        cls.s3 = boto3.client("s3", endpoint_url=f"http://127.0.0.1:{cls.port}", **keys)
        (cls.remote.scratch / "secret").write_text(secret)

    def setUp(self):
        # An import would also find the backups of other tests' servers, which have the same name.
        self.bucket = self.id().rpartition(".")[2].replace("_", "-")[:63].rstrip("-")
        self.s3.create_bucket(Bucket=self.bucket)
        self.addCleanup(lambda: self.cloud.remove())
        self.new_cloud()

    def new_cloud(self):
        self.cloud = GuestCloud()
        self.api = GuestAPI(self.cloud.start(), self.cloud.cloud_port)
        self.network, self.public = self.api.routed_network()
        self.flavor = self.api.flavor(ram=128)
        self.command(
            *("volume", "backup-target", "add", "offsite", "--s3", f"http://127.0.0.1:{self.port}", "--default"),
            *("--bucket", self.bucket, "--user", self.user, "--secret-key-file", self.remote.scratch / "secret"),
            *("--key-file", self.remote.scratch / "backup.key"),
        )

    def command(self, *words):
        ringfort(*words, "--data", self.cloud.data, timeout=BOOT_SECONDS)

    def count(self):
        return int(self.ssh("cat /dev/count 2>/dev/null || echo 0"))

    def write_some(self):
        start = self.count()
        eventually(lambda: self.count() > start + 10, "the guest writes", BOOT_SECONDS)

    def start_writing(self, first):
        writer = f"setsid sh -c '{WRITER}' - {first} {self.last_disk}"
        self.ssh(f"echo {first} >/dev/count; {writer} >/dev/null 2>&1 </dev/null &")
        self.write_some()

    def during(self, action):
        """The lengths that the log can have had while the action ran."""
        before = self.count()
        action()
        after = self.count()
        self.write_some()
        return range(before, after + 2)

    def assert_log(self, lengths):
        read = f"dd if=/dev/%s bs=1M skip={FIRST_SECTOR // 2048} count=4 2>/dev/null | tr -d '\\0'"
        disks = ("vda", self.last_disk)
        first, second = ([int(number) for number in self.ssh(read % disk).split()] for disk in disks)
        self.assertEqual(first, list(range(len(first))))
        self.assertIn(second, (first, first[:-1]))
        self.assertIn(len(second), lengths)
        self.start_writing(len(second))

    def boot_and_roll_back(self, volumes):
        """Returns the SSH key."""
        self.last_disk = "vd" + chr(ord("a") + volumes)
        key = self.api.key_pair().rename(self.remote.scratch / "ssh-key")
        disk = {"source_type": "blank", "destination_type": "volume", "volume_size": 1}
        server = self.api.boot(
            self.api.tiny_image(),
            name="web",
            flavorRef=self.flavor,
            networks=[{"uuid": self.network}],
            key_name="key",
            block_device_mapping_v2=[disk] * volumes,
        )
        self.ssh = Shell(self.api.floating_address(server, self.public), key)
        self.ssh("sync")
        self.start_writing(0)
        lengths = self.during(lambda: self.command("server", "snapshot", "create", "web", "first"))
        self.command("server", "snapshot", "restore", "web", "first")
        self.assert_log(lengths)
        return key

    def test_raw_disks_agree_although_the_agent_freezes_only_file_systems(self):
        # Without the store, the export of each disk would take its whole timeout to end.
        self.addCleanup(lambda: [self.api.remove(server["id"]) for server in self.api("GET", "servers")["servers"]])
        # The disks between the first and the last give a running guest the time to write.
        self.boot_and_roll_back(volumes=8)

    def test_a_file_comes_back_from_an_attached_snapshot_and_backup(self):
        key = self.api.key_pair().rename(self.remote.scratch / "ssh-key")
        server = self.api.boot(
            self.api.tiny_image(),
            name="web",
            flavorRef=self.flavor,
            networks=[{"uuid": self.network}],
            key_name="key",
            block_device_mapping_v2=[{"source_type": "blank", "destination_type": "volume", "volume_size": 1}],
        )
        self.addCleanup(self.api.remove, server)
        self.ssh = Shell(self.api.floating_address(server, self.public), key)
        for kind in "snapshot", "backup":
            self.ssh(f"echo from the {kind} | tee /precious >/dev/vdb; sync")
            self.command("server", kind, "create", "web", "monday")
            self.ssh("rm -f /precious; echo overwritten >/dev/vdb")
            self.command("server", kind, "attach", "web", "monday", "--disk", "vda")
            eventually(lambda: self.ssh.attempt("test -b /dev/vdc2").returncode == 0, "the guest has it", BOOT_SECONDS)
            self.assertEqual(self.ssh("cat /sys/block/vdc/ro"), "1")
            self.ssh("mkdir -p /old; mount -t ext4 -o ro,noload /dev/vdc2 /old")
            self.command("server", "snapshot", "create", "web")
            self.assertEqual(self.ssh("cp /old/precious /; umount /old; cat /precious"), f"from the {kind}")
            self.command("server", kind, "detach", "web")
            self.assertEqual(self.ssh("ls /sys/block | grep vd").split(), ["vda", "vdb"])
        # Not the root disk, because this guest finds its root by a label that the copy has too.
        self.command("server", "backup", "attach", "web", "monday", "--disk", "vdb")
        self.ssh("sync")
        self.api.do(server, "reboot", type="HARD")
        self.assertEqual(self.ssh("head -n 1 /dev/vdc"), "from the backup")

    def test_the_log_is_whole_and_the_disks_agree(self):
        key = self.boot_and_roll_back(volumes=1)
        lengths = self.during(lambda: self.command("server", "backup", "create", "web"))
        self.cloud.remove()
        self.new_cloud()
        self.command("server", "backup", "import", "offsite")
        self.command("server", "backup", "restore", "web", "--new-server", "web")
        (server,) = self.api("GET", "servers")["servers"]
        self.ssh = Shell(self.api.floating_address(server["id"], self.public), key)
        self.assert_log(lengths)

        self.command("server", "rewind", "web", "--window", "1h")
        time.sleep(1)
        moments = []
        lengths = [self.during(lambda: moments.append(now())) for _ in range(2)]
        # Back, and then forward again.
        for moment, expected in zip(moments, lengths, strict=True):
            self.command("server", "rewind", "web", "--to", moment)
            self.assert_log(expected)

        self.command("server", "grow", "web", "--size", 2)
        eventually(lambda: int(self.ssh("blockdev --getsize64 /dev/vda")) == 2 << 30, "the guest sees it", BOOT_SECONDS)
