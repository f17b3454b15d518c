import Daemon
package import StorageWire

extension BucketDialect {
    /// Release 1.0 would not find an object by a key with a leading slash.
    package func available(in cluster: Cluster) -> BucketDialect {
        self == .minio && cluster.formats < .release1Point1 ? .minioWithExactKeys : self
    }

    package var item: ObjectHead.Header { ObjectHead.Header(name: S3Item.dialect, value: Array(rawValue.utf8)) }
}
extension TableHead {
    /// A dialect that only a later release knows grants the least.
    package var dialect: BucketDialect {
        item(S3Item.dialect).map { BucketDialect($0) ?? .minioWithExactKeys } ?? .amazon
    }

    /// Whether the policy or a lifecycle rule names keys with a leading slash, which the dialect `minio` would escape.
    package var hasRulesForLeadingSlash: Bool {
        item(S3Item.policy)?.contains(Array(":::".utf8) + container + Array("//".utf8)) == true
            || item(S3Item.lifecycle)?.contains("<Prefix>/".utf8) == true
    }
}
