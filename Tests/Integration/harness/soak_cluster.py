"""Three control nodes with simulated guests, a second site, and the buckets of a soak with their features."""

import contextlib
import os
import signal
import time

import boto3
import botocore.config

from harness.compute_api import SIMULATED_HOST
from harness.ringfort import Store, call, ringfort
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
# A standby takes over, and the nodes' connections follow, within so long after a fault.
FAILOVER_SECONDS = 45


class SoakMember(Member):
    replicate_every = 3
    credentials = Store.credentials

    def __init__(self, scratch, number, network):
        super().__init__(scratch, number, network)
        self.namespace, self.cloud_options = network.name(number), ()
        self.prefix = (*self.prefix, "env", f"RINGFORT_TEST_SHARD_ROWS={SHARD_ROWS}", "RINGFORT_METRICS_TOKEN=none")

    @property
    def places(self):
        # By default, tombstones would pile up for the whole hour.
        return [*super().places, "--reclaim-after", 120, *self.cloud_options]

    def serve_cloud(self):
        self.stop()
        self.prefix += SIMULATED_HOST
        self.cloud_options = ("--cloud-port", CLOUD_PORT, "--host-name", self.name)
        self.again()

    def run(self, *words):
        return ringfort(*words, "--data", self.data, timeout=300)

    def metric(self, start):
        """The sum of the series whose lines begin so."""
        lines = call(self.port, "GET", "/metrics", host=self.host).body.decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(start))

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


class SoakCluster(TortureCluster):
    member_kind = SoakMember
    # A store of one node, and no member.
    site = None

    def start(self):
        super().start()
        first, site = self.members[0], self.site
        site.up("--devices", 1, "--replicas", 1)
        self.keys, self.password = first.keys(), first.credentials()["ST_KEY"]
        # With one device on each node, this code can be read but not written while a node is down.
        first.run("policy", "create", "cold", "--erasure", "2+1")
        first.run("policy", "create", "lz4", "--compression", "lz4")
        first.run("settings", "set", "s3.lifecycle-day", LIFECYCLE_DAY_SECONDS)
        for node in self.members:
            node.serve_cloud()
        eventually(self.has_three_control_nodes, "the cloud has three control nodes", 300, pause=3)
        self.connect_site(first, site)
        first.run("kms", "create", KMS_KEY)
        self.clients = {node: node.s3(self.keys) for node in self.members} | {site: site.s3(site.keys())}
        self.clients[site].create_bucket(Bucket="vault")
        self.add_backup_target(first, site)

    def has_three_control_nodes(self):
        if not all(node.metric("ringfort_cloud_up") for node in self.members):
            return False
        shown = ringfort("control", "--data", self.members[0].data, check=False).stdout
        return all(role in shown for role in ("primary", "synchronous", "standby"))

    def connect_site(self, first, site):
        access, secret = site.keys()
        (self.scratch / "secret").write_text(secret)
        keys = ("--access-key", access, "--secret-key-file", self.scratch / "secret")
        first.run("remote", "add", "offsite", f"http://{site.host}:{site.port}", *keys, "--account", "admin")

    def add_backup_target(self, first, site):
        place = ("--s3", f"http://{site.host}:{site.port}", "--bucket", "vault", "--user", site.keys()[0])
        secrets = ("--secret-key-file", self.scratch / "secret", "--key-file", self.scratch / "backup.key")
        first.run("volume", "backup-target", "add", "offsite", *place, *secrets)

    def make_container(self, name, headers=None):
        first = self.members[0]
        headers = {"X-Auth-Token": self.token, **(headers or {})}
        if name in POLICIES:
            headers["X-Storage-Policy"] = POLICIES[name]
        response = call(first.port, "PUT", f"{self.account}/{name}", headers=headers, host=first.host)
        assert response.status in (201, 202), (name, response)

    def sound_members(self):
        return [node for node in self.members if node.fault_began is None] or self.members

    def could_serve(self, method, path, since):
        bucket = path.partition("?")[0].strip("/").partition("/")[0]
        if bucket == "kms":
            return self.was_whole(since - FAILOVER_SECONDS)
        if POLICIES.get(bucket) == "cold" and method in ("PUT", "POST"):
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
