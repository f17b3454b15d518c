"""A cloud of two hypervisors on PostgreSQL and RabbitMQ. Call `isolation.enter()` first."""

import pathlib
import shutil
import tempfile

from harness.broker import Broker
from harness.network_hosts import clean_host, run
from harness.nodes import Node
from harness.postgresql import PostgreSQL
from harness.ringfort import free_port, ringfort

FIRST, SECOND = "10.99.0.1", "10.99.0.2"


def connect_hosts(*loopback_ports):
    """Host one is this namespace. Host two has a link to it for the nodes, and another for guests' packets."""
    ports = "tcp dport { " + ", ".join(map(str, loopback_ports)) + " }"
    script = f"""
        ip netns add two; ip -n two link set lo up
        ip link add nodes type veth peer nodes netns two; ip link add wire type veth peer wire netns two
        ip address add {FIRST}/24 dev nodes; ip -n two address add {SECOND}/24 dev nodes
        ip link set nodes up; ip -n two link set nodes up
        ethtool -K wire tx off; ip netns exec two ethtool -K wire tx off
        sysctl net.ipv4.conf.nodes.route_localnet=1
        nft 'table ip services {{
            chain a {{ type nat hook prerouting priority -100; ip daddr {FIRST} {ports} dnat 127.0.0.1; }}
            chain b {{ type nat hook output priority -100; ip daddr {FIRST} {ports} dnat 127.0.0.1; }}
            chain c {{ type nat hook input priority 100; {ports} snat 127.0.0.1; }}
            chain d {{ type nat hook postrouting priority 100; ip daddr 127.0.0.1 {ports} snat 127.0.0.1; }}
        }}'
    """
    run("sh", "-ec", script)


def disconnect_hosts():
    """The links go first, because the kernel removes those of a deleted namespace only later."""
    run("sh", "-ec", "nft delete table ip services; ip link delete nodes; ip link delete wire; ip netns delete two")


class TwoHosts:
    """The nodes `one` and `two`. Both have the physical network `wire`, which carries their tunnels."""

    def __init__(self, add_cleanup):
        scratch = pathlib.Path(tempfile.mkdtemp(prefix="ringfort-hosts-"))
        add_cleanup(shutil.rmtree, scratch, ignore_errors=True)
        self.database = database = PostgreSQL()
        add_cleanup(database.remove)
        database.start()
        self.broker = broker = Broker(scratch, free_port())
        add_cleanup(broker.stop)
        connect_hosts(database.port, broker.port)
        add_cleanup(disconnect_hosts)
        self.one = Node(scratch, "one")
        self.two = Node(scratch, "two", self.one)
        self.two.prefix = ("nsenter", "--net=/run/netns/two")
        for node, address in ((self.one, FIRST), (self.two, SECOND)):
            add_cleanup(clean_host, node)
            node.places[node.places.index("127.0.0.1")] = "0.0.0.0"
            node.places += ["--advertise", address]
        self.one.up()
        ringfort("settings", "set", "--data", self.one.data, "cloud.broker", broker.url.replace("127.0.0.1", FIRST))
        self.two.arguments = ["join", self.one.url.replace("127.0.0.1", FIRST), "--name", "two"]
        self.two.arguments += ["--token", self.one.token("--role", "proxy"), *map(str, self.two.places)]
        self.two.start()
        url, self.port = database.url(database.make_database()).replace("127.0.0.1", FIRST), free_port()
        for number, node in enumerate((self.one, self.two), 1):
            node.stop()
            cloud = ("--cloud-port", self.port, "--cloud-database", url, "--host-name", node.name)
            tunnels = ("--physical-network", f"wire:wire:10.98.0.{number}/24", "--tunnel-address", f"10.98.0.{number}")
            node.up(*cloud, *tunnels, "--hypervisor", "--virt-type", "qemu")
