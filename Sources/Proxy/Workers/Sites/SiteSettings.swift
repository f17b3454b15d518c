import Access
import NIOCore
import S3Protocol
import StorageWire

/// Which settings of a bucket or an account two linked sites share, and what wins when both have changed one. No I/O.
enum SiteSettings {
    /// Of the items whose names begin with `s3-`. A test fails for one that is in neither list.
    static let shared = Set<[UInt8]>([
        S3Item.accessControlList, S3Item.tags, S3Item.cors, S3Item.policy, S3Item.policyBindsOwner, S3Item.publicAccess,
        S3Item.ownership, S3Item.dialect, S3Item.lifecycle, S3Item.smallObjectsStay, S3Item.lock, S3Item.encryption,
        S3Item.bucketKey, S3Item.blockedEncryption, S3Item.logging, S3Item.region, S3Item.website,
        S3Item.notifications, S3Item.payer, RuleKind.lifecycle.authorsItem, RuleKind.logging.authorsItem,
        S3Item.siteExpiry, S3Item.siteCopy,
        // Whoever may not read a bucket may not read its forks, at either site.
        TableHead.ancestorsName,
    ])
    /// All other items of the Swift API are shared. The link keeps versioning on at each site, and a sync is one store's.
    private static let ownPrefixes = ["X-Versions-", "X-History-", "X-Container-Sync-", "X-Container-Sysmeta-"]

    static func isShared(_ name: [UInt8]) -> Bool {
        guard name.starts(with: "X-".utf8) else { return shared.contains(name) }
        return !ownPrefixes.contains { name.starts(with: $0.utf8) }
    }

    private static func field(_ name: [UInt8]) -> String {
        String(decoding: PercentEncoding.encoded(name), as: UTF8.self)
    }

    private static func slots(of head: TableHead) -> [LinkKeySlot] {
        head.container.isEmpty ? LinkKeySlot.ofAccount : LinkKeySlot.ofContainer
    }

    // MARK: Reading

    /// - Parameters:
    ///   - isPresent: whether the table exists, and is the bucket that is meant.
    ///   - now: in seconds since 1970.
    static func state(of head: TableHead?, isPresent: Bool, _ users: UserDirectory, now: UInt64) -> SiteState {
        var state = SiteState(nil)
        guard let head else { return state }
        // The deletion of an account is never passed on. A bucket that forks still use is only retired.
        if !head.container.isEmpty { state.stamp = Int(clamping: (head.isRetired ? head.put : head.deleted).ticks) }
        state.isCertain = true
        state.isOrdered = false
        state.time = Int(clamping: head.lastSettingsChange.ticks)
        guard isPresent else { return state }
        var fields: SiteFields = [:]
        for item in head.metadata where !item.value.isEmpty && isShared(item.name) {
            fields[field(item.name)] = item.value
        }
        // Each site encrypts link keys for itself. One that has been revoked counts as removed.
        for slot in slots(of: head) {
            let link = slot.read(in: head, users).map { (key: $0.key, check: users.check($0, now: now)) }
            fields[field(slot.name)] = link.flatMap { key, check in
                check.isValid ? Array(check.chain.makers.joined(separator: " ").utf8) + [10] + key : nil
            }
        }
        state.fields = fields
        // Clients' changes are dated after the link's last write.
        let written = head.metadata.first { $0.name == S3Item.siteToken }?.timestamp ?? .never
        state.edits = head.metadata.filter { $0.timestamp > written && isShared($0.name) }
            .map { SiteEdit(field: field($0.name), time: Int(clamping: $0.timestamp.ticks)) }
        state.token = head.storedItem(S3Item.siteToken).map { String(decoding: $0, as: UTF8.self) }
        return state
    }

    /// Of the shared items as they are stored.
    static func digest(of head: TableHead) -> [UInt8] {
        let items = head.metadata.filter { !$0.value.isEmpty && isShared($0.name) }
        let sorted = items.sorted { $0.name.lexicographicallyPrecedes($1.name) }
        return Array("\(SiteRecord.digest(sorted.flatMap { [$0.name, $0.value] }))".utf8)
    }

    // MARK: Writing

    private static func linkKey(in value: [UInt8], of head: TableHead) -> (link: LinkKey, maker: CredentialChain) {
        let makers = value.prefix { $0 != 10 }
        let key = Array(value.dropFirst(makers.count + 1))
        return (LinkKey(key, account: head.account, container: head.container), CredentialChain(text: makers))
    }

