import Access
package import S3Protocol
import StorageWire

/// The configuration that is stored with a bucket. Requests of both APIs and the background workers obey it.
extension TableHead {
    /// What the owner of the bucket lets others do; `policy` is how the objects are stored.
    package var bucketPolicy: BucketPolicy? {
        item(S3Item.policy).flatMap { try? BucketPolicy(stored: $0, bucket: container) }
    }

    package var publicAccess: PublicAccessBlock? { item(S3Item.publicAccess).map { PublicAccessBlock(stored: $0) } }

    /// The bucket's rules for pages of other sites.
    var corsRules: CORSRules? {
        item(S3Item.cors).flatMap { try? XMLElement.parse($0) }.flatMap { try? CORSRules($0) }
    }

    /// `nil` for a bucket that is no website.
    var website: WebsiteConfiguration? {
        item(S3Item.website).flatMap { try? XMLElement.parse($0) }.flatMap { try? WebsiteConfiguration($0) }
    }

    /// When objects of the bucket go by themselves.
    package var lifecycle: LifecycleRules? {
        var rules = item(S3Item.lifecycle).flatMap { try? XMLElement.parse($0) }.map { LifecycleRules(stored: $0) }
        if item(S3Item.smallObjectsStay) != nil { rules?.smallestMoved = 128 << 10 }
        return rules
    }

    /// `nil`: nothing is locked in the bucket.
    package var lock: LockConfiguration? { item(S3Item.lock).map { LockConfiguration(stored: $0) } }

    /// How new objects are encrypted if nobody says so.
    package var encryption: Encryption? {
        guard let words = item(S3Item.encryption)?.split(separator: 32).map({ Array($0) }), let method = words.first
        else { return nil }
        return try? Encryption(method: method, name: words.count > 1 ? ByteText.bytes(hex: words[1]) : nil)
    }

    /// Whether the bucket takes no new object that is encrypted so.
    package func blocks(_ encryption: Encryption?) -> Bool {
        guard case .customer? = encryption else { return false }
        return item(S3Item.blockedEncryption)?.equals("SSE-C") ?? false
    }

    package var logging: LoggingConfiguration? { item(S3Item.logging).flatMap { LoggingConfiguration(stored: $0) } }

    /// Who hears of what happens to objects of the bucket.
    package var notifications: NotificationRules? {
        item(S3Item.notifications).flatMap { try? XMLElement.parse($0) }.flatMap { try? NotificationRules($0) }
    }

    /// To which other buckets new objects are copied.
    package var replication: ReplicationRules? {
        item(S3Item.replication).flatMap { try? XMLElement.parse($0) }.map { ReplicationRules(stored: $0) }
    }

    /// The lists of its objects that the owner of the bucket wants.
    package var inventories: [InventoryConfiguration] {
        item(S3Item.inventory).map { InventoryConfiguration.all(stored: $0) } ?? []
    }

    package var ownership: ObjectOwnership? { item(S3Item.ownership).flatMap { ObjectOwnership($0) } }

    /// The list of a bucket or an object, as far as the bucket lets it count.
    package func counting(_ list: AccessControlList) -> AccessControlList {
        if ownership == .bucketOwnerEnforced || dialect.ignoresACLs { return .owned(by: account) }
        return publicAccess?.ignoresACLs ?? false ? list.withoutPublicGrants : list
    }

    /// Whether this bucket takes lists of another: that is its owner's too, or its policy says so.
    ///
    /// Source: Amazon S3 User Guide, "Granting permissions for Amazon S3 Inventory".
    package func takes(_ inventory: InventoryConfiguration, ofBucket bucket: [UInt8], account: [UInt8]) -> Bool {
        let place = inventory.place(ofBucket: bucket)
        return self.account == account
            || verdict(on: "s3.amazonaws.com", put: place, for: bucket, of: account) == .allowed
    }

    /// Whether this bucket takes the log of another: by its policy, or within its account by its access control list.
    ///
    /// Source: Amazon S3 User Guide, "Permissions for log delivery".
    package func takesLog(_ logging: LoggingConfiguration, ofBucket bucket: [UInt8], account source: [UInt8]) -> Bool {
        verdict(onLog: logging, ofBucket: bucket, account: source) == .allowed
    }

    func verdict(onLog logging: LoggingConfiguration, ofBucket bucket: [UInt8], account source: [UInt8])
        -> PolicyVerdict
    {
        // A grant to the group cannot name a source, so it would let every account write here.
        let stored = source == account ? item(S3Item.accessControlList) : nil
        let list = stored.map { counting(AccessControlList(stored: $0)) }
        let isGranted = list?.grants.contains { grant in
            grant.grantee == .logDelivery && (grant.permission == .write || grant.permission == .fullControl)
        }
        // A log has no connection and no headers, so a Deny that depends on them does not override the ACL.
        let verdict = verdict(
            on: "logging.s3.amazonaws.com", put: logging.prefix, for: bucket, of: source,
            ignoring: isGranted == true ? { PolicyDenials.describesRequest($0, false) } : nil)
        return verdict == .silent && isGranted == true ? .allowed : verdict
    }

    /// Whether the policy of this bucket lets a part of the store put objects there for another bucket.
    ///
    /// - Parameter name: of the object, or what it begins with.
    private func verdict(
        on service: String, put name: [UInt8], for bucket: [UInt8], of account: [UInt8],
        ignoring isIgnored: ((String) -> Bool)? = nil
    ) -> PolicyVerdict {
        var question = PolicyQuestion(
            action: "s3:PutObject", resource: container + [UInt8(ascii: "/")] + name,
            caller: PolicyCaller(service: service)
        ) { key in
            switch key {
            case "aws:sourcearn": [Array("arn:aws:s3:::".utf8) + bucket]
            case "aws:sourceaccount": [account]
            case "aws:resourceaccount", "s3:resourceaccount": [self.account]
            case "aws:principalisawsservice": [Array("true".utf8)]
            case "aws:principalservicename": [Array(service.utf8)]
            // Amazon's examples ask for it, and whoever owns a bucket owns what the store puts there.
            case "s3:x-amz-acl": [Array("bucket-owner-full-control".utf8)]
            default: nil
            }
        }
        question.ignoresKey = isIgnored
        return bucketPolicy?.judge(question) ?? .silent
    }
}

/// Whether access lists count in a bucket (`OwnershipControls`). Objects belong to the owner of the bucket, whoever wrote them.
package enum ObjectOwnership: String {
    case bucketOwnerEnforced = "BucketOwnerEnforced"
    case bucketOwnerPreferred = "BucketOwnerPreferred"
    case objectWriter = "ObjectWriter"

    package init?(_ text: [UInt8]) { self.init(rawValue: String(decoding: text, as: UTF8.self)) }
}

extension InventoryConfiguration {
    /// Bytes of a name behind `place`, at most.
    package static let longestName = 48

    /// What the names of all files of this inventory begin with: `lists/photos/daily/`.
    package func place(ofBucket source: [UInt8]) -> [UInt8] {
        let slash = [UInt8(ascii: "/")]
        let prefix = targetPrefix
        let start = prefix.isEmpty || prefix.last == slash[0] ? prefix : prefix + slash
        return start + source + slash + id + slash
    }
}
