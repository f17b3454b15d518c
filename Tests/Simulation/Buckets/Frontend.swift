import Access
import Daemon
import HTTPServer
import Logging
import NIOCore
import Proxy
import ProxyRouter
import StorageWire

extension UserDirectory {
    /// It has no users, and accepts the token of the buckets' owner.
    static func simulated() throws -> UserDirectory {
        let key = ClusterKey(secret: Array("simulation".utf8))
        let users = try UserDirectory(
            store: UserStore(path: "/nonexistent-ringfort/users", clusterKey: key), clusterKey: key, now: 0)
        users.trust(BucketOwner())
        return users
    }
}

extension HTTPLoops {
    /// The HTTP server, router and gateway of a node's process. Call it on the proxy's loop.
    static func serving(
        _ proxy: ProxyLoop, in world: World, noting handlers: HandlerNames, logger: Logger
    ) throws -> HTTPLoops {
        let users = try UserDirectory.simulated()
        let registry = MetricsRegistry()
        let recorder = try RequestRecorder(
            registry: registry, accessLog: nil, logger: logger, clock: MonotonicClock { world.now })
        let gateway = Gateway(
            users: users, constraints: Constraints(), metrics: try ProxyMetrics(registry: registry, recorder: recorder),
            logger: logger, timestamps: proxy.timestamps, version: "simulation",
            seed: (world.random.next(), world.random.next(), world.random.next(), world.random.next()))
        proxy.makeUploadID = { (0..<16).map { _ in UInt8(truncatingIfNeeded: world.random.next()) } }
        let router = ProxyRouter(
            gateway: gateway, loops: [(proxy.eventLoop, NIOLoopBound(proxy, eventLoop: proxy.eventLoop))],
            reports: { _ in nil }, mayReadMetrics: { _, _ in false }, publicPage: { _ in nil })
        var configuration = HTTPConfiguration()
        configuration.wallClock = { [timestamps = proxy.timestamps] in Int(timestamps.trustedSeconds) }
        return HTTPLoops(
            group: proxy.eventLoop, application: NotingRouter(router, handlers), configuration: configuration,
            logger: logger)
    }
}

/// The names of the routes that have got a request.
final class HandlerNames: @unchecked Sendable {
    // Unchecked: there is one thread.
    fileprivate(set) var all: Set<String> = []
}

private final class NotingRouter: HTTPApplication {
    private let router: ProxyRouter
    private let handlers: HandlerNames

    init(_ router: ProxyRouter, _ handlers: HandlerNames) {
        self.router = router
        self.handlers = handlers
    }

    func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
        let handler = router.accept(head, exchange: exchange)
        if let name = (handler as? ProxyRequest)?.call.routeName { handlers.all.insert(name) }
        return handler
    }

    func errorResponse(_ error: HTTPRequestError, head: RequestHead?) -> ErrorResponse {
        router.errorResponse(error, head: head)
    }
}

/// An identity service with one user, so that a run needs no file of users.
struct BucketOwner: IdentityProvider {
    static let account = "AUTH_owner"
    static let token = "gAAAAAowner"
    static let accessKey = Array("owner".utf8)
    static let secret = Array("secret".utf8)

    let revision: UInt64 = 0
    private let identity = Identity(
        user: accessKey, ownedAccounts: [Array(account.utf8)], groups: [], memberships: [], isResellerAdmin: false,
        isService: false)

    func verify(_ token: UnsafeRawBufferPointer, now: UInt64) -> Identity? {
        token.elementsEqual(Self.token.utf8) ? identity : nil
    }

    func signer(_ accessKey: [UInt8], now: UInt64) -> (identity: Identity, secret: [UInt8])? {
        accessKey == Self.accessKey ? (identity, Self.secret) : nil
    }

    func expiry(of token: [UInt8]) -> UInt64 { .max }
    func acceptsNames(in account: [UInt8], now: UInt64) -> Bool { false }
    func has(_ principal: IdentityPrincipal, now: UInt64) -> Bool { true }
}
