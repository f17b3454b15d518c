import JSON
import PlatformKit
import SQL

/// The visible resources of a type that match a query in either syntax.
struct ResourceSearch {
    private static let order = ["revision_start:asc", "started_at:asc"]
    private static let columns: [String: SearchPage.Column] = [
        "id": .required("id"), "type": .required("type"), "original_resource_id": .required("original_id"),
        "revision_start": .indexed("revised_at"), "started_at": .required("started_at"),
        "project_id": .optional("project_id", zero: "''"), "user_id": .optional("user_id", zero: "''"),
        "ended_at": .optional("ended_at", zero: "0"), "created_by_user_id": .required("creator_user"),
        "created_by_project_id": .required("creator_project"),
    ]
    /// The columns of the fields that the database can compare with a string.
    private static let textColumns = [
        "id": "id", "type": "type", "original_resource_id": "original_id", "project_id": "project_id",
        "user_id": "user_id", "created_by_user_id": "creator_user", "created_by_project_id": "creator_project",
    ]

    let type: ResourceType
    private let filter: Filter
    private let rights: Rights

    init(_ query: UserExpression, type: ResourceType, _ rights: Rights, now: Int) throws {
        self.type = type
        self.rights = rights
        filter = try Filter(query, fields: type.fields, now: now)
    }

    /// All matches, by id. Throws if there are more than `Limits.searchResults`.
    func all(_ budget: Budget, in rows: SQLConnection) throws -> [Resource] {
        var found: [Resource] = []
        try scan(narrowedBy: filter.equalities).run(budget, in: rows) { row in
            let resource = try Resource(row)
            if try filter.isEmpty || filter.matches(ResourceView(resource).stored, budget) { found.append(resource) }
            guard found.count <= Limits.searchResults else {
                throw Fault.invalid("The search matches more than \(Limits.searchResults) resources. Narrow it.")
            }
            return true
        }
        return found.sorted { $0.id < $1.id }
    }

    func page(_ query: ListQuery, in rows: SQLConnection) throws -> LinkedPage<ResourceView> {
        let page = try request(query, key: "id", in: rows)
        let scan = scan(narrowedBy: filter.equalities)
        let found = try page.rows(of: scan, columns: Self.columns, filter: filter, in: rows) {
            try ResourceView(Resource($0)).stored
        }
        return try found.map { try ResourceView(Resource($0)) }
    }

    /// A page of the matching revisions, of one resource or of all.
    func history(of id: Resource.ID?, _ query: ListQuery, in rows: SQLConnection) throws -> LinkedPage<ResourceView> {
        let page = try request(query, key: Revision.key, in: rows)
        let budget = Budget()
        // Other fields may have had other values in earlier revisions.
        var scan = scan(narrowedBy: filter.equalities.filter { ["id", "type"].contains($0.field) })
        if let id { scan.filter.add("id", is: id) }
        let start = try page.marker.map { marker -> JSONValue in
            guard let row = try scan.row(String(marker.prefix { $0 != "@" }), in: rows),
                let revision = try revisions(of: Resource(row), budget, in: rows).first(where: { $0.marker == marker })
            else { throw Fault.unknownMarker }
            return revision.fields
        }
        let found: LinkedPage<Revision> = try page.select(after: start) { offer in
            try scan.run(budget, in: rows) { row in
                for revision in try revisions(of: Resource(row), budget, in: rows) {
                    let fields = revision.fields
                    if try filter.matches(fields, budget) { offer((revision.marker, revision), fields) }
                }
                return true
            }
        }
        return try found.map { try $0.view() }
    }

    private func request(_ query: ListQuery, key: String, in rows: SQLConnection) throws -> SearchPage {
        var fields = type.fields
        if type.id == "generic", !query.sort.isEmpty {
            fields += try (ResourceType.builtIn + ResourceType.all(in: rows)).flatMap(\.attributes.names)
        }
        return try SearchPage(query, key: key, fields: fields, order: Self.order)
    }

    /// Oldest first.
    private func revisions(of resource: Resource, _ budget: Budget, in rows: SQLConnection) throws -> [Revision] {
        let id = resource.id
        let current = Revision(id: id, number: resource.revision, document: ResourceView(resource).stored)
        guard resource.revision > 0 else { return [current] }
        let earlier = try rows.rows("SELECT * FROM revision WHERE resource_id = ? ORDER BY number", [id.sql])
        try budget.spend(earlier.reduce(0) { $0 + $1.weight }, on: .rows)
        return try earlier.map { Revision(id: id, number: $0.int("number"), document: try $0.document()) } + [current]
    }

    /// The database leaves out rows that cannot match. The filter still decides about the others.
    private func scan(narrowedBy equalities: [Filter.Equality]) -> Scan {
        var scan = Scan(table: Resource.table, scopes: rights.scopes("project_id", "creator_project"))
        scan.order = Page.Order(["revised_at", "started_at", "id"].map { Page.Term($0) })
        if type.id != "generic" { scan.filter.add("type", is: type.id) }
        for (field, value) in equalities {
            if let column = Self.textColumns[field] {
                scan.filter.add(column, is: value)
            } else if let condition = type.attributes[field]?.condition(field, equals: value) {
                scan.filter.add(condition.sql, condition.values)
            }
        }
        return scan
    }
}

/// A revision that a search examines. It is decoded only if it ends up in the page.
private struct Revision {
    /// The field that identifies it in a list. It is not shown.
    static let key = "marker"

    /// The resource may have moved since the document was stored.
    let id: Resource.ID
    let number: Int
    let document: JSONValue

    var marker: String { "\(id)@\(number)" }

    /// What filters and sort terms apply to.
    var fields: JSONValue {
        document.with([
            JSONMember("id", id.stored), JSONMember("revision", number.stored), JSONMember(Self.key, marker.stored),
        ])
    }

    func view() throws -> ResourceView {
        var view = try ResourceView(responseBody: document)
        view.id = id
        return view
    }
}
