import ServiceAPI
import JSON
import Patterns
import PlatformKit
import SQL

/// `GET /servers` and `GET /servers/detail`.
struct ServerList {
    let context: Context
    let call: Call

    /// Filters that compare a column, by query parameter.
    private static let filters = [
        "flavor": "flavor_id", "image": "image_id", "image_ref": "image_id", "reservation_id": "reservation_id",
    ]
    private static let adminFilters = [
        "host": "host", "node": "host", "uuid": "id", "hostname": "hostname", "access_ip_v4": "access_v4",
        "access_ip_v6": "access_v6", "description": "description", "locked_by": "locked_by",
    ]
    /// For administrators, and for everybody from 2.83 on.
    private static let extendedFilters = [
        "user_id": "user_id", "key_name": "key_name", "vm_state": "vm_state", "task_state": "task_state",
    ]
    private static let timeFilters = [
        "created_at": "created_at", "launched_at": "launched_at", "terminated_at": "deleted_at",
    ]
    /// On how many servers the filters that SQL cannot apply are tried for one page.
    private static let maxScanned = 100_000
    private static let scanBatch = 1000
    private static let otherParameters = [
        "limit", "marker", "sort_key", "sort_dir", "all_tenants", "project_id", "tenant_id", "status", "name",
        "display_name", "ip", "ip6", "changes-since", "changes-before", "deleted", "locked", "tags", "tags-any",
        "not-tags", "not-tags-any", "availability_zone", "config_drive", "power_state", "launch_index", "soft_deleted",
        "progress",
    ]
    private static let statuses = """
        ACTIVE BUILD DELETED ERROR HARD_REBOOT MIGRATING PASSWORD PAUSED REBOOT REBUILD RESCUE RESIZE REVERT_RESIZE \
        SHELVED SHELVED_OFFLOADED SHUTOFF SOFT_DELETED SUSPENDED VERIFY_RESIZE
        """.split(separator: " ").map(String.init)
    private static let sortColumns = [
        "display_name": "name", "uuid": "id", "display_description": "description", "image_ref": "image_id",
        "node": "host", "access_ip_v4": "access_v4", "access_ip_v6": "access_v6", "instance_type_id": "flavor_id",
        "availability_zone": "requested_zone", "terminated_at": "deleted_at", "locked": "locked_by",
        "config_drive": "has_config_drive", "auto_disk_config": "disk_config",
    ]
    private static let listing = Page.Listing(
        Server.table,
        columns: [
            "created_at", "updated_at", "name", "hostname", "project_id", "user_id", "vm_state", "power_state",
            "flavor_id", "launch_index", "access_v4", "access_v6", "has_config_drive", "disk_config",
        ], texts: ["description", "image_id", "host", "key_name", "task_state", "requested_zone", "locked_by"],
        numbers: ["launched_at", "deleted_at"], isNewestFirst: true, limits: (1000, 1000))

    private var hasExtendedFilters: Bool { call.isAdmin || call.minor >= 83 }

    func reply(inDetail: Bool) throws -> Reply {
        let tables = [Self.filters, Self.adminFilters, Self.extendedFilters, Self.timeFilters]
        try call.allowQuery(Set(Self.otherParameters + tables.flatMap(\.keys)))
        let visible = try visibleProjects()
        var filter = try conditions(among: visible)
        let query = call.query.map { name, value in
            (name: name, value: name == "sort_key" ? Self.sortColumns[value] ?? value : value)
        }
        guard call.isAdmin || !query.contains(where: { $0 == ("sort_key", "host") }) else {
            throw Fault(403, "Only administrators can sort servers by host.")
        }
        let page = try Page(call.with(query: query), Self.listing)
        if let numbers = try context.read({ try scan(filter, query: query, for: page, markers: visible, in: $0) }) {
            filter.add("number IN (\((numbers + [0]).map { "\($0)" }.joined(separator: ", ")))")
        }
        func load() throws -> [SQLRow] {
            try context.read { rows in
                try page.rows(inDetail ? "*" : "id, name", where: filter, markers: visible, in: rows)
            }
        }
        var found = try load()
        if inDetail, found.count <= NetworkCache.maxFreshPage, NetworkCache(context: context).tryRefresh(found) {
            found = try load()
        }
        return try context.read { rows in
            let views = try ServerViews(call, rows, at: context.world.now)
            let list = try found.map { inDetail ? try views.detail($0, for: .list) : views.summary($0) }
            return call.list("servers", list, next: page.marker(after: found))
        }
    }

    private func visibleProjects() throws -> Page.Filter {
        var filter = Page.Filter()
        if try call.flag("all_tenants") ?? false {
            guard call.isAdmin else { throw Fault.forbidden("os_compute_api:servers:index:get_all_tenants") }
            guard let project = call.query("tenant_id") ?? call.query("project_id") else { return filter }
            filter.add("project_id = ?", [.text(project)])
        } else {
            filter.add("project_id = ?", [.text(try call.projectID)])
        }
        return filter
    }

