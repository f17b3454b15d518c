internal import Synchronization

/// The changes of one batch, visible to later decisions of the same batch and to nobody else before they are durable.
final class Changes {
    struct ObjectChange {
        var key: ObjectKey
        var old: ObjectEntry?
        var new: ObjectEntry
    }

    struct RowChange {
        var key: RowKey
        var old: StoredRow?
        var new: StoredRow
    }

    /// A table that the batch changed.
    struct TableChange {
        var key: TableKey
        var state: TableState
    }

    private let catalog: Catalog
    private let newObjects = ObjectTable()
    private(set) var objects: [ObjectChange] = []
    private(set) var rows: [RowChange] = []
    private var places = RowPlaces()
    private(set) var tables: [TableChange] = []
    /// Where each is in `tables`.
    private var tablePlaces: [TableKey: Int] = [:]
    /// The one that was asked for last: rows that come together are often of one table.
    private var lastTable = 0
    /// Nil: done.
    private(set) var pending: [UInt64: PendingEntry?] = [:]
    /// False: no longer referred to.
    private(set) var blobs: [UInt64: Bool] = [:]
    private(set) var liveBytes: [(segment: UInt32, bytes: Int64)] = []
    var losses: Int64 = 0
    /// Of this batch and of those before it.
    private(set) var replaced = ReplacedWrites()

    init(_ catalog: Catalog) {
        self.catalog = catalog
    }

    func removeAll() {
        newObjects.removeAll()
        objects.removeAll(keepingCapacity: true)
        if !rows.isEmpty {
            rows.removeAll(keepingCapacity: true)
            places.removeAll()
        }
        if !tables.isEmpty {
            tables.removeAll(keepingCapacity: true)
            tablePlaces.removeAll(keepingCapacity: true)
        }
        if !pending.isEmpty { pending.removeAll(keepingCapacity: true) }
        if !blobs.isEmpty { blobs.removeAll(keepingCapacity: true) }
        liveBytes.removeAll(keepingCapacity: true)
        losses = 0
    }

    // MARK: What is there, this batch included

    func object(_ key: ObjectKey) throws(DeviceLogError) -> ObjectEntry? {
        let entry = if let entry = newObjects[key] { entry } else { try catalog.object(key) }
        return entry?.kind == .removed ? nil : entry
    }

    func row(_ key: RowKey) throws(DeviceLogError) -> StoredRow? {
        let row = if let index = places.find(key, in: rows).index { rows[index].new } else { try catalog.row(key) }
        return row?.kind == .removed ? nil : row
    }

    func table(_ key: TableKey) throws(DeviceLogError) -> TableState {
        if let index = place(of: key) { return tables[index].state }
        return try catalog.table(key) ?? TableState()
    }

    /// Whether the table's head refuses a row of this name; see Documentation/formats/table-head.md.
    func isFenced(_ key: TableKey, name: [UInt8]) throws(DeviceLogError) -> Bool {
        let info = if let index = place(of: key) { tables[index].state.info } else { try catalog.table(key)?.info }
        guard let info, info.count > 1, info[0] == 2, info[1] & 0b1111 != 0 else { return false }
        guard info[1] & 0b11 == 0 else { return true }
        // A closed shard takes the names through the second of the two bounds that follow its id.
        var bound = info.prefix(10)
        for _ in 0..<2 {
            let start = bound.endIndex + 2
            guard start <= info.count else { return true }
            bound = info[start...].prefix(Int(info[start - 2]) << 8 | Int(info[start - 1]))
        }
        return bound.lexicographicallyPrecedes(name)
    }

    func pending(_ id: UInt64) throws(DeviceLogError) -> PendingEntry? {
        if let known = pending[id] { return known }
        return try catalog.pending(id)
    }

    private func place(of table: TableKey) -> Int? {
        if lastTable < tables.count, tables[lastTable].key == table { return lastTable }
        guard let index = tablePlaces[table] else { return nil }
        lastTable = index
        return index
    }

