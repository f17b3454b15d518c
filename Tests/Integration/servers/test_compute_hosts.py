"""Servers on two simulated hosts: migration, evacuation and takeover."""
# run.py: level=ci part=cloud

import json

from harness import isolation
from harness import ringfort as program
from harness.broker import Broker
from harness.compute_api import DEADLINE_SECONDS, HOST, SIMULATED_HOST, ComputeAPI
from harness.nodes import JoinTestCase
from harness.postgresql import PostgreSQL
from harness.ringfort import free_port, ringfort
from harness.waiting import eventually

# A node that joins waits for PostgreSQL to be created.
program.START_SECONDS = 240
TINY = {"VCPU": 1, "MEMORY_MB": 512}


def setUpModule():
    # The control plane's ports are fixed by the storage port.
    isolation.enter()


class TwoHosts:
    def serve(self, node, *options):
        node.stop()
        node.prefix, port = SIMULATED_HOST, free_port()
        node.up("--cloud-port", port, "--host-name", node.name, *options)
        return ComputeAPI(node, port, password=self.first.credentials()["ST_KEY"])

    def assert_on(self, host, server, volume):
        self.assertEqual((self.api.server(server)[HOST], self.api.claims(server)), (host, {host: TINY}))
        for disk in (volume, self.api.local_disks(server)[0]["id"]):
            self.assertEqual([one["host_name"] for one in self.api.volume(disk)["attachments"]], [host])
        for migration in self.api("GET", f"os-migrations?instance_uuid={server}")["migrations"]:
            self.assertEqual(self.api.claims(migration["uuid"]), {})

    # One test, because starting the cluster costs more than all the steps.
    def move_servers(self, volume):
        disk = {"source_type": "volume", "destination_type": "volume", "uuid": volume}
        server = self.api.boot(self.image, host="two", block_device_mapping_v2=[disk])
        self.assert_on("two", server, volume)
        self.check_migrations(server, volume)
        self.check_groups()
        self.check_evacuation(server, volume)
        return server

    def check_migrations(self, server, volume):
        self.assertEqual(self.api.do(server, "migrate", "VERIFY_RESIZE")[HOST], "one")
        self.other_api.do(server, "revertResize")
        self.assert_on("two", server, volume)
        self.api.do(server, "migrate", "VERIFY_RESIZE")
        self.api.do(server, "confirmResize")
        self.assert_on("one", server, volume)
        self.other_api.do(server, "os-migrateLive", host=None, block_migration="auto")
        self.assert_on("two", server, volume)
        migrations = self.api("GET", f"os-migrations?instance_uuid={server}")["migrations"]
        self.assertEqual([one["status"] for one in migrations], ["completed", "confirmed", "reverted"])
        for host, *options in (("one", "--restart"), ("two", "--to", "two")):
            moved = ringfort("server", "migrate", server, *options, "--json", "--data", self.first.data)
            self.assertEqual([json.loads(moved.stdout)[key] for key in ("host", "status")], [host, "ACTIVE"])

    def check_groups(self):
        group = self.api("POST", "os-server-groups", {"server_group": {"name": "g", "policy": "anti-affinity"}})
        hints = {"group": group["server_group"]["id"]}
        servers = [api.launch(self.image, hints=hints) for api in (self.api, self.other_api, self.api)]
        hosts = {self.api.settle(server, None)[HOST]: server for server in servers}
        self.assertEqual(set(hosts), {"one", "two", None})
        self.api.do(hosts["one"], "os-migrateLive", result="Error", host=None, block_migration="auto")
        self.assertIn("anti-affinity", self.api.actions(hosts["one"])[0]["message"])

    def check_evacuation(self, server, volume):
        self.assertEqual(self.api.status("POST", f"servers/{server}/action", {"evacuate": {}}), 400)
        doomed = self.api.boot(self.image, host="two")
        # The node dies with a job of its own in hand, which the other one takes over.
        adopted = self.other_api.launch(self.image, host="one")
        self.second.kill()
        (service,) = self.api("GET", "os-services?host=two")["services"]
        self.api("PUT", f"os-services/{service['id']}", {"forced_down": True})
        self.api("POST", f"servers/{server}/action", {"evacuate": {}}, version="2.95")
        self.api.settle(server, "SHUTOFF")
        self.api.do(server, "os-start")
        self.assert_on("one", server, volume)
        self.api.remove(doomed)
        self.assertEqual((self.api.claims(doomed), self.api.local_disks(doomed)), ({}, []))
        self.api.settle(adopted)
        self.second.start()

        def removed():
            lines = [line for line in self.second.tail(1000).splitlines() if "no longer belongs" in line]
            return all(any(stale in line for line in lines) for stale in (server, doomed))

        eventually(removed, "the host removes its stale guests", DEADLINE_SECONDS)


