"""OpenStack's own dashboard, Horizon, against a cloud of ours. `scripts/install-dependencies browser` installs it."""

import http.cookiejar
import os
import pathlib
import subprocess
import urllib.parse
import urllib.request

from harness.ringfort import ROOT, free_port
from harness.waiting import eventually

PROGRAMS = ROOT / ".build/horizon/bin"
# The first lines are those that the manual gives.
SETTINGS = """
OPENSTACK_KEYSTONE_URL = "http://127.0.0.1:{port}/identity/v3"
OPENSTACK_KEYSTONE_DEFAULT_ROLE = "member"
OPENSTACK_CINDER_FEATURES = {{"enable_backup": True}}

SECRET_KEY = "only for this test"
ALLOWED_HOSTS = ["127.0.0.1"]
DEBUG = COMPRESS_ENABLED = COMPRESS_OFFLINE = False
DEBUG_PROPAGATE_EXCEPTIONS = True
COMPRESS_PRECOMPILERS = ()
STATIC_ROOT = COMPRESS_ROOT = "{directory}/static"
CACHES = {{"default": {{"BACKEND": "django.core.cache.backends.locmem.LocMemCache"}}}}
SESSION_ENGINE = "django.contrib.sessions.backends.cache"
API_RESULT_PAGE_SIZE = 50
"""


class Horizon:
    """A signed-in administrator's session. Style sheets are not compiled, because no browser looks at them."""

    def __init__(self, cloud):
        self.cloud, self.origin = cloud, f"http://127.0.0.1:{free_port()}"
        directory = pathlib.Path(cloud.scratch, "horizon")
        (directory / "local").mkdir(parents=True)
        (directory / "local/__init__.py").touch()
        (directory / "local/local_settings.py").write_text(SETTINGS.format(port=cloud.cloud_port, directory=directory))
        environment = {**os.environ, "HOME": str(directory), "PYTHONPATH": str(directory)}
        command = [PROGRAMS / "gunicorn", "--bind", self.origin.removeprefix("http://"), "--timeout", "300"]
        self.log = directory / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [*command, "openstack_dashboard.wsgi"], env=environment, stdout=log, stderr=log
            )
        self.cookies = http.cookiejar.CookieJar()
        handlers = urllib.request.HTTPCookieProcessor(self.cookies), urllib.request.ProxyHandler({})
        self.opener = urllib.request.build_opener(*handlers)

    def sign_in(self):
        eventually(lambda: "Booting worker" in self.log.read_text(), "Horizon starts", 120)
        self.send("/auth/login/")
        form = {"username": "admin", "password": self.cloud.credentials()["ST_KEY"], "region": "default"}
        self.send("/auth/login/", urllib.parse.urlencode(form).encode(), "application/x-www-form-urlencoded")
        return self

    def send(self, path, body=None, kind="application/json"):
        """The body of a successful response."""
        token = next((cookie.value for cookie in self.cookies if cookie.name == "csrftoken"), "")
        headers = {"X-CSRFToken": token, "Content-Type": kind}
        if path.startswith("/api/"):
            headers["X-Requested-With"] = "XMLHttpRequest"
        with self.opener.open(urllib.request.Request(self.origin + path, body, headers), timeout=300) as response:
            return response.read().decode()

    def stop(self):
        self.process.terminate()
        self.process.wait(60)
