/// What a disk, its snapshots and all their descendants refer to, among the objects of the disk and its ancestors.
///
/// A deleted snapshot counts only for what its clones still use. No state of a disk gains a reference to an ancestor's
/// object that the state before it lacked, so records that are read at different times give a safe result.
struct Reachability {
    private(set) var batches: Set<ObjectID> = []
    /// The disks whose map objects are in use.
    private(set) var mapOwners: Set<Key> = []

    /// Below so many generations, a deleted snapshot counts in full.
    private static let maximumDepth = 32

    /// `nil` if a map is gone, as it is when a record is outdated.
    static func of(_ record: DiskRecord, catalog: Catalog, depth: Int = 0) throws -> Reachability? {
        var result = Reachability()
        var maps = Set(record.ownHeads.map(\.map))
        for snapshot in record.snapshots {
            guard snapshot.isDeleted, depth < maximumDepth else {
                maps.insert(snapshot.head.map)
                continue
            }
            for clone in snapshot.clones {
                // A clone without a record may be about to get one.
                guard let child = try catalog.record(clone.key) else {
                    maps.insert(snapshot.head.map)
                    continue
                }
                guard let inherited = try Self.of(child, catalog: catalog, depth: depth + 1) else { return nil }
                result.batches.formUnion(inherited.batches.filter { $0.disk != child.key })
                result.mapOwners.formUnion(inherited.mapOwners.filter { $0 != child.key })
            }
        }
        for map in maps.compactMap({ $0 }).sorted() {
            guard let used = try MapTables.batchIDs(in: map, store: catalog.store) else { return nil }
            result.batches.formUnion(used)
            result.mapOwners.insert(map.disk)
        }
        return result
    }

    func isConfined(to disk: Key) -> Bool {
        mapOwners.allSatisfy { $0 == disk } && batches.allSatisfy { $0.disk == disk }
    }
}
