"""Starts, signs requests for, and stops each store of the comparison."""

import datetime
import hashlib
import hmac
import http.client
import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import NamedTuple, TypeVar
from urllib.parse import quote

# In the form that Garage requires.
ACCESS, SECRET, REGION = "GK" + "0123456789abcdef01234567", "ab" * 32, "us-east-1"
ERASURE_CODED, DEGRADED, LOST_DEVICES = "ringfort-4+2", "ringfort-4+2-lost", "d[12]"
BUILD = Path(__file__).resolve().parents[2] / ".build"
# `scripts/install-dependencies s3-peers` fills it.
PEER_PROGRAMS = BUILD / "s3-peers/bin"
RSA_KEY, ELLIPTIC_KEY = "rsa:2048", "ec -pkeyopt ec_paramgen_curve:P-256"
T = TypeVar("T")


class Programs(NamedTuple):
    ringfort: Path
    # The directory with minio, mc, garage, weed and s5cmd.
    peers: Path


class Signer:
    """Makes signatures of version 4, dated now."""

    def __init__(self, secret: str, service: str = "s3") -> None:
        self.stamp = datetime.datetime.now(datetime.timezone.utc).strftime("%Y%m%dT%H%M%SZ")
        self.scope = f"{self.stamp[:8]}/{REGION}/{service}/aws4_request"
        self.key = ("AWS4" + secret).encode()
        for part in self.scope.split("/"):
            self.key = hmac.digest(self.key, part.encode(), "sha256")

    def sign(self, canonical: str) -> str:
        return self.code("AWS4-HMAC-SHA256", hashlib.sha256(canonical.encode()).hexdigest())

    def sign_chunk(self, chunk: bytes, previous: str) -> str:
        digests = (hashlib.sha256(data).hexdigest() for data in (b"", chunk))
        return self.code("AWS4-HMAC-SHA256-PAYLOAD", previous, *digests)

    def code(self, algorithm: str, *lines: str) -> str:
        return hmac.digest(self.key, "\n".join([algorithm, self.stamp, self.scope, *lines]).encode(), "sha256").hex()


class System:
    """One running store."""

    def __init__(self, name: str, port: int, folder: Path, has_tls: bool = False, key: str = RSA_KEY) -> None:
        self.name, self.port, self.folder, self.has_tls = name, port, folder, has_tls
        self.url = f"{'https' if has_tls else 'http'}://127.0.0.1:{port}"
        self.access, self.secret = ACCESS, SECRET
        self.is_warm = False
        # Further variables for its processes.
        self.environment: dict[str, str] = {}
        self.processes: list[subprocess.Popen[bytes]] = []
        folder.mkdir(parents=True)
        # Under the names that MinIO looks for.
        self.certificate, self.key = folder / "public.crt", folder / "private.key"
        if has_tls:
            command = f"openssl req -x509 -newkey {key} -nodes -subj /CN=bench -addext subjectAltName=IP:127.0.0.1"
            files = ["-keyout", str(self.key), "-out", str(self.certificate)]
            subprocess.run([*command.split(), *files], check=True, capture_output=True)

    def spawn(self, *command: object, env: dict[str, str] | None = None) -> None:
        log = open(self.folder / "log", "ab")
        self.processes.append(
            subprocess.Popen(
                list(map(str, command)),
                stdout=log,
                stderr=log,
                cwd=self.folder,
                env={**os.environ, **self.environment, **(env or {})},
                start_new_session=True,
            )
        )

    def stop(self) -> None:
        for process in self.processes:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
        self.processes = []

    def usage(self) -> tuple[float, float]:
        """CPU seconds and resident MiB of all its processes."""
        groups, ticks, pages = {p.pid for p in self.processes}, 0, 0
        for stat in Path("/proc").glob("[0-9]*/stat"):
            try:
                fields = stat.read_text().rsplit(")", 1)[1].split()
            except OSError:
                continue
            if int(fields[2]) in groups:
                ticks, pages = ticks + int(fields[11]) + int(fields[12]), pages + int(fields[21])
        return ticks / os.sysconf("SC_CLK_TCK"), pages * 4 / 1024

    def signed(self, method: str, paths: Iterable[str], extra: str = "") -> Iterator[str]:
        """Presigned request targets. `extra` must sort after the signature's own parameters."""
        stamp, scope, sign = self.signer()
        query = (
            f"X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Credential={quote(f'{self.access}/{scope}', safe='')}"
            f"&X-Amz-Date={stamp}&X-Amz-Expires=86400&X-Amz-SignedHeaders=host{extra}"
        )
        for path in paths:
            canonical = f"{method}\n{path}\n{query}\nhost:127.0.0.1:{self.port}\n\nhost\nUNSIGNED-PAYLOAD"
            yield f"{path}?{query}&X-Amz-Signature={sign(canonical)}"

    def signer(self) -> tuple[str, str, Callable[[str], str]]:
        """The time, the scope, and what signs a canonical request."""
        signer = Signer(self.secret)
        return signer.stamp, signer.scope, signer.sign

    def heads(
        self, method: str, targets: Iterable[tuple[str, str, dict[str, str]]], body: bytes = b""
    ) -> Iterator[str]:
        """Request heads with a signed payload and "|" for CRLF. A target is a path, a canonical query and headers."""
        (stamp, scope, sign), digest = self.signer(), hashlib.sha256(body).hexdigest()
        common = {"host": f"127.0.0.1:{self.port}", "x-amz-content-sha256": digest, "x-amz-date": stamp}
        for path, query, more in targets:
            headers = dict(sorted((common | more).items()))
            lines, names = [f"{name}:{value}" for name, value in headers.items()], ";".join(headers)
            signature = sign("\n".join([method, path, query, *lines, "", names, digest]))
            credential = f"Credential={self.access}/{scope}, SignedHeaders={names}, Signature={signature}"
            lines.append(f"authorization:AWS4-HMAC-SHA256 {credential}")
            lines += [f"content-length:{len(body)}"] * (method == "PUT")
            yield "|".join([f"{method} {path}{'?' * bool(query)}{query} HTTP/1.1", *lines, "", ""])

    def connect(self, context: ssl.SSLContext | None = None) -> http.client.HTTPConnection:
        if not self.has_tls:
            return http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        context = context or ssl.create_default_context(cafile=self.certificate)
        return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=120, context=context)

    def send(self, method: str, path: str, headers: dict[str, str]) -> None:
        """A request without a body, whose headers are signed. It must succeed."""
        lines = next(self.heads(method, [(path, "", headers)])).split("|")[1:-2]
        connection = self.connect()
        connection.request(method, path, headers={line.partition(":")[0]: line.partition(":")[2] for line in lines})
        response = connection.getresponse()
        if b"<Error>" in response.read() or response.status != 200:
            sys.exit(f"{method} {path} in {self.name} has failed")

    def request(
        self, method: str, path: str, body: bytes = b"", extra: str = "", headers: dict[str, str] | None = None
    ) -> tuple[int, bytes]:
        connection = self.connect()
        connection.request(method, next(self.signed(method, [path], extra)), body, headers or {})
        response = connection.getresponse()
        return response.status, response.read()


