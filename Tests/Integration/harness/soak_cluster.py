"""The stores of a soak: three control nodes with simulated guests or one disk, and the other sites."""

import contextlib
import os
import signal
import time

import boto3
import botocore.auth
import botocore.awsrequest
import botocore.config
import botocore.credentials

from harness.compute_api import SIMULATED_HOST
from harness.ringfort import Store, call, ringfort
from harness.sites import link
from harness.torture_cluster import Member, TortureCluster
from harness.torture_load import CONTAINERS, TIMEOUT_SECONDS
from harness.torture_network import run
from harness.waiting import eventually

CLOUD_PORT = 5000
SHARD_ROWS = 100
LIFECYCLE_DAY_SECONDS = 10
KMS_KEY = "soak"
# The buckets that have a storage policy of their own.
POLICIES = {"coded": "cold", "compressed": "lz4"} | dict.fromkeys(CONTAINERS[1::4], "cold")
# The bucket whose policy changes all the time.
CONVERTED = "converted"
# A standby takes over, and the nodes' connections follow, within so long after a fault.
FAILOVER_SECONDS = 45


class SoakMember(Member):
    """A node with the default options, except for how long it keeps tombstones."""

    replicate_every = None
    credentials = Store.credentials

    def __init__(self, scratch, number, network):
        super().__init__(scratch, number, network)
        self.namespace, self.cloud_options = network.name(number), ()
        self.prefix = (*self.prefix, "env", "RINGFORT_METRICS_TOKEN=none")

    @property
    def places(self):
        # By default, tombstones would pile up for the whole hour.
        return [*super().places, "--reclaim-after", 120, *self.cloud_options]

    def up_alone(self):
        return self.up("--devices", 1, "--replicas", 1)

    def run(self, *words):
        return ringfort(*words, "--data", self.data, timeout=300)

    def metrics(self):
        """A function that sums the series of one scrape whose lines begin with its argument."""
        lines = call(self.port, "GET", "/metrics", host=self.host).body.decode().splitlines()
        return lambda start: sum(float(line.split()[-1]) for line in lines if line.startswith(start))

    def s3(self, keys):
        once = {"total_max_attempts": 1}
        config = botocore.config.Config(connect_timeout=2, read_timeout=TIMEOUT_SECONDS, retries=once)
        session = boto3.Session(*keys, region_name="us-east-1")
        return session.client("s3", endpoint_url=f"http://{self.host}:{self.port}", config=config)

    def keys(self):
        facts = self.credentials()
        return facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]

    def processes(self):
        """The ids of all in its network namespace. Daemons and exports outlive a node that is killed."""
        return [int(word) for word in run("ip", "netns", "pids", self.namespace, check=False).stdout.split()]

    def power_off(self):
        def is_empty():
            found = self.processes()
            for process in found:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(process, signal.SIGKILL)
            return not found

        eventually(is_empty, f"the processes of {self.name} end")


class CloudMember(SoakMember):
    replicate_every = 3

    def __init__(self, scratch, number, network):
        super().__init__(scratch, number, network)
        self.prefix += (f"RINGFORT_TEST_SHARD_ROWS={SHARD_ROWS}",)

    def serve_cloud(self):
        self.stop()
        self.prefix += SIMULATED_HOST
        self.cloud_options = ("--cloud-port", CLOUD_PORT, "--host-name", self.name)
        self.again()


class SoakCluster(TortureCluster):
    """`site` gets replicas and backups. `linked` are two more stores with a site link. Each has one disk.

    A link turns on versioning in all buckets, so the members would have none without it if they were linked.
    """

    site, linked = None, ()

    def start(self):
        self.start_members()
        first, site = self.members[0], self.site
        self.keys, self.password = first.keys(), first.credentials()["ST_KEY"]
        first.run("settings", "set", "s3.lifecycle-day", LIFECYCLE_DAY_SECONDS)
        self.clients = {node: node.s3(self.keys) for node in self.members}
        self.clients |= {node: node.up_alone().s3(node.keys()) for node in (site, *self.linked)}
        self.connect_site(first, site)
        east, west = self.linked
        link(east, west, hosts=(west.host, east.host))

    def start_members(self):
        """Also creates the policies `cold` and `lz4`."""
        raise NotImplementedError

    def is_recovered(self):
        return True

    def connect_site(self, first, site):
        access, secret = site.keys()
        (self.scratch / "secret").write_text(secret)
        keys = ("--access-key", access, "--secret-key-file", self.scratch / "secret")
        first.run("remote", "add", "offsite", f"http://{site.host}:{site.port}", *keys, "--account", "admin")

    def sign(self, node, method, path, body, headers):
        """The headers of an S3 request to a member."""
        request = botocore.awsrequest.AWSRequest(method, f"http://{node.host}:{node.port}{path}", headers, body)
        botocore.auth.S3SigV4Auth(botocore.credentials.Credentials(*self.keys), "s3", "us-east-1").add_auth(request)
        return dict(request.headers)

    def make_container(self, name, headers=None):
        first = self.members[0]
        headers = {"X-Auth-Token": self.token, **(headers or {})}
        if name in POLICIES:
            headers["X-Storage-Policy"] = POLICIES[name]
        response = call(first.port, "PUT", f"{self.account}/{name}", headers=headers, host=first.host)
        assert response.status in (201, 202), (name, response)

    def sound_members(self):
        return [node for node in self.members if node.fault_began is None] or self.members


class SingleStore(SoakCluster):
    """One node with one disk and one copy, without the cloud's services."""

    member_kind = SoakMember

    def start_members(self):
        node = self.members[0].up_alone()
        self.sign_in()
        node.run("policy", "create", "cold", "--replicas", 1)
        node.run("policy", "create", "lz4", "--replicas", 1, "--compression", "lz4")


class CloudCluster(SoakCluster):
    member_kind = CloudMember

    def start(self):
        super().start()
        first, site = self.members[0], self.site
        for node in self.members:
            node.serve_cloud()
        eventually(self.is_recovered, "the cloud has three control nodes", 300, pause=3)
        first.run("kms", "create", KMS_KEY)
        self.clients[site].create_bucket(Bucket="vault")
        place = ("--s3", f"http://{site.host}:{site.port}", "--bucket", "vault", "--user", site.keys()[0])
        secrets = ("--secret-key-file", self.scratch / "secret", "--key-file", self.scratch / "backup.key")
        first.run("volume", "backup-target", "add", "offsite", *place, *secrets)

    def start_members(self):
        TortureCluster.start(self)
        # With one device on each node, this code can be read but not written while a node is down.
        self.members[0].run("policy", "create", "cold", "--erasure", "2+1")
        self.members[0].run("policy", "create", "lz4", "--compression", "lz4")

    def is_recovered(self):
        if not all(node.metrics()("ringfort_cloud_up") for node in self.members):
            return False
        shown = ringfort("control", "--data", self.members[0].data, check=False).stdout
        return all(role in shown for role in ("primary", "synchronous", "standby"))

    def could_serve(self, method, path, since):
        bucket = path.partition("?")[0].strip("/").partition("/")[0]
        if bucket == "kms":
            return self.was_whole(since - FAILOVER_SECONDS)
        if (POLICIES.get(bucket) == "cold" or bucket == CONVERTED) and method in ("PUT", "POST"):
            return self.was_whole(since)
        return super().could_serve(method, path, since)

    def was_whole(self, since):
        return all(node.is_quiet(since) for node in self.members)


def repeat(attempt, errors, seconds=120):
    """The result of the first attempt that raises none of these errors."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return attempt()
        except errors:
            if time.monotonic() > deadline:
                raise
            time.sleep(1)
