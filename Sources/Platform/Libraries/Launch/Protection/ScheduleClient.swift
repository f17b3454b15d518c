import JSON
import PlatformKit
package import ServiceAPI

/// The commands on schedules.
package struct ScheduleClient {
    private let session: CloudSession

    package static let headings = ["NAME", "TAKES", "OF", "AT", "KEEPS", "NEXT RUN", "STATUS"]

    package init(_ session: CloudSession) { self.session = session }

    /// The session's scope says whose it is, or that it is for all projects.
    package func add(_ fields: CreateScheduleRequest) throws -> CommandResult {
        var request = fields
        if session.scope == .all { request.allProjects = true }
        if let project = session.scope.projectID { request.projectID = project }
        let added = try session.submit(.compute, "POST", "/os-schedules", request).view(Received<ScheduleView>.self)
        let view = added.view
        let first = "Added schedule \(view.name)\(try session.mention(view.projectID)). \(view.outlook("first"))"
        let buckets = "It leaves out buckets, which `ringfort site link` or replication copies to another site."
        return CommandResult(added.document, lines: [first] + (view.resource == .everything ? [buckets] : []))
    }

    /// Changes the fields that `change` assigns, given the schedule as it is.
    package func edit(_ name: String, _ change: (inout CreateScheduleRequest, ScheduleView) throws -> Void) throws
        -> CommandResult
    {
        let path = "/os-schedules/\(try id(name))"
        var fields = CreateScheduleRequest()
        try change(&fields, session.get(ScheduleView.self, .compute, path))
        let edited = try session.submit(.compute, "PUT", path, Update(fields)).view(Received<ScheduleView>.self)
        return CommandResult(edited.document, "Changed schedule \(edited.view.name). \(edited.view.outlook("next"))")
    }

    package func list() throws -> CommandResult {
        let received = try all()
        let schedules = received.map(\.view)
        let table = try session.table(
            [Self.headings] + schedules.map(\.row), ownedBy: schedules.map(\.projectID), in: session.scope)
        let owners = schedules.filter(isOperators).map {
            "\($0.name) is the operator's schedule. Only an administrator can change it."
        }
        let notes = owners + schedules.flatMap(\.problems)
        return CommandResult(.array(received.map(\.document)), table: table, notes: notes)
    }

    /// Returns when the run has ended.
    package func run(_ name: String) throws -> CommandResult {
        let path = "/os-schedules/\(try id(name))"
        try session.send(.compute, "POST", path + "/runs")
        return try session.wait {
            let received = try session.get(Received<ScheduleView>.self, .compute, path)
            let schedule = received.view
            guard schedule.status != .running else { return nil }
            guard schedule.failures.isEmpty else { throw LaunchError(schedule.problems.joined(separator: " ")) }
            return CommandResult(received.document, "Schedule \(schedule.name) has run.")
        }
    }

    package func remove(_ name: String) throws -> CommandResult {
        let id = try id(name)
        try session.send(.compute, "DELETE", "/os-schedules/\(id)")
        return CommandResult(["id": id.stored], "Removed schedule \(name). Its snapshots and backups stay.")
    }

    /// A timetable, for a list.
    package static func text(times: [String], days: [String], zone: String) -> String {
        let shown = times.count > 4 ? "\(times.count) times from \(times[0])" : times.joined(separator: ",")
        return (days.count == 7 ? "" : days.joined(separator: ",") + " ") + "\(shown) \(zone)"
    }

    /// Whether the user only sees it.
    private func isOperators(_ schedule: ScheduleView) -> Bool { schedule.allProjects && !session.isAdministrator }

    /// The project's own schedule comes before the operator's of the same name.
    private func id(_ name: String) throws -> ScheduleID {
        let schedules = try all().map(\.view)
        let own = schedules.filter { !isOperators($0) }
        let candidates = own.contains { $0.name == name } ? own : schedules
        return try session.choose(name, among: candidates.map { ($0.id, $0.name, $0.projectID) }, "schedule")
    }

    private func all() throws -> [Received<ScheduleView>] {
        var query = ScheduleQuery()
        if session.scope == .all { query.allProjects = true }
        if let project = session.scope.projectID { query.projectID = project }
        return try session.get([Received<ScheduleView>].self, .compute, "/os-schedules", query)
    }
}

extension RetentionCounts {
    /// Such as `7 daily, 4 weekly`.
    package var text: String {
        let periods = [(last, "last"), (daily, "daily"), (weekly, "weekly"), (monthly, "monthly")]
        return periods.compactMap { count, period in count.map { "\($0) \(period)" } }.joined(separator: ", ")
    }
}

extension ScheduleView {
    fileprivate func outlook(_ ordinal: String) -> String {
        nextRun.map { "Its \(ordinal) run is at \($0.text(.secondsWithZone))." } ?? "It is paused."
    }

    fileprivate var row: [String] {
        let chosen = (names + (tag.map { ["tag \($0)"] } ?? [])).joined(separator: ", ")
        let subjects = allProjects ? "all projects" : all ? "all" : chosen
        let takes =
            (resource == .everything ? "\(kind) of everything" : "\(resource) \(kind)")
            + (target.map { " to \($0)" } ?? "")
        return [
            name, takes, subjects, ScheduleClient.text(times: times, days: days, zone: timeZone), keep.text,
            nextRun?.text(.secondsWithZone) ?? "-",
            status.rawValue,
        ]
    }

    fileprivate var problems: [String] {
        failures.map { "\(name) has failed for \($0.subjectName): \($0.failReason ?? "the reason is unknown")" }
    }
}