def enter_own_network() -> None:
    """Runs the script again in a network namespace that has only loopback."""
    if not os.environ.get("IN_OWN_NETWORK"):
        os.execvpe("unshare", ["unshare", "--net", sys.executable, *sys.argv], {**os.environ, "IN_OWN_NETWORK": "1"})
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))


def until(check: Callable[[], T], what: str) -> T:
    """The first true result of `check`, within a minute."""
    for _ in range(240):
        try:
            if result := check():
                return result
        except (OSError, subprocess.CalledProcessError):
            pass
        time.sleep(0.25)
    sys.exit(f"gave up waiting for {what}")


def start_ringfort(s: System, programs: Programs, *options: str) -> None:
    (s.folder / "log").write_text("")
    if s.has_tls:
        options += ("--tls-cert", str(s.certificate), "--tls-key", str(s.key))
    s.spawn(programs.ringfort, "up", "--data", s.folder / "data", "--port", s.port, "--storage-port", 0, *options)
    until(lambda: "ready " in (s.folder / "log").read_text(), s.name)
    values = dict(re.findall(r"export (\w+)=(.*)", (s.folder / "data/credentials.env").read_text()))
    s.access, s.secret = values["AWS_ACCESS_KEY_ID"], values["AWS_SECRET_ACCESS_KEY"]


def administer(s: System, programs: Programs, *words: str) -> None:
    done = subprocess.run([programs.ringfort, *words, "--data", s.folder / "data"], capture_output=True, text=True)
    if done.returncode:
        sys.exit(f"ringfort {' '.join(words)}: {done.stderr}")


def start_erasure_coded(s: System, programs: Programs) -> None:
    start_ringfort(s, programs, "--devices", "6")
    administer(s, programs, "policy", "create", "cold", "--erasure", "4+2", "--default")


def fragment_files(s: System, devices: str) -> list[Path]:
    return [path for path in s.folder.glob(f"data/devices/{devices}/blobs/**/*") if path.is_file()]


def lose_fragments(s: System, programs: Programs, objects: int) -> None:
    until(lambda: len(fragment_files(s, "*")) == 6 * objects, "six fragments of each object")
    lose_devices(s, programs)


def lose_devices(s: System, programs: Programs) -> None:
    """Replaces two of the six devices with empty ones, and keeps their fragments from being rebuilt."""
    administer(s, programs, "workers", "pause", "object-replicator")
    s.processes[0].terminate()
    s.processes.pop().wait()
    for device in s.folder.glob(f"data/devices/{LOST_DEVICES}"):
        shutil.rmtree(device)
        device.mkdir()
    start_ringfort(s, programs)


