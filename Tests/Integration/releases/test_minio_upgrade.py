"""A store of 1.0.0 in MinIO's place is upgraded, rolled back, upgraded again and finished, while a client writes.

`make upgrade` builds that release; RINGFORT_PREVIOUS names its binary."""
# run.py: level=ci part=cluster

import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import subprocess
import threading
import unittest

from botocore.exceptions import BotoCoreError, ClientError

from harness import minio
from harness.dashboard_client import Visitor
from harness.minio_console import policy, statement
from harness.operating import s3_client, scratch_directory
from harness.remotes import versioned
from harness.ringfort import BINARY, Process, call, free_port
from harness.s3 import Bucket
from harness.waiting import eventually
from releases.recording import DATES, describe_bucket, response
from releases.released_sites import FOREVER, upload
from releases.released_stores import ROOT_PASSWORD, ROOT_USER
from releases.test_released_cloud import differences

PREVIOUS = os.environ.get("RINGFORT_PREVIOUS")
SECRET = "a-users-secret"
WRITES_PER_STAGE = 20
WRITE_PAUSE_SECONDS = 0.1
BODY_SIZES = (0, 100, 20_000, 300_000)


def body_of(key):
    chance = random.Random(key)
    return chance.randbytes(chance.choice(BODY_SIZES))


def describe(bucket):
    """Without dates, which the two releases round differently."""
    return json.loads(
        json.dumps(describe_bucket(bucket)),
        object_hook=lambda fields: {name: value for name, value in fields.items() if name not in DATES},
    )


