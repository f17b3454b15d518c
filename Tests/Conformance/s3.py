"""Runs Ceph's tests of the S3 API against a store of our own, and says per area what passes.

    make conformance-s3                          # all of them
    make conformance-s3 ARGS="-k multipart"      # what pytest takes

S3_TESTS names a folder that has the tests already. Documentation/reference/conformance.md explains what does not pass.
"""

import collections
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import time
import xml.etree.ElementTree as ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "Tests/Integration"))
from harness import tally  # noqa: E402
from harness.openid_provider import Provider  # noqa: E402
from harness.ringfort import Store, ringfort  # noqa: E402

REPOSITORY = "https://github.com/ceph/s3-tests"
COMMIT = "8f0ae7b"
WORK = ROOT / ".build/conformance"
PYTHON = WORK / "s3-venv/bin/python"
FILES = [f"s3tests/functional/test_{name}.py" for name in ("s3", "headers", "iam", "sts", "sns")]
# By their marks: other clouds, Ceph's own extensions, and session tags.
LEFT_OUT = "cloud_transition or cloud_restore or appendobject or abac_test or (bucket_logging and fails_on_aws)"
# More of Ceph's own, by how their names begin: usage, unordered listings, tenants, the condition `sts:authentication`.
CEPH_ONLY = {
    "s3": (
        "account_usage", "head_bucket_usage", "bucket_head_extended", "bucket_list_unordered", "bucket_listv2_unordered",
        "bucket_policy_different_tenant", "bucket_policy_tenanted_bucket",
    ),
    "sts": ("assume_role_allow", "assume_role_deny", "assume_role_creds_expiry", "get_session_token"),
}
# Seconds that lifecycle rules take for a day.
DAY = 5
CLASSES = ("COOL", "COLD")
# They run side by side, each with a store of its own: which tests, and what differs in their settings.
SUITES = {
    "expirations": ("lifecycle_expiration and not lifecycle_transition", {}),
    "transitions": ("lifecycle_transition and not encryption", {"s3 main": {"storage_classes": ", ".join(CLASSES)}}),
    # There the second user is one whom the first one manages.
    "users": ("iam_tenant", {"s3 alt": {"user_id": "alt", "access_key": "iam:alt"}}),
    "web-identity": ("webidentity_test", {}),
}
SUITES["rest"] = (" and ".join(f"not ({marks})" for marks, _ in SUITES.values()), {})
USERS = {"s3 main": "main", "s3 alt": "alt", "s3 tenant": "tenant", "iam": "iam", "iam root": "root", "iam alt root": "other"}
# The first that a test's name has in it.
AREAS = [
    ("IAM, STS", r"test_(iam|sts)\."),
    ("SNS", r"test_sns\."),
    ("headers", r"test_headers\."),
    ("lifecycle", "lifecycle"),
    ("encryption", "encrypt|sse_|_sse|kms"),
    ("object lock", "object_lock"),
    ("policies", "policy"),
    ("public access block, ownership", "public_block|block_public|ignore_public|ownership|bucket_owner|object_writer"),
    ("logging", "logging"),
    ("forms", "post_object"),
    ("other sites", "cors"),
    ("access control lists", "acl|access_bucket|grant"),
    ("checksums, attributes", "checksum|cksum|attributes"),
    ("uploads in parts", "multipart|upload"),
    ("versions", "version|delete_marker"),
    ("copies", "copy"),
    ("tags", "tag"),
    ("listings", "list"),
]


def install():
    """The tests, and an environment with what they import."""
    source = pathlib.Path(os.environ.get("S3_TESTS", WORK / "s3-tests")).resolve()
    if not source.is_dir():
        WORK.mkdir(parents=True, exist_ok=True)
        subprocess.run(["git", "clone", "-q", REPOSITORY, source], check=True)
        subprocess.run(["git", "-C", source, "checkout", "-q", COMMIT], check=True)
    if not (WORK / "s3-installed").exists():
        WORK.mkdir(parents=True, exist_ok=True)
        subprocess.run(["/usr/bin/python3", "-m", "venv", WORK / "s3-venv"], check=True)
        pip = [PYTHON, "-m", "pip", "-q", "--disable-pip-version-check", "install"]
        subprocess.run([*pip, "-r", source / "requirements.txt", "pytest", "pytest-timeout"], check=True)
        (WORK / "s3-installed").touch()
    return source


def prepare(store):
    def command(*words):
        ringfort(*words, "--data", store.data)

    # Two tests name `s3tenant1` in a policy, and only who is there can be named.
    for account, user in [*((user, user) for user in USERS.values()), ("iam", "alt"), ("s3tenant1", "owner")]:
        command("user", "create", f"{account}:{user}", "--key", f"secret-{user}", "--role", ".admin")
    for name in CLASSES:
        command("policy", "create", name.lower())
    command("settings", "set", "s3.lifecycle-day", DAY)
    command("settings", "set", "s3.emails", ",".join(f"{user}@example.com={user}" for user in USERS.values()))


