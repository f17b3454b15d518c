"""At a terminal, what cannot be undone asks first. Scripts are not asked."""
# run.py: level=ci part=store

import unittest

from commands.test_spellings import options_of, tree
from harness.command_user import Terminal
from harness.object_commands import CommandTestCase

# The last words of the commands that only read.
READERS = {"list", "show", "status", "verify", "check", "diff", "help"}
# It has the command line of MinIO's client, which confirms with --force.
FOREIGN = {"mc"}
# All other commands without --yes, by group. They destroy nothing, or only a setting that can be entered again, or only
# the file or object that they are told to overwrite.
REVERSIBLE = {
    "": "access bench cat cp doctor du join launch login logout ls minio mv proxy share stat storage up usage",
    "alert": "create delete test",
    "audit": "search",
    "backup": "create key",
    "bucket": "fork repair rewind",
    "cloud": "restore",
    "cloud backup": "create",
    "control": "move switch",
    "database": "certificate",
    "device": "add drain record-health set-class set-path set-weight",
    "encryption": "off on",
    "host": "clean plug remove-guest start-guests stop-guests unplug",
    "identity": "openid passwords",
    "image": "catalog pull register-databases",
    "key": "create",
    "kms": "create disable enable rotate",
    "kms root": "local vault",
    "limit": "set unset",
    "node": "drain maintenance ready rebalance",
    "object": "where",
    "policy": "create",
    "project": "create encryption",
    "quota": "set",
    "rebalance": "pace pause resume wait",
    "remote": "add remove",
    "ring": "add create dispersion lookup rebalance remove set-min-part-hours set-overload set-replicas set-weight "
    "validate",
    "schedule": "delete pause resume run",
    "server": "attach clone close console detach migrate open reboot rename ssh start stop",
    "server address": "attach",
    "server backup": "attach create detach forget import protect restore unprotect",
    "server snapshot": "attach create detach restore",
    "settings": "set unset",
    "site": "link token",
    "token": "create",
    "trash": "restore",
    "user": "create disable enable set-key",
    "user policy": "set",
    "volume": "export export-request rewind usage",
    "volume backup": "attach detach",
    "volume backup-target": "add remove",
    "workers": "pace pause resume run",
}


class CommandListTests(unittest.TestCase):
    def test_every_command_can_ask_or_is_listed_as_reversible(self):
        silent = {
            name
            for name, command in tree().items()
            if not command.get("subcommands")
            and name.split()[-1] not in READERS | FOREIGN
            and not {"--yes", "-y"} <= options_of(command)
        }
        listed = {f"{group} {name}".strip() for group, names in REVERSIBLE.items() for name in names.split()}
        self.assertEqual(sorted(silent - listed), [], "give these a `Confirmation`, or list them as reversible")
        self.assertEqual(sorted(listed - silent), [])


class TerminalTests(CommandTestCase):
    def setUp(self):
        super().setUp()
        self.variables = self.process_options["env"]

    def assert_asks(self, question, arguments, state):
        """Only a yes changes the state."""
        before = state()
        self.assertEqual(Terminal(self, *arguments).expect(question).expect("[y/N]", "\n").finish(), 1)
        self.assertEqual(state(), before)
        self.assertEqual(Terminal(self, *arguments).expect("[y/N]", "y\n").finish(), 0)
        self.assertNotEqual(state(), before)

    def assert_does_not_ask(self, *arguments):
        self.assertEqual(Terminal(self, *arguments).expect("", "no\n").finish(), 0)

    def settings(self):
        return self.json("bucket", "show", self.name)

    def test_deleting_objects_and_buckets(self):
        self.put(dict.fromkeys(("a/1", "a/2", "b", "c", "d", "e"), b"x"))
        self.assert_does_not_ask("rm", "-r", self.url, "--dry-run")
        self.assert_asks("Delete 2 object(s)?", ("rm", "-r", f"{self.url}/a"), self.objects)
        self.assert_does_not_ask("rm", f"{self.url}/b", "-y")
        self.command("rm", f"{self.url}/c", stdin=b"no\n")
        self.write({"d": b"x"}, "in")
        self.assert_asks("Delete 1 object(s)", ("sync", "in", self.url, "--delete"), self.objects)
        self.assert_does_not_ask("sync", "in", self.url, "--delete")
        self.bucket.put_bucket_versioning(VersioningConfiguration={"Status": "Enabled"})
        self.assert_does_not_ask("rm", "-r", self.url)
        versions = ("-r", "--versions", self.url)
        self.assert_asks("Delete 2 version(s)", ("rm", *versions), lambda: self.json("ls", *versions))
        self.assert_asks("Delete the bucket", ("bucket", "delete", self.name), lambda: self.json("ls"))

    def test_expiry_and_locks(self):
        change = ("bucket", "set", self.name)
        self.assert_does_not_ask(*change, "--expire-after", "30d")
        self.put({"a": b"x"})
        self.assert_does_not_ask(*change, "--expire-after", "60d")
        self.assert_asks("also delete", (*change, "--expire-after", "1d", "--encryption", "on"), self.settings)
        self.assert_asks("Turn on object lock", (*change, "--lock", "on"), self.settings)
        self.assert_asks("3650 day(s)", (*change, "--lock", "compliance", "--retention", "3650d"), self.settings)

    def test_deleting_keys_and_users(self):
        user = ("photos:ann", "--data", self.store.data)
        self.command("user", "create", *user)
        self.write({"secret": b"long enough \n"})
        created = self.command("key", "create", *user, "--access-key", "app", "--secret-key-file", "secret")
        self.assertIn(b"ends with white space", created.stderr)
        self.assert_asks("the key app", ("key", "delete", *user, "app"), lambda: self.json("key", "list", *user))
        self.assert_asks("the user", ("user", "delete", *user), lambda: self.json("user", "list", *user[1:]))


if __name__ == "__main__":
    unittest.main()
