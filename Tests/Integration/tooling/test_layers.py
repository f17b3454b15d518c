"""scripts/check-layers, on small source trees."""
# run.py: level=test part=store

import pathlib
import subprocess
import sys
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().parents[3] / "scripts/check-layers"
WORKER = """private import Glibc
struct Worker {}
private struct Hidden {}
func sign() {}
extension Request {
    var bucket: Int { 1 }
    func fail(code: Int) {}
}
"""


def check(files):
    """Returns the problems in a tree that has these files, a worker, and a request in the lowest layer."""
    request = "class Request { func fail(_ e: Int) {} }"
    files = {"Workers/Worker.swift": WORKER, "Values/Request.swift": request, **files}
    with tempfile.TemporaryDirectory() as root:
        for name, text in files.items():
            path = pathlib.Path(root, "Sources/Proxy", name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        result = subprocess.run([sys.executable, SCRIPT, root], capture_output=True, text=True, check=False)
    assert (result.returncode, result.stderr) == (1 if result.stdout else 0, ""), result
    return result.stdout.splitlines()


class LayerTests(unittest.TestCase):
    def test_a_use_of_a_higher_or_neighbouring_folder_is_reported(self):
        for folder, code, name in (
            ("Values", "let entry: Worker? = nil", "Worker"),
            ("Gateway", "sign()", "sign"),
            ("Gateway", "print(request.bucket)", "bucket"),
            ("Gateway", "request.fail(code: 1)", "fail"),
            ("Gateway", 'print("a \\(f("(")) \\(request.bucket)")', "bucket"),
            ("Gate", "_ = Worker()", "Worker"),
            ("Gate", "if flag { sign() }", "sign"),
        ):
            with self.subTest(code):
                self.assertEqual(
                    check({f"{folder}/A.swift": f"func work() {{\n{code}\n}}"}),
                    [f"Sources/Proxy/{folder}/A.swift:2: uses '{name}' of Workers/Worker.swift"],
                )

    def test_lower_folders_comments_strings_and_local_names_are_accepted(self):
        code = """// Worker
        struct Hidden {}
        func work(_ request: Request) {
            request.fail(1)
            print("Worker \\" sign()", #"\\(sign())"#, Hidden())
            list.map { bucket in bucket }
        }"""
        self.assertEqual(check({"Gate/A.swift": code, "Router/A.swift": "let entry = Worker()"}), [])

    def test_a_write_past_records_is_reported(self):
        for code in ("loop.replicas.delete(key)", "loop.replicas.replaceHead(of: key)", "upload.commit(head)"):
            with self.subTest(code):
                self.assertEqual(
                    check(
                        {"Versions/A.swift": code, "Records/A.swift": code, "Gate/A.swift": "replicas.delete(table)"}
                    ),
                    ["Sources/Proxy/Versions/A.swift:1: writes past Records"],
                )

    def test_a_file_outside_the_layers_is_reported(self):
        self.assertEqual(check({"Common/A.swift": ""}), ["Sources/Proxy/Common/A.swift: in no layer"])
