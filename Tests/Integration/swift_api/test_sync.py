"""Containers that are kept the same as others: in another store, and in the same one."""
# run.py: level=ci part=store

import hashlib
import hmac
import json
import os
import pathlib
import shutil
import socket
import socketserver
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
import unittest.mock

from harness.ringfort import Store, call, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from clusters.test_reaper import until
from harness.uploads import PART, Upload

# Seconds after which deletions are forgotten that nobody needs.
FORGOTTEN = 8
REALM_KEY, OLD_KEY, USER_KEY = "the-realm's", "the-old-one", "the-user's"


def signed(port, method, path, body=None, headers=None, at=None, realm_key=REALM_KEY, user_key=USER_KEY, names=None):
    """A request as OpenStack Swift's `swift-container-sync` makes it. `names`: the path that is signed, if another."""
    stamp = f"{at or time.time():016.5f}"
    message = "\n".join([method, names or path, stamp, "nonce", user_key])
    code = hmac.new(realm_key.encode(), message.encode(), hashlib.sha1).hexdigest()
    proof = {"X-Timestamp": stamp, "X-Container-Sync-Auth": f"US nonce {code}"}
    return call(port, method, path, body, {**proof, **(headers or {})})


class SyncTestCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.stores = [Store(), Store()]
        for store in cls.stores:
            cls.addClassCleanup(store.remove)
            store.arguments += ["--replicate-every", "1", "--reclaim-after", "1"]
            store.start()
        clusters = " ".join(f"c{store.port}=http://127.0.0.1:{store.port}/v1/" for store in cls.stores)
        for store in cls.stores:
            cls.set(store, "sync.realms", f"us key={REALM_KEY} key2={OLD_KEY} {clusters}")
            cls.set(store, "sync.current", f"US/C{store.port}")

    @staticmethod
    def set(store, name, value):
        ringfort("settings", "set", "--data", store.data, name, value)

    def setUp(self):
        self.here, self.there = (store.client() for store in self.stores)
        self.container = "/" + self.id().rsplit(".", 1)[1]

    def sync(self, client, container, to, at, key=USER_KEY):
        """Has a container synced to another one, which is made too."""
        account = at.account.rsplit("/", 1)[1]
        destination = f"//us/c{at.port}/{account}{to}"
        headers = {"X-Container-Sync-Key": key}
        self.assertIn(at("PUT", to, headers=headers).status, (201, 202))
        headers["X-Container-Sync-To"] = destination
        self.assertIn(client("PUT", container, headers=headers).status, (201, 202))

    def same(self, path, here=None, there=None, query=""):
        """Whether an object is the same in both places."""
        one, other = (c("GET", f"{p}{query}") for c, p in ((self.here, here or path), (self.there, there or path)))
        fields = ("Content-Type", "Etag", "X-Timestamp", "X-Object-Meta-Color", "X-Delete-At", "Content-Encoding")
        return one.status == other.status == 200 and one.body == other.body and all(
            one.headers[name] == other.headers[name] for name in fields)

    def stop(self, store):
        """For a while; other tests find it running."""
        store.stop()
        self.addCleanup(lambda: store.process.poll() is None or store.start())

    def worker(self, store):
        workers = ringfort_json("workers", "--data", store.data)["workers"]
        return next(worker for worker in workers if worker["name"] == "container-sync")


