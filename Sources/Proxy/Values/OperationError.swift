import Access
package import StorageWire

/// Why a request was refused or an operation failed. Each API decides how to report each kind to its clients.
package struct OperationError: Error, Equatable, Sendable {
    /// What went wrong.
    package enum Kind: CaseIterable, Sendable {
        case invalid, lengthRequired, tooLarge, invalidRange, checksumMismatch
        case methodNotAllowed, notAcceptable, notImplemented
        case unauthenticated, forbidden, accountBlocked, rateLimited
        case notFound, conflict, preconditionFailed
        /// A write that came with its own timestamp has met a newer one, so there is nothing left to do.
        case superseded
        /// No majority of the replicas, or no capacity. The outcome of a write is unknown.
        case unavailable
        /// The disks have no room. Only `forClient` makes it: before that, the cause says so.
        case full
    }

    /// Where an error comes from, if that is not a check of the request itself.
    package enum Cause: Equatable, Sendable {
        /// For the log. A client gets what `forClient` makes of it.
        case storage(StorageFailure)
        case key(EncryptionProblem)
        /// A quota or another rule of the bucket has ended an upload before its commit.
        case bucketRule
        /// The condition of a write did not hold, so the write has certainly not happened.
        case condition
        case disconnect
    }

    package let kind: Kind
    /// A message for the client; `nil` for the API's standard one.
    package let text: [UInt8]?
    package private(set) var cause: Cause?
    /// Whether the message is declared as HTML, where an API sends it as the whole body.
    package var isPage = false

    package init(_ kind: Kind, text: [UInt8]? = nil) {
        self.kind = kind
        self.text = text
    }

    package init(_ kind: Kind, _ text: String) {
        self.init(kind, text: Array(text.utf8))
    }

    package init(_ failure: StorageFailure) {
        self = (failure == .locked ? .locked : OperationError(.unavailable)).caused(by: .storage(failure))
    }

    package init(key problem: EncryptionProblem) {
        switch problem {
        case .privateKey: self.init(.forbidden, EncryptionProblem.privateKeyMessage)
        case .refused(let refusal): self.init(.forbidden, refusal.message)
        case .unavailable: self.init(.unavailable, KeyRefusal.unavailable.message)
        case .needsKey, .wrongKey, .noStoreKey: self.init(.forbidden)
        }
        cause = .key(problem)
    }

    /// For an error that has passed through a closure whose type does not name it.
    package init(wrapping error: any Error) {
        switch error {
        case let error as OperationError: self = error
        case let failure as StorageFailure: self = OperationError(failure)
        case let problem as EncryptionProblem: self = OperationError(key: problem)
        default: self = OperationError(StorageFailure(.corrupt, "unexpected error \(type(of: error))"))
        }
    }

    package func caused(by cause: Cause?) -> OperationError {
        var error = self
        error.cause = cause
        return error
    }

    /// What the replicas have reported, if that is the cause.
    package var failure: StorageFailure? { if case .storage(let failure) = cause { failure } else { nil } }
    package var problem: EncryptionProblem? { if case .key(let problem) = cause { problem } else { nil } }
    package var isFailedCondition: Bool { cause == .condition }
}

extension OperationError {
    package static let contended = OperationError(StorageFailure.contended)
    package static let disconnected = OperationError(.unavailable).caused(by: .disconnect)
    package static let conditionFailed = OperationError(.preconditionFailed).caused(by: .condition)
    package static let locked = OperationError(.forbidden, StorageFailure.locked.detail)
    package static let quota = bucketRule(.tooLarge, "Upload exceeds quota.")
    package static let policyQuota = bucketRule(.tooLarge, "Upload exceeds policy quota.")
    package static let unencryptedSegments = bucketRule(
        .invalid, "The container of the segments needs default encryption, as this container has.")

    private static func bucketRule(_ kind: Kind, _ text: String) -> OperationError {
        OperationError(kind, text).caused(by: .bucketRule)
    }

    /// For a write, which logs that its key is unavailable as it logs any other outage.
    init(writingWith problem: EncryptionProblem) {
        self = problem == .unavailable ? OperationError(StorageFailure.keyUnavailable) : OperationError(key: problem)
    }

    /// The same error for a worker's status or a command, which show the cause that clients do not see.
    package var asFailure: StorageFailure {
        if let failure { return failure }
        switch problem {
        case .refused(let refusal)?: return StorageFailure(.refused, "the SSE-KMS key is " + refusal.rawValue)
        case .noStoreKey?: return StorageFailure(.refused, EncryptionProblem.noStoreKeyMessage)
        case .needsKey?, .wrongKey?, .unavailable?: return .keyUnavailable
        case .privateKey?, nil:
            let detail = text.map { String(decoding: $0, as: UTF8.self) } ?? "\(kind)"
            return StorageFailure(kind == .unavailable ? .busy : .refused, detail)
        }
    }
}

extension StorageFailure {
    static let contended = StorageFailure(.busy, "other writes kept changing the object")
    static let keyUnavailable = StorageFailure(.busy, "the encryption key is unavailable")
}

extension OperationError {
    /// What a worker reports to operators.
    var summary: String {
        if cause == nil, let text { return String(decoding: text, as: UTF8.self) }
        return "\(asFailure.reason) \(asFailure.detail)"
    }
}
