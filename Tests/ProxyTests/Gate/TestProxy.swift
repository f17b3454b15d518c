import Access
import Daemon
import HTTPServer
import Logging
import NIOCore
import NIOPosix
import ProxyRouter
import StorageWire
import Synchronization
import Testing

@testable import Proxy

/// A `ProxyRouter` over a `TestCluster`, on a loopback port of its own.
final class TestProxy: Sendable {
    /// Each owns the account of that name, and has its name as access key and secret.
    enum User: String, CaseIterable {
        case owner, stranger, reseller

        var token: String { "gAAAAA" + rawValue }
        var identity: Identity {
            Identity(
                user: rawValue.bytes, ownedAccounts: ["AUTH_\(rawValue)".bytes], groups: [rawValue.bytes],
                memberships: [], isResellerAdmin: self == .reseller, isService: false)
        }
    }

    struct Response: CustomStringConvertible {
        let head, body: String
        let route: String?

        /// For a request about many names, that of the first one that has failed.
        var status: Int {
            let own = Int(head.dropFirst("HTTP/1.1 ".count).prefix(3)) ?? 0
            if own == 200, body.contains("<Code>AccessDenied") { return 403 }
            let reported =
                body.firstMatch(of: /Errors:\n.*, (\d{3})/) ?? body.firstMatch(of: /Response Status: (\d{3})/)
            return reported.flatMap { Int($0.1) } ?? own
        }

        var description: String { "\(head.prefix { !$0.isNewline }) \(body)" }
    }

    static let account = "AUTH_owner".bytes
    let gateway: Gateway
    let observer: Observer
    let cluster: TestCluster
    private let listener: any Channel

    static func run(_ body: (TestProxy) async throws -> Void) async throws {
        let proxy = try await TestProxy()
        do { try await body(proxy) } catch { Issue.record(error) }
        try await proxy.listener.close()
        try await proxy.cluster.stop()
    }

    private init() async throws {
        cluster = try await TestCluster(limits: StoreLimits(), formats: .current)
        let (key, observer) = (ClusterKey(secret: "test".bytes), Observer())
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let users = try UserDirectory(
            store: UserStore(path: "/nonexistent-ringfort/users", clusterKey: key), clusterKey: key, now: 0)
        users.trust(Users())
        let registry = MetricsRegistry()
        let recorder = try RequestRecorder(
            registry: registry, accessLog: nil, logger: logger,
            clock: MonotonicClock { NIODeadline.now().uptimeNanoseconds })
        let bound = await cluster.run { loop, done in done(NIOLoopBound(loop, eventLoop: loop.eventLoop)) }
        let gateway = Gateway(
            users: users, constraints: Constraints(), metrics: try ProxyMetrics(registry: registry, recorder: recorder),
            logger: logger, timestamps: await cluster.run { $1($0.timestamps) }, version: "test", seed: (1, 2, 3, 4),
            audit: observer)
        let loops: HTTPLoops = await cluster.run { loop, done in
            let old = loop.cluster
            // Otherwise some requests wait for the caches of other proxies.
            loop.cluster = Cluster(
                hasher: old.hasher, accounts: old.accounts, containers: old.containers, objects: old.objects,
                policies: old.policies, nodes: old.nodes, hasOtherProxies: false, formats: old.formats)
            loop.swiftEnforcesPolicies = true
            loop.policySubjects = gateway.policySubjects
            loop.objectKeys = ObjectKeys(clusterKey: key)
            let router = ProxyRouter(
                gateway: gateway, loops: [(loop.eventLoop, bound)], reports: { _ in nil },
                mayReadMetrics: { _, _ in false }, publicPage: { _ in nil })
            done(
                HTTPLoops(
                    group: loop.eventLoop, application: ObservedRouter(router, observer),
                    configuration: HTTPConfiguration(), logger: logger))
        }
        listener = try await ServerBootstrap(group: cluster.eventLoop)
            .childChannelOption(.autoRead, value: false).childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { channel in
                observer.state.withLock { $0.closed = channel.closeFuture }
                return channel.eventLoop.makeCompletedFuture { try loops.serve(channel) }
            }
            .bind(host: "127.0.0.1", port: 0).get()
        (self.gateway, self.observer) = (gateway, observer)
        try await configure([:])
    }

