"""Runs `ringfort migrate`, and the commands of the two migration guides.

The MinIO guide needs `minio` and `mc`. The Swift guide copies from a second Ringfort, or from the OpenStack
Swift whose auth URL is in RINGFORT_TEST_SWIFT_AUTH and that has the owner `photos:ann` with the key `old-password`.
"""
# run.py: level=test part=store

import datetime
import hashlib
import http.server
import io
import itertools
import json
import os
import pathlib
import random
import shutil
import signal
import ssl
import subprocess
import sys
import threading
import unittest

from botocore.exceptions import ClientError
from harness import manual, minio
from harness.mode import full_only
from harness.operating import Server, make_certificate, s3_client, scratch_directory, sourced
from harness.remotes import contents
from harness.ringfort import BINARY, call, ringfort
from harness.s3 import Bucket
from harness.uploads import PART, Upload
from harness.waiting import eventually
from swiftclient import Connection
from swiftclient.utils import generate_temp_url

LARGE = random.Random(1).randbytes(300_000)
ODD_NAME = "sub/ü ñ+%.jpg"


class GuideTestCase(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)
        self.store = Server(self.addCleanup, self.scratch).start()
        (self.scratch / "bin").mkdir()
        (self.scratch / "bin/ringfort").symlink_to(BINARY.resolve())

    def shell(self, script, status=0):
        path = os.pathsep.join(
            [str(self.scratch / "bin"), str(pathlib.Path(sys.executable).parent), os.environ["PATH"]]
        )
        environment = {
            "PATH": path,
            "HOME": str(self.scratch),
            "RINGFORT_DATA": str(self.store.data),
            "LANG": "C.UTF-8",
        }
        command = ["bash", "-euo", "pipefail", "-c", script]
        done = subprocess.run(command, cwd=self.scratch, env=environment, capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout

    def migrate(self, arguments, status=0):
        return json.loads(self.shell(f"ringfort migrate {arguments} --json", status))

    def administrator(self):
        variables = sourced(self.store.data / "credentials.env")
        return s3_client(self.store.port, variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"])

    def follow(self, page, addresses):
        lines = manual.text(page).splitlines()
        script = "\n".join(line[4:] for line in lines if line.startswith("    "))
        for example, actual in {**addresses, "ringfort.example.com:8080": f"127.0.0.1:{self.store.port}"}.items():
            self.assertIn(example, script)
            script = script.replace(example, actual)
        self.assertNotIn("example.com", script)
        self.shell(script)


def bodies(bucket):
    keys = [row["Key"] for row in bucket.list_objects_v2().get("Contents", [])]
    return {key: bucket.get_object(Key=key)["Body"].read() for key in keys}


def differences(report):
    return [(row["kind"], row["name"]) for row in report["differences"]]


@unittest.skipUnless(minio.PROGRAM and minio.CLIENT, "needs minio and mc")
class MinIOTests(GuideTestCase):
    def setUp(self):
        super().setUp()
        (self.scratch / "bin/mc").symlink_to(minio.CLIENT)
        self.port = minio.start_minio(self.scratch, self.addCleanup, "old-root", "old-root-secret")
        self.old = s3_client(self.port, "old-root", "old-root-secret")
        statement = {"Effect": "Allow", "Action": ["s3:*"], "Resource": ["arn:aws:s3:::files/*"]}
        (self.scratch / "files.json").write_text(json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
        self.shell(f"""
            mc alias set old http://127.0.0.1:{self.port} old-root old-root-secret
            mc mb old/files old/site
            mc anonymous set download old/site
            mc admin policy create old files files.json
            mc admin user add old app app-secret
            mc admin policy attach old files --user app
        """)
        self.old.put_object(Bucket="site", Key="index.html", Body=b"hello")

    def assert_refused(self, code, access_key, secret, bucket="files"):
        with self.assertRaisesRegex(ClientError, code):
            s3_client(self.store.port, access_key, secret).put_object(Bucket=bucket, Key="refused", Body=b"")

    def test_the_guide(self):
        self.old.put_object(Bucket="files", Key=ODD_NAME, Body=LARGE, ContentType="image/x-cat", Metadata={"a": "b"})
        self.follow("migrate-from-minio.md", {"minio.example.com:9000": f"127.0.0.1:{self.port}"})

        app = s3_client(self.store.port, "app", "app-secret")
        copy = app.get_object(Bucket="files", Key=ODD_NAME)
        self.assertEqual(
            (copy["Body"].read(), copy["ContentType"], copy["Metadata"]), (LARGE, "image/x-cat", {"a": "b"})
        )
        self.assertNotIn("VersionId", app.put_object(Bucket="files", Key="new", Body=b"x"))
        self.assert_refused("AccessDenied", "app", "app-secret", "site")
        self.assertEqual(call(self.store.port, "GET", "/site/index.html").body, b"hello")
        mistaken = f"MC_HOST_wrong=http://old-root:wrong-secret@127.0.0.1:{self.port} ringfort migrate wrong 2>&1"
        self.assertIn("Check its keys", self.shell(mistaken, status=1))

    @full_only
    def test_a_client_writes_during_the_move_and_then_changes_only_its_endpoint(self):
        self.shell("""
            mc mb --with-lock old/archive
            mc mb old/scratch
            mc ilm rule add --expire-days 30 --prefix tmp/ old/archive
            mc tag set old/files team=web
            mc quota set old/files --size 1GiB
            mc admin user add old reader reader-secret
            mc admin user add old leaver leaver-secret
            mc admin group add old staff reader leaver
            mc admin policy attach old readonly --group staff
            mc admin user svcacct add old app --access-key APPKEY --secret-key app/key+secret
            mc admin user svcacct add old app --access-key OLDKEY --secret-key old-key-secret
            mc admin user svcacct add old old-root --access-key NARROW --secret-key narrow-secret --policy files.json
        """)
        archive, files = Bucket(self.old, "archive"), Bucket(self.old, "files")
        ids = [archive.put_object(Key="o", Body=body, Tagging="k=1")["VersionId"] for body in (b"1", b"2", b"3")]
        marker = archive.delete_object(Key="o")["VersionId"]
        held = archive.put_object(Key="held", Body=b"x", ObjectLockLegalHoldStatus="ON")["VersionId"]
        for key in ("tagged", "erased", "theirs"):
            files.put_object(Key=key, Body=b"1", Tagging="k=1")
        upload = Upload(files, "parts")
        upload.send(1, os.urandom(PART + 1))
        upload.send(2, b"end")
        upload.complete()
        self.assertIn(("missing", "user app"), differences(self.migrate("old --dry-run")))
        self.assertEqual(self.administrator().list_buckets()["Buckets"], [])

        stop, client = threading.Event(), Bucket(s3_client(self.port, "APPKEY", "app/key+secret"), "files")

        def write():
            for number in itertools.count():
                client.put_object(Key=f"log/{number % 7}", Body=b"%d" % number)
                client.delete_object(Key=f"log/{(number + 3) % 7}")
                if stop.wait(0.02):
                    return

        writer = threading.Thread(target=write)
        writer.start()
        try:
            self.shell("ringfort migrate old || [ $? = 1 ]")
        finally:
            stop.set()
            writer.join()

        archive.delete_object(Key="o", VersionId=ids[0])
        archive.delete_object(Key="o", VersionId=marker)
        archive.put_object_tagging(Key="o", VersionId=ids[1], Tagging={"TagSet": [{"Key": "k", "Value": "2"}]})
        archive.put_object_legal_hold(Key="held", VersionId=held, LegalHold={"Status": "OFF"})
        files.put_object_tagging(Key="tagged", Tagging={"TagSet": [{"Key": "k", "Value": "2"}]})
        files.delete_object(Key="erased")
        self.shell("""
            mc retention set --default governance 1d old/archive
            mc rb old/scratch
            mc admin user remove old leaver
            mc admin user svcacct rm old OLDKEY
        """)
        self.migrate("old")
        archive.put_object(Key="late", Body=b"x")
        self.shell("mc retention clear old/archive/late")
        self.assertEqual(self.migrate("old")["objects"]["imported"], 1)

        root = s3_client(self.store.port, "old-root", "old-root-secret")
        self.assertEqual([row["Name"] for row in root.list_buckets()["Buckets"]], ["archive", "files", "site"])
        new_archive, new_files = Bucket(root, "archive"), Bucket(root, "files")
        self.assertEqual(contents(new_archive), contents(archive))
        self.assertEqual(bodies(new_files), bodies(files))
        self.assertEqual(new_files.get_object_tagging(Key="tagged")["TagSet"], [{"Key": "k", "Value": "2"}])
        here, there = (bucket.head_object(Key="parts") for bucket in (new_files, files))
        self.assertEqual(here["ETag"], there["ETag"])
        self.assertAlmostEqual(here["LastModified"].timestamp(), there["LastModified"].timestamp(), delta=1)
        self.assertEqual(new_archive.head_object(Key="held")["ObjectLockLegalHoldStatus"], "OFF")
        self.assertNotIn("ObjectLockMode", new_archive.head_object(Key="late"))
        self.assertIn("Rule", new_archive.get_object_lock_configuration()["ObjectLockConfiguration"])
        self.assertEqual(new_archive.get_bucket_lifecycle_configuration()["Rules"][0]["Expiration"], {"Days": 30})
        self.assertEqual(new_files.get_bucket_tagging()["TagSet"], [{"Key": "team", "Value": "web"}])
        self.assertEqual(json.loads(self.shell("ringfort bucket show files --json"))["quota"], 1 << 30)

        s3_client(self.store.port, "APPKEY", "app/key+secret").put_object(Bucket="files", Key="theirs", Body=b"new")
        s3_client(self.store.port, "NARROW", "narrow-secret").put_object(Bucket="files", Key="more", Body=b"new")
        reader = s3_client(self.store.port, "reader", "reader-secret")
        self.assertEqual(reader.get_object(Bucket="archive", Key="o")["Body"].read(), b"3")
        self.assert_refused("AccessDenied", "reader", "reader-secret")
        self.assert_refused("AccessDenied", "APPKEY", "app/key+secret", "archive")
        self.assert_refused("AccessDenied", "NARROW", "narrow-secret", "archive")
        self.assert_refused("InvalidAccessKeyId", "leaver", "leaver-secret")
        self.assert_refused("InvalidAccessKeyId", "OLDKEY", "old-key-secret")

        late = self.migrate("old", status=1)
        self.assertEqual((differences(late), late["items_written"]), ([("conflict", "s3://files/theirs")], 0))
        self.assertEqual(bodies(new_files), bodies(files) | {"theirs": b"new", "more": b"new"})

    @full_only
    def test_nobody_gains_rights(self):
        deny = {"Effect": "Deny", "Action": ["s3:PutObject"], "Resource": ["arn:aws:s3:::files/*"]}
        (self.scratch / "deny.json").write_text(json.dumps({"Version": "2012-10-17", "Statement": [deny]}))
        variables = sourced(self.store.data / "credentials.env")
        self.shell(f"""
            mc alias set new http://127.0.0.1:{self.store.port} \
                '{variables["AWS_ACCESS_KEY_ID"]}' '{variables["AWS_SECRET_ACCESS_KEY"]}'
            mc admin policy create new readonly files.json
            for user in member disabled denied reader; do mc admin user add old $user the-secret; done
            for user in member disabled denied; do mc admin policy attach old files --user $user; done
            mc admin policy attach old readonly --user reader
            mc admin policy create old deny deny.json
            mc admin group add old barred denied
            mc admin policy attach old deny --group barred
            mc admin group add old former member
            mc admin group disable old former
            for user in member disabled app; do
                mc admin user svcacct add old $user --access-key $user-key --secret-key the-secret
            done
            mc admin user svcacct disable old app-key
            mc admin user disable old disabled
        """)
        first = self.migrate("old", status=1)
        self.assertEqual(differences(first), [("conflict", "policy readonly"), ("failed", "user reader")])
        self.assert_refused("InvalidAccessKeyId", "reader", "the-secret")
        self.shell("mc admin policy remove new readonly; mc admin user svcacct edit old app-key --name renamed")
        (left,) = self.migrate("old", status=1)["not_moved"]
        self.assertIn("disabled group former", left)
        self.migrate("old --skip unmovable")
        for key in ("member", "member-key", "disabled", "disabled-key", "app-key", "denied", "reader"):
            self.assert_refused("AccessDenied|InvalidAccessKeyId", key, "the-secret")

        self.shell("mc admin group enable old former; mc admin user svcacct enable old app-key")
        self.migrate("old")
        for key in ("member", "member-key", "app-key"):
            s3_client(self.store.port, key, "the-secret").put_object(Bucket="files", Key=key, Body=b"")

    def test_users_get_no_access_to_the_objects_of_others(self):
        self.shell("mc admin user add old wide the-secret; mc admin policy attach old readwrite --user wide")
        payroll = Bucket(self.administrator(), "payroll")
        payroll.create_bucket()
        payroll.put_object(Key="ann", Body=b"private")
        held = self.migrate("old", status=1)
        self.assertEqual(differences(held), [("conflict", "user wide"), ("conflict", "root key old-root")])
        self.assertIn("--adopt payroll", held["differences"][0]["reason"])
        self.assert_refused("InvalidAccessKeyId", "wide", "the-secret", "payroll")
        s3_client(self.store.port, "app", "app-secret").list_objects_v2(Bucket="files")

        self.shell("mc admin policy attach old readonly --user app")
        self.assertIn(("conflict", "user app"), differences(self.migrate("old", status=1)))
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            s3_client(self.store.port, "app", "app-secret").get_object(Bucket="payroll", Key="ann")

        self.migrate("old --adopt payroll")
        s3_client(self.store.port, "wide", "the-secret").head_object(Bucket="payroll", Key="ann")
        self.shell("mc admin user disable old wide")
        self.migrate("old")
        self.assert_refused("AccessDenied|InvalidAccessKeyId", "wide", "the-secret", "payroll")

    @full_only
    def test_a_key_that_minio_does_not_list(self):
        self.old.put_object(Bucket="files", Key="a/b", Body=b"1")
        self.migrate("old --bucket files")
        self.old.put_object(Bucket="files", Key="a", Body=b"hides a/b")
        # The status depends on whether MinIO's scanner has counted the key yet.
        self.assertIn("a/b beside an object a", self.shell("ringfort migrate old --bucket files || [ $? = 1 ]"))
        self.old.put_object(Bucket="files", Key="a/b", Body=b"2")
        changed = self.migrate("old --bucket files --skip unlisted-keys", status=1)
        self.assertEqual(differences(changed), [("outdated", "s3://files/a/b")])
        self.assertEqual(bodies(Bucket(self.administrator(), "files")), {"a": b"hides a/b", "a/b": b"1"})


@unittest.skipUnless(minio.PROGRAM and minio.CLIENT, "needs minio and mc")
class AwkwardMinIOTests(GuideTestCase):
    """A MinIO with a region and random ETags."""

    def setUp(self):
        super().setUp()
        (self.scratch / "bin/mc").symlink_to(minio.CLIENT)
        self.minio = minio.Server(self.scratch, self.addCleanup, "old-root", "old-root-secret", options=["--no-compat"])
        old = s3_client(self.minio.port, "old-root", "old-root-secret")
        self.shell(f"mc alias set old http://127.0.0.1:{self.minio.port} old-root old-root-secret")
        self.shell("mc mb old/archive old/info; mc version enable old/info")
        for bucket in ("archive", "info"):
            old.put_object(Bucket=bucket, Key="sound", Body=LARGE)
        upload = Upload(Bucket(old, "info"), "parts")
        upload.send(1, bytes(PART))
        upload.send(2, b"end")
        upload.complete()
        old.put_object(Bucket="archive", Key="rotten", Body=bytes(3 << 20))
        (part,) = self.minio.drives[0].glob("archive/rotten/*/part.1")
        with part.open("r+b") as file:
            file.seek(2_500_000)
            file.write(b"damage")
        statements = [
            {"Effect": "Allow", "Action": ["s3:GetObject", "s3:PutObject"], "Resource": [f"arn:aws:s3:::{name}/*"]}
            for name in ["info", *(f"department-{n:048}" for n in range(110))]
        ]
        (self.scratch / "large.json").write_text(json.dumps({"Version": "2012-10-17", "Statement": statements}))
        self.shell("""
            mc admin policy create old large large.json
            mc admin user add old ann secret-of-ann
            mc admin policy attach old large --user ann
            mc admin config set old site region=eu-old
        """)

    def check(self, report):
        self.assertEqual([row["name"].split()[0] for row in report["failures"]], ["s3://archive/rotten"])
        self.assertIn("3 version(s) whose ETags", " ".join(report["not_checked"]))
        self.assertEqual(bodies(Bucket(self.administrator(), "archive")), {"sound": LARGE})
        ann = s3_client(self.store.port, "ann", "secret-of-ann")
        self.assertEqual(ann.get_object(Bucket="info", Key="parts")["Body"].read(), bytes(PART) + b"end")
        self.assertEqual(self.administrator().get_bucket_location(Bucket="info")["LocationConstraint"], "eu-old")

    def test_one_bad_item_costs_only_itself(self):
        self.shell("""
            mc ilm rule add --expire-days 90000 --prefix a/ old/info
            mc ilm rule add --expire-days 90001 --expire-all-object-versions old/info
        """)
        self.minio.kill()
        self.minio.start()
        report = self.migrate("old", status=1)
        self.check(report)
        self.assertRegex(" ".join(report["not_moved"]), "^ExpiredObjectAllVersions in .* of the bucket info$")
        rules = self.administrator().get_bucket_lifecycle_configuration(Bucket="info")["Rules"]
        self.assertEqual([rule["Expiration"] for rule in rules], [{"Days": 90000}, {"Days": 90001}])

    def test_only_what_was_verified_is_deleted_from_the_drives(self):
        self.minio.kill()
        drive = self.minio.drives[0]
        keys = "MINIO_ROOT_USER=old-root MINIO_ROOT_PASSWORD=old-root-secret"
        command = f"{keys} ringfort migrate {drive} --delete-source --json"
        self.check(json.loads(self.shell(command, status=1)))
        self.assertEqual([(drive / name).exists() for name in ("archive", "info", ".minio.sys")], [True, False, True])

        # The owner gives the damaged object up. The bucket that is gone there stays here.
        shutil.rmtree(drive / "archive/rotten")
        self.assertTrue(json.loads(self.shell(command))["source_deletion"]["complete"])
        self.assertEqual(list(drive.iterdir()), [])
        root = s3_client(self.store.port, "old-root", "old-root-secret")
        self.assertEqual(bodies(Bucket(root, "info")), {"sound": LARGE, "parts": bytes(PART) + b"end"})


def etag(parts):
    digests = [hashlib.md5(part).digest() for part in parts]
    return (
        f'"{digests[0].hex()}"' if len(parts) == 1 else f'"{hashlib.md5(b"".join(digests)).hexdigest()}-{len(parts)}"'
    )


class PlainStore(http.server.BaseHTTPRequestHandler):
    """Like Garage and R2, it has no listing of versions. Its one bucket is `files`."""

    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def version_string(self):
        return self.server.product

    def do_GET(self):
        (path, _, query), server = self.path.partition("?"), self.server
        # A list stands for the parts of a multipart upload.
        parts = {key: value if isinstance(value, list) else [value] for key, value in server.objects.items()}
        objects = {key: b"".join(value) for key, value in parts.items()}
        etags = {key: etag(value) for key, value in parts.items()}
        status, body, headers, key = 200, b"", {}, path.removeprefix("/files/")
        if path == "/":
            bucket = "<Bucket><Name>files</Name><CreationDate>2020-01-01T00:00:00Z</CreationDate></Bucket>"
            body = f"<ListAllMyBucketsResult><Buckets>{bucket}</Buckets></ListAllMyBucketsResult>".encode()
        elif "list-type=2" in query:
            rows = "".join(
                f"<Contents><Key>{key}</Key><Size>{len(objects[key]) + server.padding}</Size><ETag>{etags[key]}</ETag>"
                f"<LastModified>{server.year}-01-01T00:00:00Z</LastModified></Contents>"
                for key in sorted(objects)
            )
            body = f"<ListBucketResult><IsTruncated>false</IsTruncated>{rows}</ListBucketResult>".encode()
        elif query.startswith("policy") and server.policy:
            body = json.dumps(server.policy).encode()
        elif query.startswith("partNumber="):
            body = parts[key][int(query.removeprefix("partNumber=")) - 1]
        elif query:
            status, body = 501, b"<Error><Code>NotImplemented</Code></Error>"
        elif key in objects:
            size = len(objects[key])
            first, last = map(int, self.headers.get("Range", f"bytes=0-{size - 1}").removeprefix("bytes=").split("-"))
            body = (b"?" * size if key == "damaged" else objects[key])[first : last + 1]
            headers = {"ETag": etags[key], "Content-Range": f"bytes {first}-{last}/{size}"}
            if self.command == "GET":
                server.on_read(first)
        else:
            status = 404
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(body)

    do_HEAD = do_GET


class PlainStoreTests(GuideTestCase):
    def serve(self, objects, tls=None):
        """Returns its name as a source."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), PlainStore)
        server.objects, server.year, server.on_read = objects, 2021, lambda _: None
        server.product, server.policy, server.padding = "Plain", None, 0
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        address = "https://localhost" if tls else "http://127.0.0.1"
        self.source = server
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        name = f"store{server.server_port}"
        (self.scratch / ".aws").mkdir(exist_ok=True)
        with (self.scratch / ".aws/config").open("a") as file:
            file.write(f"[profile {name}]\nendpoint_url = {address}:{server.server_port}\n")
            file.write("aws_access_key_id = key\naws_secret_access_key = secret\n")
        return name

    def test_a_private_authority_and_a_lack_of_room(self):
        _, certificate, _, key = make_certificate(self.scratch, 1)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate, key)
        source = self.serve({"a": b"1"}, tls)
        self.assertIn("in SSL_CERT_FILE", self.shell(f"ringfort migrate {source} 2>&1", status=1))
        self.shell(f"mkdir -p .mc/certs/CAs; cp {certificate} .mc/certs/CAs")

        self.source.padding = 1 << 49
        self.assertIn("the store has room for", self.shell(f"ringfort migrate {source} 2>&1", status=1))
        self.assertEqual(self.administrator().list_buckets()["Buckets"], [])
        self.source.padding = 0
        self.assertEqual(self.migrate(source)["objects"]["imported"], 1)

    def test_a_public_policy_from_amazon_waits_for_the_accounts_block(self):
        source = self.serve({"a": b"1"})
        grant = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::files/*"}
        self.source.product, self.source.policy = "AmazonS3", {"Statement": [grant]}
        self.assertIn("the account may block", self.migrate(source, status=1)["not_moved"][0])
        self.assertEqual(call(self.store.port, "GET", "/files/a").status, 403)
        self.migrate(f"{source} --skip public-access-block")
        self.assertEqual(call(self.store.port, "GET", "/files/a").status, 200)

    def test_only_its_own_copies_follow_the_source(self):
        objects = {"changed": b"1", "erased": b"1", "kept": b"1", "damaged": b"1"}
        source, files = self.serve(objects), Bucket(self.administrator(), "files")
        first = json.loads(self.shell(f"AWS_MAX_ATTEMPTS=2 ringfort migrate {source} --json", status=1))
        self.assertEqual(differences(first), [("missing", "s3://files/damaged")])
        self.assertNotIn("Status", files.get_bucket_versioning())
        self.assertEqual(
            files.head_object(Key="kept")["LastModified"], datetime.datetime(2021, 1, 1, tzinfo=datetime.UTC)
        )

        files.put_object(Key="ours", Body=b"x")
        del objects["erased"], objects["damaged"]
        objects["changed"] = b"2"
        named = json.loads(self.shell(f"ringfort bucket import files --from-profile {source} --json"))
        self.assertEqual((named["imported"], named["leftover"], named["deleted"]), (1, 1, 0))
        self.assertEqual(self.migrate(source)["objects"]["deleted"], 1)
        expected = {"changed": b"2", "kept": b"1", "ours": b"x"}
        self.assertEqual(bodies(files), expected)

        wrong = self.migrate(self.serve({"kept": b"other"}), status=1)
        self.assertEqual(differences(wrong), [("conflict", "s3://files/kept")])
        objects.clear()
        self.assertIn("--max-delete 2", self.migrate(source, status=1)["failures"][0]["reason"])
        self.assertEqual(bodies(files), expected)
        self.migrate(f"{source} --max-delete 2")
        self.assertEqual(bodies(files), {"ours": b"x"})
        objects["damaged"] = b"1"
        self.migrate(f"{source} --skip etags")
        self.assertEqual(bodies(files), {"ours": b"x", "damaged": b"?"})

        # Whoever may only write objects cannot backdate one, or pass it off as a copy.
        statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:PutObject", "Resource": "arn:aws:s3:::files/*"}
        files.put_bucket_policy(Policy=json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
        forged = {"x-ringfort-origin": "import/1600000000.00000 2", "x-ringfort-import": "a b c d"}
        self.assertEqual(call(self.store.port, "PUT", "/files/new", body=b"x").status, 200)
        self.assertEqual(call(self.store.port, "PUT", "/files/new", headers=forged, body=b"x").status, 403)

    @full_only
    def test_a_killed_run_continues_at_the_next_part(self):
        parts = [os.urandom(PART), os.urandom(PART)]
        source, offsets = self.serve({"large": parts}), []

        def on_read(offset):
            offsets.append(offset)
            if offsets == [0, PART]:
                os.kill(int((self.scratch / "pid").read_text()), signal.SIGKILL)

        self.source.on_read = on_read
        self.shell(f"echo $$ >pid; exec ringfort migrate {source}", status=-signal.SIGKILL)
        self.migrate(source)
        self.assertEqual(offsets, [0, PART, PART])
        self.assertEqual(bodies(Bucket(self.administrator(), "files")), {"large": b"".join(parts)})

    @full_only
    def test_an_expiration_here_does_not_hide_a_newer_version(self):
        objects = {"o": b"1"}
        source, files = self.serve(objects), Bucket(self.administrator(), "files")
        self.shell(f"ringfort bucket create files --versioning on; ringfort migrate {source}")
        self.shell("ringfort bucket set files --expire-after 365d")
        eventually(lambda: "Contents" not in files.list_objects_v2(), "the copy has expired")
        # Before the delete marker, but not yet due.
        objects["o"], self.source.year = b"2", datetime.datetime.now(datetime.UTC).year
        self.migrate(source)
        self.assertEqual(bodies(files), {"o": b"2"})

    @full_only
    def test_large_objects_of_the_swift_api(self):
        other = Server(self.addCleanup, self.scratch, name="old").start()
        variables = sourced(other.data / "credentials.env")
        old = Connection(variables["ST_AUTH"], variables["ST_USER"], variables["ST_KEY"])
        self.addCleanup(old.close)
        old.put_container("files")
        segments = [{"path": f"files/part/{n}", "etag": old.put_object("files", f"part/{n}", LARGE)} for n in "12"]
        old.put_object("files", "dynamic", b"", headers={"X-Object-Manifest": "files/part/"})
        old.put_object("files", "static", json.dumps(segments), query_string="multipart-manifest=put")
        key, secret = variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"]
        keys = f"MINIO_ROOT_USER='{key}' MINIO_ROOT_PASSWORD='{secret}'"
        self.shell(f"{keys} ringfort migrate http://127.0.0.1:{other.port}")
        copies = bodies(Bucket(self.administrator(), "files"))
        self.assertEqual((copies["dynamic"], copies["static"]), (LARGE * 2, LARGE * 2))


class SwiftTests(GuideTestCase):
    def connect(self, url):
        connection = Connection(url, "photos:ann", "old-password")
        self.addCleanup(connection.close)
        return connection

    def test_the_guide(self):
        source = os.environ.get("RINGFORT_TEST_SWIFT_AUTH")
        if not source:
            other = Server(self.addCleanup, self.scratch, name="old").start()
            ringfort("user", "create", "--data", other.data, "photos:ann", "--key", "old-password", "--role", ".admin")
            source = f"http://127.0.0.1:{other.port}/auth/v1.0"
        old = self.connect(source)
        old.post_account({"X-Account-Meta-Temp-URL-Key": "key"})
        old.put_container("public", {"X-Container-Read": ".r:*", "X-Container-Meta-Owner": "ann"})
        for name in ("private", "private_segments", "empty"):
            old.put_container(name)
        headers = {"X-Object-Meta-Color": "blue", "X-Delete-At": "4000000000", "Content-Disposition": "inline"}
        old.put_object("public", ODD_NAME, b"cat", content_type="image/x-cat", headers=headers)
        for index in range(2):
            old.put_object("private_segments", f"large/{index}", io.BytesIO(LARGE))
        old.put_object("private", "large", b"", headers={"X-Object-Manifest": "private_segments/large/"})
        self.follow("migrate-from-swift.md", {"http://swift.example.com:8080/auth/v1.0": source})

        new = self.connect(f"http://127.0.0.1:{self.store.port}/auth/v1.0")
        copy, body = new.get_object("public", ODD_NAME)
        self.assertEqual((body, copy["content-type"]), (b"cat", "image/x-cat"))
        self.assertEqual({name: copy[name.lower()] for name in headers}, headers)
        self.assertEqual(new.head_container("public")["x-container-read"], ".r:*")
        self.assertEqual(new.get_container("empty")[1], [])
        url = generate_temp_url("/v1/AUTH_photos/private/large", 3600, "key", "GET")
        self.assertEqual(call(self.store.port, "GET", url).body, LARGE * 2)