class TwoStoresTests(SyncTestCase):
    def test_info(self):
        realms = json.loads(call(self.here.port, "GET", "/info").body)["container_sync"]["realms"]
        clusters = realms["US"]["clusters"]
        self.assertEqual(clusters[f"C{self.here.port}"], {"current": True})
        self.assertEqual(clusters[f"C{self.there.port}"], {})

    def test_what_was_sent_in_parts_comes_whole(self):
        name, bodies = "sent-in-parts", [os.urandom(PART), os.urandom(1000)]
        s3 = connect(self.stores[0])
        self.addCleanup(s3.close)
        s3.create_bucket(Bucket=name)
        self.sync(self.here, f"/{name}", f"/{name}", self.there)
        upload = Upload(Bucket(s3, name), "o", Metadata={"color": "blue"})
        for number, body in enumerate(bodies, 1):
            upload.send(number, body)
        upload.complete()
        until(self, lambda: self.there("HEAD", f"/{name}/o").status == 200, "it does not come")
        copy = self.there("GET", f"/{name}/o")
        self.assertEqual((copy.status, copy.headers["X-Object-Meta-Color"]), (200, "blue"))
        self.assertTrue(copy.body == b"".join(bodies))

    def test_a_manifest_deletes_no_parts_of_another_object(self):
        name, body = "parts-of-another", os.urandom(1000)
        s3 = connect(self.stores[0])
        self.addCleanup(s3.close)
        s3.create_bucket(Bucket=name)
        upload = Upload(Bucket(s3, name), "o")
        upload.send(1, body)
        upload.complete()
        manifest = self.here("GET", f"/{name}/o?multipart-manifest=get").body
        self.assertEqual(self.here("PUT", self.container, headers={"X-Container-Sync-Key": USER_KEY}).status, 201)
        path = f"{self.here.account}{self.container}/copy"
        self.assertEqual(signed(self.here.port, "PUT", path, manifest, {"X-Static-Large-Object": "True"}).status, 201)
        self.assertEqual(self.here("DELETE", f"{self.container}/copy?multipart-manifest=delete&async=yes").status, 412)
        self.assertEqual(self.here("GET", f"/{name}/o").body, body)

    def test_objects_follow(self):
        c = self.container
        self.here("PUT", c)
        odd = [f"{c}/before", f"{c}/a//b%2F%25%20%C3%A9/"]
        for path in odd:
            headers = {"Content-Type": "text/x", "X-Object-Meta-Color": "r\xe9d", "Content-Encoding": "x"}
            self.assertEqual(self.here("PUT", path, b"old", headers).status, 201)
        self.sync(self.here, c, c, self.there)
        for path in odd:
            until(self, lambda: self.same(path), f"{path} did not come")
        large = bytes(range(256)) * 20_000
        self.here("PUT", f"{c}/large", large)
        self.here("PUT", f"{c}/empty", b"")
        self.here("PUT", odd[0], b"new")
        self.here("DELETE", odd[1])
        for path in (f"{c}/large", f"{c}/empty", odd[0]):
            until(self, lambda: self.same(path), f"{path} did not come")
        until(self, lambda: self.there("GET", odd[1]).status == 404, "the deletion did not come")
        self.here("POST", odd[0], headers={"X-Object-Meta-Color": "blue", "X-Delete-At": str(int(time.time()) + 9999)})
        until(self, lambda: self.same(odd[0]), "the new metadata did not come")
        self.assertEqual(self.there("HEAD", odd[0]).headers["X-Object-Meta-Color"], "blue")
        listings = [client("GET", f"{c}?format=json").body for client in (self.here, self.there)]
        self.assertEqual(*listings)

    def test_objects_that_stand_for_others(self):
        c, parts = self.container, self.container + "-parts"
        for client in (self.here, self.there):
            client("PUT", parts)
        self.sync(self.here, c, c, self.there)
        for client in (self.here, self.there):
            client("PUT", f"{parts}/p1", b"one")
            client("PUT", f"{parts}/p2", b"two")
        manifest = json.dumps([{"path": f"{parts}/p1"}, {"path": f"{parts}/p2", "range": "0-1"}])
        self.assertEqual(self.here("PUT", f"{c}/static?multipart-manifest=put", manifest).status, 201)
        self.here("PUT", f"{c}/dynamic", b"", {"X-Object-Manifest": f"{parts[1:]}/p"})
        self.here("PUT", f"{c}/link", b"", {"X-Symlink-Target": f"{parts[1:]}/p1"})
        etag = hashlib.md5(b"one").hexdigest()
        self.here("PUT", f"{c}/bound", b"", {"X-Symlink-Target": f"{parts[1:]}/p1", "X-Symlink-Target-Etag": etag})
        for name, body in [("static", b"onetw"), ("dynamic", b"onetwo"), ("link", b"one"), ("bound", b"one")]:
            until(self, lambda: self.there("GET", f"{c}/{name}").body == body, f"{name} did not come")
        manifests = [client("GET", f"{c}/static?multipart-manifest=get").body for client in (self.here, self.there)]
        self.assertEqual(*manifests)
        listings = [client("GET", f"{c}?format=json").body for client in (self.here, self.there)]
        self.assertEqual(*listings)

    def test_an_encrypted_container_refuses_a_manifest_with_plain_segments(self):
        s3 = connect(self.stores[1])
        self.addCleanup(s3.close)
        self.there("PUT", "/vault", headers={"X-Container-Sync-Key": USER_KEY})
        rule = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}
        s3.put_bucket_encryption(Bucket="vault", ServerSideEncryptionConfiguration={"Rules": [rule]})
        path, headers = f"{self.there.account}/vault/o", {"X-Static-Large-Object": "True"}
        for container, status in ("elsewhere", 400), ("vault_segments", 201):
            manifest = json.dumps([{"name": f"/{container}/1", "bytes": 1, "hash": hashlib.md5(b"x").hexdigest()}])
            self.assertEqual(signed(self.there.port, "PUT", path, manifest, headers).status, status)

    def test_both_ways(self):
        c = self.container
        self.sync(self.here, c, c, self.there)
        self.sync(self.there, c, c, self.here)
        self.here("PUT", f"{c}/a", b"a")
        self.there("PUT", f"{c}/b", b"b")
        until(self, lambda: self.same(f"{c}/a") and self.same(f"{c}/b"), "they did not meet")
        self.there("PUT", f"{c}/a", b"from there")
        until(self, lambda: self.here("GET", f"{c}/a").body == b"from there", "the newer one did not win")
        self.here("DELETE", f"{c}/b")
        until(self, lambda: self.there("GET", f"{c}/b").status == 404, "the deletion did not come")
        time.sleep(3)
        self.assertTrue(self.same(f"{c}/a"))
        self.assertEqual(self.here("GET", f"{c}/b").status, 404)

    def test_one_account(self):
        one, other = self.container + "-1", self.container + "-2"
        self.sync(self.here, one, other, self.here)
        self.sync(self.here, other, one, self.here)
        self.here("PUT", f"{one}/a", b"a")
        self.here("PUT", f"{other}/b", b"b")
        for path in (f"{one}/b", f"{other}/a"):
            until(self, lambda: self.here("GET", path).status == 200, f"{path} did not come")

    def test_a_store_that_is_away(self):
        c, store = self.container, self.stores[1]
        self.sync(self.here, c, c, self.there)
        self.here("PUT", f"{c}/gone", b"x")
        until(self, lambda: self.same(f"{c}/gone"), "nothing came")
        self.stop(store)
        self.here("DELETE", f"{c}/gone")
        for number in range(300):
            self.here("PUT", f"{c}/{number:03}", b"%d" % number)
        until(self, lambda: "can't be reached" in self.worker(self.stores[0])["last_error"], "nobody is told")
        # Also the one that sends may start anew.
        self.stores[0].stop()
        self.stores[0].start()
        store.start()
        self.here, self.there = (store.client() for store in self.stores)
        until(self, lambda: len(self.there.names(c)) == 300, "not everything came")
        self.assertEqual(self.there("GET", f"{c}/gone").status, 404)

    def test_deletions_wait_for_a_store_that_is_away(self):
        c, other, store = self.container, self.container + "-other", self.stores[1]
        self.sync(self.here, c, c, self.there)
        for client, path in [(self.here, c), (self.here, other), (self.there, other)]:
            client("PUT", path)
            self.assertEqual(client("PUT", f"{path}/gone", b"x").status, 201)
        until(self, lambda: self.same(f"{c}/gone"), "nothing came")
        self.stop(store)
        for path in (c, other):
            self.assertEqual(self.here("DELETE", f"{path}/gone").status, 204)
        time.sleep(FORGOTTEN)
        store.start()
        self.there = store.client()
        until(self, lambda: self.there("GET", f"{c}/gone").status == 404, "the deletion did not come")
        # That of a container which nobody wanted to be synced is forgotten by now.
        self.sync(self.here, other, other, self.there)
        self.here("PUT", f"{other}/new", b"x")
        until(self, lambda: self.same(f"{other}/new"), "nothing came")
        self.assertEqual(self.there("GET", f"{other}/gone").status, 200)

    def test_another_key(self):
        c = self.container
        self.sync(self.here, c, c, self.there)
        self.there("POST", c, headers={"X-Container-Sync-Key": "another"})
        self.here("PUT", f"{c}/a", b"a")
        until(self, lambda: "does not accept the keys" in self.worker(self.stores[0])["last_error"], "nobody is told")
        self.assertEqual(self.there("GET", f"{c}/a").status, 404)
        self.there("POST", c, headers={"X-Container-Sync-Key": USER_KEY})
        until(self, lambda: self.same(f"{c}/a"), "it did not come with the right key")
        for store in self.stores:
            log = store.log.read_text()
            for key in (REALM_KEY, OLD_KEY, USER_KEY):
                self.assertNotIn(key, log)

    def test_destinations(self):
        for value, sentence in [
            ("//us/nowhere/AUTH_a/c", "No cluster endpoint for 'us' 'nowhere'"),
            ("//eu/x/AUTH_a/c", "No realm key for 'eu'"),
            ("http://127.0.0.1:1/v1/AUTH_a/c", "Invalid host '127.0.0.1' in X-Container-Sync-To"),
        ]:
            answer = self.here("PUT", self.container, headers={"X-Container-Sync-To": value})
            self.assertEqual((answer.status, answer.body.decode()), (400, sentence))
        self.assertEqual(self.here("HEAD", self.container).status, 404)

    def test_versions(self):
        c = self.container
        self.sync(self.here, c, c, self.there)
        versions = {"X-Versions-Enabled": "true"}
        self.assertIn(b"source of container syncing", self.here("POST", c, headers=versions).body)
        destination = self.here("HEAD", c).headers["X-Container-Sync-To"]
        self.here("PUT", c + "-2", headers=versions)
        answer = self.here("POST", c + "-2", headers={"X-Container-Sync-To": destination})
        self.assertEqual(answer.status, 400)
        self.assertIn(b"with object versioning configured", answer.body)

    def test_a_host_without_a_realm(self):
        c = self.container
        for store in self.stores:
            self.set(store, "sync.hosts", "127.0.0.1")
            self.addCleanup(ringfort, "settings", "unset", "--data", store.data, "sync.hosts")
        key = {"X-Container-Sync-Key": USER_KEY}
        self.there("PUT", c, headers=key)
        url = f"http://127.0.0.1:{self.there.port}{self.there.account}{c}"
        self.assertEqual(self.here("PUT", c, headers={**key, "X-Container-Sync-To": url}).status, 201)
        self.here("PUT", f"{c}/a", b"a")
        until(self, lambda: self.same(f"{c}/a"), "it did not come")
        self.here("POST", c, headers={"X-Remove-Container-Sync-To": "x"})
        path = f"{self.there.account}{c}/b"
        stamp = {"X-Timestamp": f"{time.time():.5f}"}
        self.assertEqual(call(self.there.port, "PUT", path, b"b", {**stamp, "X-Container-Sync-Key": "x"}).status, 401)
        ringfort("settings", "unset", "--data", self.stores[1].data, "sync.hosts")
        self.assertEqual(call(self.there.port, "PUT", path, b"b", {**stamp, **key}).status, 401)


