import JSON
import PlatformKit
import SQL
import ServiceAPI

extension ResourceType {
    static let servers = [Server.type, keyPair, serverGroup, flavor]

    private static let keyPair: ResourceType = {
        let api = RESTResource(collection: .keyPairs, identity: .key(["name"]))
        let properties: [Property] = [
            .string("name").required, .string("public_key"), .string("type").oneOf("ssh", "x509").chosen(),
            .boolean("save_private_key").or(false).unsent,
        ]
        return api.type(
            "OS::Nova::KeyPair", "An SSH key for servers.", properties, attributes: "public_key private_key"
        ).with { type in
            type.create = { key in
                var body = try Property.apiBody(key.properties, properties, key.session)
                if body["public_key"] == "" { body[given: "public_key"] = .none }
                // One that was set aside returns as it was.
                body = body.with(key.data["original"]?.entries ?? [])
                let made = try key.session.send("POST", .keyPairs, body: ["keypair": body])
                if key["save_private_key"] == true, let secret = made["keypair"]?[given: "private_key"] {
                    key.data[given: "private_key"] = secret
                }
                return key.name
            }
            type.find = { key in
                guard try request("GET", key) != .none else { return nil }
                guard key.row.isInDoubt, key["save_private_key"] == true else { return key.name }
                // The private key was lost with the response.
                _ = try request("DELETE", key)
                return nil
            }
            type.show = { try request("GET", $0) }
            type.delete = { try request("DELETE", $0) == .none }
            type.check = { key in
                guard try request("GET", key) != .none else { throw Fault.unhealthy("The key pair does not exist.") }
                return true
            }
            type.attribute = { key, name, _ in name == "private_key" ? key.data[name] ?? "" : .none }
            type.simplify = { properties, _ in
                // A key that is read from a file ends with a newline.
                let words = properties["public_key"]?.string?.split(whereSeparator: \.isWhitespace) ?? []
                return properties.with([JSONMember("public_key", .string(words.joined(separator: " ")))])
            }
        }.setAsideByDeletion().with { type in
            type.release = { [delete = type.release] key, claims in
                guard key.data["original"] == .none, let shown = try request("GET", key) else {
                    return try delete(key, claims)
                }
                let names =
                    try ["public_key", "type"]
                    + (shown["user_id"]?.string == key.session.caller().user.id ? [] : ["user_id"])
                key.data[given: "original"] = .object(shown.entries.filter { names.contains($0.name) })
                return false
            }
        }
    }()

    /// A key pair belongs to a user, and another user may have one of the same name.
    private static func request(_ method: String, _ key: Resource) throws -> JSONValue? {
        let user = try key.session.caller().user.id
        let owner = key.data["user_id"]?.string ?? user
        key.data[given: "user_id"] = .string(owner)
        let query = owner == user ? [] : [(name: "user_id", value: owner)]
        do {
            return try key.session.send(method, .keyPairs, [key.row.physicalID ?? key.name], query: query)[
                "keypair"]
        } catch let fault as Fault where fault.status == 404 {
            return .none
        }
    }

    private static let serverGroup = RESTResource(
        collection: .serverGroups, identity: .key(["name"]),
        adjust: { group, body in
            (body[given: "name"], body[given: "policy"]) = (.string(group.name), group["policies"]?.elements.first)
        }
    ).type(
        "OS::Nova::ServerGroup", "Keeps servers together or apart.",
        [
            .string("name"), .list("policies").or(["anti-affinity"]).unsent,
            .map("rules", [.integer("max_server_per_host")]),
        ]
    ).with { type in
        // Groups can have the same name, so the old one keeps its members until the update has succeeded.
        type.claims = { _ in [] }
        type.find = { group in
            try group.session.list(.serverGroups, where: [("name", group.name)]).ids.first { id in
                try group.context.store.database.read { rows in
                    try Resource.Row.count(where: "physical_id = ? AND is_external = 0", [.text(id)], in: rows) == 0
                }
            }
        }
        type.vet = { group, _, _ in
            guard group["policies"] == .unknown || group["policies"]?.elements.count == 1 else {
                throw Fault.invalid("policies: A server group has exactly one policy.")
            }
        }
    }

