import JSON
import PlatformKit
import SQL

/// Traits and resource classes are both names: standard ones, and custom ones that an administrator has created.
enum NameKind: String {
    case trait
    case resourceClass = "resource class"

    private var standard: Set<String> { self == .trait ? StandardNames.traits : StandardNames.resourceClasses }

    /// Whether a name consists of capitals, digits and underscores.
    static func isWellFormed(_ name: String) -> Bool {
        (1...255).contains(name.utf8.count) && name.utf8.allSatisfy { $0 &- 65 < 26 || $0 &- 48 < 10 || $0 == 95 }
    }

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
        guard Self.isWellFormed(name), name.hasPrefix("CUSTOM_"), name != "CUSTOM_" else {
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

/// `/traits` and `/resource_classes`.
struct NameHandlers {
    let database: Database
    let world: World
    let cache: ProviderCache

    func listTraits(_ call: Call) throws -> Reply {
        try call.allowQuery(["name": 0, "associated": 0])
        var names = try database.read { try NameKind.trait.all(in: $0) }
        if let filter = call.query("name") {
            if filter.hasPrefix("in:") {
                let wanted = Set(filter.dropFirst(3).split(separator: ",").map(String.init))
                names = names.filter(wanted.contains)
            } else if filter.hasPrefix("startswith:") {
                names = names.filter { $0.hasPrefix(filter.dropFirst("startswith:".count)) }
            } else {
                throw Fault.invalid("Badly formatted name parameter. Use name=in:A,B or name=startswith:A.")
            }
        }
        if let associated = call.query("associated")?.lowercased() {
            guard let isWanted = Bool(associated) else {
                throw Fault.invalid("The query parameter \"associated\" only accepts \"true\" or \"false\".")
            }
            let used = Set(try database.read(cache.providers).flatMap(\.traits))
            names = names.filter { used.contains($0) == isWanted }
        }
        return Reply(200, ["traits": JSONValue(sorted: names)])
    }

    func showTrait(_ call: Call) throws -> Reply {
        try database.read { try NameKind.trait.check([call["name"]], status: 404, in: $0) }
        return .done
    }

    func putTrait(_ call: Call) throws -> Reply {
        let reply = try put(.trait, call["name"], at: "\(call.base)/traits")
        return call.has(15) ? reply.modified(at: world.seconds) : reply
    }

    func deleteTrait(_ call: Call) throws -> Reply { try delete(.trait, call["name"]) { $0.traits.contains($1) } }

    func listClasses(_ call: Call) throws -> Reply {
        let names = try database.read { try NameKind.resourceClass.all(in: $0) }
        return Reply(200, ["resource_classes": .array(names.map(view))])
    }

    func showClass(_ call: Call) throws -> Reply {
        try database.read { try NameKind.resourceClass.check([call["name"]], status: 404, in: $0) }
        return Reply(200, view(call["name"]))
    }

    func createClass(_ call: Call) throws -> Reply {
        let name = try Input(call.body).allowing(["name"]).required("name").string()
        let reply = try put(.resourceClass, name, at: "\(call.base)/resource_classes")
        guard reply.status == 201 else { throw Fault.conflict("Conflicting resource class already exists: \(name).") }
        return reply
    }

    /// Creates a class, or before microversion 1.7 renames one.
    func putClass(_ call: Call) throws -> Reply {
        let old = call["name"]
        if call.has(7) { return try put(.resourceClass, old, at: "\(call.base)/resource_classes") }
        let new = try Input(call.body).allowing(["name"]).required("name").string()
        try database.write { rows in
            try NameKind.resourceClass.delete(old, in: rows)
            guard try NameKind.resourceClass.create(new, in: rows) else {
                throw Fault.conflict("Resource class already exists: \(new).")
            }
            for var provider in try cache.providers(in: rows) where provider.inventories[old] != nil {
                let (inventory, used) = (
                    provider.inventories.removeValue(forKey: old), provider.used.removeValue(forKey: old)
                )
                (provider.inventories[new], provider.used[new]) = (inventory, used)
                try provider.save(at: world.seconds, in: rows)
            }
            try rows.run("UPDATE allocation SET resource_class = ? WHERE resource_class = ?", [.text(new), .text(old)])
        }
        return Reply(200, view(new))
    }

    func deleteClass(_ call: Call) throws -> Reply {
        try delete(.resourceClass, call["name"]) { $0.inventories[$1] != nil }
    }

    private func put(_ kind: NameKind, _ name: String, at collection: String) throws -> Reply {
        let isNew = try database.write { try kind.create(name, in: $0) }
        return Reply(isNew ? 201 : 204, headers: [("Location", "\(collection)/\(name)")])
    }

    private func delete(_ kind: NameKind, _ name: String, isUsed: (Provider, String) -> Bool) throws -> Reply {
        try database.write { rows in
            try kind.delete(name, in: rows)
            guard try !cache.providers(in: rows).contains(where: { isUsed($0, name) }) else {
                throw Fault.conflict("The \(kind.rawValue) \(name) is in use by a resource provider.")
            }
        }
        return .done
    }

    private func view(_ name: String) -> JSONValue {
        ["name": .string(name), "links": [["rel": "self", "href": .string("/placement/resource_classes/\(name)")]]]
    }
}