class SignatureTests(SyncTestCase):
    """What OpenStack Swift sends, and what others try with it."""

    def setUp(self):
        super().setUp()
        self.port, self.path = self.here.port, self.here.account + self.container
        self.here("PUT", self.container, headers={"X-Container-Sync-Key": USER_KEY})

    def test_the_newest_wins(self):
        path, now = f"{self.path}/a", time.time()
        self.assertEqual(signed(self.port, "HEAD", path).status, 404)
        self.assertEqual(signed(self.port, "PUT", path, b"second", at=now - 1000).status, 201)
        self.assertEqual(signed(self.port, "PUT", path, b"first", at=now - 2000).status, 202)
        self.assertEqual(signed(self.port, "HEAD", path).headers["X-Timestamp"], f"{now - 1000:016.5f}")
        self.assertEqual(self.here("GET", f"{self.container}/a").body, b"second")
        self.assertEqual(signed(self.port, "DELETE", path, at=now - 2000).status, 409)
        self.assertEqual(self.here("GET", f"{self.container}/a").body, b"second")
        large = bytes(1 << 20)
        self.assertEqual(signed(self.port, "PUT", path, large, at=now - 1500).status, 202)
        self.assertEqual(signed(self.port, "PUT", path, large, at=now - 500).status, 201)
        self.assertEqual(signed(self.port, "POST", path, headers={"X-Object-Meta-A": "b"}, at=now - 400).status, 202)
        self.assertEqual(self.here("HEAD", f"{self.container}/a").headers["X-Object-Meta-A"], "b")
        self.assertEqual(signed(self.port, "DELETE", path, at=now - 300).status, 204)
        self.assertEqual(signed(self.port, "PUT", path, b"first", at=now - 350).status, 202)
        self.assertEqual(self.here("GET", f"{self.container}/a").status, 404)
        self.assertEqual(self.here("PUT", f"{self.container}/a", b"own").status, 201)
        self.assertEqual(self.here.names(self.container), ["a"])

    def test_both_keys_of_the_realm(self):
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/a", b"", realm_key=OLD_KEY).status, 201)
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/a", b"", realm_key="x").status, 401)
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/a", b"", user_key="x").status, 401)

    def test_a_signature_opens_one_object(self):
        self.here("PUT", f"{self.container}/secret", b"secret")
        other = f"{self.path}/b"
        self.assertEqual(signed(self.port, "PUT", other, b"", names=f"{self.path}/a").status, 401)
        for method, path in [("GET", f"{self.path}/secret"), ("GET", self.path), ("PUT", self.path),
                             ("COPY", f"{self.path}/secret"), ("DELETE", self.path), ("POST", self.path)]:
            self.assertEqual(signed(self.port, method, path, headers={"Destination": "x/y"}).status, 401, method)
        copy = {"X-Copy-From": f"{self.container}/secret"}
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/copy", b"", copy).status, 201)
        self.assertEqual(self.here("GET", f"{self.container}/copy").body, b"")
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/x?multipart-manifest=put", b"[]",
                                names=f"{self.path}/x").status, 201)
        self.assertEqual(self.here("GET", f"{self.container}/x").body, b"[]")

    def test_times(self):
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/a", b"", at=time.time() + 3600).status, 400)
        old = {"X-Timestamp": "1000000000.00000"}
        self.assertEqual(self.here("PUT", f"{self.container}/a", b"", old).status, 201)
        self.assertGreater(float(self.here("HEAD", f"{self.container}/a").headers["X-Timestamp"]), time.time() - 60)

    def test_manifests_and_links_come_before_what_they_name(self):
        etag = hashlib.md5(b"later").hexdigest()
        manifest = json.dumps([{
            "name": f"{self.container}/part", "hash": etag, "bytes": 5, "content_type": "a/b",
            "last_modified": "2026-01-01T00:00:00.000000"}])
        static = {"X-Static-Large-Object": "True", "Content-Type": "text/x"}
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/slo", manifest, static).status, 201)
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/bad", "{}", static).status, 400)
        link = {"X-Symlink-Target": f"{self.container[1:]}/part", "X-Symlink-Target-Etag": etag,
                "X-Symlink-Target-Bytes": "5", "Content-Type": "text/x"}
        self.assertEqual(signed(self.port, "PUT", f"{self.path}/link", b"", link).status, 201)
        self.assertEqual(self.here("GET", f"{self.container}/slo").status, 409)
        self.here("PUT", f"{self.container}/part", b"later")
        self.assertEqual(self.here("GET", f"{self.container}/slo").body, b"later")
        self.assertEqual(self.here("GET", f"{self.container}/link").body, b"later")


