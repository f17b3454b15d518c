import ClusterMap
import Diagnostics
import LocalNode
import NIOCore
import Ring
import StorageWire

/// Searches the heads of all buckets.
struct BucketSearch {
    let map: ClusterMap
    let client: ClusterClient

    private static let pageSize = 256
    private static let timeout = TimeAmount.seconds(3)
    /// For the search through all containers.
    private static let timeLimit = TimeAmount.seconds(20)

    /// Reads each container from the first of its primaries that is reachable.
    func find(on nodes: [NodeView], where matches: (TableHead) -> Bool) throws -> (heads: [TableHead], isComplete: Bool)
    {
        let deadline = NIODeadline.now() + Self.timeLimit
        let ring = map.rings.container
        let devices = nodes.flatMap { view in (view.status?.devices ?? []).map { (id: $0.device, node: view.node) } }
        let reachable = Set(devices.map { Int($0.id) })
        var heads: [TableHead] = []
        var isComplete = (0..<ring.partitionCount).allSatisfy {
            ring.primaries(of: $0).contains(where: reachable.contains)
        }
        for (device, node) in devices {
            func ask(_ request: StorageRequest) -> EventLoopFuture<StorageReply> {
                client.client.begin(request, to: node, timeout: Self.timeout)
            }
            var range: HashRange? = .all
            while let wanted = range {
                guard NIODeadline.now() < deadline else { return (heads, false) }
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
                    case .table(let table): if let head = Self.liveHead(of: table), matches(head) { heads.append(head) }
                    case .failed: isComplete = false
                    default: break
                    }
                }
                range =
                    page.isWhole
                    ? nil : page.tables.last?.hash.successor.map { HashRange(first: $0, last: wanted.last) }
            }
        }
        return (heads, isComplete)
    }

    private static func liveHead(of table: TableReply) -> TableHead? {
        guard let head = table.head.flatMap({ try? TableHead(decoding: $0) }),
            head.isLive(rows: head.shardTotals?.rows ?? table.sums.reduce(0) { $0 + $1.rows })
        else { return nil }
        return head
    }

    /// A container's name can hold control characters.
    static func path(of head: TableHead) -> String {
        let path = (head.account + [UInt8(ascii: "/")] + head.container).map {
            $0 < 32 || $0 == 127 ? UInt8(ascii: "?") : $0
        }
        return String(decoding: path, as: UTF8.self)
    }
}
