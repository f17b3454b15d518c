import Ring
import StorageWire

/// A bucket's space, as it follows from the tally of its rows.
package struct BucketUsage: Sendable {
    private typealias Amount = SpaceUsage.Amount

    /// What the listing of its open uploads has found.
    struct OpenUploads {
        var count: Int64 = 0
        /// `nil` if there were too many to list.
        var bytes: Int64? = 0
    }

    package private(set) var space = SpaceUsage()
    /// The bytes of data by the storage policy that has them, with those of snapshots and of unused parts.
    package private(set) var bytesByPolicy: [UInt8: Int64] = [:]
    /// The part of `bytesByPolicy` in bodies that an erasure code would keep in replicas.
    package private(set) var smallBytesByPolicy: [UInt8: Int64] = [:]
    /// Whether it reads further objects from a snapshot of another bucket, or from another store.
    package let hasBase: Bool
    /// Whether the replicas have agreed, so that another measurement would give the same.
    let isSettled: Bool
    /// The parts that wait for the sweeper.
    private(set) var unusedPartBytes: Int64 = 0
    /// The manifests of static large objects. They are overhead, but a client can put any data into one.
    private var clientManifests = Amount()

    /// What users can list and delete, snapshots aside.
    var visibleBytes: Int64 { (space[.current] + space[.oldVersions] + space[.uploads] + clientManifests).bytes }

    /// What a record's head and a listing's row take in the log and the index of one device, with short names.
    private static let (recordBytes, rowBytes): (Int64, Int64) = (300, 200)
    private static let holdersOfData: Set<RowClass.Kind> = [.object, .version, .part, .segmentCopy, .kept]

    init(_ tally: ContainerTally, _ uploads: OpenUploads, head: TableHead, cluster: Cluster) {
        hasBase = head.base.map { $0 != .filled } ?? false
        isSettled = tally.isExact
        let isConverting = ConversionProgress(of: head)?.hasMovedAll == false
        var sums: [RowClass.Kind: Amount] = [:]
        var own = Amount()
        for entry in tally.entries {
            guard let rowClass = RowClass(key: entry.key) else { continue }
            // During a conversion, this is where the bodies are going to be.
            let policy = rowClass.policy == head.policy && !rowClass.isSmall ? head.bodyPolicy : rowClass.policy
            let disk = cluster.diskBytes(of: entry.bytes, in: policy, isSmall: rowClass.isSmall)
            let amount = Amount(bytes: entry.bytes, diskBytes: disk, count: entry.rows)
            sums[rowClass.kind] = sums[rowClass.kind, default: Amount()] + amount
            own = own + Self.metadata(of: entry, in: head.policy, cluster)
            if rowClass.kind == .segmentedObject || rowClass.kind == .segmentedVersion {
                clientManifests = clientManifests + Amount(bytes: entry.otherBytes)
            }
            guard Self.holdersOfData.contains(rowClass.kind), entry.bytes > 0 else { continue }
            bytesByPolicy[policy, default: 0] &+= entry.bytes
            if rowClass.isSmall { smallBytesByPolicy[rowClass.policy, default: 0] &+= entry.bytes }
        }
        space[.overhead] = own
        space.isApproximate = !tally.isExact || hasBase || isConverting || uploads.bytes == nil
        func sum(_ kinds: RowClass.Kind...) -> Amount {
            kinds.compactMap { sums[$0] }.reduce(Amount(), +)
        }
        splitVersions(
            keys: sum(.object, .multipartObject) + Amount(count: sum(.segmentedObject).count),
            pointed: sum(.pointer), manifests: sum(.manifestPointer), versions: sum(.version, .multipartVersion),
            segmented: sum(.segmentedVersion))
        let copies = sum(.segmentCopy)
        space[.oldVersions] = space[.oldVersions] + Amount(bytes: copies.bytes, diskBytes: copies.diskBytes)
        var unused = sum(.part) - sum(.multipartObject, .multipartVersion)
        // The rows of parts do not show that a transition has moved them.
        let share = Double(unused.bytes) / Double(max(1, sum(.part).bytes))
        unused.diskBytes = min(unused.diskBytes, Int64(scaling: sum(.part).diskBytes, by: share))
        splitParts(unused: unused, uploads)
        addKept(sum(.kept), head.snapshots)
    }

    private static func metadata(of entry: TableTally.Entry, in policy: UInt8, _ cluster: Cluster) -> Amount {
        let records = cluster.diskBytes(of: entry.rows &* recordBytes &+ entry.otherBytes, in: policy, isSmall: true)
        let rows = Int64(scaling: entry.rows &* rowBytes, by: cluster.containers.replicaCount)
        return Amount(bytes: entry.otherBytes, diskBytes: records + rows)
    }

    /// A current version has a row like any other, so the old ones are what no key points to.
    ///
    /// - Parameters:
    ///   - manifests: the pointers to manifests. The bytes of those that have segments are counted there.
    ///   - segmented: the versions that have segments.
    private mutating func splitVersions(
        keys: Amount, pointed: Amount, manifests: Amount, versions: Amount,
        segmented: Amount
    ) {
        if segmented.count > 0, manifests.bytes > segmented.bytes { space.isApproximate = true }
        var current = pointed + (manifests - segmented)
        current.count = pointed.count + manifests.count
        var old = versions + Amount(count: segmented.count) - current
        // A key shows the storage policy of a moved version a little later, and that of a fork may point into its base.
        current.diskBytes = old.bytes == 0 ? versions.diskBytes : min(current.diskBytes, versions.diskBytes)
        old.diskBytes = versions.diskBytes - current.diskBytes
        space[.current] = keys + current
        space[.oldVersions] = old
    }

    /// Parts that no object refers to belong to an open upload, or wait for the sweeper.
    private mutating func splitParts(unused: Amount, _ uploads: OpenUploads) {
        let bytes = min(uploads.bytes ?? unused.bytes, unused.bytes)
        let disk = bytes == 0 ? 0 : Int64(scaling: unused.diskBytes, by: Double(bytes) / Double(unused.bytes))
        space[.uploads] = Amount(bytes: bytes, diskBytes: disk, count: uploads.count)
        let left = Amount(bytes: unused.bytes, diskBytes: unused.diskBytes) - space[.uploads]
        space[.overhead] = space[.overhead] + left
        unusedPartBytes = left.bytes
    }

    /// After the last snapshot, kept records only wait for the `snapshots` worker.
    private mutating func addKept(_ kept: Amount, _ catalog: SnapshotCatalog) {
        if catalog.snapshots.isEmpty {
            space[.overhead] = space[.overhead] + Amount(diskBytes: kept.diskBytes)
        } else {
            space[.snapshots] = Amount(
                bytes: kept.bytes, diskBytes: kept.diskBytes, count: Int64(catalog.visible.count))
        }
    }
}

extension Cluster {
    /// What bodies take on all devices together, with their replicas or their parity.
    func diskBytes(of bytes: Int64, in policy: UInt8, isSmall: Bool) -> Int64 {
        if !isSmall, let scheme = fragments[policy]?.scheme {
            return Int64(scaling: bytes, by: Double(scheme.fragments) / Double(scheme.data))
        }
        return Int64(scaling: bytes, by: objects[policy]?.replicaCount ?? 1)
    }
}

extension Int64 {
    fileprivate init(scaling bytes: Int64, by factor: Double) {
        let limit = Double(SpaceUsage.Amount.maxFigure / 2)
        self.init(Swift.min(Swift.max(Double(bytes) * factor, 0), limit).rounded())
    }
}
