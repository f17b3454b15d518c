"""The life cycle of stacks, with the resource types that need no compute or network host."""
# run.py: level=test part=cloud

import contextlib
import json
import pathlib
import sqlite3
import urllib.parse

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.mode import full_only
from harness.nodes import JoinTestCase
from harness.postgresql import PostgreSQL
from harness.ringfort import call, free_port
from harness.stack_api import Stack, ref, resource, template
from harness.volume_api import VolumeAPI
from harness.waiting import eventually

from orchestration.test_stack_templates import StackTestCase

EXAMPLES = pathlib.Path(__file__).parents[3] / "Documentation/examples/stacks"


def post(url, body=None, **headers):
    """A request without a token of the cloud."""
    parts = urllib.parse.urlsplit(url)
    return call(parts.port, "POST", f"{parts.path}?{parts.query}", body and json.dumps(body), headers).status


class ClientTests(StackTestCase):
    def test_the_example_from_creation_to_deletion(self):
        path, run = EXAMPLES / "storage.yaml", self.openstack
        self.assertIn("size", run("orchestration", "template", "validate", "-t", path, "-f", "json")["Parameters"])
        run("stack", "create", "-t", path, "--tags", "a,b", "files")
        stack = Stack(self.api, "files").find().wait("CREATE_COMPLETE")
        volume, container = (
            run("stack", "resource", "show", "files", "data")["physical_resource_id"],
            stack.outputs()["container"],
        )
        self.assertEqual(run("container", "show", container)["properties"], {"Volume": volume})
        self.assertEqual(len(run("stack", "output", "show", "files", "password")["output_value"]), 20)
        self.assertEqual([row["Stack Name"] for row in run("stack", "list", "--tags", "b")], ["files"])
        self.assertEqual(run("stack", "list", "--tags", "b,c"), [])

        update = ("stack", "update", "--existing", "--parameter", "size=2", "files")
        self.assertEqual([one["resource_name"] for one in run(*update, "--dry-run", "-f", "json")["updated"]], ["data"])
        run(*update)
        stack.wait("UPDATE_COMPLETE")
        self.assertEqual(self.api.show("volume", volume)["size"], 2)
        self.assertIn("out of range", run("stack", "update", "--existing", "--parameter", "size=0", "files", status=1))
        for action in ("suspend", "resume", "check"):
            run("stack", action, "files")
            stack.wait(f"{action.upper()}_COMPLETE")
        self.assertEqual(run("stack", "event", "list", "files")[-1]["resource_status"], "CHECK_COMPLETE")

        run("object", "create", "--name", "a/b c", container, path)
        run("stack", "delete", "--yes", "files")
        stack.wait("DELETE_COMPLETE")
        self.assertEqual([run("stack", "list"), run("volume", "list"), run("container", "list")], [[], [], []])
        eventually(lambda: self.store.count("identity", "trust") == 0, "the trust is given back")


