"""Shared by the tests of options, monitoring, backups and `doctor`."""

import functools
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import boto3
from botocore.config import Config

from harness.nodes import make_builders
from harness.ringfort import BINARY, Process, call, free_port

NOBODY = 65534


def scratch_directory(add_cleanup):
    """A temporary directory that every user can enter."""
    path = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-operating-"))
    path.chmod(0o755)
    add_cleanup(shutil.rmtree, path, ignore_errors=True)
    return path


def run(*arguments, stdin=None, **variables):
    """Runs a command with additional environment variables, whatever its exit code."""
    environment = {**os.environ, **{name: str(value) for name, value in variables.items()}}
    command = [BINARY, *map(str, arguments)]
    return subprocess.run(command, env=environment, input=stdin, capture_output=True, text=True, timeout=60)


@functools.cache
def small_builders():
    with tempfile.TemporaryDirectory() as scratch:
        make_builders(pathlib.Path(scratch, "data"))
        return {path.name: path.read_bytes() for path in pathlib.Path(scratch, "data").glob("*.builder")}


def use_small_rings(data):
    """Prepares a data directory with rings of four devices that are quick to rebalance."""
    data.mkdir()
    for name, content in small_builders().items():
        (data / name).write_bytes(content)


def give_away(data):
    """Makes a directory and its files the property of a user without privileges."""
    for path in (data, *data.iterdir()):
        os.chown(path, NOBODY, NOBODY)


class Server(Process):
    """`ringfort up` on free ports. With `small_rings`, the rings and not the options decide on the devices."""

    def __init__(self, add_cleanup, scratch, *options, name="data", small_rings=True):
        self.data, self.port, self.cloud_port = scratch / name, free_port(), free_port()
        super().__init__(["up", "--data", self.data, "--port", self.port, "--storage-port", 0, *options], scratch, name)
        add_cleanup(self.kill)
        if small_rings:
            use_small_rings(self.data)

    def with_cloud(self):
        self.arguments += ["--cloud-port", str(self.cloud_port)]
        return self

    def restart(self, *options):
        """Starts again with only the data directory and `options`."""
        self.stop()
        self.arguments = ["up", "--data", str(self.data), *map(str, options)]
        return self.start()


def sourced(path):
    """The variables of an env file, as a POSIX shell reads them."""
    done = subprocess.run(["sh", "-ec", '. "$0"; /usr/bin/env -0', path], env={}, capture_output=True, check=True)
    return dict(entry.split("=", 1) for entry in done.stdout.decode().split("\0") if entry)


def s3_client(port, access_key, secret, service="s3"):
    return boto3.client(
        service,
        endpoint_url=f"http://127.0.0.1:{port}",
        region_name="us-east-1",
        aws_access_key_id=access_key,
        aws_secret_access_key=secret,
        config=Config(retries={"total_max_attempts": 1}),
    )


def cloud_sign_in(port, password, user="admin", path="/identity/v3", headers=None, host="127.0.0.1"):
    """Asks for a token; the administrator's is scoped to their project."""
    domain = {"id": "default"}
    who = {"name": user, "domain": domain, "password": password}
    auth = {"identity": {"methods": ["password"], "password": {"user": who}}}
    if user == "admin":
        auth["scope"] = {"project": {"name": "admin", "domain": domain}}
    headers = {"Content-Type": "application/json", **(headers or {})}
    return call(port, "POST", f"{path}/auth/tokens", json.dumps({"auth": auth}), headers, host=host)


def catalog(response):
    """The public URL of each service type in the response to a sign-in."""
    services = json.loads(response.body)["token"]["catalog"]
    return {s["type"]: e["url"] for s in services for e in s["endpoints"] if e["interface"] == "public"}


def make_certificate(directory, days):
    """The options for a self-signed certificate that expires after `days`."""
    certificate, key = directory / "certificate.pem", directory / "key.pem"
    command = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=localhost", "-days", str(days)]
    subprocess.run([*command, "-keyout", key, "-out", certificate], check=True, capture_output=True)
    return ["--tls-cert", certificate, "--tls-key", key]
