import StorageWire

/// A bucket's snapshots and base as a record, from which `ringfort bucket repair` restores them if the head is lost.
///
/// Format: Documentation/formats/table-head.md.
struct CatalogCopy: Equatable, Sendable {
    /// The stored items of the head.
    private let catalog, base: [UInt8]?
    private let generation: Timestamp

    static let name: [UInt8] = [0, 0, UInt8(ascii: "s")]
    /// The head gets it before the first copy is written. So a copy without it proves that a head was lost.
    static let mark = ObjectHead.Header(name: Array("s3-snapshots-copied".utf8), value: Array("1".utf8))
    private static let generationItem = Array("s3-generation".utf8)

    /// `nil` if the bucket has nothing to lose.
    init?(of head: TableHead) {
        guard head.base != nil || !head.snapshots.snapshots.isEmpty else { return nil }
        catalog = head.storedItem(SnapshotCatalog.item)
        base = head.storedItem(BucketBase.item)
        generation = head.generation
    }

    init(record: ObjectHead) {
        catalog = record.item(SnapshotCatalog.item)
        base = record.item(BucketBase.item)
        generation = Timestamp(rawValue: record.item(Self.generationItem)?.decimal ?? 0)
    }

    var metadata: ObjectMetadata {
        let values = [
            (SnapshotCatalog.item, catalog), (BucketBase.item, base),
            (Self.generationItem, Array(String(generation.rawValue).utf8)),
        ]
        return ObjectMetadata(
            contentType: Array("application/x-snapshots".utf8),
            items: values.compactMap { name, value in value.map { MetadataItem(name: name, value: $0) } })
    }

    private var snapshots: SnapshotCatalog { catalog.map { SnapshotCatalog(stored: $0) } ?? SnapshotCatalog() }

    var isRetired: Bool { snapshots.isRetired }

    /// Whether this head has lost what was copied, although nobody has deleted the bucket.
    func isMissing(from head: TableHead) -> Bool {
        head.generation <= generation && (head.storedItem(Self.mark.name) == nil || head.snapshots.isUnreadable)
    }

    /// The head with the copied snapshots before its own, and with the generation by which forks know it.
    ///
    /// - Parameters:
    ///   - epoch: the highest one that a record of the bucket names.
    ///   - mayRetire: false for a bucket that a client has created again.
    func restored(in head: TableHead, epoch: UInt64, at time: Timestamp, mayRetire: Bool = false) -> TableHead {
        let (old, new) = (self.snapshots, head.snapshots)
        var snapshots = old.snapshots.filter { new.snapshot(number: $0.number) == nil }
        for index in snapshots.indices where new.snapshot(named: snapshots[index].name) != nil {
            snapshots[index].name = "recovered-\(snapshots[index].number)"
        }
        var merged = SnapshotCatalog(
            epoch: max(epoch, old.epoch, new.epoch),
            snapshots: (snapshots + new.snapshots).sorted { $0.number < $1.number })
        merged.isRetired = new.isRetired || mayRetire && old.isRetired
        var items = [merged.header, Self.mark]
        if let base, head.base == nil { items.append(ObjectHead.Header(name: BucketBase.item, value: base)) }
        var head = head
        for item in items { head.merge(TableHead.Item(name: item.name, value: item.value, timestamp: time)) }
        if generation > .never { head.merge(TableHead.Item(name: [], value: [], timestamp: generation)) }
        return head
    }
}

extension TableHead {
    /// The items about snapshots and bases. They are no settings, and mean nothing without the bucket's records.
    static let historyItems = [
        SnapshotCatalog.item, BucketBase.item, SnapshotSpace.item, FillProgress.item, CatalogCopy.mark.name,
        BucketBase.migrated.name,
    ]
}
