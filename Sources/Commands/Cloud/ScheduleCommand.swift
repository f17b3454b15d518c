import ArgumentParser
import Launch
import PlatformKit
import ServiceAPI

/// `ringfort schedule`
struct ScheduleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "schedule", abstract: "Take snapshots and backups at set times, and prune old ones.",
        subcommands: [Add.self, List.self, Run.self, Remove.self])

    struct Add: ParsableCommand {
        enum Kind: String, EnumerableFlag { case snapshot, backup }

        static let configuration = CommandConfiguration(
            abstract: "Add a schedule for servers, for volumes or for databases.",
            discussion: """
                Example:
                  ringfort schedule add nightly --backup --tag production --at 02:30 --time-zone Europe/Dublin \\
                      --keep-daily 7 --keep-weekly 4
                """)

        @Argument(help: "The schedule's name.") var name: String
        @OptionGroup var cloud: CloudAccessOptions
        @Flag(help: "What to take.") var kind: Kind
        @Option(help: "A server's name or id. Can be repeated.", completion: .names(.server)) var server: [String] = []
        @Option(help: "All servers with this tag.") var tag: String?
        @Option(help: "A volume's name or id. Can be repeated.", completion: .names(.volume)) var volume: [String] = []
        @Option(help: ArgumentHelp("All volumes with this property.", valueName: "key=value")) var volumeProperty:
            String?
        @Option(help: "A database instance's name or id. Can be repeated.") var database: [String] = []
        @Option(help: ArgumentHelp("Times such as 02:30,14:30, or '*:15' for every hour.", valueName: "times")) var at:
            [String]
        @Option(help: ArgumentHelp("Days such as mon,thu or mon-fri. Defaults to all.", valueName: "days")) var on:
            [String] = []
        @Option(help: "A time zone such as Europe/Dublin.") var timeZone = "UTC"
        @Option(help: "A backup target, or local for this store. Defaults to today's default target.") var target:
            String?
        @Option(help: ArgumentHelp("Keep the newest ones.", valueName: "count")) var keepLast: Int?
        @Option(help: ArgumentHelp("Keep one for each of so many days.", valueName: "count")) var keepDaily: Int?
        @Option(help: ArgumentHelp("Keep one for each of so many weeks.", valueName: "count")) var keepWeekly: Int?
        @Option(help: ArgumentHelp("Keep one for each of so many months.", valueName: "count")) var keepMonthly: Int?

        func run() throws {
            let choices: [(resource: ScheduledResource, names: [String], tag: String?)] = [
                (.server, server, tag), (.volume, volume, volumeProperty), (.database, database, nil),
            ]
            let chosen = choices.filter { !$0.names.isEmpty || $0.tag != nil }
            guard chosen.count == 1 else {
                throw ValidationError(
                    "Give servers (--server, --tag), or volumes (--volume, --volume-property), or --database.")
            }
            func words(_ lists: [String]) -> [String] {
                lists.flatMap { $0.split { $0 == "," || $0 == " " } }.map { $0.lowercased() }
            }
            var request = CreateScheduleRequest()
            request.name = name
            request.kind = kind == .backup ? .backup : .snapshot
            request.resource = chosen[0].resource
            request.names = chosen[0].names
            request.tag = chosen[0].tag
            request.times = words(at)
            request.days = words(on)
            request.timeZone = timeZone
            request.target = target
            request.keep.last = keepLast
            request.keep.daily = keepDaily
            request.keep.weekly = keepWeekly
            request.keep.monthly = keepMonthly
            try cloud.run { try ScheduleClient($0).add(request) }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the project's schedules, and their failed runs.",
            discussion: "Example: ringfort schedule list --json")

        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).list() }
        }
    }

    struct Run: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Run a schedule now, and wait for it.", discussion: "Example: ringfort schedule run nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).run(name) }
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove a schedule. Its snapshots and backups stay.",
            discussion: "Example: ringfort schedule remove nightly")

        @Argument(help: "The schedule's name or id.") var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ScheduleClient($0).remove(name) }
        }
    }
}
