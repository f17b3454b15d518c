"""`bucket set`, `migrate`, `sync`, `cp` and `mv` destroy only what was meant."""
# run.py: level=ci part=s3

import json
import os
import shutil
import subprocess
import unittest

from botocore.exceptions import ClientError
from harness import s3
from harness.object_commands import CommandTestCase
from harness.ringfort import Store, call

IS_ROOT = os.geteuid() == 0


def rule(name, days, prefix=""):
    return {"ID": name, "Status": "Enabled", "Filter": {"Prefix": prefix}, "Expiration": {"Days": days}}


def ages(bucket):
    try:
        rules = bucket.get_bucket_lifecycle_configuration()["Rules"]
    except ClientError as error:
        assert error.response["Error"]["Code"] == "NoSuchLifecycleConfiguration", error
        return []
    return [row["Expiration"]["Days"] for row in rules]


class LossTests(CommandTestCase):
    def test_an_age_holds_beside_the_rules_of_other_tools(self):
        change = ("bucket", "set", self.name, "--expire-after")
        for age, expected in (("3650d", [3650]), ("none", [])):
            self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule("from-mc", 10)]})
            self.assertIn(b"from-mc", self.command(*change, age).stderr)
            self.assertEqual(ages(self.bucket), expected)
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule("old-logs", 10, "l/")]})
        for age in ("11d", "none"):
            self.refused("deleting earlier: old-logs", *change, age, "--versioning", "on")
        self.assertEqual((ages(self.bucket), self.bucket.get_bucket_versioning().get("Status")), ([10], None))
        self.command(*change, "5d")
        self.assertEqual(ages(self.bucket), [10, 5])
        self.command(*change, "11d", "--lifecycle", "none")
        self.assertEqual(ages(self.bucket), [11])

    def test_a_new_age_keeps_the_number_of_versions_that_stay(self):
        expiry = {"NoncurrentDays": 7, "NewerNoncurrentVersions": 3}
        old = {"ID": "other", "Status": "Enabled", "Filter": {"Prefix": ""}, "NoncurrentVersionExpiration": expiry}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [old]})
        self.command("bucket", "set", self.name, "--expire-versions-after", "30d")
        rules = self.bucket.get_bucket_lifecycle_configuration()["Rules"]
        self.assertEqual([one["NoncurrentVersionExpiration"] for one in rules], [expiry | {"NoncurrentDays": 30}])

    def test_a_quota_above_the_operator_s_fails(self):
        node = ("--data", self.store.data)
        account = self.credentials["ST_USER"].partition(":")[0]
        self.command("quota", "set", "bucket", f"{account}/{self.name}", "--size", "2KiB", *node)
        self.refused("lower quota of 2048", "bucket", "set", self.name, "--quota", "none", *node)
        self.assertEqual(self.json("bucket", "set", self.name, "--quota", "1KiB", *node)["quota"], 1024)

    def test_sync_has_a_ceiling_by_default(self):
        self.put({"kept": b""})
        self.write({str(number): b"" for number in range(101)}, "out")
        self.refused("pass --max-delete 101", "sync", self.url, "out", "--delete")
        self.assertEqual(len(self.files("out")), 102)
        self.command("sync", self.url, "out", "--delete", "--max-delete", "101")
        self.assertEqual(list(self.files("out")), ["kept"])

    def test_names_that_differ_only_in_spelling_are_separate_files_here(self):
        objects = {name: name.encode() for name in ("a", "A", "a.", "d/\xe9", "D/e\u0301")}
        self.put(objects)
        self.write({"a": b"old", "A.": b"extra"}, "out")
        os.link(self.home / "out/a", self.home / "out/A")
        self.command("sync", self.url, "out", "--delete")
        self.assertEqual(self.files("out"), objects)

    @unittest.skipUnless(IS_ROOT, "needs root")
    def test_a_folder_that_is_mounted_twice_keeps_its_files(self):
        self.put({"real/a": b"1"})
        self.command("sync", self.url, "out")
        (self.home / "out/view").mkdir()
        subprocess.run(["mount", "--bind", "real", "view"], cwd=self.home / "out", check=True)
        self.addCleanup(subprocess.run, ["umount", self.home / "out/view"], check=True)
        self.command("sync", self.url, "out", "--delete")
        self.put({"view/a": b"2"})
        self.refused("are one file", "sync", self.url, "out")
        self.assertEqual(self.files("out/real"), {"a": b"1"})

    def mount_exfat(self):
        """At `usb`. This driver also gives each spelling of a name an inode of its own."""
        if not (IS_ROOT and shutil.which("mkfs.exfat") and shutil.which("mount.exfat-fuse")):
            self.skipTest("needs root, exfatprogs and exfat-fuse")
        image, folder = self.home / "usb.img", self.home / "usb"
        image.touch()
        os.truncate(image, 16 << 20)
        folder.mkdir()
        subprocess.run(["mkfs.exfat", image], check=True, capture_output=True)
        loop = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
        self.addCleanup(subprocess.run, ["losetup", "--detach", loop], check=True)
        subprocess.run(["mount.exfat-fuse", loop, folder], check=True, capture_output=True)
        self.addCleanup(subprocess.run, ["umount", folder], check=True)

    def test_sync_keeps_files_whose_names_have_another_case(self):
        self.mount_exfat()
        self.write({"readme": b"same", "Photos/a": b"old", "Photos/gone": b"x", "cache/b": b"kept"}, "usb")
        self.put({"README": b"same", "photos/a": b"new", "Cache/b": b"excluded"})
        nightly = ("sync", self.url, "usb", "--delete", "--exclude", "Cache")
        self.assertEqual([row["target"] for row in self.json(*nightly)["removed"]], ["usb/Photos/gone"])
        self.assertEqual(self.text(*nightly), "2 unchanged.\n")
        self.assertEqual(sorted(self.files("usb").values()), [b"kept", b"new", b"same"])

    def test_two_keys_for_one_file_fail(self):
        self.mount_exfat()
        self.put({"D/a": b"first", "d/a": b"second", "IMG": b"third", "img": b"fourth"})
        losers = [f"{self.url}/d/a", f"{self.url}/img"]
        for name, *options in (("cp", "-r"), ("sync", "--delete"), ("mv", "-r")):
            # Into a new folder, and except for `mv` also over the files of the first run.
            for _ in range(1 if name == "mv" else 2):
                failed = self.json(name, *options, self.url, f"usb/{name}", status=1)["failed"]
                self.assertEqual(sorted(row["name"] for row in failed), losers)
                self.assertEqual(self.files(f"usb/{name}"), {"D/a": b"first", "IMG": b"third"})
        self.assertEqual(self.objects(), {"d/a": b"second", "img": b"fourth"})


