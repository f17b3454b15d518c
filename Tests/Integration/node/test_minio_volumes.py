"""Volumes of three years of MinIO come up under the unchanged command line, and their applications go on."""
# run.py: level=test-all part=tools

import concurrent.futures
import contextlib
import hashlib
import json
import os
import subprocess
import unittest

from harness import isolation, minio
from harness.operating import run
from harness.ringfort import BINARY, ROOT, call, free_port, ringfort
from harness.takeover import Drives
from harness.waiting import eventually

MIB = 1 << 20
SDK = ROOT / ".build/minio-sdk/bin/python"
SDK_SCRIPT = """
import io, sys, minio
client = minio.Minio(endpoint=sys.argv[1], access_key="sdk-key", secret_key="the-sdks-secret", secure=False)
body = sys.argv[2].encode() * 2_000_000
written = client.put_object(
    bucket_name="sdk", object_name="report", data=io.BytesIO(body), length=len(body), part_size=5 << 20
)
print(written.version_id)
for version in sys.argv[3:]:
    assert client.get_object(bucket_name="sdk", object_name="report", version_id=version).read() == b"old" * 2_000_000
assert len(list(client.list_objects(bucket_name="sdk", include_version=True))) == len(sys.argv) - 2
"""


def setUpModule():
    isolation.enter()


def output(*command, **variables):
    done = subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.strip()


def space(paths):
    """Without the zeros that a device writes ahead of its log, which do not grow with the data."""

    def taken(path):
        return len(path.read_bytes().rstrip(b"\0")) if path.parent.name == "log" else path.stat().st_blocks * 512

    return sum(taken(path) for drive in paths for path in drive.rglob("*"))


class Applications:
    """Each has a key of its own."""

    def __init__(self, drives):
        self.drives, self.registry_port = drives, free_port()

    def set_up(self):
        for bucket in ("restic", "registry", "sdk"):
            self.drives.s3.create_bucket(Bucket=bucket)
            self.drives.add_user(bucket, f"the-secret-of-{bucket}")
        self.drives.mc("version", "enable", "store/sdk")
        keys = ("--access-key", "sdk-key", "--secret-key", "the-sdks-secret")
        self.drives.mc("admin", "user", "svcacct", "add", "store", "sdk", *keys)
        self.restic("init")

    def restic(self, *words):
        variables = {"AWS_ACCESS_KEY_ID": "restic", "AWS_SECRET_ACCESS_KEY": "the-secret-of-restic"}
        repository = f"s3:http://127.0.0.1:{self.drives.port}/restic"
        return output("restic", "--no-cache", "-r", repository, *words, RESTIC_PASSWORD="secret", **variables)

    def back_up(self, name):
        (self.drives.scratch / name).write_text(text := os.urandom(2 * MIB).hex())
        self.restic("backup", self.drives.scratch / name)
        return text

    def sdk(self, *words):
        return output(SDK, "-c", SDK_SCRIPT, f"127.0.0.1:{self.drives.port}", *words)

    @contextlib.contextmanager
    def registry(self):
        s3 = {"accesskey": "registry", "secretkey": "the-secret-of-registry", "bucket": "registry", "secure": False}
        s3 |= {"region": "us-east-1", "regionendpoint": f"http://127.0.0.1:{self.drives.port}"}
        settings = {"storage": {"s3": s3, "redirect": {"disable": True}}}
        settings |= {"version": "0.1", "http": {"addr": f"127.0.0.1:{self.registry_port}"}}
        (path := self.drives.scratch / "registry.yml").write_text(json.dumps(settings))

        def responds():
            with contextlib.suppress(OSError):
                return self.call("GET", "/v2/").status == 200

        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        with subprocess.Popen(["docker-registry", "serve", path], env={"PATH": os.environ["PATH"]}, **quiet) as process:
            try:
                eventually(responds, "the registry has started")
                yield
            finally:
                process.kill()

    def call(self, *request):
        return call(self.registry_port, *request)

    def push(self, tag):
        """Returns the image's layer."""
        described, layer = [], os.urandom(12 * MIB)
        for kind, blob in (("config.v1+json", b"{}"), ("layer.v1.tar", layer)):
            digest = "sha256:" + hashlib.sha256(blob).hexdigest()
            place = self.call("POST", "/v2/app/blobs/uploads/").headers["Location"]
            assert self.call("PUT", f"{place[place.index('/v2/') :]}&digest={digest}", blob).status == 201
            described.append({"mediaType": f"application/vnd.oci.image.{kind}", "digest": digest, "size": len(blob)})
        manifest = json.dumps({"schemaVersion": 2, "config": described[0], "layers": described[1:]})
        headers = {"Content-Type": "application/vnd.oci.image.manifest.v1+json"}
        assert self.call("PUT", f"/v2/app/manifests/{tag}", manifest, headers).status == 201
        return layer

    def pull(self, tag):
        headers = {"Accept": "application/vnd.oci.image.manifest.v1+json"}
        manifest = json.loads(self.call("GET", f"/v2/app/manifests/{tag}", None, headers).body)
        return self.call("GET", f"/v2/app/blobs/{manifest['layers'][0]['digest']}").body


