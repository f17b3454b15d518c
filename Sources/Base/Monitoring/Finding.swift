import Faults
import JSON

/// Something that an operator should know about a store or its cloud, and what to do about it.
package struct Finding: StoredValue, Equatable {
    package enum Severity: String, StoredValue {
        /// Fails the health check.
        case problem
        /// Normal at times, or a risk that the operator may have chosen.
        case note
    }

    /// One of the things that a finding is about. Each is an alert of its own.
    package struct Subject: StoredValue, Equatable {
        /// The same for as long as the finding holds.
        package let id: String
        /// The project that it belongs to, and what the finding would say of it alone.
        package let project, message: String?

        private static let maxBytes = 300

        package init(_ id: String, project: String? = nil, message: String? = nil) {
            func short(_ text: String) -> String { String(decoding: text.utf8.prefix(Self.maxBytes), as: UTF8.self) }
            self.id = short(id)
            self.project = project
            self.message = message.map(short)
        }
    }

    package let severity: Severity
    /// A stable name for scripts, such as `node-unreachable`.
    package let check: String
    package let message: String
    package let fix: String
    /// `nil` if its check can have only one.
    package private(set) var subjects: [Subject]?

    private static let maxReasonLength = 600
    private static let maxSubjects = 500

    package static func problem(_ check: String, _ message: String, fix: String) -> Finding {
        Finding(severity: .problem, check: check, message: message, fix: fix)
    }

    package static func note(_ check: String, _ message: String, fix: String) -> Finding {
        Finding(severity: .note, check: check, message: message, fix: fix)
    }

    package var isProblem: Bool { severity == .problem }

    /// This finding with a reason after its message, which must not end in a period.
    package func because(_ reason: String) -> Finding {
        let line = reason.split(whereSeparator: \.isWhitespace).joined(separator: " ").prefix(Self.maxReasonLength)
        let end = line.last == "." || line.last == "?" ? "" : "."
        return Finding(
            severity: severity, check: check, message: "\(message): \(line)\(end)", fix: fix, subjects: subjects)
    }

    /// This finding with its `subjects`.
    package func about(_ ids: [String]) -> Finding { about(subjects: ids.map { Subject($0) }) }

    package func about(subjects: [Subject]) -> Finding {
        var finding = self
        finding.subjects = Array(subjects.prefix(Self.maxSubjects))
        return finding
    }

    /// An error in words for an operator.
    package static func reason(_ error: any Error) -> String {
        (error as? Fault).map { $0.detail ?? $0.message } ?? "\(error)"
    }

    /// A few of many names, for a message.
    package static func list(_ names: [String]) -> String {
        let shown = names.prefix(5).joined(separator: ", ")
        return names.count > 5 ? "\(shown) and \(names.count - 5) more" : shown
    }
}
