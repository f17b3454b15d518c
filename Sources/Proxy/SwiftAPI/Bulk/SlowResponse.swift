import HTTPServer
import NIOCore
import Proxy

/// Keeps a client waiting for a report by sending it white space. Releasing it stops its timer.
final class SlowResponse {
    private let request: ProxyRequest
    private let format: ListingFormat
    private var timer: Scheduled<Void>?
    private var hasBegun = false

    /// From one space to the next.
    static let interval = TimeAmount.seconds(10)

    /// - Parameter begins: whether the response begins at once, with 202. Otherwise it begins only if the work takes
    ///   long, with 200.
    init(_ request: ProxyRequest, _ format: ListingFormat, begins: Bool = false) {
        self.request = request
        self.format = format
        if begins { sendSpace(.accepted) } else { scheduleSpace() }
    }

    deinit { timer?.cancel() }

    /// The handler returns the result.
    func finish(_ report: BulkReport) -> ProxyResponse {
        timer.take()?.cancel()
        let body = report.render(format)
        guard hasBegun, !request.isGone else { return response(body) }
        request.exchange.write(ByteBuffer(string: "\r\n\r\n"))
        request.exchange.write(body)
        return request.finishResponse(.ok)
    }

    private func response(_ body: ByteBuffer? = nil) -> ProxyResponse {
        var headers = request.headers()
        headers.append("Content-Type", format.contentType)
        return ProxyResponse(.ok, headers, body: body)
    }

    private func scheduleSpace() {
        timer = request.exchange.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) { [weak self] in
            self?.sendSpace(.ok)
        }
    }

    private func sendSpace(_ status: HTTPStatus) {
        guard !request.isGone, hasBegun || !request.hasResponded else { return }
        if !hasBegun { request.startResponse(status, response().headers, contentLength: nil) }
        hasBegun = true
        request.exchange.write(ByteBuffer(string: " "))
        scheduleSpace()
    }
}
