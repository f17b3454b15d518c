import PlatformKit
import SQL

typealias MetricID = ResourceID<Metric>

/// A series of measures. Recent ones are in the table `batch`; `Archive` turns older ones into chunks.
struct Metric: Record {
    static let table = "metric"
    /// What a row in `batch` adds to the backlog, besides its points.
    private static let batchWeight = 3

    let id: MetricID
    var name: String?
    let unit: String?
    let policyID: String
    var resourceID: Resource.ID?
    /// Copies of the resource's project and creator, so that an index has the metrics that a project may see.
    var resourceProject, resourceCreator: String?
    let creatorUser, creatorProject: String
    /// The time of the newest measure.
    var newest = 0
    /// Periods that end at or before this time are in chunks.
    var archivedUntil = 0
    /// The number of the last batch, and the points in all batches.
    var batches = 0, buffered = 0
    /// Grows with each batch, and is reset by archiving.
    var backlog = 0

    mutating func belong(to resource: Resource) {
        resourceID = resource.id
        resourceProject = resource.projectID
        resourceCreator = resource.creatorProject
    }

    /// Throws unless a metric can get this name.
    static func check(name: String, on resourceID: Resource.ID?, in rows: SQLConnection) throws {
        guard (1...255).contains(name.utf8.count), !name.utf8.contains(UInt8(ascii: "/")) else {
            throw Fault.input("a metric's name has 1 to 255 bytes and no '/'")
        }
        if let resourceID, try named(name, of: resourceID, in: rows) != nil {
            throw Fault.conflict("Named metric \(name) already exists")
        }
    }

    static func named(_ name: String, of resourceID: Resource.ID, in rows: SQLConnection) throws -> Metric? {
        try all(where: "resource_id = ? AND name = ?", [resourceID.sql, .text(name)], in: rows).first
    }

    static func find(anyCase id: MetricID, in rows: SQLConnection) throws -> Metric? {
        try find(MetricID(id.text.lowercased()), in: rows)
    }

    /// The metric that the path names, by id or by resource and name.
    static func require(_ call: Call, in rows: SQLConnection) throws -> Metric {
        if call["name"].isEmpty { return try require(call.pathID("metric"), call.rights, in: rows) }
        guard let metric = try named(call["name"], of: Resource.require(call, in: rows).id, in: rows) else {
            throw Fault.absent("Metric", call["name"])
        }
        return metric
    }

    /// A metric is visible to the project that created it, and to those that see its resource.
    static func require(_ id: MetricID, _ rights: Rights, status: UInt16 = 404, in rows: SQLConnection) throws -> Metric
    {
        if let metric = try find(anyCase: id, in: rows) {
            if rights.readsAll || metric.creatorProject == rights.project { return metric }
            if let owner = metric.resourceID, try Resource.find(owner, in: rows)?.isVisible(to: rights) == true {
                return metric
            }
        }
        throw Fault.absent("Metric", id.text, status: status)
    }

    func requireWritable(by rights: Rights) throws {
        guard rights.writesAll || creatorProject == rights.project else {
            throw Fault.forbidden("metric:change_metric")
        }
    }

    /// Records measures, except those before the back window. The metric must have been read in this transaction.
    func add(_ measures: Frame, under policy: Policy, in rows: SQLConnection) throws {
        let cutoff = policy.cutoff(newest: newest)
        let kept = measures.slice(from: max(cutoff, archivedUntil), to: Limits.endOfTime)
        guard let last = kept.times.last else { return }
        guard backlog < 2 * Limits.bufferedPoints else {
            throw Fault(503, "Metric \(id) has too many measures that wait for the object store. Try again later.")
        }
        guard buffered - backlog < Limits.bufferedPoints || policy.cutoff(newest: last) > cutoff else {
            throw Fault.invalid("Metric \(id) has more than \(Limits.bufferedPoints) measures in its back window")
        }
        try rows.run("INSERT INTO batch VALUES (?, ?, ?)", [id.sql, .int(batches + 1), .blob(kept.encoded)])
        try rows.run(
            "UPDATE metric SET newest = ?, batches = ?, buffered = ?, backlog = ? WHERE id = ?",
            [
                .int(max(newest, last)), .int(batches + 1), .int(buffered + kept.times.count),
                .int(backlog + kept.times.count + Self.batchWeight), id.sql,
            ])
    }

    /// Deletes the metrics that have a value in a column, with their measures.
    static func remove(where column: String, is value: some RecordID, now: Int, in rows: SQLConnection) throws {
        let owned = Page.Filter("metric_id IN (SELECT id FROM metric WHERE \(column) = ?)", [value.sql])
        try Chunk.discard(where: owned, now: now, in: rows)
        try rows.run("DELETE FROM batch WHERE \(owned.sql)", owned.values)
        try rows.run("DELETE FROM metric WHERE \(column) = ?", [value.sql])
    }
}
