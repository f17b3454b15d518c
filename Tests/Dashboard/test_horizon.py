"""The real Horizon against our APIs. Runs with `make test-dashboard`, a part of `make test-all`."""

import json
import re
import unittest

from harness.compute_api import SIMULATED_HOST, ComputeAPI
from harness.dashboard_client import Cloud
from harness.horizon import Horizon

PAGES = """project/ project/api_access/ project/instances/ project/volumes/ project/snapshots/ project/backups/
    project/networks/ project/routers/ project/security_groups/ project/floating_ips/ project/network_topology/json
    admin/ admin/hypervisors/ admin/aggregates/ admin/instances/ admin/flavors/ admin/volume_types/
    admin/networks/ admin/routers/ admin/defaults/ admin/info/ identity/ identity/users/ identity/groups/""".split()
# What the launch form asks for before it opens.
LAUNCH_DATA = """nova/availzones/ nova/limits/?reserved=true nova/flavors/?get_extras=true nova/keypairs/
    nova/servergroups/ glance/images/?status=active neutron/networks/ neutron/extensions/ network/securitygroups/
    cinder/volumes/ cinder/volumesnapshots/ cinder/tenantabsolutelimits/ swift/containers/""".split()


class HorizonTests(unittest.TestCase):
    def test_launching_a_server_and_the_main_pages(self):
        cloud = Cloud(prefix=SIMULATED_HOST)
        self.addCleanup(cloud.remove)
        api = ComputeAPI(cloud.start(), cloud.cloud_port)
        image, network = api.public_image(name="base"), api.network()
        horizon = Horizon(cloud)
        self.addCleanup(horizon.stop)
        horizon.sign_in()
        for path in LAUNCH_DATA:
            with self.subTest(path):
                self.assertNotIn("messages", json.loads(horizon.send(f"/api/{path}")))
        request = {"name": "from-horizon", "source_id": image, "flavor_id": "1", "key_name": None, "user_data": ""}
        request |= {"security_groups": [], "nics": [{"net-id": network, "v4-fixed-ip": ""}], "instance_count": 1}
        server = json.loads(horizon.send("/api/nova/servers/", json.dumps(request).encode()))["id"]
        address = api.settle(server)["addresses"]["private"][0]["addr"]
        for path in [*PAGES, f"project/instances/{server}/", f"project/networks/{network}/detail"]:
            with self.subTest(path):
                page = horizon.send(f"/{path}")
                self.assertEqual(re.findall(r"<strong>(?:Error|Danger): </strong>([^<]+)", page), [])
        self.assertIn(address, horizon.send("/project/instances/"))
