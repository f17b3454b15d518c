import PlatformKit
import SQL

/// Something that has metrics, such as a server.
struct Resource: Record, Equatable {
    typealias ID = ResourceID<Resource>

    static let table = "resource"
    static let commonFields = [
        "id", "type", "original_resource_id", "project_id", "user_id", "creator", "created_by_user_id",
        "created_by_project_id", "started_at", "ended_at", "revision_start", "revision_end", "revision", "metrics",
    ]

    let id: ID
    let type, originalID: String
    var projectID, userID: String?
    let creatorUser, creatorProject: String
    var startedAt: Int
    var endedAt: Int?
    var revision = 0
    var revisedAt: Int
    var attributes = Attributes()
    /// The server of a disk or interface, with which it ends.
    var parentID: ID?

    var isCollected: Bool { creatorProject == Rights.collector.project }

    func isVisible(to rights: Rights) -> Bool {
        rights.readsAll || projectID == rights.project || creatorProject == rights.project
    }

    func requireWritable(by rights: Rights) throws {
        guard rights.writesAll || creatorProject == rights.project else {
            throw Fault.forbidden("metric:change_resource")
        }
    }

    static func require(
        _ name: String, _ rights: Rights, type: String = "generic", status: UInt16 = 404, in rows: SQLConnection
    ) throws -> Resource {
        guard let resource = try find(named: name, rights, type: type, in: rows) else {
            throw Fault.absent("Resource", name, status: status)
        }
        return resource
    }

    static func require(_ call: Call, in rows: SQLConnection) throws -> Resource {
        _ = try ResourceType.require(call["type"], in: rows)
        return try require(call["id"], call.rights, type: call["type"], in: rows)
    }

    /// The ids of a resource's metrics by name.
    static func metrics(of id: ID, in rows: SQLConnection) throws -> OrderedMap<MetricID> {
        let found = try rows.rows("SELECT id, name FROM metric WHERE resource_id = ? ORDER BY name", [id.sql])
        return OrderedMap(try found.compactMap { row in try row.text("name").map { ($0, MetricID(try row.id())) } })
    }

    /// Stores the changes since `old` as a new revision, if there are any.
    mutating func save(replacing old: Resource, now: Int, in rows: SQLConnection) throws {
        guard self != old else { return }
        revision = old.revision + 1
        revisedAt = max(now, old.revisedAt + 1)
        var view = ResourceView(old)
        view.revisionEnd = Moment(time: revisedAt)
        try rows.run("INSERT INTO revision VALUES (?, ?, ?)", [id.sql, .int(old.revision), .text(view.storedText)])
        try rows.run(
            "DELETE FROM revision WHERE resource_id = ? AND number < ?", [id.sql, .int(revision - Limits.revisions)])
        try update(in: rows)
        guard projectID != old.projectID else { return }
        try rows.run("UPDATE metric SET resource_project = ? WHERE resource_id = ?", [SQLValue(projectID), id.sql])
    }

    /// Adds metrics by name. Each is the id of an existing metric or the fields of a new one.
    @discardableResult
    func attach(_ metrics: NamedMetrics, by rights: Rights, _ world: World, _ locks: WriteLocks, in rows: SQLConnection)
        throws -> [Metric]
    {
        guard metrics.entries.count <= 100 else { throw Fault.input("a request attaches at most 100 metrics") }
        let factory = MetricFactory(rights, world, in: rows)
        return try metrics.entries.map { entry in
            var metric: Metric
            switch entry.value {
            case .first(let metricID): metric = try Metric.require(metricID, rights, status: 400, in: rows)
            case .second(let request): return try factory.create(entry.name, request.settings, on: self)
            }
            try metric.requireWritable(by: rights)
            try locks.require(metric.lock)
            guard metric.resourceID == nil || metric.resourceID == id else {
                throw Fault.invalid("Metric \(metric.id) belongs to another resource")
            }
            try Metric.check(name: entry.name, on: id, in: rows)
            metric.name = entry.name
            metric.belong(to: self)
            try metric.update(in: rows)
            return metric
        }
    }

    /// The metrics lose their resource, not their measures.
    func detachMetrics(in rows: SQLConnection) throws {
        let cleared = "resource_id = NULL, resource_project = NULL, resource_creator = NULL"
        try rows.run("UPDATE metric SET \(cleared) WHERE resource_id = ?", [id.sql])
    }

    /// Deletes the resource with its history and metrics.
    func remove(now: Int, in rows: SQLConnection) throws {
        try Metric.remove(where: "resource_id", is: id, now: now, in: rows)
        try rows.run("DELETE FROM revision WHERE resource_id = ?", [id.sql])
        try delete(in: rows)
    }
}
