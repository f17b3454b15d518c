import JSON
import PlatformKit

extension ResourceType {
    /// The key manager's. As in Heat, `get_resource` gives their URLs.
    static let secrets = [
        keyManagerItem(
            "OS::Barbican::Secret", "A password, key or certificate.", in: .secrets,
            [
                .string("payload").secret, .string("payload_content_type"),
                .string("secret_type").oneOf("symmetric", "public", "private", "certificate", "passphrase", "opaque")
                    .or("opaque"),
                .string("payload_content_encoding"), .string("expiration"), .string("algorithm"),
                .integer("bit_length"),
                .string("mode"),
            ], attributes: "status"
        ) { secret in
            secret.properties.with([JSONMember("metadata", [marker: .string(secret.row.id)])])
        }.with(keepUploadedPayload),
        secretContainer(
            "Generic", type: "generic", [.list("secrets", of: [.string("name").required, .string("ref").required])]),
        secretContainer(
            "Certificate", type: "certificate",
            ["certificate", "private_key", "private_key_passphrase", "intermediates"].map { .string($0 + "_ref") }),
        secretContainer(
            "RSA", type: "rsa", ["private_key", "private_key_passphrase", "public_key"].map { .string($0 + "_ref") }),
    ]

    /// The metadata key by which an interrupted creation finds its secret.
    private static let marker = "stack-resource"

    /// A replacement would silently be empty where the payload was not in the template.
    private static func keepUploadedPayload(_ type: inout ResourceType) {
        type.claims = { $0["payload"] == .none ? [$0.succession] : [] }
        type.yielding = { secret, _ in
            guard try secret.show()["content_types"]?.entries.isEmpty == false else { return .setAside }
            throw secret.cannotMakeRoom(
                "Its payload was uploaded separately and would be lost. Add the new secret under another name.")
        }
    }

    private static func secretContainer(_ kind: String, type: JSONValue, _ properties: [Property]) -> ResourceType {
        keyManagerItem(
            "OS::Barbican::\(kind)Container", "Secrets that belong together.", in: .secretContainers, properties,
            attributes: "status container_ref secret_refs consumers"
        ) { container in
            let listed: [JSONValue] = (container["secrets"]?.elements ?? []).map {
                ["name": $0["name"] ?? .null, "secret_ref": $0["ref"] ?? .null]
            }
            let named: [JSONValue] = container.properties.entries.filter { $0.name.hasSuffix("_ref") }.map {
                ["name": .string(String($0.name.dropLast(4))), "secret_ref": $0.value]
            }
            return ["type": type, "secret_refs": .array(listed + named)]
        }
    }

    private static func keyManagerItem(
        _ name: String, _ description: String, in collection: APICollection, _ properties: [Property],
        attributes: String,
        body: @escaping @Sendable (Resource) -> JSONValue
    ) -> ResourceType {
        @Sendable func id(of item: JSONValue) -> String? { lastSegment(of: item["\(collection.singular)_ref"]) }
        return ResourceType(name, description, [.string("name")] + properties, attributes: attributes).with { type in
            type.service = collection.service
            type.create = { resource in
                let request = body(resource).with([JSONMember("name", .string(resource.name))])
                guard let id = id(of: try resource.session.send("POST", collection, body: request)) else {
                    throw Fault(502, "The service returned no id.")
                }
                return id
            }
            type.find = { resource in
                let query = [("name", resource.name), ("limit", "100"), ("sort", "created:desc")]
                let items = try resource.session.send("GET", collection, query: query)[collection.plural]?.elements
                return items?.last { isMade($0, by: resource, from: body(resource)) }.flatMap(id)
            }
            type.show = { resource in
                try resource.session.sendUnlessGone("GET", collection, [resource.id])?.mapStrings { text in
                    let local = "http://localhost/key-manager/v1/"
                    return text.hasPrefix(local) ? resource.keyManagerURL + text.dropFirst(local.count) : text
                }
            }
            type.check = { resource in
                guard try resource.show() != .null else {
                    throw Fault.unhealthy("The \(collection.singular) does not exist.")
                }
                return true
            }
            type.delete = { resource in
                try resource.session.sendUnlessGone("DELETE", collection, [resource.id])
                return true
            }
            type.reference = { .string("\($0.keyManagerURL)\(collection.plural)/\($0.id)") }
        }
    }

    /// A container has no metadata, so it goes by its age and its secrets.
    private static func isMade(_ item: JSONValue, by resource: Resource, from request: JSONValue) -> Bool {
        guard let entries = request["secret_refs"] else { return item["metadata"]?[marker]?.string == resource.row.id }
        func ids(_ list: JSONValue?) -> [String?] { (list?.elements ?? []).map { lastSegment(of: $0["secret_ref"]) } }
        let created = item["created"]?.string.flatMap(Moment.seconds) ?? 0
        return created >= resource.row.startedAt / microsecondsPerSecond && ids(item["secret_refs"]) == ids(entries)
    }

    private static func lastSegment(of url: JSONValue?) -> String? {
        url?.string?.split(separator: "/").last.map(String.init)
    }
}

extension Resource {
    /// The cloud port as the stack's creator has reached it.
    var cloudURL: String {
        context.stack.baseURL.split(separator: "/", omittingEmptySubsequences: false).dropLast().joined(separator: "/")
    }

    fileprivate var keyManagerURL: String { cloudURL + "/key-manager/v1/" }
}
