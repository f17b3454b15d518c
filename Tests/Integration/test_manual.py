"""Runs the `sh` blocks of the README and the how-to pages, in order. `test_operations.py` has the pages on clusters."""

import http.server
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import threading
import unittest

import manual
from ringfort import BINARY, ROOT, Store, free_port


class Webhook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class HowToTests(unittest.TestCase):
    """Each page gets a new directory and a store in ./data. Only ports and the service's directory are replaced."""

    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.plain_arguments = self.store.arguments
        self.replacements = {"/var/lib/ringfort": str(self.store.data)}
        home = self.store.scratch
        (home / "bin").mkdir()
        (home / "bin/ringfort").symlink_to(BINARY.resolve())
        (home / "variables").touch()
        path = f"{home}/bin:{pathlib.Path(sys.executable).parent}:{os.environ['PATH']}"
        self.environment = {"PATH": path, "HOME": str(home), "LANG": "C.UTF-8", "RINGFORT_DATA": str(self.store.data)}

    def start_and_sign_in(self, *options):
        """What a page assumes that does not start a store itself."""
        self.start(*options)
        self.shell(". data/credentials.env")

    def start(self, *options):
        self.store.stop()
        options = [str(free_port()) if option == "5000" else option for option in options]
        self.store.arguments = [*self.plain_arguments, *options]
        self.store.start()

    def shell(self, code):
        """Variables carry over from one call to the next, as in one terminal."""
        for old, new in self.replacements.items():
            code = code.replace(old, new)
        script = f"set -a -e -o pipefail\n. ./variables\n{code}\nexport -p >variables"
        done = subprocess.run(
            ["bash", "-c", script], cwd=self.store.scratch, env=self.environment, capture_output=True, text=True
        )
        self.assertEqual(done.returncode, 0, f"\n{code}\n{done.stdout}{done.stderr}{self.store.tail()}")
        return done.stdout

    def follow(self, page):
        """Returns what the commands printed."""
        blocks, printed = manual.shell_blocks(page), ""
        self.assertTrue(blocks, page)
        for block in blocks:
            # The store is this process's child, so the lines that start and stop it are run from here.
            for piece in re.split(r"^(ringfort up .*|systemctl .*)\n", block, flags=re.M):
                match shlex.split(piece) if "\n" not in piece else None:
                    case ["ringfort", "up", "--data", "./data", *options]:
                        self.start(*options)
                    case ["systemctl", "stop", "ringfort"]:
                        self.assertEqual(self.store.stop(), 0)
                    case ["systemctl", "start", "ringfort"]:
                        self.store.start()
                    case None:
                        printed += self.shell(piece)
                    case words:
                        self.assertEqual(words, [], "no test knows how to run this")
        return printed

    def test_readme(self):
        shutil.copy(ROOT / "README.md", self.store.scratch)
        self.start()
        self.assertRegex(self.follow("README.md"), r"\d README.md\n")

    def test_quick_start(self):
        printed = self.follow("Documentation/quick-start.md")
        self.assertEqual(printed.count("meow\n"), 2, printed)
        self.assertIn("| again.txt |", printed)

    def test_s3_access(self):
        self.start_and_sign_in()
        printed = self.follow("Documentation/s3-access.md")
        self.assertIn("hello\n", printed)
        self.assertIn("SecretAccessKey", printed)

    def test_s3_buckets(self):
        webhook = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook))
        threading.Thread(target=webhook.serve_forever, daemon=True).start()
        self.addCleanup(webhook.shutdown)
        self.replacements["127.0.0.1:9000"] = f"127.0.0.1:{webhook.server_port}"
        self.start_and_sign_in()
        self.follow("Documentation/s3-buckets.md")
        self.assertIn("AES256", self.shell("aws s3api put-object --bucket photos --key new"))

    def test_swift(self):
        self.start_and_sign_in()
        printed = self.follow("Documentation/swift.md")
        self.assertRegex(printed, r"(?s)Object: new-cat.txt.*Object: dog.txt")

    def test_settings(self):
        self.start()
        self.follow("Documentation/settings.md")
        self.assertIn("site.example", self.shell("ringfort settings list"))

    def test_monitoring(self):
        self.start()
        self.assertIn("ringfort_device_free_bytes", self.follow("Documentation/monitoring.md"))

    def test_backup(self):
        self.start("--cloud-port", "5000")
        self.follow("Documentation/backup.md")
        self.assertIn("admin", self.shell(". data/openrc; openstack project list"))

    def test_identity(self):
        self.assertIn("| ann ", self.follow("Documentation/identity.md"))

    def test_images(self):
        self.assertIn("precious", self.follow("Documentation/images.md"))


class LinkTests(unittest.TestCase):
    def test_links_between_pages_lead_somewhere(self):
        broken = []
        for page in manual.pages():
            for path, anchor in re.findall(r"\]\((?!\w+:)([^)#]*)#?([^)]*)\)", manual.prose(page)):
                target = page.parent / path if path else page
                if not target.exists() or (anchor and anchor not in manual.anchors(target)):
                    broken.append(f"{page.relative_to(ROOT)}: {path}#{anchor}")
        self.assertEqual(broken, [])


if __name__ == "__main__":
    unittest.main()
