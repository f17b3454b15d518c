import PlatformKit
import ServiceAPI

/// Boots a server from new disks. The old ones are kept until that has succeeded.
struct RebuildServer: ServerOperation {
    static let kind = "rebuild"
    static let names = OperationNames.plain("rebuild", task: .rebuilding)

    var header: OperationHeader
    /// The new volumes, and those that they replace. A server that boots from a volume has none.
    var staged: [String] = []
    var replaced: [String] = []
    /// What it goes back to if it fails while the server still has its old disk.
    var previousImageID: String?
    var previousImage: BootImage?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        // Once the old disks are discarded, the new ones are all that the server has.
        let createDisks = common.createDisks(staged).undoing { server in
            try common.drop(server.disks(among: staged).filter { $0.state == .staged })
        }
        // The undo makes the guest let go of the new disks.
        let restart = ServerStep(
            "restart", { try header.resumedState == .stopped ? nil : common.ordering(.start)($0) },
            undo: common.ordering(.powerOff))
        return [
            checkHost(common), createDisks, common.command(.shutDown), common.repair, swapDisks(common), restart,
            common.completeAttachments(staged), common.awaitPorts(else: .shutDown), common.discardKeptDisks,
            common.releaseDisks, common.finish(as: header.resumedState),
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) {
        server.fail(with: problem, at: change.now)
        server.giveUp(staged: staged)
        guard let previousImage, server.disks(among: replaced).contains(where: \.isInGuest) else { return }
        server.imageID = previousImageID
        server.image = previousImage
    }

    /// The server stays on its host, which must suit the new image.
    private func checkHost(_ common: ServerSteps) -> ServerStep {
        ServerStep("check host") { server in
            guard previousImage != nil, previousImageID != server.imageID,
                let host = try common.context.read({ try Host.find(named: server.host, in: $0) })
            else { return nil }
            try Scheduler(context: common.context, placement: common.placement(), server: server, flavor: server.flavor)
                .requireImageTraits(on: host)
            return nil
        }
    }

    private func swapDisks(_ common: ServerSteps) -> ServerStep {
        common.swapDisks(staged).then { server, _ in server.setDisks(replaced, to: .kept) }.undoing { _ in
            { server, _ in
                guard server.disks.contains(where: { $0.state == .kept }) else { return }
                server.setDisks(staged, to: .staged)
                server.disks.update(where: { $0.state == .kept }) { $0.state = .attached }
            }
        }
    }
}
