import ArgumentParser
import CommandKit
import Launch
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
            abstract: "Create a schedule for servers, for volumes or for databases.",
            discussion: """
                Example:
                  ringfort schedule create nightly --backup --all-servers --at 02:30 --time-zone Europe/Dublin \\
                      --keep-daily 7 --keep-weekly 4
                """)

        @Argument(help: "The schedule's name.") var name: String
        @OptionGroup var cloud: CloudAccessOptions
        @Flag(help: "What to take.") var kind: Kind
        @OptionGroup var options: ScheduleOptions
        @Flag(help: "With --all-servers: those of every project. For administrators.") var allProjects = false

        func run() throws {
            var request = CreateScheduleRequest()
            guard let resource = try options.apply(to: &request) else { throw ScheduleOptions.unclearSubjects }
            guard !options.at.isEmpty else { throw ValidationError("Give the times with --at.") }
            request.name = name
            request.kind = kind == .backup ? .backup : .snapshot
            request.resource = resource
            request.keep = options.retention(over: RetentionCounts())
            if allProjects { request.allProjects = true }
            try cloud.run { try ScheduleClient($0).add(request) }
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
        @OptionGroup var cloud: CloudAccessOptions
        @OptionGroup var options: ScheduleOptions
        @Option(help: ArgumentHelp("A new name.", valueName: "name")) var rename: String?
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run { session in
                try ScheduleClient(session).edit(name) { request, old in
                    if let resource = try options.apply(to: &request), resource != old.resource {
                        throw ValidationError("This schedule is for \(old.resource)s. Create another for \(resource)s.")
                    }
                    if options.keepsFewer(than: old.keep) {
                        try confirmation.ask("Let \(name) delete the snapshots or backups that exceed the new counts?")
                    }
                    request.keep = options.retention(over: old.keep)
                    if let rename { request.name = rename }
                }
            }
        }
    }

    struct Pause: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pause",
            abstract: "Start no further runs of a schedule.", discussion: "Example: ringfort schedule pause nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).edit(name) { request, _ in request.paused = true } }
        }
    }

    struct Resume: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resume",
            abstract: "Let a paused schedule run again, from its next time.",
            discussion: "Example: ringfort schedule resume nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).edit(name) { request, _ in request.paused = false } }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the project's schedules, and their failed runs.",
            discussion: "Example: ringfort schedule list --json")

        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).list() }
        }
    }

    struct Run: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "run",
            abstract: "Run a schedule now, and wait for it.", discussion: "Example: ringfort schedule run nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).run(name) }
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete a schedule. Its snapshots and backups stay.",
            discussion: "Example: ringfort schedule delete nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).remove(name) }
        }
    }
}
