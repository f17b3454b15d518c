"""Seeded histories at two sites, with outages, kills and a skewed clock, end equal and as a model says."""
# run.py: level=ci part=s3

import collections
import contextlib
import dataclasses
import hashlib
import random
import threading
import time

import botocore.exceptions
from harness.mode import IS_FULL, SEED
from harness.remotes import Site, TwoWayTestCase, current, listing

# By so many seconds the second site's clock is ahead. The order of writes that are closer together is open.
SKEW = 0.3
KEYS = [f"key-{number}" for number in range(8)]
ROUNDS = 12 if IS_FULL else 2
STEPS = 70


@dataclasses.dataclass
class Version:
    # None for a delete marker.
    body: bytes | None
    # None if the write was never acknowledged, and so may or may not have happened.
    id: str | None = None
    tag: str | None = None


class ModelTests(TwoWayTestCase):
    """The model is one bucket that sees every request in the order in which it was made."""

    @staticmethod
    def start_other(add_cleanup):
        return Site(add_cleanup, f"--clock-offset-ms={round(SKEW * 1000)}")

    def write(self, bucket, key, body):
        version = Version(body)
        self.model[key].append(version)
        response = bucket.delete_object(Key=key) if body is None else bucket.put_object(Key=key, Body=body)
        version.id = response["VersionId"]

    def kill_while_writing(self, site, bucket, key, chance):
        killer = threading.Timer(chance.uniform(0, 0.03), site.kill)
        killer.start()
        with contextlib.suppress(botocore.exceptions.BotoCoreError):
            while True:
                self.write(bucket, key, chance.randbytes(20))
        killer.join()
        site.start()
        self.write(bucket, key, chance.randbytes(20))

    def change_version(self, action, bucket, key, chance):
        listed = {row[1] for row in listing(bucket) if row[0] == key}
        if not (known := [version for version in self.model[key] if version.id in listed]):
            return
        version = chance.choice(known[-3:])
        if action == "purge":
            bucket.delete_object(Key=key, VersionId=version.id)
            self.model[key].remove(version)
        elif version.body:
            version.tag = chance.randbytes(4).hex()
            tagging = {"TagSet": [{"Key": "k", "Value": version.tag}]}
            bucket.put_object_tagging(Key=key, VersionId=version.id, Tagging=tagging)

    def step(self, chance):
        site, bucket = chance.choice(((self.here, self.bucket), (self.there, self.copy)))
        key = chance.choice(KEYS)
        weights = {"put": 40, "delete": 14, "purge": 16, "tag": 10, "links": 8, "wait": 8, "kill": 3}
        (action,) = chance.choices(list(weights), list(weights.values()))
        if site is self.here:
            time.sleep(max(0, self.last_ahead[key] + SKEW + 0.05 - time.monotonic()))
        if action == "links":
            self.cut(*(link for link in self.links if chance.random() < 0.4))
        elif action == "wait":
            time.sleep(chance.random())
        elif action == "kill":
            self.kill_while_writing(site, bucket, key, chance)
        elif action in ("purge", "tag"):
            self.change_version(action, bucket, key, chance)
        else:
            self.write(bucket, key, chance.randbytes(chance.choice((20, 300_000))) if action == "put" else None)
        if site is self.there:
            self.last_ahead[key] = time.monotonic()

    def check(self, bucket):
        rows = listing(bucket)
        ids = {etag: version for _, version, _, _, etag in rows}
        for versions in self.model.values():
            for version in versions:
                version.id = version.id or ids.get(f'"{hashlib.md5(version.body).hexdigest()}"')
            versions[:] = [version for version in versions if version.id]
        wanted = [(key, version) for key, versions in self.model.items() for version in versions]
        self.assertCountEqual([row[:2] for row in rows], [(key, version.id) for key, version in wanted])
        last = {key: versions[-1].body for key, versions in self.model.items() if versions and versions[-1].body}
        found = current(bucket)
        self.assertEqual([key for key in KEYS if found.get(key) != last.get(key)], [])
        for key, version in wanted:
            if version.body:
                named = {"Key": key, "VersionId": version.id}
                self.assertTrue(bucket.get_object(**named)["Body"].read() == version.body, named)
                tags = [tag["Value"] for tag in bucket.get_object_tagging(**named)["TagSet"]]
                self.assertEqual(tags, [version.tag] if version.tag else [], named)

    def test_histories(self):
        print("seed", SEED)
        self.model, self.last_ahead = collections.defaultdict(list), collections.defaultdict(float)
        self.connect()
        for number in range(ROUNDS):
            # Each step has its own generator, so that the timing of one does not change the others.
            for step in range(STEPS):
                self.step(random.Random(f"{SEED} {number} {step}"))
            self.converge()
            for bucket in (self.bucket, self.copy):
                self.check(bucket)
