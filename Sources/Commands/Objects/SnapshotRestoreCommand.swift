import ArgumentParser
import Daemon
import JSON
import ObjectClient

/// `ringfort bucket snapshot restore`
struct SnapshotRestoreCommand: SnapshotSubcommand {
    static let configuration = CommandConfiguration(
        commandName: "restore", abstract: "Bring a bucket, a folder or an object back to a snapshot.",
        discussion: """
            It first takes a snapshot with which it can be undone. It works key by key, so stop the bucket's \
            writers. After an interruption, run it again.

              ringfort bucket snapshot restore photos monday --prefix raw/ --dry-run
            """)

    @OptionGroup var bucket: BucketArgument
    @Argument(help: "The snapshot's name.") var name: String
    @Option(help: ArgumentHelp("Only keys that begin with this.", valueName: "text")) var prefix: String?
    @Option(help: "Only this object.") var key: String?
    @Flag(help: "Keep the objects that the snapshot lacks.") var keepNew = false
    @Flag(help: "Do not disable expiring lifecycle rules that were set after the snapshot.") var keepLifecycle = false
    @Flag(help: "Remove the bucket's policy if it was set after the snapshot.") var removePolicy = false
    @Flag(name: [.customShort("n"), .long], help: "List the objects that would change.") var dryRun = false
    @OptionGroup var confirmation: Confirmation
    @OptionGroup var access: EndpointOptions

    /// One page of a restore, or the sum of all.
    private struct Outcome: Codable {
        struct Failure: Codable {
            let key, error: String
            let versionId: String?
        }

        var undo: String?
        var restored = 0, deleted = 0, versions = 0, skipped = 0, disabledLifecycleRules = 0
        var removedPolicy = false
        var failed: [Failure] = []
        var changedSettings: [String] = []

        mutating func add(_ page: Outcome) {
            undo = undo ?? page.undo
            restored += page.restored
            deleted += page.deleted
            versions += page.versions
            skipped += page.skipped
            disabledLifecycleRules += page.disabledLifecycleRules
            removedPolicy = removedPolicy || page.removedPolicy
            failed += page.failed
            changedSettings = Set(changedSettings + page.changedSettings).sorted()
        }
    }

    func validate() throws {
        guard prefix == nil || key == nil else { throw ValidationError("Give either --prefix or --key.") }
        // An unset variable in a script must not restore the whole bucket.
        guard prefix ?? key != "" else { throw ValidationError("--prefix and --key must not be empty.") }
    }

    func run(_ snapshots: SnapshotClient) throws {
        let snapshot = try snapshots.snapshot(named: name)
        if dryRun { return try rehearse(snapshots, snapshot) }
        if confirmation.isNeeded {
            var counts = ""
            // The right to restore does not include that to list.
            do { counts = try plan(snapshots) { _, _ in } + " " } catch  where SnapshotClient.isDenial(error) {}
            let subject = "s3://\(snapshots.name)/\(prefix ?? key ?? "")"
            try confirmation.ask(
                "Restore \(subject) to \(name), taken at \(ObjectTime.shortened(snapshot.time))?",
                warning: counts + "A new snapshot will keep the present state.")
        }
        let outcome = try restore(snapshots)
        if outcome.undo == nil, outcome.failed.isEmpty, !outcome.removedPolicy { try requireMatch(snapshots, snapshot) }
        if access.json { print(ValueEncoder.encode(outcome).text) } else { report(outcome, bucket: snapshots.name) }
        guard outcome.failed.isEmpty else { throw CommandError("\(outcome.failed.count) could not be restored") }
    }

    /// A restore that changes nothing may have a misspelled key.
    private func requireMatch(_ snapshots: SnapshotClient, _ snapshot: SnapshotClient.Snapshot) throws {
        guard let text = prefix ?? key, snapshots.lacks(text, isPrefix: key == nil, alsoIn: snapshot) else { return }
        let subject = key == nil ? "a key that begins with" : "the key"
        throw CommandError("neither the snapshot nor the bucket has \(subject) \(text)")
    }

    private func rehearse(_ snapshots: SnapshotClient, _ snapshot: SnapshotClient.Snapshot) throws {
        var all: [JSONValue] = []
        var hasChanges = false
        let summary = try plan(snapshots) { change, action in
            hasChanges = true
            guard access.json else { return print(change.line(action)) }
            all.append(JSONValue(fields: ["key": change.key, "action": action, "size": change.size]))
        }
        if !hasChanges { try requireMatch(snapshots, snapshot) }
        access.show(.array(all), or: summary)
    }

    /// Passes on what would happen to each object, and returns a summary.
    private func plan(_ snapshots: SnapshotClient, _ body: (SnapshotClient.Change, String) -> Void) throws -> String {
        var (restored, deleted) = (0, 0)
        try snapshots.compare(name, nil, prefix: prefix ?? key, ofVersions: false) { change in
            let isNew = change.change == "added"
            guard key?.utf8.elementsEqual(change.key.utf8) != false, !(isNew && keepNew) else { return }
            if isNew { deleted += 1 } else { restored += 1 }
            body(change, isNew ? "delete" : "restore")
        }
        return "This would restore \(restored) object(s) and delete \(deleted), and bring back any destroyed versions."
    }

    private func restore(_ snapshots: SnapshotClient) throws -> Outcome {
        let status = StatusLine()
        defer { status.clear() }
        let parameters = [
            "name": name, "prefix": prefix, "key": key, "keep-new": "\(keepNew)", "keep-lifecycle": "\(keepLifecycle)",
            "remove-policy": "\(removePolicy)", "undo": SnapshotClient.newUndoName(),
        ]
        var total = Outcome()
        try snapshots.forEachPage("POST", "snapshot-restore", parameters) { document in
            let page: Outcome = try document.read()
            if total.undo == nil, let undo = page.undo, !access.json {
                status.say("The snapshot \(undo) keeps the state before this restore.".escapedForTerminal)
            }
            for failure in page.failed { status.say("\(failure.key): \(failure.error)".escapedForTerminal) }
            total.add(page)
            status.show { "Restoring: \(total.restored + total.versions) restored, \(total.deleted) deleted" }
        }
        return total
    }

    private func report(_ outcome: Outcome, bucket: String) {
        let versions = outcome.versions > 0 ? " and \(outcome.versions) version(s)" : ""
        var lines = ["Restored \(outcome.restored) object(s)\(versions), and deleted \(outcome.deleted)."]
        if outcome.skipped > 0 { lines.append("Left \(outcome.skipped) that clients have written meanwhile.") }
        if outcome.disabledLifecycleRules > 0 {
            lines.append("Disabled \(outcome.disabledLifecycleRules) expiring lifecycle rule(s).")
        }
        if outcome.removedPolicy { lines.append("Removed the bucket's policy. If it had one before, set that again.") }
        let settings = outcome.changedSettings.filter { $0 != "policy" || !outcome.removedPolicy }
        if !settings.isEmpty {
            lines.append(
                "These settings have changed since the snapshot, and are not restored: "
                    + "\(settings.joined(separator: ", ")). "
                    + "Check them with: ringfort bucket show \(Quoting.shell(bucket))")
        }
        for line in lines { print(line.escapedForTerminal) }
    }
}
