import StorageWire

/// What clients are told when the store itself fails them: the kind of cause, and never a node, an address or a path.
extension OperationError {
    package static let noMemory = OperationError(.unavailable, "The node is short of buffer memory. Please try again.")
    package static let noIdentityService = OperationError(.unavailable, "The identity service is unreachable.")
    package static let unknownPolicy = OperationError(
        .unavailable, "This node does not know the storage policy yet. Please try again.")
    package static let changedMeanwhile = OperationError(
        .unavailable, "The bucket or the object has changed during the request. Please try again.")

    /// This error as a response: a failure of storage becomes its explanation, and lack of space a kind of its own.
    package var forClient: OperationError {
        guard kind == .unavailable, let failure else { return caused(by: nil) }
        return OperationError(failure.reason == .full ? .full : .unavailable, text: text ?? failure.explanation)
    }

    /// This error as one that is worth a retry whatever it was, with its explanation. Nothing logs it again.
    package var asOutage: OperationError {
        OperationError(.unavailable, text: (kind == .unavailable ? text : nil) ?? asFailure.explanation)
    }
}

extension StorageFailure {
    /// `nil` if there is nothing that a client could use.
    fileprivate var explanation: [UInt8]? {
        let said = detail.isEmpty ? "" : ": \(detail)"
        let text: String? =
            switch reason {
            case .full: "The store is full. Delete data, or ask its operator to add a disk."
            case .unreachable, .noDevice: "Too few of the store's nodes or disks are available. Please try again."
            case .deadline: "The store's nodes or disks did not respond in time. Please try again."
            case .io: "A disk of the store has failed. Please try again."
            case .corrupt: "Stored data is damaged or missing. The store's log has the details."
            case .closing: "A node of the store is shutting down. Please try again."
            case .unsupported: "A node of the store runs an older version."
            case .closed: "A snapshot has interrupted the write. Please try again."
            case .busy: "The store cannot do this now\(said). Please try again."
            case .refused: "The store has refused this\(said)."
            case .malformed: nil
            }
        return text.map { Array($0.utf8) }
    }
}
