"""A `Deny` in a bucket or user policy binds every path of the Swift API."""
# run.py: level=test part=store

import hashlib
import hmac
import io
import json
import tarfile
import time
from collections.abc import Iterable

from clusters.test_reaper import add_user, until
from harness.operating import s3_client
from harness.ringfort import Client, Response, call, ringfort, ringfort_json
from harness.s3 import S3TestCase
from swiftclient.utils import generate_temp_url

from swift_api.test_forms import BOUNDARY, FormTests
from swift_api.test_sync import REALM_KEY, USER_KEY, signed

SETTING = "swift.enforce-policies"
KEY = "the key"
form_body = FormTests.form
del FormTests  # Or its tests would run here too.


def archive(*names: str) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for name in names:
            tar.addfile(tarfile.TarInfo(name))
    return buffer.getvalue()


class SwiftPolicyTestCase(S3TestCase):
    """The bucket has `secret/o` and `open/o`. `self.other` is a container without a policy."""

    uses_admin_account = True

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.iam = s3_client(cls.store.port, *cls.keys_of_administrator(), service="iam")
        cls.addClassCleanup(cls.iam.close)

    @classmethod
    def keys_of_administrator(cls) -> tuple[str, str]:
        facts = cls.store.credentials()
        return facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]

    def setUp(self) -> None:
        super().setUp()
        self.secret, self.open = f"{self.container}/secret/o", f"{self.container}/open/o"
        self.other = f"{self.container}_other"
        self.client("PUT", self.other)
        for path in (self.secret, self.open):
            self.client("PUT", path, b"content")

    def deny(self, action: str, path: str = "/secret/*", principal: object = "*", **condition: object) -> None:
        resource = f"arn:aws:s3:::{self.name}{path}"
        statement = {"Effect": "Deny", "Principal": principal, "Action": f"s3:{action}", "Resource": resource}
        statement |= {"Condition": condition} if condition else {}
        self.bucket.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))

    def status(self, method: str, path: str, body: bytes | None = None, **headers: str) -> int:
        return self.client(method, path, body, {name.replace("_", "-"): v for name, v in headers.items()}).status

    def anonymous(self, path: str, method: str = "GET") -> Response:
        return call(self.store.port, method, self.client.account + path)

    def temporary(self, method: str, path: str) -> int:
        url = generate_temp_url(self.client.account + path, 60, KEY, method)
        return call(self.store.port, method, url, b"" if method == "PUT" else None).status

    def manifest(self, path: str, segments: Iterable[str]) -> int:
        return self.status(
            "PUT", f"{path}?multipart-manifest=put", json.dumps([{"path": s} for s in segments]).encode()
        )

    def bulk(self, method: str, path: str, body: bytes = b"") -> list[list[str]]:
        """The names that failed, with their statuses."""
        return json.loads(self.client(method, path, body, {"Accept": "application/json"}).body)["Errors"]

    def user(self, name: str, role: str = ".admin") -> Client:
        self.addCleanup(ringfort, "user", "delete", "--data", self.store.data, name)
        return add_user(self, self.store.data, self.store.port, name, role)

    def restrict(self, name: str, action: str | list[str], resource: str) -> Client:
        """Another owner of the account, with a user policy."""
        self.user(f"admin:{name}")
        document = {"Statement": {"Effect": "Deny", "Action": action, "Resource": resource}}
        self.iam.put_user_policy(UserName=name, PolicyName="deny", PolicyDocument=json.dumps(document))
        return self.store.client(f"admin:{name}", "k")

    def set(self, name: str, value: str) -> None:
        ringfort("settings", "set", "--data", self.store.data, name, value)


