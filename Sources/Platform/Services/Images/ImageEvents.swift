import JSON
import PlatformKit
import SQL

/// What the service tells of its changes, in Glance's words.
struct ImageEvents: Sendable {
    let images: ImageStore

    /// By what policies call the operation. Creations, uploads and deletions record their own.
    private static let types = [
        "modify_image": "image.update", "deactivate": "image.deactivate", "reactivate": "image.reactivate",
        "delete_image_location": "image.update", "add_member": "image.member.create",
        "modify_member": "image.member.update", "delete_member": "image.member.delete",
    ]

    /// Records the events of a request.
    func record(_ route: Route, _ call: Call, _ reply: Reply, _ rows: SQLConnection) throws {
        if route.rule.action.contains("_metadef_") { return try record(definitionEvents(route, call, reply), rows) }
        guard let type = Self.types[route.rule.action] else { return }
        guard type.hasPrefix("image.member") else { return try record([type], of: call["id"], rows) }
        let member = reply.body?["member_id"] ?? .string(call["member"])
        let payload = document(reply.body, isDeleted: route.method == "DELETE").with([
            JSONMember("image_id", .string(call["id"])), JSONMember("member_id", member),
        ])
        try record([Event(type, payload)], rows)
    }

    func record(_ events: [Event], _ rows: SQLConnection) throws { try images.outbox?.add(events, in: rows) }

    /// What was answered, without what only clients need.
    private func document(_ body: JSONValue?, isDeleted: Bool) -> JSONValue {
        let members = (body?.members ?? []).filter { !["self", "schema"].contains($0.name) }
        return .object(members + Self.end(isDeleted ? images.now() : nil))
    }

    /// - Parameter time: of the deletion; `nil`: it is there.
    private static func end(_ time: Int64?) -> [JSONMember] {
        [JSONMember("deleted", .bool(time != nil)), JSONMember("deleted_at", JSONValue(time.map { Moment.text($0) }))]
    }

    // MARK: Images

    /// Records what has happened to an image, unless that has been deleted.
    func record(_ types: [String], of id: String, _ rows: SQLConnection) throws {
        guard let image = try images.image(id, rows) else { return }
        try record(types.map { Event($0, Self.payload(image, deletedAt: nil)) }, rows)
    }

    /// `image` is as it was before.
    func recordDeletion(of image: Image, _ rows: SQLConnection) throws {
        try record([Event("image.delete", Self.payload(image, deletedAt: images.now()))], rows)
    }

    /// As with Glance, it is a sentence.
    func failedUpload(of id: String, _ error: any Error) -> Event {
        let reason = (error as? Fault)?.message ?? "An unexpected error happened."
        return Event("image.upload", .string("The upload of image \(id) has failed: \(reason)"), isError: true)
    }

    /// A download has ended, which metering counts.
    static func sending(_ id: String, of owner: String?, bytes: Int, isWhole: Bool, _ call: Call) -> Event {
        let payload: JSONValue = [
            "bytes_sent": .integer(bytes), "image_id": .string(id), "owner_id": JSONValue(owner),
            "receiver_tenant_id": JSONValue(call.caller?.project?.id),
            "receiver_user_id": JSONValue(call.caller?.user.id),
            "destination_ip": JSONValue(call.address),
        ]
        return Event("image.send", payload, isError: !isWhole)
    }

    private static let told: Set<String> = [
        "id", "name", "status", "created_at", "updated_at", "min_disk", "min_ram", "protected", "checksum", "owner",
        "disk_format", "container_format", "size", "virtual_size", "visibility", "tags",
    ]

    private static func payload(_ image: Image, deletedAt: Int64?) -> JSONValue {
        let members = (image.json.members ?? []).filter { told.contains($0.name) }
        let properties = image.properties.map { JSONMember($0.name, JSONValue($0.value)) }
        let status = deletedAt == nil ? image.status : "deleted"
        return JSONValue.object(members).with(
            [
                JSONMember("status", .string(status)), JSONMember("is_public", .bool(image.visibility == "public")),
                JSONMember("properties", .object(properties)),
            ] + end(deletedAt))
    }

    // MARK: Metadata definitions

    private static let verbs = ["add": "create", "modify": "update", "delete": "delete"]

    /// `add_metadef_object` is `metadef_object.create`.
    private func definitionEvents(_ route: Route, _ call: Call, _ reply: Reply) -> [Event] {
        let (action, separator) = (route.rule.action, "_metadef_")
        guard let range = action.firstRange(of: separator), let verb = Self.verbs[String(action[..<range.lowerBound])]
        else { return [] }
        let (kind, isDeleted) = (action[range.upperBound...], verb == "delete")
        let namespace = JSONValue(call.parameters["namespace"])
        let isOne = kind == "namespace" || call.parameters["name"] != nil
        if isDeleted, !isOne, let all = route.path.split(separator: "/").last {
            let payload = document(["namespace": namespace], isDeleted: true)
            return [Event("metadef_namespace.delete_\(all)", payload)]
        }
        // Tags come together.
        return (reply.body?["tags"]?.array ?? [reply.body ?? [:]]).map { body in
            var known: [JSONMember] = []
            if body["namespace"] == nil { known.append(JSONMember("namespace", namespace)) }
            if body["name"] == nil, let name = call.parameters["name"] {
                known.append(JSONMember("name", .string(name)))
            }
            if verb == "update" {
                let old = kind == "namespace" ? "namespace" : "name"
                known.append(JSONMember("\(old)_old", JSONValue(call.parameters[old])))
            }
            return Event("metadef_\(kind).\(verb)", document(body, isDeleted: isDeleted).with(known))
        }
    }
}
