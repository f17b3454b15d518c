"""Runs OpenStack's own tests (tempest) against a store of ours with its identity service.

    make conformance-cloud                                       # identity and images
    make conformance-cloud ARGS="tempest.api.object_storage"     # a regular expression of tests

Documentation/reference/conformance.md explains what does not pass.
"""

import functools
import http.server
import os
import pathlib
import re
import subprocess
import sys
import threading

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))
from harness import tally  # noqa: E402
from harness.ringfort import ringfort  # noqa: E402
from harness.cloud import Cloud  # noqa: E402

VERSION = "47.0.0"
WORK = ROOT / ".build/conformance"
PROGRAMS = WORK / "tempest/bin"
USUAL = "tempest.api.(identity|image)"
# They want further formats. Others send random bytes as each format that there is, which our service refuses: they have to do with raw.
DOWNLOADS = "test_image_(web|glance)_download_import"
CONFIGURATION = """[DEFAULT]
log_file = tempest.log
[oslo_concurrency]
lock_path = {directory}/lock
[auth]
use_dynamic_credentials = true
admin_username = admin
admin_password = {password}
admin_project_name = admin
admin_domain_name = Default
default_credentials_domain_name = Default
[identity]
uri_v3 = {url}
auth_version = v3
region = RegionOne
[identity-feature-enabled]
api_v2 = false
api_v2_admin = false
external_idp = false
application_credentials = true
access_rules = true
trust = true
[service_available]
cinder = false
neutron = false
glance = true
nova = false
swift = true
horizon = false
[image]
http_image = {web}/disk.raw
http_qcow2_image = {web}/disk.qcow2
disk_formats = {formats}
# Without ova: the tests upload random bytes in each of them, and an OVA is read when it is uploaded.
container_formats = ami,ari,aki,bare,ovf
image_caching_enabled = true
[image-feature-enabled]
image_format_enforcement = false
[object-storage]
operator_role = member
reseller_admin_role = ResellerAdmin
"""


def install():
    if not (PROGRAMS / "tempest").exists():
        print(f"installing tempest {VERSION}", flush=True)
        subprocess.run(["/usr/bin/python3", "-m", "venv", WORK / "tempest"], check=True)
        subprocess.run(
            [PROGRAMS / "pip", "install", "--quiet", "--disable-pip-version-check", f"tempest=={VERSION}"], check=True
        )


class Mirror(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


def open_mirror(folder):
    """Another web server, with images; its address."""
    folder.mkdir()
    (folder / "disk.raw").write_bytes(os.urandom(1 << 20))
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", folder / "disk.raw", folder / "disk.qcow2"], check=True)
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Mirror, directory=folder))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}"


def judge(output, expected_failures, target, problems=()):
    """Reports the output of one or more runs. `expected_failures` has a part of each one's name, and its reason."""
    unexpected = expected = 0
    for line in output.splitlines():
        if "... FAILED" in line:
            reason = next((reason for name, reason in expected_failures.items() if name in line), None)
            unexpected += reason is None
            expected += reason is not None
            print(f"{line}: {reason or 'UNEXPECTED'}")
        elif re.search(r"\.\.\. SKIPPED|^ - (Passed|Skipped|Failed)", line):
            print(line)
    passed, skipped = (
        sum(map(int, re.findall(rf"^ - (?:{kinds}): (\d+)", output, re.M))) for kinds in ("Passed", "Skipped|Expected Fail")
    )
    return tally.report(passed, unexpected, skipped + expected, problems, target, is_complete=not sys.argv[1:])


def main():
    install()
    store = Cloud().start()
    try:
        # Several stores for images, a cache in front of them, and one place that they can be imported from.
        for name in ("deep", "safe"):
            ringfort("policy", "create", "--data", store.data, name)
        for name, value in {"images.cache": 1, "images.networks": "127.0.0.0/8"}.items():
            ringfort("settings", "set", "--data", store.data, name, value)
        variables = store.variables()
        directory = store.scratch / "tempest"
        environment = {**os.environ, "PATH": f"{PROGRAMS}:{os.environ['PATH']}", "HOME": str(store.scratch)}
        subprocess.run(["tempest", "init", directory], check=True, env=environment, capture_output=True)
        settings = {
            "directory": directory, "password": variables["OS_PASSWORD"], "url": variables["OS_AUTH_URL"],
            "web": open_mirror(store.scratch / "web"),
        }

        outputs, problems = [], []

        def run(formats, *arguments):
            (directory / "etc/tempest.conf").write_text(CONFIGURATION.format(formats=formats, **settings))
            command = ["tempest", "run", "--concurrency", "2", *arguments]
            done = subprocess.run(command, cwd=directory, env=environment, capture_output=True, text=True)
            outputs.append(done.stdout)
            if "Passed" not in done.stdout:
                problems.append(f"tempest did not finish:\n{done.stdout[-4000:]}{done.stderr[-4000:]}")
            elif done.returncode:
                problems.append(f"tempest exited with {done.returncode}")

        if sys.argv[1:]:
            run("raw,qcow2,iso" if "_download_" in sys.argv[1] else "raw", "--regex", *sys.argv[1:])
        else:
            run("raw", "--exclude-regex", DOWNLOADS, "--regex", USUAL)
            run("raw,qcow2,iso", "--regex", DOWNLOADS)
    finally:
        store.remove()
    return judge("\n".join(outputs), {}, "conformance-cloud", problems)


if __name__ == "__main__":
    sys.exit(main())
