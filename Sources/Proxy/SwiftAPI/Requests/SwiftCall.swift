import Access
import Daemon
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// What a request of the Swift API has besides what all requests have.
final class SwiftCall: APICall {
    enum Task {
        case endpoint(GatewayEndpoint)
        case report(SwiftEntry.Reports)
        case page(contentType: StaticString, body: [UInt8])
        case refuseMetrics
        case refuse(OperationError)
    }

    private let task: Task
    /// Empty for a request with a signature, since only its path is signed.
    private(set) var parameters: QueryParameters
    private(set) var operation: SwiftRoute.Operation?
    /// Set once its signature has been verified.
    var temporaryURL: TemporaryURL?
    /// When another store, which has signed that, made the write. What is newer stays.
    var signedTime: Timestamp?
    /// The path as the client knows it, if its host names the account or the container.
    var requestedPath: [UInt8]?
    /// Set by a copy once it has found its source.
    var copySource: ObjectName?
    /// Further headers for an error response.
    var errorHeaders: [MetadataItem] = []

    init(_ task: Task, parameters: QueryParameters = QueryParameters()) {
        self.task = task
        self.parameters = parameters
    }

    var api: API { .swift }
    var routeName: String? { operation?.name }

    /// What `version-id` names; `nil` without it.
    var version: VersionChoice? {
        get throws(OperationError) {
            guard let text = parameters.value(of: "version-id"), !text.isEmpty else { return nil }
            if text.equals("null") { return .unversioned }
            guard let id = VersionID(parsing: text) else { throw OperationError(.invalid, "Invalid version parameter") }
            return .version(id)
        }
    }

    /// Adds what the parameters say about symlinks and large objects.
    func readOptions(_ base: ReadOptions) -> ReadOptions {
        guard !parameters.isEmpty else { return base }
        var options = base
        options.wantsLink = parameters.value(of: "symlink")?.equals("get") ?? false
        options.wantsManifest = parameters.value(of: "multipart-manifest")?.equals("get") ?? false
        options.isRaw = parameters.value(of: "format")?.equals("raw") ?? false
        options.partNumber = parameters.value(of: "part-number")
        return options
    }

    // MARK: Routing

    func handle(_ request: ProxyRequest) async throws -> ProxyResponse {
        switch task {
        case .endpoint(let endpoint): return try await handle(request, endpoint.resolvingAlias(for: request))
        case .report(let reports): return try await SwiftOperators.get(request, reports: reports)
        case .page(let type, let body): return request.response(.ok, contentType: type, body: ByteBuffer(bytes: body))
        case .refuse(let error): throw error
        case .refuseMetrics:
            let advice = ByteBuffer(staticString: "Send the node's --metrics-token as a bearer token.\n")
            var response = request.response(HTTPStatus(rawValue: 401), contentType: "text/plain", body: advice)
            response.headers.append("WWW-Authenticate", "Bearer realm=\"metrics\"")
            return response
        }
    }

    @inline(__always)
    private func handle(_ request: ProxyRequest, _ endpoint: GatewayEndpoint) async throws -> ProxyResponse {
        let head = request.head
        let sync = request.settings?.sync.flatMap {
            $0.isMeant(by: head, for: endpoint, from: request.exchange) ? $0 : nil
        }
        let hasTemporaryURL = !parameters.isEmpty && TemporaryURL.isMeant(by: parameters)
        let route = findRoute(head, endpoint, isSync: sync != nil, hasTemporaryURL: hasTemporaryURL)
        operation = route?.operation
        let destination =
            head.method == .copy
            ? endpoint.account.flatMap {
                try? ObjectName.destination(head, account: $0, constraints: request.constraints)
            } : nil
        try request.gate.enter(endpoint, destination: destination, deletesInBulk: operation == .bulkDelete)

        if let sync {
            guard route != nil else { throw SwiftSync.invalid }
            try await SwiftSync.authenticate(request, sync)
            parameters = QueryParameters()
        } else if hasTemporaryURL, endpoint.container != nil, head.method != .options {
            try await SwiftTemporaryURLs.authenticate(request)
            parameters = QueryParameters()
        }
        guard endpoint.account != nil else { return try await SwiftPublic.respond(to: request) }
        guard let route else { throw OperationError(.methodNotAllowed) }
        if operation == .deleteObject, case .object(let account, let container, let object) = endpoint,
            let shared = SharedSegments.container(ofAlias: container)
        {
            _ = try await request.gate.permit(.getObject, on: ObjectName(account, shared, object))
            return ProxyResponse(.noContent, request.htmlHeaders())
        }
        return try await route.run(request, self)
    }

