import PlatformKit
import SQL
import ServiceAPI

/// The five operations that every resource has, and the frame of its other routes.
struct ResourceRoutes<Rules: Resource>: Sendable {
    typealias Item = Rules.Item

    /// The resource that these are nested in: `{parent}` in their path.
    private struct Parent: Sendable {
        let column: String
        /// Throws 404 unless the caller sees it.
        let visibleID: @Sendable (Call, Transaction) throws -> String
        let idIn: @Sendable (Item) -> String
        /// Throws unless it is the caller's, and returns what makes a new resource its child.
        let adoption: @Sendable (Call, Transaction) throws -> (inout Item) -> Void
    }

    let context: Context
    let path: String
    /// The key of the resource in the requests and responses of `show` and `update`.
    var member = Item.name
    /// Whether members of a project may not change it.
    private let isAdminOnly: Bool
    private var parent: Parent?

    init(context: Context, type: Rules.Type, path: String, isAdminOnly: Bool = false) {
        self.context = context
        self.path = path
        self.isAdminOnly = isAdminOnly
    }

    /// The same routes for the children of a resource, which have its id in a field and its column.
    func nested<Outer: Resource>(
        in outer: Outer.Type, _ field: any WritableKeyPath<Item, Outer.ID> & Sendable, column: String
    ) -> Self {
        var routes = self
        routes.parent = Parent(
            column: column, visibleID: { call, tx in try tx.visible(outer, call.pathID("parent")).id.text },
            idIn: { $0[keyPath: field].text },
            adoption: { call, tx in
                let owner = try tx.owned(outer, call.pathID("parent"))
                return { child in
                    child[keyPath: field] = owner.id
                    child.projectID = owner.projectID
                }
            })
        return routes
    }

    var all: [Route] { [list, create, show, update, delete] }
    var list: Route { Route(.get, path, reader, .returns(Item.envelope.ofList), run: listPage) }
    var create: Route { Route(.post, path, rule("create"), 201, run: createAll) }
    var show: Route { Route(.get, path + "/{id}", reader, .returns(Envelope(member)), run: showOne) }

    var update: Route {
        let options: RouteOption = [.takes(Envelope(member)), .returns(Envelope(member)), .errors(412)]
        return Route(.put, path + "/{id}", rule("update"), options, run: updateOne)
    }

    var delete: Route {
        change(.delete, "", "delete") { item, _, tx in
            try tx.delete(Rules.self, item)
            return NoContent.done
        }
    }

    // MARK: Other routes

    /// A route that reads from one resource that the caller sees.
    func read<View: RouteOutput & Sendable>(
        _ suffix: String, _ options: RouteOption = [],
        run body: @escaping @Sendable (Item, Call, Transaction) throws -> View
    ) -> Route {
        Route(.get, path + "/{id}" + suffix, reader, options) { (call: Call) in
            try context.read(call) { tx in try body(find(call, tx), call, tx) }
        }
    }

    /// A route without a body that changes one resource of the caller's.
    func change<View: RouteOutput & Sendable>(
        _ method: Route.Method, _ suffix: String, _ verb: String, _ options: RouteOption = [],
        run body: @escaping @Sendable (Item, Call, Transaction) throws -> View
    ) -> Route {
        Route(method, path + "/{id}" + suffix, rule(verb), [options, .errors(412)]) { (call: Call) in
            try write(call, verb) { item, tx in try body(item, call, tx) }
        }
    }

    /// The same with a body.
    func action<Request: FieldValue, View: RouteOutput & Sendable>(
        _ method: Route.Method, _ suffix: String, _ verb: String, _ options: RouteOption = [],
        run body: @escaping @Sendable (Item, Request, Transaction) throws -> View
    ) -> Route {
        Route(method, path + "/{id}" + suffix, rule(verb), [options, .errors(412)]) {
            (call: Call, request: Submitted<Request>) in
            try write(call, verb) { item, tx in try body(item, request.get(), tx) }
        }
    }

