"""OpenTofu, Ansible and Packer run the manual's examples. `scripts/install-dependencies tools` installs them."""
# run.py: level=test-all part=tools

import os
import re
import shutil
import subprocess
import unittest

from harness import isolation
from harness.guests import GuestAPI, GuestCloud, Shell
from harness.ringfort import ROOT, ringfort
from harness.waiting import eventually
from orchestration.test_stack_servers import ServerStackTestCase

EXAMPLES, TOOLS = ROOT / "Documentation/examples", ROOT / ".build/tools"

# The tiny guest has no scp, with which Packer uploads its script. This receives one file.
SCP = r"""
cat >/bin/scp <<'END'
#!/bin/sh
printf '\0' && read -r mode size name && printf '\0'
dd bs=1 count="$size" of="/tmp/$name" 2>/dev/null && dd bs=1 count=1 >/dev/null 2>&1 && printf '\0'
END
chmod +x /bin/scp && sync
"""


def setUpModule():
    isolation.enter()


class Tool:
    """Runs commands as a user of the cloud, or with `None` as its administrator, in a copy of an example."""

    def __init__(self, node, user, example):
        self.directory = shutil.copytree(EXAMPLES / example, node.scratch / example)
        own = {"OS_USERNAME": user.name, "OS_PROJECT_NAME": user.name, "OS_PASSWORD": "secret"} if user else {}
        self.environment = {**os.environ, **node.variables(), **own, "HOME": str(self.directory), "LC_ALL": "C.UTF-8"}
        self.environment["CHECKPOINT_DISABLE"] = "1"

    def __call__(self, *command):
        done = subprocess.run(
            command, cwd=self.directory, env=self.environment, capture_output=True, text=True, stdin=subprocess.DEVNULL
        )
        assert done.returncode == 0, f"{command}: {done.stdout[-4000:]}{done.stderr[-4000:]}"
        return done.stdout


class Tofu(Tool):
    """OpenTofu on the manual's example."""

    def __init__(self, node, user, **variables):
        super().__init__(node, user, "terraform")
        # The provider is installed under the name that it had before it moved.
        (old,) = TOOLS.glob("tofu/plugins/*/*/openstack")
        shutil.copytree(old, self.directory / "plugins/registry.opentofu.org/terraform-provider-openstack/openstack")
        # Without this, providers before 2.0 look for load balancers in the networking API.
        self.environment["OS_USE_OCTAVIA"] = "true"
        self.environment |= {f"TF_VAR_{name}": value for name, value in variables.items()}
        self.run("init", "-plugin-dir", "plugins")

    def run(self, command, *options):
        return self(TOOLS / "tofu/bin/tofu", command, "-no-color", *options)

    def apply(self, *options):
        self.run("apply", "-auto-approve", *options)

    def assert_no_change(self, *options):
        self.run("plan", "-detailed-exitcode", *options)

    def output(self, name):
        return self.run("output", "-raw", name)


class DeclarativeTests(ServerStackTestCase):
    def members(self):
        (pool,) = self.api("GET", "/load-balancer/v2/lbaas/pools")["pools"]
        return len(pool["members"])

    def test_opentofu_applies_changes_and_destroys(self):
        tofu = Tofu(self.store, self.api, image="guest", flavor="m1.tiny")
        for count in (2, 1):
            tofu.apply(f"-var=servers={count}")
            tofu.assert_no_change(f"-var=servers={count}")
            self.assertEqual((self.members(), len(self.api("GET", "servers")["servers"])), (count, count))
        (server,) = (one["id"] for one in self.api("GET", "servers")["servers"])
        operator = ("--project", self.api.name, "--data", self.store.data)
        ringfort("server", "backup", "create", server, *operator)
        for restore in (
            ("trash", "restore", "web-0"),
            ("server", "backup", "restore", server, "--new-server", "web-0"),
        ):
            self.api.remove(server)
            ringfort(*restore, *operator)
            tofu.assert_no_change("-var=servers=1")
        tofu.run("destroy", "-auto-approve")
        self.assert_nothing_left()

    def test_ansible_changes_nothing_the_second_time(self):
        run = Tool(self.store, self.api, "ansible")
        command = (TOOLS / "ansible/bin/ansible-playbook", "site.yaml", "-e", "image=guest flavor=m1.tiny")
        self.assertEqual(re.findall(r"ok=(\d+) +changed=(\d+)", run(*command)), [("12", "12")])
        output = run(*command)
        self.assertEqual(re.findall(r"ok=(\d+) +changed=(\d+)", output), [("12", "0")], output)
        self.assertEqual(self.members(), 1)


class PackerTests(unittest.TestCase):
    def test_the_image_has_the_change(self):
        cloud = GuestCloud()
        self.addCleanup(cloud.remove)
        admin = GuestAPI(cloud.start(), cloud.cloud_port)
        tiny = admin.tiny_image()
        user = GuestAPI(cloud, cloud.cloud_port, (name := admin.new_user().name), "secret", name)
        user.name = name
        network, public = user.routed_network()
        key = user.key_pair()

        def boot(image):
            server = user.boot(image, networks=[{"uuid": network}], key_name="key")
            user.wait_for_console(server)
            return server, Shell(user.floating_address(server, public), key)

        base, shell = boot(tiny)
        shell(SCP)
        user("POST", f"servers/{base}/action", {"createImage": {"name": "guest"}})
        eventually(lambda: user("GET", "/image/v2/images?name=guest&status=active")["images"], "the base is saved")
        user("DELETE", f"servers/{base}")
        variables = {"image": "guest", "flavor": "m1.tiny", "user": "root", "network": network}
        options = (f"-var={key}={value}" for key, value in variables.items())
        Tool(cloud, user, "packer")(TOOLS / "packer/usr/bin/packer", "build", "-color=false", *options, "image.pkr.hcl")
        (image,) = user("GET", "/image/v2/images?name=greeter")["images"]
        self.assertEqual(boot(image["id"])[1]("cat greeting").strip(), "hello")


if __name__ == "__main__":
    unittest.main()