class ApplicationTests(unittest.TestCase):
    def check(self, year, count):
        drives = Drives(self.addCleanup, count, minio.RELEASES[year])
        applications = Applications(drives)
        with drives.minio():
            applications.set_up()
            backup, version = applications.back_up("old"), applications.sdk("old")
            with applications.registry():
                layer = applications.push("old")
            objects = drives.objects()
        if count > 1:
            drives.lose(year % count)
        files = drives.files_of_minio()

        drives.server.start()
        self.assertEqual(list(drives.findings()), ["minio-files-remain"], drives.server.tail())
        self.assertTrue(drives.objects() == objects)
        self.assertTrue(applications.restic("dump", "latest", drives.scratch / "old") == backup)
        applications.back_up("new")
        applications.restic("check", "--read-data")
        applications.sdk("new", version)
        with applications.registry():
            self.assertTrue(applications.pull("old") == layer)
            self.assertTrue(applications.push("new") == applications.pull("new"))
        changed = drives.objects()
        drives.fill()
        self.assertTrue(drives.objects() == changed)
        self.assertEqual(drives.server.stop(), 0)
        self.assertEqual(drives.files_of_minio(), files)

        # MinIO also heals its lost drive now, and must leave the store's files there alone.
        with drives.minio():
            self.assertTrue(drives.objects() == objects)
        drives.server.start()
        ringfort("migrate", *drives.paths, "--delete-source")
        self.assertEqual(drives.files_of_minio(), {})
        self.assertTrue(drives.objects() == changed)
        self.assertEqual(drives.server.stop(), 0)

    def test_each_year_on_one_drive_and_on_six_with_one_missing(self):
        for year in minio.RELEASES:
            for count in (1, 6):
                with self.subTest(year=year, drives=count):
                    self.check(year, count)


class InterruptionTests(unittest.TestCase):
    def test_a_takeover_that_is_killed_and_stopped(self):
        drives = Drives(self.addCleanup, 4)
        objects = {f"key-{number}": os.urandom(100) for number in range(3000)}
        with drives.minio(), concurrent.futures.ThreadPoolExecutor(8) as pool:
            drives.s3.create_bucket(Bucket="many")
            for number in range(40):
                drives.s3.create_bucket(Bucket=f"other-{number}")
            list(pool.map(lambda key: drives.s3.put_object(Bucket="many", Key=key, Body=objects[key]), objects))
        for end in (subprocess.Popen.kill, subprocess.Popen.terminate):
            command = [*drives.server.prefix, BINARY, *drives.server.arguments]
            with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as process:
                self.addCleanup(process.kill)
                next(line for line in process.stderr if line.startswith("Found 41 bucket(s)"))
                statuses = [drives.health(path) for path in ("live", "ready", "cluster")]
                refused = call(drives.port, "PUT", "/many/early", b"early")
                end(process)
            self.assertEqual(statuses, [200, 503, 503])
            self.assertEqual((refused.status, b"MinIO" in refused.body), (503, True))
        self.assertIn("minio-migration-unfinished", drives.findings())
        self.assertIn("only a part of MinIO's data", run("up", "--data", drives.data, "--port", "0").stderr)

        drives.server.start()

        def check_listing():
            pages = drives.s3.get_paginator("list_objects_v2").paginate(Bucket="many")
            listed = {entry["Key"]: entry["ETag"].strip('"') for page in pages for entry in page["Contents"]}
            self.assertEqual(listed, {key: hashlib.md5(body).hexdigest() for key, body in objects.items()})

        check_listing()
        # They were there only to make the start last.
        for number in range(40):
            drives.s3.delete_bucket(Bucket=f"other-{number}")
        eventually(lambda: "many" in json.loads(drives.record.read_text())["digests"], "the bucket is measured")
        ringfort("workers", "run", "bucket-fill", "--data", drives.data)
        check_listing()
        drives.server.kill()
        drives.server.start()
        check_listing()
        drives.fill()
        check_listing()

        # The loss of the first disk does not bring a deleted object back.
        drives.s3.delete_object(Bucket="many", Key="key-0")
        (key := drives.scratch / "recovery.key").write_text(ringfort("backup", "key", "--data", drives.data).stdout)
        self.assertEqual(drives.server.stop(), 0)
        drives.lose(0)
        drives.server.prefix.append(f"RINGFORT_RECOVERY_KEY_FILE={key}")
        drives.server.start()
        self.assertEqual(drives.s3.list_objects_v2(Bucket="many", Prefix="key-0")["KeyCount"], 0)

    def test_without_room_it_serves_and_fills_bucket_by_bucket(self):
        drives = Drives(self.addCleanup, 1)
        drives.paths[0].mkdir()
        output("mount", "-t", "tmpfs", "-o", "size=260m", "tmpfs", drives.paths[0])
        self.addCleanup(subprocess.run, ["umount", "--lazy", drives.paths[0]])
        with drives.minio():
            for bucket, count in (("large", 6), ("small", 1)):
                drives.s3.create_bucket(Bucket=bucket)
                for number in range(count):
                    drives.s3.put_object(Bucket=bucket, Key=f"key-{number}", Body=os.urandom(20 * MIB))
            objects = drives.objects()
        drives.server.start()
        drives.fill(lambda: "large: the copy needs" in str(drives.findings()).replace("unreachable ", ""))
        self.assertTrue(drives.objects() == objects)
        self.assertIn("Kept large", run("migrate", *drives.paths, "--delete-source").stdout)
        self.assertFalse((drives.paths[0] / "small").exists())
        output("mount", "-o", "remount,size=600m", drives.paths[0])
        drives.fill()
        ringfort("migrate", *drives.paths, "--delete-source")
        self.assertTrue(drives.objects() == objects)


