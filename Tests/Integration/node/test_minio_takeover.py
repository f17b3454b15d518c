"""`ringfort minio server` starts on the drives of the real MinIO."""
# run.py: level=ci part=tools

import json
import os
import re
import shlex
import shutil
import unittest

from harness import minio
from harness.operating import run, s3_client
from harness.ringfort import call
from harness.takeover import Drives


def run_advice(text, option):
    return run(*shlex.split(re.search(rf"`ringfort (migrate [^`]* {option})`", text)[1]))


@unittest.skipUnless(minio.PROGRAM and minio.CLIENT, "needs MinIO")
class TakeoverTests(unittest.TestCase):
    def test_from_the_first_start_to_the_deletion_of_minios_files(self):
        drives = Drives(self.addCleanup, 1)
        s3, server = drives.s3, drives.server
        old = {"empty": {}, "harmed": {"whole": b"w"}, "photos": {"a": b"a", "b": b"b", "large": os.urandom(1 << 20)}}
        with drives.minio():
            for bucket, objects in old.items():
                s3.create_bucket(Bucket=bucket)
                for key, body in objects.items():
                    s3.put_object(Bucket=bucket, Key=key, Body=body)
            s3.put_object(Bucket="harmed", Key="lost", Body=os.urandom(1 << 20))
            drives.add_user("app", "the-apps-secret")
        next(drives.paths[0].glob("harmed/lost/*/part.1")).write_bytes(b"")
        files = drives.files_of_minio()

        server.start()
        log = server.tail(0)
        self.assertIn("going back to it loses", log)
        self.assertEqual(drives.objects(), old)
        self.assertRegex(drives.findings()["minio-data-left-out"]["message"], "^1 object.*harmed/lost")
        app = s3_client(drives.port, "app", "the-apps-secret")
        app.put_object(Bucket="photos", Key="a", Body=b"newer")
        app.delete_object(Bucket="photos", Key="b")
        app.delete_bucket(Bucket="empty")
        new = drives.objects()
        # A deletion that fails at its start must not excuse what MinIO writes later.
        obstacle = drives.paths[0] / ".minio.deleted"
        obstacle.touch()
        self.assertIn(obstacle.name, run_advice(log, "--delete-source").stderr)
        obstacle.unlink()
        self.assertEqual(server.stop(), 0)
        self.assertEqual(drives.files_of_minio(), files)

        # A look at the old data is no write.
        with drives.minio():
            self.assertEqual([bucket["Name"] for bucket in s3.list_buckets()["Buckets"]], list(old))
            self.assertEqual(s3.get_object(Bucket="photos", Key="a")["Body"].read(), b"a")
        server.start()
        self.assertEqual(drives.objects(), new)
        self.assertEqual(server.stop(), 0)

        with drives.minio():
            s3.put_object(Bucket="photos", Key="late", Body=b"late")
            s3.create_bucket(Bucket="younger")
            s3.put_object(Bucket="younger", Key="late", Body=b"late")
        refusal = drives.refusal()
        self.assertIn("MinIO has written to these drives since they were copied, in photos", refusal)
        self.assertIn("were not copied", run_advice(refusal, "--accept-loss").stdout)
        server.start()
        self.assertEqual(list(drives.findings()), ["minio-files-remain"])
        self.assertEqual(drives.objects(), new)

        self.assertEqual(run("migrate", drives.paths[0], "--data", drives.data).returncode, 1)
        freed = run_advice(log, "--delete-source")
        self.assertEqual(freed.returncode, 0, freed.stderr)
        self.assertEqual(drives.files_of_minio(), {})
        self.assertEqual(server.stop(), 0)
        server.start()
        self.assertEqual((drives.objects(), drives.findings()), (new, {}))

    def test_an_unfinished_copy_without_its_source_has_a_way_out(self):
        drives = Drives(self.addCleanup, 1)
        with drives.minio():
            drives.s3.create_bucket(Bucket="photos")
        drives.server.start().stop()
        record = drives.data / "minio-takeover.json"
        record.write_text(json.dumps(json.loads(record.read_text()) | {"is_finished": False}))
        shutil.rmtree(drives.paths[0] / ".minio.sys")
        self.assertEqual(run_advice(drives.refusal(), "--accept-loss").returncode, 0)
        drives.server.start()
        self.assertEqual(drives.objects(), {"photos": {}})

    def test_a_default_bucket_is_complete_or_the_start_fails(self):
        drives = Drives(self.addCleanup, 1, MINIO_DEFAULT_BUCKETS="site")
        drives.server.start().stop()
        # As after a kill between the bucket and its policy.
        (drives.data / "default-bucket.pending").write_text("site")
        drives.server.prefix.append("MINIO_DEFAULT_BUCKETS=site:download")
        drives.server.start()
        self.assertEqual(call(drives.port, "GET", "/site/").status, 200)
        drives.s3.delete_bucket_policy(Bucket="site")
        drives.server.stop()
        drives.server.start()
        self.assertEqual(call(drives.port, "GET", "/site/").status, 403)
        drives.server.stop()
        drives.server.prefix.append("MINIO_DEFAULT_BUCKETS=two..dots")
        self.assertIn("cannot create the bucket two..dots", drives.refusal())

    def test_a_store_of_its_own_does_not_take_minios_data(self):
        drives = Drives(self.addCleanup, 1)
        drives.server.start().stop()
        with drives.minio():
            drives.s3.create_bucket(Bucket="photos")
        self.assertIn("both Ringfort and MinIO", drives.refusal())
        shutil.rmtree(drives.data)
        (drives.paths[0] / ".minio.sys/format.json").write_text("{}")
        drives.refusal()
        self.assertFalse(drives.data.exists())
