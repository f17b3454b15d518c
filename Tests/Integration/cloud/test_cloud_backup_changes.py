"""Every service's changes prompt a backup of the cloud's databases, and nothing else does."""
# run.py: level=ci part=cloud

import time

from harness.compute_api import DEADLINE_SECONDS
from harness.ringfort import ringfort_json
from harness.stack_api import Stack, template
from harness.waiting import eventually
from servers.test_compute import ComputeTestCase

# Longer than the pause between two backups, and than the interval of heartbeats.
IDLE_SECONDS = 20


class ChangeTests(ComputeTestCase):
    def newest(self):
        backups = ringfort_json("cloud", "backup", "list", "--data", self.store.data)["backups"]
        return max((one["name"] for one in backups), default=None)

    def await_rest(self):
        def rests():
            before = self.newest()
            time.sleep(IDLE_SECONDS)
            return self.newest() == before

        eventually(rests, "an idle cloud takes no backups", DEADLINE_SECONDS)

    def test_a_change_in_any_service_is_followed_by_a_backup(self):
        admin, project = self.admin, self.user.project
        self.user.boot(self.image, networks=[{"uuid": self.user.network()}])
        alarm = {"name": "a", "type": "event", "event_rule": {"event_type": "none"}}
        changes = {
            "compute": lambda: admin("PUT", f"os-quota-sets/{project}", {"quota_set": {"cores": 3}}),
            "volumes": lambda: admin("PUT", f"/volume/v3/os-quota-sets/{project}", {"quota_set": {"volumes": 3}}),
            "networks": lambda: admin.neutron("network", name="empty"),
            "identity": lambda: admin("PATCH", f"/identity/v3/projects/{project}", {"project": {"description": "d"}}),
            "placement": lambda: admin("PUT", "/placement/traits/CUSTOM_FAST"),
            "databases": lambda: admin(
                "PUT", f"/database/v1.0/{admin.project}/mgmt/quotas/{project}", {"quotas": {"backups": 3}}
            ),
            "metering": lambda: admin("POST", "/alarming/v2/alarms", alarm),
            "stacks": lambda: Stack(admin).create(template({})),
        }
        self.await_rest()
        for service, change in changes.items():
            before = self.newest()
            change()
            eventually(lambda before=before: self.newest() != before, f"a backup follows {service}", 90, pause=1)
