import PlatformKit

/// Such as `20261228T080000Z` or `20261228T081512Z-manual`. Names sort by time.
package struct BackupName: Sendable, Hashable, Comparable, CustomStringConvertible {
    package enum Kind: String, Sendable, CaseIterable {
        case automatic = ""
        case manual = "-manual"
        case beforeRestore = "-before-restore"
    }

    /// A backup and its place in the order; see `DatabaseArchive.Manifest.sequence`.
    package typealias Entry = (name: BackupName, sequence: Int64)

    /// In seconds since 1970.
    package let time: Int64
    package let kind: Kind

    /// Retention keeps so many of the newest, whatever their age, and one of each of so many hours.
    private static let (newestKept, hoursKept): (Int, Int64) = (3, 48)

    package init(time: Int64, kind: Kind) {
        self.time = time
        self.kind = kind
    }

    package init?(_ text: some StringProtocol) {
        var moment = Array(text.prefix(16))
        guard moment.count == 16, let kind = Kind(rawValue: String(text.dropFirst(16))) else { return nil }
        for (index, mark) in [(13, ":"), (11, ":"), (6, "-"), (4, "-")] { moment.insert(Character(mark), at: index) }
        guard let time = Moment.seconds(String(moment)) else { return nil }
        self.init(time: time, kind: kind)
        guard description == text else { return nil }
    }

    package var description: String { Moment.text(time).filter { $0 != "-" && $0 != ":" } + kind.rawValue }

    package static func < (one: BackupName, other: BackupName) -> Bool {
        (one.time, one.kind.rawValue) < (other.time, other.kind.rawValue)
    }

    /// Those that retention drops. For `days` it keeps the first automatic one of each day (UTC), and all others.
    ///
    /// - Parameters:
    ///   - entries: oldest first.
    ///   - now: the trusted time.
    ///   - latest: a name more than an hour after this is from a wrong clock, and is dated by its sequence.
    package static func expired(among entries: [Entry], days: Int, now: Int64, latest: Int64) -> [BackupName] {
        var (hours, dates): (Set<Int64>, Set<Int64>) = ([], [])
        return entries.dropLast(newestKept).filter { name, sequence in
            let time = name.time > latest + 3600 ? sequence : name.time
            let age = now - time
            guard age <= Int64(days) * 86_400 else { return true }
            guard name.kind == .automatic else { return false }
            let isFirstOfHour = hours.insert(time / 3600).inserted
            let isFirstOfDay = dates.insert(time / 86_400).inserted
            return !isFirstOfDay && !(isFirstOfHour && age <= hoursKept * 3600)
        }.map(\.name)
    }
}
