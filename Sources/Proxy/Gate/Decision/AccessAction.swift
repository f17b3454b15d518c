import Access
import S3Protocol

/// Something that a request may be allowed to do. This file lists all of them, for every API.
package struct AccessAction: Sendable {
    /// Who is allowed if no policy decides.
    enum Rule: Equatable {
        /// Whoever the Swift ACLs of the container or the account allow, and in the S3 API the bucket's ACL too.
        case acl(Authorization.Action)
        /// Of those, only who acts as the account's owner, or has that permission in the bucket's S3 ACL.
        case admin(Authorization.Action, or: AccessControlList.Permission? = nil)
        /// The account's owners, and who has that permission in the bucket's S3 ACL.
        case owner(or: AccessControlList.Permission? = nil)
        /// The account's owners, the object's, and who has that permission in the object's S3 ACL.
        case objectOwner(or: AccessControlList.Permission)
        /// For a snapshot: who acts as the account's owner, or has signed with one of the owner's link keys.
        case history
        /// For what comes with another action: whoever has not needed a policy for that one.
        case accompanying
        /// Only a `Deny` refuses it.
        case anyone
    }

    /// What it does to an object or a bucket. Limits, quotas and the denials for the Swift API depend on that.
    package enum Effect {
        case none, read, create, update, restore, delete
    }

    /// Its name in policies, without `s3:`; `nil` if they do not apply.
    private(set) var name: StaticString?
    /// Its name if the request names a version.
    private(set) var versionName: StaticString?
    private(set) var rule: Rule
    package private(set) var effect = Effect.none
    /// Whether the request's version id counts. Only owners have access to versions, unless a policy says otherwise.
    package private(set) var takesVersion = false
    /// Whether, in the S3 API, an object's own ACL can allow what the bucket's does not.
    private(set) var acceptsObjectACL = false
    /// Whether it is about some object of a bucket, though it names none.
    private(set) var isAboutAnyObject = false
    /// Whether only the requester's own policies count, because there is no bucket yet.
    private(set) var precedesBucket = false
    /// Whether the owner may do it in spite of a `Deny`. Otherwise nobody could repair a policy that locks all out.
    private(set) var repairsPolicy = false
    /// Whether a refusal can turn into a listing of some buckets; see `AccountPermit.isFiltered`.
    private(set) var acceptsFilter = false
    /// Whether its name begins with `ringfort:`. Only a user's own policy allows that, and only by this prefix.
    private(set) var isPrivileged = false
    /// Whether the bucket's policy does not bind those who may restore a snapshot. It may be an attacker's.
    private(set) var outlastsPolicy = false
    private(set) var alias: PolicyQuestion.Alias?
    private(set) var substitute: PolicyQuestion.Substitute?

    private init(_ name: StaticString?, _ rule: Rule, _ effect: Effect = .none) {
        self.name = name
        self.rule = rule
        self.effect = effect
    }

    /// Whether, on a bucket, it lists objects, versions or uploads.
    var showsKeys: Bool { effect == .read || name?.description.hasPrefix("ListBucket") == true }

    private func with(_ flag: WritableKeyPath<Self, Bool>) -> Self {
        var action = self
        action[keyPath: flag] = true
        return action
    }

    private func known(as alias: PolicyQuestion.Alias) -> Self {
        var action = self
        action.alias = alias
        return action
    }

    private func atMinIO(_ substitute: PolicyQuestion.Substitute) -> Self {
        var action = self
        action.substitute = substitute
        return action
    }

    private func versioned(as name: StaticString? = nil) -> Self {
        var action = with(\.takesVersion)
        action.versionName = name
        return action
    }

    private static func read(_ name: StaticString) -> Self { Self(name, .admin(.read)) }
    private static func write(_ name: StaticString) -> Self { Self(name, .acl(.write)) }
    private static func administer(_ name: StaticString) -> Self { Self(name, .admin(.write)) }
}

// MARK: - Accounts

extension AccessAction {
    package static let listBuckets = Self("ListAllMyBuckets", .acl(.read)).with(\.precedesBucket)
    package static let listAllOrUsableBuckets = listBuckets.with(\.acceptsFilter)
    /// Either one puts a bucket into that listing.
    static let seeBucket = [Self("ListBucket", .owner()), Self("GetBucketLocation", .owner())].map { (action: Self) in
        action.with(\.precedesBucket)
    }
    package static let listenToAll = read("ListenNotification").with(\.precedesBucket)
    package static let readAccount = Self(nil, .acl(.read))
    package static let updateAccount = Self(nil, .acl(.write), .update)
    package static let createAccount = Self(nil, .acl(.write), .create)
    package static let deleteAccount = Self(nil, .acl(.write), .delete)
    /// `OPTIONS` in the Swift API.
    static let options = Self(nil, .acl(.options))
}

