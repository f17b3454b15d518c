import Access
import StorageWire

/// Decides what of a bucket can go to another account. Does no I/O.
struct TransferPlan {
    /// The items that the new bucket gets.
    private(set) var settings: [ObjectHead.Header] = []
    /// What would prevent the transfer, and what it leaves behind, in words.
    private(set) var obstacles: Set<String> = []
    private(set) var losses: Set<String> = []

    private let account, bucket: [UInt8]
    private let requiresEncryption: Bool
    private let now: Int64

    private static let maxObstacles = 20
    private static let kept =
        [
            S3Item.tags, S3Item.cors, S3Item.policy, S3Item.policyBindsOwner, S3Item.publicAccess, S3Item.ownership,
            S3Item.lifecycle, S3Item.smallObjectsStay, S3Item.lock, S3Item.encryption, S3Item.bucketKey,
            S3Item.blockedEncryption, S3Item.region, S3Item.website, S3Item.payer, S3Item.dialect,
            // A `Deny` that has held a lifecycle rule back goes on doing so.
            RuleKind.lifecycle.authorsItem, SnapshotSchedule.item,
            // A fork's inherited symlinks still name them.
            TableHead.ancestorsName,
        ] + ConversionItems.all
    /// They grant something to the old owner's people, or name its other buckets.
    private static let dropped: [[UInt8]: String] = [
        S3Item.accessControlList: "the bucket's ACL", S3Item.logging: "access logging",
        S3Item.notifications: "notifications", S3Item.inventory: "inventories",
        Array("X-Container-Read".utf8): "the Swift read ACL", Array("X-Container-Write".utf8): "the Swift write ACL",
        Array("X-Container-Meta-Temp-Url-Key".utf8): "the keys of temporary URLs",
        Array("X-Container-Meta-Temp-Url-Key-2".utf8): "the keys of temporary URLs",
        Array("X-Container-Sync-Key".utf8): "the key of container sync",
    ]

    /// - Parameter requiresEncryption: whether the new owner does.
    init(_ head: TableHead, requiresEncryption: Bool, now: Int64) {
        (account, bucket) = (head.account, head.container)
        self.requiresEncryption = requiresEncryption
        self.now = now
        for item in head.metadata where !item.value.isEmpty && item.name != TableHead.syncPointName {
            if let loss = Self.dropped[item.name] {
                losses.insert(loss)
            } else if item.name.starts(with: "X-".utf8) || Self.kept.contains(item.name) {
                settings.append(ObjectHead.Header(name: item.name, value: item.value))
            }
        }
        if head.storedItem(S3Item.replication) != nil { refuse("It is replicated: delete its replication rules.") }
        if head.storedItem(S3Item.siteLink) != nil { refuse("It is shared with a linked site: unlink that first.") }
        if head.storedItem(TableHead.syncTo) != nil { refuse("It is synced: remove X-Container-Sync-To.") }
        if head.snapshots.isUnreadable { refuse("Its list of snapshots is damaged: run `ringfort bucket repair`.") }
        if let until = head.snapshots.snapshots.compactMap(\.lockedUntil).max(), now < until {
            let date = String(decoding: SwiftTimestamp.s3(seconds: until), as: UTF8.self)
            refuse("It has a locked snapshot: wait until \(date), or fork the bucket and transfer the fork.")
        }
        if Versioning(head).isArchive { refuse("Its old versions are in another container.") }
        if case .named(let key)? = head.encryption, !Encryption.isOwnKey(key) {
            refuse("Its default encryption names a key of the old owner: change that.")
        }
        if let policy = head.item(S3Item.policy), namesOwner(policy) {
            refuse("Its policy names the old owner or one of its users: change or delete the policy.")
        }
        if ["_segments", "+segments"].contains(where: { bucket.reversed().starts(with: $0.utf8.reversed()) }) {
            refuse("It holds the segments of another container's large objects.")
        }
    }

    mutating func refuse(_ reason: String) {
        if obstacles.count < Self.maxObstacles { obstacles.insert(reason) }
    }

    /// Returns the head of an object's copy.
    ///
    /// - Parameter segments: those of a static large object.
    mutating func adopt(_ object: ObjectHead, segments: [SegmentObject], by owner: [UInt8]) -> ObjectHead {
        let (original, isKept) = (object.unlabeled, KeptName.isOne(object.object))
        var name =
            original.object.starts(with: [0, 0]) ? "a part" : String(decoding: original.clientName, as: UTF8.self)
        if isKept { name += " in a snapshot" }
        // A kept record has the lock that its original once had.
        if !isKept, object.isLocked(bypassing: false, now: now) { refuse("A version of \(name) is locked.") }
        if object.bodyLock?.keyID != nil { refuse("A key of the old owner encrypts \(name).") }
        let hasOwnBytes = object.size > 0 && !object.isStaticManifest
        if requiresEncryption, hasOwnBytes, object.bodyLock == nil {
            refuse("The new owner requires encryption, and \(name) has none.")
        }
        if segments.contains(where: { $0.container != bucket }) || leadsOutside(object) {
            refuse("Another container has the segments or the target of \(name).")
        }
        if object.item(S3Item.accessControlList) != nil { losses.insert("the ACLs of objects") }
        var copy = object
        copy.account = owner
        let stripped = [S3Item.accessControlList, S3Item.owner, S3Item.replication]
        copy.headers.removeAll { stripped.contains($0.name) }
        return copy
    }

    private func leadsOutside(_ object: ObjectHead) -> Bool {
        func isOutside(_ path: [UInt8]) -> Bool {
            !PercentEncoding.decoded(path).starts(with: bucket + [UInt8(ascii: "/")])
        }
        guard let link = object.meantLink else { return object.dynamicManifest.map(isOutside) ?? false }
        guard let other = link.account else { return isOutside(link.path) }
        return PercentEncoding.decoded(other) == account && !isOutside(link.path)
    }

    /// As `AUTH_photos`, or in an ARN also as `photos`.
    private func namesOwner(_ policy: [UInt8]) -> Bool {
        let words = policy.split { $0 == UInt8(ascii: "\"") || $0 == UInt8(ascii: ":") }
        let short = Array("iam::".utf8) + account.dropFirst(StorageAccount.resellerPrefix.count) + [UInt8(ascii: ":")]
        return words.contains { $0.elementsEqual(account) }
            || policy.indices.contains { policy[$0...].starts(with: short) }
    }
}
