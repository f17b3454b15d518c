"""A cloud with every kind of resource loses its system disk, goes back to an old directory, and loses its site.

Each time, every listing and the bytes are compared with those before the loss. A new route, listing command or bucket
setting fails here until `Filling` gives it something to list, or a table below says why not.
"""
# run.py: level=test-all part=cloud

import json
import re
import shutil
import time
import unittest

import botocore.exceptions

from harness.compute_api import ComputeAPI
from harness.filled_cloud import CUSTOMER_KEYS, DiskCloud, Filling, known_bytes
from harness.inventory import Inventory
from harness.ringfort import sign_in
from harness.waiting import eventually

# How long guests, agents and counters may take to be as they were.
SETTLE_SECONDS = 60

# Patterns for the kinds that are not read, and why.
UNREAD = {
    "associate$|disassociate_all$|auto-allocated-topology|{power}": "This GET changes something.",
    "/schemas/|/extensions$|/template_versions|{project}/resource_types|/rule-types|/capabilities|/config/.*default$": (
        "It describes the program."
    ),
    "/alias[-_]|v2.0/policies/|stacks/{name}/[a-z]+$|/versions/{version}|{role}/inherited|-POLICY/services/": (
        "Another route lists the same."
    ),
    "/servers/{id}/os-schedules$": "It selects from the schedules that are listed.",
    "/os-last-backups|/metric/v1/usage/projects": "It sums up what another route lists.",
    "^/store/|/restore_points|/rewind_window|/metric/{name}/|projects/{id}/resources|s3 ListObject": (
        "Another listing has the same."
    ),
    "/auth/tokens|console-auth-tokens|/allocation_candidates|/placement/usages|/aggregation/": "It answers a query.",
    "/diagnostics|/ringfort/nodes|/os-simple-tenant-usage|/get_pools|/metric/v1/status": "It measures the moment.",
    "ringfort (status|clock show|rebalance status|upgrade status|volume usage|cloud backup list)": "The same.",
    "ringfort (server|schedule|bucket|ls)": "It shows the project admin what a route or an operation lists.",
    "ringfort (volume|image) list|ringfort trash|/os-server-hardware": "Another listing has the same.",
    "/saved-ports/": "Only the compute service can call it, and the ports are listed.",
    "ringfort ring": "It reads a file.",
}
# Patterns for the kinds that the filled cloud has nothing of, and why.
EMPTY = {
    "migrations$|ringfort control status": "It takes several hosts.",
    "/networking/v2.0/(agents|availability_zones)|/topology|/os-server-password": "It takes a real hypervisor.",
    "/tasks$|/messages$|/deleted_projects": "It lists operations that are running or have failed.",
    "/cdroms|/os-attached-backups": "It is attached for a moment's work.",
    "/trash(/|$)": "Nothing has been deleted. The cloud's simulation restores a database with items.",
    "/image/v2/cache": "A cache is filled again.",
    "lbaas/(availabilityzones|flavors)|minimum_bandwidth_rules|s3 GetBucketLocation": "It is always empty.",
    "iam List(InstanceProfiles|MFA|SSH|ServiceSpecific|Signing)": "It is always empty.",
    "{uuid}/traits": "The host reports them, and a simulated one has none.",
    "ringfort kms root show": "No key is unreadable. Its other fields are compared.",
}
# Patterns for "KIND [PLACE] ITEM: WHAT" of the differences that any loss makes, and why.
AFTER_ANY_LOSS = {
    r"^/\S+/(os-services|os-hosts|os-availability-zone/detail) |: \.(uptime|service_status_updated)$": "Heartbeats.",
    r"^ringfort workers list (?!.*: \.pace$)|auditor: \.pace$": "Workers go on, and the auditor's pace is per disk.",
    r"^/metric/v1/usage |/measures .*: new$": "Metering goes on.",
    r"^/(compute|volume)/\S+/(servers|volumes|attachments)/detail .*\.(updated|updated_at|attached_at)$": (
        "Guests are started again."
    ),
    r"^ringfort (device|node|encryption) .*: \.(path|version|map_version)$": "The map has the disks' new paths.",
}
IN_A_NEW_CLOUD = {
    r"^ringfort (device list|node list|workers list .* compactor-)|^/placement/.*generation$": "It is another machine.",
    r"\.(updated|updated_at|UpdateDate|changed|revision_number)$": "The recovery writes them.",
    r"^/image/v2/metadefs/(?!.*zoo).*created_at$|admin:admin: \.created$": "The new cloud has made its own.",
    r"s:public: \.created_at$|^/networking/v2.0/rbac-policies .*: (lost|new) .*access_as_external": "The same.",
    r"^/volume/v3/attachments/|/os-volume_attachments |\.(attachment_id|provider_id)$": "Disks are new.",
    r"\.encryption_key_id$|(/keys|/secrets|kms list) .*: (lost|new) .*\"volume-": "A restored volume gets a new key.",
    r"^s3 ListBuckets .*CreationDate$": "Buckets are created again.",
    r"^s3 objects \S+ (parts|customer) .*: \.Checksum": "These replicas have no checksum but the ETag.",
    r"^ringfort replication status .*lacks_kms_key$": "Nothing has been sent yet.",
    r"^/\S+/(limits|summary|network-ip-\w+|usages|mgmt/quotas/{id}) .*(Used|used_ips|in_use|summary|usages)": (
        "It counts what has come back."
    ),
}
# What a note of the plan covers, by its kind, beside the resource that it names.
COVERED_BY_NOTE = {
    "database instance": r": lost .*\"(databases-|database[- ])|instance_count$|\.allocations\.(?!resource_providers)",
    "history of servers": "/os-instance-actions ",
    "snapshots of servers": "/os-server-snapshots .*: lost",
    "resource type": r"^/metric/v1/resource \[\] : \.shelf$",
    "rewind history": r"rewind_window\.earliest$",
    "measures": "^/metric/v1/(metric|resource/)",
    "resource providers": "/resource_providers/{uuid}/aggregates ",
    "transfer of the volume": "-transfers?/detail .*: lost",
    "bucket": r"^s3 (objects|ListMultipartUploads) \[lonely\]",
}


