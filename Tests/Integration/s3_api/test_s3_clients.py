"""The AWS CLI, boto3, rclone, s3cmd, s3fs, restic and duplicity on the S3 API, as people use them: files go there and come back the same."""
# run.py: level=ci part=s3

import concurrent.futures
import filecmp
import os
import random
import subprocess
import unittest
import urllib.request

from harness.mode import IS_FULL, full_only
from harness.ringfort import CLIENT
from harness.s3 import S3TestCase, connect, environment
from harness.waiting import eventually

# Where pip puts clients.
BIN = CLIENT.parent
# The AWS CLI sends files in parts from 8 MiB on, s3cmd from 15 MiB on.
LARGE = (17 << 20) + 5
# More than one page of a listing.
MANY = 5000 if IS_FULL else 1050
# One that most programs send in hundreds of parts, in `make test-all`.
HUGE = 5 << 30 if IS_FULL else 100 << 20
PART = 5 << 20


class S3ClientTests(S3TestCase):
    def setUp(self):
        super().setUp()
        self.environment = {
            **environment(self.store),
            "HOME": str(self.work),
            "RCLONE_CONFIG": str(self.work / "rclone.conf"),
            "RCLONE_CONFIG_STORE_TYPE": "s3",
            "RCLONE_CONFIG_STORE_PROVIDER": "Other",
            "RCLONE_CONFIG_STORE_ENV_AUTH": "true",
            "RCLONE_CONFIG_STORE_ENDPOINT": self.s3.meta.endpoint_url,
            "RESTIC_REPOSITORY": f"s3:{self.s3.meta.endpoint_url}/{self.name}/backup",
            "RESTIC_PASSWORD": "secret",
            "RESTIC_CACHE_DIR": str(self.work / "cache"),
        }
        self.files = self.work / "files"
        self.seeded = random.Random(7)

    def make_files(self, sizes=(0, 1, 100_000, LARGE)):
        (self.files / "sub dir/é☃").mkdir(parents=True)
        for number, size in enumerate(sizes):
            folder = self.files / ("sub dir/é☃" if number % 2 else ".")
            (folder / f"file +{number}").write_bytes(self.seeded.randbytes(size))

    def run_tool(self, *command):
        done = subprocess.run(
            list(map(str, command)), env=self.environment, cwd=self.work, capture_output=True, text=True, timeout=600
        )
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
        return done.stdout + done.stderr

    def assert_same(self, folder):
        paths = sorted(path.relative_to(self.files) for path in self.files.rglob("*"))
        self.assertEqual(paths, sorted(path.relative_to(folder) for path in folder.rglob("*")))
        files = [path for path in paths if (self.files / path).is_file()]
        self.assertEqual(filecmp.cmpfiles(self.files, folder, files, shallow=False)[0], files)


