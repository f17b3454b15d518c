package import JSON
import S3Protocol

extension CloudSession {
    /// Calls a route of the cloud port's `/store`, and returns the body of its response.
    package func administer(
        _ method: String, _ path: String, query: [(name: String, value: String)] = [], body: JSONValue? = nil
    ) throws -> JSONValue {
        do {
            return try send(.administration, method, Self.target(path, query), body)
        } catch let refusal as Refusal where refusal.status == 403 {
            throw LaunchError("\(refusal) This command needs a login with the role admin.")
        } catch let refusal as Refusal where refusal.status == 404 || refusal.status == 405 {
            throw LaunchError("\(origin) does not offer this command. Upgrade that cloud, or run it on a node.")
        }
    }

    /// The ids of the projects with this name, in all domains. Needs an administrator.
    package func projectIDs(named name: String) throws -> [String] {
        try (list(.identity, "/projects", "projects", where: ["name": name]) as [Named]).map(\.id)
    }

    /// A path with its query.
    package static func target(_ path: String, _ parameters: [(name: String, value: String)]) -> String {
        let fields = parameters.map { "\($0.name)=\(S3Escaping.component(Array($0.value.utf8)))" }
        return fields.isEmpty ? path : "\(path)?\(fields.joined(separator: "&"))"
    }

    /// The id of the only one among `all` with this id or name.
    package static func choose<ID: TextKey>(_ wanted: String, among all: [(id: ID, name: String?)], _ kind: String)
        throws
        -> ID
    {
        let found = all.first { $0.id == ID(wanted) }.map { [$0] } ?? all.filter { $0.name == wanted }
        guard let first = found.first else { throw LaunchError("there is no \(kind) \(wanted)") }
        guard found.count == 1 else {
            let ids = found.map(\.id.description).joined(separator: ", ")
            throw LaunchError("several \(kind)s are named \(wanted); use an id: \(ids)")
        }
        return first.id
    }
}
