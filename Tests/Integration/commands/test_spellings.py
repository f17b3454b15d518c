"""Help has one spelling for each idea, and the command line takes what the last release has shown."""
# run.py: level=ci part=store

import functools
import json
import pathlib
import unittest

from harness.ringfort import ringfort

# What they add exists without them, and outlasts its removal.
JOINING = {"device", "node", "ring", "remote", "volume backup-target"}
OTHER_VERBS = {"add", "remove", "new", "rm", "ls", "get", "info", "describe", "edit", "rollback", "backups"}
OTHER_OPTIONS = {"--ca-cert", "--cacert", "--secret-file", "--objects"}
# The number of objects to write, and no limit.
OWN_MEANING = {("bench", "--objects")}
RELEASED = [
    (command, options.split())
    for line in pathlib.Path(__file__).with_name("released_commands.txt").read_text().splitlines()[1:]
    for command, options in [line.split(":")]
]


def described(*words):
    return json.loads(ringfort(*words, "--experimental-dump-help").stdout)["command"]


@functools.cache
def tree():
    """The description of each command, by its words."""

    def walk(command, words):
        for one in command.get("subcommands", ()):
            yield " ".join((*words, one["commandName"])), one
            yield from walk(one, (*words, one["commandName"]))

    return dict(walk(described(), ()))


def is_shown(name):
    return not name or (tree()[name]["shouldDisplay"] and is_shown(name.rpartition(" ")[0]))


def options_of(command, only_shown=False):
    """With = after those that take a value."""
    return {
        ("--" if name["kind"] == "long" else "-") + name["name"] + ("=" if argument["kind"] == "option" else "")
        for argument in command.get("arguments", ())
        for name in argument.get("names", ())
        if argument["shouldDisplay"] or not only_shown
    }


class SpellingTests(unittest.TestCase):
    def test_help_shows_one_verb_and_one_option_for_each_idea(self):
        others = []
        for name in filter(is_shown, tree()):
            command, (group, _, verb) = tree()[name], name.rpartition(" ")
            if group and verb in OTHER_VERBS and not (group in JOINING and verb in ("add", "remove")):
                others.append(name)
            others += [f"{name}, {alias}" for alias in command.get("aliases", ())]
            shown = {option.rstrip("=") for option in options_of(command, only_shown=True)}
            others += [f"{name} {option}" for option in shown & OTHER_OPTIONS if (name, option) not in OWN_MEANING]
            for argument in command.get("arguments", ()):
                long = [one["name"] for one in argument.get("names", ()) if one["kind"] == "long"]
                others += [f"{name} --{one}" for one in long[1:] if argument["shouldDisplay"]]
        self.assertEqual(others, [])

    def test_every_released_command_and_option_is_taken(self):
        self.assertGreater(len(RELEASED), 150)
        for name, options in RELEASED:
            with self.subTest(name):
                self.assertLessEqual(set(options), options_of(tree()[name]))

    def test_a_script_that_names_no_subcommand_does_not_believe_in_a_backup(self):
        done = ringfort("cloud", "backup", check=False)
        self.assertEqual(done.returncode, 64)
        self.assertIn("`ringfort cloud backup create`", done.stderr)
        done = ringfort("cloud", "backup", "--data", "anywhere", check=False)
        self.assertEqual(done.returncode, 64)
        self.assertIn("`ringfort cloud backup` needs a command: create, list.", done.stderr)

    def test_a_wrong_subcommand_gets_a_suggestion(self):
        for typed, meant in (
            ("servr list --json", "server"),
            ("cloud backup lst", "cloud backup list"),
            ("cloud backups", "cloud backup"),
            ("user add a:b", "user create"),
        ):
            done = ringfort(*typed.split(), check=False)
            self.assertEqual(done.returncode, 64)
            self.assertIn(f"Did you mean `ringfort {meant}`?", done.stderr)
