import JSON
import PlatformClients
import PlatformKit

/// The steps that work on volumes and images.
extension JobRunner {
    static let snapshotFormat = "qcow2"

    var resources: ServerResources { ServerResources(context: context, job: job) }

    private func staged(_ server: Server) -> [ServerDisk] { server.disks.filter { job.staged.contains($0.volumeID) } }

    func report(_ task: Server.Task, _ server: inout Server) {
        if job.kind == .create, server.jobID == job.id { server.taskState = task }
    }

    // MARK: Volumes

    var createDisks: Step {
        Step("create disks") { server in
            let disks = staged(server)
            try resources.create(disks)
            try wait(for: "volumes") { try resources.areReady(disks) }
            try resources.attach(disks, to: server.host)
            return { server, _ in report(.spawning, &server) }
        } undo: {
            try dropStaged($0)
        }
    }

    /// Releases the job's disks, unless they are all that the server has left.
    func dropStaged(_ server: Server) throws -> Commit? {
        var disks = staged(server).filter { job.kind != .rebuild || $0.state == .staged }
        for index in disks.indices { disks[index].discard() }
        try resources.release(disks)
        return forgetting(disks)
    }

    private func forgetting(_ disks: [ServerDisk]) -> Commit? {
        guard !disks.isEmpty else { return nil }
        return { server, _ in server.disks.removeAll { disk in disks.contains { $0.volumeID == disk.volumeID } } }
    }

    /// Gives the server the job's disks in place of those that they replace. A rebuild keeps those until it succeeds.
    var swapDisks: Step {
        Step("swap disks") { _ in
            { server, _ in
                server.disks.update(where: { job.replaced.contains($0.volumeID) }) { disk in
                    if job.kind == .rebuild { disk.state = .kept } else { disk.discard() }
                }
                server.disks.update(where: { job.staged.contains($0.volumeID) }) { $0.state = .attached }
            }
        } undo: { _ in
            { server, _ in
                if job.kind == .rescue { server.disks.update(where: { $0.role == .rescue }) { $0.discard() } }
                // Once the old disks are discarded, the new ones are all that the server has.
                guard job.kind == .rebuild, server.disks.contains(where: { $0.state == .kept }) else { return }
                server.disks.update(where: { job.staged.contains($0.volumeID) }) { $0.state = .staged }
                server.disks.update(where: { $0.state == .kept }) { $0.state = .attached }
            }
        }
    }

    /// Makes the volumes show as `in-use`.
    var completeAttachments: Step {
        Step("complete attachments") { server in
            try resources.complete(staged(server))
            return nil
        }
    }

    var releaseDisks: Step {
        Step("release disks") { server in
            let disks = Array(server.disks.filter { $0.state == .discarded })
            try resources.release(disks)
            return forgetting(disks)
        }.optional
    }

    /// Brings attachments and port bindings to the server's host. Deleting the old attachments fences the old host.
    var connect: Step { Step("connect") { try connecting($0) } }

    /// Finishes connecting a server whose last move has failed halfway.
    var repair: Step {
        Step("repair") { try $0.disks.contains { $0.staleAttachmentID != nil } ? connecting($0) : nil }
    }

    /// Deletes the attachments that such a move has left, so that the next host gets new ones.
    var fenceEarlierHosts: Step {
        Step("fence earlier hosts") { server in
            try resources.dropStaleAttachments(of: Array(server.disks))
            return { server, _ in server.disks.update(where: \.isInGuest) { $0.staleAttachmentID = nil } }
        }
    }

    func connecting(_ server: Server) throws -> Commit? {
        let disks = Array(server.disks.filter(\.isInGuest))
        try resources.attach(disks, to: server.host)
        try resources.dropStaleAttachments(of: disks)
        try resources.complete(disks)
        _ = try resources.bind(server.portIDs, to: server.host, as: server.hostname)
        return { server, _ in server.disks.update(where: \.isInGuest) { $0.staleAttachmentID = nil } }
    }

    /// A shelved server has no guest to tell.
    private func orderingIfHosted(_ method: AgentCommand.Method, _ argument: String?) -> Work {
        { try $0.host == nil ? nil : ordering(method, argument ?? "")($0) }
    }

