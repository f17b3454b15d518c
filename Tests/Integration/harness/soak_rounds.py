"""Loads of a soak that create something under a new name, check it and remove it, again and again.

New names show what a node remembers about things that are gone, which a fixed set of keys cannot.
"""

import hashlib
import http.client
import json
import random
import subprocess
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

import botocore.exceptions
from botocore.exceptions import ClientError

from harness.alert_receivers import Webhook
from harness.remotes import replicate, rule, versioned
from harness.ringfort import call, ringfort
from harness.s3 import Bucket
from harness.soak_cluster import repeat
from harness.waiting import eventually

# For background work, while faults go on.
DEADLINE_SECONDS = 600
# Bodies that get a file, more than a segment of those that go into the log, and many records.
BURST_SIZES = [1_200_000] * 16 + [200_000] * 60 + [100] * 100
BROKEN_CONNECTION = (
    botocore.exceptions.ConnectionError,
    botocore.exceptions.HTTPClientError,
    botocore.exceptions.IncompleteReadError,
)


class Violation(Exception):
    """No fault excuses this."""


class Unavailable(Exception):
    """A response of 500 or above."""


def expect(found, wanted, what):
    if found != wanted:
        if isinstance(found, bytes):
            same = next((i for i, (a, b) in enumerate(zip(found, wanted, strict=False)) if a != b), "the end")
            raise Violation(f"{what} has {len(found)} of {len(wanted)} bytes, and differs at {same}")
        raise Violation(f"{what} is {found!r}, not {wanted!r}")


def within_deadline(check, what):
    try:
        return eventually(check, what, DEADLINE_SECONDS, pause=2)
    except AssertionError as error:
        raise Violation(error) from None


def error_code(operation, **arguments):
    """None if it succeeds."""
    try:
        operation(**arguments)
        return None
    except ClientError as error:
        return error.response["Error"]["Code"]


class PatientS3:
    """A boto3 client that repeats a request at any of `nodes()` until one serves it. Bodies come as bytes."""

    def __init__(self, cluster, nodes):
        self.cluster, self.nodes = cluster, nodes

    def __getattr__(self, operation):
        def attempt(arguments):
            try:
                response = getattr(self.cluster.clients[random.choice(self.nodes())], operation)(**arguments)
            except ClientError as error:
                if error.response["ResponseMetadata"]["HTTPStatusCode"] >= 500:
                    raise Unavailable(error) from None
                raise
            return response | ({"Body": response["Body"].read()} if "Body" in response else {})

        return lambda **arguments: repeat(lambda: attempt(arguments), (Unavailable, *BROKEN_CONNECTION))

    def send(self, method, path, headers=None):
        """A request to a member that boto3 does not know."""

        def attempt():
            node = random.choice(self.nodes())
            signed = self.cluster.sign(node, method, path, None, headers or {})
            try:
                response = call(node.port, method, path, None, signed, host=node.host)
            except (OSError, http.client.HTTPException) as error:
                raise Unavailable(f"{method} {path}: {error!r}") from None
            if response.status >= 500:
                raise Unavailable(f"{method} {path}: {response.status} {response.body[:300]}")
            return response

        return repeat(attempt, Unavailable)


class Rounds(threading.Thread):
    """The first round comes before any fault, and the last after all of them."""

    feature = ""
    pause_seconds = 3
    # The failures of a round that a fault excuses.
    excused = ()

    def __init__(self, soak):
        super().__init__(daemon=True)
        self.soak, self.cluster, self.tally = soak, soak.cluster, soak.tally
        self.random = random.Random(f"{soak.seed} {self.feature}")
        self.s3 = PatientS3(self.cluster, self.cluster.sound_members)
        self.number, self.interrupted, self.ending = 0, 0, threading.Event()

    def prepare(self):
        """Before the first round."""

    def round(self, name):
        raise NotImplementedError

    def sweep(self):
        """Removes what a round has left, however it has ended."""

    def run(self):
        try:
            self.prepare()
            was_excused = self.attempt(())
            self.soak.is_disturbed.wait()
            while not self.ending.wait(self.pause_seconds):
                was_excused = self.attempt(self.excused)
            if was_excused:
                self.soak.is_recovered.wait()
                self.attempt(())
        except Violation as violation:
            self.tally.violation(f"{self.feature}, round {self.number}: {violation}")
        except Exception:
            self.tally.violation(f"{self.feature}, round {self.number}: {traceback.format_exc(limit=-4)}")

    def attempt(self, excused):
        """Whether the round was interrupted."""
        self.number += 1
        try:
            self.round(f"round-{self.number}")
        except excused as error:
            self.interrupted += 1
            self.tally.say(f"{self.feature}, round {self.number} was interrupted: {error!r:.400}")
            self.sweep()
            return True
        self.sweep()
        self.soak.did(self.feature)
        return False

    def body(self):
        return self.random.randbytes(self.random.choice((100, 20_000, 200_000, 400_000)))

    def command(self, *words):
        def attempt():
            node = random.choice(self.cluster.sound_members())
            return json.loads(ringfort(*words, "--json", "--data", node.data).stdout)

        return repeat(attempt, (AssertionError, subprocess.TimeoutExpired))


