import JSON
import PlatformKit
import ServiceAPI
import SQL

/// Volume types, their extra specs, and who may use them.
struct TypeHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let read = Rule.reader("volume_extension:type_get")
        let manage = Rule.admin("volume_extension:types_manage")
        let access = Rule.admin("volume_extension:volume_type_access")
        let actions = [
            RouteAction("addProjectAccess", access, 202) { try changeAccess($0, $1, isWanted: true) },
            RouteAction("removeProjectAccess", access, 202) { try changeAccess($0, $1, isWanted: false) },
        ]
        return [
            Route(.get, "/types", read, run: list),
            Route(.post, "/types", manage, run: create),
            Route(.get, "/types/{id}", read, run: show),
            Route(.put, "/types/{id}", manage, run: update),
            Route(.delete, "/types/{id}", manage, 202, run: delete),
            Route("/types/{id}/action", access, actions: actions),
            Route(.get, "/types/{id}/os-volume-type-access", access, run: listAccess),
            Route(.get, "/types/{id}/extra_specs", read, .returns("extra_specs"), run: specs),
            Route(.post, "/types/{id}/extra_specs", manage, run: addSpecs),
            Route(.get, "/types/{id}/extra_specs/{key}", read, run: showSpec),
            Route(.put, "/types/{id}/extra_specs/{key}", manage, run: updateSpec),
            Route(.delete, "/types/{id}/extra_specs/{key}", manage, 202, run: deleteSpec),
        ]
    }

    private func view(_ type: VolumeType, _ call: Call, hasQos: Bool = true) -> VolumeTypeView {
        var view = VolumeTypeView(type, call)
        view.isAccessPublic = type.isPublic
        if hasQos, call.isAdmin { view.qosSpecsID = type.qosID }
        return view
    }

    private func list(_ call: Call, _ query: VolumeTypeQuery) throws -> Paged<VolumeTypeView> {
        try context.page(call, query, among: VolumeType.visible(to: call)) { type, _ in view(type, call) }
    }

    private func show(_ call: Call) throws -> VolumeTypeView {
        let type = try context.read { rows in
            call["id"] == "default"
                ? try VolumeType.default(of: call.projectID, in: rows)
                : try VolumeType.find(call["id"], for: call, in: rows)
        }
        return view(type, call)
    }

    private func create(_ call: Call, _ request: CreateTypeRequest) throws -> VolumeTypeView {
        try context.writeExclusively { change in
            let type = VolumeType(
                id: change.newID(), name: request.name,
                description: request.description,
                isPublic: request.isPublic, specs: request.extraSpecs,
                createdAt: change.now)
            try Self.requireFreeName(type, in: change.rows)
            try type.insert(in: change.rows)
            return view(type, call, hasQos: false)
        }
    }

    private func update(_ call: Call, _ request: UpdateTypeRequest) throws -> VolumeTypeView {
        let type = try change(call) { type, rows in
            type.name = request.name ?? type.name
            type.description = request.description ?? type.description
            type.isPublic = request.isPublic ?? type.isPublic
            try Self.requireFreeName(type, in: rows)
        }
        return VolumeTypeView(type, call)
    }

    private func delete(_ call: Call) throws -> NoContent {
        try context.writeExclusively { change in
            let type = try VolumeType.find(call["id"], for: call, in: change.rows)
            let id = [type.id.sql]
            guard type.id != VolumeType.defaultID,
                try change.rows.row("SELECT 1 FROM default_type WHERE type_id = ?", id) == nil
            else { throw Fault.invalid("The volume type \(type.id) is a default volume type and cannot be deleted.") }
            guard try !type.isInUse(in: change.rows) else { throw Fault.invalid("Target volume type is still in use.") }
            try type.delete(in: change.rows)
            for resource in Usage.resourcesOfTypes {
                try change.rows.run("DELETE FROM quota WHERE resource = ?", [.text(Usage.key(resource, type.id))])
            }
        }
        return .done
    }

    @discardableResult
    private func change(_ call: Call, _ body: (inout VolumeType, SQLConnection) throws -> Void) throws -> VolumeType {
        try context.writeExclusively { change in
            var type = try VolumeType.find(call["id"], for: call, in: change.rows)
            try body(&type, change.rows)
            try type.update(in: change.rows)
            return type
        }
    }

    private static func requireFreeName(_ type: VolumeType, in rows: SQLConnection) throws {
        guard try VolumeType.count(where: "name = ? AND id <> ?", [.text(type.name), type.id.sql], in: rows) == 0
        else {
            throw Fault.conflict("Volume Type \(type.name) already exists.")
        }
    }

    // MARK: Extra specs

    /// Existing volumes of the type stay on their backend.
    private func changeSpecs(_ call: Call, _ body: (inout [String: String]) throws -> Void) throws {
        try change(call) { type, _ in
            try body(&type.specs)
            try FieldOption.volumeMetadata.check(type.specs, named: "metadata")
        }
    }

    private func specs(_ call: Call) throws -> [String: String] {
        try context.read { try VolumeType.find(call["id"], for: call, in: $0).visibleSpecs(for: call) }
    }

    private func addSpecs(_ call: Call, _ request: ExtraSpecsBody) throws -> ExtraSpecsBody {
        try changeSpecs(call) { existing in existing.merge(request.specs) { $1 } }
        return request
    }

    private func showSpec(_ call: Call) throws -> [String: String] {
        guard let value = try specs(call)[call["key"]] else { throw Fault.notFound("Extra spec", call["key"]) }
        return [call["key"]: value]
    }

    private func updateSpec(_ call: Call, _ request: ExtraSpecs) throws -> ExtraSpecs {
        guard Array(request.specs.keys) == [call["key"]] else {
            throw Fault.invalid("The body must hold exactly the key that the URL names.")
        }
        try changeSpecs(call) { existing in existing.merge(request.specs) { $1 } }
        return request
    }

    private func deleteSpec(_ call: Call) throws -> NoContent {
        try changeSpecs(call) { specs in
            guard specs.removeValue(forKey: call["key"]) != nil else {
                throw Fault.notFound("Extra spec", call["key"])
            }
        }
        return .done
    }

    // MARK: Access

    private func listAccess(_ call: Call) throws -> [VolumeTypeAccessView] {
        try context.read { rows in
            let type = try VolumeType.find(call["id"], for: call, in: rows)
            guard !type.isPublic else { throw Fault(404, "Access list not available for public volume types.") }
            return try rows.rows(
                "SELECT type_id AS volume_type_id, project_id FROM type_access WHERE type_id = ?", [type.id.sql]
            )
            .map { try VolumeTypeAccessView(row: $0) }
        }
    }

    private func changeAccess(_ call: Call, _ request: VolumeTypeAccessRequest, isWanted: Bool) throws -> NoContent {
        let project = request.project
        try change(call) { type, rows in
            guard !type.isPublic else {
                throw Fault.invalid("Type access modification is not applicable to public volume type.")
            }
            let values: [SQLValue] = [type.id.sql, .text(project)]
            let existed = try rows.run("DELETE FROM type_access WHERE type_id = ? AND project_id = ?", values) > 0
            guard isWanted else {
                if existed { return }
                throw Fault.notFound("Volume type access of project", project)
            }
            guard !existed else { throw Fault.conflict("The project already has access to this volume type.") }
            try rows.run("INSERT INTO type_access VALUES (?, ?)", values)
        }
        return .done
    }
}
