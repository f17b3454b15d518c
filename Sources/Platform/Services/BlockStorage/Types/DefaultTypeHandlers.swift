import JSON
import PlatformKit
import ServiceAPI
import SQL

/// The volume type that a project's volumes get when they name none.
struct DefaultTypeHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.admin("volume_extension:default_set_or_update")
        return [
            Route(.get, "/v3/default-types", rule, .since(62), run: list),
            Route(.get, "/v3/default-types/{id}", rule, .since(62), run: show),
            Route(.put, "/v3/default-types/{id}", rule, .since(62), run: set),
            Route(.delete, "/v3/default-types/{id}", rule, .since(62), run: delete),
        ]
    }

    private func list(_ call: Call) throws -> [DefaultTypeView] {
        try context.read { try $0.rows("SELECT * FROM default_type ORDER BY project_id") }.map {
            try DefaultTypeView(row: $0)
        }
    }

    private func show(_ call: Call) throws -> DefaultTypeView { try context.read { try find(call, $0) } }

    private func delete(_ call: Call) throws -> NoContent {
        try context.write(expecting: [Lock.project(call["id"])]) { change in
            _ = try find(call, change.rows)
            try change.rows.run("DELETE FROM default_type WHERE project_id = ?", [.text(call["id"])])
        }
        return .done
    }

    private func find(_ call: Call, _ rows: SQLConnection) throws -> DefaultTypeView {
        guard let row = try rows.row("SELECT * FROM default_type WHERE project_id = ?", [.text(call["id"])]) else {
            throw Fault.notFound("Default type of project", call["id"])
        }
        return try DefaultTypeView(row: row)
    }

    private func set(_ call: Call, _ request: DefaultTypeRequest) throws -> DefaultTypeView {
        let project = SQLValue.text(try FieldOption.volumeName.check(call["id"], named: "project_id"))
        return try context.write(expecting: [Lock.project(call["id"])]) { change in
            let type = try VolumeType.find(request.volumeType, for: call, in: change.rows)
            try change.rows.run("DELETE FROM default_type WHERE project_id = ?", [project])
            try change.rows.run("INSERT INTO default_type VALUES (?, ?)", [project, type.id.sql])
            return try find(call, change.rows)
        }
    }
}

/// A project and its default type.
private struct DefaultTypeView: Document {
    static let envelope: Envelope = "default_type"

    @Field var projectID: String
    @Field(.column("type_id")) var volumeTypeID: VolumeTypeID
}

/// Chooses a default type by its name or id.
private struct DefaultTypeRequest: Document {
    static let envelope: Envelope = "default_type"

    @Field var volumeType: String
}
