import JSON
import PlatformKit
package import ServiceAPI

/// The commands on the snapshots or the backups of servers. Each returns when its work is done.
package struct RestorePointClient {
    /// A snapshot or a backup.
    package struct Point: Decodable {
        struct Disk: Decodable { let device: String }

        let id, name, serverID, serverName, createdAt: String
        let status: RestorePointStatus
        let size: Int
        let disks: [Disk]
        let failReason, target, verifiedAt: String?
        let progress: Int?
    }

    private let session: CloudSession
    private let kind: RestorePointKind
    private let log = ProgressLog()

    package init(_ session: CloudSession, _ kind: RestorePointKind) {
        self.session = session
        self.kind = kind
    }

    private var path: String { "/os-server-\(kind)s" }

    package func create(of server: String, name: String?, description: String?, target: String? = nil) throws
        -> CommandResult
    {
        let id = try session.serverID(server)
        let fields: JSONValue = ["name": name.stored, "description": description.stored, "target": target.stored]
        let response = try session.send(.compute, "POST", "/servers/\(id)/os-\(kind)s", [kind.rawValue: fields])
        let point: Point = try response.decoded(kind.rawValue)
        try session.awaitAction(on: id, response)
        if let target = point.target { log.step("Copying the disks to \(target). The server is free again.") }
        return CommandResult(try settle(point), "Created \(kind) \(point.name) of \(point.serverName).")
    }

    package func list(of server: String?) throws -> CommandResult {
        let documents = try documents(of: server)
        let points: [Point] = try documents.map { try $0.decoded() }
        let headings =
            ["SERVER", "NAME", "TAKEN", "STATUS", "SIZE", "DISKS"] + (kind == .backup ? ["TARGET", "VERIFIED"] : [])
        let rows = points.map { point in
            let disks = point.disks.map { $0.device.trimmingPrefix("/dev/") }.joined(separator: ",")
            let more = kind == .backup ? [point.target ?? "-", point.verifiedAt ?? "-"] : []
            return [point.serverName, point.name, point.createdAt, point.status.rawValue, "\(point.size) GiB", disks]
                + more
        }
        let notes = points.compactMap { point in point.failReason.map { "\(point.name): \($0)" } }
        return CommandResult(.array(documents), table: [headings] + rows, notes: notes)
    }

    /// Without a name, the newest that has been completed. If that is damaged, the user has to choose.
    package func find(_ name: String?, of server: String) throws -> Point {
        let points: [Point] = try documents(of: server).map { try $0.decoded() }
        let servers = Set(points.map(\.serverID)).sorted()
        guard name != nil || servers.count <= 1 else {
            throw LaunchError(
                "several servers were named \(server); name the \(kind), or use an id: \(servers.joined(separator: ", "))"
            )
        }
        let named = points.map { Named(id: $0.id, name: $0.name) }
        let id = try name.map { try CloudSession.choose($0, among: named, kind.rawValue) }
        let completed: [RestorePointStatus] = [.available, .verifying, .restoring, .damaged]
        guard let point = points.first(where: { id == nil ? completed.contains($0.status) : $0.id == id }) else {
            throw LaunchError("\(server) has no available \(kind)")
        }
        guard id != nil || point.status != .damaged else {
            let older = points.first { $0.status == .available }.map { ", such as \($0.name) of \($0.createdAt)" }
            throw LaunchError("the newest \(kind), \(point.name), is damaged; name the one that you want\(older ?? "")")
        }
        return point
    }

    package func rollBack(to point: Point, disks: [String]) throws -> CommandResult {
        do { try session.send(.compute, "GET", "/servers/\(point.serverID)") } catch let refusal as CloudSession.Refusal
            where refusal.status == 404
        {
            throw LaunchError("the server of \(kind) \(point.name) no longer exists; restore it with --new-server NAME")
        }
        return try RewindClient(session).rollBack(
            point.serverID, to: JSONMember("\(kind)_id", point.id.stored), named: point.name, disks: disks)
    }

    package func createServer(from point: Point, name: String, flavor: String?, networks: [String]) throws
        -> CommandResult
    {
        let compute = LaunchCompute(session: session, log: log)
        let flavors = FlavorChoice(session: session, log: log)
        var fields = [JSONMember("name", name.stored)]
        if let flavor { fields.append(JSONMember("flavorRef", try flavors.flavor(named: flavor).id.stored)) }
        if !networks.isEmpty { fields.append(JSONMember("networks", try networkRequests(networks))) }
        let created: Identified = try session.send(
            .compute, "POST", "\(path)/\(point.id)/servers", ["server": .object(fields)]
        ).decoded("server")
        log.step("Creating server \(name) from \(kind) \(point.name).")
        let server = try session.wait { () -> LaunchCompute.Server? in
            let server = try compute.server(created.id)
            return server.status == "BUILD" ? nil : server
        }
        guard server.launchedAt != nil else {
            try session.send(.compute, "DELETE", "/servers/\(server.id)")
            throw LaunchError(server.fault?["message"]?.string ?? "the server could not be created")
        }
        return CommandResult(
            ["id": server.id.stored, "name": server.name.stored], "Created server \(name) (\(server.id)).")
    }

    package func createVolume(from point: Point, disk: String, name: String) throws -> CommandResult {
        let fields: JSONValue = ["device": disk.stored, "name": name.stored]
        let response = try session.send(.compute, "POST", "\(path)/\(point.id)/volumes", ["volume": fields])
        log.step("Creating volume \(name) from \(kind) \(point.name).")
        return try session.awaitVolume(response)
    }

    package func verify(_ point: Point) throws -> CommandResult {
        try session.send(.compute, "POST", "\(path)/\(point.id)/verify")
        return CommandResult(try settle(point), "Every chunk of backup \(point.name) is intact.")
    }

    package func delete(_ point: Point, isForced: Bool = false) throws -> CommandResult {
        try session.send(.compute, "DELETE", "\(path)/\(point.id)?force=\(isForced)")
        do { _ = try settle(point) } catch let refusal as CloudSession.Refusal where refusal.status == 404 {}
        return CommandResult(["id": point.id.stored], "Deleted \(kind) \(point.name) of \(point.serverName).")
    }

    package func importAll(from target: String, sourceProject: String?) throws -> CommandResult {
        var all = BackupImport()
        repeat {
            let fields: JSONValue = [
                "target": target.stored, "source_project_id": sourceProject.stored, "marker": all.marker.stored,
            ]
            let page: BackupImport = try session.send(.compute, "POST", "\(path)/import", ["import": fields]).decoded(
                "import")
            all.imported += page.imported
            all.problems += page.problems
            all.marker = page.marker
        } while all.marker != nil
        all.problems.forEach(log.step)
        guard all.problems.isEmpty else {
            throw LaunchError("backups imported: \(all.imported.count); unreadable: \(all.problems.count)")
        }
        return CommandResult(
            ["imported": all.imported.stored],
            "Backups imported: \(all.imported.count). `ringfort server backup list` shows them.")
    }

    /// Waits for its operation to end, and throws if that has failed.
    private func settle(_ point: Point) throws -> JSONValue {
        defer { log.clear() }
        return try session.wait { () -> JSONValue? in
            let document: JSONValue = try session.send(.compute, "GET", "\(path)/\(point.id)").decoded(kind.rawValue)
            let current: Point = try document.decoded()
            if let problem = current.failReason { throw LaunchError(problem) }
            guard [.busy, .deleting].contains(current.status.condition) else {
                guard current.status == .available else {
                    throw LaunchError("the \(kind) has the status \(current.status.rawValue)")
                }
                return document
            }
            if let percent = current.progress, percent > 0 { log.progress(percent: percent) }
            return .none
        }
    }

    /// Newest first. A backup outlives its server, so a name also stands for the servers that once had it.
    func documents(of server: String?) throws -> [JSONValue] {
        guard let server else { return try pages(where: "all_tenants", is: "false") }
        guard kind == .backup, !UUIDText.isOne(server) else {
            return try pages(where: "server_id", is: session.serverID(server))
        }
        let present = try session.servers(named: server).map(\.id)
        let former = try pages(where: "server_name", is: server).filter {
            !present.contains(try ($0.decoded() as Point).serverID)
        }
        guard !present.isEmpty || !former.isEmpty else {
            throw LaunchError("there is no server \(server), and no backup of one")
        }
        return try present.flatMap { try pages(where: "server_id", is: $0) } + former
    }

    private func pages(where name: String, is value: String) throws -> [JSONValue] {
        var all: [JSONValue] = []
        var page: [JSONValue] = try session.list(.compute, path, "\(kind)s", where: [name: value])
        while let last = page.last {
            all += page
            guard page.count == Self.pageSize else { break }
            page = try session.list(
                .compute, path, "\(kind)s", where: [name: value, "marker": (last.decoded() as Identified).id])
        }
        return all
    }

    private static let pageSize = 1000

    private func networkRequests(_ names: [String]) throws -> JSONValue {
        guard names != ["none"] else { return "none" }
        let all: [Named] = try session.list(.network, "/v2.0/networks", "networks")
        return .array(try names.map { ["uuid": try CloudSession.choose($0, among: all, "network").stored] })
    }
}
