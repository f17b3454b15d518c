import JSON
import PlatformKit
import SQL

/// The visible resources of a type that match a query in either syntax.
struct ResourceSearch {
    static let order = ["revision_start:asc", "started_at:asc"]
    private static let columns: [String: Listing.Column] = [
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

    init(_ query: JSONValue, type: ResourceType, _ rights: Rights, now: Int) throws {
        self.type = type
        self.rights = rights
        filter = try Filter(query, fields: type.fields, now: now)
    }

    /// All matches, by id. Throws if there are more than `Limits.searchResults`.
    func all(_ budget: Budget, in rows: SQLConnection) throws -> [Resource] {
        var found: [Resource] = []
        try scan(narrowedBy: filter.equalities).run(budget, in: rows) { row in
            let resource = try Resource(row)
            if try filter.isEmpty || filter.matches(resource.view, budget) { found.append(resource) }
            guard found.count <= Limits.searchResults else {
                throw Fault.invalid("The search matches more than \(Limits.searchResults) resources. Narrow it.")
            }
            return true
        }
        return found.sorted { $0.id < $1.id }
    }

    func page(_ listing: Listing, in rows: SQLConnection) throws -> Listing.Page {
        try listing.page(of: scan(narrowedBy: filter.equalities), columns: Self.columns, filter: filter, in: rows) {
            try Resource($0).view
        }
    }

    /// A page of the matching revisions, of one resource or of all.
    func history(of id: String?, _ listing: Listing, in rows: SQLConnection) throws -> Listing.Page {
        let budget = Budget()
        // Other fields may have had other values in earlier revisions.
        var scan = scan(narrowedBy: filter.equalities.filter { ["id", "type"].contains($0.field) })
        if let id { scan.conditions.append(Condition("id", is: id)) }
        let start = try listing.marker.map { marker -> JSONValue in
            guard let row = try scan.row(String(marker.prefix { $0 != "@" }), in: rows),
                let revision = try Resource(row).history(budget, in: rows).first(where: {
                    $0.field(Resource.revisionKey).string == marker
                })
            else { throw Fault.unknownMarker }
            return revision
        }
        return try listing.page(after: start) { offer in
            try scan.run(budget, in: rows) { row in
                for revision in try Resource(row).history(budget, in: rows) where try filter.matches(revision, budget) {
                    offer(revision)
                }
                return true
            }
        }
    }

    /// The database leaves out rows that cannot match. The filter still decides about the others.
    private func scan(narrowedBy equalities: [Filter.Equality]) -> Scan {
        let own = ["project_id", "creator_project"].map { Condition($0, is: rights.project) }
        var scan = Scan(table: Resource.table, scopes: rights.readsAll ? [.always] : own)
        scan.keys = ["revised_at", "started_at", "id"].map { Scan.Key(expression: $0) }
        if type.id != "generic" { scan.conditions.append(Condition("type", is: type.id)) }
        for (field, value) in equalities {
            let isText = ["string", "uuid"].contains(type.attributes.field(field).field("type").plainText)
            // JSON has these characters as they are.
            let isPlain = value.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || " -_.".contains($0)) }
            if let column = Self.textColumns[field] {
                scan.conditions.append(Condition(column, is: value))
            } else if isText, isPlain {
                scan.conditions.append(Condition("attributes LIKE ?", [.text("%\(value)%")]))
            }
        }
        return scan
    }
}
