"""Database instances in real guests, and the engines' own clients. Call `isolation.enter()` first."""

import json
import os
import subprocess
import threading
import time

from harness.cloud_client import run_client
from harness.guests import BOOT_SECONDS, GuestAPI, GuestCloud
from harness.ringfort import ROOT, ringfort
from harness.waiting import eventually

IMAGES = ROOT / ".build/databases"
USER, PASSWORD, DATABASE = "app", "a-password-to-look-for", "shop"


class Client:
    """Runs an engine's command line client. The table `numbers` has the transactions that tests count."""

    def __init__(self, address, user=USER, password=PASSWORD, database=DATABASE, authority=None):
        """With the file of an authority, it demands TLS and verifies the certificate."""
        self.address, self.user, self.password, self.database = address, user, password, database
        self.authority = authority

    def start(self, **streams):
        command, variables = self.command()
        return subprocess.Popen(command, env={**os.environ, **variables}, stdin=subprocess.PIPE, text=True, **streams)

    def attempt(self, script, seconds=BOOT_SECONDS):
        """What the client prints, or None after an error."""
        with self.start(stdout=subprocess.PIPE, stderr=subprocess.PIPE) as client:
            try:
                output, errors = client.communicate(f"{script}\n", timeout=seconds)
            except subprocess.TimeoutExpired:
                client.kill()
                output, errors = "", "timed out"
        self.error = errors + output
        return None if client.returncode or errors or self.is_error(output) else output.strip()

    def __call__(self, script):
        output = self.attempt(script)
        assert output is not None, (script[:200], self.error)
        return output

    def wait(self):
        eventually(lambda: self.attempt(self.ping) == "1", "the client gets an answer", BOOT_SECONDS, pause=0.5)
        return self

    def numbers(self):
        return set(map(int, self(self.select).split()))

    def is_error(self, output):
        return False

    ping = "SELECT 1;"
    insert = "INSERT INTO numbers VALUES ({}) RETURNING 1;"
    select = "SELECT n FROM numbers;"


class PostgreSQL(Client):
    name, ram, root = "postgresql", 256, "root"
    schema = "CREATE TABLE numbers (n int); CREATE TABLE bulk (b text); ALTER TABLE bulk ALTER b SET STORAGE EXTERNAL;"

    def command(self):
        variables = {"PGHOST": self.address, "PGUSER": self.user, "PGPASSWORD": self.password}
        variables |= {"PGDATABASE": self.database, "PGCONNECT_TIMEOUT": "60", "PGCLIENTENCODING": "UTF8"}
        if self.authority:
            variables |= {"PGSSLMODE": "verify-full", "PGSSLROOTCERT": str(self.authority)}
        return ["psql", "-XAtqw", "-v", "ON_ERROR_STOP=1"], variables

    def add_mebibytes(self, count, seconds=BOOT_SECONDS):
        return self.attempt("INSERT INTO bulk VALUES (repeat('x', 1 << 20));\n" * count, seconds)

    def setting(self, name):
        return self(f"SELECT setting FROM pg_settings WHERE name = '{name}';")


class MariaDB(Client):
    name, ram, root = "mariadb", 384, "root"
    schema = "CREATE TABLE numbers (n int); CREATE TABLE bulk (b longblob);"

    def command(self):
        options = ["--no-defaults", "-NBnr", "--default-character-set=utf8mb4", "--connect-timeout=60"]
        options += [f"--ssl-ca={self.authority}", "--ssl-verify-server-cert"] if self.authority else ["--skip-ssl"]
        target = [f"--host={self.address}", f"--user={self.user}", f"--database={self.database}"]
        return ["mariadb", *options, "--skip-reconnect", *target], {"MYSQL_PWD": self.password}

    def add_mebibytes(self, count, seconds=BOOT_SECONDS):
        return self.attempt("INSERT INTO bulk VALUES (repeat('x', 1 << 20));\n" * count, seconds)

    def setting(self, name):
        return self(f"SELECT @@global.{name};")


class Redis(Client):
    name, ram, root = "redis", 256, "default"
    schema = ping = "ECHO 1"
    insert, select = "SADD numbers {}", "SMEMBERS numbers"

    def command(self):
        tls = ["--tls", "--cacert", self.authority, "-p", "6380"] if self.authority else []
        return ["redis-cli", *tls, "-h", self.address, "--user", self.user], {"REDISCLI_AUTH": self.password}

    def is_error(self, output):
        # The client exits with 0, and ends an error with an empty line.
        return output.endswith("\n\n")

    def add_mebibytes(self, count, seconds=BOOT_SECONDS):
        return self.attempt(f"APPEND bulk {'x' * (1 << 20)}\n" * count, seconds)

    def setting(self, name):
        """No user may run CONFIG GET."""
        if name == "databases":
            return str(self("".join(f"SELECT {number}\n" for number in range(64)) + self.ping).split().count("OK"))
        return dict(line.split(":") for line in self("INFO clients").split() if ":" in line)[name]


