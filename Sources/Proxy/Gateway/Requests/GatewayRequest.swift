import Access
import HTTPServer
import Logging
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// One request of either API on its way through the pipeline (`PipelineStage`) to its response. Bound to its event loop.
///
/// The answer is given once; what comes after it is ignored. Subclasses take bodies.
class GatewayRequest: HTTPRequestHandler {
    let gateway: Gateway
    let loop: ProxyLoop
    let head: RequestHead
    let exchange: HTTPExchange
    let transactionID: [UInt8]
    /// What the path names; of a request of the S3 API only known once its bucket is found.
    var endpoint: GatewayEndpoint
    let began: NIODeadline
    private(set) var isAnswered = false
    /// The client went away before the answer was whole.
    private(set) var isGone = false
    /// Set when rights are known.
    var isOwner = false
    /// Whether the pipeline has authorized the request, rather than leaving that to its handler.
    final var isGrantedAccess = false
    /// Set once a limit applies.
    final var throttle: RequestThrottle?
    /// No majority of the account's replicas could be reached: that is enough for containers whose storage policy is eventual, and for no others.
    var isAccountUncertain = false
    /// Whether the request itself sees to that, by `isCertain`.
    var mayGoOnUncertain: Bool { false }
    /// The container's lists say no. Whether the request goes on nevertheless, since the object itself may say yes: then it looks at that.
    func asksObject() -> Bool { false }
    /// Whether the request deletes many objects, whatever its method.
    var deletesInBulk: Bool { false }
    /// The container of the path, once it has been looked up.
    var facts: ContainerFacts?
    /// Who asks: found out once, since an answer may outlast the token. `nil` inside: nobody that is known.
    lazy var identity: Identity? = call.identity(of: self)
    /// Whether the request's token is that of a user with IAM policies. Set together with `identity`.
    final var hasUserPolicies = false
    /// What is left for matching the patterns of policies, outside the S3 API.
    final var denialBudget: MatchBudget?

    /// Made only for a write to a container with quotas.
    final lazy var quotaCheck = QuotaCheck.bound(
        to: loop, commits: gateway.quotaCommits, ignoresAccount: identity?.isResellerAdmin ?? false)

    /// Everything that depends on the request's API.
    final var call: APICall
    /// What the pipeline authorizes.
    final var access = Authorization.Action.read
    /// What a signature in the request opens: then it counts, and no token does.
    var pass: Pass?
    /// The container that an object was made in by its name, if not by the path: a copy.
    var destination: ContainerFacts?
    /// When the write was made in another store, which has signed that. What is newer stays.
    var signedTime: Timestamp?
    /// Where a symbolic link has led.
    var contentLocation: [UInt8]?
    /// The version of the object that the answer is about, where versions are kept.
    var versionID: [UInt8]?
    /// Bytes of the object that the answer is about: for access logs.
    var objectSize: UInt64?
    private var bodyLength: Int64 = 0
    private var isNoted = false
    /// Whether the request has its audit record, or needs none.
    final var isAuditDecided = false

    required init(
        gateway: Gateway, loop: ProxyLoop, head: RequestHead, exchange: HTTPExchange, transactionID: [UInt8],
        endpoint: GatewayEndpoint, call: APICall
    ) {
        self.gateway = gateway
        self.loop = loop
        began = loop.eventLoop.now
        self.head = head
        self.exchange = exchange
        self.transactionID = transactionID
        self.endpoint = endpoint
        self.call = call
    }

    /// Carries the request out, once it is authorised.
    func run() {
        fail(OperationError(.methodNotAllowed))
    }

    func body(_ chunk: ByteBuffer) {}
    func bodyEnded() {}
    func writabilityChanged(_ writable: Bool) {}

    func disconnected(_ reason: DisconnectReason) {
        isGone = true
        // A download that is cut off never reaches `finished`.
        guard !isAnswered else { return note(status: 499) }
        isAnswered = true
        note(status: 499)
    }

    // MARK: Answers

    /// Headers that every answer begins with.
    func headers(capacity: Int = 384) -> ResponseHeaders {
        var headers = ResponseHeaders(capacity: capacity)
        headers.append("X-Trans-Id", bytes: transactionID)
        call.beginHeaders(&headers, of: self)
        return headers
    }

