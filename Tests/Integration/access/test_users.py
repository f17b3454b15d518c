"""Users of a cluster: what is changed on one node is in force on all, also on those that were away."""
# run.py: level=ci part=cluster

import base64
import concurrent.futures
import fcntl
import io
import json
import random
import signal
import tarfile
import time
import unittest

from harness.mode import IS_FULL, SEED
from harness.operating import use_small_rings
from harness.ringfort import ROOT, call, ringfort, ringfort_json, sign_in
from harness.users_file import user_entries
from harness.nodes import JoinTestCase
from harness.waiting import eventually

# Two seconds are promised where nodes reach each other; a machine that runs the tests may be busy.
PATIENCE = 60
# So many with long names, keys and policies are more than travels at once, and than a new node is told when it joins.
MANY = 300
# So long, and until more changes than that were taken.
CHAOS_SECONDS, CHAOS_CHANGES = (20 if IS_FULL else 0), 50


class UserTestCase(JoinTestCase):
    def prepare(self, first):
        use_small_rings(first.data)

    def setUp(self):
        super().setUp()
        self.grow("two", "three")
        self.agree()
        self.one, self.two, self.three = self.nodes
        self.slowest = 0
        self.addCleanup(lambda: print(f"{self.id()}: the slowest change took {self.slowest:.2f} s", flush=True))

    def user(self, node, *arguments):
        return ringfort_json("user", arguments[0], "--data", node.data, *arguments[1:])

    def names(self, node):
        return sorted(user["user"] for user in self.user(node, "list"))

    def signs_in(self, node, name, key):
        return sign_in(node.port, name, key).status == 200

    def within(self, check, what, seconds=PATIENCE):
        began = time.monotonic()
        eventually(check, what, seconds)
        self.slowest = max(self.slowest, time.monotonic() - began)

    def everywhere(self, name, key, nodes=None, is_user=True):
        nodes = nodes or self.nodes
        self.within(
            lambda: all(self.signs_in(node, name, key) == is_user for node in nodes),
            f"{name} {'can' if is_user else 'can not'} sign in at {[node.name for node in nodes]}",
        )

    def all_list(self, *names):
        expected = sorted(["admin:admin", *names])
        self.within(lambda: all(self.names(node) == expected for node in self.nodes), f"all list {expected}")

    def files(self):
        """The different sets of entries that the nodes have, each as the text of a file."""
        return {b"\n".join([b"", *sorted(user_entries(node.data).values())]) for node in self.nodes}


