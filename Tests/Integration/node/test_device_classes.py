"""One node with three SSDs and four hard disks."""
# run.py: level=ci part=cluster

import unittest

from botocore.exceptions import ClientError
from harness.ringfort import Store, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.waiting import eventually

SSDS, HDDS = {"d1", "d2", "d3"}, {"d4", "d5", "d6", "d7"}


class ClassTests(unittest.TestCase):
    def setUp(self):
        self.store = store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--devices", "7", "--replicate-every", "0.5"]
        store.start()
        store.arguments = [word for word in store.arguments if word not in ("--devices", "7")]
        self.s3 = connect(store)
        self.addCleanup(self.s3.close)

    def command(self, *words, **more):
        return ringfort(*words, "--data", self.store.data, **more)

    def refused(self, words, *command):
        done = self.command(*command, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(words, done.stderr)

    def classify(self):
        for name in sorted(SSDS | HDDS):
            self.command("device", "set-class", name, "ssd" if name in SSDS else "hdd")
        self.settle()

    def settle(self):
        self.command("rebalance", "status", "--watch", "--timeout", 100, timeout=120)

    def holders(self, ring):
        devices = ringfort_json("device", "list", "--data", self.store.data)["devices"]
        return {device["name"] for device in devices if device["partitions"][ring]}

    def policies(self):
        return {one["name"]: one for one in ringfort_json("policy", "list", "--data", self.store.data)["policies"]}

    def objects(self, names):
        return sum(
            one["objects"]
            for one in ringfort_json("status", "--data", self.store.data)["devices"]
            if one["name"] in names
        )

    def test_listings_go_to_the_ssds_and_lifecycle_moves_objects_to_the_hard_disks(self):
        bucket = Bucket(self.s3, "bucket")
        bucket.create_bucket()
        bucket.put_object(Key="old", Body=b"from before")
        self.classify()
        self.assertEqual([self.holders(ring) for ring in ("account", "container", "object")], [SSDS, SSDS, SSDS | HDDS])
        self.assertEqual([one["Key"] for one in bucket.list_objects_v2()["Contents"]], ["old"])
        self.command("policy", "create", "cold", "--class", "hdd")
        self.refused(
            "needs 6 devices of the class hdd", "policy", "create", "wide", "--class", "hdd", "--erasure", "4+2"
        )
        rings = {name: f"object-{policy['index']}" for name, policy in self.policies().items()}
        self.assertEqual((self.holders(rings["ssd"]), self.holders(rings["cold"])), (SSDS, HDDS))

        self.assertEqual(self.store.client()("PUT", "/hot", headers={"X-Storage-Policy": "ssd"}).status, 201)
        hot, before, body = Bucket(self.s3, "hot"), self.objects(HDDS), bytes(200_000)
        hot.put_object(Key="o", Body=body)
        self.assertEqual(self.objects(HDDS), before)
        self.command("settings", "set", "s3.lifecycle-day", 1)
        rule = {"Status": "Enabled", "Filter": {"Prefix": ""}, "Transitions": [{"Days": 1, "StorageClass": "COLD"}]}
        hot.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        eventually(lambda: hot.head_object(Key="o").get("StorageClass") == "COLD", "it has moved")
        eventually(lambda: self.objects(HDDS) >= before + 3, "the hard disks have it")
        self.assertEqual(hot.get_object(Key="o")["Body"].read(), body)
        self.refused("still has objects of cold", "policy", "delete", "cold")

        # A lost SSD can be removed, and the hard disks stand in.
        self.command("device", "remove", "d1", "--force")
        self.settle()
        self.assertIn("too few ssd devices", self.command("doctor", check=False).stdout)
        self.assertTrue(self.holders("container") & HDDS)
        self.assertEqual(hot.get_object(Key="o")["Body"].read(), body)

    def test_what_names_a_removed_policy_fails_visibly(self):
        self.command("policy", "create", "cold", "--class", "ANY")
        self.command("settings", "set", "s3.lifecycle-day", 1)
        bucket = Bucket(self.s3, "bucket")
        bucket.create_bucket()
        upload = bucket.create_multipart_upload(Key="k", StorageClass="COLD")["UploadId"]
        rule = {"Status": "Enabled", "Filter": {"Prefix": ""}, "Transitions": [{"Days": 1, "StorageClass": "COLD"}]}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        # As an interrupted removal leaves it.
        self.command("policy", "set", "cold", "--rename", "removing-cold", "--deprecated")
        for _ in range(2):
            with self.assertRaisesRegex(ClientError, "InvalidStorageClass"):
                bucket.upload_part(Key="k", UploadId=upload, PartNumber=1, Body=b"part")
            self.command("policy", "delete", "cold", check=False)
        self.assertEqual(list(self.policies()), ["Policy-0"])
        bucket.put_object(Key="o", Body=bytes(200_000))
        eventually(lambda: "COLD" in self.command("workers", "list").stdout, "the worker reports the transition")

    def test_an_empty_policy_can_be_removed(self):
        self.command("policy", "create", "wide", "--erasure", "5+2", "--alias", "other")
        self.command("policy", "create", "later")
        swift = self.store.client()
        for name in ("wide", "later"):
            self.assertEqual(swift("PUT", f"/{name}", headers={"X-Storage-Policy": name}).status, 201)
            self.assertEqual(swift("PUT", f"/{name}/o", bytes(100_000)).status, 201)
        self.refused("first storage policy", "policy", "delete", "Policy-0")
        self.refused("AUTH_admin/wide", "policy", "delete", "other")
        self.refused("needs 7 devices", "device", "drain", "d7")
        # The replicators collect a deleted object's fragments. Nothing would once the policy is gone.
        self.command("rebalance", "pause")
        self.assertEqual([swift("DELETE", path).status for path in ("/wide/o", "/wide")], [204, 204])
        self.refused("still has objects of wide", "policy", "delete", "wide")
        self.command("rebalance", "resume")
        eventually(lambda: self.command("policy", "delete", "wide", check=False).returncode == 0, "it is removed")
        self.assertEqual(list(self.policies()), ["Policy-0", "later"])
        self.assertEqual(swift("PUT", "/new", headers={"X-Storage-Policy": "wide"}).status, 400)
        with self.assertRaisesRegex(ClientError, "InvalidStorageClass"):
            self.s3.put_object(Bucket="later", Key="k", Body=b"", StorageClass="WIDE")
        self.command("device", "drain", "d7")
        self.settle()
        self.command("device", "remove", "d7")
        self.command("policy", "create", "wide")
        self.store.stop()
        self.store.start()
        swift = self.store.client()
        self.assertEqual((swift("GET", "/later/o").status, swift("PUT", "/wide").status), (200, 201))
        self.assertEqual(self.command("doctor", check=False).returncode, 0)
