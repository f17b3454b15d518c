"""What a user of the identity service has set up at another node ends when the user is deleted."""
# run.py: level=ci part=cloud

import hmac
import time

from cloud.test_cloud_cluster import API
from harness.nodes import JoinTestCase
from harness.ringfort import call
from harness.waiting import eventually

BUCKET = "/v1/AUTH_admin/shared"


class DeletedUserTests(JoinTestCase):
    def test_a_link_key_that_was_set_at_a_node_without_the_services(self):
        cloud = API(self.nodes[0])
        cloud.node.stop()
        cloud.node.up(*cloud.options)
        self.grow("two")
        self.agree()
        port, admin = self.nodes[1].port, cloud.sign_in()

        carl = cloud.json("POST", "/identity/v3/users", admin, {"user": {"name": "carl", "password": "secret"}})
        user = carl["user"]["id"]
        role = cloud.json("GET", "/identity/v3/roles?name=member", admin)["roles"][0]["id"]
        self.assertEqual(cloud.call("PUT", f"/identity/v3/projects/admin/users/{user}/roles/{role}", admin).status, 204)
        identity = {"methods": ["password"], "password": {"user": {"id": user, "password": "secret"}}}
        auth = {"auth": {"identity": identity, "scope": {"project": {"id": "admin"}}}}
        token = {"X-Auth-Token": cloud.call("POST", "/identity/v3/auth/tokens", body=auth).headers["X-Subject-Token"]}

        key = token | {"X-Container-Meta-Temp-URL-Key": "k"}
        eventually(lambda: call(port, "PUT", BUCKET, headers=key).status < 300, "the other node accepts the token")
        self.assertEqual(call(port, "PUT", f"{BUCKET}/o", b"x", token).status, 201)
        expires = int(time.time()) + 3600
        signature = hmac.new(b"k", f"GET\n{expires}\n{BUCKET}/o".encode(), "sha256").hexdigest()
        link = f"{BUCKET}/o?temp_url_sig={signature}&temp_url_expires={expires}"

        # The first node would learn of the key from a use, so the link never goes there.
        self.assertEqual(call(port, "GET", link).status, 200)
        self.assertEqual(cloud.call("DELETE", f"/identity/v3/users/{user}", admin).status, 204)
        eventually(lambda: call(port, "GET", link).status == 401, "the link ends")
