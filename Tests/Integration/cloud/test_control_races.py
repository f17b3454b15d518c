"""The requests of the cloud's random simulation, from many clients at once through three nodes on PostgreSQL.

The simulation has one thread, so only this shows a write that names too few locks. The checks are those of its `Rules`.
"""
# run.py: level=ci part=cloud alone=always

import collections
import concurrent.futures
import random
import time

from harness import isolation
from harness.compute_api import DEADLINE_SECONDS, HOST, TASK
from harness.control_nodes import ControlTestCase
from harness.mode import IS_FULL, SEED
from harness.waiting import eventually

CLIENTS, MAX_SERVERS = 12, 8
# Of each client, however slow the machine is.
MIN_REQUESTS = 15
SECONDS = 300 if IS_FULL else 30
VOLUMES = "/volume/v3/volumes"


def setUpModule():
    isolation.enter()


class RaceTests(ControlTestCase):
    def test_concurrent_requests_keep_the_rules(self):
        for name in ("two", "three", "four"):
            self.add(name)
        apis = [self.api(node) for node in self.nodes[:3]]
        self.admin = api = apis[0]
        self.image, self.network = api.public_image(), api.network()
        self.flavors = {api.flavor(ram=ram): ram for ram in (64, 128)}
        api("PUT", f"os-quota-sets/{api.project}", {"quota_set": {"instances": MAX_SERVERS}})
        deadline = time.monotonic() + SECONDS

        def work(number):
            chance, statuses = random.Random(SEED * CLIENTS + number), collections.Counter()
            while time.monotonic() < deadline or statuses.total() < MIN_REQUESTS:
                own = chance.choice(apis)
                method, path, body = self.next_request(own, chance)
                response = own.send(method, path, body)
                self.assertLess(response.status, 500, (method, path, body, response.body))
                statuses[response.status < 300] += 1
                time.sleep(chance.choice((0, 0.01, 0.3)))
            return statuses

        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            statuses = sum(pool.map(work, range(CLIENTS)), collections.Counter())
        self.assertGreater(min(statuses[True], statuses[False]), MAX_SERVERS)
        self.settle(self.inconsistencies)
        for server in self.servers(api):
            api.remove(server["id"])
        for volume in api.volumes():
            api.status("DELETE", f"{VOLUMES}/{volume['id']}?cascade=true")
        self.settle(lambda: self.inconsistencies() + api.ports() + api.volumes("all_tenants=1"))
        self.assertEqual(self.sql("SELECT deadlocks FROM pg_stat_database WHERE datname = 'cloud'"), "0")

    def servers(self, api):
        return api("GET", "servers/detail")["servers"]

    def next_request(self, api, chance):
        servers, volumes = self.servers(api), api.volumes()
        self.assertLessEqual(len(servers), MAX_SERVERS)
        flavor = chance.choice(list(self.flavors))
        if len(servers) < 3 or chance.random() < 0.08:
            return "POST", "servers", api.request(self.image, flavorRef=flavor, networks=[{"uuid": self.network}])
        server = chance.choice(servers)
        path = f"servers/{server['id']}"
        requests = [
            ("DELETE", path, None),
            ("POST", VOLUMES, {"volume": {"size": 1}}),
            ("POST", f"{path}/os-interface", {"interfaceAttachment": {"net_id": self.network}}),
        ]
        for port in api.ports(f"device_id={server['id']}")[:1]:
            requests.append(("DELETE", f"{path}/os-interface/{port['id']}", None))
        for volume in chance.sample(volumes, min(1, len(volumes))):
            requests += [
                ("POST", f"{path}/os-volume_attachments", {"volumeAttachment": {"volumeId": volume["id"]}}),
                ("POST", f"{VOLUMES}/{volume['id']}/action", {"os-extend": {"new_size": volume["size"] + 1}}),
                ("DELETE", f"{VOLUMES}/{volume['id']}", None),
            ]
        for volume in server["os-extended-volumes:volumes_attached"][:1]:
            requests.append(("DELETE", f"{path}/os-volume_attachments/{volume['id']}", None))
        repairs = [{"reboot": {"type": "HARD"}}, {"rebuild": {"imageRef": self.image}}]
        moves = [{"resize": {"flavorRef": flavor}}, {"migrate": None}, {"shelve": None}, {"rescue": {}}]
        live = {"os-migrateLive": {"host": None, "block_migration": "auto"}}
        actions = {
            "ACTIVE": [*repairs, *moves, live, {"os-stop": None}, {"pause": None}, {"suspend": None}],
            "SHUTOFF": [*repairs, *moves, {"os-start": None}],
            "PAUSED": [{"unpause": None}, live, {"shelve": None}],
            "SUSPENDED": [{"resume": None}, {"shelve": None}],
            "RESCUE": [{"unrescue": None}],
            "VERIFY_RESIZE": [{"confirmResize": None}, {"revertResize": None}],
            "SHELVED_OFFLOADED": [{"unshelve": None}],
        }.get(server["status"], repairs)
        return chance.choice(requests) if chance.random() < 0.5 else ("POST", f"{path}/action", chance.choice(actions))

    def settle(self, problems):
        try:
            eventually(lambda: not problems(), "all is consistent", DEADLINE_SECONDS, pause=1)
        except AssertionError:
            self.assertEqual(problems(), [])

    def inconsistencies(self):
        api = self.admin
        servers, volumes, ports = self.servers(api), api.volumes(), api.ports()
        problems = [
            f"{one['id']} is {one['status']}, {one[TASK]}: {one.get('fault')}"
            for one in servers
            if one[TASK] or one["status"] == "ERROR"
        ]
        for server in servers:
            if server["status"] == "VERIFY_RESIZE":
                problems.append(api.status("POST", f"servers/{server['id']}/action", {"confirmResize": None}))
        problems += [
            f"{one['id']} is {one['status']}" for one in volumes if one["status"] not in ("available", "in-use")
        ]

        def compare(what, found, wanted):
            if sorted(found) != sorted(wanted):
                problems.append(f"{what}: {sorted(found)} instead of {sorted(wanted)}")

        claims = [
            (consumer, provider["name"], claim["resources"]["MEMORY_MB"])
            for provider in api("GET", "/placement/resource_providers")["resource_providers"]
            for consumer, claim in api("GET", f"/placement/resource_providers/{provider['uuid']}/allocations")[
                "allocations"
            ].items()
        ]
        compare("claims", claims, [(one["id"], one[HOST], one["flavor"]["ram"]) for one in servers if one[HOST]])
        compare("usage", [api.used()], [(len(servers), len(servers), sum(one["flavor"]["ram"] for one in servers))])
        compare(
            "attachments",
            [(one["server_id"], volume["id"]) for volume in volumes for one in volume["attachments"]],
            [(one["id"], volume["id"]) for one in servers for volume in one["os-extended-volumes:volumes_attached"]],
        )
        addresses = [(port["device_id"], port["fixed_ips"][0]["ip_address"]) for port in ports]
        shown = [(one["id"], address["addr"]) for one in servers for address in one["addresses"].get("private", [])]
        compare("ports", addresses, shown)
        compare("addresses", [address for _, address in addresses], {address for _, address in addresses})
        for server in servers:
            power = {"ACTIVE": 1, "RESCUE": 1, "PAUSED": 3, "SHUTOFF": 4, "SUSPENDED": 7}.get(server["status"])
            if power not in (None, server["OS-EXT-STS:power_state"]):
                problems.append(f"{server['id']} is {server['status']}, but its guest is not")
        return problems
