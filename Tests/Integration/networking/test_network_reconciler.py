"""What reaches OVN's northbound database, however large or broken it is. Only OVN's two databases run here."""
# run.py: level=ci part=cloud

import contextlib
import json
import socket
import sqlite3
import subprocess
import unittest
import uuid

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.cloud import Cloud
from harness.mode import full_only
from harness.network_api import NetworkAPI, path_of
from harness.network_hosts import run
from harness.waiting import eventually


def addresses(count, first=0):
    return [f"10.{n >> 16}.{n >> 8 & 255}.{n & 255}/32" for n in range(first, first + count)]


class Database:
    """An ovsdb-server with one of OVN's schemas."""

    def __init__(self, directory, name):
        self.file = directory / f"{name}.db"
        self.path = f"{self.file}.sock"
        self.name = {"nb": "OVN_Northbound", "sb": "OVN_Southbound"}[name]
        run("ovsdb-tool", "create", self.file, f"/usr/share/ovn/ovn-{name}.ovsschema")
        self.start()

    def start(self):
        options = [f"--remote=punix:{self.path}", f"--unixctl={self.file}.ctl", "-vconsole:off"]
        self.server = subprocess.Popen(["ovsdb-server", self.file, *options])

        def accepts():
            with socket.socket(socket.AF_UNIX) as client:
                return client.connect_ex(self.path) == 0

        eventually(accepts, "the database accepts connections")

    def kill(self):
        self.server.kill()
        self.server.wait()

    def transact(self, *operations):
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(120)
            client.connect(self.path)
            client.sendall(json.dumps({"method": "transact", "params": [self.name, *operations], "id": 1}).encode())
            text = b""
            results = None
            while results is None:
                received = client.recv(1 << 20)
                assert received, "the database has closed the connection"
                text += received
                with contextlib.suppress(ValueError):
                    results = json.loads(text)["result"]
        assert not any("error" in result for result in results), results
        return results

    def rows(self, table, *columns, where=()):
        return self.transact({"op": "select", "table": table, "where": where, "columns": columns})[0]["rows"]

    def address_set(self, group):
        """The IPv4 addresses of an address group, or None."""
        for row in self.rows("Address_Set", "addresses", where=[["name", "==", set_name(group["id"])]]):
            return {row["addresses"]} if isinstance(row["addresses"], str) else set(row["addresses"][1])
        return None


def set_name(group):
    return f"ag_{group.replace('-', '_')}_ip4"


class ReconcilerTestCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Cloud()
        cls.addClassCleanup(cls.store.remove)
        cls.northbound, cls.southbound = (Database(cls.store.scratch, name) for name in ("nb", "sb"))
        for option, database in (("--ovn-northbound", cls.northbound), ("--ovn-southbound", cls.southbound)):
            cls.addClassCleanup(database.kill)
            cls.store.arguments += [option, f"unix:{database.path}"]
        cls.admin = NetworkAPI(cls.store.start(), cls.store.cloud_port)

    def setUp(self):
        self.api = self.admin.new_user()

    def sql(self, statement, *values):
        """Stores what the API would refuse, as an earlier version may have."""
        with contextlib.closing(sqlite3.connect(self.store.data / "cloud/networks.db", timeout=60)) as database:
            with database:
                database.execute(statement, values)

    def store_group(self, project, listed):
        group = str(uuid.uuid4())
        time = "2026-01-01T00:00:00Z"
        text = listed if isinstance(listed, str) else json.dumps(listed)
        self.sql("INSERT INTO address_group VALUES (?, ?, '', '[]', ?, ?, 1, '', '', 0)", group, project, time, time)
        # In pieces that fit on the command line of psql.
        for start in range(0, len(text), 100_000):
            piece = text[start : start + 100_000]
            self.sql("UPDATE address_group SET addresses = addresses || ? WHERE id = ?", piece, group)
        return {"id": group}

    def balancer(self, api, **fields):
        return api.create("loadbalancer", vip_subnet_id=api.subnet("10.0.0.0/24")["id"], **fields)

    def assert_others_are_served(self):
        api = self.admin.new_user()
        api.until("loadbalancer", self.balancer(api), provisioning_status="ACTIVE")

    def until_set(self, group, expected):
        eventually(lambda: self.northbound.address_set(group) == set(expected), "OVN has the group's addresses")


