import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The parameters of a list that are no filters.
struct ListControls: Query {
    @Field(.inline) var selection: FieldsQuery
    /// 0 sets none.
    @Field(.atLeast(0)) var limit = 0
    var marker: String?
    @Field(.trueUnlessNo) var pageReverse = false
    var sort: [String] = []
    var sortKey: [String] = []
    var sortDir: [String] = []
    var verbose = Ignored()
}

/// The filters that every list has besides its columns. Commas separate tags.
struct StandardFilters: Query {
    var tags: [String] = []
    @Field("tags-any") var anyTags: [String] = []
    @Field("not-tags") var notTags: [String] = []
    @Field("not-tags-any") var notAnyTags: [String] = []
    var changedSince: String?
}

/// A query whose names are matched with the fields of a resource.
struct AllParameters: Query {
    @Field(.others) var values: [String: [String]] = [:]
}

/// The query of a list of resources. Each stored field that the caller sees is a filter and a sort key.
struct ListQuery<Rules: Resource>: RouteInput, Sendable {
    let controls: ListControls
    private let standard: StandardFilters
    private let own: Rules.Filters
    /// By the names of fields. Each has at least one value.
    private let filters: [String: [String]]

    private static var declared: Set<String> {
        Set([ListControls.layout, StandardFilters.layout, Rules.Filters.layout].flatMap(\.fields).map(\.name))
    }

    /// The stored fields of the API by their names.
    private static var columns: [String: DocumentField] {
        let fields = Rules.Item.layout.fields.filter { $0.declaration.isStored && !$0.declaration.isHidden }
        var columns = Dictionary(fields.map { ($0.name, $0) }) { $1 }
        columns["tenant_id"] = columns["project_id"]
        return columns
    }

    init(from call: Call, in envelope: Envelope?) throws {
        let declared = Self.declared
        controls = try ListControls(from: call)
        standard = try StandardFilters(from: call)
        own = try Rules.Filters(from: call, in: nil)
        filters = try AllParameters(from: call).values.filter { !declared.contains($0.key) }
    }

    static func describe(in signature: inout RouteSignature, envelope: Envelope?) {
        var parameters = columns.mapValues { $0.type.schema.base }.filter(\.value.isScalar)
        for name in Rules.links(of: .blank).keys { parameters[name] = .string }
        for name in declared { parameters.removeValue(forKey: name) }
        signature.queries += [
            ListControls.schema, StandardFilters.schema, Rules.Filters.schema,
            .object(required: [:], optional: parameters.mapValues(JSONSchema.list)),
        ]
    }

    /// The first project that it filters by.
    var project: String? { (filters["project_id"] ?? filters["tenant_id"])?.first }

    func conditions(_ tx: Transaction) throws -> [Condition] {
        let special: [Condition?] = try [
            tagged(standard.tags, "tags") { "= \($0)" },
            tagged(standard.anyTags, "tags-any") { _ in "> 0" },
            tagged(standard.notTags, "not-tags") { "< \($0)" },
            tagged(standard.notAnyTags, "not-tags-any") { _ in "= 0" },
            standard.changedSince.map(changed),
        ]
        let plain = try filters.sorted { $0.key < $1.key }.map { try condition($0.key, $0.value, tx) }
        return try plain + (special + Rules.conditions(own, tx)).compactMap(\.self)
    }

    func order(_ tx: Transaction) throws -> Page.Order {
        let pairs = controls.sort.flatMap { $0.split(separator: ",") }.map { $0.split(separator: ":") }
        let keys = controls.sortKey + pairs.map { String($0.first ?? "") }
        let directions = controls.sortDir + pairs.map { $0.count > 1 ? String($0[1]) : "asc" }
        guard directions.isEmpty || directions.count == keys.count, keys.count <= 8,
            directions.allSatisfy(["asc", "desc"].contains)
        else { throw Fault.invalidInput("give up to 8 sort keys, each with the direction asc or desc") }
        let last = keys.isEmpty && Rules.listsOldestFirst ? ["created_at", "id"] : ["id"]
        let terms = try (keys + last).enumerated().map { index, key in
            guard let field = column(key, tx) else {
                throw Fault.malformed("[\(key.prefix(80))] is invalid attribute for sort_keys")
            }
            return Page.Term(field.sortKey, isDescending: index < directions.count && directions[index] == "desc")
        }
        return controls.pageReverse ? Page.Order(terms).reversed : Page.Order(terms)
    }

    private func column(_ name: String, _ tx: Transaction) -> DocumentField? {
        Self.columns[name].flatMap { $0.declaration.isVisible == nil || tx.readsAll ? $0 : nil }
    }

    private func condition(_ name: String, _ texts: [String], _ tx: Transaction) throws -> Condition {
        guard let field = column(name, tx) else { throw Fault.invalidFilter(name) }
        if name == "shared", Rules.sharing != nil {
            let grant = RBACPolicies.grants("\(Rules.table).id", to: tx.project, action: .shared)
            return (try field.filterValue(texts[0]) == SQLValue(true) ? grant.sql : "NOT " + grant.sql, grant.values)
        }
        guard field.type.schema.isScalar else {
            guard Rules.links(of: .blank)[name] != nil else { throw Fault.invalidInput("\(name) is no filter") }
            return linked(name, texts, "> 0")
        }
        // An empty value finds NULL too.
        let column = texts.contains("") ? field.sortKey : field.column
        return ("\(column) IN (\(marks(texts.count)))", try texts.map(field.filterValue))
    }

    private func changed(since text: String) throws -> Condition {
        guard let seconds = Moment.seconds(text) else {
            throw Fault.invalidInput("changed_since is a time such as 2026-01-31T12:00:00Z")
        }
        return ("updated_at >= ?", [.text(Moment.text(seconds))])
    }

    /// `test` gets the number of tags, and compares the number of them that a resource has.
    private func tagged(_ texts: [String], _ name: String, _ test: (Int) -> String) throws -> Condition? {
        guard !texts.isEmpty else { return nil }
        let tags = Array(Set(texts.flatMap { $0.split(separator: ",").map(String.init) }))
        guard (1...50).contains(tags.count) else { throw Fault.invalidInput("\(name) lists 1 to 50 tags") }
        return linked("tags", tags, test(tags.count))
    }

    private func linked(_ relation: String, _ targets: [String], _ test: String) -> Condition {
        let own = "source_id = \(Rules.table).id AND relation = '\(relation)'"
        let sql = "(SELECT count(*) FROM link WHERE \(own) AND target IN (\(marks(targets.count)))) \(test)"
        return (sql, targets.map(\.sql))
    }
}

extension DocumentField {
    /// A value that has several forms is stored in the first.
    private var columnType: JSONSchema {
        guard case .either(let forms) = type.schema.base, let first = forms.first else { return type.schema.base }
        return first
    }

    /// The column, with a value for NULL.
    fileprivate var sortKey: String {
        switch columnType {
        case .integer, .boolean: "coalesce(\(column), -1)"
        default: name == "id" ? column : "coalesce(\(column), '')"
        }
    }

    /// A number or a string that no resource can have is no error: it finds nothing.
    fileprivate func filterValue(_ text: String) throws -> SQLValue {
        try InvalidField.within(name) {
            switch columnType {
            case .boolean: SQLValue(try Bool(json: .string(text), Coding(.query)))
            case .integer: .integer(try Int64(json: .string(text), Coding(.query)))
            default: .text((try? canonical(.string(text)))?.string ?? text)
            }
        }
    }
}
