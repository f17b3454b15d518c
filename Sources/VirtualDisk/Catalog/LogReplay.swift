import NIOCore

/// Rebuilds a disk's map from a head and the log after it. The log ends at the first gap or fence.
struct LogReplay {
    private let catalog: Catalog
    private let disk: Key
    private let head: DiskRecord.Head
    /// The first position that is not part of the log.
    private(set) var end: LogPosition
    /// `nil` until the first batch is read, so that an empty log costs nothing however large the map is.
    private var map: ExtentMap?

    private var store: any DiskStore { catalog.store }

    /// Reads a log that its owner may still be writing. The result has every write that was flushed before the call.
    init(observing head: DiskRecord.Head, of disk: Key, catalog: Catalog) throws {
        (self.catalog, self.disk, self.head, end) = (catalog, disk, head, head.position)
        // Flushed batches have no gaps, so they all lie before any free position, however fast the owner goes on.
        let limit = try firstProbe { try store.get(name($0), .last(1))?.readableBytes != 1 }
        _ = try replay(before: limit)
    }

    /// Reads a part of a log that has been written in the past.
    init(reading head: DiskRecord.Head, before limit: LogPosition, of disk: Key, catalog: Catalog) throws {
        (self.catalog, self.disk, self.head, end) = (catalog, disk, head, head.position)
        _ = try replay(before: limit)
    }

    /// Ends a log for good with a fence: an empty object in the place of the owner's next batch.
    init(fencing head: DiskRecord.Head, of disk: Key, catalog: Catalog) throws {
        (self.catalog, self.disk, self.head, end) = (catalog, disk, head, head.position)
        // A fence further ahead stops an owner that writes faster than its log can be read.
        let limit = try firstProbe { try placeFence(at: $0) }
        while try replay(before: limit), try !placeFence(at: end) {}
    }

    mutating func takeMap() throws -> ExtentMap { try map.take() ?? catalog.loadMap(head.map) }

    /// A map object with the result, named for `position` unless the head's own map will do.
    func savedMap(as position: LogPosition) throws -> ObjectID? {
        try map.map { try catalog.save($0, of: disk, before: position) } ?? head.map
    }

    private func name(_ position: LogPosition) -> String { ObjectID(disk: disk, position: position).name(.batch) }

    /// Tries positions at growing distances from the head.
    private func firstProbe(where succeeds: (LogPosition) throws -> Bool) throws -> LogPosition {
        var distance: UInt64 = 0
        while try !succeeds(head.position.advanced(by: distance)) {
            guard distance < 1 << 56 else { throw DiskError.corrupt("the log of \(disk.directory) has no end") }
            distance = max(8, distance * 2)
        }
        return head.position.advanced(by: distance)
    }

    /// Returns whether the position holds a fence afterwards, no matter whose.
    private func placeFence(at position: LogPosition) throws -> Bool {
        try store.put(name(position), ByteBuffer(), if: .absent, reserveAccess: catalog.reserveAccess)
            || store.get(name(position), .last(1))?.readableBytes == 0
    }

    /// Applies batches up to `limit`. Returns true if it stopped at a gap, which the owner could still fill.
    private mutating func replay(before limit: LogPosition) throws -> Bool {
        while end < limit {
            let count = min(UInt64(requestWindow), limit.sequence - end.sequence)
            let names = (0..<count).map { name(end.advanced(by: $0)) }
            let tails: [ByteBuffer?] = try waitForAll(names) { store.get($0, .last(BatchIndex.maximumBytes), then: $1) }
            for (name, tail) in zip(names, tails) {
                guard let tail else { return true }
                guard tail.readableBytes > 0 else { return false }
                let index = try BatchIndex(tail: tail, name: name)
                var map = try takeMap()
                map.apply(index, of: ObjectID(disk: disk, position: end))
                self.map = map
                end = end.advanced(by: 1)
            }
        }
        return false
    }
}