    // MARK: Requests

    func connect() async throws -> (channel: any Channel, input: AsyncStream<String>) {
        let (input, continuation) = AsyncStream<String>.makeStream()
        let channel = try await ClientBootstrap(group: cluster.eventLoop)
            .channelInitializer { $0.pipeline.addHandler(Reader(continuation)) }
            .connect(to: try #require(listener.localAddress)).get()
        return (channel, input)
    }

    /// Sends a request that has `Connection: close`. The observer forgets earlier ones.
    func send(_ request: String) async throws -> Response {
        observer.state.withLock { $0 = Observer.State() }
        let (channel, input) = try await connect()
        try await channel.writeAndFlush(ByteBuffer(string: request))
        let parts = await input.reduce("", +).split(separator: "\r\n\r\n", maxSplits: 1).map(String.init)
        return Response(
            head: parts.first ?? "", body: parts.dropFirst().joined(), route: observer.state.withLock { $0.route })
    }

    // MARK: The store, past the gate

    func onLoop<Value: Sendable>(
        _ work: @escaping @Sendable (ProxyLoop) async throws -> Value
    ) async throws -> Value {
        try await cluster.run(work)
    }

    /// Replaces the operator's settings.
    func configure(_ values: [String: String]) async throws {
        let always = ["sync.realms": "realm key=secret", "s3.website-domains": "site.invalid"]
        let settings = try ProxySettings(values.merging(always) { own, _ in own }, proxies: 1)
        try await onLoop { $0.settings = settings }
    }

    /// Sets items of a bucket, and returns the values that they had. An empty value is none.
    @discardableResult
    func set(_ items: [[UInt8]: String], of bucket: String) async throws -> [[UInt8]: String] {
        defer { gateway.facts.removeAll() }
        return try await onLoop { loop in
            let table = TableTarget(cluster: loop.cluster, account: Self.account, container: bucket.bytes)
            let old = try await loop.replicas.read(table).head?.metadata ?? []
            let metadata = items.map { ObjectHead.Header(name: $0.key, value: $0.value.bytes) }
            try #require(try await loop.replicas.update(table, metadata: metadata).timestamp != nil)
            return Dictionary(
                uniqueKeysWithValues: items.keys.map { name in (name, old.first { $0.name == name }?.value.text ?? "") }
            )
        }
    }

    /// The account's and the buckets' settings, and all objects, versions, uploads and parts, with their times.
    func contents() async throws -> Set<String> {
        try await onLoop { loop in
            func describe(_ state: TableState, _ name: String) -> [String] {
                ["\(name) exists: \(state.isLive)"]
                    + (state.head?.metadata ?? []).map { "\(name) \($0.name.text) \($0.timestamp.rawValue)" }
            }
            let account = TableTarget(cluster: loop.cluster, account: Self.account)
            var lines = describe(try await loop.replicas.read(account), "/")
            for (bucket, prefix) in [("main", []), ("main", [0]), ("other", []), ("fresh", [])] as [(String, [UInt8])] {
                let page = try await Self.list(bucket, prefix, loop)
                lines += describe(page.state, bucket)
                for case .row(let row) in try page.entries() {
                    let reply = try await loop.records.find(Self.target(row.name, in: bucket, loop))?.reply
                    let digest = reply.map { BodyDigest.md5(Array($0.head.readableBytesView)) } ?? []
                    lines.append("\(bucket)/\(row.name.text) \(row.timestamp.rawValue) \(ByteText.hex(digest).text)")
                }
            }
            return Set(lines)
        }
    }

    /// Whether each object, upload and part of the bucket `main` is encrypted.
    func encryption() async throws -> [String: Bool] {
        try await onLoop { loop in
            var found: [String: Bool] = [:]
            for prefix in [[], UploadName.uploads, UploadName.parts] {
                // The record of a completion has no bytes of the object.
                for case .row(let row) in try await Self.list("main", prefix, loop).entries()
                where !row.name.starts(with: UploadName.completed) {
                    let object = try await loop.records.find(Self.target(row.name, in: "main", loop))?.head
                    found[row.name.text] = object.map { $0.bodyLock != nil }
                }
            }
            return found
        }
    }

    private static func list(_ bucket: String, _ prefix: [UInt8], _ loop: ProxyLoop)
        async throws -> ListingPage
    {
        let table = TableTarget(cluster: loop.cluster, account: account, container: bucket.bytes)
        let query = ListTable(table: table.address(0), limit: 100, prefix: prefix)
        return try await loop.replicas.list(table, query)
    }

    private static func target(_ key: [UInt8], in bucket: String, _ loop: ProxyLoop) -> ObjectTarget {
        ObjectTarget(cluster: loop.cluster, policy: 0, account: account, container: bucket.bytes, object: key)!
    }

    /// What the server has done with the last request.
    final class Observer: AuditSink {
        struct State: @unchecked Sendable {
            // Unchecked: other threads only look whether `request` is `nil`.
            var records: [AuditRecord] = []
            var route: String?
            var isSignerKnown = false
            var closed: EventLoopFuture<Void>?
            weak var request: ProxyRequest?
        }

        let state = Mutex(State())
        let isEnabled = true
        let isOverBudget = Mutex(false)
        var records: [AuditRecord] { state.withLock { $0.records } }

        func add(_ record: AuditRecord) { state.withLock { $0.records.append(record) } }

        func add(_ record: AuditRecord, mayBlock: Bool, then: @escaping @Sendable () -> Void) {
            add(record)
            then()
        }

        /// More than any request waits.
        func delay(for sender: AuditSender, isAboutObject: Bool) -> UInt64 {
            isOverBudget.withLock { $0 } ? 3_600_000_000_000 : 0
        }
    }
}

private final class ObservedRouter: HTTPApplication {
    private let router: ProxyRouter
    private let observer: TestProxy.Observer

