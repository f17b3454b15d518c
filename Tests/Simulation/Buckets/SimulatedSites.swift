import Proxy
import StorageWire

/// Two clusters that are each other's remote, and the link between them.
final class SimulatedSites {
    /// What each calls the other.
    static let remote = "peer"

    let home: BucketCluster
    let far: BucketCluster
    /// Whether connections between the sites break.
    var isFlaky: Bool
    private let world: World

    init(_ world: World, _ home: BucketCluster, _ features: Set<BucketFeature>) throws {
        self.world = world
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
            site.settings = try ProxySettings([Remote.settingPrefix + Self.remote: remote.stored], proxies: 3)
            site.onStart = { [unowned self] process in
                process.loop.outbound = { [unowned self] in carry($0, from: process, to: other, then: $1) }
            }
        }
    }

    /// Makes both buckets replicate to each other.
    func connect() throws {
        try far.insist(on: BucketCall(.createBucket))
        for site in [home, far] { try site.insist(on: BucketCall(.versioning(isOn: true))) }
        for site in [home, far] { try site.insist(on: BucketCall(.replication)) }
    }

    private func carry(
        _ request: OutboundMessage, from process: SimulatedNode.Running, to site: BucketCluster,
        then: @escaping (OutboundReply?) -> Void
    ) {
        let bytes = BucketCall.bytes(
            request.method, request.target, request.fields.map { ($0.name, $0.value) }, request.body)
        let latency = world.microseconds(1_000...20_000)
        let breaks = isFlaky && site.calls.contains { $0.action == .replication && $0.ended > 0 } && world.chance(0.05)
        world.after(latency, in: site.outside) { [self] in
            site.receive(bytes, BucketCluster.Delivery(disconnects: breaks)) { [self] bytes in
                let response = HTTPResponse(bytes, hasBody: request.method != "HEAD")
                site.timeline.add(
                    "  replication to the \(site === far ? "far" : "home") site: \(request.method) "
                        + "\(String(decoding: request.target, as: UTF8.self)) \(response?.status ?? 0)")
                world.at(world.now + latency, in: process.life, on: process.loop) {
                    then(response.map(OutboundReply.init))
                }
            }
        }
    }
}

extension OutboundReply {
    fileprivate init(_ response: HTTPResponse) {
        let fields = response.headers.sorted { $0.key < $1.key }
        self.init(
            status: response.status,
            fields: fields.map { .init(name: Array($0.key.utf8), value: Array($0.value.utf8)) },
            body: response.body)
    }
}
