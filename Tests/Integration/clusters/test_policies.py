"""Storage policies: containers keep their objects in rings of their own, through the real client and commands."""
# run.py: level=ci part=cluster

import contextlib
import json
import os
import shutil
import subprocess
import time
import unittest

from harness.barriers import sync_replicas
from harness.mode import assert_faster
from harness.operating import Server, scratch_directory, sourced, use_small_rings
from harness.ringfort import CLIENT, Client, Store, StoreTestCase, call, ringfort, ringfort_json
from harness.nodes import JoinTestCase
from harness.waiting import eventually


class PolicyTests(StoreTestCase):
    uses_admin_account = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.policy("create", "everywhere", "--replicas", 4, "--alias", "gold")

    @classmethod
    def policy(cls, action, *arguments):
        return ringfort_json("policy", action, "--data", cls.store.data, *arguments)

    def copies(self, name):
        sync_replicas(self.store)
        where = ringfort_json("object", "where", "--data", self.store.data, name)
        return [place["holds"]["state"] for place in where["primaries"]]

    def make(self, name, **headers):
        names = {"policy": "X-Storage-Policy"}
        return self.client("PUT", name, headers={names[key]: value for key, value in headers.items()})

    def test_a_container_keeps_its_objects_as_its_policy_says(self):
        self.assertEqual(self.make("/many", policy="EVERYWHERE").status, 201)
        for container, copies in (("/many", 4), (self.container, 3)):
            for name, size in (("small", 100), ("large", 3 << 20)):
                body = os.urandom(size)
                self.assertEqual(self.client("PUT", f"{container}/{name}", body).status, 201)
                self.assertEqual(self.client("GET", f"{container}/{name}").body, body)
                self.assertEqual(self.copies(f"AUTH_admin{container}/{name}"), ["live"] * copies)
            self.assertEqual(self.client.names(container), ["large", "small"])
        head = self.client("HEAD", "/many")
        self.assertEqual(head.headers["X-Storage-Policy"], "everywhere")
        done = ringfort("verify", "AUTH_admin/many", "--data", self.store.data, "--json")
        self.assertEqual(json.loads(done.stdout)["sums"]["copies"], 8)
        self.assertEqual(self.client("DELETE", "/many/small").status, 204)
        self.assertEqual(self.client.names("/many"), ["large"])

    def test_copies_go_from_one_policy_to_another(self):
        self.assertEqual(self.make("/target", policy="gold").status, 201)
        self.assertEqual(self.client("PUT", f"{self.container}/o", b"text").status, 201)
        answer = self.client("COPY", f"{self.container}/o", headers={"Destination": "target/o"})
        self.assertEqual(answer.status, 201)
        self.assertEqual(self.copies("AUTH_admin/target/o"), ["live"] * 4)
        self.assertEqual(self.client("GET", "/target/o").body, b"text")

    def test_a_container_has_one_policy_for_good(self):
        self.assertEqual(self.make("/fixed", policy="gold").status, 201)
        self.assertEqual(self.make("/fixed", policy="policy-0").status, 409)
        self.assertEqual(self.make("/fixed", policy="gold").status, 202)
        self.assertEqual(self.make("/fixed").status, 202)
        self.assertEqual(self.client("HEAD", "/fixed").headers["X-Storage-Policy"], "everywhere")
        answer = self.make("/unknown", policy="silver")
        self.assertEqual((answer.status, b"Invalid X-Storage-Policy" in answer.body), (400, True))
        self.assertEqual(self.client("HEAD", "/unknown").status, 404)

    def test_a_new_container_of_the_same_name_may_have_another(self):
        self.assertEqual(self.make("/again", policy="gold").status, 201)
        self.assertEqual(self.client("PUT", "/again/o", b"old").status, 201)
        self.assertEqual(self.client("DELETE", "/again/o").status, 204)
        self.assertEqual(self.client("DELETE", "/again").status, 204)
        self.assertEqual(self.make("/again").status, 201)
        self.assertEqual(self.client("HEAD", "/again").headers["X-Storage-Policy"], "Policy-0")
        self.assertEqual(self.client("PUT", "/again/o", b"new").status, 201)
        self.assertEqual(self.copies("AUTH_admin/again/o"), ["live"] * 3)

    def test_the_real_client_sees_them(self):
        facts = self.store.credentials()
        environment = {**os.environ, **facts}
        self.make("/seen", policy="gold")

        def swift(*arguments):
            return subprocess.run(
                [CLIENT, *arguments], env=environment, capture_output=True, text=True, check=True
            ).stdout

        self.assertIn("everywhere", swift("capabilities"))
        self.assertIn("everywhere", swift("stat", "seen"))
        info = json.loads(call(self.store.port, "GET", "/info").body)["swift"]["policies"]
        self.assertEqual([policy["name"] for policy in info], ["Policy-0", "everywhere"])
        self.assertIn("gold", info[1]["aliases"])

    def test_defaults_and_closed_policies(self):
        self.addCleanup(self.policy, "set", "Policy-0", "--default")
        self.policy("create", "closed")
        self.policy("set", "everywhere", "--default")
        self.policy("set", "closed", "--deprecated")
        self.assertEqual(self.make("/by-default").status, 201)
        self.assertEqual(self.client("HEAD", "/by-default").headers["X-Storage-Policy"], "everywhere")
        self.assertEqual(self.client("HEAD", self.container).headers["X-Storage-Policy"], "Policy-0")
        self.assertEqual(self.make("/late", policy="closed").status, 400)
        listed = self.policy("list")["policies"]
        self.assertEqual([(p["name"], p["replicas"]) for p in listed][:2], [("Policy-0", 3), ("everywhere", 4)])
        self.assertEqual([p["name"] for p in listed if p["default"]], ["everywhere"])
        refused = ringfort("policy", "set", "--data", self.store.data, "everywhere", "--deprecated", check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("default", refused.stderr)


class FoundingTests(unittest.TestCase):
    def test_a_new_store_begins_with_the_policies_that_it_is_given(self):
        store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--policy", "standard", "--policy", "archive"]
        store.start()
        client = store.client()
        self.assertEqual(client("PUT", "/c").status, 201)
        self.assertEqual(client("HEAD", "/c").headers["X-Storage-Policy"], "standard")
        self.assertEqual(client("PUT", "/a", headers={"X-Storage-Policy": "archive"}).status, 201)
        self.assertEqual(client("PUT", "/a/o", b"text").status, 201)
        self.assertEqual(store.stop(), 0)
        store.start()
        client = store.client()
        self.assertEqual(client("GET", "/a/o").body, b"text")
        self.assertEqual(client("HEAD", "/a").headers["X-Storage-Policy"], "archive")


class RaisedReplicaTests(unittest.TestCase):
    def test_one_replica_becomes_two_while_the_store_serves(self):
        scratch = scratch_directory(self.addCleanup)
        store = Server(self.addCleanup, scratch, "--replicas", 1, "--devices", 1, small_rings=False).start()
        data, created = ("--data", store.data), []

        def connect():
            key = sourced(store.data / "credentials.env")["ST_KEY"]
            return contextlib.closing(Client(store.port, "admin:admin", key))

        def use():
            with connect() as client:
                self.assertEqual(client("POST", "/c", headers={"X-Container-Meta-A": "b"}).status, 204)
                created.append(f"{len(created):04}")
                for name, status in ((created[-1], 201), (created[0], 412)):
                    self.assertEqual(client("PUT", f"/c/{name}", name, {"If-None-Match": "*"}).status, status)
                self.assertEqual(client.names("/c"), created)
                self.assertEqual(client("GET", "/c/0000").body, b"0000")
            return {note["check"] for note in ringfort_json("status", *data)["notes"]}

        with connect() as client:
            self.assertEqual(client("PUT", "/c").status, 201)
        self.assertIn("single-replica", use())
        self.assertIn("add devices", ringfort("policy", "set", "Policy-0", "--replicas", 2, *data).stderr)
        ringfort("device", "add", scratch / "second", *data)
        eventually(lambda: "raising-replicas" not in use(), "both replicas are complete", 60)
        self.assertEqual(ringfort_json("verify", "AUTH_admin/c", *data)["sums"]["copies"], 2 * len(created))

        # With its replicators paused, an emptied device stays in the state of a new replica.
        for worker in ("object-replicator", "table-replicator"):
            ringfort("workers", "pause", worker, *data)
        store.stop()
        shutil.rmtree(scratch / "second")
        (scratch / "second").mkdir()
        store.restart("--replicas", 1, "--devices", 1)
        self.assertIn("backfilling", use())


class ClusterPolicyTests(JoinTestCase):
    def prepare(self, first):
        use_small_rings(first.data)

    def grow_and_settle(self):
        """With as many devices on each node, each has one replica of everything."""
        for name in ("two", "three"):
            paths = [argument for n in range(4) for argument in ("--device", self.scratch / f"{name}-disks/d{n}")]
            self.nodes.append(self.node(name).join(self.nodes[0].token(), *paths))
        self.agree()
        self.settle()

    def settle(self):
        """A failure names what the cluster is waiting for."""
        ringfort("rebalance", "status", "--data", self.nodes[0].data, "--watch", "--timeout", 60, timeout=70)

    def test_all_nodes_know_them_and_data_moves_in_all_rings(self):
        one = self.nodes[0]
        ringfort("policy", "create", "--data", one.data, "second", "--replicas", 2)
        client = one.client()
        self.assertEqual(client("PUT", "/c", headers={"X-Storage-Policy": "second"}).status, 201)
        names = [f"o{number:02}" for number in range(40)]
        for name in names:
            self.assertEqual(client("PUT", f"/c/{name}", name.encode()).status, 201)
        self.grow_and_settle()
        other = self.nodes[1].client()
        self.assertEqual(other.names("/c"), names)
        for name in names:
            self.assertEqual(other("GET", f"/c/{name}").body, name.encode())
        sums = json.loads(ringfort("verify", "AUTH_admin/c", "--data", one.data, "--json").stdout)["sums"]
        self.assertEqual((sums["copies"], sums["ok"]), (80, 80))

    def test_a_replica_that_lacks_a_container_does_not_change_its_policy(self):
        one, policy = self.nodes[0], {"X-Storage-Policy": "second"}
        ringfort("policy", "create", "--data", one.data, "second")
        self.grow_and_settle()
        self.nodes[2].kill()
        client = one.client()
        names = [f"/c{number}" for number in range(8)]
        for name in names:
            self.assertEqual(client("PUT", name, headers=policy).status, 201)
            self.assertEqual(client("PUT", f"{name}/o", b"text").status, 201)
        self.nodes[2].again("up", *self.options)
        # As `swift upload` does before each upload.
        clients = [node.client() for node in self.nodes]
        for name in names:
            self.assertEqual(clients[2]("PUT", name).status, 202)
        for client in clients:
            for name in names:
                self.assertEqual(client("HEAD", name).headers["X-Storage-Policy"], "second")
                self.assertEqual(client("GET", f"{name}/o").body, b"text")

    def test_an_eventual_policy_goes_on_without_a_majority(self):
        one = self.nodes[0]
        ringfort("policy", "create", "--data", one.data, "loose", "--consistency", "eventual")
        self.grow_and_settle()
        client = one.client()
        self.assertEqual(client("PUT", "/loose", headers={"X-Storage-Policy": "loose"}).status, 201)
        self.assertEqual(client("PUT", "/strong").status, 201)
        for node in self.nodes[1:]:
            node.kill()
        # What the proxy remembers of the containers is forgotten, and the node starts alone.
        one.kill()
        one.again("up", *self.options)
        client = one.client()
        sizes = (10, 100_000, 3 << 20)
        bodies = {f"o{size}-{number}": os.urandom(size) for size in sizes for number in range(5)}
        for name, body in bodies.items():
            self.assertEqual(client("PUT", f"/loose/{name}", body).status, 201, name)
            answer = client("GET", f"/loose/{name}")
            self.assertEqual((answer.status, answer.body == body), (200, True), name)
        self.assertEqual(client("HEAD", "/loose").status, 204)
        gone = sorted(bodies)[0]
        self.assertEqual(client("DELETE", f"/loose/{gone}").status, 204)
        self.assertEqual(client("GET", f"/loose/{gone}").status, 404)
        began = time.monotonic()
        self.assertEqual(client("PUT", "/strong/o", b"text").status, 503)
        self.assertEqual(client("GET", "/strong/o").status, 503)
        self.assertEqual(client("GET", "/strong").status, 503)
        assert_faster(time.monotonic() - began, 6)

        # Afterwards all nodes have it.
        for node in self.nodes[1:]:
            node.again("up", *self.options)
        names = sorted(set(bodies) - {gone})
        other = self.nodes[2].client()
        sync_replicas(one)
        self.assertEqual(other.names("/loose"), names)
        sums = ringfort_json("verify", "AUTH_admin/loose", "--data", one.data)["sums"]
        self.assertEqual((sums["copies"], sums["ok"]), (3 * len(names),) * 2)
        for name in names:
            self.assertEqual(other("GET", f"/loose/{name}").body, bodies[name], name)


if __name__ == "__main__":
    unittest.main()
