import PlatformKit
import ServiceAPI

/// Stops a guest's processors.
struct PauseServer: PlainOperation {
    static let kind = "pause"
    static let names = OperationNames.plain("pause", task: .pausing)

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [common.command(.pause), common.finish(as: .paused)]
    }
}
