import Monitoring

/// What one round has found in the whole cluster. Does no I/O.
struct Observation {
    /// By key.
    private(set) var alerts: [String: Alert] = [:]
    /// Sources that could not be examined fully. The absence of their alerts means nothing.
    private var unknown: Set<Alert.Source> = []

    /// The findings of a node whose devices could not be examined.
    private static let absenceChecks = ["node-unreachable", "node-outdated", "wrong-node"]

    /// - Parameter findings: `nil` if they are not known.
    mutating func add(_ findings: [Finding]?, from source: Alert.Source, isComplete: Bool = true) {
        if findings == nil || !isComplete { unknown.insert(source) }
        for alert in (findings ?? []).flatMap({ Alert.all(of: $0, from: source) }) where alerts[alert.key] == nil {
            alerts[alert.key] = alert
        }
    }

    /// Adds what the checks of the whole cluster have found.
    mutating func add(cluster results: CheckResults, nodes: [String]) {
        let byNode = Dictionary(grouping: results.findings, by: \.node)
        add(byNode[nil] ?? [], from: .init(part: .cluster), isComplete: results.isComplete)
        add([], from: .init(part: .replication), isComplete: results.isComplete)
        for node in nodes {
            let findings = byNode[node] ?? []
            let isAbsent = findings.contains { Self.absenceChecks.contains($0.check) }
            add(findings, from: .init(part: .store, node: node), isComplete: results.isComplete && !isAbsent)
        }
    }

    /// - Parameter report: `nil` if the node has not responded.
    mutating func add(_ report: AlertCalls.Report?, of node: String) {
        add(
            report?.machine?.findings, from: .init(part: .machine, node: node),
            isComplete: report?.machine?.isComplete == true)
        add(
            report?.cloud.filter(\.isAboutHost), from: .init(part: .host, node: node),
            isComplete: report?.isCloudReady != false)
        for finding in report?.cloud ?? [] where !finding.isAboutHost {
            for var alert in Alert.all(of: finding, from: .init(part: .cloud)) {
                if alerts[alert.key].map({ $0.witness == node }) ?? true { alert.witness = node }
                alerts[alert.key] = alert
            }
        }
    }

    /// Whether the alert is known not to hold.
    func rulesOut(_ alert: Alert) -> Bool {
        alerts[alert.key] == nil && !unknown.contains(alert.source)
            && alert.witness.map { unknown.contains(.init(part: .host, node: $0)) } != true
    }
}
