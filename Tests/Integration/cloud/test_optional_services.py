"""The cloud works while its broker, Vault, directory, mail server and backup target are dead or hung."""
# run.py: level=ci part=cloud

import concurrent.futures
import json
import os
import unittest

from harness.broker import Broker
from harness.compute_api import DEADLINE_SECONDS, ComputeAPI, ComputeCloud
from harness.health_views import quick_rounds
from harness.mode import full_only
from harness.outside_services import FINDINGS, NAMES, OutsideServices
from harness.ringfort import free_port, ringfort
from harness.stack_api import Stack, template
from harness.volume_api import VolumeAPI
from harness.waiting import eventually

# More than the threads of any service.
CLIENTS = 12


class OptionalServiceTests(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cloud = ComputeCloud()
        cls.addClassCleanup(cls.cloud.remove)
        cls.start()
        cls.broker = Broker(cls.cloud.scratch, free_port())
        cls.addClassCleanup(cls.broker.stop)
        cls.api = ComputeAPI(cls.cloud, cls.cloud.cloud_port)
        cls.volumes = VolumeAPI(cls.cloud, cls.cloud.cloud_port)
        cls.outside = OutsideServices(cls.addClassCleanup, cls.command, cls.api, cls.broker, cls.cloud.scratch)
        cls.secret = cls.api("POST", "/key-manager/v1/secrets", {"payload": "x", "payload_content_type": "text/plain"})

    @classmethod
    def start(cls):
        with quick_rounds(1):
            cls.cloud.start()

    @classmethod
    def command(cls, *words, check=True):
        return ringfort(*words, "--data", cls.cloud.data, check=check)

    def sign_in_to_directory(self):
        return self.cloud.token("lee", "secret of lee", domain=self.outside.domain)

    def read_secret(self):
        return self.api.status("GET", f"/key-manager/v1/secrets/{self.secret['secret_ref'].rpartition('/')[2]}/payload")

    def work(self):
        """Uses every service in ways that need nothing outside. Returns the events to expect, with an id in each."""
        api = ComputeAPI(self.cloud, self.cloud.cloud_port)
        user = api.new_user()
        # The first volume from an image is a copy, as a backup is.
        image = api.public_image(os.urandom(4096))
        volume = self.volumes.begin("volume", size=1, imageRef=image)
        # This gives up before a request to the target would.
        eventually(lambda: api.volume(volume)["status"] == "available", "the image is copied")
        network = user.network()
        server = user.boot(image)
        user.do(server, "pause", "PAUSED")
        user.remove(server)
        stack = Stack(user).create(template())
        self.assertEqual(self.cloud.client()("PUT", f"/{volume}").status, 201)
        return {
            "identity.project.created": user.project,
            "image.activate": image,
            "volume.create.end": volume,
            "network.create.end": network,
            "compute.instance.pause.end": server,
            "compute.instance.delete.end": server,
            "orchestration.stack.create.end": stack.name,
        }

    def problems(self):
        report = json.loads(self.command("status", "--json", check=False).stdout)
        return {finding["check"] for finding in report["problems"]}

    def assert_published(self, missing):
        def have_arrived():
            while missing and (envelope := self.broker.take("notifications.info")):
                text = envelope["oslo.message"]
                missing.difference_update({pair for pair in missing if all(word in text for word in pair)})
            return not missing

        try:
            eventually(have_arrived, "the events arrive", DEADLINE_SECONDS)
        except AssertionError:
            self.fail(f"these events are lost: {missing}")

    def check_outage(self, state, names, is_reported=False):
        volumes = [self.api.new_volume() for _ in range(3)]
        self.outside.set(state, names)
        self.addCleanup(self.outside.set, "up")
        backups = [self.volumes.begin("backup", volume_id=volume) for volume in volumes]
        with concurrent.futures.ThreadPoolExecutor(2 * CLIENTS) as clients:
            for call in [self.sign_in_to_directory, self.read_secret] * CLIENTS:
                clients.submit(call)
            events = set(self.work().items())
            if state == "hung" and "target" in names:
                self.assertEqual({self.volumes.show("backup", one)["status"] for one in backups}, {"creating"})
            if is_reported:
                # Gives the mail server something to refuse.
                clients.submit(self.command, "alert", "test", check=False)
                expected = {FINDINGS[name] for name in names}
                eventually(lambda: expected <= self.problems(), f"status reports {expected}", DEADLINE_SECONDS)
        self.assertEqual(self.cloud.stop(), 0)
        self.start()
        events |= set(self.work().items())
        self.outside.set("up")
        self.assert_published(events)

    def test_all_are_hung_and_then_all_are_dead(self):
        self.check_outage("hung", NAMES)
        self.outside.set("dead")
        events = set(self.work().items())
        self.outside.set("up")
        self.assert_published(events)

    @full_only
    def test_each_is_reported_and_works_again_afterwards(self):
        for name in NAMES:
            for state in ("dead", "hung"):
                with self.subTest(name=name, state=state):
                    self.check_outage(state, [name], is_reported=True)
                    eventually(lambda: isinstance(self.sign_in_to_directory(), str), "the directory is used again")
                    eventually(lambda: self.read_secret() == 200, "Vault is used again")
                    self.volumes.make("backup", volume_id=self.api.new_volume())
                    self.command("alert", "test")
