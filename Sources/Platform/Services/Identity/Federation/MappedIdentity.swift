import JSON
import PlatformKit

/// Who somebody is here whom an identity provider knows, and where he belongs.
struct MappedIdentity: Equatable, Sendable {
    /// A thing that is called by its id, or by its name.
    enum Reference: Hashable, Sendable {
        case id(String)
        case name(String)
    }

    struct Group: Hashable, Sendable {
        let reference: Reference
        /// Only names have one.
        let domain: Reference?
    }

    struct Project: Hashable, Sendable {
        let name: String
        let domain: Reference?
        /// Names.
        let roles: [String]
    }

    var id: String?
    var name: String?
    var email: String?
    var domain: Reference?
    /// Whether he is a user of this service, and not one that is made for him.
    var isLocal = false
    var hasUser = false
    var groups: Set<Group> = []
    var projects: [Project] = []
}

/// What a rule of a mapping makes of the claims that it has found.
struct LocalPart: Sendable {
    private struct User: Sendable {
        let id: Template?
        let name: Template?
        let email: Template?
        let domain: Domain?
        let isLocal: Bool
    }

    private struct Domain: Sendable {
        let id: Template?
        let name: Template?

        func reference(_ found: [[String]]) throws(Fault) -> MappedIdentity.Reference? {
            if let id { return .id(try id.text(found)) }
            if let name { return .name(try name.text(found)) }
            return nil
        }
    }

    private struct Project: Sendable {
        let name: Template
        let domain: Domain?
        let roles: [Template]
    }

    private let user: User?
    private let groupID: Template?
    private let groupName: (name: Template, domain: Domain)?
    private let groupIDs: Template?
    private let groupNames: Template?
    private let domain: Domain?
    private let projects: [Project]?

    /// - Parameter places: how many `{0}`, `{1}`... there are.
    init(_ json: JSONValue, places: Int) throws(Fault) {
        try json.expectOnly(["user", "group", "groups", "group_ids", "domain", "projects"], in: "'local'")
        func template(_ object: JSONValue, _ name: String) throws(Fault) -> Template? {
            guard let value = object[name] else { return nil }
            guard let text = value.string else { throw .invalid("Invalid input: '\(name)' is a text") }
            return try Template(text, places: places)
        }
        func domain(_ object: JSONValue) throws(Fault) -> Domain? {
            guard let domain = object["domain"] else { return nil }
            try domain.expectOnly(["id", "name"], in: "'domain'")
            return Domain(id: try template(domain, "id"), name: try template(domain, "name"))
        }
        if let user = json["user"] {
            try user.expectOnly(["id", "name", "email", "domain", "type"], in: "'user'")
            guard ["ephemeral", "local", nil].contains(user["type"]?.string) else {
                throw .invalid("Invalid input: the 'type' of a user is ephemeral or local")
            }
            self.user = User(
                id: try template(user, "id"), name: try template(user, "name"), email: try template(user, "email"),
                domain: try domain(user), isLocal: user["type"]?.string == "local")
        } else {
            user = nil
        }
        let group = json["group"] ?? [:]
        try group.expectOnly(["id", "name", "domain"], in: "'group'")
        groupID = try template(group, "id")
        if let name = try template(group, "name"), let domain = try domain(group) {
            groupName = (name, domain)
        } else {
            groupName = nil
        }
        guard json["group"] == nil || (groupID == nil) != (groupName == nil) else {
            throw .invalid("Invalid input: 'group' has an 'id', or a 'name' with its 'domain'")
        }
        groupIDs = try template(json, "group_ids")
        groupNames = try template(json, "groups")
        self.domain = try domain(json)
        guard groupNames == nil || self.domain != nil else {
            throw .invalid("Invalid rule: both 'groups' and 'domain' keywords must be specified.")
        }
        guard let projects = json["projects"] else {
            self.projects = nil
            return
        }
        var parsed: [Project] = []
        for project in projects.array ?? [.null] {
            try project.expectOnly(["name", "roles", "domain"], in: "'projects'")
            guard let name = try template(project, "name"), let named = project["roles"]?.array else {
                throw .invalid("Invalid input: each of 'projects' has a 'name' and 'roles'")
            }
            var roles: [Template] = []
            for role in named {
                guard let name = try template(role, "name") else {
                    throw .invalid("Invalid input: each role has a 'name'")
                }
                roles.append(name)
            }
            parsed.append(Project(name: name, domain: try domain(project), roles: roles))
        }
        self.projects = parsed
    }

    /// - Parameters:
    ///   - found: what `{0}`, `{1}`... stand for.
    ///   - hasSharedDomain: whether `domain` is also that of users and projects which have none.
    func add(to identity: inout MappedIdentity, _ found: [[String]], hasSharedDomain: Bool) throws(Fault) {
        let shared = try domain?.reference(found)
        let usual = hasSharedDomain ? shared : nil
        // The first one counts.
        if let user, !identity.hasUser {
            identity.hasUser = true
            identity.id = try user.id?.text(found)
            identity.name = try user.name?.text(found)
            identity.email = try user.email?.text(found)
            identity.domain = try user.domain?.reference(found) ?? usual
            identity.isLocal = user.isLocal
        }
        if let groupID { identity.groups.insert(.init(reference: .id(try groupID.text(found)), domain: nil)) }
        if let groupName {
            identity.groups.insert(
                .init(
                    reference: .name(try groupName.name.text(found)), domain: try groupName.domain.reference(found)))
        }
        for id in try groupIDs?.texts(found) ?? [] { identity.groups.insert(.init(reference: .id(id), domain: nil)) }
        for name in try groupNames?.texts(found) ?? [] {
            identity.groups.insert(.init(reference: .name(name), domain: shared))
        }
        guard let projects else { return }
        identity.projects = []
        for project in projects {
            var roles: [String] = []
            for role in project.roles { roles.append(try role.text(found)) }
            identity.projects.append(
                .init(
                    name: try project.name.text(found), domain: try project.domain?.reference(found) ?? usual,
                    roles: roles))
        }
    }
}

/// A text with `{0}` in it.
private struct Template: Sendable {
    private enum Part: Sendable {
        case text(String)
        case place(Int)
    }

    private let parts: [Part]

    /// Throws for places that there are not.
    init(_ text: String, places: Int) throws(Fault) {
        var parts: [Part] = []
        var rest = text[...]
        while let start = rest.firstIndex(of: "{") {
            parts.append(.text(String(rest[..<start])))
            guard let end = rest[start...].firstIndex(of: "}"),
                let place = Int(rest[start...].dropFirst().prefix { $0 != "}" }),
                0..<places ~= place
            else {
                throw .invalid(
                    "Invalid rule: \(text.prefix(200)) refers to a remote match that doesn't exist: there are \(places), from {0} on."
                )
            }
            parts.append(.place(place))
            rest = rest[rest.index(after: end)...]
        }
        self.parts = (parts + [.text(String(rest))]).filter { if case .text("") = $0 { false } else { true } }
    }

    /// One text. Throws where a claim has several values, or none.
    func text(_ found: [[String]]) throws(Fault) -> String {
        var text = ""
        for part in parts {
            switch part {
            case .text(let plain): text += plain
            case .place(let place):
                guard found[place].count == 1 else {
                    throw Fault(
                        401, "The mapping wants one value where the identity provider has \(found[place].count).")
                }
                text += found[place][0]
            }
        }
        return text
    }

    /// All values of a claim, where nothing else stands beside it.
    func texts(_ found: [[String]]) throws(Fault) -> [String] {
        if parts.count == 1, case .place(let place) = parts[0] { return found[place] }
        return [try text(found)]
    }
}
