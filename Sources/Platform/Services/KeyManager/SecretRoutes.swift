import NIOCore
import PlatformKit
import SQL
import ServiceAPI

/// Secrets and their payloads.
struct SecretRoutes: Sendable {
    let context: Context

    var all: [Route] {
        [
            Route(.get, "/secrets", .member("secrets:get"), run: list),
            Route(.post, "/secrets", .member("secrets:post"), [201, .errors(413, 415)], run: create),
            Route(.get, "/secrets/{id}", .anybody("secret:get"), run: show),
            Route(.get, "/secrets/{id}/payload", .anybody("secret:decrypt"), run: payload),
            Route(.put, "/secrets/{id}", .member("secret:put"), [.streaming, .errors(413, 415)], run: upload),
            Route(.delete, "/secrets/{id}", .member("secret:delete")) { try context.delete(Secret.self, $0) },
        ]
    }

    /// Older clients ask for the payload here.
    private func show(_ call: Call) throws -> EitherResponse<SecretView, FullResponse<Reply.Stream>> {
        if [Secret.text, Secret.binary].contains(call.header("accept")) { return .second(try payload(call)) }
        return .first(try context.read(Secret.self, call).view(for: call))
    }

    private func create(_ call: Call, _ request: CreateSecretRequest) throws -> FullResponse<SecretReference> {
        let owner = try context.owner(call)
        let now = context.world.now
        let expiration = request.expiration.map { Moment(wholeSecondsOf: $0.microseconds).microseconds }
        guard expiration ?? .max > now else { throw Fault.invalid("The expiration is in the past.") }
        var secret = Secret(
            id: ResourceID(context.world.newID()), projectID: owner.project, creatorID: owner.user, name: request.name,
            createdAt: now, updatedAt: now, secretType: request.secretType, algorithm: request.algorithm,
            bitLength: request.bitLength, mode: request.mode, expiresAt: expiration, metadata: request.metadata)
        if let payload = request.payload {
            let type = request.payloadContentType ?? ""
            let encoding = request.payloadContentEncoding
            guard encoding != nil || type.lowercased().hasPrefix(Secret.text) else {
                throw Fault.invalid(
                    "A payload needs the payload_content_type \(Secret.text), or \(Secret.binary) with the "
                        + "payload_content_encoding base64.")
            }
            try secret.setPayload(Array(payload.utf8), type: type, encoding: encoding, box: context.box)
        }
        try context.create(secret) { rows in
            try rows.run(
                "DELETE FROM secret WHERE project_id = ? AND expires_at <= ?",
                [.text(owner.project), .integer(context.world.trusted)])
        }
        let url = secret.url(call)
        return FullResponse(SecretReference { $0.secretRef = url }, headers: [("Location", url)])
    }

    private func upload(_ call: Call) throws -> NoContent {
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

    private func payload(_ call: Call) throws -> FullResponse<Reply.Stream> {
        let secret = try context.read(Secret.self, call)
        let bytes = ByteBuffer(bytes: try secret.payload(box: context.box))
        let type = secret.contentType == Secret.text ? "text/plain; charset=UTF-8" : Secret.binary
        let stream = Reply.Stream(length: Int64(bytes.readableBytes)) { write in try write(bytes) }
        return FullResponse(stream, headers: [("Content-Type", type), ("Cache-Control", "no-store")])
    }

    private func list(_ call: Call, _ query: SecretQuery) throws -> WindowView<SecretView> {
        var filter = try query.filter()
        filter.add("expires_at IS NULL OR expires_at > ?", [.integer(context.world.now)])
        return try context.list(Secret.self, call, query.common, where: filter, order: query.order())
    }
}
