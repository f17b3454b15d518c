"""Runs the `sh` blocks of the README and the store's pages, in order, and checks that no page is left out.

The files `test_manual_*.py` have the pages on the cloud, and `test_operations.py` those on clusters.
"""
# run.py: level=test part=cluster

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

from harness import manual
from harness.mode import full_only
from harness.ringfort import BINARY, ROOT, Store, free_port

from manual import test_operations

PAGES = ["README.md", *(str(page.relative_to(ROOT)) for page in manual.book())]
# Pages whose first example no test takes from the page, and why.
NOT_RUN = {
    "README.md": "It builds the program. Tests/Checkout runs the same commands in a fresh Debian root.",
    "install.md": "It needs systemd. test_systemd.py runs the same commands in containers.",
    "three-machines.md": "It needs three machines. test_systemd_machines.py runs the same commands in containers.",
    "control-nodes.md": "It needs three nodes. test_control_nodes.py runs the same commands.",
    "backup-targets.md": "It needs a second store. test_backup_targets.py adds targets at one.",
    "recovery.md": "It needs a second store and a second cloud. test_cloud_recover.py runs the same commands.",
    "quick-start.md": "It installs the clients from PyPI. The rest of the page is run.",
    "databases.md": "It builds the images from Debian's mirrors. The page is run from there on, on the tests' images.",
    "database-images.md": "It builds the images from Debian's mirrors. test_guest_databases.py boots such images.",
    "terraform.md": "It downloads a provider. test_tool_examples.py applies the example with an installed one.",
    "ansible.md": "It installs from PyPI. test_tool_examples.py runs the playbook.",
    "packer.md": "It downloads a plugin. test_tool_examples.py builds the example.",
    "containers.md": "It needs the release's files. test_containers.py loads and runs an image of the tested program.",
    "alerts.md": "It needs a mail server. test_alerts.py runs the same commands with one of its own.",
    "ldap.md": "It needs an Active Directory. test_ldap.py connects a domain to OpenLDAP.",
    "web-identity.md": "It needs an outside issuer. test_iam_web_identity.py registers one of its own.",
    "linked-sites.md": "It needs a second site. test_site_link.py links two stores.",
    "replication.md": "It needs a second site. test_s3_remotes.py registers another store and replicates to it.",
    "minio.md": "It needs MinIO's client. test_s3_notifications.py runs a start script with it.",
    "conformance.md": "It is a make target, which `make test-all` runs.",
    "simulation.md": "It is a make target, which `make test-all` runs.",
    "server-conditions.md": "It needs a guest that has failed. test_guest_conditions.py reads the same fields of one.",
    "testing.md": "It runs the tests themselves.",
}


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

    def test_object_commands(self):
        self.start()
        self.assertIn("hello\n", self.follow("object-commands.md"))

    def test_bucket_snapshots(self):
        self.start()
        self.assertIn("first\ndeleted   2030/plan.txt\n", self.follow("bucket-snapshots.md"))

    def test_audit_log(self):
        self.start_and_sign_in()
        printed = self.follow("audit-log.md")
        self.assertRegex(printed, r"PutObject +success +contracts/lease.txt")
        self.assertIn("Nothing was removed or altered.", printed)
        self.assertIn("by owner of the account", self.follow("access-report.md"))
        self.assertIn("reports", self.follow("usage.md"))

    def test_credentials(self):
        self.start_and_sign_in()
        printed = self.follow("credentials.md")
        self.assertRegex(printed, r"(?s)CreateBucket +success +albums \(by RFAK.*\nended +access key +RFAK")

    def test_rate_limits(self):
        self.start()
        self.assertRegex(self.follow("rate-limits.md"), r"account +500 +- +AUTH_acme")

    def test_quick_start(self):
        printed = self.follow("quick-start.md")
        self.assertEqual(printed.count("meow\n"), 2, printed)
        self.assertIn("| again.txt |", printed)

    @full_only
    def test_s3_access(self):
        self.start_and_sign_in()
        printed = self.follow("s3-access.md")
        self.assertIn("hello\n", printed)
        self.assertIn("SecretAccessKey", printed)

    @full_only
    def test_project_permissions(self):
        self.start_and_sign_in("--cloud-port", "5000")
        self.assertIn("SessionToken", self.follow("project-permissions.md"))

    @full_only
    def test_s3_buckets(self):
        webhook = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Webhook))
        threading.Thread(target=webhook.serve_forever, daemon=True).start()
        self.addCleanup(webhook.shutdown)
        self.replacements["127.0.0.1:9000"] = f"127.0.0.1:{webhook.server_port}"
        self.start_and_sign_in()
        self.follow("s3-buckets.md")
        self.assertIn("AES256", self.shell("aws s3api put-object --bucket photos --key new"))

    @full_only
    def test_swift(self):
        self.start_and_sign_in()
        printed = self.follow("swift.md")
        self.assertRegex(printed, r"(?s)Object: new-cat.txt.*Object: dog.txt")

    @full_only
    def test_settings(self):
        self.start()
        self.follow("settings.md")
        self.assertIn("site.example", self.shell("ringfort settings list"))

    @full_only
    def test_compression(self):
        self.start_and_sign_in()
        self.follow("compression.md")
        self.assertIn("X-Storage-Policy: logs", self.shell("swift stat access-logs"))
        self.assertEqual(self.shell("ringfort policy list").lower().count("lz4"), 2)

    @full_only
    def test_monitoring(self):
        self.start("--tls")
        self.replacements["localhost:8080"] = f"localhost:{self.store.port}"
        self.assertIn("ringfort_device_free_bytes", self.follow("monitoring.md"))

    @full_only
    def test_backup(self):
        self.start("--cloud-port", "5000")
        self.follow("backup.md")
        self.assertIn("admin", self.shell(". data/openrc; openstack project list"))

    @full_only
    def test_identity(self):
        self.start("--cloud-port", "5000")
        self.assertIn("| ann ", self.follow("identity.md"))

    @full_only
    def test_images(self):
        self.start("--cloud-port", "5000")
        self.assertIn("precious", self.follow("images.md"))


