import ClusterMap
import Diagnostics
import LocalNode
import Monitoring
import NIOCore
import Ring
import StorageWire

/// Finds objects of storage policies that the cluster map lacks, as after the restore of an older backup.
struct UnknownPolicies {
    let map: ClusterMap
    let client: ClusterClient

    private static let timeout = TimeAmount.seconds(3)
    /// For the search through all devices.
    private static let timeLimit = TimeAmount.seconds(20)

    func findings(nodes: [NodeView]) throws -> [Finding] {
        let numbers = try policiesWithObjects(nodes).sorted().map { String($0) }
        guard !numbers.isEmpty else { return [] }
        return [
            .problem(
                "unknown-policy",
                "The devices hold objects of storage policies that are not in the cluster map: number "
                    + "\(numbers.joined(separator: ", ")). Requests for those objects fail.",
                fix: "Restore a newer backup, or repeat each `ringfort policy create` since the restored one, with the "
                    + "same options and in the same order. The next policy gets number \(map.policies.count).")
        ]
    }

    /// A device that does not respond has a finding of its own.
    private func policiesWithObjects(_ nodes: [NodeView]) throws -> Set<Int> {
        let deadline = NIODeadline.now() + Self.timeLimit
        var found: Set<Int> = []
        for view in nodes {
            for device in view.status?.devices ?? [] {
                let unknown = (0..<ClusterMap.Limit.policies).dropFirst(map.policies.count)
                var pages = unknown.filter { !found.contains($0) }.map { (policy: $0, first: HashRange.all.first) }
                while !pages.isEmpty, NIODeadline.now() < deadline {
                    let replies = pages.map {
                        ($0.policy, ask(device.device, at: view.node, $0.policy, from: $0.first))
                    }
                    pages = []
                    for (policy, reply) in replies {
                        guard case .replication(.versions(let page)) = try reply.wait() else { continue }
                        if page.versions.contains(where: { $0.kind != .tombstone }) {
                            found.insert(policy)
                        } else if !page.isWhole, let next = page.versions.last?.hash.successor {
                            pages.append((policy, next))
                        }
                    }
                }
            }
        }
        return found
    }

    private func ask(_ device: UInt16, at node: MapNode, _ policy: Int, from first: PathHash) -> EventLoopFuture<
        StorageReply
    > {
        let query = VersionQuery(
            device: device, policy: UInt8(policy), partPower: 0, partitions: [0], first: first,
            limit: VersionQuery.maximumLimit)
        return client.client.begin(
            .replication(.versions(query)), to: node, timeout: Self.timeout)
    }
}
