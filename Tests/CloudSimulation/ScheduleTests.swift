import Foundation
import JSON
import PlatformKit
import SQL
import ServiceAPI
import TestRun
import TestWorld
import Testing
import Timetables
import VirtualDisk

@testable import BlockStorage
@testable import Compute
@testable import Databases

struct ScheduleTests {
    @Test(arguments: [
        // Skipped in spring, and twice in autumn.
        ("02:30", "Europe/Berlin", "2027-03-27T01:30:00Z", ["2027-03-28T01:30:00Z", "2027-03-29T00:30:00Z"]),
        ("02:30", "Europe/Berlin", "2027-10-30T00:30:00Z", ["2027-10-31T00:30:00Z", "2027-11-01T01:30:00Z"]),
        ("*:15", "Asia/Kolkata", "2027-01-01T18:00:00Z", ["2027-01-01T18:45:00Z", "2027-01-01T19:45:00Z"]),
        ("0:00", "America/New_York", "2027-03-14T04:59:59Z", ["2027-03-14T05:00:00Z", "2027-03-15T04:00:00Z"]),
    ])
    func aTimeIsLocal(time: String, zone: String, start: String, expected: [String]) throws {
        let timetable = try Timetable(times: [time], days: [], zone: zone)
        let first = timetable.next(after: try #require(Moment.seconds(start)))
        #expect([first, timetable.next(after: first)].map { Moment.text($0) } == expected)
    }

    @Test func aWeeklyRunIsOnItsLocalDay() throws {
        let timetable = try Timetable(times: ["01:00"], days: ["mon"], zone: "Pacific/Auckland")
        let start = try #require(Moment.seconds("2027-01-03T12:00:00Z"))
        #expect(Moment.text(timetable.next(after: start)) == "2027-01-10T12:00:00Z")
    }

    @Test(arguments: [
        ("Monday", "mon"), ("mon-fri", "mon tue wed thu fri"), ("weekends", "sat sun"), ("fri..mon", "mon fri sat sun"),
        ("daily", "mon tue wed thu fri sat sun"),
    ])
    func daysAreReadAsPeopleWriteThem(text: String, days: String) throws {
        let timetable = try Timetable(times: ["01:00"], days: [text], zone: "utc")
        #expect(timetable.days.map(\.rawValue).joined(separator: " ") == days && timetable.zone == "UTC")
    }

    @Test(arguments: [("mo", "CET"), ("mon-", "CET"), ("", "CET"), ("mon-tue-wed", "CET"), ("mon", "IST")])
    func whatIsAmbiguousIsRefused(day: String, zone: String) {
        #expect(throws: Fault.self) { try Timetable(times: ["01:00"], days: [day], zone: zone) }
    }

    @Test func aScheduleThatWouldOutgrowTheQuotaIsRefused() throws {
        let cloud = try SimulatedCloud(seed: 1, nodes: ["a"])
        defer { cloud.close() }
        try cloud.send("volume", "PUT", "v3/os-quota-sets/project", ["quota_set": ["backups": 10]])
        let fields: JSONValue = ["resource": "volume", "names": [try cloud.new("volume", ["size": 1]).stored]]
        try cloud.addSchedule(fields.with([JSONMember("keep", ["daily": 7])]))
        let refusal = #expect(throws: Fault.self) {
            try cloud.addSchedule(fields.with([JSONMember("name", "second"), JSONMember("keep", ["last": 2])]))
        }
        #expect(refusal?.status == 403 && refusal?.message.contains("quota set --backups 11") == true)
        try cloud.addSchedule(fields.with([JSONMember("name", "second")]))
    }

    @Test func aScheduleGoesOnAfterAClockThatWasAhead() throws {
        let cloud = try SimulatedCloud(seed: 1, nodes: ["a"])
        defer { cloud.close() }
        try cloud.addSchedule(["resource": "volume", "names": [try cloud.new("volume", ["size": 1]).stored]])
        func backups() throws -> [BackupID] { try cloud.readVolumes { try BlockStorage.Backup.all(in: $0) }.map(\.id) }
        try cloud.runSchedule()
        let first = try backups()
        _ = try cloud.node.run?.compute.context.write { change in
            let year = SQLValue.integer(365 * 86_400_000_000)
            try change.rows.run("UPDATE schedule SET next_at = next_at + ?", [year])
            try change.rows.run("UPDATE schedule_run SET created_at = created_at + ?", [year])
        }
        cloud.time.run(upTo: .seconds(120))
        #expect(try backups().count == 1 && backups() != first)
    }

