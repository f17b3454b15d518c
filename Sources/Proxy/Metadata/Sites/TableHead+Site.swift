import S3Protocol
package import StorageWire

/// The items that a site link keeps in a bucket's head. See `Documentation/formats/site-link.md`.
extension S3Item {
    /// The same at both sites. It tells a bucket from a namesake.
    static let siteID = Array("s3-site-id".utf8)
    /// That changes are queued for the linked site.
    static let siteLink = Array("s3-site-link".utf8)
    /// The `ReplicaOrigin.id` of the bucket at the other site, once it is there. Changes are sent from then on.
    package static let sitePeer = Array("s3-site-peer".utf8)
    /// Days for which old versions stay, where the link has turned versioning on.
    package static let siteExpiry = Array("s3-site-expiry".utf8)
    /// See `SiteState.token`.
    static let siteToken = Array("s3-site-token".utf8)
    /// Changes when a site makes its copy of the bucket anew.
    static let siteCopy = Array("s3-site-copy".utf8)
    /// The link and the `siteCopy` for which all versions have been queued.
    static let siteCompared = Array("s3-site-compared".utf8)
    static let versioning = Array("X-Versions-Enabled".utf8)
}

extension TableHead {
    package var siteID: [UInt8]? { storedItem(S3Item.siteID) }

    /// Whether its changes are queued for the linked site.
    package var isLinked: Bool { storedItem(S3Item.siteLink) != nil }

    package static let needsVersioning = "The bucket is shared with a linked site, so its versioning stays on."

    /// A client's change of settings. Whoever turns versioning on wants to keep old versions.
    func checkingSiteLink(_ changes: [ObjectHead.Header]) throws(OperationError) -> [ObjectHead.Header] {
        guard let versioning = changes.last(where: { $0.name == S3Item.versioning }) else { return changes }
        guard versioning.value.equals("True") else {
            if isLinked { throw OperationError(.conflict, Self.needsVersioning) }
            return changes
        }
        return storedItem(S3Item.siteExpiry) == nil ? changes : changes + [.init(name: S3Item.siteExpiry, value: [])]
    }

    /// Where a site link sends its changes.
    var siteDestination: RemoteDestination? { isLinked ? RemoteDestination(linkedBucket: container) : nil }

    /// The owner's rules, and that of a site link.
    var appliedReplication: ReplicationRules? {
        siteDestination.map { ReplicationRules(replication, mirroringTo: $0) } ?? replication
    }

    /// The owner's rules, and the expiry of a site link unless the owner has a say about old versions.
    var appliedLifecycle: LifecycleRules? {
        guard let days = storedItem(S3Item.siteExpiry)?.decimal, storedItem(S3Item.lock) == nil,
            item(S3Item.lifecycle)?.contains("NoncurrentVersion".utf8) != true
        else { return lifecycle }
        let text =
            "<LifecycleConfiguration><Rule><ID>ringfort-site-link</ID><Filter/><Status>Enabled</Status>"
            + "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"
            + "<NoncurrentVersionExpiration><NoncurrentDays>\(days)</NoncurrentDays></NoncurrentVersionExpiration>"
            + "</Rule></LifecycleConfiguration>"
        guard var document = try? XMLElement.parse(Array(text.utf8)) else { return lifecycle }
        let own = lifecycle
        document.children += own?.document.children ?? []
        var rules = LifecycleRules(stored: document)
        rules.smallestMoved = own?.smallestMoved ?? 0
        return rules
    }

    /// Why a site link cannot turn versioning on.
    var obstacleToSiteLink: String? {
        if Versioning(self).isArchive { return "it keeps its versions in another container" }
        return storedItem(Self.syncTo) == nil || Versioning(self) == .kept
            ? nil : "it is the source of a container sync"
    }

    /// What a bucket lacks to be part of a site link.
    ///
    /// - Parameter id: for one that has none.
    func itemsForSiteLink(id: Timestamp, keepDays: Int) -> [ObjectHead.Header] {
        var items = [ObjectHead.Header(name: S3Item.siteLink, value: Array("1".utf8))]
        if siteID == nil { items.append(.init(name: S3Item.siteID, value: Array("\(id.rawValue)".utf8))) }
        guard Versioning(self) != .kept else { return items }
        items.append(.init(name: S3Item.versioning, value: Array("True".utf8)))
        // A suspended bucket has old versions that its owner has chosen to keep.
        guard storedItem(S3Item.versioning) == nil else { return items }
        return items + [.init(name: S3Item.siteExpiry, value: Array("\(keepDays)".utf8))]
    }
}
