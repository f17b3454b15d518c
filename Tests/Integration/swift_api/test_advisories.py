"""What security advisories of OpenStack Swift tell of, tried on this store: each test fails if it has the same hole."""
# run.py: level=test part=store

import concurrent.futures
import hashlib
import hmac
import json
import os
import pathlib
import socket
import struct
import time
import unittest
import urllib.parse
import xml.etree.ElementTree

from harness import raw
from harness.cluster import Cluster
from harness.mode import assert_faster
from harness.ringfort import Store, StoreTestCase, call, ringfort_json
from clusters.test_reaper import add_user, until

KEY = "sesame"
SECRET = b"nobody else may read this"
# Longer than any header takes that is read once from its beginning to its end, on a busy machine.
SECONDS = 2
INTERRUPTIONS = 200


def signed(method, path, key=KEY, prefix=None):
    """A temporary URL for `path`, or for all below `prefix`."""
    expires = int(time.time() + 60)
    scope = path if prefix is None else f"prefix:{prefix}"
    code = hmac.new(key.encode(), f"{method}\n{expires}\n{scope}".encode(), "sha256").hexdigest()
    query = {"temp_url_sig": code, "temp_url_expires": expires}
    if prefix is not None:
        query["temp_url_prefix"] = prefix.split("/", 4)[4]
    return f"{path}?{urllib.parse.urlencode(query)}"


