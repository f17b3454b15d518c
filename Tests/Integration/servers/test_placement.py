"""The placement service, through the `osc-placement` client and plain HTTP."""
# run.py: level=ci part=cloud

import concurrent.futures
import json
import shlex
import uuid

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.cloud import CloudTestCase
from harness.ringfort import call
from harness.volume_api import VolumeAPI


def new_id():
    return str(uuid.uuid4())


def claim(resources, generation=None, project="p"):
    """The body that gives a consumer `resources`, which are by provider."""
    allocations = {provider: {"resources": amounts} for provider, amounts in resources.items()}
    owner = {"project_id": project, "user_id": "u", "consumer_type": "INSTANCE"}
    return {"allocations": allocations, "consumer_generation": generation, **owner}


class PlacementTestCase(CloudTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.admin = VolumeAPI(cls.store, cls.store.cloud_port)

    def send(self, method, path, body=None, version="1.39", user=None):
        headers = {"X-Auth-Token": (user or self.admin).token, "Content-Type": "application/json"}
        headers["OpenStack-API-Version"] = f"placement {version}"
        data = None if body is None else json.dumps(body)
        return call(self.store.cloud_port, method, f"/placement/{path}", data, headers)

    def api(self, *request, status=None, **options):
        response = self.send(*request, **options)
        self.assertIn(response.status, [status] if status else [200, 201, 204], (request, response.body))
        return json.loads(response.body) if response.body else None

    def provider(self, parent=None, traits=(), aggregates=(), **totals):
        provider = self.api("POST", "resource_providers", {"name": new_id(), "parent_provider_uuid": parent})["uuid"]
        inventories = {name: total if isinstance(total, dict) else {"total": total} for name, total in totals.items()}
        for part, value in (("inventories", inventories), ("traits", list(traits)), ("aggregates", list(aggregates))):
            if value:
                self.replace(provider, part, value)
        return provider

    def replace(self, provider, part, value, status=200):
        generation = self.api("GET", f"resource_providers/{provider}")["generation"]
        body = {part: value, "resource_provider_generation": generation}
        return self.api("PUT", f"resource_providers/{provider}/{part}", body, status=status)

    def usages(self, provider):
        return self.api("GET", f"resource_providers/{provider}/usages")["usages"]

    def assert_candidates(self, query, *expected, version="1.39"):
        """Each expected candidate is the set of its providers."""
        found = self.api("GET", f"allocation_candidates?{query}", version=version)["allocation_requests"]
        self.assertCountEqual([set(one["allocations"]) for one in found], expected, query)


class ClientTests(PlacementTestCase):
    def run_client(self, command):
        return self.openstack("--os-placement-api-version", "1.39", *shlex.split(command), "-f", "json")

    def test_a_provider_from_creation_to_deletion(self):
        run, consumer, zone = self.run_client, new_id(), new_id()
        host = self.openstack("resource", "provider", "create", "host1")["uuid"]
        run(f"resource provider inventory set {host} --resource VCPU=4 --resource VCPU:allocation_ratio=2.0")
        run(f"resource provider trait set {host} --trait HW_CPU_X86_AVX2")
        run(f"resource provider aggregate set {host} --aggregate {zone} --generation 2")
        owner = "--project-id p --user-id u --consumer-type INSTANCE"
        run(f"resource provider allocation set {consumer} --allocation rp={host},VCPU=3 {owner}")
        found = run(f"allocation candidate list --resource VCPU=5 --required HW_CPU_X86_AVX2 --member-of {zone}")
        self.assertEqual(
            [(one["resource provider"], one["inventory used/capacity"]) for one in found], [(host, "VCPU=3/8")]
        )
        self.assertEqual(run(f"resource provider usage show {host}"), [{"resource_class": "VCPU", "usage": 3}])
        self.assertIn("has allocations", self.openstack("resource", "provider", "delete", host, status=1))
        self.openstack("resource", "provider", "allocation", "delete", consumer)
        self.openstack("resource", "provider", "delete", host)
        self.assert_candidates(f"resources=VCPU:1&member_of={zone}")


class AllocationTests(PlacementTestCase):
    def test_parallel_claims_never_overcommit(self):
        host = self.provider(VCPU={"total": 6, "reserved": 1, "allocation_ratio": 4.0}, MEMORY_MB=100)
        body = claim({host: {"VCPU": 1, "MEMORY_MB": 2}})
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            statuses = list(pool.map(lambda _: self.send("PUT", f"allocations/{new_id()}", body).status, range(100)))
        self.assertEqual(sorted(statuses), [204] * 20 + [409] * 80)
        self.assertEqual(self.usages(host), {"VCPU": 20, "MEMORY_MB": 40})
        self.assertEqual(len(self.api("GET", f"resource_providers/{host}/allocations")["allocations"]), 20)

    def test_a_move_happens_entirely_or_not_at_all(self):
        source, small, large = (self.provider(VCPU=total) for total in (4, 2, 4))
        server, migration, project = new_id(), new_id(), new_id()
        self.api("PUT", f"allocations/{server}", claim({source: {"VCPU": 4}}, project=project))
        # A host that has shrunk can still be drained.
        self.replace(source, "inventories", {"VCPU": {"total": 1, "max_unit": 1}})

        def move(destination, generation, status):
            held = {**claim({source: {"VCPU": 4}}, project=project), "consumer_type": "MIGRATION"}
            body = {migration: held, server: claim({destination: {"VCPU": 4}}, generation, project)}
            return self.api("POST", "allocations", body, status=status)

        move(small, 1, 409)
        self.assertEqual(move(large, 7, 409)["errors"][0]["code"], "placement.concurrent_update")
        self.assertEqual(self.api("GET", f"allocations/{migration}"), {"allocations": {}})
        self.assertEqual([self.usages(host)["VCPU"] for host in (source, small, large)], [4, 0, 0])
        move(large, 1, 204)
        each = {"VCPU": 4, "consumer_count": 1}
        self.assertEqual(
            self.api("GET", f"usages?project_id={project}")["usages"], {"INSTANCE": each, "MIGRATION": each}
        )
        self.assertEqual(self.api("GET", f"usages?project_id={project}", version="1.9")["usages"], {"VCPU": 8})
        self.api("DELETE", f"allocations/{migration}")
        self.assertEqual([self.usages(host)["VCPU"] for host in (source, large)], [0, 4])

    def test_the_reshaper_moves_an_inventory_with_its_allocations(self):
        host, consumer = self.provider(VGPU=2), new_id()
        card = self.provider(host)
        self.api("PUT", f"allocations/{consumer}", claim({host: {"VGPU": 1}}))
        self.assertEqual(self.replace(host, "inventories", {}, 409)["errors"][0]["code"], "placement.inventory.inuse")
        inventories = {
            host: {"resource_provider_generation": 2, "inventories": {}},
            card: {"resource_provider_generation": 0, "inventories": {"VGPU": {"total": 2}}},
        }
        self.api("POST", "reshaper", {"inventories": inventories, "allocations": {}}, status=409)
        self.api(
            "POST", "reshaper", {"inventories": inventories, "allocations": {consumer: claim({card: {"VGPU": 1}}, 1)}}
        )
        self.assertEqual((self.usages(host), self.usages(card)), ({}, {"VGPU": 1}))

    def test_reshaped_allocations_must_fit_the_new_inventory(self):
        host, consumer = self.provider(DISK_GB=2048), new_id()
        self.api("PUT", f"allocations/{consumer}", claim({host: {"DISK_GB": 1000}}))
        for change in ({"max_unit": 600}, {"min_unit": 1001}, {"step_size": 3}, {"total": 999}, {}):
            inventories = {"resource_provider_generation": 2, "inventories": {"DISK_GB": {"total": 1000, **change}}}
            body = {"inventories": {host: inventories}, "allocations": {consumer: claim({host: {"DISK_GB": 1000}}, 1)}}
            self.api("POST", "reshaper", body, status=409 if change else 204)

    def test_candidates_follow_capacity_traits_and_aggregates(self):
        zone, rack = new_id(), new_id()
        self.api("PUT", "traits/CUSTOM_GOLD", status=201)
        gold = self.provider(traits=["CUSTOM_GOLD"], aggregates=[zone, rack], VCPU=4)
        plain = self.provider(aggregates=[zone], VCPU={"total": 8, "step_size": 2})
        query = f"member_of={zone}&resources=VCPU:"
        self.assert_candidates(query + "2", {gold}, {plain})
        self.assert_candidates(query + "3", {gold})
        self.assert_candidates(query + "2&required=CUSTOM_GOLD", {gold})
        self.assert_candidates(query + "2&required=in:CUSTOM_GOLD,HW_NUMA_ROOT", {gold})
        self.assert_candidates(query + "2&required=!CUSTOM_GOLD", {plain})
        self.assert_candidates(query + f"2&member_of=!in:{rack}", {plain})
        self.assert_candidates(query + f"2&in_tree={plain}", {plain})
        self.api("PUT", f"allocations/{new_id()}", claim({gold: {"VCPU": 3}}))
        self.assert_candidates(query + "2", {plain})
        self.api("DELETE", f"resource_providers/{plain}")
        self.assert_candidates(query + "2")
        self.api("DELETE", "traits/CUSTOM_GOLD", status=409)


class AllocationsOnPostgreSQL(OnPostgreSQL, AllocationTests):
    pass


class RuleTests(PlacementTestCase):
    def test_an_aggregate_comes_back_as_it_was_spelled(self):
        zone = uuid.uuid4()
        host = self.provider(aggregates=[zone.hex])
        self.assertEqual(self.api("GET", f"resource_providers/{host}/aggregates")["aggregates"], [zone.hex])
        for spelling in (zone.hex, zone):
            found = self.api("GET", f"resource_providers?member_of={spelling}")["resource_providers"]
            self.assertEqual([one["uuid"] for one in found], [host])
        self.assertEqual(self.replace(host, "aggregates", [str(zone)])["aggregates"], [str(zone)])

    def test_nested_and_sharing_providers(self):
        shared = new_id()
        host = self.provider(aggregates=[shared], MEMORY_MB=64)
        disk = self.provider(traits=["MISC_SHARES_VIA_AGGREGATE"], aggregates=[shared], DISK_GB=10)
        first, second = (self.provider(host, PCPU=2) for _ in range(2))
        card = self.provider(first, FPGA=1)
        self.assert_candidates("resources=PCPU:1,MEMORY_MB:1,DISK_GB:1", {host, disk, first}, {host, disk, second})
        self.assert_candidates("resources=PCPU:1,MEMORY_MB:1", version="1.28")
        self.assert_candidates("resources=DISK_GB:1", {disk})
        both = [{first, second}] * 2
        self.assert_candidates("resources1=PCPU:1&resources2=PCPU:1&group_policy=isolate", *both)
        self.assert_candidates("resources1=PCPU:1&resources2=PCPU:1&group_policy=none", *both, {first}, {second})
        self.assert_candidates("resources1=PCPU:2&resources2=PCPU:1&group_policy=none", *both)
        self.assert_candidates(
            "resources_A=PCPU:1&resources_B=FPGA:1&group_policy=none&same_subtree=_A,_B", {first, card}
        )
        self.assert_candidates("resources=FPGA:1&root_required=HW_NUMA_ROOT")
        self.api("PUT", f"resource_providers/{host}", {"name": "loop", "parent_provider_uuid": card}, status=400)
        self.api("DELETE", f"resource_providers/{first}", status=409)
        self.api("PUT", f"resource_providers/{first}", {"name": "alone", "parent_provider_uuid": None})
        self.assertEqual(self.api("GET", f"resource_providers/{card}")["root_provider_uuid"], first)

    def test_a_search_counts_the_work_of_checking_its_combinations(self):
        """There are only 10,000 combinations, but each is compared with many sets of traits."""
        host, zone = self.provider(), new_id()
        classes = ("NUMA_CORE", "NUMA_SOCKET", "NUMA_THREAD", "NUMA_MEMORY_MB")
        for _ in range(10):
            self.provider(host, aggregates=[zone], **dict.fromkeys(classes, 1))
        query = f"allocation_candidates?member_of={zone}&resources=" + ",".join(f"{name}:1" for name in classes)
        self.assertEqual(len(self.api("GET", f"{query}&limit=5")["allocation_requests"]), 5)
        refusal = self.api("GET", query + "&required=HW_NUMA_ROOT" * 150, status=400)
        self.assertIn("too many combinations", refusal["errors"][0]["detail"])

    def test_bad_requests_change_nothing(self):
        host = self.provider(VCPU=4)
        for inventory in ({}, {"total": 0}, {"total": "4"}, {"total": 1 << 31}, {"total": 1, "reserved": 2}):
            self.replace(host, "inventories", {"VCPU": inventory}, 400)
        self.replace(host, "inventories", {"CUSTOM_UNKNOWN": {"total": 1}}, 400)
        self.replace(host, "traits", ["CUSTOM_UNKNOWN"], 400)
        self.replace(host, "aggregates", ["one"], 400)
        self.api(
            "PUT", f"resource_providers/{host}/traits", {"traits": [], "resource_provider_generation": 0}, status=409
        )
        for resources in ({host: {"VCPU": 0}}, {host: {"VCPU": 1 << 62}}, {host: {}}, {new_id(): {"VCPU": 1}}):
            self.api("PUT", f"allocations/{new_id()}", claim(resources), status=400)
        for query in ("", "resources=VCPU", "resources=VCPU:1&limit=0", "resources=VCPU:1&x=1", "resources=NONE:1"):
            self.api("GET", f"allocation_candidates?{query}", status=400)
        self.assertEqual(self.api("GET", f"resource_providers/{host}")["generation"], 1)
        self.replace(host, "inventories", {"VCPU": {"total": (1 << 31) - 1, "allocation_ratio": 3e38}})
        self.assert_candidates(f"resources=VCPU:9&in_tree={host}", {host})

    def test_microversions(self):
        self.assertEqual(self.api("GET", "traits", version="1.40", status=406)["errors"][0]["max_version"], "1.39")
        self.api("GET", "traits", version="1.5", status=404)
        location = self.send("POST", "resource_providers", {"name": "old"}, version="1.0").headers["Location"]
        host, consumer = location.rsplit("/", 1)[1], new_id()
        self.assertNotIn("root_provider_uuid", self.api("GET", f"resource_providers/{host}", version="1.13"))
        self.replace(host, "inventories", {"IPV4_ADDRESS": {"total": 2}})
        body = self.api("GET", "allocation_candidates?resources=IPV4_ADDRESS:2", version="1.10")["allocation_requests"][
            0
        ]
        self.api("PUT", f"allocations/{consumer}", body, version="1.7")
        self.assertEqual(self.api("GET", f"allocations/{consumer}")["consumer_type"], "unknown")

    def test_members_see_only_their_own_usages(self):
        member = self.admin.make_user("member")
        self.api("GET", f"usages?project_id={member.project}", user=member)
        for path in (f"usages?project_id={self.admin.project}", "resource_providers", "allocation_candidates"):
            self.api("GET", path, user=member, status=403)
        self.api("PUT", f"allocations/{new_id()}", claim({}), user=member, status=403)
