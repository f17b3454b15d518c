import JSON
import PlatformKit
import SQL

/// Aodh's API.
struct AlarmHandlers: Sendable {
    private static let alarmFields = [
        "alarm_id", "name", "description", "type", "enabled", "severity", "state", "state_reason", "repeat_actions",
        "user_id", "project_id", "timestamp", "state_timestamp",
    ]
    private static let changeFields = [
        "event_id", "alarm_id", "type", "detail", "user_id", "project_id", "on_behalf_of", "timestamp", "severity",
    ]
    private static let aliases = ["project": "project_id", "user": "user_id"]

    let database: Database
    let actions: Actions

    var routes: [Route] {
        let (read, write) = (Rule.reader("telemetry:get_alarms"), Rule.member("telemetry:change_alarm"))
        return [
            Route("GET", "/v2/alarms", read, list), Route("POST", "/v2/alarms", write, create),
            Route("GET", "/v2/alarms/{id}", read) { call in
                Reply(200, try database.read { try find(call, in: $0) }.document)
            },
            Route("PUT", "/v2/alarms/{id}", write, replace), Route("DELETE", "/v2/alarms/{id}", write, delete),
            Route("GET", "/v2/alarms/{id}/state", read) { call in
                Reply(200, .string(try database.read { try find(call, in: $0) }.state))
            },
            Route("PUT", "/v2/alarms/{id}/state", write, setState),
            Route("GET", "/v2/alarms/{id}/history", read, history),
            Route("POST", "/v2/query/alarms", read) { try search($0, isHistory: false) },
            Route("POST", "/v2/query/alarms/history", read) { try search($0, isHistory: true) },
        ]
    }

    private func find(_ call: Call, in rows: SQLConnection) throws -> Alarm {
        guard let alarm = try Alarm.find(call["id"], in: rows),
            call.rights.readsAll || alarm.projectID == call.rights.project
        else { throw Fault(404, "Alarm \(call["id"].prefix(100)) not found") }
        return alarm
    }

    private func create(_ call: Call) throws -> Reply {
        let alarm = try AlarmRequest.parse(call, replacing: nil, actions: actions)
        try database.write { rows in
            try AlarmRequest.checkReferences(alarm, in: rows)
            guard try Alarm.count(where: "project_id = ?", [.text(alarm.projectID)], in: rows) < Limits.alarmsPerProject
            else { throw Fault(403, "A project has at most \(Limits.alarmsPerProject) alarms") }
            try alarm.insert(in: rows)
            try alarm.log("creation", alarm.document, by: call.rights, in: rows)
        }
        return call.created(alarm.document, at: "v2", "alarms", alarm.id)
    }

    private func replace(_ call: Call) throws -> Reply {
        let alarm = try AlarmRequest.parse(call, replacing: database.read { try find(call, in: $0) }, actions: actions)
        try database.write { rows in
            let old = try find(call, in: rows).document
            try AlarmRequest.checkReferences(alarm, in: rows)
            try alarm.update(in: rows)
            let changed = (alarm.document.without(["timestamp"]).members ?? []).filter {
                old.field($0.name) != $0.value
            }
            if !changed.isEmpty { try alarm.log("rule change", .object(changed), by: call.rights, in: rows) }
        }
        return Reply(200, alarm.document)
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write { rows in
            let alarm = try find(call, in: rows)
            try alarm.delete(in: rows)
            try alarm.log("deletion", alarm.document, by: call.rights, in: rows)
        }
        return .done
    }

    private func setState(_ call: Call) throws -> Reply {
        guard let state = call.body.string, Alarm.states.contains(state) else {
            throw Fault.input("the state must be one of: \(Alarm.states.joined(separator: ", "))")
        }
        try database.write { rows in
            var alarm = try find(call, in: rows)
            try alarm.enter(state, reason: "Manually set via API", data: .null, by: call.rights, in: rows)
        }
        return Reply(200, call.body)
    }

    // MARK: Lists

