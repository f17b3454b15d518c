"""Runs the real `ringfort` binary for the tests and talks to it."""

import collections
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import random
import re
import secrets
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse

from harness.mode import IS_FULL

ROOT = pathlib.Path(__file__).resolve().parents[3]
BINARY = pathlib.Path(os.environ.get("RINGFORT", ROOT / ".build/release/ringfort"))
# OpenStack's client, out of the same virtual environment as this Python.
CLIENT = pathlib.Path(sys.executable).parent / "swift"
START_SECONDS = 60
# A stop waits for running requests this long at most (see `ringfort up --help`).
STOP_SECONDS = 30

# `run.py` gives each file that runs at the same time a range of its own. No port is handed out twice in a row.
PORT_RANGE = range(*map(int, os.environ.get("RINGFORT_TEST_PORTS", "12000-32000").split("-")))
PORTS = itertools.cycle(random.sample(PORT_RANGE, len(PORT_RANGE)))
# A compute host's tunnel takes this port whenever it is free.
TUNNEL_PORT = 16520

ACCOUNT_NUMBERS = itertools.count(1)

CRASH_SIGNALS = (signal.SIGILL, signal.SIGTRAP, signal.SIGSEGV, signal.SIGBUS, signal.SIGABRT)
# The logs of processes that crashed while no test waited for their end. Replicas can hide that, so `run.py` fails the file.
unnoticed_crashes = []

Response = collections.namedtuple("Response", "status headers body")


def free_port():
    """Below those that the system gives to connections: one of them could take the port before a server has it."""
    while True:
        port = next(PORTS)
        if port == TUNNEL_PORT:
            continue
        with socket.socket() as probe:
            try:
                probe.bind(("127.0.0.1", port))
                return port
            except OSError:
                continue


def ringfort(*arguments, check=True, timeout=60):
    """Runs a subcommand to its end."""
    done = subprocess.run([BINARY, *map(str, arguments)], capture_output=True, text=True, timeout=timeout)
    if check and done.returncode != 0:
        raise AssertionError(f"ringfort {' '.join(map(str, arguments))}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done


def ringfort_json(*arguments):
    return json.loads(ringfort(*arguments, "--json").stdout)


class Process:
    """A `ringfort` process that prints a line `ready ...` when it answers."""

    # What the command line begins with: another network namespace, for instance.
    prefix = ()
    # Another program than the one that is tested: that of an earlier commit.
    binary = BINARY
    # The credentials that `Store.own_account` replaces.
    account_variables = {}

    def __init__(self, arguments, directory, name):
        self.arguments, self.directory, self.name = [str(a) for a in arguments], pathlib.Path(directory), name
        self.process = None

    def start(self):
        self.out, self.log = self.directory / f"{self.name}.out", self.directory / f"{self.name}.log"
        with open(self.out, "w") as out, open(self.log, "a") as log:
            command = [*self.prefix, self.binary, *self.arguments]
            environment = {**self.huge_pages(), **os.environ}
            self.process = subprocess.Popen(command, stdout=out, stderr=log, stdin=subprocess.DEVNULL, env=environment)
        deadline = time.monotonic() + START_SECONDS
        while not any(line.startswith("ready") for line in self.out.read_text().splitlines()):
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.kill()
                raise AssertionError(f"{self.name} did not become ready:\n{self.out.read_text()}{self.tail()}")
            time.sleep(0.01)
        return self

    def huge_pages(self):
        """The variable for which a server would execute itself again, at a fifth of the cost of its start.

        It still does so in the long form, on another user's directory, and where a test starts it by other means.
        """
        data = self.arguments[self.arguments.index("--data") + 1] if "--data" in self.arguments else ""
        is_foreign = os.path.exists(data) and os.stat(data).st_uid != os.geteuid()
        return {} if IS_FULL or is_foreign else {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}

    def signal(self, number):
        """After SIGSTOP it returns when all threads stand still: on a busy machine some go on for a while."""
        self.process.send_signal(number)
        if number == signal.SIGSTOP and self.process.returncode is None:
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def wait(self, seconds=STOP_SECONDS + 5):
        return self.process.wait(seconds)

    def has_ended(self):
        if self.process is None or self.process.returncode is not None:
            return True
        if self.process.poll() is not None and -self.process.returncode in CRASH_SIGNALS:
            unnoticed_crashes.append(f"{self.name} has crashed:\n{self.tail(80) if self.log.exists() else ''}")
        return self.process.returncode is not None

    def stop(self):
        """A polite stop; the exit code."""
        if self.has_ended():
            return self.process and self.process.returncode
        self.signal(signal.SIGTERM)
        return self.wait()

    def kill(self):
        if not self.has_ended():
            self.signal(signal.SIGKILL)
            self.process.wait(10)

    def tail(self, lines=40):
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-lines:])

    def wait_for_log(self, text, seconds=10, lines=40):
        """A thread of its own writes the log, so a line may appear after its cause. `lines=0` searches all of it."""
        deadline = time.monotonic() + seconds
        while text not in self.tail(lines):
            assert time.monotonic() < deadline, f"the log lacks {text!r}:\n{self.tail()}"
            time.sleep(0.02)

    def resident_mib(self):
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(r"VmRSS:\s*(\d+)", status).group(1)) >> 10


