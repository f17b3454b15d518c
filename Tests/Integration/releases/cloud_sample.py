"""One of each thing whose stored form has changed since 646bfce8, written through one machine of a `MachineCloud`."""

import contextlib
import datetime
import hashlib
import json

from harness.filled_cloud import known_bytes, policy
from harness.machine_cloud import aws_client
from harness.machine_site import BACKUP_TARGET
from harness.machines import wait_until
from harness.remotes import versioned
from harness.ringfort import BINARY, call
from harness.s3 import Bucket
from harness.uploads import PART, Upload
from harness.volume_export import Export
from releases.recording import describe_bucket, round_down

CODED_POLICY, ENCRYPTED_TYPE = "cold", "secret"
SHARD_ROWS = 50
# The fences of the index have room for 64 bytes.
LONG_PREFIX = "deep/" * 40


def prepare(cloud):
    """Returns a key pair for the administrator's project."""
    cloud.machines[0].ringfort("policy", "create", CODED_POLICY, "--erasure", "2+1")
    encrypted = cloud("POST", "/volume/v3/types", {"volume_type": {"name": ENCRYPTED_TYPE}})["volume_type"]["id"]
    cloud("POST", f"/volume/v3/types/{encrypted}/encryption", {"encryption": {"provider": "luks"}})
    cloud("PUT", f"/volume/v3/os-quota-sets/{cloud.project}", {"quota_set": {"volumes": 100}})
    (admin,) = cloud("GET", "/identity/v3/users?name=admin")["users"]
    path = f"/identity/v3/users/{admin['id']}/credentials/OS-EC2"
    pair = cloud("POST", path, {"tenant_id": cloud.project})["credential"]
    return pair["access"], pair["secret"]


