"""An error while a directory is read is never taken for the end of that directory."""
# run.py: level=test part=store

import contextlib
import json
import shutil
import subprocess
import unittest

from harness.ringfort import Store, free_port, ringfort

# Preloaded into the server: readdir fails with EIO for every directory whose path ends with $FAILING_DIRECTORY.
FAILING_READDIR = r"""
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct dirent *readdir(DIR *directory) {
    int before = errno;
    char link[64], path[4096] = {0};
    const char *suffix = getenv("FAILING_DIRECTORY");
    snprintf(link, sizeof link, "/proc/self/fd/%d", dirfd(directory));
    ssize_t start = readlink(link, path, sizeof path - 1) - (ssize_t)strlen(suffix);
    if (start >= 0 && strcmp(path + start, suffix) == 0) {
        errno = EIO;
        return NULL;
    }
    struct dirent *(*real)(DIR *) = dlsym(RTLD_NEXT, "readdir");
    errno = before;
    return real(directory);
}
"""


@unittest.skipUnless(shutil.which("clang"), "needs clang")
class DirectoryErrorTests(unittest.TestCase):
    def test_a_failed_start_changes_nothing(self):
        store = Store()
        self.addCleanup(store.remove)
        store.arguments += ["--devices", "1", "--replicas", "1", "--cloud-port", str(free_port())]
        library = store.scratch / "readdir.so"
        subprocess.run(
            ["clang", "-shared", "-fPIC", "-x", "c", "-", "-o", library], input=FAILING_READDIR, text=True, check=True
        )
        client, body = store.start().client(), bytes(range(256)) * 4096
        client("PUT", "/c")
        self.assertEqual(client("PUT", "/c/blob", body).status, 201)
        self.assertEqual(store.stop(), 0)
        keys = store.data / "cloud/fernet-keys"
        before = {key.name: key.read_bytes() for key in keys.iterdir()}

        for directory in ("/d1/log", "/fernet-keys"):
            with self.subTest(directory):
                store.prefix = ("env", f"LD_PRELOAD={library}", f"FAILING_DIRECTORY={directory}")
                store.log.write_text("")
                with contextlib.suppress(AssertionError):
                    store.start()
                store.stop()
                self.assertIn("Input/output error", store.log.read_text())

        store.prefix = ()
        self.assertTrue(store.start().client()("GET", "/c/blob").body == body)
        self.assertEqual({key.name: key.read_bytes() for key in keys.iterdir()}, before)


class FieldTests(unittest.TestCase):
    def test_a_version_of_the_wrong_type_is_named(self):
        store = Store()
        self.addCleanup(store.remove)
        self.assertEqual(store.start().stop(), 0)
        file = store.data / "member.json"
        file.write_text(json.dumps({**json.loads(file.read_text()), "version": "1"}))
        self.assertIn("'version' is not of type 'integer'", ringfort(*store.arguments, check=False).stderr)


if __name__ == "__main__":
    unittest.main()