    private static let flavor: ResourceType = {
        var api = RESTResource(collection: .flavors, identity: .key(["name"]), special: ["extra_specs", "tenants"])
        api.adjust = { flavor, body in
            (body[given: "name"], body[given: "id"]) = (
                .string(flavor.name), body["id"] ?? .string(flavor.row.physicalID ?? flavor.row.id)
            )
        }
        api.extra = { flavor in
            let (path, wanted) = ([flavor.id, "os-extra_specs"], flavor["extra_specs"]?.withStringValues ?? [:])
            for old in try flavor.show()["extra_specs"]?.entries ?? [] where wanted[old.name] == .none {
                try flavor.session.sendUnlessGone("DELETE", .flavors, path + [old.name])
            }
            if wanted != [:] { try flavor.session.send("POST", .flavors, path, body: ["extra_specs": wanted]) }
            guard flavor["is_public"] == false else { return true }
            let access = try flavor.session.send("GET", .flavors, [flavor.id, "os-flavor-access"])
            let present = try access.view([FlavorAccessView].self).map(\.tenantID)
            for (project, isAdded) in try flavor.projectChanges("tenants", from: present) {
                let action: Envelope = isAdded ? "addTenantAccess" : "removeTenantAccess"
                let body = FlavorAccessRequest(tenant: project).requestBody(in: action)
                try flavor.session.send("POST", .flavors, [flavor.id, "action"], body: body)
            }
            return true
        }
        let properties: [Property] = [
            .string("name").chosen(), .string("flavorid").sent(as: "id").chosen(at: "id"), .integer("ram").required,
            .integer("vcpus").required,
            .integer("disk").or(0),
            .integer("swap").implying(0), .integer("ephemeral").implying(0).sent(as: "OS-FLV-EXT-DATA:ephemeral"),
            .boolean("is_public").implying(true).sent(as: "os-flavor-access:is_public"),
            .map("extra_specs").unsent.updatable,
            .list("tenants").naming(.projects).unsent.updatable,
        ]
        return api.type("OS::Nova::Flavor", "A size of servers.", properties, attributes: "is_public extra_specs").with
        { type in
            type.validate = { try $0.requirePrivate(toHave: "tenants") }
            type.claims = { flavor in
                let id = flavor.row.physicalID ?? flavor.string("flavorid") ?? flavor.row.id
                return [flavor.key(values: ["name", .string(flavor.name)]), flavor.key(values: ["id", .string(id)])]
            }
            type.find = { try $0.session.show($0.string("flavorid") ?? $0.row.id, in: .flavors)?["id"]?.string }
            type.attribute = { flavor, name, _ in
                try name == "is_public" ? flavor.show()["os-flavor-access:is_public"] : .none
            }
        }.setAsideByDeletion()
    }()
}

extension JSONValue {
    /// Throws if a flavor or volume type is public and lists projects.
    func requirePrivate(toHave projects: String) throws {
        let isPublic = self["is_public"] == .none || self["is_public"] == true
        guard !isPublic || self[projects]?.elements.isEmpty ?? true else {
            throw Fault.invalid("\(projects) needs is_public to be false.")
        }
    }
}

extension Resource {
    /// The projects to add and to remove, so that exactly those in a property have access.
    func projectChanges(_ property: String, from present: [String]) throws -> [(project: String, isAdded: Bool)] {
        let wanted = Set(try (self[property]?.elements ?? []).map { try session.id(of: $0.plainText, in: .projects) })
        return wanted.symmetricDifference(present).map { ($0, wanted.contains($0)) }
    }

    /// Makes a request that a server refuses while it is busy with another task, and waits in that case.
    func waitingForServer(_ request: (Session) throws -> Void) throws {
        do { try request(session) } catch ServerFault.busy { throw Wait(for: "the server") }
    }
}
