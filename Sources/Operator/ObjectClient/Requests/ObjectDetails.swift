import HTTPClient
package import JSON
import S3Protocol

/// All that an endpoint says about one version of an object.
package struct ObjectDetails {
    /// By their names in JSON output. What the object lacks is left out.
    package let fields: [JSONMember]

    /// Tags that these keys may not read are left out.
    package init(_ head: ObjectHead, _ client: S3Client) throws {
        let entry = head.entry
        let tags = try S3Failure.ignoring(403) { try client.tags(of: entry) }
        func header(_ name: String) -> String? { head.response.header(name) }
        let checksums = ChecksumAlgorithm.allCases.compactMap { algorithm in
            header(algorithm.header.description).map { JSONMember(algorithm.rawValue.lowercased(), .string($0)) }
        }
        let attributes = head.fileAttributes
        let all = JSONValue(omittingNil: [
            "bucket": entry.location.bucket, "key": entry.location.key.description, "size": entry.size,
            "modified": entry.modified?.description, "etag": entry.etag,
            "version_id": entry.versionID ?? header("x-amz-version-id"),
            "storage_class": header("x-amz-storage-class") ?? "STANDARD",
            "encryption": header("x-amz-server-side-encryption"),
            "kms_key": header("x-amz-server-side-encryption-aws-kms-key-id"),
            "lock_mode": header("x-amz-object-lock-mode"),
            "retain_until": header("x-amz-object-lock-retain-until-date"),
            "legal_hold": header("x-amz-object-lock-legal-hold"), "expiration": header("x-amz-expiration"),
            "replication": header("x-amz-replication-status"), "file_modified": attributes.modified?.description,
            "file_mode": attributes.permissions.map { String($0, radix: 8) },
            "checksums": JSONValue.object(checksums), "metadata": head.metadata,
            "tags": tags.map { JSONValue.object($0.map { JSONMember($0.key.text, .string($0.value.text)) }) },
        ])
        fields = all.members ?? []
    }
}
