import Daemon
import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// What a request of the S3 API has beside what all requests have.
final class S3Call: APICall {
    var address: S3Address
    let parameters: QueryParameters
    /// Who signed the request; `nil`: nobody.
    var identity: Identity?
    /// `nil`: it is not signed at all.
    var signed: CallSignature?
    var signer: Signer?
    /// Why the signature was refused, and the user whose access key it named.
    var authenticationFailure: (code: S3ErrorCode, user: [UInt8]?)?
    /// What is said of him, and of nobody else; `nil`: nothing.
    var policies: CallerPolicies?

    /// Limits the work of all policies for this request.
    lazy var matchBudget = MatchBudget()

    /// A policy of the bucket allows the request, whoever owns what.
    var isLetIn = false

    /// What a policy has allowed beside the request itself, such as `PutObjectRetention` for a new object.
    var alsoAllowed: Set<String> = []

    var headerGroups = S3Inputs.HeaderGroups()

    /// Of a form or a document, instead of headers.
    var fields: [MetadataItem]?

    /// Those that the body has; `nil`: they are in a header.
    var newTags: TagSet?

    /// Of the upload that the request is about, as its first request has said it, by keys of conditions; `nil`: nobody has looked yet.
    var uploadEncryption: [String: [UInt8]]?

    /// The name that is not there: whoever may list it may know that.
    var lookedFor: [UInt8]?

    /// What `versionId=null` means.
    var nullVersion = VersionChoice.unversioned

    /// Of the object that is copied.
    var sourceVersion: VersionChoice?
    /// See `S3StoredVersion.keepsManifest`.
    var copiesManifest = false

    /// The bucket of a request that was refused before it entered it; only its CORS rules are used.
    var refusedBucket: ContainerFacts?

    /// Of an operation that may take longer than clients wait for a response.
    var keepAlive: S3KeepAlive?

    /// The error of the response, for the bucket's access log.
    var errorCode: S3ErrorCode?

    init(address: S3Address = S3Address(), parameters: QueryParameters = QueryParameters()) {
        self.address = address
        self.parameters = parameters
    }

    /// The account in which the sender's buckets are made.
    var home: [UInt8]? {
        identity.map { identity in
            identity.ownedAccounts.first
                ?? StorageAccount.name(of: Array(identity.user.prefix { $0 != UInt8(ascii: ":") }))
        }
    }

    // MARK: What the gateway asks

    override func identity(of request: GatewayRequest) -> Identity? { identity }

    override func hasStaleCredentials(_ gateway: Gateway) -> Bool {
        signer.map { !gateway.users.isUnchanged($0, now: gateway.now()) } ?? false
    }

    override var isAllowedByPolicy: Bool { isLetIn }
    override var mayReadVersions: Bool { alsoAllowed.contains("GetObjectVersion") }

    override func consultPolicies(
        on place: ObjectName, _ action: Authorization.Action, for request: GatewayRequest,
        then: @escaping (Result<ContainerFacts, OperationError>?) -> Void
    ) {
        request.find(account: place.account, container: place.container) { [self] result in
            if case .failure(let failure) = result {
                request.log(failure)
                return then(.failure(OperationError(.unavailable)))
            }
            let found = try? result.get()
            let facts = found ?? ContainerFacts(missing: place, request.loop)
            let name = action == .write ? "PutObject" : sourceVersion == nil ? "GetObject" : "GetObjectVersion"
            request.consultPolicy(
                "s3:" + name, facts, key: place.object, version: action == .write ? nil : sourceVersion
            ) { [self] verdict in
                switch verdict {
                case .denied: then(.failure(OperationError(.forbidden)))
                case .allowed where found == nil: then(.failure(OperationError(.notFound)))
                case .allowed:
                    alsoAllowed.insert(name)
                    then(.success(facts))
                case .silent: then(nil)
                }
            }
        }
    }

    override func grants(_ question: Authorization.Question, _ facts: ContainerFacts?, to request: GatewayRequest)
        -> Bool
    {
        request.isGranted(question, facts)
    }

