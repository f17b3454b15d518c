"""Prepares requests, and sends them to a store from several connections."""

import hashlib
import http.client
import re
import ssl
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from queue import Empty, SimpleQueue
from typing import NamedTuple
from urllib.parse import quote, urlencode

from stores import Signer, System

Fields = dict[str, str]
UNSIGNED, SIGNED_CHUNKS = "UNSIGNED-PAYLOAD", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD"
# What the AWS SDK for Java and MinIO's clients send.
CHUNK_BYTES = 64 << 10
KEPT_RESPONSE_BYTES = 4096


class RefusedError(Exception):
    """A store or a command has not done what a row asks for."""


class Keys(NamedTuple):
    access: str
    secret: str
    token: str = ""


class Call(NamedTuple):
    method: str
    target: str
    headers: Fields
    body: bytes = b""
    # Without it, any success.
    status: int | None = None
    # Of the response's body, if that is known.
    length: int | None = None


class Caller:
    """Signs and sends requests to one store."""

    def __init__(self, system: System, keys: Keys | None = None, service: str = "s3") -> None:
        self.system, self.keys = system, keys or Keys(system.access, system.secret)
        self.signer = Signer(self.keys.secret, service)

    def call(
        self,
        method: str,
        path: str,
        query: Fields | None = None,
        headers: Fields | None = None,
        body: bytes = b"",
        payload: str = UNSIGNED,
    ) -> Call:
        """`payload` is the value of `x-amz-content-sha256`."""
        fields = {"host": f"127.0.0.1:{self.system.port}", "x-amz-date": self.signer.stamp}
        fields |= {"x-amz-content-sha256": payload, **(headers or {})}
        if self.keys.token:
            fields["x-amz-security-token"] = self.keys.token
        names, parameters = sorted(fields), urlencode(sorted((query or {}).items()), quote_via=quote)
        lines = [method, path, parameters, *(f"{name}:{fields[name]}" for name in names), "", ";".join(names), payload]
        signature = self.signer.sign("\n".join(lines))
        fields["authorization"] = (
            f"AWS4-HMAC-SHA256 Credential={self.keys.access}/{self.signer.scope}, "
            f"SignedHeaders={';'.join(names)}, Signature={signature}"
        )
        if payload == SIGNED_CHUNKS:
            body = self.signed_chunks(body, signature)
        return Call(method, f"{path}?{parameters}" if parameters else path, fields, body)

    def signed_chunks(self, body: bytes, signature: str) -> bytes:
        framed = bytearray()
        for start in [*range(0, len(body), CHUNK_BYTES), len(body)]:
            chunk = body[start : start + CHUNK_BYTES]
            signature = self.signer.sign_chunk(chunk, signature)
            framed += b"%x;chunk-signature=%s\r\n%s\r\n" % (len(chunk), signature.encode(), chunk)
        return bytes(framed)

    def action(self, **form: str) -> Fields:
        """Calls IAM or STS, and returns the innermost elements of the response."""
        body = urlencode(form).encode()
        kind = {"content-type": "application/x-www-form-urlencoded"}
        (response,) = send(self.system, [self.call("POST", "/", {}, kind, body, hashlib.sha256(body).hexdigest())])
        return dict(re.findall(r"<(\w+)>([^<]*)</", response.decode()))


def send(
    system: System, calls: Sequence[Call], connections: int = 1, reconnects: bool = False, group: str = "prime256v1"
) -> list[bytes]:
    """Returns the beginning of each response's body, or raises `RefusedError`.

    `group` is the key exchange of TLS. It is named because the machine's OpenSSL settings would otherwise choose it.
    Python 3.11 cannot name X25519.
    """
    waiting: SimpleQueue[int] = SimpleQueue()
    for index in range(len(calls)):
        waiting.put(index)
    responses = [b""] * len(calls)
    context = ssl.create_default_context(cafile=system.certificate) if system.has_tls else None
    if context:
        context.set_ecdh_curve(group)

    def work(_: int) -> None:
        connection = system.connect(context)
        room = bytearray(1 << 20)
        try:
            while True:
                index = waiting.get_nowait()
                responses[index] = exchange(connection, calls[index], room)
                if reconnects:
                    connection.close()
        except Empty:
            pass
        except (OSError, http.client.HTTPException) as error:
            raise RefusedError(repr(error)) from error
        finally:
            connection.close()

    with ThreadPoolExecutor(connections) as pool:
        list(pool.map(work, range(connections)))
    return responses


def exchange(connection: http.client.HTTPConnection, call: Call, room: bytearray) -> bytes:
    connection.request(call.method, call.target, call.body or None, call.headers)
    response = connection.getresponse()
    beginning = response.read(KEPT_RESPONSE_BYTES)
    length = len(beginning)
    while count := response.readinto(room):
        length += count
    # Some operations report an error with status 200.
    is_success = response.status < 300 and b"<Error>" not in beginning
    if not (response.status == call.status if call.status else is_success):
        code = re.search(rb"<Code>(\w+)", beginning)
        raise RefusedError(f"{call.method} {call.target}: {response.status} {code[1].decode() if code else ''}")
    if call.length not in (None, length):
        raise RefusedError(f"{call.method} {call.target}: {length} bytes instead of {call.length}")
    return beginning