class MigrationTests(CommandTestCase):
    """Another store has a bucket of the same name."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.old_store = Store()
        cls.addClassCleanup(cls.old_store.remove)
        cls.old_s3 = s3.connect(cls.old_store.start())
        cls.addClassCleanup(cls.old_s3.close)

    def setUp(self):
        super().setUp()
        self.old = s3.Bucket(self.old_s3, self.name)
        self.old.create_bucket()
        self.old.put_object(Key="moved", Body=b"1")
        keys = self.old_store.credentials()
        self.variables["MINIO_ROOT_USER"] = keys["AWS_ACCESS_KEY_ID"]
        self.variables["MINIO_ROOT_PASSWORD"] = keys["AWS_SECRET_ACCESS_KEY"]

    def migrate(self, *options, status=0):
        source = f"http://127.0.0.1:{self.old_store.port}"
        return self.json("migrate", source, "--bucket", self.name, *options, status=status)

    def held_back(self, *options, status=1):
        rows = self.migrate(*options, status=status)["differences"]
        return sorted(row["name"].split()[-1] for row in rows if f"--adopt {self.name}" in row.get("reason", ""))

    def versioning(self):
        return self.bucket.get_bucket_versioning().get("Status")

    def set_policy(self, bucket, **patterns):
        """Takes the keys that everybody may or may not read, by effect."""
        reading = {"Principal": "*", "Action": "s3:GetObject"}
        statements = [
            {"Effect": effect, "Resource": f"arn:aws:s3:::{self.name}/{pattern}", **reading}
            for effect, pattern in patterns.items()
        ]
        bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": statements}))

    def encrypt_source(self):
        encryption = {"Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]}
        self.old.put_bucket_encryption(ServerSideEncryptionConfiguration=encryption)

    def assert_needs(self, setting, *options):
        reason = self.migrate(*options, status=1)["failures"][0]["reason"]
        self.assertRegex(reason, f"nothing was copied, because that needs the source's {setting}.*--adopt")

    def test_nothing_is_copied_without_its_restrictions(self):
        self.set_policy(self.old, Deny="secret/*")
        self.encrypt_source()
        self.put({"payroll": b"private"})
        self.assert_needs("policy", "--dry-run")
        self.assert_needs("policy")
        self.assert_needs("encryption", "--skip", "policy")
        self.set_policy(self.bucket, Deny="secret/*")
        self.assert_needs("encryption")
        self.assertEqual(list(self.objects()), ["payroll"])
        self.migrate("--adopt", self.name)
        self.old.put_object(Key="later", Body=b"2")
        self.migrate()
        self.assertEqual(list(self.objects()), ["later", "moved", "payroll"])

    def test_its_own_policy_follows_the_source_into_a_bucket_in_use(self):
        def status():
            return call(self.store.port, "GET", f"/{self.name}/moved").status

        self.set_policy(self.old, Allow="*")
        self.migrate()
        self.assertEqual(status(), 200)
        self.put({"payroll": b"private"})
        self.set_policy(self.old, Allow="*", Deny="mov*")
        self.migrate()
        self.assertEqual(status(), 403)
        self.set_policy(self.old, Allow="public/*")
        self.encrypt_source()
        self.assert_needs("encryption")
        self.assertEqual(call(self.store.port, "GET", f"/{self.name}/payroll").status, 403)
        self.set_policy(self.old, Allow="*")
        self.assertEqual(self.held_back("--skip", "encryption"), ["policy"])
        self.assertEqual(call(self.store.port, "GET", f"/{self.name}/payroll").status, 403)

    def test_a_public_access_block_moves_with_the_policy_that_it_limits(self):
        def status(key):
            return call(self.store.port, "GET", f"/{self.name}/{key}").status

        block = dict.fromkeys(
            ("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"), True
        )
        self.set_policy(self.old, Allow="*")
        self.old.put_public_access_block(PublicAccessBlockConfiguration=block)
        self.migrate()
        self.assertEqual(status("moved"), 403)
        self.assertEqual(self.bucket.get_public_access_block()["PublicAccessBlockConfiguration"], block)

        self.put({"payroll": b"private"})
        self.old.delete_public_access_block()
        self.assertEqual((self.held_back(), status("payroll")), (["public-access-block"], 403))
        self.bucket.delete_object(Key="payroll")
        self.migrate()
        self.assertEqual(status("moved"), 200)

    def test_a_block_is_neither_skipped_nor_weakened_under_a_public_policy(self):
        def status():
            return call(self.store.port, "GET", f"/{self.name}/moved").status

        self.set_policy(self.old, Allow="*")
        block = {"RestrictPublicBuckets": True, "BlockPublicAcls": True}
        self.old.put_public_access_block(PublicAccessBlockConfiguration=block)
        self.assertIn("Allow statements", self.migrate("--skip", "public-access-block", status=1)["not_moved"][0])
        self.assertEqual(status(), 403)

        self.migrate()
        self.set_policy(self.bucket, Allow="*", Deny="secret/*")
        self.old.delete_bucket_policy()
        self.old.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        self.migrate(status=1)
        self.assertEqual(status(), 403)

    def test_without_its_block_a_policy_only_denies(self):
        self.set_policy(self.old, Allow="*", Deny="secret/*")
        self.migrate()
        self.put({"payroll": b"private"})
        self.old.put_public_access_block(PublicAccessBlockConfiguration={"RestrictPublicBuckets": True})
        self.assert_needs("public-access-block")
        statements = json.loads(self.bucket.get_bucket_policy()["Policy"])["Statement"]
        self.assertEqual([statement["Effect"] for statement in statements], ["Deny"])

        stricter = {"RestrictPublicBuckets": True, "IgnorePublicAcls": True}
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration=stricter)
        self.assertEqual(self.migrate("--adopt", self.name, status=1)["failures"], [])
        self.assertLessEqual(
            stricter.items(), self.bucket.get_public_access_block()["PublicAccessBlockConfiguration"].items()
        )

    def test_settings_do_not_act_on_the_objects_of_others(self):
        self.set_policy(self.old, Allow="*")
        self.old.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule("month", 30)]})
        self.put({"payroll": b"private"})
        before = self.json("bucket", "show", self.name)
        self.assertEqual(self.held_back("--dry-run", status=0), ["lifecycle", "policy"])
        self.assertEqual(self.held_back(), ["lifecycle", "policy"])
        self.assertEqual(self.json("bucket", "show", self.name), before)
        self.assertEqual(self.objects(), {"moved": b"1", "payroll": b"private"})

        self.migrate("--adopt", self.name)
        self.assertEqual((ages(self.bucket), call(self.store.port, "GET", f"/{self.name}/payroll").status), ([30], 200))
        # It takes its own settings back without consent.
        self.old.delete_bucket_lifecycle()
        self.migrate()
        self.assertEqual(ages(self.bucket), [])

    def test_versioning_is_not_turned_on_for_others(self):
        self.old.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.put({"payroll": b"private"})
        for options in (["--dry-run"], []):
            self.assertIn("--adopt", self.migrate(*options, status=1)["failures"][0]["reason"])
        self.assertEqual((self.versioning(), list(self.objects())), (None, ["payroll"]))
        self.bucket.delete_object(Key="payroll")
        self.migrate()
        self.assertEqual((self.versioning(), list(self.objects())), ("Enabled", ["moved"]))

    def test_only_its_own_versioning_is_suspended(self):
        self.old.put_bucket_versioning(VersioningConfiguration={"Status": "Suspended"})
        for _ in range(2):
            self.migrate()
            self.assertEqual(self.versioning(), "Suspended")
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.assertEqual((self.held_back(), self.versioning()), (["versioning"], "Enabled"))
        self.migrate("--adopt", self.name)
        self.assertEqual(self.versioning(), "Suspended")


if __name__ == "__main__":
    unittest.main()
