import PlatformKit
import SQL
import ServiceAPI

/// Grows a server's root disk without a resize.
struct RootDiskHandlers: Sendable {
    private static let maxSize = 16_384

    let context: Context

    var routes: [Route] { [Route(.put, "/servers/{id}/os-root-disk", .writer("os-root-disk:update"), 202, run: grow)] }

    private func grow(_ call: Call, _ request: RootDiskRequest) throws -> StartedActionView {
        let known = try context.server(call)
        guard let root = known.rootDisk else { throw Fault.conflict("Instance \(known.id) has no root disk.") }
        let volumes = try context.volumes(as: .nova, call.id)
        let present = try volumes.show(VolumeView.self, root.volumeID).size
        guard request.size > present, request.size <= Self.maxSize else {
            throw Fault.invalid("size", "It must be above the present \(present) GiB, and at most \(Self.maxSize).")
        }
        let free = try volumes.freeGibibytes(of: known.projectID)
        try context.start(call) { server, header, change in
            try server.require([.active, .stopped, .paused], to: "grow the root disk of", call)
            try server.requireSettled(as: known)
            server.disks.update(where: { $0.volumeID == root.volumeID }) { $0.size = request.size }
            let added = root.isLocal ? server.diskBeyondFlavor - known.diskBeyondFlavor : request.size - present
            try Usage.require(diskBeyondFlavors: added, free: free, in: server.projectID, change.rows)
            // No resize or rebuild may plan with the disk meanwhile.
            server.jobID = header.id
            return GrowRootDisk(header: header, volumeID: root.volumeID, size: request.size)
        }
        return StartedActionView { $0.requestID = call.id }
    }
}

extension Server {
    /// The GiB of its local disks that its flavor does not pay for.
    var diskBeyondFlavor: Int {
        let counted = disks.filter { $0.isLocal && [.root, .ephemeral].contains($0.role) }
        // During a rebuild or a resize, the new disks do not count yet.
        let present = counted.contains(where: \.isInGuest) ? counted.filter(\.isInGuest) : counted
        let root = flavor.disk == 0 ? DiskPlan.unsizedDiskLimit : flavor.disk
        return max(0, present.map(\.size).reduce(0, +) - root - flavor.ephemeral)
    }
}

extension Usage {
    /// What a project's local disks have beyond their flavors must fit into what is `free` of its volume quota.
    static func require(diskBeyondFlavors added: Int, free: Int?, in project: String, _ rows: SQLConnection) throws {
        guard added > 0, let free else { return }
        let servers = try Server.all(where: "project_id = ? AND deleted_at IS NULL", [.text(project)], in: rows)
        let left = max(0, free - servers.map(\.diskBeyondFlavor).reduce(0, +))
        guard added > left else { return }
        throw Fault(403, "Quota exceeded for gigabytes: Requested \(added), but only \(left) are left.")
    }
}
