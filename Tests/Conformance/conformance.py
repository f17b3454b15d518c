"""Runs OpenStack Swift's own functional tests against a store of our own.

    make conformance                       # all of them
    make conformance ARGS="-k symlink"     # what pytest takes

The tests come from the source distribution of that version, unchanged. They sign in as users of the store, except for
those that need Keystone. Documentation/reference/conformance.md explains what does not pass.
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
from harness.cloud import Cloud  # noqa: E402
from harness.ringfort import Store, ringfort  # noqa: E402

VERSION = "2.38.3"
WORK = ROOT / ".build/conformance"
PYTHON = WORK / "venv/bin/python"
# An exit status of pytest.
NOTHING_SELECTED = 5
# Those of S3 are run by clients of S3.
FILES = ["tests.py"] + [
    f"test_{name}.py"
    for name in (
        "account container dlo domain_remap object object_versioning protocol slo staticweb symlink "
        "tempurl versioned_writes"
    ).split()
]
# They need a user in another domain, and so the identity service.
KEYSTONE_TESTS = [
    "test_access_control.py",
    "test_account.py::TestAccountInNonDefaultDomain",
    "test_container.py::TestContainerACLsAccount1",
    "test_container.py::TestContainerACLsAccount4",
]
# They name a container in the host that no host can have (RFC 9110 7.2 has ASCII only), and two more of them skip themselves for that reason.
IMPOSSIBLE = [
    f"test_staticweb.py::TestStaticWebUTF8::test_{name}_remap_cont{how}"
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
# Domain, project, user, password and role, from the table in test_access_control.py.
KEYSTONE_USERS = [
    ("Default", "test", "tester", "testing", "admin"),
    ("Default", "test2", "tester2", "testing2", "admin"),
    ("Default", "test", "tester3", "testing3", "_member_"),
    ("test-domain", "test4", "tester4", "testing4", "admin"),
    ("Default", "test5", "tester5", "testing5", "service"),
    ("Default", "test", "tester6", "testing6", "ResellerAdmin"),
]
# What is off by default, and tested when it is on.
CLUSTER_SETTINGS = [
    ("host-names.domains", "store.example"),
    ("open-expired", "yes"),
    ("service-accounts.prefix", "SERVICE"),
]
SETTINGS = """[func_test]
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
KEYSTONE_SETTINGS = """auth_version = 3
account4 = test4
username4 = tester4
password4 = testing4
domain4 = test-domain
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


def add_store_users(store):
    """Returns the settings with which the tests sign in."""
    for account, user, key, role in USERS:
        ringfort("user", "create", "--data", store.data, f"{account}:{user}", "--key", key, *(["--role", role] if role else []))
    return f"auth_uri = http://127.0.0.1:{store.port}/auth/v1.0\n"


def add_keystone_users(cloud):
    """Returns the settings with which the tests sign in."""
    token = cloud.token()

    def find_or_create(kind, name, **fields):
        if found := cloud.ask("GET", f"/v3/{kind}s?name={name}", token)[2][f"{kind}s"]:
            return found[0]["id"]
        return cloud.ask("POST", f"/v3/{kind}s", token, {kind: {"name": name, **fields}})[2][kind]["id"]

    for domain, project, user, password, role in KEYSTONE_USERS:
        domain_id = find_or_create("domain", domain)
        project_id = find_or_create("project", project, domain_id=domain_id)
        user_id = find_or_create("user", user, domain_id=domain_id, password=password)
        grant = f"/v3/projects/{project_id}/users/{user_id}/roles/{find_or_create('role', role)}"
        assert cloud.ask("PUT", grant, token)[0] == 204, grant
    return f"auth_uri = {cloud.variables()['OS_AUTH_URL']}\n{KEYSTONE_SETTINGS}"


def run(source, store, add_users, tests, excluded=()):
    """Runs pytest against a new store, and returns its exit status and the counts of its summary."""
    store.start()
    try:
        settings = store.scratch / "test.conf"
        settings.write_text(SETTINGS + add_users(store))
        # Some tests need a choice.
        ringfort("policy", "create", "--data", store.data, "second")
        for name, value in CLUSTER_SETTINGS:
            ringfort("settings", "set", "--data", store.data, name, value)
        command = [PYTHON, "-m", "pytest", "-p", "no:cacheprovider", "-q", "-rs", "--tb=short", "--timeout", "120"]
        command += [f"--deselect=test/functional/{test}" for test in excluded]
        done = subprocess.run(
            [*command, *(f"test/functional/{test}" for test in tests), *sys.argv[1:]],
            cwd=source,
            env={**os.environ, "SWIFT_TEST_CONFIG_FILE": str(settings)},
            stdout=subprocess.PIPE,
            text=True,
        )
    finally:
        store.remove()
    print(done.stdout)
    summary = "".join(re.findall(r"^[= ]*\d+ \w+.* in [\d.]+s.*", done.stdout, re.M)[-1:])
    return done.returncode, collections.Counter({what: int(count) for count, what in re.findall(r"(\d+) (\w+)", summary)})


def main():
    source = install()
    results = [
        run(source, Store(), add_store_users, FILES, excluded=IMPOSSIBLE + KEYSTONE_TESTS),
        run(source, Cloud(), add_keystone_users, KEYSTONE_TESTS),
    ]
    counts = sum((counts for _, counts in results), collections.Counter())
    failed, skipped = counts["failed"] + counts["error"] + counts["errors"], counts["skipped"] + counts["xfailed"]
    # Arguments may select tests of only one run.
    accepted = (0, NOTHING_SELECTED) if sys.argv[1:] else (0,)
    problems = [f"pytest exited with {status}" for status, _ in results if status not in accepted]
    print(f"OpenStack Swift {VERSION}, test/functional:")
    return tally.report(counts["passed"], failed, skipped, problems, "conformance", is_complete=not sys.argv[1:])


if __name__ == "__main__":
    sys.exit(main())
