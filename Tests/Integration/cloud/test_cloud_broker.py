"""A real RabbitMQ: queue types, resource alarms, deleted queues, and certificates for IP addresses."""
# run.py: level=ci part=cloud

import contextlib
import json
import pathlib
import shutil
import socket
import struct
import subprocess
import tempfile
import threading
import unittest

from harness.broker import Broker
from harness.cloud import Cloud
from harness.mode import full_only
from harness.ringfort import free_port, ringfort
from harness.waiting import eventually

from cloud.test_messaging import Peer

ADMIN_PROJECT = {"project": {"name": "admin", "domain": {"id": "default"}}}


class DurableOnlyRelay:
    """Stands before a broker, and ends a connection that declares a transient queue, as RabbitMQ 4.3 does."""

    QUEUE_DECLARE = struct.pack(">HH", 50, 10)
    REFUSAL = b"INTERNAL_ERROR - Feature `transient_nonexcl_queues` is deprecated."

    def __init__(self, broker_port):
        self.broker_port, self.refusals = broker_port, 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.url = f"amqp://127.0.0.1:{self.listener.getsockname()[1]}/"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.relay, args=(self.listener.accept()[0],), daemon=True).start()

    @staticmethod
    def copy(source, destination):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                destination.sendall(data)

    def relay(self, client):
        broker = socket.create_connection(("127.0.0.1", self.broker_port))
        with contextlib.suppress(OSError), client, broker, client.makefile("rb") as frames:
            threading.Thread(target=self.copy, args=(broker, client), daemon=True).start()
            broker.sendall(frames.read(8))
            while len(head := frames.read(7)) == 7:
                body = frames.read(struct.unpack(">I", head[3:])[0] + 1)
                # The flags follow the queue's name; 2 is "durable".
                if head[0] == 1 and body.startswith(self.QUEUE_DECLARE) and not body[7 + body[6]] & 2:
                    self.refusals += 1
                    close = struct.pack(">HHHB", 10, 50, 541, len(self.REFUSAL)) + self.REFUSAL + self.QUEUE_DECLARE
                    client.sendall(struct.pack(">BHI", 1, 0, len(close)) + close + b"\xce")
                else:
                    broker.sendall(head + body)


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
        self.assertRegex(self.broker.control("list_queues", "name", "type"), r"notifications.info\s+quorum")
        self.broker.control("set_vm_memory_high_watermark", "0")
        try:
            roles = [create("role") for _ in range(3)]
            eventually(lambda: "blocks publishers: low on memory" in store.tail(), "the alarm is logged", 60)
        finally:
            self.broker.control("set_vm_memory_high_watermark", "0.4")
        eventually(lambda: roles[-1] in hear(), "the events arrive", 60)
        self.assertEqual([resource for resource in heard if resource in roles], roles)

    @full_only
    def test_by_default_queues_are_durable_where_transient_ones_are_refused(self):
        self.broker.run("delete-queue", "--queue", "notifications.info")
        self.addCleanup(self.broker.run, "delete-queue", "--queue", "notifications.info")
        relay = DurableOnlyRelay(self.broker.port)
        self.addCleanup(relay.listener.close)
        store = Cloud().start()
        self.addCleanup(store.remove)
        token = store.token(scope=ADMIN_PROJECT)
        ringfort("settings", "set", "--data", store.data, "cloud.broker", relay.url)
        self.assertEqual(store.ask("POST", "/v3/groups", token, {"group": {"name": "first"}})[0], 201)
        envelope = eventually(lambda: self.broker.take("notifications.info"), "the event arrives", 60)
        self.assertEqual(json.loads(envelope["oslo.message"])["event_type"], "identity.group.created")
        self.assertGreater(relay.refusals, 0)
        self.assertRegex(self.broker.control("list_queues", "name", "durable"), r"notifications.info\s+true")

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
        for host, environment in (("127.0.0.2", trust), ("localhost", trust), ("127.0.0.1", {})):
            caller = self.peer("call", f"amqps://{host}:{self.tls_port}/", "--within", "4", **environment)
            self.assertIn("verification failed", caller.ask("echo"))
