import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire

/// How the Swift API authenticates, reports errors and decorates responses.
///
/// The requests of an event loop share one instance. Only those with a temporary URL get their own.
final class SwiftCall: APICall {
    /// Set once its signature has been verified.
    let temporaryURL: TemporaryURL?

    init(temporaryURL: TemporaryURL? = nil) {
        self.temporaryURL = temporaryURL
    }

    override func identity(of request: GatewayRequest) -> Identity? {
        let identity = request.identityOfToken()
        request.hasUserPolicies = identity?.hasPolicies ?? false
        return identity
    }

    // MARK: Policies

    override func objectUse(of request: GatewayRequest) -> ObjectUse? { request.useOfPath }

    override func findDenial(
        of use: ObjectUse, _ object: [UInt8], in facts: ContainerFacts, for request: GatewayRequest,
        then: @escaping (OperationError?) -> Void
    ) { request.findDenial(of: use, object, in: facts, then: then) }

    override func denial(ofListing prefix: [UInt8], in facts: ContainerFacts, for request: GatewayRequest)
        -> OperationError?
    {
        request.denial(of: "ListBucket", in: facts, values: ["s3:prefix": prefix])
    }

    // MARK: What is requested

    override func readOptions(of request: GatewayRequest) -> ReadOptions {
        guard let parameters = try? request.parameters(), !parameters.isEmpty else { return ReadOptions() }
        return ReadOptions(
            wantsLink: parameters.value(of: "symlink")?.equals("get") ?? false,
            wantsManifest: parameters.value(of: "multipart-manifest")?.equals("get") ?? false,
            isRaw: parameters.value(of: "format")?.equals("raw") ?? false,
            partNumber: parameters.value(of: "part-number"))
    }

    override func sourceVersion(of request: GatewayRequest) throws(OperationError) -> VersionChoice? {
        guard let text = try request.parameters().value(of: "version-id"), !text.isEmpty else { return nil }
        if text.equals("null") { return .unversioned }
        guard let id = VersionID(parsing: text) else { throw OperationError(.invalid, "Invalid version parameter") }
        return .version(id)
    }

    override func copyDestination(of request: GatewayRequest) -> ObjectName? {
        guard request.head.method == .copy, let account = request.account else { return nil }
        return try? ObjectName.destination(request.head, account: account, constraints: request.gateway.constraints)
    }

    // MARK: Responses

    override func beginHeaders(_ headers: inout ResponseHeaders, of request: GatewayRequest) {
        headers.append("X-Openstack-Request-Id", bytes: request.transactionID)
        if let location = request.contentLocation { headers.append("Content-Location", bytes: location) }
        if let version = request.versionID { headers.append("X-Object-Version-Id", bytes: version) }
    }

    override func finishHeaders(_ headers: inout ResponseHeaders, of request: GatewayRequest) {
        if let cors = request.facts?.cors, request.head.method != .options,
            let origin = request.head.value(of: "origin")
        {
            for item in cors.headers(origin: origin, response: headers.names) { headers.append(item) }
        }
        if (request.destination ?? request.facts)?.quotesETags ?? request.loop.settings?.quotesETags ?? false {
            headers.quoteValue(of: "Etag")
        }
    }

    override func fail(_ request: GatewayRequest, with error: OperationError) {
        var headers = request.headers()
        headers.append("Content-Type", error.contentType)
        if error.kind == .unauthenticated { request.appendChallenge(to: &headers) }
        if error.kind == .methodNotAllowed { headers.append("Allow", request.allowedMethods) }
        if error.kind == .unavailable { headers.append("Retry-After", 1) }
        request.respond(HTTPStatus(rawValue: UInt16(error.status)), headers, body: ByteBuffer(bytes: error.body))
    }

    // MARK: Logs and metrics

    override func metrics(of request: GatewayRequest, status: UInt16) -> OperationMetrics {
        request.gateway.metrics.metrics(
            of: RequestOperation(subject: request.swiftSubject, method: request.head.method))
    }

    override func loggedUser(of request: GatewayRequest, status: UInt16) -> [UInt8]? {
        if case .auth = request.endpoint { return status == 200 ? request.v1User : nil }
        return request.identity?.user
    }