    // MARK: Changes

    func set(_ key: ObjectKey, from old: ObjectEntry?, to new: ObjectEntry) {
        newObjects[key] = new
        objects.append(ObjectChange(key: key, old: old, new: new))
        if let old {
            if old.timestamp != new.timestamp {
                replaced.note(key, old.timestamp, isDelete: old.kind == .tombstone)
            }
            count(old.record, -1)
            count(old.data, -1)
            if old.blob != 0, old.blob != new.blob { blobs[old.blob] = false }
        }
        if new.kind != .removed {
            count(new.record, 1)
            count(new.data, 1)
        }
        if new.blob != 0 { blobs[new.blob] = true }
    }

    func set(_ key: RowKey, from old: StoredRow?, to new: StoredRow) throws(DeviceLogError) {
        let index = try changed(key.table)
        if let old { count(old.record, -1) }
        count(new.record, 1)
        tables[index].state.stats.replace(old, by: new, named: key.name)
        if let classifier = catalog.classifier {
            tables[index].state.tally?.replace(old, by: new, named: key.name, classifier)
        }
        let slot = places.find(key, in: rows).slot
        rows.append(RowChange(key: key, old: old, new: new))
        places.set(slot, in: rows)
    }

    func set(_ table: TableKey, info: [UInt8], record: RecordLocation) throws(DeviceLogError) {
        let index = try changed(table)
        count(tables[index].state.infoRecord, -1)
        count(record, 1)
        tables[index].state.info = info
        tables[index].state.infoRecord = record
    }

    func set(pending id: UInt64, from old: PendingEntry?, to new: PendingEntry?) {
        if let old { count(old.record, -1) }
        if let new { count(new.record, 1) }
        pending[id] = .some(new)
    }

    /// Extends a table's tally by its next rows. The outcome is `missing`, because nothing is written.
    func countRows(of table: TableKey) throws(DeviceLogError) -> WriteOutcome {
        guard let classifier = catalog.classifier else { return .missing }
        var tally = try self.table(table).tally(by: classifier)
        guard let first = tally.countedThrough else { return .missing }
        var counted = 0
        var last: [UInt8]?
        var scan = RowScan(catalog, table, kind: .live, reverse: false)
        try scan.run(from: .after(first)) { name, row in
            tally.add(classifier.share(name, row.bucket, row.bytes, row.value), sign: 1)
            counted += 1
            guard counted == RowTallies.step else { return .next }
            last = [UInt8](name)
            return .stop
        }
        tally.countedThrough = last
        // The scan has not seen this batch.
        for change in rows where change.key.table == table && first.lexicographicallyPrecedes(change.key.name) {
            tally.replace(change.old, by: change.new, named: change.key.name, classifier)
        }
        let index = try changed(table)
        tables[index].state.tally = tally
        return .missing
    }

    /// Makes the count of unidentified losses 0.
    func forgetLosses(at position: LogPosition) -> WriteOutcome {
        losses = -catalog.memory.withLock { $0.counters.unidentifiedLosses }
        return .stored(position: position)
    }

    /// Where a table that is about to change is in `tables`.
    private func changed(_ key: TableKey) throws(DeviceLogError) -> Int {
        if let index = place(of: key) { return index }
        var state = try catalog.table(key) ?? TableState()
        if state.tally?.revision != catalog.classifier?.revision {
            // That of a table without rows is complete from the start. Others are counted when somebody asks.
            let begins =
                key.kind == .container && state.stats.buckets.isEmpty
                && catalog.mayBeginTallies.load(ordering: .relaxed)
            state.tally = begins ? catalog.classifier.map { RowTally(revision: $0.revision) } : nil
        }
        tables.append(TableChange(key: key, state: state))
        lastTable = tables.count - 1
        tablePlaces[key] = lastTable
        return lastTable
    }