class LinkTests(unittest.TestCase):
    def test_links_between_pages_lead_somewhere(self):
        self.assertEqual(manual.broken_links(manual.pages(), ROOT), [])

    def test_the_index_has_every_page(self):
        index = manual.text("Documentation/README.md")
        paths = [page.removeprefix("Documentation/") for page in PAGES[1:]]
        self.assertEqual([path for path in paths if f"]({path})" not in index], [])

    def test_every_page_is_in_a_folder_and_has_a_name_of_its_own(self):
        """Otherwise its examples would not be checked, or tests could not find it by its name."""
        others = {page.parent.name for page in set(ROOT.glob("Documentation/*/**/*.md")) - set(manual.book())}
        self.assertEqual(others, {"api", "decisions", "formats"})
        self.assertEqual({page.name for page in ROOT.glob("Documentation/*.md")}, {"README.md"})
        self.assertEqual(len({pathlib.Path(page).name for page in PAGES}), len(PAGES))

    def test_the_pages_that_the_program_names_exist(self):
        sources = "".join(path.read_text() for path in ROOT.glob("Sources/**/*.swift"))
        named = set(re.findall(r"Documentation/[\w/-]+\.md", sources))
        panels = (ROOT / "Sources/Platform/Services/DashboardAssets/panels/overview.json").read_text()
        linked = {f"Documentation/{page}.md" for page in re.findall(r'"manual": "(.*?)"', panels)}
        self.assertTrue(named and linked)
        self.assertEqual({page for page in named | linked if not (ROOT / page).exists()}, set())

    def test_the_sections_that_other_files_name_exist(self):
        """As `Documentation/PAGE.md#anchor`, or as `"Heading" in Documentation/PAGE.md`."""
        files = [*ROOT.glob("Sources/**/*.swift"), *ROOT.glob("monitoring/**/*"), *ROOT.glob("packaging/**/*")]
        text = "".join(path.read_text(errors="replace") for path in files if path.is_file())
        page = r"(Documentation/[\w/-]+\.md)"
        named = set(re.findall(rf"{page}#?([\w-]*)", text))
        named |= {(path, manual.anchor(heading)) for heading, path in re.findall(rf'"([^"\n]+)" in `?{page}', text)}
        self.assertTrue(any(anchor for _, anchor in named))
        self.assertEqual({(path, one) for path, one in named if one not in {"", *manual.anchors(ROOT / path)}}, set())


class CoverageTests(unittest.TestCase):
    """Every page's first example is run, or `NOT_RUN` says why not."""

    def setUp(self):
        tests = "".join(path.read_text() for path in pathlib.Path(__file__).parents[1].glob("*/test_*.py"))
        followed = re.findall(r'follow\w*\(\s*"([\w-]+\.md)"', tests)
        self.followed = {*followed, *test_operations.PAGES}

    def is_run(self, page):
        kind, _ = manual.first_example(page)
        return kind != "console" and pathlib.Path(page).name in self.followed

    def test_first_examples_are_run_or_exempt(self):
        untested = {pathlib.Path(page).name for page in PAGES if manual.first_example(page) and not self.is_run(page)}
        advice = "Make its first example an `sh` block that a test follows, or give a reason in NOT_RUN."
        self.assertEqual(untested - NOT_RUN.keys(), set(), advice)
        self.assertEqual(NOT_RUN.keys() - untested, set(), "These need no exemption.")

    def test_every_page_with_sh_blocks_is_followed(self):
        names = {pathlib.Path(page).name for page in PAGES if manual.shell_blocks(page)}
        self.assertEqual(names - self.followed, set())

    def test_the_packages_are_installed_as_the_tests_install_them(self):
        text = "".join((ROOT / page).read_text() for page in PAGES)
        commands = set(re.findall(r"(apt[\w -]*?) \./ringfort", text))
        self.assertEqual(commands, {manual.install_command()})
        self.assertIn("--no-install-recommends", manual.install_command())

    def test_pages_for_the_package_use_no_path_of_a_checkout(self):
        examples = {page: manual.first_example(page) for page in PAGES if page.startswith("Documentation/")}
        local = re.compile(r" (\./data\b|data/|Documentation/)")
        found = {pathlib.Path(page).name for page, first in examples.items() if first and local.search(first[1])}
        self.assertEqual(found, {"adding-an-endpoint.md"})

    def test_the_tests_that_exemptions_name_exist(self):
        for name in re.findall(r"test_\w+\.py", " ".join(NOT_RUN.values())):
            self.assertTrue(any(pathlib.Path(__file__).parents[1].glob(f"*/{name}")), name)


if __name__ == "__main__":
    unittest.main()
