import JSON
import PlatformKit
import SQL

/// How much a project may have of images, where administrators have set a limit in the identity service (Keystone's unified limits).
struct ImageLimits: Sendable {
    /// As Glance calls them. Sizes are in mebibytes there, and in bytes here.
    enum Resource: String, CaseIterable, Sendable {
        case size = "image_size_total"
        case count = "image_count_total"
        case staged = "image_stage_total"
        case uploading = "image_count_uploading"

        /// What the unit of a limit is here.
        var unit: Int64 { self == .size || self == .staged ? 1 << 20 : 1 }

        fileprivate var sum: String {
            switch self {
            // Each store counts. What is staged does apart, until it is imported.
            case .size:
                """
                CAST(coalesce(sum(CASE WHEN status = 'uploading' THEN 0 ELSE size *
                    (SELECT count(*) FROM location WHERE image_id = image.id AND state <> 'failed') END), 0) AS BIGINT)
                """
            case .count: "count(*)"
            case .staged: "ifnull(sum(iif(status = 'uploading', size, 0)), 0)"
            case .uploading: "count(iif(status IN ('saving', 'uploading', 'importing'), 1, NULL))"
            }
        }
    }

    /// `nil`: there is none.
    let limit: @Sendable (_ resource: String, _ project: String) throws -> Int64?

    /// Bytes or images.
    private func used(_ resource: Resource, by project: String, _ rows: SQLConnection) throws -> Int64 {
        try rows.row(
            "SELECT \(resource.sum) AS used FROM image WHERE owner = ? AND is_deleted = 0", [.text(project)]
        )?.integer("used") ?? 0
    }

    /// Bytes or images that a project may still have; `nil`: any.
    func room(_ resource: Resource, of project: String?, _ rows: SQLConnection) throws -> Int64? {
        guard let project, let limit = try limit(resource.rawValue, project) else { return nil }
        return limit * resource.unit - (try used(resource, by: project, rows))
    }

    /// Refuses what would be too much.
    func expectRoom(for more: Int64, _ resource: Resource, of project: String?, _ rows: SQLConnection) throws {
        if let project { try rows.lock("project \(project)") }
        guard let room = try room(resource, of: project, rows), room < more else { return }
        throw Fault(413, "The project would have more than its limit for \(resource.rawValue) allows.")
    }

    /// `GET /v2/info/usage`
    func usage(_ call: Call, _ rows: SQLConnection) throws -> JSONValue {
        let project = call.caller?.project?.id ?? ""
        let members = try Resource.allCases.map { resource in
            let limit = try limit(resource.rawValue, project) ?? -1
            let used = try used(resource, by: project, rows) / resource.unit
            return JSONMember(resource.rawValue, ["limit": .integer(Int(limit)), "usage": .integer(Int(used))])
        }
        return ["usage": .object(members)]
    }
}