class Store(Process):
    """`ringfort up` on a directory of its own."""

    def __init__(self, directory=None):
        self.scratch = pathlib.Path(directory or tempfile.mkdtemp(prefix="ringfort-"))
        self.data, self.port = self.scratch / "data", free_port()
        arguments = ["up", "--data", self.data, "--listen", "127.0.0.1", "--port", self.port, "--storage-port", 0]
        super().__init__(arguments, self.scratch, "up")
        self.clients = []

    def add_account(self, user, key):
        """The name of a new account, with a user who administers it."""
        name = f"account{next(ACCOUNT_NUMBERS)}"
        ringfort("user", "create", f"{name}:{user}", "--key", key, "--role", ".admin", "--data", self.data)
        return name

    @contextlib.contextmanager
    def own_account(self):
        """Within it, `credentials` and the clients made from them are those of a new account's owner."""
        key = secrets.token_hex(24)
        name = self.add_account("owner", key)
        self.account_variables = {
            **dict.fromkeys(("ST_USER", "AWS_ACCESS_KEY_ID"), f"{name}:owner"),
            **dict.fromkeys(("ST_KEY", "AWS_SECRET_ACCESS_KEY"), key),
            "OS_STORAGE_URL": self.credentials()["OS_STORAGE_URL"].removesuffix("admin") + name,
        }
        try:
            yield name
        finally:
            self.account_variables = {}

    def credentials(self):
        pairs = {}
        for line in (self.data / "credentials.env").read_text().splitlines():
            name, equals, value = line.removeprefix("export ").partition("=")
            if equals:
                pairs[name] = value.strip("'\"")
        return pairs | self.account_variables

    def client(self, user=None, key=None):
        """A signed-in user, that of `credentials` unless said; closed with the store."""
        facts = self.credentials()
        self.clients.append(Client(self.port, user or facts["ST_USER"], key or facts["ST_KEY"]))
        return self.clients[-1]

    def remove(self):
        for client in self.clients:
            client.close()
        self.kill()
        shutil.rmtree(self.scratch, ignore_errors=True)


def sign_in(port, user, key):
    """The answer of v1 authentication."""
    return call(port, "GET", "/auth/v1.0", headers={"X-Auth-User": user, "X-Auth-Key": key})


def call(port, method, path, body=None, headers=None, timeout=60, host="127.0.0.1"):
    connection = http.client.HTTPConnection(host, port, timeout=timeout)
    try:
        connection.request(method, path, body, headers or {})
        answer = connection.getresponse()
        return Response(answer.status, answer.headers, answer.read())
    finally:
        connection.close()


class Client:
    """A signed-in user with a kept connection. Paths are below the account and already percent-encoded."""

    def __init__(self, port, user, key):
        answer = sign_in(port, user, key)
        if answer.status not in (200, 204):
            raise AssertionError(f"sign in as {user}: {answer.status}")
        self.port, self.token = port, answer.headers["X-Auth-Token"]
        self.account = urllib.parse.urlsplit(answer.headers["X-Storage-Url"]).path
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)

    def __call__(self, method, path="", body=None, headers=None):
        headers = {"X-Auth-Token": self.token, **(headers or {})}
        try:
            self.connection.request(method, self.account + path, body, headers)
            answer = self.connection.getresponse()
            return Response(answer.status, answer.headers, answer.read())
        except Exception:
            self.connection.close()
            raise

    def names(self, path, query=""):
        answer = self("GET", f"{path}?format=json&{query}")
        return [row.get("name", row.get("subdir")) for row in json.loads(answer.body)]

    def close(self):
        self.connection.close()


class StoreTestCase(unittest.TestCase):
    """Tests of one class share a running store. Each has its own `account`, with a `container` in it."""

    # For tests of the administrator, and of what acts as them, such as the object commands with `--data`.
    uses_admin_account = False

    @classmethod
    def setUpClass(cls):
        cls.store = Store()
        cls.addClassCleanup(cls.store.remove)
        cls.store.start()

    def setUp(self):
        self.account = "admin" if self.uses_admin_account else self.enterContext(self.store.own_account())
        self.connect()
        self.container = self.make_container()

    def connect(self):
        self.client = self.store.client()
        self.addCleanup(self.client.close)

    def make_container(self):
        container = "/c-" + self.id().rsplit(".", 1)[1]
        self.assertEqual(self.client("PUT", container).status, 201)
        return container

    def tearDown(self):
        self.assertIsNone(self.store.process.poll(), "the store went away:\n" + self.store.tail())
        self.assertEqual(call(self.store.port, "GET", "/healthcheck").status, 200)
