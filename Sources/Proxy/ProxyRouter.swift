import Access
package import HTTPServer
package import NIOCore
import StorageWire

/// The Swift API behind a listener: takes each request to its handler.
///
/// The order of what happens to every request: transaction id, path, public endpoints, identity and rights, operation.
package final class ProxyRouter: HTTPApplication {
    private let gateway: Gateway
    private let loops: [ObjectIdentifier: NIOLoopBound<ProxyLoop>]
    /// Answers paths outside the API (`/metrics`); `nil` for those that it does not know.
    private let publicPage: @Sendable (_ path: String) -> (contentType: StaticString, body: [UInt8])?
    /// Takes requests for `internalPath` and below, which is no account: what nodes ask of each other before they share a key.
    private let internalHandler: (@Sendable (RequestHead, HTTPExchange) -> any HTTPRequestHandler)?

    private let reports: OperatorRequest.Reports
    /// Whether a request may read `/metrics`.
    private let mayReadMetrics: @Sendable (RequestHead) -> Bool

    /// Where requests go to `internalHandler`.
    package static let internalPath = Array("/ringfort/".utf8)

    package init(
        gateway: Gateway, loops: [(any EventLoop, NIOLoopBound<ProxyLoop>)],
        internalHandler: (@Sendable (RequestHead, HTTPExchange) -> any HTTPRequestHandler)? = nil,
        reports: @escaping @Sendable (_ name: String) -> [UInt8]?,
        mayReadMetrics: @escaping @Sendable (RequestHead) -> Bool,
        publicPage: @escaping @Sendable (_ path: String) -> (contentType: StaticString, body: [UInt8])?
    ) {
        self.gateway = gateway
        self.loops = Dictionary(uniqueKeysWithValues: loops.map { (ObjectIdentifier($0.0), $0.1) })
        self.publicPage = publicPage
        self.internalHandler = internalHandler
        self.reports = reports
        self.mayReadMetrics = mayReadMetrics
    }

    package func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
        guard let loop = loops[ObjectIdentifier(exchange.eventLoop)]?.value else {
            exchange.respond(.internalServerError, headers: ResponseHeaders(capacity: 0))
            return DiscardingRequestHandler.shared
        }
        if let internalHandler, head.withPathAndQuery({ $0.starts(with: Self.internalPath) }),
            !isAboutBucket(head, loop)
        {
            return internalHandler(head, exchange)
        }
        if let question = gateway.question(of: head) { return ask(question, head, loop, exchange) }
        return begin(head, loop, exchange)
    }

    /// Whether the signature or the host makes this an S3 request, whatever its path.
    private func isAboutBucket(_ head: RequestHead, _ loop: ProxyLoop) -> Bool {
        guard !S3Entry.isMeant(by: head), !S3Entry.isFormUpload(head) else { return true }
        guard let host = head.host, let settings = loop.settings else { return false }
        return (settings.websiteDomains?.place(of: host) ?? settings.bucketDomains?.place(of: host))?.bucket != nil
    }

    /// Load balancers ask under any host name. Other requests for this path are about an object of that name.
    private func isHealthCheck(_ head: RequestHead) -> Bool {
        head.withPathAndQuery { $0.equals("/healthcheck") } && (head.method == .get || head.method == .head)
            && !S3Entry.isMeant(by: head)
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
                    guard isAnswered else { return refuse(OperationError(.unavailable), head, loop, exchange) }
                    // There may be another one: that of a service.
                    return gateway.question(of: head).map { ask($0, head, loop, exchange) }
                        ?? begin(head, loop, exchange)
                }
            }
        }
        return waiting
    }

    private func begin(
        _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange
    ) -> any HTTPRequestHandler {
        if let domains = loop.settings?.websiteDomains, let host = head.host,
            let bucket = domains.place(of: host)?.bucket
        {
            return S3Entry(gateway: gateway).acceptSite(head, loop, exchange, bucket: bucket)
        }
        if let domains = loop.settings?.bucketDomains, let host = head.host, let place = domains.place(of: host),
            !isHealthCheck(head)
        {
            return S3Entry(gateway: gateway).accept(head, loop, exchange, bucket: place.bucket)
        }
        if S3Entry.isMeant(by: head) { return S3Entry(gateway: gateway).accept(head, loop, exchange) }
        // What watches the proxies asks by any name.
        if let names = loop.settings?.hostNames, let host = head.host, head.targetForm != .asterisk,
            !isHealthCheck(head)
        {
            return accept(head, of: host, names, loop, exchange)
        }
        return accept(head, loop, exchange)
    }

    /// - Parameter requestedPath: as the client knows it, where that is another one than in the head.
    private func accept(
        _ received: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, requestedPath: [UInt8]? = nil
    ) -> GatewayRequest {
        if S3Entry.isFormUpload(received) { return S3Entry(gateway: gateway).accept(received, loop, exchange) }
        let head = received.withoutEmptySwiftHeaders
        let transactionID = gateway.transactionID(extra: head.value(of: "x-trans-id-extra"))
        do throws(OperationError) {
            let endpoint = try SwiftPath.parse(head.pathAndQuery, constraints: gateway.constraints)
            let parameters = try QueryParameters(head)
            let request = make(endpoint, loop, head, parameters, exchange, transactionID)
            request.requestedPath = requestedPath
            if let refusal = loop.settings?.refusal(of: request) {
                request.fail(refusal)
            } else {
                begin(request, parameters)
            }
            return request
        } catch {
            if OperatorRequest.isMeant(by: head) {
                let request = OperatorRequest(
                    gateway: gateway, loop: loop, head: head, exchange: exchange, transactionID: transactionID,
                    endpoint: .info)
                request.reports = reports
                request.run()
                return request
            }
            if head.withPathAndQuery({ $0.equals("/metrics") }), !mayReadMetrics(head) {
                let request = GatewayRequest(
                    gateway: gateway, loop: loop, head: head, exchange: exchange, transactionID: transactionID,
                    endpoint: .info)
                var headers = request.headers()
                headers.append("WWW-Authenticate", "Bearer realm=\"metrics\"")
                request.respond(HTTPStatus(rawValue: 401), headers)
                return request
            }
            let page = page(for: head, loop)
            if page == nil, S3Entry.mayName(head.pathAndQuery) {
                return S3Entry(gateway: gateway).accept(head, loop, exchange)
            }
            let request = GatewayRequest(
                gateway: gateway, loop: loop, head: head, exchange: exchange, transactionID: transactionID,
                endpoint: .info)
            if let page {
                var headers = request.headers()
                headers.append("Content-Type", page.contentType)
                request.respond(.ok, headers, body: ByteBuffer(bytes: page.body))
            } else {
                request.fail(error)
            }
            return request
        }
    }

    private func page(for head: RequestHead, _ loop: ProxyLoop) -> (contentType: StaticString, body: [UInt8])? {
        let path = String(decoding: head.pathAndQuery, as: UTF8.self)
        if head.method == .get, path == "/crossdomain.xml", let policy = loop.settings?.crossDomainPolicy {
            return ("application/xml", policy)
        }
        return head.method == .get || head.method == .head ? publicPage(path) : nil
    }

    /// Where hosts may name accounts and containers.
    private func accept(
        _ head: RequestHead, of host: [UInt8], _ names: HostNames, _ loop: ProxyLoop, _ exchange: HTTPExchange
    ) -> any HTTPRequestHandler {
        let aliases = loop.settings?.aliases
        let decision = names.decide(host) { aliases?.alias(of: $0, now: .now()) ?? .none }
        switch decision {
        case .plain: return accept(head, loop, exchange)
        case .below(let start):
            let path = Array(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") })
            let moved = head.with(pathAndQuery: start + head.pathAndQuery)
            return accept(moved, loop, exchange, requestedPath: path)
        case .refused(let error): return refuse(error, head, loop, exchange)
        case .ask(let name):
            let waiting = PostponedRequest(exchange)
            let bound = NIOLoopBound((loop, waiting), eventLoop: loop.eventLoop)
            let isAsked = aliases?.find(name, on: loop.workers) { [self] in
                bound.eventLoop.execute { [self] in
                    let (loop, waiting) = bound.value
                    waiting.end { accept(head, of: host, names, loop, exchange) }
                }
            }
            return isAsked ?? false ? waiting : refuse(OperationError(.unavailable), head, loop, exchange)
        }
    }

    private func refuse(
        _ error: OperationError, _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange
    ) -> GatewayRequest {
        let request = GatewayRequest(
            gateway: gateway, loop: loop, head: head, exchange: exchange,
            transactionID: gateway.transactionID(extra: nil),
            endpoint: .info)
        request.fail(error)
        return request
    }

    package func errorResponse(_ error: HTTPRequestError, head: RequestHead?) -> ErrorResponse {
        if let head, let response = S3Entry(gateway: gateway).errorResponse(error, head: head) { return response }
        let transactionID = gateway.transactionID(extra: nil)
        var headers = ResponseHeaders()
        headers.append("X-Trans-Id", bytes: transactionID)
        headers.append("X-Openstack-Request-Id", bytes: transactionID)
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        return ErrorResponse(headers: headers, body: ByteBuffer(string: error.reason.description + "\n"))
    }

    private func make(
        _ endpoint: GatewayEndpoint, _ loop: ProxyLoop, _ head: RequestHead, _ parameters: QueryParameters,
        _ exchange: HTTPExchange, _ transactionID: [UInt8]
    ) -> GatewayRequest {
        func request<Request: GatewayRequest>(_ type: Request.Type) -> GatewayRequest {
            type.init(
                gateway: gateway, loop: loop, head: head, exchange: exchange, transactionID: transactionID,
                endpoint: endpoint)
        }
        if let sync = loop.settings?.sync, sync.isMeant(by: head, for: endpoint, from: exchange) {
            return request(GatewayRequest.ofSync(endpoint, head))
        }
        if !parameters.isEmpty, let special = special(endpoint, head, parameters) { return request(special) }
        let isRead = head.method == .get || head.method == .head
        return switch (endpoint, head.method) {
        case (.info, _), (.healthcheck, _), (.auth, _): request(PublicRequest.self)
        case (_, .options): request(OptionsRequest.self)
        case (_, .post) where FormPost.isMeant(by: head): request(FormPost.self)
        case (.account, .get), (.account, .head): request(AccountRead.self)
        case (.account, .put), (.account, .post): request(AccountWrite.self)
        case (.account, .delete): request(AccountDelete.self)
        case (.container, _) where isRead && SiteGet.isMeant(by: head): request(SiteGet.self)
        case (.object, _) where isRead && SiteGet.isMeant(by: head): request(SiteGet.self)
        case (.container, .get), (.container, .head): request(ContainerRead.self)
        case (.container, .put), (.container, .post): request(ContainerWrite.self)
        case (.container, .delete): request(ContainerDelete.self)
        case (.object, .get), (.object, .head): request(ObjectGet.self)
        case (.object, .put):
            head.contains(.copyFrom)
                ? request(ObjectCopy.self)
                : request(head.first("x-symlink-target") == nil ? ObjectPut.self : SymlinkPut.self)
        case (.object, .copy): request(ObjectCopy.self)
        case (.object, .post): request(ObjectPost.self)
        case (.object, .delete): request(ObjectDelete.self)
        default: request(GatewayRequest.self)
        }
    }

    /// Requests that a parameter makes into something else.
    private func special(
        _ endpoint: GatewayEndpoint, _ head: RequestHead, _ parameters: QueryParameters
    ) -> GatewayRequest.Type? {
        if TemporaryURL.isMeant(by: parameters) { return nil }
        let manifest = parameters.value(of: "multipart-manifest")
        let hasVersion = parameters.value(of: "version-id").map { !$0.isEmpty } ?? false
        return switch (endpoint, head.method) {
        case (.info, _), (.healthcheck, _), (.auth, _): nil
        case (_, .post) where parameters.contains("bulk-delete"): BulkDelete.self
        case (_, .delete) where parameters.contains("bulk-delete"): BulkDelete.self
        case (_, .put) where parameters.contains("extract-archive"): ArchivePut.self
        case (.object, .put) where manifest?.equals("put") ?? false: ManifestPut.self
        case (.object, .delete) where manifest?.equals("delete") ?? false:
            parameters.value(of: "async")?.isTrueValue ?? false ? ManifestDeleteAtOnce.self : ManifestDelete.self
        case (.object, .get) where hasVersion, (.object, .head) where hasVersion: VersionGet.self
        case (.object, .put) where hasVersion && !head.contains(.copyFrom): VersionPut.self
        case (.object, .post) where hasVersion: VersionPost.self
        case (.object, .delete) where hasVersion: VersionDelete.self
        case (.container, .get) where parameters.contains("versions"): VersionsRead.self
        default: nil
        }
    }

    private func begin(_ request: GatewayRequest, _ parameters: QueryParameters) {
        if let sync = request.loop.settings?.sync,
            sync.isMeant(by: request.head, for: request.endpoint, from: request.exchange)
        {
            return request.enter(by: sync) { [self] in authorize(request) }
        }
        if !parameters.isEmpty, request.container != nil, request.head.method != .options,
            TemporaryURL.isMeant(by: parameters)
        {
            return request.enter(by: parameters) { [self] in authorize(request) }
        }
        // It looks at the rights for each file.
        if !parameters.isEmpty, request is ArchivePut { return request.run() }
        authorize(request)
    }

    private func authorize(_ request: GatewayRequest) {
        // They look at the rights for each name.
        if request is BulkDelete || request is ObjectCopy { return request.run() }
        if let site = request as? SiteGet, case .container = request.endpoint { return site.enterContainer() }
        switch (request.endpoint, request.head.method) {
        case (.info, _), (.healthcheck, _), (.auth, _): request.run()
        case (_, .get), (_, .head): request.authorize(.read)
        // The form itself is signed.
        case (_, .post) where request is FormPost: request.run()
        case (_, .put), (_, .post), (_, .delete): request.authorize(.write)
        case (_, .options): request.authorize(.options)
        default: request.run()
        }
    }
}
