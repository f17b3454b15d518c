"""Snapshots and forks of buckets through both APIs: their requests, names and rights."""
# run.py: level=test part=s3

import contextlib
import datetime
import json
import pathlib
import tempfile

import botocore.auth
import botocore.awsrequest
import requests

from harness.barriers import run_workers
from harness.cloud_client import run_swift
from harness.operating import s3_client
from harness.ringfort import call, ringfort, ringfort_json
from harness.s3 import Bucket, connect
from s3_api.test_s3_policies import PolicyTestCase
from swift_api.test_advisories import signed

SOURCE = "X-Tigris-Fork-Source-Bucket"


def in_days(days):
    return f"{datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=days):%Y-%m-%dT%H:%M:%SZ}"


@contextlib.contextmanager
def headers(client, added):
    """Adds headers to a client's requests, as Tigris's libraries do."""

    def add(request, **_):
        for name, value in added.items():
            request.headers[name] = value

    client.meta.events.register("before-sign.s3", add)
    try:
        yield
    finally:
        client.meta.events.unregister("before-sign.s3", add)


class SnapshotTestCase(PolicyTestCase):
    def make_container(self):
        name = f"{self.account}-data"
        self.s3.create_bucket(Bucket=name)
        return "/" + name

    def send(self, method, query="", status=200, by=None, bucket=None, subresource="snapshots"):
        """A request for `?snapshots`. Returns its JSON, or the text of its error."""
        client, fields = by or self.s3, "&".join(filter(None, [subresource, query]))
        path = self.name if bucket is None else bucket
        request = botocore.awsrequest.AWSRequest(method, f"{client.meta.endpoint_url}/{path}?{fields}")
        botocore.auth.S3SigV4Auth(client._get_credentials(), "s3", "us-east-1").add_auth(request)
        response = requests.request(method, request.url, headers=dict(request.headers), timeout=60)
        self.assertEqual(response.status_code, status, response.text)
        return response.json() if status == 200 else response.text

    def take(self, name="one", by=None, bucket=None):
        return Bucket(self.s3, self.send("PUT", f"name={name}", by=by, bucket=bucket)["bucket"])

    def names(self):
        return [snapshot["name"] for snapshot in self.send("GET")["snapshots"]]

    def fork(self, suffix="fork", of=None, snapshot=None, by=None, **options):
        client, name = by or self.s3, f"{self.account}-{suffix}"
        with headers(client, {SOURCE: of or self.name} | ({f"{SOURCE}-Snapshot": snapshot} if snapshot else {})):
            client.create_bucket(Bucket=name, **options)
        return Bucket(self.s3, name)

    def user(self, name, *statements):
        """A client of a new IAM user, whose policy has these statements."""
        facts = self.store.credentials()
        iam = s3_client(self.store.port, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"], "iam")
        self.addCleanup(iam.close)
        iam.create_user(UserName=name)
        policy = json.dumps({"Version": "2012-10-17", "Statement": statements})
        iam.put_user_policy(UserName=name, PolicyName="own", PolicyDocument=policy)
        key = iam.create_access_key(UserName=name)["AccessKey"]
        client = connect(self.store, key["AccessKeyId"], key["SecretAccessKey"])
        self.addCleanup(client.close)
        return client

    def on_bucket(self, action, effect="Allow", field="Action"):
        resources = [f"arn:aws:s3:::{self.name}", f"arn:aws:s3:::{self.name}/*"]
        return {"Effect": effect, field: action, "Resource": resources}


def read(bucket, key):
    return bucket.get_object(Key=key)["Body"].read()


class RequestTests(SnapshotTestCase):
    def test_a_snapshot_is_a_read_only_bucket_in_both_apis(self):
        self.put("o", b"old")
        view = self.take()
        self.put("o", b"new")
        self.put("later")
        self.assertEqual(view.name, f"{self.name}--at-one")
        listing = view.list_objects_v2()
        self.assertEqual((listing["Name"], [row["Key"] for row in listing["Contents"]]), (view.name, ["o"]))
        self.assertEqual((read(view, "o"), self.client("GET", f"/{view.name}/o").body), (b"old", b"old"))
        self.assertEqual(self.client.names(f"/{view.name}"), ["o"])
        self.assertEqual(self.client("HEAD", f"/{view.name}").headers["X-Container-Object-Count"], "1")
        self.assertRefused("NoSuchKey", view.get_object, Key="later")
        for operation, arguments in (
            ("put_object", {"Key": "o"}),
            ("delete_object", {"Key": "o"}),
            ("delete_objects", {"Delete": {"Objects": [{"Key": "o"}]}}),
            ("copy_object", {"Key": "o", "CopySource": f"{self.name}/later"}),
            ("create_multipart_upload", {"Key": "o"}),
            ("put_object_tagging", {"Key": "o", "Tagging": {"TagSet": []}}),
            ("put_object_acl", {"Key": "o", "ACL": "public-read"}),
            ("put_bucket_acl", {"ACL": "public-read"}),
            ("create_bucket", {}),
            ("delete_bucket", {}),
        ):
            self.assertRefused("MethodNotAllowed", getattr(view, operation), **arguments)
        for method in ("PUT", "POST", "DELETE"):
            for path in (f"/{view.name}", f"/{view.name}/o"):
                self.assertEqual(self.client(method, path, b"").status, 405, (method, path))
        copy = self.client("COPY", f"{self.container}/later", headers={"Destination": f"{view.name}/o"})
        self.assertEqual(copy.status, 405)
        self.assertIn(b"405", self.client("POST", "?bulk-delete", f"{view.name}/o".encode()).body)
        self.assertEqual((read(view, "o"), self.get("o")), (b"old", b"new"))

        self.bucket.copy_object(Key="o", CopySource=f"{view.name}/o")
        self.client("COPY", f"/{view.name}/o", headers={"Destination": f"{self.name}/later"})
        self.assertEqual((self.get("o"), self.get("later")), (b"old", b"old"))
        self.send("DELETE", "name=one", 204)
        self.assertRefused("NoSuchBucket", view.get_object, Key="o")
        self.assertEqual(self.client("GET", f"/{view.name}/o").status, 404)

    def test_links_within_the_container_stay_in_the_snapshot_and_the_fork(self):
        self.put("part/1", b"old")
        manifest = json.dumps([{"path": f"{self.container}/part/1"}])
        self.client("PUT", f"{self.container}/static?multipart-manifest=put", manifest)
        self.client("PUT", f"{self.container}/dynamic", b"", {"X-Object-Manifest": f"{self.name}/part/"})
        self.client("PUT", f"{self.container}/link", b"", {"X-Symlink-Target": f"{self.name}/part/1"})
        self.client("PUT", f"{self.container}_segments")
        self.assertEqual(self.send("PUT", "name=one")["notIncluded"], [])
        fork = self.fork()
        self.put("part/1", b"newer")
        for bucket in (f"{self.name}--at-one", fork.name):
            for key in ("static", "dynamic", "link"):
                self.assertEqual(self.client("GET", f"/{bucket}/{key}").body, b"old", (bucket, key))
        self.client("PUT", f"/{fork.name}/back", b"", {"X-Symlink-Target": f"{self.name}/part/1"})
        for query in ("format=json", "versions"):
            rows = json.loads(self.client("GET", f"/{fork.name}?{query}").body)
            links = {row["name"]: row["symlink_path"].split("/")[3] for row in rows if "symlink_path" in row}
            self.assertEqual(links, {"back": self.name, "link": fork.name})
        self.client("DELETE", f"/{fork.name}/static?multipart-manifest=delete")
        self.assertEqual(self.get("part/1"), b"newer")

    def test_a_locked_null_version_of_a_fork_goes_under_a_delete_marker(self):
        self.put("o", b"inherited")
        fork = self.fork()
        fork.put_object(Key="o", Body=b"own")
        fork.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        fork.put_object_lock_configuration(ObjectLockConfiguration={"ObjectLockEnabled": "Enabled"})
        fork.put_object_legal_hold(Key="o", LegalHold={"Status": "ON"})
        self.assertTrue(fork.delete_object(Key="o")["DeleteMarker"])
        self.assertEqual(fork.get_object(Key="o", VersionId="null")["Body"].read(), b"own")
        self.assertRefused("AccessDenied", fork.delete_object, Key="o", VersionId="null")
        fork.put_object_legal_hold(Key="o", VersionId="null", LegalHold={"Status": "OFF"})

    def swift_client(self):
        """Returns a function that runs `swift`, and its directory."""
        work = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

        def swift(*words):
            url = f"http://127.0.0.1:{self.client.port}{self.client.account}"
            done = run_swift(words, {"OS_STORAGE_URL": url, "OS_AUTH_TOKEN": self.client.token}, work)
            self.assertEqual((done.returncode, done.stderr), (0, ""), words)

        return swift, work

    def test_the_default_segments_are_part_of_snapshots_and_forks(self):
        swift, work = self.swift_client()
        segments, kinds = f"{self.name}_segments", ("slo", "dlo")

        def bodies(bucket):
            return [self.client("GET", f"/{bucket}/{kind}").body for kind in kinds]

        for kind in kinds:
            (work / kind).write_bytes(b"old segments")
            swift("upload", self.name, kind, "-S", "5", f"--use-{kind}")
        old, snapshot = [b"old segments"] * 2, self.take().name
        forks = [self.fork("named", snapshot="one").name, self.fork("now").name]
        forks.append(self.fork("deep", of=forks[1]).name)
        swift("delete", self.name, *kinds)
        self.assertEqual(self.client.names(f"/{segments}"), [])
        swift("delete", forks[1])
        self.assertEqual(self.client.names(f"/{forks[1]}_segments"), [])
        self.assertEqual([bodies(bucket) for bucket in (snapshot, forks[0], forks[2])], [old] * 3)
        self.assertRefused("OperationAborted", self.fork, suffix="now")

        (part,) = self.send("GET", bucket=segments)["snapshots"]
        self.assertIn("is deleted with that", self.send("DELETE", f"name={part['name']}", 409, bucket=segments))
        self.send("POST", f"name={part['name']}&lock-until={in_days(1)}", 409, bucket=segments)
        self.assertEqual(self.client("DELETE", f"/{segments}").status, 409)
        moved = ringfort(
            "bucket",
            "transfer",
            f"{self.account}/{segments}",
            "--to",
            "admin",
            "--dry-run",
            "--data",
            self.store.data,
            check=False,
        )
        self.assertIn("is shared between", moved.stdout)
        page = self.send("POST", "name=one", subresource="snapshot-restore")
        self.assertEqual((page["failed"], page.get("next"), bodies(self.name)), ([], None, old))

        swift("delete", self.name, *kinds)
        for name in self.names():
            self.send("DELETE", f"name={name}", 204)
        self.s3.delete_bucket(Bucket=self.name)
        for _ in range(2):
            run_workers(self.store, "bucket-fill")
            run_workers(self.store, "snapshots")
        for name in (segments, f"{forks[1]}_segments"):
            self.assertEqual(self.client("DELETE", f"/{name}").status, 204)
        for _ in range(2):
            run_workers(self.store, "bucket-fill")
            run_workers(self.store, "snapshots")
        for fork in (forks[0], forks[2]):
            self.assertIsNone(self.send("GET", bucket=f"{fork}_segments")["base"])
            self.assertEqual(bodies(fork), old)
            ringfort_json("verify", f"AUTH_{self.account}/{fork}", "--data", self.store.data)

    def test_a_restore_finds_segments_of_any_name(self):
        segments = f"{self.container}_segments"
        self.client("PUT", segments)
        self.client("PUT", f"{segments}/x/1", b"old")
        self.client("PUT", f"{self.container}/static?multipart-manifest=put", json.dumps([{"path": f"{segments}/x/1"}]))
        self.client("PUT", f"{self.container}/dynamic", b"", {"X-Object-Manifest": f"{segments[1:]}/x/"})
        self.take()
        self.client("DELETE", f"{self.container}/static?multipart-manifest=delete")
        self.assertEqual(self.send("POST", "name=one&key=static", subresource="snapshot-restore")["failed"], [])
        self.assertEqual(self.get("static"), b"old")
        self.client("DELETE", f"{self.container}/dynamic")
        self.client("PUT", f"{segments}/x/2", b"new")
        (failure,) = self.send("POST", "name=one", subresource="snapshot-restore")["failed"]
        self.assertEqual(failure["key"], "dynamic")

    def test_a_fork_continues_after_its_segments_were_forked(self):
        segments = f"{self.name}_segments"
        self.client("PUT", f"/{segments}")
        self.take()
        first = self.fork(snapshot="one")
        self.s3.delete_bucket(Bucket=first.name)
        self.assertRefused("OperationAborted", self.fork)
        self.fork(snapshot="one")

    def test_a_client_that_deletes_segments_in_a_fork_leaves_its_parent_whole(self):
        swift, work = self.swift_client()
        kinds = {f"{kind}-{fate}": f"--use-{kind}" for kind in ("slo", "dlo") for fate in ("deleted", "replaced")}
        for name, option in kinds.items():
            (work / name).write_bytes(b"old segments")
            swift("upload", self.name, name, "-S", "5", option, "--segment-container", f"{self.name}-pieces")
        fork = self.fork().name
        alias = self.client("HEAD", f"/{fork}/dlo-deleted").headers["X-Object-Manifest"]
        self.client("POST", f"/{fork}/dlo-deleted", headers={"X-Object-Manifest": alias})
        self.assertEqual(self.client("GET", f"/{fork}/dlo-deleted").body, b"old segments")
        segment = json.loads(self.client("GET", f"/{fork}/slo-deleted?multipart-manifest=get").body)[0]["name"]
        self.assertEqual(self.client("GET", segment).body, b"old s")
        self.assertIn(b"Number Deleted: 1", self.client("POST", "?bulk-delete", segment.encode()).body)

        for name, option in kinds.items():
            (work / name).write_bytes(b"newer segments")
            swift(*(("delete", fork, name) if "deleted" in name else ("upload", fork, name, "-S", "5", option)))
        self.assertEqual(self.client("GET", f"/{fork}/dlo-replaced").body, b"newer segments")
        swift("delete", fork)
        self.assertEqual(self.client.names(f"/{fork}_segments"), [])
        for name in kinds:
            self.assertEqual(self.get(name), b"old segments", name)

    def test_names(self):
        for name in ("Upper", "a--b", "-a", "a.", "a%2Fb", "x" * 41, ""):
            self.assertIn("InvalidArgument", self.send("PUT", f"name={name}", 400))
        self.assertIn("Unknown parameter", self.send("PUT", "locked-until=2030-01-01", 400))
        self.assertRegex(self.send("PUT")["name"], r"^\d{8}-\d{6}$")
        self.take("v1.0")
        self.assertIn("already has", self.send("PUT", "name=v1.0", 409))
        self.assertIn("NoSuchSnapshot", self.send("DELETE", "name=none", 404))
        self.assertRefused("InvalidBucketName", self.s3.create_bucket, Bucket=f"{self.name}--at-next")
        self.assertEqual(self.client("PUT", f"{self.container}--at-next").status, 400)

        for length in (40, 63):
            long = Bucket(self.s3, self.name.ljust(length, "x"))
            long.create_bucket()
            long.put_object(Key="o", Body=b"long")
            view = self.take("n" * 40, bucket=long.name)
            self.assertLessEqual(len(view.name), 63)
            self.assertEqual((read(view, "o"), self.client("GET", f"/{view.name}/o").body), (b"long", b"long"))

    def test_a_lock_binds_the_owner_and_can_only_be_extended(self):
        until = in_days(2)
        self.send("PUT", f"name=one&lock-until={until.replace(':', '%3A')}")
        self.assertIn("locked until", self.send("DELETE", "name=one", 403))
        self.send("POST", f"name=one&lock-until={in_days(1)[:10]}", 403)
        for date in ("2020-01-01", "2999-01-01", "soon"):
            self.send("POST", f"name=one&lock-until={date}", 400)
        later = in_days(4)[:10]
        self.assertEqual(self.send("POST", f"name=one&lock-until={later}")["lockedUntil"][:10], later)
        self.assertIn("snapshots", self.assertRefused("BucketNotEmpty", self.bucket.delete_bucket)["Error"]["Message"])
        self.assertEqual(self.client("DELETE", self.container).status, 409)
        records = ringfort_json("audit", "--data", self.store.data, "--project", self.account)["records"]
        done = {row["action"]: row["changes"] for row in records if row["result"] == "success" and "changes" in row}
        self.assertEqual(done["LockBucketSnapshot"], f"snapshot=one,locked-until={later}T00:00:00.000Z")
        self.assertIn("snapshot=one", done["CreateBucketSnapshot"])

    def test_tigris_headers(self):
        self.put("o", b"old")
        with headers(self.s3, {"X-Tigris-Snapshot": "true; name=Before the run"}):
            version = self.bucket.create_bucket()["ResponseMetadata"]["HTTPHeaders"]["x-tigris-snapshot-version"]
            self.put("o", b"new")
            self.bucket.create_bucket()
        with headers(self.s3, {"X-Tigris-Snapshot": self.name}):
            listed = [row["Name"] for row in self.s3.list_buckets()["Buckets"]]
        self.assertEqual((len(listed), listed[1]), (2, f"{version}; name=before-the-run"))
        with headers(self.s3, {"X-Tigris-Snapshot-Version": version}):
            self.assertEqual(self.get("o"), b"old")
            self.assertRefused("MethodNotAllowed", self.put, key="o")
        with headers(self.s3, {"X-Tigris-Snapshot-Version": "1"}):
            self.assertRefused("NoSuchSnapshot", self.get, key="o")
        url = self.s3.generate_presigned_url("get_object", {"Bucket": self.name, "Key": "o"})
        self.assertEqual(requests.get(url, headers={"X-Tigris-Snapshot-Version": version}, timeout=60).status_code, 403)

        fork = self.fork(snapshot=version)
        described = fork.head_bucket()["ResponseMetadata"]["HTTPHeaders"]
        self.assertEqual(described[SOURCE.lower()], self.name)
        self.assertEqual((described[f"{SOURCE.lower()}-snapshot"], read(fork, "o")), (version, b"old"))
        self.assertRefused("BucketAlreadyOwnedByYou", self.fork)
        self.assertRefused("NoSuchSnapshot", self.fork, suffix="other", snapshot="none")
        self.assertRefused("NoSuchBucket", self.fork, suffix="other", of="no-such-parent")

    def test_forks_go_four_levels_deep(self):
        self.put("o", b"root")
        parent = self.bucket
        for level in range(4):
            parent = self.fork(f"level{level}", of=parent.name)
        self.assertEqual(read(parent, "o"), b"root")
        error = self.assertRefused("OperationAborted", self.fork, of=parent.name)
        self.assertIn("4 levels", error["Error"]["Message"])

    def test_a_bucket_can_be_created_again_once_its_snapshots_are_deleted(self):
        self.put("o", b"old")
        self.take()
        self.bucket.delete_object(Key="o")
        self.send("DELETE", "name=one", 204)
        self.bucket.delete_bucket()
        self.bucket.create_bucket()
        view = self.take()
        self.put("o", b"new")
        self.assertEqual((self.get("o"), view.list_objects_v2()["KeyCount"]), (b"new", 0))

    def test_deleting_a_fork_and_its_parent(self):
        self.put("o", b"kept")
        first, second = self.fork("first"), self.fork("second")
        self.assertEqual(self.names(), [])
        self.assertRefused("BucketNotEmpty", first.delete_bucket)
        first.delete_object(Key="o")
        first.delete_bucket()
        self.assertEqual([fork["bucket"] for fork in self.send("GET")["forks"]], [second.name])
        self.assertEqual(read(self.fork("first"), "o"), b"kept")

        self.bucket.delete_object(Key="o")
        self.bucket.delete_bucket()
        self.assertRefused("NoSuchBucket", self.put, key="o")
        self.assertEqual(self.client("GET", self.container).status, 404)
        self.assertEqual([row["Name"] for row in self.s3.list_buckets()["Buckets"]], [first.name, second.name])
        self.assertEqual(read(second, "o"), b"kept")
        run_workers(self.store, "bucket-fill", "snapshots", "snapshots")
        self.bucket.create_bucket()
        self.assertEqual((self.keys(), read(first, "o"), read(second, "o")), ([], b"kept", b"kept"))


class RightsTests(SnapshotTestCase):
    def test_a_key_with_all_rights_to_the_bucket_cannot_remove_or_pin_its_history(self):
        self.take()
        grants = (self.on_bucket("s3:*"), self.on_bucket("*"), self.on_bucket("s3:DeleteObject", field="NotAction"))
        create = {"Effect": "Allow", "Action": "s3:CreateBucket", "Resource": "*"}
        for number, grant in enumerate(grants):
            key = self.user(f"key{number}", grant, create)
            key.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Statement": [self.statement("*", "")]}))
            self.take(f"own{number}", by=key)
            self.send("DELETE", "name=one", 403, by=key)
            self.send("POST", f"name=one&lock-until={in_days(2)[:10]}", 403, by=key)
            self.send("PUT", f"lock-until={in_days(2)[:10]}", 403, by=key)
            self.assertRefused("AccessDenied", self.fork, by=key)
        self.send("DELETE", "name=one", 403, by=self.connect_other())
        self.bucket.delete_bucket_policy()

        trusted = self.user("trusted", self.on_bucket("ringfort:*"), create)
        self.send("DELETE", "name=own0", 204, by=trusted)
        self.fork(by=trusted)
        # The owner still finds the snapshots behind a policy that locks everybody out.
        policy = json.dumps({"Statement": [self.statement("s3:*", "", effect="Deny")]})
        self.bucket.put_bucket_policy(Policy=policy, ConfirmRemoveSelfBucketAccess=True)
        self.assertEqual(self.names(), ["one", "own1", "own2"])
        self.send("DELETE", "name=one", 403)
        self.send("GET", "from=one", subresource="snapshot-diff")
        rescuer = self.user("rescuer", self.on_bucket(["s3:ListBucketVersions", "ringfort:RestoreSnapshot"]))
        self.send("GET", "from=one", by=rescuer, subresource="snapshot-diff")
        self.send("GET", "from=one", 403, by=key, subresource="snapshot-diff")

    def test_a_key_that_cannot_delete_snapshots_leaves_room(self):
        key = self.user("busy", self.on_bucket("s3:*"))
        for number in range(100):
            self.take(f"s{number}", by=key)
        self.assertIn("right to delete", self.send("PUT", "name=more", 409, by=key))
        self.take("owners")

    def test_reading_needs_the_right_to_old_versions_too(self):
        self.put("o", b"old", ACL="public-read")
        self.put("secret")
        view = self.take()
        other, nobody = Bucket(self.connect_other(), view.name), Bucket(self.nobody.client, view.name)
        self.allow(self.statement("s3:GetObject"), self.statement("s3:ListBucket", ""))
        self.client("POST", self.container, headers={"X-Container-Read": ".r:*,.rlistings"})
        for stranger in (other, nobody):
            self.assertRefused("AccessDenied", stranger.get_object, Key="o")
            self.assertRefused("AccessDenied", stranger.list_objects_v2)
        for path in ("", "/o"):
            self.assertEqual(call(self.store.port, "GET", f"{self.client.account}/{view.name}{path}").status, 401)

        self.allow(
            self.statement(["s3:GetObject", "s3:GetObjectVersion"]),
            self.statement(["s3:ListBucket", "s3:ListBucketVersions"], ""),
            self.statement("s3:GetObject", "/secret", effect="Deny"),
        )
        self.assertEqual((read(other, "o"), other.list_objects_v2()["KeyCount"]), (b"old", 2))
        self.assertRefused("AccessDenied", view.get_object, Key="secret")
        self.assertEqual(self.client("GET", f"/{view.name}/secret").status, 403)
        self.allow(
            self.statement("s3:GetObjectVersion", effect="Deny"),
            self.statement("s3:ListBucketVersions", "", effect="Deny"),
        )
        self.assertRefused("AccessDenied", self.bucket.copy_object, Key="copy", CopySource=f"{view.name}/o")
        self.assertEqual([self.client("GET", f"/{view.name}{path}").status for path in ("", "/o")], [403, 403])

    def test_a_temporary_url_opens_only_what_it_names(self):
        self.put("o", b"old")
        view = self.take()
        self.put("o", b"new")
        self.client("POST", self.container, headers={"X-Container-Meta-Temp-Url-Key": "key"})
        path = f"{self.client.account}/{view.name}/o"
        self.assertEqual(call(self.store.port, "GET", signed("GET", path, "key")).body, b"old")
        self.assertEqual(call(self.store.port, "PUT", signed("PUT", path, "key"), b"x").status, 405)
        live = signed("GET", f"{self.client.account}{self.container}/o", "key")
        self.assertEqual(call(self.store.port, "GET", live.replace(self.name, view.name)).status, 401)

    def test_a_fork_has_its_parents_denials_and_none_of_its_grants(self):
        self.put("public", ACL="public-read")
        self.put("secret")
        self.put("personal")
        encryption = {"Rules": [{"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "AES256"}}]}
        self.bucket.put_bucket_encryption(ServerSideEncryptionConfiguration=encryption)
        self.client("POST", self.container, headers={"X-Container-Read": ".r:*"})
        self.allow(self.statement("s3:GetObject"), self.statement("s3:GetObject", "/secret", effect="Deny"))
        self.assertRefused("InvalidArgument", self.fork, ACL="public-read")
        self.assertRefused("AccessDenied", self.fork, by=self.connect_other())
        fork = self.fork()
        self.assertRefused("AccessDenied", self.nobody.client.get_object, Bucket=fork.name, Key="public")
        self.assertEqual(call(self.store.port, "GET", f"{self.client.account}/{fork.name}/public").status, 401)
        self.assertRefused("AccessDenied", fork.get_object, Key="secret")
        self.assertEqual(fork.put_object(Key="new", ACL="private")["ServerSideEncryption"], "AES256")

        denial = {"Effect": "Deny", "Action": "s3:*", "Resource": f"arn:aws:s3:::{self.name}/personal"}
        user = Bucket(self.user("ann", {"Effect": "Allow", "Action": "s3:*", "Resource": "*"}, denial), fork.name)
        self.assertEqual(read(user, "public"), b"x")
        self.assertRefused("AccessDenied", user.get_object, Key="personal")
