package import HTTPServer

/// What a request asks for, as far as metrics and the access log distinguish. Making one allocates nothing.
package struct RequestOperation: Hashable {
    package enum Subject: UInt8 {
        case swiftAccount, swiftContainer, swiftObject, swiftAuth, swiftInfo, swiftOther
        case s3Service, s3Bucket, s3Object
        case healthcheck, metrics, report
    }

    let subject: Subject
    let method: HTTPMethod
    /// An S3 copy, or version 2 of an S3 listing.
    var isVariant = false
    /// The query parameter that selects an S3 subresource.
    var subresource: StaticString?

    package init(subject: Subject, method: HTTPMethod, isVariant: Bool = false, subresource: StaticString? = nil) {
        self.subject = subject
        self.method = method
        self.isVariant = isVariant
        self.subresource = subresource
    }

    package static func == (left: Self, right: Self) -> Bool { left.key == right.key && left.method == right.method }

    package func hash(into hasher: inout Hasher) { hasher.combine(key) }

    /// Subresources are literals from one table, so their addresses identify them.
    private var key: UInt {
        let address = subresource.map { UInt(bitPattern: $0.utf8Start) } ?? 0
        return address &<< 8 | UInt(subject.rawValue) << 1 | (isVariant ? 1 : 0)
    }

    var api: String {
        switch subject {
        case .swiftAccount, .swiftContainer, .swiftObject, .swiftAuth, .swiftInfo, .swiftOther: "swift"
        case .s3Service, .s3Bucket, .s3Object: "s3"
        case .healthcheck, .metrics, .report: "admin"
        }
    }

    /// For S3, the name in Amazon's API reference.
    var name: String {
        let name: String? =
            switch subject {
            case .swiftAccount: verb.map { $0 + "Account" }
            case .swiftContainer: verb.map { $0 + "Container" }
            case .swiftObject: verb.map { $0 + "Object" }
            case .swiftAuth: "Authenticate"
            case .swiftInfo: "Info"
            case .swiftOther: nil
            case .s3Service where subresource?.description == "events": "ListenNotification"
            case .s3Service where subresource?.description == "ringfort-usage": "GetAccountUsage"
            case .s3Service: method == .get ? "ListBuckets" : nil
            case .s3Bucket: bucketOperation
            case .s3Object: objectOperation
            case .healthcheck: "Healthcheck"
            case .metrics: "Metrics"
            case .report: "Recon"
            }
        return name ?? "Other"
    }

    private var verb: String? {
        let verbs: [HTTPMethod: String] = [
            .get: "Get", .head: "Head", .put: "Put", .post: "Post", .delete: "Delete", .copy: "Copy",
            .options: "Options",
        ]
        return verbs[method]
    }

    private var bucketOperation: String? {
        switch (method, subresource?.description) {
        case (.options, _): "Preflight"
        case (.get, nil): isVariant ? "ListObjectsV2" : "ListObjects"
        case (.head, nil): "HeadBucket"
        case (.put, nil): "CreateBucket"
        case (.delete, nil): "DeleteBucket"
        case (.post, nil): "PostObject"
        case (.post, "delete"): "DeleteObjects"
        case (.get, "versions"): "ListObjectVersions"
        case (.get, "uploads"): "ListMultipartUploads"
        case (.get, "events"): "ListenBucketNotification"
        case (.get, "ringfort-usage"): "GetBucketUsage"
        case (.get, "ringfort-storage-policy"): "GetBucketStoragePolicy"
        case (.put, "ringfort-storage-policy"): "PutBucketStoragePolicy"
        case (.get, "snapshots"): "ListBucketSnapshots"
        case (.put, "snapshots"): "CreateBucketSnapshot"
        case (.post, "snapshots"): "LockBucketSnapshot"
        case (.delete, "snapshots"): "DeleteBucketSnapshot"
        case (.get, "snapshot-diff"): "DiffBucketSnapshot"
        case (.post, "snapshot-restore"): "RestoreBucketSnapshot"
        case (.get, "snapshot-schedules"): "ListSnapshotSchedules"
        case (.put, "snapshot-schedules"): "CreateSnapshotSchedule"
        case (.post, "snapshot-schedules"): "UpdateSnapshotSchedule"
        case (.delete, "snapshot-schedules"): "DeleteSnapshotSchedule"
        default: operation(on: Self.bucketSubresources)
        }
    }

    private var objectOperation: String? {
        switch (method, subresource?.description) {
        case (.options, _): "Preflight"
        case (.get, nil): "GetObject"
        case (.head, nil): "HeadObject"
        case (.put, nil): isVariant ? "CopyObject" : "PutObject"
        case (.delete, nil): "DeleteObject"
        case (.post, "uploads"): "CreateMultipartUpload"
        case (.put, "uploadId"): isVariant ? "UploadPartCopy" : "UploadPart"
        case (.get, "uploadId"): "ListParts"
        case (.post, "uploadId"): "CompleteMultipartUpload"
        case (.post, "ringfort-replica"): "ReplicateAttributes"
        case (.delete, "ringfort-replica"): "ReplicateDelete"
        case (.delete, "uploadId"): "AbortMultipartUpload"
        default: operation(on: Self.objectSubresources)
        }
    }

    private func operation(on nouns: [String: String]) -> String? {
        guard [.get, .put, .delete].contains(method), let verb, let noun = nouns[subresource?.description ?? ""]
        else { return nil }
        return method == .delete && subresource?.description == "lifecycle" ? "DeleteBucketLifecycle" : verb + noun
    }

    private static let bucketSubresources = [
        "accelerate": "BucketAccelerateConfiguration", "acl": "BucketAcl", "cors": "BucketCors",
        "encryption": "BucketEncryption", "inventory": "BucketInventoryConfiguration",
        "lifecycle": "BucketLifecycleConfiguration", "location": "BucketLocation", "logging": "BucketLogging",
        "notification": "BucketNotificationConfiguration", "object-lock": "ObjectLockConfiguration",
        "ownershipControls": "BucketOwnershipControls", "policy": "BucketPolicy", "policyStatus": "BucketPolicyStatus",
        "publicAccessBlock": "PublicAccessBlock", "replication": "BucketReplication",
        "requestPayment": "BucketRequestPayment", "tagging": "BucketTagging", "versioning": "BucketVersioning",
        "website": "BucketWebsite",
    ]

    private static let objectSubresources = [
        "acl": "ObjectAcl", "attributes": "ObjectAttributes", "legal-hold": "ObjectLegalHold",
        "retention": "ObjectRetention", "tagging": "ObjectTagging",
    ]
}
