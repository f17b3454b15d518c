import PlatformKit
import SQL
import ServiceAPI

/// Brings a server back from the trash. Block storage keeps the item, and passes the user's request on.
struct TrashHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        let rule = Rule.writer("servers:create").throughService
        return [Route(.post, "/os-trash/{id}/restore", rule, [202, .errors(413)], run: restore)]
    }

    private func restore(_ given: Call, _ request: TrashRestoreRequest) throws -> TrashRestoreView {
        let item = try context.volumes(as: given.user, given.id).trashItem(given.pathID())
        guard item.kind == .server else { throw Fault.notFound("Server in the trash", item.id) }
        guard let call = try given.acting(in: item.projectID, context.world) else {
            throw Fault.conflict("The server's project has been deleted.")
        }
        var body = RestoreServerBody()
        if let name = request.name { body.server.name = try FieldOption.printableName.check(name, named: "name") }
        let source = ServerOrigin.Source(
            kind: "trash", serverID: ServerID(item.resourceID), serverName: item.name ?? item.resourceID,
            projectID: item.projectID,
            past: try ServerDescription(stored: item.details))
        if let flavor = source.past.trashed?.flavor { try requireAccess(to: flavor, call) }
        let origin = try ServerOrigin(source, body, context, call) { original in
            guard original?.vmState != .building else {
                throw Fault.conflict("Instance \(source.serverID) is being restored.").with(ServerFault.busy)
            }
            return try disks(of: item, source.past, call)
        }
        let created = try origin.creation().create()
        var view = TrashRestoreView()
        view.kind = .server
        view.resourceID = created.id.text
        view.name = created.template.name
        view.notes = created.report?.notes ?? []
        return view
    }

    /// A server outlives its flavor, but a restore does not return access that has been taken away.
    private func requireAccess(to flavor: Flavor, _ call: Call) throws {
        let id = FlavorID(String(flavor.id.text.prefix { $0 != ":" }))
        var usable = Flavor.visible(to: call)
        usable.add("id = ?", [id.sql])
        let isWithdrawn = try context.read { rows in
            try Flavor.find(id, in: rows) != nil && Flavor.count(where: usable.sql, usable.values, in: rows) == 0
        }
        guard isWithdrawn else { return }
        throw Fault(
            403, "The project may no longer use the flavor \(flavor.name). An administrator can restore the server.")
    }

    /// The item has the disks that went with the server. Its other volumes were only detached.
    private func disks(of item: TrashItemView, _ past: ServerDescription, _ call: Call) throws -> ServerOrigin.Disks {
        guard let saved = past.trashed?.disks else { throw Fault(500, "The item does not describe a server.") }
        let pairs = try context.volumes(as: .nova, call.id).checkRestore(of: item.id)
        let client = try context.volumes(as: call.user, call.id)
        var result = ServerOrigin.Disks()
        var withdrawn: [ServerDisk] = []
        for var disk in saved {
            disk.isTentative = false
            disk.staleAttachmentID = nil
            if let pair = pairs.first(where: { $0.sourceID == disk.volumeID }) {
                disk.volumeID = pair.volumeID
                withdrawn.append(disk)
                disk.deletesWithServer = false
            } else {
                let volume = try client.find(VolumeView.self, disk.volumeID)
                guard let volume, volume.projectID == item.projectID, volume.status == .available else {
                    let state = volume.map { $0.projectID == item.projectID ? $0.status.rawValue : "transferred" }
                    let isTrashed = try client.isInTrash(disk.volumeID)
                    let fate = state ?? (isTrashed ? "in the trash" : "deleted")
                    let problem = "The volume \(disk.volumeID), which was \(disk.device), is \(fate)"
                    guard disk.role != .root else {
                        let isGone = volume == nil && !isTrashed
                        let advice = isGone ? "Restore the server from a backup." : "Make it available first."
                        throw Fault.conflict("\(problem). \(advice)")
                    }
                    result.notes.append("\(problem), so it is not attached.")
                    continue
                }
                disk.isReadOnly = disk.role == .cdrom ? disk.isReadOnly : volume.isReadOnly
            }
            disk.source = .existing
            result.all.append(disk)
        }
        result.fromTrash = .init(itemID: item.id, pairs: pairs, disks: withdrawn)
        return result
    }
}
