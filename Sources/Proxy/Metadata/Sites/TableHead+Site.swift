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
    /// `SiteSettings.digest` of the settings that the other site has. Objects are sent only under those.
    static let siteSent = Array("s3-site-sent".utf8)
    /// Changes when a site makes its copy of the bucket anew.
    static let siteCopy = Array("s3-site-copy".utf8)
    /// The link and the `siteCopy` for which all versions have been queued.
    static let siteCompared = Array("s3-site-compared".utf8)
    static let versioning = Array("X-Versions-Enabled".utf8)
}

extension RemoteDestination {
    /// For people. A site link names its bucket by an id.
    var title: String { isLinkedSite ? "the linked site" : description }
}

extension TableHead {
    package var siteID: [UInt8]? { storedItem(S3Item.siteID) }

    /// Whether its changes are queued for the linked site.
    package var isLinked: Bool { storedItem(S3Item.siteLink) != nil }

    /// Where a site link sends its changes. It has the id, so that a lane never reads the backlog of a successor.
    var siteDestination: RemoteDestination? {
        guard isLinked, let siteID else { return nil }
        return RemoteDestination(remote: RemoteDestination.linkedSite, bucket: String(decoding: siteID, as: UTF8.self))
    }

    /// The owner's rules, and that of a site link.
    var appliedReplication: ReplicationRules? {
        siteDestination.map { ReplicationRules(replication, mirroringTo: $0) } ?? replication
    }
}
