import Faults
import SQL

/// An error that only puts work off.
package protocol Interruption: Error {}

extension Error {
    /// Whether the work may succeed later, or on another node.
    package var isInterruption: Bool {
        let error: any Error = self
        if let failure = error as? SQLFailure { return failure.kind == .unreachable || failure.kind == .busy }
        return error as? Fault == .ending || error is any Interruption
    }
}
