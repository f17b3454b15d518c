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
    let sourceID, presentID: String
    let disks: [DiskPair]
    /// A firmware disk that the server had then, and lacks now.
    let staged: [String]
    /// What the server booted then; `nil` if its root disk stays.
    let image: BootImage?
    let imageID: String?

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let createDisks = common.createDisks(staged).undoing { server in
            try common.drop(server.disks(among: staged).filter { $0.state == .staged })
        }
        let takePresent = ServerStep("take present") { _ in
            try common.volumes().perform(.take, on: presentID)
            return nil
        }
        let restart = ServerStep("restart", { try header.resumedState == .stopped ? nil : common.ordering(.start)($0) })
        return [
            awaitSource(common), createDisks, common.completeAttachments(staged), common.shutDown, common.repair,
            takePresent, common.keep(restorePoint: presentID), restore(common), restart, common.awaitPorts(),
            ServerStep("discard source", { try cleanUp($0, common) }).optional, common.finish(as: header.resumedState),
        ]
    }

    func cleanUp(_ server: Server, _ common: ServerSteps) throws -> ServerStep.Commit? {
        for id in [presentID, sourceID] { try common.volumes().perform(.abandon, on: id) }
        return nil
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) { server.giveUp(staged: staged) }

    private func awaitSource(_ common: ServerSteps) -> ServerStep {
        ServerStep("await source") { _ in
            let source = try common.volumes().show(RestorePointView.self, sourceID)
            if source.condition == .busy { throw Wait(for: "the disks", until: Signal(.volume, sourceID)) }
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
            if source.status == .restoring { throw Wait(for: "the disks", until: Signal(.volume, sourceID)) }
            if let problem = source.failReason { throw Fault.conflict(problem).with(Step.notDone) }
            return { server, _ in try record(source, in: &server) }
        }.failing(.undoIfNotDone)
    }

    private func record(_ source: RestorePointView, in server: inout Server) throws {
        server.setDisks(staged, to: .attached)
        for pair in disks {
            let size = try source.size(of: pair.sourceID)
            server.disks.update(where: { $0.volumeID == pair.volumeID }) { $0.size = max($0.size, size) }
        }
        guard let image else { return }
        if imageID != server.imageID { server.postedPassword = nil }
        server.image = image
        server.imageID = imageID
    }
}
