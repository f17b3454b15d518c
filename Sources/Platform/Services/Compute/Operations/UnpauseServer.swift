import PlatformKit
import ServiceAPI

/// Lets a paused guest run again.
struct UnpauseServer: PlainOperation {
    static let kind = "unpause"
    static let names = OperationNames.plain("unpause", task: .unpausing)

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [common.command(.unpause), common.finish(as: .active)]
    }
}
