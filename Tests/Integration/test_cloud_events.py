"""What OpenStack's services tell a message broker of their changes."""

import json
import unittest

from broker import Broker
from ringfort import free_port, ringfort
from test_identity import Cloud
from test_images import connect
from test_join import eventually


class CloudEventTests(unittest.TestCase):
    def setUp(self):
        self.store = Cloud().start()
        self.addCleanup(self.store.remove)
        self.cloud = connect(self.store)
        self.broker = Broker(self.store.scratch, free_port())
        self.addCleanup(self.broker.stop)
        self.listen()
        ringfort("settings", "set", "--data", self.store.data, "cloud.broker", self.broker.url)
        # Settings count a moment later.
        eventually(self.is_heard, "the broker hears of changes")

    def listen(self):
        self.assertEqual(self.broker.run("declare-queue", "--durable", "--queue", "notifications.info").returncode, 0)

    def is_heard(self):
        self.cloud.identity.create_group(name=f"group{free_port()}")
        return self.take() is not None

    def take(self):
        """The next event."""
        envelope = self.broker.take("notifications.info")
        return json.loads(envelope["oslo.message"]) if envelope else None

    def expect(self, *types):
        events = []

        def all_there():
            event = self.take()
            if event and "group" not in event["event_type"]:
                events.append(event)
            return len(events) == len(types)

        eventually(all_there, f"{types} are told, and not only {[event['event_type'] for event in events]}")
        self.assertEqual([event["event_type"] for event in events], list(types))
        return events

    def test_changes_are_told(self):
        user = self.cloud.identity.create_user(name="jane", password="secret")
        self.cloud.identity.update_user(user, email="jane@example.com")
        self.cloud.identity.delete_user(user)
        events = self.expect("identity.user.created", "identity.user.updated", "identity.user.deleted")
        for event in events:
            self.assertEqual((event["payload"]["resource_info"], event["payload"]["outcome"]), (user.id, "success"))
            self.assertEqual(event["payload"]["initiator"]["name"], "admin")
        self.assertNotIn("secret", json.dumps(events))

        user, role = self.cloud.identity.create_user(name="joe"), self.cloud.identity.find_role("member")
        self.cloud.identity.assign_project_role_to_user("admin", user, role)
        self.cloud.identity.update_user(user, is_enabled=False)
        grant = self.expect(
            "identity.user.created", "identity.role_assignment.created", "identity.user.updated", "identity.user.disabled"
        )[1]["payload"]
        self.assertEqual((grant["user"], grant["project"], grant["role"]), (user.id, "admin", role.id))

        image = self.cloud.image.create_image("disk", data=b"x" * 1000, disk_format="raw", container_format="bare")
        # Who is away hears of it later.
        events = self.expect("image.create", "image.upload", "image.activate")
        self.assertEqual([event["payload"]["status"] for event in events], ["queued", "active", "active"])
        self.broker.stop()
        self.cloud.image.delete_image(image)
        self.broker.start()
        self.listen()

        def deleted():
            # A broker that is killed may bring back what was taken.
            event = self.take()
            return event and event["event_type"] == "image.delete" and event["payload"]

        payload = eventually(deleted, "the deletion is told")
        self.assertEqual((payload["id"], payload["deleted"]), (image.id, True))


if __name__ == "__main__":
    unittest.main()
