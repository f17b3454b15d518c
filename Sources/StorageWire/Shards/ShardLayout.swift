import NIOCore

/// Which table holds which rows of a container. Decision 60 has the protocol.
package struct ShardLayout: Equatable, Sendable {
    /// The names after `after`, through the next segment's `after`.
    package struct Segment: Equatable, Sendable {
        package var after: [UInt8]
        /// Its stripes. The hash of a name selects one.
        package var tables: [UInt64]
        /// The tables that had its names before the latest change.
        package var sources: [UInt64]
        /// Whether its tables once had the names above it too. They refuse those.
        package var isClosed: Bool

        package init(after: [UInt8], tables: [UInt64], sources: [UInt64] = [], isClosed: Bool = false) {
            self.after = after
            self.tables = tables
            self.sources = sources
            self.isClosed = isClosed
        }

        /// The first stripe, which stands for the range where workers divide their work.
        package var table: UInt64 { tables[0] }

        /// The index in `tables` of the stripe that has a name.
        package func stripe(of name: [UInt8]) -> Int {
            guard tables.count > 1 else { return 0 }
            var digest = Digest64()
            digest.add(name)
            return Int(digest.value % UInt64(tables.count))
        }
    }

    /// The id of the container's own table.
    package static let root: UInt64 = 0
    /// The id of the table whose head holds the layout.
    package static let directory: UInt64 = 1
    package static let maxSegments = 2_048
    package static let maxStripes = 128
    /// A head holds two layouts at most.
    package static let maxBytes = 48 << 10
    private static let maxBoundBytes = 2_048

    /// Odd while rows are being copied.
    package private(set) var version: UInt64 = 0
    package private(set) var segments = [Segment(after: [], tables: [Self.root])]

    /// The layout of a container that has never been split.
    package init() {}

    /// A layout of one shard, in place of one that was lost. Its version is above all that came before `time`.
    package init(replacingLostAt time: Timestamp) {
        version = time.ticks * 2
        segments = [Segment(after: [], tables: [time.rawValue])]
    }

    /// Whether the sources may still have rows that their replacements lack.
    package var isCopying: Bool { version % 2 == 1 }

    /// The tables that take rows.
    package var tables: [UInt64] { Set(segments.flatMap(\.tables)).sorted() }

    /// The tables from which the latest change moves rows. Those that it closes are in `tables` too.
    package var sources: [UInt64] { Set(segments.flatMap(\.sources)).sorted() }

    /// The tables to which it moves them.
    package var replacements: [UInt64] { Set(segments.filter { !$0.sources.isEmpty }.flatMap(\.tables)).sorted() }

    /// The next version, once the rows have been copied. It needs no agreement, because there is no other.
    package var copied: ShardLayout {
        var next = self
        next.version += version % 2
        return next
    }

    /// The same with one segment for each range, and no sources unless they are still being copied.
    package var compacted: ShardLayout {
        guard !isCopying else { return self }
        var next = self
        next.segments = segments.indices.filter { $0 == 0 || segments[$0 - 1].table != segments[$0].table }.map {
            Segment(after: segments[$0].after, tables: segments[$0].tables, isClosed: segments[$0].isClosed)
        }
        return next
    }

    /// The next version of a compacted layout, in which new ranges replace one. There is one more than bounds.
    package func splitting(_ index: Int, at bounds: [[UInt8]], into ranges: [[UInt64]]) -> ShardLayout {
        var next = self
        next.version += 1
        let old = segments[index]
        next.segments[index...index] =
            zip([old.after] + bounds, ranges).map { Segment(after: $0, tables: $1, sources: old.tables) }[...]
        return next
    }

    /// The next version of a compacted layout, in which a range that is not closed keeps its names through `bound`.
    package func closing(_ index: Int, at bound: [UInt8], opening tables: [UInt64]) -> ShardLayout {
        var next = self
        next.version += 1
        next.segments[index].isClosed = true
        next.segments.insert(Segment(after: bound, tables: tables, sources: segments[index].tables), at: index + 1)
        return next
    }

    /// The next version of a compacted layout, in which one new table replaces neighbors.
    package func merging(_ indices: Range<Int>, into table: UInt64) -> ShardLayout {
        var next = self
        next.version += 1
        for index in indices {
            next.segments[index] = Segment(
                after: segments[index].after, tables: [table], sources: segments[index].tables)
        }
        return next
    }

    /// The table that takes the rows of a name.
    package func table(of name: [UInt8]) -> UInt64 {
        let segment = segments[index(of: name)]
        return segment.tables[segment.stripe(of: name)]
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

    /// What the layout says about a table. One that it has replaced has no range any more.
    package func state(of table: UInt64) -> ShardState {
        var state = ShardState(table: table)
        guard let first = segments.firstIndex(where: { $0.tables.contains(table) }) else { return state }
        let segment = segments[first]
        // The result of a merge spans several segments.
        let last = first + segments[first...].prefix { $0.table == segment.table }.count - 1
        state.range = KeyRange(after: segment.after, through: range(at: last).through)
        state.stripe = UInt16(segment.tables.firstIndex(of: table) ?? 0)
        state.stripeCount = UInt16(segment.tables.count)
        if segment.isClosed { state.upperStage = isCopying && isBeingClosed(last) ? .fenced : .retired }
        return state
    }

    private func isBeingClosed(_ index: Int) -> Bool {
        index + 1 < segments.count && segments[index + 1].sources == segments[index].tables
    }

    /// What the heads of the sources have to say: fenced while rows are being copied, and retired afterwards.
    package var sourceStates: [ShardState] {
        let current = Set(segments.flatMap(\.tables))
        return sources.map {
            current.contains($0) ? state(of: $0) : ShardState(table: $0, stage: isCopying ? .fenced : .retired)
        }
    }

    /// Whether the head of one of its tables or sources shows that there is a later layout.
    package func isOutdated(by head: ShardState) -> Bool {
        guard max(head.stage, head.upperStage) != .open else { return false }
        let own = state(of: head.table)
        guard segments.contains(where: { $0.tables.contains(head.table) }) else { return head.stage == .retired }
        return head.stage != .open || head.upperStage > own.upperStage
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
        var previous = Segment(after: [], tables: [])
        for segment in segments {
            let shared = zip(previous.after, segment.after).prefix { $0 == $1 }.count
            buffer.writeInteger(UInt16(clamping: shared))
            buffer.writeShortBytes(segment.after[shared...])
            segment.encodeTables(into: &buffer, previousSources: previous.sources)
            previous = segment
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
            segments.append(try Segment(after: after, from: &reader, previousSources: segments.last?.sources ?? []))
        }
        guard segments.last?.isClosed == false else { throw .malformed("a layout without an open last shard") }
    }
}

extension ShardLayout.Segment {
    /// The byte after the first table. Release 1.0 knows only the first flag, and refuses a layout with any other.
    private struct Flags: OptionSet {
        let rawValue: UInt8

        static let oneSource = Flags(rawValue: 1)
        static let closed = Flags(rawValue: 2)
        static let moreStripes = Flags(rawValue: 4)
        static let manySources = Flags(rawValue: 8)
        static let previousSources = Flags(rawValue: 16)
        static let all = Flags(rawValue: 31)
    }

    fileprivate func encodeTables(into buffer: inout ByteBuffer, previousSources: [UInt64]) {
        var flags: Flags = isClosed ? .closed : []
        if tables.count > 1 { flags.insert(.moreStripes) }
        if sources.count == 1 { flags.insert(.oneSource) }
        if sources.count > 1 { flags.insert(sources == previousSources ? .previousSources : .manySources) }
        buffer.writeMultipleIntegers(table, flags.rawValue)
        func write(_ ids: ArraySlice<UInt64>) {
            buffer.writeInteger(UInt16(clamping: ids.count))
            for id in ids { buffer.writeInteger(id) }
        }
        if flags.contains(.oneSource) { buffer.writeInteger(sources[0]) }
        if flags.contains(.moreStripes) { write(tables.dropFirst()) }
        if flags.contains(.manySources) { write(sources[...]) }
    }

    fileprivate init(after: [UInt8], from reader: inout WireReader, previousSources: [UInt64]) throws(WireError) {
        let first = try reader.integer(UInt64.self)
        let flags = Flags(rawValue: try reader.integer())
        guard Flags.all.isSuperset(of: flags) else { throw .malformed("flags of a shard") }
        func read(limit: Int) throws(WireError) -> [UInt64] {
            var ids: [UInt64] = []
            for _ in 0..<(try reader.count(limit: limit, size: 8)) { ids.append(try reader.integer()) }
            return ids
        }
        self.init(after: after, tables: [first], isClosed: flags.contains(.closed))
        if flags.contains(.oneSource) { sources = [try reader.integer()] }
        if flags.contains(.moreStripes) { tables += try read(limit: ShardLayout.maxStripes - 1) }
        if flags.contains(.manySources) { sources = try read(limit: ShardLayout.maxStripes) }
        if flags.contains(.previousSources) { sources = previousSources }
    }
}
