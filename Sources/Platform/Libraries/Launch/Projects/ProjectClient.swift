import JSON
import Login
import PlatformKit
import ServiceAPI

/// `ringfort project create` and `list`.
package struct ProjectClient {
    private struct Project: Decodable {
        let id, name: String
        let domainID: String?
        let enabled: Bool
    }

    let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    /// `members` are names or ids of existing users.
    package func create(_ name: String, description: String?, domain: String?, members: [String]) throws
        -> CommandResult
    {
        let users = try members.map(id(ofMember:))
        let role = try users.isEmpty ? nil : id(of: "member", "role")
        var fields = [JSONMember("name", .string(name))]
        if let description { fields.append(JSONMember("description", .string(description))) }
        if let domain { fields.append(JSONMember("domain_id", .string(try id(of: domain, "domain")))) }
        let created = try session.send(.identity, "POST", "/projects", ["project": .object(fields)])
        let project: Project = try created.decoded("project")
        if let role {
            for user in users {
                try session.send(.identity, "PUT", "/projects/\(project.id)/users/\(user)/roles/\(role)")
            }
        }
        return CommandResult(created["project"] ?? .null, "Created project \(project.name) (\(project.id)).")
    }

    /// With the deleted projects that still have resources.
    package func list() throws -> CommandResult {
        var projects: [Project] = []
        while true {
            let marker = projects.suffix(1).map { (name: "marker", value: $0.id) }
            let page = try session.send(.identity, "GET", CloudSession.target("/projects", marker))
            let found: [Project] = try page.decoded("projects")
            projects += found
            if found.isEmpty || page["links"]?["next"]?.string == nil { break }
        }
        let deleted = try deletedProjects()
        let rows: [[String?]] =
            projects.sorted { $0.name < $1.name }.map {
                [$0.name, $0.id, $0.domainID, ($0.enabled ? ProjectState.enabled : .disabled).rawValue]
            } + deleted.map { [$0.name, $0.id, nil, ProjectState.deleted.rawValue] }
        let documents = rows.map { row in
            JSONValue.object(zip(["name", "id", "domain_id", "state"], row).map { JSONMember($0, JSONValue($1)) })
        }
        let notes = deleted.map {
            "\($0.name ?? $0.id) is deleted, but has resources (\($0.kinds.joined(separator: ", "))). "
                + "Run: ringfort project delete \($0.id) --purge"
        }
        let table = [["NAME", "ID", "DOMAIN", "STATE"]] + rows.map { $0.map { $0 ?? "-" } }
        return CommandResult(.array(documents), table: table, notes: notes)
    }

    /// Shows whether a project requires encryption, after changing that if `isRequired` is given.
    package func encryption(of project: String, isRequired: Bool?) throws -> CommandResult {
        let id = try ownID(of: project) ?? self.id(of: project, "project")
        let path = "/v1/project-encryption/\(id)"
        if let isRequired {
            try session.submit(.keyManager, "PUT", path, ProjectEncryption { $0.required = isRequired })
        }
        let required = try isRequired ?? session.get(ProjectEncryption.self, .keyManager, path).required
        return CommandResult(
            ["id": .string(id), "required": .bool(required)],
            required
                ? "All new volumes and objects of project \(project) are encrypted."
                : "Project \(project) does not require encryption.")
    }

    /// A name means a deleted project only if no existing one has it. An id that is not known may be a deleted one's.
    func projectID(_ wanted: String) throws -> String {
        let existing = try matches(wanted, "project")
        if !existing.isEmpty { return try CloudSession.choose(wanted, among: existing, "project") }
        let deleted = try deletedProjects()
        let isID = wanted.utf8.count == 32 && wanted.allSatisfy(\.isHexDigit)
        if isID, !deleted.contains(where: { $0.name == wanted }) { return wanted }
        return try CloudSession.choose(wanted, among: deleted.map { ($0.id, $0.name) }, "project")
    }

    /// The id of a member's own project, if that is the one. Only administrators can search projects by name.
    func ownID(of wanted: String) throws -> String? {
        guard !session.isAdministrator else { return nil }
        guard wanted != session.project else { return wanted }
        let own: Named = try session.send(.identity, "GET", "/projects/\(session.project)").decoded("project")
        return own.name == wanted ? own.id : nil
    }

    private func deletedProjects() throws -> [DeletedProject] {
        try session.ifFound { try session.list(.identity, "/deleted_projects", "deleted_projects") } ?? []
    }

    /// A name with a colon is that of the store's user, as in `ringfort user`.
    private func id(ofMember name: String) throws -> String {
        let id = try id(of: name, "user")
        guard name.contains(":"),
            try session.send(.identity, "GET", "/users/\(id)")["user"]?["store_user"]?.string != name
        else { return id }
        throw LaunchError(
            "\(name) is not the store's user of that name, but the identity service's. If you mean them, give \(id)")
    }

    private func id(of wanted: String, _ kind: String) throws -> String {
        try CloudSession.choose(wanted, among: matches(wanted, kind), kind)
    }

    private func matches(_ wanted: String, _ kind: String) throws -> [(id: String, name: String?)] {
        guard !wanted.isEmpty else { throw LaunchError("the name of a \(kind) cannot be empty") }
        var found: [Named] = try session.list(.identity, "/\(kind)s", "\(kind)s", where: ["name": wanted])
        if wanted.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "-") }),
            let one = try session.ifFound({ try session.send(.identity, "GET", "/\(kind)s/\(wanted)") })
        {
            found.append(try one.decoded(kind))
        }
        return found.map { ($0.id, $0.name) }
    }
}
