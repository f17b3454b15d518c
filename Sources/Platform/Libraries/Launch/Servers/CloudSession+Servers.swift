import JSON
import PlatformKit
import ServiceAPI

extension ServerView {
    var hardware: Hardware {
        let flavor = basics.flavor
        return Hardware(
            vcpus: flavor.vcpus, ram: flavor.ram, disk: flavor.disk, ephemeral: flavor.ephemeral, swap: flavor.swap,
            extraSpecs: flavor.extraSpecs)
    }

    /// Floating IPs first.
    var allAddresses: [String] { addresses(.floating) + addresses(.fixed) }

    /// Follows the notes of a restore. They are written before addresses are allocated, so they cannot name new ones.
    var whereabouts: String? {
        let fixed = basics.addresses.entries.sorted { $0.name < $1.name }.flatMap(\.value).filter { $0.kind == .fixed }
        let all = addresses(.floating) + fixed.map { "\($0.address) (MAC \($0.macAddress))" }
        return all.isEmpty ? nil : "It is now at \(all.joined(separator: ", "))."
    }

    func addresses(_ kind: ServerAddress.Kind) -> [String] {
        basics.addresses.entries.sorted { $0.name < $1.name }.flatMap(\.value).filter { $0.kind == kind }.map(\.address)
    }

    /// For `--json`. The API's own document would show administrators the user data, which can hold secrets.
    var document: JSONValue {
        [
            "id": basics.id.stored, "name": basics.name.stored, "status": basics.status.stored,
            "task": extensions.task.stored,
            "floating_addresses": addresses(.floating).stored, "fixed_addresses": addresses(.fixed).stored,
            "addresses": allAddresses.stored, "flavor": basics.flavor.originalName.stored,
            "cpus": basics.flavor.vcpus.stored, "memory_mib": basics.flavor.ram.stored,
            "flavor_disk_gib": basics.flavor.disk.stored, "image_id": imageID.stored,
            "key_name": extensions.keyName.stored, "tags": basics.tags.stored,
            "created": basics.created.text(.secondsWithZone).stored,
            "project_id": basics.projectID.stored, "host": extensions.host.stored,
            "fault": JSONValue(basics.fault?.message),
        ]
    }
}

extension ServerQuery {
    mutating func look(in scope: ProjectScope) {
        if scope != .own { allTenants = true }
        if let id = scope.projectID { projectID = id }
    }
}

extension CloudSession {
    /// With the largest user data, a page still fits into a response.
    private static let serversPerPage = 200
    private static let maxListedServers = 100_000

    /// The server with this name or id.
    func server(_ server: String) throws -> ServerView { try self.server(id: serverID(server)) }

    func server(id: ServerID) throws -> ServerView { try get(ServerView.self, .compute, "/servers/\(id)") }

    /// By name.
    func allServers(in scope: ProjectScope = .own) throws -> [ServerView] {
        var servers: [ServerView] = []
        while servers.count <= Self.maxListedServers {
            var query = ServerQuery()
            query.look(in: scope)
            query.page.limit = Self.serversPerPage
            query.page.marker = servers.last?.id.text
            let page = try get([ServerView].self, .compute, "/servers/detail", query)
            servers += page
            if page.count < Self.serversPerPage { return servers.sorted { ($0.name, $0.id) < ($1.name, $1.id) } }
        }
        throw LaunchError("there are more than \(Self.maxListedServers) servers")
    }

    /// Sends a request that starts an action on a server, and returns the action's id.
    func begin(_ request: some Document, at path: String = "action", on server: ServerID) throws -> String {
        try requestID(.compute, "POST", "/servers/\(server)/\(path)", request.requestBody(minor: Service.compute.minor))
    }

    func begin(_ action: BareServerAction, on server: ServerID) throws -> String {
        try requestID(.compute, "POST", "/servers/\(server)/action", action.requestBody())
    }

    /// Starts an action on a server and waits for it. Throws if it fails.
    func perform(_ request: some Document, at path: String = "action", on server: ServerID) throws {
        try awaitAction(on: server, id: begin(request, at: path, on: server))
    }
}