class LifeCycleTests(StackTestCase):
    def test_updates_happen_in_place_or_by_replacement(self):
        def document(length, **others):
            user = resource("TestResource", value=ref("random"))
            return template(
                {"random": resource("RandomString", length=length), "user": user, **others},
                {"o": {"get_attr": ["user", "output"]}},
            )

        stack = self.create(document(4, old=resource("None"), same=resource("None")))
        before, marker = stack.resources(), stack.get("/events")["events"][-1]["id"]
        new = document(6, new=resource("None"), same=resource("None"))
        changes = self.api("PUT", f"{stack.path}/preview", {"template": new})["resource_changes"]
        expected = {"added": "new", "deleted": "old", "replaced": "random", "unchanged": "same", "updated": "user"}
        self.assertEqual({kind: one["resource_name"] for kind, (one,) in changes.items()}, expected)
        after = stack.update(new).resources()
        self.assertEqual({name for name in after if after[name] == before.get(name)}, {"user", "same"})
        self.assertEqual(len(stack.outputs()["o"]), 6)
        done = [
            event[:2]
            for event in stack.events(
                f"marker={marker}&resource_status=COMPLETE&resource_name=random&resource_name=user"
            )
        ]
        self.assertEqual(
            done, [("random", "CREATE_COMPLETE"), ("user", "UPDATE_COMPLETE"), ("random", "DELETE_COMPLETE")]
        )
        stack.update(
            document(8),
            "UPDATE_FAILED",
            environment={"resource_registry": {"resources": {"ran*": {"restricted_actions": "replace"}}}},
        )
        self.assertEqual(stack.resources()["random"], after["random"])

    def test_a_rollback_returns_to_the_replaced_resource(self):
        def document(source, fail):
            volume = resource("Cinder::Volume", name="kept", size=1, source_volid=source)
            return template({"volume": volume, "last": resource("TestResource", "volume", fail=fail)})

        def volumes():
            return [one["id"] for one in self.api("GET", "volumes?name=kept")["volumes"]]

        self.create(document(None, True), "ROLLBACK_COMPLETE", disable_rollback=False)
        self.assertEqual(volumes(), [])
        stack = self.create(document(None, False))
        (volume,) = volumes()
        stack.update(document(volume, True), "ROLLBACK_COMPLETE", disable_rollback=False)
        self.assertEqual((volumes(), stack.resources()["volume"]), ([volume], volume))
        self.assertEqual(stack.get("/template")["resources"]["last"]["properties"], {"fail": False})

    def test_nested_stacks_keep_their_old_resources_until_the_whole_update_has_succeeded(self):
        source, other = (self.api.make("volume", size=1) for _ in range(2))
        inner = template(
            {"volume": resource("Cinder::Volume", name="nested", size=1, source_volid={"get_param": "source"})},
            parameters={"source": {"type": "string"}},
        )

        def document(source, count=2, fail=False):
            member = {"type": "inner.yaml", "properties": {"source": source}}
            group = resource("ResourceGroup", count=count, resource_def=member)
            return template({"group": group, "last": resource("TestResource", "group", fail=fail)})

        def volumes():
            return {one["id"] for one in self.api("GET", "volumes?name=nested")["volumes"]}

        options = {"files": {"inner.yaml": json.dumps(inner)}, "disable_rollback": False}
        stack = self.create(document(source), **options)
        before = volumes()
        # One member's volume is replaced, and the other member is removed.
        stack.update(document(other, count=1, fail=True), "ROLLBACK_COMPLETE", **options)
        self.assertEqual(volumes(), before)
        stack.update(document(other, count=1), **options)
        self.assertEqual((len(volumes()), volumes() & before), (1, set()))
        stack.update(document(source, fail=True), "UPDATE_FAILED", **{**options, "disable_rollback": True}).delete()
        self.assertEqual(volumes(), set())

    def test_a_rollback_returns_the_members_that_a_scaling_group_has_lost(self):
        def document(size, fail):
            group = resource(
                "AutoScalingGroup", min_size=size, max_size=size, resource={"type": "OS::Heat::RandomString"}
            )
            last = resource("TestResource", "g", fail=fail)
            return template({"g": group, "last": last}, {"refs": {"get_attr": ["g", "refs"]}})

        stack = self.create(document(3, False))
        before = stack.outputs()
        self.assertEqual(stack.update(document(1, True), "ROLLBACK_COMPLETE", disable_rollback=False).outputs(), before)

    def test_groups_keep_their_members_after_a_failed_update(self):
        def document(size=3, removed=(), fail=False):
            member = {"type": "OS::Heat::RandomString"}
            resources = {
                "scaled": resource("AutoScalingGroup", min_size=0, max_size=3, desired_capacity=size, resource=member),
                "down": resource(
                    "ScalingPolicy",
                    auto_scaling_group_id=ref("scaled"),
                    adjustment_type="exact_capacity",
                    scaling_adjustment=0,
                ),
                "fixed": resource(
                    "ResourceGroup", count=2, resource_def=member, removal_policies=[{"resource_list": removed}]
                ),
                "last": resource("TestResource", ["scaled", "fixed"], fail=fail),
            }
            return template(resources, {name: {"get_attr": [name, "refs_map"]} for name in ("scaled", "fixed")})

        stack = self.create(document())
        before = stack.outputs()
        stack.update(document(1, ["1"], fail=True), "UPDATE_FAILED").act("check", "CHECK_COMPLETE").signal("down")
        self.assertIn("does not shrink", stack.events()[-1][2])
        self.assertEqual(stack.update(document()).outputs(), before)

    def test_an_update_that_has_begun_to_delete_is_not_rolled_back(self):
        def document(source):
            return template({name: resource("Cinder::Volume", size=1, source_volid=source) for name in "ab"})

        stack = self.create(document(None))
        old = stack.resources()
        snapshot = self.api.make("snapshot", volume_id=old["a"])
        new = stack.update(
            document(self.api.make("volume", size=1)), "UPDATE_FAILED", disable_rollback=False
        ).resources()
        self.api.delete("snapshot", snapshot)
        self.assertEqual(stack.update().resources(), new)
        self.assertEqual([self.api.status("GET", f"volumes/{one}") for one in old.values()], [404, 404])

    def test_a_waiting_stack_can_be_cancelled_updated_or_deleted(self):
        inner = template({"stuck": resource("TestResource", wait_secs=-1)})
        stuck = template(
            {
                "a": resource("Stack", template=json.dumps(inner), timeout=90),
                "b": resource("None"),
                "c": resource("None", "a"),
            }
        )

        def waiting(stack):
            eventually(
                lambda: ("stuck", "CREATE_IN_PROGRESS", "state changed") in stack.events("nested_depth=1"), "it waits"
            )
            eventually(lambda: stack.resources("resource_status")["b"] == "CREATE_COMPLETE", "b goes on meanwhile")
            return stack

        stack = waiting(self.create(template()).update(stuck, None))
        self.assertEqual(self.api.status("POST", f"{stack.path}/actions", {"suspend": None}), 409)
        self.assertEqual(stack.act("cancel_update", "ROLLBACK_COMPLETE").resources(), {})
        stack = waiting(self.create(stuck, None)).act("cancel_without_rollback", "CREATE_FAILED")
        stack.nested("a").wait("CREATE_FAILED")
        self.assertEqual(
            list(waiting(self.create(stuck, None)).update(template({"b": resource("None")})).resources()), ["b"]
        )
        stack = waiting(self.create(stuck, None))
        child = stack.nested("a")
        self.assertEqual(child.get()["stack"]["timeout_mins"], 90)
        stack.delete()
        child.wait("DELETE_COMPLETE")

    def test_hooks_pause_a_nested_resource(self):
        document = template({"group": resource("ResourceGroup", count=2, resource_def={"type": "OS::Heat::None"})})
        registry = {"resources": {"group": {"1": {"hooks": ["pre-create", "pre-delete"]}}}}
        stack = self.create(document, None, environment={"resource_registry": registry})
        for action, state in (("create", "INIT_COMPLETE"), ("delete", "CREATE_COMPLETE")):
            pause = ("1", state, f"{action.upper()} paused until Hook pre-{action} is cleared")
            eventually(lambda pause=pause: pause in stack.events("nested_depth=1"), "the hook is reached")
            self.assertEqual(stack.nested("group").signal("1", {"unset_hook": "pre-update"}), 400)
            self.assertEqual(stack.nested("group").signal("1", {"unset_hook": f"pre-{action}"}), 200)
            stack.wait(f"{action.upper()}_COMPLETE")
            if action == "create":
                stack.delete(None)

    def test_wait_conditions(self):
        def start(timeout):
            wait = resource("WaitCondition", handle=ref("handle"), timeout=timeout, count=2)
            outputs = {"data": {"get_attr": ["wait", "data"]}, "handle": {"get_attr": ["handle"]}}
            stack = self.create(template({"handle": resource("WaitConditionHandle"), "wait": wait}, outputs), None)
            return stack, eventually(lambda: stack.outputs()["handle"], "the handle exists")

        (stack, handle), (failing, other) = start(3000), start(3000)
        self.assertEqual(post(handle["endpoint"], **{"X-Auth-Token": other["token"]}), 401)
        for body, status in (
            ({"status": "?"}, 400),
            ({"id": "a", "data": 1}, 200),
            ({"id": "a", "data": 2}, 200),
            (None, 200),
        ):
            self.assertEqual(post(handle["endpoint"], body, **{"X-Auth-Token": handle["token"]}), status)
        self.assertEqual(json.loads(stack.wait("CREATE_COMPLETE").outputs()["data"]), {"a": 2, "2": None})
        self.assertEqual(failing.signal("handle", {"status": "FAILURE", "reason": "no disk"}), 200)
        self.assertIn("no disk", failing.wait("CREATE_FAILED").reason)
        self.assertIn("0 of 2 received", start(1)[0].wait("CREATE_FAILED").reason)

    def test_resource_groups(self):
        def document(count, removed=()):
            member = {"type": "OS::Heat::Value", "properties": {"value": "v%index%"}}
            group = resource(
                "ResourceGroup", count=count, resource_def=member, removal_policies=[{"resource_list": removed}]
            )
            return template(
                {"g": {**group, "update_policy": {"batch_create": {"max_batch_size": 1}}}},
                {"o": {"get_attr": ["g", "value"]}},
            )

        stack = self.create(document(3))
        self.assertEqual([event[0] for event in stack.nested("g").events()[1:-1]], list("001122"))
        self.assertEqual(stack.update(document(3, [1])).outputs()["o"], ["v0", "v2", "v3"])
        self.assertEqual(stack.update(document(2)).outputs()["o"], ["v0", "v2"])

    def test_auto_scaling(self):
        def policy(kind, amount, **more):
            return resource(
                "ScalingPolicy", auto_scaling_group_id=ref("g"), adjustment_type=kind, scaling_adjustment=amount, **more
            )

        resources = {
            "g": resource(
                "AutoScalingGroup",
                min_size=1,
                max_size=4,
                desired_capacity=2,
                resource={"type": "OS::Heat::RandomString"},
            ),
            "up": policy("change_in_capacity", 9, cooldown=3600),
            "down": policy("percent_change_in_capacity", -30),
        }
        stack = self.create(
            template(resources, {"refs": {"get_attr": ["g", "refs"]}, "url": {"get_attr": ["up", "alarm_url"]}})
        )

        def members():
            stack.nested("g").wait("UPDATE_COMPLETE")
            return stack.outputs()["refs"]

        first, url = stack.outputs()["refs"], stack.outputs()["url"]
        self.assertEqual([post(url + "0"), post(url)], [401, 200])
        grown = members()
        self.assertEqual((len(grown), grown[:2]), (4, first))
        stack.signal("down")
        self.assertEqual(members(), grown[1:])
        post(url)
        self.assertEqual(stack.events()[-1], ("up", "SIGNAL_COMPLETE", "No scaling: cooldown"))
        stack.update()
        self.assertEqual(members(), grown[1:])
        self.assertNotIn(url.split("=")[1], self.store.tail(10_000))


