package import Proxy
package import S3Protocol

extension ForeignDetails {
    /// What an import with these headers stores; see `Documentation/formats/replica.md`.
    package init(import headers: [MetadataItem], as id: VersionID, dialect: BucketDialect) throws(S3Error) {
        var metadata = try ObjectMetadata(s3: headers, dialect: dialect)
        let description = try ReplicaDescription(origin: Array("import/".utf8) + id.text + Array(" 2".utf8), headers)
        let items = [
            (S3Item.retention, description.retention?.stored), (S3Item.legalHold, description.legalHold),
            (S3Item.changeTimes, headers.value(of: "x-ringfort-changes")),
            (S3Item.sourceVersion, description.sourceVersion?.text), (S3Item.importMark, description.importMark),
        ]
        for case (let name, let value?) in items { metadata.items.set(MetadataItem(name: name, value: value)) }
        for algorithm in ChecksumAlgorithm.allCases {
            guard let checksum = headers.value(of: algorithm.header).flatMap({ Checksum(algorithm, base64: $0) }) else {
                continue
            }
            metadata.set(ObjectChecksum(checksum))
        }
        self.init(metadata)
        guard let method = headers.value(of: "x-amz-server-side-encryption") else { return }
        encryption = try Encryption(
            method: method, name: headers.value(of: "x-amz-server-side-encryption-aws-kms-key-id"))
    }
}