    private func alarms(_ call: Call, all: Bool) throws -> [JSONValue] {
        guard !all || call.rights.readsAll else { throw Fault.forbidden("telemetry:get_alarms:all_projects") }
        return try database.read { rows in
            try all ? Alarm.all(in: rows) : Alarm.all(where: "project_id = ?", [.text(call.rights.project)], in: rows)
        }.map(\.document)
    }

    /// The triples of `q.field`, `q.op` and `q.value`.
    private func conditions(_ call: Call) throws -> [(field: String, op: String, value: String)] {
        let (fields, operators, values) = (call.values("q.field"), call.values("q.op"), call.values("q.value"))
        guard fields.count == values.count, operators.isEmpty || operators.count == fields.count else {
            throw Fault.input("q.field, q.op and q.value must come in triples")
        }
        return fields.indices.map {
            (
                Self.aliases[fields[$0]] ?? fields[$0],
                operators.isEmpty || operators[$0].isEmpty ? "eq" : operators[$0], values[$0]
            )
        }
    }

    private func matcher(_ call: Call, fields: [String]) throws -> (JSONValue) -> Bool {
        let filters = try conditions(call).filter { $0.field != "all_projects" }.map {
            try Filter(.object([JSONMember($0.op, .object([JSONMember($0.field, .string($0.value))]))]), fields: fields)
        }
        return { document in filters.allSatisfy { $0.matches(document) } }
    }

    private func list(_ call: Call) throws -> Reply {
        var all = call.isWanted("all_projects")
        for (field, op, value) in try conditions(call) {
            guard field != "timestamp", field != "project_id" || op == "eq" else {
                throw Fault.input("alarms cannot be listed by timestamp, and by project_id only with eq")
            }
            if field == "all_projects", ValueDecoder.boolean(value) == true { all = true }
            guard field == "project_id", value != call.rights.project else { continue }
            // Aodh has 401 for this, and 403 for all_projects.
            guard call.rights.readsAll else {
                throw Fault(401, "Not authorized to access project \(value.prefix(100))")
            }
            all = true
        }
        for term in call.values("sort") where !Self.alarmFields.contains(String(term.prefix { $0 != ":" })) {
            throw Fault.invalid("Invalid pagination: cannot sort by \(term.prefix(100))")
        }
        let found = try alarms(call, all: all).filter(matcher(call, fields: Self.alarmFields))
        return try Listing(key: "alarm_id", order: ["timestamp:desc"]).page(found, call)
    }

    private func history(_ call: Call) throws -> Reply {
        let history = AlarmHistory(database: database, rights: call.rights, alarmID: call["id"])
        if try history.isEmpty() { _ = try database.read { try find(call, in: $0) } }
        let found = try history.page(
            order: call.values("sort"), marker: call.query("marker"), limit: call.query("limit").flatMap { Int($0) },
            where: matcher(call, fields: Self.changeFields))
        return try Listing(key: "event_id", order: ["timestamp:desc"]).page(found, call)
    }

    private func search(_ call: Call, isHistory: Bool) throws -> Reply {
        let body = call.body == .null ? JSONValue.object([]) : call.body
        try body.allow(["filter", "orderby", "limit"])
        func embedded(_ name: String) throws -> JSONValue {
            try JSONValue(embedded: body.optionalString(name, max: Limits.filterBytes) ?? "null")
        }
        let filter = try Filter(embedded("filter"), fields: isHistory ? Self.changeFields : Self.alarmFields)
        let order = try (embedded("orderby").array ?? []).flatMap { try $0.entries() }.map {
            "\($0.name):\($0.value.plainText.lowercased())"
        }
        let limit = min(try body.optionalInteger("limit", in: 1...Int.max) ?? .max, isHistory ? Limits.page : .max)
        let found =
            try isHistory
            ? AlarmHistory(database: database, rights: call.rights).page(
                order: order, limit: limit, where: filter.matches)
            : alarms(call, all: call.rights.readsAll).filter(filter.matches)
        let listing = Listing(key: isHistory ? "event_id" : "alarm_id", order: ["timestamp:desc"])
        return Reply(200, .array(Array(try listing.sorted(found, by: order).prefix(limit))))
    }
}