    /// Changes the resource in the path, if it is the caller's and has the revision that `If-Match` names.
    func write<Result: Sendable>(
        _ call: Call, _ verb: String, certificates: [String: String] = [:], _ body: (Item, Transaction) throws -> Result
    ) throws -> Result {
        try context.write(call, certificates: certificates) { tx in
            try Rules.lock(call.pathID(), tx)
            let item = try find(call, tx)
            guard try verb == "delete" ? Rules.mayDelete(item, tx) : tx.owns(item) else {
                throw Fault.notAuthorized("\(verb)_\(Rules.table)")
            }
            try Self.checkRevision(item.common.revisionNumber, call)
            return try body(item, tx)
        }
    }

    func rule(_ verb: String) -> Rule {
        let action = "\(verb)_\(Rules.table)"
        guard isAdminOnly else { return .member(action) }
        var rule = Rule(action)
        // As in Neutron, bad values and a resource that the caller cannot see are reported before the missing role.
        rule.beforeRefusal = { call in
            try Submitted<Item>.checkValues(of: call, in: member)
            if verb == "update" { try context.read(call) { tx in _ = try find(call, tx) } }
        }
        return rule
    }

    private var reader: Rule { .reader("get_\(Rules.table)") }

    // MARK: Handlers

    func createAll(_ call: Call, _ creation: Creation<Item>) throws -> EitherResponse<Rules.View, [Rules.View]> {
        let valid = creation.requests.compactMap { try? $0.get() }
        let network = creation.isBulk ? nil : valid.first.flatMap(Rules.network)
        let locks = [network.map(Lock.network), (call.caller?.project?.id).map(Lock.project)].compactMap(\.self)
        let certificates = try Rules.certificates(for: valid, call, context)
        let views = try context.write(call, expecting: locks, certificates: certificates) { tx in
            let adopt = try parent?.adoption(call, tx)
            let created = try creation.requests.enumerated().map { done, request in
                guard tx.workload.total <= Workload.bulkLimit else {
                    throw Fault.invalidInput(
                        "the request is too much work at once; create fewer than \(done) of these at a time")
                }
                return try tx.create(Rules.self, request.get(), preset: adopt)
            }
            return try created.map { try tx.view(Rules.self, $0) }
        }
        return creation.isBulk ? .second(views) : .first(views[0])
    }

    private func listPage(_ call: Call, _ query: ListQuery<Rules>) throws -> Paged<Selected<Rules.View>> {
        try Rules.prepareList(of: query.project, call, context)
        return try context.read(call) { tx in
            let within: Condition? = try parent.map { ("\($0.column) = ?", [try $0.visibleID(call, tx).sql]) }
            return try query.page(within: within, call, tx)
        }
    }

    private func showOne(_ call: Call, _ query: FieldsQuery) throws -> Selected<Rules.View> {
        try context.read(call) { tx in query.select(from: try tx.view(Rules.self, find(call, tx))) }
    }

    private func updateOne(_ call: Call, _ request: Submitted<Update<Item>>) throws -> Rules.View {
        let valid = [try? request.get().fields].compactMap(\.self)
        return try write(call, "update", certificates: Rules.certificates(for: valid, call, context)) { item, tx in
            try tx.view(Rules.self, tx.update(Rules.self, item, request.get().fields))
        }
    }

    private func find(_ call: Call, _ tx: Transaction) throws -> Item {
        let parentID = try parent?.visibleID(call, tx)
        let item = try tx.visible(Rules.self, call.pathID())
        guard parent?.idIn(item) == parentID else { throw Rules.notFound(item.id) }
        return item
    }

    private static func checkRevision(_ current: Int, _ call: Call) throws {
        guard let header = call.header("if-match") else { return }
        let parts = header.filter { $0 != "\"" }.split(separator: "=")
        guard parts.count == 2, parts[0] == "revision_number", let revision = Int(parts[1]) else {
            throw Fault.badRequest("If-Match must be revision_number=N.")
        }
        guard revision == current else {
            throw Fault.named(
                412, "RevisionNumberConstraintFailed", "Constrained to \(revision), but current revision is \(current)")
        }
    }
}

extension Rule {
    /// Those who may look at a project, and readers of the whole cloud.
    static func reader(_ action: String) -> Rule {
        Rule(action) { caller, _ in
            caller.mayRead || caller.project != nil && !caller.roles.isDisjoint(with: ["reader", "member", "manager"])
        }
    }

    /// Administrators, and readers of the whole cloud.
    static func auditor(_ action: String) -> Rule { Rule(action) { caller, _ in caller.mayRead } }
}
