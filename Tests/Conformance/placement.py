"""Runs Placement's own API tests against a new cloud. Needs root.

    make conformance-placement                     # all files
    make conformance-placement ARGS="reshaper"     # files that match a regular expression

The run fails unless the tests that fail in more than the wording of an error are exactly those in
placement-expected-failures.txt. Why each one failed is kept in .build/conformance/placement.log.
"""

import os
import sys
import uuid

import gabbits
from placement_fixtures import FIXTURES, Providers

# What the files expect in the environment, besides the ids of their fixture's providers and aggregates.
RANDOM_VARIABLES = """RP_UUID RP_NAME RP_UUID1 RP_NAME1 RP_UUID2 RP_NAME2 ALT_RP_UUID ALT_RP_NAME USER_ID USER_ID_ALT
    ALT_USER_ID INSTANCE_UUID MIGRATION_UUID CONSUMER_UUID PARENT_PROVIDER_UUID ALT_PARENT_PROVIDER_UUID
    ADMIN_PROJECT_ID SERVICE_PROJECT_ID""".split()
# Strongest first. Each implies those after it, except `service`.
ROLES = ["admin", "service", "member", "reader"]


class Placement(gabbits.Suite):
    prefix = "/placement"
    directory = "placement/tests/functional/gabbits"

    def __init__(self, store):
        super().__init__(store)
        self.tokens, self.projects = {}, {}
        for variable in ("PROJECT_ID", "PROJECT_ID_ALT"):
            project = self.admin("POST", "/identity/v3/projects", {"project": {"name": variable}})["project"]["id"]
            self.projects[project], os.environ[variable] = (variable, project), project
        os.environ.update({f"CUSTOM_RES_CLASS{suffix}": f"CUSTOM_IRON_NFV{suffix}" for suffix in ("", "1", "2")})

    def token(self, headers):
        """The tests give a user's name as the token, and the roles and the scope in further headers."""
        if "x-auth-token" not in headers:
            return None
        is_admin = headers["x-auth-token"].partition(":")[0] == "admin"
        roles = headers.pop("x-roles", "admin" if is_admin else "member").split(",")
        role = next(one for one in ROLES if one in roles)
        scope = "system" if headers.pop("openstack-system-scope", None) else headers.pop("x-project-id", None)
        if (role, scope) not in self.tokens:
            self.tokens[role, scope] = self.sign_in(role, scope)
        return self.tokens[role, scope]

    def request(self, *request, **options):
        """The tests expect the service at the root of its host, so links in documents lose the prefix."""
        headers, body = super().request(*request, **options)
        return headers, body.replace(f'"{self.prefix}/'.encode(), b'"/')

    def sign_in(self, role, scope):
        name = uuid.uuid4().hex
        user = self.admin.make_user(name, role, self.projects.get(scope))
        if scope != "system":
            return user.token
        user_id = self.admin("GET", f"/identity/v3/users?name={name}")["users"][0]["id"]
        role_id = self.admin("GET", f"/identity/v3/roles?name={role}")["roles"][0]["id"]
        self.admin("PUT", f"/identity/v3/system/users/{user_id}/roles/{role_id}")
        return self.store.token(name, "secret", {"system": {"all": True}})

    def send(self, method, path, body=None, version="1.39"):
        return self.api(method, path, body, {"OpenStack-API-Version": f"placement {version}"})

    def prepare(self, fixture):
        self.empty()
        os.environ.update({variable: str(uuid.uuid4()) for variable in RANDOM_VARIABLES})
        FIXTURES[fixture](Providers(self.send))

    def empty(self):
        while providers := self.send("GET", "/resource_providers")["resource_providers"]:
            for leaf in {one["uuid"] for one in providers} - {one["parent_provider_uuid"] for one in providers}:
                for consumer in self.send("GET", f"/resource_providers/{leaf}/allocations")["allocations"]:
                    self.send("DELETE", f"/allocations/{consumer}")
                self.send("DELETE", f"/resource_providers/{leaf}")
        for trait in self.send("GET", "/traits?name=startswith:CUSTOM_")["traits"]:
            self.send("DELETE", f"/traits/{trait}")
        for one in self.send("GET", "/resource_classes")["resource_classes"]:
            if one["name"].startswith("CUSTOM_"):
                self.send("DELETE", f"/resource_classes/{one['name']}")


if __name__ == "__main__":
    sys.exit(gabbits.main(Placement, "placement", __doc__))
