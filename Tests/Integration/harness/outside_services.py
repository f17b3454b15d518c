"""The optional services that a cloud can be set up with, each behind a link that can die or hang."""

import contextlib
import http.server
import json
import os
import socket
import ssl
import subprocess
import threading

from harness.alert_receivers import MailServer
from harness.ldap_server import Directory
from harness.ringfort import Store, free_port

NAMES = ("broker", "vault", "ldap", "mail", "target")
# What `doctor` reports while each is down.
FINDINGS = {
    "broker": "broker-unavailable",
    "vault": "root-key-unavailable",
    "ldap": "directory-unavailable",
    "mail": "alert-channel-failing",
    "target": "backup-target-unavailable",
}


class Link:
    """Relays TCP to a local port while it is `up`. When `dead` it refuses clients, and when `hung` it ignores them."""

    def __init__(self, add_cleanup, host, backend):
        self.host, self.port, self.backend = host, free_port(), backend
        self.address, self.state, self.sockets = f"{host}:{self.port}", "dead", []
        self.set("up")
        add_cleanup(self.set, "dead")

    def set(self, state):
        """Except for a hang, a change ends all connections."""
        before, self.state = self.state, state
        if state == "hung" and before != "dead":
            return
        while self.sockets:
            with self.sockets.pop() as one, contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
        if state != "dead":
            self.sockets.append(listener := socket.create_server((self.host, self.port), backlog=1000))
            threading.Thread(target=self.accept, args=(listener,), daemon=True).start()

    def accept(self, listener):
        with contextlib.suppress(OSError):
            while True:
                self.sockets.append(client := listener.accept()[0])
                if self.state == "up":
                    self.sockets.append(server := socket.create_connection(("127.0.0.1", self.backend)))
                    for ends in ((client, server), (server, client)):
                        threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source, destination):
        with contextlib.suppress(OSError):
            while (data := source.recv(65536)) and self.state == "up":
                destination.sendall(data)
            if self.state == "up":
                destination.shutdown(socket.SHUT_WR)


class Transit(http.server.BaseHTTPRequestHandler):
    """As much of Vault as a root key needs, with a certificate for any address. It does not encrypt."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
        key = request.get("plaintext") or request.get("ciphertext", "").removeprefix("vault:v1:")
        body = json.dumps({"data": {"plaintext": key, "ciphertext": f"vault:v1:{key}", "ttl": 0}}).encode()
        self.send_response_only(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST

    @classmethod
    def start(cls, add_cleanup, folder, host):
        """Returns its port, and writes `vault.pem`."""
        command = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
        command += ["-subj", "/CN=vault", "-addext", f"subjectAltName=IP:{host}", "-keyout", "vault.key"]
        subprocess.run([*command, "-out", "vault.pem"], cwd=folder, check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "vault.pem", folder / "vault.key")
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), cls)
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        server.handle_error = lambda *_: None
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        add_cleanup(server.server_close)
        add_cleanup(server.shutdown)
        return server.server_port


class OutsideServices:
    """Sets a cloud up with all five. `command` runs `ringfort` on a node, and `api` sends an administrator's request.

    The nodes reach the services at `host`, and must be able to read `folder`.
    """

    def __init__(self, add_cleanup, command, api, broker, folder, host="127.0.0.1"):
        self.directory, self.mail, self.store = Directory(), MailServer(add_cleanup), Store()
        add_cleanup(self.directory.remove)
        add_cleanup(self.store.remove)
        self.directory.add_users("lee")
        self.store.start().client()("PUT", "/backups")
        vault = Transit.start(add_cleanup, folder, host)
        ports = broker.port, vault, self.directory.port, self.mail.port, self.store.port
        self.links = {name: Link(add_cleanup, host, port) for name, port in zip(NAMES, ports, strict=True)}
        at = {name: link.address for name, link in self.links.items()}
        keys = self.store.credentials()
        for name, text in (("token", "token"), ("secret", keys["ST_KEY"]), ("backup.key", os.urandom(32).hex())):
            (folder / name).write_text(text)

        command("settings", "set", "cloud.broker", f"amqp://{at['broker']}/")
        command(
            *("kms", "root", "vault", f"https://{at['vault']}", "--key", "ringfort"),
            *("--token-file", folder / "token", "--ca-file", folder / "vault.pem"),
        )
        command(
            *("alert", "create", "mail", "--smtp", f"smtp://{at['mail']}", "--no-tls"),
            *("--from", "ringfort@example.com", "--to", "ops@example.com"),
        )
        command(
            *("volume", "backup-target", "add", "offsite", "--s3", f"http://{at['target']}", "--default"),
            *("--bucket", "backups", "--user", keys["ST_USER"], "--secret-key-file", folder / "secret"),
            *("--key-file", folder / "backup.key"),
        )
        self.domain = api("POST", "/identity/v3/domains", {"domain": {"name": "staff"}})["domain"]["id"]
        options = self.directory.options(url=f"ldap://{at['ldap']}", sync_interval=1)
        del options["tls_cacertfile"]
        config = {"identity": {"driver": "ldap"}, "ldap": options}
        api("PUT", f"/identity/v3/domains/{self.domain}/config", {"config": config})
        api("GET", f"/identity/v3/users?domain_id={self.domain}")

    def set(self, state, names=NAMES):
        for name in names:
            self.links[name].set(state)
