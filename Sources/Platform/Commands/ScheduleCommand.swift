import ArgumentParser
import CommandKit
import Launch
import ObjectClient
import PlatformKit
import ServiceAPI

/// `ringfort schedule`
struct ScheduleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schedule", abstract: "Take snapshots and backups at set times, and prune old ones.",
        subcommands: [Create.self, List.self, Change.self, Pause.self, Resume.self, Run.self, Delete.self])

    struct Create: ParsableCommand {
        enum Kind: String, EnumerableFlag { case snapshot, backup }

        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a schedule for servers, volumes, databases, all three, or a bucket.",
            discussion: """
                Examples:
                  ringfort schedule create nightly --backup --all-servers --at 02:30 --time-zone Europe/Dublin \\
                      --keep-daily 7 --keep-weekly 4
                  ringfort schedule create all --backup --everything --all-projects --at 03:00 --keep-daily 7
                  ringfort schedule create hourly --snapshot --bucket photos --at '*:00' --keep-last 24
                """)

        @Argument(help: "The schedule's name.") var name: String
        @OptionGroup var place: SchedulePlace
        @Flag(help: "What to take.") var kind: Kind
        @OptionGroup var options: ScheduleOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            guard !options.at.isEmpty else { throw ValidationError("Give the times with --at.") }
            var request = CreateScheduleRequest()
            if place.bucket == nil {
                request = try cloudRequest()
            } else if kind == .backup {
                throw ValidationError("A bucket's schedule takes only --snapshot, and only of that bucket.")
            } else {
                try options.requiredRetention(over: RetentionCounts())
            }
            try place.run({ try $0.add(request) }, orBucket: { try $0.add(name, options.bucketSettings(confirmation)) })
        }

        private func cloudRequest() throws -> CreateScheduleRequest {
            var request = CreateScheduleRequest()
            guard let resource = try options.apply(to: &request) else { throw ScheduleOptions.unclearSubjects }
            request.name = name
            request.kind = kind == .backup ? .backup : .snapshot
            request.resource = resource
            request.keep = try options.requiredRetention(over: RetentionCounts())
            return request
        }
    }

    struct Change: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set",
            abstract: "Change a schedule. What you leave out stays.",
            discussion: """
                Servers, volumes or databases that you give replace all earlier ones. A count of 0 ends that kind of \
                retention.

                Example: ringfort schedule set nightly --at 03:00 --keep-daily 14
                """)

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var place: SchedulePlace
        @OptionGroup var options: ScheduleOptions
        @Option(help: ArgumentHelp("A new name.", valueName: "name")) var rename: String?
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try place.run { client in
                try client.edit(name) { request, old in
                    if let resource = try options.apply(to: &request), resource != old.resource {
                        throw ValidationError(
                            "This schedule is for \(old.resource.plural). Create another for \(resource.plural).")
                    }
                    try confirm(replacing: old.keep)
                    request.keep = try options.requiredRetention(over: old.keep)
                    if let rename { request.name = rename }
                }
            } orBucket: { schedules in
                let settings = try options.bucketSettings(confirmation).merging(["rename": rename]) { $1 }
                if let old = try schedules.counts(of: name) {
                    try options.requiredRetention(over: old)
                    try confirm(replacing: old)
                }
                return try schedules.edit(name, settings)
            }
        }

        private func confirm(replacing old: RetentionCounts) throws {
            guard options.keepsFewer(than: old) else { return }
            try confirmation.ask("Let \(name) delete the snapshots or backups that exceed the new counts?")
        }
    }

    struct Pause: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause",
            abstract: "Start no further runs of a schedule.", discussion: "Example: ringfort schedule pause nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var place: SchedulePlace

        func run() throws {
            try place.run { client in
                try client.edit(name) { request, _ in request.paused = true }
            } orBucket: {
                try $0.edit(name, ["paused": "true"])
            }
        }
    }

    struct Resume: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume",
            abstract: "Let a paused schedule run again, from its next time.",
            discussion: "Example: ringfort schedule resume nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var place: SchedulePlace

        func run() throws {
            try place.run { client in
                try client.edit(name) { request, _ in request.paused = false }
            } orBucket: {
                try $0.edit(name, ["paused": "false"])
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract:
                "List the schedules of the project's servers, volumes and databases, or of buckets, and their failed runs.",
            discussion: "Example: ringfort schedule list --json")

        @OptionGroup var place: SchedulePlace
        @Flag(help: "List the schedules of all buckets.") var allBuckets = false

        func run() throws {
            guard allBuckets else {
                return try place.run({ try $0.list() }, orBucket: { try BucketSchedules.list([$0]) })
            }
            guard place.bucket == nil else { throw ValidationError("Give either --bucket or --all-buckets.") }
            try place.inStore { client in
                try BucketSchedules.list(
                    client.buckets().map { BucketSchedules(try SnapshotClient($0.location, client)) })
            }
        }
    }

    struct Run: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "run",
            abstract: "Run a schedule now, and wait for it.", discussion: "Example: ringfort schedule run nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var place: SchedulePlace

        func run() throws {
            try place.run({ try $0.run(name) }, orBucket: { try $0.run(name) })
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a schedule. Its snapshots and backups stay.",
            discussion: "Example: ringfort schedule delete nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var place: SchedulePlace

        func run() throws {
            try place.run({ try $0.remove(name) }, orBucket: { try $0.remove(name) })
        }
    }
}