    override func readOptions(of request: GatewayRequest) -> ReadOptions {
        if S3StoredVersion.isWanted(by: request) {
            var options = ReadOptions(wantsLink: true, keepsPointer: true)
            options.wantsManifest = copiesManifest
            return options
        }
        return ReadOptions(partNumber: sourceVersion == nil ? parameters.value(of: "partNumber") : nil)
    }

    override func sourceVersion(of request: GatewayRequest) -> VersionChoice? { sourceVersion }

    /// `Content-Length` includes the framing of an `aws-chunked` body.
    override func announcedLength(of request: GatewayRequest) -> UInt64 {
        request.head.first("x-amz-decoded-content-length")?.decimal ?? super.announcedLength(of: request)
    }

    override var isAboutPart: Bool { parameters.contains("uploadId") }
    override var replacesNullVersion: Bool { true }

    override func beginHeaders(_ headers: inout ResponseHeaders, of request: GatewayRequest) {
        headers.append("x-amz-request-id", bytes: request.transactionID)
        headers.append("x-amz-id-2", bytes: request.transactionID)
        guard let versionID = request.versionID else { return }
        // An older `NullVersion` goes by its id.
        let isNamed = parameters.value(of: "versionId")?.elementsEqual(versionID) ?? false
        headers.append(
            "x-amz-version-id", bytes: isNamed ? versionID : VersionID(parsing: versionID)?.s3Text ?? versionID)
    }

    override func finishHeaders(_ headers: inout ResponseHeaders, of request: GatewayRequest) {
        request.addS3CORS(to: &headers)
    }

    override func finishEarlyResponse(with body: ByteBuffer?) -> Bool { keepAlive?.finish(with: body) ?? false }

    override func lastModified(of object: ObjectHead, written: Timestamp) -> Timestamp { object.modified(written) }

    // MARK: Logs and metrics

    override var principal: [UInt8]? { caller?.arn }

    override func metrics(of request: GatewayRequest, status: UInt16) -> OperationMetrics {
        if address.bucket == nil, let call = request as? ServiceRequest {
            // The action is the client's text. These statuses show that it named a real one.
            let isKnown = status < 300 || status == 404 || status == 409
            return request.gateway.metrics.recorder.metrics(api: "iam", operation: isKnown ? call.action : "Other")
        }
        let subject: RequestOperation.Subject =
            address.bucket == nil ? .s3Service : address.key == nil ? .s3Bucket : .s3Object
        let method = request.head.method
        let isVariant =
            subject == .s3Object
            ? method == .put && request.head.first("x-amz-copy-source") != nil : parameters.contains("list-type")
        return request.gateway.metrics.metrics(
            of: RequestOperation(
                subject: subject, method: method, isVariant: isVariant, subresource: S3Operation.part(parameters)))
    }

    override func loggedUser(of request: GatewayRequest, status: UInt16) -> [UInt8]? {
        identity?.user ?? request.identity?.user
    }

    override func bucketOfHost(_ request: GatewayRequest) -> [UInt8]? {
        guard let host = request.head.host, let settings = request.loop.settings else { return nil }
        return settings.websiteDomains?.place(of: host)?.bucket ?? settings.bucketDomains?.place(of: host)?.bucket
    }

    override func failedSignIn(of request: GatewayRequest, status: UInt16) -> (reason: String, user: [UInt8]?)? {
        authenticationFailure.map { ($0.code.rawValue, $0.user) }
    }

    override func changesConfiguration(_ request: GatewayRequest) -> Bool { isConfigurationChange(request) }

    override func complete(_ record: inout AuditRecord, of request: GatewayRequest) {
        addDetails(to: &record, of: request)
    }

    override var accessDetails: AccessDetails {
        AccessDetails(
            hidesQuery: signed?.isPresigned ?? false, subresource: S3Operation.part(parameters).map { "\($0)" },
            errorCode: errorCode?.rawValue, signatureVersion: signed.map { $0.isVersion4 ? "SigV4" : "SigV2" },
            authenticationType: signed.map { $0.isPresigned ? "QueryString" : "AuthHeader" })
    }

