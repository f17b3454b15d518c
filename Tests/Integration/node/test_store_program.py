"""What `make run` builds and starts: the store with sign-in, keys and the dashboard, but without the other services."""
# run.py: level=test part=store

import os
import re
import subprocess
import tempfile
import unittest

from harness.dashboard_client import Cloud
from harness.mode import IS_FULL
from harness.ringfort import BINARY, ROOT, ringfort
from harness.s3 import connect
from harness.volume_api import VolumeAPI
from harness.waiting import eventually

STORE_PROGRAM = BINARY.with_name("ringfort-store")


@unittest.skipIf(IS_FULL, "only the development build has this program")
class StoreProgramTests(unittest.TestCase):
    def setUp(self):
        self.node = Cloud()
        self.addCleanup(self.node.remove)
        # As in `make run`, under the name that its hints use.
        self.program = self.node.binary = self.node.scratch / "ringfort"
        self.program.symlink_to(STORE_PROGRAM)

    def command(self, *words):
        return subprocess.run([self.program, *map(str, words)], capture_output=True, text=True, timeout=60)

    def s3(self):
        client = connect(self.node)
        self.addCleanup(client.close)
        return client

    def test_what_it_suggests_works_in_another_shell(self):
        self.node.start()
        eventually(lambda: "ringfort cat" in self.node.out.read_text(), "the hints are printed")
        printed = self.node.out.read_text()
        self.assertIn(f"Dashboard http://127.0.0.1:{self.node.cloud_port}/dashboard/", printed)
        hints = printed.partition("Try, in another terminal:\n")[2]
        environment = {"PATH": "/usr/bin:/bin", "HOME": str(self.node.scratch)}
        done = subprocess.run(["sh", "-ec", hints], env=environment, capture_output=True, text=True, timeout=60)
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1:]), (0, ["hello"]), done.stderr)
        doctor = self.command("doctor", "--data", self.node.data)
        self.assertEqual(doctor.returncode, 0, doctor.stdout)

    def test_every_page_that_the_dashboard_offers_works(self):
        self.node.start()
        self.s3().create_bucket(Bucket="photos")
        self.s3().put_object(Bucket="photos", Key="cat.txt", Body=b"cat")
        visitor = self.node.visitor()
        pending, seen, texts = ["/dashboard/"], set(), []
        while pending:
            page = visitor.get(url := pending.pop())
            if "Create an access key" not in " ".join(page.errors):
                self.assertEqual((page.status, page.errors), (200, []), url)
            texts.append(page.text)
            links = {link["href"] for link in page.all("a") if (link["href"] or "").startswith("/dashboard/")}
            links = {link for link in links - seen if not re.search(r"download|manual|sort=|range=|export", link)}
            seen |= links
            pending += sorted(links)
            self.assertLess(len(seen), 1000)
        for word in ("cat.txt", "Users and projects", "Workers"):
            self.assertTrue(any(word in text for text in texts), word)
        self.assertFalse([text for text in texts if "Load balancers" in text])

    def test_its_keys_encrypt_objects_and_the_whole_program_takes_over(self):
        self.node.start()
        for words in (["kms", "create", "vault"], ["project", "create", "team"]):
            done = self.command(*words, "--data", self.node.data)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.s3().create_bucket(Bucket="safe")
        self.s3().put_object(Bucket="safe", Key="a", Body=b"a", ServerSideEncryption="aws:kms", SSEKMSKeyId="vault")
        done = self.command("project", "delete", "team", "--yes", "--data", self.node.data)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.node.stop(), 0)

        self.node.binary = BINARY
        self.node.start()
        self.assertEqual(self.s3().get_object(Bucket="safe", Key="a")["Body"].read(), b"a")
        self.assertEqual(ringfort("server", "list", "--data", self.node.data).returncode, 0)
        self.assertEqual(self.node.stop(), 0)

        # Its backups would now lack the other services.
        done = self.command(*self.node.arguments)
        self.assertEqual(done.returncode, 1)
        self.assertIn("use `make run-cloud`", done.stderr)

    def test_a_whole_cloud_that_has_lost_its_database_is_left_to_the_whole_program(self):
        self.node.binary = BINARY
        self.node.start()
        volume = VolumeAPI(self.node, self.node.cloud_port).make("volume", size=1)
        self.assertEqual(self.node.stop(), 0)
        for file in self.node.data.glob("cloud/*.db*"):
            file.unlink()

        done = self.command(*self.node.arguments)
        self.assertEqual(done.returncode, 1)
        self.assertIn("use `make run-cloud`", done.stderr)
        self.node.start()
        self.assertIn(volume, ringfort("volume", "list", "--data", self.node.data).stdout)

    def test_its_help_suggests_only_its_own_commands(self):
        text = self.command("--help").stdout
        suggested = set(re.findall(r"^  ringfort (\w+)", text, re.M))
        self.assertIn("up", suggested)
        self.assertLessEqual(suggested, set(re.findall(r"^  (\w+)  +\w", text, re.M)))

    def test_options_of_the_whole_cloud_are_refused(self):
        for options in (["--hypervisor"], ["--virt-type", "qemu"], ["--cloud-database", "postgresql://a@127.0.0.1/b"]):
            done = self.command(*self.node.arguments, *options)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn("use `make run-cloud`", done.stderr)


class LayerTests(unittest.TestCase):
    def test_a_store_module_cannot_depend_on_the_cloud(self):
        manifest = (ROOT / "Package.swift").read_text()
        changed = manifest.replace('"Base/Throttling", []', '"Base/Throttling", ["PlatformKit"]')
        self.assertNotEqual(changed, manifest)
        # In the tests' environment, `swift` may be OpenStack's client.
        path = os.pathsep.join(part for part in os.get_exec_path() if ".venv" not in part)
        with tempfile.TemporaryDirectory() as folder:
            with open(f"{folder}/Package.swift", "w") as file:
                file.write(changed)
            command = ["swift", "package", "dump-package", "--package-path", folder]
            done = subprocess.run(command, env={**os.environ, "PATH": path}, capture_output=True, text=True)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("Throttling is a part of the store, and must not depend on PlatformKit", done.stderr)


if __name__ == "__main__":
    unittest.main()
