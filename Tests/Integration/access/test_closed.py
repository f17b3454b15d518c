"""A store that is started without options shows a stranger nothing, and none of its disks opens anything."""
# run.py: level=ci part=store

import base64
import json
import pathlib
import shutil
import subprocess
import types
import unittest

from botocore.exceptions import ClientError
from harness import isolation
from harness.cloud import Cloud
from harness.cluster import Cluster
from harness.nodes import Node
from harness.operating import run, s3_client, scratch_directory
from harness.ringfort import Client, Process, Store, call, free_port, ringfort, ringfort_json
from harness.s3 import Bucket
from harness.waiting import eventually

# Not loopback, so whoever connects to it is a stranger.
ADDRESS = "198.51.100.7"
ROOT = ("root-user", "a-long-root-password")
KMS_KEY = "MINIO_KMS_SECRET_KEY=my-key:" + base64.b64encode(bytes(range(32))).decode()
BODY, LINK_KEY, SYNC_KEY = b"the encrypted body " * 9, "KEY-OF-THE-LINKS", "KEY-OF-THE-SYNC"


def setUpModule():
    isolation.enter()
    subprocess.run(["ip", "address", "add", f"{ADDRESS}/32", "dev", "lo"], check=True)


def listen_everywhere(process):
    process.arguments[process.arguments.index("--listen") + 1] = "0.0.0.0"
    return process


class ClosedTestCase(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)

    def fill(self, s3, encrypts=True):
        bucket = Bucket(s3, "salaries")
        bucket.create_bucket()
        bucket.put_object(Key="plain", Body=b"the plain body")
        if encrypts:
            bucket.put_object(Key="encrypted", Body=BODY, ServerSideEncryption="AES256")
        return bucket

    def set_link_keys(self, swift):
        self.addCleanup(swift.close)
        self.assertEqual(swift("POST", headers={"X-Account-Meta-Temp-URL-Key": LINK_KEY}).status, 204)
        keys = {"X-Container-Meta-Temp-URL-Key-2": LINK_KEY, "X-Container-Sync-Key": SYNC_KEY}
        self.assertEqual(swift("POST", "/salaries", headers=keys).status, 204)
        self.assertEqual({name: swift("HEAD", "/salaries").headers[name] for name in keys}, keys)

    def assert_closed_to_strangers(self, port, bucket):
        def status(method, path, **headers):
            return call(port, method, path, headers=headers, host=ADDRESS).status

        paths = ["/", "/salaries", "/salaries/plain", "/salaries?acl", "/salaries?policy", "/salaries?versions"]
        paths += ["/v1/AUTH_admin", "/v1/AUTH_admin/salaries", "/v1/AUTH_admin/salaries/plain", "/metrics"]
        for path in paths:
            self.assertIn(status("GET", path), (401, 403), path)
        for method, path in (("PUT", "/new"), ("PUT", "/salaries/new"), ("DELETE", "/salaries/plain")):
            self.assertIn(status(method, path), (401, 403), path)
        self.assertIn(status("GET", "/metrics", Host="localhost"), (401, 403))
        with self.assertRaisesRegex(ClientError, "InvalidAccessKeyId"):
            s3_client(port, "minioadmin", "minioadmin").list_buckets()

        over_tls = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "*"}
        over_tls["Condition"] = {"Bool": {"aws:SecureTransport": "true"}}
        bucket.put_bucket_policy(Policy=json.dumps({"Statement": [over_tls]}))
        claim = {"X-Forwarded-Proto": "https"}
        eventually(lambda: call(port, "GET", "/salaries/plain", headers=claim).status == 200, "loopback is believed")
        self.assertEqual(status("GET", "/salaries/plain", **claim), 403)

    def assert_disks_reveal_nothing(self, disks, *secrets):
        wanted = [BODY[:19], b"$scrypt$", *(secret.encode() for secret in (LINK_KEY, SYNC_KEY, *secrets))]
        has_plain = False
        for path in (path for disk in disks for path in disk.rglob("*") if path.is_file()):
            content = path.read_bytes()
            has_plain |= b"the plain body" in content
            self.assertEqual([secret for secret in wanted if secret in content], [], path)
        self.assertTrue(has_plain, "these are not the disks")


