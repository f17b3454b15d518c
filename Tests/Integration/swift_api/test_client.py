"""OpenStack's own client, unmodified: whole trees up and down, names as people make them."""
# run.py: level=ci part=store

import contextlib
import hashlib
import io
import itertools
import json
import os
import pathlib
import shutil
import time

import swiftclient.shell

from harness.client import ClientTestCase
from harness.mode import IS_FULL
from harness.ringfort import call, ringfort
from harness.waiting import eventually
from clusters.test_reaper import add_user

ODD_NAMES = [
    "with space",
    "two  spaces ",
    "ünïcode ☃ 漢字",
    "100%",
    "percent%2Fslash",
    "what?.txt",
    "a#b",
    "-leading",
    "--help",
    "quote\"'`",
    "plus+and&semi;colon:",
    ".hidden",
    "..two dots",
    "tab\there",
    "back\\slash",
    "e\u0301 decomposed",
    "*",
    "a" * 200,
    "[brackets]{braces}",
    "~tilde",
    "=equals=",
    "emoji 🦆",
]
# What a Debian has anyway: thousands of small files, some empty. The limit keeps the test short.
TREES = ["/usr/share/doc", *sorted(map(str, pathlib.Path("/usr/lib").glob("python3*")))]
FILES_PER_TREE = int(os.environ.get("RINGFORT_TEST_FILES", 600 if IS_FULL else 100))
LARGE_BYTES = int(os.environ.get("RINGFORT_TEST_LARGE", str(100 << 20)))


def files_of(root):
    """Relative path -> MD5 of everything below root."""
    found = {}
    for directory, _, names in os.walk(root):
        for name in names:
            path = os.path.join(directory, name)
            with open(path, "rb") as file:
                found[os.path.relpath(path, root)] = hashlib.file_digest(file, "md5").hexdigest()
    return found


def make_tree(root):
    for tree in filter(os.path.isdir, TREES):
        regular = (p for p in pathlib.Path(tree).rglob("*") if p.is_file() and not p.is_symlink())
        for path in itertools.islice((p for p in regular if p.stat().st_size < 1 << 20), FILES_PER_TREE):
            target = root / path.relative_to("/usr")
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, target)
    odd = root / "odd names" / "é"
    odd.mkdir(parents=True)
    for name in ODD_NAMES:
        (odd / name).write_bytes(name.encode())
    (root / "empty").write_bytes(b"")
    (root / "page").write_bytes(bytes(4096))


