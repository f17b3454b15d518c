import PlatformKit
import ServiceAPI

/// Takes a port away from a server.
struct DetachPort: ServerOperation {
    static let kind = "detachPort"
    static let names = OperationNames(
        task: nil, action: "detach_interface", step: "compute_detach_interface", event: "interface_detach")

    var header: OperationHeader
    let portID: PortID

    func steps(_ common: ServerSteps) -> [ServerStep] {
        let unplug = ServerStep(
            "unplug port", common.ordering(.detachPort(portID)), undo: common.ordering(.attachPort(portID)))
        let refresh = ServerStep("refresh addresses") { server in
            try NetworkCache(context: common.context).refresh(id: server.id)
            return nil
        }
        return [unplug, ServerStep("release port", common.releasing(port: portID)), refresh.optional, common.finish()]
    }

    /// Takes back what the request has recorded, even if the guest cannot be reached. The reconciler then plugs the port.
    func fail(_ problem: String, _ server: inout Server, _ change: Change) { server.markPlugged(portID) }
}
