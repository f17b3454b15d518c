"""Alarms, their actions, and alarms in stacks."""
# run.py: level=ci part=cloud

import json
import time

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.dashboard_client import MARKUP, Cloud
from harness.metering_api import MeteringTestCase, Receiver
from harness.mode import full_only
from harness.ringfort import ringfort
from harness.stack_api import Stack, ref, resource, template
from harness.waiting import eventually

ALARMS = "/alarming/v2/alarms"
HOUR = 3600


def event_alarm(event_type, **fields):
    return {"name": "events", "type": "event", "event_rule": {"event_type": event_type}, **fields}


class AlarmTests(MeteringTestCase):
    def reaches(self, alarm, state):
        eventually(lambda: self.api("GET", f"{ALARMS}/{alarm}/state") == state, f"the alarm's state is {state}")

    def test_a_threshold_with_the_client_and_a_webhook(self):
        run, receiver = self.aodh, self.enterContext(Receiver(503))
        metric, now = self.api.metric(self.api.policy((HOUR, 10), back_window=5)), int(time.time())
        rule = ("--metrics", metric, "--aggregation-method", "max", "--granularity", HOUR, "--evaluation-periods", 2)
        alarm = run(
            "alarm",
            "create",
            "--name",
            "hot",
            "-t",
            "gnocchi_aggregation_by_metrics_threshold",
            *rule,
            "--comparison-operator",
            "gt",
            "--threshold",
            50,
            "--ok-action",
            receiver.url,
            "--alarm-action",
            receiver.url,
        )["alarm_id"]
        self.assertEqual(run("alarm", "state", "get", "hot")["state"], "insufficient data")

        self.api.add(metric, [(now - HOUR, 10), (now, 20)])
        self.reaches(alarm, "ok")
        eventually(lambda: self.store.count("metering", "delivery WHERE attempts > 0"), "loopback is refused")
        self.assertEqual(receiver.bodies, [])
        ringfort("settings", "set", "--data", self.store.data, "images.networks", "127.0.0.1/32")
        eventually(lambda: receiver.bodies, "the action is retried", 240)

        self.api.add(metric, [(now - HOUR, 60), (now, 70)])
        fired = eventually(lambda: [one for one in receiver.bodies if one["current"] == "alarm"], "the alarm fires")[0]
        self.assertEqual((fired["alarm_id"], fired["previous"], fired["reason_data"]["most_recent"]), (alarm, "ok", 70))
        run("alarm", "update", "--enabled", "false", "--threshold", 100, alarm)
        run("alarm", "state", "set", "--state", "ok", alarm)
        self.assertEqual([one["name"] for one in run("alarm", "list", "--filter", "enabled=false")], ["hot"])
        self.assertEqual(run("alarm", "list", "--query", "name='cold'"), [])
        run("alarm", "delete", "hot")
        kinds = [one["type"] for one in reversed(run("alarm-history", "show", alarm))]
        self.assertEqual(kinds, ["creation", *["state transition"] * 2, "rule change", "state transition", "deletion"])

    def test_an_unreadable_alarm_stops_no_other(self):
        metric = self.api.metric(self.api.policy((HOUR, 10)))
        kind = "gnocchi_aggregation_by_metrics_threshold"
        rule = {"metrics": [metric], "aggregation_method": "max", "granularity": HOUR, "threshold": 1}
        body = {"name": "twin", "type": kind, f"{kind}_rule": rule}
        first, second = sorted(self.api("POST", ALARMS, body)["alarm_id"] for _ in range(2))
        self.addCleanup(self.store.execute, "metering", f"DELETE FROM alarm WHERE id IN ('{first}', '{second}')")
        self.store.execute("metering", f"UPDATE alarm SET document = '{{}}' WHERE id = '{first}'")
        self.api.add(metric, [(int(time.time()), 1)])
        self.reaches(second, "alarm")

    def test_an_event_alarm_hears_only_its_project_and_query(self):
        user, stranger = self.api.new_user(), self.api.new_user()

        def create(who, size):
            query = [{"field": "traits.size", "op": "gt", "type": "integer", "value": size}]
            body = event_alarm("", event_rule={"event_type": "volume.create.*", "query": query})
            return f"{ALARMS}/{who('POST', ALARMS, body)['alarm_id']}"

        matching, larger, foreign = create(user, "1"), create(user, "10"), create(stranger, "1")
        user("POST", "/volume/v3/volumes", {"volume": {"size": 2}})
        eventually(lambda: user("GET", f"{matching}/state") == "alarm", "the event fires the alarm")
        self.assertEqual({self.api("GET", f"{one}/state") for one in (larger, foreign)}, {"insufficient data"})
        self.assertEqual((len(stranger("GET", ALARMS)), stranger.status("GET", f"{matching}/history")), (1, 404))
        self.assertEqual([stranger.status(method, matching) for method in ("GET", "DELETE")], [404, 404])
        self.assertEqual(stranger.status("POST", ALARMS, event_alarm("*", project_id=user.project)), 403)
        self.assertEqual(stranger.status("GET", f"{ALARMS}?q.field=all_projects&q.value=true"), 403)

    def test_history_comes_in_pages(self):
        # The tests share a project, and any of its events that fired the alarm would add to the history.
        alarm = f"{ALARMS}/{self.api('POST', ALARMS, event_alarm('never'))['alarm_id']}"
        for number in range(210):
            self.api("PUT", alarm, event_alarm("never", description=str(number)))
        whole = [one["event_id"] for one in self.api("GET", f"{alarm}/history")]
        self.assertEqual(len(set(whole)), 211)
        for order, expected in (("desc", whole), ("asc", whole[::-1])):
            found, path = [], f"{alarm}/history?limit=70&sort=timestamp:{order}"
            while page := self.api("GET", path + "".join(f"&marker={one}" for one in found[-1:])):
                found += [one["event_id"] for one in page]
            self.assertEqual(found, expected)
        self.assertEqual(len(self.api("GET", f"{alarm}/history?q.field=type&q.value=creation&limit=1")), 1)
        first = self.api("GET", f"{alarm}/history?sort=type&sort=timestamp:desc&limit=2")
        rest = self.api("GET", f"{alarm}/history?sort=type&sort=timestamp:desc&marker={first[1]['event_id']}")
        self.assertEqual([one["event_id"] for one in first + rest], whole[-1:] + whole[:-1])
        found = self.api("POST", "/alarming/v2/query/alarms/history", {"limit": 2})
        self.assertEqual(len(found), 2)
        query = {"filter": json.dumps({"=": {"alarm_id": "a\0"}})}
        self.assertEqual(self.api("POST", "/alarming/v2/query/alarms/history", query), [])

    def test_a_deleted_project_loses_its_alarms(self):
        gone, staying = self.api.new_user(), self.api.new_user()
        alarms = [f"{ALARMS}/{user('POST', ALARMS, event_alarm('*'))['alarm_id']}" for user in (gone, staying)]
        self.api("DELETE", f"/identity/v3/projects/{gone.project}")
        eventually(lambda: self.api.status("GET", f"{alarms[0]}/history") == 404, "the alarm is gone", 180)
        self.assertEqual([self.api.status("GET", alarm) for alarm in alarms], [404, 200])

    def test_what_is_not_supported_is_refused(self):
        for fields in (
            {"type": "composite"},
            {"alarm_actions": ["zaqar://?topic=a"]},
            {"alarm_actions": ["trust+http://127.0.0.1/hook"]},
            {"time_constraints": [{"name": "night", "start": "0 23 * * *", "duration": 60}]},
            {"severity": "high"},
            {"event_rule": {"query": [{"field": "traits.size", "type": "integer", "value": "big"}]}},
        ):
            self.assertEqual(self.api.status("POST", ALARMS, event_alarm("*", **fields)), 400, fields)

    def test_an_alarm_scales_a_stack(self):
        policy = self.api.policy((HOUR, 10))
        made = self.api(
            "POST",
            "/metric/v1/resource/generic",
            {"id": "queue", "metrics": {"length": {"archive_policy_name": policy}}},
        )
        member = {"type": "OS::Heat::RandomString"}
        action = {"list_join": ["", ["trust+", {"get_attr": ["grow", "signal_url"]}]]}

        def document(threshold):
            return template(
                {
                    "group": resource("AutoScalingGroup", min_size=1, max_size=2, resource=member),
                    "grow": resource(
                        "ScalingPolicy",
                        auto_scaling_group_id=ref("group"),
                        adjustment_type="change_in_capacity",
                        scaling_adjustment=1,
                    ),
                    "busy": resource(
                        "Aodh::GnocchiAggregationByResourcesAlarm",
                        metric="length",
                        resource_type="generic",
                        query=json.dumps({"=": {"id": made["id"]}}),
                        granularity=HOUR,
                        comparison_operator="gt",
                        threshold=threshold,
                        alarm_actions=[action],
                    ),
                },
                {"size": {"get_attr": ["group", "current_size"]}},
            )

        stack = Stack(self.api).create(document(100))
        alarm = stack.resources()["busy"]
        self.api.add(made["metrics"]["length"], [("now", 50)])
        self.reaches(alarm, "ok")
        stack.act("suspend", "SUSPEND_COMPLETE")
        self.assertFalse(self.api("GET", f"{ALARMS}/{alarm}")["enabled"])
        stack.act("resume", "RESUME_COMPLETE")
        self.assertEqual(stack.outputs()["size"], 1)
        stack.update(document(10))
        eventually(lambda: stack.outputs()["size"] == 2, "the group grows")
        stack.nested("group").wait("UPDATE_COMPLETE")
        stack.delete()
        self.assertEqual(self.api.status("GET", f"{ALARMS}/{alarm}"), 404)


class DashboardTests(MeteringTestCase):
    def test_usage_and_alarms(self):
        visitor = Cloud.visitor(self.store)
        self.api.boot(self.api.public_image())
        eventually(lambda: visitor.get("usage").row("m1.tiny"), "the server's hours are shown")
        visitor.do(visitor.get("alarms"), "Create alarm", name=MARKUP, threshold="90")
        (alarm,) = self.api("GET", ALARMS)
        self.assertEqual((alarm["name"], alarm["gnocchi_resources_threshold_rule"]["threshold"]), (MARKUP, 90))
        page = visitor.get("alarms", id=alarm["alarm_id"])
        self.assertIn("Creation", page.main.text)
        visitor.do(page.main, "Delete")
        self.assertEqual(self.api("GET", ALARMS), [])


@full_only
class AlarmsOnPostgreSQL(OnPostgreSQL, AlarmTests):
    pass
