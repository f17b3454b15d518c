import PlatformKit
import ServiceAPI

/// Boots a server with another flavor, on any host. Its user then confirms or reverts that.
struct ResizeServer: MoveOperation {
    static let kind = "resize"
    static let names = OperationNames(
        task: .resizePrep, action: "resize", step: "compute_finish_resize", event: "resize")

    var header: OperationHeader
    let migrationID: MigrationID
    /// The volumes for the new flavor, and those that they replace.
    var staged: [VolumeID] = []
    var replaced: [VolumeID] = []

    func steps(_ common: ServerSteps) -> [ServerStep] {
        moving(common).coldMove(on: nil, mayStay: true, staged: staged, replaced: replaced)
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) throws {
        server.giveUp(staged: staged)
        try failMove(&server, change)
    }
}
