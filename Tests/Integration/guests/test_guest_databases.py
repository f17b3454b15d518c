"""Database instances in real guests, through python-troveclient and the engines' own clients."""
# run.py: level=test-all part=engines alone=always

import itertools
import subprocess
import unittest
import urllib.parse

from harness import isolation
from harness.database_guests import DATABASE, PASSWORD, DatabaseCloud, MariaDB, PostgreSQL, Redis, Writer
from harness.guests import BOOT_SECONDS, kill_recorded
from harness.mode import IS_FULL, assert_faster
from harness.ringfort import ringfort
from harness.waiting import eventually

# Each writer has its own range of numbers.
FIRST_NUMBERS = itertools.count(1_000_000, 1_000_000)


def setUpModule():
    if not IS_FULL:
        raise unittest.SkipTest("only the long form builds the images")
    global cloud
    isolation.enter()
    cloud = DatabaseCloud()
    unittest.addModuleCleanup(cloud.remove)
    cloud.open()


def host_files(pattern):
    files = list((cloud.data / "hypervisor").glob(pattern))
    assert files, pattern
    return files


class FirstQueryTests(unittest.TestCase):
    def test_redis_from_create_to_a_query(self):
        cloud.register(Redis)
        instance = cloud.settle(cloud.begin(Redis))
        client = cloud.client(Redis, instance).wait()
        self.assertEqual(client("SET greeting hello\nGET greeting").split(), ["OK", "hello"])
        secure = cloud.client(Redis, instance, authority=cloud.authority(instance))
        self.assertEqual(secure("GET greeting"), "hello")
        self.assertIsNone(cloud.client(Redis, instance, password="wrong").attempt("GET greeting"))
        self.assertEqual([user["Name"] for user in cloud.openstack("user", "list", instance, "-f", "json")], ["app"])
        logs = [*host_files("lib/ringfort/*/console.log"), *host_files("log/qemu/*.log"), cloud.log]
        for file in [*logs, cloud.data / "cloud/databases.db", *cloud.data.glob("cloud/*.db-wal")]:
            self.assertNotIn(PASSWORD.encode(), file.read_bytes(), file)
            self.assertNotIn(b"PRIVATE KEY", file.read_bytes(), file)
        cloud.delete(instance)


