"""The template language of the orchestration service: what it computes, and what it refuses."""
# run.py: level=test part=cloud

import email
import hashlib
import json

import yaml
from harness.cloud import ProjectTestCase
from harness.mode import full_only
from harness.stack_api import Stack, ref, resource, template

HEAD = "heat_template_version: 2021-04-16\n"
TOO_LARGE = "expands to more than 2 MiB"
TOO_MUCH = "compute more than 128 MiB"


class StackTestCase(ProjectTestCase):
    def create(self, *arguments, **fields):
        return Stack(self.api).create(*arguments, **fields)


class LanguageTests(StackTestCase):
    def test_functions(self):
        url = {"scheme": "https", "username": "a@b", "host": "::1", "port": 8443, "path": "x y", "query": {"k": "v&"}}
        cases = [
            ({"get_param": ["data", "list", 1]}, 2),
            ({"get_param": ["data", "absent"]}, ""),
            ({"get_param": "names"}, ["a", "b"]),
            ({"get_file": "motd"}, "hello"),
            ({"get_attr": ["value", "value", "k", -1]}, 3),
            ({"get_attr": ["value"]}, {"value": {"k": [2, 3]}}),
            ({"list_join": [", ", ["a", 1], [{"b": None}]]}, 'a, 1, {"b": null}'),
            ({"str_replace": {"template": "$a $ab\r\n", "params": {"$a": "$ab", "$ab": [1], "\n": "!"}}}, "$ab [1]\r!"),
            ({"str_split": [",", "a,,b"]}, ["a", "", "b"]),
            ({"str_split": [",", "a,b", 1]}, "b"),
            ({"digest": ["sha256", "x"]}, hashlib.sha256(b"x").hexdigest()),
            ({"repeat": {"for_each": {"A": [1, 2], "B": ["x", "y"]}, "template": "AB"}}, ["1x", "1y", "2x", "2y"]),
            (
                {"repeat": {"for_each": {"A": [1], "B": ["x"]}, "template": {"A": "B"}, "permutations": False}},
                [{"1": "x"}],
            ),
            ({"map_merge": [{"a": 1, "b": 1}, None, {"b": 2}]}, {"a": 1, "b": 2}),
            ({"map_replace": [{"a": "x", "b": "y"}, {"keys": {"a": "c"}, "values": {"y": 1}}]}, {"c": "x", "b": 1}),
            ({"filter": [[None, 2], [1, None, 2, 3]]}, [1, 3]),
            ({"contains": ["b", {"get_param": "names"}]}, True),
            ({"list_concat": [[1], None, [1, 2]]}, [1, 1, 2]),
            ({"list_concat_unique": [[1], [1, 2]]}, [1, 2]),
            ({"make_url": url}, "https://a%40b@[::1]:8443/x%20y?k=v%26"),
            ([{"if": ["big", "yes", ref("small")]}, {"if": ["small", "dropped"]}], ["yes"]),
        ]
        document = template(
            {"value": resource("Value", value={"k": [2, 3]}), "small": {**resource("None"), "condition": "small"}},
            {str(index): expression for index, (expression, _) in enumerate(cases)},
            parameters={"data": {"type": "json"}, "names": {"type": "comma_delimited_list"}, "n": {"type": "number"}},
            conditions={"big": {"and": [{"equals": [{"get_param": "n"}, 7]}, True]}, "small": {"not": "big"}},
        )
        parameters = {"data": '{"list": [1, 2]}', "names": "a,b", "n": "7"}
        stack = self.create(document, parameters=parameters, files={"motd": "hello"})
        self.assertEqual(stack.outputs(), {str(index): value for index, (_, value) in enumerate(cases)})
        self.assertEqual(list(stack.resources()), ["value"])

    def test_yaml_as_people_save_it(self):
        text = "\ufeff" + HEAD + "outputs:\n  a: {value: &base {day: 2024-01-31, version: 1.10, on: yes, n: 1.5}}\n"
        text += "  b:\n    value:\n      <<: *base\n      n: 0x10\n      text: |\n        Grüße\n"
        base = {"day": "2024-01-31", "version": "1.10", "on": True, "n": 1.5}
        outputs = self.create(text.replace("\n", "\r\n")).outputs()
        self.assertEqual(outputs, {"a": base, "b": {**base, "n": 16, "text": "Grüße\n"}})

    def test_numbers_as_people_type_them(self):
        scalars = {
            "0.50": 0.5, ".5": 0.5, "1_000": 1000, "-1_0.2_5": -10.25, "2.00": 2.0, "1.": 1.0, "1.5e+3": 1500.0,
            "+5": 5, "010": 8, "-010": -8, "0b11": 3, "-0x1_f": -31, "08": "08", "1e3": "1e3", "_1": "_1",
            "0x-1": "0x-1", "1.2.0": "1.2.0", "22:22": "22:22", "22.10": "22.10", "!!float 2.50": 2.5, "'0.50'": "0.50",
        }  # fmt: skip
        typed = {" 7": 7, "7\u00a0": 7, "1_000\r\n": 1000, ".5 ": 0.5, "2.50": 2.5, "010": 10}
        text = HEAD + "parameters:\n  flag: {type: boolean, default: 'True '}\n"
        text += "".join(f"  p{n}: {{type: number}}\n" for n in range(len(typed)))
        text += """conditions:
  same: {equals: [[{get_param: p3}, {get_param: p4}, {get_param: p0}], [0.50, 2.50, 7.0]]}
  versions: {equals: [3.10, 3.100]}
outputs:
  compared:
    value: [{if: [same, 1, 0]}, {if: [versions, 1, 0]}, {filter: [[2.5, 1.0], [2.50, 1, '1']]}, {get_param: flag}]
  typed:
    value:
"""
        text += "".join(f"    - get_param: p{n}\n" for n in range(len(typed)))
        text += "  scalars:\n    value:\n" + "".join(f"    - {scalar}\n" for scalar in scalars)
        outputs = self.create(text, parameters={f"p{n}": given for n, given in enumerate(typed)}).outputs()
        self.assertEqual(json.dumps(outputs["scalars"]), json.dumps(list(scalars.values())))
        self.assertEqual(outputs["typed"], list(typed.values()))
        self.assertEqual(outputs["compared"], [1, 0, ["1"], True])

    def test_masking_finds_secrets_that_overlap_or_are_cut_short(self):
        long = "0123456789abcdefghij"
        hidden = ["abc", "wxyz", "yz-and-more", "pass", "password", "pat1", long, "grüß"]
        cases = {
            "abc": "******", "abcd": "abcd", "<wxyz-and-more>": "<******>", "passwor password": "******wor ******",
            "pasz pat1": "pasz ******", f"a {long} b": "a ****** b", f"a {long[:17]}... b": "a ******",
            "é grüß é": "é ****** é", r"gr\u00fc\u00df": "******",
        }  # fmt: skip
        parameters = {
            "keys": {"type": "json", "hidden": True, "default": hidden},
            "texts": {"type": "json", "default": list(cases)},
        }
        body = {"stack_name": "masked", "template": template(parameters=parameters)}
        shown = self.api("POST", f"{Stack(self.api).root}/stacks/preview", body)["stack"]["parameters"]
        self.assertEqual(json.loads(shown["texts"]), list(cases.values()))

    def test_files_that_are_no_templates_do_not_use_up_the_limit(self):
        inner = template(parameters={"p": {"type": "string", "hidden": True, "default": "tell-nobody"}})
        files = {f"{n}.sh": "#!/bin/sh\ntrue" for n in range(200)} | {"inner.yaml": json.dumps(inner)}
        self.assertNotIn("tell-nobody", json.dumps(self.create(template(), files=files).get("/files")))

    def test_environments_and_provider_templates(self):
        inner = template(
            {"v": resource("Value", value={"list_join": ["-", [{"get_param": "a"}, {"get_param": "b"}]]})},
            {"joined": {"get_attr": ["v", "value"]}, "facade": {"resource_facade": "metadata"}, "OS::stack_id": "mine"},
            parameters={"a": {"type": "string"}, "b": {"type": "string"}},
        )
        document = template(
            {
                "one": {"type": "My::Pair", "properties": {"a": "x"}, "metadata": {"m": 1}},
                "off": resource("Cinder::Volume", size=1),
                "inline": resource("Stack", template={"get_file": "pair.yaml"}, parameters={"a": "z"}),
            },
            {
                "all": [ref("one"), {"get_attr": ["one", "facade"]}, {"get_attr": ["one", "resource.v.value"]}],
                "inline": {"get_attr": ["inline", "outputs", "joined"]},
            },
        )
        environment = {"resource_registry": {"My::Pair": "pair.yaml", "OS::Cinder::*": "OS::Heat::None"}}
        files = {"pair.yaml": yaml.safe_dump(inner), "site.yaml": "parameter_defaults: {b: y}"}
        stack = self.create(document, environment=environment, files=files, environment_files=["site.yaml"])
        self.assertEqual(stack.outputs(), {"all": ["mine", {"m": 1}, "x-y"], "inline": "z-y"})
        self.assertEqual(self.api("GET", "volumes")["volumes"], [])
        stack.update(environment={"parameter_defaults": {"b": "w"}})
        self.assertEqual(stack.outputs()["inline"], "z-w")

    def test_user_data(self):
        config = {"write_files": [{"content": "yes\n😀", "permissions": "0644"}], "ssh_pwauth": False, "n": None}
        parts = [{"config": ref("cloud")}, {"config": "#!/bin/sh\ntrue", "filename": "a\nb.sh"}]
        resources = {
            "cloud": resource("CloudConfig", cloud_config=config),
            "all": resource("MultipartMime", parts=parts),
        }
        text = self.create(template(resources, {"text": {"get_attr": ["all", "config"]}})).outputs()["text"]
        first, second = email.message_from_string(text).get_payload()
        self.assertEqual(yaml.safe_load(first.get_payload(decode=True)), config)
        self.assertEqual([first.get_content_subtype(), second.get_content_subtype()], ["cloud-config", "x-shellscript"])
        self.assertEqual(second.get_filename(), "a\nb.sh")

    def test_hidden_parameters_stay_hidden(self):
        secret, hidden = "tell-nobody-about-this-value", {"type": "string", "hidden": True}
        value = {"list_join": ["", ["x", {"get_param": "key"}]]}
        inner = template(
            {"t": resource("TestResource", value={"get_param": "p"})}, parameters={"p": {"type": "string"}}
        )
        document = template(
            {
                "group": resource("ResourceGroup", resource_def={"type": "inner.yaml", "properties": {"p": value}}),
                "t": {**resource("TestResource", value=value), "metadata": {"m": value}},
                "late": resource("Cinder::Volume", size=1, image={"get_attr": ["t", "output"]}, depends_on="group"),
            },
            parameters={"key": hidden, "other": {**hidden, "default": secret[::-1]}},
        )
        fields = {"parameters": {"key": secret}, "files": {"inner.yaml": json.dumps(inner)}}
        stack = self.create(document, "CREATE_FAILED", **fields)
        self.assertIn('No image has the name or id "x******"', stack.reason)
        self.assertIn(b'name or id \\"x******\\"', self.api.send("PATCH", f"{stack.path}/preview", {}).body)
        del document["resources"]["late"]
        seen = [self.api("PATCH", f"{stack.path}/preview?show_nested=1", {"template": document})]
        for one in (stack, stack.nested("group"), stack.nested("group").nested("0")):
            seen += [one.get(rest) for rest in ("", "/template", "/environment", "/files", "/resources?with_detail=1")]
            seen += [one.get(f"/resources/{name}/metadata") for name in one.resources()]
            seen += [one.get(f"/resources/{e['resource_name']}/events/{e['id']}") for e in one.get("/events")["events"]]
        stored = b"".join(path.read_bytes() for path in (self.store.data / "cloud").glob("stacks.db*"))
        for text in (json.dumps(seen), self.store.tail(10_000), stored.decode("latin-1")):
            self.assertFalse(secret[:12] in text or secret[::-1][:12] in text)


