import Daemon
import Encoding
import HTTPServer
import JSON
import NIOCore

/// An answer in bytes.
struct Response: Sendable {
    let status: HTTPStatus
    var headers: [(name: String, value: String)]
    let body: [UInt8]?
    private(set) var type = "application/json"
    var id = "req-\(UUIDText.make())"
    var stream: (body: Reply.Stream, transfer: Transfer)?

    init(_ reply: Reply) {
        status = HTTPStatus(rawValue: reply.status)
        headers = reply.headers
        body = reply.body?.encoded
        type = reply.type
    }

    /// - Parameters:
    ///   - service: `nil` when no service has such a path.
    ///   - head: says what the client takes.
    init(_ fault: Fault, _ service: Service?, for head: RequestHead? = nil) {
        status = HTTPStatus(rawValue: fault.status)
        let title = "\(status.reason)"
        let taken = head?.string("accept") ?? ""
        if service?.errorsArePages ?? false, !taken.contains("json"), taken.contains("*/*") || taken.contains("html") {
            type = "text/html; charset=UTF-8"
            headers = []
            body = Array(Self.page("\(fault.status) \(title)", fault.message).utf8)
            return
        }
        let document =
            service?.render(fault, title)
            ?? [
                "error": [
                    "code": .integer(Int(fault.status)), "message": .string(fault.message), "title": .string(title),
                ]
            ]
        headers = []
        body = document.encoded
    }

    private static func page(_ title: String, _ message: String) -> String {
        let text = Markup.escaped(message)
        return """
            <html>
             <head>
              <title>\(title)</title>
             </head>
             <body>
              <h1>\(title)</h1>
              \(text)
             </body>
            </html>
            """
    }
}

/// Collects a body, and sends the answer. Bound to its event loop.
final class ServiceRequest: HTTPRequestHandler {
    private let application: ServiceApplication
    private let head: RequestHead
    private let exchange: HTTPExchange
    private var bytes: [UInt8] = []
    private var isOver = false
    private let trace: RequestTrace?
    /// The body, where a thread takes it while it comes.
    private let input: Inbox?
    private let output: ResponseOutput

    /// For a body, in or out, that the buffer budget has no room for.
    private static var outOfMemory: Response {
        var response = Response(Fault(503, "The service is out of buffer memory. Try again later."), nil)
        response.headers.append(("Retry-After", "1"))
        return response
    }

    init(_ application: ServiceApplication, _ head: RequestHead, _ exchange: HTTPExchange) {
        self.application = application
        self.head = head
        self.exchange = exchange
        output = ResponseOutput(exchange)
        trace = application.recorder.map { RequestTrace($0) }
        guard application.isStreaming(head) else {
            input = nil
            return
        }
        // Nothing is read from the client before somebody wants it.
        exchange.pauseBody()
        let input = Inbox(isPaused: true) { exchange.eventLoop.execute { exchange.resumeBody() } }
        self.input = input
        answer([], pipe: input)
    }

    func body(_ chunk: ByteBuffer) {
        if let input {
            if input.push(chunk) { exchange.pauseBody() }
            return
        }
        guard !isOver else { return }
        guard bytes.count + chunk.readableBytes <= ServiceApplication.largestBody else {
            isOver = true
            return Self.send(
                Response(Fault(413, "The body is too large."), nil), output, application, to: exchange, head, trace)
        }
        guard exchange.reserveBody(bytes.count + chunk.readableBytes, maximum: ServiceApplication.largestBody) else {
            isOver = true
            return Self.send(Self.outOfMemory, output, application, to: exchange, head, trace)
        }
        bytes.append(contentsOf: chunk.readableBytesView)
    }

    func bodyEnded() {
        if let input { return input.end() }
        guard !isOver else { return }
        isOver = true
        answer(bytes, pipe: nil)
        bytes = []
    }

    func writabilityChanged(_ writable: Bool) { output.writabilityChanged(writable) }

    func disconnected(_ reason: DisconnectReason) {
        isOver = true
        input?.end(ResponseOutput.gone)
        output.disconnected()
        trace?.disconnected(head, exchange)
    }

    private func answer(_ body: [UInt8], pipe: Inbox?) {
        // The body waits for a worker thread even if its client disconnects.
        let lease = exchange.leaseDocument()
        application.answer(head, body, pipe: pipe, from: exchange.remoteAddress, trace: trace) {
            [exchange, head, output, application, trace] response in
            withExtendedLifetime(lease) {}
            exchange.eventLoop.execute { Self.send(response, output, application, to: exchange, head, trace) }
        }
    }

    private static func send(
        _ response: Response, _ output: ResponseOutput, _ application: ServiceApplication,
        to exchange: HTTPExchange, _ head: RequestHead, _ trace: RequestTrace?
    ) {
        // Only a read is refused this late: a write has already happened.
        if head.method == .get, response.stream == nil, !exchange.reserveResponse(response.body?.count ?? 0) {
            return send(outOfMemory, output, application, to: exchange, head, trace)
        }
        let (status, id) = (response.status.rawValue, response.id)
        var headers = ResponseHeaders()
        for (name, value) in response.headers {
            _ = Array(name.utf8).withUnsafeBytes { name in
                Array(value.utf8).withUnsafeBytes { headers.append(name: name, value: $0) }
            }
        }
        headers.append("Vary", "X-Auth-Token")
        headers.append("x-openstack-request-id", response.id)
        if response.body != nil { headers.append("Content-Type", response.type) }
        guard let stream = response.stream else {
            exchange.respond(response.status, headers: headers, body: response.body.map { ByteBuffer(bytes: $0) })
            trace?.finish(status: status, requestID: id, head, exchange)
            return
        }
        trace?.noteStream(status: status, requestID: id, length: stream.body.length)
        exchange.start(response.status, headers: headers, contentLength: stream.body.length)
        guard head.method != .head else {
            stream.transfer.end()
            trace?.finish(status: status, requestID: id, head, exchange)
            return exchange.finish()
        }
        application.send(stream, to: output) { isWhole in
            exchange.eventLoop.execute {
                trace?.finish(status: isWhole ? status : 500, requestID: id, head, exchange)
                if isWhole { exchange.finish() } else { exchange.abort() }
            }
        }
    }
}
