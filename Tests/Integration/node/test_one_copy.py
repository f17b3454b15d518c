"""A store with one copy: disks that are replaced, late, lost or damaged."""
# run.py: level=ci part=store

import contextlib
import json
import os
import shutil
import unittest

from botocore.exceptions import ClientError
from harness.nodes import Node
from harness.operating import run, scratch_directory
from harness.ringfort import ringfort
from harness.s3 import connect
from harness.waiting import eventually

BUCKETS = [f"bucket-{number}" for number in range(12)]


class OneCopyTests(unittest.TestCase):
    def start(self, disks):
        self.scratch = scratch_directory(self.addCleanup)
        self.disks = [self.scratch / name for name in disks]
        options = [word for disk in self.disks for word in ("--device", disk)]
        for disk in self.disks:
            disk.mkdir()
        self.node = Node(self.scratch, "one")
        self.addCleanup(self.node.kill)
        self.node.up("--replicas", 1, *options)
        self.s3 = connect(self.node, retries={"total_max_attempts": 1})
        self.addCleanup(self.s3.close)
        for bucket in BUCKETS:
            self.s3.create_bucket(Bucket=bucket)
            self.s3.put_object(Bucket=bucket, Key="key", Body=f"body of {bucket}.".encode())

    def command(self, *words):
        return ringfort(*words, "--data", self.node.data)

    def refusal(self, *words):
        done = run(*words, "--data", self.node.data)
        self.assertEqual(done.returncode, 1, done.stdout)
        return done.stderr

    def settle(self):
        self.command("rebalance", "status", "--watch", "--timeout", 55)

    def problems(self):
        findings = json.loads(run("doctor", "--json", "--data", self.node.data).stdout)["findings"]
        return {one["check"]: one["fix"] for one in findings if one["severity"] == "problem"}

    def read(self, bucket, key="key"):
        try:
            return self.s3.get_object(Bucket=bucket, Key=key)["Body"].read().decode()
        except ClientError as error:
            return error.response["ResponseMetadata"]["HTTPStatusCode"]

    def listed(self, bucket):
        return [one["Key"] for one in self.s3.list_objects_v2(Bucket=bucket).get("Contents", [])]

    def assert_whole(self, buckets=BUCKETS):
        self.assertEqual([self.read(name) for name in buckets], [f"body of {name}." for name in buckets])
        self.assertEqual([self.listed(name) for name in buckets], [["key"]] * len(buckets))
        self.assert_writable()

    def assert_writable(self):
        for number in range(8):
            self.s3.create_bucket(Bucket=f"new-{number}")
            self.assertEqual(self.read(f"new-{number}"), 404)
            self.s3.put_object(Bucket=f"new-{number}", Key="key", Body=b"1", IfNoneMatch="*")
            self.s3.delete_object(Bucket=f"new-{number}", Key="key")

    def stored_on(self, disk, names):
        """Those of the names whose body the disk has."""
        log = b"".join(segment.read_bytes()[: 1 << 20] for segment in self.disks[disk].glob("log/*.segment"))
        return [name for name in names if f"body of {name}.".encode() in log]

    def flip(self, bucket, in_header, disk=0):
        """Changes one bit of the object's record, while the node is down."""
        for segment in self.disks[disk].glob("log/*.segment"):
            with open(segment, "r+b") as file:
                contents = file.read(1 << 20)
                if (place := contents.find(f"body of {bucket}.".encode())) >= 0:
                    place = contents.rfind(b"RFDO", 0, place) + 40 if in_header else place
                    file.seek(place)
                    return file.write(bytes([contents[place] ^ 1]))
        self.fail("the record is not in the log")

    def test_replacing_the_only_disk_is_refused_and_the_advice_moves_the_data(self):
        self.start(["a"])
        larger = self.scratch / "larger"
        larger.mkdir()
        refusal = self.refusal("device", "replace", "a", "--with", larger)
        self.assertRegex(refusal, r"(?s)partitions of policy Policy-0 lose their last copy.*device add.*device drain")
        self.command("device", "add", larger)
        self.command("device", "drain", "a")
        self.settle()
        self.command("device", "remove", "a")
        self.disks[0].rename(self.scratch / "unplugged")
        self.assert_whole()
        self.assertEqual(self.problems(), {})

    def change_while_paused(self, *words):
        self.command("device", *words)

        def serves(bucket):
            with contextlib.suppress(ClientError):
                self.s3.put_object(Bucket=bucket, Key="new", Body=b"1")
                return (self.read(bucket), self.listed(bucket)) == (f"body of {bucket}.", ["key", "new"])

        status = self.node.status
        eventually(lambda: status()["nodes"][0]["map_version"] == status()["map_version"], "the node has the map")
        eventually(lambda: all(map(serves, BUCKETS)), "the listings have moved")

    def test_a_paused_rebalance_does_not_stop_the_store(self):
        self.start(["a"])
        (self.scratch / "b").mkdir()
        self.command("rebalance", "pause")
        self.command("device", "add", self.scratch / "b")
        self.change_while_paused("drain", "a")

    def test_a_disk_that_is_paused_while_it_gives_listings_away_takes_others(self):
        self.start(["a", "b"])
        (self.scratch / "c").mkdir()
        self.command("rebalance", "pause")
        self.change_while_paused("add", self.scratch / "c")
        self.change_while_paused("drain", "b")

    def test_an_empty_mount_point_waits_for_its_disk_which_then_serves(self):
        self.start(["a", "b"])
        self.node.stop()
        self.disks[1].rename(self.scratch / "unmounted")
        self.disks[1].mkdir()
        self.node.start()
        self.assertEqual({self.read(name) for name in BUCKETS} & {404, 503}, {503})
        self.assertIn("device-missing", self.problems())
        self.assertEqual(list(self.disks[1].iterdir()), [])
        (self.scratch / "unmounted").replace(self.disks[1])
        eventually(lambda: 503 not in map(self.read, BUCKETS), "the disk serves")
        self.assert_whole()
        self.settle()
        self.assertEqual(self.problems(), {})

    def test_the_rest_is_served_after_a_lost_disk_is_given_up(self):
        self.start(["a", "b"])
        self.node.stop()
        survivors = self.stored_on(0, BUCKETS)
        shutil.rmtree(self.disks[1])
        self.node.start()
        self.assertIn("--force", self.refusal("device", "replace", "b", "--with", self.scratch / "new"))
        self.assertIn("lose their last copy", self.command("device", "remove", "b", "--force").stderr)
        self.settle()
        self.command("bucket", "repair", "--all")
        for name in survivors:
            self.s3.create_bucket(Bucket=name)
        self.assert_whole(survivors)
        self.assertEqual(self.problems(), {})

    def test_a_record_that_has_lost_its_name_costs_only_itself(self):
        self.start(["a"])
        self.node.kill()
        self.flip(BUCKETS[3], in_header=True)
        self.node.start()
        self.assert_whole(BUCKETS[:3] + BUCKETS[4:])
        self.assertIn("device accept-loss", self.problems()["records-lost"])
        self.node.stop()
        self.node.start()
        self.assertIn("records-lost", self.problems())
        self.assertRegex(self.command("device", "accept-loss", "a").stdout, rf"(?s){BUCKETS[3]}.*key")
        self.assertEqual((self.read(BUCKETS[3]), self.listed(BUCKETS[3])), (404, []))
        self.node.stop()
        self.node.start()
        self.assertEqual(self.problems(), {})
        self.assertIn("no loss", self.refusal("device", "accept-loss", "a"))

    def test_a_damaged_object_holds_up_further_replicas_until_its_loss_is_accepted(self):
        self.start(["a"])
        self.node.stop()
        self.flip(BUCKETS[3], in_header=False)
        self.node.start()
        self.assertEqual(self.read(BUCKETS[3]), 503)
        self.command("policy", "set", "Policy-0", "--replicas", 2)
        (self.scratch / "b").mkdir()
        self.command("device", "add", self.scratch / "b")
        eventually(lambda: "device accept-loss" in self.problems().get("object-lost", ""), "doctor names the command")
        self.assertIn(f"Gave up AUTH_admin/{BUCKETS[3]}/key.", self.command("device", "accept-loss", "a").stdout)
        self.settle()
        self.assertEqual((self.read(BUCKETS[3]), self.listed(BUCKETS[3])), (404, []))
        self.assert_whole(BUCKETS[:3] + BUCKETS[4:])
        self.assertEqual(self.problems(), {})

    def test_accepting_the_loss_of_a_converted_body_names_its_object(self):
        self.start(["a"])
        self.command("policy", "create", "other", "--replicas", 1)
        self.command("bucket", "set", BUCKETS[0], "--storage-policy", "other", "--no-wait")
        self.s3.put_object(Bucket=BUCKETS[0], Key="large", Body=os.urandom(1_200_000))
        self.node.stop()
        (body,) = self.disks[0].glob("blobs/*/*")
        with body.open("r+b") as file:
            file.write(b"damage")
        self.node.start()
        run("verify", f"AUTH_admin/{BUCKETS[0]}", "--data", self.node.data)
        eventually(lambda: "object-lost" in self.problems(), "doctor reports the loss")
        self.assertIn(f"Gave up AUTH_admin/{BUCKETS[0]}/large.", self.command("device", "accept-loss", "a").stdout)

    def test_accepting_the_loss_of_one_disk_fails_while_another_has_one(self):
        self.start(["a", "b"])
        # Placement differs from store to store. With so many objects, each disk has some.
        for number in range(40):
            self.s3.put_object(Bucket=BUCKETS[0], Key=f"k{number}", Body=f"body of k{number}.".encode())
        self.node.stop()
        keys = [self.stored_on(disk, [f"k{number}" for number in range(40)])[0] for disk in (0, 1)]
        for disk, key in enumerate(keys):
            self.flip(key, in_header=False, disk=disk)
        nameless = self.stored_on(0, [f"k{number}" for number in range(40)])[1]
        self.flip(nameless, in_header=True)
        shutil.rmtree(self.disks[0] / "index")
        self.node.start()
        self.assertEqual([self.read(BUCKETS[0], key) for key in keys], [503, 503])
        eventually(lambda: self.problems().get("object-lost", "").count("accept-loss") == 2, "doctor names both disks")

        done = run("device", "accept-loss", "a", "--data", self.node.data)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, rf"(?s)^Gave up AUTH_admin/{BUCKETS[0]}/{keys[0]}\.\n.*Removed .* {nameless}\n")
        self.assertRegex(done.stderr, rf"(?s)some losses remain\. 1 object.*/{keys[1]}\..*accept-loss one/b ")
        self.assertEqual([self.read(BUCKETS[0], key) for key in keys], [404, 503])

        self.assertIn("Accepted the loss on b.", self.command("device", "accept-loss", "b").stdout)
        self.assertEqual([self.read(BUCKETS[0], key) for key in keys], [404, 404])
        self.assertEqual(set(self.listed(BUCKETS[0])) & set(keys), set())
        self.assertEqual(self.problems(), {})
