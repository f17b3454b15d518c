"""Replication to another site from a cluster whose nodes fail."""
# run.py: level=ci part=s3

import os
from unittest import mock

from harness.nodes import JoinTestCase
from harness.operating import use_small_rings
from harness.remotes import Site, add_remote, client, contents, metric, replicate, rule, versioned
from harness.ringfort import ringfort, ringfort_json
from harness.s3 import Bucket
from harness.waiting import eventually


class TakeoverTests(JoinTestCase):
    options = ["--replicate-every", "1"]

    def prepare(self, first):
        use_small_rings(first.data)

    def test_another_node_takes_over(self):
        self.grow("two", "three")
        ringfort("rebalance", "status", "--data", self.nodes[0].data, "--watch", "--timeout", "2m", timeout=150)
        there, facts = Site(self.addCleanup), self.nodes[0].credentials()
        clients = {
            node: client(node.port, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]) for node in self.nodes
        }
        bucket, copy = versioned(clients[self.nodes[0]], "photos"), versioned(there.s3, "photos")
        add_remote(self.nodes[0], "other", there)
        replicate(bucket, rule("other", "photos"))
        for number in range(30):
            clients[self.nodes[number % 3]].put_object(Bucket="photos", Key=f"o{number % 5}", Body=b"%d" % number)
        worker = eventually(
            lambda: [n for n in self.nodes if metric(n, "backlog", "other") is not None], "a node works"
        )[0]
        worker.kill()
        bucket = Bucket(next(s3 for node, s3 in clients.items() if node is not worker), "photos")
        for number in range(30, 40):
            bucket.put_object(Key=f"o{number % 5}", Body=b"%d" % number)
        eventually(lambda: contents(copy) == contents(bucket), "another node sends the rest", 90, pause=2)
        worker.again("up", *self.options)
        bucket.put_object(Key="o0", Body=b"last")
        eventually(lambda: contents(copy) == contents(bucket), "the first node is back", 90, pause=2)


class ShardTests(JoinTestCase):
    options = ["--replicate-every", "1"]

    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, RINGFORT_TEST_SHARD_ROWS="8"))
        super().setUp()

    def prepare(self, first):
        use_small_rings(first.data)

    def test_several_nodes_send_a_bucket_that_splits_meanwhile(self):
        self.grow("two", "three")
        ringfort("rebalance", "status", "--data", self.nodes[0].data, "--watch", "--timeout", "2m", timeout=150)
        facts = self.nodes[0].credentials()
        clients = [client(node.port, facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"]) for node in self.nodes]
        there = Site(self.addCleanup)
        bucket, copy = versioned(clients[0], "photos"), versioned(there.s3, "photos")
        for number in range(0, 120, 10):
            bucket.put_object(Key=f"o{number:03}", Body=b"existing")
        add_remote(self.nodes[0], "other", there)
        replicate(bucket, rule("other", "photos", ExistingObjectReplication={"Status": "Enabled"}))
        for number in range(150):
            clients[number % 3].put_object(Bucket="photos", Key=f"o{number * 7 % 120:03}", Body=b"%d" % number)
        bucket.delete_object(Key="o001")

        def states():
            reports = ringfort_json("replication", "status", "--data", self.nodes[1].data)["destinations"]
            return [(report["backlog"], report["scanning"]) for report in reports]

        eventually(states, "the destination is reported", 20)
        eventually(lambda: states() == [(0, False)], "every shard is sent", 150, pause=2)
        self.assertEqual(contents(copy), contents(bucket))
        self.assertGreater(sum(metric(node, "backlog", "other") is not None for node in self.nodes), 1)
