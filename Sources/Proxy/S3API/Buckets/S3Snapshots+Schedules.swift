import Access
import Faults
import HTTPServer
import JSON
import Proxy
import S3Protocol
import StorageWire
import Timetables

/// Our subresource `?snapshot-schedules`.
extension S3Snapshots {
    private static let maxCount = 1000
    private static let settings: [StaticString] = [
        "times", "days", "time-zone", "keep-last", "keep-daily", "keep-weekly", "keep-monthly", "lock-days", "paused",
    ]

    static func listSchedules(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let all = try await permit.readHead().schedules()
        return request.response(json: ["schedules": .array(all.map { view($0, permit) })])
    }

    static func createSchedule(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        try refuseUnknown(request.s3.parameters, known: ["snapshot-schedules", "name"] + settings)
        let now = permit.scheduleTime
        let blank = SnapshotSchedule(
            id: "\(now.ticks)", name: try requiredName(in: request), timetable: try timetable(request, over: nil),
            keep: RetentionRule())
        let schedule = try changed(blank, by: request, isPaused: false, at: now.seconds)
        try await translatingErrors {
            try await permit.changeSchedules(naming: schedule.name, locks: schedule.lockDays != nil) { all in
                if !all.contains(where: { $0.id == schedule.id }) { all.append(schedule) }
            }
        }
        return request.response(json: view(schedule, permit))
    }

    /// With `run=true` it runs the schedule instead.
    static func changeSchedule(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let runs = try flag("run", in: request.s3.parameters)
        try refuseUnknown(
            request.s3.parameters, known: ["snapshot-schedules", "name", "run"] + (runs ? [] : ["rename"] + settings))
        let old = try await findSchedule(request, permit)
        if runs {
            let snapshot = try await translatingErrors { try await permit.run(old) }
            return request.response(json: view(snapshot, permit, schedules: [old]))
        }
        let now = permit.scheduleTime.seconds
        // Invalid input is refused here, with its own error.
        var new = try changed(old, by: request, isPaused: old.nextRun == nil, at: now)
        try await translatingErrors {
            try await permit.changeSchedules(naming: old.name, locks: new.lockDays != nil) { all in
                guard let index = all.firstIndex(where: { $0.id == old.id }) else {
                    throw BucketSnapshots.missingSchedule
                }
                new = try changed(all[index], by: request, isPaused: all[index].nextRun == nil, at: now)
                all[index] = new
            }
        }
        return request.response(json: view(new, permit))
    }

    static func deleteSchedule(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let old = try await findSchedule(request, permit)
        try await translatingErrors {
            try await permit.changeSchedules(naming: old.name, locks: false) { $0.removeAll { $0.id == old.id } }
        }
        return request.response(.noContent)
    }

    private static func findSchedule(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> SnapshotSchedule {
        let name = try requiredName(in: request)
        return try await translatingErrors {
            let all = try await permit.readHead().schedules()
            guard let schedule = all.first(where: { $0.name == name }) else { throw BucketSnapshots.missingSchedule }
            return schedule
        }
    }

    /// What the request leaves out stays.
    private static func changed(_ old: SnapshotSchedule, by request: ProxyRequest, isPaused: Bool, at now: Int64)
        throws(S3Error) -> SnapshotSchedule
    {
        var new = old
        new.name = parameter("rename", of: request) ?? old.name
        new.timetable = try timetable(request, over: old.timetable)
        new.keep.last = try count("keep-last", request, over: old.keep.last)
        new.keep.daily = try count("keep-daily", request, over: old.keep.daily)
        new.keep.weekly = try count("keep-weekly", request, over: old.keep.weekly)
        new.keep.monthly = try count("keep-monthly", request, over: old.keep.monthly)
        new.lockDays = try count("lock-days", request, over: old.lockDays)
        guard new.keep != RetentionRule() else {
            throw S3Error(.invalidArgument, "Give at least one of keep-last, keep-daily, keep-weekly and keep-monthly.")
        }
        let parameters = request.s3.parameters
        if parameters.contains("paused") ? try flag("paused", in: parameters) : isPaused {
            new.nextRun = nil
        } else if old.nextRun == nil || new.timetable != old.timetable {
            new.nextRun = new.timetable.next(after: now)
        }
        return new
    }

    private static func timetable(_ request: ProxyRequest, over old: Timetable?) throws(S3Error) -> Timetable {
        func words(_ name: StaticString) -> [String]? {
            parameter(name, of: request)?.split { $0 == "," || $0 == " " }.map(String.init)
        }
        do throws(Fault) {
            return try Timetable(
                times: words("times") ?? old?.times ?? [], days: words("days") ?? old?.days.map(\.rawValue) ?? [],
                zone: parameter("time-zone", of: request) ?? old?.zone ?? "UTC")
        } catch {
            throw S3Error(.invalidArgument, error.message)
        }
    }

    /// 0 means none.
    private static func count(_ name: StaticString, _ request: ProxyRequest, over old: Int?) throws(S3Error) -> Int? {
        guard let text = parameter(name, of: request) else { return old }
        guard let count = Int(text), 0...maxCount ~= count else {
            throw S3Error(.invalidArgument, "\(name) must be from 0 to \(maxCount).")
        }
        return count == 0 ? nil : count
    }

    private static func view(_ schedule: SnapshotSchedule, _ permit: BucketPermit) -> JSONValue {
        JSONValue(fields: [
            "name": schedule.name, "bucket": text(permit.name), "times": schedule.timetable.times,
            "days": schedule.timetable.days, "timeZone": schedule.timetable.zone,
            "keep": ValueEncoder.encode(schedule.keep, omittingNil: true),
            "lockDays": schedule.lockDays, "nextRun": schedule.nextRun.map { text(SwiftTimestamp.s3(seconds: $0)) },
            "status": schedule.nextRun == nil ? "paused" : schedule.problem == nil ? "active" : "failed",
            "problem": schedule.problem,
        ])
    }
}
