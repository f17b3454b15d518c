import S3Protocol
import StorageWire

/// What clients get under a key or a version's name, for comparing two states of a bucket.
struct ComparedObject {
    enum Difference { case none, metadata, content }

    /// The record of the name, which may be a pointer.
    let named: ObjectRecord
    /// The record that has the content.
    let record: ObjectRecord

    var head: ObjectHead { record.head }
    /// The version that its key points to.
    var version: VersionID? { named.head.currentVersion }

    /// `nil` if there is nothing, or it has expired.
    static func find(_ target: ObjectTarget, _ loop: ProxyLoop) async throws(OperationError) -> ComparedObject? {
        try await following(try await loop.records.find(target), at: target, loop)
    }

    static func following(_ named: ObjectRecord?, at target: ObjectTarget, _ loop: ProxyLoop)
        async throws(OperationError) -> ComparedObject?
    {
        guard let named else { return nil }
        guard let id = named.head.currentVersion else { return ComparedObject(named: named, record: named) }
        return try await loop.records.find(target.version(id)).map { ComparedObject(named: named, record: $0) }
    }

    /// Times, ids, locks and storage classes make no difference.
    func difference(to other: ComparedObject) -> Difference {
        guard hasContent(of: other.record) else { return .content }
        let isSame =
            hasAttributes(of: other.record) && named.type.visible == other.named.type.visible
            && named.head.deleteAt == other.named.head.deleteAt
        return isSame ? .none : .metadata
    }

    /// An object that was encrypted with another key counts as another, although its ETag is the same.
    func hasContent(of other: ObjectRecord) -> Bool {
        let type = record.type
        // A copy of a multipart object names other parts.
        let hasParts = type.manifest?.upload != nil || other.type.manifest?.upload != nil
        return head.visibleETag == other.head.visibleETag && (hasParts || head.etag == other.head.etag)
            && type.size(of: head.size) == other.type.size(of: other.head.size) && type.link == other.type.link
            && head.isDeleteMarker == other.head.isDeleteMarker
            && head.item(S3Item.encryption) == other.head.item(S3Item.encryption)
    }

    func hasAttributes(of other: ObjectRecord) -> Bool {
        func attributes(_ head: ObjectHead) -> Set<[[UInt8]]> {
            Set(head.headers.filter(\.isAttribute).map { [$0.name, $0.value] })
        }
        return record.type.visible == other.type.visible && attributes(head) == attributes(other.head)
    }
}

extension ObjectHead.Header {
    /// Whether a client can change it without writing the object again. Locks are not among these.
    var isAttribute: Bool {
        guard S3Item.isOne(name) else { return !ObjectMetadata.lasting.contains(name) }
        return name == S3Item.tags || name == S3Item.accessControlList || name == S3Item.redirect
    }
}
