import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Removes items of the trash when their time is over, when their project has too much, or when space runs short.
struct TrashExpiry: Sendable {
    private enum Action {
        case delete, settleRestore
        case evict(TrashItem.Eviction)
    }

    private typealias Task = (entry: Trash.Entry, action: Action)

    /// The payload of `trash.evict`.
    private struct Payload: Document {
        var trashID, tenantID, resourceType, resourceID: String?
        var displayName, reason: String?
    }

    /// With less than this share of a device free, items go early, but none in its first hour.
    private static let lowShare = 0.1
    private static let minAge = Duration.seconds(3600).microseconds
    /// With less than this, which is where `doctor` warns, age protects none.
    private static let criticalShare = 0.05
    /// The store needs time to free what one round has deleted.
    private static let roundPause = Duration.seconds(60).microseconds
    /// Longer than an operation and its undo can wait.
    private static let maxRestoreTime = Duration.seconds(86_400).microseconds

    let context: Context
    private var trash: Trash { Trash(context: context) }

    /// It writes nothing unless an item is due.
    func run(goesOn: () -> Bool) throws {
        for bin in trash.bins where try bin.database.read({ try context.world.hasFutureDates(in: TrashItem.table, $0) })
        {
            try bin.database.write { try context.world.correctFutureDates(in: TrashItem.table, $0) }
        }
        // Apart, so that items expire also while the store's space is unknown.
        let expiry = Result { try perform(goesOn: goesOn, dueItems) }
        try perform(goesOn: goesOn, victimsOfShortage)
        try expiry.get()
    }

    private func perform(goesOn: () -> Bool, _ plan: ([Trash.Entry]) throws -> [Task]) throws {
        guard try !plan(trash.entries()).isEmpty, let lease = try context.leases.acquire("trash") else { return }
        defer { lease.release() }
        // An item that cannot be removed holds up no other.
        var failure: (any Error)?
        for (entry, action) in try plan(trash.entries()) where lease.isHeld && goesOn() {
            do {
                switch action {
                case .delete: try entry.bin.delete(entry.item.id)
                case .evict(let reason): try evict(entry, for: reason)
                case .settleRestore: try VolumeTrash(context: context).settleRestore(of: entry.item)
                }
            } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }

    /// By each project's own limits.
    private func dueItems(among all: [Trash.Entry]) throws -> [Task] {
        let now = context.world.trusted
        let lost = all.filter { $0.item.restoreID != nil && $0.item.updatedAt ?? 0 < now - Self.maxRestoreTime }
        var tasks: [Task] = lost.map { ($0, .settleRestore) }
        let idle = Dictionary(grouping: all.filter { $0.item.restoreID == nil }, by: \.item.projectID)
        for (project, limits) in try trash.limits(for: all).sorted(by: { $0.key < $1.key }) {
            func isOver(_ entry: Trash.Entry) -> Bool { limits.seconds == 0 || limits.expiry(of: entry.item) <= now }
            let own = idle[project] ?? []
            let reports = own.filter { $0.item.eviction != nil && !isOver($0) }
            let kept = own.filter { $0.item.eviction == nil && !isOver($0) }
            for entry in own.filter(isOver) + reports.dropLast(TrashLimits.maxItems) { tasks.append((entry, .delete)) }
            for entry in kept.prefix(limits.surplus(of: kept.map(\.item))) { tasks.append((entry, .evict(.limit))) }
        }
        return tasks
    }

    /// The oldest quarter of all items, or none if there is room.
    private func victimsOfShortage(among all: [Trash.Entry]) throws -> [Task] {
        let now = context.world.trusted
        let kept = all.filter { $0.item.eviction == nil && $0.item.restoreID == nil && $0.item.countedBytes > 0 }
        let lastRound = all.filter { $0.item.eviction == .space }.compactMap(\.item.updatedAt)
        guard !kept.isEmpty, !lastRound.contains(where: { abs(now - $0) < Self.roundPause }) else { return [] }
        let free = try context.configuration.freeShare()
        guard free < Self.lowShare else { return [] }
        let candidates = kept.filter { free < Self.criticalShare || $0.item.createdAt <= now - Self.minAge }
        return candidates.prefix((kept.count + 3) / 4).map { ($0, .evict(.space)) }
    }

    private func evict(_ entry: Trash.Entry, for reason: TrashItem.Eviction) throws {
        let item = entry.item
        guard try entry.bin.evict(item.id, for: reason, at: context.world.trusted) else { return }
        let payload = Payload(
            trashID: item.id.text, tenantID: item.projectID, resourceType: item.kind.rawValue,
            resourceID: item.resourceID, displayName: item.name, reason: reason.reason)
        try context.write { try $0.notify(Event("trash.evict", payload.stored)) }
    }

    /// Names what has gone early, for as long as it could have been restored.
    var healthCheck: HealthCheck {
        HealthCheck("trash", every: .seconds(15)) { outcome in
            let all = try trash.entries()
            outcome.findings = [TrashItem.Eviction.space, .limit].compactMap { reason in
                Self.finding(of: all.map(\.item).filter { $0.eviction == reason }, for: reason)
            }
        }
    }

    private static func finding(of items: [TrashItem], for reason: TrashItem.Eviction) -> Finding? {
        guard !items.isEmpty else { return nil }
        func message(_ items: [TrashItem]) -> String {
            "These were removed from the trash early, because \(reason.reason): "
                + "\(Finding.list(items.reversed().map(\.title)))."
        }
        let cure =
            reason == .space
            ? "Add a disk, or delete data." : "Raise the limit with `ringfort trash set --size SIZE --project PROJECT`."
        let finding = Finding.note(
            reason == .space ? "trash-short-of-space" : "trash-over-limit", message(items),
            fix: "They can be restored only from a backup; see `ringfort trash list --all-projects`. \(cure)")
        let subjects = Dictionary(grouping: items, by: \.projectID).sorted { $0.key < $1.key }.map { project, own in
            Finding.Subject(project, project: project, message: message(own))
        }
        return finding.about(subjects: subjects)
    }
}
