import Access
import HTTPServer
import S3Protocol

/// What a request of the S3 API wants done: decided by its method, what it names, and the query parameters that name a part of that.
struct S3Operation {
    /// What a request needs before it runs.
    enum Entry {
        /// A signature: it is about all buckets of its sender.
        case home
        /// A signature: the bucket may not be there yet.
        case newBucket
        /// The right to do that with the bucket.
        case bucket(Authorization.Action)
        /// The right to do that with objects of the bucket.
        case object(Authorization.Action)
        /// That the account is the sender's, or that a policy lets him in: who may only write has no say in it.
        case owner
        /// A bucket that is there: the request looks at rights itself.
        case open
    }

    var handler: GatewayRequest.Type
    var entry: Entry
    /// What policies of buckets call it (`s3:GetObject`); `nil`: they are not asked, or the request asks them itself.
    var action: StaticString?

    init(_ handler: GatewayRequest.Type, _ entry: Entry, _ action: StaticString? = nil) {
        self.handler = handler
        self.entry = entry
        self.action = action
    }

    /// What it is to `S3Inputs`.
    var kind: S3Inputs.Operations {
        if handler == S3ObjectGet.self { return .read }
        if handler == S3ObjectPut.self { return .upload }
        if handler == S3ObjectCopy.self { return .copy }
        if handler == S3ObjectDelete.self { return .deletion }
        return handler == S3ObjectList.self || handler == S3BucketList.self ? .listing : .other
    }

    /// The part that a request is about; `nil`: bucket or object as a whole.
    static func part(_ parameters: QueryParameters) -> StaticString? {
        parameters.isEmpty ? nil : S3Inputs.subresources.first { parameters.contains($0) }
    }

    /// - Throws: `NotImplemented` for what there is not, `MethodNotAllowed`.
    static func find(_ head: RequestHead, _ address: S3Address, _ parameters: QueryParameters) throws(S3Error)
        -> S3Operation
    {
        let part = part(parameters)
        if part == nil, !parameters.isEmpty, let name = unknownPart(head, parameters) {
            throw S3Error(.notImplemented, details: [S3Error.Detail("Parameter", name)])
        }
        let found: S3Operation?
        if head.method == .options, address.bucket != nil { return S3Operation(S3Preflight.self, .open) }
        if address.bucket == nil {
            found = head.method == .get && part == nil ? S3Operation(S3BucketList.self, .home, "ListAllMyBuckets") : nil
        } else if address.key == nil {
            found = bucket(head, part)
        } else {
            found = object(head, part, parameters)
        }
        guard let found else {
            if let part { throw S3Error(.notImplemented, details: [S3Error.Detail("Parameter", "\(part)".utf8)]) }
            throw S3Error(.methodNotAllowed)
        }
        return found
    }

    /// A part that a request wants to change, and that we have not heard of: it would change the object itself instead. Reads may have anything there,
    /// as who wants to get round a cache puts it.
    private static func unknownPart(_ head: RequestHead, _ parameters: QueryParameters) -> ArraySlice<UInt8>? {
        guard [.put, .post, .delete].contains(head.method) else { return nil }
        let isCopy = head.method == .put && head.first("x-amz-copy-source") != nil
        return parameters.names.first {
            !$0.isEmpty && !$0.equals("versionId") && !$0.hasPrefixIgnoringCase("x-amz-")
                && !(isCopy && $0.equals(S3StoredVersion.parameter))
        }
    }

