"""Storage policies with compression: clients see no difference, and the disks hold less."""
# run.py: level=ci part=store

import hashlib
import itertools
import json
import random
import re
import shutil
import unittest

from clusters.test_erasure import blob_bytes, blobs, is_sound
from harness.barriers import sync_replicas
from harness.ringfort import Store, call, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.uploads import PART, Upload
from harness.waiting import eventually

KIB, MIB = 1 << 10, 1 << 20


def text(size: int) -> bytes:
    """Log lines, which LZ4 shrinks to about a third."""
    source = random.Random(size)
    lines = (
        f"GET /photos/{source.randrange(999)}.jpg HTTP/1.1 200 {source.randrange(99)}\n" for _ in range(size // 30 + 1)
    )
    return "".join(lines).encode()[:size]


def noise(size: int) -> bytes:
    return random.Random(size).randbytes(size)


class CompressionTests(unittest.TestCase):
    """Each test has a store with three devices, and a bucket whose policy compresses."""

    def setUp(self) -> None:
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += ["--replicate-every", "1", "--devices", "3"]
        self.store.start()
        self.policy("set", "Policy-0", "--compression", "lz4")
        self.client, s3 = self.store.client(), connect(self.store)
        self.addCleanup(s3.close)
        self.bucket = Bucket(s3, "logs")
        self.bucket.create_bucket()

    def policy(self, *arguments: str) -> str:
        return ringfort("policy", *arguments, "--data", self.store.data).stdout

    def saved(self) -> list[int]:
        return [row["compression_saved_bytes"] for row in ringfort_json("status", "--data", self.store.data)["devices"]]

    def assert_holds(self, key: str, body: bytes, bucket: Bucket | None = None) -> None:
        bucket = bucket or self.bucket
        # boto3 compares what it reads with the stored checksum.
        self.assertTrue(bucket.get_object(Key=key)["Body"].read() == body, key)
        edges = [edge for edge in (0, 256 * KIB - 1, 256 * KIB, 700 * KIB, len(body) - 1) if 0 <= edge < len(body)]
        for first, last in itertools.pairwise(edges):
            found = bucket.get_object(Key=key, Range=f"bytes={first}-{last}")["Body"].read()
            self.assertTrue(found == body[first : last + 1], (key, first, last))

    def test_clients_see_no_difference_before_or_after_it_is_turned_off(self) -> None:
        bodies = {f"text-{size}": text(size) for size in (0, 100, 4 * KIB, 256 * KIB, 256 * KIB + 1, 2 * MIB + 7)}
        bodies |= {"noise": noise(MIB), "mixed": noise(300 * KIB) + text(600 * KIB) + noise(400 * KIB)}
        for key, body in bodies.items():
            self.assertEqual(self.bucket.put_object(Key=key, Body=body)["ETag"], f'"{hashlib.md5(body).hexdigest()}"')
        body = bodies["chunked"] = text(MIB + 3)
        self.client("PUT", "/logs/chunked", (body[start : start + 5000] for start in range(0, len(body), 5000)))
        total = sum(map(len, bodies.values()))
        self.assertEqual(self.client("HEAD", "/logs").headers["X-Container-Bytes-Used"], str(total))
        listed = {row["Key"]: row["Size"] for row in self.bucket.list_objects_v2()["Contents"]}
        self.assertEqual(listed, {key: len(body) for key, body in bodies.items()})
        sync_replicas(self.store)
        (saved,) = set(self.saved())
        self.assertGreater(saved, total / 3)
        self.assertLess(blob_bytes(self.store), 2 * total)
        self.assertRegex(ringfort("status", "--data", self.store.data).stdout, r"Compression: saves [\d.]+ MiB")
        metrics = call(self.store.port, "GET", "/metrics").body.decode()
        self.assertEqual(float(re.search(r"(?m)^ringfort_device_compression_saved_bytes\S+ (\S+)", metrics)[1]), saved)

        self.policy("set", "Policy-0", "--compression", "none")
        bodies["later"] = text(MIB)
        self.bucket.put_object(Key="later", Body=bodies["later"])
        self.store.stop()
        shutil.rmtree(self.store.data / "devices/d1/index")
        self.store.start()
        self.assertEqual(self.saved(), [saved] * 3)
        for key, body in bodies.items():
            self.assert_holds(key, body)
        self.assertTrue(is_sound(self.store, "logs"))
        self.assertGreaterEqual(json.loads((self.store.data / "devices/d1/device.json").read_text())["format"], 2)
        self.bucket.delete_objects(Delete={"Objects": [{"Key": key} for key in bodies]})
        eventually(lambda: self.saved() == [0] * 3, "no savings without objects")

    def test_a_copy_onto_itself_compresses_an_older_object(self) -> None:
        self.policy("set", "Policy-0", "--compression", "none")
        body = text(3 * MIB)
        self.bucket.put_object(Key="old", Body=body)
        self.policy("set", "Policy-0", "--compression", "lz4")
        self.assertEqual(self.client("COPY", "/logs/old", headers={"Destination": "/logs/old"}).status, 201)
        sync_replicas(self.store)
        self.assertGreater(min(self.saved()), MIB)
        self.assert_holds("old", body)

    def test_damage_is_repaired_with_a_compressed_copy(self) -> None:
        body = text(MIB)
        self.bucket.put_object(Key="o", Body=body)
        sync_replicas(self.store)
        self.assertTrue(all(self.saved()))
        before, victim = self.saved(), blobs(self.store)[0]
        victim.write_bytes(noise(victim.stat().st_size))
        self.assertFalse(is_sound(self.store, "logs/o"))
        self.assert_holds("o", body)
        eventually(lambda: is_sound(self.store, "logs/o") and self.saved() == before, "the repair")

    def test_encryption_parts_and_erasure_coding(self) -> None:
        self.bucket.put_object(Key="encrypted", Body=text(MIB), ServerSideEncryption="AES256")
        self.assert_holds("encrypted", text(MIB))
        self.assertEqual(self.saved(), [0] * 3)

        self.policy("create", "cold", "--erasure", "2+1", "--compression", "lz4")
        self.assertRegex(self.policy("list"), r"cold +2\+1 +strong +lz4")
        self.client("PUT", "/cold", headers={"X-Storage-Policy": "cold"})
        cold, parts = Bucket(self.bucket.client, "cold"), [text(PART), text(1000)]
        upload = Upload(cold, "o")
        for number, part in enumerate(parts, 1):
            upload.send(number, part)
        upload.complete()
        self.assert_holds("o", b"".join(parts), cold)
        self.assertGreater(sum(self.saved()), PART / 2)
        self.assertTrue(is_sound(self.store, "cold/o"))

        refused = ringfort("policy", "set", "cold", "--compression", "zstd", "--data", self.store.data, check=False)
        self.assertIn("lz4", refused.stderr)
        self.assertNotEqual(refused.returncode, 0)
