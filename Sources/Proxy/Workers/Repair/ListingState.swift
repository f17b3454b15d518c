import StorageWire

/// What a bucket has lost.
package enum ListingLoss: String, Sendable {
    /// Its own table, with its settings.
    case table
    /// The list of its shards, or the link from its own table to them.
    case layout
    case shards
    /// Its row in the list of the account's buckets.
    case accountEntry = "account-entry"
}

/// The tables of one bucket, as majorities of their replicas have them.
struct ListingState {
    let target: TableTarget
    let accountRow: TableRow?
    let account: TableState
    let root: TableState
    /// Compacted.
    private(set) var layout: ShardLayout
    private(set) var isLayoutLost = false
    private(set) var lostShards: [UInt64] = []

    /// A bucket that is younger may still be on its way into its account's listing.
    private static let creationSeconds: Int64 = 5

    /// - Parameter shards: those that a survey has found in use.
    init(_ name: BucketName, shards: Set<UInt64>, _ proxy: BlockingProxy) throws {
        let cluster = proxy.cluster
        let target = TableTarget(cluster: cluster, account: name.account, container: name.container)
        func readLayout() throws -> ShardLayout {
            try proxy.run { try await $0.replicas.shards.layout(of: target) }.compacted
        }
        self.target = target
        // Each of these is written after the table that it refers to, so it is read before it.
        accountRow = try proxy.run { try await $0.replicas.accountRow(of: target) }
        account = try proxy.state(of: TableTarget(cluster: cluster, account: name.account))
        layout = try readLayout()
        root = try proxy.state(of: target)
        let current = Set(layout.tables)
        let tables = current.union(layout.sources).subtracting([ShardLayout.root]).sorted()
        let states = try proxy.states(of: tables.map { target.table($0, in: cluster) }).map { $0.head?.sharding }
        lostShards = zip(tables, states).filter { LostListing.isLost(shard: $0.1) }.map(\.0)
        let open = Set(layout.segments.filter { !$0.isClosed }.flatMap(\.tables))
        let isReplaced = states.compactMap { $0 }.contains {
            current.contains($0.table) && $0.stage != .open || open.contains($0.table) && $0.upperStage != .open
        }
        let isOutdated = isReplaced || root.head?.sharding?.layoutVersion ?? 0 > layout.version
        guard isOutdated || layout.version == 0 && (root.isSharded || !shards.isEmpty) else { return }
        // A layout is published before anything shows that it exists.
        isLayoutLost = try readLayout().version <= layout.version
    }

    /// Whether the bucket was deleted. If its table is lost, only the account remembers that.
    var isDeleted: Bool { root.wasCreated ? !root.isLive : accountRow?.deleted ?? false }

    /// Whether the bucket's own table was lost or created again, and no longer leads to the shards.
    var isDetached: Bool { layout.version > 0 && !layout.sources.contains(ShardLayout.root) && !root.isSharded }

    /// - Parameter hasObjects: whether an object of the bucket was found before its tables were read.
    func losses(hasObjects: Bool, now: Timestamp) -> [ListingLoss] {
        guard root.wasCreated || !isDeleted && (hasObjects || accountRow != nil) else { return [] }
        let isEstablished = root.head.map {
            $0.put > $0.deleted && !$0.isUnlisted && $0.put.seconds + Self.creationSeconds < now.seconds
        }
        let isUnlisted = accountRow == nil && isEstablished == true && account.head?.isDeletedAccount != true
        let found: [(Bool, ListingLoss)] = [
            (!root.wasCreated, .table), (isLayoutLost || isDetached && root.wasCreated, .layout),
            (!lostShards.isEmpty, .shards), (isUnlisted, .accountEntry),
        ]
        return found.filter(\.0).map(\.1)
    }
}
