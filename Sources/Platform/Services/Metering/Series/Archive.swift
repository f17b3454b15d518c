import Cryptography
import NIOCore
import PlatformKit
import SQL

/// An immutable object with the aggregates of one metric at one granularity. Its id is the object's name.
struct Chunk: Record {
    static let table = "chunk"
    static let periods = 3600
    /// How long a replaced object stays for requests that are reading it.
    private static let grace = 300 * Int.second

    let id: String
    let metricID: MetricID
    let granularity, startsAt, place, size: Int

    /// The seconds that a chunk of this granularity covers.
    static func span(_ granularity: Int) -> Int { min(granularity * periods, Limits.seconds) }

    /// Up to `limit` chunks of one level that begin in a range of times, oldest first.
    static func all(
        of metric: Metric, granularity: Int, from start: Int, to stop: Int, limit: Int, in rows: SQLConnection
    ) throws -> [Chunk] {
        try all(
            where: "metric_id = ? AND granularity = ? AND starts_at >= ? AND starts_at < ? ORDER BY starts_at LIMIT ?",
            [metric.id.sql, .int(granularity), .int(start), .int(stop), .int(limit)], in: rows)
    }

    static func discard(where condition: Page.Filter, now: Int, in rows: SQLConnection) throws {
        try rows.run(
            "INSERT INTO garbage SELECT id, place, ? FROM chunk WHERE \(condition.sql)",
            [.int(now + grace)] + condition.values)
        try rows.run("DELETE FROM chunk WHERE \(condition.sql)", condition.values)
    }
}

/// Reads series, and moves periods that accept no more measures from the database to the object store.
struct Archive: Sendable {
    /// A metric is archived when its backlog reaches this.
    static let threshold = 1024
    /// Chunks of one level that a metric gets in one pass, so that scattered measures do not hold up other metrics.
    private static let chunksPerPass = 100

    /// A metric as of one moment.
    private struct Snapshot: Sendable {
        let metric: Metric
        let policy: Policy
        /// Those that the reader has asked for.
        let chunks: [Chunk]
        let batches: [[UInt8]]

        func measures() throws -> Frame {
            var points: [(time: Int, value: Double)] = []
            for batch in batches {
                let frame = try Frame(decoding: batch)
                for index in frame.times.indices { points.append((frame.times[index], frame.columns[0][index])) }
            }
            return Frame.sorting(points)
        }
    }

    let database: Database
    let stores: any BulkStores
    let world: World

    /// For each granularity, the aggregates of the periods from the one that contains `start` to the last that begins
    /// before `stop`. A metric that has been deleted has none.
    func read(_ id: MetricID, _ method: String, granularities: [Int], start: Int?, stop: Int?, _ budget: Budget) throws
        -> [Frame]
    {
        let end = stop ?? Limits.endOfTime
        func first(_ level: Policy.Level, of metric: Metric) -> Int {
            max(Period.floor(start ?? 0, to: level.seconds), Policy.oldest(level, newest: metric.newest))
        }
        let snapshot = try snapshot(id) { metric, policy, rows in
            try budget.spend(min(metric.buffered, Limits.bufferedPoints), on: .pointsRead)
            return try policy.levels.filter { granularities.contains($0.seconds) }.flatMap { level in
                let from = Period.floor(first(level, of: metric), to: Chunk.span(level.seconds))
                let chunks = try Chunk.all(
                    of: metric, granularity: level.seconds, from: from, to: end, limit: Budget.Work.chunks.limit + 1,
                    in: rows)
                try budget.spend(chunks.count, on: .chunks)
                return chunks
            }
        }
        guard let snapshot else { return granularities.map { _ in Frame() } }
        let measures = try snapshot.measures()
        return try granularities.map { seconds in
            guard let column = snapshot.policy.methodNames.firstIndex(of: method),
                let level = snapshot.policy.levels.first(where: { $0.seconds == seconds })
            else {
                throw Fault(
                    404,
                    "Aggregation method '\(method.prefix(100))' at granularity '\(seconds).0' for metric \(id) "
                        + "does not exist")
            }
            let from = first(level, of: snapshot.metric)
            var result = Frame()
            for chunk in snapshot.chunks where chunk.granularity == seconds {
                let frame = try load(chunk)
                let part = Frame(times: frame.times, columns: [frame.columns[column]]).slice(from: from, to: end)
                try budget.spend(part.times.count, on: .pointsRead)
                result.append(part)
            }
            try budget.spend(measures.times.count, on: .pointsComputed)
            let recent = try measures.aggregated(by: [Aggregation(method)], per: .seconds(seconds))
            result.append(
                recent.slice(from: max(from, Period.floor(snapshot.metric.archivedUntil, to: seconds)), to: end))
            return result
        }
    }

