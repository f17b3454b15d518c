import HTTPServer
import Proxy

/// The whole S3 API. The gate admits a route's action before its handler runs.
extension S3Route {
    static let serviceRoutes: [S3Route] = [
        S3Route(.get, nil, .account(.listBuckets, S3Buckets.list), inputs: .listing)
    ]

    static let bucketRoutes: [S3Route] = [
        S3Route(.get, nil, .bucket(.listBucket, S3Listings.listObjects), inputs: .listing),
        S3Route(.head, nil, .bucket(.listBucket, S3Buckets.head)),
        S3Route(.put, nil, .newBucket(.createBucket, S3Buckets.create)),
        S3Route(.delete, nil, .bucket(.deleteBucket, S3Buckets.delete)),
        S3Route(.post, nil, .pending(S3FormUpload.post), isForm: true),
        S3Route(.post, "delete", .pending(S3Deletes.deleteObjects)),
        S3Route(.get, "versions", .bucket(.listVersions, S3Listings.listVersions)),
        S3Route(.get, "uploads", .bucket(.listUploads, S3Uploads.list)),
        S3Route(.get, "location", .bucket(.getBucketLocation, S3Buckets.getLocation)),
        S3Route(.get, "accelerate", .bucket(.getAcceleration, S3Buckets.getAcceleration)),
        S3Route(.get, "versioning", .bucket(.getBucketVersioning, S3Versioning.get)),
        S3Route(.put, "versioning", .bucket(.putBucketVersioning, S3Versioning.put)),
        S3Route(.get, "acl", .bucket(.getBucketACL, S3ACLs.getOfBucket)),
        S3Route(.put, "acl", .bucket(.putBucketACL, S3ACLs.putOfBucket)),
        S3Route(.get, "tagging", .bucket(.getBucketTagging, S3Tagging.getOfBucket)),
        S3Route(.put, "tagging", .bucket(.putBucketTagging, S3Tagging.putOfBucket)),
        S3Route(.delete, "tagging", .bucket(.putBucketTagging, S3Tagging.deleteOfBucket)),
        S3Route(.get, "cors", .bucket(.getBucketCORS, S3CORS.get)),
        S3Route(.put, "cors", .bucket(.putBucketCORS, S3CORS.put)),
        S3Route(.delete, "cors", .bucket(.putBucketCORS, S3CORS.delete)),
        S3Route(.get, "policy", .bucket(.getBucketPolicy, S3Policies.get)),
        S3Route(.put, "policy", .bucket(.putBucketPolicy, S3Policies.put)),
        S3Route(.delete, "policy", .bucket(.deleteBucketPolicy, S3Policies.delete)),
        S3Route(.get, "policyStatus", .bucket(.getBucketPolicyStatus, S3Policies.getStatus)),
        S3Route(.get, "publicAccessBlock", .bucket(.getPublicAccessBlock, S3PublicAccess.get)),
        S3Route(.put, "publicAccessBlock", .bucket(.putPublicAccessBlock, S3PublicAccess.put)),
        S3Route(.delete, "publicAccessBlock", .bucket(.putPublicAccessBlock, S3PublicAccess.delete)),
        S3Route(.get, "ownershipControls", .bucket(.getOwnershipControls, S3Ownership.get)),
        S3Route(.put, "ownershipControls", .bucket(.putOwnershipControls, S3Ownership.put)),
        S3Route(.delete, "ownershipControls", .bucket(.putOwnershipControls, S3Ownership.delete)),
        S3Route(.get, "lifecycle", .bucket(.getLifecycle, S3Lifecycle.get)),
        S3Route(.put, "lifecycle", .bucket(.putLifecycle, S3Lifecycle.put)),
        S3Route(.delete, "lifecycle", .bucket(.putLifecycle, S3Lifecycle.delete)),
        S3Route(.get, "object-lock", .bucket(.getObjectLock, S3ObjectLock.getConfiguration)),
        S3Route(.put, "object-lock", .bucket(.putObjectLock, S3ObjectLock.putConfiguration)),
        S3Route(.get, "encryption", .bucket(.getEncryption, S3Encryption.get)),
        S3Route(.put, "encryption", .bucket(.putEncryption, S3Encryption.put)),
        S3Route(.delete, "encryption", .bucket(.putEncryption, S3Encryption.delete)),
        S3Route(.get, "logging", .bucket(.getLogging, S3Logging.get)),
        S3Route(.put, "logging", .bucket(.putLogging, S3Logging.put)),
        S3Route(.get, "website", .bucket(.getWebsite, S3Website.get)),
        S3Route(.put, "website", .bucket(.putWebsite, S3Website.put)),
        S3Route(.delete, "website", .bucket(.deleteWebsite, S3Website.delete)),
        S3Route(.get, "notification", .bucket(.getNotifications, S3Notifications.get)),
        S3Route(.put, "notification", .bucket(.putNotifications, S3Notifications.put)),
        S3Route(.get, "inventory", .bucket(.getInventory, S3Inventory.get)),
        S3Route(.put, "inventory", .bucket(.putInventory, S3Inventory.put)),
        S3Route(.delete, "inventory", .bucket(.putInventory, S3Inventory.delete)),
        S3Route(.get, "requestPayment", .bucket(.getRequestPayment, S3RequestPayment.get)),
        S3Route(.put, "requestPayment", .bucket(.putRequestPayment, S3RequestPayment.put)),
        S3Route(.get, "replication", .bucket(.getReplication, S3Replication.get)),
        S3Route(.put, "replication", .bucket(.putReplication, S3Replication.put)),
        S3Route(.delete, "replication", .bucket(.putReplication, S3Replication.delete)),
    ]

