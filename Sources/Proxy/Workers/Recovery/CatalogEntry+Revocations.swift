import Access
import JSON
import NIOCore
import S3Protocol
import StorageWire

/// What a later copy has revoked. That copy may be an intruder's, so the result gives only what both give.
extension CatalogEntry {
    private typealias Merge = (_ own: [UInt8]?, _ later: [UInt8]?) -> [UInt8]?

    /// Settings that open something, and whose values cannot be compared.
    private static let openings: [(name: String, title: String)] = [
        ("s3-website", "website"), ("X-Container-Meta-Web-Index", "website"),
        ("X-Container-Meta-Web-Listings", "website"), ("s3-cors", "CORS rules"),
        ("X-Container-Meta-Access-Control-Allow-Origin", "CORS rules"), ("X-Container-Sync-To", "container sync"),
        ("s3-notifications", "notifications"), ("s3-logging", "access logging"), ("s3-inventory", "inventories"),
    ]
    private static let closedPolicy = Array(
        #"{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:*","Resource":"*"}]}"#.utf8
    )

    /// Call it before `adopt`. Returns the titles of the settings that it has changed.
    ///
    /// - Parameter newest: `nil` if it has been deleted, and so gives nobody anything.
    package mutating func narrow(to newest: CatalogEntry?) -> [String] {
        let later = newest?.items ?? [:]
        var (result, titles) = (items, [String]())
        func set(_ name: [UInt8], _ title: String, to value: [UInt8]?) {
            guard value != result[name] else { return }
            result[name] = value
            if !titles.contains(title) { titles.append(title) }
        }
        func merge(_ name: [UInt8], _ title: String, by rule: Merge) {
            if result[name] != later[name] { set(name, title, to: rule(result[name], later[name])) }
        }
        let isBinding = [items, later].contains { $0[S3Item.policy] != nil && $0[S3Item.policyBindsOwner] != nil }
        var policy = items[S3Item.policy]
        if policy != later[S3Item.policy] { policy = commonPolicy(policy, later[S3Item.policy]) }
        if policy == Self.closedPolicy, policy != items[S3Item.policy] {
            set(S3Item.policy, "policy (which denies everything, as the two cannot be compared)", to: policy)
            result[S3Item.policyBindsOwner] = nil
        } else {
            set(S3Item.policy, "policy (only the Allow statements of both, and every Deny)", to: policy)
            if policy != nil, isBinding, result[S3Item.policyBindsOwner] == nil {
                set(S3Item.policyBindsOwner, "policy's hold on its owner", to: Array("True".utf8))
            }
        }
        merge(S3Item.accessControlList, "ACL", by: Self.commonGrants)
        for name in ["X-Container-Read", "X-Container-Write"] { merge(Array(name.utf8), "ACL", by: Self.commonReaders) }
        merge(Array("X-Account-Access-Control".utf8), "ACL", by: Self.commonAccountGrants)
        merge(S3Item.publicAccess, "public access block") { own, other in
            let both = PublicAccessBlock(stored: (own ?? []) + (other ?? []))
            return both == PublicAccessBlock(stored: own ?? []) ? own : both.stored
        }
        merge(S3Item.ownership, "object ownership") { own, other in
            let order: [ObjectOwnership] = [.bucketOwnerEnforced, .bucketOwnerPreferred]
            return order.map { Array($0.rawValue.utf8) }.first { $0 == own || $0 == other } ?? own
        }
        merge(S3Item.dialect, "dialect") { own, other in
            // The copy may have keys with a leading slash.
            let ignoresACLs = [own, other].map { $0.flatMap { BucketDialect($0) }?.ignoresACLs ?? false }
            return ignoresACLs == [false, true] ? BucketDialect.minioWithExactKeys.item.value : own
        }
        for (name, title) in Self.openings { merge(Array(name.utf8), title) { _, _ in nil } }
        merge(S3Item.replication, "replication (rules are disabled, but its replicas are read)") { own, _ in
            commonReplication(own, newest?.replication?.rules ?? [])
        }
        for slot in linkKeySlots {
            let isSync = slot.name == LinkKeySlot.sync.name
            let peers = linkKeySlots.filter { ($0.name == LinkKeySlot.sync.name) == isSync }
            guard let key = items[slot.name], !peers.contains(where: { later[$0.name] == key }) else { continue }
            set(slot.name, isSync ? "sync key" : "temp URL key", to: nil)
            result[slot.noteName] = nil
        }
        merge(S3Item.payer, "payer") { own, other in own ?? other }
        merge(S3Item.blockedEncryption, "block of SSE-C") { own, other in other == Array("SSE-C".utf8) ? other : own }
        if Self.strength(of: newest?.head.encryption) > Self.strength(of: head.encryption) {
            set(S3Item.encryption, "default encryption", to: later[S3Item.encryption])
            result[Self.encryptionStart] = later[Self.encryptionStart]
        }
        merge(S3Item.lock, "object lock", by: Self.stricterLock)
        if !hasLock, result[S3Item.lock] != nil { result[Self.versioning] = later[Self.versioning] }
        items = result
        return titles
    }

