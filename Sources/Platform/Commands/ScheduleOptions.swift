import ArgumentParser
import CommandKit
import Launch
import PlatformKit
import ServiceAPI

/// The options that `schedule create` and `schedule set` share.
struct ScheduleOptions: ParsableArguments {
    @Flag(help: "All servers, volumes and databases, also later ones. Not buckets.") var everything = false
    @Flag(help: "All servers, also later ones, but for those with the tag no-backup.") var allServers = false
    @Flag(help: "All volumes, also later ones.") var allVolumes = false
    @Flag(help: "All database instances, also later ones.") var allDatabases = false
    @Option(help: "A server's name or id. Can be repeated.", completion: .names(.server)) var server: [String] = []
    @Option(help: "All servers with this tag.") var tag: String?
    @Option(help: "A volume's name or id. Can be repeated.", completion: .names(.volume)) var volume: [String] = []
    @Option(help: ArgumentHelp("All volumes with this property.", valueName: "key=value")) var volumeProperty: String?
    @Option(help: "A database instance's name or id. Can be repeated.") var database: [String] = []
    @Option(help: ArgumentHelp("Times such as 02:30,14:30, or '*:15' for every hour.", valueName: "times")) var at:
        [String] = []
    @Option(help: ArgumentHelp("Days such as mon,thu or mon-fri. Defaults to all.", valueName: "days")) var on:
        [String] = []
    @Option(help: "A time zone such as Europe/Dublin. Defaults to UTC.") var timeZone: String?
    @Option(help: "A backup target, or local for this store. Defaults to today's default target.") var target: String?
    @Option(help: ArgumentHelp("Keep the newest ones.", valueName: "count")) var keepLast: Int?
    @Option(help: ArgumentHelp("Keep one for each of so many days.", valueName: "count")) var keepDaily: Int?
    @Option(help: ArgumentHelp("Keep one for each of so many weeks.", valueName: "count")) var keepWeekly: Int?
    @Option(help: ArgumentHelp("Keep one for each of so many months.", valueName: "count")) var keepMonthly: Int?
    @Option(help: ArgumentHelp("For a bucket: let nobody delete a snapshot for so many days.", valueName: "days"))
    var lockDays: Int?

    static let unclearSubjects = ValidationError(
        "Give --everything, or servers (--all-servers, --server, --tag), or volumes (--all-volumes, --volume, --volume-property), "
            + "or databases (--all-databases, --database), or a --bucket.")

    /// The options that take a count, by their names, which are also those of a bucket's parameters.
    private var counts: [String: Int?] {
        [
            "keep-last": keepLast, "keep-daily": keepDaily, "keep-weekly": keepWeekly, "keep-monthly": keepMonthly,
            "lock-days": lockDays,
        ]
    }

    func validate() throws {
        let allowed = 0...RetentionCounts.maxCount
        guard let name = counts.filter({ !allowed.contains($0.value ?? 0) }).keys.min() else { return }
        throw ValidationError("--\(name) must be from 0 to \(allowed.upperBound).")
    }

    /// Assigns what was given, but for the retention. Returns the kind of subjects, if any were given.
    func apply(to request: inout CreateScheduleRequest) throws -> ScheduledResource? {
        guard lockDays == nil else { throw ValidationError("--lock-days needs --bucket.") }
        func words(_ lists: [String]) -> [String] {
            lists.flatMap { list in list.split { $0 == "," || $0 == " " } }.map { $0.lowercased() }
        }
        if !at.isEmpty { request.times = words(at) }
        if !on.isEmpty { request.days = words(on) }
        if let timeZone { request.timeZone = timeZone }
        if let target { request.target = target }
        let choices: [(resource: ScheduledResource, all: Bool, names: [String], tag: String?)] = [
            (.server, allServers, server, tag), (.volume, allVolumes, volume, volumeProperty),
            (.database, allDatabases, database, nil), (.everything, everything, [], nil),
        ]
        let chosen = choices.filter { $0.all || !$0.names.isEmpty || $0.tag != nil }
        guard chosen.count <= 1 else { throw Self.unclearSubjects }
        guard let choice = chosen.first else { return nil }
        // Older clouds refuse the member.
        if choice.all { request.all = true }
        request.names = choice.names
        request.tag = choice.tag
        return choice.resource
    }

    /// What was given, as the parameters of a bucket's schedule. It asks before it sets a lock.
    func bucketSettings(_ confirmation: Confirmation) throws -> [String: String?] {
        guard !everything, !allServers, !allVolumes, !allDatabases, (server + volume + database).isEmpty,
            tag ?? volumeProperty ?? target == nil
        else { throw ValidationError("A bucket's schedule takes no servers, volumes, databases or target.") }
        if let lockDays, lockDays > 0 {
            try confirmation.ask("Let nobody delete each snapshot of this schedule for \(lockDays) day(s)?")
        }
        let lists = ["times": at, "days": on].mapValues { $0.isEmpty ? nil : $0.joined(separator: ",") }
        return counts.mapValues { $0.map(String.init) }.merging(lists) { $1 }.merging(["time-zone": timeZone]) { $1 }
    }

    func keepsFewer(than old: RetentionCounts) -> Bool {
        let new = retention(over: old)
        let pairs = [
            (new.last, old.last), (new.daily, old.daily), (new.weekly, old.weekly), (new.monthly, old.monthly),
        ]
        return pairs.contains { ($0 ?? 0) < ($1 ?? 0) }
    }

    /// As `retention(over:)`, but refuses to keep nothing.
    @discardableResult
    func requiredRetention(over old: RetentionCounts) throws -> RetentionCounts {
        let counts = retention(over: old)
        guard [counts.last, counts.daily, counts.weekly, counts.monthly].contains(where: { $0 ?? 0 != 0 }) else {
            throw ValidationError("Give at least one of --keep-last, --keep-daily, --keep-weekly and --keep-monthly.")
        }
        return counts
    }

    /// The counts that were given, and otherwise the old ones.
    func retention(over old: RetentionCounts) -> RetentionCounts {
        var counts = old
        counts.last = keepLast ?? old.last
        counts.daily = keepDaily ?? old.daily
        counts.weekly = keepWeekly ?? old.weekly
        counts.monthly = keepMonthly ?? old.monthly
        return counts
    }
}
