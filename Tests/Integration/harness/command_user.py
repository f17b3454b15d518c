"""Runs `ringfort` as a user does: in a home directory of their own, from a script or at a terminal."""

import json
import os
import pathlib
import select
import subprocess
import tempfile
import termios
import unittest

from harness import manual
from harness.compute_api import DEADLINE_SECONDS
from harness.ringfort import BINARY


class Terminal:
    """A command on a pseudo-terminal."""

    def __init__(self, test, *arguments):
        self.keyboard, self.device = os.openpty()
        test.addCleanup(os.close, self.keyboard)
        test.addCleanup(os.close, self.device)
        self.screen = b""
        streams = dict.fromkeys(("stdin", "stdout", "stderr"), self.device)
        self.process = test.enterContext(
            subprocess.Popen([BINARY, *arguments], env=test.variables, cwd=test.home, **streams)
        )
        test.addCleanup(self.process.kill)

    def expect(self, text, reply=""):
        while text.encode() not in self.screen:
            assert select.select([self.keyboard], [], [], DEADLINE_SECONDS)[0], (text, self.screen)
            self.screen += os.read(self.keyboard, 65536)
        os.write(self.keyboard, reply.encode())
        return self

    def finish(self):
        """Returns the exit status."""
        status = self.process.wait(DEADLINE_SECONDS)
        assert termios.tcgetattr(self.device)[3] & termios.ECHO, "the terminal was not restored"
        return status


class CommandTestCase(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="ringfort-home-")))
        (self.home / "bin").mkdir()
        (self.home / "bin/ringfort").symlink_to(BINARY.resolve())
        self.variables = {"PATH": f"{self.home}/bin:{os.environ['PATH']}", "HOME": str(self.home)}

    def execute(self, *command, typed="", **variables):
        options = {"cwd": self.home, "capture_output": True, "text": True, "timeout": DEADLINE_SECONDS}
        return subprocess.run(command, input=typed, env={**self.variables, **variables}, **options)

    def succeed(self, *arguments, **options):
        done = self.execute(BINARY, *arguments, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout) if "--json" in arguments else done.stdout

    def refuse(self, *arguments, **options):
        done = self.execute(BINARY, *arguments, **options)
        self.assertEqual((done.returncode in (1, 64), done.stdout), (True, ""), done.stderr)
        return done.stderr

    def follow(self, page, replacements=(), typed=""):
        """Runs a page's `sh` blocks, and returns what they print."""
        script = "".join(manual.shell_blocks(page))
        for old, new in replacements:
            script = script.replace(old, new)
        done = self.execute("bash", "-ec", script, typed=typed)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout
