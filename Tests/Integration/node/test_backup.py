"""`ringfort backup`, and a node that comes back from its disks."""
# run.py: level=ci part=store

import contextlib
import io
import json
import shutil
import sqlite3
import subprocess
import tarfile
import threading
import unittest

from botocore.exceptions import ClientError
from harness.nodes import Node
from harness.operating import Server, catalog, cloud_sign_in, run, s3_client, scratch_directory, use_small_rings
from harness.postgresql import PostgreSQL
from harness.ringfort import BINARY, Client, call, free_port, ringfort, ringfort_json, sign_in
from harness.waiting import eventually

PASSWORD, IMAGE = "the-password", b"image data" * 1000


def is_served(request, **arguments):
    try:
        request(**arguments)
    except ClientError as error:
        code = error.response["Error"]["Code"]
        # A creation that got 503 may have taken effect.
        assert code in ("ServiceUnavailable", "BucketAlreadyOwnedByYou"), error
        return code != "ServiceUnavailable"
    return True


class BackupTestCase(unittest.TestCase):
    def setUp(self):
        self.scratch = scratch_directory(self.addCleanup)
        self.backup = self.scratch / "backup.tar"

    def cloud(self, port, method, path, body=None, token=None):
        kind = "application/octet-stream" if isinstance(body, bytes) else "application/json"
        headers = {"X-Auth-Token": token or self.token, "Content-Type": kind}
        response = call(port, method, path, json.dumps(body) if isinstance(body, dict) else body, headers)
        self.assertLess(response.status, 300, response.body)
        return response.body

    def fill_cloud(self, port):
        """Creates a user, an EC2 key pair (which is encrypted in the database) and an image."""
        response = cloud_sign_in(port, PASSWORD)
        self.token, admin = response.headers["X-Subject-Token"], json.loads(response.body)["token"]
        self.cloud(port, "POST", "/v3/users", {"user": {"name": "ann", "password": "ann's password"}})
        path = f"/v3/users/{admin['user']['id']}/credentials/OS-EC2"
        self.pair = json.loads(self.cloud(port, "POST", path, {"tenant_id": admin["project"]["id"]}))["credential"]
        image = {"name": "disk", "disk_format": "raw", "container_format": "bare"}
        self.image = json.loads(self.cloud(port, "POST", "/image/v2/images", image))["id"]
        self.cloud(port, "PUT", f"/image/v2/images/{self.image}/file", IMAGE)

    def wait_for_cloud(self, port, user="ann", password="ann's password"):
        """The services start once the store has answered for their backups."""

        def signs_in():
            with contextlib.suppress(ConnectionError):
                return cloud_sign_in(port, password, user=user).status == 201

        eventually(signs_in, "the services have started", 60)

    def assert_cloud_is_back(self, port, store_port):
        self.wait_for_cloud(port)
        self.assertIn(f":{store_port}/v1/", catalog(cloud_sign_in(port, PASSWORD))["object-store"])
        # With the token from before the backup.
        self.assertEqual(self.cloud(port, "GET", f"/image/v2/images/{self.image}/file"), IMAGE)
        self.assertIn("Buckets", s3_client(store_port, self.pair["access"], self.pair["secret"]).list_buckets())

    def assert_refused(self, message, file, data, *options):
        done = run("backup", "restore", file, "--data", data, *options)
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn(message, done.stderr)


