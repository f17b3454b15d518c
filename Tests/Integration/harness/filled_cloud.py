"""A cloud on data disks of its own, with simulated guests, that gets a resource of every kind."""

import base64
import json
import random
import time
import urllib.parse

import boto3
from oauthlib import oauth1

from harness.compute_api import ComputeAPI, ComputeCloud
from harness.database_api import TABLES, Agents, DatabaseAPI
from harness.metering_api import MeteringAPI, Receiver
from harness.network_api import NetworkAPI, address_of
from harness.remotes import ONCE, Site, add_remote, replicate, rule, versioned
from harness.ringfort import call, ringfort
from harness.s3 import Bucket
from harness.stack_api import Stack, resource, template
from harness.uploads import PART, Upload
from harness.waiting import eventually

CUSTOMER_KEYS = {"customer": {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": "k" * 32}}
PUBLIC = {"router__external": True, "provider__network_type": "flat", "provider__physical_network": "external"}


def known_bytes(name, size=1 << 18):
    return random.Random(name).randbytes(size)


def policy(action, target="*", **more):
    statement = {"Effect": "Allow", "Action": action, **({"Resource": target} if target else {}), **more}
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


class DiskCloud(ComputeCloud):
    """Has what the manual asks for before a recovery: the storage policies and the external network."""

    def __init__(self, add_cleanup):
        super().__init__()
        add_cleanup(self.remove)
        self.options = [*self.arguments, "--replicate-every", "2"]
        self.disks = [self.scratch / f"disk-{name}" for name in "abc"]
        self.start_on_disks()
        self.run("policy", "create", "cold", "--erasure", "2+1")
        networks = NetworkAPI(self, self.cloud_port)
        self.public = networks.create("network", name="public", **PUBLIC)["id"]
        networks.subnet("203.0.113.0/24", self.public, name="public")

    def start_on_disks(self, *options):
        devices = [word for disk in self.disks for word in ("--device", disk)]
        self.arguments = [str(word) for word in (*self.options, *devices, *options)]
        self.start()

        def signs_in():
            try:
                return isinstance(self.token(), str)
            except ConnectionError:
                return False

        eventually(signs_in, "the services have started")

    def run(self, *words, **options):
        return ringfort(*words, "--data", self.data, timeout=300, **options)

    def command(self, *words):
        return json.loads(self.run(*words, "--json").stdout)

    def api(self, kind=ComputeAPI):
        """As the user `shop`, who is an administrator in the project `shop`."""
        return kind(self, self.cloud_port, "shop", "secret", "shop")

    def aws(self, service, access, secret):
        keys = {"aws_access_key_id": access, "aws_secret_access_key": secret}
        url = f"http://127.0.0.1:{self.port}"
        return boto3.client(service, endpoint_url=url, region_name="us-east-1", config=ONCE, **keys)


class Filling:
    """Fills `cloud`. Its backups and replicas go to `site`. `volumes` has the first bytes of volumes by their ids."""

    def __init__(self, cloud, add_cleanup):
        self.cloud, self.site, self.webhook = cloud, Site(add_cleanup), Receiver()
        add_cleanup(self.webhook.__exit__)
        add_cleanup(Agents(cloud).close)
        ComputeAPI(cloud, cloud.cloud_port).make_user("shop", "admin")
        self.api, self.networks, self.volumes = cloud.api(), cloud.api(NetworkAPI), {}
        self.project, self.user = self.api.project, self.api("GET", "/identity/v3/users?name=shop")["users"][0]["id"]
        self.fill_store()
        self.fill_identity()
        self.fill_iam()
        self.fill_secrets()
        self.fill_buckets()
        self.fill_images()
        self.fill_networks()
        self.fill_balancers()
        self.fill_volumes()
        self.fill_servers()
        self.fill_databases()
        self.fill_metering()
        document = template(
            {"net": resource("Neutron::Net", name="stacked") | {"metadata": {"team": "web"}}},
            {"name": {"get_file": "name"}},
        )
        self.stack = Stack(self.api, "site").create(document, files={"name": "site"})

    def make(self, path, kind, /, method="POST", **fields):
        return self.api(method, path, {kind: fields})[kind].get("id")

    def fill_store(self):
        cloud, site = self.cloud, self.site
        site.s3.create_bucket(Bucket="vault")
        (site.scratch / "secret").write_text(site.secret)
        (site.scratch / "policy").write_text(policy("s3:*"))
        self.target = ("--s3", f"http://127.0.0.1:{site.port}", "--bucket", "vault", "--user", site.access_key)
        self.target += ("--secret-key-file", site.scratch / "secret", "--key-file", site.scratch / "key")
        add_remote(cloud, "peer", site, "--account", self.project)
        for words in (
            ("volume", "backup-target", "add", "offsite", *self.target, "--default"),
            ("user", "create", "photos:ann", "--key", "anns-key", "--role", ".admin"),
            ("user", "create", "photos:leaver", "--key", "leavers-key", "--role", ".admin"),
            ("user", "policy", "set", "photos:ann", "all", site.scratch / "policy"),
            ("key", "create", "photos:ann"),
            ("limit", "set", "account", "photos", "--requests-per-second", "500"),
            ("quota", "set", "account", "photos", "--max-objects", "9"),
            ("settings", "set", "audit.days", "77"),
            ("settings", "set", "notifications.targets", f"hook={self.webhook.url}"),
            ("alert", "create", "chat", "--webhook", self.webhook.url),
            ("identity", "passwords", "--lock-after", "50"),
        ):
            cloud.run(*words)

    def fill_identity(self):
        def make(path, kind, method="POST", **fields):
            return self.make(f"/identity/v3/{path}", kind, method, **fields)

        def put(path, body=None):
            return self.api("PUT", f"/identity/v3/{path}", body)

        project, user = self.project, self.user
        self.domain = make("domains", "domain", name="partners")
        put(f"domains/{self.domain}/config", {"config": {"identity": {"driver": "sql"}}})
        self.leaver = make("users", "user", name="leaver", password="secret")
        self.group, self.role = make("groups", "group", name="staff"), make("roles", "role", name="auditor")
        put(f"roles/{self.role}/implies/{make('roles', 'role', name='visitor')}")
        put(f"projects/{project}/tags/kept")
        for member in user, self.leaver:
            put(f"groups/{self.group}/users/{member}")
        for actor in f"users/{user}", f"groups/{self.group}":
            for target in f"projects/{project}", f"domains/{self.domain}":
                put(f"{target}/{actor}/roles/{self.role}")
                put(f"OS-INHERIT/{target}/{actor}/roles/{self.role}/inherited_to_projects")
            put(f"system/{actor}/roles/{self.role}")
        make("regions", "region", id="west")
        service = make("services", "service", type="dns", name="designate")
        endpoint = make("endpoints", "endpoint", service_id=service, interface="public", url="https://dns.example")
        put(f"OS-EP-FILTER/projects/{project}/endpoints/{endpoint}")
        group = make("OS-EP-FILTER/endpoint_groups", "endpoint_group", name="dns", filters={"service_id": service})
        put(f"OS-EP-FILTER/endpoint_groups/{group}/projects/{project}")
        put(f"policies/{make('policies', 'policy', blob='{}', type='json')}/OS-ENDPOINT-POLICY/endpoints/{endpoint}")
        limit = {"service_id": service, "resource_name": "zones"}
        self.api("POST", "/identity/v3/registered_limits", {"registered_limits": [limit | {"default_limit": 3}]})
        self.api("POST", "/identity/v3/limits", {"limits": [limit | {"project_id": project, "resource_limit": 5}]})
        rules = [{"local": [{"user": {"name": "{0}"}}], "remote": [{"type": "sub"}]}]
        make("OS-FEDERATION/mappings/staff", "mapping", "PUT", rules=rules)
        make("OS-FEDERATION/identity_providers/corporate", "identity_provider", "PUT", enabled=True)
        make("OS-FEDERATION/identity_providers/corporate/protocols/openid", "protocol", "PUT", mapping_id="staff")
        urls = {"auth_url": "https://other.example/auth", "sp_url": "https://other.example/sp"}
        make("OS-FEDERATION/service_providers/other", "service_provider", "PUT", **urls)
        trust = {"trustor_user_id": user, "trustee_user_id": self.leaver, "impersonation": False}
        make("OS-TRUST/trusts", "trust", project_id=project, roles=[{"id": self.role}], **trust)
        access = [{"service": "compute", "method": "GET", "path": "/v2.1/servers"}]
        make(f"users/{user}/application_credentials", "application_credential", name="robot", access_rules=access)
        pair = self.api("POST", f"/identity/v3/users/{user}/credentials/OS-EC2", {"tenant_id": project})["credential"]
        self.keys = pair["access"], pair["secret"]
        self.authorize_consumer()

    def authorize_consumer(self):
        def fetch(kind, **secrets):
            path, port = f"/identity/v3/OS-OAUTH1/{kind}", self.cloud.cloud_port
            signer = oauth1.Client(consumer["id"], consumer["secret"], **secrets)
            headers = signer.sign(f"http://127.0.0.1:{port}{path}", "POST")[1] | {"Requested-Project-Id": self.project}
            return dict(urllib.parse.parse_qsl(call(port, "POST", path, b"", headers).body.decode()))

        consumer = self.api("POST", "/identity/v3/OS-OAUTH1/consumers", {"consumer": {}})["consumer"]
        request = fetch("request_token")
        key, secret = request["oauth_token"], request["oauth_token_secret"]
        token = self.api("PUT", f"/identity/v3/OS-OAUTH1/authorize/{key}", {"roles": [{"id": self.role}]})["token"]
        fetch("access_token", resource_owner_key=key, resource_owner_secret=secret, verifier=token["oauth_verifier"])

    def fill_iam(self):
        iam = self.cloud.aws("iam", *self.keys)
        self.policy = iam.create_policy(PolicyName="read", PolicyDocument=policy("s3:Get*"))["Policy"]["Arn"]
        trust = policy("sts:AssumeRole", None, Principal={"AWS": f"arn:aws:iam::{self.project}:root"})
        iam.create_user(UserName="shipper")
        iam.create_role(RoleName="courier", AssumeRolePolicyDocument=trust)
        iam.create_group(GroupName="depot")
        iam.add_user_to_group(GroupName="depot", UserName="shipper")
        for kind, name in ("User", "shipper"), ("Role", "courier"), ("Group", "depot"):
            named = {f"{kind}Name": name}
            getattr(iam, f"attach_{kind.lower()}_policy")(PolicyArn=self.policy, **named)
            getattr(iam, f"put_{kind.lower()}_policy")(PolicyName="own", PolicyDocument=policy("s3:List*"), **named)
        pairs = [iam.create_access_key(UserName="shipper")["AccessKey"] for _ in range(2)]
        self.shipper, self.leaked = ((pair["AccessKeyId"], pair["SecretAccessKey"]) for pair in pairs)
        iam.create_open_id_connect_provider(Url="https://login.example", ClientIDList=["cloud"])

    def fill_secrets(self):
        api, base = self.api, "/key-manager/v1"
        reference = self.networks.store_secret(b"swordfish")
        made = api("POST", f"{base}/containers", {"type": "generic", "secret_refs": [{"secret_ref": reference}]})
        secret, container = (base + one.split(base)[1] for one in (reference, made["container_ref"]))
        for path in secret, container:
            api("PUT", f"{path}/acl", {"read": {"users": [self.leaver], "project-access": True}})
        api("PUT", f"{secret}/metadata", {"metadata": {"team": "web"}})
        api("POST", f"{secret}/consumers", {"service": "image", "resource_type": "image", "resource_id": "base"})
        api("POST", f"{container}/consumers", {"name": "shop", "URL": "https://shop.example"})
        api("PUT", f"{base}/project-quotas/{self.project}", {"project_quotas": {"secrets": 33}})

    def fill_buckets(self):
        """`lonely` has no replica."""
        s3, token = self.cloud.aws("s3", *self.keys), {"X-Auth-Token": self.api.token}
        for path, headers in (
            ("", {"X-Account-Meta-Temp-URL-Key": "key"}),
            ("/coded", {"X-Storage-Policy": "cold", "X-Container-Meta-Team": "web", "X-Container-Read": "photos:ann"}),
        ):
            response = call(
                self.cloud.port, "PUT" if path else "POST", f"/v1/AUTH_{self.project}{path}", b"", token | headers
            )
            assert response.status < 300, response
        s3.create_bucket(Bucket="lonely")
        s3.put_object(Bucket="lonely", Key="only", Body=b"copy")
        s3.create_bucket(Bucket="reports")
        for client in s3, self.site.s3:
            client.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        albums, coded, locked = versioned(s3, "albums"), Bucket(s3, "coded"), Bucket(s3, "locked")
        coded.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        for bucket in albums, coded:
            versioned(self.site.s3, bucket.name)
        encrypted = {"SourceSelectionCriteria": {"SseKmsEncryptedObjects": {"Status": "Enabled"}}}
        for bucket in albums, coded, locked:
            replicate(bucket, rule("peer", bucket.name, ExistingObjectReplication={"Status": "Enabled"}, **encrypted))
        retention = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 30}}
        locked.put_object_lock_configuration(
            ObjectLockConfiguration={"ObjectLockEnabled": "Enabled", "Rule": retention}
        )
        locked.put_object(Key="contract", Body=b"signed", ObjectLockLegalHoldStatus="ON")
        albums.put_object(Key="cat", Body=b"1", Tagging="k=v", Metadata={"a": "1"}, ContentType="image/png")
        albums.delete_object(Key="cat")
        albums.put_object(Key="cat", Body=b"2")
        for bucket in albums, coded:
            for key, options in (
                ("plain", {}),
                ("managed", {"ServerSideEncryption": "AES256"}),
                ("pay", {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": self.key("payroll")}),
                ("old", {"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": self.key("archive")}),
                ("customer", CUSTOMER_KEYS["customer"]),
            ):
                bucket.put_object(Key=key, Body=known_bytes(key), **options)
        upload = Upload(coded, "parts")
        upload.send(1, known_bytes("parts", PART))
        upload.send(2, b"end")
        upload.complete()
        Upload(Bucket(s3, "lonely"), "unfinished").send(1, b"begun")
        self.configure(albums, Bucket(s3, "reports"), Bucket(s3, "lonely"))

    def key(self, name):
        keys = {one["name"]: one["id"] for one in self.api("GET", "/key-manager/v1/keys")["keys"]}
        return keys.get(name) or self.api("POST", "/key-manager/v1/keys", {"key": {"name": name}})["key"]["id"]

    def configure(self, bucket, reports, quiet):
        """`quiet` gets the settings that would write objects for each request to `bucket`."""
        arn = f"arn:aws:s3:::{bucket.name}/*"
        bucket.put_bucket_tagging(Tagging={"TagSet": [{"Key": "team", "Value": "web"}]})
        bucket.put_bucket_policy(Policy=policy("s3:DeleteObjectVersion", arn, Effect="Deny", Principal="*"))
        bucket.put_bucket_cors(CORSConfiguration={"CORSRules": [{"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}]})
        expiry = {"ID": "old", "Status": "Enabled", "Filter": {"Prefix": "tmp/"}, "Expiration": {"Days": 90}}
        bucket.put_bucket_lifecycle_configuration(LifecycleConfiguration={"Rules": [expiry]})
        default = {
            "ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": self.key("payroll")}
        }
        bucket.put_bucket_encryption(ServerSideEncryptionConfiguration={"Rules": [default]})
        bucket.put_bucket_website(WebsiteConfiguration={"IndexDocument": {"Suffix": "index.html"}})
        bucket.put_bucket_request_payment(RequestPaymentConfiguration={"Payer": "Requester"})
        bucket.put_bucket_ownership_controls(OwnershipControls={"Rules": [{"ObjectOwnership": "BucketOwnerPreferred"}]})
        bucket.put_public_access_block(PublicAccessBlockConfiguration={"BlockPublicAcls": True})
        topic = {"TopicArn": "arn:aws:sns:us-east-1:shop:hook", "Events": ["s3:ObjectRemoved:*"]}
        bucket.put_bucket_notification_configuration(NotificationConfiguration={"TopicConfigurations": [topic]})
        destination = {"S3BucketDestination": {"Bucket": f"arn:aws:s3:::{reports.name}", "Format": "CSV"}}
        inventory = {"Id": "weekly", "IsEnabled": False, "IncludedObjectVersions": "All", "Destination": destination}
        inventory["Schedule"] = {"Frequency": "Weekly"}
        bucket.put_bucket_inventory_configuration(Id="weekly", InventoryConfiguration=inventory)
        reports.put_bucket_acl(ACL="log-delivery-write")
        logging = {"TargetBucket": reports.name, "TargetPrefix": "logs/"}
        quiet.put_bucket_logging(BucketLoggingStatus={"LoggingEnabled": logging})
        self.cloud.run("quota", "set", "bucket", f"{self.project}/{bucket.name}", "--max-objects", "99")
        self.cloud.run("limit", "set", "bucket", f"{self.project}/{bucket.name}", "--requests-per-second", "5000")

    def fill_images(self):
        api, namespace = self.api, "/image/v2/metadefs/namespaces"
        self.image = api.public_image(known_bytes("base"), name="base", tags=["kept"], team="web")
        shared = api.public_image(known_bytes("shared"), name="shared", visibility="shared")
        api("POST", f"/image/v2/images/{shared}/members", {"member": "partner"})
        api("POST", namespace, {"namespace": "zoo"})
        api("POST", f"{namespace}/zoo/objects", {"name": "cat"})
        api("POST", f"{namespace}/zoo/properties", {"name": "legs", "title": "Legs", "type": "integer"})
        api("POST", f"{namespace}/zoo/tags/tame")
        api("POST", f"{namespace}/zoo/resource_types", {"name": "OS::Glance::Image"})

    def fill_networks(self):
        api, create = self.networks, self.networks.create
        scope = create("address_scope", name="scope", ip_version=4)["id"]
        pool = create("subnetpool", name="pool", prefixes=["10.1.0.0/16"], address_scope_id=scope)["id"]
        slow = create("policy", name="slow")["id"]
        api("POST", f"qos/policies/{slow}/bandwidth_limit_rules", {"bandwidth_limit_rule": {"max_kbps": 1000}})
        api("POST", f"qos/policies/{slow}/dscp_marking_rules", {"dscp_marking_rule": {"dscp_mark": 8}})
        self.network = create("network", name="private", qos_policy_id=slow)["id"]
        self.subnet = api.subnet("10.1.0.0/24", self.network, subnetpool_id=pool)
        router = api.router(self.subnet, gateway=self.cloud.public)
        group, office = create("security_group", name="web"), create("address_group", addresses=["192.0.2.0/24"])
        api.allow(group, remote_address_group_id=office["id"])
        self.open_rule = api.allow(group, protocol="tcp", port_range_min=22, port_range_max=22)
        port, child = api.port_on(self.subnet, security_groups=[group["id"]]), api.port_on(self.subnet)
        subport = {"port_id": child["id"], "segmentation_type": "vlan", "segmentation_id": 7}
        trunk = create("trunk", port_id=port["id"], sub_ports=[subport])
        floating = create("floatingip", floating_network_id=self.cloud.public)
        inside = {"internal_port_id": port["id"], "internal_ip_address": address_of(port), "internal_port": 22}
        forwarding = {"port_forwarding": {"protocol": "tcp", "external_port": 22, **inside}}
        api("POST", f"floatingips/{floating['id']}/port_forwardings", forwarding)
        create(
            "rbac_policy",
            object_type="network",
            object_id=self.network,
            action="access_as_shared",
            target_tenant="partner",
        )
        default = {"direction": "ingress", "protocol": "icmp", "used_in_default_sg": False}
        api("POST", "default-security-group-rules", {"default_security_group_rule": default})
        api("PUT", f"quotas/{self.project}", {"quota": {"network": 33}})
        tagged = {"networks": self.network, "subnetpools": pool, "qos/policies": slow, "subnets": self.subnet["id"]}
        tagged |= {"routers": router["id"], "security-groups": group["id"], "ports": port["id"]}
        for path, item in (tagged | {"trunks": trunk["id"], "floatingips": floating["id"]}).items():
            api("PUT", f"{path}/{item}/tags/kept")

    def fill_balancers(self):
        def make(path, kind, **fields):
            return self.make(f"/load-balancer/v2/lbaas/{path}", kind, **fields)

        balancer = make("loadbalancers", "loadbalancer", vip_subnet_id=self.subnet["id"])
        listener = make("listeners", "listener", loadbalancer_id=balancer, protocol="HTTP", protocol_port=80)
        pool = make("pools", "pool", listener_id=listener, protocol="HTTP", lb_algorithm="ROUND_ROBIN")
        make(f"pools/{pool}/members", "member", address="10.1.0.50", protocol_port=80, subnet_id=self.subnet["id"])
        make("healthmonitors", "healthmonitor", pool_id=pool, type="TCP", delay=60, timeout=1, max_retries=1)
        rejection = make("l7policies", "l7policy", listener_id=listener, action="REJECT")
        make(f"l7policies/{rejection}/rules", "rule", type="PATH", compare_type="EQUAL_TO", value="/admin")
        self.api("PUT", f"/load-balancer/v2/lbaas/quotas/{self.project}", {"quota": {"loadbalancer": 3}})

    def fill_volumes(self):
        api, base = self.api, "/volume/v3"
        gold = self.make(f"{base}/types", "volume_type", name="gold", extra_specs={"shop:tier": "one"})
        api("POST", f"{base}/types/{gold}/encryption", {"encryption": {"provider": "luks"}})
        own = self.make(f"{base}/types", "volume_type", name="own", **{"os-volume-type-access:is_public": False})
        api("POST", f"{base}/types/{own}/action", {"addProjectAccess": {"project": self.project}})
        api("PUT", f"{base}/default-types/{self.project}", {"default_type": {"volume_type": own}})
        limits = self.make(f"{base}/qos-specs", "qos_specs", name="slow", total_bytes_sec="100000000")
        api("GET", f"{base}/qos-specs/{limits}/associate?vol_type_id={own}")
        api("PUT", f"{base}/os-quota-sets/{self.project}", {"quota_set": {"volumes": 33, "backups": 33}})
        self.data = api.new_volume(name="data", metadata={"tier": "one"})
        self.ledger = api.new_volume(name="ledger", volume_type="gold")
        for volume in self.data, self.ledger:
            self.write(volume, known_bytes(volume))
        self.make_available("snapshot", name="monday", volume_id=self.data, metadata={"day": "1"})
        self.make(f"{base}/volume-transfers", "transfer", volume_id=api.new_volume(name="offered"))

    def write(self, volume, contents):
        self.cloud.api().write(volume, contents)
        self.volumes[volume] = contents

    def make_available(self, kind, **fields):
        path = f"/volume/v3/{kind}s/" + self.make(f"/volume/v3/{kind}s", kind, **fields)
        eventually(lambda: self.api("GET", path)[kind]["status"] == "available", f"the {kind} exists", 120)

    def fill_servers(self):
        api = self.api
        self.flavor = api.flavor({"hw:boot_menu": "true"}, name="own", ram=128, **{"os-flavor-access:is_public": False})
        api("POST", f"flavors/{self.flavor}/action", {"addTenantAccess": {"tenant": self.project}})
        api("PUT", f"os-quota-sets/{self.project}", {"quota_set": {"instances": 7}})
        self.make("os-keypairs", "keypair", name="laptop")
        api(
            "POST",
            f"os-aggregates/{self.make('os-aggregates', 'aggregate', name='rack')}/action",
            {"add_host": {"host": "one"}},
        )
        api("PUT", "/placement/traits/CUSTOM_QUIET")
        api("PUT", "/placement/resource_classes/CUSTOM_DONGLE")
        group = self.make("os-server-groups", "server_group", name="all", policy="soft-affinity")
        disk = {"source_type": "volume", "destination_type": "volume", "uuid": self.data}
        self.web = api.boot(
            self.image, name="web", flavorRef=self.flavor, hints={"group": group}, networks=[{"uuid": self.network}],
            key_name="laptop", security_groups=[{"name": "web"}], block_device_mapping_v2=[disk], tags=["kept"],
            metadata={"team": "web"}, user_data=base64.b64encode(b"#cloud-config").decode(),
        )  # fmt: skip
        (port,) = api.ports(f"device_id={self.web}")
        self.networks.create("floatingip", floating_network_id=self.cloud.public, port_id=port["id"])
        self.volumes[api.local_disks(self.web)[0]["id"]] = known_bytes("base")
        self.cloud.run("server", "snapshot", "create", self.web, "tuesday")
        self.cloud.run("server", "rewind", self.web, "--window", "1h")
        at = time.strftime("%H:%M", time.gmtime(time.time() - 3600))
        nightly = {"name": "nightly", "kind": "backup", "resource": "server", "names": ["web"], "target": "offsite"}
        self.schedule = self.make("os-schedules", "schedule", times=[at], keep={"last": 3}, **nightly)

    def fill_databases(self):
        api = DatabaseAPI(self.api)
        api.register(TABLES, default=True)
        api("PUT", f"mgmt/quotas/{self.project}", {"quotas": {"instances": 3}})
        tuned = {"name": "tuned", "values": {"connections": 20}, "datastore": {"type": "tables"}}
        group = api("POST", "configurations", {"configuration": tuned})["configuration"]["id"]
        user = {"name": "clerk", "password": "secret", "databases": [{"name": "orders"}]}
        self.database = api.create(
            flavorRef=self.flavor, nics=[{"net-id": self.network}], configuration=group,
            databases=[{"name": "orders"}], users=[user],
        )  # fmt: skip
        api("POST", f"instances/{self.database}/root")
        api.back_up(self.database)

    def fill_metering(self):
        api = self.cloud.api(MeteringAPI)
        self.metric = api.metric(api.policy(("1h", 48), name="hourly"), name="load")
        api.add(self.metric, [(int(time.time()), 42)])
        rule = {"name": "loads", "metric_pattern": "load.*", "archive_policy_name": "hourly"}
        api("POST", "/metric/v1/archive_policy_rule", rule)
        api("POST", "/metric/v1/resource_type", {"name": "shelf"})
        api("POST", "/metric/v1/resource/shelf", {"id": "top", "metrics": {"weight": {"archive_policy_name": "low"}}})
        api("POST", "/alarming/v2/alarms", {"name": "any", "type": "event", "event_rule": {"event_type": "none"}})

    def back_up(self):
        """Backs the server and the encrypted volume up, and waits for the buckets' replicas."""
        runs = f"os-schedules/{self.schedule}/runs"
        earlier = len(self.api("GET", runs)["runs"])
        self.api("POST", runs)
        self.make_available("backup", volume_id=self.ledger)

        def has_run():
            return [one["status"] for one in self.api("GET", runs)["runs"]] == ["succeeded"] * (earlier + 1)

        def is_replicated():
            reports = self.cloud.command("replication", "status")["destinations"]
            return len(reports) == 3 and not any(one["backlog"] or one["scanning"] for one in reports)

        eventually(has_run, "the schedule backs the server up", 120)
        eventually(is_replicated, "the buckets are replicated", 120, pause=1)
