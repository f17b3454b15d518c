"""The dashboard's panels for servers, networks and stacks, with libvirt's test driver as the hypervisor."""
# run.py: level=ci part=cloud

import csv
import datetime
import functools
import io
import unittest

from harness.balanced import Identity
from harness.compute_api import DEADLINE_SECONDS, SIMULATED_HOST
from harness.dashboard_client import MARKUP, Cloud, check_pages
from harness.mode import full_only
from harness.waiting import eventually


def launch(visitor, **fields):
    """The page of a new server without a floating IP. A user's first launch shows their new private key before it."""
    page = visitor.do(visitor.get("servers"), "Launch server", ssh_access=[], **fields)
    return visitor.click(page, "Done") if page.control("Done") else page


def template_of(form):
    return next(area for area in form.all("textarea") if area["name"] == "template").raw_text


class ServerTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = Cloud(prefix=SIMULATED_HOST)
        cls.addClassCleanup(cls.cloud.remove)
        cls.admin = admin = cls.cloud.start().visitor()
        image = {"name": "base", "disk_format": "raw", "visibility": "Everyone", "file": b"boot" * 1024}
        admin.do(admin.get("images"), "Upload image", **image)
        admin.do(admin.get("networks"), "Create network", name="public", cidr="203.0.113.0/24", external="on")

    def setUp(self):
        admin, name = self.admin, self.id().rsplit(".", 1)[1][:60]
        self.project_page = admin.do(admin.get("projects"), "Create project", name=name)
        admin.do(admin.get("users"), "Create user", name=name, password="pw", project=name)
        self.user = self.cloud.visitor(name, "pw")

    def wait(self, page, state):
        """The page of a resource, once it shows this state."""

        def check():
            fresh = self.user.get(page.url)
            return fresh if fresh.with_class("title")[0].text.endswith(state) else None

        return eventually(check, f"{page.url} shows {state}", DEADLINE_SECONDS, pause=0.3)

    def wait_for_row(self, url, cell, text=""):
        def check():
            row = self.user.get(url).row(cell)
            return row if row and text in row.text else None

        return eventually(check, f"{url} has {cell} {text}", DEADLINE_SECONDS, pause=0.3)

    def launch(self, state="Active", **fields):
        return self.wait(launch(self.user, **fields), state)

    def test_the_defaults_launch_a_server_and_every_action_works(self):
        user, page = self.user, self.launch()
        steps = [
            ("Pause", "Paused"), ("Unpause", "Active"), ("Suspend", "Suspended"), ("Resume", "Active"),
            ("Reboot", "Active"), ("Hard reboot", "Active"), ("Shut off", "Shutoff"), ("Start", "Active"),
            ("Rescue", "Rescue"), ("End rescue", "Active"), ("Shelve", "Shelved offloaded"), ("Unshelve", "Active"),
            ("Resize", "Verify resize"), ("Revert resize", "Active"), ("Resize", "Verify resize"),
            ("Confirm resize", "Active"), ("Rebuild", "Active"), ("Save as image", "Active"), ("Lock", "Active"),
            ("Unlock", "Active"), ("Edit", "Active"),
        ]  # fmt: skip
        for title, state in steps:
            fields = {"flavorRef": "m1.medium"} if title == "Resize" else {}
            page = self.wait(user.do(user.tab(page, "Snapshots and backups"), title, **fields), state)
        page = user.tab(page, "Summary")
        self.assertIn("vCPUs 2 Memory 4 GiB Root disk 40 GiB", page.text)
        self.assertIsNotNone(user.tab(page, "History").row("Rebuild"))
        self.assertIn("vCPUs 2 of", user.get("").text)
        self.assertIn("/console?token=", user.do(user.click(page, "Console"), "Link to the screen").result)
        self.assertEqual(user.post(page.url + "&action=start").status, 409)
        self.assertEqual(user.do(page, "Delete").url, "/dashboard/servers")
        eventually(lambda: "No servers" in user.get("servers").text, "the server is gone", DEADLINE_SECONDS)

    def test_volumes_and_key_pairs(self):
        user = self.user
        self.assertIn("PRIVATE KEY", user.do(user.get("key-pairs"), "Create key pair", name="mine").result)
        refused = user.submit(user.click(user.get("key-pairs"), "Import public key"), name="bad", public_key="x")
        self.assertEqual(refused.status, 400)
        page = self.launch(name="web", user_data="#cloud-config\r\n", metadata="role=web")
        self.assertIn("Key pair mine", page.text)
        self.assertIn("web", page.row("role").text)
        page = user.tab(page, "Disks")
        user.do(user.get("volumes"), "Create volume", name="data", size="1")
        user.do(self.wait_for_row("volumes", "data", "Available"), "Attach")
        self.wait_for_row("volumes", "data", "In use 1 GiB web")
        user.do(self.wait_for_row(page.url, "data"), "Detach")
        self.wait_for_row("volumes", "data", "Available")
        eventually(lambda: not user.get(page.url).row("data"), "the server forgets the volume", DEADLINE_SECONDS)
        user.do(user.get(page.url), "Attach volume")
        user.do(self.wait_for_row("volumes", "data", "In use"), "Detach")
        self.wait_for_row("volumes", "data", "Available")
        self.assertIn("No key pairs", user.do(user.get("key-pairs"), "Delete").text)

    def test_flavors_hosts_and_quotas(self):
        admin = self.admin
        admin.do(admin.get("flavors"), "Create flavor", name="custom", ram="256", disk="1")
        admin.do(admin.get("flavors").row("custom"), "Add extra specs", extra_specs="a:b=c")
        self.assertIn("256 MiB 1 GiB Yes a:b=c", admin.get("flavors").row("custom").text)
        self.assertIn("Disabled", admin.do(admin.get("hosts"), "Disable", disabled_reason="repair").text)
        failed = self.launch("Error", flavorRef="custom")
        self.assertIn("No valid host", failed.text)
        admin.do(admin.get("hosts"), "Enable")
        form = self.user.click(self.user.get("servers"), "Launch server")
        admin.do(self.project_page, "Edit compute quotas", instances="0")
        self.assertIsNotNone(self.user.get("servers").control("Launch server (quota reached)"))
        refused = self.user.submit(form, name="kept")
        self.assertRegex(refused.errors[0], "(?i)quota")
        self.assertNotIn("uses of", refused.text)
        self.assertIn("kept", [field["value"] for field in refused.all("input")])

    def test_networks_routers_and_floating_addresses(self):
        user = self.user
        refused = user.submit(user.click(user.get("networks"), "Create network"), name="half", cidr="10.0.0.300/24")
        self.assertEqual([field["name"] for field in refused.all("input") if field["aria-invalid"]], ["cidr"])
        self.assertIsNone(user.get("networks").row("half"))
        router = user.do(user.get("routers"), "Create router", name="edge")
        user.do(user.get("networks"), "Create network", name="private", router="edge", dns_nameservers="10.9.9.9")
        server = self.launch(name="web")
        self.assertIn("Addresses 192.168.10.", server.text)
        server = user.tab(server, "Network")
        self.assertIn("web now has 203.0.113.", user.do(server, "Add floating IP").message)
        for title in ("Disassociate", "Associate", "Release"):
            user.do(user.get("floating-ips"), title)
        drawing = user.get("topology").with_class("topology")[0]
        self.assertEqual({name.text for name in drawing.all("title")}, {"public", "edge", "private", "web"})
        self.assertEqual(len(drawing.with_class("wire")), 3)

        user.do(user.get("networks"), "Create network", name="second", cidr="")
        second = user.do(user.click(user.get("networks"), "second"), "Create subnet", cidr="10.2.0.0/24")
        user.do(user.do(second, "Create port", ip_address="10.2.0.9").row("10.2.0.9"), "Delete")
        user.do(user.do(user.get(router.url), "Connect subnet", subnet_id="10.2.").row("second"), "Disconnect")
        user.do(server, "Attach interface", net_id="second")
        self.wait(server, "Active")
        user.do(self.wait_for_row(server.url, "second"), "Detach")
        eventually(lambda: not user.get(server.url).row("second"), "the interface is gone", DEADLINE_SECONDS)
        self.assertNotIn("public", user.do(user.get(router.url), "Edit", network_id="None").main.text)
        self.assertIn("public", user.do(user.get(router.url), "Edit", network_id="public").main.text)
        self.admin.do(self.project_page, "Edit network quotas", network="7")
        self.assertIn("Networks 2 of 7", user.get("").text)

    def test_security_groups_and_load_balancers(self):
        user = self.user
        group = user.do(user.get("security-groups"), "Create security group", name="web")
        user.do(group, "Allow a service", service="SSH")
        user.do(group, "Allow a service", service="Ping")
        page = user.do(group, "Add rule", protocol="UDP", port_range_min="53", remote_group_id="web")
        self.assertIn("udp 53–53 web", page.row("udp").text)
        page = user.do(page.row("udp"), "Edit", port_range_max="54")
        self.assertEqual((page.row("53–53"), "udp 53–54 web" in page.text), (None, True))
        self.assertIsNone(user.do(page.row("22–22"), "Delete").row("tcp"))
        user.do(user.get("networks"), "Create network", name="private")
        chosen = [group.url.rsplit("=", 1)[1]]
        server = user.tab(self.launch(security_groups=chosen), "Network")
        self.assertIsNotNone(user.do(server.row("private"), "Edit security groups").row("web"))
        balancer = user.do(user.get("load-balancers"), "Create load balancer", name="front")
        pool = user.do(balancer, "Add listener", protocol_port="443")
        user.do(pool, "Add member", address="192.168.10.50")
        self.assertIn("Health checks Yes", user.do(pool, "Check health").text)
        user.do(user.get(pool.url).row("192.168.10.50"), "Remove")
        site = Identity("site.test", Identity("authority"))
        secrets = user.do(
            user.get("secrets"), "Store certificate", name="site", payload=(site.pem + site.key_pem()).decode()
        )
        pool = user.do(user.get(balancer.url), "Add HTTPS listener", protocol_port="8443")
        self.assertIn("Health checks Yes", user.do(pool, "Check health", url_path="/health").text)
        link = user.click(user.get(balancer.url).table("listeners"), "HTTPS (terminated) 8443").url
        user.do(user.get(link), "Add rule", value="/admin", action="Reject")
        self.assertIn("Reject", user.get(link).row("/admin").text)
        self.assertIsNone(user.do(secrets.row("site"), "Delete").row("certificate "))
        user.do(user.get(balancer.url).with_class("heading")[0], "Delete")
        eventually(lambda: "No load balancers" in user.get("load-balancers").text, "it is gone", DEADLINE_SECONDS)

    def test_booting_from_volumes_and_snapshots(self):
        user = self.user
        user.do(user.get("volumes"), "Create volume", name="root", size="1", imageRef="base")
        user.do(self.wait_for_row("volumes", "root", "Available"), "Create snapshot", name="saved")
        self.wait_for_row("snapshots", "saved", "Available")
        for panel, source, name in (("volumes", "root", "first"), ("snapshots", "saved", "second")):
            self.wait(user.do(self.wait_for_row(panel, source, "Available"), "Launch server", name=name), "Active")
        self.launch(name="third", volume_size="2")
        volumes = user.get("volumes")
        self.assertIn("root In use 1 GiB first", volumes.row("first").text)
        self.assertIn("In use 1 GiB second", volumes.row("second").text)
        self.assertIn("In use 2 GiB third", volumes.row("third").text)
        for name in ("first", "second", "third"):
            user.do(user.get("servers").row(name), "Delete")

    def test_a_cd_is_ejected(self):
        user = self.user
        iso = bytes(32769) + b"CD001" + bytes(4096)
        user.do(user.get("images"), "Upload image", name="installer", disk_format="ISO", file=iso)
        page = self.launch(imageRef="installer")
        self.assertIn("tab=console", page.url)
        page = user.tab(page, "Disks")
        user.do(self.wait_for_row(page.url, "/dev/sdz", "installer"), "Eject")
        eventually(lambda: not user.get(page.url).row("/dev/sdz"), "the CD is gone", DEADLINE_SECONDS, pause=0.3)

    def test_groups_zones_metadata_and_usage(self):
        user, admin = self.user, self.admin
        aggregate = admin.do(admin.get("aggregates"), "Create aggregate", name="rack", availability_zone="west")
        admin.do(aggregate, "Add host")
        self.assertIn("true", admin.do(aggregate, "Set metadata", metadata="ssd=true").row("ssd").text)
        self.assertIn("No metadata", admin.do(admin.get(aggregate.url).row("ssd"), "Remove").text)
        user.do(user.get("server-groups"), "Create server group", name="near", policy="The same host")
        page = self.launch(name="web", group="near", availability_zone="west", config_drive="on", metadata="a=1")
        self.assertIn("Zone west", page.text)
        self.assertIn("affinity web", user.get("server-groups").row("near").text)
        page = user.do(user.do(user.get(page.url), "Set metadata", metadata="b: c=2").row("b: c"), "Remove")
        self.assertEqual([row["data-key"] for row in page.table("server-metadata").all("tr")], [None, "a"])
        user.do(page, "Delete")
        self.wait_for_row("server-usage", "web", "Terminated")
        self.assertIn("No server groups", user.do(user.get("server-groups"), "Delete").text)
        self.assertNotIn("west", admin.do(aggregate, "Edit", availability_zone="").main.text)
        page = admin.do(admin.get(aggregate.url).table("aggregate-hosts"), "Remove")
        self.assertIn("No host aggregates", admin.do(page, "Delete").text)
        self.check_usage()

    def check_usage(self):
        user, admin = self.user, self.admin
        key = user.get("server-usage").row("web")["data-key"]
        # Recent enough that the sweeper keeps the deleted servers.
        first = datetime.date.today() - datetime.timedelta(100)
        second = first + datetime.timedelta(1)
        # More servers than one page of the API's report holds, each for the first two hours of that day.
        with self.cloud.database("compute") as database:
            names = [column[1] for column in database.execute("PRAGMA table_info(server)")]
            start = (first - datetime.date(1970, 1, 1)).days * 86_400 * 10**6
            changed = {
                "id": "printf('%08d', n) || substr(id, 9)",
                "launched_at": start,
                "deleted_at": start + 72 * 10**8,
            }
            database.execute(
                "WITH RECURSIVE copies(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM copies WHERE n < 1001) "
                f"INSERT INTO server SELECT {', '.join(str(changed.get(name, name)) for name in names)} "
                "FROM server, copies WHERE id = ?",
                [key],
            )
        day = {"from": first, "to": first}
        report = admin.get("project-usage", **day)
        (row,) = csv.DictReader(io.StringIO(admin.click(report, "CSV").body.decode()))
        self.assertEqual((row["Server hours"], row["Disk GiB hours"]), ("2,002", "40,040"))
        servers = admin.click(admin.get(next(report.row("40,040").all("a"))["href"]), "By server")
        self.assertIn("web Terminated 2 m1.small", admin.click(servers, "Next page").row("web").text)
        self.assertIn("No server usage", user.get("server-usage", **{"from": second, "to": second}).text)
        for query in ({"from": "2020-01-02", "to": "2020-01-01"}, {"to": "soon"}):
            self.assertEqual(user.get("usage", **query).status, 400)
        self.assertEqual(user.get("project-usage").status, 403)
        self.assertEqual(user.get("server-usage", parent="projects/" + row["ID"]).status, 403)

    @full_only
    def test_static_routes_subnets_and_ports(self):
        user = self.user
        router = user.do(user.get("routers"), "Create router", name="edge")
        network = user.click(user.do(user.get("networks"), "Create network", name="private", router="edge"), "private")
        user.get(router.url)
        for destination in ("10.1.0.0/16", "10.2.0.0/16"):
            page = user.do(router, "Add route", destination=destination, nexthop="192.168.10.9")
        page = user.do(page.row("10.1.0.0/16"), "Remove")
        self.assertEqual(
            [row["data-key"] for row in page.table("routes").all("tr")][1:], ["10.2.0.0/16 via 192.168.10.9"]
        )
        subnet = user.get(network.url).table("subnets")
        self.assertIn("10.0.0.1 10.0.0.2", user.do(subnet, "Edit", dns_nameservers="10.0.0.1, 10.0.0.2").text)
        self.assertIn("10.0.0.1 10.0.0.2", user.do(subnet, "Edit", name="renamed").row("renamed").text)
        self.assertNotIn("10.0.0.1", user.do(subnet, "Edit", dns_nameservers="").text)
        port = user.do(network, "Create port", ip_address="192.168.10.77").row("192.168.10.77")
        self.assertIn("192.168.10.77", user.do(port, "Edit", name="spare").row("spare").text)
        server = user.tab(self.launch(), "Network")
        user.do(server, "Attach port", port_id="192.168.10.77")
        self.wait_for_row(server.url, "192.168.10.77")

    @full_only
    def test_ports_hints_passwords_and_filters(self):
        user = self.user
        network = user.click(user.do(user.get("networks"), "Create network", name="private"), "private")
        port = user.do(network, "Create port", ip_address="192.168.10.77").row("192.168.10.77")["data-key"]
        own = user.do(user.get("images"), "Upload image", name="tenant-only", disk_format="raw", file=b"\1" * 512)
        self.assertNotIn("tenant-only", self.admin.get("servers", action="create").text)
        user.do(own.row("tenant-only"), "Delete")
        user.do(user.get("key-pairs"), "Create key pair", name="mine")
        first = self.launch(name="first", networks=[], ports=[port], adminPass="secret", flavorRef="m1.tiny")
        self.assertIn("Addresses 192.168.10.77 (fixed) Image", first.text)
        with self.cloud.database("compute") as database:
            database.execute("UPDATE server SET posted_password = 'c2VjcmV0' WHERE name = 'first'")
            select = "SELECT admin_pass, length(encrypted_admin_pass) FROM server WHERE id = ?"
            stored = database.execute(select, [first.url[-36:]]).fetchall()
        # Base64 of a nonce, these six characters and a tag. A generated password is longer.
        self.assertEqual((stored, user.do(first, "Retrieve password").result), ([(None, 48)], "c2VjcmV0"))
        refused = user.submit(user.click(first.main, "Change password"), adminPass="a", repeated="a")
        self.assertEqual(refused.errors, ["The guest does not run the QEMU guest agent."])
        self.launch(name="second", same_host="first")
        third = self.wait(user.do(user.get("servers"), "Launch server", name="third", different_host="first"), "Error")
        self.assertIn("different_host", third.text)
        for query, names in (
            ({"status": "ERROR"}, ["third"]),
            ({"flavor": "1"}, ["first"]),
            ({"ip": ".*77"}, ["first"]),
        ):
            page = user.get("servers", **query)
            self.assertEqual([name for name in ("first", "second", "third") if page.row(name)], names)
            self.assertEqual(len(user.click(page, "CSV").body.splitlines()), 2)
        self.wait(self.admin.do(self.admin.get(third.url), "Reset status", state="Error"), "Error")

        page = user.click(user.tab(first, "Network"), "192.168.10.77")
        page = user.do(
            page, "Edit allowed address pairs", allowed_address_pairs="10.0.0.9\n10.1.0.0/24 02:00:00:00:00:01"
        )
        self.assertIn("10.1.0.0/24 02:00:00:00:00:01", user.click(page, "Edit allowed address pairs").result)
        self.assertNotIn("10.0.0.9", user.do(page, "Edit allowed address pairs", allowed_address_pairs="").text)
        self.assertIn(
            "Port security No",
            user.do(user.get(page.url), "Edit security", port_security_enabled=[], security_groups=[]).text,
        )

    @full_only
    def test_disabling_and_addresses_for_another_project(self):
        user, admin, name = self.user, self.admin, self.id().rsplit(".", 1)[1]
        router = user.do(user.get("routers"), "Create router", name="edge")
        network = user.click(user.do(user.get("networks"), "Create network", name="private", router="edge"), "private")
        for page in (router, network):
            for state, text in (([], "Enabled No"), ("on", "Enabled Yes")):
                self.assertIn(text, user.do(user.get(page.url), "Edit", admin_state_up=state).text)
        self.assertIn("Shared Yes", admin.do(admin.get(network.url), "Edit", shared="on").text)
        self.assertIn("Shared No", admin.do(admin.get(network.url), "Edit", shared=[]).text)
        # First, because a port may get its address from any subnet, and the next one has no router.
        server = user.tab(self.launch(networks=[network.url[-36:]]), "Network")
        pools = {"allocation_pools": "10.3.0.50 10.3.0.60", "host_routes": "10.9.0.0/16 10.3.0.2"}
        subnet = user.do(user.get(network.url), "Create subnet", cidr="10.3.0.0/24", **pools).row("10.3.0.0/24")
        self.assertEqual([area.text for area in user.click(subnet, "Edit").all("textarea")], list(pools.values()))
        admin.do(admin.get("networks"), "Create network", name="granted", cidr="10.4.0.0/24", project_id=name)
        self.assertIn("10.4.0.0/24", user.get("networks").row("granted").text)
        admin.do(admin.get("floating-ips"), "Allocate floating IP", project_id=name, floating_ip_address="203.0.113.99")
        self.assertIn("now has 203.0.113.99", user.do(server, "Add floating IP").message)
        eventually(lambda: user.get(server.url).control("Remove floating IP"), "it is shown", DEADLINE_SECONDS)
        user.do(user.get(server.url), "Remove floating IP")
        self.assertIsNotNone(user.get("floating-ips").row("203.0.113.99").control("Associate"))

    @full_only
    def test_provider_networks(self):
        admin, provider = self.admin, {"network_type": "VLAN", "physical_network": "trunk", "segmentation_id": "42"}
        page = admin.click(admin.do(admin.get("networks"), "Create network", name="tagged", **provider), "tagged")
        self.assertIn("Type vlan Physical network trunk Segmentation ID 42", page.text)
        admin.do(page, "Delete")

    @full_only
    def test_private_flavors_defaults_and_services(self):
        admin = self.admin
        admin.do(admin.get("flavors"), "Create flavor", name="special", **{"os-flavor-access:is_public": []})
        flavor = admin.do(admin.click(admin.get("flavors"), "special"), "Add extra specs", extra_specs="a:b=c")
        self.assertIsNone(admin.do(flavor.row("a:b"), "Remove").row("a:b"))
        flavor = admin.do(flavor, "Add project", tenant="test_private_flavors")
        self.assertIn("special", self.user.get("servers", action="create").text)
        admin.do(flavor.table("flavor-access"), "Remove")
        self.assertNotIn("special", self.user.get("servers", action="create").text)
        admin.do(admin.get("default-quotas"), "Edit compute defaults", instances="23")
        self.assertEqual(admin.do(admin.get("default-quotas"), "Edit volume defaults", volumes="24").errors, [])
        self.assertRegex(self.user.get("").text, "(?=.*Servers 0 of 23)(?=.*Volumes 0 of 24)")
        system = admin.get("system")
        self.assertEqual(system.errors, [])
        self.assertIn("nova-compute", system.table("compute-services").text)
        self.assertIn("cinder-volume", system.table("volume-services").text)
        self.assertIn("nova Yes", system.table("zones").text)
        (provider,) = admin.get("resource-providers").table("resource-providers").with_class("part")[:1]
        self.assertRegex(admin.get(provider["href"]).row("VCPU").text, r"^VCPU \d+ 64 0 4")
        self.assertIn("Network agents", system.table("network-agents").text)

    @full_only
    def test_stacks(self):
        user = self.user
        form = user.click(user.get("stacks"), "Create stack")
        refused = user.submit(form, template="resources: [")
        self.assertEqual((refused.status, template_of(refused)), (400, "resources: ["))
        page = user.submit(form, template=form.control("Use the example")["data-example"])
        page = self.wait(page, "Create complete")
        volume = user.get("volumes").row("1 GiB")["data-key"]
        self.assertIn(volume, page.row("volume").text)
        self.assertEqual(next(page.row("OS::Cinder::Volume").all("a"))["href"], f"/dashboard/volumes?id={volume}")
        form = user.click(user.get(page.url), "Update")
        preview = user.submit(form, template=template_of(form).replace('"size": 1', '"size": 2'))
        self.assertIn("Changed in place data (OS::Cinder::Volume)", preview.text)
        page = self.wait(user.submit(preview), "Update complete")
        self.assertIsNotNone(user.get("volumes").row("2 GiB"))
        for title in ("Check", "Suspend", "Resume"):
            page = self.wait(user.do(user.get(page.url), title), f"{title} complete")
        check_pages(self, user)
        user.do(page, "Delete")
        eventually(lambda: "No stacks" in user.get("stacks").text, "the stack is gone", DEADLINE_SECONDS)

    def test_every_page_with_names_full_of_markup(self):
        user = self.user
        user.do(user.get("routers"), "Create router", name=MARKUP)
        user.do(user.get("networks"), "Create network", name=MARKUP, router=MARKUP)
        user.do(user.get("security-groups"), "Create security group", name=MARKUP, description=MARKUP)
        user.do(user.get("floating-ips"), "Allocate floating IP", description=MARKUP)
        user.do(user.do(user.get("load-balancers"), "Create load balancer", name=MARKUP), "Add listener")
        self.launch(name=MARKUP, metadata=f"key={MARKUP}")
        self.assertIn("/dashboard/servers?action=resize", " ".join(check_pages(self, self.user)))


