import S3Protocol
import StorageWire

/// The versioning that a site link needs in a bucket, and the expiry of the old versions that come of it. No I/O.
package struct LinkedVersioning {
    private let head: TableHead

    init(_ head: TableHead) { self.head = head }

    package static let refusal = "The bucket is shared with a linked site, so its versioning stays on."

    /// A client's change of settings. Whoever turns versioning on, or has a rule for old versions, ends the link's expiry.
    ///
    /// It ends for good, because a conflict between the sites can drop the rule.
    func checking(_ changes: [ObjectHead.Header]) throws(OperationError) -> [ObjectHead.Header] {
        let isEnabled = changes.last { $0.name == S3Item.versioning }?.value.equals("True")
        if isEnabled == false, head.isLinked { throw OperationError(.conflict, Self.refusal) }
        guard head.storedItem(S3Item.siteExpiry) != nil else { return changes }
        let rules = changes.last { $0.name == S3Item.lifecycle }.flatMap { CompressedItem.value(ofStored: $0.value) }
        guard isEnabled == true || Self.coversOldVersions(rules) else { return changes }
        return changes + [.init(name: S3Item.siteExpiry, value: [])]
    }

    private static func coversOldVersions(_ lifecycle: [UInt8]?) -> Bool {
        lifecycle?.contains("NoncurrentVersion".utf8) == true
    }

    /// The owner's rules, and the expiry of a site link unless the owner has a say about old versions.
    var lifecycle: LifecycleRules? {
        guard let days = head.storedItem(S3Item.siteExpiry)?.decimal, head.storedItem(S3Item.lock) == nil,
            !Self.coversOldVersions(head.item(S3Item.lifecycle))
        else { return head.lifecycle }
        let text =
            "<LifecycleConfiguration><Rule><ID>ringfort-site-link</ID><Filter/><Status>Enabled</Status>"
            + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"
            + "<NoncurrentVersionExpiration><NoncurrentDays>\(days)</NoncurrentDays></NoncurrentVersionExpiration>"
            + "</Rule></LifecycleConfiguration>"
        guard var document = try? XMLElement.parse(Array(text.utf8)) else { return head.lifecycle }
        let own = head.lifecycle
        document.children += own?.document.children ?? []
        var rules = LifecycleRules(stored: document)
        rules.smallestMoved = own?.smallestMoved ?? 0
        return rules
    }

    /// Why a site link cannot turn versioning on.
    var obstacle: String? {
        if Versioning(head).isArchive { return "it keeps its versions in another container" }
        return head.storedItem(TableHead.syncTo) == nil || Versioning(head) == .kept
            ? nil : "it is the source of a container sync"
    }

    /// What a bucket lacks to be part of a site link.
    ///
    /// - Parameter id: for one that has none.
    func missingItems(id: Timestamp, keepDays: Int) -> [ObjectHead.Header] {
        var items = [ObjectHead.Header(name: S3Item.siteLink, value: Array("1".utf8))]
        if head.siteID == nil { items.append(.init(name: S3Item.siteID, value: Array("\(id.rawValue)".utf8))) }
        guard Versioning(head) != .kept else { return items }
        items.append(.init(name: S3Item.versioning, value: Array("True".utf8)))
        // A suspended bucket has old versions that its owner has chosen to keep.
        guard head.storedItem(S3Item.versioning) == nil, !Self.coversOldVersions(head.item(S3Item.lifecycle)) else {
            return items
        }
        return items + [.init(name: S3Item.siteExpiry, value: Array("\(keepDays)".utf8))]
    }
}
