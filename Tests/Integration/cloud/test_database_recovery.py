"""Database instances come back from a lost site with their addresses and their certificate authority."""
# run.py: level=test-all part=cloud

import contextlib
import pathlib
import subprocess
import tempfile
import unittest

from harness import isolation, ringfort
from harness.compute_api import ComputeAPI
from harness.database_api import SECURE, Agents, DatabaseAPI
from harness.network_hosts import EXTERNAL_NETWORK
from harness.waiting import eventually
from orchestration.test_stack_servers import SimulatedHypervisor


def setUpModule():
    isolation.enter()
    ringfort.START_SECONDS = 240


class LostSiteTests(unittest.TestCase):
    def start(self, folder):
        """Returns what ends the cloud."""
        self.store = store = SimulatedHypervisor("--external-network", EXTERNAL_NETWORK)
        stack = self.enterContext(contextlib.ExitStack())
        stack.callback(store.remove)
        store.start()
        self.agents = Agents(store)
        stack.callback(self.agents.close)
        self.admin = DatabaseAPI(ComputeAPI(store, store.cloud_port))
        self.admin.register(SECURE, default=True)
        eventually(lambda: self.admin.cloud("GET", "os-hypervisors")["hypervisors"], "the host has registered")
        target = ("--folder", folder / "target", "--key-file", folder / "key", "--default")
        ringfort.ringfort("volume", "backup-target", "add", "far", *target, "--data", store.data)
        return stack.close

    def reserved(self):
        return [port["fixed_ips"][0]["ip_address"] for port in self.admin.cloud.ports("name=database-endpoint")]

    def test_addresses_are_kept_for_the_instances_that_have_backups(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "target").mkdir()
        lose = self.start(folder)
        user = DatabaseAPI(self.admin.cloud.new_user())
        network, public = user.cloud.network(), user("GET", "/networking/v2.0/networks?name=public")["networks"][0]
        router = user.cloud.neutron("router", external_gateway_info={"network_id": public["id"]})["id"]
        (subnet,) = user("GET", f"/networking/v2.0/networks/{network}")["network"]["subnets"]
        user("PUT", f"/networking/v2.0/routers/{router}/add_router_interface", {"subnet_id": subnet})
        fields = {"datastore": "secure", "access": {"is_public": True}}
        first, second = (user.create(**fields) for _ in range(2))
        backup, other = (user.back_up(instance)["id"] for instance in (first, second))
        user.create(**fields)
        addresses = [user.show(instance)["ip"] for instance in (first, second)]
        (folder / "ca.pem").write_text(user("GET", f"instances/{first}/certificate")["certificate"]["pem"])
        taken = ringfort.ringfort_json("cloud", "backup", "create", "--data", self.store.data)
        self.assertEqual(taken["targets"], ["far"])
        lose()

        self.start(folder)
        ringfort.ringfort("cloud", "recover", "far", "--data", self.store.data, timeout=300)
        self.assertCountEqual(self.reserved(), [own[0] for own in addresses])
        name = user.cloud.name
        user = DatabaseAPI(ComputeAPI(self.store, self.store.cloud_port, name, "secret", name))
        restored = user.settle(user.launch(restorePoint={"backupRef": backup}, **fields))
        self.assertEqual((restored["ip"], restored.get("fault")), (addresses[0], None))
        given = self.agents.by_server[self.admin.show(restored["id"])["server_id"]].given
        verify = ["openssl", "verify", "-CAfile", folder / "ca.pem", "-verify_ip", addresses[0][1]]
        subprocess.run(verify, input=given["certificate"].encode(), check=True, capture_output=True)
        user.remove(other, "backups")
        self.assertEqual(self.reserved(), addresses[0][:1])


if __name__ == "__main__":
    unittest.main()