class AdvisoryTestCase(StoreTestCase):
    """There is a container that only its owner may use, and one that a test may share."""

    def setUp(self):
        super().setUp()
        self.path = self.client.account + self.container
        self.private = self.container + "-private"
        self.assertEqual(self.client("PUT", self.private).status, 201)
        self.put(f"{self.private}/secret", SECRET, {"X-Object-Meta-Secret": "also"})

    def put(self, path, body=b"", headers=None):
        answer = self.client("PUT", path, body, headers or {})
        self.assertEqual(answer.status, 201, answer.body)

    def post(self, path, headers):
        answer = self.client("POST", path, headers=headers)
        self.assertEqual(answer.status // 100, 2, answer.body)

    def stranger(self):
        """Somebody of another account, who may do what access lists say and no more."""
        name = "other-" + self.id().rsplit(".", 1)[1]
        return add_user(self, self.store.data, self.store.port, f"{name}:ann", ".admin"), f"{name}:ann"

    def call(self, method, path, body=None, headers=None, client=None):
        """On a whole path, by somebody or nobody."""
        token = {"X-Auth-Token": client.token} if client else {}
        return call(self.store.port, method, path, body, {**token, **(headers or {})})

    def assertSecret(self, answer):
        self.assertNotIn(SECRET, answer.body)
        self.assertNotIn("X-Object-Meta-Secret", answer.headers)


class ListingTests(AdvisoryTestCase):
    def test_xml(self):
        """CVE-2013-2161: the name of an account stood in XML listings as it was, so it could forge their contents."""
        name = "\"><container name='&amp;]]>"
        root = add_user(self, self.store.data, self.store.port, "xml:root", ".reseller_admin")
        account = "/v1/AUTH_" + urllib.parse.quote(name, safe="")
        place = f"{account}/{urllib.parse.quote(name)}"
        for path in (place, f"{place}/{urllib.parse.quote(name)}"):
            answer = self.call("PUT", path, b"", {"Content-Type": 'a/b;c="<\'&"'}, root)
            self.assertEqual(answer.status, 201)
        for path, own in [(account, "AUTH_" + name), (place, name)]:
            for query in ("format=xml", "format=xml&delimiter=%3E"):
                tree = xml.etree.ElementTree.fromstring(self.call("GET", f"{path}?{query}", client=root).body)
                self.assertEqual((tree.get("name"), len(tree)), (own, 1))
                self.assertTrue(name.startswith(tree[0].findtext("name") or tree[0].get("name")))

    def test_challenge(self):
        """CVE-2014-3497: the account stood in `WWW-Authenticate` as it was, so links could write the answer."""
        account = "AUTH_x%22%0d%0aX-Forged:%20yes%0d%0a%0d%0a%3Cscript%3E"
        for path in (f"/v1/{account}", f"/v1/{account}/c", f"/v1/{account}/c/o"):
            status, head, body = raw.send(self.store.port, raw.request("GET", path))
            self.assertIn(status, (401, 412))
            self.assertNotRegex(head, rb"(?im)^x-forged|<script>")
            self.assertNotIn(b"<script>", body)

    def test_pages(self):
        """Names and error texts are no HTML: a public website's listing runs no script of who may write into it."""
        script = "<script>alert(1)</script>\"'"
        self.put(f"{self.container}/{urllib.parse.quote(script, safe='')}")
        self.post(self.container, {"X-Container-Read": ".r:*,.rlistings", "X-Container-Meta-Web-Listings": "yes"})
        for path in ("/", f"/{urllib.parse.quote(script)}/none/", "/?format=%3Cscript%3E&limit=%3Cscript%3E"):
            answer = self.call("GET", self.path + path)
            self.assertNotIn(b"<script>", answer.body)
        self.assertIn(b"&lt;script&gt;", self.call("GET", self.path + "/").body)


class HeaderTests(AdvisoryTestCase):
    def marks(self):
        return sum(device["tombstones"] for device in ringfort_json("status", "--data", self.store.data)["devices"])

    def test_old_times(self):
        """CVE-2013-4155: each deletion with an old `X-Timestamp` left a mark on the disks, until they were slow."""
        for age, method in [("1", "PUT"), ("1", "POST"), ("9999999999.99999", "PUT"), ("9999999999.99999", "DELETE")]:
            answer = self.client(method, f"{self.container}/o", b"", {"X-Timestamp": age})
            self.assertEqual(answer.status // 100, 2)
            if method != "DELETE":
                now = float(self.client("HEAD", f"{self.container}/o").headers["X-Timestamp"])
                self.assertAlmostEqual(now, time.time(), delta=60)
        # What comes after one of the far future is not older than it.
        self.put(f"{self.container}/o", b"new")
        self.assertEqual(self.client("GET", f"{self.container}/o").body, b"new")
        before = self.marks()
        ages = ({"X-Timestamp": str(age)} for age in range(1, 30))
        statuses = [self.client("DELETE", f"{self.container}/o", headers=age).status for age in ages]
        self.assertEqual(statuses, [204] + [404] * 28)
        # One for each replica.
        self.assertLessEqual(self.marks() - before, 3)

    def test_many_calls_for_much_metadata(self):
        """CVE-2014-7960: the limits of metadata held for each request, not for what several had left together."""
        for path, kind in [("", "Account"), (self.container, "Container")]:
            names = [f"X-{kind}-Meta-{number}" for number in range(100)]
            self.addCleanup(self.client, "POST", path, headers=dict.fromkeys(names[:90], ""))
            parts = (dict.fromkeys(names[start : start + 10], "v") for start in range(0, 100, 10))
            statuses = [self.client("POST", path, headers=part).status for part in parts]
            self.assertEqual(statuses, [204] * 9 + [400])
            self.post(path, dict.fromkeys(names[:90], ""))
            self.post(path, dict.fromkeys(names[:10], "v" * 256))
            answer = self.client("POST", path, headers=dict.fromkeys(names[10:20], "v" * 256))
            self.assertEqual(answer.status, 400)

    def test_much_metadata_at_once(self):
        """CVE-2014-7960 again: the limits hold for what comes at the same time, too."""
        ann, _ = self.stranger()
        self.assertEqual(ann("PUT", "/c").status, 201)
        for path, kind in [("", "Account"), ("/c", "Container")]:

            def post(writer, path=path, kind=kind):
                names = [f"X-{kind}-Meta-{writer}-{number}" for number in range(45)]
                return self.call("POST", ann.account + path, None, dict.fromkeys(names, "v"), ann).status

            with concurrent.futures.ThreadPoolExecutor(12) as pool:
                self.assertIn(204, list(pool.map(post, range(12))))
            request = raw.request("HEAD", ann.account + path, ["X-Auth-Token: " + ann.token])
            head = raw.send(self.store.port, request)[1]
            self.assertLessEqual(head.count(f"X-{kind}-Meta-".encode()), 90, kind)

    def test_metadata_that_was_removed(self):
        """It leaves room for other metadata, however much there was: nobody can keep a reseller from setting a quota."""
        ann, _ = self.stranger()
        self.assertEqual(ann("PUT", "/c").status, 201)
        for path, kind in [("/c", "Container"), ("", "Account")]:
            for turn in range(40):
                names = [f"X-{kind}-Meta-{turn:02}{number:02}" + "n" * 120 for number in range(30)]
                for value in ("v", ""):
                    answer = ann("POST", path, headers=dict.fromkeys(names, value))
                    self.assertEqual(answer.status, 204, (kind, turn))

    def test_headers_that_name_a_host(self):
        """CVE-2026-50221: clients could say which host hears of a new object, also one inside the network."""
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(1)
            host = f"127.0.0.1:{listener.getsockname()[1]}"
            names = "X-Container-Host X-Account-Host X-Delete-At-Host X-Forwarded-Host X-Backend-Container-Path"
            headers = {**dict.fromkeys(names.split(), host), "Forwarded": f"host={host}", "Referer": f"http://{host}/"}
            for kind in ("Container", "Account", "Delete-At"):
                headers |= {f"X-{kind}-Device": "d1", f"X-{kind}-Partition": "1"}
            headers |= {"X-Delete-At-Container": "1", "X-Delete-After": "1000", "X-Backend-Replication": "true"}
            self.put(f"{self.container}/o", b"x", headers)
            self.post(f"{self.container}/o", headers)
            sync = {"X-Container-Sync-To": f"http://{host}/v1/a/c", "X-Container-Sync-Key": "k"}
            self.post(self.container, headers)
            # Only operators say which hosts may be named.
            self.assertEqual(self.client("POST", self.container, headers={**headers, **sync}).status, 400)
            self.put(f"{self.container}/p", b"x", headers)
            self.assertEqual(self.client("DELETE", f"{self.container}/p", headers=headers).status, 204)
            with self.assertRaises(TimeoutError, msg="the store has called"):
                listener.accept()
        self.assertEqual(self.client.names(self.container), ["o"])

    def test_headers_that_take_long_to_read(self):
        """CVE-2026-71190: an `Accept` with many backslashes kept a proxy busy for minutes, without a token."""
        self.post(self.container, {"X-Container-Read": ".r:*,.rlistings"})
        self.put(f"{self.container}/o", b"x" * 1000)
        bombs = [
            'a/b;c="' + "\\a" * 3000,
            "a/b;" + ";" * 7000,
            "a/b," * 2000,
            "bytes=" + "0-," * 2600,
            "bytes=" + "9" * 8000,
        ]
        bombs += [text * (8000 // len(text)) for text in ("\\a", ",", '"', " \t", "*/", "W/", "(", "Mon, ", "%", "=")]
        names = "Accept Range If-None-Match If-Match If-Modified-Since Referer Content-Type Origin X-Auth-Token Host"
        for name in names.split():
            for bomb in bombs:
                for path in ("?format=", "/o"):
                    start = time.monotonic()
                    answer = self.call("GET", self.path + path, headers={name: bomb})
                    self.assertLess(answer.status, 500, (name, bomb[:20]))
                    assert_faster(time.monotonic() - start, SECONDS, (name, bomb[:20]))

    def test_what_only_the_store_says(self):
        """System metadata from outside would be believed within: it is dropped, and what there is is not shown."""
        names = """X-Backend-Storage-Policy-Index X-Backend-Timestamp X-Backend-Allow-Reserved-Names X-Container-Sysmeta-A
            X-Object-Transient-Sysmeta-A X-Object-Sysmeta-Slo-Etag X-Object-Sysmeta-Symlink-Target X-Account-Sysmeta-A
            X-Container-Sysmeta-Versions-Container X-Account-Sysmeta-Project-Domain-Id X-Backend-Etag-Is-At"""
        headers = {**dict.fromkeys(names.split(), "1"), "X-Timestamp": "1"}
        self.put(f"{self.container}/o", b"x", headers)
        for method, path in [
            ("POST", ""),
            ("POST", self.container),
            ("PUT", self.container),
            ("POST", f"{self.container}/o"),
        ]:
            self.assertEqual(self.client(method, path, headers=headers).status // 100, 2, (method, path))
        for path in ("", self.container, f"{self.container}/o"):
            for method in ("GET", "HEAD"):
                shown = self.client(method, path).headers
                self.assertFalse([name for name in shown if "sysmeta" in name.lower() or "backend" in name.lower()])
        self.assertEqual(self.client("GET", f"{self.container}/o").body, b"x")


class SignatureTests(AdvisoryTestCase):
    def setUp(self):
        super().setUp()
        self.post(self.container, {"X-Container-Meta-Temp-URL-Key": KEY})

    def assertRefused(self, name, more=None):
        """Only path and method are signed: who may upload an object can't make it into something else by a header."""
        secret = f"{self.private[1:]}/secret"
        self.put(f"{self.container}/up", b"old")
        for method in ("PUT", "POST", "DELETE"):
            for value in (secret, f"/{secret}", ""):
                answer = self.call(method, signed(method, f"{self.path}/up"), b"", {name: value, **(more or {})})
                self.assertEqual(answer.status, 400, (method, value))
        self.assertEqual(self.client("GET", f"{self.container}/up").body, b"old")

    def test_signed_manifests(self):
        """CVE-2015-5223: who might upload one object could make it a manifest of others, and look at them."""
        self.assertRefused("X-Object-Manifest")
        self.assertRefused("X-Symlink-Target")
        manifest = json.dumps([{"path": f"{self.private}/secret"}])
        self.call("PUT", signed("PUT", f"{self.path}/up") + "&multipart-manifest=put", manifest)
        for method in ("GET", "HEAD"):
            self.assertSecret(self.call(method, signed("GET", f"{self.path}/up")))

    def test_signed_copies(self):
        """CVE-2026-97149: who might upload one object could have another one copied there, and look at that."""
        self.assertRefused("X-Copy-From")
        self.assertRefused("x-copy-from", {"X-Copy-From-Account": self.client.account[4:]})
        headers = {"Destination": f"{self.container[1:]}/copy"}
        for method in ("GET", "PUT", "COPY"):
            self.assertEqual(self.call("COPY", signed(method, f"{self.path}/up"), headers=headers).status, 401)

    def test_scope(self):
        """A container's key opens that container: neither others, nor what manifests and links in it lead to."""
        secret = f"{self.private[1:]}/secret"
        private = f"{self.client.account}{self.private}"
        self.put(f"{self.container}/dynamic", headers={"X-Object-Manifest": secret})
        self.put(f"{self.container}/link", headers={"X-Symlink-Target": secret})
        self.put(f"{self.container}/static?multipart-manifest=put", json.dumps([{"path": f"/{secret}"}]))
        for name in ("dynamic", "link", "static"):
            path = f"{self.path}/{name}"
            self.assertEqual(self.client("GET", f"{self.container}/{name}").body, SECRET)
            for url in (signed("GET", path), signed("GET", path, prefix=self.path + "/")):
                answer = self.call("GET", url)
                self.assertGreaterEqual(answer.status, 400, name)
                self.assertSecret(answer)
        self.put(f"{self.container}/own", b"own")
        self.assertEqual(self.call("GET", signed("GET", f"{self.path}/own")).body, b"own")
        query = signed("GET", f"{self.path}/own").partition("?")[2]
        for path in (f"{private}/secret", f"{self.path}/dynamic", self.path, self.client.account, f"{self.path}/own/"):
            self.assertEqual(self.call("GET", f"{path}?{query}").status, 401, path)
        self.assertEqual(self.call("GET", signed("GET", f"{private}/secret")).status, 401)
        self.assertEqual(self.call("GET", signed("GET", f"{private}/secret", prefix=self.path + "/")).status, 401)
        # With a token of somebody who may do nothing here it opens no more.
        ann, _ = self.stranger()
        self.assertEqual(self.call("GET", f"{private}/secret?{query}", client=ann).status, 401)

    def test_forms(self):
        """Neither fields behind the file nor headers of the file change what is signed of a form."""
        fields = {"redirect": "", "max_file_size": 10, "max_file_count": 1, "expires": int(time.time() + 60)}
        message = "\n".join(map(str, (self.path, *fields.values())))
        fields["signature"] = hmac.new(KEY.encode(), message.encode(), "sha256").hexdigest()
        secret = f"{self.private[1:]}/secret"
        headers = "".join(f"X-{name}: {secret}\r\n" for name in ("Object-Manifest", "Copy-From", "Symlink-Target"))
        file = f'Content-Disposition: form-data; name="f"; filename="%s"\r\n{headers}\r\n%s'

        def post(parts):
            body = "".join(f"--b\r\n{part}\r\n" for part in parts) + "--b--\r\n"
            return self.call("POST", self.path, body, {"Content-Type": "multipart/form-data; boundary=b"})

        def field(name, value):
            return f'Content-Disposition: form-data; name="{name}"\r\n\r\n{value}'

        own = [field(*pair) for pair in fields.items()]
        self.assertEqual(post([file % ("a", "x"), *own]).status, 400)
        self.assertEqual(post([*own, field("max_file_size", 100), file % ("a", "x" * 50)]).status, 401)
        long = [field("x-object-manifest", secret), file % ("a", "x" * 11), field("max_file_size", 100)]
        self.assertEqual(post([*own, *long]).status, 400)
        self.assertEqual(self.client.names(self.container), [])
        many = [*own, file % ("a", "x"), field("max_file_count", 2), file % ("b", "x")]
        self.assertIn(post(many).status, (400, 401))
        self.assertEqual(self.client.names(self.container), ["a"])
        self.assertEqual(self.client("GET", f"{self.container}/a").body, b"x")
        elsewhere = post([*own, file % ("a", "x"), field("redirect", "https://example.org/")])
        self.assertIsNone(elsewhere.headers["Location"])


class RightsTests(AdvisoryTestCase):
    """Who may write into one container of an account gets at nothing else of it."""

    def setUp(self):
        super().setUp()
        self.ann, self.name = self.stranger()
        self.assertEqual(self.ann("PUT", "/own").status, 201)

    def test_versions(self):
        """CVE-2015-1856: who might only list the old versions of an object could delete them with it."""
        archive = f"{self.container}-archive"
        self.assertEqual(self.client("PUT", archive).status, 201)
        self.post(archive, {"X-Container-Read": f".r:*,.rlistings,{self.name}"})
        for way in ("X-Versions-Location", "X-History-Location"):
            self.post(self.container, {way: archive[1:]})
            for body in (b"1", b"2", b"3"):
                self.put(f"{self.container}/o", body)
            before = self.client.names(archive)
            for client, status in [(self.ann, 403), (None, 401)]:
                self.assertEqual(self.call("DELETE", f"{self.path}/o", client=client).status, status)
                self.assertEqual(self.call("PUT", f"{self.path}/o", b"4", client=client).status, status)
            self.assertEqual(self.client.names(archive), before)
            self.assertEqual(self.client("GET", f"{self.container}/o").body, b"3")

    def test_reading_by_way_of_what_may_be_written(self):
        """What a guest copies, links or lists in a manifest he must be able to read, or he learns nothing of it."""
        self.post(self.container, {"X-Container-Read": self.name, "X-Container-Write": self.name})
        account, seen = self.client.account[4:], {}
        for name in ("secret", "missing"):
            target = f"{self.private[1:]}/{name}"
            for way, headers in [
                ("copy", {"X-Copy-From": target}),
                ("link", {"X-Symlink-Target": target}),
                ("very", {"X-Symlink-Target": target, "X-Symlink-Target-Etag": hashlib.md5(SECRET).hexdigest()}),
                ("dynamic", {"X-Object-Manifest": target}),
            ]:
                elsewhere = {f"{next(iter(headers))}-Account": account}
                for place, more in [(self.path, {}), (f"{self.ann.account}/own", elsewhere)]:
                    made = self.call("PUT", f"{place}/{way}", b"", {**headers, **more}, self.ann)
                    self.assertEqual(made.status, 403 if way in ("copy", "very") else 201, (way, name, place))
                    for method in ("GET", "HEAD"):
                        answer = self.call(method, f"{place}/{way}", client=self.ann)
                        self.assertSecret(answer)
                        seen.setdefault((way, place, method), set()).add(answer.status)
            manifest = json.dumps([{"path": f"/{target}"}])
            made = self.call("PUT", f"{self.path}/static?multipart-manifest=put", manifest, client=self.ann)
            self.assertEqual(made.status, 400)
            self.assertIn(b"403", made.body)
            path, headers = f"{self.client.account}/{target}", {"Destination": "own/o"}
            copy = self.call("COPY", path, headers=headers, client=self.ann)
            self.assertEqual(copy.status, 403)
        # The same for what is there and what is not.
        self.assertEqual(set(map(len, seen.values())), {1}, seen)

    def test_what_an_owner_has_made(self):
        """Manifests and links in a public container don't make public what they lead to."""
        self.post(self.container, {"X-Container-Read": ".r:*,.rlistings", "X-Container-Write": self.name})
        target = f"{self.private[1:]}/secret"
        self.put(f"{self.container}/dynamic", headers={"X-Object-Manifest": target})
        self.put(f"{self.container}/link", headers={"X-Symlink-Target": target})
        self.put(f"{self.container}/static?multipart-manifest=put", json.dumps([{"path": f"/{target}"}]))
        for name in ("dynamic", "link", "static"):
            for client in (None, self.ann):
                answer = self.call("GET", f"{self.path}/{name}", client=client)
                self.assertGreaterEqual(answer.status, 400)
                self.assertSecret(answer)
                copy = {"Destination": "own/copy", "Destination-Account": self.ann.account[4:]}
                self.assertSecret(self.call("COPY", f"{self.path}/{name}", headers=copy, client=client))
                self.assertEqual(self.ann("GET", "/own/copy").status, 404)
        for line in (f"{self.private}/secret", f"/{self.client.account[4:]}{self.private}/secret"):
            self.call("POST", f"{self.client.account}?bulk-delete", line, {"Content-Type": "text/plain"}, self.ann)
        self.call("DELETE", f"{self.path}/static?multipart-manifest=delete", client=self.ann)
        self.assertEqual(self.client("GET", f"{self.private}/secret").body, SECRET)

    def test_listings(self):
        """A container's access list opens its listing, and neither others nor what only owners see."""
        keys = {"X-Container-Meta-Temp-URL-Key": KEY, "X-Container-Sync-Key": KEY, "X-Container-Write": self.name}
        self.post(self.container, {"X-Container-Read": self.name, **keys})
        self.post("", {"X-Account-Meta-Temp-URL-Key": KEY})
        answer = self.call("GET", self.path, client=self.ann)
        self.assertEqual(answer.status // 100, 2)
        self.assertFalse([name for name in ("X-Container-Read", *keys) if name in answer.headers])
        for method in ("GET", "HEAD"):
            for path in ("", self.private, f"{self.private}/secret", "/missing"):
                self.assertEqual(self.call(method, self.client.account + path, client=self.ann).status, 403, path)
                self.assertEqual(self.call(method, self.client.account + path).status, 401, path)
        for method in ("PUT", "POST", "DELETE"):
            answer = self.call(method, self.path, headers={"X-Container-Read": ".r:*"}, client=self.ann)
            self.assertEqual(answer.status, 403)
        # By the account's list he may write, and still gives no rights to others.
        self.post("", {"X-Account-Access-Control": json.dumps({"read-write": [self.name]})})
        self.addCleanup(self.client, "POST", headers={"X-Account-Access-Control": ""})
        mine = {"X-Container-Read": ".r:*", "X-Container-Meta-Temp-URL-Key": "mine", "X-Container-Meta-Color": "red"}
        self.assertEqual(self.call("POST", self.path, headers=mine, client=self.ann).status, 204)
        shown = self.call("HEAD", self.path, client=self.ann).headers
        self.assertFalse([name for name in ("X-Container-Read", *keys) if name in shown])
        self.assertNotIn("X-Account-Meta-Temp-Url-Key", self.call("HEAD", self.client.account, client=self.ann).headers)
        headers = self.client("HEAD", self.container).headers
        self.assertEqual((headers["X-Container-Read"], headers["X-Container-Meta-Temp-Url-Key"]), (self.name, KEY))
        self.assertEqual(headers["X-Container-Meta-Color"], "red")

    def test_websites(self):
        """CVE-2015-5271: websites were served before anybody had to sign in, those of private containers too."""
        for name in ("index.html", "401error.html", "404error.html", "folder/secret"):
            self.put(f"{self.private}/{name}", SECRET)
        site = {"Web-Index": "index.html", "Web-Error": "error.html", "Web-Listings": "true"}
        self.post(self.private, {f"X-Container-Meta-{name}": value for name, value in site.items()})
        for path in ("", "/", "/folder", "/folder/", "/secret", "/missing"):
            for client, status in [(None, 401), (self.ann, 403)]:
                site = self.client.account + self.private + path
                answer = self.call("GET", site, headers={"X-Web-Mode": "true"}, client=client)
                self.assertEqual(answer.status, status, path)
                self.assertNotIn(b"secret", answer.body)
                self.assertSecret(answer)


class LogTests(unittest.TestCase):
    def test_secrets(self):
        """CVE-2017-8761 and CVE-2017-16613: in the logs stood signatures and tokens that still held."""
        store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--log-level", "trace"]
        store.start()
        client = store.client()
        client("PUT", "/c", headers={"X-Container-Meta-Temp-URL-Key": "of-the-container"})
        client("PUT", "/c/o", b"x")
        url = signed("GET", client.account + "/c/o", "of-the-container")
        self.assertEqual(call(store.port, "GET", url).status, 200)
        self.assertEqual(call(store.port, "GET", url.replace("/c/o", "/c/p")).status, 401)
        # Nor does a path begin a line of its own.
        forged = client("GET", "/c/%0ats=forged%0d%1b[2J")
        self.assertEqual(forged.status, 404)
        client("PUT", "/c/o", b"x", {"X-Trans-Id-Extra": 'x" level=forged \t'})
        store.stop()
        log = store.log.read_text() + store.out.read_text()
        self.assertIn("/c/o", log)
        signature = url.partition("temp_url_sig=")[2].partition("&")[0]
        for secret in (client.token, store.credentials()["ST_KEY"], "of-the-container", signature):
            self.assertNotIn(secret, log)
        self.assertNotRegex(log, r"(?m)^ts=forged|\x1b| level=forged")


class InterruptionTests(unittest.TestCase):
    def test_large_objects(self):
        """CVE-2016-0737 and CVE-2016-0738: broken off downloads of large objects left connections behind."""
        cluster = Cluster().start()
        self.addCleanup(cluster.remove)
        client = cluster.client()
        self.addCleanup(client.close)
        client("PUT", "/c")
        for number in range(4):
            self.assertEqual(client("PUT", f"/c/part/{number}", bytes(2 << 20)).status, 201)
        parts = json.dumps([{"path": f"/c/part/{number}"} for number in range(4)])
        self.assertEqual(client("PUT", "/c/static?multipart-manifest=put", parts).status, 201)
        self.assertEqual(client("PUT", "/c/dynamic", b"", {"X-Object-Manifest": "c/part/"}).status, 201)

        def interrupt(times):
            for number in range(times):
                connection = raw.Connection(cluster.proxy.port)
                path = f"{client.account}/c/{('static', 'dynamic')[number % 2]}"
                connection.sendall(raw.request("GET", path, ["X-Auth-Token: " + client.token]))
                connection.receive()
                if number % 3:
                    connection.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                connection.close()

        def sockets():
            processes = (process.process.pid for process in (cluster.proxy, *cluster.storage))
            links = [link for pid in processes for link in pathlib.Path(f"/proc/{pid}/fd").iterdir()]
            return sum(target(link).startswith("socket:") for link in links)

        def target(link):
            # It may be closed by now.
            try:
                return os.readlink(link)
            except FileNotFoundError:
                return ""

        interrupt(20)
        before, memory = sockets(), cluster.proxy.resident_mib()
        interrupt(INTERRUPTIONS)
        # The processes keep some links between them.
        until(self, lambda: sockets() < before + INTERRUPTIONS / 4, "connections are left")
        self.assertLess(cluster.proxy.resident_mib(), memory + 100)
        self.assertEqual(len(client("GET", "/c/static").body), 8 << 20)


if __name__ == "__main__":
    unittest.main()
