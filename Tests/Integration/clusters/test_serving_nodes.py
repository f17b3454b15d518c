"""`ringfort migrate --serve` into a store of three nodes."""
# run.py: level=ci part=cluster

import random
import unittest

from botocore.exceptions import ClientError
from harness import s3
from harness.barriers import run_workers
from harness.nodes import JoinTestCase
from harness.operating import run
from harness.ringfort import Store, ringfort

OLD = {"a": b"a", "b": b"b", "c": b"c", "dir/large": random.Random(1).randbytes(1 << 20)}


class ServingTests(JoinTestCase):
    def connect(self, store):
        client = s3.connect(store)
        self.addCleanup(client.close)
        return s3.Bucket(client, "files")

    def migrate(self):
        keys = self.source.credentials()
        variables = {"MINIO_ROOT_USER": keys["AWS_ACCESS_KEY_ID"], "MINIO_ROOT_PASSWORD": keys["AWS_SECRET_ACCESS_KEY"]}
        words = (keys["AWS_ENDPOINT_URL"], "--serve", "--data", self.nodes[0].data)
        done = run("migrate", *words, HOME=self.scratch, **variables)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def fills(self, verb):
        for node in self.nodes:
            ringfort("workers", verb, "bucket-fill", "--data", node.data)

    def assert_shown(self, buckets, expected):
        for bucket in buckets:
            keys = [row["Key"] for row in bucket.list_objects_v2()["Contents"]]
            self.assertEqual(keys, sorted(expected))
            self.assertEqual([key for key in keys if bucket.get_object(Key=key)["Body"].read() != expected[key]], [])

    def test_every_node_serves_the_source_and_the_others_changes(self):
        self.source = Store()
        self.addCleanup(self.source.remove)
        old = self.connect(self.source.start())
        old.create_bucket()
        for key, body in OLD.items():
            old.put_object(Key=key, Body=body)
        self.grow("two", "three")
        ringfort("rebalance", "status", "--watch", "--timeout=150", "--data", self.nodes[0].data, timeout=160)
        self.fills("pause")
        self.migrate()
        one, two, three = buckets = [self.connect(node) for node in self.nodes]
        self.assert_shown(buckets, OLD)

        self.nodes[2].kill()
        one.delete_object(Key="a")
        two.put_object(Key="b", Body=b"newer")
        with self.assertRaisesRegex(ClientError, "PreconditionFailed"):
            two.put_object(Key="c", Body=b"", IfNoneMatch="*")
        self.nodes[2].again("up")
        changed = {key: body for key, body in OLD.items() if key != "a"} | {"b": b"newer"}
        self.assert_shown(buckets, changed)

        self.fills("resume")
        run_workers(self.nodes[0], "bucket-fill", everywhere=True)
        self.assertIn("No bucket needs the source any more", self.migrate())
        self.source.kill()
        self.nodes[0].kill()
        self.assert_shown([two, three], changed)


if __name__ == "__main__":
    unittest.main()
