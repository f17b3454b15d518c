"""Metering beside a message broker, through outages, and on several nodes."""
# run.py: level=ci part=cloud

import contextlib
import json
import sqlite3
import time
import uuid

from harness.broker import Broker
from harness.metering_api import MeteringAPI, MeteringCloud, MeteringTestCase, Receiver
from harness.nodes import JoinTestCase
from harness.postgresql import PostgreSQL
from harness.ringfort import free_port, ringfort
from harness.stack_api import Stack, template
from harness.waiting import eventually


def new_volume(api):
    return api("POST", "/volume/v3/volumes", {"volume": {"size": 1}})["volume"]["id"]


class BrokerTests(MeteringTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.broker = Broker(cls.store.scratch, free_port())
        cls.addClassCleanup(cls.broker.stop)
        ringfort("settings", "set", "--data", cls.store.data, "cloud.broker", cls.broker.url)
        eventually(lambda: cls.api.new_user() and cls.broker.take("notifications.info"), "the broker gets events")

    def setUp(self):
        self.user = self.api.new_user()

    def change(self, script):
        with contextlib.closing(sqlite3.connect(self.store.data / "cloud/metering.db", timeout=60)) as database:
            database.executescript(script)

    def spans(self, condition="ended_at IS NULL"):
        return self.store.count("metering", f"usage_span WHERE project_id = '{self.user.project}' AND {condition}")

    def published(self, last):
        """The project's notifications at the broker, up to one of this type."""
        found = []

        def arrived():
            while envelope := self.broker.take("notifications.info"):
                event = json.loads(envelope["oslo.message"])
                if event["payload"].get("tenant_id") == self.user.project:
                    found.append(event)
            return last in [event["event_type"] for event in found]

        eventually(arrived, f"{last} is published", 180)
        return found

    def test_stacks_are_announced(self):
        stack = Stack(self.user).create(template()).delete()
        events = self.published("orchestration.stack.delete.end")
        states = [f"{action}_{status}" for action in ("CREATE", "DELETE") for status in ("IN_PROGRESS", "COMPLETE")]
        self.assertEqual(
            [(one["payload"]["stack_name"], one["payload"]["state"]) for one in events],
            [(stack.name, state) for state in states],
        )

    def test_an_unreachable_broker_does_not_hold_back_metering(self):
        self.broker.stop()
        try:
            new_volume(self.user)
            eventually(self.spans, "the volume is counted")
        finally:
            self.broker.start()
        self.assertEqual(self.published("volume.create.end")[0]["event_type"], "volume.create.start")

    def test_failing_metering_does_not_hold_back_the_broker_and_loses_nothing(self):
        self.change("CREATE TRIGGER broken BEFORE INSERT ON seen_event BEGIN SELECT RAISE(ABORT, 'broken'); END")
        try:
            volume = new_volume(self.user)
            self.published("volume.create.end")
            self.user("DELETE", f"/volume/v3/volumes/{volume}")
            self.published("volume.delete.end")
            self.send(0, "volume.create.end", volume_id=str(uuid.uuid4()), size=1, status="available")
            self.assertEqual(self.spans("1 = 1"), 0)
            self.store.kill()
        finally:
            self.change("DROP TRIGGER broken")
        self.store.start()
        eventually(lambda: (self.spans(), self.spans("ended_at > 0")) == (1, 1), "the events are metered in order", 180)

    def send(self, hour, kind, message_id=None, **payload):
        """A notification as oslo.messaging sends it to the topic `ringfort`."""
        stamp = time.strftime("%F %T.000000", time.gmtime(self.start + hour * 3600))
        event = {"message_id": message_id or str(uuid.uuid4()), "event_type": kind, "timestamp": stamp}
        event["payload"] = {"tenant_id": self.user.project, **payload}
        self.send_raw(json.dumps({"oslo.version": "2.0", "oslo.message": json.dumps(event)}))

    def send_raw(self, body):
        self.broker.run("declare-queue", "--queue", "ringfort.info")
        self.broker.run("publish", "--routing-key", "ringfort.info", "--body", body).check_returncode()

    start = (int(time.time()) // 86400 - 2) * 86400

    def test_notifications_of_other_systems(self):
        server, repeated = {"instance_id": str(uuid.uuid4()), "instance_type": "big", "disk_gb": 10}, str(uuid.uuid4())
        self.send_raw("not JSON")
        self.send(0, "compute.instance.update", instance_id="a/b", launched_at="set")
        self.send(0, "compute.instance.update", instance_id="a\0", launched_at="set")
        self.send(0, "compute.instance.create.start", launched_at="", **server)
        self.send(1, "compute.instance.create.end", repeated, launched_at="set", **server)
        self.send(4, "compute.instance.delete.end", launched_at="set", state="deleted", **server)
        self.send(1, "compute.instance.create.end", repeated, launched_at="set", **server)
        self.send(2, "compute.instance.exists", launched_at="set", **server)
        overtaken = {"volume_id": str(uuid.uuid4()), "size": 1}
        self.send(6, "volume.delete.end", status="deleting", **overtaken)
        self.send(5, "volume.create.end", status="available", **overtaken)
        self.send(7, "volume.exists", status="deleted", **overtaken)
        self.send(23, "floatingip.create.end", id=str(uuid.uuid4()))
        expected = {("server", "big"): 3, ("server_disk", ""): 30, ("floating_ip", ""): 1}
        period = f"start={self.start}&stop={self.start + 86400}"
        eventually(lambda: ("floating_ip", "") in self.user.usage(period), "the last event is metered", 180)
        self.assertEqual(self.user.usage(period), expected)

    def test_images_whose_events_were_lost_are_found(self):
        image = self.user.public_image(visibility="private", os_hidden=True)
        self.change(f"UPDATE usage_span SET resource_id = 'image/gone' WHERE resource_id = 'image/{image}'")
        wanted = f"ended_at IS NULL AND resource_id = 'image/{image}'"
        eventually(lambda: self.spans(wanted) == self.spans() == 1, "the spans are those of the images", 180)


class TwoNodeTests(JoinTestCase):
    def test_two_nodes_count_once_and_one_goes_on_alone(self):
        server = PostgreSQL()
        self.addCleanup(server.remove)
        server.start()
        first, second = self.nodes[0], self.node("two")
        second.join(first.token("--role", "proxy"))
        url, apis = server.url(server.make_database()), []
        for node in (first, second):
            node.stop()
            node.prefix, port = ("env", MeteringCloud.prefix[-1]), free_port()
            node.up("--cloud-port", port, "--cloud-database", url)
            apis.append(MeteringAPI(node, port, password=first.credentials()["ST_KEY"]))
        ringfort("settings", "set", "--data", first.data, "images.networks", "127.0.0.1/32")

        # Both write to one metric while either may archive it.
        metric, start = apis[0].metric(apis[0].policy((1, 10_000))), 1_700_006_400
        points = [(start + number, number) for number in range(6000)]
        for index in range(12):
            apis[index % 2].add(metric, points[index * 500 : (index + 1) * 500])
        eventually(lambda: not apis[0]("GET", "/metric/v1/status")["storage"]["summary"]["metrics"], "it is archived")
        self.assertEqual([api.read(metric) for api in apis], [points, points])

        receiver = self.enterContext(Receiver())
        rule = {"event_rule": {"event_type": "volume.create.end"}, "repeat_actions": True}
        apis[1]("POST", "/alarming/v2/alarms", {"name": "a", "type": "event", "alarm_actions": [receiver.url], **rule})
        volumes = [new_volume(api) for api in apis * 2]

        def announced():
            return sorted(body["reason_data"]["event"]["resource_id"] for body in receiver.bodies)

        eventually(lambda: len(set(announced())) == 4, "every volume fires the alarm", 240)
        self.assertEqual(announced(), sorted(volumes))
        second.kill()
        volumes.append(new_volume(apis[0]))
        eventually(lambda: set(announced()) == set(volumes), "the first node goes on", 240)
        now = int(time.time()) + 1
        eventually(lambda: time.time() > now + 2, "two seconds have passed")
        (amount,) = apis[0].usage(f"start={now}&stop={now + 2}").values()
        self.assertAlmostEqual(amount, 5 * 2 / 3600)
