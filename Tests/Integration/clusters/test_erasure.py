"""Storage policies with erasure coding: what clients see, what the disks hold, and what happens when those fail."""
# run.py: level=ci part=cluster

import datetime
import hashlib
import json
import os
import random
import re
import shutil
import unittest

from botocore.exceptions import ClientError
from harness.barriers import sync_replicas
from harness.cloud import Cloud
from harness.mode import IS_FULL
from harness.nodes import JoinTestCase
from harness.ringfort import Store, free_port, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.uploads import PART, Upload
from harness.volume_api import VolumeAPI
from harness.waiting import eventually

KIB, MIB = 1 << 10, 1 << 20
# The smallest body whose fragments have files of their own. Shorter ones are packed into the log.
FILED = MIB + 4
COLD = {"X-Storage-Policy": "cold"}


def data(size, seed=0):
    return random.Random(size + seed).randbytes(size)


def fragments(node, path):
    """The fragments of an object, as `object where` lists them."""
    return ringfort_json("object", "where", "--data", node.data, f"AUTH_admin/{path}").get("fragments", [])


def is_sound(node, path):
    return ringfort("verify", f"AUTH_admin/{path}", "--data", node.data, check=False).returncode == 0


def blobs(store):
    return [path for path in store.data.glob("devices/*/blobs/**/*") if path.is_file()]


def blob_bytes(store):
    total = 0
    for path in blobs(store):
        try:
            total += path.stat().st_size
        except FileNotFoundError:
            pass
    return total