    static let objectRoutes: [S3Route] = [
        S3Route(.get, nil, .object(.getObject, S3ObjectRead.get), inputs: .read),
        S3Route(.put, nil, .object(.putObject, S3ObjectWrite.put), inputs: .upload, replica: .withBody),
        S3Route(.head, nil, .object(.getObject, S3ObjectRead.get), inputs: .read),
        S3Route(.delete, nil, .object(.deleteObject, S3Deletes.deleteObject), inputs: .deletion),
        S3Route(.put, nil, .object(.putObject, S3Copy.copyObject), inputs: .copy, isCopy: true),
        S3Route(.post, "uploads", .object(.putObject, S3Uploads.create), replica: .withBody),
        S3Route(.put, "uploadId", .object(.putObject, S3Parts.put), replica: .withBody),
        S3Route(.put, "uploadId", .object(.putObject, S3Copy.copyPart), isCopy: true),
        S3Route(.get, "uploadId", .object(.listParts, S3Parts.list)),
        S3Route(.post, "uploadId", .object(.putObject, S3UploadCompletion.complete), replica: .withoutBody),
        S3Route(.delete, "uploadId", .object(.abortUpload, S3Uploads.abort)),
        S3Route(.get, "attributes", .object(.getObjectAttributes, S3ObjectAttributes.get)),
        S3Route(.get, "acl", .object(.getObjectACL, S3ACLs.getOfObject)),
        S3Route(.put, "acl", .object(.putObjectACL, S3ACLs.putOfObject)),
        S3Route(.get, "tagging", .object(.getObjectTagging, S3Tagging.getOfObject)),
        S3Route(.put, "tagging", .pending(S3Tagging.putOfObject)),
        S3Route(.delete, "tagging", .object(.deleteObjectTagging, S3Tagging.deleteOfObject)),
        S3Route(.get, "retention", .object(.getRetention, S3ObjectLock.getRetention)),
        S3Route(.put, "retention", .pending(S3ObjectLock.putRetention)),
        S3Route(.get, "legal-hold", .object(.getLegalHold, S3ObjectLock.getLegalHold)),
        S3Route(.put, "legal-hold", .pending(S3ObjectLock.putLegalHold)),
        S3Route(.post, "ringfort-replica", .object(.replicateObject, S3Replicas.change), replica: .withoutBody),
        S3Route(.delete, "ringfort-replica", .object(.deleteObject, S3Replicas.change), replica: .withoutBody),
    ]

    /// For a bucket or an object, whatever the query.
    static let preflight = S3Route(.options, nil, .pending(S3CORS.preflight))
}
