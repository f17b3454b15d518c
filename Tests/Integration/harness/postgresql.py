"""A PostgreSQL server of Debian's on loopback, for as long as tests need it.

`python -m harness.postgresql COMMAND...` runs a command with `RINGFORT_TEST_DATABASE`, which names a database on such a server.
"""

import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from harness.ringfort import free_port

START_SECONDS = 60
# As nobody would want it in an address.
PASSWORD = "s:e/c@r%e#t"
ENCODED = "s%3Ae%2Fc%40r%25e%23t"


def await_state(process, states):
    """Waits until a process is gone, or in one of these states of /proc."""
    deadline = time.monotonic() + START_SECONDS
    try:
        while pathlib.Path(f"/proc/{process}/stat").read_text().rpartition(") ")[2][0] not in states:
            assert time.monotonic() < deadline, f"process {process} still runs"
            time.sleep(0.01)
    except (FileNotFoundError, ProcessLookupError):
        pass


class PostgreSQL:
    """Listens after `start`. Its databases belong to the user `ringfort`."""

    def __init__(self, host="127.0.0.1", connections=300):
        self.host, self.connections = host, connections
        self.scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-postgresql-"))
        self.port, self.process, self.databases = free_port(), None, 0
        self.programs = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: int(path.parent.name))
        # It refuses to run as root.
        self.prefix = []
        if os.geteuid() == 0:
            shutil.chown(self.scratch, "postgres", "postgres")
            self.prefix = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"]
        # Texts are sorted as people do it, unless a statement says otherwise.
        self.run("initdb", "-D", self.scratch / "data", "-U", "postgres", "--auth=trust", "--encoding=UTF8",
                 "--locale=C.UTF-8", "--locale-provider=icu", "--icu-locale=en", "--no-sync")
        (self.scratch / "data/pg_hba.conf").write_text("host all postgres 127.0.0.1/32 trust\nhost all all samenet scram-sha-256\n")

    def run(self, program, *arguments, **options):
        command = [*self.prefix, self.programs / program, *map(str, arguments)]
        done = subprocess.run(command, cwd="/", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
        if done.returncode != 0:
            raise AssertionError(f"{program}: {done.stdout}")
        return done.stdout

    def sql(self, statement, database):
        """The answer, with | between columns."""
        return self.run("psql", "-h", "127.0.0.1", "-p", self.port, "-U", "postgres", "-d", database, "-qAtc", statement).strip()

    def make_database(self):
        """The name of a new one."""
        self.databases += 1
        self.sql(f"CREATE DATABASE cloud{self.databases} OWNER ringfort", "postgres")
        return f"cloud{self.databases}"

    def url(self, database, password=f":{ENCODED}"):
        return f"postgresql://ringfort{password}@{self.host}:{self.port}/{database}"

    def start(self):
        """Returns when it answers."""
        is_new = self.process is None
        # What is killed is the process: the kernel keeps what it has written.
        options = ["-c", f"listen_addresses={','.join({'127.0.0.1', self.host})}", "-c", "unix_socket_directories=", "-c", "fsync=off", "-N", str(self.connections)]
        command = [*self.prefix, self.programs / "postgres", "-D", self.scratch / "data", "-p", str(self.port), *options]
        with open(self.scratch / "log", "a") as log:
            self.process = subprocess.Popen(command, cwd="/", stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        deadline = time.monotonic() + START_SECONDS
        while True:
            try:
                self.sql("SELECT 1", "postgres")
                break
            except AssertionError:
                if time.monotonic() > deadline or self.process.poll() is not None:
                    raise AssertionError((self.scratch / "log").read_text()) from None
                time.sleep(0.05)
        if is_new:
            self.sql(f"CREATE ROLE ringfort LOGIN PASSWORD '{PASSWORD}'", "postgres")
        return self

    def signal(self, number):
        """To it, and to the processes that it has for its clients."""
        if number in (signal.SIGKILL, signal.SIGSTOP):
            # Or it could start one more child after they have been listed.
            self.process.send_signal(signal.SIGSTOP)
            await_state(self.process.pid, "TZX")
        children = subprocess.run(["pgrep", "-P", str(self.process.pid)], capture_output=True, text=True).stdout.split()
        for process in [*map(int, children), self.process.pid]:
            try:
                os.kill(process, number)
            except ProcessLookupError:
                pass
        return children

    def kill(self):
        """Without a word to anybody."""
        # A new server refuses to start while a child of the old one has its shared memory.
        for child in self.signal(signal.SIGKILL):
            await_state(child, "ZX")
        self.process.wait(10)

    def remove(self):
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGQUIT)
            self.process.wait(30)
        shutil.rmtree(self.scratch, ignore_errors=True)


def main():
    server = PostgreSQL()
    try:
        server.start()
        done = subprocess.run(sys.argv[1:], env={**os.environ, "RINGFORT_TEST_DATABASE": server.url(server.make_database())})
        return done.returncode
    finally:
        server.remove()


if __name__ == "__main__":
    sys.exit(main())
