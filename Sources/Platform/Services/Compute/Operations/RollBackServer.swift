import PlatformKit
import ServiceAPI

/// Gives a server's disks the contents of a snapshot, after taking a snapshot of the present.
///
/// A backup or a past moment first becomes a temporary snapshot, while the guest still runs.
struct RollBackServer: ServerOperation {
    static let kind = "rollBack"
    static let names = OperationNames.plain("rollback", task: .rebuilding)

    var header: OperationHeader
    /// The snapshot to go back to, and that of the present.
    let sourceID, presentID: RestorePointID
    let disks: [DiskPair]
    /// A firmware disk that the server had then, and lacks now.
    let staged: [VolumeID]
    /// What the server booted then; `nil` if its root disk stays.
    let image: BootImage?
    let imageID: ImageID?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let createDisks = common.createDisks(staged).undoing { server in
            try common.drop(server.disks(among: staged).filter { $0.state == .staged })
        }
        let takePresent: ServerStep.Work = { _ in
            do { try common.volumes().perform(.take, on: presentID) } catch let fault as Fault where fault.status == 500
            {
                throw Fault(
                    500, "The present disks cannot be snapshotted, so nothing has changed. Restore as a new server.",
                    detail: fault.detail)
            }
            return nil
        }
        // The first snapshot only shows that there is room for one, before the guest is stopped. The second replaces it.
        return [
            awaitSource(common), createDisks, common.completeAttachments(staged),
            ServerStep("try present", takePresent),
            common.shutDown, common.repair, ServerStep("take present", takePresent),
            common.keep(restorePoint: presentID), restore(common),
            ServerStep("discard source", { try cleanUp($0, common) }).optional, restart(common),
        ]
    }

    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        for id in [presentID, sourceID] { try common.volumes().perform(.abandon, on: id) }
        return nil
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) { server.giveUp(staged: staged) }

    /// A long download must not keep the server from restarting elsewhere.
    func endsWaiting(_ common: ServerSteps) throws -> Bool {
        let host = try common.context.read { try Host.find(named: common.load(in: $0).host, in: $0) }
        return host?.lostAt != nil || host?.isForcedDown == true
    }

    private func restart(_ common: ServerSteps) -> ServerStep {
        var step = common.finish(
            checking: { server in
                guard header.resumedState == .active else { return }
                try common.order(.start, on: server.host)
                try common.requirePortsUp(server)
            }, { server, _ in server.settle(as: header.resumedState) })
        step.recover = { fault in
            { server, change in
                let problem = "The disks have been rolled back, but the server did not come up: \(fault.message)"
                server.fail(with: problem, at: change.now)
                try common.conclude(&server, problem: problem, change)
            }
        }
        return step
    }

    private func awaitSource(_ common: ServerSteps) -> ServerStep {
        ServerStep("await source") { _ in
            guard try !endsWaiting(common) else { throw Context.hostDown }
            let source = try common.volumes().show(RestorePointView.self, sourceID)
            if source.condition == .busy { throw Wait(for: "the disks", until: Signal(.volume, sourceID.text)) }
            guard source.status == .available else {
                throw Fault.conflict(source.failReason ?? "The snapshot has been deleted.")
            }
            return nil
        }
    }

    /// The point of no return. Block storage changes all volumes or none, and the guest stays off until it has said which.
    private func restore(_ common: ServerSteps) -> ServerStep {
        ServerStep("restore disks") { _ in
            let volumes = try common.volumes()
            do { try volumes.begin(DiskRestore(id: header.id, disks: disks), from: sourceID) } catch let fault as Fault
                where fault.status < 500
            {
                throw fault.with(Step.notDone)
            }
            let source = try volumes.show(RestorePointView.self, sourceID)
            if source.status == .restoring { throw Wait(for: "the disks", until: Signal(.volume, sourceID.text)) }
            if let problem = source.failReason { throw Fault.conflict(problem).with(Step.notDone) }
            return { server, _ in try record(source, in: &server) }
        } undo: { _ in
            // After several crashes in a row the engine turns back anyway, and the next undo boots the guest.
            guard let source = try common.volumes().find(RestorePointView.self, sourceID), source.restoreID == header.id
            else { return nil }
            if source.status == .restoring { throw Wait(for: "the disks", until: Signal(.volume, sourceID.text)) }
            guard source.failReason == nil else { return nil }
            return { server, _ in try record(source, in: &server) }
        }.failing(.undoIfNotDone)
    }

    private func record(_ source: RestorePointView, in server: inout Server) throws {
        server.setDisks(staged, to: .attached)
        try server.growDisks(disks, toFit: source)
        guard let image else { return }
        if imageID != server.imageID { server.postedPassword = nil }
        server.image = image
        server.imageID = imageID
    }
}
