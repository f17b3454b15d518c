import NIOCore

/// A request that narrows down where the tables of two devices differ. It needs format level 1.1.
package enum TableComparison: Equatable, Sendable {
    case partitions(PartitionQuery)
    case recentRows(RecentRowsQuery)

    /// Asks whether the tables of the partitions that two devices share have the same digest.
    package struct PartitionQuery: Equatable, Sendable {
        package static let maxPartitions = 1 << 14

        package var device: UInt16
        /// The device that asks.
        package var peer: UInt16
        package var kind: TableKind
        /// A digest of the numbers of those partitions. A device whose ring has others refuses.
        package var placement: UInt64
        /// Of the peer's tables in them.
        package var digest: UInt64

        package init(device: UInt16, peer: UInt16, kind: TableKind, placement: UInt64, digest: UInt64) {
            self.device = device
            self.peer = peer
            self.kind = kind
            self.placement = placement
            self.digest = digest
        }
    }

    /// Asks for some rows of a table, for its recently changed ones, and for the digest of all others.
    package struct RecentRowsQuery: Equatable, Sendable {
        /// That each side contributes.
        package static let maxNames = 1_024

        package var table: TableAddress
        package var names: [[UInt8]]
        /// How many of its own recently changed rows the device may add.
        package var limit: Int
        /// The XOR of the two sides' digests. If one recent change explains it, the device adds that row first.
        package var difference: UInt64

        package init(table: TableAddress, names: [[UInt8]], limit: Int, difference: UInt64) {
            self.table = table
            self.names = names
            self.limit = limit
            self.difference = difference
        }
    }

    package struct PartitionDigest: Equatable, Sendable {
        package var partition: UInt32
        package var digest: UInt64

        package init(partition: UInt32, digest: UInt64) {
            self.partition = partition
            self.digest = digest
        }
    }

    package enum Reply: Equatable, Sendable {
        /// The shared partitions that have tables, in ascending order; none if the digests are equal.
        case partitions([PartitionDigest])
        /// The names that the device has added, the rows that it has under all names, and the digest of the rest.
        case recentRows(added: [[UInt8]], rows: [TableRow], rest: UInt64)
    }
}

// MARK: - Codec

extension TableComparison {
    private enum Kind: UInt8 {
        case partitions = 1
        case recentRows = 2
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .partitions(let query):
            buffer.writeMultipleIntegers(Kind.partitions.rawValue, query.device, query.peer, query.kind.rawValue)
            buffer.writeMultipleIntegers(query.placement, query.digest)
        case .recentRows(let query):
            buffer.writeInteger(Kind.recentRows.rawValue)
            buffer.write(query.table)
            buffer.write(names: query.names)
            buffer.writeMultipleIntegers(UInt32(query.limit), query.difference)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let number = try reader.integer(UInt8.self)
        switch Kind(rawValue: number) {
        case .partitions:
            let (device, peer) = (try reader.integer(UInt16.self), try reader.integer(UInt16.self))
            guard let kind = TableKind(rawValue: try reader.integer()) else { throw .malformed("table kind") }
            self = .partitions(
                PartitionQuery(
                    device: device, peer: peer, kind: kind, placement: try reader.integer(),
                    digest: try reader.integer()))
        case .recentRows:
            self = .recentRows(
                RecentRowsQuery(
                    table: try reader.tableAddress(), names: try reader.names(),
                    limit: try reader.number(atMost: RecentRowsQuery.maxNames), difference: try reader.integer()))
        case nil: throw .unsupported("table comparison \(number)")
        }
    }
}

extension TableComparison.Reply {
    private enum Kind: UInt8 {
        case partitions = 1
        case recentRows = 2
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .partitions(let digests):
            buffer.writeMultipleIntegers(Kind.partitions.rawValue, UInt32(digests.count))
            for entry in digests { buffer.writeMultipleIntegers(entry.partition, entry.digest) }
        case .recentRows(let added, let rows, let rest):
            buffer.writeInteger(Kind.recentRows.rawValue)
            buffer.write(names: added)
            buffer.writeInteger(UInt32(rows.count))
            for row in rows { row.encode(into: &buffer) }
            buffer.writeInteger(rest)
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        let number = try reader.integer(UInt8.self)
        switch Kind(rawValue: number) {
        case .partitions:
            var digests: [TableComparison.PartitionDigest] = []
            for _ in 0..<(try reader.number(atMost: TableComparison.PartitionQuery.maxPartitions)) {
                digests.append(.init(partition: try reader.integer(), digest: try reader.integer()))
            }
            self = .partitions(digests)
        case .recentRows:
            let added = try reader.names()
            var rows: [TableRow] = []
            for _ in 0..<(try reader.number(atMost: 2 * TableComparison.RecentRowsQuery.maxNames)) {
                rows.append(try TableRow(from: &reader))
            }
            self = .recentRows(added: added, rows: rows, rest: try reader.integer())
        case nil: throw .malformed("table comparison reply \(number)")
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func write(names: [[UInt8]]) {
        writeInteger(UInt32(names.count))
        for name in names { writeShortBytes(name) }
    }
}

extension WireReader {
    fileprivate mutating func names() throws(WireError) -> [[UInt8]] {
        var names: [[UInt8]] = []
        for _ in 0..<(try number(atMost: TableComparison.RecentRowsQuery.maxNames)) { names.append(try shortBytes()) }
        return names
    }
}
