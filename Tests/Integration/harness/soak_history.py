"""A soak's snapshots, forks and conversions, of buckets that its workers write meanwhile."""

import json

from botocore.exceptions import ClientError

from harness.s3 import Bucket
from harness.soak_cluster import CONVERTED
from harness.soak_objects import S3Worker
from harness.soak_rounds import Rounds, Unavailable, Violation, empty, error_code, expect, within_deadline
from harness.torture_load import content

FORK_SOURCE = "X-Tigris-Fork-Source-Bucket"


class Conflict(Exception):
    """A response of 409: an earlier attempt has taken the name, or a full disk leaves no room for a conversion."""


def succeeded(response, what):
    if response.status == 409:
        raise Conflict(f"{what}: {response.body[:300]}")
    if response.status != 200:
        raise Violation(f"{what} says {response.status} {response.body[:300]}")
    return response


class SnapshotRounds(Rounds):
    """A snapshot shows each key's last write that was acknowledged before it began, or one begun before it ended."""

    feature = "bucket snapshots and forks"
    excused = (Conflict, Unavailable)
    pause_seconds = 10
    BUCKETS = ("plain", "versioned", CONVERTED)

    def round(self, name):
        self.parent, self.fork = self.BUCKETS[self.number % len(self.BUCKETS)], Bucket(self.s3, f"fork-{name}")
        workers = [worker for worker in self.cluster.workers if isinstance(worker, S3Worker)]
        floors = {key: key.acknowledged for worker in workers for key in worker.own if key.container == self.parent}
        taken = succeeded(self.s3.send("PUT", f"/{self.parent}?snapshots&name={name}"), "taking a snapshot")
        allowed = {key: key.allowed(floor) for key, floor in floors.items()}
        snapshot = Bucket(self.s3, json.loads(taken.body)["bucket"])
        self.check(snapshot, allowed)
        source = {FORK_SOURCE: self.parent, f"{FORK_SOURCE}-Snapshot": name}
        succeeded(self.s3.send("PUT", f"/{self.fork.name}", source), "forking")
        changed, deleted = self.random.sample(list(allowed), 2)
        body = self.body()
        self.fork.put_object(Key=changed.name, Body=body)
        self.fork.delete_object(Key=deleted.name)
        # Meanwhile the workers replace what only the snapshot then holds.
        self.ending.wait(5)
        self.check(snapshot, allowed)
        if self.number % 2:
            # The fork is now filled in the background.
            self.delete_snapshots()
        self.check(self.fork, {key: numbers for key, numbers in allowed.items() if key not in (changed, deleted)})
        expect(self.fork.get_object(Key=changed.name)["Body"], body, "the fork's own object")
        expect(error_code(self.fork.get_object, Key=deleted.name), "NoSuchKey", "the fork's deleted object")

    @staticmethod
    def check(bucket, allowed):
        for key, numbers in allowed.items():
            what = f"{bucket.name}/{key.name}"
            try:
                found = bucket.get_object(Key=key.name)
            except ClientError as error:
                may_be_absent = any(key.operations[number].kind == "DELETE" for number in numbers)
                if error.response["Error"]["Code"] == "NoSuchKey" and may_be_absent:
                    continue
                raise Violation(f"{what}, with the writes {numbers}: {error}") from None
            number = int(found["ResponseMetadata"]["HTTPHeaders"][S3Worker.NUMBER_HEADER.lower()])
            if number not in numbers:
                raise Violation(f"{what} gives {number}, which is not in {numbers}")
            expect(found["Body"], content(*key.operations[number][1:]), what)

    def delete_snapshots(self):
        """Whether there were none."""
        listed = succeeded(self.s3.send("GET", f"/{self.parent}?snapshots"), "listing the snapshots")
        names = [snapshot["name"] for snapshot in json.loads(listed.body)["snapshots"]]
        for name in names:
            self.s3.send("DELETE", f"/{self.parent}?snapshots&name={name}")
        return not names

    def sweep(self):
        def is_deleted():
            error_code(empty, bucket=self.fork)
            return error_code(self.fork.delete_bucket) in (None, "NoSuchBucket")

        within_deadline(is_deleted, f"{self.fork.name} is deleted")
        within_deadline(self.delete_snapshots, f"the snapshots of {self.parent} are deleted")


class ConversionRounds(Rounds):
    """The workers check their own objects. This one is written before the conversion, and so has to move."""

    feature = "conversions"
    excused = (Conflict, Unavailable)
    pause_seconds = 30
    POLICIES = ("Policy-0", "cold", "lz4")
    PATH = f"/{CONVERTED}?ringfort-storage-policy"

    def round(self, name):
        bucket, body = Bucket(self.s3, CONVERTED), self.random.randbytes(1_200_000)
        policy = self.POLICIES[self.number % len(self.POLICIES)]
        bucket.put_object(Key="moved", Body=body)
        succeeded(self.s3.send("PUT", self.PATH, {"x-ringfort-storage-policy": policy}), "converting")

        def has_ended():
            shown = json.loads(succeeded(self.s3.send("GET", self.PATH), "showing the conversion").body)
            expect(bucket.get_object(Key="moved")["Body"], body, f"the object that moves to {policy}")
            return shown["storagePolicy"] == policy and not shown["conversion"]

        within_deadline(has_ended, f"the conversion to {policy} ends")


KINDS = (SnapshotRounds, ConversionRounds)
