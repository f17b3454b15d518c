import PlatformKit
import ServiceAPI

/// Boots a stopped server.
struct StartServer: PlainOperation {
    static let kind = "start"
    static let names = OperationNames(
        task: .poweringOn, action: "start", step: "compute_start_instance", event: "power_on")

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [common.repair, common.powerOn, common.awaitPorts(else: .shutDown), common.finish(as: .active)]
    }
}