class TLSRelay(socketserver.ThreadingTCPServer):
    """What terminates TLS before a store."""

    daemon_threads = True

    def __init__(self, port, certificate):
        super().__init__(("127.0.0.1", 0), None)
        self.port, self.tls = port, ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, request, client_address):
        try:
            with self.tls.wrap_socket(request, server_side=True) as outer, socket.create_connection(
                ("127.0.0.1", self.port)) as inner:
                threading.Thread(target=self.pump, args=(inner, outer), daemon=True).start()
                self.pump(outer, inner)
        except OSError:
            pass

    @staticmethod
    def pump(source, sink):
        try:
            while data := source.recv(1 << 16):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
        except OSError:
            pass


class EncryptedTests(unittest.TestCase):
    def test_certificates(self):
        work = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-tls-"))
        self.addCleanup(shutil.rmtree, work)
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
             "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost", "-keyout", work / "key", "-out",
             work / "certificate"], check=True, capture_output=True)
        both = work / "both"
        both.write_text((work / "key").read_text() + (work / "certificate").read_text())
        store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--replicate-every", "1"]
        with unittest.mock.patch.dict(os.environ, SSL_CERT_FILE=str(work / "certificate")):
            store.start()
        relay = TLSRelay(store.port, both)
        self.addCleanup(relay.shutdown)
        port = relay.server_address[1]
        # The certificate is not for the address.
        clusters = f"name=https://localhost:{port}/v1 address=https://127.0.0.1:{port}/v1"
        ringfort("settings", "set", "--data", store.data, "sync.realms", f"us key={REALM_KEY} {clusters}")
        client = store.client()
        account = client.account.rsplit("/", 1)[1]
        key = {"X-Container-Sync-Key": USER_KEY}
        body = bytes(range(256)) * 8_000
        for cluster in ("address", "name"):
            client("PUT", f"/to-{cluster}", headers=key)
            to = {"X-Container-Sync-To": f"//us/{cluster}/{account}/to-{cluster}", **key}
            self.assertEqual(client("PUT", f"/{cluster}", headers=to).status, 201)
            self.assertEqual(client("PUT", f"/{cluster}/a", body).status, 201)
        until(self, lambda: client("GET", "/to-name/a").body == body, "it did not come")
        time.sleep(3)
        self.assertEqual(client("GET", "/to-address/a").status, 404)


if __name__ == "__main__":
    unittest.main()
