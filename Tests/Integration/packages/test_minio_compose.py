"""Compose files that were written for MinIO run under Podman: with MinIO's programs, and then with only our image."""
# run.py: level=test-all part=containers

import functools
import json
import pathlib
import runpy
import shutil
import unittest

import boto3
from botocore.config import Config
from botocore.exceptions import ClientError
from harness import container_engine, minio
from harness.container_engine import SCRATCH, TOOLS, images, run, running
from harness.dashboard_client import Visitor
from harness.peers import eventually, has_objects, write_objects
from harness.ringfort import BINARY, ROOT, call

PROJECT = SCRATCH / "project"
COMPOSE = ("docker-compose", "--project-directory", PROJECT, "--file", PROJECT / "compose.yaml")
SERVER, JOB = "project-minio-1", "project-setup-1"
PORT, CONSOLE_PORT = 19000, 19001
BROWSER = {"Accept": "text/html", "User-Agent": "Mozilla/5.0"}


def setUpModule() -> None:
    if not (TOOLS.exists() and minio.PROGRAM and minio.CLIENT):
        raise unittest.SkipTest("run scripts/install-dependencies containers")
    container_engine.prepare()
    unittest.enterModuleContext(running("podman", "system", "service", "--time=0", f"unix://{SCRATCH}/podman.sock"))
    eventually((SCRATCH / "podman.sock").exists)


@functools.cache
def reference(program: str) -> str:
    """Stands for MinIO's image of `minio` or `mc`, which no registry here has: its programs replace ours."""
    builder = runpy.run_path(str(ROOT / "packaging/build-image"))
    files = builder["system_files"](BINARY)
    programs = (minio.CLIENT, ROOT / "packaging/image/docker-entrypoint.sh", minio.PROGRAM)
    files |= {f"/usr/bin/{path.name}": path for path in map(pathlib.Path, programs)}
    archive = SCRATCH / "reference.tar"
    archive.write_bytes(builder["archive"](files, ("/root", "/tmp", "/data")))
    entry = "mc" if program == "mc" else "docker-entrypoint.sh"
    changes = (f'ENTRYPOINT ["{entry}"]', "ENV PATH=/usr/bin:/bin", "ENV MINIO_UPDATE=off")
    run("podman", "import", *(f"--change={change}" for change in changes), archive, f"localhost/reference-{program}")
    archive.unlink()
    return f"localhost/reference-{program}"


def contents(folder: pathlib.Path) -> dict[pathlib.Path, bytes | None]:
    return {path: path.read_bytes() if path.is_file() else None for path in folder.rglob("*")}


