import JSON
import PlatformClients
import PlatformKit

/// The steps that work on volumes, ports and images.
extension JobRunner {
    static let snapshotFormat = "qcow2"

    var resources: ServerResources { ServerResources(context: context, job: job) }

    private func staged(_ server: Server) -> [ServerDisk] { server.disks.filter { job.staged.contains($0.volumeID) } }

    private func report(_ task: Server.Task, _ server: inout Server) {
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

    /// Gives the server the job's disks in place of those that they replace.
    var swapDisks: Step {
        Step("swap disks") { _ in
            { server, _ in
                server.disks.update(where: { job.replaced.contains($0.volumeID) }) { $0.discard() }
                server.disks.update(where: { job.staged.contains($0.volumeID) }) { $0.state = .attached }
            }
        } undo: { _ in
            guard job.kind == .rescue else { return nil }
            return { server, _ in server.disks.update(where: { $0.role == .rescue }) { $0.discard() } }
        }
    }

    /// Makes the volumes show as `in-use`.
    var completeAttachments: Step {
        Step("complete attachments") { server in
            try resources.complete(staged(server))
            return nil
        }.optional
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
        _ = try resources.bind(server.portIDs, to: server.host)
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

    var unplugDisk: Step {
        Step("unplug disk", orderingIfHosted(.detachDisk, job.replaced.first)) { _ in
            { server, _ in server.disks.update(where: { job.replaced.contains($0.volumeID) }) { $0.state = .attached } }
        }
    }

    var detachDisk: Step {
        Step("detach disk") { server in
            var disks = Array(server.disks.filter { job.replaced.contains($0.volumeID) })
            for index in disks.indices { disks[index].deletesWithServer = false }
            try resources.release(disks)
            return forgetting(disks)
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

    // MARK: Ports

    var createPorts: Step {
        Step("create ports") { server in
            let interfaces = try resources.createPorts(of: server)
            return { server, _ in
                server.interfaces = StoredList(interfaces)
                report(.blockDeviceMapping, &server)
            }
        } undo: { server in
            try resources.releasePorts(of: server)
            return nil
        }
    }

    /// Gives the networking service a moment to wire the ports, so that an `ACTIVE` server can be reached.
    var awaitPorts: Step {
        Step("await ports") { server in
            let client = context.networks(job.requestID)
            let host = try context.read { try Host.find(named: server.host, in: $0) }
            let isRunning = job.kind == .create || job.stateBefore != .stopped
            _ = try Timestamp.poll(seconds: isRunning && host?.virtType != "test" ? 5 : 0) {
                try client.list(.port, where: "id", in: server.portIDs).allSatisfy {
                    $0.field("status") == "ACTIVE" || $0["admin_state_up"]?.bool == false
                }
            }
            return try refreshAddresses.act(server)
        }.optional
    }

    var refreshAddresses: Step {
        Step("refresh addresses") { server in
            try NetworkCache(context: context).refresh(id: server.id)
            return nil
        }.optional
    }

    var bindPort: Step {
        Step("bind port") { server in
            guard let bound = try resources.bind([job.portID ?? ""], to: server.host).first else {
                throw Fault.notFound("Port", job.portID ?? "")
            }
            return { server, _ in
                server.interfaces.update(where: { $0.portID == job.portID }) {
                    ($0.macAddress, $0.mtu) = (bound.mac, bound.mtu)
                }
            }
        } undo: {
            try releasePort.act($0)
        }
    }

    private var markingPlugged: Commit {
        { server, _ in server.interfaces.update(where: { $0.portID == job.portID }) { $0.isInGuest = true } }
    }

    var plugPort: Step {
        Step(
            "plug port", { try ordering(.attachPort, job.portID ?? "")($0) ?? markingPlugged },
            undo: ordering(.detachPort, job.portID ?? ""))
    }

    var unplugPort: Step { Step("unplug port", ordering(.detachPort, job.portID ?? "")) { _ in markingPlugged } }

    var releasePort: Step {
        Step("release port") { server in
            try resources.releasePorts(of: server, only: job.portID)
            return { server, _ in server.interfaces.removeAll { $0.portID == job.portID } }
        }
    }
}
