import Ring
import StorageWire

/// A bucket, with its account as that is stored.
package struct BucketName: Hashable, Comparable, Sendable {
    package let account: [UInt8]
    package let container: [UInt8]

    /// `ACCOUNT/BUCKET`, without control characters.
    package var path: String { Self.printable(account + [UInt8(ascii: "/")] + container) }

    package static func < (left: BucketName, right: BucketName) -> Bool {
        (left.account + [0] + left.container).lexicographicallyPrecedes(right.account + [0] + right.container)
    }

    static func printable(_ name: [UInt8]) -> String {
        String(decoding: name.map { $0 < 32 || $0 == 127 ? UInt8(ascii: "?") : $0 }, as: UTF8.self)
    }
}

extension BucketName {
    private static let unknownAccount = Array("?".utf8)

    package var hasUnknownAccount: Bool { account == Self.unknownAccount }

    init(ofUnknownAccount container: [UInt8]) { self.init(account: Self.unknownAccount, container: container) }
}

/// The buckets that the tables of a cluster mention. It reads each head from one replica, so it only finds suspects.
struct TableSurvey {
    struct Traces {
        /// Whether the bucket's own table has a head that says it exists.
        var isLive = false
        var isInAccount = false
        var isSharded = false
        /// The shards that were activated and not yet retired.
        var shards: Set<UInt64> = []

        /// Whether no further look is needed.
        var isPlain: Bool { !isSharded && isLive == isInAccount }
    }

    private(set) var buckets: [BucketName: Traces] = [:]
    /// Accounts without a head, all of whose buckets have lost their tables.
    private(set) var unnamedAccounts: Set<PathHash> = []

    private static let pageSize = 256

    /// - Parameter checkpoint: is called before each page, and ends the survey by throwing.
    init(_ proxy: BlockingProxy, only isWanted: (BucketName) -> Bool, checkpoint: () throws -> Void) throws {
        var accounts: Set<[UInt8]> = []
        unnamedAccounts = try Self.forEachHead(.account, proxy, checkpoint) { accounts.insert($0.account) }
        try Self.forEachHead(.container, proxy, checkpoint) { head in
            // An account can have rows and no head.
            accounts.insert(head.account)
            let name = BucketName(account: head.account, container: head.container)
            if isWanted(name) { add(head, of: name) }
        }
        for account in accounts {
            unnamedAccounts.remove(proxy.cluster.hasher.hash(account: account))
            try proxy.forEachPage(of: TableTarget(cluster: proxy.cluster, account: account)) { page in
                try checkpoint()
                for name in page.rows.map({ BucketName(account: account, container: $0.name) }) where isWanted(name) {
                    buckets[name, default: Traces()].isInAccount = true
                }
            }
        }
    }

    private mutating func add(_ head: TableHead, of name: BucketName) {
        guard head.put > head.deleted || head.sharding != nil else { return }
        var traces = buckets[name] ?? Traces()
        traces.isLive = traces.isLive || head.put > head.deleted
        if let state = head.sharding {
            traces.isSharded = true
            if state.activated != .never, state.stage != .retired { traces.shards.insert(state.table) }
        }
        buckets[name] = traces
    }

    /// Visits each table once. The heads that former holders have kept are left out.
    ///
    /// - Returns: the tables that lack a head on some replica.
    @discardableResult
    private static func forEachHead(
        _ kind: TableKind, _ proxy: BlockingProxy, _ checkpoint: () throws -> Void, visit: (TableHead) -> Void
    ) throws -> Set<PathHash> {
        let ring = kind == .account ? proxy.cluster.accounts : proxy.cluster.containers
        var (seen, headless) = (Set<PathHash>(), Set<PathHash>())
        for device in ring.allDevices {
            var next: PathHash? = HashRange.all.first
            while let first = next {
                try checkpoint()
                let range = HashRange(first: first, last: HashRange.all.last)
                let query = TableQuery(device: device, kind: kind, range: range, limit: pageSize)
                let reply = try proxy.ask(.replication(.tables(query)), of: device)
                guard case .replication(.tables(let page)) = reply else { throw reply.asFailure }
                let own = page.tables.filter { ring.devices(of: $0.hash).contains(device) }
                headless.formUnion(own.filter { $0.head == 0 }.map(\.hash))
                let tables = own.filter { $0.head != 0 && seen.insert($0.hash).inserted }
                let replies: [StorageReply] = try proxy.map(tables.map(\.hash)) { loop, hash in
                    let table = TableAddress(device: device, kind: kind, hash: hash)
                    return try await loop.replicas.reply(to: .replication(.head(table)), from: device)
                }
                for case .table(let table) in replies {
                    if let head = table.head.flatMap({ try? TableHead(decoding: $0) }) { visit(head) }
                }
                next = page.isWhole ? nil : page.tables.last?.hash.successor
            }
        }
        return headless
    }
}
