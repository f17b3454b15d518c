import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

/// What other replicators ask.
extension ContainerServer {
    /// Rows that one digest stands for.
    static let rowsPerChunk = 256

    func tables(_ query: TableQuery, call: ServerCall) {
        guard let log = devices[query.device] else {
            return call.reply(.failed(StorageFailure(.noDevice, "device \(query.device) is not on this node")))
        }
        guard query.mustBeForeign.isEmpty || log.areForeign(query.kind.space, query.mustBeForeign, partPower: query.partPower.map { Int($0) }) else {
            return call.reply(.failed(StorageFailure(.busy, "the partitions are still the device's own here")))
        }
        // Clients wait for `hasLeft`, just when the background is busy giving partitions away.
        let isAwaited = !query.mustBeForeign.isEmpty && query.limit == 1
        log.reply(to: call, inBackground: !isAwaited) { .replication(.tables(try log.summaries(query))) }
    }

    func compare(_ request: TableComparison, call: ServerCall) {
        switch request {
        case .partitions(let query):
            guard let log = devices[query.device] else {
                return call.reply(.failed(StorageFailure(.noDevice, "device \(query.device) is not on this node")))
            }
            guard let replicator = replicator.withLock({ $0 }), let ring = replicator.rings()[query.kind] else {
                return call.reply(.failed(StorageFailure(.closing, "no replicator is running")))
            }
            let digests = replicator.digests[query.device, query.kind]
            log.reply(to: call, inBackground: true) { try digests.current(in: log, ring).reply(to: query) }
        case .recentRows(let query):
            guard let log = device(query.table, call: call) else { return }
            log.reply(to: call, inBackground: true) {
                let recent = try RecentRows(of: query.table.key, in: log)
                let known = Set(query.names)
                let added = recent.names(limit: query.limit, explaining: query.difference).filter { !known.contains($0) }
                guard let (rows, rest) = try recent.split(at: query.names + added, in: log) else {
                    return .failed(StorageFailure(.busy, "the table changes too fast"))
                }
                let found = rows.map { row in
                    TableRow(
                        name: row.name, timestamp: Timestamp(rawValue: row.timestamp), deleted: row.deleted,
                        policy: row.bucket, bytes: row.bytes, count: row.count, value: row.value)
                }
                return .replication(.comparedTables(.recentRows(added: added, rows: found, rest: rest)))
            }
        }
    }

    func rows(_ query: RowDigestQuery, call: ServerCall) {
        guard let log = device(query.table, call: call) else { return }
        log.reply(to: call, inBackground: true) { .replication(.rows(try log.rowDigests(query))) }
    }
}

extension TableSummary {
    fileprivate init(_ hash: PathHash, _ info: ByteBuffer?, _ stats: TableStats) {
        self.init(
            hash: hash, rows: stats.digest, head: info.flatMap { try? TableHead(decoding: $0).digest } ?? 0,
            lastChange: Timestamp(rawValue: stats.lastChange))
    }
}

extension DeviceLog {
    func summaries(_ query: TableQuery) throws -> TablePage {
        var page = TablePage(tables: [], isWhole: true)
        try forEachSummary(query) { summary in
            page.isWhole = page.tables.count < query.limit
            if page.isWhole { page.tables.append(summary) }
            return page.isWhole
        }
        return page
    }

    /// Visits the tables in the query's range, until `visit` returns false. Blocks.
    func forEachSummary(_ query: TableQuery, _ visit: (TableSummary) -> Bool) throws {
        let range = query.range
        let kind = TableAddress(device: query.device, kind: query.kind, hash: range.first).key.kind
        // A client may be waiting for one table, and must not wait for a walk through all.
        guard query.limit != 1, range.first != range.last else {
            return try tables(kind, from: range.first, through: range.last) { visit(TableSummary($0, $1, $2)) }
        }
        let all = IndexSelection("summaries", tables: kind) { _, table, info, stats in
            TableSummary(table.hash, info, stats)
        }
        // A partition has few tables, so the pages begin small.
        var (next, limit) = (Optional(range.first), 16)
        while let first = next, first <= range.last {
            let page = try all.page(of: self, from: first, limit: limit)
            guard page.entries.allSatisfy({ $0.hash <= range.last && visit($0.value) }) else { return }
            (next, limit) = (page.next, min(4 * limit, 1_024))
        }
    }

    func rowDigests(_ query: RowDigestQuery) throws(DeviceLogError) -> RowDigestPage {
        var page = RowDigestPage(chunks: [], isWhole: true)
        var chunk = RowChunk(last: [], digest: 0)
        var rows = 0
        try scan(
            query.table.key, kind: query.deleted ? .deleted : .live,
            from: query.after.isEmpty ? .first : .after(query.after)
        ) { name, row in
            if rows == ContainerServer.rowsPerChunk {
                page.chunks.append(chunk)
                guard page.chunks.count < RowDigestQuery.maximumChunks else {
                    page.isWhole = false
                    rows = 0
                    return .stop
                }
                chunk.digest = 0
                rows = 0
            }
            rows += 1
            chunk.last = Array(name)
            chunk.digest ^= Self.digest(name, row)
            return .next
        }
        if rows > 0 { page.chunks.append(chunk) }
        return page
    }

    /// The digests of the rows here between the same names.
    func rowDigests(
        _ table: TableAddress, deleted: Bool, after: [UInt8], chunks: [RowChunk]
    ) throws(DeviceLogError) -> [UInt64] {
        var digests = [UInt64](repeating: 0, count: chunks.count)
        var place = 0
        try scan(
            table.key, kind: deleted ? .deleted : .live, from: after.isEmpty ? .first : .after(after)
        ) { name, row in
            while place < chunks.count, chunks[place].last.lexicographicallyPrecedes(name) { place += 1 }
            guard place < chunks.count else { return .stop }
            digests[place] ^= Self.digest(name, row)
            return .next
        }
        return digests
    }

    private static func digest(_ name: UnsafeRawBufferPointer, _ row: borrowing RowView) -> UInt64 {
        var digest = Digest64()
        digest.add(name)
        for number in [row.timestamp, UInt64(bitPattern: row.bytes), UInt64(bitPattern: row.count)] {
            digest.add(number)
        }
        return digest.value
    }
}
