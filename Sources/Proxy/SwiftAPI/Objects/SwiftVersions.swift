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
        guard let object = try await permit.open(SwiftObjectRead.options(of: request)),
            id != nil || object.head.currentVersion == nil
        else {
            request.versionID = nil
            throw SwiftObjectRead.missing(request)
        }
        request.versionID = id?.text ?? null
        guard id != nil, object.head.contentType == DeletionMark.contentType else {
            return try await SwiftObjectRead.respond(with: object)
        }
        var headers = request.headers()
        headers.append("Content-Type", bytes: DeletionMark.contentType)
        return ProxyResponse(.notFound, headers, body: ByteBuffer(bytes: SwiftErrorBody.html(404)))
    }

    /// PUT makes an existing version the current one again.
    static func restore(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        let (id, loop) = (try versionID(of: permit), permit.loop)
        guard request.head.isChunked || request.head.contentLength != nil else {
            throw OperationError(.lengthRequired, "Missing Content-Length header.")
        }
        _ = try await request.readBody(
            limit: 0, tooLong: OperationError(.invalid, "PUT version-id requests require a zero byte body"))
        guard let id else { throw OperationError(.invalid, "Invalid version parameter") }
        guard let (reply, object) = try await loop.find(permit.place), object.contentType != DeletionMark.contentType
        else { throw missingVersion }

        let version = StoredVersion(id: id, place: permit.place, reply: reply, head: object)
        try await request.wait { VersionStack.raise(loop, version, then: $0) }.check()
        let current = CurrentVersion(id, object)
        switch await request.wait({ CurrentVersionWrite.run(loop, permit.target, current, completion: $0) }) {
        case .stored: try await permit.queueForRemotes()
        case .conditionFailed: throw OperationError(.preconditionFailed)
        case .gone: throw missingVersion
        case .unavailable(let failure): throw failure
        }

        request.versionID = id.text
        var headers = request.htmlHeaders()
        headers.append("Etag", bytes: ByteText.hex(object.etag))
        headers.append("Last-Modified", bytes: request.date(of: reply.timestamp).header)
        return ProxyResponse(.created, headers)
    }

    static func post(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        throw OperationError(.invalid, "POST to a specific version is not allowed")
    }

    /// Deletes one version permanently.
    static func delete(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        guard let id = try versionID(of: permit) else {
            return try SwiftObjectDeletion.response(to: request, for: await removeName(request, permit))
        }
        request.versionID = id.text
        let (outcome, current): (ObjectRemoval.Outcome, VersionID?) = await request.wait { then in
            ObjectRemoval.run(permit.loop, permit.target, id) { then(($0, $1)) }
        }
        let header = MetadataItem(name: Array("X-Object-Current-Version-Id".utf8), value: current?.text ?? null)
        request.swift.errorHeaders.append(header)
        var response = try SwiftObjectDeletion.response(to: request, for: outcome)
        response.headers.append(header)
        return response
    }

    /// `null` deletes whatever is under the object's own name, as in OpenStack Swift: an unversioned object, or the
    /// link to the current version. Every version stays, and no delete marker is written.
    private static func removeName(_ request: ProxyRequest, _ permit: ObjectPermit) async throws
        -> ObjectRemoval.Outcome
    {
        let (loop, target) = (permit.loop, permit.target)
        guard permit.bucket.hasVersions,
            case let found = await request.wait({ ObjectRemoval.find(loop, target, then: $0) }),
            case .found(_, let object) = found, let current = object.currentVersion
        else { return await request.wait { ObjectRemoval.runUnversioned(loop, target, completion: $0) } }
        try await request.wait { ObjectRemoval.announce(loop, target, found, then: $0) }.check()
        let failure: StorageFailure? = await request.wait { then in
            NameRemoval.run(loop, target, ifLeadsTo: current) { failure, _ in then(failure) }
        }
        try failure.check()
        let time = request.timestamps.next(after: found.timestamp)
        try await permit.queueForRemotes()
        return .removed(time)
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
