import PlatformKit
import ServiceAPI

/// Saves a guest's memory on its host, and ends its process.
struct SuspendServer: PlainOperation {
    static let kind = "suspend"
    static let names = OperationNames.plain("suspend", task: .suspending)

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [common.command(.suspend), common.finish(as: .suspended)]
    }
}
