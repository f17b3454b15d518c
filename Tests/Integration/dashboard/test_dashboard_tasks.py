"""A member's daily work in the dashboard: a server's page, lists, the overview, names, sessions and stacks."""
# run.py: level=ci part=cloud

import datetime
import json
import time
import uuid

import msgpack
from cryptography.fernet import Fernet
from harness.dashboard_client import MARKUP, Cloud, Visitor, check_pages
from harness.metering_api import MeteringTestCase
from harness.ringfort import call
from harness.waiting import eventually


def names(page):
    return [next(row.all("a")).text for row in page.all("tr") if row["data-key"]]


def title(page):
    return page.with_class("title")[0].text


class MemberTestCase(MeteringTestCase):
    def setUp(self):
        self.member = self.api.new_user()
        self.user = Cloud.visitor(self.store, self.member.name, "secret")


class ServerTests(MemberTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.image = cls.api.public_image(name="debian-13", os_distro="debian")

    def test_the_page_leads_with_the_ssh_command_and_has_tabs(self):
        user, networks = self.user, [{"uuid": self.member.network()}]
        server = self.member.boot(self.image, networks=networks)
        page = user.get("servers", id=server)
        self.assertRegex(
            page.with_class("command")[0].text, rf"^ssh -o HostKeyAlias={server} debian@10\.1\.0\.\d+ Copy$"
        )
        heading = page.with_class("heading")[0]
        buttons = [button.text for button in heading.with_class("button")]
        self.assertEqual(buttons, ["Console", "Shut off", "Reboot", "Power"])
        self.assertLessEqual(max(len(list(menu.all("a", "button"))) for menu in heading.with_class("menu")), 9)
        for tab, table in (
            ("Disks", "server-volumes"),
            ("Network", "server-interfaces"),
            ("History", "server-history"),
        ):
            user.tab(page, tab).table(table)
        self.assertTrue(user.get("servers", id=server, range=86400).with_class("plot"))
        self.assertIsNotNone(user.get("console", id=server, serial=1).control("Paste"))
        self.assertEqual(user.get("servers", id=server, tab="other").status, 404)
        for login, command in (("deploy", " deploy@"), ("x; reboot #", " root@"), ("-oProxyJump", " root@")):
            self.member("POST", f"servers/{server}/metadata", {"metadata": {"ringfort_login": login}})
            self.assertIn(command, user.get(page.url).with_class("command")[0].text)

    def test_failures_lead_the_page_and_the_overview(self):
        user, huge = self.user, self.api.flavor({"trait:CUSTOM_ABSENT": "required"})
        self.assertIn("Nothing needs attention", user.get("").text)
        working = self.member.boot(self.image, name="working")
        failed = self.member.settle(self.member.launch(self.image, name=MARKUP, flavorRef=huge), "ERROR")["id"]
        self.assertRegex(user.get("servers", id=failed).failures[0], "^The server has failed No valid host")
        overview = user.get("")
        (problem,) = overview.with_class("problems")[0].all("li")
        self.assertIn(f"{MARKUP} Error No valid host", problem.text)
        self.assertEqual(next(problem.all("a"))["href"], f"/dashboard/servers?id={failed}")
        self.assertIn("Servers 1 of 2 running", overview.text)
        self.assertEqual(user.get("servers", id=working).failures, [])
        self.member.do(working, "resize", result="Error", flavorRef=huge)
        self.assertRegex(user.get("servers", id=working).failures[0], "^The last action has failed: Resize No valid")
        self.member.do(working, "pause", "PAUSED")
        self.assertEqual(user.get("servers", id=working).failures, [])
        check_pages(self, user)

    def test_sorting_and_use(self):
        user = self.user
        for name, ram in (("web-10", 1024), ("Web-9", 2048), ("db", 512)):
            self.member.boot(self.image, name=name, flavorRef=self.api.flavor(ram=ram))
        page = user.click(user.get("servers"), "Name")
        self.assertEqual(names(page), ["db", "Web-9", "web-10"])
        self.assertEqual(names(user.click(page, "Name")), ["web-10", "Web-9", "db"])
        self.assertEqual(names(user.get("servers", sort="-Name", q="web")), ["web-10", "Web-9"])
        self.assertEqual(user.get("servers", sort="Colour").status, 400)
        eventually(lambda: user.get("servers").text.count("%") == 6, "all have samples", 120, pause=0.5)
        self.assertRegex(user.get("servers").row("db").text, r"\d+% 1 vCPU \d+% 512 MiB")
        self.assertEqual(names(user.get("servers", sort="-Memory")), ["Web-9", "web-10", "db"])
        self.assertRegex(user.click(user.get("servers"), "db").text, r"CPU [\d.]+% of 1 vCPU Memory .* of 512 MiB")
        user.do(page, "Settings", rows="2")
        page = user.get("servers", sort="Name")
        self.assertEqual((names(page), names(user.click(page, "Next page"))), (["db", "Web-9"], ["web-10"]))
        for name, size in (("large", 10), ("small", 9)):
            self.member.new_volume(name=name, size=size)
        self.assertEqual(names(user.get("volumes", sort="Size")), ["small", "large"])

    def test_several_servers_at_once(self):
        user, member = self.user, self.member
        servers = [member.boot(self.image, name=name) for name in ("one", "two", "three")]
        member.do(servers[2], "os-stop", "SHUTOFF")
        offered = [button["value"] for button in user.get("servers").with_class("selection")[0].all("button")]
        self.assertEqual(offered, ["start", "stop", "reboot", "backup", "delete"])
        form = user.get("servers", action="stop", id=servers)
        self.assertIn("one two Skipped because of their state: three.", form.form.text)
        self.assertEqual(user.submit(form).message, "Shutting off 2 servers.")
        for server in servers:
            member.settle(server, "SHUTOFF")
        self.assertEqual(user.get("servers", action="stop", id=servers).status, 409)
        user.submit(user.get("servers", action="backup", id=servers[:2]))
        backups = member("GET", "os-server-backups")["backups"]
        self.assertEqual(sorted(backup["server_name"] for backup in backups), ["one", "two"])
        for server in servers:
            member.settle(server, "SHUTOFF")
        self.api("POST", f"servers/{servers[1]}/action", {"lock": None})
        refused = user.submit(user.get("servers", action="start", id=servers))
        self.assertRegex(refused.errors[0], r"^This worked for 2 of 3, but not for these: two: .* two is locked")
        self.assertEqual([member.settle(server, None)["status"] for server in servers], ["ACTIVE", "SHUTOFF", "ACTIVE"])

    def test_a_selected_row_that_is_gone_does_not_stop_the_others(self):
        user, gone = self.user, [str(uuid.uuid4()), str(uuid.uuid4())]
        server = self.member.boot(self.image, name="kept")
        self.assertEqual(user.get("servers", action="stop", id=gone).status, 404)
        form = user.get("servers", action="stop", id=[gone[0], server])
        self.assertIn("no longer exist: 1 of the selected", form.form.text)
        user.submit(form)
        self.member.settle(server, "SHUTOFF")

    def test_names_instead_of_ids(self):
        user, member = self.user, self.member
        network = member.network(MARKUP)
        server = member.boot(self.image, networks=[{"uuid": network}])
        colleague = self.api.new_user(project=(member.name, member.project))
        colleague.do(server, "pause", "PAUSED")
        self.api.do(server, "unpause")
        history = user.get("servers", id=server, tab="history")
        self.assertIn(colleague.name, history.row("Pause").text)
        self.assertIn("Someone outside this project", history.row("Unpause").text)
        refused = user.submit(user.get("networks", action="delete", id=network))
        self.assertIn(MARKUP, refused.errors[0])
        self.assertNotRegex(refused.errors[0], "[0-9a-f]{8}-[0-9a-f]{4}")
        self.assertEqual(refused.form.control(MARKUP)["href"], f"/dashboard/networks?id={network}")
        stranger = Cloud.visitor(self.store, self.api.new_user().name, "secret")
        self.assertNotIn(MARKUP, stranger.get("networks", id=network).text)


class StackTests(MemberTestCase):
    TEMPLATE = {"heat_template_version": "2021-04-16", "resources": {"part": {"type": "lib/part.yaml"}}}

    @staticmethod
    def files(length, **others):
        resources = {"secret": {"type": "OS::Heat::RandomString", "properties": {"length": length}}, **others}
        return json.dumps(
            {"lib/part.yaml": json.dumps({"heat_template_version": "2021-04-16", "resources": resources})}
        )

    def test_several_files_and_the_preview_of_an_update(self):
        user, template = self.user, json.dumps(self.TEMPLATE)
        form = user.get("stacks", action="create")
        for files in ("", "[]", '{"lib/part.yaml": 1}'):
            self.assertGreaterEqual(user.submit(form, template=template, files=files).status, 400)
        url = user.submit(form, template=template, files=self.files(8, old={"type": "OS::Heat::None"})).url

        def wait(state):
            eventually(lambda: title(user.get(url)).endswith(state), state, 120, pause=0.3)

        wait("Create complete")
        form = user.click(user.get(url), "Update")
        self.assertIn("No resource would change", user.submit(form).text)
        preview = user.submit(form, files=self.files(9))
        lost = [group.text for group in preview.with_class("loss")]
        self.assertEqual(
            lost,
            [
                "Replaced, which loses their data secret (OS::Heat::RandomString) in part",
                "Deleted old (OS::Heat::None) in part",
            ],
        )
        # What was not previewed is not run.
        preview = user.submit(preview, files=self.files(10))
        self.assertTrue(preview.with_class("changes") and title(user.get(url)).endswith("Create complete"))
        self.assertRegex(user.submit(preview).message, "^Updating")
        wait("Update complete")


class SessionTests(MemberTestCase):
    PROVIDERS = "/identity/v3/OS-FEDERATION/identity_providers"
    PASSWORD, TOKEN, MAPPED = 2, 4, 16

    def setUp(self):
        super().setUp()
        self.add_provider("acme", authorization_ttl=2000)

    def add_provider(self, name, **fields):
        self.api("PUT", f"{self.PROVIDERS}/{name}", {"identity_provider": {"enabled": True, **fields}})
        self.addCleanup(self.api, "DELETE", f"{self.PROVIDERS}/{name}")

    def aged(self, age, left, methods=MAPPED, provider="acme"):
        """A visitor who came from an identity provider `age` seconds ago, and whose token has `left` seconds."""
        keys = sorted((self.store.data / "cloud/fernet-keys").glob("[0-9]*"), key=lambda path: int(path.name))
        key, now = Fernet(keys[-1].read_text().strip()), int(time.time())
        payload = msgpack.unpackb(key.decrypt(self.member.token + "=" * (-len(self.member.token) % 4)))
        payload[2], payload[-2] = methods, float(now + left)
        if provider:
            payload[0], payload[4:4] = 5, [[], [False, provider], "openid"]
        self.store.execute("identity", "UPDATE user SET tokens_since = 0; UPDATE project SET tokens_from = 0")
        visitor = Visitor(self.store.cloud_port)
        token = key.encrypt_at_time(msgpack.packb(payload), now - age).decode().rstrip("=")
        self.assertEqual(visitor.send("POST", "sign-in", f"token={token}").status, 303)
        return visitor

    @staticmethod
    def seconds_left(visitor):
        page = visitor.send("GET", "account", headers={"X-Requested-With": "idle"})
        return datetime.datetime.fromisoformat(next(page.all("time"))["datetime"]).timestamp() - time.time()

    def test_use_renews_it_and_signing_out_ends_every_copy(self):
        visitor = self.aged(3000, 600)
        for _ in range(2):
            self.assertAlmostEqual(self.seconds_left(visitor), 600, delta=120)
        copy, token = Visitor(visitor.port), visitor.csrf
        copy.cookies = dict(visitor.cookies)
        self.assertEqual(visitor.send("GET", "session").status, 204)
        self.assertAlmostEqual(self.seconds_left(visitor), 3600, delta=120)
        self.assertAlmostEqual(self.seconds_left(copy), 600, delta=120)
        # A form that was opened before the renewal still works.
        self.assertEqual(visitor.post("sign-out", csrf=token).url, "/dashboard/sign-in")
        self.assertEqual(copy.get("").url, "/dashboard/sign-in")

    def test_it_ends_a_day_after_the_sign_in(self):
        visitor = self.aged(86_400 - 1200, 600)
        visitor.get("")
        self.assertAlmostEqual(self.seconds_left(visitor), 1200, delta=120)
        visitor.post(f"switch?project={self.member.project}")
        self.assertAlmostEqual(self.seconds_left(visitor), 1200, delta=120)

    def test_a_token_of_the_api_does_not_become_a_longer_session(self):
        for methods, provider in ((self.PASSWORD, None), (self.MAPPED | self.TOKEN, "acme")):
            self.member = self.api.new_user()
            visitor = self.aged(3000, 600, methods, provider)
            for _ in range(2):
                self.assertEqual(visitor.get("").url, "/dashboard/")
                self.assertAlmostEqual(self.seconds_left(visitor), 600, delta=120)
                visitor.post(f"switch?project={self.member.project}")

    def test_it_ends_with_the_authorization_of_the_provider(self):
        self.add_provider("brief", authorization_ttl=80)
        for provider, left in (("acme", 3600), ("brief", 1800), (None, 1800)):
            visitor = self.aged(3000, 600, provider=provider)
            visitor.get("")
            self.assertAlmostEqual(self.seconds_left(visitor), left, delta=120, msg=provider)
        self.add_provider("usual")
        visitor = self.aged(3000, 600, provider="usual")
        visitor.get("")
        self.assertAlmostEqual(self.seconds_left(visitor), 600, delta=120)

    def test_a_renewed_session_ends_with_the_users_rights(self):
        (role,) = self.api("GET", "/identity/v3/roles?name=member")["roles"]
        for method, path, body in (
            ("PATCH", "users/{user}", {"user": {"enabled": False}}),
            ("PATCH", "users/{user}", {"user": {"password": "another"}}),
            ("PATCH", "projects/{project}", {"project": {"enabled": False}}),
            ("DELETE", "projects/{project}/users/{user}/roles/" + role["id"], None),
        ):
            self.member = self.api.new_user()
            visitor = self.aged(3000, 600)
            visitor.get("")
            self.assertAlmostEqual(self.seconds_left(visitor), 3600, delta=120)
            (user,) = self.api("GET", f"/identity/v3/users?name={self.member.name}")["users"]
            self.api(method, "/identity/v3/" + path.format(user=user["id"], project=self.member.project), body)
            self.assertEqual(visitor.get("").url, "/dashboard/sign-in", (path, body))

    def test_the_root_leads_browsers_to_the_dashboard(self):
        port = self.store.cloud_port
        response = call(port, "GET", "/", None, {"Accept": "text/html,application/xhtml+xml,*/*;q=0.8"})
        self.assertEqual((response.status, response.headers["Location"]), (303, "/dashboard/"))
        for accept in ("application/json", "*/*"):
            self.assertNotEqual(call(port, "GET", "/", None, {"Accept": accept}).status, 303)
