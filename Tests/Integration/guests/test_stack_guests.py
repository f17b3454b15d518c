"""The manual's web stack on real guests, with their use measured from libvirt."""
# run.py: level=test part=guests

import json
import unittest
import urllib.request

from harness import isolation
from harness.guests import BOOT_SECONDS, GuestAPI, GuestCloud
from harness.metering_api import MeteringAPI
from harness.mode import full_only
from harness.stack_api import Stack
from harness.waiting import eventually
from orchestration.test_stacks import EXAMPLES

# Each server tells its name. A request for /cgi-bin/work keeps it busy for good.
SCRIPT = """#!/bin/sh
mkdir -p /www/cgi-bin
hostname > /www/index.html
cat > /www/cgi-bin/work <<'END'
#!/bin/sh
setsid sh -c 'while :; do :; done' < /dev/null > /dev/null 2>&1 &
printf 'Content-Type: text/plain\\r\\n\\r\\nworking'
END
chmod +x /www/cgi-bin/work
httpd -h /www
"""


class SampledCloud(GuestCloud):
    prefix = ("env", "RINGFORT_TEST_METERING=1")


class API(GuestAPI, MeteringAPI):
    pass


def fetch(url):
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=5) as response:
            return response.read().decode().strip()
    except OSError:
        return None


@full_only
class ScalingTests(unittest.TestCase):
    def test_load_adds_a_server_and_deletion_leaves_nothing(self):
        isolation.enter()
        cloud = SampledCloud()
        self.addCleanup(cloud.remove)
        api = API(cloud.start(), cloud.cloud_port)
        parameters = {"image": api.tiny_image(os_shutdown_timeout="0"), "flavor": api.flavor(ram=128), "script": SCRIPT}
        # Booting is work too, so no load is too much at first.
        parameters |= {"min_size": 1, "max_size": 2, "busy_percent": 100}
        eventually(lambda: api("GET", "os-hypervisors")["hypervisors"], "the host has registered")
        before = self.inventory(api)
        stack = Stack(api).create(
            (EXAMPLES / "web.yaml").read_text(),
            files={"web-server.yaml": (EXAMPLES / "web-server.yaml").read_text()},
            parameters=parameters,
        )
        url, alarm = stack.outputs()["url"], f"/alarming/v2/alarms/{stack.resources()['busy']}"
        names = {eventually(lambda: fetch(url), "a server responds through the balancer", BOOT_SECONDS, pause=1)}
        (server,) = (one["id"] for one in api("GET", "servers")["servers"])
        metrics = api("GET", f"/metric/v1/resource/instance/{server}")["metrics"]

        def is_idle():
            return all(value < 10 for _, value in api.read(metrics["cpu_util"], "granularity=60")[-2:])

        eventually(is_idle, "the server is idle for two periods", BOOT_SECONDS, pause=2)
        # A busy machine may give a guest only a small part of a core.
        stack.update(parameters={"busy_percent": 10})
        eventually(lambda: api("GET", f"{alarm}/state") == "ok", "the alarm is evaluated", BOOT_SECONDS)
        self.assertEqual(len(api("GET", "servers")["servers"]), 1)

        self.assertEqual(eventually(lambda: fetch(f"{url}/cgi-bin/work"), "the work starts", BOOT_SECONDS), "working")
        eventually(lambda: api("GET", f"{alarm}/state") == "alarm", "the load fires the alarm", BOOT_SECONDS, pause=1)

        def both_respond():
            names.add(fetch(url))
            return len(names - {None}) == 2

        eventually(both_respond, "a second server responds through the balancer", BOOT_SECONDS, pause=1)
        stack.nested("servers").wait("UPDATE_COMPLETE")
        self.assert_measured(api, server)

        stack.delete()
        eventually(lambda: self.inventory(api) == before, "nothing is left", BOOT_SECONDS)
        eventually(
            lambda: cloud.count("metering", "usage_span WHERE item <> 'image' AND ended_at IS NULL") == 0,
            "billing ends",
        )
        # libvirt keeps its log of each guest.
        self.assertEqual({path.parent.parent.name for path in cloud.data.glob(f"hypervisor/**/*{server}*")}, {"log"})
        self.assertEqual(cloud.northbound("lb-list"), "")

    def assert_measured(self, api, server):
        def last(resource, name):
            return api.read(resource["metrics"][name], "granularity=60&aggregation=last")[-1][1]

        def device(kind):
            (found,) = api("POST", f"/metric/v1/search/resource/instance_{kind}", {"=": {"instance_id": server}})
            return found

        instance = api("GET", f"/metric/v1/resource/instance/{server}")
        self.assertGreater(last(instance, "cpu"), 1e9)
        self.assertGreater(last(instance, "memory.resident"), 16)
        self.assertGreater(last(device("disk"), "disk.device.read.bytes"), 1 << 20)
        self.assertGreater(last(device("network_interface"), "network.outgoing.bytes"), 0)
        billed = {"server", "server_disk", "floating_ip", "image", "traffic"}
        self.assertEqual({item for item, _ in api.usage()}, billed)

    def inventory(self, api):
        kinds = ("networks", "subnets", "ports", "routers", "floatingips")
        paths = [f"/networking/v2.0/{kind}?fields=id" for kind in kinds]
        paths += ["servers", "/volume/v3/volumes?all_tenants=1", "/load-balancer/v2/lbaas/loadbalancers"]
        paths += ["/alarming/v2/alarms", "/identity/v3/OS-TRUST/trusts"]
        groups = api("GET", "/networking/v2.0/security-groups")["security_groups"]
        return json.dumps([[api("GET", path) for path in paths], [one for one in groups if one["name"] != "default"]])
