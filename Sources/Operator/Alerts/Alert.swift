import Diagnostics
import JSON
package import Monitoring

/// One subject of a finding. It stays the same alert while the finding's wording changes.
struct Alert: StoredValue, Equatable {
    /// What has to be examined to know whether an alert holds.
    struct Source: StoredValue, Hashable {
        enum Part: String, StoredValue {
            case cluster, cloud
            /// Only version 1.0 raises such alerts; this one counts them as the cluster's.
            case replication
            /// These belong to one node.
            case store, machine, host
        }

        let part: Part
        /// Its name.
        var node: String?
    }

    let source: Source
    let severity: Finding.Severity
    let check: String
    let subject, project: String?
    var message: String
    var fix: String?
    /// For a finding of the whole cloud that only one node has reported, its name.
    var witness: String?

    private static let maxSubjectBytes = 200
    private static let maxBriefBytes = 400
    private static let maxMessageBytes = 2000
    /// Other notes are about the operator's own choices, or about work in progress.
    fileprivate static let notePrefixes = [
        "schedule-", "backup-", "quarantined", "keys-pending-deletion", "vault-key-", "worker-failing",
        "worker-stalled", "web-identity-", "access-log-", "trash-", "server-panicked",
    ]

    /// None for a finding that nobody has to act on.
    static func all(of finding: Finding, from source: Source) -> [Alert] {
        guard finding.raisesAlert else { return [] }
        let message = finding.message.line(maxBytes: maxMessageBytes)
        let fix = finding.fix.line(maxBytes: maxMessageBytes)
        let subjects: [Finding.Subject?] = finding.subjects ?? [nil]
        return subjects.map {
            Alert(
                source: source, severity: finding.severity, check: finding.check,
                subject: $0?.id.line(maxBytes: maxSubjectBytes), project: $0?.project,
                message: $0?.message?.line(maxBytes: maxMessageBytes) ?? message, fix: fix)
        }
    }

    var key: String { [check, source.node, subject].compactMap { $0 }.joined(separator: "/") }

    /// Enough to report its end.
    var brief: Alert {
        var brief = self
        brief.message = message.line(maxBytes: Self.maxBriefBytes)
        brief.fix = nil
        return brief
    }
}

extension Finding {
    /// Whether somebody has to act on it.
    package var raisesAlert: Bool { isProblem || Alert.notePrefixes.contains(where: check.hasPrefix) }
}
