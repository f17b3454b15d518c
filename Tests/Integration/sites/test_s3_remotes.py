"""Replication to a second Ringfort, and the commands that go with it."""
# run.py: level=ci part=s3

import json
import os
import pathlib
import subprocess
import sys
import time

import botocore.exceptions
from harness.remotes import RemoteTestCase, add_remote, replicate, rule
from harness.ringfort import ringfort, ringfort_json
from harness.s3 import environment


class RemoteTests(RemoteTestCase):
    def refusal(self, *rules):
        with self.assertRaises(botocore.exceptions.ClientError) as caught:
            replicate(self.bucket, *rules)
        return "{Code}: {Message}".format(**caught.exception.response["Error"])

    def test_a_destination_is_checked(self):
        add_remote(self.here, "theirs", self.there, "--account", "somebody")
        add_remote(self.here, "wrong-key", self.there, secret="not the secret")
        add_remote(self.here, "itself", self.here)
        self.there.s3.create_bucket(Bucket="unversioned")
        for remote, bucket, words in (
            ("unknown", self.name, "no remote unknown that this account may use"),
            ("theirs", self.name, "no remote theirs that this account may use"),
            ("wrong-key", self.name, "403 SignatureDoesNotMatch"),
            ("itself", self.name, "the destination is this bucket itself"),
            ("other", "missing", "404 NoSuchBucket"),
            ("other", "unversioned", "versioning is not enabled"),
            ("other", "a/../b", "InvalidArgument"),
        ):
            self.assertIn(words, self.refusal(rule(remote, bucket)))
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "ReplicationConfigurationNotFoundError"):
            self.bucket.get_bucket_replication()

    def test_transfers_share_the_rate_limit(self):
        for bad in ("1", "fast", "9999TiB"):
            self.assertNotEqual(
                add_remote(self.here, "slow", self.there, "--rate-limit", bad, check=False).returncode, 0
            )
        add_remote(self.here, "slow", self.there, "--rate-limit", "1MiB")
        add_remote(self.here, "slow", self.there, "--replace")
        self.replicate("slow")
        self.drain()
        began = time.monotonic()
        for number, size in enumerate((3 << 20, 2 << 20, 1000, 0)):
            self.put(f"o{number}", os.urandom(size))
        self.drain(seconds=20)
        self.assertGreater(time.monotonic() - began, 4.9)
        self.assert_equal_buckets()
        add_remote(self.here, "slow", self.there, "--replace", "--rate-limit", "0")
        remotes = ringfort_json("remote", "list", "--data", self.here.data)["remotes"]
        self.assertEqual({remote["rate_limit"] for remote in remotes}, {None})

    def test_the_commands_keep_credentials_secret(self):
        data = ("--data", self.here.data)
        shown = add_remote(self.here, "spare", self.there).stdout
        self.assertIn("--replace", add_remote(self.here, "spare", self.there, check=False).stderr)
        for name, options in (("Bad_Name", ()), ("ok", ("--account", "a,b")), ("ok", ("--region", "a b"))):
            self.assertNotEqual(add_remote(self.here, name, self.there, *options, check=False).returncode, 0)
        configuration = json.dumps({"Role": "", "Rules": [rule("spare", self.name)]})
        aws = [pathlib.Path(sys.executable).with_name("aws"), "s3api", "put-bucket-replication", "--bucket", self.name]
        subprocess.run([*aws, "--replication-configuration", configuration], env=environment(self.here), check=True)
        self.put("o")
        self.assert_equal_buckets()
        self.assertEqual(self.copy.head_object(Key="o")["ReplicationStatus"], "REPLICA")
        self.assertEqual(self.copy.head_object(Key="o")["Metadata"], {})
        (spare,) = [row for row in ringfort_json("remote", "list", *data)["remotes"] if row["name"] == "spare"]
        self.assertEqual((spare["url"], spare["accounts"]), (f"http://127.0.0.1:{self.there.port}", ["AUTH_admin"]))
        shown += "".join(ringfort(*words, *data).stdout for words in (["remote"], ["settings"], ["replication"]))
        shown += self.here.log.read_text() + (self.here.data / "cluster.map").read_text(errors="replace")
        self.assertNotIn(self.there.secret, shown)
        self.assertIn("--force", ringfort("remote", "remove", "spare", *data, check=False).stderr)
        self.bucket.delete_bucket_replication()
        ringfort("remote", "remove", "spare", *data)
        self.assertNotIn("spare", ringfort("remote", "list", *data).stdout)
