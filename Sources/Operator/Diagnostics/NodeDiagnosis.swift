import ClusterMap
import JSON
package import Monitoring
package import RemoteCalls

/// What only a running node knows about its links and its proxy. `doctor` compares those of all nodes.
package struct NodeDiagnosis: StoredValue {
    package static let call = NodeCall<Nothing, NodeDiagnosis>("node.diagnosis", timeout: .seconds(3))

    /// For each peer whose address leads to another node, the id of that node.
    package var otherNodes: [String: String] = [:]
    /// The id of the node with which it shares rate limits; `nil` if it has no API.
    package var coordinator: String?
    /// Whether a limit has applied to one of its requests in the last minutes.
    package var hasLimitedTraffic = false
    /// Some of the buckets that have not taken their access logs, as `ACCOUNT/BUCKET`.
    package var blockedLogBuckets: [String] = []
    /// The names of its `NodeOpening`s. Version 1.0 does not say.
    package var openings: [String]?
    /// The addresses of programs from before 1.0 that it has just rejected. Version 1.0 does not say.
    package var outdatedPeers: [String]?

    package init() {}

    /// Asks the nodes that have responded.
    package static func ask(_ nodes: [NodeView], _ calls: CallClient) throws -> [String: NodeDiagnosis] {
        let reachable = nodes.filter { $0.standing != nil }.map(\.node)
        var reports: [String: NodeDiagnosis] = [:]
        for (node, result) in zip(reachable, try calls.ask(all: reachable, call, Nothing())) {
            reports[node.name] = try? result.get()
        }
        return reports
    }

    /// - Parameter reports: by the name of the node.
    package static func findings(_ reports: [String: NodeDiagnosis], of nodes: [NodeView]) -> [Finding] {
        // `ClusterHealth` reports what this machine has seen itself.
        let misdirected = nodes.filter { $0.otherNode == nil }.compactMap { view -> Finding? in
            let seen = reports.compactMapValues { $0.otherNodes[view.node.id] }
            guard let other = seen.values.min() else { return nil }
            return .wrongNode(other, atAddressOf: view.node, among: nodes, seenFrom: seen.keys.sorted())
        }
        return misdirected + [outdatedPeers(reports), unsharedLimits(reports), blockedLogs(reports)].compactMap { $0 }
    }

    /// This finds a guest's export on a host that is not upgraded yet, while the other nodes still serve it.
    package static func outdatedPeers(_ reports: [String: NodeDiagnosis]) -> Finding? {
        let addresses = Set(reports.values.flatMap { $0.outdatedPeers ?? [] }).sorted()
        guard !addresses.isEmpty else { return nil }
        return .problem(
            "peer-outdated",
            "In the last two minutes, a node or a guest's volume export of a release before 1.0 was rejected from "
                + "\(Finding.list(addresses)).",
            fix: "Upgrade no further node yet. Run this version's `ringfort upgrade check` there, and do what it says.")
    }

    /// A node that cannot reach the coordinator takes the next one, and then keeps a separate count.
    private static func unsharedLimits(_ reports: [String: NodeDiagnosis]) -> Finding? {
        let coordinators = reports.compactMapValues { $0.coordinator }
        let groups = Dictionary(grouping: coordinators) { $0.value }.values.map { group in
            Finding.list(group.map { $0.key }.sorted())
        }
        guard groups.count > 1, reports.values.contains(where: { $0.hasLimitedTraffic }) else { return nil }
        return .problem(
            "limits-not-shared",
            "Each of these groups of nodes allows the whole rate of every limit: "
                + groups.sorted().joined(separator: "; ") + ".",
            fix: "Check that the nodes can reach each other's storage ports, and that none is overloaded.")
    }

    private static func blockedLogs(_ reports: [String: NodeDiagnosis]) -> Finding? {
        let buckets = Set(reports.values.flatMap { $0.blockedLogBuckets }).sorted().map { $0.debugDescription }
        guard !buckets.isEmpty else { return nil }
        return .note(
            "access-logs-waiting",
            "Access logs cannot be written to \(Finding.list(buckets)). "
                + "They wait in memory, and are lost when that is full or the node stops.",
            fix: "The node's log has the reason. Enable the bucket's encryption key, or raise its quota.")
    }
}

extension Finding {
    /// - Parameter observers: the names of the nodes that have met it; none for this machine.
    static func wrongNode(
        _ other: String, atAddressOf node: MapNode, among nodes: [NodeView], seenFrom observers: [String] = []
    ) -> Finding {
        let reached =
            nodes.first { $0.node.id == other }.map { "node \($0.node.name)" } ?? "a node that is not a member"
        let place = observers.isEmpty ? "" : " from \(Finding.list(observers))"
        return Finding.problem(
            "wrong-node",
            "Node \(node.name) is unreachable\(place): port \(node.storagePort) of \(node.host) leads to \(reached).",
            fix: "Correct the DNS record or the address. If \(node.name) has moved or is stopped, start it with an "
                + "address of its own, which it then announces."
        ).about([node.name])
    }
}
