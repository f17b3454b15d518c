"""Restrictions travel with the data, in every command that copies, moves, transfers, restores or replicates it."""
# run.py: level=ci part=s3

import datetime
import json
import unittest.mock

from botocore.exceptions import ClientError
from harness import remotes, s3
from harness.object_commands import CommandTestCase
from harness.ringfort import ROOT, call, ringfort, ringfort_json
from harness.waiting import eventually

VERBS = {
    "cp",
    "mv",
    "sync",
    "migrate",
    "import",
    "transfer",
    "rewind",
    "restore",
    "recover",
    "replication",
    "move",
    "clone",
}
OF_OBJECTS = {"encryption", "retention"}
OF_BUCKETS = {"block", "denial", "default encryption", "default retention", "dialect"}
OF_OWNERS = {"quota", "rate limit"}
# What each command has to keep. A copy is a new object in a bucket of its own, so it has only that bucket's lock.
COMMANDS = {
    "cp": {"encryption"},
    "mv": {"encryption"},
    "sync": {"encryption"},
    "bucket rewind": {"encryption"},
    "bucket import": OF_OBJECTS,
    "replication": OF_OBJECTS,
    "migrate": OF_OBJECTS | OF_BUCKETS,
    "bucket transfer": {"encryption"} | OF_BUCKETS | OF_OWNERS,
}
# These need a cloud, a MinIO, a lost node or a snapshot.
ELSEWHERE = {
    "migrate": "Integration/commands/test_migration_verdict.py",
    "backup restore": "Integration/node/test_backup.py",
    "bucket snapshot restore": "Integration/s3_api/test_s3_restore.py",
    "cloud restore": "IdentityTests/RestoreRevocationTests.swift",
    "cloud recover": "CloudSimulation/RecoveryLimitsTests.swift",
    "database restore": "CloudSimulation/DatabaseCareTests.swift",
    "trash restore": "Integration/servers/test_server_restores.py",
    "server backup import": "Integration/servers/test_server_restores.py",
    "server backup restore": "Integration/servers/test_server_restores.py",
    "server clone": "Integration/block_storage/test_volume_encryption.py",
    "server snapshot restore": "Integration/servers/test_server_snapshots.py",
    "server rewind": "Integration/servers/test_server_restores.py",
    "volume rewind": "Integration/block_storage/test_volume_encryption.py",
}
# They move a process, and leave its data where it is.
WITHOUT_USERS_DATA = {"control move", "server migrate"}
UNTIL = datetime.datetime.now(datetime.UTC).replace(microsecond=0) + datetime.timedelta(days=1)
BLOCK = dict.fromkeys(("BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"), True)


