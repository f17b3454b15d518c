import NIOCore
package import Ring

/// What splits and merges ask of a replica of a table. A replica that may lack writes refuses all of them.
package enum ShardRequest: Equatable, Sendable {
    /// Merges a state into the table's head. The reply is `table`, with the head that results.
    case merge(TableAddress, account: [UInt8], container: [UInt8], ShardState, ReserveAccess)
    /// Stores the rows that are newer. The reply is `stored`, or `table` with the head if one of them is fenced.
    case putRows(TableAddress, [TableRow], isPatient: Bool, ReserveAccess)
    /// Asks for a short bound that has so many live rows between it and `after`. The reply is `body`, which is empty if
    /// no row would follow.
    case bound(TableAddress, after: [UInt8], rows: Int)
    /// Asks how many writes a second the replica has lately taken. The reply is `body`, with an i64.
    case writeRate(TableAddress)
    /// As `putRows`, for a repair, which has read the objects: a live row is stored even if a later deletion of it has
    /// been purged. Only from format level 1.1.
    case restoreRows(TableAddress, [TableRow])
    /// Asks for the sums of the rows by class. The reply is `body`, with a `TableTally`. Only from format level 1.1.
    case tally(TableAddress)

    package static let maxRows = 1_000
    /// Of names and values in one request.
    package static let maxBytes = 512 << 10

    package var table: TableAddress {
        switch self {
        case .merge(let table, _, _, _, _), .putRows(let table, _, _, _), .bound(let table, _, _),
            .writeRate(let table), .restoreRows(let table, _), .tally(let table):
            table
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.write(table)
        switch self {
        case .merge(_, let account, let container, let state, let access):
            buffer.writeMultipleIntegers(UInt8(1), access.rawValue)
            buffer.writeShortBytes(account)
            buffer.writeShortBytes(container)
            state.encode(into: &buffer)
        case .putRows(_, let rows, let isPatient, let access):
            buffer.writeMultipleIntegers(UInt8(2), access.rawValue)
            buffer.write(isPatient)
            Self.encode(rows, into: &buffer)
        case .bound(_, let after, let rows):
            buffer.writeMultipleIntegers(UInt8(3), ReserveAccess.none.rawValue, Int64(rows))
            buffer.writeShortBytes(after)
        case .writeRate: buffer.writeMultipleIntegers(UInt8(4), ReserveAccess.none.rawValue)
        case .tally: buffer.writeMultipleIntegers(UInt8(6), ReserveAccess.none.rawValue)
        case .restoreRows(_, let rows):
            buffer.writeMultipleIntegers(UInt8(5), ReserveAccess.none.rawValue)
            Self.encode(rows, into: &buffer)
        }
    }

    private static func encode(_ rows: [TableRow], into buffer: inout ByteBuffer) {
        buffer.writeInteger(UInt16(clamping: rows.count))
        for row in rows { row.encode(into: &buffer) }
    }

    private static func rows(from reader: inout WireReader) throws(WireError) -> [TableRow] {
        var rows: [TableRow] = []
        for _ in 0..<(try reader.count(limit: maxRows, size: 30)) { rows.append(try TableRow(from: &reader)) }
        return rows
    }

    init(from reader: inout WireReader) throws(WireError) {
        let table = try reader.tableAddress()
        let kind = try reader.integer(UInt8.self)
        guard table.kind == .container, let access = ReserveAccess(rawValue: try reader.integer()) else {
            throw .malformed("shard request")
        }
        switch kind {
        case 1:
            self = .merge(
                table, account: try reader.shortBytes(), container: try reader.shortBytes(),
                try ShardState(from: &reader), access)
        case 2:
            let isPatient = try reader.flag()
            self = .putRows(table, try Self.rows(from: &reader), isPatient: isPatient, access)
        case 3:
            let rows = Int(try reader.number(atLeast: 1))
            self = .bound(table, after: try reader.shortBytes(), rows: rows)
        case 4: self = .writeRate(table)
        case 5: self = .restoreRows(table, try Self.rows(from: &reader))
        case 6: self = .tally(table)
        default: throw .unsupported("shard request \(kind)")
        }
    }
}

/// Rows that reached a table which cannot vouch for them, on their way to the container's current tables.
package struct ForwardedRows: Sendable {
    package var table: PathHash
    /// The table's head, if it is fenced and that is at hand.
    package var head: TableHead?
    /// In the order of their names.
    package var rows: [TableRow]
    package var isPatient: Bool
    package var reserveAccess: ReserveAccess
    /// The device of a fenced replica whose rows no acknowledgement depends on. They go to the corresponding replica
    /// alone, and not to a majority, so that the row of a failed write stays on a minority (decision 99).
    package var sender: UInt16?
    /// Whether they are sent as `ShardRequest.restoreRows`.
    package var isRepair: Bool

    package init(
        table: PathHash, head: TableHead?, rows: [TableRow], isPatient: Bool, reserveAccess: ReserveAccess,
        sender: UInt16? = nil, isRepair: Bool = false
    ) {
        self.table = table
        self.head = head
        self.rows = rows
        self.isPatient = isPatient
        self.reserveAccess = reserveAccess
        self.sender = sender
        self.isRepair = isRepair
    }
}
