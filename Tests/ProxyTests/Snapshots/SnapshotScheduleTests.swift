import Daemon
import StorageWire
import Testing
import Timetables

@testable import Proxy

/// What the `snapshots` worker does with a bucket's schedules.
@Suite struct SnapshotScheduleTests {
    private static let day = 86_400

    /// A store whose bucket `c` has a schedule for noon that keeps two, and is due tomorrow.
    private func store() async throws -> TestCluster {
        let cluster = try await TestCluster()
        try await cluster.run { loop in
            let table = cluster.container("c")
            try await ContainerChanges(loop, table).put(policy: 0, metadata: [], state: loop.replicas.read(table))
            var schedule = try Self.schedule(last: 2)
            schedule.nextRun = schedule.timetable.next(after: loop.timestamps.next().seconds + 600)
            try await BucketSnapshots(loop, table).changeSchedules { $0 = [schedule] }
        }
        return cluster
    }

    private static func schedule(_ name: String = "noon", at time: String = "12:00", last: Int) throws
        -> SnapshotSchedule
    {
        var keep = RetentionRule()
        keep.last = last
        return SnapshotSchedule(
            id: name, name: name, timetable: try Timetable(times: [time], days: [], zone: "UTC"), keep: keep)
    }

    private func head(_ cluster: TestCluster) async throws -> TableHead {
        try #require(try await cluster.run { try await $0.replicas.read(cluster.container("c")).head })
    }

    @Test func itRunsOnceForEachTimeAndPrunesOnlyItsOwn() async throws {
        let cluster = try await store()
        let plain = try await head(cluster)
        _ = try await cluster.run { try await BucketSnapshots($0, cluster.container("c")).take(name: "mine") }
        var numbers: [[UInt64]] = []
        for days in [0, 2, 2, 3, 9] {
            #expect(try await cluster.tendSnapshots(after: days * Self.day) == [])
            numbers.append(try await head(cluster).snapshots.visible.map(\.number))
        }
        #expect(numbers == [[0], [0, 1], [0, 1], [0, 1, 2], [0, 2, 3]])
        // A slow upload fails if they have changed.
        #expect(try await head(cluster).hasSettings(of: plain))
        try await cluster.stop()
    }

    @Test func aFailedRunIsReportedAndRepeated() async throws {
        let cluster = try await store()
        func setOrphans(_ count: Int) async throws {
            _ = try await cluster.run { loop in
                try await BucketSnapshots(loop, cluster.container("c")).amend { catalog, _ in
                    catalog.epoch = UInt64(SnapshotCatalog.maxSnapshots)
                    catalog.snapshots = (0..<count).map {
                        Snapshot(
                            name: "s\($0)", number: UInt64($0), time: Timestamp(ticks: 1), origin: .schedule("gone"))
                    }
                }
            }
        }
        try await setOrphans(SnapshotCatalog.maxSnapshots)
        for _ in 0..<2 {
            let errors = try await cluster.tendSnapshots(after: 2 * Self.day)
            #expect(
                errors.count == 1 && errors.allSatisfy { $0.hasPrefix(SnapshotWorker.scheduleProblem + "noon of ") })
        }
        #expect(try await head(cluster).schedules().first?.problem?.contains("at most") == true)
        try await setOrphans(1)
        #expect(try await cluster.tendSnapshots(after: 2 * Self.day + 400) == [])
        #expect(try await head(cluster).snapshots.visible.count == 2)
        try await cluster.stop()
    }

    @Test func aLockOutlastsTheRule() throws {
        var catalog = SnapshotCatalog(
            epoch: 4,
            snapshots: (0..<4).map {
                Snapshot(name: "s\($0)", number: $0, time: Timestamp(ticks: 1), origin: .schedule("noon"))
            })
        (catalog.snapshots[0].lockedUntil, catalog.snapshots[1].lockedUntil) = (101, 100)
        try Self.schedule(last: 1).prune(&catalog, at: 100)
        #expect(catalog.visible.map(\.name) == ["s0", "s3"])
    }

    @Test func aRunThatAWrongClockHasPutOffIsDue() throws {
        var schedule = try Self.schedule(last: 1)
        let due = [nil, 0, 43_200, 43_200 + 86_400].map { (next: Int64?) in
            schedule.nextRun = next
            return schedule.isDue(at: 100)
        }
        #expect(due == [false, true, false, true])
    }

    @Test func aClaimThatHasLostToARivalDoesNotRun() throws {
        var due = try Self.schedule(last: 1)
        due.nextRun = 0
        var (lost, won) = (due, due)
        let first = [lost.claim(by: "a", at: 100, retry: 400), won.claim(by: "b", at: 100, retry: 400)]
        // Both try again, and find what a majority has accepted.
        let second = [won.claim(by: "a", at: 100, retry: 400), won.claim(by: "b", at: 100, retry: 400)]
        #expect(first == [true, true] && second == [false, true])
    }

    @Test func oneOfSeveralNodesClaimsARun() async throws {
        let cluster = try await store()
        let claims = try await cluster.run { loop in
            let snapshots = BucketSnapshots(loop, cluster.container("c"))
            try await snapshots.changeSchedules { $0[0].nextRun = 0 }
            var claims = 0
            await loop.runSteps(6, width: 6) { _ in
                if (try? await snapshots.claimRun(of: "noon")) == true { claims += 1 }
            }
            return claims
        }
        #expect(claims == 1)
        try await cluster.stop()
    }

    @Test func schedulesMustFitTheLimitOnSnapshots() throws {
        var hourly = try Self.schedule("hourly", at: "*:00", last: 1)
        hourly.lockDays = 6
        try SnapshotSchedule.check([hourly, try Self.schedule(last: 3)], at: 0)
        let larger = try Self.schedule(last: 4)
        #expect(throws: OperationError.self) { try SnapshotSchedule.check([hourly, larger], at: 0) }
    }
}
