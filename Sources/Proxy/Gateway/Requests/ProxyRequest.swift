package import Access
import Daemon
package import HTTPServer
package import NIOCore
import S3Protocol
package import StorageWire

/// One request of any API: its head, its body, its connection and its response. Bound to its event loop.
///
/// Its handler is an async function on that loop. A handler reaches stored data only through a permit from `gate`.
package final class ProxyRequest: HTTPRequestHandler {
    package let gateway: Gateway
    package let head: RequestHead
    package let exchange: HTTPExchange
    package let transactionID: [UInt8]
    /// Everything that depends on the request's API.
    package let call: any APICall
    /// Every storage operation needs it, so the APIs get it only from a permit.
    let loop: ProxyLoop
    let began: NIODeadline

    // MARK: What the gate has established

    package internal(set) var requester: Requester
    /// What the path names. For the S3 API that is known only once the bucket is found.
    package internal(set) var endpoint = GatewayEndpoint.info
    /// The bucket of the path, once it has been looked up.
    package internal(set) var bucket: ContainerFacts?
    /// What goes for a request without a bucket.
    package var standardDialect: BucketDialect { loop.standardDialect }
    /// The bucket that an object was created in, if that is not the one of the path.
    package internal(set) var destination: ContainerFacts?
    /// What the requester may do with what the path names.
    var grant: AccessDecision.Grant?
    /// Set once a limit applies.
    var throttle: RequestThrottle?
    /// Made only for a write to a bucket with quotas.
    var quotaCheck: QuotaCheck?
    /// What is left for matching the patterns of policies.
    var matchBudget: MatchBudget?

    // MARK: The response

    /// The version of the object that the response is about, where versions are kept.
    package var versionID: [UInt8]?
    /// Where a symlink has led.
    package var contentLocation: [UInt8]?
    /// The size of the object that the response is about, for access logs.
    package var objectSize: UInt64?
    /// The encryption key that could not be used. S3 reports that with 400, and Swift with 409 for a segment.
    var refusedKey: AuditTarget?
    /// Whether the request has its audit record, or needs none.
    var isAuditDecided = false
    /// See `AuditRecord.wasAdmitted` and `AuditRecord.changes`.
    var isAuditAdmitted = false
    var auditedChanges: String?
    /// Whether the response has begun, or never will.
    package private(set) var hasResponded = false
    /// Whether the client went away before the response was complete.
    package private(set) var isGone = false
    /// Told when the client falls behind or catches up.
    var sender: BodySender?
    private var responseLength: Int64 = 0
    private var isRecorded = false

    private var inbox = RequestBody()
    /// The waits that end when the client goes away.
    private var suspensions: Suspension?

    package init(
        _ head: RequestHead, _ exchange: HTTPExchange, from requester: Requester, call: any APICall,
        transactionID: [UInt8], gateway: Gateway, loop: ProxyLoop
    ) {
        self.head = head
        self.exchange = exchange
        self.requester = requester
        self.call = call
        self.transactionID = transactionID
        self.gateway = gateway
        self.loop = loop
        began = loop.eventLoop.now
    }

    /// Runs the handler up to its first wait. To be called once, while the server accepts the request.
    package func start() {
        noteCredentialUse()
        loop.executor.spawn { await self.serve() }
        // The client gets no 100 (Continue) until the handler asks for the body.
        if !hasResponded, !inbox.isWanted, head.isChunked || head.contentLength ?? 0 > 0 { exchange.pauseBody() }
    }

    private func serve() async {
        var response: ProxyResponse
        do { response = try await call.handle(self) } catch { response = call.response(to: self, for: error) }
        inbox.discard()
        guard !hasResponded else {
            _ = call.finishEarlyResponse(with: nil)
            // The client must not take a part of the response for all of it.
            if !isRecorded { abortResponse() }
            return
        }
        // Only a read is refused this late: a write has already happened.
        if let body = response.body, head.method == .get, response.status.rawValue < 500,
            !exchange.reserveResponse(body.readableBytes)
        {
            response = call.response(to: self, for: OperationError.noMemory)
        }
        hasResponded = true
        let status = response.status.rawValue
        call.finishHeaders(&response.headers, of: self)
        // The server leaves it out, as RFC 9110 8.6 has it; clients of OpenStack Swift have always seen it.
        if status == 204 { response.headers.append("Content-Length", "0") }
        RequestLog(self).addToBucketLog(status: status, bytes: Int64(response.body?.readableBytes ?? 0))
        if status < 400, audit.takeDecision(status: status) { await audit.recordBeforeResponse(status: status) }
        if !call.finishEarlyResponse(with: response.body) {
            exchange.respond(response.status, headers: response.headers, body: response.body)
        }
        record(status: status)
    }

    private func record(status: UInt16) {
        guard !isRecorded else { return }
        isRecorded = true
        audit.record(status: status)
        RequestLog(self).finish(status: status)
    }

    // MARK: Events of the connection

    package func body(_ chunk: ByteBuffer) {
        if let consumer = inbox.consumer { return consumer.receive(chunk) }
        inbox.add(chunk)
        inbox.reader.take()?(true)
        if inbox.isFull { exchange.pauseBody() }
    }

    package func bodyEnded() {
        inbox.hasEnded = true
        if let consumer = inbox.consumer { consumer.receiveEnd() } else { inbox.reader.take()?(true) }
    }

    package func writabilityChanged(_ writable: Bool) {
        if writable { sender?.resume() } else { sender?.pause() }
    }

    package func disconnected(_ reason: DisconnectReason) {
        isGone = true
        hasResponded = true
        record(status: 499)
        while let suspension = suspensions {
            suspensions = suspension.next.take()
            suspension.resume()
        }
    }
}

