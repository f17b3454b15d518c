"""Users whom an identity provider knows sign in with OpenStack's own client."""
# run.py: level=ci part=cloud

import html
import json
import os
import pathlib
import re
import unittest
import urllib.parse

from harness.cloud_client import run_client
from harness.openid_provider import Provider
from harness.ringfort import call, ringfort, ringfort_json
from harness.cloud import Cloud

RULES = [{
    "remote": [{"type": "sub"}, {"type": "OIDC-preferred_username"}, {"type": "OIDC-groups", "blacklist": ["everybody"]}],
    "local": [{"user": {"id": "{0}", "name": "{1}"}}, {"groups": "{2}", "domain": {"name": "Default"}}],
}]


class FederationTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.provider = Provider({"jane": ["staff", "everybody"], "joe": ["everybody"]})
        cls.addClassCleanup(cls.provider.close)
        cls.store = Cloud().start()
        cls.addClassCleanup(cls.store.remove)
        cls.settings = ("identity", "openid", "--data", cls.store.data, "--provider", "corporate")

    def openstack(self, *arguments, status=0, **variables):
        if {"create", "list", "show", "issue"} & set(arguments[:3]):
            arguments += ("-f", "json")
        done = run_client(arguments, {**os.environ, **self.store.variables(), **variables})
        self.assertEqual(done.returncode, status, f"openstack {arguments}: {done.stdout}{done.stderr}")
        return json.loads(done.stdout) if done.stdout.startswith(("{", "[")) else done.stdout + done.stderr

    def federated(self, kind, **more):
        """The environment of somebody who signs in at the provider."""
        own = {name: "" for name in self.store.variables() if name not in ("OS_AUTH_URL", "OS_REGION_NAME")}
        return {
            **own, "OS_IDENTITY_API_VERSION": "3", "OS_AUTH_TYPE": kind, "OS_IDENTITY_PROVIDER": "corporate",
            "OS_PROTOCOL": "openid", "OS_PROJECT_NAME": "web", "OS_PROJECT_DOMAIN_ID": "default", **more,
        }

    def test_whom_a_provider_knows_works_here(self):
        self.openstack("group", "create", "staff")
        project = self.openstack("project", "create", "web")["id"]
        self.openstack("role", "add", "member", "--group", "staff", "--project", "web")
        rules = pathlib.Path(self.store.scratch, "rules.json")
        rules.write_text(json.dumps(RULES))
        self.openstack("identity", "provider", "create", "--remote-id", self.provider.issuer, "corporate")
        self.openstack("mapping", "create", "--rules", str(rules), "corporate")
        refusal = ringfort(*self.settings, "--audience", "cloud", check=False)
        self.assertIn("openstack federation protocol create", refusal.stderr)
        self.openstack(
            "federation", "protocol", "create", "--identity-provider", "corporate", "--mapping", "corporate", "openid")
        self.assertEqual(ringfort_json(*self.settings, "--audience", "cloud")["audience"], "cloud")
        self.assertEqual(self.openstack("identity", "provider", "show", "corporate")["remote_ids"], [self.provider.issuer])

        jane = self.federated("v3oidcaccesstoken", OS_ACCESS_TOKEN=self.provider.token("jane"))
        issued = self.openstack("token", "issue", **jane)
        self.assertEqual(issued["project_id"], project)
        self.openstack("container", "create", "of-jane", **jane)
        self.assertEqual([one["Name"] for one in self.openstack("container", "list", **jane)], ["of-jane"])
        self.assertEqual([one["Name"] for one in self.openstack("federation", "project", "list", **jane)], ["web"])
        # Whoever is in no group that has a role can do nothing.
        joe = self.federated("v3oidcaccesstoken", OS_ACCESS_TOKEN=self.provider.token("joe"))
        self.assertIn("401", self.openstack("token", "issue", status=1, **joe))

        # The client can get the token itself.
        client, secret = self.provider.client
        by_password = self.federated(
            "v3oidcpassword", OS_USERNAME="jane", OS_PASSWORD="jane", OS_CLIENT_ID=client, OS_CLIENT_SECRET=secret,
            OS_DISCOVERY_ENDPOINT=f"{self.provider.issuer}/.well-known/openid-configuration")
        self.assertEqual(self.openstack("token", "issue", **by_password)["user_id"], issued["user_id"])

        # Tokens that say nothing to others are shown to the provider.
        opaque = self.federated("v3oidcaccesstoken", OS_ACCESS_TOKEN=self.provider.opaque_token("jane"))
        self.assertIn("401", self.openstack("token", "issue", status=1, **opaque))
        file = pathlib.Path(self.store.scratch, "secret")
        file.write_text(secret + "\n")
        shown = ringfort_json(*self.settings, "--client-id", client, "--client-secret-file", file)
        self.assertNotIn(secret, str(shown))
        self.assertEqual(self.openstack("token", "issue", **opaque)["user_id"], issued["user_id"])

        self.check_browsers()

        # Nobody else's tokens, and no other keys.
        for token in (self.provider.token("jane", aud="shop"), self.provider.token("jane", exp=1), self.provider.token("jane")[:-9]):
            wrong = self.federated("v3oidcaccesstoken", OS_ACCESS_TOKEN=token)
            self.assertIn("401", self.openstack("token", "issue", status=1, **wrong))
        keys = pathlib.Path(self.store.scratch, "keys.json")
        keys.write_text(json.dumps(self.provider.keys()))
        ringfort(*self.settings, "--keys", keys)
        self.provider.rotate()
        changed = self.federated("v3oidcaccesstoken", OS_ACCESS_TOKEN=self.provider.token("jane"))
        self.assertIn("401", self.openstack("token", "issue", status=1, **changed))
        # Whoever leaves the group has lost its roles.
        self.openstack("identity", "provider", "set", "--disable", "corporate")
        self.assertIn("403", self.openstack("token", "issue", status=1, **jane))

    def check_browsers(self):
        """A browser goes from a dashboard to the provider, and comes back with a token."""
        dashboard = "http://dashboard.example.org/auth/websso/?a=1&b"
        ringfort(*self.settings, "--dashboard", dashboard)
        place = "/identity/v3/auth/OS-FEDERATION"

        def visit(path, cookie=""):
            return call(self.store.cloud_port, "GET", path, headers={"Cookie": cookie} if cookie else {})

        self.assertEqual(visit(f"{place}/websso/openid?origin=http://evil.example.org/").status, 401)
        start = visit(f"{place}/websso/openid?origin={urllib.parse.quote(dashboard)}")
        self.assertEqual(start.status, 302)
        cookie = start.headers["Set-Cookie"].partition(";")[0]
        self.assertTrue(start.headers["Location"].startswith(f"{self.provider.issuer}/authorize?"))
        back = urllib.parse.urlsplit(self.provider.sign_in(start.headers["Location"], "jane"))
        # Nobody is signed in as somebody else by a link.
        self.assertEqual(visit(f"{back.path}?{back.query}").status, 401)
        page = visit(f"{back.path}?{back.query}", f"other=1; {cookie}")
        text = page.body.decode()
        self.assertEqual((page.status, page.headers["Content-Type"]), (200, "text/html; charset=utf-8"), text)
        self.assertIn(f'action="{html.escape(dashboard)}"', text)
        token = re.search('name="token" value="([^"]+)"', text)[1]
        projects = self.store.ask("GET", "/v3/auth/projects", token)[2]["projects"]
        self.assertEqual([one["name"] for one in projects], ["web"])
        # Codes are good once.
        self.assertEqual(visit(f"{back.path}?{back.query}", cookie).status, 401)


if __name__ == "__main__":
    unittest.main()
