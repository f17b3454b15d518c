"""What the scope and the roles of a token allow in the identity service, the image service and the store."""
# run.py: level=test part=cloud

import contextlib
import json
import sqlite3
import time
import uuid

import boto3
from botocore.exceptions import ClientError
from harness import s3
from harness.cloud import AdminTestCase
from harness.ringfort import call
from harness.waiting import eventually


class CloudAccessTestCase(AdminTestCase):
    def identity(self, method, path, token=None, **body):
        """The status and the document of a response; the administrator asks unless a token is given."""
        status, _, document = self.store.ask(method, f"/v3/{path}", token or self.admin, body or None)
        return status, document

    def image(self, method, path, token=None, body=None, headers=None):
        is_data = isinstance(body, bytes)
        headers = {
            "X-Auth-Token": token or self.admin,
            "Content-Type": "application/octet-stream" if is_data else "application/json",
            **(headers or {}),
        }
        data = body if is_data or body is None else json.dumps(body).encode()
        return call(self.store.cloud_port, method, f"/image/v2/{path}", body=data, headers=headers)

    def container(self, method, project, token, **headers):
        path = f"/v1/AUTH_{project}/shared"
        return call(self.store.port, method, path, headers={"X-Auth-Token": token, **headers}).status

    def make(self, kind, token=None, **fields):
        status, document = self.identity("POST", f"{kind}s", token, **{kind: {"name": uuid.uuid4().hex, **fields}})
        self.assertEqual(status, 201, document)
        return document[kind]

    def add_role(self, name):
        if name not in self.roles:
            self.roles[name] = self.make("role", name=name)["id"]

    def make_image(self, token=None, **fields):
        described = {"disk_format": "raw", "container_format": "bare", **fields}
        image = json.loads(self.image("POST", "images", token, described).body)["id"]
        self.assertEqual(self.image("PUT", f"images/{image}/file", token, b"disk").status, 204)
        return image

    def user(self, role, kind, target=None, domain="default"):
        """A new user with a role on a project, a domain or the system, and a token with that scope."""
        user = self.make("user", password="secret", domain_id=domain)
        place = f"{kind}s/{target}" if target else kind
        self.assertEqual(self.identity("PUT", f"{place}/users/{user['id']}/roles/{self.roles[role]}")[0], 204)
        scope = {kind: {"id": target} if target else {"all": True}}
        return user, self.store.token(user["name"], "secret", scope, domain)

    def assert_statuses(self, token, *requests):
        for method, path, expected in requests:
            with self.subTest(request=f"{method} {path}"):
                self.assertEqual(self.identity(method, path, token)[0], expected)


