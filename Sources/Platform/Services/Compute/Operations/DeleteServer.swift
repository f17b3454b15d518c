import Addressing
import JSON
import PlatformKit
import ServiceAPI

/// Removes the guest, puts the server into the trash, and releases all else that its row records.
///
/// The request is its point of no return, because it cancels the server's other operations. So every step is retried.
struct DeleteServer: ServerOperation {
    static let kind = "delete"
    static let names = OperationNames(
        task: .deleting, action: "delete", step: "compute_terminate_instance", event: "delete")

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let end = common.finish { server, change in
            server.settle(as: .deleted)
            server.deletedAt = change.now
            server.otherHost = nil
            server.userData = nil
            server.adminPass = nil
            server.encryptedAdminPass = nil
        }
        return [common.leaveHost, common.leaveOtherHost, release(common), common.releaseClaim, end].map {
            $0.failing(.retry)
        }
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) {
        server.fail(with: problem, at: change.now)
    }

    private func release(_ common: ServerSteps) -> ServerStep {
        ServerStep("release") { server in
            // A user's volume that the server was giving up, or had not got yet, is only detached.
            var disks = server.disks
            disks.update(where: { $0.state == .detaching || $0.state == .staged && $0.source == .existing }) {
                $0.deletesWithServer = $0.isLocal
            }
            // These come first, because they wait for a rollback that is changing the volumes.
            try putInTrash(server, with: disks.filter(\.deletesWithServer).map(\.volumeID), common)
            try common.volumes().forget(server: server.id)
            try common.resources.release(disks)
            try common.resources.releasePorts(of: server)
            return { server, _ in
                server.disks = []
                server.interfaces = []
                server.addresses = AddressList()
                server.securityGroups = []
            }
        }
    }

    /// A server that has never run has nothing to lose, and the database service decides about its own.
    private func putInTrash(_ server: Server, with deleted: [VolumeID], _ common: ServerSteps) throws {
        guard server.launchedAt != nil, DatabaseProject.owner(of: server.projectID) == nil else { return }
        var item = NewTrashItem()
        item.id = TrashItemID(header.id)
        item.kind = .server
        item.resourceID = server.id.text
        item.name = server.name
        item.projectID = server.projectID
        item.userID = header.userID
        let description = try common.context.describeForTrash(server, header.requestID)
        item.details = description.stored
        item.volumeIDs = server.protectedDisks.map(\.volumeID).filter(deleted.contains)
        item.attachedIDs = description.trashed?.disks.map(\.volumeID) ?? []
        let ports = description.ports?.compactMap(\.saved) ?? []
        item.addresses = (ports.flatMap(\.floatingIPs).map(\.address) + ports.flatMap(\.addresses)).map(\.description)
        try common.volumes().putInTrash(item)
    }
}