    // MARK: Errors

    override func fail(_ request: GatewayRequest, with error: OperationError) {
        request.fail(self.error(for: error, of: request))
    }

    override func fail(_ request: GatewayRequest, with problem: EncryptionProblem) {
        if case .refused = problem { isKeyRefused = true }
        request.fail(S3Error(problem))
    }

    /// An error of the operations that both APIs share.
    func error(for error: OperationError, of request: GatewayRequest) -> S3Error {
        let message = error.text.map { String(decoding: $0, as: UTF8.self) }
        return switch error.kind {
        case .unauthenticated, .forbidden: S3Error(.accessDenied)
        case .notFound: missing(knowsBucket: request.facts != nil)
        case .methodNotAllowed: S3Error(.methodNotAllowed)
        case .conflict: S3Error(.operationAborted, message)
        case .lengthRequired: S3Error(.missingContentLength)
        case .preconditionFailed: S3Error(.preconditionFailed)
        case .tooLarge: S3Error(.entityTooLarge, message)
        case .invalidRange: S3Error(.invalidRange)
        case .checksumMismatch: S3Error(.badDigest)
        case .rateLimited: S3Error(.slowDown)
        case .accountBlocked: S3Error(.accessDenied, message)
        case .notImplemented, .unavailable: S3Error(.serviceUnavailable)
        case .invalid, .notAcceptable, .superseded: S3Error(.invalidArgument, message)
        }
    }

    private func missing(knowsBucket: Bool) -> S3Error {
        if knowsBucket, let key = address.key { return S3Error(.noSuchKey, details: [S3Error.Detail("Key", key)]) }
        return S3Error(.noSuchBucket, details: [S3Error.Detail("BucketName", address.bucket ?? [])])
    }
}

/// How a request is signed.
struct CallSignature {
    /// All of it. On the way of most requests nobody needs that: copying it would cost them more than checking it.
    final class Whole {
        let signature: S3Signature
        let secret: [UInt8]

        init(_ signature: S3Signature, secret: [UInt8]) {
            self.signature = signature
            self.secret = secret
        }
    }

    let payload: PayloadPromise
    var isPresigned = false
    var isVersion4 = true
    /// There whenever chunks of the body are signed too. `nil` where the signature is like that of a request before.
    var whole: Whole?
    /// In seconds since 1970, of a presigned URL without `whole`.
    var signingTime: Int64?

    /// In milliseconds.
    func age(now: Int64) -> Int64? { whole?.signature.age(now: now) ?? signingTime.map { max(now - $0, 0) * 1000 } }
}

extension CallSignature {
    init(_ signature: S3Signature, secret: [UInt8]) {
        payload = signature.payload
        isPresigned = signature.isPresigned
        isVersion4 = signature.scope != nil
        whole = Whole(signature, secret: secret)
    }
}

extension GatewayRequest {
    /// `S3Entry` creates every request of this API with one, and no code outside this folder can name it.
    var s3: S3Call { unsafeDowncast(call, to: S3Call.self) }

    /// - Parameter headers: what is told beside the usual.
    func fail(_ error: S3Error, _ headers: ResponseHeaders? = nil) {
        guard !isAnswered else { return }
        s3.errorCode = error.code
        if let site = self as? S3SiteGet { return site.show(error) }
        var headers = headers ?? self.headers()
        headers.append("Content-Type", "application/xml")
        if error.status == 503 { headers.append("Retry-After", 1) }
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        let body = error.document(resource: Array(path), requestID: transactionID)
        respond(HTTPStatus(rawValue: UInt16(error.status)), headers, body: body)
    }

    /// Answers with a document.
    func respond(_ xml: ByteBuffer) {
        var headers = headers()
        headers.append("Content-Type", "application/xml")
        respond(.ok, headers, body: xml)
    }
}
