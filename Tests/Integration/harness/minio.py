"""A real MinIO, from PATH or from `scripts/install-dependencies ci`."""

import contextlib
import pathlib
import shutil
import subprocess

from harness.ringfort import call, free_port
from harness.waiting import eventually

INSTALLED = pathlib.Path(__file__).parents[3] / ".build/minio/bin"
PROGRAM = shutil.which("minio") or shutil.which("minio", path=INSTALLED)
# By the year of their release.
RELEASES = {year: shutil.which("minio", path=INSTALLED.parents[1] / f"minio-{year}/bin") for year in (2023, 2024)}
RELEASES[2025] = PROGRAM
# Not from PATH, where `mc` may be Midnight Commander.
CLIENT = shutil.which("mc", path=INSTALLED)


class Server:
    """It can be killed, and started again on the same port."""

    def __init__(
        self, scratch, add_cleanup, user, password, program=PROGRAM, drives=1, options=(), variables=None, pools=1
    ):
        self.port = free_port()
        self.variables = {"MINIO_ROOT_USER": user, "MINIO_ROOT_PASSWORD": password, "HOME": scratch}
        self.variables |= {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "1"}
        self.variables |= {"MINIO_SCANNER_SPEED": "fastest", **(variables or {})}
        self.drives = [scratch / "minio"] if drives == 1 else [scratch / f"minio{n}" for n in range(drives)]
        size = drives // pools
        ranges = [f"{scratch}/minio{{{first}...{first + size - 1}}}" for first in range(0, drives, size)]
        self.command = [program, *options, "server", "--quiet", "--address", f"127.0.0.1:{self.port}"]
        self.command += ranges if pools > 1 else self.drives
        add_cleanup(self.kill)
        self.start()

    def start(self):
        self.process = subprocess.Popen(
            self.command, env=self.variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )

        def is_ready():
            with contextlib.suppress(OSError):
                return call(self.port, "GET", "/minio/health/cluster").status == 200

        eventually(is_ready, "MinIO has started")

    def kill(self):
        self.process.kill()
        self.process.wait()


def start_minio(scratch, add_cleanup, user, password):
    """Returns its port."""
    return Server(scratch, add_cleanup, user, password).port
