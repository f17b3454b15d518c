import PlatformKit
import SQL
import ServiceAPI
import VirtualDisk

/// Gives disks the rewind windows of their types and servers, and keeps their histories from filling the store.
struct Rewinding: Sendable {
    let context: Context

    /// With less than this share of a device free, the largest history is shortened. `doctor` warns at half of it.
    private static let minFreeShare = 0.1
    /// A project whose histories take less keeps them, since dropping them would free nothing.
    private static let minBytesToFree = 4 << 20

    func window(of volumes: [Volume]) throws -> RewindWindow {
        let histories = try context.read { rows in
            try volumes.map { volume in try volume.disk.flatMap { try RewindHistory.find($0.id, in: rows) } }
        }
        var window = RewindWindow()
        window.seconds = histories.map { $0?.seconds ?? 0 }.min() ?? 0
        window.earliest = try earliestTime(of: volumes).map(Self.shown)
        window.bytes = histories.reduce(0) { $0 + ($1?.bytes ?? 0) }
        return window
    }

    func requireInWindow(_ time: Int64, of volumes: [Volume]) throws {
        guard let earliest = try earliestTime(of: volumes) else {
            throw Fault.conflict("A disk has no history. Set a rewind window on its server or its volume type first.")
        }
        let now = context.world.now
        guard time < earliest || time > now else { return }
        let covered = try volumes.filter { try time <= now && time >= earliestTime(of: [$0]) ?? .max }.map(\.id)
        if !covered.isEmpty, let other = volumes.first(where: { !covered.contains($0.id) }) {
            throw Fault.invalid(
                "The history of volume \(other.id) begins after that time. Name the other disks to rewind them.")
        }
        throw Fault.invalid(
            "That time is outside the rewind window, which goes from \(Self.shown(earliest).text(.secondsWithZone)) "
                + "to \(Moment(now).text(.secondsWithZone))."
        )
    }

    /// `nil` unless all have a history.
    private func earliestTime(of volumes: [Volume]) throws -> Int64? {
        var times: [Int64] = []
        for volume in volumes {
            guard let disk = volume.disk,
                try context.read({ try RewindHistory.find(disk.id, in: $0) })?.isForeign(to: volume.projectID) == false,
                let time = try using(disk, { try $0.earliestTime(of: disk.id) })
            else { return nil }
            times.append(time)
        }
        return times.max()
    }

    /// Rounded up, so that the time shown is inside the window.
    private static func shown(_ time: Int64) -> Moment { Moment(seconds: (time + Moment.second - 1) / Moment.second) }

    /// `nil` for a disk that has been deleted.
    @discardableResult
    private func using<Value>(_ disk: Disk, _ body: (DiskLibrary) throws -> Value?) throws -> Value? {
        do { return try body(context.backends.library(of: disk)) } catch DiskError.notFound { return nil } catch {
            throw DiskWork.fault(error)
        }
    }

    // MARK: Background work

    /// Starts, changes and ends histories. It writes nothing unless one is out of date.
    func reconcile() throws {
        func differences(in rows: SQLConnection) throws -> [(old: RewindHistory?, new: RewindHistory?)] {
            var wanted = try RewindHistory.wanted(in: rows)
            let known = try RewindHistory.all(in: rows).map { ($0, wanted.removeValue(forKey: $0.id)) }
            return known.filter { $0.seconds != $1?.seconds || $0.projectID != $1?.projectID }.map {
                (old: $0, new: $1)
            }
                + wanted.values.sorted { $0.id < $1.id }.map { (old: nil, new: $0) }
        }
        guard try !context.read(differences).isEmpty, let lease = try context.leases.acquire("rewind") else { return }
        defer { lease.release() }
        try each(context.read(differences)) { try change($0.old, to: $0.new, lease) }
    }

    private func change(_ old: RewindHistory?, to new: RewindHistory?, _ lease: Lease) throws {
        guard var history = old ?? new else { return }
        history.seconds = 0
        try write(under: lease) { try old == nil ? history.insert(in: $0.rows) : history.update(in: $0.rows) }
        guard let new else {
            try using(history.disk) { try $0.dropHistory(of: history.id) }
            return try write(under: lease) { change in
                try history.delete(in: change.rows)
                try history.notify("delete.end", change)
            }
        }
        if history.isForeign(to: new.projectID) { try using(new.disk) { try $0.dropHistory(of: new.id) } }
        try using(new.disk) { try $0.keepHistory(of: new.id, for: Int64(new.seconds) * Moment.second) }
        history.seconds = new.seconds
        history.projectID = new.projectID
        try write(under: lease) { change in
            try history.update(in: change.rows)
            try history.notify("update.end", change)
        }
    }

