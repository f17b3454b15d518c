import Encoding
import ArgumentParser
import Daemon
import JSON
import ObjectClient

/// `ringfort bucket snapshot`
struct SnapshotCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "snapshot", abstract: "Take, list, compare, restore, lock and delete snapshots of a bucket.",
        discussion: "Any client can read a snapshot as the bucket BUCKET--at-NAME.",
        subcommands: [Create.self, List.self, Diff.self, SnapshotRestoreCommand.self, Lock.self, Delete.self])

    private static let lockHelp = ArgumentHelp(
        "Let nobody delete it before then, not even an administrator.",
        discussion: "A date such as 2030-01-31, a time with its zone, or a duration such as 30d.", valueName: "time")

    struct Create: SnapshotSubcommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Take a snapshot. It copies nothing, and clients go on writing.",
            discussion: "Example: ringfort bucket snapshot create photos before-cleanup")

        @OptionGroup var bucket: BucketArgument
        @Argument(help: "The snapshot's name. (default: the time)") var name: String?
        @Option(help: lockHelp, transform: ObjectTime.init(future:)) var lockUntil: ObjectTime?
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var access: EndpointOptions

        func run(_ snapshots: SnapshotClient) throws {
            if let lockUntil { try confirmation.ask("Take a snapshot that nobody can delete until \(lockUntil)?") }
            let document = try snapshots.send("PUT", "snapshots", ["name": name, "lock-until": lockUntil?.description])
            let snapshot: SnapshotClient.Snapshot = try document.read()
            access.show(document, or: "Took the snapshot \(snapshot.name). Read it as s3://\(snapshot.bucket).")
            for other in snapshot.notIncluded ?? [] {
                Terminal.say("It does not include the segments or old versions in \(other).".escapedForTerminal)
            }
        }
    }

    struct List: SnapshotSubcommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List a bucket's snapshots and forks.",
            discussion: "UNIQUE is what deleting only that snapshot would free. It is counted in the background.")

        @OptionGroup var bucket: BucketArgument
        @OptionGroup var access: EndpointOptions

        func run(_ snapshots: SnapshotClient) throws {
            if access.json { return print(snapshots.document.text) }
            let overview = try snapshots.overview()
            let rows = overview.snapshots.map { snapshot -> [String] in
                [
                    snapshot.name, ObjectTime.shortened(snapshot.time), snapshot.objects.map { "\($0)" } ?? "-",
                    snapshot.bytes.map { readableSize($0) } ?? "-", readableSize(snapshot.uniqueBytes ?? 0),
                    snapshot.schedule.map { "schedule \($0)" } ?? snapshot.origin,
                    snapshot.lockedUntil.map(ObjectTime.shortened) ?? "-",
                ]
            }
            let headings = ["NAME", "TAKEN", "OBJECTS", "SIZE", "UNIQUE", "BY", "LOCKED UNTIL"]
            var lines =
                rows.isEmpty ? ["\(snapshots.name) has no snapshots."] : TextTable(rows: [headings] + rows).lines
            if overview.space > 0 { lines.append("Held only by snapshots or forks: \(readableSize(overview.space))") }
            lines += overview.forks.map { "\($0.bucket) is a fork" + ($0.snapshot.map { " of \($0)." } ?? ".") }
            if let parent = overview.base?.bucket, let time = overview.base?.time {
                lines.append("\(snapshots.name) is a fork of \(parent) at \(ObjectTime.shortened(time)).")
            }
            for line in lines { print(line.escapedForTerminal) }
        }
    }

    struct Diff: SnapshotSubcommand {
        static let configuration = CommandConfiguration(
            commandName: "diff", abstract: "List what has changed since a snapshot, or between two.",
            discussion: "Example: ringfort bucket snapshot diff photos monday tuesday --prefix raw/")

        @OptionGroup var bucket: BucketArgument
        @Argument(help: "The snapshot to start from.") var from: String
        @Argument(help: "Another snapshot. (default: the bucket as it is)") var to: String?
        @Option(help: ArgumentHelp("Only keys that begin with this.", valueName: "text")) var prefix: String?
        @Flag(help: "Compare all versions and delete markers.") var versions = false
        @OptionGroup var access: EndpointOptions

        func run(_ snapshots: SnapshotClient) throws {
            var all: [SnapshotClient.Change] = []
            try snapshots.compare(from, to, prefix: prefix, ofVersions: versions) { change in
                if access.json { all.append(change) } else { print(change.line(change.change)) }
            }
            if access.json { print(ValueEncoder.encode(all, omittingNil: true).text) }
        }
    }

    struct Lock: SnapshotSubcommand {
        static let configuration = CommandConfiguration(
            commandName: "lock", abstract: "Lock a snapshot, or extend its lock.",
            discussion: "Example: ringfort bucket snapshot lock backups monday --until 90d")

        @OptionGroup var bucket: BucketArgument
        @Argument(help: "The snapshot's name.") var name: String
        @Option(help: lockHelp, transform: ObjectTime.init(future:)) var until: ObjectTime
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var access: EndpointOptions

        func run(_ snapshots: SnapshotClient) throws {
            _ = try snapshots.snapshot(named: name)
            try confirmation.ask("Let nobody delete the snapshot \(name) until \(until)?")
            let document = try snapshots.send("POST", "snapshots", ["name": name, "lock-until": until.description])
            access.show(document, or: "Locked the snapshot \(name) until \(until).")
        }
    }

    struct Delete: SnapshotSubcommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a snapshot, and free what only it holds. Its forks stay whole.")

        @OptionGroup var bucket: BucketArgument
        @Argument(help: "The snapshot's name.") var name: String
        @OptionGroup var confirmation: Confirmation
        @OptionGroup var access: EndpointOptions

        func run(_ snapshots: SnapshotClient) throws {
            _ = try snapshots.snapshot(named: name)
            try confirmation.ask("Delete the snapshot \(name) of \(snapshots.name)?")
            try snapshots.send("DELETE", "snapshots", ["name": name])
            access.show(JSONValue(fields: ["name": name]), or: "Deleted the snapshot \(name).")
        }
    }
}

