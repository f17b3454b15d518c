"""Tests of paging and of the limits on one request's work. MetricTests runs them on its node."""

import json
import urllib.parse

from harness.metering_api import START, V1
from harness.mode import full_only


def pages(user, path, body=None):
    """All items of a list, by following its links."""
    found = []
    while path:
        response = user.send("POST" if body else "GET", path, body)
        assert response.status == 200, response.body
        found += json.loads(response.body)
        link = urllib.parse.urlsplit(response.headers.get("Link", "<>").split(">")[0][1:])
        path = link.path and f"{link.path}?{link.query}"
    return found


class BoundsTests:
    def assert_refused(self, reason, user, *request):
        response = user.send(*request)
        self.assertEqual(response.status, 400, request[:2])
        self.assertIn(reason, json.loads(response.body)["description"])

    def test_pages_have_each_visible_item_once_in_any_order(self):
        user, stranger = self.api.new_user(), self.api.new_user()
        stranger("POST", f"{V1}/resource/volume", {"id": "r0", "display_name": "x", "metrics": {"m": {}}})
        for number in range(7):
            fields = {"id": f"r{number}", "user_id": [None, "b", "a"][number % 3], "display_name": "xyz"[number % 2]}
            fields |= {"project_id": user.project if number < 5 else None, "metrics": {f"m{number % 4}": {}}}
            (self.api if number < 2 else user)("POST", f"{V1}/resource/volume", fields)
        user.metric()
        self.api.metric(resource_id=user("GET", f"{V1}/resource/volume/r6")["id"], name="given")
        resources, metrics = user("GET", f"{V1}/resource/volume"), user("GET", f"{V1}/metric")
        self.assertEqual([one["original_resource_id"] for one in resources], [f"r{number}" for number in range(7)])
        self.assertEqual(len(metrics), 9)
        for path, items, fields in (
            ("resource/volume", resources, ("user_id", "display_name", "revision_start")),
            ("metric", metrics, ("id", "name", "creator")),
        ):
            for field in fields:
                for order, null in (("asc", ""), ("desc", ""), ("asc-nullslast", "~"), ("desc-nullsfirst", "~")):
                    by_id = sorted(items, key=lambda one: one["id"])
                    expected = sorted(by_id, key=lambda one: one[field] or null, reverse="desc" in order)  # noqa: B023
                    self.assertEqual(pages(user, f"{V1}/{path}?limit=3&sort={field}:{order}"), expected, (field, order))
        for query, count in (({"=": {"display_name": "x"}}, 4), ({"in": {"user_id": ["a", None]}}, 5)):
            for options in ("", "&sort=user_id:desc", "&history=true"):
                self.assertEqual(len(pages(user, f"{V1}/search/resource/volume?limit=2{options}", query)), count)
        self.assert_refused("marker", stranger, "GET", f"{V1}/metric?marker={metrics[0]['id']}")
        self.assert_refused("cannot sort", stranger, "GET", f"{V1}/resource/image?sort=color")

    def test_the_list_of_metrics_follows_their_resource(self):
        first, second = self.api.new_user(), self.api.new_user()
        path = f"{V1}/resource/generic/moving"
        self.api("POST", f"{V1}/resource/generic", {"id": "moving", "project_id": first.project})
        for change, counts in (
            ({"metrics": {"a": self.api.metric()}}, [1, 0]),
            ({"project_id": second.project}, [0, 1]),
            ({"metrics": {}}, [0, 0]),
        ):
            self.api("PATCH", path, change)
            self.assertEqual([len(user("GET", f"{V1}/metric")) for user in (first, second)], counts, change)

    def test_a_page_reads_only_its_rows(self):
        """The rows after the first three cannot be decoded, so a request that reads one fails."""
        user = self.api.new_user()
        made = [user("POST", f"{V1}/resource/generic", {"id": f"r{n}", "metrics": {"m": {}}}) for n in range(3)]
        numbers = "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)"
        columns = "id, type, original_id, creator_user, creator_project, started_at, revision, revised_at, attributes"
        self.addCleanup(self.store.execute, "metering", "DELETE FROM resource WHERE creator_user = 'filler'")
        self.store.execute(
            "metering",
            f"{numbers} INSERT INTO resource ({columns}) "
            f"SELECT 'filler' || i, 'generic', '', 'filler', '{user.project}', 0, 0, 8000000000000000, '{{' FROM n",
        )
        self.assertEqual(user("GET", f"{V1}/resource/generic?limit=2"), made[:2])
        query = {"=": {"id": made[2]["id"]}}
        self.assertEqual(user("POST", f"{V1}/search/resource/generic?history=true", query), made[2:])
        self.assertEqual(user.status("GET", f"{V1}/resource/generic?limit=4"), 500)

    def test_a_request_that_needs_too_much_work_is_refused(self):
        user = self.api.new_user()
        metrics = {f"{'a' * 250}{number}": {"archive_policy_name": "high"} for number in range(100)}
        made = user("POST", f"{V1}/resource/generic", {"id": "wide", "metrics": metrics})
        ids = list(made["metrics"].values())
        user.add(ids[0], [(START + second, 1) for second in range(1010)])

        def refused(reason, operations, query="", **fields):
            body = {"operations": operations, **fields}
            self.assert_refused(reason, user, "POST", f"{V1}/aggregates?granularity=1&{query}", body)

        every = ["metric", *([one, "mean"] for one in ids)]
        refused("computes more than", ["rolling", "median", 100, every], "fill=0")
        refused("returns more than", every + [[one, "max"] for one in ids], "fill=0")
        refused("more than 2000 metrics", ["metric", *(["*", f"{n}pct"] for n in range(1, 30))], search={})

    @full_only
    def test_patterns_that_need_too_many_comparisons_are_refused(self):
        user = self.api.new_user()
        for number in range(12):
            user("POST", f"{V1}/resource/generic", {"id": f"{'a' * 250}{number}"})
        query = {"or": [{"like": {"original_resource_id": f"%{'a' * 120}b"}}] * 199}
        self.assert_refused("comparisons", user, "POST", f"{V1}/search/resource/generic", query)
        self.assert_refused("comparisons", user, "DELETE", f"{V1}/resource/generic", query)
        self.assertEqual(len(user("GET", f"{V1}/resource/generic")), 12)

    @full_only
    def test_scattered_measures_are_archived_in_several_passes(self):
        metric = self.api.metric(self.api.policy((1, None), (3600, None), aggregation_methods=["count", "rate:sum"]))
        times = [START + hour * 3600 + second for hour in range(130) for second in range(8)]
        self.api.add(metric, [(time, index) for index, time in enumerate(times)])
        self.archived()
        self.assertEqual(self.store.count("metering", f"chunk WHERE metric_id = '{metric}' AND granularity = 1"), 129)
        self.assertEqual(self.api.read(metric, "granularity=1&aggregation=rate:sum"), [(t, 1) for t in times[1:]])
        self.assertEqual(self.api.read(metric, "granularity=3600&aggregation=count"), [(t, 8) for t in times[::8]])
