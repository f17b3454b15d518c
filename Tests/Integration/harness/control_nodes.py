"""A cloud on its own PostgreSQL, of processes on this machine with simulated guests. Call `isolation.enter()` first."""

import json
import subprocess

from harness import ringfort as program
from harness.compute_api import SIMULATED_HOST, ComputeAPI
from harness.nodes import JoinTestCase
from harness.ringfort import free_port, ringfort_json

# A node that joins waits for its copy of the database.
program.START_SECONDS = 240


def database_url(node):
    return json.loads((node.data / "member.json").read_text()).get("cloud_database")


class ControlTestCase(JoinTestCase):
    def prepare(self, first):
        self.options = self.cloud_options(first, 0)

    def cloud_options(self, node, number):
        # Unlike a kill, this ends etcd and PostgreSQL.
        self.addCleanup(node.stop)
        node.prefix, node.cloud_port = SIMULATED_HOST, free_port()
        return ["--cloud-port", node.cloud_port, "--host-name", node.name, "--storage-port", 6200 + 10 * number]

    def add(self, name, *options):
        node = self.node(name)
        node.places = node.places[:-2]
        options = (*self.cloud_options(node, len(self.nodes)), *options)
        self.nodes.append(node.join(self.nodes[0].token("--role", "proxy"), *options))
        return node

    def node(self, name):
        node = super().node(name)
        if name == "one":
            node.places = node.places[:-2]
        return node

    def api(self, node):
        return ComputeAPI(node, node.cloud_port, password=self.nodes[0].credentials()["ST_KEY"])

    def sql(self, statement):
        command = ["psql", "-XAt", database_url(self.nodes[0]), "-c", statement]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()

    def control(self, *words, node=None):
        return ringfort_json("control", *words, "--data", (node or self.nodes[0]).data)

    def roles(self, *words, node=None):
        return {member["name"]: member["role"] for member in self.control(*words, node=node)["members"]}
