"""Load balancers that need HAProxy, with real traffic."""
# run.py: level=ci part=guests

import collections
import contextlib
import os
import pathlib
import signal
import socket
import ssl
import threading
import time
import unittest

from harness import isolation
from harness.balanced import Identity, WebServer, connect, fetch, finish, get
from harness.mode import assert_faster
from harness.network_api import path_of
from harness.network_hosts import run
from harness.waiting import eventually

from networking.test_network_packets import HostTestCase

QUICK = {"delay": 1, "timeout": 1, "max_retries": 1, "max_retries_down": 1}


def setUpModule():
    isolation.enter()


def pool_of(*servers, **fields):
    members = [getattr(server, "member", server) for server in servers]
    return {"protocol": "HTTP", "lb_algorithm": "ROUND_ROBIN", "members": members, **fields}


def listener_of(pool, port=80, **fields):
    return {"protocol": "HTTP", "protocol_port": port, "default_pool": pool, **fields}


def processes_of(balancer):
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            if "haproxy.cfg" in path.read_text() and balancer["id"] in path.read_text():
                found.append(int(path.parent.name))
    return found


class Balancing:
    """For test cases with `api`, `subnet` and `client`."""

    def web(self, guest, *arguments, **options):
        server = WebServer(guest, *arguments, **options)
        self.addCleanup(server.stop)
        return server

    def balance(self, *listeners, subnet=None, **fields):
        subnet = (subnet or self.subnet)["id"]
        self.balancer = self.api.create("loadbalancer", vip_subnet_id=subnet, listeners=listeners, **fields)
        self.vip, self.path = self.balancer["vip_address"], f"{path_of('loadbalancer')}/{self.balancer['id']}"
        self.addCleanup(self.api.status, "DELETE", self.path + "?cascade=true")
        self.listeners = {listener["protocol_port"]: listener for listener in self.balancer["listeners"]}
        self.settle()
        for port, listener in self.listeners.items():
            if listener["protocol"] != "UDP":
                self.await_port(port)
        return self.balancer

    def settle(self):
        self.api.until("loadbalancer", self.balancer, provisioning_status="ACTIVE")

    def await_port(self, port):
        """ACTIVE means that OVN's database has it. The flows follow a moment later."""

        def is_open():
            with self.client.socket(self.vip) as probe:
                probe.settimeout(1)
                return probe.connect_ex((self.vip, port)) == 0

        eventually(is_open, f"port {port} is open")

    def get(self, *arguments, **options):
        return get(self.client, self.vip, *arguments, **options)

    def spread(self, count=12, *arguments, **options):
        responses = (fetch(self.client, self.vip, *arguments, **options) for _ in range(count))
        return collections.Counter(response.seen.get("server") for response in responses)

    def states(self, port=80):
        """Of the members behind a listener, by address."""
        pool = self.listeners[port]["default_pool_id"]
        members = self.api("GET", f"{path_of('pool')}/{pool}/members")["members"]
        return {member["address"]: member["operating_status"] for member in members}