class Sample:
    def __init__(self, name, cloud, keys, machine):
        self.name, self.cloud, self.keys, self.machine = name, cloud, keys, machine
        # The bytes of current objects by bucket and key, and the API's paths of resources.
        self.bodies, self.paths = {}, []
        self.write_objects()
        self.write_versions()
        self.write_credentials()
        self.write_volumes()
        self.write_resources()
        self.description = self.describe()

    # Requests to `self.machine`

    def api(self, method, path, body=None, **more):
        return self.cloud.request(method, path, body, origin=f"http://{self.machine.address}:5000", **more)

    def aws(self, service, *keys):
        return aws_client(service, self.machine.address, *(keys or self.keys))

    def swift(self, method, path, body=None, **headers):
        headers = {"X-Auth-Token": self.cloud.token} | headers
        response = call(8080, method, path, body, headers, host=self.machine.address)
        assert response.status < 300, (method, path, response)
        return response

    def make(self, path, kind, /, **fields):
        made = self.api("POST", path, {kind: fields}).json()[kind]["id"]
        self.paths.append(f"{path}/{made}")
        return made

    def make_available(self, kind, **fields):
        made = self.api("POST", f"/volume/v3/{kind}s", {kind: fields}).json()[kind]["id"]
        self.wait_until_available(kind, made)
        return made

    def wait_until_available(self, kind, item):
        def is_available():
            shown = self.api("GET", f"/volume/v3/{kind}s/{item}").json()[kind]
            assert not shown["status"].startswith("error"), (shown, self.api("GET", "/volume/v3/messages").json())
            return shown["status"] == "available"

        wait_until(is_available, f"{kind} {item} is available")

    @contextlib.contextmanager
    def export(self, volume):
        export = Export(self.machine.data, volume)
        export.prefix, export.binary = ("nsenter", "-t", str(self.machine.init), "-n", "-u"), self.machine.program
        try:
            yield export.start()
            assert export.stop() == 0, export.tail()
        finally:
            export.kill()

    def io(self, volume, verb):
        with self.export(volume) as export:
            failure = export.io(f"{verb} -P {self.pattern} 0 3M", f"{verb} -P {self.pattern + 1} 700M 4k", "flush")
        assert not failure, (self.name, self.machine.name, failure)

    # Writing

    def put(self, bucket, key, size=100, **options):
        self.bodies[bucket.name, key] = body = known_bytes(f"{bucket.name}/{key}", size)
        return bucket.put_object(Key=key, Body=body, **options)

    def write_objects(self):
        s3, account = self.aws("s3"), f"/v1/AUTH_{self.cloud.project}"
        plain, coded, sharded = (Bucket(s3, f"{self.name}-{kind}") for kind in ("plain", "coded", "sharded"))
        for step in plain.create_bucket, plain.delete_bucket, plain.create_bucket, sharded.create_bucket:
            step()
        for number in range(SHARD_ROWS + 10):
            self.put(sharded, f"{LONG_PREFIX}{number}")
        self.swift("PUT", f"{account}/{coded.name}", **{"X-Storage-Policy": CODED_POLICY})
        key = self.api("POST", "/key-manager/v1/keys", {"key": {"name": self.name}}).json()["key"]["id"]
        for bucket in plain, coded:
            self.put(bucket, "small", IfNoneMatch="*", Tagging="a=1", Metadata={"b": "2"})
            self.put(bucket, "medium", 100_000, ChecksumAlgorithm="SHA256")
            self.put(bucket, "large", 3 << 20)
            self.put(bucket, "sse-s3", 100_000, ServerSideEncryption="AES256")
            self.put(bucket, "sse-kms", ServerSideEncryption="aws:kms", SSEKMSKeyId=key)
            bucket.copy_object(Key="copy", CopySource=f"{bucket.name}/large")
            self.bodies[bucket.name, "copy"] = self.bodies[bucket.name, "large"]
        segments = json.dumps([{"path": f"/{plain.name}/{key}"} for key in ("large", "medium")])
        self.swift("PUT", f"{account}/{plain.name}/joined?multipart-manifest=put", segments)
        self.bodies[plain.name, "joined"] = self.bodies[plain.name, "large"] + self.bodies[plain.name, "medium"]
        self.open_upload = Upload(plain, "open")
        self.open_upload.send(1, known_bytes(self.name, PART))
        expiry = {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 90}}
        plain.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [expiry]})
        plain.put_bucket_policy(
            Policy=policy("s3:DeleteBucket", f"arn:aws:s3:::{plain.name}", Effect="Deny", Principal="*")
        )

    def write_versions(self):
        s3 = self.aws("s3")
        history, locked = versioned(s3, f"{self.name}-history"), Bucket(s3, f"{self.name}-locked")
        first = self.put(history, "page", 1)
        self.put(history, "page", 2, IfMatch=first["ETag"])
        history.put_object(Key="hidden", Body=b"hidden")
        history.delete_object(Key="hidden")
        self.put(history, "undeleted")
        history.delete_object(Key="undeleted", VersionId=history.delete_object(Key="undeleted")["VersionId"])
        history.put_bucket_versioning(VersioningConfiguration={"Status": "Suspended"})
        self.put(history, "page", 3)
        locked.create_bucket(ObjectLockEnabledForBucket=True)
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=2)
        self.put(locked, "contract", ObjectLockMode="COMPLIANCE", ObjectLockRetainUntilDate=until)

    def write_credentials(self):
        iam = self.aws("iam")
        user = iam.create_user(UserName=self.name)["User"]["Arn"]
        reading = policy("s3:GetObject", f"arn:aws:s3:::{self.name}-plain/*")
        iam.put_user_policy(UserName=self.name, PolicyName="read", PolicyDocument=reading)
        pair = iam.create_access_key(UserName=self.name)["AccessKey"]
        pair = pair["AccessKeyId"], pair["SecretAccessKey"]
        trust = policy("sts:AssumeRole", None, Principal={"AWS": user})
        role = iam.create_role(RoleName=self.name, AssumeRolePolicyDocument=trust)["Role"]["Arn"]
        iam.put_role_policy(RoleName=self.name, PolicyName="read", PolicyDocument=reading)
        made = self.aws("sts", *pair).assume_role(RoleArn=role, RoleSessionName="sample")["Credentials"]
        self.readers = pair, (made["AccessKeyId"], made["SecretAccessKey"], made["SessionToken"])
        self.machine.ringfort("user", "create", f"{self.name}:ann", "--key", "anns-long-key", "--role", ".admin")
        sign_in = {"X-Auth-User": f"{self.name}:ann", "X-Auth-Key": "anns-long-key"}

        def swift_token():
            return call(8080, "GET", "/auth/v1.0", headers=sign_in, host=self.machine.address).headers["X-Auth-Token"]

        self.swift_token = wait_until(swift_token, "the new user can sign in")
        token = {"identity": {"methods": ["token"], "token": {"id": self.cloud.token}}}
        scoped = token | {"scope": {"project": {"id": self.cloud.project}}}
        self.token = self.api("POST", "/identity/v3/auth/tokens", {"auth": scoped}).headers["X-Subject-Token"]

    def write_volumes(self):
        self.pattern = known_bytes(self.name, 1)[0] % 200 + 1
        self.volume = self.make_available("volume", size=1, name=self.name, volume_type=ENCRYPTED_TYPE)
        self.io(self.volume, "write")
        self.snapshot = self.make_available("snapshot", volume_id=self.volume)
        targets = ("local", BACKUP_TARGET)
        self.backups = [self.make_available("backup", volume_id=self.volume, container=one) for one in targets]
        self.paths += [f"/volume/v3/snapshots/{self.snapshot}", *(f"/volume/v3/backups/{one}" for one in self.backups)]

    def write_resources(self):
        network = self.make("/networking/v2.0/networks", "network", name=self.name)
        self.make("/networking/v2.0/subnets", "subnet", network_id=network, ip_version=4, cidr="192.168.9.0/24")
        self.make("/networking/v2.0/ports", "port", network_id=network)
        self.make("/identity/v3/projects", "project", name=self.name)
        image = self.api("POST", "/image/v2/images", {"disk_format": "raw", "container_format": "bare"}).json()["id"]
        binary = {"Content-Type": "application/octet-stream"}
        self.api("PUT", f"/image/v2/images/{image}/file", data=known_bytes(self.name), headers=binary)
        secret = {"payload": self.name, "payload_content_type": "text/plain"}
        secret = self.api("POST", "/key-manager/v1/secrets", secret).json()["secret_ref"].rpartition("/")[2]
        self.downloads = {
            f"/image/v2/images/{image}/file": known_bytes(self.name),
            f"/key-manager/v1/secrets/{secret}/payload": self.name.encode(),
        }

    # Reading

    def describe(self):
        s3 = self.aws("s3")
        found = {name: describe_bucket(Bucket(s3, name)) for name in {name for name, _ in self.bodies}}
        if str(self.machine.program) != str(BINARY):
            found = json.loads(json.dumps(found), object_hook=round_down)
        for path in self.paths:
            (found[path],) = self.api("GET", path, headers={"X-Auth-Token": self.token}).json().values()
            found[path].pop("links", None)
        return found

    def check(self, test, machine):
        """Another machine, or another program, finds everything as it was written."""
        self.machine = machine
        s3 = self.aws("s3")
        for (bucket, key), body in self.bodies.items():
            found = s3.get_object(Bucket=bucket, Key=key)["Body"].read()
            test.assertEqual(hashlib.sha256(found).digest(), hashlib.sha256(body).digest(), (bucket, key))
        for name, found in self.describe().items():
            test.assertEqual(found, self.description[name], f"{name} through {machine.name}")
        for keys in self.readers:
            self.aws("s3", *keys).head_object(Bucket=f"{self.name}-plain", Key="small")
        self.swift("HEAD", f"/v1/AUTH_{self.name}", **{"X-Auth-Token": self.swift_token})
        for path, body in self.downloads.items():
            test.assertEqual(self.api("GET", path).content, body, path)
        self.io(self.volume, "read")

    def use(self, machine):
        """Completes the open upload, and makes volumes of the snapshot and the backups."""
        self.machine = machine
        self.open_upload.bucket = plain = Bucket(self.aws("s3"), f"{self.name}-plain")
        self.open_upload.send(2, b"end")
        self.open_upload.complete()
        self.bodies[plain.name, "open"] = known_bytes(self.name, PART) + b"end"
        volumes = [self.make_available("volume", snapshot_id=self.snapshot)]
        for backup in self.backups:
            volumes.append(
                self.api("POST", f"/volume/v3/backups/{backup}/restore", {"restore": {}}).json()["restore"]["volume_id"]
            )
            self.wait_until_available("volume", volumes[-1])
            self.wait_until_available("backup", backup)
        for volume in volumes:
            self.io(volume, "read")
        self.description = self.describe()
