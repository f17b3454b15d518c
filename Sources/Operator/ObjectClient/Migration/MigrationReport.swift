package import JSON

/// The result of a migration, or of its dry run.
package struct MigrationReport {
    /// Findings, of which only the first are kept.
    package struct Findings {
        package private(set) var first: [ImportFinding] = []
        package private(set) var count = 0

        private static let maxKept = 1000

        mutating func add(_ finding: ImportFinding) {
            count += 1
            if first.count < Self.maxKept { first.append(finding) }
        }
    }

    let isDryRun: Bool
    package var buckets = 0
    package var objects = ImportTotals()
    /// Counts of buckets, settings, policies, groups, users and keys.
    package var itemsWritten = 0
    package var itemsDeleted = 0
    /// What the source has and a migration does not move. Each counts as a difference, unless the user accepts them.
    package var notMoved: [String] = []
    var acceptsNotMoved = false
    /// What the comparison has not covered.
    package var unchecked: [String] = []
    /// The users here that do not come from the source.
    package var foreignUsers: [String] = []
    package var failures = Findings()
    /// What the comparison has found, or what a dry run would change.
    package var differences = Findings()

    private var differenceCount: Int { differences.count + (acceptsNotMoved ? 0 : notMoved.count) }

    package var isSuccess: Bool { failures.count == 0 && (isDryRun || differenceCount == 0) }

    package var json: JSONValue {
        JSONValue(fields: [
            "dry_run": isDryRun, "buckets": buckets, "objects": objects.json,
            "items_written": itemsWritten, "items_deleted": itemsDeleted, "not_moved": notMoved,
            "not_checked": unchecked, "foreign_users": foreignUsers, "failure_count": failures.count,
            "failures": failures.first.map(\.json), "difference_count": differenceCount,
            "differences": differences.first.map(\.json),
        ])
    }

    /// For people. The failures have been shown as they happened.
    package var lines: [String] {
        var lines = differences.first.map(\.description)
        if differences.count > lines.count { lines.append("and \(differences.count - lines.count) more") }
        lines += notMoved.map { "Not moved: \($0)." }
        if !notMoved.isEmpty, !acceptsNotMoved {
            lines.append("When you have dealt with those, pass --skip unmovable.")
        }
        if objects.foreign > 0 { lines.append("Kept \(objects.foreign) version(s) that others have written here.") }
        if !foreignUsers.isEmpty { lines.append("Kept these users, whom the source lacks: \(foreignUsers.abridged).") }
        let (copied, updated, deleted, written) =
            isDryRun ? ("to copy", "to update", "to delete", "to write") : ("copied", "updated", "deleted", "written")
        lines.append(
            "Objects in \(buckets) bucket(s): \(objects.imported) \(copied) (\(readableSize(objects.bytes))), "
                + "\(objects.updated) \(updated), \(objects.deleted) \(deleted), \(objects.present) already here.")
        lines.append(
            "Buckets, settings, policies, users and keys: \(itemsWritten) \(written), \(itemsDeleted) \(deleted).")
        if failures.count > 0 { lines.append("\(failures.count) failure(s).") }
        // The comparison does not cover all that can fail, such as tags and locks.
        if !isDryRun, failures.count > 0, differenceCount == 0 { return lines + ["The move is not complete."] }
        guard !isDryRun else { return lines + ["Dry run: nothing was changed."] }
        let others = acceptsNotMoved && !notMoved.isEmpty ? "other " : ""
        let result = differenceCount == 0 ? "no \(others)differences" : "\(differenceCount) difference(s)"
        let gaps = unchecked.isEmpty ? "" : ", but has not checked: " + unchecked.joined(separator: "; ")
        return lines + ["The comparison found \(result)\(gaps)."]
    }
}
