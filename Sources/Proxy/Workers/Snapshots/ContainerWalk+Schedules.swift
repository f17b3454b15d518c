import StorageWire

extension SnapshotWorker {
    /// Begins the problem of a schedule whose last run has failed. Its name, bucket and reason follow.
    package static let scheduleProblem = "a schedule has failed: "
}

extension ContainerWalk {
    /// Runs a bucket's schedules that are due. The next pass sees the changed head.
    func runSchedules(of bucket: TableTarget, _ state: TableState) async {
        guard let head = state.head, !head.isRetired else { return }
        do throws(OperationError) {
            for schedule in try head.schedules() {
                guard let next = schedule.nextRun else { continue }
                var problem = schedule.problem
                if schedule.isDue(at: loop.timestamps.next().seconds) { problem = await run(schedule, bucket, state) }
                rest(bucket, until: problem == nil ? next : 0)
                guard let problem else { continue }
                note(
                    lasting: SnapshotWorker.scheduleProblem + "\(schedule.name) of \(bucket.path): \(problem)", rank: 0)
            }
        } catch {
            rest(bucket, until: 0)
            note(lasting: SnapshotWorker.scheduleProblem + "those of \(bucket.path): \(error.summary)", rank: 0)
        }
    }

    /// Returns the schedule's problem.
    private func run(_ schedule: SnapshotSchedule, _ bucket: TableTarget, _ state: TableState) async -> String? {
        var snapshots = BucketSnapshots(loop, bucket)
        do throws(OperationError) {
            guard try await snapshots.claimRun(of: schedule.id) else { return schedule.problem }
            snapshots.counted = try? await loop.listings.recount(bucket, state, waits: false)
            try await snapshots.run(schedule)
            return nil
        } catch {
            return error.summary
        }
    }
}
