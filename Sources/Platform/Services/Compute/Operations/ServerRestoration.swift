import PlatformKit
import ServiceAPI

/// What `CreateServer` does besides, for a server from a snapshot, a backup or the trash.
struct ServerRestoration: StoredValue {
    /// The disks that come out of the trash.
    struct TrashedDisks: StoredValue {
        let itemID: TrashItemID
        let pairs: [DiskPair]
        /// As the server will have them. Until it is launched, its row has them as volumes that nothing may delete.
        let disks: [ServerDisk]
    }

    /// Whether a deleted server had its id.
    let reusesID: Bool
    let staysOff: Bool
    let ports: PortRestoration?
    let trash: TrashedDisks?

    /// Before the ports are bound.
    func prepare(_ server: Server, _ common: ServerSteps) throws {
        // A host that was down during the deletion still has the old guest, with its fenced disks.
        if reusesID { try common.order(.remove, on: server.host) }
        if let ports { try common.context.networks(as: common.header.caller, common.header.requestID).restore(ports) }
    }

    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        let forgetTrashed = try trash?.cleanUp(server, common)
        guard server.host == nil else { return forgetTrashed }
        // Without a host it has made nothing, or has released it all. An empty row leaves the id to the next restore.
        return { server, _ in
            server.disks = []
            server.interfaces = []
        }
    }
}

extension ServerRestoration.TrashedDisks {
    /// `cleanUp` undoes it, because that also runs when the server is deleted meanwhile.
    func takeOut(_ common: ServerSteps) -> ServerStep {
        ServerStep("take out of trash") { server in
            let withdrawal = TrashWithdrawal(restoreID: common.header.id, resourceID: server.id.text, volumes: pairs)
            try common.volumes().takeOutOfTrash(itemID, withdrawal)
            return nil
        }
    }

    /// The first step is the point of no return: from then on the disks are the server's, and no longer the item's.
    func adopt(_ common: ServerSteps) -> [ServerStep] {
        let adopt = ServerStep(
            "adopt disks",
            recording: { server, change in
                server.launchedAt = change.now
                for old in disks {
                    server.disks.update(where: { $0.volumeID == old.volumeID }) { disk in
                        disk.source = old.source
                        disk.deletesWithServer = old.deletesWithServer
                    }
                }
            })
        let forget = ServerStep("forget trash item") { _ in
            try common.volumes().finishRestore(of: itemID, restoreID: common.header.id)
            return nil
        }
        return [adopt, forget.failing(.retry)]
    }

    /// Leaves the disks either in the trash or with the server. It never gives up, since a deletion may follow.
    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        do {
            guard server.launchedAt == nil else {
                try common.volumes().finishRestore(of: itemID, restoreID: common.header.id)
                return nil
            }
            try common.volumes().returnToTrash(itemID, restoreID: common.header.id)
        } catch let fault as Fault where !fault.isInterruption && fault.status != 404 {
            throw Wait(for: "the trash")
        }
        return { server, _ in server.disks.removeAll { disk in pairs.contains { $0.volumeID == disk.volumeID } } }
    }
}
