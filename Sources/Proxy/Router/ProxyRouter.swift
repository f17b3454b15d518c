import Access
package import Daemon
package import HTTPServer
import IAM
package import NIOCore
package import Proxy
import S3API
import StorageWire
import SwiftAPI

/// The proxy behind a listener: decides by host, signature and path which API a request belongs to.
///
/// This is the only file that knows all APIs.
package final class ProxyRouter: HTTPApplication {
    package let gateway: Gateway
    private let routers: [ObjectIdentifier: LoopRouter]
    /// Takes requests for `internalPath` and below: what nodes ask of each other before they share a key.
    private let internalHandler: (@Sendable (RequestHead, HTTPExchange) -> any HTTPRequestHandler)?
    private let health: HealthProbe.Source?

    package let dashboard = DashboardRedirect()
    /// Set on a node with a cluster map, so that another site can link itself with it.
    package let cluster = SharedFunction<ClusterControls>()

    /// The routes of the S3 and Swift APIs.
    package static var routes: Set<RouteDescription> { Set(S3Entry.routes + SwiftEntry.routes) }

    /// Where requests go to `internalHandler`.
    package static let internalPath = Array("/ringfort/".utf8)

    package init(
        gateway: Gateway, loops: [(any EventLoop, NIOLoopBound<ProxyLoop>)],
        internalHandler: (@Sendable (RequestHead, HTTPExchange) -> any HTTPRequestHandler)? = nil,
        health: HealthProbe.Source? = nil,
        reports: @escaping @Sendable (_ name: String) -> [UInt8]?,
        mayReadMetrics: @escaping @Sendable (RequestHead, HTTPExchange) -> Bool,
        publicPage: @escaping @Sendable (_ path: String) -> (contentType: StaticString, body: [UInt8])?
    ) {
        self.gateway = gateway
        self.internalHandler = internalHandler
        self.health = health
        let routers = loops.map { eventLoop, loop in
            let swift = SwiftEntry(
                gateway: gateway, reports: reports, mayReadMetrics: mayReadMetrics, pages: publicPage)
            return (ObjectIdentifier(eventLoop), LoopRouter(gateway, loop, swift, S3Entry(gateway: gateway)))
        }
        self.routers = Dictionary(uniqueKeysWithValues: routers)
    }

    package func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
        guard let router = routers[ObjectIdentifier(exchange.eventLoop)] else {
            exchange.respond(.internalServerError, headers: ResponseHeaders(capacity: 0))
            return DiscardingRequestHandler.shared
        }
        let loop = router.loop.value
        if let probe = HealthProbe(head), !(probe.isMinIO ? isAboutBucket(head, loop) : S3Entry.isMeant(by: head)) {
            probe.respond(on: exchange, from: health)
            return DiscardingRequestHandler.shared
        }
        if let internalHandler, head.withPathAndQuery({ $0.starts(with: Self.internalPath) }),
            !isAboutBucket(head, loop)
        {
            if SiteEntry.isMeant(by: head) { return SiteEntry.accept(head, loop, exchange, gateway, cluster.value) }
            return internalHandler(head, exchange)
        }
        if head.withPathAndQuery({ $0.count == 1 }), loop.settings?.hostNames == nil, !isAboutBucket(head, loop),
            dashboard.respond(to: head, exchange)
        {
            return DiscardingRequestHandler.shared
        }
        return router.accept(head, loop, exchange)
    }

    package func errorResponse(_ error: HTTPRequestError, head: RequestHead?) -> ErrorResponse {
        head.flatMap { S3Entry.errorResponse(error, head: $0, gateway) } ?? SwiftEntry.errorResponse(error, gateway)
    }

    /// Whether the signature or the host makes this an S3 request, whatever its path.
    private func isAboutBucket(_ head: RequestHead, _ loop: ProxyLoop) -> Bool {
        guard !S3Entry.isMeant(by: head), !S3Entry.isFormUpload(head) else { return true }
        guard let host = head.host, let settings = loop.settings else { return false }
        return (settings.websiteDomains?.place(of: host) ?? settings.bucketDomains?.place(of: host))?.bucket != nil
    }
}

/// Routes the requests of one event loop, and is only used on that loop.
private final class LoopRouter: @unchecked Sendable {
    let loop: NIOLoopBound<ProxyLoop>
    private let gateway: Gateway
    private let swift: SwiftEntry
    private let s3: S3Entry

    init(_ gateway: Gateway, _ loop: NIOLoopBound<ProxyLoop>, _ swift: SwiftEntry, _ s3: S3Entry) {
        self.gateway = gateway
        self.loop = loop
        self.swift = swift
        self.s3 = s3
    }

