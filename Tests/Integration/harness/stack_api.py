"""The orchestration API over plain HTTP."""

import json
import uuid

from harness.waiting import eventually

DEADLINE_SECONDS = 240


def template(resources=None, outputs=None, **sections):
    """`outputs` maps names to their values."""
    outputs = {name: {"value": value} for name, value in (outputs or {}).items()}
    return {"heat_template_version": "2021-04-16", "resources": resources or {}, "outputs": outputs, **sections}


def resource(kind, depends_on=(), **properties):
    """A `kind` without a service is one of Heat's own."""
    kind = kind if "." in kind else f"OS::{kind}" if "::" in kind else f"OS::Heat::{kind}"
    return {"type": kind, "properties": properties, "depends_on": depends_on}


def ref(name):
    return {"get_resource": name}


class Stack:
    """One stack, through a `VolumeAPI` or `ComputeAPI`. Changes wait for their end, unless `until` is None."""

    def __init__(self, api, name=None):
        self.api, self.name = api, name or f"s{uuid.uuid4().hex[:12]}"
        self.root = f"/orchestration/v1/{api.project}"
        self.path = None

    def create(self, document, until="CREATE_COMPLETE", **fields):
        made = self.api("POST", f"{self.root}/stacks", {"stack_name": self.name, "template": document, **fields})
        self.path = f"{self.root}/stacks/{self.name}/{made['stack']['id']}"
        return self.wait(until)

    def find(self):
        """Attaches to an existing stack of this name."""
        self.path = (
            self.root + self.api.send("GET", f"{self.root}/stacks/{self.name}").headers["Location"].split(self.root)[1]
        )
        return self

    def update(self, document=None, until="UPDATE_COMPLETE", **fields):
        """Without a document, what is not given stays as it is."""
        self.api("PUT" if document else "PATCH", self.path, {"template": document, **fields})
        return self.wait(until)

    def act(self, action, until):
        self.api("POST", f"{self.path}/actions", {action: None})
        return self.wait(until)

    def delete(self, until="DELETE_COMPLETE"):
        self.api("DELETE", self.path)
        return self.wait(until)

    def wait(self, status):
        def ended():
            shown = self.get("?resolve_outputs=False")["stack"]
            return None if shown["stack_status"].endswith("IN_PROGRESS") else shown

        if status:
            shown = eventually(ended, f"stack {self.name} reaches {status}", DEADLINE_SECONDS)
            assert shown["stack_status"] == status, (shown["stack_status"], shown["stack_status_reason"])
            self.reason = shown["stack_status_reason"]
        return self

    def get(self, rest=""):
        return self.api("GET", self.path + rest)

    def outputs(self):
        outputs = self.get()["stack"]["outputs"]
        return {output["output_key"]: output.get("output_error", output["output_value"]) for output in outputs}

    def resources(self, field="physical_resource_id"):
        return {one["resource_name"]: one[field] for one in self.get("/resources")["resources"]}

    def events(self, query=""):
        events = self.get(f"/events?{query}")["events"]
        return [(one["resource_name"], one["resource_status"], one["resource_status_reason"]) for one in events]

    def nested(self, name):
        links = self.get(f"/resources/{name}")["resource"]["links"]
        child = Stack(self.api)
        child.path = self.root + next(link["href"] for link in links if link["rel"] == "nested").split(self.root)[1]
        return child

    def signal(self, name, body=None):
        return self.api.status("POST", f"{self.path}/resources/{name}/signal", body)

    def refusal(self, document, status=400, **fields):
        """The message with which a creation is refused."""
        response = self.api.send(
            "POST", f"{self.root}/stacks", {"stack_name": self.name, "template": document, **fields}
        )
        assert response.status == status, (response.status, response.body, str(document)[:300])
        return json.loads(response.body)["error"]["message"]
