"""OpenStack's identity service beside the store, as OpenStack's own client sees it."""
# run.py: level=test part=cloud

import base64
import concurrent.futures
import hashlib
import hmac
import json
import pathlib
import time
import unittest
import urllib.parse

import boto3
from botocore.auth import S3SigV4Auth, SigV2Auth, SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from botocore.exceptions import ClientError
from oauthlib import oauth1
from harness.ringfort import Store, call, ringfort, ringfort_json
from harness.cloud import Cloud, CloudTestCase


class Signer(S3SigV4Auth):
    """Keeps what it has signed."""

    def signature(self, string_to_sign, request):
        self.text = string_to_sign
        return super().signature(string_to_sign, request)


class IdentityTests(CloudTestCase):
    def test_credentials_of_programs_do_only_what_they_are_for(self):
        rules = json.dumps([
            {"service": "object-store", "method": "GET", "path": "/v1/*/reports/**"},
            {"service": "image", "method": "GET", "path": "/v2/images"},
        ])
        made = self.openstack("application", "credential", "create", "reader", "--access-rules", rules)
        rule = self.openstack("access", "rule", "list")
        self.assertEqual(len(rule), 2)
        auth = {"identity": {"methods": ["application_credential"], "application_credential": {"id": made["ID"], "secret": made["Secret"]}}}
        status, headers, answer = self.store.ask("POST", "/v3/auth/tokens", body={"auth": auth})
        self.assertEqual((status, len(answer["token"]["application_credential"]["access_rules"])), (201, 2))
        token, project = headers["X-Subject-Token"], answer["token"]["project"]["id"]
        admin = self.store.token(scope={"project": {"id": project}})
        account = f"/v1/AUTH_{project}"

        def ask(method, path, token, port=self.store.port):
            return call(port, method, path, headers={"X-Auth-Token": token}).status

        for path in ("/reports", "/reports/may", "/other"):
            self.assertEqual(ask("PUT", account + path, admin), 201)
        allowed = {("GET", "/reports/may"): 200, ("GET", "/other"): 401, ("GET", ""): 401, ("PUT", "/reports/may"): 401, ("DELETE", "/reports/may"): 401}
        for (method, path), status in allowed.items():
            self.assertEqual(ask(method, account + path, token), status, f"{method} {path}")
        self.assertEqual(ask("GET", "/image/v2/images", token, self.store.cloud_port), 200)
        self.assertEqual(ask("GET", "/image/v2/tasks", token, self.store.cloud_port), 401)
        self.assertEqual(self.store.ask("GET", "/v3/auth/projects", token)[0], 401)
        self.openstack("access", "rule", "delete", rule[0]["ID"], status=1)
        self.openstack("application", "credential", "delete", "reader")
        self.openstack("access", "rule", "delete", rule[0]["ID"])

    def test_a_team_gets_what_it_needs(self):
        domain = self.openstack("domain", "create", "acme")
        project = self.openstack("project", "create", "web", "--domain", "acme", "--tag", "blue", "--property", "tier=gold")
        self.assertEqual((project["domain_id"], project["parent_id"]), (domain["id"], domain["id"]))
        self.openstack("user", "create", "jane", "--domain", "acme", "--password", "secret", "--email", "jane@example.org")
        self.openstack("group", "create", "staff", "--domain", "acme")
        self.openstack("group", "add", "user", "staff", "jane", "--group-domain", "acme", "--user-domain", "acme")
        place = ["--project", "web", "--project-domain", "acme"]
        self.openstack("role", "add", "member", "--group", "staff", "--group-domain", "acme", *place)
        shown = self.openstack("project", "show", "web", "--domain", "acme")
        self.assertEqual((shown["tags"], shown["tier"]), (["blue"], "gold"))
        jane = {
            "OS_USERNAME": "jane", "OS_PASSWORD": "secret", "OS_USER_DOMAIN_ID": domain["id"],
            "OS_PROJECT_NAME": "web", "OS_PROJECT_DOMAIN_ID": domain["id"],
        }
        self.assertEqual(self.openstack("token", "issue", **jane)["project_id"], project["id"])
        # The store knows her, and gives her the account of her project.
        self.assertEqual(self.openstack("container", "create", "docs", **jane)[0]["account"], f"AUTH_{project['id']}")
        self.openstack("object", "create", "docs", __file__, "--name", "a", **jane)
        self.assertEqual(self.openstack("object", "list", "docs", **jane), [{"Name": "a"}])
        self.assertIn("403", self.openstack("user", "create", "other", status=1, **jane))
        self.openstack("role", "remove", "member", "--group", "staff", "--group-domain", "acme", *place)
        self.assertIn("401", self.openstack("token", "issue", status=1, **jane))
        # A domain goes with all that is in it, but not by mistake.
        self.assertIn("403", self.openstack("domain", "delete", "acme", status=1))
        self.openstack("domain", "set", "acme", "--disable")
        self.openstack("domain", "delete", "acme")
        self.assertEqual([user["Name"] for user in self.openstack("user", "list")].count("jane"), 0)

    def test_a_domain_has_a_manager(self):
        domain = self.openstack("domain", "create", "globex")["id"]
        self.openstack("user", "create", "hank", "--domain", "globex", "--password", "secret")
        self.openstack("role", "add", "manager", "--user", "hank", "--user-domain", "globex", "--domain", "globex")
        manager = {name: "" for name in self.store.variables() if name.startswith(("OS_PROJECT", "OS_TENANT"))}
        manager |= {"OS_USERNAME": "hank", "OS_PASSWORD": "secret", "OS_USER_DOMAIN_ID": domain, "OS_DOMAIN_ID": domain}
        self.openstack("project", "create", "reactor", "--domain", "globex", **manager)
        made = self.openstack("user", "create", "homer", "--domain", "globex", "--password", "secret", **manager)
        self.assertEqual(made["domain_id"], domain)
        place = ("--user", "homer", "--user-domain", "globex", "--project", "reactor", "--project-domain", "globex")
        self.openstack("role", "add", "member", *place, **manager)
        self.assertEqual({one["Name"] for one in self.openstack("user", "list", **manager)}, {"hank", "homer"})
        homer = {
            "OS_USERNAME": "homer", "OS_PASSWORD": "secret", "OS_USER_DOMAIN_ID": domain, "OS_PROJECT_NAME": "reactor",
            "OS_PROJECT_DOMAIN_ID": domain,
        }
        self.openstack("container", "create", "donuts", **homer)
        # The client says nothing of it when that is refused.
        self.openstack("role", "add", "admin", *place, **manager)
        given = self.openstack("role", "assignment", "list", "--names", "--user", "homer", "--user-domain", "globex", **manager)
        self.assertEqual([one["Role"] for one in given], ["member"])
        self.assertIn("403", self.openstack("domain", "create", "other", status=1, **manager))

    def test_the_catalog_leads_to_the_store(self):
        endpoints = {row["Name"]: row["Endpoints"] for row in self.openstack("catalog", "list")}
        self.assertLessEqual({"keystone", "swift", "glance", "cinder"}, set(endpoints))
        self.openstack("region", "create", "north")
        self.openstack("service", "create", "--name", "manila", "sharev2")
        self.openstack("endpoint", "create", "--region", "north", "sharev2", "public", "http://shares.example.org/%(project_id)s")
        shown = self.openstack("catalog", "show", "sharev2")["endpoints"][0]
        self.assertEqual((shown["url"], shown["region"]), ("http://shares.example.org/admin", "north"))

    def test_programs_sign_in_with_credentials_of_their_own(self):
        made = self.openstack("application", "credential", "create", "backup", "--role", "member")
        made = {name.lower(): value for name, value in made.items()}
        program = {
            "OS_AUTH_TYPE": "v3applicationcredential", "OS_APPLICATION_CREDENTIAL_ID": made["id"],
            "OS_APPLICATION_CREDENTIAL_SECRET": made["secret"],
        }
        environment = {name: "" for name in self.store.variables() if name not in ("OS_AUTH_URL", "OS_REGION_NAME")}
        environment |= program | {"OS_IDENTITY_API_VERSION": "3"}
        self.openstack("container", "create", "backups", **environment)
        # It has the role that it was given, and not those of its owner.
        self.assertIn("403", self.openstack("user", "list", status=1, **environment))
        self.openstack("application", "credential", "delete", "backup")
        self.assertIn("401", self.openstack("container", "list", status=1, **environment))

    def test_rights_are_lent_and_taken_back(self):
        project = self.openstack("project", "create", "lent")
        users = [self.openstack("user", "create", name, "--password", "secret")["id"] for name in ("lender", "borrower")]
        for role in ("member", "reader"):
            self.openstack("role", "add", role, "--user", "lender", "--project", "lent")
        lender = {"OS_USERNAME": "lender", "OS_PASSWORD": "secret", "OS_PROJECT_NAME": "lent"}
        # Who is no administrator can't look up names.
        role = self.openstack("role", "show", "member")["id"]
        trust = self.openstack("trust", "create", *users, "--project", project["id"], "--role", role, "--impersonate", **lender)
        # The trust says what the token is for.
        borrower = {"OS_USERNAME": "borrower", "OS_PASSWORD": "secret", "OS_TRUST_ID": trust["id"]}
        for name in self.store.variables():
            if name.startswith(("OS_PROJECT", "OS_TENANT")):
                borrower[name] = ""
        issued = self.openstack("token", "issue", **borrower)
        self.assertEqual(issued["project_id"], project["id"])
        self.openstack("container", "create", "lent", **borrower)
        self.assertIn("403", self.openstack("user", "list", status=1, **borrower))
        # Whoever needs it no longer gives it back, with the trust itself.
        self.openstack("trust", "delete", trust["id"], **borrower)
        self.assertIn("403", self.openstack("token", "issue", status=1, **borrower))

    def test_what_was_lent_is_passed_on(self):
        project = self.openstack("project", "create", "passed-on")["id"]
        users = [self.openstack("user", "create", name, "--password", "secret")["id"] for name in ("owner", "agent", "helper")]
        self.openstack("role", "add", "member", "--user", "owner", "--project", "passed-on")
        role = self.openstack("role", "show", "member")["id"]
        unscoped = {name: "" for name in self.store.variables() if name.startswith(("OS_PROJECT", "OS_TENANT"))}
        # The client can't say that a trust may be passed on.
        trust = {
            "trustor_user_id": users[0], "trustee_user_id": users[1], "project_id": project, "impersonation": False,
            "roles": [{"id": role}], "allow_redelegation": True, "redelegation_count": 1,
        }
        owner = self.store.token("owner", "secret", {"project": {"id": project}})
        status, _, answer = self.store.ask("POST", "/v3/OS-TRUST/trusts", owner, {"trust": trust})
        self.assertEqual(status, 201, answer)
        first = answer["trust"]
        lend = ("trust", "create", "--project", project, "--role", role)
        agent = {**unscoped, "OS_USERNAME": "agent", "OS_PASSWORD": "secret", "OS_TRUST_ID": first["id"]}
        second = self.openstack(*lend, users[1], users[2], **agent)
        helper = {**unscoped, "OS_USERNAME": "helper", "OS_PASSWORD": "secret", "OS_TRUST_ID": second["id"]}
        self.openstack("container", "create", "passed-on", **helper)
        self.assertIn("403", self.openstack(*lend, users[2], users[0], status=1, **helper))
        self.assertEqual(self.store.ask("DELETE", f"/v3/OS-TRUST/trusts/{first['id']}", owner)[0], 204)
        self.assertIn("403", self.openstack("token", "issue", status=1, **helper))

    def test_programs_of_others_are_allowed_in(self):
        project = self.openstack("project", "create", "allowed")["id"]
        user = self.openstack("user", "create", "allower", "--password", "secret")["id"]
        for role in ("member", "manager"):
            self.openstack("role", "add", role, "--user", "allower", "--project", "allowed")
        consumer = self.openstack("consumer", "create", "--description", "prints photos")
        self.assertNotIn("secret", self.openstack("consumer", "show", consumer["id"]))
        keys = ("--consumer-key", consumer["id"], "--consumer-secret", consumer["secret"])
        request = self.openstack("request", "token", "create", *keys, "--project", "allowed", "-f", "json")
        said = ("--request-key", request["id"], "--request-secret", request["secret"])
        self.assertIn("401", self.openstack("access", "token", "create", *keys, *said, "--verifier", "x", status=1))
        # Whoever is no administrator can't look up names.
        member = self.openstack("role", "show", "member")["id"]
        owner = self.store.token("allower", "secret", {"project": {"id": project}})
        authorize = f"/v3/OS-OAUTH1/authorize/{request['id']}"
        admin = self.openstack("role", "show", "admin")["id"]
        self.assertEqual(self.store.ask("PUT", authorize, owner, {"roles": [{"id": admin}]})[0], 401)
        status, _, answer = self.store.ask("PUT", authorize, owner, {"roles": [{"id": member}]})
        self.assertEqual(status, 200, answer)
        verifier = ("--verifier", answer["token"]["oauth_verifier"])
        access = self.openstack("access", "token", "create", *keys, *said, *verifier, "-f", "json")
        self.assertIn("401", self.openstack("access", "token", "create", *keys, *said, *verifier, status=1))

        program = {name: "" for name in self.store.variables() if name not in ("OS_AUTH_URL", "OS_REGION_NAME")}
        program |= {
            "OS_IDENTITY_API_VERSION": "3", "OS_AUTH_TYPE": "v3oauth1", "OS_CONSUMER_KEY": consumer["id"],
            "OS_CONSUMER_SECRET": consumer["secret"], "OS_ACCESS_KEY": access["id"], "OS_ACCESS_SECRET": access["secret"],
        }
        issued = self.openstack("token", "issue", **program)
        self.assertEqual((issued["project_id"], issued["user_id"]), (project, user))
        facts = self.store.ask("GET", "/v3/auth/tokens", self.store.token(), **{"X-Subject-Token": issued["id"]})[2]["token"]
        self.assertEqual([role["name"] for role in facts["roles"]], ["member", "reader"])
        self.assertEqual(facts["OS-OAUTH1"], {"access_token_id": access["id"], "consumer_id": consumer["id"]})
        self.openstack("container", "create", "photos", **program)
        # Whoever sees a request can't send it again.
        client = oauth1.Client(consumer["id"], consumer["secret"], access["id"], access["secret"])
        url = f"{self.store.variables()['OS_AUTH_URL']}/auth/tokens"
        signed = client.sign(url, "POST")[1]
        body = {"auth": {"identity": {"methods": ["oauth1"], "oauth1": {}}}}
        self.assertEqual([self.store.ask("POST", "/v3/auth/tokens", body=body, **signed)[0] for _ in range(2)], [201, 401])
        # Nor sign for another time, however far away.
        for moment in ("-9223372036854775808", "9223372036854775807", "1"):
            client = oauth1.Client(consumer["id"], consumer["secret"], access["id"], access["secret"], timestamp=moment)
            self.assertEqual(self.store.ask("POST", "/v3/auth/tokens", body=body, **client.sign(url, "POST")[1])[0], 401)
        # It can't make more of it.
        again = {"auth": {"identity": {"methods": ["token"], "token": {"id": issued["id"]}}}}
        self.assertEqual(self.store.ask("POST", "/v3/auth/tokens", body=again)[0], 401)
        tokens = f"/v3/users/{user}/OS-OAUTH1/access_tokens"
        self.assertEqual(self.store.ask("GET", tokens, issued["id"])[0], 403)
        self.assertEqual([one["id"] for one in self.store.ask("GET", tokens, owner)[2]["access_tokens"]], [access["id"]])
        roles = self.store.ask("GET", f"{tokens}/{access['id']}/roles", owner)[2]["roles"]
        self.assertEqual([role["name"] for role in roles], ["member"])
        self.assertEqual(self.store.ask("DELETE", f"{tokens}/{access['id']}", owner)[0], 204)
        self.assertIn("401", self.openstack("container", "list", status=1, **program))
        self.openstack("consumer", "delete", consumer["id"])

    def test_access_keys_sign_requests_of_s3(self):
        pair = self.openstack("ec2", "credentials", "create")
        client = boto3.client(
            "s3", endpoint_url=f"http://127.0.0.1:{self.store.port}", aws_access_key_id=pair["access"],
            aws_secret_access_key=pair["secret"], region_name="us-east-1",
        )
        self.addCleanup(client.close)
        client.create_bucket(Bucket="keys")
        client.put_object(Bucket="keys", Key="a", Body=b"x")
        self.assertIn({"Name": "keys"}, self.openstack("container", "list"))
        self.openstack("ec2", "credentials", "delete", pair["access"])
        with self.assertRaises(ClientError) as refusal:
            client.get_object(Bucket="keys", Key="a")
        self.assertEqual(refusal.exception.response["Error"]["Code"], "InvalidAccessKeyId")

    def test_rules_for_passwords(self):
        admin = self.store.token()
        rules = ("identity", "passwords", "--data", self.store.data)
        self.addCleanup(ringfort, *rules, "--lock-after", 0, "--expire-after", 0, "--remember", 0, "--match", "", "--no-change-first")
        self.assertEqual(ringfort_json(*rules)["lock_after"], 0)

        def make(name, password="first-1", **more):
            return self.store.ask("POST", "/v3/users", admin, {"user": {"name": name, "password": password, **more}})

        def change(user, old, new):
            path = f"/v3/users/{user['id']}/password"
            return self.store.ask("POST", path, body={"user": {"original_password": old, "password": new}})[0]

        ringfort(*rules, "--match", ".*[0-9]", "--remember", 2, "--change-first")
        self.assertEqual(make("simple", "letters")[0], 400)
        _, _, answer = make("ruled")
        user = answer["user"]
        # It is somebody else's until he has changed it.
        self.assertEqual(self.store.token("ruled", "first-1"), 401)
        self.assertEqual(change(user, "first-1", "first-1"), 400)
        self.assertEqual(change(user, "first-1", "letters"), 400)
        self.assertEqual(change(user, "first-1", "second-2"), 204)
        self.assertIsInstance(self.store.token("ruled", "second-2"), str)
        self.assertEqual(change(user, "second-2", "first-1"), 400)
        self.assertEqual(change(user, "second-2", "third-3"), 204)
        self.assertEqual(change(user, "third-3", "first-1"), 204)

        ringfort(*rules, "--expire-after", 90)
        shown = self.store.ask("GET", f"/v3/users/{user['id']}", admin)[2]["user"]
        self.assertIsNotNone(shown["password_expires_at"])
        options = {"user": {"options": {"ignore_password_expiry": True, "lock_password": True}}}
        shown = self.store.ask("PATCH", f"/v3/users/{user['id']}", admin, options)[2]["user"]
        self.assertEqual((shown["password_expires_at"], shown["options"]), (None, options["user"]["options"]))
        self.assertEqual(change(user, "first-1", "fourth-4"), 403)

        ringfort(*rules, "--lock-after", 3, "--lock-for", 5)
        for _ in range(3):
            self.assertEqual(self.store.token("ruled", "wrong"), 401)
        self.assertEqual(self.store.token("ruled", "first-1"), 401)
        time.sleep(6)
        self.assertIsInstance(self.store.token("ruled", "first-1"), str)

    def test_more_than_a_password(self):
        admin = self.store.token()
        _, _, answer = self.store.ask("POST", "/v3/users", admin, {"user": {"name": "careful", "password": "x"}})
        user = answer["user"]["id"]
        secret = base64.b32encode(b"12345678901234567890").decode()
        credential = {"type": "totp", "user_id": user, "blob": secret}
        self.assertEqual(self.store.ask("POST", "/v3/credentials", admin, {"credential": credential})[0], 201)
        options = {"multi_factor_auth_enabled": True, "multi_factor_auth_rules": [["password", "totp"]]}
        self.assertEqual(self.store.ask("PATCH", f"/v3/users/{user}", admin, {"user": {"options": options}})[0], 200)

        def code():
            digest = hmac.new(b"12345678901234567890", int(time.time() // 30).to_bytes(8), hashlib.sha1).digest()
            start = digest[19] & 15
            return f"{(int.from_bytes(digest[start:start + 4]) & 0x7FFFFFFF) % 1_000_000:06}"

        def sign_in(methods, **headers):
            facts = {"password": {"user": {"id": user, "password": "x"}}, "totp": {"user": {"id": user, "passcode": code()}}}
            identity = {"methods": methods, **{name: facts[name] for name in methods}}
            return self.store.ask("POST", "/v3/auth/tokens", body={"auth": {"identity": identity}}, **headers)

        # The receipt is mostly issued in the same second as this change.
        self.assertEqual(self.store.ask("PATCH", f"/v3/users/{user}", admin, {"user": {"password": "x"}})[0], 200)
        status, headers, answer = sign_in(["password"])
        self.assertEqual((status, answer["required_auth_methods"]), (401, [["password", "totp"]]))
        self.assertEqual(sign_in(["totp"])[0], 401)
        self.assertEqual(sign_in(["password", "totp"])[0], 201)
        receipt = headers["Openstack-Auth-Receipt"]
        status, headers, answer = sign_in(["totp"], **{"Openstack-Auth-Receipt": receipt})
        self.assertEqual((status, sorted(answer["token"]["methods"])), (201, ["password", "totp"]))
        self.assertEqual(self.store.ask("GET", "/v3/auth/projects", receipt)[0], 401)
        # There are so few codes that nobody may try them all, also who knows the password.
        right = {"user": {"id": user, "password": "x"}}
        wrong = {"user": {"id": user, "passcode": "000000" if code() != "000000" else "1"}}
        wrong = {"methods": ["password", "totp"], "password": right, "totp": wrong}
        for _ in range(10):
            self.assertEqual(self.store.ask("POST", "/v3/auth/tokens", body={"auth": {"identity": wrong}})[0], 401)
        self.assertEqual(sign_in(["password", "totp"])[0], 401)

    def test_services_are_told_who_signed_a_request(self):
        pair = self.openstack("ec2", "credentials", "create")
        credentials = Credentials(pair["access"], pair["secret"])
        request = AWSRequest("GET", "http://elsewhere/bucket/key", headers={"X-Amz-Content-SHA256": "UNSIGNED-PAYLOAD"})
        signer = Signer(credentials, "s3", "us-east-1")
        signer.add_auth(request)
        text = signer.text
        code = base64.b64encode(hmac.new(pair["secret"].encode(), b"GET\n\n\n\n/b", hashlib.sha1).digest()).decode()
        admin = self.store.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})

        def ask(text, signature, token=admin, access=pair["access"]):
            said = {"access": access, "signature": signature, "token": base64.urlsafe_b64encode(text.encode()).decode()}
            return self.store.ask("POST", "/v3/s3tokens", token, {"credentials": said})

        signature = request.headers["Authorization"].rpartition("=")[2]
        for text, signature in ((text, signature), ("GET\n\n\n\n/b", code)):
            status, _, answer = ask(text, signature)
            self.assertEqual(status, 200, answer)
            self.assertEqual(answer["token"]["project"]["id"], pair["project_id"])
            self.assertEqual(ask(text + "x", signature)[0], 401)
            self.assertEqual(ask(text, signature, access="nobody")[0], 401)
            self.assertEqual(ask(text, signature, token=None)[0], 401)
        self.store.ask("POST", "/v3/users", admin, {"user": {"name": "curious", "password": "x"}})
        self.assertEqual(ask(text, signature, self.store.token("curious", "x"))[0], 403)

        # An API in the manner of EC2, which gets the parameters with the request.
        for signer, signature in ((SigV2Auth(credentials), "Signature"), (SigV4QueryAuth(credentials, "ec2", "r"), "X-Amz-Signature")):
            request = AWSRequest("GET", "http://elsewhere/v1/", params={"Action": "ListStacks", "Name": "a b/ü~"})
            signer.add_auth(request)
            query = urllib.parse.urlsplit(request.prepare().url).query
            parameters = dict(urllib.parse.parse_qsl(query))
            said = {
                "access": pair["access"], "signature": parameters[signature], "host": "elsewhere", "verb": "GET",
                "path": "/v1/", "params": parameters, "headers": {"Host": "elsewhere"},
                "body_hash": hashlib.sha256(b"").hexdigest(),
            }
            status, headers, _ = self.store.ask("POST", "/v3/ec2tokens", admin, {"credentials": said})
            self.assertEqual(status, 200, signature)
            token = headers["X-Subject-Token"]
            self.assertEqual(self.store.ask("GET", "/v3/auth/tokens", admin, **{"X-Subject-Token": token})[0], 200)
            # Whoever passes requests on gets no more than one needs.
            again = {"auth": {"identity": {"methods": ["token"], "token": {"id": token}}}}
            self.assertEqual(self.store.ask("POST", "/v3/auth/tokens", body=again)[0], 401)
            self.assertEqual(self.store.ask("GET", "/v3/credentials", token)[0], 403)
            said["params"]["Action"] = "DeleteStack"
            self.assertEqual(self.store.ask("POST", "/v3/ec2tokens", admin, {"credentials": said})[0], 401)
        # A header that version 2 does not sign makes no old request a new one.
        for stamp, status in ((time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime()), 200), ("2001-01-01T00:00:00Z", 401)):
            said["params"] = {"SignatureVersion": "2", "SignatureMethod": "HmacSHA256", "Timestamp": stamp}
            said["signature"] = SigV2Auth(credentials).calc_signature(AWSRequest("GET", "http://elsewhere/v1/"), said["params"])[1]
            said["headers"]["X-Amz-Date"] = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
            self.assertEqual(self.store.ask("POST", "/v3/ec2tokens", admin, {"credentials": said})[0], status)

    def test_limits(self):
        self.openstack("project", "create", "frugal")
        service = ("--service", "object-store")
        registered = self.openstack("registered", "limit", "create", *service, "--default-limit", "10", "photos")
        limit = self.openstack("limit", "create", "--project", "frugal", *service, "--resource-limit", "5", "photos")
        self.assertEqual(limit["resource_limit"], 5)
        self.assertIn("403", self.openstack("registered", "limit", "delete", registered["id"], status=1))
        self.assertIn(
            "403", self.openstack("limit", "create", "--project", "frugal", *service, "--resource-limit", "5", "songs", status=1))
        self.openstack("limit", "set", "--resource-limit", "7", limit["id"])
        self.assertEqual(self.openstack("limit", "show", limit["id"])["resource_limit"], 7)
        self.assertEqual([one["ID"] for one in self.openstack("limit", "list", "--project", "frugal")], [limit["id"]])
        # Whoever has nothing to do with the project does not know of it.
        self.store.ask("POST", "/v3/users", self.store.token(), {"user": {"name": "passer-by", "password": "x"}})
        stranger = self.store.token("passer-by", "x")
        self.assertEqual(self.store.ask("GET", "/v3/limits", stranger)[2]["limits"], [])
        self.assertEqual(self.store.ask("GET", f"/v3/limits/{limit['id']}", stranger)[0], 403)
        self.openstack("limit", "delete", limit["id"])
        self.openstack("registered", "limit", "delete", registered["id"])

    def test_a_project_sees_the_endpoints_that_it_was_given(self):
        project = self.openstack("project", "create", "narrow")
        self.openstack("role", "add", "member", "--user", "admin", "--project", "narrow")

        def seen():
            return {one["Type"] for one in self.openstack("catalog", "list", OS_PROJECT_NAME="narrow") if one["Endpoints"]}

        self.assertGreater(len(seen()), 1)
        services = {one["Type"]: one["ID"] for one in self.openstack("service", "list")}
        endpoints = self.openstack("endpoint", "list", "--service", "identity")
        for endpoint in endpoints:
            self.openstack("endpoint", "add", "project", endpoint["ID"], "narrow")
        self.assertEqual(seen(), {"identity"})
        filters = pathlib.Path(self.store.scratch, "filters.json")
        filters.write_text(json.dumps({"service_id": services["object-store"]}))
        group = self.openstack("endpoint", "group", "create", "store", str(filters))
        self.openstack("endpoint", "group", "set", "store", "--description", "for objects")
        self.assertEqual(self.openstack("endpoint", "group", "show", "store"), group | {"description": "for objects"})
        self.openstack("endpoint", "group", "add", "project", group["id"], project["id"])
        self.assertEqual(seen(), {"identity", "object-store"})
        self.openstack("endpoint", "group", "remove", "project", group["id"], project["id"])
        self.openstack("endpoint", "group", "delete", group["id"])
        for endpoint in endpoints:
            self.openstack("endpoint", "remove", "project", endpoint["ID"], "narrow")
        self.assertGreater(len(seen()), 1)

    def test_tokens_end_with_what_they_were_made_of(self):
        admin = self.store.token()
        _, _, user = self.store.ask("POST", "/v3/users", admin, {"user": {"name": "eve", "password": "one"}})
        eve = f"/v3/users/{user['user']['id']}"
        project = {"project": {"id": "admin"}}
        self.assertEqual(self.store.token("eve", "one", project), 401)
        _, _, roles = self.store.ask("GET", "/v3/roles?name=member", admin)
        grant = f"/v3/projects/admin/users/{user['user']['id']}/roles/{roles['roles'][0]['id']}"

        def uses_store(token):
            return call(self.store.port, "GET", "/v1/AUTH_admin", headers={"X-Auth-Token": token}).status

        changes = {
            "the role": ("DELETE", grant, None),
            "the password": ("PATCH", eve, {"user": {"password": "two"}}),
            "the user": ("PATCH", eve, {"user": {"enabled": False}}),
        }
        password = "one"
        for what, (method, path, body) in changes.items():
            with self.subTest(what):
                self.assertEqual(self.store.ask("PUT", grant, admin)[0], 204)
                token = self.store.token("eve", password, project)
                self.assertIn(uses_store(token), (200, 204))
                self.assertIn(self.store.ask(method, path, admin, body)[0], (200, 204))
                self.assertEqual(uses_store(token), 401)
                self.assertEqual(self.store.ask("GET", "/v3/auth/projects", token)[0], 401)
                password = "two" if what == "the password" else password
        token = self.store.token(scope=project)
        self.assertEqual(self.store.ask("DELETE", "/v3/auth/tokens", admin, **{"X-Subject-Token": token})[0], 204)
        self.assertEqual(uses_store(token), 401)
        self.assertEqual(self.store.ask("GET", "/v3/auth/tokens", admin, **{"X-Subject-Token": token})[0], 404)

    def test_nobody_learns_who_there_is(self):
        answers = {str(self.store.token(*who)) for who in (("admin", "wrong"), ("nobody", "wrong"), ("admin", "x" * 4000))}
        self.assertEqual(answers, {"401"})

    def test_bad_input_is_refused(self):
        admin = self.store.token()
        for method, path, body, expected in (
            ("POST", "/v3/users", {"user": {"name": "  ", "password": "x"}}, 400),
            ("POST", "/v3/users", {"user": {"name": "x" * 300, "password": "x"}}, 400),
            ("POST", "/v3/users", {"user": {"name": "a", "enabled": "yes"}}, 400),
            ("POST", "/v3/users", {"user": ["a"]}, 400),
            ("POST", "/v3/users", {"user": {"name": "a", "domain_id": "nowhere"}}, 404),
            ("POST", "/v3/users", {"user": {"name": "ADMIN", "password": "x"}}, 409),
            ("GET", "/v3/users?name=' OR 1=1 --", None, 200),
            ("GET", "/v3/users?limit=-1", None, 400),
            ("GET", "/v3/users?limit=99999999999999999999", None, 200),
            ("GET", "/v3/nothing", None, 404),
            ("TRACE", "/v3/users", None, 405),
            ("POST", "/v3/auth/tokens", {"auth": {}}, 400),
            ("POST", "/v3/auth/tokens", {"auth": {"identity": {"methods": []}}}, 401),
        ):
            with self.subTest(f"{method} {path} {body}"):
                status, _, answer = self.store.ask(method, path.replace(" ", "%20"), admin, body)
                self.assertEqual(status, expected, answer)
                if status >= 400:
                    self.assertEqual(answer["error"]["code"], expected)
        users = self.store.ask("GET", "/v3/users?name=%27%20OR%201%3D1%20--", admin)[2]["users"]
        self.assertEqual(users, [])
        deep = b"[" * 100_000
        answer = call(self.store.cloud_port, "POST", "/identity/v3/auth/tokens", body=deep)
        self.assertEqual(answer.status, 400)
        large = call(self.store.cloud_port, "POST", "/identity/v3/auth/tokens", body=b" " * (2 << 20))
        self.assertEqual(large.status, 413)

    def test_many_at_once(self):
        admin = self.store.token()

        def one(number):
            status, _, made = self.store.ask("POST", "/v3/projects", admin, {"project": {"name": f"p{number}"}})
            shown = self.store.ask("GET", f"/v3/projects/{made['project']['id']}", admin)[2]["project"]["name"]
            return status, shown

        with concurrent.futures.ThreadPoolExecutor(64) as pool:
            answers = list(pool.map(one, range(200)))
        self.assertEqual(answers, [(201, f"p{number}") for number in range(200)])
        names, path = [], "/v3/projects?limit=30"
        while path:
            page = self.store.ask("GET", path, admin)[2]
            names += [project["name"] for project in page["projects"]]
            path = page["links"]["next"] and page["links"]["next"].split("/identity")[1]
        self.assertEqual(len(names), len(set(names)))
        self.assertTrue({f"p{number}" for number in range(200)} <= set(names))


class RestartTests(unittest.TestCase):
    def test_a_killed_service_goes_on(self):
        store = Cloud().start()
        self.addCleanup(store.remove)
        token = store.token()
        self.assertEqual(store.ask("POST", "/v3/projects", token, {"project": {"name": "kept"}})[0], 201)
        store.kill()
        # The port is that of the last start.
        store.arguments = store.arguments[:-2]
        store.start()
        names = [project["name"] for project in store.ask("GET", "/v3/projects", token)[2]["projects"]]
        self.assertIn("kept", names)
        self.assertTrue(ringfort_json("identity", "rotate-keys", "--data", store.data)["rotated"])
        time.sleep(1.1)
        self.assertEqual(store.ask("GET", "/v3/projects", token)[0], 200)
        self.assertEqual(store.ask("GET", "/v3/projects", store.token())[0], 200)
        self.assertEqual(store.stop(), 0)

    def test_without_the_service_there_are_no_keys(self):
        store = Store().start()
        self.addCleanup(store.remove)
        done = ringfort("identity", "rotate-keys", "--data", store.data, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("identity", done.stderr)


if __name__ == "__main__":
    unittest.main()
