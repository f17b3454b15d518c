"""A wrong clock deletes and unlocks nothing."""
# run.py: level=ci part=cluster

import datetime
import json
import time
import unittest
from unittest import mock

import botocore.compat
from botocore.exceptions import ClientError
from harness.barriers import run_workers, sync_replicas
from harness.cloud import Cloud
from harness.nodes import JoinTestCase
from harness.operating import use_small_rings
from harness.ringfort import Client, call, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.waiting import eventually

DAY = 86_400
YEAR = 365 * DAY
DELETING_WORKERS = ("expirer", "lifecycle", "upload-sweeper", "account-reaper")


def checks(node):
    done = ringfort("doctor", "--json", "--data", node.data, check=False)
    return {finding["check"] for finding in json.loads(done.stdout)["findings"]}


def jumps(node):
    return [one["jump_seconds"] for one in ringfort_json("clock", "--data", node.data)["nodes"]]


def shift(node, seconds):
    """Restarts a node with a clock that is so far ahead."""
    node.stop()
    node.arguments = [word for word in node.arguments if not str(word).startswith("--clock-offset-ms")]
    node.arguments.append(f"--clock-offset-ms={1000 * seconds}")
    node.start()


class OneNodeTests(unittest.TestCase):
    def setUp(self):
        self.node = Cloud()
        self.addCleanup(self.node.remove)
        self.node.arguments += ["--replicate-every", "1"]
        self.node.start()
        self.offset = 0

        def now(remove_tzinfo=True):
            return botocore.compat.get_current_datetime(remove_tzinfo) + datetime.timedelta(seconds=self.offset)

        self.enterContext(mock.patch("botocore.auth.get_current_datetime", now))
        self.s3 = connect(self.node)
        self.addCleanup(self.s3.close)

    def shift(self, seconds):
        self.offset = seconds
        shift(self.node, seconds)

    def keys(self):
        return [row["Key"] for row in self.s3.list_objects_v2(Bucket="aging").get("Contents", [])]

    def test_nothing_expires_until_the_jump_is_confirmed(self):
        aging, locked = Bucket(self.s3, "aging"), Bucket(self.s3, "locked")
        aging.create_bucket()
        aging.put_object(Key="old")
        rule = {"Status": "Enabled", "Filter": {"Prefix": "old"}, "Expiration": {"Days": 30}}
        aging.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        self.node.client()("PUT", "/aging/timed", b"x", {"X-Delete-After": str(30 * DAY)})
        locked.create_bucket(ObjectLockEnabledForBucket=True)
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=30)
        version = locked.put_object(Key="o", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=until)["VersionId"]

        self.shift(YEAR)
        sync_replicas(self.node)
        run_workers(self.node, *DELETING_WORKERS)
        self.assertEqual(self.keys(), ["old", "timed"])
        self.assertEqual(self.node.client()("GET", "/aging/timed").status, 200)
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            locked.delete_object(Key="o", VersionId=version)
        self.assertIn("clock-jump", checks(self.node))
        self.assertRegex(call(self.node.port, "GET", "/metrics").body, rb"\nringfort_clock_jump_seconds 3")

        ringfort("clock", "confirm", "--data", self.node.data)
        self.assertNotIn("clock-jump", checks(self.node))
        locked.delete_object(Key="o", VersionId=version)
        eventually(lambda: not self.keys(), "both have expired")

    def test_all_goes_on_in_order_once_the_clock_is_corrected(self):
        def backup():
            return ringfort_json("cloud", "backup", "create", "--data", self.node.data)["name"]

        aging = Bucket(self.s3, "aging")
        aging.create_bucket()
        names = [backup() for _ in range(4)]
        self.shift(YEAR)
        aging.put_object(Key="o", Body=b"from the future")
        names.append(backup())
        token = self.node.token()
        self.shift(0)
        headers = {"X-Auth-Token": token, "X-Subject-Token": token}
        self.assertEqual(call(self.node.cloud_port, "GET", "/identity/v3/auth/tokens", headers=headers).status, 401)
        self.assertEqual(jumps(self.node), [0])
        for key in ("o", "other"):
            aging.put_object(Key=key, Body=b"today")
        self.assertEqual(aging.get_object(Key="o")["Body"].read(), b"today")
        self.assertAlmostEqual(aging.head_object(Key="other")["LastModified"].timestamp(), time.time(), delta=600)
        names.append(backup())
        listed = [one["name"] for one in ringfort_json("cloud", "backup", "list", "--data", self.node.data)["backups"]]
        self.assertEqual([name for name in listed if name in names], names)


class ClusterTests(JoinTestCase):
    options = ("--replicate-every", 1)

    def prepare(self, first):
        use_small_rings(first.data)

    def test_one_node_goes_by_the_majority(self):
        self.grow("two", "three")
        self.agree()
        first, wrong = self.nodes[0], self.nodes[2]
        client = first.client()
        self.addCleanup(client.close)
        client("PUT", "/c")
        client("PUT", "/c/timed", b"x", {"X-Delete-After": str(30 * DAY)})
        wrong.stop()
        wrong.again("up", f"--clock-offset-ms={1000 * YEAR}")
        eventually(lambda: "clock-skew" in checks(first) and jumps(first) == [0, 0, 0], "the clock is outvoted")
        other = Client(wrong.port, "admin:admin", first.credentials()["ST_KEY"])
        self.addCleanup(other.close)
        self.assertEqual(other("PUT", "/c/new", b"x").status, 201)
        self.assertAlmostEqual(float(client("HEAD", "/c/new").headers["X-Timestamp"]), time.time(), delta=600)
        sync_replicas(first)
        run_workers(first, *DELETING_WORKERS, everywhere=True)
        self.assertEqual([one("GET", "/c/timed").status for one in (client, other)], [200, 200])
        self.assertEqual(client.names("/c"), ["new", "timed"])