class ClusterBackupTests(BackupTestCase):
    def test_the_cloud_comes_back_on_another_node(self):
        one, cloud_port, quick = Node(self.scratch, "one"), free_port(), ["--replicate-every", "1"]
        two, three = Node(self.scratch, "two", one), Node(self.scratch, "three", one)
        for node in (one, two, three):
            self.addCleanup(node.kill)
        use_small_rings(one.data)
        one.up("--cloud-port", cloud_port, "--admin-password", PASSWORD, *quick)
        for node in (two, three):
            # With two devices each, the survivors can hold three replicas.
            for name in ("a", "b"):
                (node.data / "devices" / name).mkdir(parents=True)
            node.join(one.token(), *quick)
        self.fill_cloud(cloud_port)
        ringfort("user", "create", "--data", one.data, "old:gone", "--key", "key")
        ringfort("backup", "create", self.backup, "--data", one.data)
        ringfort("user", "delete", "--data", one.data, "old:gone")
        ringfort("user", "create", "--data", two.data, "new:kept", "--key", "key")
        ringfort("rebalance", "status", "--data", one.data, "--watch", "--timeout", "2m", timeout=150)
        eventually(lambda: sign_in(two.port, "old:gone", "key").status == 401, "the removal has spread")
        one.kill()
        shutil.rmtree(one.data)

        self.assert_refused("several nodes", self.backup, self.scratch / "empty")
        self.assert_refused("stop the node", self.backup, two.data)
        ringfort("node", "remove", "--data", two.data, "one", "--force")
        two.stop()
        self.assertFalse(ringfort_json("backup", "restore", self.backup, "--data", two.data)["whole_node"])
        two.again("up", *quick)
        self.assert_cloud_is_back(cloud_port, two.port)
        self.assertEqual([sign_in(two.port, user, "key").status for user in ("old:gone", "new:kept")], [401, 200])
        client = s3_client(three.port, self.pair["access"], self.pair["secret"])

        def accepts_the_pair():
            with contextlib.suppress(client.exceptions.ClientError):
                return client.list_buckets()

        eventually(accepts_the_pair, "the third node finds the identity service")


