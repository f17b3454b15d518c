import PlatformKit
import ServiceAPI

/// Takes a server back to its old host, flavor and disks.
struct RevertResize: MoveOperation {
    static let kind = "revertResize"
    static let names = OperationNames(
        task: .resizeReverting, action: "revertResize", step: "compute_revert_resize", event: "resize.revert")

    var header: OperationHeader
    let migrationID: MigrationID

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let move = moving(common)
        // A revert that fails before it has changed anything starts the guest again.
        let shutDown = common.command(.shutDown).undoing { server in
            let migration = try move.migration()
            return try migration.hasSwitched && !migration.wasStopped ? common.ordering(.start)(server) : nil
        }
        // The row names the old host by now, and a later repair of the server would not move the claim.
        let restoreClaim = ServerStep("restore claim") { _ in
            try move.giveBack()
            return nil
        }.failing(.retry)
        return [
            shutDown, move.leaveSource, move.switchBack, restoreClaim, common.connect, move.arrive, common.releaseDisks,
            common.finish(checking: common.requirePortsUp, { try move.end(as: .reverted, &$0, $1) }),
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws {
        // One that has changed nothing can be tried again.
        guard try !hasSwitched(change) else { return }
        server.fail(with: problem, at: change.now)
        try failMove(&server, change)
    }
}
