import Daemon
import StorageWire
import Timetables

/// A bucket's schedules change together with its catalog, so that pruning always follows the present rule.
extension BucketSnapshots {
    package static let missingSchedule = OperationError(.notFound, "The bucket has no such schedule.")
    /// After so many seconds a run that has failed or was interrupted is repeated.
    private static let retrySeconds: Int64 = 300
    private static let maxProblemLength = 200

    /// Adds, changes or removes schedules.
    ///
    /// - Parameter change: may be called several times, also with the result of an earlier call.
    func changeSchedules(_ change: (inout [SnapshotSchedule]) throws -> Void) async throws(OperationError) {
        try requireUpgrade()
        try await amendSchedules { all, _, head in
            try change(&all)
            guard !all.isEmpty else { return }
            try requireStrongConsistency(head)
            try SnapshotSchedule.check(all, at: loop.timestamps.next().seconds)
        }
    }

    /// Reserves the run of a schedule that is due. False if another node has done so.
    func claimRun(of id: String) async throws(OperationError) -> Bool {
        let time = loop.timestamps.next()
        var isClaimed = false
        // An attempt that has reached only a minority may win or lose, so the last one decides.
        try await amendSchedules { all, _, _ in
            guard let index = all.firstIndex(where: { $0.id == id }) else { return isClaimed = false }
            isClaimed = all[index].claim(
                by: String(time.rawValue), at: time.seconds, retry: time.seconds + Self.retrySeconds)
        }
        return isClaimed
    }

    /// Takes a schedule's snapshot and then prunes. A failure deletes nothing, and is stored with the schedule.
    @discardableResult
    func run(_ schedule: SnapshotSchedule) async throws(OperationError) -> Snapshot {
        let now = loop.timestamps.next().seconds
        let snapshot: Snapshot
        do throws(OperationError) {
            snapshot = try await take(
                name: schedule.name + "-" + SnapshotName.text(ofSecond: now), origin: .schedule(schedule.id),
                lockedUntil: schedule.lockDays.map { now + Int64($0) * Timetable.secondsPerDay }, renames: true)
        } catch {
            let problem = String(error.summary.prefix(Self.maxProblemLength))
            try? await amend(schedule.id) { present, catalog in
                present.problem = problem
                // Snapshots whose locks have ended may be what is in the way. The rule keeps its numbers in any case.
                present.prune(&catalog, at: loop.timestamps.trustedSeconds)
            }
            throw error
        }
        try await amend(schedule.id) { present, catalog in
            present.problem = nil
            if present.nextRun != nil { present.nextRun = present.timetable.next(after: now) }
            present.prune(&catalog, at: loop.timestamps.trustedSeconds)
        }
        return snapshot
    }

    /// Does nothing to a schedule that has been deleted.
    private func amend(_ id: String, _ change: (inout SnapshotSchedule, inout SnapshotCatalog) -> Void)
        async throws(OperationError)
    {
        var pruned: Set<String> = []
        try await amendSchedules { all, catalog, _ in
            let before = catalog.visible.map(\.name)
            if let index = all.firstIndex(where: { $0.id == id }) { change(&all[index], &catalog) }
            pruned = pruned.union(before).subtracting(catalog.visible.map(\.name))
        }
        await loop.audit(pruned: pruned, of: table, schedule: id)
    }

    private func amendSchedules(_ change: (inout [SnapshotSchedule], inout SnapshotCatalog, TableHead) throws -> Void)
        async throws(OperationError)
    {
        try await amendWithItems { catalog, head in
            var all = try head.schedules()
            try change(&all, &catalog, head)
            return [SnapshotSchedule.header(of: all)]
        }
    }
}
