import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// Requests from another store's container sync.
///
/// Their signature opens only the object that it names, and their writes get the time that was signed. In all other
/// requests `X-Timestamp` is ignored.
enum SwiftSync {
    static let invalid = OperationError(
        .unauthenticated, "X-Container-Sync-Auth header not valid; contact cluster operator for support.")

    /// How far the other store's clock may be ahead, in seconds. Later writes have to be dated after its time.
    private static let maxClockLead: Int64 = 60

    static func authenticate(_ request: ProxyRequest, _ settings: SyncSettings) async throws {
        guard case .object(let account, let name, _) = request.endpoint,
            let container = try await request.gate.container(name, in: account),
            let key = request.gate.syncKey(of: container), settings.admits(request.head, userKey: key.key)
        else { throw invalid }
        if request.head.method != .head { request.swift.signedTime = try timeOfWrite(request, to: container) }
        try request.linkKeys.identify(by: key)
    }

    private static func timeOfWrite(_ request: ProxyRequest, to container: ContainerFacts) throws -> Timestamp {
        guard container.versioning != .kept else {
            throw OperationError(.invalid, "A container with object versioning configured can't be synced to")
        }
        guard let time = VersionID(parsing: request.head.value(of: "x-timestamp") ?? [])?.timestamp, time > .never
        else { throw OperationError(.invalid, "X-Timestamp should be a UNIX timestamp float value") }
        guard time.seconds <= request.now.seconds + maxClockLead else {
            throw OperationError(.invalid, "X-Timestamp is in the future: the clocks of the stores are apart")
        }
        return time
    }

    /// Shows the other store whether its object is newer. Follows neither symlinks nor manifests.
    static func head(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        guard let record = try await permit.record() else { throw OperationError(.notFound) }
        let (object, modified) = (record.head, record.reply.timestamp)
        let headers = SwiftObjectRead.headers(of: object, ObjectView(object), modified: modified, request)
        return ProxyResponse(.ok, headers)
    }

    /// Stores a static large object whose manifest the other store has validated. Its segments may come later.
    static func putManifest(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        // The stored form has more fields for each segment than the one that clients send.
        let body = try await request.readBody(limit: 2 * request.constraints.maxManifestSize)
        let manifest = Array(body.readableBytesView)
        guard let whole = StaticManifest.whole(of: manifest) else {
            throw OperationError(.invalid, "The manifest can't be read")
        }
        var metadata = try ObjectMetadata(
            put: request.head, object: permit.key, now: request.timestamps.datingTicks,
            constraints: request.constraints, isManifest: true)
        metadata.contentType = StoredType(visible: metadata.contentType[...], manifest: whole).bytes
        metadata.items.set(MetadataItem(name: ObjectMetadata.staticLargeObject, value: Array("True".utf8)))

        let writer = try await ObjectWriter(
            permit, metadata, length: Int64(manifest.count), filter: ExpectedETag(request.head),
            timestamp: request.swift.signedTime)
        let stored = try await writer.finish(with: body) { _ in try await permit.checkSegments(ofSynced: manifest) }

        var headers = request.htmlHeaders()
        headers.append("Etag", bytes: ByteText.hex(stored.etag))
        return ProxyResponse(.created, headers)
    }

    /// Deletes an object that is not newer. Restores no archived version: the other store has done that itself.
    static func delete(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        _ = try SwiftObjectDeletion.expectedExpiry(in: request.head)
        guard let time = request.swift.signedTime else { throw invalid }
        guard let stored = try await permit.delete(datedAt: time) else { throw OperationError(.conflict) }
        return try SwiftObjectDeletion.response(to: request, for: .removed(stored))
    }
}

extension SyncSettings {
    /// Whether a request has a sync signature, or comes from an allowed host with a container's sync key.
    func isMeant(by head: RequestHead, for endpoint: GatewayEndpoint, from exchange: HTTPExchange) -> Bool {
        guard head.contains(.timestamp) else { return false }
        if head.first("x-container-sync-auth") != nil { return true }
        // In a request for a container, the header sets a new key.
        guard case .object = endpoint, head.first("x-container-sync-key") != nil,
            let address = exchange.remoteAddress?.ipAddress
        else { return false }
        return allows(host: address)
    }

    /// Whether a request's signature or key is valid for a container with this key.
    fileprivate func admits(_ head: RequestHead, userKey: [UInt8]) -> Bool {
        guard let text = head.value(of: "x-container-sync-auth") else {
            // Comparing digests keeps the timing from revealing the key.
            let given = KeyedDigest.sha256.code(of: head.value(of: "x-container-sync-key") ?? [], key: Self.purpose)
            return KeyedDigest.sha256.verify(given, of: userKey, key: Self.purpose)
        }
        guard let signature = SyncSignature(text), let realm = realm(named: signature.realm) else { return false }
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        let request = SyncSignature.Request(
            method: Array(head.methodBytes), path: PercentEncoding.encoded(PercentEncoding.decoded(path)),
            timestamp: head.value(of: "x-timestamp") ?? [])
        return signature.isValid(for: request, in: realm, userKey: userKey)
    }

    private static let purpose = Array("container sync".utf8)
}
