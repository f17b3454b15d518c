import JSON
import PlatformKit
import SQL

/// Which endpoints the catalog of a project shows: those that were given to it, one by one or in groups, or all of them as long as it was given none.
struct EndpointFilter: Sendable {
    let database: Database

    private static let filters: Set<String> = ["service_id", "region_id", "interface", "enabled"]

    var routes: [Route] {
        let (one, pair) = ("\(Self.place)/{id}", "\(Self.place)/{id}/projects/{project}")
        let (endpoint, endpoints) = (
            "\(Self.projects)/{project}/endpoints/{endpoint}", "\(Self.projects)/{project}/endpoints"
        )
        return [
            Route("GET", Self.place, Rule("identity:list_endpoint_groups"), groups.list),
            Route("POST", Self.place, Rule("identity:create_endpoint_group"), groups.create),
            Route("GET", one, Rule("identity:get_endpoint_group"), groups.show),
            Route("PATCH", one, Rule("identity:update_endpoint_group"), update),
            Route("DELETE", one, Rule("identity:delete_endpoint_group"), groups.delete),
            Route("GET", "\(one)/endpoints", Rule("identity:list_endpoints_associated_with_endpoint_group")) { call in
                let group = try database.read { try groups.find(call["id"], $0) }
                let (condition, values) = Self.condition(group)
                return try self.endpoints.list(call, where: condition, values)
            },
            Route("GET", "\(one)/projects", Rule("identity:list_projects_associated_with_endpoint_group")) { call in
                _ = try database.read { try groups.find(call["id"], $0) }
                return try Resources(kind: .project, database: database).list(
                    call, where: "id IN (SELECT project_id FROM project_endpoint_group WHERE group_id = ?)",
                    [.text(call["id"])])
            },
            Route("PUT", pair, Rule("identity:add_endpoint_group_to_project")) {
                try give($0, "project_endpoint_group", $0["id"], groups)
            },
            Route("GET", pair, Rule("identity:get_endpoint_group_in_project")) { call in
                try expect(call, "project_endpoint_group", "group_id", call["id"])
                return Reply(
                    200, ["endpoint_group": ["id": .string(call["id"]), "project_id": .string(call["project"])]])
            },
            Route("DELETE", pair, Rule("identity:remove_endpoint_group_from_project")) {
                try take($0, "project_endpoint_group", "group_id", $0["id"])
            },
            Route(
                "GET", "\(Self.projects)/{project}/endpoint_groups", Rule("identity:list_endpoint_groups_for_project")
            ) {
                try groups.list(
                    $0, where: "id IN (SELECT group_id FROM project_endpoint_group WHERE project_id = ?)",
                    [.text($0["project"])])
            },
            Route("GET", endpoints, Rule("identity:list_endpoints_for_project")) { call in
                let shown = try database.read { try Self.shown(to: call["project"], $0) } ?? []
                let places = shown.map { _ in "?" }.joined(separator: ", ")
                return try self.endpoints.list(call, where: "id IN (\(places))", shown.sorted().map { .text($0) })
            },
            Route("PUT", endpoint, Rule("identity:add_endpoint_to_project")) {
                try give($0, "project_endpoint", $0["endpoint"], self.endpoints)
            },
            Route("GET", endpoint, Rule("identity:check_endpoint_in_project")) { call in
                try expect(call, "project_endpoint", "endpoint_id", call["endpoint"])
                return .done
            },
            Route("DELETE", endpoint, Rule("identity:remove_endpoint_from_project")) {
                try take($0, "project_endpoint", "endpoint_id", $0["endpoint"])
            },
            Route("GET", "/v3/OS-EP-FILTER/endpoints/{endpoint}/projects", Rule("identity:list_projects_for_endpoint"))
            {
                try Resources(kind: .project, database: database).list(
                    $0, where: "id IN (SELECT project_id FROM project_endpoint WHERE endpoint_id = ?)",
                    [.text($0["endpoint"])])
            },
        ]
    }

    private static let place = "/v3/OS-EP-FILTER/endpoint_groups"
    private static let projects = "/v3/OS-EP-FILTER/projects"

