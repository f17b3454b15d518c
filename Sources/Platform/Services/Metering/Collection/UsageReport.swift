import Encoding
import NIOCore
import PlatformKit
import SQL
import ServiceAPI

/// The period, the projects and the format of a report.
struct UsageQuery: Query {
    enum Format: String, FieldChoice { case json, csv }

    static let unknownMembers: UnknownMembers? = .refused
    var start, stop: GivenTime?
    var projectID: String?
    var allProjects = false
    var format = Format.json
}

/// What projects have used in a period.
struct UsageView: Document {
    /// How much of one item a project has used.
    struct Line: Document {
        var projectID = ""
        /// `nil` for a project that has been deleted.
        var projectName: String?
        var item = ""
        var variant = ""
        var amount = 0.0
        var unit = ""
    }

    var start = Moment.blank
    var stop = Moment.blank
    var usage: [Line] = []
}

/// The period of the totals.
struct UsageTotalsQuery: Query {
    static let unknownMembers: UnknownMembers? = .refused
    var start, stop: GivenTime?
}

/// What each project has used in a period besides servers.
struct UsageTotalsView: Document {
    /// One project's sums.
    struct Totals: Document {
        var projectID = ""
        var projectName: String?
        var databaseHours = 0.0
        @Field("volume_gib_hours") var volumes = 0.0
        @Field("backup_gib_hours") var backups = 0.0
        @Field("object_gib_hours") var objects = 0.0

        fileprivate mutating func add(_ line: UsageView.Line) {
            switch line.item {
            case "database": databaseHours += line.amount
            case "volume", "database_volume": volumes += line.amount
            case "backup", "server_backup", "database_backup", "database_archive": backups += line.amount
            case "objects": objects += line.amount
            default: break
            }
        }
    }

    var projects: [Totals] = []
}

/// A project, as the identity service shows it.
private struct NamedProject: Document {
    static let envelope: Envelope = "project"

    var name = ""
}

/// Reports usage as JSON or CSV.
struct UsageReport: Sendable {
    private typealias Line = UsageView.Line

    private static let columns = [
        "project_id", "item", "variant", "amount", "unit", "start", "stop", "variant_id", "project_name",
    ]

    let database: Database
    let service: @Sendable (_ name: String) -> LocalService?
    let world: World

    var routes: [Route] {
        [
            Route(.get, "/v1/usage", .reader("metric:get_usage"), run: report),
            Route(.get, "/v1/usage/projects", .reader("metric:get_usage"), run: totals),
        ]
    }

    /// Adds bytes or requests to the hour of `time`.
    static func add(
        _ amount: Int, _ item: String, _ variant: String, project: String, at time: Int, in rows: SQLConnection
    )
        throws
    {
        guard amount > 0 else { return }
        let project = DatabaseProject.owner(of: project) ?? project
        try rows.run(
            """
            INSERT INTO tally VALUES (?, ?, ?, ?, ?) ON CONFLICT (project_id, starts_at, item, variant)
            DO UPDATE SET amount = tally.amount + excluded.amount
            """, [.text(project), .int(Period.floor(time, to: 3600)), .text(item), .text(variant), .int(amount)])
    }

    private func report(_ call: Call, _ query: UsageQuery) throws
        -> EitherResponse<UsageView, FullResponse<Reply.Stream>>
    {
        let (start, stop) = try period(from: query.start, to: query.stop)
        let project = query.allProjects ? nil : query.projectID ?? call.rights.project
        guard call.rights.readsAll || project == call.rights.project else {
            throw Fault.forbidden("metric:get_usage:all_projects")
        }
        let lines = try lines(of: project, from: start, to: stop)
        let view = UsageView(start: Moment(time: start), stop: Moment(time: stop), usage: lines)
        guard query.format == .csv else { return .first(view) }
        let bytes = ByteBuffer(string: try csv(view))
        let stream = Reply.Stream(length: Int64(bytes.readableBytes)) { try $0(bytes) }
        return .second(FullResponse(stream, headers: [("Content-Type", "text/csv; charset=utf-8")]))
    }

    private func totals(_ call: Call, _ query: UsageTotalsQuery) throws -> UsageTotalsView {
        guard call.rights.readsAll else { throw Fault.forbidden("metric:get_usage:all_projects") }
        let (start, stop) = try period(from: query.start, to: query.stop)
        var view = UsageTotalsView()
        for line in try lines(of: nil, from: start, to: stop) {
            if view.projects.last?.projectID != line.projectID {
                view.projects.append(UsageTotalsView.Totals(projectID: line.projectID, projectName: line.projectName))
            }
            view.projects[view.projects.count - 1].add(line)
        }
        return view
    }

