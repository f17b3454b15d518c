import Access
import Daemon
import HTTPServer
import NIOCore
import PlatformKit

/// Carries one request from its event loop to a worker thread, and the response back.
final class PageExchange: HTTPRequestHandler {
    private let dashboard: Dashboard
    private var request: WebRequest
    private let responder: Responder
    private var form: [UInt8] = []
    private var isSubmitted = false

    private static let maxFormBytes = 1 << 20
    private static let disconnected = Fault(400, "The client disconnected.")
    private static let busy = Fault(503, "Too many requests or transfers are under way. Try again later.")

    init(_ dashboard: Dashboard, _ head: RequestHead, _ exchange: HTTPExchange) {
        self.dashboard = dashboard
        request = WebRequest(head, exchange, publicOrigin: dashboard.configuration.publicOrigin)
        responder = Responder(
            head: head, exchange: exchange, recorder: dashboard.configuration.recorder,
            audit: dashboard.configuration.audit)
        guard head.method == .put else { return }
        exchange.pauseBody()
        request.upload = Inbox(isPaused: true) { exchange.eventLoop.execute { exchange.resumeBody() } }
        submit()
    }

    func body(_ chunk: ByteBuffer) {
        if let upload = request.upload {
            if upload.push(chunk) { responder.exchange.pauseBody() }
            return
        }
        guard !isSubmitted else { return }
        let size = form.count + chunk.readableBytes
        guard size <= Self.maxFormBytes, responder.exchange.reserveBody(size, maximum: Self.maxFormBytes) else {
            isSubmitted = true
            return responder.send(.text(size > Self.maxFormBytes ? Fault(413, "The form is too large.") : Self.busy))
        }
        form.append(contentsOf: chunk.readableBytesView)
    }

    func bodyEnded() {
        request.upload?.end()
        guard !isSubmitted else { return }
        request.form = Fields(form)
        form = []
        submit()
    }

    func writabilityChanged(_ writable: Bool) { if writable { responder.output.openWide() } }

    func disconnected(_ reason: DisconnectReason) {
        request.upload?.end(Self.disconnected)
        responder.output.end(Self.disconnected)
    }

    private func submit() {
        isSubmitted = true
        let lease = responder.exchange.leaseDocument()
        let isAdmitted = dashboard.submit(request) { [responder] response in
            withExtendedLifetime(lease) { responder.send(response) }
        }
        if !isAdmitted { responder.send(.text(Self.busy)) }
    }
}

/// Sends a response from any thread, and records it.
private struct Responder: Sendable {
    let head: RequestHead
    let exchange: HTTPExchange
    let recorder: RequestRecorder
    let audit: (any AuditSink)?
    let output = Gate(isOpen: true)
    let began = NIODeadline.now()

    /// Blocks while a stream is being sent.
    func send(_ response: WebResponse) {
        let (status, headers) = (HTTPStatus(rawValue: response.status), response.encodedHeaders)
        let (operation, user) = (response.operation, response.user)
        guard let stream = response.stream else {
            let body = status.isBodiless ? nil : ByteBuffer(bytes: response.body)
            return exchange.eventLoop.execute {
                let hasRoom = head.method != .get || exchange.reserveResponse(body?.readableBytes ?? 0)
                let status = hasRoom ? status : HTTPStatus(rawValue: 503)
                exchange.respond(status, headers: hasRoom ? headers : ResponseHeaders(), body: hasRoom ? body : nil)
                record(status.rawValue, operation, user)
            }
        }
        let length = stream.length
        exchange.eventLoop.execute { exchange.start(status, headers: headers, contentLength: length) }
        let isWhole = head.method == .head || (try? pump(stream.next)) == true
        exchange.eventLoop.execute {
            if isWhole { exchange.finish() } else { exchange.abort() }
            record(isWhole ? status.rawValue : 499, operation, user)
        }
    }

    /// False if the client has gone.
    private func pump(_ next: () throws -> [UInt8]?) throws -> Bool {
        while let bytes = try next() {
            guard output.pass() else { return false }
            exchange.eventLoop.execute {
                exchange.write(ByteBuffer(bytes: bytes))
                if exchange.isWritable { output.open() }
            }
        }
        return true
    }

    private func record(_ status: UInt16, _ operation: String, _ user: String?) {
        let nanoseconds = UInt64(clamping: (NIODeadline.now() - began).nanoseconds)
        recorder.metrics(api: "dashboard", operation: operation).record(
            status: status, nanoseconds: nanoseconds, receivedBytes: exchange.receivedBytes,
            sentBytes: exchange.sentBytes)
        if status == 403, let audit, audit.isEnabled { audit.add(refusal(of: user)) }
        guard let accessLog = recorder.accessLog else { return }
        var entry = AccessLogFile.Entry(
            api: "dashboard", operation: operation, status: status, nanoseconds: nanoseconds)
        entry.requestID = "req-\(UUIDText.make())"
        entry.client = exchange.clientAddress?.ipAddress
        entry.user = user
        entry.method = String(decoding: head.methodBytes, as: UTF8.self)
        entry.path = String(decoding: head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
        entry.receivedBytes = exchange.receivedBytes
        entry.sentBytes = exchange.sentBytes
        accessLog.append(entry)
    }

    private func refusal(of user: String?) -> AuditRecord {
        var record = AuditRecord(service: "dashboard", action: "dashboard:page", result: .refused)
        record.status = 403
        record.user = user
        record.isAuthenticated = user != nil
        record.address = exchange.clientAddress?.ipAddress
        record.method = String(decoding: head.methodBytes, as: UTF8.self)
        record.resource = String(decoding: head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
        return record
    }
}
