import JSON
import PlatformKit
import ServiceAPI

/// `ringfort volume list` and `delete`.
package struct ProjectVolumes {
    private static let pageSize = 500
    private static let maxListed = 100_000
    private static let maxDeleted = 1000

    private let session: CloudSession
    private let log: ProgressLog

    package init(_ session: CloudSession, log: ProgressLog) {
        self.session = session
        self.log = log
    }

    /// By name. The disks that come with a flavor are no volumes of the project.
    package func list() throws -> CommandResult {
        let scope = session.scope
        let volumes = try all(in: scope).filter { $0.projectID != VolumeClient.serverDiskProject }
            .sorted { ($0.name ?? "", $0.id) < ($1.name ?? "", $1.id) }
        let servers = volumes.contains { $0.serverID != nil } ? try session.allServers(in: scope) : []
        let names = Dictionary(servers.map { ($0.id, $0.name) }) { first, _ in first }
        let rows = volumes.map { volume -> [String] in
            let server = volume.serverID.map { names[$0] ?? $0.text } ?? "-"
            return [volume.title, volume.status.rawValue, "\(volume.size) GiB", server, volume.id.text]
        }
        let views = volumes.map { volume -> JSONValue in
            [
                "id": volume.id.stored, "name": volume.name.stored, "status": volume.status.rawValue.stored,
                "size_gib": volume.size.stored, "server_id": volume.serverID.stored,
                "project_id": (volume.projectID ?? session.project).stored,
            ]
        }
        let table = try session.table(
            [["NAME", "STATUS", "SIZE", "SERVER", "ID"]] + rows,
            ownedBy: volumes.map { $0.projectID ?? session.project }, in: scope)
        return CommandResult(["volumes": .array(views)], table: table, notes: [])
    }

    /// Finds and checks every volume before it calls `confirm`.
    package func delete(_ names: [String], confirm: (_ projects: Set<String>) throws -> Void) throws -> CommandResult {
        guard names.count <= Self.maxDeleted else { throw LaunchError("name at most \(Self.maxDeleted) volumes") }
        var seen: Set<VolumeID> = []
        let ids = try names.map { try session.volumeID($0) }.filter { seen.insert($0).inserted }
        let volumes = try ids.map { try session.get(VolumeView.self, .volume, "/volumes/\($0)") }
        for volume in volumes {
            if let server = volume.serverID {
                throw LaunchError(
                    "the volume \(volume.title) is attached; nothing was deleted. First run: "
                        + "ringfort server detach \(server) --volume \(volume.id)")
            }
            let place = try session.mention(volume.projectID)
            log.step("To be deleted: \(volume.title) (\(volume.size) GiB, \(volume.id))\(place)")
        }
        try confirm(Set(volumes.map { $0.projectID ?? session.project }))
        var failures: [String] = []
        for volume in volumes {
            do { try delete(volume) } catch { failures.append("\(volume.title): \(error)") }
        }
        guard failures.isEmpty else { throw LaunchError(failures.joined(separator: "; ")) }
        let views = volumes.map { volume -> JSONValue in ["id": volume.id.stored, "name": volume.name.stored] }
        let lines = TrashClient(session, log: log)
            .report(deleted: volumes.map { ($0.id.text, $0.title, $0.projectID ?? session.project) })
        return CommandResult(["volumes": .array(views)], lines: lines)
    }

    private func delete(_ volume: VolumeView) throws {
        let path = "/volumes/\(volume.id)"
        if volume.status != .deleting { try session.send(.volume, "DELETE", path) }
        _ = try session.wait { () -> Bool? in
            guard let left = try session.ifFound({ try session.get(VolumeView.self, .volume, path) }) else {
                return true
            }
            guard left.status == .deleting else { throw LaunchError("its status has become \(left.status.rawValue)") }
            return nil
        }
    }

    private func all(in scope: ProjectScope) throws -> [VolumeView] {
        var volumes: [VolumeView] = []
        while volumes.count <= Self.maxListed {
            var query = VolumeQuery()
            query.look(in: scope)
            query.list.page.limit = Self.pageSize
            query.list.page.marker = volumes.last?.id.text
            let page = try session.get([VolumeView].self, .volume, "/volumes/detail", query)
            volumes += page
            if page.count < Self.pageSize { return volumes }
        }
        throw LaunchError("there are more than \(Self.maxListed) volumes")
    }
}

extension VolumeQuery {
    mutating func look(in scope: ProjectScope) {
        if scope != .own { list.allTenants = true }
        if let id = scope.projectID { projectID = [id] }
    }
}

extension VolumeView {
    fileprivate var title: String { name.flatMap { $0.isEmpty ? nil : $0 } ?? id.text }
    fileprivate var serverID: ServerID? { attachments.compactMap(\.serverID).first }
}
