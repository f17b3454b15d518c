import PlatformKit
import SQL
import ServiceAPI

/// What writes lock on PostgreSQL. Those of archive policies and resource types lock the whole service.
enum Lock {
    /// A project's resources, metrics, alarms and usage. The hidden project of a database instance counts as its owner's.
    static func project(_ id: String) -> String { "project \(DatabaseProject.owner(of: id) ?? id)" }

    /// An id for a new resource. All projects share one space of ids.
    static func resource(_ id: Resource.ID) -> String { "resource \(id)" }

    /// The spans of a resource, which can pass from one project to another.
    static func usage(of resourceID: String) -> String { "usage \(resourceID)" }
}

extension Metric {
    var lock: String { Lock.project(resourceProject ?? creatorProject) }
}

extension WriteLocks {
    /// For a change to a resource or to its metrics. Without a project, each of those has the lock of its creator.
    func require(_ resource: Resource, in rows: SQLConnection) throws {
        if let project = resource.projectID { return try require(Lock.project(project)) }
        let creators = try rows.rows(
            "SELECT DISTINCT creator_project FROM metric WHERE resource_id = ?", [resource.id.sql])
        try require((creators.compactMap { $0.text("creator_project") } + [resource.creatorProject]).map(Lock.project))
    }
}

extension Database {
    /// A write that starts with the lock of the caller's project, which covers its limits.
    @discardableResult
    func write<Result: Sendable>(for call: Call, _ body: (SQLConnection, WriteLocks) throws -> Result) throws -> Result
    {
        try write(expecting: [Lock.project(call.rights.project)], body)
    }
}
