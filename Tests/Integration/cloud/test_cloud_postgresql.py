"""OpenStack's services with their tables on a PostgreSQL server, which also goes away."""
# run.py: level=ci part=cloud

import json
import os
import signal
import subprocess
import threading
import time
import unittest
import unittest.mock

from identity_api import test_cloud_access
from cloud import test_cloud_commands
from identity_api import test_federation
from access import test_iam_projects
from identity_api import test_identity
from identity_api import test_identity_detours
from images import test_image_cache
from images import test_image_details
from images import test_image_stores
from images import test_images
from identity_api import test_ldap
from harness.postgresql import PASSWORD, PostgreSQL
from harness.mode import assert_faster, full_only
from harness.ringfort import BINARY, call, ringfort, ringfort_json
from harness.cloud import Cloud
from harness.waiting import eventually


class OnPostgreSQL:
    @classmethod
    def setUpClass(cls):
        cls.server = PostgreSQL()
        cls.addClassCleanup(cls.server.remove)
        cls.server.start()
        cls.enterClassContext(unittest.mock.patch.object(Cloud, "server", cls.server))
        super().setUpClass()


# `make test` runs the classes marked like this on SQLite only.
@full_only
class IdentityTests(OnPostgreSQL, test_identity.IdentityTests):
    """The same as with files."""


@full_only
class RestartTests(OnPostgreSQL, test_identity.RestartTests):
    """The same as with files."""


@full_only
class AccessTests(OnPostgreSQL, test_cloud_access.AccessTests):
    pass


@full_only
class ProjectIAMTests(OnPostgreSQL, test_iam_projects.ProjectTests):
    pass


@full_only
class DetourTests(OnPostgreSQL, test_identity_detours.DetourTests):
    pass


@full_only
class ImageTests(OnPostgreSQL, test_images.ImageTests):
    """The same as with files."""


@full_only
class CommandTests(OnPostgreSQL, test_cloud_commands.CommandTests):
    pass


@full_only
class FederationTests(OnPostgreSQL, test_federation.FederationTests):
    pass


@full_only
class DirectoryTests(OnPostgreSQL, test_ldap.MembershipTests):
    pass


@full_only
class ImageCacheTests(OnPostgreSQL, test_image_cache.ImageCacheTests):
    pass


@full_only
class ImageDetailTests(OnPostgreSQL, test_image_details.ImageDetailTests):
    pass


@full_only
class ImageStoreTests(OnPostgreSQL, test_image_stores.ImageStoreTests):
    pass


class Load:
    """Clients that make things, look at them and list them, until they are told to stop."""

    def __init__(self, store):
        self.store, self.token = store, store.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})
        # Users and images that were acknowledged; statuses of all answers with their times.
        self.users, self.images, self.statuses = [], [], []
        self.isOver = threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(number,)) for number in range(64)]
        for thread in self.threads:
            thread.start()

    def ask(self, method, path, body=None):
        headers = {"X-Auth-Token": self.token, "Content-Type": "application/json"}
        answer = call(self.store.cloud_port, method, path, json.dumps(body) if body else None, headers)
        self.statuses.append((time.monotonic(), answer.status))
        return answer.status, json.loads(answer.body) if answer.body else None

    def run(self, number):
        count = 0
        while not self.isOver.is_set():
            count += 1
            if number % 2:
                status, answer = self.ask("POST", "/identity/v3/users", {"user": {"name": f"u{number}-{count}"}})
                known, path = self.users, "/identity/v3/users"
                made = answer["user"]["id"] if status == 201 else None
            else:
                status, answer = self.ask("POST", "/image/v2/images", {"name": f"i{number}-{count}"})
                known, path = self.images, "/image/v2/images"
                made = answer["id"] if status == 201 else None
            if made:
                known.append(made)
            if known:
                self.ask("GET", f"{path}/{known[-1]}")
            self.ask("GET", f"{path}?limit=10")

    def stop(self):
        self.isOver.set()
        for thread in self.threads:
            thread.join()


