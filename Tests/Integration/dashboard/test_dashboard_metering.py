"""The dashboard's plots of metrics and usage, and its alarm panels."""
# run.py: level=test part=cloud

import csv
import io
import time
import uuid

from harness.dashboard_client import MARKUP, Cloud, check_pages
from harness.metering_api import MeteringTestCase
from harness.mode import full_only
from harness.waiting import eventually

ALARMS = "/alarming/v2/alarms"
RULE = "gnocchi_resources_threshold_rule"
HOUR = 3600 * 10**6
# Long enough ago that nothing else is counted there, and not past the retention.
FIRST_DAY = int(time.time()) // 86_400 - 400
START = FIRST_DAY * 24 * HOUR


def day(number):
    return time.strftime("%Y-%m-%d", time.gmtime((FIRST_DAY + number) * 86_400))


def plot(page, title):
    return next(one for one in page.with_class("plot") if next(one.all("h3")).text == title)


class PlotTests(MeteringTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server = cls.api.boot(cls.api.public_image(), name=MARKUP)
        cls.project = cls.api.server(cls.server)["tenant_id"]
        cls.admin = Cloud.visitor(cls.store)

    def test_the_metrics_of_a_server(self):
        now = int(time.time()) // 60 * 60
        # Two ports receive 1 and 2 KiB a second for five minutes, and again after a pause.
        minutes = [*range(40, 34, -1), *range(10, 4, -1)]
        for rate in (1024, 2048):
            port = {"id": str(uuid.uuid4()), "instance_id": self.server, "name": "port", "project_id": self.project}
            port = self.api("POST", "/metric/v1/resource/instance_network_interface", port)["id"]
            metric = self.api.metric("collected", resource_id=port, name="network.incoming.bytes")
            self.api.add(metric, [(now - age * 60, index * rate * 60) for index, age in enumerate(minutes)])
        page = self.admin.get("servers", id=self.server, tab="metrics")
        self.assertIn("In 3 KiB/s Out 4 KiB/s 2 KiB/s 0", plot(page, "Network").text)
        lines = [line["points"].split() for line in plot(page, "Network").all("polyline")]
        self.assertEqual([{point.split(",")[1] for point in line} for line in lines], [{"38"}, {"38"}])
        self.assertIn("30 d ago", plot(self.admin.click(page, "30 days"), "Network").text)

        def has_samples():
            return "Used 256 MiB On the host 256 MiB" in self.admin.get(page.url).text

        eventually(has_samples, "the guest's own samples are shown", 120, pause=0.5)

    def test_the_usage_report(self):
        spans = [("m1.tiny", 12, 60), (MARKUP, 24, 30)] + [(f"other-{number}", 72, 73) for number in range(5)]
        with Cloud.database(self.store, "metering") as database:
            database.executemany(
                "INSERT INTO usage_span (id, resource_id, project_id, item, variant, quantity, started_at, ended_at) "
                "VALUES (?1, ?1, ?2, 'server', ?1, 1, ?3, ?4)",
                [(name, self.project, START + start * HOUR, START + end * HOUR) for name, start, end in spans],
            )

        def bars(first, last):
            page = self.admin.get("usage", **{"from": day(first), "to": day(last)})
            return page, [title.text for title in plot(page, "Servers").all("title")]

        page, titles = bars(0, 2)
        days = [f"{day(number)}, m1.tiny: {hours} hours" for number, hours in enumerate((12, 24, 12))]
        self.assertEqual(titles, [f"{day(1)}, {MARKUP}: 6 hours", *days])
        self.assertIn("Servers m1.tiny 48 hours", page.row("m1.tiny").text)
        rows = list(csv.DictReader(io.StringIO(self.admin.click(page, "CSV").body.decode())))
        self.assertEqual((rows[1]["Kind"], float(rows[1]["Amount"]), rows[1]["Unit"]), ("m1.tiny", 48, "hours"))
        self.assertEqual(bars(2, 2)[1][-1], "11:00, m1.tiny: 1 hours")
        self.assertEqual(bars(0, 365)[1][-1], f"{day(0)} to {day(11)}, Others: 2 hours")
        self.assertEqual(self.admin.get("usage", **{"from": "0001-01-01", "to": "9999-12-31"}).status, 400)

    @full_only
    def test_alarms(self):
        admin = self.admin
        rule = {"metric": "Memory use", "threshold": "100.5", "evaluation_periods": "1", "alarm_actions": "log://a"}
        form = admin.click(admin.get("servers", id=self.server, tab="metrics"), "Create alarm")
        refused = admin.submit(form, threshold="high")
        self.assertEqual([field["name"] for field in refused.all("input") if field["aria-invalid"]], ["threshold"])
        page = admin.submit(form, name=MARKUP, **rule)
        eventually(lambda: admin.get("alarms", state="alarm").row(MARKUP), "the alarm fires", 120, pause=0.5)
        page = admin.get(page.url)
        self.assertIn("Condition mean > 100.5", page.text)
        self.assertIn("Alarm", page.row("State transition").text)
        self.assertEqual(len(plot(page, "Memory").with_class("threshold")), 1)
        (before,) = self.api("GET", ALARMS)
        page = admin.do(admin.do(page, "Disable"), "Edit", comparison_operator="Below", alarm_actions="")
        (after,) = self.api("GET", ALARMS)
        self.assertEqual(after[RULE], {**before[RULE], "comparison_operator": "lt"})
        self.assertEqual((before["alarm_actions"], after["alarm_actions"], after["enabled"]), (["log://a"], [], False))
        self.assertIn("Enabled Yes", admin.do(admin.do(page, "Mark as OK"), "Enable").text)
        self.assertIsNone(admin.get("alarms", state="alarm").row(MARKUP))

        page = admin.do(admin.get("alarms"), "Create event alarm", name="locked", event_type="compute.*")
        self.assertIn("Event compute.* Severity Critical", admin.do(page, "Edit", severity="Critical").text)
        self.api.do(self.server, "pause", "PAUSED")
        eventually(lambda: admin.get("alarms", state="alarm").row("locked"), "the event arrives", 120, pause=0.5)
        check_pages(self, admin)
