"""Access logs of buckets: who has asked for what, as objects in another bucket."""
# run.py: level=test part=s3

import json
import pathlib
import re
import time

from harness.ringfort import call, ringfort
from harness.s3 import Bucket, S3TestCase, connect
from harness.waiting import eventually

# Source: Amazon S3 User Guide, "Amazon S3 server access log format".
LINE = re.compile(
    r"(?P<owner>\S+) (?P<bucket>\S+) \[(?P<time>[^]]+)\] (?P<ip>\S+) (?P<requester>\S+) (?P<id>\S+) (?P<operation>\S+) "
    r'(?P<key>\S+) "(?P<uri>[^"]*)" (?P<status>\d+) (?P<error>\S+) (?P<sent>\S+) (?P<size>\S+) (?P<total>\S+) \S+ '
    r'(?P<referer>"[^"]*"|-) (?P<agent>"[^"]*"|-) (?P<version>\S+) \S+ (?P<signature>\S+) \S+ (?P<auth>\S+) (?P<host>\S+) - - -'
)


class LoggingTests(S3TestCase):
    uses_admin_account = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.store.stop()
        cls.store.arguments += ["--replicate-every", "1"]
        cls.store.start()
        ringfort("settings", "set", "--data", cls.store.data, "s3.log-seconds", "1")

    def setUp(self):
        super().setUp()
        self.s3.create_bucket(Bucket=self.name[:50] + "-logs")
        self.logs = Bucket(self.s3, self.name[:50] + "-logs")

    def allow(self, source=None, account="admin"):
        statement = {
            "Effect": "Allow",
            "Principal": {"Service": "logging.s3.amazonaws.com"},
            "Action": "s3:PutObject",
            "Resource": f"arn:aws:s3:::{self.logs.name}/in/*",
            "Condition": {
                "ArnLike": {"aws:SourceArn": f"arn:aws:s3:::{source or self.name}"},
                "StringEquals": {"aws:SourceAccount": f"AUTH_{account}"},
            },
        }
        self.logs.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))

    def log(self, prefix="in/", **options):
        enabled = {"TargetBucket": self.logs.name, "TargetPrefix": prefix, **options}
        self.bucket.put_bucket_logging(BucketLoggingStatus={"LoggingEnabled": enabled})

    def lines(self):
        keys = [row["Key"] for row in self.logs.list_objects_v2().get("Contents", [])]
        text = b"".join(self.logs.get_object(Key=key)["Body"].read() for key in keys).decode()
        found = [LINE.fullmatch(line) for line in text.splitlines()]
        self.assertNotIn(None, found, text)
        return [match.groupdict() for match in found]

    def test_what_was_asked_is_written_down(self):
        self.allow()
        self.log()
        self.put("a b", b"12345", ContentType="text/plain")
        self.get("a b", Range="bytes=1-2")
        self.assertRefused("NoSuchKey", self.bucket.get_object, Key="none")
        url = self.s3.generate_presigned_url("get_object", Params={"Bucket": self.name, "Key": "a b"})
        call(self.store.port, "GET", url.split(str(self.store.port))[1], headers={"User-Agent": 'x" 200 "y'})
        # The other API asks for the same objects.
        self.client("GET", f"/{self.name}/a%20b")
        lines = eventually(lambda: len(self.lines()) >= 5 and self.lines(), "all is written down")
        shown = {(line["operation"], line["key"], line["status"], line["error"], line["sent"]) for line in lines}
        self.assertLessEqual(
            {
                ("REST.PUT.OBJECT", "a%20b", "200", "-", "-"),
                ("REST.GET.OBJECT", "a%20b", "206", "-", "2"),
                (
                    "REST.GET.OBJECT",
                    "none",
                    "404",
                    "NoSuchKey",
                    shown and next(l["sent"] for l in lines if l["key"] == "none"),
                ),
                ("REST.GET.OBJECT", "a%20b", "200", "-", "5"),
            },
            shown,
        )
        self.assertEqual({line["ip"] for line in lines}, {"127.0.0.1"})
        self.assertEqual({line["size"] for line in lines if line["key"] == "a%20b"}, {"5"})
        signed = [line for line in lines if line["auth"] == "QueryString"]
        self.assertEqual([line["agent"] for line in signed], ['"x%22 200 %22y"'])
        self.assertNotIn("Signature", json.dumps(lines))
        self.bucket.put_bucket_logging(BucketLoggingStatus={})
        self.assertNotIn("LoggingEnabled", self.bucket.get_bucket_logging())

    def test_only_where_the_target_wants_it(self):
        self.assertRefused("AccessDenied", self.log)
        self.allow()
        self.assertRefused("AccessDenied", self.log, prefix="elsewhere/")
        self.log()
        enabled = self.bucket.get_bucket_logging()["LoggingEnabled"]
        self.assertEqual((enabled["TargetBucket"], enabled["TargetPrefix"]), (self.logs.name, "in/"))
        itself = {"LoggingEnabled": {"TargetBucket": self.name, "TargetPrefix": ""}}
        self.assertRefused("InvalidArgument", self.bucket.put_bucket_logging, BucketLoggingStatus=itself)
        nowhere = {"LoggingEnabled": {"TargetBucket": "there-is-no-such-bucket", "TargetPrefix": ""}}
        self.assertRefused("InvalidTargetBucketForLogging", self.bucket.put_bucket_logging, BucketLoggingStatus=nowhere)
        self.logs.delete_bucket_policy()
        self.logs.put_bucket_acl(ACL="log-delivery-write")
        self.log("", TargetObjectKeyFormat={"PartitionedPrefix": {"PartitionDateSource": "EventTime"}})
        self.put("o")

        # The requests above may have been logged under the earlier prefix.
        def new_logs():
            return [row for row in self.logs.list_objects_v2().get("Contents", []) if not row["Key"].startswith("in/")]

        key = eventually(new_logs, "a log")[0]["Key"]
        self.assertRegex(
            key, rf"^AUTH_admin/us-east-1/{self.name}/\d{{4}}/\d\d/\d\d/\d{{4}}-\d\d-\d\d-\d\d-\d\d-\d\d-[0-9A-F]+$"
        )

    def test_another_account_needs_a_policy(self):
        theirs = Bucket(self.connect_other(), self.name[:50] + "-theirs")
        theirs.create_bucket()
        self.addCleanup(theirs.delete_bucket)
        status = {"LoggingEnabled": {"TargetBucket": self.logs.name, "TargetPrefix": "in/"}}
        self.logs.put_bucket_acl(ACL="log-delivery-write")
        self.assertRefused("AccessDenied", theirs.put_bucket_logging, BucketLoggingStatus=status)
        self.allow(theirs.name, self.other_account)
        theirs.put_bucket_logging(BucketLoggingStatus=status)

        def dropped():
            ringfort("workers", "run", "bucket-rules", "--wait", "--data", self.store.data, check=False)
            found = json.loads(ringfort("doctor", "--json", "--data", self.store.data, check=False).stdout)["findings"]
            messages = [finding["message"] for finding in found if finding["check"] == "access-log-dropped"]
            return "".join(message for message in messages if theirs.name in message)

        self.assertEqual(dropped(), "")
        # Only the ACL is left, as in a store that was upgraded.
        self.logs.delete_bucket_policy()
        self.assertIn(f"{self.logs.name} does not admit them", dropped())
        self.allow(theirs.name, self.other_account)
        self.assertEqual(dropped(), "")

    def test_a_deny_stops_the_log(self):
        def denials():
            found = json.loads(ringfort("doctor", "--json", "--data", self.store.data, check=False).stdout)["findings"]
            return "".join(finding["message"] for finding in found if finding["check"] == "rule-denied")

        def deny(bucket, principal, action, resource, **more):
            statement = {"Effect": "Deny", "Principal": principal, "Action": action, "Resource": resource, **more}
            bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))

        self.logs.put_bucket_acl(ACL="log-delivery-write")
        deny(self.logs, {"Service": "logging.s3.amazonaws.com"}, "s3:PutObject", f"arn:aws:s3:::{self.logs.name}/no/*")
        self.assertRefused("AccessDenied", self.log, prefix="no/")
        plain = {"StringNotEquals": {"s3:x-amz-server-side-encryption": "AES256"}}
        deny(self.logs, "*", "s3:PutObject", "*", Condition=plain)
        ringfort("user", "create", "--data", self.store.data, "admin:bob", "--key", "k", "--role", ".admin")
        bob = connect(self.store, "admin:bob", "k")
        self.addCleanup(bob.close)
        deny(self.bucket, {"AWS": "arn:aws:iam::AUTH_admin:user/bob"}, "s3:ListBucket", "*")
        enabled = {"TargetBucket": self.logs.name, "TargetPrefix": "bob/"}
        bob.put_bucket_logging(Bucket=self.name, BucketLoggingStatus={"LoggingEnabled": enabled})
        self.put("hidden")
        # Longer than a log waits for its delivery.
        time.sleep(3)
        eventually(lambda: "s3:ListBucket" in denials(), "doctor names the author's Deny", pause=0.3)
        self.log()
        self.put("shown")
        eventually(lambda: "shown" in [line["key"] for line in self.lines()], "the owner's log is delivered")
        self.assertNotIn("hidden", [line["key"] for line in self.lines()])
        deny(self.logs, {"Service": "logging.s3.amazonaws.com"}, "s3:PutObject", "*")
        eventually(lambda: "s3:PutObject" in denials(), "doctor names the target's Deny", pause=0.3)
        self.logs.delete_bucket_policy()
        eventually(lambda: not denials(), "doctor is content", pause=0.3)

    def test_logs_wait_for_room_in_a_quota(self):
        self.allow()
        self.client("POST", f"/{self.logs.name}", headers={"X-Container-Meta-Quota-Bytes": "1"})
        self.log()
        self.put("kept")
        self.store.wait_for_log("exceeds quota", seconds=30)
        self.assertEqual(self.lines(), [])
        self.client("POST", f"/{self.logs.name}", headers={"X-Remove-Container-Meta-Quota-Bytes": "x"})
        eventually(lambda: "kept" in [line["key"] for line in self.lines()], "the log is delivered")

    def test_a_stop_loses_nothing(self):
        self.allow()
        self.log()
        ringfort("settings", "set", "--data", self.store.data, "s3.log-seconds", "600")
        self.addCleanup(ringfort, "settings", "set", "--data", self.store.data, "s3.log-seconds", "1")
        self.put("o")
        self.assertEqual(self.store.stop(), 0)
        self.store.start()
        self.assertIn("REST.PUT.OBJECT", {line["operation"] for line in self.lines()})

    def test_a_killed_node_delivers_its_logs_after_the_restart(self):
        self.allow()
        self.log()
        ringfort("settings", "set", "--data", self.store.data, "s3.log-seconds", "600")
        self.addCleanup(ringfort, "settings", "set", "--data", self.store.data, "s3.log-seconds", "1")
        # After a restart, the new period is certain to apply.
        self.store.stop()
        self.store.start()
        keys = ["first", "second", "last"]
        for key in keys:
            self.put(key)

        def files():
            return list(pathlib.Path(self.store.data, "access-logs").glob("*"))

        [saved] = eventually(lambda: [file for file in files() if b" last " in file.read_bytes()], "the log is saved")
        self.store.kill()
        with saved.open("ab") as file:
            file.write(b"AUTH_admin a torn li")
        self.store.start()
        eventually(lambda: not saved.exists(), "the log is delivered")
        self.assertEqual([line["key"] for line in self.lines() if line["operation"] == "REST.PUT.OBJECT"], keys)
