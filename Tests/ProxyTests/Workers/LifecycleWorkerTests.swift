import Daemon
import NIOCore
import Ring
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// What the lifecycle worker reads, and when.
struct LifecycleWorkerTests {
    private static let expiration = "<Expiration><Days>5</Days></Expiration>"

    @Test func aRuleReadsOnlyItsPrefix() async throws {
        try await Bucket.run(rule: Self.expiration, keys: ["a", "tmp/1", "tmp/2", "z"]) { bucket in
            let requests = try await bucket.pass(onDay: 7)
            #expect(Set(requests.prefixes) == ["tmp/".bytes], "\(requests)")
            #expect(try await bucket.keys() == ["a", "z"])
        }
    }

    @Test func aRuleForUploadsReadsNoObject() async throws {
        let rule =
            "<AbortIncompleteMultipartUpload><DaysAfterInitiation>1</DaysAfterInitiation>"
            + "</AbortIncompleteMultipartUpload>"
        try await Bucket.run(rule: rule, keys: ["tmp/1"]) { bucket in
            let requests = try await bucket.pass(onDay: 7)
            #expect(Set(requests.prefixes) == [UploadName.uploads + "tmp/".bytes], "\(requests)")
        }
    }

    @Test func anUnchangedBucketCostsNothingUntilItIsDue() async throws {
        try await Bucket.run(rule: Self.expiration, keys: ["tmp/1"]) { bucket in
            #expect(try await !bucket.pass(onDay: 0).prefixes.isEmpty)
            for day in [0, 1, 4] {
                let requests = try await bucket.pass(onDay: day)
                #expect(requests.all == 0, "day \(day): \(requests)")
            }
            _ = try await bucket.pass(onDay: 6)
            #expect(try await bucket.keys() == [])
        }
    }

    @Test func aChangeEndsTheRest() async throws {
        try await Bucket.run(rule: Self.expiration, keys: ["a"]) { bucket in
            _ = try await bucket.pass(onDay: 0)
            try await bucket.put("tmp/1")
            _ = try await bucket.pass(onDay: 0, hasChanged: true)
            _ = try await bucket.pass(onDay: 7)
            #expect(try await bucket.keys() == ["a"])
        }
    }

    /// No sharder runs, so the bucket's head has no totals. With suspended versioning, all shards are surveyed.
    @Test(arguments: [false, true])
    func aRowInAnotherStripeEndsTheRest(isSuspended: Bool) async throws {
        try await Bucket.run(rule: Self.expiration, keys: [], isSuspended: isSuspended, isStriped: true) { bucket in
            func isListed(onDay day: Int) async throws -> Bool {
                try await bucket.pass(onDay: day).prefixes.contains { $0.text.hasSuffix("tmp/") }
            }
            #expect(try await isListed(onDay: 0))
            #expect(try await !isListed(onDay: 1))
            try await bucket.writeRow("a", toTable: 11)
            #expect(try await isListed(onDay: 2))
        }
    }

    @Test func expirationsShareTheirReadsOfTheBucket() async throws {
        try await Bucket.run(rule: Self.expiration, keys: (0..<40).map { "tmp/\($0)" }) { bucket in
            let requests = try await bucket.pass(onDay: 7)
            #expect(requests.objectReads == 0 && requests.tableReads <= 30, "\(requests)")
            #expect(try await bucket.keys() == [])
        }
    }

    @Test func aVersionThatCannotBeReadIsReportedAndRetried() async throws {
        let rule = "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration>"
        try await Bucket.run(rule: rule, keys: ["tmp/1", "tmp/1"], hasVersions: true) { bucket in
            _ = try await bucket.pass(onDay: 3, failsObjectReads: true)
            #expect(bucket.worker.control.status.errors > 0)
            #expect(try await bucket.versions() == 2)
            _ = try await bucket.pass(onDay: 3)
            #expect(try await bucket.versions() == 1)
        }
    }

    @Test func anotherPrimaryTakesOverFromOneThatFails() async throws {
        try await Bucket.run(rule: Self.expiration, keys: ["tmp/1"], place: 1) { bucket in
            _ = try await bucket.pass(onDay: 7)
            #expect(try await bucket.pass(onDay: 7).all == 1)
            #expect(try await bucket.keys() == ["tmp/1"])
            _ = try await bucket.pass(onDay: 7, withoutFirstPrimary: true)
            #expect(try await bucket.keys() == [])
        }
    }

    @Test func aScheduleVisitsAChangeTwiceAndEverythingRarely() {
        let (changed, due) = (PathHash(high: 1, low: 0), PathHash(high: 2, low: 0))
        var schedule = WalkSchedule()
        var passes = [schedule.beginPass(changes: [], now: 0)]
        schedule.set(due, dueAt: 10)
        passes.append(schedule.beginPass(changes: [changed], now: 1))
        for now in [2, 9, 10, 11] as [Int64] { passes.append(schedule.beginPass(changes: [], now: now)) }
        passes.append(schedule.beginPass(changes: nil, now: 12))
        #expect(passes == [nil, [changed], [changed], [], [due], [], nil])
        let later = (0...WalkSchedule.fullPassPeriod).map { _ in schedule.beginPass(changes: [], now: 13) }
        #expect(later.count { $0 == nil } == 1)
    }
}

/// A bucket with one rule for `tmp/`, and a worker on one of its primaries.
private final class Bucket: @unchecked Sendable {
    // Unchecked: the test calls it from one task.

    struct Requests {
        var all = 0
        var tableReads = 0
        var objectReads = 0
        /// Of listings.
        var prefixes: [[UInt8]] = []
    }

