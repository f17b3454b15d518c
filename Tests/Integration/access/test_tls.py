"""Clients that speak TLS with the proxies: with the cluster's own authority, with certificates from elsewhere, and what happens without."""
# run.py: level=ci part=store

import filecmp
import json
import os
import random
import socket
import ssl
import subprocess
import time
import urllib.request
from unittest import mock

import boto3
import botocore.config

from harness.ringfort import CLIENT, call, ringfort
from harness.s3 import connect, environment
from harness.nodes import JoinTestCase
from harness.waiting import eventually

# The server looks for another certificate every 10 s.
RENEWAL_SECONDS = 25
LARGE = (20 << 20) + 7


def trusting(authority):
    """A client's TLS with as many checks as there are, which new versions of Python make by themselves."""
    context = ssl.create_default_context(cafile=authority)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    return context


def shown(port, context, host="localhost"):
    """The certificate that a server shows: its subject, names and end."""
    with socket.create_connection(("127.0.0.1", port), 10) as plain:
        with context.wrap_socket(plain, server_hostname=host) as encrypted:
            return encrypted.getpeercert()


class OwnAuthorityTests(JoinTestCase):
    options = ["--tls"]

    @property
    def authority(self):
        return self.nodes[0].data / "ca.pem"

    def facts(self):
        return self.nodes[0].credentials()

    def run_tool(self, *command):
        own = {**environment(self.nodes[0]), **self.facts(), "HOME": str(self.scratch)}
        done = subprocess.run(list(map(str, command)), env=own, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, f"{command}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
        return done.stdout

    def test_clients_need_nothing_but_credentials_env(self):
        facts = self.facts()
        self.assertTrue(facts["ST_AUTH"].startswith(f"https://127.0.0.1:{self.nodes[0].port}/"), facts)
        self.assertEqual({facts["OS_CACERT"], facts["AWS_CA_BUNDLE"]}, {str(self.authority.resolve())})
        large, back = self.scratch / "large", self.scratch / "back"
        large.write_bytes(random.Random(5).randbytes(LARGE))
        self.run_tool(CLIENT, "upload", "demo", large, "--object-name", "large", "--segment-size", 5 << 20)
        self.run_tool(CLIENT, "download", "demo", "large", "-o", back)
        self.assertTrue(filecmp.cmp(large, back, shallow=False))
        back.unlink()
        self.run_tool(CLIENT.parent / "aws", "s3", "cp", large, "s3://demo/again")
        self.run_tool(CLIENT.parent / "aws", "s3", "cp", "s3://demo/again", back)
        self.assertTrue(filecmp.cmp(large, back, shallow=False))
        # It can't do with the variable, and has an option.
        self.run_tool("env", "-u", "AWS_CA_BUNDLE", "rclone", "--ca-cert", self.authority, "--config", self.scratch / "rclone.conf",
                      "--s3-provider", "Other", "--s3-env-auth", "--s3-endpoint", facts["AWS_ENDPOINT_URL"],
                      "copyto", ":s3:demo/again", self.scratch / "third")  # fmt: skip
        self.assertTrue(filecmp.cmp(large, self.scratch / "third", shallow=False))

    def test_cached_bodies_reach_quick_and_slow_clients(self):
        facts, body = self.facts(), random.Random(6).randbytes(LARGE)
        s3 = boto3.client(
            "s3",
            endpoint_url=facts["AWS_ENDPOINT_URL"],
            aws_access_key_id=facts["AWS_ACCESS_KEY_ID"],
            aws_secret_access_key=facts["AWS_SECRET_ACCESS_KEY"],
            region_name="us-east-1",
            verify=str(self.authority),
            config=botocore.config.Config(retries={"total_max_attempts": 1}),
        )
        s3.create_bucket(Bucket="cached")
        for key, encryption in (("plain", {}), ("encrypted", {"ServerSideEncryption": "AES256"})):
            s3.put_object(Bucket="cached", Key=key, Body=body, **encryption)
            # The first read fills the page cache, and later ones are encrypted from there.
            for start, pause in ((0, 0), (0, 0), (0, 0.3), (700_001, 0)):
                stream = s3.get_object(Bucket="cached", Key=key, Range=f"bytes={start}-")["Body"]
                time.sleep(pause)
                self.assertTrue(stream.read() == body[start:], (key, start, pause))

    def test_urls_say_how_they_are_reached(self):
        facts = self.facts()
        request = urllib.request.Request(
            facts["ST_AUTH"], headers={"X-Auth-User": facts["ST_USER"], "X-Auth-Key": facts["ST_KEY"]}
        )
        with urllib.request.urlopen(request, context=trusting(self.authority)) as answer:
            self.assertEqual(answer.headers["X-Storage-Url"], facts["OS_STORAGE_URL"])
        s3 = connect(self.nodes[0])
        self.addCleanup(s3.close)
        s3.create_bucket(Bucket="secure")
        condition = {"Bool": {"aws:SecureTransport": "false"}}
        statement = {"Effect": "Deny", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::secure/*"}
        policy = {"Version": "2012-10-17", "Statement": [{**statement, "Condition": condition}]}
        s3.put_bucket_policy(Bucket="secure", Policy=json.dumps(policy))
        upload = s3.create_multipart_upload(Bucket="secure", Key="k")["UploadId"]
        part = s3.upload_part(Bucket="secure", Key="k", UploadId=upload, PartNumber=1, Body=b"x")
        parts = {"Parts": [{"PartNumber": 1, "ETag": part["ETag"]}]}
        done = s3.complete_multipart_upload(Bucket="secure", Key="k", UploadId=upload, MultipartUpload=parts)
        self.assertEqual(done["Location"], f"{facts['AWS_ENDPOINT_URL']}/secure/k")
        self.assertEqual(s3.get_object(Bucket="secure", Key="k")["Body"].read(), b"x")

    def test_the_certificate_is_for_this_server_only(self):
        port, context = self.nodes[0].port, trusting(self.authority)
        names = shown(port, context)["subjectAltName"]
        self.assertIn(("IP Address", "127.0.0.1"), names)
        self.assertIn(("DNS", "localhost"), names)
        with self.assertRaises(ssl.SSLCertVerificationError):
            shown(port, context, "bank.example.com")
        with self.assertRaises(ssl.SSLCertVerificationError):
            shown(port, ssl.create_default_context())
        # Buckets in the names of hosts: a new certificate has them.
        ringfort("settings", "set", "--data", self.nodes[0].data, "s3.domains", "s3.example.com")
        eventually(
            lambda: ("DNS", "*.s3.example.com") in shown(port, context)["subjectAltName"], "a new one", RENEWAL_SECONDS
        )
        shown(port, context, "photos.s3.example.com")

    def test_who_does_not_speak_tls_is_told(self):
        port = self.nodes[0].port
        answer = call(port, "GET", "/healthcheck")
        self.assertEqual((answer.status, answer.body), (400, b"This port speaks TLS: begin the URL with https.\n"))
        old = trusting(self.authority)
        with self.assertRaises((ssl.SSLError, ValueError)):
            old.minimum_version = old.maximum_version = ssl.TLSVersion.TLSv1_1
            shown(port, old)
        second = trusting(self.authority)
        second.maximum_version = ssl.TLSVersion.TLSv1_2
        shown(port, second)
        # Half a handshake, no handshake, and one that ends in nonsense: others don't notice.
        idle = [socket.create_connection(("127.0.0.1", port)) for _ in range(50)]
        for number, connection in enumerate(idle):
            self.addCleanup(connection.close)
            connection.send([b"", b"\x16", b"\x16\x03\x01\x02\x00\x01\x00", b"\x16" + bytes(600)][number % 4])
        url = f"https://127.0.0.1:{port}/healthcheck"
        self.assertEqual(urllib.request.urlopen(url, context=trusting(self.authority), timeout=5).read(), b"OK")

    def test_all_nodes_have_the_same_authority(self):
        first = self.nodes[0]
        token = first.token()
        second = self.node("two")
        second.arguments = ["join", f"https://127.0.0.1:{first.port}", "--token", token, "--name", "two", "--tls"]
        second.arguments += [str(option) for option in second.places]
        second.start()
        self.nodes.append(second)
        shown(second.port, trusting(self.authority))
        shown(first.port, trusting(second.data / "ca.pem"))
        self.assertIn("https://", second.credentials()["ST_AUTH"])

    def test_it_stays_until_it_is_taken_back(self):
        first = self.nodes[0]
        first.stop()
        first.again("up")
        shown(first.port, trusting(self.authority))
        first.stop()
        first.again("up", "--no-tls")
        self.assertEqual(call(first.port, "GET", "/healthcheck").status, 200)
        self.assertNotIn("OS_CACERT", self.facts())
        self.assertTrue(self.facts()["ST_AUTH"].startswith("http://"))


class CertificateTests(JoinTestCase):
    """Certificates from elsewhere, which others renew."""

    def prepare(self, first):
        self.options = ["--tls-cert", "server.pem"]
        # A node passes the authorities in this variable on to its clients.
        self.enterContext(mock.patch.dict(os.environ))
        os.environ.pop("SSL_CERT_FILE", None)
        os.chdir(self.scratch)
        self.addCleanup(os.chdir, os.path.dirname(os.path.abspath(__file__)))
        self.make("old.example.com")

    def make(self, host, certificate="server.pem"):
        """One that vouches for itself, with its key in the same file; as renewal tools do it, in one step."""
        subprocess.run(
            ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "9",
             "-subj", "/CN=" + host, "-addext", "subjectAltName=DNS:" + host, "-keyout", "key.new", "-out", "cert.new"],
            check=True, capture_output=True, cwd=self.scratch)  # fmt: skip
        (self.scratch / f"{host}.pem").write_bytes((self.scratch / "cert.new").read_bytes())
        (self.scratch / "both").write_bytes((self.scratch / "cert.new").read_bytes() + (self.scratch / "key.new").read_bytes())
        (self.scratch / "both").rename(self.scratch / certificate)

    def test_a_renewed_certificate_is_shown_without_a_restart(self):
        first = self.nodes[0]
        old, new = trusting(self.scratch / "old.example.com.pem"), None
        shown(first.port, old, "old.example.com")
        self.assertNotIn("OS_CACERT", first.credentials())
        with socket.create_connection(("127.0.0.1", first.port), 10) as plain:
            with old.wrap_socket(plain, server_hostname="old.example.com") as kept:
                (self.scratch / "server.pem").write_text("nonsense")
                eventually(lambda: "keeping the old one" in first.log.read_text(), "it is told", RENEWAL_SECONDS)
                shown(first.port, old, "old.example.com")
                self.make("new.example.com")
                new = trusting(self.scratch / "new.example.com.pem")

                def is_new():
                    try:
                        return shown(first.port, new, "new.example.com")
                    except ssl.SSLCertVerificationError:
                        return None

                eventually(is_new, "the new certificate is shown", RENEWAL_SECONDS)
                # Who is connected goes on.
                kept.sendall(b"GET /healthcheck HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
                answer = b""
                while more := kept.recv(1 << 16):
                    answer += more
                self.assertTrue(answer.startswith(b"HTTP/1.1 200 OK"), answer)

    def test_a_start_without_a_sound_certificate_fails(self):
        first = self.nodes[0]
        first.stop()
        for path, text, reason in [
            ("nowhere.pem", None, "there is no .*/nowhere.pem"),
            ("empty.pem", "", "there is no certificate in it"),
            ("key.new", None, "there is no certificate in it"),
        ]:
            if text is not None:
                (self.scratch / path).write_text(text)
            done = ringfort("up", "--data", first.data, "--tls-cert", path, check=False)
            self.assertEqual(done.returncode, 1, done)
            self.assertRegex(done.stderr, reason)
        self.assertEqual(ringfort("up", "--data", first.data, "--tls-key", "x", check=False).returncode, 64)
        # What failed is not remembered.
        first.again("up")
        shown(first.port, trusting(self.scratch / "old.example.com.pem"), "old.example.com")