class AWSTests(S3ClientTests):
    def aws(self, *command):
        return self.run_tool(BIN / "aws", "s3", *command)

    def test_files(self):
        self.make_files()
        # The CLI compares a file's exact time with a whole second, so it repeats an upload made in that second.
        for path in self.files.rglob("*"):
            os.utime(path, (path.stat().st_mtime - 1,) * 2)
        bucket, other = f"s3://{self.name}", f"s3://{self.name}-new"
        self.aws("sync", "files", f"{bucket}/all")
        self.assertEqual(self.aws("sync", "files", f"{bucket}/all"), "", "nothing is sent twice")
        self.aws("sync", f"{bucket}/all", "back")
        self.assert_same(self.work / "back")
        listing = self.aws("ls", "--recursive", "--summarize", bucket)
        self.assertIn("all/sub dir/é☃/file +1", listing)
        self.assertIn("Total Objects: 4", listing)
        # On the store, from one bucket into another.
        self.aws("mb", other)
        self.aws("mv", "--recursive", f"{bucket}/all", f"{other}/moved")
        self.assertEqual(self.keys(), [])
        self.aws("cp", f"{other}/moved/file +2", "one")
        self.assertEqual((self.work / "one").read_bytes(), (self.files / "file +2").read_bytes())
        url = self.aws("presign", f"{other}/moved/file +2").strip()
        with urllib.request.urlopen(url, timeout=30) as answer:
            self.assertEqual(answer.read(), (self.files / "file +2").read_bytes())
        self.aws("rm", f"{other}/moved/file +2")
        self.assertEqual(self.s3.list_objects_v2(Bucket=other[5:])["KeyCount"], 3)
        self.aws("rb", "--force", other)
        self.assertRefused("404", self.s3.head_bucket, Bucket=other[5:])

    @full_only
    def test_many_files(self):
        self.make_files([self.seeded.randrange(2000) for _ in range(MANY)])
        self.aws("cp", "--recursive", "--only-show-errors", "files", f"s3://{self.name}")
        self.aws("cp", "--recursive", "--only-show-errors", f"s3://{self.name}", "back")
        self.assert_same(self.work / "back")

    def test_a_huge_file(self):
        """Random bytes here and there, so that no part is like another one, and nothing between them."""
        sent, back = self.work / "sent", self.work / "back"
        with open(sent, "wb") as file:
            for place in range(0, HUGE, PART):
                file.seek(place + self.seeded.randrange(PART - 100))
                file.write(self.seeded.randbytes(100))
            file.truncate(HUGE)
        self.aws("cp", "--only-show-errors", sent, f"s3://{self.name}/huge")
        self.aws("cp", "--only-show-errors", f"s3://{self.name}/huge", back)
        self.assertTrue(filecmp.cmp(sent, back, shallow=False))


class UploadTests(S3ClientTests):
    def test_a_hundred_parts_at_once(self):
        parts = [self.seeded.randbytes(PART) for _ in range(100)]
        s3 = connect(self.store, max_pool_connections=len(parts))
        self.addCleanup(s3.close)
        upload = {"Bucket": self.name, "Key": "large"}
        upload["UploadId"] = s3.create_multipart_upload(**upload)["UploadId"]
        with concurrent.futures.ThreadPoolExecutor(len(parts)) as pool:
            answers = pool.map(
                lambda number: s3.upload_part(**upload, PartNumber=number, Body=parts[number - 1]),
                range(1, len(parts) + 1),
            )
            tags = [{"PartNumber": number, "ETag": answer["ETag"]} for number, answer in enumerate(answers, 1)]
        s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": tags})
        body = self.bucket.get_object(Key="large")["Body"]
        for number, part in enumerate(parts, 1):
            self.assertEqual(body.read(PART), part, f"part {number}")
        self.assertEqual(body.read(), b"")


@unittest.skipUnless(os.access("/dev/fuse", os.R_OK | os.W_OK), "needs /dev/fuse")
@full_only
class S3fsTests(S3ClientTests):
    """A bucket as a folder, through FUSE."""

    def setUp(self):
        super().setUp()
        self.folder = self.work / "bucket"
        self.folder.mkdir()
        self.mount = ("s3fs", self.name, self.folder, "-o", f"url={self.s3.meta.endpoint_url}")
        self.mount += ("-o", "use_path_request_style")

    def unmount(self):
        if os.path.ismount(self.folder):
            self.run_tool("umount", self.folder)

    def test_files(self):
        self.make_files()
        self.run_tool(*self.mount)
        self.addCleanup(self.unmount)
        self.run_tool("cp", "-r", f"{self.files}/.", self.folder)
        self.assert_same(self.folder)
        (self.folder / "file +0").rename(self.folder / "renamed")
        with open(self.folder / "renamed", "a") as file:
            file.write("more")
        # A client that knows nothing of it.
        self.unmount()
        self.assertEqual(self.get("renamed"), b"more")
        self.run_tool(*self.mount)
        self.assertEqual((self.folder / "renamed").read_text(), "more")
        self.run_tool("rm", "-r", self.folder / "sub dir", self.folder / "renamed", self.folder / "file +2")
        self.assertEqual(self.keys(), [])


