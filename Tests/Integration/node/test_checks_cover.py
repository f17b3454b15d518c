"""Fails for a background worker, or a connection to the outside, that no health check covers."""
# run.py: level=ci part=store

import pathlib
import re
import unittest

from harness.cloud import Cloud
from harness.ringfort import ringfort_json

SOURCES = pathlib.Path(__file__).parents[3] / "Sources"
FILES = {str(path.relative_to(SOURCES)): path.read_text() for path in SOURCES.rglob("*.swift")}

CONNECTS = re.compile(
    r"\b(HTTPClient|HTTPDispatcher|Webhook|OutboundRequest|BrokerConnection|LDAPConnection|SMTPServer|OVSDBClient"
    r"|S3Client|SiteCall|PQconnectdbParams)\("
)
# The finding that reports each connection's failure, by the start of its file's path.
CHECKED = {
    "Base/Messaging/": "broker-unavailable",
    "Base/SQL/PostgreSQL/": "database-unavailable",
    "Operator/Alerts/": "alert-channel-failing",
    "Operator/Audit/": "audit-forwarding",
    "Operator/ObjectClient/Serving/": "fill-stuck",
    "Platform/Assemblies/Metering/NotificationIntake": "worker-failing",
    "Platform/Host/ControlNode/": "control-plane-degraded",
    "Platform/Libraries/VolumeBackups/": "backup-target-unavailable",
    "Platform/Runtime/Downloads/ServicePages": "openid-unavailable",
    "Platform/Services/Identity/Directory/": "directory-unavailable",
    "Platform/Services/KeyManager/Root/VaultTransit": "root-key-unavailable",
    "Platform/Services/Networking/OVN/": "ovn-database-unavailable",
    "Proxy/Events/Remotes/": "replication-failing",
    "Proxy/Gateway/IssuerKeys": "web-identity-unavailable",
    "Proxy/Loop/Events/EventCourier": "notification-target-failing",
    "Proxy/Values/Settings/NotificationTargets": "notification-target-failing",
    "Proxy/Workers/Sites/": "site-link-down",
    "Proxy/Workers/Sync/": "worker-failing",
}
# Libraries, and commands, which print their own errors.
NO_NODE = ("Base/HTTPClient/", "Proxy/Loop/Outbound/", "Commands/", "Operator/Bench/", "Operator/Login/")
NO_NODE += tuple(f"Operator/ObjectClient/{part}/" for part in ("Imports", "MC", "Migration", "Requests"))
# They call the node itself, or an address of a user's, who gets the error.
NOT_OUTSIDE = ("Platform/Services/Dashboard/Web/Loopback", "Platform/Assemblies/OrchestrationAssembly")

WORKER = re.compile(r'\b(?:WorkerControl\(name: |\w*Chore\(|PeriodicTask\()"([a-z-]+)"')
# Hypervisors and control nodes watch the chores of these folders as they start them.
OF_OTHER_NODES = ("Platform/Host/", "Platform/Assemblies/Host/", "Platform/Runtime/Cluster/")
# A node has these only with another role or option.
OPTIONAL = {"client-address", "compute-heartbeats", "host-isolation", "minio-files", "network-heartbeats"}
# It ends before the node serves.
OPTIONAL |= {"stop-during-migration"}


class CoverageTests(unittest.TestCase):
    def test_every_outside_connection_has_a_finding(self):
        paths = [path for path, text in FILES.items() if CONNECTS.search(text)]
        unknown = [path for path in paths if not path.startswith((*CHECKED, *NO_NODE, *NOT_OUTSIDE))]
        self.assertEqual(unknown, [], "give each a health check, and name its finding in CHECKED")
        findings = "".join(text for text in FILES.values() if "fix:" in text or "Finding" in text)
        for start, check in CHECKED.items():
            self.assertTrue(any(path.startswith(start) for path in paths), f"{start} connects to nothing")
            self.assertTrue(f'"{check}"' in findings, f"there is no finding {check}")

    def test_every_worker_is_in_the_list_that_the_check_of_workers_reads(self):
        cloud = Cloud().start()
        self.addCleanup(cloud.remove)
        listed = {worker["name"] for worker in ringfort_json("workers", "--data", cloud.data)["workers"]}
        named = {
            name for path, text in FILES.items() if not path.startswith(OF_OTHER_NODES) for name in WORKER.findall(text)
        }
        self.assertGreater(len(named), 50)
        self.assertEqual(named - listed - OPTIONAL, set(), "pass each to `HealthMonitor.watch` or the node's registry")