    func accept(_ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange) -> any HTTPRequestHandler {
        if let question = gateway.question(of: head, accessKey: S3Entry.accessKey(of: head)) {
            return ask(question, head, loop, exchange)
        }
        return begin(head, loop, exchange)
    }

    private func begin(
        _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange
    ) -> any HTTPRequestHandler {
        if let domains = loop.settings?.websiteDomains, let host = head.host,
            let bucket = domains.place(of: host)?.bucket
        {
            return s3.acceptSite(head, loop, exchange, bucket: bucket)
        }
        if let domains = loop.settings?.bucketDomains, let host = head.host, let place = domains.place(of: host),
            !isHealthCheck(head)
        {
            return acceptSigned(head, loop, exchange, bucket: place.bucket)
        }
        if S3Entry.isMeant(by: head) { return acceptSigned(head, loop, exchange) }
        // What watches the proxies asks by any name.
        if let names = loop.settings?.hostNames, let host = head.host, head.targetForm != .asterisk,
            !isHealthCheck(head)
        {
            return accept(head, of: host, names, loop, exchange)
        }
        return routeByPath(head, loop, exchange)
    }

    /// S3, IAM, STS and MinIO's admin API share their signatures and their address.
    private func acceptSigned(_ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, bucket: [UInt8]? = nil)
        -> ProxyRequest
    {
        if bucket == nil, AdminEntry.isMeant(by: head) { return AdminEntry.accept(head, loop, exchange, gateway) }
        guard IAMEntry.isMeant(by: head) || bucket == nil && IAMEntry.isUnsigned(head) else {
            return s3.accept(head, loop, exchange, bucket: bucket)
        }
        return IAMEntry.accept(head, loop, exchange, gateway)
    }

    /// Routes a request without an S3 signature: a path that is not the Swift API's may still name a bucket.
    ///
    /// - Parameter requestedPath: as the client knows it, where that is another one than in the head.
    private func routeByPath(
        _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, requestedPath: [UInt8]? = nil
    ) -> ProxyRequest {
        if S3Entry.isFormUpload(head) || IAMEntry.isUnsigned(head) { return acceptSigned(head, loop, exchange) }
        do throws(OperationError) {
            return try swift.accept(head, loop, exchange, requestedPath: requestedPath)
        } catch {
            if let request = swift.acceptPage(head, loop, exchange) { return request }
            if S3Entry.mayName(head.pathAndQuery) { return s3.accept(head, loop, exchange) }
            return swift.refuse(error, head, loop, exchange)
        }
    }

    /// Where hosts may name accounts and containers.
    private func accept(
        _ head: RequestHead, of host: [UInt8], _ names: HostNames, _ loop: ProxyLoop, _ exchange: HTTPExchange
    ) -> any HTTPRequestHandler {
        let aliases = loop.settings?.aliases
        let decision = names.decide(host) { aliases?.alias(of: $0, now: .now()) ?? .none }
        switch decision {
        case .plain: return routeByPath(head, loop, exchange)
        case .below(let start):
            let path = Array(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") })
            let moved = head.with(pathAndQuery: start + head.pathAndQuery)
            return routeByPath(moved, loop, exchange, requestedPath: path)
        case .refused(let error): return swift.refuse(error, head, loop, exchange)
        case .ask(let name):
            let waiting = PostponedRequest(exchange)
            let bound = NIOLoopBound((loop, waiting), eventLoop: loop.eventLoop)
            let isAsked = aliases?.find(name, on: loop.workers) { [self] in
                bound.eventLoop.execute { [self] in
                    let (loop, waiting) = bound.value
                    waiting.end { accept(head, of: host, names, loop, exchange) }
                }
            }
            return isAsked ?? false ? waiting : swift.refuse(OperationError.noIdentityService, head, loop, exchange)
        }
    }

    /// Begins the request when it is known whose token or access key it has.
    private func ask(
        _ question: IdentityQuestion, _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange
    ) -> any HTTPRequestHandler {
        let waiting = PostponedRequest(exchange)
        let bound = NIOLoopBound((loop, waiting), eventLoop: loop.eventLoop)
        gateway.users.distantIdentity?.ask(question, now: gateway.now()) { [self] isAnswered in
            bound.eventLoop.execute { [self] in
                let (loop, waiting) = bound.value
                waiting.end {
                    guard isAnswered else {
                        return swift.refuse(OperationError.noIdentityService, head, loop, exchange)
                    }
                    // There may be another one: that of a service.
                    return accept(head, loop, exchange)
                }
            }
        }
        return waiting
    }

    /// Load balancers ask under any host name. Other requests for this path are about an object of that name.
    private func isHealthCheck(_ head: RequestHead) -> Bool {
        head.withPathAndQuery { $0.equals("/healthcheck") } && (head.method == .get || head.method == .head)
            && !S3Entry.isMeant(by: head)
    }
}
