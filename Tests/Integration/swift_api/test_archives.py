"""One archive becomes many objects."""
# run.py: level=test part=store

import bz2
import gzip
import hashlib
import io
import json
import os
import subprocess
import tarfile
import time
import unittest

from harness import raw
from harness.client import ClientTestCase
from clusters.test_reaper import add_user


class ArchiveTests(ClientTestCase):
    @staticmethod
    def tar(files, format=tarfile.PAX_FORMAT):
        """`files` are (name, body) or (name, body, attributes)."""
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w", format=format) as tar:
            for name, body, *attributes in files:
                info = tarfile.TarInfo(name)
                info.size = len(body)
                info.pax_headers = attributes[0] if attributes else {}
                tar.addfile(info, io.BytesIO(body))
        return archive.getvalue()

    def put(self, body, path=None, format="tar", headers=None, client=None):
        headers = {"Accept": "application/json", **(headers or {})}
        path = self.container if path is None else path
        answer = (client or self.client)("PUT", f"{path}?extract-archive={format}", body, headers)
        self.assertEqual(answer.status, 200, answer.body)
        return json.loads(answer.body)

    def assertReport(self, report, status, created, errors=()):
        self.assertEqual(report["Response Status"], status, report)
        self.assertEqual(report["Number Files Created"], created, report)
        self.assertEqual([tuple(error) for error in report["Errors"]], list(errors))

    def get(self, path):
        answer = self.client("GET", path)
        self.assertEqual(answer.status, 200, path)
        return answer

    def test_containers_are_made(self):
        files = [("./c-one/a", b"1"), ("c-one/b/c", b"2"), ("/c-two/ü " + "long" * 60, b"3"), ("no folder", b"4")]
        for format in (tarfile.USTAR_FORMAT, tarfile.GNU_FORMAT, tarfile.PAX_FORMAT):
            some = files[:2] if format == tarfile.USTAR_FORMAT else files
            count = sum("/" in name for name, _ in some)
            self.assertReport(self.put(self.tar(some, format), ""), "201 Created", count)
        self.assertEqual(self.client.names("/c-one"), ["a", "b/c"])
        self.assertEqual(self.client.names("/c-two"), ["ü " + "long" * 60])
        self.assertEqual(self.get("/c-one/b/c").body, b"2")
        self.assertTrue({"c-one", "c-two"} <= set(self.client.names("")))

    def test_folders_of_a_disk(self):
        """As GNU tar packs them, in every format."""
        (self.work / "folder/empty").mkdir(parents=True)
        large = os.urandom(3_000_000)
        (self.work / "folder/large").write_bytes(large)
        (self.work / "folder/small.html").write_bytes(b"<p>")
        (self.work / "folder/link").symlink_to("large")
        os.link(self.work / "folder/small.html", self.work / "folder/zz hard link")
        for format, option in [("tar", "c"), ("tar.gz", "cz"), ("tar.bz2", "cj")]:
            archive = subprocess.run(["tar", option, "--sort=name", "folder"], cwd=self.work, capture_output=True, check=True).stdout
            report = self.put(archive, f"{self.container}/{format}/", format)
            self.assertReport(report, "201 Created", 3)
            for name, body in [("large", large), ("small.html", b"<p>"), ("zz%20hard%20link", b"<p>")]:
                self.assertEqual(self.get(f"{self.container}/{format}/folder/{name}").body, body)
        self.assertEqual(self.get(f"{self.container}/tar/folder/small.html").headers["Content-Type"], "text/html")

    def test_metadata(self):
        attributes = {
            "SCHILY.xattr.user.mime_type": "a/b",
            "SCHILY.xattr.user.meta.lunch": "söup",
            "SCHILY.xattr.user.meta.color": "red",
        }
        headers = {"X-Object-Meta-Color": "blue", "X-Object-Meta-All": "1", "X-Delete-After": "1000"}
        self.assertReport(self.put(self.tar([("a", b"", attributes), ("b", b"")]), headers=headers), "201 Created", 2)
        a, b = (self.get(f"{self.container}/{name}").headers for name in "ab")
        self.assertEqual((a["Content-Type"], a["X-Object-Meta-Color"], a["X-Object-Meta-All"]), ("a/b", "red", "1"))
        self.assertEqual(a["X-Object-Meta-Lunch"].encode("latin-1").decode(), "söup")
        self.assertEqual((b["X-Object-Meta-Color"], b["X-Object-Meta-Lunch"]), ("blue", None))
        self.assertAlmostEqual(int(a["X-Delete-At"]), time.time() + 1000, delta=30)

    def test_many(self):
        """More than are stored at once, some of them large, and the last of one name counts."""
        files = [(f"{index:05}", str(index).encode() * 100) for index in range(3000)]
        large = os.urandom(5_000_000)
        files[1000:1000] = [("large", large), ("large too", large[1:])]
        files += [("same", str(index).encode()) for index in range(50)]
        archive = self.tar(files)
        for format, body in [("tar", archive), ("tar.gz", gzip.compress(archive, 1) + gzip.compress(b""))]:
            self.assertReport(self.put(body, f"{self.container}/{format}", format), "201 Created", len(files))
            self.assertEqual(self.get(f"{self.container}/{format}/same").body, b"49")
            self.assertEqual(self.get(f"{self.container}/{format}/02999").body, b"2999" * 100)
            for name, body in [("large", large), ("large%20too", large[1:])]:
                self.assertEqual(hashlib.md5(self.get(f"{self.container}/{format}/{name}").body).digest(), hashlib.md5(body).digest())
            self.assertEqual(len(self.client.names(self.container, f"prefix={format}/")), 3003)

    def test_what_fails(self):
        wrong = {"SCHILY.xattr.user.meta.a b": "1"}
        long = {"SCHILY.xattr.user.meta.long": "x" * 300}
        files = [("a", b"1"), ("n" * 1025, b""), ("b", b"", wrong), ("c", b"", long), ("d", b"2")]
        report = self.put(self.tar(files))
        bad = "400 Bad Request"
        name = self.name
        self.assertReport(report, bad, 2, [(f"{name}/{'n' * 1025}", bad), (f"{name}/b", bad), (f"{name}/c", bad)])
        self.assertEqual(self.client.names(self.container), ["a", "d"])
        report = self.put(self.tar([("x" * 257 + "/a", b"")]), "")
        self.assertReport(report, bad, 0, [("x" * 257 + "/a", bad)])
        report = self.put(self.tar([(f"{index}", b"", wrong) for index in range(1100)]))
        self.assertEqual((report["Response Status"], len(report["Errors"])), (bad, 1000))
        self.client("POST", self.container, headers={"X-Container-Meta-Quota-Count": "2"})
        time.sleep(0.1)
        self.assertReport(self.put(self.tar([("e", b"")])), bad, 0, [(f"{name}/e", "413 Request Entity Too Large")])

    def test_damaged_archives(self):
        whole = self.tar([("a", b"1" * 600), ("b", b"2" * 1_000_000)])
        sparse = self.work / "holes"
        sparse.write_bytes(b"")
        os.truncate(sparse, 1 << 20)
        holes = subprocess.run(["tar", "cS", "holes"], cwd=self.work, capture_output=True, check=True).stdout
        invalid = "Invalid Tar File: "
        for body, format, created, text in [
            (b"", "tar", 0, invalid + "No Valid Files"),
            (b"x" * 2000, "tar", 0, invalid + "bad checksum"),
            (whole[:5000], "tar", 1, invalid + "unexpected end of data"),
            (whole, "tar.gz", 0, invalid + "it can't be decompressed"),
            (bz2.compress(whole)[:-50], "tar.bz2", 0, invalid + "unexpected end of data"),
            (holes, "tar", 0, ""),
        ]:
            with self.subTest(text, format=format):
                report = self.put(body, format=format)
                self.assertEqual((report["Response Status"], report["Response Body"]), ("400 Bad Request", text))
                self.assertEqual(report["Number Files Created"], created)
        self.assertEqual(self.client.names(self.container), ["a"])
        answer = self.client("PUT", f"{self.container}?extract-archive=zip", b"")
        self.assertEqual((answer.status, answer.body), (400, b"Unsupported archive format"))

    def test_something_behind_the_end(self):
        for format, pack in [("tar.gz", gzip.compress), ("tar.bz2", bz2.compress)]:
            body = pack(self.tar([(format, b"1")])) + bytes(5000)
            self.assertReport(self.put(body, format=format), "201 Created", 1)

    def test_reports(self):
        archive = self.tar([("a", b"1")])
        for accept, text in [
            ("", "Number Files Created: 1\nResponse Body: \nResponse Status: 201 Created\nErrors:\n"),
            ("text/xml", "<extract>\n<number_files_created>1</number_files_created>\n"),
        ]:
            answer = self.client("PUT", f"{self.container}?extract-archive=tar", archive, {"Accept": accept})
            self.assertTrue(answer.body.decode().startswith(text), answer.body)

    def test_who_may(self):
        archive = self.tar([("shared/a", b"1"), ("own/a", b"1")])
        bob = add_user(self, self.store.data, self.store.port, "other:bob", ".admin")
        path = f"{self.client.account}{self.container}"
        self.assertEqual(raw.send(self.store.port, raw.request("PUT", f"{path}?extract-archive=tar"))[0], 401)
        self.assertEqual(self.client("PUT", "/shared", headers={"X-Container-Write": "other:bob"}).status, 201)
        bob.account = self.client.account
        report = self.put(archive, "", client=bob)
        denied = "403 Forbidden"
        self.assertReport(report, "400 Bad Request", 1, [(f"{bob.account}/own", denied), ("own/a", denied)])

    def test_a_client_that_goes_away(self):
        archive = self.tar([("a", b"1"), ("large", bytes(5_000_000))])
        lines = ["X-Auth-Token: " + self.client.token, f"Content-Length: {len(archive)}"]
        path = f"{self.client.account}{self.container}?extract-archive=tar"
        with raw.Connection(self.store.port) as connection:
            connection.sendall(raw.request("PUT", path, lines, archive[:3_000_000]))
            time.sleep(0.5)
        time.sleep(0.5)
        self.assertEqual(self.client.names(self.container), ["a"])

    def test_slow_clients_hear_something(self):
        archive = self.tar([("a", b"1"), ("b", b"2")])
        lines = ["X-Auth-Token: " + self.client.token, f"Content-Length: {len(archive)}", "Accept: application/json"]
        path = f"{self.client.account}{self.container}?extract-archive=tar"
        with raw.Connection(self.store.port, timeout=30) as connection:
            connection.sendall(raw.request("PUT", path, lines, archive[:1500]))
            time.sleep(11)
            self.assertTrue(connection.receive().startswith(b"HTTP/1.1 200 "))
            connection.sendall(archive[1500:])
            while connection.receive():
                if b"Number Files Created" in connection.received:
                    break
            self.assertIn(b'"Number Files Created": 2', connection.received)


if __name__ == "__main__":
    unittest.main()
