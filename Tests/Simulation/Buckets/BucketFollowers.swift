import Proxy

/// What follows the bucket through a worker: a webhook, an inventory and a synced container.
final class BucketFollowers {
    private typealias Failure = Simulation.Failure

    /// Whether the webhook fails now and then.
    var isFlaky = false
    private let cluster: BucketCluster
    private let features: Set<BucketFeature>
    /// The contents of which the webhook has been notified.
    private var created: Set<BucketCall.Content> = []

    init(_ cluster: BucketCluster, _ features: Set<BucketFeature>) {
        self.cluster = cluster
        self.features = features
        if features.contains(.events) || features.contains(.settings) {
            cluster.settingValues["notifications.targets"] = "hook=http://hook.invalid/hook"
            cluster.outbound.append(("/hook", { [unowned self] in $1(take($0)) }))
        }
        if features.contains(.containerSync) {
            cluster.settingValues["sync.realms"] = "realm key=secret home=http://store.invalid/v1/"
            cluster.outbound.append(("/v1/", { [unowned cluster] in cluster.receive($0, breaks: false, then: $1) }))
        }
    }

    func connect() throws {
        if features.contains(.events) { try cluster.insist(on: BucketCall(.notifications)) }
        if features.contains(.inventory) {
            try cluster.insist(on: BucketCall(.createBucket, in: BucketCall.reportBucket))
            try cluster.insist(on: BucketCall(.inventory))
        }
        if features.contains(.containerSync) {
            try cluster.insist(on: BucketCall(.createBucket, in: BucketCall.mirrorBucket))
            try cluster.insist(on: BucketCall(.sync, in: BucketCall.mirrorBucket, api: .swift))
            try cluster.insist(on: BucketCall(.sync, api: .swift))
        }
        guard features.contains(.events) else { return }
        cluster.world.run(until: cluster.world.now + BucketModel.settingsDelay)
        isFlaky = true
    }

    private func take(_ event: OutboundMessage) -> OutboundReply? {
        if isFlaky, cluster.world.chance(0.02) { return nil }
        if let field = event.body.firstRange(of: Array(#""size":"#.utf8)) {
            let digits = event.body[field.upperBound...].prefix { $0 != UInt8(ascii: ",") }
            created.insert(Int(String(decoding: digits, as: UTF8.self).filter(\.isNumber)) ?? 0)
            cluster.used.insert(.events)
        }
        return OutboundReply(status: 200, fields: [], body: [])
    }

    /// Waits until they have caught up, once the clients and the faults have ended.
    func check(_ keys: [String]) throws {
        if features.contains(.events) { try checkEvents() }
        if features.contains(.inventory) { try checkInventory() }
        if features.contains(.containerSync) { try checkMirror(keys) }
    }

    private func checkEvents() throws {
        let writes = cluster.modelledCalls.filter { $0.content != nil }
        if let refused = writes.first(where: { $0.outcome == .refused && created.contains($0.content ?? 0) }) {
            throw Failure(description: "the webhook was notified of a refused write: \(refused)")
        }
        guard cluster.hasKeptSettings else { return }
        let due = writes.filter { $0.outcome == .done && $0.means != .symlink }
        var missing: [BucketCall] { due.filter { !created.contains($0.content ?? 0) } }
        try cluster.wait(for: "the events of \(missing)") { missing.isEmpty }
    }

    private func checkInventory() throws {
        try cluster.retry {
            let listed = try cluster.insist(on: BucketCall(.list, in: BucketCall.reportBucket)).entries
            if listed.contains(where: { $0.key.hasSuffix("manifest.json") }) { cluster.used.insert(.inventory) }
            return cluster.used.contains(.inventory) || !cluster.hasKeptSettings ? nil : "no inventory was written"
        }
    }

    private func checkMirror(_ keys: [String]) throws {
        let calls = cluster.modelledCalls
        // Versioning ends the sync.
        let hasKeys = cluster.hasKeptSettings && cluster.lostTables[BucketCall.mirrorBucket] == nil
        let isOn = hasKeys && !calls.contains { $0.action == .versioning(isOn: true) }
        for key in keys {
            try cluster.retry {
                let (here, there) = (try read(key, BucketCall.modelledBucket), try read(key, BucketCall.mirrorBucket))
                if there != nil { cluster.used.insert(.containerSync) }
                if there != nil, let refused = calls.first(where: { $0.outcome == .refused && $0.content == there }) {
                    throw Failure(description: "a refused write was synced: \(refused)")
                }
                return here == there || !isOn ? nil : "\(key) is \(here ?? 0), but \(there ?? 0) where it is synced to"
            }
        }
    }

    private func read(_ key: String, _ bucket: String) throws -> BucketCall.Content? {
        try cluster.insist(on: BucketCall(.get, key, in: bucket, api: .swift)).entries.first?.content
    }
}
