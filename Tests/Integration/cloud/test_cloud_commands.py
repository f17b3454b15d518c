"""The groups of `openstack` commands that no other test has a use for, and what clients ask beside them."""
# run.py: level=ci part=cloud

import json
import shlex
import urllib.parse

from harness.ringfort import call
from harness.cloud import AdminTestCase


class CommandTests(AdminTestCase):
    def do(self, line, **more):
        return self.openstack(*shlex.split(line), **more)

    def shows(self, line, *texts):
        printed = str(self.do(line))
        for text in texts:
            self.assertIn(text, printed, line)

    def life(self, group, create, change, changed, name=None, place=""):
        """One of a kind is made, changed, shown, listed and deleted."""
        made = self.do(f"{group} create {place} {create} -f json")
        name = name or made.get("id") or made["ID"]
        self.do(f"{group} set {place} {change} {name}")
        self.shows(f"{group} show {place} {name}", changed)
        self.shows(f"{group} list {place}", name)
        self.do(f"{group} delete {place} {name}")
        self.do(f"{group} show {place} {name}", status=1)

    def file(self, document):
        path = self.store.scratch / "document.json"
        path.write_text(json.dumps(document))
        return path

    def ask(self, method, path, token, body=None):
        """Of either service: the status, and the document if all is well."""
        answer = call(self.store.cloud_port, method, path, json.dumps(body) if body else None, {"X-Auth-Token": token})
        return answer.status, json.loads(answer.body) if answer.body and answer.status <= 300 else None

    def exchange(self, token, scope):
        auth = {"identity": {"methods": ["token"], "token": {"id": token}}, "scope": scope}
        return self.store.ask("POST", "/v3/auth/tokens", body={"auth": auth})[1]["X-Subject-Token"]

    def make(self, kind, **facts):
        return self.store.ask("POST", f"/v3/{kind}s", self.admin, {kind: facts})[2][kind]["id"]

    def test_credentials_and_policies(self):
        self.life("credential", "admin first", "--user admin --type cert --data second", "second")
        self.life("policy", self.file({"rule": "yes"}), "--type text/plain", "text/plain")

    def test_federation(self):
        self.life("service provider", "--auth-url http://a/ --service-provider-url http://b/ far", "--description away", "away")
        rules = self.file([{"local": [{"user": {"name": "{0}"}}], "remote": [{"type": "sub"}]}])
        self.do("identity provider create idp")
        for name in ("first", "second"):
            self.do(f"mapping create --rules {rules} {name}")
        self.life("federation protocol", "--mapping first openid", "--mapping second", "second", place="--identity-provider idp")
        self.do("role add --user admin --domain default reader")
        self.shows("federation domain list", "Default")

    def test_roles_through_groups_and_other_roles(self):
        user, group = self.make("user", name="ann"), self.make("group", name="staff")
        role = self.make("role", name="editor")
        self.do("implied role create editor --implied-role reader")
        self.shows("implied role list", "editor")
        self.do("group add user staff ann")
        self.shows("group contains user staff ann", "ann in group staff")
        self.do("role add --group staff --domain default --inherited editor")
        rows = self.ask("GET", f"/identity/v3/role_assignments?effective&user.id={user}&scope.project.id=admin", self.admin)[1]
        links = {urllib.parse.urlsplit(link).path for row in rows["role_assignments"] for link in row["links"].values()}
        grant = f"/identity/v3/OS-INHERIT/domains/default/groups/{group}/roles/{role}/inherited_to_projects"
        self.assertEqual((len(rows["role_assignments"]), links), (2, {grant, f"/identity/v3/groups/{group}/users/{user}"}))
        self.do("implied role delete editor --implied-role reader")

    def test_own_passwords_and_tokens(self):
        self.make("user", name="bob", password="old")
        self.do("role add --user bob --project admin reader")
        self.do("user password set --original-password old --password new", OS_USERNAME="bob", OS_PASSWORD="old")
        first = self.store.token("bob", "new")
        second = self.exchange(first, {"project": {"id": "admin"}})
        self.do(f"token revoke {first}")
        self.assertEqual([self.ask("GET", "/identity/v3/auth/projects", token)[0] for token in (first, second)], [401, 200])

    def test_a_trust_for_no_project(self):
        lender, borrower = (self.make("user", name=name, password="x") for name in ("lender", "borrower"))
        trust = {"trustor_user_id": lender, "trustee_user_id": borrower, "impersonation": True}
        made = self.ask("POST", "/identity/v3/OS-TRUST/trusts", self.store.token("lender", "x"), {"trust": trust})[1]["trust"]
        token = self.exchange(self.store.token("borrower", "x"), {"OS-TRUST:trust": {"id": made["id"]}})
        facts = self.store.ask("GET", "/v3/auth/tokens", token, **{"X-Subject-Token": token})[2]["token"]
        self.assertEqual((facts["user"]["id"], facts["OS-TRUST:trust"]["id"], facts.get("roles")), (lender, made["id"], None))
        auth = {"identity": {"methods": ["token"], "token": {"id": token}}}
        self.assertEqual(self.store.ask("POST", "/v3/auth/tokens", body={"auth": auth})[0], 401)

    def test_trusts_have_a_limit_and_pages(self):
        giver, taker = (self.make("user", name=name, password="x") for name in ("giver", "taker"))
        path, token = "/identity/v3/OS-TRUST/trusts", self.store.token("giver", "x")
        trust = {"trustor_user_id": giver, "trustee_user_id": taker, "impersonation": False}
        self.assertEqual(self.ask("POST", path, token, {"trust": trust | {"roles": "x"}})[0], 400)
        self.assertEqual([self.ask("POST", path, token, {"trust": trust})[0] for _ in range(1001)], [201] * 1000 + [403])
        page = self.ask("GET", f"{path}?trustor_user_id={giver}&limit=999", token)[1]
        rest = self.ask("GET", path + page["links"]["next"].partition(path)[2], token)[1]
        self.assertEqual((len(page["trusts"]), len(rest["trusts"])), (999, 1))

    def test_images_are_deleted_page_by_page(self):
        for _ in range(2):
            self.ask("POST", "/image/v2/images", self.admin, {"name": "doomed"})
        link = "/v2/images?name=doomed&limit=1"
        for _ in range(2):
            page = self.ask("GET", f"/image{link}", self.admin)[1]
            self.assertEqual(self.ask("DELETE", f"/image/v2/images/{page['images'][0]['id']}", self.admin)[0], 204)
            link = page["next"]

    def test_sorted_pages(self):
        domain = self.make("domain", name="sorted")
        for name in "bDaEc":
            self.make("user", name=name, domain_id=domain)
        names, link = [], f"/identity/v3/users?domain_id={domain}&sort_key=name&sort_dir=desc&limit=2"
        while link:
            page = self.ask("GET", link[link.index("/identity") :], self.admin)[1]
            names, link = names + [user["name"] for user in page["users"]], page["links"]["next"]
        self.assertEqual(names, list("EDcba"))
        self.assertEqual(self.ask("GET", "/identity/v3/users?sort_key=password", self.admin)[0], 400)
        self.assertEqual(self.ask("POST", "/identity/v3/users", self.admin, {"user": {"name": "x", "domain_id": "admin"}})[0], 404)

    def test_limits_of_the_projects_below(self):
        top = self.make("project", name="top")
        below = self.make("project", name="below", parent_id=top)
        self.do("role add --user admin --project below reader")
        self.do("registered limit create --service image --default-limit 1 cats")
        self.do("limit create --service image --project below --resource-limit 7 cats")
        (row,) = self.ask("GET", f"/identity/v3/projects/{top}?subtree_as_list&include_limits", self.admin)[1]["project"]["subtree"]
        self.assertEqual((row["project"]["id"], row["project"]["limits"][0]["limit"]["resource_limit"]), (below, 7))

    def test_discovery(self):
        _, headers, home = self.store.ask("GET", "/v3", Accept="application/json-home")
        groups = home["resources"]["https://docs.openstack.org/api/openstack-identity/3/rel/user_groups"]
        self.assertEqual((headers["Content-Type"], groups["href-template"]), ("application/json-home", "/users/{user_id}/groups"))
        self.assertEqual(self.ask("GET", "/image/v1/images", self.admin)[0], 300)
        self.shows("image import info", "web-download")

    def test_members_and_administrators_of_an_image(self):
        project = self.make("project", name="guests")
        self.make("user", name="owner", password="x", default_project_id="admin")
        self.do("role add --user owner --project admin member")
        image = self.do(f"image create --file {self.file([])} shared")["id"]
        self.do(f"image add project shared {project}")
        self.shows("image member list shared", project)
        self.shows(f"image member get shared {project}", "pending")
        self.do(f"image remove project shared {project}")
        self.do("image set --deactivate shared")
        for token, status in ((self.store.token("owner", "x"), 403), (self.admin, 204)):
            self.assertEqual(self.ask("POST", f"/image/v2/images/{image}/actions/reactivate", token)[0], status)

    def test_metadata_objects(self):
        self.do("image metadef namespace create zoo")
        first = self.ask("GET", "/image/v2/metadefs/namespaces?limit=1", self.admin)[1]["namespaces"]
        self.assertEqual([row["namespace"] for row in first], ["zoo"])
        self.do("image metadef object create --namespace zoo cat")
        self.do("image metadef object update --name dog zoo cat")
        self.shows("image metadef object list zoo", "dog")
        bird = {"name": "bird", "properties": {"wings": {"title": "How many", "type": "integer"}}}
        self.ask("POST", "/image/v2/metadefs/namespaces/zoo/objects", self.admin, bird)
        self.shows("image metadef object property show zoo bird wings", "How many")
        self.do("image metadef object delete zoo dog")
        self.do("image metadef object show zoo dog", status=1)
        self.shows("image metadef resource type list", "OS::Glance::Image")