    func respond(_ status: HTTPStatus, _ headers: consuming ResponseHeaders, body: ByteBuffer? = nil) {
        guard !isAnswered else { return }
        // Only a read is refused this late: a write has already happened.
        if let body, head.method == .get, status.rawValue < 500, !exchange.reserveResponse(body.readableBytes) {
            return fail(OperationError(.unavailable))
        }
        isAnswered = true
        call.finishHeaders(&headers, of: self)
        // The server leaves it out, as RFC 9110 8.6 has it; clients of OpenStack Swift have always seen it.
        if status == .noContent { headers.append("Content-Length", "0") }
        noteAccess(status: status.rawValue, bytes: head.method == .head ? 0 : Int64(body?.readableBytes ?? 0))
        if status.rawValue < 400, isAudited(status: status.rawValue) { return respondAfterAudit(status, headers, body: body) }
        send(status, headers, body: body)
    }

    /// The last step of `respond`.
    final func send(_ status: HTTPStatus, _ headers: ResponseHeaders, body: ByteBuffer?) {
        if !call.finishEarlyResponse(with: body) { exchange.respond(status, headers: headers, body: body) }
        note(status: status.rawValue)
    }

    /// Begins an answer whose body follows; `finished` is to be called at its end.
    ///
    /// - Parameter contentLength: `nil` when it is not known.
    func start(_ status: HTTPStatus, _ headers: ResponseHeaders, contentLength: Int64?) {
        isAnswered = true
        var headers = headers
        call.finishHeaders(&headers, of: self)
        bodyLength = head.method == .head ? 0 : contentLength ?? 0
        audit(status: status.rawValue)
        exchange.start(status, headers: headers, contentLength: contentLength)
    }

    func finished(status: HTTPStatus) {
        noteAccess(status: status.rawValue, bytes: bodyLength)
        exchange.finish()
        note(status: status.rawValue)
    }

    /// Cuts off a response that has begun and cannot be completed.
    func abortResponse() {
        exchange.abort()
        note(status: 500)
    }

    func fail(_ error: OperationError) {
        guard !isAnswered else { return }
        call.fail(self, with: error)
    }

    /// 503, or what the failure means to a client; the reason goes to the log.
    func fail(_ failure: StorageFailure) {
        if let problem = EncryptionProblem(ending: failure) { return call.fail(self, with: problem) }
        fail(error(for: failure))
    }

    /// The error for a `WriteRefusal`. Any other failure is logged, and becomes 503.
    final func error(for failure: StorageFailure) -> OperationError {
        if let refusal = WriteRefusal(failure) { return refusal.error }
        log(failure)
        return OperationError(.unavailable)
    }

    func log(_ failure: StorageFailure) {
        gateway.logger.warning(
            "A request could not be served",
            metadata: [
                "trans_id": "\(String(decoding: transactionID, as: UTF8.self))", "reason": "\(failure.reason)",
                "detail": "\(failure.detail)",
            ])
    }

    private func note(status: UInt16) {
        guard !isNoted else { return }
        isNoted = true
        audit(status: status)
        let elapsed = loop.eventLoop.now - began
        gateway.metrics.answered(head.method, status: status, nanoseconds: UInt64(clamping: elapsed.nanoseconds))
        record(status: status, nanoseconds: UInt64(clamping: elapsed.nanoseconds))
        guard gateway.logsRequests else { return }
        gateway.logger.debug(
            "Request",
            metadata: [
                "trans_id": "\(String(decoding: transactionID, as: UTF8.self))",
                "method": "\(String(decoding: head.methodBytes, as: UTF8.self))",
                "path": "\(String(decoding: pathBytes, as: UTF8.self))", "status": "\(status)",
                "microseconds": "\(elapsed.nanoseconds / 1000)",
            ])
    }

    // MARK: What the path names

    /// As it came, without the query, which may hold a signature.
    private var pathBytes: some Collection<UInt8> { head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") } }

    var account: [UInt8]? {
        switch endpoint {
        case .info, .healthcheck, .auth: nil
        case .account(let account), .container(let account, _), .object(let account, _, _): account
        }
    }

    var container: [UInt8]? {
        switch endpoint {
        case .info, .healthcheck, .auth, .account: nil
        case .container(_, let container), .object(_, let container, _): container
        }
    }

    var isNewestWanted: Bool { head.value(of: "x-newest")?.isTrueValue ?? false }
}

extension ResponseHeaders {
    mutating func append(_ item: MetadataItem) {
        item.name.withUnsafeBytes { name in
            item.value.withUnsafeBytes { value in _ = append(name: name, value: value) }
        }
    }

    mutating func append(_ name: StaticString, bytes: [UInt8]) {
        bytes.withUnsafeBytes { append(name, bytes: $0) }
    }
}
