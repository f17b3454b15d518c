import JSON
import PlatformKit
import SQL

/// The inventories of a provider. One may shrink below what is allocated, but not disappear.
struct InventoryHandlers {
    private static let generation = "resource_provider_generation"

    let database: Database
    let world: World

    func list(_ call: Call) throws -> Reply { all(of: try database.read { try Provider.of(call, in: $0) }, call) }

    func show(_ call: Call) throws -> Reply {
        let provider = try database.read { try Provider.of(call, in: $0) }
        guard let inventory = provider.inventories[call["class"]] else { throw missing(call, status: 404) }
        return provider.reply(inventory.json, to: call)
    }

    func create(_ call: Call) throws -> Reply {
        let body = try Input(call.body).allowing(Inventory.fields + [Self.generation, "resource_class"])
        let (name, inventory) = (try body.required("resource_class").string(), try Self.inventory(body, call))
        let provider = try Provider.change(call, world, in: database) { provider, rows in
            if body.optional(Self.generation) != nil { try provider.checkGeneration(in: body) }
            try NameKind.resourceClass.check([name], in: rows)
            guard provider.inventories.updateValue(inventory, forKey: name) == nil else {
                throw Fault.conflict("Update conflict: the provider already has an inventory of \(name).")
                    .coded("concurrent_update")
            }
        }
        var reply = provider.reply(inventory.json, to: call)
        reply.status = 201
        reply.headers.append(("Location", "\(call.base)/resource_providers/\(provider.id)/inventories/\(name)"))
        return reply
    }

    func update(_ call: Call) throws -> Reply {
        let body = try Input(call.body).allowing(Inventory.fields + [Self.generation])
        let inventory = try Self.inventory(body, call)
        let provider = try Provider.change(call, world, in: database) { provider, _ in
            try provider.checkGeneration(in: body)
            guard provider.inventories.updateValue(inventory, forKey: call["class"]) != nil else {
                throw missing(call, status: 400)
            }
        }
        return provider.reply(inventory.json, to: call)
    }

    func replace(_ call: Call) throws -> Reply {
        all(
            of: try Provider.change(call, world, in: database) {
                try Self.replace(&$0, with: Input(call.body), call, $1)
            },
            call)
    }

    func delete(_ call: Call) throws -> Reply {
        _ = try Provider.change(call, world, in: database) { provider, _ in
            guard provider.inventories.removeValue(forKey: call["class"]) != nil else {
                throw missing(call, status: 404)
            }
        }
        return .done
    }

    func clear(_ call: Call) throws -> Reply {
        _ = try Provider.change(call, world, in: database) { provider, _ in provider.inventories = [:] }
        return .done
    }

    /// Replaces all inventories of a provider, without saving it.
    static func replace(_ provider: inout Provider, with body: Input, _ call: Call, _ rows: SQLConnection) throws {
        let members = try body.allowing(["inventories", generation]).required("inventories").members()
        try NameKind.resourceClass.check(members.map(\.name), in: rows)
        provider.inventories = [:]
        for (name, input) in members {
            provider.inventories[name] = try inventory(input.allowing(Inventory.fields), call)
        }
        try provider.checkGeneration(in: body)
    }

    private static func inventory(_ input: Input, _ call: Call) throws -> Inventory {
        let inventory = try Inventory(input)
        guard inventory.reserved < inventory.total || inventory.reserved == inventory.total && call.has(26) else {
            let relation = call.has(26) ? "greater than" : "greater than or equal to"
            throw Fault.invalid("Invalid inventory. The reserved value is \(relation) total.")
        }
        return inventory
    }

    private func all(of provider: Provider, _ call: Call) -> Reply {
        provider.reply(["inventories": JSONValue(provider.inventories) { $0.json }], to: call)
    }

    private func missing(_ call: Call, status: UInt16) -> Fault {
        Fault(status, "No inventory of class \(call["class"].prefix(255)) for \(call["uuid"]).")
    }
}
