"""IAM in a project's own account, and the identity service's users and groups as principals."""
# run.py: level=ci part=s3

import hmac
import json
import os
import time
import types
import uuid

import boto3
from botocore.exceptions import ClientError
from harness.cloud_client import run_aws
from harness.dashboard_client import Visitor, check_pages
from harness.incident import Incident
from harness.openid_provider import Provider
from harness.ringfort import call, ringfort
from harness.waiting import eventually
from identity_api.test_cloud_access import CloudAccessTestCase

from access.test_iam import policy, statement

EVERYTHING = "arn:aws:iam::aws:policy/AdministratorAccess"
ALL_OF_S3 = statement("Allow", "s3:*")


def trust(principal):
    return policy({"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": principal}})


class ProjectTests(CloudAccessTestCase):
    """Each test has a project with the member `ann` and a bucket."""

    session = boto3.Session()

    def setUp(self):
        self.project = self.make("project")["id"]
        self.ann = self.person(self.project)
        self.bucket = "b" + uuid.uuid4().hex
        self.ann.s3.create_bucket(Bucket=self.bucket)
        self.ann.s3.put_object(Bucket=self.bucket, Key="logs/o", Body=b"x")

    def clients(self, access, secret, token=None):
        keys = {"aws_access_key_id": access, "aws_secret_access_key": secret, "aws_session_token": token}
        place = {"endpoint_url": f"http://127.0.0.1:{self.store.port}", "region_name": "us-east-1"}
        clients = {name: self.session.client(name, **place, **keys) for name in ("s3", "iam", "sts")}
        for client in clients.values():
            self.addCleanup(client.close)
        return types.SimpleNamespace(access=access, secret=secret, **clients)

    def holder(self, key):
        return self.clients(key["AccessKeyId"], key["SecretAccessKey"], key.get("SessionToken"))

    def person(self, project=None, role="member", domain="default"):
        project = project or self.make("project")["id"]
        user, token = self.user(role, "project", project, domain)
        pair = self.identity("POST", f"users/{user['id']}/credentials/OS-EC2", tenant_id=project)[1]["credential"]
        person = self.clients(pair["access"], pair["secret"])
        person.id, person.name, person.token, person.project = user["id"], user["name"], token, project
        return person

    def iam_user(self, owner, name, *statements):
        owner.iam.create_user(UserName=name)
        if statements:
            owner.iam.put_user_policy(UserName=name, PolicyName="p", PolicyDocument=policy(*statements))
        return self.holder(owner.iam.create_access_key(UserName=name)["AccessKey"])

    def refusal(self, operation, **arguments):
        """The code of the error; None if there is none."""
        try:
            operation(**arguments)
        except ClientError as error:
            return error.response["Error"]["Code"]

    def reads(self, who):
        return self.refusal(lambda: who.s3.get_object(Bucket=self.bucket, Key="logs/o")["Body"].read()) is None

    def set_policy(self, *rules, **more):
        statements = [
            statement(effect, "s3:GetObject", f"{self.bucket}/*") | {"Principal": {"AWS": principal}}
            for effect, principal in rules
        ]
        self.ann.s3.put_bucket_policy(Bucket=self.bucket, Policy=policy(*statements), **more)

    def assert_limited_to_logs(self, key):
        self.ann.s3.create_bucket(Bucket=self.bucket + "2")
        key.s3.put_object(Bucket=self.bucket, Key="logs/new")
        self.assertTrue(self.reads(key))
        for operation, arguments in (
            (key.s3.put_object, {"Bucket": self.bucket, "Key": "other"}),
            (key.s3.put_object, {"Bucket": self.bucket + "2", "Key": "logs/new"}),
            (key.s3.list_objects_v2, {"Bucket": self.bucket}),
            (key.s3.delete_bucket_policy, {"Bucket": self.bucket}),
            (key.s3.list_buckets, {}),
            (key.iam.create_user, {"UserName": "more"}),
        ):
            self.assertEqual(self.refusal(operation, **arguments), "AccessDenied", (operation, arguments))

    def test_the_command_line_clients_make_a_limited_key(self):
        variables = {"OS_USERNAME": self.ann.name, "OS_PASSWORD": "secret", "OS_PROJECT_ID": self.project}
        pair = self.openstack("ec2", "credentials", "create", OS_PROJECT_NAME="", **variables)
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        environment.update(AWS_ACCESS_KEY_ID=pair["access"], AWS_SECRET_ACCESS_KEY=pair["secret"])
        environment.update(AWS_ENDPOINT_URL=f"http://127.0.0.1:{self.store.port}", AWS_DEFAULT_REGION="us-east-1")

        def aws(*words):
            done = run_aws(words, environment, self.store.scratch)
            self.assertEqual(done.returncode, 0, done.stderr)
            return json.loads(done.stdout or "{}")

        caller = aws("sts", "get-caller-identity")
        self.assertEqual(caller["Account"], f"AUTH_{self.project}")
        self.assertEqual(caller["Arn"], f"arn:aws:identitystore:::user/{self.ann.id}")
        logs = policy(statement("Allow", "s3:*", f"{self.bucket}/logs/*"))
        arn = aws("iam", "create-policy", "--policy-name", "logs", "--policy-document", logs)["Policy"]["Arn"]
        aws("iam", "create-user", "--user-name", "app")
        aws("iam", "attach-user-policy", "--user-name", "app", "--policy-arn", arn)
        self.assert_limited_to_logs(self.holder(aws("iam", "create-access-key", "--user-name", "app")["AccessKey"]))
        temporary = aws("sts", "get-federation-token", "--name", "job", "--policy", logs)["Credentials"]
        self.assert_limited_to_logs(self.holder(temporary))

    def test_one_command_ends_all_that_a_member_has_made(self):
        user, _ = self.user("member", "project", self.project)
        Incident(self, [self.store], self.project, user["name"], "secret").run()

    def test_a_policy_that_names_a_deleted_user_can_be_saved_again(self):
        bob = self.person(self.project)
        denial = ("Deny", f"arn:aws:identitystore:::user/{bob.id}")
        self.set_policy(denial)
        self.assertEqual(self.identity("DELETE", f"users/{bob.id}")[0], 204)
        self.set_policy(denial, ("Allow", f"AUTH_{self.project}"))
        self.ann.s3.delete_bucket_policy(Bucket=self.bucket)
        self.assertEqual(self.refusal(lambda: self.set_policy(denial)), "MalformedPolicy")

    def test_a_session_that_is_in_use_ends_with_its_key_of_the_identity_service(self):
        # A node remembers a session until its clock's next second, so nothing may come between the last three steps.
        bob = self.person(self.project)
        session = self.holder(bob.sts.get_session_token()["Credentials"])
        self.assertTrue(self.reads(session) and self.reads(session))
        self.assertEqual(self.identity("DELETE", f"users/{bob.id}/credentials/OS-EC2/{bob.access}")[0], 204)
        self.assertFalse(self.reads(session))

    def test_temporary_keys_follow_their_user(self):
        bob = self.person(self.project)
        keys = [
            self.holder(bob.sts.get_session_token()["Credentials"]),
            self.holder(
                bob.sts.get_federation_token(Name="job", Policy=policy(statement("Allow", "*")))["Credentials"]
            ),
        ]

        def assert_reading(expected):
            self.assertEqual([self.reads(key) for key in keys], [expected] * 2)

        assert_reading(True)
        for key in keys:
            self.assertEqual(self.refusal(key.iam.create_user, UserName="lasting"), "AccessDenied")
            self.assertEqual(self.refusal(key.sts.get_session_token), "AccessDenied")
        self.set_policy(("Deny", f"arn:aws:identitystore:::user/{bob.id}"))
        assert_reading(False)
        self.ann.s3.delete_bucket_policy(Bucket=self.bucket)
        grant = f"projects/{self.project}/users/{bob.id}/roles/{self.roles['member']}"
        self.identity("DELETE", grant)
        assert_reading(False)
        self.identity("PUT", grant)
        assert_reading(True)
        self.identity("DELETE", f"users/{bob.id}/credentials/OS-EC2/{bob.access}")
        assert_reading(False)

    def test_a_pod_reaches_the_project_while_it_is_enabled(self):
        issuer = Provider({"pod": []})
        self.addCleanup(issuer.close)
        ringfort("settings", "set", "--data", self.store.data, "s3.openid-networks", "127.0.0.1")
        visitor = self.visitor()
        visitor.do(
            visitor.get("permissions").table("iam-providers"), "Add provider", Url=issuer.issuer, audience="cloud"
        )
        fields = {"RoleName": "pod", "subject": "id-of-pod", "prefix": "logs/", "access": "Read, write"}
        visitor.do(visitor.get("permissions").table("iam-roles"), "Create role", **fields)
        role = f"arn:aws:iam::AUTH_{self.project}:role/pod"
        asked = {"RoleArn": role, "RoleSessionName": "job", "WebIdentityToken": issuer.token("pod")}
        pod = self.holder(self.ann.sts.assume_role_with_web_identity(**asked)["Credentials"])
        self.assert_limited_to_logs(pod)
        own = policy(statement("Allow", "s3:*", self.bucket + "/logs/${jwt:sub}"))
        arns = [{"arn": self.ann.iam.create_policy(PolicyName="own", PolicyDocument=own)["Policy"]["Arn"]}]
        narrow = self.holder(self.ann.sts.assume_role_with_web_identity(**asked, PolicyArns=arns)["Credentials"])
        narrow.s3.put_object(Bucket=self.bucket, Key="logs/id-of-pod")
        self.assertFalse(self.reads(narrow))
        asked["WebIdentityToken"] = issuer.token("pod", sub="another")
        self.assertEqual(self.refusal(self.ann.sts.assume_role_with_web_identity, **asked), "AccessDenied")
        app = self.iam_user(self.ann, "app", ALL_OF_S3)
        for path in ("iam-roles?id=pod", "iam-roles?id=pod&action=trust"):
            self.assertIn("id-of-pod", visitor.get(path).main.raw_text)
        self.identity("PATCH", f"projects/{self.project}", project={"enabled": False})
        self.assertEqual((self.reads(pod), self.reads(app)), (False, False))
        self.identity("PATCH", f"projects/{self.project}", project={"enabled": True})
        eventually(lambda: self.reads(pod) and self.reads(app), "the account is no longer suspended")
        self.assertEqual(self.identity("DELETE", f"projects/{self.project}")[0], 204)
        self.assertEqual((self.reads(pod), self.reads(app)), (False, False))

    def test_users_groups_and_projects_are_principals(self):
        domain = self.make("domain")
        bob, eve = self.person(role="reader", domain=domain["id"]), self.person()
        group = self.make("group", name="Ärzte/Ops", domain_id=domain["id"])
        membership = f"groups/{group['id']}/users/{bob.id}"
        self.identity("PUT", membership)
        for name in (
            f":user/{bob.id}",
            f"{domain['name']}:user/{bob.name.upper()}",
            f":group/{group['id']}",
            f"{domain['id']}:group/Ärzte/Ops",
        ):
            self.set_policy(("Allow", f"arn:aws:identitystore::{name}"))
            self.assertEqual((self.reads(bob), self.reads(eve)), (True, False), name)
        self.identity("DELETE", membership)
        self.assertFalse(self.reads(bob))
        self.set_policy(("Allow", f"arn:aws:iam::AUTH_{eve.project}:root"))
        self.assertEqual((self.reads(bob), self.reads(eve)), (False, True))
        self.set_policy(("Allow", "*"), ("Deny", f"AUTH_{bob.project}"))
        self.assertEqual((self.reads(bob), self.reads(eve)), (False, True))

        self.identity("PUT", membership)
        staff = trust(f"arn:aws:identitystore:::group/{group['id']}")
        role = self.ann.iam.create_role(RoleName="staff", AssumeRolePolicyDocument=staff)["Role"]["Arn"]
        bob.sts.assume_role(RoleArn=role, RoleSessionName="job")
        self.assertEqual(self.refusal(eve.sts.assume_role, RoleArn=role, RoleSessionName="job"), "AccessDenied")

        for principal in (
            f"arn:aws:identitystore::default:user/{bob.name}",
            f"arn:aws:identitystore:::group/{bob.id}",
            f"arn:aws:identitystore:::project/{bob.project}",
            "arn:aws:identitystore:::group/",
            f"arn:aws:iam::AUTH_{self.project}:user/{self.ann.name}",
            "AUTH_" + uuid.uuid4().hex,
        ):
            self.assertEqual(
                self.refusal(lambda p=principal: self.set_policy(("Deny", p))), "MalformedPolicy", principal
            )

    def test_a_denial_of_a_group_binds_every_way_in(self):
        bob, group = self.person(self.project), self.make("group")["id"]
        self.identity("PUT", f"groups/{group}/users/{bob.id}")
        denial = ("Deny", f"arn:aws:identitystore:::group/{group}")
        self.set_policy(denial)
        self.assertEqual((self.reads(bob), self.reads(self.ann)), (False, True))
        path = f"/v1/AUTH_{self.project}/{self.bucket}/logs/o"
        statuses = [
            call(self.store.port, "GET", path, headers={"X-Auth-Token": who.token}).status for who in (bob, self.ann)
        ]
        self.assertEqual(statuses, [403, 200])
        call(
            self.store.port,
            "POST",
            path.removesuffix("/logs/o"),
            headers={"X-Auth-Token": self.ann.token, "X-Container-Meta-Temp-URL-Key": "k"},
        )
        expires = int(time.time()) + 600
        signature = hmac.new(b"k", f"GET\n{expires}\n{path}".encode(), "sha256").hexdigest()
        url = f"{path}?temp_url_sig={signature}&temp_url_expires={expires}"
        self.assertEqual(call(self.store.port, "GET", url).status, 403)

        by_name = {"Principal": "*", "Condition": {"StringEquals": {"aws:username": bob.name}}}
        self.ann.s3.put_bucket_policy(Bucket=self.bucket, Policy=policy(statement("Deny", "s3:GetObject") | by_name))
        self.assertEqual(call(self.store.port, "GET", url).status, 403)
        self.set_policy(denial)

        # Bob could delete this policy, so it does not stop the project's applications.
        app = self.iam_user(bob, "app", ALL_OF_S3)
        self.assertTrue(self.reads(app))
        self.set_policy(denial, ConfirmRemoveSelfBucketAccess=True)
        self.assertFalse(self.reads(app))

        eve = self.person()
        detour = self.iam_user(eve, "detour", ALL_OF_S3)
        self.set_policy(("Allow", f"AUTH_{eve.project}"))
        self.assertEqual(
            (self.reads(eve), self.reads(detour), call(self.store.port, "GET", url).status), (True, True, 200)
        )
        self.set_policy(("Allow", f"AUTH_{eve.project}"), ("Deny", f"arn:aws:identitystore:::user/{eve.id}"))
        self.assertEqual((self.reads(eve), self.reads(detour)), (False, False))

    def test_a_denial_by_condition_binds_what_the_member_can_make(self):
        bob = self.person(self.project)
        app = self.iam_user(bob, "app", ALL_OF_S3)
        role = bob.iam.create_role(RoleName="r", AssumeRolePolicyDocument=trust(f"AUTH_{self.project}"))["Role"]["Arn"]
        bob.iam.attach_role_policy(RoleName="r", PolicyArn=EVERYTHING)
        job = self.holder(bob.sts.assume_role(RoleArn=role, RoleSessionName="job")["Credentials"])
        everyone = {"ann": self.ann, "bob": bob, "app": app, "job": job}
        by_name = {"StringEquals": {"aws:username": bob.name}}
        for condition, readers in (
            (by_name, "ann"),
            ({"StringNotEquals": {"aws:username": [self.ann.name, "app"]}}, "ann"),
            ({"StringEquals": {"aws:userid": bob.id}}, "ann"),
            ({"ArnEquals": {"aws:PrincipalArn": f"arn:aws:identitystore:::user/{bob.id}"}}, "ann"),
            ({"ArnEquals": {"aws:PrincipalArn": f"arn:aws:iam::{self.project}:user/{bob.name}"}}, "ann"),
            ({"ArnLike": {"aws:PrincipalArn": f"arn:aws:iam::*:user/{bob.name}"}}, "ann"),
            (by_name | {"ArnNotEquals": {"aws:PrincipalArn": role}}, "ann job"),
            (by_name | {"Bool": {"aws:SecureTransport": "true"}}, "ann bob app job"),
            ({"ArnLike": {"aws:PrincipalArn": "arn:aws:iam::*:role/r"}}, "ann bob app"),
            ({"ArnEquals": {"aws:PrincipalArn": "arn:aws:iam::AUTH_other:user/app"}}, "ann bob app job"),
            ({"StringEquals": {"aws:userid": app.sts.get_caller_identity()["UserId"]}}, "ann bob job"),
        ):
            denial = statement("Deny", "s3:GetObject", f"{self.bucket}/*") | {"Principal": "*", "Condition": condition}
            self.ann.s3.put_bucket_policy(Bucket=self.bucket, Policy=policy(denial), ConfirmRemoveSelfBucketAccess=True)
            self.assertEqual([name for name, who in everyone.items() if self.reads(who)], readers.split(), condition)

    def test_managed_policies_limit_a_session(self):
        iam, sts = self.ann.iam, self.ann.sts
        logs = {"PolicyName": "logs", "PolicyDocument": policy(statement("Allow", "s3:*", f"{self.bucket}/logs/*"))}
        arn = iam.create_policy(**logs)["Policy"]["Arn"]
        eve = self.person()
        role = iam.create_role(RoleName="r", AssumeRolePolicyDocument=trust(f"AUTH_{eve.project}"))["Role"]["Arn"]
        iam.attach_role_policy(RoleName="r", PolicyArn=EVERYTHING)

        def assume(arns, **more):
            asked = {"RoleArn": role, "RoleSessionName": "job", "PolicyArns": [{"arn": arn} for arn in arns]}
            return self.holder(eve.sts.assume_role(**asked, **more)["Credentials"])

        federated = self.holder(sts.get_federation_token(Name="job", PolicyArns=[{"arn": arn}])["Credentials"])
        for key in federated, assume([arn]):
            self.assert_limited_to_logs(key)
        both = assume([arn], Policy=policy(statement("Allow", "s3:ListBucket"), statement("Deny", "s3:PutObject")))
        both.s3.list_objects_v2(Bucket=self.bucket)
        self.assertTrue(self.reads(both))
        self.assertEqual(self.refusal(both.s3.put_object, Bucket=self.bucket, Key="logs/o"), "AccessDenied")
        for unknown in arn + "2", eve.iam.create_policy(**logs)["Policy"]["Arn"]:
            self.assertEqual(self.refusal(assume, arns=[unknown]), "MalformedPolicyDocument")
        self.assertEqual(self.refusal(assume, arns=[arn] * 11), "ValidationError")

        iam.create_policy_version(PolicyArn=arn, PolicyDocument=policy(ALL_OF_S3), SetAsDefault=True)
        federated.s3.list_buckets()
        iam.delete_policy_version(PolicyArn=arn, VersionId="v1")
        iam.delete_policy(PolicyArn=arn)
        iam.create_policy(**logs)
        self.assertFalse(self.reads(federated))

    def test_one_project_never_reaches_another(self):
        self.iam_user(self.ann, "app", ALL_OF_S3)
        arn = self.ann.iam.create_policy(PolicyName="p", PolicyDocument=policy(ALL_OF_S3))["Policy"]["Arn"]
        role = self.ann.iam.create_role(RoleName="r", AssumeRolePolicyDocument=trust(f"AUTH_{self.project}"))["Role"][
            "Arn"
        ]
        provider = self.ann.iam.create_open_id_connect_provider(Url="https://login.example")["OpenIDConnectProviderArn"]
        eve = self.person()
        # Container ACLs name people, and an IAM user can have any name.
        acl = {"X-Auth-Token": self.ann.token, "X-Container-Read": f"*:{self.ann.id},{eve.project}:{self.ann.id}"}
        self.assertEqual(
            call(self.store.port, "POST", f"/v1/AUTH_{self.project}/{self.bucket}", headers=acl).status, 204
        )
        self.set_policy(("Allow", f"arn:aws:identitystore:::user/{self.ann.id}"))
        almighty = self.iam_user(eve, self.ann.id, statement("Allow", "*"))
        eve.iam.attach_user_policy(UserName=self.ann.id, PolicyArn=EVERYTHING)
        for who in (eve, almighty):
            self.assertFalse(self.reads(who))
            self.assertEqual([user["UserName"] for user in who.iam.list_users()["Users"]], [self.ann.id])
            self.assertEqual(who.iam.list_policies(Scope="Local")["Policies"] + who.iam.list_roles()["Roles"], [])
            for code, operation, arguments in (
                ("NoSuchEntity", who.iam.create_access_key, {"UserName": "app"}),
                ("NoSuchEntity", who.iam.create_access_key, {"UserName": f"{self.project}:app"}),
                ("NoSuchEntity", who.iam.get_policy, {"PolicyArn": arn}),
                ("NoSuchEntity", who.iam.delete_policy, {"PolicyArn": arn}),
                ("NoSuchEntity", who.iam.attach_user_policy, {"UserName": self.ann.id, "PolicyArn": arn}),
                ("NoSuchEntity", who.iam.delete_open_id_connect_provider, {"OpenIDConnectProviderArn": provider}),
                ("AccessDenied", who.sts.assume_role, {"RoleArn": role, "RoleSessionName": "job"}),
                ("AccessDenied", who.sts.assume_role, {"RoleArn": role[:-1] + "app", "RoleSessionName": "job"}),
            ):
                self.assertEqual(self.refusal(operation, **arguments), code, (operation, arguments))
        wide = eve.sts.get_federation_token(Name="job", Policy=policy(ALL_OF_S3))["Credentials"]
        self.assertFalse(self.reads(self.holder(wide)))

    def test_nobody_grants_more_than_they_have(self):
        reader = self.person(self.project, "reader")
        self.assertEqual(self.refusal(reader.iam.create_user, UserName="mine"), "AccessDenied")
        wide = reader.sts.get_federation_token(Name="job", Policy=policy(ALL_OF_S3))["Credentials"]
        self.assertFalse(self.reads(self.holder(wide)))

        self.iam_user(self.ann, "app", ALL_OF_S3)
        clerk = self.iam_user(self.ann, "clerk", statement("Allow", "iam:*"))
        changes = [
            (clerk.iam.attach_user_policy, {"UserName": "clerk", "PolicyArn": EVERYTHING}),
            (clerk.iam.put_user_policy, {"UserName": "clerk", "PolicyName": "q", "PolicyDocument": policy(ALL_OF_S3)}),
            (clerk.iam.create_access_key, {"UserName": "app"}),
        ]
        self.assertEqual([self.refusal(change, **arguments) for change, arguments in changes], ["AccessDenied"] * 3)
        clerk.iam.list_users()
        clerk.iam.create_access_key()
        self.ann.iam.attach_user_policy(UserName="clerk", PolicyArn=EVERYTHING)
        self.assertEqual([self.refusal(change, **arguments) for change, arguments in changes], [None] * 3)
        self.ann.iam.put_user_policy(
            UserName="clerk", PolicyName="q", PolicyDocument=policy(statement("Deny", "s3:Delete*"))
        )
        self.assertEqual([self.refusal(change, **arguments) for change, arguments in changes], ["AccessDenied"] * 3)
        as_app = {"RoleArn": f"arn:aws:iam::AUTH_{self.project}:role/app", "RoleSessionName": "job"}
        self.assertEqual(self.refusal(clerk.sts.assume_role, **as_app), "AccessDenied")

        # The first project shares its account with users of the store, whose rights can go beyond it.
        member = self.person("admin")
        ringfort("user", "create", "--data", self.store.data, "admin:backup")
        self.assertEqual(self.refusal(member.iam.create_access_key, UserName="backup"), "AccessDenied")
        for name in ("admin", "backup"):
            asked = {"RoleArn": f"arn:aws:iam::AUTH_admin:role/{name}", "RoleSessionName": "job"}
            self.assertEqual(self.refusal(member.sts.assume_role, **asked), "AccessDenied")

    def visitor(self):
        visitor = Visitor(self.store.cloud_port)
        visitor.submit(visitor.get(""), user=self.ann.name, password="secret")
        return visitor

    def test_the_dashboard_makes_limited_keys(self):
        visitor = self.visitor()

        def make(title, **fields):
            text = visitor.do(visitor.get("permissions").main, title, **fields).result
            values = [line.split("=", 1)[1] for line in text.splitlines()]
            return self.clients(*values[1:])

        whole = make("Create temporary key")
        self.assertEqual(whole.s3.list_objects_v2(Bucket=self.bucket)["KeyCount"], 1)
        self.assertEqual(self.refusal(whole.s3.put_object, Bucket=self.bucket, Key="logs/o"), "AccessDenied")
        key = make("Create limited key", UserName="app", prefix="logs/", access="Read, write")
        self.assert_limited_to_logs(key)
        self.assertEqual(key.s3.list_objects_v2(Bucket=self.bucket, Prefix="logs/")["KeyCount"], 2)

        def table(page, name):
            return visitor.get(page).table(name)

        visitor.do(
            table("permissions", "iam-policies"), "Create policy", PolicyName="stop", PolicyDocument=policy(ALL_OF_S3)
        )
        visitor.do(table("iam-users?id=app", "iam-user-attachments"), "Attach policy", PolicyArn="stop")
        key.s3.list_buckets()
        visitor.do(table("permissions", "iam-policies"), "Edit", PolicyDocument=policy(statement("Deny", "*")))
        self.assertFalse(self.reads(key))
        self.assertIn("logs/*", visitor.click(table("iam-users?id=app", "iam-user-policies"), "Edit").main.raw_text)
        urls = check_pages(self, visitor)
        self.assertTrue(any(url.startswith("/dashboard/iam-policies?id=") for url in urls))
        visitor.do(table("permissions", "iam-users").row("app"), "Delete")
        visitor.do(table("permissions", "iam-policies").row("stop"), "Delete")
        self.assertEqual(self.ann.iam.list_users()["Users"] + self.ann.iam.list_policies(Scope="Local")["Policies"], [])