class AccessTests(CloudAccessTestCase):
    def test_a_domain_admin_runs_the_domain_and_nothing_else(self):
        domain = self.make("domain")["id"]
        boss, token = self.user("admin", "domain", domain, domain)
        user, project = self.make("user", token), self.make("project", token, domain_id="")
        self.assertEqual((user["domain_id"], project["domain_id"]), (domain, domain))
        stranger, custom = self.make("user"), self.make("role")["id"]
        admin, service = self.roles["admin"], self.roles["service"]
        root = self.make("user", domain_id=domain)
        self.identity("PUT", f"system/users/{root['id']}/roles/{admin}")
        in_project = f"projects/{project['id']}/users/{user['id']}/roles"
        in_domain = f"domains/{domain}/users/{user['id']}/roles"
        self.assert_statuses(
            token,
            ("PUT", f"{in_project}/{custom}", 204),
            ("PUT", f"{in_domain}/{admin}", 204),
            # Each of these would make the user an administrator of the cloud, or a service.
            ("PUT", f"{in_project}/{admin}", 403),
            ("PUT", f"{in_project}/{service}", 403),
            ("PUT", f"OS-INHERIT/{in_domain}/{admin}/inherited_to_projects", 403),
            ("PUT", f"system/users/{boss['id']}/roles/{admin}", 403),
            ("PUT", f"roles/{custom}/implies/{service}", 403),
            ("PUT", f"domains/default/users/{user['id']}/roles/{admin}", 403),
            ("PUT", "regions/mine", 403),
            ("GET", f"users/{stranger['id']}", 403),
            ("GET", "projects/admin", 403),
            ("GET", "role_assignments?include_subtree&scope.project.id=admin", 403),
            ("DELETE", f"users/{root['id']}", 403),
        )
        self.assertEqual(self.identity("PATCH", f"users/{root['id']}", token, user={"password": "mine"})[0], 403)
        manager = self.user("manager", "domain", domain, domain)[1]
        for caller, status in ((manager, 403), (token, 200)):
            self.assertEqual(self.identity("PATCH", f"users/{user['id']}", caller, user={"password": "new"})[0], status)
        for kind in ("users", "projects"):
            self.assertEqual({one["domain_id"] for one in self.identity("GET", kind, token)[1][kind]}, {domain})

    def test_no_role_on_a_domain_opens_the_store_or_other_tokens(self):
        self.add_role("ResellerAdmin")
        domain = self.make("domain")["id"]
        project = self.make("project", domain_id=domain)["id"]
        for role in ("admin", "ResellerAdmin", "service"):
            token = self.user(role, "domain", domain, domain)[1]
            for account in (project, domain, "admin"):
                self.assertEqual(self.container("PUT", account, token), 403, role)
            self.assertEqual(self.store.ask("GET", "/v3/auth/tokens", token, **{"X-Subject-Token": self.admin})[0], 403)
        self.assertEqual(self.container("PUT", project, self.user("ResellerAdmin", "project", "admin")[1]), 201)

    def test_a_domain_reader_sees_memberships_only_within_the_domain(self):
        domain = self.make("domain")["id"]
        token = self.user("reader", "domain", domain, domain)[1]
        users, groups = (
            [self.make(kind, domain_id=d)["id"] for d in (domain, "default")] for kind in ("user", "group")
        )
        for user in users:
            for group in groups:
                self.identity("PUT", f"groups/{group}/users/{user}")
        members = self.identity("GET", f"groups/{groups[0]}/users", token)[1]["users"]
        self.assertEqual([one["id"] for one in members], users[:1])
        joined = self.identity("GET", f"users/{users[0]}/groups", token)[1]["groups"]
        self.assertEqual([one["id"] for one in joined], groups[:1])
        self.assertEqual(self.identity("GET", f"groups/{groups[0]}/users?domain_id=default", token)[1]["users"], [])

    def test_a_key_pair_has_only_the_rights_of_its_user(self):
        project = self.make("project")["id"]
        for role, status in (("reader", 403), ("member", 201)):
            user, token = self.user(role, "project", project)
            path = f"users/{user['id']}/credentials/OS-EC2"
            self.assertEqual(self.identity("POST", path, token, tenant_id=project)[0], status)
        pair = self.identity("POST", path, token, tenant_id="admin")[1]["credential"]
        client = boto3.client(
            "s3",
            endpoint_url=f"http://127.0.0.1:{self.store.port}",
            region_name="us-east-1",
            aws_access_key_id=pair["access"],
            aws_secret_access_key=pair["secret"],
        )
        with self.assertRaisesRegex(ClientError, "InvalidAccessKeyId"):
            client.list_buckets()

    def test_a_policy_can_deny_a_project_member_by_name(self):
        project = self.make("project")["id"]

        def member():
            user, token = self.user("member", "project", project)
            pair = self.identity("POST", f"users/{user['id']}/credentials/OS-EC2", token, tenant_id=project)[1]
            return user["name"], s3.connect(self.store, pair["credential"]["access"], pair["credential"]["secret"])

        (name, denied), (_, other) = member(), member()
        other.create_bucket(Bucket="named")
        for condition in (
            {"StringEquals": {"aws:username": name}},
            {"ArnEquals": {"aws:PrincipalArn": f"arn:aws:iam::AUTH_{project}:user/{name}"}},
        ):
            denial = {"Effect": "Deny", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::named/*"}
            policy = {"Version": "2012-10-17", "Statement": [denial | {"Condition": condition}]}
            other.put_bucket_policy(Bucket="named", Policy=json.dumps(policy))
            other.put_object(Bucket="named", Key="o")
            with self.assertRaisesRegex(ClientError, "AccessDenied"):
                denied.put_object(Bucket="named", Key="o")

    def test_images_need_a_project_and_downloads_a_member(self):
        project = self.make("project")["id"]
        member, reader = (self.user(role, "project", project)[1] for role in ("member", "reader"))
        own, hidden, public = self.make_image(member), self.make_image(), self.make_image(visibility="public")
        self.assertEqual(self.image("GET", f"images/{own}/file", member).body, b"disk")
        self.assertEqual(self.image("GET", f"images/{own}", reader).status, 200)
        outsiders = [self.user("admin", "system")[1], self.user("admin", "domain", "default")[1]]
        for token in [reader, *outsiders]:
            for image, status in ((hidden, 404), (public, 403), (own, 403 if token == reader else 404)):
                self.assertEqual(self.image("GET", f"images/{image}/file", token).status, status)
                self.assertEqual(self.image("DELETE", f"images/{image}", token).status, status)
        for token in outsiders:
            self.assertEqual(self.image("GET", "images", token).status, 403)
            self.assertEqual(self.image("POST", "images", token, {}).status, 403)
        for visibility, status in (("private", 404), ("public", 403)):
            self.image("POST", "metadefs/namespaces", body={"namespace": visibility, "visibility": visibility})
            self.assertEqual(self.image("DELETE", f"metadefs/namespaces/{visibility}", member).status, status)

    def test_container_acls_use_names_only_in_the_default_domain(self):
        project = self.make("project")
        user, guest = self.user("member", "project", project["id"])
        for domain in ("default", self.make("domain")["id"]):
            account = self.make("project", domain_id=domain)["id"]
            owner = self.user("member", "project", account, domain)[1]
            for left in (project["id"], project["name"], "*"):
                for right in (user["id"], user["name"], "*"):
                    self.container("PUT", account, owner, **{"X-Container-Read": f"{left}:{right}"})
                    is_refused = domain != "default" and (left == project["name"] or right == user["name"])
                    self.assertEqual(self.container("HEAD", account, guest), 403 if is_refused else 204, (left, right))

    def test_an_account_names_the_domain_of_its_project(self):
        def domain_of(project, token):
            response = call(self.store.port, "HEAD", f"/v1/AUTH_{project}", headers={"X-Auth-Token": token})
            self.assertEqual(response.status, 204)
            return response.headers.get("X-Account-Project-Domain-Id")

        for domain in ("default", self.make("domain")["id"]):
            project = self.make("project", domain_id=domain)["id"]
            # The user's own domain does not count.
            self.assertEqual(domain_of(project, self.user("member", "project", project)[1]), domain)
        self.add_role("ResellerAdmin")
        reseller = self.user("ResellerAdmin", "project", self.make("project")["id"])[1]
        self.assertIsNone(domain_of(project, reseller))

    def test_own_projects_are_those_with_an_effective_role(self):
        domain = self.make("domain")["id"]
        user, token = self.user("reader", "domain", domain, domain)
        direct, by_group, top, by_implied, idle = (self.make("project", domain_id=domain)["id"] for _ in range(5))
        child = self.make("project", parent_id=top)["id"]
        grandchild = self.make("project", parent_id=child)["id"]
        group, member = self.make("group")["id"], self.roles["member"]
        useful, useless = (self.make("role", domain_id=domain)["id"] for _ in range(2))
        actor = f"users/{user['id']}"
        for path in (
            f"groups/{group}/{actor}",
            f"roles/{useful}/implies/{member}",
            f"projects/{direct}/{actor}/roles/{member}",
            f"projects/{by_group}/groups/{group}/roles/{member}",
            f"OS-INHERIT/projects/{top}/{actor}/roles/{member}/inherited_to_projects",
            f"projects/{by_implied}/{actor}/roles/{useful}",
            f"projects/{idle}/{actor}/roles/{useless}",
        ):
            self.assertLess(self.identity("PUT", path)[0], 300, path)
        for path in ("auth/projects", f"{actor}/projects"):
            found = {one["id"] for one in self.identity("GET", path, token)[1]["projects"]}
            self.assertEqual(found, {direct, by_group, child, grandchild, by_implied})
        self.assertEqual([one["id"] for one in self.identity("GET", "auth/domains", token)[1]["domains"]], [domain])


class ExpiryTests(CloudAccessTestCase):
    def test_a_key_pair_in_use_loses_the_roles_of_an_expired_group_membership(self):
        project, group = self.make("project")["id"], self.make("group")["id"]
        user = self.make("user")["id"]
        self.identity("PUT", f"projects/{project}/groups/{group}/roles/{self.roles['member']}")
        self.identity("PUT", f"groups/{group}/users/{user}")
        pair = self.identity("POST", f"users/{user}/credentials/OS-EC2", tenant_id=project)[1]["credential"]
        client = boto3.client(
            "s3",
            endpoint_url=f"http://127.0.0.1:{self.store.port}",
            region_name="us-east-1",
            aws_access_key_id=pair["access"],
            aws_secret_access_key=pair["secret"],
        )
        client.create_bucket(Bucket=project)
        client.put_object(Bucket=project, Key="o", Body=b"")
        self.identity("PUT", "OS-FEDERATION/identity_providers/expiring", identity_provider={})

        def may_read():
            try:
                return client.get_object(Bucket=project, Key="o")["Body"].read() == b""
            except ClientError:
                return False

        # The second attempt is for a machine that stalls.
        for seconds in (3, 30):
            with contextlib.closing(sqlite3.connect(self.store.data / "cloud/identity.db", 30)) as database, database:
                row = (user, group, int(time.time()) + seconds)
                database.execute("REPLACE INTO expiring_membership VALUES (?, ?, 'expiring', ?)", row)
            self.identity("DELETE", f"groups/{group}/users/{user}")
            self.make("group")
            if could_read := may_read():
                break
        self.assertTrue(could_read)
        eventually(lambda: not may_read(), "the membership ends", 60)
