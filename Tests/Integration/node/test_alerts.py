"""`ringfort alert`: findings by mail and webhook, once for the cluster, and again when they clear."""
# run.py: level=ci part=store

import json
import os
import ssl
import time
import unittest
import unittest.mock

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.alert_receivers import MailServer, TokenEndpoint, Webhook
from harness.barriers import fresh_report, run_workers
from harness.compute_api import ComputeAPI, ComputeCloud
from harness.nodes import Node
from harness.operating import Server, make_certificate, run, scratch_directory, use_small_rings
from harness.ringfort import Store, ringfort
from harness.waiting import eventually

FIRING, OVER = ["firing"], ["firing", "resolved"]


class AlertTestCase(unittest.TestCase):
    round_seconds = 0.1

    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)
        self.hook = Webhook(self.addCleanup)
        pause = str(int(self.round_seconds * 1000))
        self.enterContext(unittest.mock.patch.dict(os.environ, RINGFORT_TEST_ALERT_MS=pause))

    def alert(self, node, *words, fails=None, stdin=None):
        done = run("alert", *words, "--data", node.data, stdin=stdin)
        output = done.stdout + done.stderr
        self.assertEqual(done.returncode != 0, bool(fails), output)
        self.assertIn(fails or "", output)
        self.assertNotIn("s3cret", output)
        return done.stdout

    def expect(self, key, history):
        eventually(lambda: len(self.hook.history(key)) >= len(history), f"{key} is {history}")
        self.assertEqual(self.hook.history(key), history)

    def checks(self, node):
        return [f["check"] for f in json.loads(run("doctor", "--data", node.data, "--json").stdout)["findings"]]


