import JSON
package import SQL

/// How an id in a request leads to the project that owns the resource, for the audit log.
package enum ResourceOwner: Sendable {
    /// The id is a project's.
    case project
    /// `column` may be an expression.
    case row(Database, table: String, id: String = "id", column: String = "project_id")
    /// Another service has the resource, under this key of its `owners`.
    case service(String, key: String)

    /// The owners for tables that have `id` and `project_id`, each with the keys that stand for it.
    package static func rows(
        in database: Database, _ keysByTable: [String: [String]], and others: [String: ResourceOwner] = [:]
    ) -> [String: ResourceOwner] {
        var owners = others
        for (table, keys) in keysByTable {
            for key in keys { owners[key] = .row(database, table: table) }
        }
        return owners
    }

    fileprivate func find(_ value: String, among services: (String) -> Service?) throws -> String? {
        switch self {
        case .project: return value
        case .service(let name, let key): return try services(name)?.owners[key]?.find(value, among: services)
        case .row(let database, let table, let id, let column):
            let query = "SELECT \(column) AS found FROM \(table) WHERE \(id) = ?"
            return try database.read { try $0.row(query, [.text(value)])?.text("found") }
        }
    }
}

extension Service {
    /// The project of the first resource in a request's path. Without one, a POST belongs to the project of the
    /// resource that its body adds to, or else to the project that its body names.
    func owner(of call: Call, by route: Route, among services: (String) -> Service?) throws -> String? {
        var ids: [(owner: ResourceOwner?, value: String?)] = []
        var collection: ResourceOwner?
        for (index, segment) in route.segments.enumerated() {
            switch segment {
            case .text(let name): collection = owners[name]
            case .parameter(let name):
                // Of several in a row, the last is the id. A stack's name before it could be another stack's id.
                if case .parameter? = route.segments.dropFirst(index + 1).first { continue }
                ids.append((collection, call[name]))
            }
        }
        if route.method == "POST", let members = call.body.members {
            let inner = members.count == 1 ? members[0].value.array?.first ?? members[0].value : JSONValue.null
            let fields = inner.members == nil ? call.body : inner
            for key in owners.keys.filter({ fields[$0] != nil }).sorted() {
                ids.append((owners[key], fields[key]?.string))
            }
            for key in ["project_id", "tenant_id"] { ids.append((.project, fields[key]?.string)) }
        }
        for case (let owner?, let value?) in ids {
            if let project = try owner.find(value, among: services), !project.isEmpty { return project }
        }
        return nil
    }
}