    /// Leaves out a link key whose maker this site lacks, because nothing here could revoke it.
    static func fit(_ given: SiteFields, into head: TableHead, _ users: UserDirectory, now: UInt64) -> SiteFit {
        var (fields, problem) = (given.filter { isShared(PercentEncoding.decoded($0.key.utf8)) }, String?.none)
        for slot in slots(of: head) {
            guard let value = fields[field(slot.name)], let holder = linkKey(in: value, of: head).maker.holder,
                CredentialChain.Prefix.user.rest(of: holder) == nil,
                users.users(now: now, { $0[Array(holder.utf8)] == nil })
            else { continue }
            fields[field(slot.name)] = nil
            problem = "its temporary URL key was set by \(holder), whom this site lacks"
        }
        return (fields, problem)
    }

    /// The items that make the write in one change.
    static func items(
        of write: SiteWrite, over state: SiteState, in head: TableHead, _ users: UserDirectory, now: UInt64
    )
        throws -> [ObjectHead.Header]
    {
        let (fields, present) = (write.fields ?? [:], state.fields ?? [:])
        var items = [ObjectHead.Header(name: S3Item.siteToken, value: Array((write.token ?? "").utf8))]
        for key in write.changed.union(fields.keys).union(present.keys).sorted() {
            let (name, isSame) = (PercentEncoding.decoded(key.utf8), fields[key] == present[key])
            // An earlier attempt may have left another value on a minority of the replicas.
            guard isShared(name), !isSame || write.changed.contains(key) && state.fields != nil else { continue }
            guard let slot = slots(of: head).first(where: { $0.name == name }) else {
                items.append(.init(name: name, value: fields[key] ?? []))
                continue
            }
            // A new note would forget the revocations since the old one.
            guard !isSame || fields[key] == nil else { continue }
            let found = fields[key].map { linkKey(in: $0, of: head) }
            items.append(.init(name: name, value: try found.map { try users.encrypted($0.link) } ?? []))
            let note = found.map { users.note(for: $0.link, madeBy: $0.maker, namesMaker: true, now: now) }
            items.append(.init(name: slot.noteName, value: note ?? []))
        }
        return items
    }

    // MARK: Conflicts

    /// The `SiteRecord.Resolver` of settings. Where neither value permits or destroys less, the later one wins.
    static func stricter(of bucket: [UInt8], _ field: String, _ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]? {
        let name = PercentEncoding.decoded(field.utf8)
        let text = String(decoding: name, as: UTF8.self)
        if name == S3Item.lifecycle { return commonRules(later, earlier) }
        if LinkKeySlot.all.contains(where: { $0.name == name }) { return earlier == nil ? nil : later }
        if name == S3Item.siteExpiry {
            return later?.decimal.flatMap { days in earlier?.decimal.map { Array("\(max(days, $0))".utf8) } }
        }
        if text.contains("-Quota-") || text.contains("-Limit") {
            return [later, earlier].compactMap { $0 }.min { $0.decimal ?? .max < $1.decimal ?? .max }
        }
        if text.hasSuffix("-Audit-Objects") { return earlier?.isTrueValue == true ? earlier : later }
        if [S3Item.policyBindsOwner, S3Item.logging, TableHead.ancestorsName].contains(name)
            || text.hasSuffix("-authors")
        {
            return later ?? earlier
        }
        func entry(_ value: [UInt8]?) -> CatalogEntry {
            let item = TableHead.Item(name: name, value: value ?? [], timestamp: .never)
            return CatalogEntry(
                TableHead(account: [], container: bucket, policy: 0, created: .never, put: .never, metadata: [item]))
        }
        var result = entry(later)
        _ = result.narrow(to: entry(earlier))
        return result.items[name]
    }

    /// A rule that only one site has may delete what the other means to keep.
    private static func commonRules(_ later: [UInt8]?, _ earlier: [UInt8]?) -> [UInt8]? {
        func read(_ stored: [UInt8]?) -> XMLElement? {
            stored.flatMap { CompressedItem.value(ofStored: $0) }.flatMap { try? XMLElement.parse($0) }
        }
        guard var document = read(later), let other = read(earlier)?.children.map({ $0.written() }) else { return nil }
        document.children.removeAll { !other.contains($0.written()) }
        return document.children.isEmpty ? nil : CompressedItem.stored(Array(document.written().readableBytesView))
    }
}