    /// Disables the rules that send more than the later ones. They stay, because they name the bucket's replicas.
    private func commonReplication(_ own: [UInt8]?, _ later: [ReplicationRules.Rule]) -> [UInt8]? {
        func isRevoked(_ rule: ReplicationRules.Rule) -> Bool {
            let same = later.filter { $0.isEnabled && $0.remote == rule.remote && $0.bucket == rule.bucket }
            let isCovered = same.contains { other in
                let hasTags = other.tags.allSatisfy { tag in rule.tags.contains { $0 == tag } }
                return hasTags && rule.prefix.starts(with: other.prefix)
                    && (other.copiesKMSObjects || !rule.copiesKMSObjects)
            }
            return rule.isEnabled && !isCovered
        }
        guard let rules = replication, rules.rules.contains(where: isRevoked) else { return own }
        var (document, single) = (rules.document, rules.document)
        for (index, element) in rules.document.children.enumerated() {
            single.children = rules.document.children.filter { !$0.has("Rule") } + [element]
            guard let status = element.children.firstIndex(where: { $0.has("Status") }),
                ReplicationRules(stored: single).rules.contains(where: isRevoked)
            else { continue }
            document.children[index].children[status].text = Array("Disabled".utf8)
        }
        return CompressedItem.stored(Array(document.written().readableBytesView))
    }

    private static func strength(of encryption: Encryption?) -> Int {
        guard let encryption else { return 0 }
        if case .store = encryption { return 1 }
        return 2
    }

    private func commonPolicy(_ own: [UInt8]?, _ later: [UInt8]?) -> [UInt8]? {
        for case let stored? in [own, later] {
            guard let policy = try? BucketPolicy(stored: stored, bucket: bucket), policy.problem == nil else {
                return Self.closedPolicy
            }
        }
        return switch CommonPolicy(own, later) {
        case .document(let text):
            text == own || (try? BucketPolicy(text, bucket: bucket)) != nil ? text : Self.closedPolicy
        case .empty: nil
        case .incomparable: Self.closedPolicy
        }
    }

    private static func commonGrants(_ own: [UInt8]?, _ later: [UInt8]?) -> [UInt8]? {
        guard let own, let later else { return nil }
        let (old, new) = (AccessControlList(stored: own).grants, AccessControlList(stored: later).grants)
        func covers(_ list: [AccessControlList.Grant], _ grant: AccessControlList.Grant) -> Bool {
            list.contains { $0 == grant || $0.grantee == grant.grantee && $0.permission == .fullControl }
        }
        let kept = old.filter { covers(new, $0) }
        guard kept != old else { return own }
        let common = kept + new.filter { covers(old, $0) && !covers(kept, $0) }
        return common.isEmpty ? nil : AccessControlList(common).stored
    }

    /// Of Swift's lists. The last referrer that matches decides, so the refused ones come last.
    private static func commonReaders(_ own: [UInt8]?, _ later: [UInt8]?) -> [UInt8]? {
        func isRefusal(_ entry: ArraySlice<UInt8>) -> Bool { entry.starts(with: ".r:-".utf8) }
        let comma = UInt8(ascii: ",")
        let (old, new) = ((own ?? []).split(separator: comma), (later ?? []).split(separator: comma))
        let grants = old.filter { !isRefusal($0) && new.contains($0) }
        let refusals = (old + new.filter { !old.contains($0) }).filter(isRefusal)
        return grants.isEmpty ? nil : Array((grants + refusals).joined(separator: [comma]))
    }

    private static func commonAccountGrants(_ own: [UInt8]?, _ later: [UInt8]?) -> [UInt8]? {
        guard let old = try? JSONValue(parsing: own ?? []), let new = try? JSONValue(parsing: later ?? []) else {
            return nil
        }
        var (members, allowed, hasLosses) = ([JSONMember](), [JSONValue](), false)
        for level in ["admin", "read-write", "read-only"] {
            allowed += new[level]?.array ?? []
            let users = old[level]?.array ?? []
            let kept = users.filter { allowed.contains($0) }
            if kept != users { hasLosses = true }
            if !kept.isEmpty { members.append(JSONMember(level, .array(kept))) }
        }
        guard hasLosses else { return own }
        return members.isEmpty ? nil : JSONValue.object(members).encoded
    }

    private static func stricterLock(_ own: [UInt8]?, _ later: [UInt8]?) -> [UInt8]? {
        guard let own, let later else { return own ?? later }
        let defaults = [own, later].compactMap { LockConfiguration(stored: $0).retention }
        var lock = LockConfiguration()
        lock.retention = defaults.max { $0.retention(from: 0).until < $1.retention(from: 0).until }
        if defaults.contains(where: { $0.mode == .compliance }) { lock.retention?.mode = .compliance }
        return lock.stored
    }
}
