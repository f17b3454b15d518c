"""Metrics, resources, collection and usage reports."""
# run.py: level=test part=cloud

import contextlib
import csv
import datetime
import json
import random
import sqlite3
import statistics
import time
import types
import urllib.parse
import uuid

from cloud.test_cloud_postgresql import OnPostgreSQL
from harness.metering_api import START, V1, MeteringTestCase, series
from harness.mode import full_only
from harness.nodes import Node
from harness.ringfort import call, ringfort_json
from harness.waiting import eventually

from telemetry.metering_bounds import BoundsTests
from telemetry.metering_isolation import ChosenIdTests

NETWORKING = "/networking/v2.0"


class MetricTests(BoundsTests, ChosenIdTests, MeteringTestCase):
    def archived(self):
        eventually(
            lambda: not self.api("GET", f"{V1}/status")["storage"]["summary"]["metrics"], "measures are archived"
        )

    def test_the_client(self):
        run = self.gnocchi
        policy = run("archive-policy", "create", "-d", "granularity:1m,timespan:1d", "-m", "mean", "-m", "max", "day")
        self.assertEqual(
            policy["definition"], [{"granularity": "0:01:00", "points": 1440, "timespan": "1 day, 0:00:00"}]
        )
        run("archive-policy-rule", "create", "-a", "day", "-m", "room.*", "rooms")
        run("resource-type", "create", "-a", "floor:number:true", "room")
        run("resource-type", "update", "-a", "color:string:false", "room")
        for name, floor, value in (("hall", 1, 20), ("attic", 2, 30)):
            run("resource", "create", "-t", "room", "-a", f"floor:{floor}", name)
            self.assertEqual(run("metric", "create", "-r", name, "room.heat")["archive_policy/name"], "day")
            points = ("-m", f"2026-01-01T00:00:10@{value}", "-m", f"2026-01-01T00:00:20@{value + 2}")
            run("measures", "add", "-r", name, *points, "room.heat")
        self.assertEqual([one["value"] for one in run("measures", "show", "-r", "hall", "room.heat")], [21])
        run("resource", "update", "-t", "room", "-a", "color:red", "attic")
        self.assertEqual([one["color"] for one in run("resource", "history", "-t", "room", "attic")], [None, "red"])
        found = run("resource", "search", "-t", "room", "floor>1 and (color like 'r%' or not floor in [1, 2])")
        self.assertEqual([one["original_resource_id"] for one in found], ["attic"])
        total = run("aggregates", "--resource-type", "room", "(* (aggregate sum (metric room.* max)) 2)", "floor>0")
        self.assertEqual([one["value"] for one in total], [108])
        groups = run(
            "measures",
            "aggregation",
            "--resource-type",
            "room",
            "--query",
            "floor>0",
            "--groupby",
            "floor",
            "-m",
            "room.heat",
        )
        self.assertEqual([one["value"] for one in groups], [21, 31])
        self.assertEqual(run("metric", "show", "-r", "hall", "room.heat")["resource/original_resource_id"], "hall")
        self.assertIn("room.heat", [one["name"] for one in run("metric", "list")])
        self.assertIn("storage/total number of measures to process", run("status"))
        self.assertIn("still in use", run("archive-policy", "delete", "day", status=1))
        self.assertIn("2", str(run("resource", "batch", "delete", "-t", "room", "floor>0")))
        for kind, name in (("resource-type", "room"), ("archive-policy-rule", "rooms"), ("archive-policy", "day")):
            run(kind, "delete", name)

    def test_aggregates_are_those_of_the_measures_across_archiving_and_a_kill(self):
        methods = {
            "mean": statistics.fmean,
            "max": max,
            "count": len,
            "median": statistics.median,
            "last": lambda v: v[-1],
        }
        levels = ((1, 5000), (7, 100), (60, 1000))
        metric = self.api.metric(self.api.policy(*levels, aggregation_methods=[*methods, "rate:sum"]))
        chance, points = random.Random(1), []
        values = (lambda: chance.randrange(100), lambda: round(chance.uniform(-9, 9), 2), chance.random)
        for part, value in enumerate(values):
            batch = [(START + part * 3000 + n * 2, value()) for n in range(1500)]
            points += batch
            self.api.add(metric, chance.sample(batch, len(batch)))
            if part < 2:
                self.archived()
        self.store.kill()
        self.store.start()
        self.archived()
        for seconds, count in levels:
            periods, oldest = {}, (points[-1][0] // seconds - count + 1) * seconds
            for moment, value in points:
                periods.setdefault(moment // seconds * seconds, []).append(value)
            expected = {name: {t: reduce(v) for t, v in periods.items()} for name, reduce in methods.items()}
            lasts = list(expected["last"].items())
            expected["rate:sum"] = {t: v - before for (_, before), (t, v) in zip(lasts, lasts[1:], strict=False)}
            expected["rate:sum"][lasts[0][0]] = lasts[0][1] - points[0][1]
            for name, wanted in expected.items():
                read = self.api.read(metric, f"granularity={seconds}&aggregation={name}")
                self.assertEqual([t for t, _ in read], [t for t in periods if t >= oldest], (seconds, name))
                self.assertLess(max(abs(value - wanted[t]) for t, value in read), 1e-9, (seconds, name))
        # Of the three hours at one second, the policy has dropped the first.
        self.assertEqual(self.store.count("metering", f"chunk WHERE metric_id = '{metric}' AND granularity = 1"), 2)
        self.api("DELETE", f"{V1}/metric/{metric}")
        self.assertEqual(self.store.count("metering", f"chunk WHERE metric_id = '{metric}'"), 0)

    def test_the_back_window_and_repeated_times(self):
        metric = self.api.metric(self.api.policy((60, 100), back_window=1))
        self.api.add(metric, [(START + 600, 1), (START + 600, 2)])
        self.api.add(metric, [(START + 539, 7), (START + 540, 3), (START + 600, 4), (START + 601, 6)])
        self.assertEqual(self.api.read(metric), [(START + 540, 3), (START + 600, 5)])
        self.assertEqual(self.api.read(metric, f"start={START + 610}"), [(START + 600, 5)])
        self.assertEqual(self.api.read(metric, f"stop={START + 600}"), [(START + 540, 3)])
        self.assertEqual(self.api.read(metric, "granularity=60&resample=1h&aggregation=sum"), [(START, 13)])

    def test_a_policy_without_an_end_keeps_everything(self):
        policy = self.api.policy((86400, None))
        (level,) = self.api("GET", f"{V1}/archive_policy/{policy}")["definition"]
        self.assertEqual(level, {"granularity": "1 day, 0:00:00", "points": None, "timespan": None})
        metric, points = self.api.metric(policy), [(day * 30 * 86400, day) for day in range(1100)]
        self.api.add(metric, points)
        self.archived()
        self.assertEqual(self.api.read(metric), points)
        self.api("PATCH", f"{V1}/archive_policy/{policy}", {"definition": [{"granularity": "1d", "points": 31}]})
        self.assertEqual(self.api.read(metric), points[-2:])

    def test_resampling_by_the_calendar(self):
        metric = self.api.metric(self.api.policy((3600, None)))
        days = ("1970-01-01", "2023-12-31", "2024-01-06", "2024-02-29", "2024-04-01", "2024-07-01")
        self.api.add(metric, [(f"{day}T23:59:59", 2**index) for index, day in enumerate(days)])
        for unit, expected in (
            ("Y", {"2023-01-01": 2, "2024-01-01": 60}),
            ("H", {"2023-07-01": 2, "2024-01-01": 28, "2024-07-01": 32}),
            ("Q", {"2023-10-01": 2, "2024-01-01": 12, "2024-04-01": 16, "2024-07-01": 32}),
            ("M", {"2023-12-01": 2, "2024-01-01": 4, "2024-02-01": 8, "2024-04-01": 16, "2024-07-01": 32}),
            ("W", {"2023-12-31": 6, "2024-02-25": 8, "2024-03-31": 16, "2024-06-30": 32}),
            ("D", {day: 2**index for index, day in enumerate(days)}),
        ):
            points = [[f"{day}T00:00:00+00:00", unit, total] for day, total in ({days[0]: 1} | expected).items()]
            query = f"granularity=3600&aggregation=sum&resample={unit}"
            self.assertEqual(self.api("GET", f"{V1}/metric/{metric}/measures?{query}"), points)
            self.assertEqual(self.api("GET", f"{V1}/aggregation/metric?metric={metric}&{query}"), points)
        self.assertEqual(self.api.status("GET", f"{V1}/metric/{metric}/measures?granularity=3600&resample=1M"), 400)

    def test_dates_as_people_type_them(self):
        def send(text):
            return self.api.send("GET", f"{V1}/usage?stop=2200-01-01&start={urllib.parse.quote(text)}")

        for text in ("20260101", " 2026-01-01\n", "2026-1-1", "2026-01", "20260101T0100+01", "1767225600"):
            self.assertEqual(json.loads(send(text).body)["start"], "2026-01-01T00:00:00+00:00", text)
        for text in ("2026", "202601", "20260230", "2026 01 01", "01.02.2026", "1/2/2026", "-1M", "20260101120000"):
            self.assertEqual(send(text).status, 400, text)

    def test_operations_on_series_with_gaps(self):
        one, two = self.api.metric("low"), self.api.metric("low")
        self.api.add(one, [(START, 1), (START + 300, 3), (START + 600, 8)])
        self.api.add(two, [(START, 10), (START + 600, 20)])
        for operations, query, expected in (
            (f"(aggregate mean (metric ({one} mean) ({two} mean)))", "", [5.5, 3, 14]),
            (f"(aggregate mean (metric ({one} mean) ({two} mean)))", "fill=0", [5.5, 1.5, 14]),
            (f"(aggregate mean (metric ({one} mean) ({two} mean)))", "fill=ffill", [5.5, 6.5, 14]),
            (f"(aggregate mean (metric ({one} mean) ({two} mean)))", "fill=bfill", [5.5, 11.5, 14]),
            (f"(- (metric {two} mean) (metric {one} mean))", "", [9, 12]),
            (f"(aggregate rate:sum (metric {one} mean))", "", [2, 5]),
            (["aggregate", "sum", ["rolling", "sum", 2, ["metric", one, "mean"]]], "", [4, 11]),
        ):
            result = self.api("POST", f"{V1}/aggregates?{query}", {"operations": operations})
            self.assertEqual([value for _, value in series(result["measures"]["aggregated"])], expected, operations)
        path = f"{V1}/aggregation/metric?metric={one}&metric={two}"
        self.assertEqual(self.api.status("GET", path), 400)
        self.assertEqual(len(self.api("GET", f"{path}&needed_overlap=50")), 3)

    def test_a_required_attribute_needs_a_fill_only_for_existing_resources(self):
        self.api("POST", f"{V1}/resource_type", {"name": "shelf"})

        def add(name, **options):
            patch = [{"op": "add", "path": f"/attributes/{name}", "value": {"type": "number", **options}}]
            headers = {"X-Auth-Token": self.api.token, "Content-Type": "application/json-patch+json"}
            return call(self.api.port, "PATCH", f"{V1}/resource_type/shelf", json.dumps(patch), headers).status

        self.assertEqual([add("width", options={"fill": "wide"}), add("width")], [400, 200])
        self.api("POST", f"{V1}/resource/shelf", {"id": "top", "width": 1})
        self.api("PATCH", f"{V1}/resource/shelf/top", {"width": 2})
        self.assertEqual([add("depth"), add("depth", options={"fill": 3})], [400, 200])
        history = self.api("GET", f"{V1}/resource/shelf/top/history")
        self.assertEqual([(one["width"], one["depth"]) for one in history], [(1, 3), (2, 3)])

    def test_batches_are_all_or_nothing(self):
        known, path = str(uuid.uuid4()), f"{V1}/batch/resources/metrics/measures?create_metrics=true"
        self.api("POST", f"{V1}/resource/generic", {"id": known})
        metrics = {"load": {"archive_policy_name": "low", "measures": [{"timestamp": START, "value": 1}]}}
        refusal = json.loads(self.api.send("POST", path, {known: metrics, "other": metrics}).body)["description"]
        self.assertEqual(
            (refusal["cause"], refusal["detail"][0]["original_resource_id"]), ("Unknown resources", "other")
        )
        self.assertEqual(self.api("GET", f"{V1}/resource/generic/{known}/metric"), [])
        self.api("POST", path, {known: metrics})
        metric = self.api("GET", f"{V1}/resource/generic/{known}")["metrics"]["load"]
        self.api("POST", f"{V1}/batch/metrics/measures", {metric: [{"timestamp": START + 1, "value": 3}]})
        self.assertEqual(self.api.read(metric), [(START, 2)])

    def test_a_project_sees_and_changes_only_its_own(self):
        user, stranger = self.api.new_user(), self.api.new_user()
        given = self.api(
            "POST", f"{V1}/resource/generic", {"id": "given", "project_id": user.project, "metrics": {"a": {}}}
        )
        own = user("POST", f"{V1}/resource/generic", {"id": "own", "metrics": {"a": {}}})
        first = user.send("GET", f"{V1}/resource/generic?limit=1")
        following = urllib.parse.urlsplit(first.headers["Link"].split(">")[0][1:])
        self.assertEqual(json.loads(first.body) + user("GET", f"{following.path}?{following.query}"), [given, own])
        self.assertEqual([len(user("GET", f"{V1}/metric{query}")) for query in ("", "?status=delete")], [2, 0])
        self.assertEqual(stranger("GET", f"{V1}/metric") + stranger("GET", f"{V1}/resource/generic"), [])
        metric = given["metrics"]["a"]
        for who, method, path, body, status in (
            (user, "GET", f"metric/{metric}/measures", None, 200),
            (user, "POST", f"metric/{metric}/measures", [], 403),
            (user, "DELETE", f"resource/generic/{given['id']}", None, 403),
            (user, "POST", "resource/generic", {"id": "x", "metrics": {"a": metric}}, 403),
            (user, "POST", "resource/generic", {"id": "x", "project_id": stranger.project}, 403),
            (user, "DELETE", "archive_policy/bool", None, 403),
            (user, "GET", "usage?all_projects=true", None, 403),
            (stranger, "GET", f"usage?project_id={user.project}", None, 403),
            (stranger, "GET", f"metric/{metric}/measures", None, 404),
            (stranger, "GET", f"resource/generic/{own['id']}/history", None, 404),
            (stranger, "POST", "aggregates", {"operations": f"(metric {metric} mean)"}, 400),
        ):
            self.assertEqual(who.status(method, f"{V1}/{path}", body), status, (method, path))

    def test_bad_input_is_refused(self):
        metric = self.api.metric()
        measures = f"metric/{metric}/measures"
        for path, body in (
            *((measures, [{"timestamp": t, "value": 1}]) for t in (-1, 1e300, "soon", "9999-01-01", "-99999999999d")),
            *((measures, [{"timestamp": START, "value": v}]) for v in ("nan", None, [])),
            ("archive_policy", {"name": "p", "definition": [{"granularity": 0.5, "points": 1}]}),
            ("archive_policy", {"name": "p", "definition": [{"granularity": 9e9, "points": 10**8}]}),
            ("archive_policy", {"name": "p", "definition": [{"granularity": 1, "points": 2, "timespan": 3}]}),
            ("metric", {"archive_policy_name": "none"}),
            ("resource_type", {"name": "t", "attributes": {"a": {"type": "number", "min": 2, "max": 1}}}),
            ("resource/generic", {"id": "a", "color": "red"}),
            ("search/resource/generic", {"=": {"color": "red"}}),
            ("search/resource/generic?filter=" + "(" * 2000, None),
            ("aggregates", {"operations": "(" * 2000}),
            ("aggregates", {"operations": f"(rolling mean 0 (metric {metric} mean))"}),
        ):
            self.assertEqual(self.api.status("POST", f"{V1}/{path}", body), 400, (path[:50], body))
        self.assertEqual(self.api.status("GET", f"{V1}/{measures}?granularity=17"), 404)
        self.assertEqual(self.api.read(metric), [])

    def test_servers_and_volumes_are_collected(self):
        user = self.api.new_user()
        server = user.boot(self.api.public_image(), networks="auto", metadata={"metering.server_group": "web"})
        path = f"{V1}/resource/instance/{server}"
        eventually(
            lambda: "cpu_util" in json.loads(user.send("GET", path).body).get("metrics", {}), "a guest is sampled"
        )
        shown = user("GET", path)
        self.assertEqual((shown["server_group"], shown["flavor_name"]), ("web", "m1.tiny"))
        self.assertEqual(user.read(shown["metrics"]["memory"])[-1][1], 512)
        stranger = self.api.new_user()
        stranger("POST", "/image/v2/images", {"id": server})
        stranger("DELETE", f"/image/v2/images/{server}")
        self.assertEqual((stranger.status("GET", path), user("GET", path)["ended_at"]), (404, None))
        self.assertEqual(
            stranger.status("POST", f"{V1}/resource/instance_disk", {"id": "d", "instance_id": server}), 403
        )
        # The hypervisor's name is "one".
        self.assertNotIn('"one"', json.dumps(user("GET", f"{V1}/resource/generic?details=true&history=true")))
        (disk,) = user("POST", f"{V1}/search/resource/instance_disk", {"=": {"instance_id": server}})
        self.assertIn("disk.device.read.bytes", disk["metrics"])
        (port,) = user("GET", f"{V1}/resource/instance_network_interface")
        self.assertIn("network.outgoing.bytes", port["metrics"])
        volume = user("POST", "/volume/v3/volumes", {"volume": {"size": 2}})["volume"]["id"]
        public = self.api("POST", f"{NETWORKING}/networks", {"network": {"router:external": True}})["network"]["id"]
        self.api(
            "POST", f"{NETWORKING}/subnets", {"subnet": {"network_id": public, "cidr": "192.0.2.0/24", "ip_version": 4}}
        )
        address = user("POST", f"{NETWORKING}/floatingips", {"floatingip": {"floating_network_id": public}})
        items = {"server", "server_disk", "volume", "floating_ip"}
        eventually(lambda: {item for item, _ in user.usage()} == items, "usage is counted")
        self.assertEqual(self.api.usage("project_id=server-disks"), {})
        user("DELETE", f"{NETWORKING}/floatingips/{address['floatingip']['id']}")
        user("DELETE", f"/volume/v3/volumes/{volume}")
        user("DELETE", f"servers/{server}")
        eventually(lambda: all(one["ended_at"] for one in user("GET", f"{V1}/resource/generic")), "the resources end")
        spans = f"usage_span WHERE project_id = '{user.project}' AND ended_at IS NULL"
        eventually(lambda: self.store.count("metering", spans) == 0, "nothing is counted any more")

    def test_requests_count_for_the_account_that_serves_them(self):
        user = self.api.new_user()
        for method, path, body, token in (
            ("PUT", "", None, user.token),
            ("PUT", "/a", b"x" * 1000, user.token),
            ("GET", "/a", None, "wrong"),
            ("GET", "/absent", None, user.token),
            ("GET", "/a", None, user.token),
        ):
            call(self.store.port, method, f"/v1/AUTH_{user.project}/c{path}", body, {"X-Auth-Token": token})
        expected = {
            ("object_requests", "read"): 1,
            ("object_requests", "write"): 2,
            ("object_traffic", "incoming"): 1000,
        }
        eventually(lambda: user.usage().items() >= expected.items(), "the successful requests are counted")
        self.assertGreaterEqual(user.usage()["object_traffic", "outgoing"], 1000)

    def test_images_and_snapshots_count_while_they_exist(self):
        user = self.api.new_user()
        image = user.public_image(visibility="private")
        volume = user("POST", "/volume/v3/volumes", {"volume": {"size": 1}})["volume"]["id"]
        eventually(lambda: "volume" in dict(user.usage().keys()), "the volume is counted")
        snapshot = user("POST", "/volume/v3/snapshots", {"snapshot": {"volume_id": volume}})["snapshot"]["id"]

        def counted(item):
            return self.store.count(
                "metering", f"usage_span WHERE project_id = '{user.project}' AND item = '{item}' AND ended_at IS NULL"
            )

        eventually(lambda: counted("snapshot"), "the snapshot is counted")
        for action, status, count in (
            ("os-reset_status", "creating", 0),
            ("os-update_snapshot_status", "available", 1),
        ):
            self.api("POST", f"/volume/v3/snapshots/{snapshot}/action", {action: {"status": status}})
            eventually(lambda count=count: counted("snapshot") == count, f"the status {status} is metered")
        eventually(lambda: ("image", "") in user.usage(), "the image has been counted for a second")
        self.assertLess(user.usage()["image", ""], 4096 / 2**30)
        table = user.send("GET", f"{V1}/usage?start=20200101&stop=2200-01-01&format=csv").body
        self.assertTrue(table.startswith(b"\xef\xbb\xbfproject_id,item,variant,amount,unit,"), table)
        lines = {line["item"]: line for line in csv.DictReader(table.decode("utf-8-sig").splitlines())}
        self.assertRegex(lines["image"]["amount"], r"^0\.00000\d*[1-9]$")
        self.assertEqual(lines["volume"]["project_name"], user.name)
        kind = user("GET", "/volume/v3/types/default")["volume_type"]
        self.assertEqual(
            [lines["volume"][column] for column in ("variant", "variant_id", "start", "stop")],
            [kind["name"], kind["id"], "2020-01-01T00:00:00+00:00", "2200-01-01T00:00:00+00:00"],
        )
        user("DELETE", f"/image/v2/images/{image}")
        eventually(lambda: counted("image") == 0, "the image is counted no more")


@full_only
class MetricsOnPostgreSQL(OnPostgreSQL, MetricTests):
    pass


class RequestCountTests(MeteringTestCase):
    def test_a_node_without_the_cloud_counts_each_request_once(self):
        node = Node(self.store.scratch, "two", types.SimpleNamespace(url=f"http://127.0.0.1:{self.store.port}"))
        node.prefix = ("env", "RINGFORT_TEST_METERING=1")
        self.addCleanup(node.kill)
        node.join(ringfort_json("token", "create", "--data", self.store.data)["token"])
        user, saved = self.api.new_user(), node.data / "request-counts.json"

        def read_account():
            response = call(node.port, "HEAD", f"/v1/AUTH_{user.project}", headers={"X-Auth-Token": user.token})
            self.assertLess(response.status, 300)

        def await_reads(count):
            eventually(lambda: user.usage().get(("object_requests", "read"), 0) >= count, "the requests are counted")
            self.assertEqual(user.usage()["object_requests", "read"], count)

        read_account()
        await_reads(1)
        eventually(lambda: not saved.exists() or user.project not in saved.read_text(), "the count is acknowledged")

        # While metering cannot write, the count waits on the disk.
        with contextlib.closing(sqlite3.connect(self.store.data / "cloud/metering.db", 60)) as database:
            database.execute("BEGIN IMMEDIATE")
            read_account()
            eventually(lambda: saved.exists() and user.project in saved.read_text(), "the count is saved")
            node.kill()
        unacknowledged = saved.read_bytes()
        node.again("up")
        await_reads(2)

        # A node reports when it stops.
        read_account()
        node.stop()
        await_reads(3)

        # As if it had crashed between a delivery and the next save.
        saved.write_bytes(unacknowledged)
        node.again("up")
        read_account()
        node.stop()
        self.assertNotIn(user.project, saved.read_text())
        await_reads(4)


class UsageTests(MeteringTestCase):
    def test_a_day_with_kills_and_repeated_events(self):
        """The events are put into the compute service's outbox while the node is down."""
        day = (int(time.time()) // 86400 - 2) * 86400
        server, volume, address = (str(uuid.uuid4()) for _ in range(3))

        def event(hour, kind, **payload):
            stamp = datetime.datetime.fromtimestamp(day + hour * 3600, datetime.UTC).strftime("%F %T.%f")
            payload["tenant_id"] = self.api.project
            return {"message_id": str(uuid.uuid4()), "event_type": kind, "timestamp": stamp, "payload": payload}

        def instance(hour, kind, flavor, state="active", launched_at="set"):
            fields = {"instance_id": server, "instance_type": flavor, "state": state, "launched_at": launched_at}
            return event(hour, f"compute.instance.{kind}", **fields)

        def disk(hour, kind, size):
            return event(hour, f"volume.{kind}.end", volume_id=volume, volume_type="t", size=size, status="available")

        events = [
            instance(0, "create.start", "small", "building", None),
            instance(1, "create.end", "small"),
            disk(2, "create", 10),
            event(3, "floatingip.create.end", id=address),
            instance(4.5, "resize.end", '=big,"x"'),
            disk(6, "resize", 30),
            instance(8, "shelve.end", '=big,"x"', "shelved_offloaded"),
            instance(10, "unshelve.end", '=big,"x"'),
            disk(12, "delete", 30),
            instance(20, "delete.end", '=big,"x"', "deleted"),
        ]
        for count in (5, 10, 9):
            self.store.kill()
            with contextlib.closing(sqlite3.connect(self.store.data / "cloud/compute.db")) as database, database:
                database.executemany("INSERT INTO outbox VALUES (?, ?)", enumerate(map(json.dumps, events[:count])))
            self.store.start()
            eventually(lambda: self.store.count("compute", "outbox") == 0, "the events are delivered")

        def usage(first, last):
            return self.api.usage(f"start={day + first * 3600}&stop={day + last * 3600}")

        whole = {("server", "small"): 3.5, ("server", '=big,"x"'): 13.5, ("volume", "t"): 220, ("floating_ip", ""): 21}
        self.assertEqual(usage(0, 24), whole)
        early, late = usage(0, 7), usage(7, 24)
        self.assertEqual({key: early.get(key, 0) + late.get(key, 0) for key in whole}, whole)
        table = self.api.send("GET", f"{V1}/usage?start={day}&stop={day + 86400}&format=csv").body.decode()
        amounts = {row["variant"]: float(row["amount"]) for row in csv.DictReader(table.splitlines())}
        self.assertEqual(amounts, {"small": 3.5, '\'=big,"x"': 13.5, "t": 220, "": 21})
        self.assertEqual(self.store.count("metering", "chunk"), 0)
