import Access
import Daemon
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// What a request of the S3 API has besides what all requests have.
final class S3Call: APICall {
    enum Task {
        case route(S3Route)
        case website
        case refuse(S3Error)
    }

    var task = Task.website
    var address = S3Address()
    var parameters = QueryParameters()
    var headerGroups = S3Inputs.HeaderGroups()
    var failedSignIn: FailedSignIn?
    /// Whether errors are pages for browsers.
    var isWebsite = false

    /// What conditions see in place of the headers: the fields of a form, or what a document says.
    var fields: [MetadataItem]?
    /// The tags in the request's body; `nil` if they are in a header.
    var newTags: TagSet?

    /// Set if `versionId` is a UUID: that, and the version that it stands for.
    var sourceVersion: (name: SourceVersion, version: VersionChoice)?

    var replicaOrigin: [UInt8]?
    var replica: IncomingReplica?
    var unversionedImport: IncomingReplica?

    /// Known also if the request is refused before it enters the bucket.
    var bucketForCORS: ContainerFacts?
    /// Of an operation that may take longer than clients wait for a response.
    var keepAlive: S3KeepAlive?
    /// Further headers for an error response.
    var errorHeaders: [(name: StaticString, value: StaticString)] = []
    /// The error of the response, for logs.
    var errorCode: S3ErrorCode?

    var api: API { .s3 }

    var routeName: String? {
        switch task {
        case .route(let route): route.name
        case .website: S3Entry.website.name
        case .refuse: nil
        }
    }

    var isForm: Bool {
        if case .route(let route) = task { route.isForm } else { false }
    }

    /// What `versionId` names; `nil` without it. A permit has the same, with `null` resolved.
    var version: VersionChoice? {
        get throws(S3Error) {
            guard let text = parameters.value(of: "versionId") else { return nil }
            if let sourceVersion { return sourceVersion.version }
            if text.equals("null") { return .unversioned }
            guard let id = VersionID(parsing: text) else {
                throw S3Error(
                    .invalidArgument, "Invalid version id specified",
                    details: [S3Error.Detail("ArgumentName", "versionId".utf8), S3Error.Detail("ArgumentValue", text)])
            }
            return .version(id)
        }
    }

    /// `Content-Length` includes the framing of an `aws-chunked` body.
    func announcedLength(_ head: RequestHead) -> UInt64 {
        head.first("x-amz-decoded-content-length")?.decimal ?? UInt64(clamping: head.contentLength ?? 0)
    }

    func handle(_ request: ProxyRequest) async throws -> ProxyResponse {
        switch task {
        case .route(let route): return try await route.run(request, self)
        case .website: return try await S3WebsiteRead.serve(request)
        case .refuse(let error):
            // A web page can read the error, and so renew an expired URL, only with the bucket's CORS headers.
            if request.head.contains(.origin), let name = address.bucket {
                bucketForCORS = try? await SnapshotAccess(request).bucket(named: name)
            }
            throw error
        }
    }

    // MARK: Responses

    func beginHeaders(_ headers: inout ResponseHeaders, of request: ProxyRequest) {
        headers.append("x-amz-request-id", bytes: request.transactionID)
        headers.append("x-amz-id-2", bytes: request.transactionID)
        guard let versionID = request.versionID else { return }
        if let sourceVersion, sourceVersion.version.text == versionID {
            guard sourceVersion.version != .version(.absent) else { return }
            return headers.append("x-amz-version-id", bytes: sourceVersion.name.text)
        }
        // A migrated version `null` has an ordinary id.
        if [.get, .head, .delete].contains(request.head.method),
            parameters.value(of: "versionId")?.equals("null") == true,
            request.bucket?.dialect.isMinIO == true
        {
            return headers.append("x-amz-version-id", "null")
        }
        // An older `NullVersion` goes by its id.
        let isNamed = parameters.value(of: "versionId")?.elementsEqual(versionID) ?? false
        headers.append(
            "x-amz-version-id", bytes: isNamed ? versionID : VersionID(parsing: versionID)?.s3Text ?? versionID)
    }

    /// Lets a browser show the response to a page of another site, where the bucket's rules allow that.
    func finishHeaders(_ headers: inout ResponseHeaders, of request: ProxyRequest) {
        let head = request.head
        guard head.contains(.origin), head.method != .options, let origin = head.value(of: "origin"),
            let rules = S3CORS.rules(of: bucketForCORS, request)
        else { return }
        let method = head.value(of: "access-control-request-method") ?? Array(head.methodBytes)
        for (name, value) in rules.answer(origin: origin, method: method, isPreflight: false) ?? [] {
            headers.append(MetadataItem(name: Array(name.utf8), value: value))
        }
    }

    func finishEarlyResponse(with body: ByteBuffer?) -> Bool { keepAlive.take()?.finish(with: body) ?? false }

    func response(to request: ProxyRequest, for error: any Error) -> ProxyResponse {
        let error = self.error(for: error, of: request)
        if let allowed = S3CORS.preflightWithoutBucket(request, after: error) { return allowed }
        errorCode = error.code
        guard !isWebsite else { return S3WebsiteRead.plainPage(for: error, request) }
        var headers = request.headers()
        for (name, value) in errorHeaders { headers.append(name, value) }
        headers.append("Content-Type", "application/xml")
        if error.status == 503 { headers.append("Retry-After", 1) }
        let body = error.document(resource: request.path, requestID: request.transactionID)
        return ProxyResponse(HTTPStatus(rawValue: UInt16(error.status)), headers, body: body)
    }