@full_only
class LifeCycleOnPostgreSQL(OnPostgreSQL, LifeCycleTests):
    pass


@full_only
class ClientOnPostgreSQL(OnPostgreSQL, ClientTests):
    pass


class ResourceTests(StackTestCase):
    def test_check_and_repair(self):
        stack = self.create(template({name: resource("Cinder::Volume", size=1) for name in ("lost", "marked", "fine")}))
        before = stack.resources()
        self.api.delete("volume", before["lost"])
        self.assertIn("resources.lost", stack.act("check", "CHECK_FAILED").reason)
        self.api("PATCH", f"{stack.path}/resources/marked", {"mark_unhealthy": True})
        after = stack.update().resources()
        self.assertEqual([name for name in after if after[name] == before[name]], ["fine"])
        self.assertEqual(self.api.status("GET", f"volumes/{before['marked']}"), 404)

    def test_deletion_policies_and_what_is_not_the_stacks(self):
        external = self.api.make("volume", size=1)
        resources = {
            policy: {**resource("Cinder::Volume", size=1), "deletion_policy": policy}
            for policy in ("Retain", "Snapshot")
        }
        stack = self.create(
            template({**resources, "external": {"type": "OS::Cinder::Volume", "external_id": external}})
        )
        ids = stack.resources()
        stack.delete()
        self.assertEqual(
            {name: self.api.status("GET", f"volumes/{ids[name]}") for name in ids},
            {"Retain": 200, "Snapshot": 404, "external": 200},
        )
        self.assertEqual([one["volume_id"] for one in self.api("GET", "backups/detail")["backups"]], [ids["Snapshot"]])
        self.openstack("container", "create", "taken")
        self.create(template({"c": resource("Swift::Container", name="taken")}), "CREATE_FAILED").delete()
        self.openstack("container", "show", "taken")

    def test_identity_resources(self):
        def document(role):
            grants = [{"role": role, "project": ref("project")}]
            user = resource("Keystone::User", name="made", password="secret", groups=[ref("group")], roles=grants)
            return template(
                {
                    "project": resource("Keystone::Project", name="made"),
                    "group": resource("Keystone::Group"),
                    "user": user,
                }
            )

        def roles():
            found = self.api("GET", f"/identity/v3/projects/{ids['project']}/users/{ids['user']}/roles")["roles"]
            return [role["name"] for role in found]

        stack = self.create(document("reader"))
        ids = stack.resources()
        self.assertEqual(roles(), ["reader"])
        stack.update(document("member"))
        self.assertEqual(roles(), ["member"])
        self.assertIsInstance(self.store.token("made", "secret", {"project": {"id": ids["project"]}}), str)
        stack.delete()
        self.assertEqual({self.api.status("GET", f"/identity/v3/{kind}s/{ids[kind]}") for kind in ids}, {404})

    def test_an_administrator_lends_no_rights_by_a_check_and_loses_none_by_a_deletion(self):
        member = self.api.make_user("colleague", "member", (self.project_name, self.api.project))
        group = resource("AutoScalingGroup", min_size=0, max_size=1, resource={"type": "OS::Keystone::Role"})
        policy = resource(
            "ScalingPolicy", auto_scaling_group_id=ref("g"), adjustment_type="exact_capacity", scaling_adjustment=1
        )
        stack = Stack(member).create(template({"g": group, "up": policy}))
        Stack(self.api, stack.name).find().act("check", "CHECK_COMPLETE")
        stack.signal("up")
        self.assertIn("not authorized", stack.nested("g").wait("UPDATE_FAILED").reason)

        held = resource(
            "Keystone::UserRoleAssignment", user="colleague", roles=[{"role": "member", "project": self.project_name}]
        )
        self.create(template({"held": held})).delete()
        self.assertEqual(member.status("GET", stack.path), 200)

    def test_secrets_of_containers_and_provider_templates_are_not_shown(self):
        inner = template(parameters={"p": {"type": "string", "hidden": True, "default": "nested-secret"}})
        container = resource("Swift::Container", **{"X-Container-Meta": {"Temp-URL-Key": "signing-key"}})
        stack = self.create(template({"c": container, "n": {"type": "a.yaml"}}), files={"a.yaml": json.dumps(inner)})
        self.assertNotRegex(
            json.dumps([stack.get("/files"), stack.get("/resources/c?with_attr=show")]), "nested-secret|signing-key"
        )

    def test_a_stack_has_only_its_owners_rights(self):
        owner, stranger = self.api.make_user("owner"), self.api.make_user("stranger")
        reader = self.api.make_user("reader", "reader", ("owner", owner.project))
        self.assertIn(
            "not authorized",
            Stack(owner).create(template({"p": resource("Keystone::Project")}), "CREATE_FAILED").reason,
        )
        group = resource(
            "AutoScalingGroup",
            min_size=0,
            max_size=1,
            resource={"type": "OS::Cinder::Volume", "properties": {"size": 1}},
        )
        policy = resource(
            "ScalingPolicy", auto_scaling_group_id=ref("g"), adjustment_type="exact_capacity", scaling_adjustment=1
        )
        stack = Stack(owner).create(template({"g": group, "up": policy}, {"url": {"get_attr": ["up", "alarm_url"]}}))
        own_path = stack.path.replace(owner.project, stranger.project)
        self.assertEqual(
            [stranger.status("GET", stack.path), stranger.status("GET", own_path), stranger.status("DELETE", own_path)],
            [403, 404, 404],
        )
        self.assertEqual([reader.status("GET", stack.path), reader.status("DELETE", stack.path)], [200, 403])

        for trust in self.api("GET", "/identity/v3/OS-TRUST/trusts")["trusts"]:
            if trust["project_id"] == owner.project:
                self.api("DELETE", f"/identity/v3/OS-TRUST/trusts/{trust['id']}")
        post(stack.outputs()["url"])
        self.assertIn("trust is no longer valid", stack.nested("g").wait("UPDATE_FAILED").reason)
        stack.update()
        self.assertEqual(len(owner("GET", "volumes")["volumes"]), 1)
        self.api("DELETE", stack.path.replace(owner.project, self.api.project))
        stack.wait("DELETE_COMPLETE")
        self.assertEqual(owner("GET", "volumes")["volumes"], [])


