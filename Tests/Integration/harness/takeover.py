"""Drives on which the real MinIO and `ringfort minio server` take turns, with one command line."""

import contextlib
import hashlib
import json
import shutil
import subprocess

from harness import minio
from harness.operating import run, s3_client, scratch_directory
from harness.ringfort import Process, call, free_port
from harness.waiting import eventually

ROOT_USER = ("minio-admin", "a-long-password")
CHECKS = ("minio-", "fill-")


class Drives:
    def __init__(self, add_cleanup, count, program=minio.PROGRAM, **variables):
        self.scratch, self.port, self.program = scratch_directory(add_cleanup), free_port(), program
        self.paths = [self.scratch / f"d{number}" for number in range(1, count + 1)]
        self.data = self.paths[0] / ".ringfort"
        self.record = self.data / "minio-takeover.json"
        volumes = f"{self.scratch}/d{{1...{count}}}" if count > 1 else self.paths[0]
        self.words = ["server", volumes, "--address", f"127.0.0.1:{self.port}"]
        self.variables = {"MINIO_ROOT_USER": ROOT_USER[0], "MINIO_ROOT_PASSWORD": ROOT_USER[1], "HOME": self.scratch}
        self.variables |= {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "1", **variables}
        # The store copies the objects only when `fill` asks for it.
        self.variables.setdefault("RINGFORT_REPLICATE_EVERY", "3600")
        self.server = Process(["minio", *self.words], self.scratch, "server")
        self.server.prefix = ["env", *(f"{name}={value}" for name, value in self.variables.items())]
        add_cleanup(self.server.kill)
        self.s3 = s3_client(self.port, *ROOT_USER)

    @contextlib.contextmanager
    def minio(self):
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        with subprocess.Popen([self.program, *self.words], env=self.variables, **quiet) as process:
            try:
                eventually(self.serves_its_users, "MinIO has started")
                yield
            finally:
                process.kill()

    def serves_its_users(self):
        return self.health("cluster") == 200 and self.mc("admin", "user", "list", "store", check=False).returncode == 0

    def health(self, path):
        with contextlib.suppress(OSError):
            return call(self.port, "GET", f"/minio/health/{path}").status

    def mc(self, *words, check=True):
        variables = {"HOME": self.scratch, "MC_HOST_store": f"http://{':'.join(ROOT_USER)}@127.0.0.1:{self.port}"}
        done = subprocess.run([minio.CLIENT, *words], env=variables, capture_output=True, text=True, timeout=60)
        assert done.returncode == 0 or not check, done.stdout + done.stderr
        return done

    def add_user(self, name, secret):
        self.mc("admin", "user", "add", "store", name, secret)
        self.mc("admin", "policy", "attach", "store", "readwrite", "--user", name)

    def lose(self, index):
        shutil.rmtree(self.paths[index])

    def files_of_minio(self):
        """Its folders and the digests of its files."""
        found = (path for drive in self.paths for path in drive.rglob("*") if ".ringfort" not in path.parts)
        return {path: path.is_file() and hashlib.sha256(path.read_bytes()).digest() for path in found}

    def objects(self, *skipped):
        """All current objects by bucket, except for these keys."""
        return {
            bucket["Name"]: {
                entry["Key"]: self.s3.get_object(Bucket=bucket["Name"], Key=entry["Key"])["Body"].read()
                for entry in self.s3.list_objects_v2(Bucket=bucket["Name"]).get("Contents", [])
                if entry["Key"] not in skipped
            }
            for bucket in self.s3.list_buckets()["Buckets"]
        }

    def findings(self):
        """What `doctor` says about MinIO's data."""
        findings = json.loads(run("doctor", "--json", "--data", self.data).stdout)["findings"]
        return {finding["check"]: finding for finding in findings if finding["check"].startswith(CHECKS)}

    def fill(self, is_done=None):
        """Runs the fill until it has copied everything, or until `is_done`."""

        def runs_to_its_end():
            run("workers", "run", "bucket-fill", "--wait", "--timeout", "30s", "--data", self.data)
            return is_done() if is_done else not json.loads(self.record.read_text())["filling"]

        eventually(runs_to_its_end, "the fill has ended", seconds=120, pause=0.5)

    def refusal(self):
        """The message of a start that must fail."""
        with contextlib.suppress(AssertionError):
            self.server.start()
        assert self.server.process.returncode == 1, self.server.tail()
        return self.server.tail(1)
