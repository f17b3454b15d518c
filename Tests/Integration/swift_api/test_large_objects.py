"""Objects made of others, with OpenStack's own client and over plain HTTP."""
# run.py: level=test part=store

import hashlib
import http.client
import json
import os
import threading
import time

from harness import raw
from harness.client import ClientTestCase
from harness.mode import assert_faster, full_only
from harness.ringfort import call

SEGMENT = 1 << 20


class LargeObjectTests(ClientTestCase):
    def put(self, name, body, headers=None, query=""):
        answer = self.client("PUT", f"{self.container}/{name}{query}", body, headers or {})
        self.assertEqual(answer.status, 201, answer.body)
        return answer

    def manifest(self, name, segments):
        """Makes a static large object of segments in the same container."""
        parts = [{"path": f"{self.container}/{segment}"} if isinstance(segment, str) else segment for segment in segments]
        return self.put(name, json.dumps(parts), query="?multipart-manifest=put")

    def upload_in_segments(self, *options):
        body = os.urandom(SEGMENT * 5 + 12_345)
        (self.work / "large").write_bytes(body)
        self.swift("upload", "-S", str(SEGMENT), *options, self.name, "large")
        self.assertEqual(len(self.client.names(f"{self.container}_segments")), 6)
        self.swift("download", self.name, "large", "-o", "back")
        self.assertEqual((self.work / "back").read_bytes(), body)
        stat = self.swift("stat", self.name, "large").stdout
        self.assertRegex(stat, rf"Content Length: {len(body)}\b")
        part = self.client("GET", f"{self.container}/large", headers={"Range": f"bytes={SEGMENT - 5}-{3 * SEGMENT}"})
        self.assertEqual((part.status, part.body), (206, body[SEGMENT - 5 : 3 * SEGMENT + 1]))
        # An upload that changes nothing sends nothing.
        before = self.client("HEAD", f"{self.container}/large").headers["X-Timestamp"]
        self.swift("upload", "-S", str(SEGMENT), *options, "--skip-identical", self.name, "large")
        self.assertEqual(self.client("HEAD", f"{self.container}/large").headers["X-Timestamp"], before)
        # The client deletes the segments with it.
        self.swift("delete", self.name, "large")
        self.assertEqual(self.client.names(f"{self.container}_segments"), [])

    def test_static_from_the_client(self):
        self.upload_in_segments("--use-slo")

    def test_dynamic_from_the_client(self):
        self.upload_in_segments("--use-dlo")

    def test_everything_goes_at_once(self):
        for index in range(30):
            self.put(f"o{index}", b"x")
        self.swift("delete", self.name)
        self.assertEqual(self.client("GET", self.container).status, 404)

    def test_many_segments(self):
        body = os.urandom(3)
        self.put("s", body)
        answer = self.manifest("all", ["s"] * 10_000)
        etag = hashlib.md5(hashlib.md5(body).hexdigest().encode() * 10_000).hexdigest()
        self.assertEqual(answer.headers["ETag"], f'"{etag}"')
        self.assertEqual(self.client("GET", f"{self.container}/all").body, body * 10_000)
        too_many = json.dumps([{"path": f"{self.container}/s"}] * 10_001)
        self.assertEqual(self.client("PUT", f"{self.container}/no?multipart-manifest=put", too_many).status, 413)

    def test_what_changed_is_not_taken_for_the_whole(self):
        for name in ("a", "b", "c"):
            self.put(name, name.encode() * 300_000)
        self.manifest("all", ["a", "b", "c"])
        self.put("c", b"another")
        with self.assertRaises((http.client.IncompleteRead, ConnectionError)):
            self.client("GET", f"{self.container}/all")
        self.put("a", b"another")
        self.assertEqual(self.client("GET", f"{self.container}/all").status, 409)
        self.assertEqual(self.client("HEAD", f"{self.container}/all").headers["Content-Length"], "900000")

    def test_a_copy_has_the_bytes(self):
        for name in ("a", "b"):
            self.put(name, name.encode() * 5)
        self.manifest("all", ["a", {"data": "LS0="}, "b"])
        copy = self.client("COPY", f"{self.container}/all", headers={"Destination": f"{self.name}/copy"})
        self.assertEqual(copy.status, 201)
        self.client("DELETE", f"{self.container}/a")
        answer = self.client("GET", f"{self.container}/copy")
        self.assertEqual((answer.body, answer.headers.get("X-Static-Large-Object")), (b"aaaaa--bbbbb", None))

    def test_copies_are_equal(self):
        body = os.urandom(6_300_000)
        self.put("o0", body)
        for number in range(5):
            headers = {"Destination": f"{self.name}/o{number + 1}"}
            copy = self.client("COPY", f"{self.container}/o0", headers=headers)
            self.assertEqual((copy.status, copy.headers["ETag"]), (201, hashlib.md5(body).hexdigest()))
        self.assertEqual(self.client("GET", f"{self.container}/o5").body, body)

    def test_a_long_manifest_goes_with_all_it_names(self):
        names = [f"{number:04}" + "n" * 900 for number in range(1500)]
        for name in names:
            self.put(name, b"x")
        self.manifest("all", names)
        self.assertEqual(self.client("GET", f"{self.container}/all").body, b"x" * 1500)
        answer = self.client("DELETE", f"{self.container}/all?multipart-manifest=delete", headers={"Accept": "application/json"})
        self.assertEqual(json.loads(answer.body)["Number Deleted"], 1501)
        self.assertEqual(self.client.names(self.container), [])

    def test_what_is_gone_already_is_no_obstacle(self):
        self.put("a", b"a")
        self.manifest("inner", ["a"])
        self.manifest("all", ["a", "inner"])
        self.client("DELETE", f"{self.container}/inner")
        answer = self.client("DELETE", f"{self.container}/all?multipart-manifest=delete", headers={"Accept": "application/json"})
        report = json.loads(answer.body)
        self.assertEqual((report["Number Deleted"], report["Number Not Found"]), (2, 1), report)

    def test_sizes_that_no_number_holds(self):
        self.put("0", bytes(1 << 20))
        for level in range(1, 4):
            parts = json.dumps([{"path": f"{self.container}/{level - 1}"}] * 10_000)
            answer = self.client("PUT", f"{self.container}/{level}?multipart-manifest=put", parts)
            self.assertEqual(answer.status, 201 if level < 3 else 400, answer.body)
        many = {"Range": "bytes=" + ",".join(["0-"] * 50)}
        for name in ("big1", "big2"):
            self.manifest(name, ["2"] * 1000)
            self.assertIn(self.client("HEAD", f"{self.container}/{name}", headers=many).status, (200, 206, 416))
        self.put("dynamic", b"", {"X-Object-Manifest": f"{self.name}/big"})
        self.assertEqual(self.client("HEAD", f"{self.container}/dynamic").status, 503)

    def test_parts_that_are_empty(self):
        self.put("empty", b"")
        self.manifest("all", ["empty"])
        self.assertEqual(self.client("GET", f"{self.container}/all?part-number=1").status, 416)

    def test_types_that_only_the_store_gives(self):
        for name in (";swift_bytes=9", "text/plain; swift_etag=x", ";;SWIFT_link=a/b"):
            answer = self.client("PUT", f"{self.container}/o", b"x", {"Content-Type": name})
            self.assertEqual(answer.status, 400, name)

    @full_only
    def test_a_look_into_many_small_segments_holds_up_nobody(self):
        self.put("0", b"x")
        for level in (1, 2):
            self.manifest(str(level), [str(level - 1)] * 1000)
        reader = threading.Thread(target=self.read_all, daemon=True)
        reader.start()
        slowest = 0
        while reader.is_alive():
            began = time.monotonic()
            self.assertEqual(call(self.store.port, "GET", "/healthcheck").status, 200)
            slowest = max(slowest, time.monotonic() - began)
        # It was twenty, and seven later. A machine that runs the tests may be busy.
        assert_faster(slowest, 3)

    def read_all(self):
        client = self.store.client()
        self.addCleanup(client.close)
        client("GET", f"{self.container}/2")

    def test_nobody_deletes_without_a_token(self):
        answer = call(self.store.port, "POST", f"{self.client.account}?bulk-delete", b"a\n" * 1000)
        self.assertEqual(answer.status, 401)

    def test_temporary_urls(self):
        self.put("with%20space", b"for a while", {"X-Object-Meta-Secret": "1", "X-Object-Meta-Public-Name": "2"})
        self.swift("post", self.name, "-m", "Temp-URL-Key:sesame")
        path = f"{self.client.account}{self.container}/with space"
        url = self.swift("tempurl", "GET", "60", path, "sesame").stdout.strip().replace(" ", "%20")
        answer = call(self.store.port, "GET", url)
        self.assertEqual((answer.status, answer.body), (200, b"for a while"))
        self.assertIn("attachment", answer.headers["Content-Disposition"])
        self.assertIsNone(answer.headers["X-Object-Meta-Secret"])
        self.assertEqual(answer.headers["X-Object-Meta-Public-Name"], "2")
        later = url[:-1] + str((int(url[-1]) + 1) % 10)
        for method, other in [("PUT", url), ("DELETE", url), ("GET", url.replace("%20", "x")), ("GET", later)]:
            self.assertEqual(call(self.store.port, method, other, b"" if method == "PUT" else None).status, 401, other)
        # What it may not read it can't be led to by what it may write.
        url = self.swift("tempurl", "PUT", "60", f"{self.client.account}{self.container}/up", "sesame").stdout.strip()
        for header in ("X-Object-Manifest", "X-Symlink-Target", "X-Copy-From"):
            answer = call(self.store.port, "PUT", url, b"", {header: "other/secret"})
            self.assertEqual(answer.status, 400, header)
        self.assertEqual(call(self.store.port, "PUT", url, b"new").status, 201)

    def test_a_deleted_container_takes_its_access_lists_along(self):
        """An upload that was under way fails, and does not bring it back."""
        public = {"X-Container-Read": ".r:*", "X-Container-Meta-Color": "red"}
        self.assertEqual(self.client("POST", self.container, headers=public).status, 204)
        with raw.Connection(self.store.port) as upload:
            lines = ["X-Auth-Token: " + self.client.token, "Content-Length: 10"]
            upload.sendall(raw.request("PUT", f"{self.client.account}{self.container}/o", lines, b"12345"))
            time.sleep(0.2)
            self.assertEqual(self.client("DELETE", self.container).status, 204)
            upload.sendall(b"67890")
            self.assertEqual(upload.answer()[0], 503)
        for status in (None, 201):
            if status:
                self.assertEqual(self.client("PUT", self.container).status, status)
            headers = self.client("HEAD", self.container).headers
            self.assertEqual((headers["X-Container-Read"], headers["X-Container-Meta-Color"]), (None, None))
            answer = call(self.store.port, "GET", f"{self.client.account}{self.container}/o")
            self.assertEqual(answer.status, 401)

    def test_two_that_make_a_container_anew_at_once(self):
        red = {"X-Container-Meta-Color": "red"}
        for _ in range(50):
            self.assertEqual(self.client("DELETE", self.container).status, 204)
            other = self.store.client()
            thread = threading.Thread(target=other, args=("PUT", self.container))
            thread.start()
            self.assertIn(self.client("PUT", self.container, headers=red).status, (201, 202))
            thread.join()
            other.close()
            self.assertEqual(self.client("HEAD", self.container).headers["X-Container-Meta-Color"], "red")

    def test_symbolic_links(self):
        self.put("target", b"bytes", {"Content-Type": "text/x-target"})
        self.put("link", b"", {"X-Symlink-Target": f"{self.name}/target"})
        answer = self.client("GET", f"{self.container}/link")
        self.assertEqual((answer.body, answer.headers["Content-Type"]), (b"bytes", "text/x-target"))
        self.assertEqual(answer.headers["Content-Location"], f"{self.client.account}{self.container}/target")
        self.assertEqual(self.client("GET", f"{self.container}/link?symlink=get").body, b"")
        self.client("DELETE", f"{self.container}/target")
        self.assertEqual(self.client("GET", f"{self.container}/link").status, 404)

