package import Access
import Daemon
package import NIOCore
import S3Protocol
import StorageWire

/// What a site has, as far as that decides whether it can be linked with another.
package struct SiteSurvey: Codable, Sendable {
    /// Tells it from all other clusters.
    package let site: String
    /// The site that it is linked with.
    package let peer: String?
    /// See `SiteLedger.lastOffer`. Only a survey that another site has asked for has it.
    var lastOffer: String?
    package let isUpgraded: Bool
    /// The digests of the cluster's settings that clients notice, by name.
    package let settings: [String: Int]
    /// With the names of the buckets.
    package private(set) var claims: SiteClaims
    package private(set) var unversioned: [String] = []
    /// Why buckets cannot be linked.
    package private(set) var obstacles: [String] = []
    /// The keys of the buckets' default encryption, as `KEY in ACCOUNT`.
    package private(set) var kmsKeys: Set<String> = []

    /// Blocks.
    ///
    /// - Parameter settings: of the cluster map.
    package init(_ loop: NIOLoopBound<ProxyLoop>, users: UserFile, settings: [String: String]) throws {
        let cluster = try BlockingProxy(loop, maxAttempts: 1).cluster
        site = Self.id(of: cluster)
        peer = try SiteLink.remote(in: settings)?.site?.peer
        isUpgraded = cluster.formats >= .release1Point1
        let own = [Remote.settingPrefix, "cloud.", "images.", "alerts.", "audit.", "metrics."]
        self.settings = settings.filter { setting in !own.contains { setting.key.hasPrefix($0) } }
            .mapValues { SiteRecord.digest([Array($0.utf8)]) }
        claims = SiteClaims(users)
        try BucketCatalog(loop).forEach { if !$0.isAccount { add($0) } }
    }

    package static func id(of cluster: Cluster) -> String {
        let table = TableTarget(cluster: cluster, account: LeftSegments.account, container: Array("site".utf8))
        return ReplicaOrigin.id(of: table.hash)
    }

    private mutating func add(_ bucket: CatalogEntry) {
        func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
        let (head, account) = (bucket.head, text(bucket.account))
        let path = "\(account)/\(text(bucket.bucket))"
        claims.holders["bucket \(path)"] = head.siteID.map(text) ?? site
        if bucket.hasS3Name { claims.holders["bucket name \(text(bucket.bucket))"] = account }
        if let obstacle = LinkedVersioning(head).obstacle {
            obstacles.append("\(path): \(obstacle)")
        } else if Versioning(head) != .kept {
            unversioned.append(path)
        }
        if case .named(let key)? = head.encryption, !Encryption.isOwnKey(key) {
            kmsKeys.insert("\(text(key)) in \(account)")
        }
    }

    /// The names that both sites have, for different things.
    package func conflicts(with other: SiteSurvey) -> [String] {
        claims.holders.filter { name, holder in other.claims.holders[name].map { $0 != holder } ?? false }.keys.sorted()
    }
}

/// Asks a site to link itself with the sender.
package struct SiteOffer: Codable, Sendable {
    /// Of the sender's S3 API.
    package let url: String
    package let terms: SiteLink.Terms
    package let id, secret: String
    /// The receiver's last offer at the time of the survey. So an offer counts once, and not after a later one.
    let follows: String?

    package init(url: String, terms: SiteLink.Terms, secret: SiteSecret, to receiver: SiteSurvey) {
        follows = receiver.lastOffer
        self.url = url
        self.terms = terms
        (id, self.secret) = (secret.id, secret.secret)
    }
}
