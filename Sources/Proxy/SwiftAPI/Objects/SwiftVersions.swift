import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// Requests for an object with `version-id`.
enum SwiftVersions {
    private static let null = Array("null".utf8)
    private static let missingVersion = OperationError(.notFound, "The specified version does not exist")

    /// GET and HEAD.
    static func get(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let id = try versionID(of: permit)
        request.versionID = id?.text
        var isMarker = false
        var options = SwiftObjectRead.options(of: request)
        // The id names what is stored, and not what a pointer or a symlink leads to.
        options.accepts = { head, _ in
            guard id != nil || head.currentVersion == nil else { return false }
            request.versionID = id?.text ?? null
            isMarker = id != nil && head.isDeleteMarker
            return !isMarker
        }
        if let object = try await permit.open(options) { return try await SwiftObjectRead.respond(with: object) }
        guard isMarker else {
            request.versionID = nil
            throw SwiftObjectRead.missing(request)
        }
        var headers = request.headers()
        headers.append("Content-Type", bytes: StoredType.deleteMarker)
        return ProxyResponse(.notFound, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(404)))
    }

    /// PUT makes an existing version the current one again.
    static func restore(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let id = try versionID(of: permit)
        guard request.head.isChunked || request.head.contentLength != nil else {
            throw OperationError(.lengthRequired, "Missing Content-Length header.")
        }
        _ = try await request.readBody(
            limit: 0, tooLong: OperationError(.invalid, "PUT version-id requests require a zero byte body"))
        guard let id else { throw OperationError(.invalid, "Invalid version parameter") }
        guard let version = try await permit.restore(id) else { throw missingVersion }

        request.versionID = id.text
        var headers = request.htmlHeaders()
        headers.append("Etag", bytes: ByteText.hex(version.head.etag))
        headers.append("Last-Modified", bytes: request.date(of: version.reply.timestamp).header)
        return ProxyResponse(.created, headers)
    }

    static func post(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        throw OperationError(.invalid, "POST to a specific version is not allowed")
    }

    /// Deletes one version permanently. As in OpenStack Swift, `null` deletes whatever is under the object's own name.
    static func delete(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        guard let id = try versionID(of: permit) else {
            return try SwiftObjectDeletion.response(to: request, for: await permit.deleteKeyOnly())
        }
        request.versionID = id.text
        let removal = permit.deletion.removal(of: .version(id), reason: .withoutPromotion)
        var header: MetadataItem {
            MetadataItem(name: Array("X-Object-Current-Version-Id".utf8), value: removal.current?.text ?? null)
        }
        defer { request.swift.errorHeaders.append(header) }
        var response = try SwiftObjectDeletion.response(to: request, for: await removal.run())
        response.headers.append(header)
        return response
    }

    /// The version that the request names; `nil` for `null`.
    private static func versionID(of permit: ObjectPermit) throws(OperationError) -> VersionID? {
        guard case .version(let id)? = permit.version else { return nil }
        guard permit.bucket.hasVersions else {
            throw OperationError(.invalid, "version-aware operations require that the container is versioned")
        }
        return id
    }
}
