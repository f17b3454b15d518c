import JSON
import PlatformKit
import SQL

/// Aodh's API.
struct AlarmHandlers: Sendable {
    private static let aliases = ["project": "project_id", "user": "user_id"]

    let database: Database
    let actions: Actions
    private var world: World { actions.configuration.world }

    var routes: [Route] {
        let (read, write) = (Rule.reader("telemetry:get_alarms"), Rule.member("telemetry:change_alarm"))
        return [
            Route("GET", "/v2/alarms", read, list), Route("POST", "/v2/alarms", write, create),
            Route("GET", "/v2/alarms/{id}", read) { call in
                Reply(200, try database.read { try find(call, in: $0) }.document)
            },
            Route("PUT", "/v2/alarms/{id}", write, replace), Route("DELETE", "/v2/alarms/{id}", write, delete),
            Route("GET", "/v2/alarms/{id}/state", read) { call in
                Reply(200, .string(try database.read { try find(call, in: $0) }.definition.state))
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

    private func lock(_ call: Call) throws -> String {
        Lock.project(try database.read { try find(call, in: $0).projectID })
    }

    private func create(_ call: Call) throws -> Reply {
        let alarm = try AlarmRequest.parse(call, replacing: nil, actions: actions)
        try database.write(locking: [Lock.project(alarm.projectID)]) { rows in
            try AlarmRequest.checkReferences(alarm, now: world.time, in: rows)
            guard try Alarm.count(where: "project_id = ?", [.text(alarm.projectID)], in: rows) < Limits.alarmsPerProject
            else { throw Fault(403, "A project has at most \(Limits.alarmsPerProject) alarms") }
            try alarm.insert(in: rows)
            try alarm.log("creation", alarm.document, by: call.rights, world, in: rows)
        }
        return call.created(alarm.document, at: "v2", "alarms", alarm.id)
    }

    private func replace(_ call: Call) throws -> Reply {
        let alarm = try AlarmRequest.parse(call, replacing: database.read { try find(call, in: $0) }, actions: actions)
        try database.write(locking: Set([lock(call), Lock.project(alarm.projectID)]).sorted()) { rows in
            let old = try find(call, in: rows).document
            try AlarmRequest.checkReferences(alarm, now: world.time, in: rows)
            try alarm.update(in: rows)
            let changed = (alarm.document.without(["timestamp"]).members ?? []).filter {
                old.field($0.name) != $0.value
            }
            if !changed.isEmpty { try alarm.log("rule change", .object(changed), by: call.rights, world, in: rows) }
        }
        return Reply(200, alarm.document)
    }

    private func delete(_ call: Call) throws -> Reply {
        try database.write(locking: [lock(call)]) { rows in
            let alarm = try find(call, in: rows)
            try alarm.delete(in: rows)
            try alarm.log("deletion", alarm.document, by: call.rights, world, in: rows)
        }
        return .done
    }

    private func setState(_ call: Call) throws -> Reply {
        guard let state = call.body.string, Alarm.states.contains(state) else {
            throw Fault.input("the state must be one of: \(Alarm.states.joined(separator: ", "))")
        }
        try database.write(locking: [lock(call)]) { rows in
            var alarm = try find(call, in: rows)
            try alarm.enter(state, reason: "Manually set via API", data: .null, by: call.rights, world, in: rows)
        }
        return Reply(200, call.body)
    }

    // MARK: Lists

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

    /// A page of what matches the request's conditions.
    private func page(of subject: AlarmSearch.Subject, isOfAllProjects: Bool, _ call: Call) throws -> Reply {
        let terms = try conditions(call).filter { $0.field != "all_projects" }.map {
            JSONValue.object([JSONMember($0.op, .object([JSONMember($0.field, .string($0.value))]))])
        }
        let filter =
            try terms.isEmpty
            ? Filter.everything : Filter(["and": .array(terms)], fields: subject.fields, now: world.time)
        let search = AlarmSearch(subject: subject, project: isOfAllProjects ? nil : call.rights.project, filter: filter)
        let listing = try Listing(call, key: subject.key, fields: subject.fields, order: AlarmSearch.order)
        return try listing.reply(database.read { try search.page(listing, in: $0) }, to: call)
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
        guard !all || call.rights.readsAll else { throw Fault.forbidden("telemetry:get_alarms:all_projects") }
        return try page(of: .alarms, isOfAllProjects: all, call)
    }

    /// The history of a deleted alarm stays readable.
    private func history(_ call: Call) throws -> Reply {
        try database.read { rows in
            let scope = call.rights.readsAll ? .always : Condition("project_id", is: call.rights.project)
            let select = "SELECT 1 FROM alarm_change WHERE \(scope.sql) AND alarm_id = ? LIMIT 1"
            if try rows.row(select, scope.values + [.text(call["id"])]) == nil { _ = try find(call, in: rows) }
        }
        return try page(of: .changes(alarmID: call["id"]), isOfAllProjects: call.rights.readsAll, call)
    }

    private func search(_ call: Call, isHistory: Bool) throws -> Reply {
        let body = call.body == .null ? JSONValue.object([]) : call.body
        try body.allow(["filter", "orderby", "limit"])
        func embedded(_ name: String) throws -> JSONValue {
            try JSONValue(embedded: body.optionalString(name, max: Limits.filterBytes) ?? "null")
        }
        let subject: AlarmSearch.Subject = isHistory ? .changes(alarmID: nil) : .alarms
        let search = AlarmSearch(
            subject: subject, project: call.rights.readsAll ? nil : call.rights.project,
            filter: try Filter(embedded("filter"), fields: subject.fields, now: world.time))
        let order = try (embedded("orderby").array ?? []).flatMap { try $0.entries() }.map {
            "\($0.name):\($0.value.plainText.lowercased())"
        }
        let asked = try body.optionalInteger("limit", in: 1...Int.max) ?? .max
        let listing = try Listing(
            key: subject.key, fields: subject.fields, sort: order.isEmpty ? AlarmSearch.order : order,
            limit: min(asked, isHistory ? Limits.page : Limits.searchResults))
        let page = try database.read { try search.page(listing, in: $0) }
        guard isHistory || !page.hasMore || asked == listing.limit else {
            throw Fault.invalid("The search matches more than \(listing.limit) alarms. Narrow it, or set a limit.")
        }
        return Reply(200, .array(page.documents))
    }
}
