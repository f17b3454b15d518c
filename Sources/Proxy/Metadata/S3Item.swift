package import StorageWire

/// What only the S3 API tells of buckets and objects. It lies among their other metadata, under names that no client can give: those begin with a capital letter.
package enum S3Item {
    package static let accessControlList = Array("s3-acl".utf8)
    package static let tags = Array("s3-tags".utf8)
    package static let checksum = Array("s3-checksum".utf8)
    package static let cors = Array("s3-cors".utf8)
    package static let policy = Array("s3-policy".utf8)
    /// Of a bucket: that its policy binds its owner also where it is about the policy itself.
    package static let policyBindsOwner = Array("s3-policy-binds-owner".utf8)
    package static let publicAccess = Array("s3-public-access".utf8)
    package static let ownership = Array("s3-ownership".utf8)
    /// Of a bucket: see `BucketDialect`.
    package static let dialect = Array("s3-dialect".utf8)
    package static let lifecycle = Array("s3-lifecycle".utf8)
    /// Of a bucket: that its lifecycle rules move no small objects.
    package static let smallObjectsStay = Array("s3-small-objects-stay".utf8)
    package static let lock = Array("s3-lock".utf8)
    package static let retention = Array("s3-retention".utf8)
    /// Of an object: its lock. Of a bucket: how new objects are encrypted.
    package static let encryption = Array("s3-encryption".utf8)
    /// Of a bucket: `BucketKeyEnabled`. It saves calls to a key service, and here there are none.
    package static let bucketKey = Array("s3-bucket-key".utf8)
    /// Of a bucket: `SSE-C` where it takes no objects that are encrypted with keys of clients, or `NONE`.
    package static let blockedEncryption = Array("s3-blocked-encryption".utf8)
    package static let legalHold = Array("s3-legal-hold".utf8)
    package static let logging = Array("s3-logging".utf8)
    /// Of a bucket: the region that it was made for, if one was named.
    package static let region = Array("s3-region".utf8)
    package static let defaultRegion: StaticString = "us-east-1"
    package static let website = Array("s3-website".utf8)
    package static let notifications = Array("s3-notifications".utf8)
    package static let inventory = Array("s3-inventory".utf8)
    /// Of a bucket: where its objects are copied to. Of an object: what has come of that.
    package static let replication = Array("s3-replication".utf8)
    /// Of a bucket: since when its rules have named each bucket at a remote.
    package static let replicationStarts = Array("s3-replication-starts".utf8)
    /// Of a version that another site has replicated here: which version it is a copy of.
    package static let replicaOrigin = Array("s3-replica-origin".utf8)
    /// Of such a version: the name of its original's SSE-KMS key, percent-encoded.
    package static let sourceKey = Array("s3-source-key".utf8)
    /// Of an imported object or delete marker: see `ReplicaDescription.importMark`.
    package static let importMark = Array("s3-import".utf8)
    /// Of an imported version or delete marker, and of its replicas: see `SourceVersion`.
    package static let sourceVersion = Array("s3-source-version".utf8)
    /// Of a bucket: see `ReplicationPeers`.
    static let replicationPeers = Array("s3-replication-peers".utf8)
    /// Of a version: see `ChangeTimes`.
    package static let changeTimes = Array("s3-changes".utf8)
    /// Of a version: see `ObjectHead.recordedPointer`.
    package static let pointer = Array("s3-pointer".utf8)
    /// Of a replica: the id of the delete marker above it that its sender has removed.
    static let removedMarker = Array("s3-removed-marker".utf8)
    /// Of a delete marker: when the object or pointer that it replaces was written, in decimal; 0 if the key had none.
    static let replaces = Array("s3-replaces".utf8)
    /// Of a key's pointer: that the arrival of a peer's version has set it, and not a client.
    static let arrival = Array("s3-arrival".utf8)
    /// Of a version: see `ObjectHead.keyExpiry`.
    package static let expiry = Array("s3-expiry".utf8)
    /// Of a bucket: who pays for requests, where that is not its owner.
    package static let payer = Array("s3-payer".utf8)
    /// When which inventory was written last.
    package static let inventoryDays = Array("s3-inventory-days".utf8)
    /// Of an object: where the website of its bucket sends browsers that want it.
    package static let redirect = Array("s3-redirect".utf8)
    /// Of an object, where that is not the owner of the bucket.
    package static let owner = Array("s3-owner".utf8)
    /// Of a part: the index of the storage policy that a transition has moved its bytes to, in decimal.
    static let movedPolicy = Array("s3-moved-policy".utf8)
    /// Of an upload in parts: the user who has begun it.
    package static let initiator = Array("s3-initiator".utf8)

    package static func isOne(_ name: [UInt8]) -> Bool { name.first == UInt8(ascii: "s") }
}

extension TableHead {
    package func item(_ name: [UInt8]) -> [UInt8]? { storedItem(name).flatMap { CompressedItem.value(ofStored: $0) } }
}

extension ObjectHead {
    package func item(_ name: [UInt8]) -> [UInt8]? { headers.first { $0.name == name }?.value }

    /// The same with another item; `nil` takes it away.
    package func with(_ name: [UInt8], _ value: [UInt8]?) -> ObjectHead {
        var head = self
        head.headers.removeAll { $0.name == name }
        if let value { head.headers.append(Header(name: name, value: value)) }
        return head
    }
}
