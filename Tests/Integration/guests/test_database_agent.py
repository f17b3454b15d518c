"""TLS, the primary's address and the log archive, with the images' agent and engines as plain processes."""
# run.py: level=test-all part=engines

import base64
import itertools
import pathlib
import shutil
import tempfile
import time
import unittest

from harness import isolation
from harness.database_chroots import PREFIX, SECONDS, Machine, make_bridge, run
from harness.database_guests import DATABASE, PASSWORD, USER, MariaDB, PostgreSQL, Redis
from harness.guest_channel import AgentError
from harness.mode import IS_FULL, assert_faster
from harness.waiting import eventually

ENDPOINTS = (f"{PREFIX}.{number}" for number in itertools.count(200))
SERIALS = itertools.count(1)
# The engines would size themselves for this machine.
SETTINGS = {PostgreSQL: {"shared_buffers": 2048}, MariaDB: {"innodb_buffer_pool_size": 32 << 20}, Redis: {}}


def setUpModule():
    if not IS_FULL:
        raise unittest.SkipTest("only the long form builds the images")
    global scratch
    isolation.enter()
    make_bridge()
    scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-agent-"))
    unittest.addModuleCleanup(shutil.rmtree, scratch)


class Authority:
    def __init__(self):
        self.file = scratch / f"authority{next(SERIALS)}.pem"
        self.issue(self.file, "/CN=authority")

    @staticmethod
    def issue(file, subject, *options):
        key = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-noenc", "-keyout", f"{file}.key")
        run("openssl", "req", "-x509", *key, "-subj", subject, "-out", file, *options)

    def provision(self, address, archives=False):
        file = scratch / f"certificate{next(SERIALS)}.pem"
        extensions = ("-addext", f"subjectAltName=IP:{address}", "-addext", "basicConstraints=CA:FALSE")
        self.issue(file, "/CN=Ringfort", "-CA", self.file, "-CAkey", f"{self.file}.key", *extensions)
        identity = {"certificate": file.read_text(), "key": pathlib.Path(f"{file}.key").read_text()}
        return {"label": file.name, "address": address, "archives": archives, **identity}


class AgentTestCase(unittest.TestCase):
    engine = PostgreSQL

    def setUp(self):
        self.authority, self.endpoint = Authority(), next(ENDPOINTS)

    def machine(self, copy=None, mebibytes=1024, **arguments):
        machine = Machine(self.engine.name, scratch, copy, mebibytes)
        self.addCleanup(machine.remove)
        machine("prepare", volume_id=machine.volume_id, settings=SETTINGS[self.engine], **arguments)
        return machine

    def primary(self, **arguments):
        machine = self.machine(source="empty", **arguments)
        machine.settle()
        databases = [] if self.engine is Redis else [{"name": DATABASE}]
        if databases:
            machine("create_databases", databases=databases)
        machine("create_users", users=[{"name": USER, "password": PASSWORD, "databases": databases}])
        self.engine(machine.address)(self.engine.schema)
        return machine


class EngineTests:
    def secure(self, authority=None, address=None):
        return self.engine(address or self.endpoint, authority=(authority or self.authority).file)

    def test_clients_verify_a_certificate_that_is_renewed_without_a_restart(self):
        first = self.authority.provision(self.endpoint)
        machine = self.primary(provision=first)
        self.secure().wait()(self.engine.insert.format(1))
        other = Authority()
        for client in (self.secure(other), self.secure(address=machine.address)):
            # redis-cli checks the authority, but no names.
            if client.address == self.endpoint or self.engine is not Redis:
                self.assertIsNone(client.attempt(client.ping), client.address)
        second = other.provision(self.endpoint)
        machine("provision", **second)
        self.secure(other).wait()
        self.assertIsNone(self.secure().attempt(self.engine.ping))
        self.assertNotIn("restart begins", machine.logs())
        for provision in (first, second):
            self.assertNotIn(provision["key"].splitlines()[1], machine.logs() + str(machine("status")))
        machine.power_off()
        machine.boot()
        self.assertEqual(machine.settle()["provision"], second["label"])
        self.assertEqual(self.secure(other).wait().numbers(), {1})

    def test_an_instance_of_1_0_gets_tls_and_its_address_follows_a_promotion(self):
        primary = self.primary()
        self.assertIsNone(self.secure(address=primary.address).attempt(self.engine.ping))
        primary("provision", **self.authority.provision(self.endpoint))
        self.secure().wait()(self.engine.insert.format(1))
        primary.settle()
        provision = self.authority.provision(self.endpoint)
        replica = self.machine(primary.snapshot(), source="replica", primary=primary.address, provision=provision)
        replica.wait(lambda status: (status["replication"] or {}).get("connected"), "the replica connects")
        self.secure()(self.engine.insert.format(2))
        primary("demote")
        position = primary.settle()["replication"]["position"]
        eventually(lambda: replica("has_reached", position=position)["reached"], "the replica catches up")
        replica("promote")
        replica.settle()
        primary.power_off()
        self.secure().wait()(self.engine.insert.format(3))
        self.assertEqual(self.secure().numbers(), {1, 2, 3})


class PostgreSQLTests(EngineTests, AgentTestCase):
    engine = PostgreSQL