class RestrictionTests(CommandTestCase):
    """`self.old` is at another store, and has every restriction."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.other = remotes.Site(cls.addClassCleanup)

    def setUp(self):
        super().setUp()
        self.old = s3.Bucket(self.other.s3, self.name)
        self.old.create_bucket()
        self.source = f"http://127.0.0.1:{self.other.port}"
        self.variables |= {"MINIO_ROOT_USER": self.other.access_key, "MINIO_ROOT_PASSWORD": self.other.secret}
        keys = f"aws_access_key_id={self.other.access_key}\naws_secret_access_key={self.other.secret}"
        profile = f"endpoint_url={self.source}\n{keys}"
        self.write({".aws/config": f"[profile old]\n{profile}\n".encode()})

    def restrict(self, bucket, store, kinds):
        options = {
            "default encryption": ("--encryption", "on"),
            "default retention": ("--lock", "governance", "--retention", "1d"),
        }
        options |= {"dialect": ("--dialect", "minio"), "quota": ("--quota", "1MiB")}
        options["rate limit"] = ("--requests-per-second", "1000")
        bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        lock = {}
        if "retention" in kinds:
            bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
            lock = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": UNTIL}
        bucket.put_object(Key="secret", Body=b"1", ServerSideEncryption="AES256", **lock)
        if words := [word for kind in kinds for word in options.get(kind, ())]:
            ringfort("bucket", "set", bucket.name, *words, "--data", store.data)
        if "denial" in kinds:
            denial = {
                "Effect": "Deny",
                "Principal": "*",
                "Action": "s3:PutObject",
                "Resource": f"arn:aws:s3:::{bucket.name}/no",
            }
            bucket.put_bucket_policy(Policy=json.dumps({"Statement": [denial]}))
        if "block" in kinds:
            bucket.put_public_access_block(PublicAccessBlockConfiguration=BLOCK)

    def assert_kept(self, command, bucket=None, key="secret"):
        bucket = bucket or self.bucket
        head, shown = bucket.head_object(Key=key), self.json("bucket", "show", bucket.name)

        def is_refused(operation, **arguments):
            try:
                operation(**arguments)
            except ClientError as error:
                return error.response["Error"]["Code"] == "AccessDenied"

        checks = {
            "encryption": lambda: head.get("ServerSideEncryption") == "AES256",
            "retention": lambda: head.get("ObjectLockRetainUntilDate") == UNTIL,
            "block": lambda: bucket.get_public_access_block()["PublicAccessBlockConfiguration"] == BLOCK,
            "denial": lambda: is_refused(bucket.put_object, Key="no"),
            "default encryption": lambda: "encryption" in shown,
            "default retention": lambda: shown.get("lock") == {"mode": "governance", "days": 1},
            "dialect": lambda: shown.get("dialect") == "minio",
            "quota": lambda: shown["quota"] == 1 << 20,
            "rate limit": lambda: shown["requests_per_second"] == 1000,
        }
        self.assertEqual({kind for kind in COMMANDS[command] if not checks[kind]()}, set(), command)

    def test_every_such_command_is_listed(self):
        def walk(command, words):
            if words and words[-1] in VERBS and command.get("shouldDisplay", True):
                yield " ".join(words)
            for one in command.get("subcommands", ()):
                yield from walk(one, (*words, one["commandName"]))

        found = set(walk(json.loads(ringfort("--experimental-dump-help").stdout)["command"], ()))
        self.assertEqual(found - {*COMMANDS, *ELSEWHERE, *WITHOUT_USERS_DATA}, set())
        self.assertEqual([path for path in ELSEWHERE.values() if not (ROOT / "Tests" / path).exists()], [])

    def test_copies(self):
        for command, flags in (("cp", ["-r"]), ("sync", []), ("mv", ["-r"])):
            for folder, source, options in (("here", self.bucket, []), ("there", self.old, ["--from-profile", "old"])):
                source.put_object(Key="from/secret", Body=b"1", ServerSideEncryption="AES256")
                self.command(command, *flags, *options, f"{self.url}/from/", f"{self.url}/{command}/{folder}/")
                self.assert_kept(command, key=f"{command}/{folder}/secret")
        self.old.put_object(Key="secret", Body=b"1", ServerSideEncryption="AES256")
        self.command("cp", "--allow-unencrypted", "--from-profile", "old", f"{self.url}/secret", f"{self.url}/plain")
        self.assertNotIn("ServerSideEncryption", self.bucket.head_object(Key="plain"))

    def test_a_copy_by_a_key_that_can_only_write(self):
        self.old.put_object(Key="secret", Body=b"1", ServerSideEncryption="AES256")
        data, writing = (
            ("--data", self.store.data),
            {"Effect": "Allow", "Action": ["s3:PutObject", "s3:ListBucket"], "Resource": "*"},
        )
        self.write({"policy.json": json.dumps({"Statement": [writing]}).encode()})
        key = ringfort_json("user", "create", "admin:writer", *data)["key"]
        ringfort("user", "policy", "set", "admin:writer", "writing", self.home / "policy.json", *data)
        with unittest.mock.patch.dict(self.variables, AWS_ACCESS_KEY_ID="admin:writer", AWS_SECRET_ACCESS_KEY=key):
            self.command("cp", "--from-profile", "old", f"{self.url}/secret", f"{self.url}/secret")
        self.assert_kept("cp")

    def test_a_replica_takes_no_other_keys_place(self):
        copy = remotes.versioned(self.s3, self.name + "-copy")
        self.command("bucket", "set", copy.name, "--dialect", "minio")
        self.old.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.replicate(copy)
        for key in ("a", "/a"):
            self.old.put_object(Key=key, Body=key.encode())
        outcomes = {"a": "COMPLETED", "/a": "FAILED"}
        eventually(
            lambda: {key: self.old.head_object(Key=key)["ReplicationStatus"] for key in outcomes} == outcomes,
            "both are sent",
        )
        self.assertEqual(copy.get_object(Key="a")["Body"].read(), b"a")

    def replicate(self, copy):
        self.store.access_key, self.store.secret = (
            self.credentials[f"AWS_{name}"] for name in ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY")
        )
        remotes.add_remote(self.other, self.name, self.store)
        remotes.replicate(self.old, remotes.rule(self.name, copy.name, ExistingObjectReplication={"Status": "Enabled"}))

    def test_rewind(self):
        self.restrict(self.bucket, self.store, COMMANDS["bucket rewind"])
        later = self.bucket.head_object(Key="secret")["LastModified"] + datetime.timedelta(seconds=1)
        eventually(
            lambda: datetime.datetime.now(datetime.UTC) > later + datetime.timedelta(seconds=1), "a second has passed"
        )
        self.put({"secret": b"2"})
        self.command("bucket", "rewind", self.name, "--to", later.isoformat())
        self.assert_kept("bucket rewind")

    def test_import_and_replication(self):
        self.restrict(self.old, self.other, OF_OBJECTS)
        copy = remotes.versioned(self.s3, self.name + "-copy")
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        for bucket in (self.bucket, copy):
            bucket.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        self.command("bucket", "import", self.name, "--from-profile", "old")
        self.assert_kept("bucket import")

        self.replicate(copy)
        eventually(lambda: copy.list_objects_v2()["KeyCount"], "it is replicated")
        self.assert_kept("replication", copy)

    def test_migrate(self):
        self.restrict(self.old, self.other, COMMANDS["migrate"])
        self.bucket.delete_bucket()
        self.assertIn("has not checked: quotas, limits", self.text("migrate", self.source, "--bucket", self.name))
        self.assert_kept("migrate")

    def test_transfer(self):
        self.restrict(self.bucket, self.store, COMMANDS["bucket transfer"] - {"default retention"})
        ringfort("bucket", "set", self.name, "--lock", "governance", "--retention", "1d", "--data", self.store.data)
        key = ringfort_json("user", "create", "web:ann", "--role", ".admin", "--data", self.store.data)["key"]
        ringfort("bucket", "transfer", f"admin/{self.name}", "--to", "web", "--data", self.store.data)
        self.variables |= {
            "AWS_ACCESS_KEY_ID": "web:ann",
            "AWS_SECRET_ACCESS_KEY": key,
            "ST_USER": "web:ann",
            "ST_KEY": key,
        }
        self.variables["ST_AUTH"] = self.credentials["ST_AUTH"]
        self.assert_kept("bucket transfer", s3.Bucket(s3.connect(self.store, "web:ann", key), self.name))


class BucketAccessTests(CommandTestCase):
    def status(self, path):
        return call(self.store.port, "GET", path).status

    def test_public_off_closes_whatever_had_opened_the_bucket(self):
        paths = [
            f"/{self.name}",
            f"/{self.name}/by-acl",
            f"/{self.name}/by-policy",
            f"/v1/AUTH_admin/{self.name}/other",
        ]
        self.bucket.put_object(Key="by-acl", Body=b"1", ACL="public-read")
        self.put({"by-policy": b"1", "other": b"1"})
        self.bucket.put_bucket_acl(ACL="public-read")
        self.store.client()("POST", f"/{self.name}", headers={"X-Container-Read": ".r:*,.rlistings"})
        grant = {
            "Effect": "Allow",
            "Principal": "*",
            "Action": "s3:GetObject",
            "Resource": f"arn:aws:s3:::{self.name}/by-policy",
        }
        denial = grant | {"Effect": "Deny", "Action": "s3:DeleteObject"}
        self.bucket.put_bucket_policy(Policy=json.dumps({"Statement": [grant, denial]}))
        self.assertEqual([self.status(path) for path in paths], [200] * 4)
        self.assertIn(b"by-policy", self.command("bucket", "set", self.name, "--public", "off").stderr)
        self.assertEqual([self.status(path) for path in paths], [403, 403, 403, 401])
        shown = self.json("bucket", "show", self.name)
        self.assertEqual((shown["public"], shown["policy"]["Statement"]), (False, [denial]))
        self.command("bucket", "set", self.name, "--public", "on")
        self.assertEqual([self.status(path) for path in paths[:2]], [403, 200])

    def test_a_change_of_dialect_hides_no_object(self):
        change = ("bucket", "set", self.name, "--dialect")
        self.put({"/a": b"with", "a": b"without", "//b": b"2"})
        self.bucket.put_object(Key="/c", Body=b"3", ACL="public-read", ServerSideEncryption="AES256")
        self.refused(f"{self.url}//a", *change, "minio")
        self.assertEqual(self.objects(), {"//b": b"2", "/a": b"with", "/c": b"3", "a": b"without"})
        self.assertNotIn("dialect", self.json("bucket", "show", self.name))
        self.bucket.delete_object(Key="a")
        self.assertEqual(self.json(*change, "minio")["dialect"], "minio")
        self.assertEqual(self.objects(), {"a": b"with", "b": b"2", "c": b"3"})
        self.assertEqual(self.bucket.head_object(Key="/c")["ServerSideEncryption"], "AES256")
        self.assertEqual(self.status(f"/{self.name}/c"), 403)
        self.refused("only be changed to MinIO's", *change, "s3")

    def test_a_change_of_dialect_escapes_no_restriction(self):
        change = ("bucket", "set", self.name, "--dialect", "minio")
        self.put({"/secret/a": b"1"})
        denial = {
            "Effect": "Deny",
            "Principal": "*",
            "Action": "s3:DeleteObject",
            "Resource": f"arn:aws:s3:::{self.name}//secret/*",
        }
        self.bucket.put_bucket_policy(Policy=json.dumps({"Statement": [denial]}))
        self.refused("policy or lifecycle names keys", *change)
        self.bucket.delete_bucket_policy()
        upload = self.bucket.create_multipart_upload(Key="/parts")["UploadId"]
        self.refused("unfinished upload", *change)
        self.bucket.abort_multipart_upload(Key="/parts", UploadId=upload)
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.refused("versions cannot be renamed", *change)
        self.assertEqual(self.objects(), {"/secret/a": b"1"})