class NewStoreTests(ClosedTestCase):
    def test_up(self):
        cloud = listen_everywhere(Cloud())
        cloud.arguments += ["--advertise", ADDRESS]
        self.addCleanup(cloud.remove)
        keys = cloud.start().credentials()
        bucket = self.fill(s3_client(cloud.port, keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"]))
        self.set_link_keys(cloud.client())
        self.assert_closed_to_strangers(cloud.port, bucket)
        for path in ("/identity/v3/users", "/image/v2/images", "/key-manager/v1/secrets"):
            self.assertEqual(call(cloud.cloud_port, "GET", path, host=ADDRESS).status, 401, path)
        self.assertEqual(call(cloud.port, "GET", "/metrics").status, 200)
        with self.assertRaisesRegex(ClientError, "KMS.NotFound"):
            bucket.put_object(Key="a", Body=b"", ServerSideEncryption="aws:kms", SSEKMSKeyId="mistyped")
        self.assertEqual(ringfort_json("encryption", "status", "--data", cloud.data)["encryption"], "on")
        target = ("volume", "backup-target", "add", "usb", "--folder", self.scratch, "--data", cloud.data)
        self.assertIn("--key-file", run(*target).stderr)
        ringfort("cloud", "backup", "create", "--data", cloud.data)
        self.assertEqual(cloud.stop(), 0)
        self.assert_disks_reveal_nothing([cloud.data / "devices"], keys["ST_KEY"], cloud.variables()["OS_PASSWORD"])

    def test_a_start_without_the_recovery_key(self):
        store = listen_everywhere(Store())
        store.arguments += ["--advertise", ADDRESS]
        self.addCleanup(store.remove)
        self.assertEqual(store.start().stop(), 0)
        for path in store.data.iterdir():
            if path.is_file():
                path.unlink()
        store.arguments.append("--without-recovery-key")
        keys = store.start().credentials()
        self.assert_closed_to_strangers(store.port, self.fill(s3_client(store.port, "admin:admin", keys["ST_KEY"])))

    def test_a_password_among_the_options_works_and_is_not_in_the_process_list(self):
        store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--admin-password", "the-password"]
        # So that it executes itself again, as it does outside the tests.
        store.huge_pages = dict
        self.assertEqual(store.start().credentials()["ST_KEY"], "the-password")
        self.assertNotIn(b"the-password", pathlib.Path(f"/proc/{store.process.pid}/cmdline").read_bytes())

    def test_join(self):
        first = Node(self.scratch, "first")
        second = Node(self.scratch, "second", first)
        for node in (first, second):
            self.addCleanup(node.kill)
            node.places[node.places.index("--listen") + 1] = "0.0.0.0"
        keys = first.up("--advertise", ADDRESS).credentials()
        second.join(first.token(), "--advertise", ADDRESS)
        s3 = s3_client(second.port, keys["AWS_ACCESS_KEY_ID"], keys["AWS_SECRET_ACCESS_KEY"])
        self.assert_closed_to_strangers(second.port, self.fill(s3))
        self.assertEqual(ringfort_json("encryption", "status", "--data", second.data)["encryption"], "on")

    def test_storage_and_proxy(self):
        cluster = Cluster()
        self.addCleanup(cluster.remove)
        listen_everywhere(cluster.proxy)
        cluster.start()
        bucket = self.fill(s3_client(cluster.proxy.port, "admin:admin", cluster.key))
        self.set_link_keys(cluster.client())
        self.assert_closed_to_strangers(cluster.proxy.port, bucket)
        for process in cluster.storage:
            self.assertEqual(process.stop(), 0)
        self.assert_disks_reveal_nothing(cluster.scratch.glob("node?"), cluster.key)


class InMinIOsPlaceTests(ClosedTestCase):
    def setUp(self):
        super().setUp()
        self.port = free_port()
        self.disks = [self.scratch / f"disk{number}" for number in range(4)]

    def server(self, *variables, disks=None, root=ROOT):
        addresses = ["--address", f":{self.port}", "--console-address", f":{free_port()}"]
        server = Process(["minio", "server", *(disks or self.disks), *addresses], self.scratch, "server")
        server.prefix = ["env", f"MINIO_ROOT_USER={root[0]}", f"MINIO_ROOT_PASSWORD={root[1]}", *variables]
        self.addCleanup(server.kill)
        return server

    def test_without_a_key_nothing_pretends_to_be_encrypted(self):
        self.server(disks=self.disks[:1]).start()
        bucket = self.fill(s3_client(self.port, *ROOT), encrypts=False)
        with self.assertRaisesRegex(ClientError, "NotImplemented"):
            bucket.put_object(Key="a", Body=BODY, ServerSideEncryption="AES256")
        self.assert_closed_to_strangers(self.port, bucket)

    def test_with_a_key_no_disk_opens_anything(self):
        server = self.server(KMS_KEY).start()
        self.assert_closed_to_strangers(self.port, self.fill(s3_client(self.port, *ROOT)))
        data = ("--data", self.disks[0] / ".ringfort")
        given = dict([KMS_KEY.split("=", 1)])
        self.assertEqual(
            run("user", "create", "admin:ann", "--key", "anns-key", "--role", ".admin", *data, **given).returncode, 0
        )
        self.set_link_keys(eventually(lambda: Client(self.port, "admin:ann", "anns-key"), "ann signs in"))
        recovery_key = self.scratch / "recovery.key"
        recovery_key.write_text(run("backup", "key", *data, **given).stdout)
        self.assertEqual(server.stop(), 0)
        self.assert_disks_reveal_nothing(self.disks, ROOT[1], "anns-key", "export ST_KEY", "OS_PASSWORD")

        other_key = "MINIO_KMS_SECRET_KEY=new-name:" + base64.b64encode(bytes(32)).decode()
        for number, disk in enumerate(self.disks):
            found = [pathlib.Path(self.scratch, f"found{number}", other.name) for other in self.disks]
            shutil.copytree(disk, found[number])
            for variables in ([], [other_key]):
                with self.subTest(disk=number, variables=variables), self.assertRaisesRegex(AssertionError, "Error"):
                    self.server(*variables, disks=found, root=("finder", "any-password")).start()

        # Neither a new password nor a new key loses anything.
        changed = (ROOT[0], "another-password")
        for variables in ([KMS_KEY], [other_key, f"RINGFORT_RECOVERY_KEY_FILE={recovery_key}"], [other_key]):
            server = self.server(*variables, root=changed).start()
            old_name = {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "my-key"}
            s3_client(self.port, *changed).put_object(Bucket="salaries", Key="new", **old_name)
            self.assertEqual(
                s3_client(self.port, *changed).get_object(Bucket="salaries", Key="encrypted")["Body"].read(), BODY
            )
            self.assertEqual(server.stop(), 0)

    def test_a_key_that_comes_later_covers_what_a_restore_has_put_aside(self):
        server, data = self.server(disks=self.disks[:1]).start(), self.disks[0] / ".ringfort"
        self.fill(s3_client(self.port, *ROOT), encrypts=False)
        key = json.loads((data / "cluster.json").read_text())["key"]
        self.assertEqual(server.stop(), 0)
        (data / "replaced-1").mkdir()
        for name in ("cluster.json", "credentials.env"):
            shutil.copy(data / name, data / "replaced-1")
            shutil.copy(data / name, data / f"replaced-2.{name}.old")
        self.server(KMS_KEY, disks=self.disks[:1]).start()
        bucket = Bucket(s3_client(self.port, *ROOT), "salaries")
        bucket.put_object(Key="encrypted", Body=BODY, ServerSideEncryption="aws:kms", SSEKMSKeyId="my-key")
        self.assert_disks_reveal_nothing(self.disks[:1], key, "export ST_KEY")

    def test_a_further_node_gets_the_key_too(self):
        self.server(KMS_KEY, f"RINGFORT_ADVERTISE={ADDRESS}", disks=self.disks[:1]).start()
        data, given = ("--data", self.disks[0] / ".ringfort"), dict([KMS_KEY.split("=", 1)])
        second = Node(self.scratch, "second", types.SimpleNamespace(url=f"http://{ADDRESS}:{self.port}"))
        self.addCleanup(second.kill)
        second.places[second.places.index("--listen") + 1] = ADDRESS
        second.join(json.loads(run("token", "create", *data, "--json", **given).stdout)["token"])
        key = json.loads((second.data / "cluster.json").read_text())["key"]
        eventually(lambda: "disk of second has the key" in run("doctor", *data, **given).stdout, "doctor reports it")
        second.stop()
        second.prefix = ["env", KMS_KEY]
        second.again("join")
        self.assertNotIn("has the key", run("doctor", *data, **given).stdout)
        self.assertEqual([path for path in second.data.glob("*.*") if key.encode() in path.read_bytes()], [])

    def test_a_revoked_root_user_needs_another_name(self):
        server = self.server("MINIO_BROWSER=off", disks=self.disks[:1]).start()
        report = ringfort("user", "revoke", "admin:minio-root", "--data", self.disks[0] / ".ringfort").stdout
        self.assertIn("another MINIO_ROOT_USER", report)
        self.assertEqual(server.stop(), 0)
        with self.assertRaisesRegex(AssertionError, "Choose another name"):
            self.server(disks=self.disks[:1], root=(ROOT[0], "another-password")).start()
        self.server(disks=self.disks[:1], root=("another-name", "another-password")).start()
        self.assertEqual(s3_client(self.port, "another-name", "another-password").list_buckets()["Buckets"], [])

    def test_without_both_keys_the_plain_objects_come_back(self):
        server, data = self.server(KMS_KEY, disks=self.disks[:1]).start(), self.disks[0] / ".ringfort"
        self.fill(s3_client(self.port, *ROOT))
        self.assertEqual(server.stop(), 0)
        (data / "cluster.json").rename(self.scratch / "cluster.json")
        other_key = "MINIO_KMS_SECRET_KEY=my-key:" + base64.b64encode(bytes(32)).decode()
        for variables in (["RINGFORT_WITHOUT_RECOVERY_KEY=true"], []):
            server = self.server(other_key, *variables, disks=self.disks[:1]).start()
            body = s3_client(self.port, *ROOT).get_object(Bucket="salaries", Key="plain")["Body"].read()
            self.assertEqual((body, server.stop()), (b"the plain body", 0))
            self.assertNotIn("key", json.loads((data / "cluster.json").read_text()))

    def test_every_writer_follows_the_dialect(self):
        self.server("MINIO_BROWSER=off", disks=self.disks[:1]).start()
        data = ("--data", self.disks[0] / ".ringfort")
        ringfort("settings", "set", "s3.log-seconds", "1", *data)
        key = ringfort_json("user", "create", "admin:ann", "--role", ".admin", *data)["key"]
        swift = Client(self.port, "admin:ann", key)
        self.addCleanup(swift.close)
        self.assertEqual(swift("PUT", "/logs").status, 201)
        self.assertEqual(ringfort_json("bucket", "show", "logs", *data)["dialect"], "minio")
        logs = Bucket(s3_client(self.port, *ROOT), "logs")
        grant = {"Effect": "Allow", "Principal": {"Service": "logging.s3.amazonaws.com"}, "Action": "s3:PutObject"}
        logs.put_bucket_policy(Policy=json.dumps({"Statement": [grant | {"Resource": "*"}]}))
        logged = Bucket(logs.client, "logged")
        logged.create_bucket()
        logged.put_bucket_logging(
            BucketLoggingStatus={"LoggingEnabled": {"TargetBucket": "logs", "TargetPrefix": "/l/"}}
        )
        rows = eventually(
            lambda: logged.list_objects() and logs.list_objects_v2().get("Contents"), "a log is delivered"
        )
        self.assertIn(b"logged", logs.get_object(Key=rows[0]["Key"])["Body"].read())

    def test_what_was_harmless_at_minio_is_harmless(self):
        self.server("MINIO_BROWSER=off", disks=self.disks[:1]).start()
        bucket = Bucket(s3_client(self.port, *ROOT), "site")
        bucket.create_bucket(ACL="public-read-write")
        bucket.put_object(Key="/img/a", Body=b"1", ACL="public-read")
        bucket.copy_object(
            Key="//img/b", CopySource="site//img/a", GrantRead='uri="http://acs.amazonaws.com/groups/global/AllUsers"'
        )
        upload = bucket.create_multipart_upload(Key="/img/c", ACL="public-read")["UploadId"]
        parts = [
            {"PartNumber": 1, "ETag": bucket.upload_part(Key="img/c", UploadId=upload, PartNumber=1, Body=b"1")["ETag"]}
        ]
        bucket.complete_multipart_upload(Key="/img/c", UploadId=upload, MultipartUpload={"Parts": parts})
        keys = ["img/a", "img/b", "img/c"]
        self.assertEqual([row["Key"] for row in bucket.list_objects_v2()["Contents"]], keys)
        for key in keys:
            self.assertEqual(bucket.get_object(Key="/" + key)["Body"].read(), b"1")
        for path in ("/site", *(f"/site/{key}" for key in keys)):
            self.assertEqual(call(self.port, "GET", path).status, 403, path)
        bucket.delete_objects(Delete={"Objects": [{"Key": "/" + key} for key in keys]})
        self.assertEqual(bucket.list_objects_v2()["KeyCount"], 0)
