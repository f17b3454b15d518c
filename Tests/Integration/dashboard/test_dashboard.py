"""The dashboard over plain HTTP: sessions, objects, images, volumes, identity and the store's pages."""
# run.py: level=test part=cloud

import concurrent.futures
import csv
import io
import json
import random
import socket
import subprocess
import unittest
import urllib.parse

from harness.dashboard_client import MARKUP, Cloud, Visitor, check_pages
from harness.mode import full_only
from harness.ringfort import call, ringfort, ringfort_json
from harness.volume_api import VolumeAPI
from harness.waiting import eventually

CLOUD = None


def setUpModule():
    global CLOUD
    CLOUD = Cloud()
    unittest.addModuleCleanup(CLOUD.remove)
    CLOUD.start()


class DashboardTestCase(unittest.TestCase):
    """Each test works as a member of a project of its own."""

    def setUp(self):
        self.name = self.id().rsplit(".", 1)[1].replace("_", "-")[:50].strip("-")
        self.admin = CLOUD.visitor()
        self.project_page = self.admin.do(self.admin.get("projects"), "Create project", name=self.name)
        self.user = self.add_user("member")

    def add_user(self, role, name=None):
        name = name or f"{role}-{self.name}"
        self.admin.do(self.admin.get("users"), "Create user", name=name, password="pw", project=self.name, role=role)
        return CLOUD.visitor(name, "pw")

    def api(self):
        api = VolumeAPI(CLOUD, CLOUD.cloud_port, f"member-{self.name}", "pw", self.name)
        api.project = self.project_page.url.rsplit("=", 1)[1]
        return api

    def make_bucket(self, **fields):
        return self.user.do(self.user.get("buckets"), "Create bucket", name=self.name, **fields)

    def wait_for(self, panel, name, state):
        def row():
            row = self.user.get(panel).row(name)
            return row if row and state in row.text else None

        return eventually(row, f"{name} is {state}", 120)


class SessionTests(DashboardTestCase):
    def test_the_address_is_printed_and_asks_to_sign_in(self):
        ready, line = CLOUD.out.read_text().splitlines()[:2]
        self.assertTrue(ready.startswith("ready "))
        self.assertTrue(line.startswith(f"Dashboard http://127.0.0.1:{CLOUD.cloud_port}/dashboard/ "), line)
        self.assertNotIn(CLOUD.credentials()["ST_KEY"], CLOUD.out.read_text())
        stranger = Visitor(CLOUD.cloud_port)
        for url in ("/dashboard", "volumes", "store", "download?id=a/b", "openrc"):
            self.assertIn("Sign in to Ringfort", stranger.get(url).text, url)
        self.assertEqual(stranger.send("PUT", "upload?id=a/b", b"x", {"X-Requested-With": "test"}).status, 401)

    def test_signing_in(self):
        visitor = Visitor(CLOUD.cloud_port)
        refused = visitor.submit(visitor.get("volumes"), user=MARKUP, password="wrong")
        self.assertEqual(refused.errors, ["The user name or password is wrong."])
        self.assertIn(MARKUP, [field["value"] for field in refused.all("input")])
        accepted = visitor.submit(refused, user=f"member-{self.name}", password="pw", domain="Default ")
        self.assertEqual(accepted.url, "/dashboard/volumes")
        for target in ("//example.com/", "/dashboard/../identity", "/dashboard/\\example.com"):
            form = urllib.parse.urlencode({"user": f"member-{self.name}", "password": "pw", "next": target})
            response = visitor.send("POST", "sign-in", form)
            self.assertEqual(response.headers["Location"], "/dashboard/")
            self.assertRegex(response.headers["Set-Cookie"], "; HttpOnly; SameSite=Lax")

    def test_a_session_ends_with_its_token(self):
        copy = Visitor(CLOUD.cloud_port)
        copy.cookies = dict(self.user.cookies)
        self.assertEqual(copy.get("").url, "/dashboard/")
        self.user.click(self.user.get(""), "Sign out")
        self.assertEqual(copy.get("").url, "/dashboard/sign-in")
        other = CLOUD.visitor(f"member-{self.name}", "pw")
        self.admin.do(self.admin.get("users").row(f"member-{self.name}"), "Edit", enabled=[])
        self.assertEqual(other.get("").url, "/dashboard/sign-in")

    def test_changes_need_the_csrf_token_and_the_own_origin(self):
        url = "buckets?action=create"
        for token in ("", "0" * 64, self.admin.csrf):
            self.assertEqual(self.user.send("POST", url, f"name=forged&csrf={token}").status, 403)
        body = f"name=forged&csrf={self.user.csrf}"
        for headers in ({"Origin": f"http://127.0.0.1:{CLOUD.port}"}, {"Sec-Fetch-Site": "same-site"}):
            self.assertEqual(self.user.send("POST", url, body, headers).status, 403)
            self.assertEqual(
                self.user.send("POST", "sign-in", "user=a&password=b", headers).headers["Set-Cookie"], None
            )
        form = self.user.get("buckets", action="create", name="forged")
        self.assertNotIn("forged", [field["value"] for field in form.form.all("input")])
        self.assertIn("No buckets", self.user.get("buckets").text)

    def test_switching_projects(self):
        self.admin.do(self.project_page, "Add user", user="admin", role="reader")
        old_token = self.admin.csrf
        page = self.admin.click(self.admin.get(""), self.name)
        self.assertIn(self.name, page.with_class("scope")[0].text)
        self.assertEqual(self.admin.get("users").status, 403)
        self.assertEqual(self.admin.post("sign-out", csrf=old_token).status, 403)

    @full_only
    def test_one_user_cannot_take_every_thread(self):
        body = f"name=waiting&size=1&csrf={self.user.csrf}"
        self.admin.do(self.project_page, "Edit volume quotas", volumes="0")
        with concurrent.futures.ThreadPoolExecutor(33) as pool, CLOUD.database("volumes") as database:
            # While the database is locked, 4 requests run, 28 wait, and the last one is refused.
            database.execute("BEGIN IMMEDIATE")
            sent = [pool.submit(self.user.send, "POST", "volumes?action=create", body) for _ in range(33)]
            refused = next(concurrent.futures.as_completed(sent)).result()
            other = self.admin.get("roles")
            database.execute("ROLLBACK")
        self.assertEqual((refused.status, other.status), (503, 200))
        self.assertIn(b"Too many requests", refused.body)
        self.assertEqual(sum(bool(request.result().errors) for request in sent), 32)
        self.assertEqual(self.user.get("volumes").status, 200)

    def test_malformed_requests_get_an_error(self):
        for url, status in (
            ("nothing", 404), ("volumes?id=%00", 400), ("volumes?id=missing", 404), ("volumes?action=nothing", 404),
            ("volumes?action=delete", 400), ("volumes?marker=%ff", 404), ("objects", 404), ("objects?id=/", 404),
            ("objects?id=a" + "/" * 2000, 400),
            ("download?id=bucket", 400), ("versions?parent=x", 404), ("static/../panels/store.json", 404),
        ):  # fmt: skip
            self.assertEqual(self.user.send("GET", url).status, status, url)
        self.assertEqual(self.user.send("POST", "volumes", b"x" * (1 << 20) + b"x").status, 413)