class EngineTests:
    """The tests of an engine share one instance. Each leaves it healthy."""

    @classmethod
    def setUpClass(cls):
        cloud.register(cls.engine)
        cls.instance = cloud.settle(cloud.begin(cls.engine))
        cls.addClassCleanup(lambda: cloud.delete(cls.instance))
        cloud.client(cls.engine, cls.instance).wait()(cls.engine.schema)

    def client(self, instance=None, **credentials):
        instance = instance or self.instance
        return cloud.client(self.engine, instance, authority=cloud.authority(instance), **credentials)

    def writer(self):
        writer = Writer(self.client(), next(FIRST_NUMBERS))
        self.addCleanup(writer.process.kill)
        return writer.wait_for(20)

    def assert_has(self, numbers, instance=None):
        self.assertEqual(numbers - self.client(instance).wait().numbers(), set())

    def wait_for_report(self):
        """Until the guest's next report, the status can be that from before a crash."""

        def reported_at():
            shown = cloud.instance(self.instance)
            self.assertNotEqual(shown["status"], "ERROR", "a guest that boots is no error")
            return shown["service_status_updated"]

        last = reported_at()
        eventually(lambda: reported_at() != last, "the guest reports", BOOT_SECONDS, pause=0.5)

    def root(self):
        cloud.openstack("root", "enable", self.instance, "--root_password", "secret")
        return self.client(user=self.engine.root, password="secret")

    def test_a_backup_under_load_outlives_its_instance(self):
        writer = self.writer()
        first = cloud.back_up(self.instance)
        before = writer.wait_for(20).acknowledged()
        cloud.settle(self.instance)
        second = cloud.back_up(self.instance, "--parent", first)
        writer.wait_for(20).stop()
        addresses = cloud.instance(self.instance)["ip"]
        cloud.delete(cloud.settle(self.instance))
        type(self).instance = cloud.settle(cloud.begin(self.engine, "--backup", second))
        self.assertEqual(cloud.instance(self.instance)["ip"], addresses)
        self.assert_has(before)
        self.writer().stop()
        assert_faster(writer.longest_pause(), 1, "the longest pause of the writes")

    def test_a_killed_guest_or_host_keeps_every_transaction(self):
        server = cloud.instance(self.instance)["server_id"]
        for is_host in (False, True):
            writer = self.writer()
            if is_host:
                cloud.kill()
            kill_recorded(*host_files(f"run/qemu/ringfort-{server}.pid"))
            if is_host:
                for pid_file in host_files(f"lib/ringfort/{server}/private/*.pid") + host_files("*.pid"):
                    kill_recorded(pid_file)
                host_files("run/boot")[0].write_text("an earlier boot")
                cloud.start()
            written = writer.stop()
            self.wait_for_report()
            self.assert_has(written)
            cloud.settle(self.instance)

    def test_the_agent_is_reached_after_a_restart_of_the_node(self):
        cloud.stop()
        cloud.start()
        users = cloud.openstack("user", "list", cloud.settle(self.instance), "-f", "json")
        self.assertIn("app", [user["Name"] for user in users])

    def test_a_replica_catches_up_and_is_promoted(self):
        primary, writer = self.instance, self.writer()
        replica = cloud.settle(cloud.begin(self.engine, "--replica-of", primary))
        written = writer.wait_for(20).acknowledged()
        copy = self.client(replica).wait()
        eventually(lambda: written <= copy.numbers(), "the replica catches up", BOOT_SECONDS, pause=1)
        self.assertIsNone(copy.attempt(self.engine.insert.format(1)))
        user = {"name": "late", "password": "secret"}
        cloud.trove("POST", f"instances/{primary}/users", {"users": [user]})

        client = self.client(primary)
        cloud.openstack("instance", "promote", replica)
        for instance in (replica, primary):
            cloud.settle(instance)
        # A promotion that is given up, because the replica is too slow, leaves both as they were.
        self.assertNotIn("replica_of", cloud.instance(replica))
        type(self).instance = replica
        self.assert_has(writer.stop())
        self.assertEqual(client.address, self.client().address)
        cloud.trove("GET", f"instances/{replica}/users/late")
        written, former = self.writer().stop(), self.client(primary).wait()
        eventually(lambda: written <= former.numbers(), "the former primary follows", BOOT_SECONDS, pause=1)
        self.assertIsNone(former.attempt(self.engine.insert.format(2)))

        cloud.openstack("instance", "detach", primary)
        cloud.settle(primary)
        former(self.engine.insert.format(3))
        self.assertNotIn(3, self.client().numbers())
        cloud.delete(primary)

    def test_names_and_passwords_stay_text(self):
        name, password = "é'\"`;--$(id)\\%s#", "'; DROP USER app; -- \"\\ $(reboot) é"
        database, base = name.replace("\\", "_"), f"instances/{self.instance}"
        grants = [] if self.engine is Redis else [{"name": database}]
        if grants:
            cloud.trove("POST", f"{base}/databases", {"databases": grants})
        cloud.trove("POST", f"{base}/users", {"users": [{"name": name, "password": password, "databases": grants}]})
        cloud.openstack("instance", "restart", self.instance)
        cloud.settle(self.instance)
        client = self.client(user=name, password=password, database=database)
        client(self.engine.schema)
        users = {user["name"]: user["databases"] for user in cloud.trove("GET", f"{base}/users")["users"]}
        self.assertEqual(users[name], grants)
        self.assertIn("app", users)
        if grants:
            self.assertIsNone(self.client(user=name, password=password, database=DATABASE).attempt(client.ping))
        path = f"{base}/users/{urllib.parse.quote(name, safe='')}"
        cloud.trove("PUT", path, {"user": {"password": password * 2}})
        self.assertIsNone(client.attempt(client.ping))
        client.password *= 2
        client(client.ping)
        cloud.trove("DELETE", path)
        self.assertIsNone(client.attempt(client.ping))

    def test_settings_root_and_logs(self):
        root, (dynamic, static) = self.root(), self.settings
        group = {"name": "group", "datastore": {"type": self.engine.name}, "values": dict([dynamic, static])}
        group = cloud.trove("POST", "configurations", {"configuration": group})["configuration"]["id"]
        cloud.openstack("configuration", "attach", self.instance, group)
        cloud.settle(self.instance, "RESTART_REQUIRED")
        self.assertEqual(root.setting(dynamic[0]), str(dynamic[1]))
        cloud.openstack("instance", "restart", self.instance)
        cloud.settle(self.instance)
        for name, value in (dynamic, static):
            self.assertEqual(root.setting(name), str(value))
        cloud.openstack("root", "disable", self.instance)
        self.assertIsNone(root.attempt(root.ping))
        log = cloud.trove("POST", f"instances/{self.instance}/log", {"name": "error", "publish": True})["log"]
        self.assertGreater(log["published"], 0)

    def test_a_full_volume_is_cured_by_a_resize(self):
        written = self.writer().stop()
        self.add_ballast(free_mebibytes=40)

        def is_full():
            self.client().add_mebibytes(4, seconds=30)
            return "full" in cloud.instance(self.instance).get("fault", {}).get("message", "")

        eventually(is_full, "the instance shows that its volume is full", BOOT_SECONDS)
        self.client().add_mebibytes(40, seconds=30)
        cloud.openstack("instance", "resize", "volume", self.instance, 2)
        self.assertEqual(cloud.instance(cloud.settle(self.instance))["volume"]["size"], 2)
        self.assert_has(written)
        self.assertIsNotNone(self.client().add_mebibytes(4))

    def add_ballast(self, free_mebibytes):
        """Allocates most of the volume to a file, because an emulated guest takes minutes to write a gibibyte."""
        shown = cloud.instance(self.instance)
        cloud.trove("POST", f"mgmt/instances/{self.instance}/action", {"stop": {}})
        cloud.settle(self.instance, "SHUTDOWN", "SHUTDOWN")
        copy, export = cloud.scratch / "volume.raw", f"nbd+unix:///?socket={shown['volume_id']}.nbd"

        def run(*command):
            (directory,) = host_files(f"lib/ringfort/{shown['server_id']}")
            return subprocess.run(command, cwd=directory, check=True, capture_output=True, text=True).stdout

        run("nbdcopy", export, copy)
        sizes = dict(line.split(":", 1) for line in run("dumpe2fs", "-h", copy).splitlines() if ":" in line)
        # ext4 keeps 16 MiB for its own use.
        blocks = int(sizes["Free blocks"]) - int(sizes["Reserved block count"]) - (free_mebibytes + 16) * 256
        for command in (
            "write /dev/null ballast",
            f"fallocate ballast 0 {blocks}",
            f"sif ballast size {blocks + 1 << 12}",
        ):
            run("debugfs", "-w", "-R", command, copy)
        run("nbdcopy", "--flush", copy, export)
        copy.unlink()
        cloud.openstack("instance", "restart", self.instance)
        cloud.settle(self.instance)