class ReconcilerTests(ReconcilerTestCase):
    def test_a_set_is_grown_repaired_and_shrunk(self):
        group = self.api.create("address_group", addresses=addresses(6000))
        self.until_set(group, addresses(6000))
        self.api("PUT", f"address-groups/{group['id']}/add_addresses", {"addresses": addresses(2, 6000)})
        self.until_set(group, addresses(6002))
        # As many addresses as before, but one is another. Its text looks like the structure of a message.
        mutations = [["addresses", "delete", addresses(1)[0]], ["addresses", "insert", '\\"}},{"x":{']]
        where = [["name", "==", set_name(group["id"])]]
        self.northbound.transact({"op": "mutate", "table": "Address_Set", "where": where, "mutations": mutations})
        self.until_set(group, addresses(6002))

        self.northbound.kill()
        self.northbound.start()
        self.api("PUT", f"address-groups/{group['id']}/remove_addresses", {"addresses": addresses(6001)})
        self.until_set(group, addresses(1, 6001))

    def test_a_restart_keeps_the_rows(self):
        subnet = self.api.subnet("10.0.0.0/24")
        self.api.router(subnet)
        self.api.port_on(subnet, extra_dhcp_opts=[{"opt_name": "mtu", "opt_value": "1300"}])
        pool = {
            "protocol": "TCP",
            "lb_algorithm": "SOURCE_IP",
            "members": [{"address": "10.0.0.9", "protocol_port": 1}],
        }
        listeners = [{"protocol": "TCP", "protocol_port": 80, "default_pool": pool}]
        balancer = self.api.create("loadbalancer", vip_subnet_id=subnet["id"], listeners=listeners)
        # A change to one value of a map reaches the replica as a difference.
        self.api.until("loadbalancer", balancer, provisioning_status="ACTIVE")
        self.api.add_member(balancer["pools"][0], address="10.0.0.10", protocol_port=1)
        self.api.until("loadbalancer", balancer, provisioning_status="ACTIVE")
        name = f"{balancer['listeners'][0]['id']}-{balancer['vip_address']}"
        (row,) = self.northbound.rows("Load_Balancer", "vips", where=[["name", "==", name]])
        ((front, backends),) = row["vips"][1]
        self.assertEqual(
            (front, set(backends.split(","))), (f"{balancer['vip_address']}:80", {"10.0.0.9:1", "10.0.0.10:1"})
        )

        def identities():
            tables = ("Logical_Switch_Port", "DHCP_Options", "ACL", "Logical_Router_Port", "Load_Balancer")
            return {row["_uuid"][1] for table in tables for row in self.northbound.rows(table, "_uuid")}

        self.northbound.kill()
        self.northbound.start()
        before = identities()
        self.assert_others_are_served()
        self.assertLess(before, identities())

    def test_a_moved_port_is_down_until_its_new_host_claims_it(self):
        def insert(table, **row):
            return {"op": "insert", "table": table, "uuid-name": table, "row": row}

        def add_host(name, address):
            encap = insert("Encap", type="geneve", ip=address, chassis_name=address)
            chassis = insert("Chassis", name=address, hostname=name, encaps=["named-uuid", "Encap"])
            return self.southbound.transact(encap, chassis)[1]["uuid"]

        first, second = add_host("one", "192.0.2.1"), add_host("two", "192.0.2.2")
        subnet = self.admin.subnet("10.0.0.0/24")
        port = self.admin.port_on(subnet, binding__host_id="one")
        up = {
            "op": "update",
            "table": "Logical_Switch_Port",
            "where": [["name", "==", port["id"]]],
            "row": {"up": True},
        }
        eventually(lambda: self.northbound.transact(up)[0]["count"], "the port is in OVN")
        datapath = ["named-uuid", "Datapath_Binding"]
        self.southbound.transact(
            insert("Datapath_Binding", tunnel_key=1),
            insert("Port_Binding", logical_port=port["id"], datapath=datapath, tunnel_key=1, chassis=first),
        )
        self.admin.until("port", port, status="ACTIVE")

        self.assertEqual(self.admin.change("port", port, **{"binding:host_id": "two"})["status"], "DOWN")
        # A project's load balancers are written after its ports.
        self.admin.until("loadbalancer", self.balancer(self.admin), provisioning_status="ACTIVE")
        self.assertEqual(self.admin.get("port", port)["status"], "DOWN")
        self.southbound.transact({"op": "update", "table": "Port_Binding", "where": [], "row": {"chassis": second}})
        self.admin.until("port", port, status="ACTIVE")

    def test_a_row_that_ovn_refuses_fails_alone_and_recovers(self):
        balancer = self.balancer(self.api, admin_state_up=False)
        self.api.until("loadbalancer", balancer, provisioning_status="ACTIVE")
        # Names of switch ports are unique, so this one keeps the load balancer's own out.
        foreign = {"name": "foreign", "ports": ["named-uuid", "port"]}
        self.northbound.transact(
            {
                "op": "insert",
                "table": "Logical_Switch_Port",
                "uuid-name": "port",
                "row": {"name": f"vip-{balancer['id']}"},
            },
            {"op": "insert", "table": "Logical_Switch", "row": foreign},
        )
        self.api.change("loadbalancer", balancer, admin_state_up=True)
        listener = self.api.create("listener", loadbalancer_id=balancer["id"], protocol="TCP", protocol_port=80)
        self.api.until("loadbalancer", balancer, provisioning_status="ERROR")
        self.api.until("listener", listener, provisioning_status="ERROR")
        self.api.until("loadbalancer", self.balancer(self.api), provisioning_status="ACTIVE")
        self.northbound.transact({"op": "delete", "table": "Logical_Switch", "where": [["name", "==", "foreign"]]})
        self.api.until("loadbalancer", balancer, provisioning_status="ACTIVE")
        self.api.until("listener", listener, provisioning_status="ACTIVE")

    def test_a_damaged_resource_fails_alone(self):
        group = self.store_group(self.api.project, "[not JSON")
        self.addCleanup(self.sql, "DELETE FROM address_group WHERE id = ?", group["id"])
        self.sql("INSERT INTO pending VALUES (?, 1)", f"address_group:{group['id']}")
        eventually(lambda: group["id"] in self.store.tail(), "the failure is logged")
        self.assert_others_are_served()

    def test_a_backlog_does_not_hold_back_another_project(self):
        other = self.admin.new_user()
        self.northbound.kill()
        try:
            groups = [self.store_group(self.api.project, addresses(10_000)) for _ in range(12)]
            # Load balancers are the last unit, and address groups an early one.
            balancer = self.balancer(other)
        finally:
            self.northbound.start()
        for group in groups:
            eventually(
                lambda g=group: self.northbound.rows("Address_Set", "name", where=[["name", "==", set_name(g["id"])]]),
                "all are written",
            )
        other.until("loadbalancer", balancer, provisioning_status="ACTIVE")
        log = self.northbound.file.read_text()
        self.assertLess(log.index(balancer["id"]), max(log.index(set_name(group["id"])) for group in groups))

        with self.subTest("a project beyond its limit can only shrink"):
            path = f"address-groups/{groups[0]['id']}"
            self.api("PUT", f"{path}/remove_addresses", {"addresses": addresses(2)})
            self.until_set(groups[0], addresses(9998, 2))
            self.assertEqual(
                self.api.refusal("PUT", f"{path}/add_addresses", {"addresses": addresses(1)}), (409, "OverQuota")
            )
        for group in groups:
            self.sql("DELETE FROM address_group WHERE id = ?", group["id"])

    def test_addresses_are_limited_for_a_project_and_its_rules(self):
        # Counted, but never marked for OVN.
        stored = [self.store_group(self.api.project, addresses(count)) for count in (10_000,) * 9 + (9998, 0)]
        for group in stored:
            self.addCleanup(self.sql, "DELETE FROM address_group WHERE id = ?", group["id"])
        refusal = self.api.refusal("POST", "address-groups", {"address_group": {"addresses": addresses(3)}})
        self.assertEqual(refusal, (409, "OverQuota"))
        small = self.api.create("address_group", addresses=addresses(1))
        self.admin.new_user().create("address_group", addresses=addresses(3))

        firewall = self.api.create("security_group")
        for port, remote in enumerate([stored[0]] * 9 + [stored[9], small, small], 1):
            ports = {"protocol": "tcp", "port_range_min": port, "port_range_max": port}
            last = self.api.allow(firewall, remote_address_group_id=remote["id"], **ports)
        rule = {"security_group_id": firewall["id"], "direction": "egress", "remote_address_group_id": small["id"]}
        self.assertEqual(
            self.api.refusal("POST", "security-group-rules", {"security_group_rule": rule}), (409, "OverQuota")
        )
        growth = ("PUT", f"address-groups/{small['id']}/add_addresses", {"addresses": addresses(1, 1)})
        self.assertEqual(self.api.refusal(*growth), (409, "OverQuota"))
        self.api.remove("security_group_rule", last)
        self.api(*growth)

        with self.subTest("only an administrator can grow a shared group beyond another project's limit"):
            owner = self.admin.new_user()
            shared = owner.create("address_group", addresses=[])
            grant = {"object_type": "address_group", "action": "access_as_shared", "target_tenant": self.api.project}
            owner.create("rbac_policy", object_id=shared["id"], **grant)
            self.api.allow(firewall, remote_address_group_id=shared["id"])
            growth = ("PUT", f"address-groups/{shared['id']}/add_addresses", {"addresses": addresses(1)})
            self.assertEqual(owner.refusal(*growth), (409, "OverQuota"))
            self.admin(*growth)

    def test_members_times_listeners_are_limited(self):
        members = [{"address": "10.0.0.9", "protocol_port": port} for port in range(1, 126)]
        pool = {"name": "pool", "protocol": "TCP", "lb_algorithm": "SOURCE_IP", "members": members}
        listeners = [
            {"protocol": "TCP", "protocol_port": port, "default_pool": {"name": "pool"}} for port in range(1, 81)
        ]
        balancer = self.balancer(self.api, pools=[pool], listeners=listeners)
        (pool,) = balancer["pools"]
        member = {"member": {"address": "10.0.0.10", "protocol_port": 1}}
        self.assertEqual(self.api.status("POST", f"{path_of('pool')}/{pool['id']}/members", member), 409)
        listener = self.api.create("listener", loadbalancer_id=balancer["id"], protocol="TCP", protocol_port=81)
        change = {"listener": {"default_pool_id": pool["id"]}}
        self.assertEqual(self.api.status("PUT", f"{path_of('listener')}/{listener['id']}", change), 409)
        self.api.until("loadbalancer", balancer, provisioning_status="ACTIVE")
        rows = self.northbound.rows("Load_Balancer", "name", "vips")
        own = [row for row in rows if row["name"][:36] in {item["id"] for item in balancer["listeners"]}]
        self.assertEqual([row["vips"][1][0][1].count(",") + 1 for row in own], [125] * 80)
        self.api("DELETE", f"{path_of('loadbalancer')}/{balancer['id']}?cascade=true")