    private func count(_ record: RecordLocation, _ sign: Int64) {
        guard record.length != 0 else { return }
        let bytes = sign * Int64(record.length)
        // What is new is all in one segment.
        if let last = liveBytes.indices.last, liveBytes[last].segment == record.segment {
            liveBytes[last].bytes += bytes
        } else {
            liveBytes.append((record.segment, bytes))
        }
    }
}

/// Finds the rows of a batch again: their numbers, counted from 1, in slots by their hashes; 0 is free. Whoever chooses names such that all
/// hashes are the same makes one batch slower and nothing else.
private struct RowPlaces {
    private var slots = [UInt32](repeating: 0, count: 64)

    mutating func removeAll() {
        slots.withUnsafeMutableBufferPointer { $0.update(repeating: 0) }
    }

    /// The last change of a row, if there is one, and its slot or the free one where it belongs.
    func find(_ key: RowKey, in rows: [Changes.RowChange]) -> (slot: Int, index: Int?) {
        let mask = slots.count - 1
        var slot = Int(truncatingIfNeeded: key.hash) & mask
        while slots[slot] != 0 {
            let index = Int(slots[slot]) - 1
            if rows[index].key == key { return (slot, index) }
            slot = (slot + 1) & mask
        }
        return (slot, nil)
    }

    /// The last of the rows has this slot, by `find`.
    mutating func set(_ slot: Int, in rows: [Changes.RowChange]) {
        slots[slot] = UInt32(rows.count)
        if rows.count * 2 > slots.count { grow(rows) }
    }

    private mutating func grow(_ rows: [Changes.RowChange]) {
        let old = slots
        slots = [UInt32](repeating: 0, count: old.count * 2)
        let mask = slots.count - 1
        for number in old where number != 0 {
            var slot = Int(truncatingIfNeeded: rows[Int(number) - 1].key.hash) & mask
            while slots[slot] != 0 { slot = (slot + 1) & mask }
            slots[slot] = number
        }
    }
}

extension TableStats {
    fileprivate mutating func replace(_ old: StoredRow?, by new: StoredRow, named name: [UInt8]) {
        if let old {
            if old.kind == .live { self[old.bucket].add(old, -1) }
            if old.kind.isRow { digest ^= old.digest(named: name) }
        }
        if new.kind == .live { self[new.bucket].add(new, 1) }
        if new.kind.isRow { digest ^= new.digest(named: name) }
        lastChange = max(lastChange, new.timestamp)
    }
}

extension StoredRow {
    /// The row's part in the digest of its table. Two checksums and a finaliser (MurmurHash3's), because the XOR of checksums alone is
    /// linear: rows that differ in a pattern would cancel out.
    func digest(named name: [UInt8]) -> UInt64 {
        let (low, high) = name.withUnsafeBytes { bytes in
            (UInt64(CRC32C.checksum(bytes)), UInt64(CRC32C.checksum(bytes, seed: 0x9E37_79B9)))
        }
        var hash = Self.mixed(high << 32 | low)
        hash = Self.mixed(hash ^ timestamp)
        // A deletion is often one tick behind what it deletes, so the kind must not be added to the time.
        hash = Self.mixed(hash ^ UInt64(bitPattern: bytes) ^ UInt64(kind.rawValue) << 62)
        return Self.mixed(hash ^ UInt64(bitPattern: count) &* 0x9E37_79B9_7F4A_7C15)
    }

    private static func mixed(_ value: UInt64) -> UInt64 {
        var hash = value
        hash = (hash ^ hash >> 33) &* 0xFF51_AFD7_ED55_8CCD
        hash = (hash ^ hash >> 33) &* 0xC4CE_B9FE_1A85_EC53
        return hash ^ hash >> 33
    }
}

extension TableStats.Totals {
    mutating func add(_ row: StoredRow, _ sign: Int64) {
        rows &+= sign
        bytes &+= sign &* row.bytes
        count &+= sign &* row.count
    }
}
