package import HTTPServer
import NIOCore

/// Serves `/healthcheck` on the cloud port, and passes every other request on.
package final class HealthEndpoint: HTTPApplication {
    private let next: any HTTPApplication
    private let monitor: HealthMonitor

    package init(before next: any HTTPApplication, monitor: HealthMonitor) {
        self.next = next
        self.monitor = monitor
    }

    package func errorResponse(_ error: HTTPRequestError, head: RequestHead?) -> ErrorResponse {
        next.errorResponse(error, head: head)
    }

    package func accept(_ head: RequestHead, exchange: HTTPExchange) -> any HTTPRequestHandler {
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        guard path.elementsEqual("/healthcheck".utf8), head.method == .get || head.method == .head else {
            return next.accept(head, exchange: exchange)
        }
        var headers = ResponseHeaders()
        headers.append("Content-Type", "text/plain")
        headers.append("Cache-Control", "no-store")
        // Anybody may ask, so the response names the finding and none of its details.
        let problem = monitor.report.cloud?.check
        exchange.respond(
            HTTPStatus(rawValue: problem == nil ? 200 : 503), headers: headers,
            body: ByteBuffer(string: problem ?? "OK"))
        return DiscardingRequestHandler.shared
    }
}
