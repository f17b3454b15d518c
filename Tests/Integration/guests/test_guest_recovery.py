"""A web server and its database, on two networks behind a load balancer, outlive their cloud."""
# run.py: level=test-all part=guests

import base64
import contextlib
import unittest

from harness import isolation
from harness.balanced import Identity, connect
from harness.guests import BOOT_SECONDS, GuestAPI, GuestCloud, Shell, kill_recorded
from harness.network_api import NetworkAPI
from harness.network_hosts import Guest, Namespace
from harness.remotes import Site
from harness.ringfort import ringfort
from harness.waiting import eventually

# The guest's image runs it once for each server id. Its CGI program stands for the application.
FIRST_BOOT = """#!/bin/sh
echo boot >>/var/lib/first-boots
mkdir -p /www/cgi-bin
cat >/www/cgi-bin/page <<'END'
#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
{program}
END
chmod +x /www/cgi-bin/page
echo '::respawn:/bin/busybox httpd -f -h /www' >>/etc/inittab
kill -HUP 1
"""
DATABASE, WEB = "10.2.0.20", "10.1.0.10"


class RecoveryTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        isolation.enter()

    def new_cloud(self):
        self.cloud = GuestCloud()
        self.addCleanup(self.lose, self.cloud)
        self.api = GuestAPI(self.cloud.start(), self.cloud.cloud_port)
        self.networks = NetworkAPI(self.cloud, self.cloud.cloud_port)

    @staticmethod
    def lose(cloud):
        """A power cut. Without their store, the disks' exports would take their whole timeout to end."""
        cloud.kill()
        for pid_file in cloud.data.glob("hypervisor/lib/ringfort/*/private/*.pid"):
            with contextlib.suppress(ProcessLookupError):
                kill_recorded(pid_file)
        cloud.remove()

    def command(self, *words):
        return ringfort(*words, "--data", self.cloud.data, timeout=2 * BOOT_SECONDS).stdout

    def boot(self, name, program, addresses, **fields):
        user_data = base64.b64encode(FIRST_BOOT.format(program=program).encode()).decode()
        ports = [{"uuid": subnet["network_id"], "fixed_ip": address} for subnet, address in addresses]
        fields |= {"flavorRef": self.flavor, "networks": ports, "key_name": "key", "user_data": user_data}
        return self.api.launch(self.image, name=name, **fields)

    def build(self):
        """Returns the addresses of the page and of the web server."""
        api, networks = self.api, self.networks
        public = api("GET", "/networking/v2.0/networks?name=public")["networks"][0]["id"]
        front, back = networks.subnet("10.1.0.0/24"), networks.subnet("10.2.0.0/24", gateway_ip=None)
        networks.router(front, gateway=public)
        api.allow_ingress()
        self.image, self.flavor = api.tiny_image(), api.flavor(ram=128)
        volume = api.new_volume(name="orders")
        api.write(volume, b"42 orders\n".ljust(4096, b"\0"))
        disk = {"source_type": "volume", "destination_type": "volume", "uuid": volume}
        database = self.boot("db", "head -n 1 /dev/vdb", [(back, DATABASE)], block_device_mapping_v2=[disk])
        query = f"httpget -q -T 5 -O /run/reply http://{DATABASE}/cgi-bin/page && cat /run/reply"
        web = self.boot("web", query, [(front, WEB), (back, "10.2.0.10")])
        for server in database, web:
            api.settle(server)
            api.wait_for_console(server)

        balancer = networks.create("loadbalancer", vip_subnet_id=front["id"])
        pool = networks.create("pool", loadbalancer_id=balancer["id"], protocol="HTTP", lb_algorithm="ROUND_ROBIN")
        networks.add_member(pool, address=WEB, protocol_port=80)
        tls = {"protocol": "TERMINATED_HTTPS", "default_tls_container_ref": networks.store_secret(self.shop.pkcs12())}
        networks.create(
            "listener", loadbalancer_id=balancer["id"], protocol_port=443, default_pool_id=pool["id"], **tls
        )
        ports = balancer["vip_port_id"], api.ports(f"device_id={web}&network_id={front['network_id']}")[0]["id"]
        return [
            networks.create("floatingip", floating_network_id=public, port_id=port)["floating_ip_address"]
            for port in ports
        ]

    def page(self, client, address, timeout=10):
        try:
            connection = connect(client, address, 443, self.authority.trusting(), "shop.test", timeout)
            connection.request("GET", "/cgi-bin/page")
            return connection.getresponse().read()
        except OSError:
            return None

    def await_page(self, client, address):
        for server in self.api("GET", "servers")["servers"]:
            self.api.wait_for_console(server["id"])
        eventually(lambda: self.page(client, address) == b"42 orders\n", "the page is served", 90, pause=2)

    def test_the_page_is_served_again_at_its_address(self):
        site, host = Site(self.addCleanup), Namespace()
        site.s3.create_bucket(Bucket="vault", ObjectLockEnabledForBucket=True)
        (site.scratch / "secret").write_text(site.secret)
        bucket = ("--s3", f"http://127.0.0.1:{site.port}", "--bucket", "vault", "--key-file", site.scratch / "key")
        bucket += ("--user", site.access_key, "--secret-key-file", site.scratch / "secret")
        self.authority = Identity("authority")
        self.shop = Identity("shop.test", self.authority)

        self.new_cloud()
        key = self.api.key_pair().rename(site.scratch / "ssh-key")
        page, web = self.build()
        self.await_page(host, page)
        self.command("volume", "backup-target", "add", "offsite", *bucket, "--default", "--lock", "30d")
        for server in "db", "web":
            self.command("server", "backup", "create", server)
        self.command("cloud", "backup", "create")
        self.lose(self.cloud)

        self.new_cloud()
        self.command("cloud", "recover", "offsite", *bucket, "--drill")
        (network,) = self.networks("GET", "networks?name=public-recovered")["networks"]
        subnet = self.networks.get("subnet", {"id": network["subnets"][0]})
        visitor = Guest(self.cloud, self.networks, subnet, port_security_enabled=False)
        self.await_page(visitor, page)
        self.assertIsNone(self.page(host, page, timeout=3))
        self.addCleanup(host.serve(7777))
        guest = Shell(web, key, prefix=visitor.prefix)
        self.assertEqual(guest(f"nc -w 3 {subnet['gateway_ip']} 7777 </dev/null; echo end"), "end")
        self.assertIn("REFUSED", guest("nslookup example.test 169.254.169.254 2>&1 || true"))
        self.lose(self.cloud)

        self.new_cloud()
        self.assertIn("The recovery is complete.", self.command("cloud", "recover", "offsite", *bucket))
        self.await_page(host, page)
        self.assertEqual(Shell(web, key)("cat /var/lib/first-boots"), "boot")


if __name__ == "__main__":
    unittest.main()
