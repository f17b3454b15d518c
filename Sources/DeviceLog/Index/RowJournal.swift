package import Ring
internal import Synchronization

/// The latest changes of the rows of containers and accounts, in a ring buffer.
///
/// Not synchronized; `Catalog` holds it under the lock that publishes the changes.
struct RowJournal {
    struct Change {
        let table: TableKey
        let name: [UInt8]
        /// The row's part in its table's digest, before and after; 0 without a row.
        let old: UInt64
        let new: UInt64
    }

    static let maxCapacity = 8_192

    private let capacity: Int
    /// Counts the changes.
    private(set) var position = 0
    private var changes: [Change] = []

    init(capacity: Int = Self.maxCapacity) { self.capacity = max(1, min(capacity, Self.maxCapacity)) }

    /// The changes before this position are forgotten.
    var start: Int { position - changes.count }

    /// About how much memory it takes.
    var byteCount: Int { changes.reduce(changes.capacity * MemoryLayout<Change>.stride) { $0 + $1.name.capacity } }

    mutating func note(_ key: RowKey, from old: StoredRow?, to new: StoredRow) {
        guard key.table.kind != .expiry else { return }
        let change = Change(table: key.table, name: key.name, old: old?.share(key.name) ?? 0, new: new.share(key.name))
        // Compaction only moves rows.
        guard change.old != change.new else { return }
        if changes.count < capacity { changes.append(change) } else { changes[position % capacity] = change }
        position += 1
    }

    /// A table's changes from a position on, which must not be before `start`. The newest comes first.
    func changes(of table: TableKey, from first: Int) -> [Change] {
        var found: [Change] = []
        for index in (first..<position).reversed() where changes[index % capacity].table == table {
            found.append(changes[index % capacity])
        }
        return found
    }
}

extension StoredRow {
    fileprivate func share(_ name: [UInt8]) -> UInt64 { kind.isRow ? digest(named: name) : 0 }
}

/// A table's digest at one moment, and the rows that had changed shortly before. Two replicas find their differences
/// with it, and read none of their other rows.
package struct RecentRows: Sendable {
    private let table: TableKey
    private let position: Int
    private let changes: [RowJournal.Change]
    package let digest: UInt64

    /// Blocks.
    package init(of table: TableKey, in log: DeviceLog) throws(DeviceLogError) {
        let (position, changes, recent) = log.catalog.memory.withLock { memory in
            (
                memory.rowChanges.position, memory.rowChanges.changes(of: table, from: memory.rowChanges.start),
                memory.active.tables[table] ?? memory.flushing?.layer.tables[table]
            )
        }
        self.table = table
        self.position = position
        self.changes = changes
        if let recent {
            digest = recent.stats.digest
        } else {
            digest = try log.catalog.index.table(table)?.stats.digest ?? 0
        }
    }

    /// The names that changed last. One whose changes alone make up `difference` comes first, however old it is.
    package func names(limit: Int, explaining difference: UInt64) -> [[UInt8]] {
        var newest: [[UInt8]: UInt64] = [:]
        var names: [[UInt8]] = []
        for change in changes {
            if newest[change.name] == nil {
                newest[change.name] = change.new
                names.append(change.name)
            }
            guard difference != 0, newest[change.name] == change.old ^ difference else { continue }
            names.removeAll { $0 == change.name }
            names.insert(change.name, at: 0)
        }
        return Array(names.prefix(limit))
    }

    /// The current rows of some names, and the digest that all other rows had at that moment. Blocks.
    ///
    /// - Returns: `nil` if the journal has overflowed since.
    package func split(at names: [[UInt8]], in log: DeviceLog) throws(DeviceLogError) -> (rows: [Row], rest: UInt64)? {
        var shares: [[UInt8]: UInt64] = [:]
        var rows: [Row] = []
        for name in names where shares[name] == nil {
            let row = try log.catalog.row(RowKey(table, name))
            shares[name] = row?.share(name) ?? 0
            if let row, row.kind.isRow { rows.append(row.row(named: name)) }
        }
        let later = log.catalog.memory.withLock {
            position < $0.rowChanges.start ? nil : $0.rowChanges.changes(of: table, from: position)
        }
        guard let later else { return nil }
        for change in later where shares[change.name] != nil { shares[change.name] = change.old }
        return (rows, shares.values.reduce(digest, ^))
    }
}

/// A reader's position in a device's journal of changed tables.
package struct TableCursor: Sendable {
    /// Identifies the log without keeping it. A weak reference would slow down every retain and release of it.
    private var identity: Signal?
    private var position: UInt64 = 0

    package init() {}

    /// Returns the tables that have changed since the last call, in no order. Never blocks.
    ///
    /// - Returns: `nil` if any table may have: at first, for another log, and after the journal has overflowed.
    package mutating func advance(in log: DeviceLog, kind: TableKind) -> [PathHash]? {
        let known = identity === log.compaction ? position : nil
        let (keys, latest) = log.catalog.memory.withLock { memory in
            (known.flatMap { memory.tableChanges.keys(after: $0) }, memory.tableChanges.position)
        }
        identity = log.compaction
        position = latest
        return keys?.filter { $0.kind == kind }.map(\.hash)
    }
}
