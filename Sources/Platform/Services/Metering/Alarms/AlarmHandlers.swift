import PlatformKit
import SQL

/// Aodh's API.
struct AlarmHandlers: Sendable {
    let database: Database
    let actions: Actions
    private var world: World { actions.configuration.world }

    var routes: [Route] {
        let read = Rule.reader("telemetry:get_alarms")
        let write = Rule.member("telemetry:change_alarm")
        return [
            Route(.get, "/v2/alarms", read, run: list),
            Route(.post, "/v2/alarms", write, 201, run: create),
            Route(.get, "/v2/alarms/{id}", read, run: show),
            Route(.put, "/v2/alarms/{id}", write, run: replace),
            Route(.delete, "/v2/alarms/{id}", write, run: delete),
            Route(.get, "/v2/alarms/{id}/state", read, run: showState),
            Route(.put, "/v2/alarms/{id}/state", write, run: setState),
            Route(.get, "/v2/alarms/{id}/history", read, run: history),
            Route(.post, "/v2/query/alarms", read, run: searchAlarms),
            Route(.post, "/v2/query/alarms/history", read, run: searchHistory),
        ]
    }

    private func find(_ call: Call, in rows: SQLConnection) throws -> Alarm {
        guard let alarm = try Alarm.find(call.pathID(), in: rows),
            call.rights.readsAll || alarm.projectID == call.rights.project
        else { throw Fault(404, "Alarm \(call["id"].prefix(100)) not found") }
        return alarm
    }

    private func lock(_ call: Call) throws -> String {
        Lock.project(try database.read { try find(call, in: $0).projectID })
    }

    private func show(_ call: Call) throws -> AlarmView { try database.read { try find(call, in: $0) }.document }
    private func showState(_ call: Call) throws -> Alarm.State { try show(call).state }

    private func create(_ call: Call, _ request: AlarmRequest) throws -> FullResponse<AlarmView> {
        let alarm = try request.alarm(replacing: nil, call, actions)
        try database.write(locking: [Lock.project(alarm.projectID)]) { rows in
            try alarm.document.rules.checkReferences(now: world.time, in: rows)
            guard try Alarm.count(where: "project_id = ?", [.text(alarm.projectID)], in: rows) < Limits.alarmsPerProject
            else { throw Fault(403, "A project has at most \(Limits.alarmsPerProject) alarms") }
            try alarm.insert(in: rows)
            try alarm.log(.creation, alarm.document.storedText, by: call.rights, world, in: rows)
        }
        return FullResponse(alarm.document, headers: [call.location("v2", "alarms", alarm.id.text)])
    }

    private func replace(_ call: Call, _ request: Deferred<AlarmRequest>) throws -> AlarmView {
        let old = try database.read { try find(call, in: $0) }
        let alarm = try request.decode().alarm(replacing: old, call, actions)
        try database.write(locking: Set([lock(call), Lock.project(alarm.projectID)]).sorted()) { rows in
            let changes = alarm.document.changes(since: try find(call, in: rows).document)
            try alarm.document.rules.checkReferences(now: world.time, in: rows)
            try alarm.update(in: rows)
            if let changes { try alarm.log(.ruleChange, changes, by: call.rights, world, in: rows) }
        }
        return alarm.document
    }

    private func delete(_ call: Call) throws -> NoContent {
        try database.write(locking: [lock(call)]) { rows in
            let alarm = try find(call, in: rows)
            try alarm.delete(in: rows)
            try alarm.log(.deletion, alarm.document.storedText, by: call.rights, world, in: rows)
        }
        return .done
    }

    private func setState(_ call: Call, _ state: Alarm.State) throws -> Alarm.State {
        try database.write(locking: [lock(call)]) { rows in
            var alarm = try find(call, in: rows)
            try alarm.enter(state, reason: Alarm.manualReason, cause: nil, by: call.rights, world, in: rows)
        }
        return state
    }

    // MARK: Lists

    private func list(_ call: Call, _ query: AlarmQuery) throws -> LinkedPage<AlarmView> {
        var rights = call.rights
        let foreign = query.conditions.terms.first { $0.field == "project_id" && $0.value != rights.project }
        // Aodh has 401 for this, and 403 for all_projects.
        if let foreign, !rights.readsAll {
            throw Fault(401, "Not authorized to access project \(foreign.value.prefix(100))")
        }
        guard !query.allProjects || rights.readsAll else { throw Fault.forbidden("telemetry:get_alarms:all_projects") }
        rights.readsAll = query.allProjects || foreign != nil
        return try database.read { try AlarmSearch(alarmsOf: rights).page(query.conditions, now: world.time, in: $0) }
    }

    /// The history of a deleted alarm stays readable.
    private func history(_ call: Call, _ query: Deferred<ConditionQuery>) throws -> LinkedPage<AlarmChangeView> {
        var search = AlarmSearch(changesOf: call.rights)
        search.scan.filter.add("alarm_id", is: call["id"])
        let own = Page.Filter(anyOf: search.scan.scopes).and(search.scan.filter)
        return try database.read { rows in
            let change = try rows.row("SELECT 1 FROM alarm_change WHERE \(own.sql) LIMIT 1", own.values)
            if change == nil { _ = try find(call, in: rows) }
            return try search.page(query.decode(), now: world.time, in: rows)
        }
    }

    private func searchAlarms(_ call: Call, _ request: AlarmSearchRequest?) throws -> [AlarmView] {
        let search = AlarmSearch(alarmsOf: call.rights)
        let page = try database.read { try search.first(Limits.searchResults, request, now: world.time, in: $0) }
        guard !page.hasMore || request?.limit == page.request.limit else {
            throw Fault.invalid("The search matches more than \(page.request.limit) alarms. Narrow it, or set a limit.")
        }
        return page.items
    }

    private func searchHistory(_ call: Call, _ request: AlarmSearchRequest?) throws -> [AlarmChangeView] {
        let search = AlarmSearch(changesOf: call.rights)
        return try database.read { try search.first(Limits.page, request, now: world.time, in: $0) }.items
    }
}