class DiskTests(BackupTestCase):
    def test_the_disks_outlast_the_data_directory(self):
        disks = [word for name in "abc" for word in ("--device", self.scratch / name)]
        store = Server(self.addCleanup, self.scratch, "--admin-password", PASSWORD, *disks, small_rings=False).start()
        key, data = self.scratch / "recovery.key", ("--data", store.data)
        s3 = s3_client(store.port, "admin:admin", PASSWORD)
        s3.create_bucket(Bucket="photos")
        s3.put_object(Bucket="photos", Key="plain", Body=b"cat")
        s3.put_object(Bucket="photos", Key="secret", Body=b"dog", ServerSideEncryption="AES256")

        def notes():
            return {finding["check"] for finding in ringfort_json("doctor", *data)["findings"]}

        def read(client, name):
            return client.get_object(Bucket="photos", Key=name)["Body"].read()

        def lose_data_directory():
            store.stop()
            shutil.rmtree(store.data)

        eventually(lambda: "recovery-key-unsaved" in notes(), "doctor asks for the key")
        self.assertEqual(run("backup", "key", self.scratch / "a/key", *data).returncode, 1)
        ringfort("backup", "key", key, *data)
        self.assertNotIn("recovery-key-unsaved", notes())
        ringfort("user", "create", "old:gone", "--key", "key", *data)
        ringfort("backup", "create", self.backup, *data)
        ringfort("user", "delete", "old:gone", *data)
        ringfort("policy", "create", "later", *data)

        lose_data_directory()
        self.assertIn("--recovery-key-file", run("up", *data, *disks).stderr)
        self.assertFalse((store.data / "cluster.json").exists())
        ringfort("backup", "restore", self.backup, *data)
        store.restart("--storage-port", 0)
        self.assertEqual(sign_in(store.port, "old:gone", "key").status, 401)
        self.assertIn("later", ringfort("policy", "list", *data).stdout)

        lose_data_directory()
        store.restart("--storage-port", 0, *disks, "--without-recovery-key", "--admin-password", "interim")
        interim = s3_client(store.port, "admin:admin", "interim")
        self.assertEqual(read(interim, "plain"), b"cat")
        with self.assertRaisesRegex(interim.exceptions.ClientError, "key is unavailable"):
            read(interim, "secret")
        interim.put_object(Bucket="photos", Key="meanwhile", Body=b"fox", ServerSideEncryption="AES256")

        store.restart("--storage-port", 0, "--recovery-key-file", key)
        lose_data_directory()
        store.restart("--storage-port", 0, *disks[:2], "--recovery-key-file", key)
        s3 = s3_client(store.port, "admin:admin", PASSWORD)
        self.assertEqual([read(s3, name) for name in ("plain", "secret", "meanwhile")], [b"cat", b"dog", b"fox"])
        self.assertEqual(sign_in(store.port, "admin:admin", "interim").status, 401)

    def test_members_come_back_from_their_disks(self):
        one = Node(self.scratch, "one")
        nodes = one, two, three = one, Node(self.scratch, "two", one), Node(self.scratch, "three", one)
        key, old = self.scratch / "recovery.key", self.scratch / "old"
        disks = {node: ("--device", self.scratch / f"disk-{node.name}") for node in nodes}
        for node in nodes:
            self.addCleanup(node.kill)
        one.up("--admin-password", PASSWORD, "--replicas", 1, *disks[one])
        ringfort("user", "create", "old:gone", "--key", "key", "--data", one.data)
        for node in (two, three):
            node.join(one.token(), *disks[node])
        two.stop()
        shutil.copytree(two.data, old)
        two.again("up")
        s3 = s3_client(one.port, "admin:admin", PASSWORD)
        # Each link to a node that was away is probed once a second, and here that node may have the only replica.
        eventually(lambda: is_served(s3.create_bucket, Bucket="photos"), "the bucket's node is reached")
        secret = {"Bucket": "photos", "Key": "secret", "Body": b"dog", "ServerSideEncryption": "AES256"}
        eventually(lambda: is_served(s3.put_object, **secret), "the object's node is reached")
        ringfort("user", "delete", "old:gone", "--data", two.data)
        ringfort("backup", "key", key, "--data", three.data)

        for node in nodes:
            node.stop()
            shutil.rmtree(node.data)
        old.rename(two.data)
        two.again("up")
        self.assertEqual(sign_in(two.port, "old:gone", "key").status, 401)
        self.assertIn("--recovery-key-file", run("join", "--data", three.data, *disks[three]).stderr)
        three.again("join", "--recovery-key-file", key, *disks[three])
        # Only the third node could say what the restored ones have forgotten.
        change = ("settings", "set", "quoted-etags", "yes", "--data", two.data)
        self.assertIn("no majority", run(*change).stderr)
        one.again("up", "--recovery-key-file", key, *disks[one])
        eventually(lambda: not any((node.data / "vote-hold").exists() for node in nodes), "all nodes vote")
        ringfort(*change)
        for node in nodes:
            s3 = s3_client(node.port, "admin:admin", PASSWORD)
            self.assertEqual(s3.get_object(Bucket="photos", Key="secret")["Body"].read(), b"dog")

        for node in nodes:
            node.stop()
            shutil.rmtree(node.data)
        ports = {node: free_port() for node in nodes}
        moved = [f"--moved-node=127.0.0.1:{port}" for port in ports.values()]
        one.again("up", "--recovery-key-file", key, *disks[one], "--storage-port", ports[one])
        advice = run("doctor", "--json", "--data", one.data).stdout
        self.assertIn("Node one is running, but unreachable", advice)
        self.assertIn("--moved-node", advice)
        one.stop()
        for node in nodes:
            node.again("up", "--recovery-key-file", key, *disks[node], "--storage-port", ports[node], *moved)
        for port in ports.values():
            listing = ("node", "list", "--data", one.data)
            eventually(
                lambda port=port, listing=listing: f":{port} " in run(*listing).stdout, "the map has the address"
            )
        s3 = s3_client(one.port, "admin:admin", PASSWORD)
        self.assertEqual(s3.get_object(Bucket="photos", Key="secret")["Body"].read(), b"dog")


