"""OpenStack's own client against a running store."""

import os
import pathlib
import shutil
import subprocess
import tempfile

import swiftclient

from harness.cloud_client import run_swift
from harness.ringfort import CLIENT, StoreTestCase


class ClientTestCase(StoreTestCase):
    def setUp(self):
        super().setUp()
        self.name = self.container[1:]
        self.work = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-client-"))
        self.addCleanup(shutil.rmtree, self.work)

    def swift(self, *arguments, check=True, stdin=None):
        facts = self.store.credentials()
        own = {k: v for k, v in os.environ.items() if not k.startswith(("OS_", "ST_"))}
        environment = {**own, **{k: facts[k] for k in ("ST_AUTH", "ST_USER", "ST_KEY")}}
        if stdin is None:
            done = run_swift(arguments, environment, self.work)
        else:
            options = {"cwd": self.work, "env": environment, "input": stdin, "capture_output": True, "text": True}
            done = subprocess.run([CLIENT, *arguments], timeout=600, **options)
        if check:
            self.assertEqual(done.returncode, 0, f"swift {arguments}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
        return done

    def connection(self):
        facts = self.store.credentials()
        return swiftclient.Connection(facts["ST_AUTH"], facts["ST_USER"], facts["ST_KEY"], retries=0)
