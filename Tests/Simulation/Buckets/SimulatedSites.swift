import Proxy

/// Two clusters that are each other's remote, and the link between them.
final class SimulatedSites {
    /// What each calls the other.
    static let remote = "peer"

    let home: BucketCluster
    let far: BucketCluster
    /// Whether connections between the sites break.
    var isFlaky: Bool

    init(_ world: World, _ home: BucketCluster, _ features: Set<BucketFeature>) throws {
        self.home = home
        far = try BucketCluster(world, home.timeline, features.intersection([.skew]), name: "far site: ")
        isFlaky = features.contains(.disconnects)
        var remote = try Remote(
            name: Self.remote, url: "http://store.invalid", region: "us-east-1", accounts: nil, allowsUnencrypted: false
        )
        try remote.setCredentials(
            accessKey: String(decoding: BucketOwner.accessKey, as: UTF8.self),
            secretKey: String(decoding: BucketOwner.secret, as: UTF8.self), keys: BucketCluster.keys)
        remote.sharesDeletes = true
        for (site, other) in [(home, far), (far, home)] {
            site.settingValues[Remote.settingPrefix + Self.remote] = remote.stored
            let link: BucketCluster.Server = { [unowned self, unowned other] request, then in
                let isConnected = other.calls.contains { $0.action == .replication && $0.ended > 0 }
                other.receive(request, breaks: isFlaky && isConnected && world.chance(0.05), then: then)
            }
            site.outbound.append(("/\(BucketCall.modelledBucket)", link))
        }
    }

    /// Makes both buckets replicate to each other.
    func connect() throws {
        try far.insist(on: BucketCall(.createBucket))
        for site in [home, far] { try site.insist(on: BucketCall(.versioning(isOn: true))) }
        for site in [home, far] { try site.insist(on: BucketCall(.replication)) }
    }
}
