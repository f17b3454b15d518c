"""A load balancer's HAProxy on two hosts, of which one is lost."""
# run.py: level=test-all part=guests

import unittest

from harness import isolation
from harness.network_api import NetworkAPI, address_of
from harness.network_hosts import Guest, run
from harness.two_hosts import TwoHosts
from harness.waiting import eventually

from networking.test_network_proxies import Balancing, listener_of, pool_of


def setUpModule():
    isolation.enter()


class LostHostTests(Balancing, unittest.TestCase):
    def test_the_other_host_serves_alone_until_it_returns(self):
        hosts = TwoHosts(self.addCleanup)
        self.api = NetworkAPI(hosts.one, hosts.port)
        self.subnet, groups = self.api.subnet("10.0.0.0/24"), self.api.open_group()
        self.client, member = (Guest(hosts.one, self.api, self.subnet, security_groups=groups) for _ in range(2))
        balancer = self.balance(listener_of(pool_of(self.web(member))))

        def proxies():
            ports = self.api("GET", f"ports?device_id={balancer['id']}")["ports"]
            return {port["binding:host_id"]: address_of(port) for port in ports}

        def serving():
            """The addresses that forward thirty requests. A request that is lost ends it."""
            peers = set()
            for _ in range(30):
                response = self.get(timeout=1)
                if not response:
                    return None
                peers.add(response.seen["peer"])
            return peers

        eventually(lambda: len(proxies()) == 2, "each host has a port")
        addresses = proxies()
        eventually(lambda: serving() == set(addresses.values()), "both hosts serve")
        for link in ("nodes", "wire"):
            run("ip", "-n", "two", "link", "set", link, "down")
        eventually(lambda: serving() == {addresses["one"]}, "the first host serves alone")
        self.api.change("listener", self.listeners[80], insert_headers={"X-Forwarded-Port": "true"})
        self.settle()
        for link in ("nodes", "wire"):
            run("ip", "-n", "two", "link", "set", link, "up")
        eventually(lambda: serving() == set(addresses.values()), "both hosts serve again", seconds=120)
        self.settle()
        self.assertTrue(all("x-forwarded-port" in self.get().seen["headers"] for _ in range(20)))


if __name__ == "__main__":
    unittest.main()
