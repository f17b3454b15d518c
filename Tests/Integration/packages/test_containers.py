"""The image runs under Podman: alone, from the Compose file, and as the pods of the Helm chart."""
# run.py: level=test-all part=containers

import functools
import json
import shutil
import unittest

from harness import container_engine
from harness.container_engine import SCRATCH, TOOLS, address, run, running
from harness.kubernetes_cluster import Kubernetes
from harness.peers import ADMIN_SECRET, PEER_SECRET, connect, eventually, has_objects, write_objects
from harness.ringfort import BINARY, ROOT

CHART = ROOT / "packaging/chart"


def setUpModule() -> None:
    if not TOOLS.exists():
        raise unittest.SkipTest("run scripts/install-dependencies containers")
    container_engine.prepare()


@functools.cache
def image() -> str:
    return run("podman", "load", "--input", run(ROOT / "packaging/build-image", BINARY, SCRATCH)).split()[-1]


def settled_members(container: str, count: int) -> dict[str, str]:
    def members() -> dict[str, str]:
        nodes = json.loads(run("podman", "exec", container, "ringfort", "node", "list", "--json"))["nodes"]
        return {node["name"]: node["id"] for node in nodes}

    eventually(lambda: len(members()) == count)
    run("podman", "exec", container, "ringfort", "rebalance", "status", "--watch", "--timeout=150")
    return members()


class ContainerTests(unittest.TestCase):
    def tearDown(self) -> None:
        container_engine.remove_containers()

    def test_one_container_keeps_its_objects(self) -> None:
        start = (
            "podman",
            "run",
            "-d",
            "--network=none",
            "--name=ringfort",
            "-v",
            "ringfort:/var/lib/ringfort",
            image(),
        )
        inside = functools.partial(run, "podman", "exec", "ringfort")
        run(*start)
        eventually(lambda: inside("cat", "/var/lib/ringfort/credentials.env"))
        inside("ringfort", "bucket", "create", "photos")
        inside("ringfort", "cp", "/etc/passwd", "s3://photos/users")
        run("podman", "stop", "ringfort")
        self.assertEqual(run("podman", "wait", "ringfort"), "0")
        run("podman", "rm", "ringfort")
        run(*start)
        self.assertIn("ringfort:x:10001", eventually(lambda: inside("ringfort", "cat", "s3://photos/users")))

    def test_compose(self) -> None:
        self.enterContext(running("podman", "system", "service", "--time=0", f"unix://{SCRATCH}/podman.sock"))
        eventually((SCRATCH / "podman.sock").exists)
        shutil.copy(ROOT / "packaging/compose.yaml", SCRATCH)
        (SCRATCH / ".env").write_text(f"IMAGE={image()}\nPEER_SECRET={PEER_SECRET}\nADMIN_SECRET_KEY={ADMIN_SECRET}\n")
        run("docker-compose", "up", "-d")
        members = settled_members("ringfort-store-1-1", 3)
        run("podman", "healthcheck", "run", "ringfort-store-2-1")
        client = connect("127.0.0.1")
        eventually(lambda: client.create_bucket(Bucket="photos") and write_objects(client))
        run("docker-compose", "down")
        run("docker-compose", "up", "-d")
        self.assertEqual(settled_members("ringfort-store-3-1", 3), members)
        eventually(lambda: has_objects(connect("127.0.0.1", port=8082)))

    def test_chart(self) -> None:
        values = {
            "image": image(),
            "buckets": [{"name": "photos", "versioning": True}, {"name": "logs"}],
            "keys": [{"accessKey": "gallery", "bucket": "photos"}],
        }
        (SCRATCH / "values.yaml").write_text(json.dumps(values))
        cluster = self.enterContext(Kubernetes())
        cluster.start()
        pods = ["store-2", "store-0", "store-1"]
        self.release(cluster, pods, "install")
        members = settled_members("store-0", 3)
        admin = connect(address("store-1"), secret=cluster.secret("store", "admin-secret-key"))
        self.assertEqual([bucket["Name"] for bucket in admin.list_buckets()["Buckets"]], ["logs", "photos"])
        self.assertEqual(admin.get_bucket_versioning(Bucket="photos")["Status"], "Enabled")
        secret = cluster.secret("store", "secret-key.gallery")
        write_objects(connect(address("store-2"), "gallery", secret))

        eventually(lambda: cluster.evict("store-0"))
        with self.assertRaisesRegex(AssertionError, "disruption budget"):
            cluster.evict("store-1")

        # Every pod gets a new address, and the one that created the cluster gets an empty volume.
        addresses = set(map(address, pods))
        run("podman", "stop", *pods)
        run("podman", "rm", *pods)
        shutil.rmtree(SCRATCH / "data-store-0")
        for pod in sorted(pods):
            cluster.start_pod(pod)
        cluster.probe("store-0")
        self.assertFalse(addresses & set(map(address, pods)))
        self.assertEqual(settled_members("store-0", 3), members)

        self.release(cluster, ["store-3"], "upgrade", "--set=nodes=4")
        settled_members("store-3", 4)
        self.assertEqual(cluster.secret("store", "secret-key.gallery"), secret)
        self.assertTrue(has_objects(connect(address("store-3"), "gallery", secret)))
        with self.assertRaisesRegex(AssertionError, "keys apply only to a new store"):
            run("helm", "upgrade", "store", CHART, "-f", "values.yaml", "--set=keys[0].accessKey=later")

    def release(self, cluster: Kubernetes, new_pods: list[str], verb: str, *options: str) -> None:
        with running("helm", verb, "store", CHART, "-f", "values.yaml", *options) as helm:
            job = cluster.start_pod("store-buckets")
            for pod in new_pods:
                cluster.start_pod(pod)
            for pod in new_pods:
                cluster.probe(pod)
            cluster.finish_job(job)
            self.assertEqual(helm.wait(60), 0)

    def test_chart_values(self) -> None:
        template = functools.partial(run, "helm", "template", "store", CHART, "--set=image=localhost/ringfort:1")
        run("helm", "lint", "--strict", CHART, "--set=image=localhost/ringfort:1")
        self.assertNotIn("kind: Secret", template("--set=existingSecret=mine,env[0].name=A,storage.className=fast"))
        for value in ("nodes=2", "replicas=3", "buckets[0].name=a b", "keys[0].bucket=photos"):
            with self.subTest(value), self.assertRaisesRegex(AssertionError, "schema"):
                template("--set", value)
        with self.assertRaisesRegex(AssertionError, "set image to"):
            template("--set=image=")
