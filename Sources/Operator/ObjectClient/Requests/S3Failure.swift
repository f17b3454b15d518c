import HTTPClient
import LocalNode
import S3Protocol

/// An error response of an endpoint.
struct S3Failure: Error, CustomStringConvertible {
    let status: Int
    let code: String?
    let description: String
    let isTemporary: Bool
    /// The region for which the request should have been signed, if that is why it has failed.
    private(set) var region: String?

    private static let maxMessageBytes = 300
    private static let endedKeyCodes: Set<String> = ["ExpiredToken", "InvalidToken", "InvalidAccessKeyId"]
    /// A response to HEAD has no code.
    private static let regionCodes: Set<String?> = ["AuthorizationHeaderMalformed", "InvalidRegion", nil]
    /// For responses to HEAD, which have no body.
    private static let reasons = [403: "Access denied", 404: "Not found", 412: "The object has changed"]

    /// - Parameter signed: the region of the request's signature.
    init(_ response: HTTPClientResponse, from endpoint: S3Endpoint, signed: String? = nil) {
        let body = S3ResponseBody(response.body)
        status = response.status
        code = body.errorCode
        isTemporary = body.isTemporaryFailure(status: status)
        let sent = status == 412 ? nil : body.errorMessage?.utf8.prefix(Self.maxMessageBytes).text
        var message = "\(sent ?? Self.reasons[status] ?? "The request failed") (\(code ?? "HTTP \(status)"))"
        // A response to HEAD has only the status of an ended session.
        let hasEnded = code.map(Self.endedKeyCodes.contains) ?? (status == 400 && endpoint.sessionToken != nil)
        let named = response.header("x-amz-bucket-region") ?? body.root?.string("Region")
        let actual = named.flatMap { S3Endpoint.isRegion($0) ? $0 : nil }
        if status == 400, signed != nil, actual != signed, Self.regionCodes.contains(code) { region = actual }
        if [301, 307].contains(status), let actual {
            message += ". The bucket is in \(actual): use that region's endpoint."
        } else if hasEnded, let advice = endpoint.renewalAdvice {
            message += ". \(advice)"
        }
        description = message
    }

    /// Whether the keys have expired or were revoked, so that the same request may succeed with new ones.
    var needsNewKeys: Bool { code.map(Self.endedKeyCodes.contains) == true }

    /// False for what a policy, a lock or a storage class can cause for some keys only. A response to HEAD has no code.
    var mayConcernAllObjects: Bool {
        isTemporary || !["AccessDenied", "NoSuchKey", "InvalidObjectState", "InvalidRequest", nil].contains(code)
    }

    static func malformed(_ reason: String) -> any Error {
        CommandError("the endpoint's response is not valid S3: \(reason)")
    }

    /// Returns `nil` in place of an error response with one of these statuses.
    static func ignoring<Value>(_ statuses: Int..., in body: () throws -> Value) throws -> Value? {
        do { return try body() } catch let failure as S3Failure where statuses.contains(failure.status) { return nil }
    }
}

extension Error {
    /// Whether an endpoint is unreachable or out of order after all attempts, so that other requests would fail too.
    var isOutage: Bool {
        if let failure = self as? S3Failure { return failure.isTemporary || failure.status == 507 }
        return (self as? HTTPClientError).map { ![.invalidRequest, .responseTooLarge].contains($0.kind) } == true
    }
}
