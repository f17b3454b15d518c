"""`doctor` names the buckets that the operator's schedule for everything leaves without protection."""
# run.py: level=ci part=cloud

import json
import time
import unittest

from harness.barriers import run_workers
from harness.compute_api import ComputeCloud
from harness.operating import run
from harness.ringfort import ringfort
from harness.s3 import connect
from harness.waiting import eventually


class BucketCoverageTests(unittest.TestCase):
    def test_a_bucket_with_objects_is_named_until_it_has_a_schedule(self):
        cloud = ComputeCloud().start()
        self.addCleanup(cloud.remove)
        s3 = connect(cloud)
        for name in "empty", "kept", "kept-too":
            s3.create_bucket(Bucket=name)
        for name in "kept", "kept-too":
            s3.put_object(Bucket=name, Key="o", Body=b"1")

        def named():
            run_workers(cloud, "health-refresh")
            findings = json.loads(run("doctor", "--json", "--data", cloud.data).stdout)["findings"]
            messages = [one["message"] for one in findings if one["check"] == "buckets-unscheduled"]
            for one in findings:
                if one["check"] == "buckets-unscheduled":
                    self.assertIn("--bucket BUCKET --at 02:30 --keep-daily 7`", one["fix"])
            return [message.partition(": ")[2] for message in messages]

        def schedule(*words):
            at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
            ringfort("schedule", "create", *words, "--at", at, "--keep-last", "1", "--data", cloud.data)

        schedule("own", "--snapshot", "--bucket", "kept")
        self.assertEqual(named(), [])
        schedule("all", "--backup", "--everything", "--all-projects")
        eventually(lambda: named() == ["AUTH_admin/kept-too."], "only the bucket without a schedule is named", pause=1)
        schedule("own", "--snapshot", "--bucket", "kept-too")
        eventually(lambda: named() == [], "the note ends", pause=1)
