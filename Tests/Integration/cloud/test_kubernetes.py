"""The requests of Kubernetes' cloud controller and Cinder CSI driver with their defaults, as their source makes them.

They sign in with the application credential of the manual's `cloud.conf`.
"""
# run.py: level=ci part=cloud

import configparser
import json
import unittest

from harness import isolation
from harness.ringfort import ROOT, call
from harness.waiting import eventually
from orchestration.test_stack_servers import ServerStackTestCase

BALANCING, NETWORKING, VOLUMES = "/load-balancer/v2.0/lbaas", "/networking/v2.0", "/volume/v3"
TIMEOUTS = {
    "timeout_client_data": 50000,
    "timeout_member_connect": 5000,
    "timeout_member_data": 50000,
    "timeout_tcp_inspect": 0,
}


def setUpModule():
    isolation.enter()


class KubernetesTests(ServerStackTestCase):
    def setUp(self):
        super().setUp()
        self.settings = configparser.ConfigParser()
        self.settings.read(ROOT / "Documentation/examples/kubernetes/cloud.conf")
        self.assertLessEqual(
            {"application-credential-id", "application-credential-secret"}, set(self.settings["Global"])
        )
        (user,) = self.admin("GET", f"/identity/v3/users?name={self.api.name}")["users"]
        body = {"application_credential": {"name": "kubernetes"}}
        made = self.api("POST", f"/identity/v3/users/{user['id']}/application_credentials", body)[
            "application_credential"
        ]
        identity = {
            "methods": ["application_credential"],
            "application_credential": {key: made[key] for key in ("id", "secret")},
        }
        response = call(self.api.port, "POST", "/identity/v3/auth/tokens", json.dumps({"auth": {"identity": identity}}))
        self.token = response.headers["X-Subject-Token"]
        catalog = json.loads(response.body)["token"]["catalog"]
        self.assertLessEqual(
            {"compute", "network", "load-balancer", "key-manager", "volumev3"}, {s["type"] for s in catalog}
        )
        (self.public,) = self.ask("GET", f"{NETWORKING}/networks?router%3Aexternal=true")["networks"]
        network = self.api.network()
        (self.subnet,) = self.ask("GET", f"{NETWORKING}/subnets?network_id={network}")["subnets"]
        router = self.api.neutron("router", external_gateway_info={"network_id": self.public["id"]})
        self.api("PUT", f"{NETWORKING}/routers/{router['id']}/add_router_interface", {"subnet_id": self.subnet["id"]})
        image = self.api("GET", "/image/v2/images?name=guest")["images"][0]["id"]
        self.node = self.api.boot(image, name="node-1", networks=[{"uuid": network}])

    def ask(self, method, path, body=None, version=None):
        headers = {"X-Auth-Token": self.token, "Accept": "application/json", "Content-Type": "application/json"}
        headers |= {"OpenStack-API-Version": version} if version else {}
        response = call(self.api.port, method, path, body and json.dumps(body), headers)
        self.assertLess(response.status, 300, (method, path, response.body))
        return json.loads(response.body) if response.body else None

    def wait(self, path, **fields):
        eventually(lambda: fields.items() <= next(iter(self.ask("GET", path).values())).items(), f"{path} has {fields}")

    def test_a_service_of_the_type_load_balancer(self):
        (server,) = self.ask("GET", "/compute/v2.1/servers/detail?name=%5Enode-1%24")["servers"]
        (port,) = self.ask("GET", f"{NETWORKING}/ports?device_id={server['id']}")["ports"]
        newest = self.ask("GET", "/load-balancer/")["versions"][-1]["id"]
        self.assertGreaterEqual(int(newest.split(".")[1]), 16)
        self.assertEqual(self.ask("GET", f"{BALANCING}/loadbalancers?name=kube_service_web")["loadbalancers"], [])

        def member(number, **more):
            address = port["fixed_ips"][0]["ip_address"]
            return {
                "address": address,
                "protocol_port": number,
                "name": "node-1",
                "subnet_id": self.subnet["id"],
                **more,
            }

        def listener(protocol, number, monitor, **more):
            monitor = monitor | {"name": "monitor", "delay": 5, "timeout": 3, "max_retries": 1, "max_retries_down": 3}
            pool = {"name": "pool", "protocol": protocol, "lb_algorithm": "ROUND_ROBIN", "healthmonitor": monitor}
            own = {
                "name": "listener",
                "protocol": protocol,
                "protocol_port": number,
                "connection_limit": -1,
                "tags": ["web"],
            }
            members = [member(30_000 + number, **more)]
            return own | TIMEOUTS | {"allowed_cidrs": ["0.0.0.0/0"], "default_pool": pool | {"members": members}}

        local = {"type": "HTTP", "url_path": "/healthz", "http_method": "GET", "expected_codes": "200"}
        listeners = [
            listener("TCP", 80, {"type": "TCP"}),
            listener("UDP", 80, {"type": "UDP-CONNECT"}),
            listener("TCP", 443, local, monitor_port=31_000),
            listener("UDP", 443, local, monitor_port=31_000),
        ]
        wanted = {"name": "kube_service_web", "description": "Kubernetes external service", "provider": "amphora"}
        wanted |= {"vip_subnet_id": self.subnet["id"], "tags": ["kube_service_web"], "listeners": listeners}
        balancer = self.ask("POST", f"{BALANCING}/loadbalancers", {"loadbalancer": wanted})["loadbalancer"]
        path = f"{BALANCING}/loadbalancers/{balancer['id']}"
        self.wait(path, provisioning_status="ACTIVE")
        (outside,) = self.ask("GET", f"{NETWORKING}/subnets?network_id={self.public['id']}")["subnets"]
        floating = {
            "floating_network_id": self.public["id"],
            "port_id": balancer["vip_port_id"],
            "subnet_id": outside["id"],
        }
        floating = self.ask("POST", f"{NETWORKING}/floatingips", {"floatingip": floating})["floatingip"]

        found = self.ask("GET", f"{BALANCING}/listeners?loadbalancer_id={balancer['id']}")["listeners"]
        self.assertEqual([(one["allowed_cidrs"], one["connection_limit"]) for one in found], [(["0.0.0.0/0"], -1)] * 4)
        first = next(one for one in found if (one["protocol"], one["protocol_port"]) == ("TCP", 80))
        pool = f"{BALANCING}/pools/{first['default_pool_id']}"
        for method, target, body in [
            ("PUT", f"{pool}/members", {"members": [member(30_080), member(30_081)]}),
            ("PUT", f"{BALANCING}/listeners/{first['id']}", {"listener": {"allowed_cidrs": ["192.0.2.0/24"]}}),
            ("DELETE", pool, None),
            (
                "POST",
                f"{BALANCING}/pools",
                {
                    "pool": {
                        "listener_id": first["id"],
                        "protocol": "PROXY",
                        "lb_algorithm": "ROUND_ROBIN",
                        "session_persistence": {"type": "SOURCE_IP"},
                    }
                },
            ),
        ]:
            self.ask(method, target, body)
            self.wait(path, provisioning_status="ACTIVE")
        self.ask("DELETE", f"{NETWORKING}/floatingips/{floating['id']}")
        self.ask("DELETE", f"{path}?cascade=true")
        self.assertEqual(len(self.ask("GET", f"{NETWORKING}/ports?network_id={port['network_id']}")["ports"]), 2)

    def test_a_persistent_volume(self):
        zone = self.ask("GET", f"/compute/v2.1/servers/{self.node}")["server"]["OS-EXT-AZ:availability_zone"]
        base = f"{VOLUMES}/{self.api.project}"
        self.assertEqual(self.ask("GET", f"{base}/volumes/detail?name=pvc-1", version="volume 3.34")["volumes"], [])
        metadata = {"cinder.csi.openstack.org/cluster": "kubernetes", "csi.storage.k8s.io/pvc/name": "data"}
        wanted = {
            "name": "pvc-1",
            "size": 1,
            "availability_zone": zone,
            "description": "Created by CSI",
            "metadata": metadata,
        }
        volume = self.ask("POST", f"{base}/volumes", {"volume": wanted})["volume"]["id"]
        path, attachments = f"{base}/volumes/{volume}", f"/compute/v2.1/servers/{self.node}/os-volume_attachments"
        self.wait(path, status="available", availability_zone=zone)
        self.ask("POST", attachments, {"volumeAttachment": {"volumeId": volume}})
        self.wait(path, status="in-use")
        self.assertEqual([one["server_id"] for one in self.ask("GET", path)["volume"]["attachments"]], [self.node])
        # Older releases of Gophercloud name the service as the catalog does.
        self.ask("POST", f"{path}/action", {"os-extend": {"new_size": 2}}, version="volumev3 3.42")
        self.wait(path, status="in-use", size=2)
        unforced = json.dumps({"snapshot": {"volume_id": volume}})
        headers = {"X-Auth-Token": self.token, "Content-Type": "application/json"}
        self.assertIn(b"without force", call(self.api.port, "POST", f"{base}/snapshots", unforced, headers).body)
        snapshot = {"volume_id": volume, "name": "snapshot-1", "force": True, "metadata": metadata}
        snapshot = self.ask("POST", f"{base}/snapshots", {"snapshot": snapshot})["snapshot"]["id"]
        self.wait(f"{base}/snapshots/{snapshot}", status="available")
        self.assertEqual(len(self.ask("GET", f"{base}/snapshots?name=snapshot-1&status=available")["snapshots"]), 1)
        copy = self.ask("POST", f"{base}/volumes", {"volume": wanted | {"size": 2, "snapshot_id": snapshot}})["volume"]
        self.wait(f"{base}/volumes/{copy['id']}", status="available")
        self.ask("DELETE", f"{attachments}/{volume}")
        self.wait(path, status="available")


if __name__ == "__main__":
    unittest.main()