    private static func bucket(_ head: RequestHead, _ part: StaticString?) -> S3Operation? {
        let part = part.map { "\($0)" }
        return switch (head.method, part) {
        case (.get, nil): S3Operation(S3ObjectList.self, .bucket(.read), "ListBucket")
        case (.head, nil): S3Operation(S3BucketHead.self, .bucket(.read), "ListBucket")
        case (.put, nil): S3Operation(S3BucketPut.self, .newBucket, "CreateBucket")
        case (.delete, nil): S3Operation(S3BucketDelete.self, .bucket(.write), "DeleteBucket")
        case (.get, "location"): S3Operation(S3BucketLocation.self, .bucket(.read), "GetBucketLocation")
        case (.get, "versioning"): S3Operation(S3VersioningGet.self, .bucket(.read), "GetBucketVersioning")
        case (.put, "versioning"): S3Operation(S3VersioningPut.self, .bucket(.write), "PutBucketVersioning")
        case (.get, "versions"): S3Operation(S3VersionList.self, .bucket(.read), "ListBucketVersions")
        case (.get, "uploads"): S3Operation(S3UploadList.self, .bucket(.read), "ListBucketMultipartUploads")
        case (.post, nil): S3Operation(S3FormPost.self, .open)
        case (.post, "delete"): S3Operation(S3ObjectsDelete.self, .open)
        case (.get, "acl"): S3Operation(S3BucketACL.self, .open, "GetBucketAcl")
        case (.put, "acl"): S3Operation(S3BucketACLPut.self, .open, "PutBucketAcl")
        case (.get, "tagging"): S3Operation(S3BucketTags.self, .bucket(.read), "GetBucketTagging")
        case (.put, "tagging"): S3Operation(S3BucketTagsPut.self, .bucket(.write), "PutBucketTagging")
        case (.delete, "tagging"): S3Operation(S3BucketTagsDelete.self, .bucket(.write), "PutBucketTagging")
        case (.get, "cors"): S3Operation(S3CORSGet.self, .bucket(.read), "GetBucketCORS")
        case (.put, "cors"): S3Operation(S3CORSPut.self, .bucket(.write), "PutBucketCORS")
        case (.delete, "cors"): S3Operation(S3CORSDelete.self, .bucket(.write), "PutBucketCORS")
        case (.get, "policy"): S3Operation(S3PolicyGet.self, .bucket(.read), "GetBucketPolicy")
        case (.put, "policy"): S3Operation(S3PolicyPut.self, .bucket(.write), "PutBucketPolicy")
        case (.delete, "policy"): S3Operation(S3PolicyDelete.self, .bucket(.write), "DeleteBucketPolicy")
        case (.get, "policyStatus"): S3Operation(S3PolicyStatus.self, .bucket(.read), "GetBucketPolicyStatus")
        case (.get, "publicAccessBlock"):
            S3Operation(S3PublicAccessGet.self, .bucket(.read), "GetBucketPublicAccessBlock")
        case (.put, "publicAccessBlock"):
            S3Operation(S3PublicAccessPut.self, .bucket(.write), "PutBucketPublicAccessBlock")
        case (.delete, "publicAccessBlock"):
            S3Operation(S3PublicAccessDelete.self, .bucket(.write), "PutBucketPublicAccessBlock")
        case (.get, "ownershipControls"):
            S3Operation(S3OwnershipGet.self, .bucket(.read), "GetBucketOwnershipControls")
        case (.put, "ownershipControls"):
            S3Operation(S3OwnershipPut.self, .bucket(.write), "PutBucketOwnershipControls")
        case (.delete, "ownershipControls"):
            S3Operation(S3OwnershipDelete.self, .bucket(.write), "PutBucketOwnershipControls")
        case (.get, "lifecycle"): S3Operation(S3LifecycleGet.self, .bucket(.read), "GetLifecycleConfiguration")
        case (.put, "lifecycle"): S3Operation(S3LifecyclePut.self, .bucket(.write), "PutLifecycleConfiguration")
        case (.delete, "lifecycle"): S3Operation(S3LifecycleDelete.self, .bucket(.write), "PutLifecycleConfiguration")
        case (.get, "object-lock"): S3Operation(S3LockGet.self, .bucket(.read), "GetBucketObjectLockConfiguration")
        case (.put, "object-lock"): S3Operation(S3LockPut.self, .bucket(.write), "PutBucketObjectLockConfiguration")
        case (.get, "encryption"): S3Operation(S3EncryptionGet.self, .bucket(.read), "GetEncryptionConfiguration")
        case (.put, "encryption"): S3Operation(S3EncryptionPut.self, .bucket(.write), "PutEncryptionConfiguration")
        case (.delete, "encryption"):
            S3Operation(S3EncryptionDelete.self, .bucket(.write), "PutEncryptionConfiguration")
        case (.get, "logging"): S3Operation(S3LoggingGet.self, .bucket(.read), "GetBucketLogging")
        case (.put, "logging"): S3Operation(S3LoggingPut.self, .bucket(.write), "PutBucketLogging")
        case (.get, "website"): S3Operation(S3WebsiteGet.self, .bucket(.read), "GetBucketWebsite")
        case (.put, "website"): S3Operation(S3WebsitePut.self, .bucket(.write), "PutBucketWebsite")
        case (.delete, "website"): S3Operation(S3WebsiteDelete.self, .bucket(.write), "DeleteBucketWebsite")
        case (.get, "notification"): S3Operation(S3NotificationsGet.self, .bucket(.read), "GetBucketNotification")
        case (.put, "notification"): S3Operation(S3NotificationsPut.self, .bucket(.write), "PutBucketNotification")
        case (.get, "inventory"): S3Operation(S3InventoryGet.self, .bucket(.read), "GetInventoryConfiguration")
        case (.put, "inventory"): S3Operation(S3InventoryPut.self, .bucket(.write), "PutInventoryConfiguration")
        case (.delete, "inventory"): S3Operation(S3InventoryDelete.self, .bucket(.write), "PutInventoryConfiguration")
        case (.get, "requestPayment"): S3Operation(S3PayerGet.self, .bucket(.read), "GetBucketRequestPayment")
        case (.put, "requestPayment"): S3Operation(S3PayerPut.self, .bucket(.write), "PutBucketRequestPayment")
        case (.get, "replication"): S3Operation(S3ReplicationGet.self, .bucket(.read), "GetReplicationConfiguration")
        case (.put, "replication"): S3Operation(S3ReplicationPut.self, .bucket(.write), "PutReplicationConfiguration")
        case (.delete, "replication"):
            S3Operation(S3ReplicationDelete.self, .bucket(.write), "PutReplicationConfiguration")
        case (.get, "accelerate"):
            S3Operation(S3AccelerationGet.self, .bucket(.read), "GetAccelerateConfiguration")
        default: nil
        }
    }

