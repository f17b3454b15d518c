package import Faults
import SQL

extension Fault {
    /// The response to an error of a database that has no room; `nil` for any other.
    package static func fullDatabase(_ error: any Error) -> Fault? {
        guard let message = (error as? SQLFailure)?.message else { return nil }
        if message.contains("database or disk is full") || message.contains("No space left on device") {
            return Fault(507, "The database's disk is full. Free some space on it, and try again.", detail: message)
        }
        // SQLite says this if it cannot extend the index of its log.
        guard message.contains("disk I/O error") else { return nil }
        return Fault(500, "The database's disk is full, read-only or failing.", detail: message)
    }
}
