/// Rewinding. A disk's log is every state that it has been in, so a window only delays the deletion of garbage.
/// Times and windows are in microseconds.
extension DiskLibrary {
    private static let outsideWindow = DiskError.invalid("that time is outside the disk's rewind window")

    /// Keeps the disk's past from now on, or changes for how long. Its owner is not disturbed.
    package func keepHistory(of disk: String, for window: Int64) throws {
        guard window > 0 else { throw DiskError.invalid("a rewind window must not be empty") }
        let key = try catalog.disk(disk).key
        let pointer = try catalog.createPointer(.histories, key.hex, Pointer(disk: key, key: makeKey()))
        _ = try catalog.update(key) { record in
            if record.history?.key != pointer.key {
                let first = DiskHistory.Mark(time: catalog.now(), head: record.head)
                record.history = DiskHistory(key: pointer.key, window: window, marks: [first])
            }
            record.history?.window = window
        }
    }

    /// Ends the history and frees its space, also on a full store.
    package func dropHistory(of disk: String) throws {
        let record = try catalog.disk(disk)
        try catalog.deletePointer(.histories, record.key.hex)
        try reclaim(record.key) { $0.remove(history: record.history?.key) }
    }

    /// Frees the space of what lies before a time.
    package func shortenHistory(of disk: String, to time: Int64) throws {
        let record = try catalog.update(catalog.disk(disk).key) { record in
            let head = record.head
            let now = catalog.now()
            record.history?.mark(head, at: now)
            record.history?.forget(before: time)
        }
        try reclaim(record.key) { _ in }
    }

    /// The earliest time that the disk can be rewound to; `nil` without a history.
    package func earliestTime(of disk: String) throws -> Int64? {
        try catalog.history(of: catalog.disk(disk))?.earliest(at: catalog.trustedTime())
    }

    /// Counts the bytes that only the history keeps, by listing them. `nil` if the disk has changed meanwhile.
    package func historyBytes(of disk: String) throws -> Int? {
        var record = try catalog.disk(disk)
        record.history = nil
        var tables = MapTables(store: catalog.store)
        guard let inUse = try tables.batches(of: Retention.heads(of: record), on: record.key) else { return nil }
        let retention = Retention(record, batchesInUse: inUse)
        var bytes = 0
        try catalog.store.forEachPage(prefix: record.key.directory) { page in
            bytes += page.filter { !retention.keeps($0) }.reduce(0) { $0 + $1.size }
            return true
        }
        return bytes
    }

    /// Takes a snapshot with every write that was flushed before a past time, and none that was made after it.
    /// If it fails, the caller deletes the snapshot.
    package func snapshot(_ disk: String, at time: Int64, as snapshot: String) throws {
        let record = try catalog.disk(disk)
        guard time <= catalog.now(), let history = try catalog.history(of: record),
            let mark = history.marks.last(where: { $0.time <= time })
        else { throw Self.outsideWindow }
        let pointer = try catalog.createPointer(.snapshots, snapshot, Pointer(disk: record.key, key: makeKey()))
        guard pointer.disk == record.key else { throw DiskError.invalid("the snapshot id is in use for another disk") }
        let head = Result { try PastState(catalog: catalog, disk: record.key, start: mark.head).save(at: time) }
        _ = try catalog.update(record.key) { current in
            guard !current.snapshots.contains(where: { $0.key == pointer.key }) else { return }
            // While the mark is there, nothing that has been read can have been deleted.
            guard current.history?.key == history.key, current.history?.marks.contains(mark) == true else {
                throw Self.outsideWindow
            }
            try current.add(
                DiskRecord.Snapshot(
                    key: pointer.key, id: snapshot, size: current.size, head: head.get(), isPending: false))
        }
        // On a full store, a disk or its history is deleted without a change to the record.
        guard try catalog.pointer(.disks, disk)?.key == record.key, try catalog.history(of: record) != nil else {
            throw Self.outsideWindow
        }
    }
}

extension Catalog {
    /// `nil` also if the history has been dropped and the record does not say so yet.
    func history(of record: DiskRecord) throws -> DiskHistory? {
        guard let history = record.history, try pointer(.histories, record.key.hex)?.key == history.key else {
            return nil
        }
        return history
    }
}
