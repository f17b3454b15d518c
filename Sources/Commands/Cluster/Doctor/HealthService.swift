import Alerts
import ClusterMap
package import Daemon
import Diagnostics
import Faults
import JSON
import LocalNode
package import Monitoring
package import RemoteCalls
import Synchronization

/// Gives the results of a node's health checks to commands, to other nodes and to Prometheus.
package final class HealthService: Sendable {
    /// What only one node can find.
    struct NodeReport: StoredValue {
        let data: String
        let findings: [Finding]
    }

    static let nodeCall = NodeCall<Freshness, NodeReport>(
        "health.node", timeout: Freshness.fresh.timeout(for: .node) + .seconds(3))
    private static let clusterCall = NodeCall<Freshness, NodeHealth>(
        "health.cluster", timeout: Freshness.fresh.timeout(for: .cluster) + .seconds(10))
    private static let maxWaiters = 64
    /// `Fault.ending` would reach the caller as the outage of a node that has yet to serve the call.
    static let stopping = Fault(410, "The node is stopping.")

    private let health: HealthMonitor
    private let waiters = Atomic(0)

    private init(_ health: HealthMonitor) { self.health = health }

    /// - Parameter name: of this node.
    package static func serve(
        _ health: HealthMonitor, of checks: StoreChecks, on calls: CallTable, metrics: MetricsRegistry,
        name: @escaping @Sendable () -> String?
    ) throws {
        let service = HealthService(health)
        service.serve(nodeCall, on: calls) {
            NodeReport(data: checks.directory.path, findings: health.report($0, of: [.node], on: name()).findings)
        }
        service.serve(clusterCall, on: calls) { NodeHealth(health.report($0, on: name()), cloudPort: nil) }
        try metrics.gauges(
            "ringfort_health_findings", "Current findings of ringfort doctor, in the whole cluster",
            byEach: ["check", "severity", "node"]
        ) {
            let series = health.report(.cached, on: name()).findings.map { finding in
                let severity = finding.isProblem ? "problem" : finding.raisesAlert ? "warning" : "note"
                return ([finding.check, severity, finding.node ?? ""], 1.0)
            }
            return Dictionary(series, uniquingKeysWith: +)
        }
    }

    /// Each caller has a thread, so that it never waits behind calls that need the cloud's database.
    private func serve<Response>(
        _ call: NodeCall<Freshness, Response>, on calls: CallTable,
        _ report: @escaping @Sendable (Freshness) -> Response
    ) {
        calls.serveLater(call) { [self] freshness, respond in
            do {
                guard waiters.add(1, ordering: .relaxed).newValue <= Self.maxWaiters else {
                    throw Fault(503, "Too many callers wait for the health checks.")
                }
                try ServiceThread(named: "health") { [self] in
                    let response = report(freshness)
                    // A node that stops removes its checks, and would seem healthy.
                    respond(health.isStopping ? .failure(Self.stopping) : .success(response))
                    waiters.subtract(1, ordering: .relaxed)
                }.detach()
            } catch {
                waiters.subtract(1, ordering: .relaxed)
                respond(.failure(error))
            }
        }
    }

    /// Asks the running node for its report on the cluster, and returns a function that waits for it.
    static func request(_ freshness: Freshness, from client: ClusterClient, in directory: ClusterDirectory) throws
        -> () throws -> HealthReport
    {
        let identity = try directory.open()
        let reply = try CallClient(client.client, identity: identity).begin(clusterCall, freshness, at: client.node)
        return {
            do { return try reply().report } catch {
                // As when this program has been installed, and the node of version 1.0 has yet to restart.
                let list = StoreChecks(directory, identity: identity)
                let checks = list.ofCluster(through: client.node) + list.ofMachine(process: Int32(client.node.process))
                var report = try HealthFile(directory).read(of: client.node)
                for outcome in checks.filter({ freshness == .fresh || !$0.isSearch }).map({ $0.run(freshness) }) {
                    report.findings += outcome.findings + outcome.relayed
                }
                let formats = (try? directory.storedMap())?.formats ?? .current
                report.findings.append(finding(forSilenceOf: "This node", error, formats: formats))
                return report
            }
        }
    }

    /// For a node that has not returned the results of its checks.
    ///
    /// - Parameter formats: of the cluster. Until its upgrade is finished, a node may run a release without checks.
    static func finding(forSilenceOf node: String, _ error: any Error, formats: FormatLevel) -> Finding {
        let message = "\(node) has not reported on its workers and connections"
        let fix = "Read `journalctl -u ringfort` there, and restart the node."
        let finding: Finding =
            if (error as? Fault)?.status == stopping.status || formats < .release1Point1 {
                .note("check-skipped", message, fix: "It may be stopping, or run version 1.0.")
            } else if error.isInterruption, !(error is CallClient.NoResponse) {
                .problem("check-failed", message + ", and may hang in its start", fix: "Wait a few seconds. " + fix)
            } else {
                .problem("check-failed", message, fix: fix)
            }
        return finding.because(Finding.reason(error))
    }
}