class ErasureTestCase(unittest.TestCase):
    """One node with six devices and the policy `cold`. Each test has a bucket there."""

    @classmethod
    def setUpClass(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        cls.store.arguments += ["--replicate-every", "1", "--devices", "6"]
        cls.store.start()
        del cls.store.arguments[-2:]
        cls.added = ringfort("policy", "create", "cold", "--erasure", "4+2", "--data", cls.store.data)
        cls.s3 = connect(cls.store, retries={"total_max_attempts": 1})
        cls.addClassCleanup(cls.s3.close)

    def setUp(self):
        self.client = self.store.client()
        self.name = self.id().rsplit(".", 1)[1].replace("_", "-")[:60].rstrip("-")
        self.assertEqual(self.client("PUT", f"/{self.name}", headers=COLD).status, 201)
        self.bucket = Bucket(self.s3, self.name)

    def assert_holds(self, key, body, **options):
        found = self.bucket.get_object(Key=key, **options)["Body"].read()
        self.assertTrue(found == body, f"{key} has {len(found)} other bytes")

    def assert_complete(self):
        sync_replicas(self.store)
        self.assertTrue(is_sound(self.store, self.name), "not all fragments are in their places")

    def assert_ranges(self, key, body):
        edges = [0, 1, 256 * KIB - 1, 256 * KIB, 700 * KIB, MIB - 1, MIB, MIB + 5, len(body) - 3, len(body) - 1]
        for first in edges:
            for last in (edge for edge in edges if first <= edge < len(body)):
                self.assert_holds(key, body[first : last + 1], Range=f"bytes={first}-{last}")


class ClientTests(ErasureTestCase):
    def test_bodies_of_all_sizes_come_back(self):
        for size in (0, 27, 64 * KIB, 64 * KIB + 1, 300_001, MIB, MIB + 1, 5 * MIB - 3):
            body, key = data(size), str(size)
            put = self.bucket.put_object(Key=key, Body=body)
            self.assertEqual(put["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
            self.assert_holds(key, body)
            self.assertEqual(self.bucket.head_object(Key=key)["ContentLength"], size)
            self.assertEqual(len(fragments(self.store, f"{self.name}/{key}")), 6 if size > 64 * KIB else 0)
        rows = self.bucket.list_objects_v2()["Contents"]
        self.assertEqual([row["Size"] for row in rows], [int(row["Key"]) for row in rows])
        self.assert_ranges(key, body)

    def test_a_body_that_looks_like_a_reference_to_fragments_is_only_data(self):
        body = b"RFEC\x01\x04\x02\x00\x04\x00\x00" + bytes(13) + b"\x10\x00\x00"
        self.bucket.put_object(Key="o", Body=body)
        self.assert_holds("o", body)

    def test_a_body_of_unknown_length_and_new_metadata(self):
        body, path = data(2 * MIB + 7), f"/{self.name}/o"
        chunks = (body[start : start + 50_000] for start in range(0, len(body), 50_000))
        self.assertEqual(self.client("PUT", path, chunks).status, 201)
        self.assertEqual(self.client("POST", path, headers={"X-Object-Meta-Color": "red"}).status, 202)
        found = self.client("GET", path)
        self.assertEqual((found.body == body, found.headers["X-Object-Meta-Color"]), (True, "red"))
        ranges = self.client("GET", path, headers={"Range": "bytes=10-30,-20"})
        self.assertTrue(ranges.status == 206 and body[10:31] in ranges.body and body[-20:] in ranges.body)

    def test_a_refused_overwrite_leaves_the_object(self):
        body, other, path = data(MIB), data(MIB, 1), f"/{self.name}/o"
        self.assertEqual(self.client("PUT", path, body, {"If-None-Match": "*"}).status, 201)
        self.assertEqual(self.client("PUT", path, other, {"ETag": "0" * 32}).status, 422)
        with self.assertRaisesRegex(Exception, "PreconditionFailed"):
            self.bucket.put_object(Key="o", Body=other, IfMatch='"' + "0" * 32 + '"')
        self.assert_holds("o", body)
        self.bucket.put_object(Key="o", Body=other, IfMatch=hashlib.md5(body).hexdigest())
        self.assert_holds("o", other)

    def test_versions_parts_copies_and_encryption(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        bodies = [data(400_000, seed) for seed in range(2)]
        versions = [self.bucket.put_object(Key="o", Body=body)["VersionId"] for body in bodies]
        for version, body in zip(versions, bodies, strict=True):
            self.assert_holds("o", body, VersionId=version)
        whole, upload = data(PART + 100_000), Upload(self.bucket, "parts")
        upload.send(1, whole[:PART])
        upload.send(2, whole[PART:])
        upload.complete()
        self.bucket.copy_object(Key="copy", CopySource=f"{self.name}/parts")
        self.bucket.put_object(Key="secret", Body=whole, ServerSideEncryption="AES256")
        for key in ("parts", "copy", "secret"):
            self.assert_holds(key, whole)
            self.assert_holds(key, whole[PART - 9 : PART + 10], Range=f"bytes={PART - 9}-{PART + 9}")
        self.assert_complete()

    def test_storage_classes_and_transitions(self):
        hot, body = Bucket(self.s3, "hot"), data(MIB + 11)
        hot.create_bucket()
        hot.put_object(Key="direct", Body=body, StorageClass="COLD")
        hot.put_object(Key="moved", Body=body)
        self.bucket.put_object(Key="moved", Body=body)
        for bucket, target in ((hot, "COLD"), (self.bucket, "POLICY_0")):
            transition = {"Date": datetime.datetime(2020, 1, 1), "StorageClass": target}
            rule = {"ID": "r", "Filter": {"Prefix": "moved"}, "Status": "Enabled", "Transitions": [transition]}
            bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        for bucket, key, target in (
            (hot, "direct", "COLD"),
            (hot, "moved", "COLD"),
            (self.bucket, "moved", "POLICY_0"),
        ):
            eventually(
                lambda b=bucket, k=key, t=target: b.head_object(Key=k).get("StorageClass") == t, "the transition"
            )
            with self.subTest(key=key, target=target):
                self.assertTrue(bucket.get_object(Key=key)["Body"].read() == body)

    def test_quotas_leave_out_what_only_the_store_keeps(self):
        def command(*words):
            return ringfort(*words, "--data", self.store.data)

        def refusal(size):
            try:
                bucket.put_object(Key="more", Body=bytes(size))
            except ClientError as error:
                return error.response["Error"]["Code"]
            bucket.delete_object(Key="more")
            return None

        bucket = Bucket(self.s3, "limited")
        bucket.create_bucket()
        command("workers", "pause", "upload-sweeper")
        self.addCleanup(command, "workers", "resume", "upload-sweeper")
        # Each of these has a part, which outlives it.
        for key in ("deleted", "replaced", "replaced"):
            bucket.put_object(Key=key, Body=bytes(600), StorageClass="COLD")
        bucket.delete_object(Key="deleted")
        sync_replicas(self.store)
        command("quota", "set", "bucket", "admin/limited", "--size", "1000")
        eventually(lambda: refusal(401) == "EntityTooLarge", "the quota binds")
        self.assertIsNone(refusal(400))
        self.assertEqual(
            ringfort_json("quota", "show", "bucket", "admin/limited", "--data", self.store.data)["bytes"], 600
        )
        bucket.delete_object(Key="replaced")
        bucket.delete_bucket()

    def test_codes_that_do_not_fit_are_refused_or_warned_of(self):
        self.assertIn("One node holds up to 6 of 6 fragments", self.added.stderr)
        self.assertIn("needs 3 nodes", self.added.stderr)
        for options, message in (
            (("--erasure", "8+3"), "needs 11 devices, and the cluster has 6"),
            (("--erasure", "8+3"), "The code 4+2 fits this cluster."),
            (("--erasure", "4"), "such as 4+2"),
            (("--erasure", "2+1", "--replicas", 3), "cannot be combined"),
            (("--erasure", "2+1", "--consistency", "eventual"), "cannot be combined"),
        ):
            refused = ringfort("policy", "create", "other", *options, "--data", self.store.data, check=False)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(message, refused.stderr)
        ringfort("policy", "set", "cold", "--alias", "archive", "--data", self.store.data)
        policies = ringfort_json("policy", "list", "--data", self.store.data)["policies"]
        self.assertEqual([(p["replicas"], p.get("erasure")) for p in policies], [(3, None), (5, "4+2")])

    def test_processes_that_go_by_ring_files_refuse_to_start(self):
        for arguments in (
            ["proxy", "--data", self.store.data],
            ["storage", "--cluster", self.store.data, "--data", "x"],
        ):
            refused = ringfort(*arguments, "--port", free_port(), check=False, timeout=20)
            self.assertEqual(refused.returncode, 1)
            self.assertIn("cold uses erasure coding", refused.stderr)


class TooFewDevicesTests(ErasureTestCase):
    def test_the_cluster_settles_and_frees_space_without_a_lost_device(self):
        bodies = {str(number): data(FILED, number) for number in range(8)}
        for key, body in bodies.items():
            self.bucket.put_object(Key=key, Body=body)
        self.assert_complete()
        removed = ringfort("device", "remove", "--force", "--data", self.store.data, "d6")
        self.assertIn("Warning: Policy cold: It needs 6 devices, and the cluster has 5.", removed.stderr)
        ringfort("rebalance", "status", "--watch", "--data", self.store.data, timeout=120)
        self.bucket.put_object(Key="0", Body=bodies["1"])
        for key in list(bodies)[2:]:
            self.assert_holds(key, bodies[key])
            self.bucket.delete_object(Key=key)

        def stored():
            return sum("d6" not in path.parts for path in blobs(self.store))

        eventually(lambda: stored() == 2 * 5, "only the fragments of two objects are left")
        ringfort("device", "add", "--data", self.store.data, self.store.data / "devices/d7")
        ringfort("rebalance", "status", "--watch", "--data", self.store.data, timeout=120)
        eventually(lambda: is_sound(self.store, self.name), "the sixth fragments are built")
        for key in "01":
            self.assert_holds(key, bodies["1"])


class MovedPlaceTests(ErasureTestCase):
    def test_a_device_that_returns_to_another_place_exchanges_its_fragment(self):
        def command(*words):
            ringfort(*words, "--data", self.store.data, timeout=120)

        def places():
            return [place["device"]["device"] for place in fragments(self.store, f"{self.name}/o")]

        command("device", "add", self.store.data / "devices/d7")
        command("rebalance", "status", "--watch")
        self.bucket.put_object(Key="o", Body=data(FILED))
        self.assert_complete()
        first, *_, last = places()
        command("workers", "pause", "object-replicator")
        for change in (("drain", first), ("set-weight", first, "0.001"), ("drain", last)):
            command("device", *change)
            command("node", "rebalance", "--settled")
        eventually(lambda: places()[5] == first, "the first device has the last place")
        self.assertFalse(is_sound(self.store, self.name))
        command("workers", "resume", "object-replicator")
        self.assert_complete()
        eventually(lambda: len(blobs(self.store)) == 6, "no other fragment is left")
        self.assert_holds("o", data(FILED))


class DiskTests(ErasureTestCase):
    def tearDown(self):
        for key in self.client.names(f"/{self.name}"):
            self.client("DELETE", f"/{self.name}/{key}")
        eventually(lambda: blob_bytes(self.store) == 0, "the fragments of deleted objects are gone")

    def restart(self, while_stopped):
        self.store.stop()
        while_stopped()
        self.store.start()
        self.client = self.store.client()

    def test_an_object_takes_one_and_a_half_times_its_size(self):
        for seed in range(3):
            self.bucket.put_object(Key="o", Body=data(4 * MIB, seed))
        eventually(lambda: blob_bytes(self.store) == 6 * MIB, "only the last body is stored")
        self.assert_holds("o", data(4 * MIB, 2))

    def test_small_fragments_have_no_files(self):
        self.bucket.put_object(Key="o", Body=data(MIB))
        self.assertEqual((len(fragments(self.store, f"{self.name}/o")), blobs(self.store)), (6, []))
        self.assert_holds("o", data(MIB)[300_000:600_001], Range="bytes=300000-600000")

    def test_two_damaged_fragments_are_read_around_and_rebuilt(self):
        body = data(3 * MIB + 17)
        self.bucket.put_object(Key="o", Body=body)
        devices = [place["device"]["device"] for place in fragments(self.store, f"{self.name}/o")]

        def damage():
            for device, offset in ((devices[0], 300 * KIB), (devices[2], 600 * KIB)):
                (path,) = (path for path in blobs(self.store) if device in path.parts)
                with open(path, "r+b") as file:
                    os.pwrite(file.fileno(), b"damage", offset)

        self.restart(damage)
        self.assert_holds("o", body)
        eventually(lambda: is_sound(self.store, f"{self.name}/o"), "the fragments are rebuilt")
        self.assert_ranges("o", body)

    def test_an_object_with_too_few_fragments_is_named_as_lost(self):
        self.bucket.put_object(Key="o", Body=data(FILED))
        self.assert_complete()
        lost = {place["device"]["device"] for place in fragments(self.store, f"{self.name}/o")[:3]}
        self.restart(lambda: [path.unlink() for path in blobs(self.store) if lost & set(path.parts)])
        self.assertEqual(self.client("GET", f"/{self.name}/o").status, 503)
        self.assertFalse(is_sound(self.store, f"{self.name}/o"))
        line = re.compile(f"An object is lost.*{self.name}/o")
        eventually(lambda: line.search(self.store.log.read_text()), "the log names the object")

    def test_replaced_disks_are_filled(self):
        bodies = {str(size): data(size) for size in (100, 100_000, MIB + 1, 2 * MIB)}
        for key, body in bodies.items():
            self.bucket.put_object(Key=key, Body=body)
        # The listings may still be gaining replicas.
        ringfort("rebalance", "status", "--watch", "--data", self.store.data)
        for device in sorted(self.store.data.glob("devices/*"))[: None if IS_FULL else 1]:
            self.restart(lambda device=device: (shutil.rmtree(device), device.mkdir()))
            for key, body in bodies.items():
                self.assert_holds(key, body)
            ringfort("rebalance", "status", "--watch", "--data", self.store.data)
            self.assertTrue(is_sound(self.store, self.name))

    def test_fragments_follow_a_rebalance(self):
        bodies = {str(number): data(FILED if number % 2 else 100_000, number) for number in range(12)}
        for key, body in bodies.items():
            self.bucket.put_object(Key=key, Body=body)
        ringfort("device", "add", "--data", self.store.data, self.store.data / "devices/d7")
        ringfort("device", "drain", "--data", self.store.data, "0")
        for key, body in bodies.items():
            self.assert_holds(key, body)
        ringfort("rebalance", "status", "--watch", "--data", self.store.data, timeout=180)
        self.assertTrue(is_sound(self.store, self.name))
        self.assertEqual([path for path in blobs(self.store) if "d1" in path.parts], [])
        self.assertEqual(blob_bytes(self.store), 6 * FILED * 3 // 2)


class NodeTests(JoinTestCase):
    options = ["--replicate-every", 1]

    def test_reads_go_on_without_two_nodes_and_writes_without_one(self):
        self.nodes[0].kill()
        shutil.rmtree(self.nodes[0].data)
        # Containers need five replicas too, if two nodes may be down.
        self.nodes[0].up("--devices", 5, "--replicas", 5, *self.options)
        self.grow("two", "three", "four", "five", "six")
        first = self.nodes[0]
        for number in range(2, 6):
            ringfort("device", "drain", "--data", first.data, f"one/d{number}")
        ringfort("rebalance", "status", "--watch", "--data", first.data, timeout=600)
        added = ringfort("policy", "create", "cold", "--erasure", "4+2", "--data", first.data)
        self.assertEqual(added.stderr, "")
        client = first.client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/c", headers=COLD).status, 201)
        bodies = {f"/c/{number}": data(MIB + number) for number in range(8)}
        self.nodes[5].kill()
        for path, body in bodies.items():
            self.assertEqual(client("PUT", path, body).status, 201)
        self.nodes[5].again("up")
        eventually(lambda: is_sound(first, "c"), "the sixth fragments are built")
        for node in self.nodes[1:3]:
            node.kill()
        for path, body in bodies.items():
            self.assertEqual(client("PUT", path, data(100_000)).status, 503)
            self.assertTrue(client("GET", path).body == body, path)


class ServiceTests(unittest.TestCase):
    def test_images_volumes_and_backups(self):
        store = Cloud().start()
        self.addCleanup(store.remove)
        ringfort("policy", "create", "cold", "--erasure", "2+2", "--default", "--data", store.data)
        api, contents = VolumeAPI(store, store.cloud_port), data(3 * MIB)
        kind = api.make_type("cold", **{"ringfort:storage_policy": "cold"})
        image = api.make_image(contents)
        self.assertEqual(json.loads(api.send("GET", f"/image/v2/images/{image}").body)["stores"], "cold")
        volume = api.make("volume", size=1, volume_type=kind, imageRef=image)
        self.assertTrue(api.read(volume, len(contents)) == contents)
        contents = data(3 * MIB, 1)
        api.write(volume, contents)
        backup = api.make("backup", volume_id=volume)
        api.delete("volume", volume)
        self.assertTrue(api.read(api.make("volume", backup_id=backup), len(contents)) == contents)
        self.assertIn("erasure coding 2+2", ringfort("status", "--data", store.data).stdout)