// MARK: - Buckets

extension AccessAction {
    package static let createBucket = Self("CreateBucket", .acl(.write), .create).with(\.precedesBucket)
    package static let createBucketWithACL = Self("PutBucketAcl", .accompanying).with(\.precedesBucket)
    package static let createBucketWithLock = Self("PutBucketObjectLockConfiguration", .accompanying).with(
        \.precedesBucket)
    package static let deleteBucket = Self("DeleteBucket", .acl(.write), .delete)
    /// A POST in the Swift API. Each header counts as the S3 action that configures the same thing.
    package static let updateContainer = Self(nil, .acl(.write), .update)
    package static let listBucket = Self("ListBucket", .acl(.read), .read)
    package static let headBucket = listBucket.known(as: .headBucket)
    package static let listenToBucket = read("ListenBucketNotification")
    /// To get a bucket's events while listening to all buckets.
    static let listenAmongAll = read("ListenNotification")
    static let listenUnlessDenied = Self("ListenBucketNotification", .anyone).atMinIO(.listening)
    /// Events name keys, so a listener is bound by what denies their listing.
    static let listUnlessDenied = Self("ListBucket", .anyone).atMinIO(.listening)
    /// To list the segments of a dynamic large object in the S3 API. Policies apply to each segment.
    static let listSegments = Self(nil, .acl(.read), .read)
    /// To learn that a key does not exist, for a reader whom a policy or an object's ACL has let in.
    static let learnOfAbsence = Self("ListBucket", .owner(or: .read))
    /// To learn that a container exists, for a reader of its objects.
    package static let learnOfContainer = Self(nil, .acl(.read)).with(\.isAboutAnyObject)
    /// To send a list of keys to delete, where no policy could allow any of them.
    static let deleteAnyObject = Self(nil, .acl(.write)).with(\.isAboutAnyObject)
    package static let listVersions = read("ListBucketVersions")
    /// In the Swift API, whoever may list a container may list its versions.
    package static let listContainerVersions = Self("ListBucketVersions", .acl(.read), .read)
    package static let listUploads = Self("ListBucketMultipartUploads", .admin(.read, or: .read))
    package static let getBucketLocation = Self("GetBucketLocation", .acl(.read))
    package static let getBucketVersioning = Self("GetBucketVersioning", .acl(.read))
    package static let putBucketVersioning = write("PutBucketVersioning")
    package static let getBucketACL = Self("GetBucketAcl", .owner(or: .readACL))
    package static let putBucketACL = Self("PutBucketAcl", .owner(or: .writeACL))
    package static let getBucketPolicy = read("GetBucketPolicy").with(\.repairsPolicy)
    package static let putBucketPolicy = administer("PutBucketPolicy").with(\.repairsPolicy)
    package static let deleteBucketPolicy = administer("DeleteBucketPolicy").with(\.repairsPolicy)
    package static let getBucketPolicyStatus = read("GetBucketPolicyStatus")
    package static let getPublicAccessBlock = read("GetBucketPublicAccessBlock")
    package static let putPublicAccessBlock = administer("PutBucketPublicAccessBlock")
    package static let getOwnershipControls = read("GetBucketOwnershipControls")
    package static let putOwnershipControls = write("PutBucketOwnershipControls")
    package static let getBucketTagging = read("GetBucketTagging")
    package static let putBucketTagging = write("PutBucketTagging")
    package static let getBucketCORS = read("GetBucketCORS")
    package static let putBucketCORS = write("PutBucketCORS")
    package static let deleteBucketCORS = putBucketCORS.known(as: .deleteBucketCORS)
    package static let getLifecycle = read("GetLifecycleConfiguration")
    package static let putLifecycle = write("PutLifecycleConfiguration")
    package static let getObjectLock = read("GetBucketObjectLockConfiguration")
    package static let putObjectLock = write("PutBucketObjectLockConfiguration")
    package static let getEncryption = read("GetEncryptionConfiguration")
    package static let putEncryption = write("PutEncryptionConfiguration")
    package static let getLogging = read("GetBucketLogging")
    package static let putLogging = administer("PutBucketLogging")
    package static let getWebsite = read("GetBucketWebsite")
    package static let putWebsite = write("PutBucketWebsite")
    package static let deleteWebsite = write("DeleteBucketWebsite")
    package static let getNotifications = read("GetBucketNotification")
    package static let putNotifications = administer("PutBucketNotification")
    package static let getInventory = read("GetInventoryConfiguration")
    package static let putInventory = administer("PutInventoryConfiguration")
    package static let getRequestPayment = read("GetBucketRequestPayment")
    package static let putRequestPayment = administer("PutBucketRequestPayment")
    package static let getReplication = read("GetReplicationConfiguration")
    package static let putReplication = administer("PutReplicationConfiguration")
    /// To name a bucket of one's own account as the destination of a replication rule.
    package static let replicateInto = Self("PutObject", .anyone)
    /// A weaker storage policy endangers snapshots and locked versions too.
    package static let putStoragePolicy = privileged("PutStoragePolicy")
    package static let getAcceleration = read("GetAccelerateConfiguration")
}

