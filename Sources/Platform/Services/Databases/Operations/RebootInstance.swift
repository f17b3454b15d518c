import PlatformKit

/// Resets an instance's server.
struct RebootInstance: InstanceOperation {
    static let kind = "reboot"

    let header: OperationHeader

    var steps: [InstanceStep] {
        [
            .stopIfPossible, InstanceStep("reboot", { try $0.resources().reboot() }),
            InstanceStep("await server", { try $0.resources().awaitServer() }), .startEngine, .finish(),
        ]
    }
}
