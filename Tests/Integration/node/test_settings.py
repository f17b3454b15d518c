"""What operators set for all proxies of a cluster, while it runs."""
# run.py: level=ci part=store

import collections
import concurrent.futures
import hashlib
import hmac
import io
import json
import pathlib
import socket
import struct
import tarfile
import threading
import time
import xml.etree.ElementTree

from harness.ringfort import StoreTestCase, call, ringfort, ringfort_json
from clusters.test_reaper import add_user, until


class SettingsTestCase(StoreTestCase):
    uses_admin_account = True

    def set(self, name, value):
        """Until the end of the test."""
        ringfort("settings", "set", "--data", self.store.data, name, value)
        self.addCleanup(self.unset, name)

    def unset(self, name):
        ringfort("settings", "unset", "--data", self.store.data, name)

    def info(self):
        return json.loads(call(self.store.port, "GET", "/info").body)


class SettingsTests(SettingsTestCase):
    def test_they_are_shown_and_survive(self):
        def shown():
            listed = ringfort_json("settings", "--data", self.store.data)["settings"]
            return {setting["name"]: (setting["value"], setting["set"]) for setting in listed}

        self.assertEqual(shown()["read-only"], ("no", False))
        self.set("read-only.accounts", "nobody")
        self.assertEqual(shown()["read-only.accounts"], ("nobody", True))
        self.store.stop()
        self.store.start()
        self.assertEqual(shown()["read-only.accounts"], ("nobody", True))
        self.assertIn("nobody  (set)", ringfort("settings", "--data", self.store.data).stdout)

    def test_mistakes_change_nothing(self):
        for name, value, problem in [("read-onyl", "yes", "no setting read-onyl"), ("read-only", "x", "yes or no")]:
            done = ringfort("settings", "set", "--data", self.store.data, name, value, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(problem, done.stderr)
        self.assertNotEqual(ringfort("settings", "unset", "--data", self.store.data, "x", check=False).returncode, 0)
        self.assertEqual(self.client("PUT", f"{self.container}/a", b"a").status, 201)


class ReadOnlyTests(SettingsTestCase):
    def test_all_accounts(self):
        self.client("PUT", f"{self.container}/a", b"a")
        other = add_user(self, self.store.data, self.store.port, "lab:ann", ".admin")
        self.set("read-only.except", "lab")
        self.set("read-only", "yes")
        self.assertIn("read_only", self.info())
        for method, path in [("PUT", "/b"), ("POST", "/a"), ("DELETE", "/a"), ("COPY", "/a"), ("PUT", ""), ("DELETE", "")]:
            headers = {"Destination": f"{self.container[1:]}/b"}
            answer = self.client(method, self.container + path, b"", headers)
            self.assertEqual((answer.status, answer.body), (405, b"Writes are disabled for this account."), method)
        self.assertEqual(self.client("GET", f"{self.container}/a").body, b"a")
        self.assertEqual(other("PUT", "/c").status, 201)
        self.set("read-only.allow-deletes", "yes")
        deleted = self.client("POST", "?bulk-delete", f"{self.container}/a", {"Content-Type": "text/plain"})
        self.assertIn(b"Number Deleted: 1", deleted.body)
        self.assertEqual(self.client("DELETE", self.container).status, 204)

    def test_deletes_are_all_that_is_allowed(self):
        """A temporary URL for a POST, which says that it deletes many things."""
        self.client("PUT", f"{self.container}/a", b"a")
        self.client("POST", headers={"X-Account-Meta-Temp-URL-Key": "key"})
        self.set("read-only.allow-deletes", "yes")
        self.set("read-only", "yes")
        path, expires = f"{self.client.account}{self.container}/a", int(time.time()) + 60
        signature = hmac.new(b"key", f"POST\n{expires}\n{path}".encode(), "sha256").hexdigest()
        path += f"?bulk-delete&temp_url_sig={signature}&temp_url_expires={expires}"
        answer = call(self.store.port, "POST", path, b"", {"X-Object-Meta-New": "1"})
        self.assertEqual(answer.status, 405)
        self.assertNotIn("X-Object-Meta-New", self.client("HEAD", f"{self.container}/a").headers)

    def test_one_account(self):
        ann = add_user(self, self.store.data, self.store.port, "photos:ann", ".admin")
        self.assertEqual(ann("PUT", "/c").status, 201)
        self.set("read-only.accounts", "photos")
        self.assertNotIn("read_only", self.info())
        self.assertEqual(ann("PUT", "/c/a", b"a").status, 405)
        self.assertEqual(self.client("PUT", f"{self.container}/a", b"a").status, 201)
        root = add_user(self, self.store.data, self.store.port, "root:root", ".reseller_admin")
        headers = {"X-Auth-Token": root.token, "Destination": "c/a", "Destination-Account": "AUTH_photos"}
        copy = call(self.store.port, "COPY", f"{self.client.account}{self.container}/a", headers=headers)
        self.assertEqual(copy.status, 405)
        self.unset("read-only.accounts")
        self.assertEqual(ann("PUT", "/c/a", b"a").status, 201)


class RateLimitTests(SettingsTestCase):
    def setUp(self):
        super().setUp()
        self.set("rate-limit.longest-wait", "0.4")

    def put(self, count, path=None):
        return [self.client("PUT", f"{path or self.container}/{n}", b"x").status for n in range(count)]

    def test_writes_to_a_container(self):
        free = f"{self.container}-free"
        self.client("PUT", free)
        self.set("rate-limit.container", "0:5")
        began = time.monotonic()
        self.assertEqual(self.put(7), [201] * 7)
        # Five at once, then one every fifth of a second.
        self.assertGreater(time.monotonic() - began, 0.3)
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            statuses = list(pool.map(lambda n: self.store.client()("PUT", f"{self.container}/{n}", b"x").status, range(12)))
        self.assertLessEqual({201, 498}, set(statuses))
        self.assertEqual(self.hurry().body, b"Slow down")
        self.assertEqual(self.put(1, free), [201])
        self.assertEqual(self.client("GET", self.container).status, 200)
        self.assertEqual(self.info()["ratelimit"]["container_ratelimits"], [[0, 5]])

    def hurry(self):
        """The worst of several answers at once."""
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            answers = pool.map(lambda n: self.store.client()("DELETE", f"{self.container}/none"), range(12))
            return max(answers, key=lambda answer: answer.status)

    def test_copies_and_bulk_deletes_count(self):
        self.assertEqual(self.put(8), [201] * 8)
        self.set("rate-limit.container", "0:0.5")
        copy = {"Destination": f"{self.container[1:]}/copy"}
        self.assertEqual(self.client("COPY", f"{self.container}/0", headers=copy).status, 201)
        self.assertEqual(self.client("COPY", f"{self.container}/0", headers=copy).status, 498)
        names = "".join(f"{self.container}/{n}\n" for n in range(8))
        deleted = self.client("POST", "?bulk-delete", names, {"Content-Type": "text/plain"})
        self.assertIn(b"498 Rate Limited", deleted.body)

    def test_by_size(self):
        self.put(3)
        self.set("rate-limit.listing", "3:0.5")
        self.assertEqual([self.client("GET", self.container).status for _ in range(2)], [200, 498])
        empty = f"{self.container}-empty"
        self.client("PUT", empty)
        self.assertEqual([self.client("GET", empty).status for _ in range(4)], [204] * 4)
        # One object, whatever it was before.
        kept = f"{self.container}-versions"
        self.client("PUT", kept, headers={"X-Versions-Enabled": "true"})
        self.assertEqual([self.client("PUT", f"{kept}/o", b"x").status for _ in range(4)], [201] * 4)
        self.assertEqual([self.client("GET", kept).status for _ in range(4)], [200] * 4)

    def test_containers_of_an_account(self):
        self.set("rate-limit.account", "0.5")
        statuses = [self.client("PUT", f"{self.container}-{n}").status for n in range(3)]
        self.assertEqual(statuses, [201, 498, 498])
        self.set("rate-limit.exempt", "admin")
        self.assertEqual(self.client("PUT", f"{self.container}-2").status, 201)

    def test_denied(self):
        ann = add_user(self, self.store.data, self.store.port, "rude:ann", ".admin")
        self.set("rate-limit.denied", "rude")
        answer = ann("GET")
        self.assertEqual((answer.status, answer.body), (497, b"Your account has been blacklisted"))
        self.assertEqual(self.client("GET").status, 200)


class NameServer(threading.Thread):
    """Answers the question for aliases (CNAME) from a table, and counts them."""

    def __init__(self, aliases):
        super().__init__(daemon=True)
        self.aliases, self.asked = aliases, collections.Counter()
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.socket.getsockname()[1]
        self.start()

    def run(self):
        while True:
            try:
                question, client = self.socket.recvfrom(512)
            except OSError:
                return
            end = question.index(b"\0", 12) + 5
            labels, place = [], 12
            while question[place]:
                labels.append(question[place + 1 : place + 1 + question[place]].decode())
                place += 1 + question[place]
            name = ".".join(labels)
            self.asked[name] += 1
            alias = self.aliases.get(name)
            # Without an answer the name is not known (NXDOMAIN).
            head = question[:2] + struct.pack("!HHHHH", 0x8180 if alias else 0x8183, 1, int(bool(alias)), 0, 0)
            answer = b""
            if alias:
                target = b"".join(bytes([len(label)]) + label.encode() for label in alias.split(".")) + b"\0"
                answer = struct.pack("!HHHIH", 0xC00C, 5, 1, 60, len(target)) + target
            self.socket.sendto(head + question[12:end] + answer, client)


class HostNameTests(SettingsTestCase):
    def ask(self, host, path="/", method="GET", body=None, token=True):
        headers = {"Host": host, **({"X-Auth-Token": self.client.token} if token else {})}
        return call(self.store.port, method, path, body, headers)

    def test_accounts_and_containers(self):
        name = self.container[1:]
        self.assertEqual(self.ask("AUTH_admin.store.example", f"/{name}").status, 412)
        self.set("host-names.domains", "store.example")
        self.assertEqual(self.info()["domain_remap"], {"default_reseller_prefix": "AUTH"})
        self.assertEqual(self.ask(f"{name}.auth-admin.store.example:80", "/a%20b?x=1", "PUT", b"abc").status, 201)
        self.assertEqual(self.client("GET", f"{self.container}/a%20b").body, b"abc")
        self.assertIn(name.encode(), self.ask("admin.store.example", "/?prefix=c-").body)
        self.assertEqual(self.ask(f"{name}.admin.store.example", "/a%20b").body, b"abc")
        # The address in the request line counts before the header.
        self.assertEqual(self.ask("store.example", f"http://{name}.admin.store.example/a%20b").body, b"abc")
        self.assertEqual(self.ask("a.b.c.store.example").status, 400)
        self.assertEqual(self.ask("store.example", "/healthcheck").body, b"OK")
        self.assertEqual(self.ask(f"{name}.admin.store.example", "/a%20b", token=False).status, 401)

    def test_a_website_knows_its_address(self):
        site = {"X-Container-Read": ".r:*,.rlistings", "X-Container-Meta-Web-Index": "index.html"}
        self.client("POST", self.container, headers=site)
        self.client("PUT", f"{self.container}/d/index.html", b"hello")
        self.set("host-names.domains", "store.example")
        host = f"{self.container[1:]}.admin.store.example"
        answer = self.ask(host, "/d", token=False)
        self.assertEqual((answer.status, answer.headers["Location"]), (301, f"http://{host}/d/"))
        self.assertEqual(self.ask(host, "/d/", token=False).body, b"hello")

    def test_aliases(self):
        server = NameServer({"www.cats.example": f"{self.container[1:]}.admin.store.example", "x.example": "y.example"})
        self.addCleanup(server.socket.close)
        self.set("host-names.domains", "store.example")
        self.set("host-names.server", server.address)
        self.set("host-names.aliases", "1")
        body = bytes(300_000)
        self.assertEqual(self.ask("WWW.cats.example", "/a", "PUT", body).status, 201)
        self.assertEqual(self.ask("www.cats.example:8080", "/a").body, body)
        self.assertEqual(server.asked["www.cats.example"], 1)
        for name in ["x.example", "none.example"]:
            self.assertEqual(self.ask(name, "/a").status, 400, name)
        # Who uses an address or a name of this network is not looked up.
        self.assertEqual(self.client("GET", f"{self.container}/a").status, 200)
        self.assertEqual(self.ask("localhost", "/healthcheck").status, 200)


class NameTests(SettingsTestCase):
    def test_names_that_are_forbidden(self):
        self.assertEqual(self.client("PUT", f"{self.container}/a%3Cb", b"x").status, 201)
        self.set("name-check.forbidden", "<>")
        self.set("name-check.pattern", r"/\.\.?(/|$)")
        self.assertEqual(self.info()["name_check"]["forbidden_chars"], "<>")
        for name in ["c%3Cd", "x/../y"]:
            self.assertEqual(self.client("PUT", f"{self.container}/{name}", b"x").status, 400, name)
        self.assertEqual(self.client("PUT", "/a%3Eb").status, 400)
        copy = {"Destination": f"{self.container[1:]}/c%3Cd"}
        self.assertEqual(self.client("COPY", f"{self.container}/a%3Cb", headers=copy).status, 400)
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.addfile(tarfile.TarInfo("e<f/g"))
        self.assertIn(b"400 Bad Request", self.client("PUT", "?extract-archive=tar", archive.getvalue()).body)
        self.assertNotIn("e<f", self.client.names(""))
        # What was there before is still its owner's.
        self.assertEqual(self.client("GET", f"{self.container}/a%3Cb").body, b"x")
        self.assertEqual(self.client("DELETE", f"{self.container}/a%3Cb").status, 204)
        self.assertEqual(self.client("PUT", f"{self.container}/a..b", b"x").status, 201)


class ETagTests(SettingsTestCase):
    def test_quotes(self):
        path, etag = f"{self.container}/a", "9dd4e461268c8034f5c8564e155c67a6"

        def shown():
            answers = [self.client(method, path, b"x" if method == "PUT" else None) for method in ("PUT", "GET", "HEAD")]
            tags = {answer.headers["Etag"] for answer in answers}
            self.assertEqual(len(tags), 1)
            return tags.pop()

        def say(value, path=self.container, kind="Container"):
            self.assertEqual(self.client("POST", path, headers={f"X-{kind}-Rfc-Compliant-Etags": value}).status, 204)

        self.assertEqual(self.info()["etag_quoter"], {"enable_by_default": False})
        self.assertEqual(shown(), etag)
        say("t")
        self.assertEqual(self.client("HEAD", self.container).headers["X-Container-Rfc-Compliant-Etags"], "True")
        self.assertEqual(shown(), f'"{etag}"')
        # Of a copy it is the container that it goes to which counts.
        plain = f"{self.container}-plain"
        self.client("PUT", plain)
        for source, target, tag in [(self.container, plain, etag), (plain, self.container, f'"{etag}"')]:
            headers = {"Destination": f"{target[1:]}/a"}
            self.assertEqual(self.client("COPY", f"{source}/a", headers=headers).headers["Etag"], tag)
            headers = {"X-Copy-From": f"{source[1:]}/a"}
            self.assertEqual(self.client("PUT", f"{target}/a", b"", headers).headers["Etag"], tag)
        say("")
        self.assertEqual(shown(), etag)
        say("yes", "", "Account")
        self.addCleanup(say, "", "", "Account")
        self.assertEqual(shown(), f'"{etag}"')
        say("no")
        self.set("quoted-etags", "yes")
        self.assertEqual(shown(), etag)
        say("")
        say("", "", "Account")
        self.assertEqual(shown(), f'"{etag}"')
        self.assertEqual(self.client("GET", path, headers={"If-None-Match": f'"{etag}"'}).status, 304)


class CrossDomainTests(SettingsTestCase):
    def test_policy(self):
        # Without one it is a bucket that is not there.
        self.assertEqual(call(self.store.port, "GET", "/crossdomain.xml").status, 404)
        self.set("cross-domain", '<allow-access-from domain="*.example.org" />')
        answer = call(self.store.port, "GET", "/crossdomain.xml")
        self.assertEqual((answer.status, answer.headers["Content-Type"]), (200, "application/xml"))
        policy = xml.etree.ElementTree.fromstring(answer.body)
        self.assertEqual([(e.tag, e.attrib) for e in policy], [("allow-access-from", {"domain": "*.example.org"})])


class OperatorTests(SettingsTestCase):
    def test_only_operators_see_the_node(self):
        def ask(path, client=None):
            headers = {"X-Auth-Token": client.token} if client else {}
            return call(self.store.port, "GET", path, headers=headers)

        root = add_user(self, self.store.data, self.store.port, "root:root", ".reseller_admin")
        for path in ["/recon/version", "/endpoints/v1/AUTH_admin"]:
            self.assertEqual([ask(path).status, ask(path, self.client).status, ask(path, root).status], [401, 403, 200])
        self.set("operators.addresses", "10.0.0.0/8,127.0.0.1")
        self.assertEqual(ask("/recon/version").status, 200)
        self.set("operators.addresses", "10.0.0.0/8")
        self.assertEqual(ask("/recon/version").status, 401)

    def test_reports(self):
        self.set("operators.addresses", "127.0.0.1")

        def report(name):
            answer = call(self.store.port, "GET", f"/recon/{name}")
            self.assertEqual((answer.status, answer.headers["Content-Type"]), (200, "application/json"), name)
            return json.loads(answer.body)

        self.assertIn(report("version")["version"], ringfort("--version").stdout)
        before, reported, after = time.time(), report("time"), time.time()
        self.assertTrue(before - 1 <= reported <= after + 1, (before, reported, after))
        disks = report("diskusage")
        self.assertEqual([disk["device"] for disk in disks], ["d1", "d2", "d3", "d4"])
        self.assertTrue(all(disk["size"] == disk["used"] + disk["avail"] > 0 for disk in disks))
        for path, digest in report("ringmd5").items():
            self.assertEqual(digest, hashlib.md5(pathlib.Path(path).read_bytes()).hexdigest())
        self.assertEqual(len(report("ringmd5")), 3)
        self.assertEqual(report("unmounted"), [])
        self.assertEqual(report("async"), {"async_pending": 0})
        self.assertIn("MemTotal", report("mem"))
        self.assertGreaterEqual(report("load")["1m"], 0)
        self.assertIn("object_replication_last", report("replication/object"))
        for name in ["", "sharding", "../users.json"]:
            self.assertEqual(call(self.store.port, "GET", f"/recon/{name}").status, 404, name)

    def test_endpoints(self):
        self.set("operators.addresses", "127.0.0.1")
        self.client("PUT", f"{self.container}/a%20b", b"x")
        name = f"AUTH_admin{self.container}/a%20b"
        places = json.loads(call(self.store.port, "GET", f"/endpoints/v1/{name}").body)
        where = ringfort_json("object", "where", "--data", self.store.data, f"AUTH_admin{self.container}/a b")
        self.assertEqual(len(places), 3)
        for place in places:
            self.assertRegex(place, rf"^http://127\.0\.0\.1:\d+/d[1-4]/{where['partition']}/{name}$")
        second = json.loads(call(self.store.port, "GET", f"/endpoints/v2/{name}").body)
        self.assertEqual(second, {"endpoints": places, "headers": {"X-Backend-Storage-Policy-Index": "0"}})
        self.assertEqual(call(self.store.port, "GET", "/endpoints/v1/AUTH_admin/none/o").status, 404)
        self.assertEqual(len(json.loads(call(self.store.port, "GET", "/endpoints/AUTH_admin").body)), 3)


class ExpiredTests(SettingsTestCase):
    def test_owners_can_keep_what_has_expired(self):
        path = f"{self.container}/a"
        self.assertEqual(self.client("PUT", path, b"x", {"X-Delete-After": "1"}).status, 201)
        until(self, lambda: self.client("GET", path).status == 404, "it doesn't expire")
        wanted = {"X-Open-Expired": "true"}
        self.assertEqual(self.client("GET", path, headers=wanted).status, 404)
        self.set("open-expired", "yes")
        self.assertTrue(self.info()["swift"]["allow_open_expired"])
        self.assertEqual(self.client("GET", path).status, 404)
        self.assertEqual(self.client("GET", path, headers=wanted).body, b"x")
        self.client("POST", self.container, headers={"X-Container-Read": ".r:*"})
        self.assertEqual(call(self.store.port, "GET", self.client.account + path, headers=wanted).status, 404)
        self.assertEqual(self.client("POST", path, headers=wanted).status, 202)
        self.assertEqual(self.client("GET", path).body, b"x")


class ServiceAccountTests(SettingsTestCase):
    def test_owner_and_service_need_each_other(self):
        glance = add_user(self, self.store.data, self.store.port, "images:glance", ".service")
        path = "/v1/SERVICE_admin/images"

        def put(**tokens):
            headers = {f"X-{kind}-Token": client.token for kind, client in tokens.items()}
            return call(self.store.port, "PUT", path, headers=headers).status

        self.assertEqual(put(Auth=self.client, Service=glance), 403)
        self.set("service-accounts.prefix", "SERVICE")
        self.assertEqual([put(Auth=self.client), put(Auth=glance, Service=glance), put(Service=glance)], [403, 403, 401])
        self.assertEqual(put(Auth=self.client, Service=self.client), 403)
        self.assertEqual(put(Auth=self.client, Service=glance), 201)
        self.assertNotIn(b"images", self.client("GET").body)


if __name__ == "__main__":
    import unittest

    unittest.main()
