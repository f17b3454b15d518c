"""Runs OpenStack Swift's own functional tests against a store of our own.

    make conformance                       # all of them
    make conformance ARGS="-k symlink"     # what pytest takes

The tests come from the source distribution of that version, unchanged. Documentation/reference/conformance.md explains what does not pass.
"""

import collections
import os
import pathlib
import re
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))
from harness import tally  # noqa: E402
from harness.ringfort import Store, ringfort  # noqa: E402

VERSION = "2.38.3"
WORK = ROOT / ".build/conformance"
PYTHON = WORK / "venv/bin/python"
# Those of S3 are run by clients of S3.
FILES = ["tests.py"] + [
    f"test_{name}.py"
    for name in (
        "access_control account container dlo domain_remap object object_versioning protocol slo staticweb symlink "
        "tempurl versioned_writes"
    ).split()
]
# They name a container in the host that no host can have (RFC 9110 7.2 has ASCII only), and two more of them skip themselves for that reason.
IMPOSSIBLE = [
    f"test/functional/test_staticweb.py::TestStaticWebUTF8::test_{name}_remap_cont{how}"
    for name, how in [
        ("index_anon", ""),
        ("index_auth", ""),
        ("listing_anon", "_with_css"),
        ("listing_anon", "_without_css"),
        ("listing_auth", "_with_css"),
        ("listing_auth", "_without_css"),
    ]
]
# Account, user, key and role, as the tests want them.
USERS = [
    ("test", "tester", "testing", ".admin"),
    ("test2", "tester2", "testing2", ".admin"),
    ("test", "tester3", "testing3", None),
    ("test", "tester6", "testing6", ".reseller_admin"),
    ("test5", "tester5", "testing5", ".service"),
]
# What is off by default, and tested when it is on.
CLUSTER_SETTINGS = [
    ("host-names.domains", "store.example"),
    ("open-expired", "yes"),
    ("service-accounts.prefix", "SERVICE"),
]
SETTINGS = """[func_test]
auth_uri = http://127.0.0.1:{port}/auth/v1.0
account = test
username = tester
password = testing
account2 = test2
username2 = tester2
password2 = testing2
username3 = tester3
password3 = testing3
account6 = test
username6 = tester6
password6 = testing6
account5 = test5
username5 = tester5
password5 = testing5
service_prefix = SERVICE
storage_domain = store.example
collate = C
"""


def install():
    """The tests, and an environment with what they import."""
    source = WORK / f"swift-{VERSION}"
    if source.is_dir() and (WORK / "installed").exists():
        return source
    WORK.mkdir(parents=True, exist_ok=True)
    subprocess.run(["/usr/bin/python3", "-m", "venv", WORK / "venv"], check=True)
    pip = [PYTHON, "-m", "pip", "-q", "--disable-pip-version-check"]
    subprocess.run(
        [*pip, "download", "--no-deps", "--no-binary", "swift", f"swift=={VERSION}", "-d", WORK], check=True
    )
    subprocess.run(["tar", "-xzf", WORK / f"swift-{VERSION}.tar.gz", "-C", WORK], check=True)
    packages = [source, "python-swiftclient", "python-keystoneclient", "boto3", "pytest", "pytest-timeout"]
    subprocess.run([*pip, "install", *packages], check=True)
    (WORK / "installed").touch()
    return source


def main():
    source = install()
    store = Store().start()
    try:
        for account, user, key, role in USERS:
            ringfort(
                "user", "create", "--data", store.data, f"{account}:{user}", "--key", key, *(["--role", role] if role else [])
            )
        # Some tests need a choice.
        ringfort("policy", "create", "--data", store.data, "second")
        for name, value in CLUSTER_SETTINGS:
            ringfort("settings", "set", "--data", store.data, name, value)
        settings = store.scratch / "test.conf"
        settings.write_text(SETTINGS.format(port=store.port))
        files = [f"test/functional/{name}" for name in FILES]
        command = [PYTHON, "-m", "pytest", "-p", "no:cacheprovider", "-q", "-rs", "--tb=short", "--timeout", "120"]
        done = subprocess.run(
            [*command, *(f"--deselect={test}" for test in IMPOSSIBLE), *files, *sys.argv[1:]],
            cwd=source,
            env={**os.environ, "SWIFT_TEST_CONFIG_FILE": str(settings)},
            stdout=subprocess.PIPE,
            text=True,
        )
    finally:
        store.remove()
    print(done.stdout)
    summary = "".join(re.findall(r"^[= ]*\d+ \w+.* in [\d.]+s.*", done.stdout, re.M)[-1:])
    counts = collections.Counter({what: int(count) for count, what in re.findall(r"(\d+) (\w+)", summary)})
    failed, skipped = counts["failed"] + counts["error"] + counts["errors"], counts["skipped"] + counts["xfailed"]
    problems = [f"pytest exited with {done.returncode}"] if done.returncode else []
    print(f"OpenStack Swift {VERSION}, test/functional:")
    return tally.report(counts["passed"], failed, skipped, problems, "conformance", is_complete=not sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
