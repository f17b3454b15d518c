"""`workers run` and `rebalance wait`, on nodes whose workers would not run by themselves for an hour."""
# run.py: level=ci part=cluster

import unittest

from harness.barriers import run_workers, sync_replicas
from harness.cloud import Cloud
from harness.nodes import JoinTestCase
from harness.ringfort import Store, free_port, ringfort, ringfort_json
from harness.s3 import Bucket, connect

RARELY = ["--replicate-every", "3600"]


def refusal(node, *words):
    done = ringfort(*words, "--data", node.data, check=False)
    assert done.returncode != 0, done.stdout
    return done.stderr


class WorkerTests(unittest.TestCase):
    def setUp(self):
        self.store = Store()
        self.addCleanup(self.store.remove)
        self.store.arguments += RARELY
        self.store.start()

    def bucket_with_rule(self, **actions):
        bucket = Bucket(connect(self.store), "bucket")
        self.addCleanup(bucket.client.close)
        bucket.create_bucket()
        bucket.put_object(Key="first", Body=bytes(200_000))
        rule = {"Status": "Enabled", "Filter": {"Prefix": ""}, **actions}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [rule]})
        return bucket

    def test_every_pass_sees_what_came_before_the_command(self):
        bucket = self.bucket_with_rule(Expiration={"Date": "2020-01-01T00:00:00Z"})
        for key in ("second", "third"):
            bucket.put_object(Key=key)
            run_workers(self.store, "lifecycle")
            self.assertNotIn("Contents", bucket.list_objects_v2())

    def test_every_worker_but_the_compactors_can_be_run(self):
        names = [worker["name"] for worker in ringfort_json("workers", "--data", self.store.data)["workers"]]
        names = [name for name in names if not name.startswith("compactor-")]
        self.assertGreater(len(names), 10)
        result = ringfort_json("workers", "run", *names, "--wait", "--timeout", 50, "--data", self.store.data)
        self.assertEqual((result["workers"], len(result["nodes"]), result["finished"]), (names, 1, True))
        self.assertIn("cannot be started", refusal(self.store, "workers", "run", "compactor-d1"))

    def test_a_pass_that_meets_an_error_fails(self):
        ringfort("policy", "create", "cold", "--data", self.store.data)
        self.bucket_with_rule(Transitions=[{"Date": "2020-01-01T00:00:00Z", "StorageClass": "COLD"}])
        ringfort("policy", "set", "cold", "--rename", "other", "--data", self.store.data)
        self.assertRegex(refusal(self.store, "workers", "run", "lifecycle", "--wait"), "pass failed.*cannot move to")

    def test_a_slow_pass_outlasts_the_timeout(self):
        self.bucket_with_rule(Expiration={"Days": 1})
        ringfort("workers", "pace", "auditor", 1, "--data", self.store.data)
        self.assertIn("not ended in time", refusal(self.store, "workers", "run", "auditor", "--wait", "--timeout", 0.2))
        self.assertIn("Started", ringfort("workers", "run", "auditor", "--data", self.store.data).stdout)

    def test_refusals(self):
        ringfort("workers", "pause", "updater", "--data", self.store.data)
        for words, reason in (
            (("workers", "run", "nobody", "--wait"), "there is no worker nobody"),
            (("workers", "run", "updater", "--wait"), "is paused"),
            (("workers", "run", "expirer", "--node", "nowhere"), "there is no node nowhere"),
            (("workers", "run", "expirer", "--timeout", 1), "is for --wait"),
            (("rebalance", "wait"), "is paused"),
            (("rebalance", "wait", "--timeout", 0), "above 0"),
        ):
            self.assertIn(reason, refusal(self.store, *words), words)


class CloudTests(unittest.TestCase):
    def test_periodic_tasks_and_health_checks_run_on_request(self):
        cloud = Cloud().start()
        self.addCleanup(cloud.remove)
        run_workers(cloud, "stack-sweeper")
        for verb, is_reported in ("pause", True), ("resume", False):
            ringfort("workers", verb, "stack-sweeper", "--data", cloud.data)
            run_workers(cloud, "health-refresh")
            report = ringfort("doctor", "--data", cloud.data, check=False).stdout
            self.assertEqual("stack-sweeper is paused" in report, is_reported, report)


class ReplicaTests(JoinTestCase):
    options = RARELY

    def test_nodes_without_a_worker_are_skipped(self):
        self.grow("two")
        one, two = self.nodes
        self.assertEqual(two.stop(), 0)
        two.again("up", *self.options, "--cloud-port", free_port())
        self.agree()
        done = ringfort("workers", "run", "health-refresh", "--all", "--wait", "--data", one.data)
        self.assertIn(f"Skipping {one.name}, which has no worker health-refresh.", done.stderr)
        self.assertIn("there is no worker nobody", refusal(one, "workers", "run", "nobody", "--all"))

    def test_a_node_that_was_down_gets_what_it_has_missed(self):
        self.grow("two", "three")
        one, _, three = self.nodes
        self.agree()
        sync_replicas(one)
        client = one.client()
        self.addCleanup(client.close)
        three.kill()
        self.assertEqual(client("PUT", "/c").status, 201)
        names = [f"o{number:02}" for number in range(20)]
        for name in names:
            self.assertEqual(client("PUT", f"/c/{name}", b"x").status, 201)
        self.assertIn("three does not respond", refusal(one, "rebalance", "wait"))
        self.assertIn("could not be synchronized", refusal(one, "workers", "run", "object-replicator", "--wait"))

        three.again("up", *self.options)
        sync_replicas(one)
        sums = ringfort_json("verify", "AUTH_admin/c", "--data", one.data)["sums"]
        self.assertEqual((sums["copies"], sums["ok"]), (60, 60))
        rows = dict.fromkeys((node.name for node in self.nodes), 0)
        for device in one.status()["devices"]:
            rows[device["node"]] += device["rows"]
        self.assertEqual(len(set(rows.values())), 1, rows)


if __name__ == "__main__":
    unittest.main()