class ObjectTests(DashboardTestCase):
    def test_upload_browse_download_and_delete(self):
        bucket = self.make_bucket()
        self.assertIn("exists", self.user.post("buckets?action=create", name=self.name).errors[0])
        self.user.do(self.user.get(bucket.url), "Create folder", name="empty")
        names = ["a b+c?#%41.txt", "..", MARKUP]
        for name in names:
            self.user.upload(f"{self.name}/docs/{name}", name.encode(), type="text/plain")
        self.assertIn("No objects", self.user.click(self.user.get(bucket.url), "empty").text)
        folder = self.user.click(self.user.get(bucket.url), "docs")
        for name in names:
            self.assertEqual(self.user.click(folder.row(name), "Download").body, name.encode())
            self.assertEqual(next(self.user.click(folder, name).main.all("pre")).raw_text, name)
        self.assertEqual(self.user.do(self.user.click(folder, ".."), "Delete").url, folder.url)
        self.assertIn("not empty", self.user.post(f"buckets?action=delete&id={self.name}").errors[0])
        confirmation = self.user.get("objects", action="delete", id=[f"{self.name}/docs/", f"{self.name}/empty/"])
        self.assertEqual([name.text for name in confirmation.main.all("li")], ["docs", "empty"])
        self.user.submit(confirmation)
        self.assertIn("No buckets", self.user.do(self.user.get("buckets"), "Delete").text)

    def test_a_script_deletes_folders_in_steps(self):
        user, script = self.user, {"X-Requested-With": "test"}
        bucket = self.make_bucket()
        api = self.api()
        for name in ["a", "kept", "z", *(f"many/{number}" for number in range(201))]:
            call(CLOUD.port, "PUT", f"/v1/AUTH_{api.project}/{self.name}/{name}", b"", {"X-Auth-Token": api.token})
        form = user.get("objects", action="delete", id=[f"{self.name}/{name}" for name in ("a", "many/", "z")])
        first = user.send("POST", form.form["action"], f"csrf={user.csrf}", script)
        self.assertEqual((first.status, json.loads(first.body)["changed"]), (202, 200))
        self.assertEqual(user.send("POST", json.loads(first.body)["next"], f"csrf={user.csrf}", script).status, 204)
        page = user.get(bucket.url)
        self.assertEqual([row["data-key"] for row in page.all("tr")], [None, f"{self.name}/kept"])
        self.assertEqual(page.message, "Deleted 3 items.")

    @full_only
    def test_the_storage_policy(self):
        ringfort("policy", "create", "--data", CLOUD.data, "scratch", "--replicas", "2")
        eventually(lambda: "scratch" in self.user.get("buckets", action="create").text, "the policy is offered", 60)
        settings = self.user.click(self.make_bucket(policy="scratch"), "Bucket settings")
        self.assertIn("Storage policy scratch", settings.text)

    def test_settings(self):
        user, bucket = self.user, self.make_bucket()
        for name in "abc":
            user.upload(f"{self.name}/{name}", b"")
        user.do(bucket, "Settings", rows="2", times="In UTC")
        page = user.get(bucket.url)
        self.assertEqual((page.row("c"), user.click(page, "Next page").row("b")), (None, None))
        self.assertRegex(page.row("b").text, r"\d{4}-\d\d-\d\d \d\d:\d\d UTC")
        self.assertEqual(user.submit(user.click(page, "Settings"), rows="201").status, 400)

    def test_paging_and_search(self):
        bucket = self.make_bucket()
        for number in range(53):
            self.user.upload(f"{self.name}/{number:02}" + ("/inner" if number >= 49 else ""), b"")
        pages = [self.user.get(bucket.url)]
        pages.append(self.user.click(pages[0], "Next page"))
        names = [list(row.all("td"))[1].text for page in pages for row in page.all("tr") if row["data-key"]]
        self.assertEqual(names, [f"{number:02}" for number in range(53)])
        self.assertIsNone(pages[1].control("Next page"))
        self.assertEqual(len(list(self.user.get(bucket.url + "&q=5").all("tr"))), 1 + 3)

    def test_uploaded_pages_never_run(self):
        self.make_bucket()
        for name, kind in (("a.html", "text/html"), ("a.svg", "image/svg+xml"), ("a.js", "text/javascript")):
            self.user.upload(f"{self.name}/{name}", b"<script>alert(1)</script>", type=kind)
            headers = self.user.get("download", id=f"{self.name}/{name}").headers
            self.assertEqual(headers["Content-Type"], "application/octet-stream")
            self.assertEqual(headers["X-Content-Type-Options"], "nosniff")
            self.assertRegex(headers["Content-Disposition"], "^attachment")
            self.assertRegex(headers["Content-Security-Policy"], "^sandbox")
            self.assertFalse(list(self.user.get("objects", id=f"{self.name}/{name}").main.all("script", "img")))

    def test_multipart_upload_and_ranges(self):
        self.make_bucket()
        name, data = f"{self.name}/big file+é", random.Random(1).randbytes((5 << 20) + 1000)
        url = "upload?" + urllib.parse.urlencode({"id": name})
        upload = json.loads(self.user.post(f"{url}&step=begin").body)["upload"]
        parts = [data[: 5 << 20], data[5 << 20 :]]
        etags = [self.user.upload(name, part, upload=upload, part=1 + n)["etag"] for n, part in enumerate(parts)]
        complete = f"{url}&step=complete&upload={urllib.parse.quote(upload)}"
        self.assertEqual(self.user.post(complete, etags=",".join(reversed(etags))).status, 400)
        self.assertEqual(self.user.post(complete, etags=",".join(etags)).status, 200)
        download = self.user.get("download", id=name)
        self.assertEqual(download.body, data)
        piece = self.user.send("GET", download.url, headers={"Range": "bytes=10-19"})
        self.assertEqual((piece.status, piece.body), (206, data[10:20]))

    def test_share_links(self):
        bucket = self.make_bucket()
        self.user.upload(f"{self.name}/é ?.txt", b"shared")
        link = urllib.parse.urlsplit(self.user.do(self.user.get(bucket.url).row("é ?.txt"), "Share").result)
        self.assertEqual(call(link.port, "GET", f"{link.path}?{link.query}").body, b"shared")
        self.user.do(self.user.click(bucket, "Bucket settings"), "Revoke share links")
        self.assertEqual(call(link.port, "GET", f"{link.path}?{link.query}").status, 401)

    @full_only
    def test_copies_and_public_buckets(self):
        user, name = self.user, "é %41?.txt"
        bucket = self.make_bucket()
        user.do(user.get("buckets"), "Create bucket", name="copies")
        user.upload(f"{self.name}/{name}", b"contents")
        row = user.get(bucket.url).row(name)
        self.assertIn("exists", user.submit(user.click(row, "Copy object")).errors[0])
        user.do(row, "Copy object", bucket="copies", key="a/b c")
        self.assertEqual(user.get("download", id="copies/a/b c").body, b"contents")
        path = f"/v1/AUTH_{self.project_page.url.rsplit('=', 1)[1]}/copies/a/b%20c"
        for title, status in (("Make public", 200), ("Make private", 401)):
            user.do(user.get("buckets", id="copies"), title)
            self.assertEqual(call(CLOUD.port, "GET", path).status, status)
            self.assertIn(f"Access {title[5:].title()} Objects 1 Size 8 B", user.get("objects", id="copies/").text)

    def test_versions(self):
        bucket = self.make_bucket(versions="on")
        for text in (b"old", b"newer"):
            self.user.upload(f"{self.name}/note", text)
        page = self.user.get("objects", id=f"{self.name}/note")
        self.assertEqual(self.user.click(page.row("3 B"), "Download").body, b"old")
        self.user.do(page, "Delete")
        self.assertIn("No objects", self.user.get(bucket.url).text)
        self.user.do(self.user.click(bucket, "Versions and deleted objects").row("3 B"), "Make current")
        self.assertEqual(self.user.get("download", id=f"{self.name}/note").body, b"old")
        self.user.upload(f"{self.name}/note", b"newest")
        self.user.post(f"objects?action=delete&id={self.name}/note")
        self.user.do(self.user.click(bucket, "Versions and deleted objects").row("Delete marker"), "Undo deletion")
        self.assertEqual(self.user.get("download", id=f"{self.name}/note").body, b"newest")

    def test_policy_lifecycle_and_cors(self):
        settings = self.user.click(self.make_bucket(), "Bucket settings")
        self.user.upload(f"{self.name}/page", b"public")
        self.assertIn("Create an access key", self.user.click(settings, "Edit policy").errors[0])
        scripted = self.user.send("GET", settings.control("Edit policy")["href"], headers={"X-Requested-With": "test"})
        self.assertIn("access key has been created", scripted.text)
        editors = {
            "General": "Edit policy",
            "Lifecycle": "Edit lifecycle rules as XML",
            "CORS": "Edit CORS rules as XML",
        }
        for tab, title in editors.items():
            page = self.user.tab(settings, tab)
            form = self.user.click(page, title)
            refused = self.user.submit(form, document="<nonsense")
            self.assertEqual((refused.status, refused.result), (400, "<nonsense"))
            self.assertTrue(refused.with_class("error"))
            example = form.control("Use the example")["data-example"]
            self.user.do(page, title, document=example)
            stored = self.user.click(page, title).result
            self.assertIn("".join(example.splitlines()[-3].split()), "".join(stored.split()))
            self.user.do(page, title, document=stored)
        self.assertEqual(call(CLOUD.port, "GET", f"/{self.name}/page").body, b"public")
        self.admin.do(self.admin.get("buckets"), "Create bucket", name=self.name)
        taken = self.admin.post(f"buckets?action=policy&id={self.name}", document="{}")
        self.assertEqual(taken.status, 409)
        self.admin.post(f"buckets?action=delete&id={self.name}")
        self.user.do(settings, "Edit policy", document="")
        self.assertEqual(call(CLOUD.port, "GET", f"/{self.name}/page").status, 403)


