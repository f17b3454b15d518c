import PlatformKit
import ServiceAPI

/// Boots a server from new disks. The old ones are kept until that has succeeded.
struct RebuildServer: ServerOperation {
    static let kind = "rebuild"
    static let names = OperationNames.plain("rebuild", task: .rebuilding)

    var header: OperationHeader
    /// The new volumes, and those that they replace.
    var staged: [VolumeID] = []
    var replaced: [VolumeID] = []
    /// What it goes back to if it fails while the server still has its old disk.
    var previousImageID: ImageID?
    var previousImage: BootImage?
    /// For a root volume, which keeps its id: a volume with the new image, with which it exchanges its disk.
    var spare: VolumeID?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        // Once the old disks are discarded, the new ones are all that the server has.
        let createDisks = common.createDisks(staged).undoing { server in
            try common.drop(server.disks(among: staged).filter { $0.state == .staged })
        }
        // The undo makes the guest let go of the new disks.
        let restart = ServerStep(
            "restart", { try header.resumedState == .stopped ? nil : common.ordering(.start)($0) },
            undo: common.ordering(.powerOff))
        let first = [checkHost(common), createDisks]
        let swapping =
            spare.map { [createSpare($0, common), common.command(.shutDown), common.repair, exchange($0, common)] }
            ?? [common.command(.shutDown), common.repair]
        let discard = common.discardKeptDisks.then { server, _ in server.giveUp(staged: spare.map { [$0] } ?? []) }
        return first + swapping + [
            swapDisks(common), restart, common.completeAttachments(staged), common.awaitPorts(else: .shutDown), discard,
            common.releaseDisks, common.finish(as: header.resumedState),
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) {
        server.fail(with: problem, at: change.now)
        server.giveUp(staged: staged)
        let hasOldDisks =
            spare.map { server.disks(among: [$0]).contains { $0.state == .staged } }
            ?? server.disks(among: replaced).contains(where: \.isInGuest)
        server.giveUp(staged: spare.map { [$0] } ?? [])
        guard let previousImage, hasOldDisks else { return }
        server.imageID = previousImageID
        server.image = previousImage
    }

    /// The server stays on its host, which must suit the new image.
    private func checkHost(_ common: ServerSteps) -> ServerStep {
        ServerStep("check host") { server in
            guard previousImage != nil, previousImageID != server.imageID || spare != nil,
                let host = try common.context.read({ try Host.find(named: server.host, in: $0) })
            else { return nil }
            try Scheduler(context: common.context, placement: common.placement(), server: server, flavor: server.flavor)
                .requireImageTraits(on: host)
            return nil
        }
    }

    private func createSpare(_ spare: VolumeID, _ common: ServerSteps) -> ServerStep {
        ServerStep("create spare volume") { server in
            try common.resources.create(server.disks(among: [spare]))
            guard try common.resources.firstUnready(of: server.disks(among: [spare])) == nil else {
                throw Wait(for: "volume \(spare)", until: Signal(.volume, spare.text))
            }
            return nil
        }
    }

    /// The spare volume holds the old contents until the point of no return discards it.
    private func exchange(_ spare: VolumeID, _ common: ServerSteps) -> ServerStep {
        func setting(isExchanged: Bool) -> ServerStep.Work {
            { server in
                guard let root = server.rootDisk?.volumeID,
                    server.disks(among: [spare]).contains(where: { $0.state == .staged })
                else { return nil }
                do {
                    try common.volumes().apply(DiskExchange(spareID: spare, isExchanged: isExchanged), to: root)
                } catch let fault as Fault where fault.code == DiskExchange.busy {
                    throw Wait(for: "volume \(root)", until: Signal(.volume, root.text))
                } catch let fault as Fault where fault.status == 404 && !isExchanged {
                    // Without both volumes there is nothing to exchange back.
                }
                return nil
            }
        }
        var step = ServerStep("exchange root disk", setting(isExchanged: true), undo: setting(isExchanged: false))
        step.needsUndo = true
        return step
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
