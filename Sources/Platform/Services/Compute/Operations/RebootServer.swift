import PlatformKit
import ServiceAPI

/// Shuts a guest down and boots it again.
struct RebootServer: PlainOperation {
    static let kind = "reboot"
    static let names = OperationNames(
        task: .rebooting, action: "reboot", step: "compute_reboot_instance", event: "reboot")

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [common.command(.shutDown), common.powerOn, common.awaitPorts(), common.finish(as: .active)]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) {
        server.fail(with: problem, at: change.now)
    }
}
