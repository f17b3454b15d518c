"""Web servers behind load balancers, their clients, and certificates for both."""

import contextlib
import datetime
import http.client
import http.server
import json
import socket
import socketserver
import ssl
import tempfile
import threading

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import pkcs12

PEM = serialization.Encoding.PEM


class Identity:
    """A key with a certificate. Without an issuer it is an authority."""

    def __init__(self, name, issuer=None, is_authority=False):
        self.key, self.issuer = ec.generate_private_key(ec.SECP256R1()), issuer
        self.name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, name)])
        signer, now = issuer or self, datetime.datetime.now(datetime.UTC)
        self.since, self.until = now - datetime.timedelta(days=1), now + datetime.timedelta(days=1)
        builder = x509.CertificateBuilder(
            signer.name, self.name, self.key.public_key(), x509.random_serial_number(), self.since, self.until
        )
        builder = builder.add_extension(x509.BasicConstraints(is_authority or issuer is None, None), True)
        builder = builder.add_extension(x509.SubjectAlternativeName([x509.DNSName(name)]), False)
        self.certificate = builder.sign(signer.key, hashes.SHA256())
        self.pem = self.certificate.public_bytes(PEM)
        self.der = self.certificate.public_bytes(serialization.Encoding.DER)

    def key_pem(self, passphrase=None):
        encryption = serialization.BestAvailableEncryption(passphrase) if passphrase else serialization.NoEncryption()
        return self.key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, encryption)

    def pkcs12(self, password=None):
        encryption = serialization.BestAvailableEncryption(password) if password else serialization.NoEncryption()
        return pkcs12.serialize_key_and_certificates(
            b"", self.key, self.certificate, [self.issuer.certificate], encryption
        )

    def revoking(self, other):
        entry = x509.RevokedCertificateBuilder(other.certificate.serial_number, self.since).build()
        builder = x509.CertificateRevocationListBuilder(self.name, self.since, self.until)
        return builder.add_revoked_certificate(entry).sign(self.key, hashes.SHA256()).public_bytes(PEM)

    def load(self, context):
        with tempfile.NamedTemporaryFile() as file:
            file.write(self.pem + self.key_pem())
            file.flush()
            context.load_cert_chain(file.name)
        return context

    def trusting(self):
        """A client's context that trusts this authority."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(cadata=self.pem.decode())
        return context


class Echo(http.server.BaseHTTPRequestHandler):
    """Describes the request. `/health` has the server's status, and `/hold` waits for its release."""

    protocol_version = "HTTP/1.1"

    def setup(self):
        if self.server.tls:
            self.request = self.server.tls.wrap_socket(self.request, server_side=True)
        super().setup()
        self.proxy_line = self.rfile.readline().decode().strip() if self.server.expects_proxy else None

    def do_GET(self):
        if self.path == "/hold":
            self.server.is_held.set()
            self.server.release.wait(60)
        seen = {"server": self.server.name, "peer": self.client_address[0], "proxy": self.proxy_line}
        body = json.dumps(seen | {"headers": {key.lower(): value for key, value in self.headers.items()}}).encode()
        self.send_response(self.server.health if self.path == "/health" else 200)
        if self.path == "/login":
            self.send_header("Set-Cookie", f"session={self.server.name}")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class WebServer(socketserver.ThreadingTCPServer):
    daemon_threads = allow_reuse_address = True

    def __init__(self, guest, port=8080, tls=None, expects_proxy=False):
        self.name, self.tls, self.expects_proxy, self.health = guest.name, tls, expects_proxy, 200
        self.member = {"address": guest.address, "protocol_port": port}
        self.is_held, self.release = threading.Event(), threading.Event()
        self.address_family = socket.AF_INET6 if ":" in guest.address else socket.AF_INET
        with guest.entered():
            super().__init__(("", port), Echo)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def handle_error(self, *_):
        """Health checks reset their connections."""

    def stop(self):
        self.release.set()
        self.shutdown()
        self.server_close()


def connect(client, address, port, tls=None, host=None, timeout=20):
    connection = http.client.HTTPConnection(host or address, port)
    with contextlib.ExitStack() as on_failure:
        plain = on_failure.enter_context(client.socket(address))
        plain.settimeout(timeout)
        plain.connect((address, port))
        connection.sock = tls.wrap_socket(plain, server_hostname=host) if tls else plain
        on_failure.pop_all()
    return connection


def finish(connection):
    """The response, with what `Echo` has seen in `seen`."""
    response = connection.getresponse()
    body = response.read()
    response.seen = json.loads(body) if body.startswith(b"{") else {}
    return response


def fetch(client, address, port=80, path="/", headers=(), **options):
    """A response on a new connection."""
    with contextlib.closing(connect(client, address, port, **options)) as connection:
        connection.request("GET", path, headers=dict(headers))
        return finish(connection)


def get(*arguments, **options):
    """The same, or None."""
    with contextlib.suppress(OSError, http.client.HTTPException):
        return fetch(*arguments, **options)
    return None
