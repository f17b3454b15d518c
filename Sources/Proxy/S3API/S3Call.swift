import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// What a request of the S3 API has beside what all requests have.
final class S3Call {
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

    /// The bucket of a request that was refused before it entered it; only its CORS rules are used.
    var refusedBucket: ContainerFacts?

    /// Of an operation that may take longer than clients wait for a response.
    var keepAlive: S3KeepAlive?

    init(address: S3Address = S3Address(), parameters: QueryParameters = QueryParameters()) {
        self.address = address
        self.parameters = parameters
    }

    /// What the operations on objects are asked for, in the terms that both APIs share.
    var objectParameters: QueryParameters {
        var text: [UInt8] = []
        switch sourceVersion {
        case nil: if let number = parameters.value(of: "partNumber") { text = Array("part-number=".utf8) + number }
        case .unversioned: text = Array("version-id=null".utf8)
        case .version(let id): text = Array("version-id=".utf8) + id.text
        }
        return (try? QueryParameters(parsing: text)) ?? QueryParameters()
    }

    /// The account in which the sender's buckets are made.
    var home: [UInt8]? {
        identity.map { identity in
            identity.ownedAccounts.first
                ?? StorageAccount.name(of: Array(identity.user.prefix { $0 != UInt8(ascii: ":") }))
        }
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
    /// - Parameter headers: what is told beside the usual.
    func fail(_ error: S3Error, _ headers: ResponseHeaders? = nil) {
        guard !isAnswered else { return }
        errorCode = error.code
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
