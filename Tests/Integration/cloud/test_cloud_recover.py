"""`ringfort cloud recover`: a lost cloud with simulated guests comes back on new ones, as a drill and in earnest."""
# run.py: level=ci part=cloud

import fnmatch
import hashlib
import hmac
import json
import random
import re
import shutil
import struct
import time
import unittest
import unittest.mock
from pathlib import Path

import boto3

from block_storage.test_backup_targets import versions
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.network_api import NetworkAPI, address_of
from harness.postgresql import PostgreSQL
from harness.remotes import Relay, Site, add_remote, client, contents, listing, replicate, rule, versioned
from harness.ringfort import ringfort, ringfort_json
from harness.s3 import Bucket, connect
from harness.uploads import PART, Upload
from harness.waiting import eventually
from s3_api.test_s3_encryption import customer
from servers.test_compute import mapping
from servers.test_server_snapshots import now

FIRST, SECOND, LEDGER = (random.Random(seed).randbytes(size) for seed, size in enumerate((1 << 20, 1 << 19, 1 << 12)))
PUBLIC = {"router__external": True, "provider__network_type": "flat", "provider__physical_network": "external"}


class NewCloud(ComputeCloud):
    def __init__(self, add_cleanup, public=None):
        super().__init__()
        add_cleanup(self.remove)
        self.start()
        self.admin, self.networks = ComputeAPI(self, self.cloud_port), NetworkAPI(self, self.cloud_port)
        if public:
            self.public = self.networks.create("network", name="public", **PUBLIC)["id"]
            self.networks.subnet(public, self.public)

    def command(self, *words):
        return ringfort_json(*words, "--data", self.data)

    def run(self, *words):
        return ringfort(*words, "--data", self.data, check=False, timeout=300)

    def member(self, api=ComputeAPI, name="shop"):
        return api(self, self.cloud_port, name, "secret", "shop")

    def contents(self, volume, length):
        clone = self.admin.new_volume(source_volid=volume)
        return self.admin.read(clone, length)


def damage_chunk(folder, key_file, contents):
    """Changes a byte of a chunk in its pack. See Documentation/formats/volume-backup.md."""
    cipher = AESGCM(hmac.digest(bytes.fromhex(key_file.read_text()), b"contents", "sha256"))
    for pack in folder.glob("encrypted/*/packs/*"):
        stored = bytearray(pack.read_bytes())
        offset = 31 + 48 * int(pack.name.split(".")[1]) + 28
        name = str(pack.relative_to(folder / "encrypted")).encode()
        table = cipher.decrypt(bytes(stored[:12]), bytes(stored[12:offset]), name)
        for digest, length in struct.iter_unpack(">32sI12x", table[31:]):
            if digest == hashlib.sha256(contents).digest():
                stored[offset] ^= 1
                return pack.write_bytes(stored)
            offset += length
    raise AssertionError("no pack has the chunk")


def undeclared_files(data):
    """The files of a data directory that `DataFile.all` does not list."""
    source = (Path(__file__).parents[3] / "Sources/Operator/LocalNode/DataFile.swift").read_text()
    listed = source.split("static let all")[1].split("static func")[0]
    patterns = ["ringfort.lock"] + [re.sub("/$", "/*", one) for one in re.findall(r'"([^"\s]+)"', listed)]
    names = [str(file.relative_to(data)) for file in data.rglob("*") if file.is_file()]
    assert "cluster.map" in names
    return [name for name in names if not any(fnmatch.fnmatchcase(name, one) for one in patterns)]


def states(report):
    return {one["name"]: one["state"] for one in report["results"]}


def notes(report):
    return "\n".join(f"{one['kind']} {one['name']}: {one['detail']}" for one in report["plan"]["notes"])


class RecoveryTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.site = Site(cls.addClassCleanup)
        cls.site.s3.create_bucket(Bucket="vault", ObjectLockEnabledForBucket=True)
        (cls.site.scratch / "secret").write_text(cls.site.secret + "\r\n", encoding="utf-16")
        cls.key = ("--key-file", cls.site.scratch / "key")
        cls.bucket = ("--s3", f"http://127.0.0.1:{cls.site.port}", "--bucket", "vault", *cls.key)
        cls.bucket += ("--user", cls.site.access_key, "--secret-key-file", cls.site.scratch / "secret")
        lost = NewCloud(cls.addClassCleanup, "203.0.113.0/24")
        ringfort("volume", "backup-target", "add", "old", *cls.bucket, "--default", "--lock", "1d", "--data", lost.data)
        cls.build_buckets(lost)
        cls.build(lost)
        cls.configure(lost)
        copies = ("cloud", "backup", "list", "--target", "old")
        eventually(lambda: lost.command(*copies)["backups"], "a copy needs no other backup", 120, pause=2)

        def back_up(*servers):
            for server in servers:
                lost.command("server", "backup", "create", server)

        back_up(cls.db, cls.off, cls.web)
        shop = lost.member()

        def back_up_ledger():
            backup = shop("POST", "/volume/v3/backups", {"backup": {"volume_id": cls.ledger}})["backup"]
            path = f"/volume/v3/backups/{backup['id']}"
            eventually(lambda: shop("GET", path)["backup"]["status"] == "available", "the backup exists")

        back_up_ledger()
        sealed = shop.new_volume(name="sealed", volume_type="gold")
        backup = shop("POST", "/volume/v3/backups", {"backup": {"volume_id": sealed}})["backup"]["id"]
        eventually(lambda: shop("GET", f"/volume/v3/backups/{backup}")["backup"]["status"] == "available", "it exists")
        (key,) = (one for one in lost.command("kms", "list", "--all-projects") if one["name"] == f"volume-{sealed}")
        lost.command("kms", "disable", key["id"])
        cls.checkpoint = cls.site.scratch / "checkpoint.json"
        cls.checkpoint.write_text(json.dumps(lost.command("audit", "verify")))
        taken = lost.command("cloud", "backup", "create")
        assert (taken["targets"], taken["problems"]) == (["old"], [])
        time.sleep(1)
        cls.earlier = now()
        shop("DELETE", f"servers/{cls.web}/os-volume_attachments/{cls.data}")
        shop.settle(cls.web)
        shop.write(cls.data, SECOND)
        shop("POST", f"servers/{cls.web}/os-volume_attachments", {"volumeAttachment": {"volumeId": cls.data}})
        shop.settle(cls.web)
        began = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        back_up(cls.web)
        cls.before = cls.describe(lost)

        # The node sends a copy by itself, soon after a backup.
        def is_copied():
            return lost.command(*copies)["backups"][-1]["time"] >= began

        eventually(is_copied, "the node copies the cloud's backup", 240, pause=2)
        cls.own = lost.run("cloud", "recover", "old", "--dry-run")
        # No copy of the database has these: a volume's key and backup, a volume that a server has got, and a server.
        ringfort("volume", "backup-target", "add", "old", "--no-cloud-backups", "--data", lost.data)
        retype = {"os-retype": {"new_type": "gold", "migration_policy": "on-demand"}}
        shop("POST", f"/volume/v3/volumes/{cls.ledger}/action", retype)
        eventually(lambda: shop.volume(cls.ledger)["encrypted"], "the ledger is encrypted", 120)
        shop.write(cls.ledger, LEDGER[::-1])
        back_up_ledger()
        cls.late = shop.new_volume(name="late")
        shop("POST", f"servers/{cls.db}/os-volume_attachments", {"volumeAttachment": {"volumeId": cls.late}})
        shop.settle(cls.db)
        back_up(cls.db, lost.admin.boot(lost.admin.public_image(), name="stranger"))
        cls.before["backups"] = cls.describe(lost)["backups"]
        eventually(lambda: cls.is_replicated(lost), "the buckets are replicated", 120, pause=1)
        s3 = connect(lost)
        cls.listings = {name: listing(Bucket(s3, name)) for name in ("albums", "sealed")}
        cls.objects = {name: contents(Bucket(s3, name)) for name in ("albums", "plain")}
        cls.undeclared = undeclared_files(lost.data)
        lost.kill()
        cls.folder = cls.site.scratch / "copy"
        for version in versions(cls.site, "vault"):
            (cls.folder / version["Key"]).parent.mkdir(parents=True, exist_ok=True)
            (cls.folder / version["Key"]).write_bytes(cls.site.s3.get_object(**version)["Body"].read())
            # As somebody who has stolen the cloud would.
            cls.site.s3.delete_object(Bucket="vault", Key=version["Key"])

    @classmethod
    def build_buckets(cls, lost):
        """`plain` is replicated as to another S3 store, and `lonely` not at all."""
        relay = Relay(cls.site.port, keeps_ids=False)
        cls.addClassCleanup(relay.server_close)
        cls.addClassCleanup(relay.shutdown)
        add_remote(lost, "peer", cls.site)
        add_remote(lost, "other", cls.site, port=relay.server_port)
        s3, cls.customer = connect(lost), customer()
        lost.command("kms", "create", "payroll")
        for name, remote in ("albums", "peer"), ("sealed", "peer"), ("plain", "other"):
            versioned(cls.site.s3, name)
            replicate(versioned(s3, name), rule(remote, name))
        for bucket in Bucket(s3, "albums"), Bucket(s3, "plain"):
            bucket.put_object(Key="o", Body=b"1", Tagging="k=v", Metadata={"a": "1"})
            bucket.delete_object(Key="o")
            bucket.put_object(Key="o", Body=b"2")
            bucket.put_object(Key="pay", Body=b"secret", ServerSideEncryption="aws:kms", SSEKMSKeyId="payroll")
        sealed = Bucket(s3, "sealed")
        upload = Upload(sealed, "parts", **cls.customer)
        for number, body in (1, bytes(PART)), (2, b"end"):
            upload.parts[number] = sealed.upload_part(PartNumber=number, Body=body, **upload.named, **cls.customer)[
                "ETag"
            ]
        upload.complete()
        denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::albums/*"}
        s3.put_bucket_policy(Bucket="albums", Policy=json.dumps({"Version": "2012-10-17", "Statement": [denial]}))
        s3.create_bucket(Bucket="lonely")
        s3.put_bucket_tagging(Bucket="lonely", Tagging={"TagSet": [{"Key": "team", "Value": "web"}]})
        s3.put_object(Bucket="lonely", Key="o", Body=b"12345")

    @staticmethod
    def is_replicated(cloud):
        reports = cloud.command("replication", "status")["destinations"]
        return len(reports) == 3 and not any(one["backlog"] or one["scanning"] for one in reports)

    def check_buckets(self, cloud, report, replicas):
        s3 = connect(cloud)
        self.assertIn("bucket AUTH_admin/lonely: it has no replica", notes(report))
        self.assertIn("Lost: 1 object(s), 5.0 B", notes(report))
        self.assertEqual(s3.get_bucket_tagging(Bucket="lonely")["TagSet"], [{"Key": "team", "Value": "web"}])
        self.assertEqual({name: listing(Bucket(s3, name)) for name in self.listings}, self.listings)
        self.assertEqual({name: contents(Bucket(s3, name)) for name in self.objects}, self.objects)
        self.assertTrue(
            s3.get_object(Bucket="sealed", Key="parts", **self.customer)["Body"].read() == bytes(PART) + b"end"
        )
        with self.assertRaisesRegex(Exception, "AccessDenied"):
            s3.put_object(Bucket="albums", Key="new", Body=b"x")
        eventually(lambda: self.is_replicated(cloud), "replication goes on", 120, pause=1)
        for name, before in replicas.items():
            self.assertEqual(cloud.run("replication", "verify", f"admin/{name}").returncode, 0, name)
            self.assertEqual(listing(Bucket(self.site.s3, name)), before)

        def is_locked(name):
            try:
                s3.get_object(Bucket=name, Key="pay")
            except s3.exceptions.ClientError as error:
                return "KMS.DisabledException" in str(error)

        cloud.command("kms", "disable", "payroll")
        eventually(lambda: is_locked("albums") and is_locked("plain"), "the key locks its objects", 60, pause=1)

    @classmethod
    def build(cls, lost):
        lost.admin.make_user("shop")
        shop, networks = lost.member(), lost.member(NetworkAPI)
        cls.image = image = lost.admin.public_image(name="base")
        fields = {"name": "own", "disk_format": "raw", "container_format": "bare", "tags": ["kept"], "team": "web"}
        cls.own_image = shop("POST", "/image/v2/images", fields)["id"]
        shop("PUT", f"/image/v2/images/{cls.own_image}/file", SECOND)
        flavor = lost.admin.flavor({"hw:boot_menu": "true"}, name="own")
        lost.admin("DELETE", "flavors/5")
        lost.admin("PUT", f"os-quota-sets/{shop.project}", {"quota_set": {"instances": 7}})
        lost.admin("POST", "/volume/v3/types", {"volume_type": {"name": "gold"}})
        lost.admin("POST", "/volume/v3/types/gold/encryption", {"encryption": {"provider": "luks"}})
        front = networks.subnet("10.1.0.0/24", networks.create("network", name="front")["id"])
        back = networks.subnet("10.2.0.0/24", networks.create("network", name="back")["id"])
        networks.router(front, gateway=lost.public)
        group = networks.create("security_group", name="web")
        networks.allow(group, protocol="tcp", port_range_min=443, port_range_max=443)
        for owner in shop, lost.admin:
            owner("POST", "os-keypairs", {"keypair": {"name": "laptop"}})
        cls.data = shop.new_volume(name="data", metadata={"tier": "one"}, volume_type="gold")
        cls.ledger, cls.scratch = shop.new_volume(name="ledger"), shop.new_volume(name="scratch")
        shop.write(cls.data, FIRST)
        shop.write(cls.ledger, LEDGER)
        on_front, on_back = ({"uuid": subnet["network_id"]} for subnet in (front, back))
        cls.web = shop.boot(
            image,
            name="web",
            flavorRef=flavor,
            networks=[on_front, on_back],
            key_name="laptop",
            security_groups=[{"name": "web"}],
            block_device_mapping_v2=[mapping("volume", cls.data)],
        )
        cls.db, cls.off, cls.bare = (shop.boot(image, name=name, networks=[on_back]) for name in ("db", "off", "bare"))
        shop.do(cls.off, "os-stop", "SHUTOFF")
        (port,) = shop.ports(f"device_id={cls.web}&network_id={front['network_id']}")
        cls.floating = networks.create("floatingip", floating_network_id=lost.public, port_id=port["id"])
        balancer = networks.create("loadbalancer", vip_subnet_id=front["id"], provider="ovn")["id"]
        pool = networks.create("pool", loadbalancer_id=balancer, protocol="TCP", lb_algorithm="SOURCE_IP_PORT")
        networks.add_member(pool, address=address_of(port), protocol_port=80)
        cls.secret = "/key-manager" + networks.store_secret(b"swordfish").split("/key-manager")[1]
        user = lost.admin("GET", "/identity/v3/users?name=shop")["users"][0]["id"]
        request = {"tenant_id": shop.project}
        cls.s3_keys = shop("POST", f"/identity/v3/users/{user}/credentials/OS-EC2", request)["credential"]
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        schedule = {"name": "nightly", "kind": "backup", "resource": "server", "names": ["db"], "target": "old"}
        shop("POST", "os-schedules", {"schedule": schedule | {"times": [at], "keep": {"last": 1}}})

    @classmethod
    def configure(cls, lost):
        """What is outside the databases, and rows that belong to no server."""
        keys = {"aws_access_key_id": cls.s3_keys["access"], "aws_secret_access_key": cls.s3_keys["secret"]}
        iam = boto3.client("iam", endpoint_url=f"http://127.0.0.1:{lost.port}", region_name="us-east-1", **keys)
        iam.create_user(UserName="shipper")
        iam.attach_user_policy(UserName="shipper", PolicyArn="arn:aws:iam::aws:policy/AmazonS3FullAccess")
        cls.shipper = iam.create_access_key(UserName="shipper")["AccessKey"]
        site = f"http://127.0.0.1:{cls.site.port}"
        credentials = ("--access-key", cls.site.access_key, "--secret-key-file", cls.site.scratch / "secret")
        for words in (
            ("user", "create", "photos:ann"),
            ("limit", "set", "account", "photos", "--requests-per-second", "50"),
            ("quota", "set", "account", "photos", "--max-objects", "9"),
            ("settings", "set", "audit.days", "77"),
            ("remote", "add", "far", site, *credentials, "--all-accounts"),
            ("alert", "create", "chat", "--webhook", f"{site}/hook"),
        ):
            ringfort(*words, "--data", lost.data)
        lost.admin("POST", "/identity/v3/services", {"service": {"type": "dns", "name": "designate"}})
        lost.admin("POST", "os-aggregates", {"aggregate": {"name": "rack"}})

    def check_configuration(self, cloud, is_drill):
        s3 = client(cloud.port, self.shipper["AccessKeyId"], self.shipper["SecretAccessKey"])
        s3.create_bucket(Bucket="shipped")
        self.assertIn("photos:ann", cloud.run("user", "list").stdout)
        self.assertEqual([one["requests_per_second"] for one in cloud.command("limit", "list")["limits"]], [50])
        self.assertEqual(cloud.command("quota", "show", "account", "photos")["max_objects"], 9)
        self.assertIn("77  (set)", cloud.run("settings", "list").stdout)
        for command in "remote", "alert":
            self.assertEqual(str(self.site.port) in cloud.run(command, "list").stdout, not is_drill, command)
        self.assertEqual(len(cloud.admin("GET", "/identity/v3/services?type=dns")["services"]), 1)

    @classmethod
    def describe(cls, cloud):
        """What a recovery must keep, as the project's member sees it."""
        shop = cloud.member()

        def listed(path, *fields):
            items = next(value for key, value in shop("GET", path).items() if not key.endswith("links"))
            return sorted(([item[field] for field in fields] for item in items), key=lambda row: row[0])

        own, base = f"project_id={shop.project}", f"/image/v2/images/{cls.image}/file"
        server_fields = ("name", "status", "flavor", "key_name", "security_groups")
        return {
            "servers": [[shop.server(one)[field] for field in server_fields] for one in (cls.web, cls.db)],
            "ports": listed(f"/networking/v2.0/ports?{own}", "id", "mac_address", "fixed_ips", "security_groups"),
            "rules": listed(f"/networking/v2.0/security-group-rules?{own}", "id", "port_range_min"),
            "floating": listed("/networking/v2.0/floatingips", "id", "port_id"),
            "pools": listed("/load-balancer/v2/lbaas/pools", "id", "members"),
            "volume": [shop.volume(cls.data)[field] for field in ("name", "status", "metadata", "volume_type")],
            "images": [shop("GET", f"/image/v2/images/{cls.own_image}"), shop.status("GET", base)],
            "image data": hashlib.sha256(shop.send("GET", f"/image/v2/images/{cls.own_image}/file").body).hexdigest(),
            "flavors": listed("flavors", "id", "name"),
            "keys": [api("GET", "os-keypairs")["keypairs"] for api in (shop, cloud.admin)],
            "quota": shop("GET", "limits")["limits"]["absolute"]["maxTotalInstances"],
            "secret": shop.send("GET", f"{cls.secret}/payload").body,
            "backups": listed("os-server-backups", "id", "status", "locked_until"),
        }

    def refused(self, cloud, says, *words):
        done = cloud.run("cloud", "recover", *words)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(says, done.stderr)

    def test_a_cloud_does_not_recover_itself(self):
        self.assertIn("only this cloud's own backups", self.own.stderr)

    def test_every_file_of_a_busy_node_has_a_way_back(self):
        self.assertEqual(self.undeclared, [])

    def test_a_drill_leaves_the_target_alone(self):
        cloud, stored = NewCloud(self.addCleanup, "203.0.113.0/24"), versions(self.site, "vault")
        self.refused(cloud, "Give its address", "offsite")
        self.refused(cloud, "--key-file", "offsite", *(word for word in self.bucket if word not in self.key))
        self.refused(cloud, "no backup of that cloud and time", "offsite", *self.bucket, "--at", "2d ago")
        plan = cloud.run("cloud", "recover", "offsite", *self.bucket, "--drill", "--dry-run").stdout
        for text in "projects: 1", "server web", "schedule nightly", "is named public-recovered", "server bare":
            self.assertIn(text, plan)
        for text in "remote far: a drill", "alert channel chat: a drill", "aggregate rack":
            self.assertIn(text, plan)
        self.assertEqual((cloud.command("volume", "backup-target", "list"), cloud.count("identity", "user")), ([], 1))

        drill = ("cloud", "recover", "offsite", "--drill")
        report = cloud.command(*drill, *self.bucket, "--at", self.earlier)
        self.assertEqual(states(report), {"web": "running", "db": "running", "off": "shelved", "ledger": "restored"})
        self.assertTrue(cloud.contents(self.data, len(FIRST)) == FIRST)
        self.assertEqual(self.describe(cloud), self.before)
        self.check_configuration(cloud, is_drill=True)
        self.assertIn("bucket AUTH_admin/albums: it stays empty", notes(report))
        self.assertEqual(listing(Bucket(connect(cloud), "albums")), [])
        with self.assertRaisesRegex(Exception, "ReplicationConfigurationNotFound"):
            connect(cloud).get_bucket_replication(Bucket="albums")
        floating = cloud.networks.get("floatingip", self.floating)
        self.assertEqual(floating["floating_ip_address"], self.floating["floating_ip_address"])
        physical = cloud.networks("GET", "networks?provider:physical_network=external")["networks"]
        self.assertEqual(
            [(one["id"], cloud.admin.ports(f"network_id={one['id']}")) for one in physical], [(cloud.public, [])]
        )
        shop = cloud.member()
        self.assertEqual(shop("GET", "os-schedules")["schedules"][0]["status"], "paused")
        self.refused(cloud, "isolated networks of a drill", "offsite")

        # Repeating brings back nothing that has been deleted or shelved, unless it is asked to.
        shop.remove(self.web)
        shop.do(self.db, "shelve", "SHELVED_OFFLOADED")
        repeated = states(cloud.command(*drill))
        self.assertEqual((repeated["web"], repeated["db"]), ("deleted", "shelved"))
        eventually(lambda: not cloud.admin.volumes("all_tenants=1&status=deleting"), "its disk is gone")
        plan = notes(cloud.command(*drill, "--again", "--dry-run"))
        for text in (
            f"server web: its volume {self.data} has other contents",
            "server db: it stays as this cloud has it",
        ):
            self.assertIn(text, plan)
        shop("DELETE", f"/volume/v3/volumes/{self.data}")
        eventually(lambda: shop.status("GET", f"/volume/v3/volumes/{self.data}") == 404, "its volume is gone")
        report = cloud.command(*drill, "--again")
        self.assertEqual((states(report)["web"], states(report)["db"]), ("running", "shelved"))
        self.assertTrue(cloud.contents(self.data, len(SECOND)) == SECOND)
        self.assertEqual(cloud.networks.get("floatingip", self.floating)["port_id"], self.floating["port_id"])
        self.assertEqual(cloud.command("cloud", "backup", "create")["targets"], [])
        for option, says in ("--no-read-only", "is a drill"), ("--take-over", "read-only target cannot"):
            self.assertIn(says, cloud.run("volume", "backup-target", "add", "offsite", option).stderr)
        self.assertEqual(versions(self.site, "vault"), stored)

    def test_a_drill_takes_one_project_after_another_and_lifts_no_revocation_unasked(self):
        cloud, drill = NewCloud(self.addCleanup), ("offsite", "--drill", *self.bucket)
        self.refused(cloud, "no project nobody", *drill, "--project", "nobody")
        self.refused(cloud, "need --drill", "offsite", "--project", "shop")
        self.refused(cloud, "--contact takes", *drill, "--contact", "all")
        report = cloud.command("cloud", "recover", *drill, "--project", "admin")
        self.assertEqual((report["plan"]["servers"], report["plan"]["volumes"]), ([], []))
        self.assertEqual([one["name"] for one in cloud.networks("GET", "networks")["networks"]], ["public"])
        self.assertEqual(cloud.admin("GET", "/identity/v3/users?name=shop")["users"], [])

        report = cloud.command("cloud", "recover", *drill, "--project", "shop")
        self.assertEqual((states(report)["web"], states(report).get("sealed")), ("running", None))
        self.assertRegex(notes(report), "volume sealed: its key .* is disabled")
        self.assertNotIn("stranger", notes(report))
        self.assertEqual(self.describe(cloud), self.before)
        report = cloud.command("cloud", "recover", *drill, "--project", "shop", "--again", "--lift-revocations")
        self.assertEqual(states(report)["sealed"], "restored")

    def test_a_recovery_on_postgresql_substitutes_what_is_taken_and_goes_on_backing_up(self):
        server = PostgreSQL()
        self.addCleanup(server.remove)
        server.start()
        with unittest.mock.patch.object(ComputeCloud, "server", server):
            cloud = NewCloud(self.addCleanup, "198.51.100.0/24")
            cloud.server = server
        cloud.admin.make_user("shop", project=("admin", "admin"))
        cloud.admin("POST", "/volume/v3/types", {"volume_type": {"name": "gold"}})
        own = cloud.admin.boot(cloud.admin.public_image(), networks=[{"uuid": cloud.admin.network()}])

        replicas = {name: listing(Bucket(self.site.s3, name)) for name in ("albums", "sealed", "plain")}
        report = cloud.command("cloud", "recover", "offsite", *self.bucket)
        self.check_buckets(cloud, report, replicas)
        address = cloud.networks.get("floatingip", self.floating)["floating_ip_address"]
        self.assertTrue(address.startswith("198.51.100."), address)
        for text in (
            f"floating IP {self.floating['floating_ip_address']}: has the address {address}",
            "user shop: is named shop-recovered",
            "volume type gold: is this cloud's",
            "server bare: it has no backup",
            "volume scratch: it has no backup",
            "audit log : has the records up to",
            "backup of server stranger: the cloud's backup does not have its server",
        ):
            self.assertIn(text, notes(report))
        self.assertEqual(cloud.token("shop", "secret", {"project": {"name": "shop", "domain": {"id": "default"}}}), 401)
        member = cloud.member
        cloud.member = lambda api=ComputeAPI: member(api, "shop-recovered")
        self.assertEqual(self.describe(cloud), self.before)
        self.assertTrue(cloud.contents(self.data, len(SECOND)) == SECOND)
        self.assertTrue(cloud.contents(self.ledger, len(LEDGER)) == LEDGER[::-1])
        encrypted = [cloud.admin.volume(one)["encrypted"] for one in (self.data, self.ledger, self.late)]
        self.assertEqual(encrypted, [True, True, False])
        late = cloud.admin.volume(self.late)
        self.assertEqual((late["name"], [one["server_id"] for one in late["attachments"]]), ("late", [self.db]))
        self.assertEqual([one["status"] for one in cloud.admin.local_disks(self.off)], ["in-use"])
        client(cloud.port, self.s3_keys["access"], self.s3_keys["secret"]).create_bucket(Bucket="works")
        self.check_configuration(cloud, is_drill=False)
        servers = cloud.admin("GET", "servers/detail?all_tenants=1")["servers"]
        self.assertEqual(len({one["OS-EXT-SRV-ATTR:instance_name"] for one in servers}), 4)
        self.assertEqual(cloud.admin.server(own)["status"], "ACTIVE")
        networks = cloud.networks("GET", "networks?provider:network_type=geneve")["networks"]
        self.assertEqual(len({one["provider:segmentation_id"] for one in networks}), 3)

        cloud.member().do(self.db, "rescue", "RESCUE")
        cloud.member().do(self.db, "unrescue", "ACTIVE")
        self.assertTrue(cloud.command("audit", "verify", "--against", self.checkpoint)["intact"])
        # The project admin has another id in this cloud.
        history = cloud.command("audit", "--project", "admin", "--resource", self.image)
        self.assertIn("add_image", [one["action"] for one in history["records"]])

        (target,) = cloud.command("volume", "backup-target", "list")
        self.assertEqual((target["default"], target["lock_seconds"]), (True, 86400))
        shop = cloud.member()
        (schedule,) = shop("GET", "os-schedules")["schedules"]
        shop("POST", f"os-schedules/{schedule['id']}/runs")
        runs = f"os-schedules/{schedule['id']}/runs"
        eventually(lambda: "succeeded" in str(shop("GET", runs)), "the schedule backs up to the target", 120)

    def test_damage_stops_only_its_server(self):
        folder = self.site.scratch / "damaged"
        shutil.copytree(self.folder, folder)
        # Only the newest backup of web has this chunk.
        damage_chunk(folder, self.site.scratch / "key", SECOND + FIRST[len(SECOND) :])
        newest = max(folder.glob("encrypted/cloud-backups/backups/*")).name
        next(folder.glob(f"encrypted/cloud-backups/chunks/{newest}/*")).unlink()
        cloud = NewCloud(self.addCleanup)
        ringfort("volume", "backup-target", "add", "usb", "--folder", folder, *self.key, "--data", cloud.data)
        # Until it has recovered, its copies would compete with the lost cloud's.
        self.assertEqual(cloud.command("cloud", "backup", "create")["targets"], [])

        done = cloud.run("cloud", "recover", "usb", "--json")
        report = json.loads(done.stdout)
        self.assertEqual((done.returncode, states(report)["web"], states(report)["db"]), (1, "failed", "running"))
        for text in "it is damaged", "network public: has no host":
            self.assertIn(text, notes(report))
        eventually(lambda: "cloud recover usb" in cloud.run("doctor").stdout, "doctor reports it", 60, pause=1)
        eventually(lambda: "backups are damaged" in cloud.run("doctor").stdout, "the backup is marked", 60, pause=1)
        request = ("POST", f"/volume/v3/volumes/{self.data}/os-recover", {"recover": {"backup_id": "none"}})
        self.assertEqual((cloud.member().status(*request), cloud.admin.status(*request)), (403, 400))
        self.assertEqual(cloud.member().status("DELETE", f"/volume/v3/volumes/{self.data}"), 400)

        # A new plan keeps the work that is left, and so does a cloud that takes over now.
        self.assertEqual(cloud.run("cloud", "recover", "usb", "--again", "--at", self.earlier).returncode, 1)
        third, source = NewCloud(self.addCleanup), ("cloud", "recover", "usb", "--folder", folder, *self.key)
        cloud.command("cloud", "backup", "create")
        self.refused(third, "several clouds", *source[2:])
        own = json.loads((cloud.data / "cluster.json").read_text())["cluster_id"]
        servers = third.command(*source, "--dry-run", "--cloud", own)["plan"]["servers"]
        self.assertEqual({one["name"] for one in servers if one["was_running"]}, {"web", "db"})
        earlier = (*source[2:], "--at", self.earlier, "--dry-run")
        self.refused(third, f"--cloud {own[:8]}", *earlier)
        self.assertIn(f"later cloud {own[:8]}", notes(third.command(*source[:2], *earlier, "--lift-revocations")))

        report = cloud.command("cloud", "recover", "usb", "--skip-damaged")
        (web,) = (one for one in report["results"] if one["name"] == "web")
        self.assertEqual(web["state"], "running")
        self.assertIn("read as zeros: 0-1048575", web["detail"])
        self.assertEqual(cloud.admin.status(*request), 409)

        # Now the folder has backups of two clouds, of which one has taken the other's place.
        self.assertEqual(cloud.command("cloud", "backup", "create")["targets"], ["usb"])
        plan = third.command(*source, "--dry-run")
        self.assertEqual(plan["cloud"], own)
        self.assertEqual(len(plan["plan"]["servers"]), 3)
        self.assertEqual([file.suffix for file in folder.glob("takeovers/*")], [f".{own}"])
        self.check_takeover(folder, cloud, third)

    def check_takeover(self, folder, old, new):
        """Both clouds run, and only one at a time changes the backups."""
        add, back_up = ("volume", "backup-target", "add", "usb"), ("server", "backup", "create", self.db)
        ringfort(*add, "--folder", folder, *self.key, "--read-only", "--data", new.data)
        new.command("cloud", "recover", "usb", "--skip-damaged")
        old.command(*back_up, "kept", "--target", "usb")
        ringfort(*add, "--no-read-only", "--data", new.data)

        def files():
            return {file for file in folder.rglob("*") if "cloud-backups" not in file.parts}

        before, advice = files(), "backup-target add usb --take-over"
        for words in (
            (*back_up, "--target", "usb"),
            ("server", "backup", "delete", self.db, "kept"),
            ("cloud", "backup", "create"),
        ):
            self.assertIn(advice, old.run(*words).stderr)
        self.assertEqual(files(), before)
        eventually(lambda: "usb cannot be used" in old.run("doctor").stdout, "doctor reports it", 60, pause=1)
        self.assertEqual(new.command("cloud", "backup", "create")["targets"], ["usb"])

        ringfort(*add, "--take-over", "--data", old.data)
        old.command("server", "backup", "delete", self.db, "kept")
        self.assertIn(advice, new.run(*back_up, "--target", "usb").stderr)
        # The new cloud's copy of the database calls the old one its predecessor, which no longer holds.
        self.refused(NewCloud(self.addCleanup), "several clouds", "usb", "--folder", folder, *self.key)

    def test_an_imported_server_keeps_its_networks_and_its_volume_its_name(self):
        cloud = NewCloud(self.addCleanup)
        networks = [cloud.admin.network(name, f"10.{number}.0.0/24") for number, name in enumerate(("front", "back"))]
        ringfort("volume", "backup-target", "add", "old", *self.bucket, "--read-only", "--data", cloud.data)
        cloud.command("server", "backup", "import", "old")
        server = cloud.command("server", "backup", "restore", "web", "--new-server", "web")["id"]
        self.assertEqual({one["network_id"] for one in cloud.admin.ports(f"device_id={server}")}, set(networks))
        self.assertEqual([(one["name"], one["metadata"]) for one in cloud.admin.volumes()], [("data", {"tier": "one"})])


if __name__ == "__main__":
    unittest.main()
