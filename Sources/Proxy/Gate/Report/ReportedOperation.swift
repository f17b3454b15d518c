import StorageWire

/// A request that `AccessReport` asks the gate about.
struct ReportedOperation {
    enum Subject {
        case account, bucket, object
        /// A version by its id, and the one called `null`, for which ACLs count differently.
        case version, nullVersion
    }

    let right: AccessReport.Right
    let name: String
    let action: AccessAction
    let subject: Subject
    let apis: [API]
    /// Whether it is what people mean by the right.
    private(set) var isUsual = false

    private init(
        _ right: AccessReport.Right, _ name: String, _ action: AccessAction, _ subject: Subject, _ apis: [API] = [.s3],
        isUsual: Bool = false
    ) {
        self.right = right
        self.name = name
        self.action = action
        self.subject = subject
        self.apis = apis
        self.isUsual = isUsual
    }

    var isAboutKeys: Bool { subject != .account && subject != .bucket }

    /// Whether a temporary URL or container sync can ask for it. A listing is that of a static website.
    var isSignable: Bool { isUsual && [.list, .read, .write, .delete].contains(right) }

    var version: VersionChoice? {
        switch subject {
        case .account, .bucket, .object: nil
        case .version: .version(VersionID(Timestamp(ticks: 1)))
        case .nullVersion: .unversioned
        }
    }

    /// Also what sends names or objects elsewhere, and what has them deleted later.
    static let all: [Self] = [
        Self(.list, "ListBucket", .listBucket, .bucket, [.s3, .swift], isUsual: true),
        Self(.list, "ListBucketVersions", .listVersions, .bucket),
        Self(.list, "ListBucketVersions", .listContainerVersions, .bucket, [.swift]),
        Self(.list, "ListBucketMultipartUploads", .listUploads, .bucket),
        Self(.list, "ListenBucketNotification", .listenToBucket, .bucket),
        Self(.list, "ListenNotification", .listenAmongAll, .bucket),
        Self(.list, "PutBucketNotification", .putNotifications, .bucket),
        Self(.list, "PutBucketLogging", .putLogging, .bucket),
        Self(.list, "PutInventoryConfiguration", .putInventory, .bucket),

        Self(.read, "GetObject", .getObject, .object, [.s3, .swift], isUsual: true),
        Self(.read, "GetObjectVersion", .getObject, .version, [.s3, .swift]),
        Self(.read, "GetNullVersion", .getObject, .nullVersion),
        Self(.read, "GetObjectAttributes", .getObjectAttributes, .object),
        Self(.read, "GetObjectTagging", .getObjectTagging, .object),
        Self(.read, "PutReplicationConfiguration", .putReplication, .bucket),
        Self(.read, "ForkBucket", .forkBucket, .bucket),

        Self(.write, "PutObject", .putObject, .object, [.s3, .swift], isUsual: true),
        Self(.write, "AbortMultipartUpload", .abortUpload, .object),
        Self(.write, "PutObjectTagging", .putObjectTagging, .object),
        Self(.write, "PutObjectRetention", .putRetention, .object),
        Self(.write, "PutObjectLegalHold", .putLegalHold, .object),
        Self(.write, "PutBucketVersioning", .putBucketVersioning, .bucket),
        Self(.write, "RestoreSnapshot", .restoreSnapshot, .bucket),

        Self(.delete, "DeleteObject", .deleteObject, .object, [.s3, .swift], isUsual: true),
        Self(.delete, "DeleteBucket", .deleteBucket, .bucket, [.s3, .swift]),

        Self(.destroyVersions, "DeleteObjectVersion", .deleteObject, .version, [.s3, .swift], isUsual: true),
        Self(.destroyVersions, "DeleteNullVersion", .deleteObject, .nullVersion, [.swift]),
        Self(.destroyVersions, "BypassGovernanceRetention", .bypassGovernance, .object),
        Self(.destroyVersions, "PutLifecycleConfiguration", .putLifecycle, .bucket),
        Self(.destroyVersions, "DeleteSnapshot", .deleteSnapshot, .bucket),

        Self(.changeAccess, "PutBucketPolicy", .putBucketPolicy, .bucket, isUsual: true),
        Self(.changeAccess, "DeleteBucketPolicy", .deleteBucketPolicy, .bucket),
        Self(.changeAccess, "PutBucketAcl", .putBucketACL, .bucket),
        Self(.changeAccess, "PutObjectAcl", .putObjectACL, .object),
        Self(.changeAccess, "PutObjectVersionAcl", .putObjectACL, .version),
        Self(.changeAccess, "PutBucketPublicAccessBlock", .putPublicAccessBlock, .bucket),
        Self(.changeAccess, "PutBucketOwnershipControls", .putOwnershipControls, .bucket),
        Self(.changeAccess, "PostContainer", .updateContainer, .bucket, [.swift], isUsual: true),
        Self(.changeAccess, "PostAccount", .updateAccount, .account, [.swift], isUsual: true),
    ]
}
