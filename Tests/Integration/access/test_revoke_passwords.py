"""`user revoke` ends the passwords of the identity service that a credential has set, and a name means one user."""
# run.py: level=ci part=cloud

from harness.cloud import AdminTestCase, Cloud
from harness.ringfort import ringfort, ringfort_json
from harness.waiting import eventually

ADMIN_PROJECT = {"project": {"id": "admin"}}


class PasswordTests(AdminTestCase):
    def administrator(self, name, token):
        """Creates one with this token, and returns their id and a token of theirs."""
        user = self.store.ask("POST", "/v3/users", token, {"user": {"name": name, "password": "first"}})[2]["user"][
            "id"
        ]
        self.store.ask("PUT", f"/v3/projects/admin/users/{user}/roles/{self.roles['admin']}", token)
        return user, self.token(name, "first")

    def token(self, name, password):
        def valid_token():
            token = self.store.token(name, password, ADMIN_PROJECT)
            return self.store.ask("GET", "/v3/users", token)[0] == 200 and token

        return eventually(valid_token, f"{name} signs in")

    def test_a_user_whom_the_intruder_has_made_ends_whatever_they_do(self):
        data = ("--data", self.store.data)
        _, leaked = self.administrator("ops", self.admin)
        eve, token = self.administrator("eve", leaked)
        self.store.ask("PATCH", f"/v3/users/{eve}", token, {"user": {"password": "second"}})
        token, credentials = self.token("eve", "second"), f"/v3/users/{eve}/application_credentials"
        self.assertEqual(self.store.ask("POST", credentials, token, {"application_credential": {"name": "a"}})[0], 201)
        kept = ringfort_json("user", "revoke", "ops", "--keep-applications", "--dry-run", *data)["kept"]
        self.assertIn(("password", "eve"), [(row["kind"], row["user"]) for row in kept])

        self.assertIn("user set-key", ringfort("user", "revoke", "ops", *data).stdout)
        self.assertEqual([self.store.token("ops", "first"), self.store.token("eve", "second")], [401, 401])
        self.assertEqual(self.store.ask("GET", credentials, self.admin)[2]["application_credentials"], [])
        ringfort("user", "set-key", "ops", "--key", "new", *data)
        self.token("ops", "new")

    def test_the_operator_gets_back_in(self):
        cloud = Cloud().start()
        self.addCleanup(cloud.remove)
        data, old = ("--data", cloud.data), cloud.variables()["OS_PASSWORD"]
        self.assertIn("Revoke admin:admin too", ringfort("user", "revoke", "admin", *data).stdout)
        self.assertEqual(cloud.token("admin", old), 401)
        for name in ("admin", "admin:admin"):
            ringfort("user", "set-key", name, "--key", "a-new-password", *data)
        self.assertIn("a-new-password", (cloud.data / "clouds.yaml").read_text())
        for _ in range(2):
            eventually(lambda: ringfort("project", "list", *data, check=False).returncode == 0, "openrc works")
            ringfort("ls", *data)
            cloud.stop()
            cloud.start()

    def test_a_name_means_one_user(self):
        data = ("--data", self.store.data)
        self.assertEqual(self.store.ask("POST", "/v3/users", self.admin, {"user": {"name": "lab:dave"}})[0], 201)
        self.assertIn("has a user named", ringfort("user", "create", "lab:dave", *data, check=False).stderr)
        member = ("project", "create", "finance", "--member", "lab:dave", *data)
        self.assertIn("is not the store's user", ringfort(*member, check=False).stderr)
