import JSON
import PlatformKit
import SQL

/// Named references to secrets. Only a generic one can change.
struct Container: Item {
    enum Kind: String, StoredValue {
        case generic, rsa, certificate

        /// The names that its entries must and may have; `nil` for any.
        var names: (required: Set<String?>, optional: Set<String?>)? {
            switch self {
            case .generic: nil
            case .rsa: (["public_key", "private_key"], ["private_key_passphrase"])
            case .certificate: (["certificate"], ["private_key", "private_key_passphrase", "intermediates"])
            }
        }
    }

    struct Entry: StoredValue, Hashable {
        let name: String?
        let secretID: String
    }

    static let table = "container"
    static let consumerFields = ["name", "URL"]

    let id, projectID, creatorID: String
    let name: String?
    let createdAt: Int64
    var updatedAt: Int64
    var acl: AccessList?
    var isPrivate = false
    var consumers: [Consumer] = []
    let type: Kind
    var entries: [Entry]

    var expiresAt: Int64? { nil }

    func view(for call: Call) -> JSONValue {
        let references: [JSONValue] = entries.map {
            ["name": $0.name.stored, "secret_ref": .string(Secret.url(of: $0.secretID, call))]
        }
        let own: JSONValue = ["name": name.stored, "type": type.stored, "secret_refs": .array(references)]
        return .object((own.members ?? []) + commonView(for: call))
    }
}

struct ContainerRoutes: Sendable {
    private struct Reference: Decodable {
        let name: String?
        let secretRef: String

        var entry: Container.Entry {
            Container.Entry(name: name, secretID: String(secretRef.split(separator: "/").last ?? ""))
        }
    }

    private struct Creation: Decodable {
        let name: String?
        let type: Container.Kind
        let secretRefs: [Reference]?
    }

    let context: Context

    private static let maxEntries = 100

    var all: [Route] {
        [
            Route("GET", "/containers", .member("containers:get")) { call in
                let filters = call.query.filter { ["name", "type"].contains($0.name) && !$0.value.isEmpty }
                return try context.list(Container.self, call, where: filters.map { ("\($0) = ?", [.text($1)]) })
            },
            Route("POST", "/containers", .member("containers:post"), create),
            Route("GET", "/containers/{id}", .anybody("container:get")) {
                Reply(200, try context.read(Container.self, $0).view(for: $0))
            },
            Route("DELETE", "/containers/{id}", .member("container:delete")) { call in
                try context.write(Container.self, call) {
                    try context.owned(Container.self, call, in: $0).delete(in: $0)
                }
                return .done
            },
            Route("POST", "/containers/{id}/secrets", .member("container_secret:post")) { call in
                let container = try changeEntries(call) { container, entry, rows in
                    guard !container.entries.contains(entry) else {
                        throw Fault.conflict("The container already has this secret under this name.")
                    }
                    container.entries.append(entry)
                    try check(container, new: [entry], call, rows)
                }
                return Reply(201, ["container_ref": container.url(call)])
            },
            Route("DELETE", "/containers/{id}/secrets", .member("container_secret:delete")) { call in
                try changeEntries(call) { container, entry, _ in
                    guard let index = container.entries.firstIndex(of: entry) else {
                        throw Fault(404, "The container does not have this secret under this name.")
                    }
                    container.entries.remove(at: index)
                }
                return .done
            },
        ]
    }

    private func create(_ call: Call) throws -> Reply {
        let (request, owner) = (try call.request(Creation.self, named: "container"), try context.owner(call))
        let now = context.world.now
        try requireShort(["name": request.name])
        let container = Container(
            id: context.world.newID(), projectID: owner.project, creatorID: owner.user, name: request.name,
            createdAt: now, updatedAt: now, type: request.type, entries: (request.secretRefs ?? []).map(\.entry))
        return try context.create(container, call) { try check(container, new: container.entries, call, $0) }
    }

    @discardableResult
    private func changeEntries(
        _ call: Call, _ body: (inout Container, Container.Entry, SQLConnection) throws -> Void
    ) throws -> Container {
        let entry = try call.request(Reference.self, named: "secret").entry
        return try context.change(Container.self, call) { container, rows in
            guard container.type == .generic else { throw Fault.invalid("Only a generic container can change.") }
            try body(&container, entry, rows)
        }
    }

    private func check(_ container: Container, new: [Container.Entry], _ call: Call, _ rows: SQLConnection) throws {
        guard container.entries.count <= Self.maxEntries else {
            throw Fault.invalid("A container has at most \(Self.maxEntries) secrets.")
        }
        let (names, named) = (Set(container.entries.map(\.name)), container.entries.compactMap(\.name))
        guard Set(named).count == named.count else { throw Fault.invalid("Two secrets have the same name.") }
        if let (required, optional) = container.type.names,
            !required.isSubset(of: names) || !names.isSubset(of: required.union(optional))
        {
            let (must, may) = (required.compactMap(\.self).sorted(), optional.compactMap(\.self).sorted())
            throw Fault.invalid(
                "A container of this type needs \(must.joined(separator: " and ")), and may have "
                    + "\(may.joined(separator: ", ")).")
        }
        for entry in new {
            try requireShort(["A secret's name": entry.name])
            _ = try context.readable(Secret.self, entry.secretID, call, in: rows)
        }
    }
}
