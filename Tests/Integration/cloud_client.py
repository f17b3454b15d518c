"""OpenStack's command line client. Most of its time goes into loading itself, so that each command runs in a fork of a process that has done so."""

import importlib
import os
import subprocess
import sys
import tempfile
import traceback
import warnings

# What commands load when they run.
PARTS = [
    "openstack.connection", "openstackclient.shell", "openstackclient.identity.client", "openstackclient.image.client",
    "openstackclient.object.client", "openstackclient.compute.client", "openstackclient.network.client",
    "openstackclient.volume.client", "keystoneclient.v3.client",
]


def run_client(arguments, environment):
    """The finished process of a command."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        for part in PARTS:
            importlib.import_module(part)
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as errors:
        child = os.fork()
        if child == 0:
            become(list(map(str, arguments)), environment, out, errors)
        _, status = os.waitpid(child, 0)
        for file in (out, errors):
            file.seek(0)
        return subprocess.CompletedProcess(arguments, os.waitstatus_to_exitcode(status), out.read(), errors.read())


def become(arguments, environment, out, errors):
    """Never returns: whatever the tests have open is none of the client's business."""
    code = 1
    try:
        os.dup2(out.fileno(), 1)
        os.dup2(errors.fileno(), 2)
        sys.stdout, sys.stderr = open(1, "w", closefd=False), open(2, "w", closefd=False)
        os.environ.clear()
        os.environ.update(environment)
        code = sys.modules["openstackclient.shell"].main(arguments) or 0
    except SystemExit as end:
        code = end.code or 0
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        # `federation protocol set` returns what it has changed, where others return a status.
        os._exit(code if isinstance(code, int) else int(not isinstance(code, tuple)))