class ProjectTests(DashboardTestCase):
    def test_images_volumes_snapshots_and_backups(self):
        user = self.user
        user.do(user.get("images"), "Upload image", name="disk", disk_format="raw", file=b"\1" * 4096)
        user.do(self.wait_for("images", "disk", "Active"), "Create volume", name="data", size="1")
        volume = user.click(self.wait_for("volumes", "data", "Available"), "data")
        self.assertIsNotNone(volume.main.control("disk"))
        unlisted = user.get("volumes", action="create", imageRef="unlisted")
        self.assertIn("unlisted", [one["value"] for one in unlisted.all("option") if "selected" in one.attributes])
        for title, fields in (("Extend", {"new_size": "2"}), ("Create backup", {"name": "kept"})):
            user.do(self.wait_for("volumes", "data", "Available"), title, **fields)
        self.assertIn("2 GiB", self.wait_for("backups", "kept", "Available").text)
        user.do(self.wait_for("volumes", "data", "Available"), "Create snapshot", name="before")
        user.do(self.wait_for("snapshots", "before", "Available"), "Create volume", name="copy")
        user.do(self.wait_for("volumes", "copy", "Available"), "Delete")
        eventually(lambda: not user.get("volumes").row("copy"), "the volume is gone", 120)
        user.do(user.get("images").row("disk"), "Edit", name="renamed", protected="on")
        self.assertIsNone(user.get("images").row("renamed").control("Delete"))

    def test_a_cancelled_upload_leaves_no_image(self):
        user = self.user

        def create(name):
            form = {"csrf": user.csrf, "file": "file", "name": name, "disk_format": "raw", "visibility": "shared"}
            return user.send("POST", "images?action=create", urllib.parse.urlencode(form)).headers["X-Upload"]

        kept = create("kept")
        user.put(kept, b"\1" * 512)
        self.assertEqual(user.put(kept, b"\2" * 512).status, 409)
        cookies = "; ".join(f"{name}={value}" for name, value in user.cookies.items())
        head = f"PUT {create('cancelled')} HTTP/1.1\r\nHost: 127.0.0.1\r\nCookie: {cookies}\r\n"
        with socket.create_connection(("127.0.0.1", CLOUD.cloud_port)) as connection:
            connection.sendall(f"{head}X-CSRF-Token: {user.csrf}\r\nContent-Length: 9999\r\n\r\nsome".encode())
            self.wait_for("images", "cancelled", "Saving")
        eventually(lambda: not user.get("images").row("cancelled"), "the image is gone", 120)
        self.assertIn("Active", user.get("images").row("kept").text)

    @full_only
    def test_kernels_and_ramdisks(self):
        user = self.user
        for name, kind in (("linux", "Kernel"), ("initrd", "Ramdisk")):
            user.do(user.get("images"), "Upload image", name=name, disk_format=kind, file=b"\1" * 512)
        boot = {"kernel_id": "linux", "ramdisk_id": "initrd", "description": "two\r\nlines", "visibility": "Only"}
        user.do(user.get("images"), "Upload image", name="disk", disk_format="raw", file=b"\1" * 512, **boot)
        page = user.do(user.click(user.get("images"), "disk"), "Edit", min_disk="3")
        self.assertRegex(page.main.text, "two lines Visibility Private .* disk 3 GiB .* Kernel linux Ramdisk initrd")
        self.assertNotRegex(user.do(page, "Edit", ramdisk_id="None", description="").main.text, "initrd|two lines")
        self.assertIsNone(user.get("images", visibility="private").row("linux"))

    @full_only
    def test_backing_up_a_snapshot_and_repairs(self):
        user, admin = self.user, self.admin
        user.do(user.get("volumes"), "Create volume", name="stuck", size="1")
        user.do(self.wait_for("volumes", "stuck", "Available"), "Edit", bootable="on")
        user.do(self.wait_for("volumes", "stuck", "Yes"), "Create snapshot", name="frozen")
        user.do(self.wait_for("snapshots", "frozen", "Available"), "Create backup", name="thawed")
        self.assertIn("Snapshot frozen", user.click(self.wait_for("backups", "thawed", "Available"), "thawed").text)
        for panel, name in (("backups", "thawed"), ("snapshots", "frozen"), ("volumes", "stuck")):
            key = self.wait_for(panel, name, "Available")["data-key"]
            admin.do(admin.get(panel, id=key).with_class("heading")[0], "Reset status", status="Error")
            self.assertIsNone(user.get(panel, status="available").row(name))
            self.assertIsNotNone(user.get(panel, status="error").row(name))
            with CLOUD.database("volumes") as database:
                database.execute(f"UPDATE {panel[:-1]} SET status = 'creating' WHERE id = ?", [key])
            self.assertIsNone(user.get(panel).row(name).control("Force delete"))
            admin.do(admin.get(panel, id=key).with_class("heading")[0], "Force delete")
            eventually(lambda: user.get(panel, id=key).status == 404, f"{name} is gone", 120)  # noqa: B023

    def test_a_restricted_application_credential(self):
        form = self.user.click(self.user.get("account"), "Create credential")
        self.assertEqual(self.user.submit(form, name="ci", access_rules="image GET").status, 400)
        reader = next(next(label.all("input"))["value"] for label in form.all("label") if label.text == "reader")
        page = self.user.submit(form, name="ci", roles=[reader], access_rules="\r\nimage  GET /v2/images\r\n")
        secret = page.result.split("SECRET=")[1].strip()
        self.assertIn(f'application_credential_secret: "{secret}"', page.text)
        self.assertIn(" reader image GET /v2/images ", self.user.get("account").row("ci").text)
        self.assertNotIn("member", self.user.get("account").row("ci").text)

    def test_metadata_types_and_transfers(self):
        user, admin = self.user, self.admin
        user.do(user.get("images"), "Upload image", name="disk", disk_format="raw", file=b"\1" * 512)
        image = user.do(user.click(user.get("images"), "disk"), "Set metadata", key="a/~b", value=MARKUP)
        self.assertEqual([row["data-key"] for row in image.table("image-metadata").all("tr")], [None, "a/~b"])
        self.assertIn("No metadata", user.do(image.row(MARKUP), "Remove").text)
        user.do(user.get("volumes"), "Create volume", name="gift", size="1")
        user.do(self.wait_for("volumes", "gift", "Available"), "Create snapshot", name="before")
        user.do(self.wait_for("snapshots", "before", "Available"), "Edit", name="renamed")
        for panel, name in (("snapshots", "renamed"), ("volumes", "gift")):
            page = user.do(user.click(user.get(panel), name), "Set metadata", metadata="a=1\r\nb=x=y")
            page = user.do(page.row("a"), "Remove")
            self.assertEqual((page.row("a"), page.row("x=y")["data-key"]), (None, "b"))
        admin.do(admin.get("volume-types"), "Create volume type", name="fast")
        self.assertIn("Type fast", user.do(page, "Change type", new_type="fast").text)
        user.do(page, "Transfer to another project")
        user.do(user.get(page.url), "Cancel transfer")
        offer = user.do(user.get(page.url), "Transfer to another project")
        transfer, key = (field.raw_text for field in offer.main.all("textarea"))
        wrong = admin.submit(admin.get("volumes", action="accept"), transfer=transfer, auth_key="wrong")
        self.assertEqual(wrong.status, 400)
        row = admin.do(admin.get("volumes"), "Accept transfer", transfer=transfer, auth_key=key).row("gift")
        self.assertIn("No volumes", user.get("volumes").text)
        self.assertIn("Error", admin.do(row, "Reset status", status="Error").row("gift").text)

    def test_an_error_stands_beside_its_field(self):
        form = self.user.click(self.user.get("volumes"), "Create volume")
        self.admin.do(self.project_page, "Edit volume quotas", volumes="0")
        self.assertIn("disabled", self.user.get("volumes").control("Create volume (quota reached)").attributes)
        refused = self.user.submit(form, name=MARKUP, size="1.5")
        inputs = {field["name"]: field for field in refused.form.all("input")}
        self.assertEqual((inputs["name"]["value"], inputs["size"]["value"]), (MARKUP, "1.5"))
        self.assertEqual([name for name, field in inputs.items() if field["aria-invalid"]], ["size"])
        self.assertRegex(self.user.submit(refused, size="1").errors[0], "(?i)exceed")

    def test_readers_and_other_projects(self):
        self.user.do(self.user.get("volumes"), "Create volume", name="private", size="1")
        key = self.wait_for("volumes", "private", "Available")["data-key"]
        reader = self.add_user("reader")
        self.assertNotIn("?action=create", " ".join(check_pages(self, reader)).replace("credentials?action", ""))
        self.assertIsNone(reader.get("volumes", id=key).main.control("Delete"))
        self.assertEqual(reader.post(f"volumes?action=delete&id={key}").status, 403)
        self.admin.do(self.admin.get("projects"), "Create project", name="elsewhere")
        self.admin.do(self.admin.get("users"), "Create user", name="outsider", password="pw", project="elsewhere")
        outsider = CLOUD.visitor("outsider", "pw")
        self.assertEqual(outsider.get("volumes", id=key).status, 404)
        self.assertEqual(outsider.post(f"volumes?action=delete&id={key}").status, 404)
        self.assertIsNone(outsider.get("volumes", all=1).row("private"))
        self.assertIn(self.name, self.admin.get("volumes", all=1).row("private").text)
        self.admin.do(self.admin.get("users"), "Create user", name="homeless", password="pw")
        check_pages(self, CLOUD.visitor("homeless", "pw"))

    def test_exports_start_no_formula(self):
        self.user.do(self.user.get("volumes"), "Create volume", name='=1+"1",2', size="1")
        rows = list(csv.DictReader(io.StringIO(self.user.click(self.user.get("volumes"), "CSV").body.decode())))
        self.assertEqual([(row["Name"], row["Size"]) for row in rows], [('\'=1+"1",2', "1 GiB")])

    def test_client_settings_and_keys(self):
        user = self.add_user("member", "o'hara $(x)")
        page = user.get("account")
        script = user.click(page, "openrc").body.decode() + 'echo "$OS_USERNAME/$OS_PASSWORD"'
        shell = subprocess.run(["bash", "-c", script], input="pw\n", capture_output=True, text=True)
        self.assertEqual(shell.stdout, "o'hara $(x)/pw\n")
        self.assertIn('username: "o\'hara $(x)"', user.click(page, "clouds.yaml").body.decode())
        settings = user.do(page, "Create access key").result
        self.assertIn(f"AWS_ENDPOINT_URL=http://127.0.0.1:{CLOUD.port}\n", settings)
        self.assertIn(user.do(user.get("account"), "Show secret key").result, settings)
        self.assertRegex(user.do(page, "Create credential", name="ci").result, r"SECRET=\S{20}")
        wrong = user.submit(user.click(page, "Change password"), original_password="no", password="new", repeated="new")
        self.assertEqual(wrong.status, 403)
        mistyped = user.submit(wrong, original_password="pw", password="new", repeated="now")
        self.assertEqual(mistyped.errors, ["The two entries differ."])
        user.do(page, "Change password", original_password="pw", password="new", repeated="new")
        self.assertEqual(CLOUD.visitor("o'hara $(x)", "new").get("").url, "/dashboard/")