def stored_versions(bucket):
    listing = bucket.list_object_versions()
    rows = listing.get("Versions", []) + listing.get("DeleteMarkers", [])
    return [{"Key": row["Key"], "VersionId": row["VersionId"]} for row in rows]


def empty(bucket):
    """A request that was repeated can have left several versions."""

    def is_empty():
        found = stored_versions(bucket)
        for version in found:
            bucket.delete_object(**version)
        return not found

    within_deadline(is_empty, f"the bucket {bucket.name} is empty")


def wait_for(bucket, version, exists):
    what = f"{version} {'arrives' if exists else 'is deleted'} at the other site"
    within_deadline(lambda: (error_code(bucket.head_object, **version) is None) == exists, what)


def burst(source, copy):
    """Fills the bounded buffers and pools of a site, which the light load of the rounds would do late in the run."""

    def write(number):
        key, body = f"burst/{number}", random.randbytes(BURST_SIZES[number])
        return {"Key": key, "VersionId": source.put_object(Key=key, Body=body)["VersionId"]}, body

    def check(version, body):
        wait_for(copy, version, True)
        expect(copy.get_object(**version)["Body"], body, f"the other site's {version}")

    with ThreadPoolExecutor(8) as pool:
        written = list(pool.map(write, range(len(BURST_SIZES))))
        list(pool.map(lambda pair: check(*pair), written))


class LockRounds(Rounds):
    """In a new bucket each time."""

    feature = "versions and object lock"

    def round(self, name):
        bucket = Bucket(self.s3, name)
        created = error_code(bucket.create_bucket, ObjectLockEnabledForBucket=True)
        assert created in (None, "BucketAlreadyOwnedByYou"), created
        retention = {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": time.time() + 86400}
        versions = []
        for lock in {"ObjectLockLegalHoldStatus": "ON"}, retention, {}:
            body = self.body()
            versions.append((bucket.put_object(Key="key", Body=body, **lock)["VersionId"], body, lock))
        expect(bucket.get_object(Key="key")["Body"], body, "the current version")
        bucket.delete_object(Key="key")
        expect(error_code(bucket.get_object, Key="key"), "NoSuchKey", "the response for a delete marker")
        for version, body, lock in versions:
            named = {"Key": "key", "VersionId": version}
            if lock:
                expect(error_code(bucket.delete_object, **named), "AccessDenied", f"the deletion of {version}")
            expect(bucket.get_object(**named)["Body"], body, f"version {version}")
        within_deadline(lambda: self.remove(bucket), f"the bucket {name} is deleted")

    @staticmethod
    def remove(bucket):
        for version in stored_versions(bucket):
            # A delete marker has no legal hold, and the deletion of the bucket shows any other failure.
            error_code(bucket.put_object_legal_hold, LegalHold={"Status": "OFF"}, **version)
            error_code(bucket.delete_object, BypassGovernanceRetention=True, **version)
        return error_code(bucket.delete_bucket) in (None, "NoSuchBucket")


class ExpiryRounds(Rounds):
    feature = "lifecycle and expiry"

    def prepare(self):
        self.bucket, self.kept = Bucket(self.s3, "expiring"), self.body()
        self.bucket.create_bucket()
        expiry = {"ID": "soak", "Status": "Enabled", "Filter": {"Prefix": "rule/"}, "Expiration": {"Days": 1}}
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [expiry]})
        self.bucket.put_object(Key="kept", Body=self.kept)

    def round(self, name):
        def keys():
            return [row["Key"] for row in self.bucket.list_objects_v2().get("Contents", [])]

        for number in range(5):
            self.bucket.put_object(Key=f"rule/{name}/{number}", Body=self.body())
            repeat(lambda n=number: self.put_expiring(f"header/{name}/{n}"), (OSError, http.client.HTTPException))
        within_deadline(lambda: set(keys()) <= {"kept"}, "the objects expire")
        for key in f"rule/{name}/0", f"header/{name}/0":
            expect(error_code(self.bucket.get_object, Key=key), "NoSuchKey", f"the response for {key}")
        expect(self.bucket.get_object(Key="kept")["Body"], self.kept, "the object that no rule covers")

    def put_expiring(self, key):
        cluster, node = self.cluster, random.choice(self.cluster.sound_members())
        headers = {"X-Auth-Token": cluster.token, "X-Delete-After": "5"}
        status = call(node.port, "PUT", f"{cluster.account}/expiring/{key}", b"brief", headers, host=node.host).status
        if status >= 500:
            raise ConnectionError(status)
        expect(status, 201, f"the status of the PUT of {key}")


class TransitionRounds(Rounds):
    """The workers replace most objects of this bucket before its rule has moved them."""

    feature = "transitions"
    pause_seconds = 30

    def round(self, name):
        bucket, body = Bucket(self.s3, "tiered"), self.body()
        bucket.put_object(Key="moved", Body=body)

        def has_moved():
            found = bucket.get_object(Key="moved")
            expect(found["Body"], body, "the object that moves")
            return found.get("StorageClass") == "COLD"

        within_deadline(has_moved, "the object moves to its storage class")


