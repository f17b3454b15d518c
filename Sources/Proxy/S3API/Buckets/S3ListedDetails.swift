import Access
import Proxy
import S3Protocol
import StorageWire

/// What MinIO's `metadata=true` adds to a listing: each object's metadata and tags, for those who may read them.
///
/// Listings do not store these, so each object is read as by a HEAD, with the same rights, limits and audit records.
struct S3ListedDetails {
    private static let concurrentReads = 16

    /// By the name of the row.
    private var details: [[UInt8]: (metadata: [String: String], tags: [UInt8]?)] = [:]

    static func areWanted(by request: ProxyRequest) -> Bool {
        // Such a signature does not cover the parameter, so whoever has the URL of a listing may have added it.
        if let signature = request.requester.signature, !signature.isVersion4, signature.isPresigned { return false }
        return request.s3.parameters.value(of: "metadata")?.equals("true") ?? false
    }

    /// - Parameter rows: their names, and which version each is; `nil` for the current one.
    mutating func read(_ rows: [(name: [UInt8], version: VersionChoice?)], _ bucket: BucketPermit) async throws {
        let request = bucket.request
        // Reading an object notes its version for the response.
        defer { request.versionID = nil }
        var found = details
        try await request.forEach(rows.count, width: Self.concurrentReads) { index in
            try request.checkConnected()
            let (row, version) = rows[index]
            let key = VersionName.decode(row)?.object ?? row
            let name = ObjectName(account: bucket.account, container: bucket.facts?.address ?? bucket.name, object: key)
            do {
                bucket.renewMatchBudget()
                let permit = try await request.gate.permit(.getObject, on: name, version: version)
                let object = try await permit.readObject()
                var tags = object.item(S3Item.tags)
                if tags != nil,
                    try await !request.gate.allows(.getObjectTagging, in: permit.bucket, key: key, version: version)
                {
                    tags = nil
                }
                found[row] = (Self.metadata(of: object), tags)
            } catch let error as OperationError
                where error.cause == nil && [.forbidden, .unauthenticated, .notFound].contains(error.kind)
            {
                await request.yield()
            } catch let error as S3Error where error.code == .noSuchVersion {
                // It has been deleted since it was listed.
            }
        }
        details = found
    }

    func add(_ row: TableRow, to xml: inout XMLWriter) {
        guard !details.isEmpty, let (metadata, tags) = details[row.name] else { return }
        xml.add("UserMetadata") { xml in
            for (name, value) in metadata.sorted(by: { $0.key < $1.key }) { xml.add(name, value.utf8) }
        }
        if let tags { xml.add("UserTags", tags) }
    }

    /// Leaves out what XML cannot carry. The names become those of elements.
    private static func metadata(of object: ObjectHead) -> [String: String] {
        // Reading the metadata of such an object takes its key.
        if case .customer? = object.bodyLock?.method { return [:] }
        let items = object.headers.map { MetadataItem(name: $0.name, value: $0.value) }
        return ObjectMetadata(contentType: object.contentType, items: items).minioFields.filter { name, value in
            name.utf8.allSatisfy { ASCII.isLetter($0) || ASCII.isDigit($0) || "-_.".utf8.contains($0) }
                && value.unicodeScalars.allSatisfy { $0.value >= 32 && !$0.properties.isNoncharacterCodePoint }
        }
    }
}
