import Access
import HTTPServer
import NIOCore
import StorageWire

/// Takes requests of the Swift API to their handlers, and serves the pages that belong to no account.
///
/// Bound to its event loop.
final class SwiftEntry {
    private let gateway: Gateway
    private let call = SwiftCall()
    private let reports: OperatorRequest.Reports
    /// Whether a request may read `/metrics`.
    private let mayReadMetrics: @Sendable (RequestHead) -> Bool
    /// Serves paths outside the API (`/metrics`); `nil` for those that it does not know.
    private let publicPage: @Sendable (_ path: String) -> (contentType: StaticString, body: [UInt8])?

    init(
        gateway: Gateway, reports: @escaping OperatorRequest.Reports,
        mayReadMetrics: @escaping @Sendable (RequestHead) -> Bool,
        publicPage: @escaping @Sendable (_ path: String) -> (contentType: StaticString, body: [UInt8])?
    ) {
        self.gateway = gateway
        self.reports = reports
        self.mayReadMetrics = mayReadMetrics
        self.publicPage = publicPage
    }

    /// Starts a request whose path is one of the Swift API.
    ///
    /// - Parameters:
    ///   - head: without empty headers.
    ///   - requestedPath: the path as the client knows it, if the host name has changed the one in `head`.
    /// - Throws: if the path or the query is not valid. Nothing has been sent then.
    func accept(
        _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, requestedPath: [UInt8]?
    ) throws(OperationError) -> GatewayRequest {
        let endpoint = try SwiftPath.parse(head.pathAndQuery, constraints: gateway.constraints)
        let parameters = try QueryParameters(head)
        let request = make(endpoint, loop, head, parameters, exchange, transactionID(of: head))
        if let requestedPath { (request as? SiteGet)?.requestedPath = requestedPath }
        if let refusal = loop.settings?.refusal(of: request) {
            request.fail(refusal)
        } else {
            begin(request, parameters)
        }
        return request
    }

    /// Serves operators' reports, `/metrics` and `/crossdomain.xml`; `nil` for any other path.
    func acceptPage(_ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange) -> GatewayRequest? {
        if OperatorRequest.isMeant(by: head) {
            let request = makePlain(OperatorRequest.self, head, loop, exchange, transactionID(of: head))
            request.reports = reports
            request.run()
            return request
        }
        let isRefused = head.withPathAndQuery { $0.equals("/metrics") } && !mayReadMetrics(head)
        let page = isRefused ? nil : page(for: head, loop)
        guard isRefused || page != nil else { return nil }
        let request = makePlain(GatewayRequest.self, head, loop, exchange, transactionID(of: head))
        var headers = request.headers()
        if let page {
            headers.append("Content-Type", page.contentType)
            request.respond(.ok, headers, body: ByteBuffer(bytes: page.body))
        } else {
            headers.append("WWW-Authenticate", "Bearer realm=\"metrics\"")
            request.respond(HTTPStatus(rawValue: 401), headers)
        }
        return request
    }

    /// Responds with an error to a request that has no handler.
    ///
    /// - Parameter extra: the client's suffix for the transaction ID.
    func refuse(
        _ error: OperationError, _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, extra: [UInt8]? = nil
    ) -> GatewayRequest {
        let request = makePlain(GatewayRequest.self, head, loop, exchange, gateway.transactionID(extra: extra))
        request.fail(error)
        return request
    }

    /// The response to a request that the HTTP server itself refuses.
    static func errorResponse(_ error: HTTPRequestError, _ gateway: Gateway) -> ErrorResponse {
        let transactionID = gateway.transactionID(extra: nil)
        var headers = ResponseHeaders()
        headers.append("X-Trans-Id", bytes: transactionID)
        headers.append("X-Openstack-Request-Id", bytes: transactionID)
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        return ErrorResponse(headers: headers, body: ByteBuffer(string: error.reason.description + "\n"))
    }

    private func transactionID(of head: RequestHead) -> [UInt8] {
        gateway.transactionID(extra: head.value(of: "x-trans-id-extra"))
    }

    private func makePlain<Request: GatewayRequest>(
        _ type: Request.Type, _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, _ transactionID: [UInt8]
    ) -> Request {
        type.init(
            gateway: gateway, loop: loop, head: head, exchange: exchange, transactionID: transactionID, endpoint: .info,
            call: call)
    }

    private func page(for head: RequestHead, _ loop: ProxyLoop) -> (contentType: StaticString, body: [UInt8])? {
        let path = String(decoding: head.pathAndQuery, as: UTF8.self)
        if head.method == .get, path == "/crossdomain.xml", let policy = loop.settings?.crossDomainPolicy {
            return ("application/xml", policy)
        }
        return head.method == .get || head.method == .head ? publicPage(path) : nil
    }

    private func make(
        _ endpoint: GatewayEndpoint, _ loop: ProxyLoop, _ head: RequestHead, _ parameters: QueryParameters,
        _ exchange: HTTPExchange, _ transactionID: [UInt8]
    ) -> GatewayRequest {
        func request<Request: GatewayRequest>(_ type: Request.Type) -> GatewayRequest {
            type.init(
                gateway: gateway, loop: loop, head: head, exchange: exchange, transactionID: transactionID,
                endpoint: endpoint, call: call)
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
        case (.object, .get), (.object, .head): request(SwiftObjectGet.self)
        case (.object, .put):
            head.contains(.copyFrom)
                ? request(SwiftObjectCopy.self)
                : request(head.first("x-symlink-target") == nil ? SwiftObjectPut.self : SymlinkPut.self)
        case (.object, .copy): request(SwiftObjectCopy.self)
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
        if request is BulkDelete || request is SwiftObjectCopy { return request.run() }
        if let site = request as? SiteGet, case .container = request.endpoint { return site.enterContainer() }
        switch (request.endpoint, request.head.method) {
        case (.info, _), (.healthcheck, _), (.auth, _): request.run()
        case (_, .get), (_, .head): request.enterPipeline(for: .read)
        // The form itself is signed.
        case (_, .post) where request is FormPost: request.run()
        case (_, .put), (_, .post), (_, .delete): request.enterPipeline(for: .write)
        case (_, .options): request.enterPipeline(for: .options)
        default: request.run()
        }
    }
}
