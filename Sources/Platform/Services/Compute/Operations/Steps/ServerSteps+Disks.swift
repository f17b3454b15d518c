import PlatformKit
import ServiceAPI

/// The steps that work on volumes. `staged` names those that an operation gives the server.
extension ServerSteps {
    func volumes() throws -> VolumeClient { try context.volumes(as: .nova, header.requestID) }

    /// Creates and attaches them. The guest does not have them yet.
    func createDisks(_ staged: [VolumeID]) -> ServerStep {
        ServerStep("create disks") { server in
            let disks = server.disks(among: staged)
            try resources.create(disks)
            if let volume = try resources.firstUnready(of: disks) {
                throw Wait(for: "volume \(volume)", until: Signal(.volume, volume.text))
            }
            try resources.attach(disks, to: server.host)
            return nil
        } undo: { server in
            try drop(server.disks(among: staged))
        }
    }

    /// Releases disks that the server never got, or no longer needs.
    func drop(_ disks: [ServerDisk]) throws -> Commit? {
        var disks = disks
        for index in disks.indices { disks[index].discard() }
        return try release(disks)
    }

    /// The row forgets disks only once they are released.
    func release(_ disks: [ServerDisk]) throws -> Commit? {
        try resources.release(disks)
        guard !disks.isEmpty else { return nil }
        return { server, _ in server.disks.removeAll { disk in disks.contains { $0.volumeID == disk.volumeID } } }
    }

    /// From here on the guest is started with them.
    func swapDisks(_ staged: [VolumeID]) -> ServerStep {
        ServerStep("swap disks", recording: { server, _ in server.setDisks(staged, to: .attached) })
    }

    /// Makes the volumes show as `in-use`.
    func completeAttachments(_ staged: [VolumeID]) -> ServerStep {
        ServerStep("complete attachments") { server in
            try resources.complete(server.disks(among: staged))
            return nil
        }
    }

    /// The point of no return of a rebuild or a resize: gives up the disks that it has replaced.
    var discardKeptDisks: ServerStep {
        ServerStep(
            "discard kept disks",
            recording: { server, _ in
                server.disks.update(where: { $0.state == .kept }) { $0.discard() }
                server.disks.update(where: \.isTentative) { $0.isTentative = false }
            })
    }

    var endRescue: ServerStep {
        ServerStep(
            "end rescue",
            recording: { server, _ in
                server.disks.update(where: { $0.role == .rescue }) { $0.discard() }
                server.rescueImage = nil
            })
    }

    /// What it cannot release, the sweeper does.
    var releaseDisks: ServerStep {
        ServerStep("release disks", { try release(Array($0.disks.filter { $0.state == .discarded })) }).optional
    }

    /// Brings attachments and port bindings to the server's host. Deleting the old attachments fences the old host.
    var connect: ServerStep { ServerStep("connect", { try connecting($0) }) }

    /// Finishes connecting a server whose last move has failed halfway.
    var repair: ServerStep {
        ServerStep("repair") { server in
            try server.disks.contains { $0.staleAttachmentID != nil } ? connecting(server) : nil
        }
    }

    func connecting(_ server: Server) throws -> Commit? {
        let disks = Array(server.disks.filter(\.isInGuest))
        try resources.attach(disks, to: server.host)
        try resources.dropStaleAttachments(of: disks)
        try resources.complete(disks)
        _ = try resources.bind(server.portIDs, to: server.host, limits: server.flavor.portLimits, as: server.hostname)
        return { server, _ in server.disks.update(where: \.isInGuest) { $0.staleAttachmentID = nil } }
    }

    /// Tells the guest about a volume. A shelved server has no guest to tell.
    func orderingIfHosted(_ change: GuestChange) -> Work {
        { server in try server.host == nil ? nil : ordering(change)(server) }
    }
}
