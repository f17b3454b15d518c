import Access
package import HTTPServer
import NIOCore
package import Proxy

/// Starts the requests of the Swift API, and those for the pages that belong to no account.
package struct SwiftEntry: Sendable {
    /// Reports on this node by the last part of a path, as JSON; `nil` for an unknown one. May block.
    package typealias Reports = @Sendable (_ name: String) -> [UInt8]?
    /// Serves paths outside the API, such as `/metrics`; `nil` for an unknown one.
    package typealias Pages = @Sendable (_ path: String) -> (contentType: StaticString, body: [UInt8])?

    private let gateway: Gateway
    private let reports: Reports
    private let mayReadMetrics: @Sendable (RequestHead, HTTPExchange) -> Bool
    private let pages: Pages

    package init(
        gateway: Gateway, reports: @escaping Reports,
        mayReadMetrics: @escaping @Sendable (RequestHead, HTTPExchange) -> Bool,
        pages: @escaping Pages
    ) {
        self.gateway = gateway
        self.reports = reports
        self.mayReadMetrics = mayReadMetrics
        self.pages = pages
    }

    package static var routes: [RouteDescription] {
        (SwiftRoute.parameterRoutes + SwiftRoute.routes + SwiftRoute.syncRoutes).map {
            RouteDescription(name: $0.operation.name, methods: $0.methods)
        }
    }

    /// Starts a request whose path is one of the Swift API.
    ///
    /// - Parameter requestedPath: the path as the client knows it, if the host name has changed the one in `head`.
    /// - Throws: if the path or the query is not valid. Nothing has been sent then.
    package func accept(_ received: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, requestedPath: [UInt8]?)
        throws(OperationError) -> ProxyRequest
    {
        let head = received.withoutEmptySwiftHeaders
        let endpoint = try SwiftPath.parse(head.pathAndQuery, constraints: gateway.constraints)
        let call = SwiftCall(.endpoint(endpoint), parameters: try QueryParameters(head))
        call.requestedPath = requestedPath
        return start(head, loop, exchange, call)
    }

    /// Serves operators' reports, `/metrics` and `/crossdomain.xml`; `nil` for any other path.
    package func acceptPage(_ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange) -> ProxyRequest? {
        let path = String(decoding: head.pathAndQuery, as: UTF8.self)
        let task: SwiftCall.Task
        if SwiftOperators.isMeant(by: head) {
            task = .report(reports)
        } else if path == "/metrics", !mayReadMetrics(head, exchange) {
            task = .refuseMetrics
        } else if head.method == .get, path == "/crossdomain.xml", let policy = loop.settings?.crossDomainPolicy {
            task = .page(contentType: "application/xml", body: policy)
        } else if head.method == .get || head.method == .head, let page = pages(path) {
            task = .page(contentType: page.contentType, body: page.body)
        } else {
            return nil
        }
        return start(head, loop, exchange, SwiftCall(task))
    }

    /// Responds with an error to a request that has no route.
    package func refuse(_ error: OperationError, _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange)
        -> ProxyRequest
    {
        start(head, loop, exchange, SwiftCall(.refuse(error)))
    }

    /// The response to a request that the HTTP server itself refuses.
    package static func errorResponse(_ error: HTTPRequestError, _ gateway: Gateway) -> ErrorResponse {
        let transactionID = gateway.transactionID(extra: nil)
        var headers = ResponseHeaders()
        headers.append("X-Trans-Id", bytes: transactionID)
        headers.append("X-Openstack-Request-Id", bytes: transactionID)
        headers.append("Content-Type", "text/plain; charset=UTF-8")
        return ErrorResponse(headers: headers, body: ByteBuffer(string: error.reason.description + "\n"))
    }

    private func start(_ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, _ call: SwiftCall)
        -> ProxyRequest
    {
        let extra = head.value(of: "x-trans-id-extra").flatMap { $0.isEmpty ? nil : $0 }
        let request = ProxyRequest(
            head, exchange, from: Requester(tokenOf: head, gateway), call: call,
            transactionID: gateway.transactionID(extra: extra), gateway: gateway, loop: loop)
        request.start()
        return request
    }
}
