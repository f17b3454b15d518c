"""scripts/install-dependencies and scripts/run-hypervisor, with fakes for all that would change the machine."""
# run.py: level=test part=store

import os
import pathlib
import re
import shutil
import signal
import subprocess
import tarfile
import tempfile
import unittest

from harness.ringfort import ROOT
from harness.waiting import eventually

TOOLS = "awk bash cat dirname find git grep mkdir mktemp mv pkg-config realpath rm sed setpriv setsid sha256sum sleep"
TOOLS += " sort tar touch xargs"


class ScriptTestCase(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        for folder in ("scripts", "Sources/CSystem"):
            shutil.copytree(ROOT / folder, self.root / folder)
        for name in ("calls", "Tests/requirements.txt", "Tests/constraints.txt"):
            self.write(name)
        self.fake("bin/swift")
        for name in TOOLS.split():
            (self.root / "bin" / name).symlink_to(shutil.which(name))
        self.write("bin/id", "#!/bin/sh\necho 1000")
        self.path = f"{self.root}/bin"

    def write(self, name, text=""):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def fake(self, name, script=""):
        self.write(name, f'#!/bin/bash\necho "${{0##*/}} $*" >>{self.root}/calls\n{script}\n')

    def calls(self):
        return (self.root / "calls").read_text().splitlines()

    def start(self, command):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        # A runner in the background would pass on that it ignores SIGINT.
        words = ["/usr/bin/env", "--default-signal", *command.split()]
        process = subprocess.Popen(words, cwd=self.root, env={"PATH": self.path}, process_group=0, **pipes)
        self.addCleanup(process.kill)
        return process

    def finish(self, process, status=0):
        output = process.communicate(timeout=300)[0]
        self.assertEqual(process.returncode, status, output)
        return output


class InstallationTests(ScriptTestCase):
    def install(self, arguments, status=0):
        return self.finish(self.start(f"scripts/install-dependencies {arguments}"), status)

    def use_debian(self):
        states = "installed libssl-dev\nconfig-files libpq-dev\ninstalled binutils binutils-gold (= 2), elf-binutils"
        self.write("bin/dpkg-query", f"#!/bin/sh\necho '{states}'")
        self.fake("bin/apt-get")
        self.write(".build/novnc.tar")
        self.write(".build/xterm.tar")

    def test_without_apt_the_build_goes_on_or_names_what_it_lacks(self):
        self.fake("bin/python3")
        self.write("bin/cc", f'#!/bin/sh\nPATH=/usr/bin exec cc -I{self.root}/include "$@"')
        self.assertIn("will have no consoles", self.install("build"))
        for header in ("isa-l/crc.h", "bzlib.h"):
            self.write(f"include/{header}", "#error")
        self.assertEqual(re.findall(r"(\S+), with its headers", self.install("build", 1)), ["libisal", "bzip2"])
        self.assertIn("needs Debian 12 or 13", self.install("test", 1))

    def test_every_library_of_the_manifest_is_listed(self):
        linked = re.findall(r'systemLibrary\("\w+", \S+, "(\S+)"\)', (ROOT / "Package.swift").read_text())
        listed = re.findall(r"(\S+-dev):", (ROOT / "scripts/dependencies/packages").read_text())
        self.assertEqual(set(listed) - set(linked), {"libhighwayhash-dev", "libmsgpack-dev", "libxxhash-dev"})
        self.assertEqual(set(linked) - set(listed), set())

    def test_missing_packages_are_announced_and_then_installed(self):
        self.use_debian()
        self.assertIn("there is no sudo", self.install("build", 1))
        self.fake("bin/sudo", 'echo "sudo $*"')
        _, announced, installed = self.install("build").splitlines()
        packages = announced.split(": ")[1]
        self.assertEqual(installed, f"sudo scripts/dependencies/apt-install {packages}")
        self.assertEqual({"libssl-dev", "libpq-dev", "binutils-gold"} & set(packages.split()), {"libpq-dev"})

    def test_announcing_installs_nothing(self):
        self.use_debian()
        self.fake("bin/sudo")
        self.assertRegex(self.install("--announce test"), r"(?s)postgresql.*requirements.txt.*guest image.*promtool")
        self.assertIn("[--announce] LEVEL", self.install("tests", 2))
        self.assertEqual(self.calls(), ["sudo true"])

    def test_lint_and_format_install_only_the_linters_once(self):
        self.use_debian()
        self.fake(".venv/bin/python")
        recipes = subprocess.check_output(["make", "--dry-run", "lint", "format"], cwd=ROOT, text=True)
        first, second = map(self.install, re.findall(r"install-dependencies (.*)", recipes))
        self.assertIn("ruff and mypy", first)
        self.assertEqual(second, "")
        [call] = [call for call in self.calls() if not call.startswith("python -c")]
        self.assertRegex(call, r"pip install (--\S+ )*ruff mypy -c Tests/constraints.txt$")

    def test_control_c_does_not_leave_packages_half_installed(self):
        wait = "touch begun; while [ -e begun ]; do sleep 0.02; done; touch finished"
        self.fake("bin/apt-get", f"[[ $* =~ update|download-only ]] && exit; {wait}")
        process = self.start("scripts/dependencies/apt-install slapd")
        eventually((self.root / "begun").exists, "apt-get to begin")
        os.killpg(process.pid, signal.SIGINT)
        (self.root / "begun").unlink()
        self.finish(process, 130)
        self.assertTrue((self.root / "finished").exists())
        self.assertIn(f"DPkg::Path={self.root}/scripts/dependencies/no-services:", self.calls()[-1])

    def test_packages_start_nothing_and_enable_nothing_new(self):
        self.path = f"{self.root}/scripts/dependencies/no-services:{self.path}"
        for name in ("invoke-rc.d", "deb-systemd-invoke", "update-rc.d", "deb-systemd-helper"):
            self.fake(f"bin/{name}", '[ "$*" != "debian-installed new" ]')
        for command, passed_on in {
            "invoke-rc.d new start": [],
            "deb-systemd-invoke restart old": [],
            "update-rc.d new defaults": ["update-rc.d new defaults-disabled"],
            "deb-systemd-helper enable new": ["deb-systemd-helper update-state new"],
            "deb-systemd-helper enable old": ["deb-systemd-helper enable old"],
        }.items():
            self.finish(self.start(command))
            self.assertEqual(self.calls()[-1:], passed_on)

    def test_both_layouts_of_xterm_are_packed(self):
        common = "novnc/core/rfb.js novnc/vendor/pako.js doc/novnc/copyright doc/node-xterm/copyright"
        for release, files, module in (
            (12, "xterm/lib/xterm.css xterm/lib/public/Terminal.js", "public/Terminal"),
            (13, "xterm/css/xterm.css xterm-addon-canvas/lib/xterm-addon-canvas.js", "canvas"),
        ):
            for name in common.split() + [f"nodejs/{name}" for name in ("xterm/lib/xterm.js", *files.split())]:
                self.write(f"{release}/usr/share/{name}", "code")
            self.finish(self.start(f"scripts/dependencies/pack-consoles {release} ."))
            with tarfile.open(self.root / "xterm.tar") as archive:
                self.assertEqual(archive.getnames(), ["modules.js", "xterm.css", "copyright"])
                modules = re.findall(r'"/(.*)"', archive.extractfile("modules.js").read().decode())
            self.assertCountEqual(modules, ["xterm", module])


class HypervisorTests(ScriptTestCase):
    NODE = """case $* in
        up*) trap 'echo the node ends >>calls; exit' TERM; mkdir -p data/hypervisor; while :; do sleep 0.02; done ;;
        *stop-guests*) [ ! -e suspended ] ;;
        esac"""

    def start_node(self, option=""):
        self.fake("bin/ringfort", self.NODE)
        process = self.start(f"scripts/run-hypervisor {option} ringfort data")
        eventually((self.root / "data/hypervisor").exists, "the node to start")
        return process

    def assert_steps(self, *steps):
        self.assertEqual(tuple(call.split()[2] for call in self.calls()[1:]), steps)

    def test_control_c_stops_the_guests_then_the_node_then_the_daemons(self):
        process = self.start_node()
        os.killpg(process.pid, signal.SIGINT)
        self.finish(process)
        self.assert_steps("stop-guests", "ends", "clean", "start-guests")

    def test_a_suspended_server_keeps_its_memory(self):
        self.write("suspended")
        self.assertIn("keep running", self.finish(self.start_node("--watch-stdin")))
        self.assert_steps("stop-guests", "ends", "start-guests")

    def test_daemons_that_were_running_are_left_alone(self):
        self.start(f"bash -c read {self.root}/data/ovn/northd.pid")
        self.assertIn("were running before", self.finish(self.start_node("--watch-stdin")))
        self.assert_steps("ends")


if __name__ == "__main__":
    unittest.main()
