"""`ringfort bucket snapshot`, `bucket fork` and `schedule --bucket`, on a store without the cloud."""
# run.py: level=ci part=s3

import json
import types
import unittest

from harness import s3
from harness.barriers import run_workers
from harness.command_user import Terminal
from harness.object_commands import CommandTestCase, Relay, document, error
from harness.operating import s3_client
from harness.ringfort import ringfort

BEFORE = {"a/1": b"one", "a/2": b"two", "a/2b": b"other", "b": b"bee"}
ODD = "new \x1b[2J&="


class SnapshotCommandTests(CommandTestCase):
    def snapshot(self, verb, *arguments, **options):
        return self.json("bucket", "snapshot", verb, self.name, *arguments, **options)

    def schedule(self, *arguments):
        return self.json("schedule", *arguments, "--bucket", self.name)

    def names(self):
        return [snapshot["name"] for snapshot in self.snapshot("list")["snapshots"]]

    def use_the_buckets_key(self):
        """Later commands have a key with only the statement that this returns."""
        keys = self.variables["AWS_ACCESS_KEY_ID"], self.variables["AWS_SECRET_ACCESS_KEY"]
        iam = s3_client(self.store.port, *keys, "iam")
        statement = {"Effect": "Allow", "Action": "s3:*", "Resource": f"arn:aws:s3:::{self.name}*"}
        iam.create_user(UserName=self.name)
        policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        iam.put_user_policy(UserName=self.name, PolicyName="all", PolicyDocument=policy)
        key = iam.create_access_key(UserName=self.name)["AccessKey"]
        self.variables |= {"AWS_ACCESS_KEY_ID": key["AccessKeyId"], "AWS_SECRET_ACCESS_KEY": key["SecretAccessKey"]}
        return statement

    def report(self):
        """The first pass counts the space, and the second compares it with the limit."""
        for _ in range(2):
            ringfort("workers", "run", "snapshots", "--wait", "--data", self.store.data, check=False)
        return ringfort("doctor", "--data", self.store.data, check=False)

    def take_and_damage(self):
        self.put(BEFORE)
        self.assertEqual(self.snapshot("create", "good")["bucket"], f"{self.name}--at-good")
        self.put({"a/1": b"bad", "a/2b": b"bad", "b": b"bad", ODD: b"new"})
        self.bucket.delete_object(Key="a/2")
        return self.objects()

    def test_fork_takes_the_segments_along(self):
        self.assertNotIn(b"segments", self.command("bucket", "fork", self.name, f"{self.name}-f").stderr)
        self.assertEqual(self.store.client()("PUT", f"/{self.name}_segments").status, 201)
        self.assertNotIn(b"segments", self.command("bucket", "fork", self.name, f"{self.name}-g").stderr)
        self.assertEqual(self.store.client()("HEAD", f"/{self.name}-g_segments").status, 204)

    def test_read_compare_and_fork(self):
        self.take_and_damage()
        self.command("cp", "-r", f"{self.url}--at-good/", "back")
        self.assertEqual(self.files("back"), BEFORE)
        self.refused("read-only", "rm", f"{self.url}--at-good/b")
        changes = [(row["key"], row["change"]) for row in self.snapshot("diff", "good", "--prefix", "a/")]
        self.assertEqual(changes, [("a/1", "modified"), ("a/2", "deleted"), ("a/2b", "modified")])
        text = self.text("bucket", "snapshot", "diff", self.name, "good")
        self.assertEqual((len(text.splitlines()), "\x1b" in text), (5, False))

        self.json("bucket", "fork", self.name, f"{self.name}-f", "--snapshot", "good")
        self.refused("already exists", "bucket", "fork", self.name, f"{self.name}-f")
        self.refused("has no snapshot typo", "bucket", "fork", self.name, f"{self.name}-g", "--snapshot", "typo")
        self.command("cp", f"{self.url}--at-good/a/1", f"{self.url}-f/b")
        self.command("cp", "-r", f"{self.url}-f/", "fork")
        self.assertEqual(self.files("fork"), BEFORE | {"b": b"one"})
        self.assertIn(f"{self.name}-f is a fork of good.", self.text("bucket", "snapshot", "list", self.name))
        self.assertEqual(self.json("bucket", "show", f"{self.name}-f")["fork_of"], self.name)
        self.assertNotIn("fork_of", self.json("bucket", "show", self.name))
        done = ringfort("verify", f"AUTH_admin/{self.name}--at-good", "--data", self.store.data, check=False)
        self.assertIn(f"with its bucket: verify AUTH_admin/{self.name}", done.stderr)

    def test_restore_an_object_a_folder_and_the_bucket_and_undo_it(self):
        damaged = self.take_and_damage()
        plan = self.snapshot("restore", "good", "--key", "a/2", "--dry-run")
        self.assertEqual(plan, [{"key": "a/2", "action": "restore", "size": 3}])
        self.refused("must not be empty", "bucket", "snapshot", "restore", self.name, "good", "--prefix", "", status=64)
        question = Terminal(self, "bucket", "snapshot", "restore", self.name, "good")
        self.assertEqual(question.expect("restore 4 object(s) and delete 1").expect("[y/N]", "n\n").finish(), 1)
        self.assertEqual((self.objects(), self.names()), (damaged, ["good"]))

        undo = self.snapshot("restore", "good", "--key", "a/2")["undo"]
        self.assertEqual(self.objects(), damaged | {"a/2": b"two"})
        self.snapshot("restore", "good", "--prefix", "a/")
        self.assertEqual(self.objects(), BEFORE | {"b": b"bad", ODD: b"new"})
        self.snapshot("restore", "good", "--keep-new")
        self.assertEqual(self.objects(), BEFORE | {ODD: b"new"})
        self.assertIn("deleted 1", self.text("bucket", "snapshot", "restore", self.name, "good"))
        self.assertEqual(self.objects(), BEFORE)
        for option, known in (("--key", "a/2"), ("--prefix", "a/")):
            self.assertEqual(self.snapshot("restore", "good", option, known)["restored"], 0)
        for words in (("--key", "a/"), ("--prefix", "typo"), ("--key", "typo", "--dry-run")):
            self.refused("neither the snapshot nor", "bucket", "snapshot", "restore", self.name, "good", *words)
        self.snapshot("restore", undo)
        self.assertEqual(self.objects(), damaged)

    def test_a_restore_whose_response_is_lost_has_one_undo(self):
        damaged = self.take_and_damage()
        relay = self.enterContext(Relay(self.store.port))

        def lose_first_response(request):
            if request.command == "POST":
                relay.inject(lambda request: None)
                return request.forward() and error(503, "SlowDown")

        relay.inject(lose_first_response)
        self.variables["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{relay.server_port}"
        undo = self.snapshot("restore", "good")["undo"]
        self.assertEqual((self.objects(), self.names()), (BEFORE, ["good", undo]))
        self.snapshot("restore", undo)
        self.assertEqual(self.objects(), damaged)

    def test_lock_and_delete(self):
        self.snapshot("create", "locked", "--lock-until", "2d")
        free = self.snapshot("create")["name"]
        self.refused("locked until", "bucket", "snapshot", "delete", self.name, "locked")
        self.refused("locked until", "bucket", "snapshot", "lock", self.name, "locked", "--until", "1d")
        self.refused("such as 30d", "bucket", "snapshot", "lock", self.name, free, "--until", "30", status=64)
        self.assertEqual(self.snapshot("lock", "locked", "--until", "2090-01-31")["locked_until"][:10], "2090-01-31")
        self.refused("has snapshots", "bucket", "delete", self.name)
        self.snapshot("delete", free)
        self.assertEqual(self.names(), ["locked"])

    def test_another_store_gets_no_request_that_it_could_misread(self):
        with Relay(self.store.port) as relay:
            relay.inject(lambda request: document(b"<ListBucketResult/>"))
            self.variables["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{relay.server_port}"
            for command in (("bucket", "snapshot", "delete", self.name, "a"), ("bucket", "fork", self.name, "new")):
                self.refused("no snapshots of buckets", *command)
            self.refused("no snapshots of buckets", "schedule", "delete", "a", "--bucket", self.name)
            self.assertEqual({request.command for request in relay.requests}, {"GET"})

    def test_a_schedule_prunes_only_its_own_snapshots(self):
        create = ("schedule", "create", "yearly", "--snapshot", "--bucket", self.name, "--at", "02:30")
        self.refused("at least one of --keep-last", *create, status=64)
        self.refused("--keep-daily must be from 0 to 1000", *create, "--keep-daily", "1001", status=64)
        self.refused("Europe/Dublin", *create, "--keep-last", "1", "--time-zone", "IST")
        self.refused("the limit is 150", *create, "--keep-daily", "150")
        self.json(*create, "--keep-last", "2", "--on", "sat-sun", "--time-zone", "Europe/Dublin")
        self.refused("already has a schedule", *create, "--keep-last", "1")
        change = ("schedule", "set", "yearly", "--bucket", self.name)
        self.refused("at least one of --keep-last", *change, "--keep-last", "0")
        self.assertEqual(self.schedule("pause", "yearly")["next_run"], None)
        self.snapshot("create", "mine")
        taken = [self.schedule("run", "yearly")["name"] for _ in range(3)]
        self.assertEqual(self.names(), ["mine", *taken[1:]])

        changed = self.schedule("set", "yearly", "--rename", "short", "--keep-last", "1", "--lock-days", "1")
        self.assertEqual((changed["days"], changed["time_zone"]), (["sat", "sun"], "Europe/Dublin"))
        self.assertIn(changed, self.json("schedule", "list", "--all-buckets"))
        locked = [self.schedule("run", "short")["name"] for _ in range(2)]
        self.assertEqual(self.names(), ["mine", *locked])
        self.assertEqual(self.schedule("resume", "short")["status"], "active")
        self.schedule("delete", "short")
        self.assertEqual((self.schedule("list"), self.names()), ([], ["mine", *locked]))

    def test_doctor_reports_a_failed_run(self):
        self.take_and_damage()
        self.schedule("create", "daily", "--snapshot", "--at", "02:30", "--keep-last", "2")
        taken = [self.schedule("run", "daily")["name"] for _ in range(2)]
        self.schedule("set", "daily", "--keep-last", "1")
        run_workers(self.store, "snapshots")
        swift, quota = self.store.client(), "X-Container-Meta-Quota-Snapshot-Bytes"
        self.schedule("create", "other", "--snapshot", "--at", "03:30", "--keep-last", "1")
        swift("POST", f"/{self.name}", headers={quota: "1"})
        self.refused("their limit is 1", "schedule", "run", "other", "--bucket", self.name)
        self.refused("their limit is 1", "schedule", "run", "daily", "--bucket", self.name)
        self.assertEqual(self.names(), ["good", taken[1]])
        self.assertIn("their limit is 1", self.text("schedule", "list", "--bucket", self.name))
        report = self.report().stdout
        for text in ("failed: daily of AUTH_admin/{}", "failed: other of AUTH_admin/{}", "{} takes no new snapshots"):
            self.assertIn(text.format(self.name), report)
        swift("POST", f"/{self.name}", headers={quota: "1000000"})
        self.schedule("delete", "other")
        self.assertIn(f"schedule has failed: daily of AUTH_admin/{self.name}", self.report().stdout)
        self.schedule("run", "daily")
        self.assertNotIn("schedule has failed", self.report().stdout)

    def test_a_key_that_exceeds_the_limit_is_reported_and_costs_no_snapshot(self):
        self.store.client()("POST", f"/{self.name}", headers={"X-Container-Meta-Quota-Bytes": "20"})
        self.schedule("create", "daily", "--snapshot", "--at", "02:30", "--keep-last", "1")
        self.put(BEFORE)
        good, owner = self.schedule("run", "daily")["name"], dict(self.variables)
        self.use_the_buckets_key()
        for name in ("first", "second"):
            self.command("rm", "-r", self.url)
            self.command("cp", "-", f"{self.url}/junk", stdin=bytes(6))
            self.snapshot("create", name)
        self.command("rm", "-r", self.url)

        self.variables = owner
        self.report()
        self.refused("their limit is 20", "schedule", "run", "daily", "--bucket", self.name)
        found = self.report()
        self.assertIn(f"{self.name} takes no new snapshots", found.stdout)
        self.assertEqual((found.returncode, self.names()), (1, [good, "first", "second"]))
        self.snapshot("restore", good)
        self.assertEqual(self.objects(), BEFORE)
        for name in ("first", "second"):
            self.snapshot("delete", name)
        self.assertNotIn("takes no new snapshots", self.report().stdout)
        self.schedule("run", "daily")

    def test_the_buckets_own_key_cannot_thin_out_its_snapshots(self):
        self.schedule("create", "daily", "--snapshot", "--at", "02:30", "--keep-last", "2")
        self.put(BEFORE)
        name = self.schedule("run", "daily")["name"]
        owner, schedules = dict(self.variables), self.schedule("list")
        statement = self.use_the_buckets_key()
        other = ("create", "other", "--snapshot", "--at", "*:00", "--keep-last", "100")
        for words in (
            ("set", "daily", "--keep-last", "1"),
            *((verb, "daily") for verb in ("run", "pause", "delete")),
            other,
        ):
            self.refused("AccessDenied", "schedule", *words, "--bucket", self.name)
        self.refused("AccessDenied", "bucket", "snapshot", "delete", self.name, name)
        self.command("rm", "-r", "--versions", self.url)
        denial = {
            "Statement": [
                statement
                | {
                    "Effect": "Deny",
                    "Principal": "*",
                    "Resource": [f"arn:aws:s3:::{self.name}{end}" for end in ("", "/*")],
                }
            ]
        }
        client = s3.connect(types.SimpleNamespace(credentials=lambda: self.variables))
        client.put_bucket_policy(Bucket=self.name, Policy=json.dumps(denial), ConfirmRemoveSelfBucketAccess=True)

        self.variables = owner
        self.assertEqual(self.schedule("list"), schedules)
        self.assertEqual(len(self.snapshot("diff", name)), 4)
        self.assertEqual(len(self.snapshot("restore", name, "--remove-policy", "--dry-run")), 4)
        restore = Terminal(self, "bucket", "snapshot", "restore", self.name, name, "--remove-policy")
        restore.expect("[y/N]", "y\n").expect("Removed the bucket's policy")
        self.assertEqual(restore.finish(), 0)
        self.assertEqual(self.objects(), BEFORE)


if __name__ == "__main__":
    unittest.main()