// MARK: - Waiting

extension ProxyRequest: ConnectedClient {
    /// Starts an operation and returns what it gives to its callback, whatever the client does meanwhile.
    ///
    /// Use it for every step that has to follow a commit. The callback has to be called.
    package func wait<Value>(_ start: (_ then: @escaping (Value) -> Void) -> Void) async -> Value {
        await loop.executor.wait(start)
    }

    /// The same for a callback without a value.
    package func wait(until start: (_ then: @escaping () -> Void) -> Void) async {
        await loop.executor.wait(until: start)
    }

    /// Like `wait`, but throws `disconnected` as soon as the client is gone. The caller ends the operation.
    package func waitWhileConnected<Value>(_ start: (_ then: @escaping (Value) -> Void) -> Void) async throws -> Value {
        try await loop.executor.wait(whileConnected: self, start)
    }

    package func add(_ suspension: Suspension) {
        suspension.next = suspensions
        suspensions = suspension
    }

    package func remove(_ suspension: Suspension) {
        guard suspensions !== suspension else { return suspensions = suspension.next.take() }
        var previous = suspensions
        while let one = previous, one.next !== suspension { previous = one.next }
        previous?.next = suspension.next.take()
    }

    package func sleep(_ time: TimeAmount) async { await loop.sleep(time) }

    /// Lets other connections have their turn during long work.
    package func yield() async { await loop.yield() }

    /// See `LoopExecutor.spawn`.
    package func spawn(_ work: @escaping () async -> Void) { loop.executor.spawn(work) }

    /// See `LoopExecutor.forEach`.
    package func forEach(_ count: Int, width: Int, _ work: @escaping (Int) async throws -> Void) async throws {
        if let error = await loop.executor.firstError(count, width: width, work) { throw error }
    }

    /// Waits for a callback that may come on any thread.
    package func waitForOtherThread<Value: Sendable>(_ start: (_ then: @escaping @Sendable (Value) -> Void) -> Void)
        async
        -> Value
    {
        await loop.waitForOtherThread(start)
    }

    /// Runs blocking or long work on a worker thread. Fails with `unavailable` while the server shuts down.
    package func onWorker<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value) async throws -> Value {
        try await loop.onWorker(work)
    }
}

// MARK: - The request's body

extension ProxyRequest {
    /// Reads a body that is needed whole, and confirms that the request's rights have not changed meanwhile.
    package func readBody(limit: Int, tooLong: @autoclosure () -> OperationError = OperationError(.tooLarge))
        async throws
        -> ByteBuffer
    {
        guard head.contentLength ?? 0 <= Int64(limit) else { throw tooLong() }
        var body = ByteBuffer()
        while let chunk = try await nextChunk(isPaced: false) {
            let length = body.readableBytes + chunk.readableBytes
            guard length <= limit else { throw tooLong() }
            guard exchange.reserveBody(length, maximum: limit) else { throw OperationError.noMemory }
            body.writeImmutableBuffer(chunk)
        }
        try await gate.confirmUnchanged()
        return body
    }

    /// The next bytes of the body; `nil` at its end. The client is not read between two calls.
    ///
    /// - Parameter isPaced: whether limits on bytes slow the client down.
    package func nextChunk(isPaced: Bool = true) async throws -> ByteBuffer? {
        inbox.isWanted = true
        while true {
            if let chunk = inbox.take() { return chunk }
            guard !inbox.hasEnded else { return nil }
            _ = try await waitWhileConnected { then in
                inbox.reader = then
                if isPaced { setBodyPaused(false) } else { exchange.resumeBody() }
            }
        }
    }

