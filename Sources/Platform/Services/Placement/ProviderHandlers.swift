import PlatformKit
import SQL
import ServiceAPI

/// Which providers to list.
struct ProviderQuery: Query {
    var name: String?
    @Field(.providerUUID) var uuid: ProviderID?
    @Field(.since(3)) var memberOf: [String] = []
    @Field(.since(4)) var resources: [String] = []
    @Field(.since(14)) var inTree: [ProviderID] = []
    @Field(.since(18)) var required: [String] = []

    fileprivate var group: AllocationCandidatesQuery.Group {
        AllocationCandidatesQuery.Group {
            $0.memberOf = memberOf
            $0.resources = resources
            $0.inTree = inTree
            $0.required = required
        }
    }
}

/// Resource providers, with their aggregates, traits and usages.
struct ProviderHandlers {
    private static let maxAggregates = 1000
    private static let maxTreeSize = 1000

    let database: Database
    let world: World
    let cache: ProviderCache

    func list(_ call: Call, _ query: ProviderQuery) throws -> [ResourceProviderView] {
        var group = try RequestGroup(query.group, suffix: "", call)
        let providers = try database.read { rows in
            try group.resolve(in: rows)
            return try cache.providers(in: rows)
        }
        let named = providers.filter { (query.name ?? $0.name) == $0.name && (query.uuid ?? $0.id) == $0.id }
        return named.filter(group.isMet).map(view)
    }

    func create(_ call: Call, _ request: CreateProviderRequest) throws -> FullResponse<ResourceProviderView> {
        let provider = try insert(request)
        return call.response(view(provider), modified: provider.updatedAt, location: provider.path)
    }

    func createWithoutView(_ call: Call, _ request: CreateProviderRequest) throws -> FullResponse<NoContent> {
        call.response(.done, location: try insert(request).path)
    }

    private func insert(_ request: CreateProviderRequest) throws -> Provider {
        let id = request.uuid ?? ProviderID(world.newID())
        var provider = Provider(id: id, name: request.fields.name, root: id)
        try database.write { rows in
            guard try Provider.find(provider.id, in: rows) == nil else {
                throw Fault.conflict("Conflicting resource provider uuid: \(provider.id) already exists.")
                    .coded("duplicate_name")
            }
            try save(&provider, under: request.fields.parentProviderUUID, in: rows)
        }
        return provider
    }

    func show(_ call: Call) throws -> FullResponse<ResourceProviderView> {
        let provider = try read(call)
        return call.response(view(provider), modified: provider.updatedAt)
    }

    func update(_ call: Call, _ body: Deferred<UpdateProviderRequest>) throws -> FullResponse<ResourceProviderView> {
        let provider = try database.write { rows in
            var provider = try Provider.of(call, in: rows)
            let request = try body.decode()
            provider.name = request.name
            let newParent = request.$parentProviderUUID.isGiven ? request.parentProviderUUID : provider.parent
            guard call.has(37) || provider.parent == nil || provider.parent == newParent else {
                throw Fault.invalid("Changing or removing a provider's parent needs microversion 1.37.")
            }
            try save(&provider, under: newParent, in: rows)
            return provider
        }
        return call.response(view(provider), modified: provider.updatedAt)
    }

    func delete(_ call: Call) throws -> NoContent {
        try database.write { rows in
            let provider = try Provider.of(call, in: rows)
            let ids: [SQLValue] = [provider.root.sql, provider.id.sql]
            guard try Provider.all(where: "root_id = ? AND parent_id = ? LIMIT 1", ids, in: rows).isEmpty else {
                throw Fault.conflict("Unable to delete parent resource provider \(provider.id): It has children.")
                    .coded("resource_provider.cannot_delete_parent")
            }
            guard provider.used.isEmpty else {
                throw Fault.conflict("Unable to delete resource provider \(provider.id): It has allocations.")
                    .coded("resource_provider.inuse")
            }
            try provider.delete(in: rows)
        }
        return .done
    }

    func usages(_ call: Call) throws -> FullResponse<ProviderUsagesView> {
        let provider = try read(call)
        var view = ProviderUsagesView()
        view.usages = provider.inventories.mapValues { _ in 0 }.merging(provider.used) { $1 }
        view.generation = provider.generation
        return call.response(view, modified: provider.updatedAt)
    }

    func aggregates(_ call: Call) throws -> FullResponse<ProviderAggregates> { aggregates(of: try read(call), call) }

    func setAggregates(_ call: Call, _ body: Deferred<ProviderAggregates>) throws -> FullResponse<ProviderAggregates> {
        let provider = try Provider.change(call, world, in: database) { provider, _ in
            let request = try body.decode()
            try assign(request.aggregates, to: &provider)
            try provider.check(generation: request.generation)
        }
        return aggregates(of: provider, call)
    }