class Writer(threading.Thread):
    """Inserts numbers from `first` on, one transaction after the other, until it is stopped or one fails."""

    def __init__(self, client, first):
        super().__init__(daemon=True)
        self.insert, self.first = client.insert, first
        self.process = client.start(stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, bufsize=1)
        # When each transaction was acknowledged.
        self.times = []
        self.start()

    def run(self):
        try:
            while True:
                print(self.insert.format(self.first + len(self.times)), file=self.process.stdin)
                if self.process.stdout.readline() != "1\n":
                    return
                self.times.append(time.monotonic())
        except BrokenPipeError:
            return

    def acknowledged(self):
        return set(range(self.first, self.first + len(self.times)))

    def wait_for(self, more):
        count = len(self.times) + more
        eventually(lambda: len(self.times) >= count, "transactions are acknowledged", BOOT_SECONDS)
        return self

    def longest_pause(self):
        return max(later - earlier for earlier, later in zip(self.times, self.times[1:], strict=False))

    def stop(self):
        self.process.kill()
        self.join()
        self.process.communicate()
        return self.acknowledged()


class DatabaseCloud(GuestCloud):
    """A host with a routed network."""

    def open(self, *engines):
        self.api, self.flavors = GuestAPI(self.start(), self.cloud_port), {}
        self.network, self.public = self.api.routed_network()
        for engine in engines:
            self.register(engine)

    def register(self, engine):
        """Does what `make database-images` does."""
        subprocess.run([ROOT / "scripts/database-images/build", IMAGES, engine.name], check=True)
        ringfort("image", "register-databases", "--data", self.data, IMAGES, engine.name, timeout=BOOT_SECONDS)
        self.flavors[engine] = self.api.flavor(ram=engine.ram)

    def openstack(self, *arguments):
        done = run_client(("database", *arguments), {**os.environ, **self.variables()})
        assert done.returncode == 0, (arguments, done.stdout, done.stderr, self.tail())
        return json.loads(done.stdout) if "json" in arguments else done.stdout

    def path(self, rest):
        return f"/database/v1.0/{self.api.project}/{rest}"

    def trove(self, method, path, body=None):
        return self.api(method, self.path(path), body)

    def instance(self, instance):
        return self.trove("GET", f"instances/{instance}")["instance"]

    def begin(self, engine, *options, size=1):
        """Without options, the instance gets the usual user and database."""
        if not options:
            options = ("--users", f"{USER}:{PASSWORD}", *(() if engine is Redis else ("--databases", DATABASE)))
        if "--replica-of" not in options:
            options += ("--flavor", self.flavors[engine], "--size", size, "--datastore", engine.name)
        options += ("--nic", f"net-id={self.network}", "--is-public", "-f", "json")
        return self.openstack("instance", "create", engine.name, *options)["id"]

    def settle(self, instance, status="ACTIVE", health="HEALTHY"):
        def has_settled():
            shown = self.instance(instance)
            assert shown["status"] != "ERROR" or shown.get("server_id"), "the instance could not be created"
            return (shown["status"], shown["operating_status"]) == (status, health)

        try:
            eventually(has_settled, f"the instance is {status} and {health}", BOOT_SECONDS, pause=0.5)
        except AssertionError as error:
            shown = self.instance(instance)
            log = self.api.send("POST", f"servers/{shown.get('server_id')}/action", {"os-getConsoleOutput": {}})
            raise AssertionError(f"{error}\n{shown}\n{log.body[-3000:].decode()}\n{self.tail()}") from None
        return instance

    def client(self, engine, instance, **credentials):
        addresses = self.instance(instance)["addresses"]
        return engine(next(one["address"] for one in addresses if one["type"] == "public"), **credentials)

    def authority(self, instance):
        file = self.scratch / "databases-ca.pem"
        file.write_text(self.trove("GET", f"instances/{instance}/certificate")["certificate"]["pem"])
        return file

    def back_up(self, instance, *options):
        backup = self.openstack("backup", "create", "backup", "--instance", instance, *options, "-f", "json")["id"]

        def is_complete():
            shown = self.trove("GET", f"backups/{backup}")["backup"]
            assert shown["status"] != "FAILED", (shown, self.tail())
            return shown["status"] == "COMPLETED"

        eventually(is_complete, "the backup is complete", BOOT_SECONDS, pause=0.5)
        return backup

    def delete(self, instance):
        path = self.path(f"instances/{instance}")
        if self.api.status("GET", path) != 404:
            self.openstack("instance", "delete", instance)
            eventually(lambda: self.api.status("GET", path) == 404, "the instance is gone", BOOT_SECONDS, pause=0.5)
