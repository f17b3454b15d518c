package import JSON

/// What a bucket's `.metadata.bin` holds.
package struct BucketSettings: Sendable {
    /// In seconds since 1970.
    package private(set) var created: Int?
    /// Each as XML or JSON, by the name of its subresource in S3, such as `lifecycle`, or by `quota`.
    package private(set) var documents: [String: [UInt8]] = [:]

    private static let fields = [
        "PolicyConfigJSON": "policy", "NotificationConfigXML": "notification", "LifecycleConfigXML": "lifecycle",
        "ObjectLockConfigXML": "object-lock", "VersioningConfigXML": "versioning", "EncryptionConfigXML": "encryption",
        "TaggingConfigXML": "tagging", "QuotaConfigJSON": "quota", "ReplicationConfigXML": "replication",
    ]

    init() {}

    init(parsing file: [UInt8]) throws(VolumeError) {
        guard file.starts(with: [1, 0, 1, 0]) else { throw VolumeError("its format is not known") }
        var range = 4..<file.count
        let record = try MessagePack(file, &range)
        guard record["Name"] != nil else { throw VolumeError("it names no bucket") }
        record.forEachMember { name, value in
            guard let setting = Self.fields[name.text], let bytes = value.bytes, !bytes.isEmpty else { return }
            documents[setting] = Array(bytes)
        }
        // An extension of type 5: eight bytes of seconds, and four of nanoseconds.
        if let time = record["Created"]?.bytes, time.count == 13, time.first == 5 {
            let seconds = time.dropFirst().prefix(8).reduce(0) { $0 << 8 | Int($1) }
            created = 0..<(1 << 36) ~= seconds ? seconds : nil
        }
        // The older way to say that object lock is on.
        guard record["LockEnabled"]?.integer == 1 else { return }
        let lock = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"
        let versioning = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        documents.merge(["object-lock": Array(lock.utf8), "versioning": Array(versioning.utf8)]) { own, _ in own }
    }
}

extension MinIOVolume {
    private static let maxSystemFileBytes = 64 << 20

    /// The root user's name, if the environment has it. The drives do not.
    package var rootUser: String? { secrets.rootUser }

    package func settings(of bucket: String) throws(VolumeError) -> BucketSettings {
        let path = "buckets/\(bucket)/.metadata.bin"
        guard let file = try systemFile(path) else { return BucketSettings() }
        do { return try BucketSettings(parsing: file) } catch { throw Self.unreadable(path, error.description) }
    }

    /// What `mc admin config set` has stored: the values of each target of each subsystem. The default target is `_`.
    package func configuration() throws(VolumeError) -> [String: [String: [String: String]]] {
        var subsystems: [String: [String: [String: String]]] = [:]
        guard case .object(let members)? = try systemDocument("config/config.json") else { return [:] }
        for subsystem in members {
            guard case .object(let targets) = subsystem.value else { continue }
            for target in targets {
                for pair in target.value.array ?? [] {
                    guard let key = pair["key"]?.string, let value = pair["value"]?.string, !value.isEmpty else {
                        continue
                    }
                    subsystems[subsystem.name, default: [:]][target.name, default: [:]][key] = value
                }
            }
        }
        return subsystems
    }

    /// One stored value, such as `standard` of `storage_class`.
    package func configuration(_ subsystem: String, _ key: String) throws(VolumeError) -> String? {
        try configuration()[subsystem]?["_"]?[key]
    }

    /// Parses a JSON file below `.minio.sys`; `nil` if there is none.
    package func systemDocument(_ path: String) throws(VolumeError) -> JSONValue? {
        guard let file = try systemFile(path) else { return nil }
        return try secrets.document(file, at: path)
    }

    /// MinIO keeps its own files as the objects of a bucket.
    package func systemFile(_ path: String) throws(VolumeError) -> [UInt8]? {
        guard let stored = find(Array(path.utf8), in: Self.systemBucket) else { return nil }
        if let failure = stored.failure { throw Self.unreadable(path, failure) }
        guard let version = stored.versions.first, !version.isDeleteMarker else { return nil }
        guard version.size <= Self.maxSystemFileBytes else { throw Self.unreadable(path, "it is too large") }
        do { return try version.read(0..<version.size) } catch { throw Self.unreadable(path, error.description) }
    }

    private static func unreadable(_ path: String, _ reason: String) -> VolumeError {
        VolumeError("MinIO's \(path) cannot be read: \(reason)")
    }
}
