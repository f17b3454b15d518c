"""A mirror of the image catalog on the loopback interface, with the distributions' layouts and checksum formats."""

import contextlib
import functools
import hashlib
import http.server
import os
import subprocess
import tempfile
import threading

CODENAMES = {"13": "trixie", "12": "bookworm", "26.04": "resolute", "24.04": "noble", "22.04": "jammy"}


@functools.cache
def empty_disk():
    with tempfile.NamedTemporaryFile() as file:
        subprocess.run(
            ["qemu-img", "create", "-q", "-f", "qcow2", "-o", "cluster_size=512", file.name, "1M"], check=True
        )
        return file.read()


def qcow2(size=4096):
    """An empty disk, which random bytes after its end make unique."""
    return empty_disk() + os.urandom(size)


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def sha512(data):
    return hashlib.sha512(data).hexdigest()


def layout(name, data):
    """The directory of a catalog entry, the name of its image, and all files, among them some that are not wanted."""
    distribution, version = name.split("-")
    other = b"another image"
    if distribution == "debian":
        directory = f"cloud.debian.org/images/cloud/{CODENAMES[version]}/latest/"
        image = f"debian-{version}-generic-amd64.qcow2"
        files = {"SHA512SUMS": f"{sha512(other)}  debian-{version}-generic-amd64.raw\n{sha512(data)}  {image}\n"}
    elif distribution == "ubuntu":
        directory = f"cloud-images.ubuntu.com/releases/{CODENAMES[version]}/release/"
        image = f"ubuntu-{version}-server-cloudimg-amd64.img"
        files = {"SHA256SUMS": f"{sha256(data)} *{image}\n{sha256(other)} *{image.replace('amd64', 'amd64v3')}\n"}
    elif distribution == "fedora":
        directory = f"dl.fedoraproject.org/pub/fedora/linux/releases/{version}/Cloud/x86_64/images/"
        image = f"Fedora-Cloud-Base-Generic-{version}-1.7.x86_64.qcow2"
        lines = ["-----BEGIN PGP SIGNED MESSAGE-----", "Hash: SHA256", ""]
        for file, contents in ((image, data), (image.replace("Generic", "UEFI-UKI"), other)):
            lines += [f"# {file}: {len(contents)} bytes", f"SHA256 ({file}) = {sha256(contents)}"]
        lines += ["-----BEGIN PGP SIGNATURE-----", "", "iQIzBAEBCAAdFiEE" * 4, "=AbCd", "-----END PGP SIGNATURE-----"]
        files = {f"Fedora-Cloud-{version}-1.7-x86_64-CHECKSUM": "\n".join(lines) + "\n"}
    elif distribution == "almalinux":
        directory = f"repo.almalinux.org/almalinux/{version}/cloud/x86_64/images/"
        image = f"AlmaLinux-{version}-GenericCloud-latest.x86_64.qcow2"
        files = {"CHECKSUM": f"{sha256(other)}  {image.replace('x86_64', 'x86_64_v2')}\n{sha256(data)}  {image}\n"}
    else:
        directory = f"dl-cdn.alpinelinux.org/alpine/v{version}/releases/cloud/"
        image = f"alpine-{version}.10-x86_64-cloudinit-r0.qcow2"
        files = {image + ".sha512": sha512(data) + "\n"}
        for file in (image.replace(".10-", ".9-"), image.replace(".10-", ".11-").replace("-r0", "-metal-r0")):
            files |= {file: other, file + ".sha512": sha512(other) + "\n"}
    return directory, image, {**files, image: data}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        mirror, path = self.server, self.path.split("?")[0][1:]
        # Debian redirects its images to other servers.
        if path.startswith("cloud.debian.org") and path.endswith(".qcow2"):
            self.send_response(302)
            self.send_header("Location", f"/elsewhere/{path}")
            return self.end_headers()
        path = path.removeprefix("elsewhere/")
        mirror.requested.append(path)
        names = [name.removeprefix(path) for name in mirror.files if name.startswith(path)]
        index = "".join(f'<a href="{name}">{name[:20]}..&gt;</a>\n' for name in names)
        body = index if path.endswith("/") else mirror.files.get(path)
        if not body:
            return self.send_error(404)
        body = body.encode() if isinstance(body, str) else body
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        with contextlib.suppress(OSError):
            self.wfile.write(body[: len(body) // 2])
            if path in mirror.held:
                mirror.held[path].wait()
            if path not in mirror.broken:
                self.wfile.write(body[len(body) // 2 :])

    def log_message(self, *_):
        pass


class Mirror(http.server.ThreadingHTTPServer):
    """Halfway through a file, it waits for the path's event in `held`, and hangs up if the path is in `broken`."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.files, self.broken, self.held, self.requested = {}, set(), {}, []
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def publish(self, name, data):
        """Offers `data` as the current build of a catalog entry, and returns the path of its file."""
        directory, image, files = layout(name, data)
        self.files.update({directory + file: contents for file, contents in files.items()})
        return directory + image

    def close(self):
        self.shutdown()
        self.server_close()
