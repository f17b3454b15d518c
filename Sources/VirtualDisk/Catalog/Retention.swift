import NIOCore

/// Decides from one version of a disk's record which of the disk's objects must stay.
///
/// What it does not keep is garbage for good, however old the record is: every later state of the disk and every later
/// snapshot derives from one of the record's heads. So any process may delete it at any time, without a lock.
struct Retention {
    private let disk: Key
    private let keepsFences: Bool
    /// Objects from here on belong to a log that may be replayed, or to a checkpoint that is being written.
    private let horizon: LogPosition
    private let maps: Set<ObjectID>
    private let batchesInUse: Set<LogPosition>

    /// - Parameter batchesInUse: the disk's own batches that the maps of `heads(of:)` refer to.
    init(_ record: DiskRecord, batchesInUse: Set<LogPosition>) {
        disk = record.key
        // Without its fence, a paused former owner could write again and take that for success.
        keepsFences = !record.isDeleted
        let logs = record.snapshots.filter(\.isPending).map(\.head.position)
        horizon = (logs + record.ownHeads.map(\.position)).min() ?? .end
        maps = Set(Self.heads(of: record).compactMap(\.map))
        self.batchesInUse = batchesInUse
    }

    static func heads(of record: DiskRecord) -> [DiskRecord.Head] {
        record.snapshots.map(\.head) + record.ownHeads
    }

    func keeps(_ object: ListedObject) -> Bool {
        ObjectID.parse(object.name).map { keeps($0.id, $0.kind, isFence: object.size == 0) } ?? true
    }

    func keeps(_ id: ObjectID, _ kind: ObjectID.Kind, isFence: Bool) -> Bool {
        guard id.disk == disk, id.position < horizon else { return true }
        switch kind {
        case .map: return maps.contains(id)
        case .batch: return isFence ? keepsFences : batchesInUse.contains(id.position)
        }
    }
}

/// Finds the batches that maps refer to, and remembers the last answer.
struct MapTables {
    private let store: any DiskStore
    private var maps: Set<ObjectID> = []
    private var batches: Set<LogPosition> = []

    init(store: any DiskStore) { self.store = store }

    /// The batches of `disk` that the heads' maps use; `nil` if a map is gone, as it is when the heads are outdated.
    mutating func batches(of heads: [DiskRecord.Head], on disk: Key) throws -> Set<LogPosition>? {
        // The map that a clone starts with cannot refer to the clone's own batches.
        let wanted = Set(heads.compactMap(\.map).filter { $0.disk == disk })
        if !maps.isSubset(of: wanted) { (maps, batches) = ([], []) }
        for map in wanted.subtracting(maps).sorted(by: { $0.position < $1.position }) {
            guard let used = try Self.batchIDs(in: map, store: store) else { return nil }
            batches.formUnion(used.filter { $0.disk == disk }.map(\.position))
            maps.insert(map)
        }
        return batches
    }

    /// Reads only the table of a map object; `nil` if there is no such object.
    static func batchIDs(in map: ObjectID, store: any DiskStore) throws -> [ObjectID]? {
        let name = map.name(.map)
        guard let header = try store.get(name, .range(0..<ExtentMap.headerBytes)),
            let table = try store.get(name, .range(0..<ExtentMap.tableBytes(header: header, name: name)))
        else { return nil }
        return try ExtentMap.batchIDs(table: table, name: name)
    }
}
