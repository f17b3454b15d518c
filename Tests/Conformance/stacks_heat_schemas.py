"""Prints the schemas of Heat's resource types as JSON. stacks_schemas.py runs it with the Python that has Heat."""

import json

from heat.engine import resources


def described(schema):
    """A property as Heat's API shows it. Hidden ones, which Heat still accepts, are marked."""
    result = {key: value for key, value in dict(schema).items() if key != "description"}
    result["is_hidden"] = schema.support_status.status == "HIDDEN" or not schema.implemented
    if schema.schema is not None:
        result["schema"] = {name: described(schema.schema[name]) for name in schema.schema}
    return result


def main():
    resources.initialise()
    types = {}
    for name, info in resources.global_env().registry._registry.items():
        if name.startswith("OS::") and hasattr(info.value, "properties_schema"):
            schemas = {"properties": info.value.properties_schema, "update_policy": info.value.update_policy_schema}
            types[name] = {part: {key: described(one) for key, one in all.items()} for part, all in schemas.items()}
    print(json.dumps(types))


if __name__ == "__main__":
    main()
