import Cryptography
import NIOCore
import PlatformKit
import SQL

/// An immutable object with the aggregates of one metric at one granularity. Its id is the object's name.
struct Chunk: Record {
    static let table = "chunk"
    static let periods = 3600
    /// How long a replaced object stays for requests that are reading it.
    private static let grace = 300 * Time.second

    let id, metricID: String
    let granularity, startsAt, place, size: Int

    var endsAt: Int { startsAt + min(granularity * Self.periods, Time.maxSeconds) * Time.second }

    func discard(in rows: SQLConnection) throws {
        try delete(in: rows)
        try rows.run("INSERT INTO garbage VALUES (?, ?, ?)", [.text(id), .int(place), .int(Time.now + Self.grace)])
    }
}

/// Reads series, and moves periods that accept no more measures from the database to the object store.
struct Archive: Sendable {
    /// A metric is archived when its backlog reaches this.
    static let threshold = 1024

    /// A metric as of one moment.
    struct Snapshot: Sendable {
        let metric: Metric
        let policy: Policy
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

    func snapshot(_ id: String) throws -> Snapshot? {
        try database.read { rows in
            guard let metric = try Metric.find(id, in: rows) else { return nil }
            let batches = try rows.rows("SELECT points FROM batch WHERE metric_id = ? ORDER BY number", [.text(id)])
            return Snapshot(
                metric: metric, policy: try Policy.require(metric.policyID, in: rows),
                chunks: try Chunk.all(where: "metric_id = ? ORDER BY starts_at", [.text(id)], in: rows),
                batches: batches.compactMap { $0["points"].blob })
        }
    }

    /// The aggregates of the periods from the one that contains `start` to the last that begins before `stop`.
    func read(_ snapshot: Snapshot, _ method: String, granularity: Int, start: Int?, stop: Int?) throws -> Frame {
        guard let column = snapshot.policy.methodNames.firstIndex(of: method),
            let level = snapshot.policy.levels.first(where: { $0.seconds == granularity })
        else {
            throw Fault(
                404,
                "Aggregation method '\(method.prefix(100))' at granularity '\(granularity).0' for metric "
                    + "\(snapshot.metric.id) does not exist")
        }
        let from = max(Time.floor(start ?? 0, to: granularity), Policy.oldest(level, newest: snapshot.metric.newest))
        let to = stop ?? Time.end
        var result = Frame()
        for chunk in snapshot.chunks
        where chunk.granularity == granularity && chunk.startsAt < to && chunk.endsAt > from {
            let frame = try load(chunk)
            result.append(Frame(times: frame.times, columns: [frame.columns[column]]).slice(from: from, to: to))
            guard result.times.count <= Limits.queryPoints else { throw Fault.tooManyPoints }
        }
        let recent = try snapshot.measures().aggregated(by: [Aggregation(method)], seconds: granularity)
        result.append(recent.slice(from: max(from, Time.floor(snapshot.metric.archivedUntil, to: granularity)), to: to))
        return result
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
                if let snapshot = try snapshot(row.text("id") ?? "") { try archive(snapshot, lease) }
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    func collectGarbage(goesOn: () -> Bool) throws {
        let due = try database.read { try $0.rows("SELECT * FROM garbage WHERE due_at < ?", [.int(Time.now)]) }
        for row in due where goesOn() {
            try stores.objects(row.int("place")).remove(row.text("id") ?? "")
            try database.write { try $0.run("DELETE FROM garbage WHERE id = ?", [row["id"]]) }
        }
    }

    private func archive(_ snapshot: Snapshot, _ lease: Lease) throws {
        let (metric, policy, measures) = (snapshot.metric, snapshot.policy, try snapshot.measures())
        let until = max(metric.archivedUntil, policy.cutoff(newest: metric.newest))
        let methods = try policy.methodNames.map { try Aggregation($0) }
        var (written, obsolete) = ([Chunk](), [Chunk]())
        for level in policy.levels {
            let (seconds, oldest) = (level.seconds, Policy.oldest(level, newest: metric.newest))
            let existing = snapshot.chunks.filter { $0.granularity == seconds }
            obsolete += existing.filter { $0.endsAt <= oldest }
            let closed = measures.aggregated(by: methods, seconds: seconds).slice(
                from: max(oldest, Time.floor(metric.archivedUntil, to: seconds)), to: Time.floor(until, to: seconds))
            let span = min(seconds * Chunk.periods, Time.maxSeconds)
            for start in Set(closed.times.map { Time.floor($0, to: span) }) {
                var frame = closed.slice(from: start, to: start + span * Time.second)
                if let old = existing.first(where: { $0.startsAt == start }) {
                    var joined = try load(old).slice(from: oldest, to: Time.end)
                    joined.append(frame)
                    frame = joined
                    obsolete.append(old)
                }
                written.append(try store(frame, of: metric, granularity: seconds, start: start))
            }
        }
        // One earlier measure stays, because a rate needs it.
        let firstOpen = policy.levels.map { Time.floor(until, to: $0.seconds) }.min() ?? 0
        let rest = measures[max(0, measures.index(of: firstOpen) - 1)..<measures.times.count]
        let encoded = rest.encoded
        try database.write { rows in
            try lease.check(in: rows)
            guard var current = try Metric.find(metric.id, in: rows) else { return }
            for chunk in obsolete { try chunk.discard(in: rows) }
            for chunk in written {
                // Only an entry that is not due yet proves that the object is still there.
                let condition = "id = ? AND due_at > ?"
                guard try rows.run("DELETE FROM garbage WHERE \(condition)", [.text(chunk.id), .int(Time.now)]) == 1
                else { throw Lease.Lost() }
                try chunk.insert(in: rows)
            }
            let key: [SQLValue] = [.text(metric.id), .int(metric.batches)]
            try rows.run("DELETE FROM batch WHERE metric_id = ? AND number <= ?", key)
            try rows.run("INSERT INTO batch VALUES (?, ?, ?)", key + [.blob(encoded)])
            current.archivedUntil = until
            current.backlog -= metric.backlog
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
            id: "\(metric.id)/\(UUIDText.make())", metricID: metric.id, granularity: granularity, startsAt: start,
            place: place, size: bytes.count)
        try database.write {
            try $0.run(
                "INSERT INTO garbage VALUES (?, ?, ?)", [.text(chunk.id), .int(place), .int(Time.now + Time.hour)])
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

extension Fault {
    static let tooManyPoints = Fault.invalid(
        "The request reads more than \(Limits.queryPoints) points or returns more than \(Limits.responsePoints). "
            + "Narrow it with start, stop or granularity.")
}
