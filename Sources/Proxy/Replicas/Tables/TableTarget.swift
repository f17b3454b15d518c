package import Ring
package import StorageWire

/// A container or an account and the devices that its replicas are on.
package struct TableTarget: Sendable {
    package let kind: TableKind
    package let account: [UInt8]
    /// Empty for an account.
    package let container: [UInt8]
    package private(set) var hash: PathHash
    package private(set) var primaries: [UInt16]
    /// Which of a container's tables it is.
    private(set) var table = ShardLayout.root
    /// The shard that a worker is to do, if other nodes do the others.
    var share: (table: UInt64, hash: PathHash, range: KeyRange)?
    /// The number of the snapshot that `Listings` lists in place of the live container. `Replicas` ignores it.
    package private(set) var snapshot: UInt64?

    /// An account.
    package init(cluster: Cluster, account: [UInt8]) {
        kind = .account
        self.account = account
        container = []
        hash = cluster.hasher.hash(account: account)
        primaries = cluster.accounts.devices(of: hash)
    }

    /// An account whose name is unknown.
    init(cluster: Cluster, accountHash: PathHash) {
        (kind, account, container) = (.account, [], [])
        hash = accountHash
        primaries = cluster.accounts.devices(of: hash)
    }

    /// A container.
    package init(cluster: Cluster, account: [UInt8], container: [UInt8]) {
        kind = .container
        self.account = account
        self.container = container
        hash = cluster.hasher.hash(account: account, container: container)
        primaries = cluster.containers.devices(of: hash)
    }

    /// One of the tables of this container.
    func table(_ id: UInt64, in cluster: Cluster) -> TableTarget {
        var other = self
        other.table = id
        other.hash = cluster.hasher.hash(account: account, container: container, table: id)
        other.primaries = cluster.containers.devices(of: other.hash)
        return other
    }

    package consuming func at(snapshot: UInt64?) -> TableTarget {
        self.snapshot = snapshot
        return self
    }

    var isContainer: Bool { kind == .container && table == ShardLayout.root }

    package func address(_ device: UInt16) -> TableAddress {
        TableAddress(device: device, kind: kind, hash: hash)
    }
}

/// What a majority of the replicas says of a table.
package struct TableState: Sendable {
    /// `nil` when it was never made.
    package var head: TableHead?
    package var sums: [TableSum]
    /// Timestamp of the newest row, deleted ones included.
    package var lastChange: Timestamp
    /// Whether a majority knows when the container was made anew or reopened. If not, that write was cut off, and the others may still have metadata from before.
    package var isStartKnown = true
    /// Whether a majority has the last change of the bucket's versioning.
    var isVersioningKnown = true
    /// Whether a majority holds the same rows. If not, `sums` are one replica's and may miss acknowledged writes.
    var areSumsAgreed = true
    /// The `TableHead.floor` that a majority has reached, if the read has asked for one.
    var agreedFloor = Timestamp.never

    package var rows: Int64 { sums.reduce(0) { $0 + $1.rows } }
    package var bytes: Int64 { sums.reduce(0) { $0 + $1.bytes } }
    package var count: Int64 { sums.reduce(0) { $0 + $1.count } }

    /// Then the sums are totals, which lag by some seconds.
    var isSharded: Bool { head?.isSharded ?? false }

    package var isLive: Bool { head?.isLive(rows: rows) ?? false }

    /// Whether it is an account that is deleted and can't be made again yet.
    package func isRefusedAccount(at now: Timestamp) -> Bool { head?.isRefused(rows: rows, at: now) ?? false }
}
