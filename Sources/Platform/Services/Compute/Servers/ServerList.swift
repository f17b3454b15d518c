import ServiceAPI
import Patterns
import PlatformKit
import SQL

/// `GET /servers` and `GET /servers/detail`.
struct ServerList {
    let context: Context
    let call: Call
    let query: ServerQuery

    private typealias Test = (SQLRow) throws -> Bool

    /// On how many servers the filters that SQL cannot apply are tried for one page.
    private static let maxScanned = 100_000
    private static let scanBatch = 1000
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

    /// The rows of the page, and the marker of the next.
    func load(inDetail: Bool) throws -> (rows: [SQLRow], next: String?) {
        let visible = try visibleProjects()
        var filter = try conditions(among: visible)
        var order = query.order
        order.sortKey = order.sortKey.map { Self.sortColumns[$0] ?? $0 }
        guard call.isAdmin || !order.sortKey.contains("host") else {
            throw Fault(403, "Only administrators can sort servers by host.")
        }
        let page = try Page(call, Self.listing, query.page, order)
        if let numbers = try context.read({ try scan(filter, order: order, for: page, markers: visible, in: $0) }) {
            filter.add("number IN (\((numbers + [0]).map { "\($0)" }.joined(separator: ", ")))")
        }
        func read() throws -> [SQLRow] {
            try context.read { rows in
                try page.rows(inDetail ? "*" : "id, name", where: filter, markers: visible, in: rows)
            }
        }
        var found = try read()
        if inDetail, found.count <= NetworkCache.maxFreshPage, NetworkCache(context: context).tryRefresh(found) {
            found = try read()
        }
        return (found, page.marker(after: found))
    }

    private func visibleProjects() throws -> Page.Filter {
        var filter = Page.Filter()
        if query.allTenants {
            guard call.isAdmin else { throw Fault.forbidden("os_compute_api:servers:index:get_all_tenants") }
            guard let project = query.projectID else { return filter }
            filter.add("project_id = ?", [.text(project)])
        } else {
            filter.add("project_id = ?", [.text(try call.projectID)])
        }
        return filter
    }

    private func conditions(among visible: Page.Filter) throws -> Page.Filter {
        var filter = visible
        filter.add(matching: query, call)
        filter.add(query.changes)
        if let flag = query.locked { filter.add("locked_by IS \(flag ? "NOT " : "")NULL") }
        let extended = query.extended
        // Every server has the progress 0.
        if extended.progress ?? 0 != 0 { filter.add("1 = 0") }
        let times = [
            ("created_at", extended.createdAt), ("launched_at", extended.launchedAt),
            ("deleted_at", extended.terminatedAt),
        ]
        for (column, time) in times { filter.add(column, from: time, through: time) }
        if !query.status.isEmpty {
            filter.add(query.status.map { _ in "status = ?" }.joined(separator: " OR "), query.status.map(\.sql))
        }
        let wantsDeleted = query.status.contains("DELETED")
        guard call.isAdmin || !wantsDeleted else { throw Fault(403, "Only administrators may list deleted instances") }
        let showsChanges = query.changes.since != nil || query.changes.before != nil
        if query.admin.deleted != nil || !showsChanges && !wantsDeleted {
            filter.add("deleted_at IS \(query.admin.deleted?.first == true ? "NOT " : "")NULL")
        }
        return filter
    }

    /// The numbers of the page's servers, if there are filters that SQL cannot apply. Stops when the page is full.
    private func scan(
        _ filter: Page.Filter, order: SortQuery, for page: Page, markers: Page.Filter,
        in rows: SQLConnection
    ) throws -> [Int]? {
        let tests = try tests(in: rows)
        guard !tests.isEmpty else { return nil }
        var numbers: [Int] = []
        var position = query.page
        position.limit = Self.scanBatch
        for _ in 0..<Self.maxScanned / Self.scanBatch {
            let batch = try Page(call, Self.listing, position, order)
            let columns = "id, number, name, tags, addresses, host, requested_zone"
            let found = try batch.rows(columns, where: filter, markers: markers, in: rows)
            do {
                for row in found where try numbers.count < page.limit && tests.allSatisfy({ try $0(row) }) {
                    numbers.append(row.number("number"))
                }
            } catch is RegularExpression.LimitExceeded {
                throw Fault.invalid("The regular expression takes too long to match.")
            }
            position.marker = batch.marker(after: found)
            if position.marker == nil || numbers.count == page.limit { return numbers }
        }
        throw Fault.invalid("The filters would have to be tried on more than \(Self.maxScanned) servers. Add others.")
    }

    /// The filters that SQL cannot apply: regular expressions, tags and zones.
    private func tests(in rows: SQLConnection) throws -> [Test] {
        var tests: [Test] = []
        func matchTags(_ values: [String]?, _ test: @escaping (_ named: Set<String>, _ own: [String]) -> Bool) {
            guard let value = values?.last else { return }
            let named = Set(value.split(separator: ",").map(String.init))
            tests.append { test(named, try $0.decode("tags")) }
        }
        matchTags(query.tags) { $0.isSubset(of: $1) }
        matchTags(query.notTags) { !$0.isSubset(of: $1) }
        matchTags(query.tagsAny) { !$0.isDisjoint(with: $1) }
        matchTags(query.notTagsAny) { $0.isDisjoint(with: $1) }
        if let zone = query.extended.availabilityZone?.last {
            let zones = try Zones(in: rows)
            tests.append { row in (row.text("host").map { zones[$0] } ?? row.text("requested_zone")) == zone }
        }
        return try tests + patternTests()
    }

    /// They share one budget of steps.
    private func patternTests() throws -> [Test] {
        var budget = RegularExpression.Budget(steps: 20_000_000)
        let filters: [(name: String, values: [String]?, ipVersion: Int?)] = [
            ("name", query.name, nil), ("display_name", query.displayName, nil), ("ip", query.ip, 4),
            ("ip6", query.ip6, 6),
        ]
        return try filters.compactMap { name, values, ipVersion -> Test? in
            guard let value = values?.last else { return nil }
            guard let pattern = try? RegularExpression(ipVersion == nil ? value : "^(?:\(value))") else {
                throw Fault.invalid(name, "It is not a regular expression.")
            }
            return { row in
                try Self.subjects(of: row, ipVersion: ipVersion).contains {
                    try pattern.isFound(in: Array($0.utf8), budget: &budget)
                }
            }
        }
    }

    /// A server's addresses of one version, or else its name.
    private static func subjects(of row: SQLRow, ipVersion: Int?) throws -> [String] {
        guard let ipVersion else { return [try row.string("name")] }
        return try row.decode("addresses", as: AddressList.self).all.filter { $0.version == ipVersion }.map(\.address)
    }
}