class SpreadingTests(UserTestCase):
    def test_what_one_node_changes_is_in_force_on_all(self):
        self.user(self.one, "create", "photos:ann", "--key", "first", "--role", ".admin")
        self.everywhere("photos:ann", "first")
        self.all_list("photos:ann")
        answer = sign_in(self.three.port, "photos:ann", "first")
        token, path = answer.headers["X-Auth-Token"], "/v1/AUTH_photos"
        for node in self.nodes:
            self.assertEqual(call(node.port, "GET", path, headers={"X-Auth-Token": token}).status, 204)

        # Another key: the old one and what was signed in with it end everywhere.
        self.user(self.two, "set-key", "photos:ann", "--key", "second")
        self.everywhere("photos:ann", "second")
        self.everywhere("photos:ann", "first", is_user=False)
        for node in self.nodes:
            self.assertEqual(call(node.port, "GET", path, headers={"X-Auth-Token": token}).status, 401)

        token = sign_in(self.one.port, "photos:ann", "second").headers["X-Auth-Token"]
        self.user(self.three, "delete", "photos:ann")
        self.everywhere("photos:ann", "second", is_user=False)
        for node in self.nodes:
            self.assertEqual(call(node.port, "GET", path, headers={"X-Auth-Token": token}).status, 401)
        self.all_list()
        # The same name once more, on a node that has heard of the removal only.
        self.user(self.two, "create", "photos:ann", "--key", "third")
        self.everywhere("photos:ann", "third")
        self.everywhere("photos:ann", "second", is_user=False)
        self.within(lambda: len(self.files()) == 1, "all have the same file")
        self.no_secrets("first", "second", "third")

    def no_secrets(self, *keys):
        kept = b"".join(self.files())
        for node in self.nodes:
            log = node.log.read_text()
            for key in keys:
                self.assertNotIn(f'"{key}"', log)
                self.assertNotIn(key.encode(), kept)
            for line in kept.decode().splitlines()[1:]:
                self.assertNotIn(line.split()[-1], log)

    def test_two_nodes_change_at_once(self):
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            added = [
                pool.submit(self.user, node, "create", f"{node.name}:u{number}", "--key", f"key-{node.name}-{number}")
                for number in range(4)
                for node in self.nodes
            ]
            for done in added:
                done.result()
        names = [f"{node.name}:u{number}" for number in range(4) for node in self.nodes]
        self.all_list(*names)
        for node in self.nodes:
            self.everywhere(f"{node.name}:u3", f"key-{node.name}-3")

        # One user changed on all: one of the keys counts, and everywhere the same one.
        for round in range(3):
            keys = {node: f"{node.name}-{round}" for node in self.nodes}
            with concurrent.futures.ThreadPoolExecutor(3) as pool:
                list(pool.map(lambda n: self.user(n, "set-key", "one:u0", "--key", keys[n]), self.nodes))
            self.within(lambda: len(self.files()) == 1, "all have the same file")
            self.within(lambda: self.agree_on_one_key("one:u0", keys.values()), "one key counts on all nodes")

    def agree_on_one_key(self, name, keys):
        """Tries each key once on each node, because a node delays a client after a hundred wrong ones."""
        first, *others = ([key for key in keys if self.signs_in(node, name, key)] for node in self.nodes)
        return len(first) == 1 and all(valid == first for valid in others)

    def test_a_node_that_was_away(self):
        self.user(self.one, "create", "a:stays", "--key", "before")
        self.user(self.one, "create", "a:goes", "--key", "goes")
        self.all_list("a:stays", "a:goes")

        # Killed, and changed itself while nothing runs there.
        self.three.kill()
        self.user(self.one, "delete", "a:goes")
        self.user(self.two, "set-key", "a:stays", "--key", "after")
        self.user(self.two, "create", "a:new", "--key", "new")
        self.user(self.three, "create", "a:own", "--key", "own")
        self.everywhere("a:stays", "after", [self.one, self.two])
        self.three.again("up")
        self.everywhere("a:stays", "after")
        self.everywhere("a:new", "new")
        self.everywhere("a:own", "own")
        self.everywhere("a:goes", "goes", is_user=False)
        self.all_list("a:stays", "a:new", "a:own")

        # Stopped in the middle of its work: it knows nothing of what happens meanwhile, not even that time passes.
        self.two.signal(signal.SIGSTOP)
        try:
            self.user(self.one, "delete", "a:new")
            self.everywhere("a:new", "new", [self.one, self.three], is_user=False)
            self.assertIn("a:new", self.names(self.two))
        finally:
            self.two.signal(signal.SIGCONT)
        self.everywhere("a:new", "new", is_user=False)
        self.all_list("a:stays", "a:own")

        # The file of long ago: a removed user does not come back out of it, and neither does an old key.
        old = (self.two.data / "users.json").read_bytes()
        self.user(self.three, "delete", "a:own")
        self.user(self.three, "set-key", "a:stays", "--key", "latest")
        self.all_list("a:stays")
        for is_running in (True, False):
            if not is_running:
                self.two.stop()
            (self.two.data / "users.json").write_bytes(old)
            if not is_running:
                self.two.again("up")
            self.within(lambda: len(self.files()) == 1, "all have the same file")
            self.all_list("a:stays")
            self.everywhere("a:stays", "latest")
        # And a node that has lost it gets it again, with no first user of its own.
        self.three.stop()
        (self.three.data / "users.json").unlink()
        self.three.again("up")
        self.all_list("a:stays")
        self.within(lambda: len(self.files()) == 1, "all have the same file")
        # The node uses the file a moment after it has written it.
        self.everywhere("admin:admin", self.three.credentials()["ST_KEY"])
        client = self.three.client()
        self.addCleanup(client.close)
        self.assertEqual(client("GET").status, 204)

    def test_a_node_that_was_removed_takes_no_part(self):
        ringfort("node", "remove", "--data", self.one.data, "three", "--force")
        eventually(lambda: "not in the cluster" in self.three.log.read_text(), "the node hears that it was removed")
        self.nodes.remove(self.three)
        self.agree()
        self.user(self.three, "create", "a:stray", "--key", "k")
        self.user(self.one, "create", "a:b", "--key", "k")
        self.everywhere("a:b", "k", [self.one, self.two])
        # Some rounds of questions.
        time.sleep(3)
        self.assertEqual([self.names(node) for node in (self.one, self.two)], [["a:b", "admin:admin"]] * 2)
        self.assertEqual(self.names(self.three), ["a:stray", "admin:admin"])


