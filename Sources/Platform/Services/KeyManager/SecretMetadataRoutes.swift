import PlatformKit
import ServiceAPI

/// The keys and values that users attach to a secret. Keys are stored in lower case.
struct SecretMetadataRoutes: Sendable {
    /// One key with its value.
    struct Pair: Document {
        @Field var key: String
        @Field var value: String
    }

    /// The address of a secret's metadata.
    struct MetadataReference: Document {
        var metadataRef = ""
    }

    let context: Context

    private static let missing = Fault(404, "The secret has no metadata with this key.")

    var all: [Route] {
        let path = "/secrets/{id}/metadata"
        return [
            Route(.get, path, .anybody("secret_meta:get"), .returns("metadata"), run: list),
            Route(.put, path, .member("secret_meta:put"), [201, .takes("metadata")], run: replace),
            Route(.post, path, .member("secret_meta:post"), 201, run: add),
            Route(.get, path + "/{key}", .anybody("secret_meta:get"), run: show),
            Route(.put, path + "/{key}", .member("secret_meta:put"), run: update),
            Route(.delete, path + "/{key}", .member("secret_meta:delete"), run: delete),
        ]
    }

    private func list(_ call: Call) throws -> [String: String] { try context.read(Secret.self, call).metadata }

    private func replace(_ call: Call, _ request: Deferred<[String: String]>) throws -> MetadataReference {
        try change(call) { $0 = try request.decode() }
        return MetadataReference(metadataRef: Secret.url(of: Secret.id(in: call), call) + "/metadata")
    }

    private func add(_ call: Call, _ request: Pair) throws -> Pair {
        var pair = request
        pair.key = request.key.lowercased()
        try change(call) { metadata in
            guard metadata.updateValue(pair.value, forKey: pair.key) == nil else {
                throw Fault.conflict("The secret already has metadata with this key.")
            }
        }
        return pair
    }

    private func show(_ call: Call) throws -> Pair {
        guard let value = try list(call)[call["key"]] else { throw Self.missing }
        return Pair {
            $0.key = call["key"]
            $0.value = value
        }
    }

    private func update(_ call: Call, _ pair: Pair) throws -> Pair {
        guard pair.key.lowercased() == call["key"] else { throw Fault.conflict("The key differs from the path's.") }
        try change(call) { if $0.updateValue(pair.value, forKey: call["key"]) == nil { throw Self.missing } }
        return pair
    }

    private func delete(_ call: Call) throws -> NoContent {
        try change(call) { if $0.removeValue(forKey: call["key"]) == nil { throw Self.missing } }
        return .done
    }

    private func change(_ call: Call, _ body: (inout [String: String]) throws -> Void) throws {
        try context.change(Secret.self, call) { secret, _ in
            try body(&secret.metadata)
            secret.metadata = try FieldOption.secretMetadata.check(secret.metadata, named: "metadata")
        }
    }
}
