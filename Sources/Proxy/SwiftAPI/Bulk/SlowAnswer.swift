import HTTPServer
import NIOCore

/// An answer that is worked on for longer than some clients would wait for its first byte: it begins with white space.
final class SlowAnswer {
    private let request: GatewayRequest
    private let format: ListingFormat
    private var timer: Scheduled<Void>?
    private var hasBegun = false

    /// From one blank to the next.
    static let interval = TimeAmount.seconds(10)

    /// - Parameter begins: whether the first blank is sent at once, with 202; otherwise only when the work takes long, with 200.
    init(_ request: GatewayRequest, _ format: ListingFormat, begins: Bool = false) {
        self.request = request
        self.format = format
        if begins { beat(.accepted) } else { wait() }
    }

    deinit { timer?.cancel() }

    private func wait() {
        timer = request.loop.eventLoop.assumeIsolated().scheduleTask(in: Self.interval) { [weak self] in
            self?.beat(.ok)
        }
    }

    private func beat(_ status: HTTPStatus) {
        guard !request.isGone else { return }
        if !hasBegun {
            guard !request.isAnswered else { return }
            hasBegun = true
            request.start(status, headers, contentLength: nil)
        }
        request.exchange.write(ByteBuffer(string: " "))
        wait()
    }

    private var headers: ResponseHeaders {
        var headers = request.headers()
        headers.append("Content-Type", format.contentType)
        return headers
    }

    func end(_ report: BulkReport) {
        timer?.cancel()
        timer = nil
        guard !request.isGone else { return }
        let body = report.render(format)
        guard hasBegun else { return request.respond(.ok, headers, body: body) }
        request.exchange.write(ByteBuffer(string: "\r\n\r\n"))
        request.exchange.write(body)
        request.finished(status: .ok)
    }
}