class OwnControlPlaneTests(TwoHosts, JoinTestCase):
    def test_a_cloud_of_one_node_grows_and_its_servers_move_without_a_broker(self):
        self.first, self.second = self.nodes[0], self.node("two")
        # Unlike a kill, this ends etcd and PostgreSQL.
        self.addCleanup(self.first.stop)
        self.api = self.serve(self.first, "--storage-port", 6200)
        self.image, volume = self.api.public_image(), self.api.new_volume()
        # Neither an operator's own file nor a database whose creation was interrupted is in the way.
        (self.first.data / "cloud/identity-old.db").touch()
        (self.first.data / "control/postgresql/data/base").mkdir(parents=True)
        self.second.join(self.first.token("--role", "proxy"))
        self.other_api = self.serve(self.second)
        self.move_servers(volume)
        self.assertEqual(self.first.status()["cloud_facts"]["database_primary"], "one")
        self.first.stop()
        with self.assertRaisesRegex(AssertionError, "in the cluster's own PostgreSQL"):
            self.first.up("--cloud-database", "sqlite")


class SiteServicesTests(TwoHosts, JoinTestCase):
    def test_servers_move_on_the_sites_database_while_its_broker_is_down(self):
        database = PostgreSQL()
        self.addCleanup(database.remove)
        database.start()
        self.broker = Broker(self.scratch, free_port())
        self.addCleanup(self.broker.stop)
        self.first, self.second = self.nodes[0], self.node("two")
        ringfort("settings", "set", "--data", self.first.data, "cloud.broker", self.broker.url)
        self.second.join(self.first.token("--role", "proxy"))
        url = database.url(database.make_database())
        self.api, self.other_api = (self.serve(node, "--cloud-database", url) for node in (self.first, self.second))
        self.image = self.api.public_image()
        self.broker.stop()
        server = self.move_servers(self.api.new_volume())
        self.broker.start()
        self.check_events(server)
        self.check_commands_on_request(server)

    def check_commands_on_request(self, server):
        def has_queue():
            return self.broker.run("get", "--queue", "compute-agent.one").returncode != 1

        self.assertFalse(has_queue())
        ringfort("settings", "set", "--data", self.first.data, "cloud.broker-commands", "yes")
        eventually(has_queue, "the host takes commands at the broker")

        def has_called_through_broker():
            self.other_api.do(server, "pause", "PAUSED")
            self.other_api.do(server, "unpause")
            # A node declares the queue for replies with its first command.
            return "reply_" in self.broker.control("list_queues", "name")

        eventually(has_called_through_broker, "a command goes through the broker", DEADLINE_SECONDS)

    def check_events(self, server):
        seen = []

        def has_arrived():
            while "compute.instance.evacuate.end" not in seen and (envelope := self.broker.take("notifications.info")):
                event = json.loads(envelope["oslo.message"])
                if event["payload"].get("instance_id") == server and event["event_type"].startswith("compute"):
                    seen.append(event["event_type"])
            return "compute.instance.evacuate.end" in seen

        eventually(has_arrived, "the events arrive", DEADLINE_SECONDS)
        self.assertLessEqual({"compute.instance.create.end", "compute.instance.resize.confirm.end"}, set(seen))
