package import JSON

/// The result of a migration, or of its dry run.
package struct MigrationReport {
    /// Findings, of which only the first are kept.
    package struct Findings {
        package private(set) var first: [ImportFinding] = []
        package private(set) var count = 0
        /// Those of `first` without a reason, which must not crowd out the others.
        private var plainCount = 0

        /// Of each sort.
        private static let maxKept = 1000

        mutating func add(_ finding: ImportFinding) {
            count += 1
            guard (finding.isPlain ? plainCount : first.count - plainCount) < Self.maxKept else { return }
            first.append(finding)
            if finding.isPlain { plainCount += 1 }
        }
    }

    /// What `--delete-source` has done.
    struct SourceDeletion {
        let deleted, kept: [String]
        /// The directories that stay because they hold files that are not MinIO's.
        let foreign: [String]
        /// Whether the users and settings are gone too.
        let isComplete: Bool

        var lines: [String] {
            var lines = [
                "Deleted MinIO's files of \(deleted.count) bucket(s)\(isComplete ? ", and its users and settings" : "")."
            ]
            if !kept.isEmpty { lines.append("Kept the buckets that this run has not verified: \(kept.abridged).") }
            if !isComplete { lines.append("Kept .minio.sys, with MinIO's users and settings.") }
            if !foreign.isEmpty { lines.append("Kept files that are not MinIO's in \(foreign.abridged).") }
            return lines
        }

        var json: JSONValue {
            JSONValue(fields: ["deleted": deleted, "kept": kept, "foreign": foreign, "complete": isComplete])
        }
    }

    /// A dry run shows this many findings without a reason.
    private static let maxShown = 20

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
    /// The buckets with a failure or a difference.
    package var incompleteBuckets: Set<String> = []
    /// The others that were copied and compared.
    var verifiedBuckets: Set<String> = []
    /// Whether no user and no setting was skipped.
    var coversServer = false
    var sourceDeletion: SourceDeletion?
    /// With `--serve`: the buckets that the store has yet to finish copying.
    var filling: [String]?

    private var differenceCount: Int { differences.count + (acceptsNotMoved ? 0 : notMoved.count) }

    package var isSuccess: Bool { failures.count == 0 && (isDryRun || differenceCount == 0) }

    package var json: JSONValue {
        JSONValue(omittingNil: [
            "dry_run": isDryRun, "buckets": buckets, "objects": objects.json,
            "items_written": itemsWritten, "items_deleted": itemsDeleted, "not_moved": notMoved,
            "not_checked": unchecked, "foreign_users": foreignUsers, "failure_count": failures.count,
            "failures": failures.first.map(\.json), "difference_count": differenceCount,
            "differences": differences.first.map(\.json), "source_deletion": sourceDeletion?.json,
            "filling": filling,
        ])
    }

    /// For people. The failures have been shown as they happened.
    package var lines: [String] {
        guard isDryRun else {
            return list(differences.first) + notes + totals + [verdict] + (sourceDeletion?.lines ?? [])
        }
        let shown = differences.first.filter { !$0.isPlain } + differences.first.filter(\.isPlain).prefix(Self.maxShown)
        return ["Dry run: nothing was changed."] + totals + notes + list(shown)
    }

    private func list(_ shown: [ImportFinding]) -> [String] {
        let rest = differences.count - shown.count
        let hint = shown.count < differences.first.count ? " (--json lists up to 1,000)" : ""
        return shown.map(\.description) + (rest > 0 ? ["and \(rest) more\(hint)"] : [])
    }

    private var notes: [String] {
        var lines = notMoved.map { "Not moved: \($0)." }
        if !notMoved.isEmpty, !acceptsNotMoved {
            lines.append("When you have dealt with those, pass --skip unmovable.")
        }
        if objects.foreign > 0 { lines.append("Kept \(objects.foreign) version(s) that others have written here.") }
        if !foreignUsers.isEmpty { lines.append("Kept these users, whom the source lacks: \(foreignUsers.abridged).") }
        return lines
    }

    private var totals: [String] {
        let (copied, updated, deleted, written) =
            isDryRun ? ("to copy", "to update", "to delete", "to write") : ("copied", "updated", "deleted", "written")
        let served = filling.map { names in
            names.isEmpty
                ? isSuccess ? "No bucket needs the source any more." : "No bucket is served from the source."
                : "Keep the source as it is: the store serves \(names.abridged) from it, and is copying the objects."
        }
        return [
            served
                ?? "Objects in \(buckets) bucket(s): \(objects.imported) \(copied) (\(readableSize(objects.bytes))), "
                + "\(objects.updated) \(updated), \(objects.deleted) \(deleted), \(objects.present) already here.",
            "Buckets, settings, policies, users and keys: \(itemsWritten) \(written), \(itemsDeleted) \(deleted).",
        ] + (failures.count > 0 ? ["\(failures.count) failure(s)."] : [])
    }

    private var verdict: String {
        // The comparison does not cover all that can fail, such as tags and locks.
        if failures.count > 0, differenceCount == 0 { return "The move is not complete." }
        let others = acceptsNotMoved && !notMoved.isEmpty ? "other " : ""
        let result = differenceCount == 0 ? "no \(others)differences" : "\(differenceCount) difference(s)"
        let gaps = unchecked.isEmpty ? "" : ", but has not checked: " + unchecked.joined(separator: "; ")
        return "The comparison found \(result)\(gaps)."
    }
}

extension ImportFinding {
    /// Whether it is one of many that need nobody's attention, such as an object that has yet to be copied.
    fileprivate var isPlain: Bool { reason == nil && kind != .failed }
}