class ReplicationRounds(Rounds):
    feature = "replication to a site"

    def prepare(self):
        self.bucket = versioned(self.s3, "replicated")
        self.copy = versioned(PatientS3(self.cluster, lambda: [self.cluster.site]), "replicated")
        replicate(self.bucket, rule("offsite", "replicated"))
        burst(self.bucket, self.copy)

    def round(self, name):
        written = []
        for number in range(6):
            key, body = f"{name}/{number % 3}", self.body()
            written.append(({"Key": key, "VersionId": self.bucket.put_object(Key=key, Body=body)["VersionId"]}, body))
        for version, body in written:
            within_deadline(
                lambda version=version: self.bucket.head_object(**version).get("ReplicationStatus") == "COMPLETED",
                f"{version} is replicated",
            )
            expect(self.copy.get_object(**version)["Body"], body, f"the replica of {version}")

    def sweep(self):
        empty(self.bucket)
        empty(self.copy)


class LinkRounds(Rounds):
    """A new bucket, which is written at both linked sites and read at the other one."""

    feature = "site link"
    pause_seconds = 10

    def prepare(self):
        self.sites = [PatientS3(self.cluster, lambda node=node: [node]) for node in self.cluster.linked]
        east, west = (Bucket(site, "burst") for site in self.sites)
        east.create_bucket()
        burst(east, west)
        burst(west, east)

    def round(self, name):
        here, there = (Bucket(site, name) for site in self.random.sample(self.sites, 2))
        created = error_code(here.create_bucket)
        assert created in (None, "BucketAlreadyOwnedByYou"), created
        for source, copy in (here, there), (there, here):
            bodies = [self.body() for _ in range(3)]
            versions = [{"Key": "key", "VersionId": source.put_object(Key="key", Body=b)["VersionId"]} for b in bodies]
            for version, body in zip(versions, bodies, strict=True):
                wait_for(copy, version, True)
                expect(copy.get_object(**version)["Body"], body, f"the other site's {version}")
            copy.delete_object(**versions[0])
            wait_for(source, versions[0], False)

    def sweep(self):
        """A bucket comes back if the other site has versions of it, so each is emptied at both first."""

        def is_empty():
            buckets = [Bucket(site, row["Name"]) for site in self.sites for row in site.list_buckets()["Buckets"]]
            for bucket in buckets:
                error_code(empty, bucket=bucket)
            for bucket in buckets:
                error_code(bucket.delete_bucket)
            return not buckets

        within_deadline(is_empty, "the linked sites have no buckets")


class NotificationRounds(Rounds):
    feature = "notifications"

    def prepare(self):
        self.webhook = Webhook(self.soak.cleanups.callback, f"{self.soak.network.network}.254")
        self.cluster.members[0].run("settings", "set", "notifications.targets", f"hook={self.webhook.url}")
        self.bucket = Bucket(self.s3, "watched")
        self.bucket.create_bucket()
        topic = {"TopicArn": "arn:aws:sns:us-east-1:admin:hook", "Events": ["s3:ObjectCreated:*", "s3:ObjectRemoved:*"]}
        self.bucket.put_bucket_notification_configuration(NotificationConfiguration={"TopicConfigurations": [topic]})

    def round(self, name):
        body = self.body()
        self.bucket.put_object(Key=name, Body=body)
        created = within_deadline(lambda: self.event("ObjectCreated", name), f"the event for the PUT of {name} arrives")
        expect((created["size"], created["eTag"]), (len(body), hashlib.md5(body).hexdigest()), "the event's object")
        self.bucket.delete_object(Key=name)
        within_deadline(lambda: self.event("ObjectRemoved", name), f"the event for the DELETE of {name} arrives")
        self.webhook.received.clear()

    def event(self, kind, key):
        records = [record for message in list(self.webhook.received) for record in message.get("Records", [])]
        objects = [record["s3"]["object"] for record in records if kind in record["eventName"]]
        return next((found for found in objects if found["key"] == key), None)


class AuditRounds(Rounds):
    feature = "audit log"
    pause_seconds = 30

    def prepare(self):
        self.cluster.make_container("audited", {"X-Container-Meta-Audit-Objects": "true"})

    def round(self, name):
        def is_recorded():
            records = self.command("audit", "--resource", f"audited/{name}.", "--since", "15m ago")["records"]
            return {"PutObject", "DeleteObject"} <= {record["action"] for record in records}

        bucket = Bucket(self.s3, "audited")
        bucket.put_object(Key=f"{name}.", Body=self.body())
        bucket.delete_object(Key=f"{name}.")
        within_deadline(is_recorded, f"the requests for {name} are in the audit log")


KINDS = (LockRounds, ExpiryRounds, TransitionRounds, ReplicationRounds, LinkRounds, NotificationRounds, AuditRounds)
