import JSON
import PlatformKit
import SQL

/// What the service tells of its changes, in Glance's words.
struct ImageEvents: Sendable {
    let images: ImageStore

    /// By what policies call the operation. Of a deletion the service tells itself: it knows what there was.
    private static let types = [
        "add_image": ["image.create"], "modify_image": ["image.update"],
        "upload_image": ["image.upload", "image.activate"], "deactivate": ["image.deactivate"],
        "reactivate": ["image.reactivate"], "delete_image_location": ["image.update"],
        "add_member": ["image.member.create"], "modify_member": ["image.member.update"],
        "delete_member": ["image.member.delete"],
    ]

    func events(_ route: Route, _ call: Call, _ reply: Reply) -> [Event] {
        if route.rule.action.contains("_metadef_") { return definitionEvents(route, call, reply) }
        guard let types = Self.types[route.rule.action], let id = reply.body?["id"]?.string ?? call.parameters["id"]
        else { return [] }
        guard !types[0].hasPrefix("image.member") else {
            let member = reply.body?["member_id"] ?? .string(call["member"])
            let payload = document(reply.body, isDeleted: route.method == "DELETE").with([
                JSONMember("image_id", .string(id)), JSONMember("member_id", member),
            ])
            return [Event(types[0], payload)]
        }
        // Staged bytes make no image yet.
        let isStaged = route.path.hasSuffix("/stage")
        return events(isStaged ? ["image.stage"] : types, id)
    }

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

    /// - Parameter types: of what has happened to the image.
    func events(_ types: [String], _ id: String) -> [Event] {
        let image = try? images.database.read { try images.image(id, $0) }
        return image.map { image in types.map { Event($0, Self.payload(image, deletedAt: nil)) } } ?? []
    }

    /// Of an image that is going to be deleted.
    func deletion(of image: Image) -> Event { Event("image.delete", Self.payload(image, deletedAt: images.now())) }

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