class StoreAlertTests(AlertTestCase):
    def setUp(self):
        super().setUp()
        _, certificate, _, key = make_certificate(self.scratch, 5)
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate, key)
        os.environ["SSL_CERT_FILE"] = str(certificate)
        self.store = Server(self.addCleanup, self.scratch).start()

    def test_a_problem_is_reported_once_and_so_is_a_failing_channel(self):
        store, mail = self.store, MailServer(self.addCleanup, RCPT="550 no")
        self.alert(store, "create", "hook", "--webhook", self.hook.url, "--token-file", "-", stdin="s3cret\n")
        self.alert(store, "create", "ops", *mail.options, "--no-tls")
        disk = store.data / "devices/sdé"
        disk.mkdir()
        self.expect("unused-disk", FIRING)
        self.assertEqual(self.hook.received[0]["authorization"], "Bearer s3cret")
        self.expect("alert-channel-failing/ops", FIRING)
        self.assertIn("alert-channel-failing", self.checks(store))
        self.assertIn("550", self.alert(store, "list"))
        mail.replies.clear()
        self.expect("alert-channel-failing/ops", OVER)
        self.assertNotIn("alert-channel-failing", self.checks(store))
        self.assertIn(f"{disk} is not a device", mail.received[0].get_content())
        self.assertAlmostEqual(mail.received[0]["Date"].datetime.timestamp(), time.time(), delta=120)
        store.kill()
        store.start()
        time.sleep(1.5)
        disk.rmdir()
        self.expect("unused-disk", OVER)
        eventually(lambda: "Resolved: unused-disk" in mail.received[-1]["Subject"], "the mail says so too")
        self.assertEqual(sum("unused-disk" in message["Subject"] for message in mail.received), 2)
        self.assertNotIn("s3cret", store.log.read_text() + (store.data / "alerts.json").read_text())
        store.stop()
        (store.data / "alerts.json").write_text("{")
        self.assertIn("alerts-unreadable", self.checks(store.start()))

    def test_mail_needs_tls_with_the_right_name(self):
        def attempt(server, fails=None, password="s3cret", host="localhost"):
            options = [option.replace("localhost", host) for option in server.options]
            options += ["--user", "robot", "--password-file", "-", "--replace"]
            self.alert(self.store, "create", "ops", *options, stdin=password)
            self.alert(self.store, "test", fails=fails)

        for scheme in ("smtp", "smtps"):
            server = MailServer(self.addCleanup, self.tls, scheme)
            attempt(server)
            self.assertIn("Test message", server.received[0]["Subject"])
            self.assertEqual(len(server.received[0]["To"].addresses), 2)
            attempt(server, "Login denied", password="wrong")
            attempt(server, "certificate", host="127.0.0.1")
        attempt(MailServer(self.addCleanup), "STARTTLS")
        attempt(MailServer(self.addCleanup, self.tls, MESSAGE="554 spam"), "rejected")

    def test_exchange_microsoft_365_and_discord(self):
        server, tokens = MailServer(self.addCleanup, self.tls), TokenEndpoint(self.addCleanup)
        password = ["--user", "robot@example.com", "--password-file", "-"]
        oauth = [*tokens.options, "--oauth-secret-file", "-", "--helo", "out.example.com"]
        for mechanisms, options, secret, fails in (
            ("GSSAPI NTLM LOGIN", password, "s3cret", None),
            ("GSSAPI CRAM-MD5", password, "s3cret", None),
            ("LOGIN XOAUTH2", oauth, "x", "invalid_client"),
            ("LOGIN XOAUTH2", oauth, "s3cret", None),
        ):
            server.mechanisms = mechanisms
            self.alert(self.store, "create", "ops", *server.options, *options, "--replace", stdin=secret)
            self.alert(self.store, "test", "ops", fails=fails)
        self.assertIn(".", server.greetings[0])
        self.assertEqual(server.greetings[-1], "out.example.com")
        self.assertEqual(tokens.received[-1]["scope"], "https://outlook.office365.com/.default")
        self.alert(self.store, "create", "chat", "--webhook", self.hook.url, "--format", "discord")
        self.alert(self.store, "test", "chat")
        self.assertTrue(any("This is a test" in message["content"] for message in self.hook.received))

    def test_a_silent_mail_server_holds_up_neither_a_webhook_nor_a_stop(self):
        servers = {verb: MailServer(self.addCleanup, **{verb: None}) for verb in ("GREETING", "MESSAGE", "QUIT")}
        for verb, server in servers.items():
            self.alert(self.store, "create", verb.lower(), *server.options, "--no-tls")
        self.alert(self.store, "create", "web", "--webhook", "-", stdin=self.hook.url)
        (self.store.data / "devices/sde").mkdir()
        eventually(lambda: all(verb in server.commands for verb, server in servers.items()), "all hang")
        began = time.monotonic()
        self.expect("unused-disk", FIRING)
        self.store.stop()
        self.assertLess(time.monotonic() - began, 15)

    def test_a_silent_mail_server_times_out(self):
        self.alert(self.store, "create", "ops", *MailServer(self.addCleanup, MESSAGE=None).options, "--no-tls")
        self.alert(self.store, "test", fails="has not responded in time")

    def test_bad_input(self):
        mail, hook = MailServer(self.addCleanup).options, ("--webhook", self.hook.url)
        self.alert(self.store, "create", "hook", *hook)
        self.hook.status = 404
        for says, *words in (
            ("--replace", "create", "hook", *hook),
            ("lower-case", "create", "A b", *hook),
            ("give either", "create", "a", *hook, *mail),
            ("http or https", "create", "a", "--webhook", self.hook.url.replace("http", "ftp")),
            ("smtp://HOST:PORT", "create", "a", "--smtp", self.hook.url, *mail[2:]),
            ("not an address", "create", "a", *mail, "--to", "a@example.com\r\nDATA"),
            ("need TLS", "create", "a", *mail, "--no-tls", "--user", "robot", "--password-file", "-"),
            ("--format is", "create", "a", *hook, "--format", "irc"),
            ("fully qualified", "create", "a", *mail, "--helo", "node1"),
            ("OAuth needs", "create", "a", *mail, "--oauth-client", "app"),
            ("no channel a", "delete", "a"),
            ("404", "test", "hook"),
        ):
            self.alert(self.store, *words, fails=says, stdin="s3cret")
        self.alert(self.store, "delete", "hook")
        eventually(lambda: "alert-channel-failing" not in self.checks(self.store), "its failure has gone with it")


class ClusterAlertTests(AlertTestCase):
    round_seconds = 0.5

    def test_the_last_node_still_reports_and_nothing_is_repeated(self):
        one = Node(self.scratch, "one")
        two, three = Node(self.scratch, "two", one), Node(self.scratch, "three", one)
        for node in (one, two, three):
            self.addCleanup(node.kill)
        use_small_rings(one.data)
        one.up()
        (one.data / "devices/sde").mkdir()
        two.join(one.token())
        self.hook.refused_nodes = ["one"]
        self.alert(two, "create", "hook", "--webhook", self.hook.url)
        three.join(one.token())
        self.expect("unused-disk/one", FIRING)
        self.hook.refused_nodes = []
        eventually((three.data / "alerts.json").exists, "a new node gets the channels")
        self.alert(three, "test", "--all-nodes")
        self.assertCountEqual([m["node"] for m in self.hook.received if m["test"]], ["one", "two", "three"])
        for node in (one, two):
            time.sleep(1)
            node.kill()
            self.expect(f"node-unreachable/{node.name}", FIRING)
        for node in (one, two):
            node.again("up")
        for node in (one, two):
            self.expect(f"node-unreachable/{node.name}", OVER)
        self.expect("unused-disk", FIRING)


