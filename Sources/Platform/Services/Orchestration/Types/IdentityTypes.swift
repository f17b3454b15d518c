import JSON
import PlatformKit

extension ResourceType {
    static let identity = [
        domain, project, role, user, userGroup, assignments(of: "user", .users), assignments(of: "group", .groups),
    ]

    private static let named: [Property] = [.string("name").updatable, .string("description").updatable]
    private static let enabled = Property.boolean("enabled").or(true).updatable
    private static let inDomain = Property.reference("domain", .domains).or("default").immutable
    private static let grants = Property.list(
        "roles",
        of: [.reference("role", .roles).required, .reference("project", .projects), .reference("domain", .domains)]
    ).unsent.updatable

    private static let domain: ResourceType = {
        let api = RESTResource(collection: .domains)
        return api.type("OS::Keystone::Domain", "A domain.", named + [enabled]).with {
            $0.delete = { domain in
                try domain.session.sendUnlessGone("PATCH", .domains, [domain.id], body: ["domain": ["enabled": false]])
                return try api.delete(domain)
            }
        }
    }()

    private static let project = RESTResource(collection: .projects).type(
        "OS::Keystone::Project", "A project.",
        named + [enabled, inDomain, .reference("parent", .projects).chosen(at: "parent_id"), .list("tags").updatable],
        attributes: "name parent_id domain_id enabled is_domain")

    private static let role = RESTResource(collection: .roles).type("OS::Keystone::Role", "A role.", named)

    private static let user = RESTResource(collection: .users, extra: { try grant($0, to: ["users", $0.id]) }).type(
        "OS::Keystone::User", "A user, with groups and roles.",
        named + [
            enabled, inDomain, .string("email").updatable, .string("password").secret.updatable, grants,
            .reference("default_project", .projects).updatable, .list("groups").naming(.groups).unsent.updatable,
        ], attributes: "name default_project_id domain_id enabled password_expires_at")

    private static let userGroup = RESTResource(collection: .groups, extra: { try grant($0, to: ["groups", $0.id]) })
        .type(
            "OS::Keystone::Group", "A group of users, with roles.", named + [inDomain, grants])

    private static func assignments(of actor: String, _ collection: APICollection) -> ResourceType {
        let name = "OS::Keystone::\(actor == "user" ? "User" : "Group")RoleAssignment"
        return ResourceType(name, "Roles of an existing \(actor).", [.reference(actor, collection).required, grants])
            .with { type in
                type.service = "identity"
                type.claims = { resource in
                    let holder = try resource.resolved(actor) ?? .null
                    return Set(
                        try (resource.resolved("roles")?.elements ?? []).map { resource.key(values: [holder, $0]) })
                }
                type.converge = { try grant($0, to: [collection.plural, $0.reference(actor, in: collection) ?? ""]) }
                type.delete = { try keepOnly([], of: $0) }
            }
    }

    /// Gives a user or group the roles and groups in the resource's properties. `actor` is its path.
    private static func grant(_ resource: Resource, to actor: [String]) throws -> Bool {
        let session = resource.session
        var paths = try (resource["groups"]?.elements ?? []).map {
            ["groups", try session.id(of: $0.plainText, in: .groups)] + actor
        }
        for entry in resource["roles"]?.elements ?? [] {
            try at("roles") { try entry.requireOne(of: "project", "domain") }
            let ids = try Property.apiBody(entry, grants.keys ?? [], session)
            let target =
                ids["project_id"].map { ["projects", $0.plainText] } ?? ["domains", ids["domain_id"]?.plainText ?? ""]
            paths.append(target + actor + ["roles", ids["role_id"]?.plainText ?? ""])
        }
        return try keepOnly(Set(paths), of: resource)
    }

    /// Grants are recorded before they are made, so that a crash leaves none that a deletion would miss. One that exists
    /// already, or is refused, is not the stack's to revoke.
    private static func keepOnly(_ wanted: Set<[String]>, of resource: Resource) throws -> Bool {
        let session = resource.session
        var own = Set((resource.data["grants"]?.elements ?? []).map(\.strings))
        defer { resource.data[given: "grants"] = .array(own.map { JSONValue(strings: $0) }) }
        func isAbsent(_ path: [String]) throws -> Bool {
            try session.sendUnlessGone("HEAD", .identityRoot, path) == .none
        }
        let kinds = ["User", "Group", "UserRoleAssignment", "GroupRoleAssignment"].map { "OS::Keystone::\($0)" }
        let others = try wanted == own ? [] : resource.relatives(kinds)
        let shared = Set(others.flatMap { $0.data["grants"]?.elements ?? [] }.map(\.strings))
        let new = try wanted.subtracting(own).filter { try shared.contains($0) || isAbsent($0) }
        own.formUnion(new)
        guard new.isEmpty else { return false }
        do {
            for path in own.intersection(wanted) { try session.send("PUT", .identityRoot, path) }
        } catch let fault as Fault where fault.status < 500 {
            own = own.filter { (try? isAbsent($0)) != true }
            throw fault
        }
        for path in own.subtracting(wanted).subtracting(shared) {
            try session.sendUnlessGone("DELETE", .identityRoot, path)
        }
        own.formIntersection(wanted)
        return true
    }
}
