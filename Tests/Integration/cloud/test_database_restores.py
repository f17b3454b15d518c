"""A database's certificate and archive, and its restores in place and from the trash, with simulated guests."""
# run.py: level=test part=cloud

import base64
import functools
import json
import os
import subprocess

from harness import ringfort
from harness.compute_api import DEADLINE_SECONDS
from harness.dashboard_client import Visitor
from harness.database_api import SECURE, refuse
from harness.waiting import eventually

from cloud.test_databases import DatabaseTestCase, setUpModule  # noqa: F401


class ArchiveTests(DatabaseTestCase):
    variables = ("RINGFORT_TEST_METERING=1",)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin.register(SECURE)

    def command(self, *words):
        """Runs `ringfort` as the test's user."""
        name = self.user.cloud.name
        own = {**self.store.variables(), "OS_USERNAME": name, "OS_PROJECT_NAME": name, "OS_PASSWORD": "secret"}
        return subprocess.run([ringfort.BINARY, *words], env={**os.environ, **own}, capture_output=True, text=True)

    def test_a_deleted_instance_comes_back_from_the_trash(self):
        instance = self.user.create(datastore="secure", name="shop", access={"allowed_cidrs": ["10.1.0.0/25"]})
        before = self.admin.show(instance)
        self.user.remove(instance)
        self.assertIn(f"{before['ip'][0]}, if it is still free", self.command("trash", "show", "shop").stdout)

        self.agents.overrides = {"prepare": refuse("invalid", "Not today.")}
        failed = self.command("trash", "restore", "shop")
        self.assertEqual(failed.returncode, 1, failed.stdout)
        self.assertIn("Not today. It is still in the trash.", failed.stderr)

        self.agents.overrides = {}
        done = self.command("trash", "restore", "shop")
        self.assertEqual(done.stdout, f"Restored the database shop ({instance}).\n", done.stderr)
        after, kept = self.admin.show(instance), ("status", "ip", "volume_id", "access")
        self.assertEqual([after[field] for field in kept], [before[field] for field in kept])
        self.assertEqual([self.agent(instance).given["address"]], before["ip"])
        self.assertEqual(json.loads(self.command("trash", "list", "--json").stdout)["items"], [])

        self.user.remove(instance)
        self.user.cloud.neutron("port", network_id=self.network, fixed_ips=[{"ip_address": before["ip"][0]}])
        said = self.command("trash", "restore", "shop").stdout
        self.assertIn(f"so it gets another.\nIt is now at {self.user.show(instance)['ip'][0]}.", said)

    def test_a_certificate_an_archive_and_a_restore_in_place(self):
        instance = self.user.create(datastore="secure", name="shop")
        agent, shown = self.agent(instance), self.user.show(instance)
        address, name = shown["ip"][0], self.user.cloud.name
        self.assertEqual(shown["tls"], {"port": 4002, "connection": f"secure://USER@{address}:4002"})
        self.assertEqual(agent.given["address"], address)
        command = functools.partial(self.command, "database")
        authority = self.store.scratch / "ca.pem"
        authority.write_text(command("certificate", "shop").stdout)
        verify = ["openssl", "verify", "-CAfile", authority, "-purpose", "sslserver", "-verify_ip", address]
        subprocess.run(verify, input=agent.given["certificate"].encode(), check=True, capture_output=True)

        self.user.wait(instance, lambda one: "restorable_from" in one["archive"])
        files = {"01": base64.b64encode(b"a $ecret row" * 15_800).decode(), "02": "AAAA"}
        agent.outbox.update(files)
        self.assertIn("can be restored to a time from", command("restore", "shop", "--to", "1d ago").stderr)
        done = command("restore", "shop", "--to", "latest", "--json")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual((json.loads(done.stdout)["ip"], self.agent(instance).inbox), ([address], files))
        self.assert_password_is_not_kept()
        for path in (self.store.log, *self.store.data.glob("cloud/*.db*")):
            self.assertNotIn(agent.given["key"].splitlines()[1].encode(), path.read_bytes(), path)

        self.agent(instance).logs["error"] = "<b>checkpoint"
        visitor = Visitor(self.store.cloud_port)
        visitor.submit(visitor.get("/dashboard/"), user=name, password="secret")
        for tab, text in (("summary", f"secure://USER@{address}"), ("metrics", "CPU"), ("log", "<b>checkpoint")):
            self.assertIn(text, visitor.get("/dashboard/database-instances", id=instance, tab=tab).text)
        self.assertIsInstance(self.user("GET", f"instances/{instance}/metrics/disk-read?granularity=60"), list)

        def billed():
            lines = self.admin("GET", "/metric/v1/usage?all_projects=true")["usage"]
            return [(one["project_id"], one["unit"]) for one in lines if one["item"] == "database_archive"]

        self.assertEqual(eventually(billed, "the log is billed", DEADLINE_SECONDS), [(self.user.project, "GiB-hours")])
        self.assertEqual(command("archive", "shop", "--days", "0").returncode, 0)
        self.user.wait(instance, lambda _: not self.agent(instance).given["archives"])