class MariaDBTests(EngineTests, AgentTestCase):
    engine = MariaDB

    def test_a_replica_connects_with_tls(self):
        primary = self.primary()
        primary("provision", **self.authority.provision(self.endpoint))
        self.secure().wait()
        primary.settle()

        def handshakes():
            return int(MariaDB(primary.address)("SHOW GLOBAL STATUS LIKE 'Ssl_finished_accepts';").split()[-1])

        before = handshakes()
        replica = self.machine(primary.snapshot(), source="replica", primary=primary.address)
        replica.wait(lambda status: (status["replication"] or {}).get("connected"), "the replica connects")
        self.assertGreater(handshakes(), before)


class RedisTests(EngineTests, AgentTestCase):
    engine = Redis


class ArchiveTests(AgentTestCase):
    """The tests do the service's part."""

    def start(self, **arguments):
        self.source = self.primary(provision=self.authority.provision(self.endpoint, archives=True), **arguments)
        self.client, self.files = PostgreSQL(self.source.address), []
        self.label = self.source("status")["archive"]["label"]

    def now(self):
        return int(self.client("SELECT (extract(epoch FROM now()) * 1000)::bigint + 1;"))

    def fetch(self):
        while self.source("status")["archive"]["pending"]:
            part = self.source("read_archive")
            file, data = {"label": part["label"], "name": part["name"]}, base64.b64decode(part["data"])
            while part["more"]:
                part = self.source("read_archive", offset=len(data), **file)
                data += base64.b64decode(part["data"])
            self.files.append((file["name"], data))
            self.key = part["key"]
            self.source("drop_archive", **file)

    def archive_until(self, moment):
        self.source.wait(lambda status: self.fetch() or (status["archive"]["until"] or 0) >= moment, "it is archived")

    def restore(self, base, moment, files):
        """Returns when the engine runs, or has exited twice."""
        machine = self.machine(base, source="backup", recovery={"label": self.label, "first": 0, "time": moment})

        def feed():
            if machine("status")["state"] == "running" or machine.logs().count("The engine has exited") > 1:
                return True
            try:
                wanted = machine("get_recovery")
                self.assertEqual(wanted["key"], self.key)
                if (number := wanted["number"]) == len(files):
                    machine("write_recovery", number=number)
                elif number is not None:
                    name, data = files[number]
                    for offset in range(0, len(data), 100_000):
                        text, more = base64.b64encode(data[offset:][:100_000]).decode(), len(data) > offset + 100_000
                        machine("write_recovery", number=number, name=name, offset=offset, data=text, more=more)
            except AgentError as error:
                self.assertEqual(error.code, "not_found")
            return False

        eventually(feed, "the log is replayed", SECONDS, pause=0.05)
        return machine

    def restored(self, base, moment, files):
        machine = self.restore(base, moment, files)
        machine.settle()
        return PostgreSQL(machine.address)

    def test_a_dropped_table_comes_back_and_a_lost_volume_costs_under_a_minute(self):
        self.start()
        self.client("INSERT INTO numbers VALUES (1);")
        base = self.source.snapshot()
        # More files than the inbox holds, of several parts each.
        self.client("INSERT INTO bulk SELECT repeat(md5(n::text), 30) FROM generate_series(1, 30000) n;")
        self.client("INSERT INTO numbers VALUES (2);")
        before = self.now()
        self.client("SELECT pg_sleep(0.01); DROP TABLE numbers; CREATE TABLE numbers AS SELECT 3 AS n;")
        last, committed = self.now(), time.monotonic()
        self.archive_until(last)
        # The service looks every ten seconds.
        assert_faster(time.monotonic() - committed + 10, 60, "the last commit is archived")
        # An idle database is known to be complete without further files.
        count, idle = len(self.files), self.now()
        self.archive_until(idle)
        self.assertEqual(len(self.files), count)
        self.source.power_off()

        client = self.restored(base, before, self.files)
        self.assertEqual((client.numbers(), client("SELECT count(*) FROM bulk;")), ({1, 2}, "30000"))
        client("INSERT INTO numbers VALUES (4);")
        # No commit follows these times.
        for moment in (idle, None):
            self.assertEqual(self.restored(base, moment, self.files).numbers(), {3})

        name, data = self.files[-2]
        for damaged in ([], [(name, data[: len(data) // 2])]):
            machine = self.restore(base, None, [*self.files[:-2], *damaged, self.files[-1]])
            self.assertNotEqual(machine("status")["state"], "running")
            self.assertIsNone(PostgreSQL(machine.address).attempt(PostgreSQL.ping))

    def test_a_log_that_nobody_fetches_does_not_fill_the_volume(self):
        self.start(mebibytes=200)
        self.client(
            "INSERT INTO bulk SELECT string_agg(md5(random()::text), '') FROM generate_series(1, 1300000) n"
            " GROUP BY n / 1000;"
        )
        self.source.wait(lambda status: status["archive"]["label"] != self.label, "another archive begins")
        self.label = self.source("status")["archive"]["label"]
        base = self.source.snapshot()
        self.client("INSERT INTO numbers VALUES (1);")
        self.archive_until(self.now())
        self.assertEqual(self.restored(base, None, self.files).numbers(), {1})


if __name__ == "__main__":
    unittest.main()
