import HTTPClient
import LocalNode
import S3Protocol

/// An error response of an endpoint.
struct S3Failure: Error, CustomStringConvertible {
    let status: Int
    let code: String?
    let description: String

    private static let maxMessageBytes = 300
    private static let temporaryCodes: Set<String?> = [
        "InternalError", "SlowDown", "ServiceUnavailable", "RequestTimeout", "OperationAborted", "BadDigest",
        "XAmzContentChecksumMismatch",
    ]
    /// For responses to HEAD, which have no body.
    private static let reasons = [403: "Access denied", 404: "Not found", 412: "The object has changed"]

    init(_ response: HTTPClientResponse, signedFor region: String) {
        let document = try? XMLElement.parse(response.body)
        status = response.status
        code = document?.value(of: "Code")?.prefix(Self.maxMessageBytes).text
        let sent = status == 412 ? nil : document?.value(of: "Message")?.prefix(Self.maxMessageBytes).text
        var message = "\(sent ?? Self.reasons[status] ?? "The request failed") (\(code ?? "HTTP \(status)"))"
        if [301, 307, 400].contains(status), let actual = response.header("x-amz-bucket-region"), actual != region {
            message += ". The bucket is in \(actual): set AWS_REGION, and use that region's endpoint."
        }
        description = message
    }

    var isTemporary: Bool { [408, 429, 500, 502, 503, 504].contains(status) || Self.temporaryCodes.contains(code) }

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