def matches(patterns, text):
    return any(re.search(pattern, text) for pattern in patterns)


def label(difference):
    """An item that is lost or new follows as JSON."""
    text = f"{difference.kind} [{difference.place}] {difference.item}: {difference.what}"
    item = difference.before or difference.after
    return f"{text} {json.dumps(item)}" if difference.what in ("lost", "new") and isinstance(item, dict) else text


def is_named(difference, notes):
    item = difference.before
    names = {difference.item.strip('"'), item.get("name") if isinstance(item, dict) else None}
    for note in notes:
        if matches([COVERED_BY_NOTE.get(note["kind"], "$^")], label(difference)):
            return True
        if (note["outcome"], difference.what) == ("skipped", "lost") and (note["id"] or note["name"]) in names - {""}:
            return True
    return False


def built_in_names(cloud):
    """Every cloud makes these for itself, with ids of its own."""
    admin = ComputeAPI(cloud, cloud.cloud_port)
    names = {f"127.0.0.1:{cloud.cloud_port}": "CLOUD", f"127.0.0.1:{cloud.port}": "STORE", str(cloud.scratch): "DIR"}
    paths = [f"/identity/v3/{kind}" for kind in ("users", "projects", "roles", "services")]
    for path in *paths, "/networking/v2.0/networks", "/networking/v2.0/subnets", "/placement/resource_providers":
        kind = path.rpartition("/")[2]
        for one in admin("GET", path)[kind]:
            if len(identifier := one.get("id") or one["uuid"]) >= 32:
                names[identifier] = f"{kind}:{one['name']}"
    for one in admin("GET", "/identity/v3/endpoints")["endpoints"]:
        names[one["id"]] = f"{names[one['service_id']]}:{one['interface']}"
    return names


