import CloudBackups
import JSON
import Launch
import LocalNode
import PlatformKit

/// What `ringfort cloud recover` prints. With `--json`, the plan goes to standard error, and one document follows.
struct RecoveryReport {
    private let record: RecoveryRecord
    private let isJSON: Bool

    init(_ record: RecoveryRecord, asJSON isJSON: Bool) {
        self.record = record
        self.isJSON = isJSON
    }

    /// - Parameter changes: how the target's settings change.
    func printPlan(target changes: [String] = [], isRepeated: Bool = false) {
        let plan = record.plan
        let time = BackupName(record.backup).map { Moment.text($0.time) } ?? record.backup
        say(
            "\(isRepeated ? "Continuing the" : "Plan for the") \(record.isDrill ? "drill" : "recovery") of the cloud "
                + "\(record.cloud.prefix(8)), as it was at \(time).")
        if !changes.isEmpty { say("The backup target \(record.target) \(changes.joined(separator: ", ")).") }
        if let projects = record.projects {
            say("It is limited to these projects: \(projects.joined(separator: ", ")).")
        }
        if let contacts = record.contacts, !contacts.isEmpty {
            say("Besides the target, it contacts: \(contacts.joined(separator: ", ")).")
        }
        if !record.isDrill, !isRepeated {
            say("The lost cloud must stay off: two clouds that prune the same backups damage them.")
        }
        list("Added:", plan.counts.reversed().map { "\($0.kind): \($0.count)" })
        let disks = Dictionary(grouping: plan.volumes, by: \.serverID)
        list(
            "Restored:",
            plan.servers.map { server in
                let size = disks[server.id, default: []].map(\.size).reduce(0, +)
                return line("server", server.id, server.name, "\(size) GiB, from the backup \(server.backup)")
            } + disks[nil, default: []].map { line("volume", $0.id, $0.name, "\($0.size) GiB") })
        for (outcome, heading) in [
            (RecoveryPlan.Note.Outcome.substituted, "Substitutions:"), (.skipped, "Not recovered:"),
        ] {
            list(heading, plan.notes.filter { $0.outcome == outcome }.map { line($0.kind, $0.id, $0.name, $0.detail) })
        }
        say("")
    }

    /// - Parameter latest: the results of this run; `nil` after a dry run.
    func printEnd(_ latest: [RecoveryClient.Result]?, skipsDamaged: Bool = false) {
        let (kind, shortfalls) = (RecoveryPlan.bucketKind, record.shortfalls ?? [])
        let named = Set((latest ?? []).filter { $0.kind == kind }.map(\.name))
        let earlier = shortfalls.filter { !named.contains($0.bucket) }.map {
            RecoveryClient.Result(kind, id: "", name: $0.bucket, hasFailed: false, detail: $0.detail)
        }
        let results = latest.map { $0 + earlier }
        guard !isJSON else {
            let value: JSONValue = [
                "cloud": record.cloud.stored, "backup": record.backup.stored, "drill": .bool(record.isDrill),
                "plan": record.plan.stored, "results": results.stored, "complete": .bool(record.isComplete),
                "shortfalls": shortfalls.stored,
            ]
            return print(value.text)
        }
        guard let results else { return say("Nothing has been changed.") }
        for result in results {
            say(
                line(
                    result.kind, result.id, result.name, result.state.rawValue + (result.detail.map { ": \($0)" } ?? "")
                ))
        }
        let count = "\(shortfalls.count)\(shortfalls.count == RecoveryRecord.maxShortfalls ? " or more" : "")"
        let lack =
            "\(count) bucket(s) have fewer objects than at the time of the copy: those were deleted afterwards, "
            + "were not yet replicated, or the replica has lost them."
            + (skipsDamaged ? "" : " To accept that, give --skip-damaged.")
        guard !record.isComplete else {
            let subject = "The \(record.isDrill ? "drill" : "recovery")"
            return say(shortfalls.isEmpty ? "\(subject) is complete." : "\(subject) has ended, but \(lack)")
        }
        var last = "Remove the causes, or delete what has failed, and repeat `\(record.command)`."
        if !skipsDamaged, results.contains(where: { $0.state == .failed && ["server", "volume"].contains($0.kind) }) {
            last += " With --skip-damaged, it restores the rest of a damaged backup."
        }
        say(shortfalls.isEmpty ? last : "\(last) Also, \(lack)")
    }

    private func line(_ kind: String, _ id: String, _ name: String, _ detail: String) -> String {
        [kind, name, id.isEmpty ? "" : "(\(id))"].filter { !$0.isEmpty }.joined(separator: " ") + ": \(detail)"
    }

    private func list(_ heading: String, _ lines: [String]) {
        guard !lines.isEmpty else { return }
        for line in ["", heading] + lines.map({ "  \($0)" }) { say(line) }
    }

    /// Names are users' text.
    private func say(_ line: String) {
        guard !isJSON else { return ProgressLog().step(line) }
        print(line.printable)
        Terminal.flush()
    }
}