class AdministratorTests(DashboardTestCase):
    def test_every_page_with_names_full_of_markup(self):
        admin = self.admin
        name = "!" + MARKUP[:60]
        for panel in ("project", "group", "domain", "role"):
            admin.do(admin.get(f"{panel}s"), f"Create {panel}", name=name, description=MARKUP)
        admin.do(admin.get("users"), "Create user", name=name, password="pw", project=name)
        admin.do(admin.click(admin.get("groups"), name), "Add user", user=name)
        admin.do(admin.get("images"), "Upload image", name=MARKUP, disk_format="raw", file=b"\1" * 512)
        admin.do(admin.get("account"), "Create access key")
        for bucket in ("bucket", "~" + MARKUP):
            admin.do(admin.get("buckets"), "Create bucket", name=bucket, versions="on")
        admin.upload(f"bucket/{MARKUP}/inner", b"")
        admin.upload(f"bucket/{MARKUP}", MARKUP.encode(), type="text/html")
        admin.do(admin.get("volumes"), "Create volume", name=MARKUP, size="1", metadata=f"{name[:9]}={MARKUP}")
        self.user = admin
        for title in ("Create snapshot", "Create backup"):
            admin.do(self.wait_for("volumes", MARKUP, "Available"), title, name=MARKUP)
        # Some links exist only while a job runs.
        for panel in ("snapshots", "backups", "volumes"):
            self.wait_for(panel, MARKUP, "Available")
        self.assertGreater(len(check_pages(self, admin)), 60)

    @full_only
    def test_roles_on_a_domain(self):
        admin, name = self.admin, f"member-{self.name}"
        admin.do(admin.get("groups"), "Create group", name="auditors")
        admin.do(admin.get("domains"), "Create domain", name="branch")
        domain = admin.do(admin.click(admin.get("domains"), "branch"), "Add group", group="auditors")
        self.assertIsNone(admin.do(domain.row("auditors"), "Remove").row("auditors"))
        domain = admin.do(domain, "Add user", user=name, role="manager")
        manager = CLOUD.visitor(name, "pw")
        manager.click(manager.get(""), "branch (domain)")
        self.assertEqual(manager.get("users").status, 200)
        self.assertIn("No members", admin.do(domain.row(name), "Remove").text)

    @full_only
    def test_volume_types_and_qos_specs(self):
        admin = self.admin
        admin.do(admin.get("qos-specs"), "Create QoS spec", name="slow")
        self.assertIn("front-end a=1", admin.do(admin.get("qos-specs"), "Set limits", qos_specs="a=1").row("slow").text)
        admin.do(admin.get("qos-specs"), "Set limits", qos_specs="b=2")
        self.assertIn("front-end b=2", admin.do(admin.get("qos-specs"), "Remove limits", keys=["a"]).row("slow").text)
        private = {"os-volume-type-access:is_public": []}
        admin.do(admin.get("volume-types"), "Create volume type", name="plain", **private)
        page = admin.do(admin.click(admin.get("volume-types"), "plain"), "Add project", project=self.name)
        self.assertIn("plain", self.user.get("volumes", action="create").text)
        admin.do(page.table("volume-type-access"), "Remove")
        self.assertNotIn("plain", self.user.get("volumes", action="create").text)
        page = admin.do(admin.click(admin.get("volume-types"), "plain"), "Edit", name="limited", is_public="on")
        self.assertIn("limited", self.user.get("volumes", action="create").text)
        page = admin.do(page, "Add extra specs", extra_specs="note=old")
        self.assertIn("No extra specs", admin.do(page.row("note"), "Remove").text)
        self.assertIn("Encrypted No", page.main.text)
        self.assertIn("Encrypted Yes", admin.do(page, "Encrypt its volumes").main.text)
        page = admin.do(page, "Add QoS spec")
        self.assertRegex(page.main.text, "limited .*QoS spec slow")
        admin.do(page, "Remove QoS spec")
        self.assertIsNone(admin.do(admin.get("qos-specs"), "Delete").row("slow"))

    @full_only
    def test_editing_roles_and_users(self):
        admin, name = self.admin, f"member-{self.name}"
        admin.do(admin.get("roles"), "Create role", name="watcher")
        self.assertIsNotNone(admin.do(admin.get("roles").row("watcher"), "Edit", name="observer").row("observer"))
        page = admin.do(admin.click(admin.get("users"), name), "Edit", description="On leave", lock_password="on")
        self.assertRegex(page.main.text, f"On leave .* Default project {self.name}")
        change = {"original_password": "pw", "password": "new", "repeated": "new"}
        self.assertEqual(self.user.submit(self.user.get("account", action="password"), **change).status, 403)
        self.assertNotIn("Default project", admin.do(page, "Edit", default_project_id="None").main.text)
        self.assertIsNone(admin.get("users", domain="other").row(name))

    def test_the_store(self):
        page = self.admin.get("store")
        self.assertIn("With 1 storage node", page.text)
        self.assertEqual(sum(row.text.count("/d") > 0 and any(row.all("progress")) for row in page.all("tr")), 4)

        def auditor():
            workers = ringfort_json("workers", "list", "--data", CLOUD.data)["workers"]
            return next(worker for worker in workers if worker["name"] == "auditor")

        self.admin.do(self.admin.get("workers").row("auditor"), "Set pace", pace="12345")
        self.admin.do(self.admin.get("workers").row("auditor"), "Pause")
        eventually(lambda: (auditor()["state"], auditor()["pace"]) == ("paused", 12345), "the auditor pauses", 60)
        self.assertEqual(self.user.get("workers").status, 403)
        token = self.api().token
        changes = (("POST", "join-tokens"), ("PUT", "nodes/any/maintenance"), ("POST", "devices/0/replacement"))
        for method, path in (("GET", "status"), ("GET", "traffic"), ("PUT", "workers/any/auditor"), *changes):
            for headers, status in (({}, 401), ({"X-Auth-Token": token}, 403)):
                self.assertEqual(call(CLOUD.cloud_port, method, f"/store/v1/{path}", None, headers).status, status)