    private func snapshot(_ id: MetricID, chunks: (Metric, Policy, SQLConnection) throws -> [Chunk]) throws -> Snapshot?
    {
        try database.read { rows in
            guard let metric = try Metric.find(id, in: rows) else { return nil }
            let policy = try Policy.require(metric.policyID, in: rows)
            let wanted = try chunks(metric, policy, rows)
            let batches = try rows.rows("SELECT points FROM batch WHERE metric_id = ? ORDER BY number", [id.sql])
            return Snapshot(
                metric: metric, policy: policy, chunks: wanted, batches: batches.compactMap { $0["points"].blob })
        }
    }

    // MARK: Background work

    /// Archives the metrics with a backlog. One that fails does not hold up the others.
    func run(leases: Leases, goesOn: () -> Bool) throws {
        let due = try database.read {
            try $0.rows("SELECT id FROM metric WHERE backlog >= ? ORDER BY backlog DESC", [.int(Self.threshold)])
        }
        guard !due.isEmpty, let lease = try leases.acquire("archive") else { return }
        defer { lease.release() }
        var failure: (any Error)?
        for row in due where goesOn() && lease.isHeld {
            do {
                if let snapshot = try snapshot(MetricID(row.id()), chunks: Self.unfinishedChunks) {
                    try archive(snapshot, lease)
                }
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    func collectGarbage(goesOn: () -> Bool) throws {
        let due = try database.read { try $0.rows("SELECT * FROM garbage WHERE due_at < ?", [.integer(world.trusted)]) }
        for row in due where goesOn() {
            try stores.objects(row.int("place")).remove(row.id())
            try database.write(locking: []) { try $0.run("DELETE FROM garbage WHERE id = ?", [row["id"]]) }
        }
    }

    /// The chunk of each level that further periods may be added to.
    private static func unfinishedChunks(of metric: Metric, _ policy: Policy, in rows: SQLConnection) throws -> [Chunk]
    {
        try policy.levels.flatMap { level in
            let start = Period.floor(metric.archivedUntil, to: Chunk.span(level.seconds))
            return try Chunk.all(of: metric, granularity: level.seconds, from: start, to: start + 1, limit: 1, in: rows)
        }
    }

    /// The time before which the measures fill no more than `chunksPerPass` chunks of any level.
    private static func endOfPass(_ measures: Frame, _ snapshot: Snapshot) -> Int {
        let ends = snapshot.policy.levels.map { level -> Int in
            let span = Chunk.span(level.seconds)
            var end = max(snapshot.metric.archivedUntil, Policy.oldest(level, newest: snapshot.metric.newest))
            for _ in 0..<chunksPerPass {
                let next = measures.index(of: end)
                guard next < measures.times.count else { return Limits.endOfTime }
                end = Period.floor(measures.times[next], to: span) + span * Int.second
            }
            return end
        }
        return ends.min() ?? Limits.endOfTime
    }

    private func archive(_ snapshot: Snapshot, _ lease: Lease) throws {
        let metric = snapshot.metric
        let policy = snapshot.policy
        let measures = try snapshot.measures()
        let closedUntil = max(metric.archivedUntil, policy.cutoff(newest: metric.newest))
        let until = min(closedUntil, Self.endOfPass(measures, snapshot))
        let methods = try policy.methodNames.map { try Aggregation($0) }
        var written = [Chunk]()
        var obsolete = [Page.Filter]()
        for level in policy.levels {
            let seconds = level.seconds
            let oldest = Policy.oldest(level, newest: metric.newest)
            let existing = snapshot.chunks.filter { $0.granularity == seconds }
            let span = Chunk.span(seconds)
            obsolete.append(
                Page.Filter(
                    "metric_id = ? AND granularity = ? AND starts_at <= ?",
                    [metric.id.sql, .int(seconds), .int(oldest - span * Int.second)]))
            let closed = measures.slice(from: 0, to: until).aggregated(by: methods, per: .seconds(seconds)).slice(
                from: max(oldest, Period.floor(metric.archivedUntil, to: seconds)), to: Period.floor(until, to: seconds)
            )
            for start in Set(closed.times.map { Period.floor($0, to: span) }) {
                var frame = closed.slice(from: start, to: start + span * Int.second)
                if let old = existing.first(where: { $0.startsAt == start }) {
                    var joined = try load(old).slice(from: oldest, to: Limits.endOfTime)
                    joined.append(frame)
                    frame = joined
                    obsolete.append(Page.Filter("id", is: old.id))
                }
                written.append(try store(frame, of: metric, granularity: seconds, start: start))
            }
        }
        // One earlier measure stays, because a rate needs it.
        let firstOpen = policy.levels.map { Period.floor(until, to: $0.seconds) }.min() ?? 0
        let rest = measures[max(0, measures.index(of: firstOpen) - 1)..<measures.times.count]
        let encoded = rest.encoded
        try database.write(expecting: [metric.lock]) { rows, locks in
            try lease.check(in: rows)
            guard var current = try Metric.find(metric.id, in: rows) else { return }
            try locks.require(current.lock)
            for condition in obsolete { try Chunk.discard(where: condition, now: world.time, in: rows) }
            for chunk in written {
                // Only an entry that is not due yet proves that the object is still there.
                let condition = "id = ? AND due_at > ?"
                guard try rows.run("DELETE FROM garbage WHERE \(condition)", [.text(chunk.id), .int(world.time)]) == 1
                else { throw Lease.Lost() }
                try chunk.insert(in: rows)
            }
            let key: [SQLValue] = [metric.id.sql, .int(metric.batches)]
            try rows.run("DELETE FROM batch WHERE metric_id = ? AND number <= ?", key)
            try rows.run("INSERT INTO batch VALUES (?, ?, ?)", key + [.blob(encoded)])
            current.archivedUntil = until
            // After a partial pass the metric stays due.
            if until == closedUntil { current.backlog -= metric.backlog }
            current.buffered += rest.times.count - metric.buffered
            try current.update(in: rows)
        }
    }

    /// The object counts as garbage until a transaction adopts it, so that a crash leaks nothing.
    private func store(_ frame: Frame, of metric: Metric, granularity: Int, start: Int) throws -> Chunk {
        guard let place = stores.places.first(where: \.isDefault)?.number else {
            throw Fault(503, "The store has no default storage policy.")
        }
        let bytes = frame.encoded
        let chunk = Chunk(
            id: "\(metric.id)/\(world.newID())", metricID: metric.id, granularity: granularity, startsAt: start,
            place: place, size: bytes.count)
        try database.write(locking: []) {
            try $0.run(
                "INSERT INTO garbage VALUES (?, ?, ?)", [.text(chunk.id), .int(place), .int(world.time + Int.hour)])
        }
        var pieces = [ByteBuffer(bytes: bytes)]
        try stores.objects(place).write(chunk.id, hashedBy: SeriesMD5()) { pieces.popLast() }
        return chunk
    }

    private func load(_ chunk: Chunk) throws -> Frame {
        var bytes: [UInt8] = []
        try stores.objects(chunk.place).read(chunk.id, 0..<Int64(chunk.size)) { bytes += $0.readableBytesView }
        return try Frame(decoding: bytes)
    }
}
