import Daemon
import NIOCore
import NIOPosix
import S3Protocol
import StorageWire
import Synchronization
import Testing

@testable import Proxy

@Suite(.serialized) struct NotificationWorkerTests {
    private static let month = 30 * 86_400

    @Test(arguments: [400, 500])
    func anEventWaitsUntilItsTargetAcceptsIt(status: Int) async throws {
        let cluster = try await TestCluster(formats: .current)
        let hook = try await Hook(status: status, on: cluster.eventLoop)
        #expect(await cluster.create().isStored)
        try await cluster.addEvents(for: "hook")
        try await cluster.notify(after: Self.month, hook.settings)
        #expect(await cluster.waitingEvents() == 1)
        hook.status.store(200, ordering: .relaxed)
        try await cluster.notify(after: Self.month, hook.settings)
        #expect(await cluster.waitingEvents() == 0)
        #expect(hook.requests == 2)
        try await cluster.stop()
    }

    @Test func refusedOldEventsAreNotAllRetriedInEachPass() async throws {
        let cluster = try await TestCluster(formats: .current)
        let hook = try await Hook(status: 400, on: cluster.eventLoop)
        #expect(await cluster.create().isStored)
        try await cluster.addEvents(for: "hook", count: 260)
        try await cluster.notify(after: Self.month, hook.settings, passes: 2)
        #expect(hook.requests == 260 + 256)
        try await cluster.stop()
    }

    @Test func eachStripeDeliversItsOwnEvents() async throws {
        let cluster = try await TestCluster(formats: .current)
        let hook = try await Hook(status: 200, on: cluster.eventLoop)
        #expect(await cluster.create().isStored)
        let (layout, table) = (ShardLayout().splitting(0, at: [], into: [[10, 11, 12]]).copied, cluster.container())
        let stripes = layout.tables.map { id in
            var state = layout.state(of: id)
            state.activated = Timestamp(ticks: 1)
            return state
        }
        try await cluster.run { loop in
            try await loop.replicas.shards.publish(layout, of: table)
            var root = ShardState(table: ShardLayout.root, stage: .retired)
            root.layoutVersion = layout.version
            try await loop.replicas.shards.merge(stripes + [root], of: table)
            // These nodes forward no rows, so the proxy has to learn the layout before it writes.
            _ = try await loop.replicas.page(table, after: [], limit: 1)
        }
        try await cluster.addEvents(for: "hook", count: 30)
        let names = try await cluster.run { try await $0.replicas.page(table, after: [], limit: 99).rows.map(\.name) }
        for stripe in stripes {
            let before = hook.requests
            try await cluster.notify(after: 60, hook.settings, shard: stripe)
            #expect(hook.requests - before == names.count { layout.table(of: $0) == stripe.table })
        }
        #expect(hook.requests == 30)
        try await cluster.stop()
    }

    @Test func theEventsOfARemovedTargetAreDroppedAfterThreeDays() async throws {
        let cluster = try await TestCluster(formats: .current)
        #expect(await cluster.create().isStored)
        try await cluster.addEvents(for: "gone")
        let settings = try ProxySettings([:], proxies: 1)
        try await cluster.notify(after: 2 * 86_400, settings)
        #expect(await cluster.waitingEvents() == 1)
        let error = try await cluster.notify(after: 4 * 86_400, settings)
        #expect(error.contains("dropped 1 event(s) for the removed target gone"))
        #expect(await cluster.waitingEvents() == 0)
        try await cluster.stop()
    }

    @Test func aProcessWithoutSettingsKeepsEvents() async throws {
        let cluster = try await TestCluster(formats: .current)
        #expect(await cluster.create().isStored)
        try await cluster.addEvents(for: "hook")
        #expect(try await cluster.notify(after: Self.month, nil).contains("events wait for hook"))
        #expect(await cluster.waitingEvents() == 1)
        try await cluster.stop()
    }

    enum Destination: CaseIterable { case missing, unversioned, createdLater, original }

