import Access
import Daemon
package import HTTPServer
import NIOCore
package import Proxy

/// Recognizes and starts the requests that another site sends to link itself with this one, or over its link.
package enum SiteEntry {
    /// For a path below `/ringfort/`.
    package static func isMeant(by head: RequestHead) -> Bool {
        head.method == .post && head.first("x-ringfort-site") != nil
            && head.pathAndQuery.elementsEqual(SiteSecret.path.utf8)
    }

    package static func accept(
        _ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, _ gateway: Gateway,
        _ cluster: ClusterControls?
    ) -> ProxyRequest {
        let request = ProxyRequest(
            head, exchange, from: .anonymous, call: SiteRequest(loop, cluster),
            transactionID: gateway.transactionID(extra: nil),
            gateway: gateway, loop: loop)
        request.start()
        return request
    }
}

/// Its body is encrypted with a token or the link's secret, which also proves who has sent it.
private final class SiteRequest: APICall {
    private let loop: ProxyLoop
    private let cluster: ClusterControls?
    private var operation: SiteOperation?
    private var isAuthentic = false

    private static let maxOtherBytes = 8 << 10

    init(_ loop: ProxyLoop, _ cluster: ClusterControls?) {
        self.loop = loop
        self.cluster = cluster
    }

    var api: API { .s3 }
    var serviceName: String { "site" }

    nonisolated(nonsending) func handle(_ request: ProxyRequest) async throws -> ProxyResponse {
        let words = (request.head.value(of: "x-ringfort-site") ?? []).split(separator: 32).map {
            String(decoding: $0, as: UTF8.self)
        }
        guard words.count == 2, let operation = SiteOperation(rawValue: words[0]) else {
            throw OperationError(.invalid, "it does not know this request")
        }
        self.operation = operation
        let desk = try SiteDesk(operation, secretID: words[1], loop, request.gateway.users, cluster: cluster)
        let limit = operation == .exchange ? SiteExchange.maxMessageBytes : Self.maxOtherBytes
        let body = try await desk.respond(to: Array(request.readBody(limit: limit).readableBytesView))
        isAuthentic = true
        return request.response(.ok, contentType: "application/octet-stream", body: ByteBuffer(bytes: body))
    }

    func conditionValues(_ key: String, action: String, of request: ProxyRequest) -> [[UInt8]]? { nil }

    func beginHeaders(_ headers: inout ResponseHeaders, of request: ProxyRequest) {
        headers.append("x-ringfort-site", "1")
    }

    func response(to request: ProxyRequest, for error: any Error) -> ProxyResponse {
        let (status, reason) = SiteDesk.refusal(for: error)
        return request.response(
            HTTPStatus(rawValue: status), contentType: "text/plain", body: ByteBuffer(string: reason))
    }

    func metrics(of request: ProxyRequest, status: UInt16) -> OperationMetrics {
        request.gateway.metrics.recorder.metrics(api: "site", operation: operation?.rawValue ?? "Other")
    }

    func loggedUser(of request: ProxyRequest, status: UInt16) -> [UInt8]? {
        isAuthentic ? Array("linked-site".utf8) : nil
    }

    func failedSignIn(of request: ProxyRequest, status: UInt16) -> FailedSignIn? {
        status == 403 ? FailedSignIn(reason: "InvalidToken", user: nil) : nil
    }

    func changesConfiguration(_ request: ProxyRequest) -> Bool {
        isAuthentic && [.survey, .link, .unlink].contains(operation)
    }

    func complete(_ record: inout AuditRecord, of request: ProxyRequest) {}
}
