/// Finds what a disk held at a moment, from the times at which its batches were stored.
struct PastState {
    let catalog: Catalog
    let disk: Key
    /// The last mark before the moment.
    let start: DiskRecord.Head

    private static let pageSize: UInt64 = 500
    /// How far back a checkpoint is looked for, in pages.
    private static let maximumPages = 64

    /// Stores the map of that state.
    func save(at time: Int64) throws -> DiskRecord.Head {
        let end = try boundary(at: time)
        let replay = try LogReplay(reading: checkpoint(upTo: end), before: end, of: disk, catalog: catalog)
        return DiskRecord.Head(map: try replay.savedMap(as: replay.end), position: replay.end)
    }

    /// A position that was still free at `time`, right after one that was not.
    ///
    /// Uploads overtake each other, so there may be several, and any will do. The batches before it were sealed before
    /// its predecessor was stored, so they hold no later write. No flush can have completed beyond it.
    ///
    /// A batch from a clock that was ahead has no usable time. It counts only if a later batch is old enough.
    private func boundary(at time: Int64) throws -> LogPosition {
        let future = catalog.now() + DiskHistory.maxLead
        let count = try countBatches { $0 <= time || $0 > future }
        guard count > 0, try storedTime(count - 1).map({ $0 > time }) == true else {
            return start.position.advanced(by: count)
        }
        return try start.position.advanced(by: countBatches { $0 <= time })
    }

    private func storedTime(_ distance: UInt64) throws -> Int64? {
        let name = ObjectID(disk: disk, position: start.position.advanced(by: distance)).name(.batch)
        return try waitFor { catalog.store.time(of: name, then: $0) }
    }

    /// Searches for a batch that is missing or not included, right after one that is included.
    private func countBatches(including isIncluded: (Int64) -> Bool) throws -> UInt64 {
        func wasStored(_ distance: UInt64) throws -> Bool { try storedTime(distance).map(isIncluded) ?? false }
        var low: UInt64 = 0
        var high: UInt64 = 0
        while high < 1 << 56, try wasStored(high) {
            low = high + 1
            high = max(8, high * 2)
        }
        while low < high {
            let middle = (low + high) / 2
            if try wasStored(middle) { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// The latest map between the mark and `end`. A listing that misses one only makes the replay longer.
    private func checkpoint(upTo end: LogPosition) throws -> DiskRecord.Head {
        var from = end
        for _ in 0..<Self.maximumPages where from > start.position {
            from.sequence -= min(Self.pageSize, from.sequence - start.position.sequence)
            let page = try catalog.store.list(
                prefix: disk.directory, after: ObjectID(disk: disk, position: from).name(.map),
                limit: 2 * Int(Self.pageSize))
            let maps = page.compactMap { ObjectID.parse($0.name) }.filter { $0.kind == .map && $0.id.position <= end }
            if let map = maps.last?.id { return DiskRecord.Head(map: map, position: map.position) }
        }
        return start
    }
}
