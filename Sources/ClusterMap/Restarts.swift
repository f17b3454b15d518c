package import Ring

/// What the layout itself keeps from working while one node is down, however healthy the others are.
package struct Restarts {
    private let map: ClusterMap

    /// Wider codes save little more, and make rebuilds and small reads dearer.
    private static let maxProposedData = 8

    package init(_ map: ClusterMap) { self.map = map }

    /// A sentence for each policy, and for the listings, that cannot do without some node.
    ///
    /// - Parameter node: the id of the only node to consider.
    package func outages(of node: String? = nil) -> [(subject: String, message: String)] {
        let ofPolicies = map.policies.indices.filter { !map.policies[$0].isRemoved }.compactMap { index in
            outage(ofPolicy: index, node: node).map {
                (subject: map.policies[index].name, message: "Policy \(map.policies[index].name): \($0)")
            }
        }
        let listings = [map.builders.account, map.builders.container].flatMap {
            nodesWithoutQuorum(in: $0.ring(), for: nil)
        }
        guard let names = names(of: Set(listings), only: node) else { return ofPolicies }
        let message = "Listings: While \(names) is down, requests will fail, because it has too many of their replicas."
        return ofPolicies + [(subject: "listings", message: message)]
    }

    /// For a policy with erasure coding on several nodes: what stops, and a code with which it would not.
    package func warning(ofPolicy index: Int) -> String? {
        guard map.policies[index].erasure != nil, Set(map.devices.map(\.node)).count > 1 else { return nil }
        return outage(ofPolicy: index).map { "\($0) \(codeAdvice(for: map.effectiveClass(ofPolicy: index)))" }
    }

    private func outage(ofPolicy index: Int, node: String? = nil) -> String? {
        let (policy, ring) = (map.policies[index], map.builders.objects[index].ring())
        if let names = names(of: nodesWithoutQuorum(in: ring, for: policy), only: node) {
            let held = policy.erasure.map { "fragments or replicas of \($0)" } ?? "replicas"
            return "While \(names) is down, reads and writes will fail, because it has too many of the \(held)."
        }
        guard let scheme = policy.erasure else { return nil }
        let used = Set(ring.devices.compactMap { $0 }.filter { $0.weight > 0 }.map(\.id))
        let counts = Dictionary(grouping: map.devices.filter { used.contains($0.id) }, by: \.node).mapValues(\.count)
        let total = counts.values.reduce(0, +)
        let needed = counts.filter { total - $0.value < scheme.writeQuorum && (node ?? $0.key) == $0.key }
        guard let names = names(of: Set(needed.keys), only: node) else { return nil }
        return "While \(names) is down, even for a restart, large writes will fail: \(scheme) needs "
            + "\(scheme.writeQuorum) devices for a write, and \(total - (needed.values.max() ?? 0)) are left."
    }

    /// The cheapest code with two parity fragments that keeps reading and writing while any node is down. On a single
    /// node, while any device is down.
    package func fittingCode(for deviceClass: DeviceClass? = nil) -> ErasureScheme? {
        let perNode = Dictionary(grouping: map.usableDevices(deviceClass), by: \.node).values.map(\.count)
        let total = perNode.reduce(0, +)
        let counts = perNode.count == 1 ? Array(repeating: 1, count: total) : perNode
        return (2...Self.maxProposedData).reversed().compactMap { ErasureScheme(data: $0, parity: 2) }.first { scheme in
            guard let held = Self.leastInOneGroup(of: counts, scheme) else { return false }
            return held <= scheme.parity && total - (counts.max() ?? 0) >= scheme.writeQuorum
                && Quorum(replicas: scheme.replicas).isMajority(scheme.replicas - held)
        }
    }

    /// The most fragments in one group of devices in the best placement; `nil` if there are too few devices.
    static func leastInOneGroup(of counts: [Int], _ scheme: ErasureScheme) -> Int? {
        (1...scheme.fragments).first { limit in counts.reduce(0) { $0 + min($1, limit) } >= scheme.fragments }
    }

    /// A sentence that proposes `fittingCode`.
    package func codeAdvice(for deviceClass: DeviceClass? = nil) -> String {
        fittingCode(for: deviceClass).map { "The code \($0) fits this cluster." }
            ?? "No code keeps writing in this cluster: use replicas, or have three nodes of two devices, or four of one."
    }

    /// The ids of the nodes without which some partition has no majority, or too few fragments.
    private func nodesWithoutQuorum(in ring: Ring, for policy: MapPolicy?) -> Set<String> {
        let numbers = Dictionary(map.nodes.enumerated().map { ($1.id, $0) }) { first, _ in first }
        let owners = Dictionary(map.devices.map { ($0.id, numbers[$0.node]) }) { first, _ in first }
        let holders = ring.devices.map { device in device.flatMap { owners[$0.id] ?? nil } }
        var needed: Set<Int> = []
        for partition in 0..<ring.partitionCount {
            let primaries = ring.primaries(of: partition)
            let replicas = min(primaries.count, policy?.erasure?.replicas ?? .max)
            let majority = policy?.isEventual == true ? 1 : Quorum(replicas: replicas).majority
            for place in 0..<primaries.count {
                guard let node = holders[primaries[place]] else { continue }
                var (votes, fragments) = (0, 0)
                for other in 0..<primaries.count where holders[primaries[other]] != node {
                    fragments += 1
                    if other < replicas { votes += 1 }
                }
                if votes < majority || fragments < policy?.erasure?.data ?? 0 { needed.insert(node) }
            }
        }
        return Set(needed.map { map.nodes[$0].id })
    }

    /// As in "while … is down"; `nil` for no node.
    private func names(of ids: Set<String>, only node: String?) -> String? {
        let names = map.nodes.filter { ids.contains($0.id) && (node ?? $0.id) == $0.id }.map(\.name)
        guard names.count > 1 else { return names.first.map { "node \($0)" } }
        if names.count == Set(map.devices.map(\.node)).count { return "any node" }
        return "one of the nodes \(names.prefix(5).joined(separator: ", "))" + (names.count > 5 ? " and others" : "")
    }
}
