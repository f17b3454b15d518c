import PlatformKit
import ServiceAPI

/// Boots a shelved server on whichever host has room.
struct UnshelveServer: ServerOperation {
    static let kind = "unshelve"
    static let names = OperationNames.plain("unshelve", task: .unshelving)

    var header: OperationHeader
    /// The host that an administrator has asked for.
    var host: String?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let schedule = common.schedule(on: host) { server in
            // The next host must not get the attachments of this one, which may only be cut off.
            try common.resources.dropStaleAttachments(of: server.disks)
            _ = try common.resources.bind(server.portIDs, to: nil, limits: nil)
            return { server, change in
                server.host = nil
                server.disks.update(where: \.isInGuest) { $0.staleAttachmentID = nil }
                server.renewAttachments(change)
            }
        }
        return [
            schedule, common.removeStaleGuest(on: { $0.host }), common.connect, common.checkBindings(), common.boot,
            common.awaitPorts(else: .shutDown), common.finish(as: .active),
        ]
    }
}