    init(_ router: ProxyRouter, _ observer: TestProxy.Observer) { (self.router, self.observer) = (router, observer) }

    func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
        let handler = router.accept(head, exchange: exchange)
        var seen = observer.state.withLock { $0 }
        let request = handler as? ProxyRequest
        (seen.request, seen.route) = (request, request?.call.routeName)
        seen.isSignerKnown = request?.requester.signature.map { $0.whole == nil } ?? false
        observer.state.withLock { [seen] in $0 = seen }
        return handler
    }

    func errorResponse(_ error: HTTPRequestError, head: RequestHead?) -> ErrorResponse {
        router.errorResponse(error, head: head)
    }
}

private final class Reader: ChannelInboundHandler, Sendable {
    typealias InboundIn = ByteBuffer
    private let output: AsyncStream<String>.Continuation

    init(_ output: AsyncStream<String>.Continuation) { self.output = output }
    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        output.yield(String(buffer: unwrapInboundIn(data)))
    }
    func channelInactive(context: ChannelHandlerContext) { output.finish() }
}

private struct Users: IdentityProvider {
    let revision: UInt64 = 0

    func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity? {
        TestProxy.User.allCases.first { token.elementsEqual($0.token.utf8) }?.identity
    }

    func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])? {
        TestProxy.User(rawValue: accessKey.text).map { ($0.identity, accessKey) }
    }

    func expiry(of token: [UInt8]) -> UInt64 { .max }
    func acceptsNames(in account: [UInt8], now: UInt64) -> Bool { false }
    func has(_ principal: IdentityPrincipal, now: UInt64) -> Bool { true }
}

extension String {
    var bytes: [UInt8] { Array(utf8) }
}

extension [UInt8] {
    var text: String { String(decoding: self, as: UTF8.self) }
}