class ProxyTests(Balancing, HostTestCase):
    def setUp(self):
        super().setUp()
        self.subnet, self.groups = self.api.subnet("10.0.0.0/24"), self.api.open_group()
        self.client, self.a, self.b = (self.guest(self.subnet, security_groups=self.groups) for _ in range(3))
        self.first, self.second = self.web(self.a), self.web(self.b)

    def tearDown(self):
        self.doCleanups()
        super().tearDown()

    def test_http_from_outside_with_weights_headers_and_statistics(self):
        self.api.router(self.subnet, gateway=self.public)
        headers = {"X-Forwarded-For": "true", "X-Forwarded-Port": True, "X-Forwarded-Proto": "True"}
        pool = pool_of(self.first.member | {"weight": 3}, self.second)
        balancer = self.balance(listener_of(pool, insert_headers=headers), provider="amphora")
        self.assertEqual(self.spread(), {self.a.name: 9, self.b.name: 3})
        seen = self.get().seen["headers"]
        forwarded = [seen[f"x-forwarded-{name}"] for name in ("for", "port", "proto")]
        self.assertEqual(forwarded, [self.client.address, "80", "http"])
        floating = self.api.create("floatingip", floating_network_id=self.public, port_id=balancer["vip_port_id"])
        outside = eventually(lambda: get(self.host, floating["floating_ip_address"]), "the floating IP responds")
        self.assertEqual(outside.seen["headers"]["x-forwarded-for"], "172.24.4.1")
        self.assertEqual(get(self.a, self.vip).status, 200, "a member reaches its own load balancer")

        def statistics():
            return self.api("GET", self.path + "/stats")["stats"]

        eventually(lambda: statistics()["total_connections"] >= 15, "the connections are counted")
        self.assertGreater(statistics()["bytes_out"], statistics()["bytes_in"])

        (process,) = processes_of(balancer)
        self.assertNotEqual(os.stat(f"/proc/{process}/task").st_uid, 0)
        self.assertEqual(os.listdir(f"/proc/{process}/root"), [])
        self.assertEqual(
            len(run("nsenter", f"--net=/proc/{process}/ns/net", "ip", "-o", "link", "show", "up").stdout.splitlines()),
            2,
        )
        self.api("DELETE", self.path + "?cascade=true")
        eventually(lambda: not processes_of(balancer), "HAProxy has ended")
        self.assertEqual(self.admin("GET", f"ports?device_id={balancer['id']}")["ports"], [])

    def test_a_change_a_restart_of_the_node_and_a_crash(self):
        balancer = self.balance(listener_of(pool_of(self.first, lb_algorithm="LEAST_CONNECTIONS")))
        held = connect(self.client, self.vip, 80)
        self.addCleanup(held.close)
        held.request("GET", "/hold")
        self.assertTrue(self.first.is_held.wait(20))
        responses, is_over = [], threading.Event()

        def load():
            while not is_over.wait(0.02):
                responses.append(getattr(self.get(), "status", None))

        loader = threading.Thread(target=load)
        loader.start()
        try:
            self.api.add_member(balancer["pools"][0], **self.second.member)
            self.settle()
            for limit in (100, 200):
                self.api.change("listener", self.listeners[80], connection_limit=limit)
                self.settle()
            before = processes_of(balancer)
            self.store.stop()
            self.store.start()
            self.api.change("pool", balancer["pools"][0], admin_state_up=True, lb_algorithm="LEAST_CONNECTIONS")
            self.api.create("listener", loadbalancer_id=balancer["id"], protocol="UDP", protocol_port=53)
            self.settle()
            self.assertLessEqual(set(processes_of(balancer)), set(before))
        finally:
            is_over.set()
            loader.join()
        self.assertEqual(set(responses), {200})
        self.first.release.set()
        self.assertEqual(finish(held).status, 200)
        for process in processes_of(balancer):
            os.kill(process, signal.SIGKILL)
        eventually(self.get, "HAProxy has been restarted")
        hung = set(processes_of(balancer))
        for process in hung:
            os.kill(process, signal.SIGSTOP)
        eventually(lambda: not hung & set(processes_of(balancer)), "the hung HAProxy has been ended", 90)
        eventually(self.get, "HAProxy has been restarted again")

    def test_a_reused_port_breaks_no_other_connection(self):
        self.balance(listener_of(pool_of(self.first)))
        held = connect(self.client, self.vip, 80)
        self.addCleanup(held.close)
        held.request("GET", "/hold")
        self.assertTrue(self.first.is_held.wait(20))
        for _ in range(3):
            with self.client.socket(self.a.address) as client:
                client.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                client.bind(("", 5000))
                client.settimeout(20)
                client.connect((self.a.address, 8080))
                client.sendall(b"GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
                with client.makefile("rb") as response:
                    self.assertIn(b" 200 ", response.read())
            eventually(lambda: not self.client.run("ss", "-Htn", "sport = :5000").stdout, "the port is free")
        self.first.release.set()
        self.assertEqual(finish(held).status, 200)

    def test_a_refused_configuration_leaves_the_last_one_serving(self):
        balancer = self.balance(listener_of(pool_of(self.first)))
        # From here on, HAProxy finds fault with every configuration that has a connection limit.
        wrapper = pathlib.Path("/usr/local/sbin/haproxy")
        run("mount", "-t", "tmpfs", "tmpfs", wrapper.parent)
        self.addCleanup(run, "umount", wrapper.parent)
        wrapper.write_text('#!/bin/sh\n! grep -q "maxconn 77" "$4" && exec /usr/sbin/haproxy "$@"\n')
        wrapper.chmod(0o755)
        self.api.change("listener", self.listeners[80], connection_limit=77)
        self.api.until("loadbalancer", balancer, provisioning_status="ERROR")
        os.kill(*processes_of(balancer), signal.SIGKILL)
        began = time.monotonic()
        eventually(self.get, "the last configuration runs again")
        assert_faster(time.monotonic() - began, 5, "the restart")
        self.store.stop()
        self.store.start()
        eventually(lambda: self.store.log.read_text().count("could not be started") > 1, "it fails again")
        for _ in range(30):
            self.assertEqual(self.get().status, 200)
            time.sleep(0.1)
        self.api.change("listener", self.listeners[80], connection_limit=-1)
        self.settle()

    def test_least_connections_limits_and_timeouts(self):
        self.balance(
            listener_of(pool_of(self.first, self.second, lb_algorithm="LEAST_CONNECTIONS")),
            listener_of(pool_of(self.first), 81, timeout_member_data=200),
            listener_of(pool_of(self.second), 82, connection_limit=1),
            listener_of(pool_of(self.second), 83, allowed_cidrs=[f"{self.client.address}/32"]),
        )
        with contextlib.closing(connect(self.client, self.vip, 80)) as held:
            held.request("GET", "/hold")
            eventually(lambda: self.first.is_held.is_set() or self.second.is_held.is_set(), "a member holds it")
            self.assertEqual(list(self.spread()), [self.b.name if self.first.is_held.is_set() else self.a.name])
        self.assertEqual(self.get(81, "/hold").status, 504)
        with contextlib.closing(connect(self.client, self.vip, 82)) as only:
            only.request("GET", "/")
            self.assertEqual(finish(only).status, 200)
            waiting = connect(self.client, self.vip, 82)
            self.addCleanup(waiting.close)
            waiting.request("GET", "/")
            waiting.sock.settimeout(0.5)
            self.assertRaises(TimeoutError, waiting.sock.recv, 1)
            waiting.sock.settimeout(20)
        self.assertEqual(finish(waiting).status, 200)
        self.assertEqual((self.get(83).status, get(self.a, self.vip, 83)), (200, None))

    def test_monitors_and_backup_members(self):
        authority = Identity("authority")
        secure = self.web(self.a, 8443, Identity("a", authority).load(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)))
        absent = {"address": "10.0.0.250", "protocol_port": 8080}
        web = {"type": "HTTP", "url_path": "/health", "expected_codes": "200, 202", "http_version": 1.1, **QUICK}
        plain = self.second.member
        self.balance(
            listener_of(pool_of(self.first, plain | {"backup": True}, healthmonitor=web | {"domain_name": "a.test"})),
            listener_of(pool_of(self.first, absent, healthmonitor={"type": "PING", **QUICK}), 81),
            listener_of(pool_of(secure, plain, healthmonitor={"type": "HTTPS", **QUICK}), 82),
            listener_of(pool_of(secure, plain, healthmonitor={"type": "TLS-HELLO", **QUICK}), 83),
            listener_of(pool_of(self.first, plain | {"monitor_port": 1}, healthmonitor={"type": "TCP", **QUICK}), 84),
        )
        for port in (81, 82, 83, 84):
            expected = {self.a.address: "ONLINE", absent["address"] if port == 81 else self.b.address: "ERROR"}
            eventually(lambda p=port, e=expected: self.states(p) == e, f"the monitor of port {port} has checked")
        self.api.until("loadbalancer", self.balancer, operating_status="DEGRADED")
        self.assertEqual(list(self.spread()), [self.a.name])
        self.first.health = 500
        eventually(lambda: self.states()[self.a.address] == "ERROR", "the failure is noticed")
        self.assertEqual(list(self.spread()), [self.b.name])
        (monitor,) = self.api("GET", f"{path_of('healthmonitor')}?type=HTTP")["healthmonitors"]
        self.api.change("healthmonitor", monitor, delay=30, max_retries_down=3)
        self.settle()
        self.assertEqual(list(self.spread()), [self.b.name])
        self.api.remove("healthmonitor", monitor)
        self.settle()
        self.assertEqual(list(self.spread()), [self.a.name])

    def test_persistence_outlasts_a_change(self):
        kinds = {
            80: {"type": "HTTP_COOKIE"},
            81: {"type": "APP_COOKIE", "cookie_name": "session"},
            82: {"type": "SOURCE_IP"},
        }
        self.balance(
            *(
                listener_of(pool_of(self.first, self.second, session_persistence=kind), port)
                for port, kind in kinds.items()
            )
        )
        # A process that has had no predecessor passes its tables on only once it is ten seconds old.
        time.sleep(11)
        for port in kinds:
            self.get(port)
        logins = {port: self.get(port, "/login") for port in kinds}
        for limit in (10, 20):
            for port, login in logins.items():
                cookies = {"Cookie": "; ".join(text.split(";")[0] for text in login.headers.get_all("Set-Cookie"))}
                self.assertEqual(list(self.spread(4, port, headers=cookies)), [login.seen["server"]], (port, limit))
            self.api.change("listener", self.listeners[80], connection_limit=limit)
            self.settle()
        self.assertEqual(len(self.spread()), 2)

    def test_policies_take_users_text_as_text(self):
        def policy(action, kind, comparison, value, key=None, invert=False, **target):
            rule = {"type": kind, "compare_type": comparison, "value": value, "key": key, "invert": invert}
            return {"action": action, "rules": [rule], **target}

        odd = "a b\"'#\\${HOME}%[src]{}"
        other = {"redirect_pool": {"name": "other"}}
        policies = [
            policy("REDIRECT_TO_POOL", "PATH", "STARTS_WITH", "/api", **other),
            policy("REDIRECT_TO_POOL", "HOST_NAME", "EQUAL_TO", "other.test", **other),
            policy("REDIRECT_TO_POOL", "FILE_TYPE", "EQUAL_TO", "jpg", **other),
            policy("REDIRECT_TO_POOL", "COOKIE", "ENDS_WITH", "beta", "channel", **other),
            policy("REDIRECT_TO_POOL", "HEADER", "EQUAL_TO", odd, "X-Odd", **other),
            policy("REJECT", "PATH", "REGEX", r"^/api/\d{3}$"),
            policy("REJECT", "HEADER", "EQUAL_TO", "-f", "X-Flag"),
            policy("REDIRECT_TO_URL", "PATH", "EQUAL_TO", "/old", redirect_url="https://a.test/%20%[src]#${HOME}"),
            policy(
                "REDIRECT_PREFIX",
                "PATH",
                "CONTAINS",
                "secure",
                redirect_prefix="https://a.test/",
                redirect_http_code=308,
            ),
            {"action": "REJECT"},
        ]
        policies[:0] = [policy("REJECT", "FILE_TYPE", "EQUAL_TO", ending) for ending in (".php", "tar.gz")]
        inverted = [policy("REJECT", "PATH", "EQUAL_TO", "/", invert=True)]
        only_pages = [policy("REJECT", "FILE_TYPE", "REGEX", "html", invert=True)]
        self.balance(
            listener_of(pool_of(self.first), 82, l7policies=only_pages),
            listener_of(pool_of(self.first), l7policies=policies),
            listener_of(pool_of(self.first), 81, l7policies=inverted),
            pools=[pool_of(self.second, name="other")],
        )
        for path in ("/", "/jpg", "/a.jpg/b"):
            self.assertEqual(self.get(80, path).seen["server"], self.a.name, path)
        for path, headers in [
            ("/api/1", {}),
            ("/", {"Host": "Other.test:80"}),
            ("/a.b/c.jpg?x=1", {}),
            ("/", {"Cookie": "a=b; channel=the-beta"}),
            ("/", {"X-Odd": odd}),
        ]:
            self.assertEqual(self.get(80, path, headers).seen["server"], self.b.name, (path, headers))
        refused = [self.get(80, "/api/123"), self.get(headers={"X-Flag": "-f"}), self.get(81, "/x"), self.get(81)]
        self.assertEqual([response.status for response in refused], [403, 403, 403, 200])
        self.assertEqual([self.get(80, path).status for path in ("/a.php?b", "/a.tar.gz", "/php")], [403, 403, 200])
        self.assertEqual([self.get(82, path).status for path in ("/a.html", "/html/a.php")], [200, 403])
        redirects = [(r.status, r.headers["Location"]) for r in (self.get(80, "/old"), self.get(80, "/secure?a=1"))]
        self.assertEqual(redirects, [(302, "https://a.test/%20%[src]#${HOME}"), (308, "https://a.test/secure?a=1")])

    def test_tls_with_sni_client_certificates_and_encryption_to_members(self):
        authority = Identity("authority")
        main, shop, blog, alice, mallory = (
            Identity(f"{n}.test", authority) for n in ("main", "shop", "blog", "alice", "mallory")
        )
        store = self.api.store_secret
        parts = {"certificate": shop.pem, "private_key": shop.key_pem(b"open"), "private_key_passphrase": b"open"}
        references = [{"name": name, "secret_ref": store(payload)} for name, payload in parts.items()]
        container = self.api("POST", "/key-manager/v1/containers", {"type": "certificate", "secret_refs": references})
        tls = {"protocol": "TERMINATED_HTTPS", "default_tls_container_ref": store(main.pkcs12())}
        trusted = store(authority.pem)
        backend = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        backend.verify_mode = ssl.CERT_REQUIRED
        backend.load_verify_locations(cadata=authority.pem.decode())
        secure = self.web(self.b, 8443, shop.load(backend))
        encrypted = {"tls_enabled": True, "tls_container_ref": store(alice.pkcs12())}
        self.balance(
            listener_of(
                pool_of(self.first),
                443,
                **tls,
                hsts_max_age=60,
                hsts_preload=True,
                tls_versions=["TLSv1.3"],
                sni_container_refs=[
                    container["container_ref"],
                    store(blog.key_pem() + blog.pem),
                    *(store(Identity(f"{n}.test", authority).pkcs12()) for n in range(48)),
                ],
            ),
            listener_of(
                pool_of(self.first),
                444,
                **tls,
                client_authentication="MANDATORY",
                client_ca_tls_container_ref=trusted,
                client_crl_container_ref=store(authority.revoking(mallory)),
                insert_headers={"X-SSL-Client-CN": "true"},
            ),
            listener_of(pool_of(secure, **encrypted, ca_tls_container_ref=trusted), 80),
            listener_of(pool_of(secure, **encrypted, ca_tls_container_ref=store(Identity("other").pem)), 81),
            listener_of(
                pool_of(self.web(self.a, 8443, main.load(ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER))), protocol="HTTPS"),
                445,
                protocol="HTTPS",
            ),
        )
        self.api("DELETE", "/key-manager" + tls["default_tls_container_ref"].split("/key-manager")[1])
        self.api.change("listener", self.listeners[443], connection_limit=50)
        self.settle()
        for host in ("main.test", "shop.test", "blog.test", "47.test"):
            response = self.get(443, tls=authority.trusting(), host=host)
            self.assertEqual(response.headers["Strict-Transport-Security"], "max-age=60; preload", host)
        old = authority.trusting()
        old.maximum_version = ssl.TLSVersion.TLSv1_2
        self.assertIsNone(self.get(443, tls=old, host="main.test"))
        forged = {"X-SSL-Client-CN": "admin"}
        seen = self.get(444, headers=forged, tls=alice.load(authority.trusting()), host="main.test").seen
        self.assertEqual(seen["headers"]["x-ssl-client-cn"].strip('"'), "alice.test")
        for context in (authority.trusting(), mallory.load(authority.trusting())):
            self.assertIsNone(self.get(444, tls=context, host="main.test"))
        self.assertEqual([self.get(port, host="shop.test").status for port in (80, 81)], [200, 503])
        self.assertEqual(self.get(80).status, 200, "a request by address")
        self.assertEqual(self.get(445, tls=authority.trusting(), host="main.test").seen["server"], self.a.name)
        self.assertNotIn("PRIVATE KEY", self.store.log.read_text())
        self.assertEqual(list(pathlib.Path("/run/ringfort-ovn").glob("*/balancers/*/*.pem")), [])

    def test_old_tls_a_chain_in_der_and_members_that_offer_http2(self):
        root = Identity("root")
        middle = Identity("middle", root, is_authority=True)
        site = Identity("site.test", middle)
        parts = {"certificate": site.pem, "private_key": site.key_pem(), "intermediates": middle.der}
        references = [{"name": name, "secret_ref": self.api.store_secret(payload)} for name, payload in parts.items()]
        container = self.api("POST", "/key-manager/v1/containers", {"type": "certificate", "secret_refs": references})
        tls = {"protocol": "TERMINATED_HTTPS", "default_tls_container_ref": container["container_ref"]}
        old = {"tls_versions": ["TLSv1", "TLSv1.1", "TLSv1.2"], "tls_ciphers": "ECDHE-ECDSA-AES128-SHA"}
        self.balance(listener_of(pool_of(self.first), 443, **tls), listener_of(pool_of(self.first), 444, **tls, **old))
        self.assertEqual(self.get(443, tls=root.trusting(), host="site.test").status, 200)
        client = root.trusting()
        client.set_ciphers("DEFAULT:@SECLEVEL=0")
        client.minimum_version = client.maximum_version = ssl.TLSVersion.TLSv1
        self.assertEqual(self.get(444, tls=client, host="site.test").status, 200)
        self.assertIsNone(self.get(443, tls=client, host="site.test"))

        # The first load balancer speaks HTTP/2, and serves as the member of a second.
        member, monitor = {"address": self.vip, "protocol_port": 443}, {"type": "HTTPS", **QUICK}
        pool = pool_of(member, tls_enabled=True, alpn_protocols=["h2", "http/1.1"], healthmonitor=monitor)
        self.balance(listener_of(pool))
        eventually(lambda: self.states() == {member["address"]: "ONLINE"}, "the monitor has checked")
        self.assertEqual(self.get().seen["server"], self.a.name)

    def test_a_chain_may_have_comments_but_no_damaged_block(self):
        root = Identity("root")
        middle = Identity("middle", root, is_authority=True)
        site = Identity("site.test", middle)
        whole = middle.pem.decode()

        def listener(chain):
            parts = {"certificate": site.pem, "private_key": site.key_pem(), "intermediates": chain.encode()}
            secrets = [{"name": name, "secret_ref": self.api.store_secret(part)} for name, part in parts.items()]
            container = self.api("POST", "/key-manager/v1/containers", {"type": "certificate", "secret_refs": secrets})
            tls = {"protocol": "TERMINATED_HTTPS", "default_tls_container_ref": container["container_ref"]}
            return listener_of(pool_of(self.first), 443, **tls)

        for damaged in (whole.replace("-----", "\u2014\u2013"), "\n".join(whole.splitlines()[1:-1])):
            with self.assertRaisesRegex(AssertionError, "damaged or cut off"):
                self.balance(listener(root.pem.decode() + damaged))
        self.balance(listener("# FRONT-END chain\n" + whole))
        self.assertEqual(self.get(443, tls=root.trusting(), host="site.test").status, 200)

    def test_a_tcp_listener_moves_from_ovn_to_haproxy_and_keeps_its_connections(self):
        pool = pool_of(self.first, protocol="TCP", lb_algorithm="SOURCE_IP_PORT")
        proxied = self.web(self.b, 8081, expects_proxy=True)
        balancer = self.balance(listener_of(pool, protocol="TCP", allowed_cidrs=["0.0.0.0/0"]))
        self.assertEqual((self.get().seen["peer"], processes_of(balancer)), (self.client.address, []))
        held = connect(self.client, self.vip, 80)
        self.addCleanup(held.close)
        self.api.change("pool", balancer["pools"][0], lb_algorithm="ROUND_ROBIN")
        eventually(lambda: self.get().seen["peer"] != self.client.address, "HAProxy serves it")
        held.request("GET", "/")
        self.assertEqual(finish(held).seen["peer"], self.client.address)
        self.api.create(
            "listener",
            loadbalancer_id=balancer["id"],
            **listener_of(pool_of(proxied, protocol="PROXY"), 81, protocol="TCP"),
        )
        line = eventually(lambda: self.get(81), "the new listener responds").seen["proxy"].split()
        self.assertEqual(line[:4] + line[5:], ["PROXY", "TCP4", self.client.address, self.vip, "81"])

    def test_members_on_other_subnets_and_ipv6(self):
        apart, six = self.api.subnet("10.1.0.0/24"), self.api.subnet("fd00:1::/64", enable_dhcp=False)
        routed = self.api.subnet("10.2.0.0/24")
        self.api.router(self.subnet, routed)
        far, new, behind, client = (self.guest(s, security_groups=self.groups) for s in (apart, six, routed, six))
        members = [self.web(far).member | {"subnet_id": apart["id"]}, self.web(new).member | {"subnet_id": six["id"]}]
        behind_member = self.web(behind).member
        self.balance(
            listener_of(pool_of(*members, behind_member), 80),
            listener_of(pool_of(behind_member | {"subnet_id": routed["id"]}), 81),
        )
        self.assertEqual(set(self.spread()), {far.name, new.name, behind.name})
        self.assertEqual(get(behind, self.vip).status, 200, "a client on a member's subnet")
        self.client = client
        monitor = {"type": "TCP", **QUICK}
        pool = pool_of(
            members[1],
            members[1] | {"protocol_port": 1},
            protocol="TCP",
            lb_algorithm="SOURCE_IP_PORT",
            healthmonitor=monitor,
        )
        self.balance(listener_of(pool, protocol="TCP"), subnet=six)
        self.api.until("loadbalancer", self.balancer, operating_status="DEGRADED")
        self.assertEqual(list(self.spread()), [new.name])

    def test_a_removed_member_finishes_its_request_and_its_subnet_can_go(self):
        apart = self.api.subnet("10.1.0.0/24")
        far = self.guest(apart, security_groups=self.groups)
        server = self.web(far)
        (pool,) = self.balance(listener_of(pool_of(server.member | {"subnet_id": apart["id"]})))["pools"]
        with contextlib.closing(connect(self.client, self.vip, 80)) as held:
            held.request("GET", "/hold")
            self.assertTrue(server.is_held.wait(20))
            self.api("PUT", f"{path_of('pool')}/{pool['id']}/members", {"members": [self.first.member]})
            self.settle()
            server.release.set()
            self.assertEqual(finish(held).seen["server"], far.name)
        self.api.remove("port", far.port)
        self.api("DELETE", f"networks/{apart['network_id']}")
        self.settle()
        self.assertEqual(self.get().seen["server"], self.a.name)

    def test_udp_with_weights_a_backup_and_an_http_monitor(self):
        for guest in (self.a, self.b):
            self.addCleanup(guest.serve(5353, udp=True))
        first, second = ({"address": g.address, "protocol_port": 5353, "monitor_port": 8080} for g in (self.a, self.b))
        monitor = {"type": "HTTP", "url_path": "/health", **QUICK}
        self.balance(
            listener_of(pool_of(first | {"weight": 7}, second, protocol="UDP"), 53, protocol="UDP"),
            listener_of(
                pool_of(first, second | {"backup": True}, protocol="UDP", healthmonitor=monitor), 54, protocol="UDP"
            ),
        )

        def spread(port, count):
            return collections.Counter(self.client.reach(self.vip, port, udp=True)[0] for _ in range(count))

        shares = spread(53, 200)
        self.assertTrue(0 < 3 * shares[self.b.name] < shares[self.a.name], shares)
        self.assertEqual(list(spread(54, 20)), [self.a.name])
        self.first.health = 500
        eventually(lambda: list(spread(54, 20)) == [self.b.name], "the backup has taken over")

    def test_udp_under_the_provider_amphora_comes_from_the_members_subnet(self):
        stops = {guest.name: guest.serve(5353, udp=True) for guest in (self.a, self.b)}
        for stop in stops.values():
            self.addCleanup(stop)
        members = ({"address": guest.address, "protocol_port": 5353} for guest in (self.a, self.b))
        pool = pool_of(*members, protocol="UDP", healthmonitor={"type": "UDP-CONNECT", **QUICK})
        self.balance(listener_of(pool, 53, protocol="UDP"), provider="amphora")

        def seen():
            return {self.client.reach(self.vip, 53, udp=True) for _ in range(6)}

        eventually(lambda: set(self.states(53).values()) == {"ONLINE"}, "the monitor has checked")
        names, sources = zip(*seen(), strict=True)
        self.assertEqual(set(names), set(stops))
        self.assertNotIn(self.client.address, sources)
        stops[self.a.name]()
        eventually(lambda: self.states(53)[self.a.address] == "ERROR", "the failure is noticed")
        self.assertEqual({name for name, _ in seen()}, {self.b.name})

    def assert_ovn_refuses(self, listener):
        body = {"loadbalancer": {"vip_subnet_id": self.subnet["id"], "provider": "ovn", "listeners": [listener]}}
        response = self.api.send("POST", path_of("loadbalancer"), body)
        self.assertEqual(response.status, 400)
        self.assertIn(b"OVN", response.body)

    def test_a_udp_monitor_under_the_provider_amphora_checks_the_monitor_port(self):
        """Kubernetes sets that port before it replaces the monitor, when a Service's traffic policy becomes Local."""
        for guest, port in (self.a, 5353), (self.b, 5353), (self.b, 5354):
            self.addCleanup(guest.serve(port, udp=True))
        members = [{"address": guest.address, "protocol_port": 5353} for guest in (self.a, self.b)]
        pool = pool_of(*members, protocol="UDP", healthmonitor={"type": "UDP-CONNECT", **QUICK})
        self.balance(listener_of(pool, 53, protocol="UDP"), provider="amphora")
        changed = {"members": [member | {"monitor_port": 5354} for member in members]}
        self.api("PUT", f"{path_of('pool')}/{self.listeners[53]['default_pool_id']}/members", changed)
        expected = {self.a.address: "ERROR", self.b.address: "ONLINE"}
        eventually(lambda: self.states(53) == expected, "the monitor port is checked")
        self.assertEqual({self.client.reach(self.vip, 53, udp=True)[0] for _ in range(6)}, {self.b.name})
        self.assert_ovn_refuses(listener_of(pool | changed, 53, protocol="UDP"))

    def test_udp_under_the_provider_amphora_admits_only_allowed_clients(self):
        self.addCleanup(self.a.serve(5353, udp=True))
        pool = pool_of({"address": self.a.address, "protocol_port": 5353}, protocol="UDP")
        overlapping = ["192.0.2.0/24", "192.0.2.0/25"]
        limited = listener_of(pool, 53, protocol="UDP", allowed_cidrs=[f"{self.client.address}/32", *overlapping])
        self.balance(limited, listener_of(pool, 54, protocol="UDP"), provider="amphora")
        self.client.reach(self.vip, 53, udp=True)
        self.b.reach(self.vip, 54, udp=True)
        self.assertIsNone(self.b.ask(self.vip, 53, udp=True))

        flow = self.enterContext(self.client.socket(self.vip, udp=True))
        flow.settimeout(20)
        flow.sendto(b"?", (self.vip, 53))
        self.assertTrue(flow.recv(100))
        self.api.change("listener", self.listeners[53], allowed_cidrs=[f"{self.b.address}/32"])
        self.b.reach(self.vip, 53, udp=True)
        flow.settimeout(1)
        flow.sendto(b"?", (self.vip, 53))
        self.assertRaises(TimeoutError, flow.recv, 100)
        self.assert_ovn_refuses(limited)


if __name__ == "__main__":
    unittest.main()