// MARK: - Snapshots

extension AccessAction {
    package static let listSnapshots = listVersions.with(\.outlastsPolicy)
    package static let createSnapshot = administer("CreateBucketSnapshot")
    package static let lockSnapshot = privileged("LockSnapshot")
    package static let deleteSnapshot = privileged("DeleteSnapshot")
    package static let forkBucket = privileged("ForkBucket")
    /// `BucketPermit.snapshot(named:)` then applies a policy that is older than the snapshot.
    package static let restoreSnapshot = privileged("RestoreSnapshot", .restore).with(\.outlastsPolicy)
    static let restoreSnapshotUnderPolicy = privileged("RestoreSnapshot").with(\.repairsPolicy)
    // What a request to a snapshot needs besides its own action.
    static let readSnapshot = Self("GetObjectVersion", .history)
    static let listSnapshot = Self("ListBucketVersions", .history)

    private static func privileged(_ name: StaticString, _ effect: Effect = .none) -> Self {
        Self(name, .owner(), effect).with(\.isPrivileged)
    }
}

// MARK: - Objects

extension AccessAction {
    package static let getObject = Self("GetObject", .acl(.read), .read).versioned(as: "GetObjectVersion")
        .with(\.acceptsObjectACL)
    /// To read a segment of a large object, or the target of a symlink.
    package static let getLinkedObject = Self("GetObject", .acl(.read), .read)
    package static let getObjectAttributes = Self("GetObjectAttributes", .acl(.read), .read)
        .versioned(as: "GetObjectVersionAttributes")
    /// Also every step of a multipart upload up to its completion.
    package static let putObject = Self("PutObject", .acl(.write), .create)
    /// A POST in the Swift API.
    package static let updateObject = Self("PutObject", .acl(.write), .update)
    /// To make an old version the current one.
    package static let restoreVersion = Self("PutObject", .acl(.write), .restore).versioned()
    package static let deleteObject = Self("DeleteObject", .acl(.write), .delete).versioned(as: "DeleteObjectVersion")
    package static let listParts = Self("ListMultipartUploadParts", .acl(.write))
    package static let abortUpload = Self("AbortMultipartUpload", .acl(.write))
    package static let getObjectACL = Self("GetObjectAcl", .objectOwner(or: .readACL)).versioned(
        as: "GetObjectVersionAcl")
    package static let putObjectACL = Self("PutObjectAcl", .objectOwner(or: .writeACL)).versioned(
        as: "PutObjectVersionAcl")
    package static let getObjectTagging = Self("GetObjectTagging", .acl(.read)).versioned(as: "GetObjectVersionTagging")
    package static let putObjectTagging = Self("PutObjectTagging", .owner()).versioned(as: "PutObjectVersionTagging")
    package static let deleteObjectTagging = Self("DeleteObjectTagging", .owner()).versioned(
        as: "DeleteObjectVersionTagging")
    package static let getRetention = Self("GetObjectRetention", .acl(.read)).versioned()
    /// Whoever may only write cannot keep others from deleting what they have written.
    package static let putRetention = Self("PutObjectRetention", .owner()).versioned()
    package static let getLegalHold = Self("GetObjectLegalHold", .acl(.read)).versioned()
    package static let putLegalHold = Self("PutObjectLegalHold", .owner()).versioned()
    package static let bypassGovernance = Self("BypassGovernanceRetention", .owner())

    // What a new object may have besides its bytes.
    package static let createWithACL = Self("PutObjectAcl", .accompanying)
    package static let createWithTags = Self("PutObjectTagging", .accompanying).atMinIO(.upload)
    package static let createWithExpiry = Self("DeleteObject", .accompanying)

    // A replica is not replicated further, so the right to write objects is not enough to write one.
    package static let replicateObject = Self("ReplicateObject", .owner())
    package static let replicateDelete = Self("ReplicateDelete", .owner())
    // Each attribute of a replica needs the right that any client would need to change it.
    package static let replicateMetadata = Self("PutObject", .owner())
    package static let replicatePointer = Self("DeleteObject", .owner())
    package static let replicateTags = Self("PutObjectVersionTagging", .owner())
}
