import Monitoring

/// What one round has found in the whole cluster. Does no I/O.
struct Observation {
    /// By key.
    private(set) var alerts: [String: Alert] = [:]
    /// Sources that could not be examined fully. The absence of their alerts means nothing.
    private var unknown: Set<Alert.Source> = []

    /// The cloud's checks that are about the node that reports them. All nodes report the others alike.
    private static let hostCheckPrefixes = [
        "balancer-", "cloud-failed", "control-engine", "daemon-", "export-", "flavor-", "guests-", "hypervisor-",
        "kvm-", "libvirt-", "link-", "openvswitch-", "ovn-controller-", "ovn-northd-", "tunnel-", "uplink-", "worker-",
    ]

    /// - Parameter findings: `nil` if they are not known.
    mutating func add(_ findings: [Finding]?, from source: Alert.Source, isComplete: Bool = true) {
        if findings == nil || !isComplete { unknown.insert(source) }
        for alert in (findings ?? []).flatMap({ Alert.all(of: $0, from: source) }) where alerts[alert.key] == nil {
            alerts[alert.key] = alert
        }
    }

    mutating func add(_ result: BackgroundCheck.Result?, from source: Alert.Source) {
        add(result?.findings, from: source, isComplete: result?.isComplete == true)
    }

    /// - Parameter report: `nil` if the node has not responded.
    mutating func add(_ report: AlertCalls.Report?, of node: String) {
        func isOfHost(_ finding: Finding) -> Bool { Self.hostCheckPrefixes.contains(where: finding.check.hasPrefix) }
        add(report?.machine, from: .init(part: .machine, node: node))
        add(
            report?.cloud.filter(isOfHost), from: .init(part: .host, node: node),
            isComplete: report?.isCloudReady != false)
        for finding in report?.cloud ?? [] where !isOfHost(finding) {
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