def start_minio(s: System, programs: Programs, directories: str = "d{1...4}") -> None:
    s.spawn(
        programs.peers / "minio",
        "server",
        "--quiet",
        f"--certs-dir={s.folder}",
        "--address",
        f"127.0.0.1:{s.port}",
        s.folder / directories,
        env={
            "MINIO_ROOT_USER": ACCESS,
            "MINIO_ROOT_PASSWORD": SECRET,
            "MINIO_UPDATE": "off",
            "MINIO_BROWSER": "off",
            "MINIO_CI_CD": "1",
            "HOME": str(s.folder),
        },
    )


def start_garage(s: System, programs: Programs) -> None:
    def garage(n: int, *words: str) -> str:
        return subprocess.run(
            [programs.peers / "garage", "-c", s.folder / f"{n}.toml", *words],
            check=True,
            text=True,
            capture_output=True,
        ).stdout.strip()

    for n in range(3):
        (s.folder / f"{n}.toml").write_text(
            f'metadata_dir = "{s.folder}/meta{n}"\ndata_dir = "{s.folder}/data{n}"\ndb_engine = "lmdb"\n'
            f'replication_factor = 3\nmetadata_fsync = true\ndata_fsync = true\ncompression_level = "none"\n'
            f'rpc_bind_addr = "127.0.0.1:{s.port + 10 + n}"\nrpc_public_addr = "127.0.0.1:{s.port + 10 + n}"\n'
            f'rpc_secret = "{SECRET}"\n[s3_api]\ns3_region = "{REGION}"\napi_bind_addr = "127.0.0.1:{s.port + n}"\n'
        )
        s.spawn(programs.peers / "garage", "-c", s.folder / f"{n}.toml", "server", env={"RUST_LOG": "warn"})

    def retry(n: int, *words: str) -> str:
        return until(lambda: garage(n, *words) or "done", s.name)

    nodes = []
    for n in range(3):
        retry(n, "status")
        nodes.append(retry(n, "node", "id", "-q"))
    for node in nodes[1:]:
        garage(0, "node", "connect", node)
    for n, node in enumerate(nodes):
        retry(0, "layout", "assign", "-z", f"z{n}", "-c", "50G", node.split("@")[0])
    garage(0, "layout", "apply", "--version", "1")
    retry(0, "key", "import", "--yes", "-n", "bench", ACCESS, SECRET)
    garage(0, "key", "allow", "--create-bucket", ACCESS)


def start_seaweedfs(s: System, programs: Programs) -> None:
    (s.folder / "s3.json").write_text(
        json.dumps(
            {
                "identities": [
                    {
                        "name": "bench",
                        "credentials": [{"accessKey": ACCESS, "secretKey": SECRET}],
                        "actions": ["Admin", "Read", "Write", "List", "Tagging"],
                    }
                ]
            }
        )
    )
    s.spawn(
        programs.peers / "weed",
        "server",
        "-ip=127.0.0.1",
        f"-dir={s.folder}",
        "-volume.max=400",
        "-master.volumeSizeLimitMB=2000",
        "-master.telemetry=false",
        "-s3",
        f"-s3.port={s.port}",
        "-s3.port.iceberg=0",
        f"-s3.config={s.folder}/s3.json",
        *([f"-s3.cert.file={s.certificate}", f"-s3.key.file={s.key}"] if s.has_tls else []),
    )


def start_nginx(s: System, programs: Programs) -> None:
    (s.folder / "nginx.conf").write_text(
        f"user root; daemon off; worker_processes 2; pid {s.folder}/pid; error_log {s.folder}/log;\n"
        f"events {{ worker_connections 4096; }}\nhttp {{ access_log off; sendfile on; tcp_nopush on; "
        f"keepalive_requests 1000000000;\n"
        f"client_max_body_size 0; client_body_temp_path {s.folder}/tmp;\n"
        f"server {{ listen 127.0.0.1:{s.port}; root {s.folder}/root;\n"
        f"location / {{ dav_methods PUT; create_full_put_path on; }} }} }}\n"
    )
    s.spawn("nginx", "-c", s.folder / "nginx.conf")


STARTS: dict[str, Callable[[System, Programs], None]] = {
    "ringfort": start_ringfort,
    ERASURE_CODED: start_erasure_coded,
    DEGRADED: start_erasure_coded,
    "ringfort-1": lambda s, programs: start_ringfort(s, programs, "--devices", "1", "--replicas", "1"),
    "minio": start_minio,
    "minio-1": lambda s, programs: start_minio(s, programs, "d1"),
    "garage": start_garage,
    "seaweedfs": start_seaweedfs,
    "nginx": start_nginx,
}