class DeploymentTests(unittest.TestCase):
    def test_nodes_and_disks_are_managed_on_the_cluster_page(self):
        cloud = Cloud()
        self.addCleanup(cloud.remove)
        admin = cloud.start().visitor()

        def listed(kind):
            return ringfort_json(kind, "list", "--data", cloud.data)[kind + "s"]

        self.assertRegex(admin.do(admin.get("store"), "Add node", role="Storage only").text, r"[\w-]{70,}")
        name = listed("node")[0]["name"]
        for title, is_on in (("Start maintenance", True), ("End maintenance", None)):
            admin.do(admin.get("store").table("nodes").row(name), title)
            self.assertEqual(listed("node")[0].get("maintenance"), is_on)
        form = admin.click(admin.get("store").table("devices").row(f"{name}/d1"), "Replace disk")
        self.assertIn("is the disk mounted", admin.submit(form, path="/no/such/disk").text)
        path = str(cloud.scratch / "new")
        admin.do(admin.get("store").table("devices").row(f"{name}/d1"), "Replace disk", path=path)
        self.assertEqual(listed("device")[0]["path"], path)

    @full_only
    def test_an_expired_password_is_changed_at_sign_in(self):
        cloud = Cloud()
        self.addCleanup(cloud.remove)
        admin, user = cloud.start().visitor(), Visitor(cloud.cloud_port)
        admin.do(admin.get("users"), "Create user", name="new", password="first", project="admin")
        ringfort("identity", "passwords", "--data", cloud.data, "--change-first", "--match", ".{6}")
        self.assertNotIn("new password", user.submit(user.get("volumes"), user="new", password="wrong").text)
        form = user.submit(user.get("volumes"), user="new", password="first")
        self.assertEqual((form.errors, "choose a new password" in form.text), ([], True))
        for current, new, repeated in (
            ("first", "second", "typo"),
            ("first", "tiny", "tiny"),
            ("no", "a" * 6, "a" * 6),
        ):
            form = user.submit(form, password=current, new=new, repeated=repeated)
            self.assertEqual(len(form.errors), 1)
        self.assertEqual(user.submit(form, password="first", new="second", repeated="second").url, "/dashboard/volumes")
        self.assertEqual(cloud.visitor("new", "second").get("").url, "/dashboard/")

    def test_public_addresses_and_restarts(self):
        cloud = Cloud("--public-url", "https://s3.example.com:443", "--cloud-public-url", "https://cloud.example.com")
        self.addCleanup(cloud.remove)
        visitor = cloud.start().visitor()
        self.assertEqual(visitor.send("GET", "", headers={"Host": "s3.example.com"}).status, 403)
        form = urllib.parse.urlencode({"user": "admin", "password": cloud.credentials()["ST_KEY"]})
        proxied = {"Host": "cloud.example.com", "Origin": "https://cloud.example.com"}
        self.assertIn("; Secure", visitor.send("POST", "sign-in", form, proxied).headers["Set-Cookie"])
        self.assertEqual(cloud.stop(), 0)
        cloud.start()
        self.assertEqual(visitor.get("buckets").url, "/dashboard/buckets")
