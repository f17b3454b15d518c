"""The Debian package, the tarball and `make install` each serve objects without the toolchain or the checkout."""
# run.py: level=ci part=store

import gzip
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tarfile
import tempfile
import unittest

from harness import crashes, manual, s3
from harness.mode import IS_FULL, full_only
from harness.ringfort import BINARY, ROOT, Store, free_port
from releases.test_outdated_programs import start_export

TOOLCHAIN = pathlib.Path(shutil.which("swift") or "/nonexistent/bin/swift").resolve().parents[1]

# A phrase of each license that the program's files need.
LICENSES = {
    "swift/LICENSE.txt": "Runtime Library Exception",
    "swift/LICENSE-uuid.txt": "Redistributions in binary form",
    "icu/LICENSE": "double-conversion",
    "swift-nio/NOTICE.txt": "SwiftNIO",
    "swift-nio/Sources/CNIOLLHTTP/LICENSE": "Fedor Indutny",
    "Yams/LICENSE": "JP Simard",
    "libyaml/copyright": "Kirill Simonov",
    "msgpack/copyright": "Boost Software License",
    "novnc/copyright": "pako",
    "xterm/copyright": "xterm.js",
}
if (ROOT / ".build/manual").exists():
    LICENSES["manual/LICENSE"] = "Oliver Nightingale"