    private func conditions(among visible: Page.Filter) throws -> Page.Filter {
        var filter = visible
        for (name, value) in call.query {
            let restricted =
                (call.isAdmin || name == "hostname" && call.minor >= 90 ? Self.adminFilters[name] : nil)
                ?? (hasExtendedFilters ? Self.extendedFilters[name] : nil)
            guard let column = Self.filters[name] ?? restricted else { continue }
            filter.add("\(column) = ?", [.text(value)])
        }
        if call.isAdmin, let index = try call.number("launch_index") {
            filter.add("launch_index = ?", [.integer(Int64(index))])
        }
        if hasExtendedFilters { try addExtendedConditions(to: &filter) }
        if call.minor >= 73, let flag = try call.flag("locked") { filter.add("locked_by IS \(flag ? "NOT " : "")NULL") }
        let statuses = call.query.filter { $0.name == "status" }.map { $0.value.uppercased() }
        if !statuses.isEmpty {
            guard call.minor < 38 || statuses.contains(where: Self.statuses.contains) else {
                throw Fault.invalid("Invalid status value")
            }
            filter.add(statuses.map { _ in "status = ?" }.joined(separator: " OR "), statuses.map(SQLValue.text))
        }
        let wantsDeleted = statuses.contains("DELETED")
        guard call.isAdmin || !wantsDeleted else { throw Fault(403, "Only administrators may list deleted instances") }
        let showsChanges = try call.filterChanges(&filter)
        let deleted = call.isAdmin ? call.query("deleted").map { ValueDecoder.boolean($0) ?? false } : nil
        if deleted != nil || !showsChanges && !wantsDeleted {
            filter.add("deleted_at IS \(deleted == true ? "NOT " : "")NULL")
        }
        return filter
    }

    private func addExtendedConditions(to filter: inout Page.Filter) throws {
        if let state = try call.number("power_state") { filter.add("power_state = ?", [.integer(Int64(state))]) }
        if let flag = try call.flag("config_drive") { filter.add("has_config_drive = ?", [SQLValue(flag)]) }
        // Every server has the progress 0.
        if let progress = try call.number("progress"), progress != 0 { filter.add("1 = 0") }
        for (name, column) in Self.timeFilters {
            guard let time = try call.time(name) else { continue }
            // A time without a fraction stands for all of its second.
            let end = time % Timestamp.second == 0 ? time + Timestamp.second - 1 : time
            filter.add("\(column) >= ? AND \(column) <= ?", [.integer(time), .integer(end)])
        }
    }

    /// The numbers of the page's servers, if there are filters that SQL cannot apply. Stops when the page is full.
    private func scan(
        _ filter: Page.Filter, query: [(name: String, value: String)], for page: Page, markers: Page.Filter,
        in rows: SQLConnection
    ) throws -> [Int]? {
        let tests = try tests(in: rows)
        guard !tests.isEmpty else { return nil }
        var numbers: [Int] = []
        var marker = call.query("marker")
        for _ in 0..<Self.maxScanned / Self.scanBatch {
            var batchQuery = query.filter { !["limit", "marker"].contains($0.name) }
            batchQuery.append(("limit", "\(Self.scanBatch)"))
            if let marker { batchQuery.append(("marker", marker)) }
            let batch = try Page(call.with(query: batchQuery), Self.listing)
            let columns = "id, number, name, tags, addresses, host, requested_zone"
            let found = try batch.rows(columns, where: filter, markers: markers, in: rows)
            do {
                for row in found where try numbers.count < page.limit && tests.allSatisfy({ try $0(row) }) {
                    numbers.append(row.number("number"))
                }
            } catch is RegularExpression.LimitExceeded {
                throw Fault.invalid("The regular expression takes too long to match.")
            }
            marker = batch.marker(after: found)
            if marker == nil || numbers.count == page.limit { return numbers }
        }
        throw Fault.invalid("The filters would have to be tried on more than \(Self.maxScanned) servers. Add others.")
    }

    /// The filters that SQL cannot apply: regular expressions, tags and zones.
    private func tests(in rows: SQLConnection) throws -> [(SQLRow) throws -> Bool] {
        var tests: [(SQLRow) throws -> Bool] = []
        var budget = RegularExpression.Budget(steps: 20_000_000)
        // The last value of each counts, as in Nova, which also bounds the patterns to compile.
        for (name, value) in Dictionary(call.query.map { ($0.name, $0.value) }, uniquingKeysWith: { $1 }) {
            let tags = Set(value.split(separator: ",").map { JSONValue.string(String($0)) })
            switch name {
            case "name", "display_name", "ip", "ip6":
                guard let pattern = try? RegularExpression(name.hasPrefix("ip") ? "^(?:\(value))" : value) else {
                    throw Fault.invalid(name, "It is not a regular expression.")
                }
                tests.append { row in
                    try Self.subjects(of: name, row).contains {
                        try pattern.isFound(in: Array($0.utf8), budget: &budget)
                    }
                }
            case "tags" where call.minor >= 26, "not-tags" where call.minor >= 26:
                tests.append { try tags.isSubset(of: $0.json("tags").array ?? []) == (name == "tags") }
            case "tags-any" where call.minor >= 26, "not-tags-any" where call.minor >= 26:
                tests.append { try tags.isDisjoint(with: $0.json("tags").array ?? []) != (name == "tags-any") }
            case "availability_zone" where hasExtendedFilters:
                let zones = try Zones(in: rows)
                tests.append { row in (row.text("host").map { zones[$0] } ?? row.text("requested_zone")) == value }
            default: break
            }
        }
        return tests
    }

    private static func subjects(of filter: String, _ row: SQLRow) throws -> [String] {
        guard filter.hasPrefix("ip") else { return [row.text("name") ?? ""] }
        return try row.value("addresses", as: AddressList.self).all.filter { $0.version == (filter == "ip" ? 4 : 6) }
            .map(\.address)
    }
}
