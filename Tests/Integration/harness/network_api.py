"""The networking and load balancer APIs over plain HTTP."""

import base64
import json
import uuid

from harness.ringfort import call
from harness.volume_api import VolumeAPI
from harness.waiting import eventually

PATHS = {
    "security_group": "security-groups",
    "security_group_rule": "security-group-rules",
    "address_group": "address-groups",
    "address_scope": "address-scopes",
    "rbac_policy": "rbac-policies",
    "policy": "qos/policies",
    "l7policy": "/load-balancer/v2/lbaas/l7policies",
    **{kind: f"/load-balancer/v2/lbaas/{kind}s" for kind in ("loadbalancer", "listener", "pool", "healthmonitor")},
}


def path_of(kind):
    return PATHS.get(kind, kind + "s")


def address_of(port, index=0):
    return port["fixed_ips"][index]["ip_address"]


class NetworkAPI(VolumeAPI):
    """One user in one project. A path without a leading slash is below /networking/v2.0."""

    def send(self, method, path, body=None, **headers):
        path = path if path.startswith("/") else f"/networking/v2.0/{path}"
        body = None if body is None else json.dumps(body)
        return call(self.port, method, path, body, {"X-Auth-Token": self.token, **headers})

    def new_user(self, role="member", project=None):
        name = uuid.uuid4().hex
        user = NetworkAPI.__new__(NetworkAPI)
        vars(user).update(vars(self.make_user(name, role, project)), name=name)
        return user

    def refusal(self, *request, **headers):
        """The status and Neutron's type of error."""
        response = self.send(*request, **headers)
        assert response.status >= 400, (request, response.status, response.body)
        return response.status, json.loads(response.body).get("NeutronError", {}).get("type")

    def create(self, kind, **fields):
        """In the names of fields, `__` stands for a colon."""
        return self("POST", path_of(kind), {kind: {key.replace("__", ":"): fields[key] for key in fields}})[kind]

    def get(self, kind, item):
        return self("GET", f"{path_of(kind)}/{item['id']}")[kind]

    def change(self, kind, item, **fields):
        return self("PUT", f"{path_of(kind)}/{item['id']}", {kind: fields})[kind]

    def remove(self, kind, item):
        self("DELETE", f"{path_of(kind)}/{item['id']}")

    def until(self, kind, item, **fields):
        eventually(lambda: fields.items() <= self.get(kind, item).items(), f"{kind} {item['id']} has {fields}")

    def subnet(self, cidr, network=None, **fields):
        """A subnet, on a new network unless one is given."""
        network = network or self.create("network")["id"]
        return self.create("subnet", network_id=network, cidr=cidr, ip_version=6 if ":" in cidr else 4, **fields)

    def port_on(self, subnet, **fields):
        return self.create("port", network_id=subnet["network_id"], **fields)

    def router(self, *subnets, gateway=None):
        router = self.create("router", external_gateway_info={"network_id": gateway} if gateway else None)
        for subnet in subnets:
            self("PUT", f"routers/{router['id']}/add_router_interface", {"subnet_id": subnet["id"]})
        return router

    def allow(self, group, **fields):
        return self.create("security_group_rule", security_group_id=group["id"], **{"direction": "ingress", **fields})

    def open_group(self):
        """The ids of a security group that lets everything in."""
        group = self.create("security_group", name="open")
        for ethertype in ("IPv4", "IPv6"):
            self.allow(group, ethertype=ethertype)
        return [group["id"]]

    def add_member(self, pool, **fields):
        return self("POST", f"{path_of('pool')}/{pool['id']}/members", {"member": fields})["member"]

    def store_secret(self, payload):
        """The address of a new secret with these bytes."""
        encoding = {"payload_content_type": "application/octet-stream", "payload_content_encoding": "base64"}
        body = {"payload": base64.b64encode(payload).decode(), **encoding}
        return self("POST", "/key-manager/v1/secrets", body)["secret_ref"]