    /// Neither checks nor advances the generation.
    func setAggregateList(_ call: Call, _ body: Deferred<[AggregateID]>) throws -> FullResponse<ProviderAggregates> {
        let provider = try database.write { rows in
            var provider = try Provider.of(call, in: rows)
            try assign(body.decode(), to: &provider)
            try provider.save(at: world.seconds, in: rows)
            return provider
        }
        return aggregates(of: provider, call)
    }

    private func assign(_ spelled: [AggregateID], to provider: inout Provider) throws {
        let ids = try spelled.map { try $0.canonicalUUID() }
        provider.aggregates = Set(ids)
        guard provider.aggregates.count == ids.count else { throw InvalidField("It has non-unique elements.") }
        guard ids.count <= Self.maxAggregates else {
            throw Fault.invalid("A provider can be in at most \(Self.maxAggregates) aggregates.")
        }
        provider.aggregateSpellings = Dictionary(zip(ids, spelled).filter { $0.0 != $0.1 }) { first, _ in first }
    }

    func traits(_ call: Call) throws -> FullResponse<ProviderTraits> { traits(of: try read(call), call) }

    func setTraits(_ call: Call, _ request: ProviderTraits) throws -> FullResponse<ProviderTraits> {
        let provider = try Provider.change(call, world, in: database) { provider, rows in
            try provider.check(generation: request.generation)
            provider.traits = Set(request.traits)
            try NameKind.trait.check(provider.traits, in: rows)
        }
        return traits(of: provider, call)
    }

    func deleteTraits(_ call: Call) throws -> NoContent {
        _ = try Provider.change(call, world, in: database) { provider, _ in provider.traits = [] }
        return .done
    }

    private func read(_ call: Call) throws -> Provider { try database.read { try Provider.of(call, in: $0) } }

    /// Saves a provider with a unique name, and moves it with its descendants if its parent changes.
    private func save(_ provider: inout Provider, under parent: ProviderID?, in rows: SQLConnection) throws {
        guard
            try Provider.all(where: "name = ? AND id <> ?", [.text(provider.name), provider.id.sql], in: rows)
                .isEmpty
        else {
            throw Fault.conflict("Conflicting resource provider name: \(provider.name) already exists.")
                .coded("duplicate_name")
        }
        guard parent != provider.parent else { return try provider.save(at: world.seconds, in: rows) }
        let tree = try Provider.all(where: "root_id = ?", [provider.root.sql], in: rows)
        let children = Dictionary(grouping: tree, by: \.parent)
        provider.parent = parent
        var moved = [provider]
        var next = 0
        while next < moved.count {
            moved += children[moved[next].id] ?? []
            next += 1
        }
        var root = provider.id
        if let parent {
            guard !moved.contains(where: { $0.id == parent }) else {
                throw Fault.invalid("Creating a loop in the provider tree is not allowed.")
            }
            guard let found = try Provider.find(parent, in: rows) else {
                throw Fault.invalid("The parent provider UUID does not exist.")
            }
            root = found.root
            let size = try rows.row("SELECT count(*) AS n FROM provider WHERE root_id = ?", [root.sql])?.integer("n")
            guard root == provider.root && !tree.isEmpty || Int(size ?? 0) + moved.count <= Self.maxTreeSize else {
                throw Fault.invalid("A provider tree has at most \(Self.maxTreeSize) providers.")
            }
        }
        for index in moved.indices {
            moved[index].root = root
            try moved[index].save(at: world.seconds, in: rows)
        }
        provider = moved[0]
    }

    private func aggregates(of provider: Provider, _ call: Call) -> FullResponse<ProviderAggregates> {
        var view = ProviderAggregates()
        view.aggregates = provider.aggregates.map { provider.aggregateSpellings[$0] ?? $0 }.sorted()
        view.generation = provider.generation
        return call.response(view, modified: provider.updatedAt)
    }

    private func traits(of provider: Provider, _ call: Call) -> FullResponse<ProviderTraits> {
        var view = ProviderTraits()
        view.traits = provider.traits.sorted()
        view.generation = provider.generation
        return call.response(view, modified: provider.updatedAt)
    }

    private func view(_ provider: Provider) -> ResourceProviderView {
        let path = "/placement" + provider.path
        var view = ResourceProviderView()
        view.uuid = provider.id
        view.name = provider.name
        view.generation = provider.generation
        view.links = [LinkView("self", path)] + ResourceProviderView.parts.map { LinkView($0.key, "\(path)/\($0.key)") }
        view.parentProviderUUID = provider.parent
        view.rootProviderUUID = provider.root
        return view
    }
}
