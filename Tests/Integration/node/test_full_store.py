"""A full store says so, and its owner can delete their way out."""
# run.py: level=ci part=store

import os
import pathlib
import shutil
import unittest

from botocore.exceptions import ClientError
from harness.remotes import Relay, Site, add_remote, client, replicate, rule, versioned
from harness.ringfort import Store, ringfort, ringfort_json
from harness.s3 import Bucket
from harness.uploads import Upload
from harness.waiting import eventually

SIZE = 400 << 20


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class FullStoreTests(unittest.TestCase):
    def setUp(self):
        self.store = store = Store()
        self.addCleanup(store.remove)
        disk = store.scratch / "small"
        disk.mkdir()
        store.arguments += ["--replicas", "1", "--device", str(disk), "--replicate-every", "1"]
        # The mount exists only for the server.
        store.prefix = ["unshare", "-m", "sh", "-ec", f'mount -t tmpfs -o size={SIZE} none {disk}; exec "$@"', "-"]
        store.start()
        self.ballast = pathlib.Path(f"/proc/{store.process.pid}/root{disk}/ballast")
        facts = store.credentials()
        self.s3 = client(store.port, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
        self.addCleanup(self.s3.close)
        self.s3.create_bucket(Bucket="probe")

    def fill(self, percent_free):
        """The reserve is 10 percent."""

        def is_full():
            room = shutil.disk_usage(self.ballast.parent).free - SIZE * percent_free // 100
            if room > 1 << 20:
                with self.ballast.open("ab") as file:
                    os.posix_fallocate(file.fileno(), file.tell(), room)
                return False
            try:
                self.s3.put_object(Bucket="probe", Key="o", Body=b"x")
            except ClientError:
                return True
            return False

        # The device gives up its spare segments first.
        eventually(is_full, "the store is full", pause=2)

    def assert_clients_are_told(self):
        for body in (b"x", bytes(1 << 20)):
            with self.assertRaises(ClientError) as raised:
                self.s3.put_object(Bucket="probe", Key="o", Body=body)
            self.assertEqual(raised.exception.response["Error"]["Code"], "InsufficientCapacity")
            self.assertEqual(raised.exception.response["ResponseMetadata"]["HTTPStatusCode"], 507)
        swift = self.store.client()("PUT", "/probe/o", b"x")
        self.assertEqual((swift.status, swift.body[:18]), (507, b"The store is full."))
        file = self.store.scratch / "large"
        file.write_bytes(bytes(20 << 20))
        copied = ringfort("cp", file, "s3://probe/large", "--data", self.store.data, check=False)
        self.assertIn("The store is full.", copied.stderr)
        self.assertNotIn("resume", copied.stderr)
        self.assertEqual(ringfort_json("status", "--data", self.store.data)["capacity"]["usable_free_bytes"], 0)

    def test_every_kind_of_delete_works(self):
        other = Site(self.addCleanup)
        add_remote(self.store, "other", other)
        copy, versions, events = versioned(other.s3, "copy"), versioned(self.s3, "versions"), Bucket(self.s3, "events")
        replicate(versions, rule("other", "copy"))
        old, new = (versions.put_object(Key="o", Body=body)["VersionId"] for body in (b"old", b"new"))
        hook = Relay(None)
        self.addCleanup(hook.server_close)
        self.addCleanup(hook.shutdown)
        hook.fault = lambda method, path: 200
        target = f"hook=http://127.0.0.1:{hook.server_port}/"
        ringfort("settings", "set", "notifications.targets", target, "--data", self.store.data)
        events.create_bucket()
        topic = {"TopicArn": "arn:aws:sns:us-east-1:admin:hook", "Events": ["s3:ObjectRemoved:*"]}
        events.put_bucket_notification_configuration(NotificationConfiguration={"TopicConfigurations": [topic]})
        for key in ("single", "several", "swift"):
            events.put_object(Key=key, Body=b"x")
        upload = Upload(events, "half")
        upload.send(1, b"part")
        eventually(lambda: len(copy.list_object_versions().get("Versions", [])) == 2, "both are replicated")
        self.fill(9)
        self.assert_clients_are_told()

        versions.delete_object(Key="o", VersionId=new)
        self.assertEqual(versions.get_object(Key="o")["Body"].read(), b"old")
        marker = versions.delete_object(Key="o")["VersionId"]
        eventually(lambda: "DeleteMarkers" in copy.list_object_versions(), "the delete marker is replicated")
        # Too little for replication, but not for deletes.
        self.fill(5)
        for version in (marker, old):
            versions.delete_object(Key="o", VersionId=version)
        events.delete_object(Key="single")
        self.assertNotIn("Errors", events.delete_objects(Delete={"Objects": [{"Key": "several"}]}))
        self.assertEqual(self.store.client()("DELETE", "/events/swift").status, 204)
        self.s3.abort_multipart_upload(Bucket="events", Key="half", UploadId=upload.named["UploadId"])
        events.put_bucket_notification_configuration(NotificationConfiguration={})
        versions.delete_bucket_replication()
        for bucket in (versions, events):
            bucket.delete_bucket()
        self.assertEqual([one["Name"] for one in self.s3.list_buckets()["Buckets"]], ["probe"])
