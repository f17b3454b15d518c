import PlatformKit
import SQL
import ServiceAPI

extension Call {
    var isAdmin: Bool { caller?.isAdmin ?? false }
    var userID: String { caller?.user.id ?? "" }

    var user: Caller {
        get throws {
            guard let caller else { throw Fault.unauthorized }
            return caller
        }
    }

    /// The project that the token is scoped to.
    var projectID: String {
        get throws {
            guard let project = caller?.project else { throw Fault(403, "The token must be scoped to a project.") }
            return project.id
        }
    }

    /// The microversion is 2.`minor`.
    var minor: Int { (version ?? Versions.newest).minor }

    var serverID: ServerID { ServerID(self["id"]) }

    /// The server in the path. Those of other projects do not exist, except for administrators.
    func server(in rows: SQLConnection, evenDeleted: Bool = false) throws -> Server {
        guard let server = try Server.find(serverID, in: rows), evenDeleted || server.deletedAt == nil,
            isAdmin || server.projectID == caller?.project?.id
        else { throw Fault.notFound("Instance", serverID) }
        return server
    }

    /// The address of a resource. `id` needs no escaping.
    func location(_ collection: String, _ id: String, isBookmark: Bool = false) -> String {
        "\(base)\(isBookmark ? "" : "/v2.1")\(parameters["project"].map { "/\($0)" } ?? "")/\(collection)/\(id)"
    }

    func bookmark(_ collection: String, _ id: String) -> LinkView {
        LinkView("bookmark", location(collection, id, isBookmark: true))
    }

    func links(_ collection: String, _ id: String) -> [LinkView] {
        [LinkView("self", location(collection, id)), bookmark(collection, id)]
    }

    /// The cloud port as the client reaches it.
    var origin: String { String(base.dropLast("/compute".count)) }
}
