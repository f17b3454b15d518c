"""The rule by which `make soak` decides that a resource has levelled off, on made-up series."""
# run.py: level=ci part=store

import math
import os
import random
import tempfile
import types
import unittest

from harness.levelling import idle_quarters, trend
from harness.soak_samples import SLACK, Sampler, open_files, space_of

HOUR = 3600


def is_level(value_at, slack=4, moments=range(0, HOUR, 10)):
    return trend([(moment, value_at(moment)) for moment in moments], HOUR, slack).is_level


class LevellingTests(unittest.TestCase):
    def test_bounded_series_pass(self):
        noise = random.Random(1)
        for name, value_at in {
            "flat": lambda moment: 200,
            "falling": lambda moment: 400 - moment / 20,
            "a cache that fills": lambda moment: 300 - 250 * math.exp(-moment / 600),
            "noise": lambda moment: noise.gauss(200, 20),
            "a sawtooth": lambda moment: 200 + moment % 300,
            "one step": lambda moment: 200 if moment < 2000 else 300,
            "a burst at the end": lambda moment: 200 if moment < 3300 else 900,
            "a dip": lambda moment: 100 if 1800 <= moment < 2700 else 200,
        }.items():
            self.assertTrue(is_level(value_at), name)

    def test_growing_series_fail(self):
        noise = random.Random(1)
        for name, value_at in {
            "a quarter more in an hour": lambda moment: 200 + 50 * moment / HOUR,
            "a tenth more in an hour": lambda moment: 200 + 20 * moment / HOUR,
            "more and more slowly, without an end": lambda moment: 200 + math.sqrt(moment),
            "under noise": lambda moment: noise.gauss(200 + moment / 30, 20),
            "under a sawtooth": lambda moment: 200 + moment % 300 + moment / 20,
            "in steps": lambda moment: 40 + moment // 120,
            "a late start": lambda moment: 200 + max(0, moment - 2700) / 10,
            "after a high warm-up": lambda moment: 900 if moment < 900 else 100 + moment / 20,
        }.items():
            self.assertFalse(is_level(value_at), name)

    def test_a_straight_line_fails_with_any_slack(self):
        for resource, slack in SLACK.items():
            self.assertFalse(is_level(lambda moment: (133, 163, 183, 209)[4 * moment // HOUR], slack), resource)

    def test_noise_around_a_level_passes(self):
        for seed in range(200):
            noise = random.Random(seed)
            self.assertTrue(is_level(lambda moment, noise=noise: noise.gauss(200, 15), SLACK["memory, MiB"]), seed)

    def test_each_resource_has_its_own_slack(self):
        sampler = Sampler(10, log=None)
        sampler.nodes = [types.SimpleNamespace(name="n1", may_wipe=False, may_restart=False)]
        for resource in SLACK:
            gain = 20 if resource in ("memory, MiB", "data, MiB") else 0
            sampler.series["n1", resource] = [(moment, 100 + gain * (moment >= 2700)) for moment in range(0, HOUR, 10)]
        self.assertEqual(sampler.report(HOUR, is_judged=True)[1], ["memory, MiB of n1"])

    def test_memory_without_caches_has_its_growth_reported(self):
        for share, growing in (0.01, []), (0.03, ["uncached, MiB of n1"]):
            sampler = Sampler(10, log=None)
            sampler.nodes = [types.SimpleNamespace(name="n1", may_wipe=False, may_restart=False)]
            moments = range(0, HOUR, 10)
            for resource in SLACK:
                sampler.series["n1", resource] = [(moment, 100) for moment in moments]
            sampler.series["n1", "cached, MiB"] = [(moment, moment) for moment in moments]
            sampler.series["n1", "uncached, MiB"] = [(t, 200 * (1 + share * (2 * t / HOUR - 0.75))) for t in moments]
            lines, found = sampler.report(HOUR, is_judged=True)
            self.assertEqual(found, growing)
            self.assertIn(f"({share:+.1%} in the second half)", "".join(lines))

    def test_space_fails_for_a_leak_or_a_backlog_but_not_for_history(self):
        def growing(history=0, leak=0, backlog=0):
            """Each is in MiB an hour. The history is in the log, with all the garbage that compaction allows."""
            found = {"data, MiB": [], "backlog, MiB": []}
            for moment in range(0, HOUR, 10):
                kept, leaked, behind = (rate * 2**20 * moment // HOUR for rate in (history, leak, backlog))
                figures = {"ringfort_device_live_bytes": kept, "ringfort_device_garbage_bytes": 3 * kept + behind}
                space = space_of(figures.get, 4 * kept + leaked + behind, kept)
                for resource, samples in found.items():
                    samples.append((moment, space[resource]))
            return [name for name, samples in found.items() if not trend(samples, HOUR, SLACK[name]).is_level]

        self.assertEqual(growing(history=100), [])
        self.assertEqual(growing(history=100, leak=30), ["data, MiB"])
        self.assertEqual(growing(history=100, backlog=30), ["backlog, MiB"])

    def test_a_segment_counts_as_open_only_twice_or_deleted(self):
        process = types.SimpleNamespace(process=types.SimpleNamespace(pid=os.getpid()))
        before = open_files(process)
        with tempfile.TemporaryDirectory() as folder, open(f"{folder}/1.segment", "w") as segment:
            self.assertEqual(open_files(process), before)
            with open(segment.name):
                self.assertEqual(open_files(process), before + 1)
            os.remove(segment.name)
            self.assertEqual(open_files(process), before + 1)

    def test_the_limit_is_the_larger_of_the_share_and_the_slack(self):
        for level, limit in (0, 4), (20, 24), (1000, 1050):
            for last, expected in (limit, True), (limit + 1, False):
                samples = [(moment, level if moment < 2700 else last) for moment in range(0, HOUR, 10)]
                self.assertEqual(trend(samples, HOUR, 4).is_level, expected, (level, last))

    def test_missing_samples_prove_nothing(self):
        for moments in (), range(0, 2740, 10), [*range(0, 900, 10), *range(1800, HOUR, 10)]:
            self.assertFalse(is_level(lambda moment: 200, moments=moments))

    def test_samples_outside_the_run_do_not_count(self):
        self.assertTrue(is_level(lambda moment: 200 if 0 <= moment < HOUR else 900, moments=range(-HOUR, 2 * HOUR, 10)))

    def test_a_load_that_stops_is_noticed(self):
        self.assertEqual(idle_quarters([0, 900, 1800, 3599], HOUR), [])
        self.assertEqual(idle_quarters([-5, 1000, 2000, HOUR], HOUR), [1, 4])


if __name__ == "__main__":
    unittest.main()
