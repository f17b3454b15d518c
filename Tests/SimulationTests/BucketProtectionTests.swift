import DeviceLog
import NIOCore
import StorageWire
import Testing

@testable import Proxy
@testable import Simulation

/// What a bucket's head holds at its limits, and what protects versions without it.
struct BucketProtectionTests {
    private func run(_ features: Set<BucketFeature>, _ body: (BucketCluster) throws -> Void) throws {
        let world = World(seed: 1)
        let cluster = try BucketCluster(world, Timeline(world, nil), features)
        Remains.keep(cluster)
        defer {
            world.end()
            cluster.destroy()
        }
        try cluster.start()
        try cluster.settle()
        try cluster.insist(on: BucketCall(.createBucket))
        try body(cluster)
    }

    @Test func aForkKeepsAVersionThatItsSnapshotHasCaughtBeforeItsPublication() throws {
        try run([]) { cluster in
            try cluster.insist(on: BucketCall(.versioning(isOn: true)))
            var caught = 0
            for delay in 0..<16 {
                let (key, fork) = ("key\(delay)", "fork\(delay)")
                cluster.send(BucketCall(.put(1, nil, nil), key))
                cluster.send(BucketCall(.snapshot("s\(delay)")), .init(delay: UInt64(delay) * 1_000_000))
                try cluster.waitForClients()
                try cluster.insist(
                    on: BucketCall(.fork(of: BucketCall.modelledBucket, snapshot: "s\(delay)"), in: fork))
                guard try cluster.insist(on: BucketCall(.get, key, in: fork)).status == 200 else { continue }
                let rows = try cluster.perform(on: BucketCall.modelledBucket) { loop, table in
                    try await loop.listings.page(table.at(snapshot: UInt64(delay)), after: [], limit: 100).rows
                }
                if rows.contains(where: \.isPending) { caught += 1 }
                try cluster.insist(on: BucketCall(.put(2, nil, nil), key, in: fork))
                let listed = try cluster.insist(on: BucketCall(.listVersions, in: fork)).entries
                #expect(listed.filter { $0.key == key }.map(\.content) == [2, 1])
            }
            #expect(caught > 0)
        }
    }

    /// Does something with the bucket's table, past the gate.
    private func withTable<Value>(
        _ cluster: BucketCluster, _ work: @escaping (ProxyLoop, TableTarget, @escaping (Value) -> Void) -> Void
    ) throws -> Value {
        let process = try #require(cluster.serving.first)
        let proxy = try #require(process.proxy)
        let table = TableTarget(
            cluster: proxy.cluster, account: Array(BucketOwner.account.utf8),
            container: Array(BucketCall.modelledBucket.utf8))
        var result: Value?
        cluster.world.after(1, in: process.life, on: process.loop) { work(proxy, table) { result = $0 } }
        try cluster.wait(for: "the table") { result != nil }
        return try #require(result)
    }

    private func set(_ items: [ObjectHead.Header], _ cluster: BucketCluster) throws {
        let change: TableChange? = try withTable(cluster) { loop, table, done in
            loop.spawn { done(try? await loop.replicas.update(table, metadata: items)) }
        }
        guard case .stored? = change else { throw Simulation.Failure(description: String(describing: change)) }
        cluster.world.run(until: cluster.world.now + BucketModel.settingsDelay)
    }

    @Test func aHeadOfNearlyAMebibyteIsReplicatedAndSurvivesRestarts() throws {
        try run([.settings]) { cluster in
            let items = (0..<17).map {
                ObjectHead.Header(name: Array("s3-test-\($0)".utf8), value: Array(repeating: $0 + 1, count: 60_000))
            }
            try set(items, cluster)
            // Enough rows to write the index out.
            for content in 1...40 { try cluster.insist(on: BucketCall(.put(content, nil, nil), "\(content)")) }
            for node in cluster.nodes {
                cluster.restart(node, replacesDisk: node.number == 1)
                cluster.hasLostDisk = true
                try cluster.settle()
            }
            let hash = try withTable(cluster) { $2($1.hash) }
            for process in cluster.serving {
                let info = try process.order[0].log.tableInfo(.init(kind: .container, hash: hash)).info
                let head = try TableHead(decoding: try #require(info))
                #expect(items.allSatisfy { head.storedItem($0.name) == $0.value })
            }
        }
    }

    @Test(arguments: [[], [BucketFeature.oneDisk]])
    func locksBindInABucketThatHasLostItsSettings(features: Set<BucketFeature>) throws {
        try run(features) { cluster in
            for (content, key) in [(1, "null"), (2, "free")] {
                try cluster.insist(on: BucketCall(.put(content, nil, nil), key))
            }
            for action in [BucketCall.Action.versioning(isOn: true), .enableLock] {
                try cluster.insist(on: BucketCall(action))
            }
            try cluster.insist(on: BucketCall(.hold("null", isOn: true), "null"))
            try cluster.insist(on: BucketCall(.tag, "free"))
            let version = try cluster.insist(on: BucketCall(.put(3, nil, .compliance(untilDay: 9)), "kept")).version
            let id = try #require(version)
            try set([S3Item.lock, Array("X-Versions-Enabled".utf8)].map { .init(name: $0, value: []) }, cluster)

            let refused = [
                BucketCall(.deleteVersion(id), "kept"), BucketCall(.deleteVersion(id), "kept", by: .batch),
                BucketCall(.deleteVersion(id), "kept", by: .bypass), BucketCall(.retain(id, untilDay: 1), "kept"),
                BucketCall(.deleteVersion("null"), "null"), BucketCall(.deleteVersion("null"), "null", api: .swift),
                BucketCall(.delete, "null"), BucketCall(.delete, "null", api: .swift),
                BucketCall(.delete, "null", by: .batch), BucketCall(.put(4, nil, nil), "null"),
                BucketCall(.put(10_000, nil, nil), "null", api: .swift),
            ]
            for call in refused {
                call.expectsRefusal = true
                try cluster.expect(403, call)
            }
            try cluster.expect(200, BucketCall(.put(5, nil, nil), "free"))
            try cluster.expect(200, BucketCall(.put(6, nil, nil), "kept"))
            try cluster.expect(200, BucketCall(.lifecycle(.init(kind: .pastDate, days: 0, prefix: ""))))
            try cluster.retry {
                try cluster.alone(BucketCall(.get, "free")).status == 404 ? nil : "the rule does not act"
            }
            cluster.world.run(until: cluster.world.now + 5 * Simulation.second)
            try cluster.expect(409, BucketCall(.deleteBucket))
            try cluster.expect(200, BucketCall(.get, "null"), content: 1)
            try cluster.expect(200, BucketCall(.getVersion(id), "kept"), content: 3)

            try cluster.expect(200, BucketCall(.hold("null", isOn: false), "null"))
            try cluster.expect(200, BucketCall(.put(7, nil, nil), "null"))

            try cluster.repairListings()
            try cluster.expect(200, BucketCall(.show(.lock)))
        }
    }
}

extension BucketCluster {
    fileprivate func expect(_ status: Int, _ call: BucketCall, content: BucketCall.Content? = nil) throws {
        try alone(call)
        guard call.status == status, call.entries.first?.content == content else {
            throw Simulation.Failure(description: "\(call) gets \(call.status) and \(call.entries)")
        }
    }
}
