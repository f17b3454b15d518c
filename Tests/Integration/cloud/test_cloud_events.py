"""What OpenStack's services tell a message broker of their changes."""
# run.py: level=ci part=cloud

import json
import unittest
import urllib.parse

from harness.broker import Broker
from oauthlib import oauth1
from harness.ringfort import call, free_port, ringfort
from harness.cloud import Cloud
from images.test_images import connect
from harness.waiting import eventually


class CloudEventTests(unittest.TestCase):
    def setUp(self):
        self.store = Cloud().start()
        self.addCleanup(self.store.remove)
        self.cloud = connect(self.store)
        self.broker = Broker(self.store.scratch, free_port())
        self.addCleanup(self.broker.stop)
        self.token = self.cloud.authorize()
        ringfort("settings", "set", "--data", self.store.data, "cloud.broker", self.broker.url)
        # Settings count a moment later.
        eventually(self.is_heard, "the broker hears of changes")

    def is_heard(self):
        self.cloud.identity.create_group(name=f"group{free_port()}")
        return self.take() is not None

    def take(self, priority="info"):
        """The next event."""
        envelope = self.broker.take(f"notifications.{priority}")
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
        self.assertLessEqual({event["publisher_id"].partition(".")[0] for event in events}, {"identity", "image"})
        return events

    def check_sign_ins(self):
        self.store.token()
        self.store.token(password="wrong secret")
        self.store.token(user="secret")
        events = [event["payload"] for event in self.expect(*["identity.authenticate"] * 3)]
        admin = self.cloud.current_user_id
        told = [(event["outcome"], event["initiator"]["id"], event["initiator"]["host"]["address"]) for event in events]
        self.assertEqual(told, [("success", admin, "127.0.0.1"), ("failure", admin, "127.0.0.1"), ("failure", None, "127.0.0.1")])
        self.assertNotIn("secret", json.dumps(events))

    def check_guesses(self):
        """They are told of the user whose secret was guessed at, whoever else is named."""
        admin = self.cloud.current_user_id
        identity = {"methods": ["totp"], "totp": {"user": {"id": admin, "passcode": "000000"}}, "password": {"user": {"id": "x"}}}
        self.store.ask("POST", "/v3/auth/tokens", body={"auth": {"identity": identity}})
        self.store.ask("POST", f"/v3/users/{admin}/password", body={"user": {"original_password": "x", "password": "y"}})
        for event in self.expect(*["identity.authenticate"] * 2):
            self.assertEqual((event["payload"]["outcome"], event["payload"]["initiator"]["id"]), ("failure", admin))

    def check_failures(self):
        image = self.cloud.image.create_image("broken", disk_format="qcow2", container_format="bare")
        headers = {"X-Auth-Token": self.token, "Content-Type": "application/octet-stream"}
        self.assertEqual(call(self.store.cloud_port, "PUT", f"/image/v2/images/{image.id}/file", b"none", headers).status, 415)
        self.expect("image.create", "image.prepare")
        error = eventually(lambda: self.take("error"), "the failure is told")
        self.assertEqual((error["event_type"], error["priority"]), ("image.upload", "ERROR"))
        self.cloud.image.import_image(image, method="web-download", uri="http://127.0.0.1:1/secret")
        events = self.expect("task.create", "task.run", "task.processing", "image.prepare", "image.update", "task.failure")
        self.assertNotIn("secret", json.dumps(events))

    def check_oauth(self):
        def fetch(kind, **secrets):
            path = f"/identity/v3/OS-OAUTH1/{kind}"
            client = oauth1.Client(consumer["id"], consumer["secret"], **secrets)
            headers = client.sign(f"http://127.0.0.1:{self.store.cloud_port}{path}", "POST")[1]
            answer = call(self.store.cloud_port, "POST", path, b"", headers | {"Requested-Project-Id": "admin"})
            return dict(urllib.parse.parse_qsl(answer.body.decode()))

        consumer = self.store.ask("POST", "/v3/OS-OAUTH1/consumers", self.token, {"consumer": {}})[2]["consumer"]
        request = fetch("request_token")
        key, secret = request["oauth_token"], request["oauth_token_secret"]
        allowed = self.store.ask("PUT", f"/v3/OS-OAUTH1/authorize/{key}", self.token, {"roles": [{"name": "reader"}]})[2]
        access = fetch("access_token", resource_owner_key=key, resource_owner_secret=secret, verifier=allowed["token"]["oauth_verifier"])
        events = self.expect(*(f"identity.OS-OAUTH1:{kind}.created" for kind in ("consumer", "request_token", "access_token")))
        self.assertEqual([event["payload"]["resource_info"] for event in events], [consumer["id"], key, access["oauth_token"]])

    def test_changes_are_told(self):
        self.check_sign_ins()
        self.check_guesses()
        self.check_failures()
        self.check_oauth()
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
        events = self.expect("image.create", "image.prepare", "image.upload", "image.activate")
        self.assertEqual([event["payload"]["status"] for event in events], ["queued", "saving", "active", "active"])
        self.cloud.image.download_image(image)
        sent = self.expect("image.send")[0]["payload"]
        self.assertEqual((sent["bytes_sent"], sent["image_id"], sent["receiver_tenant_id"]), (1000, image.id, "admin"))
        # Events outlast an outage of the broker, and a crash of the node during it.
        self.broker.stop()
        self.cloud.image.delete_image(image)
        self.store.kill()
        self.store.start()
        self.broker.start()

        def deleted():
            # What a killed broker has not confirmed is sent again.
            event = self.take()
            return event and event["event_type"] == "image.delete" and event["payload"]

        payload = eventually(deleted, "the deletion is told")
        self.assertEqual((payload["id"], payload["deleted"]), (image.id, True))


if __name__ == "__main__":
    unittest.main()