def run(*command):
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, errors="replace", cwd="/")
    if done.returncode != 0:
        raise AssertionError(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


class Machine:
    """A mount namespace without the toolchain and the checkout, in which changes to the system stay private."""

    SETUP = """
        set -e
        layers=$1
        shift
        mount -t tmpfs layers "$layers"
        for folder in etc usr var; do
            mkdir "$layers/$folder" "$layers/$folder.work"
            mount -t overlay overlay -o "lowerdir=/$folder,upperdir=$layers/$folder,workdir=$layers/$folder.work" /$folder
        done
        for folder in /run "$@"; do [ ! -d "$folder" ] || mount -t tmpfs hidden "$folder"; done
        echo ready
        read -r _
    """  # noqa: E501

    def __init__(self, scratch):
        layers = tempfile.mkdtemp(dir=scratch)
        hidden = [TOOLCHAIN / "lib/swift", TOOLCHAIN / "lib/swift_static", TOOLCHAIN / "libexec/swift", ROOT]
        self.holder = subprocess.Popen(
            ["unshare", "--mount", "--propagation", "private", "sh", "-c", self.SETUP, "-", layers, *hidden],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            cwd="/",
        )
        self.first_line = self.holder.stdout.readline().strip()
        self.enter = ["nsenter", "--mount", "--target", str(self.holder.pid)]
        self.enter += ["env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"]

    def run(self, *command):
        return run(*self.enter, *command)

    def close(self):
        self.holder.communicate()


@unittest.skipUnless(os.geteuid() == 0, "only root can make a mount namespace")
class PackageTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        if BINARY.parent.name != "release" and "libswiftCore" in run("ldd", BINARY):
            raise unittest.SkipTest("RINGFORT names a program without the Swift runtime linked in")
        cls.scratch = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ringfort-package-")))
        cls.scratch.chmod(0o755)
        cls.release = cls.scratch / "release"
        build = [ROOT / "packaging/build"] if IS_FULL else ["env", "GZIP_LEVEL=0", ROOT / "packaging/build"]
        cls.tarball, cls.package, cls.hypervisor_package = run(*build, BINARY, cls.release).splitlines()
        (cls.symbols,) = cls.release.glob("*.debug")
        cls.files = cls.scratch / "files"
        run("dpkg-deb", "--extract", cls.package, cls.files)

    def setUp(self):
        self.machine = Machine(self.scratch)
        self.addCleanup(self.machine.close)
        if self.machine.first_line != "ready":
            self.skipTest(f"no private overlay of the system can be mounted here: {self.machine.first_line}")
        self.machine.run("test", "!", "-e", ROOT / "Makefile")

    def serves_objects(self, user, command, data):
        """Starts `command` as `user`, and stores and reads an object. Returns the log of a crash."""
        store = Store()
        self.addCleanup(store.remove)
        group = self.machine.run("id", "-g", user).strip()
        store.prefix = [*self.machine.enter, "setpriv", "--reuid", user, "--regid", group, "--clear-groups"]
        store.prefix += ["env", f"RINGFORT_DATA={data}", f"RINGFORT_PORT={store.port}"]
        store.prefix += [f"RINGFORT_STORAGE_PORT={free_port()}"]
        store.binary, *store.arguments = command
        store.data = pathlib.Path(f"/proc/{self.machine.holder.pid}/root{data}")
        store.start()
        self.assertEqual(self.machine.run("stat", "-c", "%U", f"{data}/credentials.env").strip(), user)
        client = s3.connect(store)
        self.addCleanup(client.close)
        client.create_bucket(Bucket="photos")
        client.put_object(Bucket="photos", Key="cat.jpg", Body=b"cat" * 500_000)
        self.assertEqual(store.client()("GET", "/photos/cat.jpg").body, b"cat" * 500_000)
        self.assertEqual(store.stop(), 0)
        return crashes.crash("overflow", command, store.prefix)[1]

    def serves_objects_from(self, prefix):
        return self.serves_objects("nobody", [f"{prefix}/bin/ringfort", "up"], "/var/tmp/ringfort-package-data")

    def assert_symbols_resolve(self, log):
        """With the manual's command."""
        (self.scratch / "crash.log").write_text(log)
        page = (ROOT / "Documentation/operations/troubleshooting.md").read_text()
        (command,) = re.findall(r"^grep .*addr2line.*", page, re.M)
        command = command.replace("crash.log", f"{self.scratch}/crash.log").replace(
            "ringfort-*.debug", str(self.symbols)
        )
        self.assertRegex(run("bash", "-o", "pipefail", "-c", command), r"(?m)^\$s4Node11CrashReportO5crash")

    def assert_has_licenses(self, read):
        for path, phrase in LICENSES.items():
            self.assertIn(phrase, read(path))
        for package in re.findall(r'\.package\(url: ".*/(.*?)"', (ROOT / "Package.swift").read_text()):
            self.assertRegex(read("README.txt"), rf"(?m)^{package} ")

    def test_the_debian_package(self):
        self.assertRegex(run("dpkg-deb", "--field", self.package, "Depends"), r"libisal2.*liblz4-1.*libssl3.*libldap")
        self.machine.run("dpkg", "--no-triggers", "--install", self.package)
        unit = self.machine.run("cat", "/usr/lib/systemd/system/ringfort.service")
        unit = dict(re.findall(r"^(\w+)=(.*)$", unit, re.M))
        data = unit["Environment"].removeprefix("RINGFORT_DATA=")
        log = self.serves_objects(unit["User"], shlex.split(unit["ExecStart"].replace("$$", "$")), data)
        self.assert_symbols_resolve(log)
        self.assertIn("admin:admin", self.machine.run("ringfort", "user", "list"))

        self.machine.run("dpkg", "--no-triggers", "--purge", "ringfort")
        self.machine.run("test", "!", "-e", "/usr/bin/ringfort")
        self.machine.run("test", "-s", f"{data}/cluster.json")

    def test_neither_package_is_unpacked_beside_an_outdated_export(self):
        data = self.scratch / "data"
        data.mkdir()
        self.machine.run("sh", "-c", f"echo RINGFORT_DATA={data} >/etc/default/ringfort")
        export = start_export(self.addCleanup, self.scratch / "export", data, options=())
        for package in self.package, self.hypervisor_package:
            with self.assertRaisesRegex(AssertionError, f"would freeze with this version:\n  process {export.pid}\n"):
                self.machine.run("dpkg", "--no-triggers", "--unpack", package)

    def test_the_symbols_are_in_a_file_of_their_own(self):
        program = self.files / "usr/bin/ringfort"
        built, shipped = (run("readelf", "--sections", "--wide", path) for path in (BINARY, program))
        self.assertNotIn(".symtab", shipped)
        reflection = re.compile(r"(swift5_\w+) +PROGBITS +(\w+) \w+ (\w+)")
        self.assertIn("swift5_fieldmd", shipped)
        self.assertEqual(reflection.findall(shipped), reflection.findall(built))
        self.assertIn(self.symbols.name, run("readelf", "--string-dump", ".gnu_debuglink", program))
        build = re.search(r"build (\w+)", run(program, "--version"))[1]
        self.assertIn(f"Build ID: {build}", run("readelf", "--notes", self.symbols))

    def test_the_checksums(self):
        """Of short files with the release's names, with the manual's command."""
        folder = self.scratch / "checksums"
        folder.mkdir()
        names = sorted(os.listdir(self.release))
        for name in (*names, "SHA256SUMS"):
            (folder / name).write_text(name)
        run(ROOT / "packaging/write-checksums", folder)
        page = (ROOT / "Documentation/getting-started/install.md").read_text()
        check = ["env", "-C", folder, *re.search(r"`(sha256sum .*?)`", page)[1].split()]
        self.assertCountEqual(run(*check).splitlines(), [f"{name}: OK" for name in names])
        (folder / self.symbols.name).write_text("changed")
        with self.assertRaisesRegex(AssertionError, "debug: FAILED"):
            run(*check)

    def test_the_man_page(self):
        page = gzip.decompress((self.files / "usr/share/man/man1/ringfort.1.gz").read_bytes()).decode()
        self.assertIn('.SS "ringfort user policy set"', page)

    def test_the_compose_file_and_the_chart(self):
        source = ROOT / "packaging"
        paths = [source / "compose.yaml", source / "chart/Chart.yaml", *source.glob("chart/**/*")]
        expected = {f"share/ringfort/{path.relative_to(source)}": path.read_bytes() for path in paths if path.is_file()}
        with tarfile.open(self.tarball) as tarball:
            names = ((entry.name.partition("/")[2], entry) for entry in tarball)
            packed = {name: tarball.extractfile(entry).read() for name, entry in names if name in expected}
        self.assertEqual(packed, expected)
        self.assertEqual({name: (self.files / "usr" / name).read_bytes() for name in expected}, expected)

    def test_the_licenses(self):
        self.assert_has_licenses(lambda path: (self.files / "usr/share/doc/ringfort/licenses" / path).read_text())

    def test_a_missing_license_fails_the_build(self):
        copy = self.scratch / "checkout"
        shutil.copytree(ROOT / "packaging", copy / "packaging")
        (copy / ".build/checkouts/unlicensed").mkdir(parents=True)
        package = {"subpath": "unlicensed", "packageRef": {"location": "unlicensed"}}
        (copy / ".build/workspace-state.json").write_text(json.dumps({"object": {"dependencies": [package]}}))
        with self.assertRaisesRegex(AssertionError, "unlicensed has no license"):
            run(copy / "packaging/build", BINARY, copy)
        (copy / ".build/checkouts/unlicensed/LICENSE").write_text("Use it.")
        with self.assertRaisesRegex(AssertionError, "novnc.tar is missing"):
            run(copy / "packaging/build", BINARY, copy)
        with self.assertRaisesRegex(AssertionError, "no Debian package has .*Makefile"):
            run(ROOT / "packaging/find-packages", "/bin/bash", ROOT / "Makefile")

    def test_an_installation_from_a_checkout_names_the_licenses_that_it_lacks(self):
        self.machine.run("mkdir", "/var/tmp/checkout")
        copy = pathlib.Path(f"/proc/{self.machine.holder.pid}/root", "var/tmp/checkout")
        shutil.copytree(ROOT / "packaging", copy / "packaging")
        (copy / ".build/checkouts/licensed").mkdir(parents=True)
        (copy / ".build/checkouts/licensed/LICENSE").write_text("Use it.")
        package = {"subpath": "licensed", "packageRef": {"location": "licensed"}}
        (copy / ".build/workspace-state.json").write_text(json.dumps({"object": {"dependencies": [package]}}))
        self.machine.run("rm", "-r", "/usr/share/icu")
        warnings = self.machine.run("sh", "-c", "cd /var/tmp/checkout && packaging/collect-licenses --partial out 2>&1")
        for text in (warnings, (copy / "out/README.txt").read_text()):
            self.assertRegex(text, "(?i)left out.*/usr/share/icu")
        self.assertEqual((copy / "out/licensed/LICENSE").read_text(), "Use it.")
        self.assertIn(LICENSES["libyaml/copyright"], (copy / "out/libyaml/copyright").read_text())

    def test_the_links_of_the_packaged_manual(self):
        root = self.files / "usr/share/doc/ringfort"
        pages = [page for page in root.rglob("*.md") if not page.is_relative_to(root / "licenses")]
        self.assertIn(root / "Documentation/getting-started/install.md", pages)
        self.assertEqual(manual.broken_links(pages, root), [])

    @full_only
    def test_the_tarball(self):
        self.machine.run("tar", "-xzf", self.tarball, "-C", "/usr/local", "--strip-components", "1")
        self.assert_symbols_resolve(self.serves_objects_from("/usr/local"))

    def test_the_tarball_where_the_system_lacks_a_library(self):
        self.machine.run("mkdir", "/var/tmp/unpacked")
        self.machine.run("tar", "-xf", self.tarball, "-C", "/var/tmp/unpacked", "--strip-components", "1")
        self.machine.run("sh", "-c", "rm /usr/lib/*/libisal.so*")
        loaded = self.machine.run("sh", "-c", "LD_DEBUG=libs /var/tmp/unpacked/bin/ringfort --version 2>&1")
        loaded = re.findall(r"calling init: (\S+)", loaded.rpartition("calling init: /var/tmp/unpacked")[0])
        own = {pathlib.Path(path).name for path in loaded if path.startswith("/var/tmp/unpacked/")}
        self.assertLessEqual({"libc.so.6", "libcrypto.so.3"}, own)
        self.assert_symbols_resolve(self.serves_objects_from("/var/tmp/unpacked"))

        licenses = pathlib.Path(f"/proc/{self.machine.holder.pid}/root", "var/tmp/unpacked/share/doc/ringfort/licenses")
        self.assert_has_licenses(lambda path: (licenses / path).read_text())
        self.assertIn("Debian source package glibc", (licenses / "libraries.txt").read_text())
        self.assertIn("Lesser General Public", (licenses / "libc6/copyright").read_text())

    @full_only
    def test_the_image_has_the_same_program_and_the_licenses(self):
        path, _ = run(ROOT / "packaging/build-image", BINARY, self.scratch / "images").splitlines()
        files = {}
        with tarfile.open(path) as image:
            for name in json.load(image.extractfile("manifest.json"))[0]["Layers"]:
                with tarfile.open(fileobj=image.extractfile(name), mode="r|gz") as layer:
                    files |= {entry.name: layer.extractfile(entry).read() for entry in layer if entry.isfile()}
        self.assertTrue(files["usr/bin/ringfort"] == (self.files / "usr/bin/ringfort").read_bytes())
        self.assert_has_licenses(lambda path: files[f"usr/share/doc/ringfort/licenses/{path}"].decode())
        for package in ("libc6", "bash", "curl", "base-files", "ca-certificates"):
            self.assertIn(f"usr/share/doc/{package}/copyright", files)

    @full_only
    def test_make_install(self):
        prefix = self.scratch / "a prefix"
        run("make", "-C", ROOT, "--assume-old=release", "install", f"PROGRAM={BINARY}", f"PREFIX={prefix}")
        self.assertRegex(self.serves_objects_from(prefix), r'msg=Backtrace frame=\d function=".*CrashReport')
        self.assert_has_licenses(lambda path: (prefix / "share/doc/ringfort/licenses" / path).read_text())

        manual = gzip.decompress((prefix / "share/man/man1/ringfort.1.gz").read_bytes()).decode()
        self.assertIn('.SS "ringfort user policy set"', manual)
        completions = prefix / "share/bash-completion/completions/ringfort"
        self.assertIn("ringfort", run("bash", "-c", '. "$0" && complete -p ringfort', completions))


if __name__ == "__main__":
    unittest.main()
