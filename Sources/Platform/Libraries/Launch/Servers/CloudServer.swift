import JSON
import PlatformKit
import ServiceAPI

/// A server as its user sees it: the view that services share, and a few more members.
@dynamicMemberLookup
struct CloudServer {
    struct Details: Decodable {
        private enum CodingKeys: String, CodingKey {
            case created, keyName, locked
            case hardware = "flavor"
            case host = "OS-EXT-SRV-ATTR:host"
        }

        let created: String
        let keyName: String?
        let locked: Bool
        let hardware: Hardware
        /// Only administrators see it.
        let host: String?
    }

    let view: ServerView
    let details: Details

    init(_ document: JSONValue) throws {
        view = try document.decoded()
        details = try document.decoded()
    }

    subscript<Value>(dynamicMember member: KeyPath<ServerView, Value>) -> Value { view[keyPath: member] }

    /// Floating IPs first.
    var allAddresses: [String] {
        let all = view.addresses.sorted { $0.key < $1.key }.flatMap(\.value)
        return (all.filter { $0.kind == .floating } + all.filter { $0.kind == .fixed }).map(\.address)
    }

    /// For `--json`. The API's own document would show administrators the user data, which can hold secrets.
    var document: JSONValue {
        [
            "id": view.id.stored, "name": view.name.stored, "status": view.status.stored, "task": view.task.stored,
            "addresses": allAddresses.stored, "flavor": view.flavor.originalName.stored,
            "cpus": view.flavor.vcpus.stored, "memory_mib": view.flavor.ram.stored,
            "flavor_disk_gib": view.flavor.disk.stored, "image_id": view.image.id.stored,
            "key_name": details.keyName.stored, "tags": view.tags.stored, "created": details.created.stored,
            "host": details.host.stored, "fault": JSONValue(view.fault?.message),
        ]
    }
}

extension CloudSession {
    /// With the largest user data, a page still fits into a response.
    private static let serversPerPage = 200
    private static let maxListedServers = 100_000

    /// The server with this name or id.
    func server(_ server: String) throws -> CloudServer {
        try CloudServer(send(.compute, "GET", "/servers/\(serverID(server))").decoded("server"))
    }

    /// The project's servers, by name.
    func allServers() throws -> [CloudServer] {
        var servers: [CloudServer] = []
        while servers.count <= Self.maxListedServers {
            let marker = servers.last.map { "&marker=\($0.id)" } ?? ""
            let page: [JSONValue] = try list(
                .compute, "/servers/detail?limit=\(Self.serversPerPage)\(marker)", "servers")
            servers += try page.map(CloudServer.init)
            if page.count < Self.serversPerPage { return servers.sorted { ($0.name, $0.id) < ($1.name, $1.id) } }
        }
        throw LaunchError("the project has more than \(Self.maxListedServers) servers")
    }

    /// Sends a request that starts an action on a server, and returns the action's id.
    func begin(_ method: String, _ path: String, on server: CloudServer, _ body: JSONValue? = nil) throws -> String {
        try requestID(.compute, method, "/servers/\(server.id)/\(path)", body)
    }

    /// Starts an action on a server and waits for it. Throws if it fails.
    func perform(_ method: String, _ path: String, on server: CloudServer, _ body: JSONValue? = nil) throws {
        try awaitAction(on: server.id, id: begin(method, path, on: server, body))
    }
}
