package import JSON

/// What came of a plan.
package struct PlanReport: Sendable {
    let plan: Plan
    var isDryRun = false
    /// By their indexes in the plan.
    var copied: [(index: Int, size: Int64)] = []
    var removed: [Int] = []
    var failures: [Failure] = []

    package var isSuccess: Bool { failures.isEmpty }

    var allowsRemovals: Bool { !plan.removalsNeedCopies || failures.count == plan.unreadable.count }

    private var bytes: Int64 { copied.reduce(0) { $0 &+ $1.size } }

    /// One line for people.
    package var summary: String {
        let counts = [
            (copied.count, "\(isDryRun ? "to copy" : "copied") (\(readableSize(bytes)))"),
            (removed.count, isDryRun ? "to remove" : "removed"), (plan.unchangedCount, "unchanged"),
            (plan.skipped.count, "skipped"), (plan.copies.count + plan.failures.count - copied.count, "not copied"),
            (plan.unreadable.count, "unreadable"), (plan.removals.count - removed.count, "not removed"),
        ]
        let text = counts.filter { count, _ in count > 0 }.map { count, what in "\(count) \(what)" }
        return (isDryRun ? "Dry run: " : "") + (text.isEmpty ? "Nothing to do" : text.joined(separator: ", ")) + "."
    }

    package var json: JSONValue {
        let copies = copied.sorted { $0.index < $1.index }.map { index, size in
            let copy = plan.copies[index]
            return JSONValue(omittingNil: [
                "source": copy.sourceName, "target": copy.targetName, "size": size,
                "version_id": copy.source?.object?.versionID,
            ])
        }
        let removals = removed.sorted().map { index in
            let item = plan.removals[index]
            return JSONValue(omittingNil: ["target": item.description, "version_id": item.object?.versionID])
        }
        return JSONValue(fields: [
            "dry_run": isDryRun, "copied": copies, "bytes": bytes, "removed": removals,
            "unchanged": plan.unchangedCount, "skipped": plan.skipped.map(\.description),
            "failed": failures.map { JSONValue(fields: ["name": $0.name, "error": $0.reason]) },
        ])
    }
}
