import S3Protocol
import StorageWire

/// What a fork gets of its parent's settings: what restricts, and what its records need. It gets nothing that grants.
enum ForkSettings {
    /// A longer line of forks forgets its oldest buckets.
    private static let maxAncestors = 32
    private static let inherited =
        [
            S3Item.publicAccess, S3Item.encryption, S3Item.bucketKey, S3Item.blockedEncryption, S3Item.dialect,
            S3Item.payer, ConversionItems.policy,
        ] + ["X-Versions-Enabled", "X-Container-Meta-Audit-Objects"].map { Array($0.utf8) }

    static func items(of parent: TableHead, fork: [UInt8]) throws(OperationError) -> [ObjectHead.Header] {
        let ancestors = ([parent.container] + parent.ancestors).prefix(maxAncestors).joined(separator: "/".utf8)
        var items = [
            ObjectHead.Header(name: TableHead.ancestorsName, value: Array(ancestors)),
            // The inherited objects have their ACLs, which must not count.
            ObjectHead.Header(name: S3Item.ownership, value: Array(ObjectOwnership.bucketOwnerEnforced.rawValue.utf8)),
        ]
        var names = inherited
        if let policy = try denials(of: parent, fork: fork) {
            items.append(ObjectHead.Header(name: S3Item.policy, value: policy))
            names.append(S3Item.policyBindsOwner)
        }
        return items + names.compactMap { name in parent.storedItem(name).map { .init(name: name, value: $0) } }
    }

    private static func denials(of parent: TableHead, fork: [UInt8]) throws(OperationError) -> [UInt8]? {
        guard parent.storedItem(S3Item.policy) != nil, parent.bucketPolicy?.hasDenials != false else { return nil }
        guard let text = parent.item(S3Item.policy).flatMap({ BucketPolicy.denials(in: $0, movedTo: fork) }),
            let stored = CompressedItem.stored(text)
        else { throw OperationError(.conflict, "The Deny statements of the bucket's policy can't be given to a fork.") }
        return stored
    }
}

extension TableHead {
    /// For `PolicyQuestion.formerNames`: whoever may not read a bucket may not read its forks either.
    func formerNames(for action: String) -> [[UInt8]] {
        action.hasPrefix("GetObject") || action.hasPrefix("ListBucket") ? ancestors : []
    }
}