    private static func object(
        _ head: RequestHead, _ part: StaticString?, _ parameters: QueryParameters
    ) -> S3Operation? {
        let isCopy = head.method == .put && head.first("x-amz-copy-source") != nil
        return switch (head.method, part.map { "\($0)" }) {
        case (.get, nil), (.head, nil): S3Operation(S3ObjectGet.self, .object(.read), "GetObject")
        case (.put, nil): S3Operation(isCopy ? S3ObjectCopy.self : S3ObjectPut.self, .object(.write), "PutObject")
        case (.delete, nil): S3Operation(S3ObjectDelete.self, .object(.write), "DeleteObject")
        case (.post, "uploads"): S3Operation(S3UploadCreate.self, .object(.write), "PutObject")
        case (.put, "uploadId"): S3Operation(isCopy ? S3PartCopy.self : S3PartPut.self, .object(.write), "PutObject")
        case (.get, "uploadId"): S3Operation(S3PartList.self, .object(.write), "ListMultipartUploadParts")
        case (.post, "uploadId"): S3Operation(S3UploadComplete.self, .object(.write), "PutObject")
        case (.delete, "uploadId"): S3Operation(S3UploadAbort.self, .object(.write), "AbortMultipartUpload")
        case (.get, "attributes"): S3Operation(S3ObjectAttributes.self, .object(.read), "GetObjectAttributes")
        case (.get, "acl"): S3Operation(S3ObjectACL.self, .open, "GetObjectAcl")
        case (.put, "acl"): S3Operation(S3ObjectACLPut.self, .open, "PutObjectAcl")
        case (.get, "tagging"): S3Operation(S3ObjectTags.self, .object(.read), "GetObjectTagging")
        case (.put, "tagging"): S3Operation(S3ObjectTagsPut.self, .open)
        case (.delete, "tagging"): S3Operation(S3ObjectTagsDelete.self, .owner, "DeleteObjectTagging")
        case (.get, "retention"): S3Operation(S3RetentionGet.self, .object(.read), "GetObjectRetention")
        case (.put, "retention"): S3Operation(S3RetentionPut.self, .open)
        case (.get, "legal-hold"): S3Operation(S3LegalHoldGet.self, .object(.read), "GetObjectLegalHold")
        case (.put, "legal-hold"): S3Operation(S3LegalHoldPut.self, .open)
        case (.post, "ringfort-replica"): S3Operation(S3ReplicaChange.self, .open)
        case (.delete, "ringfort-replica"): S3Operation(S3ReplicaChange.self, .object(.write), "DeleteObject")
        default: nil
        }
    }
}
