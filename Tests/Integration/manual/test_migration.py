"""Runs the commands of the two migration guides.

The MinIO guide needs `minio` and `mc` on PATH. The Swift guide copies from a second Ringfort, or from the OpenStack
Swift whose auth URL is in RINGFORT_TEST_SWIFT_AUTH and that has the owner `photos:ann` with the key `old-password`.
"""
# run.py: level=test part=store

import io
import os
import pathlib
import random
import shutil
import subprocess
import sys
import unittest

from botocore.exceptions import ClientError
from harness.minio import start_minio
from harness.operating import Server, s3_client, scratch_directory
from harness.ringfort import BINARY, ROOT, call, ringfort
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

    def shell(self, script):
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
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def follow(self, page, addresses):
        lines = (ROOT / "Documentation" / page).read_text().splitlines()
        script = "\n".join(line[4:] for line in lines if line.startswith("    "))
        for example, actual in {**addresses, "ringfort.example.com:8080": f"127.0.0.1:{self.store.port}"}.items():
            self.assertIn(example, script)
            script = script.replace(example, actual)
        self.assertNotIn("example.com", script)
        self.shell(script)


@unittest.skipUnless(all(map(shutil.which, ("minio", "mc", "jq", "unzip"))), "needs minio, mc, jq and unzip")
class MinIOTests(GuideTestCase):
    def test_the_guide(self):
        port = start_minio(self.scratch, self.addCleanup, "old-root", "old-root-secret")
        self.shell(f"""
            mc alias set old http://127.0.0.1:{port} old-root old-root-secret
            mc mb old/photos old/site
            mc version enable old/photos
            mc anonymous set download old/site
            mc ilm rule add --expire-days 30 --prefix tmp/ old/photos
            mc admin user add old photo-app photo-app-secret
            mc admin user add old no-policy no-policy-secret
            mc admin policy attach old readwrite --user photo-app
            mc admin user svcacct add old photo-app --access-key SVCKEY1234 --secret-key svc/secret+1234
        """)
        old = s3_client(port, "old-root", "old-root-secret")
        old.put_object(Bucket="photos", Key=ODD_NAME, Body=LARGE, ContentType="image/x-cat", Metadata={"color": "blue"})
        old.put_object(Bucket="site", Key="index.html", Body=b"hello")
        self.follow("migrate-from-minio.md", {"minio.example.com:9000": f"127.0.0.1:{port}"})

        for pair in [("photo-app", "photo-app-secret"), ("SVCKEY1234", "svc/secret+1234")]:
            new = s3_client(self.store.port, *pair)
            copy = new.get_object(Bucket="photos", Key=ODD_NAME)
            self.assertEqual(copy["Body"].read(), LARGE)
            self.assertEqual((copy["ContentType"], copy["Metadata"]["color"]), ("image/x-cat", "blue"))
            self.assertIn("VersionId", new.put_object(Bucket="photos", Key="new", Body=b"x"))
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            s3_client(self.store.port, "no-policy", "no-policy-secret").get_object(Bucket="photos", Key=ODD_NAME)
        self.assertEqual(
            new.get_bucket_lifecycle_configuration(Bucket="photos")["Rules"][0]["Expiration"], {"Days": 30}
        )
        self.assertEqual(call(self.store.port, "GET", "/site/index.html").body, b"hello")


class SwiftTests(GuideTestCase):
    def connect(self, url):
        connection = Connection(url, "photos:ann", "old-password")
        self.addCleanup(connection.close)
        return connection

    def test_the_guide(self):
        source = os.environ.get("RINGFORT_TEST_SWIFT_AUTH")
        if not source:
            other = Server(self.addCleanup, self.scratch, name="old").start()
            ringfort("user", "add", "--data", other.data, "photos:ann", "--key", "old-password", "--role", ".admin")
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
