import JSON
import PlatformKit
import SQL

/// Resource providers, with their aggregates, traits and usages.
struct ProviderHandlers {
    private static let maxAggregates = 1000
    private static let maxTreeSize = 1000

    let database: Database
    let world: World
    let cache: ProviderCache

    func list(_ call: Call) throws -> Reply {
        try call.allowQuery(["name": 0, "uuid": 0, "member_of": 3, "resources": 4, "in_tree": 14, "required": 18])
        let (name, id) = (call.query("name"), try call.query("uuid").map { try Input.uuid($0) })
        var group = try RequestGroup(call, suffix: "")
        let providers = try database.read { rows in
            try group.resolve(in: rows)
            return try cache.providers(in: rows)
        }
        let found = providers.filter { (name ?? $0.name) == $0.name && (id ?? $0.id) == $0.id && group.isMet(by: $0) }
        return Reply(200, ["resource_providers": .array(found.map { view($0, call) })])
    }

    func create(_ call: Call) throws -> Reply {
        let body = try Input(call.body).allowing(call.known(["name": 0, "uuid": 0, "parent_provider_uuid": 14]))
        var provider = Provider(
            id: try body.optional("uuid")?.uuid() ?? world.newID(),
            name: try body.required("name").string(maxLength: 200))
        try database.write { rows in
            guard try Provider.find(provider.id, in: rows) == nil else {
                throw Fault.conflict("Conflicting resource provider uuid: \(provider.id) already exists.")
                    .coded("duplicate_name")
            }
            try save(&provider, under: parent(in: body), in: rows)
        }
        var reply = call.has(20) ? provider.reply(view(provider, call), to: call, hasGeneration: false) : Reply(201)
        reply.headers.append(("Location", "\(call.base)/resource_providers/\(provider.id)"))
        return reply
    }

    func show(_ call: Call) throws -> Reply {
        let provider = try read(call)
        return provider.reply(view(provider, call), to: call, hasGeneration: false)
    }

    func update(_ call: Call) throws -> Reply {
        try database.write { rows in
            var provider = try Provider.of(call, in: rows)
            let body = try Input(call.body).allowing(call.known(["name": 0, "parent_provider_uuid": 14]))
            provider.name = try body.required("name").string(maxLength: 200)
            let newParent = try body.optional("parent_provider_uuid") == nil ? provider.parent : parent(in: body)
            guard call.has(37) || provider.parent == nil || provider.parent == newParent else {
                throw Fault.invalid("Changing or removing a provider's parent needs microversion 1.37.")
            }
            try save(&provider, under: newParent, in: rows)
            return provider.reply(view(provider, call), to: call, hasGeneration: false)
        }
    }

    func delete(_ call: Call) throws -> Reply {
        try database.write { rows in
            let provider = try Provider.of(call, in: rows)
            let ids: [SQLValue] = [.text(provider.root), .text(provider.id)]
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

    func usages(_ call: Call) throws -> Reply {
        let provider = try read(call)
        let usages = provider.inventories.mapValues { _ in 0 }.merging(provider.used) { $1 }
        return provider.reply(["usages": JSONValue(usages) { .integer($0) }], to: call)
    }

    func aggregates(_ call: Call) throws -> Reply { aggregates(of: try read(call), call) }

    func setAggregates(_ call: Call) throws -> Reply {
        try database.write { rows in
            var provider = try Provider.of(call, in: rows)
            var list = Input(call.body)
            if call.has(19) {
                list = try list.allowing(["aggregates", "resource_provider_generation"]).required("aggregates")
            }
            let ids = try list.elements().map { try $0.uuid() }
            provider.aggregates = Set(ids)
            guard provider.aggregates.count == ids.count else { throw list.invalid("It has non-unique elements") }
            guard ids.count <= Self.maxAggregates else {
                throw Fault.invalid("A provider can be in at most \(Self.maxAggregates) aggregates.")
            }
            let spellings = try zip(ids, list.elements().map { try $0.string() })
            provider.aggregateSpellings = Dictionary(spellings.filter { $0.0 != $0.1 }) { first, _ in first }
            if call.has(19) {
                try provider.checkGeneration(in: Input(call.body))
                provider.generation += 1
            }
            try provider.save(at: world.seconds, in: rows)
            return aggregates(of: provider, call)
        }
    }

    func traits(_ call: Call) throws -> Reply { traits(of: try read(call), call) }

    func setTraits(_ call: Call) throws -> Reply {
        let body = try Input(call.body).allowing(["traits", "resource_provider_generation"])
        let names = Set(try body.required("traits").elements().map { try $0.string() })
        let provider = try Provider.change(call, world, in: database) { provider, rows in
            try provider.checkGeneration(in: body)
            try NameKind.trait.check(names, in: rows)
            provider.traits = names
        }
        return traits(of: provider, call)
    }

    func deleteTraits(_ call: Call) throws -> Reply {
        _ = try Provider.change(call, world, in: database) { provider, _ in provider.traits = [] }
        return .done
    }

    private func read(_ call: Call) throws -> Provider { try database.read { try Provider.of(call, in: $0) } }

    private func parent(in body: Input) throws -> String? {
        try body.optional("parent_provider_uuid").flatMap { $0.value == .null ? nil : try $0.uuid() }
    }

    /// Saves a provider with a unique name, and moves it with its descendants if its parent changes.
    private func save(_ provider: inout Provider, under parent: String?, in rows: SQLConnection) throws {
        guard
            try Provider.all(where: "name = ? AND id <> ?", [.text(provider.name), .text(provider.id)], in: rows)
                .isEmpty
        else {
            throw Fault.conflict("Conflicting resource provider name: \(provider.name) already exists.")
                .coded("duplicate_name")
        }
        guard parent != provider.parent else { return try provider.save(at: world.seconds, in: rows) }
        let tree = try Provider.all(where: "root_id = ?", [.text(provider.root)], in: rows)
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
            let size = try rows.row("SELECT count(*) AS n FROM provider WHERE root_id = ?", [.text(root)])?.integer("n")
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

    private func aggregates(of provider: Provider, _ call: Call) -> Reply {
        let spelled = Set(provider.aggregates.map { provider.aggregateSpellings[$0] ?? $0 })
        return provider.reply(["aggregates": JSONValue(sorted: spelled)], to: call, hasGeneration: call.has(19))
    }

    private func traits(of provider: Provider, _ call: Call) -> Reply {
        provider.reply(["traits": JSONValue(sorted: provider.traits)], to: call)
    }

    private func view(_ provider: Provider, _ call: Call) -> JSONValue {
        let path = "/placement/resource_providers/\(provider.id)"
        let parts = call.known([
            "self": 0, "inventories": 0, "usages": 0, "aggregates": 1, "traits": 6, "allocations": 11,
        ])
        let links = parts.map { part -> JSONValue in
            ["rel": .string(part), "href": .string(part == "self" ? path : "\(path)/\(part)")]
        }
        let view: JSONValue = [
            "uuid": .string(provider.id), "name": .string(provider.name), "generation": .integer(provider.generation),
            "links": .array(links),
        ]
        return view.adding("parent_provider_uuid", JSONValue(provider.parent), if: call.has(14))
            .adding("root_provider_uuid", .string(provider.root), if: call.has(14))
    }
}
