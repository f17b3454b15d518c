import PlatformKit
import SQL
import ServiceAPI

/// The whole trash: the bins of this service and of the image service, under one set of limits.
struct Trash: Sendable {
    /// An item without its contents, and where it is.
    struct Entry: Sendable {
        let item: TrashItem
        let bin: TrashBin
    }

    let context: Context

    var bins: [TrashBin] { [VolumeTrash(context: context).bin] + context.configuration.otherBins }

    /// Of one project or of all, oldest first.
    func entries(of project: String? = nil) throws -> [Entry] {
        let (condition, values) = project.map { ("project_id = ?", [SQLValue.text($0)]) } ?? ("1 = 1", [])
        let entries = try bins.flatMap { bin in
            try bin.database.read { try TrashItem.summaries(where: condition, values, in: $0) }
                .map { Entry(item: $0, bin: bin) }
        }
        return entries.sorted { ($0.item.createdAt, $0.item.id) < ($1.item.createdAt, $1.item.id) }
    }

    /// With its contents.
    func find(_ id: TrashItemID) throws -> Entry? {
        for bin in bins {
            if let item = try bin.database.read({ try TrashItem.find(id, in: $0) }) {
                return Entry(item: item, bin: bin)
            }
        }
        return nil
    }

    /// Of each project that has one of these items.
    func limits(for entries: [Entry]) throws -> [String: TrashLimits] {
        let projects = Set(entries.map(\.item.projectID))
        return try context.read { rows in
            try Dictionary(uniqueKeysWithValues: projects.map { ($0, try TrashLimits(of: $0, in: rows)) })
        }
    }
}

/// How long a project's trash keeps items, and how much it holds. Both are stored as quotas that Cinder's API omits.
struct TrashLimits: Sendable {
    static let secondsKey = "trash_seconds"
    static let gigabytesKey = "trash_gigabytes"
    static let maxItems = 1000
    /// Twice the default quota, so that all that a project has fits, with the disks of its flavors.
    private static let builtIn = [secondsKey: 3 * 86_400, gigabytesKey: 2000]

    let seconds, gigabytes: Int

    init(of project: String, in rows: SQLConnection) throws {
        let quotas = try Quotas(of: project, builtIn: Self.builtIn, in: rows)
        seconds = quotas[Self.secondsKey]
        gigabytes = quotas[Self.gigabytesKey]
    }

    /// The time of an item that has come back with a backup of the database starts again.
    func expiry(of item: TrashItem) -> Int64 {
        let isIdle = item.eviction == nil && item.restoreID == nil
        return max(item.createdAt, isIdle ? item.updatedAt ?? 0 : 0) + Int64(seconds) * Moment.second
    }

    /// How many of a project's items, oldest first, have to go. The newest stays, however large it is.
    func surplus(of items: [TrashItem]) -> Int {
        var bytes = items.reduce(0) { $0 + $1.countedBytes }
        var count = 0
        while count < items.count - 1,
            items.count - count > Self.maxItems || gigabytes != Quotas.unlimited && bytes > gigabytes << 30
        {
            bytes -= items[count].countedBytes
            count += 1
        }
        return count
    }
}

extension TrashItem {
    /// Against its project's limit.
    var countedBytes: Int { bytes + snapshotBytes }
}
