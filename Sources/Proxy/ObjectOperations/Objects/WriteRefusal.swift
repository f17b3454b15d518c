package import StorageWire

/// Why a bucket's rules have ended an upload before its commit. The raw value is the message for the client.
package enum WriteRefusal: String {
    case quota = "Upload exceeds quota."
    case policyQuota = "Upload exceeds policy quota."
    case unencryptedSegments = "The container of the segments needs default encryption, as this container has."
    /// The replicas' `StorageFailure.locked`.
    case locked = "The version is locked."

    /// As the outcome of an upload.
    var failure: StorageFailure { StorageFailure(.refused, rawValue) }

    /// `nil` if the upload has failed for another reason.
    package init?(_ failure: StorageFailure) {
        guard failure.reason == .refused else { return nil }
        self.init(rawValue: failure.detail)
    }

    var error: OperationError {
        switch self {
        case .quota, .policyQuota: OperationError(.tooLarge, rawValue)
        case .unencryptedSegments: OperationError(.invalid, rawValue)
        case .locked: ObjectRemoval.locked
        }
    }
}