    /// Passes the rest of the body to `consumer`, without the handler's task. `nil` ends that.
    package func streamBody(to consumer: (any BodyConsumer)?) {
        inbox.consumer = consumer
        guard let consumer else { return }
        inbox.isWanted = true
        if let early = inbox.take() { consumer.receive(early) }
        if inbox.hasEnded { consumer.receiveEnd() }
    }

    /// Stops or resumes reading the client. The body flows only while the limits allow that too.
    package func setBodyPaused(_ isPaused: Bool) {
        if let throttle { return throttle.setUploadPaused(isPaused) }
        if isPaused { exchange.pauseBody() } else { exchange.resumeBody() }
    }
}

// MARK: - The response

extension ProxyRequest {
    /// The headers that every response begins with.
    package func headers(capacity: Int = 384) -> ResponseHeaders {
        var headers = ResponseHeaders(capacity: capacity)
        headers.append("X-Trans-Id", bytes: transactionID)
        call.beginHeaders(&headers, of: self)
        return headers
    }

    /// A response with no more than the usual headers.
    package func response(_ status: HTTPStatus, contentType: StaticString? = nil, body: ByteBuffer? = nil)
        -> ProxyResponse
    {
        var headers = headers()
        if let contentType { headers.append("Content-Type", contentType) }
        return ProxyResponse(status, headers, body: body)
    }

    /// Begins a response whose body the handler writes to `exchange`, up to `finishResponse`.
    ///
    /// - Parameter contentLength: `nil` if it is not known.
    package func startResponse(_ status: HTTPStatus, _ headers: ResponseHeaders, contentLength: Int64?) {
        hasResponded = true
        var headers = headers
        call.finishHeaders(&headers, of: self)
        responseLength = contentLength ?? 0
        audit.record(status: status.rawValue)
        exchange.start(status, headers: headers, contentLength: contentLength)
    }

    /// Ends a response that `startResponse` began. The handler returns the result.
    package func finishResponse(_ status: HTTPStatus) -> ProxyResponse {
        RequestLog(self).addToBucketLog(status: status.rawValue, bytes: responseLength)
        exchange.finish()
        record(status: status.rawValue)
        return ProxyResponse(status, ResponseHeaders(capacity: 0))
    }

    private func abortResponse() {
        exchange.abort()
        record(status: 500)
    }

    /// What a client is told of an error that belongs to no API. A failure of storage is logged, and explained.
    package func operationError(_ error: any Error) -> OperationError {
        let error = OperationError(wrapping: error)
        if error.kind == .unavailable, let failure = error.failure, encryptionProblem(error) == nil { log(failure) }
        return error.forClient
    }

    /// The problem with a key that an error stands for, if any.
    package func encryptionProblem(_ error: any Error) -> EncryptionProblem? {
        let error = OperationError(wrapping: error)
        // A recovery goes on without such a key, but not after any other 503.
        return requester.isRecovery && error.failure == .keyUnavailable ? .unavailable : error.problem
    }

    package func log(_ failure: StorageFailure) { RequestLog(self).warn(of: failure) }
}

// MARK: - Context

extension ProxyRequest {
    package var gate: Gate { Gate(self) }
    package var audit: RequestAudit { RequestAudit(self) }
    package var identity: Identity? { requester.identity }
    package var cluster: Cluster { loop.cluster }
    /// What operators have set; `nil` if nothing.
    package var settings: ProxySettings? { loop.settings }
    package var constraints: Constraints { gateway.constraints }
    package var limits: StoreLimits { loop.limits }
    package var timestamps: TimestampSource { loop.timestamps }
    /// By the clock of this machine.
    package var now: Timestamp { Timestamp(ticks: loop.timestamps.wallTicks()) }
    /// How this request's response dates what was written at that time.
    package func date(of written: Timestamp) -> ObjectDate { loop.date(of: written) }
    /// Whether a large body's SHA-256 is best computed with those of others. Alone, two threads hash it sooner.
    package var hashesInLanes: Bool { loop.digestLanes.takesSHA256 && loop.digestLanes.openBodies > 1 }
    package var isRead: Bool { head.method == .get || head.method == .head }

    /// The path as it came, without the query, which may hold a signature.
    package var path: [UInt8] { Array(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }) }

    /// Whether the client's connection has TLS: to this server, or to a proxy before it that says so.
    package var isEncrypted: Bool {
        exchange.isEncrypted
            || head.value(of: "x-forwarded-proto")?.equals("https") ?? false && exchange.trustsForwardedScheme
    }

    /// `https://storage.example.com:8080`, as the client knows it.
    package var baseURL: [UInt8] {
        Array((isEncrypted ? "https://" : "http://").utf8) + (head.host ?? Array("localhost".utf8))
    }
}
