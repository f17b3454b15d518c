import NIOCore
import Ring
import StorageWire

/// The rows of a listing as its replicas have them together: by name, of each the newest. A page of each is in memory.
struct MergedRows {
    private static let page = 1000

    let questions: ReplicaQuestions
    let kind: TableKind
    let account: [UInt8]
    /// Empty for an account.
    let container: [UInt8]
    /// Told of each replica that could not be read, once per page.
    let unread: (RingDevice, CopyVerdict) -> Void
    /// Only names that begin with it are visited.
    var prefix: [UInt8] = []

    private func hash(of table: UInt64) -> PathHash {
        let hasher = questions.identity.hasher
        return kind == .account
            ? hasher.hash(account: account) : hasher.hash(account: account, container: container, table: table)
    }

    private func readLayout() throws -> ShardLayout {
        let hash = hash(of: ShardLayout.directory)
        let (_, replies) = try questions.ask(hash, in: .container) {
            .readTable(TableAddress(device: $0, kind: .container, hash: hash))
        }
        let layouts = replies.compactMap { reply -> ShardLayout? in
            guard case .table(let table) = reply else { return nil }
            return table.head.flatMap { try? TableHead(decoding: $0) }?.sharding?.decided
        }
        return layouts.max { $0.version < $1.version }?.compacted ?? ShardLayout()
    }

    /// Visits the rows that are not deleted.
    ///
    /// - Returns: whether any replica knows the listing.
    func forEach(_ visit: (TableRow) throws -> Void) throws -> Bool {
        var marker = Array(prefix.dropLast())
        var isKnown = false
        var layout = ShardLayout()
        while true {
            let index = layout.index(of: marker + [0])
            let (segment, range) = (layout.segments[index], layout.range(at: index))
            var newest: [[UInt8]: TableRow] = [:]
            // Names beyond the end of a full page are not complete yet.
            var end = range.through.isEmpty ? nil : range.through
            var isReplaced = false
            for table in segment.tables + segment.sources {
                let hash = hash(of: table)
                let (devices, replies) = try questions.ask(hash, in: kind == .account ? .account : .container) {
                    device in
                    .listTable(
                        ListTable(
                            table: TableAddress(device: device, kind: kind, hash: hash), limit: Self.page,
                            marker: marker,
                            endMarker: range.end, prefix: prefix, includesDeleted: true))
                }
                for (device, reply) in zip(devices, replies) {
                    switch reply {
                    case .listing(let listing):
                        isKnown = isKnown || listing.table.head != nil
                        let stage = ShardState.stage(of: listing.table.head, before: range.end)
                        if stage == .retired || stage == .fenced && segment.tables.contains(table) { isReplaced = true }
                        let rows = try Self.rows(listing)
                        for row in rows { Self.merge(row, into: &newest) }
                        guard rows.count == Self.page, let last = rows.last?.name else { continue }
                        end = end.map { $0.lexicographicallyPrecedes(last) ? $0 : last } ?? last
                    case .absent, .tombstone: continue
                    case .failed(let failure): unread(device, failure.reason == .corrupt ? .damaged : .unreachable)
                    default: unread(device, .unreachable)
                    }
                }
            }
            if isReplaced {
                let newer = try readLayout()
                guard newer.version > layout.version else {
                    throw CommandError("the shards of a container cannot be read")
                }
                layout = newer
                continue
            }
            let names = newest.keys.sorted { $0.lexicographicallyPrecedes($1) }
            for name in names {
                if let end, end.lexicographicallyPrecedes(name) { break }
                if let row = newest[name], !row.deleted { try visit(row) }
            }
            guard let end, end.starts(with: prefix) || end.lexicographicallyPrecedes(prefix) else { return isKnown }
            marker = end
        }
    }

    private static func merge(_ row: TableRow, into newest: inout [[UInt8]: TableRow]) {
        if let known = newest[row.name] {
            guard row.timestamp > known.timestamp || (row.timestamp == known.timestamp && row.deleted) else { return }
        }
        newest[row.name] = row
    }

    private static func rows(_ listing: ListingReply) throws -> [TableRow] {
        var reader = WireReader(listing.entries)
        var rows: [TableRow] = []
        rows.reserveCapacity(listing.count)
        for _ in 0..<listing.count {
            if case .row(let row) = try ListingEntry(from: &reader) { rows.append(row) }
        }
        return rows
    }
}
