"""scripts/build with a pretended compiler, and what the development build must not weaken."""
# run.py: level=test part=store

import contextlib
import json
import os
import pathlib
import platform
import re
import runpy
import sqlite3
import subprocess
import sys
import tempfile
import unittest

from cryptography.fernet import Fernet
from harness.ringfort import ROOT, Store, free_port

BUILD = runpy.run_path(str(ROOT / "scripts/build"))
GIB = 1 << 30


class ProgressTests(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.root / f".build/dev/{platform.machine()}-unknown-linux-gnu/release"
        self.write("scripts/build", (ROOT / "scripts/build").read_text())
        self.write(self.output / "Modules/Proxy.swiftmodule", "")
        needs = {"Main": ["Proxy", "Ring", "CZlib"], "Proxy": ["Ring"], "RingTests": ["Ring"], "Ring": []}
        commands = {
            name: {"moduleName": name, "sources": [str(self.write(name, ""))], "tempsPath": str(self.output / name)}
            for name in needs
        }
        description = {"swiftCommands": commands, "targetDependencyMap": needs}
        self.write(self.output / "description.json", json.dumps(description))

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def build(self, goal, *lines, version="Swift version 6.3.1", status=0):
        self.write("lines", "".join(f"{line}\n" for line in lines))
        script = (
            f"""[ "$1" = --version ] && echo '{version}' && exit; echo "$@" >>calls; /bin/cat lines; exit {status}"""
        )
        if version:
            self.write("bin/swift", f"#!/bin/sh\n{script}\n").chmod(0o755)
        command = [sys.executable, self.root / "scripts/build", goal]
        return subprocess.run(command, env={"PATH": self.root / "bin"}, capture_output=True, text=True)

    def test_modules_are_counted_and_diagnostics_pass(self):
        lines = ["[1/9] Write sources", "[2/9] Compiling Ring A.swift", "[3/9] Compiling Ring B.swift"]
        done = self.build("program", *lines, "A.swift:1: error: no", "[4/10] Compiling Proxy A.swift", status=1)
        shown = re.sub(r"\[\d+:\d\d\] ", "", done.stdout).strip().splitlines()
        self.assertEqual(shown, ["1 of 3 modules: Ring", "A.swift:1: error: no", "2 of 3 modules: Proxy"])
        self.assertEqual(done.returncode, 1)

    def test_modules_that_are_up_to_date_count_as_done(self):
        for name in ("Ring", "Proxy", "Main"):
            self.write(self.output / name / f"{name}.d", "")
        os.utime(self.output / "Proxy/Proxy.d", (0, 0))
        self.assertIn("] 2 of 4 modules: Proxy", self.build("tests", "[1/2] Compiling Proxy A.swift").stdout)

    def test_the_program_and_the_tests_are_compiled_alike(self):
        self.assertEqual([self.build(goal).returncode for goal in ("store", "program", "tests")], [0, 0, 0])
        store, program, tests = (self.root / "calls").read_text().splitlines()
        self.assertEqual(store, program + "-store")
        self.assertEqual(program.removesuffix("--product ringfort"), tests.removesuffix(" ".join(BUILD["TESTS"])))

    def test_a_wrong_toolchain_is_named_before_anything_is_compiled(self):
        for version, message in (
            (None, "no Swift toolchain on PATH"),
            ("Swift version 5.10", "is Swift version 5.10. Get Swift 6.3"),
            ("python-swiftclient 4.6.0", "OpenStack's client"),
        ):
            done = self.build("program", version=version)
            self.assertEqual(done.returncode, 1)
            self.assertIn(message, done.stderr)
        self.assertFalse((self.root / "calls").exists())

    def set_memory(self, total, free, limit="max"):
        self.write("proc/meminfo", f"MemTotal: {total << 20} kB\nMemAvailable: {free << 20} kB\nSwapFree: 0 kB\n")
        self.write("proc/self/cgroup", "0::/user/shell\n")
        self.write("sys/fs/cgroup/user/shell/memory.max", "max\n")
        self.write("sys/fs/cgroup/user/memory.max", f"{limit}\n")

    def test_the_jobs_depend_on_all_memory_and_not_on_what_is_free(self):
        for total, free, limit, jobs in ((64, 60, "max", 8), (64, 2, "max", 8), (4, 3, "max", 3), (64, 60, GIB, 1)):
            self.set_memory(total, free, limit)
            self.assertEqual(BUILD["count_jobs"](8, self.root), jobs)

    def test_too_little_memory_is_named(self):
        for free, limit in ((1, "max"), (60, GIB)):
            self.set_memory(64, free, limit)
            with self.assertRaisesRegex(SystemExit, "needs 1536 MiB of memory, but 1024 MiB is available"):
                BUILD["check_memory"](self.root)


class PasswordTests(unittest.TestCase):
    def test_a_node_that_a_user_starts_hashes_at_the_full_cost(self):
        store = Store()
        self.addCleanup(store.remove)
        store.prefix = ("env", "--unset=RINGFORT_TEST_CHEAP_PASSWORDS")
        store.arguments += ["--cloud-port", str(free_port())]
        self.assertEqual(store.start().stop(), 0)
        with contextlib.closing(sqlite3.connect(store.data / "cloud/identity.db")) as database:
            (stored,) = database.execute("SELECT password FROM user WHERE name = 'admin'").fetchone()
        key = Fernet((store.data / "cloud/credential-keys/1").read_bytes())
        self.assertRegex(key.decrypt(stored + "=" * (-len(stored) % 4)), rb"^\$scrypt\$ln=15,")


if __name__ == "__main__":
    unittest.main()