@full_only
class PostgreSQLTests(OnPostgreSQL, ReconcilerTests):
    def sql(self, statement, *values):
        text = statement.replace("?", "'{}'").format(*values)
        self.server.sql(f"SET search_path = networks; {text}", self.store.database)


@full_only
class LargeDatabaseTests(ReconcilerTestCase):
    def test_millions_of_addresses_are_read_back_in_little_memory(self):
        """A cloud in which three projects had filled their address groups before there was a limit."""
        listed = addresses(10_000)
        self.store.stop()
        groups = [self.store_group(f"project{number // 100}", listed) for number in range(211)]
        for group in groups:
            name = set_name(group["id"])
            marks = [["ringfort:owner", f"address_group:{group['id']}"], ["ringfort:name", name]]
            row = {"name": name, "addresses": ["set", listed], "external_ids": ["map", marks]}
            self.northbound.transact({"op": "insert", "table": "Address_Set", "row": row})
        self.store.start()

        def count():
            return len(self.northbound.rows("Address_Set", "name"))

        # Each group gets its empty IPv6 set once it has been compared.
        eventually(lambda: count() == 2 * len(groups), "all groups are compared", seconds=600, pause=1)
        self.assert_others_are_served()
        self.admin("PUT", f"address-groups/{groups[0]['id']}/remove_addresses", {"addresses": listed[1:]})
        self.until_set(groups[0], listed[:1])
        with open(f"/proc/{self.store.process.pid}/status") as status:
            (peak,) = (int(line.split()[1]) >> 10 for line in status if line.startswith("VmHWM"))
        self.assertLess(peak, 256)


if __name__ == "__main__":
    unittest.main()