    /// The node is off between runs, and sometimes for days. The short form has only the change to summer time.
    @Test func aYearKeepsExactlyWhatTheRetentionSays() throws {
        let cloud = try SimulatedCloud(seed: TestRun.seed, nodes: ["a"])
        defer { cloud.close() }
        var calendar = Calendar(identifier: .iso8601)
        calendar.timeZone = try #require(TimeZone(identifier: "Europe/Berlin"))
        try cloud.sleep(until: cloud.time.now + 55 * 86_400_000_000)
        try cloud.send("volume", "PUT", "v3/os-quota-sets/project", ["quota_set": ["snapshots": -1]])
        _ = try cloud.new("volume", ["size": 1, "metadata": ["backup": "yes"]])
        try cloud.addSchedule([
            "kind": "snapshot", "resource": "volume", "tag": "backup=yes", "time_zone": "Europe/Berlin",
            "keep": ["last": 2, "daily": 5, "weekly": 4, "monthly": 6],
        ])
        var taken: [Int64] = []
        let end = cloud.time.now + (TestRun.isFull ? 365 : 40) * 86_400_000_000
        while cloud.time.now < end {
            let outage = cloud.time.random(below: 10) == 0 ? cloud.time.random(below: 120) : 0
            let fails = cloud.time.random(below: 10) == 0
            cloud.disks.isFull = fails
            try cloud.runSchedule(late: .seconds(outage * 3600))
            let present = try cloud.readVolumes { try Snapshot.all(where: "status = 'available'", in: $0) }.map(
                \.createdAt)
            let new = present.filter { !taken.contains($0) }
            try #require(new.count == (fails ? 0 : 1))
            #expect(try cloud.failedRuns().count == (fails ? 1 : 0))
            taken += new
            func newest(_ count: Int, in period: Calendar.Component) -> [Int64] {
                let periods = Dictionary(grouping: taken) {
                    calendar.dateInterval(of: period, for: Date(timeIntervalSince1970: Double($0) / 1e6))
                }
                return periods.values.compactMap { $0.max() }.sorted().suffix(count)
            }
            let kept = [Array(taken.suffix(2)), newest(5, in: .day), newest(4, in: .weekOfYear), newest(6, in: .month)]
            try #require(Set(present) == Set(kept.joined()))
        }
    }

    @Test func aFailedRunRemovesNothingAndTheUsersOwnBackupsStay() throws {
        let tenant = try Tenant(seed: 1, nodes: ["a"])
        let cloud = tenant.cloud
        defer { cloud.close() }
        let own = try cloud.new(.backup, of: tenant.newServer())
        try cloud.addSchedule(["resource": "server", "names": ["server"]])
        try cloud.runSchedule()
        let first = try cloud.restorePoints().map(\.id)
        #expect(first.count == 2)
        cloud.backups.isFull = true
        try cloud.runSchedule()
        #expect(try cloud.restorePoints().map(\.id) == first)
        #expect(try cloud.failedRuns().map(\.problem) == ["The store is full."])
        cloud.backups.isFull = false
        try cloud.runSchedule()
        let last = try cloud.restorePoints().map(\.id)
        #expect(last.count == 2 && Set(last).intersection(first) == [RestorePointID(own)])
        #expect(try cloud.failedRuns().isEmpty)
    }

    @Test func aTagThatMatchesNothingIsAFailure() throws {
        let cloud = try SimulatedCloud(seed: 1, nodes: ["a"])
        defer { cloud.close() }
        try cloud.addSchedule(["resource": "server", "tag": "prodution"])
        for _ in 0..<2 { try cloud.runSchedule() }
        #expect(try cloud.failedRuns().map(\.subjectName) == ["tag prodution"])
    }

    @Test(arguments: ["database", "volume"])
    func otherBackupsArePrunedToo(resource: String) throws {
        let owner = try DatabaseOwner(seed: 1)
        let cloud = owner.cloud
        defer { owner.databases.close() }
        let id = try resource == "volume" ? cloud.new("volume", ["size": 1]) : owner.newInstance()
        let schedule = try cloud.addSchedule(["resource": resource.stored, "names": [id.stored]])
        var seen: Set<BackupID> = []
        for _ in 0..<2 {
            try cloud.send("compute", "POST", "v2.1/os-schedules/\(schedule)/runs")
            cloud.time.run(upTo: .seconds(40))
            let backups = try cloud.readVolumes { try BlockStorage.Backup.all(in: $0) }
            #expect(backups.map(\.status) == [.available])
            seen.formUnion(backups.map(\.id))
        }
        #expect(try seen.count == 2 && cloud.failedRuns().isEmpty)
    }

