"""Settings where there are several proxies."""
# run.py: level=ci part=cluster

import json
import unittest

import requests
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from harness.cluster import Cluster
from harness.ringfort import call, ringfort, ringfort_json
from harness.nodes import JoinTestCase


class ClusterSettingsTests(JoinTestCase):
    def test_all_nodes_go_by_them(self):
        self.grow("two", "three")
        self.agree()
        clients = [node.client() for node in self.nodes]
        for client in clients:
            self.addCleanup(client.close)
        self.assertEqual(clients[0]("PUT", "/c").status, 201)

        def statuses(name):
            return [client("PUT", f"/c/{name}", b"x").status for client in clients]

        # Nobody has to wait: who has the answer of the command may count on it.
        ringfort("settings", "set", "--data", self.nodes[1].data, "read-only", "yes")
        self.assertEqual(statuses("a"), [405] * 3)
        ringfort("settings", "unset", "--data", self.nodes[2].data, "read-only")
        self.assertEqual(statuses("b"), [201] * 3)

        # Each gives a third of what the cluster allows.
        ringfort("settings", "set", "--data", self.nodes[0].data, "rate-limit.longest-wait", "0")
        ringfort("settings", "set", "--data", self.nodes[0].data, "rate-limit.container", "0:0.3")
        self.assertEqual([statuses(f"c{n}") for n in range(2)], [[201] * 3, [498] * 3])
        ringfort("settings", "unset", "--data", self.nodes[0].data, "rate-limit.container")

        # A node that was away goes by what was set meanwhile, before it lets anybody in.
        self.nodes[2].kill()
        done = ringfort("settings", "set", "--data", self.nodes[0].data, "read-only", "yes")
        self.assertIn("not received the change yet: three", done.stdout)
        self.nodes[2].again("up")
        late = self.nodes[2].client()
        self.addCleanup(late.close)
        self.assertEqual(late("PUT", "/c/d", b"x").status, 405)
        settings = ringfort_json("settings", "--data", self.nodes[2].data)["settings"]
        self.assertEqual(
            [s["name"] for s in settings if s["set"]],
            ["read-only", "rate-limit.longest-wait", "swift.enforce-policies"],
        )

    def test_a_listener_gets_the_events_of_all_nodes_until_one_is_lost(self):
        self.grow("two", "three")
        self.agree()
        clients = [node.client() for node in self.nodes]
        for client in clients:
            self.addCleanup(client.close)
        self.assertEqual(clients[0]("PUT", "/watched").status, 201)
        facts = self.nodes[0].credentials()
        request = AWSRequest("GET", f"{facts['AWS_ENDPOINT_URL']}/watched?events=s3%3AObjectCreated%3A%2A")
        key = Credentials(facts["AWS_ACCESS_KEY_ID"], facts["AWS_SECRET_ACCESS_KEY"])
        S3SigV4Auth(key, "s3", "us-east-1").add_auth(request)
        with requests.get(request.url, headers=dict(request.headers), stream=True, timeout=60) as response:
            self.assertEqual(response.status_code, 200)
            records = (
                record for line in response.iter_lines(None) if line for record in json.loads(line)["Records"] or []
            )
            for number, client in enumerate(clients):
                self.assertEqual(client("PUT", f"/watched/{number}", b"x").status, 201)
                self.assertEqual(next(records)["s3"]["object"]["key"], str(number))
            self.nodes[2].kill()
            self.assertRaises(requests.exceptions.ChunkedEncodingError, next, records)


class ProxyTests(unittest.TestCase):
    """Processes without a cluster map."""

    def test_a_proxy_takes_them_at_its_start(self):
        cluster = Cluster(proxies=2)
        self.addCleanup(cluster.remove)
        cluster.proxies[1].arguments += ["--setting", "read-only=yes", "--setting", "name-check.forbidden=<="]
        cluster.proxy.arguments += ["--process-number", "700"]
        cluster.start()
        client = cluster.client()
        self.addCleanup(client.close)
        self.assertEqual(client("PUT", "/c").status, 201)
        headers = {"X-Auth-Token": client.token}
        refused = call(cluster.proxies[1].port, "PUT", f"{client.account}/c/a", b"x", headers)
        self.assertEqual(refused.status, 405)
        info = json.loads(call(cluster.proxies[1].port, "GET", "/info").body)
        self.assertEqual(info["name_check"]["forbidden_chars"], "<=")
        # A version's id ends with the low bits of its timestamp.
        client("PUT", "/versions", b"", {"X-Versions-Enabled": "true"})
        version = client("PUT", "/versions/a", b"x").headers["X-Object-Version-Id"]
        self.assertEqual(int(version.split("_")[1], 16) >> 3, 700)
        cluster.proxy.stop()
        for setting, problem in [
            ("read-only=x", "yes or no"),
            ("nothing=1", "no setting nothing"),
            ("x", "NAME=VALUE"),
        ]:
            done = ringfort("proxy", "--data", cluster.proxies[0].data, "--setting", setting, check=False)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(problem, done.stderr)


if __name__ == "__main__":
    unittest.main()