    var plugDisk: Step {
        Step(
            "plug disk", orderingIfHosted(.attachDisk, job.staged.first),
            undo: orderingIfHosted(.detachDisk, job.staged.first))
    }

    /// Takes back what the request has recorded, even if the guest cannot be reached. The reconciler then plugs the disk.
    var keepDisk: Step {
        Step("keep disk") { _ in
            nil
        } undo: { _ in
            { server, _ in server.disks.update(where: { job.replaced.contains($0.volumeID) }) { $0.state = .attached } }
        }
    }

    var unplugDisk: Step {
        Step(
            "unplug disk", orderingIfHosted(.detachDisk, job.replaced.first),
            undo: orderingIfHosted(.attachDisk, job.replaced.first))
    }

    /// A volume that an earlier job has detached needs nothing.
    var extendDisk: Step {
        Step("extend disk") { server in
            guard let disk = server.disks.first(where: { job.replaced.contains($0.volumeID) }), disk.state == .attached
            else { return nil }
            return try orderingIfHosted(.extendDisk, disk.volumeID)(server)
        }
    }

    /// A user's volume stays. The only local disk that is ever detached is a CD, which is deleted.
    var detachDisk: Step {
        Step("detach disk") { server in
            var disks = Array(server.disks.filter { job.replaced.contains($0.volumeID) })
            for index in disks.indices { disks[index].deletesWithServer = disks[index].isLocal }
            try resources.release(disks)
            return forgetting(disks)
        } undo: { server in
            // The attachment may be gone although the call has failed.
            try resources.restoreAttachments(
                of: server.disks.filter { job.replaced.contains($0.volumeID) }, on: server.host)
            return nil
        }
    }

    // MARK: Images

    var copyDisks: Step {
        Step("copy disks", ordering(.copyDisks, job.stored.text)) { server in
            let volumes = try context.volumes(as: job.caller, job.requestID)
            for snapshot in job.snapshots.values { try volumes.delete(.snapshot, snapshot) }
            return try dropStaged(server)
        }
    }

    /// The image of a server that boots from a volume has no bytes, and names the snapshots in a property.
    var upload: Step {
        Step("upload") { _ in
            let (images, id) = (try context.images(as: .nova, job.requestID), job.imageID ?? "")
            let volumes = try context.volumes(as: .nova, job.requestID)
            try wait(for: "an image upload") {
                // The volume is read first: an upload changes the image before it lets go of the volume.
                let copy = try job.staged.first.flatMap { try volumes.find(.volume, $0) }
                guard let status = try images.find(id)?.status,
                    ["queued", "active"].contains(status) || copy?.field("status") == "uploading"
                else { throw Fault.conflict("The image was not saved.") }
                guard status == "queued", copy?.field("status") != "uploading" else {
                    return status == "active" && copy?.field("status") != "uploading"
                }
                guard let volume = job.staged.first else {
                    try images.upload(id) { nil }
                    return true
                }
                if let problem = try volumes.problem(of: volume) { throw Fault.conflict(problem) }
                try volumes.upload(volume, to: id, format: Self.snapshotFormat)
                return false
            }
            return nil
        }
    }

    /// An image that is complete stays, even if the server is deleted before the job has ended.
    func deleteUnfinishedImage() throws {
        let images = try context.images(as: .nova, job.requestID)
        guard let id = job.imageID, try images.find(id)?.status != "active" else { return }
        let volumes = try context.volumes(as: job.caller, job.requestID)
        for snapshot in job.snapshots.values { try? volumes.delete(.snapshot, snapshot) }
        try images.delete(id)
    }

    var discardCopy: Step { Step("discard copy") { try dropStaged($0) }.optional }

    var rotateBackups: Step {
        Step("rotate backups") { server in
            let images = try context.images(as: job.caller, job.requestID)
            guard job.kind == .backup, let own = try context.images(as: .nova, job.requestID).find(job.imageID ?? "")
            else { return nil }
            let filters = ["instance_uuid", "image_type", "backup_type", "owner"].map {
                (name: $0, value: own.fields[$0] ?? "")
            }
            let backups = try images.list(filters).sorted {
                $0.fields["backup_time"] ?? "" > $1.fields["backup_time"] ?? ""
            }
            for image in backups.dropFirst(job.rotation) { try images.delete(image.id) }
            return nil
        }.optional
    }
}
