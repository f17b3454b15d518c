import PlatformKit
import SQL
import ServiceAPI

/// Named references to secrets. Only a generic one can change.
struct Container: Item {
    /// A secret under a name.
    struct Entry: StoredValue, Hashable {
        let name: String?
        let secretID: Secret.ID

        init(_ request: SecretContainerEntry) {
            name = request.name
            secretID = ResourceID(request.secretRef.split(separator: "/").last.map(String.init) ?? request.secretRef)
        }
    }

    static let table = "container"

    let id: ResourceID<Container>
    let projectID, creatorID: String
    let name: String?
    let createdAt: Int64
    var updatedAt: Int64
    var acl: AccessList?
    var isPrivate = false
    var consumers: [Consumer<SecretContainerConsumer>] = []
    let type: SecretContainerType
    var entries: [Entry]

    /// The names that its entries must and may have; `nil` for any.
    var allowedNames: (required: Set<String?>, optional: Set<String?>)? {
        switch type {
        case .generic: nil
        case .rsa: (["public_key", "private_key"], ["private_key_passphrase"])
        case .certificate: (["certificate"], ["private_key", "private_key_passphrase", "intermediates"])
        }
    }

    func view(for call: Call) -> SecretContainerView {
        var view = SecretContainerView()
        view.containerRef = url(call)
        view.name = name
        view.type = type
        view.secretRefs = entries.map { entry in
            SecretContainerEntry { view in
                view.name = entry.name
                view.secretRef = Secret.url(of: entry.secretID, call)
            }
        }
        view.creatorID = creatorID
        view.state = KeyManagerState(created: createdAt, updated: updatedAt)
        view.consumers = consumers.map(\.fields)
        return view
    }
}

/// The filters of a list of containers.
struct ContainerQuery: Query {
    @Field(.inline) var common: ItemQuery
    var type: [String] = []
}

/// Containers and their entries.
struct ContainerRoutes: Sendable {
    let context: Context

    private static let maxEntries = 100

    var all: [Route] {
        [
            Route(.get, "/containers", .member("containers:get"), run: list),
            Route(.post, "/containers", .member("containers:post"), 201, run: create),
            Route(.get, "/containers/{id}", .anybody("container:get")) {
                try context.read(Container.self, $0).view(for: $0)
            },
            Route(.delete, "/containers/{id}", .member("container:delete")) { try context.delete(Container.self, $0) },
            Route(.post, "/containers/{id}/secrets", .member("container_secret:post"), 201, run: add),
            Route(.delete, "/containers/{id}/secrets", .member("container_secret:delete"), run: remove),
        ]
    }

    private func list(_ call: Call, _ query: ContainerQuery) throws -> WindowView<SecretContainerView> {
        var filter = Page.Filter()
        filter.require("type", toEqual: query.type)
        return try context.list(Container.self, call, query.common, where: filter)
    }

    private func create(_ call: Call, _ request: CreateSecretContainerRequest) throws -> FullResponse<
        SecretContainerReference
    > {
        let owner = try context.owner(call)
        let now = context.world.now
        let container = Container(
            id: ResourceID(context.world.newID()), projectID: owner.project, creatorID: owner.user, name: request.name,
            createdAt: now, updatedAt: now, type: request.type, entries: request.secretRefs.map(Container.Entry.init))
        try context.create(container) { try check($0, new: $0.entries, call, $1) }
        let url = container.url(call)
        return FullResponse(SecretContainerReference { $0.containerRef = url }, headers: [("Location", url)])
    }

    private func add(_ call: Call, _ request: SecretContainerEntry) throws -> SecretContainerReference {
        let entry = Container.Entry(request)
        let container = try changeEntries(call) { container, rows in
            guard !container.entries.contains(entry) else {
                throw Fault.conflict("The container already has this secret under this name.")
            }
            container.entries.append(entry)
            try check(container, new: [entry], call, rows)
        }
        return SecretContainerReference { $0.containerRef = container.url(call) }
    }

    private func remove(_ call: Call, _ request: SecretContainerEntry) throws -> NoContent {
        try changeEntries(call) { container, _ in
            guard let index = container.entries.firstIndex(of: Container.Entry(request)) else {
                throw Fault(404, "The container does not have this secret under this name.")
            }
            container.entries.remove(at: index)
        }
        return .done
    }

    @discardableResult
    private func changeEntries(_ call: Call, _ body: (inout Container, SQLConnection) throws -> Void) throws
        -> Container
    {
        try context.change(Container.self, call) { container, rows in
            guard container.type == .generic else { throw Fault.invalid("Only a generic container can change.") }
            try body(&container, rows)
        }
    }

    private func check(_ container: Container, new: [Container.Entry], _ call: Call, _ rows: SQLConnection) throws {
        guard container.entries.count <= Self.maxEntries else {
            throw Fault.invalid("A container has at most \(Self.maxEntries) secrets.")
        }
        let names = Set(container.entries.map(\.name))
        let named = container.entries.compactMap(\.name)
        guard Set(named).count == named.count else { throw Fault.invalid("Two secrets have the same name.") }
        if let (required, optional) = container.allowedNames,
            !required.isSubset(of: names) || !names.isSubset(of: required.union(optional))
        {
            let must = required.compactMap(\.self).sorted()
            let may = optional.compactMap(\.self).sorted()
            throw Fault.invalid(
                "A container of this type needs \(must.joined(separator: " and ")), and may have "
                    + "\(may.joined(separator: ", ")).")
        }
        for entry in new {
            _ = try context.readable(Secret.self, entry.secretID, call, in: rows)
        }
    }
}
