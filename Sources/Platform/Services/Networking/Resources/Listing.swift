import JSON
import PlatformKit
import SQL

/// A list request: filters, sort order and one page, found by key.
struct Listing {
    /// Resources in a page, also when the request sets no limit.
    static let maxLimit = 1000
    static let controls: Set<String> = [
        "fields", "limit", "marker", "page_reverse", "sort_key", "sort_dir", "sort", "verbose",
    ]

    private typealias Item = (id: String, view: JSONValue)

    let type: any Resource.Type
    let call: Call
    let tx: Transaction

    /// The response. `parent` narrows it to the children of the resource in the path.
    func response(within parent: Condition?) throws -> JSONValue {
        var conditions = try [tx.scope(type)] + filters() + (parent.map { [$0] } ?? [])
        let wanted = try ValueType.integer(0...Int.max).convert(.string(call.query("limit") ?? "0"), of: "limit")
        let limit = wanted == 0 ? Self.maxLimit : min(wanted.integer ?? 1, Self.maxLimit)
        let isReversed = call.isWanted("page_reverse")
        let order = try order().map { (attribute: $0.attribute, isAscending: $0.isAscending != isReversed) }
        let marker = call.query("marker")
        if let marker { conditions.append(after(try tx.visible(type, marker), in: order)) }
        let sorting = order.map { "\(Self.key($0.attribute)) \($0.isAscending ? "ASC" : "DESC")" }
        let sql = conditions.map(\.sql).joined(separator: " AND ") + " ORDER BY " + sorting.joined(separator: ", ")
        let rows = try tx.select(
            "SELECT * FROM \(type.kind.table) WHERE \(sql) LIMIT \(limit + 1)", conditions.flatMap(\.values))
        var page = try views(of: rows.prefix(limit))
        let hasMore = rows.count > page.count
        if isReversed { page.reverse() }

        func link(_ relation: String, from item: Item?, reverse: String?) -> JSONValue {
            let url = call.url(with: [("limit", "\(limit)"), ("marker", item?.id), ("page_reverse", reverse)])
            return ["rel": .string(relation), "href": .string(url)]
        }
        // As in Neutron, a full page links to the next one even if that is empty, and an empty page to the last one.
        let isFull = wanted != 0 && page.count == limit
        var links: [JSONValue] = []
        if !page.isEmpty, isReversed ? marker != nil : hasMore || isFull {
            links.append(link("next", from: page.last, reverse: nil))
        }
        if page.isEmpty ? marker != nil && !isReversed : wanted != 0 || marker != nil || isReversed && hasMore {
            links.append(link("previous", from: page.first, reverse: "True"))
        }
        let list = JSONMember(type.kind.collection, .array(page.map(\.view)))
        return .object([list] + (links.isEmpty ? [] : [JSONMember("\(type.kind.collection)_links", .array(links))]))
    }

    static func invalidFilter(_ name: String) -> Fault {
        .named(400, "HTTPBadRequest", "[\(name.prefix(80))] is invalid attribute for filtering")
    }

    /// At least one, and fewer than all if they are large, as security groups with many rules are.
    private func views(of rows: ArraySlice<SQLRow>) throws -> [Item] {
        let fields = call.values("fields")
        var items: [Item] = []
        for row in rows {
            let entity = try tx.decode(type, row)
            items.append((entity.id, try tx.view(type, entity, fields: fields)))
            if tx.workload.total > Workload.pageLimit { break }
        }
        return items
    }

    private func filters() throws -> [Condition] {
        try Set(call.query.map(\.name)).subtracting(Self.controls).sorted().map { name in
            let values = call.values(name)
            if let own = try type.filter(name, values, tx) { return own }
            if ["tags", "tags-any", "not-tags", "not-tags-any"].contains(name) { return try tagFilter(name, values) }
            if name == "changed_since" {
                guard let seconds = values.first.flatMap(Moment.seconds) else {
                    throw Fault.invalidInput("changed_since is a time such as 2026-01-31T12:00:00Z")
                }
                return ("updated_at >= ?", [.text(Moment.text(seconds))])
            }
            if name == "shared", type.isShareable {
                let grant = RBACPolicies.grants("\(type.kind.table).id", to: tx.project, action: .shared)
                let isWanted = try ValueType.bool.convert(.string(values[0]), of: name) == true
                return ((isWanted ? "" : "NOT ") + grant.sql, grant.values)
            }
            guard let attribute = column(name) else { throw Self.invalidFilter(name) }
            return try filter(attribute, values)
        }
    }

