import JSON

/// The projects in which a command looks for resources.
package enum ProjectScope: Equatable, Sendable {
    /// That of the session.
    case own
    case other(id: String)
    case all

    /// The id, if it is one other project.
    var projectID: String? { if case .other(let id) = self { id } else { nil } }

    func includes(_ project: String) -> Bool { projectID ?? project == project }
}

extension CloudSession {
    /// - Parameter project: a name or an id.
    package func scope(project: String?, isAll: Bool = false) throws -> ProjectScope {
        guard isAll || project != nil else { return .own }
        let client = ProjectClient(self)
        if let project, try client.ownID(of: project) != nil { return .own }
        guard isAdministrator else { throw LaunchError("only an administrator can look into other projects") }
        guard let id = try project.map(client.projectID) else { return .all }
        return id == self.project ? .own : .other(id: id)
    }

    /// The name of a project, or its id if it has been deleted.
    func projectName(_ id: String) throws -> String {
        try ifFound { try send(.identity, "GET", "/projects/\(id)") }?["project"]?["name"]?.string ?? id
    }

    /// Such as " in the project shop". Empty for the session's own.
    func mention(_ id: String?) throws -> String {
        guard let id, id != project else { return "" }
        return " in the project \(try projectName(id))"
    }

    /// A table with a first column that names each row's project, if it has those of all projects.
    func table(_ rows: [[String]], ownedBy owners: [String], in scope: ProjectScope) throws -> [[String]] {
        guard scope == .all else { return rows }
        let names = Dictionary(uniqueKeysWithValues: try Set(owners).map { ($0, try projectName($0)) })
        return zip(["PROJECT"] + owners.map { names[$0] ?? $0 }, rows).map { [$0] + $1 }
    }
}