class CrashTests(StackTestCase):
    def test_a_kill_makes_nothing_twice_and_orphans_nothing(self):
        def volumes():
            return self.api("GET", "volumes")["volumes"]

        def kill_at(condition):
            eventually(condition, "the stack makes progress")
            self.store.kill()
            self.store.start()

        self.api("PUT", f"os-quota-sets/{self.api.project}", {"quota_set": {"volumes": -1}})
        member = {"type": "OS::Cinder::Volume", "properties": {"size": 1, "name": "twin"}}
        document = template({"g": resource("ResourceGroup", count=16, resource_def=member)})
        stack = self.create(document, None)
        for count in (1, 16):
            kill_at(lambda count=count: len(volumes()) >= count)
        ids = stack.wait("CREATE_COMPLETE").nested("g").resources().values()
        self.assertCountEqual([(one["id"], one["name"]) for one in volumes()], [(one, "twin") for one in ids])
        stack.delete(None)
        kill_at(lambda: len(volumes()) < 16)
        stack.wait("DELETE_COMPLETE")
        # A deletion that follows the crash at once must find what the creation had not recorded.
        stack = self.create(document, None)
        kill_at(volumes)
        stack.delete()
        self.assertEqual(volumes(), [])

    def test_the_trust_of_a_request_that_fails_is_deleted_after_a_restart(self):
        def change(script):
            with contextlib.closing(sqlite3.connect(self.store.data / "cloud/stacks.db", timeout=60)) as database:
                database.executescript(script)

        def trusts():
            return self.store.count("identity", "trust")

        eventually(lambda: trusts() == 0, "earlier stacks have given their trusts back")
        change("CREATE TRIGGER broken BEFORE INSERT ON stack BEGIN SELECT RAISE(ABORT, 'broken'); END")
        Stack(self.api).refusal(template(), 500)
        self.store.kill()
        self.assertEqual(trusts(), 1)
        change("DROP TRIGGER broken; UPDATE loose_trust SET due_at = 0")
        self.store.start()
        eventually(lambda: trusts() == 0, "the trust is deleted")


@full_only
class TakeoverTests(JoinTestCase):
    def test_another_node_finishes_the_stack_of_a_dead_one(self):
        server = PostgreSQL()
        self.addCleanup(server.remove)
        server.start()
        first, second = self.nodes[0], self.node("two")
        second.join(first.token("--role", "proxy"))
        url, apis = server.url(server.make_database()), []
        for node in (first, second):
            node.stop()
            port = free_port()
            node.up("--cloud-port", port, "--cloud-database", url)
            apis.append(VolumeAPI(node, port, password=first.credentials()["ST_KEY"]))

        def groups():
            return [one["id"] for one in apis[0]("GET", "/identity/v3/groups")["groups"]]

        resources = {f"g{index}": resource("Keystone::Group") for index in range(200)}
        stack = Stack(apis[1]).create(template(resources), None)
        eventually(groups, "the second node has begun")
        second.kill()
        stack.api = apis[0]
        self.assertCountEqual(stack.wait("CREATE_COMPLETE").resources().values(), groups())
