internal import Access

/// What policies can allow or deny in Amazon's S3, whether it is here or not.
///
/// Source: Service Authorization Reference, "Actions defined by Amazon S3".
enum S3Actions {
    /// There is a `Get…` and a `Put…` of each.
    private static let settings = [
        "AccelerateConfiguration", "AccountPublicAccessBlock", "AnalyticsConfiguration", "BucketAbac", "BucketAcl",
        "BucketCORS", "BucketLogging", "BucketNotification", "BucketObjectLockConfiguration",
        "BucketOwnershipControls", "BucketPolicy", "BucketPublicAccessBlock", "BucketRequestPayment", "BucketTagging",
        "BucketVersioning", "BucketWebsite", "EncryptionConfiguration", "IntelligentTieringConfiguration",
        "InventoryConfiguration", "LifecycleConfiguration", "MetricsConfiguration", "Object", "ObjectAcl",
        "ObjectLegalHold", "ObjectRetention", "ObjectTagging", "ObjectVersionAcl", "ObjectVersionTagging",
        "ReplicationConfiguration",
    ]
    private static let others = [
        "AbortMultipartUpload", "AllowVendedLogDeliveryForResource", "BypassGovernanceRetention", "CreateBucket",
        "DeleteBucket", "DeleteBucketPolicy", "DeleteBucketWebsite", "DeleteObject", "DeleteObjectTagging",
        "DescribeJob", "CreateBucketSnapshot",
        "DeleteObjectVersion", "DeleteObjectVersionTagging", "GetBucketLocation", "GetBucketPolicyStatus",
        "GetDataAccess", "GetObjectAttributes", "GetObjectTorrent", "GetObjectVersion", "GetObjectVersionAttributes",
        "GetObjectVersionForReplication", "GetObjectVersionTorrent", "InitiateReplication", "ListAllMyBuckets",
        "ListBucket", "ListBucketMultipartUploads", "ListBucketVersions", "ListMultipartUploadParts",
        "ListTagsForResource", "ObjectOwnerOverrideToBucketOwner", "PauseReplication", "ReplicateDelete",
        "ReplicateObject", "ReplicateTags", "RestoreObject", "TagResource", "UntagResource", "UpdateObjectEncryption",
    ]
    /// Only MinIO has these. No request here needs one of the second row, so those grant nothing.
    private static let ofMinIO = [
        "DeleteBucketCors", "HeadBucket", "ListenBucketNotification", "ListenNotification",
        "ForceDeleteBucket", "GetBucketQOS", "PutBucketQOS", "PutObjectFanOut", "ResetBucketReplicationState",
    ]
    private static let names = Set<[UInt8]>(
        (settings.flatMap { (name: String) in ["Get" + name, "Put" + name] } + others + ofMinIO).map {
            Array("s3:\($0)".utf8).lowercased
        })

    /// Of these there is nothing here, so that a slip in one of their many actions does no harm.
    private static let absentSubjects = [
        "accessgrant", "accesspoint", "annotation", "bucketmetadata", "job", "storagelens",
    ]

    /// Whether a pattern, in lower case, stands for any of them.
    static func hasAny(like pattern: [UInt8]) -> Bool {
        let (compiled, budget) = (Wildcards(pattern), MatchBudget())
        return compiled.literal.map { names.contains($0) } ?? names.contains { compiled.matches($0, budget) }
            || absentSubjects.contains { Wildcards.match("s3:*\($0)*".utf8, pattern) }
    }
}