class CloudAlertTests(OnPostgreSQL, AlertTestCase):
    # The schedules' health check has to run again within the rounds that resolve an alert.
    round_seconds = 4

    def test_a_failed_schedule_outlasts_an_outage_of_the_database(self):
        cloud = ComputeCloud().start()
        self.addCleanup(cloud.remove)
        self.alert(cloud, "create", "hook", "--webhook", self.hook.url)
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        add = ("nightly", "--snapshot", "--tag", "typo", "--at", at, "--keep-last", 1)
        ringfort("schedule", "create", *add, "--data", cloud.data)
        ringfort("schedule", "run", "nightly", "--data", cloud.data, check=False)
        run_workers(cloud, "health-refresh")
        self.expect("schedule-failed", FIRING)
        self.server.kill()
        self.expect("database-unavailable", FIRING)
        time.sleep(25)
        self.server.start()
        self.expect("database-unavailable", OVER)
        self.expect("schedule-failed", FIRING)
        ringfort("schedule", "set", "nightly", "--all-servers", "--data", cloud.data)
        ringfort("schedule", "run", "nightly", "--data", cloud.data)
        run_workers(cloud, "health-refresh")
        self.expect("schedule-failed", OVER)


class OffsiteAlertTests(AlertTestCase):
    round_seconds = 0.5

    def test_only_a_backup_at_another_site_counts(self):
        cloud, remote = ComputeCloud().start(), Store().start()
        self.addCleanup(cloud.remove)
        self.addCleanup(remote.remove)
        api = ComputeAPI(cloud, cloud.cloud_port)
        image = api.public_image()
        owner = api.new_user()
        # The tag does not take it out of an administrator's schedule.
        server = owner.boot(image, name="web <@all>", tags=["no-backup"])
        cloud.sql("UPDATE server SET created_at = created_at - 3 * 86400000000")
        new = api.boot(image, name="new")

        def back_up(*words):
            ringfort("schedule", *words, "--data", cloud.data)
            ringfort("schedule", "run", "all", "--data", cloud.data)
            run_workers(cloud, "health-refresh")

        self.alert(cloud, "create", "hook", "--webhook", self.hook.url)
        report = " ".join(fresh_report(cloud).split())
        self.assertIn("Note: These servers have no backup schedule: new in project admin. Fix: Add a schedule", report)
        self.assertIn("no-backup-schedule", self.checks(cloud))
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        back_up("create", "all", "--backup", "--all-servers", "--all-projects", "--at", at, "--keep-last", 1)
        self.expect(f"backup-overdue/server {server}", FIRING)
        report = " ".join(run("doctor", "--data", cloud.data).stdout.split())
        self.assertIn(f"no recent off-site backup: web <@all> in project {owner.name}.", report)
        self.assertIn("--all-projects --at 03:00 --keep-daily 7`", report)
        self.assertRegex(self.hook.received[-1]["text"], "The server web [^<@]* has no recent")
        remote.client()("PUT", "/backups")
        (self.scratch / "secret").write_text(remote.credentials()["ST_KEY"])
        (self.scratch / "key").write_text(os.urandom(32).hex())
        target = ["--s3", f"http://127.0.0.1:{remote.port}", "--bucket", "backups", "--user", "admin:admin"]
        target += ["--secret-key-file", self.scratch / "secret", "--key-file", self.scratch / "key"]
        ringfort("volume", "backup-target", "add", "offsite", *target, "--data", cloud.data)
        back_up("set", "all", "--target", "offsite")
        self.expect("backup-overdue", OVER)
        eventually(lambda: [b["target"] for b in owner("GET", "os-server-backups")["backups"]] == ["offsite"], "pruned")
        self.assertNotIn("no-backup-schedule", self.checks(cloud))

        # A member sees the operator's schedule, but only the failures in their own project.
        for user, failing, failures in ((api, new, []), (owner, server, [server])):
            user.do(failing, "rescue", "RESCUE")
            self.assertEqual(run("schedule", "run", "all", "--data", cloud.data).returncode, 1)
            (shown,) = owner("GET", "os-schedules")["schedules"]
            self.assertEqual([one["subject_id"] for one in shown["failures"]], failures)
            self.assertEqual(shown["status"], "failed" if failures else "active")
            self.assertEqual(owner("GET", f"os-schedules/{shown['id']}")["schedule"], shown)
        self.assertEqual(owner.status("GET", f"os-schedules/{shown['id']}/runs"), 403)
        self.assertIn(f"all for web <@all> in project {owner.name}", " ".join(fresh_report(cloud).split()))
