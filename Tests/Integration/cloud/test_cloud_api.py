"""The OpenAPI descriptions in Documentation/api are those of the routes that a node serves.

`make api` runs this file with UPDATE_API=1, which rewrites them.
"""
# run.py: level=test part=cloud

import difflib
import json
import os
import pathlib
import re
import tempfile
import unittest

import yaml
from harness import descriptions
from harness.cloud import Cloud
from harness.compute_api import ComputeAPI
from harness.mode import IS_FULL

COMMITTED = pathlib.Path(__file__).resolve().parents[3] / "Documentation/api"


def read(directory):
    return {path.name: path.read_text() for path in pathlib.Path(directory).glob("*.yaml")}


class DescriptionTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with tempfile.TemporaryDirectory() as directory:
            cloud = Cloud()
            cls.addClassCleanup(cloud.remove)
            cloud.prefix = ("env", f"RINGFORT_TEST_OPENAPI={directory}")
            cloud.start()
            cls.generated = read(directory)
        if os.environ.get("UPDATE_API"):
            for name in read(COMMITTED).keys() - cls.generated.keys():
                (COMMITTED / name).unlink()
            for name, text in cls.generated.items():
                (COMMITTED / name).write_text(text)

    def test_committed_descriptions_match_the_routes(self):
        committed = read(COMMITTED)
        changes = []
        for name in sorted(committed.keys() | self.generated.keys()):
            old, new = (texts.get(name, "").splitlines() for texts in (committed, self.generated))
            changes += difflib.unified_diff(old, new, f"committed/{name}", f"routes/{name}", lineterm="")
        if changes:
            advice = "The API has changed. If that is intended, run `make api` and commit Documentation/api."
            self.fail("\n".join([advice, *changes[:200]]))

    def test_every_path_declares_its_parameters(self):
        for name, text in self.generated.items():
            document = yaml.load(text, yaml.CSafeLoader)
            declared = document["components"]["parameters"]
            for path, item in document["paths"].items():
                listed = [declared[entry["$ref"].split("/")[-1]] for entry in item.get("parameters", [])]
                listed = [parameter["name"] for parameter in listed if parameter["in"] == "path"]
                self.assertEqual(listed, re.findall(r"{(.*?)}", path), (name, path))
                self.assertEqual(len(listed), len(set(listed)), (name, path))

    def test_only_existing_microversions_are_named(self):
        for name, text in self.generated.items():
            newest = re.search(r'^  max: "\d\.(\d+)"', text, re.MULTILINE)
            for minor in re.findall(r'x-(?:since|until|required): "\d\.(\d+)"', text):
                self.assertLessEqual(int(minor), int(newest[1]) if newest else -1, name)

    def test_rules_microversions_and_actions_are_described(self):
        paths = yaml.load(self.generated["compute.yaml"], yaml.CSafeLoader)["paths"]
        self.assertEqual(paths["/"]["get"]["security"], [])
        self.assertEqual(paths["/v2.1/servers"]["get"]["x-roles"], ["reader"])
        self.assertEqual(paths["/v2.1/servers"]["post"]["x-roles"], ["member"])
        self.assertEqual(paths["/v2.1/servers/{id}/tags"]["get"]["x-since"], "2.26")
        actions = paths["/v2.1/{project}/servers/{id}/action"]["post"]["x-actions"]
        self.assertEqual(actions["os-migrateLive"]["x-roles"], ["admin"])
        self.assertEqual(actions["addFloatingIp"]["x-until"], "2.43")

    @unittest.skipIf(IS_FULL, "the release build records no responses")
    def test_recorded_responses_are_checked(self):
        log = self.enterContext(tempfile.NamedTemporaryFile("r"))
        cloud = Cloud()
        self.addCleanup(cloud.remove)
        cloud.prefix = ("env", f"RINGFORT_TEST_RESPONSES={log.name}")
        ComputeAPI(cloud.start(), cloud.cloud_port)("GET", "flavors/1")
        entry = json.loads(log.readlines()[-1])
        self.assertEqual((entry["service"], descriptions.mismatches(entry)), ("compute", []))
        flavor = json.loads(entry["body"])["flavor"]
        bodies = [flavor | {"ram": "much"}, flavor | {"rams": 1}, {k: v for k, v in flavor.items() if k != "ram"}]
        changes = [{"body": json.dumps({"flavor": body})} for body in bodies]
        for change in [*changes, {"version": "2.1"}, {"status": 201}, {"body": None}]:
            self.assertTrue(descriptions.check([json.dumps(entry | change)]), change)
