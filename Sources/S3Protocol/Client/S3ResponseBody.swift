/// The body of an S3 endpoint's response: a result, an error document, or neither.
package struct S3ResponseBody: Sendable {
    /// `nil` if the body is not XML.
    package let root: XMLElement?

    private static let maxCodeLength = 64
    private static let temporaryStatuses: Set = [408, 429, 500, 502, 503, 504]
    private static let temporaryCodes: Set<String?> = [
        "InternalError", "SlowDown", "ServiceUnavailable", "RequestTimeout", "OperationAborted", "BadDigest",
        "XAmzContentChecksumMismatch",
    ]

    package init(_ body: [UInt8]) {
        // A slow request gets white space first, which XML does not allow before its declaration.
        root = try? XMLElement.parse(Array(body.drop { $0 <= UInt8(ascii: " ") }))
    }

    /// The document, if its root element has this name.
    package func result(_ name: StaticString) -> XMLElement? { root?.has(name) == true ? root : nil }

    /// Also possible with the status 200, which a slow copy or completion sends before it fails.
    package var isError: Bool { root?.has("Error") == true }

    /// Only its letters, digits and dots, so that it is safe for logs and terminals.
    package var errorCode: String? {
        let code = (error?.value(of: "Code") ?? []).filter { S3Escaping.isLetterOrDigit($0) || $0 == UInt8(ascii: ".") }
        return code.isEmpty ? nil : String(decoding: code.prefix(Self.maxCodeLength), as: UTF8.self)
    }

    /// As it was sent. It can repeat the access key.
    package var errorMessage: String? { error?.value(of: "Message").map { String(decoding: $0, as: UTF8.self) } }

    /// Whether the request that failed with this body may succeed if it is repeated.
    package func isTemporaryFailure(status: Int) -> Bool {
        Self.temporaryStatuses.contains(status) || Self.temporaryCodes.contains(errorCode)
    }

    /// IAM and STS wrap their errors.
    private var error: XMLElement? { result("ErrorResponse")?.child("Error") ?? root }
}

extension XMLElement {
    /// The text of the first child with this name, unless it is empty.
    package func string(_ name: StaticString) -> String? {
        value(of: name).flatMap { $0.isEmpty ? nil : String(decoding: $0, as: UTF8.self) }
    }
}
