"""SSE-KMS with the key manager's keys, and the root key in Vault."""
# run.py: level=ci part=tools

import contextlib
import functools
import json
import random
import signal
import sqlite3
import unittest
import uuid

from botocore.exceptions import ClientError
from cloud.test_cloud_postgresql import OnPostgreSQL
from harness import vault
from harness.barriers import run_workers
from harness.cloud import Cloud, CloudTestCase
from harness.network_api import NetworkAPI
from harness.nodes import JoinTestCase
from harness.operating import use_small_rings
from harness.remotes import Site, add_remote, client, replicate, rule, versioned
from harness.ringfort import free_port, ringfort, ringfort_json
from harness.s3 import Bucket
from harness.uploads import PART, Upload
from harness.volume_api import VolumeAPI
from harness.waiting import eventually
from node.test_clock import DAY, checks, shift

from access.test_secrets import BASE, PASSWORD, path

SMALL, LARGE = b"a marker that no device may have", random.Random(1).randbytes(600_000)
DISABLED, PENDING, NOT_FOUND = "KMS.DisabledException", "KMS.KMSInvalidStateException", "KMS.NotFoundException"
OUTAGE = "ServiceUnavailable"


def kms(key):
    return {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": key}


def outcome(operation, **arguments):
    """The code of the error, the body, or None."""
    try:
        body = operation(**arguments).get("Body")
        return body and body.read()
    except ClientError as error:
        return error.response["Error"]["Code"]


def connect(node):
    facts = node.credentials()
    return client(node.port, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])


