import Ring

/// Something that an operator should know about a store, and what to do about it.
struct Finding {
    enum Severity: String {
        /// Fails the health check.
        case problem
        /// Normal at times, or a risk that the operator may have chosen.
        case note
    }

    let severity: Severity
    /// A stable name for scripts, such as `node-unreachable`.
    let check: String
    let message: String
    let fix: String

    static func problem(_ check: String, _ message: String, fix: String) -> Finding {
        Finding(severity: .problem, check: check, message: message, fix: fix)
    }

    static func note(_ check: String, _ message: String, fix: String) -> Finding {
        Finding(severity: .note, check: check, message: message, fix: fix)
    }

    var isProblem: Bool { severity == .problem }

    var json: JSONValue {
        .object([
            JSONMember("severity", .string(severity.rawValue)), JSONMember("check", .string(check)),
            JSONMember("message", .string(message)), JSONMember("fix", .string(fix)),
        ])
    }
}
