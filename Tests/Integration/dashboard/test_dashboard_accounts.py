"""Who sees which account's buckets in the dashboard, and the download of the cluster's authority."""
# run.py: level=test part=cloud

import json
import re
import unittest
import urllib.parse
import uuid

import boto3
import requests
from harness import s3
from harness.compute_api import ComputeAPI
from harness.dashboard_client import MARKUP, Cloud, Visitor, check_pages
from harness.ringfort import call, ringfort, sign_in
from harness.waiting import eventually

SECONDS = 120


def is_signed_out(visitor):
    return visitor.get("buckets").url.startswith("/dashboard/sign-in")


def keys(page):
    return [row["data-key"] for row in page.all("tr") if row["data-key"]]


class AccountTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = Cloud()
        cls.addClassCleanup(cls.cloud.remove)
        cls.api = ComputeAPI(cls.cloud.start(), cls.cloud.cloud_port)

    def setUp(self):
        self.account = "apps-" + uuid.uuid4().hex[:8]
        self.name, self.bucket = f"{self.account}:ann", f"of-{self.account}"
        self.key = self.add_user(self.name, "--role", ".admin")
        self.owner = self.cloud.visitor(self.name, self.key)
        self.make_bucket(self.owner, self.bucket)
        self.owner.upload(f"{self.bucket}/note", b"private")
        self.open = "all-buckets?" + urllib.parse.urlencode({"action": "open", "id": f"{self.account}/{self.bucket}"})

    def add_user(self, name, *options):
        key = re.search(r"key: (\S+)", ringfort("user", "create", name, "--data", self.cloud.data, *options).stdout)[1]
        eventually(lambda: sign_in(self.cloud.port, name.encode(), key).status == 200, "the user exists", SECONDS)
        return key

    def make_bucket(self, visitor, name):
        visitor.do(visitor.get("buckets"), "Create bucket", name=name)
        eventually(lambda: name in keys(visitor.get("buckets")), "the bucket is listed", SECONDS)

    def upload_in_parts(self, visitor, name):
        url = f"upload?id={self.bucket}/{name}"
        upload = json.loads(visitor.post(f"{url}&step=begin").body)["upload"]
        etag = visitor.upload(f"{self.bucket}/{name}", b"part", upload=upload, part=1)["etag"]
        done = visitor.post(f"{url}&step=complete&upload={urllib.parse.quote(upload)}", etags=etag)
        self.assertEqual(done.status, 200)
        self.assertEqual(visitor.get("download", id=f"{self.bucket}/{name}").body, b"part")

    def test_a_user_of_the_store_works_in_their_account(self):
        owner = self.owner
        self.upload_in_parts(owner, "large")
        link = urllib.parse.urlsplit(owner.do(owner.get("objects", id=f"{self.bucket}/note"), "Share").result)
        self.assertEqual(link.netloc, f"127.0.0.1:{self.cloud.port}")
        self.assertEqual(call(self.cloud.port, "GET", f"{link.path}?{link.query}").body, b"private")
        self.assertTrue(any("tab=lifecycle" in url for url in check_pages(self, owner)))
        for page in ("servers", "users", "store", "tasks", "access-keys", "openrc"):
            self.assertIn(owner.get(page).status, (403, 404), page)
        self.assertEqual(owner.post(f"switch?project={self.api.project}").status, 403)
        self.assertNotIn(self.key, self.cloud.log.read_text() + owner.get("account").text)
        copied = dict(owner.cookies)
        owner.post("sign-out")
        self.assertTrue(is_signed_out(owner))
        owner.cookies = copied
        self.assertTrue(is_signed_out(owner))

    def test_who_may_sign_in_and_for_how_long(self):
        plain = f"{self.account}:bob"
        for name, key, error in (
            (self.name, "wrong", "is wrong"),
            (self.name, "two\nlines", "is wrong"),
            ("no:body", self.key, "is wrong"),
            (plain, self.add_user(plain), "needs the role .admin"),
        ):
            visitor = Visitor(self.cloud.cloud_port)
            self.assertIn(error, visitor.post("sign-in", user=name, password=key).errors[0])
            self.assertTrue(is_signed_out(visitor))
        ringfort("user", "set-key", self.name, "--data", self.cloud.data)
        eventually(lambda: is_signed_out(self.owner), "a new password ends the session", SECONDS)

    def test_an_administrator_manages_the_users_of_the_store_and_of_projects(self):
        admin, name = self.cloud.visitor(), f"{self.account}:new"
        admin.do(admin.get("users"), "Add store user", name=name, key="first", owner="on")
        for action, entered, key, status in (
            ("Disable", {}, "first", 401),
            ("Enable", {}, "first", 200),
            ("Set key", {"key": "second"}, "second", 200),
            ("Remove", {}, "second", 401),
        ):
            row = eventually(
                lambda action=action: (row := admin.get("users").row(name)) and row.control(action) and row, action
            )
            admin.do(row, action, **entered)
            eventually(lambda key=key, status=status: sign_in(self.cloud.port, name, key).status == status, action)

        member = self.api.new_user()
        user = self.api("GET", f"/identity/v3/users?name={member.name}")["users"][0]["id"]
        path = f"/identity/v3/users/{user}/credentials/OS-EC2"
        pair = self.api("POST", path, {"tenant_id": member.project})["credential"]
        iam = boto3.client(
            "iam",
            endpoint_url=f"http://127.0.0.1:{self.cloud.port}",
            aws_access_key_id=pair["access"],
            aws_secret_access_key=pair["secret"],
            region_name="us-east-1",
        )
        self.addCleanup(iam.close)
        iam.create_user(UserName="app")
        self.assertEqual(self.cloud.visitor(member.name, "secret").get("all-iam-users").status, 403)
        for action in ("Disable", "Enable", "Remove"):
            admin.do(admin.get("all-iam-users").row(f"{member.project}:app"), action)
        eventually(lambda: iam.list_users()["Users"] == [], "the user is gone")

    def test_only_administrators_see_other_accounts(self):
        other = f"other-{self.account}:eve"
        users = [(other, self.add_user(other, "--role", ".admin"))]
        users += [(self.api.new_user(role).name, "secret") for role in ("member", "manager")]
        for name, password in users:
            visitor = self.cloud.visitor(name, password)
            self.assertNotIn(self.bucket, visitor.get("buckets", all=1).text)
            self.assertEqual((visitor.get("all-buckets").status, visitor.post(self.open).status), (403, 403))
            for path in (self.bucket, f"../AUTH_{self.account}/{self.bucket}"):
                self.assertIn(visitor.get("download", id=f"{path}/note").status, (403, 404))

    def test_an_administrator_opens_an_account_and_leaves_it(self):
        admin = self.cloud.visitor()
        form = admin.click(admin.get("buckets", all=1).main, self.bucket)
        earlier = admin.csrf
        page = admin.submit(form)
        self.assertEqual(page.with_class("scope")[0].text, f"Account {self.account}")
        self.assertEqual(admin.get("download", id=f"{self.bucket}/note").body, b"private")
        self.assertEqual(admin.post("buckets?action=create", name="stale", csrf=earlier).status, 403)
        self.upload_in_parts(admin, "by-admin")
        client = s3.connect(self.cloud, self.name, self.key)
        self.addCleanup(client.close)
        self.assertEqual(client.get_object(Bucket=self.bucket, Key="by-admin")["Body"].read(), b"part")
        check_pages(self, admin)
        admin.post(f"switch?project={self.api.project}")
        self.assertEqual(admin.get("download", id=f"{self.bucket}/note").status, 404)
        self.assertEqual(admin.post("all-buckets?action=open&id=absent/bucket").status, 404)

    def test_an_open_account_closes_with_the_role(self):
        deputy = self.api.new_user("admin")
        user = self.api("GET", f"/identity/v3/users?name={deputy.name}")["users"][0]["id"]
        roles = {role["name"]: role["id"] for role in self.api("GET", "/identity/v3/roles")["roles"]}
        assignments = f"/identity/v3/projects/{deputy.project}/users/{user}/roles/"
        self.api("PUT", assignments + roles["member"])

        body = {"application_credential": {"name": "script"}}
        made = deputy("POST", f"/identity/v3/users/{user}/application_credentials", body)["application_credential"]
        secret = {"id": made["id"], "secret": made["secret"]}
        identity = {"methods": ["application_credential"], "application_credential": secret}
        issued = deputy.send("POST", "/identity/v3/auth/tokens", {"auth": {"identity": identity}})
        script = Visitor(self.cloud.cloud_port)
        script.post("sign-in", token=issued.headers["X-Subject-Token"])
        self.assertEqual((script.get("all-buckets").status, script.post(self.open).status), (403, 403))

        visitor = self.cloud.visitor(deputy.name, "secret")
        self.assertEqual(visitor.post(self.open).status, 200)
        self.api("DELETE", assignments + roles["admin"])
        self.assertTrue(is_signed_out(visitor))

    def test_the_list_has_projects_and_odd_names_on_several_pages(self):
        member, odd = self.api.new_user(), 'é<b>?#"&'
        self.make_bucket(self.cloud.visitor(member.name, "secret"), "of-a-project")
        owner = self.cloud.visitor(f"{odd}:x", self.add_user(f"{odd}:x", "--role", ".admin"))
        for name in (MARKUP, "second"):
            self.make_bucket(owner, name)
        admin = self.cloud.visitor()
        whole = admin.get("all-buckets")
        self.assertIn(f"{member.name} A project", whole.row("of-a-project").text)
        self.assertEqual(keys(admin.get("all-buckets", q=odd)), [f"{odd}/{MARKUP}", f"{odd}/second"])
        admin.do(admin.get("account"), "Edit settings", rows="1")
        pages = [admin.get("all-buckets")]
        while pages[-1].control("Next page"):
            pages.append(admin.click(pages[-1], "Next page"))
        self.assertEqual([key for page in pages for key in keys(page)], keys(whole))
        self.assertEqual(admin.do(whole.row("second"), "Open").with_class("scope")[0].text, f"Account {odd}")

    def test_no_authority_is_offered_without_tls(self):
        self.assertIsNone(self.owner.get("account").control("CA certificate"))
        self.assertEqual(self.owner.get("ca.pem").status, 404)


class AuthorityTests(unittest.TestCase):
    def test_a_member_downloads_the_authority(self):
        cloud = Cloud()
        self.addCleanup(cloud.remove)
        member = ComputeAPI(cloud.start(), cloud.cloud_port).new_user()
        cloud.stop()
        cloud.arguments.append("--tls")
        cloud.start()
        authority, url = cloud.data / "ca.pem", f"https://127.0.0.1:{cloud.cloud_port}/dashboard/"
        with requests.Session() as browser:
            browser.trust_env, browser.verify = False, str(authority)
            browser.post(url + "sign-in", {"user": member.name, "password": "secret"})
            self.assertIn('href="/dashboard/ca.pem"', browser.get(url + "account").text)
            self.assertEqual(browser.get(url + "ca.pem").content, authority.read_bytes())
