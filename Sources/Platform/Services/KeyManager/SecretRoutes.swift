import JSON
import NIOCore
import PlatformKit
import SQL

struct SecretRoutes: Sendable {
    private struct Creation: Decodable {
        let name, algorithm, mode, expiration: String?
        let bitLength: Int?
        let secretType: Secret.Kind?
        let payload, payloadContentType, payloadContentEncoding: String?
        let metadata: [String: String]?
    }

    let context: Context

    /// By the name in filters and sort keys.
    private static let columns = [
        "name": "name", "alg": "algorithm", "algorithm": "algorithm", "mode": "mode", "secret_type": "secret_type",
    ]
    private static let timeColumns = ["created": "created_at", "updated": "updated_at", "expiration": "expires_at"]

    var all: [Route] {
        [
            Route("GET", "/secrets", .member("secrets:get"), list),
            Route("POST", "/secrets", .member("secrets:post"), create),
            Route("GET", "/secrets/{id}", .anybody("secret:get")) { call in
                // Older clients ask for the payload here.
                guard ![Secret.text, Secret.binary].contains(call.header("accept")) else { return try payload(call) }
                let view = try context.read(Secret.self, call).view(for: call)
                let hasConsumers = call.version?.minor != 0
                return Reply(200, .object(view.members?.filter { hasConsumers || $0.name != "consumers" } ?? []))
            },
            Route("GET", "/secrets/{id}/payload", .anybody("secret:decrypt"), payload),
            Route("PUT", "/secrets/{id}", .member("secret:put"), isStreaming: true, upload),
            Route("DELETE", "/secrets/{id}", .member("secret:delete")) { call in
                try context.write(Secret.self, call) { try context.owned(Secret.self, call, in: $0).delete(in: $0) }
                return .done
            },
        ]
    }

    private func create(_ call: Call) throws -> Reply {
        let (request, owner) = (try call.request(Creation.self, named: "secret"), try context.owner(call))
        let now = context.world.now
        try requireShort(["name": request.name, "algorithm": request.algorithm, "mode": request.mode])
        guard (1...32_767).contains(request.bitLength ?? 1) else {
            throw Fault.invalid("bit_length is from 1 to 32767.")
        }
        let expiration = try request.expiration.flatMap { $0.isEmpty ? nil : try Self.time($0) }
        guard expiration ?? .max > now else { throw Fault.invalid("The expiration is in the past.") }
        var secret = Secret(
            id: context.world.newID(), projectID: owner.project, creatorID: owner.user,
            name: request.name == "" ? nil : request.name, createdAt: now, updatedAt: now,
            secretType: request.secretType ?? .opaque, algorithm: request.algorithm, bitLength: request.bitLength,
            mode: request.mode, expiresAt: expiration)
        secret.metadata = try SecretMetadataRoutes.checked(request.metadata ?? [:])
        if let payload = request.payload {
            let (type, encoding) = (request.payloadContentType ?? "", request.payloadContentEncoding)
            guard encoding != nil || type.lowercased().hasPrefix(Secret.text) else {
                throw Fault.invalid(
                    "A payload needs the payload_content_type \(Secret.text), or \(Secret.binary) with the "
                        + "payload_content_encoding base64.")
            }
            try secret.setPayload(Array(payload.utf8), type: type, encoding: encoding, box: context.box)
        }
        return try context.create(secret, call) { rows in
            try rows.run(
                "DELETE FROM secret WHERE project_id = ? AND expires_at <= ?",
                [.text(owner.project), .integer(context.world.trusted)])
        }
    }

    private func upload(_ call: Call) throws -> Reply {
        var bytes: [UInt8] = []
        while let chunk = try call.pipe?.next() {
            bytes += chunk.readableBytesView
            guard bytes.count <= 2 * Secret.maxPayloadBytes else { throw Secret.tooLarge }
        }
        try context.change(Secret.self, call) { secret, _ in
            guard secret.sealedPayload == nil else { throw Fault.conflict("The secret already has a payload.") }
            try secret.setPayload(
                bytes, type: call.header("content-type") ?? "", encoding: call.header("content-encoding"),
                box: context.box)
        }
        return .done
    }

    private func payload(_ call: Call) throws -> Reply {
        let secret = try context.read(Secret.self, call)
        let bytes = ByteBuffer(bytes: try secret.payload(box: context.box))
        let type = secret.contentType == Secret.text ? "text/plain; charset=UTF-8" : Secret.binary
        var reply = Reply(200, headers: [("Content-Type", type), ("Cache-Control", "no-store")])
        reply.stream = Reply.Stream(length: Int64(bytes.readableBytes)) { write in try write(bytes) }
        return reply
    }

