"""Runs Gnocchi's own API tests against a new cloud. Needs root.

    make conformance-metrics                     # all files
    make conformance-metrics ARGS="archive"      # files that match a regular expression

The run fails unless the tests that fail in more than the wording of an error are exactly those in
metrics-expected-failures.txt. Why each one failed is kept in .build/conformance/metrics.log.
"""

import base64
import re
import sys
import urllib.parse

import gabbits


class Metrics(gabbits.Suite):
    prefix = "/metric"
    directory = "gnocchi/tests/functional/gabbits"

    def __init__(self, store):
        super().__init__(store)
        self.users, self.creators = {}, {}
        self.names_projects = self.is_privileged = False
        self.built_in_types = self.names("resource_type")

    def run(self, path):
        self.names_projects = "project_id:" in path.read_text()
        return super().run(path)

    def request(self, url, *request, **options):
        """Responses get the tests' name of a user for its ids.

        In some files `foobar` gives resources to made-up projects, which only an administrator may do here. There it is
        one, except where the tests check that it is not.
        """
        self.is_privileged = self.names_projects and not re.search("/v1/(archive_policy|resource_type|status)", url)
        headers, body = super().request(url, *request, **options)
        for creator, name in self.creators.items():
            body = body.replace(creator.encode(), name.encode())
        return headers, body

    def token(self, headers):
        """The tests name their user with basic authentication. Each gets a project of its own."""
        scheme, _, credentials = headers.pop("authorization", "").partition(" ")
        if scheme.lower() != "basic":
            return None
        name = base64.b64decode(credentials).decode().partition(":")[0]
        role = "admin" if name == "admin" or name == "foobar" and self.is_privileged else "member"
        if (name, role) not in self.users:
            user = self.users[name, role] = self.admin.make_user(f"{name}-{role}", role)
            (found,) = self.admin("GET", f"/identity/v3/users?name={name}-{role}")["users"]
            self.creators[f"{found['id']}:{user.project}"] = name
        return self.users[name, role].token

    def names(self, kind, field="name"):
        return {one[field] for one in self.api("GET", f"/v1/{kind}")}

    def prepare(self, fixture):
        assert fixture == "ConfigFixture", fixture
        for kind, field, kept in (
            ("resource/generic", "id", set()),
            ("metric", "id", set()),
            ("archive_policy_rule", "name", set()),
            ("archive_policy", "name", {"collected"}),
            ("resource_type", "name", self.built_in_types),
        ):
            for name in self.names(kind, field) - kept:
                self.api("DELETE", f"/v1/{kind}/{urllib.parse.quote(name, safe='')}")


if __name__ == "__main__":
    sys.exit(gabbits.main(Metrics, "metrics", __doc__))
