"""Responses of the Swift API that clients and OpenStack's own test suites rely on."""
# run.py: level=test part=store

import bz2
import gzip
import io
import json
import random
import tarfile
import time
import unittest

from clusters.test_reaper import add_user
from harness.cluster import Cluster
from harness.ringfort import StoreTestCase, call


def until(condition, what):
    """Polls until `condition` has been true once."""
    deadline = time.monotonic() + 60
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {what}")
        time.sleep(0.1)


def archive(members, format=tarfile.PAX_FORMAT):
    """A tar archive of (name, bytes) for files and (name, str) for hard links."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", format=format) as tar:
        for name, content in members:
            info = tarfile.TarInfo(name)
            if isinstance(content, str):
                info.type, info.linkname = tarfile.LNKTYPE, content
                tar.addfile(info)
            else:
                info.size = len(content)
                tar.addfile(info, io.BytesIO(content))
    return packed.getvalue()


def flipped(data, index):
    damaged = bytearray(data)
    damaged[index] ^= 0x10
    return bytes(damaged)


class ResponseTests(StoreTestCase):
    def extract(self, body, format="tar", client=None):
        path = f"{self.container}?extract-archive={format}"
        response = (client or self.client)("PUT", path, body, {"Accept": "application/json"})
        self.assertEqual(response.status, 200)
        return json.loads(response.body)

    def read(self, name):
        response = self.client("GET", f"{self.container}/{name}")
        self.assertEqual(response.status, 200, name)
        return response.body

    def test_an_archive_with_a_wrong_checksum_is_reported(self):
        for size in (1000, 600_000):
            plain = archive([("a", random.Random(1).randbytes(size))])
            # The padding of a large record size puts the checksum far behind the end of the tar data.
            stored, padded = gzip.compress(plain, 0), gzip.compress(plain + bytes(1 << 20))
            for what, format, body in [
                ("content", "tar.gz", flipped(stored, 1000)),
                ("checksum", "tar.gz", flipped(padded, -6)),
                ("length", "tar.gz", flipped(padded, -2)),
                ("no trailer", "tar.gz", padded[:-8]),
                ("checksum", "tar.bz2", flipped(bz2.compress(plain + bytes(1 << 20)), -3)),
                ("block checksum", "tar.bz2", flipped(bz2.compress(plain), 11)),
            ]:
                with self.subTest(what, format=format, size=size):
                    report = self.extract(body, format)
                    self.assertEqual(report["Response Status"], "400 Bad Request")
                    self.assertRegex(report["Response Body"], "is damaged|unexpected end")
            self.assertEqual(self.extract(padded, "tar.gz")["Response Status"], "201 Created")

    def test_a_small_damaged_archive_overwrites_nothing(self):
        self.client("PUT", f"{self.container}/a", b"good")
        report = self.extract(flipped(gzip.compress(archive([("a", bytes(100))])), -6), "tar.gz")
        self.assertEqual((report["Number Files Created"], self.read("a")), (0, b"good"))

    def test_a_large_damaged_archive_stores_nothing(self):
        """The first size stays in memory, and the second goes through the store."""
        for size in (600_000, 5_000_000):
            files = [(name, random.Random(name).randbytes(size)) for name in "ab"]
            packed = gzip.compress(archive(files), 0)
            for what, body in [("flipped", flipped(packed, 2000)), ("truncated", packed[:-3])]:
                with self.subTest(what, size=size):
                    self.client("PUT", f"{self.container}/a", b"good")
                    self.client("DELETE", f"{self.container}/b")
                    report = self.extract(body, "tar.gz")
                    self.assertEqual(
                        (report["Response Status"], report["Number Files Created"]), ("400 Bad Request", 0)
                    )
                    self.assertEqual((self.client.names(self.container), self.read("a")), (["a"], b"good"))
            self.assertEqual(self.extract(packed, "tar.gz")["Number Files Created"], 2)
            for name, content in files:
                self.assertTrue(self.read(name) == content, name)

    def test_a_large_compressed_archive_must_fit_into_the_quota(self):
        packed = gzip.compress(archive([("a", b"1"), ("b", bytes(4_200_000))]), 0)
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Bytes": "10"})
        until(lambda: self.client("PUT", f"{self.container}/c", bytes(11)).status == 413, "the quota")
        self.client("DELETE", f"{self.container}/c")
        report = self.extract(packed, "tar.gz")
        self.assertEqual((report["Response Status"][:3], report["Number Files Created"]), ("413", 0))

    def test_only_writers_may_send_a_large_compressed_archive(self):
        guest = add_user(self, self.store.data, self.store.port, "guest:gil", ".admin")
        guest.account = self.client.account
        packed = gzip.compress(archive([("a", bytes(4_200_000))]), 0)
        report = self.extract(packed, "tar.gz", guest)
        self.assertEqual((report["Response Status"], report["Errors"]), ("403 Forbidden", []))
        self.client("POST", self.container, headers={"X-Container-Write": "guest:gil"})
        until(lambda: self.extract(packed, "tar.gz", guest)["Number Files Created"] == 1, "the ACL")

    def test_padding_is_limited(self):
        report = self.extract(gzip.compress(archive([("a", b"1")]) + bytes(65 << 20), 1), "tar.gz")
        self.assertIn("too much data follows", report["Response Body"])

    def test_hard_links_become_copies(self):
        large, long = random.Random(2).randbytes(3_000_000), "n" * 150
        members = [("./small", b"1"), (long, large), ("empty", b""), ("a", "./small"), (long + "2", long)]
        members += [("b", "empty"), ("c", "a"), ("small", "small"), (long, b"replaced")]
        for format, versioned in [(tarfile.GNU_FORMAT, "false"), (tarfile.PAX_FORMAT, "true")]:
            with self.subTest(format=format, versioned=versioned):
                self.client("POST", self.container, headers={"X-Versions-Enabled": versioned})
                report = self.extract(archive(members, format))
                self.assertEqual((report["Response Status"], report["Number Files Created"]), ("201 Created", 8))
                self.assertEqual([self.read(name) for name in ("a", "b", "c", long)], [b"1", b"", b"1", b"replaced"])
                self.assertTrue(self.read(long + "2") == large)

    def test_a_hard_link_reaches_only_files_of_its_archive(self):
        self.client("PUT", f"{self.container}/old", b"not in the archive")
        report = self.extract(archive([("a", "old"), ("b", "missing"), ("c", b"1")]))
        self.assertEqual(report["Response Status"], "400 Bad Request")
        self.assertCountEqual(report["Errors"], [[f"{self.container[1:]}/{name}", "404 Not Found"] for name in "ab"])
        self.assertEqual(self.client.names(self.container), ["c", "old"])

    def test_a_hard_link_needs_the_right_to_read(self):
        writer = add_user(self, self.store.data, self.store.port, "other:writer", ".admin")
        writer.account = self.client.account
        self.client("POST", self.container, headers={"X-Container-Write": "other:writer"})
        report = self.extract(archive([("a", b"1"), ("b", "a")]), client=writer)
        self.assertIn([f"{self.container[1:]}/b", "403 Forbidden"], report["Errors"])
        self.assertEqual(self.client.names(self.container), ["a"])

    def test_deleting_the_null_version_hides_the_object_and_keeps_its_versions(self):
        name = f"{self.container}/a"
        self.client("POST", self.container, headers={"X-Versions-Enabled": "true"})
        ids = [self.client("PUT", name, body).headers["X-Object-Version-Id"] for body in (b"1", b"2")]
        self.assertEqual(self.client("DELETE", f"{name}?version-id=null").status, 204)
        self.assertEqual(self.client("GET", name).status, 404)
        self.assertEqual(self.client("DELETE", f"{name}?version-id=null").status, 404)
        listed = json.loads(self.client("GET", f"{self.container}?versions&format=json").body)
        self.assertEqual([version["version_id"] for version in listed], ids[::-1])
        self.assertEqual([self.read(f"a?version-id={id}") for id in ids], [b"1", b"2"])

    def test_a_copy_responds_with_its_own_metadata(self):
        source = f"{self.container}/a"
        self.client("PUT", source, b"1", {"X-Object-Meta-Kept": "old", "X-Object-Meta-Changed": "old"})
        given = {"Destination": f"{self.container}/b", "X-Object-Meta-Changed": "new", "X-Delete-At": "4000000000"}
        for fresh, kept in [("false", "old"), ("true", None)]:
            headers = self.client("COPY", source, headers={**given, "X-Fresh-Metadata": fresh}).headers
            shown = [headers[name] for name in ("X-Object-Meta-Kept", "X-Object-Meta-Changed", "X-Delete-At")]
            self.assertEqual(shown, [kept, "new", "4000000000"])

    def test_info(self):
        response = call(self.store.port, "GET", "/info", headers={"Origin": "http://example.org"})
        self.assertEqual(response.headers["Access-Control-Allow-Origin"], "http://example.org")
        self.assertEqual(json.loads(response.body)["s3api"]["max_upload_part_num"], 10_000)
        response = call(self.store.port, "OPTIONS", "/info")
        self.assertEqual((response.status, response.headers["Allow"]), (200, "HEAD, GET, OPTIONS"))
        self.assertEqual(call(self.store.port, "POST", "/info").status, 405)


class CountTests(unittest.TestCase):
    def test_counts_include_writes_that_no_single_replica_has_all_of(self):
        cluster = Cluster(replicate_every=3600)
        self.addCleanup(cluster.remove)
        client = cluster.start().client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/c").status, 201)
        for number, node in enumerate(cluster.storage):
            node.kill()
            name, body = f"/c/{number}", b"x" * 10**number
            until(lambda name=name, body=body: client("PUT", name, body).status == 201, "a write with one node down")
            if number < 2:
                node.start()
        for method in ("HEAD", "GET"):
            headers = client(method, "/c").headers
            self.assertEqual((headers["X-Container-Object-Count"], headers["X-Container-Bytes-Used"]), ("3", "111"))


if __name__ == "__main__":
    unittest.main()
