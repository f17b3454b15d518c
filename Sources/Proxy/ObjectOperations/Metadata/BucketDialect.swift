import Daemon
package import StorageWire

/// Whose S3 a bucket follows where Amazon and MinIO differ. See "Dialects" in Documentation/reference/minio.md.
package enum BucketDialect: String, Sendable {
    case amazon = "s3"
    case minio
    /// For a bucket that may hold keys with a leading slash, because release 1.0 has served it or still may.
    case minioWithExactKeys = "minio-exact-keys"

    package init?(_ text: some Collection<UInt8>) { self.init(rawValue: String(decoding: text, as: UTF8.self)) }

    /// Whether ACLs are accepted, need no right and grant nothing.
    package var ignoresACLs: Bool { self != .amazon }

    /// The key of the object that a client means by `given`.
    package func key(_ given: [UInt8]) -> [UInt8] {
        hides(given) ? Array(given.drop { $0 == UInt8(ascii: "/") }) : given
    }

    /// Whether no request of the S3 API can name an object with this key.
    package func hides(_ key: [UInt8]) -> Bool { self == .minio && key.first == UInt8(ascii: "/") }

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

extension ProxyLoop {
    /// Whether `minio server` has ever run this store.
    package var isInMinIOsPlace: Bool {
        policySubjects?.hasMinIORoot(now: timestamps.wallTicks() / SwiftTimestamp.ticksPerSecond) ?? false
    }

    /// That of a new bucket whose creator names none.
    package var standardDialect: BucketDialect { settings?.dialect ?? (isInMinIOsPlace ? .minio : .amazon) }

    /// What a new bucket has to store for its dialect.
    package func items(for dialect: BucketDialect) -> [ObjectHead.Header] {
        dialect != .amazon || isInMinIOsPlace ? [dialect.available(in: cluster).item] : []
    }

    /// Whether an object, a version or an unfinished upload would be hidden by the dialect `minio`.
    package func hasKeysWithLeadingSlash(in bucket: TableTarget) async throws(StorageFailure) -> Bool {
        let slash = [UInt8(ascii: "/")]
        for prefix in [slash, Array(VersionName.prefix(of: slash).dropLast()), UploadName.uploads + slash] {
            let query = ListTable(table: bucket.address(0), limit: 1, marker: [], prefix: prefix)
            let page = try await executor.wait { TablePage.read(self, bucket, query, completion: $0) }.get()
            if !page.rows.isEmpty { return true }
        }
        return false
    }

    /// In MinIO's place, a bucket that has no dialect ignores ACLs too, without being written to.
    func addingImpliedDialect(to state: TableState) -> TableState {
        guard let head = state.head, !head.container.isEmpty, head.storedItem(S3Item.dialect) == nil, isInMinIOsPlace
        else { return state }
        var state = state
        let item = BucketDialect.minioWithExactKeys.item
        state.head?.metadata.removeAll { $0.name == item.name }
        state.head?.metadata.append(TableHead.Item(name: item.name, value: item.value, timestamp: head.created))
        return state
    }
}