    override func failedSignIn(of request: GatewayRequest, status: UInt16) -> (reason: String, user: [UInt8]?)? {
        guard case .auth = request.endpoint, status == 401 || status == 429 else { return nil }
        let gateway = request.gateway
        let known = request.v1User.flatMap { name in gateway.users.users(now: gateway.now()) { $0[name]?.qualifiedName }
        }
        return (status == 429 ? "too many attempts" : known == nil ? "unknown user" : "wrong key", known)
    }

    override func changesConfiguration(_ request: GatewayRequest) -> Bool {
        switch request.endpoint {
        case .auth: true
        case .account, .container: request.head.method != .get && request.head.method != .head && !(request is FormPost)
        case .info, .healthcheck, .object: false
        }
    }

    override func complete(_ record: inout AuditRecord, of request: GatewayRequest) {
        if request is BulkDelete { record.action = "BulkDelete" }
        if request is ArchivePut { record.action = "ExtractArchive" }
        // Their status is 200 whatever has become of the names, even for a sender without any right.
        if request is BulkDelete || request is ArchivePut, !record.isAuthenticated, record.result == .success {
            record.result = .unknown
        }
        if request is FormPost { record.action = "FormPost" }
        if case .auth = request.endpoint {
            record.project = record.user.map { String($0.prefix { $0 != ":" }) }
        } else if record.resource == nil {
            record.resource = String(
                decoding: request.head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }, as: UTF8.self)
        } else if changesConfiguration(request) {
            // Only their names: some hold keys.
            let starts: [StaticString] = ["x-container-", "x-account-", "x-remove-", "x-versions-", "x-history-"]
            var names: [String] = []
            request.head.forEachField { name, _ in
                if starts.contains(where: { name.hasPrefixIgnoringCase($0) }) {
                    names.append(String(decoding: name, as: UTF8.self).lowercased())
                }
            }
            record.detail = names.joined(separator: ",")
        }
    }

    override var accessDetails: AccessDetails { AccessDetails(hidesQuery: temporaryURL != nil) }
}

extension GatewayRequest {
    /// The temporary URL that has admitted the request.
    var temporaryURL: TemporaryURL? { (call as? SwiftCall)?.temporaryURL }

    /// The query parameters. A request with a signature has none, since only its path is signed.
    func parameters() throws(OperationError) -> QueryParameters {
        try pass == nil ? QueryParameters(head) : QueryParameters()
    }

    fileprivate func appendChallenge(to headers: inout ResponseHeaders) {
        var realm = Array("Swift realm=\"".utf8)
        // Quotes and backslashes would end the string that the realm stands in.
        realm += PercentEncoding.encoded(account ?? Array("unknown".utf8))
        realm.append(UInt8(ascii: "\""))
        realm.withUnsafeBytes { headers.append("WWW-Authenticate", bytes: $0) }
    }

    fileprivate var allowedMethods: StaticString {
        switch endpoint {
        case .info: "GET, HEAD, OPTIONS"
        case .healthcheck, .auth: "GET, HEAD"
        case .account: "GET, HEAD, PUT, POST, DELETE, OPTIONS"
        case .container: "GET, HEAD, PUT, POST, DELETE, OPTIONS"
        case .object: "GET, HEAD, PUT, POST, DELETE, COPY, OPTIONS"
        }
    }

    fileprivate var swiftSubject: RequestOperation.Subject {
        switch endpoint {
        case .account: return .swiftAccount
        case .container: return .swiftContainer
        case .object: return .swiftObject
        case .auth: return .swiftAuth
        case .healthcheck: return .healthcheck
        case .info:
            // Requests that match no endpoint have this one too.
            if self is PublicRequest { return .swiftInfo }
            if self is OperatorRequest { return .report }
            return head.withPathAndQuery { $0.equals("/metrics") } ? .metrics : .swiftOther
        }
    }

    fileprivate var v1User: [UInt8]? { head.value(of: "x-auth-user") ?? head.value(of: "x-storage-user") }
}

extension ResponseHeaders {
    /// Of the lines until now.
    fileprivate var names: [[UInt8]] {
        bytes.readableBytesView.split(separator: UInt8(ascii: "\n")).map { line in
            Array(line.prefix { $0 != UInt8(ascii: ":") })
        }
    }
}
