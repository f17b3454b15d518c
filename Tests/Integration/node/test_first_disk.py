"""A store with three copies survives the loss of any disk, also of the one with its data directory."""
# run.py: level=ci part=store

import json
import os
import re
import shlex
import shutil
import unittest
import unittest.mock

from harness import manual
from harness.cloud_client import run_aws
from harness.operating import Server, run, s3_client, scratch_directory, sourced
from harness.ringfort import ROOT, Process, free_port, ringfort
from harness.waiting import eventually

OBJECTS = {f"key-{number}": f"body {number}".encode() * 50 for number in range(12)}


def empty(disk):
    shutil.rmtree(disk)
    disk.mkdir()


def settle(data):
    ringfort("rebalance", "status", "--watch", "--timeout=150", "--data", data, timeout=160)


class FirstDiskTestCase(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)
        self.key = self.scratch / "recovery.key"

    def assert_refused(self, server, *advice):
        with self.assertRaisesRegex(AssertionError, "did not become ready"):
            server.start()
        self.assertEqual(server.process.returncode, 1)
        for words in advice:
            self.assertIn(words, server.tail(1))

    def assert_three_copies(self, data, bucket, count):
        settle(data)
        verified = json.loads(ringfort("verify", f"AUTH_admin/{bucket}", "--json", "--data", data).stdout)
        self.assertEqual(verified["sums"]["copies"], 3 * count)


class MinIOTests(FirstDiskTestCase):
    def setUp(self):
        super().setUp()
        self.disks = [self.scratch / name for name in ("data", "data2", "data3")]
        self.data, self.port = self.disks[0] / ".ringfort", free_port()
        self.server = Process([], self.scratch, "server")
        self.addCleanup(self.server.kill)
        self.s3 = s3_client(self.port, "ann", "a-long-password")
        for disk in self.disks:
            disk.mkdir()

    def configure(self, disks, **variables):
        self.server.stop()
        self.server.arguments = ["minio", "server", *map(str, disks), f"--address=127.0.0.1:{self.port}"]
        variables |= {"MINIO_ROOT_USER": "ann", "MINIO_ROOT_PASSWORD": "a-long-password"}
        variables.setdefault("MINIO_BROWSER", "off")
        variables["RINGFORT_REPLICATE_EVERY"] = 1
        self.server.prefix = ["env", *(f"{name}={value}" for name, value in variables.items())]
        return self.server

    def fill(self, **options):
        self.s3.create_bucket(Bucket="photos")
        for key, body in OBJECTS.items():
            self.s3.put_object(Bucket="photos", Key=key, Body=body, **options)

    def assert_whole(self):
        self.assertEqual(self.s3.list_objects_v2(Bucket="photos")["KeyCount"], len(OBJECTS))
        self.assertEqual({key: self.s3.get_object(Bucket="photos", Key=key)["Body"].read() for key in OBJECTS}, OBJECTS)
        self.assert_three_copies(self.data, "photos", len(OBJECTS))

    def problems(self):
        findings = json.loads(run("doctor", "--json", "--data", self.data).stdout)["findings"]
        return {finding["check"] for finding in findings if finding["severity"] == "problem"}

    def test_the_recipe_of_the_manual_survives_each_disk(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, MINIO_KMS_SECRET_KEY=f"my-key:{'A' * 43}="))
        self.configure(self.disks[:1], MINIO_BROWSER="on").start()
        self.fill(ServerSideEncryption="AES256")
        recipe = manual.text("minio.md").split("### From one copy to three")[1].split("\n### ")[0]
        recipe = recipe.replace(" /data", f" {self.scratch}/data").replace("/run/secrets/recovery_key", str(self.key))
        volumes = re.search(r"command: server (.*) --console-address", recipe)[1].split()
        variables = dict(re.findall(r"(RINGFORT_RECOVERY_KEY_FILE): (.*)", recipe))
        for line in re.findall(r"^docker compose (.*)", recipe, re.M):
            if line == "up -d":
                self.configure(volumes, MINIO_BROWSER="on", **variables).start()
                continue
            command, _, file = line.partition(" ringfort ")[2].partition(" > ")
            output = ringfort(*shlex.split(command), "--data", self.data, timeout=160).stdout
            if file:
                (self.scratch / file).write_text(output)
        self.assert_whole()
        self.assertEqual(self.problems(), set())

        for disk in self.disks:
            with self.subTest(disk.name):
                self.server.kill()
                empty(disk)
                self.server.start()
                self.assert_whole()
                eventually(lambda: not self.problems(), "doctor finds no problem")

    def test_disks_that_are_not_on_the_command_line_are_not_hidden(self):
        self.configure(self.disks[:1]).start()
        self.fill()
        ringfort("policy", "set", "Policy-0", "--replicas", 3, "--data", self.data)
        for disk in self.disks[1:]:
            ringfort("device", "add", disk, "--data", self.data)
        settle(self.data)
        self.assertEqual(self.problems(), {"disks-unnamed", "recovery-key-unsaved"})
        ringfort("backup", "key", self.key, "--data", self.data)
        self.server.stop()
        empty(self.disks[0])
        self.assert_refused(self.server, f"{self.disks[1]} has the data of a store", "RINGFORT_RECOVERY_KEY_FILE=")
        self.assert_refused(self.configure(self.disks[1:]), "is a further disk of a store")
        self.configure(self.disks[:1], RINGFORT_RECOVERY_KEY_FILE=self.key).start()
        self.assert_whole()

    def test_several_directories_from_the_start(self):
        self.configure(self.disks).start()
        self.fill()
        self.assertEqual(self.problems(), {"recovery-key-unsaved"})
        self.server.stop()
        empty(self.disks[0])
        self.assert_refused(self.server, "RINGFORT_RECOVERY_KEY_FILE=", "RINGFORT_WITHOUT_RECOVERY_KEY=true")
        self.assert_refused(self.configure(self.disks[::2]), "has the data of a store")

        # A store that was created while the other disks were not mounted must not stay in front of them.
        away = self.scratch / "not/mounted/now"
        away.mkdir(parents=True)
        for disk in self.disks[1:]:
            disk.rename(away / disk.name)
        self.configure(self.disks).start().stop()
        for disk in self.disks[1:]:
            shutil.rmtree(disk)
            (away / disk.name).rename(disk)
        self.assert_refused(self.server, f"move {self.data} away")

        empty(self.disks[0])
        self.configure(self.disks, RINGFORT_WITHOUT_RECOVERY_KEY="true").start()
        self.assert_whole()


