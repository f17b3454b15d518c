import Access
import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// An addition to S3 for `ringfort bucket rewind`: it shows and restores what only the Swift API knows of a version.
///
/// See "Stored versions" in `Documentation/reference/s3.md`.
enum S3StoredVersion {
    static let parameter: StaticString = "x-ringfort-stored"

    /// Only a HEAD or a copy of a named version can ask for it, so it needs the right to read versions.
    static func isWanted(by request: ProxyRequest) -> Bool {
        let parameters = request.s3.parameters
        guard !parameters.isEmpty, parameters.contains(parameter) else { return false }
        // A copy without a version is refused.
        return request.head.method == .put || request.head.method == .head && parameters.contains("versionId")
    }

    /// Whether the copy of a static large object names the same segments, which keeps its ETag.
    ///
    /// The parts of an upload belong to one version. So do the segments that an object lock has kept, and only a
    /// copy in a bucket with object lock gets its own.
    static func keepsManifest(of object: ObjectHead, lock: LockConfiguration?) -> Bool {
        guard object.isStaticManifest, object.upload == nil else { return false }
        return lock != nil || object.segmentCopies == nil
    }

    static func describe(
        _ object: ObjectHead, _ reply: ObjectReply, keepsManifest: Bool, now: Timestamp,
        in headers: inout ResponseHeaders
    ) {
        // A Swift POST changes `LastModified`. A `null` version is written again when it is replaced, but keeps its id.
        let null = VersionName.decode(object.object).flatMap { $0.id.isNull ? $0.id : nil }
        let bytesWritten = null?.timestamp ?? object.storedType.written ?? reply.dataTimestamp
        let written = min(object.modified(reply.timestamp), bytesWritten)
        headers.append("x-ringfort-written", ObjectDate(written, now: now).seconds)
        if let expiry = object.keyExpiry { headers.append("x-ringfort-expiry", Int64(clamping: expiry)) }
        if let mark = object.item(S3Item.importMark) { headers.append("x-ringfort-import", bytes: mark) }
        if let link = object.meantLink {
            headers.append("x-ringfort-kind", "symlink")
            headers.append("x-ringfort-target", bytes: link.path)
            if let account = link.account { headers.append("x-ringfort-target-account", bytes: account) }
            if let etag = link.etag { headers.append("x-ringfort-target-etag", bytes: etag) }
        } else if object.isStaticManifest {
            let kind = keepsManifest ? "static-manifest" : "lockable-manifest"
            if object.upload == nil { headers.append("x-ringfort-kind", bytes: Array(kind.utf8)) }
        } else if let prefix = object.dynamicManifest {
            headers.append("x-ringfort-kind", "dynamic-manifest")
            headers.append("x-ringfort-target", bytes: PercentEncoding.encoded(PercentEncoding.decoded(prefix)))
        }
    }

    /// Gives the copy of a version its expiry, if that is still to come, and its pointer. Returns whether it has one.
    static func restore(_ object: ObjectHead, keepsManifest: Bool, in metadata: inout ObjectMetadata, now: Int64)
        -> Bool
    {
        metadata.deleteAt = object.keyExpiry.flatMap { $0 > now ? $0 : nil }
        let isManifest = object.isStaticManifest ? keepsManifest : object.dynamicManifest != nil
        guard object.link != nil || isManifest else { return false }
        let names = [
            ObjectMetadata.manifest, ObjectMetadata.linkTarget, ObjectMetadata.linkAccount, ObjectMetadata.linkETag,
            ObjectMetadata.linkBytes, ObjectMetadata.staticLargeObject, ObjectHead.renamedItem,
        ]
        metadata.items += object.metadata.items.filter { names.contains($0.name) }
        let visible = metadata.storedType.visible
        metadata.contentType =
            StoredType(visible: visible, manifest: object.storedType.manifest, link: object.link).bytes
        metadata.policy = nil
        return true
    }
}
