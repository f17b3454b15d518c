/// The index on disk: a cache of the log that can be thrown away.
///
/// Reads come from any thread, `apply` from one at a time.
protocol IndexStore: AnyObject, Sendable {
    /// Nil when nothing was ever applied.
    func state() throws(DeviceLogError) -> IndexState?
    /// With `mayBlock` false, `.wouldBlock` says that it is not in memory.
    func object(_ key: ObjectKey, mayBlock: Bool) throws(DeviceLogError) -> ObjectEntry?
    func row(_ table: TableKey, _ name: UnsafeRawBufferPointer) throws(DeviceLogError) -> StoredRow?
    func table(_ key: TableKey) throws(DeviceLogError) -> TableState?
    func pending(_ id: UInt64) throws(DeviceLogError) -> PendingEntry?
    /// In ascending order of their numbers, from `first` on.
    func pending(from first: UInt64, limit: Int) throws(DeviceLogError) -> [(id: UInt64, entry: PendingEntry)]
    func hasBlob(_ id: UInt64) throws(DeviceLogError) -> Bool
    /// The highest number of a blob in use, if it is `first` or above.
    func lastBlob(from first: UInt64) throws(DeviceLogError) -> UInt64?
    func digestPages(_ visit: (DigestPage) -> Void) throws(DeviceLogError)
    /// Entries from `key` on in the order of policy and hash, until the visit says false.
    func scanObjects(from key: ObjectKey, _ visit: (ObjectKey, ObjectEntry) -> Bool) throws(DeviceLogError)
    /// Tables from `key` on in the order of kind and hash, until the visit says false.
    func scanTables(from key: TableKey, _ visit: (TableKey, TableState) -> Bool) throws(DeviceLogError)
    /// Rows of one kind of a table.
    ///
    /// - Parameter passing: called within long runs of removal markers, with the latest name and how many were passed.
    func scanRows(
        _ table: TableKey, kind: StoredRow.Kind, from start: ScanStart, reverse: Bool,
        passing: (UnsafeRawBufferPointer, Int) -> ScanStep,
        _ visit: (UnsafeRawBufferPointer, borrowing RowView) -> ScanStep
    ) throws(DeviceLogError)
    /// Evicted rows of all tables from `key` on, nil for the first, in the order of tables and names, until the visit says false.
    func scanEvictedRows(from key: RowKey?, _ visit: (RowKey, StoredRow) -> Bool) throws(DeviceLogError)
    /// What refers to records that `isWanted` tells, in no order, until the visit says false.
    func references(
        to isWanted: (RecordLocation) -> Bool, _ visit: (LogReference) -> Bool
    ) throws(DeviceLogError)
    /// Says that these will soon be asked for, by `object` and `row`: a hint, by which the processor fetches memory while others are decided.
    func expect(_ object: ObjectKey)
    func expect(_ table: TableKey, _ name: UnsafeRawBufferPointer)
    /// Brings the blocks with these entries into memory. With `mayBlock` false, `.wouldBlock` says that one is not there.
    func load(_ keys: IndexKeys, mayBlock: Bool) throws(DeviceLogError)
    /// Reads all of it from the disk and verifies it. Damage is noted, as when a read meets it.
    ///
    /// - Parameters:
    ///   - advance: told of bytes that were read; false ends it.
    ///   - damaged: told of each run that is damaged and was not known to be.
    /// - Returns: false when `advance` ended it.
    func audit(
        mostAtOnce: @escaping () -> Int, background: BackgroundRead?, advance: (Int) -> Bool,
        damaged: (_ run: UInt64) -> Void
    ) throws(DeviceLogError) -> Bool
    /// Bytes on disk.
    var size: Int64 { get }
    /// Somebody has met damage in it. The next start builds another one.
    var isDamaged: Bool { get }
    /// All or nothing, and durable.
    func apply(_ changes: IndexChanges) throws(DeviceLogError)
    /// Does what keeps it small and quick, a piece at a time, until nothing is left to do or `isDue` says true. As `apply`, from one at a time.
    ///
    /// - Returns: whether something may be left to do.
    @discardableResult
    func tidy(until isDue: () -> Bool) throws(DeviceLogError) -> Bool
    /// Makes it empty.
    func erase() throws(DeviceLogError)
    /// Every read throws `.closed` from here on.
    ///
    /// - Parameter erasing: the next start finds none.
    func close(erasing: Bool) throws(DeviceLogError)
}

extension IndexStore {
    var isDamaged: Bool { false }
    func expect(_ object: ObjectKey) {}
    func expect(_ table: TableKey, _ name: UnsafeRawBufferPointer) {}
    func load(_ keys: IndexKeys, mayBlock: Bool) throws(DeviceLogError) {}

    /// Whether looking these up would not wait for the disk.
    func isInMemory(_ keys: IndexKeys) -> Bool {
        do { try load(keys, mayBlock: false) } catch { return error != .wouldBlock }
        return true
    }
}

/// An entry of the index that has a record in the log.
enum LogReference: Hashable, Sendable {
    case object(ObjectKey)
    case row(TableKey, name: [UInt8])
    case info(TableKey)
    case pending(UInt64)
}

/// What one flush moves from memory to the index.
struct IndexChanges {
    var layer: MemoryLayer
    var digests: [DigestPage]
    var state: IndexState
}

/// What was committed since a flush. Not synchronised: `Catalog` does that.
final class MemoryLayer: @unchecked Sendable {
    let objects = ObjectTable()
    private(set) var rows: [TableKey: SortedRows] = [:]
    /// Those that changed last: rows that come one after the other are often of one table.
    private var lastRows: (table: TableKey, rows: SortedRows)?
    private(set) var rowCount = 0
    /// Most rows that are written are new: this tells so without a search.
    private let rowFilter: KeyFilter
    var tables: [TableKey: TableState] = [:]
    /// Nil: done.
    private(set) var pending: [UInt64: PendingEntry?] = [:]
    /// Updates of this number and above began in this layer: once done, nothing below has to be told.
    var firstPending: UInt64 = 0
    /// False: no longer referred to.
    var blobs: [UInt64: Bool] = [:]
    var evictions = EvictionTally()

    var count: Int { objects.count + rowCount + tables.count + pending.count }
    var isEmpty: Bool { count == 0 && blobs.isEmpty }

    /// - Parameters:
    ///   - rows: about so many will be in it.
    ///   - firstPending: the number of the next pending update.
    init(rows: Int, firstPending: UInt64) {
        rowFilter = KeyFilter(keys: rows)
        self.firstPending = firstPending
    }

    func row(_ key: RowKey) -> StoredRow? {
        guard rowFilter.mayContain(KeyFilter.Mark(key.hash)) else { return nil }
        return key.name.withUnsafeBytes { rows[key.table]?.find($0) }
    }

    /// - Parameter entry: nil when the update is done.
    func set(pending id: UInt64, to entry: PendingEntry?) {
        if entry == nil, id >= firstPending { pending[id] = nil } else { pending[id] = .some(entry) }
    }

    /// - Parameter hides: the other kind of which a row was there, here or below.
    func set(_ key: RowKey, to row: StoredRow, hides: StoredRow.Kinds) {
        rowFilter.insert(key.hash)
        let rows = rows(of: key.table)
        rowCount -= rows.count
        rows.set(key.name, row, hides: hides)
        rowCount += rows.count
    }

    private func rows(of table: TableKey) -> SortedRows {
        if let lastRows, lastRows.table == table { return lastRows.rows }
        let found = rows[table] ?? SortedRows()
        rows[table] = found
        lastRows = (table, found)
        return found
    }
}
