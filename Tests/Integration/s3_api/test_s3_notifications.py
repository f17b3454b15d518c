"""Events of buckets: a webhook hears of what clients do, through both APIs, also when it was away."""
# run.py: level=ci part=s3

import datetime
import http.server
import json
import subprocess
import threading
import unittest

from botocore.exceptions import ClientError
from harness import minio
from harness.broker import Broker
from harness.mode import IS_FULL
from harness.ringfort import free_port, ringfort, ringfort_json
from harness.s3 import S3TestCase
from harness.waiting import eventually


class Webhook(http.server.ThreadingHTTPServer):
    """Keeps what it is sent about one bucket. Events outlive their bucket, so those of an earlier test may arrive."""

    daemon_threads = True

    def __init__(self, bucket, port=0):
        self.bucket = bucket
        self.records, self.tests, self.status, self.tokens = [], [], 200, set()
        super().__init__(("127.0.0.1", port), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        document = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        status = self.server.status
        if any(record["s3"]["object"]["key"] == "unwanted" for record in document.get("Records", [])):
            status = 400
        if status == 200:
            self.server.tokens.add(self.headers["Authorization"])
            if "Records" in document:
                self.server.records += [r for r in document["Records"] if r["s3"]["bucket"]["name"] == self.server.bucket]
            else:
                self.server.tests.append(document)
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class NotificationTests(S3TestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.store.stop()
        cls.store.arguments += ["--replicate-every", "1"]
        cls.store.start()

    def setUp(self):
        super().setUp()
        self.hook = Webhook(self.name)
        self.addCleanup(lambda: self.hook.close())
        url = f"http://127.0.0.1:{self.hook.server_port}/hook?to=us"
        ringfort("settings", "set", "--data", self.store.data, "notifications.targets", f"hook={url} token=s3cret")

    def subscribe(self, *events, kind="Topic", target="hook", **rule):
        service = {"Topic": "sns", "Queue": "sqs", "LambdaFunction": "lambda"}[kind]
        rule.update(Events=list(events))
        rule[f"{kind}Arn"] = f"arn:aws:{service}:us-east-1:AUTH_{self.account}:{target}"
        self.bucket.put_bucket_notification_configuration(NotificationConfiguration={f"{kind}Configurations": [rule]})

    def names(self):
        return [(record["eventName"], record["s3"]["object"]["key"]) for record in self.hook.records]

    def assertTold(self, *names):
        eventually(lambda: len(self.hook.records) >= len(names), f"{names} are told, and not only {self.names()}")
        self.assertEqual(sorted(self.names()), sorted(names))

    def test_what_clients_do_is_told(self):
        self.subscribe("s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectTagging:*", "s3:ObjectAcl:Put")
        self.assertEqual([test["Event"] for test in self.hook.tests], ["s3:TestEvent"])
        etag = self.put("a b/ü", b"12345")["ETag"]
        self.bucket.copy_object(Key="copy", CopySource={"Bucket": self.name, "Key": "a b/ü"})
        upload = self.bucket.create_multipart_upload(Key="parts")["UploadId"]
        part = self.bucket.upload_part(Key="parts", UploadId=upload, PartNumber=1, Body=b"123")["ETag"]
        parts = {"Parts": [{"PartNumber": 1, "ETag": part}]}
        whole = self.bucket.complete_multipart_upload(Key="parts", UploadId=upload, MultipartUpload=parts)["ETag"]
        self.bucket.put_object_tagging(Key="copy", Tagging={"TagSet": [{"Key": "k", "Value": "v"}]})
        self.bucket.put_object_acl(Key="copy", ACL="public-read")
        self.bucket.delete_objects(Delete={"Objects": [{"Key": "copy"}, {"Key": "none"}]})
        # The other API works on the same objects.
        self.client("PUT", f"/{self.name}/swift", b"1")
        self.client("DELETE", f"/{self.name}/swift")
        self.assertTold(
            ("ObjectCreated:Put", "a+b/%C3%BC"),
            ("ObjectCreated:Copy", "copy"),
            ("ObjectCreated:CompleteMultipartUpload", "parts"),
            ("ObjectTagging:Put", "copy"),
            ("ObjectAcl:Put", "copy"),
            ("ObjectRemoved:Delete", "copy"),
            ("ObjectCreated:Put", "swift"),
            ("ObjectRemoved:Delete", "swift"),
        )
        self.assertEqual(self.hook.tokens, {"Bearer s3cret"})
        record = next(record for record in self.hook.records if record["s3"]["object"]["key"] == "a+b/%C3%BC")
        self.assertEqual(record["s3"]["object"]["size"], 5)
        self.assertEqual(f'"{record["s3"]["object"]["eTag"]}"', etag)
        self.assertEqual(record["s3"]["bucket"]["arn"], f"arn:aws:s3:::{self.name}")
        self.assertEqual(record["requestParameters"]["sourceIPAddress"], "127.0.0.1")
        record = next(record for record in self.hook.records if record["s3"]["object"]["key"] == "parts")
        self.assertEqual((f'"{record["s3"]["object"]["eTag"]}"', record["s3"]["object"]["size"]), (whole, 3))
        # Nobody sees the events themselves, and they keep nobody from deleting the bucket.
        self.assertEqual(self.keys(), ["a b/ü", "parts"])
        # Replicas may differ for a moment, while events are being removed.
        count = lambda: self.client("HEAD", f"/{self.name}").headers["X-Container-Object-Count"]
        eventually(lambda: count() == "2", "only objects count")

    def test_versions(self):
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.subscribe("s3:ObjectCreated:*", "s3:ObjectRemoved:*", kind="Queue")
        version = self.put("o")["VersionId"]
        mark = self.bucket.delete_object(Key="o")["VersionId"]
        self.bucket.delete_object(Key="o", VersionId=version)
        self.assertTold(("ObjectCreated:Put", "o"), ("ObjectRemoved:DeleteMarkerCreated", "o"), ("ObjectRemoved:Delete", "o"))
        told = {record["eventName"]: record["s3"]["object"]["versionId"] for record in self.hook.records}
        self.assertEqual(set(told.values()), {version, mark})
        self.assertEqual(told["ObjectRemoved:DeleteMarkerCreated"], mark)

    def test_filters(self):
        rules = [{"Name": "prefix", "Value": "in/"}, {"Name": "suffix", "Value": ".jpg"}]
        self.subscribe("s3:ObjectCreated:Put", kind="LambdaFunction", Filter={"Key": {"FilterRules": rules}})
        for key in ("in/a.png", "a.jpg", "in/a.jpg"):
            self.put(key)
        self.bucket.delete_object(Key="in/a.jpg")
        self.assertTold(("ObjectCreated:Put", "in/a.jpg"))
        shown = self.bucket.get_bucket_notification_configuration()["LambdaFunctionConfigurations"][0]
        self.assertEqual(shown["Filter"]["Key"]["FilterRules"], rules)
        self.bucket.put_bucket_notification_configuration(NotificationConfiguration={})
        self.assertNotIn("LambdaFunctionConfigurations", self.bucket.get_bucket_notification_configuration())
        self.put("in/b.jpg")
        self.assertEqual(len(self.hook.records), 1)

    def test_who_was_away_hears_of_it_later(self):
        self.subscribe("s3:ObjectCreated:*")
        self.hook.status = 500
        # One that is refused keeps none of the others.
        self.put("unwanted")
        for number in range(20):
            self.put(f"{number}")
        self.assertEqual(self.hook.records, [])
        worker = lambda: next(
            worker
            for worker in ringfort_json("workers", "list", "--all", "--data", self.store.data)["workers"]
            if worker["name"] == "notifications"
        )
        eventually(lambda: "the response status is 500" in (worker()["last_error"] or ""), "the worker tells why", seconds=90)
        # The process has nothing in memory that would be missing.
        self.store.kill()
        self.store.start()
        self.hook.status = 200
        eventually(lambda: len({key for _, key in self.names()}) == 20, "all of them arrive", seconds=90)
        self.assertEqual(self.hook.tokens, {"Bearer s3cret"})

    @unittest.skipUnless(minio.CLIENT, "needs mc")
    def test_a_start_script_with_mc(self):
        facts, home = self.store.credentials(), self.store.scratch
        program, bucket = [minio.CLIENT, "--config-dir", home / "mc"], f"local/{self.name}"

        def mc(*words):
            done = subprocess.run([*program, *words], capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout

        access = [facts[f"AWS_{name}"] for name in ("ENDPOINT_URL", "ACCESS_KEY_ID", "SECRET_ACCESS_KEY")]
        mc("alias", "set", "local", *access)
        mc("alias", "set", "old", *access, "--api", "s3v2")
        mc("ls", f"old/{self.name}")
        mc("mb", "--ignore-existing", bucket)
        mc("version", "enable", bucket)
        mc("anonymous", "set", "download", bucket)
        self.assertIn("download", mc("anonymous", "get", bucket))
        mc("event", "add", bucket, "arn:minio:sqs::hook:webhook", "--prefix", "a")
        for _ in range(4):
            self.put("a", Tagging="color=red", Metadata={"size": "small"})
        self.put("b")
        self.assertEqual(mc("find", bucket, "--tags", "color=red").split(), [f"{bucket}/a"])
        self.assertEqual(mc("find", bucket, "--metadata", "X-Amz-Meta-Size=small").split(), [f"{bucket}/a"])
        self.get("a")
        eventually(lambda: ("s3:ObjectAccessed:Get", "a") in self.names(), "the read is reported")
        mc("ilm", "rule", "add", "--noncurrent-expire-newer", "1", "--expire-delete-marker", bucket)
        eventually(lambda: len(self.bucket.list_object_versions(Prefix="a")["Versions"]) == 2, "one old version stays")

        copy = home / "mirror"
        copy.mkdir()
        with subprocess.Popen([*program, "mirror", "--watch", bucket, copy], stdout=subprocess.DEVNULL) as mirror:
            try:
                eventually((copy / "b").exists, "the listing is copied")

                def is_copied():
                    self.put("c d")
                    return (copy / "c d").exists()

                # mc does not say when it has begun to listen.
                eventually(is_copied, "a new object is copied")
                self.bucket.delete_object(Key="b")
                eventually(lambda: not (copy / "b").exists(), "a deletion is followed")
            finally:
                mirror.kill()
        mc("rb", "--force", bucket)
        self.assertRefused("NoSuchBucket", self.bucket.list_objects_v2)

    def test_what_goes_by_rules(self):
        self.put("old")
        self.subscribe("s3:LifecycleExpiration:*", "s3:ObjectRemoved:*")
        expiration = {"Date": datetime.datetime(2020, 1, 1)}
        rules = [{"ID": "old", "Filter": {"Prefix": ""}, "Status": "Enabled", "Expiration": expiration}]
        self.bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": rules})
        self.assertTold(("LifecycleExpiration:Delete", "old"))
        self.assertEqual(self.hook.records[0]["userIdentity"]["principalId"], "s3.amazonaws.com")

    def test_expiry_through_x_delete_at(self):
        self.subscribe("s3:LifecycleExpiration:*", "s3:ObjectRemoved:*")
        self.assertEqual(self.client("PUT", f"{self.container}/brief", b"x", {"X-Delete-After": "1"}).status, 201)
        self.assertTold(("LifecycleExpiration:Delete", "brief"))
        eventually(lambda: "Contents" not in self.bucket.list_objects_v2(), "the object is unlisted")

    def test_what_is_refused(self):
        refuse = lambda code, *events, **options: self.assertRefused(code, lambda: self.subscribe(*events, **options))
        refuse("InvalidArgument", "s3:ObjectCreated:*", target="unknown")
        refuse("InvalidArgument", "s3:Nothing")
        refuse("NotImplemented", "s3:ObjectRestore:Post")
        self.hook.status = 403
        refuse("InvalidArgument", "s3:ObjectCreated:*")
        configuration = self.bucket.get_bucket_notification_configuration()
        self.assertNotIn("TopicConfigurations", configuration)

    def test_a_message_broker_hears_of_it_also_after_it_was_away(self):
        broker = Broker(self.store.scratch, free_port())
        self.addCleanup(broker.stop)
        target = f"mq={broker.url} key=events"
        ringfort("settings", "set", "--data", self.store.data, "notifications.targets", target)
        # No queue takes it yet: that is said at once, and not lost.
        with self.assertRaises(ClientError) as refused:
            self.subscribe("s3:ObjectCreated:*", target="mq")
        self.assertIn("no queue takes it", str(refused.exception.response))
        self.assertEqual(broker.run("declare-queue", "--queue", "events", "--durable").returncode, 0)
        self.subscribe("s3:ObjectCreated:*", target="mq")
        self.assertEqual(broker.take("events")["Event"], "s3:TestEvent")

        def told():
            message = broker.take("events")
            return message and message["Records"][0]["s3"]["object"]["key"]

        self.put("first")
        self.assertEqual(eventually(told, "the broker hears of it"), "first")
        # Starting a broker takes long.
        if not IS_FULL:
            return
        broker.stop()
        self.put("second")
        broker.start()
        # A broker that is killed may forget a queue of its last seconds, and bring back what was taken.
        self.assertEqual(broker.run("declare-queue", "--queue", "events", "--durable").returncode, 0)
        eventually(lambda: told() == "second", "what waited arrives", 60)


if __name__ == "__main__":
    unittest.main()
