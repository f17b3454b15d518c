/// Why an operation on a disk or snapshot failed.
package enum DiskError: Error, Equatable, CustomStringConvertible {
    /// There is no such disk or snapshot.
    case notFound
    /// Another process took the disk over or deleted it. This is final for the open disk.
    case fenced
    /// The store is full. The operation can be repeated when there is room.
    case noSpace
    /// The store did not respond. The operation may or may not have happened, and can be repeated.
    case unavailable(String)
    /// A stored object is missing or cannot be decoded.
    case corrupt(String)
    /// The arguments were refused.
    case invalid(String)

    package var description: String {
        switch self {
        case .notFound: "the disk or snapshot does not exist"
        case .fenced: "another process took over the disk"
        case .noSpace: "the store is full"
        case .unavailable(let detail): "the store is unavailable: \(detail)"
        case .corrupt(let detail): "the disk is damaged: \(detail)"
        case .invalid(let detail): detail
        }
    }
}

/// Receives the result of an operation that does not block.
package typealias DiskCompletion<Value> = @Sendable (Result<Value, DiskError>) -> Void
