import JSON
import NIOCore
import PlatformKit
import SQL
import ServiceAPI

/// What projects have used in a period, as JSON or CSV.
struct UsageReport: Sendable {
    /// How much of one item a project has used.
    private struct Line {
        let projectID, item, variant: String
        let amount: Double
        let unit: String

        var view: JSONValue {
            [
                "project_id": .string(projectID), "item": .string(item), "variant": .string(variant),
                "amount": .number(amount), "unit": .string(unit),
            ]
        }
    }

    private static let columns = ["project_id", "item", "variant", "amount", "unit", "start", "stop", "variant_id"]

    let database: Database
    let service: @Sendable (_ name: String) -> LocalService?
    let world: World

    var routes: [Route] { [Route("GET", "/v1/usage", .reader("metric:get_usage"), report)] }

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
            """, [.text(project), .int(Time.floor(time, to: 3600)), .text(item), .text(variant), .int(amount)])
    }

    private func report(_ call: Call) throws -> Reply {
        let options = JSONValue.object(call.query.map { JSONMember($0.name, .string($0.value)) })
        try options.allow(["start", "stop", "project_id", "all_projects", "format"])
        let isCSV = try options.choice("format", ["json", "csv"]) == "csv"
        let now = world.time
        let start = try call.time("start", now: now) ?? Period.calendar(.month).range(containing: now).lowerBound
        let stop = try call.time("stop", now: now) ?? now
        guard start <= stop else { throw Fault.input("start is after stop") }
        let project =
            try options.flag("all_projects", or: false) ? nil : call.query("project_id") ?? call.rights.project
        guard call.rights.readsAll || project == call.rights.project else {
            throw Fault.forbidden("metric:get_usage:all_projects")
        }
        let lines = try lines(of: project, from: start, to: max(start, min(stop, now)))
        let period: JSONValue = ["start": Time.view(start), "stop": Time.view(stop)]
        guard isCSV else { return Reply(200, period.merging(["usage": .array(lines.map(\.view))])) }
        let bytes = ByteBuffer(string: try csv(lines, from: start, to: stop))
        var reply = Reply(200, headers: [("Content-Type", "text/csv; charset=utf-8")])
        reply.stream = Reply.Stream(length: Int64(bytes.readableBytes)) { try $0(bytes) }
        return reply
    }

    /// The database adds up the spans and hours, so that only the lines of the report are in memory.
    private func lines(of project: String?, from start: Int, to stop: Int) throws -> [Line] {
        let scope = project == nil ? "" : "AND project_id = ?3"
        let values: [SQLValue] = [.int(start), .int(stop)] + (project.map { [SQLValue.text($0)] } ?? [])
        let seconds = """
            iif(ended_at < ?2, ended_at, ?2) / \(Time.second) - iif(started_at > ?1, started_at, ?1) / \(Time.second)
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
            lines.append(Line(projectID: key[0], item: key[1], variant: key[2], amount: total / size, unit: unit))
        }
        return lines
    }

    /// The unit of an item, and how much of a total makes one.
    private static func unit(of item: String) -> (name: String, size: Double) {
        switch item {
        case "server", "floating_ip", "database": ("hours", 3600)
        case "objects", "image": ("GiB-hours", 3600 * 0x1p30)
        case "object_requests": ("requests", 1)
        case "traffic", "object_traffic": ("bytes", 1)
        default: ("GiB-hours", 3600)
        }
    }

    // MARK: CSV

    /// It begins with a byte order mark, without which Excel does not read UTF-8.
    private func csv(_ lines: [Line], from start: Int, to stop: Int) throws -> String {
        let names = try lines.contains { $0.item == "volume" } ? volumeTypeNames() : [:]
        let rows = lines.map { line -> [String] in
            let name = line.item == "volume" ? names[line.variant] ?? line.variant : line.variant
            let values: [JSONValue] = [
                .string(line.projectID), .string(line.item), .string(name), .number(line.amount), .string(line.unit),
                Time.view(start), Time.view(stop), .string(line.variant),
            ]
            return values.map(Self.cell)
        }
        return "\u{FEFF}" + ([Self.columns] + rows).map { $0.joined(separator: ",") + "\r\n" }.joined()
    }

    private func volumeTypeNames() throws -> [String: String] {
        let query = [("is_public", "None"), ("limit", "\(Limits.page)")]
        let types = try service("volume")?.read(VolumeTypePage.self, ["v3", "types"], query: query, world).volumeTypes
        return Dictionary((types ?? []).map { ($0.id, $0.name) }) { first, _ in first }
    }

    /// Quotes a string, and keeps spreadsheets from taking it for a formula.
    private static func cell(_ value: JSONValue) -> String {
        guard let text = value.string else { return withoutExponent(value.text) }
        let quote = UInt8(ascii: "\"")
        let isFormula = text.utf8.first { $0 != UInt8(ascii: " ") }.map { "=+-@\t\r\n".utf8.contains($0) } ?? false
        let escaped: [UInt8] = text.utf8.flatMap { $0 == quote ? [quote, quote] : [$0] }
        return (isFormula ? "\"'" : "\"") + String(decoding: escaped, as: UTF8.self) + "\""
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
