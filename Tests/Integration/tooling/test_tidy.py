"""The checks of type sizes and text searches in scripts/tidy, and the files of scripts/lint, on small trees."""
# run.py: level=test part=store

import pathlib
import subprocess
import sys
import tempfile
import unittest

SCRIPTS = pathlib.Path(__file__).resolve().parents[3] / "scripts"


def block(head, lines):
    """A declaration with so many lines of code."""
    return head + " {\n" + '    /// }\n\n    func f() { print("}") }\n' * (lines - 2) + "}\n"


class TreeTestCase(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("Package.swift", 'target("A", "Base/A", []), target("B", "Base/B", [])')
        self.write(self.listing, "")

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def problems(self, *options):
        command = [sys.executable, SCRIPTS / self.script, self.root, *options]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual((result.returncode, result.stderr), (1 if result.stdout else 0, ""))
        return result.stdout.splitlines()


class TypeSizeTests(TreeTestCase):
    script, listing = "check-type-sizes", "scripts/large-types.txt"

    def test_extensions_count_in_any_file_and_module(self):
        self.write("Sources/Base/A/Big.swift", block("package final class Big<T>: Base", 300))
        self.write("Sources/Base/A/More/Big+More.swift", block("extension Big: Sendable where T: Sendable", 200))
        self.assertEqual(self.problems(), [])
        self.write("Sources/Base/B/Big+B.swift", "import A\nextension Big {}\n")
        self.assertEqual(self.problems(), ["A.Big has 501 lines; its limit is 500"])

    def test_namesakes_and_nested_types_count_by_themselves(self):
        self.write("Sources/Base/A/Big.swift", block("struct Big", 400))
        self.write("Sources/Base/B/Big.swift", "import A\n" + block("struct Big", 400))
        self.write("Sources/Base/A/Part.swift", "extension Big {\n" + block("enum Part", 400) + "}\n")
        self.write("Sources/Base/A/Part+More.swift", block("extension Big.Part", 101))
        self.assertEqual(self.problems(), ["A.Big.Part has 501 lines; its limit is 500"])

    def test_a_listed_type_may_only_shrink(self):
        self.write(self.listing, "A.Big 600\n")
        self.write("Sources/Base/A/Big.swift", block("actor Big", 550))
        self.assertIn("A.Big has shrunk to 550", self.problems()[0])
        self.assertEqual(self.problems("--update"), [])
        self.write("Sources/Base/A/Big.swift", block("actor Big", 551))
        self.assertEqual(self.problems("--update"), ["A.Big has 551 lines; its limit is 550"])


class TextSearchTests(TreeTestCase):
    script, listing = "check-text-searches", "scripts/text-searches.txt"

    def test_each_form_is_reported(self):
        lines = [
            "all(where: \"disk LIKE '%key_id%'\")",
            '"a = \\(name("b")) AND (disk NOT LIKE ?)"',
            '"disk like ?"',
            '"disk like \\(pattern)"',
            '"""SELECT "a" FROM b WHERE disk GLOB ?"""',
            '#"instr("disk", ?) > 0"#',
            "\"replace(disk, ?, '') <> disk\"",
            '"disk ~ ?"',
            'row.text("disk")?.contains(id)',
        ]
        self.write("Sources/A.swift", "\n".join(lines))
        self.assertEqual(
            self.problems(), [f"Sources/A.swift:{n + 1}: searches disk as text" for n in range(len(lines))]
        )

    def test_a_listed_column_allows_no_other(self):
        self.write(self.listing, "A.swift name A name\n")
        self.write("Sources/A.swift", '// "disk LIKE ?"\n"name LIKE ? AND json_has(disk, ?)"; "It looks like this."')
        self.assertEqual(self.problems(), [])
        self.write("Sources/A.swift", '"\\(column) LIKE ?"')
        self.assertEqual(
            self.problems(),
            ["Sources/A.swift:1: searches \\(column) as text", f"{self.listing}: A.swift no longer searches name"],
        )


class LintedFileTests(TreeTestCase):
    """The tree is a repository without any history."""

    listing = "scripts/lint-exempt.txt"

    def setUp(self):
        super().setUp()
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        self.write(self.listing, "# A comment.\nPackage.swift\nOld.swift\n")
        self.write("Sources/A/Old.swift", "")

    def listed(self):
        command = [sys.executable, SCRIPTS / "list-linted-files", self.root]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, 1 if result.stderr else 0)
        return result.stdout.splitlines() or result.stderr

    def test_an_exempt_file_stays_exempt_when_it_moves(self):
        for name in ("Sources/A/NotOld.swift", "Tests/new.py", "notes.txt", "ignored.py"):
            self.write(name, "")
        self.write(".gitignore", "ignored.py")
        for name, program in ("tool", "python3"), ("shell", "bash"):
            self.write(name, f"#!/usr/bin/env {program}\n")
            (self.root / name).chmod(0o755)
        (self.root / "Sources/A").rename(self.root / "Sources/B")
        self.assertEqual(self.listed(), ["Sources/B/NotOld.swift", "Tests/new.py", "tool"])

    def test_a_namesake_does_not_inherit_the_exemption(self):
        self.write("Sources/B/Old.swift", "")
        self.assertIn("Old.swift names Sources/A/Old.swift and Sources/B/Old.swift", self.listed())
        self.write(self.listing, "Package.swift\nA/Old.swift\n")
        self.assertEqual(self.listed(), ["Sources/B/Old.swift"])
        (self.root / "Sources/A/Old.swift").unlink()
        self.assertIn("A/Old.swift names no file", self.listed())
