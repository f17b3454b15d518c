import Encoding

/// Why a backup, a restore or a deletion failed. The messages hold no secrets and are shown to users.
package enum BackupError: Error, Equatable {
    /// Worth another try later.
    case unavailable(String)
    case refused(String)
    case damaged(String)
    /// An object lock forbids a deletion until then, in seconds since 1970.
    case locked(until: Int64)

    package var message: String {
        switch self {
        case .unavailable(let text), .refused(let text), .damaged(let text): text
        case .locked(let end): "The backup is locked at its target until \(CivilDate(epochSeconds: end).text)Z."
        }
    }

    /// Returns damage as a failure, and throws all other errors.
    package static func catchingDamage<Value>(_ body: () throws -> Value) throws -> Result<Value, BackupError> {
        do { return .success(try body()) } catch BackupError.damaged(let problem) { return .failure(.damaged(problem)) }
    }
}