/// `ringfort bucket fork`
struct ForkCommand: SnapshotSubcommand {
    static let configuration = CommandConfiguration(
        commandName: "fork", abstract: "Create a writable copy of a bucket at once, without copying its objects.",
        discussion: """
            It also forks BUCKET_segments, where Swift clients keep the segments of large objects. Segments in \
            other containers stay shared.

            Example: ringfort bucket fork warehouse experiment --snapshot monday
            """)

    @OptionGroup var bucket: BucketArgument
    @Argument(help: "The new bucket's name.", transform: BucketCommand.bucket(named:)) var new: S3Location
    @Option(help: ArgumentHelp("Start from this snapshot. (default: the bucket as it is)", valueName: "name"))
    var snapshot: String?
    @OptionGroup var access: EndpointOptions

    func run(_ snapshots: SnapshotClient) throws {
        let others = try snapshots.overview().notIncluded ?? []
        try snapshots.fork(as: new, snapshot: snapshot)
        for other in others {
            let warning =
                "The fork does not include \(other). If it has segments, both buckets share them: deleting or "
                + "replacing a large object in one can destroy it in the other. Pass --leave-segments to `swift`."
            Terminal.say(warning.escapedForTerminal)
        }
        access.show(
            JSONValue(fields: ["name": new.bucket, "parent": snapshots.name, "snapshot": snapshot]),
            or: "Created the bucket \(new.bucket), a fork of \(snapshots.name)\(snapshot.map { " at \($0)" } ?? "").")
    }
}

/// The first argument of the commands on snapshots.
struct BucketArgument: ParsableArguments {
    @Argument(help: "The bucket's name.", completion: .buckets, transform: BucketCommand.bucket(named:))
    var bucket: S3Location
}

/// A command on the snapshots of one bucket.
protocol SnapshotSubcommand: EndpointCommand {
    var bucket: BucketArgument { get }

    func run(_ snapshots: SnapshotClient) throws
}

extension SnapshotSubcommand {
    func run(_ client: S3Client) throws { try run(SnapshotClient(bucket.bucket, client)) }
}

extension SnapshotClient {
    /// Passes on each change, and shows the progress between them.
    func compare(_ from: String, _ to: String?, prefix: String?, ofVersions: Bool, _ body: (Change) -> Void) throws {
        let status = StatusLine()
        defer { status.clear() }
        let parameters = ["from": from, "to": to, "prefix": prefix, "all-versions": ofVersions ? "true" : nil]
        var count = 0
        try forEachPage("GET", "snapshot-diff", parameters) { page in
            let changes: [Change] = try (page["changes"] ?? .null).read()
            count += changes.count
            status.above {
                changes.forEach(body)
                Terminal.flush()
            }
            status.show { "Comparing: \(count) change(s) so far" }
        }
    }
}

extension SnapshotClient.Change {
    func line(_ word: String) -> String {
        let version = versionId.map { " (version \($0))" } ?? ""
        return (word + String(repeating: " ", count: max(1, 10 - word.count)) + key + version).escapedForTerminal
    }
}
