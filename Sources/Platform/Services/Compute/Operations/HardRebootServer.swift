import PlatformKit
import ServiceAPI

/// Cuts a guest's power, connects it anew and boots it. This repairs a server in `ERROR`.
struct HardRebootServer: PlainOperation {
    static let kind = "hardReboot"
    static let names = OperationNames(
        task: .rebootingHard, action: "reboot", step: "compute_reboot_instance", event: "reboot")

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [
            common.command(.powerOff), common.endRescue, common.connect, common.powerOn, common.awaitPorts(),
            common.finish(as: .active),
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) {
        server.fail(with: problem, at: change.now)
    }
}
