import PlatformKit
import SQL
import ServiceAPI

/// One inventory of a provider, as it is shown and replaced.
struct ProviderInventory: Document {
    @Field(.inline) var inventory: ResourceInventory
    @Field("resource_provider_generation") var generation: Int
}

/// One more inventory for a provider.
struct CreateInventoryRequest: Document {
    @Field(.placementName) var resourceClass: String
    @Field(.inline) var inventory: ResourceInventory
    @Field(["resource_provider_generation", .notNull]) var generation: Int?
}

/// The inventories of a provider. One may shrink below what is allocated, but not disappear.
struct InventoryHandlers {
    let database: Database
    let world: World

    func list(_ call: Call) throws -> FullResponse<ProviderInventories> {
        all(of: try database.read { try Provider.of(call, in: $0) }, call)
    }

    func show(_ call: Call) throws -> FullResponse<ProviderInventory> {
        let provider = try database.read { try Provider.of(call, in: $0) }
        guard let inventory = provider.inventories[call["class"]] else { throw missing(call, status: 404) }
        return call.response(view(inventory, of: provider), modified: provider.updatedAt)
    }

    func create(_ call: Call, _ request: CreateInventoryRequest) throws -> FullResponse<ProviderInventory> {
        let name = request.resourceClass
        let provider = try Provider.change(call, world, in: database) { provider, rows in
            if let generation = request.generation { try provider.check(generation: generation) }
            try NameKind.resourceClass.check([name], in: rows)
            guard provider.inventories.updateValue(request.inventory, forKey: name) == nil else {
                throw Fault.conflict("Update conflict: the provider already has an inventory of \(name).")
                    .coded("concurrent_update")
            }
        }
        let path = "\(provider.path)/inventories/\(name)"
        return call.response(view(request.inventory, of: provider), modified: provider.updatedAt, location: path)
    }

    func update(_ call: Call, _ request: ProviderInventory) throws -> FullResponse<ProviderInventory> {
        let provider = try Provider.change(call, world, in: database) { provider, _ in
            try provider.check(generation: request.generation)
            guard provider.inventories.updateValue(request.inventory, forKey: call["class"]) != nil else {
                throw missing(call, status: 400)
            }
        }
        return call.response(view(request.inventory, of: provider), modified: provider.updatedAt)
    }

    func replace(_ call: Call, _ request: Deferred<ProviderInventories>) throws -> FullResponse<ProviderInventories> {
        let provider = try Provider.change(call, world, in: database) {
            try $0.replaceInventories(request.decode(), in: $1)
        }
        return all(of: provider, call)
    }

    func delete(_ call: Call) throws -> NoContent {
        _ = try Provider.change(call, world, in: database) { provider, _ in
            guard provider.inventories.removeValue(forKey: call["class"]) != nil else {
                throw missing(call, status: 404)
            }
        }
        return .done
    }

    func clear(_ call: Call) throws -> NoContent {
        _ = try Provider.change(call, world, in: database) { provider, _ in provider.inventories = [:] }
        return .done
    }

    private func view(_ inventory: ResourceInventory, of provider: Provider) -> ProviderInventory {
        var view = ProviderInventory()
        view.inventory = inventory
        view.generation = provider.generation
        return view
    }

    private func all(of provider: Provider, _ call: Call) -> FullResponse<ProviderInventories> {
        var view = ProviderInventories()
        view.inventories = provider.inventories
        view.generation = provider.generation
        return call.response(view, modified: provider.updatedAt)
    }

    private func missing(_ call: Call, status: UInt16) -> Fault {
        Fault(status, "No inventory of class \(call["class"].prefix(255)) for \(call["uuid"]).")
    }
}