    private func list(_ call: Call) throws -> Reply {
        var filters: [Context.Condition] = [("(expires_at IS NULL OR expires_at > ?)", [.integer(context.world.now)])]
        for (name, value) in call.query where !value.isEmpty {
            if let column = Self.columns[name] { filters.append(("\(column) = ?", [.text(value)])) }
            if name == "bits", value != "0" { filters.append(("bit_length = ?", [.integer(Int64(value) ?? -1)])) }
            guard let column = Self.timeColumns[name] else { continue }
            filters += try value.split(separator: ",", maxSplits: 1).map { term in
                let signs = ["gt:": ">", "gte:": ">=", "lt:": "<", "lte:": "<="]
                let sign = signs.first { term.hasPrefix($0.key) } ?? ("", "=")
                let seconds = try Self.time(String(term.dropFirst(sign.key.count))) / 1_000_000
                return ("\(column) / 1000000 \(sign.value) ?", [.integer(seconds)])
            }
        }
        let order = try (call.query("sort") ?? "").split(separator: ",").map { key in
            let parts = key.split(separator: ":").map(String.init)
            let name = parts.first ?? ""
            guard let column = Self.columns[name] ?? Self.timeColumns[name] ?? (name == "bit_length" ? name : nil),
                [[], ["asc"], ["desc"]].contains(Array(parts.dropFirst()))
            else { throw Fault.invalid("Secrets cannot be sorted by \(key.prefix(80)).") }
            return "\(column)\(parts.last == "desc" ? " DESC" : ""), "
        }
        return try context.list(Secret.self, call, where: filters, order: order.prefix(10).joined())
    }

    private static func time(_ text: String) throws -> Int64 {
        guard let seconds = Moment.seconds(text) else { throw Fault.invalid("\(text.prefix(80)) is no ISO 8601 time.") }
        return seconds * 1_000_000
    }
}

/// The keys and values that users attach to a secret.
struct SecretMetadataRoutes: Sendable {
    private struct Pair: StoredValue {
        let key, value: String
    }

    let context: Context

    private static let maxCount = 100

    /// With keys in lower case.
    static func checked(_ metadata: [String: String]) throws -> [String: String] {
        guard metadata.count <= maxCount else { throw Fault.invalid("A secret has at most \(maxCount) metadata keys.") }
        for (key, value) in metadata {
            try requireShort(["A metadata key": key, "A metadata value": value])
            guard !key.isEmpty else { throw Fault.invalid("A metadata key is empty.") }
        }
        return Dictionary(metadata.map { ($0.key.lowercased(), $0.value) }) { $1 }
    }

    var all: [Route] {
        let (path, reading) = ("/secrets/{id}/metadata", Rule.anybody("secret_meta:get"))
        let missing = Fault(404, "The secret has no metadata with this key.")
        @Sendable func change(_ call: Call, _ body: (inout [String: String]) throws -> Void) throws {
            try context.change(Secret.self, call) { secret, _ in
                try body(&secret.metadata)
                secret.metadata = try Self.checked(secret.metadata)
            }
        }
        return [
            Route("GET", path, reading) { Reply(200, ["metadata": try context.read(Secret.self, $0).metadata.stored]) },
            Route("PUT", path, .member("secret_meta:put")) { call in
                try change(call) { $0 = try call.decode("metadata") }
                return Reply(201, ["metadata_ref": .string(Secret.url(of: Secret.id(in: call), call) + "/metadata")])
            },
            Route("POST", path, .member("secret_meta:post")) { call in
                let pair = try call.request(Pair.self, named: "metadata")
                try change(call) { metadata in
                    guard metadata.updateValue(pair.value, forKey: pair.key.lowercased()) == nil else {
                        throw Fault.conflict("The secret already has metadata with this key.")
                    }
                }
                return Reply(201, Pair(key: pair.key.lowercased(), value: pair.value).stored)
            },
            Route("GET", path + "/{key}", reading) { call in
                guard let value = try context.read(Secret.self, call).metadata[call["key"]] else { throw missing }
                return Reply(200, Pair(key: call["key"], value: value).stored)
            },
            Route("PUT", path + "/{key}", .member("secret_meta:put")) { call in
                let pair = try call.request(Pair.self, named: "metadata")
                guard pair.key.lowercased() == call["key"] else {
                    throw Fault.conflict("The key differs from the path's.")
                }
                try change(call) { if $0.updateValue(pair.value, forKey: call["key"]) == nil { throw missing } }
                return Reply(200, pair.stored)
            },
            Route("DELETE", path + "/{key}", .member("secret_meta:delete")) { call in
                try change(call) { if $0.removeValue(forKey: call["key"]) == nil { throw missing } }
                return .done
            },
        ]
    }
}
