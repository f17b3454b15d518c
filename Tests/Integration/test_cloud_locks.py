"""On PostgreSQL, frequent writes run beside each other and still keep their service's rules."""

import concurrent.futures
import contextlib
import subprocess

from metering_api import START, MeteringTestCase
from stack_api import Stack, resource, template
from test_cloud_postgresql import OnPostgreSQL

NEUTRON = "/networking/v2.0"


def in_parallel(function, items):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        return list(pool.map(function, items))


class LockTests(OnPostgreSQL, MeteringTestCase):
    @contextlib.contextmanager
    def open_write(self, schema):
        """Like another node's locked write that has not committed yet."""
        command = [self.server.programs / "psql", "-qAt", self.server.url(self.store.database)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as psql:
            script = f"BEGIN; LOCK TABLE {schema}.ringfort_migration IN ROW EXCLUSIVE MODE; SELECT 1;"
            print(script, file=psql.stdin, flush=True)
            self.assertEqual(psql.stdout.readline(), "1\n")
            yield

    def test_a_port_does_not_wait_for_another_write(self):
        network = self.api.network()
        with self.open_write("networks"):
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