class KeyTestCase(CloudTestCase):
    """Unknown ids become keys here. `test_closed.py` has the default."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        ringfort("settings", "set", "s3.kms-keys", "optional", "--data", cls.store.data)

    def setUp(self):
        self.api = NetworkAPI(self.store, self.store.cloud_port)
        self.name = "k" + uuid.uuid4().hex[:12]
        self.bucket = Bucket(connect(self.store), self.name)
        self.bucket.create_bucket()

    def command(self, *words):
        return ringfort_json(*words, "--data", self.store.data)

    def refused(self, says, *words):
        done = ringfort(*words, "--data", self.store.data, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(says, done.stderr)

    def new_key(self, name=None, api=None):
        return (api or self.api)("POST", f"{BASE}/keys", {"key": {"name": name or self.name}})["key"]["id"]

    def put(self, name, key, body=SMALL):
        return outcome(self.bucket.put_object, Key=name, Body=body, **kms(key))

    def until(self, name, expected, bucket=None):
        get = (bucket or self.bucket).get_object
        eventually(lambda: outcome(get, Key=name) == expected, f"{name}: {expected[:40]}", 90, pause=0.3)

    def lose_database(self):
        self.store.stop()
        for file in self.store.data.glob("cloud/secrets.db*"):
            file.unlink()
        self.store.start()

    def assert_finding(self, check):
        run_workers(self.store, "health-refresh")
        self.assertIn(check, checks(self.store))


class KeyTests(OnPostgreSQL, KeyTestCase):
    def test_access_logs_wait_for_their_key(self):
        ringfort("settings", "set", "--data", self.store.data, "s3.log-seconds", "1")
        key = self.new_key()
        default = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": key}}
        self.bucket.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        self.bucket.put_bucket_acl(ACL="log-delivery-write")
        self.command("kms", "disable", key)
        eventually(lambda: self.put("probe", key) == DISABLED, "writes stop")
        source = Bucket(connect(self.store), self.name + "-source")
        source.create_bucket()
        enabled = {"TargetBucket": self.name, "TargetPrefix": "log/"}
        source.put_bucket_logging(BucketLoggingStatus={"LoggingEnabled": enabled})
        source.put_object(Key="logged")
        eventually(lambda: "access log of a bucket can't be written" in self.store.log.read_text(), "a delivery fails")
        doctor = ("doctor", "--json", "--data", self.store.data)
        eventually(lambda: "access-logs-waiting" in ringfort(*doctor, check=False).stdout, "doctor says so", pause=0.3)
        self.command("kms", "enable", key)
        rows = eventually(lambda: self.bucket.list_objects_v2(Prefix="log/").get("Contents"), "the log arrives", 90)
        self.assertIn(b"REST.PUT.OBJECT logged", outcome(self.bucket.get_object, Key=rows[-1]["Key"]))

    def test_a_disabled_key_stops_every_way_to_its_data(self):
        bucket, swift = self.bucket, self.store.client()
        # These name the key before it exists.
        self.assertEqual([self.put(name, f"alias/{self.name}", LARGE) for name in ("early", "moved")], [None, None])
        bucket.put_object(Key="old", Body=LARGE, ServerSideEncryption="AES256")
        key = self.command("kms", "create", self.name)["id"]
        default = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": self.name}}
        bucket.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        bucket.copy_object(Key="moved", CopySource=f"{self.name}/moved", **kms(self.name))
        self.assertEqual(swift("PUT", f"/{self.name}/swift", SMALL).status, 201)
        self.assertIsNone(self.put("arn", f"arn:aws:kms:us-east-1:admin:key/{key}", LARGE))
        bucket.copy_object(Key="shared", CopySource=f"{self.name}/moved")
        upload, part = Upload(bucket, "parts", **kms(key)), bytes(PART)
        upload.send(1, part)
        self.assertEqual(self.command("kms", "rotate", self.name)["versions"], 2)
        upload.send(2, SMALL)
        self.assertEqual(upload.complete()["SSEKMSKeyId"], key)
        self.assertIsNone(self.put("rotated", f"arn:aws:kms:{self.name}"))
        self.assertEqual(
            bucket.put_object(Key="weak", Body=SMALL, ServerSideEncryption="AES256")["SSEKMSKeyId"], self.name
        )
        bodies = {"swift": SMALL, "rotated": SMALL, "weak": SMALL, "parts": part + SMALL}
        bodies |= dict.fromkeys(("early", "moved", "arn", "shared"), LARGE)
        for name, body in bodies.items():
            self.assertTrue(outcome(bucket.get_object, Key=name) == body, name)

        self.command("kms", "disable", self.name)
        for name in bodies:
            self.until(name, DISABLED)
        eventually(lambda: self.put("probe", self.name) == DISABLED, "writes stop")
        self.assertEqual(self.put("swift", self.name, LARGE), DISABLED)
        for source, options in ("moved", {"ServerSideEncryption": "AES256"}), ("old", {}):
            self.assertEqual(
                outcome(bucket.copy_object, Key="c", CopySource=f"{self.name}/{source}", **options), DISABLED
            )
        self.assertEqual(outcome(bucket.create_multipart_upload, Key="c"), DISABLED)
        swift = self.store.client()
        statuses = [swift(method, f"/{self.name}/swift").status for method in ("GET", "HEAD", "POST", "PUT")]
        self.assertEqual(statuses, [403, 200, 202, 403])
        self.assertTrue(outcome(bucket.get_object, Key="old") == LARGE)

        (record, *_) = self.command("audit", "--resource", f"{self.name}/arn")["records"]
        self.assertEqual((record["service"], record["result"]), ("s3", "refused"))

        self.command("kms", "enable", key)
        for name, body in bodies.items():
            self.until(name, body)

    def test_which_ids_are_accepted(self):
        stranger = self.api.new_user()
        foreign = self.new_key(api=stranger)
        self.assertEqual(self.api.status("POST", f"{BASE}/keys/{foreign}/rotate"), 404)
        self.assertIn(foreign, [key["id"] for key in self.command("kms", "list", "--all-projects")])
        self.assertEqual(stranger.status("GET", f"{BASE}/secrets/{foreign}/payload"), 404)
        self.assertEqual(stranger.status("GET", f"{BASE}/root-key"), 403)
        for name, status in (self.name, 409), (foreign, 400), ("aws/s3", 400), ("a b", 400):
            self.assertEqual(stranger.status("POST", f"{BASE}/keys", {"key": {"name": name}}), status, name)
        for unsuitable in foreign, self.api.store_secret(b"short"):
            self.assertEqual(self.put("o", unsuitable), NOT_FOUND)
        self.assertIsNone(self.put("implicit", self.name))
        self.command("settings", "set", "s3.kms-keys", "required")
        self.addCleanup(self.command, "settings", "set", "s3.kms-keys", "optional")
        self.assertEqual(self.put("o", self.name + "-other"), NOT_FOUND)
        self.assertEqual(outcome(self.bucket.get_object, Key="implicit"), SMALL)
        self.command("kms", "disable", f"arn:aws:kms:us-east-1:admin:key/{self.name.upper()}")
        self.until("implicit", DISABLED)
        self.bucket.put_object(Key="default", ServerSideEncryption="aws:kms")

        # A secret that a user has stored becomes a key, and its deletion then waits.
        own = self.api.store_secret(bytes(range(32)))
        self.assertIsNone(self.put("own", own))
        self.api("DELETE", path(own))
        self.assertEqual(self.api.status("GET", f"{path(own)}/payload"), 404)
        self.until("own", PENDING)
        self.assertIn("pending_deletion", [key["state"] for key in self.command("kms", "list") if key["id"] in own])
        self.command("kms", "enable", own)
        self.until("own", SMALL)

    def test_only_a_whole_copy_in_the_same_bucket_keeps_the_key(self):
        key, other, source = self.new_key(), Bucket(self.bucket.client, self.name + "-other"), f"{self.name}/source"
        other.create_bucket()
        self.put("source", key)
        self.assertEqual(self.store.client()("COPY", f"/{source}", headers={"Destination": source}).status, 201)
        self.assertEqual(self.bucket.copy_object(Key="same", CopySource=source)["SSEKMSKeyId"], key)
        self.assertEqual(other.copy_object(Key="moved", CopySource=source)["ServerSideEncryption"], "AES256")
        upload = Upload(self.bucket, "parts")
        part = self.bucket.upload_part_copy(PartNumber=1, CopySource=source, **upload.named)
        upload.complete([(1, part["CopyPartResult"]["ETag"])])
        self.api("POST", f"{BASE}/keys/{key}/disable")
        for name in ("source", "same"):
            self.until(name, DISABLED)
        self.until("parts", SMALL)
        self.until("moved", SMALL, other)

    def test_mv_keeps_the_key_or_warns(self):
        key, other = self.new_key(), Bucket(self.bucket.client, self.name + "-other")
        other.create_bucket()
        self.put("pay", key)
        here, there = f"s3://{self.name}/pay", f"s3://{self.name}-other/pay"
        self.command("mv", here, there)
        self.assertEqual(other.head_object(Key="pay")["SSEKMSKeyId"], key)
        own = self.new_key(self.name + "-own")
        self.command("bucket", "set", self.name, "--kms-key", own)
        self.assertIn(f"the source had {key}", ringfort("mv", there, here, "--data", self.store.data).stderr)
        self.assertEqual(self.bucket.head_object(Key="pay")["SSEKMSKeyId"], own)

    def test_a_replica_in_the_cluster_gets_the_key_of_its_bucket(self):
        key, copy = self.new_key(), versioned(self.bucket.client, self.name + "-copy")
        default = {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": key}}
        copy.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        replicate(self.bucket, rule("", "", Destination={"Bucket": f"arn:aws:s3:::{copy.name}"}))
        self.bucket.put_object(Key="whole", Body=LARGE, ServerSideEncryption="AES256")
        upload = Upload(self.bucket, "parts", ServerSideEncryption="AES256")
        upload.send(1, LARGE)
        upload.complete()
        for name in ("whole", "parts"):
            self.until(name, LARGE, copy)
            self.assertEqual(copy.head_object(Key=name).get("SSEKMSKeyId"), key)
        self.api("POST", f"{BASE}/keys/{key}/disable")
        for name in ("whole", "parts"):
            self.until(name, DISABLED, copy)
            self.until(name, LARGE)

    def test_replication_waits_for_a_disabled_key(self):
        key, site = self.new_key(), Site(self.addCleanup)
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        copy = versioned(site.s3, "copy")
        add_remote(self.store, "far", site)
        replicate(self.bucket, rule("far", "copy"))
        site.stop()
        self.put("o", key, LARGE)
        self.api("POST", f"{BASE}/keys/{key}/disable")
        self.until("o", DISABLED)
        site.start()
        self.bucket.put_object(Key="plain", Body=SMALL)
        self.until("plain", SMALL, copy)
        self.assertEqual(outcome(copy.get_object, Key="o"), "NoSuchKey")
        self.api("POST", f"{BASE}/keys/{key}/enable")
        self.until("o", LARGE, copy)


class LifetimeTests(KeyTestCase):
    def test_a_key_outlives_its_database_but_not_its_waiting_period(self):
        node, key = self.store, self.new_key()
        self.put("first", key)
        backup = self.command("cloud", "backup", "create")["name"]
        self.api("POST", f"{BASE}/keys/{key}/rotate")
        self.put("second", self.name)
        self.put("late", self.new_key("late"))
        self.api("POST", f"{BASE}/keys/{self.new_key('revoked')}/disable")
        self.lose_database()
        self.command("cloud", "restore", backup)
        self.assertEqual(self.put("o", "revoked"), DISABLED)
        # A new version must not take the place of the one that the backup lacks.
        self.assertEqual(self.command("kms", "rotate", key)["versions"], 3)
        for name in "first", "second", "late":
            self.until(name, SMALL)

        self.refused("days", "kms", "delete", key, "--after", "1d")
        self.command("kms", "delete", key, "--after", "7d")
        self.command("kms", "delete", "late")
        locked = Bucket(self.bucket.client, "locked")
        locked.create_bucket(ObjectLockEnabledForBucket=True)
        locked.put_object(Key="held", Body=SMALL, ObjectLockLegalHoldStatus="ON", **kms("needed"))
        self.command("kms", "delete", "needed", "--after", "7d")
        self.refused("waiting period", "kms", "destroy", "needed", "--yes")
        shift(node, 8 * DAY)
        run_workers(node, "key-deletion")
        self.assert_finding("keys-pending-deletion")
        self.assertEqual(node.count("secrets", "destroyed_key"), 0, "the clock's jump is not confirmed")
        ringfort("clock", "confirm", "--data", node.data)
        run_workers(node, "key-deletion")
        self.assertEqual(node.count("secrets", "destroyed_key"), 1)
        self.assertIn("needed", [one["name"] for one in self.command("kms", "list")])
        self.command("kms", "destroy", "needed", "--yes")
        self.command("cloud", "restore", backup)
        self.assertEqual([one["name"] for one in self.command("kms", "list")], ["late", "revoked"])
        swift = node.client()
        self.assertIn(b"destroyed", swift("GET", f"/{self.name}/first").body)
        self.assertEqual(swift("DELETE", f"/{self.name}/first").status, 204)


class OtherNodeTests(JoinTestCase):
    def prepare(self, first):
        use_small_rings(first.data)
        self.options = ["--cloud-port", free_port()]

    def test_a_node_without_the_services_asks_for_keys(self):
        self.options = []
        self.grow("two")
        one, two = self.nodes
        ringfort("kms", "create", "shared", "--data", one.data)
        self.agree()
        bucket = Bucket(connect(two), "bucket")
        bucket.create_bucket()
        bucket.put_object(Key="o", Body=SMALL, **kms("shared"))
        self.assertEqual(outcome(bucket.get_object, Key="o"), SMALL)
        ringfort("kms", "disable", "shared", "--data", one.data)
        eventually(lambda: outcome(bucket.get_object, Key="o") == DISABLED, "reads stop")

        # The store works, but no node has the key manager.
        one.stop()
        member = json.loads((one.data / "member.json").read_text())
        del member["cloud_port"]
        (one.data / "member.json").write_text(json.dumps(member))
        one.again("up")
        eventually(lambda: outcome(bucket.put_object, Key="plain") is None, "the store is back")
        self.assertEqual(outcome(bucket.put_object, Key="new", **kms("alias/shared")), OUTAGE)
        self.assertEqual(outcome(bucket.get_object, Key="new"), "NoSuchKey")


@unittest.skipUnless(vault.PROGRAM, "needs vault")
class VaultTests(KeyTestCase):
    def test_the_root_key_moves_to_vault_and_back(self):
        node, server, key = self.store, vault.Vault(self.addCleanup), self.new_key()
        secret = path(self.api("POST", f"{BASE}/secrets", PASSWORD)["secret_ref"]) + "/payload"
        self.put("o", key)
        move = functools.partial(self.command, "kms", "root", "vault")
        options = server.new_token(ttl="1h")
        self.refused("permission denied", "kms", "root", "vault", *options, "--mount", "other")
        self.refused("certificate", "kms", "root", "vault", *options[:-2])
        standby = vault.Standby.start(self.addCleanup)
        self.refused("redirects", "kms", "root", "vault", standby.url, *options[1:])
        standby.active = server.url
        self.refused("certificate", "kms", "root", "vault", standby.url, *options[1:-2])
        self.assertIsNone(self.command("kms", "root")["vault"])
        self.assertEqual(move(standby.url, *options[1:])["vault"]["url"], standby.url)
        self.assertEqual(move(*options)["vault"]["url"], server.url)
        with contextlib.closing(sqlite3.connect(node.data / "cloud/secrets.db")) as database:
            self.assertNotIn(server.token, "".join(database.iterdump()))

        server.process.send_signal(signal.SIGSTOP)
        self.until("o", OUTAGE)
        self.assertEqual(self.put("o", self.name, b"lost"), OUTAGE)
        self.assertEqual(self.api.status("GET", secret), 503)
        self.assertEqual(self.api.status("POST", f"{BASE}/secrets", PASSWORD), 503)
        self.bucket.put_object(Key="unaffected", ServerSideEncryption="AES256")
        self.assert_finding("root-key-unavailable")
        self.refused("was not changed", "kms", "root", "local")
        server.process.send_signal(signal.SIGCONT)
        self.until("o", SMALL)
        self.assert_finding("vault-token-expires")

        # The token is replaced after it has ended, and the older version of Vault's key is retired.
        server("transit/keys/ringfort/rotate")
        self.assert_finding("vault-key-rotated")
        server("auth/token/revoke", token=server.token)
        node.stop()
        node.start()
        self.assertEqual(self.api.status("GET", secret), 503)
        move(*server.new_token(period="1h"))
        server("transit/keys/ringfort/config", min_decryption_version=2)
        self.assertIsNone(self.command("kms", "root")["problem"])
        self.assertNotIn(server.token, node.tail(10_000))

        (node.scratch / "usb").mkdir()
        target = ("usb", "--folder", node.scratch / "usb", "--key-file", node.scratch / "key")
        ringfort("volume", "backup-target", "add", *target, "--default", "--data", node.data)
        volumes = VolumeAPI(node, node.cloud_port)
        volumes("POST", "types", {"volume_type": {"name": "encrypted"}})
        volumes("POST", "types/encrypted/encryption", {"encryption": {"provider": "luks"}})
        volume = volumes.make("volume", size=1, volume_type="encrypted")
        volumes.make("backup", volume_id=volume)
        self.command("cloud", "backup", "create")
        other = Cloud().start()
        self.addCleanup(other.remove)
        drill, api = ("cloud", "recover", *target, "--drill", "--data", other.data), NetworkAPI(other, other.cloud_port)
        printed = ringfort(*drill, timeout=300).stdout
        for text in "only with --contact vault", f"({volume}): restored":
            self.assertIn(text, printed)
        self.assertEqual((api.status("GET", secret), api.status("POST", f"{BASE}/secrets", PASSWORD)), (503, 201))
        ringfort(*drill, "--again", "--contact", "vault", timeout=300)
        self.assertEqual(api.send("GET", secret).body.decode(), PASSWORD["payload"])

        # The copies in the store are enough to read objects.
        backup = self.command("cloud", "backup", "create")["name"]
        self.lose_database()
        self.until("o", SMALL)
        self.command("cloud", "restore", backup)
        self.api = NetworkAPI(node, node.cloud_port)

        self.assertIsNone(self.command("kms", "root", "local")["vault"])
        server.process.kill()
        self.until("o", SMALL)
        self.assertEqual(self.api.send("GET", secret).body.decode(), PASSWORD["payload"])


if __name__ == "__main__":
    unittest.main()