    /// By default, the current month until now.
    private func period(from first: GivenTime?, to last: GivenTime?) throws -> (start: Int, stop: Int) {
        let now = world.time
        let start = try first?.resolved(now: now) ?? Period.calendar(.month).range(containing: now).lowerBound
        let stop = try last?.resolved(now: now) ?? now
        guard start <= stop else { throw Fault.input("start is after stop") }
        return (start, stop)
    }

    /// The database adds up the spans and hours, so that only the lines of the report are in memory.
    private func lines(of project: String?, from start: Int, to end: Int) throws -> [Line] {
        let stop = max(start, min(end, world.time))
        let scope = project == nil ? "" : "AND project_id = ?3"
        let values: [SQLValue] = [.int(start), .int(stop)] + (project.map { [SQLValue.text($0)] } ?? [])
        let seconds = """
            iif(ended_at < ?2, ended_at, ?2) / \(Int.second) - iif(started_at > ?1, started_at, ?1) / \(Int.second)
            """
        // Bytes times seconds can exceed 64 bits, and rows have no other type for a floating-point number than text.
        func totals(_ amount: String, from source: String, in rows: SQLConnection) throws -> [SQLRow] {
            try rows.rows(
                """
                SELECT project_id, item, variant, CAST(sum(\(amount)) AS TEXT) AS total FROM \(source) \(scope)
                GROUP BY project_id, item, variant LIMIT \(Limits.reportLines + 1)
                """, values)
        }
        let found = try database.read { rows in
            try totals(
                "(\(seconds)) * CAST(quantity AS FLOAT)",
                from: "usage_span WHERE started_at < ?2 AND (ended_at IS NULL OR ended_at > ?1)", in: rows)
                + totals("amount", from: "tally WHERE starts_at >= ?1 AND starts_at < ?2", in: rows)
        }
        guard found.count <= Limits.reportLines else {
            throw Fault.invalid("The report has more than \(Limits.reportLines) lines. Narrow it with project_id.")
        }
        let keyed = found.map { row in
            (
                key: ["project_id", "item", "variant"].compactMap(row.text),
                total: row.text("total").flatMap(Double.init)
            )
        }
        var lines: [Line] = []
        for (key, total) in keyed.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
            guard let total, total > 0 else { continue }
            let (unit, size) = Self.unit(of: key[1])
            let name = try lines.last?.projectID == key[0] ? lines.last?.projectName : name(ofProject: key[0])
            lines.append(
                Line(
                    projectID: key[0], projectName: name, item: key[1], variant: key[2], amount: total / size,
                    unit: unit))
        }
        return lines
    }

    private func name(ofProject id: String) throws -> String? {
        try service("identity")?.readIfPresent(NamedProject.self, ["v3", "projects", id], world)?.name
    }

    /// The unit of an item, and how much of a total makes one.
    private static func unit(of item: String) -> (name: String, size: Double) {
        switch item {
        case "server", "floating_ip", "database": ("hours", 3600)
        case "objects", "image", "database_archive": ("GiB-hours", 3600 * 0x1p30)
        case "object_requests": ("requests", 1)
        case "traffic", "object_traffic": ("bytes", 1)
        default: ("GiB-hours", 3600)
        }
    }

    // MARK: CSV

    /// It begins with a byte order mark, without which Excel does not read UTF-8.
    private func csv(_ view: UsageView) throws -> String {
        let names = try view.usage.contains { $0.item == "volume" } ? volumeTypeNames() : [:]
        let start = view.start.text(.shortestWithOffset)
        let stop = view.stop.text(.shortestWithOffset)
        let rows = view.usage.map { line -> [String] in
            let name = line.item == "volume" ? names[line.variant] ?? line.variant : line.variant
            return [line.projectID, line.item, name].map(CSV.spreadsheetCell) + [
                Self.withoutExponent(String(line.amount))
            ]
                + [line.unit, start, stop, line.variant, line.projectName ?? ""].map(CSV.spreadsheetCell)
        }
        return "\u{FEFF}" + ([Self.columns] + rows).map { $0.joined(separator: ",") + "\r\n" }.joined()
    }

    private func volumeTypeNames() throws -> [String: String] {
        let query = [("is_public", "None"), ("limit", "\(Limits.page)")]
        let types = try service("volume")?.read([VolumeTypeView].self, ["v3", "types"], query: query, world)
        return Dictionary((types ?? []).map { ($0.id.text, $0.name) }) { first, _ in first }
    }

    /// Turns a positive number such as `2.5e-07` into `0.00000025`.
    private static func withoutExponent(_ number: String) -> String {
        let parts = number.split(separator: "e")
        guard parts.count == 2, let exponent = Int(parts[1]) else { return number }
        let digits = String(parts[0].filter { $0 != "." })
        let point = parts[0].prefix { $0 != "." }.count + exponent
        if point <= 0 { return "0." + String(repeating: "0", count: -point) + digits }
        if point >= digits.count { return digits + String(repeating: "0", count: point - digits.count) }
        return "\(digits.prefix(point)).\(digits.dropFirst(point))"
    }
}
