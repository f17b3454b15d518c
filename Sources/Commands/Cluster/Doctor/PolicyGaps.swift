package import Access
package import ClusterMap
import Daemon
package import Diagnostics
package import LocalNode
package import Monitoring
import NIOCore
import Proxy
import Ring
import S3Protocol
import StorageWire

/// Finds the buckets and users whose policies do not bind the Swift API, in a cluster that has not turned that on.
package struct PolicyGaps {
    private let map: ClusterMap
    private let client: ClusterClient

    private static let pageSize = 256
    private static let timeout = TimeAmount.seconds(3)
    /// For the search through all containers.
    private static let timeLimit = TimeAmount.seconds(20)
    /// Of buckets, and of users, in one finding.
    private static let maxNames = 1000

    package init(map: ClusterMap, client: ClusterClient) {
        self.map = map
        self.client = client
    }

    /// - Parameter data: the data directory, for the suggested command.
    package func findings(nodes: [NodeView], users: UserFile?, data: String) throws -> [Finding] {
        guard (try? ProxySettings(map.settings, proxies: 1))?.swiftEnforcesPolicies != true else { return [] }
        let (buckets, isComplete) = try restrictedBuckets(nodes)
        let restricted = (users?.list ?? []).filter { user in
            (users?.policies(of: user) ?? []).contains { (try? UserPolicy(stored: $0.document))?.hasDenials ?? true }
        }
        let sentences = [
            Self.list("The Deny statements or BlockPublicAcls of these buckets", buckets.sorted()),
            Self.list(
                "The Deny statements of these users",
                restricted.map { String(decoding: $0.qualifiedName, as: UTF8.self) }),
            isComplete ? nil : "Not all buckets could be checked for Deny statements that the Swift API ignores.",
        ].compactMap { $0 }
        guard !sentences.isEmpty else { return [] }
        let command =
            "ringfort settings set --data \(Quoting.shell(data)) \(Setting.swiftEnforcesPolicies.rawValue) yes"
        return [
            .note(
                "swift-ignores-policies", sentences.joined(separator: " "),
                fix: "When all nodes are upgraded and no Swift client depends on this access, run `\(command)`.")
        ]
    }

    private static func list(_ subject: String, _ names: [String]) -> String? {
        guard !names.isEmpty else { return nil }
        let more = names.count > maxNames ? " and \(names.count - maxNames) more" : ""
        return "\(subject) do not bind the Swift API: \(names.prefix(maxNames).joined(separator: ", "))\(more)."
    }

    /// Reads each container from the first of its primaries that is reachable.
    private func restrictedBuckets(_ nodes: [NodeView]) throws -> (names: [String], isComplete: Bool) {
        let deadline = NIODeadline.now() + Self.timeLimit
        let ring = map.rings.container
        let devices = nodes.flatMap { view in (view.status?.devices ?? []).map { (id: $0.device, node: view.node) } }
        let reachable = Set(devices.map { Int($0.id) })
        var names: [String] = []
        var isComplete = (0..<ring.partitionCount).allSatisfy {
            ring.primaries(of: $0).contains(where: reachable.contains)
        }
        for (device, node) in devices {
            func ask(_ request: StorageRequest) -> EventLoopFuture<StorageReply> {
                client.client.begin(request, to: node, timeout: Self.timeout)
            }
            var range: HashRange? = .all
            while let wanted = range {
                guard NIODeadline.now() < deadline else { return (names, false) }
                let query = TableQuery(device: device, kind: .container, range: wanted, limit: Self.pageSize)
                guard case .replication(.tables(let page)) = try ask(.replication(.tables(query))).wait() else {
                    isComplete = false
                    break
                }
                let own = page.tables.filter {
                    ring.primaries(of: $0.hash).first(where: reachable.contains) == Int(device)
                }
                for reply in own.map({
                    ask(.replication(.head(TableAddress(device: device, kind: .container, hash: $0.hash))))
                }) {
                    switch try reply.wait() {
                    case .table(let table): if let name = Self.name(ifRestricted: table) { names.append(name) }
                    case .failed: isComplete = false
                    default: break
                    }
                }
                range =
                    page.isWhole
                    ? nil : page.tables.last?.hash.successor.map { HashRange(first: $0, last: wanted.last) }
            }
        }
        return (names, isComplete)
    }

    private static func name(ifRestricted table: TableReply) -> String? {
        guard let head = table.head.flatMap({ try? TableHead(decoding: $0) }),
            head.isLive(rows: head.shardTotals?.rows ?? table.sums.reduce(0) { $0 + $1.rows }),
            head.hasPolicyRestrictions
        else { return nil }
        // A container's name can hold control characters.
        let path = (head.account + [UInt8(ascii: "/")] + head.container).map {
            $0 < 32 || $0 == 127 ? UInt8(ascii: "?") : $0
        }
        return String(decoding: path, as: UTF8.self)
    }
}
