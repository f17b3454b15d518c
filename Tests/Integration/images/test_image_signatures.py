"""An image's signature is verified with a certificate in the key manager."""
# run.py: level=ci part=cloud

import base64
import datetime
import json
import uuid

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa
from harness.cloud import AdminTestCase
from harness.ringfort import call

DATA = bytes(range(256)) * 9000
RSA_KEY, EC_KEY = rsa.generate_private_key(65537, 2048), ec.generate_private_key(ec.SECP384R1())
PSS = padding.PSS(padding.MGF1(hashes.SHA256()), padding.PSS.MAX_LENGTH)


class SignatureTests(AdminTestCase):
    def ask(self, method, path, body=None, kind="application/json"):
        data = body if isinstance(body, bytes) else json.dumps(body) if body else None
        return call(self.store.cloud_port, method, path, data, {"X-Auth-Token": self.admin, "Content-Type": kind})

    def certificate(self, key, days=1, encoding=serialization.Encoding.PEM):
        name, now = x509.Name.from_rfc4514_string("CN=signer"), datetime.datetime.now(datetime.UTC)
        builder = x509.CertificateBuilder(name, name, key.public_key(), 1)
        builder = builder.not_valid_before(now - datetime.timedelta(9)).not_valid_after(now + datetime.timedelta(days))
        secret = {"payload": base64.b64encode(builder.sign(key, hashes.SHA256()).public_bytes(encoding)).decode()}
        secret |= {"payload_content_type": "application/octet-stream", "payload_content_encoding": "base64"}
        stored = self.ask("POST", "/key-manager/v1/secrets", secret | {"secret_type": "certificate"})
        return json.loads(stored.body)["secret_ref"].rsplit("/", 1)[1]

    def upload(self, properties, data=DATA, end="file"):
        """The image's path, the response and its status afterwards."""
        given = {"img_signature" + name: value for name, value in properties.items() if value}
        image = self.ask("POST", "/image/v2/images", {"disk_format": "raw", "container_format": "bare", **given})
        path = "/image/v2/images/" + json.loads(image.body)["id"]
        response = self.ask("PUT", f"{path}/{end}", data, "application/octet-stream")
        return path, response, json.loads(self.ask("GET", path).body)["status"]

    def signed(self):
        signature = base64.b64encode(RSA_KEY.sign(DATA, PSS, hashes.SHA256())).decode()
        return {
            "": signature,
            "_hash_method": "SHA-256",
            "_key_type": "RSA-PSS",
            "_certificate_uuid": self.certificate(RSA_KEY),
        }

    def test_a_true_signature_passes_and_cannot_be_replaced(self):
        elliptic = {"": base64.b64encode(EC_KEY.sign(DATA, ec.ECDSA(hashes.SHA384()))).decode()}
        elliptic |= {"_hash_method": "SHA-384", "_key_type": "ECC_SECP384R1"}
        elliptic["_certificate_uuid"] = self.certificate(EC_KEY, encoding=serialization.Encoding.DER)
        for properties in (self.signed(), elliptic):
            path, response, status = self.upload(properties)
            self.assertEqual((response.status, status), (204, "active"), response.body)
        patch = [{"op": "add", "path": "/img_signature", "value": "AAAA"}]
        self.assertEqual(self.ask("PATCH", path, patch, "application/openstack-images-v2.1-json-patch").status, 403)

    def test_other_data_fails_the_upload(self):
        for end in ("file", "stage"):
            _, response, status = self.upload(self.signed(), DATA[:-1] + b"!", end)
            self.assertEqual((response.status, status), (400, "queued"))
            self.assertIn(b"does not match", response.body)

    def test_unusable_properties_fail_the_upload(self):
        changes = {
            "is missing": {"_key_type": None},
            "not in Base64": {"": "?"},
            "hash method": {"_hash_method": "MD5"},
            "given key type": {"_key_type": "DSA"},
            "not a UUID": {"_certificate_uuid": "../secrets"},
            "no certificate": {"_certificate_uuid": str(uuid.uuid4())},
            "expired": {"_certificate_uuid": self.certificate(RSA_KEY, days=-1)},
        }
        for reason, change in changes.items():
            _, response, status = self.upload(self.signed() | change, b"data")
            self.assertEqual((response.status, status), (400, "queued"), reason)
            self.assertIn(reason.encode(), response.body)