    @Test(arguments: Destination.allCases)
    func withoutRulesACopyGoesOnlyToItsOriginalDestination(_ destination: Destination) async throws {
        try await TestProxy.run { proxy in
            let cluster = proxy.cluster
            @discardableResult
            func send(_ line: String, _ body: String = "") async throws -> TestProxy.Response {
                try await proxy.send(Door.s3(line, body: body).request(by: .owner))
            }
            func create(_ bucket: String, isVersioned: Bool = true) async throws {
                #expect(try await send("PUT /\(bucket)").status == 200)
                if isVersioned { #expect(try await send("PUT /\(bucket)?versioning", Door.versioning).status == 200) }
            }
            try await create("main")
            if destination == .original || destination == .unversioned {
                try await create("other", isVersioned: destination == .original)
            }
            #expect(try await send("PUT /main/key", Door.payload).status == 200)
            let object = ObjectTarget(
                cluster: cluster.cluster, policy: 0, account: TestProxy.account, container: "main".bytes, object: [1])
            let order = #"{"key": "key", "version": "", "bucket": "other"}"#
            try await cluster.addEvents(for: ReplicaOrder.target.text, record: order, beside: object)
            if destination == .createdLater { try await create("other") }

            let table = TableTarget(cluster: cluster.cluster, account: TestProxy.account, container: "main".bytes)
            #expect(try await cluster.notify(after: 60, nil, in: table) == "")
            #expect(try await !proxy.contents().contains { $0.contains(ReplicaOrder.target.text) })
            #expect(try await send("GET /other/key").status == (destination == .original ? 200 : 404))
        }
    }

    @Test func aCopyWaitsForItsDestinationWithoutALimit() async throws {
        let cluster = try await TestCluster(formats: .current)
        let rules = """
            <ReplicationConfiguration><Role>r</Role><Rule><Status>Enabled</Status><Prefix></Prefix>\
            <Destination><Bucket>arn:aws:s3:::missing</Bucket></Destination></Rule></ReplicationConfiguration>
            """
        #expect(await cluster.create(metadata: [.init(name: S3Item.replication, value: rules.bytes)]).isStored)
        let order = #"{"key": "o", "version": "", "bucket": "missing"}"#
        try await cluster.addEvents(for: ReplicaOrder.target.text, record: order)
        let error = try await cluster.notify(after: Self.month, nil)
        #expect(error.contains("the other bucket is not there"))
        #expect(await cluster.waitingEvents() == 1)
        try await cluster.stop()
    }

    @Test func eventsOutliveTheirBucket() async throws {
        try await TestProxy.run { proxy in
            let cluster = proxy.cluster
            let hook = try await Hook(status: 200, on: cluster.eventLoop)
            #expect(try await proxy.send(Door.s3("PUT /main").request(by: .owner)).status == 200)
            let object = ObjectTarget(
                cluster: cluster.cluster, policy: 0, account: TestProxy.account, container: "main".bytes, object: [1])
            try await cluster.addEvents(for: "hook", count: 3, beside: object)
            #expect(try await proxy.send(Door.s3("DELETE /main").request(by: .owner)).status == 204)
            try await cluster.notify(after: 60, hook.settings, passes: 2, in: cluster.ownEvents)
            #expect(hook.requests == 3)
        }
    }

    @Test(arguments: [false, true])
    func eventsOutliveTheirAccount(isPurged: Bool) async throws {
        let cluster = try await TestCluster(formats: .current)
        let hook = try await Hook(status: 200, on: cluster.eventLoop)
        try await cluster.fill(["c"], ["o"])
        try await cluster.addEvents(for: "hook", count: 3)
        if isPurged {
            try await cluster.run { loop in
                let purge = AccountPurge(loop, account: "a".bytes)
                let row = try await purge.row(of: "c".bytes)
                _ = try await purge.empty(#require(row), after: [])
            }
        } else {
            #expect(await cluster.deleteAccount())
            _ = try await cluster.reapToTheEnd()
        }
        #expect(await cluster.waitingEvents() ?? 0 == 0)
        #expect(await cluster.get("o") == .missing)
        try await cluster.notify(after: 60, hook.settings, in: cluster.ownEvents)
        #expect(hook.requests == 3)
        try await cluster.stop()
    }

    @Test func eventsOutliveATransfer() async throws {
        let cluster = try await TestCluster(formats: .current)
        let hook = try await Hook(status: 200, on: cluster.eventLoop)
        #expect(await cluster.create().isStored)
        try await cluster.addEvents(for: "hook")
        let isLossless = try await cluster.run { loop in
            let transfer = BucketTransfer(loop, bucket: "c".bytes, from: "a".bytes, to: "b".bytes)
            transfer.cacheTime = .milliseconds(1)
            return try await transfer.run(.run).losses.isEmpty
        }
        #expect(isLossless == true)
        try await cluster.notify(after: 60, hook.settings, in: cluster.ownEvents)
        #expect(hook.requests == 1)
        try await cluster.stop()
    }
}

extension TestCluster {
    fileprivate var ownEvents: TableTarget {
        TableTarget(cluster: cluster, account: LeftSegments.account, container: "events".bytes)
    }

    /// Stores events that no proxy tries to deliver.
    fileprivate func addEvents(
        for name: String, count: Int = 1, record: String = "{}", beside object: ObjectTarget? = nil
    ) async throws {
        for _ in 0..<count {
            try await run { loop in
                let event = WaitingEvent(target: name.bytes, time: loop.timestamps.next(), record: record.bytes)
                try await EventQueue(loop, beside: object ?? self.target("o")).add(event)
            }
        }
    }

    fileprivate func waitingEvents() async -> Int? { await list { $0.prefix = WaitingEvent.names }?.count }

    /// Runs a new worker on one container, so many seconds from now. Returns its last error.
    @discardableResult
    fileprivate func notify(
        after seconds: Int, _ settings: ProxySettings?, passes: Int = 1, in table: TableTarget? = nil,
        shard: ShardState? = nil
    ) async throws -> String {
        let workers = WorkerPool(threads: 1)
        try workers.start()
        defer { workers.close() }
        let worker = NotificationWorker(
            eventLoop: eventLoop, workers: workers, interval: .hours(1),
            timestamps: TimestampSource(tieBreak: 96) { Clock.ticks(skew: seconds * 100_000) },
            source: source(of: table ?? container(), shard: shard))
        worker.use(settings)
        worker.start()
        for _ in 0..<passes { try await worker.runPass().get() }
        worker.stop()
        return worker.control.status.lastError
    }

    /// Leads a worker to one container.
    func source(of table: TableTarget, shard: ShardState? = nil) -> TableSource {
        let (cluster, eventLoop) = (cluster, eventLoop)
        let device = (shard.map { table.table($0.table, in: cluster) } ?? table).primaries[0]
        var head = TableHead(
            account: table.account, container: table.container, policy: 0, created: .never, put: .never)
        head.sharding = shard
        return TableSource(
            devices: { [device] }, page: { [head] _, _ in eventLoop.makeSucceededFuture(([head], nil)) },
            cluster: { cluster }, limits: Self.limits)
    }
}

/// A webhook that counts the records `{}`.
private final class Hook: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer

    let status: Atomic<Int>
    private let count = Atomic(0)
    private let port = Atomic(0)

    init(status: Int, on eventLoop: any EventLoop) async throws {
        self.status = Atomic(status)
        let server = try await ServerBootstrap(group: eventLoop)
            .childChannelInitializer { $0.pipeline.addHandler(self) }.bind(host: "127.0.0.1", port: 0).get()
        port.store(try #require(server.localAddress?.port), ordering: .relaxed)
    }

    var requests: Int { count.load(ordering: .relaxed) }

    var settings: ProxySettings? {
        get throws {
            try ProxySettings(
                ["notifications.targets": "hook=http://127.0.0.1:\(port.load(ordering: .relaxed))/"], proxies: 1)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard String(buffer: unwrapInboundIn(data)).hasSuffix("}") else { return }
        count.add(1, ordering: .relaxed)
        let response = "HTTP/1.1 \(status.load(ordering: .relaxed)) Status\r\nContent-Length: 0\r\n\r\n"
        context.writeAndFlush(NIOAny(ByteBuffer(string: response)), promise: nil)
    }
}
