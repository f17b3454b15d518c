import Access
package import Ring
import StorageWire

/// Names the source of a version that was replicated to another site: `BUCKET-ID/VERSION-ID`.
///
/// Replication sends it as a header and as user metadata. Ringfort keeps the header, and does not replicate such a
/// version further. Other stores keep the metadata. Either way the sender recognizes its own copies.
package enum ReplicaOrigin {
    static let header = "x-ringfort-origin"
    static let metadataHeader = "x-amz-meta-ringfort-origin"
    /// `S3Item.sourceKey` at other stores.
    static let keyHeader = "x-amz-meta-ringfort-source-key"
    /// `S3Item.sourceVersion` at other stores.
    static let versionHeader = "x-amz-meta-ringfort-source-version"
    private static let storedMetadata = Array("X-Object-Meta-Ringfort-Origin".utf8)
    private static let maxLength = 128

    /// - Parameter bucket: its hash, which differs between clusters.
    package static func id(of bucket: PathHash) -> String {
        String(decoding: ByteText.hex(Array(BodyDigest.md5(Array(bucket.hex.utf8)).prefix(8))), as: UTF8.self)
    }

    static func text(bucket: PathHash, version: VersionID) -> String {
        "\(id(of: bucket))/\(String(decoding: version.text, as: UTF8.self))"
    }

    /// Whether it comes with a `ReplicaDescription`.
    package static func keepsID(_ origin: [UInt8]) -> Bool {
        origin.reversed().starts(with: ReplicaDescription.suffix.utf8.reversed())
    }

    static func parse(_ origin: [UInt8]) -> (bucket: String, version: VersionID)? {
        let text = keepsID(origin) ? Array(origin.dropLast(ReplicaDescription.suffix.utf8.count)) : origin
        let parts = text.split(separator: UInt8(ascii: "/"))
        guard isValid(text), parts.count == 2, let version = VersionID(parsing: parts[1]) else { return nil }
        return (String(decoding: parts[0], as: UTF8.self), version)
    }

    package static func isValid(_ origin: [UInt8]) -> Bool {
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
