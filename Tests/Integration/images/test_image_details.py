"""The image service as single requests see it: who shares what with whom, and the small print of its API."""
# run.py: level=test part=cloud

import json
import socket
import time
import uuid

from harness.ringfort import call
from harness.cloud import AdminTestCase


class ImageDetailTests(AdminTestCase):
    def ask(self, method, path, token=None, body=None, **headers):
        """The status and the document of the answer."""
        headers = {"X-Auth-Token": token or self.admin, "Content-Type": "application/json", **headers}
        data = b"" if body is None else json.dumps(body).encode()
        answer = call(self.store.cloud_port, method, f"/image/v2/{path}", headers=headers, body=data)
        return answer.status, json.loads(answer.body) if answer.body.startswith((b"{", b"[")) else None

    def make(self, kind, place="", token=None, **fields):
        """Something of the identity service."""
        body = {kind: {"name": uuid.uuid4().hex, **fields}}
        status, _, answer = self.store.ask("POST", f"/v3/{place}{kind}s", token or self.admin, body)
        self.assertEqual(status, 201, answer)
        return answer[kind]

    def user(self, role=None):
        """A new one with a role in a project of his own: his token, his id and that of the project."""
        user, project = self.make("user", password="secret"), self.make("project")["id"]
        if role:
            self.store.ask("PUT", f"/v3/projects/{project}/users/{user['id']}/roles/{self.roles[role]}", self.admin)
        return self.store.token(user["name"], "secret", role and {"project": {"id": project}}), user["id"], project

    def image(self, token=None, **fields):
        status, image = self.ask("POST", "images", token, {"disk_format": "raw", "container_format": "bare", **fields})
        self.assertEqual(status, 201, image)
        return image["id"]

    def send(self, image, data, end="file"):
        headers = {"X-Auth-Token": self.admin, "Content-Type": "application/octet-stream"}
        return call(self.store.cloud_port, "PUT", f"/image/v2/images/{image}/{end}", headers=headers, body=data).status

    def test_slow_downloads_keep_nobody_else_out(self):
        image, slow = self.image(visibility="public"), self.user("member")[0]
        self.assertEqual(self.send(image, bytes(24 << 20)), 204)
        for _ in range(16):
            client = self.enterContext(socket.socket())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            client.connect(("127.0.0.1", self.store.cloud_port))
            client.sendall(f"GET /image/v2/images/{image}/file HTTP/1.1\r\nHost: x\r\nX-Auth-Token: {slow}\r\n\r\n".encode())
            self.assertEqual(client.recv(12), b"HTTP/1.1 200")
        for token, status in ((slow, 503), (self.user("member")[0], 206)):
            self.assertEqual(self.ask("GET", f"images/{image}/file", token, Range="bytes=0-1")[0], status)
        self.assertEqual(self.store.ask("POST", "/v3/OS-FEDERATION/identity_providers/none/protocols/openid/auth")[0], 404)

    def test_services_go_on_for_users_whose_tokens_have_expired(self):
        (own, user, project), service = self.user("member"), self.user("service")[0]
        image, end = self.image(own), int(time.time()) + 8
        place, expires = f"users/{user}/", time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(end))
        program = self.make("application_credential", place, own, expires_at=expires)
        proof = {"methods": ["application_credential"], "application_credential": program}
        expired = self.store.ask("POST", "/v3/auth/tokens", body={"auth": {"identity": proof}})[1]["X-Subject-Token"]
        time.sleep(max(0, end + 1 - time.time()))

        def statuses(second):
            headers = {"X-Service-Token": second} if second else {}
            store = call(self.store.port, "HEAD", f"/v1/AUTH_{project}", headers={"X-Auth-Token": expired, **headers})
            identity = self.store.ask("GET", "/v3/auth/projects", expired, **headers)
            return self.ask("GET", f"images/{image}", expired, **headers)[0], store.status, identity[0]

        self.assertEqual(statuses(service), (200, 204, 401))
        for second in (None, own, expired, service[:-8]):
            self.assertEqual(statuses(second), (401, 401, 401))
        self.store.ask("DELETE", f"/v3/{place}application_credentials/{program['id']}", own)
        self.assertEqual(statuses(service), (401, 401, 401))

    def test_services_are_told_where_images_are(self):
        own, stranger, service = (self.user(role)[0] for role in ("member", "member", "service"))
        path = f"images/{self.image(own)}/locations"
        for first, second, status in ((service, "", 200), (own, service, 200), (own, stranger, 403), (stranger, service, 404)):
            self.assertEqual(self.ask("GET", path, first, **{"X-Service-Token": second})[0], status)

    def test_limits_of_other_regions_do_not_count(self):
        service = self.store.ask("GET", "/v3/services?type=image", self.admin)[2]["services"][0]["id"]
        for region, amount, shown in ((self.make("region")["id"], 0, 10_000), (None, 900, 900), ("RegionOne", 800, 800)):
            limit = {"service_id": service, "region_id": region, "resource_name": "image_count_total", "default_limit": amount}
            made = self.store.ask("POST", "/v3/registered_limits", self.admin, {"registered_limits": [limit]})[2]
            self.addCleanup(self.store.ask, "DELETE", f"/v3/registered_limits/{made['registered_limits'][0]['id']}", self.admin)
            self.assertEqual(self.ask("GET", "info/usage")[1]["usage"]["image_count_total"]["limit"], shown)

    def test_lists_go_on_behind_an_image_that_is_gone(self):
        own = self.user("member")[0]
        for _ in range(3):
            self.image(own)
        order = "images?visibility=shared&sort_key=created_at&sort_dir=desc"
        _, gone, last = (image["id"] for image in self.ask("GET", order, own)[1]["images"])
        self.assertEqual(self.ask("DELETE", f"images/{gone}", own)[0], 204)
        status, page = self.ask("GET", f"{order}&marker={gone}", own)
        self.assertEqual(status, 200)
        self.assertEqual([image["id"] for image in page["images"]], [last])
        self.assertEqual(self.ask("GET", f"images?sort=name&marker={gone}", own)[0], 400)

    def test_administrators_make_tasks(self):
        image = self.image()
        self.assertEqual(self.send(image, b"disk", "stage"), 204)
        task = {"type": "api_image_import", "input": {"image_id": image, "import_req": {"method": {"name": "glance-direct"}}}}
        self.assertEqual(self.ask("POST", "tasks", self.user("member")[0], task)[0], 403)
        status, made = self.ask("POST", "tasks", body=task)
        self.assertEqual((status, made["type"], made["image_id"]), (201, "api_image_import", image))
        self.assertEqual(self.ask("GET", f"images/{image}")[1]["status"], "active")

    def test_only_shared_images_have_members(self):
        for visibility, status in (("shared", 200), ("private", 403), ("public", 403)):
            self.assertEqual(self.ask("GET", f"images/{self.image(visibility=visibility)}/members")[0], status)

    def test_disks_with_partitions(self):
        for data, status in ((bytes(510) + b"\x55\xaa" + bytes(1 << 16), 204), (bytes(1 << 16), 415)):
            self.assertEqual(self.send(self.image(disk_format="gpt"), data), status)

    def test_a_property_may_be_null(self):
        self.assertIsNone(self.ask("GET", f"images/{self.image(colour=None)}")[1].get("colour", "missing"))
