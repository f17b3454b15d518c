"""`ringfort launch` and `ringfort server` with a real guest, on a host whose only card is on a Linux bridge.

The LAN is a network namespace with dnsmasq, and has no route out.
"""
# run.py: level=test-all part=guests

import json
import subprocess
import unittest

from harness import isolation
from harness.command_user import CommandTestCase
from harness.guests import GuestAPI, Shell
from harness.network_hosts import EXTERNAL_NETWORK, Hypervisor, Namespace, clean_host, run
from harness.waiting import eventually

HOST, LAN = Namespace(), Namespace("lan")
ROUTER_ADDRESS, HOST_ADDRESS = "192.0.2.1", "192.0.2.2"


def setUpModule() -> None:
    global cloud, api
    isolation.enter()
    HOST.ip("netns add lan")
    HOST.ip("link add br0 up type bridge")
    HOST.ip("link add eth0 master br0 up type veth peer eth0 netns lan")
    HOST.ip(f"address add {HOST_ADDRESS}/24 dev br0")
    LAN.ip(f"address add {ROUTER_ADDRESS}/24 dev eth0")
    LAN.ip("link set eth0 up")
    cloud = Hypervisor("--external-network", EXTERNAL_NETWORK, "--physical-network", "lan:br0")
    unittest.addModuleCleanup(cloud.remove)
    api = GuestAPI(cloud.start(), cloud.cloud_port)
    api.tiny_image(name="tiny")


class BridgedGuestTests(CommandTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.variables["RINGFORT_DATA"] = str(cloud.data)

    def serve_dhcp(self, address: str) -> subprocess.Popen:
        options = ("--no-daemon", "--conf-file=/dev/null", "--port=0", "--no-ping", "--leasefile-ro")
        command = [*LAN.prefix, "dnsmasq", *options, "--dhcp-authoritative", f"--dhcp-range={address},{address}"]
        server = self.enterContext(subprocess.Popen(command))
        self.addCleanup(server.terminate)
        return server

    def await_address(self, address: str) -> Shell:
        """Returns a shell in the guest from another machine of the LAN."""

        def is_listed() -> bool:
            return self.succeed("server", "list", "--json")["servers"][0]["addresses"] == [address]

        eventually(is_listed, f"the server has {address}", 120, pause=1)
        target = self.succeed("server", "ssh", "tiny", "--json")
        self.assertEqual(target["address"], address)
        return Shell(address, target["identity_file"], prefix=LAN.prefix)

    def test_a_guest_on_the_lan(self) -> None:
        dhcp = self.serve_dhcp("192.0.2.50")
        launch = ("launch", "tiny", "--bridged", "--memory", "128", "--user-data", "-", "--json")
        launched = self.succeed(*launch, typed="#!/bin/sh\necho hello >/greeting\n")
        self.assertEqual(launched["address"], "192.0.2.50")
        api.wait_for_console(launched["id"])
        self.assertEqual(Shell("192.0.2.50", launched["identity_file"])("cat /greeting"), "hello")
        ssh = self.await_address("192.0.2.50")
        self.assertIn(f"default via {ROUTER_ADDRESS}", ssh("ip route"))
        networks = json.loads(ssh("cat /run/metadata/network_data.json"))["networks"]
        self.assertEqual([network["type"] for network in networks], ["ipv4_dhcp"])

        dhcp.terminate()
        dhcp.wait()
        self.serve_dhcp("192.0.2.51")
        ssh("(sleep 2; killall -USR1 udhcpc) >/dev/null 2>&1 &")
        self.check_a_static_address(self.await_address("192.0.2.51"))
        self.check_the_host_keeps_its_bridge()

    def check_a_static_address(self, ssh: Shell) -> None:
        """It is set while the node is stopped, which must not cut the guest off."""
        self.assertEqual(cloud.stop(), 0)
        change = "killall udhcpc; ip address flush dev eth0; ip address add 192.0.2.99/24 dev eth0"
        ssh(f"(sleep 2; {change}; arping -I eth0 {ROUTER_ADDRESS}) >/dev/null 2>&1 &")
        eventually(lambda: LAN.run("ping", "-c1", "-w1", "192.0.2.99", check=False).returncode == 0, "it answers")
        cloud.start()
        self.assertEqual(self.await_address("192.0.2.99")("hostname"), "tiny")

    def check_the_host_keeps_its_bridge(self) -> None:
        links = {link["ifname"]: link for link in json.loads(HOST.ip("-json link show"))}
        self.assertEqual((links["br0"]["address"], links["rm-lan"]["master"]), (links["eth0"]["address"], "br0"))
        clean_host(cloud)
        self.assertNotIn("-lan", HOST.ip("link show"))
        run(*LAN.prefix, "ping", "-c", "1", "-w", "10", HOST_ADDRESS)
