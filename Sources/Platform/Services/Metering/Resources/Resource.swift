import JSON
import PlatformKit
import SQL

/// Something that has metrics, such as a server.
struct Resource: Record, Equatable {
    static let table = "resource"
    /// The field that identifies a revision in a list. It is not shown.
    static let revisionKey = "marker"
    static let commonFields = [
        "id", "type", "original_resource_id", "project_id", "user_id", "creator", "created_by_user_id",
        "created_by_project_id", "started_at", "ended_at", "revision_start", "revision_end", "revision", "metrics",
    ]

    let id, type, originalID: String
    var projectID, userID: String?
    let creatorUser, creatorProject: String
    var startedAt: Int
    var endedAt: Int?
    var revision = 0
    var revisedAt: Int
    var attributes: JSONValue = [:]
    /// The server of a disk or interface, with which it ends.
    var parentID: String?

    var isCollected: Bool { creatorProject == Rights.collector.project }

    var view: JSONValue {
        let own: JSONValue = [
            "id": .string(id), "type": .string(type), "original_resource_id": .string(originalID),
            "project_id": JSONValue(projectID), "user_id": JSONValue(userID), "started_at": Time.view(startedAt),
            "ended_at": Time.view(endedAt), "revision_start": Time.view(revisedAt), "revision_end": .null,
        ]
        return own.merging(Self.creatorView(creatorUser, creatorProject)).merging(attributes)
    }

    static func creatorView(_ user: String, _ project: String) -> JSONValue {
        [
            "creator": .string("\(user):\(project)"), "created_by_user_id": .string(user),
            "created_by_project_id": .string(project),
        ]
    }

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
    static func metrics(of id: String, in rows: SQLConnection) throws -> [JSONMember] {
        try rows.rows("SELECT id, name FROM metric WHERE resource_id = ? ORDER BY name", [.text(id)]).compactMap {
            row in
            row.text("name").map { JSONMember($0, JSONValue(row.text("id"))) }
        }
    }

    func viewWithMetrics(in rows: SQLConnection) throws -> JSONValue {
        view.merging(["metrics": .object(try Self.metrics(of: id, in: rows))])
    }

    /// Stores the changes since `old` as a new revision, if there are any.
    mutating func save(replacing old: Resource, now: Int, in rows: SQLConnection) throws {
        guard self != old else { return }
        revision = old.revision + 1
        revisedAt = max(now, old.revisedAt + 1)
        let document = old.view.merging(["revision_end": Time.view(revisedAt)])
        try rows.run("INSERT INTO revision VALUES (?, ?, ?)", [.text(id), .int(old.revision), .text(document.text)])
        try rows.run(
            "DELETE FROM revision WHERE resource_id = ? AND number < ?", [.text(id), .int(revision - Limits.revisions)])
        try update(in: rows)
        guard projectID != old.projectID else { return }
        try rows.run("UPDATE metric SET resource_project = ? WHERE resource_id = ?", [SQLValue(projectID), .text(id)])
    }

    /// Views of all revisions, oldest first.
    func history(_ budget: Budget, in rows: SQLConnection) throws -> [JSONValue] {
        func numbered(_ view: JSONValue, _ number: Int) -> JSONValue {
            view.with([
                JSONMember("id", .string(id)), JSONMember("revision", .integer(number)),
                JSONMember(Self.revisionKey, .string("\(id)@\(number)")),
            ])
        }
        guard revision > 0 else { return [numbered(view, 0)] }
        let earlier = try rows.rows("SELECT * FROM revision WHERE resource_id = ? ORDER BY number", [.text(id)])
        try budget.spend(earlier.reduce(0) { $0 + $1.weight }, on: .rows)
        return try earlier.map { numbered(try $0.document(), $0.int("number")) } + [numbered(view, revision)]
    }

    /// Adds metrics by name. Each is the id of an existing metric or the fields of a new one.
    @discardableResult
    func attach(_ metrics: JSONValue, by rights: Rights, _ world: World, _ locks: WriteLocks, in rows: SQLConnection)
        throws -> [Metric]
    {
        guard metrics.members?.count ?? 0 <= 100 else { throw Fault.input("a request attaches at most 100 metrics") }
        let factory = MetricFactory(rights, world, in: rows)
        return try metrics.entries().map { entry in
            guard let metricID = entry.value.string else {
                try entry.value.allow(["name", "archive_policy_name", "unit"])
                return try factory.create(entry.name, entry.value, on: self)
            }
            var metric = try Metric.require(metricID, rights, status: 400, in: rows)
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
        try rows.run("UPDATE metric SET \(cleared) WHERE resource_id = ?", [.text(id)])
    }

    /// Deletes the resource with its history and metrics.
    func remove(now: Int, in rows: SQLConnection) throws {
        try Metric.remove(where: "resource_id", is: id, now: now, in: rows)
        try rows.run("DELETE FROM revision WHERE resource_id = ?", [.text(id)])
        try delete(in: rows)
    }
}