    private var endpoints: Resources { Resources(kind: .endpoint, database: database) }

    private var groups: Resources {
        var groups = Resources(kind: .endpointGroup, database: database)
        groups.amend = { columns, call, _ in
            let group = call.body["endpoint_group"]
            guard let filters = group?["filters"] else {
                guard columns["id"] == nil else {
                    throw Fault.invalid("Invalid input: 'filters' is a required property")
                }
                return
            }
            let isValid = filters.members.map { members in
                members.allSatisfy {
                    Self.filters.contains($0.name) && ($0.value.string != nil || $0.value.bool != nil)
                }
            }
            guard isValid ?? false else {
                throw Fault.invalid(
                    "Invalid input: 'filters' has values for \(Self.filters.sorted().joined(separator: ", "))")
            }
            columns["filters"] = .text(filters.text)
        }
        groups.details = { row in [JSONMember("filters", Self.filters(row))] }
        return groups
    }

    /// `openstack endpoint group set` sends null for what is to stay.
    private func update(_ call: Call) throws -> Reply {
        let changes = (try call.object("endpoint_group").members ?? []).filter {
            $0.value != .null || !["name", "filters"].contains($0.name)
        }
        return try groups.update(call.with(body: ["endpoint_group": .object(changes)]))
    }

    // MARK: What projects were given

    private func give(_ call: Call, _ table: String, _ thing: String, _ things: Resources) throws -> Reply {
        try database.write { rows in
            _ = try things.find(thing, rows)
            guard try rows.row("SELECT 1 FROM project WHERE id = ?", [.text(call["project"])]) != nil else {
                throw Fault.missing("project", call["project"])
            }
            try rows.run("INSERT OR IGNORE INTO \(table) VALUES (?, ?)", [.text(call["project"]), .text(thing)])
            return .done
        }
    }

    private func expect(_ call: Call, _ table: String, _ column: String, _ thing: String) throws {
        let row = try database.read {
            try $0.row(
                "SELECT 1 FROM \(table) WHERE project_id = ? AND \(column) = ?", [.text(call["project"]), .text(thing)])
        }
        guard row != nil else { throw Fault.missing("endpoint or endpoint group in the project", thing) }
    }

    private func take(_ call: Call, _ table: String, _ column: String, _ thing: String) throws -> Reply {
        let removed = try database.write { rows in
            try rows.run(
                "DELETE FROM \(table) WHERE project_id = ? AND \(column) = ?", [.text(call["project"]), .text(thing)])
        }
        guard removed > 0 else { throw Fault.missing("endpoint or endpoint group in the project", thing) }
        return .done
    }

    // MARK: The catalog

    private static func filters(_ row: SQLRow) -> JSONValue {
        (try? JSONValue(parsing: (row.text("filters") ?? "").utf8)) ?? [:]
    }

    /// Which endpoints are in a group.
    private static func condition(_ group: SQLRow) -> (String, [SQLValue]) {
        let members = filters(group).members ?? []
        return (
            (["1 = 1"] + members.map { "\($0.name) = ?" }).joined(separator: " AND "),
            members.map { member in member.value.string.map { .text($0) } ?? SQLValue(member.value.bool ?? false) }
        )
    }

    /// The ids of the endpoints that a project sees; `nil`: all.
    static func shown(to project: String, _ rows: SQLConnection) throws -> Set<String>? {
        let single = try rows.rows("SELECT endpoint_id FROM project_endpoint WHERE project_id = ?", [.text(project)])
        let groups = try rows.rows(
            "SELECT filters FROM endpoint_group JOIN project_endpoint_group ON group_id = id WHERE project_id = ?",
            [.text(project)])
        guard !single.isEmpty || !groups.isEmpty else { return nil }
        var shown = Set(single.compactMap { $0.text("endpoint_id") })
        for group in groups {
            let (condition, values) = condition(group)
            shown.formUnion(
                try rows.rows("SELECT id FROM endpoint WHERE \(condition)", values).compactMap { $0.text("id") })
        }
        return shown
    }
}
