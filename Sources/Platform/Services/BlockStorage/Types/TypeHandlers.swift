import JSON
import PlatformKit
import SQL

/// Volume types, their extra specs, and who may use them.
struct TypeHandlers: Sendable {
    let context: Context

    private static let publicKey = "os-volume-type-access:is_public"

    var routes: [Route] {
        let (read, manage) = (Rule.reader("volume_extension:type_get"), Rule.admin("volume_extension:types_manage"))
        let access = Rule.admin("volume_extension:volume_type_access")
        let actions = ["addProjectAccess", "removeProjectAccess"].map { name in
            Action(name, access) { try changeAccess($0, name) }
        }
        return [
            Route("GET", "/types", read, list),
            Route("POST", "/types", manage, create),
            Route("GET", "/types/{id}", read, show),
            Route("PUT", "/types/{id}", manage, update),
            Route("DELETE", "/types/{id}", manage, delete),
            Route("POST", "/types/{id}/action", access, actions: actions),
            Route("GET", "/types/{id}/os-volume-type-access", access, listAccess),
            Route("GET", "/types/{id}/extra_specs", read) { Reply(200, ["extra_specs": try specs($0).stored]) },
            Route("POST", "/types/{id}/extra_specs", manage, addSpecs),
            Route("GET", "/types/{id}/extra_specs/{key}", read, showSpec),
            Route("PUT", "/types/{id}/extra_specs/{key}", manage, updateSpec),
            Route("DELETE", "/types/{id}/extra_specs/{key}", manage, deleteSpec),
            Route("GET", "/types/{id}/encryption", manage) { call in
                _ = try specs(call)
                return Reply(200, [:])
            },
            Route("POST", "/types/{id}/encryption", manage) { call in
                _ = try specs(call)
                throw Fault.invalid("Encrypted volume types are not supported.")
            },
        ]
    }

    private func view(_ type: VolumeType, _ call: Call, hasQos: Bool = true) -> JSONValue {
        let qos = hasQos && call.isAdmin ? [JSONMember("qos_specs_id", JSONValue(type.qosID))] : []
        return type.view(for: call).with([JSONMember(Self.publicKey, .bool(type.isPublic))] + qos)
    }

    private func list(_ call: Call) throws -> Reply {
        let listing = Listing<VolumeType>(
            "volume_types", sortKeys: ["name"],
            filters: [
                "name": .text(column: "name"), "is_public": .boolean(column: "is_public"),
                "extra_specs": call.isAdmin ? .metadata(column: "specs") : .constant(nil),
            ])
        // `is_public=None` asks for public and private types.
        let call = call.with(query: call.query.filter { $0.name != "is_public" || $0.value.lowercased() != "none" })
        return try context.read { rows in
            try listing.reply(call, among: VolumeType.visible(to: call), in: rows) { view($0, call) }
        }
    }

    private func show(_ call: Call) throws -> Reply {
        let type = try context.read { rows in
            call["id"] == "default"
                ? try VolumeType.default(of: call.projectID, in: rows)
                : try VolumeType.find(call["id"], for: call, in: rows)
        }
        return Reply(200, ["volume_type": view(type, call)])
    }