class RefusalTests(StackTestCase):
    def test_a_bad_template_is_refused_with_its_place_and_cause(self):
        def one(kind, **properties):
            return template({"r": resource(kind, **properties)})

        def output(expression):
            return template({"r": resource("Value", value=1)}, {"o": expression})

        def parameter(**schema):
            return template(parameters={"p": schema})

        bomb = HEAD + "description:\n- &a0 [x, x]\n" + "".join(f"- &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40))
        many = {"repeat": {"for_each": {"A": list(range(100))}, "template": "x" * 50_000}}
        group = {
            "type": "OS::Heat::ResourceGroup",
            "properties": {"count": 99, "resource_def": {"type": "OS::Heat::None"}},
        }
        cases = [
            (HEAD + "resources:\n  a: [1\n  b: 2\n", "line 4"),
            (HEAD + "resources: {}\nresources: {}\n", 'line 3: The key "resources" occurs twice'),
            (HEAD + "description: !!python/object x", "tag"),
            (HEAD + 'description: "\\0"', "NUL"),
            (HEAD + "\r\n\r\ndescription: é\x1b[0m\r\n", "line 4, column 15: Invalid YAML: control characters"),
            (HEAD + "resources:\n\ta: 1\n", "not tabs"),
            (HEAD.replace(" ", "\u00a0") + "resources: {}\n", "no-break space"),
            ("```yaml\n" + HEAD, "code fence"),
            (HEAD + "description: a" + "\u0301" * 31, "30 combining marks"),
            (output({"list_join": ["", ["\u0301\u0316" * 10] * 2]}), "30 combining marks"),
            ("%TAG ! !\n" * 101 + "---\n" + HEAD, "at most 100 %TAG"),
            (HEAD + "---\n" + HEAD, "one document"),
            (bomb, "expands to more than"),
            (HEAD + "description: " + "[" * 100, "nested more than"),
            (HEAD + "#" * 600_000, "size exceeds"),
            ("", "heat_template_version is required"),
            ({"heat_template_version": "2030-01-01"}, "version is invalid"),
            (template(mappings={}), "section is invalid: mappings"),
            (one("Nothing"), "resources.r: The Resource Type (OS::Heat::Nothing)"),
            (one("Cinder::Volume", sise=1), "resources.r: properties: Unknown Property sise"),
            (one("Cinder::Volume", size="big"), "size: The value must be an integer"),
            (one("Cinder::Volume", size=1, image="absent"), 'image: No image has the name or id "absent"'),
            (one("Value"), "Property value not assigned"),
            (one("Value", value=ref("absent")), 'reference "absent" is incorrect'),
            (one("Value", value=ref("r")), "Circular Dependency Found among: r"),
            (one("ResourceGroup", count=99, resource_def=group), "at most 5000 resources"),
            (one("ResourceGroup", count=0, resource_def={"type": "OS::Heat::Value"}), "resources.0: properties"),
            (one("self.yaml"), "nested at most 5 levels"),
            (output({"get_attr": ["r", "absent"]}), "outputs.o: get_attr: The Referenced Attribute (r absent)"),
            (output({"yaql": {"expression": "1"}}), "yaql is not supported"),
            (output({"Fn::Join": ["", []]}), "Fn::Join"),
            (output({"get_file": "absent"}), "No content"),
            (output({"str_split": [",", "a", 1 << 62]}), "out of range"),
            (output({"str_replace_strict": {"template": "a", "params": {"b": 1}}}), "b was not found"),
            (output(many), "expands to more than"),
            (template(conditions={"c": {"not": "c"}}), "depends on itself"),
            (
                template(conditions={f"c{n}": {"if": [f"c{n + 1}", True, True]} for n in range(9000)}),
                "nested more than",
            ),
            (
                one(
                    "AutoScalingGroup", resource={"type": "a"}, min_size=0, max_size=ref("r"), desired_capacity=1 << 62
                ),
                "between",
            ),
            (parameter(type="string"), "The Parameter (p) was not provided"),
            (parameter(type="number", default=3, constraints=[{"modulo": {"step": 2, "offset": 0}}]), "modulo"),
            (
                parameter(type="string", default="ab", constraints=[{"allowed_pattern": "a", "description": "Just a"}]),
                "Just a",
            ),
            (parameter(type="string", default="1.2.3/8", constraints=[{"custom_constraint": "net_cidr"}]), "net_cidr"),
            (parameter(type="number", default="1__0"), "must be a number"),
            (parameter(type="number", default=2000, constraints=[{"range": {"max": "1_000 "}}]), "out of range"),
            (parameter(type="string", constraints=[{"allowed_pattern": "a)(b"}]), "The pattern is invalid"),
            (parameter(type="string", default="a" * 40, constraints=[{"allowed_pattern": "(a+)+[bc]"}]), "too long"),
            (parameter(type="boolean", default="maybe"), "parameters.p: Invalid default"),
        ]
        stack = Stack(self.api)
        for document, expected in cases:
            with self.subTest(expected):
                self.assertIn(expected, stack.refusal(document, files={"self.yaml": json.dumps(one("self.yaml"))}))
        self.assertIn("not defined in template", stack.refusal(template(), parameters={"p": 1}))
        self.assertIn("http or https", stack.refusal(None, template_url="file:///template.yaml"))
        self.assertIn("Invalid stack name", Stack(self.api, "a/b").refusal(template()))
        self.assertEqual([self.store.count("stacks", "stack"), self.store.count("identity", "trust")], [0, 0])

    def refuse(self, cases):
        """Each case is the message, the template and other fields of a preview."""
        for name, (expected, document, fields) in cases.items():
            with self.subTest(name):
                body = {"stack_name": "costly", "template": document, **fields}
                response = self.api.send("POST", f"{Stack(self.api).root}/stacks/preview", body)
                self.assertEqual(response.status, 400, response.body[:300])
                self.assertIn(expected, json.loads(response.body)["error"]["message"])

    def test_copies_are_counted_with_all_that_they_hold(self):
        nested = {"repeat": {"for_each": {"x": list(range(500))}, "template": [[[0]] * 20_000]}}
        inner = template({"v": resource("Value", value="x" * 50_000)})
        group = resource("ResourceGroup", count=2000, resource_def={"type": "inner.yaml"})
        split = {"str_split": [",", "," * 300_000, 0]}
        names = {f"p{n}": {"type": "json"} for n in range(17_000)}
        self.refuse(
            {
                "repeat": (TOO_LARGE, template(outputs={"o": nested}), {}),
                "group": ("holds at most 128 MiB", template({"g": group}), {"files": {"inner.yaml": inner}}),
                "split": (TOO_LARGE, template(outputs={"o": split}), {}),
                "parameters": (TOO_MUCH, template(parameters=names), {}),
            }
        )

    def test_a_key_that_occurs_many_times_is_merged_once(self):
        first = {"parameter_merge_strategies": {"default": "merge"}, "parameter_defaults": {"p": "x" * 100_000}}
        second = '{"parameter_defaults": {' + '"p": "a", ' * 30 + '"p": "b"}}'
        body = {"stack_name": "merged", "template": template(parameters={"p": {"type": "string"}})}
        body |= {"environment": first, "environment_files": ["e"], "files": {"e": second}}
        shown = self.api("POST", f"{Stack(self.api).root}/stacks/preview", body)["stack"]["parameters"]
        self.assertEqual(shown["p"], "x" * 100_000 + "b")

    @full_only
    def test_products_of_two_sizes_use_up_the_budget(self):
        def outputs(count, expression, value):
            parameters = {"p": {"type": "json", "default": [value]}}
            return template(outputs={f"{n}": expression for n in range(count)}, parameters=parameters)

        def many(count, entry):
            return {f"r{n}": entry for n in range(count)}

        def nested(count, inner, **fields):
            return template(many(count, {"type": "i.yaml"})), {"files": {"i.yaml": inner}, **fields}

        value = {"get_param": ["p", 0]}
        keys = {f"{n}": 0 for n in range(30_000)}
        listed = template(parameters={"p": {"type": "comma_delimited_list"}})
        addresses = {"type": "comma_delimited_list", "constraints": [{"custom_constraint": "dns_name"}] * 20}
        wide = {"type": "string", "default": "", "constraints": [{"allowed_pattern": "(?i)" + "[ -\U0010ffff]?" * 16}]}
        wildcards = {"resource_registry": {"resources": {f"*{'a' * 200}{n}": {} for n in range(900)}}}
        long_names = {f"{'a' * 250}{n}": resource("None") for n in range(100)}
        environment = {"files": {"e": {"parameter_defaults": {"p": [[]] * 100_000}}}, "environment_files": ["e"] * 100}
        self.refuse(
            {
                "small values": (TOO_MUCH, outputs(20, value, [[]] * 100_000), {}),
                "escapes": (TOO_MUCH, outputs(150, value, "\x01" * 100_000), {}),
                "lookups": (TOO_MUCH, outputs(3000, {"get_param": ["p", 0, "29999"]}, keys), {}),
                "pieces": (TOO_MUCH, outputs(30, {"str_split": [",", value, 0]}, "," * 200_000), {}),
                "make_url": (TOO_MUCH, outputs(30, {"make_url": {"path": value}}, "x" * 400_000), {}),
                "defaults": (TOO_MUCH, *nested(50, listed, environment={"parameter_defaults": {"p": "," * 200_000}})),
                "formats": (TOO_MUCH, template(parameters={"p": {**addresses, "default": "a," * 20_000}}), {}),
                "patterns": ("too long", template(parameters=many(200, wide)), {}),
                "nested patterns": (TOO_MUCH, *nested(200, template(parameters={"p": wide}))),
                "registry": (TOO_MUCH, template(long_names), {"environment": wildcards}),
                "environments": (TOO_MUCH, template(), environment),
            }
        )