class PathTests(SwiftPolicyTestCase):
    def test_each_method_is_its_action(self) -> None:
        for action, methods in (("GetObject", "GET HEAD"), ("PutObject", "PUT POST"), ("DeleteObject", "DELETE")):
            self.deny(action)
            for method in ("GET", "HEAD", "POST", "DELETE", "PUT"):
                with self.subTest(action=action, method=method):
                    self.assertEqual(self.status(method, self.secret) == 403, method in methods.split())
                    self.assertLess(self.status(method, self.open), 300)
        self.assertEqual(self.status("POST", self.secret, X_Delete_After="1"), 403)
        self.assertEqual(self.status("PUT", self.secret, b"", X_Delete_At=str(int(time.time()) + 9)), 403)
        refused = self.swift("delete", self.name, "secret/o", check=False)
        self.assertIn("403 Forbidden", refused.stderr)
        self.assertIn("secret/o", self.keys())

    def test_a_denial_names_one_user_and_an_allow_grants_nothing(self) -> None:
        ann, bob = self.user("admin:ann"), self.user("admin:bob", ".service")
        self.deny("GetObject", principal={"AWS": "arn:aws:iam::AUTH_admin:user/ann"})
        self.assertEqual([client("GET", self.secret).status for client in (ann, self.client)], [403, 200])
        allow = {"Effect": "Allow", "Principal": "*", "Action": "s3:*", "Resource": f"arn:aws:s3:::{self.name}/*"}
        self.bucket.put_bucket_policy(Policy=json.dumps({"Statement": allow}))
        self.assertEqual((bob("GET", self.open).status, self.anonymous(self.open).status), (403, 401))

    def test_listings(self) -> None:
        self.client("PUT", f"{self.other}/dynamic", b"", {"X-Object-Manifest": f"{self.name}/secret/"})
        self.deny("ListBucket*", "", StringNotLike={"s3:prefix": "open/*"})
        for query in ("", "?prefix=secret/", "?prefix=open/&path=secret", "?versions&format=json"):
            self.assertEqual(self.status("GET", self.container + query), 403, query)
        self.assertEqual(self.status("HEAD", self.container), 403)
        self.assertEqual(self.client.names(self.container, "prefix=open/"), ["open/o"])
        self.assertEqual(self.status("GET", f"{self.other}/dynamic"), 403)

    def test_a_copy_inherits_no_expiry_where_deleting_is_denied(self) -> None:
        self.client("PUT", f"{self.other}/o", b"x", {"X-Delete-After": "1000"})
        self.deny("DeleteObject")
        for path in (self.secret, self.open):
            self.assertEqual(self.status("COPY", f"{self.other}/o", Destination=path), 201)
            self.assertEqual("X-Delete-At" in self.client("HEAD", path).headers, path == self.open)

    def test_copies(self) -> None:
        self.deny("GetObject")
        self.assertEqual(self.status("COPY", self.secret, Destination=f"{self.other}/o"), 403)
        self.assertEqual(self.status("PUT", f"{self.other}/o", b"", X_Copy_From=self.secret), 403)
        self.assertEqual(self.client.names(self.other), [])
        self.deny("PutObject", StringNotLike={"s3:x-amz-copy-source": f"{self.name}/open/*"})
        self.assertEqual(self.status("COPY", self.secret, Destination=f"{self.secret}2"), 403)
        self.assertEqual(self.status("COPY", self.open, Destination=f"{self.secret}2"), 201)

    def test_bulk_requests(self) -> None:
        self.deny("*Object")
        denied = [[self.secret[1:], "403 Forbidden"]]
        self.assertEqual(self.bulk("POST", "?bulk-delete", f"{self.secret}\n{self.open}".encode()), denied)
        errors = self.bulk("PUT", f"{self.container}?extract-archive=tar", archive("secret/new", "open/new"))
        self.assertEqual([(name.rsplit("/", 2)[1], status) for name, status in errors], [("secret", "403 Forbidden")])
        self.assertEqual(self.keys(), ["open/new", "secret/o"])

    def test_segments_and_symlinks(self) -> None:
        static, dynamic, link = (f"{self.other}/{name}" for name in ("static", "dynamic", "link"))
        self.assertEqual(self.manifest(static, [self.secret]), 201)
        self.assertEqual(self.status("PUT", dynamic, b"", X_Object_Manifest=f"{self.name}/secret/"), 201)
        self.assertEqual(self.status("PUT", link, b"", X_Symlink_Target=self.secret[1:]), 201)
        self.deny("GetObject")
        self.assertEqual([self.status("GET", path) for path in (static, dynamic, link)], [409, 409, 403])
        self.assertEqual(self.status("COPY", link, Destination=f"{self.other}/copy"), 403)
        self.assertEqual(self.manifest(f"{self.other}/new", [self.secret]), 400)

    def test_deleting_a_large_object_spares_protected_segments(self) -> None:
        static = f"{self.other}/static"
        self.assertEqual(self.manifest(static, [self.open, self.secret]), 201)
        self.deny("DeleteObject")
        self.assertEqual(self.status("DELETE", f"{static}?multipart-manifest=delete&async=yes"), 403)
        self.assertEqual(
            self.bulk("DELETE", f"{static}?multipart-manifest=delete"), [[self.secret[1:], "403 Forbidden"]]
        )
        self.assertEqual((self.keys(), self.client.names(self.other)), (["secret/o"], ["static"]))

    def test_versions(self) -> None:
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        old, new = (self.put("secret/v")["VersionId"] for _ in range(2))
        path = f"{self.container}/secret/v?version-id="
        self.deny("*ObjectVersion", StringEquals={"s3:VersionId": old})
        self.assertEqual([self.status(method, path + old) for method in ("GET", "PUT", "DELETE")], [403] * 3)
        self.assertEqual(self.status("COPY", path + old, Destination=f"{self.other}/o"), 403)
        self.assertEqual(self.status("GET", path + new), 200)
        self.deny("DeleteObject")
        self.assertEqual(self.status("DELETE", path + "null"), 403)

    def test_archived_versions_do_not_leave_or_enter_a_protected_bucket(self) -> None:
        self.client("POST", self.container, headers={"X-Versions-Location": self.other[1:]})
        self.deny("GetObject")
        self.assertEqual([self.status("PUT", path, b"new") for path in (self.secret, self.open)], [403, 201])
        self.assertEqual([name.split("/")[0] for name in self.client.names(self.other)], ["006open"])
        self.client("POST", self.container, headers={"X-Remove-Versions-Location": "x"})
        self.client("POST", self.other, headers={"X-History-Location": self.name})
        self.deny("PutObject", "/*")
        self.assertEqual(self.status("DELETE", f"{self.other}/{self.client.names(self.other)[0]}"), 403)

    def test_container_settings(self) -> None:
        headers = {
            "PutBucketAcl": "X-Container-Read",
            "PutBucketVersioning": "X-Versions-Enabled",
            "PutBucketCORS": "X-Container-Meta-Access-Control-Allow-Origin",
            "PutBucketTagging": "X-Container-Meta-Color",
            "PutBucketWebsite": "X-Container-Meta-Web-Index",
            "PutReplicationConfiguration": "X-Container-Sync-Key",
        }
        for action in headers:
            self.deny(action, "")
            statuses = {
                other: self.status("POST", self.container, **{name: "false"}) for other, name in headers.items()
            }
            self.assertEqual(statuses, {other: 403 if other == action else 204 for other in headers})

    def test_deleting_the_container(self) -> None:
        self.bulk("POST", "?bulk-delete", f"{self.secret}\n{self.open}".encode())
        self.deny("DeleteBucket", "")
        self.assertEqual(self.status("DELETE", self.container), 403)
        self.assertEqual(self.bulk("POST", "?bulk-delete", self.name.encode()), [[self.name, "403 Forbidden"]])
        self.bucket.delete_bucket_policy()
        self.assertEqual(self.status("DELETE", self.container), 204)

    def test_public_acls_and_sites(self) -> None:
        self.client("PUT", f"{self.container}/secret/index.html", b"index")
        site = {"X-Container-Meta-Web-Index": "index.html", "X-Container-Meta-Web-Listings": "true"}
        self.client("POST", self.container, headers={"X-Container-Read": ".r:*,.rlistings", **site})
        paths = (self.secret, f"{self.container}/secret/", self.open, f"{self.container}/open/")
        self.assertEqual([self.anonymous(path).status for path in paths], [200] * 4)
        self.deny("GetObject", "/secret/?*")
        self.assertEqual([self.anonymous(path).status for path in paths], [401, 401, 200, 200])
        self.deny("ListBucket", "", StringEquals={"aws:PrincipalType": "Anonymous"})
        self.assertEqual([self.anonymous(path).status for path in paths], [200, 200, 200, 401])

    def test_block_public_acls(self) -> None:
        self.bucket.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        for header, value, status in (
            ("Read", ".r:*", 403), ("Read", ".r:example.org", 403), ("Write", "*:*", 403), ("Read", "other:bob", 204),
        ):  # fmt: skip
            self.assertEqual(self.status("POST", self.container, **{f"X-Container-{header}": value}), status, value)

    def test_temporary_urls_act_for_every_owner(self) -> None:
        self.client("POST", self.container, headers={"X-Container-Meta-Temp-URL-Key": KEY})
        self.user("admin:eve")
        self.deny("*", principal={"AWS": "arn:aws:iam::AUTH_admin:user/eve"})
        for method in ("GET", "PUT", "DELETE"):
            self.assertEqual(self.temporary(method, self.secret), 403)
            self.assertLess(self.temporary(method, self.open), 300)
        self.deny("GetObject", NumericGreaterThan={"s3:signatureAge": 600_000})
        self.assertEqual((self.temporary("GET", self.secret), self.status("GET", self.secret)), (403, 200))

    def test_forms(self) -> None:
        self.client("POST", self.container, headers={"X-Container-Meta-Temp-URL-Key": KEY})
        path = self.client.account + self.container + "/"
        fields = {"redirect": "", "max_file_size": 9, "max_file_count": 1, "expires": int(time.time()) + 60}
        message = "\n".join(map(str, (path, *fields.values())))
        fields["signature"] = hmac.new(KEY.encode(), message.encode(), hashlib.sha256).hexdigest()

        def post(name: str, **more: int) -> int:
            headers = {"Content-Type": f"multipart/form-data; boundary={BOUNDARY}"}
            return call(self.store.port, "POST", path, form_body(fields | more, [(name, b"x")]), headers).status

        self.deny("PutObject")
        self.assertEqual([post("secret/new"), post("open/new")], [403, 201])
        self.deny("DeleteObject")
        self.assertEqual([post("secret/o", x_delete_after=5), post("secret/o")], [403, 201])

    def test_conditions(self) -> None:
        self.put("secret/tagged", Tagging="class=secret")
        for condition, is_denied in (
            ({"NotIpAddress": {"aws:SourceIp": "127.0.0.0/8"}}, False),
            ({"NotIpAddress": {"aws:SourceIp": "192.0.2.0/24"}}, True),
            ({"Bool": {"aws:SecureTransport": "false"}}, True),
            ({"DateLessThan": {"aws:CurrentTime": "2020-01-01T00:00:00Z"}}, False),
            ({"DateGreaterThan": {"aws:CurrentTime": "2020-01-01T00:00:00Z"}}, True),
            ({"StringNotEquals": {"aws:username": "admin"}}, False),
            ({"ArnNotEquals": {"aws:PrincipalArn": "arn:aws:iam::AUTH_admin:root"}}, False),
            ({"StringEquals": {"s3:ExistingObjectTag/class": "secret"}}, True),
            ({"StringEquals": {"s3:ExistingObjectTag/class": "public"}}, False),
        ):
            with self.subTest(condition):
                self.deny("GetObject", **condition)
                self.assertEqual(self.status("GET", f"{self.container}/secret/tagged"), 403 if is_denied else 200)
                if is_denied:
                    self.assertRefused("AccessDenied", self.get, key="secret/tagged")
                else:
                    self.assertEqual(self.get("secret/tagged"), b"x")

    def test_only_headers_that_take_effect_satisfy_a_condition(self) -> None:
        self.deny("PutObject", Null={"s3:x-amz-server-side-encryption": "true"})
        self.assertEqual(self.status("PUT", self.secret, b"", x_amz_server_side_encryption="AES256"), 403)
        self.deny("PutObject", StringNotEquals={"s3:x-amz-meta-team": "red"})
        self.assertEqual(self.status("PUT", self.secret, b"", x_amz_meta_team="red"), 403)
        self.assertEqual(self.status("PUT", self.secret, b"", X_Object_Meta_Team="red"), 201)
        self.deny("PutObject", Null={"s3:if-none-match": "true"})
        self.assertEqual(self.status("PUT", f"{self.secret}2", b"", If_None_Match="*"), 201)
        self.assertEqual(self.status("POST", self.secret, If_None_Match="*"), 403)

    def test_user_policies(self) -> None:
        self.client("POST", self.container, headers={"X-Container-Meta-Temp-URL-Key": KEY})
        self.assertEqual(self.temporary("GET", self.secret), 200)
        carl = self.restrict("carl", "s3:GetObject", f"arn:aws:s3:::{self.name}/secret/*")
        self.assertEqual([carl("GET", path).status for path in (self.secret, self.open)], [403, 200])
        self.assertEqual((self.status("GET", self.secret), self.temporary("GET", self.secret)), (200, 403))
        dora = self.restrict("dora", ["s3:CreateBucket", "s3:ListAllMyBuckets"], "*")
        self.assertEqual(
            [dora("PUT", "/new").status, dora("GET").status, dora("GET", self.container).status], [403, 403, 200]
        )
        dora("PUT", "?extract-archive=tar", archive("new/o"))
        self.assertEqual(self.status("HEAD", "/new"), 404)