    private final class Shared: Sendable {
        let day = Atomic(0)
        let changes = Mutex<[PathHash]>([])
        let requests = Mutex(Requests())
    }

    private static let striped = ShardLayout().splitting(0, at: [], into: [[10, 11, 12]]).copied

    let worker: LifecycleWorker
    private let proxy: TestProxy
    private let table: TableTarget
    private let shared = Shared()

    static func run(
        rule: String, keys: [String], hasVersions: Bool = false, isSuspended: Bool = false, place: Int = 0,
        isStriped: Bool = false,
        _ body: (Bucket) async throws -> Void
    ) async throws {
        let workers = WorkerPool(threads: 1)
        try workers.start()
        defer { workers.close() }
        try await TestProxy.run { proxy in
            let bucket = Bucket(proxy, workers, place: place, isStriped: isStriped)
            try await bucket.send(Door.s3("PUT /main"))
            if hasVersions || isSuspended {
                try await bucket.send(Door.s3("PUT /main?versioning", body: Door.versioning))
            }
            if isSuspended { try await bucket.suspendVersioning() }
            let document =
                "<LifecycleConfiguration><Rule><ID>a</ID><Status>Enabled</Status>"
                + "<Filter><Prefix>tmp/</Prefix></Filter>\(rule)</Rule></LifecycleConfiguration>"
            try await proxy.set([S3Item.lifecycle: document], of: "main")
            for key in keys { try await bucket.put(key) }
            if isStriped { try await bucket.stripe() }
            bucket.worker.start()
            defer { bucket.worker.stop() }
            try await body(bucket)
        }
    }

    private init(_ proxy: TestProxy, _ workers: WorkerPool, place: Int, isStriped: Bool) {
        let (cluster, eventLoop, shared) = (proxy.cluster.cluster, proxy.cluster.eventLoop, shared)
        let table = TableTarget(cluster: cluster, account: TestProxy.account, container: "main".bytes)
        var stored = TableHead(
            account: table.account, container: table.container, policy: 0, created: .never, put: .never)
        if isStriped { stored.sharding = Self.striped.state(of: 10) }
        let head = stored
        let device = (isStriped ? table.table(10, in: cluster) : table).primaries[place]
        let page: TableSource.Page = { _, _ in eventLoop.makeSucceededFuture(([head], nil)) }
        var source = TableSource(
            devices: { [device] }, page: page, cluster: { cluster }, limits: TestCluster.limits)
        source.feed = TableSource.Feed(changes: { _ in shared.changes.withLock { $0 } }, first: page)
        self.proxy = proxy
        self.table = table
        worker = LifecycleWorker(
            eventLoop: eventLoop, workers: workers, interval: .hours(1),
            timestamps: TimestampSource(tieBreak: 95) {
                Clock.ticks(skew: shared.day.load(ordering: .relaxed) * 86_400 * 100_000)
            }, source: source)
    }

    private func send(_ door: Door) async throws {
        let response = try await proxy.send(door.request(by: .owner))
        try #require(response.status == 200, "\(response)")
    }

    private func stripe() async throws {
        let (layout, table) = (Self.striped, table)
        let heads = layout.replacements.map { id in
            var state = layout.state(of: id)
            state.activated = Timestamp(ticks: 1)
            return state
        }
        try await proxy.cluster.run { loop in
            try await loop.replicas.shards.publish(layout, of: table)
            try await loop.replicas.shards.merge(heads + layout.sourceStates, of: table)
        }
    }

    private func suspendVersioning() async throws {
        let document = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
        try await send(Door.s3("PUT /main?versioning", body: document))
    }

    func writeRow(_ name: String, toTable id: UInt64) async throws {
        try await proxy.cluster.writeRows([name], to: table.table(id, in: proxy.cluster.cluster))
    }

    func put(_ key: String) async throws {
        try await send(Door.s3("PUT /main/\(key.replacing("/", with: "%2F"))", body: "x"))
    }

    /// Returns what the pass has sent.
    func pass(
        onDay day: Int, hasChanged: Bool = false, failsObjectReads: Bool = false, withoutFirstPrimary: Bool = false
    )
        async throws -> Requests
    {
        _ = await proxy.cluster.commits {}
        shared.day.store(day, ordering: .relaxed)
        shared.changes.withLock { $0 = hasChanged ? [table.hash] : [] }
        shared.requests.withLock { $0 = Requests() }
        for (device, node) in proxy.cluster.nodes.enumerated() {
            let isDown = withoutFirstPrimary && device == table.primaries[0]
            node.fault = .drops { [shared] request in
                shared.requests.withLock { requests in
                    requests.all += 1
                    switch request {
                    case .readTable: requests.tableReads += 1
                    case .listTable(let list): requests.prefixes.append(list.prefix)
                    case .readObject:
                        requests.objectReads += 1
                        return isDown || failsObjectReads
                    default: break
                    }
                    return isDown
                }
            }
        }
        try await worker.runPass().get()
        for node in proxy.cluster.nodes { node.fault = nil }
        return shared.requests.withLock { $0 }
    }

    private func names() async throws -> [[UInt8]] {
        let table = table
        let page = try await proxy.onLoop { loop in try await loop.replicas.page(table, after: [], limit: 100) }
        return page.rows.map(\.name)
    }

    func keys() async throws -> [String] { try await names().filter { $0.first != 0 }.map(\.text) }

    func versions() async throws -> Int { try await names().count { VersionName.decode($0) != nil } }
}