class ParityTests(unittest.TestCase):
    def growth(self, drives):
        """The space that objects of 1 MiB take, and that of multipart uploads."""
        drives.s3.create_bucket(Bucket="space")
        (large := drives.scratch / "large").write_bytes(os.urandom(20 * MIB))
        sizes = [space(drives.paths)]
        for number in range(40):
            drives.s3.put_object(Bucket="space", Key=f"key-{number}", Body=os.urandom(MIB))
        sizes.append(space(drives.paths))
        for number in range(2):
            drives.s3.upload_file(large, "space", f"multipart-{number}")
        return sizes[1] - sizes[0], space(drives.paths) - sizes[1]

    def test_objects_take_as_much_space_as_at_minio(self):
        for count, parity in ((4, ""), (6, ""), (8, "EC:2"), (8, "EC:1"), (16, "")):
            with self.subTest(drives=count, parity=parity):
                theirs, ours = (Drives(self.addCleanup, count, MINIO_STORAGE_CLASS_STANDARD=parity) for _ in range(2))
                with theirs.minio():
                    limits = self.growth(theirs)
                ours.server.start()
                for size, limit in zip(self.growth(ours), limits, strict=True):
                    self.assertLess(size / limit, 1.05)
                ours.server.stop()

    def test_it_writes_without_a_drive_and_loses_nothing_with_as_many_as_its_parity(self):
        for count, parity in ((4, 2), (6, 3), (8, 1)):
            with self.subTest(drives=count, parity=parity):
                drives = Drives(self.addCleanup, count, MINIO_STORAGE_CLASS_STANDARD=f"EC:{parity}")
                drives.server.prefix.append("RINGFORT_REPLICATE_EVERY=1")
                drives.server.start()
                drives.s3.create_bucket(Bucket="kept")
                drives.server.stop()
                # A file in the place of its folder cannot be taken for an empty disk.
                drives.paths[-1].rename(aside := drives.scratch / "aside")
                drives.paths[-1].touch()
                drives.server.start()
                objects = {f"key-{number}": os.urandom(MIB if number % 2 else 100) for number in range(20)}
                for key, body in objects.items():
                    drives.s3.put_object(Bucket="kept", Key=key, Body=body)
                self.assertTrue(drives.objects() == {"kept": objects})
                drives.server.stop()
                drives.paths[-1].unlink()
                aside.rename(drives.paths[-1])
                for lost in ([], range(1, parity + 1)):
                    for index in lost:
                        drives.lose(index)
                    drives.server.start()
                    eventually(
                        lambda d=drives: run("verify", "AUTH_admin/kept", "--data", d.data).returncode == 0,
                        "all is rebuilt",
                    )
                    self.assertTrue(drives.objects() == {"kept": objects})
                    drives.server.stop()
