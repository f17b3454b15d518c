import JSON
import PlatformKit

/// Fetches the resources of a panel.
struct Resources {
    let page: Page
    let panel: Panel
    var scope: Scope
    /// The panel and id of the resource that these belong to, as addresses carry it: `routers/ID`.
    private(set) var parent: String?

    /// A search looks at so many resources in one request.
    private static let maxScanned = 5000
    private static let scanSize = 1000
    private static let maxSummedPages = 20

    init(page: Page, panel: Panel, scope: Scope) {
        self.page = page
        self.panel = panel
        self.scope = scope
    }

    /// With the parent that the request names, if any.
    init(page: Page, panel: Panel) throws {
        self.init(page: page, panel: panel, scope: page.scope)
        guard let reference = page.request.query["parent"] else { return }
        let (name, id) = reference.splitAtFirstSlash
        belong(to: try Resources(page: page, panel: try page.panel(name), scope: scope).item(id), reference)
    }

    mutating func belong(to item: JSONValue, _ reference: String) {
        scope["$parent"] = item
        parent = reference
    }

    var canListAllProjects: Bool { panel.owner != nil && scope["$admin"].isTrue }
    /// The value of `all` in the addresses of these resources.
    var allParameter: String? { scope["$all"].isTrue ? "1" : nil }

    /// Does nothing unless the user and the panel can.
    mutating func listAllProjects() {
        if canListAllProjects { (scope["$all"], scope["$own"]) = (true, .null) }
    }

    func key(of item: JSONValue) -> String { panel.key.text(in: scope.with(item)) }
    func name(of item: JSONValue) -> String { text(of: panel.name, in: scope.with(item)) }

    /// The page that a row leads to.
    func address(of item: JSONValue) -> String? {
        if !panel.tasks.isEmpty { return item["$href"]?.string }
        return (try? panel.link?.url(in: scope.with(item)))
            ?? (panel.hasDetails ? Address.of(panel.id, [("id", key(of: item))]) : nil)
    }

    /// With names in place of the ids of links.
    func text(of template: Template, in scope: Scope) -> String {
        guard let display = template.only?.filters.last, display.filter == .link else {
            return template.text(in: scope)
        }
        let ids = template.value(in: scope).elements.map(\.plain)
        return ids.map { page.name(of: $0, in: display.argument) ?? $0 }.joined(separator: ", ")
    }

    func item(_ id: String) throws -> JSONValue {
        if panel.id == ObjectBrowser.panel { return try ObjectBrowser(page: page).item(id) }
        if panel.id == AllBuckets.panel { return try AllBuckets(page: page).item(id) }
        var scope = scope
        scope["$id"] = .string(id)
        if let show = panel.show {
            let item = try page.api.perform(show, in: scope)
            // Headers do not say what they are about.
            return show.method == "HEAD" ? item.with([JSONMember("name", .string(id))]) : item
        }
        guard let list = panel.find ?? panel.list else { return .null }
        let items = try page.api.perform(list, in: scope).elements
        guard let item = items.first(where: { panel.filter.holds(in: scope.with($0)) && key(of: $0) == id }) else {
            throw Fault(404, "It does not exist, or it has been deleted.")
        }
        return item
    }

    /// Up to `limit` resources after `marker` whose name contains `search` or whose id is it, and the next marker.
    func list(after marker: String? = nil, search: String? = nil, limit: Int? = nil) throws -> (
        items: [JSONValue], next: String?
    ) {
        let (wanted, limit) = (search?.lowercased(), limit ?? page.pageSize)
        func matches(_ item: JSONValue) -> Bool {
            panel.filter.holds(in: scope.with(item))
                && wanted.map { name(of: item).lowercased().contains($0) || key(of: item) == search } ?? true
        }
        if panel.id == AllBuckets.panel {
            return try AllBuckets(page: page).list(after: marker, limit: limit, where: matches)
        }
        var (found, marker, scanned): ([JSONValue], String?, Int) = ([], marker, 0)
        if !panel.isPaged {
            var all = try unpagedRows().filter(matches)
            if let order = panel.order {
                all = all.map { (order.text(in: scope.with($0)).lowercased(), $0) }.sorted { $0.0 < $1.0 }.map { $0.1 }
            }
            found = Array(all.dropFirst(all.firstIndex { marker != nil && key(of: $0) == marker }.map { $0 + 1 } ?? 0))
        }
        while let call = panel.list, panel.isPaged, found.count <= limit {
            guard scanned < max(Self.maxScanned, limit) else { return (found, marker) }
            let size = search == nil && scanned == 0 ? min(limit + 1, Self.scanSize) : Self.scanSize
            let query = "limit=\(size)" + (marker.map { "&marker=\(RequestTarget.encoded($0))" } ?? "")
            let batch = try page.api.perform(call, in: scope, query: query).elements
            found += batch.filter(matches)
            guard batch.count >= size, let last = batch.last else { break }
            (marker, scanned) = (key(of: last), scanned + size)
        }
        return (Array(found.prefix(limit)), found.count > limit ? key(of: found[limit - 1]) : nil)
    }

    private func unpagedRows() throws -> [JSONValue] {
        guard let call = panel.list else { return TaskList(page: page, scope: scope).rows(from: panel.tasks) }
        return try panel.isSummed ? sums(call) : page.api.perform(call, in: scope).elements
    }

    /// Follows the `next` links of a report, and adds up the numbers of the rows that have the same key.
    private func sums(_ call: APICall) throws -> [JSONValue] {
        var (whole, totals, query): (APICall, [String: JSONValue], String?) = (call, [:], nil)
        whole.key = []
        func add(_ rows: JSONValue) {
            for row in rows.elements {
                let earlier = totals[key(of: row)] ?? .object([])
                let members = (row.members ?? []).map { member -> JSONMember in
                    guard let new = member.value.double, let old = earlier[member.name]?.double else { return member }
                    return JSONMember(member.name, .number(old + new))
                }
                totals[key(of: row)] = earlier.with(members)
            }
        }
        if let plus = panel.plus, plus.condition?.holds(in: scope) ?? true {
            add(try page.api.perform(plus, in: scope))
        }
        for _ in 0..<Self.maxSummedPages {
            let response = try page.api.perform(whole, in: scope, query: query)
            add(response.at(call.key[...]))
            let next = response.at([call.key.joined() + "_links", "href"]).plain
            guard let marker = Fields(Array(next.drop { $0 != "?" }.dropFirst().utf8))["marker"] else {
                return totals.sorted { $0.key < $1.key }.map(\.value)
            }
            query = "marker=\(RequestTarget.encoded(marker))"
        }
        throw Fault(413, "The report is too large. Choose a shorter period.")
    }
}

extension String {
    /// By bytes: a slash that a combining mark follows is a slash too.
    var splitAtFirstSlash: (String, String) {
        let first = utf8.prefix { $0 != UInt8(ascii: "/") }
        return (
            String(decoding: first, as: UTF8.self), String(decoding: utf8.dropFirst(first.count + 1), as: UTF8.self)
        )
    }
}
