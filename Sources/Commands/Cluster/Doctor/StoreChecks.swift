package import Alerts
package import AuditLog
import ClusterMap
package import Daemon
import Diagnostics
package import LocalNode
package import Monitoring
package import Proxy

/// The list of the store's health checks. `doctor`, `status`, the dashboard, alerts and the metric are views of it, and
/// of those that the cloud's services add. See Documentation/decisions/0121-one-list-of-checks.md.
package struct StoreChecks: Sendable {
    /// One check of the whole cluster.
    private struct Row: Sendable {
        let name: String
        let interval: Duration
        let examine: @Sendable (Survey) throws -> [Finding]
    }

    /// - Parameter interval: for how long a result is reused. Without one, it runs for every `status`.
    private static func cluster(
        _ name: String, every interval: Duration = .zero, _ examine: @escaping @Sendable (Survey) throws -> [Finding]
    ) -> Row {
        Row(name: name, interval: interval, examine: examine)
    }

    private static let rows = [
        cluster("nodes") { try ClusterHealth(map: $0.map, nodes: $0.nodes, data: $0.data).findings },
        cluster("space") { try Capacity(map: $0.map, nodes: $0.nodes, calls: $0.calls).findings },
        cluster("links") { try NodeDiagnosis.findings($0.diagnoses(), of: $0.nodes) },
        cluster("state-copies") { try StateReport.findings(of: $0.nodes, $0.calls, data: $0.data) },
        cluster("lost-objects") {
            try LossHealth($0.calls, nodes: $0.nodes, data: $0.data).findings(searchesListings: $0.freshness == .fresh)
        },
        cluster("snapshots") { try SnapshotHealth.findings($0.workers()) },
        cluster("conversions") { try ConversionHealth.findings($0.workers()) },
        cluster("denied-rules") { try DeniedRules.findings($0.workers()) },
        cluster("locks") { try UnprotectedLocks.findings($0.workers()) },
        cluster("slash-keys") { try SlashKeys.findings($0.workers()) },
        cluster("repair") { try PausedRepair.findings($0.workers()) },
        cluster("replication", every: .seconds(60)) { try ReplicationHealth.examine(map: $0.map, data: $0.data) },
        cluster("site-link", every: .seconds(15)) { try SiteHealth.findings(map: $0.map, data: $0.data) },
        cluster("transfers", every: .seconds(300)) { try UnfinishedTransfers.findings(data: $0.data) },
        cluster("open-defaults", every: .seconds(300)) {
            try OpenDefaults(map: $0.map, data: $0.data).findings(users: $0.users(), nodes: $0.diagnoses())
        },
        cluster("listings", every: .seconds(3600)) {
            try ListingHealth.findings(map: $0.map, nodes: $0.nodes, data: $0.data)
        },
        cluster("unknown-policies", every: .seconds(3600)) {
            try UnknownPolicies(map: $0.map, client: $0.client).findings(nodes: $0.nodes)
        },
        cluster("converted-buckets", every: .seconds(3600)) {
            try ConvertedBuckets.findings(map: $0.map, client: $0.client, nodes: $0.nodes)
        },
        cluster("swift-policies", every: .seconds(3600)) {
            try PolicyGaps(map: $0.map, client: $0.client).findings(nodes: $0.nodes, users: $0.users(), data: $0.data)
        },
    ]

    let directory: ClusterDirectory
    private let identity: ClusterIdentity

    package init(_ directory: ClusterDirectory, identity: ClusterIdentity) {
        // Advice has to work from any directory.
        self.directory = directory.path.hasPrefix("/") ? directory : ClusterDirectory(directory.resolved("."))
        self.identity = identity
    }

    /// Those that need only the machine and its files.
    ///
    /// - Parameter process: of the node, if it runs.
    package func ofMachine(process: Int32?) -> [HealthCheck] {
        let machine = HealthCheck("machine", scope: .node, every: .seconds(300)) { outcome in
            var (member, devices): (MemberFile?, [MapDevice]?)
            // They may explain why a file cannot be read.
            defer {
                outcome.findings += MachineHealth(directory: directory, process: process)
                    .findings(member: member, devices: devices)
            }
            if process != nil { SmartRecords.system.refreshIfDue() }
            member = try MemberFile.open(directory)
            devices = try member.flatMap { try directory.storedMap()?.devices(of: $0.node) }
        }
        let files = HealthCheck("node-files", scope: .node, every: .zero) {
            $0.findings = AlertFile(directory, identity).findings + TakeoverHealth.findings(in: directory)
        }
        return [machine, files]
    }

    /// Those of a running node's workers, and of its connections to the outside.
    package func ofConnections(
        alerts: AlertService, audit: AuditService, gateway: Gateway?,
        workers: @escaping @Sendable () -> [WorkerControl]
    ) -> [HealthCheck] {
        [
            HealthCheck("alert-channels", scope: .cluster, every: .zero) { $0.findings = alerts.findings },
            HealthCheck("audit-log", scope: .node, every: .zero) { $0.findings = audit.findings },
            HealthCheck("notification-targets", scope: .node, every: .zero) {
                $0.findings = OutsideConnections.notificationTargets(workers())
            },
            HealthCheck("bucket-schedules", scope: .node, every: .zero) {
                $0.findings = SnapshotHealth.findings(ofOwn: workers())
            },
            HealthCheck("access-logs", scope: .node, every: .zero) {
                $0.findings = DeniedRules.findings(ofOwn: workers())
            },
            HealthCheck("web-identity", scope: .node, every: .zero) {
                $0.findings = gateway.map(OutsideConnections.issuers) ?? []
            },
        ]
    }

    /// Those of the whole cluster. The quick ones run as one, and share what the nodes have said.
    ///
    /// - Parameter address: of the running node.
    package func ofCluster(through address: NodeFile) -> [HealthCheck] {
        let quick = HealthCheck("cluster", scope: .cluster, every: .zero) { outcome in
            let survey = try Survey(directory, identity, address, outcome.freshness)
            try survey.askOtherNodes(for: &outcome)
            for row in Self.rows where row.interval == .zero {
                do { outcome.findings += try survey.placingAdvice(row.examine(survey)) } catch {
                    outcome.findings.append(HealthCheck.finding(for: error, of: row.name))
                    outcome.isComplete = false
                }
            }
        }
        let others = Self.rows.filter { $0.interval != .zero }.map { row in
            HealthCheck(row.name, scope: .cluster, every: row.interval) { outcome in
                let survey = try Survey(directory, identity, address, outcome.freshness)
                outcome.findings = try survey.placingAdvice(row.examine(survey))
            }
        }
        return [quick] + others
    }
}
