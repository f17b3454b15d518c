package import ClusterMap
import LocalNode
package import Monitoring
import Proxy

/// What `ringfort doctor` says about replication to remotes.
package enum ReplicationHealth {
    /// A longer lag is a problem even if nothing fails.
    private static let maxLagSeconds: Int64 = 15 * 60

    /// Throws if the state of replication cannot be read.
    package static func examine(map: ClusterMap, data: String) throws -> [Finding] {
        guard map.settings.keys.contains(where: { $0.hasPrefix(Remote.settingPrefix) }) else { return [] }
        return try ReplicationClient(data: data).reports().flatMap { found in
            var report = found
            if report.isLinkedSite, let url = SiteHealth.url(in: map) { report.destination += " \(url)" }
            return [
                finding(for: report, data: Quoting.shell(data)), failure(in: report, data: Quoting.shell(data)),
                lostKey(in: report),
            ].compactMap { $0?.about(["\(report.bucket) to \(report.destination)"]) }
        }
    }

    private static func lostKey(in report: ReplicationReport) -> Finding? {
        guard report.lacksKey else { return nil }
        return .note(
            "replication-without-key",
            "Bucket \(report.bucket) has SSE-KMS objects whose replicas at \(report.destination) are stored without "
                + "SSE-KMS, so no key can be disabled to lock them.",
            fix:
                "Give the remote bucket a default SSE-KMS key\(report.isLinkedSite ? "" : ", or the rule a ReplicaKmsKeyID"). "
                + "That protects later replicas only.")
    }

    private static func failure(in report: ReplicationReport, data: String) -> Finding? {
        guard report.failed > 0 else { return nil }
        return .problem(
            "replication-incomplete",
            "Bucket \(report.bucket) has \(report.failedText) key(s) that could not be replicated to "
                + "\(report.destination), such as \(report.failedExample).",
            fix: "`ringfort replication verify \(Quoting.shell(report.bucket)) --data \(data)` lists them. Remove the "
                + (report.isLinkedSite
                    ? "cause, or delete those versions."
                    : "cause, delete those versions, or leave them out with the rule's filter."))
    }

    private static func finding(for report: ReplicationReport, data: String) -> Finding? {
        guard report.backlog > 0 else { return nil }
        let message =
            "Bucket \(report.bucket) has \(report.backlogText) change(s) waiting for \(report.destination), "
            + "the oldest for \(Terminal.duration(report.lagSeconds))"
        guard report.problem.isEmpty else {
            let check =
                report.isLinkedSite ? "that site, and `ringfort site status" : "the remote, and `ringfort remote list"
            return .problem(
                "replication-failing", "\(message): \(report.problem).",
                fix: "Check \(check) --data \(data)`. The changes are kept and retried.")
        }
        guard report.lagSeconds <= maxLagSeconds else {
            return .problem(
                "replication-lag", message + ".",
                fix: "Check the link's bandwidth, and bucket-replication in `ringfort workers --all --data \(data)`.")
        }
        return .note(
            "replication-backlog", message + ".", fix: "Wait for it: `ringfort replication status --data \(data)`.")
    }
}

extension ReplicationReport {
    package var failedText: String { "\(failed)\(failed >= Self.maxFailed ? "+" : "")" }
    package var backlogText: String { "\(backlog)\(backlog >= Self.maxBacklog ? "+" : "")" }
}
