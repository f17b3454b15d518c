"""Each checked thing breaks in turn, and all five views of health show it."""
# run.py: level=ci part=store

import json
import os
import re
import shlex
import signal
import subprocess
import unittest
import unittest.mock

from botocore.exceptions import ClientError
from harness import minio, vault
from harness.alert_receivers import MailServer, Webhook
from harness.cloud import Cloud
from harness.dashboard_client import Visitor
from harness.health_views import PROMETHEUS, HealthViews, quick_rounds
from harness.ldap_server import Directory
from harness.minio_console import ConsoleStore
from harness.mode import full_only
from harness.nodes import Node
from harness.openid_provider import Provider
from harness.operating import run, s3_client, scratch_directory, use_small_rings
from harness.remotes import Site, add_remote, replicate, rule, versioned
from harness.ringfort import free_port, ringfort
from harness.takeover import ROOT_USER, Drives
from harness.waiting import eventually

needs_prometheus = unittest.skipUnless(PROMETHEUS, "no prometheus: run scripts/install-dependencies test")


def sign_in(node, port):
    visitor = Visitor(port)
    visitor.submit(visitor.get(""), user="admin", password=node.credentials()["ST_KEY"])
    return visitor


@needs_prometheus
class ConsoleTests(unittest.TestCase):
    def setUp(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, MINIO_PROMETHEUS_AUTH_TYPE="public"))

    def test_a_dead_second_site_of_minio_server(self):
        remote = Site(self.addCleanup)
        with quick_rounds(0.25), unittest.mock.patch.dict(os.environ, RINGFORT_REPLICATE_EVERY="1"):
            store = ConsoleStore(self.addCleanup)
        self.enterContext(unittest.mock.patch.dict(os.environ, MINIO_KMS_SECRET_KEY=f"k:{'A' * 43}="))
        store.data = store.scratch / "volume/.ringfort"
        views = HealthViews(self.addCleanup, store.data, store.port, lambda: store.root.get("disks"))
        bucket, _ = versioned(store.s3, "lake"), versioned(remote.s3, "lake")
        add_remote(store, "offsite", remote)
        replicate(bucket, rule("offsite", "lake"))
        self.assertEqual(run("status", "--check", "--data", store.data).returncode, 0)
        remote.kill()
        bucket.put_object(Key="new", Body=b"1")
        views.see("replication-failing", "waiting for offsite/lake")
        bucket.delete_bucket_replication()
        views.see_end("replication-failing", "waiting for offsite/lake")

    @full_only
    @unittest.skipUnless(minio.PROGRAM and minio.CLIENT, "needs MinIO")
    def test_a_fill_whose_source_fails(self):
        drives, port = Drives(self.addCleanup, 1), free_port()
        with drives.minio():
            drives.s3.create_bucket(Bucket="harmed")
            drives.s3.put_object(Bucket="harmed", Key="lost", Body=os.urandom(1 << 20))
        part = next(drives.paths[0].glob("harmed/lost/*/part.1"))
        part.write_bytes(b"")
        drives.server.prefix += ["MINIO_BROWSER=on"]
        drives.server.arguments += ["--console-address", f"127.0.0.1:{port}"]
        with quick_rounds(1):
            drives.server.start()
        visitor = Visitor(port)
        visitor.submit(visitor.get(""), user=ROOT_USER[0], password=ROOT_USER[1])
        views = HealthViews(self.addCleanup, drives.data, drives.port, lambda: visitor.get("disks"))
        drives.fill(lambda: "fill-stuck" in drives.findings())
        views.see("fill-stuck", "The fill cannot end")


