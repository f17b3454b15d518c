import JSON
import PlatformKit
package import ServiceAPI

/// The commands that attach snapshots and backups to a server, and detach them. Each returns when its work is done.
package struct AttachedBackupClient {
    private let session: CloudSession
    private let kind: AttachedBackupKind

    package init(_ session: CloudSession, _ kind: AttachedBackupKind) {
        self.session = session
        self.kind = kind
    }

    /// Attaches the named disks of a server's snapshot or backup, or else all, to `reader` or else its own server.
    package func attach(_ name: String?, of server: String, disks: [String], to reader: String?) throws -> CommandResult
    {
        let point = try RestorePointClient(session, kind == .snapshot ? .snapshot : .backup).find(name, of: server)
        if point.status == .damaged { ProgressLog().step("The backup is damaged. Reads of its bad chunks will fail.") }
        let all = point.disks.map(\.device)
        let devices = try disks.map { disk in
            let path = disk.hasPrefix("/dev/") ? disk : "/dev/\(disk)"
            let stored = path.hasPrefix("/dev/sd") ? "/dev/vd\(path.dropFirst(7))" : path
            guard let device = all.first(where: { [path, stored].contains($0) }) else {
                throw LaunchError("there is no disk \(disk); the disks are: \(all.joined(separator: ", "))")
            }
            return device
        }
        guard
            let id = try reader.map({ try session.serverID($0) })
                ?? session.ifFound({ try session.server(id: point.serverID).id })
        else { throw LaunchError("the server of \(kind) \(point.name) no longer exists; name another with --to") }
        return try attach(point.id.text, devices: disks.isEmpty ? all : devices, to: id)
    }

    package func attach(volumeBackup name: String, to server: String) throws -> CommandResult {
        var id = BackupID(name.lowercased())
        if !UUIDText.isOne(name) {
            var query = VolumeBackupQuery { $0.name = [name] }
            if session.scope != .own { query.list.allTenants = true }
            if let project = session.scope.projectID { query.projectID = [project] }
            let listed = try session.get([BackupView].self, .volume, "/backups/detail", query)
            id = try session.choose(name, among: listed.map { ($0.id, $0.name, $0.projectID) }, "volume backup")
        }
        return try attach(id.text, devices: [nil], to: session.serverID(server))
    }

    /// Detaches the disks of the snapshot or backup with this name or id, or else of all of its kind.
    package func detach(_ name: String?, from server: String) throws -> CommandResult {
        let id = try session.serverID(server)
        let all = try attached(to: id)
        let chosen = all.filter { $0.kind == kind && (name == nil || [$0.sourceName, $0.sourceID].contains(name)) }
        guard !chosen.isEmpty else {
            let others = Set(all.map { "\($0.kind.noun) \($0.sourceName)" }).sorted().joined(separator: ", ")
            let wanted = kind.noun + (name.map { " \($0)" } ?? "")
            throw LaunchError("\(server) has no \(wanted) attached" + (all.isEmpty ? "" : "; it has \(others)"))
        }
        for disk in chosen {
            let request = try session.requestID(.compute, "DELETE", "\(Self.path(id))/\(disk.id)", .none)
            try session.awaitAction(on: id, id: request)
        }
        return CommandResult(
            chosen.stored, lines: chosen.map { "Detached \($0.device), which had \($0.kind.noun) \($0.sourceName)." })
    }

    /// It skips the disks that the server has already, so it can be repeated after a failure.
    private func attach(_ source: String, devices: [String?], to server: ServerID) throws -> CommandResult {
        func chosen() throws -> [AttachedBackupView] {
            try attached(to: server).filter {
                $0.sourceID == source && $0.status == .attached && devices.contains($0.sourceDevice)
            }
        }
        for device in devices where try !chosen().contains(where: { $0.sourceDevice == device }) {
            var request = AttachBackupRequest()
            request.kind = kind
            request.sourceID = source
            request.sourceDevice = device
            let id = try session.requestID(.compute, "POST", Self.path(server), request.requestBody())
            try session.awaitAction(on: server, id: id)
        }
        let disks = try chosen()
        let rows = disks.map {
            [$0.sourceName, $0.sourceDevice ?? "-", "\($0.size) GiB", $0.device, "\($0.id.text.prefix(20))"]
        }
        let notes = [
            "Mount read-only, and without replaying the journal: -o ro,noload for ext4, -o ro,norecovery,nouuid for XFS.",
            "Detach before the guest reboots, or it may take a copy for its own file system.",
        ]
        return CommandResult(
            disks.stored, table: [["NAME", "DISK", "SIZE", "ATTACHED AT", "SERIAL"]] + rows, notes: notes)
    }

    /// For a server that is about to boot. Another cloud has no such route.
    static func warnOfCopies(on server: ServerView, _ session: CloudSession, _ log: ProgressLog) {
        let disks = (try? session.get([AttachedBackupView].self, .compute, path(server.id))) ?? []
        for name in Set(disks.map { "\($0.kind.noun) \($0.sourceName)" }).sorted() {
            log.step("\(server.name) has the \(name) attached. If it does not come up, detach that.")
        }
    }

    private func attached(to server: ServerID) throws -> [AttachedBackupView] {
        try session.get([AttachedBackupView].self, .compute, Self.path(server))
    }

    private static func path(_ server: ServerID) -> String { "/servers/\(server)/os-attached-backups" }
}

extension AttachedBackupKind {
    fileprivate var noun: String { rawValue.replacing("_", with: " ") }
}
