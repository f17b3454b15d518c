/// Deletes the objects that no disk, snapshot or clone needs. Every step is safe to interrupt, repeat or run twice at once.
struct Collector {
    let catalog: Catalog
    /// Set for the pass over all disks, which nobody waits for.
    var isPeriodic = false

    private var store: any DiskStore { catalog.store }

    /// Applies a deletion to a disk's record and frees what it leaves unused, down the chain of the disk's bases.
    ///
    /// - Parameter deletion: must only remove things that are already deleted or unused for good.
    func reclaim(_ disk: Key, goesOn: () -> Bool, _ deletion: (inout DiskRecord) -> Void) throws {
        var record = try apply(to: disk, goesOn: goesOn, deletion)
        while let unused = record, unused.isUnused, goesOn() {
            try catalog.deletePointer(.histories, unused.key.hex)
            try store.delete([unused.key.recordName])
            guard let base = unused.base else { return }
            record = try apply(to: base.disk, goesOn: goesOn) { $0.remove(clones: [unused.key]) }
        }
    }

    /// Visits every disk. A failure on one does not stop the others; the first is thrown at the end.
    func collect(goesOn: () -> Bool) throws {
        var failure: DiskError?
        try store.forEachPage(prefix: Key.recordPrefix) { page in
            for object in page {
                guard goesOn() else { return false }
                guard let key = Key(hex: object.name.dropFirst(Key.recordPrefix.count)) else { continue }
                do { try collect(key, goesOn: goesOn) } catch let error as DiskError {
                    if case .unavailable = error { throw error }
                    if error != .notFound { failure = failure ?? error }
                }
            }
            return true
        }
        try deleteOrphans(goesOn: goesOn)
        if let failure { throw failure }
    }

    /// Finishes what interrupted operations began on one disk.
    private func collect(_ key: Key, goesOn: () -> Bool) throws {
        guard let record = try catalog.record(key) else { return }
        // A pointer is written before anything that it names, so one that is missing now was deleted.
        let isDeleted = try record.isDeleted || catalog.pointer(.disks, record.id)?.key != key
        let deleted = try record.snapshots.filter { try catalog.pointer(.snapshots, $0.id)?.key != $0.key }
        let released = try record.snapshots.flatMap(\.clones).filter {
            try goesOn() && catalog.pointer(.disks, $0.id)?.key != $0.key && catalog.record($0.key) == nil
        }
        let hasHistory = try catalog.history(of: record) != nil
        if hasHistory {
            do {
                _ = try catalog.update(key) { $0.advanceHistory(at: catalog.now(), trusted: catalog.trustedTime()) }
            } catch DiskError.noSpace {}
        }
        let dropped = hasHistory ? nil : record.history?.key
        try reclaim(key, goesOn: goesOn) { record in
            record.remove(history: dropped)
            if isDeleted { record.isDeleted = true }
            record.remove(snapshots: Set(deleted.map(\.key)), clones: Set(released.map(\.key)))
        }
        let pending = record.snapshots.filter { $0.isPending && !deleted.contains($0) }
        for snapshot in pending { try catalog.completeSnapshot(snapshot, of: key) }
        if !pending.isEmpty { try reclaim(key, goesOn: goesOn) { _ in } }
        if goesOn() { try unshare(key, goesOn: goesOn) }
    }

    /// Frees the parts of deleted snapshots that their clones have overwritten, and lets go of a base that is not used.
    ///
    /// This reads the records of all those clones, so only the periodic pass does it.
    private func unshare(_ key: Key, goesOn: () -> Bool) throws {
        guard let record = try catalog.record(key) else { return }
        let hasDeletedSnapshots = record.snapshots.contains { $0.isDeleted }
        guard hasDeletedSnapshots || record.base != nil, let reachable = try Reachability.of(record, catalog: catalog)
        else { return }
        if hasDeletedSnapshots {
            let inUse = Set(reachable.batches.filter { $0.disk == key }.map(\.position))
            _ = try sweep(record, keeping: inUse, goesOn: goesOn)
        }
        guard let base = record.base, reachable.isConfined(to: key) else { return }
        try reclaim(base.disk, goesOn: goesOn) { $0.remove(clones: [key]) }
        // On a full store the next pass does this again.
        do { _ = try catalog.update(key) { $0.base = nil } } catch DiskError.noSpace {}
    }

    /// Returns the changed record, or `nil` if there is none or it has not been swept completely.
    private func apply(to disk: Key, goesOn: () -> Bool, _ deletion: (inout DiskRecord) -> Void) throws -> DiskRecord? {
        do {
            let record = try catalog.update(disk, deletion)
            return try sweep(record, goesOn: goesOn) ? record : nil
        } catch DiskError.notFound {
            return nil
        } catch DiskError.noSpace {
            // Deleting must work on a full store. The missing pointer is proof enough until the record can be written.
            guard var record = try catalog.record(disk) else { return nil }
            deletion(&record)
            guard try sweep(record, goesOn: goesOn) else { return nil }
            if !record.isUnused {
                do { _ = try catalog.update(disk, deletion) } catch DiskError.noSpace, DiskError.notFound {}
            }
            return record
        }
    }

    /// Deletes the disk's objects that this version of its record does not need. Returns whether it saw them all.
    private func sweep(_ record: DiskRecord, goesOn: () -> Bool) throws -> Bool {
        var tables = MapTables(store: store)
        guard let inUse = try tables.batches(of: Retention.heads(of: record), on: record.key) else { return false }
        return try sweep(record, keeping: inUse, goesOn: goesOn)
    }

    private func sweep(_ record: DiskRecord, keeping inUse: Set<LogPosition>, goesOn: () -> Bool) throws -> Bool {
        let retention = Retention(record, batchesInUse: inUse)
        // A live disk's owner may be deleting the same objects, at a pace that spares its client. It leaves those of a
        // rewind window to the collector.
        let width = isPeriodic && !record.isDeleted && record.history == nil ? 1 : requestWindow
        var isComplete = true
        try store.forEachPage(prefix: record.key.directory) { page in
            let unused = page.filter { !retention.keeps($0) }
            try store.delete(unused.map(\.name), width: width)
            isComplete = goesOn()
            return isComplete
        }
        return isComplete
    }

    /// Deletes what an owner wrote after its disk was deleted. Lists one object of each disk.
    private func deleteOrphans(goesOn: () -> Bool) throws {
        var marker = ""
        while goesOn(), let object = try store.list(prefix: Key.dataPrefix, after: marker, limit: 1).first {
            marker = object.name
            guard let disk = ObjectID.parse(object.name)?.id.disk else { continue }
            marker = max(marker, disk.directory + "~")
            guard try catalog.record(disk) == nil else { continue }
            _ = try sweep(DiskRecord(key: disk, id: "", size: 0, isDeleted: true), goesOn: goesOn)
        }
    }
}
