"""`ringfort ls`, `cp`, `mv`, `sync`, `rm`, `cat`, `stat`, `du`, `share` and `bucket`, against Ringfort and MinIO."""
# run.py: level=ci part=s3

import datetime
import json
import math
import os
import pathlib
import tempfile
import time
import unittest
import urllib.parse

from harness import minio, s3
from harness.object_commands import IN_PARTS, LARGE, PART, CommandTestCase
from harness.ringfort import call, ringfort
from harness.waiting import eventually
from s3_api.test_s3_encryption import customer

TREE = {"a.txt": b"one", "empty": b"", "sub/b": b"two", "sub/deep/c": b"three"}


def fetch(url):
    parts = urllib.parse.urlsplit(url)
    return call(parts.port, "GET", f"{parts.path}?{parts.query}")


class AnyEndpoint:
    # What `bucket show` prints only for this kind of endpoint.
    own_fields = {}

    def keys(self, *arguments):
        return [row["key"] for row in self.json("ls", *arguments)]

    def test_a_link_uploads_one_key_and_reads_nothing(self):
        url = self.json("share", f"{self.url}/in box", "--upload")["url"]
        link = urllib.parse.urlsplit(url)
        self.assertEqual(call(link.port, "PUT", f"{link.path}?{link.query}", b"sent").status, 200)
        self.assertEqual(call(link.port, "PUT", f"{link.path}2?{link.query}", b"sent").status, 403)
        self.assertEqual(fetch(url).status, 403)
        self.assertEqual(self.objects(), {"in box": b"sent"})

    def checkpoint(self):
        """Returns a time after every write so far, and before any later one."""
        latest = max(row["modified"] for row in self.json("ls", "-r", "--versions", self.url))
        eventually(lambda: time.time() > datetime.datetime.fromisoformat(latest).timestamp() + 0.05, "a new second")
        return latest

    def test_list_and_add_up(self):
        self.put(TREE | {"sub-old": b"x"})
        self.assertIn(f"{self.url}/\n", self.text("ls"))
        self.assertEqual(self.keys(self.url), ["a.txt", "empty", "sub-old", "sub/"])
        self.assertEqual(self.keys(f"{self.url}/sub", "-r"), ["sub/b", "sub/deep/c"])
        self.assertEqual(self.keys(f"{self.url}/nothing"), [])
        self.assertRegex(self.text("ls", f"{self.url}/a"), r"^\S+Z +3 B  a.txt\n$")
        self.assertEqual([(row["objects"], row["bytes"]) for row in self.json("du", "-r", self.url)], [(2, 8), (5, 12)])
        self.refused("NoSuchBucket", "ls", "s3://no-such-bucket")

    def test_copy_single_files(self):
        self.write(TREE)
        self.command("cp", "a.txt", "sub/b", f"{self.url}/in/")
        self.command("cp", f"{self.url}/in/b", f"{self.url}/copy")
        self.command("cp", "-", f"{self.url}/piped", stdin=b"pipe")
        self.command("cp", "empty", self.url, "--dry-run")
        self.assertEqual(self.objects(), {"in/a.txt": b"one", "in/b": b"two", "copy": b"two", "piped": b"pipe"})
        self.assertEqual(self.json("cat", f"{self.url}/in/a.txt")["metadata"]["content-type"], "text/plain")
        self.assertEqual(self.text("cat", f"{self.url}/copy", f"{self.url}/piped"), "twopipe")
        (self.home / "a.txt").chmod(0o640)
        self.command("cp", f"{self.url}/piped", "a.txt")
        self.assertEqual((self.files(".")["a.txt"], (self.home / "a.txt").stat().st_mode & 0o777), (b"pipe", 0o640))
        self.refused("is a folder", "cp", f"{self.url}/in", "out")
        self.refused("does not exist", "cp", "-r", f"{self.url}/i", "out")

    def test_large_objects(self):
        self.write({"file": LARGE}, "in")
        self.command("sync", "in", self.url, *IN_PARTS, "--content-type", "video/mp4")
        self.assertEqual(self.json("sync", "in", self.url)["unchanged"], 1)
        self.command("cp", "-", f"{self.url}/piped", *IN_PARTS, stdin=LARGE[: 2 * PART])
        tags = [{"Key": "a b", "Value": "c+d"}]
        self.bucket.put_object_tagging(Key="file", Tagging={"TagSet": tags})
        self.command("cp", f"{self.url}/file", f"{self.url}/copy", *IN_PARTS)
        self.command("cp", f"{self.url}/file", f"{self.url}/whole")
        self.assertEqual(self.bucket.head_object(Key="copy")["ContentType"], "video/mp4")
        self.assertEqual(self.bucket.get_object_tagging(Key="copy")["TagSet"], tags)
        self.bucket.upload_file(Filename=str(self.home / "in/file"), Key="boto")
        self.command("cp", "-r", self.url, "out", *IN_PARTS)
        expected = dict.fromkeys(["file", "copy", "whole", "boto"], LARGE) | {"piped": LARGE[: 2 * PART]}
        self.assert_same(self.files("out"), expected)
        self.assertEqual(self.json("sync", self.url, "out")["copied"], [])
        self.assertTrue(self.command("cat", f"{self.url}/boto").stdout == LARGE)

    def test_sync_in_every_direction(self):
        self.write(TREE, "in")
        steps = [("in", f"{self.url}/one"), (f"{self.url}/one", f"{self.url}/two"), (f"{self.url}/two", "out")]
        for step in steps:
            self.assertEqual(len(self.json("sync", *step)["copied"]), 4)
            self.assertEqual(self.text("sync", *step), "4 unchanged.\n")
        # The same size, and a time that says that it is old.
        self.write({"a.txt": b"ONE"}, "in")
        os.utime(self.home / "in/a.txt", (1000, 1000))
        (self.home / "in/sub/b").unlink()
        for step in steps:
            planned = self.json("sync", *step, "--delete", "--dry-run")
            self.assertEqual((len(planned["copied"]), planned["removed"]), (1, [{"target": f"{step[1]}/sub/b"}]))
            self.assertEqual(self.json("sync", *step, "--delete"), planned | {"dry_run": False})
        self.assertEqual(self.files("out"), self.files("in"))

    def test_sync_finds_changes_that_times_do_not_show(self):
        self.write({"current/f": b"old", "next/f": b"new"}, "in")
        # Longer than the margin for clocks.
        time.sleep(4)
        self.command("sync", "in", self.url)
        (self.home / "in/current").rename(self.home / "previous")
        (self.home / "in/next").rename(self.home / "in/current")
        self.assertEqual(self.json("sync", "in", self.url, "--trust-times")["unchanged"], 1)
        self.command("sync", "in", self.url, "--delete")
        self.assertEqual(self.objects(), {"current/f": b"new"})

    def test_filters_and_the_ceiling_on_deletions(self):
        self.write(TREE | {"sub/new.tmp": b"x"}, "in")
        self.put(dict.fromkeys(("old.tmp", "gone/1", "gone/2"), b"old"))
        nightly = ("sync", "in", self.url, "--exclude", "*.tmp", "--exclude", "/sub/deep", "--delete", "--max-delete")
        self.refused("exceed --max-delete", *nightly, "1")
        self.assertEqual(list(self.objects()), ["a.txt", "empty", "gone/1", "gone/2", "old.tmp", "sub/b"])
        self.assertEqual(self.text(*nightly, "40%").splitlines()[-1], "2 removed, 3 unchanged.")
        self.assertEqual(list(self.objects()), ["a.txt", "empty", "old.tmp", "sub/b"])

    def test_a_download_replaces_files_with_folders_and_the_reverse(self):
        old, new = {"a": b"old", "b/deep/c": b"old"}, {"a/deep/c": b"1", "a/d": b"2", "b": b"3"}
        self.write(old | {"b/own.tmp": b"own"}, "out")
        self.put(new)
        nightly = ("sync", self.url, "out", "--delete", "--exclude", "*.tmp")
        self.refused("leaves out/b/own.tmp alone", *nightly)
        (self.home / "out/b/own.tmp").unlink()
        self.refused("exceed --max-delete", *nightly, "--max-delete", "1")
        self.command(*nightly, "--dry-run")
        self.assertEqual(self.files("out"), old)
        report = self.json(*nightly, "--max-delete", "2")
        self.assertEqual((len(report["copied"]), len(report["removed"]), self.files("out")), (3, 2, new))
        self.assertEqual(self.text(*nightly), "3 unchanged.\n")

    def test_stat_goes_on_after_a_missing_object(self):
        self.put({"b": b"two"})
        done = self.command("stat", f"{self.url}/a", f"{self.url}/b", "--json", status=1)
        self.assertIn(b"/a does not exist", done.stderr)
        self.assertEqual(json.loads(done.stdout)["size"], 3)

    def test_times_and_modes_are_preserved(self):
        self.write({"run": b"x"}, "in")
        for mode, copied_bytes in ((0o750, 1), (0o600, 0)):
            (self.home / "in/run").chmod(mode)
            os.utime(self.home / "in/run", ns=(0, 1_500_000_000_012_345_678))
            self.command("sync", "in", self.url, "--preserve")
            self.assertEqual(self.json("sync", self.url, "out", "--preserve")["bytes"], copied_bytes)
            facts = (self.home / "out/run").stat()
            self.assertEqual((facts.st_mode & 0o777, facts.st_mtime_ns), (mode, 1_500_000_000_012_345_678))
        for step in (("in", self.url), (self.url, "out")):
            self.assertEqual(self.text("sync", *step, "--preserve"), "1 unchanged.\n")
        self.bucket.put_object_tagging(Key="run", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        shown = self.json("stat", f"{self.url}/run")
        self.assertEqual((shown["size"], shown["file_mode"], shown["tags"]), (1, "600", {"a": "b"}))
        self.assertRegex(self.text("stat", f"{self.url}/run"), "File modified +2017-07-14T02:40:00Z\n")

    def test_move_in_every_direction(self):
        self.write(TREE, "in")
        self.command("mv", "-r", "in", f"{self.url}/one")
        self.refused("both a source and a target", "mv", f"{self.url}/one/a.txt", f"{self.url}/one/")
        self.command("mv", "-r", "--keep-folders", f"{self.url}/one", f"{self.url}/two")
        self.command("mv", "-r", f"{self.url}/two", "out")
        self.assertEqual((self.files("in"), self.objects(), self.files("out/one")), ({}, {}, TREE))

    def test_lifecycle_lock_and_policy(self):
        name = self.name + "-2"
        rule = {"ID": "logs", "Status": "Enabled", "Filter": {"Prefix": "logs/"}, "Expiration": {"Days": 3}}
        deny = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": f"arn:aws:s3:::{name}/x"}
        files = {"rules": {"Rules": [rule]}, "policy": {"Version": "2012-10-17", "Statement": [deny]}}
        self.write({file: json.dumps(content).encode() for file, content in files.items()})
        self.command("bucket", "create", name, "--lock", "governance", "--retention", "2d", "--lifecycle", "rules")
        self.assertIn(name, [row["bucket"] for row in self.json("bucket", "list")])
        shown = self.json("bucket", "set", name, "--expire-versions-after", "1w", "--policy", "policy")
        self.assertEqual((shown["lock"], shown["versioning"]), ({"mode": "governance", "days": 2}, "on"))
        self.assertEqual(shown["policy"]["Statement"][0]["Effect"], "Deny")
        first, second = shown["lifecycle"]["Rules"]
        self.assertEqual((first, second["NoncurrentVersionExpiration"]), (rule, {"NoncurrentDays": 7}))
        self.assertEqual(self.json("bucket", "set", name, "--lock", "on")["lock"], {"mode": "governance", "days": 2})
        self.command("bucket", "set", name, "--lock", "on", "--retention", "none")
        shown = self.json("bucket", "set", name, "--lifecycle", "none", "--policy", "none")
        self.assertEqual(shown, {"name": name, "versioning": "on", "public": False, "lock": {}} | self.own_fields)

    def test_a_file_of_rules_is_refused_with_the_cause(self):
        self.write({"broken": b'{\n  "Rules": [,]\n}', "latin": '{"Rules": [{"ID": "é"}]}'.encode("latin-1")})
        for option in ("--lifecycle", "--policy"):
            self.refused("line 2, column 13", "bucket", "set", self.name, option, "broken", status=64)
            self.refused("latin is not text in UTF-8", "bucket", "set", self.name, option, "latin", status=64)

    def test_sources_that_only_seem_to_be_empty_or_not(self):
        self.refused("content but no size", "cp", "/proc/version", f"{self.url}/version")
        self.put({"e/sub/": b""})
        self.write({"only": b"kept"}, "out")
        self.refused("is empty", "sync", f"{self.url}/e", "out", "--delete")
        self.assertEqual(self.files("out"), {"only": b"kept"})

    def test_a_rewind_restores_tags(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        self.bucket.put_object(Key="key", Body=b"same", Tagging="a=b")
        before = self.checkpoint()
        self.put({"key": b"same"})
        self.command("bucket", "rewind", self.name, "--to", before)
        self.assertEqual(self.bucket.get_object_tagging(Key="key")["TagSet"], [{"Key": "a", "Value": "b"}])

    def test_unusual_names_survive_and_cannot_drive_the_terminal(self):
        names = [
            "a b",
            " edge ",
            "caf\u00e9",
            "cafe\u0301",
            "d/\u0301",
            "a+b%20&<>?#='\"",
            "\x1b[2J",
            "x\ny",
            "\x9b\u202e",
        ]
        files = {name: name.encode() for name in names}
        self.write(files, "in")
        printed = self.text("sync", "in", f"{self.url}/a +")
        self.assertEqual(self.objects(), {f"a +/{name}": content for name, content in files.items()})
        printed += self.text("cp", "-r", f"{self.url}/a +", f"{self.url}/b") + self.text("sync", f"{self.url}/b", "out")
        self.assertEqual(self.files("out"), files)
        for name in names:
            self.assertEqual(fetch(self.json("share", f"{self.url}/b/{name}")["url"]).body, files[name])
        printed += self.text("ls", "-r", self.url) + self.text("rm", "-r", self.url)
        self.assertNotRegex(printed, "[\x1b\x9b\u202e]|x\ny")
        self.assertEqual(self.objects(), {})

    def test_remove(self):
        self.put(TREE | {"sub-old": b"x"})
        self.refused("is a folder", "rm", f"{self.url}/sub")
        self.refused("is a bucket", "rm", self.url)
        self.refused("does not exist", "rm", f"{self.url}/a.txt", f"{self.url}/missing")
        self.assertIn(f"would remove {self.url}/sub/b\n", self.text("rm", "-r", self.url, "--dry-run"))
        self.assertIn(f"remove {self.url}/sub/b\n", self.text("rm", "-r", f"{self.url}/sub"))
        self.command("rm", f"{self.url}/empty")
        self.assertEqual(list(self.objects()), ["a.txt", "sub-old"])

    def test_listings_of_several_pages(self):
        names = [f"+ {number:04}" for number in range(1002)]
        self.write(dict.fromkeys(names, b""), "in")
        self.command("sync", "in", self.url)
        self.assertEqual(self.keys(self.url), names)
        self.assertEqual(self.keys(self.url, "--versions"), names)
        self.assertEqual(len(self.json("rm", "-r", self.url)["removed"]), 1002)
        self.assertEqual(self.objects(), {})

    def test_the_past_and_rewinding(self):
        self.put(TREE)
        self.refused("has no versioning", "ls", self.url, "--at", "1m ago")
        self.command("bucket", "set", self.name, "--versioning", "on")
        self.put({"gone": b"x"})
        self.command("rm", f"{self.url}/gone")
        before = self.checkpoint()
        self.put({"a.txt": b"changed", "new/file": b"new", "gone": b"back"})
        self.command("rm", "-r", f"{self.url}/sub")
        after, changed = self.checkpoint(), self.objects()

        self.assertEqual(self.keys(self.url, "--at", before), ["a.txt", "empty", "sub/"])
        self.assertEqual(self.json("du", self.url, "--at", before)[0]["bytes"], 11)
        self.assertEqual(self.text("cat", f"{self.url}/a.txt", "--at", before), "one")
        self.assertEqual(self.text("cat", f"{self.url}/a.txt", "--version-id", "null"), "one")
        self.assertEqual(fetch(self.json("share", f"{self.url}/sub/b", "--at", before)["url"]).body, b"two")
        self.refused("did not exist", "cat", f"{self.url}/gone", "--at", before)
        self.command("cp", "-r", self.url, "out", "--at", before)
        self.assertEqual(self.files("out"), TREE)

        def versions():
            return {(row["key"], row["version_id"]) for row in self.json("ls", "-r", "--versions", self.url)}

        kept, rewind = versions(), ("bucket", "rewind", self.name, "--to")
        self.assertIn("would restore", self.text(*rewind, before, "--dry-run"))
        self.assertEqual(versions(), kept)
        self.command(*rewind, before)
        self.assertEqual(self.objects(), TREE)
        self.assertEqual(self.text(*rewind, before), "4 unchanged.\n")
        self.command(*rewind, after)
        self.assertEqual(self.objects(), changed)
        self.assertLess(kept, versions())

        self.assertEqual(self.json("bucket", "set", self.name, "--versioning", "off")["versioning"], "suspended")
        self.refused("cannot be rewound", *rewind, before)
        self.refused("whose versioning is on", "sync", self.url, "out", "--at", before, "--delete")
        self.refused("is not empty", "bucket", "delete", self.name)
        self.command("rm", "-r", "--versions", self.url)
        self.command("bucket", "delete", self.name)

    def test_create_and_delete_buckets(self):
        name = self.name + "-2"
        self.command("bucket", "create", f"s3://{name}", "--versioning", "on")
        expected = {"name": name, "versioning": "on", "public": False} | self.own_fields
        self.assertEqual(self.json("bucket", "show", name), expected)
        self.refused("already exists", "bucket", "create", name)
        self.refused("InvalidBucketName", "bucket", "create", "No Good")
        self.command("bucket", "delete", name)
        self.refused("NoSuchBucket", "bucket", "show", name)

    def test_public_reading_keeps_other_statements(self):
        self.put({"open": b"x", "secret": b"y"})
        deny = {
            "Effect": "Deny",
            "Principal": "*",
            "Action": "s3:GetObject",
            "Resource": f"arn:aws:s3:::{self.name}/s*",
        }
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
        base = f"{self.credentials['AWS_ENDPOINT_URL']}/{self.name}/"
        for state, status in (("on", 200), ("off", 403)):
            self.assertEqual(self.json("bucket", "set", self.name, "--public", state)["public"], state == "on")
            self.assertEqual([fetch(base + key).status for key in ("open", "secret", "")], [status, 403, 403])
        self.assertIn("Deny", self.bucket.get_bucket_policy()["Policy"])


class RingfortTests(AnyEndpoint, CommandTestCase):
    own_fields = {"storage_policy": "Policy-0"}

    def test_quotas(self):
        change = ("bucket", "set", self.name, "--data", self.store.data)
        self.refused("S3 has no quotas", "bucket", "set", self.name, "--quota", "1KiB", "--versioning", "on")
        self.refused("no such bucket", "bucket", "set", "nope", "--data", self.store.data, "--quota", "1KiB")
        shown = self.json(*change, "--quota", "1KiB", "--max-objects", "5")
        self.assertEqual((shown["quota"], shown["max_objects"], shown["versioning"]), (1024, 5, "off"))
        self.write({"file": bytes(2000)})
        self.refused("quota", "cp", "file", self.url)
        self.assertIsNone(self.json(*change, "--quota", "none")["quota"])
        self.command("cp", "file", self.url)

    def test_default_encryption(self):
        shown = self.json("bucket", "set", self.name, "--encryption", "on")
        self.assertEqual(shown["encryption"], {"algorithm": "AES256"})
        self.put({"a": b"x"})
        self.assertEqual(self.json("stat", f"{self.url}/a")["encryption"], "AES256")
        self.command("bucket", "set", self.name, "--kms-key", "payroll")
        self.assertEqual(
            self.json("bucket", "set", self.name, "--encryption", "on")["encryption"]["kms_key"], "payroll"
        )
        shown = self.json("bucket", "set", self.name, "--kms-key", "none")
        self.assertEqual(shown["encryption"], {"algorithm": "AES256"})
        self.assertNotIn("encryption", self.json("bucket", "set", self.name, "--encryption", "off"))

    def test_an_acl_shows_a_bucket_as_public_until_it_is_ignored(self):
        own = (self.name, "--data", self.store.data)
        self.store.client()("POST", f"/{self.name}", None, {"X-Container-Read": ".r:*,.rlistings"})
        self.assertTrue(self.json("bucket", "show", *own)["public"])
        self.bucket.put_bucket_acl(ACL="public-read")
        self.assertTrue(self.json("bucket", "show", self.name)["public"])
        self.assertFalse(self.json("bucket", "set", *own, "--public", "off")["public"])

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_replaced_file_keeps_its_owner(self):
        self.put({"a": b"new"})
        self.write({"a": b"old"})
        os.chown(self.home / "a", 123, 456)
        self.command("cp", f"{self.url}/a", "a")
        facts = (self.home / "a").stat()
        self.assertEqual((facts.st_uid, facts.st_gid, (self.home / "a").read_bytes()), (123, 456, b"new"))

    def test_an_object_that_is_moved_in_parts_stays_encrypted(self):
        self.bucket.put_object(Key="a", Body=LARGE, ServerSideEncryption="AES256")
        self.command("mv", f"{self.url}/a", f"{self.url}/b", *IN_PARTS)
        self.assertEqual(self.bucket.head_object(Key="b")["ServerSideEncryption"], "AES256")

    def test_a_restored_version_stays_encrypted(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        version = self.bucket.put_object(Key="a", Body=b"old", ServerSideEncryption="AES256")["VersionId"]
        self.put({"a": b"new"})
        self.command("cp", f"{self.url}/a", f"{self.url}/a", "--version-id", version)
        self.assertEqual(self.bucket.head_object(Key="a")["ServerSideEncryption"], "AES256")
        self.assertEqual(self.text("cat", f"{self.url}/a"), "old")

    def test_large_objects_and_links_of_the_swift_api(self):
        swift, base = self.store.client(), f"/{self.name}"
        parts = {"part/1": b"one", "part/2": b"two"}
        self.put(parts)
        swift("PUT", f"{base}/static?multipart-manifest=put", json.dumps([{"path": f"{base}/{key}"} for key in parts]))
        swift("PUT", f"{base}/dynamic", b"", {"X-Object-Manifest": f"{self.name}/part/"})
        swift("PUT", f"{base}/link", b"", {"X-Symlink-Target": f"{self.name}/part/1"})
        self.command("sync", self.url, "out")
        self.assertEqual(self.files("out"), parts | {"static": b"onetwo", "dynamic": b"onetwo", "link": b"one"})
        self.assertEqual(self.json("sync", self.url, "out")["copied"], [])
        swift("PUT", f"{base}/named", b"", {"X-Symlink-Target": f"{self.name}/part/2"})
        fixed = {"X-Symlink-Target-Etag": self.bucket.head_object(Key="part/1")["ETag"].strip('"')}
        swift("PUT", f"{base}/to-one", b"", {"X-Symlink-Target": f"{self.name}/part/1"} | fixed)
        self.command("mv", f"{self.url}/named", "moved/")
        self.command("mv", "-r", self.url, "moved", "--parallel", "1")
        self.assertEqual(self.files("moved"), self.files("out") | {"named": b"two", "to-one": b"one"})
        self.assertEqual(self.objects(), {})

    def test_a_rewind_restores_large_objects_and_links(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        swift, base = self.store.client(), f"/{self.name}"
        parts = {"part/1": b"one", "part/2": b"two"}
        self.put(parts)
        swift(
            "PUT", f"{base}/a-static?multipart-manifest=put", json.dumps([{"path": f"{base}/{key}"} for key in parts])
        )
        link = {"X-Symlink-Target": f"{self.name}/part/1"}
        pointers = {
            "dynamic": {"X-Object-Manifest": f"{self.name}/part/"},
            "link": link,
            "a-pinned": link | {"X-Symlink-Target-Etag": self.bucket.head_object(Key="part/1")["ETag"]},
        }
        for key, headers in pointers.items():
            swift("PUT", f"{base}/{key}", b"", headers)
        before, then = self.checkpoint(), self.objects()
        self.put({"part/1": b"bad", "part/3": b"new"})
        swift("PUT", f"{base}/link", b"", {"X-Symlink-Target": f"{self.name}/part/3"})
        swift("PUT", f"{base}/dynamic", b"", {"X-Object-Manifest": f"{self.name}/part/3"})
        for key in ("a-static", "a-pinned"):
            self.bucket.delete_object(Key=key)
        self.assertEqual(self.command("bucket", "rewind", self.name, "--to", before).stderr, b"")
        self.assertEqual(self.objects(), then)
        for key, headers in pointers.items():
            found = swift("HEAD", f"{base}/{key}?symlink=get").headers
            self.assertEqual({name: found[name] for name in headers}, {n: v.strip('"') for n, v in headers.items()})
        again = self.json("bucket", "rewind", self.name, "--to", before)["copied"]
        self.assertEqual(again, [])

    def test_stat_says_that_an_object_needs_its_customer_key(self):
        self.bucket.put_object(Key="secret", Body=b"x", **customer())
        self.assertIn(b"Server Side Encryption", self.command("stat", f"{self.url}/secret", status=1).stderr)

    def test_a_rewind_names_what_it_cannot_restore_and_does_the_rest(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        swift, base = self.store.client(), f"/{self.name}"
        target = {"X-Symlink-Target": f"{self.name}/outside"}
        etag = self.bucket.put_object(Key="outside", Body=b"old")["ETag"]
        swift("PUT", f"{base}/in/link", b"", target)
        swift("PUT", f"{base}/in/pinned", b"", target | {"X-Symlink-Target-Etag": etag})
        self.bucket.put_object(Key="in/secret", Body=b"old", **customer())
        self.put({"in/ended": b"old", "in/plain": b"old"})
        swift("DELETE", f"{base}/in/ended?version-id=null")
        before = self.checkpoint()
        self.put(dict.fromkeys(("outside", "in/link", "in/pinned", "in/secret", "in/plain", "in/new"), b"new"))
        done = self.command("bucket", "rewind", f"{self.name}/in", "--to", before, "--json", status=1)
        failed = sorted(row["name"] for row in json.loads(done.stdout)["failed"])
        self.assertEqual(failed, [f"{self.url}/in/{key}" for key in ("ended", "pinned", "secret")])
        self.assertIn(f"in/link: it points to {self.url}/outside", done.stderr.decode())
        unchanged = dict.fromkeys(("outside", "in/link", "in/pinned", "in/secret"), b"new")
        self.assertEqual(self.objects(), unchanged | {"in/plain": b"old"})

    def test_a_rewind_knows_when_keys_expired_and_were_written(self):
        self.put({"null": b"old"})
        self.command("bucket", "set", self.name, "--versioning", "on")
        swift, base = self.store.client(), f"/{self.name}"
        later = str(int(time.time()) + 86_400)
        swift("PUT", f"{base}/expiring", b"old", {"X-Delete-At": later})
        swift("PUT", f"{base}/spared", b"old", {"X-Delete-At": later})
        swift("POST", f"{base}/spared")
        self.put({"posted": b"old", "expired-by-post": b"old"})
        swift("PUT", f"{base}/expired", b"old", {"X-Delete-After": "2"})
        swift("POST", f"{base}/expired-by-post", None, {"X-Delete-After": "2"})
        eventually(lambda: swift("HEAD", f"{base}/expired-by-post").status == 404, "it has expired")
        self.put({"clock": b"old"})
        before = self.checkpoint()
        for key in ("posted", "null"):
            swift("POST", f"{base}/{key}", None, {"X-Object-Meta-Color": "blue"})
        self.put(dict.fromkeys(("expiring", "spared", "expired", "expired-by-post", "null"), b"new"))
        self.command("cp", "-r", self.url, "past", "--at", before)
        self.assertEqual(self.files("past"), dict.fromkeys(("clock", "expiring", "null", "posted", "spared"), b"old"))
        self.assertEqual(self.text("cat", f"{self.url}/posted", "--at", before), "old")
        self.refused("did not exist", "cat", f"{self.url}/expired", "--at", before)
        self.command("bucket", "rewind", self.name, "--to", before)
        self.assertEqual(self.objects(), dict.fromkeys(("clock", "expiring", "null", "posted", "spared"), b"old"))
        expiries = [swift("HEAD", f"{base}/{key}").headers["X-Delete-At"] for key in ("expiring", "spared")]
        self.assertEqual(expiries, [later, None])
        self.assertEqual(self.text("bucket", "rewind", self.name, "--to", before), "5 unchanged.\n")

    def test_a_rewind_undoes_the_second_that_follows_its_time(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        self.put({"key": b"old"})
        self.checkpoint()
        deleted = self.bucket.delete_object(Key="key")["VersionId"]
        # The last whole second before the time in the id.
        second = math.ceil(float(deleted.partition("_")[0])) - 1
        before = datetime.datetime.fromtimestamp(second, datetime.UTC).isoformat()
        self.assertEqual(self.text("cat", f"{self.url}/key", "--at", before), "old")
        self.command("bucket", "rewind", self.name, "--to", before)
        self.assertEqual(self.objects(), {"key": b"old"})

    def test_a_rewind_restores_a_key_that_the_expirer_has_not_removed_yet(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        ringfort("workers", "pause", "expirer", "--data", self.store.data)
        self.addCleanup(ringfort, "workers", "resume", "expirer", "--data", self.store.data)
        swift, path = self.store.client(), f"/{self.name}/key"
        self.put({"key": b"old"})
        before = self.checkpoint()
        swift("POST", path, None, {"X-Delete-After": "2"})
        eventually(lambda: swift("HEAD", path).status == 404, "it has expired")
        self.command("bucket", "rewind", self.name, "--to", before)
        self.assertEqual(self.objects(), {"key": b"old"})

    def test_a_rewind_keeps_the_etags_that_large_objects_name(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        swift, base = self.store.client(), f"/{self.name}"
        upload = {"Key": "in/upload", "UploadId": self.bucket.create_multipart_upload(Key="in/upload")["UploadId"]}
        parts = [
            {"PartNumber": number, "ETag": self.bucket.upload_part(**upload, PartNumber=number, Body=body)["ETag"]}
            for number, body in enumerate((bytes((5 << 20) + 1), b"end"), 1)
        ]
        self.bucket.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.put({"in/segment": b"old", "outside": b"old"})
        manifests = {"in/inner": ["in/segment", "outside"], "in/outer": ["in/upload", "in/inner"], "top": ["in/outer"]}
        for key, segments in manifests.items():
            manifest = json.dumps([{"path": f"{base}/{segment}"} for segment in segments])
            self.assertEqual(swift("PUT", f"{base}/{key}?multipart-manifest=put", manifest).status, 201)

        def pin(link, key):
            etag = swift("HEAD", f"{base}/{key}").headers["X-Manifest-Etag"]
            headers = {"X-Symlink-Target": f"{self.name}/{key}", "X-Symlink-Target-Etag": etag}
            self.assertEqual(swift("PUT", f"{base}/{link}", b"", headers).status, 201)

        def overwrite_and_rewind(*keys, status):
            before = self.checkpoint()
            self.put(dict.fromkeys(keys, b"new"))
            done = self.command("bucket", "rewind", f"{self.name}/in", "--to", before, "--json", status=status)
            return sorted(row["name"].removeprefix(self.url) for row in json.loads(done.stdout)["failed"])

        def listing():
            return [(row["Key"], row["ETag"], row["Size"]) for row in self.bucket.list_objects_v2()["Contents"]]

        pin("pinned", "in/inner")
        pin("in/pinned", "in/upload")
        then, listed = self.objects(), listing()
        self.assertEqual(overwrite_and_rewind("in/upload", "in/segment", "in/inner", "in/outer", status=0), [])
        self.assertEqual(listing(), listed)
        self.assertTrue(self.objects() == then)
        failed = overwrite_and_rewind("in/upload", "outside", "in/outer", status=1)
        self.assertEqual(failed, ["/in/inner", "/in/outer"])
        self.assertEqual(swift("GET", f"{base}/in/outer").body, b"new")

    def test_a_rewind_under_object_lock_keeps_the_etag_of_a_large_object(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        self.bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        swift, base = self.store.client(), f"/{self.name}"
        self.put({"segment": b"old"})
        for key, segment in (("inner", "segment"), ("outer", "inner")):
            swift("PUT", f"{base}/{key}?multipart-manifest=put", json.dumps([{"path": f"{base}/{segment}"}]))
        before = self.checkpoint()
        self.put({"inner": b"new"})
        self.assertEqual(self.command("bucket", "rewind", self.name, "--to", before).stderr, b"")
        self.assertEqual(swift("GET", f"{base}/outer").body, b"old")

    def test_a_rewind_restores_locked_large_objects_whose_segments_are_gone(self):
        source, replica = (s3.Bucket(self.s3, f"{self.name}-{name}") for name in ("source", "replica"))
        for bucket in (source, replica):
            bucket.create_bucket(ObjectLockEnabledForBucket=True)
        retention = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}}
        source.put_object_lock_configuration(ObjectLockConfiguration=retention)
        rule = {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": f"arn:aws:s3:::{replica.name}"}}
        source.put_bucket_replication(ReplicationConfiguration={"Role": "any", "Rules": [rule]})
        self.put({"segment": b"old"})
        manifest = json.dumps([{"path": f"/{self.name}/segment"}])
        self.store.client()("PUT", f"/{source.name}/large?multipart-manifest=put", manifest)
        eventually(lambda: replica.list_objects_v2().get("Contents"), "it is replicated")
        source.delete_bucket_replication()
        etag = source.head_object(Key="large")["ETag"]
        self.bucket.delete_object(Key="segment")
        self.url = f"s3://{source.name}"
        before = self.checkpoint()
        # The replica's bucket has no default retention.
        for bucket in (source, replica):
            bucket.put_object(Key="large", Body=b"new")
            self.assertEqual(self.command("bucket", "rewind", bucket.name, "--to", before).stderr, b"")
            restored = bucket.get_object(Key="large")
            self.assertEqual((restored["Body"].read(), restored["ETag"]), (b"old", etag))

    def test_a_rewind_restores_no_expiry_where_deleting_is_denied(self):
        self.command("bucket", "set", self.name, "--versioning", "on")
        swift, path = self.store.client(), f"/{self.name}/expiring"
        swift("PUT", path, b"old", {"X-Delete-After": "86400"})
        before = self.checkpoint()
        self.put({"expiring": b"new"})
        resource = f"arn:aws:s3:::{self.name}/*"
        denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": resource}
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [denial]}))
        self.command("bucket", "rewind", self.name, "--to", before)
        self.bucket.delete_bucket_policy()
        restored = swift("GET", path)
        self.assertEqual((restored.body, restored.headers["X-Delete-At"]), (b"old", None))

    def test_a_replica_keeps_its_time_when_its_tags_change(self):
        copy = s3.Bucket(self.s3, self.name + "-copy")
        copy.create_bucket()
        for bucket in (self.bucket, copy):
            bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        rule = {"Status": "Enabled", "Prefix": "", "Destination": {"Bucket": f"arn:aws:s3:::{copy.name}"}}
        self.bucket.put_bucket_replication(ReplicationConfiguration={"Role": "any", "Rules": [rule]})
        self.put({"key": b"old"})
        eventually(lambda: copy.list_objects_v2().get("Contents"), "it is replicated")
        self.url = f"s3://{copy.name}"
        before = self.checkpoint()
        self.bucket.put_object_tagging(Key="key", Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        eventually(lambda: copy.get_object_tagging(Key="key")["TagSet"], "the tags are replicated")
        self.assertEqual(self.keys(self.url, "--at", before), ["key"])
        self.assertEqual(self.text("bucket", "rewind", copy.name, "--to", before), "1 unchanged.\n")


@unittest.skipUnless(minio.PROGRAM, "MinIO is not installed")
class MinIOTests(AnyEndpoint, CommandTestCase):
    @classmethod
    def start_endpoint(cls):
        scratch = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        port = minio.start_minio(scratch, cls.addClassCleanup, "tester", "minio-password")
        keys = {"AWS_ACCESS_KEY_ID": "tester", "AWS_SECRET_ACCESS_KEY": "minio-password"}
        return {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{port}", "AWS_DEFAULT_REGION": "us-east-1", **keys}

    def test_a_refused_lock_leaves_no_rule_that_deletes(self):
        self.refused("versioning is now on", "bucket", "set", self.name, "--lock", "on", "--expire-after", "1d")
        self.assertNotIn("lifecycle", self.json("bucket", "show", self.name))


if __name__ == "__main__":
    unittest.main()
