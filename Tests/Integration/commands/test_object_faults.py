"""The object commands with broken connections, damaged bytes, failed listings and unsafe names."""
# run.py: level=test part=s3

import hashlib
import os
import re
import shutil
import subprocess
import threading
import unittest

from harness.object_commands import IN_PARTS, LARGE, PART, CommandTestCase, Relay, document, error
from harness.ringfort import BINARY

# Fails the fsync of the file or folder with the path in $UNSYNCABLE.
FAILING_SYNC = r"""
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>

int fsync(int file) {
    struct stat own, named;
    if (fstat(file, &own) || stat(getenv("UNSYNCABLE"), &named) || own.st_ino != named.st_ino) return 0;
    errno = EIO;
    return -1;
}
"""


def damaged(content):
    return bytes([content[0] ^ 1]) + content[1:]


class FaultTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.relay = self.enterContext(Relay(self.store.port))
        self.variables |= {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.relay.server_port}", "AWS_MAX_ATTEMPTS": "1"}

    def sent(self, method):
        return [request for request in self.relay.requests if request.command == method]

    @unittest.skipUnless(shutil.which("clang"), "needs clang")
    def test_a_download_succeeds_only_when_it_is_on_disk(self):
        library = self.home / "failing.so"
        build = ["clang", "-shared", "-fPIC", "-x", "c", "-", "-o", library]
        subprocess.run(build, input=FAILING_SYNC, text=True, check=True)
        self.put({"a/b/new": b"1", "top": b"2"})
        for number, path in enumerate(("top", "a/b/new", "a/b", "a", ".")):
            self.variables |= {"LD_PRELOAD": str(library), "UNSYNCABLE": f"out{number}/{path}"}
            command = ("sync",) if number % 2 else ("cp", "-r")
            self.refused("Input/output error", *command, self.url, f"out{number}")
        self.command("sync", self.url, "sound")

    def test_a_rewind_names_lost_keys(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.put(dict.fromkeys(("record", "version", "sound"), b"old"))

        def lose(request):
            path, _, query = request.path.partition("?")
            if path.endswith("/version") or (path.endswith("/record") and "versionId" not in query):
                return error(404, "NoSuchKey")

        latest = max(row["modified"] for row in self.json("ls", "-r", "--versions", self.url))
        self.relay.inject(lose)
        failed = self.json("bucket", "rewind", self.name, "--to", latest, status=1)["failed"]
        self.assertEqual([row["name"] for row in failed], [f"{self.url}/record", f"{self.url}/version"])

    def kill_at_third_part(self, *arguments):
        reached, killed = threading.Event(), threading.Event()

        def hold(request):
            if "partNumber=3" in request.path or f"={2 * PART}-" in request.headers.get("Range", ""):
                reached.set()
                killed.wait()
                return error(500, "InternalError")

        self.relay.inject(hold)
        with subprocess.Popen([BINARY.resolve(), *arguments, "--parallel", "1"], **self.process_options) as process:
            reached.wait(120)
            process.kill()
        killed.set()
        self.assertTrue(reached.is_set())
        self.relay.inject(lambda request: None)

    def test_a_killed_upload_resumes_unless_the_file_has_changed(self):
        upload = ("cp", "file", self.url, *IN_PARTS)
        self.write({"file": LARGE})
        self.kill_at_third_part(*upload)
        self.assertEqual(list(self.objects()), [])
        self.command(*upload)
        self.assertEqual(len(self.sent("PUT")), 1)
        self.assert_same(self.objects(), {"file": LARGE})
        self.kill_at_third_part(*upload)
        self.write({"file": damaged(LARGE)})
        self.command(*upload)
        self.assert_same(self.objects(), {"file": damaged(LARGE)})
        self.assertEqual((self.bucket.list_multipart_uploads().get("Uploads"), self.files(".cache")), (None, {}))

    def test_a_killed_download_keeps_the_old_file_and_its_intact_parts(self):
        download = ("cp", f"{self.url}/file", "out/", *IN_PARTS)
        self.put({"file": LARGE})
        self.write({"out/file": b"old"})
        self.kill_at_third_part(*download)
        self.assertEqual(self.files("out")["file"], b"old")
        self.assertEqual(len(self.json("sync", "out", self.url, "--dry-run")["copied"]), 1)
        (partial,) = self.home.glob("out/.ringfort-partial-*")
        partial.write_bytes(damaged(partial.read_bytes()))
        self.command(*download)
        self.assertEqual(sum("Range" in request.headers for request in self.sent("GET")), 2)
        self.assert_same(self.files("out"), {"file": LARGE})
        self.kill_at_third_part(*download)
        self.put({"file": LARGE[::-1]})
        self.command(*download)
        self.assert_same(self.files("out"), {"file": LARGE[::-1]})

    def test_changes_during_a_transfer_never_mix_contents(self):
        self.write({"file": LARGE})
        self.relay.inject(lambda request: os.utime(self.home / "file", (1, 1)) if request.command == "PUT" else None)
        self.refused("changed while it was uploaded", "cp", "file", self.url, *IN_PARTS)
        self.assertEqual(list(self.objects()), [])
        self.put({"file": LARGE})
        self.relay.inject(lambda request: self.put({"file": LARGE[::-1]}) if len(self.sent("GET")) == 2 else None)
        self.refused("has changed", "cp", f"{self.url}/file", "copy", *IN_PARTS, "--parallel", "1")
        self.assertFalse((self.home / "copy").exists())

    def test_a_growing_file_is_stored_as_it_was(self):
        def append(request):
            with open(self.home / "log", "ab") as log:
                log.write(b"more")

        self.write({"log": LARGE})
        self.relay.inject(append)
        self.command("cp", "log", self.url, *IN_PARTS)
        self.assert_same(self.objects(), {"log": LARGE})

    def test_refused_checksums_and_expired_keys(self):
        def provider(request):
            if any(name.startswith("x-amz-checksum-") for name in request.headers):
                return error(400, "InvalidArgument", "Unsupported header 'x-amz-checksum-crc32c'")
            if "partNumber=3" in request.path and is_expired:
                return error(400, "ExpiredToken")

        self.write({"file": LARGE})
        for is_expired in (True, False):
            self.relay.inject(provider)
            self.command("cp", "file", self.url, *IN_PARTS, "--parallel", "1", status=int(is_expired))
        self.assertEqual({re.search(r"partNumber=(\d)", request.path)[1] for request in self.sent("PUT")}, {"3"})
        self.assertTrue(self.command("cat", f"{self.url}/file").stdout == LARGE)

    def test_a_second_sync_copies_nothing_where_etags_say_nothing(self):
        md5 = hashlib.md5(b"one").hexdigest()

        def encrypt(request):
            response = request.forward()
            headers = {name: value.replace(md5, md5[::-1]) for name, value in response.headers.items()}
            headers["x-amz-server-side-encryption"] = "aws:kms"
            return response._replace(headers=headers, body=response.body.replace(md5.encode(), md5[::-1].encode()))

        self.variables["AWS_REQUEST_CHECKSUM_CALCULATION"] = "when_required"
        self.relay.inject(encrypt)
        self.write({"a": b"one"}, "in")
        for step in (("in", self.url), (self.url, "out")):
            self.assertEqual([len(self.json("sync", *step)["copied"]) for _ in range(2)], [1, 0])
        self.write({"a": b"two"}, "out")
        self.command("sync", self.url, "out")
        self.assertEqual(self.files("out"), {"a": b"one"})

    def test_sync_sees_a_change_that_keeps_the_crc(self):
        # Each ends with its own CRC32C, so both have the same.
        contents = (b"123456789\x83\x92\x06\xe3", b"abcdefghi\xfc\x99\xdc\x2d")
        for checksums in ("when_required", "when_supported"):
            self.variables["AWS_REQUEST_CHECKSUM_CALCULATION"] = checksums
            for seconds, content in enumerate(contents):
                self.write({"a": content}, "in")
                os.utime(self.home / "in/a", (seconds, seconds))
                self.command("sync", "in", f"{self.url}/{checksums}")
                self.assertEqual(self.objects()[f"{checksums}/a"], content)

    def test_bucket_show_where_unknown_settings_give_a_listing(self):
        listing = document(b"<ListBucketResult/>")
        self.relay.inject(lambda request: re.search("lifecycle|object-lock|encryption", request.path) and listing)
        self.assertEqual(self.json("bucket", "show", self.name)["versioning"], "off")

    def test_two_endpoints(self):
        keys = "".join(
            f"{name} = {self.credentials[name]}\n" for name in ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")
        )
        self.write(
            {".aws/config": f"[profile far]\nendpoint_url = {self.credentials['AWS_ENDPOINT_URL']}\n{keys}".encode()}
        )
        self.bucket.put_object(Key="in/small", Body=b"x", Tagging="a=b", Metadata={"color": "red"})
        self.put({"in/large": LARGE})
        far = ("--to-profile", "far")
        sync = ("sync", f"{self.url}/in", f"{self.url}/out", *far, *IN_PARTS, "--bytes-per-second", "1GiB")
        self.assertEqual([len(self.json(*sync)["copied"]) for _ in range(2)], [2, 0])
        self.assertEqual(self.sent("PUT"), [])
        shown = self.json("stat", f"{self.url}/out/small")
        self.assertEqual((shown["tags"], shown["metadata"]["x-amz-meta-color"]), ({"a": "b"}, "red"))
        # Both addresses lead to the same store.
        self.refused("overlap", "sync", f"{self.url}/in", self.url, "--delete", *far)
        self.refused("both a source and a target", "mv", f"{self.url}/in/small", f"{self.url}/in/", *far)
        self.relay.inject(lambda request: request.command == "HEAD" and error(403, "AccessDenied")._replace(body=b""))
        self.refused("overlap", "sync", f"{self.url}/in", self.url, "--delete", "--from-profile", "far")
        self.assert_same(self.objects(), {"in/large": LARGE, "in/small": b"x", "out/large": LARGE, "out/small": b"x"})
        # An object appears just before the target is listed.
        self.relay.inject(lambda request: self.put({"in/late": b"x"}) if "list-type" in request.path else None)
        self.command("sync", f"{self.url}/in", f"{self.url}/in", "--delete", "--from-profile", "far")
        self.assertIn("in/late", self.objects())

    def test_a_move_keeps_a_source_that_is_not_in_the_target(self):
        for replaced, method, reason in (("to", "HEAD", "differs"), ("from", "DELETE", "has changed")):

            def replace(request, replaced=replaced, method=method):
                if request.command == method and request.path.endswith(f"/{replaced}"):
                    self.put({replaced: b"new"})

            self.put({"from": b"old"})
            self.relay.inject(replace)
            self.refused(reason, "mv", f"{self.url}/from", f"{self.url}/to")
            self.assertEqual(sorted(self.objects().values()), [b"new", b"old"])

    def test_sync_copies_past_what_it_cannot_read(self):
        self.put(dict.fromkeys(("closed/kept", "secret", "stale"), b"old"))
        self.write(dict.fromkeys(("closed/new", "secret", "open"), b"new"), "in")
        for name in ("closed", "secret"):
            (self.home / "in" / name).chmod(0)
        # Without these capabilities, permissions hold for root too.
        bound = ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all"] * (os.geteuid() == 0)
        command = [*bound, BINARY.resolve(), "sync", "in", self.url, "--delete"]
        for options, status in (((), 1), (("--exclude", "closed/", "--exclude", "secret"), 0)):
            done = subprocess.run([*command, *options], capture_output=True, timeout=120, **self.process_options)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertEqual(self.objects(), {"closed/kept": b"old", "open": b"new", "secret": b"old"})

    def test_temporary_failures_are_retried(self):
        self.variables["AWS_MAX_ATTEMPTS"] = "3"
        self.put({"a": b"0123456789"})
        failures = [error(200, "InternalError"), error(503, "SlowDown")]
        self.relay.inject(lambda request: request.command == "PUT" and failures and failures.pop())
        self.command("cp", f"{self.url}/a", f"{self.url}/b")

        def break_off(request):
            response = request.forward()
            return response._replace(body=response.body[:4])

        self.relay.inject(break_off)
        self.assertEqual(self.text("cat", f"{self.url}/b"), "0123456789")
        for status, attempts in ((503, 3), (403, 1)):
            self.relay.inject(lambda request, status=status: error(status, "No", "\x9b2J"))
            self.refused("\\u{9b}2J (No)", "ls")
            self.assertEqual(len(self.relay.requests), attempts)

    def test_damaged_bytes_are_refused(self):
        def damage(request):
            if request.command == "PUT":
                request.body = damaged(request.body)
            elif request.command == "GET" and "?" not in request.path:
                response = request.forward()
                return response._replace(body=damaged(response.body))

        self.write({"small": b"content", "large": LARGE}, "in")
        for mode in ("when_supported", "when_required"):
            self.variables["AWS_REQUEST_CHECKSUM_CALCULATION"] = mode
            self.relay.inject(lambda request: None)
            self.command("cp", "-r", "in", self.url, *IN_PARTS)
            self.relay.inject(damage)
            for direction in (("in", f"{self.url}/new"), (self.url, "out")):
                self.assertEqual(len(self.json("sync", *direction, *IN_PARTS, status=1)["failed"]), 2)
            self.assertEqual((list(self.files("out")), list(self.objects())), ([], ["large", "small"]))
            self.refused("do not match", "cat", f"{self.url}/small")
        self.assertEqual(self.text("cat", f"{self.url}/small", "--no-verify"), "bontent")

    def test_nothing_is_removed_after_a_failed_listing(self):
        self.put({"a": b"1", "b": b"2"})
        self.write({"local/c": b"3"})
        more = b"<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>"
        pages = [
            b"<html/>",
            b"<ListBucketResult/>",
            b"<ListBucketResult>",
            b"<ListBucketResult>%s</ListBucketResult>" % more,
        ]
        for second_page in [error(500, "InternalError"), *map(document, pages)]:

            def fail(request, second_page=second_page):
                if "continuation-token" in request.path:
                    return second_page
                return document(re.sub(b"<IsTruncated>false</IsTruncated>", more, request.forward().body))

            self.relay.inject(fail)
            self.command("rm", "-r", self.url, status=1)
            self.command("sync", self.url, "local", "--delete", status=1)
            self.command("sync", "local", self.url, "--delete", status=1)
        self.assertEqual((list(self.objects()), list(self.files("local"))), (["a", "b"], ["c"]))

    def test_nothing_is_removed_after_a_failed_copy_or_for_a_doubtful_source(self):
        self.put({"sub/a": b"1"})
        self.write({f"local/{number}": b"x" for number in range(25)} | {os.fsdecode(b"latin/caf\xe9"): b""})
        (self.home / "empty").mkdir()
        self.refused("is empty", "sync", "empty", self.url, "--delete")
        self.refused("no folder", "sync", "missing", self.url, "--delete")
        self.refused("not UTF-8", "sync", "latin", self.url, "--delete")
        self.refused("no folder", "sync", f"{self.url}/typo", "local", "--delete")
        self.refused("overlap", "sync", f"{self.url}/sub", self.url, "--delete")
        for code, attempts in (("InvalidAccessKeyId", 20), ("AccessDenied", 25)):
            self.relay.inject(lambda request, code=code: request.command == "PUT" and error(403, code))
            done = self.command("sync", "local", self.url, "--delete", "--parallel", "1", status=1)
            self.assertEqual((done.stdout, len(self.sent("PUT"))), (b"25 not copied, 1 not removed.\n", attempts))
        self.assertEqual((list(self.objects()), len(self.files("local"))), (["sub/a"], 25))

    def test_a_refused_removal_is_reported(self):
        self.put({"a": b"1", "b": b"2"})
        result = document(b"<DeleteResult><Deleted><Key>a</Key></Deleted><Error><Key>b</Key></Error></DeleteResult>")
        self.relay.inject(lambda request: {"POST": result, "DELETE": error(403, "AccessDenied")}.get(request.command))
        self.assertEqual(
            [row["name"] for row in self.json("rm", "-r", self.url, status=1)["failed"]], [f"{self.url}/b"]
        )

    def test_keys_never_write_outside_the_target(self):
        unsafe = ["../x", "a/../../x", f"{self.home}/x", "a//b", "..", "link/x", "file-link", "full/", "n" * 300]
        self.put({f"in/{key}": b"bad" for key in unsafe} | {"in/good": b"good", "in/folder/": b""})
        self.write({"outside/kept": b"kept"})
        (self.home / "out").mkdir()
        (self.home / "out/link").symlink_to("../outside")
        (self.home / "out/file-link").symlink_to("../outside/kept")
        self.assertEqual(len(self.json("sync", f"{self.url}/in", "out", "--delete", status=1)["failed"]), len(unsafe))
        self.assertEqual(self.files("."), {"outside/kept": b"kept", "out/file-link": b"kept", "out/good": b"good"})
        self.assertTrue((self.home / "out/folder").is_dir())
        self.command("cp", f"{self.url}/in/../x", "chosen")

    def test_skipped_links_keep_their_objects(self):
        self.put({"link/a": b"1", "pipe": b"2", "extra": b"3"})
        self.write({"in/file": b"4"})
        (self.home / "in/link").symlink_to(".")
        os.mkfifo(self.home / "in/pipe")
        self.assertEqual(sorted(self.json("sync", "in", self.url, "--delete")["skipped"]), ["in/link", "in/pipe"])
        self.assertEqual(list(self.objects()), ["file", "link/a", "pipe"])


if __name__ == "__main__":
    unittest.main()
