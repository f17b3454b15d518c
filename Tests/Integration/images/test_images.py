"""OpenStack's image service beside the store, as OpenStack's own clients see it."""
# run.py: level=test part=cloud

import contextlib
import hashlib
import http.client
import http.server
import os
import pathlib
import subprocess
import tempfile
import threading
import time
import unittest

import openstack
from harness.cloud_client import run_client
from openstack import exceptions
from harness.mode import IS_FULL, full_only
from harness.ringfort import ROOT, ringfort
from harness.cloud import Cloud

MIB = 1 << 20


class Mirror(http.server.BaseHTTPRequestHandler):
    """Another web server with one disk. It sends to it from elsewhere, and breaks off at times."""

    disk = b""
    # Counts those who have got half of `/slow`, and wait for the rest; `None`: it is there at once.
    waiting = None
    requested = set()

    def do_GET(self):
        if self.path == "/slow" and (waiting := self.waiting):
            self.send_response(200)
            self.send_header("Content-Length", str(len(self.disk)))
            self.end_headers()
            self.wfile.write(self.disk[: len(self.disk) // 2])
            waiting.release()
            with contextlib.suppress(OSError):
                self.rfile.read(1)
            return None
        if self.path.startswith("/no-length"):
            return self.send_without_length()
        if self.path == "/old":
            self.send_response(302)
            self.send_header("Location", "/disk?new=yes")
            return self.end_headers()
        isThere = self.path in ("/disk?new=yes", "/half", "/slow")
        self.send_response(200 if isThere else 404)
        self.send_header("Content-Length", str(len(self.disk)))
        self.end_headers()
        if isThere:
            self.wfile.write(self.disk[: len(self.disk) // (1 if self.path != "/half" else 2)])

    def send_without_length(self):
        """The first response of a path breaks off. Only `/no-length-ranges` sends ranges."""
        start = int(self.headers.get("Range", "bytes=0-").removeprefix("bytes=").rstrip("-"))
        if start == len(self.disk):
            return self.send_error(416)
        self.send_response(206 if start else 200)
        if self.path.endswith("-ranges"):
            self.send_header("ETag", '"1"')
        if start:
            self.send_header("Content-Range", f"bytes {start}-{len(self.disk) - 1}/{len(self.disk)}")
        self.end_headers()
        is_first = self.path not in self.requested
        self.requested.add(self.path)
        self.wfile.write(self.disk[: len(self.disk) // 2] if is_first else self.disk[start:])
        return None

    def log_message(self, *_):
        pass


def connect(store, user="admin", password=None, project="admin"):
    """OpenStack's SDK, signed in."""
    variables = store.variables()
    return openstack.connect(
        auth_url=variables["OS_AUTH_URL"], username=user, password=password or variables["OS_PASSWORD"],
        project_name=project, user_domain_id="default", project_domain_id="default", region_name="RegionOne",
        identity_api_version="3",
    )


class ImageTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = Cloud().start()
        cls.addClassCleanup(cls.store.remove)
        cls.cloud = connect(cls.store)
        cls.scratch = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="ringfort-images-")))
        cls.disk = cls.scratch / "disk.raw"
        # A bit of everything: noise, and room that formats leave out.
        cls.disk.write_bytes(os.urandom(3 * MIB) + bytes(5 * MIB) + os.urandom(MIB))

    def openstack(self, *arguments, status=0):
        environment = {**os.environ, **self.store.variables()}
        done = run_client(arguments, environment)
        self.assertEqual(done.returncode, status, f"openstack {arguments}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def convert(self, name, *options):
        """The disk in a format of QEMU's."""
        path = self.scratch / f"disk.{name}"
        subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", name, *options, self.disk, path], check=True)
        return path

    def make(self, path, disk_format, **more):
        return self.cloud.image.create_image(
            path.name, filename=str(path), disk_format=disk_format, container_format="bare", **more
        )

    def user(self, name):
        """A user with a project of his own, signed in."""
        project = self.cloud.identity.create_project(name=name)
        user = self.cloud.identity.create_user(name=name, password="secret")
        role = self.cloud.identity.find_role("member")
        self.cloud.identity.assign_project_role_to_user(project, user, role)
        return connect(self.store, name, "secret", name), project.id

    def make_system(self):
        """A disk with a file system: Debian's kernel and an initramfs are on it, which `make integration` has unpacked."""
        disk = self.scratch / "system.raw"
        with open(disk, "wb") as file:
            file.truncate(48 * MIB)
        tree = self.scratch / "boot"
        tree.mkdir()
        for name in ("vmlinuz", "initrd.img"):
            (tree / name).write_bytes((ROOT / ".build/guest" / name).read_bytes())
        subprocess.run(["/usr/sbin/mkfs.ext4", "-q", "-d", tree, disk], check=True)
        return disk

    @full_only
    def test_disks_come_back_as_they_went_in(self):
        disk = self.make_system()
        formats = {
            "raw": "raw", "qcow2": "qcow2", "vmdk": "vmdk", "vdi": "vdi", "vhdx": "vhdx", "vpc": "vhd", "parallels": "ploop",
        }
        for name, disk_format in formats.items():
            with self.subTest(name):
                path, back = self.scratch / f"system.{name}", self.scratch / f"back.{name}"
                if name != "raw":
                    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", name, disk, path], check=True)
                self.openstack(
                    "image", "create", path.name, "--file", path, "--disk-format", disk_format, "--container-format", "bare"
                )
                self.openstack("image", "save", path.name, "--file", back)
                data = path.read_bytes()
                self.assertTrue(back.read_bytes() == data)
                image = self.cloud.image.find_image(path.name)
                self.assertEqual((image.status, image.size), ("active", len(data)))
                self.assertEqual(image.hash_value, hashlib.sha512(data).hexdigest())
                if name in ("raw", "qcow2"):
                    self.assertEqual(image.virtual_size, disk.stat().st_size)
                # What a machine sees that boots from it; VHD rounds the size up.
                subprocess.run(["qemu-img", "compare", "-q", "-f", "raw", "-F", name, disk, back], check=True)
                back.unlink()

    def test_the_checksum_is_that_of_all_objects(self):
        """The store makes it with their ETags: of a small one, a large one, and a gibibyte with a small or a large one behind it."""
        noise, token = os.urandom(MIB), self.cloud.auth_token
        for mebibytes, rest in [(0, 0), (0, 1001), (3, 7)] + [(1025, 7), (1024, 1001)] * IS_FULL:
            with self.subTest(mebibytes=mebibytes):
                pieces, md5 = [noise] * mebibytes + [noise[:rest]], hashlib.md5()
                for piece in pieces:
                    md5.update(piece)
                image = self.cloud.image.create_image(f"sum-{mebibytes}-{rest}", disk_format="raw", container_format="bare")
                connection = http.client.HTTPConnection("127.0.0.1", self.store.cloud_port)
                headers = {"X-Auth-Token": token, "Content-Type": "application/octet-stream", "Content-Length": mebibytes * MIB + rest}
                with contextlib.closing(connection):
                    connection.request("PUT", f"/image/v2/images/{image.id}/file", pieces, headers)
                    self.assertEqual(connection.getresponse().status, 204)
                self.assertEqual(self.cloud.image.get_image(image.id).checksum, md5.hexdigest())
                self.cloud.image.delete_image(image)

    def test_a_day_with_images(self):
        back = self.scratch / "saved"
        self.openstack(
            "image", "create", "web", "--disk-format", "raw", "--container-format", "bare", "--file", str(self.disk),
            "--property", "os_distro=debian", "--tag", "blue", "--min-disk", "1",
        )
        self.openstack("image", "set", "web", "--name", "web-1", "--property", "hw_disk_bus=scsi", "--protected")
        self.assertIn("hw_disk_bus='scsi'", self.openstack("image", "show", "web-1"))
        self.assertIn("web-1", self.openstack("image", "list", "--tag", "blue", "--property", "os_distro=debian"))
        self.openstack("image", "save", "--file", str(back), "web-1")
        self.assertEqual(back.read_bytes(), self.disk.read_bytes())
        self.assertIn("protected", self.openstack("image", "delete", "web-1", status=1))
        self.openstack("image", "unset", "web-1", "--property", "os_distro", "--tag", "blue")
        self.assertNotIn("web-1", self.openstack("image", "list", "--tag", "blue"))
        self.openstack("image", "set", "web-1", "--unprotected", "--deactivate")
        self.assertIn("deactivated", self.openstack("image", "show", "web-1"))
        self.openstack("image", "delete", "web-1")
        self.assertNotIn("web-1", self.openstack("image", "list"))

    def test_definitions_of_metadata(self):
        self.openstack("image", "metadef", "namespace", "create", "disks", "--public", "--display-name", "Disks")
        schema = '{"title": "Bus", "type": "string", "enum": ["scsi", "ide"]}'
        self.openstack(
            "image", "metadef", "property", "create", "disks", "--name", "hw_disk_bus", "--title", "Bus", "--type", "string",
            "--schema", schema,
        )
        self.assertIn("hw_disk_bus", self.openstack("image", "metadef", "property", "list", "disks"))
        self.openstack("image", "metadef", "resource", "type", "association", "create", "disks", "OS::Glance::Image")
        shown = self.openstack("image", "metadef", "namespace", "show", "disks")
        self.assertIn("OS::Glance::Image", shown)
        self.openstack("image", "metadef", "namespace", "delete", "disks")

    def test_images_are_staged_and_imported(self):
        image = self.cloud.image.create_image("staged", disk_format="raw", container_format="bare")
        self.cloud.image.stage_image(image, filename=str(self.disk))
        self.assertEqual(self.cloud.image.get_image(image).status, "uploading")
        self.cloud.image.import_image(image)
        self.assertEqual(self.cloud.image.get_image(image).status, "active")
        back = self.scratch / "staged"
        self.cloud.image.download_image(image, output=str(back), stream=True)
        self.assertEqual(back.read_bytes(), self.disk.read_bytes())

    def open_mirror(self):
        """Its address."""
        Mirror.disk = self.disk.read_bytes()
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Mirror)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"

    def test_an_import_goes_on_when_the_service_is_back(self):
        store = Cloud().start()
        self.addCleanup(store.remove)
        ringfort("settings", "set", "--data", store.data, "images.networks", "127.0.0.0/8")
        cloud = connect(store)
        image = cloud.image.create_image("patient", disk_format="raw", container_format="bare")
        Mirror.waiting = threading.Semaphore(0)
        cloud.image.import_image(image, method="web-download", uri=self.open_mirror() + "/slow")
        self.assertTrue(Mirror.waiting.acquire(timeout=60))
        store.kill()
        store.start()
        self.assertTrue(Mirror.waiting.acquire(timeout=60))
        store.stop()
        Mirror.waiting = None
        store.start()
        self.wait(cloud, image, "active")
        self.assertEqual(cloud.image.download_image(image).content, Mirror.disk)
        self.assertEqual([task.status for task in cloud.image.image_tasks(image)], ["success"])
        self.wait_for_nothing_left(store)

    def test_images_are_imported_from_the_web(self):
        address = self.open_mirror()
        image = self.cloud.image.create_image("mirrored", disk_format="raw", container_format="bare")

        def fetch(path):
            before = {task.id for task in self.cloud.image.image_tasks(image)}
            self.openstack("image", "import", "mirrored", "--method", "web-download", "--uri", address + path)
            for _ in range(300):
                tasks = [task for task in self.cloud.image.image_tasks(image) if task.id not in before]
                if tasks and tasks[0].status != "processing":
                    return tasks[0]
                time.sleep(0.1)
            self.fail("the import does not end")

        # What only the store can reach shows nothing to its users.
        self.assertIn("no public address", fetch("/old").message)
        ringfort("settings", "set", "--data", self.store.data, "images.networks", "127.0.0.0/8")
        for path, problem in (("/half", "broke off"), ("/none", "404")):
            self.assertIn(problem, fetch(path).message)
            self.wait(self.cloud, image, "queued")
        task = fetch("/old")
        self.assertEqual((task.status, task.message), ("success", ""))
        self.assertEqual(self.cloud.image.download_image(image).content, Mirror.disk)
        self.assertIn(task.id, self.openstack("image", "task", "list"))
        self.assertIn("success", self.openstack("image", "task", "show", task.id))
        for path in "/no-length", "/no-length-ranges":
            resumed = self.cloud.image.create_image(path, disk_format="raw", container_format="bare")
            self.cloud.image.import_image(resumed, method="web-download", uri=address + path)
            self.wait(self.cloud, resumed, "active")
            self.assertEqual(self.cloud.image.download_image(resumed).content, Mirror.disk)
        # Another region with the same tokens: this one, here.
        self.cloud.image.create_image("copied", disk_format="iso", container_format="bare")
        self.openstack(
            "image", "import", "copied", "--method", "glance-download", "--remote-region", "RegionOne", "--remote-image", image.id,
            # The client says nothing of the others without it.
            "--remote-service-interface", "public",
        )
        copied = self.cloud.image.find_image("copied")
        self.wait(self.cloud, copied, "active")
        self.assertEqual(self.cloud.image.get_image(copied).disk_format, "raw")
        self.assertEqual(self.cloud.image.download_image(copied).content, Mirror.disk)
        located = self.cloud.image.create_image("located", disk_format="raw", container_format="bare")
        self.cloud.image.add_image_location(located, address + "/old")
        self.wait(self.cloud, located, "active")
        self.assertEqual([location.url for location in self.cloud.image.image_locations(located)], [
            f"http://127.0.0.1:{self.store.cloud_port}/image/v2/images/{located.id}/file"
        ])

    def test_projects_have_limits(self):
        jane, project = self.user("limited")
        service = self.cloud.identity.find_service("glance")
        limit = self.cloud.identity.create_registered_limit(
            service_id=service.id, resource_name="image_size_total", default_limit=1000
        )
        self.addCleanup(self.cloud.identity.delete_registered_limit, limit)
        own = self.cloud.identity.create_limit(
            service_id=service.id, resource_name="image_size_total", project_id=project, resource_limit=5
        )
        self.addCleanup(self.cloud.identity.delete_limit, own)
        with self.assertRaises(exceptions.SDKException) as refused:
            jane.image.create_image("large", filename=str(self.disk), disk_format="raw", container_format="bare")
        self.assertIn("5242880", str(refused.exception))

    def test_disks_that_read_files_of_others_are_refused(self):
        overlay = self.scratch / "overlay"
        subprocess.run(
            ["qemu-img", "create", "-q", "-f", "qcow2", "-b", "/etc/passwd", "-F", "raw", "-u", overlay, "1M"], check=True
        )
        outside = self.scratch / "outside"
        option = f"data_file={self.scratch}/data,data_file_raw=on"
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", "-o", option, outside, "1M"], check=True)
        flat = self.convert("vmdk", "-o", "subformat=monolithicFlat")
        for path in (overlay, outside, flat):
            for disk_format in ("raw", "qcow2", "vmdk", "ami"):
                with self.subTest(path.name, disk_format=disk_format), self.assertRaises(exceptions.SDKException):
                    self.make(path, disk_format)
        # What is a disk image is not raw, whatever is in it.
        with self.assertRaises(exceptions.SDKException):
            self.make(self.convert("qcow2"), "raw")

    def test_projects_keep_to_themselves(self):
        jane, _ = self.user("jane")
        joe, project = self.user("joe")
        image = jane.image.create_image(
            "hers", filename=str(self.disk), disk_format="raw", container_format="bare", wait=True
        )
        with self.assertRaises(exceptions.NotFoundException):
            joe.image.get_image(image.id)
        with self.assertRaises(exceptions.ForbiddenException):
            jane.image.update_image(image, visibility="public")
        jane.image.add_member(image, member_id=project)
        self.assertNotIn(image.id, [found.id for found in joe.image.images()])
        joe.image.update_member(project, image, status="accepted")
        self.assertIn(image.id, [found.id for found in joe.image.images()])
        self.assertEqual(joe.image.download_image(image).content, self.disk.read_bytes())
        for change in (lambda: joe.image.delete_image(image, ignore_missing=False), lambda: joe.image.update_image(image, name="x")):
            with self.assertRaises(exceptions.ForbiddenException):
                change()
        jane.image.remove_member(project, image)
        with self.assertRaises(exceptions.NotFoundException):
            joe.image.get_image(image.id)

    # Faults

    def begin(self, store, cloud, size):
        """An image, and a connection that has sent half of its bytes."""
        image = cloud.image.create_image("half", disk_format="raw", container_format="bare")
        connection = http.client.HTTPConnection("127.0.0.1", store.cloud_port, timeout=30)
        connection.putrequest("PUT", f"/image/v2/images/{image.id}/file")
        for name, value in {
            "X-Auth-Token": cloud.auth_token, "Content-Type": "application/octet-stream", "Content-Length": str(size),
        }.items():
            connection.putheader(name, value)
        connection.endheaders()
        connection.send(bytes(size // 2))
        self.wait(cloud, image, "saving")
        return image, connection

    def wait(self, cloud, image, status):
        for _ in range(600):
            if cloud.image.get_image(image).status == status:
                return
            time.sleep(0.1)
        self.fail(f"the image is {cloud.image.get_image(image).status}, and not {status}")

    def wait_for_nothing_left(self, store):
        for _ in range(600):
            if store.count("images", "leftover") == 0:
                return
            time.sleep(0.1)
        self.fail("bytes that no image has are still in the store")

    def test_uploads_that_break_off_leave_nothing(self):
        image, connection = self.begin(self.store, self.cloud, 20 * MIB)
        connection.close()
        self.wait(self.cloud, image, "queued")
        self.wait_for_nothing_left(self.store)
        self.cloud.image.delete_image(image)

    def test_an_image_can_go_while_its_bytes_come(self):
        image, connection = self.begin(self.store, self.cloud, 20 * MIB)
        self.cloud.image.delete_image(image)
        connection.send(bytes(10 * MIB))
        self.assertEqual(connection.getresponse().status, 410)
        connection.close()
        self.wait_for_nothing_left(self.store)

    def test_a_killed_service_begins_anew(self):
        store = Cloud().start()
        self.addCleanup(store.remove)
        cloud = connect(store)
        whole = cloud.image.create_image("whole", filename=str(self.disk), disk_format="raw", container_format="bare")
        image, connection = self.begin(store, cloud, 20 * MIB)
        self.assertEqual(store.count("images", "leftover"), 1)
        store.kill()
        connection.close()
        store.start()
        self.wait(cloud, image, "queued")
        self.wait_for_nothing_left(store)
        self.assertEqual(cloud.image.download_image(whole).content, self.disk.read_bytes())


if __name__ == "__main__":
    unittest.main()
