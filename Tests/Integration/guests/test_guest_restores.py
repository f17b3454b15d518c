"""OpenTofu builds web servers and a PostgreSQL in real guests. A deleted server and a dropped table come back."""
# run.py: level=test-all part=tools alone=always

import unittest

from harness import isolation
from harness.database_guests import DATABASE, PASSWORD, USER, DatabaseCloud, PostgreSQL
from harness.guests import BOOT_SECONDS
from harness.ringfort import ringfort
from harness.waiting import eventually
from manual.test_tool_examples import Tofu

from guests.test_stack_guests import fetch

# The tiny guest has no nginx. Each server tells its name, also after a reboot.
OVERRIDE = """
resource "openstack_compute_instance_v2" "web" {
  user_data = <<-END
    #!/bin/sh
    mkdir /www && hostname > /www/index.html && echo 'httpd -h /www' >> /etc/init.d/rcS && sync && httpd -h /www
  END
}
"""

INSTANCE = f"""
variable "database_flavor" {{}}
variable "database_version" {{}}

resource "openstack_db_instance_v1" "shop" {{
  name       = "shop"
  flavor_id  = var.database_flavor
  size       = 1
  depends_on = [openstack_networking_router_interface_v2.web]
  datastore {{
    type    = "postgresql"
    version = var.database_version
  }}
  network {{
    uuid = openstack_networking_network_v2.web.id
  }}
  database {{
    name = "{DATABASE}"
  }}
  user {{
    name      = "{USER}"
    password  = "{PASSWORD}"
    databases = ["{DATABASE}"]
  }}
}}

output "database" {{
  value = openstack_db_instance_v1.shop.id
}}
"""


class MistakeTests(unittest.TestCase):
    def test_a_deleted_server_and_a_dropped_table_come_back(self):
        isolation.enter()
        cloud = DatabaseCloud()
        self.addCleanup(cloud.remove)
        cloud.open(PostgreSQL)
        api = cloud.api
        api.tiny_image(name="guest", os_shutdown_timeout="0")
        api.flavor(name="web", ram=128)
        (version,) = cloud.trove("GET", "datastores/postgresql/versions")["versions"]
        variables = {"database_flavor": cloud.flavors[PostgreSQL], "database_version": version["name"]}
        tofu = Tofu(cloud, None, image="guest", flavor="web", **variables)
        (tofu.directory / "guest_override.tf").write_text(OVERRIDE)
        (tofu.directory / "database.tf").write_text(INSTANCE)
        tofu.apply()
        url, instance = tofu.output("url"), tofu.output("database")

        def await_responses_from(*names):
            def responders():
                return {fetch(url) for _ in range(6)} == set(names)

            eventually(responders, f"the balancer uses {names}", BOOT_SECONDS, pause=1)

        await_responses_from("web-0", "web-1")
        cloud.openstack("instance", "update", cloud.settle(instance), "--is-public")
        database = cloud.client(PostgreSQL, cloud.settle(instance), authority=cloud.authority(instance)).wait()

        def has_archive():
            return (cloud.instance(instance).get("archive") or {}).get("restorable_from")

        eventually(has_archive, "the first base backup is done", BOOT_SECONDS, pause=1)
        database(f"{PostgreSQL.schema} INSERT INTO numbers VALUES (1), (2), (3);")
        before = database("""SELECT to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');""")
        tofu.assert_no_change()

        database("SELECT pg_sleep(1); DROP TABLE numbers;")
        (server,) = api("GET", "servers?name=web-0")["servers"]
        api.remove(server["id"])
        await_responses_from("web-1")

        ringfort("trash", "restore", "web-0", "--data", cloud.data, timeout=BOOT_SECONDS)
        ringfort("database", "restore", "shop", "--to", before, "--data", cloud.data, timeout=2 * BOOT_SECONDS)
        await_responses_from("web-0", "web-1")
        self.assertEqual(database.wait().numbers(), {1, 2, 3})
        tofu.assert_no_change()


if __name__ == "__main__":
    unittest.main()
