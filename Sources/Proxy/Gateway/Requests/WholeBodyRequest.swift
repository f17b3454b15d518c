import HTTPServer
import NIOCore

/// A request whose body is read whole before anything is done with it: a list of names, a manifest.
class WholeBodyRequest: ObjectRequest {
    /// Bytes that are read at most; for more `tooLong` is the answer.
    var longestBody: Int { 0 }
    var tooLong: SwiftError { SwiftError(413) }
    private var gathered = ByteBuffer()
    private var isWanted = false
    private var hasEnded = false

    /// Has the body sent, and hears of it by `received`. Not before it is known that the caller may send one.
    func readBody() {
        guard head.contentLength.map({ $0 <= Int64(longestBody) }) ?? true else { return fail(tooLong) }
        isWanted = true
        if hasEnded { handOver() } else { exchange.resumeBody() }
    }

    func received(_ body: ByteBuffer) {}

    override func body(_ chunk: ByteBuffer) {
        guard !isAnswered else { return }
        guard gathered.readableBytes + chunk.readableBytes <= longestBody else {
            gathered = ByteBuffer()
            return fail(tooLong)
        }
        guard exchange.reserveBody(gathered.readableBytes + chunk.readableBytes, maximum: longestBody) else {
            gathered = ByteBuffer()
            return fail(SwiftError(503))
        }
        gathered.writeImmutableBuffer(chunk)
        if !isWanted { exchange.pauseBody() }
    }

    override func bodyEnded() {
        hasEnded = true
        if isWanted, !isAnswered { handOver() }
    }

    private func handOver() { confirmFacts { [self] in received(gathered) } }
}

/// An answer that is worked on for longer than some clients would wait for its first byte: it begins with white space.
final class SlowAnswer {
    private let request: SwiftRequest
    private let format: ListingFormat
    private var timer: Scheduled<Void>?
    private var hasBegun = false

    /// From one blank to the next.
    static let interval = TimeAmount.seconds(10)

    /// - Parameter begins: whether the first blank is sent at once, with 202; otherwise only when the work takes long, with 200.
    init(_ request: SwiftRequest, _ format: ListingFormat, begins: Bool = false) {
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