class ChaosTests(UserTestCase):
    """Changes on random nodes, of which one at a time is killed or stopped; the model is the last change that was taken of each user."""

    def test_the_last_change_counts(self):
        seed = SEED
        choice, away, model = random.Random(seed), {}, {}
        end, changes = time.monotonic() + CHAOS_SECONDS, 0
        while time.monotonic() < end or changes <= CHAOS_CHANGES:
            self.assertLess(time.monotonic(), end + 300, f"only {changes} changes, seed {seed}")
            self.disturb(choice, away)
            name, key = f"c:u{choice.randrange(8)}", f"k{changes}"
            command = choice.choice(["create", "delete", "set-key"])
            options = [] if command == "delete" else ["--key", key]
            # A node that has not heard of the change before may refuse this one.
            done = ringfort("user", command, "--data", choice.choice(self.nodes).data, name, *options, check=False)
            if done.returncode == 0:
                changes += 1
                model[name] = None if command == "delete" else key
        for node, how in away.items():
            self.bring_back(node, how)
        self.within(lambda: len(self.files()) == 1, f"all have the same file, seed {seed}")
        for node in self.nodes:
            left = sorted(["admin:admin", *(name for name, key in model.items() if key)])
            self.assertEqual(self.names(node), left, f"seed {seed}")
            keys = [(name, key) for name, key in model.items() if key]
            self.within(lambda: all(self.signs_in(node, *pair) for pair in keys), f"the last keys count, seed {seed}")

    def disturb(self, choice, away):
        chance = choice.random()
        if chance < 0.05 and not away:
            node, how = choice.choice(self.nodes), choice.choice(["kill", "stop"])
            away[node] = how
            node.kill() if how == "kill" else self.freeze(node)
        elif chance > 0.9 and away:
            self.bring_back(*away.popitem())

    @staticmethod
    def freeze(node):
        """Not during an edit: the node would keep the file's lock, and a command there would wait for it."""
        with open(node.data / "users.json.lock", "a") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            node.signal(signal.SIGSTOP)

    @staticmethod
    def bring_back(node, how):
        node.again("up") if how == "kill" else node.signal(signal.SIGCONT)


class HostileTests(UserTestCase):
    def test_a_damaged_file_stays_where_it_is(self):
        self.user(self.one, "create", "a:b", "--key", "k")
        self.all_list("a:b")
        # A node reads its file back a moment after it has written it.
        self.everywhere("a:b", "k")
        file = self.two.data / "users.json"
        whole = file.read_bytes()
        file.write_bytes(whole[:-20] + b"\n")
        eventually(lambda: "read the users file" in self.two.log.read_text(), "the damage is reported")
        self.user(self.one, "create", "a:c", "--key", "k")
        self.everywhere("a:c", "k", [self.one, self.three])
        self.assertTrue(self.signs_in(self.two, "a:b", "k"))
        self.assertFalse(self.signs_in(self.two, "a:c", "k"))
        time.sleep(3)
        # Once, and not with every look.
        self.assertLess(self.two.log.read_text().count("read the users file"), 4)
        file.write_bytes(whole)
        self.everywhere("a:c", "k")
        self.all_list("a:b", "a:c")

    def test_changes_are_appended_and_a_torn_one_is_dropped(self):
        self.user(self.one, "create", "a:b", "--key", "k")
        self.everywhere("a:b", "k")
        before = [(node.data / "users.json").read_bytes() for node in self.nodes]
        self.user(self.one, "delete", "a:b")
        self.everywhere("a:b", "k", is_user=False)
        for node, old in zip(self.nodes, before, strict=True):
            self.assertRegex((node.data / "users.json").read_bytes().removeprefix(old), rb"\A\ta:b removed [^\n]+\n\Z")
        self.two.kill()
        with open(self.two.data / "users.json", "ab") as file:
            file.write(b"\ta:b - 01")
        self.user(self.two, "create", "a:c", "--key", "k")
        self.two.again("up")
        self.all_list("a:c")

    def test_many_users_come_in_pages(self):
        for node in (self.one, self.three):
            node.stop()
        policy = self.scratch / "policy.json"
        statement = {"Sid": "s" * 1800, "Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}
        policy.write_text(json.dumps({"Version": "2012-10-17", "Statement": [statement]}))
        for number in range(MANY):
            name = f"{'a' * 120}:{number:04}{'u' * 120}"
            ringfort("user", "create", "--data", self.one.data, name, "--key", "k" * 256)
            ringfort("user", "policy", "set", "--data", self.one.data, name, "long", policy)
        self.assertGreater((self.one.data / "users.json").stat().st_size, 1 << 20)
        self.one.again("up")
        self.within(lambda: len(self.names(self.two)) == MANY + 1, "all users have come")
        self.three.again("up")
        self.within(lambda: len(self.names(self.three)) == MANY + 1, "all users have come back")
        self.grow("four")
        self.within(lambda: len(self.files()) == 1, "all have the same file")
        self.everywhere(name, "k" * 256)


class UpgradeTests(JoinTestCase):
    """A file of version 1, which had no removed users and whole seconds."""

    def prepare(self, first):
        packed = base64.b64decode((ROOT / "Tests/Fixtures/disk-1.txt").read_text())
        with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
            archive.extractall(self.scratch, [m for m in archive.getmembers() if m.name.startswith("./node")])
        (self.scratch / "node").rename(first.data)
        self.file = (first.data / "users.json").read_bytes()

    def test_a_file_of_before(self):
        self.assertTrue(self.file.startswith(b"ringfort-users 1\n"))
        self.grow("two")
        sign_ins = lambda: [sign_in(node.port, "gold:miner", "shovel").status for node in self.nodes]
        self.assertEqual(sign_ins(), [200, 200])
        for node in self.nodes:
            self.assertTrue((node.data / "users.json").read_bytes().startswith(b"ringfort-users 8\nlog "))
        ringfort("user", "delete", "--data", self.nodes[1].data, "gold:miner")
        eventually(lambda: sign_ins() == [401, 401], "the user is gone")


if __name__ == "__main__":
    unittest.main()