    private func create(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let name: String
            let description: String?
            let extraSpecs: [String: String]?
            let isPublic: Bool?
        }
        let request: Request = try call.decode("volume_type", source: .lenientRequest)
        let flag = try ValueDecoder.decode(
            Bool?.self, from: call.body["volume_type"]?[Self.publicKey] ?? .null, named: Self.publicKey)
        return try context.writeExclusively { change in
            let type = VolumeType(
                id: change.newID(), name: try Validation.requiredText(request.name, "name"),
                description: try Validation.text(request.description, "description"),
                isPublic: flag ?? request.isPublic ?? true, specs: try Self.validated(request.extraSpecs ?? [:]),
                createdAt: change.now)
            try Self.requireFreeName(type, in: change.rows)
            try type.insert(in: change.rows)
            return Reply(200, ["volume_type": view(type, call, hasQos: false)])
        }
    }

    private func update(_ call: Call) throws -> Reply {
        struct Request: Decodable {
            let name, description: String?
            let isPublic: Bool?
        }
        let request: Request = try call.decode("volume_type", source: .lenientRequest)
        let flag = try ValueDecoder.decode(
            Bool?.self, from: call.body["volume_type"]?[Self.publicKey] ?? .null, named: Self.publicKey)
        guard request.name != nil || request.description != nil || (flag ?? request.isPublic) != nil else {
            throw Fault.invalid("Specify volume type name, description, is_public or a combination thereof.")
        }
        let type = try change(call) { type, rows in
            type.name = try Validation.requiredText(request.name ?? type.name, "name")
            type.description = try Validation.text(request.description, "description") ?? type.description
            type.isPublic = flag ?? request.isPublic ?? type.isPublic
            try Self.requireFreeName(type, in: rows)
        }
        return Reply(200, ["volume_type": type.view(for: call)])
    }

    private func delete(_ call: Call) throws -> Reply {
        try context.writeExclusively { change in
            let type = try VolumeType.find(call["id"], for: call, in: change.rows)
            let id = [SQLValue.text(type.id)]
            guard type.id != VolumeType.defaultID,
                try change.rows.row("SELECT 1 FROM default_type WHERE type_id = ?", id) == nil
            else { throw Fault.invalid("The volume type \(type.id) is a default volume type and cannot be deleted.") }
            guard try !type.isInUse(in: change.rows) else { throw Fault.invalid("Target volume type is still in use.") }
            try type.delete(in: change.rows)
            for resource in Usage.resourcesOfTypes {
                try change.rows.run("DELETE FROM quota WHERE resource = ?", [.text(Usage.key(resource, type.id))])
            }
        }
        return .accepted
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
        guard try VolumeType.count(where: "name = ? AND id <> ?", [.text(type.name), .text(type.id)], in: rows) == 0
        else {
            throw Fault.conflict("Volume Type \(type.name) already exists.")
        }
    }

    // MARK: Extra specs

    private static func validated(_ specs: [String: String]) throws -> [String: String] {
        for key in specs.keys {
            guard key.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || ":_-. ".contains($0)) }) else {
                throw Fault.invalid("Keys of extra specs can only hold letters, digits, spaces and the signs : _ - .")
            }
            guard !key.hasPrefix("ringfort:") || [Backends.policySpec, VolumeType.rewindSpec].contains(key) else {
                throw Fault.invalid(
                    "The extra specs in the scope ringfort are \(Backends.policySpec) and \(VolumeType.rewindSpec).")
            }
        }
        for key in [VolumeType.minSizeSpec, VolumeType.maxSizeSpec] {
            guard let value = specs[key], Int(value).map({ $0 > 0 }) != true else { continue }
            throw Fault.invalid("The extra spec \(key) must be a whole number of GiB, and greater than 0.")
        }
        _ = try specs[VolumeType.rewindSpec].map(VolumeType.rewindSeconds)
        return try Validation.metadata(specs)
    }

    /// Existing volumes of the type stay on their backend.
    private func changeSpecs(_ call: Call, _ body: (inout [String: String]) throws -> Void) throws {
        try change(call) { type, _ in
            try body(&type.specs)
            try Validation.metadata(type.specs)
        }
    }

    private func specs(_ call: Call) throws -> [String: String] {
        try context.read { try VolumeType.find(call["id"], for: call, in: $0).visibleSpecs(for: call) }
    }

    private func addSpecs(_ call: Call) throws -> Reply {
        let specs = try Self.validated(call.decode("extra_specs"))
        try changeSpecs(call) { existing in existing.merge(specs) { $1 } }
        return Reply(200, ["extra_specs": specs.stored])
    }

    private func showSpec(_ call: Call) throws -> Reply {
        guard let value = try specs(call)[call["key"]] else { throw Fault.notFound("Extra spec", call["key"]) }
        return Reply(200, [call["key"]: .string(value)])
    }

    private func updateSpec(_ call: Call) throws -> Reply {
        let spec = try ValueDecoder.decode([String: String].self, from: call.body, named: "body")
        guard Array(spec.keys) == [call["key"]] else {
            throw Fault.invalid("The body must hold exactly the key that the URL names.")
        }
        try changeSpecs(call) { existing in try existing.merge(Self.validated(spec)) { $1 } }
        return Reply(200, spec.stored)
    }

    private func deleteSpec(_ call: Call) throws -> Reply {
        try changeSpecs(call) { specs in
            guard specs.removeValue(forKey: call["key"]) != nil else {
                throw Fault.notFound("Extra spec", call["key"])
            }
        }
        return .accepted
    }

    // MARK: Access

    private func listAccess(_ call: Call) throws -> Reply {
        try context.read { rows in
            let type = try VolumeType.find(call["id"], for: call, in: rows)
            guard !type.isPublic else { throw Fault(404, "Access list not available for public volume types.") }
            let entries = try rows.rows("SELECT project_id FROM type_access WHERE type_id = ?", [.text(type.id)])
                .map { row -> JSONValue in
                    ["volume_type_id": .string(type.id), "project_id": JSONValue(row.text("project_id"))]
                }
            return Reply(200, ["volume_type_access": .array(entries)])
        }
    }

    private func changeAccess(_ call: Call, _ action: String) throws -> Reply {
        struct Request: Decodable { let project: String }
        let project = try Validation.requiredText(call.decode(action, as: Request.self).project, "project")
        try change(call) { type, rows in
            guard !type.isPublic else {
                throw Fault.invalid("Type access modification is not applicable to public volume type.")
            }
            let values: [SQLValue] = [.text(type.id), .text(project)]
            let existed = try rows.run("DELETE FROM type_access WHERE type_id = ? AND project_id = ?", values) > 0
            guard action == "addProjectAccess" else {
                if existed { return }
                throw Fault.notFound("Volume type access of project", project)
            }
            guard !existed else { throw Fault.conflict("The project already has access to this volume type.") }
            try rows.run("INSERT INTO type_access VALUES (?, ?)", values)
        }
        return .accepted
    }
}