    private func findRoute(_ head: RequestHead, _ endpoint: GatewayEndpoint, isSync: Bool, hasTemporaryURL: Bool)
        -> SwiftRoute?
    {
        let subject: SwiftRoute.Subject
        switch endpoint {
        case .object: subject = .object
        case .container: subject = .container
        case .account: subject = .account
        case .info, .healthcheck, .auth: return nil
        }
        if isSync { return SwiftRoute.find(in: SwiftRoute.syncRoutes, head, subject, parameters) }
        if !parameters.isEmpty, !hasTemporaryURL,
            let route = SwiftRoute.find(in: SwiftRoute.parameterRoutes, head, subject, parameters)
        {
            return route
        }
        return SwiftRoute.find(in: SwiftRoute.routes, head, subject, parameters)
    }

    // MARK: Policies

    /// A key has a value only if the request acts on it. The Swift API ignores `x-amz-*` headers, so they never count.
    func conditionValues(_ key: String, action: String, of request: ProxyRequest) -> [[UInt8]]? {
        let (isForm, metadataPrefix) = (operation == .postForm, "s3:x-amz-meta-")
        switch key {
        case "s3:authtype" where temporaryURL != nil: return [Array("REST-QUERY-STRING".utf8)]
        case "s3:authtype" where isForm: return [Array("POST".utf8)]
        case "s3:authtype":
            return request.requester.pass != nil || request.identity != nil ? [Array("REST-HEADER".utf8)] : nil
        // These signatures do not say when they were made, so they exceed every limit.
        case "s3:signatureage" where temporaryURL != nil || isForm: return [Array("\(Int64(1) << 48)".utf8)]
        case _ where action != "PutObject": return nil
        case "s3:objectcreationoperation": return [Array("true".utf8)]
        case "s3:x-amz-copy-source": return copySource.map { [$0.container + [UInt8(ascii: "/")] + $0.object] }
        case "s3:if-none-match" where signedTime == nil && [.putObject, .putSymlink, .putManifest].contains(operation):
            return request.head.value(of: "if-none-match").flatMap { $0.equals("*") ? [$0] : nil }
        case _ where key.hasPrefix(metadataPrefix) && !isForm:
            let wanted = "x-object-meta-" + key.dropFirst(metadataPrefix.count)
            var found: [[UInt8]]?
            request.head.forEachField { name, value in
                if name.lazy.map(ASCII.lower).elementsEqual(wanted.utf8) { found = [Array(value)] }
            }
            return found
        default: return nil
        }
    }

    // MARK: Responses

    func beginHeaders(_ headers: inout ResponseHeaders, of request: ProxyRequest) {
        headers.append("X-Openstack-Request-Id", bytes: request.transactionID)
        if let location = request.contentLocation { headers.append("Content-Location", bytes: location) }
        if let version = request.versionID { headers.append("X-Object-Version-Id", bytes: version) }
    }

    func finishHeaders(_ headers: inout ResponseHeaders, of request: ProxyRequest) {
        if let cors = request.bucket?.cors, request.head.method != .options,
            let origin = request.head.value(of: "origin")
        {
            let names = headers.bytes.readableBytesView.split(separator: UInt8(ascii: "\n")).map { line in
                Array(line.prefix { $0 != UInt8(ascii: ":") })
            }
            for item in cors.headers(origin: origin, response: names) { headers.append(item) }
        }
        if (request.destination ?? request.bucket)?.quotesETags ?? request.settings?.quotesETags ?? false {
            headers.quoteValue(of: "Etag")
        }
    }

    func response(to request: ProxyRequest, for error: any Error) -> ProxyResponse {
        let error = request.operationError(error)
        var headers = request.headers()
        for item in errorHeaders { headers.append(item) }
        headers.append("Content-Type", error.contentType)
        if error.kind == .unauthenticated {
            // Quotes and backslashes would end the string that the realm stands in.
            let realm = PercentEncoding.encoded(request.endpoint.account ?? Array("unknown".utf8))
            headers.append("WWW-Authenticate", bytes: Array("Swift realm=\"".utf8) + realm + [UInt8(ascii: "\"")])
        }
        if error.kind == .methodNotAllowed { headers.append("Allow", Self.allowedMethods(of: request.endpoint)) }
        if error.kind == .unavailable { headers.append("Retry-After", 1) }
        return ProxyResponse(HTTPStatus(rawValue: UInt16(error.status)), headers, body: ByteBuffer(bytes: error.body))
    }

