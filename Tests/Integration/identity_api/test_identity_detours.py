"""Who has one right of the identity service tries to make another one of it; and what an administrator changes counts."""
# run.py: level=test part=cloud

import base64
import hmac
import json
import time
import uuid

from harness.ringfort import call, free_port, ringfort
from harness.cloud import AdminTestCase, Cloud


class DetourTests(AdminTestCase):
    def status(self, method, path, token=None, **body):
        return self.store.ask(method, f"/v3/{path}", token or self.admin, body or None)[0]

    def make(self, kind, place="", **fields):
        status, _, answer = self.store.ask("POST", f"/v3/{place}{kind}s", self.admin, {kind: {"name": uuid.uuid4().hex, **fields}})
        self.assertEqual(status, 201, answer)
        return answer[kind]

    def user(self, role, kind, target=None, domain="default"):
        """A new one with a role for a project, a domain or the system, and his token for that."""
        user = self.make("user", password="secret", domain_id=domain)
        place = f"{kind}s/{target}" if target else kind
        self.assertEqual(self.status("PUT", f"{place}/users/{user['id']}/roles/{self.roles[role]}"), 204)
        return user, self.store.token(user["name"], "secret", {kind: {"id": target} if target else {"all": True}}, domain)

    def sign_in(self, method, proof, **more):
        """The status, and the token if there is one."""
        auth = {"identity": {"methods": [method], method: proof}, **more}
        status, headers, _ = self.store.ask("POST", "/v3/auth/tokens", body={"auth": auth})
        return status, headers.get("X-Subject-Token")

    def test_roles_in_access_lists_are_those_of_the_project(self):
        def ask(method, token, **headers):
            return call(self.store.port, method, "/v1/AUTH_admin/for-readers", headers={"X-Auth-Token": token, **headers}).status

        self.assertEqual(ask("PUT", self.admin, **{"X-Container-Read": "reader"}), 201)
        for place, status in (
            (("project", "admin"), 204), (("project", self.make("project")["id"]), 403), (("domain", "default"), 403),
        ):
            self.assertEqual(ask("HEAD", self.user("reader", *place)[1]), status, place)

    def test_access_lists_name_projects_and_users(self):
        def ask(method, token, **headers):
            return call(self.store.port, method, "/v1/AUTH_admin/for-guests", headers={"X-Auth-Token": token, **headers}).status

        project = self.make("project")
        user, token = self.user("reader", "project", project["id"])
        for entry, status in (
            (f"{project['id']}:{user['id']}", 204), (f"{project['name']}:{user['name']}", 204), (f"{project['id']}:*", 204),
            (f"*:{user['id']}", 204), (f"{project['id']}:other", 403), (f"admin:{user['id']}", 403),
        ):
            self.assertIn(ask("PUT", self.admin, **{"X-Container-Read": entry}), (201, 202))
            self.assertEqual(ask("HEAD", token), status, entry)

    def test_managers_get_no_rights_by_the_passwords_of_others(self):
        domain = self.make("domain")["id"]
        manager = self.user("manager", "domain", domain, domain)[1]
        plain, trustee = (self.user("member", "domain", domain, domain)[0] for _ in range(2))
        guest = self.user("member", "project", self.make("project")["id"], domain)[0]
        trustor = self.store.ask("GET", "/v3/users?name=admin", self.admin)[2]["users"][0]["id"]
        self.make(
            "trust", "OS-TRUST/", trustor_user_id=trustor, trustee_user_id=trustee["id"], project_id="admin",
            roles=[{"name": "admin"}], impersonation=False,
        )
        for user, status in ((plain, 200), (trustee, 403), (guest, 403)):
            self.assertEqual(self.status("PATCH", f"users/{user['id']}", manager, user={"password": "mine"}), status)

    def test_managers_leave_the_project_of_administrators_alone(self):
        user, manager = self.user("manager", "domain", "default")
        grant = f"users/{user['id']}/roles/{self.roles['member']}"
        self.assertEqual(self.status("PUT", f"projects/{self.make('project')['id']}/{grant}", manager), 204)
        self.assertEqual(self.status("PUT", f"projects/admin/{grant}", manager), 403)
        self.assertEqual(self.status("PUT", f"OS-INHERIT/domains/default/{grant}/inherited_to_projects", manager), 403)
        self.assertEqual(self.status("PATCH", "projects/admin", manager, project={"enabled": False}), 403)

    def test_managers_inherit_nothing_in_the_project_of_administrators(self):
        for domain, join, reset in (("default", 403, 403), (self.make("domain")["id"], 204, 200)):
            user, manager = self.user("manager", "domain", domain, domain)
            group, heir = (self.make(kind, domain_id=domain)["id"] for kind in ("group", "user"))
            for actor in (f"groups/{group}", f"users/{heir}"):
                grant = f"OS-INHERIT/domains/{domain}/{actor}/roles/{self.roles['member']}/inherited_to_projects"
                self.assertEqual(self.status("PUT", grant), 204)
            self.make("project", domain_id=domain)
            self.assertEqual(self.status("PUT", f"groups/{group}/users/{user['id']}", manager), join)
            self.assertEqual(self.status("PATCH", f"users/{heir}", manager, user={"password": "mine"}), reset)

    def test_a_code_alone_lets_nobody_in(self):
        user, key = self.make("user", password="secret")["id"], b"12345678901234567890"
        self.make("credential", type="totp", user_id=user, blob=base64.b32encode(key).decode())
        for rules, status in (([], 401), ([["password", "totp"]], 401), ([["password"], ["totp"]], 201)):
            options = {"multi_factor_auth_enabled": bool(rules), "multi_factor_auth_rules": rules}
            self.assertEqual(self.status("PATCH", f"users/{user}", user={"options": options}), 200)
            digest = hmac.digest(key, int(time.time() // 30).to_bytes(8), "sha1")
            code = (int.from_bytes(digest[digest[19] & 15:][:4]) & 0x7FFFFFFF) % 1_000_000
            self.assertEqual(self.sign_in("totp", {"user": {"id": user, "passcode": f"{code:06}"}})[0], status, rules)

    def test_readers_revoke_nothing(self):
        reader, subject = self.user("reader", "system")[1], {"X-Subject-Token": self.store.token()}
        for method, status in (("DELETE", 403), ("GET", 200)):
            self.assertEqual(self.store.ask(method, "/v3/auth/tokens", reader, **subject)[0], status)

    def test_everything_has_a_limit(self):
        parent = "default"
        for _ in range(5):
            parent = self.make("project", parent_id=parent)["id"]
        self.assertEqual(self.status("POST", "projects", project={"name": "deep", "parent_id": parent}), 403)
        self.assertEqual(self.status("POST", "users", user={"name": "a" + "\u0301" * 300}), 400)
        self.assertEqual(self.status("GET", "users?" + "name=x&" * 1100), 400)

    def test_trusts_that_are_used_up_make_room(self):
        (trustor, own), (trustee, other) = (self.user("member", "project", "admin") for _ in range(2))
        trust = {"trustor_user_id": trustor["id"], "trustee_user_id": trustee["id"], "impersonation": False, "remaining_uses": 1}
        made = [self.store.ask("POST", "/v3/OS-TRUST/trusts", own, {"trust": trust})[2]["trust"]["id"] for _ in range(1000)]
        self.assertEqual(self.status("POST", "OS-TRUST/trusts", own, trust=trust), 403)
        last = self.sign_in("token", {"id": other}, scope={"OS-TRUST:trust": {"id": made[0]}})[1]
        self.assertEqual([self.status("POST", "OS-TRUST/trusts", own, trust=trust) for _ in range(2)], [201, 403])
        self.assertEqual(self.store.ask("GET", "/v3/auth/tokens", self.admin, **{"X-Subject-Token": last})[0], 200)

    def test_what_is_a_domain_s_stays_there(self):
        domain = self.make("domain")["id"]
        self.assertEqual(self.status("DELETE", f"projects/{domain}"), 403)
        grant = f"users/{self.make('user')['id']}/roles/{self.make('role', domain_id=domain)['id']}"
        self.assertEqual([self.status("PUT", f"domains/{place}/{grant}") for place in (domain, "default")], [204, 403])

    def test_programs_get_the_roles_that_were_named(self):
        user, token = self.user("manager", "project", self.make("project")["id"])
        path = f"users/{user['id']}/application_credentials"
        for wrong in ({"roles": "reader"}, {"secret": "x" * 5000}):
            self.assertEqual(self.status("POST", path, token, application_credential={"name": "p", **wrong}), 400)
        named = {"name": "p", "secret": "s", "roles": [{"name": "member"}]}
        self.assertEqual(self.status("POST", path, token, application_credential=named), 201)
        proof = {"methods": ["application_credential"], "application_credential": {**named, "user": {"id": user["id"]}}}
        answer = self.store.ask("POST", "/v3/auth/tokens", body={"auth": {"identity": proof}})[2]
        self.assertEqual([role["name"] for role in answer["token"]["roles"]], ["member", "reader"])

    def test_programs_do_not_come_back_with_their_roles(self):
        for lost in ("grant", "group", "domain"):
            project, domain = self.make("project")["id"], self.make("domain")["id"]
            user, token = self.user("reader", "project", project)
            group = self.make("group", domain_id=domain)["id"]
            self.assertEqual(self.status("PUT", f"groups/{group}/users/{user['id']}"), 204)
            own, shared = (f"projects/{project}/{actor}/roles/{self.roles['member']}" for actor in (f"users/{user['id']}", f"groups/{group}"))
            self.assertEqual(self.status("PUT", own if lost == "grant" else shared), 204)
            programs = [
                self.store.ask(
                    "POST", f"/v3/users/{user['id']}/application_credentials", token,
                    {"application_credential": {"name": role, "roles": [{"name": role}]}},
                )[2]["application_credential"]
                for role in ("member", "reader")
            ]
            self.assertEqual(self.status("PATCH", f"domains/{domain}", domain={"enabled": lost != "domain"}), 200)
            self.assertEqual(self.status("DELETE", {"grant": own, "group": f"groups/{group}", "domain": f"domains/{domain}"}[lost]), 204)
            self.assertEqual(self.status("PUT", own), 204)
            self.assertEqual([self.sign_in("application_credential", program)[0] for program in programs], [401, 201], lost)

    def test_tokens_do_not_come_back_with_their_project(self):
        for kind, home in (("project", "default"), ("domain", "default"), ("domain", None)):
            domain = self.make("domain")["id"]
            project = self.make("project", domain_id=domain if home else "default")["id"]
            user, token = self.user("member", "project", project, home or domain)
            scope = {"project": {"id": project}}
            # All of this in one second.
            time.sleep(1 - time.time() % 1)
            token = self.sign_in("token", {"id": token}, scope=scope)[1]
            for enabled in (False, True):
                path = f"{kind}s/{project if kind == 'project' else domain}"
                self.assertEqual(self.status("PATCH", path, **{kind: {"enabled": enabled}}), 200)
            new = self.store.token(user["name"], "secret", scope, home or domain)
            self.assertEqual([self.status("GET", "auth/projects", one) for one in (token, new)], [401, 200], (kind, home))

    def test_users_are_let_in_again_and_shut_out(self):
        ringfort("identity", "passwords", "--data", self.store.data, "--lock-after", 1, "--lock-for", 900)
        user = self.make("user", password="secret")
        self.assertEqual([self.store.token(user["name"], password) for password in ("wrong", "secret")], [401, 401])
        self.assertEqual(self.status("PATCH", f"users/{user['id']}", user={"enabled": True}), 200)
        self.assertIsInstance(self.store.token(user["name"], "secret"), str)
        self.assertEqual(self.status("PATCH", f"users/{user['id']}", user={"password": None}), 200)
        self.assertEqual(self.store.token(user["name"], "secret"), 401)

    def test_requests_are_signed_in_older_ways(self):
        user = self.user("member", "project", "admin")[0]["id"]
        self.make("credential", type="ec2", user_id=user, project_id="admin", blob=json.dumps({"access": "old", "secret": "s"}))
        stamp = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        query = f"Action=List&SignatureVersion=2&Timestamp={stamp.replace(':', '%3A')}"
        for version, action, text, status in (
            ("2", "List", f"GET\nhost:8000\n/\n{query}", 200), ("2", "List", f"GET\nhost\n/\n{query}", 200),
            ("2", "List", f"GET\nother\n/\n{query}", 401), ("1", "List", f"ActionListSignatureVersion1Timestamp{stamp}", 200),
            ("0", "List", f"List{stamp}", 200), ("0", "Delete", f"List{stamp}", 401),
            # What was signed for an object of S3 whose name is a time.
            ("0", "GET\n\n\n1\n/logs/", f"GET\n\n\n1\n/logs/{stamp}", 401),
        ):
            signature = base64.b64encode(hmac.digest(b"s", text.encode(), "sha256" if version == "2" else "sha1")).decode()
            parameters = {"Action": action, "SignatureVersion": version, "Timestamp": stamp}
            said = {"access": "old", "signature": signature, "host": "host:8000", "verb": "GET", "path": "/", "params": parameters}
            self.assertEqual(self.status("POST", "ec2tokens", credentials=said), status, text)

    def test_credentials_are_changed(self):
        blob, project = json.dumps({"access": "a", "secret": "s"}), self.make("project")["id"]
        path = f"/v3/credentials/{self.make('credential', type='ec2', project_id='admin', blob=blob)['id']}"
        changed = self.store.ask("PATCH", path, self.admin, {"credential": {"project_id": project}})[2]["credential"]
        self.assertEqual((changed["project_id"], changed["blob"]), (project, blob))

    def test_immutable_projects_keep_their_tags_and_their_domain(self):
        domain = self.make("domain")["id"]
        path = f"projects/{self.make('project', domain_id=domain, tags=['a'], options={'immutable': True})['id']}"
        for method, end in (("PUT", "tags"), ("PUT", "tags/b"), ("DELETE", "tags/a"), ("DELETE", "tags")):
            self.assertEqual(self.status(method, f"{path}/{end}", tags=["b"]), 403, (method, end))
        self.assertEqual(self.status("PATCH", f"domains/{domain}", domain={"enabled": False}), 200)
        self.assertEqual(self.status("DELETE", f"domains/{domain}"), 403)
        self.assertEqual(self.status("PATCH", path, project={"options": {"immutable": False}}), 200)
        self.assertEqual(self.status("DELETE", f"domains/{domain}"), 204)

    def test_endpoints_have_an_address(self):
        endpoint = {"service_id": self.make("service", type="other")["id"], "interface": "public", "url": ""}
        self.assertEqual(self.status("POST", "endpoints", endpoint=endpoint), 400)

    def test_endpoints_stay_as_they_were_set(self):
        path = f"endpoints/{self.store.ask('GET', '/v3/endpoints', self.admin)[2]['endpoints'][0]['id']}"
        self.assertEqual(self.status("PATCH", path, endpoint={"url": "https://cloud.example.org"}), 200)
        self.store.stop()
        self.store.start()
        self.assertEqual(self.store.ask("GET", f"/v3/{path}", self.admin)[2]["endpoint"]["url"], "https://cloud.example.org")

    def test_the_catalog_stays_as_it_was_changed(self):
        store = Cloud().start()
        self.addCleanup(store.remove)
        admin = store.token()

        def catalog():
            return {service["name"]: service for service in store.ask("GET", "/v3/auth/catalog", admin)[2]["catalog"]}

        before = catalog()
        store.ask("PATCH", f"/v3/services/{before['glance']['id']}", admin, {"service": {"name": "images"}})
        store.ask("DELETE", f"/v3/endpoints/{before['glance']['endpoints'][0]['id']}", admin)
        store.ask("DELETE", f"/v3/services/{before['swift']['id']}", admin)
        store.stop()
        store.cloud_port = free_port()
        store.arguments[store.arguments.index("--cloud-port") + 1] = str(store.cloud_port)
        store.start()
        after = catalog()
        self.assertEqual(sorted(after), sorted(set(before) - {"glance", "swift"} | {"images"}))
        self.assertEqual(
            [(endpoint["interface"], endpoint["url"].rpartition(":")[2]) for endpoint in after["images"]["endpoints"]],
            [(interface, f"{store.cloud_port}/image") for interface in ("internal", "public")],
        )
