import PlatformKit
import ServiceAPI

/// Gives up the old host and the old disks of a resize or a cold migration.
struct ConfirmResize: MoveOperation {
    static let kind = "confirmResize"
    static let names = OperationNames(
        task: .resizeConfirming, action: "confirmResize", step: "compute_confirm_resize", event: "resize.confirm")

    var header: OperationHeader
    let migrationID: MigrationID

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let move = moving(common)
        return [
            move.releaseSource, common.discardKeptDisks.failing(.retry), common.releaseDisks,
            common.finish { try move.end(as: .confirmed, &$0, $1) },
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws { try failMove(&server, change) }
}
