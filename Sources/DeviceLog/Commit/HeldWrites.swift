internal import Ring

/// The entries of the index that the decision on a write reads.
struct IndexKeys: Sendable {
    var object: ObjectKey?
    var row: (table: TableKey, name: [UInt8])?

    /// `nil` for a write that is never held.
    init?(_ write: Write) {
        switch write {
        case .put(let key, _, _, _, _), .delete(let key, _, _), .updateMetadata(let key, _, _, _),
            .renew(let key, _, _, _, _), .restore(let key, _, _, _, _), .reserve(let key, _), .release(let key, _),
            .persistReservation(let key, _), .giveUp(let key, _), .forgetGivenUp(let key, _), .evict(let key, _):
            object = key
        // An object's expiry row has to reach the log before the object does.
        case .row(let table, _, _) where table.kind == .expiry, .evictRow(let table, _, _) where table.kind == .expiry:
            return nil
        case .evictRow where write.followedTable != nil: return nil
        case .row(let table, let row, _): self.row = (table, row.name)
        case .evictRow(let table, let name, _): row = (table, name)
        case .listed(let both):
            object = IndexKeys(both.write)?.object
            row = (both.table, both.row.name)
        case .tableInfo, .pending, .pendingDone: return nil
        }
    }

    /// Writes of one object, or of one row, have the same lane. A collision only orders two writes needlessly.
    var lane: UInt64 { object?.hash.low ?? row.map { RowKey($0.table, $0.name).hash } ?? 0 }
}

/// Writes that wait outside the queue while their entries of the index are read from the disk. A value without I/O.
///
/// Other writes overtake them, but those of one lane keep their order, and a change of a table follows its rows.
struct HeldWrites {
    private var lanes: [UInt64: [QueuedOperation]] = [:]
    private(set) var count = 0
    private(set) var bytes = 0

    var isEmpty: Bool { count == 0 }

    /// Returns whether it is held: it is cold, or its lane is.
    mutating func hold(_ queued: QueuedOperation, isCold: Bool) -> Bool {
        guard let lane = queued.indexKeys?.lane, isCold || lanes[lane] != nil else { return false }
        lanes[lane, default: []].append(queued)
        count += 1
        bytes += queued.size
        return true
    }

    mutating func release(_ lane: UInt64) -> [QueuedOperation] {
        let released = lanes.removeValue(forKey: lane) ?? []
        count -= released.count
        bytes -= released.reduce(0) { $0 + $1.size }
        return released
    }

    /// - Parameter table: only the lanes that write to it; `nil` for all.
    mutating func releaseAll(of table: TableKey? = nil) -> [QueuedOperation] {
        let due = lanes.filter { table == nil || $0.value.contains { $0.indexKeys?.row?.table == table } }
        // Sorted, so that a simulation is repeatable.
        return due.keys.sorted().flatMap { release($0) }
    }
}

extension Write {
    /// Changes nothing, and ends after all earlier writes to the table.
    package static func barrier(_ table: TableKey) -> Write { .evictRow(table, name: [0], timestamp: 0) }

    /// The table whose earlier writes it must not overtake.
    var followedTable: TableKey? {
        switch self {
        case .tableInfo(let table, _), .evictRow(let table, _, timestamp: 0): table
        default: nil
        }
    }
}

extension QueuedOperation {
    fileprivate var indexKeys: IndexKeys? { if case .write(let write) = operation { IndexKeys(write) } else { nil } }
}
