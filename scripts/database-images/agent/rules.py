"""The engine's declaration, and the checks of a request's arguments against it."""

import json
import os
from typing import Any, TypeVar

JSON = dict[str, Any]
Value = TypeVar("Value")
MAX_TEXT_BYTES = 256
MAX_ENTRIES = 100


class Refusal(Exception):
    """A request has failed with one of the protocol's error codes."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code


def argument(arguments: JSON, name: str, kind: type[Value], default: Value | None = None) -> Value:
    value = arguments.get(name)
    value = default if value is None else value
    if type(value) is not kind:
        raise Refusal("invalid", f"The argument {name} is missing or has the wrong type.")
    return value


def number(arguments: JSON, name: str, maximum: int) -> int:
    value = argument(arguments, name, int, maximum)
    if not 0 <= value <= maximum:
        raise Refusal("invalid", f"The argument {name} must be from 0 to {maximum}.")
    return value


def entries(arguments: JSON, name: str) -> list[JSON]:
    values = argument(arguments, name, list, [])
    if len(values) > MAX_ENTRIES or not all(isinstance(value, dict) for value in values):
        raise Refusal("invalid", f"The argument {name} must be a list of at most {MAX_ENTRIES} objects.")
    return values


def text(value: object, what: str, max_bytes: int = MAX_TEXT_BYTES, min_bytes: int = 1) -> str:
    if isinstance(value, str) and not any(c < " " or c == "\x7f" or "\ud800" <= c <= "\udfff" for c in value):
        if min_bytes <= len(value.encode()) <= max_bytes:
            return value
    raise Refusal("invalid", f"{what} must have {min_bytes} to {max_bytes} bytes and no control character.")


class Declaration:
    """What the engine can do, and the names and settings that it takes."""

    def __init__(self, directory: str) -> None:
        with open(os.path.join(directory, "declaration.json"), "rb") as file:
            self.fields: JSON = json.load(file)
        self.parameters: dict[str, JSON] = {one["name"]: one for one in self.fields["parameters"]}
        self.logs: dict[str, JSON] = {one["name"]: one for one in self.fields["logs"]}

    def require(self, capability: str) -> None:
        if capability not in self.fields["capabilities"]:
            raise Refusal("unsupported", f"The datastore does not support {capability}.")

    def is_reserved(self, kind: str, name: str) -> bool:
        rules = self.fields[f"{kind}_names"]
        # MariaDB compares names without their trailing spaces.
        name = name.lower().rstrip(" ")
        return name in rules["reserved"] or name.startswith(tuple(rules["reserved_prefixes"]))

    def name(self, kind: str, value: object) -> str:
        """Checks the name of a "database" or a "user"."""
        rules = self.fields[f"{kind}_names"]
        name = text(value, f"A {kind} name", rules["max_bytes"])
        if self.is_reserved(kind, name) or any(character in name for character in rules["forbidden"]):
            raise Refusal("invalid", f"The {kind} name {name} is reserved or has a forbidden character.")
        return name

    def host(self, value: object) -> str:
        if value is None or value == "%":
            return "%"
        self.require("user_hosts")
        return text(value, "A host", 255).lower()

    def settings(self, values: JSON) -> JSON:
        for name, value in values.items():
            if name not in self.parameters or not self._allows(self.parameters[name], value):
                raise Refusal("invalid", f"The setting {name[:100]} is unknown or has an invalid value.")
        return values

    @staticmethod
    def _allows(parameter: JSON, value: Any) -> bool:
        if parameter["type"] == "boolean":
            return isinstance(value, bool)
        if parameter["type"] == "string":
            return text(value, "A setting", min_bytes=0) in parameter.get("choices", [value])
        kinds = (int,) if parameter["type"] == "integer" else (int, float)
        if type(value) not in kinds:
            return False
        return value in parameter.get("also", []) or bool(parameter["min"] <= value <= parameter["max"])
