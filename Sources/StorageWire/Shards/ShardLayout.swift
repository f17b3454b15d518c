import NIOCore

/// Which table holds which rows of a container. Decision 60 has the protocol.
package struct ShardLayout: Equatable, Sendable {
    /// The names after `after`, through the next segment's `after`.
    package struct Segment: Equatable, Sendable {
        package var after: [UInt8]
        package var table: UInt64
        /// The table that `table` replaces in the latest split or merge.
        package var source: UInt64?

        package init(after: [UInt8], table: UInt64, source: UInt64? = nil) {
            self.after = after
            self.table = table
            self.source = source
        }
    }

    /// The id of the container's own table.
    package static let root: UInt64 = 0
    /// The id of the table whose head holds the layout.
    package static let directory: UInt64 = 1
    package static let maxSegments = 2_048
    /// A head holds two layouts at most.
    package static let maxBytes = 48 << 10
    private static let maxBoundBytes = 2_048

    /// Odd while rows are being copied.
    package private(set) var version: UInt64 = 0
    package private(set) var segments = [Segment(after: [], table: Self.root)]

    /// The layout of a container that has never been split.
    package init() {}

    /// A layout of one shard, in place of one that was lost. Its version is above all that came before `time`.
    package init(replacingLostAt time: Timestamp) {
        version = time.ticks * 2
        segments = [Segment(after: [], table: time.rawValue)]
    }

    /// Whether the sources may still have rows that their replacements lack.
    package var isCopying: Bool { version % 2 == 1 }

    /// The tables that the latest change replaces.
    package var sources: [UInt64] { Set(segments.compactMap(\.source)).sorted() }

    /// The tables that replace them.
    package var replacements: [UInt64] { Set(segments.filter { $0.source != nil }.map(\.table)).sorted() }

    /// The next version, once the rows have been copied. It needs no agreement, because there is no other.
    package var copied: ShardLayout {
        var next = self
        next.version += version % 2
        return next
    }

    /// The same with one segment for each table, and no sources unless they are still being copied.
    package var compacted: ShardLayout {
        guard !isCopying else { return self }
        var next = self
        next.segments = segments.indices.filter { $0 == 0 || segments[$0 - 1].table != segments[$0].table }.map {
            Segment(after: segments[$0].after, table: segments[$0].table)
        }
        return next
    }

    /// The next version of a compacted layout, in which new tables replace one. There is one more table than bounds.
    package func splitting(_ index: Int, at bounds: [[UInt8]], into tables: [UInt64]) -> ShardLayout {
        var next = self
        next.version += 1
        let old = segments[index]
        next.segments[index...index] =
            zip([old.after] + bounds, tables).map { Segment(after: $0, table: $1, source: old.table) }[...]
        return next
    }

    /// The next version of a compacted layout, in which one new table replaces neighbors.
    package func merging(_ indices: Range<Int>, into table: UInt64) -> ShardLayout {
        var next = self
        next.version += 1
        for index in indices {
            next.segments[index] = Segment(after: segments[index].after, table: table, source: segments[index].table)
        }
        return next
    }

    /// The segment of a name.
    package func index(of name: [UInt8]) -> Int {
        var (low, high) = (0, segments.count)
        while high - low > 1 {
            let middle = (low + high) / 2
            if segments[middle].after.lexicographicallyPrecedes(name) { low = middle } else { high = middle }
        }
        return low
    }

    package func range(at index: Int) -> KeyRange {
        KeyRange(after: segments[index].after, through: index + 1 < segments.count ? segments[index + 1].after : [])
    }

    /// All names of a table, which may span several segments.
    package func range(of table: UInt64) -> KeyRange? {
        guard let first = segments.firstIndex(where: { $0.table == table }),
            let last = segments.lastIndex(where: { $0.table == table })
        else { return nil }
        return KeyRange(after: segments[first].after, through: range(at: last).through)
    }

    /// Whether it is valid, and small enough to be stored.
    package var fits: Bool {
        var buffer = ByteBuffer()
        encode(into: &buffer)
        var reader = WireReader(buffer)
        return buffer.readableBytes <= Self.maxBytes && (try? ShardLayout(from: &reader)) != nil
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(version, UInt16(clamping: segments.count))
        var previous: [UInt8] = []
        for segment in segments {
            let shared = zip(previous, segment.after).prefix { $0 == $1 }.count
            buffer.writeInteger(UInt16(clamping: shared))
            buffer.writeShortBytes(segment.after[shared...])
            buffer.writeInteger(segment.table)
            buffer.write(segment.source != nil)
            if let source = segment.source { buffer.writeInteger(source) }
            previous = segment.after
        }
    }

    init(from reader: inout WireReader) throws(WireError) {
        version = try reader.integer()
        segments = []
        for _ in 0..<(try reader.count(limit: Self.maxSegments, size: 13)) {
            let previous = segments.last?.after ?? []
            let shared = Int(try reader.integer(UInt16.self))
            let after = Array(previous.prefix(shared)) + (try reader.shortBytes())
            guard shared <= previous.count, after.count <= Self.maxBoundBytes,
                segments.isEmpty ? after.isEmpty : previous.lexicographicallyPrecedes(after)
            else { throw .malformed("the bounds of the shards are out of order") }
            let table = try reader.integer(UInt64.self)
            segments.append(Segment(after: after, table: table, source: try reader.flag() ? try reader.integer() : nil))
        }
        guard !segments.isEmpty else { throw .malformed("a layout without shards") }
    }
}
