"""A real RabbitMQ: queue types, resource alarms, deleted queues, and certificates for IP addresses."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from broker import Broker
from ringfort import free_port, ringfort
from test_identity import Cloud
from test_join import eventually
from test_messaging import Peer

ADMIN_PROJECT = {"project": {"name": "admin", "domain": {"id": "default"}}}


class BrokerTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-"))
        cls.addClassCleanup(shutil.rmtree, scratch, ignore_errors=True)
        cls.certificate, cls.tls_port = scratch / "certificate.pem", free_port()
        command = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "key.pem"]
        command += ["-out", cls.certificate, "-subj", "/CN=broker", "-addext", "subjectAltName=IP:127.0.0.1"]
        subprocess.run(command, cwd=scratch, check=True, capture_output=True)
        configuration = (
            f"listeners.ssl.1 = 127.0.0.1:{cls.tls_port}\nlisteners.ssl.2 = 127.0.0.2:{cls.tls_port}\n"
            f"ssl_options.certfile = {cls.certificate}\nssl_options.keyfile = {scratch}/key.pem\n"
        )
        cls.broker = Broker(scratch, free_port(), configuration)
        cls.addClassCleanup(cls.broker.stop)

    def control(self, *arguments):
        command = ["/usr/lib/rabbitmq/bin/rabbitmqctl", "--quiet", *arguments]
        return subprocess.run(command, env=self.broker.environment, check=True, capture_output=True, text=True).stdout

    def peer(self, command, address, *options, **environment):
        peer = Peer(command, address, "--exchange", "faults", *options, **environment)
        self.addCleanup(peer.close)
        return peer

    def test_events_wait_out_an_alarm_and_reach_a_quorum_queue_once(self):
        # The servers of other tests declare it as a classic queue.
        self.broker.run("delete-queue", "--queue", "notifications.info")
        store = Cloud().start()
        self.addCleanup(store.remove)
        token = store.token(scope=ADMIN_PROJECT)
        refused = ringfort("settings", "set", "--data", store.data, "cloud.broker-queues", "lazy", check=False)
        self.assertIn("transient, durable or quorum", refused.stdout + refused.stderr)
        ringfort("settings", "set", "--data", store.data, "cloud.broker-queues", "quorum")
        ringfort("settings", "set", "--data", store.data, "cloud.broker", self.broker.url)
        heard = []

        def create(kind):
            return store.ask("POST", f"/v3/{kind}s", token, {kind: {"name": f"n{free_port()}"}})[2][kind]["id"]

        def hear():
            while envelope := self.broker.take("notifications.info"):
                heard.append(json.loads(envelope["oslo.message"])["payload"]["resource_info"])
            return heard

        eventually(lambda: create("group") and hear(), "the first event arrives", 60)
        self.assertRegex(self.control("list_queues", "name", "type"), r"notifications.info\s+quorum")
        self.control("set_vm_memory_high_watermark", "0")
        try:
            roles = [create("role") for _ in range(3)]
            eventually(lambda: "blocks publishers: low on memory" in store.tail(), "the alarm is logged", 60)
        finally:
            self.control("set_vm_memory_high_watermark", "0.4")
        eventually(lambda: roles[-1] in hear(), "the events arrive", 60)
        self.assertEqual([resource for resource in heard if resource in roles], roles)

    def test_a_server_declares_its_deleted_queue_again(self):
        self.peer("serve", self.broker.url).hears("ready")
        caller = self.peer("call", self.broker.url)
        self.assertTrue(caller.ask("echo").startswith("answer"))
        self.broker.run("delete-queue", "--queue", "work").check_returncode()
        self.assertTrue(caller.ask("echo").startswith("answer"))

    def test_a_certificate_is_checked_against_an_ip_address(self):
        trust = {"SSL_CERT_FILE": str(self.certificate)}
        self.peer("serve", f"amqps://127.0.0.1:{self.tls_port}/", **trust).hears("ready")
        self.assertTrue(
            self.peer("call", f"amqps://127.0.0.1:{self.tls_port}/", **trust).ask("echo").startswith("answer")
        )
        for host, environment in (("127.0.0.2", trust), ("127.0.0.1", {})):
            caller = self.peer("call", f"amqps://{host}:{self.tls_port}/", "--within", "4", **environment)
            self.assertIn("verification failed", caller.ask("echo"))
