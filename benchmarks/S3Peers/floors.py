"""The CPU time of the hashes and ciphers that a protocol demands, as OpenSSL computes them on this machine."""

import subprocess
from collections.abc import Iterable
from functools import cache

MD5, SHA256, AT_REST, TLS = "md5", "sha256", "aes-256-ctr", "aes-256-gcm"
P256, P384 = "ecdhp256", "ecdhp384"


@cache
def speed(*options: str) -> list[str]:
    """The fields of the result of `openssl speed`."""
    command = ["openssl", "speed", "-mr", "-seconds", "1", *options]
    output = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    return [line for line in output.splitlines() if line.startswith("+F")][-1].split(":")


def microseconds(algorithms: Iterable[str], size: int) -> float:
    """For a body of `size` bytes. A key exchange stands for a server's part of a handshake."""
    seconds = 0.0
    for algorithm in algorithms:
        if algorithm in (P256, P384):
            # It makes a key, derives the secret, and signs.
            seconds += 2 / float(speed(algorithm)[3]) + 1 / float(speed("ecdsap256")[3])
        else:
            seconds += size / float(speed("-bytes", "16384", "-evp", algorithm)[3])
    return seconds * 1e6