class PostgreSQLTests(EngineTests, unittest.TestCase):
    engine, settings = PostgreSQL, [("log_line_prefix", "'; \\ \"# %m"), ("max_connections", 77)]

    def test_a_dropped_table_comes_back(self):
        eventually(lambda: "restorable_from" in cloud.instance(self.instance)["archive"], "a base", BOOT_SECONDS)
        written, client = self.writer().stop(), self.client()
        before = client("""SELECT to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');""")
        client("SELECT pg_sleep(1); DROP TABLE numbers;")
        ringfort("database", "restore", self.instance, "--to", before, "--data", cloud.data, timeout=2 * BOOT_SECONDS)
        self.assertLessEqual(written, client.wait().numbers())


class MariaDBTests(EngineTests, unittest.TestCase):
    engine, settings = MariaDB, [("max_connections", 77), ("innodb_log_file_size", 16 << 20)]


class RedisTests(EngineTests, unittest.TestCase):
    engine, settings = Redis, [("maxclients", 77), ("databases", 32)]

    def test_a_restore_keeps_a_setting_that_its_data_needs(self):
        group = {"name": "many", "datastore": {"type": "redis"}, "values": {"databases": 40}}
        group = cloud.trove("POST", "configurations", {"configuration": group})["configuration"]["id"]
        original = cloud.settle(cloud.begin(Redis, "--configuration", group, "--users", f"app:{PASSWORD}"))
        self.client(original).wait()("SELECT 39\nSET key value")
        backup = cloud.back_up(original)
        cloud.delete(cloud.settle(original))
        restored = cloud.settle(cloud.begin(Redis, "--backup", backup))
        self.assertEqual(self.client(restored).wait()("DBSIZE\nSELECT 39\nGET key").split(), ["0", "OK", "value"])
        cloud.delete(restored)


if __name__ == "__main__":
    unittest.main()