def settings(store, differences):
    lines = ["[DEFAULT]", "host = 127.0.0.1", f"port = {store.port}", "is_secure = False", f"lc_debug_interval = {DAY}"]
    lines += ["[fixtures]", "bucket prefix = rf-{random}-", "iam name prefix = s3-tests-", "iam path prefix = /s3-tests/"]
    for section, user in USERS.items():
        values = {
            "display_name": f"AUTH_{user}", "user_id": f"AUTH_{user}", "email": f"{user}@example.com",
            "access_key": f"{user}:{user}", "secret_key": f"secret-{user}", "api_name": "home", "tenant": "tenant",
            **differences.get(section, {}),
        }
        lines += [f"[{section}]", *(f"{name} = {value}" for name, value in values.items())]
    return "\n".join(lines) + "\n"


def web_identity(store, issuer):
    """Lets an issuer of our own stand in for Keycloak. Returns its section of the settings."""
    ringfort("settings", "set", "s3.openid-networks", "127.0.0.1", "--data", store.data)
    token = issuer.token("user", azp="client", exp=int(time.time()) + 3600)
    values = {"token": token, "user_token": token, "aud": "cloud", "sub": "id-of-user", "azp": "client"}
    values.update(thumbprint="0" * 40, KC_REALM="test")
    return "[webidentity]\n" + "".join(f"{name} = {value}\n" for name, value in values.items())


def report(paths):
    """A line per area, and one for all. Returns the exit status."""
    expected = (ROOT / "Tests/Conformance/s3-expected-failures.txt").read_text().splitlines()
    unexpected, known = set(), set()
    areas, seen = collections.defaultdict(collections.Counter), set()
    for case in (case for path in paths for case in ElementTree.parse(path).iter("testcase")):
        kinds = {child.tag for child in case}
        outcome = "skipped" if "skipped" in kinds else "failed" if kinds & {"failure", "error"} else "passed"
        name = f"{case.get('classname')}.{case.get('name')}"
        area = next((area for area, pattern in AREAS if re.search(pattern, name)), "objects and buckets")
        # One that fails and then can't tidy up is there twice.
        areas[area][outcome] += name not in seen
        seen.add(name)
        if outcome == "failed":
            (known if name.removeprefix("s3tests.functional.") in expected else unexpected).add(name)
    sums = collections.Counter()
    for area, counts in sorted(areas.items()):
        print(f"{area:32} {counts['passed']:4} passed {counts['failed']:4} failed {counts['skipped']:4} skipped")
        sums += counts
    print(f"Ceph s3-tests {COMMIT}: {sums['passed']} passed, {sums['failed']} failed, {sums['skipped']} skipped")
    problems = [f"Unexpected failure: {name}" for name in sorted(unexpected)]
    counts = sums["passed"], len(unexpected), sums["skipped"] + len(known)
    return tally.report(*counts, problems, "conformance-s3", is_complete=not sys.argv[1:])


def run(source, suite):
    """The file with its results."""
    marks, differences = SUITES[suite]
    store = Store()
    issuer = Provider({"user": []}) if suite == "web-identity" else None
    store.arguments += ["--replicate-every", "1" if suite in ("expirations", "transitions") else "5"]
    try:
        prepare(store.start())
        configuration, results = store.scratch / "s3.conf", WORK / f"s3-{suite}.xml"
        configuration.write_text(settings(store, differences) + (web_identity(store, issuer) if issuer else ""))
        results.unlink(missing_ok=True)
        command = [PYTHON, "-m", "pytest", "-p", "no:cacheprovider", "-q", "--tb=line", "--show-capture=no", "--timeout", "180"]
        for file, names in CEPH_ONLY.items():
            command += [f"--deselect=s3tests/functional/test_{file}.py::test_{name}" for name in names]
        # A proxy or a key of the surroundings is not meant for this.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("AWS_")}
        if issuer:
            command += ["-p", "s3_web_identity"]
            environment.update(PYTHONPATH=str(ROOT / "Tests/Conformance/plugins"), S3TEST_ISSUER=issuer.issuer)
        subprocess.run(
            [*command, "-m", f"({marks}) and not ({LEFT_OUT})", f"--junitxml={results}", *FILES, *sys.argv[1:]],
            cwd=source,
            env={**environment, "S3TEST_CONF": str(configuration), "AWS_DEFAULT_REGION": "us-east-1"},
        )
    finally:
        store.remove()
        if issuer:
            issuer.close()
    return results


def main():
    source = install()
    with concurrent.futures.ThreadPoolExecutor(len(SUITES)) as pool:
        return report(list(pool.map(lambda suite: run(source, suite), SUITES)))


if __name__ == "__main__":
    sys.exit(main())