    private func filter(_ attribute: Attribute, _ values: [String]) throws -> Condition {
        if attribute.options.contains(.linked) {
            return (links(attribute.name, values, "> 0"), values.map { .text($0) })
        }
        let converted: [JSONValue] = try values.map { text in
            switch attribute.type.base {
            case .bool: return try attribute.type.convert(.string(text), of: attribute.name)
            case .integer: return try ValueType.integer(.min ... .max).convert(.string(text), of: attribute.name)
            case .list, .object, .document: throw Fault.invalidInput("\(attribute.name) is no filter")
            default: return (try? attribute.type.base.convert(.string(text), of: attribute.name)) ?? .string(text)
            }
        }
        let column = values.contains("") ? Self.key(attribute) : attribute.column
        return ("\(column) IN (\(marks(values.count)))", converted.map(SQLValue.init(json:)))
    }

    private func tagFilter(_ name: String, _ values: [String]) throws -> Condition {
        let tags = Array(Set(values.flatMap { $0.split(separator: ",").map(String.init) }))
        guard (1...50).contains(tags.count) else { throw Fault.invalidInput("\(name) lists 1 to 50 tags") }
        let tests = ["tags": "= \(tags.count)", "tags-any": "> 0", "not-tags": "< \(tags.count)"]
        return (links("tags", tags, tests[name] ?? "= 0"), tags.map { .text($0) })
    }

    private func links(_ relation: String, _ targets: [String], _ test: String) -> String {
        "(SELECT count(*) FROM link WHERE source_id = \(type.kind.table).id AND relation = '\(relation)' "
            + "AND target IN (\(marks(targets.count)))) \(test)"
    }

    /// A stored attribute that the caller may see.
    private func column(_ name: String) -> Attribute? {
        type.kind[name].flatMap {
            $0.options.contains(.transient) || $0.options.contains(.adminView) && !tx.readsAll ? nil : $0
        }
    }

    private func order() throws -> [(attribute: Attribute, isAscending: Bool)] {
        let pairs = call.values("sort").flatMap { $0.split(separator: ",") }.map { $0.split(separator: ":") }
        let keys = call.values("sort_key") + pairs.map { String($0.first ?? "") }
        let directions = call.values("sort_dir") + pairs.map { $0.count > 1 ? String($0[1]) : "asc" }
        guard directions.isEmpty || directions.count == keys.count, keys.count <= 8,
            directions.allSatisfy(["asc", "desc"].contains)
        else { throw Fault.invalidInput("give up to 8 sort keys, each with the direction asc or desc") }
        // Octavia lists the oldest first.
        let fallback =
            keys.isEmpty && (type is any LoadBalancerPart.Type || type is LoadBalancers.Type) ? ["created_at"] : []
        return try (keys + fallback + ["id"]).enumerated().map { index, key in
            guard let attribute = column(key) else {
                throw Fault.named(400, "HTTPBadRequest", "[\(key.prefix(80))] is invalid attribute for sort_keys")
            }
            return (attribute, index >= directions.count || directions[index] == "asc")
        }
    }

    private func after(_ marker: Entity, in order: [(attribute: Attribute, isAscending: Bool)]) -> Condition {
        order.reversed().reduce(("1 = 0", [])) { rest, entry in
            let (key, value) = (Self.key(entry.attribute), marker[entry.attribute.name])
            let bound = value == .null ? Self.null(entry.attribute) : SQLValue(json: value)
            let beyond = "\(key) \(entry.isAscending ? ">" : "<") ?"
            guard entry.attribute.name != "id" else { return (beyond, [bound]) }
            return ("(\(beyond) OR \(key) = ? AND \(rest.sql))", [bound, bound] + rest.values)
        }
    }

    /// What null sorts as.
    private static func null(_ attribute: Attribute) -> SQLValue {
        switch attribute.type.base {
        case .integer, .bool: .integer(-1)
        default: .text("")
        }
    }

    private static func key(_ attribute: Attribute) -> String {
        attribute.name == "id" ? "id" : "coalesce(\(attribute.column), \(null(attribute) == "" ? "''" : "-1"))"
    }
}

extension Call {
    /// All values of a query parameter.
    func values(_ name: String) -> [String] { query.filter { $0.name == name }.map(\.value) }
}
