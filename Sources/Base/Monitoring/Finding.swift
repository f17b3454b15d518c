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
    package private(set) var message: String
    package private(set) var fix: String
    /// `nil` if its check can have only one.
    package private(set) var subjects: [Subject]?
    /// The name of the node that it is about; `nil` for the whole cluster.
    package private(set) var node: String?

    private static let maxReasonLength = 600
    private static let maxSubjects = 500
    /// The cloud's findings that are about the node that reports them. All nodes report the others alike.
    private static let hostPrefixes = [
        "balancer-", "cloud-failed", "control-engine", "daemon-", "export-", "flavor-", "guests-", "hypervisor-",
        "kvm-", "libvirt-", "link-", "openvswitch-", "ovn-controller-", "ovn-northd-", "tunnel-", "uplink-", "worker-",
    ]

    package static func problem(_ check: String, _ message: String, fix: String) -> Finding {
        Finding(severity: .problem, check: check, message: message, fix: fix)
    }

    package static func note(_ check: String, _ message: String, fix: String) -> Finding {
        Finding(severity: .note, check: check, message: message, fix: fix)
    }

    package var isProblem: Bool { severity == .problem }

    /// For a finding of the cloud's checks.
    package var isAboutHost: Bool { Self.hostPrefixes.contains(where: check.hasPrefix) }

    /// This finding with a reason after its message, which must not end in a period.
    package func because(_ reason: String) -> Finding {
        let line = reason.split(whereSeparator: \.isWhitespace).joined(separator: " ").prefix(Self.maxReasonLength)
        let end = line.last == "." || line.last == "?" ? "" : "."
        var finding = self
        finding.message = "\(message): \(line)\(end)"
        return finding
    }

    /// This finding with its `node`.
    package func on(_ node: String?) -> Finding {
        var finding = self
        finding.node = node
        return finding
    }

    /// This finding as another node shows it, whose reader has to know where to apply the fix.
    package func relayed(from node: String) -> Finding {
        var finding = self
        finding.message = "On \(node): \(message)"
        return finding
    }

    /// This finding with one more sentence in its fix.
    package func advising(_ sentence: String) -> Finding {
        var finding = self
        finding.fix = "\(fix) \(sentence)"
        return finding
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