@full_only
@needs_prometheus
class OutsideConnectionTests(unittest.TestCase):
    def setUp(self):
        self.cloud = Cloud()
        self.cloud.arguments += ["--replicate-every", "1"]
        self.addCleanup(self.cloud.remove)
        with quick_rounds(1), unittest.mock.patch.dict(os.environ, RINGFORT_TEST_AUDIT_SECONDS="1"):
            self.cloud.start()
        visitor, facts = sign_in(self.cloud, self.cloud.cloud_port), self.cloud.credentials()
        self.views = HealthViews(self.addCleanup, self.cloud.data, self.cloud.port, lambda: visitor.get("store"))
        self.keys = (self.cloud.port, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
        self.s3, self.nowhere = s3_client(*self.keys), f"127.0.0.1:{free_port()}"
        self.command("status", "--check")

    def command(self, *words):
        return ringfort(*words, "--data", self.cloud.data)

    def identity(self, method, path, body):
        status, _, document = self.cloud.ask(method, f"/v3{path}", self.cloud.token(), body)
        self.assertIn(status, (200, 201), document)
        return document

    def test_notification_targets(self):
        hook = Webhook(self.addCleanup)
        hook.status = 500
        self.command(
            "settings", "set", "notifications.targets", f"hook={hook.url}; queue=amqp://a:s3cret@{self.nowhere}/"
        )
        for target in ("hook", "queue"):
            self.s3.create_bucket(Bucket=target)
            rules = [{"TopicArn": f"arn:aws:sns:us-east-1:admin:{target}", "Events": ["s3:ObjectCreated:*"]}]
            self.s3.put_bucket_notification_configuration(
                Bucket=target, NotificationConfiguration={"TopicConfigurations": rules}, SkipDestinationValidation=True
            )
            self.s3.put_object(Bucket=target, Key="cat", Body=b"1")
        for target in ("hook", "queue"):
            self.assertNotIn("s3cret", self.views.see("notification-target-failing", f"the target {target}")["message"])
        hook.status = 200
        self.command("settings", "set", "notifications.targets", f"hook={hook.url}; queue={hook.url}")
        self.views.see_end("notification-target-failing", "cannot be delivered")

    def test_alert_channels(self):
        mail, hook = MailServer(self.addCleanup, RCPT="550 no"), Webhook(self.addCleanup)
        hook.status = 500
        self.command("alert", "create", "mail", *mail.options, "--no-tls")
        self.command("alert", "create", "chat", "--webhook", hook.url)
        run("alert", "test", "--data", self.cloud.data)
        for name in ("mail", "chat"):
            self.views.see("alert-channel-failing", f"to the channel {name}")
        mail.replies.clear()
        hook.status = 200
        self.views.see_end("alert-channel-failing", "to the channel")

    def test_audit_receiver_and_broker(self):
        for setting, value, check, words in (
            ("audit.forward", f"http://{self.nowhere}/", "audit-forwarding", "cannot forward audit records"),
            ("cloud.broker", f"amqp://a:s3cret@{self.nowhere}/", "broker-unavailable", "broker"),
        ):
            self.command("settings", "set", setting, value)
            self.s3.create_bucket(Bucket=check)
            self.views.see(check, words)
            self.command("settings", "unset", setting)
            self.views.see_end(check, words)

    def test_backup_target(self):
        folder, key = self.cloud.scratch / "backups", self.cloud.scratch / "key"
        folder.mkdir()
        key.write_text(os.urandom(32).hex())
        self.command("volume", "backup-target", "add", "nas", "--folder", folder, "--key-file", key)
        folder.rename(self.cloud.scratch / "unmounted")
        self.views.see("backup-target-unavailable", "Backup target nas")
        (self.cloud.scratch / "unmounted").rename(folder)
        self.views.see_end("backup-target-unavailable", "Backup target nas")

    @unittest.skipUnless(vault.PROGRAM, "needs Vault")
    def test_vault(self):
        server = vault.Vault(self.addCleanup)
        self.command("kms", "root", "vault", *server.new_token(ttl="720h"))
        server.process.send_signal(signal.SIGSTOP)
        self.views.see("root-key-unavailable", "root key")
        server.process.send_signal(signal.SIGCONT)
        self.views.see_end("root-key-unavailable", "root key")

    def test_ldap(self):
        directory = Directory()
        self.addCleanup(directory.remove)
        domain = self.identity("POST", "/domains", {"domain": {"name": "staff"}})["domain"]["id"]
        config = {"identity": {"driver": "ldap"}, "ldap": directory.options(sync_interval=1)}
        self.identity("PUT", f"/domains/{domain}/config", {"config": config})
        directory.add_users("lee")
        self.identity("GET", f"/users?domain_id={domain}", None)
        directory.stop()
        self.views.see("directory-unavailable", "directory of the domain staff")
        directory.start()
        self.views.see_end("directory-unavailable", "directory of the domain staff")

    def test_openid_providers(self):
        port = free_port()
        provider = Provider({"jane": []}, port)
        provider.close()
        rules = [{"remote": [{"type": "sub"}], "local": [{"user": {"name": "{0}"}}]}]
        place = "/OS-FEDERATION/identity_providers/corporate"
        self.identity("PUT", place, {"identity_provider": {"enabled": True, "remote_ids": [provider.issuer]}})
        self.identity("PUT", "/OS-FEDERATION/mappings/all", {"mapping": {"rules": rules}})
        self.identity("PUT", f"{place}/protocols/openid", {"protocol": {"mapping_id": "all"}})
        self.command("identity", "openid", "--provider", "corporate", "--audience", "cloud")
        bearer = {"Authorization": f"Bearer {provider.token('jane')}"}
        self.assertEqual(self.cloud.ask("POST", f"/v3{place}/protocols/openid/auth", **bearer)[0], 503)
        self.views.see("openid-unavailable", "through the identity provider")

        self.command("settings", "set", "s3.openid-networks", "127.0.0.1")
        iam, sts = s3_client(*self.keys, "iam"), s3_client(*self.keys, "sts")
        made = iam.create_open_id_connect_provider(Url=provider.issuer, ClientIDList=["cloud"])
        trust = {"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity"}
        trust["Principal"] = {"Federated": made["OpenIDConnectProviderArn"]}
        document = json.dumps({"Version": "2012-10-17", "Statement": [trust]})
        role = iam.create_role(RoleName="pod", AssumeRolePolicyDocument=document)["Role"]["Arn"]

        def assumes():
            try:
                return sts.assume_role_with_web_identity(
                    RoleArn=role, RoleSessionName="job", WebIdentityToken=provider.token("jane")
                )
            except ClientError:
                return None

        self.assertIsNone(assumes())
        self.views.see("web-identity-unavailable", "keys of the OpenID Connect provider")
        provider = Provider({"jane": []}, port)
        self.addCleanup(provider.close)
        eventually(assumes, "the keys are fetched")
        self.views.see_end("web-identity-unavailable", "keys of the OpenID Connect provider")
        self.views.see_end("openid-unavailable", "through the identity provider")

    def test_a_worker_of_the_store(self):
        self.s3.create_bucket(Bucket="photos")
        self.s3.put_object(Bucket="photos", Key="cat", Body=b"1")
        self.command("settings", "set", "sync.hosts", "127.0.0.1")
        client = self.cloud.client()
        self.addCleanup(client.close)
        sync = {"X-Container-Sync-To": f"http://{self.nowhere}/v1/AUTH_other/photos", "X-Container-Sync-Key": "k"}
        self.assertEqual(client("POST", "/photos", headers=sync).status, 204)
        self.views.see("worker-failing", "container-sync keeps failing")
        self.assertEqual(client("POST", "/photos", headers={"X-Container-Sync-To": ""}).status, 204)
        self.views.see_end("worker-failing", "container-sync keeps failing")


@full_only
@needs_prometheus
class ClusterTests(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)
        self.enterContext(quick_rounds(1))
        self.one = Node(self.scratch, "one")
        self.two, self.three = (Node(self.scratch, name, self.one) for name in ("two", "three"))
        for node in (self.one, self.two, self.three):
            self.addCleanup(node.kill)
        use_small_rings(self.one.data)
        cloud_port = free_port()
        self.one.up("--cloud-port", cloud_port)
        self.two.join(self.one.token())
        visitor = sign_in(self.one, cloud_port)
        self.views = HealthViews(self.addCleanup, self.one.data, self.one.port, lambda: visitor.get("store"))

    def test_a_node_without_metrics_is_seen_through_another_and_its_advice_works(self):
        self.three.join(self.one.token("--role", "storage"))
        (self.three.data / "devices/sdx").mkdir(parents=True)
        finding = self.views.see("unused-disk", "sdx is not a device")
        self.assertEqual(finding["node"], "three")
        ringfort(*shlex.split(re.search("`ringfort (.*?)`", finding["fix"])[1]))
        self.views.see_end("unused-disk", "sdx is not a device")

        self.three.stop()
        (self.three.data / "devices/sdx").rename(self.scratch / "pulled")
        (self.three.data / "devices/sdx").write_text("not a directory")
        self.three.again("up")
        fix = self.views.see("device-missing", "three/sdx")["fix"]
        self.assertIn(f"--data {self.three.data}`", fix)
        self.assertIn("The commands are for node three.", fix)

    def test_a_node_that_hangs(self):
        self.three.join(self.one.token())
        self.three.signal(signal.SIGSTOP)
        self.views.see("node-unreachable", "Node three is unreachable")
        if minio.CLIENT:
            facts = self.one.credentials()
            command = [minio.CLIENT, "--config-dir", self.scratch / "mc"]
            alias = ["alias", "set", "store", self.one.url, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]]
            subprocess.run([*command, *alias, "--api", "s3v4"], check=True, capture_output=True)

            def info(*options):
                words = [*command, *options, "admin", "info", "store"]
                return subprocess.run(words, capture_output=True, text=True).stdout

            eventually(lambda: re.search(r"three\s+Uptime: offline", info()), "mc shows the node as offline")
            network = json.loads(info("--json"))["info"]["servers"][0]["network"]
            self.assertEqual((network["two"], network["three"]), ("online", "offline"))
        self.three.signal(signal.SIGCONT)
        self.views.see_end("node-unreachable", "Node three is unreachable")

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_a_disk_that_predicts_its_failure(self):
        verdict = {"scsi_model_name": "SAS9", "smart_status": {"passed": False}}
        program = self.scratch / "smartctl"
        program.write_text(f"#!/bin/sh\necho '{json.dumps(verdict)}'\n")
        program.chmod(0o755)
        # Only this node sees its file system on a disk sda.
        number = subprocess.check_output(["findmnt", "-no", "MAJ:MIN", "-T", self.scratch], text=True).strip()
        if number.startswith("0:"):
            self.skipTest("the temporary directory is on no block device")
        script = f"""
            mount -t tmpfs none /run; mount -t tmpfs none /sys/block; mount -t tmpfs none /sys/dev/block
            mkdir -p /sys/block/sda/queue; echo 1 > /sys/block/sda/queue/rotational
            ln -s /sys/block/sda /sys/dev/block/{number}; PATH={self.scratch}:$PATH exec "$@"
        """
        self.three.prefix = ["unshare", "-m", "sh", "-ec", script, "-"]
        self.three.join(self.one.token())
        self.assertEqual(self.views.see("disk-failing", "/dev/sda (SAS9)")["node"], "three")
