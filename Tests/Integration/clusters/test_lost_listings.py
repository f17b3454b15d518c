"""Most disks are lost at once, before and after the listings have as many replicas as the objects."""
# run.py: level=ci part=cluster

import concurrent.futures
import itertools
import json
import shutil
import threading

import botocore.auth
import botocore.awsrequest
import requests
from botocore.exceptions import ClientError
from harness.barriers import run_workers
from harness.nodes import JoinTestCase, make_builders
from harness.ringfort import ringfort, ringfort_json
from harness.s3 import connect
from harness.waiting import eventually

SHARD_ROWS = ("env", "RINGFORT_TEST_SHARD_ROWS=8")
KEYS = [f"{number:02}" for number in range(12)]


class LostListingTests(JoinTestCase):
    options = ["--replicate-every", "1"]

    def node(self, name):
        node = super().node(name)
        node.prefix = SHARD_ROWS
        return node

    def prepare(self, first):
        make_builders(first.data)

    def command(self, *words, **options):
        return ringfort(*words, "--data", self.nodes[0].data, **options)

    def report(self, *words):
        return ringfort_json(*words, "--data", self.nodes[0].data)

    def settle(self):
        self.command("rebalance", "status", "--watch", "--timeout", 120, timeout=130)

    def s3(self, node):
        client = connect(node, retries={"total_max_attempts": 1})
        self.addCleanup(client.close)
        return client

    def holders(self, path):
        """The devices of a bucket's or an account's own table."""
        data = self.nodes[0].data
        identity = json.loads((data / "cluster.json").read_text())
        ring = data / ("container.ring.gz" if "/" in path else "account.ring.gz")
        salt = f"--prefix={identity['hash_prefix']}", f"--suffix={identity['hash_suffix']}"
        return {device["device"] for device in ringfort_json("ring", "lookup", ring, path, *salt)[0]["primaries"]}

    def lost_buckets(self):
        findings = json.loads(self.command("doctor", "--json", check=False).stdout)["findings"]
        return {one["subjects"][0]["id"]: one for one in findings if one["check"] == "listing-lost"}

    @staticmethod
    def listing(s3, bucket):
        """`None` for a 503."""
        try:
            found = s3.list_object_versions(Bucket=bucket)
        except ClientError as error:
            if error.response["ResponseMetadata"]["HTTPStatusCode"] != 503:
                raise
            return None
        rows = found.get("Versions", []) + found.get("DeleteMarkers", [])
        return sorted((row["Key"], row["VersionId"], row["IsLatest"], row.get("ETag")) for row in rows)

    @staticmethod
    def fill(s3, bucket, is_versioned):
        s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket=is_versioned)
        for key in KEYS[1:]:
            s3.put_object(Bucket=bucket, Key=key, Body=key)
        upload = {"Bucket": bucket, "Key": KEYS[0]}
        upload["UploadId"] = s3.create_multipart_upload(**upload)["UploadId"]
        part = {"PartNumber": 1, "ETag": s3.upload_part(**upload, PartNumber=1, Body=KEYS[0])["ETag"]}
        s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": [part]})
        if is_versioned:
            s3.put_object_legal_hold(Bucket=bucket, Key=KEYS[0], LegalHold={"Status": "ON"})
        s3.delete_object(Bucket=bucket, Key=KEYS[-1])

    def lose_disks(self, survivor):
        node = self.nodes[0]
        self.assertEqual(node.stop(), 0)
        for device in (node.data / "devices").iterdir():
            if device.name != survivor:
                shutil.rmtree(device)
                device.mkdir()
                (device / "new-disk").touch()
        node.start()

    def test_listings_gain_replicas_and_survive_what_their_objects_do(self):
        node = self.nodes[0]
        s3 = self.s3(node)
        s3.create_bucket(Bucket="plain")
        self.command("rebalance", "pause")
        fifth = node.data / "devices" / "d5"
        fifth.mkdir()
        self.command("device", "add", fifth)
        self.assertEqual(self.command("policy", "create", "precious", "--replicas", 5, "--default").stderr, "")
        buckets = [f"bucket-{number}" for number in range(3)]
        for bucket in buckets:
            self.fill(s3, bucket, is_versioned=False)
        before = {bucket: self.listing(s3, bucket) for bucket in buckets}
        survivor = min({f"d{number}" for number in range(1, 6)} - self.holders(f"AUTH_admin/{buckets[0]}"))

        self.command("rebalance", "resume")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            settled = pool.submit(self.settle)
            # These objects come to have fewer replicas than their listing.
            for number in itertools.count():
                is_last = settled.done()
                etag = s3.put_object(Bucket="plain", Key="key", Body=str(number))["ETag"]
                self.assertEqual(self.listing(s3, "plain"), [("key", "null", True, etag)])
                if is_last:
                    break
            settled.result()
        self.assertEqual(len(self.holders("AUTH_admin")), 5)
        self.assertNotIn("weak-listings", self.command("doctor", "--json", check=False).stdout)

        self.lose_disks(survivor)
        self.settle()
        s3 = self.s3(node)
        self.assertEqual({bucket: self.listing(s3, bucket) for bucket in buckets}, before)
        self.assertEqual([one["Name"] for one in s3.list_buckets()["Buckets"]], [*buckets, "plain"])

        removed = self.command("device", "remove", "one/d5", "--force")
        self.assertIn("get 4 of the 5 replicas", removed.stderr)
        self.command("device", "remove", "one/d4", "--force")
        eventually(lambda: len(self.holders("AUTH_admin")) == 3, "the rings have changed")
        eventually(lambda: {bucket: self.listing(s3, bucket) for bucket in buckets} == before, "the listings are whole")

    def test_lost_tables_are_errors_until_they_are_repaired(self):
        node = self.nodes[0]
        # That keeps the listings at three replicas.
        self.command("rebalance", "pause")
        self.command("policy", "create", "precious", "--replicas", 4, "--default")
        # The account survives. Of the buckets' own tables two do not, and a quarter of all other tables is lost too.
        survivor = min(self.holders("AUTH_admin"))
        names = (f"bucket-{number}" for number in itertools.count())
        doomed = list(
            itertools.islice((name for name in names if survivor not in self.holders(f"AUTH_admin/{name}")), 2)
        )
        buckets = doomed + list(itertools.islice(names, 4))
        s3, swift = self.s3(node), node.client()
        self.addCleanup(swift.close)
        for index, bucket in enumerate(buckets):
            self.fill(s3, bucket, is_versioned=index % 2 == 0)
        before = {bucket: self.listing(s3, bucket) for bucket in buckets}

        def counts():
            return {row["name"]: row["count"] for row in json.loads(swift("GET", "?format=json").body)}

        # While the replicators are paused, rows that left a closed range count twice.
        eventually(lambda: all(counts().get(name, 0) >= len(KEYS) - 1 for name in buckets), "the account has counts")
        self.assertEqual(self.lost_buckets(), {})
        self.assertIn("Listings have 3 of 4 replicas", self.command("status").stdout)
        swift.close()
        self.lose_disks(survivor)
        self.command("rebalance", "resume")
        self.settle()

        s3 = self.s3(node)
        failing = {bucket for bucket in buckets if self.listing(s3, bucket) is None}
        self.assertLessEqual(set(doomed), failing)
        for bucket in set(buckets) - failing:
            self.assertEqual(self.listing(s3, bucket), before[bucket])
        self.assertEqual(swift("PUT", f"/{doomed[0]}").status, 503)
        self.assertEqual(self.command("doctor", check=False).returncode, 1)
        lost = self.lost_buckets()
        for bucket in failing:
            self.assertIn(f"ringfort bucket repair AUTH_admin/{bucket}", lost[f"AUTH_admin/{bucket}"]["fix"])

        (repaired,) = self.report("bucket", "repair", doomed[0])["buckets"]
        self.assertEqual((repaired["bucket"], repaired["objects"]), (f"AUTH_admin/{doomed[0]}", len(KEYS) - 1))
        self.assertIn("table", repaired["lost"])
        self.assertIsNone(self.listing(s3, doomed[1]))
        self.command("bucket", "repair", "--all")
        self.assertEqual(self.lost_buckets(), {})
        for bucket in buckets:
            self.assertEqual(self.listing(s3, bucket), before[bucket], bucket)
            for key in KEYS[:-1]:
                self.assertEqual(s3.get_object(Bucket=bucket, Key=key)["Body"].read(), key.encode())
        with self.assertRaisesRegex(ClientError, "AccessDenied"):
            s3.delete_object(Bucket=doomed[0], Key=KEYS[0], VersionId=before[doomed[0]][0][1])
        eventually(lambda: counts() == dict.fromkeys(buckets, len(KEYS) - 1), "the account has the counts again")

    def send(self, s3, method, path, headers=None):
        request = botocore.awsrequest.AWSRequest(method, f"{s3.meta.endpoint_url}/{path}", headers=headers)
        botocore.auth.S3SigV4Auth(s3._get_credentials(), "s3", "us-east-1").add_auth(request)
        response = requests.request(method, request.url, headers=dict(request.headers), timeout=60)
        self.assertLess(response.status_code, 300, response.text)

    def test_snapshots_and_forks_outlive_their_tables(self):
        node = self.nodes[0]
        self.command("rebalance", "pause")
        self.command("policy", "create", "precious", "--replicas", 4, "--default")
        survivor = min(self.holders("AUTH_admin"))
        names = (f"bucket-{number}" for number in itertools.count())
        parent, fork = itertools.islice((one for one in names if survivor not in self.holders(f"AUTH_admin/{one}")), 2)
        s3 = self.s3(node)
        s3.create_bucket(Bucket=parent)
        s3.put_bucket_versioning(Bucket=parent, VersioningConfiguration={"Status": "Enabled"})
        self.fill(s3, parent, is_versioned=False)
        self.send(s3, "PUT", f"{parent}?snapshots&name=one")
        self.send(
            s3, "PUT", fork, {"X-Tigris-Fork-Source-Bucket": parent, "X-Tigris-Fork-Source-Bucket-Snapshot": "one"}
        )
        for key, version, *_ in self.listing(s3, parent)[:4]:
            s3.delete_object(Bucket=parent, Key=key, VersionId=version)
        s3.put_object_tagging(Bucket=fork, Key=KEYS[0], Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        s3.delete_object(Bucket=fork, Key=KEYS[1], VersionId=self.listing(s3, fork)[1][1])
        s3.put_object(Bucket=fork, Key=KEYS[2], Body="new")

        def kept_after_pass(path, *workers):
            """A pass leaves out the ranges that are being split, and these listings split after a few rows."""
            run_workers(node, *workers, "snapshots")
            return [one["name"] for one in self.report("verify", path)["objects"] if "\0\0k" in one["name"]]

        part = f"AUTH_admin/{parent}/\0\0k\0\0p"
        eventually(
            lambda: any(name.startswith(part) for name in kept_after_pass(f"admin/{fork}/{KEYS[0]}", "upload-sweeper")),
            "the part of the fork's object is only among the parent's kept records",
        )

        def contents(bucket):
            versions = [row for row in self.listing(s3, bucket) if row[3]]
            return [
                (*row, s3.get_object(Bucket=bucket, Key=row[0], VersionId=row[1])["Body"].read()) for row in versions
            ]

        before = {bucket: contents(bucket) for bucket in (parent, f"{parent}--at-one", fork)}
        self.assertEqual([len(rows) for rows in before.values()], [8, 12, 12])
        self.lose_disks(survivor)
        self.command("rebalance", "resume")
        self.settle()

        repaired = {one["bucket"]: one for one in self.report("bucket", "repair", "--all")["buckets"]}
        self.assertEqual(repaired[f"AUTH_admin/{parent}"]["snapshots"], ["one"])
        s3 = self.s3(node)
        run_workers(node, "upload-sweeper", "snapshots")
        self.assertEqual({bucket: contents(bucket) for bucket in before}, before)
        self.command("verify", "admin")

        self.send(s3, "DELETE", f"{parent}?snapshots&name=one")
        eventually(lambda: not kept_after_pass("admin", "bucket-fill"), "the kept records are removed")
        self.assertEqual(contents(fork), before[fork])

    def test_doctor_names_copies_whose_shared_body_is_lost(self):
        s3 = self.s3(self.nodes[0])
        s3.create_bucket(Bucket="copies")
        s3.put_object(Bucket="copies", Key="source", Body=bytes(1 << 20))
        holders = self.report("object", "where", "admin/copies/source")["primaries"]
        (survivor,) = {f"d{number}" for number in range(1, 5)} - {one["device"]["device"] for one in holders}
        for key in KEYS:
            s3.copy_object(Bucket="copies", Key=key, CopySource="copies/source")
        self.lose_disks(survivor)
        self.settle()
        self.command("bucket", "repair", "--all", check=False)
        left = [key for key, *_ in self.listing(self.s3(self.nodes[0]), "copies")]
        findings = json.loads(self.command("doctor", "--json", check=False).stdout)["findings"]
        (missing,) = [one["message"] for one in findings if one["check"] == "objects-missing"]
        self.assertIn(f"at least {len(left)} of", missing)
        self.assertIn(left[0], missing)

    def test_a_repair_on_several_nodes_keeps_what_clients_write_and_delete_meanwhile(self):
        self.grow("two")
        self.settle()
        s3, stop = self.s3(self.nodes[1]), threading.Event()
        s3.create_bucket(Bucket="busy")

        def churn():
            for number in itertools.count():
                s3.put_object(Bucket="busy", Key=f"{number:05}")
                s3.delete_object(Bucket="busy", Key=f"{max(0, number - 10):05}")
                if number > 10 and stop.is_set():
                    return [f"{kept:05}" for kept in range(number - 9, number + 1)]

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writer = pool.submit(churn)
            try:
                for name in ("busy", "admin/busy", "AUTH_admin/busy"):
                    self.assertEqual([one["lost"] for one in self.report("bucket", "repair", name)["buckets"]], [[]])
            finally:
                stop.set()
            kept = writer.result()
        self.assertEqual([row[0] for row in self.listing(s3, "busy")], kept)

        for words, message in (
            (["missing"], "there is no bucket missing"),
            ([], "either a bucket's name or --all"),
            (["busy", "--all"], "either a bucket's name or --all"),
            (["admin/busy/key"], "is not BUCKET or ACCOUNT/BUCKET"),
        ):
            refused = self.command("bucket", "repair", *words, check=False)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(message, refused.stderr)
        self.nodes[1].kill()
        self.assertIn("bring it back", self.command("bucket", "repair", "busy", check=False).stderr)
