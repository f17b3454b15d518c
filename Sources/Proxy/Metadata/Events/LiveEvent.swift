import S3Protocol
import StorageWire

/// An event as listeners get it. Nodes exchange it, so a later release may only add optional members.
package struct LiveEvent: Codable, Equatable, Sendable {
    /// As MinIO names them.
    package enum Name: String, CaseIterable, Codable, Sendable {
        case put = "s3:ObjectCreated:Put"
        case post = "s3:ObjectCreated:Post"
        case copy = "s3:ObjectCreated:Copy"
        case upload = "s3:ObjectCreated:CompleteMultipartUpload"
        case tagging = "s3:ObjectCreated:PutTagging"
        case untagging = "s3:ObjectCreated:DeleteTagging"
        case retention = "s3:ObjectCreated:PutRetention"
        case legalHold = "s3:ObjectCreated:PutLegalHold"
        case deletion = "s3:ObjectRemoved:Delete"
        case deleteMarker = "s3:ObjectRemoved:DeleteMarkerCreated"
        /// Amazon's name. `mc mirror` takes any `deletion` for that of the current version, and deletes its copy.
        case versionExpiry = "s3:LifecycleExpiration:Delete"
        case get = "s3:ObjectAccessed:Get"
        case head = "s3:ObjectAccessed:Head"
        case bucketCreation = "s3:BucketCreated:*"
        case bucketRemoval = "s3:BucketRemoved:*"
    }

    package var name: Name
    package var account, bucket: String
    /// Empty for an event of the bucket itself.
    package var key: String
    package var time, sequencer: String
    package var size: Int?
    package var etag, version: String?
    /// See `ObjectMetadata.minioFields`.
    package var metadata: [String: String]?
    package var sender: Sender?

    /// Whose request has caused an event.
    package struct Sender: Codable, Equatable, Sendable {
        package var principal, address, requestID, userAgent: String
    }

    init(_ name: Name, account: [UInt8], bucket: [UInt8], key: [UInt8] = [], at time: Timestamp, date: ObjectDate) {
        self.name = name
        self.account = String(decoding: account, as: UTF8.self)
        self.bucket = String(decoding: bucket, as: UTF8.self)
        self.key = String(decoding: key, as: UTF8.self)
        self.time = String(decoding: EventFields.time(date.ticks), as: UTF8.self)
        sequencer = EventFields.sequencer(time)
    }

    /// About the bytes that it takes in a queue.
    var weight: Int {
        var bytes = 512 + key.utf8.count + (sender?.userAgent.utf8.count ?? 0)
        for (name, value) in metadata ?? [:] { bytes += 32 + name.utf8.count + value.utf8.count }
        return bytes
    }
}

/// The events that one listener wants.
package struct EventFilter: Codable, Equatable, Sendable {
    let account: [UInt8]
    /// `nil` for all buckets of the account.
    let bucket: [UInt8]?
    let prefix, suffix: [UInt8]
    /// The raw values of `LiveEvent.Name`.
    let names: [String]

    /// Events of a bucket itself have no key, and pass any prefix and suffix.
    func matches(_ name: LiveEvent.Name, bucket: some Sequence<UInt8>, key: some BidirectionalCollection<UInt8>) -> Bool
    {
        guard self.bucket?.elementsEqual(bucket) ?? true, names.contains(name.rawValue) else { return false }
        return key.isEmpty || key.starts(with: prefix) && key.reversed().starts(with: suffix.reversed())
    }

    func matches(_ event: LiveEvent) -> Bool {
        account.elementsEqual(event.account.utf8) && matches(event.name, bucket: event.bucket.utf8, key: event.key.utf8)
    }
}

extension ObjectMetadata {
    private static let standardFields: Set<String> = [
        "cache-control", "content-disposition", "content-encoding", "content-language", "expires",
    ]

    /// The content type and the user's metadata, under the names that they have in MinIO's events and listings.
    package var minioFields: [String: String] {
        let prefix = "x-object-meta-"
        var fields = ["content-type": String(decoding: StoredType(contentType).visible, as: UTF8.self)]
        for item in items {
            let name = String(decoding: item.name, as: UTF8.self).lowercased()
            let value = String(decoding: item.value, as: UTF8.self)
            if Self.standardFields.contains(name) { fields[name] = value }
            guard name.hasPrefix(prefix) else { continue }
            let words = name.dropFirst(prefix.count).split(separator: "-", omittingEmptySubsequences: false)
            let capitalized = words.map { (word: Substring) -> String in word.prefix(1).uppercased() + word.dropFirst()
            }
            fields["X-Amz-Meta-" + capitalized.joined(separator: "-")] = value
        }
        return fields
    }
}
