import PlatformKit
import SQL
import ServiceAPI

/// Traits and resource classes are both names: standard ones, and custom ones that an administrator has created.
enum NameKind: String {
    case trait
    case resourceClass = "resource class"

    private var standard: Set<String> { self == .trait ? StandardNames.traits : StandardNames.resourceClasses }

    func all(in rows: SQLConnection) throws -> [String] {
        let custom = try rows.rows("SELECT name FROM custom_name WHERE kind = ? ORDER BY name", [.text(rawValue)])
        return standard.sorted() + custom.compactMap { $0.text("name") }
    }

    /// Throws unless all names exist.
    func check(_ names: some Sequence<String>, status: UInt16 = 400, in rows: SQLConnection) throws {
        for name in names where !standard.contains(name) {
            guard try rows.row("SELECT 1 FROM custom_name WHERE kind = ? AND name = ?", key(name)) != nil else {
                throw Fault(status, "No such \(rawValue): \(name.prefix(255)).")
            }
        }
    }

    /// Returns false if the name exists already.
    func create(_ name: String, in rows: SQLConnection) throws -> Bool {
        guard PlacementLimits.isWellFormed(name), name.hasPrefix("CUSTOM_"), name != "CUSTOM_" else {
            throw Fault.invalid(
                "A custom \(rawValue) starts with CUSTOM_, goes on with A-Z, 0-9 and _, and has at most 255 characters."
            )
        }
        return try rows.run("INSERT OR IGNORE INTO custom_name VALUES (?, ?)", key(name)) == 1
    }

    func delete(_ name: String, in rows: SQLConnection) throws {
        try check([name], status: 404, in: rows)
        guard try rows.run("DELETE FROM custom_name WHERE kind = ? AND name = ?", key(name)) == 1 else {
            throw Fault.invalid("Cannot change or delete standard \(rawValue) \(name).")
        }
    }

    private func key(_ name: String) -> [SQLValue] { [.text(rawValue), .text(name)] }
}

/// Which traits to list.
struct TraitQuery: Query {
    /// `in:A,B` or `startswith:A`.
    var name: String?
    @Field(.oneOf(["true", "false"], ignoringCase: true)) var associated: String?
}

/// The name of a new or renamed resource class.
struct ResourceClassRequest: Document {
    @Field(.placementName) var name: String
}

/// A resource class.
struct ResourceClassView: Document {
    static let envelope = Envelope(nil, list: "resource_classes")

    var name = ""
    var links: [LinkView] = []
}

/// `/traits` and `/resource_classes`.
struct NameHandlers {
    let database: Database
    let world: World
    let cache: ProviderCache

    func listTraits(_ call: Call, _ query: TraitQuery) throws -> [String] {
        var names = try database.read { try NameKind.trait.all(in: $0) }
        if let filter = query.name {
            if filter.hasPrefix("in:") {
                let wanted = Set(filter.dropFirst(3).split(separator: ",").map(String.init))
                names = names.filter(wanted.contains)
            } else if filter.hasPrefix("startswith:") {
                names = names.filter { $0.hasPrefix(filter.dropFirst("startswith:".count)) }
            } else {
                throw Fault.invalid("Badly formatted name parameter. Use name=in:A,B or name=startswith:A.")
            }
        }
        if let isWanted = query.associated.flatMap({ Bool($0) }) {
            let used = Set(try database.read(cache.providers).flatMap(\.traits))
            names = names.filter { used.contains($0) == isWanted }
        }
        return names.sorted()
    }

    func showTrait(_ call: Call) throws -> NoContent {
        try database.read { try NameKind.trait.check([call["name"]], status: 404, in: $0) }
        return .done
    }

    func putTrait(_ call: Call) throws -> FullResponse<NoContent> {
        let status: UInt16 = try create(.trait, call["name"]) ? 201 : 204
        return call.response(.done, status: status, modified: world.seconds, location: "/traits/\(call["name"])")
    }

    func deleteTrait(_ call: Call) throws -> NoContent { try delete(.trait, call["name"]) { $0.traits.contains($1) } }

    func listClasses(_ call: Call) throws -> [ResourceClassView] {
        try database.read { try NameKind.resourceClass.all(in: $0) }.map(view)
    }

    func showClass(_ call: Call) throws -> ResourceClassView {
        try database.read { try NameKind.resourceClass.check([call["name"]], status: 404, in: $0) }
        return view(call["name"])
    }

    func createClass(_ call: Call, _ request: ResourceClassRequest) throws -> FullResponse<NoContent> {
        guard try create(.resourceClass, request.name) else {
            throw Fault.conflict("Conflicting resource class already exists: \(request.name).")
        }
        return call.response(.done, location: "/resource_classes/\(request.name)")
    }

    func putClass(_ call: Call) throws -> FullResponse<NoContent> {
        let status: UInt16 = try create(.resourceClass, call["name"]) ? 201 : 204
        return call.response(.done, status: status, location: "/resource_classes/\(call["name"])")
    }

    func renameClass(_ call: Call, _ request: ResourceClassRequest) throws -> ResourceClassView {
        let old = call["name"]
        let new = request.name
        try database.write { rows in
            try NameKind.resourceClass.delete(old, in: rows)
            guard try NameKind.resourceClass.create(new, in: rows) else {
                throw Fault.conflict("Resource class already exists: \(new).")
            }
            for var provider in try cache.providers(in: rows) where provider.inventories[old] != nil {
                provider.inventories[new] = provider.inventories.removeValue(forKey: old)
                provider.used[new] = provider.used.removeValue(forKey: old)
                try provider.save(at: world.seconds, in: rows)
            }
            try rows.run("UPDATE allocation SET resource_class = ? WHERE resource_class = ?", [.text(new), .text(old)])
        }
        return view(new)
    }

    func deleteClass(_ call: Call) throws -> NoContent {
        try delete(.resourceClass, call["name"]) { $0.inventories[$1] != nil }
    }

    private func create(_ kind: NameKind, _ name: String) throws -> Bool {
        try database.write { try kind.create(name, in: $0) }
    }

    private func delete(_ kind: NameKind, _ name: String, isUsed: (Provider, String) -> Bool) throws -> NoContent {
        try database.write { rows in
            try kind.delete(name, in: rows)
            guard try !cache.providers(in: rows).contains(where: { isUsed($0, name) }) else {
                throw Fault.conflict("The \(kind.rawValue) \(name) is in use by a resource provider.")
            }
        }
        return .done
    }

    private func view(_ name: String) -> ResourceClassView {
        ResourceClassView(name: name, links: [LinkView("self", "/placement/resource_classes/\(name)")])
    }
}
