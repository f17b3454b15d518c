import Access
import HTTPServer
import Logging
import NIOCore
import Ring
import S3Protocol
import StorageWire

/// One request of the Swift API on its way through authorisation to its answer. Bound to its event loop.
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
    let began = NIODeadline.now()
    private(set) var isAnswered = false
    /// The client went away before the answer was whole.
    private(set) var isGone = false
    /// Set when rights are known.
    var isOwner = false
    /// No majority of the account's replicas could be reached: that is enough for containers whose storage policy is eventual, and for no others.
    var isAccountUncertain = false
    /// Whether the request itself sees to that, by `isCertain`.
    var mayGoOnUncertain: Bool { false }
    /// The container's lists say no. Whether the request goes on nevertheless, since the object itself may say yes: then it looks at that.
    func asksObject() -> Bool { false }
    /// The container of the path, once it has been looked up.
    var facts: ContainerFacts?
    /// Who asks: found out once, since an answer may outlast the token. `nil` inside: nobody that is known.
    lazy var identity: Identity? = verifiedIdentity()

    /// What a request of the S3 API has beside what all have.
    var s3: S3Call?
    /// What a signature in the request opens: then it counts, and no token does.
    var pass: Pass?
    var temporaryURL: TemporaryURL?
    /// The container that an object was made in by its name, if not by the path: a copy.
    var destination: ContainerFacts?
    /// The path as the client knows it, where its host names the account or the container: that of `head` has them.
    var requestedPath: [UInt8]?
    /// When the write was made in another store, which has signed that. What is newer stays.
    var signedTime: Timestamp?
    /// Where a symbolic link has led.
    var contentLocation: [UInt8]?
    /// The version of the object that the answer is about, where versions are kept.
    var versionID: [UInt8]?
    /// Bytes of the object that the answer is about, and the error that it tells: for access logs.
    var objectSize: UInt64?
    var errorCode: S3ErrorCode?
    private var bodyLength: Int64 = 0
    private var isNoted = false

    required init(
        gateway: Gateway, loop: ProxyLoop, head: RequestHead, exchange: HTTPExchange, transactionID: [UInt8],
        endpoint: GatewayEndpoint
    ) {
        self.gateway = gateway
        self.loop = loop
        self.head = head
        self.exchange = exchange
        self.transactionID = transactionID
        self.endpoint = endpoint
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
        if s3 != nil {
            headers.append("x-amz-request-id", bytes: transactionID)
            headers.append("x-amz-id-2", bytes: transactionID)
            if let versionID {
                // An older `NullVersion` goes by its id.
                let isNamed = s3?.parameters.value(of: "versionId")?.elementsEqual(versionID) ?? false
                headers.append(
                    "x-amz-version-id", bytes: isNamed ? versionID : VersionID(parsing: versionID)?.s3Text ?? versionID)
            }
            return headers
        }
        headers.append("X-Openstack-Request-Id", bytes: transactionID)
        if let contentLocation { headers.append("Content-Location", bytes: contentLocation) }
        if let versionID { headers.append("X-Object-Version-Id", bytes: versionID) }
        return headers
    }

    func respond(_ status: HTTPStatus, _ headers: consuming ResponseHeaders, body: ByteBuffer? = nil) {
        guard !isAnswered else { return }
        // Only a read is refused this late: a write has already happened.
        if let body, head.method == .get, status.rawValue < 500, !exchange.reserveResponse(body.readableBytes) {
            return fail(OperationError(.unavailable))
        }
        isAnswered = true
        addCORS(to: &headers)
        if quotesETags { headers.quoteValue(of: "Etag") }
        // The server leaves it out, as RFC 9110 8.6 has it; clients of OpenStack Swift have always seen it.
        if status == .noContent { headers.append("Content-Length", "0") }
        noteAccess(status: status.rawValue, bytes: head.method == .head ? 0 : Int64(body?.readableBytes ?? 0))
        if s3?.keepAlive?.finish(with: body) != true { exchange.respond(status, headers: headers, body: body) }
        note(status: status.rawValue)
    }

    /// Begins an answer whose body follows; `finished` is to be called at its end.
    ///
    /// - Parameter contentLength: `nil` when it is not known.
    func start(_ status: HTTPStatus, _ headers: ResponseHeaders, contentLength: Int64?) {
        isAnswered = true
        var headers = headers
        addCORS(to: &headers)
        if quotesETags { headers.quoteValue(of: "Etag") }
        bodyLength = head.method == .head ? 0 : contentLength ?? 0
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
        if let s3 { return fail(s3.error(for: error, of: self)) }
        var headers = headers()
        headers.append("Content-Type", error.contentType)
        if error.status == 401 { appendChallenge(to: &headers) }
        if error.status == 405 { headers.append("Allow", allowedMethods) }
        if error.status == 503 { headers.append("Retry-After", 1) }
        respond(HTTPStatus(rawValue: UInt16(error.status)), headers, body: ByteBuffer(bytes: error.body))
    }

    /// 503, or what the failure means to a client; the reason goes to the log.
    func fail(_ failure: StorageFailure) {
        log(failure)
        fail(OperationError(.unavailable))
    }

    func log(_ failure: StorageFailure) {
        gateway.logger.warning(
            "A request could not be served",
            metadata: [
                "trans_id": "\(String(decoding: transactionID, as: UTF8.self))", "reason": "\(failure.reason)",
                "detail": "\(failure.detail)",
            ])
    }

    private func appendChallenge(to headers: inout ResponseHeaders) {
        var realm = Array("Swift realm=\"".utf8)
        // Quotes and backslashes would end the string that the realm stands in.
        realm += PercentEncoding.encoded(account ?? Array("unknown".utf8))
        realm.append(UInt8(ascii: "\""))
        realm.withUnsafeBytes { headers.append("WWW-Authenticate", bytes: $0) }
    }

    private var allowedMethods: StaticString {
        switch endpoint {
        case .info: "GET, HEAD, OPTIONS"
        case .healthcheck, .auth: "GET, HEAD"
        case .account: "GET, HEAD, PUT, POST, DELETE, OPTIONS"
        case .container: "GET, HEAD, PUT, POST, DELETE, OPTIONS"
        case .object: "GET, HEAD, PUT, POST, DELETE, COPY, OPTIONS"
        }
    }

    /// Handlers of the S3 API write their `ETag` with quotes themselves.
    private var quotesETags: Bool {
        guard s3 == nil else { return false }
        return (destination ?? facts)?.quotesETags ?? loop.settings?.quotesETags ?? false
    }

    private func addCORS(to headers: inout ResponseHeaders) {
        if s3 != nil { return addS3CORS(to: &headers) }
        guard let cors = facts?.cors, head.method != .options, let origin = head.value(of: "origin") else { return }
        for item in cors.headers(origin: origin, response: headers.names) { headers.append(item) }
    }

    private func note(status: UInt16) {
        guard !isNoted else { return }
        isNoted = true
        let elapsed = NIODeadline.now() - began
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

    func parameters() throws(OperationError) -> QueryParameters {
        if let s3 { return s3.objectParameters }
        // Of a signed URL only the path is signed.
        return try pass == nil ? QueryParameters(head) : QueryParameters()
    }

    var isNewestWanted: Bool { head.value(of: "x-newest")?.isTrueValue ?? false }
}

extension ResponseHeaders {
    /// Of the lines until now.
    fileprivate var names: [[UInt8]] {
        bytes.readableBytesView.split(separator: UInt8(ascii: "\n")).map { line in
            Array(line.prefix { $0 != UInt8(ascii: ":") })
        }
    }

    mutating func append(_ item: MetadataItem) {
        item.name.withUnsafeBytes { name in
            item.value.withUnsafeBytes { value in _ = append(name: name, value: value) }
        }
    }

    mutating func append(_ name: StaticString, bytes: [UInt8]) {
        bytes.withUnsafeBytes { append(name, bytes: $0) }
    }
}
