import JSON
import NIOCore
import PlatformClients
import PlatformKit
import SQL

/// A period in which a project had a resource of one size.
struct UsageSpan: Record {
    static let table = "usage_span"
    /// Users choose the ids of images, which must not take the place of anything else.
    static let imagePrefix = "image/"

    let id, resourceID, projectID, item, variant: String
    /// Bytes for objects and images, GiB for other storage, and otherwise 1.
    let quantity: Int
    var startedAt: Int
    var endedAt: Int?

    /// Applies what a notification says about its resource.
    static func record(_ event: Notification, in rows: SQLConnection) throws {
        guard var resourceID = event.resourceKey else { return }
        let subject = event.subject
        // The servers, volumes and backups behind databases are counted as those databases, for their owner.
        let owner = DatabaseProject.owner(of: event.project)
        guard owner == nil || event.kind == "floatingip" else { return }
        func apply(_ id: String, _ item: String, _ variant: String, _ quantity: Int, isCounted: Bool) throws {
            // Other systems' events can overtake each other, and a late one must not reopen what has ended.
            let later = "resource_id = ? AND coalesce(ended_at, started_at) > ?"
            if event.isExternal, !event.isDeletion,
                try count(where: later, [.text(id), .int(event.time)], in: rows) > 0
            {
                return
            }
            let span = UsageSpan(
                id: UUIDText.make(), resourceID: id, projectID: owner ?? event.project, item: item, variant: variant,
                quantity: quantity, startedAt: event.time)
            // A server's local disks count with the server, for its owner.
            let isBilled = quantity > 0 && event.project != VolumeClient.serverDiskProject
            try span.replaceOpen(isCounted: isCounted && isBilled && !event.isDeletion, in: rows)
            if event.isExternal, event.isDeletion {
                // An empty span records the end of a resource whose start has not arrived yet.
                var end = span
                end.endedAt = end.startedAt
                try end.insert(in: rows)
            }
        }
        var (item, variant, quantity) = (event.kind, "", 1)
        var isCounted = !["creating", "downloading", "error"].contains(subject.field("status").plainText)
        switch event.kind {
        case "compute":
            (item, variant) = ("server", subject.field("instance_type").plainText)
            let isLaunched = subject["launched_at"]?.string?.isEmpty == false
            isCounted = isLaunched && subject["state"]?.string != "shelved_offloaded"
            let size = (subject["local_disk_gb"] ?? subject["disk_gb"])?.integer ?? 0
            try apply("disks/\(resourceID)", "server_disk", "", size, isCounted: isLaunched)
        case "image":
            resourceID = (event.isExternal ? "external/" : "") + imagePrefix + resourceID
            (quantity, isCounted) = (storedBytes(ofImage: subject), true)
        case "volume": (variant, quantity) = (subject["volume_type"]?.string ?? "", subject["size"]?.integer ?? 0)
        case "snapshot": quantity = subject["volume_size"]?.integer ?? 0
        case "backup": quantity = subject["size"]?.integer ?? 0
        case "floatingip": (item, isCounted) = ("floating_ip", true)
        case "trove" where event.type.hasPrefix("trove.backup."):
            (item, quantity) = ("database_backup", subject["size"]?.integer ?? 0)
        case "trove":
            (item, variant) = ("database", subject.field("instance_type").plainText)
            try apply(
                "\(resourceID)/volume", "database_volume", "", subject["volume_size"]?.integer ?? 0, isCounted: true)
        default: return
        }
        try apply(resourceID, item, variant, quantity, isCounted: isCounted)
    }

    static func storedBytes(ofImage image: JSONValue) -> Int {
        ["active", "deactivated"].contains(image.field("status").plainText) ? image["size"]?.integer ?? 0 : 0
    }

    /// Ends the resource's open span unless it counts the same, and starts this one if `isCounted`.
    func replaceOpen(isCounted: Bool, in rows: SQLConnection) throws {
        var next = self
        if var open = try Self.all(where: "resource_id = ? AND ended_at IS NULL", [.text(resourceID)], in: rows).first {
            if isCounted, (open.projectID, open.variant, open.quantity) == (projectID, variant, quantity) { return }
            next.startedAt = max(startedAt, open.startedAt)
            open.endedAt = next.startedAt
            try open.update(in: rows)
        }
        if isCounted { try next.insert(in: rows) }
    }
}

