package import JSON
import PlatformKit

/// The commands on schedules.
package struct ScheduleClient {
    private struct Schedule: Decodable {
        struct Failure: Decodable { let subjectName, failReason: String }

        let name, kind, resource, timeZone, nextRun, status: String
        let names, times, days: [String]
        let tag, target: String?
        let keep: [String: Int]
        let failures: [Failure]

        var row: [String] {
            let subjects = (names + (tag.map { ["tag \($0)"] } ?? [])).joined(separator: ", ")
            let shown = times.count > 4 ? "\(times.count) times from \(times[0])" : times.joined(separator: ",")
            let when = (days.count == 7 ? "" : days.joined(separator: ",") + " ") + "\(shown) \(timeZone)"
            let counts = ["last", "daily", "weekly", "monthly"].compactMap { period in
                keep[period].map { "\($0) \(period)" }
            }
            let takes = "\(resource) \(kind)" + (target.map { " to \($0)" } ?? "")
            return [name, takes, subjects, when, counts.joined(separator: ", "), nextRun, status]
        }

        var problems: [String] { failures.map { "\(name) has failed for \($0.subjectName): \($0.failReason)" } }
    }

    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    package func add(_ fields: JSONValue) throws -> CommandResult {
        let document: JSONValue = try session.send(.compute, "POST", "/os-schedules", ["schedule": fields]).decoded(
            "schedule")
        let schedule: Schedule = try document.decoded()
        return CommandResult(document, "Added schedule \(schedule.name). Its first run is at \(schedule.nextRun).")
    }

    package func list() throws -> CommandResult {
        let documents: [JSONValue] = try session.list(.compute, "/os-schedules", "schedules")
        let schedules: [Schedule] = try documents.map { try $0.decoded() }
        let headings = ["NAME", "TAKES", "OF", "AT", "KEEPS", "NEXT RUN", "STATUS"]
        return CommandResult(
            .array(documents), table: [headings] + schedules.map(\.row), notes: schedules.flatMap(\.problems))
    }

    /// Returns when the run has ended.
    package func run(_ name: String) throws -> CommandResult {
        let path = "/os-schedules/\(try id(name))"
        try session.send(.compute, "POST", path + "/runs")
        return try session.wait {
            let document: JSONValue = try session.send(.compute, "GET", path).decoded("schedule")
            let schedule: Schedule = try document.decoded()
            guard schedule.status != "running" else { return nil }
            guard schedule.failures.isEmpty else { throw LaunchError(schedule.problems.joined(separator: " ")) }
            return CommandResult(document, "Schedule \(schedule.name) has run.")
        }
    }

    package func remove(_ name: String) throws -> CommandResult {
        let id = try id(name)
        try session.send(.compute, "DELETE", "/os-schedules/\(id)")
        return CommandResult(["id": id.stored], "Removed schedule \(name). Its snapshots and backups stay.")
    }

    private func id(_ name: String) throws -> String {
        try CloudSession.choose(name, among: session.list(.compute, "/os-schedules", "schedules"), "schedule")
    }
}
