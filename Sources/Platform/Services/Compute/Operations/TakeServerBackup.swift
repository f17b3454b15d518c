import PlatformKit
import ServiceAPI

/// Takes the snapshot of a server that block storage then uploads. The server is free meanwhile.
struct TakeServerBackup: RestorePointOperation {
    static let kind = "takeBackup"
    static let names = OperationNames.plain("take_backup", task: .imageBackup)

    var header: OperationHeader
    let pointID: RestorePointID
}
