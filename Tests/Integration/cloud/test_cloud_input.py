"""Unusual input to the identity and image services: dates, empty values, extreme values, and interrupted imports."""
# run.py: level=test part=cloud

import copy
import http.server
import json
import threading
import urllib.parse

from harness.mode import full_only
from harness.ringfort import ringfort
from harness.waiting import eventually
from identity_api.test_cloud_access import CloudAccessTestCase
from images.test_images import Mirror

EXTREME_VALUES = (None, "", "\u0301" * 30, "[" * 5000, 2**63 - 1, -(2**63), 1e308, [], [[None]], {}, {"id": []})


def mutations(document):
    """Copies of a document in which one value, at any depth, is replaced by an extreme one."""
    for key in document if isinstance(document, dict) else range(len(document)):
        inner = mutations(document[key]) if isinstance(document[key], (dict, list)) else ()
        for value in (*EXTREME_VALUES, *inner):
            changed = copy.copy(document)
            changed[key] = value
            yield changed


class InputTests(CloudAccessTestCase):
    def setUp(self):
        self.admin_id = self.identity("GET", "users?name=admin")[1]["users"][0]["id"]

    def make_credential(self, name, **fields):
        path = f"users/{self.admin_id}/application_credentials"
        status, document = self.identity("POST", path, application_credential={"name": name, **fields})
        self.assertEqual(status, 201, document)
        return document["application_credential"]

    def test_long_runs_of_combining_marks_are_refused_everywhere(self):
        for marks, status in (("\u0301" * 30, 200), ("\u0301" * 31, 400)):
            self.assertEqual(self.identity("GET", f"users?name={urllib.parse.quote(marks)}")[0], status)
            self.assertEqual(self.store.ask("GET", "/v3/users", self.admin, Note=marks.encode())[0], status)
            for user in ({"description": marks}, {marks: "value"}):
                self.assertEqual(self.identity("PATCH", f"users/{self.admin_id}", user=user)[0], status)

    def test_expiry_times_are_written_in_one_form(self):
        for text, fraction in (("2040-02-29", "000000"), ("20400228T183000.25-0530", "250000")):
            self.assertEqual(
                self.make_credential(text, expires_at=text)["expires_at"], f"2040-02-29T00:00:00.{fraction}"
            )

    def test_empty_optional_values_are_absent(self):
        credential = self.make_credential("empty", expires_at="", secret="")
        self.assertIsNone(credential["expires_at"])
        self.assertGreater(len(credential["secret"]), 32)
        project = self.make("project", domain_id="", parent_id="")
        self.assertEqual((project["domain_id"], project["parent_id"]), ("default", "default"))
        user = self.make("user", domain_id="", default_project_id=project["id"], password="secret")
        changed = self.identity("PATCH", f"users/{user['id']}", user={"domain_id": "", "default_project_id": ""})[1]
        self.assertEqual((changed["user"]["domain_id"], changed["user"]["default_project_id"]), ("default", None))
        who = {"id": "", "name": user["name"], "domain": {"id": "", "name": "Default"}, "password": "secret"}
        auth = {"identity": {"methods": ["password"], "password": {"user": who}}, "scope": {}}
        self.assertEqual(self.store.ask("POST", "/v3/auth/tokens", body={"auth": auth})[0], 201)
        self.assertEqual(self.identity("GET", "users?limit=&marker=&password_expires_at=")[0], 200)
        self.assertEqual(self.identity("GET", "users?name=")[1]["users"], [])

        described = {"id": "", "owner": "", "visibility": "", "disk_format": "raw", "container_format": "bare"}
        image = json.loads(self.image("POST", "images", body=described).body)
        self.assertEqual((image["owner"], image["visibility"]), ("admin", "shared"))
        headers = {"X-Image-Meta-Store": "", "X-OpenStack-Image-Size": ""}
        self.assertEqual(self.image("PUT", f"images/{image['id']}/file", body=b"disk", headers=headers).status, 204)
        query = "marker=&sort_key=&visibility=&size_min=&updated_at=&created_at=gte:2020-01-01"
        self.assertIn(
            image["id"], [one["id"] for one in json.loads(self.image("GET", f"images?{query}").body)["images"]]
        )

    def test_stored_values_cannot_grow_without_limit(self):
        path = f"users/{self.make('user')['id']}"
        self.assertEqual([self.identity("PATCH", path, user={name: "x" * 40_000})[0] for name in "ab"], [200, 400])
        self.assertEqual(self.identity("POST", "credentials", credential={"type": "x" * 256, "blob": "b"})[0], 400)
        long = "a" + "\u0301" * 300
        self.assertEqual(self.identity("PUT", "projects/admin/tags", tags=[long])[0], 400)
        self.assertEqual(self.image("POST", f"images/{self.make_image()}/members", body={"member": long}).status, 400)

    def test_a_name_without_its_domain_is_a_bad_request(self):
        password = self.store.variables()["OS_PASSWORD"]

        def sign_in(user, project, methods=("password",)):
            identity = {"methods": methods, "password": {"user": {"name": "admin", "password": password, **user}}}
            auth = {"identity": identity, "scope": {"project": {"name": "admin", **project}}}
            status, _, document = self.store.ask("POST", "/v3/auth/tokens", body={"auth": auth})
            return document["error"]["message"] if status == 400 else status

        default, unknown = {"domain": {"id": "default"}}, {"domain": {"name": "unknown"}}
        self.assertEqual(
            [sign_in(default, default), sign_in(default, unknown), sign_in(unknown, default)], [201, 401, 401]
        )
        for missing in ({}, {"domain": {}}, {"domain": "default"}):
            self.assertIn("domain in project", sign_in(default, missing))
            self.assertIn("domain in user", sign_in(missing, default))
        self.assertIn("at most 16", sign_in(default, default, [f"m{n}" for n in range(17)]))

    @full_only
    def test_the_credentials_of_a_user_fit_into_one_listing(self):
        def fill(path, make):
            """Returns how many fit, and deletes them."""
            made = []
            for number in range(110):
                status, document = self.identity("POST", path, **make(number))
                if status != 201:
                    break
                made += document.values()
            self.assertEqual(status, 403, document)
            for one in made:
                self.identity("DELETE", f"{path}/{one['id']}")
            return len(made)

        def ruled(number):
            rules = [{"service": "image", "method": "GET", "path": f"/{n}"} for n in range(100)]
            return {"application_credential": {"name": f"ruled {number}", "access_rules": rules}}

        own, text = f"users/{self.admin_id}/application_credentials", "x" * 65_535
        self.assertEqual(fill("credentials", lambda _: {"credential": {"type": "t", "blob": text}}), 95)
        self.assertEqual(fill(own, lambda n: {"application_credential": {"name": f"{n}", "description": text}}), 16)
        self.assertEqual(fill(own, ruled), 100)

    def test_the_id_of_an_image_is_never_used_again(self):
        image = self.make_image()
        self.assertEqual(self.image("DELETE", f"images/{image}").status, 204)
        for spelling in (image, image.upper()):
            self.assertEqual(self.image("POST", "images", body={"id": spelling}).status, 409)

    def test_extreme_values_cause_no_server_error(self):
        remote = {"type": "groups", "regex": True, "any_one_of": ["a"]}
        trust = {"trustor_user_id": self.admin_id, "trustee_user_id": self.admin_id, "impersonation": False}
        trust |= {"expires_at": "9999-12-31", "remaining_uses": 1, "redelegation_count": 0, "roles": []}
        auth = {"identity": {"methods": ["token"], "token": {"id": self.admin}}, "scope": {"project": {"id": "admin"}}}
        rule = {"remote": [remote], "local": [{"user": {"name": "n"}}]}
        for method, path, document in (
            ("PUT", "OS-FEDERATION/mappings/m", {"mapping": {"rules": [rule]}}),
            ("POST", "OS-TRUST/trusts", {"trust": trust}),
            ("POST", "auth/tokens", {"auth": auth}),
            ("POST", "projects", {"project": {"name": "p", "parent_id": "admin", "tags": ["t"], "options": {}}}),
        ):
            for body in mutations(document):
                self.assertLess(self.identity(method, path, **body)[0], 500, str(body)[:300])
        for body in mutations({"id": "", "name": "n", "min_ram": 1, "tags": ["t"], "property": "v"}):
            self.assertLess(self.image("POST", "images", body=body).status, 500, str(body)[:300])
        remote["any_one_of"] = ["[" * 4000 + "a" + "]" * 4000]
        self.assertEqual(self.identity("PUT", "OS-FEDERATION/mappings/deep", mapping={"rules": [rule]})[0], 400)

    def test_a_download_that_breaks_off_is_resumed_unless_the_file_has_changed(self):
        disk, offsets = bytes(range(256)) * 1000, []

        class Source(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                offset = int(self.headers.get("Range", "bytes=0-")[len("bytes=") : -1]) if self.path == "/ranges" else 0
                offsets.append(offset)
                self.send_response(206 if offset else 200)
                self.send_header("ETag", '"same"')
                self.send_header("Content-Length", str(len(disk) - offset))
                if offset:
                    self.send_header("Content-Range", f"bytes {offset}-{len(disk) - 1}/{len(disk)}")
                self.end_headers()
                rest = disk[::-1] if self.path == "/changed" else disk[offset:]
                self.wfile.write(disk[:100_000] if len(offsets) == 1 else rest)

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Source)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        ringfort("settings", "set", "--data", self.store.data, "images.networks", "127.0.0.1/32")
        for path, status in (("ranges", "success"), ("whole", "success"), ("changed", "failure")):
            offsets.clear()
            made = self.image("POST", "images", body={"disk_format": "raw", "container_format": "bare"})
            image = f"images/{json.loads(made.body)['id']}"
            method = {"name": "web-download", "uri": f"http://127.0.0.1:{server.server_port}/{path}"}
            self.assertEqual(self.image("POST", f"{image}/import", body={"method": method}).status, 202)
            eventually(lambda i=image, s=status: f'"{s}"'.encode() in self.image("GET", f"{i}/tasks").body, status)
            self.assertEqual(self.image("GET", f"{image}/file").body == disk, status == "success")
            self.assertEqual((len(offsets), offsets[1] > 0), (2, path == "ranges"))

    def test_an_import_survives_restarts_but_not_three_deaths_in_a_row(self):
        class Source(Mirror):
            disk = b"disk" * 1000
            waiting = threading.Semaphore(0)

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Source)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        ringfort("settings", "set", "--data", self.store.data, "images.networks", "127.0.0.1/32")
        image = json.loads(self.image("POST", "images", body={"disk_format": "raw", "container_format": "bare"}).body)
        method = {"name": "web-download", "uri": f"http://127.0.0.1:{server.server_port}/slow"}
        self.assertEqual(self.image("POST", f"images/{image['id']}/import", body={"method": method}).status, 202)
        kill, stop = self.store.kill, self.store.stop
        for end in (kill, kill, stop, kill, kill, kill):
            self.assertTrue(Source.waiting.acquire(timeout=60), "the import was not resumed")
            end()
            self.store.start()

        def task():
            return json.loads(self.image("GET", f"images/{image['id']}/tasks").body)["tasks"][0]

        eventually(lambda: task()["status"] == "failure", "the import fails")
        self.assertIn("crashed or was killed", task()["message"])
        self.assertEqual(json.loads(self.image("GET", f"images/{image['id']}").body)["status"], "queued")
