import PlatformKit
import ServiceAPI

/// Restores a suspended guest.
struct ResumeServer: PlainOperation {
    static let kind = "resume"
    static let names = OperationNames.plain("resume", task: .resuming)

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [common.repair, common.powerOn, common.awaitPorts(else: .suspend), common.finish(as: .active)]
    }
}