/// What projects have used in a period, as JSON or CSV.
struct UsageReport: Sendable {
    private static let columns = ["project_id", "item", "variant", "amount", "unit"]

    let database: Database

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
        let now = Time.now
        let firstOfMonth = JSONValue.string(String(Time.view(now).plainText.prefix(8)) + "01")
        let (start, stop) = (try call.time("start") ?? Time.parse(firstOfMonth), try call.time("stop") ?? now)
        guard start <= stop else { throw Fault.input("start is after stop") }
        let project =
            try options.flag("all_projects", or: false) ? nil : call.query("project_id") ?? call.rights.project
        guard call.rights.readsAll || project == call.rights.project else {
            throw Fault.forbidden("metric:get_usage:all_projects")
        }
        let lines = try lines(of: project, from: start, to: max(start, min(stop, now)))
        guard try options.choice("format", ["json", "csv"]) == "csv" else {
            return Reply(200, ["start": Time.view(start), "stop": Time.view(stop), "usage": .array(lines)])
        }
        let table = [Self.columns] + lines.map { line in Self.columns.map { cell(line.field($0)) } }
        let bytes = ByteBuffer(string: table.map { $0.joined(separator: ",") + "\r\n" }.joined())
        var reply = Reply(200, headers: [("Content-Type", "text/csv; charset=utf-8")])
        reply.stream = Reply.Stream(length: Int64(bytes.readableBytes)) { try $0(bytes) }
        return reply
    }

    private func lines(of project: String?, from start: Int, to stop: Int) throws -> [JSONValue] {
        let scope = project == nil ? "" : " AND project_id = ?"
        let values: [SQLValue] = [.int(stop), .int(start)] + (project.map { [SQLValue.text($0)] } ?? [])
        let (spans, tallies) = try database.read { rows in
            (
                try UsageSpan.all(
                    where: "started_at < ? AND (ended_at IS NULL OR ended_at > ?)" + scope, values, in: rows),
                try rows.rows("SELECT * FROM tally WHERE starts_at < ? AND starts_at >= ?" + scope, values)
            )
        }
        // Seconds are summed, and become hours only at the end.
        var totals: [[String]: Double] = [:]
        for span in spans {
            let seconds = min(stop, span.endedAt ?? stop) / Time.second - max(start, span.startedAt) / Time.second
            let unit = ["server", "floating_ip", "database"].contains(span.item) ? "hours" : "GiB-hours"
            let isInBytes = ["objects", "image"].contains(span.item)
            totals[[span.projectID, span.item, span.variant, unit], default: 0] +=
                Double(seconds) * Double(span.quantity) / (isInBytes ? 0x1p30 : 1)
        }
        for row in tallies {
            let key = ["project_id", "item", "variant"].map { row.text($0) ?? "" }
            totals[key + [key[1] == "object_requests" ? "requests" : "bytes"], default: 0] += Double(row.int("amount"))
        }
        return totals.filter { $0.value > 0 }.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { key, total in
            [
                "project_id": .string(key[0]), "item": .string(key[1]), "variant": .string(key[2]),
                "amount": .number(key[3].hasSuffix("hours") ? total / 3600 : total), "unit": .string(key[3]),
            ]
        }
    }

    /// Quotes a string, and keeps spreadsheets from taking it for a formula.
    private func cell(_ value: JSONValue) -> String {
        guard let text = value.string else { return value.text }
        let quote = UInt8(ascii: "\"")
        let isFormula = text.utf8.first.map { "=+-@\t\r\n".utf8.contains($0) } ?? false
        let escaped: [UInt8] = text.utf8.flatMap { $0 == quote ? [quote, quote] : [$0] }
        return (isFormula ? "\"'" : "\"") + String(decoding: escaped, as: UTF8.self) + "\""
    }
}