    private static func allowedMethods(of endpoint: GatewayEndpoint) -> StaticString {
        switch endpoint {
        case .info: "GET, HEAD, OPTIONS"
        case .healthcheck, .auth: "GET, HEAD"
        case .account, .container: "GET, HEAD, PUT, POST, DELETE, OPTIONS"
        case .object: "GET, HEAD, PUT, POST, DELETE, COPY, OPTIONS"
        }
    }

    // MARK: Logs and metrics

    func metrics(of request: ProxyRequest, status: UInt16) -> OperationMetrics {
        let subject: RequestOperation.Subject =
            switch task {
            case .endpoint(.object): .swiftObject
            case .endpoint(.container): .swiftContainer
            case .endpoint(.account): .swiftAccount
            case .endpoint(.auth): .swiftAuth
            case .endpoint(.healthcheck): .healthcheck
            case .endpoint(.info): .swiftInfo
            case .report: .report
            case .page, .refuseMetrics, .refuse:
                request.head.withPathAndQuery { $0.equals("/metrics") } ? .metrics : .swiftOther
            }
        return request.gateway.metrics.metrics(of: RequestOperation(subject: subject, method: request.head.method))
    }

    func loggedUser(of request: ProxyRequest, status: UInt16) -> [UInt8]? {
        guard request.endpoint == .auth else { return request.identity?.user }
        return status == 200 ? SwiftPublic.user(signingInWith: request.head) : nil
    }

    func failedSignIn(of request: ProxyRequest, status: UInt16) -> FailedSignIn? {
        guard request.endpoint == .auth, status == 401 || status == 429 else { return nil }
        let gateway = request.gateway
        let known = SwiftPublic.user(signingInWith: request.head).flatMap { name in
            gateway.users.users(now: gateway.now()) { $0[name]?.qualifiedName }
        }
        return FailedSignIn(
            reason: status == 429 ? "too many attempts" : known == nil ? "unknown user" : "wrong key", user: known)
    }

    func changesConfiguration(_ request: ProxyRequest) -> Bool {
        switch request.endpoint {
        case .auth: true
        case .account, .container: !request.isRead && operation != .postForm
        case .info, .healthcheck, .object: false
        }
    }

    /// True of a POST that removes link keys and has no other header that could change something.
    func onlyEndsCredential(_ request: ProxyRequest) -> Bool {
        guard operation == .postAccount || operation == .postContainer else { return false }
        let harmless = ["x-auth-token", "x-storage-token", "x-service-token", "x-trans-id-extra"]
        let keys = ["account", "container"].flatMap { ["\($0)-meta-temp-url-key", "\($0)-meta-temp-url-key-2"] }
        var removals: [Bool] = []
        request.head.forEachField { name, value in
            let name = String(decoding: name, as: UTF8.self).lowercased()
            guard name.hasPrefix("x-"), !harmless.contains(name), name != "\(AuditOperator.header)".lowercased() else {
                return
            }
            removals.append(
                (keys + ["container-sync-key"]).contains {
                    name == "x-remove-\($0)" || name == "x-\($0)" && value.isEmpty
                })
        }
        return !removals.isEmpty && !removals.contains(false)
    }

    func complete(_ record: inout AuditRecord, of request: ProxyRequest) {
        if operation == .postForm { record.action = "FormPost" }
        if operation == .bulkDelete || operation == .extractArchive {
            record.action = operation == .bulkDelete ? "BulkDelete" : "ExtractArchive"
            // Their status is 200 whatever has become of the names, even for a sender without any right.
            if !record.isAuthenticated, record.result == .success { record.result = .unknown }
        }
        if request.endpoint == .auth {
            record.project = record.user.map { String($0.prefix { $0 != ":" }) }
        } else if record.resource == nil {
            record.resource = String(decoding: request.path, as: UTF8.self)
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

    func accessDetails(of request: ProxyRequest) -> AccessDetails { AccessDetails(hidesQuery: temporaryURL != nil) }
}

extension ProxyRequest {
    /// `SwiftEntry` creates every request of this API with one, and no other module can name it.
    var swift: SwiftCall { unsafeDowncast(call, to: SwiftCall.self) }

    /// The headers of most responses without an object.
    func htmlHeaders(capacity: Int = 384) -> ResponseHeaders {
        var headers = headers(capacity: capacity)
        headers.append("Content-Type", "text/html; charset=UTF-8")
        return headers
    }
}

extension GatewayEndpoint {
    /// A read through an alias of `SharedSegments` is one of the container itself.
    fileprivate func resolvingAlias(for request: ProxyRequest) -> GatewayEndpoint {
        guard let name = container.flatMap(SharedSegments.container(ofAlias:)), let account, request.isRead else {
            return self
        }
        return object.map { .object(account: account, container: name, object: $0) }
            ?? .container(account: account, container: name)
    }
}