class LossTests(unittest.TestCase):
    def test_nothing_is_forgotten(self):
        cloud = DiskCloud(self.addCleanup)
        self.names = {cloud: built_in_names(cloud)}
        self.filling = Filling(cloud, self.addCleanup)
        self.filling.back_up()
        recovery_key, last_week = self.filling.site.scratch / "recovery.key", cloud.scratch / "last-week"
        cloud.run("backup", "key", recovery_key)

        before = self.last_state(cloud)
        with self.subTest("The cloud has every kind"):
            empty = {kind: before.refusals.get(kind) for kind in before.empty() if not matches(EMPTY, kind)}
            self.assertFalse(empty, "\n".join(f"{kind}: {refusal}" for kind, refusal in sorted(empty.items())))
            self.assertEqual([one for one in EMPTY if not any(re.search(one, kind) for kind in before.empty())], [])
        cloud.kill()
        cloud.data.rename(last_week)
        cloud.disks = [disk.rename(cloud.scratch / f"bay-{bay}") for bay, disk in enumerate(reversed(cloud.disks))]
        cloud.start_on_disks("--recovery-key-file", recovery_key)
        self.compare("The system disk is lost", before, cloud)

        self.work_for_a_week(cloud)
        before = self.last_state(cloud)
        cloud.kill()
        shutil.rmtree(cloud.data)
        last_week.rename(cloud.data)
        cloud.start_on_disks()
        self.compare("Last week's directory is restored", before, cloud)
        self.check_revocations(cloud)

        before = self.last_state(cloud)
        cloud.remove()
        new = DiskCloud(self.addCleanup)
        self.names[new] = built_in_names(new)
        report = self.recover(new)
        self.compare("The site is lost", before, new, IN_A_NEW_CLOUD, report["plan"]["notes"])
        self.check_revocations(new)

    def recover(self, cloud):
        recover, key = ("cloud", "recover", "offsite"), self.disabled_key
        first = json.loads(cloud.run(*recover, *self.filling.target, "--json", check=False).stdout)
        # The objects under the disabled key wait for it, and the rest of their buckets is served.
        failed = [one for one in first["results"] if one["state"] == "failed"]
        self.assertEqual([one["name"].rpartition("/")[2] for one in failed], ["albums", "coded"], failed)
        self.assertIn(("objects under the key", key), [(one["kind"], one["id"]) for one in first["plan"]["notes"]])
        s3 = cloud.aws("s3", *self.filling.keys)
        for result, bucket in zip(failed, ("albums", "coded"), strict=True):
            self.assertIn(f"1 version(s) need the key {key}", result["detail"])
            self.assertEqual(s3.get_object(Bucket=bucket, Key="pay")["Body"].read(), known_bytes("pay"))
        cloud.run("kms", "enable", key)
        eventually(lambda: cloud.run(*recover, check=False).returncode == 0, "the buckets are filled", pause=1)
        cloud.run("kms", "disable", key)
        return first

    def inventory(self, cloud):
        filling, api, found = self.filling, cloud.api(), Inventory(self.names[cloud], "|".join(UNREAD))
        project, stack = filling.project, filling.stack.path.rpartition("/")[2]
        endpoints = [one["id"] for one in api("GET", "/identity/v3/endpoints")["endpoints"]]
        parameters = {
            "{project}$|(quota-sets|quotas|projects)/{(id|target)}$": [project],
            "stacks/{name}/{id}$": [stack],
            "domains/{target}$": [filling.domain],
            "users/{actor}$": [filling.user],
            "groups/{actor}$": [filling.group],
            "{endpoint}$": endpoints,
            "(/servers/{id}|{consumer})$": [filling.web],
            "quota-class-sets/{id}$": ["default"],
            "/resource/{type}$": ["shelf"],
        }
        found.read_services(api, parameters)
        s3, iam = cloud.aws("s3", *filling.keys), cloud.aws("iam", *filling.keys)
        buckets = [one["Name"] for one in s3.list_buckets()["Buckets"]]
        found.read_aws(s3, {"Bucket": buckets})
        for bucket in buckets:
            found.read_objects(s3, bucket, CUSTOMER_KEYS)
        found.read_swift(cloud.port, api.token, f"AUTH_{project}")
        names = {"UserName": "shipper", "RoleName": "courier", "GroupName": "depot", "PolicyName": "own"}
        found.read_aws(iam, {key: [name] for key, name in (names | {"PolicyArn": filling.policy}).items()})
        arguments = {
            "user list": [("--all",)],
            "kms list": [("--all-projects",)],
            "key list": [("photos:ann",)],
            "user policy list": [("photos:ann",)],
            "user policy show": [("photos:ann", "all")],
            "quota show": [("account", "photos"), ("bucket", f"{project}/albums")],
        }
        found.read_commands(cloud.data, arguments)
        return found

    def last_state(self, cloud):
        """What the cloud has at its last backup, which it would otherwise take within the hour."""
        self.checkpoint = self.filling.site.scratch / "checkpoint.json"
        self.checkpoint.write_text(json.dumps(cloud.command("audit", "verify")))
        self.records = cloud.command("audit", "search", "--limit", "100000")["records"]
        found = self.inventory(cloud)
        self.assertEqual(found.failures, [])
        taken = cloud.command("cloud", "backup", "create")
        self.assertEqual((taken["targets"], taken["problems"]), (["offsite"], []))
        return found

    def compare(self, loss, before, cloud, expected=(), notes=()):
        def surprises():
            later = self.inventory(cloud)
            found = before.differences(later)
            patterns = (*AFTER_ANY_LOSS, *expected)
            return later.failures + [
                str(one) for one in found if not matches(patterns, label(one)) and not is_named(one, notes)
            ]

        with self.subTest(loss, compared="listings and objects"):
            deadline = time.monotonic() + SETTLE_SECONDS
            while (found := surprises()) and time.monotonic() < deadline:
                time.sleep(1)
            self.assertFalse(bool(found), "\n".join(("", *found)))
        with self.subTest(loss, compared="volumes"):
            api = cloud.api()
            for volume, contents in self.filling.volumes.items():
                # An attached volume cannot be exported.
                source = volume if api.volume(volume)["status"] == "available" else api.new_volume(source_volid=volume)
                self.assertTrue(api.read(source, len(contents)) == contents, volume)
        with self.subTest(loss, compared="the audit log"):
            self.assertTrue(cloud.command("audit", "verify", "--against", self.checkpoint)["intact"])
            records = {one["id"]: one for one in cloud.command("audit", "search", "--limit", "100000")["records"]}
            self.assertGreater(len(self.records), 100)
            self.assertEqual([one for one in self.records if records.get(one["id"]) != one], [])

    def work_for_a_week(self, cloud):
        filling = self.filling
        api = filling.api
        cloud.disks.append(cloud.scratch / "bay-new")
        cloud.disks[-1].mkdir()
        for words in (
            ("device", "add", cloud.disks[-1]),
            ("policy", "create", "later"),
            ("user", "delete", "photos:leaver"),
            ("user", "create", "photos:newcomer"),
            ("settings", "set", "audit.days", "88"),
            ("quota", "set", "account", "photos", "--max-objects", "19"),
        ):
            cloud.run(*words)
        api("PATCH", f"/identity/v3/users/{filling.leaver}", {"user": {"enabled": False}})
        filling.networks.remove("security_group_rule", filling.open_rule)
        cloud.aws("iam", *filling.keys).delete_access_key(UserName="shipper", AccessKeyId=filling.leaked[0])
        s3 = cloud.aws("s3", *filling.keys)
        for bucket in "albums", "coded":
            s3.put_object(Bucket=bucket, Key="plain", Body=known_bytes("newer"))
        api.public_image(known_bytes("newer"), name="newer")
        api("POST", f"/volume/v3/volumes/{filling.ledger}/action", {"os-extend": {"new_size": 2}})
        eventually(lambda: api.volume(filling.ledger)["size"] == 2, "the volume has grown")
        filling.write(filling.ledger, known_bytes("newer"))
        filling.back_up()
        self.disabled_key = filling.key("archive")
        cloud.run("kms", "disable", self.disabled_key)

    def check_revocations(self, cloud):
        self.assertEqual(sign_in(cloud.port, "photos:ann", "anns-key").status, 200)
        self.assertEqual(sign_in(cloud.port, "photos:leaver", "leavers-key").status, 401)
        self.assertEqual(cloud.token("leaver", "secret"), 401)
        shipper = cloud.aws("s3", *self.filling.shipper)
        self.assertEqual(shipper.get_object(Bucket="coded", Key="pay")["Body"].read(), known_bytes("pay"))
        with self.assertRaises(botocore.exceptions.ClientError):
            shipper.get_object(Bucket="coded", Key="old")
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "InvalidAccessKeyId"):
            cloud.aws("s3", *self.filling.leaked).list_buckets()


if __name__ == "__main__":
    unittest.main()
