import JSON
package import StorageWire
package import Timetables

/// Takes snapshots of its bucket at set times, and deletes old ones. Times are seconds since 1970.
///
/// Format: Documentation/formats/table-head.md.
package struct SnapshotSchedule: StoredValue, Equatable {
    /// The origin of its snapshots. A later schedule of the same name has another.
    package let id: String
    package var name: String
    package var timetable: Timetable
    package var keep: RetentionRule
    /// For how many days each of its snapshots is locked.
    package var lockDays: Int?
    /// `nil` while it is paused.
    package var nextRun: Int64?
    /// Why its last run has failed.
    package var problem: String?
    /// Tells the last claim of a run from rival ones.
    private var claimant: String?

    package static let item = Array("s3-snapshot-schedules".utf8)
    static let maxPerBucket = 8
    /// It leaves room for the time in a snapshot's name.
    private static let maxNameLength = 24
    /// By which the clocks of nodes may differ.
    private static let maxLead: Int64 = 3600

    package init(id: String, name: String, timetable: Timetable, keep: RetentionRule) {
        self.id = id
        self.name = name
        self.timetable = timetable
        self.keep = keep
    }

    /// Also if a clock that was ahead has put its run off.
    func isDue(at now: Int64) -> Bool {
        nextRun.map { $0 <= now || $0 > timetable.next(after: now + Self.maxLead) } ?? false
    }

    /// Reserves a run that is due until `retry`. Returns whether this claimant has it, also from an earlier call.
    mutating func claim(by claimant: String, at now: Int64, retry: Int64) -> Bool {
        if isDue(at: now) { (self.claimant, nextRun) = (claimant, min(retry, timetable.next(after: now))) }
        return self.claimant == claimant
    }

    /// Deletes those of its own snapshots that neither its rule nor a lock keeps.
    func prune(_ catalog: inout SnapshotCatalog, at now: Int64) {
        let own = catalog.snapshots.indices.reversed().filter {
            catalog.snapshots[$0].isVisible && catalog.snapshots[$0].origin == .schedule(id)
        }
        let kept = keep.kept(ofDays: own.map { timetable.day(of: catalog.snapshots[$0].time.seconds) })
        for (place, index) in own.enumerated() where !kept.contains(place) {
            if !catalog.snapshots[index].isLocked(at: now) { catalog.snapshots[index].isReleased = true }
        }
    }

    /// Fails unless a bucket can have all these schedules.
    static func check(_ all: [SnapshotSchedule], at now: Int64) throws(OperationError) {
        guard all.count <= maxPerBucket else {
            throw OperationError(.conflict, "A bucket has at most \(maxPerBucket) schedules.")
        }
        guard Set(all.map(\.name)).count == all.count else {
            throw OperationError(.conflict, "The bucket already has a schedule of this name.")
        }
        guard all.allSatisfy({ SnapshotName.isValid($0.name) && $0.name.utf8.count <= maxNameLength }) else {
            let rule = "up to \(maxNameLength) lower-case letters and digits, with single hyphens or dots between them"
            throw OperationError(.invalid, "The name of a bucket's schedule has \(rule).")
        }
        let needed = all.reduce(0) { $0 + $1.maxSnapshots(at: now) }
        guard needed > SnapshotCatalog.maxSnapshots else { return }
        throw OperationError(
            .invalid,
            "The bucket's schedules would need room for \(needed) snapshots, but the limit is "
                + "\(SnapshotCatalog.maxSnapshots). Keep or lock fewer.")
    }

    /// With the one that a run takes before it prunes.
    private func maxSnapshots(at now: Int64) -> Int {
        var rule = keep
        if let lockDays {
            let days = lockDays / 7 * timetable.days.count + min(lockDays % 7, timetable.days.count)
            rule.last = max(rule.last ?? 0, days * timetable.minutes.count + 1)
        }
        let last = rule.last ?? 0
        return (last > SnapshotCatalog.maxSnapshots ? last : rule.count(under: timetable, at: now)) + 1
    }

    static func header(of all: [SnapshotSchedule]) -> ObjectHead.Header {
        ObjectHead.Header(name: item, value: all.isEmpty ? [] : all.stored.encoded)
    }
}

extension TableHead {
    /// Each call decodes them.
    package func schedules() throws(OperationError) -> [SnapshotSchedule] {
        guard let text = storedItem(SnapshotSchedule.item) else { return [] }
        do { return try JSONValue(parsing: text).read() } catch {
            throw OperationError(StorageFailure(.corrupt, "the bucket's schedules can't be read"))
        }
    }
}
