import JSON
import PlatformKit
import SQL

/// The volume type that a project's volumes get when they name none.
struct DefaultTypeHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let (rule, version) = (Rule.admin("volume_extension:default_set_or_update"), Microversion(3, 62))
        return [
            Route("GET", "/v3/default-types", rule, since: version) { _ in
                let rows = try context.read { try $0.rows("SELECT * FROM default_type ORDER BY project_id") }
                return Reply(200, ["default_types": .array(rows.map(Self.view))])
            },
            Route("GET", "/v3/default-types/{id}", rule, since: version) { call in
                try context.read { try show(call, $0) }
            },
            Route("PUT", "/v3/default-types/{id}", rule, since: version, set),
            Route("DELETE", "/v3/default-types/{id}", rule, since: version) { call in
                try context.write(expecting: [Lock.project(call["id"])]) { change in
                    _ = try show(call, change.rows)
                    try change.rows.run("DELETE FROM default_type WHERE project_id = ?", [.text(call["id"])])
                }
                return .done
            },
        ]
    }

    private static func view(_ row: SQLRow) -> JSONValue {
        ["project_id": JSONValue(row.text("project_id")), "volume_type_id": JSONValue(row.text("type_id"))]
    }

    private func show(_ call: Call, _ rows: SQLConnection) throws -> Reply {
        guard let row = try rows.row("SELECT * FROM default_type WHERE project_id = ?", [.text(call["id"])]) else {
            throw Fault.notFound("Default type of project", call["id"])
        }
        return Reply(200, ["default_type": Self.view(row)])
    }

    private func set(_ call: Call) throws -> Reply {
        struct Request: Decodable { let volumeType: String }
        let request: Request = try call.decode("default_type")
        let project = SQLValue.text(try Validation.requiredText(call["id"], "project_id"))
        return try context.write(expecting: [Lock.project(call["id"])]) { change in
            let type = try VolumeType.find(request.volumeType, for: call, in: change.rows)
            try change.rows.run("DELETE FROM default_type WHERE project_id = ?", [project])
            try change.rows.run("INSERT INTO default_type VALUES (?, ?)", [project, .text(type.id)])
            return try show(call, change.rows)
        }
    }
}