    /// What this API calls any error of a handler.
    func error(for error: any Error, of request: ProxyRequest) -> S3Error {
        if let error = error as? S3Error { return error }
        if let problem = request.encryptionProblem(error) { return S3Error(problem) }
        let error = request.operationError(error)
        let message = error.text.map { String(decoding: $0, as: UTF8.self) }
        switch error.kind {
        case .unauthenticated: return S3Error(.accessDenied)
        case .notFound:
            if let sourceVersion, sourceVersion.version == .version(.absent) {
                return S3Error(.noSuchVersion, details: [S3Error.Detail("VersionId", sourceVersion.name.text)])
            }
            if request.bucket != nil, let key = address.key {
                return S3Error(.noSuchKey, details: [S3Error.Detail("Key", key)])
            }
            return S3Error(.noSuchBucket, details: [S3Error.Detail("BucketName", address.bucket ?? [])])
        case .methodNotAllowed: return S3Error(.methodNotAllowed, message)
        case .conflict: return S3Error(.operationAborted, message)
        case .lengthRequired: return S3Error(.missingContentLength)
        case .preconditionFailed: return S3Error(.preconditionFailed)
        case .tooLarge: return S3Error(.entityTooLarge, message)
        case .invalidRange: return S3Error(.invalidRange)
        case .checksumMismatch: return S3Error(.badDigest)
        case .rateLimited: return S3Error(.slowDown)
        case .forbidden, .accountBlocked: return S3Error(.accessDenied, message)
        case .notImplemented, .unavailable: return S3Error(.serviceUnavailable, message)
        case .full:
            let dialect = request.bucket?.dialect ?? request.standardDialect
            return S3Error(dialect.isMinIO ? .minIOStorageFull : .insufficientCapacity, message)
        case .invalid, .notAcceptable, .superseded: return S3Error(.invalidArgument, message)
        }
    }

    // MARK: Logs and metrics

    func metrics(of request: ProxyRequest, status: UInt16) -> OperationMetrics {
        let subject: RequestOperation.Subject =
            address.bucket == nil ? .s3Service : address.key == nil ? .s3Bucket : .s3Object
        let method = request.head.method
        let isVariant =
            subject == .s3Object
            ? method == .put && request.head.first("x-amz-copy-source") != nil : parameters.contains("list-type")
        var subresource = S3Route.subresource(in: parameters)
        if subresource == nil, case .route(let route) = task { subresource = route.subresource }
        return request.gateway.metrics.metrics(
            of: RequestOperation(subject: subject, method: method, isVariant: isVariant, subresource: subresource))
    }

    func bucketOfHost(_ request: ProxyRequest) -> [UInt8]? {
        guard let host = request.head.host, let settings = request.settings else { return nil }
        return settings.websiteDomains?.place(of: host)?.bucket ?? settings.bucketDomains?.place(of: host)?.bucket
    }

    func failedSignIn(of request: ProxyRequest, status: UInt16) -> FailedSignIn? { failedSignIn }

    func changesConfiguration(_ request: ProxyRequest) -> Bool {
        guard address.bucket != nil, address.key == nil else { return false }
        guard request.head.method == .post else { return request.head.method == .put || request.head.method == .delete }
        return S3Route.subresource(in: parameters)?.description.hasPrefix("snapshot") ?? false
    }

    func complete(_ record: inout AuditRecord, of request: ProxyRequest) {
        guard let bucket = address.bucket else { return }
        if record.resource == nil {
            // Without a bucket that was found, the request stays in the sender's account. A project's reader owns none.
            let resource = bucket + (address.key.map { [UInt8(ascii: "/")] + $0 } ?? [])
            record.name(resource, in: request.identity?.accountOfGroups ?? request.requester.home)
        }
        let version = request.versionID.map { "version " + String(decoding: $0, as: UTF8.self) }
        record.detail = record.detail ?? errorCode?.rawValue ?? version
    }

    func accessDetails(of request: ProxyRequest) -> AccessDetails {
        AccessDetails(
            hidesQuery: request.requester.signature?.isPresigned ?? false,
            subresource: S3Route.subresource(in: parameters)?.description, errorCode: errorCode?.rawValue)
    }
}

extension ProxyRequest {
    /// `S3Entry` creates every request of this API with one, and no other module can name it.
    var s3: S3Call { unsafeDowncast(call, to: S3Call.self) }

    /// 200 with an XML document.
    func response(xml: ByteBuffer) -> ProxyResponse { response(.ok, contentType: "application/xml", body: xml) }

    /// The URL of an object, with the bucket where this client names it: in the host or in the path.
    func url(ofBucket bucket: [UInt8], key: [UInt8]) -> [UInt8] {
        let slash = [UInt8(ascii: "/")]
        let place = head.host.flatMap { settings?.bucketDomains?.place(of: $0) }
        return baseURL + (place?.bucket == nil ? slash + bucket : []) + slash + PercentEncoding.encoded(key)
    }
}