class ClientTests(ClientTestCase):
    def test_tree_comes_back_byte_for_byte(self):
        make_tree(self.work / "tree")
        before = files_of(self.work / "tree")
        self.swift("upload", self.name, "tree")
        listed = self.swift("list", self.name).stdout.splitlines()
        self.assertEqual(sorted(listed), sorted("tree/" + name for name in before))
        # The order of a listing is that of the names' UTF-8 bytes.
        self.assertEqual(listed, sorted(listed, key=str.encode))
        self.swift("download", self.name, "-D", "down")
        self.assertEqual(files_of(self.work / "down/tree"), before)
        stat = self.swift("stat", self.name).stdout
        self.assertRegex(stat, rf"Objects: {len(before)}\b")
        self.swift("delete", self.name)
        self.assertNotIn(self.name, self.swift("list").stdout.splitlines())

    def test_only_changes_are_sent_again(self):
        (self.work / "f").write_bytes(b"one")
        self.swift("upload", "--changed", self.name, "f")
        first = self.client("HEAD", self.container + "/f").headers["X-Timestamp"]
        self.swift("upload", "--changed", self.name, "f")
        self.assertEqual(self.client("HEAD", self.container + "/f").headers["X-Timestamp"], first)

    def test_large_object(self):
        size, block = LARGE_BYTES, os.urandom(1 << 20)
        digest = hashlib.md5()
        with open(self.work / "large", "wb") as file:
            for start in range(0, size, len(block)):
                piece = start.to_bytes(8, "big") + block[8:]
                file.write(piece[: size - start])
                digest.update(piece[: size - start])
        self.swift("upload", self.name, "large")
        self.assertIn(digest.hexdigest(), self.swift("stat", self.name, "large").stdout)
        self.swift("download", self.name, "large", "-o", "back")
        with open(self.work / "back", "rb") as file:
            self.assertEqual(hashlib.file_digest(file, "md5").hexdigest(), digest.hexdigest())

    def test_metadata_copy_and_delete(self):
        (self.work / "f").write_bytes(b"some bytes")
        self.swift("upload", self.name, "f", "-H", "Content-Type: text/x-test", "-H", "X-Object-Meta-Old: 1")
        self.swift("post", self.name, "f", "-m", "Color:blue ünïcode")
        stat = self.swift("stat", self.name, "f").stdout
        self.assertRegex(stat, r"Meta Color: blue ünïcode")
        self.assertNotIn("Meta Old", stat)
        self.assertIn("text/x-test", stat)
        self.swift("copy", "-d", f"/{self.name}-copy/g h", self.name, "f")
        self.assertEqual(self.swift("download", self.name + "-copy", "g h", "-o", "-").stdout, "some bytes")
        self.assertIn("Meta Color", self.swift("stat", self.name + "-copy", "g h").stdout)
        self.swift("post", self.name, "-m", "Season:winter", "-r", ".r:*,.rlistings")
        self.assertRegex(self.swift("stat", self.name).stdout, r"(?s)Read ACL: \.r:\*,\.rlistings.*Meta Season: winter")
        self.swift("delete", self.name + "-copy")
        self.swift("delete", self.name, "f")
        self.assertEqual(self.swift("list", self.name).stdout, "")
        self.assertNotEqual(self.swift("stat", self.name, "f", check=False).returncode, 0)

    def test_names_that_no_file_can_have(self):
        # Names with `.` and `..` between slashes are left to plain HTTP: the client's library resolves them.
        names = ["a", "a/", "a//", "a//b", "a/b", "a/b/", "/a", "//", "...", "line\nbreak", "é/", "x" * 1024]
        with contextlib.closing(self.connection()) as connection:
            for name in names:
                connection.put_object(self.name, name, name.encode())
            listed = [row["name"] for row in connection.get_container(self.name, full_listing=True)[1]]
            self.assertEqual(listed, sorted(names, key=str.encode))
            for name in names:
                self.assertEqual(connection.get_object(self.name, name)[1], name.encode())
            for name in names:
                connection.delete_object(self.name, name)
            self.assertEqual(connection.get_container(self.name)[1], [])

    def test_wrong_key_is_told_apart(self):
        done = self.swift("--key", "wrong", "list", check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("401", done.stdout + done.stderr)


class OptionTests(ClientTestCase):
    """Every subcommand, with the options that make it ask the store for something else."""

    def write(self, files):
        for name, text in files.items():
            path = self.work / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)

    def stamp(self, name):
        return self.client("HEAD", f"{self.container}/{name}").headers["X-Timestamp"]

    def body(self, name, container=None):
        return self.client("GET", f"{container or self.container}/{name}").body.decode()

    def names(self, suffix=""):
        return self.client.names(self.container + suffix)

    def test_upload(self):
        self.write({"tree/a": "aa", "tree/deep/b": "bb"})
        (self.work / "tree/empty").mkdir()
        self.swift("upload", "--object-name", "up", "-m", "Color:red", "-H", "X-Delete-After: 999", self.name, "tree")
        self.assertEqual(self.names(), ["up/a", "up/deep/b", "up/empty"])
        head = self.client("HEAD", f"{self.container}/up/a").headers
        self.assertEqual(head["X-Object-Meta-Color"], "red")
        self.assertIn("X-Delete-At", head)
        folder = self.client("HEAD", f"{self.container}/up/empty").headers
        self.assertEqual(folder["Content-Type"].partition(";")[0], "application/directory")
        # Into a folder of the container, which nobody has to make.
        self.swift("upload", "--skip-container-put", "--ignore-checksum", f"{self.name}/in/", "tree/a")
        self.assertEqual(self.body("in/tree/a"), "aa")
        before = self.stamp("in/tree/a")
        self.swift("upload", "--skip-identical", f"{self.name}/in/", "tree")
        self.assertEqual((self.stamp("in/tree/a"), self.body("in/tree/deep/b")), (before, "bb"))
        self.write({"tree/a": "other"})
        self.swift("upload", "--changed", f"{self.name}/in/", "tree/a")
        self.assertEqual(self.body("in/tree/a"), "other")
        self.swift("upload", "--object-name", "piped", "-S", "10", self.name, "-", stdin="through a pipe")
        self.assertEqual((self.body("piped"), len(self.names("_segments"))), ("through a pipe", 2))

    def test_segments(self):
        for kind in ("--use-slo", "--use-dlo"):
            own = f"{self.name}{kind}"
            options = ["upload", kind, "-S", "1K", "-C", own, "--segment-threads", "2", self.name, "large"]
            self.write({"large": "1" * 2500})
            self.swift(*options)
            first = self.client.names("/" + own)
            self.assertEqual((len(first), self.body("large")), (3, "1" * 2500))
            self.write({"large": "2" * 1500})
            self.swift(*options[:1], "--leave-segments", *options[1:])
            self.assertEqual((len(self.client.names("/" + own)), self.body("large")), (5, "2" * 1500))
            self.write({"large": "3" * 3500})
            self.swift(*options)
            left = self.client.names("/" + own)
            self.assertEqual((len(left), self.body("large")), (3 + 4, "3" * 3500))
            self.assertLessEqual(set(first), set(left))
            self.swift("delete", "--leave-segments", self.name, "large")
            self.assertEqual((self.names(), self.client.names("/" + own)), ([], left))
            self.swift(*options)
            self.swift("delete", self.name, "large")
            self.assertEqual((self.names(), self.client.names("/" + own)), ([], first))

    def test_download(self):
        for name in ("a", "in/b", "in/c", "z"):
            self.client("PUT", f"{self.container}/{name}", name * 5, {"X-Object-Meta-Mtime": "1000000000.5"})
        self.swift("download", self.name, "--prefix", "in/", "--remove-prefix", "-D", "one")
        self.assertEqual(sorted(files_of(self.work / "one")), ["b", "c"])
        self.assertEqual((self.work / "one/b").stat().st_mtime, 1_000_000_000.5)
        self.swift("download", self.name, "--marker", "in/b", "--no-shuffle", "--ignore-mtime", "-D", "two")
        self.assertEqual(sorted(files_of(self.work / "two")), ["in/c", "z"])
        self.assertGreater((self.work / "two/z").stat().st_mtime, 1_600_000_000)
        self.swift("download", self.name, "--no-download", "-D", "three")
        self.assertFalse((self.work / "three").exists())
        part = self.swift("download", self.name, "in/b", "-H", "Range: bytes=1-6", "--ignore-checksum", "-o", "-")
        self.assertEqual(part.stdout, "n/bin/")
        before = (self.work / "two/z").stat().st_mtime_ns
        self.swift("download", self.name, "z", "--skip-identical", "-o", "two/z")
        self.assertEqual((self.work / "two/z").stat().st_mtime_ns, before)
        done = self.swift("download", self.name, "a", "-H", 'If-Match: "other"', "-o", "-", check=False)
        self.assertIn("412", done.stderr)
        self.swift("download", "--all", "--container-threads", "2", "-D", "all")
        self.assertEqual((self.work / "all" / self.name / "in/c").read_text(), "in/c" * 5)

    def test_list(self):
        for name, size in [("a", 1), ("in/b", 2000), ("in/c", 3000), ("j/d", 4)]:
            self.client("PUT", f"{self.container}/{name}", bytes(size), {"Content-Type": "x/y"})
        for options, lines in [
            (["--prefix", "in/"], ["in/b", "in/c"]),
            (["--delimiter", "/"], ["a", "in/", "j/"]),
            (["--delimiter", "/", "--prefix", "in/"], ["in/b", "in/c"]),
            (["--long", "--totals"], ["5005"]),
            (["--lh", "--totals", "--prefix", "in/"], ["4.9K"]),
        ]:
            printed = self.swift("list", self.name, *options).stdout.split()
            self.assertEqual(printed, lines, options)
        self.assertRegex(self.swift("list", self.name, "--long").stdout, r"(?m)^ *2000 20\d\d-\S+ \S+ +x/y in/b$")
        rows = json.loads(self.swift("list", self.name, "--json", "-H", "X-Newest: true").stdout)
        self.assertEqual([row["bytes"] for row in rows], [1, 2000, 3000, 4])

        def is_counted():
            (row,) = json.loads(self.client("GET", f"?format=json&prefix={self.name}").body)
            return (row["count"], row["bytes"]) == (4, 5005)

        # A container reports its counts to its account a moment after a write.
        eventually(is_counted, "the account has the container's counts")
        account = self.swift("list", "--long", "--prefix", self.name).stdout
        self.assertRegex(account, rf"(?m)^ +4 +5005 20\d\d-\S+ \S+ Policy-0 +{self.name}$")

    def test_post_and_stat(self):
        self.swift("post", "-m", "Color:red", "-H", "X-Account-Meta-Size: large")
        self.assertRegex(self.swift("stat", "--lh").stdout, r"(?s)Containers: \d+.*Meta Color: red.*Meta Size: large")
        self.swift("post", "-m", "Color:", "-H", "X-Remove-Account-Meta-Size: x")
        self.assertNotRegex(self.swift("stat").stdout, "Meta (Color|Size)")
        new = f"{self.name}-new"
        ringfort("settings", "set", "--data", self.store.data, "sync.hosts", "127.0.0.1")
        lists = ["-r", ".r:*,.rlistings", "-w", "acme:bob"]
        sync = ["-t", "http://127.0.0.1/v1/AUTH_x/c", "-k", "sesame"]
        self.swift("post", new, *lists, *sync, "-m", "Color:red", "-H", "X-Container-Meta-Quota-Bytes: 9")
        printed = self.swift("stat", new).stdout
        for line in ("Read ACL: .r:*,.rlistings", "Write ACL: acme:bob", f"Sync To: {sync[1]}", "Sync Key: sesame"):
            self.assertIn(line, printed)
        self.assertRegex(printed, r"(?s)Meta Color: red.*Meta Quota-Bytes: 9")
        self.swift("post", new, "-r", "", "-w", "", "-m", "Color:")
        self.assertNotRegex(self.swift("stat", new).stdout, r"Meta Color|ACL: \S")
        self.client("PUT", f"{self.container}/o", bytes(5000))
        self.swift("post", self.name, "o", "-m", "Color:red", "-H", "Content-Type: a/b", "-H", "X-Delete-After: 999")
        printed = self.swift("stat", self.name, "o", "--lh", "-H", "X-Newest: true").stdout
        for line in ("Content Type: a/b", "Content Length: 4.9K", "Meta Color: red", "X-Delete-At: "):
            self.assertIn(line, printed)

    def test_copy(self):
        for name in ("a", "b"):
            self.client("PUT", f"{self.container}/{name}", name, {"X-Object-Meta-Old": "1", "Content-Type": "a/b"})
        other = f"/{self.name}-other"
        self.swift("copy", "-d", other, "-m", "New:2", self.name, "a", "b")
        self.assertEqual((self.body("a", other), self.body("b", other)), ("a", "b"))
        head = self.client("HEAD", f"{other}/b").headers
        self.assertEqual((head["X-Object-Meta-Old"], head["X-Object-Meta-New"]), ("1", "2"))
        self.swift("copy", "-d", f"{other}/c", "--fresh-metadata", "-H", "Content-Type: x/y", self.name, "a")
        head = self.client("HEAD", f"{other}/c").headers
        self.assertEqual((self.body("c", other), head["X-Object-Meta-Old"], head["Content-Type"]), ("a", None, "x/y"))
        # Onto itself, with other metadata.
        self.swift("copy", "-M", "-m", "New:3", self.name, "a")
        head = self.client("HEAD", f"{self.container}/a").headers
        self.assertEqual((self.body("a"), head["X-Object-Meta-Old"], head["X-Object-Meta-New"]), ("a", None, "3"))

    def test_delete(self):
        self.swift("post", self.name, "-H", "X-Versions-Enabled: true")
        first = self.client("PUT", f"{self.container}/a", b"first").headers["X-Object-Version-Id"]
        for name in ("a", "in/b", "in/c"):
            self.client("PUT", f"{self.container}/{name}", name)
        self.assertIn("Content Length: 5", self.swift("stat", self.name, "a", "--version-id", first).stdout)
        self.swift("delete", self.name, "--prefix", "in/")
        self.assertEqual(self.names(), ["a"])
        self.swift("delete", self.name, "a", "-H", "X-Newest: true")
        self.assertEqual(self.swift("list", self.name).stdout, "")
        # With a mark for each that was deleted.
        self.assertEqual(len(self.swift("list", self.name, "--versions").stdout.splitlines()), 4 + 3)
        self.swift("delete", self.name, "--versions")
        self.assertEqual(self.client("HEAD", self.container).status, 404)

    def test_delete_all(self):
        ann = add_user(self, self.store.data, self.store.port, "all:ann", ".admin")
        for container in ("/c", "/d", "/none"):
            ann("PUT", container)
        for number in range(30):
            ann("PUT", f"/c/{number}", b"x")
        ann("PUT", "/d/o", b"x")
        self.swift("--user", "all:ann", "--key", "k", "delete", "--all", "--object-threads", "2")
        self.assertEqual(ann.names(""), [])

    def test_tempurl(self):
        self.client("PUT", f"{self.container}/in/o", b"bytes")
        self.swift("post", self.name, "-m", "Temp-URL-Key:sesame")
        path = self.client.account + self.container
        later = time.gmtime(time.time() + 600)
        for options, method, moment, place, status in [
            (["--digest", "sha1"], "GET", "60", "/in/o", 200),
            (["--digest", "sha512"], "GET", "2m", "/in/o", 200),
            (["--absolute"], "GET", str(int(time.time()) - 60), "/in/o", 401),
            (["--iso8601"], "GET", "1h", "/in/o", 200),
            (["--absolute"], "GET", str(int(time.time()) + 60), "/in/o", 200),
            ([], "GET", time.strftime("%Y-%m-%dT%H:%M:%SZ", later), "/in/o", 200),
            (["--ip-range", "127.0.0.0/8"], "GET", "60", "/in/o", 200),
            (["--ip-range", "10.0.0.1"], "GET", "60", "/in/o", 401),
            (["--prefix-based", "--iso8601", "--ip-range", "127.0.0.1"], "GET", "60", "/i", 200),
            (["--prefix-based"], "GET", "60", "/out/", 401),
            ([], "HEAD", "60", "/in/o", 200),
            ([], "PUT", "60", "/in/o", 201),
            ([], "POST", "60", "/in/o", 202),
            ([], "DELETE", "60", "/in/o", 204),
        ]:
            # It asks nobody, so it needs no process of its own.
            with contextlib.redirect_stdout(io.StringIO()) as printed:
                swiftclient.shell.main(["swift", "tempurl", *options, method, moment, path + place, "sesame"])
            url = f"{path}/in/o?{printed.getvalue().strip().partition('?')[2]}"
            answer = call(self.store.port, method, url, b"bytes" if method == "PUT" else None)
            self.assertEqual(answer.status, status, (options, method, moment))

    def test_what_the_store_says_of_itself(self):
        printed = json.loads(self.swift("capabilities", "--json").stdout)
        self.assertEqual(printed, json.loads(call(self.store.port, "GET", "/info").body))
        url = f"http://127.0.0.1:{self.store.port}"
        self.assertIn("max_file_size", self.swift("capabilities", url).stdout)
        # What signing in gives is enough for everything else.
        lines = self.swift("auth").stdout.splitlines()
        given = dict(line.removeprefix("export ").split("=", 1) for line in lines)
        options = ["--os-storage-url", given["OS_STORAGE_URL"], "--os-auth-token", given["OS_AUTH_TOKEN"]]
        self.assertIn(self.name, self.swift(*options, "list").stdout.splitlines())
