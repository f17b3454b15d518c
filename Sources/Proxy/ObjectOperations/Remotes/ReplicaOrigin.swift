import Access
import Ring
import StorageWire

/// Names the source of a version that was replicated to another site: `BUCKET-ID/VERSION-ID`.
///
/// Replication sends it as a header and as user metadata. Ringfort keeps the header, and does not replicate such a
/// version further. Other stores keep the metadata. Either way the sender recognizes its own copies.
enum ReplicaOrigin {
    static let header = "x-ringfort-origin"
    static let metadataHeader = "x-amz-meta-ringfort-origin"
    private static let storedMetadata = Array("X-Object-Meta-Ringfort-Origin".utf8)
    private static let maxLength = 128

    /// - Parameter bucket: its hash, which differs between clusters.
    static func text(bucket: PathHash, version: VersionID) -> String {
        let id = ByteText.hex(Array(BodyDigest.md5(Array(bucket.hex.utf8)).prefix(8)))
        return String(decoding: id + [UInt8(ascii: "/")] + version.text, as: UTF8.self)
    }

    static func isValid(_ origin: [UInt8]) -> Bool {
        (1...maxLength).contains(origin.count) && origin.allSatisfy { 33..<127 ~= $0 }
    }

    /// Makes the metadata that of a replica.
    static func mark(_ metadata: inout ObjectMetadata, _ origin: [UInt8]) {
        metadata.items.removeAll { $0.name == storedMetadata && $0.value == origin }
        metadata.items.append(MetadataItem(name: S3Item.replicaOrigin, value: origin))
        metadata.items.append(MetadataItem(name: S3Item.replication, value: ReplicationStatus.replica.stored))
    }
}

/// The values of `x-amz-replication-status`.
enum ReplicationStatus: String {
    case pending = "PENDING"
    case completed = "COMPLETED"
    case failed = "FAILED"
    case replica = "REPLICA"

    var stored: [UInt8] { Array(rawValue.utf8) }
}

extension ObjectHead {
    var replicationStatus: ReplicationStatus? {
        item(S3Item.replication).flatMap { ReplicationStatus(rawValue: String(decoding: $0, as: UTF8.self)) }
    }
}
