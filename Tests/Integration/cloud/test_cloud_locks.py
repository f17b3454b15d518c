"""On PostgreSQL, frequent writes run beside each other and still keep their service's rules."""
# run.py: level=ci part=cloud

import concurrent.futures
import contextlib
import subprocess

from harness.compute_api import DEADLINE_SECONDS
from harness.metering_api import START, V1, MeteringTestCase
from harness.stack_api import Stack, resource, template
from harness.waiting import eventually

from cloud.test_cloud_postgresql import OnPostgreSQL

NEUTRON = "/networking/v2.0"
CINDER = "/volume/v3"


def in_parallel(function, items):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


class LockTests(OnPostgreSQL, MeteringTestCase):
    def sql(self, statement):
        command = [self.server.programs / "psql", "-XqAt", self.server.url(self.store.database), "-c", statement]
        return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()

    def tearDown(self):
        self.assertEqual(self.sql("SELECT sum(deadlocks) FROM pg_stat_database"), "0")

    @contextlib.contextmanager
    def open_write(self):
        """Like a locked write of another node in each service that has not committed yet."""
        tables = self.sql(
            "SELECT string_agg(oid::regclass::text, ',') FROM pg_class WHERE relname = 'ringfort_migration'"
        )
        command = [self.server.programs / "psql", "-qAt", self.server.url(self.store.database)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as psql:
            script = f"BEGIN; LOCK TABLE {tables} IN ROW EXCLUSIVE MODE; SELECT 1;"
            print(script, file=psql.stdin, flush=True)
            self.assertEqual(psql.stdout.readline(), "1\n")
            yield

    def test_a_port_does_not_wait_for_another_write(self):
        network = self.api.network()
        with self.open_write():
            port = self.api.neutron("port", network_id=network)["id"]
            self.api("PUT", f"{NEUTRON}/ports/{port}", {"port": {"name": "renamed"}})
            self.api("DELETE", f"{NEUTRON}/ports/{port}")

    def test_ports_on_several_networks_keep_to_the_quota_and_share_no_address(self):
        user = self.api.new_user()
        networks = [user.network(), user.network(cidr="10.2.0.0/24")]
        self.api("PUT", f"{NEUTRON}/quotas/{user.project}", {"quota": {"port": 25}})

        def create(network):
            return user.status("POST", f"{NEUTRON}/ports", {"port": {"network_id": network}})

        self.assertEqual(sorted(in_parallel(create, networks * 20)), [201] * 25 + [409] * 15)
        self.assertEqual(len({port["fixed_ips"][0]["ip_address"] for port in user.ports()}), 25)
        deletions = in_parallel(lambda port: user.status("DELETE", f"{NEUTRON}/ports/{port['id']}"), user.ports() * 2)
        self.assertEqual(sorted(deletions), [204] * 25 + [404] * 25)

    def external_network(self):
        network = self.api.neutron("network", **{"router:external": True})["id"]
        self.api.neutron("subnet", network_id=network, cidr="192.0.2.0/24", ip_version=4)
        return network

    def route_a_floating_ip(self, user, external):
        network = user.network()
        group = user.neutron("security_group", name="web")["id"]
        user.neutron("security_group_rule", security_group_id=group, direction="ingress")
        port = user.neutron("port", network_id=network, security_groups=[group])
        subnet = port["fixed_ips"][0]["subnet_id"]
        router = user.neutron("router", external_gateway_info={"network_id": external})["id"]
        user("PUT", f"{NEUTRON}/routers/{router}/add_router_interface", {"subnet_id": subnet})
        user("POST", "/load-balancer/v2/lbaas/loadbalancers", {"loadbalancer": {"vip_subnet_id": subnet}})
        floating = user.neutron("floatingip", floating_network_id=external, port_id=port["id"])
        user("DELETE", f"{NEUTRON}/ports/{port['id']}")
        segment = self.api("GET", f"{NEUTRON}/networks/{network}")["network"]["provider:segmentation_id"]
        return floating["floating_ip_address"], segment

    def test_projects_on_one_external_network_do_not_wait_and_share_no_address_or_segment(self):
        external, users = self.external_network(), [self.api.new_user() for _ in range(4)]
        with self.open_write():
            made = in_parallel(lambda user: self.route_a_floating_ip(user, external), users * 2)
        self.assertEqual([len(set(column)) for column in zip(*made, strict=True)], [8, 8])

    def test_a_network_is_not_deleted_or_unshared_under_a_new_port_of_another_project(self):
        owner, guest = self.api.new_user(), self.api.new_user()
        for turn in range(20):
            network = owner.neutron("network")["id"]
            sharing = {"object_type": "network", "object_id": network, "action": "access_as_shared"}
            body = {"rbac_policy": {**sharing, "target_tenant": guest.project}}
            policy = owner("POST", f"{NEUTRON}/rbac-policies", body)["rbac_policy"]["id"]
            requests = [
                (owner, "DELETE", f"{NEUTRON}/networks/{network}" if turn % 2 else f"{NEUTRON}/rbac-policies/{policy}"),
                (guest, "POST", f"{NEUTRON}/ports", {"port": {"network_id": network}}),
            ]
            self.assertIn(in_parallel(lambda one: one[0].status(*one[1:]), requests), ([204, 404], [409, 201]))
            for port in guest.ports():
                guest("DELETE", f"{NEUTRON}/ports/{port['id']}")
            owner.status("DELETE", f"{NEUTRON}/networks/{network}")

    def available(self, user, kind, **fields):
        path = f"{CINDER}/{kind}s/" + user("POST", f"{CINDER}/{kind}s", {kind: fields})[kind]["id"]
        eventually(lambda: user("GET", path)[kind]["status"] == "available", f"{path} is ready", DEADLINE_SECONDS)
        return path

    def test_the_other_everyday_writes_of_a_member_do_not_wait(self):
        user, flavor = self.api.new_user(), self.api.flavor()
        with self.open_write():
            image = user.public_image(visibility="private")
            group = user("POST", "os-server-groups", {"server_group": {"name": "g", "policy": "affinity"}})[
                "server_group"
            ]["id"]
            user("POST", "os-keypairs", {"keypair": {"name": "key"}})
            server = user.boot(image, flavorRef=flavor, hints={"group": group})
            eventually(
                lambda: user.status("GET", f"{V1}/resource/instance/{server}") == 200, "it is metered", DEADLINE_SECONDS
            )
            volume = user.new_volume()
            copies = [self.available(user, kind, volume_id=volume) for kind in ("snapshot", "backup")]
            user("POST", f"servers/{server}/os-volume_attachments", {"volumeAttachment": {"volumeId": volume}})
            user.settle(server)
            user.extend(server, volume, 2)
            secret = user("POST", "/key-manager/v1/secrets", {"name": "s"})["secret_ref"].split("/")[-1]
            others = [f"os-server-groups/{group}", "os-keypairs/key", f"/image/v2/images/{image}"]
            for path in (*copies, *others, f"{V1}/metric/{user.metric()}", f"/key-manager/v1/secrets/{secret}"):
                user("DELETE", path)
            user.remove(server)
            stack = Stack(user)
            stack.create(template({"one": resource("Heat::RandomString")}))
            stack.delete()

    def test_an_upload_to_an_image_waits_for_the_volumes_lock(self):
        volume = self.api.new_volume()
        upload = ("POST", f"{CINDER}/volumes/{volume}/action", {"os-volume_upload_image": {"image_name": "copy"}})
        table = self.sql(
            "SELECT attrelid::regclass FROM pg_attribute WHERE attrelid::regclass::text LIKE '%.volume' LIMIT 1"
        )
        command = [self.server.programs / "psql", "-qAt", self.server.url(self.store.database)]
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            # The deletion has its lock, and cannot write its row yet.
            with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as psql:
                print(f"BEGIN; SELECT 1 FROM {table} WHERE id = '{volume}' FOR UPDATE;", file=psql.stdin, flush=True)
                self.assertEqual(psql.stdout.readline(), "1\n")
                responses = []
                for request in (("DELETE", f"{CINDER}/volumes/{volume}"), upload):
                    responses.append(pool.submit(self.api.status, *request))
                    waiting = "SELECT count(*) FROM pg_locks WHERE NOT granted"
                    eventually(lambda waiting=waiting: int(self.sql(waiting)) >= len(responses), "the request waits")
            self.assertIn([response.result() for response in responses], ([202, 400], [202, 404]))

    def test_new_and_transferred_volumes_keep_to_the_quota(self):
        giver, taker = self.api.new_user(), self.api.new_user()
        self.api("PUT", f"{CINDER}/os-quota-sets/{taker.project}", {"quota_set": {"volumes": 3}})
        requests = []
        for _ in range(4):
            offer = giver("POST", f"{CINDER}/volume-transfers", {"transfer": {"volume_id": giver.new_volume()}})[
                "transfer"
            ]
            requests += [
                (f"{CINDER}/volume-transfers/{offer['id']}/accept", {"accept": {"auth_key": offer["auth_key"]}}),
                (f"{CINDER}/volumes", {"volume": {"size": 1}}),
            ]
        with self.open_write():
            statuses = in_parallel(lambda request: taker.status("POST", *request), requests)
        self.assertEqual(sorted(statuses), [202] * 3 + [413] * 5)

    def test_a_server_that_leaves_its_host_waits_for_a_volume_that_is_being_extended(self):
        user = self.api.new_user()
        server, volume = user.boot(self.api.public_image(), flavorRef=self.api.flavor()), user.new_volume()
        user("POST", f"servers/{server}/os-volume_attachments", {"volumeAttachment": {"volumeId": volume}})
        user.settle(server)
        self.store.execute("volumes", f"UPDATE volume SET status = 'extending', job_id = 'slow' WHERE id = '{volume}'")
        user("POST", f"servers/{server}/action", {"shelve": None})
        waiting = f"SELECT 1 FROM compute.workflow WHERE signal = 'volume {volume}'"
        eventually(lambda: user.last_result(server) or self.sql(waiting), "it reaches the volume", DEADLINE_SECONDS)
        self.store.execute("volumes", f"UPDATE volume SET status = 'in-use', job_id = NULL WHERE id = '{volume}'")
        user.settle(server, "SHELVED_OFFLOADED")
        self.assertEqual([one["host_name"] for one in self.api.volume(volume)["attachments"]], [None])

    def test_no_measure_is_lost(self):
        metric = self.api.metric()
        in_parallel(lambda second: self.api.add(metric, [(START + second, 1)]), range(50))
        self.assertEqual(self.api.read(metric, "granularity=60&aggregation=sum"), [(START, 50)])

    def test_nested_stacks_of_several_roots_go_on_side_by_side(self):
        group = resource("Heat::ResourceGroup", count=3, resource_def={"type": "OS::Heat::RandomString"})

        def live(stack):
            stack.create(template({"one": group, "two": group}))
            self.assertEqual(set(stack.resources()), {"one", "two"})
            stack.delete()

        in_parallel(live, [Stack(self.api) for _ in range(6)])
