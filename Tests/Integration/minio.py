"""A real MinIO, where `minio` is on PATH."""

import contextlib
import shutil
import subprocess

from ringfort import call, free_port
from test_join import eventually

PROGRAM = shutil.which("minio")


def start_minio(scratch, add_cleanup, user, password):
    """Returns its port."""
    port = free_port()
    variables = {"MINIO_ROOT_USER": user, "MINIO_ROOT_PASSWORD": password, "HOME": scratch}
    variables |= {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "1"}
    command = [PROGRAM, "server", "--quiet", "--address", f"127.0.0.1:{port}", scratch / "minio"]
    process = subprocess.Popen(command, env=variables, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    add_cleanup(process.wait)
    add_cleanup(process.kill)

    def is_ready():
        with contextlib.suppress(OSError):
            return call(port, "GET", "/minio/health/cluster").status == 200

    eventually(is_ready, "MinIO has started")
    return port