    /// Records how much space each history takes.
    func measure(under lease: Lease) throws {
        try each(context.read { try RewindHistory.all(in: $0) }) { old in
            guard let bytes = try using(old.disk, { try $0.historyBytes(of: old.id) }), bytes != old.bytes else {
                return
            }
            try write(under: lease) { change in
                guard var history = try RewindHistory.find(old.id, in: change.rows) else { return }
                history.bytes = bytes
                try history.update(in: change.rows)
                if history.gibibytes != old.gibibytes { try history.notify("update.end", change) }
            }
        }
    }

    /// Shortens the histories of each project that is over its quota, and while the store is short of space, those of
    /// the project that has the most.
    func relieve() throws {
        func projects() throws -> [(histories: [RewindHistory], bytes: Int, isOverQuota: Bool)] {
            try context.read { rows in
                let histories = try RewindHistory.all(where: "seconds > 0 ORDER BY id", in: rows)
                return try Dictionary(grouping: histories, by: \.projectID).sorted { $0.key < $1.key }.map {
                    project, own in
                    let bytes = own.reduce(0) { $0 + $1.bytes }
                    let quota = try Quotas(of: project, builtIn: Usage.builtInLimits, in: rows)["gigabytes"]
                    // A quota of 0 freezes a project, and must not erase what it has.
                    let isLimited = quota > 0 && project != VolumeClient.serverDiskProject
                    return (own, bytes, isLimited && (bytes - 1) >> 30 >= quota)
                }
            }
        }
        let known = try projects()
        guard !known.isEmpty else { return }
        let isShort = try context.configuration.freeShare() < Self.minFreeShare
        guard isShort || known.contains(where: \.isOverQuota), let lease = try context.leases.acquire("rewind") else {
            return
        }
        defer { lease.release() }
        // A disk that cannot be measured counts with its last size.
        try? measure(under: lease)
        let measured = try projects().sorted { $0.bytes > $1.bytes }
        try each(Array(measured.enumerated())) { rank, project in
            guard project.isOverQuota || isShort && rank == 0 && project.bytes >= Self.minBytesToFree else { return }
            try dropOldestQuarter(of: project.histories, lease)
        }
    }

    /// Of the time that these histories cover.
    private func dropOldestQuarter(of histories: [RewindHistory], _ lease: Lease) throws {
        func oldestStart() -> Int64? {
            histories.compactMap { history in try? using(history.disk) { try $0.earliestTime(of: history.id) } }.min()
        }
        guard let oldest = oldestStart() else { return }
        // A history loses whole intervals between its marks, and the first of them can be longer than a quarter.
        let span = max(0, context.world.trusted - oldest)
        for limit in [oldest + span / 4, oldest + span / 2, .max] {
            try shorten(histories, to: limit, lease)
            guard let start = oldestStart(), start < oldest + span / 8 else { return }
        }
    }

    private func shorten(_ histories: [RewindHistory], to limit: Int64, _ lease: Lease) throws {
        try each(histories) { history in
            do { try using(history.disk) { try $0.shortenHistory(of: history.id, to: limit) } } catch let fault as Fault
                where fault.status == 507
            {
                // Only all of it can go without a write. It starts again when there is room.
                try change(history, to: nil, lease)
            }
        }
    }

    private func write(under lease: Lease, _ body: (Change) throws -> Void) throws {
        try context.write(expecting: ["histories"]) { change in
            try lease.check(in: change.rows)
            try body(change)
        }
    }

    /// One damaged disk does not hold up the others.
    private func each<Item>(_ items: [Item], _ body: (Item) throws -> Void) throws {
        var failure: Fault?
        for item in items {
            do { try body(item) } catch let fault as Fault where fault.status != 503 { failure = failure ?? fault }
        }
        if let failure { throw failure }
    }
}
