"""Ways of signing in, and one session on two nodes, in Chromium. Runs with `make test-dashboard`."""

import base64
import hmac
import time
import unittest

from harness.broker import Broker
from harness.browser import ENTER, Browser
from harness.compute_api import DEADLINE_SECONDS, HOST, SIMULATED_HOST, ComputeAPI
from harness.dashboard_client import Cloud
from harness.openid_provider import Provider
from harness.postgresql import PostgreSQL
from harness.ringfort import free_port, ringfort
from identity_api.test_federation import RULES
from harness.nodes import JoinTestCase
from harness.waiting import eventually

SECRET = b"12345678901234567890"


def passcode():
    """RFC 6238."""
    digest = hmac.digest(SECRET, int(time.time() // 30).to_bytes(8), "sha1")
    start = digest[19] & 15
    return f"{(int.from_bytes(digest[start : start + 4]) & 0x7FFFFFFF) % 1_000_000:06}"


class SignInTests(unittest.TestCase):
    def setUp(self):
        self.cloud = Cloud()
        self.addCleanup(self.cloud.remove)
        self.api = ComputeAPI(self.cloud.start(), self.cloud.cloud_port)
        self.browser = Browser(self.cloud.cloud_port)
        self.addCleanup(self.browser.close)

    def create(self, kind, **fields):
        return self.api("POST", f"/identity/v3/{kind}s", {kind: fields})[kind]["id"]

    def grant(self, kind, actor):
        (role,) = self.api("GET", "/identity/v3/roles?name=member")["roles"]
        self.api(
            "PUT", f"/identity/v3/projects/{self.create('project', name='web')}/{kind}s/{actor}/roles/{role['id']}"
        )

    def test_a_new_password_and_then_a_one_time_code(self):
        browser = self.browser
        options = {"multi_factor_auth_enabled": True, "multi_factor_auth_rules": [["password", "totp"]]}
        user = self.create("user", name="careful", password="first", options=options)
        self.create("credential", type="totp", user_id=user, blob=base64.b32encode(SECRET).decode())
        self.grant("user", user)
        ringfort("identity", "passwords", "--data", self.cloud.data, "--change-first")
        browser.open("volumes")
        self.assertNotIn("Sign in with", browser.run("return document.body.innerText"))
        browser.fill(user="careful", password="first" + ENTER)
        browser.see("choose a new password")
        browser.fill(password="first", new="second", repeated="second" + ENTER)
        browser.see("One-time code")
        browser.fill(code="wrong" + ENTER)
        browser.see("The code is wrong")
        browser.fill(code=passcode() + ENTER)
        browser.see("No volumes")
        browser.see("web", ".scope")
        self.assertEqual(browser.errors(), [])

    def test_single_sign_on(self):
        browser, place = self.browser, "/identity/v3/OS-FEDERATION"
        provider = Provider({"jane": ["staff"]})
        self.addCleanup(provider.close)
        self.grant("group", self.create("group", name="staff"))
        self.api("PUT", f"{place}/mappings/acme", {"mapping": {"rules": RULES}})
        secret = self.cloud.scratch / "secret"
        secret.write_text(provider.client[1])
        client = ("--audience", "cloud", "--client-id", provider.client[0], "--client-secret-file", secret)
        for name, issuer, description in (
            ("acme", provider.issuer, "Acme staff"),
            ("other", "https://other.test", None),
        ):
            fields = {"enabled": True, "remote_ids": [issuer], "description": description}
            self.api("PUT", f"{place}/identity_providers/{name}", {"identity_provider": fields})
            self.api("PUT", f"{place}/identity_providers/{name}/protocols/openid", {"protocol": {"mapping_id": "acme"}})
            ringfort("identity", "openid", "--data", self.cloud.data, "--provider", name, *client)
        for page, count in (("sign-in", 2), ("sign-in?provider=acme", 1)):
            browser.open(page)
            self.assertEqual(browser.run("return document.querySelectorAll('.provider').length"), count)
            browser.click("Sign in with Acme staff")
            browser.see("jane", ".bar")
            browser.see("web", ".scope")
            browser.click(None, "[popovertarget=account]")
            browser.click("Sign out")
            browser.see("Sign in to Ringfort")
        visitor = self.cloud.visitor()
        self.assertEqual(visitor.post("sign-in", token="nonsense").status, 403)
        self.assertEqual(browser.errors(), [])


class TwoNodeTests(JoinTestCase):
    def test_one_session_on_both_nodes_and_emptying_a_host(self):
        database = PostgreSQL()
        self.addCleanup(database.remove)
        database.start()
        broker = Broker(self.scratch, free_port())
        self.addCleanup(broker.stop)
        first, second = self.nodes[0], self.node("two")
        ringfort("settings", "set", "--data", first.data, "cloud.broker", broker.url)
        second.join(first.token("--role", "proxy"))
        url, ports, password = database.url(database.make_database()), [], first.credentials()["ST_KEY"]
        for node in (first, second):
            node.stop()
            node.prefix = SIMULATED_HOST
            ports.append(free_port())
            node.up("--cloud-port", ports[-1], "--cloud-database", url, "--host-name", node.name)
        api = ComputeAPI(first, ports[0], password=password)
        image = api.public_image()
        running, stopped = (api.boot(image, host="two", name=name) for name in ("running", "stopped"))
        api.do(stopped, "os-stop", "SHUTOFF")

        browser = Browser(ports[0])
        self.addCleanup(browser.close)
        browser.sign_in("admin", password)
        token = browser.run("return csrfToken")
        # Browsers send a cookie to every port of a host, as they would to every node behind a load balancer.
        browser.origin = f"http://127.0.0.1:{ports[1]}"
        browser.open("hosts")
        self.assertEqual(browser.run("return csrfToken"), token)
        browser.click("two")
        for title, text in (("Disable", "Disabled two"), ("Migrate all servers", "Migrating the servers")):
            browser.click(title)
            browser.see(title, "dialog")
            browser.click(title)
            browser.see(text)
        for server, status in ((running, "ACTIVE"), (stopped, "VERIFY_RESIZE")):
            self.assertEqual(api.settle(server, status)[HOST], first.name)
        browser.origin = f"http://127.0.0.1:{ports[0]}"
        browser.open("")
        cookies = browser.command("/cookie", "GET")
        browser.click(None, "[popovertarget=account]")
        browser.click("Sign out")
        browser.see("Sign in to Ringfort")
        for cookie in cookies:
            browser.command("/cookie", cookie=cookie)
        browser.origin = f"http://127.0.0.1:{ports[1]}"

        def is_signed_out():
            browser.open("servers")
            return "sign-in" in browser.run("return location.pathname")

        eventually(is_signed_out, "the other node refuses the old cookie", DEADLINE_SECONDS)