class Volume(Process):
    """`minio server` on one drive, with its console. Commands run the same program as the server."""

    def __init__(self, add_cleanup):
        scratch, self.port, self.console_port = scratch_directory(add_cleanup), free_port(), free_port()
        self.path = scratch / "volume"
        addresses = ["--address", f"127.0.0.1:{self.port}", "--console-address", f"127.0.0.1:{self.console_port}"]
        super().__init__(["minio", "server", self.path, *addresses], scratch, "server")
        self.prefix = ["env", f"HOME={scratch}", f"MINIO_ROOT_USER={ROOT_USER}", f"MINIO_ROOT_PASSWORD={ROOT_PASSWORD}"]
        add_cleanup(self.kill)

    def output(self, *command):
        alias = f"http://{ROOT_USER}:{ROOT_PASSWORD}@127.0.0.1:{self.port}"
        variables = {"HOME": self.directory, "MC_HOST_store": alias}
        done = subprocess.run(command, env=variables, capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode == 0, f"{done}\n{self.tail()}"
        return done.stdout

    def run(self, line):
        return self.output(self.binary, *line.split(), "--data", self.path / ".ringfort")

    def admin(self, line):
        return self.output(minio.CLIENT, "--json", "admin", *line.split())

    def upgrade_status(self):
        return json.loads(self.run("upgrade status --json"))

    def has_console(self):
        with contextlib.suppress(OSError):
            return Visitor(self.console_port).get("").status == 200
        return False


@unittest.skipUnless(PREVIOUS, "RINGFORT_PREVIOUS names no earlier program: `make upgrade` builds one")
class MinIOUpgradeTests(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.assertTrue(minio.CLIENT, "needs mc, from `scripts/install-dependencies ci`")
        self.store = Volume(self.addCleanup)
        self.s3 = self.client(ROOT_USER, ROOT_PASSWORD)
        self.is_restarting, self.ending = threading.Event(), threading.Event()
        # The key and version of each write that the store has acknowledged.
        self.acknowledged = []
        # For each stage, its bucket as the program of that stage has shown it.
        self.stages = {}

    def client(self, access_key, secret=SECRET):
        return self.enterContext(contextlib.closing(s3_client(self.store.port, access_key, secret)))

    def test_there_and_back_and_finished(self):
        self.store.binary = PREVIOUS
        self.store.start()
        self.stream = versioned(self.s3, "stream")
        self.writer = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(self.write)
        self.addCleanup(self.ending.set)
        self.use("first")

        self.replace(BINARY)
        self.use("upgraded")
        self.assertTrue(self.store.upgrade_status()["rollback_possible"])
        self.replace(PREVIOUS)
        self.use("rolled-back")
        self.replace(BINARY)
        self.use("upgraded-again")

        eventually(lambda: not self.store.upgrade_status()["obstacles"], "the node responds", pause=0.5)
        self.store.run("upgrade finish")
        self.store.run("bucket repair --all")
        self.use("finished")
        self.replace(BINARY)
        self.ending.set()
        self.writer.result()
        self.check()
        self.store.run("verify admin")

        with self.assertRaisesRegex(AssertionError, "a newer ringfort"):
            self.replace(PREVIOUS)
        self.replace(BINARY)
        self.check()

    def write(self):
        for number in itertools.count():
            if self.ending.wait(WRITE_PAUSE_SECONDS):
                return
            key, was_restarting = f"key-{number}", self.is_restarting.is_set()
            try:
                self.acknowledged.append((key, self.stream.put_object(Key=key, Body=body_of(key))["VersionId"]))
            except (BotoCoreError, ClientError):
                if not was_restarting and not self.is_restarting.is_set():
                    raise

    def replace(self, binary):
        self.is_restarting.set()
        if not self.store.has_ended():
            self.assertEqual(self.store.stop(), 0, self.store.tail())
        self.store.binary = binary
        self.store.start()
        self.is_restarting.clear()

    def use(self, stage):
        """Checks what the earlier stages have left, and adds a bucket, users and a setting with this name."""
        wanted = len(self.acknowledged) + WRITES_PER_STAGE
        self.check()
        self.add_bucket(stage)
        self.add_users(stage)
        self.stages[stage] = describe(Bucket(self.s3, stage))
        self.store.run(f"settings set s3.domains {self.domains()}")
        eventually(lambda: self.writer.done() or len(self.acknowledged) >= wanted, "the client writes")
        if self.writer.done():
            self.writer.result()

    def domains(self):
        return ",".join(f"{stage}.test" for stage in self.stages)

    def add_bucket(self, stage):
        bucket = Bucket(self.s3, stage)
        bucket.create_bucket(ObjectLockEnabledForBucket=True)
        bucket.put_object(Key="public", Body=b"public", Metadata={"color": "blue"}, Tagging="state=final")
        bucket.put_object(Key="secret", Body=b"secret", ServerSideEncryption="AES256")
        bucket.put_object(Key="kept", Body=b"kept", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=FOREVER)
        bucket.delete_object(Key="kept")
        upload(bucket, "parts").complete()
        upload(bucket, "open", [b"part"])
        bucket.copy_object(Key="copy", CopySource=f"{stage}/parts")
        rules = [{"Status": "Enabled", "Filter": {"Prefix": "logs/"}, "Expiration": {"Days": 30}}]
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": rules})
        bucket.put_bucket_policy(Policy=policy(statement("GetObject", f"{stage}/public", Principal="*")))

    def add_users(self, stage):
        document = self.store.directory / "policy.json"
        document.write_text(policy(statement("GetObject", f"{stage}/*")))
        for line in (
            f"policy create store {stage}-reads {document}",
            f"user add store {stage}-user {SECRET}",
            f"group add store {stage}-group {stage}-user",
            f"policy attach store {stage}-reads --group {stage}-group",
            f"user svcacct add store {stage}-user --access-key {stage}-key --secret-key {SECRET}",
            f"user add store {stage}-gone {SECRET}",
            f"user remove store {stage}-gone",
        ):
            self.store.admin(line)

    def check(self):
        acknowledged = list(self.acknowledged)
        pages = self.s3.get_paginator("list_objects_v2").paginate(Bucket="stream")
        listed = {row["Key"] for page in pages for row in page.get("Contents", [])}
        self.assertEqual({key for key, _ in acknowledged} - listed, set())
        for key, version in acknowledged:
            found = self.stream.get_object(Key=key)
            self.assertEqual((found["VersionId"], found["Body"].read() == body_of(key)), (version, True), key)
        for stage, recorded in self.stages.items():
            self.assertEqual(list(differences(recorded, describe(Bucket(self.s3, stage)), stage)), [])
            self.check_access(stage)
        self.assertIn(self.domains(), self.store.run("settings list"))
        eventually(self.store.has_console, "the console is up")
        visitor = Visitor(self.store.console_port)
        self.assertEqual(visitor.submit(visitor.get(""), user=ROOT_USER, password=ROOT_PASSWORD).status, 200)

    def check_access(self, stage):
        anonymous = [call(self.store.port, "GET", f"/{stage}/{key}").status for key in ("public", "secret")]
        self.assertEqual(anonymous, [200, 403], stage)
        secret = {"Bucket": stage, "Key": "secret"}
        for name in ("user", "key"):
            s3 = self.client(f"{stage}-{name}")
            self.assertEqual(s3.get_object(**secret)["Body"].read(), b"secret")
            self.assertEqual(response(s3.delete_object, **secret), "AccessDenied")
        self.assertEqual(response(self.client(f"{stage}-gone").get_object, **secret), "InvalidAccessKeyId")
