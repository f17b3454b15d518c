"""A bucket's snapshots in the dashboard, for a project's member and for a user of `minio server`."""
# run.py: level=ci part=cloud

import base64
import unittest

from harness.dashboard_client import MARKUP, Cloud
from harness.minio_console import ConsoleStore, policy, statement

BEFORE = {"docs/a": b"one", f"docs/{MARKUP}": b"two", "top": b"three"}


class SnapshotPageTests(unittest.TestCase):
    def use(self, user):
        def tab():
            return user.tab(user.get("buckets", id="main"), "Snapshots")

        def row(name, panel="bucket-snapshots"):
            return tab().table(panel).row(name)

        def contents(bucket="main"):
            found = {key: user.get("download", id=f"{bucket}/{key}") for key in [*BEFORE, "docs/new"]}
            return {key: page.body for key, page in found.items() if page.status != 404}

        user.do(user.get("buckets"), "Create bucket", name="main")
        if tab().control("Create access key"):
            user.do(tab(), "Create access key")
        for key, body in BEFORE.items():
            user.upload(f"main/{key}", body)
        self.assertEqual(user.do(tab(), "Take snapshot", name="good").message, "Took the snapshot good.")
        damaged = dict.fromkeys([*BEFORE, "docs/new"], b"bad")
        for key, body in damaged.items():
            user.upload(f"main/{key}", body)

        root = user.click(row("good"), "Browse")
        self.assertIn("Read-only snapshot good", root.main.text)
        self.assertEqual([title for title in ("Delete", "Create folder") if root.control(title)], [])
        self.assertEqual((root.with_class("drop"), contents("main--at-good")), ([], BEFORE))
        docs = user.click(root, "docs")
        user.do(docs.row(MARKUP), "Restore")
        self.assertEqual(contents(), damaged | {f"docs/{MARKUP}": b"two"})
        self.assertIn("before-restore-", user.do(root.row("docs"), "Restore").message)
        self.assertEqual(contents(), BEFORE | {"top": b"bad", "docs/new": b"bad"})

        user.do(tab(), "Fork", name="present")
        user.do(row("good"), "Fork", name="earlier")
        self.assertEqual((contents("present"), contents("earlier")), (contents(), BEFORE))
        self.assertEqual(user.submit(user.click(row("good"), "Fork"), name="present").status, 409)
        user.do(row("good"), "Restore", deletes="on")
        self.assertEqual(contents(), BEFORE)

        # A restore goes on that has skipped two keys, and whose undo is snapshot 1.
        user.upload("main/top", b"late")
        token = base64.urlsafe_b64encode(b"1::").decode().rstrip("=")
        rest = user.post(f"objects?action=restore&id=main--at-good%2F&after=2%3A{token}")
        self.assertIn("Left 3 object(s)", rest.message)

        user.do(tab(), "Add schedule")
        user.do(row("nightly", "bucket-schedules"), "Run now")
        self.assertIn("nightly-", tab().table("bucket-snapshots").text)
        user.do(row("good"), "Lock", until="2090-01-31")
        self.assertIn("locked until", user.submit(user.click(row("good"), "Delete")).errors[0])

    def test_a_member_of_a_project(self):
        cloud = Cloud()
        self.addCleanup(cloud.remove)
        admin = cloud.start().visitor()
        admin.do(admin.get("projects"), "Create project", name="team")
        admin.do(admin.get("users"), "Create user", name="ann", password="pw", project="team")
        self.use(cloud.visitor("ann", "pw"))

    def test_users_of_minio_server(self):
        store = ConsoleStore(self.addCleanup)
        trusted = store.add_user("readwrite", policy(statement("*", "*") | {"Action": "ringfort:*"}))
        self.use(store.visitor(trusted))
        other = store.visitor(store.add_user("readwrite"))
        self.assertEqual(other.get("download", id="main--at-good/top").body, BEFORE["top"])
        self.assertEqual(other.post("objects?action=restore&id=main--at-good%2F").status, 403)


if __name__ == "__main__":
    unittest.main()
