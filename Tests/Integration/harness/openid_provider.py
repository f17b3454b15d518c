"""A small provider of OpenID Connect: it publishes its keys, gives tokens for passwords, and knows its opaque tokens."""

import base64
import hashlib
import http.server
import json
import secrets
import threading
import time
import urllib.parse

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa


def text(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Provider:
    """Its users have their names as passwords, and `groups`."""

    client = ("cloud", "pa&ss/word")

    def __init__(self, users, port=0):
        self.users = users
        self.opaque = {}
        # What browsers were sent back with, and whom they have brought.
        self.codes = {}
        self.rotate()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), self.handler())
        self.issuer = f"http://127.0.0.1:{self.server.server_port}/realm"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def rotate(self):
        """Signs with another key from now on."""
        self.key = rsa.generate_private_key(public_exponent=65537, key_size=2048)
        self.key_id = secrets.token_hex(4)

    def keys(self):
        numbers = self.key.public_key().public_numbers()
        modulus = numbers.n.to_bytes(256)
        return {"keys": [{"kty": "RSA", "use": "sig", "kid": self.key_id, "n": text(modulus), "e": "AQAB"}]}

    def claims(self, user, **more):
        now = int(time.time())
        return {
            "iss": self.issuer, "aud": ["cloud"], "sub": f"id-of-{user}", "preferred_username": user, "iat": now,
            "exp": now + 300, "groups": self.users[user], **more,
        }

    def token(self, user, **more):
        """Signed."""
        head = {"alg": "RS256", "kid": self.key_id}
        signed = ".".join(text(json.dumps(part).encode()) for part in (head, self.claims(user, **more)))
        return f"{signed}.{text(self.key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256()))}"

    def opaque_token(self, user):
        token = secrets.token_hex(16)
        self.opaque[token] = self.claims(user)
        return token

    def sign_in(self, address, user):
        """Where a browser is sent whose user has signed in at the address that it was sent to."""
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(address).query))
        assert query["client_id"] == self.client[0] and query["code_challenge_method"] == "S256"
        code = secrets.token_hex(8)
        self.codes[code] = query["code_challenge"], query["nonce"], query["redirect_uri"], user
        return f"{query['redirect_uri']}?{urllib.parse.urlencode({'code': code, 'state': query['state']})}"

    def answer(self, method, path, form, credentials):
        """Status and document."""
        place = path.removeprefix("/realm")
        if method == "GET" and place == "/.well-known/openid-configuration":
            names = {
                "jwks_uri": "keys", "token_endpoint": "token", "introspection_endpoint": "introspect",
                "authorization_endpoint": "authorize",
            }
            return 200, {"issuer": self.issuer, **{name: f"{self.issuer}/{place}" for name, place in names.items()}}
        if method == "GET" and place == "/keys":
            return 200, self.keys()
        if credentials != self.client:
            return 401, {"error": "invalid_client"}
        if place == "/introspect":
            known = self.opaque.get(form.get("token"))
            return 200, {"active": True, **known} if known else {"active": False}
        if place == "/token" and form.get("code") in self.codes:
            challenge, nonce, address, user = self.codes.pop(form["code"])
            said = text(hashlib.sha256(form["code_verifier"].encode()).digest())
            if (said, form["redirect_uri"]) == (challenge, address):
                return 200, {"id_token": self.token(user, nonce=nonce, aud=self.client[0])}
        if place == "/token" and form.get("grant_type") == "password" and form.get("username") in self.users:
            if form.get("password") == form["username"]:
                return 200, {"access_token": self.token(form["username"]), "token_type": "Bearer"}
        return 400, {"error": "invalid_grant"}

    def handler(self):
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                if self.path.startswith("/realm/authorize?"):
                    # A browser is taken for the first user.
                    self.send_response(302)
                    self.send_header("Location", provider.sign_in(self.path, next(iter(provider.users))))
                    return self.end_headers()
                length = int(self.headers.get("Content-Length") or 0)
                form = dict(urllib.parse.parse_qsl(self.rfile.read(length).decode()))
                said = self.headers.get("Authorization", "").removeprefix("Basic ")
                name, _, secret = base64.b64decode(said or b"").decode().partition(":")
                # As RFC 6749 has it; keystoneauth sends them as they are.
                credentials = (name, secret if secret == provider.client[1] else urllib.parse.unquote_plus(secret))
                status, document = provider.answer(self.command, self.path, form, credentials)
                body = json.dumps(document).encode()
                self.send_response(status)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        return Handler