class ReadmeTests(FirstDiskTestCase):
    def test_a_store_of_one_disk_grows_to_three_and_loses_its_first(self):
        options = ["--devices", 1, "--replicas", 1, "--replicate-every", 1]
        store = Server(self.addCleanup, self.scratch, *options, small_rings=False).start()
        environment = sourced(store.data / "credentials.env")

        def aws(*words):
            done = run_aws(words, environment, ROOT)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        commands = [shlex.split(line) for line in re.findall(r"^aws (.*)", manual.text("README.md"), re.M)]
        for command in commands:
            listing = aws(*command)
        self.assertIn("README.md", listing)

        ringfort("policy", "set", "Policy-0", "--replicas", 3, "--data", store.data)
        for name in ("second", "third"):
            ringfort("device", "add", self.scratch / name, "--data", store.data)
        ringfort("backup", "key", self.key, "--data", store.data)
        self.assert_three_copies(store.data, "demo", 1)

        store.kill()
        empty(store.data)
        self.assert_refused(store, "has the data of a store", "--recovery-key-file FILE")
        store.arguments += ["--recovery-key-file", str(self.key)]
        store.start()
        self.assertEqual(aws(*commands[-1]), listing)
        aws("s3", "cp", "s3://demo/README.md", self.scratch / "copy.md")
        self.assertEqual((self.scratch / "copy.md").read_bytes(), (ROOT / "README.md").read_bytes())
        aws("s3", "cp", "LICENSE", "s3://demo/")
        self.assert_three_copies(store.data, "demo", 2)
