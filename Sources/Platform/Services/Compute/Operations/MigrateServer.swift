import PlatformKit
import ServiceAPI

/// Boots a server on another host. That is then confirmed or reverted like a resize.
struct MigrateServer: MoveOperation {
    static let kind = "migrate"
    static let names = OperationNames(
        task: .resizePrep, action: "migrate", step: "compute_finish_resize", event: "resize")

    var header: OperationHeader
    let migrationID: MigrationID
    /// The host that an administrator has asked for.
    let host: String?

    func steps(_ common: ServerSteps) -> [ServerStep] { moving(common).coldMove(on: host, mayStay: false) }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws { try failMove(&server, change) }
}