class SingleNodeBackupTests(BackupTestCase):
    def start(self, *options):
        store = Server(self.addCleanup, self.scratch, "--admin-password", PASSWORD, *options)
        self.fill_cloud(store.with_cloud().start().cloud_port)
        return store

    def lose_data_directory(self, store):
        """Everything but the disks."""
        store.kill()
        (store.data / "devices").rename(self.scratch / "disks")
        shutil.rmtree(store.data)
        store.data.mkdir()
        (self.scratch / "disks").rename(store.data / "devices")

    def test_the_cloud_runs_without_the_recovery_key_and_loses_nothing_when_it_is_found(self):
        store = self.start()
        port, key, data = store.cloud_port, self.scratch / "recovery.key", ("--data", store.data)

        def works(pair):
            client = s3_client(store.port, pair["access"], pair["secret"])
            with contextlib.suppress(client.exceptions.ClientError):
                return "Buckets" in client.list_buckets()
            return False

        def new_secret():
            body = {"payload": "text", "payload_content_type": "text/plain"}
            reference = json.loads(self.cloud(port, "POST", "/key-manager/v1/secrets", body))["secret_ref"]
            return f"/key-manager/v1/secrets/{reference.rsplit('/', 1)[1]}/payload"

        def start(password, *options):
            self.wait_for_cloud(store.restart("--storage-port", 0, *options).cloud_port, "admin", password)
            response = cloud_sign_in(port, password)
            self.token = response.headers["X-Subject-Token"]
            return json.loads(response.body)["token"]

        old = new_secret()
        ringfort("backup", "key", key, *data)
        ringfort("cloud", "backup", "create", *data)
        store.stop()
        self.lose_data_directory(store)
        admin = start("interim", "--without-recovery-key", "--admin-password", "interim")
        self.assertEqual(self.cloud(port, "GET", f"/image/v2/images/{self.image}/file"), IMAGE)
        self.assertFalse(works(self.pair))
        self.assertEqual(cloud_sign_in(port, "ann's password", user="ann").status, 401)
        self.assertIn(b"recovery key", call(port, "GET", old, None, {"X-Auth-Token": self.token}).body)
        path = f"/v3/users/{admin['user']['id']}/credentials/OS-EC2"
        pair = json.loads(self.cloud(port, "POST", path, {"tenant_id": admin["project"]["id"]}))["credential"]
        new = new_secret()

        start(PASSWORD, "--recovery-key-file", key)
        self.assertEqual(cloud_sign_in(port, "interim").status, 401)
        self.assertEqual(cloud_sign_in(port, "ann's password", user="ann").status, 201)
        self.assertEqual([self.cloud(port, "GET", one) for one in (old, new)], [b"text", b"text"])
        self.assertEqual([works(self.pair), works(pair)], [True, True])
        self.assertEqual(list(store.data.glob("cloud/restored-*")), [])

    def test_a_lost_data_directory_is_recreated(self):
        store = self.start()
        s3 = s3_client(store.port, "admin:admin", PASSWORD)
        s3.create_bucket(Bucket="photos")
        ringfort("settings", "set", "--data", store.data, "read-only.accounts", "archive")
        command = [BINARY, "backup", "create", "-", "--data", store.data]
        archive = subprocess.run(command, capture_output=True, check=True).stdout
        s3.put_object(Bucket="photos", Key="after the backup", Body=b"cat")
        self.lose_data_directory(store)
        command = [BINARY, "backup", "restore", "-", "--data", store.data]
        subprocess.run(command, input=archive, capture_output=True, check=True)
        store.restart()
        self.assert_cloud_is_back(store.cloud_port, store.port)
        self.assertEqual(s3.get_object(Bucket="photos", Key="after the backup")["Body"].read(), b"cat")
        self.assertIn("archive  (set)", ringfort("settings", "--data", store.data).stdout)

    def test_a_node_that_lost_its_disks_too_works_again(self):
        store = self.start("--replicate-every", 1)
        ringfort("backup", "create", self.backup, "--data", store.data)
        store.kill()
        shutil.rmtree(store.data)
        ringfort("backup", "restore", self.backup, "--data", store.data)
        store.restart("--replicate-every", 1)
        self.wait_for_cloud(store.cloud_port)
        client = Client(store.port, "admin:admin", PASSWORD)
        self.addCleanup(client.close)
        eventually(lambda: client("PUT", "/c").status < 300 and client("PUT", "/c/o", b"x").status == 201, "a write")
        eventually(lambda: client("GET", "/c/o").body == b"x" and client("GET", "/c/none").status == 404, "reads")

    def test_any_database_is_copied_as_of_one_moment(self):
        store, is_done = self.start(), threading.Event()
        database = sqlite3.connect(store.data / "cloud/future.db", isolation_level=None, check_same_thread=False)
        self.addCleanup(database.close)
        database.executescript("PRAGMA journal_mode = WAL; CREATE TABLE a (n); CREATE TABLE b (n)")
        transaction = "BEGIN; INSERT INTO a VALUES (zeroblob(9000)); INSERT INTO b VALUES (1); COMMIT"
        database.executescript(transaction)

        def write():
            while not is_done.wait(0.002):
                database.executescript(transaction)

        writer = threading.Thread(target=write)
        writer.start()
        try:
            ringfort("backup", "create", self.backup, "--data", store.data)
        finally:
            is_done.set()
            writer.join()
        self.assertEqual(self.backup.stat().st_mode & 0o777, 0o600)
        unpack = "mkdir out && tar -xf backup.tar -C out && cd out && sha256sum --quiet -c SHA256SUMS"
        subprocess.run(unpack, shell=True, cwd=self.scratch, check=True)
        with contextlib.closing(sqlite3.connect(self.scratch / "out/cloud/future.db")) as copy:
            self.assertEqual(copy.execute("PRAGMA integrity_check").fetchall(), [("ok",)])
            a, b = copy.execute("SELECT (SELECT count(*) FROM a), (SELECT count(*) FROM b)").fetchone()
        self.assertEqual(a, b)
        self.assertGreater(a, 0)

    def test_refusals_change_nothing(self):
        store = self.start()
        store.stop()
        ringfort("backup", "create", self.backup, "--data", store.data)
        self.assertIn("--force", run("backup", "create", self.backup, "--data", store.data).stderr)
        whole, bad, target = self.backup.read_bytes(), self.scratch / "bad.tar", self.scratch / "target"
        outside = io.BytesIO()
        with tarfile.open(fileobj=outside, mode="w", format=tarfile.USTAR_FORMAT) as archive:
            archive.addfile(tarfile.TarInfo("../../../outside"))
        for content, message in [
            (whole[: len(whole) // 2], "truncated"),
            (whole.replace(b'"hash_prefix"', b'"hash_prefiy"'), "checksums do not match"),
            (b"text" * 1000, "not a Ringfort backup"),
            (outside.getvalue(), "not a Ringfort backup"),
        ]:
            bad.write_bytes(content)
            self.assert_refused(message, bad, target)
            self.assertEqual({path.name for path in target.rglob("*")}, {".backup", "ringfort.lock"})
        self.assertFalse((self.scratch / "outside").exists())
        ringfort("user", "create", "--data", target, "other:cluster")
        self.assert_refused("another cluster", self.backup, target, "--force")
        self.assert_refused("already has service data", self.backup, store.data)
        self.assert_refused("no PostgreSQL dump", self.backup, store.data, "--force", "--keep-database")
        volume = store.data / "cloud/volumes/kept.qcow2"
        volume.parent.mkdir(exist_ok=True)
        volume.write_text("not in the backup")
        previous = ringfort_json("backup", "restore", self.backup, "--data", store.data, "--force")["previous_cloud"]
        self.assertEqual(volume.read_text(), "not in the backup")
        self.assertTrue((self.scratch / previous / "identity.db").exists())
        self.assert_cloud_is_back(store.restart().cloud_port, store.port)

    def test_postgresql(self):
        server = PostgreSQL()
        self.addCleanup(server.remove)
        first, second = server.start().make_database(), server.make_database()
        store = self.start("--cloud-database", server.url(first))
        ringfort("backup", "create", self.backup, "--data", store.data)
        self.lose_data_directory(store)
        self.assert_refused("--keep-database", self.backup, store.data)
        ringfort("backup", "restore", self.backup, "--data", store.data, "--keep-database")
        self.assert_cloud_is_back(store.restart().cloud_port, store.port)

        store.kill()
        server.sql(f"DROP DATABASE {first} WITH (FORCE)", "postgres")
        options = ["--force", "--cloud-database", server.url(second)]
        self.assert_refused("no service data", self.backup, store.data, *options, "--keep-database")
        ringfort("backup", "restore", self.backup, "--data", store.data, *options)
        self.assert_cloud_is_back(store.restart().cloud_port, store.port)
        self.cloud(store.cloud_port, "POST", "/v3/users", {"user": {"name": "bob"}})
