import JSON
import PlatformKit
import ServiceAPI
import SQL

extension Rule {
    /// Anyone with a role that may look at the project.
    static func reader(_ action: String) -> Rule {
        Rule(action) { caller, _ in
            caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
        }
    }

    /// Administrators of the cloud.
    static func admin(_ action: String) -> Rule { Rule(action) }
}

extension Call {
    var isAdmin: Bool { caller?.isAdmin ?? false }

    /// The project that the token is scoped to.
    var projectID: String {
        get throws {
            guard let project = caller?.project else { throw Fault(403, "The token must be scoped to a project.") }
            return project.id
        }
    }

    var userID: String { caller?.user.id ?? "" }

    /// Whether the client speaks microversion 3.`minor` or a later one.
    func speaks(_ minor: Int) -> Bool { version.map { $0 >= Microversion(3, minor) } ?? true }

    /// The record with this id, or the one in the path. Those of other projects do not exist, except for administrators.
    func find<Item: Owned>(_ type: Item.Type, _ id: Item.ID? = nil, in rows: SQLConnection) throws -> Item {
        let id = id ?? Item.ID(self["id"])
        guard let item = try Item.find(id, in: rows), maySee(item) else {
            throw Fault.notFound(Item.kind, id)
        }
        return item
    }

    func maySee(_ item: some Owned) -> Bool { isAdmin || item.projectID == caller?.project?.id }

    /// The id for a new resource. Another service may choose it, so that it can repeat a request after a crash.
    func newID<Kind>(_ chosen: ResourceID<Kind>?, _ change: Change) throws -> ResourceID<Kind> {
        guard let chosen, isByService else { return change.newID() }
        return try FieldOption.uuid.check(chosen, named: "id")
    }

    /// The rows of the caller's project, or of all projects for an administrator who asks for them.
    func visibleProjects(all: Bool) throws -> Page.Filter {
        try all && isAdmin ? Page.Filter() : Page.Filter("project_id = ?", [.text(projectID)])
    }

    /// The `links` of a resource.
    func links(_ collection: String, _ id: some RecordID) -> [LinkView] {
        let path = "\(parameters["project"].map { "/\($0)" } ?? "")/\(collection)/\(id)"
        return [LinkView("self", "\(base)/v3\(path)"), LinkView("bookmark", base + path)]
    }
}

extension Fault {
    static let chosenID = Fault.invalid("Additional properties are not allowed ('id' was unexpected).")

    static func notFound(_ kind: String, _ id: some RecordID) -> Fault {
        Fault(404, "\(kind) \(id.description.prefix(255)) could not be found.")
    }
}

/// Whether a deletion goes ahead despite what would stop it.
struct ForceQuery: Query {
    @Field(.volumeFlag) var force = false
}

extension String? {
    /// Clients send an empty string for an optional field that they have no value for.
    var nonEmpty: String? { self == "" ? nil : self }
}
