import PlatformKit
import ServiceAPI

/// Takes a snapshot of a server.
struct TakeServerSnapshot: RestorePointOperation {
    static let kind = "takeSnapshot"
    static let names = OperationNames.plain("take_snapshot", task: .imageSnapshot)

    var header: OperationHeader
    let pointID: RestorePointID
}
