import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// POST of an object, which replaces its metadata.
enum SwiftObjectUpdate {
    static func post(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        guard request.head.value(of: "x-symlink-target") == nil else {
            throw OperationError(.invalid, "A PUT request is required to set a symlink target")
        }
        var given = try ObjectHeaders(
            request.head, now: request.timestamps.datingTicks, constraints: request.constraints)
        try await checkManifest(in: given, permit)

        var object = try await update(nil, with: given, permit)
        if let version = object.currentVersion {
            // The expiry belongs to the key. The version gets the rest, and stays when the key expires.
            let keyExpiry = given.deleteAt.take()
            object = try await update(version, with: given, keyExpiry: keyExpiry, permit)
        }
        if let link = object.meantLink { return redirect(along: link, permit) }
        try await permit.queueForRemotes()
        return ProxyResponse(.accepted, request.htmlHeaders(), body: ByteBuffer(bytes: SwiftErrorBody.html(202)))
    }

    /// Checks a new `X-Object-Manifest` ahead, because the key is updated before its version could refuse it.
    private static func checkManifest(in given: ObjectHeaders, _ permit: ObjectPermit) async throws {
        guard let prefix = given.items.first(where: { $0.name == ObjectMetadata.manifest })?.value else { return }
        var object = try await permit.record()?.head
        if let version = object?.currentVersion { object = try await permit.record(of: version)?.head }
        guard let object, prefix != object.dynamicManifest else { return }
        guard !object.isLocked(by: permit.request.timestamps) else { throw OperationError.locked }
        try await permit.checkSegmentEncryption(of: prefix)
    }

    /// Updates a version, or else the key, and returns what was there.
    ///
    /// - Parameter keyExpiry: the new expiry of the key, which its current version records.
    private static func update(
        _ version: VersionID?, with given: ObjectHeaders, keyExpiry: UInt64? = nil, _ permit: ObjectPermit
    ) async throws -> ObjectHead {
        let timestamps = permit.request.timestamps
        var found: ObjectHead?
        var isRefused = false
        let isStored = try await permit.updateHead(of: version, at: permit.request.swift.signedTime) { record in
            let object = record.head
            found = object
            guard let changed = applying(given, to: object, isLocked: object.isLocked(by: timestamps)) else {
                isRefused = true
                return nil
            }
            guard object.currentVersion == nil, permit.bucket.hasVersions else { return changed }
            return changed.with(keyExpiry: keyExpiry).changed(.metadata, at: timestamps.next())
        }
        guard isStored, let found else { throw isRefused ? OperationError.locked : OperationError(.notFound) }
        return found
    }

    /// `nil` if the lock forbids the change: a locked object must not expire, or come to stand for other bytes.
    private static func applying(_ given: ObjectHeaders, to object: ObjectHead, isLocked: Bool) -> ObjectHead? {
        var metadata = object.metadata.posted(given)
        if isLocked {
            let prefix = object.with(metadata).dynamicManifest
            guard given.deleteAt == nil, prefix == nil || prefix == object.dynamicManifest else { return nil }
            if let kept = object.dynamicManifest {
                metadata.items.set(MetadataItem(name: ObjectMetadata.manifest, value: kept))
            }
        }
        if object.currentVersion != nil { metadata.items.removeAll { $0.name != ObjectMetadata.versionID } }
        return object.with(metadata)
    }

    /// The symlink has the metadata now, which may not be what the client wanted.
    private static func redirect(along link: ObjectKind.Link, _ permit: ObjectPermit) -> ProxyResponse {
        var headers = permit.request.htmlHeaders()
        headers.append("Location", bytes: link.location(from: permit.target.account))
        if let etag = link.etag { headers.append("X-Symlink-Target-Etag", bytes: etag) }
        let text =
            "The requested POST was applied to a symlink. POST directly to the target to apply requested metadata."
        return ProxyResponse(.temporaryRedirect, headers, body: ByteBuffer(string: text))
    }
}
