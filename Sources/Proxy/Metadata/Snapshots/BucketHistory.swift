package import StorageWire

/// What reads and writes of records must know of a bucket that has snapshots or a base. All its targets share one.
package final class BucketHistory: ContainerHistory {
    package let catalog: SnapshotCatalog
    package let base: BucketBase?
    /// The snapshot that is read instead of the live bucket. Nothing may be written then.
    package let view: Snapshot?

    package init(catalog: SnapshotCatalog, base: BucketBase?, view: Snapshot? = nil) {
        self.catalog = catalog
        self.base = base
        self.view = view
    }

    /// `nil` for a bucket that has no base and never had a snapshot.
    package convenience init?(of head: TableHead, view: Snapshot? = nil) {
        let base = head.base
        guard base != nil || view != nil || head.storedItem(SnapshotCatalog.item) != nil else { return nil }
        self.init(catalog: head.snapshots, base: base, view: view)
    }

    package var epoch: UInt64 { catalog.epoch }
    /// Whether records that the bucket lacks are read elsewhere.
    var hasSource: Bool { base != nil && base != .filled }

    func viewing(_ snapshot: Snapshot?) -> BucketHistory { BucketHistory(catalog: catalog, base: base, view: snapshot) }
}

extension ObjectTarget {
    package var history: BucketHistory? { containerHistory.flatMap { $0 as? BucketHistory } }

    package consuming func with(history: BucketHistory?) -> ObjectTarget { with(containerHistory: history) }
}
