"""rclone and restic, as people use them: files go there and come back the same."""
# run.py: level=test part=store

import filecmp
import os
import random
import subprocess
import unittest

from harness.client import ClientTestCase

CHUNK = 1 << 20


class ToolTests(ClientTestCase):
    def setUp(self):
        super().setUp()
        facts = self.store.credentials()
        self.environment = {
            **os.environ,
            **{name: facts[name] for name in ("ST_AUTH", "ST_USER", "ST_KEY")},
            "RCLONE_CONFIG": str(self.work / "rclone.conf"),
            "RCLONE_CONFIG_STORE_TYPE": "swift",
            "RCLONE_CONFIG_STORE_AUTH": facts["ST_AUTH"],
            "RCLONE_CONFIG_STORE_USER": facts["ST_USER"],
            "RCLONE_CONFIG_STORE_KEY": facts["ST_KEY"],
            "RCLONE_SWIFT_CHUNK_SIZE": str(CHUNK),
            "RESTIC_REPOSITORY": f"swift:{self.name}:/backup",
            "RESTIC_PASSWORD": "secret",
            "RESTIC_CACHE_DIR": str(self.work / "cache"),
        }
        self.files = self.work / "files"
        (self.files / "sub dir/é☃").mkdir(parents=True)
        seeded = random.Random(7)
        for number, size in enumerate([0, 1, 1000, 100_000, CHUNK, 3 * CHUNK + 5]):
            folder = self.files / ("sub dir/é☃" if number % 2 else ".")
            (folder / f"file {number}").write_bytes(seeded.randbytes(size))

    def run_tool(self, *command):
        done = subprocess.run(
            list(map(str, command)), env=self.environment, cwd=self.work, capture_output=True, text=True, timeout=300
        )
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
        return done.stdout

    def assert_same(self, folder):
        paths = sorted(path.relative_to(self.files) for path in self.files.rglob("*"))
        self.assertEqual(paths, sorted(path.relative_to(folder) for path in folder.rglob("*")))
        files = [path for path in paths if (self.files / path).is_file()]
        self.assertEqual(filecmp.cmpfiles(self.files, folder, files, shallow=False)[0], files)

    def test_rclone(self):
        remote = f"store:{self.name}/some/where"
        self.run_tool("rclone", "sync", self.files, remote)
        self.run_tool("rclone", "check", self.files, remote)
        self.run_tool("rclone", "copy", remote, self.work / "back")
        self.assert_same(self.work / "back")
        # On the store, without a way through the client.
        self.run_tool("rclone", "move", remote, f"store:{self.name}/else")
        self.run_tool("rclone", "check", self.files, f"store:{self.name}/else")
        (self.files / "file 2").write_text("another")
        (self.files / "file 4").unlink()
        self.run_tool("rclone", "sync", self.files, f"store:{self.name}/else")
        self.run_tool("rclone", "sync", f"store:{self.name}/else", self.work / "back")
        self.assert_same(self.work / "back")
        self.run_tool("rclone", "purge", f"store:{self.name}")
        self.assertEqual(self.client("HEAD", self.container).status, 404)

    def test_restic(self):
        self.run_tool("restic", "init")
        self.run_tool("restic", "backup", "files")
        (self.files / "file 2").write_text("another")
        self.run_tool("restic", "backup", "files")
        self.run_tool("restic", "forget", "--keep-last", "1", "--prune")
        self.run_tool("restic", "check", "--read-data")
        self.run_tool("restic", "restore", "latest", "--target", self.work / "back")
        self.assert_same(self.work / "back" / "files")


if __name__ == "__main__":
    unittest.main()
