/// A snapshot is taken in two steps, so that it needs nothing from the disk's owner and cannot race with deletions.
extension Catalog {
    /// Pins the disk's head and the log after it, unless the snapshot is already in the record.
    func beginSnapshot(_ pointer: Pointer, id: String) throws -> DiskRecord.Snapshot {
        let record = try update(pointer.disk) { record in
            guard !record.snapshots.contains(where: { $0.key == pointer.key }) else { return }
            try record.add(DiskRecord.Snapshot(key: pointer.key, id: id, size: record.size, head: record.head))
        }
        guard let snapshot = record.snapshots.first(where: { $0.key == pointer.key }) else { throw DiskError.notFound }
        return snapshot
    }

    /// Replaces the pinned log with a map. Any process may do this; the first to finish decides the contents.
    func completeSnapshot(_ snapshot: DiskRecord.Snapshot, of disk: Key) throws {
        func pendingIndex(in record: DiskRecord) -> Int? {
            record.snapshots.firstIndex { $0.key == snapshot.key && $0.isPending && $0.head == snapshot.head }
        }
        let head: DiskRecord.Head
        do {
            let replay = try LogReplay(observing: snapshot.head, of: disk, catalog: self)
            head = DiskRecord.Head(map: try replay.savedMap(as: replay.end), position: replay.end)
        } catch DiskError.corrupt(let detail) {
            // Once another process has completed or deleted the snapshot, what it pinned may be gone.
            guard try record(disk).flatMap(pendingIndex) == nil else { throw DiskError.corrupt(detail) }
            return
        }
        _ = try update(disk) { record in
            guard let index = pendingIndex(in: record) else { return }
            record.snapshots[index].head = head
            record.snapshots[index].isPending = false
        }
    }

    /// Keeps a snapshot's objects in the store for a clone, also after the snapshot is deleted.
    func hold(_ snapshot: Pointer, for clone: DiskRecord.Clone) throws {
        _ = try update(snapshot.disk) { record in
            let index = try record.indexOfUsable(snapshot.key)
            guard !record.snapshots[index].clones.contains(clone) else { return }
            guard record.snapshots.reduce(0, { $0 + $1.clones.count }) < DiskLimits.maximumClones else {
                throw DiskError.invalid("the snapshots of a disk have at most \(DiskLimits.maximumClones) clones")
            }
            record.snapshots[index].clones.append(clone)
        }
    }
}
