import PlatformKit
import ServiceAPI

/// Boots a rescued server from its own disk again.
struct UnrescueServer: PlainOperation {
    static let kind = "unrescue"
    static let names = OperationNames.plain("unrescue", task: .unrescuing)

    var header: OperationHeader

    func steps(_ common: ServerSteps) -> [ServerStep] {
        [
            common.command(.powerOff), common.endRescue, common.powerOn, common.releaseDisks, common.awaitPorts(),
            common.finish(as: .active),
        ]
    }

    func fail(_ problem: String, _ server: inout Server, _ change: Change) {
        server.fail(with: problem, at: change.now)
    }
}
