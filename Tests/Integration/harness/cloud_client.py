"""OpenStack's command line clients. Most of their time goes into loading themselves, so that each command runs in a fork of a process that has done so."""

import contextlib
import functools
import gc
import importlib
import importlib.metadata
import os
import signal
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
TIMEOUT_SECONDS = 600


@functools.cache
def load_openstack():
    """Loads what every command would load for itself: all commands, formatters and the list of packages."""
    # Collecting would take a fifth of the time, and find nothing.
    gc.disable()
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        for part in PARTS:
            importlib.import_module(part)
        for distribution in importlib.metadata.distributions():
            for entry in distribution.entry_points:
                if entry.group.startswith(("openstack.", "cliff.formatter.")):
                    # The client, too, skips a plugin's command that does not load.
                    with contextlib.suppress(ImportError, AttributeError):
                        entry.load()
        importlib.import_module("cliff.command")._get_distributions_by_modules()
        # It loads the plugins for signing in.
        sys.modules["openstackclient.shell"].OpenStackShell()
    gc.enable()
    return sys.modules["openstackclient.shell"].main


def run_client(arguments, environment):
    """The finished process of an `openstack` command."""
    return run_forked(load_openstack(), arguments, environment)


def run_swift(arguments, environment, directory):
    """The finished process of a `swift` command."""
    return run_forked(importlib.import_module("swiftclient.shell").main, ["swift", *arguments], environment, directory)


def run_aws(arguments, environment, directory):
    """The finished process of an `aws` command."""
    driver = importlib.import_module("awscli.clidriver")
    # The import has set this.
    environment = {**environment, "AWS_DATA_PATH": os.environ["AWS_DATA_PATH"]}
    return run_forked(lambda words: driver.create_clidriver().main(words), arguments, environment, directory)


def run_forked(main, arguments, environment, directory="."):
    with tempfile.TemporaryFile("w+") as out, tempfile.TemporaryFile("w+") as errors:
        child = os.fork()
        if child == 0:
            become(main, list(map(str, arguments)), environment, directory, out, errors)
        _, status = os.waitpid(child, 0)
        for file in (out, errors):
            file.seek(0)
        return subprocess.CompletedProcess(arguments, os.waitstatus_to_exitcode(status), out.read(), errors.read())


def become(main, arguments, environment, directory, out, errors):
    """Never returns: whatever the tests have open is none of the client's business."""
    code = 1
    try:
        # A collection would copy every page that is shared with the parent.
        gc.disable()
        signal.alarm(TIMEOUT_SECONDS)
        os.chdir(directory)
        os.dup2(out.fileno(), 1)
        os.dup2(errors.fileno(), 2)
        sys.stdout, sys.stderr = open(1, "w", closefd=False), open(2, "w", closefd=False)
        os.environ.clear()
        os.environ.update(environment)
        code = main(arguments) or 0
    except SystemExit as end:
        code = end.code or 0
        if isinstance(code, str):
            print(code, file=sys.stderr)
    except BaseException:
        traceback.print_exc()
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        # `federation protocol set` returns what it has changed, where others return a status.
        os._exit(code if isinstance(code, int) else int(not isinstance(code, tuple)))
