import JSON
import PlatformKit
import ServiceAPI

extension CloudSession {
    private static let maxCandidates = 20

    /// - Parameter project: a name or an id.
    package func scope(project: String?, isAll: Bool = false) throws -> ProjectScope {
        guard isAll || project != nil else { return .own }
        let client = ProjectClient(self)
        if let project, try client.ownID(of: project) != nil { return .own }
        guard isAdministrator else { throw LaunchError("only an administrator can look into other projects") }
        guard let id = try project.map(client.projectID) else { return .all }
        return scope(of: id)
    }

    /// The scope that has only this project.
    func scope(of id: String) -> ProjectScope { id == project ? .own : .other(id: id) }

    /// The name of a project, or its id if it has been deleted or the user may not read it.
    func projectName(_ id: String) throws -> String {
        guard isAdministrator || id == project else { return id }
        if let owner = DatabaseProject.owner(of: id) { return "\(try projectName(owner)) (databases)" }
        return try ifFound { try send(.identity, "GET", "/projects/\(id)") }?["project"]?["name"]?.string ?? id
    }

    /// The one resource with this id or name. A name that several projects use is refused with the candidates.
    func choose<ID: TextKey>(_ wanted: String, among all: [(id: ID, name: String?, project: String)], _ kind: String)
        throws -> ID
    {
        let named = all.filter { $0.name == wanted }
        if Set(named.map(\.project)).count > 1, !all.contains(where: { $0.id == ID(wanted) }) {
            let shown = try named.prefix(Self.maxCandidates).map { "\($0.id) in \(try projectName($0.project))" }
            let rest = named.count > shown.count ? ", and \(named.count - shown.count) more" : ""
            throw LaunchError(
                "several \(kind)s are named \(wanted); choose one with --project, or use an id: "
                    + shown.joined(separator: ", ").printable + rest)
        }
        if named.isEmpty, scope == .own, isAdministrator, !all.contains(where: { $0.id == ID(wanted) }) {
            throw LaunchError("there is no \(kind) \(wanted) in your project; see --project and --all-projects")
        }
        return try Self.choose(wanted, among: all.map { ($0.id, $0.name) }, kind)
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
