"""`ringfort minio server` starts on the drives of the real MinIO."""
# run.py: level=ci part=tools

import json
import os
import re
import shlex
import shutil
import unittest

from botocore.exceptions import ClientError
from harness import minio
from harness.dashboard_client import Visitor
from harness.operating import run, s3_client
from harness.ringfort import call, free_port
from harness.takeover import ROOT_USER, Drives
from harness.waiting import eventually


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
        with self.assertRaises(ClientError) as refused:
            s3.get_object(Bucket="harmed", Key="lost")
        self.assertEqual(refused.exception.response["ResponseMetadata"]["HTTPStatusCode"], 503)
        self.assertEqual([row["Key"] for row in s3.list_objects_v2(Bucket="harmed")["Contents"]], ["lost", "whole"])
        self.assertEqual(drives.objects("lost"), old)
        app = s3_client(drives.port, "app", "the-apps-secret")
        app.put_object(Bucket="photos", Key="a", Body=b"newer")
        app.delete_object(Bucket="photos", Key="b")
        app.delete_bucket(Bucket="empty")
        new = drives.objects("lost")
        self.assertEqual(new, {"harmed": old["harmed"], "photos": {"a": b"newer", "large": old["photos"]["large"]}})
        drives.fill(lambda: "fill-stuck" in drives.findings())
        self.assertRegex(drives.findings()["fill-stuck"]["message"], "harmed: 1 object.*lost")
        self.assertEqual(drives.objects("lost"), new)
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
        self.assertEqual(drives.objects("lost"), new)
        self.assertEqual(server.stop(), 0)

        with drives.minio():
            s3.put_object(Bucket="photos", Key="late", Body=b"late")
            s3.create_bucket(Bucket="younger")
            s3.put_object(Bucket="younger", Key="late", Body=b"late")
        refusal = drives.refusal()
        self.assertIn("MinIO has written to these drives since Ringfort took them over, in photos", refusal)
        self.assertIn("what MinIO has written to photos", run_advice(refusal, "--accept-loss").stdout)
        server.start()
        # That has not given up the damaged object, whose bucket keeps its files.
        self.assertIn("Kept harmed", run_advice(log, "--delete-source").stdout)
        self.assertEqual([(drives.paths[0] / name).exists() for name in ("harmed", "photos")], [True, False])
        drives.fill(lambda: "fill-stuck" in drives.findings())
        self.assertIn("in harmed that cannot be read", run_advice(refusal, "--accept-loss").stdout)
        drives.fill()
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
        record = drives.record
        record.write_text(json.dumps(json.loads(record.read_text()) | {"is_finished": False}))
        shutil.rmtree(drives.paths[0] / ".minio.sys")
        self.assertEqual(run_advice(drives.refusal(), "--accept-loss").returncode, 0)
        drives.server.start()
        self.assertEqual(drives.objects(), {"photos": {}})

    def test_files_that_are_gone_are_no_empty_bucket(self):
        drives = Drives(self.addCleanup, 1)
        with drives.minio():
            drives.s3.create_bucket(Bucket="photos")
            drives.s3.put_object(Bucket="photos", Key="a", Body=b"a")
        drives.server.start()
        (drives.paths[0] / "photos").rename(aside := drives.scratch / "aside")
        with self.assertRaisesRegex(ClientError, "503"):
            drives.s3.head_object(Bucket="photos", Key="a")
        drives.fill(lambda: "fill-stuck" in drives.findings())
        self.assertIn("pass --bucket photos", run("migrate", drives.paths[0], "--accept-loss").stderr)
        aside.rename(drives.paths[0] / "photos")
        drives.fill()
        shutil.rmtree(drives.paths[0] / "photos")
        self.assertEqual(drives.objects(), {"photos": {"a": b"a"}})

    def test_the_fill_goes_on_after_the_first_drive_and_the_key_are_lost(self):
        drives = Drives(self.addCleanup, 4)
        with drives.minio():
            drives.s3.create_bucket(Bucket="photos")
            for key in "ab":
                drives.s3.put_object(Bucket="photos", Key=key, Body=b"old")
        drives.server.start()
        drives.s3.put_object(Bucket="photos", Key="b", Body=b"new")
        drives.server.stop()
        drives.lose(0)
        drives.paths[0].mkdir()
        drives.server.prefix.append("RINGFORT_WITHOUT_RECOVERY_KEY=true")
        drives.server.start()
        expected = {"photos": {"a": b"old", "b": b"new"}}
        self.assertEqual(drives.objects(), expected)
        drives.fill()
        self.assertEqual(drives.objects(), expected)

    def lose_the_disk(self, is_filled):
        drives = Drives(self.addCleanup, 1)
        with drives.minio():
            drives.s3.create_bucket(Bucket="photos")
            drives.s3.put_object(Bucket="photos", Key="a", Body=b"a")
        drives.server.start()
        eventually(lambda: "photos" in json.loads(drives.record.read_text())["digests"], "it is measured")
        if is_filled:
            drives.fill()
        drives.server.stop()
        shutil.rmtree(device := drives.data / "devices/d1")
        device.mkdir()
        (device / "new-disk").touch()
        drives.server.start()
        drives.s3.create_bucket(Bucket="photos")
        drives.fill()
        return drives

    def test_a_bucket_that_the_store_has_lost_keeps_its_files(self):
        drives = self.lose_the_disk(is_filled=False)
        self.assertIn("photos, which the store has lost", drives.findings()["minio-data-left-out"]["message"])
        self.assertEqual(run("migrate", drives.paths[0], "--delete-source").returncode, 1)
        self.assertTrue((drives.paths[0] / "photos/a/xl.meta").exists())

    def test_a_bucket_that_is_lost_after_its_fill_keeps_its_files(self):
        drives = self.lose_the_disk(is_filled=True)
        files = drives.files_of_minio()
        refused = run("migrate", drives.paths[0], "--delete-source")
        self.assertEqual((refused.returncode, drives.files_of_minio()), (1, files))
        self.assertIn("photos, which the store has lost", drives.findings()["minio-data-left-out"]["message"])
        self.assertEqual(run_advice(refused.stdout, "--accept-loss").returncode, 0)
        self.assertEqual(run("migrate", drives.paths[0], "--delete-source").returncode, 0)

    def test_the_console_shows_what_was_left_out(self):
        drives, port = Drives(self.addCleanup, 1), free_port()
        with drives.minio():
            drives.s3.create_bucket(Bucket="ruled")
            drives.mc("ilm", "rule", "add", "--expire-days", "300", "--expire-all-object-versions", "store/ruled")
        drives.server.arguments += ["--console-address", f"127.0.0.1:{port}"]
        drives.server.prefix.append("MINIO_BROWSER=on")
        drives.server.start()
        self.assertIn("ruled", drives.findings()["minio-data-left-out"]["message"])
        root = Visitor(port)
        root.submit(root.get(""), user=ROOT_USER[0], password=ROOT_USER[1])
        self.assertIn("on MinIO's drives were not copied", root.get("findings").main.text)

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
