"""A database's address in OVN, as the database service sets it up and as its agent holds it."""
# run.py: level=test-all part=engines

import sys
import unittest

from harness import isolation
from harness.network_api import address_of
from harness.ringfort import ROOT
from harness.waiting import eventually

from networking.test_network_packets import HostTestCase


def setUpModule():
    isolation.enter()


class EndpointTests(HostTestCase):
    def test_a_shared_address_leads_to_the_one_port_that_may_use_it(self):
        subnet = self.api.subnet("10.8.0.0/24")
        self.api.router(subnet, gateway=self.public)
        shared, groups = self.api.port_on(subnet, security_groups=[]), self.api.open_group()
        floating = self.api.create("floatingip", floating_network_id=self.public, port_id=shared["id"])
        client, *members = (self.guest(subnet, security_groups=groups) for _ in range(3))
        sys.path.append(str(ROOT / "scripts/database-images"))
        from agent.endpoint import Endpoint

        # A former primary may still believe in its role.
        endpoints = {member: Endpoint() for member in members}

        def responder(source, address):
            for member, endpoint in endpoints.items():
                with member.entered():
                    endpoint.hold(address_of(shared))
            return (source.ask(address, 80) or [None])[0]

        for primary, other in (members, members[::-1]):
            self.api.change("port", other.port, allowed_address_pairs=[])
            self.api.change("port", primary.port, allowed_address_pairs=[{"ip_address": address_of(shared)}])
            for way in ((client, address_of(shared)), (self.host, floating["floating_ip_address"])):
                eventually(lambda way=way, primary=primary: responder(*way) == primary.name, "the primary responds")
                self.assertNotIn(other.name, [responder(*way) for _ in range(5)])


if __name__ == "__main__":
    unittest.main()
