"""Replication to a real MinIO."""

import pathlib
import shutil
import tempfile
import unittest

import minio
from remotes import AnyRemoteTests, KilledTests, RemoteTestCase, add_remote, bodies, client


class MinIO(minio.Server):
    def __init__(self, add_cleanup):
        scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-minio-"))
        add_cleanup(shutil.rmtree, scratch)
        self.access_key, self.secret = "minio-root", "minio-root-secret"
        super().__init__(scratch, add_cleanup, self.access_key, self.secret)
        self.s3 = client(self.port, self.access_key, self.secret)
        add_cleanup(self.s3.close)


@unittest.skipUnless(minio.PROGRAM, "needs minio")
class MinIOTests(AnyRemoteTests, KilledTests, RemoteTestCase):
    start_other = MinIO

    def test_encrypted_objects_wait_for_a_remote_without_encryption(self):
        add_remote(self.here, "plain", self.there)
        self.replicate("plain")
        self.put("encrypted", b"secret", ServerSideEncryption="AES256")
        self.put("other")
        self.await_problem("server-side encryption")
        self.assertEqual((bodies(self.copy, "encrypted"), self.status("encrypted")), ([], "PENDING"))
        add_remote(self.here, "plain", self.there, "--replace", "--allow-unencrypted")
        self.assert_equal_buckets()

    def test_what_minio_makes_no_version_for(self):
        self.replicate()
        for key in ("folder/", "folder/", "gone/", "twice"):
            self.put(key, b"")
        for key in ("gone/", "twice", "twice", "never-written"):
            self.bucket.delete_object(Key=key)
        self.drain()
        self.assertEqual([row["Key"] for row in self.copy.list_objects_v2()["Contents"]], ["folder/"])
        self.assertEqual(self.verify()["findings"], [])
        self.copy.delete_object(Key="folder/")
        self.assertEqual(self.verify("--repair")["keys_queued"], 1)
        self.assertEqual(self.copy.head_object(Key="folder/")["ContentLength"], 0)

    def test_keys_that_minio_refuses_leave_the_backlog(self):
        self.replicate()
        for key in ("x//y", "../up", "fine"):
            self.put(key)
        self.bucket.delete_object(Key="x//y")
        self.drain()
        self.assertEqual((self.status("../up"), self.status("fine")), ("FAILED", "COMPLETED"))
        findings = [(finding["key"], finding["difference"]) for finding in self.verify("--repair")["findings"]]
        self.assertEqual(findings, [("../up", "failed"), ("x//y", "failed"), ("x//y", "failed")])
