import HTTPClient
import S3Protocol
import StorageWire

/// Why a step of replication to a remote failed. Its text never holds credentials.
package struct ReplicationFailure: Error, Equatable, Sendable, CustomStringConvertible {
    enum Kind {
        /// Any other object would fail too, so the whole destination backs off.
        case unavailable
        /// Other objects may succeed. This one is retried later.
        case refused
        /// This version can never be replicated.
        case permanent
    }

    let kind: Kind
    /// Without the remote's address, which only operators need to know.
    package let summary: String
    var detail = ""
    /// The remote's error code, if it sent one.
    var code = ""
    /// The remote's HTTP status; 0 without a response.
    var status = 0
    /// Whether the same request would always be refused. A version whose upload fails so is given up.
    var isFinal = false

    /// Codes with a status below 500 that say nothing about the object.
    private static let generalCodes: Set = [
        "InvalidAccessKeyId", "SignatureDoesNotMatch", "RequestTimeTooSkewed", "AuthorizationHeaderMalformed",
        "NoSuchBucket", "RequestTimeout", "QuotaExceeded", "XMinioAdminBucketQuotaExceeded", "AllAccessDisabled",
    ]
    private static let finalCodes: Set<String> = ["MetadataTooLarge", "EntityTooLarge"]
    private static let keyCodes: Set<String> = [
        "KeyTooLongError", "XMinioInvalidObjectName", "XMinioInvalidResourceName",
    ]

    init(_ kind: Kind, _ summary: String) {
        self.kind = kind
        self.summary = summary
    }

    /// A version that has a copy keeps its receipt, and so it waits in the backlog instead of being given up.
    init(_ denial: RuleDenial, hasCopy: Bool = false) { self.init(hasCopy ? .refused : .permanent, denial.text) }

    init(_ failure: StorageFailure) {
        self.init(.unavailable, "this cluster is unavailable")
        detail = "\(failure.reason) \(failure.detail)"
    }

    init(_ error: OperationError) { self.init(error.asFailure) }

    init(_ error: HTTPClientError) {
        switch error.kind {
        case .invalidRequest: self.init(.refused, "the object's name or metadata cannot be sent in a request")
        case .unreachable: self.init(.unavailable, "the remote is unreachable")
        case .timedOut: self.init(.unavailable, "the remote did not respond in time")
        case .interrupted, .responseTooLarge, .badRedirect, .cancelled:
            self.init(.unavailable, "the request to the remote was interrupted")
        }
        detail = error.description
        isFinal = error.kind == .invalidRequest
    }

    /// Keeps only the code of an error document, because the rest can repeat the access key.
    init(status: Int, body: [UInt8]) {
        let error = S3ResponseBody(body)
        let code = error.errorCode ?? ""
        let isAboutObject = (400..<500).contains(status) && ![401, 408, 429].contains(status) || status == 501
        self.init(
            isAboutObject && !Self.generalCodes.contains(code) ? .refused : .unavailable,
            "the remote responded with \(status)" + (code.isEmpty ? "" : " \(code)"))
        self.code = code
        self.status = status
        // Ringfort reports a full quota as `EntityTooLarge`, and a quota can be raised.
        let message: [UInt8] = Array((error.errorMessage ?? "").utf8)
        let words: [ArraySlice<UInt8>] = message.split(whereSeparator: { !ASCII.isLetter($0) })
        let isQuota = words.contains(where: { $0.elementsEqual("quota".utf8) })
        isFinal = !isQuota && Self.finalCodes.contains(code) && status < 500 || refusesKey
    }

    /// Whether the remote can have no object of this name.
    var refusesKey: Bool { status == 400 && Self.keyCodes.contains(code) }

    static let invalidResponse = ReplicationFailure(.unavailable, "the remote's response is not valid S3")
    static let sameBucket = ReplicationFailure(.unavailable, "the destination is this bucket itself")
    static let notVersioned = ReplicationFailure(.unavailable, "versioning is not enabled on the remote bucket")

    package var description: String { detail.isEmpty ? summary : "\(summary) (\(detail))" }
}

extension Receipt {
    /// Whether it has failed only because of a policy here, which may change.
    var isDenied: Bool { state == .failed && reason.hasPrefix(RuleDenial.prefix) }
}