class SettingTests(SwiftPolicyTestCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.store.stop()
        cls.store.arguments += ["--replicate-every", "1"]
        cls.store.start()

    def note(self) -> str:
        findings = json.loads(ringfort("doctor", "--data", self.store.data, "--json", check=False).stdout)["findings"]
        return "".join(finding["message"] for finding in findings if finding["check"] == "swift-ignores-policies")

    def test_without_the_setting_doctor_lists_what_is_ignored(self) -> None:
        self.deny("GetObject")
        fred = self.restrict("fred", "s3:GetObject", "*")
        self.assertEqual(self.note(), "")
        ringfort("settings", "unset", "--data", self.store.data, SETTING)
        self.addCleanup(self.set, SETTING, "yes")
        self.assertEqual([client("GET", self.secret).status for client in (self.client, fred)], [200, 200])
        note = self.note()
        self.assertEqual((note.count(f"AUTH_admin/{self.name}"), note.count("admin:fred")), (1, 1), note)
        self.set(SETTING, "yes")
        self.assertEqual([client("GET", self.secret).status for client in (self.client, fred)], [403, 403])

    def test_container_sync(self) -> None:
        self.set("sync.realms", f"us key={REALM_KEY} here=http://127.0.0.1:{self.store.port}/v1/")
        self.client("POST", self.other, headers={"X-Container-Sync-Key": USER_KEY})
        self.deny("*Object")
        headers = {"X-Container-Sync-Key": USER_KEY, "X-Container-Sync-To": f"//us/here/AUTH_admin{self.other}"}
        self.assertEqual(self.client("POST", self.container, headers=headers).status, 204)

        def error() -> str:
            workers = ringfort_json("workers", "--data", self.store.data)["workers"]
            return json.dumps([worker for worker in workers if worker["name"] == "container-sync"])

        until(self, lambda: "denies s3:GetObject" in error() and self.client.names(self.other), "nothing was synced")
        self.assertEqual(self.client.names(self.other), ["open/o"])
        for method, status in (("PUT", 201), ("DELETE", 204)):
            found = [
                signed(self.store.port, method, self.client.account + path).status for path in (self.secret, self.open)
            ]
            self.assertEqual(found, [403, status])
        self.bucket.delete_bucket_policy()
        until(self, lambda: "secret/o" in self.client.names(self.other), "the object was not sent later")
