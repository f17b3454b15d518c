import JSON
import PlatformKit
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

    /// The same callers, but only through another service of this process. That binds administrators too.
    var throughService: Rule {
        var rule = self
        rule.accepts = { _, call in call.isByService && call.address == nil }
        return rule
    }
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
    func find<Item: Owned>(_ type: Item.Type, _ id: String? = nil, in rows: SQLConnection) throws -> Item {
        let id = id ?? self["id"]
        guard let item = try Item.find(id, in: rows), maySee(item) else {
            throw Fault.notFound(Item.kind, id)
        }
        return item
    }

    func maySee(_ item: some Owned) -> Bool { isAdmin || item.projectID == caller?.project?.id }

    /// The id for a new resource. Another service may choose it, so that it can repeat a request after a crash.
    func newID(_ chosen: String?, _ change: Change) throws -> String {
        guard let chosen, isByService else { return change.newID() }
        return try Validation.uuid(chosen, "id")
    }

    /// A query parameter that is true or false.
    func flag(_ name: String) throws -> Bool {
        guard let text = query(name) else { return false }
        guard let value = text.isEmpty ? true : ValueDecoder.boolean(text) else {
            throw Fault.invalid("Value '\(text.prefix(100))' for \(name) is not a boolean.")
        }
        return value
    }

    /// The `links` of a resource.
    func links(_ collection: String, _ id: String) -> JSONValue {
        let path = "\(parameters["project"].map { "/\($0)" } ?? "")/\(collection)/\(id)"
        return [
            ["rel": "self", "href": .string("\(base)/v3\(path)")], ["rel": "bookmark", "href": .string(base + path)],
        ]
    }
}

extension Fault {
    static let chosenID = Fault.invalid("Additional properties are not allowed ('id' was unexpected).")

    static func notFound(_ kind: String, _ id: String) -> Fault {
        Fault(404, "\(kind) \(id.prefix(255)) could not be found.")
    }
}

/// One of the things that `POST .../action` can do. The body's only member names it.
struct Action: Sendable {
    let name: String
    let rule: Rule
    var since = 0
    let handler: Route.Handler

    init(_ name: String, _ rule: Rule, since: Int = 0, _ handler: @escaping Route.Handler) {
        (self.name, self.rule, self.since, self.handler) = (name, rule, since, handler)
    }

    fileprivate var described: RouteAction { RouteAction(name, rule, since: Microversion(3, since)) }

    /// A handler that picks the action and checks its rule.
    fileprivate static func dispatch(_ actions: [Action]) -> Route.Handler {
        { call in
            guard let members = call.body.members, members.count == 1 else {
                throw Fault.invalid("The body must name exactly one action.")
            }
            guard let action = actions.first(where: { $0.name == members[0].name && call.speaks($0.since) }) else {
                throw Fault.invalid("There is no such action: \(members[0].name.prefix(100))")
            }
            guard let caller = call.caller else { throw Fault.unauthorized }
            try action.rule.authorize(caller, call)
            return try action.handler(call)
        }
    }
}

extension Route {
    /// A route whose body names one of several actions.
    init(_ method: String, _ path: String, _ rule: Rule, since first: Microversion? = nil, actions: [Action]) {
        self = Route(method, path, rule, since: first, Action.dispatch(actions)).offering(actions.map(\.described))
    }
}

extension Reply {
    static let accepted = Reply(202)
}