class OutageTests(OnPostgreSQL, unittest.TestCase):
    def setUp(self):
        self.store = Cloud().start()
        self.addCleanup(self.store.remove)

    def test_nothing_is_lost_when_the_server_dies_under_load(self):
        load = Load(self.store)
        self.addCleanup(load.stop)

        def succeeds():
            began = time.monotonic()
            time.sleep(0.5)
            return all(status < 300 for moment, status in load.statuses if moment > began)

        for pause in (0, 1.5):
            eventually(succeeds, "requests succeed")
            self.server.kill()
            time.sleep(pause)
            if pause:
                # The store itself is well, and can't tell whose token it is.
                self.assertEqual(self.ask_store(load.token), 503)
                self.assertEqual(self.store.token(), 503)
            self.server.start()
        eventually(succeeds, "requests succeed again")
        load.stop()
        self.assertEqual({status for _, status in load.statuses}, {200, 201, 503})
        self.assertEqual(self.ask_store(load.token), 204)
        for path, known in (("/identity/v3/users", load.users), ("/image/v2/images", load.images)):
            self.assertGreater(len(known), 10)
            missing = [made for made in known if load.ask("GET", f"{path}/{made}")[0] != 200]
            self.assertEqual(missing, [])

    def ask_store(self, token):
        return call(self.store.port, "GET", "/v1/AUTH_admin", headers={"X-Auth-Token": token}).status

    def health(self):
        response = call(self.store.cloud_port, "GET", "/healthcheck")
        return response.status, response.body

    def test_a_server_that_hangs_stops_nobody_else(self):
        token = self.store.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})
        client = self.store.client()
        self.server.signal(signal.SIGSTOP)
        self.addCleanup(self.server.signal, signal.SIGCONT)
        eventually(lambda: self.ask_store(token) == 503, "nobody can tell whose token it is")
        began = time.monotonic()
        self.assertEqual([client("GET").status for _ in range(20)], [204] * 20)
        assert_faster(time.monotonic() - began, 5)
        self.assertEqual(self.store.ask("GET", "/v3/projects", token)[0], 503)
        eventually(lambda: self.health() == (503, b"database-unavailable"), "the cloud port reports it")
        self.assertEqual(call(self.store.port, "GET", "/healthcheck").status, 200)
        self.server.signal(signal.SIGCONT)
        eventually(lambda: self.health() == (200, b"OK"), "the cloud port is healthy again")
        eventually(lambda: self.ask_store(token) == 204, "the token is good again")
        self.assertEqual(self.store.ask("GET", "/v3/projects", token)[0], 200)

    def test_a_revoked_token_is_refused_whoever_revokes_it(self):
        token = self.store.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})
        self.assertEqual([self.ask_store(token) for _ in range(3)], [204] * 3)
        # As another process would.
        self.server.sql("UPDATE identity.user SET tokens_since = 9000000000; NOTIFY identity", self.store.database)
        eventually(lambda: self.ask_store(token) == 401, "the token is refused")

    def test_what_files_have_is_taken_over(self):
        with unittest.mock.patch.object(Cloud, "server", None):
            store = Cloud().start()
        self.addCleanup(store.remove)
        cloud = test_images.connect(store)
        cloud.identity.create_user(name="jane", password="secret")
        image = cloud.image.create_image("kept", data=b"twelve bytes", disk_format="raw", container_format="bare")
        store.stop()
        store.database = self.server.make_database()
        store.arguments += ["--cloud-database", self.server.url(store.database)]
        for count in (2, 3):
            store.start()
            self.assertIsInstance(store.token("jane", "secret"), str)
            cloud = test_images.connect(store)
            self.assertEqual(cloud.image.download_image(image.id).content, b"twelve bytes")
            cloud.image.delete_image(cloud.image.create_image("later"))
            self.assertEqual(store.count("images", "image"), count)
            store.stop()

    def test_the_store_starts_without_it(self):
        token = self.store.token(scope={"project": {"name": "admin", "domain": {"id": "default"}}})
        self.store.stop()
        self.server.kill()
        self.addCleanup(lambda: self.server.process.poll() is None or self.server.start())
        self.store.start()
        client = self.store.client()
        self.assertEqual([client("PUT", "/c").status, client("PUT", "/c/o", b"x").status], [201, 201])
        self.assertEqual(self.ask_store(token), 503)
        doctor = ringfort("doctor", "--json", "--data", self.store.data, check=False)
        self.assertEqual((doctor.returncode, json.loads(doctor.stdout)["cloud"]["check"]), (1, "database-unavailable"))
        self.assertNotIn(PASSWORD, doctor.stdout)
        # Also when nothing has changed, it stops as always.
        self.store.stop()
        self.store.start()
        self.server.start()
        eventually(lambda: self.ask_store(token) == 200, "the token is good")
        self.assertIsInstance(self.store.token(), str)
        eventually(lambda: ringfort_json("status", "--data", self.store.data)["cloud"]["ready"], "the cloud is ready")
        self.store.wait_for_log("have started", lines=100)

    def test_a_failed_start_closes_its_connections(self):
        def sql(statement):
            return self.server.sql(statement, "postgres")

        database = self.store.database
        self.store.stop()
        sql(f"ALTER DATABASE {database} CONNECTION LIMIT 6")
        self.store.start()
        self.store.wait_for_log("too many connections", lines=100)
        count = f"SELECT count(*) FROM pg_stat_activity WHERE datname = '{database}' AND backend_start < "
        count += f"'{sql('SELECT now()')}'"
        eventually(lambda: sql(count) == "0", "the connections of the first attempt are closed")
        sql(f"ALTER DATABASE {database} CONNECTION LIMIT -1")
        eventually(lambda: "have started" in self.store.tail(100), "the services start")

    def test_no_password_is_told(self):
        self.store.stop()
        self.server.sql("ALTER ROLE ringfort PASSWORD 'another'", "postgres")
        self.addCleanup(self.server.sql, f"ALTER ROLE ringfort PASSWORD '{PASSWORD}'", "postgres")
        # Whoever names a new database hears at once what is wrong with it.
        new = [argument.replace(f"/{self.store.database}", f"/{self.server.make_database()}") for argument in self.store.arguments]
        done = subprocess.run([BINARY, *new], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 1)
        self.assertIn("password authentication failed", done.stdout + done.stderr)
        self.assertNotIn("s%3A", done.stdout + done.stderr + self.store.tail(1000))
        # The right one comes from a file, and the address is remembered without any.
        secret = self.store.scratch / "pgpass"
        secret.write_text("*:*:*:ringfort:another\n")
        secret.chmod(0o600)
        place = self.store.arguments.index("--cloud-database") + 1
        self.store.arguments[place] = self.server.url(self.store.database, "") + f"?passfile={secret}"
        self.store.start().stop()
        del self.store.arguments[place - 1 : place + 1]
        self.store.start()
        self.assertIsInstance(self.store.token(), str)
        self.assertFalse(os.path.exists(self.store.data / "cloud/identity.db"))


if __name__ == "__main__":
    unittest.main()
