"""The five views of a cluster's health: `status`, the dashboard, alerts, a real Prometheus and `doctor`."""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import unittest.mock

from harness.alert_receivers import Webhook
from harness.operating import run, scratch_directory
from harness.ringfort import call, free_port, ringfort
from harness.waiting import eventually

ROOT = pathlib.Path(__file__).parents[3]
PROMETHEUS = shutil.which("prometheus") or shutil.which(ROOT / ".build/prometheus")
SECONDS = 180


def quick_rounds(seconds):
    """Within it, nodes start with rounds of alerts of this length, and with their checks' intervals in proportion."""
    return unittest.mock.patch.dict(os.environ, RINGFORT_TEST_ALERT_MS=str(int(seconds * 1000)))


class Prometheus:
    """It scrapes one node, and evaluates the rules that ship."""

    def __init__(self, add_cleanup, port):
        folder, self.port = scratch_directory(add_cleanup), free_port()
        settings = {
            "global": {"scrape_interval": "500ms", "evaluation_interval": "500ms"},
            "rule_files": [str(ROOT / "monitoring/prometheus-alerts.yml")],
            "scrape_configs": [{"job_name": "ringfort", "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}],
        }
        (folder / "prometheus.yml").write_text(json.dumps(settings))
        command = [PROMETHEUS, "--config.file=prometheus.yml", "--storage.tsdb.path=data", "--log.level=error"]
        process = subprocess.Popen([*command, f"--web.listen-address=127.0.0.1:{self.port}"], cwd=folder)
        add_cleanup(process.wait)
        add_cleanup(process.kill)

    def alerts(self):
        """The labels of those that are pending or firing; `None` while it starts."""
        with contextlib.suppress(OSError, ValueError):
            document = json.loads(call(self.port, "GET", "/api/v1/alerts").body)
            return [alert["labels"] for alert in document["data"]["alerts"]]


class HealthViews:
    def __init__(self, add_cleanup, data, port, page):
        """`page` returns the dashboard's page with the findings."""
        self.data, self.page = data, page
        self.prometheus, self.hook = Prometheus(add_cleanup, port), Webhook(add_cleanup)
        ringfort("alert", "create", "views", "--webhook", self.hook.url, "--data", data)

    def findings(self, check, *command):
        done = run(*command, "--json", "--data", self.data)
        report = json.loads(done.stdout)
        found = report["findings"] if "findings" in report else report["problems"] + report["notes"]
        assert done.returncode == any(finding["severity"] == "problem" for finding in found), done
        return [finding for finding in found if finding["check"] == check]

    def alerts(self, check):
        """Those that are open."""
        alerts = {alert["key"]: alert for message in self.hook.received for alert in message["alerts"]}
        return [alert for alert in alerts.values() if alert["check"] == check and alert["status"] == "firing"]

    def is_in_prometheus(self, check):
        alerts = self.prometheus.alerts()
        return None if alerts is None else any(labels.get("check") == check for labels in alerts)

    def see(self, check, words):
        """Waits until every view has the finding, and returns it. `doctor` comes last, because it runs all checks."""

        def named(findings):
            return next((finding for finding in findings if words in finding["message"]), None)

        eventually(lambda: named(self.findings(check, "status", "--check")), f"status has {check}", SECONDS)
        eventually(lambda: words in self.page().main.text, f"the dashboard has {check}", SECONDS)
        eventually(lambda: named(self.alerts(check)), f"an alert has {check}", SECONDS)
        eventually(lambda: self.is_in_prometheus(check), f"Prometheus has {check}", SECONDS)
        return eventually(lambda: named(self.findings(check, "doctor")), f"doctor has {check}", SECONDS)

    def see_end(self, check, words):
        eventually(lambda: not self.findings(check, "status", "--check"), f"status lacks {check}", SECONDS)
        eventually(lambda: words not in self.page().main.text, f"the dashboard lacks {check}", SECONDS)
        eventually(lambda: not self.alerts(check), f"the alert {check} is resolved", SECONDS)
        eventually(lambda: self.is_in_prometheus(check) is False, f"Prometheus lacks {check}", SECONDS)
        eventually(lambda: not self.findings(check, "doctor"), f"doctor lacks {check}", SECONDS)