class ComposeTests(unittest.TestCase):
    def prepare(self, name: str) -> None:
        self.remove()
        self.addCleanup(self.remove)
        (PROJECT / "data").mkdir(parents=True)
        shutil.copy(ROOT / f"Tests/Fixtures/compose/{name}.yaml", PROJECT / "compose.yaml")
        self.certificate = PROJECT / "certs/public.crt" if name == "drives" else None
        if self.certificate:
            self.certificate.parent.mkdir()
            names = ("-subj", "/CN=minio", "-addext", "subjectAltName=IP:127.0.0.1")
            files = ("-keyout", PROJECT / "certs/private.key", "-out", self.certificate)
            run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", *names, *files)

    def remove(self) -> None:
        container_engine.remove_containers()
        run("podman", "volume", "rm", "--all")
        shutil.rmtree(PROJECT, ignore_errors=True)

    def configure(self, image: str, password: str) -> None:
        client = reference("mc") if image == reference("minio") else image
        (PROJECT / ".env").write_text(f"IMAGE={image}\nCLIENT_IMAGE={client}\nPASSWORD={password}\n")
        (PROJECT / "user").write_text("admin\n")
        (PROJECT / "password").write_text(f"{password}\n")

    def up(self, image: str, password: str):
        """Returns the root user's client."""
        self.configure(image, password)
        with running(*COMPOSE, "up", "--detach") as compose:
            # Without systemd, Podman runs no health check by itself.
            eventually(lambda: run("podman", "healthcheck", "run", SERVER) == "")
            self.assertEqual(compose.wait(60), 0)
        if "setup:" in (PROJECT / "compose.yaml").read_text():
            self.assertEqual(run("podman", "wait", JOB), "0")
        return self.connect(password)

    def connect(self, password: str):
        return boto3.client(
            "s3",
            endpoint_url=f"{'https' if self.certificate else 'http'}://127.0.0.1:{PORT}",
            aws_access_key_id="admin",
            aws_secret_access_key=password,
            region_name="us-east-1",
            verify=self.certificate and str(self.certificate),
            config=Config(retries={"total_max_attempts": 1}, proxies={}),
        )

    def check(self, name: str, buckets: list[str], more=lambda: None) -> None:
        for image in (reference("minio"), images().minio):
            with self.subTest(image):
                self.prepare(name)
                self.check_image(image, buckets, more)

    def check_image(self, image: str, buckets: list[str], more) -> None:
        client = self.up(image, "first-password")
        eventually(lambda: [bucket["Name"] for bucket in client.list_buckets()["Buckets"]] == buckets)
        write_objects(client)
        more()
        if not self.certificate:
            self.check_console(image, "first-password")
        run(*COMPOSE, "down")
        renewed = self.up(image, "second-password")
        eventually(lambda: has_objects(renewed))
        with self.assertRaisesRegex(ClientError, "SignatureDoesNotMatch"):
            self.connect("first-password").list_buckets()

    def check_console(self, image: str, password: str) -> None:
        eventually(lambda: call(PORT, "GET", "/", headers=BROWSER).status in (303, 307))
        if image == reference("minio"):
            keys, headers = (
                json.dumps({"accessKey": "admin", "secretKey": password}),
                {"Content-Type": "application/json"},
            )
            eventually(lambda: call(CONSOLE_PORT, "POST", "/api/v1/login", keys, headers).status == 204)
        else:
            visitor = Visitor(CONSOLE_PORT)
            self.assertIn("photos", visitor.submit(visitor.get(""), user="admin", password=password).main.text)

    def test_a_job_makes_a_public_bucket(self) -> None:
        def use_from_a_page() -> None:
            self.assertEqual(call(PORT, "GET", "/photos/object-1").status, 200)
            preflight = {"Origin": "http://localhost:3000", "Access-Control-Request-Method": "PUT"}
            self.assertIn("Access-Control-Allow-Origin", call(PORT, "OPTIONS", "/photos/a", headers=preflight).headers)

        self.check("uploads", ["photos"], use_from_a_page)

    def test_a_shell_makes_folders(self) -> None:
        self.check("folders", ["logs-1", "logs-2", "photos"])

    def test_secrets_and_other_addresses(self) -> None:
        self.check("secrets", ["photos"])

    def test_a_domain_and_an_application_user(self) -> None:
        self.check("warehouse", ["photos"])

    def test_four_drives_with_tls(self) -> None:
        self.check("drives", ["photos"])

    def test_a_script_starts_the_server_in_the_background(self) -> None:
        self.check("background", ["photos"])

    def test_the_form_of_bitnami(self) -> None:
        def is_public() -> None:
            self.assertEqual(call(PORT, "GET", "/photos/object-1").status, 200)

        self.prepare("bitnami")
        self.check_image(images().minio, ["photos"], is_public)

    def test_an_image_can_be_built_on_ours(self) -> None:
        folder = SCRATCH / "derived"
        folder.mkdir()
        (folder / "Containerfile").write_text(f"FROM {images().minio}\nCOPY Containerfile /\nENV MINIO_BROWSER=off\n")
        run("podman", "build", "--pull=never", "--tag", "localhost/derived", folder)
        printed = run("podman", "run", "--rm", "--entrypoint=printenv", "localhost/derived", "MINIO_BROWSER")
        self.assertEqual(printed, "off")

    def test_the_data_of_minio_is_served_and_left_untouched(self) -> None:
        self.prepare("folders")
        write_objects(self.up(reference("minio"), "first-password"))
        run(*COMPOSE, "down")
        before = contents(PROJECT / "data")
        self.assertTrue(has_objects(self.up(images().minio, "first-password")))
        run(*COMPOSE, "down")
        after = contents(PROJECT / "data")
        self.assertEqual({path: body for path, body in after.items() if ".ringfort" not in path.parts}, before)

    def test_the_usual_image_serves_a_named_volume_and_gains_replicas(self) -> None:
        self.prepare("uploads")
        client = self.up(images().usual, "first-password")
        write_objects(client)

        def inside(*words: str) -> str:
            return run("podman", "exec", SERVER, "ringfort", *words, "--data", "/data/.ringfort")

        inside("policy", "set", "Policy-0", "--replicas", "3")
        for name in ("second", "third"):
            inside("device", "add", f"/var/lib/ringfort/{name}")
        eventually(
            lambda: (
                has_objects(client) and json.loads(inside("policy", "list", "--json"))["policies"][0]["replicas"] == 3
            )
        )
        inside("rebalance", "status", "--watch", "--timeout=150")
        self.assertEqual(json.loads(inside("verify", "AUTH_admin/photos", "--json"))["sums"]["copies"], 60)
