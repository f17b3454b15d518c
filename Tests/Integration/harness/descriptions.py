"""Checks the responses that nodes have recorded against the OpenAPI descriptions in Documentation/api."""

import functools
import json
import pathlib
import re

import jsonschema_rs
import yaml

FOLDER = pathlib.Path(__file__).resolve().parents[3] / "Documentation/api"


@functools.cache
def description(service):
    return yaml.load((FOLDER / f"{service}.yaml").read_text(), yaml.CSafeLoader)


def minor_of(version):
    return int(version.partition(".")[2])


def exists(schema, minor):
    return minor_of(schema.get("x-since", "0.0")) <= minor <= minor_of(schema.get("x-until", "0.999"))


def in_version(schema, minor):
    """A part of a description without what a microversion lacks, and with what it requires."""
    if isinstance(schema, list):
        return [in_version(one, minor) for one in schema]
    if not isinstance(schema, dict):
        return schema
    if not exists(schema, minor):
        return False
    result = {name: in_version(value, minor) for name, value in schema.items()}
    if schema.get("type") == "object" and "properties" in schema:
        result["properties"] = {name: one for name, one in result["properties"].items() if one is not False}
        for name, one in result["properties"].items():
            marks = [choice.get("x-required") for choice in (one, *one.get("anyOf", ())) if choice]
            if "x-alias-of" not in one and any(mark is True or mark and minor_of(mark) <= minor for mark in marks):
                result["required"] = [*result.get("required", ()), name]
    return result


@functools.cache
def components(service, minor):
    return in_version(description(service)["components"], minor)


@functools.cache
def described(service, route, method, status):
    """The description of a response, or None."""
    shape = functools.partial(re.sub, r"{.*?}", "{}")
    paths = description(service)["paths"]
    item = paths.get(route) or next((one for path, one in paths.items() if shape(path) == shape(route)), {})
    responses = item.get(method.lower(), {}).get("responses", {})
    response = responses.get(str(status)) or responses.get(f"{status // 100}XX")
    return description(service)["components"]["responses"]["Error"] if response and "$ref" in response else response


@functools.cache
def validator(service, schema, minor):
    root = {"allOf": [in_version(json.loads(schema), minor)], "components": components(service, minor)}
    return jsonschema_rs.Draft202012Validator(root, validate_formats=False)


def mismatches(entry):
    """What is wrong with one recorded response."""
    service = entry["service"]
    if "schemas" not in description(service)["components"]:
        return []
    response = described(service, entry["route"], entry["method"], entry["status"])
    if response is None:
        return ["the status is not described"]
    content = response.get("content", {})
    if entry.get("is_streamed"):
        return [] if content else ["it has a body"]
    if entry["body"] is None:
        return [] if not content or "*/*" in content or "x-may-be-empty" in response else ["it has no body"]
    if "application/json" not in content:
        return ["it has a body"]
    schema = json.dumps(content["application/json"]["schema"])
    errors = validator(service, schema, minor_of(entry["version"] or "0.999")).iter_errors(json.loads(entry["body"]))
    return [f"at /{'/'.join(map(str, error.instance_path))}: {error.message[:600]}" for error in errors]


def check(lines):
    """The first mismatch of each route and status."""
    found = {}
    for line in lines:
        try:
            entry = json.loads(line)
        except ValueError:
            # Tests kill nodes, also in the middle of a line.
            continue
        key = "{method} /{service}{route} {status}".format(**entry)
        if key not in found and (problems := mismatches(entry)):
            found[key] = f"{key}, in version {entry['version']}: {'; '.join(problems[:3])}"
    return list(found.values())