    @Test func oneScheduleBacksEverythingUpOnceAndMembersCannotDeleteThat() throws {
        let owner = try DatabaseOwner(seed: 1)
        let cloud = owner.cloud
        defer { owner.databases.close() }
        let server = try owner.tenant.newServer(attaching: owner.tenant.newVolume())
        let (detached, primary) = (try owner.tenant.newVolume(), try owner.newPair().primary)
        let context = try #require(cloud.node.run).compute.context
        func unscheduled() throws -> Set<String> {
            Set(try CoverageCheck(context: context).gaps().unscheduled.map(\.id))
        }
        let first = try CoverageCheck(context: context).gaps()
        #expect(Set(first.neverScheduled.map(\.id)) == [server, detached, primary] && first.unscheduled.isEmpty)
        try cloud.addSchedule(["name": "servers", "resource": "server", "all_projects": true])
        #expect(try unscheduled() == [detached, primary])
        let twins = ["a", "b"].map {
            ScheduleSubject(resource: .volume, id: $0, projectID: "gone", name: "spare", createdAt: 0)
        }
        let labels = CoverageCheck(context: context).labels(of: twins)
        #expect(labels == ["spare in project gone (a)", "spare in project gone (b)"])

        try cloud.send("volume", "PUT", "v3/os-quota-sets/project", ["quota_set": ["backups": 0]])
        let schedule = try cloud.addSchedule(["resource": "everything", "all_projects": true])
        #expect(try unscheduled().isEmpty)
        for _ in 0..<2 {
            try cloud.send("compute", "POST", "v2.1/os-schedules/\(schedule)/runs")
            cloud.time.run(upTo: .seconds(60))
        }
        let runs = try cloud.readCompute { try ScheduleRun.all(where: "status <> 'expired'", in: $0) }
        #expect(runs.map(\.plainSubjectID).sorted() == [server, detached, primary].sorted())
        #expect(runs.allSatisfy { $0.status == .succeeded })
        #expect(try cloud.restorePoints().count == 1)
        #expect(try cloud.readVolumes { try BlockStorage.Backup.all(in: $0) }.count == 2)

        let member = Caller.member("member", of: SimulatedCloud.project)
        let volumes = try context.volumes(as: member, "")
        for run in runs {
            let id = try #require(run.productID)
            let refusal = #expect(throws: Fault.self) {
                switch run.key?.resource {
                case .volume?: try volumes.delete(BackupView.self, BackupID(id))
                case .database?: try context.databases(as: member).delete(backup: DatabaseBackupID(id))
                default: try volumes.delete(RestorePointView.self, RestorePointID(id))
                }
            }
            #expect(refusal?.status == 403)
        }

        // Backups in this store are not off-site.
        try cloud.sleep(until: cloud.time.now + 3 * 86_400_000_000)
        let overdue = try CoverageCheck(context: #require(cloud.node.run).compute.context).gaps().overdue
        #expect(Set(overdue.map(\.id)) == [server, detached, primary])
    }
}

extension SimulatedCloud {
    @discardableResult
    fileprivate func addSchedule(_ fields: JSONValue) throws -> String {
        let usual: JSONValue = ["name": "nightly", "kind": "backup", "times": ["02:30"], "keep": ["last": 1]]
        return try create("compute", "v2.1/os-schedules", "schedule", usual.with(fields.members ?? []))
    }

    fileprivate func sleep(until moment: Int64) throws {
        nodes[0].stop()
        time.clear()
        time.run(upTo: .microseconds(moment - time.now))
        try nodes[0].start()
    }

    fileprivate func runSchedule(late delay: Duration = .zero) throws {
        try sleep(until: readCompute { try Schedule.all(in: $0) }[0].nextAt + delay.microseconds)
        time.run(upTo: .seconds(22))
    }

    fileprivate func failedRuns() throws -> [ScheduleRun] {
        try readCompute { try ScheduleRun.all(where: "status = 'failed'", in: $0) }
    }

}