class EvacuationTests(unittest.TestCase):
    @full_only
    def test_a_server_leaves_a_host_that_is_down(self):
        cloud = Cloud("--host-name", "old", prefix=SIMULATED_HOST)
        self.addCleanup(cloud.remove)
        admin = cloud.start().visitor()
        admin.do(admin.get("images"), "Upload image", name="base", disk_format="raw", file=b"boot" * 1024)
        url, *urls = [launch(admin).url for _ in range(3)]

        def is_active_on(host, url=url):
            page = admin.get(url)
            return page.with_class("title")[0].text.endswith("Active") and f"Host {host}" in page.text

        eventually(
            lambda: all(is_active_on("old", one) for one in (url, *urls)),
            "the servers run",
            DEADLINE_SECONDS,
            pause=0.3,
        )
        self.assertIsNone(admin.get(url).control("Evacuate"))
        # Under another name the node is a second host, and the first one is gone.
        self.assertEqual(cloud.stop(), 0)
        cloud.arguments[-1] = "new"
        cloud.start()

        def service(host):
            return admin.get("system").table("compute-services").row(host)

        eventually(lambda: service("new"), "the new host registers", DEADLINE_SECONDS, pause=0.3)
        admin.do(service("old"), "Mark as down")
        admin.do(admin.get(url), "Evacuate", host="new")
        eventually(lambda: is_active_on("new"), "the server has moved", DEADLINE_SECONDS, pause=0.3)
        admin.do(admin.get("hosts").row("old"), "Evacuate all servers")
        for url in urls:
            eventually(functools.partial(is_active_on, "new", url), "it has moved", DEADLINE_SECONDS, pause=0.3)
        self.assertIn("Mark as down", admin.do(service("old"), "Mark as repaired").row("old").text)
        admin.do(admin.get("hosts").row("new"), "Disable")
        admin.do(admin.get(urls[0]), "Suspend")
        refused = admin.submit(admin.click(admin.get("hosts").row("new"), "Migrate all servers"))
        self.assertRegex(refused.errors[0], r"This failed for \d of 3: server-")
