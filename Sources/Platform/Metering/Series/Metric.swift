import JSON
import PlatformKit
import SQL

/// A series of measures. Recent ones are in the table `batch`; `Archive` turns older ones into chunks.
struct Metric: Record {
    static let table = "metric"
    /// What a row in `batch` adds to the backlog, besides its points.
    private static let batchWeight = 3

    let id: String
    let name, unit: String?
    let policyID: String
    var resourceID: String?
    let creatorUser, creatorProject: String
    /// The time of the newest measure.
    var newest = 0
    /// Periods that end at or before this time are in chunks.
    var archivedUntil = 0
    /// The number of the last batch, and the points in all batches.
    var batches = 0, buffered = 0
    /// Grows with each batch, and is reset by archiving.
    var backlog = 0

    var view: JSONValue {
        let own: JSONValue = [
            "id": .string(id), "name": JSONValue(name), "unit": JSONValue(unit), "resource_id": JSONValue(resourceID),
            "archive_policy_name": .string(policyID),
        ]
        return own.merging(Resource.creatorView(creatorUser, creatorProject))
    }

    /// Creates a metric from the fields `archive_policy_name` and `unit`.
    static func create(
        _ name: String?, _ fields: JSONValue, on resourceID: String?, by rights: Rights, in rows: SQLConnection
    ) throws -> Metric {
        if let name {
            try check(name: name, on: resourceID, in: rows)
        } else if resourceID != nil {
            throw Fault.input("a metric of a resource needs a name")
        }
        var policyID = try fields.optionalString("archive_policy_name")
        if policyID == nil, let name {
            policyID = try PolicyRule.ordered(in: rows).first { Wildcard($0.pattern).matches(name) }?.policyID
        }
        guard let policyID else {
            throw Fault.invalid("No archive policy name was given, and no archive policy rule matches the metric")
        }
        _ = try Policy.require(policyID, status: 400, in: rows)
        if !rights.writesAll,
            try count(where: "creator_project = ?", [.text(rights.project)], in: rows) >= Limits.metricsPerProject
        {
            throw Fault(403, "A project can create at most \(Limits.metricsPerProject) metrics")
        }
        let metric = Metric(
            id: UUIDText.make(), name: name, unit: try fields.optionalString("unit", max: 31), policyID: policyID,
            resourceID: resourceID, creatorUser: rights.user, creatorProject: rights.project)
        try metric.insert(in: rows)
        return metric
    }

    /// Throws unless a metric can get this name.
    static func check(name: String, on resourceID: String?, in rows: SQLConnection) throws {
        guard (1...255).contains(name.utf8.count), !name.utf8.contains(UInt8(ascii: "/")) else {
            throw Fault.input("a metric's name has 1 to 255 bytes and no '/'")
        }
        if let resourceID, try named(name, of: resourceID, in: rows) != nil {
            throw Fault.conflict("Named metric \(name) already exists")
        }
    }

    static func named(_ name: String, of resourceID: String, in rows: SQLConnection) throws -> Metric? {
        try all(where: "resource_id = ? AND name = ?", [.text(resourceID), .text(name)], in: rows).first
    }

    static func all(of resourceID: String, in rows: SQLConnection) throws -> [Metric] {
        try all(where: "resource_id = ? ORDER BY name", [.text(resourceID)], in: rows)
    }

    /// A metric is visible to the project that created it, and to those that see its resource.
    static func require(_ id: String, _ rights: Rights, status: UInt16 = 404, in rows: SQLConnection) throws -> Metric {
        if let metric = try find(id.lowercased(), in: rows) {
            if rights.readsAll || metric.creatorProject == rights.project { return metric }
            if let owner = metric.resourceID, try Resource.find(owner, in: rows)?.isVisible(to: rights) == true {
                return metric
            }
        }
        throw Fault.absent("Metric", id, status: status)
    }

    func requireWritable(by rights: Rights) throws {
        guard rights.writesAll || creatorProject == rights.project else {
            throw Fault.forbidden("metric:change_metric")
        }
    }

    /// Records measures, except those before the back window. The metric must have been read in this transaction.
    func add(_ measures: Frame, under policy: Policy, in rows: SQLConnection) throws {
        let cutoff = policy.cutoff(newest: newest)
        let kept = measures.slice(from: max(cutoff, archivedUntil), to: Time.end)
        guard let last = kept.times.last else { return }
        guard backlog < 2 * Limits.bufferedPoints else {
            throw Fault(503, "Metric \(id) has too many measures that wait for the object store. Try again later.")
        }
        guard buffered - backlog < Limits.bufferedPoints || policy.cutoff(newest: last) > cutoff else {
            throw Fault.invalid("Metric \(id) has more than \(Limits.bufferedPoints) measures in its back window")
        }
        try rows.run("INSERT INTO batch VALUES (?, ?, ?)", [.text(id), .int(batches + 1), .blob(kept.encoded)])
        try rows.run(
            "UPDATE metric SET newest = ?, batches = ?, buffered = ?, backlog = ? WHERE id = ?",
            [
                .int(max(newest, last)), .int(batches + 1), .int(buffered + kept.times.count),
                .int(backlog + kept.times.count + Self.batchWeight), .text(id),
            ])
    }

    /// Deletes the metric with its measures.
    func remove(in rows: SQLConnection) throws {
        for chunk in try Chunk.all(where: "metric_id = ?", [.text(id)], in: rows) { try chunk.discard(in: rows) }
        try rows.run("DELETE FROM batch WHERE metric_id = ?", [.text(id)])
        try delete(in: rows)
    }
}

extension SQLValue {
    static func int(_ value: Int) -> SQLValue { .integer(Int64(value)) }
}

extension SQLRow {
    func int(_ name: String) -> Int { Int(integer(name) ?? 0) }
}
