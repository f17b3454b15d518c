"""A second site beside a `MachineCloud`: one machine that shares buckets with the cloud and takes its backups."""

import datetime
import json

from harness.machine_cloud import aws_client, exported
from harness.machines import Machine, wait_until
from harness.nodes import make_builders
from harness.remotes import contents, listing, replicate, rule, versioned
from harness.ringfort import BINARY
from harness.s3 import Bucket
from harness.uploads import PART, Upload

SHARED, BACKUP_TARGET = "shared", "offsite"


def dated(machine, bucket):
    """The bucket's `listing` with its dates rounded down. Release 1.0.0 rounds them up."""
    shift = datetime.timedelta(seconds=0 if str(machine.program) == str(BINARY) else 1)
    return [(key, version, latest, date - shift, etag) for key, version, latest, date, etag in listing(bucket)]


class MachineSite(Machine):
    """The cloud's side of it belongs to the project of `keys`."""

    def __init__(self, cloud, keys):
        super().__init__(cloud.scratch, 9, "1G")
        self.cloud, self.cloud_keys, self.program = cloud, keys, cloud.program
        # The key and the id of each version and delete marker that the shared bucket must have.
        self.versions = set()

    def connect(self):
        make_builders(self.data, self.address)
        self.power_on()
        self.start("up", "--listen", self.address)
        self.wait_until_ready()
        variables, first = exported(self.data / "credentials.env"), self.cloud.machines[0]
        keys = variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"]
        self.s3 = aws_client("s3", self.address, *keys)
        for machine, address, (access, secret), account in (
            (self, self.cloud.address, self.cloud_keys, "admin"),
            (first, self.address, keys, self.cloud.project),
        ):
            (self.folder / "secret").write_text(secret)
            remote = (f"http://{address}:8080", "--access-key", access, "--secret-key-file", self.folder / "secret")
            machine.ringfort("remote", "add", "other", *remote, "--account", account, "--share-deletes")
        for bucket in [versioned(s3, SHARED) for s3 in (self.s3, self.s3_at(first))]:
            replicate(bucket, rule("other", SHARED))
        self.s3.create_bucket(Bucket="backups")
        target = ("--s3", f"http://{self.address}:8080", "--bucket", "backups", "--user", keys[0])
        secrets = ("--secret-key-file", self.folder / "secret", "--key-file", self.folder / "key")
        first.ringfort("volume", "backup-target", "add", BACKUP_TARGET, *target, *secrets)

    def s3_at(self, machine):
        return aws_client("s3", machine.address, *self.cloud_keys)

    def write(self, name, machine):
        """Each side writes objects of several kinds, changes them, and deletes a version that the other has written."""
        earlier = sorted(self.versions)
        for side, other, s3 in ("cloud", "site", self.s3_at(machine)), ("site", "cloud", self.s3):
            bucket, prefix = Bucket(s3, SHARED), f"{name}/{side}"
            for key in f"{prefix}/tagged", f"{prefix}/hidden", f"{prefix}/purged":
                self.versions.add((key, bucket.put_object(Key=key, Body=key)["VersionId"]))
            bucket.put_object_tagging(Key=f"{prefix}/tagged", Tagging={"TagSet": [{"Key": "side", "Value": side}]})
            self.versions.add((f"{prefix}/hidden", bucket.delete_object(Key=f"{prefix}/hidden")["VersionId"]))
            upload = Upload(bucket, f"{prefix}/parts", ServerSideEncryption="AES256", Metadata={"side": side})
            upload.send(1, bytes(PART))
            upload.send(2, prefix)
            self.versions.add((f"{prefix}/parts", upload.complete()["VersionId"]))
            for key, version in earlier:
                if key.endswith(f"{other}/purged"):
                    bucket.delete_object(Key=key, VersionId=version)
                    self.versions.remove((key, version))

    def wait_until_equal(self, machine):
        ours, theirs = Bucket(self.s3_at(machine), SHARED), Bucket(self.s3, SHARED)

        def is_drained(node):
            reports = json.loads(node.ringfort("replication", "status", "--json"))["destinations"]
            return not any(one["backlog"] or one["scanning"] for one in reports if one["bucket"].endswith(SHARED))

        wait_until(lambda: dated(machine, ours) == dated(self, theirs), "both sites list the same versions", pause=2)
        for node in machine, self, machine:
            wait_until(lambda node=node: is_drained(node), f"{node.name} has no backlog", pause=2)
        assert {row[:2] for row in listing(ours)} == self.versions, (listing(ours), self.versions)
        assert contents(ours) == contents(theirs), (contents(ours), contents(theirs))