@full_only
class DuplicityTests(S3ClientTests):
    def end_agent(self):
        """GnuPG leaves an agent, which deletes its sockets when it notices that their folder is going: it must be first."""
        self.run_tool("/usr/bin/gpgconf", "--kill", "gpg-agent")
        eventually(lambda: not list((self.work / ".gnupg").glob("S.*")), "the agent of GnuPG ends")

    def test_backup(self):
        self.addCleanup(self.end_agent)
        self.make_files()
        self.environment["PASSPHRASE"] = "secret"
        remote = f"boto3+s3://{self.name}/backup"
        duplicity = ("/usr/bin/duplicity", "--s3-endpoint-url", self.s3.meta.endpoint_url)
        duplicity += ("--archive-dir", self.work / "cache")
        self.run_tool(*duplicity, "full", self.files, remote)
        (self.files / "file +2").write_text("another")
        self.run_tool(*duplicity, "incremental", self.files, remote)
        self.run_tool(*duplicity, "verify", "--compare-data", remote, self.files)
        self.run_tool(*duplicity, "restore", remote, self.work / "back")
        self.assert_same(self.work / "back")


class RcloneTests(S3ClientTests):
    def test_sync(self):
        self.make_files([self.seeded.randrange(2000) for _ in range(MANY)])
        remote = f"store:{self.name}/some/where"
        sync = ("rclone", "sync", "-v", self.files, remote)
        self.assertEqual(self.run_tool(*sync).count("Copied (new)"), MANY)
        self.assertNotIn("Copied", self.run_tool(*sync), "nothing is sent twice")
        self.run_tool("rclone", "check", "--download", self.files, remote)
        (self.files / "file +2").write_text("another")
        (self.files / "file +4").unlink()
        self.run_tool(*sync)
        self.run_tool("rclone", "copy", remote, "back")
        self.assert_same(self.work / "back")
        self.run_tool("rclone", "purge", f"store:{self.name}")
        self.assertRefused("404", self.bucket.head_bucket)


@full_only
class S3cmdTests(S3ClientTests):
    def s3cmd(self, *command):
        host = self.s3.meta.endpoint_url.removeprefix("http://")
        return self.run_tool(BIN / "s3cmd", "--no-ssl", f"--host={host}", f"--host-bucket={host}", *command)

    def test_files(self):
        self.make_files()
        for options in ([], ["--signature-v2"]):
            with self.subTest(options):
                folder = f"s3://{self.name}/all{len(options)}/"
                self.assertIn("upload:", self.s3cmd(*options, "sync", "files/", folder))
                self.assertNotIn("upload:", self.s3cmd(*options, "sync", "files/", folder))
                back = self.work / f"back{len(options)}"
                back.mkdir()
                self.s3cmd(*options, "sync", folder, f"{back}/")
                self.assert_same(back)
                self.s3cmd(*options, "put", "files/file +2", f"s3://{self.name}/one é")
                self.assertIn(f"s3://{self.name}/one é", self.s3cmd(*options, "ls", f"s3://{self.name}"))
                self.s3cmd(*options, "get", "--force", f"s3://{self.name}/one é", "one")
                self.assertEqual((self.work / "one").read_bytes(), (self.files / "file +2").read_bytes())
                self.s3cmd(*options, "del", "--recursive", "--force", f"s3://{self.name}")
                self.assertEqual(self.keys(), [])


@full_only
class ResticTests(S3ClientTests):
    def test_backup(self):
        self.make_files()
        self.run_tool("restic", "init")
        self.run_tool("restic", "backup", "files")
        (self.files / "file +2").write_text("another")
        self.run_tool("restic", "backup", "files")
        self.run_tool("restic", "forget", "--keep-last", "1", "--prune")
        self.run_tool("restic", "check", "--read-data")
        self.run_tool("restic", "restore", "latest", "--target", "back")
        self.assert_same(self.work / "back" / "files")


if __name__ == "__main__":
    unittest.main()
